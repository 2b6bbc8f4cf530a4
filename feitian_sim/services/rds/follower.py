"""Standby or read replica: receives the primary's redo records, writes them to its log, and applies them.

The follower requests the records that it is missing. It discards its own records that the primary does not have, and
replaces the pages that those records changed with the primary's pages. If the primary no longer retains the missing
records, all pages are copied. A copied page may be newer than the others, so the member can be read or promoted only
after it has applied all records up to the newest copied page.
"""

from collections import deque
from collections.abc import Generator, Sequence
from heapq import heappop, heappush
from itertools import count
from typing import TYPE_CHECKING, Any

from feitian_sim.kernel import SimulatedError, Steps
from feitian_sim.kuafu import CallFailed, IncomingCall
from feitian_sim.kuafu.client import CallEvent
from feitian_sim.runtime.fencing import Fence
from feitian_sim.services.rds import messages as m
from feitian_sim.services.rds.applier import Applier
from feitian_sim.services.rds.catch_up import CatchUpMeter
from feitian_sim.services.rds.engine.epochs import find_epoch
from feitian_sim.services.rds.engine.redo import Redo
from feitian_sim.services.rds.errors import READ_ONLY
from feitian_sim.services.rds.facts import Copied, Following, ReplicaApplied, Rewound, UnflushedAcknowledged

if TYPE_CHECKING:
    from feitian_sim.services.rds.member import Member


#: Pages that are copied at once.
_COPIED_PAGES = 256
#: After this many missed heartbeats, the follower reconnects to the primary.
_SILENT_HEARTBEATS = 3


class _CopyRejected(SimulatedError):
    """The server from which pages are being copied is no longer the primary."""


