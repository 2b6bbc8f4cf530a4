"""Pieces of the work of a run: samples, loads, repairs after faults, moves by operations, rollouts.

How much there is of each, and when, follows from the numbers of the scenario. The costs here are *known costs*: they
were measured once, on one core. :mod:`.extrapolation` replaces them by what a pilot run has measured.
"""

from __future__ import annotations

from dataclasses import dataclass
from math import inf
from typing import Any

from feitian_sim.experiments.estimate import batched as estimate_batched
from feitian_sim.experiments.estimate.instances import INSTANCE_LOADS, instance_operations
from feitian_sim.experiments.estimate.jobs import JOB_LOADS, job_operations, jobs_end_s, jobs_settle_s
from feitian_sim.experiments.estimate.moves import foreseen_moves
from feitian_sim.experiments.estimate.repairs import foreseen_repairs
from feitian_sim.experiments.estimate.rollouts import foreseen_rollouts
from feitian_sim.experiments.estimate.services import active_s, service_operations
from feitian_sim.hardware import ClusterConfig
from feitian_sim.kernel import SECOND
from feitian_sim.scenario import Loaded
from feitian_sim.scenario.lint.loads import load_names

# Processor seconds of one.
_PER_OPERATION_S = 0.15e-3
_PER_CHUNK_READ_S = 0.3e-3
# With its replicas, and its entry in the master's log.
_PER_WRITE_REQUEST_S = 0.65e-3
_PER_REPAIR_S = 0.6e-3
_PER_BUNDLED_REPAIR_S = 0.2e-3
# With the plan that it comes from, made anew at every interval.
_PER_MOVE_S = 1.3e-3
_PER_FLOW_S = 5e-5
_PER_REQUEST_S = 4e-5
_PER_SAMPLE_S = 0.4e-3
_FILE_LOADS = ("write", "read", "append", "mix")
#: Flows of a trace, whose length is not known without reading it.
_FLOWS = 10_000


@dataclass(frozen=True, slots=True)
class Piece:
    """A part of the work of one run: from when to when (simulated seconds), how many, and what all of it costs.

    ``ramp_s``: so long it grows evenly until it goes at full pace. ``settle_s``: so long after its beginning its
    pace says little about the rest, as that of a job that still starts its workers.
    """

    name: str
    begin_s: float
    end_s: float
    count: float
    cost_s: float
    ramp_s: float = 0.0
    settle_s: float = 0.0

    def done(self, time_s: float) -> float:
        """The cost of what lies before an instant."""
        whole_s = max(self.end_s - self.begin_s, 1e-9)
        ran_s = min(whole_s, max(0.0, time_s - self.begin_s))
        return self.cost_s * self._at_full_pace_s(ran_s) / self._at_full_pace_s(whole_s)

    def _at_full_pace_s(self, ran_s: float) -> float:
        """Time at full pace in which as much is done as in the first ``ran_s``."""
        return ran_s - self.ramp_s / 2 if ran_s > self.ramp_s else ran_s * ran_s / (2 * self.ramp_s or 1.0)


def pieces_of(loaded: Loaded) -> list[Piece]:
    """The pieces of a run: samples first, then one for each load, then the others."""
    scenario = loaded.scenario
    duration_s = scenario.duration / SECOND
    chunks, replicas, chunk_bytes = dataset_of(scenario.pangu)
    mean_bytes = _mean_chunk_bytes(scenario.pangu, chunks, chunk_bytes) or 1.0
    samples = duration_s / (scenario.sampling_ns / SECOND)
    pieces = [Piece("samples", 0.0, duration_s, samples, samples * _PER_SAMPLE_S)]
    if scenario.is_batched:
        return pieces + [Piece(*work) for work in estimate_batched.foreseen_work(scenario)]
    for name, load in zip(load_names(scenario.load), scenario.load, strict=True):
        count, each_s = _operations(load, loaded, duration_s, chunk_bytes)
        span = _span(load, loaded, duration_s, chunk_bytes)
        settle_s = jobs_settle_s(load, scenario)
        pieces.append(Piece(f"load {name}", *span, count, count * each_s, getattr(load, "ramp", 0) / SECOND, settle_s))
    is_bundled = scenario.pangu is not None and scenario.pangu.repair.bundle != "none"
    per_repair_s = _PER_BUNDLED_REPAIR_S if is_bundled else _PER_REPAIR_S
    if scenario.pangu is not None and scenario.pangu.code is not None:
        # Each piece that is read is a transfer, as a clone is.
        per_repair_s = _PER_REPAIR_S * len(scenario.pangu.code.reads(0, 0) or ())
    for kind, begin_s, end_s, repairs in foreseen_repairs(loaded, round(chunks * replicas), mean_bytes):
        pieces.append(Piece(f"repairs after {kind}", begin_s, end_s, repairs, repairs * per_repair_s))
    moves = foreseen_moves(loaded, round(chunks * replicas), mean_bytes)
    pieces += [Piece("moves", begin_s, end_s, moved, moved * _PER_MOVE_S) for begin_s, end_s, moved in moves]
    return pieces + [Piece(*work) for work in foreseen_rollouts(scenario)]


