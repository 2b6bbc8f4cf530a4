"""Rewrites of join conditions that let filters reach the scans, where they prune partitions."""

from typing import TYPE_CHECKING

from sqlglot import exp

from feitian_sim.services.odps.sql.conditions import has_query
from feitian_sim.services.odps.sql.rows import substitute

if TYPE_CHECKING:
    from collections.abc import Mapping, Sequence

    from sqlglot.expressions import Expr

    from feitian_sim.services.odps.sql.rows import Rows

#: Conditions that never hold if their first operand is NULL.
_STRICT = (exp.EQ, exp.NEQ, exp.LT, exp.LTE, exp.GT, exp.GTE, exp.Like, exp.In, exp.Between)


def simplify_outer_joins(kinds: Mapping[str, str], where: Sequence[Expr]) -> dict[str, str]:
    """Return the kind of join by alias, with INNER for each LEFT join whose unmatched rows ``where`` rejects."""
    if not set(kinds.values()) <= {"INNER", "LEFT"}:
        return dict(kinds)
    required = {
        condition.this.table
        for condition in where
        if isinstance(condition, _STRICT) and isinstance(condition.this, exp.Column) and not has_query(condition)
    }
    return {alias: "INNER" if alias in required else kind for alias, kind in kinds.items()}


def prune_through_joins(rows: Rows, on: Sequence[Expr], filters: Sequence[Expr]) -> Rows:
    """Prune by the filters of other relations: ``a.day = b.day`` in ``on`` and ``a.day = 1`` imply ``b.day = 1``."""
    if rows.scan is None:
        return rows
    for equality in on:
        if not isinstance(equality, exp.EQ) or equality.this.type != equality.expression.type:
            continue
        for own, other in ((equality.this, equality.expression), (equality.expression, equality.this)):
            for condition in filters:
                if own in rows.places and set(condition.find_all(exp.Column)) == {other}:
                    implied = substitute(condition, {other: own})
                    if rows.prunes(implied):
                        rows = rows.add_filters([implied])
    return rows
