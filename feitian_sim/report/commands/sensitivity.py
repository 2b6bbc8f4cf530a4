"""The report of a sensitivity study: what the metric rests on, and the effect of each setting that matters."""

from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING

from feitian_sim.experiments.sensitivity import text
from feitian_sim.experiments.sensitivity.effects import MIN_SIZE
from feitian_sim.experiments.sensitivity.findings import Change, Findings
from feitian_sim.experiments.sensitivity.study import Sensitivity
from feitian_sim.experiments.settings import YOURS
from feitian_sim.kernel.measures.metric import AtLeast
from feitian_sim.report.commands.sweep import read_finished
from feitian_sim.report.model import Cell, Heading, Listing, Priority, Report, Row, Table, Text
from feitian_sim.report.sections.single_runs import Measure, SingleRun, format_repeat_command, tabulate_runs
from feitian_sim.report.sections.variants import LOWER_BOUND_LEGEND
lazy from feitian_sim.report.figures.study.tornado import draw_gallery

if TYPE_CHECKING:
    from feitian_sim.report.figures.drawing.gallery import Gallery

_STATUS_LEGENDS = {
    "invalid": '"invalid" means that the scenario does not allow the change.',
    "no value": '"no value" means that the changed run did not measure the metric.',
    "not run": '"not run" means that --max-runs was reached first.',
}


def build_report(folder: Path) -> Report:
    """Return the report of a sensitivity study. Raises EnvironmentFailure if it is not finished."""
    findings = Findings.model_validate(read_finished(folder, Sensitivity.document_file))
    others = text.list_other_settings(findings)
    each = " of each variant" if len(findings.variants) > 1 else ""
    return Report(
        title=f"{findings.scenario}: sensitivity",
        sections=[
            Text(sentences=text.describe_findings(findings), metrics=[findings.metric], is_summary=True),
            _tabulate_effects(findings),
            Table(
                title=f"Other settings, after {findings.runs} runs{each} (--all lists them, and --key KEY tries one):",
                columns=("", ""),
                rows=[Row([heading, str(len(keys))]) for heading, keys in others.items()],
                numeric=[1],
            ),
            Text(
                title="All changes that upset the ranking",
                sentences=[text.describe_upset(findings, upset) for upset in findings.upsets],
                metrics=[findings.metric],
                priority=Priority.DETAIL,
            ),
            *(Text(title=title, sentences=[", ".join(keys)], priority=Priority.DETAIL) for title, keys in others.items()),
            _tabulate_single_runs(findings),
            _list_commands(folder, findings),
        ],
        draw=partial(_draw, folder),
    )


def _tabulate_effects(findings: Findings) -> Table:
    """Return a row for each setting that matters or was asked for, in a group for each variant."""
    rows: list[Row | Heading] = []
    changes: list[Change] = []
    for variant in findings.variants:
        effects = [effect for effect in variant.effects if effect.matters or effect.key in findings.chosen_keys]
        if effects and variant.label:
            rows.append(Heading(f"With {findings.get_name(variant.label)}"))
        for effect in effects:
            origin = "your scenario" if effect.source == YOURS else f"{effect.origin} ({effect.source})"
            cells = [text.format_change(change, findings.unit) for change in effect.changes.values()]
            rows.append(Row([effect.key, effect.value, origin, *cells], [findings.metric]))
            changes += effect.changes.values()
    legend = [
        sentence for status, sentence in _STATUS_LEGENDS.items() if any(change.status == status for change in changes)
    ]
    if any(change.size >= MIN_SIZE and not change.is_beyond_chance for change in changes):
        legend.append("A change in brackets may be chance.")
    if any(change.at_least for change in changes):
        legend.append(LOWER_BOUND_LEGEND)
    return Table(
        title=f"Change of {findings.label} ({findings.metric}):",
        columns=("setting", "value", "value from", "if halved", "if doubled"),
        rows=rows,
        numeric=(1, 3, 4),
        legend=" ".join(legend),
    )


def _tabulate_single_runs(findings: Findings) -> Table:
    runs = [
        SingleRun(
            variant=trial.label,
            label=Cell(f"run {number}"),
            values={findings.metric: AtLeast(value) if value is not None and at_least else value},
        )
        for trial in findings.trials
        for number, (value, at_least) in enumerate(zip(trial.values, trial.at_least, strict=True))
    ]
    legend = "Runs with the same number have the same random draws. Their commands follow."
    return tabulate_runs(runs, [Measure(findings.metric, findings.label, findings.unit)], legend)


def _list_commands(folder: Path, findings: Findings) -> Listing:
    commands = []
    for trial in findings.trials:
        settings = (word for override in trial.overrides for word in ("--set", override))
        command = format_repeat_command(folder, "run", *settings, "--runs", str(len(trial.values)))
        commands.append(f"# {' '.join(trial.label.split())}\n{command}")
    return Listing(title="The same runs, from the results folder", text="\n\n".join(commands))


def _draw(folder: Path, width_in: float | None) -> Gallery:
    return draw_gallery(folder, width_in)
