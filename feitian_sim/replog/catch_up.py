"""Measures how a member fetches the slots that it has missed. It has no effect on the protocol."""

from feitian_sim.kernel import Simulation
from feitian_sim.replog.facts import CatchUpStarted, CaughtUp


class CatchUpMeter:
    """Emits the start and the end of each catch-up of one incarnation of a member.

    A gap that delayed messages fill before a fetch is answered is no catch-up.
    """

    def __init__(self, sim: Simulation, group: str, machine: str) -> None:
        self._sim = sim
        self._group = group
        self._machine = machine
        #: The slot that the member must reach; 0 while it fetches nothing.
        self.target_slot = 0
        self._start_ns = 0
        self._start_slot = 0
        self._is_answered = False
        self._snapshot_sizes: list[int] = []

    def record_fetch(self, applied: int, source_applied: int) -> None:
        """Record a fetch from a member that has applied the slots up to ``source_applied``."""
        if not self.target_slot:
            self._start_ns = self._sim.now
            self._start_slot = applied
            self._is_answered = False
            self._snapshot_sizes = []
        self.target_slot = max(applied + 1, source_applied)

    def record_answer(self) -> None:
        """Record that entries or a part of a snapshot have arrived during a fetch."""
        if not self._is_answered:
            self._is_answered = True
            self._sim.emit(CatchUpStarted(self._group, self._machine))

    def record_snapshot(self, size_bytes: int) -> None:
        """Record that another member's snapshot was installed."""
        self._snapshot_sizes.append(size_bytes)

    def record_progress(self, applied: int) -> None:
        """End the catch-up in progress if the member has reached its target."""
        if applied < self.target_slot:
            return
        self.target_slot = 0
        if self._is_answered:
            caught_up = CaughtUp(
                group=self._group,
                machine=self._machine,
                start_ns=self._start_ns,
                slots=applied - self._start_slot,
                snapshots=len(self._snapshot_sizes),
                snapshot_bytes=sum(self._snapshot_sizes),
            )
            self._sim.emit(caught_up)
