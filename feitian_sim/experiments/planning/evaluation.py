"""Evaluates one purchase in stages: capacity, the other rows of its design, durability, and the incident under load.

An evaluation is a generator that yields the tasks that it needs and receives their results, so that several can share an
engine. Each result is a file named by the hash of its scenario without the question, so later plans reuse it.
"""

from __future__ import annotations

import json
import math
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import cached_property
from pathlib import Path
from typing import Any, TypeVar

from feitian_sim.experiments.assessment import model as assessment_model
from feitian_sim.experiments.assessment.design import Design
from feitian_sim.experiments.assessment.room import describe_limit
from feitian_sim.experiments.assessment.rows import SWITCH, find_section
from feitian_sim.experiments.bottleneck import detection_bottleneck, load_bottleneck, repair_bottleneck
from feitian_sim.experiments.durability.task import assessment_task
from feitian_sim.experiments.losses.figures import YEAR_S
from feitian_sim.experiments.planning import purchase
from feitian_sim.experiments.planning.designs import CAPACITY_SECTIONS, Assessed, assess_cluster
from feitian_sim.experiments.planning.document import (
    FITS,
    MIGRATION_ENDS,
    MIGRATION_FITS,
    USABLE,
    Candidate,
    Estimate,
    Finding,
    Migration,
    Stage,
    Verdict,
)
from feitian_sim.experiments.planning.formulas import NINES, Formulas
from feitian_sim.experiments.planning.migration import estimate_reencoding
from feitian_sim.experiments.planning.outline import (
    NO_SPARE_DISK,
    Outline,
    draw_outline,
    explain_rejection,
    find_weaker_level,
    list_distinct_levels,
    measure_policy_switch,
)
from feitian_sim.experiments.planning.requirements import RequirementCheck, Result, check_requirement, check_runs, overall
from feitian_sim.experiments.planning.screening import Policy, Prediction, Screen, checks_of
from feitian_sim.experiments.results import statistics
from feitian_sim.experiments.results.confinement import confined
from feitian_sim.experiments.results.manifest import RunRecord, list_reported
from feitian_sim.experiments.runs.run_folder import run_folder
from feitian_sim.experiments.runs.task import ScenarioSpec, Task
from feitian_sim.experiments.studies.basis import Basis
from feitian_sim.experiments.studies.incidents import (
    AT_RISK,
    ENDLESS_WINDOW_S,
    MAX_DOUBLINGS,
    PROBE_S,
    START_S,
    Incident,
    choose_window_s,
    create_loss,
    is_unfinished,
    list_time_settings,
)
from feitian_sim.experiments.studies.request_budget import list_budget_settings
from feitian_sim.experiments.studies.result import Steps
from feitian_sim.kernel import SECOND, ScenarioError
from feitian_sim.kernel.diagnostic import Diagnostic, create_warning
from feitian_sim.kernel.metric import AtLeast, upper_bound
from feitian_sim.kernel.number_format import counted
from feitian_sim.kernel.shortfall import find_shortfall
from feitian_sim.pangu.batched.shortfalls import UNTESTED_LOAD
from feitian_sim.pangu.batched.table.weights import choose_weight, count_repair_rows
from feitian_sim.pangu.config import PanguConfig
from feitian_sim.pangu.durability.config import DurabilityConfig
from feitian_sim.pangu.redundancy import Redundancy
from feitian_sim.runtime.lint import ScenarioProblems
from feitian_sim.scenario import Loaded, load
from feitian_sim.scenario.design_rows import LEVELS, split_row_name
from feitian_sim.scenario.expectations import Expectation
from feitian_sim.scenario.lint.batched_limits import simulated_loads
from feitian_sim.scenario.plan_config import PlanConfig
from feitian_sim.scenario.plugins import PluginFailure
from feitian_sim.scenario.resolved import resolved_data
from feitian_sim.scenario.roles import list_absent
from feitian_sim.scenario.source.fragments import WITHOUT_AXES
from feitian_sim.scenario.source.overrides import format_replacement

_T = TypeVar("_T")

SIMULATED: tuple[Stage, ...] = ("design", "durability", "incident")
#: The runs of an incident, as multiples of the scenario's: of the search, of a confirmation, and the most.
_EFFORTS = 1, 2, 4
#: The samples of a run. The default of 600 would be two thirds of its cost.
_SAMPLES = 20
#: The least pieces of a run, in all and for each disk.
_PIECES = 250_000
_PER_DISK = 256
#: The least pieces of an assessment. One of single chunks would repair a large share of them in each of its probes.
_ASSESSED_PIECES = 50_000
#: The search samples durability no finer than this, which is about ten times as fast as the defaults.
_COARSE = DurabilityConfig(precision=0.1, cycles=10_000)
_LOSS_METRICS = (NINES, "durability.lost_bytes")
_P99S = ("pangu.read_latency_s.p99", "pangu.write_latency_s.p99")
_SETTINGS = ("pangu.", "cluster.sharing.", "cluster.clients.")
#: A quarter more than the load up to which latencies are tested during a repair, for the error of the formula.
_OVERLOAD_RATIO = 0.75
_TOO_BUSY = "the disks are too busy for the batched model to confirm a latency"


