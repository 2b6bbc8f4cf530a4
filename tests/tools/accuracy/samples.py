"""The batched model's answers do not depend on the sizes of its samples. This needs no explicit model."""

import json
from collections.abc import Iterator

from feitian_sim.kernel.measures.shortfall import Refined
from feitian_sim.pangu.batched.table.weights import choose_weight
from feitian_sim.pangu.config.cell import PanguConfig
from feitian_sim.scenario.lint.expected_repairs import count_dataset_pieces
from feitian_sim.scenario.roles import list_absent
from tests.tools.accuracy.differential import BATCHED, SMALL_LOSSES, Shortcut, check_shortcut, models_of
from tests.tools.accuracy.sections import pangu_of
from tests.tools.accuracy.trial import Finding, Trial

_FACTOR = 4


def has_batched_model(trial: Trial) -> bool:
    """Whether the batched model can simulate the scenario."""
    return trial.scenario.is_batched or BATCHED in models_of(trial.scenario)


def find_sampling_outcome(trial: Trial) -> str:
    """Return ``withheld`` or ``refined`` if the batched run with default sample sizes falls short; else nothing."""
    if not has_batched_model(trial):
        return ""
    defaults = {key: PanguConfig.model_fields[key].default for key in ("request_budget", "max_pieces")}
    pangu = pangu_of(trial.scenario)
    settings = [f"pangu.{key}={json.dumps(size)}" for key, size in defaults.items() if getattr(pangu, key) != size]
    result = trial.run((*BATCHED, *settings)).result
    if result.shortfalls:
        return "withheld"
    return "refined" if result.tables.count(Refined.kind) else ""


def check_sample_sizes(trial: Trial) -> Iterator[Finding]:
    """Yield the reported answers that four times the ``request_budget`` or ``max_pieces`` changes beyond tolerance."""
    if not has_batched_model(trial):
        return
    pangu = pangu_of(trial.scenario)
    metrics = trial.run(BATCHED).metrics
    if metrics.get("pangu.simulated_time_ratio", 1.0) < 1.0:
        yield from _check_larger(trial, "pangu.request_budget", pangu.request_budget)
    if "pangu.row_weight_count" in metrics:
        pieces = -(
            -count_dataset_pieces(trial.scenario)
            // choose_weight(pangu, trial.scenario.cluster, list_absent(trial.scenario))
        )
        yield from _check_larger(trial, "pangu.max_pieces", pieces)


def _check_larger(trial: Trial, key: str, size: int) -> Iterator[Finding]:
    larger = (*BATCHED, f"{key}={_FACTOR * size}")
    shortcut = Shortcut(
        name=key,
        reference="four times as much",
        variants=lambda _: (larger, BATCHED),
        by_design=(SMALL_LOSSES,),
    )
    for cause, detail in check_shortcut(shortcut, trial):
        yield f"{cause} with four times {key}", detail
