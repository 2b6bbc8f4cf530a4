"""Invariants of Pangu: acknowledged data is kept, reads are correct, replicas are spread and restored.

Most compare the contents of the disks at the end of the run with what was acknowledged to clients; they do not rely on
the state of the masters.
"""

from collections import Counter
from typing import TYPE_CHECKING, ClassVar

from feitian_sim.checking.config import CheckConfig
from feitian_sim.checking.invariant import Invariant, When, on
from feitian_sim.kernel.names import split_names
from feitian_sim.pangu.facts.core import SERVICES, ClientPaused, Operation
from feitian_sim.pangu.facts.trace import parse_damaged_chunks
from feitian_sim.pangu.invariants.blocks import KnowsBlockServers

if TYPE_CHECKING:
    from feitian_sim.hardware import facts as hardware_facts
    from feitian_sim.kernel.measures.unfinished import Unfinished
    from feitian_sim.pangu.facts import core as facts
    from feitian_sim.pangu.facts import trace as trace_facts
    from feitian_sim.workloads import facts as load_facts

_REMEDY = "add a load of kind write or append"

_PANGU = ("pangu",)
#: Operations that must succeed in a healthy cell; those after the first two only for the file's exclusive writer.
_EVALUATED = ("read", "write", "append", "block-read", "block-write", "block-flush")
#: In the description of a lost record: the journals of a master's log, and the journal of a chunk server's blocks.
_MASTER_LOG, _BLOCK_JOURNAL = " of pangu.masters/", " of pangu.blocks"


class NothingAcknowledgedIsLost(KnowsBlockServers):
    """PG1: acknowledged data is never lost.

    A chunk may be lost only if a fault has damaged it, or has destroyed its replicas on more machines than the budget
    allows; for a coded chunk, those of its stripe. The master must report that loss once the damage has been noticed.
    Names may be lost only with the logs of a majority of the masters.
    """

    id = "PG1"
    name = "pangu.no-lost-writes"
    needs = _PANGU
    claim = "acknowledged data is on some disk and in the masters' log, within the budget of lost disks"
    remedy = _REMEDY
    when: ClassVar[When] = "end"

    def __init__(self, config: CheckConfig) -> None:
        super().__init__()
        self._budget = config.budget.disks_lost
        # By chunk: the machines whose replica a fault has destroyed, and those whose replica it has damaged, with
        # whether that is still unnoticed.
        self._destroyed: dict[int, dict[str, None]] = {}
        self._damaged: dict[int, dict[str, bool]] = {}
        # Disks that have lost records of a master's log, and machines that have lost a record of a block journal.
        self._lost_logs: dict[str, None] = {}
        self._lost_journals: set[str] = set()
        # Chunks for which the master has reported that it knows no good replica.
        self._reported: dict[int, None] = {}

    @on("hardware.disk_failed")
    def _on_disk_failed(self, now_ns: int, fact: hardware_facts.DiskFailed) -> None:
        self._lost_logs[fact.disk] = None

    @on("hardware.disk_damaged")
    def _on_disk_damaged(self, now_ns: int, fact: hardware_facts.DiskDamaged) -> None:
        for chunk in parse_damaged_chunks(fact.what):
            self._damaged.setdefault(chunk, {})[fact.disk.rpartition("/")[0]] = True
        if fact.damage == "wiped" or _MASTER_LOG in fact.what:
            self._lost_logs[fact.disk] = None
        elif fact.what.endswith(_BLOCK_JOURNAL):
            self._lost_journals.add(fact.disk.rpartition("/")[0])

    @on("pangu.replicas_vanished")
    def _on_replicas_vanished(self, now_ns: int, fact: trace_facts.ReplicasVanished) -> None:
        for chunk in map(int, fact.chunks.split()):
            self._destroyed.setdefault(chunk, {})[fact.server] = None

    @on("pangu.corruption_found")
    def _on_corruption_found(self, now_ns: int, fact: facts.CorruptionFound) -> None:
        if fact.server in self._damaged.get(fact.chunk, ()):
            self._damaged[fact.chunk][fact.server] = False

    @on("pangu.chunk_lost", "pangu.chunk_unavailable")
    def _on_chunk_unreadable(self, now_ns: int, fact: facts.ChunkLost | facts.ChunkUnavailable) -> None:
        self._reported[fact.chunk] = None

    @on("pangu.chunk_available")
    def _on_chunk_available(self, now_ns: int, fact: facts.ChunkAvailable) -> None:
        self._reported.pop(fact.chunk, None)

    @on("pangu.acknowledged_files")
    def _on_acknowledged_files(self, now_ns: int, fact: facts.AcknowledgedFiles) -> None:
        self.evaluated += 1

    @on("pangu.acknowledged_loss")
    def _on_acknowledged_loss(self, now_ns: int, fact: trace_facts.AcknowledgedLoss) -> None:
        disks, chunks = split_names(fact.log_disks), [*map(int, fact.chunks.split())]
        lost_logs = sum(disk in self._lost_logs for disk in disks)
        # Without an active master, the lost disk may have been that of the only one that knew a record to be chosen.
        is_log_lost = 2 * lost_logs > len(disks) or (lost_logs and not fact.has_master)
        if fact.lost == "metadata" and self.excuse("master-logs-lost", is_log_lost):
            return
        # A damaged replica may have been the only one at that moment.
        unnoticed = [is_silent for chunk in chunks for is_silent in self._damaged.get(chunk, {}).values()]
        unnoticed += [True] if fact.has_blocks and self.get_servers(fact.path) & self._lost_journals else []
        destroyed = {server for chunk in chunks for server in self._destroyed.get(chunk, ())}
        text = f"{fact.path} has lost acknowledged {fact.lost}: {f'chunk {fact.chunks}' if chunks else 'its name'}"
        if unnoticed or len(destroyed) > self._budget:
            is_reported = any(chunk in self._reported for chunk in chunks)
            may_be_silent = fact.lost == "metadata" or any(unnoticed) or not fact.has_master
            if self.excuse("chunk-damaged" if unnoticed else "replicas-destroyed", is_reported or may_be_silent):
                return
            text += ", and no master has reported it"
        self.violate(now_ns, text)


