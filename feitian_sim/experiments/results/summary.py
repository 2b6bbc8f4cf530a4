"""Summary of an experiment: every metric with its interval, every expectation with its verdict.

``summary.csv`` is tidy: one row per (axes, run, metric) with value and unit. ``at_least`` is 1 if the value is a lower
bound, because a measured operation had not ended. ``summary.json`` has the values over all runs. An expectation holds if
it holds in every run. Its reported value is then the mean; otherwise it is the value of the worst run in which the
expectation failed or was undecided.
"""

import json
import math
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

from feitian_sim.experiments.results.confinement import open_atomic_text, write_file
from feitian_sim.experiments.results.csv_tables import write_rows
from feitian_sim.experiments.results.manifest import SCHEMA_VERSION, RunRecord, find_always_idle, list_reported
from feitian_sim.experiments.results.statistics import Estimate, estimate_over_runs, mean
from feitian_sim.kernel.measures.metric import AtLeast, Metric, without_kind
from feitian_sim.kernel.measures.plugin_metrics import find_plugin_metric
from feitian_sim.kernel.measures.shortfall import find_shortfall, format_remedy
from feitian_sim.scenario.expectations import Expectation, Outcome
from feitian_sim.scenario.metrics import build_metric_table

CSV_COLUMNS = ("run", "metric", "value", "unit", "at_least")


@dataclass(frozen=True, slots=True)
class Verdict:
    """The result of an expectation over all runs."""

    text: str
    metric: str
    held: bool
    found: float | None
    unit: str
    runs_held: int
    #: In the other runs it is not known, because what it measures had not ended.
    runs_failed: int
    runs: int
    #: Why a run withholds the metric, and the remedy; empty if none does.
    withheld: str = ""


@dataclass(frozen=True, slots=True)
class Summary:
    """The results of an experiment, over all its runs."""

    name: str
    seed: int
    runs: int
    digest: str
    metrics: tuple[Estimate, ...]
    verdicts: tuple[Verdict, ...]
    #: The violated invariant that stopped the experiment; empty if there is none.
    violation: str = ""

    @property
    def held(self) -> bool:
        """Whether every expectation held, and no invariant was violated."""
        return not self.violation and all(verdict.held for verdict in self.verdicts)

    def dump(self, definitions: Mapping[str, str]) -> dict[str, Any]:
        """The content of summary.json."""
        return {
            "schema_version": SCHEMA_VERSION,
            **({"violation": self.violation} if self.violation else {}),
            "scenario": self.name,
            "seed": self.seed,
            "runs": self.runs,
            "digest": self.digest,
            "metrics": [
                dump_estimate(estimate) | {"definition": definitions.get(estimate.name, "")} for estimate in self.metrics
            ],
            "expectations": [dump_verdict(verdict) for verdict in self.verdicts],
        }


def evaluate_expectations(expectations: Sequence[Expectation], records: Sequence[RunRecord]) -> tuple[Verdict, ...]:
    """Evaluate each of the scenario's expectations on every run."""
    return tuple(_judge_expectation(expectation, records) for expectation in expectations)


def _judge_expectation(expectation: Expectation, records: Sequence[RunRecord]) -> Verdict:
    shortfalls = [find_shortfall(record.shortfalls, expectation.metric) for record in records]
    outcomes = [
        expectation.check(record.metrics) if shortfall is None else Outcome(expectation, None, held=False, failed=False)
        for record, shortfall in zip(records, shortfalls, strict=True)
    ]
    reasons = [f"{shortfall.reason}: {format_remedy(shortfall)}" for shortfall in shortfalls if shortfall is not None]
    failed = [outcome for outcome in outcomes if outcome.failed]
    missed = failed or [outcome for outcome in outcomes if not outcome.held]
    values = [outcome.found for outcome in outcomes if outcome.found is not None]
    missed.sort(key=lambda outcome: -math.inf if outcome.found is None else -abs(outcome.found - expectation.limit))
    return Verdict(
        expectation.text,
        expectation.metric,
        not missed,
        missed[0].found if missed else mean(values),
        expectation.unit,
        runs_held=sum(outcome.held for outcome in outcomes),
        runs_failed=len(failed),
        runs=len(outcomes),
        withheld=reasons[0] if reasons else "",
    )


