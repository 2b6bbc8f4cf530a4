"""Generates the SQL of stages, either ending a stage or nesting its rows as a subquery within it."""

from __future__ import annotations

from dataclasses import dataclass, replace
from typing import TYPE_CHECKING

from sqlglot import exp

from feitian_sim.services.odps.sql.estimates import (
    derive_statistics,
    estimate_group_statistics,
    group_sizes,
    shuffle_skew,
)
from feitian_sim.services.odps.sql.operators import Operator, RowCount, expression_operators
from feitian_sim.services.odps.sql.rows import SINGLE, Rows, Spread, build_alias, column, identifier
from feitian_sim.services.odps.sql.skew import KeyClasses, aggregate_classes
from feitian_sim.services.odps.sql.stages import Exchange, StageInput, TableInput

if TYPE_CHECKING:
    from collections.abc import Iterable, Sequence

    from sqlglot.expressions import Expr

    from feitian_sim.services.odps.sql.catalogue import ColumnStatistics


@dataclass(slots=True)
class Draft:
    """A planned stage whose SQL is complete, but whose column types are not known yet.

    `statistics`: by output column, where known. For the other fields, see :class:`~.stages.Stage`.
    """

    name: str
    query: exp.Query
    inputs: tuple[TableInput | StageInput, ...]
    single: bool
    count: float
    statistics: dict[str, ColumnStatistics]
    output_skew: KeyClasses
    operators: tuple[Operator, ...]
    partial_groups: tuple[tuple[float, float], ...] = ()
    shuffle_by: tuple[str, ...] = ()
    shuffle_skew: KeyClasses = ()


@dataclass(frozen=True, slots=True)
class Form:
    """The clauses of a SELECT that follow WHERE.

    `group`: the GROUP BY keys, or one GROUPING SETS node. An empty tuple puts all rows in one group; None means no
    grouping.
    """

    group: tuple[Expr, ...] | None = None
    distinct: bool = False
    order: tuple[Expr, ...] = ()
    limit: int | None = None
    offset: int | None = None

    def __bool__(self) -> bool:
        return self != PLAIN


PLAIN = Form()


def charge_select(rows: Rows, outputs: Iterable[Expr], form: Form = PLAIN) -> Rows:
    """Return the rows with the work that a SELECT of ``outputs`` does for each of them."""
    count = rows.row_count()
    placed = [rows.place(output) for output in outputs]
    operators = expression_operators(placed, count)
    if form.group or form.distinct:
        sets = form.group[0] if form.group else None
        operators.append(
            Operator("hash_probe", count, len(sets.expressions) if isinstance(sets, exp.GroupingSets) else 1)
        )
    windows: set[object] = set()
    sorting_aggregates: set[Expr] = set()
    for output in placed:
        for node in output.walk(prune=lambda node: isinstance(node, exp.Query)):
            if isinstance(node, exp.Window):
                windows.add((*(node.args.get("partition_by") or ()), node.args.get("order")))
            elif isinstance(node, exp.Distinct | exp.Median | exp.PercentileCont):
                sorting_aggregates.add(node)
    operators += [Operator("compare", count)] * (len(windows) + len(sorting_aggregates))
    operators += [Operator("window", count)] * len(windows)
    if form.order:
        operators.append(Operator("compare", count, limit=form.limit and form.limit + (form.offset or 0)))
    return rows.with_operators(*operators)


