"""The oracle of SQL: a query pays for each row that it handles, and pays the same by size as with real rows.

It shrinks the tables of a scenario, generates rows that have their statistics, and runs the queries on both forms. The
costs of starting an instance and of scanning are set to zero, because they would hide all others.

A query pays at least 1 ns for each row that its joins and filters produce. Its CPU time and input by size are within
15 % of those on generated rows.
"""

from collections.abc import Iterator, Mapping
from pathlib import Path
from random import Random
from tempfile import TemporaryDirectory
from typing import Any

import numpy as np
import pyarrow as pa
import pyarrow.parquet
import sqlglot

from feitian_sim.services.odps.sql import run_stage
from tests.support.services.odps_harness import OdpsHarness
from tests.tools.accuracy.trial import TOLERANCES, Finding, Trial

Node = dict[str, Any]

#: Rows of the largest table after shrinking.
_ROWS = 50_000
#: No engine handles a row or a pair of rows faster.
_MIN_ROW_S = 1e-9
_SOURCES = (
    "sales s",
    "sales s JOIN shops h ON s.shop = h.shop",
    "sales s LEFT JOIN shops h ON s.shop = h.shop",
    "shops h LEFT JOIN sales s ON s.shop = h.shop",
    "sales s JOIN rates r ON s.price <> r.rate",
)
_FILTERS = (
    "s.price >= 0",
    "s.price < 30",
    "s.day > 2",
    "s.day IN (1, 2, 4)",
    "s.shop IN (SELECT shop FROM shops)",
    "EXISTS (SELECT 1 FROM shops e WHERE e.shop = s.shop)",
)
_QUERIES = (
    "SELECT sum(s.price * 2) FROM {}",
    "SELECT s.shop, sum(s.price) FROM {} GROUP BY s.shop",
    "SELECT count(DISTINCT s.shop) FROM {}",
    "SELECT s.shop, s.price FROM {} ORDER BY s.price LIMIT 100",
    "SELECT s.shop, s.price FROM {} ORDER BY s.price",
    "SELECT rank() OVER (PARTITION BY s.shop ORDER BY s.price) FROM {}",
)


def draw_warehouse(random: Random) -> tuple[Node, dict[str, str]]:
    """Return a section ``odps`` whose tables are given by size, and queries on them by name."""
    rows = random.choice((2, 5)) * 10**6
    shops = rows // random.choice((5, 50))
    skew: Node = random.choice(({}, {"nulls": 0.4}, {"most_common": [0.3, 0.1]}))
    days: Node = random.choice(({"low": 1, "high": 4}, {"values": [1, 2, 3, 4]}))
    partitioned_by = ["day"] if "values" in days or random.random() < 0.5 else []
    statistics = {"shop": {"distinct": shops} | skew, "price": {"low": 0, "high": 99}, "day": days}
    tables = [
        _describe_table("sales", rows, statistics) | {"files": random.choice((1, 3)), "partitioned_by": partitioned_by},
        _describe_table("shops", shops, {"shop": {"distinct": shops}}),
        _describe_table("rates", 10, {"rate": {"low": 0, "high": 9}}),
    ]
    queries = {}
    for number in range(4):
        source = f"{random.choice(_SOURCES)} WHERE {random.choice(_FILTERS)}"
        queries[f"q{number}"] = random.choice(_QUERIES).format(source)
    return {"tables": tables, "broadcast_threshold": random.choice(("0B", "10MB"))}, queries


def _describe_table(name: str, rows: int, statistics: Node) -> Node:
    columns = ", ".join(f"{column} BIGINT" for column in statistics)
    return {"name": name, "columns": columns, "rows": rows, "statistics": statistics}


def check_sql_work(trial: Trial) -> Iterator[Finding]:
    """Yield the queries that are too cheap for their rows, or whose cost depends on how the tables are given."""
    odps = trial.data.get("odps", {})
    tables = odps.get("tables", ())
    # Rows can be generated only for columns that have statistics.
    if tables and all(len(table.get("statistics", ())) == len(table["columns"].split(",")) for table in tables):
        queries = [text for load in trial.data.get("load", ()) for text in load.get("queries", {}).values()]
        yield from compare_forms(odps, queries)


