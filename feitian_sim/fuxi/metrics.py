"""Metrics of Fuxi: jobs, resources, decisions, failovers and failures."""

from collections.abc import Iterator
from functools import partial

import numpy as np

from feitian_sim.fuxi.job.metrics import JOB_METRICS, measure_busy_span_s
from feitian_sim.fuxi.ports import MASTER_ROLE
from feitian_sim.fuxi.service.metrics import SERVICE_METRICS
from feitian_sim.kernel.measures.diagnostic import Diagnostic, create_warning
from feitian_sim.kernel.measures.metric import (
    AtLeast,
    Column,
    Floats,
    Measured,
    Metric,
    Tables,
    count,
    lasted,
    measure_failovers,
    total,
)
from feitian_sim.kernel.measures.request_latency import compute_per_period_s, find_load_periods, sum_within
from feitian_sim.runtime.leaderless import Leadership
from feitian_sim.runtime.packages.metrics import create_package_metrics

_USAGE, _DECISIONS, _QUOTA = "fuxi.usage", "fuxi.decisions", "fuxi.quota"
#: The limit on masters gets a warning if it alone kept jobs waiting in more than this share of the samples.
_LIMITED_SHARE = 0.02


# Resources


def _share(resource: str, column: str, tables: Tables) -> Measured:
    """Return the time average of ``column`` divided by that of the capacity, after the warm-up."""
    part, whole = (tables.measure_growth(_USAGE, f"{name}_seconds", resource=resource) for name in (column, "capacity"))
    if part is None or not whole:
        return None
    # Grants on a machine that was switched off count until the FuxiMaster notices; its capacity does not.
    return part / whole if column == "wanted" else min(1.0, part / whole)


def _measure_quota_shortfall(tables: Tables) -> Measured:
    columns = tables.select_after_warmup(_QUOTA)
    if not columns or not len(columns["time_s"]):
        return None
    due = np.minimum(columns["guaranteed_ratio"], columns["wanted_ratio"])
    return float(np.max(np.maximum(due - columns["share_ratio"], 0.0)))


def _measure_quota_wait(tables: Tables) -> Measured:
    if not tables.count(_QUOTA):
        return None
    waits = lasted("fuxi.quota_restored", settled=True)(tables)
    return waits.compute_max() if waits else 0.0


# Decisions and failovers


def _select_decisions(tables: Tables) -> dict[str, Column]:
    """Return the fuxi.decisions rows after the warm-up, excluding the row that covers the warm-up itself."""
    columns = tables.select_after_warmup(_DECISIONS)
    if not columns:
        return {}
    after = ~np.isclose(columns["time_s"], tables.warmup_s, rtol=1e-15, atol=2e-9)
    return {name: column[after] for name, column in columns.items()}


def _list_queued_waits(tables: Tables) -> Floats:
    """Return the waiting time of each FuxiMaster request that was still queued at the end of the run."""
    found = tables.collect_durations(None, "fuxi.decided")
    return found.open if found is not None else np.zeros(0)


def _measure_mean_decision(tables: Tables) -> Measured:
    columns, queued = _select_decisions(tables), _list_queued_waits(tables)
    count = float(np.sum(columns["count"]) + np.sum(columns["expired"])) if columns else 0.0
    total_s = float(np.sum(columns["total_s"]) + np.sum(columns["expired_s"])) if columns else 0.0
    if len(queued) and float(np.sum(queued)) * count >= total_s * len(queued):
        return AtLeast((total_s + float(np.sum(queued))) / (count + len(queued)))
    return total_s / count if count else None


def _measure_longest_decision(tables: Tables) -> Measured:
    columns, queued = _select_decisions(tables), _list_queued_waits(tables)
    decided = bool(columns) and bool(np.sum(columns["count"]) + np.sum(columns["expired"]))
    longest_s = float(np.max(columns["longest_s"])) if decided else 0.0
    if len(queued) and float(np.max(queued)) >= longest_s:
        return AtLeast(float(np.max(queued)))
    return longest_s if decided else None


def _measure_decision_rate(tables: Tables) -> Measured:
    if not _select_decisions(tables):
        return None
    periods, times_s = find_load_periods(tables), tables.read_column(_DECISIONS, "time_s")
    # Each row covers the time since the one before.
    counts, from_s = tables.read_column(_DECISIONS, "count"), np.append(0.0, times_s[:-1])
    return compute_per_period_s(periods, sum_within(periods, counts, from_s, times_s - 2e-9))


def _measure_utilization(tables: Tables) -> Measured:
    used, span_s = _share("cpu", "used", tables), measure_busy_span_s(tables)
    return min(1.0, used * (tables.duration_s - tables.warmup_s) / span_s) if isinstance(used, float) and span_s else None


def list_warnings(tables: Tables) -> Iterator[Diagnostic]:
    """Yield what the batched model has left out, and a binding limit on masters."""
    for what in tables.read_column("fuxi.left_out", "what").tolist():
        yield create_warning(
            "fuxi-left-out", f"Fuxi's batched model leaves out {what}; fuxi.model: explicit has it", subject=what
        )
    jobs, samples = tables.read_column("fuxi.masters_limited", "jobs"), tables.count("fuxi.queue")
    if len(jobs) > max(1, _LIMITED_SHARE * samples):
        yield create_warning(
            "job-masters-limited",
            f"up to {int(jobs.max()):,} jobs waited without a master while no worker waited, in "
            f"{len(jobs) / samples:.0%} of the samples: raise fuxi.schedule.master_share, or make "
            "fuxi.application_master smaller",
        )


