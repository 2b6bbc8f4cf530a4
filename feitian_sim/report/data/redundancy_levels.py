"""The chunks that miss replicas over time: the samples, and the exact instants of losses and of full redundancy."""

from __future__ import annotations

from typing import NamedTuple

import numpy as np

from feitian_sim.kernel.measures.metric import Tables
from feitian_sim.report.data.series import Floats


class RedundancyLevels(NamedTuple):
    """Step curves. Each value holds until the next time."""

    times_s: Floats
    #: By the number of missing replicas or pieces, from 1: the chunks or stripes at each time. None is always zero.
    chunks: dict[int, Floats]

    @property
    def total(self) -> Floats:
        """The chunks or stripes that miss anything."""
        return sum(self.chunks.values(), np.zeros(len(self.times_s)))


def trace_redundancy(run: Tables) -> RedundancyLevels:
    """Return the curves of a run; they have no points without Pangu."""
    restored_s = run.column("pangu.at_risk", "since_s")[run.column("pangu.at_risk", "groups") == 0]
    # A sample at the instant of a fault may precede it, so the changes go last.
    sources = {"pangu.redundancy": "time_s", "pangu.redundancy_changed": "since_s"}
    times_s = np.unique(np.concatenate([restored_s, *(run.column(kind, time) for kind, time in sources.items())]))
    max_missing = max(int(run.column(kind, "missing").max(initial=0)) for kind in sources)
    counts = np.zeros((max_missing + 1, len(times_s)))
    for kind, time in sources.items():
        if columns := run.columns(kind):
            points = np.searchsorted(times_s, columns[time])
            counts[:, points] = 0
            counts[columns["missing"], points] = columns["chunks"]
        if kind == "pangu.redundancy":
            # A sample may also precede the last repair of the same instant.
            counts[:, np.searchsorted(times_s, restored_s)] = 0
    return RedundancyLevels(times_s, {missing: row for missing, row in enumerate(counts) if missing and row.any()})
