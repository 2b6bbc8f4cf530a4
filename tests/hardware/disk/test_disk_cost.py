"""The cost model of a disk, against closed forms and measurements."""

import json
from collections.abc import Callable
from itertools import count
from pathlib import Path
from typing import Any

import pytest

from feitian_sim.hardware import ClusterConfig, DataCenter, Disk, TrafficClass
from feitian_sim.kernel import MILLISECOND, SECOND, Simulation
from feitian_sim.kernel.units import KB, MB

#: Starts one request, and calls the function at its end.
Request = Callable[[Callable[[], object]], object]


def make_disk(sim: Simulation, **figures: Any) -> Disk:
    """By default a hard disk with 10 ms of positioning and 100 MB/s."""
    disk = {"read_bandwidth": "100MB/s", "write_bandwidth": "100MB/s", "seek": "10ms", "sync_latency": "4ms"}
    disk |= {"constant_time": True, **figures}
    config = {"racks": 1, "machines_per_rack": 1, "machine": {"disks": 1, "disk": disk}}
    return DataCenter(sim, ClusterConfig.model_validate(config)).disk("r0/m0/d0")


def transfer(disk: Disk, size_bytes: int, done: Callable[[], object], *, write: bool = False, **options: Any) -> Any:
    links = {"disks_write": disk.write_links} if write else {"disks_read": disk.read_links}
    options.setdefault("on_fail", lambda _, reason: pytest.fail(reason))
    return disk.network.transfer(disk.machine, disk.machine, size_bytes, on_done=lambda _: done(), **links, **options)


def closed_loop(sim: Simulation, request: Request, depth: int) -> list[int]:
    """Keep ``depth`` requests outstanding; the list gets the time at which each ends."""
    ends: list[int] = []

    def ended() -> None:
        ends.append(sim.now)
        request(ended)

    for _ in range(depth):
        request(ended)
    return ends


def rate(sim: Simulation, request: Request, depth: int, seconds: float = 10.0) -> float:
    """Requests a second, in the second half of the time."""
    ends = closed_loop(sim, request, depth)
    sim.run(until=int(seconds * SECOND))
    return sum(end_ns > seconds * SECOND / 2 for end_ns in ends) / (seconds / 2)


@pytest.mark.parametrize(("depth", "measured"), [(1, 72.1), (32, 131.0)])
@pytest.mark.parametrize("path", ["read", "transfer"])
def test_a_hard_disk_gives_the_measured_iops(sim: Simulation, path: str, depth: int, measured: float):
    """fio, random reads of 4 KiB on a 7,200 rpm disk with a latency of 13.85 ms at depth 1."""
    disk, owner = make_disk(sim, seek="13.8ms"), sim.owner("reader")
    request = {"read": lambda done: disk.read(4096, owner, done), "transfer": lambda done: transfer(disk, 4096, done)}
    assert rate(sim, request[path], depth) == pytest.approx(measured, rel=0.02)


@pytest.mark.data("fio")
def test_the_default_gain_is_that_of_the_measurements(sim: Simulation, data_dir: Path):
    files = [data_dir / "clusters" / f"fio-hdd-randread-depth{depth}.json" for depth in (1, 32)]
    shallow, deep = (json.loads(file.read_text(encoding="utf-8"))["jobs"][0]["read"]["iops"] for file in files)
    assert make_disk(sim).config.max_queue_gain == pytest.approx(deep / shallow, rel=0.01)


@pytest.mark.parametrize("depth", [1, 4, 32])
def test_an_ssd_serves_requests_in_parallel(sim: Simulation, depth: int):
    """72 us of access, of which up to 8 overlap, and 8 us for 4 kB at 500 MB/s, which do not."""
    disk = make_disk(sim, seek="72us", half_duplex=False, read_bandwidth="500MB/s")
    owner = sim.owner("reader")
    expected = 1e6 / (72 / min(depth, 8) + 8)
    assert rate(sim, lambda done: disk.read(4 * KB, owner, done), depth, 0.1) == pytest.approx(expected, rel=0.03)


@pytest.mark.slow
@pytest.mark.parametrize("size_kb", [4, 256, 1310, 1311, 2000, 4000, 16_000])
@pytest.mark.parametrize("depth", [1, 2, 8])
@pytest.mark.parametrize("write", [False, True])
def test_positioning_is_taken_from_the_capacity_at_any_size(sim: Simulation, size_kb: int, depth: int, write: bool):
    """Without reordering a request takes 10 ms + size / bandwidth of the disk, on both sides of the piece size."""
    disk = make_disk(sim, queue_gain=1)
    cost_s = 0.010 + size_kb * KB / (100 * MB)
    found = rate(sim, lambda done: transfer(disk, size_kb * KB, done, write=write), depth, 200 * cost_s)
    assert found == pytest.approx(1 / cost_s, rel=0.04)


