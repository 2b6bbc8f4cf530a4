"""Joins: in which order, and whether the smaller side is broadcast or both sides are shuffled by the keys."""

from collections.abc import Collection
from dataclasses import dataclass, replace
from functools import partial
from typing import TYPE_CHECKING

from sqlglot import exp

from feitian_sim.kernel.number_format import format_quantity
from feitian_sim.services.odps.sql.conditions import list_equi_join_keys, list_table_aliases, within
from feitian_sim.services.odps.sql.estimates import (
    estimate_join_statistics,
    estimate_row_bytes,
    find_null_rejecting,
    join_count,
    pair_count,
    select_residual_conditions,
)
from feitian_sim.services.odps.sql.operators import Operator, RowCount, build_expression_operators
from feitian_sim.services.odps.sql.rows import UNKNOWN, Rows, Spread, build_alias, build_column, substitute
from feitian_sim.services.odps.sql.skew import NULL, KeyClasses, estimate_join_skew, normalize

if TYPE_CHECKING:
    from collections.abc import Sequence

    from sqlglot.expressions import Expr

    from feitian_sim.services.odps.sql.stage_writer import StageWriter

#: The reason for broadcasting a side of a join without keys.
ALL_PAIRS = "which has no equal keys and compares all pairs"


@dataclass(frozen=True, slots=True)
class Strategy:
    """Whether the right side of a join is broadcast, and a phrase that says so with the reason."""

    broadcasts: bool
    decision: str


