"""The report of ``feitian plan``: what to buy, the other policies, the schedule, and what the choice rests on."""

from __future__ import annotations

import math
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, NamedTuple

from feitian_sim.experiments.assessment.model import Room
from feitian_sim.experiments.assessment.table import DesignTable, read_table
from feitian_sim.experiments.planning.document import (
    DECISION_FILE,
    FITS,
    MIGRATION_ENDS,
    MIGRATION_FITS,
    USABLE,
    Candidate,
    Decision,
    Estimate,
    Finding,
    Migration,
    RepairEffect,
    Sensitivity,
    Trial,
    Variant,
    read_decision,
)
from feitian_sim.experiments.planning.formulas import NINES
from feitian_sim.experiments.studies.incidents import AT_RISK
from feitian_sim.kernel.number_format import counted, format_number, format_quantity, format_row, format_seconds
from feitian_sim.kernel.phrases import join_words
from feitian_sim.report.build import check_finished
from feitian_sim.report.design_table import describe_dangers, describe_designs
from feitian_sim.report.intervals import format_estimate, format_nines
from feitian_sim.report.model import Link, Priority, Report, Row, Section, Table, Text

if TYPE_CHECKING:
    from feitian_sim.report.gallery import Gallery

_P99S = {"pangu.read_latency_s.p99": "the p99 of reads", "pangu.write_latency_s.p99": "the p99 of writes"}
#: The requirements that a plan adds to the user's, as objects of a sentence.
_BUILT_IN = {
    FITS: "the capacity for the data",
    MIGRATION_FITS: "the capacity for the migration",
    MIGRATION_ENDS: "the deadline of the migration",
}
_VERBS = {"met": "meets", "missed": "misses", "uncertain": "may miss", "unevaluated": "was not evaluated against"}
_RESULTS = {"met": "met", "missed": "missed", "uncertain": "uncertain", "unevaluated": "not evaluated"}
#: The inputs that can be examples, by the start of their keys.
_INPUTS = {
    "cluster.costs.machine_usd": "the price of a machine",
    "cluster.costs.raw_tb_usd": "the price of disks",
    "cluster.costs.kwh_usd": "the price of power",
    "plan.growth": "the growth",
    "faults[": "failure rates",
    "load[": "request rates",
}


class _Column(NamedTuple):
    """A column of the table of policies, which shows the ``field`` of each candidate."""

    field: str
    title: str
    unit: str = ""
    metrics: tuple[str, ...] = ()
    is_detail: bool = False


def build_report(folder: Path) -> Report:
    """Return the report of a plan. Raises EnvironmentFailure if it is unfinished or damaged."""
    check_finished(folder, DECISION_FILE)
    return describe_decision(read_decision(folder))


def describe_decision(decision: Decision) -> Report:
    """Return the report of a decision."""
    required = _list_metrics(finding for _, candidate in _list_rows(decision) for finding in candidate.findings)
    sections: list[Section] = [
        Text(
            sentences=list(_recommend(decision)),
            priority=Priority.ANSWER,
            metrics=[*required, *(decision.repair_effect.after if decision.repair_effect else ())],
        ),
        tabulate_policies(decision, is_detailed=False),
        Text(title="What the plan is based on", sentences=list(_describe_inputs(decision))),
    ]
    today = None if decision.today is None else read_table(decision.today)
    dangers = [] if today is None else describe_dangers(today)
    sections.append(Text(title="Today's risks", sentences=[*dangers, *decision.today_notes]))
    sections += [
        _tabulate_schedule(decision),
        Text(title="Rejected policies", sentences=list(_explain_rejections(decision)), priority=Priority.OPTIONAL),
        *_describe_design(today, "Today's cluster"),
        *_describe_design(_read_recommended(decision), "The recommended cluster at the horizon"),
        tabulate_policies(decision, is_detailed=True),
        *_tabulate_prices(decision),
        _tabulate_trials(decision),
        Text(title="Other policies", sentences=list(_explain_omissions(decision)), priority=Priority.DETAIL),
        Text(title="Migration", sentences=list(_explain_migration(decision)), priority=Priority.DETAIL),
        Text(
            title="If the assumptions are wrong",
            sentences=[_describe_case(decision, case) for case in decision.sensitivity],
            priority=Priority.DETAIL,
        ),
        Text(title="How the purchase was checked", sentences=list(_describe_checks(decision)), priority=Priority.DETAIL),
        Text(title="Requirements and assumptions", sentences=list(_list_assumptions(decision)), priority=Priority.DETAIL),
    ]
    return Report(
        title=f"{decision.scenario}: purchase plan",
        sections=sections,
        draw=partial(_draw, decision),
        links=[Link("Scenario", f"{{directory}}/{decision.scenario_file}")] if decision.scenario_file else [],
    )


