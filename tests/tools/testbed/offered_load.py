"""Draws the requests of a scenario's open load as its first run does, so that the real clients can send the same.

On Ceph, each read also goes to the same placement group. The places of written objects and of HDFS's blocks differ, and
the requests of a ``join`` are early by the time that its OSDs take to boot. The prediction is one run of each model, or
the mean of two runs without an open workload.
"""

from functools import partial
from pathlib import Path

import numpy as np

from feitian_sim.kernel import SECOND
from feitian_sim.pangu.config.listed_groups import read_listed_groups
from feitian_sim.pangu.loads.config import ReadLoad, WriteLoad
from feitian_sim.pangu.loads.operations import Operations, compute_read_range
from feitian_sim.scenario import build, load
from feitian_sim.workloads.arrival import Arrivals
from feitian_sim.workloads.popularity import Chooser
from tests.tools.testbed.experiment import GROUP_MAP, Experiment
from tests.tools.testbed.system import OfferedRequest


def draw_requests(scenario_file: Path, experiment: Experiment) -> list[OfferedRequest]:
    """Return the requests of the whole duration, since a real repair may outlast the simulated one."""
    loaded = load(scenario_file, ["pangu.model=explicit"])
    (config,) = loaded.scenario.load
    assert isinstance(config, ReadLoad | WriteLoad)
    assert config.arrival is not None
    streams = partial(build(loaded, 0).sim.stream, f"load.{experiment.load}", "arrivals")
    arrivals = Arrivals(config.arrival, start_ns=0, stream=streams("arrival"))
    operations = Operations(config, streams)

    objects = np.arange(experiment.objects)
    if (group_map := scenario_file.with_name(GROUP_MAP)).exists():
        groups = read_listed_groups(group_map, loaded.scenario.cluster, experiment.width).deal(objects)
        # The position of each simulated file among all files in order of their groups.
        objects = np.argsort(np.argsort(groups, kind="stable"))

    requests = []
    while (start_ns := arrivals.advance_to_next_ns(experiment.duration_s * SECOND)) is not None:
        planned = operations.draw_next()
        number = 0
        if isinstance(config, ReadLoad):
            number = int(objects[Chooser(config.popularity).position(planned.file_uniform, experiment.objects)])
        offset_bytes, _ = compute_read_range(planned, experiment.object_bytes)
        requests.append(OfferedRequest(start_s=start_ns / SECOND, object_number=number, offset_bytes=offset_bytes))
    return requests
