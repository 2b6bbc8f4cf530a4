"""``crush``: placement groups, hashed to disks as Ceph does."""

from typing import Literal

from pydantic import Field, PrivateAttr

from feitian_sim.pangu.crush.map_file import ImportedPools
from feitian_sim.pangu.placement.cluster_map import ClusterMap, Shape
from feitian_sim.pangu.placement.cluster_view import ClusterView
from feitian_sim.pangu.placement.crush_cluster_map import CrushClusterMap
from feitian_sim.pangu.placement.hashed_groups import HashedGroupsPlacement
from feitian_sim.pangu.placement.imported_map import ImportedMap
from feitian_sim.pangu.placement.policy import Ints, Servers


class CrushPlacement(HashedGroupsPlacement):
    """Computes the disks of a chunk's placement group with Ceph's CRUSH algorithm, on distinct racks.

    See Weil et al., SC 2006. The tree has the zones, racks, hosts and disks of the cluster, weighted by capacity, and
    the rule follows from ``pangu.spread``. The seed gives the pool's id. At least 99 % of the groups have the disks that
    ``crushtool`` computes for the same map.

    The groups of a lost disk spread over the cluster if they are replicated. Those of a code stay in the disk's host,
    whose other disks fill up and set the pace, because Ceph's rule for codes tries five times there. CRUSH never breaks
    its rule: a piece stays missing if no legal domain is left, or none within a domain that an outer step has chosen.

    With g groups per disk, a disk's load deviates by ``1 / sqrt(g)``: by default 10 %, so that the fullest of 200 disks
    has 28 % more than the mean. The ``balancer`` leaves 5 %. If the number of groups is no power of two, some are twice
    as large as the others. When a rack joins N equal racks, little more than ``1 / (N + 1)`` of the replicas move, but
    over twice that share of the pieces of stripes that span most racks. There are as many sets of disks as groups, so
    failed disks lose data less often than with ``rack-spread``.

    The group is also the unit of repair, joins and drains. So a repair takes at least as long as one disk needs to copy
    one group, and added or replaced disks get their share without a rebalancer.
    """

    kind: Literal["crush"] = "crush"
    balancer: bool = Field(
        default=True,
        description="Whether pieces of groups are remapped, at the start and after growth, until each disk is within 5 "
        "groups of its share, or as near as in an imported map, where the rule allows it; default true. Source: Ceph, "
        "whose balancer is on since version 15, and upmap_max_deviation.",
    )
    attempts: int = Field(
        default=1000,
        ge=1,
        le=100_000,
        description="Attempts for each replica or piece, after which it has no disk (count); default 1000, so that "
        "hardly a group is incomplete. Source: Ceph, set_choose_tries, which operators raise from 50 or 100 for that.",
    )
    map: str | None = Field(
        default=None,
        min_length=1,
        description="File with the map of a real cluster (no unit); default none. A .json file is written by `feitian "
        "import ceph`, and has the tree, rules, pools and upmaps. Any other is a CSV file of groups, which replaces "
        "groups and balancer. Its columns: group (a name), disks (as in r0/m1/d0 r2/m0/d1, the primary first), and "
        "optionally objects (the group's part of the dataset), out and in. Rows without out and in come first, and give "
        "the start. Other rows give a group's disks once the disks or machines in `out` are out and those in `in` have "
        "joined, with - for a piece without a disk; unchanged groups may be left out. Hashing decides what is not "
        "listed. Source: `ceph pg dump`, and `osdmaptool --test-map-pgs-dump` for changes.",
        examples=["cluster.crush.json", "groups.csv"],
    )

    _imported: ImportedPools | None = PrivateAttr(default=None)

    def with_imported_pools(self, imported: ImportedPools) -> CrushPlacement:
        """Return a copy that uses the map of a real cluster."""
        policy = self.model_copy(update={"groups": self.groups or imported.file.pools[0].groups}, deep=True)
        policy._imported = imported
        return policy

    def create_cluster_map(self, view: ClusterView, shape: Shape) -> ClusterMap:
        """Return the imported or generated map. Raises ScenarioError if no rule can express a stated spread."""
        if self._imported is None:
            return CrushClusterMap(view, shape, self.attempts)
        return ImportedMap(view, shape, self.attempts, self._imported)

    def follow(self, previous: HashedGroupsPlacement, successors: Ints) -> Servers | None:
        """See :meth:`.HashedGroupsPlacement.follow`. Another map file has ids and upmaps of its own."""
        has_same_map = isinstance(previous, CrushPlacement) and previous.map == self.map
        return super().follow(previous, successors) if has_same_map else None

    @property
    def backfills(self) -> bool:
        """True: a placement group is the unit of repair."""
        return True
