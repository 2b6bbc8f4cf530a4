"""Generates the SQL of the stages of a query, for the planner in :mod:`.cut`.

A *stage* is one SQL text that many task instances run, each on its part of the data. The planner describes the stage
under construction as :class:`~.rows.Rows`. It can continue that stage in two ways:

- :meth:`StageWriter.nest` turns the rows into a subquery of the same stage. No data moves.
- :meth:`StageWriter.end_stage` finishes the stage, and sends its output to the instances of a new stage.

Both rename the columns. An *expression* is always written as in the user's query, such as `sum(lineitem.l_tax)`. Its
*place* is the SQL that yields its value in the current stage, such as the column `s1.sum` of an earlier stage.
``rows.place(expression)`` translates the one into the other. ``outputs`` maps the expressions that a SELECT returns to
the names of their columns.
"""

from dataclasses import dataclass, replace
from typing import TYPE_CHECKING

from sqlglot import exp

from feitian_sim.services.odps.sql.estimates import (
    derive_statistics,
    estimate_group_statistics,
    group_sizes,
    shuffle_skew,
)
from feitian_sim.services.odps.sql.operators import Operator, RowCount, build_expression_operators
from feitian_sim.services.odps.sql.rows import SINGLE, Rows, Spread, build_alias, build_column, build_identifier
from feitian_sim.services.odps.sql.skew import GroupSize, KeyClasses, aggregate_classes
from feitian_sim.services.odps.sql.stages import Exchange, StageInput, TableInput

if TYPE_CHECKING:
    from collections.abc import Iterable, Sequence

    from sqlglot.expressions import Expr

    from feitian_sim.services.odps.sql.catalogue import ColumnStatistics


@dataclass(slots=True)
class Draft:
    """A planned stage whose SQL is complete, but whose column types are not known yet.

    `count`: the estimated number of output rows. `statistics`: by output column, where known.
    For the other fields, see :class:`~.stages.Stage`.
    """

    name: str
    query: exp.Query
    inputs: tuple[TableInput | StageInput, ...]
    needs_single_instance: bool
    count: float
    statistics: dict[str, ColumnStatistics]
    output_skew: KeyClasses
    operators: tuple[Operator, ...]
    partial_groups: tuple[GroupSize, ...] = ()
    shuffle_by: tuple[str, ...] = ()
    shuffle_skew: KeyClasses = ()


@dataclass(frozen=True, slots=True)
class SelectClauses:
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
        """Return whether any clause is present."""
        return self != NO_CLAUSES


NO_CLAUSES = SelectClauses()


def charge_select(rows: Rows, outputs: Iterable[Expr], clauses: SelectClauses = NO_CLAUSES) -> Rows:
    """Return the rows with the work that a SELECT of ``outputs`` does for each of them."""
    count = rows.build_row_count()
    placed = [rows.place(output) for output in outputs]
    operators = build_expression_operators(placed, count)
    if clauses.group or clauses.distinct:
        first_key = clauses.group[0] if clauses.group else None
        grouping_count = len(first_key.expressions) if isinstance(first_key, exp.GroupingSets) else 1
        operators.append(Operator("hash_probe", count, grouping_count))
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
    if clauses.order:
        operators.append(Operator("compare", count, limit=clauses.limit and clauses.limit + (clauses.offset or 0)))
    return rows.with_operators(*operators)


