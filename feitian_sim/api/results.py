"""The results that the Python API returns. Each prints, and displays in Jupyter, with its answer first."""

from abc import ABC, abstractmethod
from dataclasses import asdict
from functools import cached_property
from pathlib import Path
from typing import TYPE_CHECKING, Any

import pandas as pd

from feitian_sim.experiments.answer.answer import Answer, read_answer
from feitian_sim.experiments.kinds import read_study_kind
from feitian_sim.experiments.planning.table.table import read_table
from feitian_sim.experiments.results import reader
from feitian_sim.experiments.results.csv_tables import load_overview, load_table
from feitian_sim.experiments.results.job_times import PHASES, measure_job_times
from feitian_sim.experiments.results.store import locate
from feitian_sim.experiments.runs.stored_requests import tabulate_requests
from feitian_sim.experiments.sensitivity.findings import Findings
from feitian_sim.experiments.sensitivity.study import Sensitivity
from feitian_sim.experiments.studies.retired import RETIRED_KINDS, split_into_tables
from feitian_sim.kernel import ScenarioError
from feitian_sim.kernel.number_format import pluralize
from feitian_sim.report.build import build_report
from feitian_sim.report.commands.durability import tabulate_estimates
from feitian_sim.report.formats.notebook import format_cell
from feitian_sim.report.formats.terminal import ESCAPES, format_screen, format_summary
from feitian_sim.report.model import Report, Row, Table, Text
lazy from feitian_sim.report.commands.assessment import create_plotter as create_assessment_plotter
lazy from feitian_sim.report.figures.study import tornado
lazy from feitian_sim.report.figures.study.catalogue import StudyPlots
lazy from feitian_sim.report.figures.study.durability import create_plotter as create_durability_plotter
lazy from feitian_sim.report.plots import Plots, Plotter

if TYPE_CHECKING:
    from feitian_sim.experiments.check.checked import Checked
    from feitian_sim.experiments.check.failure_scenario import SavedFailure
    from feitian_sim.experiments.replay.why import Why
    from feitian_sim.report.formats.sequence import Diagram
    from feitian_sim.scenario.plugins.session_classes import SessionClasses


class Displayed(ABC):
    """Shows a result as its report."""

    #: The policies that were passed as classes or objects, which ``why`` needs to repeat a run.
    session_classes: SessionClasses | None = None

    @property
    @abstractmethod
    def _report(self) -> Report:
        """What is shown."""

    @property
    def _footer(self) -> str:
        return ""

    def __repr__(self) -> str:
        return f"{format_screen(self._report)}\n\n{self._footer.translate(ESCAPES)}".rstrip()

    def _repr_html_(self) -> str:
        return format_cell(self._report, self._footer)


class _Study(Displayed, reader.StudyFolder):
    """The results folder of a study of any kind."""

    @cached_property
    def _report(self) -> Report:
        self._files.check_folder()
        return build_report(self.directory)

    @property
    def _footer(self) -> str:
        return f"{self.name}, digest {self.digest[:12]}, in {self.directory}"

    @property
    def answer(self) -> str:
        """The summary as text, as the command prints it."""
        return format_summary(self._report)

    @property
    def requests(self) -> pd.DataFrame:
        """The requests of all workloads in all runs, including the warm-up, as the table of workloads counts them.

        The columns are ``variant`` (of a study), ``run``, ``workload``, ``operation``, ``start_s``, ``end_s``,
        ``latency_s``, ``outcome`` (``succeeded``, ``failed``, ``dropped`` or ``open``) and ``weight``. The page "How an
        incident is reported" defines them. Raises EnvironmentFailure if the facts were not kept, as by ``assess`` and
        ``durability``, or have changed.
        """
        return tabulate_requests(self)


class _Plotted(_Study):
    """Results whose figures are drawn from their facts."""

    @property
    def plot(self) -> Any:
        """Draws matplotlib Figures: ``.plot("recovery")``, or ``.plot.recovery()``."""
        self._files.check_folder()
        return self._plots

    @cached_property
    def _plots(self) -> Any:
        directory = self.directory.absolute()
        return Plots(directory) if read_study_kind(directory).name == "run" else StudyPlots(directory)


