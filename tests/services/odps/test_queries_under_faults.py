"""Queries, some of TPC-H among them, answer as one engine does while machines that work for them die."""

import subprocess
import sys
from itertools import product
from pathlib import Path
from typing import Any

import pyarrow as pa
import pyarrow.parquet as pq
import pytest

from feitian_sim.kernel import SECOND
from feitian_sim.services.odps.client import Answer
from feitian_sim.services.odps.sql import Query, parse
from tests.support.services.odps_harness import OdpsHarness
from tests.support.services.stage_runner import run_whole, tables_as_catalogue
from tests.support.services.tpc_h import TPC_H, queries_of_tpc_h

_GENERATOR = Path(sys.prefix, "bin/tpchgen-cli")
_JOINS = (
    ("lineitem JOIN orders ON l_orderkey = o_orderkey", ("l_shipmode", "o_orderpriority", "l_returnflag"), "l_quantity"),
    (
        "orders LEFT JOIN customer ON o_custkey = c_custkey AND c_acctbal > 0",
        ("c_mktsegment", "o_orderstatus"),
        "o_totalprice",
    ),
    ("partsupp JOIN part ON ps_partkey = p_partkey", ("p_brand", "p_mfgr", "p_size % 7"), "ps_availqty"),
    ("supplier CROSS JOIN nation", ("n_regionkey", "s_nationkey % 3"), "s_acctbal"),
)
_SUMS = (
    "sum({0}), count(*)",
    "avg({0}), min({0})",
    "max({0}), count(DISTINCT {0})",
    "stddev({0}) AS spread, sum(CASE WHEN {0} > 25 THEN 1 ELSE 0 END)",
)
_ENDS = ("", " HAVING count(*) > 100", " ORDER BY 1 LIMIT 3")


def _own() -> list[str]:
    """Joins, groups and sums in many combinations."""
    found = []
    for (tables, keys, value), sums, end in product(_JOINS, _SUMS, _ENDS):
        key = keys[len(found) % len(keys)]
        found.append(f"SELECT {key} AS k, {sums.format(value)} FROM {tables} GROUP BY {key}{end}")
    for limit in range(10, 22):
        found.append(
            f"SELECT o_orderkey, o_totalprice FROM orders WHERE o_custkey % {limit} = 3 ORDER BY 2 DESC, 1 LIMIT {limit}"
        )
    return found


@pytest.mark.release
def test_queries_answer_as_one_engine_does_while_machines_die(tmp_path: Path) -> None:
    if not (TPC_H.exists() and _GENERATOR.exists()):
        pytest.skip("TPC-H's queries and generator are not there: `make test` brings them")
    subprocess.run([_GENERATOR, "parquet", "-s", "0.002", f"--output-dir={tmp_path}"], check=True, capture_output=True)
    names = [file.stem for file in sorted(tmp_path.glob("*.parquet"))]
    tables = [{"name": name, "file": f"{name}.parquet"} for name in names]
    harness = OdpsHarness(tmp_path, tables=tables, split="300kB", exchange_split="40kB", costs={"start": "2s"})
    texts = [*queries_of_tpc_h(), *_own()][::5]
    assert len(texts) >= 15
    clients = [(texts[first::3], harness.start(*texts[first::3])) for first in range(3)]
    affected: list[str] = []

    def inject() -> None:
        """Crash a machine on which an instance runs."""
        servers = list(harness.fuxi._kinds["job"].servers.values())  # type: ignore[attr-defined]
        places = [place for server in servers if server.core is not None for place in server.core.pool.list_machines()]
        if places:
            machine = harness.datacenter.machines[places[len(affected) % len(places)]]
            if machine.up:
                affected.append(machine.name)
                machine.crash("test")
                harness.sim.call_later(20 * SECOND, machine.restart)
        harness.sim.call_later(30 * SECOND, inject)

    harness.sim.call_later(5 * SECOND, inject)
    harness.until(lambda: all(len(answers) == len(mine) for mine, answers in clients), within_s=7200)
    assert len(affected) > 2
    assert any(not row["ok"] for row in harness.table("fuxi.instance_ended")), "no instance was hit"
    whole = {name: _read(tmp_path / f"{name}.parquet") for name in names}
    catalogue = tables_as_catalogue(whole)
    for mine, answers in clients:
        for text, answer in zip(mine, answers, strict=True):
            assert isinstance(answer, Answer), f"{text}: {answer}"
            (query,) = parse(text, catalogue)
            assert isinstance(query, Query)
            right = run_whole(query, whole)
            _compare(text, answer.table, right, is_ordered="ORDER BY" in text.rpartition(")")[2].upper())


def _read(path: Path) -> pa.Table:
    table = pq.read_table(path)
    kinds = [(f.name, pa.string() if pa.types.is_string_view(f.type) else f.type) for f in table.schema]
    return table.cast(pa.schema(kinds))


def _compare(text: str, answer: pa.Table, right: pa.Table, *, is_ordered: bool) -> None:
    rows, others = (list(zip(*table.to_pydict().values(), strict=True)) for table in (answer, right))
    assert len(rows) == len(others), text
    if not is_ordered:
        rows.sort(key=_order)
        others.sort(key=_order)
    for row, other in zip(rows, others, strict=True):
        for one, two in zip(row, other, strict=True):
            assert one == (pytest.approx(two, rel=1e-9) if isinstance(two, float) else two), text


def _order(row: tuple[Any, ...]) -> str:
    """Doubles may differ in their last digits."""
    return repr([round(value, 5) if isinstance(value, float) else value for value in row])
