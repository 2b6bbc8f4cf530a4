"""Reads jobs, VM requests or block I/O from a trace, and applies the time window, the sample and the limit."""

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from functools import partial
from hashlib import blake2b
from heapq import merge
from itertools import islice
from operator import attrgetter
from pathlib import Path
from typing import Literal

from feitian_sim.kernel import ScenarioError
from feitian_sim.kernel.units import format_duration
from feitian_sim.workloads.trace_span import AFTER_THE_END
from feitian_sim.workloads.traces.account import BYTES, CORE_TIME, Cause, TraceAccount
from feitian_sim.workloads.traces.alibaba import read_2017, read_2018, read_hour
from feitian_sim.workloads.traces.azure_vm import read_azure_vm
from feitian_sim.workloads.traces.block_io import BLOCK_FORMATS, BlockRequest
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
#: Up to this many selected jobs stay in memory, which saves parsing them twice; about 20 MB.
KEPT_JOBS = 20_000
_arrival_ns = attrgetter("arrive_ns")


@dataclass(frozen=True, slots=True)
class _Measure[Row]:
    """What counts as work, and how much of it a job or a request has."""

    name: str
    weigh: Callable[[Row, TraceAccount], float]


_JOB_TIME = _Measure[TraceJob](CORE_TIME, lambda job, _: job.core_seconds)
_JOB_BYTES = _Measure[TraceJob](BYTES, lambda job, _: job.moved_bytes)
_INSTANCE_TIME = _Measure[InstanceRequest](
    CORE_TIME, lambda request, account: request.compute_core_seconds(account.last_ns)
)
_BLOCK_BYTES = _Measure[BlockRequest](BYTES, lambda request, _: request.size_bytes)


@dataclass(frozen=True, slots=True)
class TraceFormat:
    """A trace format: its reader, what its durations refer to, and a description."""

    read: Reader
    duration_of: Literal["task", "instance", "bytes"]
    what_it_is: str


