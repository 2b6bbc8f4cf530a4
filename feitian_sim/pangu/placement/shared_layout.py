"""Gives a user's subclass the initial layout of its built-in parent, if it places the dataset in the same way.

The parent's bulk method uses its random numbers in another order than ``place`` does. A subclass that changes only
repairs, for example, would otherwise start from another layout, and be compared with its parent on other lost chunks.
"""

from collections.abc import Iterator
from copy import deepcopy

import numpy as np

from feitian_sim.kernel import Stream
from feitian_sim.pangu.placement.cluster_view import ClusterView
from feitian_sim.pangu.placement.policy import (
    Ints,
    PlacementImpossible,
    PlacementPolicy,
    find_built_in_class,
    place_checked,
)
from feitian_sim.pangu.placement.wrapper import PlacementWrapper


def choose_dataset_policy(
    policy: PlacementPolicy, view: ClusterView, width: int, stream: Stream, sizes: Ints
) -> PlacementPolicy:
    """Return the built-in parent of a prepared ``policy`` if both choose the same servers for every chunk, else itself.

    ``sizes`` is int64[chunks], in bytes. The comparison ends at the first difference, and changes no argument.
    """
    parent = _create_parent(policy, has_rule=policy.rule is not None)
    if parent is None:
        return policy
    own_rows = _place_singly(policy, view, width, stream, sizes)
    parent_rows = _place_singly(parent, view, width, stream, sizes)
    try:
        is_alike = all(own == inherited for own, inherited in zip(own_rows, parent_rows, strict=True))
    except PlacementImpossible:
        return policy
    return parent if is_alike else policy


def _create_parent(policy: PlacementPolicy, *, has_rule: bool) -> PlacementPolicy | None:
    """Return the built-in parent with the options and state of ``policy``; None if it could not stand in for it."""
    if isinstance(policy, PlacementWrapper):
        inner = _create_parent(policy.inner, has_rule=has_rule)
        return None if inner is None else policy.with_inner(inner)
    own_class = type(policy)
    parent_class = find_built_in_class(policy)
    if policy.overridden.isdisjoint(("place", "next_server", "chooser")):
        return None
    if parent_class.place_many is PlacementPolicy.place_many or ("place_many" in policy.overridden and not has_rule):
        return None
    if own_class.__private_attributes__.keys() != parent_class.__private_attributes__.keys():
        # A subclass with its own state may record its choices, so these must be the real ones.
        return None
    parent = parent_class.model_construct(**dict(policy))
    parent.__pydantic_private__ = policy.__pydantic_private__
    return parent


def _place_singly(
    policy: PlacementPolicy, view: ClusterView, width: int, stream: Stream, sizes: Ints
) -> Iterator[list[int]]:
    view = view.copy()
    stream = deepcopy(stream)
    for size_bytes in sizes:
        servers = list(place_checked(policy, view, width, stream, size_bytes=int(size_bytes)))
        np.add.at(view.used_bytes, servers, size_bytes)
        yield servers
