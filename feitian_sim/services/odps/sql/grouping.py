"""Grouping, windows and DISTINCT: operators that need all rows with equal keys on one task instance.

Aggregation has two phases where possible: partial values are computed locally, and merged after the shuffle.
"""

from dataclasses import replace
from typing import TYPE_CHECKING

from sqlglot import exp

from feitian_sim.services.odps.sql.estimates import estimate_group_statistics, group_count
from feitian_sim.services.odps.sql.operators import Operator
from feitian_sim.services.odps.sql.skew import aggregate_classes
from feitian_sim.services.odps.sql.stage_writer import SelectClauses

if TYPE_CHECKING:
    from collections.abc import Iterable, Sequence

    from sqlglot.expressions import Expr

    from feitian_sim.services.odps.sql.rows import Rows
    from feitian_sim.services.odps.sql.stage_writer import StageWriter

#: Functions whose partial values are merged by the function itself.
ITSELF = (exp.Sum, exp.Min, exp.Max, exp.LogicalAnd, exp.LogicalOr)
#: Nodes that may wrap an aggregate function and belong to it.
AROUND = (exp.Filter, exp.WithinGroup, exp.IgnoreNulls, exp.RespectNulls)


def plan_group_by(writer: StageWriter, rows: Rows, keys: Sequence[Expr], aggregates: list[Expr]) -> Rows:
    """Plan a GROUP BY, and return one row per group with its keys and aggregates."""
    sets = keys[0] if keys and isinstance(keys[0], exp.GroupingSets) else None
    clauses = SelectClauses(group=tuple(keys))
    if sets is not None:
        keys = list(dict.fromkeys(e for each in sets.expressions for e in each.expressions))
    count = group_count(rows, keys) * (len(sets.expressions) if sets else 1)
    columns = [*keys, *aggregates]
    if rows.spread.single or (keys and not sets and rows.spread.keeps_together(rows.place(k) for k in keys)):
        return _estimate_aggregation(writer.nest(rows, columns, clauses), keys, count)
    if value := _find_distinct_argument(aggregates, sets):
        rows = plan_distinct(writer, rows, [*keys, value])
        plain = {a: _drop_distinct(a) for a in aggregates}
        made = plan_group_by(writer, rows, keys, list(dict.fromkeys(plain.values())))
        places = {k: made.places[k] for k in keys} | {a: made.places[p] for a, p in plain.items()}
        return replace(made, places=places)
    halves = {aggregate: split_aggregate(aggregate) for aggregate in aggregates}
    if any(parts is None for parts in halves.values()):
        rows = writer.end_stage(rows, columns, by=[] if sets else keys, gather=bool(sets) or not keys)
        return _estimate_aggregation(writer.nest(rows, columns, clauses), keys, count)
    # Rows of different sets can have equal keys: the number of the set, which GROUPING gives, is a key too.
    number = [exp.Grouping(expressions=[k.copy() for k in keys])] if sets else []
    parts = [part for half in halves.values() for part in half or [] if part not in number]
    rows = writer.end_stage(rows, [*number, *parts], by=keys, gather=not keys, clauses=clauses, count=count)
    values = {
        a: merge_partials(a, [rows.places[part] for part in half or []]) for a, half in halves.items() if a not in number
    }
    rows = replace(rows, places={**rows.places, **values})
    made = writer.nest(rows, [*keys, *number, *aggregates], SelectClauses(group=(*keys, *number)))
    return _charge_groups(replace(made, count=count))


def _charge_groups(groups: Rows) -> Rows:
    """Return the result of a grouping with the work of creating each group."""
    return groups.with_operators(Operator("hash_insert", groups.build_row_count()))


def _estimate_aggregation(rows: Rows, keys: Sequence[Expr], count: float) -> Rows:
    """Update the size and skew estimates of rows that were aggregated locally into `count` groups."""
    is_shuffle_key = all(len(entry.origin) == len(keys) for entry in rows.skew)
    skew = aggregate_classes(rows.skew, rows.count, 1.0 if is_shuffle_key else count)
    return _charge_groups(replace(rows, count=count, statistics=estimate_group_statistics(rows, keys), skew=skew))


