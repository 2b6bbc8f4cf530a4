"""Joins: in which order, and whether the smaller side is broadcast or both sides are shuffled by the keys."""

from __future__ import annotations

from dataclasses import dataclass, replace
from typing import TYPE_CHECKING

from sqlglot import exp

from feitian_sim.kernel.portable_math import plain_sum
from feitian_sim.services.odps.sql.conditions import equal_pairs, tables_of, within
from feitian_sim.services.odps.sql.estimates import join_count, joined_statistics, null_rejecting, row_bytes
from feitian_sim.services.odps.sql.rows import UNKNOWN, Rows, Spread, replaced
from feitian_sim.services.odps.sql.skew import NULL, normalised

if TYPE_CHECKING:
    from collections.abc import Sequence

    from sqlglot.expressions import Expr

    from feitian_sim.services.odps.sql.stage_writer import StageWriter


@dataclass(frozen=True, slots=True)
class Joiner:
    """Plans joins. A side of at most `broadcast_bytes` is broadcast to every task instance."""

    writer: StageWriter
    broadcast_bytes: float

    def is_small(self, rows: Rows, later: Sequence[Expr]) -> bool:
        """Whether the rows, with the columns needed later, are small enough to broadcast."""
        return rows.count * row_bytes(rows.needed(later), rows.statistics) <= self.broadcast_bytes

    def joined(
        self, left: Rows, right: Rows, kind: str, on: list[Expr], later: Sequence[Expr], *, hinted: bool = False
    ) -> Rows:
        """Plan a broadcast or shuffle join of two sides, and return the joined rows.

        - `left`: the rows so far.
        - `right`: the rows of one more relation.
        - `kind`: INNER, LEFT, RIGHT or FULL.
        - `on`: the join conditions, as expressions of the user's query.
        - `later`: the expressions that are computed after the join.
        - `hinted`: whether the user requests a broadcast of the right side (MAPJOIN).
        """
        if kind == "RIGHT":
            left, right, kind = right, left, "LEFT"
        lefts, rights = left.tables, right.tables
        if kind != "FULL":
            only = [c for c in on if within(c, rights)]
            right = right.where(only)
            on = [c for c in on if c not in only]
        pairs = equal_pairs(on, lefts, rights)
        later = [*on, *later]
        count = join_count(left, right, kind, pairs, on)
        if left.spread.single and right.spread.single:
            return self._attached(left, right, kind, on, later, count)
        if kind != "FULL" and (not pairs or hinted or left.spread.single or self.is_small(right, later)):
            if left.is_constant:
                left = self.writer.cut(left, later, single=True)
            right = right if right.is_constant else self.writer.cut(right, later, exchange="broadcast")
            return self._attached(left, right, kind, on, later, count)
        if not pairs:
            left, right = (self.writer.cut(side, later, single=True) for side in (left, right))
            return self._attached(left, right, kind, on, later, count)
        left, pairs = self.spread_by(left, pairs, later)
        right = self.writer.cut(right, later, by=[two for _, two in pairs])
        return self._attached(left, right, kind, on, later, count)

    def spread_by(
        self, rows: Rows, pairs: list[tuple[Expr, Expr]], later: Sequence[Expr]
    ) -> tuple[Rows, list[tuple[Expr, Expr]]]:
        """Shuffle the rows by the left join keys; return the rows and the key pairs for shuffling the other side.

        Rows that are already partitioned by some of the keys are not moved.
        """
        if aligned := pairs_in_place(rows, pairs):
            return rows, aligned
        return self.writer.cut(rows, later, by=[left_key for left_key, _ in pairs]), pairs

    def _attached(self, left: Rows, right: Rows, kind: str, on: list[Expr], later: Sequence[Expr], count: float) -> Rows:
        """Join two sides within the current stage; their matching rows must already be co-located."""
        if not right.is_plain:
            right = self.writer.nested(right, right.needed(later))
        if kind == "FULL" and not left.is_plain:
            left = self.writer.nested(left, left.needed(later))
        assert right.relation is not None
        places = {**left.places, **right.places}
        condition = exp.and_(*(replaced(c, places) for c in on)) if on else exp.true()
        join = exp.Join(this=right.relation.copy(), on=condition)
        join.set("kind" if kind == "INNER" else "side", kind)
        spread, skew = left.spread, left.skew
        pairs = equal_pairs(on, left.tables, right.tables)
        if kind == "FULL" and not spread.single:
            spread = UNKNOWN
        elif kind == "INNER" and spread.keys:
            equal = [(left.place(left_key), right.place(two)) for left_key, two in pairs]
            # The instance that received the NULL keys finds no match for them, and only keys that both sides have remain.
            strict = [left.place(left_key) for left_key, _ in null_rejecting(pairs, on)]
            matched = [index for index, key in enumerate(spread.keys) if any(place in key for place in strict)]
            sides = [skew] if not right.skew or len(right.spread.keys) != len(spread.keys) else [skew, right.skew]
            kept = [[entry for entry in side if all(entry.origin[index] != NULL for index in matched)] for side in sides]
            skew = normalised(min(kept, key=lambda side: plain_sum(entry.keys for entry in side)))
            spread = Spread(keys=tuple(key | {two for left_key, two in equal if left_key in key} for key in spread.keys))
        return replace(
            left,
            inputs=(*left.inputs, *(i for i in right.inputs if i not in left.inputs)),
            places=places,
            spread=spread,
            count=count,
            statistics=joined_statistics(left, right, kind, pairs, on),
            skew=skew,
            joins=(*left.joins, join),
        )


def pairs_in_place(rows: Rows, pairs: list[tuple[Expr, Expr]]) -> list[tuple[Expr, Expr]]:
    """Return the join key pairs by which ``rows`` is already partitioned, in partitioning order; empty if none."""
    if rows.source != "shuffle":
        return []
    aligned = []
    for key in rows.spread.keys:
        aligned += [pair for pair in pairs if rows.place(pair[0]) in key][:1]
    return aligned if len(aligned) == len(rows.spread.keys) else []


def join_order(sources: dict[str, Rows], conditions: list[Expr]) -> list[str]:
    """Return a greedy join order that starts with the largest relation.

    Each step adds the relation that yields the fewest rows; cross joins come last.
    """
    left = dict(sources)
    order = [max(left, key=lambda alias: left[alias].count)]
    rows = left.pop(order[0])

    def outcome(alias: str) -> tuple[bool, float, float]:
        on = [c for c in conditions if alias in tables_of(c) and all(t in (*order, alias) for t in tables_of(c))]
        pairs = equal_pairs(on, set(order), {alias})
        # Ties in the row count go to the smallest relation.
        return not pairs, round(join_count(rows, left[alias], "INNER", pairs, on)), left[alias].count

    while left:
        order.append(min(left, key=outcome))
        _, count, _ = outcome(order[-1])
        last = left.pop(order[-1])
        rows = replace(rows, count=max(1.0, count), statistics={**rows.statistics, **last.statistics})
    return order
