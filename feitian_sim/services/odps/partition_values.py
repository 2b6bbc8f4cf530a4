"""The partitions of a table that is given by size, from the statistics of its partition columns."""

from collections.abc import Sequence
from datetime import date, timedelta  # noqa: TID251 (values of columns, not simulated time)

import pyarrow as pa

from feitian_sim.services.odps.config import EPOCH, ColumnStatisticsConfig
from feitian_sim.services.odps.sql.types import parse_arrow_type

#: Maximum partitions of a table. Source: MaxCompute, "Limits".
MAX_PARTITIONS = 60_000


def partition_shares(statistics: ColumnStatisticsConfig, kind: str) -> dict[str, float]:
    """Return each value of a partition column of type ``kind`` with its share of the rows. Raises ValueError."""
    if statistics.nulls:
        raise ValueError("it cannot be NULL: remove nulls")
    values = [str(value) for value in statistics.values] or _enumerate(statistics, kind)
    try:
        typed = pa.array(values).cast(parse_arrow_type(kind)).cast(pa.string())
    except pa.ArrowException:
        raise ValueError(f"its values, from {values[0]} to {values[-1]}, are not all of its type {kind}") from None
    values = typed.unique().to_pylist()
    if statistics.distinct not in (None, len(values)):
        raise ValueError(
            f"distinct is {statistics.distinct:g}, but there are {len(values)} values from {values[0]} to {values[-1]}: "
            "remove distinct, or list the values"
        )
    others = len(values) - len(statistics.most_common)
    if others < 1:
        raise ValueError(f"most_common needs fewer entries than its {len(values)} values: the others share the rest")
    shares = [*statistics.most_common, *[statistics.other_share / others] * others]
    return dict(zip(values, shares, strict=True))


def _enumerate(statistics: ColumnStatisticsConfig, kind: str) -> list[str]:
    """Return the days, months or whole numbers from ``low`` to ``high``, in the form in which these are written."""
    if statistics.bounds is None:
        raise ValueError("its statistics must give its values, as {low: 20240101, high: 20240131} or {values: [cn, us]}")
    low, high = (int(bound) for bound in statistics.bounds)
    if isinstance(statistics.low, date) or kind == "DATE":
        ends = _parse_days((low, high), "") or [EPOCH + timedelta(days=bound) for bound in (low, high)]
        return [day.isoformat() for day in _list_days_between(*ends)]
    for suffix, layout in (("", "%Y%m%d"), ("01", "%Y%m")):
        if ends := _parse_days((low, high), suffix):
            return list(dict.fromkeys(day.strftime(layout) for day in _list_days_between(*ends)))
    if high - low >= MAX_PARTITIONS:
        raise ValueError(f"a table has at most {MAX_PARTITIONS:,} partitions: narrow low and high, or list the values")
    return [str(number) for number in range(low, high + 1)]


def _parse_days(numbers: Sequence[int], suffix: str) -> list[date]:
    """Return the days that the numbers spell as yyyymmdd once ``suffix`` is appended; empty unless all do."""
    texts = [f"{number}{suffix}" for number in numbers]
    try:
        return [date.fromisoformat(text) for text in texts] if all(len(text) == 8 for text in texts) else []
    except ValueError:
        return []


def _list_days_between(first: date, last: date) -> list[date]:
    return [first + timedelta(days=days) for days in range((last - first).days + 1)]
