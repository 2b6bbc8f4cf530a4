"""Reader of the inference services of Alibaba's cluster-trace-gpu-v2025: instances with anti-affinity.

Instances that existed when the trace started arrive at its time 0. NIC and disk requests are ignored.
"""

from collections.abc import Iterator
from pathlib import Path

from feitian_sim.kernel import GIB
from feitian_sim.workloads.traces.account import BadRowError, TraceAccount
from feitian_sim.workloads.traces.instance import InstanceRequest
from feitian_sim.workloads.traces.rows import parse_integer, parse_number, parse_seconds, read_table_rows

_COLUMNS = (
    "instance_sn", "role", "app_name", "cpu_request", "cpu_limit", "gpu_request", "gpu_limit", "rdma_request",
    "rdma_limit", "memory_request", "memory_limit", "disk_request", "disk_limit", "max_instance_per_node",
    "creation_time", "scheduled_time", "deletion_time",
)  # fmt: skip
_READ = (
    "instance_sn", "app_name", "cpu_request", "gpu_request", "memory_request", "max_instance_per_node", "creation_time",
    "deletion_time",
)  # fmt: skip


def read_dlrm(path: Path, account: TraceAccount) -> Iterator[InstanceRequest]:
    """Yield a request for each inference service instance, in file order."""
    unread = tuple(name for name in _COLUMNS if name not in _READ)
    for line, cells in read_table_rows(path, account, _COLUMNS, texts=_COLUMNS[:3], unread=unread):
        row = dict(zip(_COLUMNS, cells, strict=True))
        try:
            created_ns = parse_seconds(row["creation_time"], "creation_time") if row["creation_time"] else 0
            deleted_ns = parse_seconds(row["deletion_time"], "deletion_time") if row["deletion_time"] else None
            request = InstanceRequest(
                created_ns,
                None if deleted_ns is None else deleted_ns - created_ns,
                row["instance_sn"],
                1000 * parse_integer(row["cpu_request"], "cpu_request", 1),
                round(parse_number(row["memory_request"], "memory_request") * GIB),
                gpu_thousandths=1000 * parse_integer(row["gpu_request"], "gpu_request", 0),
                group=row["app_name"],
                at_most_per_host=max(0, parse_integer(row["max_instance_per_node"], "max_instance_per_node", -1)),
            )
        except BadRowError as error:
            account.record_bad_row(path, line, str(error))
            continue
        account.rows += 1
        if deleted_ns is not None and deleted_ns < created_ns:
            account.drop("deleted before it was created")
        else:
            yield request
