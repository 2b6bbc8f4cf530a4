"""Text of intervals and expectations in the tables of reports."""

from __future__ import annotations

from feitian_sim.kernel.number_format import format_number, format_quantity
from feitian_sim.report.run_data import Expectation, Quantity


def interval_text(quantity: Quantity) -> str:
    """The interval over runs, or the reason why there is none."""
    if quantity.interval is None:
        return "one run" if quantity.runs < 2 else "–"
    low, high = quantity.interval
    return f"{format_number(low)} … {'?' if high is None else format_number(high)}"


def verdict_text(expectation: Expectation) -> str:
    """Whether an expectation held; not known is one about something that had not ended."""
    if expectation.held:
        return "✓ held"
    return "✗ failed" if expectation.failed else "? not known"


def found_text(expectation: Expectation) -> str:
    """The value that was found for an expectation."""
    if expectation.found is None:
        return "nothing to measure"
    text = format_quantity(expectation.found, expectation.unit)
    return text if expectation.runs < 2 else f"{text}, held in {expectation.runs_held} of {expectation.runs} runs"
