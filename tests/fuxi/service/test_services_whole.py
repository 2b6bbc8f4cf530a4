"""Services in the whole simulation: messages, processes, Nuwa, faults (F5).

:class:`tests.support.fuxi.service_harness.Owners` fails each of these tests at the instant at which a key has two
owners, or a worker loads a partition without a write that was acknowledged.
"""

from collections.abc import Generator
from typing import Any

import pytest

from feitian_sim.fuxi.service.messages import Request
from feitian_sim.fuxi.service.plain_program import PlainPartition, PlainProgram
from feitian_sim.fuxi.service.program import PartitionContext
from feitian_sim.fuxi.service.table import encode_integer_key
from feitian_sim.kernel import MILLISECOND, SECOND, Stream
from tests.support.fuxi.service_harness import KEYS, ServiceHarness, described


@pytest.mark.slow
def test_f5_a_service_comes_up_and_answers() -> None:
    """Its workers run on granted resources, every key is served, a client finds the table and is answered."""
    harness = ServiceHarness()
    harness.up()
    harness.query(200, 10)
    harness.run(12)
    assert harness.done == {True: 2000, False: 0}
    assert sum(harness.owners.writes.values()) == 2000
    assert harness.client.reads < 5
    assert len({row[2] for row in harness.owners.served.values()}) == 4


@pytest.mark.slow
def test_a_killed_worker_is_replaced_and_its_partitions_go_elsewhere_at_once() -> None:
    """A process that is certainly gone needs no waiting for its lease."""
    harness = ServiceHarness()
    harness.up()
    worker = harness.worker_of(1)
    harness.process(worker).owner.kill()
    assert not harness.owners.whole()
    harness.run_until(harness.owners.whole, within_s=3)
    harness.query(100, 10)
    harness.run(15)
    assert harness.done[False] == 0
    assert harness.server.core is not None
    assert len(harness.server.core.pool.workers) == 4
    assert worker.number not in harness.server.core.pool.workers


def _cut_off(harness: ServiceHarness, machine: str) -> int:
    cut = harness.datacenter.machine(machine)
    others = [
        machine for machine in (*harness.datacenter.machines, *harness.datacenter.client_machines) if machine is not cut
    ]
    return harness.datacenter.network.partition([[cut], others])


@pytest.mark.release
@pytest.mark.parametrize("seconds", [5, 17, 25, 60])
def test_a_machine_that_is_cut_off_stops_serving_before_another_starts(seconds: int) -> None:
    """By its own clock; and what comes back has nothing, and is used or stopped."""
    harness = ServiceHarness()
    harness.up()
    worker = harness.worker_of(1)
    if worker.machine == harness.datacenter.machines[-1].name:
        worker = harness.worker_of(2)
    cut_ns = harness.sim.now
    token = _cut_off(harness, worker.machine)
    harness.query(6, seconds + 40)
    harness.run(seconds)
    harness.datacenter.network.heal(token)
    harness.run(45)
    assert harness.owners.whole()
    ended = [row for row in harness.owners.log if row[3] == worker.number and row[0] > cut_ns]
    if seconds < 10:
        # The lease was longer than that: nothing was lost.
        assert not ended
    else:
        over_ns = next(row[0] for row in ended if row[1] == "lease")
        assert over_ns <= cut_ns + harness.config.services.lease
        taken = [row for row in harness.table("fuxi.partition_moved") if row["reason"] == "expired" or row["source"] == 0]
        assert any(cut_ns + 12 * SECOND < row["time_s"] * SECOND < cut_ns + 19 * SECOND for row in taken)
    assert harness.done[False] == 0 or seconds > 25
    assert harness.done[True] > 6 * 30


