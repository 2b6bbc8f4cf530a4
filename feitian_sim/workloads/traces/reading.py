"""Reads jobs or VM requests from a trace, applying the time window and sampling in one pass."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from hashlib import blake2b
from pathlib import Path
from types import MappingProxyType
from typing import Literal, TypeVar

from feitian_sim.kernel import ScenarioError
from feitian_sim.kernel.units import format_duration
from feitian_sim.workloads.traces.account import TraceAccount
from feitian_sim.workloads.traces.alibaba import read_2017, read_2018, read_hour
from feitian_sim.workloads.traces.azure_vm import read_azure_vm
from feitian_sim.workloads.traces.dlrm import read_dlrm
from feitian_sim.workloads.traces.instance import InstanceRequest
from feitian_sim.workloads.traces.job import TraceJob
from feitian_sim.workloads.traces.openb import read_openb, read_openb_requests
from feitian_sim.workloads.traces.opendc import read_opendc
from feitian_sim.workloads.traces.swf import read_swf
from feitian_sim.workloads.traces.swim import read_swim
from feitian_sim.workloads.traces.tpch import read_tpch
from feitian_sim.workloads.traces.wfformat import read_wfformat

Reader = Callable[[Path, TraceAccount], Iterator[TraceJob]]
Row = TypeVar("Row", TraceJob, InstanceRequest)


@dataclass(frozen=True, slots=True)
class TraceFormat:
    """A trace format: its reader, what its durations refer to, and a description."""

    read: Reader
    duration_of: Literal["task", "instance", "bytes"]
    what_it_is: str


FORMATS: Mapping[str, TraceFormat] = MappingProxyType(
    {
        "alibaba-2018": TraceFormat(
            read_2018, "task", "batch_task.csv of cluster-trace-v2018, published at github.com/alibaba/clusterdata"
        ),
        "alibaba-hour": TraceFormat(
            read_hour, "task", "jobs of cluster-trace-v2018 with arrivals, published at github.com/hsnlab/SLAMBUC"
        ),
        "alibaba-2017": TraceFormat(
            read_2017, "task", "batch_task.csv of cluster-trace-v2017, published at github.com/alibaba/clusterdata"
        ),
        "alibaba-gpu": TraceFormat(
            read_openb,
            "instance",
            "openb_pod_list_default.csv of cluster-trace-gpu-v2023, published at github.com/alibaba/clusterdata",
        ),
        "wfformat": TraceFormat(
            read_wfformat, "instance", "workflows in WfFormat, published at github.com/wfcommons/WfInstances"
        ),
        "swim": TraceFormat(
            read_swim, "bytes", "MapReduce jobs of Facebook, published at github.com/SWIMProjectUCB/SWIM"
        ),
        "tpch": TraceFormat(read_tpch, "instance", "TPC-H stage graphs, published at github.com/hongzimao/decima-sim"),
        "swf": TraceFormat(
            read_swf, "instance", "a log in Standard Workload Format, published by the Parallel Workloads Archive"
        ),
    }
)


@dataclass(frozen=True, slots=True)
class InstanceFormat:
    """A trace format for VM, container or pod requests: its reader and a description."""

    read: Callable[[Path, TraceAccount], Iterator[InstanceRequest]]
    what_it_is: str


INSTANCE_FORMATS: Mapping[str, InstanceFormat] = MappingProxyType(
    {
        "azure-vm": InstanceFormat(
            read_azure_vm,
            "virtual machines of the Azure public dataset V1 with arrivals and binned lifetimes, published at "
            "github.com/huaweicloud/trace_generation_rnn",
        ),
        "alibaba-gpu": InstanceFormat(
            read_openb_requests,
            "openb_pod_list_default.csv of cluster-trace-gpu-v2023, published at github.com/alibaba/clusterdata",
        ),
        "alibaba-dlrm": InstanceFormat(
            read_dlrm,
            "disaggregated_DLRM_trace.csv of cluster-trace-gpu-v2025, published at github.com/alibaba/clusterdata",
        ),
        "opendc": InstanceFormat(
            read_opendc,
            "tasks.parquet of a workload trace, with fragments.parquet beside it, published at "
            "github.com/atlarge-research/opendc-traces",
        ),
    }
)


@dataclass(frozen=True, slots=True)
class Selection:
    """Which jobs of a trace are used.

    ``start_ns`` and ``length_ns`` give a window in trace time; by default it starts with the first kept job. ``sample``
    is the share of jobs kept. They are chosen by name hash, so a larger sample contains every smaller one.
    """

    start_ns: int | None = None
    length_ns: int | None = None
    sample: float = 1.0
    limit: int | None = None


@dataclass(frozen=True, slots=True)
class TraceReading:
    """The selected jobs in arrival order, and the row counts. Time 0 is ``start_ns`` on the trace's clock."""

    jobs: tuple[TraceJob, ...]
    account: TraceAccount
    start_ns: int = 0


