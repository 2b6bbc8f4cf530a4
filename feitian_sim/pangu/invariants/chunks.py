"""Invariants of chunks: primaries, acknowledgements, repair and scrubbing.

They compare what chunk servers, primaries and the active master do with what the disks hold.
"""

from typing import TYPE_CHECKING

from feitian_sim.checking.invariant import Invariant, on
from feitian_sim.kernel.names import split_names

if TYPE_CHECKING:
    from feitian_sim.hardware import facts as hardware_facts
    from feitian_sim.pangu.facts import core as facts
    from feitian_sim.pangu.facts import trace as trace_facts

_REMEDY = "add a load of kind write or append"

_PANGU = ("pangu",)
Replica = tuple[str, int]


class OnePrimary(Invariant):
    """PG6: each chunk version has one primary, which orders writes and starts none after its lease ends."""

    id = "PG6"
    name = "pangu.one-primary"
    needs = _PANGU
    claim = "a version of a chunk has one primary, which starts no write after its lease, and one order of writes"
    remedy = _REMEDY

    def __init__(self) -> None:
        super().__init__()
        self._primaries: dict[tuple[int, int], str] = {}
        self._until: dict[tuple[int, int], int] = {}
        self._orders: dict[tuple[int, int, int], tuple[int, str]] = {}

    @on("pangu.lease_taken")
    def _on_lease_taken(self, now_ns: int, fact: trace_facts.LeaseTaken) -> None:
        self.evaluated += 1
        key = (fact.chunk, fact.version)
        first = self._primaries.setdefault(key, fact.server)
        if fact.server != first:
            self.violate(
                now_ns, f"version {fact.version} of chunk {fact.chunk} has two primaries: {first}, {fact.server}"
            )
        self._until[key] = max(fact.until_ns, self._until.get(key, 0))

    @on("pangu.write_session_started")
    def _on_write_session_started(self, now_ns: int, fact: trace_facts.WriteSessionStarted) -> None:
        self.evaluated += 1
        until_ns = self._until.get((fact.chunk, fact.version), 0)
        if now_ns >= until_ns:
            text = f"{fact.server} started a write of chunk {fact.chunk}, version {fact.version}"
            self.violate(now_ns, f"{text}, {now_ns - until_ns} ns after its lease had expired")

    @on("pangu.stored")
    def _on_replica_extended(self, now_ns: int, fact: facts.ReplicaExtended) -> None:
        self.evaluated += 1
        key = (fact.chunk, fact.version, fact.length_bytes)
        crc, first = self._orders.setdefault(key, (fact.crc, fact.server))
        if crc != fact.crc:
            where = f"version {fact.version} of chunk {fact.chunk}, up to {fact.length_bytes}"
            self.violate(
                now_ns, f"{first} and {fact.server} have different writes, or a different order of them, in {where}"
            )


class AcknowledgedIsEverywhere(Invariant):
    """PG7: acknowledged writes are on the disks of all replicas, and sealing a chunk keeps them."""

    id = "PG7"
    name = "pangu.acknowledged-on-all-replicas"
    needs = _PANGU
    claim = "a write is acknowledged only when every replica of the version has it on disk, and sealing never cuts it off"
    remedy = _REMEDY

    def __init__(self) -> None:
        super().__init__()
        self._replicas: dict[tuple[int, int], tuple[str, ...]] = {}
        self._held: dict[Replica, int] = {}
        self._acknowledged: dict[int, int] = {}

    @on("pangu.lease_granted")
    def _on_lease_granted(self, now_ns: int, fact: trace_facts.LeaseGranted) -> None:
        self._replicas[fact.chunk, fact.version] = tuple(split_names(fact.servers))

    @on("pangu.stored")
    def _on_replica_extended(self, now_ns: int, fact: facts.ReplicaExtended) -> None:
        self._held[fact.server, fact.chunk] = fact.length_bytes

    @on("pangu.clone_stored")
    def _on_clone_stored(self, now_ns: int, fact: trace_facts.CloneStored) -> None:
        self._held[fact.server, fact.chunk] = fact.size_bytes

    @on("pangu.write_committed")
    def _on_write_acknowledged(self, now_ns: int, fact: trace_facts.WriteAcknowledged) -> None:
        self.evaluated += 1
        for server in self._replicas.get((fact.chunk, fact.version), (fact.server,)):
            held = self._held.get((server, fact.chunk), 0)
            if held < fact.length_bytes:
                text = f"{fact.server} acknowledged chunk {fact.chunk} up to {fact.length_bytes}"
                self.violate(now_ns, f"{text}, of which {server} has {held} on its disk")
        self._acknowledged[fact.chunk] = max(fact.length_bytes, self._acknowledged.get(fact.chunk, 0))

    @on("pangu.chunk_closed")
    def _on_chunk_closed(self, now_ns: int, fact: trace_facts.ChunkClosed) -> None:
        self.evaluated += 1
        minimum = self._acknowledged.get(fact.chunk, 0)
        if fact.length_bytes < minimum:
            self.violate(now_ns, f"chunk {fact.chunk} is sealed at {fact.length_bytes}, acknowledged up to {minimum}")
        for server in split_names(fact.servers):
            held = self._held.get((server, fact.chunk), 0)
            if held < fact.length_bytes:
                self.violate(now_ns, f"chunk {fact.chunk} is sealed at {fact.length_bytes}, of which {server} has {held}")


