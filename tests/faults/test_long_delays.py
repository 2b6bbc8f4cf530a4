"""The delays of a check outlast a call timeout of a second, and are over when its fault phase is."""

import pytest

from feitian_sim.experiments.check.trial import TrialGenerator
from feitian_sim.scenario import load, load_text


def _draw_delays(profile: str, faults_until: str) -> list[tuple[int, int]]:
    """Return each delay above 300 ms of 100 seeds, and when its last message arrives, in microseconds."""
    text = f"name: a\nduration: 30s\ncluster: {{racks: 3, machines_per_rack: 1}}\ncheck: {{faults_until: {faults_until}}}"
    generator = TrialGenerator(load_text(text), profile)
    times = [
        [int(fault[key].removesuffix("us")) for key in ("delay", "at", "duration")]
        for seed in range(100)
        for fault in generator.draw_trial(seed, triggers=False, settings=()).faults
        if fault["kind"] == "network-delay"
    ]
    return [(each[0], sum(each)) for each in times if each[0] > 300_000]


@pytest.mark.parametrize("profile", ["swarm", "network"])
def test_delays_above_a_second_are_common_and_reach_two(profile: str):
    delays_us = [delay_us for delay_us, _ in _draw_delays(profile, "3s")]
    # 100 seeds x 0.4 x (1 + (2 - 1) / (2 - 0.3)) / 2 = 32.
    assert sum(delay_us > 1_000_000 for delay_us in delays_us) >= 20
    assert 1_800_000 < max(delays_us) <= 2_000_000


@pytest.mark.parametrize("phase_s", [1, 3, 10])
def test_the_last_delayed_message_arrives_within_the_fault_phase(phase_s: int):
    assert max(arrives_us for _, arrives_us in _draw_delays("swarm", f"{phase_s}s")) <= phase_s * 1_000_000


@pytest.mark.slow
def test_a_delay_that_waits_for_a_call_is_over_within_the_fault_phase_too():
    generator = TrialGenerator(load("scenarios/check/nuwa.yaml"))
    ends_us = [
        sum(int(fault[key].removesuffix("us")) for key in ("until", "duration", "delay"))
        for seed in range(40)
        for fault in generator.draw_trial(seed, settings=()).faults
        if fault["kind"] == "network-delay" and "when" in fault
    ]
    assert ends_us
    assert max(ends_us) <= generator.check.faults_until // 1000
