"""Members of a database: what has committed survives a failover, whoever dies when."""

import random
from functools import partial
from typing import Any

import pytest

from feitian_sim.kernel import SECOND
from feitian_sim.pangu.client.retry import PanguError, PanguRejected
from feitian_sim.services.rds.commit_gate import CommitGate
from feitian_sim.services.rds.config import RdsClientConfig
from feitian_sim.services.rds.engine.redo import Redo
from feitian_sim.services.rds.errors import ACCESS_DENIED, READ_ONLY
from feitian_sim.services.rds.messages import AppendRedo, Rejected
from feitian_sim.services.rds.statements import Select, SelectRange
from tests.support.services.rds_harness import RdsHarness


def put(key: int, value: int) -> Any:
    """A transaction that writes one row, whether it is there or not."""

    def steps(t: Any) -> Any:
        if (yield from t.update("t", (key,), {"v": value})) is None:
            yield from t.insert("t", (key,), {"v": value})

    return steps


def read_all(t: Any) -> Any:
    rows = yield from t.select_range("t")
    return {key[0]: row["v"] for key, row in rows}


def test_a_client_finds_the_primary_and_its_transactions_commit():
    harness = RdsHarness()
    assert harness.primary
    client = harness.client()
    harness.do(client.transaction(put(1, 10)))
    assert harness.do(client.transaction(read_all)) == [{1: 10}]
    assert [fact["member"] for fact in harness.facts("rds.standby_joined")] == ["db-2"]


def test_a_standby_takes_over_with_all_that_has_committed():
    harness = RdsHarness(replication={"session": "6s"})
    client = harness.client()
    harness.do(*(client.transaction(put(key, key)) for key in range(20)))
    harness.crash("db-1")
    started_ns = harness.sim.now
    harness.do(client.transaction(put(20, 20)))
    assert harness.primary == "db-2"
    assert 3 * SECOND < harness.sim.now - started_ns < 8 * SECOND
    assert harness.do(client.transaction(read_all)) == [{key: key for key in range(21)}]


def test_the_old_primary_returns_as_standby_and_gives_up_what_the_new_one_does_not_have():
    harness = RdsHarness()
    client = harness.client()
    harness.do(client.transaction(put(1, 1)))
    # The primary loses contact with its standby: the records of the next transaction never reach that.
    harness.member("db-2").endpoint._handlers.clear()
    gone = harness.client()
    harness.sim.process(gone.transaction(put(1, 99)))
    harness.run(1)
    gone._endpoint.owner.kill()
    harness.crash("db-1")
    harness.crash("db-2")
    harness.boot("db-2")
    harness.run(12)
    assert harness.primary == "db-2"
    harness.boot("db-1")
    harness.run(10)
    assert [fact["records"] for fact in harness.facts("rds.rewound")] == [1]
    harness.crash("db-2")
    harness.run(15)
    assert harness.primary == "db-1"
    assert harness.do(client.transaction(read_all)) == [{1: 1}]


def silence_standby(harness: RdsHarness) -> None:
    """The standby dies and is not noticed by Nuwa for a while."""
    harness.crash("db-2")


def test_a_primary_waits_for_a_silent_standby_if_it_has_to():
    harness = RdsHarness(on_standby_timeout="wait")
    client = harness.client()
    harness.do(client.transaction(put(1, 1)))
    silence_standby(harness)
    commit = harness.sim.process(client.transaction(put(2, 2)))
    harness.run(25)
    assert not commit.processed
    harness.boot("db-2")
    harness.run(15)
    assert commit.processed
    assert not harness.facts("rds.standby_left")


def test_a_primary_continues_alone_and_says_so_and_the_standby_catches_up():
    harness = RdsHarness(replication={"standby_timeout": "4s"})
    client = harness.client()
    silence_standby(harness)
    started_ns = harness.sim.now
    harness.do(client.transaction(put(1, 1)))
    assert 4 * SECOND <= harness.sim.now - started_ns < 5 * SECOND
    harness.do(*(client.transaction(put(key, key)) for key in range(2, 10)))
    assert [fact["is_unreplicated"] for fact in harness.facts("rds.transaction")] == [True] * 9
    assert len(harness.facts("rds.standby_left")) == 1
    harness.boot("db-2")
    harness.run(5)
    harness.do(client.transaction(put(10, 10)))
    assert not harness.facts("rds.transaction")[-1]["is_unreplicated"]
    harness.crash("db-1")
    assert harness.do(client.transaction(read_all)) == [{key: key for key in range(1, 11)}]


