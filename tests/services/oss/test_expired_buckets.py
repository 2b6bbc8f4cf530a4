"""While the table of buckets does not answer, only reads that find their object use a server's expired copy."""

import numpy as np
import pytest

from feitian_sim.kernel import SECOND
from feitian_sim.scenario import build, load_text
from feitian_sim.scenario.platform.requests import find_requests
from feitian_sim.services.oss.content import create_content
from feitian_sim.services.oss.data_files import DataFiles
from feitian_sim.services.oss.index import BUCKETS
from tests.support.services.fake_tables import table_client
from tests.support.services.oss_harness import OssHarness, code_of

CONTENT = create_content("a", 10)


def wait(harness: OssHarness, seconds: int):
    yield harness.sim.timeout(seconds * SECOND)


def silence_buckets(harness: OssHarness) -> None:
    """Let the table of buckets stop answering, and wait until the server's copies have expired."""
    tables = table_client(harness.sim, harness.partitions, "test")
    schemas = []
    tables.rows.fetch_schema(BUCKETS, schemas.append)
    harness.do(wait(harness, 3))
    harness.partitions.silent_prefixes.append(schemas[0].prefix)


def time_request(harness: OssHarness, request) -> tuple[object, float]:
    """Return the result or the error code of a request, and its duration in seconds."""

    def run():
        start_ns = harness.sim.now
        result = yield from code_of(request)
        return result, (harness.sim.now - start_ns) / SECOND

    return harness.do(run())[0]


@pytest.fixture
def harness() -> OssHarness:
    """One server that has read the bucket `photos`, with the object `a`."""
    harness = OssHarness(servers=1)
    client = harness.objects()
    harness.do(client.create_bucket("photos"))
    harness.do(client.put("photos", "a", CONTENT))
    return harness


def test_reads_of_an_existing_object_wait_once_and_then_continue(harness):
    client = harness.objects()
    silence_buckets(harness)
    got, first_s = time_request(harness, client.get("photos", "a"))
    assert got.content == CONTENT
    assert first_s == pytest.approx(2, abs=0.1), "one attempt timeout of the table client"
    # The first refresh fails after 30 s. Reads do not wait for the next refresh either.
    for _ in range(4):
        info, later_s = time_request(harness, client.head_object("photos", "a"))
        assert info.size_bytes == 10
        assert later_s < 0.1
        harness.do(wait(harness, 15))


@pytest.mark.parametrize(
    "start_request",
    [
        lambda client: client.get("photos", "missing"),
        lambda client: client.head_object("photos", "missing"),
        lambda client: client.list("photos"),
        lambda client: client.copy(("photos", "a"), "photos", "b"),
        lambda client: client.put("photos", "b", CONTENT),
        lambda client: client.delete("photos", "a"),
    ],
    ids=["get-miss", "head-miss", "list", "copy", "put", "delete"],
)
def test_other_requests_wait_for_the_bucket(harness, start_request):
    client = harness.objects()
    silence_buckets(harness)
    harness.do(client.get("photos", "a"))
    code, duration_s = time_request(harness, start_request(client))
    assert isinstance(code, str)
    assert code != "NoSuchKey"
    assert duration_s > 20


def test_an_expired_copy_does_not_hide_the_object_of_a_new_bucket_of_the_same_name():
    harness = OssHarness(servers=2)
    client = harness.objects()
    harness.do(client.create_bucket("photos"))
    # Both servers read the first bucket, but only one server reads the second.
    harness.do(*(code_of(client.head_object("photos", "a")) for _ in range(2)))
    harness.do(client.delete_bucket("photos"))
    harness.do(client.create_bucket("photos"))
    harness.do(client.put("photos", "a", CONTENT))
    silence_buckets(harness)
    harness.sim.call_later(5 * SECOND, harness.partitions.silent_prefixes.clear)
    results = harness.do(*(code_of(client.head_object("photos", "a")) for _ in range(2)))
    assert [info.size_bytes for info in results] == [10, 10]


def test_an_expired_copy_does_not_lead_to_a_slow_write_into_a_deleted_bucket(monkeypatch: pytest.MonkeyPatch):
    """The write's server cannot learn of the deletion, so it could not roll a published object back."""
    harness = OssHarness(servers=2)
    client = harness.objects()
    harness.do(client.create_bucket("photos"))
    harness.do(*(code_of(client.head_object("photos", "a")) for _ in range(2)))
    write = DataFiles.write

    def write_slowly(self: DataFiles, *args, **keys):
        written = yield from write(self, *args, **keys)
        yield from wait(harness, 12)
        return written

    monkeypatch.setattr(DataFiles, "write", write_slowly)
    harness.sim.owner("writer").process(code_of(harness.objects().put("photos", "a", CONTENT)))
    harness.do(wait(harness, 1))
    # Only one server handles the deletion, so the other keeps its copy.
    harness.do(harness.objects().delete_bucket("photos"))
    silence_buckets(harness)
    harness.do(wait(harness, 3))
    harness.sim.call_later(5 * SECOND, harness.partitions.silent_prefixes.clear)
    assert harness.do(*(code_of(client.head_object("photos", "a")) for _ in range(2))) == ["NoSuchBucket"] * 2


@pytest.mark.slow
def test_the_worker_with_the_buckets_takes_only_its_own_quarter_of_the_objects_away():
    text = """
    name: paused-worker
    duration: 45s
    cluster: {racks: 4, machines_per_rack: 3, machine: {disks: 1, disk: ssd-1tb}}
    pangu: {}
    fuxi: {}
    ots: {workers: 4}
    oss: {servers: 2}
    load: [{kind: objects, name: gets, ratios: {get: 1}, arrival: {kind: poisson, rate: 10/s}}]
    faults: [{kind: process-pause, at: 20s, target: {role: fuxi.worker, machine: r0/m1}}]
    """
    result = build(load_text(text)).run()
    requests = find_requests(result.facts, result.tables, "gets", result.loaded.scenario.used)
    # The copies expire by 22 s, and their refresh is overdue by 24 s. The worker is replaced after 34 s.
    is_in_outage = (requests.start_s > 25) & (requests.start_s < 33)
    is_fast = requests.end_s - requests.start_s < 0.5
    assert np.mean(is_fast[is_in_outage]) == pytest.approx(0.75, abs=0.15)
