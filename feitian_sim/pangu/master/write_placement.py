"""Chooses the servers of new replicas and stripes, and fewer of them if ``pangu.min_pieces`` allows it."""

from collections.abc import Sequence
from typing import Any, NamedTuple

from feitian_sim.kernel import Stream
from feitian_sim.pangu.placement import PlacementPolicy
from feitian_sim.pangu.placement.cluster_view import ClusterView
from feitian_sim.pangu.placement.policy import PlacementImpossible, distinct, place_checked


class WriteGroup(NamedTuple):
    """The placement group of a write, and its disks, of which those that it leaves out come last."""

    number: int
    disks: tuple[int, ...]
    #: The index of the primary among them.
    primary_piece: int
    #: When the first of their servers is out; None if it leaves none out.
    out_ns: int | None
    #: Whether the group is yet to leave one of these disks.
    is_misplaced: bool


class Placement(NamedTuple):
    """The servers of a write, those that it avoids, and its placement group if the master has drawn that."""

    servers: tuple[int, ...]
    avoided: tuple[int, ...]
    group: WriteGroup | None = None


def place_at_least(
    policy: PlacementPolicy, view: ClusterView, width: int, minimum: int, stream: Stream, **requested: Any
) -> tuple[int, ...]:
    """Choose as many legal servers as possible, from ``minimum`` to ``width``. Raises PlacementImpossible.

    A policy may crowd replicas while failure domains are down. That is accepted only if too few legal servers are left.
    """
    if minimum >= width:
        return place_checked(policy, view, width, stream, **requested)
    crowded: tuple[int, ...] = ()
    for count in range(width, minimum - 1, -1):
        try:
            servers = place_checked(policy, view, count, stream, **requested)
        except PlacementImpossible:
            if count == minimum and not crowded:
                raise
            continue
        if policy.rule is None or policy.satisfied(view, servers):
            return servers
        crowded = crowded or servers
    return crowded


def find_replacement(
    policy: PlacementPolicy, view: ClusterView, existing: Sequence[int], stream: Stream, **requested: Any
) -> int | None:
    """Return a legal server for one more piece beside those on ``existing``; None if there is none."""
    try:
        (server,) = place_checked(policy, view, 1, stream, existing=existing, **requested)
    except PlacementImpossible:
        return None
    if policy.rule is None and not policy.satisfied(view, existing):
        # The cluster is too small for the policy's own rule, for example in its power domains.
        return server if distinct(view, (*existing, server), view.rack) else None
    return server if policy.satisfied(view, (*existing, server)) else None
