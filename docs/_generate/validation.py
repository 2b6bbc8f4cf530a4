"""The validation page, from ``results/reference/validation.csv`` and the validation scenarios. Nothing is simulated."""

import csv
import re
from collections import Counter, defaultdict
from collections.abc import Iterable, Sequence
from functools import cache
from pathlib import Path

from ruamel.yaml import YAML

from feitian_sim.experiments.validation.validate import LEFT_OUT, OK
from feitian_sim.scenario.validation_config import CLASSES

ROOT = Path(__file__).resolve().parents[2]
TABLE = ROOT / "results" / "reference" / "validation.csv"
#: One line of the table, by column.
Row = dict[str, str]
_SHOWS = {
    "recorded": "the preset matches a small installation of the product",
    "prediction": "the model matches a real system in this experiment",
    "bound": "the model does not contradict the measurement; such a bound is easy to meet",
    "calibrated": "the model can be made to match; it is no independent evidence",
    "program": "the two implementations agree",
    "analytic": "the code computes its own model correctly",
}


def page(table: Path = TABLE) -> str:
    """Return the page as Markdown: the rows of ``table`` that hold, by class and by scenario."""
    with table.open(encoding="utf-8", newline="") as file:
        rows = [row for row in csv.DictReader(file) if row["class"]]
    blocks = [
        "# Validation",
        f"The validations compare the simulator with {len(rows)} reference values. "
        "[The table of all rows](../results/reference/validation.csv) has each value with its source, its tolerance, the "
        "simulated value and the likely cause of a miss. `feitian validate NAME` repeats one validation. "
        "[What can be trusted](explanation/evidence.md) sums up the errors by kind of question.",
        _describe_versions(rows),
        "![Simulated against measured values of the predictions](../results/reference/validation.svg)",
        "## By class",
        "A row *holds* if it is within its tolerance, which this project chose. Most predictions extrapolate from a "
        "calibrated point of the same experiment, and some recordings have guided the models.",
        _format_classes(rows),
        "## By scenario",
        "A name that ends in `*` stands for the recordings of one product on the testbed.",
        _format_scenarios(rows),
    ]
    return "\n\n".join(blocks) + "\n"


def _describe_versions(rows: list[Row]) -> str:
    """Name the version that made most results, and the scenarios whose results another version made."""
    (usual, _), *others = Counter(row["version"] for row in rows).most_common()
    if not others:
        return f"Version {usual} made all results."
    exceptions = (
        f"version {version} made those of "
        + " and ".join(dict.fromkeys(f"`{row['scenario']}`" for row in rows if row["version"] == version))
        for version, _ in others
    )
    return (
        f"Version {usual} made most results, but {', and '.join(exceptions)}. Another version may give other values: "
        "[Limitations](explanation/limitations.md) lists the misses that are known."
    )


def _format_classes(rows: list[Row]) -> str:
    return _format_table(
        ("Class", "The reference value is", "Agreement shows that", "Rows that hold"),
        (
            (name, meaning, _SHOWS[name], _format_count(of_class))
            for name, meaning in CLASSES.items()
            if (of_class := [row for row in rows if row["class"] == name])
        ),
    )


def _format_scenarios(rows: list[Row]) -> str:
    groups: defaultdict[tuple[str, str], list[Row]] = defaultdict(list)
    for row in rows:
        groups[_describe_scenario(row["scenario"])].append(row)
    lines = []
    for (name, question), group in groups.items():
        counts = (
            f"{class_}: {_format_count(of_class)}"
            for class_ in CLASSES
            if (of_class := [row for row in group if row["class"] == class_])
        )
        lines.append((f"`{name}`", _escape(question), "; ".join(counts)))
    return _format_table(("Validation", "Question", "Rows that hold"), lines)


@cache
def _describe_scenario(name: str) -> tuple[str, str]:
    """Return the name and the question of a scenario's line. The recordings of one product share a line."""
    if testbed := re.match(r"testbed-\w+-", name):
        return f"{testbed[0]}*", "Does the preset match the recordings?"
    keys = YAML(typ="safe").load(ROOT / "scenarios" / "validation" / f"{name}.yaml")
    return name, keys["question"]


def _format_count(rows: list[Row]) -> str:
    """Say how many of the rows hold. A known gap is a miss even if it was not run for this table."""
    held = sum(row["verdict"] == OK for row in rows)
    not_run = sum(row["verdict"] == LEFT_OUT and not row["accepted"] for row in rows)
    return f"{held} of {len(rows)}" + (f" ({not_run} not run)" if not_run else "")


def _escape(text: str) -> str:
    """Escape plain text for Markdown: formulas contain ``*``, ``_`` and ``|``."""
    return re.sub(r"([\\`*_\[\]<>|$])", r"\\\1", " ".join(text.split()))


def _format_table(columns: Sequence[str], rows: Iterable[Sequence[str]]) -> str:
    return "\n".join(f"| {' | '.join(line)} |" for line in (columns, ["---"] * len(columns), *rows))
