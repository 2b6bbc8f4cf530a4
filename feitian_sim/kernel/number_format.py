"""The number format of the terminal, the HTML reports and the text in figures.

Values have three significant digits and a unit that suits their size. Bytes are decimal (1 MB = 10^6 B). This format is
for people and rounds; :mod:`feitian_sim.kernel.units` writes exact values that a scenario file can read back.
"""

import math
from collections.abc import Mapping, Sequence

from feitian_sim.kernel.measures.metric import AtLeast

_DIGITS = 3
#: Numbers from this one up are written with a power of ten.
_MAX_WRITTEN_OUT = 1e12
#: Shorter times are easier to compare in seconds than in fractions of minutes.
_MAX_IN_SECONDS = 299.5
#: From this multiple of its unit on, a value is rounded to four digits.
_MAX_MULTIPLE = 999.5
_YEAR_S = 86400 * 365.25
_PREFIXES = ((1e15, "P"), (1e12, "T"), (1e9, "G"), (1e6, "M"), (1e3, "k"), (1.0, ""))
#: The multiples of each unit, largest first.
_SCALES: Mapping[str, tuple[tuple[float, str], ...]] = {
    "s": ((_YEAR_S, "years"), (86400, "d"), (3600, "h"), (60, "min"), (1, "s"), (1e-3, "ms"), (1e-6, "µs")),
    **{unit: tuple((factor, prefix + unit) for factor, prefix in _PREFIXES) for unit in ("B", "B/s", "bit/s")},
}
#: The units of values that are written as ``1 in 56 million`` and as ``$101``.
PROBABILITY = "probability"
DOLLARS = "dollars"
#: The unit of times to plan with, in seconds, which are written as ``7.2 months``, ``8.4 years``, ``now`` and ``never``.
MONTHS = "months"
#: Longer times to plan with are written in years.
_MAX_MONTHS = 60
_LARGE_NUMBERS = ((1e12, "trillion"), (1e9, "billion"), (1e6, "million"))
_ALIASES: Mapping[str, str] = {"bytes": "B", "bytes_per_s": "B/s", "bps": "bit/s"}


def format_number(value: float | None) -> str:
    """Format a number with three significant digits, or all integer digits: ``16.4``, ``1,213``, ``4.41e+12``.

    A lower bound is ``> 1,213``, a missing value ``-``, and an infinite one (the open end of an interval) ``?``.
    """
    return format_quantity(value, "")


def format_quantity(value: float | None, unit: str) -> str:
    """A value with its unit: ``23.2 min``, ``440 MB/s``, ``16.4/s``; ``40 %`` for the unit ``ratio``.

    Lower bounds, missing and infinite values are written as by :func:`format_number`.
    """
    return format_in_scale(value, *choose_scale([value], unit))


def format_in_scale(value: float | None, factor: float, unit: str) -> str:
    """A value in the multiple that :func:`choose_scale` has returned."""
    if value is None or math.isnan(value):
        return "-"
    if unit == MONTHS:
        return _format_months(value)
    if math.isinf(value):
        return "?"
    if isinstance(value, AtLeast):
        return f"{'>' if value else '≥'} {format_in_scale(float(value), factor, unit)}"
    if unit == "ratio":
        return f"{_format_percentage(value)} %"
    if unit == PROBABILITY:
        return format_probability(value)
    if unit == DOLLARS:
        return f"${_format_digits(value)}"
    if unit.startswith("1/"):
        return _format_digits(value) + unit[1:]
    text = _format_digits(value / factor)
    return "1 year" if (text, unit) == ("1", "years") else f"{text} {unit}".rstrip()


def format_probability(probability: float) -> str:
    """A probability in [0, 1] with two significant digits: ``1 in 770``, ``1 in 56 million``, ``1 in 2.5e18``, ``0``.

    Above one half it is a percentage, with more digits only where two would round it to certainty: ``73 %``, ``99.7 %``.
    """
    if probability <= 0:
        return "0"
    if probability > 0.5:
        return format_quantity(probability if probability > 0.99 else round(probability, 2), "ratio")
    count = float(f"{1 / probability:.2g}")
    if count >= 1000 * _LARGE_NUMBERS[0][0]:
        return f"1 in {count:.2g}".replace("e+", "e")
    factor, name = next((scale for scale in _LARGE_NUMBERS if count >= scale[0]), (1.0, ""))
    return f"1 in {_format_digits(count / factor)} {name}".rstrip()


