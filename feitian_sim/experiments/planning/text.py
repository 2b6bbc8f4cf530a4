"""The sentences and tables of a purchase decision, shared by the terminal and the HTML report."""

from __future__ import annotations

import math
import textwrap
from collections.abc import Collection, Sequence
from functools import partial
from itertools import zip_longest
from typing import NamedTuple

from feitian_sim.experiments.planning.document import Decision, Estimate, Finding, Sensitivity, Variant
from feitian_sim.kernel.number_format import format_number, format_quantity, format_seconds

NINES = "durability.nines"
#: Columns of the terminal, and of a table's first column. Longer text is wrapped between words.
_WIDTH, _FIRST_WIDTH = 110, 12
_VERBS = {"met": "meets", "missed": "misses", "uncertain": "may miss"}


class Table(NamedTuple):
    """A table of text, the indices of its columns of numbers, and a note on how to read it."""

    columns: Sequence[str]
    rows: Sequence[Sequence[str]]
    numbers: Collection[int]
    note: str

    def lines(self) -> list[str]:
        """Return the header, a rule, the aligned rows and the note."""
        wrap = partial(textwrap.wrap, break_long_words=False, break_on_hyphens=False)
        widths = [max(map(len, column)) for column in zip(self.columns, *self.rows, strict=True)]
        room = max(_FIRST_WIDTH, _WIDTH - _FIRST_WIDTH - sum(widths[1:-1]) - 2 * len(widths[1:]))
        rows = [
            line
            for first, *middle, last in self.rows
            for line in zip_longest(wrap(first, _FIRST_WIDTH), *zip(middle), wrap(last, room), fillvalue="")
        ]
        widths = [max(map(len, column)) for column in zip(self.columns, *rows, strict=True)]
        aligned = [
            "  ".join(
                cell.rjust(widths[index]) if index in self.numbers else cell.ljust(widths[index])
                for index, cell in enumerate(row)
            ).rstrip()
            for row in (self.columns, ["-" * width for width in widths], *rows)
        ]
        return [*aligned, *wrap(self.note, _WIDTH)]


def decision_lines(document: Decision) -> list[str]:
    """Return the terminal text: the recommendation, the decision table, rejections, schedule and sensitivity."""
    blocks = [
        [*recommendation(document), *(f"warning: {warning}" for warning in document.warnings)],
        decision_table(document, intervals=False).lines(),
        variant_remarks(document),
        schedule_table(document).lines() if document.schedule else [],
        sensitivity_lines(document),
    ]
    return [line for block in blocks if block for line in ("", *block)][1:]


def recommendation(document: Decision) -> list[str]:
    """Return the answer in sentences: first what to buy, or that nothing in the range meets the requirements."""
    chosen, horizon = document.chosen, _count(document.horizon_years, "year")
    if chosen is None or chosen.candidate is None:
        lines = [f"No purchase of up to {_count(document.max_units, document.unit)} meets every requirement."]
        for variant in document.variants:
            if variant.candidate:
                lines.append(f"The nearest is {_purchase(document, variant)}.{_limit(variant, 'It')}")
                break
        return lines
    best = chosen.candidate
    scheme = f" and use {chosen.name}" if len(document.variants) > 1 or chosen.overrides else ""
    price = f" for {_usd(best.purchase_usd)}" if best.purchase_usd else ""
    lines = [f"Buy {_count(best.units, document.unit) if best.units else 'nothing'}{price}{scheme}."]
    demand = format_quantity(document.data_bytes_today * (1 + document.data_growth) ** document.horizon_years, "B")
    usable = f" of {format_quantity(best.usable_bytes, 'B')} usable" if best.usable_bytes else ""
    cost = f" and costs {_usd(best.yearly_usd)} a year" if best.yearly_usd else ""
    lines.append(f"After {horizon}, the cluster of {_count(best.machines, 'machine')} holds {demand}{usable}{cost}.")
    if chosen.binding:
        lines.append(f"A smaller purchase {_outcome(chosen.binding)}.")
    if orders := purchases(document):
        start = min(orders)
        if start or len(orders) > 1:
            when = f"after {_count(start, 'year')}" if start else "now"
            lines.append(f"The first order, of {_count(orders[start], document.unit)}, is needed {when}.")
    others = [variant for variant in document.variants if variant.accepted and variant is not chosen]
    if others:
        lines.append(f"The next cheapest choice is {_purchase(document, others[0])}.")
    for verdict, words in (("met", "holds"), ("missed", "does not hold"), ("uncertain", "may not hold")):
        if changes := [case.change for case in document.sensitivity if case.verdict == verdict]:
            lines.append(f"The choice {words} with {' or with '.join(changes)}.")
    return lines


def purchases(document: Decision) -> dict[float, int]:
    """Return the units to add by the time, in years from today, at which they must be in service."""
    orders: dict[float, int] = {}
    start = 0.0
    for year in document.schedule:
        if year.add_units:
            orders[start] = orders.get(start, 0) + year.add_units
        start = year.year
    return orders


