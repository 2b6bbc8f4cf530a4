"""Replica moves in progress: a replica is copied to its target and then dropped at its source.

Balancing, draining and the return of misplaced replicas each have their own slots, which are counted as those of
repair are. A server that takes part in a repair gets no new move, so that repair goes first.
"""

from dataclasses import dataclass
from typing import Literal

import numpy as np
import numpy.typing as npt

from feitian_sim.pangu.config.throttle import Throttle
from feitian_sim.pangu.placement.cluster_view import ClusterView
from feitian_sim.pangu.placement.policy import Mask
from feitian_sim.pangu.rebalance import Move

Reason = Literal["balance", "drain", "misplaced"]


@dataclass(frozen=True, slots=True)
class Running:
    """A move in progress."""

    move: Move
    reason: Reason
    #: The server from which the target copies.
    reader: int
    started_ns: int
    #: The time until its command is sent.
    dispatch_ns: int


class Moves:
    """Tracks all replica moves in progress, and the transfer slots that they occupy on each server."""

    def __init__(
        self, view: ClusterView, throttles: dict[Reason, Throttle], *, prefers_rack: bool, senders_only: bool = False
    ) -> None:
        self._view = view
        self._prefers_rack = prefers_rack
        self._senders_only = senders_only
        self.throttles = throttles
        self._running: dict[int, Running] = {}
        self._outgoing = {reason: np.zeros(view.count, dtype=np.int64) for reason in throttles}
        self._incoming = {reason: np.zeros(view.count, dtype=np.int64) for reason in throttles}
        self._counts: dict[Reason, int] = dict.fromkeys(throttles, 0)

    def __len__(self) -> int:
        return len(self._running)

    def __contains__(self, chunk: int) -> bool:
        return chunk in self._running

    def of(self, chunk: int) -> Move | None:
        """The move of the chunk that is in progress; None when there is none."""
        running = self._running.get(chunk)
        return None if running is None else running.move

    def list_running(self) -> list[Running]:
        """Every move in progress, in the order of their start."""
        return list(self._running.values())

    def count(self, reason: Reason) -> int:
        """Return the number of moves of this kind in progress."""
        return self._counts[reason]

    def count_incoming(self, reason: Reason, server: int) -> int:
        """Return the number of moves of this kind that a server is receiving."""
        return int(self._incoming[reason][server])

    def is_full(self, reason: Reason) -> bool:
        """Return whether the cluster-wide limit on concurrent moves of this kind is reached."""
        return self._counts[reason] >= self.throttles[reason].cluster_slots

    def has_full_server(self, reason: Reason) -> bool:
        """Return whether some server sends or receives as many moves of this kind as it may."""
        taken = np.maximum(self._outgoing[reason], self._count_target_slots(reason))
        return bool((taken >= self.throttles[reason].server_slots).any())

    def find_busy_sources(self, reason: Reason) -> Mask:
        """Return a mask of the servers that are repairing, or that may send no further move of this kind."""
        return self._find_busy(reason, self._outgoing[reason])

    def find_busy_targets(self, reason: Reason) -> Mask:
        """Return a mask of the servers that are repairing, or that may receive no further move of this kind."""
        return self._find_busy(reason, self._count_target_slots(reason))

    def _count_target_slots(self, reason: Reason) -> npt.NDArray[np.int64]:
        """Return the slots that each server uses to receive moves of this kind."""
        incoming = self._incoming[reason]
        return np.zeros_like(incoming) if self._senders_only and reason != "balance" else incoming

    def _find_busy(self, reason: Reason, taken: npt.NDArray[np.int64]) -> Mask:
        is_repairing = (self._view.clones_in + self._view.clones_out) > 0
        is_busy: Mask = is_repairing | (taken >= self.throttles[reason].server_slots)
        return is_busy

    def choose_reader(self, reason: Reason, holders: tuple[int, ...], turn: int, target: int | None = None) -> int | None:
        """Return the live holder with the fewest moves, to copy from; None if all holders are busy.

        Holders near ``target`` go first, as for a repair. Ties are broken round-robin by ``turn``.
        """
        view = self._view
        busy = self.find_busy_sources(reason)
        outgoing = self._outgoing[reason]
        free = [server for server in holders if view.alive[server] and not busy[server]]
        if target is not None:
            for domain in (view.zone, view.rack) if self._prefers_rack else (view.zone,):
                free = [server for server in free if domain[server] == domain[target]] or free
        return min(free, key=lambda server: (int(outgoing[server]), (server + turn) % view.count), default=None)

    def start(self, running: Running) -> None:
        """Register a replica move as running and reserve its transfer slots."""
        self._running[running.move.chunk] = running
        self._change(running, 1)

    def end(self, chunk: int) -> Running | None:
        """End the chunk's move and release its transfer slots; return the move, or None if there is none."""
        running = self._running.pop(chunk, None)
        if running is not None:
            self._change(running, -1)
        return running

    def _change(self, running: Running, by: int) -> None:
        self._counts[running.reason] += by
        self._outgoing[running.reason][running.reader] += by
        self._incoming[running.reason][running.move.target] += by
