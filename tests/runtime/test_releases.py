"""A release in a scenario says how the processes of a version behave."""

import pytest
from pydantic import ValidationError

from feitian_sim.hardware.release import Release
from feitian_sim.kernel import MINUTE, SECOND
from feitian_sim.runtime.releases import ReleaseConfig


def test_by_default_a_release_behaves_well() -> None:
    release = ReleaseConfig(module="pangu", version="1.2").release
    assert release == Release("pangu", "1.2")
    assert not release.mistreats_messages


def test_a_bad_release_is_a_few_keys() -> None:
    written = {
        "module": "pangu", "version": "1.3", "start": "3s", "memory": "1GB", "response_delay": "5s", "errors": "20%",
        "damaged": "1%", "crash_after": "5m", "compatible_with": ["1.2"],
    }  # fmt: skip
    bad = Release("pangu", "1.3", 3 * SECOND, 10**9, 5 * SECOND, 0.2, 0.01, 5 * MINUTE, ("1.2",))
    assert ReleaseConfig.model_validate(written).release == bad


def test_a_mistake_may_be_in_one_program_of_a_module() -> None:
    release = ReleaseConfig(module="pangu", version="1.3", role="pangu.chunkserver", errors=0.2)
    assert release.release_of("pangu.chunkserver").fails == 0.2
    assert release.release_of("pangu.master") == Release("pangu", "1.3")


@pytest.mark.parametrize("version", ["v2", "1.", "", 1.1])
def test_a_version_is_numbers_with_dots(version: object) -> None:
    with pytest.raises(ValidationError, match="version"):
        ReleaseConfig.model_validate({"module": "pangu", "version": version})