def decision_table(document: Decision, *, intervals: bool = True) -> Table:
    """Return a row for each variant, cheapest first. A rejected variant shows its nearest candidate."""
    rows = []
    for variant in document.variants:
        found, binding = variant.candidate, variant.binding
        cells = ["-"] * 7
        if found:
            nines, p99 = (
                each if intervals else each and Estimate(value=each.value) for each in (found.nines, found.p99_s)
            )
            cells = [
                f"+{found.units}",
                format_number(found.purchase_usd),
                format_number(found.yearly_usd),
                format_quantity(found.usable_bytes, "B"),
                _estimate(nines, "", is_nines=True),
                format_seconds(found.time_at_risk_s),
                _estimate(p99, "s"),
            ]
        binds = binding.requirement + " (uncertain)" * (binding.verdict == "uncertain") if binding else "-"
        rows.append([variant.name + " (rejected)" * (not variant.accepted), *cells, binds])
    columns = (
        "variant",
        f"{document.unit}s",
        "price, USD",
        "USD/year",
        "usable",
        "nines",
        "at risk",
        "p99",
        "binding requirement",
    )
    note = f"After {_count(document.horizon_years, 'year')}" + (
        ", with 95 % intervals." if intervals else "; the report has the intervals."
    )
    if any(variant.candidate and variant.candidate.time_at_risk_s is not None for variant in document.variants):
        note += f" Time at risk (until redundancy is restored) and p99 latency are for {document.incident}."
    if not all(variant.accepted for variant in document.variants):
        note += " A rejected variant shows its nearest candidate."
    return Table(columns, rows, range(1, 8), note)


def variant_remarks(document: Decision) -> list[str]:
    """Return why each rejected variant is rejected, and which variants were scanned instead of bisected."""
    lines = []
    for variant in document.variants:
        if not variant.accepted:
            subject = f"With {_count(variant.candidate.units, document.unit)}, it" if variant.candidate else "It"
            lines.append(f"{variant.name} is rejected. {variant.reason}".rstrip() + _limit(variant, subject))
        if not variant.monotonic:
            lines.append(
                f"{variant.name}: a larger purchase missed a requirement that a smaller one met, so the search "
                "scanned the range. Buying more than the table says is not necessarily safe."
            )
    return lines


def schedule_table(document: Decision) -> Table:
    """Return what the chosen variant adds in each year."""
    rows = [
        (
            f"{year.year:g}" if year.year else "today",
            _count(year.add_units, document.unit) if year.add_units else "-",
            format_number(year.purchase_usd or None),
            format_seconds(year.rebalance_s or None),
            format_number(year.machines),
            format_quantity(year.demand_bytes, "B"),
            format_quantity(year.usable_bytes or None, "B"),
        )
        for year in document.schedule
    ]
    columns = ("year", "add", "price, USD", "rebalance (estimate)", "machines", "data", "usable")
    note = "Add at the start of the year; data is at its end. Rebalance times come from bytes and limits, not simulation."
    if document.chosen and document.chosen.is_bound_by_simulation:
        note += " A simulated requirement binds, so earlier years keep the last year's machines per byte and per request."
    else:
        note += " Earlier years are sized by capacity alone."
    return Table(columns, rows, range(1, 7), note)


def sensitivity_lines(document: Decision) -> list[str]:
    """Return how the chosen purchase does under each worse assumption and at the real chunk size."""
    lines = []
    for case in filter(None, (*document.sensitivity, document.confirmation)):
        needed = ""
        if case.verdict != "met" and case.units_needed is not None:
            needed = f" It would have to be {_count(case.units_needed, document.unit)}."
        lines.append(f"With {case.change}, the purchase {_outcomes(case)}.{needed}")
    return lines


def _limit(variant: Variant, subject: str) -> str:
    """Return sentences on what a rejected variant misses and what limits its repair, each after a space."""
    found, binding = variant.candidate, variant.binding
    if binding is None:
        return ""
    text = f" {subject} {_outcome(binding)}."
    if found and found.bottleneck and binding.stage != "capacity":
        setting = f", which is a setting: {found.bottleneck_key}" if found.bottleneck_key else ""
        text += f" Repair is limited by {found.bottleneck}{setting}."
    return text


def _outcomes(case: Sensitivity) -> str:
    """Name the requirements that are not met or, if all are, those that were simulated."""
    findings = [finding for finding in case.findings if finding.verdict != "met"]
    findings = findings or [finding for finding in case.findings if finding.stage != "capacity"]
    return "; ".join(map(_outcome, findings)) or f"{_VERBS[case.verdict]} the requirements"


def _outcome(finding: Finding) -> str:
    text = f'{_VERBS[finding.verdict]} "{finding.requirement}"'
    if finding.estimate and (finding.estimate.value or not finding.note):
        text += f" at {_estimate(finding.estimate, finding.unit, is_nines=finding.metric == NINES)}"
        text += " usable" * (finding.metric == "plan.usable_bytes")
    return f"{text} ({finding.note.rstrip('.')})" if finding.note else text


def _purchase(document: Decision, variant: Variant) -> str:
    assert variant.candidate is not None
    price = f" for {_usd(variant.candidate.purchase_usd)}" if variant.candidate.purchase_usd else ""
    return f"{variant.name} with {_count(variant.candidate.units, f'more {document.unit}')}{price}"


def _estimate(estimate: Estimate | None, unit: str, *, is_nines: bool = False) -> str:
    """Format a figure with its interval, such as ``190 (186 to 194) ms``. An open end is ``?``."""
    if estimate is None:
        return "-"
    if math.isinf(estimate.value):
        return "no loss" if is_nines else "infinite"
    value, low, high = (
        "?" if number is None or math.isinf(number) else f"{number:.2f}" if is_nines else format_quantity(number, unit)
        for number in (estimate.value, estimate.low, estimate.high)
    )
    if low == high:
        return value
    suffix = value[value.rfind(" ") :] if " " in value else ""
    if all(end == "?" or end.endswith(suffix) for end in (low, high)):
        return f"{value.removesuffix(suffix)} ({low.removesuffix(suffix)} to {high.removesuffix(suffix)}){suffix}"
    return f"{value} ({low} to {high})"


def _count(number: float, noun: str) -> str:
    return f"{number:,g} {noun}{'s' * (number != 1)}"


def _usd(amount: float | None) -> str:
    return f"{format_number(amount)} USD"
