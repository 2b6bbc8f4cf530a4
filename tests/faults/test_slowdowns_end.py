"""A slowdown applies to all work for exactly as long as its fault lasts.

Work that overlaps a slowdown by the factor f for the time d is delayed by d * (1 - 1 / f), so never by more than d.
"""

from collections.abc import Callable
from typing import Any

import pytest

from feitian_sim.hardware import ClusterConfig, DataCenter
from feitian_sim.kernel import MILLISECOND, Owner, Simulation
from feitian_sim.kernel.units import MB
from feitian_sim.scenario import build, load_text

Done = Callable[[], object]
DISK = {"read_bandwidth": "100MB/s", "write_bandwidth": "100MB/s", "seek": "10ms", "sync_latency": "20ms"}


def make_datacenter(sim: Simulation, **disk: Any) -> DataCenter:
    machine = {"disks": 2, "disk": DISK | {"constant_time": True, "queue_gain": 1} | disk}
    return DataCenter(sim, ClusterConfig.model_validate({"racks": 1, "machines_per_rack": 1, "machine": machine}))


def transfer(datacenter: DataCenter, size_bytes: int, done: Done, *, is_copy: bool = False) -> None:
    machine = datacenter.machines[0]
    datacenter.network.transfer(
        machine,
        machine,
        size_bytes,
        disks_read=machine.disks[0].read_links,
        disks_write=machine.disks[1].write_links if is_copy else (),
        on_done=lambda _: done(),
        on_fail=lambda _, reason: pytest.fail(reason),
    )


def start_work(name: str, datacenter: DataCenter, owner: Owner, done: Done) -> None:
    machine = datacenter.machines[0]
    disk = machine.disks[0]
    if name == "read":
        disk.read(MB, owner, done)
    elif name == "queued read":
        disk.read(MB, owner, lambda: None)
        disk.read(MB, owner, done)
    elif name == "sync":
        disk.sync(owner, done)
    elif name == "computation":
        machine.cpu.submit(20 * MILLISECOND, owner, done)
    elif name == "delay":
        machine.cpu.delay(20 * MILLISECOND, owner, done)
    else:
        transfer(datacenter, MB if name == "small transfer" else 10 * MB, done, is_copy=name == "copy")


#: Each as (start in ms, end in ms, factor), with the delay in ms. The work starts at 1 ms.
SLOWDOWNS = {
    "starts before": ([(0, 101, 1000)], 99.9),
    "starts during the seek": ([(6, 106, 1000)], 99.9),
    "starts after the seek": ([(16, 116, 1000)], 99.9),
    "mild": ([(6, 16, 2)], 5),
    "extreme": ([(6, 106, 1e9)], 100),
    # 40 ms at a tenth of the speed, 50 ms at a thousandth, and 10 ms at a hundredth.
    "overlapping": ([(6, 96, 10), (46, 106, 100)], 100 - 4 - 0.05 - 0.1),
}


@pytest.mark.parametrize("slowdown", SLOWDOWNS)
@pytest.mark.parametrize(
    ("work", "part", "healthy_ms"),
    [
        ("read", "disk", 20),
        ("queued read", "disk", 40),
        ("sync", "disk", 20),
        ("small transfer", "disk", 20),
        ("small transfer", "ssd", 20),
        ("bulk transfer", "disk", 110),
        ("bulk transfer", "ssd", 110),
        ("copy", "disk", 110),
        ("computation", "machine", 20),
        ("computation", "process", 20),
        ("delay", "machine", 20),
        ("delay", "process", 20),
    ],
)
def test_work_loses_what_the_slowdown_takes(work: str, part: str, healthy_ms: int, slowdown: str) -> None:
    sim = Simulation(1)
    datacenter = make_datacenter(sim, half_duplex=part != "ssd")
    machine = datacenter.machines[0]
    owner = sim.owner("worker")
    periods, delay_ms = SLOWDOWNS[slowdown]

    def set_speed() -> None:
        factor = 1.0
        for start_ms, end_ms, own_factor in periods:
            factor *= own_factor if start_ms * MILLISECOND <= sim.now < end_ms * MILLISECOND else 1
        if part == "process":
            machine.cpu.slow_down(owner, factor)
        else:
            (machine if part == "machine" else machine.disks[0]).slow_factor = factor

    for start_ms, end_ms, _ in periods:
        sim.call_later(start_ms * MILLISECOND, set_speed)
        sim.call_later(end_ms * MILLISECOND, set_speed)
    ends_ns: list[int] = []
    sim.call_later(MILLISECOND, start_work, work, datacenter, owner, lambda: ends_ns.append(sim.now))
    sim.run(until=1000 * MILLISECOND)
    assert [end_ns / MILLISECOND - 1 for end_ns in ends_ns] == pytest.approx([healthy_ms + delay_ms], abs=0.001)
    if work in ("read", "queued read", "sync"):
        queue = machine.disks[0].queue
        assert machine.disks[0].queue_busy_ns == pytest.approx(ends_ns[0] - MILLISECOND, abs=10)
        assert queue.read_ns + queue.sync_ns <= machine.disks[0].queue_busy_ns + 10