def _span(load: Any, loaded: Loaded, duration_s: float, chunk_bytes: int) -> tuple[float, float]:
    """From when to when a load runs."""
    begin_s, stop_ns, arrival = load.start / SECOND, getattr(load, "stop", None), getattr(load, "arrival", None)
    end_s = duration_s if stop_ns is None else min(duration_s, stop_ns / SECOND)
    if load.kind == "fuxi-jobs":
        return begin_s, min(end_s, begin_s + jobs_end_s(load, loaded.scenario))
    if arrival is not None and getattr(load, "limit", None) is not None:
        end_s = min(end_s, begin_s + load.limit / arrival.rate)
    elif getattr(load, "limit", None) is not None and getattr(load, "clients", None) and not load.kind.endswith("trace"):
        # Clients that wait for their answers reach the limit at the pace that they have without it.
        without = _operations(load.model_copy(update={"limit": None}), loaded, duration_s, chunk_bytes)[0]
        end_s = begin_s + (end_s - begin_s) * min(1.0, load.limit / max(without, 1.0))
    return begin_s, end_s


def _mean_chunk_bytes(pangu: Any, chunks: int, chunk_bytes: int) -> float:
    return float(pangu.dataset.bytes / chunks) if chunks else float(chunk_bytes)


def dataset_of(pangu: Any) -> tuple[int, float, int]:
    """Chunks, replicas or pieces for each, and bytes of a chunk."""
    if pangu is None:
        return 0, 0, 1
    if pangu.dataset is None:
        return 0, pangu.replicas, pangu.chunk_size
    # The last chunk of each file is half full on average.
    files = pangu.dataset.bytes / max(pangu.dataset.file_size.expected(), 1)
    return round(pangu.dataset.bytes / pangu.chunk_size + files / 2), 1 / pangu.scheme.data_share_ratio, pangu.chunk_size


def _operations(load: Any, loaded: Loaded, duration_s: float, chunk_bytes: int) -> tuple[float, float]:
    """Operations of a load in one run, and the processor seconds that each takes."""
    scenario = loaded.scenario
    if load.kind in JOB_LOADS:
        return job_operations(load, loaded, duration_s)
    if load.kind in INSTANCE_LOADS:
        return instance_operations(load, loaded, duration_s)
    if load.kind == "flows":
        return _FLOWS, _PER_FLOW_S
    if load.kind not in _FILE_LOADS and load.kind != "requests":
        return service_operations(load, scenario, duration_s)
    span_s = active_s(load, duration_s)
    if load.kind == "requests":
        count = load.arrival.rate * span_s
        return (count if load.limit is None else min(count, load.limit)), _PER_REQUEST_S
    size_bytes = _mean_bytes(load, chunk_bytes)
    each_s = _PER_OPERATION_S + _requests_s(load, size_bytes, chunk_bytes)
    if load.arrival is not None:
        count = load.arrival.rate * span_s
    else:
        think_s = load.think.expected() / SECOND if load.think is not None else 0.0
        clients = load.client_count(scenario.cluster.server_count)
        count = clients * span_s / (think_s + _simulated_s(load, scenario, size_bytes, chunk_bytes))
    return (count if load.limit is None else min(count, load.limit)), each_s


def _requests_s(load: Any, size_bytes: float, chunk_bytes: int) -> float:
    """Processor seconds for the requests of one operation to chunk servers."""
    reads = max(1.0, size_bytes / chunk_bytes) * _PER_CHUNK_READ_S
    writes = max(1.0, size_bytes / (getattr(load, "write_size", None) or chunk_bytes)) * _PER_WRITE_REQUEST_S
    if load.kind != "mix":
        return reads if load.kind == "read" else writes
    weights = load.ratios.read, load.ratios.write + load.ratios.append
    return float((weights[0] * reads + weights[1] * writes) / sum(weights))


def _simulated_s(load: Any, scenario: Any, size_bytes: float, chunk_bytes: int) -> float:
    """Simulated seconds that an operation takes at least: at the pace of the client's card or of a disk."""
    cluster, request = scenario.cluster, scenario.pangu.request
    requests = max(1.0, size_bytes / (getattr(load, "write_size", None) or chunk_bytes))
    cost_s = (request.read_cost if load.kind == "read" else request.write_cost) / SECOND
    moving_s = size_bytes * 8 / float(min(cluster.client_nic_bps, _disk_bps(cluster)))
    return float(moving_s + requests * cost_s + 0.02)


def _disk_bps(cluster: ClusterConfig) -> float:
    """The mean bandwidth of a disk, in the slower direction; infinity without disks."""
    groups = [(kind.count * group.count, group.config) for kind in cluster.kinds for group in kind.machine.disk_groups]
    total = sum(count * min(disk.read_bandwidth, disk.write_bandwidth) for count, disk in groups)
    return total / cluster.disk_count if cluster.disk_count else inf


def _mean_bytes(load: Any, chunk_bytes: int) -> float:
    for key in ("file_size", "record_size", "read_size"):
        size = getattr(load, key, None)
        if size is not None:
            return float(size.expected())
    return float(chunk_bytes)
