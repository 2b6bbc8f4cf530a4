"""Statements of a script: parsed, and checked against the existing tables."""

import re
from dataclasses import dataclass, field, replace
from typing import TYPE_CHECKING

import pyarrow as pa
from sqlglot import exp
from sqlglot.errors import ErrorLevel, ParseError, TokenError, UnsupportedError
from sqlglot.tokenizer_core import TokenType

from feitian_sim.services.odps.sql.binding import bind
from feitian_sim.services.odps.sql.catalogue import Column, PartitionSpec, TableSchema, TableStatistics
from feitian_sim.services.odps.sql.dialect import MaxCompute
from feitian_sim.services.odps.sql.engine import infer_output_columns
from feitian_sim.services.odps.sql.errors import (
    NO_TABLE,
    PARSE,
    SqlError,
    build_error_at_node,
    build_error_at_token,
    suggest_name,
)
from feitian_sim.services.odps.sql.syntax import MAX_COUNT, check_syntax, is_count, parse_count
from feitian_sim.services.odps.sql.types import TYPE_NAMES, parse_arrow_type

if TYPE_CHECKING:
    from collections.abc import Sequence

    from sqlglot.tokenizer_core import Token

    from feitian_sim.services.odps.sql.catalogue import Catalogue

#: The first words of the supported statements.
_STARTS = ("alter", "create", "desc", "describe", "drop", "explain", "from", "insert", "select", "set", "show", "with")
#: Maximum depth of parentheses. The parser needs about 25 of Python's 1000 stack frames for each level.
_MAX_PARENTHESES = 24


@dataclass(frozen=True, slots=True)
class Query:
    """A SELECT statement: its name-resolved syntax tree (the input to `plan`) and its result columns."""

    bound: exp.Query = field(repr=False)
    columns: tuple[Column, ...]


@dataclass(frozen=True, slots=True)
class Insert:
    """INSERT INTO or, with `overwrite`, INSERT OVERWRITE.

    The query returns the table's columns, in the table's order and types, followed by the partition columns that have no
    value in `partition` (dynamic partitions). `partition` is None for an unpartitioned table.
    """

    table: str
    query: Query
    overwrite: bool
    partition: PartitionSpec | None = None
    dynamic: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True)
class CreateTable:
    """CREATE TABLE, with the rows of a query if it is CREATE TABLE … AS."""

    schema: TableSchema
    if_not_exists: bool = False
    query: Query | None = None


@dataclass(frozen=True, slots=True)
class DropTable:
    """DROP TABLE."""

    table: str
    if_exists: bool = False


@dataclass(frozen=True, slots=True)
class AddPartitions:
    """ALTER TABLE … ADD PARTITION."""

    table: str
    partitions: tuple[PartitionSpec, ...]
    if_not_exists: bool = False


@dataclass(frozen=True, slots=True)
class DropPartitions:
    """ALTER TABLE … DROP PARTITION."""

    table: str
    partitions: tuple[PartitionSpec, ...]
    if_exists: bool = False


@dataclass(frozen=True, slots=True)
class SetLifecycle:
    """ALTER TABLE … SET LIFECYCLE: a table or partition that is unchanged for `days` days is dropped."""

    table: str
    days: int


@dataclass(frozen=True, slots=True)
class ShowTables:
    """SHOW TABLES."""


@dataclass(frozen=True, slots=True)
class ShowPartitions:
    """SHOW PARTITIONS."""

    table: str


@dataclass(frozen=True, slots=True)
class Describe:
    """DESC: the columns of a table."""

    table: str


@dataclass(frozen=True, slots=True)
class SetFlag:
    """SET name=value: sets a session flag. No flag affects query results."""

    name: str
    value: str


@dataclass(frozen=True, slots=True)
class Explain:
    """EXPLAIN of a query, or of a statement that contains a query."""

    statement: Statement


Statement = (
    Query | Insert | CreateTable | DropTable | AddPartitions | DropPartitions | SetLifecycle
    | ShowTables | ShowPartitions | Describe | SetFlag | Explain
)  # fmt: skip


def tokenize_script(text: str) -> list[Token]:
    """The tokens of a script. Raises SqlError for an unterminated string, name or comment."""
    try:
        return MaxCompute().tokenize(text)
    except TokenError as error:
        if missing_match := re.search(r"Missing (.+) from \d+:(\d+)", str(error.__cause__)):
            message = f"what starts here has no end: {missing_match[1]} is missing"
            # The tokenizer counts from the start of the text, not of the line.
            before = text[: int(missing_match[2])]
            raise SqlError(message, before.count("\n") + 1, len(before) - before.rfind("\n"), PARSE) from None
        raise SqlError(str(error), 1, 1, PARSE) from None


