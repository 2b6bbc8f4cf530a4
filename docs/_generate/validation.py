"""The validation page, from ``results/reference/validation.csv`` and the validation scenarios. Nothing is simulated."""

import csv
import re
from collections.abc import Iterable, Sequence
from pathlib import Path
from typing import Any

from ruamel.yaml import YAML

from feitian_sim.experiments.validation.agreement import count_agreement
from feitian_sim.experiments.validation.validate import FAILED, GAP, LEFT_OUT, OK, count_verdicts
from feitian_sim.kernel.number_format import format_quantity
from feitian_sim.scenario.validation_config import CLASSES

ROOT = Path(__file__).resolve().parents[2]
TABLE = ROOT / "results" / "reference" / "validation.csv"
#: One line of the table, by column.
Row = dict[str, str]
_NUMBERS = ("Published", "Simulated", "Tolerance")
_RESULTS = {OK: "holds", GAP: "known gap", FAILED: "**failed**", LEFT_OUT: "not run"}
_SHOWS = {
    "recorded": "the preset matches a small installation of the product, on slow links and without disks",
    "prediction": "the model matches a real system in this experiment",
    "bound": "the model does not contradict the measurement; such a bound is easy to meet",
    "calibrated": "the model can be made to match; it is no independent evidence",
    "program": "the two implementations agree",
    "analytic": "the code computes its own model correctly",
}


def page(table: Path = TABLE) -> str:
    """Return the page as Markdown: the conclusions, then a section for each validation in ``table``."""
    with table.open(encoding="utf-8", newline="") as file:
        rows = list(csv.DictReader(file))
    compared = [row for row in rows if row["class"]]
    scenarios = _scenarios()
    blocks = ["# Validation", *_conclusions(compared), *_predictions(compared), *_misses(compared), *_not_run(compared)]
    blocks.append("## All validations")
    for name in dict.fromkeys(row["scenario"] for row in rows):
        blocks += _section(*scenarios[name], [row for row in rows if row["scenario"] == name])
    return "\n\n".join(blocks) + "\n"


def _scenarios() -> dict[str, tuple[str, dict[str, Any]]]:
    """The name for ``feitian validate`` and the keys of each validation, by the name of the scenario."""
    paths = (ROOT / "scenarios" / "validation").glob("*.yaml")
    documents = {path.stem: YAML(typ="safe").load(path) for path in paths}
    return {keys["name"]: (stem, keys) for stem, keys in documents.items()}


def _is_miss(row: Row) -> bool:
    """Whether the row is outside its tolerance. A known gap counts even if it was not run for this table."""
    return row["verdict"] in (GAP, FAILED) or bool(row["accepted"])


def _is_unknown(row: Row) -> bool:
    return row["verdict"] == LEFT_OUT and not _is_miss(row)


def _conclusions(rows: list[Row]) -> list[str]:
    predictions = [row for row in rows if row["class"] == "prediction"]
    held = [row for row in predictions if row["verdict"] == OK]
    recordings = [row for row in rows if row["class"] == "recorded"]
    counts = count_verdicts((row["class"], GAP if _is_miss(row) else row["verdict"]) for row in rows)
    agreement = count_agreement(
        (float(row["published"]), float(row["simulated"]) if row["simulated"] else None)
        for row in predictions
        if row["verdict"] != LEFT_OUT
    )
    return [
        f"The simulator is compared with {len(rows)} reference values. Only {len(predictions)} of them are predictions "
        f"of published measurements. **Predictions within tolerance: {len(held)}. "
        f"Outside it: {sum(map(_is_miss, predictions))}. Not run for this page: {sum(map(_is_unknown, predictions))}.**",
        str(agreement),
        f"Another {len(recordings)} are [recordings of real systems](how-to/run-the-testbed.md), of which "
        f"{sum(row['verdict'] == OK for row in recordings)} are within tolerance. Some have guided the models.",
        "![Simulated against measured values of the predictions](../results/reference/validation.svg)",
        "Use the simulator to compare designs and to study trends. Before you rely on an absolute throughput, latency or "
        "job time, calibrate the scenario against a measurement of your own system. Most predictions extrapolate from a "
        "calibrated point of the same experiment, and this project chose the tolerances. A behaviour that has no "
        "prediction or recording below has not been compared with a real system. "
        "[What can be trusted](explanation/evidence.md) sums up these rows by kind of question.",
        _table(
            ("Class", "The reference value is", "Agreement shows that", "Rows", "Hold", "Do not hold", "Not run"),
            (
                (name, meaning, _SHOWS[name], sum(counts[name].values()), *(counts[name][v] for v in (OK, GAP, LEFT_OUT)))
                for name, meaning in CLASSES.items()
            ),
        ),
        f"The results are from version {', '.join(sorted({row['version'] for row in rows}))}. A simulated value marked "
        "*(accepted)* was not run for this page: it is the value at which a known gap was accepted.",
    ]


