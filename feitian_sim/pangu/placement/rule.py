"""Spread rules: the most pieces (replicas or fragments) of one chunk or stripe in a failure domain of each level.

Machines lie in racks, racks in power domains, and those in zones. Because the domains nest, the legal sets of servers
form a laminar matroid: choosing one legal server after another finds a placement whenever there is one, however uneven
the domains are.
"""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, replace

import numpy as np
import numpy.typing as npt

from feitian_sim.pangu.placement.cluster_view import ClusterView, Ints

Mask = npt.NDArray[np.bool_]
#: Chooses the next server from the candidates, given the servers chosen so far.
Chooser = Callable[[Ints, Sequence[int]], int]

#: The levels of failure domains, the most important first.
LEVELS = ("zone", "power_domain", "rack", "machine")
#: Bits for each level in a cost; a stripe has fewer than 2**6 pieces.
BITS = 6
#: The lowest cost of a server that breaks the rule, and the cost of one that cannot take the piece at all.
ILLEGAL, NEVER = 1 << BITS * len(LEVELS), 1 << 60


def get_domains(view: ClusterView, level: str) -> npt.NDArray[np.int32]:
    """Return each server's failure domain at one of :data:`LEVELS`: int32[servers]."""
    server_domains: npt.NDArray[np.int32] = (
        np.arange(view.count, dtype=np.int32) if level == "machine" else getattr(view, level)
    )
    return server_domains


