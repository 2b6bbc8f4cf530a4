"""Row count and size estimates from table statistics, following System R.

Source: Selinger and others, Access Path Selection in a Relational Database Management System, SIGMOD 1979, table 1.
"""

from dataclasses import replace
from functools import lru_cache
from math import ceil, floor, inf, prod
from typing import TYPE_CHECKING

from sqlglot import exp

from feitian_sim.kernel.portable_math import sum_sequentially
from feitian_sim.services.odps.sql.catalogue import ColumnStatistics
from feitian_sim.services.odps.sql.conditions import list_equi_join_keys, list_table_aliases, within
from feitian_sim.services.odps.sql.skew import NULL, GroupSize, KeyClasses, aggregate_classes, compute_key_classes
lazy from feitian_sim.services.odps.sql.engine import evaluate_constant_sql

if TYPE_CHECKING:
    from collections.abc import Iterable, Mapping, Sequence

    from sqlglot.expressions import Expr

    from feitian_sim.services.odps.sql.rows import Rows

    Statistics = Mapping[Expr, ColumnStatistics]
    Pairs = list[tuple[Expr, Expr]]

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

#: Keys of a planned subquery's metadata: the share of the outer rows that have a match, and their join keys.
MATCHED_SHARE = "matched_share"
OUTER_KEYS = "outer_keys"

NOTHING = ColumnStatistics()
#: An expression without any of these is a constant.
_VARIABLE = (exp.Column, exp.AggFunc, exp.Window, exp.Query)
#: The number of values of each part of a date or time.
_DATE_PARTS = {"quarter": 4.0, "month": 12.0, "day": 31.0, "dayofweek": 7.0, "hour": 24.0, "minute": 60.0}
#: Conditions that do not hold, and neither does their negation, if an operand is NULL.
_COMPARISONS = (exp.EQ, exp.NEQ, exp.LT, exp.LTE, exp.GT, exp.GTE, exp.Like, exp.In, exp.Between)


def estimate_width_bytes(kind: str) -> float:
    """Return the default size in bytes of a value of the given MaxCompute type."""
    return WIDTHS.get(kind.partition("(")[0], TEXT_BYTES)


def estimate_row_bytes(names: Sequence[Expr], statistics: Statistics) -> float:
    """Return the estimated size in bytes of a row of these expressions; an unknown width counts as 8 bytes."""
    return sum_sequentially(statistics.get(name, NOTHING).width_bytes or 8.0 for name in names)


def estimate_selectivity(condition: Expr, statistics: Statistics) -> float:
    """The share of rows for which the condition holds."""
    return _estimate_non_null_share(_list_operands(condition), statistics) * _estimate_value_selectivity(
        condition, statistics
    )


def _list_operands(condition: Expr) -> list[Expr]:
    """Return a comparison's operands, any NULL in which filters the row out; empty for other conditions."""
    if isinstance(condition, exp.Not):
        condition = condition.this.unnest()
    if not isinstance(condition, _COMPARISONS):
        return []
    return [side.unnest() for side in (condition.this, condition.expression) if side is not None]


def _estimate_non_null_share(expressions: Iterable[Expr], statistics: Statistics) -> float:
    """The share of rows in which none of the expressions is NULL."""
    return prod(
        (1 - derive_expression_statistics(expression, statistics).null_ratio for expression in expressions), start=1.0
    )


