"""Estimates of sizes from statistics, after System R.

Source: Selinger and others, Access Path Selection in a Relational Database Management System, SIGMOD 1979, table 1.
"""

from __future__ import annotations

from dataclasses import replace
from functools import lru_cache
from math import prod
from typing import TYPE_CHECKING

from sqlglot import exp

from feitian_sim.kernel.portable_math import plain_sum
from feitian_sim.services.odps.sql.catalogue import ColumnStatistics

if TYPE_CHECKING:
    from collections.abc import Mapping, Sequence

    from sqlglot.expressions import Expr

    from feitian_sim.services.odps.sql.rows import Rows

    Statistics = Mapping[Expr, ColumnStatistics]

#: Rows of a table without statistics.
UNKNOWN_ROWS = 1_000_000
#: Share of rows that a condition keeps if no statistics help (System R): equal to a value, in an open range, between
#: two values. LIKE counts as equal, every other condition as an open range.
EQUAL, RANGE, BETWEEN = 1 / 10, 1 / 3, 1 / 4
#: Length of a text without statistics, in bytes.
TEXT_BYTES = 20.0
#: Lengths of values in bytes, by type.
WIDTHS = {
    "BOOLEAN": 1.0, "TINYINT": 1.0, "SMALLINT": 2.0, "INT": 4.0, "FLOAT": 4.0, "DATE": 4.0,
    "BIGINT": 8.0, "DOUBLE": 8.0, "DATETIME": 8.0, "TIMESTAMP": 12.0, "DECIMAL": 16.0,
}  # fmt: skip

NOTHING = ColumnStatistics()


def width_bytes(kind: str) -> float:
    """The length of a value of a type, by its MaxCompute name."""
    return WIDTHS.get(kind.partition("(")[0], TEXT_BYTES)


def row_bytes(names: Sequence[Expr], statistics: Statistics) -> float:
    """The length of a row with these values; eight bytes for each that is not a column."""
    return plain_sum(statistics[name].width_bytes or TEXT_BYTES if name in statistics else 8.0 for name in names)


def selectivity(condition: Expr, statistics: Statistics) -> float:
    """The share of rows for which the condition holds."""
    match condition:
        case exp.Paren():
            return selectivity(condition.this, statistics)
        case exp.And():
            return selectivity(condition.this, statistics) * selectivity(condition.expression, statistics)
        case exp.Or():
            one, two = selectivity(condition.this, statistics), selectivity(condition.expression, statistics)
            return one + two - one * two
        case exp.Not():
            return 1 - selectivity(condition.this, statistics)
        case exp.EQ():
            sides = (condition.this, condition.expression)
            return 1 / max(
                distinct(side, statistics, 1.0 if side.find(exp.Column) is None else 1 / EQUAL) for side in sides
            )
        case exp.Like():
            return EQUAL
        case exp.In() if condition.expressions:
            return min(0.5, len(condition.expressions) / distinct(condition.this, statistics, 1 / EQUAL))
        case exp.LT() | exp.LTE():
            return _below(condition.this, condition.expression, statistics)
        case exp.GT() | exp.GTE():
            return _below(condition.expression, condition.this, statistics)
        case exp.Between():
            low, high = condition.args["low"], condition.args["high"]
            if statistics.get(condition.this, NOTHING).low is None:
                return BETWEEN
            return max(0.0, _below(condition.this, high, statistics) - _below(condition.this, low, statistics))
        case exp.Is():
            return statistics.get(condition.this, NOTHING).null_ratio
    return RANGE


def _below(small: Expr, large: Expr, statistics: Statistics) -> float:
    """The share of rows in which one value is below the other, for a column and a constant."""
    for column, constant, above in ((small, large, False), (large, small, True)):
        known = statistics.get(column, NOTHING)
        if known.low is None or known.high is None or (value := number_of(constant)) is None:
            continue
        share = (value - known.low) / (known.high - known.low) if known.high > known.low else 0.5
        share = min(1.0, max(0.0, share))
        return 1 - share if above else share
    return RANGE


def narrowed(condition: Expr, statistics: Statistics) -> dict[Expr, ColumnStatistics]:
    """The statistics of the rows for which the condition holds: a column compared with a constant has fewer values."""
    changed = dict(statistics)
    match condition:
        case exp.EQ():
            for side, other in ((condition.this, condition.expression), (condition.expression, condition.this)):
                if side in statistics and not other.find(exp.Column):
                    changed[side] = replace(statistics[side], distinct=1.0)
        case exp.LT() | exp.LTE() | exp.GT() | exp.GTE():
            small, large = condition.this, condition.expression
            if isinstance(condition, exp.GT | exp.GTE):
                small, large = large, small
            _limit(changed, small, None, large)
            _limit(changed, large, small, None)
        case exp.Between():
            _limit(changed, condition.this, condition.args["low"], condition.args["high"])
    return changed


def _limit(statistics: dict[Expr, ColumnStatistics], column: Expr, low: Expr | None, high: Expr | None) -> None:
    """Move the bounds of a column to these constants, and take away its share of distinct values."""
    known = statistics.get(column, NOTHING)
    if known.low is None or known.high is None:
        return
    given = [None if bound is None else number_of(bound) for bound in (low, high)]
    least = known.low if given[0] is None else max(known.low, given[0])
    most = known.high if given[1] is None else min(known.high, given[1])
    share = (most - least) / (known.high - known.low) if known.high > known.low else 1.0
    distinct = None if known.distinct is None else max(1.0, known.distinct * share)
    statistics[column] = replace(known, low=least, high=max(least, most), distinct=distinct)


@lru_cache(maxsize=1000)
def number_of(constant: Expr) -> float | None:
    """The value of a constant as a number, a date in days since 1970; None for others."""
    if isinstance(constant, exp.Literal) and not constant.is_string:
        return float(constant.name)
    if constant.find(exp.Column, exp.Query) or constant.find(exp.Literal) is None:
        return None
    from feitian_sim.services.odps.sql.engine import constant_number

    return constant_number(constant.sql(dialect="duckdb"))


def distinct(expression: Expr, statistics: Statistics, default: float) -> float:
    """The number of distinct values, at least 1."""
    found = statistics.get(expression, NOTHING).distinct
    return max(1.0, default if found is None else found)


def join_count(left: Rows, right: Rows, kind: str, pairs: list[tuple[Expr, Expr]], on: list[Expr]) -> float:
    """The number of rows of a join: each row meets those with its key among the distinct keys of the larger side.

    Conditions of `on` that are no keys keep a share of these.
    """
    statistics = {**left.statistics, **right.statistics}
    others = [c for c in on if not any(one in (c.this, c.expression) for one, _ in pairs)]
    count = left.count * right.count * prod(selectivity(c, statistics) for c in others)
    for one, two in pairs:
        keys = max(
            min(left.count, distinct(one, left.statistics, left.count)),
            min(right.count, distinct(two, right.statistics, right.count)),
        )
        count /= max(1.0, keys)
    if kind == "FULL":
        return max(count, left.count, right.count)
    return max(count, left.count) if kind == "LEFT" else count


def group_count(rows: Rows, keys: Sequence[Expr]) -> float:
    """The number of groups: at most the product of the keys' distinct values, and at most the number of rows."""
    groups = 1.0
    for key in keys:
        groups *= distinct(key, rows.statistics, max(1.0, rows.count * EQUAL))
    return max(1.0, min(rows.count, groups))


def with_width(known: ColumnStatistics, width: float) -> ColumnStatistics:
    """The statistics of a column with its length filled in."""
    return known if known.width_bytes is not None else replace(known, width_bytes=width)
