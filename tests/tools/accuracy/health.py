"""The oracles "a run without faults starts and ends healthy, and set-up is in no metric" and "nothing stays down".

They take the scenarios of services and loads, whose only load is light and named ``users``, and make it steady.

Without faults, a workload that starts with the run has the metrics of one that starts a minute later. Long after
temporary faults, nothing is degraded and no outage is open.
"""

import json
import math
from collections.abc import Iterator
from copy import deepcopy
from random import Random
from typing import Any, NamedTuple

from feitian_sim.kernel import SECOND
from feitian_sim.kernel.measures.metric import AtLeast, Metric, select_rows
from feitian_sim.scenario import build, load_text
from feitian_sim.scenario.load_kinds import load_kinds
from feitian_sim.scenario.platform.wiring import RunResult
from feitian_sim.scenario.roles import assign_roles
from feitian_sim.workloads.facts import Invoked
from tests.support.health import list_unhealthy
from tests.tools.accuracy.trial import Finding, Trial

Node = dict[str, Any]

_LOAD = "users"
#: By then every service is ready.
_READY_S = 60
_INSPECT_NS = SECOND // 20
#: The time from the end of the last fault to the end of the run: above the longest default backoff and deadline.
_RECOVERY_S = 660


class _Observed(NamedTuple):
    """A run, the time of its first request (infinity without one), and the last time at which each problem was seen."""

    result: RunResult
    first_request_s: float
    problems: dict[str, float]


def _make_steady(trial: Trial) -> Node | None:
    """Return the scenario without faults, warm-up and changes of its load; None if the oracles do not apply."""
    scenario = deepcopy(dict(trial.data))
    if [load.get("name") for load in scenario.get("load", ())] != [_LOAD]:
        return None
    for key in ("faults", "warmup", "sample_every"):
        scenario.pop(key, None)
    for key in ("stages", "crowds", "day"):
        scenario["load"][0].pop(key, None)
    _vary_services(Random(trial.scenario.seed), scenario)
    return scenario


def _vary_services(random: Random, scenario: Node) -> None:
    """Draw the settings that decide which part of a service is ready first, and what a fault meets."""
    for application in scenario.get("ace", {}).get("applications", ()):
        start = random.choice(("100ms", {"kind": "uniform", "low": "1s", "high": "15s"}))
        application.setdefault("versions", [{"version": "1.0", "start": start}])
        if random.random() < 0.4 and "rds" not in scenario:
            scenario["rds"] = {"databases": [{"name": "db", "dataset": {"kind": "records", "count": 10**6}}]}
            for page in application["pages"].values():
                page["steps"].append({"kind": "transaction", "database": "db"})
    for database in scenario.get("rds", {}).get("databases", ()):
        database.setdefault("replicas", random.randint(0, 2))
        database.setdefault("local_disk", random.random() < 0.5)
    if scenario["load"][0]["kind"] == "ecs-instances":
        scenario["load"][0]["lifetime"] = f"{random.randint(10, 60)}s"


def _observe(scenario: Node, start_s: float, duration_s: float) -> _Observed:
    load = scenario["load"][0] | {"start": f"{start_s}s"}
    if "stop" in load:
        load["stop"] = f"{duration_s:.3f}s"
    platform = build(load_text(json.dumps(scenario | {"duration": f"{duration_s:.3f}s", "load": [load]})))
    sim = platform.sim
    problems: dict[str, float] = {}
    starts_s = [math.inf]

    def inspect() -> None:
        for _, condition in platform.context.inspect_health():
            if not condition.is_met:
                problems[f"{condition.subject} {condition.problem}"] = sim.now / SECOND
        sim.call_later(_INSPECT_NS, inspect)

    sim.call_later(_INSPECT_NS, inspect)
    sim.facts.subscribe(Invoked, lambda now_ns, _: starts_s.append(now_ns / SECOND))
    result = platform.run()
    for kind in result.facts.list_kinds():
        columns = result.tables.columns(kind)
        if {"load", "start_s"} <= columns.keys():
            starts_s += select_rows(columns, load=_LOAD)["start_s"].tolist()
    return _Observed(result, min(starts_s), problems)