@pytest.mark.parametrize("factor", [10, 1000, 1e6])
def test_reads_beside_a_bulk_transfer_owe_nothing_after_a_slowdown(factor: float) -> None:
    def run(factor: float) -> list[float]:
        sim = Simulation(1)
        datacenter = make_datacenter(sim)
        disk = datacenter.machines[0].disks[0]
        owner = sim.owner("reader")
        ends_ms: list[float] = []

        def read(left: int) -> None:
            if left:
                disk.read(4096, owner, read, left - 1)
            else:
                ends_ms.append(sim.now / MILLISECOND)

        transfer(datacenter, 100 * MB, lambda: ends_ms.append(sim.now / MILLISECOND))
        sim.call_later(15 * MILLISECOND, read, 20)
        sim.call_later(100 * MILLISECOND, setattr, disk, "slow_factor", factor)
        sim.call_later(1100 * MILLISECOND, setattr, disk, "slow_factor", 1.0)
        sim.run(until=100_000 * MILLISECOND)
        return ends_ms

    # A change of rates moves the boundaries of pieces, which take 13 ms and a seek.
    assert run(factor) == pytest.approx([end_ms + 1000 * (1 - 1 / factor) for end_ms in run(1.0)], abs=25)


REQUESTS = """
name: slowed-requests
duration: 6s
cluster:
  racks: 3
  machines_per_rack: 1
  machine: {disks: 1, disk: {seek: 10ms, constant_time: true}}
  clients: {machines: 1}
# The slow machines also run the Paxos groups, whose failover would outlast the fault.
nuwa: {log: {election_timeout: 2s}}
pangu: {dataset: {bytes: 1GiB}, log: {nvram: true, election_timeout: 2s}, request: {read_cost: 1ms, write_cost: 1ms}}
"""
SERVERS = "machine: 'r*/m0', mode: all"
FAULTS = {
    "disk-slow": f"factor: 1000, target: {{{SERVERS}}}",
    "machine-slow": f"factor: 100000, target: {{{SERVERS}}}",
    "process-slow": "factor: 100000, target: {role: pangu.chunkserver, mode: all}",
    "network-bandwidth": f"factor: 0.00001, target: {{{SERVERS}}}",
}


@pytest.mark.slow
@pytest.mark.parametrize(
    ("model", "kind"),
    [*(("explicit", kind) for kind in FAULTS), ("batched", "disk-slow"), ("batched", "network-bandwidth")],
)
@pytest.mark.parametrize(
    "load", ["read, read_size: 64KiB", "read, read_size: 1MiB", "read, read_size: 8MiB", "write, file_size: 1MiB"]
)
def test_no_request_is_delayed_for_longer_than_the_fault_lasts(model: str, kind: str, load: str) -> None:
    def measure_longest_s(faults: str) -> float:
        overrides = [f"pangu.model={model}", f"load=[{{kind: {load}, start: 2900ms, clients: 2, limit: 40}}]", faults]
        metrics = build(load_text(REQUESTS, overrides=overrides)).run().metrics
        name = f"pangu.{load.partition(',')[0]}_latency_s"
        assert metrics[f"{name}.count"] == 40
        return metrics[f"{name}.max"]

    healthy_s = measure_longest_s("faults=[]")
    slowed_s = measure_longest_s(f"faults=[{{kind: {kind}, at: 3s, duration: 500ms, {FAULTS[kind]}}}]")
    # The other client's request can get ahead.
    assert 0.45 < slowed_s < 0.5 + 2 * healthy_s


REPAIR = """
name: slowed-repair
duration: 2m
cluster:
  racks: 4
  machines_per_rack: 1
  machine: {disks: 1, disk: {seek: 10ms, constant_time: true}}
pangu:
  dataset: {bytes: 512MiB, file_size: 64MiB}
  log: {nvram: true}
  repair: {per_cluster: 1, rate: 10GB/s}
faults:
  - {kind: disk-fail, at: 10s, target: {disk: r3/m0/d0}}
  - {kind: disk-slow, at: 5s, duration: 10s, factor: 1000, target: {machine: "r*/m0", mode: all}}
"""


@pytest.mark.slow
@pytest.mark.parametrize("model", ["explicit", "batched"])
def test_a_repair_loses_only_the_time_that_it_overlaps_a_slowdown(model: str) -> None:
    healthy_s, slowed_s = (
        build(load_text(REPAIR, overrides=[f"pangu.model={model}", timing])).run().metrics["pangu.time_at_risk_s"]
        for timing in ("faults[1].at=100s", "faults[1].at=5s")
    )
    assert slowed_s - healthy_s == pytest.approx(5, abs=0.1)
