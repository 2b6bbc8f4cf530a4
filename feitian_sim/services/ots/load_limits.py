"""What limits the requests to OTS, for the utilisation of a run."""

from feitian_sim.runtime.load_limits import RelatedKeys, Wait
from feitian_sim.runtime.measured_run import MeasuredRun


def _has_small_cache(run: MeasuredRun) -> bool:
    return not run.scenario.ots.storage.cold_start and run.misses_cache("ots.cache_hits_ratio")


LOAD_LIMITS = (
    Wait(
        "OTS write stalls",
        ("ots.storage.memtable", "ots.storage.merge_rate"),
        lambda run: run.divide_by_requests(run.read_meter("ots.stall")),
    ),
    RelatedKeys(("disk",), ("ots.storage.cache",), _has_small_cache),
)
