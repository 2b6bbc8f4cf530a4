"""Builds the requests of a load for tests."""

from collections.abc import Sequence

import numpy as np

from feitian_sim.kernel.measures.incident import Segment
from feitian_sim.kernel.measures.metric import Tables
from feitian_sim.runtime.load_requests import LoadRequests
from feitian_sim.runtime.segment_stats import WindowStats, measure


def requests_at(start_s: Sequence[float], end_s: Sequence[float], failed: Sequence[bool], run_s: float) -> LoadRequests:
    """Requests of the load ``web``; one that never ends has an infinite end."""
    tables, names = Tables(lambda _: {}, duration_s=run_s), np.full(len(start_s), "web")
    ends_s = np.minimum(end_s, run_s)
    labels = {"load": names, "op": names}
    return LoadRequests(tables, {}, labels, np.array(start_s), ends_s, np.array(failed), np.isinf(end_s))


def measure_whole_run(requests: LoadRequests) -> WindowStats | None:
    """Return the statistics of a load in a run of one segment."""
    return measure(requests, [Segment(start_s=0.0, end_s=requests.tables.duration_s)], [[0]])[0]