_LEVELS = {
    "requested": ("wanted", "granted or requested; while no FuxiMaster serves, as the last one knew it"),
    "planned": (
        "planned",
        "granted and not yet returned, by the FuxiMaster's count (FM_planned); while none serves, allowed by Tubos",
    ),
    "obtained": (
        "obtained",
        "held by applications, by their own count (AM_obtained); while no FuxiMaster serves, allowed by Tubos",
    ),
    "used": ("used", "taken by the processes of jobs (FA_planned), without what services such as ECS reserve"),
}

_RESOURCES = tuple(
    Metric(
        f"fuxi.{resource}_{name}_ratio",
        "ratio",
        f"Share of the {resource} of all machines, also of those that are down, that is {description}: the time average "
        f"after the warm-up (fuxi.usage: {column}_seconds over capacity_seconds).",
        partial(_share, resource, column),
        label=f"Fuxi {noun} {name}" + (" by jobs" if name == "used" else ""),
        category="level" if name == "requested" else "share",
    )
    for resource, noun in (("cpu", "CPU"), ("memory", "memory"))
    for name, (column, description) in _LEVELS.items()
)

LEADERSHIP = Leadership(
    system="fuxi",
    title="Fuxi",
    noun="master",
    services=(MASTER_ROLE,),
    term_facts=("fuxi.master_stopped", "fuxi.master_ready"),
)

METRICS: tuple[Metric, ...] = (
    Metric(
        "fuxi.failover_s",
        "s",
        "Time from when the active FuxiMaster died, stepped down, was paused or was cut off from Nuwa "
        "(fuxi.master_stopped, nuwa.service_leaderless) until the next one grants resources (fuxi.master_ready), "
        "or until the end of the run.",
        partial(measure_failovers, "fuxi.master_stopped", "fuxi.master_ready", service=MASTER_ROLE),
        label="FuxiMaster failover",
        category="failure",
        better="lower",
        headline=("max",),
        statistics=True,
    ),
    *JOB_METRICS,
    *create_package_metrics("fuxi", "the first worker on a machine that needs a package", "Pangu"),
    *SERVICE_METRICS,
    *_RESOURCES,
    Metric(
        "fuxi.utilization_ratio",
        "ratio",
        "Core-seconds of the processes of jobs after the warm-up, over those of all machines from the first "
        "submission until the last job ended, or the run did (fuxi.usage). Unlike fuxi.cpu_used_ratio, it does not fall "
        "when the run is longer than its jobs.",
        _measure_utilization,
        label="cluster utilisation",
        category="share",
        better="higher",
    ),
    Metric(
        "fuxi.quota_shortfall_ratio",
        "ratio",
        "The largest amount that a quota group wanted, was guaranteed and did not have, as a share of the cell, at any "
        "sample after the warm-up (fuxi.quota).",
        _measure_quota_shortfall,
        label="largest quota shortfall",
        category="share",
        better="lower",
        sampled=True,
    ),
    Metric(
        "fuxi.quota_wait_s",
        "s",
        "The longest time for which a quota group was more than 2 % of the cell below what it wanted and was guaranteed "
        "(fuxi.quota_restored), of the waits that ended after the warm-up. If a group is below it at the end of the run, "
        "this is a lower bound.",
        _measure_quota_wait,
        label="longest wait for Fuxi quota",
        category="duration",
        better="lower",
    ),
    Metric(
        "fuxi.decision_s",
        "s",
        "Mean simulated time from a request's arrival at the FuxiMaster until its decision, queueing included "
        "(fuxi.decisions), after the warm-up. A request whose caller gave up first counts until its turn came. Requests "
        "that wait at the end of the run count once they raise the mean; it is then a lower bound.",
        _measure_mean_decision,
        label="FuxiMaster decision latency",
        category="duration",
        better="lower",
    ),
    Metric(
        "fuxi.decision_max_s",
        "s",
        "The longest time from a request's arrival at the FuxiMaster until its decision, as in fuxi.decision_s.",
        _measure_longest_decision,
        label="slowest FuxiMaster decision",
        category="duration",
        better="lower",
    ),
    Metric(
        "fuxi.decisions_expired_count",
        "",
        "Requests whose callers had given up before the FuxiMaster decided them (fuxi.decisions: expired).",
        total(_DECISIONS, "expired"),
        label="expired FuxiMaster requests",
        category="failure",
        better="lower",
    ),
    Metric(
        "fuxi.decisions_per_s",
        "1/s",
        "Requests that the FuxiMaster decided, per second after the warm-up in which a load was active. Those "
        "of a sample in which a load starts or ends count in full.",
        _measure_decision_rate,
        label="FuxiMaster decision rate",
        sampled=True,
        category="rate",
    ),
    Metric(
        "fuxi.machines_lost_count",
        "",
        "Number of fuxi.machine_lost facts: machines that the FuxiMaster declared dead.",
        count("fuxi.machine_lost", if_any="fuxi.master_ready"),
        label="machines declared dead by Fuxi",
        category="failure",
        better="lower",
    ),
    Metric(
        "fuxi.machines_disabled_count",
        "",
        "Number of fuxi.machine_disabled facts: machines that get no more work, see the column reason.",
        count("fuxi.machine_disabled", if_any="fuxi.master_ready"),
        label="machines disabled by Fuxi",
        category="failure",
        better="lower",
    ),
    Metric(
        "fuxi.machine_drain_s",
        "s",
        "Time from the operator's request to drain a machine until it learned that the machine holds no work any more "
        "(fuxi.machine_drained: time_s - start_s). A drain that has not ended counts with the time until the end of the "
        "run.",
        lasted("fuxi.machine_drained"),
        label="Fuxi machine drain",
        category="duration",
        better="lower",
        statistics=True,
    ),
    LEADERSHIP.create_metric(),
)
