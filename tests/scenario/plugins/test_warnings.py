"""Mistakes in a policy that raise no exception of their own."""

from pathlib import Path

import pytest

from feitian_sim.kernel import ScenarioError
from feitian_sim.scenario import Loaded, load_text

SCENARIO = """
name: own
duration: 1m
cluster: {racks: 3, machines_per_rack: 1}
fuxi: {model: batched, schedule: {fairness: "own.py:Own"}}
"""
HEADER = """
import random
from random import uniform
import numpy as np
from feitian_sim.fuxi.scheduler.fairness.drf import DrfFairness
class Own(DrfFairness):
    """


def load_policy(folder: Path, method: str) -> Loaded:
    (folder / "own.py").write_text(HEADER + method)
    return load_text(SCENARIO, folder)


@pytest.mark.parametrize("draw", ["random.random()", "uniform(0, 1)", "np.random.rand()", "random.Random(1).random()"])
def test_only_a_global_generator_gets_a_warning(tmp_path, draw):
    warnings = load_policy(tmp_path, f"def key(self, party): return {draw}").warnings
    assert ("global generator" in str(warnings)) == ("Random(1)" not in draw)


def test_a_misspelt_override_gets_a_warning(tmp_path):
    assert "did you mean key?" in str(load_policy(tmp_path, "def keys(self, party): return 0").warnings)


def test_nan_is_rejected_since_it_cannot_be_ordered(tmp_path):
    policy = load_policy(tmp_path, "def key(self, party): return np.nan").create_policy("fuxi.schedule.fairness")
    with pytest.raises(ScenarioError, match=r"own\.py:7"):
        policy.key(None)
