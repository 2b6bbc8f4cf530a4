"""Estimate of the loads that call services: how many operations, and the wall time of each."""

from __future__ import annotations

from typing import Any

from feitian_sim.hardware import ClusterConfig
from feitian_sim.kernel import SECOND

# Wall seconds per piece, measured on the same core as those of `estimate`.
_PER_READ_S = 55e-6
_PER_FRESH_S = 120e-6
_PER_WRITE_S = 110e-6
_PER_WRITE_AND_SERVER_S = 45e-6
_PER_CALL_S = 45e-6
_PER_QUERY_S = 0.1
_PER_LOCK_S = 2.5e-3
_PER_ATTEMPT_S = 0.7e-3
# A page through its router, and each step that uses another service.
_PER_PAGE_S = 0.3e-3
_PER_PAGE_STEP_S = 0.45e-3
# Simulated seconds that an operation takes at least, when nothing queues.
_READ_S = 150e-6
_CALL_S = 150e-6
_QUERY_S = 5.0
_COUNTED = 30e-6


def active_s(load: Any, duration_s: float) -> float:
    """The simulated seconds for which a load runs; clients that begin one after the other count with their mean."""
    stop = getattr(load, "stop", None)
    until_s = duration_s if stop is None else min(duration_s, stop / SECOND)
    return float(max(0.0, until_s - (load.start + getattr(load, "ramp", 0) / 2) / SECOND))


def service_operations(load: Any, scenario: Any, duration_s: float) -> tuple[float, float]:
    """Operations of a load in one run, and the wall seconds that each takes."""
    if load.kind in ("nuwa-history", "file-history"):
        count = load.clients * load.operations if load.script is None else len(load.script)
        return count, _PER_WRITE_S + scenario.coordination.servers * _PER_WRITE_AND_SERVER_S
    span_s = active_s(load, duration_s)
    match load.kind:
        case "nuwa":
            return _nuwa(load, scenario, span_s)
        case "lock":
            cycle_s = load.hold.expected() / SECOND + _think_s(load)
            busy = min(load.clients, load.locks * (1 + _think_s(load) * SECOND / load.hold.expected()))
            touches = load.hold.expected() / load.touch_every
            return busy * span_s / cycle_s, _PER_LOCK_S + touches * _PER_CALL_S
        case "log-history":
            # An append is a call to each replica.
            return load.logs * load.outstanding * span_s / (_CALL_S + _think_s(load)), 5 * _PER_CALL_S
        case "online":
            return _calls(load, scenario, span_s), 5 * _PER_CALL_S
        case "rpc":
            return _rpc(load, scenario, span_s)
        case "dashboard-history":
            return load.clients * load.operations, _PER_CALL_S
        case "key-rotation":
            return span_s * SECOND / load.every, _PER_ATTEMPT_S
        case "web":
            return _web(load, scenario, span_s)
        case "odps-queries":
            asked = _calls(load, scenario, span_s) if load.arrival is not None else load.clients * span_s / _QUERY_S
            return (asked if load.limit is None else min(asked, load.limit)), _PER_QUERY_S
        case "attack":
            return load.arrival.rate * span_s, _PER_ATTEMPT_S
    return _calls(load, scenario, span_s), _PER_CALL_S


def _calls(load: Any, scenario: Any, span_s: float) -> float:
    """Operations of a load of a kind that is not known here, as if each were one call."""
    if getattr(load, "arrival", None) is not None:
        return float(load.arrival.rate * span_s)
    clients = load.client_count(scenario.cluster.server_count) if hasattr(load, "client_count") else 1
    return float(clients * span_s / (_CALL_S + _think_s(load)))


def _web(load: Any, scenario: Any, span_s: float) -> tuple[float, float]:
    application = next(one for one in scenario.ace.applications if one.name == load.application)
    weights = load.pages or dict.fromkeys(application.pages, 1.0)
    pages = application.pages_of(application.versions[0].version)
    steps = {name: sum([step.kind != "compute" for step in page.steps]) for name, page in pages.items()}
    mean = sum([weight * steps.get(name, 0) for name, weight in weights.items()]) / sum(weights.values())
    crowds_s = sum([(crowd.factor - 1) * (crowd.rise + crowd.lasts) / SECOND for crowd in load.crowds])
    return load.arrival.rate * (span_s + crowds_s), _PER_PAGE_S + mean * _PER_PAGE_STEP_S


def _nuwa(load: Any, scenario: Any, span_s: float) -> tuple[float, float]:
    ratios = load.ratios
    total = ratios.get + ratios.fresh + ratios.put + ratios.create
    writes = (ratios.put + ratios.create) / total
    servers = scenario.coordination.servers
    each_s = (
        ratios.get / total * _PER_READ_S
        + ratios.fresh / total * _PER_FRESH_S
        + writes * (_PER_WRITE_S + servers * _PER_WRITE_AND_SERVER_S)
    )
    if load.arrival is not None:
        count = load.arrival.rate * span_s
    else:
        disk_s = _sync_s(scenario.cluster) if writes else 0.0
        workers = load.client_count(scenario.cluster.server_count) * load.outstanding
        least_s = _READ_S + writes * disk_s + _think_s(load)
        # No server takes in messages faster than its proxy's one thread.
        most_per_s = servers * SECOND / scenario.kuafu.cpu_per_message / (1 + writes * 2 * servers)
        count = min(workers / least_s, most_per_s) * span_s
    return (count if load.limit is None else min(count, load.limit)), each_s


def _sync_s(cluster: ClusterConfig) -> float:
    """The shortest sync of any disk; logs are on one disk of each server's machine."""
    disks = [group.config for kind in cluster.kinds for group in kind.machine.disk_groups]
    return min((disk.sync_latency for disk in disks), default=0) / SECOND


def _rpc(load: Any, scenario: Any, span_s: float) -> tuple[float, float]:
    machines = scenario.cluster.server_count
    callers = load.callers.per_machine * (len(load.callers.machines) if load.callers.machines else machines)
    if load.counted_above is not None and machines > load.counted_above:
        return callers * load.fanout, _COUNTED
    if load.arrival is not None:
        return load.arrival.rate * span_s, _PER_CALL_S
    servers = load.servers.per_machine * (len(load.servers.machines) if load.servers.machines else machines)
    count = callers * load.outstanding * span_s / (_CALL_S + _think_s(load))
    if load.service is not None:
        count = min(count, servers * span_s * SECOND / load.service.expected())
    return count, _PER_CALL_S


def _think_s(load: Any) -> float:
    think = getattr(load, "think", None)
    return think.expected() / SECOND if think is not None else 0.0