def _read_recommended(decision: Decision) -> DesignTable | None:
    return None if decision.recommended is None else read_table(decision.recommended)


def _describe_design(table: DesignTable | None, title: str) -> Iterator[Section]:
    """Yield the sections of an assessment as details, each under the ``title`` of its cluster."""
    for section in describe_designs(table) if table else ():
        own_title = f"{title}: {section.title[0].lower()}{section.title[1:]}" if section.title else title
        yield replace(section, title=own_title, priority=Priority.DETAIL)


def _draw(decision: Decision, width_in: float | None) -> Gallery:
    from feitian_sim.report.decision import FIGURES
    from feitian_sim.report.gallery import draw_at_fixed_width

    return draw_at_fixed_width(FIGURES, decision, width_in)


# The answer


def _recommend(decision: Decision) -> Iterator[str]:
    chosen = decision.chosen
    if chosen is None or chosen.candidate is None:
        yield f"No purchase of up to {counted(decision.max_units, decision.unit)} meets every requirement."
        yield _describe_requirements(decision)
        if (variant := _find_nearest(decision)) and (nearest := variant.nearest):
            yield f"The nearest is {_name_policy(variant)} with {counted(nearest.units, f'new {decision.unit}')}."
            yield from _explain_miss(variant, "It")
        return
    best = chosen.candidate
    policy = f" and use {chosen.name}"
    if chosen.is_today:
        policy = " and keep today's policy" if len(decision.variants) > 1 else ""
    yield f"Buy {_format_purchase(decision, chosen, best) if best.units else 'nothing'}{policy}."
    demand_bytes = decision.data_bytes_today * (1 + decision.data_growth) ** decision.horizon_years
    demand = format_quantity(demand_bytes, "B")
    room = f", with room for {format_quantity(best.usable_bytes, 'B')}" if best.usable_bytes else ""
    table = _read_recommended(decision)
    if table and isinstance(assessed := table.columns[0].assessments[0].room, Room) and assessed.counts_rebalancer:
        room += " once the rebalancer has finished"
    cost = f", at {format_number(best.yearly_usd)} USD a year" if best.yearly_usd else ""
    horizon = _format_years(decision.horizon_years)
    yield f"After {horizon}, {counted(best.machines, 'machine')} will hold {demand} of data{room}{cost}."
    yield _describe_requirements(decision)
    if chosen.binding:
        yield f"A smaller purchase {_describe_finding(chosen.binding)}."
    yield from _describe_first_order(decision, best)
    yield from _describe_keeping(decision, best)
    if chosen.migration:
        yield _describe_migration(chosen.migration)
    if decision.repair_effect:
        yield _describe_repair_effect(decision.repair_effect)
    for year in decision.schedule[1:]:
        for finding in year.findings:
            if finding.verdict != "met":
                yield f"In year {year.year:g}, even the whole purchase {_describe_finding(finding)}."
    for verdict, words in (("met", "is still enough"), ("missed", "is not enough"), ("uncertain", "may not be enough")):
        cases = (case for case in decision.sensitivity if case.verdict == verdict)
        if changes := " or with ".join(map(_name_case, cases)):
            yield f"The {'purchase' if best.units else 'cluster'} {words} with {changes}."


def _describe_requirements(decision: Decision) -> str:
    fits = f"disks at most {format_quantity(decision.fill_limit, 'ratio')} full"
    stated = (requirement for requirement in decision.requirements if requirement not in _BUILT_IN)
    return f"Required: {', '.join([fits, *stated])}."


def _describe_inputs(decision: Decision) -> Iterator[str]:
    if decision.coverage:
        yield decision.coverage
    names = [
        next((name for start, name in _INPUTS.items() if setting.startswith(start)), setting)
        for setting in decision.examples
    ]
    if names:
        yield f"Only examples, to be replaced with your own: {join_words(list(dict.fromkeys(names)))}."


