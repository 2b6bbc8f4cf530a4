"""Compiles the SQL of a scenario before the run, against its tables and those that earlier statements create."""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from functools import lru_cache
from itertools import groupby

from feitian_sim.kernel import ScenarioError, limits
from feitian_sim.kernel.problem import Position, Problem
from feitian_sim.kernel.settings.data_files import read_text
from feitian_sim.runtime.lint import KeyPath, LintContext, format_key_path
from feitian_sim.services.odps import errors
from feitian_sim.services.odps.config import PROGRAM_STATEMENT, OdpsConfig
from feitian_sim.services.odps.loads.config import OdpsQueriesLoad
from feitian_sim.services.odps.loads.queries import split_statements
from feitian_sim.services.odps.sql import SqlError, Statement, Tables, TableSchema, compile_statement
from feitian_sim.services.odps.sql.errors import suggest_name
from feitian_sim.services.odps.sql.statements import CreateTable, DropTable, SetFlag
from feitian_sim.services.odps.tables import load_initial_schema

#: The flags of Hive, Spark and MaxCompute that each key of ``odps`` stands for.
_FLAGS = {
    "broadcast_threshold": (
        "hive.auto.convert.join",
        "hive.auto.convert.join.noconditionaltask.size",
        "hive.mapjoin.smalltable.filesize",
        "spark.sql.autobroadcastjointhreshold",
    ),
    "exchange_instances": (
        "mapred.reduce.tasks",
        "mapreduce.job.reduces",
        "odps.stage.reducer.num",
        "spark.sql.shuffle.partitions",
    ),
    "exchange_split": ("hive.exec.reducers.bytes.per.reducer",),
    "max_instances": ("hive.exec.reducers.max",),
    "split": ("mapred.max.split.size", "odps.stage.mapper.split.size", "spark.sql.files.maxpartitionbytes"),
    "worker.memory": ("mapreduce.map.memory.mb", "odps.sql.mapjoin.memory.max", "odps.stage.mapper.mem"),
}


@dataclass(frozen=True, slots=True)
class _Source:
    """A statement of a load. ``position``: where its YAML value, or its text in a SQL file, starts."""

    name: str
    text: str
    key: KeyPath
    position: Position
    in_sql_file: bool = False

    def build_problem(self, error: SqlError) -> Problem:
        """Build the lint warning that this statement will fail with ``error``."""
        position, detail = self.position, str(error)
        if self.in_sql_file and error.line:
            column = error.column + (position.column - 1 if error.line == 1 else 0)
            position, detail = replace(position, line=position.line + error.line - 1, column=column), error.message
        key = format_key_path(self.key)
        return Problem(position, f"{key}: statement {self.name} will fail: {error.code}: {detail}", key)


def lint_statements(scenario: LintContext) -> Iterator[Problem]:
    """A warning for each statement that will fail or has no effect, and for each file that cannot be read."""
    odps = scenario.find_config(OdpsConfig)
    if odps is None:
        return
    loads = [(path, load) for path, load in scenario.list_items("load") if isinstance(load, OdpsQueriesLoad)]
    for project in dict.fromkeys(load.project for _, load in loads):
        tables: dict[str, TableSchema] = {}
        for index, table in enumerate(odps.tables):
            try:
                if table.project == project:
                    tables[table.name.lower()] = load_initial_schema(table, scenario.resolve_data_file)
            except ScenarioError as error:
                yield scenario.create_problem(
                    ("odps", "tables", index), f"{error}; the SQL of project {project} was not checked"
                )
                break
        else:
            own = sorted((item for item in loads if item[1].project == project), key=lambda item: item[1].start)
            for _, group in groupby(own, key=lambda item: item[1].start):
                yield from _lint_loads(scenario, list(group), tables)


def _lint_loads(
    scenario: LintContext,
    loads: Sequence[tuple[KeyPath, OdpsQueriesLoad]],
    tables: dict[str, TableSchema],
) -> Iterator[Problem]:
    """Check loads that start at the same time, and update ``tables``.

    The order of statements is known only for a single round-robin load. Otherwise a statement may use any table that
    another one creates, and no table counts as dropped.
    """
    pending: list[_Source] = []
    for path, load in loads:
        try:
            pending += _list_sources(scenario, path, load)
        except (ScenarioError, SqlError) as error:
            yield scenario.create_problem((*path, "file"), f"the statements of {load.file} cannot be read: {error}")
    ordered = len(loads) == 1 and loads[0][1].order == "round-robin"
    while True:
        known = len(tables)
        failed: list[tuple[_Source, SqlError]] = []
        for source in pending:
            result = _compile(source.text, tuple(tables.values()))
            failure = result if isinstance(result, SqlError) else _apply(result, tables, ordered=ordered)
            if failure is not None:
                failed.append((source, failure))
            elif isinstance(result, SetFlag):
                key = format_key_path(source.key)
                advice = "".join(f"; set odps.{own}" for own, flags in _FLAGS.items() if result.name.lower() in flags)
                yield Problem(source.position, f"{key}: SET {result.name} has no effect in the simulation{advice}", key)
        if ordered or len(tables) == known:
            yield from (source.build_problem(failure) for source, failure in failed)
            return
        pending = [source for source, _ in failed]


def _list_sources(scenario: LintContext, path: KeyPath, load: OdpsQueriesLoad) -> Iterator[_Source]:
    for name, text in load.queries.items():
        key = (*path, "queries", name)
        yield _Source(name, text, key, scenario.source.locate_value(key))
    if load.file is None:
        return
    file = scenario.resolve_data_file(load.file)
    script = read_text(file, limits.SCRIPT_CHARACTERS)
    start = 0
    for name, text in split_statements(script):
        start = script.index(text, start)
        position = Position(str(file), script.count("\n", 0, start) + 1, start - script.rfind("\n", 0, start))
        start += len(text)
        if not load.only or name in load.only:
            yield _Source(name, text, (*path, "file"), position, in_sql_file=True)


@lru_cache(maxsize=1000)
def _compile(text: str, schemas: tuple[TableSchema, ...]) -> Statement | SqlError | None:
    """Compile a statement and return it, or return its error; return None for a valid ``jar`` statement.

    The result is cached, since a parameter study reloads its scenario for each parameter combination.
    """
    tables = Tables({schema.name: schema for schema in schemas})
    if program := PROGRAM_STATEMENT.match(text):
        missing = [name for name in (program[2].lower(), program[3].lower()) if tables.find_schema(name) is None]
        return _build_no_table_error(missing[0], tables.list_names()) if missing else None
    try:
        return compile_statement(text, tables)[0]
    except SqlError as error:
        return error


def _apply(statement: Statement | None, tables: dict[str, TableSchema], *, ordered: bool) -> SqlError | None:
    """Apply a CREATE or DROP to ``tables``; return an error if the statement is certain to fail, else None."""
    if isinstance(statement, CreateTable):
        name = statement.schema.name
        if ordered and name in tables and not statement.if_not_exists:
            return SqlError(f"there is a table {name} already", code=errors.DDL)
        tables.setdefault(name, statement.schema)
    elif isinstance(statement, DropTable):
        if statement.table not in tables and not statement.if_exists:
            return _build_no_table_error(statement.table, tuple(tables))
        if ordered:
            tables.pop(statement.table, None)
    return None


def _build_no_table_error(name: str, known: Sequence[str]) -> SqlError:
    return SqlError(f"no table {name}{suggest_name(name, known)}", code=errors.NO_TABLE)
