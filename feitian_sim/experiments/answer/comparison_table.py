"""Formats the content of comparison.json as a table, for the terminal and the HTML report."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from feitian_sim.experiments.results.summary import measured
from feitian_sim.kernel.number_format import format_number, format_quantity

Part = Mapping[str, Any]


@dataclass(frozen=True, slots=True)
class TableCell:
    """One variant's cell in a table row.

    ``notes`` holds alternative annotations to print after ``text``, from the longest to the shortest.
    """

    text: str
    notes: tuple[str, ...] = ()
    #: ``best``, ``pass``, ``failed``, ``unknown``, or empty.
    state: str = ""
    #: The 95 % interval of the mean.
    interval: str = ""


@dataclass(frozen=True, slots=True)
class TableRow:
    """A comparison table row with a cell per variant; ``metric`` is its comparison.json entry, if any."""

    label: str
    cells: tuple[TableCell, ...]
    metric: Part | None = None


def expectation_label(text: str, metric: str, label: str) -> str:
    """Replace the metric name in an expectation with its label, as in ``read latency, p99 < 200ms``."""
    return f"{label} {text.strip().removeprefix(metric).strip()}"


def verdict_cell(verdict: Part | None) -> TableCell:
    """Format an expectation's verdict from summary.json as a table cell.

    For example, the text is ``FAILED 231 ms`` and the note is ``in 2 of 5 runs``. The verdict is UNKNOWN if the measured
    work had not ended.
    """
    if verdict is None:
        return TableCell("-")
    state = "pass" if verdict["ok"] else "failed" if verdict["runs_failed"] else "unknown"
    runs = verdict["runs"]
    count = runs if verdict["ok"] else verdict["runs_failed"] or runs - verdict["runs_held"]
    notes = (f"in {count} of {runs} runs", f"({count}/{runs})") if runs > 1 and not verdict["ok"] else ()
    found = "no value" if verdict["value"] is None else format_quantity(measured(verdict), verdict["unit"])
    return TableCell(f"{state.upper()} {found}", notes, state)


def main_rows(document: Part, room: int) -> list[TableRow]:
    """Return about ``room`` table rows with the expectations and the most important metrics.

    Expectations that a variant misses, and metrics that the answer cites, come first and are never left out.
    """
    by_name = {row["name"]: row for row in document["metrics"]}
    goals = {name: metric_rows(by_name[name], document) for name in document["goals"]}
    kept = {name for name in document["cited"] if name in goals}
    head = _loss_rows(document)
    wanted = max(sum(len(goals[name]) for name in kept), min(len(goals), 2 * room // 3))
    head = expectation_rows(document, room - wanted - len(head)) + head
    left = room - len(head) - sum(len(goals[name]) for name in kept)
    # The first two goals are shown even without a significant difference; of the others, significant ones go first.
    names = list(goals)
    for name in (*names[:2], *sorted(names[2:], key=lambda name: not is_significant(by_name[name]))):
        if name not in kept and len(goals[name]) <= left:
            kept.add(name)
            left -= len(goals[name])
    ordered = dict.fromkeys((*document["cited"], *goals))
    return head + [row for name in ordered if name in kept for row in goals[name]]


def is_significant(row: Part) -> bool:
    """Whether any variant differs significantly from the baseline, or has a value missing in the baseline."""
    differences = [cell.get("difference") for cell in row["variants"].values()]
    return differences.count(None) > 1 or any(found["significant"] for found in differences if found)


def expectation_rows(document: Part, room: int) -> list[TableRow]:
    """Return a row per expectation, failures first.

    If the rows exceed ``room``, expectations that all variants meet are merged into one row.
    """
    rows = [
        TableRow(entry["label"], tuple(verdict_cell(entry["variants"].get(label)) for label in document["variants"]))
        for entry in document["expectations"]
    ]
    met = [row for row in rows if all(cell.state == "pass" for cell in row.cells)]
    missed = [row for row in rows if row not in met]
    shown = max(0, room - len(missed) - 1)
    if len(met) <= shown + 1:
        return missed + met
    label = f"{len(met) - shown} {'other ' if missed or shown else ''}expectations"
    return [*missed, *met[:shown], TableRow(label, (TableCell("PASS", state="pass"),) * len(document["variants"]))]


def metric_rows(row: Part, document: Part) -> list[TableRow]:
    """Return a metric's row, followed by a row of published or closed-form values if there are any."""
    labels: Sequence[str] = document["variants"]
    rows = [TableRow(row["label"], tuple(_cell(row, label, document["baseline"]) for label in labels), row)]
    if "reference" in row:
        values = (row["reference"]["values"].get(label) for label in labels)
        cells = tuple(TableCell("" if value is None else format_quantity(value, row["unit"])) for value in values)
        rows.append(TableRow(f"  {row['reference']['quantity']}", cells))
    return rows


