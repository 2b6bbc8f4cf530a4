"""Most validations run only for a release. A change that makes one of their variants invalid must not wait for that."""

from pathlib import Path

import pytest

from feitian_sim.experiments.validation.validate import list_variants
from feitian_sim.scenario import Scenario, load
from feitian_sim.scenario.validation_config import read_reference_value
from tests.tools.validations import PATHS

#: The rules across sections take a time in proportion to the cluster. `make validate` applies them to larger ones too.
MAX_LINTED_SERVERS = 2_000


def is_large(scenario: Scenario) -> bool:
    return scenario.cluster.server_count > MAX_LINTED_SERVERS


@pytest.mark.slow
@pytest.mark.usefixtures("large_machine")
@pytest.mark.parametrize("path", PATHS, ids=lambda path: path.stem)
def test_every_variant_of_a_validation_loads(path: Path):
    base = load(path, lint=False).scenario
    quantities = base.validation.quantities
    assert all(read_reference_value(path, quantity) >= 0 for quantity in quantities)
    for variant in dict.fromkeys(variant for quantity in quantities for variant in list_variants(quantity)):
        overrides = (*variant, "validation=null")
        scenario = base
        if is_large(base) or any(setting.startswith("cluster") for setting in variant):
            scenario = load(path, overrides, lint=False).scenario
        if not is_large(scenario):
            scenario = load(path, overrides).scenario
        assert scenario.name == path.stem
