"""Reads of many keys, partitioned inserts, bursts and cached queries, each against values worked out by hand."""

from collections.abc import Mapping
from typing import Any

import pyarrow as pa
import pytest

from feitian_sim.checking.invariant import InvariantViolated
from feitian_sim.kernel.sql_connection import CachedQueries
from feitian_sim.scenario import build, load_text
from feitian_sim.services.odps.invariants import _apply_insert, _parse
from feitian_sim.services.ots.invariants import LinearizableRows
from feitian_sim.workloads.facts import Invoked, Returned


@pytest.mark.parametrize(
    ("op", "argument", "result", "is_legal"),
    [
        ("sweep", "g0/r0 g1/r0", "g1/r0=a", True),
        ("sweep", "g0/r0 g1/r0", "", False),
        ("sweep", "g0/r0 g1/r0", "g1/r0=a g1/r0=a", False),
        ("fetch", "g0/r0 g1/r0", "g0/r0=a g1/r0=a", False),
        ("remove", "a", "", True),
        ("remove", "b", "", False),
        ("remove", "b", "!bad-version", True),
        ("touch", "", "", True),
        ("touch", "", "!no-node", False),
    ],
)
def test_an_operation_after_one_write(op: str, argument: str, result: str, is_legal: bool) -> None:
    checker = LinearizableRows()
    handlers = checker.build_subscriptions()
    for number, step in enumerate([("put", "a", ""), (op, argument, result)]):
        handlers["history.invoked"](2 * number, Invoked("ots.rows", "load", "c", number, "g1/r0", *step[:2]))
        handlers["history.returned"](2 * number + 1, Returned("load", "c", number, "ok", step[2]))
    if is_legal:
        checker.at_end(4)
    else:
        with pytest.raises(InvariantViolated):
            checker.at_end(4)


@pytest.mark.parametrize(
    ("target", "rows", "expected"),
    [
        ("OVERWRITE TABLE t", {"n": [3], "p": ["a"]}, ["3a"]),
        ("OVERWRITE TABLE t PARTITION (p = 'a')", {"n": [3]}, ["2b", "3a"]),
        ("OVERWRITE TABLE t PARTITION (p = 'a')", {"n": []}, ["2b"]),
        ("OVERWRITE TABLE t PARTITION (p)", {"n": [3], "p": ["b"]}, ["1a", "3b"]),
        ("INTO TABLE t PARTITION (p)", {"n": [3], "p": ["b"]}, ["1a", "2b", "3b"]),
    ],
)
def test_the_reference_overwrites_partitions_as_hive_does(target: str, rows: Any, expected: list[str]) -> None:
    after = _apply_insert(pa.table({"n": [1, 2], "p": ["a", "b"]}), pa.table(rows), _parse(f"INSERT {target} SELECT 1"))
    assert [f"{row['n']}{row['p']}" for row in after.to_pylist()] == expected


def test_a_query_runs_again_only_if_its_text_or_rows_differ_or_are_large() -> None:
    runs: list[str] = []

    def run(sql: str, tables: Mapping[str, Any]) -> Any:
        runs.append(sql)
        return tables["t"]

    cached, whole, large = CachedQueries(run), pa.table({"n": [1, 2]}), pa.table({"n": range(10_000)})
    calls = [("a", whole), ("a", pa.table({"n": [1, 2]})), ("b", whole), ("c", whole[:1]), ("c", whole[1:])]
    for sql, table in [*calls, ("d", large), ("d", large)]:
        assert cached(sql, {"t": table}) == table
    assert "".join(runs) == "abccdd"


def test_clients_start_each_burst_together() -> None:
    text = """
name: bursts
duration: 8s
cluster: {racks: 3, machines_per_rack: 1}
nuwa: {servers: 3}
load: [{kind: nuwa-history, clients: 2, operations: 5, think: 10ms, start: 3s, bursts: {operations: 2, every: 2s}}]
"""
    seconds: list[int] = []
    build(
        load_text(text),
        subscribe=lambda facts: facts.subscribe(Invoked, lambda now_ns, _: seconds.append(now_ns // 10**9)),
    ).run()
    assert seconds == [3, 3, 3, 3, 5, 5, 5, 5, 7, 7]