def parse(text: str, catalogue: Catalogue) -> list[Statement]:
    """Parse a script into its `;`-separated statements. Later statements see tables that earlier ones create.

    Raises SqlError if the text does not parse, or names something that does not exist.
    """
    parts: list[list[Token]] = [[]]
    for token in tokenize_script(text):
        if token.token_type == TokenType.SEMICOLON:
            parts.append([])
        else:
            parts[-1].append(token)
    known = ScriptCatalogue(catalogue)
    statements: list[Statement] = []
    for part in filter(None, parts):
        for statement in _Reader(part, text, known).read_statements():
            statements.append(statement)
            known.apply(statement)
    return statements


class ScriptCatalogue:
    """A catalogue that overlays the changes made by a script's earlier statements on the stored catalogue."""

    def __init__(self, catalogue: Catalogue) -> None:
        self._before = catalogue
        self._changed: dict[str, TableSchema | None] = {}
        self._partitions: dict[str, tuple[PartitionSpec, ...]] = {}

    def apply(self, statement: Statement) -> None:
        """Update this catalogue with the tables or partitions that the statement creates or drops."""
        if isinstance(statement, CreateTable) and self.find_schema(statement.schema.name) is None:
            self._changed[statement.schema.name] = statement.schema
        elif isinstance(statement, DropTable):
            self._changed[statement.table] = None
        elif isinstance(statement, AddPartitions):
            self._partitions[statement.table] = (*self.list_partitions(statement.table), *statement.partitions)

    def find_schema(self, name: str) -> TableSchema | None:
        return self._changed[name] if name in self._changed else self._before.find_schema(name)

    def list_names(self) -> tuple[str, ...]:
        names = {*self._before.list_names(), *self._changed}
        return tuple(sorted(name for name in names if self.find_schema(name)))

    def find_statistics(self, name: str) -> TableStatistics | None:
        return None if name in self._changed else self._before.find_statistics(name)

    def list_partitions(self, name: str) -> tuple[PartitionSpec, ...]:
        return self._partitions.get(name) or self._before.list_partitions(name)