def _estimate_value_selectivity(condition: Expr, statistics: Statistics) -> float:
    """Return a condition's selectivity among the rows in which its :func:`_list_operands` are not NULL."""
    match condition:
        case exp.Paren():
            return estimate_selectivity(condition.this, statistics)
        case exp.Boolean():
            return float(condition.this)
        case exp.And():
            return estimate_selectivity(condition.this, statistics) * estimate_selectivity(
                condition.expression, statistics
            )
        case exp.Or():
            first, two = (
                estimate_selectivity(condition.this, statistics),
                estimate_selectivity(condition.expression, statistics),
            )
            return first + two - first * two
        case exp.Not():
            return 1 - _estimate_value_selectivity(condition.this.unnest(), statistics)
        case exp.EQ() | exp.NEQ():
            sides = (condition.this, condition.expression)
            equal = 1 / max(
                estimate_distinct(side, statistics, 1.0 if side.find(exp.Column) is None else 1 / EQUAL) for side in sides
            )
            return equal if isinstance(condition, exp.EQ) else 1 - equal
        case exp.Like():
            return EQUAL
        case exp.In() if condition.expressions:
            values = len(condition.expressions)
            return min(1.0, values / estimate_distinct(condition.this, statistics, max(1 / EQUAL, 2 * values)))
        case exp.In() | exp.Exists() if query := condition.find(exp.Select):
            return float(query.meta.get(MATCHED_SHARE, RANGE))
        case exp.LT() | exp.LTE() | exp.GT() | exp.GTE() | exp.Between():
            share = _apply_range(condition, dict(statistics))
            default = BETWEEN if isinstance(condition, exp.Between) else RANGE
            return default if share is None else share
        case exp.Is():
            return derive_expression_statistics(condition.this, statistics).null_ratio
    return RANGE


def _apply_range(condition: Expr, statistics: dict[Expr, ColumnStatistics]) -> float | None:
    """Narrow the statistics of a column by an inequality or BETWEEN. Return the share that remains, None if unknown."""
    if isinstance(condition, exp.Between):
        inequalities = [(condition.args["low"], condition.this), (condition.this, condition.args["high"])]
    elif isinstance(condition, exp.GT | exp.GTE):
        inequalities = [(condition.expression, condition.this)]
    else:
        inequalities = [(condition.this, condition.expression)]
    is_strict = isinstance(condition, exp.LT | exp.GT)
    shares = []
    for small, large in inequalities:
        for column, constant in ((small, large), (large, small)):
            known = statistics.get(column, NOTHING)
            if known.low is not None and known.high is not None and (bound := evaluate_constant(constant)) is not None:
                share, statistics[column] = _restrict(known, bound, is_upper=column is small, is_strict=is_strict)
                shares.append(share)
    return prod(shares) if shares else None


def _restrict(
    known: ColumnStatistics, bound: float, *, is_upper: bool, is_strict: bool
) -> tuple[float, ColumnStatistics]:
    """Return the share of a column's evenly spaced values that satisfy a bound, and their statistics."""
    assert known.low is not None
    assert known.high is not None
    span = known.high - known.low
    reach = bound - known.low if is_upper else known.high - bound
    if reach < 0 or (reach == 0 and is_strict):
        return 0.0, known
    if reach > span or not span:
        return 1.0, known
    share = reach / span
    if known.distinct is not None and known.distinct > 1:
        step = span / (known.distinct - 1)
        values = ceil(reach / step) if is_strict else floor(reach / step) + 1
        share = values / known.distinct
        reach = (values - 1) * step
        narrower = replace(known, distinct=float(values))
    else:
        narrower = known
    return share, replace(narrower, high=known.low + reach) if is_upper else replace(narrower, low=known.high - reach)


def narrow_statistics(condition: Expr, statistics: Statistics) -> dict[Expr, ColumnStatistics]:
    """Return the column statistics after filtering by the condition.

    For example, a column that is compared with a constant has fewer distinct values afterwards.
    """
    changed = dict(statistics)
    for operand in _list_operands(condition):
        if operand in statistics:
            changed[operand] = replace(statistics[operand], null_ratio=0.0)
    if (tested := _find_null_test(condition)) is not None and tested.this in statistics:
        changed[tested.this] = replace(statistics[tested.this], null_ratio=0.0 if isinstance(condition, exp.Not) else 1.0)
    match condition:
        case exp.In() if condition.expressions and condition.this in statistics:
            values = min(len(condition.expressions), estimate_distinct(condition.this, statistics, inf))
            changed[condition.this] = replace(changed[condition.this], distinct=values, groups=())
        case exp.EQ():
            for side, other in ((condition.this, condition.expression), (condition.expression, condition.this)):
                if side in statistics and not other.find(exp.Column):
                    changed[side] = replace(changed[side], distinct=1.0, groups=())
        case exp.LT() | exp.LTE() | exp.GT() | exp.GTE() | exp.Between():
            _apply_range(condition, changed)
        case exp.Exists():
            for key in condition.this.meta.get(OUTER_KEYS, ()):
                if key in statistics:
                    changed[key] = replace(statistics[key], null_ratio=0.0)
    return changed


