"""Compares the screened search with simulating every policy and purchase, and its result with plain runs.

A recommendation passes if nothing that is cheaper by more than one of its machines meets the requirements, and if the
scenarios that it writes meet them with a fresh seed.
"""

from __future__ import annotations

import json
import math
import shutil
from collections.abc import Iterator
from pathlib import Path

from feitian_sim.experiments.durability.task import variant_document
from feitian_sim.experiments.planning import purchase
from feitian_sim.experiments.planning.document import Stage
from feitian_sim.experiments.planning.evaluation import Evaluator
from feitian_sim.experiments.planning.formulas import NINES
from feitian_sim.experiments.planning.option import find_purchase
from feitian_sim.experiments.planning.planner import RECOMMENDED, Plan, _Planner
from feitian_sim.experiments.studies.result import Context, Execution
from feitian_sim.scenario import load
from tests.support.plan_steps import execute
from tests.support.studies import plan
from tests.tools.plans.clusters import draw_cluster
from tests.tools.plans.formulas import MAX_FILL_ERROR, measure_worst_fill, run_plainly

_STAGES: tuple[Stage, ...] = ("capacity", "durability", "incident")
#: What is pinned where a stage is meant to bind. Another parity would give any nines.
_KEPT = {"capacity": ["placement"], "durability": ["redundancy", "repair"], "incident": ["placement", "repair"]}
_LATENCY = "pangu.repair_read_latency_s.p99"

_FRESH_SEEDS = 3
#: A fresh run that withholds its latency is repeated with the next budget, as its warning advises.
_REQUEST_BUDGETS = (40_000, 160_000, 640_000, 2_560_000)


def write_plan(seed: int, path: Path, folder: Path) -> None:
    """Write a random plan. The stages take turns in asking what today's policy reaches with 40 % more machines."""
    stage = _STAGES[seed % len(_STAGES)]
    scenario = draw_cluster(seed, accesses_per_disk=30 if stage == "incident" else 8)
    scenario["plan"]["keep"] = _KEPT[stage]
    if stage == "capacity":
        # With less, a leaner scheme usually holds the data on today's machines.
        scenario["plan"]["growth"] = {"data": "350%/year", "load": "0%/year"}
    scenario["expect"] = [f"{NINES} >= 7", f"{_LATENCY} < 2s"]
    path.write_text(json.dumps(scenario), encoding="utf-8")
    if stage == "capacity":
        return
    pilot = Evaluator(load(path, seed=500 + seed, lint=False), folder)
    units = execute(find_purchase(pilot, range(pilot.plan.buy.max), stages=()))[0].nearest
    units += math.ceil(0.4 * (pilot.today.scenario.cluster.server_count + units))
    figures = execute(pilot.evaluate(units, [stage]))[0].figures
    if "nines" in figures:
        scenario["expect"][0] = f"{NINES} >= {max(7, figures['nines'].value - 0.15):.2f}"
    if "p99_s" in figures:
        scenario["expect"][1] = f"{_LATENCY} < {1100 * figures['p99_s'].value:.0f}ms"
    path.write_text(json.dumps(scenario), encoding="utf-8")


def check_plan(seed: int, folder: Path) -> tuple[str, list[str]]:
    """Plan a random scenario; return a line about it, and what the oracle finds wrong."""
    folder.mkdir(parents=True, exist_ok=True)
    path = folder / "plan.yaml"
    oracle = folder / "oracle"
    write_plan(seed, path, oracle)
    result = plan(path, output=folder)
    chosen = result.details.chosen
    max_usd = math.inf
    problems: list[str] = []
    answer = "nothing is enough"
    if chosen:
        units = chosen.candidate.units
        max_usd = chosen.candidate.purchase_usd * (1 - 1 / max(1, units)) - 1
        problems += _check_fresh_runs(result.directory / RECOMMENDED, 1000 + seed)
        answer = f"{chosen.name}, +{units} {chosen.kind}; binds: {chosen.binding.stage if chosen.binding else 'nothing'}"
    # The plan's own simulations have the same seeds, so they need not be repeated.
    if result.details.evaluations:
        shutil.copytree(result.directory / "runs", oracle / "runs", dirs_exist_ok=True)
    planner = _Planner(Plan(), result.study, Context(oracle, oracle, Execution()))
    simulated = 0
    for option in (*planner.stated, *planner.alternatives):
        for units in range(result.details.max_units + 1):
            if purchase.price(option.today, units).purchase_usd > max_usd:
                break
            evaluator = option.evaluator
            # Nothing holds more than its raw capacity.
            if evaluator.formulas.usable_bytes(units, reserve=False) < evaluator.formulas.data_bytes(evaluator.years):
                continue
            evaluation, tasks = execute(evaluator.evaluate(units))
            simulated += tasks > 0
            if evaluation.is_met and execute(evaluator.evaluate(units, confirm=True))[0].is_met:
                problems.append(f"{option.name} is enough with {units} {option.kind} machines")
                break
    return f"{answer}; {result.details.evaluations} simulations; the oracle simulated {simulated} purchases", problems


def _check_fresh_runs(folder: Path, seed: int) -> Iterator[str]:
    """Check the requirements as a plan states them: on the mean of several runs."""
    runs = []
    for fresh_seed in range(seed, seed + _FRESH_SEEDS):
        for budget in _REQUEST_BUDGETS:
            loaded = load(folder / "scenario.yaml", [f"pangu.request_budget={budget}"], seed=fresh_seed)
            if _LATENCY in (incident := run_plainly(loaded)):
                break
        assessment = variant_document(load(folder / "durability.yaml", seed=fresh_seed))
        runs.append({**incident, NINES: assessment["figures"][NINES]["value"]})
    for line in loaded.requirements:
        values = [metrics.get(line.metric, math.nan) for metrics in runs]
        if not line.check({line.metric: sum(values) / len(values)}).held:
            yield f"with fresh seeds, {line.text} is missed: {values}"
    fill = measure_worst_fill(load(folder / "durability.yaml", seed=seed), "machine")
    if fill > loaded.scenario.fill_limit * (1 + MAX_FILL_ERROR):
        yield f"with a fresh seed, the rebuild fills a disk to {fill:.1%}"
