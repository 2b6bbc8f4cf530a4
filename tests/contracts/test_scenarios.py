"""Every shipped scenario lints clean, and its short variant gives the recorded digest and sound metrics."""

from __future__ import annotations

import json
import re
from pathlib import Path

import pytest

import feitian_sim
from feitian_sim.cli.exit_codes import ExitCode
from feitian_sim.cli.main import invoke
from feitian_sim.experiments.shipped_scenarios import shipped_scenario
from feitian_sim.kernel import MissingDataError
from feitian_sim.scenario import scenario_schema
from tests.support.outside_data import skip_without
from tests.support.scenario.loaded_once import load_once
from tests.tools.digests import FAST, SCENARIOS, from_resolved, path_of, recorded, shipped
from tests.tools.metric_properties import check


@pytest.mark.parametrize("name", shipped())
@pytest.mark.usefixtures("large_machine")
def test_it_lints_clean(name: str, capsys: pytest.CaptureFixture[str]):
    assert invoke(["lint", "--trust", str(path_of(name))]) == ExitCode.DONE
    assert "0 errors" in capsys.readouterr().err


_TEMPLATES = sorted((Path(feitian_sim.__file__).parent / "cli" / "templates").glob("*.yaml"))


@pytest.mark.slow
@pytest.mark.parametrize("path", [*map(path_of, shipped()), *_TEMPLATES], ids=lambda path: "/".join(path.parts[-2:]))
def test_resolving_is_idempotent(path: Path):
    """The resolved text gives the same model, text, hash and warnings."""
    source = load_once(path)
    again = from_resolved(source)
    assert again.scenario == source.scenario
    assert json.dumps(again.resolved_data()) == json.dumps(source.resolved_data())
    assert again.config_hash == source.config_hash
    messages = sorted(warning.message for warning in again.warnings)
    if re.search(r"(?m)^extends: (ceph|hdfs|minio)$", path.read_text(encoding="utf-8")):
        # A preset's keys that have no effect are not reported. In the resolved text they are the scenario's own.
        messages = [message for message in messages if "no effect" not in message]
    assert messages == sorted(warning.message for warning in source.warnings)


def test_the_digest_file_has_exactly_the_shipped_scenarios():
    assert list(recorded()) == shipped(), "run `make digests`"
    assert set(FAST) <= set(shipped())


@pytest.mark.parametrize(
    "name", [pytest.param(name, marks=[pytest.mark.slow] * (name not in FAST)) for name in shipped()]
)
@pytest.mark.fast
def test_the_short_variant_gives_the_recorded_digest_and_valid_metrics(name: str, tmp_path: Path):
    """The digest was recorded by another process, from the resolved text and without writing results."""
    try:
        checked = check(name, tmp_path)
    except MissingDataError:
        skip_without(shipped_scenario(name).outside_data)
        raise
    assert [str(violation) for violation in checked.violations] == []
    assert checked.digest == recorded()[name], "if the change is intended, run `make digests` and say why in the commit"
    assert checked.unreached == []


@pytest.mark.slow
def test_the_committed_schema_is_up_to_date():
    committed = json.loads((SCENARIOS / "feitian.schema.json").read_text(encoding="utf-8"))
    assert committed == json.loads(json.dumps(scenario_schema())), "run `feitian schema > scenarios/feitian.schema.json`"


@pytest.mark.slow
@pytest.mark.data("hpc_disk_failures")
def test_a_year_of_disk_failures_is_accounted_for(data_dir: Path, scenarios: Path, tmp_path: Path):
    """Failures in = failures accounted for; repaired + lost = affected: here over the first fourteen weeks."""
    done = feitian_sim.run(
        scenarios / "pangu" / "disk-year.yaml", overrides={"duration": "14week"}, output=tmp_path, data=data_dir
    )
    metrics = done.metrics
    assert metrics["faults.trace_rows_count"] == (
        metrics["faults.trace_kept_count"] + metrics["faults.trace_dropped_count"]
    )
    assert metrics["faults.trace_kept_count"] == (
        metrics["faults.injected_count"] + metrics["faults.trace_no_effect_count"]
    )
    assert metrics["faults.trace_unaccounted_count"] == 0
    assert metrics["pangu.replicas_affected_count"] > 0
    assert (
        metrics["pangu.replicas_affected_count"]
        == metrics["pangu.replicas_repaired_count"] + metrics["pangu.chunks_lost"]
    )


@pytest.mark.slow
def test_the_master_forgets_nothing_that_it_acknowledged(scenarios: Path, tmp_path: Path):
    sooner = {"duration": "5m", "faults[0].at": "1m", "faults[1].at": "3m"}
    done = feitian_sim.run(scenarios / "pangu" / "master-restart.yaml", overrides=sooner, output=tmp_path)
    assert done.ok
    assert done.metrics["pangu.acknowledged_lost_count"] == 0
    assert done.metrics["pangu.longest_pause_s"] > 0


@pytest.mark.slow
def test_no_reader_gets_wrong_bytes_and_what_is_read_is_repaired(scenarios: Path, tmp_path: Path):
    done = feitian_sim.run(scenarios / "pangu" / "corruption.yaml", output=tmp_path)
    assert done.ok
    assert done.metrics["pangu.wrong_bytes_count"] == 0
    assert done.metrics["pangu.corruptions_found_count"] == done.metrics["pangu.corruptions_repaired_count"] > 0