@pytest.mark.slow
@pytest.mark.parametrize("size_kb", [1000, 2000])
def test_a_deep_queue_shortens_positioning_on_both_sides_of_the_piece_size(sim: Simulation, size_kb: int):
    disk, cost_s = make_disk(sim), 0.010 / 1.82 + size_kb * KB / (100 * MB)
    found = rate(sim, lambda done: transfer(disk, size_kb * KB, done), 32, 1500 * cost_s)
    assert found == pytest.approx(1 / cost_s, rel=0.05)


@pytest.mark.parametrize("size_kb", [64, 4000])
def test_a_read_that_continues_the_previous_one_pays_no_positioning(sim: Simulation, size_kb: int):
    disk, offsets = make_disk(sim), count(0, size_kb * KB)
    found = rate(sim, lambda done: transfer(disk, size_kb * KB, done, place=(7, next(offsets))), 1, size_kb / 200)
    assert found * size_kb * KB == pytest.approx(100 * MB, rel=0.01)


def test_two_sequential_readers_of_small_blocks_pay_for_every_block(sim: Simulation):
    disk, numbers = make_disk(sim, queue_gain=1), count()

    def request(done: Callable[[], object]) -> None:
        block, reader = divmod(next(numbers), 2)
        transfer(disk, 100 * KB, done, place=(reader, block * 100 * KB))

    assert rate(sim, request, 2) == pytest.approx(1 / 0.011, rel=0.01)


@pytest.mark.slow
@pytest.mark.parametrize(("other", "ratio"), [("online", 1), ("normal", 2), ("background", 8)])
def test_classes_share_the_queue_by_their_weights(sim: Simulation, other: TrafficClass, ratio: int):
    disk = make_disk(sim)
    first, second = (
        closed_loop(sim, lambda done, name=name: transfer(disk, 4 * KB, done, traffic_class=name), 16)
        for name in ("online", other)
    )
    sim.run(until=10 * SECOND)
    assert len(first) / len(second) == pytest.approx(ratio, rel=0.03)


@pytest.mark.parametrize("fault", ["fail", "crash", "hang"])
@pytest.mark.parametrize("size_kb", [4, 4000])
def test_a_queued_transfer_stalls_when_its_disk_stops(sim: Simulation, fault: str, size_kb: int):
    disk, failures = make_disk(sim), list[str]()
    disk.read(4 * KB, sim.owner("reader"), lambda: None)
    transfer(disk, size_kb * KB, lambda: pytest.fail("it ended"), on_fail=lambda _, reason: failures.append(reason))
    stop = {
        "fail": lambda: disk.fail("wear"),
        "crash": lambda: disk.machine.crash("test"),
        "hang": lambda: setattr(disk.trouble, "hung", True),
    }
    sim.call_at(MILLISECOND, stop[fault])
    sim.run(until=60 * SECOND)
    assert failures == ["stalled"]


def test_a_cancelled_transfer_takes_no_time_of_the_disk(sim: Simulation):
    disk, ends = make_disk(sim, queue_gain=1), list[int]()
    flows = [transfer(disk, 100 * KB, lambda: ends.append(sim.now)) for _ in range(3)]
    flows[1].cancel()
    sim.run(until=SECOND)
    assert ends == pytest.approx([11 * MILLISECOND, 22 * MILLISECOND])


@pytest.mark.parametrize(("nonvolatile", "commit_ms"), [(False, 14.04), (True, 0.1)])
def test_a_nonvolatile_cache_makes_a_commit_durable_at_once(sim: Simulation, nonvolatile: bool, commit_ms: float):
    disk, owner, ends = make_disk(sim, nonvolatile_cache=nonvolatile), sim.owner("writer"), list[int]()
    journal = disk.journal("log")
    journal.append("record", 4 * KB, owner)
    journal.sync(owner, lambda: (ends.append(sim.now), disk.machine.crash("test")))
    sim.run(until=SECOND)
    assert ends == [pytest.approx(commit_ms * MILLISECOND)]
    assert journal.list_records() == ["record"]


@pytest.mark.parametrize("path", ["journal", "transfer"])
def test_a_nonvolatile_cache_absorbs_a_burst_but_not_a_sustained_load(sim: Simulation, path: str):
    """100 writes of 100 kB fit. Then transfers get the disk's 91 a second; a journal's coalesce, up to 100 MB/s."""
    disk, owner = make_disk(sim, nonvolatile_cache=True, cache="10MB", queue_gain=1), sim.owner("writer")

    def commit(done: Callable[[], object]) -> None:
        if path == "journal":
            disk.write(100 * KB, owner)
            disk.sync(owner, done)
        else:
            transfer(disk, 100 * KB, lambda: disk.sync(owner, done), write=True)

    ends = closed_loop(sim, commit, 1)
    sim.run(until=10 * SECOND)
    assert ends[99] < 120 * MILLISECOND
    sustained = sum(end_ns > 5 * SECOND for end_ns in ends) / 5
    assert 500 < sustained < 1000 if path == "journal" else 70 < sustained < 92
