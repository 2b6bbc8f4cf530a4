"""Invariant of disk space: space reserved for a write or a copy becomes a replica or is released."""

from typing import TYPE_CHECKING, ClassVar

from feitian_sim.checking.config import CheckConfig
from feitian_sim.checking.invariant import Invariant, When, on
from feitian_sim.kernel import Fact

if TYPE_CHECKING:
    from feitian_sim.pangu.facts import trace as trace_facts

#: Facts of work for which space is reserved.
_WORK = (
    "pangu.bytes_sent",
    "pangu.record_chosen",
    "pangu.clone_requested",
    "pangu.coding_failed",
    "pangu.move",
    "pangu.move_failed",
    "pangu.disk_move",
)


class ReservedSpaceComesBack(Invariant):
    """PG30: a chunk server uses exactly as much disk space as its replicas need.

    Checked at the end of the run, if nothing was written or copied for a third of ``check.converge``. Not checked if
    other data holds space for long: the outputs of jobs, and temporary copies of hot chunks.
    """

    id = "PG30"
    name = "pangu.no-space-leaks"
    needs = ("append",)
    claim = "in a healthy core at rest, the disks of a chunk server use as much space as its replicas have"
    remedy = "let all loads that write stop more than a third of check.converge before the end of the run"
    when: ClassVar[When] = "liveness"

    def __init__(self, config: CheckConfig) -> None:
        super().__init__()
        assert config.liveness is not None
        self._core = config.liveness.core
        self._rest_ns = config.converge // 3
        self._last_ns = config.liveness.after
        self._has_jobs = False

    @on(*_WORK)
    def _on_work(self, now_ns: int, fact: Fact) -> None:
        self._last_ns = max(self._last_ns, now_ns)

    @on("fuxi.task_planned")
    def _on_task_planned(self, now_ns: int, fact: Fact) -> None:
        self._has_jobs = True

    @on("pangu.space_status")
    def _on_report(self, now_ns: int, fact: trace_facts.SpaceStatus) -> None:
        if self._has_jobs or fact.server not in self._core or now_ns < self._last_ns + self._rest_ns:
            return
        self.evaluated += 1
        if fact.used_bytes != fact.replica_bytes:
            self.violate(now_ns, f"{fact.server} uses {fact.used_bytes} bytes for replicas of {fact.replica_bytes} bytes")

    def settled(self, now_ns: int) -> bool:
        """Always true: this invariant is checked only in runs that do not stop early."""
        return True
