"""A leader that resumes after a pause declares no session expired whose client was alive."""

import pytest

from feitian_sim.nuwa.facts import ContactMade, SessionBootstrapped, SessionExpired, SessionLost
from feitian_sim.nuwa.invariants.coordination import SessionsEndLate
from tests.support.nuwa.nuwa_harness import MILLISECOND, SECOND, Harness


def pause_leader(harness: Harness, seconds: float) -> None:
    daemon = next(server for server in harness.cell.servers if server.leads)
    assert daemon._owner is not None
    daemon._owner.pause()
    daemon.machine.announce()
    harness.run(seconds)
    daemon._owner.resume()
    daemon.machine.announce()
    harness.run(1)


def test_a_deposed_leader_declares_no_session_of_its_successor_expired() -> None:
    harness = Harness(elide=False, request_deadline="300ms")
    client = harness.client(first=1)
    expired: list[SessionExpired] = []
    harness.sim.facts.subscribe(SessionExpired, lambda _, fact: expired.append(fact))
    expiry = harness.cell.servers[harness.leader()].expiry
    assert expiry is not None
    # On resuming, the expiry timer runs before the heartbeat timer by which the leader learns that it is deposed.
    harness.sim.run_until(expiry.find_next_due_ns() - MILLISECOND // 10)
    pause_leader(harness, 5)
    assert client.is_connected
    assert not expired


@pytest.mark.parametrize("elide", [True, False])
@pytest.mark.parametrize("seconds", [1.0, 1.9, 2.5, 3.5])
def test_the_only_server_expires_a_session_only_after_its_client_gave_it_up(seconds: float, elide: bool) -> None:
    """The leader needs no allowance for its own pause: the client counts from an earlier time."""
    harness = Harness(servers=1, elide=elide)
    client = harness.client()
    facts: list[type] = []
    for kind in (SessionLost, SessionExpired):
        harness.sim.facts.subscribe(kind, lambda _, fact: facts.append(type(fact)))
    harness.run(1.8)
    pause_leader(harness, seconds)
    harness.run(4)
    # The last ping was 0.9 s before the pause, and the session lasts 3 s.
    if seconds > 2.1:
        # The client's request to close the session may precede its expiry.
        assert facts in ([SessionLost], [SessionLost, SessionExpired])
        assert client.session not in harness.cell.most_advanced.state.sessions
    else:
        assert not facts
    assert client.is_over == (seconds > 2.1)


def test_nw9_finds_a_declaration_that_a_later_contact_contradicts(monkeypatch: pytest.MonkeyPatch) -> None:
    invariant = SessionsEndLate()
    violations: list[str] = []
    monkeypatch.setattr(invariant, "violate", lambda _, text: violations.append(text))
    invariant._on_session_bootstrapped(0, SessionBootstrapped(7, 3 * SECOND))
    invariant._on_contact_made(4 * SECOND, ContactMade(7, 4 * SECOND))
    invariant._on_session_expired(5 * SECOND, SessionExpired(7, 5 * SECOND, 0))
    assert len(violations) == 1
