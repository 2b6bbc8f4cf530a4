"""What limits the transactions of RDS, for the utilisation of a run."""

from functools import partial

from feitian_sim.runtime.load_limits import RelatedKeys, Wait
from feitian_sim.runtime.measured_run import MeasuredRun

_GROUP_COMMIT = ("rds.databases.storage.group_commit",)


def _measure_share(meter: str, run: MeasuredRun) -> float:
    return run.divide_by_requests(run.read_meter(meter))


def _has_small_buffer(run: MeasuredRun) -> bool:
    is_cold = any(database.storage.cold_start for database in run.scenario.rds.databases)
    return not is_cold and run.misses_cache("rds.cache_hits_ratio")


LOAD_LIMITS = (
    Wait(
        "RDS log flushes without group commit",
        _GROUP_COMMIT,
        partial(_measure_share, "rds.flush_wait"),
    ),
    Wait(
        "RDS row locks",
        tuple(f"rds.databases.dataset.{size}" for size in ("warehouses", "count", "accounts")),
        partial(_measure_share, "rds.lock_wait"),
    ),
    RelatedKeys(("disk",), ("rds.databases.storage.buffer",), _has_small_buffer),
    RelatedKeys(("disk",), _GROUP_COMMIT, lambda run: _measure_share("rds.flush_wait", run) >= 0.5),
)