class NothingWrongIsRead(Invariant):
    """PG2: a read returns the acknowledged bytes or an error, never other bytes."""

    id = "PG2"
    name = "pangu.no-corrupt-reads"
    needs = _PANGU
    #: Reads of blocks are checked by PG14.
    exercised_by = ("read",)
    claim = "a read returns the acknowledged bytes or an error, never other bytes"
    remedy = "add a load of kind read"

    @on("pangu.operation")
    def _on_operation_ended(self, now_ns: int, fact: facts.Operation) -> None:
        if fact.op == "read":
            self.evaluated += 1

    @on("pangu.wrong_bytes")
    def _on_wrong_bytes(self, now_ns: int, fact: facts.WrongBytes) -> None:
        self.violate(now_ns, f"{fact.client} read wrong bytes of chunk {fact.chunk} of {fact.path}")


class ReplicasComeBack(Invariant):
    """PG3: every chunk is fully replicated again by the end of a run, once enough machines stay healthy."""

    id = "PG3"
    name = "pangu.replication-restored"
    needs = _PANGU
    claim = "with a healthy core every chunk has all its replicas again, as far as there are servers for them"
    when: ClassVar[When] = "liveness"

    def __init__(self, config: CheckConfig) -> None:
        super().__init__()
        assert config.liveness is not None
        self._wanted = config.budget.replicas
        self._bound_ns = config.converge
        self._core = frozenset(config.liveness.core)
        self._closed_ns: dict[int, int] = {}
        # The servers on which a chunk was closed without a byte: no disk holds anything of it.
        self._empty_on: dict[int, list[str]] = {}
        self._lost_disks: set[str] = set()
        self._damaged: Counter[int] = Counter()
        self._found: dict[int, dict[str, None]] = {}
        # By server outside the core: when the replicas that it lost last must have been replaced.
        self._repair_due_ns: dict[str, int] = {}
        # The same by chunk, for the servers that have returned and dropped their stale replica of it.
        self._dropped_due_ns: dict[int, dict[str, int]] = {}

    @on("pangu.replicas_lost")
    def _on_replicas_lost(self, now_ns: int, fact: facts.ReplicasLost) -> None:
        if fact.server not in self._core:
            # A third of the bound is for detecting the loss, which is done.
            self._repair_due_ns[fact.server] = now_ns + self._bound_ns * 2 // 3

    @on("pangu.replica_dropped")
    def _on_replica_dropped(self, now_ns: int, fact: trace_facts.ReplicaDropped) -> None:
        if fact.server in self._repair_due_ns and not fact.good:
            self._dropped_due_ns.setdefault(fact.chunk, {})[fact.server] = self._repair_due_ns[fact.server]

    @on("pangu.corruption_found")
    def _on_corruption_found(self, now_ns: int, fact: facts.CorruptionFound) -> None:
        self._found.setdefault(fact.chunk, {})[fact.server] = None

    @on("hardware.disk_damaged")
    def _on_disk_damaged(self, now_ns: int, fact: hardware_facts.DiskDamaged) -> None:
        self._damaged.update(parse_damaged_chunks(fact.what))
        if fact.damage == "wiped":
            self._on_disk_lost(now_ns, fact)

    @on("hardware.disk_failed")
    def _on_disk_lost(self, now_ns: int, fact: hardware_facts.DiskFailed | hardware_facts.DiskDamaged) -> None:
        self._lost_disks.add(fact.disk.rpartition("/")[0])

    @on("pangu.chunk_closed")
    def _on_chunk_closed(self, now_ns: int, fact: trace_facts.ChunkClosed) -> None:
        self._closed_ns[fact.chunk] = now_ns
        self._empty_on[fact.chunk] = [] if fact.length_bytes else split_names(fact.servers)

    @on("pangu.record_chosen")
    def _on_record_chosen(self, now_ns: int, fact: trace_facts.RecordChosen) -> None:
        # A chunk of a random access file is sealed when it is created, and has the same time to get its replicas.
        if fact.op == "blocks":
            self._closed_ns.setdefault(fact.chunk, now_ns)

    @on("pangu.chunk_status")
    def _on_report(self, now_ns: int, fact: facts.ChunkStatus) -> None:
        if now_ns - self._closed_ns.get(fact.chunk, 0) < self._bound_ns:
            return
        self.evaluated += 1
        holders = split_names(fact.holders)
        missing = min(self._wanted - fact.blocked, fact.live_servers) - len(holders)
        if missing <= 0:
            return
        local_replicas = holders or self._empty_on.get(fact.chunk)
        # No server of the core has a copy, and nothing was acknowledged: the other replicas were lost before that.
        if self.excuse("never-in-core", local_replicas and not fact.promised and self._core.isdisjoint(local_replicas)):
            return
        # An empty chunk may be sealed with one replica. If that is destroyed, no data is lost and none can be copied.
        in_core = self._core.intersection(local_replicas or ())
        if self.excuse("empty-chunk-gone", not holders and in_core and in_core <= self._lost_disks):
            return
        # Damage is beyond the budget, and the core has no good copy to repair from. PG1 checks whether one is left.
        if self.excuse("no-good-copy-in-core", self._damaged[fact.chunk] and self._core.isdisjoint(holders)):
            return
        # Faults continue outside the core: a server that comes and goes can cost a replica just before the end.
        not_due = {server for server in split_names(fact.excluded) if now_ns < self._repair_due_ns.get(server, 0)}
        not_due |= {server for server, due_ns in self._dropped_due_ns.get(fact.chunk, {}).items() if now_ns < due_ns}
        if self.excuse("just-excluded", len(not_due) >= missing):
            return
        # Damage that no read or scrub has detected yet cannot be repaired. PG13 checks the scrubs.
        unnoticed = [
            server for server in split_names(fact.believed) if server not in (*holders, *self._found.get(fact.chunk, ()))
        ]
        if not self.excuse("damage-unnoticed", min(len(unnoticed), self._damaged[fact.chunk]) >= missing):
            where = " ".join(holders) or "no server"
            self.violate(now_ns, f"chunk {fact.chunk} is held by {where} alone, with {fact.live_servers} servers up")


