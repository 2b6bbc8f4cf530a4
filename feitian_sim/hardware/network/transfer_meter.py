"""Counts the bytes of bulk transfers by their purpose, such as repair, while they move."""

from __future__ import annotations

from typing import Protocol

from feitian_sim.hardware.facts import Transferred
from feitian_sim.kernel import Simulation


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
        sim.probes.append(self._sample)

    def track(self, transfer: Transfer, *purposes: str) -> None:
        """Count the bytes of ``transfer`` towards each of ``purposes``, whether it completes or not."""
        for purpose in purposes:
            transfers = self._transfers.setdefault(purpose, [])
            transfers.append(transfer)
            # Memory follows the active transfers, however rare the samples are.
            if len(transfers) > 2 * self._kept_counts.get(purpose, 0):
                self._drop_ended(purpose)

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
        for purpose, transfers in self._transfers.items():
            self._drop_ended(purpose)
            moving_bytes = sum(transfer.carried_bytes for transfer in transfers)
            self._sim.emit(Transferred(purpose, self._ended_bytes[purpose] + moving_bytes))