def _predictions(rows: list[Row]) -> list[str]:
    held = [row for row in rows if row["class"] == "prediction" and row["verdict"] == OK]
    cells = [(row["scenario"], _text(row["quantity"]), *_numbers(row)) for row in held]
    return ["## Predictions that hold", _table(("Validation", "Quantity", *_NUMBERS), cells)]


def _misses(rows: list[Row]) -> list[str]:
    blocks = ["## What does not hold"]
    titles = {
        "recorded": "Recordings",
        "prediction": "Predictions",
        "calibrated": "Outside the tolerance even after calibration",
    }
    for name, title in titles.items():
        cells = [
            (row["scenario"], _text(row["quantity"]), *_numbers(row), _text(row["reason"]))
            for row in rows
            if row["class"] == name and _is_miss(row)
        ]
        blocks += [f"### {title}", _table(("Validation", "Quantity", *_NUMBERS, "Likely cause"), cells)]
    others = [row for row in rows if row["class"] in ("bound", "program", "analytic") and _is_miss(row)]
    return [*blocks, "### Differences from bounds, formulas and other programs", _by_validation(others)]


def _not_run(rows: list[Row]) -> list[str]:
    return [
        "## Not run",
        "A row without a result is no evidence either way. It is left out if its validation is slow and only the quick "
        "ones were run, or if it needs a published data file that was missing. `feitian validate NAME` runs it.",
        _by_validation([row for row in rows if _is_unknown(row)]),
    ]


def _by_validation(rows: list[Row]) -> str:
    names = [row["scenario"] for row in rows]
    return (
        f"Rows by validation: {', '.join(f'{n} ({names.count(n)})' for n in dict.fromkeys(names))}." if rows else "None."
    )


def _section(stem: str, keys: dict[str, Any], rows: list[Row]) -> list[str]:
    blocks = [
        f"### {keys['name']}",
        f"**{_text(keys['question'])}**",
        *([_text(keys["description"])] if "description" in keys else []),
        f"Source: {_text(keys['validation']['source'])}. To repeat it: `feitian validate {stem}`.",
        _table(
            ("Quantity", "Class", *_NUMBERS, "Result", "Source"),
            (
                (_text(row["quantity"]), row["class"], *_numbers(row), _result(row), _text(row["source"]))
                for row in rows
                if row["class"]
            ),
        ),
    ]
    for title, has_class in (("Known gaps:", True), ("Published values that the model cannot express:", False)):
        quantities: dict[str, list[str]] = {}
        for row in rows:
            if row["reason"] and bool(row["class"]) == has_class:
                quantities.setdefault(row["reason"], []).append(_text(row["quantity"]))
        if quantities:
            blocks += [title, "\n".join(f"- *{'; '.join(names)}*: {_text(why)}" for why, names in quantities.items())]
    return blocks


def _result(row: Row) -> str:
    return _RESULTS[GAP if row["verdict"] == LEFT_OUT and _is_miss(row) else row["verdict"]]


def _numbers(row: Row) -> tuple[str, str, str]:
    def shown(column: str) -> str:
        return format_quantity(float(row[column]) if row[column] else None, row["unit"])

    is_accepted = row["verdict"] == LEFT_OUT and _is_miss(row)
    simulated = f"{shown('accepted')} *(accepted)*" if is_accepted else shown("simulated")
    # A statistical tolerance is known only after the run.
    tolerance = f"± {shown('tolerance')}" if row["tolerance"] else "-"
    return shown("published"), simulated, "at most the published value" if row["bound"] else tolerance


def _text(text: str) -> str:
    """Escape plain text for Markdown: formulas contain ``*``, ``_`` and ``|``."""
    return re.sub(r"([\\`*_\[\]<>|$])", r"\\\1", " ".join(text.split()))


def _table(columns: Sequence[str], rows: Iterable[Sequence[object]]) -> str:
    body = list(rows)
    lines = (columns, ["---"] * len(columns), *body)
    return "\n".join(f"| {' | '.join(map(str, line))} |" for line in lines) if body else "None."
