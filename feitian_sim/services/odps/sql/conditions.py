"""Helpers that analyse SQL conditions: their conjuncts, their join keys, and the relations that they use."""

from functools import lru_cache
from typing import TYPE_CHECKING

from sqlglot import exp

if TYPE_CHECKING:
    from collections.abc import Collection, Iterable

    from sqlglot.expressions import Expr

#: Kinds of values that can be equal to each other. Rows are shuffled by a key only if both sides are of one kind.
KINDS = {
    **dict.fromkeys(exp.DataType.NUMERIC_TYPES, "number"),
    **dict.fromkeys(exp.DataType.TEXT_TYPES, "text"),
    **dict.fromkeys(exp.DataType.TEMPORAL_TYPES, "time"),
    exp.DType.BOOLEAN: "boolean",
}


def split_conjuncts(condition: Expr | None) -> list[Expr]:
    """The conjuncts of a condition. Terms common to all branches of an OR are factored out."""
    if condition is None:
        return []
    match condition.unnest():
        case exp.And() as both:
            return [*split_conjuncts(both.this), *split_conjuncts(both.expression)]
        case exp.Or() as either:
            return _factor_or(either)
        case other:
            return [other]


def _factor_or(either: exp.Or) -> list[Expr]:
    """Return the conjuncts of an OR after factoring: (a AND b) OR (a AND c) becomes a AND (b OR c)."""
    branches = [split_conjuncts(branch) for branch in either.flatten()]
    common = [part for part in branches[0] if all(part in branch for branch in branches[1:])]
    if not common:
        return [either]
    rests = [[part for part in branch if part not in common] for branch in branches]
    return [*common, exp.or_(*(exp.and_(*rest) for rest in rests))] if all(rests) else common


@lru_cache(maxsize=10_000)
def list_table_aliases(expression: Expr) -> tuple[str, ...]:
    """The aliases of the relations whose columns the expression uses, subqueries included."""
    return tuple(dict.fromkeys(column_node.table for column_node in expression.find_all(exp.Column)))


def within(expression: Expr, tables: Collection[str]) -> bool:
    """Return whether the expression uses at least one column, and only columns of ``tables``."""
    used = list_table_aliases(expression)
    return bool(used) and all(table in tables for table in used)


def has_query(expression: Expr) -> bool:
    """Whether there is a subquery in the expression."""
    return expression.find(exp.Query) is not None


def get_type_family(expression: Expr) -> str | None:
    """Return the expression's type family: "number", "text", "time", "boolean", or None for any other."""
    return KINDS.get(expression.type.this) if expression.type is not None else None


def list_equi_join_keys(
    conditions: Iterable[Expr], lefts: Collection[str], rights: Collection[str]
) -> list[tuple[Expr, Expr]]:
    """Return the equi-join keys in the conditions, as pairs of (left expression, right expression)."""
    pairs = []
    for condition in conditions:
        if isinstance(condition, exp.EQ | exp.NullSafeEQ) and not has_query(condition):
            first, second = condition.this.unnest(), condition.expression.unnest()
            if within(second, lefts):
                first, second = second, first
            if (
                within(first, lefts)
                and within(second, rights)
                and get_type_family(first) is not None
                and get_type_family(first) == get_type_family(second)
            ):
                pairs.append((first, second))
    return pairs
