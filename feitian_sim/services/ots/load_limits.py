"""Where the requests to OTS spend their time, for the limit of a load."""

from __future__ import annotations

from feitian_sim.runtime.load_limits import RelatedKeys, ServiceCost, Wait
from feitian_sim.runtime.measured_run import MeasuredRun


def _has_small_cache(run: MeasuredRun) -> bool:
    return not run.scenario.ots.storage.cold_start and run.misses_cache("ots.cache_hits_ratio")


LOAD_LIMITS = (
    ServiceCost("ots.read", "OTS's CPU for reads", ("ots.cost.read",), "ots_worker"),
    ServiceCost("ots.write", "OTS's CPU for writes", ("ots.cost.write",), "ots_worker"),
    ServiceCost("ots.scan", "OTS's CPU for scans", ("ots.cost.scan",), "ots_worker"),
    Wait(
        "write stalls",
        ("ots.storage.memtable", "ots.storage.merge_rate"),
        lambda run: run.divide_by_requests(run.read_meter("ots.stall")),
    ),
    RelatedKeys(("disk",), ("ots.storage.cache",), _has_small_cache),
)