@lru_cache(maxsize=1000)
def evaluate_constant(constant: Expr) -> float | None:
    """Evaluate a constant to a number (days since 1970 for a date); return None for other expressions."""
    if isinstance(constant, exp.Literal) and (not constant.is_string or constant.name.isdecimal()):
        return float(constant.name)
    if constant.find(exp.Column, exp.Query) or constant.find(exp.Literal) is None:
        return None
    return evaluate_constant_sql(constant.sql(dialect="duckdb"))


def derive_expression_statistics(expression: Expr, statistics: Statistics) -> ColumnStatistics:
    """The statistics of an expression, derived from those of its columns; `NOTHING` if they cannot be derived."""
    if expression in statistics:
        return statistics[expression]
    match expression:
        case exp.Paren():
            return derive_expression_statistics(expression.this, statistics)
        case exp.Null():
            return ColumnStatistics(distinct=1.0, null_ratio=1.0)
        case _ if not expression.find(*_VARIABLE):
            return ColumnStatistics(distinct=1.0)
        case exp.Column() | exp.AggFunc() | exp.Window() | exp.Query() | exp.Subquery():
            return NOTHING
        case exp.Coalesce():
            parts, remaining = [], 1.0
            for argument in (expression.this, *expression.expressions):
                known = derive_expression_statistics(argument, statistics)
                parts.append((remaining * (1 - known.null_ratio), replace(known, null_ratio=0.0)))
                remaining *= known.null_ratio
            return _mix_statistics([*parts, (remaining, ColumnStatistics(null_ratio=1.0))])
        case exp.Case() | exp.If():
            return _estimate_conditional(expression, statistics)
        case exp.Is():
            return ColumnStatistics(distinct=2.0)
    # Any other function is NULL if an argument is, and has at most one value for each combination of arguments.
    arguments = [
        derive_expression_statistics(part, statistics) for part in expression.iter_expressions() if part.find(*_VARIABLE)
    ]
    values = prod(inf if known.distinct is None else known.distinct for known in arguments)
    limit = _bound_distinct_results(expression, statistics)
    return ColumnStatistics(
        distinct=_normalize_distinct_count(min(values, limit)),
        null_ratio=1 - prod(1 - known.null_ratio for known in arguments),
        groups=tuple((share, min(keys, limit)) for share, keys in arguments[0].groups) if len(arguments) == 1 else (),
    )


def _bound_distinct_results(function: Expr, statistics: Statistics) -> float:
    """Return an upper bound on a function's distinct results, or infinity if no small bound is known."""
    if isinstance(function, exp.Predicate):
        return 2.0
    name = (function.name if isinstance(function, exp.Anonymous | exp.Extract) else function.key).lower()
    if name in ("mod", "pmod"):
        *_, divisor = function.iter_expressions()
        return inf if divisor.find(*_VARIABLE) else abs(evaluate_constant(divisor) or inf)
    if name == "year" and (date := function.find(exp.Column)) is not None:
        known = statistics.get(date, NOTHING)
        if known.low is not None and known.high is not None:
            return (known.high - known.low) // 365.25 + 1
    return _DATE_PARTS.get(name, inf)


