"""A process closes the session that it has given up, so that no leader waits for itself after an outage of Nuwa."""

import pytest

from feitian_sim.kernel import noop
from feitian_sim.nuwa.client import NuwaClient
from feitian_sim.nuwa.commands import EndSession
from feitian_sim.nuwa.election import Candidate
from feitian_sim.nuwa.facts import Elected, SessionLost
from feitian_sim.nuwa.invariants.coordination import SessionsEndLate
from feitian_sim.nuwa.results import Answer
from feitian_sim.nuwa.trace import describe_applied
from feitian_sim.scenario import build, load_text
from tests.support.nuwa.nuwa_harness import SECOND, Harness

DATABASE = """\
name: database-waits-for-its-own-abandoned-session
duration: 50s
cluster: {racks: 3, machines_per_rack: 2, machine: {disks: 1, disk: ssd-1tb}}
pangu: {}
fuxi: {}
ecs: {}
rds: {databases: [{name: orders, dataset: {kind: records}}]}
load:
  - {kind: rds-oltp, name: commits, database: orders, weights: {insert_record: 1}, arrival: {kind: poisson, rate: 5/s}}
faults: [{kind: process-pause, at: 30s, duration: 8s, target: {role: nuwa.server, mode: all}}]
"""


OBJECTS = """\
name: workers-keep-their-leases
duration: 30s
cluster: {racks: 3, machines_per_rack: 2, machine: {disks: 1, disk: ssd-1tb}}
pangu: {}
fuxi: {}
ots: {}
oss: {}
load: [{kind: objects, arrival: {kind: poisson, rate: 10/s}}]
faults: [{kind: process-pause, at: 6s, duration: 12s, target: {role: nuwa.server, mode: all}}]
"""


def kill_nuwa(harness: Harness) -> None:
    for daemon in harness.cell.daemons:
        daemon.kill()


def start_nuwa(harness: Harness) -> None:
    """Start the servers, and run for a third of the session timeout."""
    for daemon in harness.cell.daemons:
        daemon.start()
    harness.run(1)


def is_open(harness: Harness, client: NuwaClient) -> bool:
    return client.session in harness.cell.most_advanced.state.sessions


def record_reasons(harness: Harness) -> list[str]:
    reasons: list[str] = []
    harness.sim.facts.subscribe(SessionLost, lambda _, fact: reasons.append(fact.reason))
    return reasons


def test_a_leader_steps_down_and_closes_its_session_when_nuwa_is_back() -> None:
    harness = Harness()
    client = harness.client(name="leader")
    reasons = record_reasons(harness)
    harness.do(client.create, "/election/", b"")
    candidate = Candidate(harness.sim, harness.owners["leader"], client, "/election/", noop, noop)
    candidate.join_election()
    harness.run(0.1)
    assert candidate.holds
    kill_nuwa(harness)
    harness.run(5)
    assert not candidate.holds
    assert not client._endpoint.is_retired
    start_nuwa(harness)
    assert not is_open(harness, client)
    assert client._endpoint.is_retired
    assert reasons == ["out of touch"]


def test_an_ordinary_close_during_an_outage_is_retried_and_has_its_own_reason() -> None:
    harness = Harness()
    client = harness.client()
    reasons = record_reasons(harness)
    kill_nuwa(harness)
    client.close()
    harness.run(5)
    start_nuwa(harness)
    assert not is_open(harness, client)
    assert reasons == ["closed"]


def test_a_later_incarnation_does_not_close_the_session_of_a_dead_process() -> None:
    harness = Harness()
    client = harness.client(name="leader")
    kill_nuwa(harness)
    harness.run(5)
    harness.owners["leader"].kill()
    start_nuwa(harness)
    harness.client(name="leader")
    assert is_open(harness, client)
    harness.run(3)
    assert not is_open(harness, client)


def test_repeated_requests_to_close_a_session_take_one_slot_of_the_log() -> None:
    harness = Harness()
    client = harness.client()
    leader = harness.cell.servers[harness.leader()]
    slot = leader.state.zxid
    answers: list[Answer] = []
    for _ in range(3):
        leader._propose(EndSession(client.session, False), answers.append)
    harness.run(0.1)
    assert [answer.zxid for answer in answers] == [slot + 1] * 3


@pytest.mark.parametrize("is_given_up", [True, False])
def test_nw9_finds_the_close_of_a_session_that_is_in_use(monkeypatch: pytest.MonkeyPatch, is_given_up: bool) -> None:
    invariant = SessionsEndLate()
    violations: list[str] = []
    monkeypatch.setattr(invariant, "violate", lambda _, text: violations.append(text))
    if is_given_up:
        invariant._on_session_lost(SECOND, SessionLost("leader", 7, "out of touch"))
    invariant._on_command_applied(2 * SECOND, describe_applied(0, 9, EndSession(7, False), Answer(9)))
    assert bool(violations) != is_given_up


@pytest.mark.slow
@pytest.mark.parametrize("elide", [True, False])
def test_all_systems_elect_their_leaders_as_soon_as_nuwa_is_back(elide: bool) -> None:
    platform = build(load_text(DATABASE, overrides=[f"nuwa.elide={elide}"]))
    elected_s: dict[str, float] = {}
    platform.sim.facts.subscribe(Elected, lambda now_ns, fact: elected_s.update({fact.path: now_ns / SECOND}))
    reasons: set[str] = set()
    platform.sim.facts.subscribe(SessionLost, lambda _, fact: reasons.add(fact.reason))
    metrics = platform.run().metrics
    assert reasons == {"out of touch"}
    for path in ("/pangu/masters/", "/fuxi/masters/", "/ecs/masters/", "/zhongkui/servers/", "/rds/orders/primary/"):
        assert 38 < elected_s[path] < 38.5, path
    # The ServiceMaster closes its session and exits, and then its successor starts.
    assert 38 < elected_s["/fuxi/services/ecs-hosts/master/"] < 39.5
    assert metrics["nuwa.sessions_expired_count"] == 0
    # The primary's lease ends at 35.3 s.
    assert metrics["rds.longest_commit_pause_s"] < 3.5


@pytest.mark.slow
def test_a_service_master_is_back_before_the_leases_of_its_workers_end() -> None:
    """The leases last 15 s from about 9 s. A successor that waits for the old session has the lock only at 24 s."""
    platform = build(load_text(OBJECTS))
    elected_s: list[float] = []
    platform.sim.facts.subscribe(Elected, lambda now_ns, _: elected_s.append(now_ns / SECOND))
    assert platform.run().metrics["oss.latency_s.max"] < 0.1
    assert max(elected_s) < 19.5
