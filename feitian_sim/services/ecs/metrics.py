"""Metrics of ECS: rejected requests, outages of instances, host utilisation, and live migrations."""

import math
from collections.abc import Callable, Iterator
from typing import Any

import numpy as np

from feitian_sim.hardware.metrics import JOULES_PER_KWH, measure_energy_kwh
from feitian_sim.kernel.measures.columns import select
from feitian_sim.kernel.measures.diagnostic import Diagnostic, create_degraded
from feitian_sim.kernel.measures.incident import Effect, Period, join_periods
from feitian_sim.kernel.measures.intervals import Interval, measure_lengths, merge_intervals
from feitian_sim.kernel.measures.metric import Floats, Measured, Metric, Tables, compute_ratio, count, lasted, total
from feitian_sim.kernel.measures.request_latency import FAILURES_COUNT, request_latencies
from feitian_sim.kernel.number_format import pluralize
from feitian_sim.runtime.health import diagnose_loss
from feitian_sim.runtime.leaderless import Leadership
from feitian_sim.runtime.measured_run import MeasuredRun
from feitian_sim.runtime.overload_metrics import create_overload_metrics
from feitian_sim.services.ecs.errors import NO_STOCK, QUOTA, THROTTLING, TIMEOUT

_REQUESTED, _SAMPLED, _MIGRATED = "ecs.instance_requested", "ecs.sampled", "ecs.migrated"
_RUNNING, _DOWN, _DELETED = "ecs.instance_running", "ecs.instance_down", "ecs.instance_deleted"
_STOPPED = "ecs.instance_stopped"
_REACHABILITY = "ecs.host_reachability"

# Hosts


def _integrate(tables: Tables, column: str) -> float:
    """Return the time integral of a column of ecs.sampled after the warm-up, treating it as a step function."""
    edges_s = np.append(tables.read_column(_SAMPLED, "time_s"), tables.duration_s)
    return float(np.sum(tables.read_column(_SAMPLED, column) * np.diff(np.maximum(edges_s, tables.warmup_s))))


def _share(part: str, whole: str) -> Callable[[Tables], Measured]:
    return lambda tables: compute_ratio(_integrate(tables, part), _integrate(tables, whole))


def _measure_stolen_ratio(tables: Tables) -> Measured:
    return compute_ratio(
        tables.measure_growth("ecs.cpu_time", "stolen_s") or 0.0, tables.measure_growth("ecs.cpu_time", "wanted_s") or 0.0
    )


def _measure_core_watts(tables: Tables) -> Measured:
    kwh = measure_energy_kwh(tables)
    return None if kwh is None else compute_ratio(kwh * JOULES_PER_KWH, _integrate(tables, "sold_cores"))


# Instances


def _read_facts(tables: Tables, kind: str) -> Iterator[dict[str, Any]]:
    """Yield each fact of the given kind as a dictionary from column name to value."""
    columns = tables.columns(kind)
    for values in zip(*(column.tolist() for column in columns.values()), strict=True):
        yield dict(zip(columns, values, strict=True))


def collect_unreachable_intervals(tables: Tables) -> dict[str, list[Interval]]:
    """Return, per host, the intervals in which it was running but paused, without a proxy, or cut off."""
    intervals_by_host: dict[str, list[Interval]] = {}
    for change in _read_facts(tables, _REACHABILITY):
        intervals = intervals_by_host.setdefault(change["host"], [])
        if change["is_unreachable"]:
            intervals.append((change["time_s"], math.inf))
        else:
            intervals[-1] = intervals[-1][0], change["time_s"]
    return intervals_by_host