def stage_of(requirement: Expectation) -> Stage:
    """Return the stage that measures the metric of a requirement."""
    system = requirement.metric.partition(".")[0]
    if system == "plan" or requirement.metric == USABLE:
        return "capacity"
    return "design" if requirement.is_of_design else "durability" if system == "durability" else "incident"


@dataclass(slots=True)
class Evaluation:
    """What is known about one purchase. The stages fill it in."""

    units: int
    usable_bytes: float = 0.0
    checks: list[RequirementCheck] = field(default_factory=list)
    #: None if the capacity is only screened, or the cluster is rejected.
    assessed: Assessed | None = None
    #: By stage: why it has no figures, or what qualifies them.
    notes: dict[Stage, str] = field(default_factory=dict)
    #: By stage: the limiting resource and its keys, separated by commas.
    limits: dict[Stage, tuple[str, str]] = field(default_factory=dict)
    #: The ``nines``, ``time_at_risk_s``, ``is_restored`` and ``p99_s`` of a :class:`~.document.Candidate`.
    figures: dict[str, Any] = field(default_factory=dict)
    #: Those of the evaluation itself. Its tasks have their own.
    diagnostics: list[Diagnostic] = field(default_factory=list)
    #: By stage: the folders of the tasks that gave its figures.
    tasks: dict[Stage, list[Path]] = field(default_factory=dict)
    #: Whether the load during the incident exceeded the range in which latencies are tested.
    is_load_untested: bool = False
    #: The scenario in which the incident was simulated.
    incident: Loaded | None = None
    #: The time at risk and the latencies during the incident, by metric.
    incident_figures: dict[str, Estimate] = field(default_factory=dict)
    #: The runs behind them, and whether durability was sampled as finely as the scenario says.
    incident_runs: int = 0
    is_finely_sampled: bool = False
    #: The stages that were evaluated.
    stages: set[Stage] = field(default_factory=lambda: {"capacity"})

    @property
    def is_met(self) -> bool:
        """Whether all requirements that were checked so far are met."""
        return overall(self.checks) is Result.MET

    @property
    def holds_data(self) -> bool:
        """Whether the requirements on capacity are met."""
        return overall(check for check in self.checks if stage_of(check.expectation) == "capacity") is Result.MET

    def finding(self, check: RequirementCheck, *, screened: bool = False) -> Finding:
        """Return one of the checks as a part of the document."""
        line = check.expectation
        stage = stage_of(check.expectation)
        return Finding(
            requirement=line.text,
            metric=line.metric,
            stage=stage,
            verdict=check.result.value,
            estimate=None if check.value is None else _estimate(check.value, None if screened else check.interval),
            unit=line.unit,
            limit=line.limit,
            note="; ".join(filter(None, (self.notes.get(stage), check.note))),
            screened=screened or (stage == "capacity" and self.assessed is None),
        )


