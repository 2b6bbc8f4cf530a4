"""Where the statements of ODPS spend their time, for the limit of a load."""

from __future__ import annotations

from feitian_sim.runtime.load_limits import ServiceCost, Wait, lowering, raising

LOAD_LIMITS = (
    Wait(
        "the quota of queries",
        raising("odps.projects.queries"),
        lambda run: run.divide_by_requests(run.sum_durations_s("odps.quota_wait_s")),
    ),
    Wait(
        "compilation",
        lowering("odps.compile"),
        lambda run: run.divide_by_requests(run.read_meter("odps.compile")),
        is_contention=False,
    ),
    ServiceCost("odps.compile", "compilation", lowering("odps.compile"), "cpu"),
)
