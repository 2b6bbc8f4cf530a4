"""Sanity rules for the metrics of every run, based on each metric's category, not on expected values.

- No value is NaN.
- A ``loss`` or ``failure`` is 0 or absent, unless the scenario causes it (:func:`caused_by`).
- A ``balance`` is 0.
- A ``share`` is in [0, 1]. Only a ``level`` may be negative.
- ``sample_every`` changes no value by more than 1 %, except those of metrics that are declared as ``sampled``.
"""

import math
from collections.abc import Collection, Mapping
from dataclasses import dataclass
from typing import Any

from feitian_sim.fuxi.job.description import JobDescription
from feitian_sim.fuxi.loads.config import FuxiJobsLoad
from feitian_sim.kernel.measures.metric import Category, Metric
from feitian_sim.scenario.metrics import MetricTable
from feitian_sim.scenario.model import Scenario

#: The relative difference that ``sample_every`` may make.
SAMPLING_TOLERANCE = 0.01
#: Differences below this are rounding errors of floats.
_ROUNDING = 1e-9


@dataclass(frozen=True, slots=True)
class Violation:
    """A metric value that breaks a sanity rule: the metric's id, the value's full name, and the problem."""

    metric: str
    name: str
    problem: str

    def __str__(self) -> str:
        return f"{self.name} {self.problem}"


def _overloads_rpc(load: Any) -> bool:
    """Whether this is an ``rpc`` load with a spike or a bounded queue."""
    return load.kind == "rpc" and bool(load.crowds or (load.admission and load.admission.max_queue is not None))


def _fails_attempts(load: object) -> bool:
    jobs = [choice.job for choice in load.jobs] if isinstance(load, FuxiJobsLoad) else []
    return any(task.failures for job in jobs if isinstance(job, JobDescription) for task in job.tasks.values())


def caused_by(scenario: Scenario) -> tuple[Category, ...]:
    """Return which of the metric categories ``loss`` and ``failure`` this scenario can cause on purpose.

    Faults can cause both. Planned changes, rollouts, disruptive loads, deliberately overloaded RPC loads, tasks with
    ``failures`` and the error-provoking loads of a check can cause failures, but must lose nothing. Other overload and
    bugs in a user's program are not covered: a scenario does not reveal them.
    """
    if scenario.faults:
        return "loss", "failure"
    dayu, ace = scenario.dayu, scenario.ace
    disruptions = (
        scenario.operations,
        scenario.check is not None,
        # These loads of a check also provoke errors in a plain run.
        any(kind.endswith("-history") for kind in scenario.load_kinds),
        dayu is not None and (dayu.commands or dayu.bare),
        ace is not None and any(application.releases for application in ace.applications),
        any(kind.disruptive and kind.name in scenario.load_kinds for kind in scenario.known_load_kinds),
        any(map(_overloads_rpc, scenario.load)),
        any(map(_fails_attempts, scenario.load)),
    )
    return ("failure",) if any(disruptions) else ()


def violations(metrics: MetricTable, values: Mapping[str, float], caused: Collection[Category] = ()) -> list[Violation]:
    """The values of one run that break a rule. ``caused``: see :func:`caused_by`.

    Raises ValueError for a value that belongs to none of ``metrics``.
    """
    found = []
    for name, value in values.items():
        metric, statistic = metrics.split(name)
        problem = _problem(metric, statistic, value, caused)
        if problem:
            found.append(Violation(metric.id, name, f"is {value:.6g}: {problem}"))
    return found


def _problem(metric: Metric, statistic: str | None, value: float, caused: Collection[Category]) -> str:
    category, is_count = metric.category, statistic in ("count", "open")
    if math.isnan(value):
        return "a metric with nothing to measure must be absent"
    if category == "balance" and not is_count and abs(value) > _ROUNDING:
        return "a balance must be 0"
    if value < -_ROUNDING and (is_count or category != "level" or metric.id.endswith("_count")):
        return "it cannot be negative"
    if category == "share" and not is_count and value > 1 + _ROUNDING:
        return "a share cannot exceed 1"
    if category in ("loss", "failure") and category not in caused and not is_count and value > 0:
        return f"the scenario causes no {category}"
    return ""


def sampling_violations(metrics: MetricTable, first: Mapping[str, float], second: Mapping[str, float]) -> list[Violation]:
    """Compare two runs that differ only in ``sample_every``; return the metric values that wrongly depend on it.

    Raises ValueError for a value that belongs to none of ``metrics``.
    """
    found = []
    for name in {**first, **second}:
        metric, _ = metrics.split(name)
        pair = first.get(name), second.get(name)
        if not metric.sampled and not _agree(*pair):
            shown = " and ".join("absent" if value is None else f"{value:.6g}" for value in pair)
            found.append(Violation(metric.id, name, f"is {shown}: it depends on sample_every"))
    return found


def _agree(first: float | None, second: float | None) -> bool:
    if first is None or second is None:
        return False
    return math.isclose(first, second, rel_tol=SAMPLING_TOLERANCE, abs_tol=_ROUNDING)