def format_seconds(seconds: float | None) -> str:
    """A duration, or a time since the start of a run: ``250 ms``, ``32.1 s``, ``15.1 min``."""
    return format_quantity(seconds, "s")


def choose_scale(values: Sequence[float | None], unit: str) -> tuple[float, str]:
    """Return the factor and the name of the one multiple of ``unit`` that suits a row or column of values.

    It is that of the smallest positive value, unless the largest is over a thousand times that. The largest of some
    durations has at most three digits: ``14.7 s``, not ``14,729 ms``.
    """
    sizes = [abs(value) for value in values if value and math.isfinite(value)]
    size = max(min(sizes), max(sizes) / 1000) if sizes else 0.0
    scale = _scale(size, _ALIASES.get(unit, unit))
    if unit == "s" and sizes:
        larger = [other for other in reversed(_SCALES[unit]) if other[0] >= scale[0]]
        return next((other for other in larger if max(sizes) < _MAX_MULTIPLE * other[0]), larger[-1])
    return scale


def format_row(values: Sequence[float | None], unit: str) -> list[str]:
    """Format the values of a row or column as :func:`format_quantity` does, but all in one multiple of ``unit``.

    Only a duration below a thousandth of that multiple has its own.
    """
    factor, name = choose_scale(values, unit)
    texts = []
    for value in values:
        is_tiny = unit == "s" and value is not None and 0 < abs(value) < factor / 1000
        texts.append(format_seconds(value) if is_tiny else format_in_scale(value, factor, name))
    return texts


def format_alternatives(values: Sequence[float | None], unit: str) -> list[str]:
    """Format values to choose from as :func:`format_row` does, but each time in its own unit: ``11 s``, ``2 h``."""
    return list(map(format_seconds, values)) if unit == "s" else format_row(values, unit)


def format_labelled(label: str, values: Sequence[float | None], unit: str) -> list[str]:
    """Return a label with the unit of a row or column, and then its plain numbers: ``["latency, ms", "72", "60"]``."""
    factor, name = choose_scale(values, unit)
    symbol = "%" if name == "ratio" else name.removeprefix("1")
    cells = [format_in_scale(value, factor, name if name == "ratio" else "").removesuffix(" %") for value in values]
    if symbol.startswith("/"):
        symbol = "per second" if symbol == "/s" else f"per {symbol[1:]}"
    return [f"{label}, {symbol}" if symbol else label, *cells]


def _scale(value: float, unit: str) -> tuple[float, str]:
    scales = _SCALES.get(unit)
    if scales is None or value == 0 or (unit == "s" and 1 <= value < _MAX_IN_SECONDS):
        return 1.0, unit
    # The margin turns 999.7 ms, which rounds to 1,000 ms, into 1 s.
    return next((scale for scale in scales if abs(value) >= 0.9995 * scale[0]), scales[-1])


def _format_months(time_s: float) -> str:
    if not time_s or math.isinf(time_s):
        return "never" if time_s else "now"
    months = 12 * time_s / _YEAR_S
    count, unit = (round(months, 1), "month") if months < _MAX_MONTHS else (round(months / 12, 1), "year")
    return f"{_format_digits(count)} {unit}{'s' * (count != 1)}"


def _format_digits(value: float) -> str:
    if 10 ** (_DIGITS - 1) <= abs(value) < _MAX_WRITTEN_OUT:
        return f"{value:,.0f}"
    return f"{value:.{_DIGITS}g}" if value else "0"


def _format_percentage(share: float) -> str:
    """Format a share as a percentage, adding digits near 100 % so that 99.995 % is not shown as 100 %."""
    remainder = 1 - share
    if not 1e-12 < remainder < 0.01:
        return _format_digits(100 * share)
    decimals = 1 - math.floor(math.log10(100 * remainder))
    return f"{100 * share:.{decimals}f}".rstrip("0").rstrip(".")


def pluralize(count: int, noun: str) -> str:
    """A count with its noun, such as ``3 replicas`` or ``1 rack``."""
    return f"{count:,} {noun}{'' if count == 1 else 's'}"
