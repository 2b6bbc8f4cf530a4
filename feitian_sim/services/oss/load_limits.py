"""Where the requests to OSS spend their time, for the limit of a load."""

from __future__ import annotations

from feitian_sim.runtime.load_limits import MeteredRun, Relief, ServiceCost, lowering, raising


def _has_waiting_parts(run: MeteredRun) -> bool:
    """Whether most of the response time is that of objects with more parts than may be in flight."""
    operations = run.tables.settled("oss.operation")
    if not operations:
        return False
    client = run.scenario.oss.client
    times_s = operations["time_s"] - operations["start_s"]
    return bool(times_s[operations["size_bytes"] > client.parallel * client.part].sum() > times_s.sum() / 2)


LOAD_LIMITS = (
    ServiceCost("oss.request", "OSS's CPU for requests", lowering("oss.request_cpu"), "cpu"),
    ServiceCost("oss.digest", "OSS's checksums", raising("oss.digest_rate"), "cpu"),
    Relief(
        ("cpu", "disk", "nic", "latency.zone"), raising("oss.client.parallel"), _has_waiting_parts, needs_reserve=True
    ),
)