class _Reader:
    """Parses one statement. sqlglot parses queries, INSERT and CREATE; short commands are parsed by hand."""

    def __init__(self, tokens: Sequence[Token], text: str, catalogue: Catalogue) -> None:
        self._tokens, self._text, self._catalogue = list(tokens), text, catalogue
        self._at = 0

    def read_statements(self) -> list[Statement]:
        """Parse the tokens into one statement, or into several for FROM … INSERT … INSERT."""
        if self._take("EXPLAIN"):
            if self._get_word(1) in ("", "EXPLAIN"):
                raise self._build_syntax_error("a statement")
            inner = _Reader(self._tokens[1:], self._text, self._catalogue).read_statements()
            return [Explain(statement) for statement in inner]
        statement = self._parse_short_command()
        if statement is None:
            return self._parse_statements()
        if self._at < len(self._tokens):
            raise self._build_syntax_error("the end of the statement")
        return [statement]

    def _parse_short_command(self) -> Statement | None:
        """Parse a short command (SHOW, DESC, SET or ALTER TABLE); return None for any other statement."""
        if self._take("SHOW"):
            if self._take("TABLES"):
                return ShowTables()
            if self._take("PARTITIONS"):
                return ShowPartitions(self._parse_partitioned_table().name)
            raise self._build_syntax_error("TABLES or PARTITIONS")
        if self._take("DESC") or self._take("DESCRIBE"):
            if self._get_word(2):
                _ = self._take("EXTENDED") or self._take("TABLE")
            return Describe(self._parse_table().name)
        if self._take("SET"):
            return self._parse_flag()
        return self._alter() if self._take("ALTER", "TABLE") else None

    def _parse_flag(self) -> SetFlag:
        text = self._text[self._tokens[0].end + 1 : self._tokens[-1].end + 1]
        found = re.fullmatch(r"""\s*([\w.:-]+)\s*=\s*(\S+|'[^']*'|"[^"]*")""", text)
        if found is None:
            raise build_error_at_token("SET takes one name=value", self._tokens[0], PARSE)
        self._at = len(self._tokens)
        return SetFlag(found[1], found[2])

    # ---- statements of a few words

    def _get_word(self, at: int) -> str:
        """Return the source text of token ``at`` in upper case, including quotes; empty past the last token."""
        return self._text[self._tokens[at].start : self._tokens[at].end + 1].upper() if at < len(self._tokens) else ""

    def _take(self, *text: str) -> bool:
        """Consume the given words if they come next, and return whether they did."""
        if any(self._get_word(self._at + n) != word for n, word in enumerate(text)):
            return False
        self._at += len(text)
        return True

    def _build_syntax_error(self, wanted: str) -> SqlError:
        token = self._tokens[min(self._at, len(self._tokens) - 1)]
        found = f", not {token.text}" if self._at < len(self._tokens) else ""
        return build_error_at_token(f"here {wanted} must come{found}", token, PARSE)

    def _parse_table(self) -> TableSchema:
        start = self._at
        if start >= len(self._tokens):
            raise self._build_syntax_error("the name of a table")
        self._at += 1
        while self._get_word(self._at) == "." and self._get_word(self._at + 1):
            self._at += 2
        name = "".join(token.text for token in self._tokens[start : self._at]).lower()
        found = self._catalogue.find_schema(name)
        if found is None:
            raise build_error_at_token(
                f"no table {name}{suggest_name(name, self._catalogue.list_names())}", self._tokens[start], NO_TABLE
            )
        return found

    def _parse_partitioned_table(self) -> TableSchema:
        at = self._at
        found = self._parse_table()
        if not found.partitioned_by:
            raise build_error_at_token(f"{found.name} is not partitioned", self._tokens[at])
        return found

    def _alter(self) -> Statement:
        table = self._parse_table()
        if self._take("SET", "LIFECYCLE"):
            days = parse_count(self._get_word(self._at))
            if days is None:
                raise self._build_syntax_error("a number of days")
            self._at += 1
            return SetLifecycle(table.name, days)
        if self._take("ADD"):
            lenient = self._take("IF", "NOT", "EXISTS")
            return AddPartitions(table.name, self._parse_partitions(table), lenient)
        if self._take("DROP"):
            lenient = self._take("IF", "EXISTS")
            return DropPartitions(table.name, self._parse_partitions(table), lenient)
        raise self._build_syntax_error("ADD PARTITION, DROP PARTITION or SET LIFECYCLE")

    def _parse_partitions(self, table: TableSchema) -> tuple[PartitionSpec, ...]:
        found: list[PartitionSpec] = []
        while not found or self._at < len(self._tokens):
            if found:
                self._take(",")
            if not self._take("PARTITION", "("):
                raise self._build_syntax_error("PARTITION (column='value')")
            start = self._tokens[self._at - 2]
            values = [self._parse_partition_value()]
            while self._take(","):
                values.append(self._parse_partition_value())
            if not self._take(")"):
                raise self._build_syntax_error(", or )")
            try:
                found.append(_check_partition_values(table, values))
            except SqlError as error:
                raise build_error_at_token(error.message, start) from None
        return tuple(found)

    def _parse_partition_value(self) -> tuple[str, str]:
        if not self._get_word(self._at):
            raise self._build_syntax_error("the name of a partition column")
        name = self._tokens[self._at].text.lower()
        self._at += 1
        if not self._take("="):
            raise self._build_syntax_error("=")
        sign = "-" if self._take("-") else ""
        constants = (TokenType.NUMBER,) if sign else (TokenType.NUMBER, TokenType.STRING)
        if not self._get_word(self._at) or self._tokens[self._at].token_type not in constants:
            raise self._build_syntax_error("a string or a number")
        self._at += 1
        return name, sign + self._tokens[self._at - 1].text

    # ---- what sqlglot reads

    def _parse_tree(self) -> exp.Expr:
        """Parse the statement with sqlglot, check that all its syntax is supported, and return the tree."""
        start = self._get_word(0).lower()
        if start not in (*_STARTS, "("):
            raise self._build_statement_error(suggest_name(start, _STARTS, cutoff=0.75))
        depth = 0
        for token in self._tokens:
            depth += (token.token_type == TokenType.L_PAREN) - (token.token_type == TokenType.R_PAREN)
            if depth > _MAX_PARENTHESES:
                raise build_error_at_token(
                    f"parentheses are nested more than {_MAX_PARENTHESES} levels deep", token, PARSE
                )
        try:
            (tree,) = MaxCompute().parser().parse(self._tokens, self._text)
        except ParseError as error:
            first = error.errors[0] if error.errors else {}
            line, end, word = first.get("line") or 0, first.get("col") or 0, first.get("highlight") or ""
            if str(first.get("description")).startswith("Required keyword"):
                message = f"something is missing after {word!r}"
            else:
                hint = "" if word.lower() in TYPE_NAMES else suggest_name(word, TYPE_NAMES, cutoff=0.8)
                message = f"{word!r} is not expected here{hint}"
            raise SqlError(message, line, max(1, end - max(len(word) - 1, 0)), PARSE) from None
        changes_table = isinstance(tree, exp.Create | exp.Drop) and tree.kind == "TABLE"
        if tree is None or not (changes_table or isinstance(tree, exp.Query | exp.Insert | exp.MultitableInserts)):
            raise self._build_statement_error()
        _move_explode_to_view(tree)
        check_syntax(tree, self._tokens)
        return tree

    def _build_statement_error(self, hint: str = "") -> SqlError:
        text = f"{self._get_word(0)} {self._get_word(1)}".strip()
        return build_error_at_token(f"{text} is no statement of this service{hint}", self._tokens[0], PARSE)

    def _parse_statements(self) -> list[Statement]:
        tree = self._parse_tree()
        if isinstance(tree, exp.Query):
            return [self._query(tree)]
        if isinstance(tree, exp.MultitableInserts):
            for insert in tree.expressions:
                if not isinstance(insert.expression, exp.Select) or insert.expression.args.get("from_"):
                    raise build_error_at_node("after FROM, each INSERT needs a SELECT without FROM", insert)
                insert.expression.set("from_", exp.From(this=tree.args["source"].copy()))
            return [self._insert(insert) for insert in tree.expressions]
        if isinstance(tree, exp.Insert):
            return [self._insert(tree)]
        if isinstance(tree, exp.Create):
            return [self._create(tree)]
        if not all(isinstance(table, exp.Table) for table in tree.args["tables"]):
            raise build_error_at_node("DROP TABLE takes only the name of a table", tree, PARSE)
        return [DropTable(self._format_name(table), bool(tree.args.get("exists"))) for table in tree.args["tables"]]

    def _query(self, tree: exp.Query) -> Query:
        bound = bind(tree, self._catalogue)
        tables = {}
        for table in bound.find_all(exp.Table):
            if schema := self._catalogue.find_schema(table.name):
                tables[table.name] = schema.all_columns
        try:
            return Query(bound, infer_output_columns(bound.sql("duckdb", unsupported_level=ErrorLevel.RAISE), tables))
        except UnsupportedError as error:
            raise _locate_error(SqlError(str(error).partition("\n")[0]), tree) from None
        except SqlError as error:
            raise _locate_error(error, tree) from None

    def _format_name(self, table: exp.Table) -> str:
        return ".".join(part.name for part in table.parts).lower()

    def _resolve_schema(self, table: exp.Expr) -> TableSchema:
        if not isinstance(table, exp.Table):
            raise build_error_at_node("here the name of a table must come", table, PARSE)
        name = self._format_name(table)
        schema = self._catalogue.find_schema(name)
        if schema is None:
            raise build_error_at_node(
                f"no table {name}{suggest_name(name, self._catalogue.list_names())}", table, NO_TABLE
            )
        return schema

    def _create(self, tree: exp.Create) -> CreateTable:
        table = tree.this.this if isinstance(tree.this, exp.Schema) else tree.this
        if not isinstance(table, exp.Table) or not re.fullmatch(r"\w+", self._format_name(table)):
            raise build_error_at_node("the name of a new table has only letters, digits and _, and no project", tree.this)
        clauses: dict[type[exp.Expr], exp.Expr] = {}
        for item in tree.args["properties"].expressions if tree.args.get("properties") else ():
            if type(item) is exp.Property and not (item.this == exp.var("LIFECYCLE") and is_count(item.args["value"])):
                raise build_error_at_node(
                    f"the only table property is LIFECYCLE, with up to {MAX_COUNT} days; not {item.name}", item
                )
            if clauses.setdefault(type(item), item) is not item:
                raise build_error_at_node("a clause of CREATE TABLE is given twice", item)
        like, partitioning = clauses.get(exp.LikeProperty), clauses.get(exp.PartitionedByProperty)
        if (like is not None) + (tree.expression is not None) + isinstance(tree.this, exp.Schema) != 1:
            raise build_error_at_node("CREATE TABLE needs exactly one of a list of columns, AS SELECT and LIKE", table)
        if partitioning and not isinstance(tree.this, exp.Schema):
            raise build_error_at_node("PARTITIONED BY is supported only with a list of columns", partitioning)
        query = None
        if like:
            # As in MaxCompute, the lifecycle is not copied.
            source = self._resolve_schema(like.this)
            columns, partitioned_by = source.columns, source.partitioned_by
        elif tree.expression is not None:
            if not isinstance(tree.expression, exp.Query):
                raise build_error_at_node("here a query must come", tree.expression, PARSE)
            query = self._query(tree.expression)
            columns, partitioned_by = query.columns, ()
        else:
            columns, partitioned_by = _parse_columns(tree.this), _parse_columns(partitioning.this) if partitioning else ()
        for column in partitioned_by:
            if pa.types.is_nested(parse_arrow_type(column.type)):
                raise build_error_at_node(
                    f"partition column {column.name} cannot have the type {column.type}", partitioning
                )
        _check_unique([column.name for column in (*columns, *partitioned_by)], tree.this)
        lifecycle = int(clauses[exp.Property].args["value"].name) if exp.Property in clauses else None
        schema = TableSchema(self._format_name(table), columns, partitioned_by, lifecycle)
        return CreateTable(schema, bool(tree.args.get("exists")), query)

    def _insert(self, tree: exp.Insert) -> Insert:
        target = tree.this.this if isinstance(tree.this, exp.Schema) else tree.this
        table = self._resolve_schema(target or tree)
        name = table.name
        partition = target.args.get("partition")
        given = [_parse_partition_item(item) for item in (partition.expressions if partition else ())]
        specification = _check_partition_values(table, given, target) if partition or table.partitioned_by else None
        dynamic = [column for column, value in given if value is None]
        wanted = [*table.columns, *(column for column in table.partitioned_by if column.name in dynamic)]
        every = [column.name for column in wanted]
        listed = None
        if isinstance(tree.this, exp.Schema):
            if not all(isinstance(column, exp.Identifier) for column in tree.this.expressions):
                raise build_error_at_node("the list of INSERT takes only the names of columns", tree.this)
            listed = [column.name.lower() for column in tree.this.expressions]
            _check_unique(listed, tree.this)
        source = tree.expression
        if not isinstance(source, exp.Query | exp.Values) or source.alias:
            raise build_error_at_node("INSERT needs a query or VALUES, without an alias", source or target, PARSE)
        if isinstance(source, exp.Values):
            alias = exp.TableAlias(
                this=exp.to_identifier("given"),
                columns=[exp.to_identifier(f"c{n}") for n in range(len(source.expressions[0].expressions))],
            )
            source = exp.select("*").from_(exp.Values(expressions=source.expressions, alias=alias))
        if with_ := tree.args.get("with_"):
            if source.args.get("with_"):
                raise build_error_at_node(
                    "WITH is supported before INSERT or before its SELECT, not in both places", source
                )
            source = source.unnest() if isinstance(source, exp.Subquery) and source.is_wrapper else source
            source.set("with_", with_)
        given_columns = listed if listed is not None else [c.name for c in wanted]
        for column in given_columns:
            if column not in every:
                raise build_error_at_node(f"no column {column} in {name}{suggest_name(column, every)}", tree.this)
        found = len(bind(source, self._catalogue).selects)
        if found != len(given_columns):
            raise build_error_at_node(f"{name} takes {len(given_columns)} columns, the query gives {found}", target)
        alias = exp.TableAlias(
            this=exp.to_identifier("given"), columns=[exp.to_identifier(c, quoted=True) for c in given_columns]
        )
        outputs = [
            exp.cast(
                exp.column(c.name, "given", quoted=True) if c.name in given_columns else exp.null(),
                c.type,
                dialect=MaxCompute,
            ).as_(c.name, quoted=True)
            for c in wanted
        ]
        # Unlike that of other subqueries, its ORDER BY is executed.
        source.unnest().meta["is_inserted"] = True
        rows = exp.select(*outputs).from_(exp.Subquery(this=source, alias=alias))
        return Insert(name, self._query(rows), bool(tree.args.get("overwrite")), specification, tuple(dynamic))


