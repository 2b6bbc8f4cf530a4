"""The failover decision, without a simulation."""

import pytest

from feitian_sim.services.rds.failover import Failover, decide_failover


@pytest.mark.parametrize(
    ("in_sync", "changes", "expected"),
    [
        (("a", "b"), {}, Failover.PROMOTE),
        (None, {}, Failover.PROMOTE),
        (("a",), {"allow_data_loss": True}, Failover.PROMOTE),
        (("b",), {}, Failover.REJECT),
        ((), {}, Failover.REJECT),
        (("b",), {"is_ready": False}, Failover.REJECT),
        (("b",), {"allow_data_loss": True}, Failover.PROMOTE_WITH_DATA_LOSS),
        (("b",), {"allow_data_loss": True, "is_ready": False}, Failover.WAIT),
        (("a",), {"is_ready": False}, Failover.WAIT),
        (None, {"in_sync_known": False}, Failover.WAIT),
        (("b",), {"in_sync_known": False}, Failover.WAIT),
    ],
)
def test_only_a_ready_member_with_all_commits_is_promoted_unless_data_loss_is_allowed(in_sync, changes, expected):
    state = {"in_sync_known": True, "is_ready": True, "allow_data_loss": False} | changes
    assert decide_failover("a", in_sync, **state) is expected