class WritesHaveTheirMinimum(Invariant):
    """PG31: a write succeeds only when ``pangu.min_pieces`` replicas or pieces have been synced; by default, all."""

    id = "PG31"
    name = "pangu.minimum-pieces-synced"
    needs = _PANGU
    #: Logs and blocks have their own rules.
    exercised_by = ("write", "append")
    claim = "a write succeeds only when at least the minimum number of replicas or pieces has been synced"
    remedy = _REMEDY

    def __init__(self) -> None:
        super().__init__()
        self._synced: dict[int, dict[str, int]] = {}

    @on("pangu.stored")
    def _on_replica_extended(self, now_ns: int, fact: facts.ReplicaExtended) -> None:
        self._synced.setdefault(fact.chunk, {})[fact.server] = fact.length_bytes

    @on("pangu.write_completed")
    def _on_write_completed(self, now_ns: int, fact: trace_facts.WriteCompleted) -> None:
        self.evaluated += 1
        ends = [map(int, entry.split(":")) for entry in fact.ends.split()]
        copies = [sum(held >= end for held in self._synced.get(chunk, {}).values()) for chunk, end in ends]
        # A second copy of a piece protects no other piece.
        count = copies[0] if len(copies) == 1 else sum(map(bool, copies))
        if count < fact.minimum:
            self.violate(now_ns, f"{fact.client} wrote chunks {fact.ends} with {count} of at least {fact.minimum} synced")


class GrantsAreDurable(Invariant):
    """PG5D: a lease's chunk version is logged before a primary uses it. PG5 checks replica versions."""

    id = "PG5D"
    name = "pangu.lease-grants-durable"
    needs = _PANGU
    #: The clients of log files write without a primary.
    exercised_by = ("write", "append")
    claim = "a server is primary only under a version that is in the masters' log"
    remedy = _REMEDY

    def __init__(self) -> None:
        super().__init__()
        self._logged: dict[int, int] = {}

    @on("pangu.record_chosen")
    def _on_record_chosen(self, now_ns: int, fact: trace_facts.RecordChosen) -> None:
        if fact.op in ("add", "raise"):
            version = 1 if fact.op == "add" else fact.number
            self._logged[fact.chunk] = max(version, self._logged.get(fact.chunk, 0))

    @on("pangu.lease_taken")
    def _on_lease_taken(self, now_ns: int, fact: trace_facts.LeaseTaken) -> None:
        self.evaluated += 1
        logged = self._logged.get(fact.chunk, 0)
        if fact.version > logged:
            text = f"{fact.server} is primary of chunk {fact.chunk} under version {fact.version}"
            self.violate(now_ns, f"{text}; in the log is {logged}")


class ChunkNumbersAreUnique(Invariant):
    """PG32: no master issues a chunk number again, also if its predecessor's chunk never became part of a file.

    Otherwise a leftover piece of the first chunk could be taken for the second.
    """

    id = "PG32"
    name = "pangu.chunk-numbers-unique"
    needs = _PANGU
    exercised_by = ("write", "append")
    claim = "two masters never issue the same chunk number"
    remedy = _REMEDY

    def __init__(self) -> None:
        super().__init__()
        self._epochs: dict[int, int] = {}

    @on("pangu.chunk_issued")
    def _on_chunk_issued(self, now_ns: int, fact: trace_facts.ChunkIssued) -> None:
        self.evaluated += 1
        first = self._epochs.setdefault(fact.chunk, fact.epoch)
        if first != fact.epoch:
            self.violate(now_ns, f"the masters of epochs {first} and {fact.epoch} both issued chunk {fact.chunk}")


