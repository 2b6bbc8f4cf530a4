"""The chunks that miss replicas over time.

The explicit model records every change. The batched model records losses and full redundancy, with samples in between.
"""

from typing import NamedTuple

import numpy as np

from feitian_sim.kernel.measures.metric import Tables
from feitian_sim.report.data.series import Floats, locate_windows

#: A thinned curve has this many windows of equal width, divided further by as many of equal numbers of changes.
_WINDOWS = 250
THINNED = "some of the changes: the first, the last and the peaks of each short window"


class RedundancyLevels(NamedTuple):
    """Step curves. Each value holds until the next time."""

    times_s: Floats
    #: By the number of missing replicas or pieces, from 1: the chunks or stripes at each time. None is always zero.
    chunks: dict[int, Floats]

    @property
    def total(self) -> Floats:
        """The chunks or stripes that miss anything."""
        return sum(self.chunks.values(), np.zeros(len(self.times_s)))

    def thin(self) -> RedundancyLevels:
        """Return fewer of the same points if there are many: the first, the last and the peaks of each short window."""
        if len(self.times_s) <= 8 * _WINDOWS:
            return self
        shares = np.linspace(0, 1, _WINDOWS + 1)
        edges_s = np.union1d(np.quantile(self.times_s, shares), shares * self.times_s[-1])
        windows = locate_windows(self.times_s, edges_s)
        lasts = np.flatnonzero(np.diff(windows, append=len(edges_s)))
        firsts = np.append(0, lasts[:-1] + 1)
        peaks = [np.lexsort((chunks, windows))[lasts] for chunks in (self.total, *self.chunks.values())]
        kept = np.unique(np.concatenate([firsts, lasts, *peaks]))
        return RedundancyLevels(self.times_s[kept], {missing: chunks[kept] for missing, chunks in self.chunks.items()})


def trace_redundancy(run: Tables) -> RedundancyLevels:
    """Return the curves of a run; they have no points without Pangu."""
    restored_s = run.read_column("pangu.at_risk", "since_s")[run.read_column("pangu.at_risk", "groups") == 0]
    # A sample at the instant of a fault may precede it, so the changes go last.
    sources = {"pangu.redundancy": "time_s", "pangu.redundancy_changed": "since_s"}
    times_s = np.unique(np.concatenate([restored_s, *(run.read_column(kind, time) for kind, time in sources.items())]))
    max_missing = max(int(run.read_column(kind, "missing").max(initial=0)) for kind in sources)
    counts = np.zeros((max_missing + 1, len(times_s)))
    for kind, time in sources.items():
        if columns := run.columns(kind):
            points = np.searchsorted(times_s, columns[time])
            # Each record starts with the level 0. Of several at one instant, the last one holds.
            records = np.cumsum(columns["missing"] == 0)
            last_records = np.zeros(len(times_s), dtype=np.int64)
            np.maximum.at(last_records, points, records)
            is_last = records == last_records[points]
            counts[:, points] = 0
            counts[columns["missing"][is_last], points[is_last]] = columns["chunks"][is_last]
        if kind == "pangu.redundancy":
            # A sample may also precede the last repair of the same instant.
            counts[:, np.searchsorted(times_s, restored_s)] = 0
    is_kept = np.ones(len(times_s), dtype=np.bool_)
    is_kept[1:-1] = np.diff(counts[1:, :-1]).any(axis=0)
    return RedundancyLevels(
        times_s[is_kept], {missing: row[is_kept] for missing, row in enumerate(counts) if missing and row.any()}
    )