def _compute_instance_outages(
    history: list[tuple[str, dict[str, Any]]], unreachable: dict[str, list[Interval]]
) -> list[Interval]:
    """Return one VM's outage intervals, computed from its facts in chronological order."""
    intervals: list[Interval] = []
    boot, host, since_s, is_down = 0, "", 0.0, False

    def advance(until_s: float) -> None:
        for start_s, end_s in [(since_s, until_s)] if is_down else unreachable.get(host, ()):
            if start_s < until_s and end_s > since_s:
                intervals.append((max(start_s, since_s), min(end_s, until_s)))

    for kind, event in history:
        # A host that was paused reports on a boot that has long been replaced, stopped or deleted.
        if event.get("boot", boot) < boot or (kind == _MIGRATED and (event["error"] or not host)):
            continue
        advance(event["time_s"])
        if kind == _DELETED:
            return merge_intervals(intervals)
        if kind == _STOPPED:
            boot = event["boot"] + 1
        since_s, is_down = event["time_s"], kind == _DOWN and event["reason"] != "stopped"
        host = event.get("host", "") if kind == _RUNNING else event["target"] if kind == _MIGRATED else ""
        boot = event.get("boot", boot) if kind == _RUNNING else boot
    advance(math.inf)
    return merge_intervals(intervals)


def compute_outages(tables: Tables) -> tuple[Floats, Floats]:
    """Return the start and end times of all instance outages, ordered by start.

    An outage is a period in which an instance that its user has not stopped is down, or is on an unreachable host. An
    outage that did not end has an end time of infinity.
    """
    unreachable = collect_unreachable_intervals(tables)
    histories: dict[str, list[tuple[str, dict[str, Any]]]] = {}
    if unreachable or tables.count(_DOWN):
        events = [
            (kind, event)
            for kind in (_MIGRATED, _DOWN, _RUNNING, _STOPPED, _DELETED)
            for event in _read_facts(tables, kind)
        ]
        for kind, event in sorted(events, key=lambda pair: pair[1]["time_s"]):
            histories.setdefault(event["instance"], []).append((kind, event))
    intervals = sorted(
        outage for history in histories.values() for outage in _compute_instance_outages(history, unreachable)
    )
    return np.array([start_s for start_s, _ in intervals]), np.array([end_s for _, end_s in intervals])


def _measure_disk_stalls(tables: Tables) -> Measured:
    waits: dict[str, list[Interval]] = {}
    for stall in _read_facts(tables, "ecs.disk_stalled"):
        end_s = stall["time_s"] if stall["has_ended"] else math.inf
        waits.setdefault(stall["instance"], []).append((stall["start_s"], end_s))
    return (
        measure_lengths([stall for intervals in waits.values() for stall in merge_intervals(intervals)], tables)
        if waits
        else None
    )


def _count_timeouts(tables: Tables) -> Measured:
    failed = (tables.select_after_warmup("ecs.operation", error=code).get("load", ()) for code in (TIMEOUT, THROTTLING))
    return float(sum(1 for loads in failed for load in loads if load))


def is_failure(code: str) -> bool:
    """Whether a request that ends with this error code has failed through the fault of ECS."""
    return code in (TIMEOUT, THROTTLING)


def _measure_start_times(tables: Tables) -> Measured:
    found = tables.select_after_warmup("ecs.operation")
    of_loads = select(found, found["load"] != "") if found else {}
    return request_latencies(tables, "ecs.operation", "run", ended=of_loads, is_failure=is_failure, op="run")


def _measure_outages(tables: Tables) -> Measured:
    start_s, end_s = compute_outages(tables)
    return measure_lengths(zip(start_s.tolist(), end_s.tolist(), strict=True), tables) if len(start_s) else None


def _measure_rejected_cores(tables: Tables) -> Measured:
    rejected = tables.sum_after_warmup(_REQUESTED, "cores", error=NO_STOCK)
    return compute_ratio(rejected, rejected + tables.sum_after_warmup(_REQUESTED, "cores", error=""))


def _measure_migration_downtime(tables: Tables) -> Measured:
    downtime_s = tables.read_column(_MIGRATED, "downtime_s")
    return downtime_s[downtime_s > 0] if np.any(downtime_s > 0) else None


LEADERSHIP = Leadership(system="ecs", title="ECS", noun="master", services=("ecs",))

