"""Invariants of replicas: the bytes stored and served must match the writes acknowledged to clients.

Replicas are never compared with each other, so a mistake that all of them share is found too.
"""

from typing import TYPE_CHECKING

from feitian_sim.checking.invariant import Invariant, on
from feitian_sim.pangu.invariants.file_contents import ReadsAreAsWritten

if TYPE_CHECKING:
    from feitian_sim.hardware import facts as hardware_facts
    from feitian_sim.pangu.facts import trace as trace_facts

_PANGU = ("pangu",)
_KNOWN = "has been known to be damaged"


class ReplicasHoldThePromise(Invariant):
    """PG21: an intact replica holds only bytes that clients sent, including the acknowledged bytes.

    A replica is checked when its chunk is sealed, when it is copied, before it is dropped, and at the end of the run. A
    replica of an older version may be missing acknowledged bytes, unless the master still lists it at the end. Parity
    chunks are compared with their data chunks (PG19), and blocks of random access files with their writes (PG23).
    """

    id = "PG21"
    name = "pangu.replicas-match-writes"
    needs = _PANGU
    claim = "an intact replica holds only bytes that clients sent, and a current one has the acknowledged ones in place"
    remedy = "add a load of kind write or append"

    def __init__(self, reads: ReadsAreAsWritten) -> None:
        super().__init__()
        self._model = reads.model
        # By the masters' log.
        self._versions: dict[int, int] = {}
        self._sealed_bytes: dict[int, int] = {}

    @on("pangu.record_chosen")
    def _on_record_chosen(self, now_ns: int, fact: trace_facts.RecordChosen) -> None:
        if fact.op == "raise":
            self._versions[fact.chunk] = max(fact.number, self._versions.get(fact.chunk, 1))
        elif fact.op == "seal":
            self._sealed_bytes[fact.chunk] = fact.number

    @on("pangu.replica_held")
    def _on_replica_held(self, now_ns: int, fact: trace_facts.ReplicaHeld) -> None:
        if not fact.is_sound or fact.has_blocks:
            return
        self.evaluated += 1
        wrong = self._model.describe_unsent(fact.chunk, fact.content)
        sealed_bytes = self._sealed_bytes.get(fact.chunk)
        is_current = fact.version >= self._versions.get(fact.chunk, 1)
        if sealed_bytes is not None and (fact.is_listed or (is_current and fact.length_bytes >= sealed_bytes)):
            wrong = wrong or self._model.describe_missing(fact.chunk, fact.content, 0, -1, now_ns + 1)
        elif is_current:
            wrong = wrong or self._model.describe_missing(fact.chunk, fact.content, 0, fact.length_bytes, now_ns + 1)
        if wrong:
            self.violate(now_ns, f"in the replica of {fact.server} ({fact.reason}), which matches its checksum, {wrong}")


class DamageIsNotServed(Invariant):
    """PG22: a chunk server never serves damaged data, whether or not the reader would notice.

    Serving bytes under a sector error, or from a replica known to be damaged, is a violation even if the bytes happen to
    be right. A read of records or blocks verifies only the range read, so undetected damage elsewhere does not count.

    A server also must not report a replica as good once it knows of the damage, because the master could then drop other
    replicas as surplus.
    """

    id = "PG22"
    name = "pangu.no-damaged-data-served"
    needs = _PANGU
    exercised_by = ("read",)
    claim = "a server hands out no bytes that are damaged, unreadable, or of a replica that it knows to be damaged"
    remedy = "add a load of kind read"

    def __init__(self, reads: ReadsAreAsWritten) -> None:
        super().__init__()
        self._model = reads.model
        # By server and chunk: since when the replica must not be served, and why.
        self._barred: dict[tuple[str, int], tuple[int, str]] = {}

    @on("hardware.disk_damaged")
    def _on_disk_damaged(self, now_ns: int, fact: hardware_facts.DiskDamaged) -> None:
        if fact.damage == "sector-error" and fact.what.startswith("chunk "):
            replica = fact.disk.rpartition("/")[0], int(fact.what.split()[1])
            self._barred.setdefault(replica, (now_ns, "has had a sector error"))

    @on("pangu.damage_noticed")
    def _on_damage_noticed(self, now_ns: int, fact: trace_facts.DamageNoticed) -> None:
        self._barred[fact.server, fact.chunk] = now_ns, _KNOWN

    @on("pangu.replica_held")
    def _on_replica_held(self, now_ns: int, fact: trace_facts.ReplicaHeld) -> None:
        if fact.reason == "copied":
            self._on_replica_dropped_or_replaced(now_ns, fact)

    @on("pangu.replica_dropped")
    def _on_replica_dropped_or_replaced(
        self, now_ns: int, fact: trace_facts.ReplicaDropped | trace_facts.ReplicaHeld
    ) -> None:
        self._barred.pop((fact.server, fact.chunk), None)

    @on("pangu.replicas_vanished")
    def _on_replicas_vanished(self, now_ns: int, fact: trace_facts.ReplicasVanished) -> None:
        for chunk in fact.chunks.split() if self._barred else ():
            self._barred.pop((fact.server, int(chunk)), None)

    @on("pangu.report_made")
    def _on_report_made(self, now_ns: int, fact: trace_facts.ReportMade) -> None:
        for chunk in map(int, fact.chunks.split()) if self._barred else ():
            since_ns, reason = self._barred.get((fact.server, chunk), (0, ""))
            if reason == _KNOWN:
                self.violate(
                    now_ns, f"{fact.server} reports chunk {chunk} as good: the replica {reason} since {since_ns} ns"
                )

    @on("pangu.replica_served")
    def _on_replica_served(self, now_ns: int, fact: trace_facts.ReplicaServed) -> None:
        self.evaluated += 1
        since_ns, reason = self._barred.get((fact.server, fact.chunk), (now_ns, ""))
        if since_ns < fact.read_ns:
            wrong = f"the replica {reason} since {since_ns} ns"
        else:
            wrong = (
                self._model.describe_unsent(fact.chunk, fact.content)
                if fact.is_sound
                else "they do not match their checksum"
            )
        if wrong:
            self.violate(now_ns, f"{fact.server} handed bytes of chunk {fact.chunk} to {fact.reader}: {wrong}")
