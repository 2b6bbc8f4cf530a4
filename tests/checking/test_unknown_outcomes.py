"""G6: an outcome is unknown only after a fault, or where Pangu was yet to be installed."""

import pytest

from feitian_sim.checking.invariant import InvariantViolated
from feitian_sim.checking.simulation import EverythingEnds
from feitian_sim.pangu.facts.core import MasterReady
from feitian_sim.workloads.facts import Invoked, Returned


def test_an_operation_may_be_lost_before_the_first_master_and_not_later() -> None:
    is_reachable = EverythingEnds().build_subscriptions()

    def lost(service: str) -> None:
        is_reachable["history.invoked"](0, Invoked(service, "load", "client", 1, "/a", "create", ""))
        is_reachable["history.returned"](1, Returned("load", "client", 1, "unknown", "no answer"))

    lost("pangu")
    with pytest.raises(InvariantViolated, match="without a fault"):
        lost("nuwa")
    is_reachable["pangu.master_ready"](2, MasterReady("r0/m0", 0, 0, 1))
    with pytest.raises(InvariantViolated, match="without a fault"):
        lost("pangu")
