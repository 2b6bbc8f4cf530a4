"""ODPS in a whole small cell: statements, answers, quotas, and what continues when processes die."""

from collections import Counter
from pathlib import Path
from typing import Any

import pyarrow as pa
import pyarrow.parquet
import pytest

from feitian_sim.kernel import SECOND, ScenarioError
from feitian_sim.services.odps.config import TableConfig
from feitian_sim.services.odps.errors import OdpsError
from feitian_sim.services.odps.tables import load_initial_table
from tests.support.services.odps_harness import OdpsHarness

ROWS = [(f"s{number % 7}", f"2024-01-0{1 + number % 3}", number * number % 101) for number in range(2000)]
SALES = {"name": "sales", "file": "sales.csv", "partitioned_by": ["day"]}


@pytest.fixture
def folder(tmp_path: Path) -> Path:
    text = "shop,day,amount\n" + "".join(f"{shop},{day},{amount}\n" for shop, day, amount in ROWS)
    (tmp_path / "sales.csv").write_text(text)
    return tmp_path


def _totals(day: str = "") -> list[tuple[str, int]]:
    counts: Counter[str] = Counter()
    for shop, of, amount in ROWS:
        counts[shop] += amount * (day in of)
    return sorted(counts.items())


def test_a_query_runs_as_a_job_and_gives_the_answer_of_its_rows(folder: Path) -> None:
    harness = OdpsHarness(folder, tables=[SALES])
    assert harness.run("SELECT shop, sum(amount) AS total FROM sales GROUP BY shop ORDER BY shop") == _totals()
    (job,) = harness.table("fuxi.job_ended")
    assert job["ok"]
    assert job["instances"] > 3, "the table is read by several instances"


@pytest.mark.slow
def test_partitions_that_a_query_does_not_need_are_not_read(folder: Path) -> None:
    harness = OdpsHarness(folder, tables=[SALES])
    found = harness.run(
        "SELECT shop, sum(amount) AS total FROM sales WHERE day = '2024-01-02' GROUP BY shop ORDER BY shop"
    )
    assert found == _totals("2024-01-02")
    harness.run("SELECT shop, sum(amount) AS total FROM sales GROUP BY shop ORDER BY shop")
    one, every = [row["instances"] for row in harness.table("fuxi.job_ended")]
    assert one < every


@pytest.mark.slow
def test_insert_overwrite_replaces_a_partition_and_insert_into_adds(folder: Path) -> None:
    harness = OdpsHarness(folder, tables=[SALES])
    harness.run("CREATE TABLE best (shop STRING, total BIGINT) PARTITIONED BY (day STRING)")
    day = "INSERT {} TABLE best PARTITION (day = 'x') SELECT shop, sum(amount) FROM sales GROUP BY shop"
    harness.run(day.format("OVERWRITE"), day.format("INTO"))
    assert harness.run("SELECT count(*) FROM best") == [(14,)]
    harness.run(day.format("OVERWRITE"))
    assert harness.run("SELECT shop, total FROM best ORDER BY shop") == _totals()
    # Values that the rows have make a partition each.
    harness.run("INSERT OVERWRITE TABLE best PARTITION (day) SELECT shop, sum(amount), day FROM sales GROUP BY shop, day")
    names = [name for (name,) in harness.run("SHOW PARTITIONS best")]
    assert names == ["day=2024-01-01", "day=2024-01-02", "day=2024-01-03", "day=x"]


def test_a_table_is_deleted_when_its_lifecycle_ends(folder: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """With days of a minute."""
    monkeypatch.setattr("feitian_sim.services.odps.warehouse.DAY", 60 * SECOND)
    harness = OdpsHarness(folder, tables=[SALES])
    harness.run("CREATE TABLE short LIFECYCLE 1 AS SELECT shop FROM sales", "CREATE TABLE long (shop STRING)")
    assert harness.run("SHOW TABLES") == [("long",), ("sales",), ("short",)]
    harness.sim.run_until(harness.sim.now + 70 * SECOND)
    assert harness.run("SHOW TABLES") == [("long",), ("sales",)]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("text", "code", "phrase"),
    [
        ("SELEC shop FROM sales", "ODPS-0130161", "line 1"),
        ("SELECT shpo FROM sales", "ODPS-0130071", "line 1, column 8: no column shpo in sales; did you mean shop?"),
        ("SELECT * FROM sale", "ODPS-0130131", "did you mean sales?"),
        ("ALTER TABLE sales DROP PARTITION (day = '1999-01-01')", "ODPS-0110061", "there are day=2024-01-01"),
        ("CREATE TABLE sales (x BIGINT)", "ODPS-0110061", "there is a table sales already"),
    ],
)
def test_a_wrong_statement_is_rejected_with_the_code_of_the_real_service(
    folder: Path, text: str, code: str, phrase: str
) -> None:
    harness = OdpsHarness(folder, tables=[SALES])
    with pytest.raises(OdpsError) as error:
        harness.run(text)
    assert error.value.code == code
    assert phrase in error.value.text


