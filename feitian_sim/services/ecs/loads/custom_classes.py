"""Finds the user-defined classes that ECS loads refer to; see ``LoadKind.classes``."""

from collections.abc import Iterator

from feitian_sim.fuxi.job.program import is_reference
from feitian_sim.runtime.custom_classes import Named, split_reference
from feitian_sim.runtime.lint import KeyPath
from feitian_sim.services.ecs.loads.packing_config import PackingLoad
lazy from feitian_sim.services.ecs.placement import HostPolicy


def list_packing_classes(path: KeyPath, load: PackingLoad, *_: object) -> Iterator[Named]:
    """Yield the host policy of a packing load, if it is a user-defined class."""
    reference, options = split_reference(load.policy)
    if is_reference(reference):
        top = (*path, "policy")
        yield Named(top, reference, options, HostPolicy, ("choose",), (*top, "kind") if options else top)
