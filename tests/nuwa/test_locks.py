"""Locks and elections with their fencing tokens (N6), and publishing to many (N5), in a whole cell.

What must hold whatever is cut off: a holder knows that it has lost the office before another has it, tokens grow from
holder to holder, and a resource that knows the tokens takes nothing of an older holder after a newer one's.
"""

from itertools import pairwise

import pytest

from feitian_sim.nuwa.election import Candidate, compute_fencing_token
from feitian_sim.nuwa.facts import Deposed, Elected
from feitian_sim.nuwa.lock import Lock
from feitian_sim.nuwa.pubsub import Publisher, Subscription
from feitian_sim.runtime.fencing import FencedResource
from tests.support.nuwa.nuwa_harness import MILLISECOND, SECOND, Harness

#: Machines of clients: a's, b's, c's.
HOMES = {"a": "r0/m2", "b": "r3/m2", "c": "r4/m2"}


class Contest:
    """Clients that compete for /l/; ``notifications`` are elections and depositions, as (time, who, token or 0)."""

    def __init__(self, kind: type[Lock] | type[Candidate] = Lock, first: int = 2, **nuwa: object) -> None:
        self.harness = Harness(**nuwa)
        self.maker = self.harness.client("r1/m2", "maker", first=3)
        assert self.harness.do(self.maker.create, "/l/", b"").ok
        self.notifications: list[tuple[int, str, int]] = []
        self.harness.sim.facts.subscribe(
            Elected, lambda at, fact: self.notifications.append((at, fact.owner, fact.token))
        )
        self.harness.sim.facts.subscribe(Deposed, lambda at, fact: self.notifications.append((at, fact.owner, 0)))
        self.clients = {}
        self.locks: dict[str, Lock | Candidate] = {}
        for number, (name, home) in enumerate(HOMES.items()):
            self.clients[name] = client = self.harness.client(home, name, first=(first, 3, 4)[number])
            args = self.harness.sim, self.harness.owners[name], client, "/l/"
            self.locks[name] = kind(*args, lambda token: None, lambda: None)

    def acquire(self, *names: str) -> None:
        for name in names:
            lock = self.locks[name]
            lock.acquire() if isinstance(lock, Lock) else lock.join_election()
            self.harness.run(0.5)

    def cut(self, *machines: str) -> int:
        """Cut the machines, together, from all others."""
        every = self.harness.datacenter.machines
        side = [machine for machine in every if machine.name in machines]
        return self.harness.datacenter.network.partition([side, [machine for machine in every if machine not in side]])

    def holders(self) -> list[str]:
        return [who for _, who, token in self.notifications if token]

    def files(self) -> tuple[str, ...]:
        return self.harness.do(self.maker.read, "names", "/l/", fresh=True).value

    def assert_sound(self) -> None:
        """One at a time, each with a larger token than all before."""
        holder = ""
        for _, who, token in self.notifications:
            assert holder == ("" if token else who), self.notifications
            holder = who if token else ""
        tokens = [token for _, _, token in self.notifications if token]
        assert all(one < other for one, other in pairwise(tokens))


def test_n6_a_lock_goes_from_one_to_the_next_in_the_order_of_asking_with_growing_tokens() -> None:
    contest = Contest()
    contest.acquire("b", "a", "c")
    for name in ("b", "a", "c"):
        assert [contender for contender, lock in contest.locks.items() if lock.token] == [name]
        contest.locks[name].release()
        contest.harness.run(0.5)
    assert contest.holders() == ["b", "a", "c"]
    contest.assert_sound()
    assert contest.files() == ()
    contest.acquire("a")
    contest.assert_sound()
    assert contest.holders()[-1] == "a"


def test_n6_who_waits_no_longer_is_passed_over() -> None:
    contest = Contest()
    contest.acquire("a", "b", "c")
    contest.locks["b"].release()
    contest.harness.run(0.5)
    contest.locks["a"].release()
    contest.harness.run(0.5)
    assert contest.holders() == ["a", "c"]


