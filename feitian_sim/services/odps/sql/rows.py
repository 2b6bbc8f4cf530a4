"""The planner's view of an unfinished stage's rows: its FROM, JOIN and WHERE so far.

In this module, a *name* is an expression of the user's query, such as `lineitem.l_orderkey` or `sum(lineitem.l_tax)`. Its
*place* is the equivalent expression in the current stage's SQL. Moving rows to another stage changes the places, while
the names stay the same.
"""

from dataclasses import dataclass, field, replace
from typing import TYPE_CHECKING

from sqlglot import exp

from feitian_sim.kernel import limits
from feitian_sim.services.odps.sql.catalogue import Column, ColumnStatistics, PartitionSpec
from feitian_sim.services.odps.sql.conditions import has_query
from feitian_sim.services.odps.sql.engine import filter_partitions
from feitian_sim.services.odps.sql.estimates import estimate_selectivity, narrow_statistics
from feitian_sim.services.odps.sql.operators import Operator, RowCount, build_expression_operators
from feitian_sim.services.odps.sql.stages import StageInput, TableInput

if TYPE_CHECKING:
    from collections.abc import Iterable

    from sqlglot.expressions import Expr

    from feitian_sim.services.odps.sql.skew import KeyClasses


@dataclass(frozen=True, slots=True)
class Spread:
    """How rows are distributed over the task instances of a stage.

    `keys`: the partitioning keys; rows that are equal in all keys are on the same instance. Each key is a set of stage
    expressions that have equal values. Without keys the distribution is unknown.
    """

    single: bool = False
    keys: tuple[frozenset[Expr], ...] = ()

    def keeps_together(self, places: Iterable[Expr]) -> bool:
        """Return whether rows that are equal in the expressions `places` are always on the same task instance."""
        known = list(places)
        return self.single or (bool(self.keys) and all(any(p in key for p in known) for key in self.keys))

    def rename_keys(self, places: dict[Expr, Expr]) -> Spread:
        """Return this distribution with its key expressions renamed by the old-to-new mapping `places`."""
        keys = tuple(frozenset(new for old, new in places.items() if old in key) for key in self.keys)
        return Spread(self.single, keys if all(keys) else ())


SINGLE = Spread(single=True)
UNKNOWN = Spread()


@dataclass(frozen=True, slots=True)
class PartitionScan:
    """The scan of a partitioned table: its partition columns, and the relative size of each partition that it reads."""

    columns: tuple[Column, ...]
    weights: dict[PartitionSpec, int]


