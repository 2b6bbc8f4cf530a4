"""Balance, growth and shrinking in a running cell (P6): caps, drains, decommissioning, failures in the middle of it."""

from typing import Any

import numpy as np
import pytest

from feitian_sim.kernel import SECOND
from feitian_sim.pangu.messages.master import ChangeMembership, MembershipChanged
from tests.support.pangu.cell_harness import MIB, CellHarness

SMALL = {"capacity": "20GB"}
DATASET = {"bytes": "50GB", "file_size": "256MiB"}
NEW = [f"r{rack}/m3" for rack in range(5)]


def half_full(**more: Any) -> CellHarness:
    """Five racks of three small machines, half full; a fourth in each rack is switched off."""
    return CellHarness(per_rack=4, disk=SMALL, absent=NEW, dataset={"bytes": "100GB", "file_size": "256MiB"}, **more)


def redundancy(harness: CellHarness) -> list[int]:
    """Sound replicas of each chunk that a file has, by the disks of machines that are up."""
    table = harness.core.context.state.chunks
    return [
        sum(harness.machine(server).up for server in harness.holders(chunk))
        for chunk in np.flatnonzero(table.present).tolist()
    ]


def in_flight(harness: CellHarness) -> np.ndarray:
    """The most moves that each server sent at once, and received at once, from the facts."""
    events: list[tuple[float, int, str]] = []
    for row in harness.table("pangu.move"):
        for server in (f"from {row['read_from']}", f"to {row['target']}"):
            events += [(row["started_s"], 1, server), (row["time_s"], -1, server)]
    now: dict[str, int] = {}
    maximum: dict[str, int] = {}
    for _, change, server in sorted(events):
        now[server] = now.get(server, 0) + change
        maximum[server] = max(maximum.get(server, 0), now[server])
    return np.array(list(maximum.values()))


def grow(harness: CellHarness, until_s: float = 3600) -> None:
    harness.order(60, NEW, "add")
    harness.run(until_s)
    harness.cell.truth.sample()


@pytest.mark.slow
@pytest.mark.parametrize(
    ("rebalance", "spread", "factor"),
    [
        ({"kind": "threshold", "threshold": "5%"}, 0.1, 1.02),
        ({"kind": "greedy", "max_deviation": "2%"}, 0.04, 1.02),
        # Of two drawn targets the emptier may be an old server.
        ({"kind": "two-choices", "threshold": "3%"}, 0.5, 1.5),
    ],
)
def test_p6_growth_is_balanced_with_little_more_than_the_optimum(rebalance: Any, spread: float, factor: float):
    harness = half_full(rebalance=rebalance)
    total = sum(replicas.used_bytes for replicas in harness.cell.local_replicas.values())
    grow(harness)
    assert sorted(row["server"] for row in harness.table("pangu.joined")) == NEW
    assert not harness.table("pangu.server_dead")
    assert not harness.table("pangu.server_returned")
    moved = sum(row["size_bytes"] for row in harness.table("pangu.move"))
    # Five new servers beside fifteen: perfect balance would have a quarter of the data on them.
    assert 0.5 * total / 4 < moved <= factor * total / 4
    last = harness.table("pangu.balance")[-1]
    assert last["servers"] == 20
    assert last["maximum"] - last["minimum"] < spread
    assert min(redundancy(harness)) == max(redundancy(harness)) == 3
    context = harness.core.context
    for chunk in range(context.state.chunks.count):
        assert context.policy.satisfied(context.view, context.locations.list_servers(chunk))
        assert sorted(harness.holders(chunk)) == sorted(context.locations.list_servers(chunk))


@pytest.mark.parametrize("kind", ["none", "lazy"])
def test_p6_without_moves_new_servers_stay_empty(kind: str):
    harness = half_full(rebalance=kind)
    grow(harness, until_s=600)
    assert not harness.table("pangu.move")
    assert all(harness.machines.machine(name).used_bytes == 0 for name in NEW)
    assert harness.table("pangu.balance")[-1]["minimum"] == 0


@pytest.mark.slow
def test_p6_lazy_fills_the_new_servers_with_what_is_written():
    harness = half_full(rebalance="lazy")
    grow(harness, until_s=120)
    client = harness.client()
    harness.do(*(client.write_file(f"/f{number}", 64 * MIB) for number in range(10)))
    placed = {
        server for number in range(10) for chunk in harness.chunks(f"/f{number}") for server in harness.holders(chunk)
    }
    assert placed <= {harness.machines.machine(name).index for name in NEW}