@dataclass(frozen=True, slots=True)
class InstanceReading:
    """The selected VM requests in arrival order, timed from the window start, and the row counts."""

    requests: tuple[InstanceRequest, ...]
    account: TraceAccount


def read_jobs(format_name: str, paths: Sequence[Path], selection: Selection, *, keep_going: bool = False) -> TraceReading:
    """The selected jobs of all files together. Raises ScenarioError for bad files, and if no job is left."""
    account = TraceAccount(keep_going)
    found, start_ns = _selected(FORMATS[format_name].read, paths, selection, account)
    for job in found:
        account.tasks += len(job.tasks)
        account.instances += job.instances
        account.edges += job.edges
    return TraceReading(tuple(replace(job, arrive_ns=job.arrive_ns - start_ns) for job in found), account, start_ns)


def read_requests(
    format_name: str, path: Path, selection: Selection | None = None, *, keep_going: bool = False
) -> InstanceReading:
    """Read the selected VM requests. Raises ScenarioError for a bad file, or if no request is left."""
    account = TraceAccount(keep_going)
    found, start_ns = _selected(INSTANCE_FORMATS[format_name].read, [path], selection or Selection(), account)
    account.instances = len(found)
    return InstanceReading(tuple(replace(request, arrive_ns=request.arrive_ns - start_ns) for request in found), account)


def _selected(
    read: Callable[[Path, TraceAccount], Iterator[Row]],
    paths: Sequence[Path],
    selection: Selection,
    account: TraceAccount,
) -> tuple[list[Row], int]:
    """The selected jobs by arrival, and the start of the window on the trace's clock."""
    found = [job for path in paths for job in read(path, account) if _wanted(job, selection, account)]
    # Jobs of one instant stay in the order of the file.
    found.sort(key=lambda job: job.arrive_ns)
    start_ns = selection.start_ns if selection.start_ns is not None else found[0].arrive_ns if found else 0
    if selection.length_ns is not None:
        found = _cut(found, start_ns + selection.length_ns, account)
    if selection.limit is not None:
        account.drop("beyond the limit of jobs", sum(job.rows for job in found[selection.limit :]))
        found = found[: selection.limit]
    account.kept += sum(job.rows for job in found)
    account.jobs += len(found)
    assert account.balanced(), account
    if not found:
        raise ScenarioError(_nothing_left(paths, account, selection))
    return found, start_ns


def _wanted(job: TraceJob | InstanceRequest, selection: Selection, account: TraceAccount) -> bool:
    account.arrives(job.arrive_ns)
    if not in_sample(job.name, selection.sample):
        account.drop("not in the sample", job.rows)
        return False
    if selection.start_ns is None:
        return True
    if job.arrive_ns < selection.start_ns:
        account.drop("before the window", job.rows)
        return False
    if selection.length_ns is not None and job.arrive_ns >= selection.start_ns + selection.length_ns:
        account.drop("after the window", job.rows)
        return False
    return True


def _cut(jobs: list[Row], end_ns: int, account: TraceAccount) -> list[Row]:
    account.drop("after the window", sum(job.rows for job in jobs if job.arrive_ns >= end_ns))
    return [job for job in jobs if job.arrive_ns < end_ns]


def in_sample(name: str, share: float) -> bool:
    """Return whether the job is in the deterministic sample that keeps the fraction ``share`` of all jobs."""
    if share >= 1:
        return True
    place = int.from_bytes(blake2b(name.encode(), digest_size=8).digest(), "big")
    return place < int(share * 2.0**64)


def _nothing_left(paths: Sequence[Path], account: TraceAccount, selection: Selection) -> str:
    files = ", ".join(map(str, paths))
    reasons = ", ".join(f"{count} {reason}" for reason, count in sorted(account.dropped.items()))
    text = f"{files}: no job can be used of {account.rows} rows ({reasons or 'the files are empty'})"
    if account.first_ns is None or selection.start_ns is None:
        return text
    first, last = format_duration(account.first_ns), format_duration(account.last_ns)
    return f"{text}: jobs arrive from {first} to {last} of the trace. Write window.start: {first}"