def test_a_standby_that_lacks_commits_does_not_take_over_unless_it_may():
    for may in (False, True):
        harness = RdsHarness(replication={"standby_timeout": "2s"}, allow_data_loss=may)
        client = harness.client()
        harness.do(client.transaction(put(1, 1)))
        silence_standby(harness)
        harness.do(client.transaction(put(2, 2)))
        harness.crash("db-1")
        harness.boot("db-2")
        harness.run(40)
        assert bool(harness.primary) is may
        if may:
            assert harness.do(client.transaction(read_all)) == [{1: 1}]
            assert harness.facts("rds.primary_ready")[-1]["is_lossy"]
        harness.boot("db-1")
        harness.run(20)
        assert harness.do(client.transaction(read_all)) == [{1: 1} if may else {1: 1, 2: 2}]


@pytest.mark.slow
def test_a_standby_that_is_too_far_behind_is_copied_from_nothing():
    harness = RdsHarness(
        replication={"standby_timeout": "1s"}, storage={"keep_redo": "0B", "log": "64KiB", "buffer": "1MiB"}
    )
    client = harness.client()
    silence_standby(harness)
    for low in range(0, 1000, 50):
        harness.do(*(client.transaction(put(key, key)) for key in range(low, low + 50)))
    harness.boot("db-2")
    harness.run(20)
    assert harness.facts("rds.copied")[0]["pages"] >= 25
    harness.crash("db-1")
    assert harness.do(client.transaction(read_all)) == [{key: key for key in range(1000)}]


@pytest.mark.slow
def test_a_standby_catches_up_with_more_redo_than_its_log_has_room_for():
    storage = {"keep_redo": "1MiB", "log": "64KiB", "buffer": "1MiB"}
    harness = RdsHarness(replication={"standby_timeout": "1s"}, storage=storage)
    client = harness.client()
    silence_standby(harness)
    for low in range(0, 500, 50):
        harness.do(*(client.transaction(put(key, key)) for key in range(low, low + 50)))
    harness.boot("db-2")
    events = harness.sim.event_count
    harness.run(10)
    assert harness.sim.event_count - events < 10_000
    assert not harness.facts("rds.copied")
    harness.crash("db-1")
    assert harness.do(client.transaction(read_all)) == [{key: key for key in range(500)}]


@pytest.mark.slow
def test_a_client_whose_commit_was_not_answered_learns_its_outcome_and_does_it_once():
    """The primary dies at every moment of a transaction; the sum says how often it was done."""
    for after_us in range(0, 4000, 300):
        harness = RdsHarness(replication={"session": "3s"}, seed=after_us)
        client = harness.client()
        harness.do(client.transaction(put(1, 0)))
        adding = harness.sim.process(client.transaction(lambda t: t.update("t", (1,), add={"v": 1})))
        harness.run(after_us / 1e6)
        harness.crash("db-1")
        harness.run(20)
        assert adding.processed
        assert harness.do(client.transaction(read_all)) == [{1: 1}], after_us


def test_a_primary_that_is_stopped_hands_over_before():
    harness = RdsHarness()
    client = harness.client()
    harness.do(client.transaction(put(1, 1)))
    started_ns, done = harness.sim.now, []
    harness.program.prepare_stop(harness.instances["db-1"], lambda: done.append(harness.sim.now))  # type: ignore[arg-type]
    harness.do(client.transaction(put(2, 2)))
    assert harness.primary == "db-2"
    assert done
    assert harness.sim.now - started_ns < SECOND
    harness.crash("db-1")
    assert harness.do(client.transaction(read_all)) == [{1: 1, 2: 2}]


@pytest.mark.parametrize("error", [PanguError("no replica answers"), PanguRejected("another client has it", "fenced")])
def test_a_primary_without_its_disks_lets_the_standby_take_over(error):
    harness = RdsHarness(replication={"session": "3s"})
    client = harness.client()
    harness.do(client.transaction(put(1, 1)))
    harness.disks["db-1", "vdb"].error = error
    harness.do(client.transaction(put(2, 2)))
    assert harness.primary == "db-2"
    harness.disks["db-1", "vdb"].error = None
    harness.run(10)
    # It returns, unless another host has its disks.
    joined = [fact["member"] for fact in harness.facts("rds.standby_joined")]
    assert joined == (["db-2"] if isinstance(error, PanguRejected) else ["db-2", "db-1"])


def test_the_same_seed_gives_the_same_facts():
    digests = []
    for _ in range(2):
        harness = RdsHarness(seed=5, replicas=1)
        client = harness.client()
        harness.do(*(client.transaction(put(key % 3, key)) for key in range(20)))
        harness.crash("db-1")
        harness.do(client.transaction(put(1, 1)))
        digests.append((harness.sim.facts.digest(), harness.sim.event_count))
    assert digests[0] == digests[1]