def check_healthy_start(trial: Trial) -> Iterator[Finding]:
    """A load that starts with the run meets a healthy platform, and has the metrics of one that starts much later."""
    scenario = _make_steady(trial)
    if scenario is None:
        return
    # Distance prolongs every step of a start-up, and lets one member be ready long before another.
    scenario["cluster"].setdefault("zones", {"count": 2, "latency": f"{Random(trial.scenario.seed).randint(5, 40)}ms"})
    early = _observe(scenario, start_s=0, duration_s=_READY_S)
    delay_s = early.first_request_s if math.isfinite(early.first_request_s) else 0.0
    if not any(kind.disruptive for kind in load_kinds(trial.scenario.used) if kind.name in trial.scenario.load_kinds):
        for problem, seen_s in early.problems.items():
            if seen_s > early.first_request_s:
                yield "the load meets an unhealthy platform", f"{problem} at {seen_s:g} s; it began at {delay_s:g} s"
        yield from _find_degraded(early.result)
    late = _observe(scenario, start_s=_READY_S, duration_s=2 * _READY_S - delay_s)
    late_metrics = late.result.metrics
    table = early.result.library
    for name, value in early.result.metrics.items():
        metric, statistic = table.split(name)
        if name in late_metrics and statistic in (None, "max") and _is_worse(metric, value, late_metrics[name]):
            yield f"set-up is in {metric.id}", f"{name} is {value:.4g}, and {late_metrics[name]:.4g} with a late start"
        elif metric.category == "loss" and value:
            yield f"{metric.id} is not zero without a fault", f"{name} is {value:.4g}"


def _is_worse(metric: Metric, early: float, late: float) -> bool:
    """Whether a value is worse than the other draws of a later start can explain."""
    if metric.better == "higher":
        return metric.category in ("rate", "share") and early < 0.75 * late
    margins = {"duration": 0.25, "share": 0.02, "failure": 0.0, "loss": 0.0}
    return metric.better == "lower" and early > 2 * late + margins.get(metric.category, math.inf)


def _find_degraded(result: RunResult) -> Iterator[Finding]:
    for problem in list_unhealthy(result):
        yield "the run ends degraded", problem


def check_recovery(trial: Trial) -> Iterator[Finding]:
    """Long after temporary faults the platform is healthy, and no duration that began before their end is still open."""
    scenario = _make_steady(trial)
    if scenario is None:
        return
    random = Random(trial.scenario.seed)
    length_s = random.randint(5, 120)
    end_s = _READY_S + length_s
    faults = _draw_faults(random, trial, length_s)
    load = scenario["load"][0]
    load["start"] = f"{_READY_S - 20}s"
    if hasattr(trial.scenario.load[0], "stop"):
        load["stop"] = f"{end_s + 10}s"
    result = build(load_text(json.dumps(scenario | {"duration": f"{end_s + _RECOVERY_S}s", "faults": faults}))).run()
    for cause, problem in _find_degraded(result):
        yield cause, f"{problem} after {faults}"
    table = result.library
    for name, value in result.metrics.items():
        metric, _ = table.split(name)
        if metric.category == "duration" and isinstance(value, AtLeast) and value >= _RECOVERY_S:
            yield f"{metric.id} never ends", f"{name} is over {value:.0f} s after {faults}"


def _draw_faults(random: Random, trial: Trial, length_s: int) -> list[Node]:
    """Draw faults on half of the processes of a role, or on their machines.

    One is a pause in the highest layer, after which a process acts on old knowledge. Another may be of any role.
    """
    all_roles = list(assign_roles(trial.scenario))
    own_roles = all_roles[-2:] + [role for subsystem in trial.scenario.used for role in subsystem.runs_in]
    drawn = [("process-pause", random.choice(own_roles))]
    if random.random() < 0.6:
        drawn.append((random.choice(("process-kill", "machine-crash", "link-loss")), random.choice(all_roles)))
    return [
        {
            "kind": kind,
            "at": f"{_READY_S}s",
            "restart_after" if kind == "process-kill" else "duration": f"{length_s}s",
            "target": {"role": role, "rack": "r*", "mode": "percent", "value": 50},
        }
        for kind, role in drawn
    ]
