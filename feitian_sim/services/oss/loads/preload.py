"""Preloading of the objects that loads read.

Pangu places its preloaded files when it is built, before the services and loads that own them. So the objects, their
index rows and the sizes of all their files are worked out first, and passed to the builders of the three cells.
"""

from collections.abc import Mapping
from typing import Any

import numpy as np

from feitian_sim.pangu.master.namespace import format_dataset_path
from feitian_sim.pangu.wiring import PanguCell
from feitian_sim.runtime.cell_context import CellContext
from feitian_sim.services.oss.loads.config import ObjectsLoad, ObjectTraceLoad
from feitian_sim.services.oss.loads.index_splits import split_index
from feitian_sim.services.oss.loads.objects import build_initial_buckets, open_source
from feitian_sim.services.oss.preload import PreloadedObjects
from feitian_sim.services.ots.wiring import list_bounds
from feitian_sim.workloads.paced_config import Load


def preload_options(
    context: CellContext, configs: Mapping[str, Any], loads: Mapping[str, Load]
) -> dict[str, dict[str, Any]]:
    """Return the options that preload the loads' objects into Pangu, OTS and OSS; see ``Subsystem.preload``.

    The result is empty if no load has objects. Raises ScenarioError for unusable input files.
    """
    object_loads = {name: load for name, load in loads.items() if isinstance(load, ObjectsLoad | ObjectTraceLoad)}
    if not object_loads:
        return {}

    def format_file_path(number: int) -> str:
        # Before Pangu is built only the length of a path is used, for the size of a row. All paths are equally long.
        pangu = context.find(PanguCell)
        return format_dataset_path(number) if pangu is None else pangu.service_file(number)

    sources = {name: open_source(load, context) for name, load in object_loads.items()}
    buckets = [
        bucket
        for name, load in object_loads.items()
        for bucket in build_initial_buckets(load, name, sources[name], context)
    ]
    objects = PreloadedObjects(configs["oss"], buckets, format_file_path)
    tables = objects.build_tables()
    splits = split_index(context.sim, sources, objects, configs["oss"], configs["ots"])
    bounds = list_bounds(splits)
    index_sizes = [
        size for table in tables for size in table.compute_file_sizes_bytes(configs["ots"].storage.block, bounds)
    ]
    index_files = enumerate(index_sizes, start=len(objects.file_sizes_bytes))
    return {
        "pangu": {"service_files": np.concatenate([objects.file_sizes_bytes, np.array(index_sizes, dtype=np.int64)])},
        "ots": {"service_tables": tables, "service_files": list(index_files), "service_splits": splits},
        "oss": {"preloaded": objects},
    }