def test_redo_of_an_older_primary_is_rejected():
    harness = RdsHarness()
    harness.do(harness.client().transaction(put(1, 1)))
    harness.crash("db-1")
    harness.run(15)
    harness.boot("db-1")
    harness.run(5)
    old, new = (fact["epoch"] for fact in harness.facts("rds.primary_ready"))
    assert old < new
    follower = harness.member("db-1")
    lsn = follower.storage.log.last_lsn
    record = Redo(lsn + 1, old, 0, 100, (), 0)
    (reply,) = harness.do(request(harness, follower.address, AppendRedo("db", old, lsn, (record,), lsn + 1, 0)))
    assert isinstance(reply, Rejected)
    assert follower.storage.log.last_lsn == lsn


def request(harness: RdsHarness, address: str, message: Any) -> Any:
    """Send a message as another process would."""
    owner, machine = harness.sim.owner("stranger"), harness.datacenter.machine("r4/m1")
    endpoint = harness.kuafu.open_endpoint(owner, machine, 9999, harness.guard.issue_for_user("stranger"))
    return (yield endpoint.query(address, message, SECOND))


def test_each_message_needs_a_permission_on_its_database():
    harness = RdsHarness(standby=False)
    harness.guard.keep = True
    client = harness.client(name="reader")
    harness.do(client.transaction(put(1, 1)))
    assert ("write", "rds://cell/db") in {seen[2:] for seen in harness.guard.seen if seen[1] == "reader"}
    harness.guard.rejected["reader"] = "no capability"
    assert harness.do(client.transaction(put(1, 2))) == [ACCESS_DENIED]


@pytest.mark.slow
def test_a_replica_shows_states_that_were_and_reports_its_lag():
    harness = RdsHarness(replicas=1, dataset={"kind": "bank"}, replication={"apply_cpu": "5ms", "appliers": 1})
    client = harness.client()
    draw = random.Random(1)

    def transfer(t: Any) -> Any:
        one, two = draw.sample(range(8), 2)
        yield from t.update("accounts", (one,), add={"balance": -1})
        yield from t.update("accounts", (two,), add={"balance": 1})

    lags = []
    for _ in range(30):
        steps = [client.transaction(transfer) for _ in range(10)]
        read = harness.do(*steps, client.read(*(Select("accounts", (key,)) for key in range(8))))[-1]
        assert sum(row["balance"] for row in read.results) == 100
        lags.append(read.lag_ns)
    assert lags[-1] > SECOND // 2
    harness.run(60)
    (read,) = harness.do(client.read(SelectRange("accounts")))
    assert read.lag_ns < 2 * SECOND
    assert dict(read.results[0]) == dict(harness.do(client.transaction(lambda t: t.select_range("accounts")))[0])


