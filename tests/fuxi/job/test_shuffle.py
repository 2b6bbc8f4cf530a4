"""Shuffles: who pulls what, what is lost, and that bundles stand for the transfers they replace (design rule 5)."""

import json
from collections.abc import Sequence
from functools import partial
from pathlib import Path
from random import Random

import numpy as np
import pytest

from feitian_sim.fuxi.config.jobs import ShuffleConfig
from feitian_sim.fuxi.job.disk_queues import compute_busiest_speed
from feitian_sim.fuxi.job.instance_sizes import divide_output, find_producers
from feitian_sim.fuxi.job.local_outputs import LocalOutputs
from feitian_sim.fuxi.job.plan import EdgePlan
from feitian_sim.fuxi.job.shuffle import Offer, Parts, Shuffles
from feitian_sim.hardware import ClusterConfig, DataCenter
from feitian_sim.kernel import MIB, SECOND, Simulation
from feitian_sim.scenario import build, load

#: These tests are about the disks; test_output_cache.py covers the page cache.
_UNCACHED = ShuffleConfig(page_cache=False)


def _cluster(
    racks: int, machines_per_rack: int, nic: str = "2Gbit/s", oversubscription: int = 4, disk: str = "hdd-2tb"
) -> DataCenter:
    config = ClusterConfig.model_validate(
        {
            "racks": racks,
            "machines_per_rack": machines_per_rack,
            "machine": {"cores": 12, "memory": "96GiB", "disks": 4, "disk": disk, "nic": nic},
            "network": {"kind": "tree", "oversubscription": oversubscription},
        }
    )
    return DataCenter(Simulation(3), config)