@pytest.mark.release
def test_p6_balancing_keeps_its_bandwidth_and_slots():
    harness = half_full(rebalance={"kind": "greedy", "bandwidth": "20MB/s", "per_server": 2, "per_cluster": 7})
    grow(harness, until_s=1800)
    moves = harness.table("pangu.move")
    assert len(moves) > 50
    assert in_flight(harness).max() <= 2
    # All that a server sent and received, over the time in which it did: never above the bandwidth.
    for server in {row["target"] for row in moves}:
        mine = [row for row in moves if server in (row["target"], row["read_from"])]
        span_s = max(row["time_s"] for row in mine) - min(row["started_s"] for row in mine)
        assert sum(row["size_bytes"] for row in mine) <= 20e6 * span_s
    # A move has all of it or, beside others, a part.
    whole = [row for row in moves if row["size_bytes"] == 64 * MIB]
    overheads_s = [row["time_s"] - row["started_s"] - row["size_bytes"] / 20e6 for row in whole]
    assert 0 < min(overheads_s) < 0.1
    events = sorted((time, by) for row in moves for time, by in ((row["started_s"], 1), (row["time_s"], -1)))
    assert np.cumsum([by for _, by in events]).max() <= 7


@pytest.mark.slow
def test_p6_a_server_that_repairs_starts_no_move():
    harness = half_full(rebalance="threshold")
    harness.at(120, harness.machines.machine("r0/m1").crash, "a test")
    grow(harness, until_s=1200)
    # A move whose clone stands in for a replica that was lost meanwhile counts as a repair that never waited.
    repairs = [
        (row["started_s"], row["time_s"], {row["source"], row["target"]})
        for row in harness.table("pangu.repair")
        if row["queued_s"] < row["started_s"]
    ]
    assert len(repairs) > 20
    for move in harness.table("pangu.move"):
        ends = {move["source"], move["target"]}
        assert not any(started < move["started_s"] < ended and servers & ends for started, ended, servers in repairs)


@pytest.mark.slow
def test_p6_a_drain_leaves_no_replica_and_full_redundancy():
    harness = CellHarness(dataset=DATASET)
    harness.order(60, "r1/m1", "drain")
    harness.run(900)
    (drained,) = harness.table("pangu.drained")
    assert drained["server"] == "r1/m1"
    assert drained["started_s"] == pytest.approx(60, abs=0.01)
    index = harness.machines.machine("r1/m1").index
    assert len(harness.cell.local_replicas[index].store) == 0
    assert harness.machine(index).used_bytes == 0
    assert harness.machine(index).up
    assert set(redundancy(harness)) == {3}
    moves = harness.table("pangu.move")
    assert len(moves) == harness.table("pangu.drain_started")[0]["replicas"]
    assert in_flight(harness).max() <= 2
    # It takes nothing new, until it is put back into service.
    client = harness.client()
    harness.do(*(client.write_file(f"/f{number}", MIB) for number in range(40)))
    assert harness.machine(index).used_bytes == 0
    harness.order(harness.sim.now / SECOND + 1, "r1/m1", "add")
    harness.settle(1)
    harness.do(*(client.write_file(f"/g{number}", MIB) for number in range(40)))
    assert harness.machine(index).used_bytes > 0


@pytest.mark.slow
def test_p6_a_decommissioned_machine_is_switched_off_when_its_last_chunk_is_whole_elsewhere():
    harness = CellHarness(dataset=DATASET)
    victim = harness.machines.machine("r1/m1")
    harness.order(60, victim.name, "decommission")
    seen: list[bool] = []
    for second in range(61, 400, 5):
        harness.at(second, lambda: seen.append(victim.up or set(redundancy(harness)) == {3}))
    harness.run(400)
    assert all(seen)
    assert not victim.up
    (off,) = harness.table("hardware.machine_switched_off")
    (drained,) = harness.table("pangu.drained")
    assert drained["time_s"] >= harness.table("pangu.move")[-1]["time_s"]
    # A minute more, so that whoever remembers it is informed that it has nothing.
    assert off["time_s"] == pytest.approx(drained["time_s"] + 60, abs=0.1)
    # Nobody misses it, and a repair of the machine does not bring it back.
    harness.at(500, victim.restart)
    harness.run(1000)
    assert not victim.up
    assert not harness.table("pangu.server_dead")
    assert not harness.table("hardware.machine_crashed")


