"""Physical bounds: no disk or link does more than its model allows, and readers get only bytes that were read.

The bounds use the data-sheet values of each part and the times at which requests start and end, not the cost model.
"""

from collections import defaultdict, deque
from typing import TYPE_CHECKING, Protocol

from feitian_sim.checking.context import InvariantContext
from feitian_sim.checking.invariant import Invariant, on
from feitian_sim.kernel import SECOND

if TYPE_CHECKING:
    from feitian_sim.hardware import facts

#: Finished requests of a disk or link that are remembered.
_HISTORY = 32
#: Rounding of times, for each request.
_ROUNDING_NS = 2
#: Requests that share a disk with bulk transfers are charged to them at the rates of the instant at which they start.
_FLUID_TOLERANCE = 0.15


class _ReadWithoutDisk(Protocol):
    """``pangu.read_without_disk``."""

    size_bytes: int


class _Operation(Protocol):
    """``pangu.operation``."""

    client: str
    op: str
    path: str
    size_bytes: int
    ok: bool


class _Work:
    """The recently finished requests of one resource: (start, end, minimum busy time, allowed excess), in ns."""

    def __init__(self) -> None:
        self._finished: deque[tuple[int, int, float, float]] = deque(maxlen=_HISTORY)

    def add(self, start_ns: int, end_ns: int, busy_ns: float, slack_ns: float = 0.0) -> str:
        """Record a request; return an error message if the resource exceeded its capacity, else an empty one."""
        group, first_ns = [(start_ns, end_ns, busy_ns, slack_ns)], start_ns
        for request in reversed(self._finished):
            if request[1] <= first_ns:
                break
            group.append(request)
            first_ns = min(first_ns, request[0])
        self._finished.append(group[0])
        total_ns, last_ns = 0.0, 0
        allowed_ns = 0.0
        for count, (from_ns, until_ns, work_ns, excess_ns) in enumerate(sorted(group, reverse=True), 1):
            total_ns, last_ns, allowed_ns = total_ns + work_ns, max(last_ns, until_ns), allowed_ns + excess_ns
            if total_ns > last_ns - from_ns + allowed_ns + count * _ROUNDING_NS:
                return f"{count} requests that need {total_ns / 1e6:.3f} ms within {(last_ns - from_ns) / 1e6:.3f} ms"
        return ""


class DisksKeepTheirLimits(Invariant):
    """HW1: in no interval does a disk exceed its best-case seek time and full bandwidth."""

    id = "HW1"
    name = "hardware.disk-limits"
    needs = ("pangu",)
    exercised_by = ("read", "write", "append")
    claim = "no disk completes more accesses or bytes than its model allows in the time"

    def __init__(self) -> None:
        super().__init__()
        self._work: defaultdict[str, _Work] = defaultdict(_Work)
        # Where reads have ended. Only a read that starts at such a place may do without positioning.
        self._ends: set[tuple[str, int, int]] = set()

    @on("hardware.disk_accessed")
    def _on_disk_access(self, now_ns: int, access: facts.DiskAccessed) -> None:
        self.evaluated += 1
        busy_ns = access.size_bytes / access.bytes_per_s * SECOND
        if (access.channel, access.chunk, access.offset_bytes) not in self._ends:
            busy_ns += access.min_positioning_ns
        if access.chunk >= 0:
            self._ends.add((access.channel, access.chunk, access.offset_bytes + access.size_bytes))
        slack_ns = 0.0
        if access.is_bulk:
            # Its flow may start while one small request is in service, and overlap with it.
            request_ns = access.min_positioning_ns + access.piece_bytes / access.bytes_per_s * SECOND
            slack_ns = _FLUID_TOLERANCE * busy_ns + request_ns
        excess = self._work[access.channel].add(access.start_ns, access.end_ns, busy_ns, slack_ns)
        if excess:
            self.violate(now_ns, f"{access.channel} completed {excess}")

    @on("hardware.machine_crashed", "hardware.disk_failed")
    def _on_stopped(self, _: int, fact: facts.MachineCrashed | facts.DiskFailed) -> None:
        # A small transfer is published when its turn comes, so the last one may have been cut off.
        for channel in [name for name in self._work if name.startswith(f"{fact.machine}/")]:
            del self._work[channel]


class ReadsAreCovered(Invariant):
    """HW2: Pangu's clients read no more bytes than disks and caches have supplied."""

    id = "HW2"
    name = "hardware.reads-accounted-for"
    needs = ("pangu",)
    exercised_by = ("read",)
    claim = "the bytes delivered to readers are covered by disk reads and counted cache hits"

    def __init__(self) -> None:
        super().__init__()
        self._available_bytes = 0

    @on("hardware.disk_accessed")
    def _on_disk_access(self, _: int, access: facts.DiskAccessed) -> None:
        if access.is_read:
            self._available_bytes += access.size_bytes

    @on("pangu.read_without_disk")
    def _on_cache_hit(self, _: int, hit: _ReadWithoutDisk) -> None:
        self._available_bytes += hit.size_bytes

    @on("pangu.operation")
    def _on_delivered(self, now_ns: int, operation: _Operation) -> None:
        if operation.op == "read" and operation.ok:
            self.evaluated += 1
            self._available_bytes -= operation.size_bytes
            if self._available_bytes < 0:
                missing = f"{-self._available_bytes} of them were read from no disk or cache"
                self.violate(
                    now_ns, f"{operation.client} got {operation.size_bytes} bytes of {operation.path}; {missing}"
                )


class LinksKeepTheirCapacity(Invariant):
    """HW3: bulk transfers never exceed a link's capacity. Messages are too many to be traced here."""

    id = "HW3"
    name = "hardware.link-capacity"
    needs = ("pangu", "fuxi", "flows")
    exercised_by = ("read", "write", "flows")
    claim = "no link carries more bytes than its capacity allows in the time"

    def __init__(self) -> None:
        super().__init__()
        self._work: defaultdict[str, _Work] = defaultdict(_Work)

    @on("hardware.link_crossed")
    def _on_link_crossed(self, now_ns: int, transfer: facts.LinkCrossed) -> None:
        self.evaluated += 1
        excess = self._work[transfer.link].add(
            transfer.start_ns, now_ns, transfer.size_bytes / transfer.bytes_per_s * SECOND
        )
        if excess:
            self.violate(now_ns, f"{transfer.link} completed {excess}")


def create_invariants(context: InvariantContext) -> list[Invariant]:
    """The invariants of the hardware model."""
    return [DisksKeepTheirLimits(), ReadsAreCovered(), LinksKeepTheirCapacity()]