@dataclass(frozen=True)
class Evaluator:
    """Evaluates purchases for one policy, whose scenario of today is ``today``. Results are stored under ``folder``.

    Every simulated figure corrects the ``screen``. ``settings`` distinguish the policy from the others on that screen.
    """

    today: Loaded
    folder: Path
    screen: Screen = field(default_factory=Screen)
    settings: tuple[str, ...] = ()
    #: The years after which the requirements are evaluated; None for the horizon.
    at_year: float | None = None
    #: Whether a cluster that cannot rebuild a lost machine counts as too small.
    needs_spare: bool = False
    #: A cluster that survives less than this one counts as too small.
    baseline: Sequence[assessment_model.Survival] = ()
    #: The scheme from which today's data must be re-encoded, if it must.
    old_scheme: Redundancy | None = None
    #: Today's design, if this policy is another.
    current: Design | None = None
    #: The evaluator that assesses the capacity, if this one differs from it only in assumptions or measurements.
    placed_as: Evaluator | None = None
    #: By units. Evaluators share them if they differ only in the demand or the speed of repair.
    outlines: dict[int, Outline] = field(default_factory=dict)
    #: What is known of each purchase, by its units.
    evaluations: dict[int, Evaluation] = field(default_factory=dict, init=False)
    _assessed: dict[int, Assessed | str] = field(default_factory=dict, init=False)

    @property
    def years(self) -> float:
        """The years after which the requirements are evaluated."""
        return self.plan.years if self.at_year is None else self.at_year

    @cached_property
    def formulas(self) -> Formulas:
        """The closed forms of the policy."""
        return Formulas(self.today)

    @cached_property
    def policy(self) -> Policy:
        """The policy, as the screen knows it."""
        pangu = self.today.scenario.pangu
        assert pangu is not None
        return Policy(pangu.scheme.name, f"{pangu.placement} {pangu.spread}", self.settings)

    @cached_property
    def _requirements(self) -> tuple[Expectation, ...]:
        # Those on capacity describe the whole purchase.
        return tuple(line for line in self.today.requirements if self.at_year is None or stage_of(line) != "capacity")

    def requirements(self, *stages: Stage) -> list[Expectation]:
        """Return the requirements of these stages."""
        return [line for line in self._requirements if stage_of(line) in stages]

    def predict(self, units: int) -> dict[str, Prediction]:
        """Return the figures of a purchase by the corrected formulas."""
        return self.screen.predict(self.policy, self.formulas, units, self.years)

    def predict_valid(self, units: int) -> dict[str, Prediction]:
        """Return those figures of :meth:`predict` that may be shown."""
        return {metric: figure for metric, figure in self.predict(units).items() if figure.is_valid}

    def guess(self, candidates: range, stages: Sequence[Stage] = SIMULATED) -> int:
        """Return the first of the candidates that is predicted to meet the requirements of the stages, or the last."""
        lines = self.requirements(*stages)
        met = (units for units in candidates if overall(checks_of(lines, self.predict(units))) is Result.MET)
        return next(met, candidates[-1])

    @property
    def plan(self) -> PlanConfig:
        """The ``plan`` section."""
        assert self.today.scenario.plan is not None, "the planner checks it"
        return self.today.scenario.plan

    @property
    def runs(self) -> int:
        """The runs of one evaluation; a confirmation has twice as many."""
        return self.today.scenario.runs

    @property
    def adds_clients(self) -> bool:
        """Whether there is a client machine for each server, so that their number does not vary with the policy."""
        return bool(self.today.scenario.load) and not self.today.data["cluster"].get("clients")

    @property
    def recurring_faults(self) -> list[dict[str, Any]]:
        """The faults that decide durability: all but those at a fixed time."""
        return [fault for fault in resolved_data(self.today.scenario)["faults"] if "at" not in fault]

    @cached_property
    def switch(self) -> assessment_model.Migration | assessment_model.Missing:
        """What must be written to convert today's data to this policy."""
        if self.current is None:
            return assessment_model.Migration(written_bytes=0, written_ratio=0.0)
        return measure_policy_switch(self.current, self.today)

    def outline(self, units: int) -> Outline:
        """Return what screening knows of the cluster after a purchase."""
        if units not in self.outlines:
            self.outlines[units] = draw_outline(self.today, units)
        return self.outlines[units]

    def estimate_usable_bytes(self, units: int, *, optimistic: bool = False) -> float:
        """Return the capacity after a purchase if it is as uneven as a similar one; or its highest plausible value."""
        servers = len(self.formulas.size(units).disks)
        return self.outline(units).max_bytes * self.screen.predict_balance(self.policy, servers, optimistic=optimistic)

    def find_weakness(self, units: int, assessed: Assessed | None = None) -> str:
        """Return why a cluster is no candidate, however little data it holds; "" if it is one."""
        outline = self.outline(units)
        if not outline.max_bytes:
            return outline.reason
        if level := find_weaker_level(self._get_survival(units, assessed), self.baseline):
            return f"the loss of a {level} would do more harm than today"
        has_spare = "machine" not in outline.no_spare
        if assessed is not None:
            if assessed.assumptions.reserved_level is None:
                return NO_SPARE_DISK
            has_spare = assessed.assumptions.reserved_level != "disk"
        return "a lost machine cannot be rebuilt" if self.needs_spare and not has_spare else ""

    def _get_survival(self, units: int, assessed: Assessed | None) -> Sequence[assessment_model.Survival]:
        survival = assessment_model.NOT_REQUESTED if assessed is None else assessed.assessment.survival
        return self.outline(units).survival if isinstance(survival, assessment_model.Missing) else survival

    def estimate_reencoding(self, units: int) -> Migration | None:
        """Return the migration from ``old_scheme`` after a purchase; None without one."""
        return None if self.old_scheme is None else estimate_reencoding(self.today, self.formulas, units, self.old_scheme)

    def check_migration(self, units: int, usable_bytes: float) -> list[RequirementCheck]:
        """Check that today's data can be re-encoded after a purchase, within the horizon or at least a year."""
        migration = self.estimate_reencoding(units)
        if migration is None or migration.peak_bytes is None:
            return []
        assert self.today.scenario.pangu is not None
        needed_bytes = migration.peak_bytes * self.today.scenario.pangu.scheme.data_share_ratio
        fits = Expectation(MIGRATION_FITS, USABLE, ">=", needed_bytes, "B")
        ends = Expectation(MIGRATION_ENDS, "plan.migration_s", "<=", max(1.0, self.plan.years) * YEAR_S, "s")
        return [check_requirement(fits, usable_bytes), check_requirement(ends, migration.min_duration_s)]

    def check_capacity(self, units: int, usable_bytes: float) -> list[RequirementCheck]:
        """Check the requirements on capacity, if a purchase gives so many usable bytes."""
        fits = Expectation(FITS, USABLE, ">=", round(self.formulas.data_bytes(self.years)), "B")
        checks = [check_requirement(fits, usable_bytes)]
        for line in self.requirements("capacity"):
            value = usable_bytes if line.metric == USABLE else purchase.compute_time_to_fill_s(self.today, usable_bytes)
            checks.append(check_requirement(line, value))
        return checks + self.check_migration(units, usable_bytes) if usable_bytes else checks

    def capacity(self, units: int) -> Evaluation:
        """Check the requirements on capacity: by the assessment if there is one already, and otherwise by screening."""
        known = (self.placed_as or self)._assessed.get(units)
        assessed = known if isinstance(known, Assessed) else None
        note = known if isinstance(known, str) else self.find_weakness(units, assessed)
        usable_bytes = 0.0 if note else self.estimate_usable_bytes(units)
        if assessed is not None and not note:
            usable_bytes = assessed.usable_bytes
            note = describe_limit(assessed.assessment.room, assessed.assumptions)
        warnings = [
            create_warning(
                "no-spare-domain",
                f"a lost {level} cannot be rebuilt until it is replaced: its pieces have no legal place",
                subject=level,
            )
            for level in self.outline(units).no_spare
        ]
        warnings += [
            create_warning("fatal-domain", f"the loss of one {level.level} destroys data", subject=level.level)
            for level in list_distinct_levels(self._get_survival(units, assessed))
            if not level.tolerated and level.unit_count > 1
        ]
        return Evaluation(
            units=units,
            usable_bytes=usable_bytes,
            checks=self.check_capacity(units, usable_bytes),
            assessed=assessed,
            notes={"capacity": note},
            diagnostics=warnings,
        )

    def _may_fit(self, units: int) -> bool:
        """Return whether screening leaves it open that a purchase meets the requirements on capacity."""
        estimates = (self.estimate_usable_bytes(units, optimistic=optimistic) for optimistic in (False, True))
        checks = (self.check_capacity(units, usable_bytes) for usable_bytes in estimates)
        return not self.find_weakness(units) and Result.MET in map(overall, checks)

    def _assess_capacity(self, units: int) -> Steps[None]:
        if units in self._assessed:
            return
        assessed = self._assessed[units] = yield from self._assess(units)
        # Without a purchase, the disks may be as uneven as the machine list says, which no larger cluster is.
        is_typical = units or not self.today.scenario.cluster.initial_disk_fill
        if isinstance(assessed, Assessed) and assessed.usable_bytes and is_typical:
            servers = len(self.formulas.size(units).disks)
            self.screen.learn_balance(self.policy, servers, assessed.usable_bytes / self.outline(units).max_bytes)

    def _assess(self, units: int) -> Steps[Assessed | str]:
        try:
            loaded = self.grown(units, is_assessed=True)
        except PluginFailure:
            raise
        except ScenarioProblems as error:
            return explain_rejection(error)
        return (yield from assess_cluster(loaded, self.folder, CAPACITY_SECTIONS))

    def evaluate(
        self, units: int, stages: Sequence[Stage] = SIMULATED, *, confirm: bool = False, complete: bool = False
    ) -> Steps[Evaluation]:
        """Add the ``stages`` to what is known of a purchase, up to the first that is not met. Raises ScenarioError.

        Durability is sampled coarsely, unless that leaves it open. ``confirm`` starts again, also samples it finely
        where it is close, and spends more runs. ``complete`` also takes the stages without a requirement, for the table.
        """
        if confirm or units not in self.evaluations:
            if self._may_fit(units):
                yield from (self.placed_as or self)._assess_capacity(units)
            self.evaluations[units] = self.capacity(units)
        evaluation = self.evaluations[units]
        if not evaluation.holds_data:
            return evaluation
        if "incident" in stages and "incident" not in evaluation.stages and self._is_overloaded(units):
            evaluation.stages.add("incident")
            self._fail(evaluation, "incident", _TOO_BUSY)
        for stage in stages:
            is_required = bool(self.requirements(stage))
            is_wanted = (is_required and evaluation.is_met) or (
                complete and (stage == "incident" or (stage == "durability" and self.recurring_faults))
            )
            if is_wanted and stage not in evaluation.stages:
                evaluation.stages.add(stage)
                if stage == "incident":
                    yield from self._incident(evaluation, 2 if confirm and is_required and evaluation.is_met else 1)
                elif stage == "design":
                    yield from self._check_design(evaluation)
                else:
                    yield from self._sample_durability(evaluation, confirm=confirm and is_required)
        return evaluation

    def _is_overloaded(self, units: int) -> bool:
        """Return whether a latency is required, and no run could confirm it. Such runs are the most costly ones."""
        assert self.today.scenario.pangu is not None
        if self.today.scenario.pangu.page_cache or not any("latency" in line.metric for line in self._requirements):
            return False
        return self.formulas.estimate_disk_load(self.formulas.size(units), self.years) > _OVERLOAD_RATIO

    def _check_design(self, evaluation: Evaluation) -> Steps[None]:
        """Assess the sections that the required rows need, and check these."""
        lines = self.requirements("design")
        assessed: Assessed | str | None = evaluation.assessed
        if self.placed_as is not None:
            # The rows may depend on what distinguishes this evaluator.
            assessed = yield from self._assess(evaluation.units)
        if isinstance(assessed, Assessed):
            sections = list(dict.fromkeys(filter(None, (find_section(line.metric) for line in lines))))
            incidents = list(dict.fromkeys(filter(None, (split_row_name(line.metric)[1] for line in lines))))
            if incidents:
                incidents += (level.level for level in self.outline(evaluation.units).survival if level.level in LEVELS)
            assessed = yield from assessed.extend(self.folder, sections, incidents)
        if not isinstance(assessed, Assessed):
            return self._fail(evaluation, "design", str(assessed))
        evaluation.assessed = assessed
        switch = self.switch if any(line.metric == SWITCH for line in lines) else None
        cells = assessed.tabulate("", switch).columns[0].cells
        figures = {name: (cell.value, None) for name, cell in cells.items() if cell.value is not None}
        self.screen.learn(self.policy, self.formulas, evaluation.units, self.years, figures)
        for line in lines:
            cell = cells.get(line.metric)
            if cell is None or cell.value is None:
                note = "the cluster has no such row" if cell is None else cell.reason or str(cell.outcome)
                evaluation.checks.append(RequirementCheck(line, Result.MISSED, None, None, note))
            elif cell.outcome is not None:
                evaluation.checks.append(RequirementCheck(line, Result.MISSED, cell.value, None, str(cell.outcome)))
            else:
                check = check_requirement(line, AtLeast(cell.value) if cell.is_lower_bound else cell.value)
                evaluation.checks.append(replace(check, note=cell.reason))
        return None

    def _sample_durability(self, evaluation: Evaluation, *, confirm: bool) -> Steps[None]:
        stated = self.today.scenario.durability or DurabilityConfig()
        before = list(evaluation.checks)
        coarse = max(stated.precision, _COARSE.precision), min(stated.cycles, _COARSE.cycles), self.runs
        fine = stated.precision, stated.cycles, self.runs
        finest = stated.precision / 2, stated.cycles, 2 * self.runs
        for effort in (coarse, fine, finest) if confirm else (coarse, fine):
            evaluation.checks = list(before)
            yield from self._durability(evaluation, *effort)
            evaluation.is_finely_sampled = effort != coarse
            checks = evaluation.checks[len(before) :]
            if overall(checks) is Result.MET and not (confirm and effort is coarse and any(map(_is_close, checks))):
                break
            # More samples narrow the interval, but rarely move the estimate across the limit.
            if overall(check_requirement(check.expectation, check.value) for check in checks) is not Result.MET:
                break

    def verdict(self, evaluation: Evaluation) -> Verdict:
        """Return the worst result of an evaluation; it is not met unless every requirement was evaluated."""
        is_open = any(stage_of(line) not in evaluation.stages for line in self._requirements)
        return "unevaluated" if is_open and evaluation.is_met else overall(evaluation.checks).value

    def candidate(self, evaluation: Evaluation, *, predicting: bool = False) -> Candidate:
        """Return an evaluation as a part of the document; with ``predicting``, with formulas for missing figures."""
        price = purchase.price(self.today, evaluation.units)
        findings = tuple(evaluation.finding(check, screened=not evaluation.stages) for check in evaluation.checks)
        stages = [finding.stage for finding in findings if finding.verdict != "met"][:1] or ["incident", "durability"]
        resource, key = next((evaluation.limits[stage] for stage in stages if stage in evaluation.limits), ("", ""))
        predicted: dict[str, Any] = {}
        for metric, figure in self.predict_valid(evaluation.units).items() if predicting else ():
            name = {NINES: "nines", AT_RISK: "time_at_risk_s"}.get(metric)
            if name and ("durability" if metric == NINES else "incident") not in evaluation.stages:
                predicted[name] = figure.value if metric == AT_RISK else Estimate(value=figure.value)
        return Candidate(
            units=evaluation.units,
            machines=self.today.scenario.cluster.server_count + price.machines,
            verdict=self.verdict(evaluation),
            findings=findings,
            purchase_usd=price.purchase_usd,
            yearly_usd=price.usd_per_year,
            usable_bytes=evaluation.usable_bytes,
            bottleneck=resource,
            bottleneck_key=key if key.startswith(_SETTINGS) else "",
            screened=(*predicted, *["usable_bytes"] * (evaluation.assessed is None)),
            **evaluation.figures,
            **predicted,
        )

    @property
    def _p99_metric(self) -> str:
        required = (line.metric for line in self.requirements("incident") if line.metric.endswith("latency_s.p99"))
        has_reads = any(client.kind == "read" for client in simulated_loads(self.today.scenario).values())
        return next(required, f"pangu.{'read' if has_reads else 'write'}_latency_s.p99")

    def grown(self, units: int, *settings: str, is_assessed: bool = False) -> Loaded:
        """Load the scenario after ``years``, with its recurring faults. Raises ScenarioError.

        Only one that ``is_assessed`` keeps the fill limit, with which every run would pay for a survey.
        """
        today = self.today
        needs_costs = is_assessed or any("usd" in line.metric for line in self._requirements)
        overrides = (
            *today.overrides,
            *purchase.grown(today, units, self.years),
            *("pangu.model=batched", *WITHOUT_AXES, "baseline=false"),
            f"faults={json.dumps(self.recurring_faults)}",
            # Evaluations that differ only in the question share their results.
            *("plan=null", "expect=[]"),
            *["pangu.survey=null"] * (not is_assessed),
            *[format_replacement("cluster.costs", {})] * (not needs_costs),
            *["cluster.clients={per_server: 1}"] * self.adds_clients,
            *settings,
        )
        return load(today.origin, overrides, today.scenario.seed, self.runs, today.data_dirs)

    def _fail(self, evaluation: Evaluation, stage: Stage, reason: str) -> None:
        evaluation.notes[stage] = reason
        message = f"no result on {stage} with {counted(evaluation.units, 'more ' + self.plan.buy.unit)}: {reason}"
        evaluation.diagnostics.append(create_warning("no-result", message, subject=stage))
        evaluation.checks += [RequirementCheck(line, Result.UNCERTAIN, None, None) for line in self.requirements(stage)]

    def _durability(self, evaluation: Evaluation, precision: float, cycles: int, runs: int) -> Steps[None]:
        effort = (
            f"durability.precision={precision}",
            f"durability.cycles={cycles}",
            *self.list_small_table_settings(evaluation.units),
        )
        loaded = self.grown(evaluation.units, *effort)
        assert loaded.scenario.pangu is not None
        absent = list_absent(loaded.scenario)
        is_weighted = choose_weight(loaded.scenario.pangu, loaded.scenario.cluster, absent, is_assessed=True) > 1
        if is_weighted and all(line.metric in _LOSS_METRICS for line in self.requirements("durability")):
            # The runs of a weighted table give no losses, only the layout after a year of repairs.
            runs = 1
        folder = confined(self.folder, "runs", f"durability-{loaded.run_hash}-{runs}")
        label = f"{_label(loaded)}, durability {loaded.run_hash}"
        evaluation.tasks["durability"] = [folder]
        (document,) = yield [assessment_task(ScenarioSpec.of(loaded, runs), folder, label)]
        if isinstance(document, str):
            return self._fail(evaluation, "durability", document)
        # No repair helps if one failure destroys data.
        survival = self._get_survival(evaluation.units, evaluation.assessed)
        if (limit := document["bottleneck"]) and any(level.tolerated for level in survival if level.level == "machine"):
            keys = [limit["key"], *limit["other_keys"]]
            evaluation.limits["durability"] = limit["resource"], ", ".join(keys)
        no_estimate = (
            f"the durability methods give no estimate: {document['remedy']}" if document["method"] is None else ""
        )
        bound = f"the losses are only a lower bound: {document['left_out']}" if document["left_out"] else ""
        evaluation.notes["durability"] = no_estimate or bound
        if no_estimate:
            evaluation.diagnostics.append(create_warning("no-result", no_estimate, subject="durability"))
        figures = {name: _from_cell(cell) for name, cell in document["figures"].items()}
        self.screen.learn(self.policy, self.formulas, evaluation.units, self.years, figures)
        if NINES in figures:
            evaluation.figures["nines"] = _estimate(*figures[NINES])
        for line in self.requirements("durability"):
            checked = check_requirement(line, *figures.get(line.metric, (None, None)))
            if line.metric not in figures or (bound and checked.result is Result.MET):
                checked = replace(checked, result=Result.UNCERTAIN)
            evaluation.checks.append(checked)
        return None

    def _incident(self, evaluation: Evaluation, effort: int) -> Steps[None]:
        faults = self.list_incident_faults(evaluation.units)
        sizes = self._sample_sizes(evaluation.units)
        start_s = min((fault.at or 0 for fault in self.plan.incident), default=START_S * SECOND) // SECOND
        ends_ns = [(fault.at or 0) + (fault.lasting.expected() if fault.lasting else 0) for fault in self.plan.incident]
        faults_s = max(0, max(ends_ns, default=0) / SECOND - start_s)

        def scenario(window_s: float, *settings: str) -> Loaded:
            times = list_time_settings(window_s, samples=_SAMPLES, start_s=start_s)
            return self.grown(evaluation.units, f"faults={json.dumps(faults)}", *times, *sizes, *settings)

        runs = yield from self._simulate(scenario(PROBE_S, "load=[]"), 1)
        if isinstance(runs, str):
            return self._fail(evaluation, "incident", runs)
        repair_s = runs[0].get(AT_RISK, 0.0)
        is_endless = math.isinf(upper_bound(repair_s))
        window_s = ENDLESS_WINDOW_S if is_endless else choose_window_s(repair_s)

        def is_too_short(loaded: Loaded) -> Steps[bool]:
            # One run is enough to show that the window is too short.
            for run_count in (1, self.runs):
                tried = yield from self._simulate(loaded, run_count)
                if isinstance(tried, str) or is_endless:
                    break
                if any(map(is_unfinished, tried)):
                    return True
            return False

        # The scenario's faults may follow one another, and a load slows the repair.
        for doublings in range(MAX_DOUBLINGS + 1):
            incident = scenario(max(faults_s, window_s) * 2**doublings)
            if not (yield from is_too_short(incident)):
                break
        evaluation.incident = incident
        # The wide interval of a few runs must not cost a machine.
        for count in (factor * self.runs for factor in _EFFORTS if factor >= effort):
            runs = yield from self._simulate(evaluation.incident, count, evaluation)
            if isinstance(runs, str) or not any(_needs_runs(line, runs) for line in self.requirements("incident")):
                break
        if isinstance(runs, str):
            return self._fail(evaluation, "incident", runs)
        if is_endless:
            # The run without load has waited much longer.
            runs = [{**metrics, AT_RISK: repair_s} if is_unfinished(metrics) else metrics for metrics in runs]
        if any(map(is_unfinished, runs)):
            evaluation.figures["is_restored"] = False
            evaluation.notes["incident"] = "full redundancy did not return after the incident"
            message = f"with {counted(evaluation.units, 'more ' + self.plan.buy.unit)}, {evaluation.notes['incident']}"
            evaluation.diagnostics.append(create_warning("not-restored", message))
        self._check_incident(evaluation, [_during_repair(metrics) for metrics in runs])
        return None

    def _check_incident(self, evaluation: Evaluation, runs: Sequence[Mapping[str, float]]) -> None:
        means = {name: statistics.mean([metrics[name] for metrics in runs if name in metrics]) for name in runs[0]}
        for line in self.requirements("incident"):
            if not any(line.metric in metrics for metrics in runs):
                raise ScenarioError(
                    f"{self.today.path}: expect: {line.text}: the incident gives no value of {line.metric}. It runs in "
                    "the batched model, which has Pangu's metrics and only read and write loads"
                )
            check = check_runs(line, runs)
            if evaluation.is_load_untested and "latency" in line.metric and check.result is Result.MET:
                # Such runs understate latencies: they can show that a limit is missed, but not that it is met.
                check = RequirementCheck(line, Result.UNCERTAIN, None, None)
                evaluation.notes["incident"] = _TOO_BUSY
            evaluation.checks.append(check)
        evaluation.figures["time_at_risk_s"] = means.get(AT_RISK)
        names = dict.fromkeys((AT_RISK, *_P99S, *(line.metric for line in self.requirements("incident"))))
        figures = {
            name: (means[name], statistics.compute_metric_interval(name, [run[name] for run in runs if name in run]))
            for name in names
            # The end of a run says nothing of the time of a repair.
            if name in means and not (name == AT_RISK and any(map(is_unfinished, runs)))
        }
        self.screen.learn(self.policy, self.formulas, evaluation.units, self.years, figures)
        evaluation.incident_runs = len(runs)
        evaluation.incident_figures = {name: _estimate(*figures[name]) for name in (AT_RISK, *_P99S) if name in figures}
        if self._p99_metric in figures:
            evaluation.figures["p99_s"] = _estimate(*figures[self._p99_metric])
        is_slow = any(
            each.result is not Result.MET and "latency" in each.expectation.metric for each in evaluation.checks
        )
        if limit := load_bottleneck(means) if is_slow else detection_bottleneck(means) or repair_bottleneck(means):
            keys = [limit.key, *limit.other_keys]
            evaluation.limits["incident"] = limit.resource, ", ".join(keys)

    def _sample_sizes(self, units: int) -> list[str]:
        """Return the requests and rows that one incident needs, unless stated. The defaults are for any run."""
        loaded = self.grown(units)
        scenario = loaded.scenario
        pangu = scenario.pangu
        cluster = scenario.cluster
        assert pangu is not None
        sizes = {}
        if not self.plan.incident:
            rows = count_repair_rows(pangu, cluster) * cluster.server_count
            sizes["max_pieces"] = max(_PIECES, rows, _PER_DISK * cluster.disk_count)
        return [*list_budget_settings(loaded, self._list_used_metrics()), *self._unless_stated(**sizes)]

    def list_small_table_settings(self, units: int) -> list[str]:
        """Return the overrides for the fewest weighted rows that fill the disks of a purchase evenly, unless stated."""
        disks = int(self.formulas.size(units).disks.sum())
        return self._unless_stated(max_pieces=max(_ASSESSED_PIECES, _PER_DISK * disks))

    def _unless_stated(self, **sizes: int) -> list[str]:
        pangu = self.today.scenario.pangu
        unstated = (key for key in sizes if getattr(pangu, key) == PanguConfig.model_fields[key].default)
        return [f"pangu.{key}={sizes[key]}" for key in unstated]

    def list_incident_faults(self, units: int) -> list[dict[str, Any]]:
        """Return the faults of the incident after a purchase, as plain data."""
        if self.plan.incident:
            return list(resolved_data(self.today.scenario)["plan"]["incident"])
        return [create_loss(self.grown(units).scenario.cluster, Incident.MACHINE)]

    def create_basis(self, name: str, units: int) -> Basis:
        """Return the tasks behind the figures of an evaluated purchase, as a variant called ``name``."""
        evaluation = self.evaluations[units]
        tasks = (*evaluation.tasks.get("incident", ()), *evaluation.tasks.get("durability", ()))
        return Basis(
            name, (*tasks, *(evaluation.assessed.tasks if evaluation.assessed else ())), self._list_used_metrics()
        )

    def _list_used_metrics(self) -> tuple[str, ...]:
        used = [AT_RISK, self._p99_metric, *(line.metric for line in self.requirements("incident"))]
        return (*used, *(name.replace("pangu.", "pangu.repair_", 1) for name in used))

    def _simulate(
        self, loaded: Loaded, count: int, evaluation: Evaluation | None = None
    ) -> Steps[list[Mapping[str, float]] | str]:
        """Return the metrics of the first ``count`` runs, or why one failed or withheld a required metric.

        They become the tasks of the incident of ``evaluation``, if one is given.
        A sample is enlarged, and warned of, only if it falls short for a metric that the plan uses.
        """
        spec = ScenarioSpec.of(loaded, _EFFORTS[-1] * self.runs)
        label = f"{_label(loaded)}, incident {spec.run_hash}"
        used = self._list_used_metrics()
        for may_refine in (False, True):
            folder = confined(self.folder, "runs", f"incident-{spec.run_hash}{'-refined' * may_refine}")
            records = yield [
                Task(spec, run_folder(folder, run), label, run, may_refine=may_refine) for run in range(count)
            ]
            for record in records:
                if isinstance(record, str):
                    return record
            short = [record for record in records if find_shortfall(record.shortfalls, *used)]
            # A larger sample of overloaded disks takes minutes, and could confirm no latency.
            if not short or _is_load_untested(short[0]):
                break
        for record in short:
            if shortfall := find_shortfall(record.shortfalls, *(line.metric for line in self.requirements("incident"))):
                return shortfall.reason
        if evaluation is not None:
            evaluation.tasks["incident"] = [run_folder(folder, run) for run in range(count)]
            evaluation.is_load_untested = any(map(_is_load_untested, records))
        return list(list_reported(records))


