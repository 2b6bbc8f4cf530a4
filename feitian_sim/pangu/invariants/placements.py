"""The invariant of placement: each replica or piece obeys the spread rule when it is placed."""

from typing import TYPE_CHECKING

from feitian_sim.checking.invariant import Invariant, on
from feitian_sim.kernel.names import split_names

if TYPE_CHECKING:
    from feitian_sim.pangu.facts import trace as trace_facts


class PlacementsKeepTheRule(Invariant):
    """PG24: preloading, writing, coding, repair and moves break the spread rule only if no legal server is available.

    The rule is ``pangu.spread`` or the one derived from the cluster; otherwise it is the policy's own rule about racks.
    For a zonal file, only the servers of its home zone are legal.
    """

    id = "PG24"
    name = "pangu.placements-keep-the-rule"
    needs = ("pangu",)
    claim = "a replica or piece is placed by the rule if a legal server is available, and pieces never share a disk"

    @on("pangu.placement_made")
    def _on_placement_made(self, now_ns: int, fact: trace_facts.PlacementMade) -> None:
        self.evaluated += 1
        if fact.broken and fact.legal:
            text = f"{fact.cause} puts chunk {fact.chunk} on {fact.server}, which makes {fact.broken}"
            self.violate(now_ns, f"{text}; legal and available: {fact.legal}")

    @on("pangu.pieces_on_disks")
    def _on_pieces_on_disks(self, now_ns: int, fact: trace_facts.PiecesOnDisks) -> None:
        self.evaluated += 1
        disks = split_names(fact.disks)
        if len({*disks}) < len(disks):
            self.violate(now_ns, f"two pieces of the stripe of chunk {fact.chunk} are on one disk: {fact.disks}")
