"""Requests to OSS, and its writes to the index, that arrive long after their senders have given up."""

from collections.abc import Callable
from functools import partial
from pathlib import Path

import pytest

import feitian_sim
from feitian_sim.kernel import MILLISECOND, noop
from feitian_sim.services.oss.index import BUCKETS, OBJECTS, UPLOADS
from feitian_sim.services.ots.messages import WriteRows
from tests.support.services.oss_harness import OssHarness, code_of

LOAD = """
from feitian_sim.kernel.measures.plugin_metrics import record_metric
from feitian_sim.operations.controller import Controller
from feitian_sim.services.oss.wiring import OssCell


class PutAndDelete(Controller):
    def setup(self, context):
        self._client = context.cell(OssCell).client(context.client_machine(0), self.name)

    def wait_until(self, time_s):
        yield self.sleep_ns(round((time_s - self.now_s) * 1e9))

    def put_and_delete(self, key):
        start_s = self.now_s
        yield from self._client.put("photos", key, self._client.create_content(1000))
        record_metric("put_s", self.now_s - start_s)
        yield from self._client.delete("photos", key)

    def write_others(self):
        yield from self.wait_until(12)
        while self.now_s < 18:
            yield from self._client.put("photos", f"other-{self.now_s}", self._client.create_content(1000))
            yield self.sleep("100ms")

    def run(self):
        yield from self._client.create_bucket("photos")
        self.spawn(self.write_others())
        yield from self.wait_until(10.1)
        for number in range(4):
            self.spawn(self.put_and_delete(f"object-{number}"))
        for time_s in 19, 24:
            yield from self.wait_until(time_s)
            record_metric("listed", len((yield from self._client.list("photos", "object-")).objects))
"""
SCENARIO = """
name: objects
duration: 26s
cluster: {racks: 4, machines_per_rack: 2, machine: {disks: 1, disk: ssd-1tb}, clients: {machines: 1}}
pangu: {}
fuxi: {}
ots: {workers: 2, client: {deadline: 3s}, storage: {dedup_window: 3s, memtable: 1kB}}
oss: {servers: 2, client: {deadline: 3s, attempt_timeout: 500ms}}
load:
  - {kind: "put_and_delete.py:PutAndDelete", start: 3s}
faults:
  - {kind: process-pause, at: 10s, duration: 10s, target: {role: oss.server, mode: one}}
"""


def test_a_paused_server_does_not_bring_a_deleted_object_back(tmp_path: Path, monkeypatch: pytest.MonkeyPatch):
    """It resumes with PUTs in its socket, whose retries the index has executed and forgotten."""
    monkeypatch.chdir(tmp_path)
    Path("put_and_delete.py").write_text(LOAD)
    Path("objects.yaml").write_text(SCENARIO)
    seen = feitian_sim.run("objects.yaml").table("plugin.sample").groupby("name", observed=True)["value"].apply(list)
    assert len(seen["put_s"]) == 4
    assert max(seen["put_s"]) > 0.5
    assert seen["listed"] == [0, 0]


@pytest.fixture
def harness():
    space = {"collect_after": "100s", "collect_every": "5s"}
    harness = OssHarness(space=space, client={"attempts": 1})
    harness.do(harness.objects().create_bucket("films"))
    return harness


def hold_write(harness: OssHarness, table: str, kind: str = "update") -> Callable[[], None]:
    """Let the next write of a kind to a table time out on its way. Returns the function that delivers it."""
    query, held = harness.partitions.query, []

    def hold(key, done, *, body, **options):
        if not held and isinstance(body, WriteRows) and table.encode() in key and body.writes[0].kind == kind:
            held.append(partial(query, key, noop, body=body, **options))
            harness.sim.call_later(MILLISECOND, done, None, 1)
        else:
            query(key, done, body=body, **options)

    def deliver():
        held[0]()
        harness.settle(minutes=0.1)

    harness.partitions.query = hold
    return deliver


@pytest.mark.parametrize(("size_bytes", "is_killed"), [(1000, False), (1000, True), (2 << 20, False)])
def test_a_late_index_row_does_not_reference_a_deleted_file(harness, size_bytes, is_killed):
    """The server deletes a shared file when it closes it. The collector deletes that of a dead server, and large ones."""
    client, deliver = harness.objects(), hold_write(harness, OBJECTS)
    assert harness.do(code_of(client.put("films", "a", client.create_content(size_bytes)))) == ["InternalError"]
    if is_killed:
        for server in harness.servers:
            server.daemon.kill()
            server.daemon.start()
    harness.settle(minutes=2)
    assert harness.files() == []
    deliver()
    assert harness.do(code_of(client.get("films", "a"))) == ["NoSuchKey"]


def test_a_late_part_does_not_reference_a_deleted_file(harness):
    client = harness.objects()
    (upload,) = harness.do(client.initiate_upload("films", "a"))
    deliver = hold_write(harness, UPLOADS)
    assert harness.do(code_of(client.upload_part("films", "a", upload, 1, client.create_content(9)))) == ["InternalError"]
    harness.settle(minutes=2)
    assert harness.files() == []
    deliver()
    assert harness.do(client.list_parts("films", "a", upload)) == [()]


def test_a_late_deletion_spares_a_bucket_that_has_objects_again(harness):
    client, deliver = harness.objects(), hold_write(harness, BUCKETS, "delete")
    assert harness.do(code_of(client.delete_bucket("films"))) == ["InternalError"]
    harness.settle(minutes=2.5)
    content = client.create_content(1000)
    harness.do(client.put("films", "a", content))
    deliver()
    assert harness.do(client.get("films", "a"))[0].content == content