def together(parts: Iterable[Steps[_T]]) -> Steps[list[_T]]:
    """Advance several evaluations side by side, so that their tasks run at the same time; return their values."""
    running = dict(enumerate(parts))
    replies: dict[int, Any] = dict.fromkeys(running)
    values: dict[int, _T] = {}
    while running:
        requested = {}
        for number, steps in list(running.items()):
            try:
                requested[number] = steps.send(replies[number])
            except StopIteration as stop:
                values[number] = stop.value
                del running[number]
        results = iter((yield [task for tasks in requested.values() for task in tasks]))
        replies = {number: [next(results) for _ in tasks] for number, tasks in requested.items()}
    return [values[number] for number in sorted(values)]


def _label(loaded: Loaded) -> str:
    assert loaded.scenario.pangu is not None
    return f"{loaded.scenario.pangu.scheme.name} on {counted(loaded.scenario.cluster.server_count, 'machine')}"


def _is_load_untested(record: RunRecord) -> bool:
    return any(diagnostic.code == UNTESTED_LOAD for diagnostic in record.diagnostics)


def _is_close(check: RequirementCheck) -> bool:
    """Whether the interval of an estimate is wider than its distance from the limit."""
    worst, best = check.margins
    return worst < best - worst


def _needs_runs(line: Expectation, runs: Sequence[Mapping[str, float]]) -> bool:
    """Whether every run meets a requirement, and only the interval of their mean does not."""
    values = [_during_repair(metrics) for metrics in runs]
    return all(line.check(metrics).held for metrics in values) and check_runs(line, values).result is Result.UNCERTAIN


def _during_repair(metrics: Mapping[str, float]) -> dict[str, float]:
    """Take mean latencies and percentiles from the run's own repair: the quiet end of a run would improve them."""
    return {
        name: metrics.get(name.replace("pangu.", "pangu.repair_", 1), value)
        if "_latency_s." in name and not name.endswith(("count", "open", "max"))
        else value
        for name, value in metrics.items()
    }


def _from_cell(cell: Mapping[str, Any]) -> tuple[float, tuple[float, float]]:
    value, low, high = (math.inf if number is None else number for number in (cell["value"], *cell["interval"]))
    return value, (low, high)


def _estimate(value: float, interval: tuple[float, float] | None) -> Estimate:
    low, high = (float(end) if math.isfinite(end) else None for end in interval or (math.inf, math.inf))
    return Estimate(value=float(value), low=low, high=high)