@pytest.mark.slow
@pytest.mark.parametrize(("who", "crash_s"), [("r3/m0", 62.5), ("r1/m1", 65.0), ("r0/m0", 61.0)])
def test_p6_decommissioning_under_load_loses_nothing_when_a_machine_crashes_in_the_middle(crash_s: float, who: str):
    """Another machine crashes, the one that is to go, or the master's (which comes back)."""
    harness = CellHarness(per_rack=3, dataset=DATASET, repair={"dispatch_cost": "200ms"})
    harness.order(60, ("r1/m1", "r2/m2"), "decommission")
    harness.at(crash_s, harness.machines.machine(who).crash, "a test")
    if who == "r0/m0":
        harness.at(crash_s + 20, harness.machines.machine(who).restart)
    client = harness.client("r4/m1")
    harness.run(59)

    def load() -> Any:
        for number in range(25):
            yield from client.write_file(f"/w{number}", 8 * MIB)
            yield from client.append("/log", MIB)

    harness.do(client.create("/log"))
    harness.do(load(), within_s=600)
    harness.settle(25)
    # A new master may close a chunk before it has replies from its servers, and say that it has none: at most for a
    # while.
    found = [row["chunk"] for row in harness.table("pangu.chunk_available")]
    assert [row["chunk"] for row in harness.table("pangu.chunk_unavailable")] == found
    assert who == "r0/m0" or not found
    acknowledged_files = harness.cell.truth.count_acknowledged_files()
    assert acknowledged_files.lost_bytes == acknowledged_files.lost_metadata == 0
    assert {row["server"] for row in harness.table("pangu.drained")} == {"r1/m1", "r2/m2"}
    assert set(redundancy(harness)) == {3}
    gone = [harness.machines.machine(name).index for name in ("r1/m1", "r2/m2")]
    assert not any(len(harness.core.context.locations.list_chunks_on(server)) for server in gone)
    assert not any(harness.machine(server).up for server in gone)


def test_p6_a_drain_that_no_place_can_take_says_why_and_drops_nothing():
    harness = CellHarness(racks=3, per_rack=2, dataset={"bytes": "5GB", "file_size": "256MiB"})
    harness.order(60, ("r2/m0", "r2/m1"), "decommission")
    harness.run(600)
    blocked = harness.table("pangu.drain_blocked")
    assert {row["server"] for row in blocked} == {"r2/m0", "r2/m1"}
    assert "4 servers in 2 racks accept replicas" in blocked[0]["reason"]
    assert blocked[-1]["replicas"] == len(
        harness.core.context.locations.list_chunks_on(harness.machines.machine("r2/m1").index)
    )
    # Said once for each, not at every try.
    assert len(blocked) == 2
    assert all(machine.up for machine in harness.machines.machines)
    assert not harness.table("pangu.move")
    assert set(redundancy(harness)) == {3}


def test_p6_a_blocked_drain_looks_for_no_place_while_nothing_changes():
    harness = CellHarness(racks=3, per_rack=2, dataset={"bytes": "5GB", "file_size": "256MiB"})
    harness.order(60, ("r2/m0", "r2/m1"), "drain")
    harness.run(100)
    # Each search for a place spends some draws.
    draws = harness.sim.stream("pangu.rebalance")
    before = draws.count
    assert before > 0
    harness.run(900)
    assert draws.count == before


@pytest.mark.slow
def test_p6_a_blocked_drain_continues_when_there_is_a_place():
    harness = CellHarness(racks=4, per_rack=2, absent=("r3/m0", "r3/m1"), dataset={"bytes": "5GB", "file_size": "256MiB"})
    harness.order(60, ("r2/m0", "r2/m1"), "decommission")
    harness.order(300, "r3/m0", "add")
    harness.run(900)
    assert len(harness.table("pangu.drain_blocked")) == 2
    assert {row["server"] for row in harness.table("pangu.drained")} == {"r2/m0", "r2/m1"}
    assert {row["target"] for row in harness.table("pangu.move")} == {"r3/m0"}
    assert set(redundancy(harness)) == {3}


@pytest.mark.slow
def test_p6_chunks_that_cannot_go_yet_hold_up_nobody_behind_them():
    """HDFS-17569: skipped blocks must not take the places of those that could be copied."""
    harness = CellHarness(dataset=DATASET)
    client = harness.client()
    harness.do(client.create("/log"))
    harness.do(client.append("/log", MIB))
    (chunk,) = harness.chunks("/log")
    holder = harness.machine(harness.core.context.locations.list_servers(chunk)[-1])
    # Everything that is on the server now is being written, as far as the master knows, but for every third chunk.
    drains = harness.core._migration._drains
    drains._is_being_written = lambda chunk, _: chunk % 3 != 0
    start_s = harness.sim.now / SECOND + 1
    harness.order(start_s, holder.name, "drain")
    harness.run(start_s + 300)
    left = harness.core.context.locations.list_chunks_on(holder.index)
    assert len(left)
    assert (left % 3 != 0).all()
    assert not harness.table("pangu.drained")
    assert not harness.table("pangu.drain_blocked")


