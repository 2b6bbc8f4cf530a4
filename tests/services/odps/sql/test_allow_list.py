"""Any statement compiles as a whole or fails with a code and a position: never an exception, never in part."""

import ast
import os
import sys
from collections import Counter
from pathlib import Path
from random import Random

import pyarrow as pa
import pytest
from sqlglot import exp
from sqlglot.errors import SqlglotError

from feitian_sim.services.odps.rows import Rows, as_csv, summarize_columns
from feitian_sim.services.odps.sql import Column, Query, SqlError, Tables, TableSchema, compile_statement
from feitian_sim.services.odps.sql.dialect import ARITY, MaxCompute
from feitian_sim.services.odps.sql.errors import INTERNAL, NO_TABLE, PARSE, RUNTIME, SEMANTIC
from feitian_sim.services.odps.sql.statements import CreateTable, tokenize_script
from feitian_sim.services.odps.sql.syntax import ALLOWED, check_syntax
from tests.support.services.sample_queries import QUERIES, TABLES
from tests.support.services.stage_runner import rows_of, run_plan, run_whole, same_rows, tables_as_catalogue

#: sqlglot's source distribution (MIT), which `make test` unpacks beside the environment.
SQLGLOT = Path(os.environ.get("FEITIAN_SQLGLOT_SOURCE", Path(sys.prefix, "share/sqlglot-tests")))
#: Mutants for each run of the test; set a larger number for a longer search.
MUTANTS = int(os.environ.get("FEITIAN_SQL_MUTANTS", "400"))

LOG = TableSchema("log", (Column("id", "BIGINT"),), (Column("ds", "STRING"), Column("hour", "BIGINT")), 7)
KNOWN = Tables({**tables_as_catalogue(TABLES).schemas, "log": LOG}, parts={"log": ((("ds", "1"), ("hour", "2")),)})


def outcome(text: str, tables: dict[str, pa.Table] = TABLES, catalogue: Tables = KNOWN) -> str:
    """The error code of a statement, or "ok". A query is run in stages, and compared with the reference engine."""
    try:
        statement, stages = compile_statement(text, catalogue)
    except SqlError as error:
        failure = error
    else:
        if not isinstance(statement, Query) or any(t.name == "log" for t in statement.bound.find_all(exp.Table)):
            return "ok"
        try:
            answer, whole = run_plan(stages, tables, 2), run_whole(statement, tables)
        except SqlError as error:
            if error.code != RUNTIME:
                raise
            return RUNTIME
        assert same_rows(answer, whole, ordered=stages.ordered), text
        # What the platform does with the rows of a stage.
        Rows(answer, answer.column_names).select_part("shuffle", 0, 2)
        summarize_columns(answer)
        as_csv(answer)
        return "ok"
    assert failure.code in (PARSE, SEMANTIC, NO_TABLE, RUNTIME), f"{text}: {failure}"
    assert min(failure.line, failure.column) >= 1, text
    return failure.code


