"""Streams against closed forms."""

import numpy as np
import pytest

from feitian_sim.hardware import ClusterConfig, DataCenter
from feitian_sim.hardware.flows.streams import NO_USE, Leg, Legs, Streams, pause
from feitian_sim.hardware.flows.time_shares import Flows
from feitian_sim.kernel import SECOND, Simulation

MB = 10**6


class Harness:
    """Three machines with NICs of 125 MB/s. It is the other traffic too."""

    def __init__(self) -> None:
        self.sim = Simulation(1)
        cluster = {"racks": 1, "machines_per_rack": 3, "machine": {"disks": 1, "nic": "1Gbit/s"}}
        self.datacenter = DataCenter(self.sim, ClusterConfig.model_validate(cluster))
        self.route = self.datacenter.network.topology.route
        self.streams = Streams(self.datacenter, self)
        self.rivals = Flows(NO_USE.links, NO_USE.links, *np.zeros((4, 0)))
        self.available = 1.0
        self.ends: list[tuple[float, str]] = []

    def list_flows(self):
        return self.rivals

    def find_available(self, links):
        return np.full(len(links), self.available)

    def note_use(self, use):
        self.use = use

    def start(self, *legs: Leg):
        def follow() -> Legs:
            for leg in legs:
                if not (yield leg):
                    return "stalled"
            return ""

        return self.streams.start(follow(), lambda failure: self.ends.append((self.sim.now / SECOND, failure)))

    def send(self, source: int, size_mb: int) -> Leg:
        return Leg(self.route(source, 0), size_mb * MB, size_mb * MB)

    def finish(self) -> list[float]:
        self.sim.run_until(3600 * SECOND)
        return [end_s for end_s, _ in self.ends]


def test_streams_share_a_link_and_an_idle_model_has_no_ticks():
    harness = Harness()
    harness.start(harness.send(1, 500))
    harness.start(harness.send(2, 500), harness.send(2, 500))
    assert harness.finish() == pytest.approx([8, 12], abs=0.13)
    assert harness.streams.carried_bytes[harness.route(1, 0)[-1]] == pytest.approx(1500 * MB)
    assert harness.sim.event_count < 60
    assert not len(harness.use.links)


def test_short_legs_get_short_ticks_and_pay_their_seeks():
    harness = Harness()
    disk = harness.datacenter.machines[0].disks[0]
    harness.start(*[Leg(disk.read_links, 3 * MB, MB)] * 50, pause(SECOND))
    # 150 parts of 12.7 ms + 1 MB / (150 MB/s).
    assert harness.finish() == pytest.approx([1 + 150 * (0.0127 + 1 / 150)], rel=0.01)


def test_a_scan_gets_a_fifth_of_a_disk_beside_four_streams_of_small_parts():
    harness = Harness()
    links = harness.datacenter.machines[0].disks[0].read_links
    harness.start(Leg(links, 600 * MB, 600 * MB))
    for _ in range(4):
        harness.start(Leg(links, 50 * MB, 50_000))
    work_s = 800 / 150 + 4001 * 0.0127
    assert harness.finish() == pytest.approx([5 * 600 / 150, *[work_s] * 4], rel=0.01)
    assert harness.streams.busy_ns[links[-1]] / SECOND == pytest.approx(work_s, rel=0.001)


@pytest.mark.slow
@pytest.mark.parametrize("short_streams", [1, 3])
@pytest.mark.parametrize("long_streams", [0, 2])
def test_legs_that_are_shorter_than_a_tick_get_their_share_and_no_more(short_streams, long_streams):
    harness = Harness()
    # These keep the ticks long.
    for _ in range(20):
        harness.start(Leg(harness.route(0, 2), 1000 * MB, MB))
    for _ in range(long_streams):
        harness.start(harness.send(1, 400))
    for _ in range(short_streams):
        harness.start(*[harness.send(1, 1)] * 300)
    expected_s = [(short_streams + long_streams) * 300 / 125] * short_streams
    expected_s += [(short_streams * 300 + long_streams * 400) / 125] * long_streams
    assert harness.finish()[:-20] == pytest.approx(expected_s, rel=0.1)


@pytest.mark.parametrize(("max_mb_per_s", "left_mb_per_s"), [(np.inf, 25), (20, 80)])
def test_other_transfers_take_their_weighted_share_of_what_is_available(max_mb_per_s, left_mb_per_s):
    harness = Harness()
    harness.available = 0.8
    harness.rivals = Flows(np.array(harness.route(2, 0)), np.array([2]), *np.array([[3], [max_mb_per_s * MB], [1], [MB]]))
    harness.start(harness.send(1, 400))
    assert harness.finish() == pytest.approx([400 / left_mb_per_s])


def test_a_stream_from_a_dead_machine_times_out_and_a_cancelled_one_is_silent():
    harness = Harness()
    harness.start(harness.send(1, 5000))
    harness.sim.call_at(SECOND, harness.streams.cancel, harness.start(harness.send(2, 5000)))
    harness.sim.call_at(2 * SECOND, harness.datacenter.machines[1].crash, "test")
    harness.finish()
    assert harness.ends == [(pytest.approx(2 + 6, abs=0.25), "stalled")]
