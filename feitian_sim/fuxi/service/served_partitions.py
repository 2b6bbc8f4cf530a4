"""The partitions of one worker with their states: finds them by key, and counts their requests."""

from bisect import bisect_right
from collections.abc import Iterable
from typing import Any

from feitian_sim.fuxi.service.messages import Holds, PartitionLoad, Row
from feitian_sim.fuxi.service.program import LoadedPartition
from feitian_sim.kernel import Owner

#: States of a partition: it is being loaded; it is served; it is being unloaded; it has been removed.
LOADING, SERVING, UNLOADING, GONE = range(4)


class ServedPartition:
    """A worker's state for one partition, held under one fencing token."""

    __slots__ = ("closed_ns", "in_flight", "loaded", "owner", "reason", "requested", "row", "since_ns", "state")

    def __init__(self, row: Row, since_ns: int) -> None:
        self.row = row
        self.state = LOADING
        self.since_ns = since_ns
        #: Since when it has accepted no requests, and why it is unloaded.
        self.closed_ns = 0
        self.reason = ""
        #: Owner of its activity, a part of the worker's process; None until it starts loading.
        self.owner: Owner | None = None
        #: The loaded partition; None while it loads.
        self.loaded: LoadedPartition | None = None
        #: Requests that are not answered yet.
        self.in_flight: dict[Any, None] = {}
        #: Requests since the last report.
        self.requested = 0


class ServedPartitions:
    """All partitions of one worker."""

    def __init__(self) -> None:
        self._held: dict[int, ServedPartition] = {}
        # The partitions that are served, in the order of their keys.
        self._lows: list[bytes] = []
        self._served: list[ServedPartition] = []
        # The partitions to include in the next load report.
        self._updates: dict[ServedPartition, None] = {}
        # Partitions that it had to drop, with their tokens, until the master changes their assignment.
        self._lost: dict[tuple[int, int], None] = {}
        self._report: Holds | None = None
        #: Attempt and number of the last Hold.
        self.attempt = 0
        self.number = 0

    def accepts(self, attempt: int, number: int) -> bool:
        """Record a Hold message as the latest if it is newer than all earlier ones; return whether it was."""
        if (attempt, number) <= (self.attempt, self.number):
            return False
        if attempt != self.attempt:
            # This master does not know the sizes.
            self._updates = dict.fromkeys(self._served)
        self.attempt, self.number = attempt, number
        self._report = None
        return True

    def list_all(self) -> Iterable[ServedPartition]:
        """All partitions, in any state."""
        return self._held.values()

    def get(self, partition: int) -> ServedPartition | None:
        """A partition by its number."""
        return self._held.get(partition)

    def find_by_key(self, key: bytes) -> ServedPartition | None:
        """The partition that serves a key, if this worker has it."""
        place = bisect_right(self._lows, key) - 1
        if place < 0:
            return None
        held = self._served[place]
        high = held.row.high
        return held if key < high or not high else None

    def count_request(self, held: ServedPartition) -> None:
        """Count a request."""
        held.requested += 1
        self._updates[held] = None

    def list_missing(self, rows: Iterable[Row]) -> list[Row]:
        """Return the ``rows`` that this worker has yet to load, except those it dropped under the same token."""
        wanted = {(row.partition, row.token): row for row in rows}
        self._lost = {key: None for key in self._lost if key in wanted}
        self._report = None
        return [
            row
            for key, row in wanted.items()
            if key not in self._lost
            and (row.partition not in self._held or self._held[row.partition].row.token != row.token)
        ]

    def add(self, held: ServedPartition) -> None:
        """Add a partition that is to be loaded."""
        self._held[held.row.partition] = held
        self._report = None

    def serve(self, held: ServedPartition) -> None:
        """Serve a partition from now on."""
        held.state = SERVING
        place = bisect_right(self._lows, held.row.low)
        self._lows.insert(place, held.row.low)
        self._served.insert(place, held)
        self._updates[held] = None
        self._report = None

    def close(self, held: ServedPartition) -> None:
        """Accept no new requests for a partition."""
        self._take_out(held)
        held.state = UNLOADING
        self._report = None

    def remove(self, held: ServedPartition, *, lost: bool) -> bool:
        """Remove a partition and return whether it was being served.

        ``lost``: the partition was dropped without the master's request.
        """
        had = held.state in (SERVING, UNLOADING)
        self._take_out(held)
        held.state = GONE
        if self._held.get(held.row.partition) is held:
            del self._held[held.row.partition]
            if lost:
                self._lost[held.row.partition, held.row.token] = None
        self._report = None
        return had

    def _take_out(self, held: ServedPartition) -> None:
        if held.state == SERVING:
            place = self._served.index(held)
            del self._lows[place], self._served[place]
            self._updates.pop(held, None)

    def report(self) -> Holds:
        """The partitions, as a message for the ServiceMaster."""
        if self._report is None:
            has = tuple([(number, held.row.token) for number, held in self._held.items()])
            loading = tuple([number for number, held in self._held.items() if held.state == LOADING])
            self._report = Holds(self.attempt, self.number, has, loading, tuple(self._lost))
        return self._report

    def take_loads(self) -> tuple[PartitionLoad, ...]:
        """The request counts since the last call, and the sizes of the partitions that received requests."""
        updates, self._updates = self._updates, {}
        loads = []
        for held in updates:
            assert held.loaded is not None, "it is served"
            loads.append(PartitionLoad(held.row.partition, held.requested, held.loaded.size_bytes))
            if held.requested:
                # Its latest requests may still change its size.
                held.requested = 0
                self._updates[held] = None
        return tuple(loads)