@dataclass(frozen=True, slots=True)
class Rows:
    """The rows of an unfinished stage: a relation with its joins and filter conditions.

    `places` maps each expression of the user's query to its equivalent in this stage's SQL; `statistics` has the same
    keys. `count` is the estimated number of rows. `skew` is the distribution of the rows over the keys by which they were
    shuffled to this stage.
    """

    relation: Expr | None
    inputs: tuple[TableInput | StageInput, ...]
    places: dict[Expr, Expr]
    spread: Spread
    count: float
    statistics: dict[Expr, ColumnStatistics] = field(default_factory=dict)
    joins: tuple[exp.Join, ...] = ()
    conditions: tuple[Expr, ...] = ()
    skew: KeyClasses = ()
    #: The work that this stage has done to get these rows.
    operators: tuple[Operator, ...] = ()
    #: By alias: how often the joins of this stage have repeated each of its rows, all on one instance.
    fanout: dict[str, float] = field(default_factory=dict)
    #: Set while ``relation`` is a partitioned table, which is then the first input.
    scan: PartitionScan | None = None

    def build_row_count(self) -> RowCount:
        """Return how to estimate and to count these rows on an instance."""
        count = RowCount(self.count, self.skew, is_replicated=self.source == "single")
        if self.is_plain and isinstance(self.relation, exp.Table):
            return replace(count, relation=self.relation.name)
        return replace(count, build_query=self._build_count_query)

    def _build_count_query(self) -> exp.Select:
        """Build the query that counts these rows, and stops as soon as they exceed the limit."""
        rows = self.select([exp.Literal.number(1)]).limit(limits.QUERY_ROWS.maximum + 1)
        return exp.select(exp.Count(this=exp.Star())).from_(rows.subquery("counted"))

    def with_operators(self, *operators: Operator) -> Rows:
        """Return these rows with more work recorded."""
        return replace(self, operators=(*self.operators, *operators))

    def place(self, expression: Expr) -> Expr:
        """Translate an expression of the user's query into its equivalent in the current stage's SQL."""
        return substitute(expression, self.places)

    def find_needed(self, later: Iterable[Expr]) -> list[Expr]:
        """Return the expressions available in these rows that ``later`` uses, in order of first use."""
        found: dict[Expr, None] = {}
        stack = list(later)[::-1]
        while stack:
            node = stack.pop()
            if node in self.places:
                found.setdefault(node)
            else:
                stack.extend(reversed(list(node.iter_expressions())))
        return list(found)

    def add_filters(self, conditions: Iterable[Expr]) -> Rows:
        """Return these rows with the filter conditions added, and the row count and statistics re-estimated."""
        rows = self
        for condition in conditions:
            placed = rows.place(condition)
            statistics = narrow_statistics(condition, rows.statistics)
            if rows.prunes(condition):
                rows = replace(rows, statistics=statistics)._prune(placed)
            else:
                rows = rows.with_operators(*build_expression_operators([placed], rows.build_row_count()))
                rows = replace(
                    rows, count=rows.count * estimate_selectivity(condition, rows.statistics), statistics=statistics
                )
            rows = replace(rows, conditions=(*rows.conditions, placed))
        return rows

    def prunes(self, condition: Expr) -> bool:
        """Return whether the condition can be decided for whole partitions, before they are read."""
        if self.scan is None or self.joins:
            return False
        placed = self.place(condition)
        keys = {build_column(key.name, self.inputs[0].name) for key in self.scan.columns}
        return not has_query(placed) and set(placed.find_all(exp.Column)) <= keys

    def _prune(self, placed: Expr) -> Rows:
        table, *other_inputs = self.inputs
        assert self.scan is not None
        assert isinstance(table, TableInput)
        kept = filter_partitions(list(self.scan.weights), self.scan.columns, table.name, [placed])
        weights = {partition: self.scan.weights[partition] for partition in kept}
        share = sum(weights.values()) / max(1, sum(self.scan.weights.values()))
        statistics = dict(self.statistics)
        for position, key in enumerate(self.scan.columns):
            values = len({partition[position] for partition in kept})
            for name, known in self.statistics.items():
                if self.places.get(name) == build_column(key.name, table.name):
                    statistics[name] = replace(known, distinct=float(values), groups=known.groups if share == 1 else ())
        # Filters that were planned earlier never see the pruned rows either.
        operators = []
        for operator in self.operators:
            estimate = operator.rows.estimate * (1 if operator.rows.is_replicated else share)
            operators.append(replace(operator, rows=replace(operator.rows, estimate=estimate)))
        return replace(
            self,
            inputs=(replace(table, partitions=kept), *other_inputs),
            count=self.count * share,
            statistics=statistics,
            operators=tuple(operators),
            scan=replace(self.scan, weights=weights),
        )

    def select(self, columns: Iterable[Expr]) -> exp.Select:
        """Build a SELECT of ``columns`` from these rows. The columns must already be translated for this stage."""
        made = exp.Select(expressions=list(columns))
        if self.relation is not None:
            made.set("from_", exp.From(this=self.relation.copy()))
        if self.joins:
            made.set("joins", [join.copy() for join in self.joins])
        if self.conditions:
            made.set("where", exp.Where(this=exp.and_(*self.conditions)))
        return made

    @property
    def tables(self) -> set[str]:
        """The aliases of the query's relations whose columns are available in these rows."""
        return {name.table for name in self.places if isinstance(name, exp.Column)}

    @property
    def is_plain(self) -> bool:
        """Whether these rows are a single relation without joins or filter conditions."""
        return self.relation is not None and not self.joins and not self.conditions

    @property
    def is_constant(self) -> bool:
        """Whether the rows depend on no table or stage, so that every task instance can compute them locally."""
        return not self.inputs

    @property
    def source(self) -> str:
        """How the rows are split among task instances: "table", "shuffle", "one-to-one", or "single"."""
        if not self.spread.single:
            for item in self.inputs:
                if isinstance(item, TableInput):
                    return "table"
                if item.exchange != "broadcast":
                    return item.exchange
        return "single"


def substitute(expression: Expr, places: dict[Expr, Expr]) -> Expr:
    """Return a copy of the expression with each subexpression in ``places`` replaced by its mapped value."""
    if expression in places:
        return _place_of(expression, places)
    root = expression.copy()
    stack = [root]
    while stack:
        for child in list(stack.pop().iter_expressions()):
            if child in places:
                child.replace(_place_of(child, places))
            else:
                stack.append(child)
    return root


def _place_of(name: Expr, places: dict[Expr, Expr]) -> Expr:
    """Return a copy of ``places[name]``, with the type of ``name`` if it has no type of its own.

    sqlglot needs the type, because it shifts an index by one only for an ARRAY.
    """
    place = places[name].copy()
    if place.type is None:
        place.type = name.type
    return place


def build_column(name: str, table: str | None = None) -> exp.Column:
    """Build a column node. It is always quoted, so that references to the same column compare equal."""
    return exp.column(name, table=table, quoted=True)


def build_identifier(name: str) -> exp.Identifier:
    """Build a quoted identifier node."""
    return exp.Identifier(this=name, quoted=True)


def build_alias(expression: Expr, name: str) -> exp.Alias:
    """Build the alias node ``expression AS name``."""
    return exp.Alias(this=expression, alias=build_identifier(name))
