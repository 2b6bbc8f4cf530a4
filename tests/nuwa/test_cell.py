"""A running Nuwa: files, sessions, watches, elections, through the loss of servers."""

from itertools import pairwise

import pytest

from feitian_sim.nuwa.discovery import Registration, Resolver
from feitian_sim.nuwa.election import Candidate
from feitian_sim.nuwa.pubsub import Subscription
from tests.support.nuwa.nuwa_harness import MILLISECOND, SECOND, Harness


def test_what_one_client_writes_another_reads_fresh() -> None:
    harness = Harness()
    one, two = harness.client("r0/m2"), harness.client("r3/m2")
    assert harness.do(one.create, "/a", b"1").value == "/a"
    assert harness.do(two.read, "get", "/a", fresh=True).value == b"1"
    assert harness.do(two.put, "/a", b"2").value == 1
    assert harness.do(one.read, "get", "/a", fresh=True).value == b"2"


@pytest.mark.parametrize("first", range(5))
def test_a_client_reads_its_own_writes_on_any_server(first: int) -> None:
    harness = Harness()
    client = harness.client(first=first)
    for number in range(20):
        assert harness.do(client.create, f"/{number}", b"x").ok
        assert harness.do(client.read, "get", f"/{number}").value == b"x"


@pytest.mark.slow
def test_n1_nothing_acknowledged_is_lost_when_the_leader_dies_and_writes_continue_soon() -> None:
    harness = Harness()
    client = harness.client(first=2)
    done: list[str] = []
    times: list[int] = []

    def go(answer=None) -> None:
        if answer is not None:
            assert answer.ok, answer
            done.append(answer.value)
            times.append(harness.sim.now)
        if harness.sim.now < 8 * SECOND:
            client.create(f"/{len(done)}", b"x", go)

    go()
    harness.run(2)
    harness.cell.daemons[harness.leader()].kill()
    harness.run(7)
    pause_ns = max(b - a for a, b in pairwise(times))
    assert 50 * MILLISECOND < pause_ns < SECOND
    other = harness.client("r4/m2")
    names = harness.do(other.read, "names", "/", fresh=True).value
    assert {name[1:] for name in done} <= set(names)
    assert len(done) > 200


def test_a_write_whose_answer_is_lost_is_done_once() -> None:
    harness = Harness()
    client = harness.client(first=0)
    for number in range(5):
        client.create("/x-", b"", lambda answer: None, sequential=True)
        if number == 2:
            harness.cell.daemons[0].kill()
    harness.run(5)
    other = harness.client("r4/m2", first=3)
    names = harness.do(other.read, "names", "/", fresh=True).value
    assert sorted(name for name in names if name.startswith("x-")) == [f"x-{n:010d}" for n in range(5)]


def test_an_ephemeral_file_goes_with_its_session_and_not_before() -> None:
    harness = Harness()
    one, two = harness.client("r0/m2", "one"), harness.client("r3/m2")
    assert harness.do(one.create, "/e", b"", ephemeral=True).ok
    harness.run(60)
    assert harness.do(two.read, "stat", "/e", fresh=True).ok
    died_ns = harness.sim.now
    harness.owners["one"].kill()
    fired: list[int] = []
    two.read("stat", "/e", lambda answer: None, watch=lambda notice: fired.append(harness.sim.now))
    harness.run(10)
    assert harness.do(two.read, "stat", "/e", fresh=True).error == "no-node"
    assert 2 * SECOND <= fired[0] - died_ns <= int(3.2 * SECOND)


def _expiry_time(elide: bool) -> int:
    harness = Harness(elide=elide)
    one = harness.client("r0/m2", "one")
    assert harness.do(one.create, "/e", b"", ephemeral=True).ok
    harness.run(17.77)
    harness.owners["one"].kill()
    harness.run(10)
    (expired,) = harness.tables.view_columns("nuwa.session_expired")["time_s"]
    return round(expired * 1e9)


def test_sessions_expire_at_the_same_time_with_and_without_elided_signs_of_life() -> None:
    assert abs(_expiry_time(True) - _expiry_time(False)) < 20 * MILLISECOND