def _find_nearest(decision: Decision) -> Variant | None:
    """Return the chosen policy, or else the one that comes nearest to the requirements."""
    searched = (variant for variant, _ in _list_rows(decision) if not (variant.screened or variant.excluded))
    return decision.chosen or next(searched, None)


def _describe_first_order(decision: Decision, best: Candidate) -> Iterator[str]:
    if not (orders := decision.orders):
        return
    start = min(orders)
    if any(finding.metric == USABLE and finding.requirement not in _BUILT_IN for finding in best.findings):
        yield "The required usable capacity is there only once the whole purchase is in service."
    elif start or len(orders) > 1:
        when = f"after {_format_years(start)}" if start else "now"
        yield f"The first order, of {counted(orders[start], decision.unit)}, is needed {when}."


def _describe_keeping(decision: Decision, best: Candidate) -> Iterator[str]:
    today = next((variant for variant in decision.variants if variant.is_today), None)
    if today is None or today.candidate is None or today is decision.chosen:
        return
    holding = today.capacity_only or today.candidate
    if not holding.holds_data:
        limit = counted(decision.max_units, f"new {decision.unit}")
        yield f"Today's policy ({today.name}) does not hold the data with up to {limit}."
    elif holding.unmet:
        yield (
            f"Today's policy ({today.name}) holds the data with {_format_purchase(decision, today, holding)}, "
            f"but {_describe_findings(holding.unmet)}."
        )
        extra_usd = (best.purchase_usd or 0) - (holding.purchase_usd or 0)
        if extra_usd > 0 and not today.excluded:
            yield f"Meeting all requirements adds {format_number(extra_usd)} USD to that price."
    if today.accepted:
        yield f"Keeping today's policy ({today.name}) needs {_format_purchase(decision, today, today.candidate)}."


def _describe_migration(migration: Migration) -> str:
    written = format_quantity(migration.written_bytes, "B")
    return f"Migrating today's data writes {written} and takes at least {format_seconds(migration.min_duration_s)}."


def _describe_repair_effect(effect: RepairEffect) -> str:
    changes = []
    for metric, name in {AT_RISK: "the time at risk", **_P99S}.items():
        if metric in effect.before and metric in effect.after:
            before, after = format_row([effect.before[metric].value, effect.after[metric].value], "s")
            changes.append(f"{name} from {before} to {after}")
    if not changes:
        return "The effect of the faster repair on clients could not be measured."
    return f"In the incident under {effect.load}, the faster repair changes {', and '.join(changes)}."


# Tables


def tabulate_policies(decision: Decision, *, is_detailed: bool) -> Table:
    """Return a row for each policy, the chosen one first. ``is_detailed`` adds the intervals and more columns."""
    policies = _list_rows(decision)
    columns = [
        column
        for column in (
            _Column("units", f"new {decision.unit}s"),
            _Column("purchase_usd", "price, USD"),
            _Column("yearly_usd", "cluster, USD a year", is_detail=True),
            _Column("usable_bytes", "room for data", "B", (USABLE,), is_detail=True),
            _Column("nines", "nines", metrics=(NINES,)),
            _Column("time_at_risk_s", "time at risk", "s", (AT_RISK,)),
            _Column("p99_s", "p99 latency", "s", tuple(_P99S)),
        )
        if (is_detailed or not column.is_detail) and any(_get_estimate(candidate, column) for _, candidate in policies)
    ]
    cells = {"policy": [_name_policy(variant) for variant, _ in policies]}
    cells |= {column.title: list(_format_column(column, policies, has_intervals=is_detailed)) for column in columns}
    migrations = [variant.migration if candidate.holds_data else None for variant, candidate in policies]
    if is_detailed and any(migrations):
        cells["data to migrate"] = format_row([moved.written_bytes if moved else None for moved in migrations], "B")
        cells["least time to migrate"] = format_row(
            [moved.min_duration_s if moved else None for moved in migrations], "s"
        )
    numeric = range(1, len(cells))
    cells["result"] = [_name_result(decision, variant, candidate) for variant, candidate in policies]
    if is_detailed:
        cells["deciding requirement"] = [
            variant.binding.requirement if variant.binding else "-" for variant, _ in policies
        ]
    metrics = [metric for column in columns for metric in column.metrics]
    return Table(
        title="All figures of the policies, with 95 % intervals" if is_detailed else "",
        columns=list(cells),
        rows=[Row(row, metrics) for row in zip(*cells.values(), strict=True)],
        numeric=numeric,
        legend="" if is_detailed else " ".join(_explain_columns(decision)),
        priority=Priority.DETAIL if is_detailed else Priority.MAIN,
    )


