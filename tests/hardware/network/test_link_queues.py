"""Messages share every link of their path, with each other and with flows: closed forms and the bound of capacity."""

from collections import Counter, defaultdict
from pathlib import Path
from random import Random
from typing import Any

import pytest

import feitian_sim
from feitian_sim.hardware import ClusterConfig, DataCenter
from feitian_sim.kernel import MILLISECOND, SECOND, Simulation
from feitian_sim.kernel.units import GB, KB, MB
from tests.support.hardware.transfers import Transfers, send, tree

#: Clusters in which 100 Mbit/s, a tenth of a NIC, connect machine 0 with machine 7.
CLUSTERS: dict[str, dict[str, Any]] = {
    "uplink": {"network": {"kind": "tree", "uplink": "100Mbit/s"}},
    "core": {"network": {"kind": "tree", "core": "100Mbit/s"}},
    "fat tree": {"network": {"kind": "fat-tree", "link": "100Mbit/s"}},
    "zones": {"zones": {"count": 2, "bandwidth": "100Mbit/s"}},
    "r0/uplink": {},
    "r0/m0/nic": {},
}
#: The same by a fault: the share of its capacity that the link keeps.
FAULTS = {"r0/uplink": 0.05, "r0/m0/nic": 0.1}
#: A message that takes 10 ms there.
BLOCK = 125 * KB


def build(sim: Simulation, name: str) -> DataCenter:
    config = {"racks": 4, "machines_per_rack": 2, "machine": {"disks": 1, "nic": "1Gbit/s"}, **CLUSTERS[name]}
    center = DataCenter(sim, ClusterConfig.model_validate(config))
    if name in FAULTS:
        center.network.set_link(name, capacity_factor=FAULTS[name])
    return center


@pytest.mark.parametrize("name", CLUSTERS)
def test_messages_take_the_time_of_the_slowest_link(sim: Simulation, name: str) -> None:
    center, log = build(sim, name), list[int]()
    for _ in range(20):
        send(center, 0, 7, BLOCK, log)
    sim.run()
    assert log == pytest.approx([10 * count * MILLISECOND for count in range(1, 21)], abs=1.1 * MILLISECOND)
    assert log[0] == pytest.approx(
        center.network.compute_message_latency_ns(center.machines[0], center.machines[7], BLOCK), abs=2000
    )
    assert center.network.sum_traffic_bytes()["rack"] == center.network.sum_traffic_bytes()["nic"] == 2 * 20 * BLOCK


def test_an_idle_uplink_costs_neither_latency_nor_an_event(sim: Simulation) -> None:
    center, log = tree(sim, oversubscription=1.5), list[int]()
    send(center, 0, 2, BLOCK, log)
    sim.call_at(MILLISECOND, send, center, 1, 3, 1250, log)
    sim.run()
    # 30 us of propagation, the message on one NIC and its last packet on the other.
    assert (log, sim.event_count) == ([1_050_000, 1_102_000], 3)


def test_a_heartbeat_waits_for_no_backlog_of_other_machines(sim: Simulation) -> None:
    center, log = build(sim, "core"), list[int]()
    Transfers(center).start("bulk", 0, 7, GB)
    for _ in range(100):
        send(center, 0, 7, BLOCK, [])
    sim.call_at(200 * MILLISECOND, send, center, 1, 6, 256, log)
    sim.run(until=SECOND)
    # One block, and a piece of the flow (5.2 ms) before and after it.
    assert log[0] < 221 * MILLISECOND


def test_the_messages_of_a_pair_stay_in_order(sim: Simulation) -> None:
    center, log, random = build(sim, "uplink"), list[int](), Random(1)
    for number in range(200):
        message = *center.machines[::7], random.choice([1000, BLOCK]), None, log.append, number
        sim.call_at(number * 6 * MILLISECOND, center.network.send, *message)
        sim.call_at(number * 6 * MILLISECOND, Transfers(center).start, "bulk", 0, number % 8, 10 * KB)
    sim.run()
    assert log == list(range(200))


@pytest.mark.parametrize(("factor", "end_ms"), [(1.0, 69.5), (0.025, 345)])
def test_a_backlog_follows_a_change_of_capacity(sim: Simulation, factor: float, end_ms: float) -> None:
    """After 55 ms, 14.5 blocks are left: 20 ms each at half the rate, or 1 ms each on the NICs."""
    center, log = build(sim, "r0/uplink"), list[int]()
    for _ in range(20):
        send(center, 0, 7, BLOCK, log)
    sim.call_at(55 * MILLISECOND, lambda: center.network.set_link("r0/uplink", capacity_factor=factor))
    sim.run()
    assert log[-1] / MILLISECOND == pytest.approx(end_ms, rel=0.03)


