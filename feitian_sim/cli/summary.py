"""Summary that ``feitian run`` prints: metrics, verdicts, the results folder, and the next command."""

from __future__ import annotations

import math
import os
from pathlib import Path
from typing import TYPE_CHECKING

import click

from feitian_sim.cli.output import LINES_MOST, number, print_table, quantity

if TYPE_CHECKING:
    from feitian_sim.experiments.run import Experiment
    from feitian_sim.experiments.statistics import Estimate
    from feitian_sim.experiments.summary import Summary, Verdict

#: Lines that are no rows of the table: title, heading with its line, and the last lines.
_FRAME = 8
#: Most lines with answers of queries.
_ANSWERS_MOST = 12
#: With this begins the answer of a query that has failed: the code of its error.
_FAILED = "ODPS-"
_SPREAD = ("p50", "p95", "max", "open")
#: Subsystems in order: what users notice first, what happened to the cluster last.
_PARTS = (
    "dayu",
    "ace",
    "rds",
    "ecs",
    "odps",
    "oss",
    "ots",
    "fuxi",
    "pangu",
    "shennong",
    "workloads",
    "nuwa",
    "zhongkui",
    "kuafu",
    "hardware",
    "faults",
)
Row = tuple[str, str, str, str, str]


def print_summary(done: Experiment, lines_most: int = LINES_MOST) -> None:
    """Print the summary, with at most so many lines."""
    click.echo(_title(done))
    answers = _answers(done)
    for line in answers:
        click.echo(line)
    rows = _rows(done.summary)
    room = max(1, lines_most - _FRAME - len(answers))
    # A single run has no interval, and not every scenario has expectations.
    columns = ["metric", "value", "95 % interval", "spread", "expected"]
    kept = [at for at in range(5) if (at != 2 or done.summary.runs > 1) and (at != 4 or done.summary.verdicts)]
    print_table([columns[at] for at in kept], [[row[at] for at in kept] for row in rows[:room]], right=(1,), fold=False)
    for line in _last_lines(done, max(0, len(rows) - room)):
        click.echo(line)


def _answers(done: Experiment) -> list[str]:
    """The answers of queries in the first run, below the names of their files; those that failed come first."""
    from feitian_sim.experiments.run_folder import finished_runs

    first = next(iter(finished_runs(done.directory)), None)
    files = sorted((first / "answers").glob("*.csv")) if first is not None else []
    found = [(path, path.read_text(encoding="utf-8").splitlines()) for path in files]
    found.sort(key=lambda one: not one[1][:1][0].startswith(_FAILED) if one[1] else True)
    lines: list[str] = []
    for place, (path, rows) in enumerate(found):
        room = _ANSWERS_MOST - len(lines) - 1
        if room < min(2, len(rows)):
            lines.append(f"... {len(found) - place} more answers in {shown_path(path.parent)}")
            break
        lines += [f"Answer   {shown_path(path)}", *(f"  {row}" for row in rows[:room])]
        if len(rows) > room:
            lines.append(f"  ... {len(rows) - room} more lines")
    return lines


def _title(done: Experiment) -> str:
    runs = "1 run" if done.summary.runs == 1 else f"{done.summary.runs} runs"
    warmups = [record.warmup_s for record in done.records]
    warmup = f" (warm-up {quantity(max(warmups), 's')})" if max(warmups, default=0.0) > 0 else ""
    return (
        f"{done.summary.name}: seed {done.summary.seed}, {runs} of {quantity(done.duration_s, 's')}{warmup} simulated, "
        f"{number(done.events)} events in {done.wall_seconds:.1f} s, digest {done.summary.digest[:12]}"
    )


def _rows(summary: Summary) -> list[Row]:
    """One row per metric: first those with expectations, last those that are zero."""
    by_metric: dict[str, dict[str, Estimate]] = {}
    for estimate in summary.metrics:
        name, statistic = _split(estimate.name)
        by_metric.setdefault(name, {})[statistic] = estimate
    expected: dict[str, list[Verdict]] = {}
    for verdict in summary.verdicts:
        expected.setdefault(_split(verdict.metric)[0], []).append(verdict)
    shown = [name for name, parts in by_metric.items() if "" in parts or "mean" in parts]
    names = dict.fromkeys([*expected, *shown])
    order = sorted(names, key=lambda name: _rank(name, by_metric.get(name, {}), expected.get(name, [])))
    return [_row(name, by_metric.get(name, {}), expected.get(name, [])) for name in order]


def _split(name: str) -> tuple[str, str]:
    """``pangu.recovery_s.p95`` as metric and statistic: ``pangu.recovery_s``, ``p95``."""
    head, _, tail = name.rpartition(".")
    return (head, tail) if "." in head else (name, "")


def _rank(name: str, parts: dict[str, Estimate], verdicts: list[Verdict]) -> tuple[int, bool, int]:
    missed = any(not verdict.held for verdict in verdicts)
    zero = not any(estimate.value for key, estimate in parts.items() if key != "count")
    part = name.partition(".")[0]
    # Expectations that do not hold come first.
    return 0 if missed else 1 if verdicts else 2, zero, _PARTS.index(part) if part in _PARTS else len(_PARTS)


def _row(name: str, parts: dict[str, Estimate], verdicts: list[Verdict]) -> Row:
    from feitian_sim.kernel.metric import most

    words = "  ".join(map(_words, verdicts))
    main = parts.get("") or parts.get("mean")
    if main is None:
        return (name, "-", "", "nothing to measure", words)
    shown = "" if main.interval is None else " .. ".join(quantity(bound, main.unit) for bound in main.interval)
    told = [key for key in _SPREAD if key in parts and (key != "open" or parts[key].value)]
    spread = "  ".join(f"{key} {quantity(parts[key].value, parts[key].unit)}" for key in told)
    value = quantity(main.value, main.unit)
    return (name, f"{value}, not ended" if most(main.value) == math.inf else value, shown, spread, words)


def _words(verdict: Verdict) -> str:
    """``held p95 < 30m``; for several runs, also the number of runs in which it failed or is not known."""
    statistic = _split(verdict.metric)[1]
    condition = verdict.text.strip().removeprefix(verdict.metric).strip()
    text = f"{statistic} {condition}" if statistic else condition
    if verdict.held:
        return f"held {text}"
    missed = verdict.runs_failed or verdict.runs - verdict.runs_held
    text += f" in {missed} of {verdict.runs} runs" if verdict.runs > 1 else ""
    return f"FAILED {text}" if verdict.runs_failed else f"not known: {text}"


def _last_lines(done: Experiment, left_out: int) -> list[str]:
    directory = shown_path(done.directory)
    lines = [f"... {left_out} more metrics in {directory}/summary.csv"] if left_out else []
    lines.append(f"Results  {directory}")
    figures = sorted({path.stem for path in done.figures if path.parent.name == "figures"})
    if figures:
        lines.append(f"Figures  {directory}/figures/{{{','.join(figures)}}}.{{svg,png}}")
    if any(path.name == "report.html" for path in done.figures):
        lines.append(f"Report   {directory}/report.html")
    lines.append(f"Next     feitian verify {directory}")
    return lines


def shown_path(path: Path) -> str:
    """A path relative to the current directory, if it is below it."""
    try:
        return str(path.resolve().relative_to(Path.cwd().resolve()))
    except ValueError:
        return os.fspath(path)
