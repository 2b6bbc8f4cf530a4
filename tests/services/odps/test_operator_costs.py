"""The first questions of SQL users, against hand values: joins, skew, pruning, distinct counts, sorts and reducers."""

from math import log2
from pathlib import Path
from random import Random
from typing import Any

import pyarrow as pa
import pytest

from feitian_sim.kernel import ScenarioError
from feitian_sim.scenario import build, load_text
from feitian_sim.services.odps.compiler import Compiled, Compiler
from feitian_sim.services.odps.config import OdpsConfig, TableConfig
from feitian_sim.services.odps.decisions import describe_decisions
from feitian_sim.services.odps.errors import OdpsError
from feitian_sim.services.odps.explain import describe_plan
from feitian_sim.services.odps.metrics import load_requests
from feitian_sim.services.odps.query_job import JobBuilder, StageCost
from feitian_sim.services.odps.records import Partition, partition_id
from feitian_sim.services.odps.stored_table import StoredTable
from feitian_sim.services.odps.tables import load_initial_table
from tests.support.load_requests import measure_whole_run
from tests.support.paths import TEST_DATA
from tests.support.services.odps_harness import OdpsHarness
from tests.support.services.stage_runner import check
from tests.tools.accuracy.sql_work import compare_forms, draw_warehouse

LOG = {
    "name": "log",
    "columns": "k BIGINT, dt STRING",
    "rows": 30_000,
    "partitioned_by": ["dt"],
    "statistics": {"dt": {"low": 20240216, "high": 20240316}},
}
BIG = {
    "name": "big",
    "columns": "k BIGINT, hot BIGINT",
    "rows": 10**8,
    "statistics": {"k": {"distinct": 10**5}, "hot": {"distinct": 10**5, "most_common": ["30%"]}},
}
SMALL = {"name": "small", "columns": "k BIGINT", "rows": 10**5}


class Planner:
    """Compiles statements without a cluster. One column of ``big`` has 8 instances, and only operators cost time."""

    def __init__(self, **settings: Any) -> None:
        defaults = {"tables": [BIG, SMALL, LOG], "split": "100MB", "costs": {"start": "0s", "scan": 0, "exchange": 0}}
        self.config = OdpsConfig.model_validate(defaults | settings)

    def find(self, _: str, name: str) -> StoredTable | None:
        for table, partitions in (load_initial_table(table, Path) for table in self.config.tables if table.name == name):
            records = [
                Partition(partition_id(table, values), table.id, values, ((str(values), *files[0][:2]),))
                for values, files in partitions
            ]
            return StoredTable(table, records)
        return None

    def compile(self, text: str) -> Compiled:
        return Compiler(self.config, {}).compile("default", text, self)

    def costs(self, text: str) -> list[StageCost]:
        compiled = self.compile(text)
        return list(JobBuilder(self.config, ()).estimate_costs(compiled.plan, compiled.tables).values())


def sort_ns(rows: float) -> float:
    return 40 * rows * log2(rows)


@pytest.mark.parametrize(
    ("text", "expected_ns"),
    [
        ("SELECT k + 1 FROM big WHERE k <> 3", 1e8 * 2 * 2),
        ("SELECT regexp_replace(dt, '2', '') FROM log", 3e4 * 1400),
        ("SELECT b.k FROM big b JOIN small s ON b.k = s.k", 8e5 * 210 + 1e8 * (75 + 5)),
        ("SELECT count(*) FROM big b JOIN small s ON b.k <> s.k", 1e13 * (5 + 2 + 2)),
        ("SELECT count(*) FROM big CROSS JOIN small", 1e13 * (5 + 2)),
        ("SELECT k FROM big b WHERE EXISTS (SELECT 1 FROM small s WHERE s.k > b.k)", 1e13 * (5 + 2)),
        # Each of 8 instances meets every key.
        ("SELECT count(DISTINCT k) FROM big", 1e8 * 75 + 8e5 * (210 + 350 + 75) + 1e5 * 210),
        ("SELECT k FROM big ORDER BY k", 1e8 * 350 + sort_ns(1e8)),
        ("INSERT OVERWRITE TABLE small SELECT k FROM big ORDER BY k", 1e8 * 350 + sort_ns(1e8)),
        ("SELECT k FROM big SORT BY k", 8 * sort_ns(1e8 / 8)),
        ("SELECT k FROM big ORDER BY k LIMIT 10", 1e8 * 40),
        ("SELECT rank() OVER (ORDER BY k) FROM big", 1e8 * (350 + 1800) + sort_ns(1e8)),
    ],
)
def test_operators_cost_their_rows(text: str, expected_ns: float) -> None:
    work_ns = sum(cost.instances * cost.compute_ns for cost in Planner().costs(text))
    assert work_ns == pytest.approx(expected_ns, rel=0.01)


