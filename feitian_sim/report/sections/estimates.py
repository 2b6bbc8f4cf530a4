"""How runs and studies show a count that is estimated from a sample of the requests."""

from feitian_sim.kernel.number_format import format_number

ESTIMATE_MARK = "\N{ALMOST EQUAL TO}"
COVERAGE_LEGEND = "A mean with a number of runs covers only those runs: the others had nothing to measure."
ESTIMATE_LEGEND = f"{ESTIMATE_MARK} marks a count that is estimated from a sample of the requests."


def format_count(count: float, *, is_estimate: bool) -> str:
    """Format a number of requests. An estimate other than zero has a mark, and is rounded like ``round_estimate``."""
    if not is_estimate or not count:
        return format_number(count)
    return f"{ESTIMATE_MARK} {format_number(round_estimate(count))}"


def round_estimate(count: float) -> int:
    """Round a count to a whole number with three significant digits. Only zero gives zero."""
    return max(1, round(float(f"{count:.3g}"))) if count else 0


def add_coverage(value: str, coverage: str) -> str:
    """Return a formatted mean, followed by its ``coverage``, such as ``2 of 5 runs``, if there is one."""
    return f"{value} ({coverage})" if coverage else value