@pytest.mark.slow
@pytest.mark.parametrize("seconds", [5, 20, 40])
def test_a_process_that_is_paused_beyond_its_lease_serves_nothing_when_it_wakes_up(seconds: int) -> None:
    """It notices by the clock, in the middle of whatever it was doing, before it answers or writes anything."""
    harness = ServiceHarness()
    harness.up()
    harness.query(10, seconds + 20)
    harness.run(2)
    worker = harness.worker_of(1)
    process = harness.process(worker)
    runtime = harness.fuxi.machines[harness.datacenter.machine(worker.machine).index].runtime
    harness.owners.paused[worker.number] = None
    process.owner.pause()
    runtime.daemon.pause()
    harness.run(seconds)
    woke_ns = harness.sim.now
    runtime.daemon.resume()
    process.owner.resume()
    del harness.owners.paused[worker.number]
    mine = [row for row in harness.owners.log if row[3] == worker.number and row[0] == woke_ns]
    assert (seconds < 15) == (not mine)
    assert all(row[1] == "lease" for row in mine)
    closed_s = [row["closed_s"] for row in harness.table("fuxi.partition_unloaded") if row["reason"] == "lease"]
    # Its last lease started at most three seconds before the pause.
    assert all(seconds - 15 <= closed <= seconds - 12 for closed in closed_s)
    harness.run(25)
    assert harness.owners.whole()


@pytest.mark.slow
@pytest.mark.parametrize("after_ms", [0, 10, 80])
def test_a_service_master_that_is_killed_while_it_migrates_loses_and_doubles_nothing(after_ms: int) -> None:
    """Wherever it dies, its successor finds one owner for every partition, and workers run on."""
    harness = ServiceHarness()
    harness.up()
    harness.query(5, 30)
    harness.run(2.5)
    # Many requests are in flight around the migration.
    harness.query(100, 1.5)
    harness.run(0.5)
    core = harness.server.core
    assert core is not None
    source = harness.worker_of(1)
    target = next(worker for worker in core.pool.workers.values() if worker.number != source.number)
    core._leave(1, target)
    harness.server.update_core("wake")
    harness.run(after_ms / 1000)
    workers = sorted(core.pool.workers)
    harness.server.kill()
    harness.run(35)
    assert harness.server.core is not core
    assert harness.owners.whole()
    assert len(harness.owners.served) == 6
    assert harness.done[False] == 0
    assert sum(harness.owners.writes.values()) >= harness.done[True]
    assert harness.server.core is not None
    assert sorted(harness.server.core.pool.workers) == workers


@pytest.mark.slow
def test_the_failover_of_a_service_master_interrupts_no_worker() -> None:
    """Leases outlast it: nothing is unloaded, no request fails."""
    harness = ServiceHarness()
    harness.up()
    loaded = len(harness.owners.log)
    harness.query(50, 40)
    harness.run(2)
    harness.server.kill()
    harness.run(42)
    assert harness.done == {True: 2000, False: 0}
    assert len(harness.owners.log) == loaded
    assert harness.client.retries == 0
    (_, second) = harness.table("fuxi.service_started")
    assert second["adopted"] == 4


@pytest.mark.slow
def test_a_later_service_master_waits_only_so_long_for_a_machine_that_is_silent() -> None:
    """Then it starts with the workers that others have reported."""
    started = []
    for within in ({"adopt_timeout": "4s"}, {}):
        harness = ServiceHarness(services=within)
        harness.up()
        harness.server.kill()
        _cut_off(harness, harness.worker_of(2).machine)
        harness.run(25)
        (_, second) = harness.table("fuxi.service_started")
        assert second["adopted"] == 3
        started.append(second["time_s"])
    assert started[1] - started[0] == pytest.approx(10 - 4)


