"""A chunk server: the process that serves the replicas on its machine's disks.

It starts with no in-memory state, registers with the master by reporting all replicas on its disks, and drops those that
the master declares stale, surplus or orphaned. Until the master has answered, it creates no replicas of new chunks, since
the report in flight would omit them. It then sends heartbeats (:mod:`feitian_sim.runtime.registration`). It reports
failed disks and damaged replicas immediately. Its periodic report lists the replicas that have changed since the last
report that the master read. A report with nothing new is elided (not simulated) under the same conditions as heartbeats
(:mod:`feitian_sim.runtime.heartbeats`), which ignores a load of a few hundred bytes.

The lease that makes it a chunk's primary is in memory only: a restart loses it, and the master grants it again. Its
end, and the date of a report, are times on the master's clock (:mod:`.master_clock`).
"""

from collections.abc import Callable
from functools import partial
from typing import Protocol

import numpy as np
import numpy.typing as npt

from feitian_sim.hardware import DataCenter, Disk, Machine
from feitian_sim.kernel import KIB, SimulatedError, Simulation, noop
from feitian_sim.kuafu import Identities, IncomingCall, Kuafu
from feitian_sim.pangu.chunkserver.block_replicas import BlockReplicas
from feitian_sim.pangu.chunkserver.cloning import DEPOSED, Cloning
from feitian_sim.pangu.chunkserver.disk_balance import DiskBalancer
from feitian_sim.pangu.chunkserver.forwarding import Forwarding
from feitian_sim.pangu.chunkserver.group_commit import GroupCommit
from feitian_sim.pangu.chunkserver.hot_copies import HotCopies
from feitian_sim.pangu.chunkserver.local_replicas import LocalReplicas
from feitian_sim.pangu.chunkserver.log_appends import LogAppends
from feitian_sim.pangu.chunkserver.master_clock import MasterClock
from feitian_sim.pangu.chunkserver.primary import Primary
from feitian_sim.pangu.chunkserver.read_admission import ReadAdmission
from feitian_sim.pangu.chunkserver.read_cancellation import ReadCancellation
from feitian_sim.pangu.chunkserver.replica_reads import ReadableReplicas, ReplicaReads
from feitian_sim.pangu.chunkserver.replica_writes import ReplicaWrites
from feitian_sim.pangu.chunkserver.scrub import Scrubber
from feitian_sim.pangu.chunkserver.stripe_coding import StripeCoding
from feitian_sim.pangu.config.cell import PanguConfig
from feitian_sim.pangu.facts.trace import DamageNoticed, LeaseTaken, ReportMade, ScrubStarted
from feitian_sim.pangu.messages.master import (
    NO_REPLICA,
    NOT_STORED,
    BadReplica,
    Done,
    DropReplicas,
    Failed,
    Heartbeat,
    HeartbeatSeen,
    Holdings,
    HoldingsRead,
    NewVersion,
    ReplicasGone,
    VersionTaken,
)
from feitian_sim.pangu.messages.permissions import BE_SERVER
from feitian_sim.pangu.placement.room import stops_all_writes
from feitian_sim.pangu.rebalance.rebalancer import DiskBalance
from feitian_sim.runtime.fencing import Fence
from feitian_sim.runtime.heartbeats import Heartbeats
from feitian_sim.runtime.leader_election import LeaderDirectory
from feitian_sim.runtime.registration import ObservedLeader, WorkerRegistration
from feitian_sim.runtime.releases import with_parameters
from feitian_sim.runtime.retry import OnReply, send_until_answered
from feitian_sim.runtime.server_process import ServerProcess

CHUNK_SERVER_PORT = 7001
CHUNK_SERVER_ROLE = "pangu.chunkserver"
Ints = npt.NDArray[np.int64]


class ObservedMaster(ObservedLeader, Protocol):
    """The simulator's direct view of the active master, also used to decide whether a report can be skipped."""

    def knows(self, report: Holdings) -> bool:
        """Return whether the master already knows everything in a registered server's report."""
        ...