@pytest.mark.slow
@pytest.mark.parametrize("after_ns", range(0, 20 * MILLISECOND, MILLISECOND // 5))
def test_n6_who_lets_go_at_whatever_moment_of_acquiring_keeps_nothing(after_ns: int) -> None:
    contest = Contest()
    contest.locks["a"].acquire()
    contest.harness.sim.run_until(contest.harness.sim.now + after_ns)
    contest.locks["a"].release()
    contest.harness.run(1)
    assert contest.locks["a"].token == 0
    assert contest.files() == ()
    contest.acquire("b")
    assert contest.locks["b"].token > 0
    contest.assert_sound()


def test_n6_who_asks_twice_has_one_place_in_the_queue() -> None:
    contest = Contest()
    contest.locks["a"].acquire()
    contest.locks["a"].acquire()
    contest.harness.run(1)
    assert len(contest.files()) == 1
    contest.locks["a"].release()
    contest.harness.run(1)
    assert contest.files() == ()


#: What is cut off with a's machine, and the server to which a is connected: the last four leave a server on a's side.
CUTS = [(("r0/m2",), 0), (("r0/m2",), 2), (("r0/m2", "r2/m1"), 2), (("r0/m2", "r0/m1"), 0)]
CUTS += [(("r0/m2", "r0/m1", "r1/m1"), 0), (("r0/m2", "r0/m1", "r1/m1"), 1)]


@pytest.mark.slow
@pytest.mark.parametrize("elide", [True, False])
@pytest.mark.parametrize(("machines", "first"), CUTS)
@pytest.mark.parametrize("kind", [Lock, Candidate])
def test_n6_a_holder_that_is_cut_off_is_deposed_before_another_is_elected(
    kind: type, machines: tuple[str, ...], first: int, elide: bool
) -> None:
    contest = Contest(kind, first, elide=elide)
    contest.acquire("a", "b", "c")
    cut_ns = contest.harness.sim.now
    contest.cut(*machines)
    contest.harness.run(10)
    assert contest.holders() == ["a", "b"]
    contest.assert_sound()
    assert contest.notifications[-1][0] - cut_ns < 5 * SECOND
    assert contest.clients["a"].is_over


@pytest.mark.parametrize("server", range(5))
def test_n6_a_holder_whose_server_alone_is_cut_off_keeps_its_office(server: int) -> None:
    contest = Contest(first=server)
    contest.acquire("a", "b")
    contest.cut(contest.harness.cell.servers[server].machine.name)
    contest.harness.run(20)
    assert contest.holders() == ["a"]
    assert contest.locks["a"].token > 0
    assert contest.clients["a"].server != server
    contest.assert_sound()


def test_n6_the_resource_takes_nothing_of_a_holder_after_its_successors_work_though_it_never_learned_of_its_loss() -> (
    None
):
    """A paused holder comes back with the token in hand and does not look again: only the resource can reject."""
    contest = Contest()
    resource = FencedResource()
    contest.acquire("a", "b")
    paused_with = contest.locks["a"].token
    assert resource.touch(paused_with)
    assert not contest.locks["b"].token
    cut = contest.cut("r0/m2")
    contest.harness.run(1)
    # Its session may still live: nobody has been there since.
    assert resource.touch(paused_with)
    contest.harness.run(6)
    newer = contest.locks["b"].token
    assert newer > paused_with
    assert resource.touch(newer)
    contest.harness.datacenter.network.heal(cut)
    contest.harness.run(1)
    assert not resource.touch(paused_with)
    assert resource.touch(newer)
    assert resource.accepted == sorted(resource.accepted)
    assert resource.rejected == [paused_with]


def test_n6_a_resource_takes_no_work_of_who_holds_nothing() -> None:
    contest = Contest()
    resource = FencedResource()
    assert contest.locks["b"].token == 0
    assert not resource.touch(contest.locks["b"].token)
    assert resource.accepted == []


@pytest.mark.parametrize("seed", range(4))
def test_n6_through_the_deaths_of_leaders_and_holders_there_is_one_holder_at_a_time(seed: int) -> None:
    contest = Contest(kind=Candidate, seed=seed)
    contest.acquire("a", "b", "c")
    harness = contest.harness
    for round_ in range(3):
        leader = harness.leader()
        harness.cell.daemons[leader].kill()
        harness.run(0.1 * (seed + 1))
        harness.cell.daemons[leader].start()
        harness.run(3)
        assert len(contest.holders()) == round_ + 1
        holder = contest.holders()[-1]
        contest.notifications.append((harness.sim.now, holder, 0))
        harness.owners[holder].kill()
        harness.run(7)
    assert contest.holders() == ["a", "b", "c"]
    contest.assert_sound()
    assert contest.files() == ()


def test_n6_tokens_grow_with_the_slot_and_in_one_slot_with_the_number() -> None:
    paths = [f"/l/candidate-{number:010d}" for number in (0, 1, 9_999_999_999)]
    tokens = [compute_fencing_token(zxid, path) for zxid in (1, 2, 3) for path in paths]
    assert tokens == sorted(set(tokens))


def test_n5_every_subscriber_receives_the_last_value_and_all_in_one_order_through_the_death_of_the_leader() -> None:
    harness = Harness()
    writer = harness.client("r1/m2", "writer", first=1)
    assert harness.do(writer.create, "/news/", b"").ok
    assert harness.do(writer.create, "/news/today", b"0").ok
    slots: list[int] = []
    read: dict[int, list[int]] = {}
    for number in range(10):
        reader = harness.client(f"r{number % 5}/m2", first=number % 5)
        slots_seen: list[int] = []
        read[number] = []

        def record_contact(
            _: str, zxid: int, number: int = number, reader=reader, slots_received: list[int] = slots_seen
        ) -> None:
            assert not slots_received or zxid > slots_received[-1]
            slots_received.append(zxid)
            reader.read("get", "/news/today", lambda answer: read[number].append(int(answer.value)))

        Subscription(reader, "/news/", record_contact)
    harness.run(1)
    publisher = Publisher(writer, "/news/today")
    for value in range(1, 41):
        publisher.publish(str(value).encode(), lambda answer: slots.append(answer.zxid))
        harness.run(0.02)
        if value == 20:
            harness.cell.daemons[0].kill()
    harness.run(5)
    assert slots == sorted(set(slots))
    assert len(slots) == 40
    for values in read.values():
        assert values == sorted(values)
        assert values[-1] == 40


def test_n5_a_value_that_cannot_be_published_is_instructed_to_the_publisher_and_to_nobody_else() -> None:
    harness = Harness()
    writer, reader = harness.client("r1/m2"), harness.client("r3/m2")
    assert harness.do(writer.create, "/news/", b"").ok
    received: list[str] = []
    Subscription(reader, "/news/", lambda path, zxid: received.append(path))
    harness.run(1)
    assert harness.do(Publisher(writer, "/news/today").publish, b"x").error == "no-node"
    harness.run(1)
    assert received == []
