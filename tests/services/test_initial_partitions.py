"""A preloaded store starts split, so that its load reaches all workers."""

from collections import Counter

import pytest

from feitian_sim.kernel import SECOND
from feitian_sim.scenario import build, load_text
from feitian_sim.services.oss.index import OBJECTS
from feitian_sim.services.oss.wiring import OssCell
from feitian_sim.services.ots.config import OtsConfig
from feitian_sim.services.ots.keys import encode_table_prefix
from feitian_sim.services.ots.partition.initial_rows import InitialRows
from feitian_sim.services.ots.partition.partition import TablePartition
from feitian_sim.services.ots.partition.program import TableProgram
from feitian_sim.services.ots.records import Records
from feitian_sim.services.ots.wiring import OtsCell

TEXT = """
name: split
duration: 7s
cluster: {racks: 3, machines_per_rack: 2, machine: {disks: 1, disk: ssd-1tb}, clients: {machines: 1}}
pangu: {dataset: {bytes: 4MiB, file_size: 4MiB}}
fuxi: {}
ots: {workers: 4, storage: {cold_start: true}, tables: [{name: usertable, records: 3000}]}
oss: {small: 2kB}
load: [{LOAD, start: 5s, stop: 6s, arrival: {kind: constant, rate: 200/s}}]
"""


@pytest.mark.slow
@pytest.mark.parametrize(
    "load",
    [
        "kind: objects, objects: 10000, size: 1kB, ratios: {get: 80, put: 20}",
        "kind: objects, objects: 10000, size: 4kB, ratios: {get: 0, put: 1}",
        "kind: ycsb, requestdistribution: uniform",
    ],
)
def test_each_worker_gets_its_share_from_the_start(load: str, monkeypatch):
    requests = Counter()
    serve = TablePartition.serve

    def count(self, request, answer):
        requests[self._context.worker] += 1
        serve(self, request, answer)

    monkeypatch.setattr(TablePartition, "serve", count)
    result = build(load_text(TEXT.replace("LOAD", load))).run()
    assert not result.tables.count("ots.error")
    assert requests.total() >= 200
    assert [served / requests.total() for served in requests.values()] == pytest.approx([1 / 4] * 4, abs=0.12)


@pytest.mark.parametrize(
    ("table", "ots", "partitions"),
    [
        ({}, {}, 1),
        ({"records": 2}, {}, 2),
        ({"records": 1000, "partitions": 1}, {}, 1),
        ({"records": 1000}, {"split_bytes": "200kB"}, 8),
        ({"records": 1000}, {"max_partitions": 4}, 3),
    ],
)
def test_the_default_follows_the_workers_and_the_limits(table, ots, partitions: int):
    config = OtsConfig.model_validate({"workers": 4, "tables": [{"name": "t", **table}], **ots})
    assert config.count_partitions(config.tables[0]) == partitions


def test_partitions_that_share_a_file_read_their_own_parts_of_it():
    records = Records(b"t", 10, 1, 900)
    bounds = (b"", records.key(3), records.key(5))
    paths = {"/a": 5000, "/b": 5000}
    rows = InitialRows([records], bounds, paths.items(), block_bytes=1000, splits=bounds[1:], own_paths=paths)
    files = [file for low in bounds for file in rows.list_files(low)]
    places = [(file.path, file.is_shared, rows.index(rows.build_file_meta(file, "")).place(0)) for file in files]
    assert places == [("/a", True, 0), ("/a", True, 3000), ("/b", False, 0)]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("cell", "load", "partitions"),
    [(OtsCell, "kind: ycsb", 1), (OtsCell, "kind: ycsb", 2), (OssCell, "kind: objects, objects: 100, size: 1kB", 1)],
)
def test_a_store_is_not_ready_before_the_first_partition_of_a_table(cell, load: str, partitions: int, monkeypatch):
    first_key = encode_table_prefix("usertable" if cell is OtsCell else OBJECTS)
    load_partition = TableProgram.load
    events = []

    def load_slowly(self, context):
        partition = yield from load_partition(self, context)
        if context.low == first_key:
            yield context.sim.timeout(2 * SECOND)
            events.append("loaded")
        return partition

    monkeypatch.setattr(TableProgram, "load", load_slowly)
    settings = [f"ots.tables[0].partitions={partitions}", "pangu.dataset.bytes=8MiB", "load[0].arrival.rate=1/s"]
    platform = build(load_text(TEXT.replace("LOAD", load), overrides=settings))
    platform.context.cell(cell).when_ready(lambda: events.append("ready"))
    platform.run()
    assert events == ["loaded", "ready"]
