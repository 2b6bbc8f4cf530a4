"""``feitian assess``: assesses each variant as a storage design, and puts the designs side by side.

The results folder has ``assessment.json`` with the :class:`..table.table.DesignTable`, and ``assessment.csv`` with
its cells as a tidy table.
"""

import json
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from hashlib import blake2b
from pathlib import Path
from typing import Any, ClassVar

from feitian_sim.experiments.answer.goals import check_workload, expand_metric_names
from feitian_sim.experiments.estimate.estimate import Estimated
from feitian_sim.experiments.planning.commands.cost import START_S, estimate_cost
from feitian_sim.experiments.planning.commands.tasks import assess_designs, list_design_basis
from feitian_sim.experiments.planning.design.variants import (
    find_today,
    list_other_systems,
    list_points,
    load_designs,
    reject_missing_units,
)
from feitian_sim.experiments.planning.model import TOO_SMALL, Section
from feitian_sim.experiments.planning.purchase.columns import (
    TODAY,
    add_today,
    create_order,
    load_first_guess,
    name_columns,
    warn_of_own_machines,
)
from feitian_sim.experiments.planning.purchase.search import Order, PurchaseUnit
from feitian_sim.experiments.planning.risk.assumptions import choose_reserved_level
from feitian_sim.experiments.planning.table.choice import choose_design, get_direction, meets
from feitian_sim.experiments.planning.table.rows import GROWTH_ROWS, WITHOUT_RACKS, define_row, find_section, list_rows
from feitian_sim.experiments.planning.table.table import Column, DesignTable, dump_table
from feitian_sim.experiments.results.confinement import open_atomic_text
from feitian_sim.experiments.results.csv_tables import write_rows
from feitian_sim.experiments.results.manifest import SCHEMA_VERSION
from feitian_sim.experiments.results.summary import write_json
from feitian_sim.experiments.runs.executors import DaskEngine
from feitian_sim.experiments.studies.incidents import ALL_LEVELS, AT_RISK, Incident, parse_incidents
from feitian_sim.experiments.studies.request import StudyKind, StudyRequest
from feitian_sim.experiments.studies.result import Context, Steps, StudyResult
from feitian_sim.experiments.studies.study import Point, Study
from feitian_sim.experiments.sweep.sweep import find_declared_failure
from feitian_sim.kernel import ScenarioError
from feitian_sim.kernel.measures.diagnostic import Diagnostic, create_failure, create_warning
from feitian_sim.kernel.units import DAY, SECOND, parse_duration
from feitian_sim.scenario import Loaded
from feitian_sim.scenario.design_rows import PREFIX, PURCHASE_ROWS, RACK_LEVELS, UNTIL_FULL, find_row, split_row_name
from feitian_sim.scenario.expectations import Expectation
from feitian_sim.scenario.lint.batched_limits import check_memory, estimate_max_jobs

CSV_FILE = "assessment.csv"
_REMARKS = ("outcome", "reason", "qualifier", "comparable")
#: What ``--quick`` keeps: all but the probabilities of loss, the clients and the utilisation.
_QUICK_SECTIONS = (Section.SURVIVAL, Section.INCIDENTS, Section.ROOM, Section.GROWTH, Section.LAYOUT)
#: Today's layout, that of another design, and the copy on which a loss is simulated.
_TABLES = 3


@dataclass(frozen=True, slots=True, kw_only=True)
class _Question:
    """What the command and the scenario ask of each design."""

    requirements: tuple[Expectation, ...]
    objective: str | None
    #: The rows of ``--metric``, or else of ``show``.
    show: tuple[str, ...]
    #: The requested incidents, and those that a named row needs.
    incidents: tuple[str, ...]
    #: The named values of a run.
    run_metrics: tuple[str, ...]
    #: The lines of ``expect`` and ``show`` about systems that do not run.
    left_out: tuple[str, ...]
    #: The lines of ``expect`` and ``show`` about rows that the options leave out, each with its row.
    skipped: dict[str, str]

    @property
    def named_rows(self) -> set[str]:
        """The rows that are shown on request, required, or the objective."""
        return {*self.show, *filter(None, [self.objective]), *(line.metric for line in self.requirements)}


