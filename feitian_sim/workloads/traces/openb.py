"""Readers of the pods of Alibaba's GPU cluster (cluster-trace-gpu-v2023, ``openb_pod_list_*.csv``).

Read as a job, a pod is one task instance, which holds its CPUs, memory and GPUs from scheduling until deletion. Read as a
VM request, a pod exists from its creation, even if it was never scheduled.
"""

from collections.abc import Iterator
from pathlib import Path

from feitian_sim.workloads.traces.account import BadRowError, TraceAccount
from feitian_sim.workloads.traces.instance import InstanceRequest
from feitian_sim.workloads.traces.job import TraceJob, TraceTask
from feitian_sim.workloads.traces.rows import parse_integer, parse_seconds, read_table_rows

_COLUMNS = (
    "name", "cpu_milli", "memory_mib", "num_gpu", "gpu_milli", "gpu_spec", "qos", "pod_phase", "creation_time",
    "deletion_time", "scheduled_time",
)  # fmt: skip
_MIB = 1 << 20


def read_openb(path: Path, account: TraceAccount) -> Iterator[TraceJob]:
    """Jobs in the order of the file."""
    for request, scheduled_ns in _read_pods(path, account):
        account.jobs_read += 1
        if scheduled_ns is None:
            account.drop("never scheduled", work=0)
            continue
        if request.lifetime_ns is None:
            account.drop("not deleted when the trace ends")
            continue
        task = TraceTask(
            "pod",
            1,
            duration_ns=max(0, request.arrive_ns + request.lifetime_ns - scheduled_ns),
            cpu_millicores=request.millicores,
            memory_bytes=request.memory_bytes,
            gpu_thousandths=request.gpu_thousandths,
            gpu_models=request.gpu_models,
        )
        yield TraceJob(request.arrive_ns, request.name, (task,))


def read_openb_requests(path: Path, account: TraceAccount) -> Iterator[InstanceRequest]:
    """Yield all pods as VM requests in file order, including pods that were never scheduled."""
    return (request for request, _ in _read_pods(path, account))


def _read_pods(path: Path, account: TraceAccount) -> Iterator[tuple[InstanceRequest, int | None]]:
    """Each pod, and when it was scheduled."""
    for line, cells in read_table_rows(path, account, _COLUMNS, texts=("name", "gpu_spec"), unread=("qos", "pod_phase")):
        row = dict(zip(_COLUMNS, cells, strict=True))
        try:
            cpu, memory, gpus, share = (parse_integer(row[name], name) for name in _COLUMNS[1:5])
            created_ns = parse_seconds(row["creation_time"], "creation_time")
            scheduled_ns, deleted_ns = (
                parse_seconds(row[name], name) if row[name] else None for name in ("scheduled_time", "deletion_time")
            )
        except BadRowError as error:
            account.record_bad_row(path, line, str(error))
            continue
        account.rows += 1
        request = InstanceRequest(
            created_ns,
            None if deleted_ns is None else deleted_ns - created_ns,
            row["name"],
            cpu,
            memory * _MIB,
            gpu_thousandths=gpus * share,
            gpu_models=tuple(row["gpu_spec"].split("|")) if row["gpu_spec"] else (),
        )
        yield request, scheduled_ns
