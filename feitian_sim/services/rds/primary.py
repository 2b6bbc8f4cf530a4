"""Primary of a database: it executes transactions, and replicates its redo records to the other members.

A commit is acknowledged when its record is durable here and the standby has it (semi-synchronous replication). If the
standby times out, the primary may continue unreplicated. Before it acknowledges the first such commit, it removes the
standby from the in-sync set, the members that may become primary.

A standby rejoins in two steps, each with a fixed target, because the end of a busy log keeps moving. When it has the
backlog from the time of its subscription, new commits wait for it again. When it also has the commits that were
acknowledged until then, it joins the in-sync set.
"""

from collections.abc import Iterable, Iterator
from functools import partial
from typing import TYPE_CHECKING, Any

from feitian_sim.kernel import SECOND, Steps
from feitian_sim.kuafu import CallError, IncomingCall
from feitian_sim.kuafu.address import TcpAddress
from feitian_sim.kuafu.client import CallEvent
from feitian_sim.services.rds import messages as m
from feitian_sim.services.rds.commit_gate import CommitGate
from feitian_sim.services.rds.engine.disk import DiskClosed
from feitian_sim.services.rds.engine.epochs import compute_common_lsn
from feitian_sim.services.rds.engine.redo import Redo
from feitian_sim.services.rds.engine.transactions import COMMITS, Transaction, Transactions
from feitian_sim.services.rds.errors import DEADLOCK, READ_ONLY, SERVER_LOST, RdsError
from feitian_sim.services.rds.facts import CommitAnswered, DeadlockFound, StandbyJoined, StandbyLeft, StandbyLocated
from feitian_sim.services.rds.send_window import SendWindow
from feitian_sim.services.rds.statements import Select

if TYPE_CHECKING:
    from feitian_sim.services.rds.member import Member


#: Maximum bytes of redo in one message.
_SENT_BYTES = 1 << 20
#: The log is retained for a follower that is catching up until this many standby timeouts after its last request.
_RETAINED_TIMEOUTS = 10
#: The reader of the log for which uncommitted records are retained, since read replicas get them only later.
_REPLICAS = "read replicas"


class _Link:
    """The primary's replication state for one standby or read replica."""

    __slots__ = (
        "acked_lsn",
        "address",
        "catch_up_lsn",
        "is_replica",
        "is_window_full",
        "last_batch",
        "name",
        "sent_lsn",
        "sent_ns",
        "unanswered_bytes",
        "window",
    )

    def __init__(
        self, name: str, address: str, is_replica: bool, lsn: int, catch_up_lsn: int, window: SendWindow
    ) -> None:
        self.window = window
        self.name = name
        self.address = address
        self.is_replica = is_replica
        self.sent_lsn = self.acked_lsn = lsn
        #: The end of the log when the member subscribed or last timed out.
        self.catch_up_lsn = catch_up_lsn
        self.sent_ns = 0
        #: Bytes of the records in unanswered calls, and whether further records wait for an answer.
        self.unanswered_bytes = 0
        self.is_window_full = False
        #: The number of the latest call that carries records.
        self.last_batch = 0


def _split(records: Iterable[Redo], full_bytes: int) -> Iterator[tuple[tuple[Redo, ...], int]]:
    """Yield the records of each message, with their size in bytes. A message ends when it has ``full_bytes``."""
    batch: list[Redo] = []
    size_bytes = 0
    for record in records:
        batch.append(record)
        size_bytes += record.size_bytes
        if size_bytes >= full_bytes:
            yield tuple(batch), size_bytes
            batch = []
            size_bytes = 0
    if batch:
        yield tuple(batch), size_bytes


