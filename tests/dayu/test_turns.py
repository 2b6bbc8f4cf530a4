"""Turns: who returns in the middle of a batch waits for it."""

from functools import partial

import pytest
from hypothesis import given
from hypothesis import strategies as st

from feitian_sim.dayu.disruption_budget import DisruptionBudget
from feitian_sim.dayu.plan import parse_rack


def test_a_machine_that_returns_waits_for_the_batch():
    started: list[str] = []
    budget = DisruptionBudget(lambda _: 2)
    for machine in ("r0/m0", "r0/m1", "r0/m2", "r1/m0"):
        budget.take("pangu.chunkserver", machine, partial(started.append, machine))
    budget.take("nuwa.agent", "r1/m0", partial(started.append, "another role"))
    assert started == ["r0/m0", "r0/m1", "another role"]
    budget.end("pangu.chunkserver", "r0/m0")
    assert started[3:] == ["r0/m2"]
    budget.end("pangu.chunkserver", "r0/m1")
    budget.end("pangu.chunkserver", "r0/m2")
    assert started[4:] == ["r1/m0"]


@pytest.mark.slow
@given(st.lists(st.tuples(st.integers(0, 2), st.integers(0, 3)), unique=True), st.integers(1, 4), st.randoms())
def test_everybody_has_a_turn_and_the_limits_hold(places: list[tuple[int, int]], maximum: int, dice: object):
    down: list[str] = []
    had: list[str] = []
    budget = DisruptionBudget(lambda _: maximum)

    def start(machine: str) -> None:
        down.append(machine)
        had.append(machine)
        assert len(down) <= maximum
        assert len({parse_rack(machine) for machine in down}) == 1

    machines = [f"r{rack}/m{place}" for rack, place in places]
    for machine in machines:
        budget.take("role", machine, partial(start, machine))
    while down:
        machine = down.pop(dice.randrange(len(down)))  # type: ignore[attr-defined]
        budget.end("role", machine)
    assert sorted(had) == sorted(machines)