class _ByName(dict[str, str]):
    """Maps value names to units or definitions. It also knows names with a machine kind, and those of plug-ins."""

    def __init__(self, metrics: Sequence[Metric], describe: Callable[[Metric, str], str]) -> None:
        super().__init__({name: describe(metric, name) for metric in metrics for name in metric.list_value_names()})
        self._describe = describe

    def get(self, name: str, default: str = "") -> str:  # type: ignore[override]
        try:
            return self[name]
        except KeyError:
            return default

    def __missing__(self, name: str) -> str:
        if metric := find_plugin_metric(name) or find_plugin_metric(name.rpartition(".")[0]):
            return self._describe(metric, name)
        if without_kind(name) == name:
            raise KeyError(name)
        return self[without_kind(name)]


def _get_definition(metric: Metric, _name: str) -> str:
    return metric.definition


def index_units(metrics: Sequence[Metric]) -> dict[str, str]:
    """Unit of every value that the metrics may have, by name."""
    return _ByName(metrics, Metric.get_value_unit)


def index_definitions(metrics: Sequence[Metric]) -> dict[str, str]:
    """Definition of every value that the metrics may have, by name."""
    return _ByName(metrics, _get_definition)


def estimate_metrics(records: Sequence[RunRecord], units: Mapping[str, str]) -> tuple[Estimate, ...]:
    """Return each metric's mean and confidence interval over the runs."""
    idle = find_always_idle(records)
    return tuple(replace(each, is_idle=each.name in idle) for each in estimate_over_runs(list_reported(records), units))


def dump_estimate(estimate: Estimate) -> dict[str, Any]:
    """Convert a metric's estimate to a JSON-serializable dict."""
    low_high = None if estimate.interval is None else [dump_number(bound) for bound in estimate.interval]
    return {
        "name": estimate.name,
        "label": build_metric_table().label(estimate.name, runs=estimate.runs),
        "value": dump_number(estimate.value),
        "at_least": isinstance(estimate.value, AtLeast),
        "unit": estimate.unit,
        "interval": low_high,
        "runs": estimate.runs,
        **({"idle": True} if estimate.is_idle else {}),
    }


def read_measured_value(row: Mapping[str, Any]) -> float | None:
    """Read the value from a metric's JSON row, as an ``AtLeast`` if it is a lower bound."""
    value: float | None = row["value"]
    return value if value is None or not row["at_least"] else AtLeast(value)


def dump_verdict(verdict: Verdict) -> dict[str, Any]:
    """Convert an expectation's verdict to a JSON-serializable dict."""
    return {
        "text": verdict.text,
        "metric": verdict.metric,
        "ok": verdict.held,
        "value": None if verdict.found is None else dump_number(verdict.found),
        "at_least": isinstance(verdict.found, AtLeast),
        "unit": verdict.unit,
        "runs_held": verdict.runs_held,
        "runs_failed": verdict.runs_failed,
        "runs": verdict.runs,
        **({"withheld": verdict.withheld} if verdict.withheld else {}),
    }


def read_verdict(row: Mapping[str, Any]) -> Verdict:
    """Read an expectation's verdict from the row that :func:`dump_verdict` has made."""
    names = ("text", "metric", "unit", "runs_held", "runs_failed", "runs")
    return Verdict(
        held=row["ok"],
        found=read_measured_value(row),
        withheld=row.get("withheld", ""),
        **{name: row[name] for name in names},
    )


def dump_number(value: float) -> float | int | None:
    """Convert a number for JSON: whole numbers become ints, and infinity and NaN become None."""
    if not math.isfinite(value):
        return None
    # Not as an AtLeast, which JSON would write by its Python representation.
    return int(value) if value == int(value) and abs(value) < 2**53 else float(value)


def write_csv(
    path: Path,
    records: Sequence[RunRecord],
    units: Mapping[str, str],
    axes: Sequence[str] = (),
    values: Sequence[Sequence[str]] = (),
) -> None:
    """Write a tidy CSV table with one row per run and metric.

    For a sweep, ``axes`` names the extra columns and ``values`` holds each record's values for them.
    """
    rows = (
        (*point, record.run, name, dump_number(value), units.get(name, ""), int(isinstance(value, AtLeast)))
        for record, point in zip(records, values or [()] * len(records), strict=True)
        for name, value in record.values.items()
    )
    with open_atomic_text(path.parent, path.name) as file:
        write_rows(file, (*axes, *CSV_COLUMNS), rows)


def write_json(path: Path, document: Mapping[str, Any]) -> None:
    """Write a JSON document that people can read."""
    write_file(path.parent, path.name, json.dumps(document, indent=2, ensure_ascii=False, allow_nan=False) + "\n")