METRICS: tuple[Metric, ...] = (
    Metric(
        "ecs.outage_s",
        "s",
        "How long an instance that its user had not stopped was unavailable: from its end (ecs.instance_down), or from "
        "the fault that paused its host, stopped the host's proxy or cut the host off (ecs.host_reachability), "
        "until its program ran on a reachable host "
        "(ecs.instance_running) or it was stopped or deleted. One that did not recover counts until the end of the run. "
        "Instances of databases and web applications count too. See also ecs.disk_stall_s and ecs.migration_downtime_s.",
        _measure_outages,
        statistics=True,
        label="VM outage",
        category="failure",
        better="lower",
        headline=("p95", "max"),
    ),
    Metric(
        "ecs.outages_count",
        "",
        "The outages that ecs.outage_s measures, including those that had not ended when the run did.",
        lambda tables: float(len(compute_outages(tables)[0])),
        label="VM outages",
        category="failure",
        better="lower",
    ),
    Metric(
        "ecs.disk_stall_s",
        "s",
        "How long a running instance waited for its disks without interruption, in operations that took at least 1 s "
        "(ecs.disk_stalled). If the instance ends meanwhile, the rest is in ecs.outage_s. A stall that had not ended "
        "counts until the end of the run, as a lower bound. Instances of databases and web applications count too.",
        _measure_disk_stalls,
        statistics=True,
        label="VM disk stall",
        category="failure",
        better="lower",
        headline=("max",),
    ),
    Metric(
        "ecs.flushed_lost_count",
        "",
        "Blocks that an instance had flushed to its disk, and did not find there when it ran again (ecs.disk_compared: "
        "lost). Instances with the program `load` check for them, if they have disk_writes.",
        total("ecs.disk_compared", "lost"),
        label="flushed VM disk blocks lost",
        category="loss",
        better="lower",
        headline=True,
    ),
    Metric(
        "ecs.rejected_cores_ratio",
        "ratio",
        "vCPUs of the instances that were rejected because no host had room, as a share of all that were "
        "requested by loads after the warm-up (ecs.instance_requested).",
        _measure_rejected_cores,
        label="vCPUs rejected",
        category="share",
        better="lower",
        headline=True,
    ),
    Metric(
        "ecs.migration_downtime_s",
        "s",
        "How long a live migration paused its instance (ecs.migrated: downtime_s), also one that failed afterwards.",
        _measure_migration_downtime,
        statistics=True,
        label="VM migration downtime",
        category="duration",
        better="lower",
        headline=("p95",),
    ),
    Metric(
        "ecs.start_s",
        "s",
        "Time from a load's request for an instance until its program runs (ecs.operation: run, unless rejected). One "
        "that had not started by the end of the run counts with the time until then. Those of web applications are in "
        "ace.start_s. " + FAILURES_COUNT,
        _measure_start_times,
        statistics=True,
        label="VM start time",
        category="duration",
        better="lower",
        headline=("p95",),
    ),
    Metric(
        "ecs.used_hosts_ratio",
        "ratio",
        "Mean share of the hosts that have instances, after the warm-up (ecs.sampled: used_hosts / hosts).",
        _share("used_hosts", "hosts"),
        label="ECS hosts in use",
        category="share",
        better="lower",
        headline=True,
    ),
    Metric(
        "ecs.stranded_cores_ratio",
        "ratio",
        "Fragmentation: mean share of the hosts' vCPUs that are free, but on hosts where the next instance "
        "finds no room, after the warm-up (ecs.sampled: stranded_cores / cores). The next instance has any of the sizes "
        "that were requested, by their frequency. Source: the definition of USENIX ATC 2023, Beware of Fragmentation.",
        _share("stranded_cores", "cores"),
        label="stranded vCPUs",
        category="share",
        better="lower",
        headline=True,
    ),
    Metric(
        "ecs.stranded_memory_ratio",
        "ratio",
        "The same for memory (ecs.sampled: stranded_memory_bytes / memory_bytes).",
        _share("stranded_memory_bytes", "memory_bytes"),
        label="stranded host memory",
        category="share",
        better="lower",
    ),
    Metric(
        "ecs.largest_rack_ratio",
        "ratio",
        "Mean share of all instances that are in the fullest rack: what the loss of a rack takes down at worst, "
        "after the warm-up (ecs.sampled: largest_rack / instances).",
        _share("largest_rack", "instances"),
        label="VMs in the fullest rack",
        category="share",
        better="lower",
        headline=True,
    ),
    Metric(
        "ecs.core_power_w",
        "W",
        "Mean power of all machines, disks and switches for each vCPU that is sold, after the warm-up "
        "(hardware.energy, ecs.sampled: sold_cores).",
        _measure_core_watts,
        label="power per allocated vCPU",
        category="level",
        better="lower",
    ),
    Metric(
        "ecs.instances_count",
        "",
        "Instances created for loads, without those of databases and web applications (ecs.instance_requested).",
        count(_REQUESTED, error=""),
        label="VMs created",
        category="total",
    ),
    Metric(
        "ecs.rejected_count",
        "",
        "Requests of loads for an instance that were rejected because no host had room (ecs.instance_requested with "
        "OperationDenied.NoStock). Each retry of a user counts.",
        count(_REQUESTED, error=NO_STOCK),
        label="VMs rejected for capacity",
        category="total",
        better="lower",
    ),
    Metric(
        "ecs.over_quota_count",
        "",
        "Requests of loads for an instance that were rejected because of ecs.quota (ecs.instance_requested with "
        "QuotaExceed.ElasticQuota). Each retry of a user counts.",
        count(_REQUESTED, error=QUOTA),
        label="VMs rejected for quota",
        category="total",
        better="lower",
    ),
    Metric(
        "ecs.timeouts_count",
        "",
        "Requests of loads that timed out after the warm-up, such as for an instance that never started (ecs.operation "
        "with RequestTimeout or Throttling). They are not in ecs.start_s.",
        _count_timeouts,
        label="ECS requests timed out",
        category="failure",
        better="lower",
    ),
    Metric(
        "ecs.allocated_cores_ratio",
        "ratio",
        "Mean share of the hosts' vCPUs allocated to instances, after the warm-up (ecs.sampled: sold_cores / "
        "cores). vCPUs are cores times ecs.hosts.oversubscription.",
        _share("sold_cores", "cores"),
        label="vCPUs allocated",
        category="share",
    ),
    Metric(
        "ecs.allocated_memory_ratio",
        "ratio",
        "Mean share of the hosts' memory that instances have, after the warm-up (ecs.sampled: sold_memory_bytes / "
        "memory_bytes).",
        _share("sold_memory_bytes", "memory_bytes"),
        label="host memory allocated",
        category="share",
    ),
    Metric(
        "ecs.stolen_ratio",
        "ratio",
        "Mean share of the CPU time that instances could use and did not get, because others on their host wanted "
        "it too, after the warm-up (ecs.cpu_time: stolen_s / wanted_s).",
        _measure_stolen_ratio,
        label="CPU steal time",
        category="share",
        better="lower",
    ),
    Metric(
        "ecs.migrations_count",
        "",
        "Live migrations that moved their instance (ecs.migrated without an error).",
        count(_MIGRATED, error=""),
        label="VM migrations",
        category="total",
    ),
    Metric(
        "ecs.migrations_failed_count",
        "",
        "Live migrations after which the instance was where it had been, or had ended (ecs.migrated with an error).",
        lambda tables: float(tables.count(_MIGRATED) - tables.count(_MIGRATED, error="")),
        label="failed VM migrations",
        category="failure",
        better="lower",
    ),
    Metric(
        "ecs.migration_s",
        "s",
        "Duration of a live migration (ecs.migrated), also of one that failed. One in progress at the end of the run "
        "counts with the time until then.",
        lasted(_MIGRATED),
        statistics=True,
        label="VM migration time",
        category="duration",
        better="lower",
    ),
    *create_overload_metrics("ecs", "ECS", "ecs.operation"),
    LEADERSHIP.create_metric(),
)


def list_periods(tables: Tables) -> list[Period]:
    """Return the periods without a master, and those in which some instance had an outage."""
    down = join_periods("ecs", "VM down", Effect.OUTAGE, zip(*compute_outages(tables), strict=True))
    return [*LEADERSHIP.list_periods(tables), *down]


def diagnose(run: MeasuredRun) -> Iterator[Diagnostic]:
    """Yield lost writes, and the instances that end the run in an outage; a check requires them to run by EC6."""
    yield from diagnose_loss(run, "ecs.flushed_lost_count", "ECS", "flushed block")
    if count := int(np.isinf(compute_outages(run.tables)[1]).sum()):
        yield create_degraded("instances-down", f"the run ended with {pluralize(count, 'ECS instance')} down")
