"""PG8G: replicas that are no longer needed, unless the order to delete them may be in flight."""

import pytest

from feitian_sim.checking.config import CheckConfig
from feitian_sim.checking.invariant import InvariantViolated
from feitian_sim.kernel import SECOND
from feitian_sim.pangu.facts.trace import RecordChosen, ReplicasStatus
from feitian_sim.pangu.invariants.file_contents import NothingIsLeftOver


def test_a_replica_is_left_over_a_second_after_its_file_was_deleted():
    config = CheckConfig.model_validate({"liveness": {"after": "1s", "core": ["r0/m0"]}})
    invariant = NothingIsLeftOver(config)
    is_reachable, reported = invariant.build_subscriptions(), ReplicasStatus("r0/m0", 5, "17")
    is_reachable["pangu.record_chosen"](9 * SECOND, RecordChosen("r1/m0", 1, "delete", "/a", "", -1, -1))
    is_reachable["pangu.replicas_status"](10 * SECOND - 1, reported)
    assert invariant.evaluated == 0
    is_reachable["pangu.replicas_status"](10 * SECOND, ReplicasStatus("r1/m0", 5, "17"))
    with pytest.raises(InvariantViolated, match="r0/m0 keeps replicas that are no longer needed, of chunks 17"):
        is_reachable["pangu.replicas_status"](10 * SECOND, reported)