REJECTED = {
    "select z.nme from (select name from v) z": "column 10: no column nme in z; did you mean name?",
    "with w as (select name from v) select w.nme from w": "column 41: no column nme in w; did you mean name?",
    "select e.itm from t lateral view explode(list) e as item": "did you mean item?",
    "select 1 from v join v w using (nme)": "column 33: no column nme to join by; did you mean name?",
    "select a from v sort by nme": "column 25: no column nme in v; did you mean name?",
    "select uper(c) from t": "column 8: no function uper; did you mean upper?",
    "selct 1": "did you mean select?",
    "create table n (a bigitn)": "did you mean bigint?",
    "create table n like lgo": "column 21: no table lgo; did you mean log?",
    "select /*+ mapjion(u) */ 1 from u": "did you mean mapjoin?",
    "select /*+ mapjoin(w) */ 1 from u": "the hint names no table or alias w",
    "select c from t lateral view json_tuple(c, 'a') j as k": "supports explode and posexplode",
    "select current_setting('threads')": "no function current_setting",
    "select date_add(c, 1, 2) from t": "column 8: date_add takes 2 arguments, not 3",
    "select concat(c, , c) from t": "is not expected here",
    "select a from t for update": "column 17: FOR UPDATE is not supported",
    "select * except (a) from t": "is not supported",
    "select distinct on (a) a from t": "is not supported",
    "select a from t right semi join u on t.a = u.a": "RIGHT SEMI JOIN is not supported",
    "select a from t limit 1 + 1": "LIMIT needs an integer",
    "select * from (select a from t offset 2) z": "OFFSET needs LIMIT",
    "select interval 1 day": "INTERVAL cannot be a column",
    "with recursive r as (select 1 n union all select n + 1 from r) select n from r": "RECURSIVE is not supported",
    f"select 1 from t group by cube({', '.join(f'a + {n}' for n in range(30))})": "the maximum is 4096",
    f"select {'(' * 99}1{')' * 99}": "nested more than 24 levels",
    f"select 1{' + 1' * 999}": "nested more than 200 levels",
    "show tables like 'l*'": "column 13: here the end of the statement must come, not like",
    "show partitions log partition (ds='1')": "column 21: here the end of the statement must come",
    "desc log id": "column 10: here the end of the statement must come",
    "explain": "a statement must come",
    "set": "SET takes one name=value",
    "set a=1 select 1": "SET takes one name=value",
    "alter table log set lifecycle 3 days": "column 33: here the end of the statement must come",
    "alter table log add partition (ds='1', hour=": "a string or a number must come",
    "alter table log add partition (ds='1', hour='x')": "'x' is no BIGINT",
    "drop table t purge": "column 14: PURGE is not supported",
    "create table n": "exactly one of",
    "create table n (a int) as select 1": "exactly one of",
    "create table n (a)": "a column needs a name and a type",
    "create table n (a int not null)": "column 23: NOT NULL is not supported",
    "create table n (a json)": "is not supported",
    "create table n (a decimal(99, 2))": "is not supported",
    "create table n (a int) stored as orc": "column 24: STORED AS is not supported",
    "create table n (a int) tblproperties ('k'='v')": "the only table property is LIFECYCLE",
    "create external table n (a int)": "column 8: EXTERNAL is not supported",
    "create or replace table n (a int)": "column 11: REPLACE is not supported",
    "insert into log partition (ds, hour=1) select 1, 'x'": "must be the last ones",
    "insert into log partition (ds=concat('a', 'b'), hour=1) select 1": "PARTITION takes column='value'",
    "insert into log partition (ds='1', ds='2', hour=1) select 1": "column ds is there twice",
    "from t insert into v select a, c from u": "a SELECT without FROM",
}

STATEMENTS = """
show tables
show partitions log
desc extended log
alter table log set lifecycle 3
alter table log add if not exists partition (ds='1', hour=-2) partition (ds='2', hour=3)
drop table if exists t
create table if not exists n (a decimal(9, 2), m map<string, array<int>>) partitioned by (d string) lifecycle 3
create table n like log
create table n as select a, named_struct('k', c) s from t
insert overwrite table log partition (ds='1', hour) select a, b from t
insert into v (name, a) values ('x', 1), ('y', 2)
with w as (select a, c from t) insert into v select * from w
from t insert into v select a, c where b > 1
explain select cast(x as int), substr(c, 1, 2), if(a > 1, 'p', 'q') from t where c like 'x%' and b between 1 and 2
select list[0], map('k', a)['k'], date '2024-01-01' + interval 1 day, trim(c), extract(year from getdate()) from t
""".strip().splitlines()


@pytest.mark.parametrize("text", REJECTED, ids=lambda text: text[:60])
def test_rejected_with_position_and_reason(text: str) -> None:
    with pytest.raises(SqlError) as rejected:
        compile_statement(text, KNOWN)
    assert REJECTED[text] in str(rejected.value)
    assert rejected.value.line == 1
    assert rejected.value.code != INTERNAL


@pytest.mark.parametrize("text", STATEMENTS)
def test_accepted(text: str) -> None:
    assert outcome(text) == "ok"


def test_like_copies_columns_and_partition_columns_but_not_the_lifecycle() -> None:
    statement, _ = compile_statement("create table n like log", KNOWN)
    assert statement == CreateTable(TableSchema("n", LOG.columns, LOG.partitioned_by))


def test_sort_by_sorts_each_instance_and_chooses_the_rows_of_a_limit() -> None:
    """u.e is 0 to 19, dealt out to two instances as even and odd numbers."""
    for clause, expected in (("", [*range(18, -1, -2), *range(19, 0, -2)]), ("limit 2", [19, 18])):
        _, stages = compile_statement(f"select e from u sort by e desc {clause}", KNOWN)
        assert rows_of(run_plan(stages, TABLES, 2)) == [(e,) for e in expected]


@pytest.mark.parametrize(
    "value", ["9223372036854775807 + e", "c rlike '('", "factorial(99)", "date '9999-12-31' + interval 1 day"]
)
def test_errors_on_the_data_are_errors_of_the_statement(value: str) -> None:
    assert outcome(f"select {value} from u") == RUNTIME


