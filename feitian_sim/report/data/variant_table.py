"""The table of a sweep or a comparison as numbers: a row for each value, and a column for each variant."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from feitian_sim.experiments.answer.simulated_share import SIMULATED_SHARE
from feitian_sim.experiments.results.statistics import describe_coverage
from feitian_sim.experiments.results.summary import Verdict, read_measured_value, read_verdict
from feitian_sim.experiments.sweep.measurements import TIMELINE_TITLE
from feitian_sim.experiments.sweep.table_rows import TableRow

#: A part of summary.json or comparison.json.
Part = Mapping[str, Any]


@dataclass(frozen=True, slots=True, kw_only=True)
class VariantValue:
    """The mean over the runs of one variant, in base units. ``mean`` is an ``AtLeast`` if it is a lower bound."""

    mean: float
    #: The 95 % interval of the mean, if the runs give one.
    interval: tuple[float, float] | None = None
    #: Whether it is a count from sampled requests.
    is_estimate: bool = False
    #: ``~`` if its difference from the baseline is within chance, and ``?`` if the runs cannot tell.
    chance_mark: str = ""
    #: The published or closed-form value, if there is one.
    reference: float | None = None
    #: The number of runs that have a value.
    run_count: int = 1
    #: Such as ``2 of 5 runs`` if only some runs have a value; empty otherwise.
    coverage: str = ""
    #: Whether it is a total for which nothing happened in any run.
    is_idle: bool = False


@dataclass(frozen=True, slots=True, kw_only=True)
class VariantRow:
    """One quantity in all variants."""

    definition: TableRow
    #: A label that makes sense without the title of the group, as on the axis of a figure.
    title: str
    unit: str
    #: One for each variant; None where the variant has no value.
    values: Sequence[VariantValue | None]
    #: What the reference values are; empty without any.
    reference_label: str = ""


@dataclass(frozen=True, slots=True, kw_only=True)
class VariantVerdict:
    """The result of an expectation in one variant."""

    verdict: Verdict
    #: Whether the scenario lists the failure under ``expected_failures``.
    is_expected: bool = False


@dataclass(frozen=True, slots=True, kw_only=True)
class VariantTable:
    """The results of all variants, under one condition if the comparison has conditions."""

    #: The keys in which the variants differ.
    axes: Sequence[str]
    #: The heading of each column.
    variants: Sequence[str]
    #: The number of finished runs of each variant.
    run_counts: Sequence[int]
    rows: Sequence[VariantRow]
    #: By the text of an expectation, its result in each variant; None where it was not evaluated.
    expectations: Mapping[str, Sequence[VariantVerdict | None]]


def read_sweep_table(summary: Part) -> VariantTable:
    """Return the table of a sweep, from the content of its summary.json."""
    points = _list_points(summary)
    texts = dict.fromkeys(verdict["text"] for point in summary["points"] for verdict in point["expectations"])
    verdicts = [{verdict["text"]: verdict for verdict in point.get("expectations", ())} for point in points]
    return VariantTable(
        axes=list(summary["axes"]),
        variants=[variant["label"] for variant in summary["variants"]],
        run_counts=[len(point.get("digests", ())) for point in points],
        rows=read_sweep_rows(summary, [TableRow(**row) for row in summary["rows"]]),
        expectations={text: [_read_verdict(own.get(text)) for own in verdicts] for text in texts},
    )


def read_sweep_rows(summary: Part, definitions: Sequence[TableRow]) -> list[VariantRow]:
    """Return any values of a sweep, in the order of the ``variants`` of its summary.json."""
    variants = [
        {estimate["name"]: estimate for estimate in (*point.get("metrics", ()), *point.get("measurements", ()))}
        for point in _list_points(summary)
    ]
    run_counts = [len(point.get("digests", ())) for point in _list_points(summary)]
    rows = []
    for definition in definitions:
        name = definition.name
        first = next((own[name] for own in variants if name in own), {"label": definition.label, "unit": ""})
        values = [
            _read_value(definition, own.get(name), own.get(SIMULATED_SHARE), run_count=run_count)
            for own, run_count in zip(variants, run_counts, strict=True)
        ]
        rows.append(VariantRow(definition=definition, title=first["label"], unit=first["unit"], values=values))
    return rows


def read_comparison_table(document: Part, labels: Mapping[str, str]) -> VariantTable:
    """Return a table of a comparison, from comparison.json. ``labels`` has the point under each column's heading."""
    definitions = [TableRow(**stored) for stored in document["rows"]]
    return VariantTable(
        axes=document["axes"],
        variants=list(labels),
        run_counts=[document["run_counts"].get(label, 0) for label in labels.values()],
        rows=read_comparison_rows(document, definitions, list(labels.values())),
        expectations={
            entry["text"]: [_read_verdict(entry["variants"].get(label)) for label in labels.values()]
            for entry in document["expectations"]
        },
    )


