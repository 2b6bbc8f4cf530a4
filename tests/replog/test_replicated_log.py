"""A replicated log on machines: it answers, survives the loss of members, and costs nothing while it is idle."""

import gc
from weakref import ref

import pytest

from feitian_sim.kernel import FactTables
from feitian_sim.paxos.messages import Heartbeat
from feitian_sim.replog import ReplogConfig
from tests.support.replog.replog_harness import MILLISECOND, SECOND, Harness


def test_a_command_is_applied_by_all_and_answered_once() -> None:
    harness = Harness()
    for number in range(20):
        harness.propose(0, f"c{number}")
    harness.run(1)
    assert harness.results == {f"c{number}": number + 1 for number in range(20)}
    assert all(state.commands == [f"c{number}" for number in range(20)] for state in harness.states.values())


def test_a_cold_group_elects_a_leader_soon() -> None:
    harness = Harness(cold=True)
    harness.run(2)
    assert harness.leader is not None
    assert harness.facts[0][0] < SECOND


@pytest.mark.parametrize("how", ["kill", "crash"])
def test_another_leads_soon_after_the_leader_is_gone_and_nothing_acknowledged_is_lost(how: str) -> None:
    harness = Harness()
    for number in range(10):
        harness.propose(0, number)
    harness.run(1)
    killed_ns = harness.sim.now
    if how == "kill":
        harness.daemons[0].kill()
    else:
        harness.daemons[0].machine.crash("test")
    harness.run(2)
    (elected,) = harness.facts[1:]
    # The longest timeout after the last beat, a campaign with its syncs and messages, the first command of its own.
    assert elected[0] - killed_ns < 300 * MILLISECOND
    leader = harness.leader
    assert leader not in (None, 0)
    harness.propose(leader, "after")
    harness.run(1)
    assert harness.results["after"] == 11
    assert all(number in harness.results for number in range(10))


def test_killing_two_of_five_stops_nothing_and_killing_three_stops_writes_and_loses_nothing() -> None:
    harness = Harness()
    harness.propose(0, "a")
    harness.run(1)
    harness.daemons[1].kill()
    harness.daemons[2].kill()
    harness.propose(0, "b")
    harness.run(1)
    assert harness.results["b"] == 2
    harness.daemons[3].kill()
    harness.propose(0, "c")
    harness.run(2)
    assert "c" not in harness.results
    harness.daemons[1].start()
    harness.run(2)
    leader = harness.leader
    assert leader is not None
    harness.propose(leader, "d")
    harness.run(1)
    assert "d" in harness.results
    assert harness.states[leader].commands[:2] == ["a", "b"]


def test_a_restarted_member_reads_its_log_and_catches_up() -> None:
    harness = Harness(config=ReplogConfig(snapshot_every=50))
    harness.propose(0, "first")
    harness.run(1)
    harness.daemons[4].kill()
    for number in range(500):
        harness.propose(0, number)
    harness.run(1)
    harness.daemons[4].start()
    harness.run(2)
    assert harness.states[4].commands == harness.states[0].commands
    assert len(harness.states[4].commands) == 501


def test_an_idle_group_costs_no_events() -> None:
    harness = Harness()
    harness.propose(0, "a")
    harness.run(1)
    before = harness.sim.event_count
    harness.run(1000)
    assert harness.sim.event_count - before < 10


def test_the_next_command_reports_what_was_chosen_and_after_the_last_a_heartbeat() -> None:
    harness = Harness(config=ReplogConfig.model_validate({"announce_after": "1s"}))
    harness.run(1)
    heartbeats = harness.kuafu.get_method(Heartbeat)
    before = heartbeats.notes
    for number in range(10):
        harness.propose(0, number)
        harness.run(0.4)
    assert heartbeats.notes == before
    assert [len(harness.states[member].commands) for member in range(5)] == [10, 9, 9, 9, 9]
    harness.run(0.7)
    assert [len(state.commands) for state in harness.states.values()] == [10] * 5
    assert heartbeats.notes == before + 4