class ChunkServer:
    """The chunk server of one machine. The object persists across process restarts."""

    def __init__(
        self,
        sim: Simulation,
        datacenter: DataCenter,
        kuafu: Kuafu,
        config: PanguConfig,
        replicas: LocalReplicas,
        identities: Identities,
        masters: ObservedMaster,
        directory: Callable[[Machine], LeaderDirectory],
        heartbeats: Heartbeats,
        address_of: Callable[[int], str],
        on_exit: Callable[[Machine], object],
        disks: DiskBalance | None = None,
    ) -> None:
        self._on_exit = on_exit
        self._sim = sim
        self._datacenter = datacenter
        self._config = config
        self.replicas = replicas
        self._machine = replicas.machine
        self._masters = masters
        self._directory = directory
        self._heartbeats = heartbeats
        self._address_of = address_of
        self._disks = disks
        self.process = ServerProcess(kuafu, identities, self._machine, CHUNK_SERVER_ROLE, CHUNK_SERVER_PORT)
        self._machine.storage_role = CHUNK_SERVER_ROLE
        self.process.serve(NewVersion, self._take_version, BE_SERVER)
        self.process.serve(DropReplicas, self._drop, BE_SERVER)
        self.process.on_start.append(self._start)
        self.daemon = self.process.daemon
        self.daemon.holds = self._measure_memory

    def _measure_memory(self) -> int:
        """Return the memory used by replica checksums: 32 bits per 64 KiB (GFS, SOSP 2003, sec. 5.2)."""
        return self.replicas.used_bytes // (64 * KIB) * 4

    def _start(self) -> None:
        # By chunk: the version, the end on this machine's clock, and the epoch of the master that granted it.
        self._leases: dict[int, tuple[int, int, int]] = {}
        self._is_reporting = False
        # Number of replica changes already known to the master with which this process is registered.
        self._reported = 0
        self._fence = Fence()
        self._wire_services()
        for chunk in self.replicas.list_quarantined():
            self.process.call_later(self._config.report_every, self._report_damaged, chunk)
        deadline_ns = self._config.client.call_deadline
        directory = self._directory(self._machine)
        self._registration = WorkerRegistration(
            self.process, self, directory, self._masters, self._heartbeats, deadline_ns
        )
        self.process.owner.on_death(self.replicas.forget_process)
        if self._config.heartbeat.detects_exit:
            self.process.owner.on_death(partial(self._on_exit, self._machine))
        self._master_clock = MasterClock(self._config.log.drift_ppm, deadline_ns)
        self._registration.on_exchange = self._record_master_time
        self._registration.on_elide = lambda _: self._record_elided_time()
        self._registration.start()
        if self._registration.known_to:
            self._record_elided_time()

    def _wire_services(self) -> None:
        config = with_parameters(self._config, self.process.daemon.running)
        endpoint, replicas, owner = self.process.endpoint, self.replicas, self.process.owner
        self._writes = ReplicaWrites(endpoint, replicas, config.lease, self._report_created, config.commit_seeks)
        commits = self._commits = GroupCommit(owner)
        timeout_ns = config.log_file.slow_after
        self._logs = LogAppends(endpoint, replicas, commits, config.chunk_size, timeout_ns)
        Primary(
            endpoint,
            self._writes,
            chunk_size_bytes=config.chunk_size,
            session_ns=config.lease,
            call_ns=config.client.call_deadline,
            holds_lease=self._holds_lease,
            get_lease_epoch=self._get_lease_epoch,
            request_ns=config.request.write_cost,
        )
        cancellation = ReadCancellation(endpoint, config.client.call_deadline)
        self._blocks = BlockReplicas(
            endpoint=endpoint,
            datacenter=self._datacenter,
            replicas=replicas,
            config=config,
            address_of=self._address_of,
            fence=self._fence,
            commits=self._commits,
            on_damage=self._on_damage_found,
            cancellation=cancellation,
            is_registered=lambda: bool(self._registration.known_to),
        )
        self._cloning = Cloning(
            endpoint, replicas, config, self._address_of, self._fence, self._blocks, self._report_created
        )
        self._coding: StripeCoding | None = None
        if config.code is not None:
            self._coding = StripeCoding(
                endpoint, self._datacenter, replicas, config, self._address_of, self._fence, self._report_created
            )
            Forwarding(endpoint, self._datacenter.network, self._address_of, config.client.data_deadline)
        self._hot: HotCopies | None = None
        readable: ReadableReplicas = replicas
        if config.hot is not None and config.hot.copies:
            data_ns = config.client.data_deadline
            self._hot = HotCopies(
                endpoint, replicas, config.hot, data_ns, self._address_of, self._fence, self._notify_master
            )
            readable = self._hot
        self._reads = ReplicaReads(
            endpoint=endpoint,
            replicas=readable,
            datacenter=self._datacenter,
            on_damage=self._on_damage_found,
            cancellation=cancellation,
            request_ns=config.request.read_cost,
            counter=self._hot,
            caches=replicas.page_caches,
        )
        self._admission = None if config.admission is None else ReadAdmission(endpoint, config.admission)
        replicas.on_disk_lost = self._on_disk_lost
        replicas.on_change = self._schedule_report
        replicas.serve(True)
        self._disk_balancer: DiskBalancer | None = None
        if self._disks is not None:
            self._disk_balancer = DiskBalancer(
                self._sim, self._datacenter, owner, replicas, self._is_writing, self._disks
            )
        if config.scrub is not None:
            name = self._machine.name
            scrubber = Scrubber(self._sim, owner, name, config.scrub.every, self._check)
            if self._sim.facts.wants(ScrubStarted):
                self._sim.emit(ScrubStarted(name, config.scrub.every))
            replicas.on_damage = scrubber.on_replica_damaged
            for chunk in replicas.list_damaged():
                scrubber.on_replica_damaged(chunk)

    def _is_writing(self, chunk: int) -> bool:
        return self._writes.is_writing(chunk) or self._logs.is_writing(chunk)

    # The master's clock

    def _record_master_time(self, reply: HeartbeatSeen | HoldingsRead, sent_ns: int) -> None:
        self._master_clock.record_exchange(
            reply.incarnation, master_ns=reply.now_ns, sent_ns=sent_ns, received_ns=self._machine.clock.monotonic_ns
        )

    def _record_elided_time(self) -> None:
        """Record the master's time as the exchanges that are not simulated bring it: those before time 0, and elided."""
        epoch, local_ns = self._registration.known_to or self._master_clock.epoch, self._machine.clock.monotonic_ns
        self._master_clock.record_exchange(epoch, master_ns=self._sim.now, sent_ns=local_ns, received_ns=local_ns)

    def _read_master_clock(self) -> MasterClock:
        if self._heartbeats.is_elided(self._registration):
            self._record_elided_time()
        return self._master_clock

    # Leases and drops

    def _holds_lease(self, chunk: int, version: int) -> bool:
        held_version, until_ns, _ = self._leases.get(chunk, (0, 0, 0))
        return held_version == version and self._machine.clock.monotonic_ns < until_ns

    def _get_lease_epoch(self, chunk: int) -> int:
        return self._leases.get(chunk, (0, 0, 0))[2]

    def _take_version(self, call: IncomingCall) -> None:
        order: NewVersion = call.message
        if not self._fence.admits(order.epoch):
            call.reply(Failed(DEPOSED))
            return
        if order.version == 1 and not self._registration.known_to and self.replicas.store.get(order.chunk) is None:
            # The replica would be missing from the report in flight, so the master would not count it.
            call.reply(Failed("the server is registering just now"))
            return
        if order.lease_until_ns and order.epoch > self._master_clock.epoch:
            call.reply(Failed("the server does not know the master's time yet"))
            return
        try:
            disk = self.replicas.choose_write_disk(order.chunk, 0)
            disk.admit(0)
        except SimulatedError as error:
            if order.version > 1 and self.replicas.store.get(order.chunk) is None:
                # Saying that there is no replica takes no disk, and the master may wait for that answer.
                self._raise_version(call)
            else:
                call.reply(Failed(str(error)))
            return
        if order.version == 1:
            # The replica is new and empty, or has this version already: a crash loses nothing that is relied on.
            self._raise_version(call)
        else:
            # The new version must survive a crash before the master relies on it.
            disk.sync(self.process.owner, self._raise_version, call)

    def _raise_version(self, call: IncomingCall) -> None:
        order: NewVersion = call.message
        before = self.replicas.store.get(order.chunk)
        was_ahead = before is not None and before.version > order.floor
        try:
            length_bytes = self.replicas.take_version(order.chunk, order.version, order.floor)
        except SimulatedError as error:
            call.reply(Failed(str(error)))
            return
        if length_bytes is None:
            code = NO_REPLICA if before is not None or self.replicas.is_quarantined(order.chunk) else NOT_STORED
            call.reply(Failed("there is no good replica of the version before", code=code))
            return
        if order.lease_until_ns:
            end_ns = self._read_master_clock().compute_local_end_ns(order.lease_until_ns)
            self._leases[order.chunk] = (order.version, end_ns, order.epoch)
            if self._sim.facts.wants(LeaseTaken):
                self._sim.emit(LeaseTaken(self._machine.name, order.chunk, order.version, order.lease_until_ns))
        else:
            self._leases.pop(order.chunk, None)
        if order.direct:
            self._logs.open(order.chunk, order.version)
        else:
            self._logs.close(order.chunk)
        call.reply(VersionTaken(order.chunk, order.version, length_bytes, was_ahead))

    def _drop(self, call: IncomingCall) -> None:
        order: DropReplicas = call.message
        if self._fence.admits(order.epoch):
            self._give_up(np.array(order.chunks, dtype=np.int64), np.array(order.versions, dtype=np.int64))
            call.reply(Done())
        else:
            call.reply(Failed(DEPOSED))

    def _give_up(self, chunks: Ints, versions: Ints) -> None:
        """Remove replicas up to these versions, together with their leases and writes in progress.

        A newer replica is not the one that the master meant. It is reported again, and the master then decides.
        """
        is_newer = self.replicas.are_newer(chunks, versions)
        for chunk in chunks[is_newer].tolist():
            self.replicas.store.note(chunk)
            self._schedule_report()
        chunks = chunks[~is_newer]
        for chunk in chunks.tolist():
            self._leases.pop(chunk, None)
            self._writes.on_replica_dropped(chunk)
            self._blocks.on_replica_dropped(chunk)
            self._logs.close(chunk)
        self.replicas.drop(chunks)
        if self._coding is not None:
            # A late command may hit a piece that was stored here since, and a piece has no second copy.
            self._schedule_report()

    # Damage and loss

    def _on_damage_found(self, chunk: int) -> None:
        if self.replicas.quarantine(chunk):
            if self._sim.facts.wants(DamageNoticed):
                self._sim.emit(DamageNoticed(self._machine.name, chunk))
            self._report_damaged(chunk)

    def _report_damaged(self, chunk: int) -> None:
        """Report a damaged replica repeatedly until it is dropped, since periodic reports omit quarantined replicas."""
        self._notify_master(
            BadReplica(chunk, self._machine.index, self._machine.name),
            # A clone may replace it before the master has learned of the damage.
            partial(self.replicas.is_quarantined, chunk),
            # The period starts with the answer: otherwise each period without a master would add a retry loop.
            lambda _: self.process.call_later(self._config.report_every, self._report_damaged, chunk),
        )

    def _check(self, chunk: int) -> None:
        if not self.replicas.is_intact(chunk, 0):
            self._on_damage_found(chunk)

    def _on_disk_lost(self, disk: Disk, chunks: Ints) -> None:
        """End all work on a failed disk, and report its ``chunks`` to the master at once, which starts their repair."""
        self._writes.on_disk_lost(disk)
        self._commits.on_disk_lost(disk)
        self._blocks.on_disk_lost(disk)
        self._logs.on_disk_lost(disk, chunks.tolist())
        self._reads.on_disk_lost(disk)
        self._cloning.on_disk_lost(disk)
        if self._coding is not None:
            self._coding.on_disk_lost(disk)
        if self._hot is not None:
            self._hot.on_disk_lost(disk)
        if self._disk_balancer is not None:
            self._disk_balancer.on_disk_lost(disk)
        if self._admission is not None:
            self._admission.on_disk_lost()
        for chunk in chunks.tolist() if self._leases else ():
            self._leases.pop(chunk, None)
        if len(chunks):
            report_again = partial(self._report_replaced, chunks, len(self.replicas.store.changes))
            gone = ReplicasGone(self._machine.index, f"{disk.name} has failed", chunks, self.heartbeat())
            self._notify_master(gone, on_reply=report_again)

    def _report_replaced(self, lost: Ints, since: int, _: object) -> None:
        """Report again the ``lost`` chunks that were copied here before the master received the report of their loss."""
        changes = self.replicas.store.changes
        if replaced := lost[np.isin(lost, changes[since:])].tolist():
            changes += replaced
            self._report()

    def _notify_master(
        self, message: object, is_still_true: Callable[[], bool] = lambda: True, on_reply: OnReply = noop
    ) -> None:
        """Send a message to the master, retrying until it answers, as long as the message is still true."""
        call = partial(self._registration.finder.call, message, self._config.client.call_deadline)
        send_until_answered(self.process.owner, call, self._config.heartbeat.every, on_reply, is_needed=is_still_true)

    # Registration, reports and heartbeats

    def build_hello(self) -> Holdings:
        """Build the registration message: a full report of the replicas on this server's disks."""
        # The master may no longer know the changes that an earlier answer acknowledged.
        self._reported = 0
        return self._build_report(True, *self.replicas.list_holdings(), np.zeros(0, dtype=np.int64))

    def _build_report(self, first: bool, chunks: Ints, versions: Ints, lengths: Ints, gone: Ints) -> Holdings:
        replicas = self.replicas
        server, changes = self._machine.index, len(replicas.store.changes)
        if self._sim.facts.wants(ReportMade):
            self._sim.emit(ReportMade(self._machine.name, " ".join(map(str, chunks.tolist()))))
        return Holdings(
            server=server,
            first=first,
            capacity_bytes=replicas.capacity_bytes,
            used_bytes=replicas.used_bytes,
            chunks=chunks,
            versions=versions,
            lengths=lengths,
            gone=gone,
            changes=changes,
            working_disks=replicas.working_disks,
            failed_disks=replicas.failed_disks,
            stops_all_writes=stops_all_writes(self._config, self._machine),
            made_ns=None if first else self._read_master_clock().compute_earliest_ns(self._machine.clock.monotonic_ns),
        )

    def accept_registration(self, reply: HoldingsRead) -> int:
        """Handle the master's reply to a replica report: drop unwanted replicas and return the master's epoch.

        Returns 0 if the reply is from a deposed master.
        """
        if not self._fence.admits(reply.incarnation):
            return 0
        self._reported = max(self._reported, reply.changes)
        if len(reply.drop):
            self._give_up(reply.drop, reply.versions)
        if not reply.changes and self.replicas.store.changes:
            # The master could not evaluate all of them yet.
            self._schedule_report()
        return reply.incarnation

    def _schedule_report(self) -> None:
        """Schedule the next periodic report after a replica change, unless one is already scheduled."""
        if not self._is_reporting:
            self._is_reporting = True
            every_ns = self._config.report_every
            phase_ns = int(self._sim.stream("pangu.report", self._machine.name).at(0) * every_ns)
            self.process.call_later((phase_ns - self._sim.now) % every_ns or every_ns, self._on_report_due)

    def _report_created(self, epoch: int) -> None:
        """Report a new replica at once if the master has changed since it requested the copy or granted the lease."""
        known_to = self._registration.known_to
        if not known_to:
            self.process.call_later(self._config.heartbeat.every, self._report_created, epoch)
        elif known_to != epoch:
            self._report()

    def _on_report_due(self) -> None:
        self._is_reporting = False
        self._report()

    def _report(self) -> None:
        if self._registration.known_to:
            report = self._build_report(False, *self.replicas.list_changed_since(self._reported))
            if self._heartbeats.is_elided(self._registration) and self._masters.knows(report):
                self._reported = report.changes
            else:
                self._registration.report(report, self._schedule_report)

    def heartbeat(self) -> Heartbeat:
        """Build a heartbeat with the used space and capacity of the disks."""
        replicas, machine = self.replicas, self._machine
        return Heartbeat(
            server=machine.index,
            used_bytes=replicas.used_bytes,
            capacity_bytes=replicas.capacity_bytes,
            working_disks=replicas.working_disks,
            sent_ns=machine.sim.now,
            failed_disks=replicas.failed_disks,
            stops_all_writes=stops_all_writes(self._config, machine),
        )

    def accept_heartbeat_reply(self, reply: HeartbeatSeen) -> int:
        """Return the master's epoch from a heartbeat reply, or 0 if the master does not know this server."""
        return reply.incarnation if reply.known else 0