def read_comparison_rows(document: Part, definitions: Sequence[TableRow], labels: Sequence[str]) -> list[VariantRow]:
    """Return any values of a comparison, for the points with these labels.

    A row is left out if only the variants under other conditions have it.
    """
    metrics = {metric["name"]: metric for metric in document["metrics"]}
    shares = metrics.get(SIMULATED_SHARE, {}).get("variants", {})
    rows = []
    for definition in definitions:
        metric = metrics.get(definition.name, {"label": definition.label, "unit": "", "variants": {}})
        reference = metric.get("reference", {"quantity": "", "values": {}})
        values = []
        for label in labels:
            estimate = metric["variants"].get(label)
            run_count = document["run_counts"].get(label, 0)
            values.append(
                _read_value(
                    definition,
                    estimate,
                    shares.get(label),
                    run_count=run_count,
                    chance_mark=_choose_chance_mark(estimate, run_count),
                    reference=reference["values"].get(label),
                )
            )
        measured_values = [value for value in values if value and not value.is_idle]
        is_absent = not any(value.mean or definition.group != TIMELINE_TITLE for value in measured_values)
        if not (is_absent and not is_always_idle(metric) and document["conditions"]):
            rows.append(
                VariantRow(
                    definition=definition,
                    title=metric["label"],
                    unit=metric["unit"],
                    values=values,
                    reference_label=reference["quantity"],
                )
            )
    return rows


def is_always_idle(metric: Part) -> bool:
    """Return whether no run of any variant had anything to measure for an entry of ``metrics`` in comparison.json."""
    return all(cell.get("idle") for cell in metric["variants"].values())


def list_definitions(document: Part, expected: Sequence[str]) -> list[TableRow]:
    """Return the rows of ``show`` in a summary.json or comparison.json, or else its table and the ``expected`` values.

    A value that is no row of the table has no group.
    """
    stored = {row["name"]: TableRow(**row) for row in document["rows"]}
    names = dict.fromkeys(document["show"] or (*stored, *expected))
    return [stored.get(name) or TableRow(group="", name=name, label=name) for name in names]


def _list_points(summary: Part) -> list[Part]:
    """Return the results of each variant; they are empty if none of its runs has finished."""
    return [
        next((point for point in summary["points"] if point["axes"] == variant["axes"]), {})
        for variant in summary["variants"]
    ]


def _read_value(
    definition: TableRow,
    estimate: Part | None,
    simulated_share: Part | None,
    *,
    run_count: int,
    chance_mark: str = "",
    reference: float | None = None,
) -> VariantValue | None:
    if estimate is None or (mean := read_measured_value(estimate)) is None:
        return None
    low, high = estimate["interval"] or (None, None)
    is_sampled = simulated_share is not None and (simulated_share["value"] or 0) < 1
    return VariantValue(
        mean=mean,
        interval=None if low is None or high is None else (low, high),
        is_estimate=definition.counts_requests and is_sampled,
        chance_mark=chance_mark,
        reference=reference,
        run_count=estimate["runs"],
        coverage=describe_coverage(estimate["runs"], run_count),
        is_idle=bool(estimate.get("idle")),
    )


def _read_verdict(stored: Part | None) -> VariantVerdict | None:
    if stored is None:
        return None
    return VariantVerdict(verdict=read_verdict(stored), is_expected=bool(stored.get("expected")))


def _choose_chance_mark(estimate: Part | None, run_count: int) -> str:
    """Return the mark of a value; empty for the baseline, a lower bound, no difference, or one beyond chance."""
    difference = estimate and estimate.get("difference")
    if not difference or difference["bound"] or not difference["value"]:
        return ""
    if difference["within_chance"] is None:
        return "?" if run_count > 1 else ""
    return "~" if difference["within_chance"] else ""