@pytest.mark.parametrize("reducers", [10, 40])
@pytest.mark.parametrize(("key", "hot_rows"), [("k", 0), ("hot", 3e7)])
def test_more_reducers_do_not_help_a_hot_key(reducers: int, key: str, hot_rows: float) -> None:
    planner = Planner(broadcast_threshold="0B", exchange_instances=reducers)
    join = planner.costs(f"SELECT s.k FROM big b JOIN small s ON b.{key} = s.k")[-1]
    rows = hot_rows + (1e8 - hot_rows) / reducers
    assert join.max_compute_ns == pytest.approx(rows * (350 + 5) + sort_ns(rows), rel=0.01)


def test_a_key_that_is_hot_on_both_sides_matches_quadratically() -> None:
    join = Planner().costs("SELECT count(*) FROM big a JOIN big b ON a.hot = b.hot")[2]
    assert join.max_compute_ns == pytest.approx(3e7**2 * (5 + 2), rel=0.01)


@pytest.mark.parametrize(
    ("text", "phrase"),
    [
        ("1 FROM small s JOIN big b ON b.k = s.k", "map join of s (800 kB), within odps.broadcast_threshold of 10 MB"),
        ("/*+ MAPJOIN(b) */ 1 FROM big b JOIN small s ON b.k = s.k", "map join of b (800 MB), by its hint"),
        ("/*+ MAPJOIN(a) */ 1 FROM big a RIGHT JOIN big b ON a.k = b.k", "map join of a (800 MB), by its hint"),
        ("/*+ MAPJOIN(b) */ 1 FROM big a LEFT SEMI JOIN big b ON a.k = b.k", "map join of b (800 MB), by its hint"),
        ("1 FROM small s LEFT JOIN big b ON b.k = s.k", "an outer join cannot broadcast its preserved side s"),
        ("1 FROM big b FULL JOIN small s ON b.k = s.k", "shuffle join of s, as a full outer join cannot broadcast"),
        ("1 FROM small WHERE k IN (SELECT k FROM big)", "shuffle join of a subquery (800 MB), above"),
        ("1 FROM small WHERE k NOT IN (SELECT k FROM big)", "map join of a subquery (800 MB), as this IN or NOT IN"),
        ("1 FROM big a JOIN big b ON a.hot = b.k", "one instance gets 41.7 % of the shuffle by hot"),
        ("k FROM log WHERE dt = '2024-03-01'", "reads 0 of 30 partitions of log, whose first is dt=20240216"),
        ("1 FROM log l JOIN small s ON l.dt = s.k", "reads 30 of 30 partitions of log, as only constants prune"),
    ],
)
def test_the_plan_gives_its_reasons(text: str, phrase: str) -> None:
    assert phrase in describe_plan(Planner().compile(f"SELECT {text}"))