@dataclass(frozen=True, slots=True)
class SpreadRule:
    """The most pieces in one domain of each level; None for no limit.

    A list of holders names a server once for each piece on it. With ``even``, placement also prefers, among the legal
    servers, the domains with the fewest pieces so far. With ``home``, only the servers of that zone are legal, which
    outweighs every limit; the compiled loops of bulk placement do not support it.
    """

    zone: int | None = None
    power_domain: int | None = None
    rack: int | None = None
    machine: int = 1
    even: bool = False
    home: int | None = None

    def __str__(self) -> str:
        return "{" + ", ".join(f"{level}: {limit}" for level, limit in self.limits.items()) + "}"

    @property
    def limits(self) -> dict[str, int]:
        """The limit of each level that has one, from the top."""
        return {level: limit for level in LEVELS if (limit := getattr(self, level)) is not None}

    def slots(self, view: ClusterView, size_bytes: int | None = None) -> Ints:
        """Return the most pieces of one stripe that each server can hold, even against the rule: int64[servers].

        That is one, or one on each disk if the rule lets pieces share a machine. With ``size_bytes``, return instead how
        many pieces of that size fit into the free space of each server that accepts them.
        """
        if size_bytes is not None:
            return np.where(view.usable(), (view.capacity_bytes - view.used_bytes) // max(size_bytes, 1), 0)
        return (view.capacity_bytes > 0) * (view.disks if self.machine > 1 else np.ones_like(view.disks))

    def holds(self, view: ClusterView, rows: npt.ArrayLike) -> Mask:
        """Return whether each row of servers, int[n, pieces], keeps the rule: bool[n]."""
        kept: Mask = self.excess(view, rows) == 0
        return kept

    def excess(self, view: ClusterView, rows: npt.ArrayLike) -> Ints:
        """Return how far each row of servers, int[n, pieces], is from the rule: int64[n], 0 if it holds.

        The k-th piece too many in a domain counts k, and any excess at one level outweighs all at the levels below.
        """
        # Piece by piece: numpy is slow along short rows.
        servers = np.ascontiguousarray(np.asarray(rows, dtype=np.int64).T)
        total = np.zeros(servers.shape[1], dtype=np.int64)
        if self.home is not None:
            total += (view.zone[servers] != self.home).sum(axis=0)
        for level, limit in self.limits.items():
            found = get_domains(view, level)[servers]
            most: int | Ints = limit
            if level == "machine" and limit > 1:
                most = np.clip(view.disks[found], 1, limit)
            nth = np.ones(found.shape, dtype=np.int32)
            for distance in range(1, len(found)):
                nth[distance:] += found[distance:] == found[:-distance]
            total = (total << 2 * BITS) + np.maximum(nth - most, 0).sum(axis=0)
        return total

    def costs(self, view: ClusterView, rows: Ints) -> Ints:
        """Return the cost of one more piece on each server beside each row of holders: int64[n, servers].

        The lowest cost gives the most even spread. It is below ``ILLEGAL`` if the piece keeps the rule, and ``NEVER`` on
        a server that has no slot left. Liveness and free space are not considered.
        """
        total = np.zeros((len(rows), view.count), dtype=np.int64)
        if self.home is not None:
            total[:, view.zone != self.home] = ILLEGAL << BITS * len(LEVELS)
        for level, limit in self.limits.items():
            domain = get_domains(view, level)
            count = int(domain.max()) + 1
            cells = domain[rows] + count * np.arange(len(rows))[:, np.newaxis]
            held = np.bincount(cells.ravel(), minlength=count * len(rows)).reshape(len(rows), count)
            cost = np.maximum(held + 1 - limit, 0) * ILLEGAL + held * self.even
            total += (cost << BITS * (len(LEVELS) - 1 - LEVELS.index(level)))[:, domain]
        # The last level is always the machine.
        total[held >= self.slots(view)] = NEVER
        return total

    def costs_on(self, view: ClusterView, rows: Ints, servers: Ints) -> Ints:
        """Like :meth:`costs`, for one server beside each row: int64[n]. A holder may be -1; ``home`` is ignored."""
        total = np.zeros(len(rows), dtype=np.int64)
        for level, limit in self.limits.items():
            domain = np.append(get_domains(view, level), -1)
            own, held = domain[servers], np.zeros_like(total)
            for column in rows.T:
                held += domain[column] == own
            cost = np.maximum(held + 1 - limit, 0) * ILLEGAL + held * self.even
            total += cost << BITS * (len(LEVELS) - 1 - LEVELS.index(level))
        total[held >= self.slots(view)[servers]] = NEVER
        return total

    def lowest_costs(self, view: ClusterView, usable: Mask, width: int, limit: int) -> Ints:
        """Return the cost of each of ``width`` pieces that take the best ``usable`` servers, while below ``limit``.

        Because the domains nest, the costs of legal pieces do not depend on how ties are broken.
        """
        chosen: list[int] = []
        lowest: list[int] = []
        for _ in range(width):
            costs = np.where(usable, self.costs(view, np.array([chosen], dtype=np.int64))[0], NEVER)
            if costs.min() >= limit:
                break
            chosen.append(int(costs.argmin()))
            lowest.append(int(costs.min()))
        return np.array(lowest, dtype=np.int64)

    def allowed(self, view: ClusterView, holders: Sequence[int]) -> Mask:
        """Return the servers on which one more piece beside ``holders`` exceeds no limit: bool[servers].

        Liveness and free space are not considered.
        """
        legal: Mask = self.costs(view, np.array([holders], dtype=np.int64))[0] < ILLEGAL
        return legal

    def room(self, view: ClusterView, space: Ints, wanted: int) -> int:
        """Return how many of ``wanted`` pieces have a legal place, if each server has ``space`` for so many."""
        # The room of each domain is kept at its first server.
        room = np.minimum(space, self.slots(view))
        if self.home is not None:
            room[view.zone != self.home] = 0
        for level, limit in reversed(self.limits.items()):
            _, first, domain = np.unique(get_domains(view, level), return_index=True, return_inverse=True)
            sums, room = np.bincount(domain, room), np.zeros_like(room)
            room[first] = np.minimum(sums, limit)
        return min(wanted, int(room.sum()))

    def completed(
        self, view: ClusterView, space: Ints, holders: Sequence[int], count: int, choose: Chooser, *, relaxed: bool
    ) -> list[int]:
        """Return up to ``count`` more servers beside ``holders``, each with ``space`` for so many pieces.

        ``choose`` picks each among the best. The result is shorter if there is no legal placement or, if ``relaxed``, no
        placement at all.
        """
        chosen, space = list(holders), space.copy()
        for _ in range(count):
            costs = np.where(space > 0, self.costs(view, np.array([chosen], dtype=np.int64))[0], NEVER)
            if (lowest := costs.min()) >= (NEVER if relaxed else ILLEGAL):
                break
            chosen.append(choose(np.flatnonzero(costs == lowest), chosen))
            space[chosen[-1]] -= 1
        return chosen[len(holders) :]

    def tightened(self, view: ClusterView, width: int, lowest: Mapping[str, int]) -> SpreadRule:
        """Return this rule with the smallest limits, from ``lowest`` up, under which ``width`` pieces have a place.

        The levels of ``lowest`` are tightened in its order, so that an earlier one has priority.
        """
        rule, space = self, np.full(view.count, width)
        for level, start in lowest.items():
            tried = (replace(rule, **{level: limit}) for limit in range(start, width + 1))  # type: ignore[arg-type]
            rule = next((tighter for tighter in tried if tighter.room(view, space, width) == width), rule)
        return rule
