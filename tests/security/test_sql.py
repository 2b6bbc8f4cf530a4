"""A bad SQL statement fails alone, and is reported before the run with its file, line and key."""

from pathlib import Path

import pytest

from feitian_sim.scenario import build, load, load_text
from feitian_sim.services.odps import errors
from feitian_sim.services.odps.facts import AnswerRead
from tests.support.paths import TEST_DATA
from tests.support.services.odps_harness import OdpsHarness

CASES = TEST_DATA / "robustness"
BASE = """\
name: sql
duration: 1m
cluster: {racks: 4, machines_per_rack: 2, machine: {cores: 8, memory: 64GiB}}
pangu: {}
fuxi: {}
odps: {tables: [{name: people, rows: 10, columns: 'name STRING'}]}
load:
"""


def run_case(name: str) -> tuple[list[str], dict[str, str]]:
    """The warnings of a case, and the answer or error of each statement."""
    loaded = load(CASES / name)
    platform = build(loaded)
    answers: list[AnswerRead] = []
    platform.sim.facts.subscribe(AnswerRead, lambda *fact: answers.append(fact[-1]))
    platform.run()
    warnings = [str(warning) for warning in loaded.warnings if ".queries." in warning.key]
    return warnings, {answer.name: answer.text for answer in answers}


@pytest.mark.slow
def test_misspelt_column_of_a_subquery() -> None:
    """`nme` starts at column 10 of `select t.nme ...`, whose value starts at line 16, column 13 of the file."""
    (warning,), answers = run_case("sql-typo.yaml")
    error = "line 1, column 10: no column nme in t; did you mean name?"
    assert warning.endswith(f"yaml:16:13: load[0].queries.typo: statement typo will fail: ODPS-0130071: {error}")
    assert error in answers["typo"]
    assert "ODPS-" not in answers.get("like", "")


@pytest.mark.slow
def test_json_tuple() -> None:
    """`LATERAL` follows the 23 characters of `SELECT item FROM sales `."""
    (warning,), answers = run_case("sql-json-tuple.yaml")
    error = "ODPS-0130071: line 1, column 24: LATERAL VIEW supports explode and posexplode"
    assert error in warning
    assert error in answers["q"]


@pytest.mark.slow
def test_statements_that_fail_on_the_platform_leave_it_serving() -> None:
    harness = OdpsHarness(tables=[{"name": "big", "rows": 10**6, "columns": "a BIGINT, s STRING"}])
    codes = {
        "create table p (a bigint) partitioned by (d string)": None,
        "insert into p partition (d) select a, s from big": errors.NO_ROWS,
        "insert into p partition (d) select 1, null": errors.RUNTIME,
        "explain select 1 from big a, big b, big c, big d order by 1": errors.SEMANTICS,
        "create table w as select a.a from big a, big b, (select 1 from big limit 1000) c": errors.SEMANTICS,
        "select date '9999-12-31' + interval 1 day": errors.RUNTIME,
        "create table q like p": None,
        "insert into q partition (d='x') values (7)": None,
    }
    answers = harness.start(*codes, wants_rows=False)
    harness.until(lambda: len(answers) == len(codes))
    assert [getattr(answer, "code", None) for answer in answers] == list(codes.values())
    assert harness.run("select * from q") == [(7, "x")]


@pytest.mark.slow
def test_insert_whose_table_is_dropped_while_it_waits() -> None:
    harness = OdpsHarness(projects={"default": {"queries": 1}}, costs={"start": "10s"})
    harness.run("create table p (a bigint)")
    harness.start("select 1")
    waiting = harness.start("insert into p values (1)")
    harness.until(lambda: bool(harness.table("odps.query_started")))
    harness.run("drop table p")
    harness.until(lambda: bool(waiting))
    assert getattr(waiting[0], "code", None) == errors.DDL


def warnings_of(loads: str, folder: Path = Path()) -> list[str]:
    return [str(warning) for warning in load_text(BASE + loads, folder).warnings]


def test_lint_follows_the_tables_of_a_sql_file(tmp_path: Path) -> None:
    script = "create table copy like people;\nselect name from copy; select nme from copy;\n"
    (tmp_path / "q.sql").write_text(f"{script}drop table copy;\n-- name: late\nselect 1\n  from copy;")
    typo, dropped = warnings_of("- {kind: odps-queries, clients: 1, file: q.sql}", tmp_path)
    assert "q.sql:2:31: load[0].file: statement 3 will fail: ODPS-0130071: no column nme in copy" in typo
    assert "q.sql:6:8: load[0].file: statement late will fail: ODPS-0130131: no table copy" in dropped


@pytest.mark.parametrize(("reader_start", "count"), [("0s", 1), ("5s", 0), ("9s", 0)])
def test_lint_knows_the_tables_of_loads_that_do_not_start_later(reader_start: str, count: int) -> None:
    loads = f"""\
- {{kind: odps-queries, name: reader, clients: 1, start: {reader_start}, queries: {{q: select a from made}}}}
- {{kind: odps-queries, name: maker, clients: 1, start: 5s, queries: {{q: create table made (a int)}}}}
"""
    assert len(warnings_of(loads)) == count


def test_lint_warns_that_set_has_no_effect() -> None:
    (warning,) = warnings_of("- {kind: odps-queries, clients: 1, queries: {q: set odps.sql.x=1}}")
    assert "SET odps.sql.x has no effect" in warning
