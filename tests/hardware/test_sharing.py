"""Small requests and bulk transfers on one disk or NIC: closed forms, and pieces simulated one by one."""

from collections import deque
from functools import partial
from itertools import cycle
from typing import Any

import numpy as np
import pytest

from feitian_sim.hardware import ClusterConfig, DataCenter, Disk, DiskConfig, TrafficClass
from feitian_sim.kernel import MICROSECOND, MILLISECOND, SECOND, Simulation
from feitian_sim.kernel.units import GB, KB, MB

#: 100 MB/s: a piece of 1 MB takes 10 ms. Positioning takes 4 ms at any queue depth, and so does a small read.
PIECE_NS, READ_NS = 10 * MILLISECOND, 4 * MILLISECOND
DISK = DiskConfig(
    read_bandwidth="100MB/s", write_bandwidth="100MB/s", seek="4ms", queue_gain=1, sync_latency="0s", constant_time=True
)
#: The same without a head that must return to a bulk transfer.
HEADLESS = DISK.model_copy(update={"half_duplex": False})
#: Megabytes in proportion to the weights of the classes.
WEIGHTS: dict[TrafficClass, int] = {"online": 800, "normal": 400, "background": 100}


def datacenter(sim: Simulation, disk: DiskConfig = DISK, **sharing: Any) -> DataCenter:
    config = {
        "racks": 1,
        "machines_per_rack": 3,
        "machine": {"disks": 2, "disk": disk, "nic": "1Gbit/s"},
        "network": {"kind": "tree", "latency": {"nic": "0s", "jitter": "0s"}},
        "sharing": {"disk_quantum": "1MB", **sharing},
    }
    return DataCenter(sim, ClusterConfig.model_validate(config))


def stream_from(disk: Disk, size_bytes: int = 1000 * GB, **more: Any) -> list[int]:
    """Begin a bulk read that stays on the disk's machine; the list gets the time of its end."""
    ended: list[int] = []
    machine = disk.machine
    disk.network.transfer(
        machine,
        machine,
        size_bytes,
        disks_read=disk.read_links,
        on_done=lambda _: ended.append(disk.machine.sim.now),
        on_fail=lambda _, reason: pytest.fail(reason),
        **more,
    )
    return ended


def waits_of_reads(disk: Disk, arrivals_ns: list[int]) -> list[int]:
    """Read nothing, from the middle of the disk, at each of these times; returns how long each read waited."""
    sim = disk.machine.sim
    owner, ends = sim.owner("reader"), dict[int, int]()
    for number, at_ns in enumerate(arrivals_ns):
        sim.call_at(at_ns, disk.read, 0, owner, lambda number=number: ends.__setitem__(number, sim.now))
    sim.run(until=arrivals_ns[-1] + 100 * SECOND)
    return [ends[number] - at_ns - READ_NS for number, at_ns in enumerate(arrivals_ns)]


def poisson_ns(count: int, mean_ns: float) -> list[int]:
    gaps = np.random.default_rng(7).exponential(mean_ns, count)
    return [SECOND + int(at_ns) for at_ns in np.cumsum(gaps)]


def piece_by_piece(arrivals_ns: list[int], bulk_weight: float, online_weight: float, transfers: int) -> list[int]:
    """Brute force: one event for each piece; small reads go first unless a whole piece is owed.

    Each transfer positions once at the start, and a piece that follows a small read positions again.
    """
    now_ns, owed_ns, waits, waiting = transfers * READ_NS, 0.0, list[int](), deque(arrivals_ns)
    next_piece_ns = PIECE_NS
    while waiting:
        if waiting[0] <= now_ns and owed_ns < next_piece_ns:
            waits.append(now_ns - waiting.popleft())
            now_ns += READ_NS
            owed_ns += READ_NS * bulk_weight / online_weight
            next_piece_ns = READ_NS + PIECE_NS
        else:
            now_ns += next_piece_ns
            owed_ns = max(0.0, owed_ns - next_piece_ns)
            next_piece_ns = PIECE_NS
    return waits


