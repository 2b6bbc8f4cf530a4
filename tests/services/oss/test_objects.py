"""Objects in buckets: written, read, listed, copied, deleted, in parts, in versions and on condition."""

import pytest

from feitian_sim.services.oss.content import compute_etag, create_content, slice_content
from feitian_sim.services.oss.messages import Conditions, DeleteObject, PutObject, RequestId
from tests.support.services.oss_harness import OssHarness, code_of

MIB = 1 << 20


@pytest.fixture
def harness():
    """Two servers and a bucket."""
    harness = OssHarness()
    harness.do(harness.objects().create_bucket("photos"))
    return harness


@pytest.mark.parametrize("size_bytes", [0, 1, 100_000, 3 * MIB, 20 * MIB])
def test_an_object_is_read_as_it_was_written(harness, size_bytes):
    """A small one, one with a file of its own, and one that goes up and down in parts."""
    client, content = harness.objects(), create_content("a", size_bytes)
    (info,) = harness.do(client.put("photos", "a.jpg", content))
    (got,) = harness.do(harness.objects("r3/m1").get("photos", "a.jpg"))
    assert got.content == content
    assert got.info == info
    assert info.size_bytes == size_bytes
    assert info.etag == compute_etag(content) or size_bytes > 8 * MIB


def test_an_object_that_goes_in_parts_is_one_operation(harness):
    client = harness.objects()
    harness.do(client.put("photos", "a", create_content("a", 20 * MIB)))
    harness.do(client.get("photos", "a"))
    found = [(row["op"], row["size_bytes"]) for row in harness.table("oss.operation")]
    assert found == [("create-bucket", 0), ("put", 20 * MIB), ("get", 20 * MIB)]