def test_p6_an_appender_moves_on_from_a_server_that_is_drained():
    harness = CellHarness()
    client = harness.client()
    harness.do(client.create("/log"))
    harness.do(client.append("/log", MIB))
    (chunk,) = harness.chunks("/log")
    holder = harness.machine(harness.core.context.locations.list_servers(chunk)[-1])
    harness.order(harness.sim.now / SECOND + 1, holder.name, "drain")

    def appends() -> Any:
        for _ in range(60):
            yield from client.append("/log", MIB)
            yield harness.sim.timeout(3 * SECOND)

    harness.do(appends())
    harness.settle(2)
    assert [row["server"] for row in harness.table("pangu.drained")] == [holder.name]
    assert harness.cell.truth.count_acknowledged_files().lost_bytes == 0
    assert set(redundancy(harness)) == {3}


@pytest.mark.slow
def test_p6_a_new_master_continues_with_a_drain_and_waits_for_nobody_who_is_not_there():
    harness = CellHarness(per_rack=3, absent=("r4/m2",), dataset=DATASET, heartbeat={"timeout": "10m"})
    harness.order(10, "r1/m1", "decommission")
    harness.run(15)
    assert harness.table("pangu.move")
    harness.cell.daemons[0].kill()
    harness.at(20, harness.cell.daemons[0].start)
    # Far less than the timeout after which the absent machine would be given up.
    harness.run(200)
    (drained,) = harness.table("pangu.drained")
    assert drained["started_s"] == pytest.approx(10, abs=0.01)
    assert not harness.machines.machine("r1/m1").up
    harness.cell.daemons[0].kill()
    harness.cell.daemons[0].start()
    harness.run(1500)
    assert not harness.table("pangu.server_dead")
    assert set(redundancy(harness)) == {3}


@pytest.mark.slow
def test_p6_readers_who_remember_a_decommissioned_machine_do_not_wait_for_it():
    harness = CellHarness(dataset={"bytes": "5GB", "file_size": "64MiB"}, client={"location_cache_ttl": "60s"})
    client = harness.client("r1/m0")
    harness.order(60, "r1/m1", "decommission")
    paths = [harness.cell.dataset_path(number) for number in range(harness.cell.dataset_paths())]
    mine = harness.core.context.locations.list_chunks_on(harness.machines.machine("r1/m1").index).tolist()
    path = paths[mine[0]]

    def reads() -> Any:
        # The nearest replica is the one next door, until it is gone.
        for _ in range(200):
            yield from client.read_file(path)
            yield harness.sim.timeout(SECOND)

    harness.do(reads())
    assert harness.table("hardware.machine_switched_off")
    operations = harness.table("pangu.operation")
    assert len(operations) == 200
    assert all(row["ok"] and row["time_s"] - row["start_s"] < 5 for row in operations)


@pytest.mark.slow
def test_p6_a_machine_that_is_added_again_before_it_is_switched_off_stays():
    harness = CellHarness(dataset=DATASET)
    harness.order(60, "r1/m1", "decommission")
    harness.run(61)
    while not harness.table("pangu.drained"):
        harness.run(harness.sim.now / SECOND + 1)
    harness.order(harness.sim.now / SECOND + 5, "r1/m1", "add")
    harness.settle(5)
    assert harness.machines.machine("r1/m1").up
    assert not harness.table("hardware.machine_switched_off")
    client = harness.client()
    harness.do(*(client.write_file(f"/f{number}", MIB) for number in range(40)))
    assert harness.machines.machine("r1/m1").used_bytes > 0


@pytest.mark.slow
@pytest.mark.parametrize("kill_s", [121, 134])
def test_p6_a_master_that_dies_in_the_middle_of_moves_leaves_every_chunk_whole_and_in_its_place(kill_s: int):
    """Of four replicas known to the next master, it keeps three that obey the rule, whoever registers first."""
    harness = half_full(rebalance="greedy")
    harness.at(kill_s, harness.cell.daemons[0].kill)
    harness.at(kill_s + 5, harness.cell.daemons[0].start)
    grow(harness, until_s=1200)
    context = harness.core.context
    for chunk in range(context.state.chunks.count):
        assert context.policy.satisfied(context.view, context.locations.list_servers(chunk))
        assert sorted(harness.holders(chunk)) == sorted(context.locations.list_servers(chunk))
    assert set(redundancy(harness)) == {3}
    assert not harness.table("pangu.chunk_lost")