def first_come_first_served(arrivals_ns: list[int], transfers: int) -> list[int]:
    """Brute force without classes: each transfer has one piece in the queue, and adds the next behind all others."""
    now_ns, waits, coming = transfers * READ_NS, list[int](), deque(arrivals_ns)
    queue: deque[int | None] = deque([None] * transfers)
    return_ns = 0
    while len(waits) < len(arrivals_ns):
        at_ns = queue.popleft()
        if at_ns is None:
            now_ns += return_ns + PIECE_NS
        else:
            waits.append(now_ns - at_ns)
            now_ns += READ_NS
        return_ns = 0 if at_ns is None else READ_NS
        while coming and coming[0] <= now_ns:
            queue.append(coming.popleft())
        if at_ns is None:
            queue.append(None)
    return waits


@pytest.mark.parametrize("mean_ms", [200, 20, 6])
@pytest.mark.parametrize("streams", [1, 3])
def test_each_wait_is_that_of_pieces_simulated_one_by_one(sim: Simulation, mean_ms: int, streams: int) -> None:
    disk = datacenter(sim).disk("r0/m0/d0")
    for _ in range(streams):
        stream_from(disk)
    arrivals_ns = poisson_ns(500, mean_ms * MILLISECOND)
    assert waits_of_reads(disk, arrivals_ns) == pytest.approx(piece_by_piece(arrivals_ns, 4.0, 8.0, streams), abs=1000)


def test_two_classes_of_one_weight_have_that_weight_each(sim: Simulation) -> None:
    disk = datacenter(sim, background=4).disk("r0/m0/d0")
    stream_from(disk)
    stream_from(disk, traffic_class="background")
    arrivals_ns = poisson_ns(500, 6 * MILLISECOND)
    assert waits_of_reads(disk, arrivals_ns) == pytest.approx(piece_by_piece(arrivals_ns, 8.0, 8.0, 2), abs=1000)


@pytest.mark.parametrize("mean_ms", [200, 20])
def test_without_classes_each_wait_is_that_of_one_queue(sim: Simulation, mean_ms: int) -> None:
    disk = datacenter(sim, classes=False).disk("r0/m0/d0")
    for _ in range(3):
        stream_from(disk)
    arrivals_ns = poisson_ns(500, mean_ms * MILLISECOND)
    assert waits_of_reads(disk, arrivals_ns) == pytest.approx(first_come_first_served(arrivals_ns, 3), abs=1000)


@pytest.mark.slow
def test_mean_wait_is_that_of_the_first_class_of_a_priority_queue(sim: Simulation) -> None:
    """Cobham, Operations Research 1954: W = sum of use * residual service, over 1 - use of the first class."""
    disk = datacenter(sim, HEADLESS, online=1000).disk("r0/m0/d0")
    stream_from(disk)
    use = 0.4
    waits = waits_of_reads(disk, poisson_ns(8000, READ_NS / use))
    expected_ns = (use * READ_NS / 2 + (1 - use) * PIECE_NS / 2) / (1 - use)
    assert np.mean(waits) == pytest.approx(expected_ns, rel=0.05)


@pytest.mark.slow
@pytest.mark.parametrize(("normal", "online"), [(1, 1), (1, 3), (4, 8)])
def test_a_busy_disk_is_divided_by_weights(sim: Simulation, normal: float, online: float) -> None:
    disk = datacenter(sim, normal=normal, online=online).disk("r0/m0/d0")
    bulk = stream_from(disk, 1 * GB)
    reads, owner = 0, sim.owner("reader")

    def again() -> None:
        nonlocal reads
        reads += not bulk
        disk.read(0, owner, again)

    again()
    sim.run(until=60 * SECOND)
    share = normal / (normal + online)
    # Each of the 1,000 pieces follows a small read, and takes 4 + 10 ms.
    assert bulk == [pytest.approx(14 * SECOND / share, rel=0.01)]
    assert reads * READ_NS == pytest.approx(bulk[0] * (1 - share), rel=0.01)