class Primary:
    """A database server's state and request handlers during one term as primary."""

    def __init__(self, member: Member, epoch: int) -> None:
        self._member = member
        self._sim = member.sim
        self._storage = member.storage
        self._database = member.database
        self._config = member.database.replication
        self.epoch = epoch
        self._transactions = Transactions(
            self._sim, member.instance.owner, self._storage, self._database.transactions, self._on_aborted
        )
        #: The transaction of each connection.
        self._open: dict[str, Transaction] = {}
        # By connection, the last transaction that was started, rolled back or asked about. Only later ones may start.
        self._denied: dict[str, int] = {}
        needs_standby = self._database.standby and self._database.on_standby_timeout == "wait"
        self.gate = CommitGate(is_unreplicated=not needs_standby, inherited_lsn=self._storage.log.durable_lsn)
        self._links: dict[str, _Link] = {}
        # By member, its latest known boot. Links and retained records, which are kept by name, belong to that boot.
        self._boots = {member.name: member.boot}
        # A follower holds messages that overtake others. If they filled its inbox, the missing one could never enter.
        # The other half of the inbox is a margin.
        self._window_bytes = member.endpoint.inbox_bytes // 2
        # The in-sync set (members that may take over): as desired, and as written in Nuwa.
        self._in_sync: tuple[str, ...] = (member.name,)
        self._written: tuple[str, ...] = self._in_sync
        # The link that the last StandbyLocated was about.
        self._located_link: _Link | None = None
        self._is_writing = False
        self._has_timer = False
        #: Whether it accepts no new transactions, since it is handing over to another member.
        self.is_leaving = False

    # Transactions

    def execute(self, call: IncomingCall) -> None:
        """Handle ``Execute``: charge the CPU time, then run the statements and any requested commit."""
        message: m.Execute = call.message
        config = self._database.transactions
        statements_ns = config.statement_cpu * len(message.statements)
        commit_ns = config.commit_cpu * message.commit
        cpu_ns = statements_ns + commit_ns
        self._member.instance.compute(cpu_ns, self._start, call)

    def _start(self, call: IncomingCall) -> None:
        self._member.start(self._execute(call))

    def _execute(self, call: IncomingCall) -> Steps:
        message: m.Execute = call.message
        transaction: Transaction | None = None
        try:
            transaction = self._find_or_start_transaction(message)
            results, rows_bytes = [], 0
            transaction.is_running = True
            for statement in message.statements:
                result = yield from self._transactions.execute(transaction, statement)
                results.append(result)
                rows_bytes += self._storage.compute_result_bytes(statement.table, result)
            if message.commit:
                yield from self._commit(transaction)
        except DiskClosed as error:
            call.reply(m.Rejected(SERVER_LOST, str(error)))
            return
        except RdsError as error:
            is_open = transaction is not None and not transaction.error
            if transaction is not None:
                self._mark_idle(transaction)
                if not is_open:
                    self._forget(transaction)
                if not is_open and transaction.error != error.code:
                    # The client would continue after the statement's own error, such as a duplicate key.
                    error = RdsError(transaction.error)
            call.reply(m.Rejected(error.code, error.text, is_open))
            return
        self._mark_idle(transaction)
        if self._member.serves(self):
            call.reply(m.Executed(tuple(results), message.commit and self.gate.is_unreplicated, rows_bytes))
        else:
            # Another primary may have answered others meanwhile.
            call.reply(m.Rejected(SERVER_LOST, "this server is not the primary any more"))

    def _find_or_start_transaction(self, message: m.Execute) -> Transaction:
        """Find or start the transaction that a request belongs to."""
        connection, number = message.connection, message.transaction
        found = self._open.get(connection)
        if found is not None and found.id < number:
            # The client has given it up.
            self._roll_back(found)
            found = None
        if found is None and message.is_first and number > self._denied.get(connection, 0) and not self.is_leaving:
            found = self._open[connection] = self._transactions.start(connection, number)
            self._denied[connection] = number
        if found is None or found.id != number or found.is_committing:
            raise RdsError(READ_ONLY if self.is_leaving else SERVER_LOST, "the transaction is not known here")
        return found

    def _mark_idle(self, transaction: Transaction) -> None:
        transaction.is_running = False
        transaction.seen_ns = self._sim.now

    def _commit(self, transaction: Transaction) -> Steps:
        written_ns = self._sim.now
        try:
            lsn = yield from self._transactions.write(transaction, self.epoch)
        except RdsError as error:
            # Nothing was written. No other path rolls back a transaction that has started to commit.
            transaction.error = error.code
            self._transactions.roll_back(transaction)
            raise
        if lsn:
            answered = CallEvent(self._sim)
            self.gate.wait(lsn, self._sim.now, partial(answered.arrived, None))
            self._watch_standby()
            yield answered
        if lsn and self._member.serves(self):
            self._sim.trace(
                CommitAnswered,
                self._database.name,
                self._member.name,
                self.epoch,
                lsn,
                written_ns,
                self.gate.is_unreplicated,
            )
        self._transactions.end(transaction)
        self._forget(transaction)

    def _forget(self, transaction: Transaction) -> None:
        if self._open.get(transaction.connection) is transaction:
            del self._open[transaction.connection]

    def _roll_back(self, transaction: Transaction) -> None:
        if not transaction.is_committing:
            transaction.error = transaction.error or SERVER_LOST
            self._transactions.roll_back(transaction)
        self._forget(transaction)

    def _on_aborted(self, transaction: Transaction) -> None:
        if transaction.error == DEADLOCK:
            self._sim.trace(DeadlockFound, self._database.name)

    def roll_back(self, call: IncomingCall) -> None:
        """Roll a transaction back for its client."""
        message: m.RollBack = call.message
        self._give_up(message.connection, message.transaction)
        call.reply(m.CommitStatus(False))

    def _give_up(self, connection: str, number: int) -> None:
        """Roll a transaction back. If its first statements are still on their way, they do not start it."""
        self._denied[connection] = max(number, self._denied.get(connection, 0))
        found = self._open.get(connection)
        if found is not None and found.id == number:
            self._roll_back(found)

    def send_commit_status(self, call: IncomingCall) -> None:
        """Report the commit status of a transaction. An uncommitted one is rolled back, and will never commit."""
        self._member.start(self._reply_outcome(call))

    def _reply_outcome(self, call: IncomingCall) -> Steps:
        message: m.GetCommitStatus = call.message
        connection, number = message.connection, message.transaction
        self._give_up(connection, number)
        requesting = self._transactions.start()
        try:
            # A commit in flight holds this row's lock until it is acknowledged.
            row = yield from self._transactions.execute(requesting, Select(COMMITS.name, (connection,)))
        except (RdsError, DiskClosed) as error:
            call.reply(m.Rejected(READ_ONLY, str(error)))
            return
        finally:
            self._transactions.end(requesting)
        if self._member.serves(self):
            call.reply(m.CommitStatus(row is not None and row["id"] == number))
        else:
            call.reply(m.Rejected(READ_ONLY, "this server is not the primary any more"))

    # Members that follow

    def admit(self, call: IncomingCall) -> None:
        """Handle a follower's request to subscribe to the redo records that it is missing."""
        message: m.Follow = call.message
        latest_boot = self._boots.get(message.member, 0)
        if message.boot < latest_boot:
            call.reply(m.Superseded())
            return
        if message.member == self._member.name:
            # It has this primary's disk, so its acknowledgement would not mean a second copy.
            call.reply(m.Rejected(READ_ONLY, "the primary is an earlier boot of the same member"))
            return
        if message.boot > latest_boot:
            self._boots[message.member] = message.boot
            self._links.pop(message.member, None)
        log = self._storage.log
        common = compute_common_lsn(log.epochs, log.durable_lsn, message.epochs, message.last_lsn)
        is_kept = log.list_durable_after(common) is not None
        # Without the records that arrive while it catches up, the follower would have to copy pages again and again.
        log.keep_after(message.member, common if is_kept else log.last_lsn, self._retained_until_ns)
        call.reply(m.Followed(self.epoch, common, is_kept))
        if is_kept and not message.is_empty and common == message.last_lsn:
            window = SendWindow(self._window_bytes)
            link = _Link(message.member, message.address, message.is_replica, common, log.durable_lsn, window)
            self._links[link.name] = link
            self._send(link, is_heartbeat=True)
            self._beat(link)

    @property
    def _retained_until_ns(self) -> int:
        return self._sim.now + _RETAINED_TIMEOUTS * self._config.standby_timeout

    def replicates_to(self, name: str) -> bool:
        """Whether a member gets the records. A standby must also be waited for, and be allowed to take over."""
        link = self._links.get(name)
        return link is not None and (link.is_replica or (name in self._written and not self.gate.is_unreplicated))

    def copy(self, call: IncomingCall) -> None:
        """Handle a follower's request to copy pages."""
        if call.message.epoch != self.epoch:
            call.reply(m.Rejected(READ_ONLY, "this is another primary"))
        else:
            self._member.start(self._copy(call))

    def _copy(self, call: IncomingCall) -> Steps:
        message: m.CopyPages = call.message
        storage = self._storage
        storage.log.keep_for(message.member, self._retained_until_ns)
        first_lsn = storage.applied_lsn
        images = yield from storage.pool.read_images(message.first, message.count)
        if message.is_replica and self.gate.committed_lsn < first_lsn:
            # The replica takes the records up to first_lsn as committed, and a later primary may not have them.
            committed = CallEvent(self._sim)
            if self._member.serves(self):
                self.gate.wait(first_lsn, self._sim.now, partial(committed.arrived, None))
                yield committed
            if self.gate.committed_lsn < first_lsn:
                call.reply(m.Rejected(READ_ONLY, "this server is not the primary any more"))
                return
        epochs = tuple(storage.log.epochs)
        call.reply(m.PagesCopied(images, first_lsn, storage.applied_lsn, storage.end_page, epochs))

    def on_durable(self) -> None:
        """Replicate newly durable records, and release the commits that can now be acknowledged."""
        self.gate.durable_lsn = self._storage.log.durable_lsn
        for link in list(self._links.values()):
            if not link.is_replica:
                self._send(link)
        self._advance()

    def _advance(self) -> None:
        self.gate.advance()
        for link in list(self._links.values()):
            if link.is_replica:
                self._send(link)
        self._storage.log.keep_after(_REPLICAS, self.gate.committed_lsn)

    def _send(self, link: _Link, *, is_heartbeat: bool = False) -> None:
        """Send a follower the records that it is missing, as far as its window allows.

        A read replica receives only committed records, so that it is never ahead of the next primary.
        """
        log = self._storage.log
        end_lsn = self.gate.committed_lsn if link.is_replica else log.durable_lsn
        if link.sent_lsn < end_lsn and not link.is_window_full:
            records = log.list_durable_after(link.sent_lsn)
            if records is None:
                del self._links[link.name]
                return
            # Several messages share the window, so that the link stays busy while the follower writes one.
            full_bytes = min(_SENT_BYTES, link.window.size_bytes // 4)
            for batch, size_bytes in _split((record for record in records if record.lsn <= end_lsn), full_bytes):
                if not link.window.admits(link.unanswered_bytes, size_bytes):
                    link.is_window_full = True
                    log.keep_after(link.name, link.acked_lsn, self._retained_until_ns)
                    break
                message = m.AppendRedo(self._database.name, self.epoch, link.sent_lsn, batch, end_lsn, self._sim.now)
                link.sent_lsn = batch[-1].lsn
                link.last_batch = self._call(link, message, size_bytes)
                is_heartbeat = False
        if is_heartbeat:
            # It follows the acknowledged records, so that it does not wait in the inbox for those that it overtakes.
            message = m.AppendRedo(self._database.name, self.epoch, link.acked_lsn, (), end_lsn, self._sim.now)
            self._call(link, message, 0)

    def _call(self, link: _Link, message: m.AppendRedo, size_bytes: int) -> int:
        """Send a message with ``size_bytes`` of records, and return the number of the call."""
        link.sent_ns = self._sim.now
        link.unanswered_bytes += size_bytes
        call = self._member.endpoint.call(
            link.address,
            message,
            max(self._config.standby_timeout, 3 * self._config.heartbeat),
            partial(self._on_follower_answer, link, size_bytes, self._sim.now),
            partial(self._on_follower_lost, link),
        )
        call.behind = link.last_batch
        return call.number

    def _beat(self, link: _Link) -> None:
        """Send a heartbeat if nothing else was sent in the last interval."""
        if self._links.get(link.name) is not link or not self._member.serves(self):
            return
        due_ns = link.sent_ns + self._config.heartbeat - self._sim.now
        if due_ns <= 0:
            self._send(link, is_heartbeat=True)
            due_ns = self._config.heartbeat
        self._member.instance.owner.call_later(due_ns, self._beat, link)

    def _on_follower_lost(self, link: _Link, _: CallError) -> None:
        """Stop replicating to a follower that does not answer. It will resubscribe."""
        if self._links.get(link.name) is link:
            del self._links[link.name]

    def _on_follower_answer(self, link: _Link, size_bytes: int, sent_ns: int, reply: Any) -> None:
        if self._links.get(link.name) is not link:
            return
        if not isinstance(reply, m.RedoTaken):
            del self._links[link.name]
            return
        link.acked_lsn = max(link.acked_lsn, reply.lsn)
        if link.acked_lsn >= link.catch_up_lsn:
            self._storage.log.forget(link.name)
        link.unanswered_bytes -= size_bytes
        link.window.acknowledge(size_bytes, sent_ns, self._sim.now)
        if link.is_window_full:
            link.is_window_full = False
            self._send(link)
        if link.is_replica:
            return
        self.gate.standby_lsn = link.acked_lsn
        if link.name not in self._in_sync and link.acked_lsn >= link.catch_up_lsn:
            self.gate.require_standby()
            if link.acked_lsn >= self.gate.released_lsn:
                self._in_sync = (self._member.name, link.name)
                self._sim.emit(StandbyJoined(self._database.name, link.name, self.epoch, link.acked_lsn))
                self._write_in_sync()
        if link is not self._located_link and link.name in self._in_sync and link.acked_lsn >= link.catch_up_lsn:
            self._emit_standby_located(link)
        self._advance()

    def _emit_standby_located(self, link: _Link) -> None:
        self._located_link = link
        self._sim.emit(
            StandbyLocated(
                database=self._database.name,
                epoch=self.epoch,
                member=link.name,
                boot=self._boots[link.name],
                host=TcpAddress.parse(link.address).machine,
            )
        )

    # Without the standby

    def _watch_standby(self) -> None:
        """Start the timeout after which commits stop waiting for an unresponsive standby."""
        if self._has_timer or self.gate.is_unreplicated or self._database.on_standby_timeout == "wait":
            return
        since_ns = self.gate.waiting_since_ns
        due_ns = self._sim.now if since_ns is None else since_ns
        self._has_timer = True
        delay_ns = max(0, due_ns + self._config.standby_timeout - self._sim.now)
        self._member.instance.owner.call_later(delay_ns, self._check_standby)

    def _check_standby(self) -> None:
        self._has_timer = False
        since_ns = self.gate.waiting_since_ns
        if since_ns is None or not self._member.serves(self):
            # A commit may wait for its own disk or for the lease. Its locks can keep others from restarting the timer.
            if self.gate.has_waiters:
                self._has_timer = True
                self._member.instance.owner.call_later(self._config.standby_timeout, self._check_standby)
            return
        if self._sim.now - since_ns < self._config.standby_timeout:
            self._watch_standby()
            return
        for link in self._links.values():
            link.catch_up_lsn = self.gate.durable_lsn
        self._in_sync = (self._member.name,)
        self._located_link = None
        self._write_in_sync()

    def _write_in_sync(self) -> None:
        """Write the in-sync set to Nuwa, retrying until it matches the desired one."""
        if not self._is_writing and self._member.serves(self):
            self._is_writing = True
            self._member.lease.write_members(self.epoch, self._in_sync, partial(self._on_in_sync_written, self._in_sync))

    def _on_in_sync_written(self, members: tuple[str, ...], ok: bool) -> None:
        self._is_writing = False
        if ok:
            self._written = members
        if self._written != self._in_sync:
            # There may be another primary; if not, the session recovers soon.
            self._member.instance.owner.call_later(0 if ok else SECOND, self._write_in_sync)
        elif len(members) == 1 and not self.gate.is_unreplicated and self._member.serves(self):
            self.gate.is_unreplicated = True
            self._sim.emit(StandbyLeft(self._database.name, self._member.name, self.epoch, self.gate.standby_lsn))
            self._advance()

    # Stepping down

    def end(self) -> None:
        """End this term: roll back open transactions, and answer waiting commits with an unknown outcome."""
        for transaction in list(self._open.values()):
            self._roll_back(transaction)
        self.gate.open()

    def leave(self) -> Steps:
        """Accept no new transactions, and wait until the standby can take over, for ``standby_timeout`` at most."""
        self.is_leaving = True
        for transaction in list(self._open.values()):
            self._roll_back(transaction)
        log = self._storage.log
        yield from log.await_durable(log.last_lsn)
        until_ns = self._sim.now + self._config.standby_timeout
        while self._is_standby_behind and self._sim.now < until_ns:
            yield self._sim.timeout(self._config.heartbeat // 100)

    @property
    def _is_standby_behind(self) -> bool:
        """Whether an in-sync standby is missing records, or a subscribed one is not in Nuwa's in-sync set yet."""
        if len(self._in_sync) > 1 and self.gate.standby_lsn < self._storage.log.last_lsn:
            return True
        return not all(map(self.replicates_to, self._links))
