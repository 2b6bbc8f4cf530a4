"""Units: integer nanoseconds, bytes and bits per second, and their text form in scenarios.

A quantity in a scenario is text with a unit (``5ms``, ``64MiB``, ``10Gbit/s``); in code it is an ``int`` whose name
ends with the unit. Parsing is exact (``decimal``). Formatting chooses the largest unit that gives the same value back.
"""

import math
import re
from collections.abc import Callable, Mapping, Sequence
from decimal import Decimal, InvalidOperation

NANOSECOND = 1
MICROSECOND = 1_000
MILLISECOND = 1_000_000
SECOND = 1_000_000_000
MINUTE = 60 * SECOND
HOUR = 60 * MINUTE
DAY = 24 * HOUR
WEEK = 7 * DAY
#: A Julian year, 365.25 days: the year in which failure rates are published.
YEAR = 31_557_600 * SECOND
MONTH = YEAR // 12

KIB, MIB, GIB, TIB, PIB = (1 << shift for shift in (10, 20, 30, 40, 50))
KB, MB, GB, TB, PB = (10**power for power in (3, 6, 9, 12, 15))

DURATION_UNITS: dict[str, int] = {
    "ns": NANOSECOND,
    "us": MICROSECOND,
    "ms": MILLISECOND,
    "s": SECOND,
    "m": MINUTE,
    "min": MINUTE,
    "h": HOUR,
    "d": DAY,
    "day": DAY,
    "days": DAY,
    "week": WEEK,
    "weeks": WEEK,
    "month": MONTH,
    "months": MONTH,
    "year": YEAR,
    "years": YEAR,
}
SIZE_UNITS: dict[str, int] = {
    "B": 1,
    "kB": KB,
    "MB": MB,
    "GB": GB,
    "TB": TB,
    "PB": PB,
    "KiB": KIB,
    "MiB": MIB,
    "GiB": GIB,
    "TiB": TIB,
    "PiB": PIB,
}
BANDWIDTH_UNITS: dict[str, int] = {
    "bit/s": 1,
    "kbit/s": 10**3,
    "Mbit/s": 10**6,
    "Gbit/s": 10**9,
    "Tbit/s": 10**12,
} | {f"{name}/s": 8 * factor for name, factor in SIZE_UNITS.items()}

_NUMBER = r"(?P<number>[+-]?(?:\d[\d_]*\.?\d*|\.\d+)(?:[eE][+-]?\d+)?)"
_QUANTITY = re.compile(rf"^\s*{_NUMBER}\s*(?P<unit>[A-Za-zµ/]*)\s*$")
_DURATION_PART = re.compile(r"(?P<number>\d+(?:\.\d+)?(?:[eE](?:-\d{1,3}|\+?\d{1,2}))?)\s*(?P<unit>[A-Za-zµ]+)\s*")
_BITS_OR_BYTES = re.compile(
    r"^(?P<prefix>([kmgtp]i?)?)((?P<byte>bytes?|(?-i:B)(?!it))|bits?|b)(/s|ps|/sec)?$", re.IGNORECASE
)
_FREQUENCY = re.compile(rf"^\s*{_NUMBER}\s*(?P<percent>%?)\s*/\s*(?P<unit>[A-Za-zµ]+)\s*$")


def parse_duration(text: str) -> int:
    """Parse a duration such as ``"1h30m"`` into nanoseconds. Raises ValueError with a suggested fix."""
    if text.lstrip().startswith("-"):
        raise ValueError(f"a time cannot be negative: {text!r}")
    return _require_whole(_parse_magnitude_ns(text), text, "nanoseconds")


def parse_computed_duration(text: str) -> int:
    """Parse a duration that a program has formatted from a float, and round it to nanoseconds. Raises ValueError.

    A positive duration is at least 1 ns, so that a loop that waits for the rest of a time ends. A negative one that
    rounds to 0, such as ``-0.0s``, is the noise of floats.
    """
    magnitude_ns = _parse_magnitude_ns(text)
    if not text.lstrip().startswith("-"):
        return max(round(magnitude_ns), 1) if magnitude_ns else 0
    if round(magnitude_ns):
        raise ValueError(f"a time cannot be negative: {text!r}")
    return 0


def _parse_magnitude_ns(text: str) -> Decimal:
    stripped = text.strip().replace("µs", "us").removeprefix("-")
    total = Decimal(0)
    position = 0
    while position < len(stripped):
        part = _DURATION_PART.match(stripped, position)
        if part is None or part["unit"] not in DURATION_UNITS:
            raise ValueError(_explain_unit_error(text, "time", stripped, DURATION_UNITS, "s"))
        total += Decimal(part["number"]) * DURATION_UNITS[part["unit"]]
        position = part.end()
    if not stripped:
        raise ValueError("a time cannot be empty: write, for example, 30s or 1h30m")
    return total


