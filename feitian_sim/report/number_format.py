"""Text of intervals in the tables of reports."""

from __future__ import annotations

from feitian_sim.kernel.number_format import format_quantity
from feitian_sim.report.run_data import Quantity


def interval_text(quantity: Quantity) -> str:
    """Format a metric's confidence interval over runs, or a placeholder if it has none."""
    if quantity.interval is None:
        return "one run" if quantity.runs < 2 else "–"
    low, high = quantity.interval
    return f"{format_quantity(low, quantity.unit)} to {'?' if high is None else format_quantity(high, quantity.unit)}"
