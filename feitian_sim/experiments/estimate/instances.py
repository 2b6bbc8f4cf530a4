"""Estimate of the loads of instances: how many, and the wall time of each."""

from __future__ import annotations

from typing import Any

from feitian_sim.experiments.estimate.services import active_s
from feitian_sim.kernel import SECOND, ScenarioError
from feitian_sim.kernel.data_files import find_data_file
from feitian_sim.scenario.load import Loaded
from feitian_sim.workloads.traces import Selection, read_requests

INSTANCE_LOADS = ("ecs-instances", "ecs-trace", "instance-packing")

# Wall seconds per instance that is made and deleted, and per decision alone, as those of `estimate`.
_PER_INSTANCE_S = 3.3e-3
_PER_DECISION_S = 0.5e-3


def instance_operations(load: Any, loaded: Loaded, duration_s: float) -> tuple[float, float]:
    """Instances of a load in one run, and the wall seconds that each takes."""
    if load.kind == "ecs-instances":
        span_s = active_s(load, duration_s)
        if load.arrival is not None:
            count = load.arrival.rate * span_s
        else:
            clients = load.client_count(loaded.scenario.cluster.server_count)
            count = clients * max(1.0, span_s * SECOND / load.lifetime.expected())
        return (count if load.limit is None else min(count, load.limit)), _PER_INSTANCE_S
    is_packing = load.kind == "instance-packing"
    chosen = Selection() if is_packing else Selection(load.window_start, sample=load.sample, limit=load.limit)
    try:
        path = find_data_file(load.file, loaded.base_dir, loaded.data_dirs)
        requests = read_requests(load.format, path, chosen, keep_going=True).requests
    except ScenarioError:
        # The run will say so.
        return 0.0, _PER_INSTANCE_S
    if is_packing:
        return len(requests) * (load.ask or 1.0), _PER_DECISION_S
    last_ns = active_s(load, duration_s) * SECOND / load.time_scale
    return float(sum([request.arrive_ns < last_ns for request in requests])), _PER_INSTANCE_S
