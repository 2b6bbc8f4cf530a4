"""Binding: resolves the names in a parsed query, and normalizes its syntax tree for the planner.

After binding, columns are qualified with their relation's alias, aliases are unique in the whole query, and `*` is
expanded. Types are annotated as far as sqlglot can infer them, and functions are translated for DuckDB. GROUP BY is a
plain list or explicit grouping sets. LIMIT has a unique result, because the output columns break ties.
"""

from itertools import chain, product
from math import prod
from typing import TYPE_CHECKING, Any

from sqlglot import exp
from sqlglot.errors import OptimizeError
from sqlglot.optimizer.annotate_types import annotate_types
from sqlglot.optimizer.qualify import qualify
from sqlglot.optimizer.scope import traverse_scope
from sqlglot.schema import MappingSchema

from feitian_sim.services.odps.sql.dialect import MaxCompute
from feitian_sim.services.odps.sql.errors import NO_TABLE, build_error_at_node, suggest_name
from feitian_sim.services.odps.sql.functions import RANDOM, rewrite_for_engine
from feitian_sim.services.odps.sql.rows import build_column

if TYPE_CHECKING:
    from feitian_sim.services.odps.sql.catalogue import Catalogue

#: Maximum number of grouping sets of one GROUP BY. Source: PostgreSQL.
MAX_GROUPING_SETS = 4096


def bind(query: exp.Query, catalogue: Catalogue) -> exp.Query:
    """The query with its names resolved.

    Raises:
        SqlError: a table or a column does not exist.
    """
    written, query = query, _wrap_distributed_sets(query.copy())
    for select in list(query.find_all(exp.Select)):
        _unify_distribution(select)
        _read_hints(select)
        if (group := select.args.get("group")) and group.find(exp.Tuple):
            group.set("expressions", [member for item in group.expressions for member in _list_members(item)])
        _write_out_semi_joins(select)
    schema = _build_schema(query, catalogue)
    _check_join_columns(query, schema)
    try:
        bound = qualify(
            query, schema=schema, dialect=MaxCompute, validate_qualify_columns=False, allow_partial_qualification=True
        )
        _check_columns(bound, schema)
    except OptimizeError as error:
        # sqlglot's messages end with the offending name or number.
        name = str(error).rpartition(" ")[2]
        nodes = (node for node in written.find_all(exp.Identifier, exp.Literal) if node.name.lower() == name)
        aliases = {relation.alias_or_name.lower() for relation in written.find_all(exp.Table, exp.Subquery)} - {name}
        raise build_error_at_node(f"{error}{suggest_name(name, aliases)}", next(nodes, None)) from None
    _make_aliases_unique(bound)
    for select in bound.find_all(exp.Select):
        _name_outputs(select)
        _order_windows(select)
    bound = annotate_types(bound, schema=schema, dialect=MaxCompute)
    for group in list(bound.find_all(exp.Group)):
        _write_out_sets(group)
    bound = rewrite_for_engine(bound)
    for limited in list(bound.find_all(exp.Query)):
        _break_ties(limited, root=limited is bound)
    for select in bound.find_all(exp.Select):
        # Row placement does not affect the answer: only the planner sees it.
        if distribute := select.args.get("distribute"):
            select.meta["distribute"] = tuple(key.this.copy() for key in distribute.pop().expressions)
        if select.meta.pop("distribute_evenly", False):
            select.meta["distribute"] = tuple(build_column(name) for name in select.named_selects)
    return bound


def _wrap_distributed_sets(query: exp.Query) -> exp.Query:
    """Move DISTRIBUTE BY, CLUSTER BY and SORT BY of a set operation to a SELECT around it."""
    for operation in list(query.find_all(exp.SetOperation)):
        if any(operation.args.get(part) for part in ("distribute", "cluster", "sort")):
            select = exp.select("*")
            operation.replace(select)
            for part in ("distribute", "cluster", "sort", "order", "limit", "offset", "with_"):
                select.set(part, operation.args.pop(part, None))
            select.from_(operation.subquery("_set", copy=False), copy=False)
            query = select if operation is query else query
    return query


