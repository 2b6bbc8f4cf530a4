"""A success means that the write took effect, and a definite error that it never will.

Clients of the same name use the same request ids, as the attempts of one request do.
"""

import pytest

from feitian_sim.kernel import SECOND
from feitian_sim.scenario import load_text
from feitian_sim.services.oss.content import compute_etag, create_content
from feitian_sim.services.oss.index import BUCKETS
from feitian_sim.services.oss.messages import PartInfo
from feitian_sim.services.oss.objects import Objects
from feitian_sim.services.oss.space import Space
from tests.support.services.fake_tables import table_client
from tests.support.services.oss_harness import OssHarness, code_of

CONTENT = create_content("one", 1000)


@pytest.fixture
def harness():
    harness = OssHarness()
    harness.do(harness.objects().create_bucket("films"))
    return harness


def attempt(harness):
    return harness.objects(name="same")


def close_bucket(harness, until_ns):
    tables = table_client(harness.sim, harness.partitions, f"close-{until_ns}")
    harness.do(tables.update(BUCKETS, ("films",), {"closed_until": until_ns}))
    harness.sim.run_until(harness.sim.now + 3 * SECOND)


def test_a_completion_fails_if_another_one_has_discarded_its_parts(harness):
    client = harness.objects()
    (upload,) = harness.do(client.initiate_upload("films", "a"))
    kept, discarded = harness.do(
        *(client.upload_part("films", "a", upload, number, client.create_content(9)) for number in (1, 2))
    )
    harness.do(client.complete_upload("films", "a", upload, [kept]))
    assert harness.do(code_of(client.complete_upload("films", "a", upload, [discarded]))) == ["NoSuchUpload"]


def test_a_late_attempt_does_not_revive_an_aborted_upload(harness):
    client = harness.objects()
    (upload,) = harness.do(attempt(harness).initiate_upload("films", "a"))
    harness.do(client.abort_upload("films", "a", upload))
    harness.do(attempt(harness).initiate_upload("films", "a"))
    assert harness.do(code_of(client.upload_part("films", "a", upload, 1, CONTENT))) == ["NoSuchUpload"]


def test_a_rejected_completion_is_not_applied_by_a_late_attempt(harness):
    client = harness.objects()
    (upload,) = harness.do(client.initiate_upload("films", "a"))
    parts = [PartInfo(1, compute_etag(CONTENT))]
    assert harness.do(code_of(attempt(harness).complete_upload("films", "a", upload, parts))) == ["InvalidPart"]
    harness.do(client.upload_part("films", "a", upload, 1, CONTENT))
    harness.do(code_of(attempt(harness).complete_upload("films", "a", upload, parts)))
    assert harness.do(code_of(client.head_object("films", "a"))) == ["NoSuchKey"]
    harness.do(client.complete_upload("films", "a", upload, parts))


def test_a_closed_bucket_does_not_deny_a_committed_write(harness):
    written = harness.do(attempt(harness).put("films", "a", CONTENT))
    close_bucket(harness, 10_000 * SECOND)
    assert harness.do(code_of(attempt(harness).put("films", "a", CONTENT))) == written


def test_a_write_that_a_closed_bucket_has_rejected_is_not_applied_by_a_late_attempt(harness):
    close_bucket(harness, 10_000 * SECOND)
    assert harness.do(code_of(attempt(harness).put("films", "a", CONTENT))) == ["OperationAborted"]
    close_bucket(harness, 0)
    harness.do(code_of(attempt(harness).put("films", "a", CONTENT)))
    assert harness.do(code_of(harness.objects().head_object("films", "a"))) == ["NoSuchKey"]


def test_a_copy_that_was_rolled_back_is_not_reported_as_done(harness, monkeypatch):
    """Both attempts stall while the bucket is deleted. One writes and rolls back, and the other finds no source."""
    client = harness.objects()
    harness.do(client.create_bucket("sources"))
    harness.do(client.put("sources", "a", CONTENT))
    use = Objects._use_source
    change = Space.change
    source_stalls_s = [0, 20]
    row_stalls_s = [10]

    def stall(self, *args):
        yield harness.sim.timeout(source_stalls_s.pop() * SECOND)
        return (yield from use(self, *args))

    def stall_row(self, *args, **options):
        yield harness.sim.timeout(row_stalls_s.pop() * SECOND if row_stalls_s else 0)
        return (yield from change(self, *args, **options))

    def delete():
        yield harness.sim.timeout(SECOND)
        yield from client.delete_bucket("films")
        yield harness.sim.timeout(12 * SECOND)
        yield from client.delete("sources", "a")

    monkeypatch.setattr(Objects, "_use_source", stall)
    monkeypatch.setattr(Space, "change", stall_row)
    copies = [code_of(attempt(harness).copy(("sources", "a"), "films", "b")) for _ in range(2)]
    assert harness.do(*copies, delete())[:2] == ["NoSuchBucket", "NoSuchBucket"]


@pytest.mark.parametrize(("client", "warns"), [("", False), ("deadline: 5m", True), ("request_deadline: 5m", True)])
def test_retries_beyond_the_deduplication_window_get_a_warning(client, warns):
    text = "{name: late, duration: 1h, cluster: {racks: 4, machines_per_rack: 2}, pangu: {}, fuxi: {}, ots: {}}"
    loaded = load_text(text, overrides=[f"oss={{client: {{{client}}}}}"])
    assert any("dedup_window" in warning.message for warning in loaded.warnings) == warns
