"""Functions of MaxCompute have its values, also where the engine or the translation would give others."""

from datetime import date, datetime
from decimal import Decimal
from typing import Any

import pyarrow as pa
import pytest

from feitian_sim.services.odps.sql import SqlError
from tests.support.services.stage_runner import rows_of, run_whole

TABLES = {
    "t": pa.table(
        {
            "i": pa.array([1, 2, 3, None], pa.int64()),
            "s": ["3", "10", None, "abc"],
            "x": [1.5, -2.5, None, 4.0],
            "d": pa.array([date(2024, 1, 31)] * 4, pa.date32()),
        }
    )
}

VALUES: dict[str, Any] = {
    # casts to whole numbers drop the fraction; what is no number gives NULL
    "cast(3.7 as bigint)": 3,
    "cast(-3.7 as int)": -3,
    "cast('3.7' as bigint)": 3,
    "cast('abc' as bigint)": None,
    "cast(true as int)": 1,
    "cast(1.25 as decimal) + 0.001": Decimal("1.251"),
    # texts as numbers
    "'1' + 1": 2.0,
    "'3' * '2'": 6.0,
    "7 / 2": 3.5,
    "7 div 2": 3,
    "1 / 0": None,
    "pmod(-7, 3)": 2,
    # NULL
    "greatest(1, null)": None,
    "least(2, 1)": 1,
    "greatest(1, 3, 2)": 3,
    "nvl(null, 3)": 3,
    "isnull(null)": True,
    "size(null)": -1,
    "concat('a', null)": None,
    "concat_ws(',', 'a', null, 'b')": "a,b",
    # texts
    "substr('hello', 0, 2)": "he",
    "substr('hello', 1, 2)": "he",
    "substr('hello', -3, 2)": "ll",
    "substr(12345, 2, 2)": "23",
    "concat(1, 'a')": "1a",
    "instr('hello', 'l')": 3,
    "split('a,b', ',')[1]": "b",
    "split_part('a,b,c', ',', 2)": "b",
    "regexp_replace('aXbX', 'X', '-')": "a-b-",
    "regexp_extract('foo12', '([a-z]+)([0-9]+)', 2)": "12",
    "substring_index('a.b.c', '.', 2)": "a.b",
    "substring_index('a.b.c', '.', -1)": "c",
    "find_in_set('b', 'a,b')": 2,
    "str_to_map('a:1,b:2', ',', ':')['b']": "2",
    "get_json_object('{\"a\": {\"b\": 3}}', '$.a.b')": "3",
    "'a_b' like 'a\\\\_b'": True,
    "'axb' like 'a\\\\_b'": False,
    "'abc' rlike 'b'": True,
    # collections
    "size(array(1, 2))": 2,
    "size(map('a', 1))": 1,
    "array(5, 6)[1]": 6,
    "map('a', 1)['a']": 1,
    # dates
    "to_date('20240315', 'yyyymmdd')": datetime(2024, 3, 15),
    "to_date('2024-03-15 10:20:30', 'yyyy-mm-dd hh:mi:ss')": datetime(2024, 3, 15, 10, 20, 30),
    "to_date('2024-03-15')": date(2024, 3, 15),
    "to_char(cast('2024-03-15 10:20:30' as datetime), 'yyyymmdd hh-mi-ss')": "20240315 10-20-30",
    "to_char(12)": "12",
    "date_format('2024-03-15 10:11:12', 'yyyy/MM/dd HH:mm')": "2024/03/15 10:11",
    "dateadd(date '2024-01-31', 1, 'mm')": date(2024, 2, 29),
    "dateadd('2024-01-01 00:00:00', 5, 'mi')": datetime(2024, 1, 1, 0, 5),
    "datediff('2024-03-01', '2024-02-28')": 2,
    "datediff('2006-01-01 00:00:00', '2005-12-31 23:59:59', 'yyyy')": 1,
    "datetrunc('2011-12-07 16:28:46', 'mm')": datetime(2011, 12, 1),
    "datepart('2011-12-07 16:28:46', 'hh')": 16,
    "date '2024-01-31' + interval 1 day": date(2024, 2, 1),
    "date_sub('2024-03-01', 1)": date(2024, 2, 29),
    "add_months('2024-01-31', 1)": datetime(2024, 2, 29),
    "last_day('2024-02-03')": date(2024, 2, 29),
    "lastday('2024-02-03')": datetime(2024, 2, 29),
    "weekday('2024-01-07')": 6,
    "dayofweek('2024-01-07')": 1,
    "weekofyear('2024-01-01')": 1,
    "quarter('2024-05-01')": 2,
    "hour('2024-05-01 10:00:00')": 10,
    "unix_timestamp('1970-01-02 00:00:00')": 86400,
    "unix_timestamp(getdate())": 60,
    "unix_timestamp()": 60,
    "from_unixtime(86400)": "1970-01-02 00:00:00",
    "getdate()": datetime(1970, 1, 1, 0, 1),
    "current_date": date(1970, 1, 1),
}