@pytest.mark.parametrize(
    ("source", "partitions"),
    [
        ("log l WHERE dt > '20240229'", 16),
        ("log l WHERE substr(dt, 1, 6) = '202402'", 14),
        ("(SELECT * FROM log) l WHERE dt IN ('20240229', '20240301')", 2),
        ("small s LEFT JOIN log l ON s.k = l.k AND dt = '20240301'", 1),
        ("small s LEFT JOIN log l ON s.k = l.k WHERE dt = '20240301'", 1),
        ("log m JOIN log l ON m.dt = l.dt WHERE m.dt = '20240301'", 1),
        ("log l LEFT JOIN small s ON s.k = l.k AND dt = '20240301'", 30),
    ],
)
def test_filters_prune_partitions_and_count_once(source: str, partitions: int) -> None:
    stages = Planner(broadcast_threshold="0B").compile(f"SELECT l.k FROM {source}").plan.stages
    scans = [(len(scan.partitions), stage.rows_estimate) for stage in stages for scan in stage.scans if scan.partitions]
    assert {(count, round(rows)) for count, rows in scans} == {(partitions, 1000 * partitions)}


@pytest.mark.parametrize(
    ("statistics", "expected"),
    [
        ({"low": "2023-12-31", "high": "2024-01-01"}, {"2023-12-31": 15_000, "2024-01-01": 15_000}),
        ({"low": 202312, "high": 202401}, {"202312": 15_000, "202401": 15_000}),
        ({"values": ["cn", "us"], "most_common": [0.9]}, {"cn": 27_000, "us": 3000}),
    ],
)
def test_partitions_follow_from_statistics(statistics: dict[str, Any], expected: dict[str, int]) -> None:
    config = TableConfig.model_validate(LOG | {"statistics": {"dt": statistics}})
    assert TableConfig.model_validate(config.model_dump(mode="json")) == config
    assert {values[0]: files[0][1] for values, files in load_initial_table(config, Path)[1]} == expected


@pytest.mark.parametrize(
    ("statistics", "message"),
    [
        ({"distinct": 3}, "must give its values"),
        ({"distinct": 3, "low": 1, "high": 4}, "there are 4 values"),
        ({"low": 1, "high": 1e12}, "at most 60,000"),
    ],
)
def test_unclear_partitions_are_rejected(statistics: dict[str, Any], message: str) -> None:
    with pytest.raises(ScenarioError, match=message):
        load_initial_table(TableConfig.model_validate(LOG | {"statistics": {"dt": statistics}}), Path)


@pytest.mark.parametrize(
    "text",
    [
        "SELECT k FROM t WHERE k IN (SELECT k FROM u)",
        "SELECT k, k IN (SELECT k FROM u) b FROM t",
        "SELECT k FROM t WHERE k NOT IN (SELECT k FROM u)",
        "SELECT /*+ MAPJOIN(t) */ t.k FROM t JOIN u ON t.k = u.k LEFT JOIN u w ON w.k = t.k + 1",
        "SELECT t.k FROM t LEFT JOIN u ON t.k = u.k WHERE u.k > 1",
        "SELECT u.k FROM (SELECT min(k) k FROM t) m LEFT JOIN u ON m.k = u.k",
    ],
)
def test_strategies_do_not_change_the_answer(text: str) -> None:
    check(text, {"t": pa.table({"k": [*range(1, 20), None]}), "u": pa.table({"k": [1, 2, 2, 7, None]})})


@pytest.mark.slow
def test_tables_by_size_cost_what_real_rows_cost() -> None:
    odps, queries = draw_warehouse(Random(2))
    assert list(compare_forms(odps, list(queries.values()))) == []


@pytest.mark.slow
@pytest.mark.parametrize("table", [{"file": "t.csv"}, {"rows": 20_000}])
def test_a_map_join_needs_its_memory(tmp_path: Path, table: dict[str, Any]) -> None:
    """20,000 x (8 + 48) bytes exceed 1 MiB, and half of them fit."""
    (tmp_path / "t.csv").write_text("k\n" + "\n".join(map(str, range(20_000))))
    tables = [{"name": "t", "columns": "k BIGINT"} | table]
    harness = OdpsHarness(tmp_path, tables=tables, split="1MB", worker={"memory": "1MiB"})
    join = "SELECT count(*) FROM t a JOIN t b ON a.k = b.k"
    harness.run(f"{join} WHERE b.k < 10000", wants_rows=False)
    with pytest.raises(OdpsError, match=r"needs 1\.12 MB of memory for 20,000 rows"):
        harness.run(join, wants_rows=False)


