"""A peer in package distribution: runs its machine's trackers and sends package blocks to other machines.

A hash of the package's name selects the machine that tracks it. So no lookup is needed, and trackers are spread over all
machines. If that machine does not answer, the next machine becomes the tracker.
"""

import google_crc32c

from feitian_sim.hardware import DataCenter
from feitian_sim.kuafu import Endpoint, IncomingCall
from feitian_sim.runtime.packages.messages import SeekPiece, SendPiece
from feitian_sim.runtime.packages.package_store import PackageStore
from feitian_sim.runtime.packages.settings import CacheSettings
from feitian_sim.runtime.packages.tracker import Answer, Tracker
from feitian_sim.runtime.packages.transfer import send_to_disk


class Peer:
    """Runs trackers and serves package blocks until its process dies. ``store`` has the machine's packages."""

    def __init__(self, datacenter: DataCenter, endpoint: Endpoint, store: PackageStore, settings: CacheSettings) -> None:
        self._datacenter = datacenter
        self._endpoint = endpoint
        self._store = store
        self._settings = settings
        # By package and number of pieces: a file that was written again with another size is another package.
        self._trackers: dict[tuple[str, int], Tracker] = {}
        self._calls: dict[int, IncomingCall] = {}
        self._tickets = 0
        endpoint.serve(SeekPiece, self._seek, settings.need)
        endpoint.serve(SendPiece, self._send, settings.need)

    def choose_tracker(self, package: str, turn: int) -> str:
        """Return the address of a package's tracker, skipping the first ``turn`` unresponsive candidates."""
        machines = self._datacenter.machines
        return self._settings.address_of(machines[(google_crc32c.value(package.encode()) + turn) % len(machines)].name)

    # As a tracker

    def _seek(self, call: IncomingCall) -> None:
        request: SeekPiece = call.message
        now_ns = self._endpoint.now_ns
        key = (request.package, request.pieces)
        tracker = self._trackers.get(key)
        if tracker is None:
            self._forget(now_ns)
            settings, cluster = self._settings, self._datacenter.config
            zones = dict(zip(cluster.rack_names, cluster.rack_zones, strict=True))
            tracker = Tracker(request.pieces, settings.spread, settings.timeout_ns, settings.imports, zones)
            self._trackers[key] = tracker
        self._tickets += 1
        ticket = self._tickets
        self._calls[ticket] = call
        self._answer(tracker.seek(ticket, request, now_ns))
        if ticket in self._calls:
            # The caller must get an answer before its timeout, or it would consider the tracker dead.
            left_ns = max(0, call.deadline_ns - now_ns - self._settings.margin_ns)
            self._endpoint.owner.call_later(left_ns, self._answer_before_deadline, ticket, tracker)

    def _answer_before_deadline(self, ticket: int, tracker: Tracker) -> None:
        self._answer(tracker.answer_now(ticket))

    def _answer(self, answers: list[Answer]) -> None:
        for ticket, place in answers:
            self._calls.pop(ticket).reply(place)

    def _forget(self, now_ns: int) -> None:
        """Drop the trackers of packages that no machine has requested within ``tracker_ttl``."""
        before_ns = now_ns - self._settings.spread.tracker_ttl
        for key in [stale for stale, tracker in self._trackers.items() if tracker.requested_ns < before_ns]:
            del self._trackers[key]

    # As a source

    def _send(self, call: IncomingCall) -> None:
        """Send a package block from memory, without a disk read, since it was received or sent recently."""
        wanted: SendPiece = call.message
        if not self._has(wanted):
            call.fail(f"piece {wanted.piece} of {wanted.package} is not here")
            return
        if self._endpoint.sim.facts.wants(self._settings.facts.handed_on):
            handed_on = self._settings.facts.handed_on
            self._endpoint.sim.emit(handed_on(self._endpoint.machine.name, wanted.package, wanted.piece))
        send_to_disk(self._datacenter, call, wanted.size_bytes, wanted.into_disk)

    def _has(self, wanted: SendPiece) -> bool:
        return bool(self._store.get_stored_pieces(wanted.package) >> wanted.piece & 1)