def _filled(datacenter: DataCenter, outputs: LocalOutputs, maps_each: int, size_bytes: int) -> Offer:
    machines = [machine.index for machine in datacenter.machines for _ in range(maps_each)]
    for instance, index in enumerate(machines):
        disk = outputs.choose_disk(datacenter.machines[index], size_bytes)
        assert disk is not None
        assert outputs.put("job", 0, instance, disk, size_bytes)
    return Offer(
        "job",
        0,
        np.arange(len(machines)),
        np.array(machines, dtype=np.int64),
        np.full(len(machines), size_bytes // len(machines), dtype=np.int64),
    )


def _stage(
    bundle_above: int, *, skew: bool = False, part_bytes: int = 0
) -> tuple[list[int], dict[str, int], int, dict[str, float]]:
    """The ends of all consumers of a sort's shuffle on 50 machines, what was carried, how many flows, and the energy.

    The energy is that of disks and switches above what they take without load (joules).
    """
    datacenter = _cluster(5, 10)
    sim = datacenter.sim
    outputs = LocalOutputs(datacenter, _UNCACHED)
    config = ShuffleConfig.model_validate({"bundle_above": bundle_above, "window": "1s"})
    shuffles = Shuffles(datacenter, outputs, config)
    offer = _filled(datacenter, outputs, maps_each=4, size_bytes=200 * MIB)
    ends: list[int] = []
    consumers = 50
    for number in range(consumers):
        machine = datacenter.machines[number // 2 if skew else number]
        sim.call_later(
            number * SECOND // 200,
            shuffles.pull,
            machine,
            sim.owner(f"c{number}"),
            offer,
            consumers,
            lambda lost: pytest.fail("lost") if lost else ends.append(sim.now),
            Parts(number, part_bytes, 2 if part_bytes else 1),
        )
    sim.run()
    energy = datacenter.energy.sum_joules(datacenter.network.sum_carried())
    idle_watts = {"disks": 200 * 5.7, "switches": 6 * 184}
    work = {part: energy[part] - watts * sim.now / SECOND for part, watts in idle_watts.items()}
    return ends, datacenter.network.sum_traffic_bytes(), shuffles.transfers + shuffles.bundles, work


@pytest.mark.slow
@pytest.mark.parametrize("skew", [False, True])
def test_f7_bundles_stand_for_the_transfers_of_a_shuffle_at_50_machines(skew: bool) -> None:
    """Same bytes on the racks' links, and the same energy; the last consumer ends within 10 %, the mean within 15 %; far
    fewer flows."""
    pairs, carried, flows, work = _stage(10**9, skew=skew)
    bundles, also_carried, fewer, also_work = _stage(0, skew=skew)
    assert len(pairs) == len(bundles) == 50
    assert np.mean(bundles) == pytest.approx(np.mean(pairs), rel=0.15)
    assert also_carried["rack"] == pytest.approx(carried["rack"], rel=0.001)
    assert also_carried["disk-read"] == pytest.approx(carried["disk-read"], rel=0.001)
    # Bundles position at queue depth 1. The first of a transfer's four parts can gain 45 %, at most 7 % of the energy.
    assert 0.93 * also_work["disks"] < work["disks"] <= also_work["disks"]
    assert also_work["switches"] == pytest.approx(work["switches"], rel=0.1)
    assert flows == 2_500
    assert fewer <= 50
    assert max(bundles) == pytest.approx(max(pairs), rel=0.10)


@pytest.mark.slow
def test_bundles_of_consumers_that_sort_move_the_disks_heads_as_often_as_their_transfers() -> None:
    """50 consumers take 1 MiB of 200 outputs in parts of 100 kB: with two moves of 12.7 ms for each, the heads of 200
    disks are busy for 14 s."""
    pairs, carried, _, work = _stage(10**9, part_bytes=100_000)
    bundles, also_carried, _, also_work = _stage(0, part_bytes=100_000)
    moves_s = 50 * MIB / 100_000 * 2 * 0.0127
    # Full power adds 2.3 W to that of an idle disk; reading is at 150 MB/s.
    busy_s = 200 * (moves_s + 50 * MIB / 150e6)
    assert [work["disks"], also_work["disks"]] == pytest.approx([2.3 * busy_s] * 2, rel=0.01)
    assert also_carried["disk-read"] == pytest.approx(carried["disk-read"], rel=0.001)
    # 250 fetches that meet at random keep 200 disks busy for 250 / 449 of the time.
    assert max(bundles) / SECOND == pytest.approx(busy_s / 200 * 449 / 250, rel=0.05)
    assert max(bundles) == pytest.approx(max(pairs), rel=0.15)


def test_a_pull_is_as_fast_as_its_bottleneck() -> None:
    """By hand: one consumer with one NIC of 2 Gbit/s takes 100 MiB from each of ten machines in its rack."""
    datacenter = _cluster(1, 11, disk="hdd-constant")
    sim, outputs = datacenter.sim, LocalOutputs(datacenter, _UNCACHED)
    shuffles = Shuffles(datacenter, outputs, ShuffleConfig())
    machines = np.arange(1, 11)
    for instance, index in enumerate(machines.tolist()):
        disk = outputs.choose_disk(datacenter.machines[index], 100 * MIB)
        assert disk is not None
        outputs.put("job", 0, instance, disk, 100 * MIB)
    offer = Offer("job", 0, np.arange(10), machines, np.full(10, 100 * MIB))
    ends: list[int] = []
    shuffles.pull(datacenter.machines[0], sim.owner("c"), offer, 1, lambda lost: ends.append(sim.now))
    sim.run()
    # Two rounds of five transfers, before each of which the disks position for 12.7 ms.
    assert ends[0] == pytest.approx((1000 * MIB * 8 / 2e9 + 2 * 0.0127) * SECOND, rel=0.001)


@pytest.mark.parametrize("bundle_above", [0, 10**9])
def test_outputs_of_a_machine_that_went_down_are_reported_lost(bundle_above: int) -> None:
    """Also when the machine is up again by then: it comes back with an empty directory."""
    datacenter = _cluster(2, 3)
    sim, outputs = datacenter.sim, LocalOutputs(datacenter, _UNCACHED)
    config = ShuffleConfig.model_validate({"bundle_above": bundle_above})
    shuffles = Shuffles(datacenter, outputs, config)
    offer = _filled(datacenter, outputs, 2, 60 * MIB)
    used = datacenter.machines[4].used_bytes
    assert used == 120 * MIB
    datacenter.machines[4].crash("test")
    datacenter.machines[4].restart()
    assert datacenter.machines[4].used_bytes == 0
    reported: list[tuple[int, ...]] = []
    shuffles.pull(datacenter.machines[0], sim.owner("c"), offer, 1, reported.append)
    sim.run()
    assert reported == [(4,)]


def test_outputs_on_a_disk_that_was_replaced_are_lost_and_those_beside_it_are_not() -> None:
    datacenter = _cluster(1, 2)
    outputs = LocalOutputs(datacenter, _UNCACHED)
    _filled(datacenter, outputs, 8, 10 * MIB)
    (lost, *others) = datacenter.machines[1].disks
    lost.fail("test")
    lost.replace()
    assert outputs.is_affected(1)
    held = [outputs.find_disk("job", 0, 0, instance) for instance in range(8)]
    assert None not in held
    there = [outputs.find_disk("job", 1, 0, instance) for instance in range(8, 16)]
    assert there.count(None) == 2
    assert set(there) == {None, *others}
    assert not outputs.has_all("job", 1, 0, range(8, 16))
    outputs.end("job")
    assert datacenter.machines[1].used_bytes == 0


def test_space_of_outputs_is_taken_and_given_back() -> None:
    """Outputs fill the disks in turn, and the end of the job empties them."""
    datacenter = _cluster(1, 2)
    outputs = LocalOutputs(datacenter, _UNCACHED)
    _filled(datacenter, outputs, 8, 10 * MIB)
    assert [disk.used_bytes for disk in datacenter.machines[1].disks] == [20 * MIB] * 4
    outputs.end("job")
    assert datacenter.machines[1].used_bytes == 0


@pytest.mark.parametrize(("producers", "consumers"), [(7, 3), (3, 7), (4, 4), (1, 5), (5, 1)])
@pytest.mark.parametrize("pattern", ["shuffle", "one-to-one", "broadcast", "none"])
def test_what_consumers_take_is_what_producers_leave(producers: int, consumers: int, pattern: str) -> None:
    """Bytes are neither made nor lost over an edge, and come from the producers that the edge names."""
    edge = EdgePlan(0, pattern=pattern)  # type: ignore[arg-type]
    left = np.arange(1, producers + 1, dtype=np.int64) * 1260
    read = divide_output(edge, left, consumers)
    expected = {"broadcast": left.sum() * consumers, "none": 0}.get(pattern, left.sum())
    assert int(read.sum()) == expected
    for consumer in range(consumers):
        first, last = find_producers(edge, consumer, producers, consumers)
        if pattern == "one-to-one" and producers >= consumers:
            assert read[consumer] == left[first:last].sum()
    covered = {i for c in range(consumers) for i in range(*find_producers(edge, c, producers, consumers))}
    assert covered == (set() if pattern == "none" else set(range(producers)))


@pytest.mark.slow
@pytest.mark.parametrize("bundle_above", [0, 10**9])
@pytest.mark.parametrize(
    ("producers", "consumers", "bytes_per_s"),
    [
        pytest.param([0], range(8, 16), 150e6, id="one disk"),
        pytest.param([0] * 4, range(8, 16), 250e6, id="one sender"),
        pytest.param(range(8), [8] * 8, 250e6, id="one receiver"),
        pytest.param([0] * 4, [0] * 8, 4 * 150e6, id="no NIC"),
        pytest.param([0, 0, 0, 1], range(8, 16), 250e6 * 4 / 3, id="uneven senders"),
        pytest.param(range(8), [8] * 6 + [9, 10], 250e6 * 8 / 6, id="uneven receivers"),
        pytest.param([0] * 5, [0] * 8, 150e6 * 5 / 2, id="uneven disks"),
    ],
)
def test_a_shuffle_gains_nothing_from_idle_machines_and_disks(
    bundle_above: int,
    producers: Sequence[int],
    consumers: Sequence[int],
    bytes_per_s: float,
) -> None:
    """Eight consumers, which start in different windows, take 1 GB each."""
    datacenter = _cluster(1, 16, disk="hdd-constant")
    sim, outputs, count = datacenter.sim, LocalOutputs(datacenter, _UNCACHED), len(producers)
    shuffles = Shuffles(
        datacenter, outputs, ShuffleConfig.model_validate({"bundle_above": bundle_above, "window": "1ms"})
    )
    for instance, index in enumerate(producers):
        assert outputs.put("job", 0, instance, datacenter.machines[index].disks[instance % 4], 8 * 10**9 // count)
    offer = Offer("job", 0, np.arange(count), np.array(producers), np.full(count, 10**9 // count))
    ends: list[int] = []
    for number, index in enumerate(consumers):
        pull = datacenter.machines[index], sim.owner(f"c{number}"), offer, 8, lambda _: ends.append(sim.now)
        sim.call_later(number * SECOND // 100, shuffles.pull, *pull, Parts(number, 0, 1))
    sim.run()
    slowdown = max(ends) / SECOND / (8e9 / bytes_per_s)
    assert slowdown >= 1.0
    # Fetches leave the fullest disk idle while they all read others.
    assert slowdown < (1.1 if bundle_above else 1.02)


def _measure_fetches_s(datacenter: DataCenter, *, bundle_above: int, output_bytes: int, machines: Sequence[int]) -> float:
    """Return when consumers on ``machines``, which start 1 ms apart, have fetched from two outputs of every machine."""
    sim = datacenter.sim
    outputs = LocalOutputs(datacenter, _UNCACHED)
    shuffles = Shuffles(datacenter, outputs, ShuffleConfig(bundle_above=bundle_above))
    offer = _filled(datacenter, outputs, maps_each=2, size_bytes=output_bytes)
    ends_ns: list[int] = []
    for number, index in enumerate(machines):
        pull = partial(
            shuffles.pull,
            machine=datacenter.machines[index],
            owner=sim.owner(f"c{number}"),
            offer=offer,
            consumers=len(machines),
            done=lambda _: ends_ns.append(sim.now),
            parts=Parts(number, 0, 1),
        )
        sim.call_later(number * SECOND // 1000, pull)
    sim.run()
    assert len(ends_ns) == len(machines)
    return max(ends_ns) / SECOND


def test_a_short_bundled_shuffle_does_not_wait_for_the_whole_window() -> None:
    """By hand: each NIC of 250 MB/s receives 7/8 of 100 MB."""
    datacenter = _cluster(2, 4, oversubscription=1, disk="nvme-8tb")
    fetches_s = _measure_fetches_s(datacenter, bundle_above=0, output_bytes=100 * 10**6, machines=range(8))
    assert fetches_s == pytest.approx(0.35, rel=0.1)


@pytest.mark.slow
@pytest.mark.parametrize(("disk", "consumers"), [("ssd-1tb", 12), ("hdd-2tb", 12), ("hdd-2tb", 36)])
def test_bundled_fetches_queue_at_disks_as_transfers_do(disk: str, consumers: int) -> None:
    """With few fetches some disks are idle. With many, queues form at some hard disks, which then seek more."""
    machines = Random(1).choices(range(15), k=consumers)
    bundled_s, single_s = (
        _measure_fetches_s(
            _cluster(3, 5, nic="100Gbit/s", oversubscription=1, disk=disk),
            bundle_above=bundle_above,
            output_bytes=4 * 10**9,
            machines=machines,
        )
        for bundle_above in (0, 10**9)
    )
    assert bundled_s == pytest.approx(single_s, rel=0.15)


@pytest.mark.parametrize(("disks", "fetches", "speed"), [(1, 8, 1.0), (400, 500, 500 / 899), (100, 900, 900 / 999)])
def test_equal_disks_are_as_busy_as_in_a_balanced_closed_network(disks: int, fetches: int, speed: float) -> None:
    """N fetches keep M equal disks busy for N / (N + M - 1) of the time (Zahorjan et al., CACM 1982)."""
    computed = compute_busiest_speed(
        (0, disks), fetches=fetches, consumers=fetches, stream_weight=0.0, seek_ns=0, bytes_ratio=1.0
    )
    assert computed == pytest.approx(speed, rel=0.01)


@pytest.mark.slow
def test_bundled_fetches_of_a_one_to_one_edge_do_not_meet(tmp_path: Path) -> None:
    """Each consumer reads one output, on a disk of its own."""
    tasks = {
        "map": {"instances": 6, "time": "1s", "output": {"bytes": "3GB"}},
        "next": {"instances": 6, "time": "1s", "after": {"map": {"pattern": "one-to-one"}}},
    }
    scenario = {
        "name": "one-to-one",
        "duration": "3m",
        "cluster": {"racks": 1, "machines_per_rack": 6, "machine": {"disks": 4, "nic": "25Gbit/s"}},
        "fuxi": {"jobs": {"shuffle": {"page_cache": False}}},
        "load": [{"kind": "fuxi-jobs", "clients": 1, "limit": 1, "jobs": [{"name": "chain", "tasks": tasks}]}],
    }
    path = tmp_path / "one-to-one.yaml"
    path.write_text(json.dumps(scenario))
    bundled_s, single_s = (
        build(load(path, [f"fuxi.jobs.shuffle.bundle_above={bundle_above}"])).run().metrics["fuxi.job_completion_s.mean"]
        for bundle_above in (0, 10**9)
    )
    assert bundled_s == pytest.approx(single_s, rel=0.05)


def test_each_output_is_read_from_its_own_disk() -> None:
    datacenter = _cluster(1, 2)
    sim, outputs, disks = datacenter.sim, LocalOutputs(datacenter, _UNCACHED), datacenter.machines[0].disks
    for instance in range(6):
        assert outputs.put("job", 0, instance, disks[instance % 4], 150 * 10**6)
    offer = Offer("job", 0, np.arange(6), np.full(6, 0), np.full(6, 150 * 10**6))
    Shuffles(datacenter, outputs, ShuffleConfig()).pull(datacenter.machines[1], sim.owner("c"), offer, 1, len)
    sim.run()
    assert [datacenter.network.link_busy_now_s()[disk.read_link] for disk in disks] == pytest.approx([2, 2, 1, 1])


@pytest.mark.parametrize(
    ("consumers", "bundle_above", "warns"), [(10, 1, True), (30, 1, True), (40, 1, False), (10, 100, False)]
)
def test_bundles_with_few_fetches_per_disk_warn(tmp_path: Path, consumers: int, bundle_above: int, warns: bool) -> None:
    tasks = {"map": {"instances": 30, "output": {"bytes": "1GB"}}, "reduce": {"instances": consumers, "after": "map"}}
    scenario = {
        "name": "shuffle",
        "duration": "1m",
        "cluster": {"racks": 5, "machines_per_rack": 2, "machine": {"disks": 4}},
        "fuxi": {"jobs": {"shuffle": {"bundle_above": bundle_above}}},
        "load": [{"kind": "fuxi-jobs", "clients": 1, "jobs": [{"name": "sort", "tasks": tasks}]}],
    }
    (path := tmp_path / "shuffle.yaml").write_text(json.dumps(scenario))
    assert any("fetches for 30 disks" in str(warning) for warning in load(path).warnings) == warns


@pytest.mark.slow
@pytest.mark.parametrize("part", ["disks", "nic"])
@pytest.mark.parametrize(("from_s", "until_s"), [(3, 1000), (0, 30)])
def test_bundles_wait_for_a_slow_machine_as_transfers_do(part: str, from_s: int, until_s: int) -> None:
    def measure_s(bundle_above: int) -> float:
        datacenter, ends = _cluster(2, 4, "4Gbit/s", 1), []
        sim, outputs = datacenter.sim, LocalOutputs(datacenter, _UNCACHED)

        def slow_down(factor: float) -> None:
            if part == "nic":
                datacenter.network.set_link("r0/m1/nic", capacity_factor=1 / factor)
            for disk in datacenter.machines[1].disks if part == "disks" else ():
                disk.slow_factor = factor

        sim.call_at(from_s * SECOND, slow_down, 8)
        sim.call_at(until_s * SECOND, slow_down, 1)
        shuffles = Shuffles(datacenter, outputs, ShuffleConfig(bundle_above=bundle_above, window="1ms"))
        offer = _filled(datacenter, outputs, maps_each=4, size_bytes=2000 * MIB)
        for number, machine in enumerate(datacenter.machines * 4):
            shuffles.pull(
                machine, sim.owner(f"c{number}"), offer, 32, lambda _: ends.append(sim.now), Parts(number, 0, 1)
            )
        sim.run()
        assert len(ends) == 32
        return max(ends) / SECOND

    assert measure_s(0) == pytest.approx(measure_s(10**9), rel=0.2)
