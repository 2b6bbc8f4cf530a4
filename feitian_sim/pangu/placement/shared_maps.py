"""Lets the layouts and surveys of one design use the same cluster maps, which take seconds on a large cluster."""

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from hashlib import sha256

from feitian_sim.pangu.placement.cluster_map import ClusterMap, Shape
from feitian_sim.pangu.placement.cluster_view import ClusterView

_maps: ContextVar[dict[str, ClusterMap]] = ContextVar("shared_cluster_maps")


@contextmanager
def share_maps(maps: dict[str, ClusterMap]) -> Iterator[None]:
    """In the block, take cluster maps from ``maps``, and add new ones to it. All must be of one scenario's cluster."""
    token = _maps.set(maps)
    try:
        yield
    finally:
        _maps.reset(token)


def get_shared_maps() -> dict[str, ClusterMap]:
    """Return the maps of the enclosing :func:`share_maps`; a new, empty mapping without one."""
    return _maps.get({})


def find_map(
    create: Callable[[ClusterView, Shape], ClusterMap], view: ClusterView, shape: Shape, options: str
) -> ClusterMap:
    """Return ``create(view, shape)``, or an equal map that is shared. ``options``: those of the policy, as text."""
    maps = _maps.get(None)
    # A user's method may depend on anything.
    if maps is None or not create.__module__.startswith("feitian_sim."):
        return create(view, shape)
    key = sha256(repr((create.__qualname__, shape, options)).encode())
    disks = view.disk_list
    for array in (view.zone, view.rack, view.power_domain, view.capacity_bytes, view.joins_later, disks.server):
        key.update(array.tobytes())
    key.update(disks.capacity_bytes.tobytes() + view.is_added.tobytes())
    key.update(b"" if disks.initial_bytes is None else disks.initial_bytes.tobytes())
    if key.hexdigest() not in maps:
        maps[key.hexdigest()] = create(view, shape)
    return maps[key.hexdigest()]
