"""Splits a bound query into stages.

The query's text stays unchanged wherever related rows are already on the same instance; rows move only where they are
not. So the engine itself computes each join, grouping, window or correlated subquery, over a part of the data for which
the result is correct:

- A filter on one table runs where the table is read, and only on partitions that can hold matching rows.
- A join broadcasts a small or hinted side; otherwise both sides are shuffled by the keys.
- A correlated subquery runs as a join of the outer rows with the subquery's rows, on the correlation keys. So does IN.
- A grouping computes partial aggregates before the shuffle, if the functions allow it.
- DISTINCT and set operations shuffle by all columns; windows shuffle by their PARTITION BY.
- DISTRIBUTE BY and CLUSTER BY shuffle by their keys; with SORT BY each instance sorts its own rows.
- ORDER BY with LIMIT takes each instance's top rows, then selects the overall top rows on one instance.

Anything else is computed on one instance, which receives all rows of the tables.
"""

from dataclasses import replace
from typing import TYPE_CHECKING

from sqlglot import exp

from feitian_sim.services.odps.sql.catalogue import ColumnStatistics
from feitian_sim.services.odps.sql.conditions import (
    get_type_family,
    has_query,
    list_equi_join_keys,
    list_table_aliases,
    split_conjuncts,
)
from feitian_sim.services.odps.sql.errors import build_error_at_node
from feitian_sim.services.odps.sql.estimates import (
    MATCHED_SHARE,
    NOTHING,
    OUTER_KEYS,
    UNKNOWN_ROWS,
    derive_statistics,
    derive_union_statistics,
    estimate_containment,
    estimate_match_share,
    estimate_width_bytes,
    find_null_rejecting,
    select_residual_conditions,
    with_width,
)
from feitian_sim.services.odps.sql.grouping import list_aggregates, plan_distinct, plan_group_by, plan_windows
from feitian_sim.services.odps.sql.joins import (
    ALL_PAIRS,
    Joiner,
    join_order,
    match_operators,
    pair_operators,
    select_aligned_pairs,
)
from feitian_sim.services.odps.sql.operators import Operator, RowCount
from feitian_sim.services.odps.sql.pushdown import prune_through_joins, simplify_outer_joins
from feitian_sim.services.odps.sql.rows import SINGLE, UNKNOWN, PartitionScan, Rows, build_column, build_identifier
from feitian_sim.services.odps.sql.skew import aggregate_classes, normalize
from feitian_sim.services.odps.sql.stage_writer import SelectClauses, StageWriter, charge_select
from feitian_sim.services.odps.sql.stages import StageInput, TableInput

if TYPE_CHECKING:
    from collections.abc import Sequence

    from sqlglot.expressions import Expr

    from feitian_sim.services.odps.sql.catalogue import Catalogue
    from feitian_sim.services.odps.sql.stage_writer import Draft

    Inputs = tuple[TableInput | StageInput, ...]


#: The parts of a SELECT that are cut. With any other part it is computed on one instance.
PARTS = frozenset(
    (
        "expressions",
        "from_",
        "joins",
        "where",
        "group",
        "having",
        "qualify",
        "order",
        "limit",
        "offset",
        "distinct",
        "with_",
    )
)


class Unplanned(Exception):
    """Raised for a query form that cannot be split into stages and must run on a single task instance."""


def cut_into_drafts(
    query: exp.Query, catalogue: Catalogue, broadcast_bytes: float, *, gathered: bool = False
) -> list[Draft]:
    """Split a query into preliminary stages, in dependency order; the last stage produces the result.

    `gathered`: send all rows to one task instance, which computes the whole query.
    """
    hinted = frozenset(alias for select in query.find_all(exp.Select) for alias in select.meta.get("mapjoin", ()))
    cutter = _Cutter(catalogue, broadcast_bytes, hinted)
    try:
        if gathered:
            raise Unplanned
        cutter.answer(query)
    except Unplanned:
        cutter = _Cutter(catalogue, broadcast_bytes, hinted)
        cutter.gather(query)
    return _drop_unused(cutter.writer.drafts)