class Follower:
    """Replication state of a standby or read replica; recreated on each restart."""

    def __init__(self, member: Member) -> None:
        self._member = member
        self._sim = member.sim
        self._storage = member.storage
        self._config = config = member.database.replication
        self.applier = Applier(
            self._sim,
            self._storage,
            config.appliers,
            config.apply_cpu,
            member.instance.compute,
            member.run,
            self._on_applied,
        )
        self._fence = Fence()
        #: The epoch of the primary that it follows; 0 while it follows none.
        self._epoch = 0
        self._is_requesting = self._is_full = False
        self._last_seen_ns = 0
        self._is_over = False
        # Heap of requests that arrived out of order, before the reply to Follow, or while the log was full.
        self._queued: list[tuple[int, int, IncomingCall]] = []
        self._arrivals = count()
        # Requests that are answered when their records are durable.
        self._unanswered: deque[tuple[int, IncomingCall]] = deque()
        # The epoch of the primary whose pages it has copied, until they are consistent.
        self._copied_epoch = 0
        # Progress marks from the primary: (its last record, the time of sending).
        self._marks: deque[tuple[int, int]] = deque()
        #: It is certain to have all transactions committed up to this time.
        self.complete_ns = 0
        self._emitted_lsn = -1
        self._catch_up = CatchUpMeter(self._sim, member.database.name, member.name)
        self._woken = CallEvent(self._sim)

    # Following

    def follow(self) -> Steps:
        """Find the primary and subscribe to its records; resubscribe whenever its heartbeats stop."""
        interval_ns = _SILENT_HEARTBEATS * self._config.heartbeat
        while not self._is_over:
            address = self._member.primary_address
            if not address or address == self._member.address or not (yield from self._request(address)):
                yield self._sim.timeout(self._config.retry) | self._woken
            else:
                while self._epoch and self._sim.now - self._last_seen_ns < interval_ns and not self._is_over:
                    yield self._sim.timeout(interval_ns) | self._woken
                    if self._woken.triggered:
                        break
            if self._woken.triggered:
                self._woken = CallEvent(self._sim)

    def recheck(self) -> None:
        """Wake the replication loop, because the primary has changed or this server is being promoted."""
        self._woken.arrived(None)

    def _request(self, address: str) -> Steps:
        """Request a primary's records; returns whether replication has started."""
        storage, log, member = self._storage, self._storage.log, self._member
        self._epoch = 0
        # Reject what waits behind a gap: it would keep the records of the new subscription out of the inbox.
        self._append_queued()
        self._is_requesting = True
        # Everything received so far will be written, or was rejected.
        yield from log.await_durable(log.last_lsn)
        message = m.Follow(
            database=member.database.name,
            member=member.name,
            boot=member.boot,
            address=member.address,
            is_replica=member.is_replica,
            last_lsn=log.last_lsn,
            epochs=tuple(log.epochs),
            is_empty=storage.is_partial,
        )
        try:
            reply = yield member.endpoint.query(address, message, self._config.standby_timeout)
            if isinstance(reply, m.Superseded):
                # The write meets the fence, which stops this boot before it wins an election or serves more reads.
                yield from storage.confirm_disk()
            if not isinstance(reply, m.Followed) or self._is_over or not self._fence.admits(reply.epoch):
                return False
            foreign = not storage.is_consistent and reply.epoch != self._copied_epoch
            if reply.common_lsn < log.last_lsn or not reply.is_kept or foreign or storage.is_partial:
                yield from self._copy(address, reply, all_pages=not reply.is_kept or foreign or storage.is_partial)
                return False
        except CallFailed, _CopyRejected:
            return False
        finally:
            self._is_requesting = False
        self._epoch, self._last_seen_ns = reply.epoch, self._sim.now
        last_epoch = log.epochs[-1][0] if log.epochs else 0
        self._sim.trace(Following, member.database.name, member.name, reply.epoch, log.last_lsn, last_epoch)
        self._append_queued()
        return True

    def append(self, call: IncomingCall) -> None:
        """Handle ``AppendRedo``: append the primary's records to the local log, in log order."""
        if call.message.epoch == self._epoch:
            self._last_seen_ns = self._sim.now
        self._enqueue(call)
        self._append_queued()

    def _enqueue(self, call: IncomingCall) -> None:
        heappush(self._queued, (call.message.before_lsn, next(self._arrivals), call))

    def _append_queued(self) -> None:
        """Handle the queued requests up to the first gap, or until the log is full."""
        while self._queued and not (self._is_requesting or self._is_full):
            before_lsn, _, call = self._queued[0]
            if call.message.epoch == self._epoch and before_lsn > self._storage.log.last_lsn:
                return
            heappop(self._queued)
            self._append(call)

    def _append(self, call: IncomingCall) -> None:
        message: m.AppendRedo = call.message
        log = self._storage.log
        if self._is_over or message.epoch != self._epoch or not self._fence.admits(message.epoch):
            call.reply(m.Rejected(READ_ONLY, "this member follows another primary"))
            return
        for record in message.records:
            if record.lsn <= log.last_lsn:
                continue
            if not log.has_room(record.size_bytes):
                self._is_full = True
                self._enqueue(call)
                self._member.run(self._append_later())
                return
            log.append(record)
        self._marks.append((message.last_lsn, message.sent_ns))
        if log.last_lsn <= log.durable_lsn:
            call.reply(m.RedoTaken(log.last_lsn))
        elif self._config.acknowledge == "received":
            member = self._member
            self._sim.trace(UnflushedAcknowledged, member.database.name, member.name, log.last_lsn, member.boot)
            call.reply(m.RedoTaken(log.last_lsn))
        else:
            self._unanswered.append((log.last_lsn, call))
        self._on_applied()

    def _append_later(self) -> Steps:
        """Wait until a checkpoint frees space in the full log, then append the remaining records."""
        yield from self._storage.log.await_room()
        self._is_full = False
        self._append_queued()

    def on_durable(self) -> None:
        """Acknowledge newly durable records to the primary, and queue them to be applied."""
        log = self._storage.log
        while self._unanswered and self._unanswered[0][0] <= log.durable_lsn:
            lsn, call = self._unanswered.popleft()
            call.reply(m.RedoTaken(lsn))
        if not self._storage.is_partial:
            self.applier.take(log.list_durable_after(self.applier.taken_lsn) or ())

    def _on_applied(self) -> None:
        """Advance the time up to which this follower has all commits."""
        lsn = self._storage.applied_lsn
        while self._marks and self._marks[0][0] <= lsn:
            self.complete_ns = max(self.complete_ns, self._marks.popleft()[1])
        behind_ns = self._sim.now - self.complete_ns
        if self._marks and behind_ns > _SILENT_HEARTBEATS * self._config.heartbeat:
            self._catch_up.start(lsn)
        elif behind_ns <= self._config.heartbeat and self._storage.is_consistent:
            self._catch_up.end(lsn)
        if self._storage.is_consistent:
            self._copied_epoch = 0
            if self._member.is_replica and lsn != self._emitted_lsn:
                self._emitted_lsn = lsn
                epoch = find_epoch(self._storage.log.epochs, lsn)
                self._sim.trace(ReplicaApplied, self._member.database.name, self._member.name, epoch, lsn)

    @property
    def lag_ns(self) -> int:
        """Upper bound on the replication lag: the time since the commit of the first unapplied transaction.

        If all received transactions are applied, this is the time since the follower was last known to be up to date.
        """
        oldest = self.applier.oldest
        return self._sim.now - (self.complete_ns if oldest is None else min(oldest.time_ns, self._sim.now))

    # Copies

    def _copy(self, address: str, followed: m.Followed, *, all_pages: bool) -> Steps:
        """Copy the diverged pages from the primary, or every page if ``all_pages`` is set."""
        storage, member, start_ns = self._storage, self._member, self._sim.now
        given_up = [] if storage.is_partial else list(storage.log.list_durable_after(followed.common_lsn) or ())
        if storage.log.last_lsn > followed.common_lsn:
            number = storage.log.last_lsn - followed.common_lsn
            self._sim.emit(Rewound(member.database.name, member.name, followed.common_lsn, number))
            all_pages = all_pages or len(given_up) != number
        yield from self.applier.drain()
        self._catch_up.start(storage.applied_lsn)
        yield from storage.start_copy()
        copied, start_lsn, reply = 0, followed.common_lsn, None
        if all_pages:
            end = storage.end_page
            while copied < end:
                reply = yield from self._copy_run(address, followed.epoch, copied, _COPIED_PAGES)
                start_lsn = start_lsn if copied else reply.first_lsn
                # Also those that only this member has: they are empty at the primary.
                end = max(end, reply.end_page)
                copied += _COPIED_PAGES
                member.max_copied_pages = max(member.max_copied_pages, copied)
        else:
            for page in _list_changed_pages(given_up):
                reply = yield from self._copy_run(address, followed.epoch, page, 1)
                copied += 1
        assert reply is not None, "records without changes were given up"
        yield from storage.end_copy(start_lsn, reply.epochs, reply.end_page, reply.last_lsn)
        self._copied_epoch = followed.epoch
        self.applier.taken_lsn = start_lsn
        self._marks.clear()
        self._emitted_lsn = -1
        self._sim.emit(Copied(member.database.name, member.name, copied, start_ns))

    def _copy_run(self, address: str, epoch: int, first: int, pages: int) -> Generator[Any, Any, m.PagesCopied]:
        member = self._member
        message = m.CopyPages(member.database.name, member.name, member.is_replica, epoch, first, pages)
        reply = yield member.endpoint.query(address, message, self._config.standby_timeout)
        if not isinstance(reply, m.PagesCopied):
            raise _CopyRejected
        yield from self._storage.pool.install(first, reply.images)
        return reply

    # Promotion

    def finish(self, epoch: int) -> Steps:
        """Prepare for promotion: stop accepting records, and apply all records already received."""
        self._fence.admits(epoch)
        self._is_over = True
        self.recheck()
        storage = self._storage
        yield from storage.log.await_durable(storage.log.last_lsn)
        yield from self.applier.drain()
        self._catch_up.end(storage.applied_lsn)


def _list_changed_pages(records: Sequence[Redo]) -> list[int]:
    """The pages that these records have changed."""
    return sorted(dict.fromkeys([change[0] for record in records for change in record.changes]))
