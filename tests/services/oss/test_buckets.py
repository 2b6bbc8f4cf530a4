"""Buckets: their names, their creation and deletion, and the permission to use them."""

import pytest

from feitian_sim.services.oss.content import create_content
from tests.support.services.oss_harness import OssHarness, code_of


@pytest.fixture
def harness():
    """Two servers."""
    return OssHarness()


@pytest.mark.parametrize("name", ["ab", "x" * 64, "Photos", "my_photos", "-photos", "photos-", "a.b", "a/b", ""])
def test_a_name_that_no_bucket_can_have_is_rejected(harness, name):
    assert harness.do(code_of(harness.objects().create_bucket(name))) == ["InvalidBucketName"]


def test_a_bucket_is_created_once_and_listed(harness):
    results = harness.do(*(code_of(harness.objects().create_bucket("photos")) for _ in range(5)))
    assert sorted(results, key=str) == ["BucketAlreadyExists"] * 4 + [None]
    assert [bucket.name for bucket in harness.do(harness.objects().list_buckets())[0]] == ["photos"]


def test_only_an_empty_bucket_is_deleted_and_a_new_one_of_its_name_is_empty(harness):
    client = harness.objects()
    assert harness.do(code_of(client.delete_bucket("photos"))) == ["NoSuchBucket"]
    harness.do(client.create_bucket("photos"))
    harness.do(client.put("photos", "a", create_content("a", 10)))
    assert harness.do(code_of(client.delete_bucket("photos"))) == ["BucketNotEmpty"]
    harness.do(client.delete("photos", "a"))
    harness.do(client.delete_bucket("photos"))
    assert harness.do(code_of(client.put("photos", "a", create_content("a", 10)))) == ["NoSuchBucket"]
    harness.do(client.create_bucket("photos"))
    assert harness.do(client.list("photos"))[0].objects == ()


def test_what_is_written_while_a_bucket_is_deleted_is_never_lost(harness):
    """Either the object is there, or its client has an error. Both servers get a write at each of these times."""
    client, seen = harness.objects(), {}
    for after_ms in (0, 2, 4, 500, 1990, 2000, 2002, 2004, 2006, 2010, 2500):
        name = f"bucket-{after_ms}"
        harness.do(client.create_bucket(name))
        # Both servers know the bucket.
        harness.do(*(code_of(client.head_object(name, "x")) for _ in range(2)))

        def write(key, name=name, after_ns=after_ms * 1_000_000):
            yield harness.sim.timeout(after_ns)
            return (yield from code_of(client.put(name, key, create_content(key, 10))))

        deleted, *written = harness.do(code_of(harness.objects().delete_bucket(name)), write("a"), write("b"))
        there = [result for result in written if not isinstance(result, str)]
        seen[deleted, len(there)] = after_ms
        if there:
            assert deleted == "BucketNotEmpty"
            assert harness.do(*(client.head_object(name, entry.key) for entry in there)) == there
        else:
            assert deleted is None
    assert list(seen) == [("BucketNotEmpty", 2), ("BucketNotEmpty", 1), (None, 0)]


def test_access_is_denied_without_a_capability(harness):
    harness.do(harness.objects().create_bucket("photos"))
    thief = harness.objects(name="thief")
    harness.guard.rejected["thief"] = "not permitted"
    assert harness.do(code_of(thief.get("photos", "a"))) == ["AccessDenied"]
    harness.guard.keep = True
    harness.do(code_of(thief.put("photos", "2024/a", create_content("a", 1))))
    assert harness.guard.seen[-1][1:] == ("thief", "write", "oss://cell/photos/2024/a")


def test_a_server_that_read_a_bucket_during_its_deletion_finds_the_objects_of_the_next_one(harness):
    client = harness.objects()
    harness.do(client.create_bucket("photos"))

    def read_while_closed():
        yield harness.sim.timeout(harness.oss.bucket_cache_ttl * 3 // 4)
        for _ in harness.servers:
            yield from code_of(client.head_object("photos", "a"))

    def recreate():
        yield from client.delete_bucket("photos")
        yield from client.create_bucket("photos")
        written = yield from client.put("photos", "a", create_content("a", 10))
        for _ in harness.servers:
            assert (yield from code_of(client.head_object("photos", "a"))) == written

    harness.do(recreate(), read_while_closed())