def _list_rows(decision: Decision) -> list[tuple[Variant, Candidate]]:
    return [
        (variant, candidate)
        for variant in decision.variants
        for candidate in (variant.candidate, variant.capacity_only)
        if candidate
    ]


def _get_estimate(candidate: Candidate, column: _Column) -> Estimate | None:
    if not candidate.holds_data:
        # Its size is only where the search ended.
        return None
    value: Estimate | float | None = getattr(candidate, column.field)
    return value if value is None or isinstance(value, Estimate) else Estimate(value=value)


def _format_column(
    column: _Column, policies: Sequence[tuple[Variant, Candidate]], *, has_intervals: bool
) -> Iterator[str]:
    def is_endless(candidate: Candidate) -> bool:
        return AT_RISK in column.metrics and not candidate.is_restored

    estimates = [None if is_endless(candidate) else _get_estimate(candidate, column) for _, candidate in policies]
    values = [estimate.value for estimate in estimates if estimate]
    for (variant, candidate), estimate in zip(policies, estimates, strict=True):
        if estimate is None:
            yield "no end" if is_endless(candidate) else "-"
            continue
        interval = (estimate.low, estimate.high) if has_intervals else None
        if NINES in column.metrics:
            text = format_nines(estimate.value, interval)
        else:
            text = format_estimate(estimate.value, interval, column.unit, scaled_to=values)
        if variant.is_lower_bound and column.field in ("units", "purchase_usd"):
            yield f"≥ {text}"
        else:
            yield f"~{text}" if variant.screened or column.field in candidate.screened else text


def _name_result(decision: Decision, variant: Variant, candidate: Candidate) -> str:
    if candidate.unmet:
        return _name_misses(candidate)
    if variant is decision.chosen:
        return "recommended"
    if variant.screened:
        return "estimated"
    if variant.accepted:
        return "enough, but not asked for" if variant.excluded else "enough"
    return "not enough"


def _name_misses(candidate: Candidate) -> str:
    return ", ".join(
        f"{_VERBS[finding.verdict]} {_BUILT_IN.get(finding.requirement) or _shorten(finding)}"
        for finding in candidate.unmet
    )


def _shorten(finding: Finding) -> str:
    """Return a requirement in words that can be wrapped in a narrow column, if its metric has a column."""
    if finding.limit is not None and finding.metric == NINES:
        return f"{finding.limit:g} nines"
    if finding.limit is not None and finding.metric == AT_RISK:
        return f"{format_seconds(finding.limit)} at risk"
    if finding.limit is not None and finding.metric.endswith("_latency_s.p99"):
        return f"a p99 of {format_seconds(finding.limit)}"
    return finding.requirement


def _explain_columns(decision: Decision) -> Iterator[str]:
    candidates = [candidate for _, candidate in _list_rows(decision)]
    if any(setting.startswith("pangu.redundancy=rs-") for variant in decision.variants for setting in variant.overrides):
        yield "rs-K-M is an erasure code of K data and M parity pieces."
    if any(candidate.nines for candidate in candidates):
        yield "Nines measure durability under the scenario's failures: at 9, a billionth of the data is lost a year."
    if any(candidate.time_at_risk_s is not None for candidate in candidates):
        yield f"The time at risk lasts from {decision.incident} until redundancy is back."
    if any(candidate.p99_s for candidate in candidates):
        yield "The latency is measured during the repair."
    if any(variant.screened or {*candidate.screened} - {"usable_bytes"} for variant, candidate in _list_rows(decision)):
        yield "Values with ~ or ≥ come from formulas, not from simulation."