class Results(_Plotted, reader.Results):
    """Results of ``run``: metrics, tables of facts, expectations, figures and the digest."""

    @cached_property
    def _findings(self) -> Answer:
        return read_answer(self._summary, self.directory)

    @property
    def _summary(self) -> dict[str, Any]:
        # An interrupted run has no summary.
        return {} if self.manifest.get("status") == "interrupted" else self.document

    @property
    def triggers(self) -> pd.DataFrame:
        """The faults, operations, rollouts and crowds of the first run, with the names that ``segments`` uses."""
        columns = ["name", "kind", "text", "start_s", "end_s"]
        return pd.DataFrame(map(asdict, self._findings.timeline.triggers), columns=columns)

    @property
    def timeline(self) -> pd.DataFrame:
        """The periods of the first run: ``system``, ``state``, ``start_s``, and ``end_s`` unless it had not ended."""
        periods = sorted(self._findings.timeline.periods, key=lambda period: period.start_s)
        return pd.DataFrame(map(asdict, periods), columns=["system", "state", "start_s", "end_s"])

    @property
    def decisions(self) -> pd.DataFrame:
        """The decisions in the first run: ``subsystem``, ``text``, and in the timeline ``start_s``, ``end_s``."""
        return pd.DataFrame(map(asdict, self._findings.decisions), columns=["subsystem", "text", "start_s", "end_s"])

    @property
    def job_times(self) -> pd.DataFrame:
        """Where the time of the first run's jobs went, as means over the ``jobs`` of one template and ``outcome``.

        There is a row for the whole job, for the start of its master and, except in a trace, for each ``task``.
        ``wait_s``, ``start_s``, ``read_s``, ``shuffle_s``, ``compute_s``, ``write_s`` and ``other_s`` add up to
        ``total_s``. ``instances`` counts successful attempts, and ``workers`` is the most that were busy at once.
        """
        rows = []
        for group in measure_job_times(self.tables(0)) if self.run_folders else ():
            jobs = (*group.template, group.outcome, group.count)
            for part in (group.whole, *group.parts):
                rows.append((*jobs, part.name, part.instances, part.workers, part.total_s, *part.phases_s))
        columns = ["load", "template", "outcome", "jobs", "task", "instances", "workers", "total_s"]
        return pd.DataFrame(rows, columns=[*columns, *(f"{phase}_s" for phase in PHASES)])


class ComparisonResults(_Plotted):
    """Results of ``compare``: every metric of every variant, with its difference to the baseline."""

    def __init__(self, directory: str | Path) -> None:
        super().__init__(directory, "comparison.json", "comparison.csv", "overview.csv")

    @cached_property
    def document(self) -> dict[str, Any]:
        """Content of comparison.json: values, intervals, differences, definitions."""
        return self._files.get_document("comparison.json")

    @cached_property
    def table(self) -> pd.DataFrame:
        """Rows, one per metric and variant: value, interval, difference to the baseline and its interval."""
        return load_table(self._files.get_text("comparison.csv"))

    @cached_property
    def overview(self) -> pd.DataFrame:
        """The main table, by ``section`` and ``metric``: ``label``, base ``unit``, each variant's mean, ``note``.

        If a variant is named ``label``, ``unit`` or ``note``, the other column of that name ends in an underscore.
        """
        return load_overview(self._files.get_text("overview.csv"))

    def values(self, metric: str) -> dict[str, float]:
        """A metric by variant: its mean over runs. Raises KeyError for a metric that no run has."""
        row = next((row for row in self.document["metrics"] if row["name"] == metric), None)
        if row is None:
            raise KeyError(f"no run of {self.directory.name} has {metric!r}")
        return {label: cell["value"] for label, cell in row["variants"].items()}

    @property
    def recommended(self) -> list[str]:
        """The labels of the variants that the expectations or the objective select; empty without either."""
        return list(self.document["recommended"])


