"""Monitoring metrics: what the Inspector of a machine can read of the machine, its disks and its processes.

A *subject* is what a metric measures: a machine (``r3/m12``), a disk (``r3/m12/d0``), or a process
(``pangu.chunkserver@r3/m12``). Besides the metrics of this table, a process may export its own gauges under any other
name (``pangu.chunks_at_risk_count``); their subject is the process.
"""

from collections.abc import Collection, Mapping
from dataclasses import dataclass
from typing import Literal

#: The sort of subject that a metric measures.
Of = Literal["machine", "disk", "process"]


@dataclass(frozen=True, slots=True)
class MonitoredMetric:
    """Metric of a machine, a disk or a process; ``definition`` says how it is measured."""

    name: str
    unit: str
    definition: str

    @property
    def of(self) -> Of:
        """What the metric measures, from its name's prefix: ``machine``, ``disk``, or otherwise ``process``."""
        part = self.name.partition(".")[0]
        return part if part in ("machine", "disk") else "process"  # type: ignore[return-value]


_ALL = (
    MonitoredMetric(
        "machine.cpu_busy_ratio", "", "Share of the cores' time that was spent computing since the last sample."
    ),
    MonitoredMetric(
        "machine.cpu_wait_s", "s", "Mean time that the jobs which started since the last sample had waited for a core."
    ),
    MonitoredMetric(
        "machine.slowdown_ratio", "", "Time that a fixed computation takes the agent, over that on a healthy machine."
    ),
    MonitoredMetric("machine.memory_used_ratio", "", "Memory held by all processes over the memory of the machine."),
    MonitoredMetric(
        "machine.sent_bytes_per_s", "B/s", "Bytes that left through the NIC since the last sample, per second."
    ),
    MonitoredMetric("machine.received_bytes_per_s", "B/s", "Bytes that arrived through the NIC since the last sample."),
    MonitoredMetric("machine.resent_ratio", "", "Share of the messages since the last sample that had to be sent again."),
    MonitoredMetric(
        "machine.clock_offset_s", "s", "The machine's clock less that of the subscriber when the sample arrives."
    ),
    MonitoredMetric("disk.busy_ratio", "", "Share of the time since the last sample in which the disk worked."),
    MonitoredMetric(
        "disk.latency_s",
        "s",
        "Mean time of the small reads, writes and syncs that ended since the last sample, waiting included. A write "
        "that the disk's cache takes at once is none of them.",
    ),
    MonitoredMetric(
        "disk.waiting_s", "s", "Time for which the oldest small read, write or sync that has not ended has waited."
    ),
    MonitoredMetric(
        "disk.bytes_per_s", "B/s", "Bytes of bulk transfers to and from the disk since the last sample, per second."
    ),
    MonitoredMetric("disk.used_ratio", "", "Share of the capacity that cannot be allocated any more."),
    MonitoredMetric(
        "disk.errors_count", "", "Reads, writes and syncs that failed since the last sample; 1 when the disk has failed."
    ),
    MonitoredMetric("process.up", "", "1 while the process runs, 0 while it does not."),
    MonitoredMetric(
        "process.responding", "", "1 while the process answers the liveness probe of its agent, 0 while not."
    ),
    MonitoredMetric("process.restarts_count", "", "Times that the process was started since the last sample."),
    MonitoredMetric("process.cpu_cores", "cores", "CPU time of the process since the last sample, per second."),
    MonitoredMetric(
        "process.memory_bytes", "B", "Memory that the process holds, with that of the processes that run under it."
    ),
    MonitoredMetric(
        "process.answer_s",
        "s",
        "Mean time from the arrival of a request to its answer, with the data that it brings, since the last sample. "
        "Requests that wait until something happens are left out.",
    ),
    MonitoredMetric(
        "process.failed_answers_ratio",
        "",
        "Share of the requests since the last sample that the process answered with an error, of those that it answered.",
    ),
    MonitoredMetric(
        "process.disk_bytes_per_s", "B/s", "Bytes that the process read from and wrote to disks, per second."
    ),
    MonitoredMetric(
        "process.sent_bytes_per_s",
        "B/s",
        "Bytes of the messages and bulk transfers that the process sent since the last sample.",
    ),
    MonitoredMetric(
        "process.failed_calls_ratio", "", "Share of the calls by the process that failed, of those that ended."
    ),
)

#: All metrics by name.
METRICS: Mapping[str, MonitoredMetric] = frozendict({metric.name: metric for metric in _ALL})
#: Metrics of single requests, messages and processes' memory.
_UNBATCHED = (
    "disk.waiting_s",
    "disk.errors_count",
    "machine.cpu_wait_s",
    "machine.resent_ratio",
    "machine.memory_used_ratio",
    "process.answer_s",
    "process.failed_answers_ratio",
    "process.failed_calls_ratio",
    "process.memory_bytes",
    "process.disk_bytes_per_s",
    "process.sent_bytes_per_s",
)


def list_unbatched(load_kinds: Collection[str]) -> tuple[str, ...]:
    """Return the metrics that the batched models do not measure. Only reads and writes pass the queues of their disks."""
    return _UNBATCHED if "read" in load_kinds or "write" in load_kinds else ("disk.latency_s", *_UNBATCHED)


def get_subject_type(metric: str) -> Of:
    """Return whether a metric measures machines, disks or processes. Unlisted names are process gauges."""
    return METRICS[metric].of if metric in METRICS else "process"
