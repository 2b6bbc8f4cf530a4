"""Invariants of replica drops: a good replica is dropped only while enough good ones remain on disk.

A drop is checked twice.

When the master orders the drop, the chunk must keep its full number of copies on servers that the master has not declared
dead. A damaged or lost copy counts only if its server's report has not yet reached this master. A copy never counts if it
is stale, was never stored, or this master has already ordered it dropped.

When the server drops the replica, time has passed and another master may have decided otherwise. So one copy may be
missing, in addition to those that faults have destroyed. This second check also covers drops that no master requested.
"""

from typing import TYPE_CHECKING, Any, ClassVar

from feitian_sim.checking.config import CheckConfig
from feitian_sim.checking.invariant import Invariant, on
from feitian_sim.kernel.names import split_names
from feitian_sim.pangu.facts.trace import parse_damaged_chunks

if TYPE_CHECKING:
    from feitian_sim.hardware import facts as hardware_facts
    from feitian_sim.pangu.facts import moves as move_facts
    from feitian_sim.pangu.facts import stripes as stripe_facts
    from feitian_sim.pangu.facts import trace as trace_facts

Replica = tuple[str, int]


class _Drops(Invariant):
    """Base class that checks each command to drop a replica or fragment against what the master could know."""

    #: Whether it checks pieces of stripes, or replicas of other chunks.
    _of_pieces: ClassVar[bool]

    def __init__(self) -> None:
        super().__init__()
        # The servers whose replica of each chunk a fault has ever damaged or destroyed.
        self._harmed: dict[int, dict[str, None]] = {}
        # Replicas that were on a disk and are gone.
        self._gone: dict[Replica, None] = {}
        # By replica and epoch: why that master knows that it cannot rely on the replica.
        self._reported: dict[Replica, dict[int, None]] = {}
        self._condemned: dict[Replica, dict[int, None]] = {}
        self._order: Any = None
        # The last move that has ended, and when.
        self._move: tuple[int, Any] = (-1, None)

    @on("hardware.disk_damaged")
    def _on_disk_damaged(self, now_ns: int, fact: hardware_facts.DiskDamaged) -> None:
        for chunk in parse_damaged_chunks(fact.what):
            self._harmed.setdefault(chunk, {})[fact.disk.rpartition("/")[0]] = None

    @on("pangu.replicas_vanished")
    def _on_replicas_vanished(self, now_ns: int, fact: trace_facts.ReplicasVanished) -> None:
        for chunk in map(int, fact.chunks.split()):
            self._harmed.setdefault(chunk, {})[fact.server] = None
            self._gone[fact.server, chunk] = None

    @on("pangu.replica_dropped")
    def _on_replica_dropped(self, now_ns: int, fact: trace_facts.ReplicaDropped) -> None:
        self._gone[fact.server, fact.chunk] = None

    @on("pangu.replica_held")
    def _on_replica_held(self, now_ns: int, fact: trace_facts.ReplicaHeld) -> None:
        if fact.reason == "copied":
            for known in (self._gone, self._reported, self._condemned):
                known.pop((fact.server, fact.chunk), None)

    @on("pangu.master_notified")
    def _on_received(self, now_ns: int, fact: trace_facts.MasterNotified) -> None:
        for replica in ((fact.server, int(chunk)) for chunk in fact.chunks.split()):
            if fact.are_lost:
                self._reported.setdefault(replica, {})[fact.epoch] = None
                continue
            # The master cannot know whether this report predates its earlier reports or commands.
            for known in (self._reported, self._condemned):
                if replica in known:
                    known[replica].pop(fact.epoch, None)

    @on("pangu.move")
    def _on_replica_moved(self, now_ns: int, fact: move_facts.ReplicaMoved) -> None:
        self._move = now_ns, fact

    @on("pangu.drop_requested")
    def _on_drop_requested(self, now_ns: int, fact: trace_facts.DropRequested) -> None:
        self._order = fact

    @on("pangu.drop_surveyed")
    def _on_drop_surveyed(self, now_ns: int, disks: trace_facts.DropSurveyed) -> None:
        order = self._order
        self._condemned.setdefault((order.server, order.chunk), {})[order.epoch] = None
        if order.is_coded != self._of_pieces or order.server not in split_names(disks.good):
            return
        if order.is_new and order.server not in split_names(order.listed):
            # The master never relied on this copy.
            return
        self.evaluated += 1
        flaws = {server: self._find_flaw(server, order, disks) for server in split_names(order.listed)}
        left = sum(not flaw for flaw in flaws.values())
        moved_ns, move = self._move
        is_moved = moved_ns == now_ns and (move.chunk, move.source) == (order.chunk, order.server)
        # A move exchanges one copy for another, also of a chunk that has lost a third one meanwhile.
        if left < order.wanted and not (is_moved and flaws.get(move.target) == ""):
            kept = ", ".join(f"{server} ({flaw or 'counts'})" for server, flaw in flaws.items()) or "none"
            text = f"the master commands {order.server} to drop a good copy of chunk {order.chunk}"
            self.violate(now_ns, f"{text}, with {left} of {order.wanted} left on live servers: {kept}")

    def _find_flaw(self, server: str, order: trace_facts.DropRequested, disks: trace_facts.DropSurveyed) -> str:
        """Return why the master should not count the replica on ``server``, or "" if the replica counts."""
        replica = server, order.chunk
        if order.epoch in self._condemned.get(replica, ()):
            return "ordered dropped"
        if server in split_names(disks.good):
            return ""
        if server in split_names(disks.stale):
            return "stale"
        if order.epoch in self._reported.get(replica, ()):
            return "reported as damaged or lost"
        return "" if server in split_names(disks.damaged) or replica in self._gone else "never stored"

    def _count_other_harmed(self, fact: stripe_facts.PieceDropped | trace_facts.ReplicaDropped) -> int:
        """The number of other servers whose replica of the chunk a fault has damaged or destroyed."""
        return sum(server != fact.server for server in self._harmed.get(fact.chunk, ()))