class Assess(StudyKind):
    """Assesses each variant as a design, under assumptions that all designs share."""

    name: ClassVar[str] = "assess"
    report: ClassVar[str] = "feitian_sim.report.commands.assessment:build_report"
    document_file: ClassVar[str] = "assessment.json"
    other_files: ClassVar[tuple[str, ...]] = (CSV_FILE,)
    injects_incidents: ClassVar[bool] = True
    start_s: ClassVar[float] = START_S
    worker_modules: ClassVar[tuple[str, ...]] = ("feitian_sim.experiments.planning.commands.worker_imports",)

    #: See :func:`..studies.incidents.parse_incidents`.
    incidents: tuple[str, ...] = (ALL_LEVELS,)
    #: Whether to leave out the probabilities of loss and the run with clients.
    quick: bool = False
    #: Whether to survey each layout: its balance, its copysets, and the data that a change of size moves.
    survey: bool = False
    #: The label of today's design; None for the first.
    baseline: str | None = None
    #: The row by which a design is chosen among those that meet the expectations.
    objective: str | None = None
    #: The only rows of the table; empty for all.
    metrics: tuple[str, ...] = ()
    #: The seconds of growth for which each design gets its smallest purchase; None for no purchase.
    buy_for_s: float | None = None
    buy: PurchaseUnit = "machines"

    def prepare(self, request: StudyRequest) -> Study:
        """See :class:`..studies.request.StudyKind`."""
        is_purchase = self.buy_for_s is not None
        study = load_designs(
            request, allows_unbatched=self.quick and not is_purchase, baseline=self.baseline, is_purchase=is_purchase
        )
        question = self._read_question(study.base)
        incidents = [incident for incident in question.incidents if incident != ALL_LEVELS]
        study = reject_missing_units(study, [*incidents, *_list_named_rack_levels(question)])
        if UNTIL_FULL in question.named_rows and not any(map(_has_growth, study.variants.values())):
            raise ScenarioError(f"{study.base.path}: {UNTIL_FULL} needs pangu.dataset.growth: write it, as in 4%/month")
        warnings = list(_warn_of_left_out(question))
        if is_purchase:
            self._load_first_guesses(study)
            warnings += warn_of_own_machines(study) if self.buy == "machines" else ()
        return replace(study, diagnostics=(*study.diagnostics, *warnings))

    def build_folder_name(self, study: Study) -> str:
        """Leave out requirements, the objective and the rows, so that naming them later reuses the tasks."""
        question = self._read_question(study.base)
        # An incident that only a named row needs does not set the reserved level, so the level counts by itself.
        incidents = (choose_reserved_level(study.unvaried, self.incidents), *question.incidents)
        needs = {"objective": None, "metrics": question.run_metrics, "incidents": incidents}
        scenario = study.base.scenario.model_copy(update={"expect": (), "show": (), "expected_failures": ()})
        unasked = replace(study, base=replace(study.base, scenario=scenario))
        return StudyKind.build_folder_name(self.model_copy(update=needs), unasked)

    def estimate_point(self, variant: Loaded, pilot_s: float) -> Estimated:
        """See :class:`..studies.request.StudyKind`. There is no pilot, which would take as long as a small table."""
        if self.buy_for_s is None:
            return estimate_cost(variant, tables=_TABLES, is_quick=self.quick)
        level = choose_reserved_level(variant.scenario, self.incidents)
        bought = load_first_guess(variant, create_order(variant, variant, self.buy_for_s, self.buy, level))
        return estimate_cost(bought, tables=_TABLES, is_quick=self.quick, is_searched=True)

    def has_several_tasks(self, study: Study) -> bool:
        """See :class:`..studies.request.StudyKind`. Today's cluster is a task beside those of a purchase."""
        return self.buy_for_s is not None or super().has_several_tasks(study)

    def count_fitting_jobs(self, study: Study) -> int:
        """See :class:`..studies.request.StudyKind`."""
        variants = self._load_first_guesses(study).variants.values()
        return max(1, min(estimate_max_jobs(variant.scenario, _TABLES) for variant in variants))

    def run_steps(self, study: Study, context: Context) -> Steps[StudyResult[DesignTable]]:
        """See :class:`..studies.request.StudyKind`. Raises ScenarioError if no design can be assessed."""
        question = self._read_question(study.base)
        has_growth = Incident.GROWTH in question.incidents
        # Dask's workers may have more memory than this machine.
        if not isinstance(context.execution.engine, DaskEngine):
            _check_memory(self._load_first_guesses(study), has_runs=has_growth or bool(question.run_metrics))
        sections = _QUICK_SECTIONS if self.quick else tuple(Section)
        is_wanted = {Section.GROWTH: has_growth, Section.LAYOUT: self.survey}
        today = find_today(study, self.baseline) or list_points(study, None)[0]
        assessed = study if self.buy_for_s is None else add_today(study, today)
        table = yield from assess_designs(
            assessed,
            context,
            [section for section in sections if is_wanted.get(section, True)],
            reserved_level=choose_reserved_level(study.unvaried, self.incidents),
            incidents=question.incidents,
            metrics=question.run_metrics,
            today=today if self.buy_for_s is None else TODAY,
            layouts=study.run_count,
            measures_switch=True,
            orders=self._list_orders(study),
        )
        if self.buy_for_s is not None:
            table = replace(name_columns(table, study, today), buy_for_s=self.buy_for_s)
        digest = blake2b(json.dumps(dump_table(table)["columns"]).encode(), digest_size=16).hexdigest()
        metrics = study.base.metrics
        table = choose_design(replace(table, show=question.show), question.requirements, question.objective, metrics)
        if self.metrics:
            table = replace(table, rows=tuple(define_row(name, metrics) for name in question.show))
        elif WITHOUT_RACKS in question.named_rows:
            cells = [column.cells for column in table.columns]
            table = replace(table, rows=list_rows(cells, metrics, named=question.named_rows))
        head = {"schema_version": SCHEMA_VERSION, "seed": study.base.scenario.seed, "runs": study.run_count}
        document = head | {"digest": digest} | dump_table(table)
        write_json(context.folder / self.document_file, document)
        _write_csv(context.folder, table)
        is_met = any(column.assessments for column in table.candidates) and all(
            meets(table, column, line) or find_declared_failure(study, Point(tuple(column.axes.items())), line.metric)
            for column in table.candidates
            for line in question.requirements
        )
        return StudyResult(
            study,
            document,
            digest,
            table,
            "met" if is_met else "missed",
            diagnostics=(*_diagnose_rejections(table, context), *_warn_of_equal_results(table)),
            basis=list_design_basis(assessed, context, study.run_count),
        )

    def _list_orders(self, study: Study) -> dict[Point, Order]:
        """Return what each design must hold after its purchase; nothing without a purchase. Raises ScenarioError."""
        if self.buy_for_s is None:
            return {}
        point = find_today(study, self.baseline) or list_points(study, None)[0]
        if point in study.rejected:
            raise ScenarioError(f"{study.base.path}: today's design, {point.label}, is rejected: {study.rejected[point]}")
        today = study.variants[point]
        level = choose_reserved_level(study.unvaried, self.incidents)
        return {at: create_order(design, today, self.buy_for_s, self.buy, level) for at, design in study.variants.items()}

    def _load_first_guesses(self, study: Study) -> Study:
        """Return the study with its designs at about the sizes in which they are assessed. Raises ScenarioError."""
        bought = {at: load_first_guess(study.variants[at], order) for at, order in self._list_orders(study).items()}
        return replace(study, variants=bought or study.variants)

    def _read_question(self, base: Loaded) -> _Question:
        """Raises ScenarioError for a name that is no row."""
        absent = tuple(f"{name}." for name in ("nuwa", *list_other_systems(base.scenario)))
        try:
            lines = list(base.requirements)
            selected = _expand(self.metrics, base)
            # The table has the time at risk over all units. That of one unit favours a design that underfills it.
            show = tuple(name for name in _expand(base.scenario.show, base) if name != AT_RISK)
            objective = _expand([self.objective], base)[0] if self.objective else None
        except ValueError as error:
            raise ScenarioError(str(error)) from None
        if not objective and self.buy_for_s is not None:
            objective = PURCHASE_ROWS[1]
        if objective:
            get_direction(objective, base.metrics)
        options = [*selected, *filter(None, [objective])]
        if name := next((name for name in options if name.startswith(absent)), None):
            raise ScenarioError(f"{name} is not measured, since the standard incidents run only Pangu")
        for name in options:
            if not name.startswith(PREFIX):
                check_workload("--objective" if name == objective else "--metric", name, [base.scenario])
        if name := next(filter(self._skips, options), None):
            reason = (
                "without --buy-for: add that option" if name in PURCHASE_ROWS else "with --quick: leave out one of them"
            )
            raise ScenarioError(f"{name} is not measured {reason}")
        pangu_lines = [line for line in lines if not line.metric.startswith(absent)]
        pangu_show = [name for name in show if not name.startswith(absent)]
        requirements = tuple(line for line in pangu_lines if not self._skips(line.metric))
        shown = selected or tuple(name for name in pangu_show if not self._skips(name))
        names = dict.fromkeys((*shown, *options, *(line.metric for line in requirements)))
        return _Question(
            requirements=requirements,
            objective=objective,
            show=shown,
            incidents=_add_needed_incidents(self.incidents, [name for name in names if name.startswith(PREFIX)]),
            run_metrics=tuple(sorted(name for name in names if not name.startswith(PREFIX))),
            left_out=tuple(text for text in (*(line.text for line in lines), *show) if text.startswith(absent)),
            skipped={line.text: line.metric for line in pangu_lines if self._skips(line.metric)}
            | {name: name for name in filter(self._skips, pangu_show)},
        )

    def _skips(self, name: str) -> bool:
        """Return whether the options leave out a row. A metric of a run is measured in the run with clients."""
        if name in PURCHASE_ROWS:
            return self.buy_for_s is None
        section = find_section(name) if name.startswith(PREFIX) else Section.CLIENTS
        return self.quick and section is not None and section not in _QUICK_SECTIONS