class StageWriter:
    """Generates the stages of one query, collecting them in `drafts` in dependency order."""

    def __init__(self) -> None:
        self.drafts: list[Draft] = []
        self._subqueries = 0

    def build_select(self, rows: Rows, outputs: dict[Expr, str], form: Form = PLAIN) -> exp.Select:
        """Build the SELECT that reads ``outputs`` from the rows and applies the clauses in ``form``."""
        columns = [build_alias(rows.place(name), new) for name, new in outputs.items()]
        select = rows.select(columns or [build_alias(exp.Literal.number(1), "one")])
        if form.group:
            select.set("group", exp.Group(expressions=[rows.place(key) for key in form.group]))
        if form.distinct:
            select.set("distinct", exp.Distinct())
        if form.order:
            select.set("order", exp.Order(expressions=[rows.place(key) for key in form.order]))
        if form.limit is not None:
            select.set("limit", exp.Limit(expression=exp.Literal.number(form.limit)))
        if form.offset:
            select.set("offset", exp.Offset(expression=exp.Literal.number(form.offset)))
        return select

    def nest(self, rows: Rows, names: Iterable[Expr], form: Form = PLAIN) -> Rows:
        """Wrap the rows in a subquery that selects ``names``, within the same stage."""
        outputs = _name_columns(names)
        made = self.relation(self.build_select(rows, outputs, form), outputs, rows.inputs, SINGLE, rows.count)
        spread = rows.spread.rename_keys({rows.place(name): made.places[name] for name in outputs})
        operators = charge_select(rows, outputs, form).operators
        return replace(made, spread=spread, statistics=rows.statistics, skew=rows.skew, operators=operators)

    def relation(
        self,
        query: exp.Query,
        outputs: dict[Expr, str],
        inputs: tuple[TableInput | StageInput, ...],
        spread: Spread,
        count: float,
    ) -> Rows:
        """Wrap a finished query as an aliased subquery, and return it as rows of the stage under construction."""
        self._subqueries += 1
        alias = f"q{self._subqueries}"
        subquery = exp.Subquery(this=query, alias=exp.TableAlias(this=identifier(alias)))
        return Rows(subquery, inputs, {name: column(new, alias) for name, new in outputs.items()}, spread, count)

    def cut(
        self,
        rows: Rows,
        later: Iterable[Expr],
        *,
        by: Sequence[Expr] = (),
        exchange: Exchange = "shuffle",
        single: bool = False,
        form: Form = PLAIN,
        count: float | None = None,
    ) -> Rows:
        """End the current stage, and return its output as the input rows of the next stage.

        The rows are shuffled by keys, broadcast, or gathered on one instance.

        - `rows`: the rows that the stage computes.
        - `later`: the expressions computed in later stages; the columns that they need are passed on.
        - `by`: the shuffle keys.
        - `exchange`: how rows reach the next stage.
        - `single`: whether the next stage has one instance.
        - `form`: the stage's grouping, order or limit. With a grouping, `later` lists the output columns.
        - `count`: the estimated number of rows, if it differs from the estimate in `rows`.
        """
        if not form and (passed := self._reuse_output(rows, by, exchange, single=single)):
            return passed
        outputs = _name_columns([*by, *(rows.find_needed(later) if form.group is None else later)])
        count = rows.count if count is None else count
        skew = shuffle_skew(rows, by)
        rows = charge_select(rows, outputs, form)
        partial_groups: tuple[tuple[float, float], ...] = ()
        if form:
            partial_groups = group_sizes(rows, by) if form.limit is None else ((max(1.0, count), rows.count),)
            # Each instance aggregates or limits its own rows first, so that a frequent key is sent like any other.
            skew = aggregate_classes(skew, rows.count)
            rows = replace(
                rows, statistics=estimate_group_statistics(rows, by), skew=aggregate_classes(rows.skew, rows.count, count)
            )
        if form.group or form.distinct:
            rows = rows.with_operators(Operator("hash_insert", RowCount(count, rows.skew)))
        draft = self.end(self.build_select(rows, outputs, form), rows, outputs, count)
        draft.partial_groups = partial_groups
        draft.shuffle_skew = skew
        draft.shuffle_by = tuple(outputs[key] for key in by)
        places: dict[Expr, Expr] = {name: column(new, draft.name) for name, new in outputs.items()}
        if exchange == "one-to-one":
            spread = rows.spread.rename_keys({rows.place(name): place for name, place in places.items()})
        else:
            spread = SINGLE if single else Spread(keys=tuple(frozenset([places[key]]) for key in by))
        return Rows(
            exp.Table(this=identifier(draft.name)),
            (StageInput(draft.name, draft.name, exchange),),
            places,
            spread,
            draft.count,
            derive_statistics(outputs, rows.statistics),
            skew=rows.skew if exchange == "one-to-one" else skew,
        )

    def end(self, query: exp.Query, rows: Rows, outputs: dict[Expr, str], count: float) -> Draft:
        """Append and return a draft stage whose SQL is ``query``."""
        statistics = {outputs[name]: known for name, known in derive_statistics(outputs, rows.statistics).items()}
        name = f"s{len(self.drafts) + 1}"
        self.drafts.append(
            Draft(
                name=name,
                query=query,
                inputs=rows.inputs,
                single=rows.source == "single",
                count=max(count, 1.0),
                statistics=statistics,
                output_skew=rows.skew,
                operators=rows.operators,
            )
        )
        return self.drafts[-1]

    def _reuse_output(self, rows: Rows, by: Sequence[Expr], exchange: Exchange, *, single: bool) -> Rows | None:
        """Reuse the previous stage's output directly instead of adding a stage; None if that is impossible."""
        item = rows.inputs[0] if rows.is_plain and isinstance(rows.relation, exp.Table) else None
        if not isinstance(item, StageInput) or rows.operators:
            return None
        if exchange == "one-to-one":
            return rows
        draft = next(d for d in self.drafts if d.name == item.stage)
        places = [place for key in by if isinstance(place := rows.places.get(key), exp.Column)]
        columns = tuple(place.name for place in places)
        if len(places) < len(by) or (by and draft.shuffle_by not in ((), columns)):
            return None
        if columns and not draft.shuffle_by:
            draft.shuffle_by, draft.shuffle_skew = columns, shuffle_skew(rows, by)
        spread = SINGLE if single else Spread(keys=tuple(frozenset([place]) for place in places))
        return replace(
            rows, inputs=(replace(item, exchange=exchange),), spread=spread, skew=draft.shuffle_skew if by else ()
        )


def _name_columns(names: Iterable[Expr]) -> dict[Expr, str]:
    """Assign each expression a unique output column name: its own name or node kind, numbered on a collision."""
    outputs: dict[Expr, str] = {}
    taken: set[str] = set()
    for name in dict.fromkeys(names):
        base = name.name if isinstance(name, exp.Column) else name.key
        new, number = base, 1
        while new in taken:
            number += 1
            new = f"{base}_{number}"
        taken.add(new)
        outputs[name] = new
    return outputs