class _Cutter:
    def __init__(self, catalogue: Catalogue, broadcast_bytes: float, hinted: frozenset[str]) -> None:
        self.writer = StageWriter()
        self._catalogue = catalogue
        self._joiner = Joiner(self.writer, broadcast_bytes, hinted)
        self._common: dict[str, Rows] = {}  # common table expressions by name

    # ---- whole queries

    def answer(self, query: exp.Query) -> None:
        """Plan the stages of a top-level query; the last stage produces its result."""
        outputs: dict[Expr, str] = {build_column(name): name for name in query.named_selects}
        rows, clauses = self._plan_body(query)
        if (clauses.order and not query.meta.get("sort_locally")) or clauses.limit is not None:
            rows = self._gather_first_rows(rows, clauses, list(outputs))
        rows = charge_select(rows, outputs, clauses)
        self.writer.add_draft(
            self.writer.build_select(rows, outputs, clauses), rows, outputs, min(rows.count, clauses.limit or rows.count)
        )

    def gather(self, query: exp.Query) -> None:
        """Plan stages that scan the tables, and a final stage that runs the whole query on a single worker."""
        whole, inputs = self._rewrite_undivided(query, single=True)
        self.writer.add_draft(
            whole, Rows(None, inputs, {}, SINGLE, UNKNOWN_ROWS, operators=_list_undivided_work(inputs)), {}, UNKNOWN_ROWS
        )

    def query(self, query: exp.Query) -> Rows:
        """Plan an inner query and return its rows, named by its unqualified output columns."""
        before, written = dict(self._common), len(self.writer.drafts)
        outputs: dict[Expr, str] = {build_column(name): name for name in query.named_selects}
        try:
            rows, clauses = self._plan_body(query)
        except Unplanned:
            self._common = before
            del self.writer.drafts[written:]
            whole, inputs = self._rewrite_undivided(query, single=True)
            return self.writer.wrap_subquery(whole, outputs, inputs, SINGLE, UNKNOWN_ROWS).with_operators(
                *_list_undivided_work(inputs)
            )
        if clauses.limit is not None:
            rows = self.writer.nest(self._gather_first_rows(rows, clauses, list(outputs)), outputs, clauses)
            rows = replace(rows, count=min(rows.count, clauses.limit))
        elif clauses.order and query.meta.get("sort_locally"):
            rows = self.writer.nest(rows, outputs, clauses)
        elif clauses.order and query.meta.get("is_inserted"):
            rows = self.writer.nest(self._gather_first_rows(rows, clauses, list(outputs)), outputs, clauses)
        self._common = before
        return replace(rows, places={output: rows.places[output] for output in outputs})

    def _gather_first_rows(self, rows: Rows, clauses: SelectClauses, outputs: list[Expr]) -> Rows:
        """Gather the rows on one task instance; with a LIMIT, each sender passes on only its top rows."""
        if rows.spread.single:
            return rows
        later = [*outputs, *clauses.order]
        if clauses.limit is None:
            return self.writer.end_stage(rows, later, gather=True)
        first = replace(clauses, limit=clauses.limit + (clauses.offset or 0), offset=None)
        return self.writer.end_stage(rows, later, gather=True, clauses=first, count=min(rows.count, first.limit or 0))

    def _plan_body(self, query: exp.Query) -> tuple[Rows, SelectClauses]:
        """Plan a query up to its ORDER BY and LIMIT; return the rows, and those two clauses as ``SelectClauses``."""
        if with_ := query.args.get("with_"):
            self._plan_common(query, with_)
        order = tuple(query.args["order"].expressions) if query.args.get("order") else ()
        clauses = SelectClauses(
            order=order, limit=_read_clause_number(query, "limit"), offset=_read_clause_number(query, "offset")
        )
        if isinstance(query, exp.Select):
            return self._select(query, order), clauses
        if isinstance(query, exp.SetOperation):
            return self._set_operation(query), clauses
        if isinstance(query, exp.Subquery):
            return self.query(query.this), clauses
        raise Unplanned

    def _plan_common(self, query: exp.Query, with_: exp.With) -> None:
        """Plan each common table expression; one that is used several times is computed once."""
        for common in with_.expressions:
            uses = sum(table.name == common.alias for table in query.find_all(exp.Table))
            uses -= sum(table.name == common.alias for table in common.find_all(exp.Table))  # a table of that name
            if uses:
                rows = self.query(common.this)
                if uses > 1:
                    rows = self.writer.end_stage(rows, list(rows.places), exchange="one-to-one")
                self._common[common.alias] = rows

    def _rewrite_undivided(self, query: exp.Query, *, single: bool) -> tuple[exp.Query, Inputs]:
        """Rewrite a query to run undivided over all rows of its tables; return the query and its inputs.

        The rows are gathered on one task instance if ``single``, and otherwise broadcast to every task instance.
        """
        query = query.copy()
        defined = {common.alias for common in query.find_all(exp.CTE)}
        inputs: list[TableInput | StageInput] = []
        for table in list(query.find_all(exp.Table)):
            if table.name in defined:
                continue
            if any(value and part not in ("this", "alias", "joins") for part, value in table.args.items()):
                raise build_error_at_node(f"{table.name} cannot be read in this way", table)
            alias = table.alias_or_name
            used: list[Expr] = list(dict.fromkeys(c for c in query.find_all(exp.Column) if c.table == alias))
            common = self._common.get(table.name)
            rows = self._qualify_columns(common, alias) if common else self._plan_scan(table.name, alias)
            rows = self.writer.end_stage(rows, used, exchange="shuffle" if single else "broadcast", gather=single)
            read = self.writer.build_select(rows, {c: c.name for c in used})
            made = exp.Subquery(this=read, alias=exp.TableAlias(this=build_identifier(alias)))
            made.set("joins", table.args.get("joins"))
            table.replace(made)
            inputs += rows.inputs
        return query, tuple(inputs)

    # ---- one SELECT

    def _select(self, select: exp.Select, order: Sequence[Expr]) -> Rows:
        if any(value and part not in PARTS for part, value in select.args.items()):
            raise Unplanned
        outputs: dict[Expr, Expr] = {
            build_column(s.alias_or_name): _strip_parentheses(s.unalias()) for s in select.selects
        }
        keys = select.args["group"].expressions if select.args.get("group") else []
        having, qualify = (split_conjuncts(_get_condition(select, part)) for part in ("having", "qualify"))
        distribute = [_strip_parentheses(key) for key in select.meta.get("distribute", ())]
        upper = [*outputs.values(), *order, *having, *qualify, *distribute]
        rows = self._from(select, [*keys, *upper])
        aggregates = list_aggregates(upper)
        windows = [w for e in upper for w in e.find_all(exp.Window)]
        if any(has_query(e) for e in (*keys, *aggregates, *windows, *order, *distribute)):
            raise Unplanned
        if aggregates or keys:
            rows = plan_group_by(self.writer, rows, keys, aggregates)
        rows = self._apply_filters(rows, having, upper)
        rows = plan_windows(self.writer, rows, upper)
        rows = self._apply_filters(rows, qualify, upper)
        stay = False
        for name, output in outputs.items():
            rows, outputs[name] = self._plan_subqueries(rows, output, [*outputs.values(), *order, *distribute], stay=stay)
            stay = stay or has_query(output)
        derived = derive_statistics(outputs.values(), rows.statistics)
        known = {name: derived[output] for name, output in outputs.items() if output in derived}
        places = {name: rows.place(output) for name, output in outputs.items()}
        rows = replace(rows, places=rows.places | places, statistics=rows.statistics | known)
        if select.args.get("distinct"):
            rows = plan_distinct(self.writer, rows, list(outputs))
            # Its ORDER BY may refer to a result column by the expression that defines it.
            rows = replace(rows, places={output: rows.places[name] for name, output in outputs.items()} | rows.places)
        if distribute and not rows.is_constant:
            rows = self.writer.end_stage(rows, [*outputs, *order], by=distribute)
        return rows

    def _apply_filters(self, rows: Rows, conditions: Sequence[Expr], later: Sequence[Expr]) -> Rows:
        """Apply filter conditions to the rows, planning any subqueries that they contain."""
        for number, condition in enumerate(conditions):
            rows, ready = self._plan_subqueries(rows, condition, [*conditions[number:], *later], is_filter=True)
            rows = rows.add_filters([ready])
        return rows

    # ---- FROM and WHERE

    def _from(self, select: exp.Select, later: Sequence[Expr]) -> Rows:
        """Plan a SELECT's FROM, JOIN and WHERE clauses, and return the resulting rows."""
        where = split_conjuncts(_get_condition(select, "where"))
        start = select.args.get("from_")
        if start is None:
            return self._apply_filters(Rows(None, (), {}, SINGLE, 1), where, later)
        joins = [j for j in select.args.get("joins") or [] if not isinstance(j.this, exp.Lateral)]
        views = [j for j in select.args.get("joins") or [] if isinstance(j.this, exp.Lateral)]
        items = {item.alias_or_name: item for item in (start.this, *(join.this for join in joins))}
        kinds = simplify_outer_joins({join.this.alias_or_name: _classify_join(join) for join in joins}, where)
        ons = {join.this.alias_or_name: split_conjuncts(join.args.get("on")) for join in joins}
        if any(has_query(condition) for on in ons.values() for condition in on):
            raise Unplanned
        missing = _can_be_missing(list(items), kinds)
        early = [
            c for c in where if not has_query(c) and all(t in items and t not in missing for t in list_table_aliases(c))
        ]
        late = [c for c in where if c not in early]
        if reordered := set(kinds.values()) <= {"INNER"}:
            early += [condition for on in ons.values() for condition in on]
            ons = {}
        everything = [*later, *late, *early, *(c for on in ons.values() for c in on), *views]
        filters = [c for c in early if len(list_table_aliases(c)) == 1]
        sources = {}
        for alias, item in items.items():
            own = [c for c in early if list_table_aliases(c) == (alias,)]
            early = [c for c in early if c not in own]
            sources[alias] = self._plan_source(item, alias, own, everything)
            required = ons.get(alias, []) if kinds.get(alias) in ("INNER", "LEFT") else []
            sources[alias] = prune_through_joins(sources[alias], [*early, *required], filters)
        order = join_order(sources, early, self._joiner.hinted) if reordered else list(items)
        rows = sources[order[0]]
        for number, alias in enumerate(order[1:], 2):
            ready = [c for c in early if all(t in order[:number] for t in list_table_aliases(c))]
            early = [c for c in early if c not in ready]
            still = [*later, *late, *early, *views, *(c for other in order[number:] for c in ons.get(other, []))]
            on, kind = ons.get(alias, []), kinds.get(alias, "INNER")
            if kind == "INNER":
                on, ready = [*on, *ready], []
            rows = self._joiner.plan_join(rows, sources[alias], kind, on, [*still, *ready])
            rows = rows.add_filters(ready)
        rows = rows.add_filters(early)
        for number, view in enumerate(views, 1):
            rows = self._apply_lateral_view(rows, view, [*later, *late, *views[number:]])
        return self._apply_filters(rows, late, later)

    def _apply_lateral_view(self, rows: Rows, view: exp.Join, later: Sequence[Expr]) -> Rows:
        """Apply a LATERAL VIEW, which repeats each row once for every element of its list."""
        names = [build_column(c.name, view.this.alias) for c in view.this.args["alias"].columns]
        join = rows.place(view)
        assert isinstance(join, exp.Join)
        rows = charge_select(rows, [view])
        rows = replace(rows, joins=(*rows.joins, join), places=rows.places | {name: name for name in names})
        rows = rows.with_operators(Operator("pair", rows.build_row_count()))
        return self.writer.nest(rows, rows.find_needed(later))

    def _plan_source(self, item: Expr, alias: str, conditions: list[Expr], later: Sequence[Expr]) -> Rows:
        """Plan one relation of a FROM clause, and apply the conditions that involve only that relation."""
        if any(value and part not in ("this", "alias", "expressions") for part, value in item.args.items()):
            raise Unplanned
        if isinstance(item, exp.Table) and item.name in self._common:
            rows = self._qualify_columns(self._common[item.name], alias)
        elif isinstance(item, exp.Table):
            rows = self._plan_scan(item.name, alias)
        elif isinstance(item, exp.Subquery) and isinstance(item.this, exp.Query):
            rows = self._qualify_columns(self.query(item.this), alias)
        elif isinstance(item, exp.Values):
            names = [build_column(c.name, alias) for c in item.args["alias"].columns]
            rows = Rows(item, (), {name: name for name in names}, SINGLE, len(item.expressions))
        else:
            raise Unplanned
        return self._apply_filters(rows, conditions, later)

    def _plan_scan(self, name: str, alias: str) -> Rows:
        """Plan the scan of a whole table. Filters prune its partitions later."""
        schema = self._catalogue.find_schema(name)
        assert schema is not None
        known = self._catalogue.find_statistics(name)
        count: float = known.rows if known else UNKNOWN_ROWS
        partitions = None
        scan = None
        if schema.partitioned_by:
            partitions = self._catalogue.list_partitions(name)
            weights = known.partition_rows if known and known.partition_rows else [1] * len(partitions)
            scan = PartitionScan(schema.partitioned_by, dict(zip(partitions, weights, strict=True)))
        figures = known.columns if known else {}
        statistics: dict[Expr, ColumnStatistics] = {
            build_column(c.name, alias): with_width(figures.get(c.name, NOTHING), estimate_width_bytes(c.type))
            for c in schema.all_columns
        }
        table = exp.Table(this=build_identifier(alias))
        return Rows(
            relation=table,
            inputs=(TableInput(alias, name, (), partitions),),
            places={n: n for n in statistics},
            spread=UNKNOWN,
            count=count,
            statistics=statistics,
            scan=scan,
        )

    def _qualify_columns(self, rows: Rows, alias: str) -> Rows:
        """Qualify the columns of an inner query's rows with ``alias``, making them a relation of the outer query."""
        names: dict[Expr, Expr] = {build_column(name.name, alias): name for name in rows.places}
        places = {new: rows.places[old] for new, old in names.items()}
        is_input = rows.is_plain and isinstance(rows.relation, exp.Table) and len(rows.inputs) == 1 and not rows.operators
        if is_input and isinstance(rows.inputs[0], StageInput):
            # A stage that is read several times has a name for each use.
            moved: dict[Expr, Expr] = {place: build_column(place.name, alias) for place in places.values()}
            places = {new: moved[place] for new, place in places.items()}
            rows = replace(
                rows,
                relation=exp.Table(this=build_identifier(alias)),
                inputs=(replace(rows.inputs[0], name=alias),),
                spread=rows.spread.rename_keys(moved),
            )
        statistics = {new: rows.statistics[old] for new, old in names.items() if old in rows.statistics}
        return replace(rows, places=places, statistics=statistics)

    # ---- subqueries in expressions

    def _plan_subqueries(
        self, rows: Rows, expression: Expr, later: Sequence[Expr], *, stay: bool = False, is_filter: bool = False
    ) -> tuple[Rows, Expr]:
        """Plan the subqueries in an expression as extra inputs of the current stage.

        Return the rows with these inputs added, and the expression rewritten to read them. `stay`: the rows must not be
        shuffled, because an earlier subquery already reads inputs in this stage. `is_filter`: NULL counts as false.
        """
        if not has_query(expression):
            return rows, expression
        root = exp.Paren(this=expression.copy())
        for query in _list_outermost_subqueries(root):
            inside = _collect_aliases(query)
            if all(c.table in inside for c in query.find_all(exp.Column) if c.table):
                may_shuffle = is_filter and not stay and _find_membership_test(query) is root.this
                rows, new = self._plan_uncorrelated(rows, query, later, may_shuffle=may_shuffle)
            else:
                rows, new = self._plan_correlated(rows, query, inside, later, stay=stay)
            query.replace(new)
            stay = True
        return rows, root.this

    def _plan_uncorrelated(
        self, rows: Rows, query: exp.Query, later: Sequence[Expr], *, may_shuffle: bool
    ) -> tuple[Rows, Expr]:
        """Plan a subquery that uses no outer column. It is broadcast, unless it is the large side of a semi join."""
        inner = self.query(query)
        names = list(inner.places)
        test = _find_membership_test(query)
        pairs = [(test.this, names[0])] if test is not None and not has_query(test.this) else []
        has_key = (
            bool(pairs)
            and get_type_family(pairs[0][0]) is not None
            and get_type_family(pairs[0][0]) == get_type_family(query.selects[0])
        )
        forced_by = "" if may_shuffle and has_key else "as this IN or NOT IN needs all of its rows"
        strategy = self._joiner.choose(inner, names, forced_by=forced_by)
        if not strategy.broadcasts:
            rows, _ = self._joiner.spread_by(rows, pairs, later)
            inner = self.writer.end_stage(inner, names, by=names)
        elif not inner.is_constant:
            inner = self.writer.end_stage(inner, names, exchange="broadcast")
        new = self.writer.build_select(inner, {build_column(name): name for name in query.named_selects})
        if pairs:
            new.meta[MATCHED_SHARE] = estimate_containment(rows, inner, pairs)
            rows = rows.with_operators(*match_operators(rows, inner, strategy))
        return replace(rows, inputs=(*rows.inputs, *inner.inputs)), new

    def _plan_correlated(
        self, rows: Rows, query: exp.Query, inside: set[str], later: Sequence[Expr], *, stay: bool
    ) -> tuple[Rows, Expr]:
        """Plan a correlated subquery: its rows are shuffled by key to meet the outer rows, or broadcast."""
        written = len(self.writer.drafts)
        try:
            return self._plan_as_join(rows, query, inside, later, stay=stay)
        except Unplanned:
            del self.writer.drafts[written:]
            new, inputs = self._rewrite_undivided(query, single=False)
            return replace(rows, inputs=(*rows.inputs, *inputs)).with_operators(*_list_undivided_work(inputs)), new

    def _plan_as_join(
        self, rows: Rows, query: exp.Query, inside: set[str], later: Sequence[Expr], *, stay: bool
    ) -> tuple[Rows, Expr]:
        """Plan a correlated subquery like a join of the outer rows with the subquery's uncorrelated part.

        That part is the subquery's FROM, with the conditions that use no outer column.
        """
        if not isinstance(query, exp.Select) or query.args.get("with_") or not query.args.get("from_"):
            raise Unplanned
        where = split_conjuncts(_get_condition(query, "where"))
        tied = [c for c in where if any(table not in inside for table in list_table_aliases(c))]
        rest = [query.args[part] for part in ("group", "having", "order", "qualify") if query.args.get(part)]
        upper = [*tied, *query.selects, *rest]
        origin = [query.args["from_"], *(query.args.get("joins") or [])]
        if any(has_query(e) for e in upper) or any(t not in inside for e in origin for t in list_table_aliases(e)):
            raise Unplanned
        free = exp.Select(from_=origin[0].copy(), joins=[join.copy() for join in origin[1:]])
        if own := [c.copy() for c in where if c not in tied]:
            free.set("where", exp.Where(this=exp.and_(*own)))
        inner = self._from(free, upper)
        pairs = list_equi_join_keys(tied, rows.tables, inner.tables)
        share = estimate_match_share(rows, inner, pairs, tied)
        outer_keys = [key.copy() for key, _ in find_null_rejecting(pairs, tied)]
        forced_by = "" if pairs else ALL_PAIRS
        if pairs and stay and not select_aligned_pairs(rows, pairs):
            forced_by = "as an earlier subquery has fixed the distribution of the rows"
        strategy = self._joiner.choose(inner, upper, forced_by=forced_by)
        if not strategy.broadcasts:
            rows, pairs = self._joiner.spread_by(rows, pairs, later)
            inner = self.writer.end_stage(inner, upper, by=[two for _, two in pairs])
        elif not inner.is_constant:
            inner = self.writer.end_stage(inner, upper, exchange="broadcast")
        rows = rows.with_operators(*match_operators(rows, inner, strategy))
        # With equalities alone, one result for each key serves all outer rows.
        if select_residual_conditions(rows, inner, tied):
            rows = rows.with_operators(*pair_operators(rows, inner, tied))
        if not inner.is_plain:
            inner = self.writer.nest(inner, inner.find_needed(upper))
        assert inner.relation is not None
        new = query.copy()
        new.set("joins", None)
        new.set("where", exp.Where(this=exp.and_(*tied)) if tied else None)
        new.set("from_", None)
        placed = inner.place(new)
        placed.meta[MATCHED_SHARE] = share
        placed.meta[OUTER_KEYS] = outer_keys
        placed.set("from_", exp.From(this=inner.relation.copy()))
        return replace(rows, inputs=(*rows.inputs, *inner.inputs)), placed

    # ---- UNION, INTERSECT, EXCEPT

    def _set_operation(self, query: exp.SetOperation) -> Rows:
        sides = [self.query(query.left), self.query(query.right)]
        names: list[list[Expr]] = [[build_column(n) for n in side.named_selects] for side in (query.left, query.right)]
        is_union, is_distinct = isinstance(query, exp.Union), bool(query.args.get("distinct"))
        spread = UNKNOWN
        if all(rows.spread.single for rows in sides):
            spread = SINGLE
        elif is_union and sides[0].source == sides[1].source in ("table", "shuffle"):
            pass  # every row is on one instance, no matter on which
        elif is_union or _same_kinds(query):
            sides = [self.writer.end_stage(rows, [], by=by) for rows, by in zip(sides, names, strict=True)]
        else:
            sides = [self.writer.end_stage(rows, by, gather=True) for rows, by in zip(sides, names, strict=True)]
            spread = SINGLE
        outputs: dict[Expr, str] = {name: name.name for name in names[0]}
        left, right = (
            self.writer.build_select(rows, dict(zip(by, outputs.values(), strict=True)))
            for rows, by in zip(sides, names, strict=True)
        )
        together = type(query)(this=left, expression=right, distinct=is_distinct and not is_union)
        inputs = (*sides[0].inputs, *(i for i in sides[1].inputs if i not in sides[0].inputs))
        count = sides[0].count + sides[1].count if is_union else sides[0].count
        rows = self.writer.wrap_subquery(together, outputs, inputs, spread, count)
        for side, columns in zip(sides, names, strict=True):
            rows = rows.with_operators(*charge_select(side, columns).operators)
            if not is_union:
                rows = rows.with_operators(Operator("compare", side.build_row_count()))
        if is_union:
            statistics = derive_union_statistics(sides, names)
            skew = normalize([replace(entry, share=entry.share * side.count) for side in sides for entry in side.skew])
            rows = replace(rows, statistics=statistics, skew=skew if all(side.skew for side in sides) else ())
        else:
            rows = replace(rows, statistics=sides[0].statistics, skew=aggregate_classes(sides[0].skew, count))
        return plan_distinct(self.writer, rows, list(outputs)) if is_union and is_distinct else rows


