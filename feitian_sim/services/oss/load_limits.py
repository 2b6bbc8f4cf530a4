"""Where the requests to OSS spend their time, for the limit of a load."""

from __future__ import annotations

from feitian_sim.runtime.load_limits import ServiceCost, lowering, raising

LOAD_LIMITS = (
    ServiceCost("oss.request", "OSS's CPU for requests", lowering("oss.request_cpu"), "cpu"),
    ServiceCost("oss.digest", "OSS's checksums", raising("oss.digest_rate"), "cpu"),
)
