"""Downloads one package to a machine's disk: block by block from peers, or entirely from the source."""

from collections.abc import Callable
from dataclasses import dataclass
from heapq import heappop, heappush
from typing import TYPE_CHECKING

from feitian_sim.hardware import DataCenter
from feitian_sim.hardware.disk.disk import Deposit
from feitian_sim.kernel import Simulation, Steps
from feitian_sim.kuafu import CallFailed, Endpoint
from feitian_sim.runtime.packages.messages import PieceAt, SeekPiece, SendPiece
from feitian_sim.runtime.packages.package_store import PackageStore
from feitian_sim.runtime.packages.peer import Peer
from feitian_sim.runtime.packages.settings import CacheSettings
from feitian_sim.runtime.packages.source import PackageMissing, PackageSource, SourceUnavailable

if TYPE_CHECKING:
    from simpy import Event

#: Number of trackers that are tried before the missing pieces are fetched from the source.
_TRACKERS = 2


class DownloadSlots:
    """Limits the number of package blocks that one process downloads concurrently.

    Downloads share the machine's NIC and disk, so fetching all packages at once would delay every package. The package
    that was requested first therefore has priority. If none of its blocks is available, other packages may go first.
    """

    def __init__(self, sim: Simulation, at_once: int) -> None:
        self._sim = sim
        self._free = at_once
        self._waiting: list[tuple[int, int, Event]] = []
        self._requested = 0

    def take(self, since_ns: int) -> Event:
        """Return an event that fires when a slot is granted, oldest request first. Free it with :meth:`release`."""
        event = self._sim.event()
        self._requested += 1
        heappush(self._waiting, (since_ns, self._requested, event))
        self._grant_free_slots()
        return event

    def release(self) -> None:
        """Free a slot."""
        self._free += 1
        self._grant_free_slots()

    def _grant_free_slots(self) -> None:
        while self._free and self._waiting:
            self._free -= 1
            heappop(self._waiting)[2].succeed()


@dataclass(frozen=True, slots=True)
class DownloadContext:
    """The dependencies of a download: the running process's connections and the machine's package store."""

    datacenter: DataCenter
    endpoint: Endpoint
    peer: Peer
    slots: DownloadSlots
    source: PackageSource
    settings: CacheSettings
    store: PackageStore


class Download:
    """Fetches the missing blocks of a package. ``done(ok)`` is called when the download completes or fails."""

    def __init__(
        self,
        package: str,
        size_bytes: int,
        deposit: Deposit,
        context: DownloadContext,
        requested_ns: int,
        done: Callable[[bool], object],
    ) -> None:
        self._package = package
        self._size_bytes = size_bytes
        self._deposit = deposit
        self._disk = deposit.disk
        self._context = context
        self._requested_ns = requested_ns
        self._done = done
        self._endpoint = context.endpoint
        self._settings = context.settings
        self._sim = context.endpoint.sim
        self._piece_bytes = self._settings.spread.piece
        self._count = self._settings.count_pieces(size_bytes)
        self._all = (1 << self._count) - 1
        self._coming = 0
        self._peers_bytes = 0
        # How many trackers have not answered, and the address of the next one.
        self._turn = 0
        self._tracker = context.peer.choose_tracker(package, 0) if self._settings.spread.peers else ""
        self._is_over = False

    def start(self) -> None:
        """Start fetching the missing package blocks."""
        if self._has == self._all:
            self._end(True)
            return
        for _ in range(min(self._count, self._settings.spread.downloads)):
            self._endpoint.owner.process(self._fetch_pieces())

    @property
    def _has(self) -> int:
        return self._context.store.get_stored_pieces(self._package) & self._all

    def _fetch_pieces(self) -> Steps:
        """Fetch package blocks one after another, until none is left to fetch."""
        ended, failed, since_ns = -1, "", self._requested_ns
        while not self._is_over:
            yield self._context.slots.take(since_ns)
            place: PieceAt = yield from self._choose_next_piece(ended, failed)
            ended, failed = place.piece, ""
            comes = self._has | self._coming
            is_new = ended >= 0 and not comes >> ended & 1
            arrived = is_new and (yield from self._fetch(place))
            self._context.slots.release()
            if not is_new and comes == self._all:
                return
            if not arrived:
                # There may be more pieces at other machines meanwhile.
                failed = place.source if is_new else ""
                yield self._sim.timeout(self._settings.retry_ns)
                since_ns = self._sim.now

    def _choose_next_piece(self, ended: int, failed: str) -> Steps:
        """Return the next package block to fetch and its source, querying the tracker if there is one."""
        endpoint, settings = self._endpoint, self._settings
        message = SeekPiece(
            self._package, endpoint.machine.name, endpoint.incarnation, self._count, self._has, ended, failed
        )
        while self._tracker and self._turn < _TRACKERS:
            turn = self._turn
            try:
                place = yield endpoint.query(self._tracker, message, settings.call_ns)
            except CallFailed:
                self._turn = max(self._turn, turn + 1)
                self._tracker = self._context.peer.choose_tracker(self._package, self._turn)
            else:
                return place
        missing = self._all & ~(self._has | self._coming)
        # Each machine starts with a different piece, so that all servers of a package serve at once.
        turn = endpoint.machine.index % self._count
        return PieceAt(_find_lowest_bit(missing >> turn << turn or missing))

    def _fetch(self, place: PieceAt) -> Steps:
        """Fetch one package block, and return whether it arrived."""
        first_byte = place.piece * self._piece_bytes
        size_bytes = min(self._piece_bytes, self._size_bytes - first_byte)
        bit = 1 << place.piece
        self._coming |= bit
        try:
            if place.source:
                request = SendPiece(self._package, place.piece, size_bytes, self._disk.name)
                yield self._endpoint.query(self._settings.address_of(place.source), request, self._settings.call_ns)
                self._peers_bytes += size_bytes
            else:
                yield from self._context.source.fetch(self._package, first_byte, size_bytes, self._disk)
            arrived = True
        except CallFailed, PackageMissing, SourceUnavailable:
            arrived = False
        self._coming &= ~bit
        if not self._deposit.is_there:
            self._end(False)
        elif arrived:
            self._on_piece_arrived(place.piece)
        return arrived

    def _on_piece_arrived(self, piece: int) -> None:
        """Store a received package block, making it available to peers. End the download if it is complete."""
        self._context.store.put(self._package, piece)
        if self._has == self._all:
            took_ns = self._sim.now - self._requested_ns
            machine = self._endpoint.machine.name
            fetched = self._settings.facts.fetched
            self._sim.emit(fetched(machine, self._package, self._size_bytes, self._peers_bytes, took_ns))
            self._end(True)

    def _end(self, ok: bool) -> None:
        """End the download. After success, the fetch loops still report the last block to the tracker."""
        if not self._is_over:
            self._is_over = not ok
            self._done(ok)


def _find_lowest_bit(pieces: int) -> int:
    """Return the index of the lowest set bit, or -1 if no bit is set."""
    return (pieces & -pieces).bit_length() - 1
