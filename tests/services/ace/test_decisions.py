"""ACE's sentences in the summary."""

import numpy as np
import pytest

from feitian_sim.runtime.decisions import Action
from feitian_sim.services.ace.decisions import describe_decisions
from tests.support.report.incidents import tables


@pytest.mark.parametrize(
    ("counts", "actions"),
    [
        (
            [2, 8, 3],
            [Action("scales shop from 2 to 8 instances", 1, 1), Action("scales shop from 8 to 3 instances", 2, 2)],
        ),
        ([2, 4, 9, 5, 9, 6, 4, 3], [Action("scales shop from 2 to 3 instances in 7 steps, with a peak of 9", 1, 7)]),
    ],
)
def test_scaling_steps_are_listed_or_summarized(counts, actions):
    scaled = {
        "time_s": np.arange(1.0, len(counts)),
        "application": np.array(["shop"] * (len(counts) - 1)),
        "before": np.array(counts[:-1]),
        "after": np.array(counts[1:]),
    }
    assert list(describe_decisions(tables(ace_scaled=scaled))) == actions


def test_only_a_rollback_is_a_decision():
    ended = {
        "time_s": np.array([10.0, 50.0]),
        "application": np.array(["shop", "shop"]),
        "version": np.array(["2", "3"]),
        "outcome": np.array(["done", "rolled-back"]),
        "reason": np.array(["", "errors"]),
    }
    assert list(describe_decisions(tables(ace_release_ended=ended))) == [
        Action("rolls back version 3 of shop: errors", 50, 50)
    ]