def test_an_output_above_the_memory_limit_fails_the_statement(monkeypatch: pytest.MonkeyPatch) -> None:
    """Each of two instances joins 10 rows with 20: 200 BIGINTs are 1600 bytes."""
    assert outcome("select u.e from u, u w") == "ok"
    monkeypatch.setattr("feitian_sim.services.odps.sql.engine.MEMORY_BYTES", 1000)
    assert outcome("select u.e from u, u w") == RUNTIME


def test_a_defect_of_the_compiler_is_visible_as_an_internal_error(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("feitian_sim.services.odps.sql.statements.bind", None)
    with pytest.raises(SqlError, match=r"internal error of the simulator.*TypeError") as failed:
        compile_statement("select 1", KNOWN)
    assert failed.value.code == INTERNAL


def test_every_node_class_and_argument_of_sqlglot_is_listed_or_rejected() -> None:
    classes = [kind for kind in vars(exp).values() if isinstance(kind, type) and issubclass(kind, exp.Expression)]
    assert len(classes) > 900
    for kind in classes:
        assert ALLOWED.get(kind, frozenset()) <= set(kind.arg_types)
        unlisted = [{key: exp.Literal.number(1)} for key in kind.arg_types if key not in ALLOWED.get(kind, ())]
        for arguments in unlisted if kind in ALLOWED else [{}]:
            node = exp.Expression.__new__(kind)
            exp.Expression.__init__(node, **arguments)
            with pytest.raises(SqlError, match=r"is not (supported|allowed)"):
                check_syntax(node)


@pytest.mark.release
def test_every_listed_function_can_be_called() -> None:
    """A name on the list is useless if sqlglot builds a node for it that is not on the list."""
    special = {
        **dict.fromkeys(("DATEPART", "DATETRUNC"), "{}(getdate(), 'mm')"),
        **dict.fromkeys(("MAP_KEYS", "MAP_VALUES"), "{}(map(1, 2))"),
        **dict.fromkeys(("RAND", "RANDOM"), "a from t distribute by {}() --"),
        **dict.fromkeys(("PERCENTILE", "PERCENTILE_APPROX"), "{}(a, 0.5)"),
        "POSEXPLODE": "p from t lateral view {}(list) e as p, q --",
        "GROUPING": "{}(a) from t group by rollup(a) --",
        "GET_JSON_OBJECT": "{}(c, '$.a[0]')",
        "TRUNC": "{}(getdate(), 'MONTH')",
        "BASE64": "{}(unhex('ff'))",
        "WM_CONCAT": "{}(',', c)",
        "SUBSTRING_INDEX": "{}(c, '.', 1)",
        "SHA2": "{}(c, 256)",
    }

    def calls(name: str) -> list[str]:
        if name in special:
            return [special[name].format(name)]
        count = ARITY[name][0]
        pairs = (("c", "c"), ("b", "b"), ("c", "b"), ("getdate()", "b"), ("list", "'1'"), ("a > 1", "b"))
        plain = [f"{name}({', '.join([first, rest, rest][:count])})" for first, rest in pairs]
        return [*plain, f"{name}(c, c, 1)", f"{name}(c, 1, c)", f"{plain[1]} over (order by a)"]

    unusable = [name for name in ARITY if not any(outcome(f"select {c} from t") in ("ok", RUNTIME) for c in calls(name))]
    assert unusable == []


#: Inserted by the mutator. If a statement with a marker is accepted, it must not compile to what it was without.
MARKERS = ("zzz", "77", "'zzz'", "(77)", ", 77", ", zzz")
CLAUSES = (
    "distinct", "not", "null", "*", "()", "as", "all", "over ()", "limit 1", "order by 1", "group by 1", "having true",
    "desc", "left", "full", "natural", "semi", "outer", "using (a)", "ignore nulls", "with rollup", "sort by a", "[0]",
    "cluster by a", "union all select 1", "filter (where true)", "partition (ds='1')", "-", "1e999", "(select 1)", ".",
)  # fmt: skip
OPERANDS = (
    "a", "b", "c", "x", "a", "b", "c", "list", "1", "0", "-1", "1.5", "1e308", "null", "true", "''", "'2024-01-31'",
    "getdate()", "map(1, 2)", "count(*)", "(select max(e) from u)", "interval 1 day", "distinct a", "(a, b)", "*",
)  # fmt: skip
FORMS = (
    "{} + {}", "{} / {}", "{} % {}", "{} = {}", "{} < {}", "{} in ({})", "{} like {}", "{}[{}]", "{} is {}", "{} . {}",
    "cast({} as date)", "cast({} as decimal)", "case when {} then {} end", "{} || {}", "sum({}) over (order by {})", "{}",
)  # fmt: skip


def expression(draw: Random) -> str:
    """A call or an operation with operands of any type."""
    if draw.random() < 0.5:
        return draw.choice(FORMS).format(*draw.choices(OPERANDS, k=2))
    name = draw.choice(sorted(ARITY))
    low, high = ARITY[name]
    return f"{name}({', '.join(draw.choices(OPERANDS, k=draw.randint(low, min(high, 4))))})"


def mutant(draw: Random, texts: list[str]) -> tuple[str, str | None]:
    """A valid statement with one edit, and the original if the edit is a marker."""

    def format_text(text: str) -> list[str]:
        return [text[token.start : token.end + 1] for token in tokenize_script(text)]

    original = draw.choice(STATEMENTS if draw.random() < 0.35 else texts)
    parts, other = format_text(original), format_text(draw.choice(texts))
    at, edit = draw.randrange(len(parts) + 1), draw.randrange(11)
    names = [index for index, part in enumerate(parts) if part in ("a", "b", "c", "x", "e", "list", "1")] or [0]
    match edit:
        case 0:
            parts.insert(at, draw.choice(MARKERS))
        case 1 | 2:
            parts.insert(at, draw.choice(CLAUSES))
        case 3:
            del parts[at : at + draw.randint(1, 3)]
        case 4:
            parts[at : at + 1] = [draw.choice(draw.choice((other, parts)))]
        case 5:
            parts[at:] = other[draw.randrange(len(other) + 1) :]
        case 6 | 7 | 8 | 9:
            parts[draw.choice(names)] = expression(draw)
        case _:
            parts[at:at] = ["(", *parts[at : at + 3], ")"]
            del parts[at + 5 : at + 8]
    return " ".join(parts), original if edit == 0 else None


def check_mutant(seed: int) -> str:
    text, original = mutant(Random(seed), [line for line in QUERIES.splitlines() if line and not line.startswith("--")])
    found = outcome(text)
    if found == "ok" and original is not None:
        assert compile_statement(text, KNOWN) != compile_statement(original, KNOWN), f"partly ignored: {text}"
    return found


@pytest.mark.slow
def test_mutants_of_valid_statements() -> None:
    outcomes = Counter(check_mutant(seed) for seed in range(MUTANTS))
    assert min(outcomes["ok"], outcomes[PARSE], outcomes[SEMANTIC]) > MUTANTS / 20


def hive_statements(file: Path) -> list[str]:
    """The texts in Hive's dialect in a test file of sqlglot. An expression becomes a SELECT."""
    nodes: list[ast.expr] = []
    for node in ast.walk(ast.parse(file.read_text())):
        if isinstance(node, ast.Call) and getattr(node.func, "attr", "").startswith(("validate_", "parse_one")):
            nodes += node.args[:2]
        elif isinstance(node, ast.Dict):
            nodes += [v for k, v in zip(node.keys, node.values, strict=True) if getattr(k, "value", None) == "hive"]
    texts = dict.fromkeys(n.value for n in nodes if isinstance(n, ast.Constant) and isinstance(n.value, str))
    starts = ("SELECT", "WITH", "FROM", "INSERT", "CREATE", "ALTER", "DROP", "SET", "DESC", "SHOW", "LOAD", "MSCK", "USE")
    return [text if text.lstrip("( \n").upper().startswith(starts) else f"SELECT {text} FROM src" for text in texts]


def tables_for(text: str, values: pa.Array) -> dict[str, pa.Table]:
    """The tables that a statement reads, each with the columns that it names, so that it gets past name resolution."""
    try:
        (tree,) = MaxCompute().parse(text)
    except SqlglotError, ValueError:
        return {}
    columns = dict.fromkeys([c.name.lower() for c in tree.find_all(exp.Column) if not c.is_star] or ["c"], values)
    return {".".join(part.name for part in table.parts).lower(): pa.table(columns) for table in tree.find_all(exp.Table)}


#: The column values with which each statement is tried.
VALUES = (pa.array(["2024-01-02", None]), pa.array([1, 2]), pa.array([["a"], []]))


@pytest.mark.release
def test_hive_statements_of_sqlglot() -> None:
    file = SQLGLOT / "tests/dialects/test_hive.py"
    if not file.exists():
        pytest.skip("sqlglot's test files are not there: `make test` unpacks them, or set FEITIAN_SQLGLOT_SOURCE")
    texts, accepted = hive_statements(file), 0
    for text in texts:
        catalogues = (tables_for(text, values) for values in VALUES)
        accepted += any(outcome(text, tables, tables_as_catalogue(tables)) == "ok" for tables in catalogues)
    assert len(texts) > 200
    assert accepted > 80
