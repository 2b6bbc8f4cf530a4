"""The skew that is estimated from statistics, compared with that of the same query on real rows."""

import numpy as np
import pyarrow as pa
import pytest

from feitian_sim.services.odps.rows import summarize_columns
from feitian_sim.services.odps.sql import Query, Tables, parse, plan
from feitian_sim.services.odps.sql.catalogue import ColumnStatistics, TableStatistics
from feitian_sim.services.odps.sql.partition import split
from feitian_sim.services.odps.sql.skew import KeyClass, compute_instance_shares
from tests.support.services.stage_runner import check, outputs_of, tables_as_catalogue

ROWS, INSTANCES = 20_000, 8
_random = np.random.default_rng(1)
TABLES = {
    "t": pa.table(
        {
            "id": np.arange(ROWS),
            "k": pa.array(_random.integers(1000, size=ROWS), mask=_random.random(ROWS) < 0.8),
            "even": _random.integers(2000, size=ROWS),
            "one": np.full(ROWS, 7),
            "day": pa.array(_random.integers(365, size=ROWS, dtype=np.int32), pa.date32()),
        }
    ),
    "d": pa.table({"k": np.arange(1000), "x": np.arange(1000)}),
}
CATALOGUE = Tables(
    tables_as_catalogue(TABLES).schemas,
    {
        name: TableStatistics(len(table), {column: ColumnStatistics(*rest) for column, *rest in summarize_columns(table)})
        for name, table in TABLES.items()
    },
)
RANK = "select id, rank() over (partition by {} order by id) r from {}"
#: The share of the busiest instance without skew, and with 80 % of the rows under one key.
EVEN, NULLS = 1 / INSTANCES, 0.8 + 0.2 / INSTANCES


@pytest.mark.slow
@pytest.mark.parametrize(
    ("text", "expected"),
    [
        (RANK.format("even", "t"), EVEN),
        (RANK.format("k", "t"), NULLS),
        (RANK.format("one", "t"), 1),
        (RANK.format("k, one", "t"), NULLS),
        (RANK.format("k, even", "t"), EVEN),
        (RANK.format("k + 1", "t"), NULLS),
        (RANK.format("id % 1", "t"), 1),
        (RANK.format("pmod(id, 1)", "t"), 1),
        (RANK.format("year(day)", "t"), 1),
        (RANK.format("coalesce(k, -1)", "t"), NULLS),
        (RANK.format("coalesce(k, id)", "t"), EVEN),
        (RANK.format("case when k is null then -id else k end", "t"), EVEN),
        (RANK.format("if(k is not null, k, -1)", "t"), NULLS),
        (RANK.format("k", "t where k is not null"), EVEN),
        (RANK.format("k", "t where k > 10"), EVEN),
        (RANK.format("k", "t where k is null"), 1),
        (RANK.format("even", "t where even = 5"), 1),
        (RANK.format("j", "(select id, nvl(k, 0) j from t) s"), NULLS),
        (RANK.format("k", "(select id, k from t union all select id, even from t) s"), 0.4 + 0.6 / INSTANCES),
        (RANK.format("k", "(select distinct id, k from t) s"), NULLS),
        (RANK.format("k", "(select k, max(id) id from t group by k) s"), EVEN),
        (RANK.format("x", "t left join d on t.id = d.k"), 0.95 + 0.05 / INSTANCES),
        ("select id, x from t join d on t.k = d.k", NULLS),
        ("select id, x from t left join d on t.k = d.k", NULLS),
        ("select id, x from d join t on t.one = d.k", 1),
        ("with c as (select id, k from t) select a.id from c a join c b on a.k = b.k", NULLS),
        ("select k, sum(id) from t group by k", EVEN),
        ("select k, median(id) from t group by k", NULLS),
        ("select k, count(distinct id) from t group by k", EVEN),
        ("select k, count(distinct id), sum(even) from t group by k", NULLS),
        ("select distinct k from t", EVEN),
        ("select k from t intersect select k from d", NULLS),
        ("select id, k from t distribute by k", NULLS),
        ("select id from t distribute by k sort by id", NULLS),
        ("select id, k + 1 j from t cluster by j", NULLS),
        ("select distinct id, k from t distribute by k", NULLS),
        ("select id, k from t distribute by rand()", EVEN),
    ],
)
def test_the_busiest_instance_gets_the_share_that_it_gets_of_real_rows(text: str, expected: float) -> None:
    """Stage by stage, for the rows that are shuffled and for those that each instance produces."""
    (query,) = parse(text, CATALOGUE)
    assert isinstance(query, Query)
    made = plan(query, CATALOGUE, broadcast_bytes=0)
    outputs = outputs_of(made, TABLES, INSTANCES)
    shuffled = []
    for stage in made.stages:
        rows = pa.concat_tables(outputs[stage.name])
        produced = max(compute_instance_shares(stage.output_skew, INSTANCES), default=EVEN)
        if len(rows) > 100:
            assert produced == pytest.approx(max(map(len, outputs[stage.name])) / len(rows), abs=0.05), stage.sql
        if stage.shuffle_by:
            shuffled.append(max(compute_instance_shares(stage.shuffle_skew, INSTANCES), default=EVEN))
            real = max(map(len, split(rows, stage.shuffle_by, INSTANCES))) / len(rows)
            assert shuffled[-1] == pytest.approx(real, abs=0.05), stage.sql
    assert max(shuffled) == pytest.approx(expected, abs=0.05)


@pytest.mark.slow
@pytest.mark.parametrize(
    "text",
    [
        "select k, count(*) n from t group by k distribute by n",
        "select * from (select * from t distribute by k) t join d on t.k = d.k distribute by x",
        "select id, (select max(x) from d) m from t distribute by k order by id limit 5",
        "select k from d union all select k from t distribute by k",
        "select 1 a distribute by a",
    ],
)
def test_distribute_by_does_not_change_the_answer(text: str) -> None:
    assert check(text, TABLES)


def test_as_many_keys_as_instances_leave_a_third_of_them_idle() -> None:
    """Balls into bins: an instance gets none of n keys with probability (1 - 1/n)^n = 0.368."""
    shares = compute_instance_shares((KeyClass(1.0, 1000, (0,)),), 1000)
    assert sum(shares) == pytest.approx(1)
    assert shares.count(0) / 1000 == pytest.approx(0.368, abs=0.03)
    assert 4 <= max(shares) * 1000 <= 8


@pytest.mark.parametrize(
    ("text", "rows"),
    [
        ("select id from t where k >= 500", 2000),
        ("select id from t where not k >= 500", 2000),
        ("select id from t join d on t.k = d.k", 4000),
        ("select id from t left join d on t.k = d.k", 20_000),
        ("select id from t left join d on t.k = d.k where x is null", 16_000),
    ],
)
def test_null_matches_nothing(text: str, rows: int) -> None:
    """Of 20,000 rows, 4,000 have a key, which is uniform in 0..999."""
    (query,) = parse(text, CATALOGUE)
    assert isinstance(query, Query)
    assert plan(query, CATALOGUE).stages[-1].rows_estimate == pytest.approx(rows, rel=0.05)
