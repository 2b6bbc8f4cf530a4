"""How a dataset grows: by a share of itself, or by a fixed amount, in each period."""

import math
from dataclasses import dataclass
from typing import Annotated

from pydantic import BeforeValidator

from feitian_sim.kernel.number_format import format_quantity
from feitian_sim.kernel.units import DAY, DURATION_UNITS, SECOND, parse_ratio, parse_size

_EXAMPLES = "write, for example, 4%/month, 50%/year or 20TB/month"
_PERIODS = {name: length_ns for name, length_ns in DURATION_UNITS.items() if length_ns >= DAY}
#: ``math.exp`` overflows a little above this.
_MAX_EXPONENT = 600


@dataclass(frozen=True, slots=True, kw_only=True)
class DataGrowth:
    """In each ``period``, such as ``month``, the data grows by ``ratio``, which compounds, or by ``added_bytes``."""

    period: str
    ratio: float = 0.0
    added_bytes: int = 0

    def __str__(self) -> str:
        amount = format_quantity(self.added_bytes, "B") if self.added_bytes else format_quantity(self.ratio, "ratio")
        return f"{amount} a {'day' if self.period == 'd' else self.period.removesuffix('s')}"

    def grow(self, data_bytes: int, time_s: float) -> int:
        """Return what ``data_bytes`` have become after ``time_s``."""
        periods = time_s / self._period_s
        exponent = min(periods * math.log1p(self.ratio), _MAX_EXPONENT)
        return round(data_bytes * math.exp(exponent) + periods * self.added_bytes)

    def find_time_s(self, data_bytes: int, capacity_bytes: int) -> float:
        """Return the time until the data exceeds a capacity: 0 if it does already, and infinity if it never will."""
        if data_bytes > capacity_bytes:
            return 0.0
        if self.added_bytes:
            return self._period_s * (capacity_bytes - data_bytes) / self.added_bytes
        return self._period_s * math.log(capacity_bytes / data_bytes) / math.log1p(self.ratio) if self.ratio else math.inf

    @property
    def _period_s(self) -> float:
        return _PERIODS[self.period] / SECOND


def parse_growth(text: str) -> DataGrowth:
    """Parse ``4%/month`` or ``20TB/month``. Raises ValueError with a suggested fix."""
    amount, _, period = (part.strip() for part in text.partition("/"))
    if period not in _PERIODS:
        raise ValueError(f"{text!r} is not a growth per day, week, month or year: {_EXAMPLES}")
    if amount.startswith("-"):
        raise ValueError(f"a growth cannot be negative: {text!r}")
    if not amount[-1:].isalpha() and not amount.endswith("%"):
        raise ValueError(f"{text!r} has neither a percentage nor a size: {_EXAMPLES}")
    if not amount.endswith("%"):
        return DataGrowth(period=period, added_bytes=parse_size(amount))
    if not math.isfinite(ratio := parse_ratio(amount)):
        raise ValueError(f"{text!r} is not a growth: {_EXAMPLES}")
    return DataGrowth(period=period, ratio=ratio)


def _check_growth(value: object) -> object:
    parse_growth(str(value))
    return value


#: The text of a :class:`DataGrowth` in a scenario.
GrowthText = Annotated[str, BeforeValidator(_check_growth)]
