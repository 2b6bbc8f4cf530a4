"""DY2 counts the members that a group has now."""

import pytest

from feitian_sim.checking.invariant import InvariantViolated
from feitian_sim.dayu.facts import ProcessStopped, RoleKnown
from feitian_sim.dayu.invariants import DisruptionBudgetIsKept, VersionsAreInstalled
from feitian_sim.kernel import SECOND
from feitian_sim.nuwa.facts import ServerReplaced

_ROLE = "nuwa.server"
_NOW = 60 * SECOND


def _stop_after_replacements(stopped: str, down: str) -> None:
    """Of the members a, b and c, c was replaced by d and d by e."""
    installed = VersionsAreInstalled()
    installed.roles[_ROLE] = RoleKnown(_ROLE, "r0/a r1/b r2/c", True, True, 0, True)
    installed.running = {(machine, _ROLE): "1.0" for machine in ("r0/a", "r1/b", "r2/c", "r2/d", "r2/e")}
    installed.down = {(machine, _ROLE): 0 for machine in down.split()}
    invariant = DisruptionBudgetIsKept(installed)
    invariant._on_server_replaced(0, ServerReplaced("tcp://r2/c:1", "tcp://r2/d:1", 0))
    invariant._on_server_replaced(0, ServerReplaced("tcp://r2/d:1", "tcp://r2/e:1", 0))
    invariant._on_process_stopped(_NOW, ProcessStopped(stopped, _ROLE, "1.1", 1, _NOW))


def test_former_members_do_not_count_as_down():
    _stop_after_replacements("r0/a", down="r2/c r2/d")


@pytest.mark.parametrize(("stopped", "down"), [("r0/a", "r2/e"), ("r2/e", "r0/a")])
def test_a_successor_counts_as_a_member(stopped: str, down: str):
    with pytest.raises(InvariantViolated, match="2 of 3 must run"):
        _stop_after_replacements(stopped, down)