def _estimate_conditional(expression: exp.Case | exp.If, statistics: Statistics) -> ColumnStatistics:
    """Estimate the statistics of a CASE or IF expression.

    Branches are weighted only if the condition is a NULL test, because guessed weights would create false skew.
    """
    is_case = isinstance(expression, exp.Case)
    branches = expression.args["ifs"] if is_case else [expression]
    default = expression.args.get("default" if is_case else "false") or exp.null()
    if len(branches) == 1 and (tested := _find_null_test(branches[0].this)) is not None:
        condition = branches[0].this.unnest()
        share = estimate_selectivity(condition, statistics)
        opposite = tested if isinstance(condition, exp.Not) else exp.Not(this=tested.copy())
        then = derive_expression_statistics(branches[0].args["true"], narrow_statistics(condition, statistics))
        return _mix_statistics(
            [(share, then), (1 - share, derive_expression_statistics(default, narrow_statistics(opposite, statistics)))]
        )
    values = [
        derive_expression_statistics(value, statistics).distinct
        for value in (*(b.args["true"] for b in branches), default)
    ]
    return ColumnStatistics(
        distinct=_normalize_distinct_count(sum_sequentially(inf if count is None else count for count in values))
    )


def _find_null_test(condition: Expr) -> exp.Is | None:
    """Return the `x IS NULL` node if the condition is such a test or its negation; otherwise None."""
    condition = condition.unnest()
    inner = condition.this.unnest() if isinstance(condition, exp.Not) else condition
    return inner if isinstance(inner, exp.Is) and isinstance(inner.expression, exp.Null) else None


def _mix_statistics(parts: Sequence[tuple[float, ColumnStatistics]]) -> ColumnStatistics:
    """Merge several sources' statistics into one column's, weighted by row share and assuming disjoint values."""
    groups = [
        (weight * (1 - known.null_ratio) * share, keys)
        for weight, known in parts
        for share, keys in known.groups or ((1.0, known.distinct or inf),)
    ]
    groups = [group for group in groups if group[0] > 0]
    total = sum_sequentially(share for share, _ in groups)
    return ColumnStatistics(
        distinct=_normalize_distinct_count(sum_sequentially(keys for _, keys in groups)),
        width_bytes=max((known.width_bytes for _, known in parts if known.width_bytes is not None), default=None),
        null_ratio=sum_sequentially(weight * known.null_ratio for weight, known in parts),
        groups=tuple((share / total, keys) for share, keys in groups) if len(groups) > 1 else (),
    )


def _normalize_distinct_count(count: float) -> float | None:
    return max(1.0, count) if count < inf else None


def derive_statistics(expressions: Iterable[Expr], statistics: Statistics) -> dict[Expr, ColumnStatistics]:
    """Return the statistics of each expression, omitting expressions for which none can be derived."""
    return {
        expression: known
        for expression in expressions
        if (known := derive_expression_statistics(expression, statistics)) != NOTHING
    }


def derive_union_statistics(sides: Sequence[Rows], names: Sequence[Sequence[Expr]]) -> dict[Expr, ColumnStatistics]:
    """Return the column statistics of a UNION ALL, keyed by the column names of its first side.

    Sides with the same number of distinct values are assumed to contain the same values.
    """
    total = sum_sequentially(max(1.0, side.count) for side in sides)
    statistics_by_column = {}
    for columns in zip(*names, strict=True):
        parts = [
            (max(1.0, side.count) / total, side.statistics.get(c, NOTHING))
            for side, c in zip(sides, columns, strict=True)
        ]
        first, mixed = parts[0][1], _mix_statistics(parts)
        if all((known.distinct, known.groups) == (first.distinct, first.groups) for _, known in parts):
            mixed = replace(mixed, distinct=first.distinct, groups=first.groups)
        if all(known.width_bytes for _, known in parts):
            mixed = replace(
                mixed, width_bytes=sum_sequentially(weight * (known.width_bytes or 0.0) for weight, known in parts)
            )
        statistics_by_column[columns[0]] = mixed
    return statistics_by_column


def estimate_distinct(expression: Expr, statistics: Statistics, default: float) -> float:
    """Estimate an expression's number of distinct values (at least 1), using ``default`` if unknown."""
    found = derive_expression_statistics(expression, statistics).distinct
    return max(1.0, default if found is None else found)