FORMATS: Mapping[str, TraceFormat] = frozendict(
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


INSTANCE_FORMATS: Mapping[str, InstanceFormat] = frozendict(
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

    #: A tuple, or for a long trace an object that reads the files again at each iteration.
    jobs: Iterable[TraceJob]
    account: TraceAccount
    start_ns: int = 0
    #: The first and the last arrival in the selection, rejected jobs included, on the trace's clock.
    span_ns: tuple[int, int] = (0, 0)


@dataclass(frozen=True, slots=True)
class InstanceReading:
    """The selected VM requests in arrival order, timed from the window start, and the row counts."""

    requests: tuple[InstanceRequest, ...]
    account: TraceAccount
    #: The start of the window, on the trace's clock.
    start_ns: int


@dataclass(frozen=True, slots=True)
class BlockReading:
    """The selected block requests in arrival order, and the row counts. The other fields are as in TraceReading."""

    requests: Iterable[BlockRequest]
    #: For each device, the chunks that the requests touch, each with its rank among them.
    chunks: Mapping[str, Mapping[int, int]]
    account: TraceAccount
    start_ns: int
    span_ns: tuple[int, int]


def read_jobs(
    format_name: str,
    paths: Sequence[Path],
    selection: Selection,
    *,
    keep_going: bool = False,
    reject: Callable[[TraceJob], str] = lambda job: "",
) -> TraceReading:
    """Read the selected jobs of all files together. Raises ScenarioError for bad files, and if none is selected.

    ``reject(job)`` returns why a selected job is dropped, or "" to keep it.
    """
    selector = partial(_create_job_selector, FORMATS[format_name], paths, selection, keep_going, reject)
    try:
        first = selector()
        jobs = first.count(first.stream_rows(), KEPT_JOBS)
    except _OutOfOrderError:
        first = selector()
        jobs = first.count(first.sort(), None)
    return TraceReading(_Reread(selector) if jobs is None else jobs, first.account, first.start_ns, first.span_ns)


def _create_job_selector(
    form: TraceFormat, paths: Sequence[Path], selection: Selection, keep_going: bool, reject: Callable[[TraceJob], str]
) -> _Selector[TraceJob]:
    measure = _JOB_BYTES if form.duration_of == "bytes" else _JOB_TIME
    return _Selector(form.read, measure, paths, selection, keep_going, reject)


def estimate_instances(
    format_name: str, paths: Sequence[Path], selection: Selection, end_ns: int | None, enough: Callable[[int, int], bool]
) -> tuple[int, int]:
    """Count the selected jobs that arrive before ``end_ns``, and their instances, until these are ``enough``.

    It stops early in a file that is not sorted by arrival, so both are lower bounds. Raises ScenarioError.
    """
    selector = _create_job_selector(FORMATS[format_name], paths, selection, True, lambda _: "")
    jobs = instances = 0
    with suppress(_OutOfOrderError):
        for job in selector.stream_rows():
            if end_ns is not None and job.arrive_ns >= end_ns:
                break
            jobs, instances = jobs + 1, instances + job.instances
            if jobs == selection.limit or enough(jobs, instances):
                break
    return jobs, instances


def read_requests(
    format_name: str, path: Path, selection: Selection | None = None, *, keep_going: bool = False
) -> InstanceReading:
    """Read the selected VM requests. Raises ScenarioError for a bad file, or if no request is left."""

    def read_to_end(path: Path, account: TraceAccount) -> Iterator[InstanceRequest]:
        # The work of an instance without an end depends on the last arrival.
        found = list(INSTANCE_FORMATS[format_name].read(path, account))
        if found:
            account.record_arrival(max(map(_arrival_ns, found)))
        return iter(found)

    selector = _Selector(read_to_end, _INSTANCE_TIME, [path], selection or Selection(), keep_going, lambda _: "")
    requests = tuple(selector.sort())
    selector.account.instances = len(requests)
    return InstanceReading(requests, selector.account, selector.start_ns)


def read_block_requests(
    format_name: str,
    paths: Sequence[Path],
    selection: Selection,
    chunk_bytes: int,
    *,
    keep_going: bool = False,
    reject: Callable[[BlockRequest], str] = lambda request: "",
) -> BlockReading:
    """Like :func:`read_jobs`, for block I/O. Time 0 of the trace is the earliest first row of a file."""
    read = BLOCK_FORMATS[format_name].read
    firsts = (request for path in paths for request in islice(read(path, TraceAccount(keep_going)), 1))
    read_timed = partial(read, origin_ns=min(map(_arrival_ns, firsts), default=0))
    selector = partial(_Selector, read_timed, _BLOCK_BYTES, paths, selection, keep_going, reject, "request")
    requests: Iterable[BlockRequest]
    try:
        first = selector()
        chunks, requests = _rank_chunks(first.stream_rows(), chunk_bytes), _Reread(selector)
    except _OutOfOrderError:
        first = selector()
        requests = tuple(first.sort())
        chunks = _rank_chunks(requests, chunk_bytes)
    return BlockReading(requests, chunks, first.account, first.start_ns, first.span_ns)


def _rank_chunks(requests: Iterable[BlockRequest], chunk_bytes: int) -> dict[str, dict[int, int]]:
    touched: dict[str, set[int]] = {}
    for request in requests:
        touched.setdefault(request.name, set()).update(request.cover(chunk_bytes))
    return {device: {chunk: rank for rank, chunk in enumerate(sorted(chunks))} for device, chunks in touched.items()}


class _OutOfOrderError(Exception):
    """A file is not sorted by arrival."""


class _Selector[Row: (TraceJob, InstanceRequest, BlockRequest)]:
    """One pass over a trace's files, which yields the selected jobs by arrival, timed from the start of the window."""

    def __init__(
        self,
        read: Callable[[Path, TraceAccount], Iterator[Row]],
        measure: _Measure[Row],
        paths: Sequence[Path],
        selection: Selection,
        keep_going: bool,
        reject: Callable[[Row], str],
        noun: str = "job",
    ) -> None:
        self._noun = noun
        self._read: Callable[[Path, TraceAccount], Iterator[Row]] = read
        self._paths = paths
        self._selection = selection
        self._reject: Callable[[Row], str] = reject
        self._weigh: Callable[[Row, TraceAccount], float] = measure.weigh
        self.account = TraceAccount(keep_going, measure=measure.name)
        self.start_ns = 0
        self.span_ns = (0, 0)

    def stream_rows(self) -> Iterator[Row]:
        """Hold one job of each file at a time. Raises _OutOfOrderError."""
        files = [self._require_order(self._list(path)) for path in self._paths]
        return self._select(files[0] if len(files) == 1 else merge(*files, key=_arrival_ns))

    def sort(self) -> Iterator[Row]:
        """Hold all jobs of the window and the sample; those of one instant stay in the order of the files."""
        return self._select(sorted((job for path in self._paths for job in self._list(path)), key=_arrival_ns))

    def count(self, jobs: Iterable[TraceJob], maximum: int | None) -> tuple[TraceJob, ...] | None:
        """Add ``jobs`` to the account, and return them unless there are more than ``maximum``."""
        account, kept = self.account, []
        for job in jobs:
            account.tasks += len(job.tasks)
            account.instances += job.instances
            account.edges += job.edges
            if maximum is None or account.jobs <= maximum:
                kept.append(job)
        return tuple(kept) if len(kept) == account.jobs else None

    def _list(self, path: Path) -> Iterator[Row]:
        for job in self._read(path, self.account):
            self.account.record_arrival(job.arrive_ns)
            if reason := _explain_unselected(job, self._selection):
                self._drop(job, reason, "selection")
            else:
                yield job

    def _drop(self, job: Row, reason: str, cause: Cause) -> None:
        self.account.drop(reason, job.rows, work=self._weigh(job, self.account), cause=cause)

    @staticmethod
    def _require_order(jobs: Iterable[Row]) -> Iterator[Row]:
        latest_ns = None
        for job in jobs:
            if latest_ns is not None and job.arrive_ns < latest_ns:
                raise _OutOfOrderError
            latest_ns = job.arrive_ns
            yield job

    def _select(self, jobs: Iterable[Row]) -> Iterator[Row]:
        selection, account, selected = self._selection, self.account, 0
        for job in jobs:
            if not selected:
                self.start_ns = job.arrive_ns if selection.start_ns is None else selection.start_ns
            after_ns = job.arrive_ns - self.start_ns
            is_late = selection.length_ns is not None and after_ns >= selection.length_ns
            if is_late or selected == selection.limit:
                reason = "after the window" if is_late else f"beyond the limit of {self._noun}s"
                self._drop(job, reason, "selection")
                account.unused_from = (job.arrive_ns, reason)
                continue
            self.span_ns = (self.span_ns[0] if selected else job.arrive_ns, job.arrive_ns)
            selected += 1
            timed = replace(job, arrive_ns=after_ns) if self.start_ns else job
            if reason := self._reject(timed):
                self._drop(job, reason, "selection" if reason == AFTER_THE_END else "cluster")
            else:
                account.keep(job.rows, work=self._weigh(job, account))
                account.jobs += 1
                yield timed
        assert account.balanced(), account
        if not selected:
            raise ScenarioError(_explain_empty_selection(self._paths, account, selection, self._noun))


@dataclass(frozen=True, slots=True)
class _Reread[Row: (TraceJob, InstanceRequest, BlockRequest)]:
    """The jobs of files that have been checked."""

    selector: Callable[[], _Selector[Row]]

    def __iter__(self) -> Iterator[Row]:
        return self.selector().stream_rows()


def _explain_unselected(job: TraceJob | InstanceRequest | BlockRequest, selection: Selection) -> str:
    if not in_sample(job.name, selection.sample):
        return "not in the sample"
    if selection.start_ns is None:
        return ""
    if job.arrive_ns < selection.start_ns:
        return "before the window"
    is_late = selection.length_ns is not None and job.arrive_ns >= selection.start_ns + selection.length_ns
    return "after the window" if is_late else ""


def in_sample(name: str, share: float) -> bool:
    """Return whether the job is in the deterministic sample that keeps the fraction ``share`` of all jobs."""
    if share >= 1:
        return True
    place = int.from_bytes(blake2b(name.encode(), digest_size=8).digest(), "big")
    return place < int(share * 2.0**64)


def _explain_empty_selection(paths: Sequence[Path], account: TraceAccount, selection: Selection, noun: str) -> str:
    files = ", ".join(map(str, paths))
    reasons = ", ".join(f"{count} {reason}" for reason, count in sorted(account.dropped.items()))
    text = f"{files}: no {noun} can be used of {account.rows} rows ({reasons or 'the files are empty'})"
    if account.first_ns is None or selection.start_ns is None:
        return text
    first, last = format_duration(account.first_ns), format_duration(account.last_ns)
    return f"{text}: {noun}s arrive from {first} to {last} of the trace. Write window.start: {first}"
