"""Where the requests to OSS spend their time, for the limit of a load."""

from __future__ import annotations

from feitian_sim.runtime.load_limits import RelatedKeys, ServiceCost
from feitian_sim.runtime.measured_run import MeasuredRun


def _has_waiting_parts(run: MeasuredRun) -> bool:
    """Whether most of the response time is that of objects with more parts than may be in flight."""
    operations = run.tables.settled("oss.operation")
    if not operations:
        return False
    client = run.scenario.oss.client
    times_s = operations["time_s"] - operations["start_s"]
    return bool(times_s[operations["size_bytes"] > client.parallel * client.part].sum() > times_s.sum() / 2)


LOAD_LIMITS = (
    ServiceCost("oss.request", "OSS's CPU for requests", ("oss.request_cpu",), "cpu"),
    ServiceCost("oss.digest", "OSS's checksums", ("oss.digest_rate",), "cpu"),
    RelatedKeys(("cpu", "disk", "nic", "latency.zone"), ("oss.client.parallel",), _has_waiting_parts),
)