def _locate_error(error: SqlError, tree: exp.Expr) -> SqlError:
    """Return an engine error positioned at the first column or function that its message mentions."""
    message = error.message.partition("Error: ")[2] or error.message
    if unknown := re.search(r"Function with name (\w+) does not exist", message):
        message = f"no function {unknown[1]}"
    words = {word.lower() for word in re.findall(r"\w+", message)}
    for node in tree.find_all(exp.Column, exp.Func):
        name = node.sql_name() if isinstance(node, exp.Func) and not isinstance(node, exp.Anonymous) else node.name
        if name.lower() in words:
            return build_error_at_node(message, node)
    return SqlError(message)


def _move_explode_to_view(tree: exp.Expr) -> None:
    """Rewrite ``SELECT explode(list) FROM t`` as a LATERAL VIEW, which the planner knows to multiply rows."""
    for select in list(tree.find_all(exp.Select)):
        if len(select.expressions) == 1 and type(call := select.expressions[0].unalias()) is exp.Explode:
            name = select.expressions[0].alias or "col"
            alias = exp.TableAlias(this=exp.to_identifier("_exploded"), columns=[exp.to_identifier("_item")])
            select.set("expressions", [exp.column("_item", "_exploded").as_(name)])
            select.append("laterals", exp.Lateral(this=call, view=True, alias=alias))
            if not select.args.get("from_") and not select.find_ancestor(exp.MultitableInserts):
                select.from_(exp.select("1").subquery("_one"), copy=False)


