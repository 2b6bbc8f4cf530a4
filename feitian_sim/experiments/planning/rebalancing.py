"""Simulates how the machines of one order are filled: one run with weighted rows, and without clients."""

from __future__ import annotations

from feitian_sim.experiments.planning.evaluation import Evaluator
from feitian_sim.experiments.results.confinement import confined
from feitian_sim.experiments.runs.run_folder import run_folder
from feitian_sim.experiments.runs.task import ScenarioSpec, Task
from feitian_sim.experiments.studies.incidents import (
    BALANCING,
    PROBE_S,
    START_S,
    is_unfinished,
    list_rebalancer_settings,
    list_time_settings,
)
from feitian_sim.experiments.studies.result import Steps
from feitian_sim.kernel.number_format import counted, format_seconds
from feitian_sim.kernel.shortfall import find_shortfall
from feitian_sim.scenario import Loaded, ScenarioProblems
from feitian_sim.scenario.plugins import PluginFailure
from feitian_sim.scenario.source.overrides import format_replacement


def simulate_rebalancing(evaluator: Evaluator, before: int, after: int) -> Steps[float | str]:
    """Return the seconds of rebalancing from a purchase of ``before`` units to ``after``, or why they are unknown.

    The data is that of the evaluator's year.
    """
    if after == before:
        return 0.0
    try:
        loaded = _load_growth(evaluator, before, after)
    except PluginFailure:
        raise
    except ScenarioProblems as error:
        return error.problems[0].message
    spec = ScenarioSpec.of(loaded, 1)
    folder = confined(evaluator.folder, "runs", f"rebalancing-{spec.run_hash}")
    label = f"growth to {counted(loaded.scenario.cluster.server_count, 'machine')}, rebalancing {spec.run_hash}"
    (record,) = yield [Task(spec, run_folder(folder, 0), label, 0)]
    if isinstance(record, str):
        return record
    if shortfall := find_shortfall(record.shortfalls, BALANCING):
        return shortfall.reason
    if is_unfinished(record.metrics, BALANCING):
        return f"it had not ended after {format_seconds(PROBE_S)}"
    return float(record.metrics.get(BALANCING, 0.0))


def _load_growth(evaluator: Evaluator, before: int, after: int) -> Loaded:
    quiet = "load=[]", "faults=[]", "operations=[]", "show=[]", "pangu.scrub=null", "pangu.survey=null"
    old = dict(evaluator.grown(before, *quiet).scenario.cluster.inventory.named())
    grown = evaluator.grown(after, *quiet)
    new = [name for name, _ in grown.scenario.cluster.inventory.named() if name not in old]
    operation = {"kind": "machine-add", "at": f"{START_S}s", "target": {"machine": new, "mode": "all"}}
    return evaluator.grown(
        after,
        *quiet,
        format_replacement("operations", [operation]),
        *list_rebalancer_settings(grown),
        *list_time_settings(PROBE_S, samples=2),
        *evaluator.list_small_table_settings(after),
    )
