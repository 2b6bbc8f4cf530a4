"""Who is silent for too long, and who may order writes."""

from hypothesis import given
from hypothesis import strategies as st

from feitian_sim.pangu.master.leases import Lease, Leases
from feitian_sim.runtime.failure_detector import FailureDetector


def test_a_silent_server_is_reported_once_until_it_is_seen_again():
    detector = FailureDetector(3, timeout_ns=30, scan_ns=10, now_ns=0)
    detector.record_contact(1, 5)
    assert detector.find_next_check_ns(5) == 30
    assert detector.pop_timed_out(30) == [0, 2]
    assert detector.pop_timed_out(40) == [1]
    assert detector.pop_timed_out(50) == []
    assert detector.find_next_check_ns(50) is None
    detector.record_contact(0, 60)
    assert detector.find_next_check_ns(60) == 90
    assert detector.pop_timed_out(90) == [0]


def test_an_elided_server_is_never_silent():
    detector = FailureDetector(2, timeout_ns=30, scan_ns=10, now_ns=0)
    detector.elide(0, True)
    assert detector.pop_timed_out(100) == [1]
    detector.record_contact(0, 95)
    detector.elide(0, False)
    assert detector.pop_timed_out(120) == []
    assert detector.pop_timed_out(130) == [0]


def test_a_pause_of_the_leader_is_not_silence():
    detector = FailureDetector(2, timeout_ns=30, scan_ns=10, now_ns=0)
    assert detector.find_next_check_ns(0) == 30
    detector.record_contact(1, 60)
    detector.discount_pause(10, 60)
    assert detector.pop_timed_out(60) == []
    assert detector.find_next_check_ns(60) == 80
    assert detector.pop_timed_out(80) == [0]
    assert detector.pop_timed_out(90) == [1]


@given(st.lists(st.integers(1, 40), min_size=1, max_size=8), st.integers(1, 12), st.integers(5, 60))
def test_polling_when_notified_finds_everybody_at_the_first_tick_past_the_timeout(received, scan, timeout):
    detector = FailureDetector(len(received), timeout, scan, 0)
    for server, at in enumerate(received):
        detector.record_contact(server, at)
    now, found = max(received), {}
    while (check := detector.find_next_check_ns(now)) is not None:
        assert check > now
        assert check % scan == 0
        now = check
        found |= dict.fromkeys(detector.pop_timed_out(now), now)
    for server, at in enumerate(received):
        tick = -(-(at + timeout) // scan) * scan
        # Looking does not go back to before the last that was received.
        first = max(tick, -(-(max(received) + 1) // scan) * scan)
        assert found[server] == first


def test_a_lease_ends_at_its_time_and_not_after():
    leases = Leases()
    lease = Lease(3, (1, 2, 4), until_ns=100)
    leases.grant(7, lease)
    assert leases.get_current(7, 99) is lease
    assert leases.get_current(7, 100) is None
    leases.end(7)
    assert leases.get_current(7, 0) is None
    leases.end(7)