def _list_undivided_work(inputs: Inputs) -> tuple[Operator, ...]:
    """Return the work of a query that is not split into stages. Its operators are unknown: it sorts each input."""
    decision = "a query of this form is not split into stages, and pays only for sorting its inputs"
    # The rows of an input are filled in when the instances are chosen.
    counts = [RowCount(0, is_replicated=True, relation=source.name) for source in inputs]
    return tuple(Operator("compare", count, decision=decision) for count in counts)


def _drop_unused(drafts: list[Draft]) -> list[Draft]:
    """Return the draft stages that the last stage depends on, including the last stage itself."""
    needed = {drafts[-1].name}
    for draft in reversed(drafts):
        if draft.name in needed:
            needed.update(i.stage for i in draft.inputs if isinstance(i, StageInput))
    return [draft for draft in drafts if draft.name in needed]


def _get_condition(select: exp.Select, part: str) -> Expr | None:
    clause = select.args.get(part)
    return clause.this if clause else None


def _read_clause_number(query: exp.Query, part: str) -> int | None:
    clause = query.args.get(part)
    return int(clause.expression.name) if clause else None


def _classify_join(join: exp.Join) -> str:
    if join.method or join.kind in ("SEMI", "ANTI"):
        raise Unplanned
    return join.side or "INNER"