def compare_forms(odps: Mapping[str, Any], queries: list[str]) -> Iterator[Finding]:
    """Apply the oracle to a section ``odps`` whose columns are all BIGINT."""
    factor = _ROWS / max(table["rows"] for table in odps["tables"])
    sized_tables = [_shrink(table, factor) for table in odps["tables"]]
    contents = {table["name"]: _generate(table) for table in sized_tables}
    settings: dict[str, Any] = {
        **odps,
        "split": "128KiB",
        "exchange_split": "256KiB",
        "costs": {"start": "0s", "scan": 0},
    }
    with TemporaryDirectory() as folder:
        real_tables: list[dict[str, Any]] = []
        for table in sized_tables:
            file = f"{table['name']}.parquet"
            pyarrow.parquet.write_table(contents[table["name"]], Path(folder, file))
            real_tables.append(table | {"file": file, "rows": None, "statistics": {}})
        settings["tables"] = real_tables
        real = OdpsHarness(Path(folder), **settings)
    settings["tables"] = sized_tables
    sized = OdpsHarness(**settings)
    for text in queries:
        by_size = _measure(sized, text)
        with_rows = _measure(real, text)
        rows = _count_source_rows(text, contents)
        if (work_s := min(by_size["CPU time"], with_rows["CPU time"])) < rows * _MIN_ROW_S:
            yield "a query does not pay for its rows", f"{text}: {work_s:.3g} s for {rows} rows"
        for name, value in with_rows.items():
            if abs(by_size[name] - value) > TOLERANCES["duration"] * value:
                yield f"{name} differs by size", f"{text}: {by_size[name]:.4g} against {value:.4g} with rows"


def _shrink(table: Node, factor: float) -> Node:
    def scale(count: int) -> int:
        return max(min(count, 100), round(count * factor))

    statistics = {
        name: column | {"distinct": scale(column["distinct"])} if "distinct" in column else column
        for name, column in table["statistics"].items()
    }
    return table | {"rows": scale(table["rows"]), "statistics": statistics}


def _generate(table: Node) -> pa.Table:
    random = np.random.default_rng(1)
    rows = table["rows"]
    columns = {}
    for name, column in table["statistics"].items():
        domain = column.get("values") or range(column.get("low", 0), column.get("distinct") or column["high"] + 1)
        counts = [round(share * rows) for share in column.get("most_common", ())]
        nulls = round(column.get("nulls", 0) * rows)
        values = [None] * nulls + np.repeat(domain[: len(counts)], counts).tolist()
        values += np.resize(domain[len(counts) :], rows - len(values)).tolist()
        columns[name] = pa.array(values, pa.int64()).take(random.permutation(rows))
    return pa.table(columns)


def _measure(harness: OdpsHarness, text: str) -> dict[str, float]:
    answers = harness.start(text, wants_rows=False)
    jobs = len(harness.table("fuxi.job_ended"))
    harness.until(lambda: bool(answers))
    if isinstance(answers[0], Exception):
        raise answers[0]
    harness.until(lambda: len(harness.table("fuxi.job_ended")) > jobs)
    return {
        "CPU time": harness.table("fuxi.job_ended")[-1]["work_s"],
        "input": harness.table("odps.query_started")[-1]["input_bytes"],
    }


def _count_source_rows(text: str, contents: Mapping[str, pa.Table]) -> int:
    """Count the rows after FROM and WHERE, without the planner."""
    query = sqlglot.parse_one(text, into=sqlglot.exp.Select)
    for clause in ("group", "order", "limit"):
        query.set(clause, None)
    return int(run_stage(query.select("count(*)", append=False).sql("duckdb"), contents).column(0)[0].as_py())