def test_a_row_on_which_a_query_fails_fails_it_with_the_reason(folder: Path) -> None:
    harness = OdpsHarness(folder, tables=[SALES])
    with pytest.raises(OdpsError, match="ODPS-0121095"):
        harness.run("SELECT sum(amount * 9223372036854775807) FROM sales")


@pytest.mark.slow
def test_on_a_table_with_statistics_alone_queries_run_by_size(folder: Path) -> None:
    table = {"name": "big", "columns": "id BIGINT, text STRING", "rows": 500_000, "files": 4}
    harness = OdpsHarness(folder, tables=[table], split="64MiB")
    with pytest.raises(OdpsError, match="only statistics are known"):
        harness.run("SELECT count(*) FROM big")
    assert harness.run("SELECT id, count(*) FROM big GROUP BY id", wants_rows=False) == []
    (job,) = harness.table("fuxi.job_ended")
    assert job["ok"]
    assert job["instances"] >= 2
    harness.run("CREATE TABLE copy AS SELECT id FROM big", wants_rows=False)
    assert "500000 rows" in harness.run("DESC copy")[-1][2]


@pytest.mark.slow
def test_queries_share_the_quota_of_their_project(folder: Path) -> None:
    """With one query at a time the others wait in their order."""
    harness = OdpsHarness(folder, tables=[SALES], projects={"default": {"queries": 1}})
    several = [harness.start("SELECT count(*) FROM sales") for _ in range(3)]
    harness.until(lambda: all(several))
    waited = [row["waited_s"] for row in harness.table("odps.query_started")]
    assert waited[0] == 0 < waited[1] < waited[2]
    started = [row["time_s"] for row in harness.table("odps.query_started")]
    ended = [row["time_s"] for row in harness.table("odps.query_ended")]
    assert started[1] >= ended[0]


@pytest.mark.slow
def test_a_project_over_its_quota_rejects_what_would_not_fit(folder: Path) -> None:
    harness = OdpsHarness(folder, tables=[SALES], projects={"default": {"storage": "40kB"}})
    harness.run("CREATE TABLE few AS SELECT shop FROM sales LIMIT 3")
    with pytest.raises(OdpsError, match="QuotaExceeded"):
        harness.run("CREATE TABLE many AS SELECT * FROM sales")
    assert harness.run("SHOW TABLES") == [("few",), ("sales",)]
    harness.sim.run_until(harness.sim.now + 5 * SECOND)
    kept, rejected = (f"/odps/default/{row['query']}/" for row in harness.table("odps.query_started"))
    namespace = harness.pangu.masters.core.context.state.namespace
    assert namespace.list_names(kept)
    assert not namespace.list_names(rejected)


@pytest.mark.slow
def test_a_query_survives_its_master_its_job_master_and_its_workers(folder: Path) -> None:
    harness = OdpsHarness(folder, tables=[SALES], costs={"start": "5s"})
    answers = harness.start("SELECT shop, sum(amount) AS total FROM sales GROUP BY shop ORDER BY shop")
    harness.until(lambda: bool(harness.table("odps.query_started")))

    def master() -> Any:
        return next(master for master in harness.odps.masters if master.term is not None)

    first = master()
    first.daemon.kill()
    harness.sim.run_until(harness.sim.now + 5 * SECOND)
    (job,) = harness.fuxi._kinds["job"].servers.values()  # type: ignore[attr-defined]
    for place in job.core.pool.list_machines()[:2]:
        harness.datacenter.machines[place].crash("test")
    job.kill()
    harness.until(lambda: bool(answers))
    (answer,) = answers
    assert not isinstance(answer, OdpsError), answer
    assert answer is not None
    assert list(zip(*answer.table.to_pydict().values(), strict=True)) == _totals()
    assert master() is not first


@pytest.mark.slow
def test_a_statement_fails_when_its_answer_cannot_be_read(folder: Path) -> None:
    harness = OdpsHarness(folder, tables=[SALES])
    answers = harness.start("SELECT count(*) AS sales FROM sales")

    def stop_pangu(*_: object) -> None:
        for daemon in harness.pangu.daemons:
            harness.sim.call_later(0, daemon.kill)

    harness.sim.facts.subscribe("odps.query_ended", stop_pangu)
    harness.until(lambda: bool(answers))
    assert isinstance(answers[0], OdpsError)
    assert "its answer cannot be read" in answers[0].text
    assert harness.table("odps.statement")[-1]["error"] == answers[0].code