def _check_unique(names: Sequence[str], node: exp.Expr | None) -> None:
    if twice := [name for name in names if names.count(name) > 1]:
        raise build_error_at_node(f"column {twice[0]} is there twice", node)


def _parse_columns(schema: exp.Expr) -> tuple[Column, ...]:
    columns = []
    for column in schema.expressions if isinstance(schema, exp.Schema) else [schema]:
        if not isinstance(column, exp.ColumnDef) or column.kind is None or not isinstance(column.this, exp.Identifier):
            raise build_error_at_node("a column needs a name and a type", column)
        kind = column.kind.sql(dialect=MaxCompute, comments=False)
        columns.append(Column(column.name.lower(), kind.replace(" ", "")))
    return tuple(columns)


def _parse_partition_item(item: exp.Expr) -> tuple[str, str | None]:
    """Parse an item of INSERT's PARTITION clause into (column, value); the value is None if it is dynamic."""
    column, value = (item.this, item.expression) if isinstance(item, exp.EQ) else (item, None)
    sign = "-" if isinstance(value, exp.Neg) and value.is_number else ""
    constant = value.this if value is not None and sign else value
    if not isinstance(column, exp.Column) or column.table or not isinstance(constant, exp.Literal | None):
        raise build_error_at_node("PARTITION takes column='value' with a string or a number, or only the column", item)
    return column.name.lower(), None if constant is None else sign + constant.name