class StageWriter:
    """Generates the stages of one query, collecting them in `drafts` in dependency order."""

    def __init__(self) -> None:
        self.drafts: list[Draft] = []
        self._subquery_count = 0

    def build_select(self, rows: Rows, outputs: dict[Expr, str], clauses: SelectClauses = NO_CLAUSES) -> exp.Select:
        """Build the SELECT that reads ``outputs`` from the rows and applies ``clauses``."""
        columns = [build_alias(rows.place(expression), name) for expression, name in outputs.items()]
        select = rows.select(columns or [build_alias(exp.Literal.number(1), "one")])
        if clauses.group:
            select.set("group", exp.Group(expressions=[rows.place(key) for key in clauses.group]))
        if clauses.distinct:
            select.set("distinct", exp.Distinct())
        if clauses.order:
            select.set("order", exp.Order(expressions=[rows.place(key) for key in clauses.order]))
        if clauses.limit is not None:
            select.set("limit", exp.Limit(expression=exp.Literal.number(clauses.limit)))
        if clauses.offset:
            select.set("offset", exp.Offset(expression=exp.Literal.number(clauses.offset)))
        return select

    def nest(self, rows: Rows, expressions: Iterable[Expr], clauses: SelectClauses = NO_CLAUSES) -> Rows:
        """Wrap the rows in a subquery that selects ``expressions``, within the same stage."""
        outputs = _name_columns(expressions)
        select = self.build_select(rows, outputs, clauses)
        nested_rows = self.wrap_subquery(select, outputs, rows.inputs, SINGLE, rows.count)
        # The rows stay on their instances, so they keep their distribution, under the new column names.
        new_place_by_old = {rows.place(expression): nested_rows.places[expression] for expression in outputs}
        spread = rows.spread.rename_keys(new_place_by_old)
        operators = charge_select(rows, outputs, clauses).operators
        return replace(nested_rows, spread=spread, statistics=rows.statistics, skew=rows.skew, operators=operators)

    def wrap_subquery(
        self,
        query: exp.Query,
        outputs: dict[Expr, str],
        inputs: tuple[TableInput | StageInput, ...],
        spread: Spread,
        count: float,
    ) -> Rows:
        """Give a finished query the next free alias, and return it as rows of the stage under construction."""
        self._subquery_count += 1
        alias = f"q{self._subquery_count}"
        subquery = exp.Subquery(this=query, alias=exp.TableAlias(this=build_identifier(alias)))
        return Rows(subquery, inputs, _build_places(outputs, alias), spread, count)

    def end_stage(
        self,
        rows: Rows,
        later: Iterable[Expr],
        *,
        by: Sequence[Expr] = (),
        exchange: Exchange = "shuffle",
        gather: bool = False,
        clauses: SelectClauses = NO_CLAUSES,
        count: float | None = None,
    ) -> Rows:
        """End the current stage, and return its output as the input rows of the next stage.

        - `rows`: the rows that the stage computes.
        - `later`: the expressions computed in later stages; the columns that they need are passed on.
        - `by`: the shuffle keys.
        - `exchange`: how rows reach the next stage: shuffled by the keys, broadcast, or one-to-one.
        - `gather`: whether all rows go to one instance of the next stage.
        - `clauses`: the stage's grouping, order or limit. With a grouping, `later` lists the output columns.
        - `count`: the estimated number of output rows, if it differs from the estimate in `rows`.
        """
        if not clauses and (reused_rows := self._reuse_output(rows, by, exchange, gather=gather)):
            return reused_rows
        passed_on = rows.find_needed(later) if clauses.group is None else later
        outputs = _name_columns([*by, *passed_on])
        output_count = rows.count if count is None else count
        key_skew = shuffle_skew(rows, by)
        output_rows = _estimate_output(charge_select(rows, outputs, clauses), by, clauses, output_count)

        draft = self.add_draft(self.build_select(output_rows, outputs, clauses), output_rows, outputs, output_count)
        draft.shuffle_by = tuple(outputs[key] for key in by)
        draft.shuffle_skew = key_skew
        if clauses:
            # Each instance aggregates or limits its own rows first, so that a frequent key is sent like any other.
            draft.shuffle_skew = aggregate_classes(key_skew, rows.count)
            if clauses.limit is None:
                draft.partial_groups = group_sizes(rows, by)
            else:
                draft.partial_groups = (GroupSize(group_count=max(1.0, output_count), row_count=rows.count),)

        next_places = _build_places(outputs, draft.name)
        if exchange == "one-to-one":
            new_place_by_old = {rows.place(expression): place for expression, place in next_places.items()}
            next_spread = rows.spread.rename_keys(new_place_by_old)
            next_skew = output_rows.skew
        else:
            next_spread = SINGLE if gather else Spread(keys=tuple(frozenset([next_places[key]]) for key in by))
            next_skew = draft.shuffle_skew
        return Rows(
            relation=exp.Table(this=build_identifier(draft.name)),
            inputs=(StageInput(draft.name, draft.name, exchange),),
            places=next_places,
            spread=next_spread,
            count=draft.count,
            statistics=derive_statistics(outputs, output_rows.statistics),
            skew=next_skew,
        )

    def add_draft(self, query: exp.Query, rows: Rows, outputs: dict[Expr, str], count: float) -> Draft:
        """Append and return a draft stage whose SQL is ``query``.

        The planner calls this directly only for the last stage, whose output goes to no other stage.
        """
        statistics_by_expression = derive_statistics(outputs, rows.statistics)
        draft = Draft(
            name=f"s{len(self.drafts) + 1}",
            query=query,
            inputs=rows.inputs,
            needs_single_instance=rows.source == "single",
            count=max(count, 1.0),
            statistics={outputs[expression]: known for expression, known in statistics_by_expression.items()},
            output_skew=rows.skew,
            operators=rows.operators,
        )
        self.drafts.append(draft)
        return draft

    def _reuse_output(self, rows: Rows, by: Sequence[Expr], exchange: Exchange, *, gather: bool) -> Rows | None:
        """Avoid a stage that would only pass on an earlier stage's output: return rows that read that output directly.

        Returns None if the current stage does any work, or if the earlier stage cannot shuffle by the keys ``by``.
        """
        stage_input = rows.inputs[0] if rows.is_plain and isinstance(rows.relation, exp.Table) else None
        if not isinstance(stage_input, StageInput) or rows.operators:
            return None
        if exchange == "one-to-one":
            return rows
        producer = next(draft for draft in self.drafts if draft.name == stage_input.stage)
        key_columns = [place for key in by if isinstance(place := rows.places.get(key), exp.Column)]
        key_names = tuple(key_column.name for key_column in key_columns)
        has_computed_key = len(key_columns) < len(by)
        is_shuffled_differently = bool(by) and producer.shuffle_by not in ((), key_names)
        if has_computed_key or is_shuffled_differently:
            return None
        if key_names and not producer.shuffle_by:
            producer.shuffle_by = key_names
            producer.shuffle_skew = shuffle_skew(rows, by)
        spread = SINGLE if gather else Spread(keys=tuple(frozenset([key_column]) for key_column in key_columns))
        skew = producer.shuffle_skew if by else ()
        return replace(rows, inputs=(replace(stage_input, exchange=exchange),), spread=spread, skew=skew)


