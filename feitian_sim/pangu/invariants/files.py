"""Invariants of Pangu: acknowledged data is kept, reads are correct, replicas are spread and restored.

Most compare the contents of the disks at the end of the run with what was acknowledged to clients; they do not rely on
the state of the masters.
"""

from __future__ import annotations

from collections import Counter
from typing import TYPE_CHECKING, ClassVar

from feitian_sim.checking.config import CheckConfig
from feitian_sim.checking.invariant import Invariant, When, on

if TYPE_CHECKING:
    from feitian_sim.hardware import facts as hardware_facts
    from feitian_sim.pangu import facts, trace_facts
    from feitian_sim.workloads import facts as load_facts

_REMEDY = "add a load of kind write or append"

_PANGU = ("pangu",)
#: Operations that must succeed in a healthy cell; those after the first two only for the file's exclusive writer.
_EVALUATED = ("read", "write", "append", "block-read", "block-write", "block-flush")


class NothingAcknowledgedIsLost(Invariant):
    """PG1: acknowledged data is never lost.

    If more disks are lost or damaged than the fault budget allows, data may be lost, but the loss must be reported.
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
        self._lost: dict[str, None] = {}
        self._damaged = 0
        self._reported = 0
        # Chunks for which the master has reported that it knows no good replica. It keeps the damaged ones.
        self._unavailable: dict[int, None] = {}

    @on("hardware.disk_failed")
    def _disk(self, now_ns: int, fact: hardware_facts.DiskFailed) -> None:
        self._lost[fact.disk] = None

    @on("hardware.disk_damaged")
    def _damage(self, now_ns: int, fact: hardware_facts.DiskDamaged) -> None:
        # The damaged replica may have been the only one at that moment.
        self._damaged += 1

    @on("pangu.chunk_lost")
    def _given_up(self, now_ns: int, fact: facts.ChunkLost) -> None:
        self._reported += 1

    @on("pangu.chunk_unavailable")
    def _away(self, now_ns: int, fact: facts.ChunkUnavailable) -> None:
        self._unavailable[fact.chunk] = None

    @on("pangu.chunk_available")
    def _back(self, now_ns: int, fact: facts.ChunkAvailable) -> None:
        self._unavailable.pop(fact.chunk, None)

    @on("pangu.promises")
    def _evaluate(self, now_ns: int, fact: facts.Promises) -> None:
        self.evaluated += 1
        is_reported = self._reported or (self._damaged and self._unavailable)
        if len(self._lost) + self._damaged > self._budget and (is_reported or not fact.lost_bytes):
            return
        if fact.lost_metadata or fact.lost_bytes:
            lost = f"{fact.lost_bytes} files with lost bytes, {fact.lost_metadata} with lost names or chunks"
            self.violate(now_ns, f"of {fact.files} files with something acknowledged: {lost}")


class NothingWrongIsRead(Invariant):
    """PG2: a read returns the acknowledged bytes or an error, never other bytes."""

    id = "PG2"
    name = "pangu.no-corrupt-reads"
    needs = _PANGU
    #: Reads of blocks are checked by PG14.
    surely_with = ("read",)
    claim = "a read returns the acknowledged bytes or an error, never other bytes"
    remedy = "add a load of kind read"

    @on("pangu.operation")
    def _ended(self, now_ns: int, fact: facts.Operation) -> None:
        if fact.op == "read":
            self.evaluated += 1

    @on("pangu.wrong_bytes")
    def _wrong(self, now_ns: int, fact: facts.WrongBytes) -> None:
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
        self._damaged: Counter[int] = Counter()
        self._found: dict[int, dict[str, None]] = {}

    @on("pangu.corruption_found")
    def _noticed(self, now_ns: int, fact: facts.CorruptionFound) -> None:
        self._found.setdefault(fact.chunk, {})[fact.server] = None

    @on("hardware.disk_damaged")
    def _damage(self, now_ns: int, fact: hardware_facts.DiskDamaged) -> None:
        if fact.what.startswith("chunk"):
            self._damaged.update(int(word) for word in fact.what.split() if word.isdigit())

    @on("pangu.chunk_closed")
    def _closed(self, now_ns: int, fact: trace_facts.ChunkClosed) -> None:
        self._closed_ns[fact.chunk] = now_ns
        self._empty_on[fact.chunk] = [] if fact.length_bytes else fact.servers.split()

    @on("pangu.chunk_told")
    def _on_report(self, now_ns: int, fact: facts.ChunkTold) -> None:
        if now_ns - self._closed_ns.get(fact.chunk, 0) < self._bound_ns:
            return
        self.evaluated += 1
        holders = fact.holders.split()
        local_replicas = holders or self._empty_on.get(fact.chunk)
        if local_replicas and not fact.promised and self._core.isdisjoint(local_replicas):
            # No server of the core has a copy, and nothing was acknowledged: the other replicas were lost before that.
            return
        if self._damaged[fact.chunk] and self._core.isdisjoint(holders):
            # Damage is beyond the budget, and the core has no good copy to repair from. PG1 checks whether one is left.
            return
        # Damage that no read or scrub has detected yet cannot be repaired. PG13 checks the scrubs.
        unnoticed = [
            server for server in fact.believed.split() if server not in (*holders, *self._found.get(fact.chunk, ()))
        ]
        if len(holders) + min(len(unnoticed), self._damaged[fact.chunk]) < min(self._wanted, fact.living_servers):
            where = " ".join(holders) or "no server"
            self.violate(now_ns, f"chunk {fact.chunk} is held by {where} alone, with {fact.living_servers} servers up")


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
    def _declared_dead(self, now_ns: int, fact: facts.ServerDead) -> None:
        self._was_absent[fact.server] = None

    @on("hardware.machine_crashed", "hardware.machine_switched_on")
    def _was_down(self, now_ns: int, fact: hardware_facts.MachineCrashed | hardware_facts.MachineSwitchedOn) -> None:
        self._was_absent[fact.machine] = None

    @on("pangu.chunk_told")
    def _on_report(self, now_ns: int, fact: facts.ChunkTold) -> None:
        self.evaluated += 1
        believed = fact.believed.split()
        if len({*believed}) < len(believed):
            self.violate(now_ns, f"chunk {fact.chunk} is twice on one machine: {fact.believed}")
        racks = {name.split("/")[0] for name in believed}
        had_choice = any(name not in self._was_absent for name in fact.alternatives.split())
        if len(believed) > 2 and len(racks) == 1 and had_choice:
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
    def _stored(self, now_ns: int, fact: facts.ReplicaExtended) -> None:
        self.evaluated += 1
        replica = (fact.server, fact.chunk)
        before = self._versions.get(replica, 0)
        if fact.version < before:
            self.violate(now_ns, f"{fact.server} extended chunk {fact.chunk} under version {fact.version} after {before}")
        self._versions[replica] = fact.version
        key = (fact.server, fact.chunk, fact.version)
        if fact.length_bytes <= self._lengths.get(key, 0):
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

    @on("pangu.chunk_told")
    def _on_report(self, now_ns: int, fact: facts.ChunkTold) -> None:
        self.evaluated += 1
        holders = {*fact.holders.split()}
        wrong = [name for name in fact.believed.split() if name not in holders]
        if wrong and len(wrong) == len(fact.believed.split()):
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
    def _used(self, now_ns: int, fact: hardware_facts.DiskUse) -> None:
        self.evaluated += 1
        if not 0 <= fact.used_bytes <= fact.capacity_bytes:
            self.violate(now_ns, f"{fact.machine} stores {fact.used_bytes} of {fact.capacity_bytes} bytes")


class FilesAreServedAgain(Invariant):
    """PG8L: new file operations succeed once enough machines stay healthy (NW15 for files)."""

    id = "PG8L"
    name = "pangu.available"
    needs = _PANGU
    #: The files of other subsystems are checked against those subsystems' guarantees.
    surely_with = ("read", "write", "append", "mix", "file-history")
    claim = "with a healthy core, new operations on files succeed"
    when: ClassVar[When] = "liveness"

    def __init__(self, config: CheckConfig) -> None:
        super().__init__()
        assert config.liveness is not None
        self._from_ns = config.liveness.after + config.converge
        self._started: dict[tuple[str, int], str] = {}
        # Clients that record a history: for them a rejection is a valid result.
        self._recorded: dict[str, None] = {}
        # The exclusive writer of each file that has one; none for a sealed log. Other clients are rejected.
        self._writers: dict[str, str] = {}

    @on("pangu.record_chosen")
    def _chosen(self, now_ns: int, fact: trace_facts.RecordChosen) -> None:
        if fact.op not in ("writer", "finish"):
            return
        if fact.op == "finish" or fact.other:
            self._writers[fact.path] = fact.other.partition("~")[0]
        else:
            self._writers.pop(fact.path, None)

    @on("history.invoked")
    def _invoked(self, now_ns: int, fact: load_facts.Invoked) -> None:
        self._recorded[fact.client] = None
        if fact.service == "pangu" and now_ns >= self._from_ns:
            self._started[fact.client, fact.number] = f"{fact.op} {fact.key} {fact.argument}".strip()

    @on("history.returned")
    def _returned(self, now_ns: int, fact: load_facts.Returned) -> None:
        what = self._started.pop((fact.client, fact.number), None)
        if what is None:
            return
        self.evaluated += 1
        if fact.outcome != "ok":
            self.violate(now_ns, f"{what} of {fact.client}, started in a healthy core, failed: {fact.result}")

    @on("pangu.operation")
    def _ended(self, now_ns: int, fact: facts.Operation) -> None:
        if fact.start_ns < self._from_ns or fact.op not in _EVALUATED or fact.client in self._recorded or not fact.load:
            return
        if fact.op not in ("read", "write") and self._writers.get(fact.path, fact.client) != fact.client:
            return
        self.evaluated += 1
        if not fact.ok:
            self.violate(
                now_ns, f"{fact.op} {fact.path} of {fact.client}, started in a healthy core, failed: {fact.error}"
            )
