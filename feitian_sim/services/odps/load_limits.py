"""Where the statements of ODPS spend their time, for the limit of a load."""

from __future__ import annotations

from functools import partial

from feitian_sim.kernel import SECOND
from feitian_sim.runtime.load_limits import RelatedKeys, ServiceCost, Wait
from feitian_sim.runtime.measured_run import MeasuredRun


def _dominates(key: str, run: MeasuredRun) -> bool:
    """Whether ``key`` sets most of the instances' computation. The operators have no meters, and count as one."""
    queries = run.tables.columns("odps.query_started")
    if not queries or run.tables.count("fuxi.job_started") >= 2 * len(queries["query"]):
        return False
    costs = run.scenario.odps.costs
    start_s = run.tables.total("fuxi.task_phases", "instances") * costs.start / SECOND
    scan_s = run.tables.total("odps.query_started", "input_bytes") * costs.scan / SECOND
    rest_s = run.tables.total("fuxi.task_phases", "work_s") - start_s - scan_s
    times_s = {"odps.costs.start": start_s, "odps.costs.scan": scan_s, "odps.costs": rest_s}
    return key == max(times_s, key=times_s.__getitem__)


LOAD_LIMITS = (
    Wait(
        "the quota of queries",
        ("odps.projects.queries",),
        lambda run: run.divide_by_requests(run.sum_durations_s("odps.quota_wait_s")),
    ),
    Wait(
        "compilation",
        ("odps.compile",),
        lambda run: run.divide_by_requests(run.read_meter("odps.compile")),
        is_contention=False,
    ),
    ServiceCost("odps.compile", "compilation", ("odps.compile",), "cpu"),
    *(
        RelatedKeys(("fuxi.compute",), (key,), partial(_dominates, key))
        for key in ("odps.costs.start", "odps.costs.scan", "odps.costs")
    ),
)
