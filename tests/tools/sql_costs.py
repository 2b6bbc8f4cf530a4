"""Measures the CPU time of SQL operators in Spark, the source of the defaults of ``odps.costs``.

Needs PySpark and Java, and about two CPU minutes: ``python -m tests.tools.sql_costs``. Rows are generated in memory, so
that no time is spent on a storage format. Each query counts with the fastest of its runs, after the JIT compiler's work.

On one core of a shared Xeon at 2 GHz, Spark 3.5 took these times, in ns:

- ``expression``: 1.7.
- ``pattern``: 1,352 for ``regexp_extract``.
- ``hash_insert``: 214 in a join.
- ``hash_probe``: 101 for a grouped row, and 51 for a row of a map join's large side.
- ``pair``: 11.2 with three expressions.
- ``compare``: 48 in a sort, and 31 in a shuffle join.
- ``window``: 2,658 with its sort.
- ``shuffle``: 512 with 16 bytes of ``exchange``.
"""

import importlib
import math
from typing import Any

_ROWS = 2_000_000
_SMALL_ROWS = 65_536
_RUNS = 3


def _table(rows: int, keys: int) -> str:
    """Return a subquery with ``keys`` sparse keys in random order. It has one partition, so it needs no shuffle."""
    return f"(SELECT xxhash64(id % {keys}) k, id v FROM range({rows}))"


def _task_cpu_ns(spark: Any) -> int:
    """Return the CPU time of all tasks so far, without that of the driver and the garbage collector."""
    context = spark.sparkContext._jsc.sc()
    context.listenerBus().waitUntilEmpty()
    registry = context.env().metricsSystem().getSourcesByName("executor").head().metricRegistry()
    return int(registry.counter("cpuTime").getCount())


def _measure_ns(spark: Any, sql: str) -> int:
    times_ns = []
    for _ in range(_RUNS):
        before_ns = _task_cpu_ns(spark)
        spark.sql(sql).write.format("noop").mode("overwrite").save()
        times_ns.append(_task_cpu_ns(spark) - before_ns)
    return min(times_ns)


def main() -> None:
    """Print each cost in nanoseconds, as the difference between a query with the operator and one without it."""
    builder = importlib.import_module("pyspark.sql").SparkSession.builder.master("local[1]")
    options = {"spark.ui.enabled": "false", "spark.sql.adaptive.enabled": "false", "spark.driver.memory": "2g"}
    spark = builder.config(map=options).config("spark.sql.shuffle.partitions", 2).getOrCreate()
    unique = _table(_ROWS, _ROWS)
    repeated = _table(5 * _ROWS, _SMALL_ROWS)
    small = _table(_SMALL_ROWS, _SMALL_ROWS)
    pair_side = _table(5000, 5000)
    texts = f"(SELECT concat('https://example.com/items/', k) url FROM {_table(_ROWS // 4, _ROWS)})"
    copy = f"SELECT * FROM {unique}"
    shuffle = f"SELECT /*+ REPARTITION(k) */ * FROM {unique}"
    total = f"SELECT max(k + v) FROM {repeated}"
    join = "SELECT /*+ {}(b) */ max(a.v + b.v) FROM {} a JOIN {} b ON a.k {} b.k"
    measurements = (
        ("expression", f"SELECT max(if(k % 7 > 2, k * 3 + v, k / 5 - v) + v) FROM {repeated}", total, 7 * 5 * _ROWS),
        ("pattern", f"SELECT regexp_extract(url, 'items/(.*)', 1) FROM {texts}", f"SELECT * FROM {texts}", _ROWS // 4),
        ("hash_probe, join", join.format("BROADCAST", repeated, small, "="), total, 5 * _ROWS),
        ("hash_probe, grouping", f"SELECT k, max(v) FROM {repeated} GROUP BY k", total, 5 * _ROWS),
        ("hash_insert", join.format("SHUFFLE_HASH", _table(1, 1), unique, "="), copy, _ROWS),
        ("pair, with 3 expressions", join.format("BROADCAST", pair_side, pair_side, "<>"), "SELECT 1", 5000**2),
        ("compare", f"{copy} SORT BY k, v", copy, _ROWS * math.log2(_ROWS)),
        ("shuffle, with 16 bytes of exchange", shuffle, copy, _ROWS),
        ("row of a sort-merge join", join.format("MERGE", unique, unique, "="), "SELECT 1", 2 * _ROWS),
        ("window, with its sort", f"SELECT rank() OVER (PARTITION BY k % 1000 ORDER BY k) FROM {unique}", copy, _ROWS),
        # No default comes from this one. It tests whether the costs add up.
        ("row of a distinct count", f"SELECT count(DISTINCT k) FROM {unique}", "SELECT 1", _ROWS),
    )
    for name, sql, baseline, count in measurements:
        print(f"{name}: {(_measure_ns(spark, sql) - _measure_ns(spark, baseline)) / count:.1f}", flush=True)
    spark.stop()


if __name__ == "__main__":
    main()