def _loss_rows(document: Part) -> list[TableRow]:
    """Return a row with the number of runs that lost a chunk and its interval; no row if nothing was lost."""
    losses = [document["runs_with_loss"][label] for label in document["variants"]]
    if not any(loss and loss["hits"] for loss in losses):
        return []
    cells = tuple(
        TableCell(f"{loss['hits']} of {loss['runs']}", (f"({_span(loss['interval'], 'ratio')})", ""))
        if loss
        else TableCell("-")
        for loss in losses
    )
    return [TableRow("runs that lost a chunk", cells)]


def _span(interval: Sequence[float | None], unit: str) -> str:
    return " to ".join("?" if end is None else format_quantity(end, unit) for end in interval)


def _cell(row: Part, label: str, baseline: str) -> TableCell:
    cell = row["variants"].get(label)
    if cell is None:
        return TableCell("-")
    difference = cell.get("difference")
    return TableCell(
        format_quantity(measured(cell), row["unit"]),
        _difference(difference, cell, row["variants"][baseline]) if difference else (),
        "best" if label in row["best"] else "",
        _span(cell["interval"], row["unit"]) if cell["interval"] else "",
    )


def _difference(difference: Part, cell: Part, baseline: Part) -> tuple[str, ...]:
    """Format the difference from the baseline in percent: with its interval, without it, and in compact form.

    A difference that may be chance or too small to matter is put in brackets, and its compact form is ``~``.
    """
    if difference["value"] is None or not baseline["value"]:
        return ()
    if cell["at_least"] and baseline["at_least"]:
        return ("[?]", "[?]", "")
    percent = 100 / abs(baseline["value"])
    value = percent * difference["value"]
    if difference["bound"]:
        texts = [f"{'>' if difference['bound'] == 'lower' else '<'} {_signed(value)} %"]
    elif difference["method"] == "equal" and not value:
        return ("=",)
    elif all(abs(percent * end) < 0.005 for end in difference["interval"] or (difference["value"],)):
        return ("≈",)
    else:
        texts = [f"{_signed(value)} %"]
        if difference["interval"] and difference["method"] != "equal":
            low, high = (percent * end for end in difference["interval"])
            below, above = value - low, high - value
            is_symmetric = max(below, above) < 1.5 * min(below, above)
            if low < -100 <= value and baseline["value"] > 0:
                # An amount cannot fall by more than all of it.
                low = -100.0
                is_symmetric = False
            spread = f"±{_rounded(max(below, above))}" if is_symmetric else f" ({_signed(low)} to {_signed(high)})"
            # The interval of skewed values can include zero although their ratios or ranges show the difference.
            if not (difference["significant"] and low <= 0 <= high):
                texts.insert(0, f"{_signed(value)}{spread.removesuffix('±0')} %")
    if difference["significant"]:
        return texts[0], texts[-1], texts[-1].replace(" ", "")
    return f"[{texts[0]}]", f"[{texts[-1]}]", "~"


def _rounded(percent: float) -> str:
    """Format a percentage with two significant digits and at most two decimals."""
    return format_number(round(percent, 0 if percent >= 10 else 1 if percent >= 1 else 2))


def _signed(percent: float) -> str:
    return f"{'-' if percent < 0 else '+'}{_rounded(abs(percent))}"
