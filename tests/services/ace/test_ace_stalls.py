"""The report of applications without a healthy instance, from small tables."""

import numpy as np

from feitian_sim.kernel.measures.metric import Tables
from feitian_sim.services.ace.stalls import find_stalls


def test_an_application_that_is_in_no_sample_has_not_stalled() -> None:
    tables = {
        "ace.instance_requested": {"time_s": np.array([99.0]), "application": np.array(["late"])},
        "ace.sampled": {"time_s": np.array([90.0]), "application": np.array(["early"]), "healthy": np.array([1])},
    }
    assert not list(find_stalls(Tables(lambda kind: tables.get(kind, {}), duration_s=100.0, warmup_s=0.0)))
