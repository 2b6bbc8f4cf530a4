"""Checks of the writes of the batched model."""

from feitian_sim.scenario.platform.wiring import RunResult


def assert_balanced(ran: RunResult) -> None:
    assert {name: value for name, value in ran.metrics.items() if "unaccounted" in name and value} == {}