def test_bulk_transfers_lose_what_small_reads_take(sim: Simulation) -> None:
    disk = datacenter(sim).disk("r0/m0/d0")
    ends = [stream_from(disk, 1 * GB), stream_from(disk, 2 * GB)]
    arrivals_ns = [number * 20 * MILLISECOND for number in range(1, 5000)]
    waits_of_reads(disk, arrivals_ns)
    # A fifth of the time goes to the reads, and a fifth to the head's returns: 20 s at full speed take 33.3 s.
    assert [end[0] / SECOND for end in ends] == pytest.approx([20 / 0.6, 30 / 0.6], rel=0.005)


def test_a_limited_transfer_gets_no_more_than_the_time_that_small_reads_leave(sim: Simulation) -> None:
    """Reads take 80 % of the disk, so 200 MB limited to half of its speed take 2 s / 0.2, and not 4 s."""
    disk = datacenter(sim, HEADLESS).disk("r0/m0/d0")
    bulk = stream_from(disk, 200 * MB, cap_bps=8 * 50 * MB, traffic_class="background")
    waits_of_reads(disk, [number * 5 * MILLISECOND for number in range(1, 3000)])
    assert bulk == [pytest.approx(10 * SECOND, rel=0.02)]


def test_a_disk_with_free_time_loses_nothing(sim: Simulation) -> None:
    disk = datacenter(sim, HEADLESS).disk("r0/m0/d0")
    bulk = stream_from(disk, 1 * GB, cap_bps=8 * 50 * MB)
    waits = waits_of_reads(disk, poisson_ns(5000, 40 * MILLISECOND))
    assert bulk == [pytest.approx(20 * SECOND, rel=1e-3)]
    # Half of the reads meet a piece, on average in its middle; the rest of the wait is for other reads.
    during = waits[: int(20 / 0.04)]
    queue_ns = 0.1 * READ_NS / 2 / 0.9
    assert np.mean(during) == pytest.approx(PIECE_NS / 4 + queue_ns, rel=0.1)
    assert np.mean(waits[1000:]) == pytest.approx(queue_ns, rel=0.1)


@pytest.mark.parametrize("slow_factor", [1.0, 4.0])
def test_a_wait_for_pieces_takes_no_energy_of_its_own(sim: Simulation, slow_factor: float) -> None:
    """The disk draws its full power for the reads and, a byte at its usual speed, for the transfer."""
    center = datacenter(sim, HEADLESS)
    disk = center.disk("r0/m0/d0")
    disk.slow_factor = slow_factor
    stream_from(disk, 1 * GB)
    waits = waits_of_reads(disk, poisson_ns(100, 50 * MILLISECOND))
    assert sum(waits) > SECOND / 10
    idle, full = DISK.watts
    busy_s = 10 + 100 * slow_factor * READ_NS / SECOND
    used = center.energy.sum_joules(center.network.sum_carried())["disks"]
    assert used == pytest.approx(6 * idle * sim.now / SECOND + busy_s * (full - idle), rel=1e-5)


def test_transfers_of_three_classes_share_by_their_weights(sim: Simulation) -> None:
    disk = datacenter(sim).disk("r0/m0/d0")
    ends = {name: stream_from(disk, size * MB, traffic_class=name) for name, size in WEIGHTS.items()}
    sim.run(until=20 * SECOND)
    # Sizes in proportion to the weights 8, 4 and 1, so that all end at once.
    assert [end[0] / SECOND for end in ends.values()] == pytest.approx([13.0] * 3, rel=0.01)


def test_without_classes_all_transfers_are_equal(sim: Simulation) -> None:
    disk = datacenter(sim, classes=False).disk("r0/m0/d0")
    ends = [stream_from(disk, 400 * MB, traffic_class=name) for name in WEIGHTS]
    sim.run(until=20 * SECOND)
    assert [end[0] / SECOND for end in ends] == pytest.approx([12.0] * 3, rel=0.01)


