"""Where the requests to Pangu spend their time, for the limit of a load."""

from __future__ import annotations

from feitian_sim.hardware.facts import Busiest
from feitian_sim.hardware.location import CLIENT_RACK
from feitian_sim.kernel import SECOND
from feitian_sim.runtime.load_limits import RelatedKeys, ServiceCost, list_log_costs
from feitian_sim.runtime.measured_run import MeasuredRun

#: What sets the time of the commits to a log on a hard disk.
COMMIT_KEYS = ("cluster.machine.disk.seek", "pangu.commit_seeks")


def _measure_reads_s(run: MeasuredRun) -> float:
    reads = run.values.get("pangu.read_latency_s.count", 0.0) + run.values.get("pangu.block_read_latency_s.count", 0.0)
    return float(reads * run.scenario.pangu.request.read_cost / SECOND)


def _measure_writes_s(run: MeasuredRun) -> float:
    writes = run.values.get("pangu.write_latency_s.count", 0.0) + run.values.get("pangu.append_latency_s.count", 0.0)
    return float(writes * run.scenario.pangu.request.write_cost / SECOND)


def _busiest_proxy_writes_blocks(run: MeasuredRun) -> bool:
    if not (run.values.get("pangu.block_write_latency_s.count") and run.scenario.pangu.block_file.write_cpu):
        return False
    busiest = run.tables.lookup(Busiest.kind, "resource_type", "resource").get("proxy", "")
    return not busiest.startswith(f"{CLIENT_RACK}/")


LOAD_LIMITS = (
    ServiceCost("pangu.read", "the overhead of a read", ("pangu.request.read_cost",), measure=_measure_reads_s),
    ServiceCost("pangu.write", "the overhead of a write", ("pangu.request.write_cost",), measure=_measure_writes_s),
    ServiceCost("disk.commit", "seeks to the log", COMMIT_KEYS, "disk"),
    *list_log_costs("pangu", "the masters' CPU", members_key="masters"),
    RelatedKeys(("disk",), ("pangu.page_cache",), lambda run: run.misses_cache("pangu.cache_hits_ratio")),
    RelatedKeys(("proxy",), ("pangu.block_file.write_cpu",), _busiest_proxy_writes_blocks),
)
