"""The base class of policies that restrict the choices of another."""

from collections.abc import Sequence

from pydantic import PrivateAttr

from feitian_sim.kernel import Stream
from feitian_sim.pangu.placement.cluster_view import ClusterView
from feitian_sim.pangu.placement.group_map import GroupMap
from feitian_sim.pangu.placement.policy import PlacementPolicy, Servers


class PlacementWrapper(PlacementPolicy):
    """Has the prepared state and the placement groups of an inner policy."""

    _inner: PlacementPolicy = PrivateAttr()

    @property
    def inner(self) -> PlacementPolicy:
        """The policy whose choices are restricted."""
        return self._inner

    def with_inner(self, inner: PlacementPolicy) -> PlacementWrapper:
        """Return a copy that restricts ``inner`` instead."""
        wrapper = self.model_copy()
        wrapper._inner = inner
        return wrapper

    @property
    def has_fixed_groups(self) -> bool:  # type: ignore[override]
        """Whether the inner policy has fixed groups."""
        return self._inner.has_fixed_groups

    @property
    def backfills(self) -> bool:
        """Whether the inner policy backfills."""
        return self._inner.backfills

    @property
    def repairs_in_rack(self) -> bool:
        """Whether the inner policy repairs within a rack."""
        return self._inner.repairs_in_rack

    def create_group_map(self) -> GroupMap | None:
        """Delegates to the inner policy."""
        return self._inner.create_group_map()

    def prepare(self, view: ClusterView, replicas: int, stream: Stream) -> None:
        """Delegates to the inner policy."""
        self._inner.prepare(view, replicas, stream)

    def add_servers(self, view: ClusterView, servers: Sequence[int], stream: Stream) -> None:
        """Delegates to the inner policy."""
        self._inner.add_servers(view, servers, stream)

    def deal_to_listed_groups(self, first: int, count: int) -> Servers | None:
        """Delegates to the inner policy."""
        return self._inner.deal_to_listed_groups(first, count)

    def group_disks(self, view: ClusterView, rows: Servers, first: int = 0) -> Servers | None:
        """Delegates to the inner policy."""
        return self._inner.group_disks(view, rows, first)

    def disk_groups(self, view: ClusterView) -> Servers | None:
        """Delegates to the inner policy."""
        return self._inner.disk_groups(view)
