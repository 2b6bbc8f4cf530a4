"""Counts the bytes of bulk transfers by their purpose, such as repair, while they move."""

from functools import partial
from typing import Protocol

from feitian_sim.hardware.facts import Transferred
from feitian_sim.hardware.flows.engine import Flow
from feitian_sim.kernel import Simulation

#: A reading visits all active transfers. With more of them per start or end since the last reading, it waits for more.
_TRANSFERS_PER_EVENT = 16


class Transfer(Protocol):
    """A flow, or anything else that moves bytes over time."""

    @property
    def active(self) -> bool:
        """Whether it has neither ended nor failed."""

    @property
    def carried_bytes(self) -> int:
        """The bytes that it has carried until now."""


class TransferMeter:
    """Emits ``hardware.transferred`` at each sample. It only observes: no model depends on it."""

    def __init__(self, sim: Simulation) -> None:
        self._sim = sim
        self._transfers: dict[str, list[Transfer]] = {}
        self._ended_bytes: dict[str, int] = {}
        # By purpose: the transfers that were active when the ended ones were last dropped.
        self._kept_counts: dict[str, int] = {}
        # For each followed purpose: the starts and ends since its last reading.
        self._unread_events: dict[str, int] = {}
        self._active_counts: dict[str, int] = {}
        # A fault with many targets needs only one reading of the purposes that are not followed.
        self._totals_read_ns: int | None = None
        sim.probes.append(self._sample)

    def follow(self, *purposes: str) -> None:
        """Also emit the totals of these purposes when their flows start and end."""
        for purpose in purposes:
            self._unread_events[purpose] = 0
            self._active_counts[purpose] = 0

    def read_totals(self) -> None:
        """Emit the totals that may have grown since their last reading. Call it when their rates may change."""
        for purpose, active_count in self._active_counts.items():
            if active_count:
                self._read(purpose)
        if self._totals_read_ns != self._sim.now and self._sim.facts.wants(Transferred):
            self._totals_read_ns = self._sim.now
            for purpose in self._transfers:
                if purpose not in self._active_counts:
                    self._emit_total(purpose)

    def track(self, transfer: Transfer, *purposes: str) -> None:
        """Count the bytes of ``transfer`` towards each of ``purposes``, whether it completes or not."""
        for purpose in purposes:
            transfers = self._transfers.setdefault(purpose, [])
            transfers.append(transfer)
            # Memory follows the active transfers, however rare the samples are.
            if len(transfers) > 2 * self._kept_counts.get(purpose, 0):
                self._drop_ended(purpose)
        followed = [purpose for purpose in purposes if purpose in self._active_counts]
        if followed and isinstance(transfer, Flow) and transfer.active:
            transfer.on_end = partial(self._count_event, followed, -1)
            self._count_event(followed, 1)

    def _count_event(self, purposes: list[str], active_change: int) -> None:
        """Count the start (1) or the end (-1) of a flow. The cost of the readings follows the number of these events."""
        for purpose in purposes:
            self._active_counts[purpose] += active_change
            self._unread_events[purpose] += 1
            if self._unread_events[purpose] * _TRANSFERS_PER_EVENT >= self._active_counts[purpose]:
                self._read(purpose)

    def add(self, size_bytes: int, purpose: str) -> None:
        """Count bytes that take no time, such as those from the reader's own page cache."""
        self._transfers.setdefault(purpose, [])
        self._ended_bytes[purpose] = self._ended_bytes.get(purpose, 0) + size_bytes

    def _drop_ended(self, purpose: str) -> None:
        transfers = self._transfers[purpose]
        self.add(sum(transfer.carried_bytes for transfer in transfers if not transfer.active), purpose)
        transfers[:] = [transfer for transfer in transfers if transfer.active]
        self._kept_counts[purpose] = len(transfers)

    def _sample(self) -> None:
        for purpose in self._transfers:
            self._emit_total(purpose)

    def _read(self, purpose: str) -> None:
        self._unread_events[purpose] = 0
        if self._sim.facts.wants(Transferred):
            self._emit_total(purpose)

    def _emit_total(self, purpose: str) -> None:
        self._drop_ended(purpose)
        moving_bytes = sum(transfer.carried_bytes for transfer in self._transfers[purpose])
        self._sim.emit(Transferred(purpose, self._ended_bytes[purpose] + moving_bytes))
