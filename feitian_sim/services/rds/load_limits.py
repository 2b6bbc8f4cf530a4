"""Where the transactions of RDS spend their time, for the limit of a load."""

from __future__ import annotations

from functools import partial

from feitian_sim.kernel.remedy import Remedy
from feitian_sim.runtime.load_limits import MeteredRun, Relief, ServiceCost, Wait, lowering, raising

_GROUP_COMMIT = (Remedy("enable", "rds.databases.storage.group_commit"),)


def _measure_share(meter: str, run: MeteredRun) -> float:
    return run.divide_by_requests(run.read_meter(meter))


def _has_small_buffer(run: MeteredRun) -> bool:
    is_cold = any(database.storage.cold_start for database in run.scenario.rds.databases)
    return not is_cold and run.misses_cache("rds.cache_hits_ratio")


LOAD_LIMITS = (
    ServiceCost(
        "rds.statement", "the CPU for statements", lowering("rds.databases.transactions.statement_cpu"), "rds_vcpu"
    ),
    ServiceCost("rds.commit", "the CPU for commits", lowering("rds.databases.transactions.commit_cpu"), "rds_vcpu"),
    Wait(
        "one log flush for each commit",
        _GROUP_COMMIT,
        partial(_measure_share, "rds.flush_wait"),
    ),
    Wait(
        "row locks",
        raising(*(f"rds.databases.dataset.{size}" for size in ("warehouses", "count", "accounts"))),
        partial(_measure_share, "rds.lock_wait"),
    ),
    Wait(
        "the terminals' think time", (), partial(_measure_share, "rds.think"), "of the clients' time", is_contention=False
    ),
    Relief(("disk",), raising("rds.databases.storage.buffer"), _has_small_buffer),
    Relief(("disk",), _GROUP_COMMIT, lambda run: _measure_share("rds.flush_wait", run) >= 0.5),
)
