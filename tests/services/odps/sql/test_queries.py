"""Queries of every form: the stages give the reference engine's answer, for any number of instances."""

import subprocess
import sys
from random import Random

import pytest

from feitian_sim.services.odps.sql import QueryPlan, StageInput, TableInput, parse, plan
from tests.support.services.random_queries import QueryMaker, tables
from tests.support.services.sample_queries import QUERIES, TABLES
from tests.support.services.stage_runner import check, tables_as_catalogue


@pytest.mark.slow
@pytest.mark.parametrize("text", [line for line in QUERIES.splitlines() if line and not line.startswith("--")])
def test_stages_give_the_reference_engines_answer(text: str) -> None:
    check(text, TABLES, broadcast_bytes=0)
    if "join" in text or text.count("from") > 1:
        check(text, TABLES, broadcast_bytes=1e9, instances=2)


@pytest.mark.slow
def test_random_queries_are_answered_as_by_one_engine() -> None:
    answered = 0
    for seed in range(20):
        own = Random(seed)
        made = tables(own)
        rows = check(QueryMaker(own).query(), made, broadcast_bytes=own.choice((0, 150, 1e9)), instances=2)
        answered += rows > 0
    assert answered > 7


def planned(text: str, **options: float) -> QueryPlan:
    catalogue = tables_as_catalogue(TABLES)
    (query,) = parse(text, catalogue)
    return plan(query, catalogue, **options)


def exchanges(made: QueryPlan) -> list[str]:
    return [item.exchange for stage in made.stages for item in stage.inputs if isinstance(item, StageInput)]


def test_a_small_side_of_a_join_is_broadcast_and_large_ones_are_shuffled() -> None:
    text = "select t.b, u.e from t join u on t.a = u.a"
    assert exchanges(planned(text, broadcast_bytes=1e9)) == ["broadcast"]
    assert exchanges(planned(text, broadcast_bytes=0)) == ["shuffle", "shuffle"]


def test_mapjoin_requests_a_broadcast() -> None:
    text = "select /*+ mapjoin(u) */ t.b, u.e from t join u on t.a = u.a"
    assert exchanges(planned(text, broadcast_bytes=0)) == ["broadcast"]


def test_rows_that_lie_right_are_not_moved_again() -> None:
    text = "select t.a, count(*) from t join u on t.a = u.a join v on v.a = t.a group by t.a"
    made = planned(text, broadcast_bytes=0)
    assert len(made.stages) == 4  # three tables are read; one stage joins and groups


def test_sums_are_formed_before_the_shuffle() -> None:
    first, last = planned("select c, sum(a) from t group by c").stages
    assert "GROUP BY" in first.sql
    assert "GROUP BY" in last.sql
    assert first.shuffle_by == ("c",)


def test_each_instance_gives_only_its_first_rows() -> None:
    first, last = planned("select a from t order by a limit 5 offset 2").stages
    assert "LIMIT 7" in first.sql
    assert last.single


def test_only_needed_columns_are_read() -> None:
    (stage,) = planned("select a from t where c = 'x'").stages
    assert stage.inputs == (TableInput("t", "t", ("a", "c")),)


@pytest.mark.slow
def test_plans_are_the_same_in_every_process() -> None:
    program = """
import sys
sys.path[:0] = sys.argv[1:]
from tests.services.odps.sql.test_queries import some_plans
print(some_plans())
"""
    # This process has a hash seed of its own.
    command = [sys.executable, "-c", program, *sys.path]
    other = subprocess.run(command, env={"PYTHONHASHSEED": "7"}, capture_output=True, text=True, check=True)
    assert other.stdout.strip() == some_plans()


def some_plans() -> str:
    texts = [line for line in QUERIES.splitlines() if line and not line.startswith("--")]
    return "\n".join(str(planned(text, broadcast_bytes=0)) for text in texts[::5])