@pytest.mark.slow
def test_a_sort_spills_beyond_its_memory() -> None:
    """80 MB are written and read again, on two disks of less than 200 MB/s."""
    times_s = []
    for memory in ("1GiB", "64MiB"):
        harness = OdpsHarness(tables=[SMALL | {"rows": 10**7}], split="1GB", worker={"cpu": 1, "memory": memory})
        harness.run("SELECT k FROM small ORDER BY k", wants_rows=False)
        (statement,) = harness.table("odps.statement")
        times_s.append(statement["time_s"] - statement["start_s"])
    assert times_s[1] > times_s[0] + 0.4


@pytest.mark.slow
def test_a_partition_that_was_written_by_size_can_be_read() -> None:
    harness = OdpsHarness(tables=[SMALL], split="1GB")
    harness.run(
        "CREATE TABLE u (k BIGINT) PARTITIONED BY (dt STRING)",
        "INSERT INTO u PARTITION (dt='1') SELECT k FROM small",
        "SELECT k FROM u WHERE dt = '1'",
        wants_rows=False,
    )
    assert harness.table("odps.query_started")[-1]["input_bytes"] == 800_000


def run_case(name: str, *overrides: str) -> Any:
    return build(load_text((TEST_DATA / f"models/odps-{name}.yaml").read_text(), overrides=overrides)).run()


@pytest.mark.slow
def test_a_map_join_saves_the_shuffle_and_the_sort() -> None:
    """Each of 14 reducers gets 9.29 million rows of 27 bytes, instead of a probe of 75 ns for each."""
    tables = run_case("common-join-cannot-be-chosen", "odps.broadcast_threshold=0B").tables
    common_s, map_s = tables.read_column("fuxi.job_ended", "critical_s")
    rows = 130e6 / 14
    assert common_s - map_s == pytest.approx((rows * (270 + 350 - 75) + sort_ns(rows)) / 1e9, rel=0.03)
    assert list(describe_decisions(tables)) == [
        "common: shuffle join of small (900 kB), above odps.broadcast_threshold of 0 B; instances by stage: 14, 1, 14",
        "mapjoin: map join of small (900 kB), by its hint; instances by stage: 1, 14",
    ]


@pytest.mark.slow
def test_all_pairs_take_hours_and_an_oversized_map_join_fails() -> None:
    tables = run_case("join-costs-no-cpu-or-memory").tables
    assert tables.read_column("odps.statement", "load").tolist() == ["equal", "too-large"]
    assert next(describe_decisions(tables)).text == (
        "fails too-large/q with ODPS-0121095: the map join in stage s2 needs 25.6 GB of memory for 400,000,000 rows "
        "(6.4 GB), and odps.worker.memory is 2.15 GB: raise it, or join on equal keys, without a hint and above "
        "odps.broadcast_threshold"
    )
    row = measure_whole_run(load_requests(tables).select_load("too-large"))
    assert (row.errors, row.succeeded, row.rate_per_s) == (1, 0, 0)


@pytest.mark.release
def test_eleven_of_31_partitions_are_read_in_equal_parts() -> None:
    """A row stores 92 bytes: the partition column is in the name of its folder."""
    result = run_case("sized-table-has-no-partitions")
    assert result.metrics["odps.read_bytes"] == 110e6 * 92
    assert result.metrics["odps.stored_bytes"] == 310e6 * 92
    assert result.tables.read_column("fuxi.job_ended", "critical_s")[0] == pytest.approx(0.47 + 10.12 / 38 * 30, rel=0.01)
    assert list(describe_decisions(result.tables)) == [
        "recent: reads 11 of 31 partitions of orders; instances by stage: 38"
    ]


def test_many_small_files_are_scanned_in_parallel() -> None:
    """Each of the 366 days is a partition with one tiny file, and an instance takes 100 files."""
    planner = Planner(tables=[LOG | {"statistics": {"dt": {"low": 20240101, "high": 20241231}}}])
    assert planner.compile("SELECT k FROM log").plan.stages[0].instances == 4
    assert planner.compile("SELECT k FROM log WHERE dt < '20240201'").plan.stages[0].instances == 1