def _estimate_output(rows: Rows, keys: Sequence[Expr], clauses: SelectClauses, output_count: float) -> Rows:
    """Return the rows with their statistics and skew after ``clauses``, and with the work of storing the groups."""
    if not clauses:
        return rows
    statistics = estimate_group_statistics(rows, keys)
    skew = aggregate_classes(rows.skew, rows.count, output_count)
    output_rows = replace(rows, statistics=statistics, skew=skew)
    if clauses.group or clauses.distinct:
        return output_rows.with_operators(Operator("hash_insert", RowCount(output_count, skew)))
    return output_rows


def _build_places(outputs: dict[Expr, str], alias: str) -> dict[Expr, Expr]:
    """Return the place of each output for a reader of the subquery or stage ``alias``: the column `alias.name`."""
    return {expression: build_column(name, alias) for expression, name in outputs.items()}


def _name_columns(expressions: Iterable[Expr]) -> dict[Expr, str]:
    """Assign each expression a unique output column name: its own name or node kind, numbered on a collision."""
    outputs: dict[Expr, str] = {}
    taken_names: set[str] = set()
    for expression in dict.fromkeys(expressions):
        base_name = expression.name if isinstance(expression, exp.Column) else expression.key
        name = base_name
        number = 1
        while name in taken_names:
            number += 1
            name = f"{base_name}_{number}"
        taken_names.add(name)
        outputs[expression] = name
    return outputs
