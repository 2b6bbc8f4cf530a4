"""A Pangu master: a replica of the metadata log, a candidate, and the active master once elected.

All masters hold the same log (:mod:`feitian_sim.replog`). Nuwa elects the active one, so that every client finds the same
master. The elected master then makes itself the leader of the log. That fences the previous master: nothing that it logs
from then on can be chosen. The new master's state is that of the chosen records; its term (:mod:`.leader_term`) starts,
and it registers. Replica locations are not logged: the chunk servers report them to each new master. A candidate that is
elected but cannot lead the log, because it cannot reach a quorum of the masters, steps down, so that another may try.
One that has lost its disk can never lead the log, and steps down without trying.
"""

import math
from collections.abc import Callable
from dataclasses import dataclass

from feitian_sim.hardware import DataCenter, Machine
from feitian_sim.kernel import Simulation, Timer
from feitian_sim.kuafu import Identities, IncomingCall, Kuafu, Need
from feitian_sim.pangu.config.cell import PanguConfig
from feitian_sim.pangu.facts.core import MasterReady, MasterStopped
from feitian_sim.pangu.facts.trace import RecordChosen, TreeStatus
from feitian_sim.pangu.master.commit_log import CommitLog
from feitian_sim.pangu.master.leader_term import NOT_ACTIVE, LeaderTerm
from feitian_sim.pangu.master.log_records import Record
from feitian_sim.pangu.master.log_replica import MasterLog
from feitian_sim.pangu.master.master import Master
from feitian_sim.pangu.master.replicated_state import MasterState
from feitian_sim.pangu.master.trace import describe_tree, record_chosen
from feitian_sim.pangu.messages import blocks as block_messages
from feitian_sim.pangu.messages import master as messages
from feitian_sim.pangu.messages import stripes as stripe_messages
from feitian_sim.pangu.messages.permissions import (
    BE_SERVER,
    CHANGE_MEMBERSHIP,
    CREATE_FILE,
    DELETE_FILE,
    LIST_DIRECTORY,
    READ_CHUNK,
    READ_FILE,
    RENAME_FILE,
    SNAPSHOT_FILE,
    START_FILE,
    WRITE_FILE,
)
from feitian_sim.replog import Group, ReplicatedLog
from feitian_sim.runtime.elected_server import ElectedServer
from feitian_sim.runtime.fencing import Fence
from feitian_sim.runtime.leader_election import LeaderElection
from feitian_sim.runtime.releases import with_parameters
from feitian_sim.runtime.server_process import ServerProcess

MASTER_PORT = 7000
MASTER_ROLE = "pangu.master"
#: The leader is ``nuwa://cell/pangu.master``; the candidates are in the directory ``ELECTION``.
SERVICE = "pangu.master"
ELECTION = "/pangu/masters/"
REQUESTS: dict[type, Need] = {
    messages.Locate: READ_FILE,
    messages.AddChunk: WRITE_FILE,
    messages.SealChunk: WRITE_FILE,
    messages.LeaseLast: WRITE_FILE,
    messages.CreateFile: CREATE_FILE,
    messages.CreateFileWithChunk: START_FILE,
    stripe_messages.AddStripe: START_FILE,
    stripe_messages.CommitStripe: WRITE_FILE,
    messages.DeleteFile: DELETE_FILE,
    messages.RenameFile: RENAME_FILE,
    messages.TruncateFile: WRITE_FILE,
    messages.SnapshotFile: SNAPSHOT_FILE,
    messages.UndeleteFile: CREATE_FILE,
    messages.OpenFile: WRITE_FILE,
    messages.CloseFile: WRITE_FILE,
    messages.CreateLog: CREATE_FILE,
    messages.RecoverLog: WRITE_FILE,
    messages.ExtendLog: WRITE_FILE,
    messages.SealLog: WRITE_FILE,
    block_messages.CreateBlocks: START_FILE,
    block_messages.OpenBlocks: WRITE_FILE,
    block_messages.ReopenChunk: WRITE_FILE,
    block_messages.KeepFile: WRITE_FILE,
    messages.ListDirectory: LIST_DIRECTORY,
    messages.MakeDirectory: CREATE_FILE,
    messages.Heartbeat: BE_SERVER,
    messages.Holdings: BE_SERVER,
    messages.ReplicasGone: BE_SERVER,
    messages.BadReplica: READ_CHUNK,
    messages.HeatReport: BE_SERVER,
    messages.ChangeMembership: CHANGE_MEMBERSHIP,
    messages.AwaitRetirement: CHANGE_MEMBERSHIP,
    messages.SetReplicas: CHANGE_MEMBERSHIP,
}


