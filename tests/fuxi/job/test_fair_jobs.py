"""Fairness between jobs of which one has everything already: workers are given back between two instances."""

from pathlib import Path
from typing import Any

import pytest

import feitian_sim

CASE = Path(__file__).with_name("drf-from-empty.yaml")


def _at_a_time(run: Any) -> dict[str, int]:
    """Instances that ended in the last 10 s before 55 s, which is how long each takes."""
    ended = run.table("fuxi.instance_ended")
    assert ended.ok.all(), "an instance was lost"
    last = ended[(ended.time_s > 45) & (ended.time_s <= 55)]
    return {job.split(".")[0]: count for job, count in last.groupby("job").size().items()}


@pytest.mark.slow
@pytest.mark.parametrize(
    ("options", "instances"),
    [
        # Both masters take half a core on the same machine: the allocation of a single large machine.
        ({}, {"a": 31, "b": 20}),
        ({"fuxi.schedule.machine_choice": "pack"}, {"a": 31, "b": 20}),
        # One on each machine: the other halves of these two cores are too small for an instance.
        ({"fuxi.schedule.machine_choice": "round-robin"}, {"a": 30, "b": 20}),
        # Fairness only among those that wait: nothing ends, so the first job keeps what it has.
        ({"fuxi.schedule.reclaims": False}, {"a": 45, "b": 2}),
    ],
)
def test_dominant_shares_are_equal_from_an_empty_cell(options: Any, instances: Any, tmp_path: Path) -> None:
    run = feitian_sim.run(CASE, overrides=options, output=tmp_path)
    assert _at_a_time(run) == instances