def _can_be_missing(aliases: list[str], kinds: dict[str, str]) -> set[str]:
    """The relations whose columns an outer join can fill with NULL."""
    missing: set[str] = set()
    for number, alias in enumerate(aliases):
        kind = kinds.get(alias)
        if kind in ("LEFT", "FULL"):
            missing.add(alias)
        if kind in ("RIGHT", "FULL"):
            missing.update(aliases[:number])
    return missing


def _collect_aliases(query: exp.Query) -> set[str]:
    """The aliases of the relations in a query, at any depth."""
    return {node.alias_or_name for node in query.find_all(exp.Table, exp.Subquery, exp.Lateral, exp.Values)}


def _list_outermost_subqueries(expression: Expr) -> list[exp.Query]:
    """The outermost subqueries, without the parentheses around them."""
    subqueries: list[exp.Query] = []
    stack = [expression]
    while stack:
        for child in reversed(list(stack.pop().iter_expressions())):
            if isinstance(child, exp.Select | exp.SetOperation):
                subqueries.append(child)
            else:
                stack.append(child)
    return subqueries


def _find_membership_test(query: exp.Query) -> exp.In | None:
    """Return the IN whose list is this subquery, if there is one."""
    node: Expr = query
    while isinstance(node.parent, exp.Subquery):
        node = node.parent
    return node.parent if isinstance(node.parent, exp.In) and node.arg_key == "query" else None


def _same_kinds(query: exp.SetOperation) -> bool:
    """Return whether both sides' columns have matching type families, so that equal rows hash equally."""
    pairs = zip(query.left.selects, query.right.selects, strict=True)
    return all(get_type_family(left) is not None and get_type_family(left) == get_type_family(two) for left, two in pairs)


def _strip_parentheses(expression: Expr) -> Expr:
    """The expression without parentheses around it."""
    return _strip_parentheses(expression.this) if isinstance(expression, exp.Paren) else expression