def _check_partition_values(
    table: TableSchema, given: Sequence[tuple[str, str | None]], node: exp.Expr | None = None
) -> PartitionSpec:
    """Validate the given partition values, and return the static ones in the table's column order.

    In an INSERT, the last partition columns may be dynamic (None), taking their values from the rows.
    """
    names, values = [c.name for c in table.partitioned_by], dict(given)
    if not names:
        raise build_error_at_node(f"{table.name} is not partitioned", node)
    for name in values:
        if name not in names:
            message = f"{table.name} is not partitioned by {name}, but by {', '.join(names)}{suggest_name(name, names)}"
            raise build_error_at_node(message, node)
    _check_unique([name for name, _ in given], node)
    if missing := [name for name in names if name not in values]:
        raise build_error_at_node(f"the partition of {table.name} needs a value for {', '.join(missing)}", node)
    dynamic = [name for name, value in given if value is None]
    if dynamic != names[len(names) - len(dynamic) :]:
        raise build_error_at_node(
            f"partition columns without a value must be the last ones of {', '.join(names)}, in order", node
        )
    for column in table.partitioned_by:
        try:
            pa.scalar(values[column.name], pa.string()).cast(parse_arrow_type(column.type))
        except pa.ArrowException:
            raise build_error_at_node(
                f"{values[column.name]!r} is no {column.type}, the type of {column.name}", node
            ) from None
    return tuple((name, value) for name in names if (value := values[name]) is not None)


__all__ = ["Statement", "parse", "replace"]
