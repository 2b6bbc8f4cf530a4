"""Bulk flows start after the propagation latency of their way, as messages do."""

import pytest

from feitian_sim.kernel import SECOND, Simulation
from tests.support.hardware.transfers import RATE, Transfers, tree

#: As cluster.network.latency has it: machine to switch, and between switches.
NIC, HOP = 5_000, 10_000
NEAR, FAR = 2 * NIC, 2 * NIC + 2 * HOP


@pytest.fixture
def transfers(sim: Simulation) -> Transfers:
    return Transfers(tree(sim))


def ends_ns(transfers: Transfers) -> dict[str, int]:
    transfers.center.sim.run()
    assert {how for _, how in transfers.ended.values()} <= {"done"}
    return {name: round(end * SECOND) for name, (end, _) in transfers.ended.items()}


@pytest.mark.parametrize("size_bytes", [0, 1, 1500, RATE])
@pytest.mark.parametrize(("target", "way_ns"), [(1, NEAR), (2, FAR)])
def test_a_flow_takes_the_latency_of_its_way_and_then_its_bytes(transfers, size_bytes, target, way_ns):
    transfers.start("a", 0, target, size_bytes)
    assert ends_ns(transfers) == {"a": way_ns + size_bytes * SECOND // RATE}


def test_a_core_is_one_more_hop(sim):
    transfers = Transfers(tree(sim, core="1Gbit/s"))
    transfers.start("a", 0, 2, RATE)
    assert ends_ns(transfers) == {"a": FAR + HOP + SECOND}


def test_the_first_byte_takes_as_long_as_a_message_without_bytes(transfers):
    one, *others = transfers.center.machines
    for other in others:
        transfers.start(other.name, 0, other.index, 0)
    network = transfers.center.network
    assert ends_ns(transfers) == {other.name: network.compute_message_latency_ns(one, other, 0) for other in others}


def test_within_a_machine_there_is_none(transfers):
    disk = transfers.center.machines[0].disks[0]
    transfers.start("memory", 0, 0, 1000)
    transfers.start("disk", 0, 0, disk.config.write_bandwidth // 8, disks_write=disk.write_links)
    assert ends_ns(transfers) == {"memory": 0, "disk": pytest.approx(SECOND + disk.config.seek, abs=disk.config.seek / 2)}


def test_a_chain_takes_the_latency_of_all_its_hops_once(transfers):
    transfers.start("chain", 0, 3, RATE, via=(transfers.center.machines[2],))
    assert ends_ns(transfers) == {"chain": FAR + NEAR + SECOND}


def test_links_without_machines_have_their_latency_too(sim, transfers):
    ended: list[int] = []
    network = transfers.center.network
    way = network.topology.route_between_racks(0, 1)
    nics = [network.add_link(f"cards{end}", 10.0 * RATE, "nic") for end in range(2)]
    network.transfer_over(
        (nics[0], *way, nics[1]), 2 * RATE, on_done=lambda _: ended.append(sim.now), on_fail=lambda _, reason: None
    )
    sim.run()
    assert ended == [FAR + SECOND]


def test_a_delay_that_a_fault_adds_holds_for_flows_that_start_under_it(sim, transfers):
    network = transfers.center.network
    transfers.start("before", 0, 2, RATE)
    network.set_link("r1/uplink", delay_ns=1_000_000)
    transfers.start("late", 1, 3, RATE)
    assert ends_ns(transfers) == {"before": FAR + SECOND, "late": FAR + 1_000_000 + SECOND}


def test_before_its_first_byte_a_flow_takes_nothing_from_others(transfers):
    transfers.start("near", 0, 1, RATE)
    transfers.start("far", 0, 2, RATE)
    # For 20 us one has the NIC for itself; then they share it, until the first is through.
    alone_ns = FAR - NEAR
    near_ns = FAR + 2 * (SECOND - alone_ns)
    assert ends_ns(transfers) == {"near": near_ns, "far": NEAR + 2 * SECOND}


@pytest.mark.parametrize("how", ["cancelled", "owner killed"])
def test_a_flow_that_ends_before_its_first_byte_leaves_no_trace(sim, transfers, how):
    owner = sim.owner("a")
    flow = transfers.start("gone", 0, 2, RATE, owner=owner)
    sim.call_later(NEAR, flow.cancel if how == "cancelled" else owner.kill)
    # It may have the slot of the one that is gone, and is let in at an instant of its own.
    sim.call_later(NEAR, transfers.start, "next", 0, 2, RATE)
    assert ends_ns(transfers) == {"next": NEAR + FAR + SECOND}
    assert not flow.active
    assert transfers.center.network.sum_traffic_bytes()["nic"] == 2 * RATE


def test_a_way_that_breaks_before_the_first_byte_stalls_the_flow(sim, transfers):
    transfers.start("cut", 0, 2, RATE)
    sim.call_later(NEAR, transfers.center.machines[2].crash, "test")
    sim.run()
    assert transfers.ended == {"cut": (6 + FAR / SECOND, "stalled")}


def test_latency_costs_no_event(sim, transfers):
    for flow in range(50):
        transfers.start(str(flow), 0, 1, RATE // 50)
    sim.run()
    # One to let all fifty in and solve, one to end them; the ends ask for one more, which finds nothing.
    assert sim.event_count <= 3
