"""Contract test for failure detectors."""

from copy import deepcopy

from feitian_sim.kernel import SECOND, ScenarioError
from feitian_sim.process_lock import hold_process_lock
from feitian_sim.runtime.failure_detector import DetectionPolicy, FailureDetector

_STEADY, _LOSSY, _RETURNS, _ABSENT = range(4)


@hold_process_lock()
def check_detection_policy(policy: DetectionPolicy, every_ns: int = 3 * SECOND) -> None:
    """Check a detector on four servers: one is punctual, one loses heartbeats, one stops and returns, one sends none.

    Timeouts are whole nanoseconds above 0, or None. The punctual server is never declared dead, and the decisions depend
    only on the input. ``every_ns``: the heartbeat period.
    """
    try:
        first, second = _simulate_deaths(deepcopy(policy), every_ns), _simulate_deaths(deepcopy(policy), every_ns)
    except ScenarioError as error:
        raise AssertionError(str(error)) from None
    assert first == second, "two copies decide differently on the same input: keep state in the object"


def _simulate_deaths(policy: DetectionPolicy, every_ns: int) -> list[tuple[int, int]]:
    """Return when each server was declared dead, with ten scans in each period."""
    scan_ns = every_ns // 10
    detector = FailureDetector(4, 100 * every_ns, scan_ns, 0, policy, every_ns)
    deaths: list[tuple[int, int]] = []
    for scan in range(1, 4000):
        now_ns, (period, offset) = scan * scan_ns, divmod(scan, 10)
        sends = {_STEADY: True, _LOSSY: period % 7 not in (3, 4), _RETURNS: not 100 <= period < 250, _ABSENT: False}
        for server in sends if offset == 9 else ():
            if sends[server]:
                detector.record_heartbeat(server, now_ns - scan_ns // 100, now_ns)
        dead = detector.pop_timed_out(now_ns)
        assert _STEADY not in dead, (
            f"a server whose heartbeats are all punctual was declared dead after {period} of them: a timeout must exceed "
            f"the period of {every_ns} ns, also before the first heartbeat"
        )
        deaths += [(now_ns, server) for server in dead]
    return deaths