def _read_hints(select: exp.Select) -> None:
    """Move the tables of MAPJOIN hints to the node's metadata."""
    hint = select.args.get("hint")
    if not hint:
        return
    known = [relation.alias_or_name.lower() for relation in select.find_all(exp.Table, exp.Subquery, exp.Values)]
    names = tuple(table.name.lower() for call in hint.expressions for table in call.expressions)
    for name in names:
        if name not in known:
            raise build_error_at_node(f"the hint names no table or alias {name}{suggest_name(name, known)}", select)
    select.meta["mapjoin"] = names
    select.set("hint", None)


def _unify_distribution(select: exp.Select) -> None:
    """Rewrite CLUSTER BY as DISTRIBUTE BY, and SORT BY as an ORDER BY local to each task instance.

    A random distribution key becomes a shuffle by all output columns. A random sort key is dropped.
    """
    sort = select.args.get("sort") or select.args.get("cluster")
    if sort and (keys := [key.copy() for key in sort.expressions if not key.find(*RANDOM)]):
        ordered = [key if isinstance(key, exp.Ordered) else exp.Ordered(this=key, nulls_first=True) for key in keys]
        select.set("order", exp.Order(expressions=ordered))
        # With LIMIT, Hive merges the first rows of all instances in this order.
        select.meta["sort_locally"] = not select.args.get("limit")
    clause = select.args.get("distribute") or select.args.get("cluster")
    for part in ("distribute", "cluster", "sort"):
        select.set(part, None)
    if clause and clause.find(*RANDOM):
        if used := clause.find(exp.Column):
            raise build_error_at_node("a distribution by rand() cannot also use columns", used)
        select.meta["distribute_evenly"] = True
    elif clause:
        keys = [key if isinstance(key, exp.Ordered) else exp.Ordered(this=key) for key in clause.expressions]
        select.set("distribute", exp.Distribute(expressions=keys))


def _check_join_columns(query: exp.Query, schema: MappingSchema) -> None:
    """Reject a USING column that is in none of the query's relations, and suggest the closest name."""
    for join in query.find_all(exp.Join):
        for name in join.args.get("using") or ():
            known = {c for table in query.find_all(exp.Table) for c in schema.column_names(table, dialect=MaxCompute)}
            known |= {alias.alias.lower() for alias in query.find_all(exp.Alias)}
            known |= {c.name.lower() for alias in query.find_all(exp.TableAlias) for c in alias.columns}
            if name.name.lower() not in known:
                raise build_error_at_node(f"no column {name.name} to join by{suggest_name(name.name, known)}", name)


def _build_schema(query: exp.Query, catalogue: Catalogue) -> MappingSchema:
    """Return the schema of the query's tables. A table of another project gets the name "project.table"."""
    defined = {cte.alias.lower() for cte in query.find_all(exp.CTE)}
    columns: dict[str, object] = {}
    for table in list(query.find_all(exp.Table)):
        name = ".".join(part.name for part in table.parts).lower()
        found = catalogue.find_schema(name)
        if found is None and name in defined:
            continue
        if found is None:
            raise build_error_at_node(
                f"no table {name}{suggest_name(name, {*catalogue.list_names(), *defined})}", table, NO_TABLE
            )
        if table.db:
            table.set("alias", table.args.get("alias") or exp.TableAlias(this=exp.to_identifier(table.name)))
            table.set("this", exp.to_identifier(name, quoted=True))
            table.set("db", None)
        columns[f'"{name}"'] = {c.name.lower(): c.type for c in found.all_columns}
    return MappingSchema(columns, dialect=MaxCompute)