@dataclass(frozen=True, slots=True)
class Joiner:
    """Plans joins. A side of at most `broadcast_bytes`, or whose alias is `hinted`, is broadcast to every instance."""

    writer: StageWriter
    broadcast_bytes: float
    hinted: frozenset[str]

    def choose(self, right: Rows, later: Sequence[Expr], *, forced_by: str = "") -> Strategy:
        """Choose how ``right`` reaches the other side. ``forced_by``: why a shuffle is impossible, if it is."""
        size_bytes = _estimate_needed_bytes(right, later)
        subject = f"{_format_side(right)} ({format_quantity(size_bytes, 'B')})"
        threshold = f"odps.broadcast_threshold of {format_quantity(self.broadcast_bytes, 'B')}"
        if forced_by:
            return Strategy(True, f"map join of {subject}, {forced_by}")
        if self._is_hinted(right):
            return Strategy(True, f"map join of {subject}, by its hint")
        if self.broadcast_bytes and size_bytes <= self.broadcast_bytes:
            return Strategy(True, f"map join of {subject}, within {threshold}")
        return Strategy(False, f"shuffle join of {subject}, above {threshold}")

    def _is_hinted(self, rows: Rows) -> bool:
        return bool(rows.tables) and rows.tables <= self.hinted

    def _prefers_left(self, left: Rows, right: Rows, later: Sequence[Expr]) -> bool:
        """Return whether the left side would be broadcast, if the kind of join allows either."""
        if self._is_hinted(left) != self._is_hinted(right):
            return self._is_hinted(left)
        return self.choose(left, later).broadcasts and not self.choose(right, later).broadcasts

    def plan_join(self, left: Rows, right: Rows, kind: str, on: list[Expr], later: Sequence[Expr]) -> Rows:
        """Plan a broadcast or shuffle join of two sides, and return the joined rows.

        - `left`: the rows so far.
        - `right`: the rows of one more relation.
        - `kind`: INNER, LEFT, RIGHT or FULL.
        - `on`: the join conditions, as expressions of the user's query.
        - `later`: the expressions that are computed after the join.
        """
        if kind == "RIGHT":
            left, right, kind = right, left, "LEFT"
        elif kind == "INNER" and self._prefers_left(left, right, [*on, *later]):
            left, right = right, left
        lefts, rights = left.tables, right.tables
        if kind != "FULL":
            only = [c for c in on if within(c, rights)]
            right = right.add_filters(only)
            on = [c for c in on if c not in only]
        pairs = list_equi_join_keys(on, lefts, rights)
        later = [*on, *later]
        count = join_count(left, right, kind, pairs, on)
        strategy = self.choose(right, later, forced_by="" if pairs else ALL_PAIRS)
        if kind == "FULL":
            strategy = Strategy(False, f"shuffle join of {_format_side(right)}, as a full outer join cannot broadcast")
        elif self._prefers_left(left, right, later) and kind == "LEFT":
            reason = f"an outer join cannot broadcast its preserved side {_format_side(left)}"
            strategy = replace(strategy, decision=f"{strategy.decision}, and {reason}")
        if left.spread.single and right.spread.single:
            strategy = replace(strategy, decision=f"local join of {_format_side(right)}, as both sides have one instance")
        elif strategy.broadcasts:
            if left.is_constant:
                left = self.writer.end_stage(left, later, gather=True)
            right = right if right.is_constant else self.writer.end_stage(right, later, exchange="broadcast")
        elif not pairs:
            left, right = (self.writer.end_stage(side, later, gather=True) for side in (left, right))
        else:
            left, pairs = self.spread_by(left, pairs, later)
            right = self.writer.end_stage(right, later, by=[two for _, two in pairs])
        joined = self._join_locally(left, right, kind, on, later, count)
        return joined.with_operators(*match_operators(left, right, strategy), *pair_operators(left, right, on))

    def spread_by(
        self, rows: Rows, pairs: list[tuple[Expr, Expr]], later: Sequence[Expr]
    ) -> tuple[Rows, list[tuple[Expr, Expr]]]:
        """Shuffle the rows by the left join keys; return the rows and the key pairs for shuffling the other side.

        Rows that are already partitioned by some of the keys are not moved.
        """
        if aligned := select_aligned_pairs(rows, pairs):
            return rows, aligned
        return self.writer.end_stage(rows, later, by=[left_key for left_key, _ in pairs]), pairs

    def _join_locally(
        self, left: Rows, right: Rows, kind: str, on: list[Expr], later: Sequence[Expr], count: float
    ) -> Rows:
        """Join two sides within the current stage; their matching rows must already be co-located."""
        if not right.is_plain:
            right = self.writer.nest(right, right.find_needed(later))
        if kind == "FULL" and not left.is_plain:
            left = self.writer.nest(left, left.find_needed(later))
        assert right.relation is not None
        places = {**left.places, **right.places}
        condition = exp.and_(*(substitute(c, places) for c in on)) if on else exp.true()
        join = exp.Join(this=right.relation.copy(), on=condition)
        join.set("kind" if kind == "INNER" else "side", kind)
        spread, skew = left.spread, left.skew
        pairs = list_equi_join_keys(on, left.tables, right.tables)
        if kind == "FULL" and not spread.single:
            spread = UNKNOWN
        elif kind == "INNER" and spread.keys:
            equal = [(left.place(left_key), right.place(two)) for left_key, two in pairs]
            skew = _estimate_match_skew(left, right, pairs, on)
            spread = Spread(keys=tuple(key | {two for left_key, two in equal if left_key in key} for key in spread.keys))
        matches = max(1.0, count / max(1.0, left.count))
        return replace(
            left,
            fanout={alias: left.fanout.get(alias, 1.0) * matches for alias in sorted(left.tables)},
            inputs=(*left.inputs, *(i for i in right.inputs if i not in left.inputs)),
            places=places,
            spread=spread,
            count=count,
            statistics=estimate_join_statistics(left, right, kind, pairs, on),
            skew=skew,
            joins=(*left.joins, join),
            operators=(*left.operators, *right.operators),
        )


def _estimate_needed_bytes(rows: Rows, later: Sequence[Expr]) -> float:
    """Estimate the size of the columns that are needed later. Without any, a row is still sent, as one INT."""
    return rows.count * (estimate_row_bytes(rows.find_needed(later), rows.statistics) or 4)


def _format_side(rows: Rows) -> str:
    return " + ".join(sorted(rows.tables - {""})) or "a subquery"


def _estimate_match_skew(left: Rows, right: Rows, pairs: list[tuple[Expr, Expr]], on: list[Expr]) -> KeyClasses:
    """Return the distribution of a join's matches. The instance that received the NULL keys finds none for them."""
    keys = left.spread.keys
    if not keys:
        return left.skew
    strict = [left.place(left_key) for left_key, _ in find_null_rejecting(pairs, on)]
    matched = [index for index, key in enumerate(keys) if any(place in key for place in strict)]
    sides = left.skew, right.skew if len(right.spread.keys) == len(keys) else ()
    kept = [[entry for entry in side if all(entry.origin[index] != NULL for index in matched)] for side in sides]
    return estimate_join_skew(normalize(kept[0]), normalize(kept[1]))


