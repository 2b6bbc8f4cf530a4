"""Metrics shared by all loads. Metrics specific to one kind of load are declared in its ``LoadKind``."""

from __future__ import annotations

from feitian_sim.kernel.metric import Metric, count

METRICS: tuple[Metric, ...] = (
    Metric(
        "workloads.dropped_count",
        "",
        "Number of workloads.dropped facts: arrivals of open loads that were not started.",
        count("workloads.dropped"),
        label="arrivals dropped by loads",
        category="failure",
        better="lower",
        headline=True,
    ),
)