class DesignResults(_Study):
    """Results of ``assess``: storage designs side by side, today's first."""

    def __init__(self, directory: str | Path) -> None:
        super().__init__(directory, "assessment.json", "assessment.csv")
        #: The content of assessment.json.
        self.document = self._files.get_document("assessment.json")
        #: The same as objects, with every simulated loss: see ``columns[0].assessments[0]``.
        self.designs = read_table(self.document)

    @property
    def table(self) -> pd.DataFrame:
        """The values in base units: a row per metric and a column per design. NaN where there is none.

        :attr:`summary` says which values are marked, such as a capacity with room to rebuild only a smaller unit.
        """
        names = pd.Index([row.name for row in self.designs.rows], name="metric")
        values = {
            column.label: {name: cell.value for name, cell in column.cells.items()} for column in self.designs.columns
        }
        return pd.DataFrame(values, index=names, dtype=float)

    @property
    def summary(self) -> pd.DataFrame:
        """Tidy table: design, axes, metric, value, low, high, unit, at_least, outcome, reason, qualifier, comparable.

        ``outcome`` is that of a failed repair. ``comparable`` is 0 for a value that meets no requirement and wins no
        objective, and ``qualifier`` says why, as in "room for a disk only".
        """
        return load_table(self._files.get_text("assessment.csv"))

    @property
    def layouts(self) -> pd.DataFrame:
        """The measures of each design's first layout, a row per design: ``copysets``, ``disks.maximum`` and others.

        Raises ScenarioError if the layouts were not surveyed.
        """
        surveys = {column.label: asdict(column.survey) for column in self.designs.columns if column.survey}
        if not surveys:
            raise ScenarioError("the layouts were not surveyed: pass survey=True to assess, or --all to the command")
        return pd.json_normalize(list(surveys.values())).set_axis(pd.Index(list(surveys), name="design"))

    @property
    def recommended(self) -> list[str]:
        """The labels of the designs that the expectations and the objective choose; empty if they choose none."""
        return list(self.designs.chosen)

    @property
    def missed(self) -> dict[str, list[str]]:
        """The expectations that each design misses, with its values, by label."""
        return {column.label: list(column.missed) for column in self.designs.columns}

    @property
    def plot(self) -> Any:
        """Draws the matplotlib Figure ``capacity``, ``recovery`` or ``outages``."""
        return create_assessment_plotter(self.directory)


class DurabilityResults(_Study):
    """Results of ``durability``. ``document`` is the content of durability.json."""

    def __init__(self, directory: str | Path) -> None:
        super().__init__(directory, "durability.json", "summary.csv")
        self.document = self._files.get_document("durability.json")

    @property
    def summary(self) -> pd.DataFrame:
        """Tidy table: axes, metric, value, low, high, unit, effective_samples, method, left_out."""
        return load_table(self._files.get_text("summary.csv"))

    @property
    def table(self) -> pd.DataFrame:
        """The table that ``feitian durability --all`` prints, as text: a row per metric and a column per variant."""
        table = tabulate_estimates(self.document)
        return pd.DataFrame([row.cells for row in table.value_rows], columns=list(table.columns)).set_index("")

    @property
    def reached_by(self) -> list[str]:
        """The variants that certainly reach the target, the cheapest first; empty without a target."""
        return list((self.document["target"] or {}).get("reached_by", ()))

    @property
    def plot(self) -> Any:
        """Draws the matplotlib Figure ``pareto``, the default, or ``methods``."""
        return create_durability_plotter(self.directory)


class SensitivityResults(_Study):
    """Results of ``sensitivity``: the settings that move one metric most."""

    def __init__(self, directory: str | Path) -> None:
        super().__init__(directory, Sensitivity.document_file)
        self._findings = Findings.model_validate(self._files.get_document(Sensitivity.document_file))
        #: The name of the metric.
        self.metric: str = self._findings.metric
        #: The keys that the runs used and that were never changed, by reason.
        self.not_screened: dict[str, list[str]] = self._findings.not_screened

    @property
    def table(self) -> pd.DataFrame:
        """A row per ``variant`` and ``key`` that was changed alone, the largest established effect first.

        It has the setting's ``value``, ``origin`` and ``source``, the relative changes of the metric if it is ``halved``
        and ``doubled``, and whether one of them is ``established``: at least 2 %, and beyond chance.
        """
        rows = [
            (
                variant.label,
                effect.key,
                effect.value,
                effect.origin,
                effect.source,
                effect.halved.relative,
                effect.doubled.relative,
                effect.strongest[1].is_established,
            )
            for variant in self._findings.variants
            for effect in variant.effects
        ]
        return pd.DataFrame(
            rows, columns=["variant", "key", "value", "origin", "source", "halved", "doubled", "established"]
        )

    @property
    def plot(self) -> Any:
        """Draws ``tornado``, a matplotlib Figure. That raises ScenarioError if no setting moves the metric."""
        return Plotter({"tornado": tornado.draw}, self._findings, None)


class RetiredResults(_Study):
    """Stored results of a kind of study that no longer exists: ``place``, ``plan`` or ``plan --find``."""

    def __init__(self, directory: str | Path) -> None:
        self._kind = RETIRED_KINDS[read_study_kind(locate(Path(directory))).name]
        super().__init__(directory, self._kind.document_file, "summary.csv")
        #: The content of placement.json, decision.json or find.json.
        self.document = self._files.get_document(self._kind.document_file)

    @cached_property
    def tables(self) -> dict[str, pd.DataFrame]:
        """Every value of :attr:`document`, as tables.

        ``study`` has one row. Each list of objects is a table, named by its path, such as ``variants.evaluated``. The
        column ``parent`` of a nested table is the row of the table that it belongs to.
        """
        return {name: pd.DataFrame(rows) for name, rows in split_into_tables(self.document).items()}

    @property
    def table(self) -> pd.DataFrame:
        """The one of :attr:`tables` that has a row for each policy, variant or candidate."""
        return self.tables[self._kind.find_main_table(self.tables)]

    @property
    def summary(self) -> pd.DataFrame:
        """The tidy table of the runs of ``plan --find``; for the other kinds, :attr:`table`."""
        return load_table(self._files.get_text("summary.csv")) if "summary.csv" in self.manifest["files"] else self.table