def parse_size(text: str) -> int:
    """Parse a size such as ``"64MiB"`` into bytes. Raises ValueError with a suggested fix."""
    return _require_whole(_parse_quantity(text, "size", SIZE_UNITS, "MiB"), text, "bytes")


def parse_bandwidth(text: str) -> int:
    """Parse ``"10Gbit/s"`` or ``"6.25MiB/s"`` into bits per second. Raises ValueError with a suggested fix."""
    return _require_whole(_parse_quantity(text, "bandwidth", BANDWIDTH_UNITS, "MB/s"), text, "bits per second")


def parse_frequency(text: str) -> float:
    """Parse ``"2/s"`` or ``"4%/year"`` into events per second. Raises ValueError with a suggested fix."""
    match = _FREQUENCY.match(text)
    if match is None or match["unit"] not in DURATION_UNITS:
        raise ValueError(f"{text!r} is not a rate: write, for example, 2/s, 0.5/day or 4%/year")
    number = float(match["number"])
    if number < 0:
        raise ValueError(f"a rate cannot be negative: {text!r}")
    if match["percent"]:
        number = number / 100
    unit_ns = DURATION_UNITS[match["unit"]]
    # Multiplying and dividing by the same number can change the last bit of what format_frequency has written.
    per_s = number if unit_ns == SECOND else number * SECOND / unit_ns
    if per_s > SECOND:
        raise ValueError(f"{text!r} is more than once per nanosecond, so simulated time would stand still: lower it")
    return per_s


def parse_ratio(text: str) -> float:
    """Parse a ratio, for example ``"40%"`` into 0.4. Raises ValueError with a suggested fix."""
    stripped = text.strip()
    try:
        return float(stripped[:-1]) / 100 if stripped.endswith("%") else float(stripped)
    except ValueError:
        raise ValueError(f"{text!r} is not a ratio: write, for example, 40% or 0.4") from None


def parse_value(text: str, unit: str, name: str) -> float:
    """Parse a value in a metric's unit, for example ``"30m"`` into 1800.0 for seconds.

    Raises ValueError with a suggested fix.
    """
    reader = _READERS.get(unit, _parse_bare_number)
    try:
        return reader(text)
    except ValueError as error:
        what = f"{name} is in {unit}" if unit else f"{name} is a plain number"
        raise ValueError(f"{what}: {error}") from None


def parse_numbers(texts: Sequence[str]) -> tuple[str, tuple[float, ...]] | None:
    """Parse quantities of one kind into their base unit: ``["500ms", "2s"]`` gives ``("s", (0.5, 2.0))``.

    Returns None for words or mixed kinds. Base units are those of metrics: ``s``, ``B``, ``B/s``, ``1/s``, ``ratio``, and
    none for plain numbers.
    """
    for unit, parse in _KINDS.items():
        try:
            found = tuple(parse(text) for text in texts)
        except ValueError:
            continue
        return (unit, found) if all(map(math.isfinite, found)) else None
    return None


def format_duration(value_ns: int) -> str:
    """The shortest text that parses back to ``value_ns``."""
    for unit in ("year", "d", "h", "m", "s", "ms", "us"):
        if value_ns and value_ns % DURATION_UNITS[unit] == 0:
            return f"{value_ns // DURATION_UNITS[unit]}{unit}"
    return f"{value_ns}ns" if value_ns else "0s"


def format_duration_past(time_ns: int) -> str:
    """Format a round duration longer than ``time_ns``, to suggest a run length that covers that time."""
    unit = next((unit for unit in ("d", "h", "m") if time_ns >= DURATION_UNITS[unit]), "s")
    return f"{time_ns // DURATION_UNITS[unit] + 1}{unit}"


def format_size(value_bytes: int) -> str:
    """The shortest text that parses back to ``value_bytes``."""
    for unit in ("PiB", "PB", "TiB", "TB", "GiB", "GB", "MiB", "MB", "KiB", "kB"):
        if value_bytes and value_bytes % SIZE_UNITS[unit] == 0:
            return f"{value_bytes // SIZE_UNITS[unit]}{unit}"
    return f"{value_bytes}B"


def format_rounded_size(value_bytes: int) -> str:
    """Format a size for display: exactly if four digits suffice, else rounded to four in a decimal unit."""
    exact = format_size(value_bytes)
    if len(exact.rstrip("iBkKMGTP")) <= 4:
        return exact
    unit = next(unit for unit in ("PB", "TB", "GB", "MB", "kB") if value_bytes >= SIZE_UNITS[unit])
    return f"{value_bytes / SIZE_UNITS[unit]:.4g}{unit}"


