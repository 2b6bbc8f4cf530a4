"""Check of loads of objects: their buckets can have these names, and the disks hold what is there before."""

from __future__ import annotations

from collections.abc import Iterator

from feitian_sim.kernel.units import rounded_size
from feitian_sim.scenario.partial_scenario import Draft
from feitian_sim.scenario.problems import Problem
from feitian_sim.services.oss.errors import OssError
from feitian_sim.services.oss.names import check_bucket_name
from feitian_sim.workloads.object_config import ObjectsLoad, ObjectTraceLoad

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