def plan_windows(writer: StageWriter, rows: Rows, later: Sequence[Expr]) -> Rows:
    """Plan the window functions in the expressions `later`, shuffling each window partition to one worker."""
    found: dict[Expr, None] = {}
    for expression in later:
        for node in expression.walk(prune=lambda n: isinstance(n, exp.Query | exp.Window)):
            if isinstance(node, exp.Window):
                found.setdefault(node)
    left = list(found)
    while left:
        ready = [w for w in left if rows.spread.keeps_together(rows.place(key) for key in _partition(w))]
        if not ready:
            keys = _partition(left[0])
            common = [key for key in keys if all(key in _partition(w) for w in left)]
            rows = writer.end_stage(rows, later, by=common or keys, gather=not keys)
            continue
        left = [w for w in left if w not in ready]
        rows = writer.nest(
            rows, [*rows.find_needed([e for e in later if e not in ready]), *rows.find_needed(left), *ready]
        )
    return rows


def plan_distinct(writer: StageWriter, rows: Rows, outputs: list[Expr]) -> Rows:
    """Remove duplicate rows."""
    count = group_count(rows, outputs)
    if rows.spread.keeps_together(rows.place(o) for o in outputs):
        return _estimate_aggregation(writer.nest(rows, outputs, SelectClauses(distinct=True)), outputs, count)
    rows = writer.end_stage(rows, [], by=outputs, clauses=SelectClauses(distinct=True), count=count)
    return _charge_groups(writer.nest(rows, outputs, SelectClauses(distinct=True)))


def list_aggregates(expressions: Iterable[Expr]) -> list[Expr]:
    """Return the unique aggregates in the expressions, in order, excluding subqueries and window functions."""
    aggregates: dict[Expr, None] = {}
    stack = list(expressions)[::-1]
    while stack:
        node = stack.pop()
        if isinstance(node, exp.Query):
            continue
        if isinstance(node, exp.Window):
            function = node.this
            while isinstance(function, AROUND):
                function = function.this
            rest = [part for part in node.iter_expressions() if part is not node.this]
            stack.extend(reversed([*function.iter_expressions(), *rest]))
        elif is_aggregate(node):
            aggregates.setdefault(node)
        else:
            stack.extend(reversed(list(node.iter_expressions())))
    return list(aggregates)


def is_aggregate(node: Expr) -> bool:
    """Return whether the node is an aggregate function, possibly wrapped in a modifier such as FILTER."""
    return isinstance(node, exp.AggFunc) or (isinstance(node, AROUND) and is_aggregate(node.this))


def split_aggregate(aggregate: Expr) -> list[Expr] | None:
    """Return the partial aggregates to compute before the shuffle; None if the aggregate cannot be split."""
    function = aggregate.this if isinstance(aggregate, exp.Filter) else aggregate
    if isinstance(function.this, exp.Distinct) and not isinstance(function, exp.Min | exp.Max):
        return None
    parts: list[Expr]
    if isinstance(function, (*ITSELF, exp.Count, exp.CountIf, exp.Grouping)):
        parts = [function]
    elif isinstance(function, exp.Avg):
        parts = [exp.Sum(this=function.this.copy()), exp.Count(this=function.this.copy())]
    else:
        return None
    if function is aggregate:
        return parts
    return [exp.Filter(this=part.copy(), expression=aggregate.expression.copy()) for part in parts]


def merge_partials(aggregate: Expr, parts: list[Expr]) -> Expr:
    """Build the expression that merges the partial aggregates into the final value after the shuffle."""
    function = aggregate.this if isinstance(aggregate, exp.Filter) else aggregate
    if isinstance(function, ITSELF):
        return type(function)(this=parts[0])
    if isinstance(function, exp.Grouping):
        return exp.Min(this=parts[0])
    if isinstance(function, exp.Avg):
        total = exp.cast(exp.Sum(this=parts[0]), exp.DType.DOUBLE)
        count = exp.Nullif(this=exp.Sum(this=parts[1]), expression=exp.Literal.number(0))
        return exp.Div(this=total, expression=count, typed=False, safe=False)
    return exp.cast(exp.Sum(this=parts[0]), exp.DType.BIGINT)


def _partition(window: Expr) -> list[Expr]:
    return window.args.get("partition_by") or []


def _find_distinct_argument(aggregates: list[Expr], sets: Expr | None) -> Expr | None:
    """Return x if every aggregate is over DISTINCT x for the same x, as in COUNT(DISTINCT x); otherwise None."""
    found = None
    for aggregate in aggregates:
        if not isinstance(aggregate, exp.Count | exp.Sum | exp.Avg) or not isinstance(aggregate.this, exp.Distinct):
            return None
        values = aggregate.this.expressions
        if sets or len(values) != 1 or (found is not None and found != values[0]):
            return None
        found = values[0]
    return found


def _drop_distinct(aggregate: Expr) -> Expr:
    return type(aggregate)(this=aggregate.this.expressions[0].copy())
