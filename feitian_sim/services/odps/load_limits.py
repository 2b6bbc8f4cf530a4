"""Declares the waits of ODPS statements that a run's report lists among its possible bottlenecks.

This module only reports, and enforces no limit. The wait for a project's query quota is measured after the run, as a
share of the response time of all workloads.
"""

from feitian_sim.runtime.load_limits import Wait

LOAD_LIMITS = (
    Wait(
        label="ODPS query quota",
        keys=("odps.projects.queries",),
        measure=lambda run: run.divide_by_requests(run.sum_durations_s("odps.quota_wait_s")),
    ),
)
