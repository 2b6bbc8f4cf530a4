"""The files of a comparison: the content of comparison.json, and comparison.csv."""

from collections.abc import Mapping
from dataclasses import asdict
from pathlib import Path
from typing import Any

from feitian_sim.experiments.answer.goals import format_expectation_label
from feitian_sim.experiments.answer.simulated_share import SIMULATED_SHARE, describe_sampling, describe_shared_layout
from feitian_sim.experiments.compare.choice import choose_variant, list_statistical_caveats
from feitian_sim.experiments.compare.comparison import Cell, Comparison, Condition
from feitian_sim.experiments.results.confinement import open_atomic_text
from feitian_sim.experiments.results.csv_tables import write_rows
from feitian_sim.experiments.results.manifest import SCHEMA_VERSION
from feitian_sim.experiments.results.summary import dump_number, dump_verdict
from feitian_sim.kernel.measures.metric import AtLeast

#: What kind of bound a difference is, by whether the variant's value and the baseline's are lower bounds.
_BOUNDS = {(True, False): "lower", (False, True): "upper", (True, True): "unknown"}


def build_document(comparison: Comparison, definitions: Mapping[str, str], *, only_goals: bool = False) -> dict[str, Any]:
    """Return the content of comparison.json; ``only_goals`` saves time by omitting the metrics that no screen reads."""
    choice = choose_variant(comparison)
    goals = [goal.metric for goal in comparison.goals]
    names = [name for name in comparison.metrics if not only_goals or name in (*goals, SIMULATED_SHARE)]
    return {
        "schema_version": SCHEMA_VERSION,
        "question": comparison.question,
        "answer": list(choice.sentences),
        "method": [
            *list_statistical_caveats(comparison),
            *describe_sampling(comparison.means.values()),
            *_list_layout_notes(comparison),
        ],
        "recommended": list(choice.chosen),
        "objective": comparison.objective,
        "baseline": comparison.baseline,
        "variants": list(comparison.labels),
        "conditions": [_describe_condition(condition) for condition in comparison.conditions],
        "unrepaired": {label: outcome.value for label, outcome in comparison.unrepaired.items()},
        "names": dict(comparison.names),
        "axes": list(comparison.axes),
        "run_counts": {label: len(comparison.runs[label]) for label in comparison.labels},
        "pairing": "run n of every variant draws the same chance (common random numbers)",
        "intervals": "95 %; of differences simultaneous over the variants (Dunnett on pairs, or BCa for quantiles)",
        "runs_with_loss": {label: _describe_data_loss(comparison, label) for label in comparison.labels},
        "expectations": _dump_expectations(comparison),
        "goals": goals,
        "show": list(comparison.requested),
        "selected": list(comparison.requested) if comparison.selected else [],
        "rows": [asdict(row) for row in comparison.table_rows],
        "metrics": [_dump_metric(comparison, metric, definitions) for metric in names],
    }


def _describe_condition(condition: Condition) -> dict[str, Any]:
    return {
        "name": condition.name,
        "labels": dict(condition.labels),
        "baseline": condition.baseline,
    }


def _list_layout_notes(comparison: Comparison) -> list[str]:
    sharing = comparison.sharing_layout
    if not any(len(comparison.runs[label]) > 1 for label in sharing):
        return []
    who = "each variant" if len(sharing) == len(comparison.labels) else " and ".join(sharing)
    return [describe_shared_layout(f"The runs of {who}")]


def _dump_expectations(comparison: Comparison) -> list[dict[str, Any]]:
    rows: dict[str, dict[str, Any]] = {}
    for label, verdicts in comparison.verdicts.items():
        for verdict in verdicts:
            name = format_expectation_label(verdict.text, verdict.metric, comparison.build_goal(verdict.metric).label)
            row = rows.setdefault(verdict.text, {"text": verdict.text, "label": name, "variants": {}})
            row["variants"][label] = dump_verdict(verdict)
            if (label, verdict.metric) in comparison.expected_failures and not verdict.held:
                row["variants"][label]["expected"] = True
    return list(rows.values())


def _describe_data_loss(comparison: Comparison, label: str) -> dict[str, Any] | None:
    found = comparison.count_runs_with_loss(label)
    return None if found is None else {"hits": found[0], "runs": found[1], "interval": [found[2], found[3]]}


def _dump_metric(comparison: Comparison, metric: str, definitions: Mapping[str, str]) -> dict[str, Any]:
    goal = comparison.build_goal(metric)
    cells = {label: cell for label in comparison.labels if (cell := comparison.cell(metric, label))}
    reference = comparison.references.get(metric)
    baselines = {label: comparison.get_part(label).baseline for label in cells}
    return {
        "name": metric,
        "label": goal.label,
        "unit": comparison.units.get(metric, ""),
        "definition": definitions.get(metric, ""),
        "better": goal.better,
        "variants": {label: _dump_cell(cell, cells.get(baselines[label])) for label, cell in cells.items()},
        **({} if reference is None else {"reference": {"quantity": reference.quantity, "values": reference.values}}),
    }


def write_csv(comparison: Comparison, path: Path) -> None:
    """Write every metric as a table, with a row for each variant."""
    columns = (
        *("metric", "unit", "variant", "value", "low", "high"),
        *("difference", "difference_low", "difference_high", "pairs", "method", "at_least"),
    )
    rows = (
        (metric, comparison.units.get(metric, ""), label, *_build_csv_row(cell))
        for metric in comparison.metrics
        for label in comparison.labels
        if (cell := comparison.cell(metric, label)) is not None
    )
    with open_atomic_text(path.parent, path.name) as file:
        write_rows(file, columns, rows)


def _dump_cell(cell: Cell, baseline: Cell | None) -> dict[str, Any]:
    row: dict[str, Any] = {
        "value": dump_number(cell.estimate.value),
        "at_least": isinstance(cell.estimate.value, AtLeast),
        "interval": None if cell.estimate.interval is None else [dump_number(bound) for bound in cell.estimate.interval],
        "runs": cell.estimate.runs,
        **({"idle": True} if cell.estimate.is_idle else {}),
    }
    if cell.difference is not None and baseline is not None:
        bounds = row["at_least"], isinstance(baseline.estimate.value, AtLeast)
        difference = cell.difference
        low_high = (
            None
            if difference.low is None or difference.high is None
            else [dump_number(difference.low), dump_number(difference.high)]
        )
        row["difference"] = {
            "value": dump_number(difference.value),
            "interval": low_high,
            "within_chance": difference.is_within_chance,
            "bound": _BOUNDS.get(bounds),
            "pairs": difference.pairs,
            "method": difference.method,
        }
    return row


def _build_csv_row(cell: Cell) -> tuple[Any, ...]:
    low, high = cell.estimate.interval or (None, None)
    difference = cell.difference
    at_least = int(isinstance(cell.estimate.value, AtLeast))
    value = float(cell.estimate.value)
    if difference is None:
        return (value, low, high, None, None, None, None, None, at_least)
    return (
        value,
        low,
        high,
        difference.value,
        difference.low,
        difference.high,
        difference.pairs,
        difference.method,
        at_least,
    )