@pytest.mark.slow
def test_the_total_of_a_bank_is_constant_whatever_crashes():
    """Transfers and reads while members crash, return, are paused and cut off at random times."""
    draw = random.Random(1)
    harness = RdsHarness(
        seed=1,
        dataset={"kind": "bank"},
        replicas=1,
        on_standby_timeout=draw.choice(("wait", "async")),
        storage={"log": "64KiB", "buffer": "1MiB", "checkpoint_every": "3s", "keep_redo": draw.choice(("0B", "1MiB"))},
        replication={"session": "3s", "standby_timeout": "2s", "retry": "100ms"},
    )
    # Some beside the members, with which they may be cut off.
    clients = [harness.client(machine) for machine in ("r0/m0", "r1/m0", "r4/m1", "r4/m2")]
    sums, moved = [], 0

    def transfer(t: Any, own: int) -> Any:
        # A transaction that was done twice would count twice.
        if (yield from t.update("t", (own,), add={"v": 1})) is None:
            yield from t.insert("t", (own,), {"v": 1})
        one, two, amount = *draw.sample(range(8), 2), draw.randint(1, 5)
        row = yield from t.select("accounts", (one,))
        if row["balance"] >= amount:
            yield from t.update("accounts", (one,), {"balance": row["balance"] - amount})
            yield from t.update("accounts", (two,), add={"balance": amount})

    def work(own: int, client: Any) -> Any:
        nonlocal moved
        number = 0
        while harness.sim.now < 90 * SECOND:
            number += 1
            yield from client.transaction(partial(transfer, own=own))
            moved += 1
            last, rows = yield from client.transaction(lambda t: t.do(Select("t", (own,)), SelectRange("accounts")))
            assert last == {"v": number}
            sums.append([row["balance"] for _, row in rows])
            yield harness.sim.timeout(draw.randrange(SECOND // 5))

    running = [harness.sim.process(work(own, client)) for own, client in enumerate(clients)]
    names, every, cuts = list(harness.instances), harness.datacenter.machines, []
    while harness.sim.now < 80 * SECOND:
        harness.run(draw.random() * 6)
        name = draw.choice(names)
        instance = harness.instances[name]
        match draw.choice(("crash", "crash", "pause", "cut")):
            case "crash" if instance.owner.alive:
                harness.crash(name)
            case "crash":
                harness.boot(name)
            case "pause" if instance.owner.paused:
                instance.owner.resume()
            case "pause":
                instance.owner.pause()
            case "cut" if cuts:
                harness.datacenter.network.heal(cuts.pop())
            case "cut":
                sides = [[instance.machine], [machine for machine in every if machine is not instance.machine]]
                cuts.append(harness.datacenter.network.partition(sides))
        assert harness.primary in ("", *names)
    if cuts:
        harness.datacenter.network.heal(cuts.pop())
    for name in names:
        if harness.instances[name].owner.paused:
            harness.instances[name].owner.resume()
        if not harness.instances[name].owner.alive:
            harness.boot(name)
    harness.run(80)
    assert all(process.processed for process in running)
    assert all(sum(read) == 100 and min(read) >= 0 for read in sums)
    assert moved > 20


def test_a_replica_that_copies_pages_shows_no_transaction_that_has_not_committed():
    storage = {"keep_redo": "0B", "log": "64KiB", "buffer": "1MiB"}
    harness = RdsHarness(replicas=1, on_standby_timeout="wait", storage=storage)
    client = harness.client()
    harness.crash("db-replica-1")
    for value in range(40):
        harness.do(client.transaction(put(1, value)))
    silence_standby(harness)
    harness.sim.process(client.transaction(put(1, 99)))
    harness.boot("db-replica-1")
    harness.run(5)
    replica = harness.member("db-replica-1")
    assert (harness.member("db-1").committed_lsn, replica.applied_lsn) == (40, -1)
    harness.boot("db-2")
    harness.run(15)
    assert harness.do(harness.client().read(Select("t", (1,))))[0].results == ({"v": 99},)


@pytest.mark.parametrize("keep_redo", ["0B", "1MiB"], ids=["by copy", "by log"])
def test_a_replica_gets_what_a_new_primary_shows_while_commits_wait_for_the_standby(keep_redo: str):
    storage = {"keep_redo": keep_redo, "log": "64KiB", "buffer": "1MiB"}
    harness = RdsHarness(replicas=1, on_standby_timeout="wait", storage=storage)
    client = harness.client()
    harness.crash("db-replica-1")
    for value in range(40):
        harness.do(client.transaction(put(1, value)))
    harness.crash("db-1")
    harness.run(30)
    harness.boot("db-replica-1")
    harness.run(5)
    assert harness.do(client.transaction(read_all)) == [{1: 39}]
    assert harness.member("db-replica-1").applied_lsn == 40


def test_a_replica_reports_no_lag_before_it_has_reached_a_primary():
    harness = RdsHarness(replicas=1)
    for name in ("db-1", "db-2", "db-replica-1"):
        harness.crash(name)
    harness.boot("db-replica-1")
    harness.run(2)
    samples = len(harness.facts("rds.lag"))
    for probe in harness.sim.probes:
        probe()
    assert len(harness.facts("rds.lag")) == samples


def test_commits_stay_committed_if_the_standby_returns_with_fewer_records():
    gate = CommitGate(is_unreplicated=False, inherited_lsn=0)
    gate.durable_lsn = 9
    gate.standby_lsn = 7
    gate.advance()
    gate.standby_lsn = 5
    assert gate.committed_lsn == 7


def test_a_replica_rejects_a_read_if_a_copy_starts_while_the_read_waits_for_a_page(monkeypatch: pytest.MonkeyPatch):
    harness = RdsHarness(replicas=1, storage={"cold_start": True})
    storage = harness.member("db-replica-1").storage
    fetch = storage.pool.fetch

    def overtaken(number: int) -> Any:
        yield from storage.start_copy()
        yield from fetch(number)

    monkeypatch.setattr(storage.pool, "fetch", overtaken)
    assert harness.do(harness.client().read(Select("t", (1,)), until_ns=harness.sim.now + SECOND)) == [READ_ONLY]


def test_an_attempt_that_timed_out_holds_no_lock_while_its_client_backs_off():
    harness = RdsHarness()
    patient, impatient = harness.client(), harness.client()
    policy = RdsClientConfig.model_validate({"attempt_timeout": "1s", "backoff": "20s", "backoff_max": "20s"})
    impatient._policy = policy.build(harness.sim.stream("test", "client", "backoff"))

    def hold_row(t: Any) -> Any:
        yield from put(1, 1)(t)
        yield harness.sim.timeout(2 * SECOND)

    harness.do(impatient.transaction(put(1, 0)), patient.transaction(put(2, 0)))
    harness.sim.process(patient.transaction(hold_row))
    harness.run(0.5)
    harness.sim.process(impatient.transaction(put(1, 2)))
    harness.run(2)
    started_ns = harness.sim.now
    assert harness.do(patient.transaction(read_all)) == [{1: 1, 2: 0}]
    assert harness.sim.now - started_ns < SECOND