class CheckResults(Displayed):
    """Results of ``check``: the seeds that violated an invariant, and the smallest scenarios that do."""

    def __init__(self, checked: Checked) -> None:
        self._checked = checked
        #: What ``feitian check --json`` prints.
        self.document = checked.dump()
        #: Whether the check passed, as by the exit code of the command.
        self.ok = not checked.failed
        #: The number of seeds that were run.
        self.seeds = checked.found.seeds
        #: The shrunk failures. Each has the ``path`` of its scenario, the last ``facts``, ``replay()``, and
        #: ``format_report()``, which returns the bug report that the command prints.
        self.shrunk: list[SavedFailure] = checked.kept

    @property
    def answer(self) -> str:
        """Whether the check passed, and if not, why."""
        found = self._checked.found
        if found.failed:
            labels = ", ".join(dict.fromkeys(finding.label for finding in found.failed))
            first = f"{len(found.failed)} of {pluralize(self.seeds, 'seed')} violate {labels}."
        else:
            first = f"no invariant was violated in {pluralize(self.seeds, 'seed')}."
        leaks = [f"Not repeatable: {leak}" for leak in self._checked.leaks]
        idle = [f"Never evaluated: {', '.join(found.unevaluated)}."] if found.unevaluated else []
        return "\n".join([f"{'Passed' if self.ok else 'FAILED'}: {first}", *leaks, *idle])

    @property
    def failures(self) -> pd.DataFrame:
        """A row per failing seed: ``seed``, ``invariant``, ``name``, ``time_s``, ``text``."""
        return pd.DataFrame(self.document["failed"], columns=["seed", "invariant", "name", "time_s", "text"])

    @property
    def _report(self) -> Report:
        notes = [
            f"Seed {saved.finding.seed}, shrunk to {pluralize(saved.shrunk.faults, 'fault')}: {saved.path}"
            for saved in self.shrunk
        ]
        about = f"{self.document['scenario']}, profile {self.document['profile']}, digest {self.document['digest'][:12]}"
        notes += filter(None, [self.document["note"], about])
        return _build_table_report("check", self.answer, self.failures, notes)


class WhyResults(Displayed):
    """Results of ``why``: one event and its chain of causes."""

    def __init__(self, found: Why, *, unfolded: bool) -> None:
        #: What ``feitian why --json`` prints.
        self.document = found.dump(unfolded=unfolded)
        #: The event, with its time.
        self.title = found.title
        #: The root cause: a fault, the arrival of a request, or the start.
        self.root = found.root
        rows = [(line.time_s, line.took_s, "; ".join(line.texts)) for line in found.format_lines(unfolded=unfolded)]
        #: The steps, the newest first: ``time_s``, ``took_s``, ``what``.
        self.table = pd.DataFrame(rows, columns=["time_s", "took_s", "what"])

    @property
    def answer(self) -> str:
        """The root cause, and the event that it led to."""
        return f"Root cause: {self.root}\nEvent: {self.title}"

    @property
    def _report(self) -> Report:
        return _build_table_report("why", self.answer, self.table, [])


class SequenceDiagram:
    """Result of ``export_sequence``. It prints as Mermaid text, and JupyterLab 4.1 or later draws it."""

    def __init__(self, diagram: Diagram) -> None:
        #: What ``feitian export sequence`` prints.
        self.text = diagram.text
        #: The number of arrows.
        self.message_count = diagram.message_count
        #: Sentences on the messages that the diagram does not show.
        self.omissions = list(diagram.omissions)

    def __repr__(self) -> str:
        return self.text

    def _repr_markdown_(self) -> str:
        return "\n\n".join([f"```mermaid\n{self.text}\n```", *self.omissions])


def _build_table_report(title: str, answer: str, table: pd.DataFrame, notes: list[str]) -> Report:
    rows = [Row([str(cell) for cell in row]) for row in table.round(6).itertuples(index=False)]
    return Report(
        title=title,
        sections=[
            Text(sentences=answer.splitlines(), is_summary=True),
            Table(columns=list(table.columns), rows=rows, is_summary=True),
            Text(sentences=notes),
        ],
    )
