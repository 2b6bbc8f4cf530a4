"""Counts the replicas that are repaired after the faults of a scenario, without simulating it."""

from typing import Any, NamedTuple

from feitian_sim.faults.cluster_names import Places, build_places, parse_machine, parse_rack
from feitian_sim.faults.fault import Target
from feitian_sim.faults.targets import list_candidates, select
from feitian_sim.hardware import ClusterConfig
from feitian_sim.kernel import SECOND, Simulation, Stream
from feitian_sim.pangu.config.throttle import Throttle
from feitian_sim.pangu.lint.rules import estimate_chunk_count
from feitian_sim.scenario.model import Scenario
from feitian_sim.scenario.roles import assign_roles

_CHUNK_SERVER = "pangu.chunkserver"
#: Injections of a failure trace.
_ROWS = 10
#: Orders of magnitude in the explicit model, in CPU seconds: to place a replica, and to repair one.
PER_PLACEMENT_S, PER_REPAIR_S = 0.3e-6, 0.6e-3


class Repairs(NamedTuple):
    """The repairs that one fault causes, spread evenly over an interval of simulated seconds."""

    start_s: float
    end_s: float
    replicas: float

    def estimate_repaired_by(self, time_s: float) -> float:
        """The number of replicas that are repaired by this time."""
        return self.replicas * min(1.0, max(0.0, time_s - self.start_s) / max(self.end_s - self.start_s, 1e-9))


def count_dataset_pieces(scenario: Scenario) -> int:
    """Return the number of replicas or erasure-coded fragments in the dataset."""
    pangu = scenario.pangu
    return pangu.scheme.count_groups(estimate_chunk_count(pangu)) * pangu.scheme.width if pangu else 0


def estimate_repairs(scenario: Scenario) -> list[Repairs]:
    """Estimate the repairs after each fault in the non-batched model, assuming repair runs at full capacity."""
    replicas = count_dataset_pieces(scenario)
    if scenario.pangu is None or scenario.pangu.dataset is None or not replicas or not scenario.faults:
        return []
    chunk_bytes = scenario.pangu.dataset.bytes / estimate_chunk_count(scenario.pangu)
    sim, where = Simulation(scenario.seed), build_places(scenario.cluster, assign_roles(scenario))
    repairs: list[Repairs] = []
    for number, fault in enumerate(scenario.faults):
        lost = replicas * _estimate_lost_share(fault, scenario, where, sim.stream("estimate", str(number)))
        if lost > 0:
            repairs.append(Repairs(*_estimate_repair_span(fault, scenario, lost, chunk_bytes)))
    return repairs


def _estimate_repair_span(fault: Any, scenario: Any, lost: float, chunk_bytes: float) -> tuple[float, float, float]:
    """Return the start and end time of a fault's repairs, and the number completed before the run ends."""
    duration_s = scenario.duration / SECOND
    if fault.at is None:
        return 0.0, duration_s, lost
    repair = scenario.pangu.repair
    throttle = Throttle.for_cluster(repair, scenario.cluster)
    slots = throttle.count_copies(scenario.pangu.scheme.data_count)
    dispatch_ns = repair.compute_dispatch_ns(round(chunk_bytes), scenario.pangu.scheme.data_count)
    per_s = slots / (chunk_bytes * 8 / throttle.mean_rate_bps + dispatch_ns / SECOND)
    start_s = (fault.at + scenario.pangu.heartbeat.timeout) / SECOND
    repaired = max(0.0, min(lost, per_s * (duration_s - start_s)))
    return start_s, start_s + repaired / per_s, repaired


def _estimate_lost_share(fault: Any, scenario: Any, where: Places, stream: Stream) -> float:
    """Return the fraction of all replicas that a fault forces to be re-copied, summed over its occurrences."""
    duration = getattr(fault, "duration", None)
    if not fault.traits.loses_replicas or (
        duration is not None and duration.compute_mean() <= scenario.pangu.heartbeat.timeout
    ):
        return 0.0
    if fault.unit == "role" and _CHUNK_SERVER not in (fault.target.role, fault.target.leader, fault.target.follower):
        return 0.0
    names = select(fault.target, list_candidates(fault.target or Target(), fault.unit, where), stream)
    share = float(sum_capacity_bytes(names, fault.unit, scenario.cluster) / max(scenario.cluster.capacity_bytes, 1))
    if fault.at is not None:
        return min(1.0, share)
    if fault.trigger == "trace":
        # Each row hits one target. How many there are is not known without reading it.
        return _ROWS * share / max(1, len(names))
    return share * estimate_injections(fault, scenario.duration / SECOND)


def sum_capacity_bytes(names: tuple[str, ...], unit: str, cluster: ClusterConfig) -> float:
    """The disk space of these racks, machines or disks."""
    servers = {name: kind.machine for name, kind in cluster.inventory.list_servers()}
    if unit == "disk":
        machines = [servers[parse_machine(name)] for name in names]
        return sum(machine.capacity_bytes / machine.disk_count for machine in machines)
    if unit == "rack":
        racks = dict.fromkeys(names)
        return sum(machine.capacity_bytes for name, machine in servers.items() if parse_rack(name) in racks)
    return sum(servers[name].capacity_bytes for name in names if name in servers)


def estimate_injections(fault: Any, duration_s: float) -> float:
    """Return how often a recurring fault is expected to hit one target in ``duration_s``."""
    if fault.when is not None:
        return float(fault.when.times or 1)
    if fault.every is not None:
        return duration_s / float(fault.every / SECOND)
    if fault.rate is not None:
        return float(fault.rate) * duration_s
    return duration_s / max(float(fault.distribution.compute_mean()) / SECOND, 1.0)
