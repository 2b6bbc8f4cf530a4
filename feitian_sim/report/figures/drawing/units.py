"""Choice of an axis's unit, so that its numbers have one to four digits.

Bytes are decimal (1 MB = 10^6 B), as in network and disk rates. Times on the x axis count from the start of the
simulation.
"""

import math
from contextvars import ContextVar
from typing import NamedTuple

from feitian_sim.kernel import ScenarioError


class Scale(NamedTuple):
    """Unit of an axis, which shows ``value / factor``."""

    factor: float
    unit: str

    def format(self, value: float) -> str:
        """Format a value in this unit with three significant digits, for a legend."""
        return f"{float(f'{value / self.factor:.3g}'):,g} {self.unit}"


PERCENT = Scale(0.01, "%")
REQUESTS_PER_S = Scale(1.0, "req/s")
#: Values that differ by more than this factor are shown on a logarithmic axis.
LOG_RANGE = 20.0
_BYTES = (Scale(1.0, "B"), Scale(1e3, "kB"), Scale(1e6, "MB"), Scale(1e9, "GB"), Scale(1e12, "TB"), Scale(1e15, "PB"))
_RUN_TIMES = (Scale(1.0, "s"), Scale(60.0, "min"), Scale(3600.0, "h"), Scale(86400.0, "d"))
_LATENCIES = (Scale(1e-6, "µs"), Scale(1e-3, "ms"), Scale(1.0, "s"))
#: Round widths for time windows.
_ROUND_S = (0.1, 0.2, 0.5, 1, 2, 5, 10, 15, 20, 30, 60, 120, 300, 600, 900, 1800, 3600, 7200, 10800, 21600, 43200)


def run_time(duration_s: float) -> Scale:
    """Return the unit of a run's time axis: s up to 300 s, min up to 300 min, h up to 120 h, then days."""
    limits_s = (300.0, 300 * 60.0, 120 * 3600.0)
    for scale, limit_s in zip(_RUN_TIMES, limits_s, strict=False):
        if duration_s <= limit_s:
            return scale
    return _RUN_TIMES[-1]


def choose_byte_scale(largest_bytes: float) -> Scale:
    """Unit of an axis of bytes."""
    return _choose_fitting_scale(_BYTES, largest_bytes)


def choose_byte_rate_scale(largest_bytes_per_s: float) -> Scale:
    """Unit of an axis of bytes per second."""
    scale = choose_byte_scale(largest_bytes_per_s)
    return Scale(scale.factor, f"{scale.unit}/s")


def choose_latency_scale(typical_s: float) -> Scale:
    """Unit of an axis of latencies."""
    return _choose_fitting_scale(_LATENCIES, typical_s)


def scale_of(unit: str, largest: float) -> Scale:
    """Return the axis scale for a metric that is measured in ``unit`` and has values up to ``largest``."""
    if unit == "s":
        return choose_latency_scale(largest) if largest < 300 else run_time(largest)
    if unit == "B":
        return choose_byte_scale(largest)
    if unit == "B/s":
        return choose_byte_rate_scale(largest)
    return PERCENT if unit == "ratio" else Scale(1.0, unit)


def share_scale(unit: str, largest: float, largest_of_all: float) -> Scale:
    """Return the scale of one of several panels: that of all, unless its ticks would start with more than one zero."""
    shared = scale_of(unit, largest_of_all)
    return scale_of(unit, largest) if 0 < largest < shared.factor / 10 else shared


_MAX_WINDOWS = 100_000
#: The width of time windows that the caller of a figure has chosen.
CHOSEN_WINDOW_S: ContextVar[float | None] = ContextVar("chosen_window_s", default=None)


def round_window_s(duration_s: float, windows: int) -> float:
    """Return a round-number window width that divides the duration into about ``windows`` windows, or the chosen one."""
    if (chosen_s := CHOSEN_WINDOW_S.get()) is not None:
        if duration_s > _MAX_WINDOWS * chosen_s:
            raise ScenarioError(f"a bin of {chosen_s:g} s is too short: give at least {duration_s / _MAX_WINDOWS:g} s")
        return chosen_s
    wanted_s = duration_s / windows
    for width_s in _ROUND_S:
        if width_s >= wanted_s:
            return float(width_s)
    return math.ceil(wanted_s / 86400) * 86400.0


def _choose_fitting_scale(scales: tuple[Scale, ...], value: float) -> Scale:
    fitting = [scale for scale in scales if scale.factor <= abs(value)]
    return fitting[-1] if fitting else scales[0]