class ReplicasAreSpread(Invariant):
    """PG4: the replicas of a chunk are spread over machines and racks.

    Several racks are required only if the placement policy's own rule (``satisfied``) requires them and another rack was
    available. A policy accepts a worse placement rather than none, and a chunk is not moved when a better placement
    becomes possible.
    """

    id = "PG4"
    name = "pangu.replica-anti-affinity"
    needs = _PANGU
    claim = "no two replicas of a chunk are on one machine, nor three or more all in one rack against the policy's rule"
    when: ClassVar[When] = "end"

    def __init__(self) -> None:
        super().__init__()
        # Machines that were unavailable for placement during part of the run.
        self._was_absent: dict[str, None] = {}

    @on("pangu.server_dead")
    def _on_server_dead(self, now_ns: int, fact: facts.ServerDead) -> None:
        self._was_absent[fact.server] = None

    @on("hardware.machine_crashed", "hardware.machine_switched_on")
    def _on_machine_was_down(
        self, now_ns: int, fact: hardware_facts.MachineCrashed | hardware_facts.MachineSwitchedOn
    ) -> None:
        self._was_absent[fact.machine] = None

    @on("pangu.chunk_status")
    def _on_report(self, now_ns: int, fact: facts.ChunkStatus) -> None:
        self.evaluated += 1
        believed = split_names(fact.believed)
        if len({*believed}) < len(believed):
            self.violate(now_ns, f"chunk {fact.chunk} is twice on one machine: {fact.believed}")
        racks = {name.split("/")[0] for name in believed}
        others = split_names(fact.alternatives)
        is_bad = len(believed) > 2 and len(racks) == 1 and others
        if is_bad and not self.excuse("other-racks-were-absent", all(name in self._was_absent for name in others)):
            self.violate(now_ns, f"chunk {fact.chunk} is only in one rack: {fact.believed}")


