"""Metrics of the extra load of hedged and tied reads."""

import numpy as np

from feitian_sim.kernel.measures.metric import Measured, Metric, Tables, compute_ratio
from feitian_sim.pangu.facts.core import RacedRead


def _measure_extra_disk_reads(tables: Tables) -> Measured:
    raced_reads = tables.select_after_warmup(RacedRead.kind)
    if not raced_reads:
        return None
    _, first, race = np.unique(raced_reads["race"], return_index=True, return_inverse=True)
    reads = np.bincount(race, weights=raced_reads["disk_bytes"] > 0)
    useful = float(np.minimum(reads, raced_reads["needed"][first]).sum())
    return compute_ratio(float(reads.sum()) - useful, useful)


def _measure_per_first_request(tables: Tables, column: str) -> Measured:
    raced_reads = tables.select_after_warmup(RacedRead.kind)
    return (
        compute_ratio(float(raced_reads[column].sum()), float(np.sum(raced_reads["is_backup"] == 0)))
        if raced_reads
        else None
    )


_WHERE = "After the warm-up (pangu.raced_read); measured where pangu.client.hedge or pangu.client.tie is set."
METRICS: tuple[Metric, ...] = (
    Metric(
        "pangu.extra_disk_reads_ratio",
        "ratio",
        f"Disk reads beyond those that the clients' reads needed, over those that they needed. {_WHERE}",
        _measure_extra_disk_reads,
        label="extra disk reads",
        category="level",
        better="lower",
        headline=True,
    ),
    Metric(
        "pangu.extra_read_requests_ratio",
        "ratio",
        f"Hedged and tied requests that servers started or cancelled, over the first requests. {_WHERE}",
        lambda tables: _measure_per_first_request(tables, "is_backup"),
        label="extra read requests",
        category="level",
        better="lower",
    ),
    Metric(
        "pangu.cancelled_reads_ratio",
        "ratio",
        f"Read requests that were cancelled before they reached a disk, over the first requests. {_WHERE}",
        lambda tables: _measure_per_first_request(tables, "cancelled"),
        label="cancelled read requests",
        category="level",
    ),
)