class GoodCopiesStay(_Drops):
    """PG10: a good replica is dropped only if enough good replicas remain.

    Also covers the rule of PG3 for surplus replicas, and the rule of PG8 that no chunk of a file is garbage-collected.
    """

    id = "PG10"
    name = "pangu.no-unsafe-replica-drops"
    needs = ("pangu",)
    claim = "a good replica is dropped only where enough good ones are left, as far as the master can know"
    remedy = (
        "a chunk server that holds chunks must be declared dead: make pangu.heartbeat.timeout and pangu.repair.delay "
        "shorter than a second, or add a machine-crash that lasts longer than both, with check.keep_faults: true; it "
        "must come back after the repair"
    )
    _of_pieces = False

    def __init__(self, config: CheckConfig) -> None:
        super().__init__()
        self._minimum = max(1, config.budget.replicas - 1)
        # PG18 checks these. While no master is active, the fact of a drop may not yet show that its chunk is coded.
        self._coded: dict[int, None] = {}

    @on("pangu.record_chosen")
    def _on_record_chosen(self, now_ns: int, fact: trace_facts.RecordChosen) -> None:
        if fact.op == "stripe":
            self._coded.update(dict.fromkeys(map(int, fact.other.split())))

    def _on_replica_dropped(self, now_ns: int, fact: trace_facts.ReplicaDropped) -> None:
        super()._on_replica_dropped(now_ns, fact)
        if not fact.needed or not fact.good or fact.chunk in self._coded:
            return
        self.evaluated += 1
        missing = self._minimum - fact.others
        if missing > 0 and not self.excuse("other-copies-harmed", self._count_other_harmed(fact) >= missing):
            self.violate(now_ns, f"{fact.server} drops a good replica of chunk {fact.chunk}: {fact.others} others")


class PiecesStay(_Drops):
    """PG18: a good copy of an erasure-coded fragment is dropped only if another remains (PG10 for stripes).

    A fragment normally has only one copy, so the check tolerates one missing fragment per stripe.
    """

    id = "PG18"
    name = "pangu.no-unsafe-piece-drops"
    needs = ("pangu.code",)
    claim = "a good copy of a piece is dropped only where another is left, as far as the master can know"
    remedy = "chunks must be coded during the run: write whole stripes early"
    _of_pieces = True

    @on("pangu.piece_dropped")
    def _on_piece_dropped(self, now_ns: int, fact: stripe_facts.PieceDropped) -> None:
        self.evaluated += 1
        if fact.is_last and fact.missing > 1 and not self.excuse("other-copies-harmed", self._count_other_harmed(fact)):
            text = f"{fact.server} drops the last good copy of chunk {fact.chunk}"
            self.violate(now_ns, f"{text}: its stripe is missing {fact.missing} pieces")
