"""What queries cost on tables of which only statistics are known: TPC-H beside measurements in Spark.

The two numbers of the cost model are calibrated at 10 GB. What it says of 2 and 100 GB is a prediction.
"""

import gzip
import json
import subprocess
import sys
from collections.abc import Mapping
from pathlib import Path
from typing import Any

import networkx as nx
import pyarrow as pa
import pyarrow.parquet as pq
import pytest

from feitian_sim.kernel import SECOND
from feitian_sim.scenario import build, load_text
from feitian_sim.services.odps.catalogue import ProjectCatalogue
from feitian_sim.services.odps.config import OdpsConfig
from feitian_sim.services.odps.parallelism import parallelize
from feitian_sim.services.odps.query_job import JobBuilder
from feitian_sim.services.odps.records import Partition, Table
from feitian_sim.services.odps.rows import Rows, summarize_columns
from feitian_sim.services.odps.sql import Query, parse, plan
from feitian_sim.services.odps.sql.types import format_type_name, parse_arrow_type
from feitian_sim.services.odps.stored_table import StoredTable
from tests.support.services.tpc_h import queries_of_tpc_h

_MADE_AT = 0.01
_MEASURED = "tpch_decima/tpch_dags.json.gz"
#: A stage more on a path takes so much longer: the start of its workers and decisions.
_STAGE_S = 1.5
_TRACE = """\
name: tpch
duration: 1m
cluster: {racks: 10, machines_per_rack: 10, machine: {cores: 96, memory: 512GB, disks: 2, disk: ssd-1tb, nic: 25Gbit/s}}
fuxi: {schedule: {machine_choice: pack}}
load: [{kind: fuxi-trace, name: tpch, format: tpch, file: FILE}]
"""
_GENERATOR = Path(sys.prefix, "bin/tpchgen-cli")


def _tables(folder: Path, scale: float) -> dict[str, StoredTable]:
    """The statistics of TPC-H's tables at a scale, from small ones that were made."""
    found = {}
    for file in sorted(folder.glob("*.parquet")):
        rows = pq.read_table(file)
        rows = rows.cast(
            pa.schema([(column.name, parse_arrow_type(format_type_name(column.type))) for column in rows.schema])
        )
        name, grows = file.stem, 1.0 if file.stem in ("nation", "region") else scale / _MADE_AT
        figures = []
        for column, distinct, *rest in summarize_columns(rows):
            is_key = column.endswith("key") and "nation" not in column and "region" not in column
            more = grows if is_key or (distinct or 0) > 0.3 * rows.num_rows else 1.0
            figures.append((column, (distinct or 1) * more, *rest))
        columns = tuple((column.name, format_type_name(column.type)) for column in rows.schema)
        table = Table(f"p.{name}", "p", name, columns, (), 0, tuple(figures), has_rows=False)
        size = ("/" + name, int(Rows(rows).size_bytes * grows), int(rows.num_rows * grows))
        found[name] = StoredTable(table, (Partition(f"p.{name}/", table.id, (), (size,)),))
    return found


def _work_s(tables: Mapping[str, StoredTable], texts: list[str]) -> float:
    """The CPU time of all queries."""
    config = OdpsConfig.model_validate({"split": "128MiB", "exchange_instances": 200})
    builder = JobBuilder(config, ())
    total_ns = 0
    for text in texts:
        catalogue = ProjectCatalogue(tables.get, lambda: tuple(tables))
        (query,) = parse(text, catalogue)
        assert isinstance(query, Query)
        costs = builder.estimate_costs(parallelize(plan(query, catalogue), tables, config), tables)
        total_ns += sum(cost.instances * cost.compute_ns for cost in costs.values())
    return total_ns / SECOND


def _measured(data_dir: Path) -> list[dict[str, Any]]:
    """The queries with their stages, as they were measured."""
    return list(json.loads(gzip.decompress((data_dir / _MEASURED).read_bytes())))


@pytest.mark.release
@pytest.mark.data("tpch_decima")
def test_measured_stages_of_tpc_h_run_with_their_times(tmp_path: Path, data_dir: Path) -> None:
    """With cores enough a query takes its longest path, and a start of workers and a decision for each stage of it."""
    queries = [query for query in _measured(data_dir) if query["query"] in (1, 6, 9, 21)]
    (tmp_path / "some.json").write_text(json.dumps(queries))
    platform = build(load_text(_TRACE.replace("FILE", str(tmp_path / "some.json"))))
    platform.run()
    assert platform.facts is not None
    ended = platform.facts.view_columns("fuxi.job_ended")
    ran_s = dict(zip(ended["job"].tolist(), ended["ran_s"].tolist(), strict=True))
    work_s = dict(zip(ended["job"].tolist(), ended["work_s"].tolist(), strict=True))
    assert len(ran_s) == len(queries) == 12
    for query in queries:
        name = f"tpch.q{query['query']}-{query['size']}"
        took_s = {stage["id"]: stage["mean_task_ms"] / 1000 for stage in query["stages"]}
        assert work_s[name] == pytest.approx(sum(stage["num_tasks"] * took_s[stage["id"]] for stage in query["stages"]))
        graph = nx.DiGraph(query["edges"])
        graph.add_nodes_from(took_s)
        ends: dict[int, tuple[float, int]] = {}
        for stage in nx.topological_sort(graph):
            before = [ends[predecessor] for predecessor in graph.predecessors(stage)] or [(0.0, 0)]
            ends[stage] = max(end_s for end_s, _ in before) + took_s[stage], max(deep for _, deep in before) + 1
        longest_s, stages = (max(values) for values in zip(*ends.values(), strict=True))
        assert longest_s < ran_s[name] < longest_s + _STAGE_S * stages, name


@pytest.mark.release
@pytest.mark.data("tpch_decima")
def test_the_work_of_tpc_h_is_predicted_at_other_sizes(tmp_path: Path, data_dir: Path) -> None:
    if not _GENERATOR.exists():
        pytest.skip("TPC-H's generator is not there: `make test` brings it")
    subprocess.run(
        [_GENERATOR, "parquet", "-s", str(_MADE_AT), f"--output-dir={tmp_path}"], check=True, capture_output=True
    )
    measured = dict.fromkeys(("2g", "10g", "100g"), 0.0)
    for query in _measured(data_dir):
        measured[query["size"]] += sum(stage["num_tasks"] * stage["mean_task_ms"] for stage in query["stages"]) / 1000
    texts = queries_of_tpc_h()
    reported = {size: _work_s(_tables(tmp_path, int(size[:-1])), texts) for size in measured}
    # Calibrated; work does not grow with the data, since each instance costs something by itself.
    assert reported["10g"] == pytest.approx(measured["10g"], rel=0.2)
    # Predicted.
    assert reported["2g"] == pytest.approx(measured["2g"], rel=0.25)
    assert reported["100g"] == pytest.approx(measured["100g"], rel=0.25)