@dataclass(frozen=True, slots=True)
class MasterContext:
    """Configuration and callbacks shared by the masters of a Pangu cluster.

    ``origin()`` returns the state before the first log record. ``core_of(config, state, epoch, now)`` creates a master's
    decision logic. ``on_turn()`` is called when a leadership term has started or ended, ``before_decision()`` before each
    request, and ``after_decision()`` after each decision and at the end of a term.
    """

    config: PanguConfig
    group: Group
    origin: Callable[[], MasterState]
    preloaded_chunks: Callable[[], int]
    preloaded_files: Callable[[], int]
    core_of: Callable[[PanguConfig, MasterState, int, int], Master]
    address_of: Callable[[int], str]
    election: LeaderElection
    identities: Identities
    on_turn: Callable[[], object]
    before_decision: Callable[[], object]
    after_decision: Callable[[], object]


class MasterServer(ElectedServer[LeaderTerm]):
    """A master process through all its restarts; ``term`` is set while it is the active master."""

    def __init__(
        self,
        sim: Simulation,
        datacenter: DataCenter,
        kuafu: Kuafu,
        machine: Machine,
        member: int,
        parts: MasterContext,
    ) -> None:
        self._sim = sim
        self._datacenter = datacenter
        self.member = member
        self._parts = parts
        #: The disk of its log.
        self.disk = machine.disks[0]
        #: What its replica of the log holds; None before the first start.
        self.records: MasterLog | None = None
        # For the ground truth: the longest log of an earlier incarnation, and the disk's incarnation at the last start.
        self._earlier_records: MasterLog | None = None
        self._disk_incarnation = self.disk.incarnation
        name = f"{MASTER_ROLE}-{member}"
        process = ServerProcess(kuafu, parts.identities, machine, MASTER_ROLE, MASTER_PORT, name=name, disk=self.disk)
        # Before the server becomes a candidate.
        process.on_start.append(self._open_log)
        process.daemon.holds = self._measure_memory
        process.daemon.serves = lambda: self._log.is_up_to_date
        process.daemon.export("pangu.chunks_at_risk_count", self._count_chunks_at_risk)
        super().__init__(process, parts.election, NOT_ACTIVE)
        self._operator_fence = Fence()
        for request, need in REQUESTS.items():
            self.serve(request, self._decide_change if request is messages.ChangeMembership else self._decide, need)

    @property
    def earlier_records(self) -> MasterLog | None:
        """The longest log applied before the last restart; None if there is none or the disk was lost since."""
        return self._earlier_records if self._disk_incarnation == self.disk.incarnation else None

    def _open_log(self) -> None:
        kept = (self._earlier_records, self.records) if self._disk_incarnation == self.disk.incarnation else ()
        logs = [log for log in kept if log is not None]
        self._earlier_records, self._disk_incarnation = (
            max(logs, key=lambda log: log.count, default=None),
            self.disk.incarnation,
        )
        parts, config, process = self._parts, self._parts.config, self.process
        self._campaign: Timer | None = None
        # The earliest time at which it declines an election again.
        self._next_decline_ns = 0
        reported = self._emit_record if self._sim.facts.wants(RecordChosen) else None
        self.records = MasterLog(
            parts.origin,
            bytes_per_chunk=config.snapshot_bytes_per_chunk,
            preloaded_chunks=parts.preloaded_chunks(),
            preloaded_files=parts.preloaded_files(),
            on_record=reported,
        )
        self._log = ReplicatedLog(
            sim=self._sim,
            datacenter=self._datacenter,
            owner=process.owner,
            endpoint=process.endpoint,
            disk=self.disk,
            group=parts.group,
            me=self.member,
            state=self.records,
            config=config.log,
        )
        self._log.on_lead.append(self._on_log_leader)
        self._log.on_follow.append(self._on_log_follower)

    def _measure_memory(self) -> int:
        return self.records.size_bytes if self.records is not None else 0

    def _count_chunks_at_risk(self) -> float:
        if self.term is None:
            return math.nan
        repair = self.term.core.context.repair
        return repair.open_count

    def _emit_record(self, index: int, record: Record) -> None:
        self._sim.emit(record_chosen(self.machine.name, index, record))

    def get_zone_latency_ns(self, machine: Machine) -> int:
        """The latency between the zones of a machine and of this master."""
        return self._datacenter.network.get_zone_latency_ns(machine, self.machine)

    # From the election to the term

    def on_elected(self) -> None:
        """Handle winning the election: become leader of the replicated log, then start serving."""
        if self._log.is_leader:
            self._on_log_leader(self._log.epoch)
        elif not self._log.replica.is_voter:
            self._campaign = self.process.call_later(max(0, self._next_decline_ns - self._sim.now), self._decline)
        else:
            self._try_to_lead(self._sim.now + self._parts.config.election.resign_after)

    def on_deposed(self) -> None:
        """Resign the leadership of the log."""
        self._stop_campaign()
        if self.process.alive:
            self._log.resign()

    def _try_to_lead(self, until_ns: int) -> None:
        if self._log.is_leader or self._elected_ns < 0:
            return
        if self._sim.now >= until_ns:
            self.step_down()
            return
        self._log.campaign()
        self._campaign = self.process.call_later(self._parts.config.election.retry, self._try_to_lead, until_ns)

    def _decline(self) -> None:
        """Pass the election on. The only candidate is elected again at once, so this is limited to once per retry."""
        self._next_decline_ns = self._sim.now + self._parts.config.election.retry
        self.step_down()

    def _stop_campaign(self) -> None:
        if self._campaign is not None:
            self._campaign.cancel()
            self._campaign = None

    def _on_log_leader(self, epoch: int) -> None:
        if self._elected_ns < 0 or self.term is not None:
            return
        self._stop_campaign()
        parts = self._parts
        assert self.records is not None
        state = self.records.take_state()
        if self._sim.facts.wants(TreeStatus):
            self._sim.emit(describe_tree(self.machine.name, state, "became leader"))
        config = with_parameters(parts.config, self.process.daemon.running)
        core = parts.core_of(config, state, epoch, self._sim.now)
        log = CommitLog(self._log, self._on_log_follower)
        self.term = LeaderTerm(self._sim, core, log, self.process.endpoint, parts.address_of, parts.after_decision)
        self._sim.emit(MasterReady(self.machine.name, self.records.count, self._sim.now - self._elected_ns, epoch))
        self.term.run(core.wake(self._sim.now))
        self.announce()
        parts.on_turn()

    def _on_log_follower(self) -> None:
        """End the term because the log may have another leader; campaign again if this master is still elected."""
        self.end_term()
        if self._elected_ns >= 0 and self._campaign is None and self.process.alive:
            self._elected_ns = self._sim.now
            self._try_to_lead(self._sim.now + self._parts.config.election.resign_after)

    def on_term_ended(self, term: LeaderTerm) -> None:
        """Cancel the term's work in progress."""
        term.end()
        self._sim.emit(MasterStopped(self.machine.name, term.epoch))
        self._parts.after_decision()
        self._parts.on_turn()

    def _decide_change(self, term: LeaderTerm, call: IncomingCall) -> None:
        if self._operator_fence.admit_command(call):
            self._decide(term, call)

    def _decide(self, term: LeaderTerm, call: IncomingCall) -> None:
        self._parts.before_decision()
        term.serve(call)