def test_messages_wait_on_average_for_half_a_piece_of_each_transfer(sim: Simulation) -> None:
    center = datacenter(sim)
    network, (source, target, other) = center.network, center.machines
    third = center.client_machines[0]
    idle_ns = network.compute_message_latency_ns(source, target, 1 * KB)
    ended: dict[str, Any] = {"on_done": pytest.fail, "on_fail": pytest.fail}
    network.transfer(source, target, 1000 * GB, **ended)
    sim.call_at(SECOND // 7, partial(network.transfer, third, other, 1000 * GB, cap_bps=500 * 10**6, **ended))
    ways = {"one": (source, other), "both": (source, target), "other": (target, other), "idle": (target, source)}
    took_ns: dict[str, list[int]] = {way: [] for way in ways}
    arrivals_ns = poisson_ns(4000, 5 * MILLISECOND)
    for at_ns, (way, (one, two)) in zip(arrivals_ns, cycle(ways.items()), strict=False):
        note = partial(lambda way, at_ns: took_ns[way].append(sim.now - at_ns - idle_ns), way, at_ns)
        sim.call_at(at_ns, network.send, one, two, 1 * KB, None, note)
    sim.run(until=25 * SECOND)
    # 64 KiB at 1 Gbit/s: 524 us. The other transfer uses half of its NIC.
    assert {way: np.mean(took) / MICROSECOND for way, took in took_ns.items()} == {
        "one": pytest.approx(262 + 131, rel=0.1),
        "both": pytest.approx(262, rel=0.1),
        "other": pytest.approx(131, rel=0.1),
        "idle": pytest.approx(0, abs=0.1),
    }


def test_a_transfer_loses_what_messages_take_of_its_nic(sim: Simulation) -> None:
    center = datacenter(sim)
    source, target, _ = center.machines
    ended: list[int] = []
    center.network.transfer(source, target, 125 * MB, on_done=lambda _: ended.append(sim.now), on_fail=pytest.fail)
    # 10 kB take 80 us; one in 800 us, so a tenth of the NIC.
    for number in range(2000):
        sim.call_at(number * 800 * MICROSECOND, center.network.send, source, target, 10 * KB, None, int)
    sim.run(until=2 * SECOND)
    assert ended[0] / SECOND == pytest.approx(1 / 0.9, rel=0.01)


@pytest.mark.parametrize("classes", [True, False])
def test_messages_stay_in_order_before_a_busy_nic(sim: Simulation, classes: bool) -> None:
    center = datacenter(sim, classes=classes)
    first, second, third = center.machines
    for _ in range(2):
        center.network.transfer(first, second, 1 * GB, on_done=pytest.fail, on_fail=pytest.fail)
    came: list[int] = []
    for number in range(300):
        sim.call_at(SECOND + number * 3 * MICROSECOND, center.network.send, third, second, 300, None, came.append, number)
    sim.run(until=2 * SECOND)
    assert came == list(range(300))


@pytest.mark.parametrize("classes", [True, False])
@pytest.mark.parametrize("size_kb", [100, 500, 1000])
def test_a_transfer_smaller_than_a_piece_holds_the_disk_only_until_it_ends(
    sim: Simulation, size_kb: int, classes: bool
) -> None:
    """At 100 MB/s it takes 10 us for each kB. A read that arrives 0.4 ms after its positioning waits for the rest."""
    disk = datacenter(sim, classes=classes).disk("r0/m0/d0")
    stream_from(disk, size_kb * KB)
    (wait_ns,) = waits_of_reads(disk, [READ_NS + 400 * MICROSECOND])
    assert wait_ns == pytest.approx((10 * size_kb - 400) * MICROSECOND, abs=1000)


def test_a_transfer_smaller_than_a_piece_holds_a_nic_only_until_it_ends(sim: Simulation) -> None:
    """10 kB take 80 us at 1 Gbit/s; a whole piece would take 524 us."""
    center = datacenter(sim)
    network, (source, target, other) = center.network, center.machines
    arrivals: list[int] = []
    network.transfer(source, target, 10 * KB, on_done=lambda _: None, on_fail=pytest.fail)
    sim.call_at(20 * MICROSECOND, network.send, source, other, 100, None, lambda: arrivals.append(sim.now))
    sim.run(until=SECOND)
    assert arrivals == [
        pytest.approx(80 * MICROSECOND + network.compute_message_latency_ns(source, other, 100), abs=1000)
    ]


@pytest.mark.slow
def test_a_transfer_between_two_busy_disks_gets_the_share_of_its_class(sim: Simulation) -> None:
    """Each disk owes it 4 / (4 + 8) of its time, and a piece takes 4 + 10 ms: 500 pieces take 21 s, as on one disk."""
    source, target = (machine.disks[0] for machine in datacenter(sim).machines[:2])
    ended: list[int] = []
    source.network.transfer(
        source.machine,
        target.machine,
        500 * MB,
        disks_read=source.read_links,
        disks_write=target.write_links,
        on_done=lambda _: ended.append(sim.now),
        on_fail=lambda _, reason: pytest.fail(reason),
    )
    owner = sim.owner("reader")

    def keep_busy(disk: Disk) -> None:
        disk.read(0, owner, keep_busy, disk)

    for disk in (source, target) * 4:
        sim.call_at(10 * MILLISECOND, keep_busy, disk)
    sim.run(until=25 * SECOND)
    assert ended == [pytest.approx(21 * SECOND, rel=0.02)]


def measure_transfer_beside_reads_s(*, busy_disk_count: int, classes: bool) -> float:
    """Return the time of a background transfer between two disks, of which so many spend 55 % on random small reads."""
    sim = Simulation(seed=1)
    source, target = (machine.disks[0] for machine in datacenter(sim, classes=classes).machines[:2])
    ended: list[int] = []
    source.network.transfer(
        source.machine,
        target.machine,
        300 * MB,
        disks_read=source.read_links,
        disks_write=target.write_links,
        traffic_class="background",
        on_done=lambda _: ended.append(sim.now),
        on_fail=lambda _, reason: pytest.fail(reason),
    )
    owner = sim.owner("reader")
    generator = np.random.default_rng(7)

    def keep_reading(disk: Disk) -> None:
        if not ended:
            disk.read(0, owner, lambda: None)
            sim.call_later(int(generator.exponential(READ_NS / 0.55)), keep_reading, disk)

    for disk in (source, target)[:busy_disk_count]:
        keep_reading(disk)
    sim.run(until=300 * SECOND)
    return ended[0] / SECOND


@pytest.mark.slow
@pytest.mark.parametrize("classes", [True, False])
def test_a_transfer_between_two_busy_disks_is_no_slower_than_reading_and_then_writing(classes: bool) -> None:
    """Each disk alone stalls the transfer for two thirds of the time, so the sum of these stalls would stop it."""
    idle_s, one_busy_s, both_busy_s = (
        measure_transfer_beside_reads_s(busy_disk_count=count, classes=classes) for count in range(3)
    )
    in_turn_s = one_busy_s + idle_s + one_busy_s
    assert one_busy_s < both_busy_s < 1.05 * in_turn_s


@pytest.mark.parametrize(("readers", "pause_ms"), [(1, 0), (3, 17), (3, 45)])
def test_requests_and_short_transfers_together_fit_an_ssd(sim: Simulation, readers: int, pause_ms: int) -> None:
    disk = datacenter(sim, HEADLESS.model_copy(update={"seek": 10 * MICROSECOND})).disk("r0/m0/d0")

    def repeat(size_bytes: int, pause_ns: int) -> None:
        disk.network.transfer(
            disk.machine,
            disk.machine,
            size_bytes,
            disks_read=disk.read_links,
            on_done=lambda _: sim.call_later(pause_ns, repeat, size_bytes, pause_ns),
            on_fail=lambda _, reason: pytest.fail(reason),
        )

    for _ in range(readers):
        repeat(1000 * KB, 0)
    repeat(1100 * KB, pause_ms * MILLISECOND)
    sim.run(until=3 * SECOND)
    assert disk.network.sum_traffic_bytes()["disk-read"] == pytest.approx(300 * MB, rel=0.02)