OVER_ROWS = {
    "stddev(i), stddev_samp(i), variance(i), var_samp(i)": (
        pytest.approx((2 / 3) ** 0.5),
        1.0,
        pytest.approx(2 / 3),
        1.0,
    ),
    "wm_concat(',', s), wm_concat('-', i)": ("10,3,abc", "1-2-3"),
    "collect_list(i), collect_set(s)": ([1, 2, 3], ["10", "3", "abc"]),
    "sum(i), sum(s), avg(s), count(*), count(i)": (6, 13.0, 6.5, 4, 3),
    "percentile(i, 0.5), median(i), percentile(i, 0.3), percentile_approx(i, 0.3)": (2.0, 2.0, 1.6, 1.6),
}

KEPT = {
    "s = 3": [1],
    "s in (3, 10)": [1, 2],
    "i in ('1', '2')": [1, 2],
    "s between 1 and 5": [1],
    "d = '2024-01-31' and i > '1'": [2, 3],
}


@pytest.mark.parametrize("expression", VALUES)
def test_value(expression: str) -> None:
    ((value,),) = rows_of(run_whole(f"select {expression}", {}, now_ns=60_000_000_000))
    assert value == VALUES[expression]
    assert isinstance(value, datetime) == isinstance(VALUES[expression], datetime)


@pytest.mark.parametrize("expressions", OVER_ROWS)
def test_value_over_rows(expressions: str) -> None:
    assert rows_of(run_whole(f"select {expressions} from t", TABLES)) == [OVER_ROWS[expressions]]


@pytest.mark.parametrize("condition", KEPT)
def test_texts_are_compared_as_what_they_meet(condition: str) -> None:
    assert rows_of(run_whole(f"select i from t where {condition} order by i", TABLES)) == [(i,) for i in KEPT[condition]]


def test_grouping_sets() -> None:
    tables = {"t": pa.table({"a": ["x", "x", "y"], "b": [1, 2, 1]})}
    rolled = "select a, b, count(*) from t group by a, b with rollup"
    assert rows_of(run_whole(f"{rolled} order by a, b", tables)) == [
        (None, None, 3),
        ("x", None, 2),
        ("x", 1, 1),
        ("x", 2, 1),
        ("y", None, 1),
        ("y", 1, 1),
    ]
    sets = "select a, b, count(*), grouping(b) from t group by a, b grouping sets ((a), (b)) order by a, b"
    assert rows_of(run_whole(sets, tables)) == [(None, 1, 2, 0), (None, 2, 1, 0), ("x", None, 2, 1), ("y", None, 1, 1)]


def test_semi_and_anti_joins() -> None:
    tables = {"t": pa.table({"a": [1, 1, 2, None]}), "u": pa.table({"a": [1, 1, 3, None]})}
    assert rows_of(run_whole("select * from t left semi join u on t.a = u.a", tables)) == [(1,), (1,)]
    assert rows_of(run_whole("select * from t left anti join u on t.a = u.a order by a", tables)) == [(None,), (2,)]


def test_null_is_the_smallest_value() -> None:
    assert rows_of(run_whole("select i from t order by i", TABLES)) == [(None,), (1,), (2,), (3,)]
    assert rows_of(run_whole("select i from t order by i desc", TABLES)) == [(3,), (2,), (1,), (None,)]


@pytest.mark.parametrize("text", ["select rand()", "select uuid() from t", "select i from t tablesample (10 percent)"])
def test_what_gives_another_answer_each_time_is_rejected(text: str) -> None:
    with pytest.raises(SqlError, match="a run must give the same answer again"):
        run_whole(text, TABLES)


def test_queries_read_tables_alone() -> None:
    with pytest.raises(SqlError, match="no table"):
        run_whole("select * from read_csv('/etc/passwd')", TABLES)
