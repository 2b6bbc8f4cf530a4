"""Builder of a rebalancing plan: tracks the projected disk use and finds moves that still fit."""

from collections.abc import Iterator
from functools import cache, cached_property
from itertools import filterfalse, islice, tee

import numpy as np
import numpy.typing as npt

from feitian_sim.pangu.placement.room import compute_headroom
from feitian_sim.pangu.rebalance.rebalancer import Ints, Move, Situation, keeps_rule

Floats = npt.NDArray[np.float64]
#: Maximum number of a server's chunks that are examined to find one that may go to a given target.
_MAX_CHECKS = 64


class Plan:
    """Collects moves, checking each against the placement rule, free space and per-server transfer budgets."""

    def __init__(self, situation: Situation, budget_bytes: Ints | int) -> None:
        self._situation = situation
        view = situation.view
        #: The servers after the moves chosen so far.
        self.view = view.copy()
        #: Servers that take part: alive, with disks, not being drained.
        self._max_bytes = view.capacity_bytes - compute_headroom(view.capacity_bytes, view.copy_limit)
        self.members: Ints = np.flatnonzero(view.alive & view.accepting & (view.capacity_bytes > 0))
        #: The moves chosen so far.
        self.moves: list[Move] = []
        #: Bytes of the largest chunk.
        self.largest_bytes = max(1, int(situation.lengths.max(initial=0)))
        self._left_bytes = np.maximum(np.broadcast_to(budget_bytes, view.count), self.largest_bytes)
        self._chosen: dict[int, None] = {
            chunk: None for move in situation.moves for chunk in situation.members(move.chunk)
        }
        #: Returns a server's movable chunks.
        self.chunks = cache(situation.chunks_on)
        self._holders = cache(situation.holders)
        # By source: its chunks in random order. Each search reads a copy.
        self._draws: dict[int, Iterator[int]] = {}
        # By source and target: the chunks that have not been examined yet; None once the search has failed.
        self._searches: dict[tuple[int, int], Iterator[int] | None] = {}

    @cached_property
    def _smallest_bytes(self) -> int:
        lengths = self._situation.lengths
        return int(lengths.min(initial=self.largest_bytes, where=lengths > 0))

    @property
    def mean(self) -> float:
        """The overall disk utilization of the participating servers, which no move changes."""
        capacity_bytes = int(self.view.capacity_bytes[self.members].sum())
        return int(self.view.used_bytes[self.members].sum()) / max(1, capacity_bytes)

    def compute_used_ratios(self) -> Floats:
        """Return each server's disk utilization after the planned moves, indexed by server number."""
        return self.view.used_ratio()

    def list_emptiest_first(self) -> list[int]:
        """Return the participating servers, emptiest first, with ties in index order."""
        order: list[int] = self.members[np.argsort(self.compute_used_ratios()[self.members], kind="stable")].tolist()
        return order

    def compute_excess_bytes(self, server: int, level: float) -> float:
        """Return how many bytes a server holds above the disk utilization ``level``; negative if it is below."""
        return float(self.view.used_bytes.item(server) - level * self.view.capacity_bytes.item(server))

    def can_donate(self, server: int) -> bool:
        """Whether the server has enough transfer budget left in this interval to move any further chunk."""
        return bool(self._left_bytes.item(server) >= self.largest_bytes)

    def with_budget(self) -> Ints:
        """Return the participating servers that :meth:`can_donate`, in index order."""
        servers: Ints = self.members[self._left_bytes[self.members] >= self.largest_bytes]
        return servers

    def _shuffle_chunks(self, server: int) -> Iterator[int]:
        """Yield a server's chunks that are not moving, in a random order that is fixed for this plan."""
        draw_chunks = self._situation.draw_chunks or self._draw_chunks
        self._draws[server], chunks = tee(self._draws.get(server) or draw_chunks(server))
        return filterfalse(self._chosen.__contains__, chunks)

    def _draw_chunks(self, server: int) -> Iterator[int]:
        """Yield a server's chunks by a Fisher-Yates shuffle that draws only as far as it is read."""
        chunks = self.chunks(server)
        swapped: dict[int, int] = {}
        for place in range(len(chunks)):
            other = place + self._situation.stream.integer(len(chunks) - place)
            yield chunks.item(swapped.get(other, other))
            swapped[other] = swapped.get(place, place)

    def is_open(self, source: int, target: int) -> bool:
        """Whether a search for a move between the two servers has not failed yet."""
        pair = source, target
        return self._searches.get(pair, True) is not None and pair not in self._situation.failed

    def find(self, source: int, target: int, max_bytes: float = np.inf) -> Move | None:
        """Return an allowed move of at most ``max_bytes`` from ``source`` to ``target``; None if none is found.

        A further call for the same servers continues the search.
        """
        max_bytes = min(max_bytes, self._measure_room(target))
        has_budget = self.can_donate(source) and self.can_donate(target)
        if not has_budget or not self.is_open(source, target):
            return None
        if max_bytes < self.largest_bytes and max_bytes < self._smallest_bytes:
            return None
        pair, forbidden = (source, target), 0
        is_first = pair not in self._searches
        search = self._searches[pair] = self._searches.get(pair) or self._shuffle_chunks(source)
        for chunk in islice(search, _MAX_CHECKS):
            if self._situation.lengths.item(chunk) <= max_bytes:
                if (move := self.find_fitting_move(chunk, source, target)) is not None:
                    return move
                forbidden += 1
        self._searches[pair] = None
        if is_first and 2 * forbidden > min(_MAX_CHECKS, len(self.chunks(source))):
            self._situation.failed.add(pair)
        return None

    def _measure_room(self, server: int) -> int:
        """Return the bytes that a server can still take in copies."""
        return int(self._max_bytes.item(server) - self.view.used_bytes.item(server))

    def find_fitting_move(self, chunk: int, source: int, target: int, max_bytes: float = np.inf) -> Move | None:
        """The move of ``chunk``, or None if it is not allowed or exceeds ``max_bytes``."""
        size_bytes = int(self._situation.lengths.item(chunk))
        view = self.view
        if chunk in self._chosen or size_bytes > max_bytes:
            return None
        if size_bytes > min(self._left_bytes.item(source), self._left_bytes.item(target)):
            return None
        if self._measure_room(target) < size_bytes:
            return None
        holders = self._holders(chunk)
        if source not in holders or target in holders:
            return None
        after = [target if server == source else server for server in holders]
        policy_of = self._situation.policy_of
        if not keeps_rule(policy_of(chunk) if policy_of else self._situation.policy, view, holders, after):
            return None
        return Move(chunk, source, target, size_bytes)

    def take(self, move: Move) -> None:
        """Add a move to the plan."""
        self.moves.append(move)
        self._chosen.update(dict.fromkeys(self._situation.members(move.chunk)))
        for server, change in ((move.source, -move.size_bytes), (move.target, move.size_bytes)):
            self.view.used_bytes[server] += change
            self._left_bytes[server] -= move.size_bytes
