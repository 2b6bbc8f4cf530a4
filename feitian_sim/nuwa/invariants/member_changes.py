"""Liveness of Nuwa membership changes."""

from typing import TYPE_CHECKING, Any

from feitian_sim.checking.config import CheckConfig
from feitian_sim.checking.invariant import on
from feitian_sim.checking.liveness import BoundedLiveness, Recoverable

if TYPE_CHECKING:
    from feitian_sim.hardware import facts as hardware_facts
    from feitian_sim.nuwa import facts


class ChangesOfMembersEnd(BoundedLiveness):
    """NW14L: a membership change finishes, unless the new server's machine stays faulty or lost its disk."""

    id = "NW14L"
    name = "replog.membership-changes-finish"
    needs = ("members",)
    claim = "with a healthy core, every change of members comes to its end"
    remedy = "add nuwa.commands, or let disks be lost (check.budget.disk_loss_probability)"

    def __init__(self, config: CheckConfig, recoverable: Recoverable) -> None:
        super().__init__(config, recoverable)
        self._able = {"", *self._core}
        self._open: tuple[int, Any] | None = None

    @on("hardware.disk_failed")
    def _on_disk_failed(self, now_ns: int, fact: hardware_facts.DiskFailed) -> None:
        self._able.discard(fact.disk.rpartition("/")[0])

    @on("nuwa.change_started")
    def _on_member_change_started(self, now_ns: int, fact: facts.MemberChangeStarted) -> None:
        self._open = (now_ns, fact)

    @on("nuwa.server_replaced")
    def _on_server_replaced(self, now_ns: int, fact: facts.ServerReplaced) -> None:
        self.evaluated += 1
        self._open = None

    def settled(self, now_ns: int) -> bool:
        """Return whether no membership change is in progress."""
        return self._open is None

    def at_end(self, now_ns: int) -> None:
        """Check that the membership change in progress, if any, is not overdue."""
        if self._open is None or self._recoverable.explain_rejection():
            return
        started_ns, change = self._open
        waited_ns = now_ns - max(started_ns, self._healed_ns)
        if waited_ns >= self._bound_ns and not self.excuse("newcomer-faulty", change.joining not in self._able):
            what = f"{change.leaving or 'no server'} leaves and {change.joining or 'none'} joins"
            self.violate(
                now_ns, f"the change in which {what} has not ended after {waited_ns / 1e9:.1f} s in a healthy core"
            )