def _tabulate_schedule(decision: Decision) -> Table:
    years = decision.schedule if decision.orders else ()
    sizes = format_row([size for year in years for size in (year.demand_bytes, year.usable_bytes or None)], "B")
    times = format_row([year.rebalance_s if year.add_units else None for year in years], "s")
    cells = {
        "year": [f"{year.year:g}" if year.year else "today" for year in years],
        f"new {decision.unit}s": [format_number(year.add_units or None) for year in years],
        "price, USD": [format_number(year.purchase_usd or None) for year in years],
        "rebalancing": [
            "unknown" if year.add_units and year.rebalance_s is None else time
            for year, time in zip(years, times, strict=True)
        ],
        "machines": [format_number(year.machines) for year in years],
        "data": sizes[::2],
        "room for": sizes[1::2],
        "requirements": [_RESULTS[year.verdict] if year.year else "-" for year in years],
    }
    return Table(
        title="What to add at the start of each year, and the cluster at its end",
        columns=list(cells),
        rows=[Row(row, [USABLE]) for row in zip(*cells.values(), strict=True)],
        numeric=range(1, len(cells) - 1),
        # The answer says all about a single order.
        priority=Priority.MAIN if len(decision.orders) > 1 else Priority.OPTIONAL,
    )


def _tabulate_trials(decision: Decision) -> Table:
    candidates = [trial.candidate for trial in decision.trials]
    times = format_row([candidate.time_at_risk_s if candidate.is_restored else None for candidate in candidates], "s")
    cells = {
        "policy": [_name_policy(trial) for trial in decision.trials],
        "year": [f"{trial.year:g}" for trial in decision.trials],
        f"new {decision.unit}s": [format_number(candidate.units) for candidate in candidates],
        "nines": [format_nines(candidate.nines.value, None) if candidate.nines else "-" for candidate in candidates],
        "time at risk": [
            time if candidate.is_restored else "no end" for time, candidate in zip(times, candidates, strict=True)
        ],
        "p99 latency": format_row([candidate.p99_s.value if candidate.p99_s else None for candidate in candidates], "s"),
        "result": [
            "enough" if candidate.verdict == "met" else _name_misses(candidate) or "partly simulated"
            for candidate in candidates
        ],
    }
    return Table(
        title="Every simulated candidate",
        columns=list(cells),
        rows=[Row(row) for row in zip(*cells.values(), strict=True)],
        numeric=range(1, len(cells) - 1),
        priority=Priority.DETAIL,
    )


def _tabulate_prices(decision: Decision) -> Iterator[Table]:
    for variant in decision.variants:
        steps = variant.price_steps
        if (variant is decision.chosen or variant.is_today) and any(step.add_units for step in steps):
            yield Table(
                title=f"What each requirement adds to the price of {_name_policy(variant)}",
                columns=("requirement", f"{decision.unit}s", "USD", "limited by"),
                rows=[
                    Row((step.requirement, str(step.add_units), format_number(step.add_usd), step.limit or "-"))
                    for step in steps
                ],
                numeric=(1, 2),
                priority=Priority.DETAIL,
            )


# Explanations


def _explain_rejections(decision: Decision) -> Iterator[str]:
    for variant in decision.variants:
        if variant.accepted or variant.screened or variant is _find_nearest(decision):
            continue
        if variant.nearest and variant.binding:
            bought = counted(variant.nearest.units, f"new {decision.unit}")
            yield " ".join(_explain_miss(variant, f"With {bought}, {_name_policy(variant)}"))
        else:
            yield f"{_name_policy(variant)} is rejected. {variant.reason}"


def _explain_miss(variant: Variant, subject: str) -> Iterator[str]:
    if variant.binding is None:
        return
    yield f"{subject} {_describe_finding(variant.binding)}."
    candidate = variant.nearest
    if candidate and candidate.bottleneck and variant.binding.stage != "capacity":
        setting = f" ({candidate.bottleneck_key})" if candidate.bottleneck_key else ""
        yield f"Its tightest limit: {candidate.bottleneck}{setting}."


def _explain_omissions(decision: Decision) -> Iterator[str]:
    if decision.policies > 1:
        yield f"{decision.policies} policies were estimated by formula, and the most promising ones were simulated."
    for variant in decision.variants:
        if variant.candidate and variant.reason:
            yield f"The search gave up on {_name_policy(variant)}. {variant.reason}"
    yield from decision.left_out


def _explain_migration(decision: Decision) -> Iterator[str]:
    if decision.chosen is None or (migration := decision.chosen.migration) is None:
        return
    yield f"The speed of the migration is limited by {migration.limit}. It is calculated, not simulated."
    if migration.peak_bytes is not None:
        yield (
            f"It uses up to {format_quantity(migration.peak_bytes, 'B')} of raw space, with "
            f"{format_quantity(migration.overlap_ratio, 'ratio')} of the data in both schemes at once "
            "(plan.migration_overlap). That must fit beside the room to rebuild."
        )


