"""What is held on its way, links that flap, connections that are reset or half open, machines that see only some."""

from typing import Any

import pytest

from feitian_sim.faults.targets import check_target
from feitian_sim.hardware import ClusterConfig
from feitian_sim.kernel import MILLISECOND, SECOND
from tests.support.faults.message_harness import FAULT, NEED, NIC, Ask, MessageHarness, Note

SMALL = ClusterConfig(racks=2, machines_per_rack=3)


def inject(kind: str, at: str = "1s", **fields: Any) -> dict[str, Any]:
    return {"kind": f"network-{kind}", "at": at, "target": NIC, **fields}


# --- clogs ----------------------------------------------------------------------------------------


def test_a_clog_holds_all_and_releases_it_in_order_at_once() -> None:
    harness = MessageHarness(inject("clog", duration="2s"))
    harness.sim.call_later(SECOND // 2, harness.call, 99)
    for number in range(5):
        harness.sim.call_later(1_100 * MILLISECOND + number * 100 * MILLISECOND, harness.call, number)
        harness.sim.call_later(1_100 * MILLISECOND + number * 100 * MILLISECOND, harness.notify, number)
    harness.run(2.9)
    assert harness.results == [99]
    harness.run(1)
    assert harness.results == [99, 0, 1, 2, 3, 4]
    assert harness.record_contact(Note) == [0, 1, 2, 3, 4]
    assert all(3 * SECOND < at < 3 * SECOND + 10 * MILLISECOND for at, _ in harness.ends[1:])


def test_what_two_clogs_hold_moves_when_the_last_ends() -> None:
    harness = MessageHarness(inject("clog", duration="2s"), inject("clog", duration="3s", target={"machine": "r1/m0"}))
    harness.sim.call_later(SECOND // 2, harness.call, 0)
    harness.sim.call_later(2 * SECOND, harness.call, 1)
    harness.run(3.5)
    assert harness.results == [0]
    harness.run(1)
    assert harness.results == [0, 1]
    assert 4 * SECOND < harness.ends[1][0] < 5 * SECOND


def test_a_clog_beyond_the_keepalive_time_ends_calls_but_what_was_asked_is_done() -> None:
    harness = MessageHarness(inject("clog", duration="10s"))
    harness.sim.call_later(SECOND // 2, harness.call, 0)
    harness.sim.call_later(2 * SECOND, harness.call, 1)
    harness.run(9)
    assert harness.results == [0, "reset"]
    harness.run(3)
    assert harness.record_contact(Ask) == [0, 1]
    assert harness.results == [0, "reset"]


def test_bulk_data_stands_still_over_a_clog() -> None:
    harness = MessageHarness(inject("clog", duration="5s"))
    done: list[int] = []
    one, other = harness.datacenter.machine("r0/m0"), harness.datacenter.machine("r1/m0")
    harness.network.transfer(
        one, other, 2_500_000_000, on_done=lambda _: done.append(harness.sim.now), on_fail=lambda *_: None
    )
    harness.run(20)
    assert 6.9 * SECOND < done[0] < 7.1 * SECOND


def test_a_swizzle_clogs_one_by_one_and_releases_in_another_order() -> None:
    target = {"machine": "r*/m*", "mode": "fixed", "value": 4}
    harness = MessageHarness(inject("swizzle", duration="8s", target=target))
    links = harness.network.links
    held = []
    for step in range(11):
        harness.run(1 if step else 0.5)
        names = harness.network.topology.pairs
        held.append([name for name in names if links.is_clogged(tuple(harness.network.get_link_pair(name)))])
    assert [len(names) for names in held] == [0, 1, 2, 3, 4, 4, 3, 2, 1, 0, 0]
    ((at, affected),) = harness.affected
    assert (at, sorted(affected.split(","))) == (SECOND, sorted(held[4]))
    clogged = [next(name for name in held[n + 1] if name not in held[n]) for n in range(4)]
    released = [next(name for name in held[n] if name not in held[n + 1]) for n in range(5, 9)]
    assert sorted(clogged) == sorted(released)
    assert clogged != released


def test_a_flapping_link_is_down_its_share_of_each_period_and_up_at_the_end() -> None:
    harness = MessageHarness(inject("flap", period="1s", down="30%", duration="2500ms"))
    link = harness.network.links.names.index("r0/m0/nic/up")
    up = []
    for _ in range(45):
        harness.run(0.1)
        up.append(harness.network.links.is_up(link))
    # From 1.0 to 1.3, 2.0 to 2.3 and 3.0 to 3.3, looked at each tenth, before what happens then.
    assert [number + 1 for number, is_up in enumerate(up) if not is_up] == [11, 12, 13, 21, 22, 23, 31, 32, 33]


def test_a_flap_that_ends_while_the_link_is_down_leaves_it_up() -> None:
    harness = MessageHarness(inject("flap", period="1s", duration="2200ms"))
    link = harness.network.links.names.index("r0/m0/nic/up")
    harness.run(3.1)
    assert not harness.network.links.is_up(link)
    harness.run(0.2)
    assert harness.network.links.is_up(link)
    harness.run(5)
    assert harness.network.links.is_up(link)


# --- connections ----------------------------------------------------------------------------------


def slow(harness: MessageHarness) -> None:
    """A call that is answered after two seconds, to a third server."""
    server = harness.process("r1/m1", 7000)
    server.serve(Ask, lambda call: harness.sim.call_later(2 * SECOND, call.reply, call.message), NEED)
    harness.servers.append(server)


def test_a_reset_ends_the_calls_over_the_link_and_others_continue() -> None:
    harness = MessageHarness(inject("reset"))
    slow(harness)
    elsewhere = harness.process("r0/m2", 9000)
    harness.call(1, 2)
    harness.call(2, 2, elsewhere)
    harness.run(1.5)
    assert harness.results == ["reset"]
    harness.call(3)
    harness.run(3)
    assert harness.results == ["reset", 3, 2]


def test_who_forgets_knows_at_once_and_the_peer_when_it_speaks() -> None:
    harness = MessageHarness(inject("half-open", target={"machine": "r1/m1"}))
    slow(harness)
    harness.call(1, 2)
    harness.run(1.2)
    assert harness.results == []
    # What is said next comes to a machine that knows of no connection, which answers with a reset.
    harness.call(2, 2)
    harness.run(0.2)
    assert harness.results == ["reset", "reset"]
    harness.call(3, 2)
    harness.run(3)
    assert harness.results == ["reset", "reset", 3]


def test_a_peer_that_says_nothing_finds_out_by_keepalive() -> None:
    harness = MessageHarness(inject("half-open", target={"machine": "r1/m1"}))
    slow(harness)
    harness.call(1, 2)
    harness.run(6.9)
    assert harness.results == []
    harness.run(0.2)
    assert harness.results == ["reset"]


def test_the_calls_of_who_forgets_end_with_a_reset() -> None:
    harness = MessageHarness(inject("half-open", peer="r1/*"))
    slow(harness)
    harness.call(1, 2)
    harness.run(1.1)
    assert harness.results == ["reset"]
    harness.call(2, 2)
    harness.run(6)
    assert harness.results == ["reset", 2]


def test_connections_to_other_peers_are_remembered() -> None:
    harness = MessageHarness(inject("half-open", peer="r0/*"))
    slow(harness)
    harness.call(1, 2)
    harness.run(3)
    assert harness.results == [1]


@pytest.mark.parametrize("fault", [inject("reset"), inject("half-open"), inject("half-open", peer="r0/m2")])
def test_without_connections_there_is_nothing_to_break(fault: dict[str, Any]) -> None:
    harness = MessageHarness(fault)
    absorbed: list[str] = []
    harness.sim.facts.subscribe("faults.absorbed", lambda _, what: absorbed.append(what.reason))
    if "peer" in fault:
        harness.call(0)
    harness.run(2)
    assert not harness.affected
    assert absorbed[0].startswith("no connection is open")


# --- who sees whom --------------------------------------------------------------------------------


def sight(harness: MessageHarness) -> dict[str, list[str]]:
    """Whom each server reaches."""
    machines = harness.datacenter.machines
    reach = harness.network.reachable
    return {
        machine.name: [two.name for two in machines if two is not machine and reach(machine, two)] for machine in machines
    }


def test_in_a_ring_each_sees_its_two_neighbours() -> None:
    harness = MessageHarness({"kind": "network-partition", "at": "1s", "duration": "1s", "split": "ring"})
    harness.run(1.5)
    seen = sight(harness)
    ((_, target),) = harness.affected
    ring = target.split(",")
    assert len(ring) == 6
    for number, name in enumerate(ring):
        assert sorted(seen[name]) == sorted([ring[number - 1], ring[(number + 1) % 6]])
    client = harness.datacenter.client_machines[0]
    assert all(harness.network.reachable(client, machine) for machine in harness.datacenter.machines)
    harness.run(1)
    assert all(len(others) == 5 for others in sight(harness).values())


def test_two_halves_meet_at_the_bridge() -> None:
    harness = MessageHarness({"kind": "network-partition", "at": "1s", "split": "bridge"})
    harness.run(1.5)
    seen = sight(harness)
    ((_, target),) = harness.affected
    left, (bridge,), right = (side.split(",") for side in target.split(" | "))
    assert (len(left), len(right)) == (3, 2)
    assert len(seen[bridge]) == 5
    assert all(sorted(seen[name]) == sorted({*left, bridge} - {name}) for name in left)
    assert all(sorted(seen[name]) == sorted({*right, bridge} - {name}) for name in right)


@pytest.mark.parametrize(("split", "minimum"), [("ring", 4), ("bridge", 3)])
def test_a_split_that_cuts_nobody_off_is_rejected(split: str, minimum: int) -> None:
    target = {"machine": "r0/*"} if split == "ring" else {"machine": ["r0/m0", "r0/m1"]}
    fault = FAULT.validate_python({"kind": "network-partition", "at": "1s", "split": split, "target": target})
    (problem,) = check_target(fault, SMALL, {})
    assert f"it needs {minimum} machines" in problem


def test_a_peer_that_is_not_there_is_rejected() -> None:
    fault = FAULT.validate_python(inject("half-open", peer="r7/m0"))
    (problem,) = check_target(fault, SMALL, {})
    assert "no machine 'r7/m0'" in problem
