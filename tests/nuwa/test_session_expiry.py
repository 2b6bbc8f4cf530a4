"""The heap of sessions that may expire, against a search through all sessions."""

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from feitian_sim.nuwa.session_expiry import SessionExpiry

SESSION = st.integers(0, 5)
STEP = st.tuples(st.sampled_from(["opened", "ended", "heard", "elided", "pinging"]), SESSION, st.integers(0, 9))


@pytest.mark.slow
@settings(max_examples=150, deadline=None)
@given(st.lists(STEP, max_size=40))
def test_sessions_expire_as_by_a_search_through_all(steps):
    timeouts, now_ns = {0: 20, 1: 30, 2: 20}, 0
    expiry = SessionExpiry(timeouts.items(), now_ns)
    received, pinging = dict.fromkeys(timeouts, 0), dict.fromkeys(timeouts, True)
    for what, session, pause_ns in steps:
        now_ns += pause_ns
        match what:
            case "opened":
                expiry.track(session, 25, now_ns)
                timeouts.setdefault(session, 25)
                pinging.setdefault(session, True)
                received[session] = now_ns
            case "ended":
                expiry.forget(session)
                for table in (timeouts, received, pinging):
                    table.pop(session, None)
            case "heard":
                expiry.record_contact(session, now_ns)
                received.update({session: now_ns} if session in timeouts else {})
            case _:
                expiry.mark_alive(session, what == "elided")
                pinging.update({session: what == "pinging"} if session in timeouts else {})
        due = {timeout: received[timeout] + timeouts[timeout] for timeout in timeouts if pinging[timeout]}
        assert expiry.find_next_due_ns() == min(due.values(), default=None)
        assert expiry.pop_expired(now_ns) == [timeout for timeout in timeouts if due.get(timeout, now_ns + 1) <= now_ns]
