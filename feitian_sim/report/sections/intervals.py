"""Formats an estimate with its confidence interval. An end that is None or infinite is open."""

import math
from collections.abc import Callable, Sequence

Interval = Sequence[float | None] | None


def format_interval(interval: Interval, format_end: Callable[[float], str]) -> str:
    """Return a space and the interval in parentheses; nothing if both ends are open or look the same."""
    low, high = (None if end is None or math.isinf(end) else format_end(end) for end in interval or (None, None))
    if low == high:
        return ""
    if low is None:
        return f" (at most {high})"
    return f" (at least {low})" if high is None else f" ({low} to {high})"