@pytest.mark.slow
def test_a_process_that_has_died_leaves_nothing_in_memory(request: pytest.FixtureRequest) -> None:
    # Keep the objects of other tests out of the collection: scanning them takes seconds.
    gc.freeze()
    request.addfinalizer(gc.unfreeze)
    harness = Harness()
    dead = [ref(harness.states[3])]
    for _ in range(3):
        harness.daemons[3].kill()
        harness.daemons[3].start()
        harness.run(1)
        dead.append(ref(harness.states[3]))
    gc.collect()
    assert [state() is None for state in dead] == [True, True, True, False]


def _story(elide: bool) -> list[tuple[int, int]]:
    harness = Harness(config=ReplogConfig(elide=elide), disk="hdd-constant")
    harness.propose(0, "a")
    harness.run(3.21)
    harness.daemons[0].kill()
    harness.run(3.3)
    harness.daemons[0].start()
    harness.run(2.7)
    leader = harness.leader
    assert leader is not None
    harness.daemons[leader].machine.crash("test")
    harness.run(4)
    return [(at_ns, fact.member) for at_ns, fact in harness.facts]


def test_leaders_change_at_the_same_times_with_and_without_elided_heartbeats() -> None:
    explicit, elided = _story(False), _story(True)
    assert [member for _, member in explicit] == [member for _, member in elided]
    assert len(explicit) == 3
    for (at_ns, _), (elided_ns, _) in zip(explicit, elided, strict=True):
        assert abs(at_ns - elided_ns) < 5 * MILLISECOND


def measure_rejoining_s(down_s: float, *, elide: bool) -> float:
    """Return how long a member takes to learn of its leader after its machine was down for ``down_s``."""
    harness = Harness(3, config=ReplogConfig(elide=elide))
    harness.run(1)
    machine = harness.daemons[2].machine
    machine.crash("test")
    harness.run(down_s)
    machine.restart()
    start_ns = harness.sim.now
    harness.run(0.001)
    while not harness.logs[2].is_up_to_date:
        harness.run(0.001)
    return (harness.sim.now - start_ns) / SECOND


@pytest.mark.slow
@pytest.mark.parametrize("down_s", [2, 7, 9.15, 10, 15])
def test_a_restarted_member_learns_of_its_leader_as_late_with_elided_heartbeats(down_s: float) -> None:
    """After 6.2 s the leader's proxy tries to connect, with growing pauses. Its SYN after 9.2 s ends one early."""
    heartbeat_s = ReplogConfig().heartbeat / SECOND
    expected_s = measure_rejoining_s(down_s, elide=False)
    assert measure_rejoining_s(down_s, elide=True) == pytest.approx(expected_s, abs=heartbeat_s)


def test_a_read_that_is_asked_while_commands_are_applied_sees_all_that_are_chosen() -> None:
    """What a new leader applies may call back (a client waited for a slot): it must not be shown the state half-way."""
    harness = Harness()
    harness.run(1)
    state, log = harness.states[0], harness.logs[0]
    apply, before = state.apply, log.applied
    seen: list[tuple[int, int]] = []

    def check() -> None:
        seen.append((len(state.commands), log.applied - before))

    def applied(index: int, command: str) -> int:
        result = apply(index, command)
        log.read(check, lambda reason: pytest.fail(reason))
        return result

    state.apply = applied  # type: ignore[method-assign]
    for number in range(20):
        harness.propose(0, f"c{number}")
    harness.run(1)
    assert len(seen) == 20
    assert [commands for commands, _ in seen] == [chosen for _, chosen in seen]


@pytest.mark.parametrize("how", ["kill", "resign"])
def test_the_time_without_a_leader_is_measured_while_it_lasts_too(how: str) -> None:
    harness = Harness()
    tables = FactTables(harness.sim.facts)
    harness.run(1)
    if how == "kill":
        harness.daemons[0].kill()
    else:
        harness.logs[0].resign()
    harness.run(1)
    (absent_s,) = (
        tables.view_columns("replog.leader_absent")["time_s"] - tables.view_columns("replog.leader_absent")["start_s"]
    )
    assert 0 < absent_s < 0.3
    assert not list(harness.sim.unfinished.list_facts())
    for daemon in harness.daemons[:4]:
        if daemon.alive:
            daemon.kill()
    harness.run(5)
    (unfinished,) = harness.sim.unfinished.list_facts()
    assert (unfinished.ends_as, unfinished.what) == ("replog.leader_absent", "g")
    assert harness.sim.now - unfinished.start_ns == pytest.approx(5 * SECOND, abs=SECOND)
