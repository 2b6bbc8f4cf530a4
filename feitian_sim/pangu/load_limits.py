"""What limits the requests to Pangu, for the utilisation of a run."""

from feitian_sim.hardware.facts import Busiest
from feitian_sim.hardware.location import CLIENT_RACK
from feitian_sim.runtime.load_limits import RelatedKeys, takes_disk_time
from feitian_sim.runtime.measured_run import MeasuredRun

#: What sets the time of the commits to a log on a hard disk.
COMMIT_KEYS = ("cluster.machine.disk.seek", "pangu.commit_seeks")


def _busiest_proxy_writes_blocks(run: MeasuredRun) -> bool:
    if not (run.values.get("pangu.block_write_latency_s.count") and run.scenario.pangu.block_file.write_cpu):
        return False
    busiest = run.tables.lookup(Busiest.kind, "resource_type", "resource").get("proxy", "")
    return not busiest.startswith(f"{CLIENT_RACK}/")


LOAD_LIMITS = (
    RelatedKeys(("disk",), COMMIT_KEYS, lambda run: takes_disk_time("disk.commit", run)),
    RelatedKeys(("disk",), ("pangu.page_cache",), lambda run: run.misses_cache("pangu.cache_hits_ratio")),
    RelatedKeys(("proxy",), ("pangu.block_file.write_cpu",), _busiest_proxy_writes_blocks),
)