def find_null_rejecting(pairs: Pairs, on: list[Expr]) -> Pairs:
    """Return the join key pairs for which NULL never matches, that is, those not compared with `<=>`."""
    safe = [side.unnest() for c in on if isinstance(c, exp.NullSafeEQ) for side in (c.this, c.expression)]
    return [pair for pair in pairs if pair[0] not in safe]


def _estimate_key_count(rows: Rows, key: Expr) -> float:
    return max(1.0, min(rows.count, estimate_distinct(key, rows.statistics, rows.count)))


def _match_probability(left: Rows, right: Rows, left_key: Expr, right_key: Expr) -> float:
    """Return the chance that two keys other than NULL are equal. Both sides' most common values count as the same."""
    left_groups = derive_expression_statistics(left_key, left.statistics).groups
    right_groups = derive_expression_statistics(right_key, right.statistics).groups
    common = [
        (own[0], other[0]) for own, other in zip(left_groups, right_groups, strict=False) if own[1] == other[1] == 1
    ]
    rest = (1 - sum_sequentially(own for own, _ in common)) * (1 - sum_sequentially(other for _, other in common))
    other_keys = max(_estimate_key_count(left, left_key), _estimate_key_count(right, right_key)) - len(common)
    return sum_sequentially(own * other for own, other in common) + rest / max(1.0, other_keys)


def pair_count(left: Rows, right: Rows, pairs: Pairs, on: list[Expr]) -> float:
    """Estimate the pairs of rows that a join examines: those with equal keys, or all if it has no keys."""
    count = left.count * right.count * prod(_match_probability(left, right, *pair) for pair in pairs)
    keys = [key for pair in find_null_rejecting(pairs, on) for key in pair]
    return count * _estimate_non_null_share(keys, {**left.statistics, **right.statistics})


def select_residual_conditions(left: Rows, right: Rows, on: list[Expr]) -> list[Expr]:
    """Return the conditions of a join other than equalities of keys."""
    return [condition for condition in on if not list_equi_join_keys([condition], left.tables, right.tables)]


def _estimate_inner_join_rows(left: Rows, right: Rows, pairs: Pairs, on: list[Expr]) -> float:
    statistics = {**left.statistics, **right.statistics}
    kept = prod(estimate_selectivity(condition, statistics) for condition in select_residual_conditions(left, right, on))
    return pair_count(left, right, pairs, on) * kept


def estimate_containment(rows: Rows, other: Rows, pairs: Pairs) -> float:
    """Estimate the share of the keys of ``rows`` that ``other`` has too. The smaller set lies within the larger one."""
    return prod(
        min(1.0, _estimate_key_count(other, other_key) / _estimate_key_count(rows, own_key))
        for own_key, other_key in pairs
    )


def estimate_match_share(rows: Rows, other: Rows, pairs: Pairs, on: list[Expr]) -> float:
    """Estimate the share of ``rows`` that have a match in ``other``."""
    unmatched = _count_unmatched(rows, other, pairs, on, _estimate_inner_join_rows(rows, other, pairs, on))
    return 1 - unmatched / rows.count if rows.count else 0.0


def _count_unmatched(rows: Rows, other: Rows, pairs: Pairs, on: list[Expr], inner_count: float) -> float:
    """Estimate how many of ``rows`` have no join match, due to NULL keys or fewer keys on the other side."""
    own = [pair if within(pair[0], rows.tables) else pair[::-1] for pair in pairs]
    matched = estimate_containment(rows, other, own)
    matched *= _estimate_non_null_share([key for pair in find_null_rejecting(pairs, on) for key in pair], rows.statistics)
    return rows.count - min(inner_count, rows.count * matched)


def _join_counts(left: Rows, right: Rows, kind: str, pairs: Pairs, on: list[Expr]) -> tuple[float, float, float]:
    """Estimate a join's numbers of matched rows, unmatched left rows and unmatched right rows."""
    inner = _estimate_inner_join_rows(left, right, pairs, on)
    left_only = _count_unmatched(left, right, pairs, on, inner) if kind != "INNER" else 0.0
    return inner, left_only, _count_unmatched(right, left, pairs, on, inner) if kind == "FULL" else 0.0


