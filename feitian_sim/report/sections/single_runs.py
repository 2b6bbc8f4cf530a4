"""The tables on the page of a study that have the values of its single runs, and a command or a link for each run."""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from itertools import groupby
from operator import attrgetter
from pathlib import Path
from typing import NamedTuple

from feitian_sim.experiments.answer.simulated_share import SIMULATED_SHARE, is_request_count
from feitian_sim.experiments.replay.repetition import list_finished_runs
from feitian_sim.experiments.results.reader import Results
from feitian_sim.experiments.runs.run_folder import read_record
from feitian_sim.experiments.studies.request import read_plan
from feitian_sim.experiments.studies.study import SOURCE
from feitian_sim.kernel.measures.metric import AtLeast
from feitian_sim.kernel.number_format import format_row
from feitian_sim.kernel.shell import format_command
from feitian_sim.report.model import Cell, Heading, Priority, Row, Table
from feitian_sim.report.sections.estimates import ESTIMATE_LEGEND, format_count
from feitian_sim.report.sections.variants import LOWER_BOUND_LEGEND

TITLE = "Single runs"
#: More rows would make a page large and slow. Every variant has the same share of them.
MAX_RUNS = 1000


class Measure(NamedTuple):
    """A column of the table."""

    name: str
    label: str
    unit: str


@dataclass(frozen=True, slots=True, kw_only=True)
class SingleRun:
    """A row of the table."""

    #: Empty if the study has one variant.
    variant: str
    #: The name of the run, with its command as the note, or with a link.
    label: Cell
    #: In base units, by name.
    values: Mapping[str, float | None]


def tabulate_runs(runs: Sequence[SingleRun], measures: Sequence[Measure], legend: str) -> Table:
    """Return a row for each run under the heading of its variant, and a column for each measure that any run has."""
    groups = [list(members) for _, members in groupby(runs, attrgetter("variant"))]
    sentences = [legend]
    if len(runs) > MAX_RUNS:
        count = max(1, MAX_RUNS // len(groups))
        groups = [members[:count] for members in groups]
        sentences.append(f"Of the {len(runs):,} runs, the table has only the first {count:,} of each variant.")
    shown = [run for members in groups for run in members]
    measures = [measure for measure in measures if any(run.values.get(measure.name) is not None for run in shown)]
    columns = [_format_column(shown, measure) for measure in measures]
    rows: list[Row | Heading] = []
    for position, run in enumerate(shown):
        if run.variant and (not position or run.variant != shown[position - 1].variant):
            rows.append(Heading(run.variant))
        rows.append(Row([run.label, *(column[position] for column in columns)]))
    if any(isinstance(run.values.get(measure.name), AtLeast) for run in shown for measure in measures):
        sentences.append(LOWER_BOUND_LEGEND)
    if any(_is_estimate(run, measure) for run in shown for measure in measures):
        sentences.append(ESTIMATE_LEGEND)
    return Table(
        title=TITLE,
        columns=["", *(measure.label for measure in measures)],
        rows=rows,
        numeric=range(1, len(measures) + 1),
        legend=" ".join(sentences),
        priority=Priority.APPENDIX,
        has_whole_labels=True,
    )


def tabulate_stored_runs(folder: Path, measures: Sequence[Measure]) -> Table:
    """Return the table of a run, a sweep or a comparison, with the command that opens the console of each run."""
    legend = (
        "In the results folder, the command of a run opens its console; its --run counts over all variants. "
        "summary.csv has every metric of every run."
    )
    return tabulate_runs(list(_read_stored_runs(Results(folder))), measures, legend)


def format_repeat_command(folder: Path, command: str, *options: str) -> str:
    """Return a command on the scenario of a study, with its settings, seed and inputs, for a shell in ``folder``.

    Its results go beside the folder.
    """
    plan = read_plan(folder)
    words = [word for override in plan["overrides"] for word in ("--set", override)]
    if plan["seed"] is not None:
        words += ["--seed", plan["seed"]]
    if plan.get("inputs"):
        words += [word for path in (Path(plan["scenario_file"]).parent, *plan["data"]) for word in ("--data", path)]
    return format_command("feitian", command, SOURCE, *words, *options, "--output", "..")


def _read_stored_runs(results: Results) -> Iterator[SingleRun]:
    labels = results.manifest.get("variants", {})
    for index, run in enumerate(list_finished_runs(results)):
        record = read_record(run.folder)
        label = labels.get(run.folder.relative_to(results.directory).as_posix()) or ", ".join(run.variant)
        yield SingleRun(
            variant=label if run.variant else "",
            label=Cell(f"run {run.number}", note=format_command("feitian", "explore", ".", "--run", index)),
            values=record.values if record else {},
        )


def _is_estimate(run: SingleRun, measure: Measure) -> bool:
    share = run.values.get(SIMULATED_SHARE)
    return share is not None and share < 1 and is_request_count(measure.name)


def _format_column(runs: Sequence[SingleRun], measure: Measure) -> list[str]:
    values = [run.values.get(measure.name) for run in runs]
    return [
        format_count(value, is_estimate=True) if value and _is_estimate(run, measure) else text
        for run, value, text in zip(runs, values, format_row(values, measure.unit), strict=True)
    ]
