"""Reads from replicas are recorded as requests."""

import pytest

from feitian_sim.services.rds.errors import SERVER_LOST
from feitian_sim.services.rds.statements import SelectRange
from tests.support.services.rds_harness import RdsHarness


@pytest.mark.slow
@pytest.mark.parametrize(("replicas", "error"), [(1, ""), (0, SERVER_LOST)])
def test_a_read_is_recorded_with_its_outcome(replicas: int, error: str):
    harness = RdsHarness(replicas=replicas)
    harness.do(harness.client().read(SelectRange("t")))
    (read,) = harness.facts("rds.transaction")
    assert (read["op"], read["error"]) == ("read-replica", error)
    assert read["tries"] == 1 + len(harness.facts("rds.try_failed"))