def match_operators(left: Rows, right: Rows, strategy: Strategy) -> list[Operator]:
    """Return the work of finding equal keys: a hash join after a broadcast, else a sort-merge join, as in Hive."""
    if strategy.broadcasts:
        build = Operator("hash_insert", right.build_row_count(), decision=strategy.decision)
        return [build, Operator("hash_probe", left.build_row_count())]
    return [
        Operator("compare", right.build_row_count(), decision=strategy.decision),
        Operator("compare", left.build_row_count()),
    ]


def pair_operators(left: Rows, right: Rows, on: list[Expr]) -> list[Operator]:
    """Return the work for each pair of rows with equal keys, or for all pairs if the join has no keys."""
    pairs = list_equi_join_keys(on, left.tables, right.tables)
    count = RowCount(
        estimate=pair_count(left, right, pairs, on),
        skew=_estimate_match_skew(left, right, pairs, on),
        is_replicated=left.source == "single",
        build_query=partial(_build_pair_query, left, right, pairs, on),
    )
    return [Operator("pair", count), *build_expression_operators(select_residual_conditions(left, right, on), count)]


def _build_pair_query(left: Rows, right: Rows, pairs: list[tuple[Expr, Expr]], on: list[Expr]) -> exp.Select:
    """Build the query that counts pairs without forming them: it multiplies both sides' rows for each key."""
    sides = []
    for position, (rows, alias) in enumerate(((left, "l"), (right, "r"))):
        keys = [build_alias(rows.place(pair[position]), f"k{number}") for number, pair in enumerate(pairs)]
        counted = rows.select([*keys, build_alias(exp.Count(this=exp.Star()), "n")])
        counted.set("group", exp.Group(all=True))
        sides.append(counted.subquery(alias))
    strict = find_null_rejecting(pairs, on)
    conditions: list[Expr] = [exp.true()]
    for number, pair in enumerate(pairs):
        equality = exp.EQ if pair in strict else exp.NullSafeEQ
        conditions.append(equality(this=build_column(f"k{number}", "l"), expression=build_column(f"k{number}", "r")))
    return exp.select("sum(l.n * r.n)").from_(sides[0]).join(sides[1], on=exp.and_(*conditions))


def select_aligned_pairs(rows: Rows, pairs: list[tuple[Expr, Expr]]) -> list[tuple[Expr, Expr]]:
    """Return the join key pairs by which ``rows`` is already partitioned, in partitioning order; empty if none."""
    if rows.source != "shuffle":
        return []
    aligned = []
    for key in rows.spread.keys:
        aligned += [pair for pair in pairs if rows.place(pair[0]) in key][:1]
    return aligned if len(aligned) == len(rows.spread.keys) else []


def join_order(sources: dict[str, Rows], conditions: list[Expr], hinted: Collection[str]) -> list[str]:
    """Return a greedy join order that starts with the largest relation that no hint names.

    Each step adds the relation that yields the fewest rows; cross joins come last.
    """
    left = dict(sources)
    order = [max(left, key=lambda alias: (alias not in hinted, left[alias].count))]
    rows = left.pop(order[0])

    def rank_candidate(alias: str) -> tuple[bool, float, float]:
        on = [
            c
            for c in conditions
            if alias in list_table_aliases(c) and all(t in (*order, alias) for t in list_table_aliases(c))
        ]
        pairs = list_equi_join_keys(on, set(order), {alias})
        # Ties in the row count go to the smallest relation.
        return not pairs, round(join_count(rows, left[alias], "INNER", pairs, on)), left[alias].count

    while left:
        order.append(min(left, key=rank_candidate))
        _, count, _ = rank_candidate(order[-1])
        last = left.pop(order[-1])
        statistics = rows.statistics | last.statistics
        rows = replace(rows, count=max(1.0, count), places=rows.places | last.places, statistics=statistics)
    return order
