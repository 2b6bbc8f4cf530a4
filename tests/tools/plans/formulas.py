"""Compares the formulas of a plan, where they claim to be valid, with a plain run and a durability assessment."""

from __future__ import annotations

import json
import math
from collections.abc import Mapping
from pathlib import Path

import numpy as np

from feitian_sim.experiments.durability.task import variant_document
from feitian_sim.experiments.planning.designs import CAPACITY_SECTIONS, assess_cluster
from feitian_sim.experiments.planning.evaluation import Evaluator
from feitian_sim.experiments.planning.formulas import NINES
from feitian_sim.experiments.planning.migration import estimate_moves
from feitian_sim.experiments.runs.progress import ProgressReporter
from feitian_sim.experiments.runs.single_run import run_once
from feitian_sim.experiments.studies.incidents import AT_RISK
from feitian_sim.faults.kinds.machines import MachineLoss
from feitian_sim.kernel import YEAR
from feitian_sim.scenario import Loaded, load
from feitian_sim.scenario.platform.batched import BatchedRuns
from tests.support.plan_steps import execute
from tests.tools.plans.clusters import draw_cluster

_MAX_TIME_FACTOR = 2
_MAX_NINES_ERROR = 1
#: A fresh seed has another layout. One placement group more is about 1 % of a disk, and a chunk up to 0.4 %.
MAX_FILL_ERROR = 0.08


def run_plainly(loaded: Loaded, run: int = 0) -> Mapping[str, float]:
    """Return the metrics of one run."""
    return run_once(loaded, run, ProgressReporter(None, 1, 1.0), may_refine=False).record.metrics


def measure_worst_fill(loaded: Loaded, level: str) -> float:
    """Lose each ``machine`` or ``rack`` in a run of its own, and return the highest fill of a disk after the repair."""
    runs = BatchedRuns(loaded)
    layout = runs.layout
    capacity_bytes = layout.view.disk_list.capacity_bytes
    piece_bytes = np.repeat(layout.lengths.max(axis=1).astype(np.float64), layout.scheme.width) * layout.weight
    fills = []
    for name in loaded.scenario.cluster.rack_names if level == "rack" else layout.view.names:
        fault = MachineLoss.model_validate({"kind": "machine-loss", "at": "0s", "target": {level: name, "mode": "all"}})
        disks = runs.simulate(0, [fault], YEAR // 12, keep_table=True).disks
        assert disks is not None
        used_bytes = np.bincount(disks.ravel(), piece_bytes, minlength=len(capacity_bytes) + 1)[:-1]
        fills.append(float((used_bytes / capacity_bytes).max()))
    return max(fills)


def check_formulas(seed: int, folder: Path) -> tuple[str, list[str]]:
    """Check a random purchase for a random cluster; return a line about it, and what is wrong."""
    folder.mkdir(parents=True, exist_ok=True)
    path = folder / "cluster.yaml"
    path.write_text(json.dumps(draw_cluster(seed) | {"load": []}), encoding="utf-8")
    evaluator = Evaluator(load(path, lint=False), folder, at_year=0)
    units = seed % 4
    formulas = evaluator.formulas
    predicted = evaluator.predict(units)
    results: list[tuple[str, bool]] = []
    loaded = evaluator.grown(units, is_assessed=True)
    assessed = execute(assess_cluster(loaded, folder, CAPACITY_SECTIONS))[0]
    if isinstance(assessed, str):
        return f"{evaluator.policy.scheme}: not assessed", [assessed]
    level = assessed.assumptions.reserved_level
    if level in ("rack", "machine") and assessed.usable_bytes:
        # Screening rules out what does not fit into the bound.
        share = assessed.usable_bytes / evaluator.outline(units).max_bytes
        results.append((f"{level} fill at {share:.1%} of the bound", share <= 1.001))
    if level not in (None, "disk") and assessed.usable_bytes >= formulas.data_bytes(0):
        faults = json.dumps(evaluator.list_incident_faults(units))
        metrics = run_plainly(evaluator.grown(units, f"faults={faults}", "duration=30d", "sample_every=10d"))
        share = estimate_moves(formulas, units, metrics["pangu.repaired_bytes"]).min_duration_s / metrics[AT_RISK]
        results.append((f"least copy time x{share:.2f}", share <= 1))
        if predicted[AT_RISK].is_valid:
            factor = predicted[AT_RISK].value / metrics[AT_RISK]
            results.append((f"at risk x{factor:.2f}", abs(math.log(factor)) < math.log(_MAX_TIME_FACTOR)))
    if predicted[NINES].is_valid:
        error = predicted[NINES].value - variant_document(evaluator.grown(units))["figures"][NINES]["value"]
        results.append((f"nines {error:+.2f}", abs(error) < _MAX_NINES_ERROR))
    obstacle = formulas.find_obstacle(AT_RISK, units, 0)
    line = ", ".join(text for text, _ in results) + f"; outside the domain: {obstacle}" * bool(obstacle)
    return f"{evaluator.policy.scheme}: {line}", [text for text, is_right in results if not is_right]
