"""Preloaded objects behave like written ones: in lists, in reads, and when their space is reclaimed."""

from typing import Any

import pytest

from feitian_sim.kernel import SECOND
from feitian_sim.pangu.wiring import PanguCell
from feitian_sim.scenario import build, load_text
from feitian_sim.services.oss.content import slice_content
from feitian_sim.services.oss.wiring import OssCell

pytestmark = pytest.mark.slow

TEXT = """\
name: preloaded
duration: 200s
cluster: {racks: 3, machines_per_rack: 2, machine: {cores: 8, memory: 32GiB, disks: 1}, clients: {machines: 1}}
pangu: {dataset: {bytes: 8MiB, file_size: 4MiB}}
fuxi: {}
ots: {workers: 2, tables: [{name: a, records: 10, partitions: 1}, {name: z, records: 10, partitions: 1}]}
oss: {servers: 2, small: 100kB, shared_file: 500kB, space: {count_every: 1s}}
load:
  - {kind: objects, name: small, clients: 1, start: 199s, objects: 20, size: 50kB}
  - {kind: objects, name: large, clients: 1, start: 199s, objects: 2, size: 20MB}
"""


class Store:
    """20 objects of 50 kB in two shared files, and 2 of 20 MB in three parts each."""

    def __init__(self) -> None:
        self.platform = build(load_text(TEXT))
        self.cell = self.platform.cell(OssCell)
        self.client = self.cell.client(self.platform.datacenter.client_machines[0], "ann")
        self.wait(10)

    def wait(self, seconds: float) -> None:
        self.platform.sim.run_until(self.platform.sim.now + round(seconds * SECOND))

    def do(self, steps: Any) -> Any:
        process = self.platform.sim.process(steps)
        while not process.processed:
            self.wait(0.001)
        return process.value

    def space(self) -> tuple[int, int]:
        self.cell.use.sample()
        columns = self.platform.facts.view_columns("oss.space")
        return columns["stored_bytes"][-1], columns["live_bytes"][-1]


def test_they_are_listed_and_read_like_written_objects():
    store = Store()
    client = store.client
    listed = store.do(client.list("small-0", after="00000016")).objects
    assert [(info.key, info.size_bytes) for info in listed] == [(f"{number:08}", 50_000) for number in (17, 18, 19)]
    for bucket in ("small-0", "large-0"):
        content = store.cell.preloaded.find_content(bucket, "00000001")
        written = store.do(client.put(bucket, "written", content))
        store.do(client.copy((bucket, "00000001"), bucket, "copy"))
        for key in ("00000001", "copy"):
            got = store.do(client.get(bucket, key))
            assert (got.content, got.info.etag) == (content, written.etag)
        assert store.do(client.get(bucket, "00000001", 7, 1007)).content == slice_content(content, 7, 1007)
    pangu = store.platform.cell(PanguCell)
    assert len(pangu.masters.core.context.state.namespace.list_names("/dataset/")) == 2, "only the user's two files"


def test_the_invariants_hold_while_servers_die_and_shared_files_are_rewritten():
    head = TEXT.partition("load:")[0].replace("200s", "60s").replace("disks: 1", "disks: 1, disk: ssd-1tb")
    head = head.replace("count_every: 1s", "count_every: 1s, collect_every: 2s, collect_after: 32s")
    ran = build(
        load_text(
            head
            + """\
load:
  - {kind: objects, clients: 2, think: 300ms, stop: 25s, objects: 40, new_objects: 0, size: 50kB,
     ratios: {get: 2, put: 2, delete: 2}}
  - {kind: objects, clients: 1, think: 1s, stop: 25s, objects: 3, new_objects: 0, size: 9MB,
     ratios: {get: 2, put: 1, delete: 1, copy: 1}}
  - {kind: object-history, clients: 1, operations: 5}
faults: [{kind: process-kill, at: 12s, restart_after: 200ms, target: {role: oss.server, mode: all}}]
check: {}
"""
        )
    ).run()
    assert any(file.startswith("/dataset/") for file in ran.facts.view_columns("oss.file_rewritten")["file"])


def test_their_space_is_reclaimed():
    """Six of the ten objects of one shared file are deleted, so the other four are moved. One large object goes too."""
    store = Store()
    assert store.space() == (41_000_000, 41_000_000)
    for number in range(0, 12, 2):
        store.do(store.client.delete("small-0", f"{number:08}"))
    store.do(store.client.put("large-0", "00000000", ()))
    store.wait(5)
    assert store.platform.facts.view_columns("oss.file_rewritten")["live_bytes"].tolist() == [200_000]
    assert store.space() == (20_700_000, 20_700_000)
    assert store.do(store.client.get("small-0", "00000018")).content == store.cell.preloaded.find_content(
        "small-0", "00000018"
    )