@pytest.mark.parametrize("pair", [(0, 2), (1, 3)], ids=["same NICs", "other NICs"])
@pytest.mark.parametrize(("every_ms", "share"), [(40, 3 / 4), (5, 4 / (4 + 8))])
def test_a_flow_gets_what_messages_leave_or_the_share_of_its_class(
    sim: Simulation, pair: tuple[int, int], every_ms: int, share: float
) -> None:
    transfers = Transfers(center := tree(sim))
    transfers.start("bulk", 0, 2, 25 * MB)
    for link in ("r0/uplink", "r1/uplink"):
        sim.call_at(MILLISECOND // 10, lambda link=link: center.network.set_link(link, capacity_factor=0.05))
    for at_ms in range(1, 7000, every_ms):
        sim.call_at(at_ms * MILLISECOND, send, center, *pair, BLOCK, [])
    sim.run(until=7 * SECOND)
    assert transfers.ended["bulk"][0] == pytest.approx(2 / share, rel=0.02)


@pytest.mark.parametrize("name", ["uplink", "r0/m0/nic"])
@pytest.mark.parametrize(("flow_kb", "pause_ms"), [(8, 0), (32, 3), (32, 13)])
def test_short_flows_and_long_messages_fill_a_link_exactly(
    sim: Simulation, name: str, flow_kb: int, pause_ms: int
) -> None:
    center = build(sim, name)

    def repeat(_: object = None) -> None:
        sim.call_later(pause_ms * MILLISECOND, start)

    def start() -> None:
        center.network.transfer(
            center.machines[0],
            center.machines[7],
            flow_kb * KB,
            on_done=repeat,
            on_fail=lambda _, reason: pytest.fail(reason),
        )

    start()
    for _ in range(100):
        send(center, 0, 7, 2 * BLOCK, [])
    sim.run(until=2 * SECOND)
    assert center.network.sum_traffic_bytes()["rack"] / 2 == pytest.approx(25 * MB, rel=0.02)


def measure_peak_utilization(name: str, seed: int) -> float:
    """Run random closed loops of messages and flows; return the highest load of any link in any second."""
    sim, random = Simulation(seed), Random(seed)
    center = build(sim, name)
    network, crossed = center.network, defaultdict[int, Counter[int]](Counter)

    def repeat(stops: list[Any], size_bytes: int, is_flow: bool, pause_ns: int) -> None:
        start_ns = sim.now

        def arrive(path: tuple[int, ...]) -> None:
            for link in path if start_ns // SECOND == sim.now // SECOND else ():
                crossed[link][sim.now // SECOND] += size_bytes
            sim.call_later(random.randint(0, pause_ns), repeat, stops, size_bytes, is_flow, pause_ns)

        source, *via, target = stops
        if is_flow:
            network.transfer(
                source,
                target,
                size_bytes,
                via=via,
                on_done=lambda flow: arrive(flow.path),
                on_fail=lambda _, reason: pytest.fail(reason),
            )
        else:
            network.send(source, target, size_bytes, None, arrive, network.topology.route(source.index, target.index))

    for number in range(random.randint(2, 10)):
        is_flow = number % 2 == 1
        stops = random.sample([*center.machines[:2], *center.machines[5:]], random.choice([2, 2, 4]))
        size_bytes, pause_ns = random.choice([32, 100, 250]) * KB, random.choice([0, 10 * MILLISECOND])
        for _ in range(random.choice([1, 3])):
            repeat(stops, size_bytes, is_flow, pause_ns)
    sim.run(until=2 * SECOND)
    return max(max(seconds.values()) / network.links.capacities[link] for link, seconds in crossed.items())


@pytest.mark.slow
@pytest.mark.parametrize("name", CLUSTERS)
def test_random_messages_and_flows_fit_every_link(name: str) -> None:
    assert 0.9 < max(measure_peak_utilization(name, seed) for seed in range(3)) < 1.03


@pytest.mark.slow
def test_online_reads_are_limited_by_the_uplinks(tmp_path: Path) -> None:
    """Four uplinks of 1 Gbit/s carry 500 MB/s, and the busiest of them limits the clients."""
    scenario = {
        "name": "reads-through-uplinks",
        "duration": "1300ms",
        "warmup": "1s",
        "cluster": {
            "racks": 4,
            "machines_per_rack": 2,
            "machine": {"disks": 2, "disk": "ssd-1tb"},
            "network": {"kind": "tree", "uplink": "1Gbit/s"},
        },
        "pangu": {"dataset": {"bytes": "2GiB", "file_size": "1GiB"}},
        "load": [{"kind": "read", "class": "online", "read_size": "128KiB", "clients": 16, "start": "800ms"}],
    }
    metrics = feitian_sim.run(scenario, output=tmp_path).metrics
    assert 350 * MB < metrics["pangu.read_bytes_per_s"] < 505 * MB
    assert metrics["hardware.uplink_bytes"] == pytest.approx(2 * 0.3 * metrics["pangu.read_bytes_per_s"], rel=0.02)
    assert metrics["hardware.busiest_uplink_ratio"] > 0.85 > metrics["hardware.busiest_client_nic_ratio"]


@pytest.mark.parametrize(
    "narrow",
    [
        {"network": {"kind": "tree", "uplink": "2Mbit/s"}},
        {"network": {"kind": "tree", "core": "2Mbit/s"}},
        {"zones": {"count": 2, "bandwidth": "2Mbit/s"}},
    ],
    ids=["uplink", "core", "zones"],
)
def test_less_than_a_piece_of_messages_delays_a_flow_between_switches(sim: Simulation, narrow: dict[str, Any]) -> None:
    """The flow's 250 kB and the messages' 50 kB take 1.2 s at 250 kB/s."""
    center = DataCenter(sim, ClusterConfig.model_validate({"racks": 4, "machines_per_rack": 2, **narrow}))
    transfers = Transfers(center)
    transfers.start("bulk", 0, 7, 250 * KB)
    for at_ms in range(10, 510, 10):
        sim.call_at(at_ms * MILLISECOND, send, center, 1, 6, KB, [])
    sim.run()
    assert transfers.ended["bulk"][0] == pytest.approx(1.2, abs=0.02)
