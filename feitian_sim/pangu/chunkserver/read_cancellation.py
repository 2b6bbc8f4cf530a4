"""The chunk server's side of hedged and tied reads (:mod:`feitian_sim.pangu.client.backup_reads`).

When the disk starts a tied request, the server notifies the servers of its peers, which withdraw theirs from their disks'
queues. A notice usually arrives before the request that it cancels, so notices are remembered for a while. A notice that
is lost or late costs only a redundant read.
"""

from collections import OrderedDict
from dataclasses import dataclass
from functools import partial

from feitian_sim.hardware.disk.queue import DiskTicket
from feitian_sim.kuafu import Endpoint, IncomingCall
from feitian_sim.pangu.facts.core import RacedRead
from feitian_sim.pangu.messages.chunks import CancelRead, RaceEntry, ReadCancelled
from feitian_sim.pangu.messages.permissions import READ_CHUNK


@dataclass(slots=True)
class _Member:
    """The notices for one request of a race, and the request itself while it waits for the disk."""

    since_ns: int
    notices: int = 0
    is_final: bool = False
    waiting: tuple[IncomingCall, DiskTicket] | None = None


class ReadCancellation:
    """Cancels the waiting reads of one chunk-server process. A read can be cancelled for at least ``keep_ns``."""

    def __init__(self, endpoint: Endpoint, keep_ns: int) -> None:
        self._endpoint = endpoint
        self._keep_ns = keep_ns
        # By race and member number, oldest first.
        self._members: OrderedDict[tuple[int, int], _Member] = OrderedDict()
        endpoint.subscribe(CancelRead, self._on_notice, READ_CHUNK)

    def create_ticket(self, call: IncomingCall, disk_bytes: int) -> DiskTicket:
        """Return the ticket for a request of a race that is about to read ``disk_bytes`` from a disk.

        If the request was cancelled before it arrived, ``call`` is answered, and the caller must not read.
        """
        entry: RaceEntry = call.message.entry
        member, ticket = self._get_member(entry.race, entry.member), DiskTicket()
        member.waiting = call, ticket
        ticket.on_start.append(partial(self._on_read_started, call, disk_bytes))
        self._cancel_if_due(member)
        if not disk_bytes and not call.answered:
            ticket.start()
        return ticket

    def _get_member(self, race: int, number: int) -> _Member:
        members, now_ns = self._members, self._endpoint.now_ns
        while members and next(iter(members.values())).since_ns < now_ns - self._keep_ns:
            members.popitem(last=False)
        return members.setdefault((race, number), _Member(now_ns))

    def _on_read_started(self, call: IncomingCall, disk_bytes: int) -> None:
        entry: RaceEntry = call.message.entry
        if not call.answered:
            self._members.pop((entry.race, entry.member), None)
            self._emit(entry, disk_bytes, cancelled=False)
            for address, member in entry.peers:
                self._endpoint.owner.run(self._endpoint.notify, address, CancelRead(entry.race, member))

    def _on_notice(self, _: str, notice: CancelRead) -> None:
        member = self._get_member(notice.race, notice.member)
        member.notices += 1
        member.is_final |= notice.is_final
        self._cancel_if_due(member)

    def _cancel_if_due(self, member: _Member) -> None:
        if member.waiting is None:
            return
        call, ticket = member.waiting
        entry: RaceEntry = call.message.entry
        if (member.is_final or 0 < entry.cancel_after <= member.notices) and not call.answered and ticket.withdraw():
            del self._members[entry.race, entry.member]
            self._emit(entry, 0, cancelled=True)
            call.reply(ReadCancelled())

    def _emit(self, entry: RaceEntry, disk_bytes: int, *, cancelled: bool) -> None:
        server = self._endpoint.machine.name
        self._endpoint.sim.emit(RacedRead(server, entry.race, entry.needed, entry.is_backup, cancelled, disk_bytes))