def parse_purchase(buy_for: str | None, buy: str | None) -> dict[str, Any]:
    """Return the parameters of :class:`Assess` for ``--buy-for`` and ``--buy``. Raises ValueError."""
    if buy_for is None:
        if buy is not None:
            raise ValueError(f"to buy {buy}, say for how long, as in 2years")
        return {}
    if 0 < (time_ns := parse_duration(buy_for)) < DAY:
        raise ValueError(f"{buy_for!r} is less than a day (m means minutes): write, for example, 18months or 2years")
    return {"buy_for_s": time_ns / SECOND, "buy": buy or "machines"}


def _has_growth(variant: Loaded) -> bool:
    pangu = variant.scenario.pangu
    return bool(pangu and pangu.dataset and pangu.dataset.growth)


def _expand(names: Sequence[str], base: Loaded) -> tuple[str, ...]:
    """Return the rows that the names stand for. Raises ValueError."""
    rows: list[str] = []
    for name in names:
        rows += [find_row(name).name] if name.startswith(PREFIX) else expand_metric_names([name], base.metrics)
    return tuple(dict.fromkeys(rows))


def _add_needed_incidents(incidents: Sequence[str], rows: Sequence[str]) -> tuple[str, ...]:
    needed = [loss for _, loss in map(split_row_name, rows) if loss]
    if ALL_LEVELS not in incidents:
        needed += [level.value for level in Incident if f"design.{level}_at_risk_s" in rows]
    if set(GROWTH_ROWS).intersection(rows):
        needed.append(Incident.GROWTH.value)
    return parse_incidents([*incidents, *needed])