def join_count(left: Rows, right: Rows, kind: str, pairs: Pairs, on: list[Expr]) -> float:
    """Estimate the number of rows that a join produces.

    For each key, the product of both row counts is divided by the larger number of distinct keys. NULL keys never match.
    Other conditions in `on` apply their selectivity.
    """
    return sum_sequentially(_join_counts(left, right, kind, pairs, on))


def estimate_join_statistics(
    left: Rows, right: Rows, kind: str, pairs: Pairs, on: list[Expr]
) -> dict[Expr, ColumnStatistics]:
    """Return the column statistics after a join.

    Matched rows have no NULL keys; an outer join pads unmatched rows with NULL.
    """
    inner, left_only, right_only = _join_counts(left, right, kind, pairs, on)
    total = inner + left_only + right_only
    keys = [key for pair in find_null_rejecting(pairs, on) for key in pair]
    found = {}
    for side, own_only, padded in ((left, left_only, right_only), (right, right_only, left_only)):
        for name, known in side.statistics.items():
            nulls = (inner + own_only) * known.null_ratio
            if name in keys:
                nulls = min(own_only, side.count * known.null_ratio)
            found[name] = replace(known, null_ratio=min(1.0, (nulls + padded) / total)) if total else known
    return found


def _estimate_key_classes(rows: Rows, keys: Sequence[Expr], default_distinct: float) -> KeyClasses:
    """Estimate the rows' distribution over ``keys``, as classes of equally frequent key values."""
    classes = compute_key_classes([derive_expression_statistics(key, rows.statistics) for key in keys], default_distinct)
    return tuple(replace(entry, keys=min(entry.keys, entry.share * max(1.0, rows.count))) for entry in classes)


def shuffle_skew(rows: Rows, keys: Sequence[Expr]) -> KeyClasses:
    """Estimate how the rows are distributed over the shuffle keys. Keys without statistics count as unique."""
    return _estimate_key_classes(rows, keys, inf) if keys else ()


def group_count(rows: Rows, keys: Sequence[Expr]) -> float:
    """Estimate the number of GROUP BY groups: distinct key combinations (with NULL), capped at the row count."""
    return max(1.0, sum_sequentially(size.group_count for size in group_sizes(rows, keys)))


def group_sizes(rows: Rows, keys: Sequence[Expr]) -> tuple[GroupSize, ...]:
    """Estimate the groups and their input rows for each class of keys. A row that a join repeats counts once."""
    classes = _estimate_key_classes(rows, keys, max(1.0, rows.count * EQUAL))
    fanout = min((rows.fanout.get(alias, 1.0) for key in keys for alias in list_table_aliases(key)), default=1.0)
    return tuple(GroupSize(group_count=entry.keys, row_count=entry.share * rows.count / fanout) for entry in classes)


def estimate_group_statistics(rows: Rows, keys: Sequence[Expr]) -> dict[Expr, ColumnStatistics]:
    """Return the column statistics after grouping by ``keys``.

    NULL and frequent values count once per group in which they occur, rather than once per input row.
    """
    classes = aggregate_classes(shuffle_skew(rows, keys), max(1.0, rows.count))
    found = dict(rows.statistics)
    for position, key in enumerate(keys):
        known = derive_expression_statistics(key, rows.statistics)
        null_ratio, *shares = (
            sum_sequentially(entry.share for entry in classes if entry.origin[position] == index)
            for index in (NULL, *range(len(known.groups)))
        )
        total = sum_sequentially(shares)
        groups = tuple((share / total, count) for share, (_, count) in zip(shares, known.groups, strict=True) if total)
        found[key] = replace(known, null_ratio=min(1.0, null_ratio), groups=groups)
    return found


def with_width(known: ColumnStatistics, width: float) -> ColumnStatistics:
    """Return the column statistics with ``width`` filled in if no width is known."""
    return known if known.width_bytes is not None else replace(known, width_bytes=width)
