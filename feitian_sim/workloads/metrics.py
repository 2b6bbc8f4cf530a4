"""Metrics shared by all loads. Metrics specific to one kind of load are declared in its ``LoadKind``."""

from __future__ import annotations

from feitian_sim.kernel.metric import Metric

METRICS: tuple[Metric, ...] = (
    Metric(
        "workloads.dropped_count",
        "",
        "Arrivals of open loads that were not started: workloads.dropped and workloads.dropped_batch.",
        lambda tables: tables.count("workloads.dropped") + float(tables.total("workloads.dropped_batch", "count")),
        label="arrivals dropped by loads",
        category="failure",
        better="lower",
        headline=True,
    ),
)