@pytest.mark.parametrize("size_bytes", [100_000, 20 * MIB])
def test_a_range_has_exactly_these_bytes(harness, size_bytes):
    client, content = harness.objects(), create_content("a", size_bytes)
    harness.do(client.put("photos", "a", content))
    for start, end in ((0, 1), (99_999, 100_000), (size_bytes // 3, size_bytes // 2), (size_bytes - 10, None)):
        (got,) = harness.do(client.get("photos", "a", start, end))
        assert got.content == slice_content(content, start, end or size_bytes)
    (tail,) = harness.do(client.get("photos", "a", -7))
    assert tail.content == slice_content(content, size_bytes - 7, size_bytes)
    assert harness.do(code_of(client.get("photos", "a", size_bytes))) == ["InvalidRange"]


def test_a_put_is_read_and_listed_at_once_through_any_server(harness):
    def story():
        for number in range(20):
            writer, reader = harness.objects(), harness.objects("r2/m1")
            content = writer.create_content(1000)
            yield from writer.put("photos", f"{number % 5}", content)
            got = yield from reader.get("photos", f"{number % 5}")
            assert got.content == content
            listed = yield from reader.list("photos")
            assert got.info in listed.objects
            assert len(listed.objects) == min(number + 1, 5)

    harness.do(story())


def test_a_deleted_object_is_gone_and_deleting_it_again_is_no_error(harness):
    client = harness.objects()
    harness.do(client.put("photos", "a", create_content("a", 10)))
    harness.do(client.delete("photos", "a"))
    harness.do(client.delete("photos", "a"))
    assert harness.do(code_of(client.get("photos", "a"))) == ["NoSuchKey"]
    assert harness.do(client.list("photos"))[0].objects == ()


def test_many_objects_are_deleted_at_once(harness):
    client = harness.objects()
    harness.do(*(client.put("photos", f"{number}", create_content("a", 10)) for number in range(150)))
    assert harness.do(client.delete_many("photos", [f"{number}" for number in range(149)]))[0] == ("",) * 149
    assert [entry.key for entry in harness.do(client.list("photos"))[0].objects] == ["149"]
    assert harness.do(code_of(client.delete_many("photos", []))) == ["InvalidArgument"]


@pytest.mark.parametrize("size_bytes", [100, 2 * MIB, 20 * MIB])
def test_a_copy_outlives_its_source(harness, size_bytes):
    client, content = harness.objects(), create_content("a", size_bytes)
    harness.do(client.put("photos", "a", content))
    (copy,) = harness.do(client.copy(("photos", "a"), "photos", "b"))
    harness.do(client.delete("photos", "a"))
    harness.run(600)
    (got,) = harness.do(client.get("photos", "b"))
    assert got.content == content
    assert got.info == copy
    assert harness.do(code_of(client.copy(("photos", "a"), "photos", "c"))) == ["NoSuchKey"]


def test_conditional_writes_lose_no_update(harness):
    """Ten clients add one each to a counter, by If-Match."""

    def add(client):
        while True:
            got = yield from client.get("photos", "counter")
            (run,) = got.content
            new = create_content("x", run.size_bytes + 1)
            result = yield from code_of(client.put("photos", "counter", new, Conditions(if_match=got.info.etag)))
            if result != "PreconditionFailed":
                return

    client = harness.objects()
    harness.do(client.put("photos", "counter", create_content("x", 1)))
    harness.do(*(add(harness.objects()) for _ in range(10)))
    assert harness.do(client.head_object("photos", "counter"))[0].size_bytes == 11


def test_only_one_of_many_creates_an_object_on_condition_that_there_is_none(harness):
    new = Conditions(if_none_match="*")
    results = harness.do(
        *(code_of(harness.objects().put("photos", "a", create_content(f"{n}", 9), new)) for n in range(8))
    )
    assert sorted(type(result).__name__ for result in results) == ["ObjectInfo"] + ["str"] * 7
    assert results.count("PreconditionFailed") == 7


def test_conditional_reads(harness):
    client = harness.objects()
    (info,) = harness.do(client.put("photos", "a", create_content("a", 10)))
    cases = {
        Conditions(if_match=info.etag): "ObjectInfo",
        Conditions(if_match="other"): "PreconditionFailed",
        Conditions(if_none_match=info.etag): "NotModified",
        Conditions(if_none_match="other"): "ObjectInfo",
        Conditions(if_modified_since_ns=info.created_ns): "NotModified",
        Conditions(if_modified_since_ns=info.created_ns - 1): "ObjectInfo",
        Conditions(if_unmodified_since_ns=info.created_ns - 1): "PreconditionFailed",
        Conditions(if_unmodified_since_ns=info.created_ns): "ObjectInfo",
    }
    for conditions, expected in cases.items():
        (result,) = harness.do(code_of(client.head_object("photos", "a", conditions=conditions)))
        assert (result if isinstance(result, str) else type(result).__name__) == expected, conditions


def test_pages_and_folders(harness):
    client = harness.objects()
    names = ["a", *(f"b/{number:02}" for number in range(30)), "b0", "c/d/e", "c/f"]
    harness.do(*(client.put("photos", name, create_content(name, 1)) for name in names))

    def walk(**requested):
        after, found = "", []
        while True:
            page = yield from client.list("photos", after=after, **requested)
            found += [sorted([*(entry.key for entry in page.objects), *page.prefixes])]
            after = page.next
            if not after:
                return found

    assert harness.do(walk(maximum=10)) == [[names[at : at + 10] for at in range(0, 34, 10)]]
    assert harness.do(walk(delimiter="/")) == [[["a", "b/", "b0", "c/"]]]
    assert harness.do(walk(delimiter="/", maximum=1)) == [[["a"], ["b/"], ["b0"], ["c/"]]]
    assert harness.do(walk(delimiter="/", prefix="c/")) == [[["c/d/", "c/f"]]]
    assert harness.do(walk(prefix="b/0", maximum=4)) == [[names[1:5], names[5:9], names[9:11]]]


def test_versions(harness):
    client = harness.objects()
    harness.do(client.create_bucket("kept", "Enabled"))
    infos = [harness.do(client.put("kept", "a", create_content(f"{number}", 10)))[0] for number in range(3)]
    harness.do(client.delete("kept", "a"))
    assert harness.do(code_of(client.get("kept", "a"))) == ["NoSuchKey"]
    assert harness.do(client.list("kept"))[0].objects == ()
    (listed,) = harness.do(client.list_versions("kept"))
    marker, *others = listed.objects
    assert (marker.is_marker, marker.is_latest) == (True, True)
    assert [other.version for other in others] == [info.version for info in reversed(infos)]
    assert harness.do(client.get("kept", "a", version=infos[1].version))[0].content == create_content("1", 10)
    assert harness.do(code_of(client.get("kept", "a", version=marker.version))) == ["MethodNotAllowed"]
    # Without the marker the object is there again, and without its newest version it is the one before.
    harness.do(client.delete("kept", "a", marker.version))
    assert harness.do(client.get("kept", "a"))[0].content == create_content("2", 10)
    harness.do(client.delete("kept", "a", infos[2].version))
    assert harness.do(client.get("kept", "a"))[0].content == create_content("1", 10)
    assert harness.do(code_of(client.head_object("kept", "a", infos[2].version))) == ["NoSuchVersion"]


def test_where_versions_are_suspended_a_write_replaces_the_null_version_alone(harness):
    client = harness.objects()
    harness.do(client.create_bucket("kept", "Enabled"))
    (old,) = harness.do(client.put("kept", "a", create_content("old", 10)))
    harness.do(client.set_versioning("kept", "Suspended"))
    # As if it had never kept versions, it would lose all of them with the next deletion.
    assert harness.do(code_of(client.set_versioning("kept", ""))) == ["InvalidArgument"]
    for name in ("new", "newer"):
        harness.do(client.put("kept", "a", create_content(name, 10)))
    (listed,) = harness.do(client.list_versions("kept"))
    assert [entry.version for entry in listed.objects] == ["null", old.version]
    assert harness.do(client.get("kept", "a"))[0].content == create_content("newer", 10)


@pytest.mark.parametrize("key", ["", "/a", "\\a", "x" * 1024])
def test_a_name_that_no_object_can_have_is_rejected(harness, key):
    assert harness.do(code_of(harness.objects().put("photos", key, create_content("a", 1)))) == ["InvalidObjectName"]


def test_the_longest_names_keep_their_order(harness):
    client = harness.objects()
    names = ["x" * 995, "x" * 1000, "x" * 1000 + "a", "x" * 1000 + "b", "x" * 1023, "y"]
    harness.do(*(client.put("photos", name, create_content(name, 1)) for name in reversed(names)))
    assert [entry.key for entry in harness.do(client.list("photos"))[0].objects] == sorted(names)
    assert harness.do(client.get("photos", names[3]))[0].content == create_content(names[3], 1)


@pytest.mark.parametrize("size_bytes", [100, 2 * MIB])
def test_a_request_that_comes_again_is_not_done_again(harness, size_bytes):
    """Its first answer was lost. Meanwhile another client has written, and that write stays."""
    owner, machine = harness.sim.owner("old"), harness.machines.machine("r4/m1")
    endpoint = harness.kuafu.open_endpoint(owner, machine, 999, harness.guard.issue_for_user("old"))

    def request(server, message):
        return (yield endpoint.query(harness.servers[server].process.address, message, 10**10))

    put = PutObject("photos", "a", create_content("old", size_bytes), request=RequestId("r1"))
    delete = DeleteObject("photos", "a", request=RequestId("r2"))
    insert = PutObject(
        "photos", "b", create_content("old", size_bytes), Conditions(if_none_match="*"), request=RequestId("r3")
    )
    rejected = PutObject(
        "photos", "b", create_content("no", size_bytes), Conditions(if_none_match="*"), request=RequestId("r4")
    )
    (done,) = harness.do(request(0, insert))
    assert harness.do(request(0, rejected))[0].code == "PreconditionFailed"
    harness.do(harness.objects().put("photos", "b", create_content("new", size_bytes)))
    assert harness.do(request(1, insert))[0].etag == done.etag
    assert harness.do(request(1, rejected))[0].code == "PreconditionFailed"
    # What was rejected once is not done later, though it could be now.
    harness.do(harness.objects().delete("photos", "b"))
    assert harness.do(request(0, rejected))[0].code == "OperationAborted"
    assert harness.do(code_of(harness.objects().get("photos", "b"))) == ["NoSuchKey"]
    (first,) = harness.do(request(0, put))
    assert harness.do(request(1, put)) == [first]
    for message in (put, delete):
        harness.do(request(0, message))
        harness.do(harness.objects().put("photos", "a", create_content("new", size_bytes)))
        harness.do(request(1, message))
        assert harness.do(harness.objects().get("photos", "a"))[0].content == create_content("new", size_bytes)
    harness.run(3000)
    assert harness.do(harness.objects().get("photos", "a"))[0].content == create_content("new", size_bytes)
    assert harness.rows("oss_unfinished") == 0
