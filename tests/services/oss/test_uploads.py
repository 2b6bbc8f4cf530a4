"""Multipart uploads: the object appears whole or not at all."""

import pytest

from feitian_sim.services.oss.content import concatenate, create_content
from feitian_sim.services.oss.index import Index
from feitian_sim.services.oss.messages import PartInfo
from feitian_sim.services.oss.uploads import Uploads
from tests.support.services.oss_harness import OssHarness, code_of

MIB = 1 << 20


@pytest.fixture
def harness():
    """Two servers and a bucket."""
    harness = OssHarness()
    harness.do(harness.objects().create_bucket("films"))
    return harness


def uploaded(client, parts, key="a"):
    """Upload parts by number; returns the id of the upload, and what the answers said of them."""
    upload = yield from client.initiate_upload("films", key)
    infos = []
    for number, content in parts.items():
        infos.append((yield from client.upload_part("films", key, upload, number, content)))
    return upload, infos


def test_an_object_is_made_of_the_parts_that_are_named(harness):
    client = harness.objects()
    parts = {1: create_content("one", 2 * MIB), 2: create_content("two", MIB), 5: create_content("five", 10)}
    ((upload, infos),) = harness.do(uploaded(client, parts))
    assert harness.do(code_of(client.get("films", "a"))) == ["NoSuchKey"]
    assert harness.do(client.list_parts("films", "a", upload)) == [tuple(infos)]
    assert [upload.upload for upload in harness.do(client.list_uploads("films"))[0]] == [upload]
    (info,) = harness.do(client.complete_upload("films", "a", upload, [infos[0], infos[2]]))
    assert info.etag.endswith("-2")
    (got,) = harness.do(client.get("films", "a"))
    assert got.content == concatenate([parts[1], parts[5]])
    assert harness.do(client.list_uploads("films")) == [()]
    harness.run(harness.sim.now / 1e9 + 60)
    # The part that was not named has no file any more.
    assert len(harness.files()) == 2
    assert harness.rows("oss_unfinished") == 0


def test_completing_again_gives_the_same_answer(harness):
    """The client may have lost the first."""
    client = harness.objects()
    ((upload, infos),) = harness.do(uploaded(client, {1: create_content("one", MIB)}))
    first, second = harness.do(*(client.complete_upload("films", "a", upload, infos) for _ in range(2)))
    assert first == second
    assert harness.do(client.complete_upload("films", "a", upload, infos)) == [first]


def test_a_part_is_replaced_by_another_with_its_number(harness):
    client = harness.objects()
    ((upload, _),) = harness.do(uploaded(client, {1: create_content("one", MIB)}))
    (other,) = harness.do(client.upload_part("films", "a", upload, 1, create_content("other", MIB)))
    harness.do(client.complete_upload("films", "a", upload, [other]))
    assert harness.do(client.get("films", "a"))[0].content == create_content("other", MIB)
    harness.run(harness.sim.now / 1e9 + 60)
    assert len(harness.files()) == 1


def test_what_is_wrong_with_parts_is_said(harness):
    client = harness.objects()
    ((upload, infos),) = harness.do(uploaded(client, {1: create_content("one", 1000), 2: create_content("two", 1000)}))

    def complete(*parts, upload=upload):
        return harness.do(code_of(client.complete_upload("films", "a", upload, parts)))[0]

    assert complete(*reversed(infos)) == "InvalidPartOrder"
    assert complete(infos[0], infos[0]) == "InvalidPartOrder"
    assert complete(*infos) == "EntityTooSmall"
    assert complete(PartInfo(1, "other")) == "InvalidPart"
    assert complete(PartInfo(3, infos[0].etag)) == "InvalidPart"
    assert complete(infos[0], upload="none") == "NoSuchUpload"
    assert complete() == "InvalidArgument"
    assert harness.do(code_of(client.upload_part("films", "a", upload, 0, ()))) == ["InvalidArgument"]
    # After all this the upload is as it was.
    assert complete(infos[0]).size_bytes == 1000


def test_an_aborted_upload_leaves_nothing(harness):
    client = harness.objects()
    ((upload, infos),) = harness.do(uploaded(client, {1: create_content("one", MIB), 2: create_content("two", MIB)}))
    harness.do(client.abort_upload("films", "a", upload))
    assert harness.do(code_of(client.complete_upload("films", "a", upload, infos))) == ["NoSuchUpload"]
    assert harness.do(code_of(client.upload_part("films", "a", upload, 3, create_content("x", 1)))) == ["NoSuchUpload"]
    harness.run(harness.sim.now / 1e9 + 60)
    assert harness.files() == []
    assert harness.rows("oss_uploads") == harness.rows("oss_unfinished") == 0


@pytest.mark.slow
@pytest.mark.parametrize("op", ["complete", "abort"])
def test_a_part_that_comes_while_an_upload_ends_is_whole_in_the_object_or_leaves_nothing(harness, op):
    """As the late try of a slow server does. Both start at all times in relation to each other."""
    client, other = harness.objects(), harness.objects()
    content = create_content("one", 1000)

    def end(upload, infos, after_ns):
        yield harness.sim.timeout(after_ns)
        if op == "complete":
            yield from client.complete_upload("films", "a", upload, infos)
        else:
            yield from client.abort_upload("films", "a", upload)

    for after_ns in range(0, 10_000_000, 250_000):
        ((upload, infos),) = harness.do(uploaded(client, {1: content}))
        again = code_of(other.upload_part("films", "a", upload, 1, content))
        harness.do(again, end(upload, infos, after_ns))
        harness.run(harness.sim.now / 1e9 + 1)
        if op == "complete":
            assert harness.do(client.get("films", "a"))[0].content == content
        assert len(harness.files()) == (op == "complete")