def _check_columns(bound: exp.Query, schema: MappingSchema) -> None:
    """Reject unknown or ambiguous columns, reporting the position and suggesting the closest name."""
    scopes = traverse_scope(bound)
    known: dict[int, dict[str, list[str]]] = {}
    for scope in scopes:
        known[id(scope)] = {name: _list_columns(source, schema) for name, (_, source) in scope.selected_sources.items()}
    for scope in scopes:
        reach: dict[str, list[str]] = {}
        outer: Any = scope
        while outer is not None:
            reach = {**known.get(id(outer), {}), **reach}
            outer = outer.parent
        outputs = {s.alias_or_name for s in getattr(scope.expression, "selects", [])}
        for found in scope.columns:
            if found.table:
                if found.table not in reach:
                    raise build_error_at_node(f"no table or alias {found.table}{suggest_name(found.table, reach)}", found)
                there = reach[found.table]
                if there and found.name not in there:
                    raise build_error_at_node(
                        f"no column {found.name} in {found.table}{suggest_name(found.name, there)}", found
                    )
            elif found.name not in outputs or not found.find_ancestor(exp.Order, exp.Having, exp.Qualify):
                names = [name for there in reach.values() for name in there]
                if names.count(found.name) > 1:
                    places = " and ".join(sorted(t for t, there in reach.items() if found.name in there))
                    raise build_error_at_node(f"column {found.name} is ambiguous: it is in {places}", found)
                tables = ", ".join(reach) or "a query without FROM"
                raise build_error_at_node(f"no column {found.name} in {tables}{suggest_name(found.name, names)}", found)


def _list_columns(source: Any, schema: MappingSchema) -> list[str]:
    """The columns of a relation, none if they are not known."""
    if isinstance(source, exp.Table):
        return list(schema.column_names(source, dialect=MaxCompute))
    expression = getattr(source, "expression", None)
    if isinstance(expression, exp.Lateral | exp.Values):
        return expression.alias_column_names
    return list(expression.named_selects) if isinstance(expression, exp.Query) else []


def _make_aliases_unique(bound: exp.Query) -> None:
    """Rename relation aliases so that each is unique in the whole query. Outer queries keep their aliases."""
    scopes = list(traverse_scope(bound))
    columns = [list(scope.columns) for scope in scopes]
    taken: set[str] = set()
    renamed: list[dict[str, str]] = []
    for scope in reversed(scopes):
        names: dict[str, str] = {}
        for alias in scope.selected_sources:
            new, number = alias, 1
            while new in taken:
                number += 1
                new = f"{alias}_{number}"
            taken.add(new)
            if new != alias:
                names[alias] = new
        renamed.append(names)
    for scope, used, names in zip(scopes, columns, reversed(renamed), strict=True):
        if not names:
            continue
        for name, (node, _) in scope.selected_sources.items():
            if name in names:
                named: Any = node.parent if isinstance(node, exp.Select | exp.SetOperation) else node
                named.args["alias"].set("this", exp.to_identifier(names[name], quoted=True))
        if hinted := scope.expression.meta.get("mapjoin"):
            scope.expression.meta["mapjoin"] = tuple(names.get(alias, alias) for alias in hinted)
        for found in used:
            if found.table in names:
                found.set("table", exp.to_identifier(names[found.table], quoted=True))


def _write_out_semi_joins(select: exp.Select) -> None:
    """Rewrite LEFT SEMI JOIN as EXISTS, and LEFT ANTI JOIN as NOT EXISTS."""
    for join in list(select.args.get("joins") or []):
        if join.kind in ("SEMI", "ANTI") and join.args.get("on"):
            join.pop()
            there = exp.Exists(this=exp.select("1").from_(join.this).where(join.args["on"]))
            select.where(there if join.kind == "SEMI" else there.not_(), copy=False)