def test_p6_an_order_that_does_not_fit_is_rejected_with_the_reason():
    harness = CellHarness(absent=("r4/m1",))
    harness.order(10, "r4/m1", "drain")
    harness.order(20, "r0/m1", "add")
    harness.run(30)
    rejected = [(row["server"], row["action"], row["reason"]) for row in harness.table("pangu.operation_rejected")]
    assert rejected == [("r4/m1", "drain", "the server is absent"), ("r0/m1", "add", "the server is in-service")]


def test_p6_an_order_without_the_permission_is_rejected_and_changes_nothing():
    harness = CellHarness()
    harness.guard.rejected["operator"] = "it is revoked"
    harness.order(10, "r1/m1", "drain")
    harness.order(10, "r2/m1", "drain")
    harness.run(20)
    rejected = [(row["server"], row["reason"]) for row in harness.table("pangu.operation_rejected")]
    assert rejected == [("r1/m1", "it is revoked"), ("r2/m1", "it is revoked")]
    assert not harness.table("pangu.drain_started")


def test_p6_orders_that_are_given_while_no_master_is_active_are_executed_by_the_next_one_in_their_order():
    harness = CellHarness()
    harness.at(10, harness.cell.daemons[0].kill)
    harness.order(10.5, "r1/m1", "decommission")
    harness.order(13.9, "r1/m1", "add")
    harness.run(13.8)
    assert harness.cell.masters.core is None
    harness.run(60)
    (ready,) = (row for row in harness.table("pangu.master_ready") if row["time_s"] > 10)
    (started,) = harness.table("pangu.drain_started")
    assert started["time_s"] > ready["time_s"]
    assert harness.core.context.state.roster.get_mode(harness.machines.machine("r1/m1").index) == "in-service"
    assert not harness.table("pangu.operation_rejected")


def test_p6_an_order_that_comes_again_since_its_answer_got_lost_is_not_rejected_by_any_master():
    harness = CellHarness()
    client = harness.client()

    def request(token: str) -> MembershipChanged:
        (answer,) = harness.do(client._request(ChangeMembership((3, 4), "drain", token)))
        return answer

    assert request("first") == MembershipChanged()
    harness.cell.daemons[0].kill()
    assert request("first") == MembershipChanged()
    assert len(harness.table("pangu.drain_started")) == 2
    assert request("second").rejected == ((3, "the server is drained"), (4, "the server is drained"))


def test_p6_a_machine_is_switched_off_though_the_master_that_had_emptied_it_died_before_it_could_say_so():
    harness = CellHarness()
    harness.order(10, "r1/m1", "decommission")
    # The other masters have the record that the server is retired, and this one does not know that they have.
    harness.at(10.0002, harness.cell.daemons[0].kill)
    harness.run(60)
    assert harness.core.context.state.roster.get_mode(harness.machines.machine("r1/m1").index) == "retired"
    assert len(harness.table("pangu.drained")) == 1
    harness.run(120)
    assert not harness.machines.machine("r1/m1").up


@pytest.mark.slow
def test_p6_none_changes_no_digest():
    def digest(**pangu: Any) -> str:
        harness = CellHarness(dataset=DATASET, **pangu)
        harness.at(60, harness.machine(3).crash, "a test")
        client = harness.client()
        harness.do(*(client.write_file(f"/f{number}", 8 * MIB) for number in range(5)))
        harness.run(300)
        return harness.sim.facts.digest()

    assert digest() == digest(rebalance="none") == digest(rebalance={"kind": "none", "interval": "1s"})


def test_p6_a_drain_waits_for_the_copies_that_are_on_their_way_to_its_server():
    new = "r0/m3"
    harness = CellHarness(per_rack=4, disk=SMALL, absent=[new], dataset={"bytes": "2GB", "file_size": "256MiB"})
    harness.order(1, [new], "add")
    harness.order(10, [f"r{rack}/m{machine}" for rack in range(2) for machine in range(3)], "drain")
    harness.order(10.1, [new], "decommission")
    harness.run(120)
    arrivals_s = [row["time_s"] for row in harness.table("pangu.move") if row["target"] == new]
    (gone_s,) = (row["time_s"] for row in harness.table("pangu.drained") if row["server"] == new)
    assert max(arrivals_s) < gone_s
