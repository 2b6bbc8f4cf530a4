"""What limits the statements of ODPS, for the utilisation of a run."""

from __future__ import annotations

from feitian_sim.runtime.load_limits import Wait

LOAD_LIMITS = (
    Wait(
        "ODPS query quota",
        ("odps.projects.queries",),
        lambda run: run.divide_by_requests(run.sum_durations_s("odps.quota_wait_s")),
    ),
)
