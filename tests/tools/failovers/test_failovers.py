"""A sample of ``make failovers``, and a planted fault that it must find."""

import pytest

from feitian_sim.pangu.master.group_state import GroupState
from feitian_sim.pangu.master.log_replica import MasterLog
from feitian_sim.pangu.master.replicated_state import MasterState
from tests.tools.failovers.campaign import FAMILIES, evaluate_case

#: The seed and the turn of cases that have found a fault.
_CASES = {"coding": (2, 2)}


@pytest.mark.slow
@pytest.mark.parametrize("family", FAMILIES)
def test_a_failover_changes_no_outcome(family: str) -> None:
    outcome = evaluate_case(family, *_CASES.get(family, (1, 0)))
    assert not outcome.cause, outcome.detail


@pytest.mark.slow
def test_a_master_that_forgets_backfills_is_found(monkeypatch: pytest.MonkeyPatch) -> None:
    recover = MasterLog.take_state

    def forget_groups(log: MasterLog) -> MasterState:
        state = recover(log)
        state.groups = GroupState()
        return state

    monkeypatch.setattr(MasterLog, "take_state", forget_groups)
    assert evaluate_case("backfill", seed=1, turn=0).cause == "the failover changes the pieces by disk"
