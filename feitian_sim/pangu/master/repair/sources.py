"""The servers from which a clone reads.

1. A source is a live holder with a free slot.
2. Holders that have not failed this chunk are preferred if they are in the target's zone or, if so configured, its rack.
3. The planner chooses among these: by default the one that sends the fewest clones.

A rebuild takes a slot on every server that it reads from. While it waits for these slots, they are withheld from less
urgent repairs, which would starve it.
"""

from collections.abc import Iterable, Sequence
from typing import NamedTuple

from feitian_sim.pangu.master.repair.failures import FailureHistory
from feitian_sim.pangu.master.repair.planner import RepairPlanner, require_among
from feitian_sim.pangu.master.repair.slots import RepairSlots


class _Demand(NamedTuple):
    """The holders of a chunk that waits for sources, and how many of them may be busy when it starts."""

    holders: Sequence[int]
    max_busy: int
    is_rebuild: bool


class SourceChooser:
    """Chooses among the holders with a free slot, during one search of the queues at a time."""

    def __init__(self, planner: RepairPlanner, slots: RepairSlots, failures: FailureHistory) -> None:
        self._planner = planner
        self._view = planner.view
        self._slots = slots
        self._failures = failures
        # The servers for which pieces of earlier ranks wait, and those of all ranks so far.
        self._withheld: set[int] = set()
        self._awaited: set[int] = set()
        self._demands: dict[int, _Demand] = {}

    def list_free(self, holders: Sequence[int]) -> list[int]:
        """Return the live holders that have a slot as a source for the present rank."""
        with_slot = (server for server in holders if server not in self._slots.busy_sources)
        return [server for server in with_slot if self._view.alive[server] and server not in self._withheld]

    def choose(self, chunk: int, free: list[int], target: int, *, prefers_rack: bool) -> int:
        """Return the planner's choice among ``free``: in the target's rack if ``prefers_rack``, or else in its zone."""
        view = self._view
        untried = [server for server in free if server not in self._failures.get_avoided(chunk)]
        in_rack = [server for server in untried if prefers_rack and view.rack[server] == view.rack[target]]
        in_zone = [server for server in untried if view.zone[server] == view.zone[target]]
        servers = in_rack or in_zone or free
        return require_among(self._planner, "choose_source", self._planner.choose_source(chunk, servers), servers)

    # Chunks that wait for a source

    def start_rank(self, rank: int) -> None:
        """Record that the search has reached a rank. A search begins with rank 0."""
        if rank == 0:
            self._awaited.clear()
        self._withheld = self._awaited.copy()

    def wait(self, chunk: int, holders: Sequence[int], *, needed: int, is_rebuild: bool) -> None:
        """Record that a chunk cannot start until at least ``needed`` of its holders are free."""
        self._demands[chunk] = _Demand(holders=holders, max_busy=len(holders) - needed, is_rebuild=is_rebuild)
        if is_rebuild:
            self._awaited.update(holders)

    def keep_waiting(self, chunks: Iterable[int]) -> int:
        """Renew the waits of ``chunks`` up to the first whose holders may be free, and return their number.

        Most chunks of a search still wait, and this is much cheaper than another attempt.
        """
        busy_sources = self._slots.busy_sources
        count = 0
        for chunk in chunks:
            demand = self._demands.get(chunk)
            if demand is None:
                break
            if len(busy_sources.intersection(demand.holders)) <= demand.max_busy:
                del self._demands[chunk]
                break
            if demand.is_rebuild:
                self._awaited.update(demand.holders)
            count += 1
        return count

    def forget(self, chunks: Iterable[int] | None = None) -> None:
        """End the waits of chunks whose holders may have changed; by default of all."""
        for chunk in list(self._demands) if chunks is None else chunks:
            self._demands.pop(chunk, None)