def _write_out_sets(group: exp.Group) -> None:
    """Expand ROLLUP, CUBE and GROUPING SETS into one explicit list: GROUP BY GROUPING SETS ((a, b), (a), ())."""
    plain = [e for e in group.expressions if not isinstance(e, exp.Rollup | exp.Cube | exp.GroupingSets)]
    parts: list[list[list[exp.Expr]]] = []
    for item in [
        *group.expressions,
        *(g for kind in ("rollup", "cube", "grouping_sets") for g in group.args.get(kind) or []),
    ]:
        if isinstance(item, exp.Rollup):
            members = [_list_members(e) for e in (item.expressions or plain)]
            parts.append([list(chain(*members[:n])) for n in range(len(members), -1, -1)])
        elif isinstance(item, exp.Cube):
            members = [_list_members(e) for e in (item.expressions or plain)]
            _check_set_count(2 ** len(members), group)
            kept = product((True, False), repeat=len(members))
            parts.append([list(chain(*(m for m, keep in zip(members, c, strict=True) if keep))) for c in kept])
        elif isinstance(item, exp.GroupingSets):
            parts.append([_list_members(e) for e in item.expressions])
    if not parts:
        return
    _check_set_count(prod(map(len, parts)), group)
    # GROUP BY a, b WITH ROLLUP and GROUP BY a, b GROUPING SETS (…) name the columns of the sets before them.
    apart = all(isinstance(g, exp.Rollup | exp.Cube | exp.GroupingSets) for g in group.expressions) or any(
        group.args.get(kind) for kind in ("rollup", "cube", "grouping_sets")
    )
    sets = [[*([] if apart else plain), *chain(*chosen)] for chosen in product(*parts)]
    unique = [list(dict.fromkeys(chosen)) for chosen in sets]
    group.replace(
        exp.Group(
            expressions=[exp.GroupingSets(expressions=[exp.Tuple(expressions=[e.copy() for e in s]) for s in unique])]
        )
    )


def _check_set_count(count: int, group: exp.Group) -> None:
    if count > MAX_GROUPING_SETS:
        raise build_error_at_node(f"GROUP BY has {count} grouping sets; the maximum is {MAX_GROUPING_SETS}", group)


def _list_members(item: exp.Expr) -> list[exp.Expr]:
    if isinstance(item, exp.Tuple):
        return list(item.expressions)
    return [item.this if isinstance(item, exp.Paren) else item]


def _name_outputs(select: exp.Select) -> None:
    """Make duplicate output column names unique: a, a_2."""
    taken: set[str] = set()
    for output in select.selects:
        name, number = output.alias_or_name, 1
        while name in taken:
            number += 1
            name = f"{output.alias_or_name}_{number}"
        taken.add(name)
        if name != output.alias_or_name:
            output.replace(exp.alias_(output.unalias().copy(), name, quoted=True))


#: Window functions whose value depends on the order of rows that their ORDER BY leaves open.
ORDERED = (exp.RowNumber, exp.Ntile, exp.FirstValue, exp.LastValue, exp.NthValue, exp.Lag, exp.Lead)


def _order_windows(select: exp.Select) -> None:
    """Make order-sensitive windows deterministic by appending the query's columns to their ORDER BY."""
    windows = []
    for window in select.find_all(exp.Window):
        inner = window.this.this if isinstance(window.this, exp.IgnoreNulls | exp.RespectNulls) else window.this
        frame = window.args.get("spec")
        if window.parent_select is select and (
            isinstance(inner, ORDERED) or (frame and str(frame.args.get("kind")).upper() == "ROWS")
        ):
            windows.append(window)
    if not windows or not select.args.get("from_"):
        return
    group = select.args.get("group")
    own = {item.alias_or_name for item in (select.args["from_"].this, *(j.this for j in select.args.get("joins") or []))}
    used = group.expressions if group else [c for c in select.find_all(exp.Column) if c.table in own]
    keys = list(dict.fromkeys(e.copy() for e in used if not isinstance(e, exp.Rollup | exp.Cube | exp.GroupingSets)))
    for window in windows:
        order = window.args.get("order") or exp.Order(expressions=[])
        known = {o.this for o in order.expressions} | set(window.args.get("partition_by") or [])
        for key in keys:
            if key not in known:
                order.append("expressions", exp.Ordered(this=key.copy(), nulls_first=True))
        window.set("order", order)


def _break_ties(query: exp.Query, *, root: bool) -> None:
    """Append all output columns to ORDER BY as tie-breakers, if the query's row order affects the result."""
    order = query.args.get("order")
    if not query.args.get("limit") and not (root and order):
        return
    if order is None:
        order = exp.Order(expressions=[])
        query.set("order", order)
    ordered = {o.this for o in order.expressions}
    for name in query.named_selects:
        if build_column(name) not in ordered:
            order.append("expressions", exp.Ordered(this=build_column(name), nulls_first=True))