def test_an_idle_session_costs_no_events() -> None:
    harness = Harness()
    for number in range(5):
        harness.client(f"r{number}/m2")
    harness.run(10)
    before = harness.sim.event_count
    harness.run(10_000)
    assert harness.sim.event_count - before < 20
    assert all(server.state.sessions for server in harness.cell.servers)


def test_a_watch_fires_once_and_is_reported_before_its_effect_can_be_read() -> None:
    harness = Harness()
    writer, reader = harness.client("r0/m2"), harness.client("r3/m2")
    assert harness.do(writer.create, "/w", b"0").ok
    seen: list[str] = []
    harness.do(reader.read, "get", "/w", watch=lambda notice: seen.append(f"fired {notice.kind}"))
    for number in range(3):
        assert harness.do(writer.put, "/w", str(number).encode()).ok
    harness.run(1)
    assert seen == ["fired changed"]


def test_n5_every_subscriber_learns_of_every_change_once_and_in_order_across_a_change_of_server() -> None:
    harness = Harness()
    writer = harness.client("r0/m2", first=0)
    assert harness.do(writer.create, "/news/", b"").ok
    received: dict[int, list[tuple[str, int]]] = {}
    for number in range(4):
        reader = harness.client(f"r{number}/m2", first=4)
        received[number] = []
        Subscription(reader, "/news/", lambda path, zxid, number=number: received[number].append((path, zxid)))
    harness.run(1)
    for number in range(10):
        assert harness.do(writer.create, f"/news/{number}", b"x").ok
        if number == 5:
            harness.cell.daemons[4].kill()
    harness.run(5)
    for events in received.values():
        assert [path for path, _ in events] == [f"/news/{number}" for number in range(10)]
        assert [zxid for _, zxid in events] == sorted(zxid for _, zxid in events)


def test_n6_one_candidate_holds_the_office_and_the_next_has_a_larger_token() -> None:
    harness = Harness()
    maker = harness.client("r4/m2")
    assert harness.do(maker.create, "/office/", b"").ok
    held: list[tuple[str, int]] = []
    lost: list[str] = []
    for name in ("a", "b", "c"):
        client = harness.client("r1/m2", name)
        candidate = Candidate(
            harness.sim,
            harness.owners[name],
            client,
            "/office/",
            lambda token, name=name: held.append((name, token)),
            lambda name=name: lost.append(name),
        )
        candidate.join_election()
        harness.run(0.5)
    harness.run(2)
    assert [name for name, _ in held] == ["a"]
    harness.owners["a"].kill()
    harness.run(6)
    assert [name for name, _ in held] == ["a", "b"]
    harness.owners["b"].kill()
    harness.run(6)
    assert [name for name, _ in held] == ["a", "b", "c"]
    tokens = [token for _, token in held]
    assert tokens == sorted(set(tokens))


def test_n7_n8_a_service_is_found_and_found_again_after_it_moved() -> None:
    harness = Harness()
    maker = harness.client("r4/m2")
    assert harness.do(maker.create, "/service/db/", b"").ok
    server = harness.client("r1/m2", "server")
    Registration(server, "db", "one", "tcp://r1/m2:5000").register()
    harness.run(1)
    known: list[tuple[str, ...]] = []
    Resolver(harness.client("r3/m2")).follow("db", known.append)
    harness.run(1)
    assert known == [("tcp://r1/m2:5000",)]
    harness.owners["server"].kill()
    again = harness.client("r2/m2", "again")
    Registration(again, "db", "two", "tcp://r2/m2:5000").register()
    harness.run(6)
    assert known[-1] == ("tcp://r2/m2:5000",)


def test_with_three_of_five_dead_nothing_is_written_and_with_one_back_nothing_is_lost() -> None:
    harness = Harness()
    client = harness.client("r0/m2", first=4)
    assert harness.do(client.create, "/before", b"x").ok
    for number in (0, 1, 2):
        harness.cell.daemons[number].kill()
    ended: list[object] = []
    client.create("/during", b"x", ended.append)
    harness.run(2)
    assert not ended
    harness.cell.daemons[1].start()
    harness.run(10)
    other = harness.client("r4/m2")
    names = harness.do(other.read, "names", "/", fresh=True).value
    assert "before" in names