class VersionsOnlyGrow(Invariant):
    """PG5: the version under which a replica is extended never decreases."""

    id = "PG5"
    name = "pangu.monotonic-chunk-versions"
    needs = _PANGU
    claim = "a replica is extended under versions that only grow, never under an outdated one"
    remedy = _REMEDY

    def __init__(self) -> None:
        super().__init__()
        self._versions: dict[tuple[str, int], int] = {}
        self._lengths: dict[tuple[str, int, int], int] = {}

    @on("pangu.stored")
    def _on_replica_extended(self, now_ns: int, fact: facts.ReplicaExtended) -> None:
        self.evaluated += 1
        replica = (fact.server, fact.chunk)
        before = self._versions.get(replica, 0)
        if fact.version < before:
            self.violate(now_ns, f"{fact.server} extended chunk {fact.chunk} under version {fact.version} after {before}")
        self._versions[replica] = fact.version
        key = (fact.server, fact.chunk, fact.version)
        if fact.length_bytes <= self._lengths.get(key, -1):
            self.violate(now_ns, f"{fact.server} wrote chunk {fact.chunk} twice up to {fact.length_bytes} bytes")
        self._lengths[key] = fact.length_bytes


class MastersKnowTheTruth(Invariant):
    """PG9: every chunk is on at least one of the servers that the master lists for it.

    Checked at the end of a liveness run, in which a set of machines is healed and kept fault-free.
    """

    id = "PG9"
    name = "pangu.chunk-locations-accurate"
    needs = _PANGU
    claim = "with a healthy core, a chunk is on at least one of the servers that the master lists for it"
    when: ClassVar[When] = "liveness"

    @on("pangu.chunk_status")
    def _on_report(self, now_ns: int, fact: facts.ChunkStatus) -> None:
        self.evaluated += 1
        holders = {*split_names(fact.holders)}
        wrong = [name for name in split_names(fact.believed) if name not in holders]
        if wrong and len(wrong) == len(split_names(fact.believed)):
            self.violate(
                now_ns, f"none of the servers that the master lists for chunk {fact.chunk} has it: {fact.believed}"
            )


class RoomIsKept(Invariant):
    """PG11: no machine stores more than the capacity of its disks."""

    id = "PG11"
    name = "pangu.disk-capacity"
    needs = _PANGU
    claim = "no machine stores more than its disks hold"
    remedy = _REMEDY

    @on("hardware.disk_use")
    def _on_disk_use(self, now_ns: int, fact: hardware_facts.DiskUse) -> None:
        self.evaluated += 1
        if not 0 <= fact.used_bytes <= fact.capacity_bytes:
            self.violate(now_ns, f"{fact.machine} stores {fact.used_bytes} of {fact.capacity_bytes} bytes")