@pytest.mark.parametrize("since", ["replaced", "deleted"])
def test_a_retried_completion_succeeds_although_its_object_is_gone(harness, since):
    """NoSuchUpload would say that nothing was written, but others may have read the object."""
    # Clients of the same name use the same request ids, as a retry does.
    client, first, retry = harness.objects(), harness.objects(name="same"), harness.objects(name="same")
    ((upload, infos),) = harness.do(uploaded(client, {1: create_content("one", MIB), 2: create_content("two", 10)}))
    (info,) = harness.do(first.complete_upload("films", "a", upload, infos))
    harness.do(client.put("films", "a", create_content("new", 5)) if since == "replaced" else client.delete("films", "a"))
    before = harness.do(code_of(client.head_object("films", "a")))
    (again,) = harness.do(retry.complete_upload("films", "a", upload, infos))
    assert (again.etag, again.size_bytes, again.version) == (info.etag, MIB + 10, "null")
    assert harness.do(code_of(client.head_object("films", "a"))) == before
    assert harness.do(code_of(client.complete_upload("films", "a", upload, infos))) == ["NoSuchUpload"]


def test_a_retried_copy_succeeds_although_its_source_is_gone(harness):
    client, first, retry, late = harness.objects(), *(harness.objects(name="same") for _ in range(3))
    harness.do(client.put("films", "a", create_content("one", 10)))
    copied = harness.do(first.copy(("films", "a"), "films", "b"))
    harness.do(client.delete("films", "a"))
    assert harness.do(retry.copy(("films", "a"), "films", "b")) == copied
    harness.do(client.delete("films", "b"))
    assert harness.do(late.copy(("films", "a"), "films", "b"))[0].etag == ""
    assert harness.do(code_of(client.copy(("films", "a"), "films", "b"))) == ["NoSuchKey"]


def stalled_completion(harness, monkeypatch, upload, infos):
    """Start a completion that stalls just before it writes the object; returns a function that lets it end."""
    write, stalled, resumed = Index._write, [], harness.sim.event()

    def slow(self, *args):
        if not stalled:
            stalled.append(True)
            yield resumed
        return (yield from write(self, *args))

    monkeypatch.setattr(Index, "_write", slow)
    completion = harness.sim.process(code_of(harness.objects().complete_upload("films", "a", upload, infos)))
    harness.sim.run_until(harness.sim.now + 100_000_000)
    assert stalled

    def resume():
        resumed.succeed()
        harness.run(harness.sim.now / 1e9 + 60)
        return completion.value

    return resume


@pytest.mark.parametrize("is_deleted", [True, False])
def test_an_upload_makes_its_object_once_although_two_requests_complete_it(harness, monkeypatch, is_deleted):
    """After the deletion the object's row is missing again, as the stalled request has read it."""
    client = harness.objects()
    ((upload, infos),) = harness.do(uploaded(client, {1: create_content("one", MIB)}))
    resume = stalled_completion(harness, monkeypatch, upload, infos)
    (info,) = harness.do(client.complete_upload("films", "a", upload, infos))
    if is_deleted:
        harness.do(client.delete("films", "a"))
    harness.sim.run_until(harness.sim.now + 100_000_000)
    answer = resume()
    assert harness.do(code_of(client.head_object("films", "a"))) == ["NoSuchKey" if is_deleted else info]
    assert answer == ("NoSuchUpload" if is_deleted else info)
    assert len(harness.files()) == (not is_deleted)


def test_an_interrupted_completion_can_be_aborted_and_never_writes_afterwards(harness, monkeypatch):
    client = harness.objects()
    ((upload, infos),) = harness.do(uploaded(client, {1: create_content("one", MIB)}))
    resume = stalled_completion(harness, monkeypatch, upload, infos)
    harness.do(client.abort_upload("films", "a", upload))
    assert resume() == "NoSuchUpload"
    assert harness.do(code_of(client.head_object("films", "a"))) == ["NoSuchKey"]
    assert harness.files() == []
    assert harness.rows("oss_uploads") == harness.rows("oss_unfinished") == 0


def test_an_abort_keeps_the_parts_of_a_completion_that_was_interrupted_after_its_write(harness, monkeypatch):
    client = harness.objects()
    ((upload, infos),) = harness.do(uploaded(client, {1: create_content("one", MIB)}))
    with monkeypatch.context() as patch:
        patch.setattr(Uploads, "end", lambda *_: iter(()))
        harness.do(client.complete_upload("films", "a", upload, infos))
    assert harness.do(code_of(client.abort_upload("films", "a", upload))) == ["NoSuchUpload"]
    harness.run(harness.sim.now / 1e9 + 60)
    assert harness.do(client.get("films", "a"))[0].content == create_content("one", MIB)
    assert harness.rows("oss_uploads") == 0
