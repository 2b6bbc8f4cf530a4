"""The space of deleted objects comes back, also after crashes, and no object loses its bytes."""

import pytest

from feitian_sim.kernel import SECOND
from feitian_sim.services.oss.content import create_content
from tests.support.services.oss_harness import OssHarness, code_of

MIB = 1 << 20
QUICK = {
    "space": {"count_every": "1s", "collect_every": "10s", "collect_after": "60s", "abort_uploads_after": "2m"},
    "shared_file": "2MiB",
}


def harness_of(**oss):
    """Two servers and a bucket."""
    harness = OssHarness(**{**QUICK, **oss})
    harness.do(harness.objects().create_bucket("photos"))
    return harness


def wait(harness, seconds):
    harness.run(harness.sim.now / SECOND + seconds)


def stored_bytes(harness):
    """Bytes in the files of OSS, as Pangu's master has them."""
    (sizes,) = harness.do(_sizes(harness))
    return sum(sizes)


def _sizes(harness):
    client, sizes = harness.client(name=f"look-{harness.sim.now}"), []
    for path in harness.files():
        sizes.append((yield from client.stat(path)))
    return sizes


def test_small_objects_share_files_and_large_ones_do_not():
    harness = harness_of()
    client = harness.objects()
    harness.do(*(client.put("photos", f"{number}", create_content("a", 1000)) for number in range(100)))
    # One for each server.
    assert len(harness.files()) == 2
    harness.do(*(client.put("photos", f"large {number}", create_content("a", 2 * MIB)) for number in range(3)))
    assert len(harness.files()) == 5


@pytest.mark.slow
def test_a_shared_file_is_rewritten_when_less_than_half_of_it_is_left():
    harness = harness_of()
    client = harness.objects()
    sizes = [50_000 + number for number in range(400)]
    harness.do(*(client.put("photos", f"{n:03}", create_content(f"{n}", size)) for n, size in enumerate(sizes)))
    before = harness.files()
    kept = range(0, 400, 5)
    harness.do(*(client.delete("photos", f"{n:03}") for n in range(400) if n not in kept))
    wait(harness, 120)
    living = sum(sizes[n] for n in kept)
    assert not set(before) & set(harness.files())
    assert living <= stored_bytes(harness) <= 2 * living
    got = harness.do(*(client.get("photos", f"{n:03}") for n in kept))
    assert [result.content for result in got] == [create_content(f"{n}", sizes[n]) for n in kept]
    harness.do(*(client.delete("photos", f"{n:03}") for n in kept))
    wait(harness, 120)
    assert harness.files() == []
    assert harness.rows("oss_files") == harness.rows("oss_unfinished") == harness.rows("oss_objects") == 0


@pytest.mark.slow
def test_an_object_is_read_while_its_file_is_rewritten():
    """A hundred reads of each of ten objects, whose neighbours are deleted."""
    harness = harness_of()
    client = harness.objects()
    harness.do(*(client.put("photos", f"{n:03}", create_content(f"{n}", 50_000)) for n in range(200)))

    def read(name):
        for _ in range(100):
            got = yield from client.get("photos", name)
            assert got.content == create_content(str(int(name)), 50_000)
            yield harness.sim.timeout(SECOND // 5)

    deletions = (client.delete("photos", f"{n:03}") for n in range(200) if n % 20)
    harness.do(*(read(f"{n:03}") for n in range(0, 200, 20)), *deletions)
    assert harness.table("oss.file_rewritten")


def test_an_overwritten_object_gives_its_old_bytes_back():
    harness = harness_of()
    client = harness.objects()
    for number in range(5):
        harness.do(client.put("photos", "a", create_content(f"{number}", 3 * MIB)))
    wait(harness, 30)
    assert stored_bytes(harness) == 3 * MIB
    harness.use.sample()
    (sample,) = harness.table("oss.space")
    assert (sample["stored_bytes"], sample["live_bytes"]) == (3 * MIB, 3 * MIB)


@pytest.mark.slow
@pytest.mark.parametrize("size_bytes", [100_000, 3 * MIB, 20 * MIB])
def test_what_dead_servers_have_left_is_collected(size_bytes):
    """A server dies again and again while objects are written, overwritten and deleted."""
    harness = harness_of()
    known = {}

    def write(name):
        client = harness.objects()
        for number in range(12):
            content = create_content(f"{name} {number}", size_bytes)
            outcomes = known.setdefault(name, [])
            result = yield from code_of(client.put("photos", name, content))
            if isinstance(result, str):
                outcomes.append(content)
            else:
                known[name] = [content]
            if number % 4 == 3:
                result = yield from code_of(client.delete("photos", name))
                known[name] = [*known[name], None] if isinstance(result, str) else [None]

    def crash():
        for number in range(8):
            yield harness.sim.timeout(SECOND // 7)
            daemon = harness.servers[number % 2].daemon
            daemon.kill()
            yield harness.sim.timeout(SECOND // 50)
            daemon.start()

    harness.do(crash(), *(write(f"{number}") for number in range(6)))
    wait(harness, 400)
    client = harness.objects()
    living = 0
    for name, possible in known.items():
        (got,) = harness.do(code_of(client.get("photos", name)))
        found = None if got == "NoSuchKey" else got.content
        assert found in possible
        living += size_bytes if found else 0
    assert harness.rows("oss_uploads") == 0
    # What is left of shared files can be of dead servers, which have counted nothing. They are at least half full.
    assert living <= stored_bytes(harness) <= 2 * living
    assert harness.rows("oss_unfinished") <= 2
