"""Formats an estimate with its confidence interval. An end that is None or infinite is open."""

from __future__ import annotations

import math
from collections.abc import Callable, Sequence

from feitian_sim.kernel.number_format import choose_scale, format_number, format_quantity

Interval = Sequence[float | None] | None


def format_estimate(value: float, interval: Interval, unit: str, *, scaled_to: Sequence[float | None] = ()) -> str:
    """Return text such as ``190 ms (186 to 194)``, in the unit that suits the values ``scaled_to``, or else its own."""
    if math.isinf(value):
        return "infinite"
    factor, name = choose_scale(scaled_to if any(scaled_to) else [value], unit)
    if name == "ratio" or name.startswith("1/"):
        return format_quantity(value, unit) + format_interval(interval, lambda end: format_quantity(end, unit))
    text = f"{format_number(value / factor)} {name}".rstrip()
    return text + format_interval(interval, lambda end: format_number(end / factor))


def format_nines(value: float, interval: Interval) -> str:
    """Return text such as ``11.30 (11.07 to 11.53)``."""
    return "no loss" if math.isinf(value) else f"{value:.2f}{format_interval(interval, '{:.2f}'.format)}"


def format_interval(interval: Interval, format_end: Callable[[float], str]) -> str:
    """Return a space and the interval in parentheses; nothing if both ends are open or look the same."""
    low, high = (None if end is None or math.isinf(end) else format_end(end) for end in interval or (None, None))
    if low == high:
        return ""
    if low is None:
        return f" (at most {high})"
    return f" (at least {low})" if high is None else f" ({low} to {high})"
