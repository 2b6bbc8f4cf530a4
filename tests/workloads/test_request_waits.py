"""The load `requests` separates waiting from service."""

import pytest

from feitian_sim.scenario import build, load_text

SLOWED = """
name: slowed
duration: 5s
cluster: {racks: 1, machines_per_rack: 1, machine: {cores: 1}}
load: [{kind: requests, arrival: {kind: constant, rate: 10/s}, service: 10ms}]
faults: [{kind: machine-slow, at: 0s, factor: 4, target: {machine: r0/m0}}]
"""


def test_the_time_that_a_slow_core_adds_is_no_wait():
    metrics = build(load_text(SLOWED)).run().metrics
    assert metrics["workloads.request_wait_s.max"] == 0
    assert metrics["workloads.request_response_s.max"] == pytest.approx(0.04)
