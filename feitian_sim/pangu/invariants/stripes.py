"""Erasure-coding invariants: a stripe is durable before use, keeps its fragments, decodes, and is repaired."""

from typing import TYPE_CHECKING, ClassVar

from feitian_sim.checking.invariant import Invariant, When, on
from feitian_sim.kernel.names import split_names

if TYPE_CHECKING:
    from feitian_sim.checking.config import CheckConfig
    from feitian_sim.pangu.facts import core as facts
    from feitian_sim.pangu.facts import stripes as stripe_facts
    from feitian_sim.pangu.facts import trace as trace_facts

_REMEDY = "chunks must be coded during the run: write whole stripes early"

_CODED = ("pangu.code",)


class ParitiesComeFirst(Invariant):
    """PG17: parity chunks are durable before the master logs their stripe and drops the data's replicas.

    Pieces that the record leaves out are for PG31 to count.
    """

    id = "PG17"
    name = "pangu.parity-before-commit"
    needs = _CODED
    claim = "a stripe enters the masters' log only when each of its parities is synced on a disk"
    remedy = _REMEDY

    def __init__(self) -> None:
        super().__init__()
        self._written: dict[int, None] = {}

    @on("pangu.stored", "pangu.clone_stored")
    def _on_piece_stored(self, now_ns: int, fact: facts.ReplicaExtended | trace_facts.CloneStored) -> None:
        self._written[fact.chunk] = None

    @on("pangu.record_chosen")
    def _on_record_chosen(self, now_ns: int, fact: trace_facts.RecordChosen) -> None:
        if fact.op != "stripe":
            return
        self.evaluated += 1
        chunks = [chunk for piece, chunk in enumerate(fact.other.split()) if not max(0, fact.number) >> piece & 1]
        unwritten = [chunk for chunk in chunks if int(chunk) not in self._written]
        if unwritten:
            self.violate(now_ns, f"the stripe of chunks {fact.other} is logged, and no disk has chunk {unwritten[0]}")


class StripesDecode(Invariant):
    """PG19: a stripe's fragments are consistent. Reads alone would miss bad parity until it is decoded."""

    id = "PG19"
    name = "pangu.stripes-decode"
    needs = _CODED
    claim = "each piece of a stripe that matches its checksum is what the other pieces decode to"
    remedy = _REMEDY
    when: ClassVar[When] = "end"

    @on("pangu.stripe_status")
    def _on_report(self, now_ns: int, fact: stripe_facts.StripeStatus) -> None:
        self.evaluated += 1
        if fact.wrong:
            self.violate(now_ns, f"chunks {fact.wrong} of stripe {fact.stripe} are not what the other pieces decode to")


class PiecesComeBack(Invariant):
    """PG20: every stripe has all its fragments again, spread over servers by the rule and where the master lists them.

    This is PG3, PG4 and PG9 for stripes. Checked at the end of a run in which enough machines were healed.
    """

    id = "PG20"
    name = "pangu.stripes-repaired"
    needs = _CODED
    claim = "with a healthy core every stripe has all its pieces again, spread over servers, where the master lists it"
    remedy = _REMEDY
    when: ClassVar[When] = "liveness"

    def __init__(self, config: CheckConfig) -> None:
        super().__init__()
        assert config.liveness is not None
        self._core = frozenset(config.liveness.core)

    @on("pangu.stripe_status")
    def _on_report(self, now_ns: int, fact: stripe_facts.StripeStatus) -> None:
        self.evaluated += 1
        servers = split_names(fact.servers)
        # Faults continue outside the core, so a server there may never be able to take a piece.
        places = fact.places - fact.per_machine * sum(server not in self._core for server in split_names(fact.spares))
        if fact.mislisted:
            self.violate(now_ns, f"chunks {fact.mislisted} of stripe {fact.stripe} are not where the master lists them")
        elif places < fact.pieces:
            return
        elif len(fact.missing.split()) > fact.blocked:
            self.violate(
                now_ns, f"stripe {fact.stripe} is missing chunks {fact.missing}, with {fact.live_servers} servers up"
            )
        elif (most := max(map(servers.count, servers), default=0)) > fact.per_machine:
            self.violate(now_ns, f"{most} pieces of stripe {fact.stripe} are on one machine: {fact.servers}")