def format_bandwidth(value_bps: int) -> str:
    """The shortest text that parses back to ``value_bps``."""
    for unit in ("Tbit/s", "Gbit/s", "Mbit/s", "kbit/s"):
        if value_bps and value_bps % BANDWIDTH_UNITS[unit] == 0:
            return f"{value_bps // BANDWIDTH_UNITS[unit]}{unit}"
    return f"{value_bps}bit/s"


def format_frequency(value_per_s: float) -> str:
    """A rate as text; ``repr`` of the float, so that it parses back to the same bits."""
    return f"{value_per_s!r}/s"


def convert_to_bytes_per_s(rate_bps: int) -> float:
    """Bits per second as bytes per second."""
    return rate_bps / 8


def _parse_quantity(text: str, what: str, units: dict[str, int], example: str) -> Decimal:
    match = _QUANTITY.match(text)
    if match is None or match["unit"] not in units:
        raise ValueError(_explain_unit_error(text, what, text.strip(), units, example))
    try:
        number = Decimal(match["number"].replace("_", ""))
    except InvalidOperation:
        raise ValueError(_explain_unit_error(text, what, text.strip(), units, example)) from None
    if number < 0:
        raise ValueError(f"a {what} cannot be negative: {text!r}")
    return number * units[match["unit"]]


def _require_whole(value: Decimal, text: str, unit: str) -> int:
    whole = int(value.to_integral_value())
    if value != whole and abs(value - whole) / max(abs(value), Decimal(1)) > Decimal("1e-6"):
        raise ValueError(f"{text!r} is not a whole number of {unit}")
    return whole


#: Common units of each kind of quantity. Advice names several, since a bare number does not say which was meant.
_COMMON_UNITS = {
    "time": ("us", "ms", "s", "m", "h"),
    "size": ("B", "KiB", "MiB", "GiB", "GB", "TB"),
    "bandwidth": ("MB/s", "Mbit/s", "Gbit/s"),
    "rate": ("/s", "/h", "%/year"),
}


def advise_unit(what: str, number: object) -> str:
    """Return the message for a time, size, bandwidth or rate that was written as a bare ``number``."""
    *others, last = (f"{number}{unit}" for unit in _COMMON_UNITS[what])
    return f"a {what} needs a unit, such as {', '.join(others)} or {last}"


def _explain_unit_error(text: str, what: str, stripped: str, units: dict[str, int], example: str) -> str:
    match = _QUANTITY.match(stripped)
    if match is not None and not match["unit"]:
        return f"{advise_unit(what, stripped)} (units: {', '.join(units)})"
    if match is not None and match["unit"] not in units:
        near = [name for name in units if _split_data_unit(name) == _split_data_unit(match["unit"])]
        near += [name for name in units if name.lower() == match["unit"].lower()]
        near += sorted((name for name in units if match["unit"].startswith(name)), key=len, reverse=True)
        near += [name for name in units if name.lower().startswith(match["unit"].lower()[:1]) and name not in near]
        hint = f"; did you mean {match['number']}{near[0]}?" if near else ""
        return f"{match['unit']!r} is not a unit of {what}{hint} (units: {', '.join(units)})"
    return f"{text!r} is not a {what}: write a number and a unit, for example 10{example}"


def _split_data_unit(unit: str) -> tuple[str, str]:
    """Split a data unit into its prefix and ``B`` for bytes or ``b`` for bits.

    ``Gbyte/s`` and ``GBps`` give ``("g", "B")``; ``Gbps`` gives ``("g", "b")``. Other units are returned unchanged, with
    an empty letter.
    """
    match = _BITS_OR_BYTES.match(unit)
    if match is None:
        return unit, ""
    return match["prefix"].lower(), "B" if match["byte"] else "b"


_KINDS: Mapping[str, Callable[[str], float]] = {
    "": float,
    "s": lambda text: parse_duration(text) / SECOND,
    "B": parse_size,
    "B/s": lambda text: convert_to_bytes_per_s(parse_bandwidth(text)),
    "1/s": parse_frequency,
    "ratio": parse_ratio,
}


def _parse_bare_number(text: str) -> float:
    try:
        return float(text)
    except ValueError:
        raise ValueError(f"write a number without a unit; found {text!r}") from None


_READERS: Mapping[str, Callable[[str], float]] = {
    "s": lambda text: parse_duration(text) / SECOND,
    "B": lambda text: float(parse_size(text)),
    "B/s": lambda text: parse_bandwidth(text) / 8,
    "bytes": lambda text: float(parse_size(text)),
    "bytes_per_s": lambda text: parse_bandwidth(text) / 8,
    "bps": lambda text: float(parse_bandwidth(text)),
    "ratio": parse_ratio,
    "per_s": parse_frequency,
}
