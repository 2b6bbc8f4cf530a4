"""Failure detector plug-ins: the shipped example, what a policy sees, and the contract test."""

import pytest

from feitian_sim.kernel import MILLISECOND, SECOND, ScenarioError, Simulation
from feitian_sim.runtime.failure_detector import DetectionPolicy, FailureDetector, FixedTimeout
from feitian_sim.runtime.heartbeats import BeatTimes
from feitian_sim.scenario import build, load
from feitian_sim.scenario.platform.batched import BatchedRuns
from feitian_sim.shennong.rules.accrual import PhiAccrual
from feitian_sim.testing import check_detection_policy
from tests.support.paths import REPOSITORY

EXAMPLE = REPOSITORY / "scenarios/plugins/failure-detector.yaml"
_SMALL = ["cluster.machines_per_rack=1", "pangu.dataset.bytes=200MB", "pangu.heartbeat.scan=10ms"]


@pytest.mark.slow
@pytest.mark.parametrize(("threshold", "deviations"), [(3, 3.090), (8, 5.612)])
def test_phi_detects_a_punctual_server_at_the_normal_quantile(threshold: int, deviations: float) -> None:
    """Intervals of 3 s have the minimum deviation of 0.1 s."""
    settings = [
        f'pangu.heartbeat.detector={{kind: "phi_accrual.py:PhiDetector", threshold: {threshold}}}',
        "duration=50s",
        "faults=[{kind: machine-crash, at: 40s, target: {machine: r5/m0}}]",
    ]
    metrics = build(load(EXAMPLE, _SMALL + settings)).run().metrics
    last_s = (
        BeatTimes(Simulation(42), 3 * SECOND, 10 * MILLISECOND).compute_last_arrival_ns("r5/m0", 40 * SECOND) / SECOND
    )
    assert 40 + metrics["pangu.detection_s.max"] == pytest.approx(last_s + 3 + 0.1 * deviations + 0.005, abs=0.006)


@pytest.mark.slow
def test_phi_learns_pauses_that_a_short_timeout_takes_for_failures() -> None:
    """Each of five pauses of 5 s is a silence of 5 to 8 s. The first falls into the ten intervals that phi waits for,
    and gives them a deviation of at least 0.6 s; with the second, the timeout is above 3 + 5.6 x 0.9 = 8 s."""
    pauses = "{kind: process-pause, at: %ds, duration: 5s, target: {role: pangu.chunkserver, machine: r4/m0}}"
    faults = ", ".join(pauses % at_s for at_s in (6, 21, 45, 60, 75))
    settings = [*_SMALL, "duration=90s", f"faults=[{faults}]"]
    own, fixed = (
        build(load(EXAMPLE, settings + more)).run().metrics
        for more in ([], ["pangu.heartbeat={timeout: 4s, detector: fixed-timeout}"])
    )
    assert (own["pangu.servers_dead_count"], fixed["pangu.servers_dead_count"]) == (0, 5)


def test_silence_is_the_inverse_of_phi() -> None:
    """Intervals of 2 and 4 s: mean 3 s, deviation 1 s; the tail beyond 1.2816 deviations is 10 %."""
    accrual = PhiAccrual(window=10, samples=2, min_deviation_ns=1)
    accrual.add([2 * SECOND])
    accrual.add([4 * SECOND])
    assert accrual.silence_ns(1)[0] == pytest.approx(4.2816 * SECOND, rel=1e-4)
    assert accrual.phi([4_281_600_000])[0] == pytest.approx(1, rel=1e-3)


class Recorder(DetectionPolicy):
    """Has a timeout of 20, and at time 120 defers the decision by 10."""

    _seen: list = []  # noqa: RUF012

    def heartbeat(self, arrival):
        self._seen.append(arrival.interval_ns)

    def returned(self, server, silence_ns):
        self._seen.append(f"returned after {silence_ns}")

    def timeout_ns(self, server, now_ns):
        return 30 if now_ns == 120 else 20


def test_intervals_leave_out_reports_outages_and_pauses_of_the_master() -> None:
    policy = Recorder()
    detector = FailureDetector(1, 1000, 1, 0, policy, 10)
    detector.record_heartbeat(0, 9, 10)
    detector.record_contact(0, 14)
    detector.record_heartbeat(0, 19, 20)
    detector.discount_pause(25, 45)
    for sent_ns, at_ns in ((29, 46), (39, 46), (49, 50), (59, 60)):
        detector.record_heartbeat(0, sent_ns, at_ns)
    assert (detector.find_next_check_ns(60), detector.pop_timed_out(79), detector.pop_timed_out(80)) == (80, [], [0])
    detector.record_contact(0, 95)
    detector.record_heartbeat(0, 99, 100)
    assert policy._seen == [None, 10, None, None, None, 10, "returned after 35", None]
    assert (detector.pop_timed_out(120), detector.find_next_check_ns(120), detector.pop_timed_out(130)) == ([], 130, [0])


def test_the_configured_timeout_is_the_limit_and_applies_to_an_added_server() -> None:
    assert FailureDetector(1, 15, 1, 0, Recorder(), 10).find_next_check_ns(0) == 15
    detector = FailureDetector(1, 1000, 1, 0, policy := Recorder(), 10)
    assert detector.pop_timed_out(20) == [0]
    detector.expect(0, 50)
    assert detector.find_next_check_ns(50) == 1050
    detector.record_contact(0, 60)
    assert (detector.find_next_check_ns(60), policy._seen) == (80, [])


def test_the_batched_model_rejects_a_detector_before_it_starts() -> None:
    message = r"yaml:\d+:\d+: the batched model cannot run phi_accrual.py:PhiDetector"
    with pytest.raises(ScenarioError, match=message):
        load(EXAMPLE, ["pangu.model=batched"])
    # As `feitian durability` does with an explicit scenario.
    with pytest.raises(ScenarioError, match=message):
        BatchedRuns(load(EXAMPLE))


class Constant(DetectionPolicy):
    value: int | float

    def timeout_ns(self, server, now_ns):
        return self.value


@pytest.mark.slow
def test_the_contract() -> None:
    check_detection_policy(FixedTimeout())
    check_detection_policy(load(EXAMPLE).policies[0].create())
    with pytest.raises(AssertionError, match="punctual was declared dead"):
        check_detection_policy(Constant(value=2 * SECOND))
    with pytest.raises(AssertionError, match=r"test_detection_policy.py:\d+: Constant.timeout_ns returned 7.5"):
        check_detection_policy(Constant(value=7.5))