@pytest.mark.release
def test_f5_a_hot_range_is_split_and_spread_under_load() -> None:
    """Every key has one owner all the time, and what was one worker's is shared at the end."""
    hot = {"split_above": "300/s", "move_above": "450/s"}
    harness = ServiceHarness(service=described(partitions={"hot": hot}, server={"instances": 4, "service": "1500us"}))
    harness.up()
    harness.query(550, 60, high=KEYS // 6, write=False)
    harness.run(62)
    assert harness.done[False] == 0
    assert harness.table("fuxi.partition_split")
    assert any(row["reason"] == "moved" for row in harness.table("fuxi.partition_moved"))
    owners = {row[2] for row in harness.owners.served.values() if row[0] < encode_integer_key(KEYS // 6).hex()}
    assert len(owners) > 1
    assert harness.owners.whole()


@pytest.mark.release
def test_a_machine_that_is_disabled_gives_its_partitions_away_before_its_workers_end() -> None:
    """Nothing is ever unserved for longer than a move takes."""
    harness = ServiceHarness()
    harness.up()
    worker = harness.worker_of(1)
    harness.server.on_machine_disabled(worker.machine)
    harness.query(200, 20)
    harness.run(25)
    assert harness.done[False] == 0
    assert all(row[3] != worker.machine for row in harness.owners.served.values())
    here = harness.fuxi.machines[harness.datacenter.machine(worker.machine).index].table.apps.get("kv")
    assert here is None or not here.workers


def _folders(harness: ServiceHarness) -> set[str]:
    core = harness.pangu.masters.core
    assert core is not None
    return set(core.context.state.namespace.list_names("/services/kv/"))


def _partitions(harness: ServiceHarness) -> set[str]:
    return {f"{partition}/" for partition, _ in harness.owners.served}


@pytest.mark.slow
@pytest.mark.parametrize("killed", [False, True])
def test_f5_what_was_split_is_merged_again_when_it_is_cold_and_leaves_no_folder(killed: bool) -> None:
    """Also when the ServiceMaster dies before it has deleted the folders; every write is found by each next owner."""
    hot = {"split_above": "20/s", "move_above": "30/s", "merge_below": "7/s"}
    harness = ServiceHarness(service=described(partitions={"hot": hot}), services={"settle": "5s"})
    harness.up()
    harness.query(50, 30, high=KEYS // 6)
    if killed:
        harness.run_until(lambda: len(_folders(harness)) > 6)
        harness.server.kill()
    harness.run(40)
    assert len(harness.owners.served) > 7
    assert harness.owners.whole()
    assert _folders(harness) == _partitions(harness)
    harness.run(90)
    assert harness.table("fuxi.partitions_merged")
    assert len(harness.owners.served) == 6
    assert harness.owners.whole()
    assert _folders(harness) == _partitions(harness)
    assert harness.done == {True: 1500, False: 0}
    assert sum(harness.owners.writes.values()) >= 1500


@pytest.mark.slow
def test_a_worker_whose_log_was_taken_over_gives_the_partition_up() -> None:
    """It gets it again, or another worker does, under a new token; writes to it are repeated."""
    harness = ServiceHarness()
    harness.up()
    harness.query(200, 10)
    harness.run(2)
    other = harness.pangu.client(harness.datacenter.machines[0], "other")
    ((_, _, _, _, before),) = [row for row in harness.owners.log if row[2] == 1]
    for name in ("manifest", f"log-{before}-1"):
        harness.sim.process(other.recover_log(f"/services/kv/1/{name}"))
    harness.run(15)
    assert [(row["partition"], row["reason"]) for row in harness.table("fuxi.partition_unloaded")] == [(1, "fenced")]
    assert harness.owners.whole()
    assert harness.done == {True: 2000, False: 0}


@pytest.mark.slow
def test_partitions_are_served_again_when_pangu_is_back() -> None:
    """What cannot be written is not acknowledged; nothing that was acknowledged is gone."""
    harness = ServiceHarness(pangu={"client": {"deadline": "5s"}})
    harness.up()
    harness.query(10, 40)
    daemons = [daemon for daemon in harness.pangu.daemons if daemon.role == "pangu.chunkserver"]
    for daemon in daemons:
        harness.sim.call_later(5 * SECOND, daemon.kill)
        harness.sim.call_later(20 * SECOND, daemon.start)
    harness.run(80)
    assert any(row["reason"] == "failed" for row in harness.table("fuxi.partition_unloaded"))
    assert harness.owners.whole()
    assert harness.done[True] > 380


def test_no_two_clients_of_pangu_in_workers_have_one_name() -> None:
    """Their names are in the tokens by which the master distinguishes a repeated request from a new one."""
    harness = ServiceHarness()
    runtime = harness.fuxi.machines[0].runtime
    names = []
    for _ in range(3):
        clients = [runtime.ensure_pangu_client(of) for of in ("online", "normal", "background", "normal")]
        assert clients[1] is clients[3]
        names += [client.name for client in clients[:3]]
        runtime.daemon.kill()
        runtime.daemon.start()
    assert len(set(names)) == 9


class Dear(PlainProgram):
    """Keys below ten cost more."""

    def compute_ns(self, request: Request, draws: Stream) -> int:
        return 50 * MILLISECOND if request.key < encode_integer_key(10) else MILLISECOND


def test_a_roles_own_code_says_what_a_request_costs() -> None:
    """And a program that is not there is rejected by its name."""
    harness = ServiceHarness(service=described(server={"program": "kv.py:Dear"}), own={"kv.py:Dear": Dear()})
    harness.up()
    took: dict[int, int] = {}
    for key in (5, 4000):
        since_ns = harness.sim.now
        ended = lambda _, __, key=key, since_ns=since_ns: took.update({key: harness.sim.now - since_ns})  # noqa: E731
        harness.client.query(encode_integer_key(key), ended)
        harness.run(1)
    assert took[5] - took[4000] > 40 * MILLISECOND
    other = ServiceHarness(service=described(server={"program": "kv.py:Cheap"}))
    other.run(3)
    assert "kv.py:Cheap is not loaded" in str(other.answers[0])


class Twice(PlainProgram):
    """A request computes again before it is answered."""

    def load(self, context: PartitionContext) -> Generator[Any, Any, PlainPartition]:
        partition = yield from super().load(context)
        serve = partition.serve
        again = lambda *args: context.compute_for_request(100 * MILLISECOND, serve, *args)  # noqa: E731
        partition.serve = again  # type: ignore[method-assign]
        return partition


def test_what_requests_compute_later_shares_their_threads() -> None:
    """Four requests to a worker with one thread are answered one after the other."""
    harness = ServiceHarness(service=described(server={"program": "kv.py:Twice"}), own={"kv.py:Twice": Twice()})
    harness.up()
    harness.client.query(encode_integer_key(1), lambda *_: None)
    harness.run(1)
    since_ns, ended = harness.sim.now, []
    for key in range(1, 5):
        harness.client.query(
            encode_integer_key(key), lambda *_: ended.append((harness.sim.now - since_ns) // (100 * MILLISECOND))
        )
    harness.run(1)
    assert ended == [1, 2, 3, 4]


@pytest.mark.slow
def test_f5_one_owner_whatever_dies_or_is_cut_off() -> None:
    """Masters, machines, runtimes, workers, partitions of the network, at drawn times; in the end all is served."""
    hot = {"split_above": "5/s", "move_above": "7.5/s", "imbalance": 1.2}
    harness = ServiceHarness(
        seed=1,
        service=described(partitions={"hot": hot}),
        services={"settle": "5s"},
        fuxi={"heartbeat": {"timeout": "10s"}},
    )
    harness.up()
    draws = harness.sim.stream("test.chaos", "1")
    harness.query(10, 100, high=KEYS // 6)
    tokens: list[int] = []
    for _ in range(10):
        at_ns = int(draws.uniform() * 70 * SECOND)
        what = draws.integer(5)
        machine = draws.choice(harness.datacenter.machines[:-1])
        host = harness.fuxi.machines[machine.index]
        if what == 0:
            harness.sim.call_later(at_ns, machine.crash, "test")
            harness.sim.call_later(at_ns + int(20 * SECOND * draws.uniform()), machine.restart)
        elif what == 1:
            harness.sim.call_later(at_ns, lambda: harness.server.kill())
        elif what == 2:
            harness.sim.call_later(at_ns, host.runtime.daemon.kill)
            harness.sim.call_later(at_ns + 2 * SECOND, host.runtime.daemon.start)
        else:
            harness.sim.call_later(at_ns, lambda name=machine.name: tokens.append(_cut_off(harness, name)))
    for at in (30, 60, 85):
        harness.sim.call_later(at * SECOND, lambda: [harness.datacenter.network.heal(tokens.pop()) for _ in list(tokens)])
    harness.run(160)
    assert harness.owners.whole()
    assert len(harness.owners.served) > 6, "the hot range was split"
    assert harness.done[True] > 600
    assert sum(harness.owners.writes.values()) >= harness.done[True]


@pytest.mark.parametrize("spread", [False, True])
def test_f5_the_workers_of_a_role_are_spread_over_racks_if_asked(spread: bool) -> None:
    """Four workers on four racks; otherwise they go where there is room first."""
    harness = ServiceHarness(service=described(server={"spread": spread}))
    harness.up()
    assert harness.server.core is not None
    racks = [worker.machine.partition("/")[0] for worker in harness.server.core.pool.workers.values()]
    assert len(racks) == 4
    assert (len(set(racks)) == 4) == spread
