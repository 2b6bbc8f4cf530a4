"""The answer and the table of a sweep as text, from its ``summary.json``; for the terminal, the report and Python."""

from __future__ import annotations

import math
from collections.abc import Mapping
from typing import Any

from feitian_sim.experiments.answer.comparison_table import expectation_label, verdict_cell
from feitian_sim.experiments.answer.simulated_share import shared_layout_sentence
from feitian_sim.experiments.results.summary import measured
from feitian_sim.kernel.number_format import format_quantity
from feitian_sim.scenario.metrics import library

Part = Mapping[str, Any]
#: Maximum number of points named for one missed expectation; --json and summary.json have all.
_MAX_MISSES = 4


def answer_lines(summary: Part) -> list[str]:
    """Return a line per expectation, the failed ones first, with the points at which it failed."""
    points, missed, met = summary["points"], list[str](), list[str]()
    for verdicts in zip(*(point["expectations"] for point in points), strict=True):
        first = verdicts[0]
        name = expectation_label(first["text"], first["metric"], library().label(first["metric"]))
        cells = {
            " ".join(f"{key}={value}" for key, value in point["axes"].items()): verdict_cell(verdict)
            for point, verdict in zip(points, verdicts, strict=True)
            if not verdict["ok"]
        }
        passed = f"PASS at {len(points) - len(cells)} of {len(points)} points"
        misses = [" ".join((cell.text, *cell.notes[:1], "at", label)) for label, cell in cells.items()]
        more = [f"{len(misses) - _MAX_MISSES} more"] if len(misses) > _MAX_MISSES else []
        (missed if cells else met).append(f"{name}: {'; '.join((*misses[:_MAX_MISSES], *more, passed))}")
    if len(points) > 1 and all(point["digests"] == points[0]["digests"] for point in points):
        met.append("The runs are identical at all points: the swept values have no effect in this scenario.")
    if (sharing := summary.get("sharing_layout")) and summary["runs"] > 1:
        met.append(
            shared_layout_sentence(f"The runs of {'each point' if len(sharing) >= len(points) else 'some points'}")
        )
    return missed + met


def table(summary: Part, max_metrics: int | None = None) -> tuple[list[str], list[list[str]]]:
    """Return the columns, and a row per point: the values of the axes, then the means of the leading metrics."""
    axes, shown = summary["axes"], summary["shown"][:max_metrics]
    rows = [
        [*(point["axes"].get(key, "") for key in axes), *(_cell(name, point) for name in shown)]
        for point in summary["points"]
    ]
    return [*axes, *(library().label(name, runs=summary["runs"]) for name in shown)], rows


def _cell(name: str, point: Part) -> str:
    """Format a metric's mean at a point, prefixed with the verdict of its expectations."""
    text = next((_mean(row) for row in point["metrics"] if row["name"] == name), "-")
    own = [verdict for verdict in point["expectations"] if verdict["metric"] == name]
    if all(verdict["ok"] for verdict in own):
        return f"PASS {text}" if own else text
    return f"{'FAILED' if any(verdict['runs_failed'] for verdict in own) else 'UNKNOWN'} {text}"


def _mean(row: Part) -> str:
    """Format a mean with its 95 % interval: as ± a share, or by its ends if the metric's range has cut it."""
    text = format_quantity(measured(row), row["unit"])
    low, high = row["interval"] or (None, None)
    if not row["value"] or low is None or high is None or low == high or row["at_least"]:
        return text
    percent = math.ceil(100 * abs(high / row["value"] - 1))
    exceeds_whole = row["unit"] == "ratio" and high <= 1 < row["value"] * (1 + percent / 100)
    if exceeds_whole or not math.isclose((low + high) / 2, row["value"]):
        return f"{text} ({format_quantity(low, row['unit'])} to {format_quantity(high, row['unit'])})"
    return f"{text} ±{percent} %"