def _describe_case(decision: Decision, case: Sensitivity) -> str:
    outcome = _describe_findings(case.findings) or f"{_VERBS[case.verdict]} the requirements"
    text = f"With {_name_case(case)}, the purchase {outcome}."
    if case.verdict == "met" or case.units_needed is None:
        return text
    bound = "at least " if case.is_lower_bound else ""
    return f"{text} That needs a purchase of {bound}{counted(case.units_needed, decision.unit)}."


def _describe_checks(decision: Decision) -> Iterator[str]:
    for year in decision.schedule:
        if outcome := _describe_findings(year.findings):
            yield f"After {_format_years(year.year)}, the cluster {outcome}."
    if decision.confirmation:
        yield _describe_case(decision, decision.confirmation)
    yield f"The search took {counted(decision.evaluations, 'simulation')}."


def _list_assumptions(decision: Decision) -> Iterator[str]:
    yield f"Required for {_format_years(decision.horizon_years)}: {', '.join(decision.requirements)}."
    candidates = [candidate for _, candidate in _list_rows(decision)]
    findings = (finding for candidate in candidates for finding in candidate.findings)
    if any(finding.stage == "capacity" and finding.requirement not in _BUILT_IN for finding in findings):
        yield "Requirements on capacity apply only at the horizon. To meet them now, buy everything now."
    yield (
        f"Today, {counted(decision.machines_today, 'machine')} hold {format_quantity(decision.data_bytes_today, 'B')}. "
        f"Data grows by {format_quantity(decision.data_growth, 'ratio')} a year, and load by "
        f"{format_quantity(decision.load_growth, 'ratio')}."
    )
    yield from decision.assumptions
    if decision.examples:
        yield f"These values are only examples: {', '.join(decision.examples)}."
    if decision.orders:
        yield (
            "Rebalancing is simulated once for each order, without client load, which would slow it. A policy that moves "
            "no data by itself gets the rebalancer threshold at 2 %. An order before a migration has today's policy."
        )


# Phrases


def _describe_findings(findings: Sequence[Finding]) -> str:
    """Describe the requirements that are not met or, if all are, those that were simulated."""
    unmet = [finding for finding in findings if finding.verdict != "met"]
    simulated = [finding for finding in findings if finding.stage != "capacity"]
    return ", and ".join(map(_describe_finding, unmet or simulated))


def _describe_finding(finding: Finding) -> str:
    """Return the predicate of a sentence about a purchase."""
    estimate = finding.estimate
    requirement = _BUILT_IN.get(finding.requirement, f'"{finding.requirement}"')
    text = f"{_VERBS[finding.verdict]} {requirement}"
    if estimate is None:
        return f"{text} ({finding.note})" if finding.note else text
    interval = (estimate.low, estimate.high)
    if finding.metric == USABLE and finding.note and not estimate.value:
        return f"does not work, because {finding.note}"
    if finding.metric == USABLE and finding.limit:
        usable = "about " * finding.screened + format_quantity(estimate.value, "B")
        purpose = " during the migration" if finding.requirement == MIGRATION_FITS else ""
        text = f"has room for {usable}, where {format_quantity(finding.limit, 'B')} are needed{purpose}"
    elif finding.metric == NINES:
        text += f" with {format_nines(estimate.value, interval)}"
    elif math.isfinite(estimate.value):
        text += f" with {format_estimate(estimate.value, interval, finding.unit)}"
    return f"{text} ({finding.note})" if finding.note else text


def _list_metrics(findings: Iterable[Finding]) -> list[str]:
    return list(dict.fromkeys(finding.metric for finding in findings))


def _name_case(case: Sensitivity) -> str:
    return f"{case.change} (by formula)" if case.screened else case.change


def _name_policy(variant: Variant | Trial) -> str:
    name = f"{variant.name} (today)" if variant.is_today else variant.name
    return f"{name} on machines of kind {variant.kind}" if variant.kind else name


def _format_purchase(decision: Decision, variant: Variant, candidate: Candidate) -> str:
    if not candidate.units:
        return "no purchase"
    kind = f" of the {variant.kind} kind" if variant.kind else ""
    price = f" for {format_number(candidate.purchase_usd)} USD" if candidate.purchase_usd else ""
    return f"{counted(candidate.units, decision.unit)}{kind}{price}"


def _format_years(years: float) -> str:
    return "1 year" if years == 1 else f"{years:g} years"
