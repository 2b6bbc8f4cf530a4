"""Preloading of the objects that loads read.

Pangu places its preloaded files when it is built, before the services and loads that own them. So the objects, their
index rows and the sizes of all their files are worked out first, and passed to the builders of the three cells.
"""

from __future__ import annotations

from typing import Any

import numpy as np

from feitian_sim.pangu.master.namespace import dataset_path
from feitian_sim.pangu.master.server import MASTER_ROLE
from feitian_sim.pangu.wiring import PanguCell
from feitian_sim.runtime.cell_context import CellContext
from feitian_sim.scenario.lint.loads import load_names
from feitian_sim.scenario.model import Scenario
from feitian_sim.scenario.roles import bare_machines, roles
from feitian_sim.services.oss.loads.config import ObjectsLoad, ObjectTraceLoad


def preload_options(scenario: Scenario, context: CellContext) -> dict[str, dict[str, Any]]:
    """Keyword arguments for the builders of cells, by subsystem. Raises ScenarioError for unusable input files.

    Empty if no load has objects, or if Pangu is yet to be installed: the loads then write their objects.
    """
    named = zip(scenario.load, load_names(scenario.load), strict=True)
    loads = [(load, name) for load, name in named if isinstance(load, ObjectsLoad | ObjectTraceLoad)]
    if not loads or scenario.oss is None or scenario.ots is None:
        return {}
    bare = dict.fromkeys(bare_machines(scenario))
    if all(name in bare for name in roles(scenario)[MASTER_ROLE]):
        return {}
    # Imported here, as the builders are: most scenarios have no object store.
    from feitian_sim.services.oss.loads.objects import initial_buckets
    from feitian_sim.services.oss.preload import PreloadedObjects

    def path(number: int) -> str:
        # Before Pangu is built only the length of a path is used, for the size of a row. All paths are equally long.
        pangu = context.find(PanguCell)
        return dataset_path(number) if pangu is None else pangu.service_file(number)

    buckets = [bucket for load, name in loads for bucket in initial_buckets(load, name, context)]
    objects = PreloadedObjects(scenario.oss, buckets, path)
    tables = objects.tables()
    index_sizes = [size for table in tables for size in table.file_sizes_bytes(scenario.ots.storage.block)]
    index_files = enumerate(index_sizes, start=len(objects.file_sizes_bytes))
    return {
        "pangu": {"service_files": np.concatenate([objects.file_sizes_bytes, np.array(index_sizes, dtype=np.int64)])},
        "ots": {"service_tables": tables, "service_files": list(index_files)},
        "oss": {"preloaded": objects},
    }
