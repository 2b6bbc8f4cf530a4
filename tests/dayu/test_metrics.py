"""Metrics of Dayu, from made-up facts."""

import numpy as np

from feitian_sim.dayu.metrics import METRICS
from feitian_sim.kernel.measures.metric import Tables, measure


def test_a_machine_that_has_not_returned_is_still_away() -> None:
    """One returns and leaves again; another returns for good. The time counts from the start of the wait."""
    facts = {
        "dayu.node_offline": {
            "time_s": np.array([10.0, 12.0, 50.0]), "machine": np.array(["m0", "m1", "m0"], object),
            "since_s": np.array([9.0, 11.0, 49.0]),
        },
        "dayu.node_back": {
            "time_s": np.array([20.0, 30.0]), "machine": np.array(["m0", "m1"], object),
            "offline_s": np.array([11.0, 19.0]),
        },
    }  # fmt: skip
    found = measure(METRICS, Tables(lambda kind: facts.get(kind, {}), duration_s=100))
    assert (found["dayu.node_offline_s.count"], found["dayu.node_offline_s.open"], found["dayu.node_offline_s.max"]) == (
        2,
        1,
        51,
    )