class FilesAreServedAgain(KnowsBlockServers):
    """PG8L: new file operations succeed once enough machines stay healthy (NW15 for files).

    Nor may an earlier operation stall for most of ``check.converge`` after that: its client would start no new one.
    A stall is excused only on a file whose own data a fault has damaged.
    """

    id = "PG8L"
    name = "pangu.available"
    needs = _PANGU
    #: The files of other subsystems are checked against those subsystems' guarantees.
    exercised_by = ("read", "write", "append", "mix", "file-history")
    claim = "with a healthy core, new operations on files succeed"
    when: ClassVar[When] = "liveness"

    def __init__(self, config: CheckConfig) -> None:
        super().__init__()
        assert config.liveness is not None
        self._from_ns = config.liveness.after + config.converge
        self._stall_ns = config.converge * 3 // 4
        # Files with a damaged chunk, and machines that have lost a record of a block journal.
        self._damaged: set[str] = set()
        self._lost_journals: set[str] = set()
        # By load and path: the operations that are overdue at the end, and the stalls; a stall may have no path.
        self._unfinished: dict[str, dict[str, str]] = {}
        self._stalls: dict[str, set[str]] = {}
        self._started: dict[tuple[str, int], str] = {}
        # Clients that record a history: for them a rejection is a valid result.
        self._recorded: dict[str, None] = {}
        # The exclusive writer of each file that has one; none for a sealed log. Other clients are rejected.
        self._writers: dict[str, str] = {}

    @on("pangu.record_chosen")
    def _on_record_chosen(self, now_ns: int, fact: trace_facts.RecordChosen) -> None:
        if fact.op not in ("writer", "finish"):
            return
        if fact.op == "finish" or fact.other:
            self._writers[fact.path] = fact.other.partition("~")[0]
        else:
            self._writers.pop(fact.path, None)

    @on("hardware.disk_damaged")
    def _on_disk_damaged(self, now_ns: int, fact: hardware_facts.DiskDamaged) -> None:
        if fact.what.endswith(_BLOCK_JOURNAL):
            self._lost_journals.add(fact.disk.rpartition("/")[0])

    @on("pangu.damage_surveyed")
    def _on_damage_surveyed(self, now_ns: int, fact: trace_facts.DamageSurveyed) -> None:
        self._damaged.update(line.partition(":")[2] for line in fact.chunks.splitlines())

    @on("run.unfinished")
    def _on_unfinished(self, now_ns: int, fact: Unfinished) -> None:
        if fact.load == SERVICES or not self._is_overdue(now_ns, fact.start_ns):
            return
        operations, stalls = self._unfinished.setdefault(fact.load, {}), self._stalls.setdefault(fact.load, set())
        if fact.ends_as == Operation.kind:
            operations[fact.target] = fact.what
        elif fact.ends_as == ClientPaused.kind:
            stalls.add(fact.target)
        # An operation that does not stall is merely long, and a log writer's stall may outlast its last append.
        for path in [path for path in operations if path in stalls or "" in stalls]:
            self._report_stall(now_ns, path, f"{operations.pop(path)} {path}".rstrip() + f" of load {fact.load}")

    def _is_overdue(self, now_ns: int, start_ns: int) -> bool:
        return now_ns - max(start_ns, self._from_ns) >= self._stall_ns

    def _report_stall(self, now_ns: int, path: str, what: str) -> None:
        if not self.excuse("data-damaged", path in self._damaged or self.get_servers(path) & self._lost_journals):
            self.violate(now_ns, f"{what} has stalled for {self._stall_ns / 1e9:g} s in a healthy core")

    @on("history.invoked")
    def _on_invoked(self, now_ns: int, fact: load_facts.Invoked) -> None:
        self._recorded[fact.client] = None
        if fact.service == "pangu" and now_ns >= self._from_ns:
            self._started[fact.client, fact.number] = f"{fact.op} {fact.key} {fact.argument}".strip()

    @on("history.returned")
    def _on_returned(self, now_ns: int, fact: load_facts.Returned) -> None:
        what = self._started.pop((fact.client, fact.number), None)
        if what is None:
            return
        self.evaluated += 1
        if fact.outcome != "ok":
            self.violate(now_ns, f"{what} of {fact.client}, started in a healthy core, failed: {fact.result}")

    @on("pangu.operation")
    def _on_operation_ended(self, now_ns: int, fact: facts.Operation) -> None:
        if fact.load and not fact.ok and self._is_overdue(now_ns, fact.start_ns):
            self._report_stall(now_ns, fact.path, f"{fact.op} {fact.path} of {fact.client} ({fact.error})")
        if fact.start_ns < self._from_ns or fact.op not in _EVALUATED or fact.client in self._recorded or not fact.load:
            return
        if fact.op not in ("read", "write") and self._writers.get(fact.path, fact.client) != fact.client:
            return
        self.evaluated += 1
        if not fact.ok:
            self.violate(
                now_ns, f"{fact.op} {fact.path} of {fact.client}, started in a healthy core, failed: {fact.error}"
            )