class RepairKeepsItsPlace(Invariant):
    """PG12: repairs respect bandwidth and concurrency limits, and chunks with fewer copies go first."""

    id = "PG12"
    name = "pangu.repair-limits-and-priority"
    needs = _PANGU
    claim = "repairs keep their limits of bandwidth and number, and chunks with fewer copies left come first"
    remedy = (
        "a chunk server that holds chunks must be declared dead: make pangu.heartbeat.timeout and pangu.repair.delay "
        "shorter than a second, or add a machine-crash that lasts longer than both, with check.keep_faults: true"
    )

    @on("pangu.clone_requested")
    def _on_clone_requested(self, now_ns: int, fact: trace_facts.CloneRequested) -> None:
        self.evaluated += 1
        if fact.from_source > fact.max_from_source:
            self.violate(now_ns, f"{fact.source} sends {fact.from_source} clones, of at most {fact.max_from_source}")
        if fact.into_target > fact.max_into_target:
            self.violate(now_ns, f"{fact.target} receives {fact.into_target} clones, of at most {fact.max_into_target}")
        if fact.running > fact.max_running:
            self.violate(now_ns, f"{fact.running} clones run at once, of at most {fact.max_running}")
        if fact.slots_taken != fact.slots_used:
            self.violate(now_ns, f"{fact.slots_taken} slots for repairs are taken, and clones use {fact.slots_used}")
        if fact.instead >= 0:
            text = f"chunk {fact.chunk}, with {fact.copies_left} copies left, was repaired"
            self.violate(now_ns, f"{text} before chunk {fact.instead}, which has fewer")

    @on("pangu.clone_stored")
    def _on_clone_stored(self, now_ns: int, fact: trace_facts.CloneStored) -> None:
        self.evaluated += 1
        # The network counts in whole nanoseconds.
        min_ns = fact.size_bytes * 8 * 1_000_000_000 // fact.max_bps
        if fact.took_ns < min_ns - 1000:
            text = f"{fact.server} copied {fact.size_bytes} bytes of chunk {fact.chunk} in {fact.took_ns} ns"
            self.violate(now_ns, f"{text}, with at most {fact.max_bps} bit/s")


class ScrubFindsDamage(Invariant):
    """PG13: damaged replicas are detected within one scrubbing period."""

    id = "PG13"
    name = "pangu.scrub-finds-damage"
    needs = _PANGU
    after_faults = ("disk-bitrot", "disk-sector-error")
    claim = "rotten and unreadable replicas are found within one scrubbing period"
    remedy = "replicas must rot and be scrubbed: choose the profile disks, and make pangu.scrub.every a few seconds"

    def __init__(self) -> None:
        super().__init__()
        # Running servers: since when, and their scrubbing period.
        self._rounds: dict[str, tuple[int, int]] = {}
        self._damaged: dict[Replica, int] = {}
        # Damage that its server has noticed. It no longer serves the replica: further damage does not matter.
        self._aside: dict[Replica, int] = {}

    @on("hardware.disk_damaged")
    def _on_disk_damaged(self, now_ns: int, fact: hardware_facts.DiskDamaged) -> None:
        if fact.damage in ("rot", "sector-error") and fact.what.startswith("chunk "):
            replica = _parse_machine_name(fact.disk), int(fact.what.split()[1])
            if replica not in self._aside:
                self._damaged.setdefault(replica, now_ns)
        elif fact.damage == "wiped":
            self._on_disk_lost(now_ns, fact)

    @on("hardware.disk_failed")
    def _on_disk_lost(self, now_ns: int, fact: hardware_facts.DiskFailed | hardware_facts.DiskDamaged) -> None:
        for known in (self._damaged, self._aside):
            for replica in [key for key in known if key[0] == _parse_machine_name(fact.disk)]:
                del known[replica]

    @on("hardware.process_ended")
    def _on_process_ended(self, now_ns: int, fact: hardware_facts.ProcessEnded) -> None:
        if fact.role == "pangu.chunkserver":
            # Replicas that were set aside stay so on the disk.
            self._rounds.pop(fact.machine, None)

    @on("pangu.scrub_started")
    def _on_started(self, now_ns: int, fact: trace_facts.ScrubStarted) -> None:
        self._rounds[fact.server] = (now_ns, fact.every_ns)

    @on("pangu.damage_noticed")
    def _on_damage_noticed(self, now_ns: int, fact: trace_facts.DamageNoticed) -> None:
        replica = fact.server, fact.chunk
        self._on_replica_dropped_or_replaced(now_ns, fact)
        self._aside[replica] = now_ns

    @on("pangu.replica_dropped", "pangu.clone_stored")
    def _on_replica_dropped_or_replaced(
        self, now_ns: int, fact: trace_facts.ReplicaDropped | trace_facts.CloneStored | trace_facts.DamageNoticed
    ) -> None:
        replica = fact.server, fact.chunk
        self._aside.pop(replica, None)
        if self._damaged.pop(replica, None) is not None:
            self.evaluated += 1

    @on("hardware.disk_use")
    def _on_disk_use(self, now_ns: int, fact: hardware_facts.DiskUse) -> None:
        for (server, chunk), hit_ns in self._damaged.items():
            if server != fact.machine or server not in self._rounds:
                continue
            started_ns, every_ns = self._rounds[server]
            self.evaluated += 1
            if now_ns - max(started_ns, hit_ns) > every_ns:
                self.violate(
                    now_ns,
                    f"chunk {chunk} of {server} has been damaged since {hit_ns} ns, and its server has not found it",
                )


def _parse_machine_name(disk: str) -> str:
    return disk.rpartition("/")[0]