def _list_named_rack_levels(question: _Question) -> list[str]:
    """Return those of ``RACK_LEVELS`` whose rows the question names, so that it needs the racks."""
    patterns = ("design.tolerated_{}s_count", "design.tolerated_available_{}s_count", "design.{}_at_risk_s")
    return [level for level in RACK_LEVELS if any(pattern.format(level) in question.named_rows for pattern in patterns)]


def _warn_of_left_out(question: _Question) -> Iterator[Diagnostic]:
    for text in question.left_out:
        message = f"`feitian assess` runs only Pangu, and does not evaluate {text}: use `feitian run`"
        yield create_warning("not-evaluated", message, subject=text)
    for text, row in question.skipped.items():
        message = f"`feitian assess --quick` does not evaluate {text}: leave out --quick"
        if row in PURCHASE_ROWS:
            message = f"`feitian assess` does not evaluate {text} without a purchase: add --buy-for"
        yield create_warning("not-evaluated", message, subject=text)


def _warn_of_equal_results(table: DesignTable) -> Iterator[Diagnostic]:
    """Yield a warning for each varied key such that the designs that differ only in it have the same results.

    If that holds only for some values of the other keys, as for ``pangu.replicas`` under a code, the warning names them.
    """
    columns = [column for column in table.candidates if column.assessments and not column.assessments[0].is_too_small]
    for key in dict.fromkeys(key for column in columns for key in column.axes):
        by_other_keys: dict[str, list[Column]] = {}
        for column in columns:
            other_keys = ", ".join(f"{other}={value}" for other, value in column.axes.items() if other != key)
            by_other_keys.setdefault(other_keys, []).append(column)
        compared = {other_keys: designs for other_keys, designs in by_other_keys.items() if len(designs) > 1}
        unaffected = [other_keys for other_keys, designs in compared.items() if _have_equal_results(designs)]
        if not unaffected:
            continue
        if len(unaffected) < len(compared):
            message = f"{key} has no effect with {' or with '.join(unaffected)}: all its values give the same results"
        else:
            message = (
                f"{key} has no effect in `feitian assess`: all its values give the same results. "
                "`feitian compare` also runs the loads and faults"
            )
        yield create_warning("axis-ignored", message, subject=key)


