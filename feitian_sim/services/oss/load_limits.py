"""What limits the requests to OSS, for the utilisation of a run."""

from feitian_sim.runtime.load_limits import RelatedKeys
from feitian_sim.runtime.measured_run import MeasuredRun


def _has_waiting_parts(run: MeasuredRun) -> bool:
    """Whether most of the response time is that of objects with more parts than may be in flight."""
    operations = run.tables.select_after_warmup("oss.operation")
    if not operations:
        return False
    client = run.scenario.oss.client
    times_s = operations["time_s"] - operations["start_s"]
    return bool(times_s[operations["size_bytes"] > client.parallel * client.part].sum() > times_s.sum() / 2)


LOAD_LIMITS = (RelatedKeys(("cpu", "disk", "nic"), ("oss.client.parallel",), _has_waiting_parts),)
