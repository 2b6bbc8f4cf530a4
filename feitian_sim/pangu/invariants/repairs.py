"""Liveness invariant of repairs after a server is partitioned: its copies exist but are unreachable.

A checked run has two phases. In the first, faults strike anywhere. In the *second phase*, a set of machines called the
*core* is healed and gets no more faults, while the other machines may stay down or cut off. The core is *healthy* if each
replicated log has a quorum in it. The system must then recover by using the core alone.
"""

from typing import TYPE_CHECKING, ClassVar

from feitian_sim.checking.eventual_invariant import Core
from feitian_sim.checking.invariant import Invariant, When, on
from feitian_sim.kernel import Fact
from feitian_sim.kernel.names import split_names

if TYPE_CHECKING:
    from feitian_sim.pangu.facts import core as facts
    from feitian_sim.pangu.facts import stripes as stripe_facts
    from feitian_sim.pangu.facts import trace as trace_facts


class LostCopiesAreReplaced(Invariant):
    """PG3c: replicas and erasure-coded fragments on a server that stays unreachable are re-created elsewhere.

    PG3 and PG20 count the copies on all machines that are up; this invariant counts only the copies served to clients. It
    is checked at the end of a run, if no server has joined or left within the convergence time limit.
    """

    id = "PG3c"
    name = "pangu.unreachable-replicas-replaced"
    needs = ("pangu",)
    claim = "with a healthy core, the replicas and pieces of a server that stays cut off are re-created on others"
    remedy = "a chunk server must stay cut off in the second phase: allow check.budget.servers_down: 1"
    when: ClassVar[When] = "liveness"

    def __init__(self, core: Core) -> None:
        super().__init__()
        self._core = core
        self._changed_ns = core.healed_ns
        self._closed_ns: dict[int, int] = {}
        self._unavailable: dict[int, None] = {}

    @on("pangu.server_dead", "pangu.server_returned", "pangu.master_ready", "pangu.corruption_found")
    def _on_cell_changed(self, now_ns: int, fact: Fact) -> None:
        self._changed_ns = max(self._changed_ns, now_ns)

    @on("pangu.chunk_closed")
    def _on_chunk_closed(self, now_ns: int, fact: trace_facts.ChunkClosed) -> None:
        self._closed_ns[fact.chunk] = now_ns

    @on("pangu.chunk_unavailable", "pangu.chunk_lost")
    def _on_chunk_unreadable(self, now_ns: int, fact: facts.ChunkUnavailable | facts.ChunkLost) -> None:
        self._unavailable[fact.chunk] = None

    @on("pangu.chunk_available")
    def _on_chunk_available(self, now_ns: int, fact: facts.ChunkAvailable) -> None:
        self._unavailable.pop(fact.chunk, None)

    def _is_due(self, now_ns: int, since_ns: int, width: int) -> bool:
        """Return whether the repair of ``width`` copies that exist since ``since_ns`` must have ended by now."""
        core = self._core
        quiet_ns = now_ns - max(since_ns, self._changed_ns)
        return quiet_ns >= core.bound_ns and core.is_healthy and core.has_racks(width)

    @on("pangu.chunk_status")
    def _on_chunk_status(self, now_ns: int, fact: facts.ChunkStatus) -> None:
        """Check that the master lists enough replicas of a chunk, if it lists one in the core from which to copy."""
        core = self._core
        closed_ns = self._closed_ns.get(fact.chunk, 0)
        if not self._is_due(now_ns, closed_ns, core.replicas) or not core.select_healed(fact.believed):
            return
        self.evaluated += 1
        listed_count = len(split_names(fact.believed))
        stored_count = len(split_names(fact.holders))
        required_count = min(core.replicas - fact.blocked, stored_count)
        if listed_count < required_count:
            self.violate(now_ns, f"of the replicas of chunk {fact.chunk} on {fact.holders} only {fact.believed} serve")

    @on("pangu.stripe_status")
    def _on_stripe_status(self, now_ns: int, fact: stripe_facts.StripeStatus) -> None:
        """Check that the master lists a server for each piece of a complete stripe, as far as the core has servers."""
        if not self._is_due(now_ns, 0, fact.pieces) or fact.missing:
            return
        self.evaluated += 1
        listed_count = len(split_names(fact.servers))
        core_server_count = len(self._core.list_running("pangu.chunkserver"))
        required_count = min(fact.pieces - fact.blocked, core_server_count)
        # A stripe that cannot be read cannot be rebuilt. That is an excuse only if the master has reported this stripe
        # as unreadable, and one of its pieces really is outside the core.
        is_reported = any(int(chunk) in self._unavailable for chunk in fact.chunks.split())
        is_outside = any(holder not in self._core.machines for holder in split_names(fact.holders))
        if listed_count < required_count and not self.excuse("stripe-out-of-reach", is_reported and is_outside):
            self.violate(now_ns, f"of the {fact.pieces} pieces of stripe {fact.stripe} only {fact.servers} serve")

    def settled(self, now_ns: int) -> bool:
        """Always true: this invariant is checked only in runs that do not stop early."""
        return True
