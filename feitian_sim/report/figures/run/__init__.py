"""The figures of a run, one per file. Each turns facts into a drawing or reports why it has no data.

:data:`FIGURES` lists them all. A figure is a function ``draw(data, width_in, with_baseline) -> Drawing | Omitted``. To
add a figure, add a file here, an entry in :data:`FIGURES`, and its name in :data:`SUBJECTS`.
"""

from collections.abc import Callable
from functools import wraps

from feitian_sim.experiments.answer.withheld import COPY_TIMES, LATENCIES, REPAIR_TIMES, THROUGHPUTS
from feitian_sim.kernel.measures.shortfall import find_shortfall, format_remedy, read_shortfalls
from feitian_sim.report.data.run_data import RunData
from feitian_sim.report.figures.drawing.builder import Drawing, Omitted
from feitian_sim.report.figures.run import ace as pages
from feitian_sim.report.figures.run import (
    alarms,
    attempts,
    completion,
    conflict,
    dag,
    decisions,
    detection,
    disk_use,
    flows,
    gantt,
    goodput,
    job_queue,
    machine_use,
    power,
    quota,
    recovery,
    redundancy,
    repair,
    resources,
    rollout,
    service,
    shown_distributions,
    traffic,
    waiting,
)
from feitian_sim.report.figures.run import ecs_hosts as instances
from feitian_sim.report.figures.run import ecs_migrations as migrations
from feitian_sim.report.figures.run import odps as queries
from feitian_sim.report.figures.run import oss as objects
from feitian_sim.report.figures.run import rds as databases
from feitian_sim.report.figures.run.loads import adapt_to_run
from feitian_sim.report.figures.study import overlays

Figure = Callable[[RunData, float, bool], Drawing | Omitted]


def _omit_if_withheld(draw: Figure, *names: str) -> Figure:
    """Return a figure that is omitted if a run withholds one of the values ``names``, which it would show."""

    @wraps(draw)
    def draw_reported(data: RunData, width_in: float, with_baseline: bool = True) -> Drawing | Omitted:
        runs = [*data.runs, *([data.baseline] if with_baseline and data.baseline is not None else [])]
        for run in runs:
            if (shortfall := find_shortfall(read_shortfalls(run), *names)) is not None:
                return Omitted(f"its values are withheld: {format_remedy(shortfall)}")
        return draw(data, width_in, with_baseline)

    return draw_reported


FIGURES: frozendict[str, Figure] = frozendict(
    {
        "recovery": recovery.draw,
        "conflict": conflict.draw,
        "throughput": _omit_if_withheld(adapt_to_run(overlays.draw_throughput), *THROUGHPUTS),
        "latency": _omit_if_withheld(adapt_to_run(overlays.draw_latency), *LATENCIES),
        "latency-cdf": _omit_if_withheld(adapt_to_run(overlays.draw_latency_cdf), *LATENCIES),
        "redundancy": _omit_if_withheld(redundancy.draw, *REPAIR_TIMES),
        "repair": _omit_if_withheld(repair.draw, *COPY_TIMES),
        "traffic": _omit_if_withheld(traffic.draw, *COPY_TIMES, *THROUGHPUTS),
        "power": power.draw,
        "disk-use": disk_use.draw,
        "machine-use": machine_use.draw,
        "flows": flows.draw,
        "waiting": waiting.draw,
        "rollout": rollout.draw,
        "alarms": alarms.draw,
        "detection": detection.draw,
        "attempts": attempts.draw,
        "resources": resources.draw,
        "job-queue": job_queue.draw,
        "completion": completion.draw,
        "job-gantt": gantt.draw,
        "job-transfers": adapt_to_run(overlays.draw_job_transfers),
        "job-dag": dag.draw,
        "quota": quota.draw,
        "decisions": decisions.draw,
        "service": service.draw,
        "objects": objects.draw,
        "instances": instances.draw,
        "migrations": migrations.draw,
        "databases": databases.draw,
        "queries": queries.draw,
        "pages": pages.draw,
        "plugin-metrics": adapt_to_run(overlays.draw_plugin_metrics),
        "cdf": adapt_to_run(shown_distributions.draw),
        "goodput": _omit_if_withheld(goodput.draw, *THROUGHPUTS),
    }
)

#: The figures about each subsystem, the most informative first. Subsystems that users see directly come first.
SUBJECTS: frozendict[str, tuple[str, ...]] = frozendict(
    {
        "loads": ("conflict", "recovery", "throughput", "latency", "latency-cdf"),
        "show": ("cdf",),
        "plugin": ("plugin-metrics",),
        "dayu": ("rollout",),
        "ace": ("pages",),
        "rds": ("databases",),
        "oss": ("objects",),
        "ecs": ("instances", "migrations"),
        "odps": ("queries",),
        "fuxi": (
            "completion",
            "job-gantt",
            "job-transfers",
            "service",
            "resources",
            "quota",
            "job-queue",
            "job-dag",
            "decisions",
        ),
        "pangu": ("redundancy", "repair", "disk-use"),
        "shennong": ("alarms", "detection"),
        "zhongkui": ("attempts",),
        "workloads": ("goodput", "waiting", "flows"),
        "hardware": ("traffic", "machine-use", "power"),
    }
)

__all__ = ["FIGURES", "SUBJECTS", "Figure"]