def _have_equal_results(columns: Sequence[Column]) -> bool:
    """Return whether designs have the same cells, or differ only in the data to move."""
    first, *others = columns
    return all(
        other.cells == first.cells or (other.assessments, other.forecast) == (first.assessments, first.forecast)
        for other in others
    )


def _check_memory(study: Study, *, has_runs: bool) -> None:
    """Raise ScenarioError if a design does not fit. To reject it would make the answer depend on the machine."""
    for point, variant in study.variants.items():
        try:
            check_memory(variant.scenario, _TABLES, is_assessed=True)
            if has_runs or variant.scenario.load:
                check_memory(variant.scenario)
        except ScenarioError as error:
            raise ScenarioError(": ".join(filter(None, (str(study.base.path), point.label, str(error))))) from None


def _diagnose_rejections(table: DesignTable, context: Context) -> Iterator[Diagnostic]:
    """Yield a failure for each design whose task has failed, and a warning for each that is not valid or too small."""
    failures = {outcome for outcome in context.outcomes.values() if isinstance(outcome, str)}
    for column in table.columns:
        if column.rejection_reason in failures:
            yield create_failure(f"{column.label}: {column.rejection_reason}")
        elif column.rejection_reason and table.buy_for_s is not None:
            design = f"with {column.name}, " if len(table.candidates) > 1 or column not in table.candidates else ""
            yield create_warning("variant-refused", design + column.rejection_reason, subject=column.name)
        elif column.rejection_reason:
            message = f"{column.name} is rejected: {column.rejection_reason}"
            yield create_warning("variant-refused", message, subject=column.name)
        elif any(assessment.is_too_small for assessment in column.assessments):
            message = f"{column.name} has only a capacity and a cost: {TOO_SMALL}"
            yield create_warning("variant-refused", message, subject=column.name)


def _write_csv(folder: Path, table: DesignTable) -> None:
    axes = list(table.columns[0].axes)
    rows: list[list[object]] = []
    for column in table.columns:
        head = [column.label, *column.axes.values()]
        for row in table.rows:
            if (cell := column.cells.get(row.name)) is not None:
                numbers = [cell.value, *(cell.interval or (None, None))]
                remarks = [cell.outcome, cell.reason, cell.qualifier, int(cell.is_comparable)]
                rows.append([*head, row.name, *numbers, row.unit, int(cell.is_lower_bound), *remarks])
        if column.rejection_reason:
            rows.append([*head, *[None] * 7, column.rejection_reason, None, None])
    with open_atomic_text(folder, CSV_FILE) as file:
        write_rows(file, ["design", *axes, "metric", "value", "low", "high", "unit", "at_least", *_REMARKS], rows)