@pytest.mark.slow
def test_a_key_that_most_rows_have_makes_one_instance_of_the_next_stage_slow(tmp_path: Path) -> None:
    """Rows are numbered within their shop, so that all of a shop go to one instance."""

    def critical_s(shops: list[int]) -> float:
        (tmp_path / "orders.csv").write_text("shop,text\n" + "".join(f"{shop},{'x' * 20}\n" for shop in shops))
        harness = OdpsHarness(tmp_path, tables=[{"name": "orders", "file": "orders.csv"}], costs={"exchange": 1e6})
        harness.run("SELECT max(n) FROM (SELECT row_number() OVER (PARTITION BY shop ORDER BY text) AS n FROM orders) o")
        (job,) = harness.table("fuxi.job_ended")
        return float(job["critical_s"])

    even = [number % 50 for number in range(3000)]
    skewed = [7 if number % 10 else number % 50 for number in range(3000)]
    assert critical_s(skewed) > 2 * critical_s(even)


def test_explain_shows_stages_sizes_and_times(folder: Path) -> None:
    harness = OdpsHarness(folder, tables=[SALES])
    stages = harness.run("EXPLAIN SELECT shop, sum(amount) FROM sales WHERE day = '2024-01-02' GROUP BY shop ORDER BY 2")
    assert "sales (1 partitions)" in stages[0][1]
    assert int(stages[0][2]) >= 1
    assert stages[-1][1].endswith("(gathered)")


def test_a_table_whose_file_does_not_fit_is_rejected(folder: Path) -> None:
    with pytest.raises(ScenarioError, match="partitioned by month"):
        OdpsHarness(folder, tables=[{**SALES, "partitioned_by": ["month"]}])


@pytest.mark.parametrize(
    ("content", "message"), [(b"a,A\n1,2\n", "more than one column 'a'"), (b"a,\xe9\n1,2\n", "not in UTF-8")]
)
def test_a_file_with_unusable_names_of_columns_is_rejected(tmp_path: Path, content: bytes, message: str) -> None:
    (tmp_path / "mine.csv").write_bytes(content)
    with pytest.raises(ScenarioError, match=message):
        load_initial_table(TableConfig(name="mine", file="mine.csv"), tmp_path.joinpath)


def test_a_type_that_the_service_does_not_have_becomes_the_nearest_one(tmp_path: Path) -> None:
    (tmp_path / "mine.csv").write_text("opens\n12:30:00\n")
    rows = {"count": pa.array([200], pa.uint8()), "city": pa.array(["Oslo"]).dictionary_encode()}
    pyarrow.parquet.write_table(pa.table(rows), tmp_path / "mine.parquet")
    tables = [
        load_initial_table(TableConfig(name="mine", file=file), tmp_path.joinpath)[0]
        for file in ("mine.csv", "mine.parquet")
    ]
    assert [table.columns for table in tables] == [(("opens", "STRING"),), (("count", "BIGINT"), ("city", "STRING"))]


class WordCount:
    """Counts the letters of shops."""

    def map(self, row: dict[str, Any]) -> Any:
        for letter in row["shop"]:
            yield letter, 1

    def reduce(self, key: str, values: list[int]) -> Any:
        yield key, sum(values)


@pytest.mark.slow
def test_f7_a_users_mapreduce_program_runs_over_a_table(folder: Path) -> None:
    harness = OdpsHarness(folder, tables=[SALES], programs={"own.py:WordCount": WordCount()})
    harness.run("CREATE TABLE letters (letter STRING, times BIGINT)", "jar own.py:WordCount sales letters")
    right = Counter(letter for shop, _, _ in ROWS for letter in shop)
    assert harness.run("SELECT letter, times FROM letters ORDER BY letter") == sorted(right.items())
    with pytest.raises(OdpsError, match="not among the files that the scenario names"):
        harness.run("jar other.py:Count sales letters")


def test_a_query_whose_job_is_submitted_is_known_to_the_next_master(
    folder: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Otherwise the job of a client that has gone runs outside of its project's quota, and its query never ends."""
    harness = OdpsHarness(folder, tables=[SALES])
    first = next(server for server in harness.odps.masters if server.term is not None)
    assert first.term is not None
    log = first.term.warehouse.log._log
    append = log.append
    # The first master's log is slow.
    monkeypatch.setattr(log, "append", lambda *record: first.process.owner.start_timer(SECOND, append, *record))
    started_ns: list[int] = []
    accepted_ns: list[int] = []

    def kill(*_: object) -> None:
        if not started_ns:
            harness.sim.call_later(0, first.daemon.kill)
        started_ns.append(harness.sim.now)

    harness.sim.facts.subscribe("odps.query_started", kill)
    harness.sim.facts.subscribe("odps.query_ended", lambda _, fact: accepted_ns.append(fact.start_ns))
    harness.run("SELECT count(*) AS sales FROM sales")
    # A query that only the client's retry has brought back was accepted later.
    assert accepted_ns[0] <= started_ns[0]
