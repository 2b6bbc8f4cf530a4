"""The sections of a comparison's main table, from comparison.json, for the report and for overview.csv."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from feitian_sim.experiments.planning.model import RepairOutcome
from feitian_sim.experiments.results.confinement import open_atomic_text
from feitian_sim.experiments.results.csv_tables import OVERVIEW_KEYS, OVERVIEW_NOTE, write_rows
from feitian_sim.experiments.results.statistics import describe_coverage
from feitian_sim.kernel.measures.phrases import capitalize

Part = Mapping[str, Any]

OVERVIEW_FILE = "overview.csv"


@dataclass(frozen=True, slots=True)
class Group:
    """A section of the table. ``labels`` has the point in each column, and ``metrics`` entries of comparison.json."""

    title: str
    labels: Sequence[str]
    metrics: Sequence[Part]


def list_columns(document: Part) -> list[str]:
    """Return the heading of each variant's column."""
    if conditions := document["conditions"]:
        return list(dict.fromkeys(variant for condition in conditions for variant in condition["labels"]))
    return list(document["variants"])


def list_groups(document: Part) -> list[Group]:
    """Return a group for each condition, or a single group without a title."""
    columns = list_columns(document)
    by_name = {metric["name"]: metric for metric in document["metrics"]}
    metrics = [by_name[row["name"]] for row in document["rows"] if row["name"] in by_name]
    if not document["conditions"]:
        return [Group("", columns, metrics)]
    return [
        Group(
            title=capitalize(condition["name"]),
            labels=[condition["labels"].get(column, "") for column in columns],
            metrics=[metric for metric in metrics if metric["variants"].keys() & condition["labels"].values()],
        )
        for condition in document["conditions"]
    ]


def list_repair_outcomes(document: Part, group: Group) -> list[str]:
    """Return how the repair ended in each column of a group; empty if there is nothing but success to report."""
    if document["unrepaired"].keys().isdisjoint(group.labels):
        return []
    return [
        document["unrepaired"].get(label, RepairOutcome.REPAIRED.value) if document["run_counts"].get(label) else "-"
        for label in group.labels
    ]


def write_overview(document: Part, folder: Path) -> None:
    """Write the table as CSV, with numbers in base units. ``note`` names lower bounds and whatever has no number."""
    columns = list_columns(document)
    rows = []
    for group in list_groups(document):
        for metric in group.metrics:
            values = [metric["variants"].get(label, {}).get("value") for label in group.labels]
            notes = [
                f"{column}: {note}"
                for column, label in zip(columns, group.labels, strict=True)
                if (note := _format_note(document, metric, label))
            ]
            rows.append((group.title, metric["name"], metric["label"], metric["unit"], *values, "; ".join(notes)))
    with open_atomic_text(folder, OVERVIEW_FILE) as file:
        write_rows(file, (*OVERVIEW_KEYS, *columns, OVERVIEW_NOTE), rows)


def _format_note(document: Part, metric: Part, label: str) -> str:
    cell = metric["variants"].get(label, {})
    notes = ["lower bound"] if cell.get("at_least") else []
    if cell and (coverage := describe_coverage(cell["runs"], document["run_counts"][label])):
        notes.append(f"mean of {coverage}")
    if cell.get("difference", {}).get("within_chance"):
        notes.append("within chance")
    if label in document["unrepaired"]:
        notes.append(f"not repaired ({document['unrepaired'][label]})")
    return ", ".join(notes)
