"""The durability assessment of one variant, as a task that any engine can execute; its result is a JSON file."""

import math
from collections.abc import Callable, Iterator
from dataclasses import asdict
from pathlib import Path
from typing import Any

from feitian_sim.experiments.planning.model import Missing, Risk
from feitian_sim.experiments.planning.risk.diagnosis import compute_run_figures, diagnose, find_bottleneck
from feitian_sim.experiments.planning.risk.estimator import LossEstimator, Verdict
from feitian_sim.experiments.planning.risk.figures import LOSS_METRICS, MTTDL, apply_decreasing, compute_loss_figures
from feitian_sim.experiments.planning.risk.risks import add_default_faults, compute_yearly_risk
from feitian_sim.experiments.planning.table.table import dump_record, read_record
from feitian_sim.experiments.runs.task import DocumentTask, ScenarioSpec
from feitian_sim.kernel import SimulatedError
from feitian_sim.kernel.measures.diagnostic import Diagnostic, Severity, dump_diagnostics
from feitian_sim.pangu.risk.estimates import Estimate
from feitian_sim.pangu.risk.verdict import NAMES, Finding
from feitian_sim.scenario import Loaded
from feitian_sim.scenario.platform.batched import Outcome
from feitian_sim.scenario.plugins.loader import blame_result, blame_user_code

#: Significant digits of the metrics that are stored, and over which the digest is taken.
_DIGITS = 6


def create_assessment_task(spec: ScenarioSpec, folder: Path, variant: str) -> DocumentTask:
    """Return the task that stores the :func:`assess_variant` of a scenario in ``folder``."""
    return DocumentTask(spec, folder, variant, "assessment.json", assess_variant)


def assess_variant(
    loaded: Loaded, folder: Path | None = None, notify: Callable[[str], None] = lambda _: None
) -> dict[str, Any]:
    """Assess one scenario, with the facts of its runs stored in ``folder``. Raises ScenarioError or SimulatedError.

    The default failure rates of the table of designs apply.
    ``figures`` maps the names of :data:`~.figures.METRICS` to ``value``, ``interval`` (95 %), ``effective_samples`` and
    ``method``; None stands for infinity. If ``method`` is None, all were rejected: the loss metrics are missing, and
    ``remedy`` says what to do. If ``left_out`` is not empty, the losses are only a lower bound. ``yearly_risk`` is
    the same estimate as a chance and a size; see :func:`read_yearly_risk`.
    """
    try:
        estimator = LossEstimator(add_default_faults(loaded), notify, folder=folder)
        verdict = estimator.reach_verdict()
    except SimulatedError:
        raise
    except Exception as error:
        classes = tuple(part.own for part in loaded.policies)
        theirs = blame_user_code(error, classes) or blame_result(error, classes)
        if theirs is None:
            raise
        raise theirs from error
    methods = {method: _dump_finding(estimator, finding) for method, finding in verdict.findings.items()}
    answer = verdict.answer
    bottleneck = find_bottleneck(estimator, None if answer is None else answer.method)
    of_losses = {} if answer is None else methods[answer.method]["figures"]
    repair_method = "plain" if estimator.estimate_rare_repairs() is None else "probes"
    of_runs = {
        name: create_cell(amount, "layout" if amount.effective == math.inf else repair_method)
        for name, amount in compute_run_figures(estimator).items()
    }
    yearly = Missing("no method gives an accepted estimate") if answer is None else compute_yearly_risk(answer, estimator)
    return {
        "redundancy": estimator.layout.scheme.name,
        "horizon_s": estimator.horizon_s,
        "data_bytes": estimator.runs.layout.data_bytes,
        "method": None if answer is None else answer.method,
        "left_out": "" if answer is None else answer.left_out,
        "remedy": verdict.none_reason,
        "figures": {**of_losses, **of_runs},
        "yearly_risk": dump_record(yearly),
        "methods": methods,
        "single_runs": [_dump_outcome(outcome) for outcome in estimator.outcomes],
        "bottleneck": None if bottleneck is None else asdict(bottleneck),
        "diagnostics": dump_diagnostics([*diagnose(estimator, bottleneck), *_diagnose_verdict(verdict)]),
    }


def read_yearly_risk(document: dict[str, Any]) -> Risk | Missing:
    """Return the chance and the size of a loss in a year that belong to the nines of a :func:`assess_variant`."""
    record = document["yearly_risk"]
    return read_record(Risk, record) if "chance" in record else read_record(Missing, record)


def _diagnose_verdict(verdict: Verdict) -> Iterator[Diagnostic]:
    """Yield why the losses are unknown, or only a bound."""
    if verdict.answer is None:
        methods: dict[str, list[str]] = {}
        for method, finding in verdict.findings.items():
            if finding.refused:
                methods.setdefault(finding.refused, []).append(NAMES[method])
        reasons = (f"The result of {' and '.join(names)} is rejected: {reason}" for reason, names in methods.items())
        message = ". ".join(("the losses are unknown", *reasons))
        yield Diagnostic(code="no-estimate", severity=Severity.WITHHELD, message=message, metrics=LOSS_METRICS)
    elif left_out := verdict.answer.left_out:
        message = f"the losses are only a lower bound, because the estimate leaves out {left_out}"
        yield Diagnostic(code="lower-bound", severity=Severity.WARNING, message=message, metrics=LOSS_METRICS)


def _dump_outcome(outcome: Outcome) -> dict[str, float | None]:
    """Serialize what happened in one simulated run, over the whole horizon."""
    return {
        "loss_count": len(outcome.losses),
        "lost_bytes": _round_for_storage(sum(size for _, _, size in outcome.losses)),
        "repair_read_bytes": _round_for_storage(outcome.read_bytes),
        "repair_after_detection_s": _round_for_storage(outcome.recovery_mean_s) if outcome.repaired_pieces else None,
    }


def _dump_finding(estimator: LossEstimator, finding: Finding) -> dict[str, Any]:
    """Serialize one method's result for JSON, without metrics if the result was rejected."""
    losses, figures = finding.losses, {}
    if losses is not None and not finding.refused:
        amounts = compute_loss_figures(losses, estimator.horizon_s, estimator.runs.layout.data_bytes)
        if finding.method == "plain":
            amounts[MTTDL] = apply_decreasing(losses.incidents, lambda count: estimator.horizon_s / count)
        figures = {name: create_cell(amount, finding.method) for name, amount in amounts.items()}
    document = {
        "rejection_reason": finding.refused,
        "left_out": finding.left_out,
        "effective_samples": None if losses is None else _round_for_storage(losses.effective),
        "figures": figures,
    }
    if finding.method == "plain" and losses is not None:
        document["incidents_seen"] = round(losses.incidents.effective)
    return document


def create_cell(amount: Estimate, method: str) -> dict[str, Any]:
    """Return an estimate as one of the ``figures`` of :func:`assess_variant`."""
    return {
        "value": _round_for_storage(amount.value),
        "interval": [_round_for_storage(amount.low), _round_for_storage(amount.high)],
        "effective_samples": _round_for_storage(amount.effective),
        "method": method,
    }


def _round_for_storage(value: float) -> float | None:
    return float(f"{value:.{_DIGITS}g}") if math.isfinite(value) else None
