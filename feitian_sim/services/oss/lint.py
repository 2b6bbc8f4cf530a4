"""Check of loads of objects: their buckets can have these names, and the disks hold what is there before."""

from __future__ import annotations

from collections.abc import Iterator

from feitian_sim.kernel.units import rounded_size
from feitian_sim.runtime.lint import KeyPath, Problem
from feitian_sim.scenario.partial_scenario import Draft
from feitian_sim.services.oss.errors import OssError
from feitian_sim.services.oss.loads.config import ObjectsLoad, ObjectTraceLoad
from feitian_sim.services.oss.names import check_bucket_name

#: Each preloaded object or part takes up to 100 bytes of memory.
_MAX_PARTS = 100_000_000


def objects_are_possible(draft: Draft) -> Iterator[Problem]:
    """The objects that are preloaded for loads are possible."""
    pangu, cluster = draft.scenario.pangu, draft.scenario.cluster
    if pangu is None or not draft.sound(("pangu", "replicas"), ("cluster",)):
        return
    for path, load in draft.items("load"):
        if not isinstance(load, ObjectsLoad | ObjectTraceLoad):
            continue
        if load.name:
            try:
                check_bucket_name(f"{load.name}-0")
            except OssError as error:
                yield draft.problem((*path, "name"), f"the buckets of the load are named after it; {error.text}")
        if isinstance(load, ObjectsLoad) and load.file is None:
            whole_bytes = int(load.buckets * load.objects * load.size.expected())
            needed, there = whole_bytes * pangu.replicas, cluster.capacity_bytes
            if needed > there:
                yield draft.problem(
                    (*path, "size"),
                    f"the load's objects are larger than the cluster: {rounded_size(whole_bytes)} in {pangu.replicas} "
                    f"replicas need {rounded_size(needed)}, the disks hold {rounded_size(there)}",
                )
            elif (oss := draft.scenario.oss) is not None and draft.sound(("oss",)):
                parts = max(load.buckets * load.objects, whole_bytes // oss.client.part)
                if parts > _MAX_PARTS:
                    yield draft.problem(
                        (*path, "objects"),
                        f"the load has {parts:,} objects or parts of objects, and at most {_MAX_PARTS:,} can be "
                        "preloaded: use fewer objects, or a larger oss.client.part",
                    )


def initial_data_fits(draft: Draft) -> Iterator[Problem]:
    """The disks hold the dataset, the objects of loads and the images together; other checks take each alone."""
    scenario, pangu = draft.scenario, draft.scenario.pangu
    if pangu is None or not draft.sound(("pangu",), ("cluster",), ("ecs",)):
        return
    capacity_bytes = scenario.cluster.capacity_bytes
    sizes: list[tuple[KeyPath, int]] = [
        ((*path, "size"), int(load.buckets * load.objects * load.size.expected()) * pangu.replicas)
        for path, load in draft.items("load")
        if isinstance(load, ObjectsLoad) and load.file is None
    ]
    stored_bytes = pangu.dataset.bytes * pangu.scheme.width // pangu.scheme.data_count if pangu.dataset else 0
    if max((stored_bytes, *(size for _, size in sizes))) > capacity_bytes:
        return
    images = scenario.ecs.images if scenario.ecs is not None else {}
    sizes += [(("ecs", "images", name, "size"), image.size * pangu.replicas) for name, image in images.items()]
    for path, size_bytes in sizes:
        stored_bytes += size_bytes
        if stored_bytes > capacity_bytes:
            yield draft.problem(
                path,
                f"pangu.dataset, the objects of loads and ecs.images need at least {rounded_size(stored_bytes)} with "
                f"their replicas, and the disks hold {rounded_size(capacity_bytes)}: add disks, or store less",
            )
            return
