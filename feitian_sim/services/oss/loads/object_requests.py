"""Requests for objects, drawn from a mix or taken from a log. Pure.

A source lists the objects that must exist initially, and produces the requests. There are three sources: the mix of a
scenario, a COSBench workload, and a log of HTTP requests, whose rows are drawn at random or replayed.

From a COSBench workload, the prepared objects and the first stage of operations are kept, with their ranges and sizes.
From a log, each row becomes a request that gets the same answer. GET with status 200 reads the object, 206 reads as many
bytes as the log shows, 304 is a conditional read, and 404 reads a missing object. PUT writes the logged number of bytes,
and DELETE deletes. The object name is the path without the leading slash. Rows with other statuses and methods are
dropped.
"""

from bisect import bisect_right
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from itertools import accumulate
from pathlib import Path
from typing import Any, Protocol

import numpy as np
import numpy.typing as npt
from pydantic import TypeAdapter

from feitian_sim.kernel import ScenarioError, SizeDistribution, Stream, record
from feitian_sim.services.oss.loads.config import ObjectsLoad, read_log_rows
from feitian_sim.workloads.popularity import Chooser
from feitian_sim.workloads.popularity_config import Popularity, UniformPopularity
from feitian_sim.workloads.traces.account import BYTES, BadRowError, TraceAccount
from feitian_sim.workloads.traces.cosbench import Operation, read_cosbench
from feitian_sim.workloads.traces.rows import parse_integer, parse_seconds


@record
class ObjectRequest:
    """A request for an object.

    ``op``: get, put, head, list, delete, copy, ``get-part`` (read ``size_bytes`` of the object), or ``get-changed`` (read
    the object only if it has changed).
    """

    op: str
    bucket: int
    key: str
    size_bytes: int = 0


#: The objects of a bucket: the name of each by its number, in ascending order, and their sizes in bytes.
InitialObjects = tuple[Callable[[int], str], npt.NDArray[np.int64]]


class RequestSource(Protocol):
    """Source of an OSS load's object requests and initial objects: an operation mix or an HTTP log."""

    @property
    def account(self) -> TraceAccount | None:
        """The counts of rows kept and dropped from the input file; None if there is no file."""
        ...

    @property
    def buckets(self) -> Sequence[int]:
        """The buckets that exist before the first request."""
        ...

    def draw_initial_objects(self, bucket: int, sizes: Stream) -> InitialObjects:
        """Return a bucket's initial objects. ``sizes``: the random stream from which their sizes are sampled."""
        ...

    def draw(self, draws: Stream) -> ObjectRequest:
        """Return a randomly chosen object request."""
        ...


# Mixes


@dataclass(frozen=True, slots=True)
class Choice:
    """One operation in a request mix: its weight, and the buckets and objects that it may target."""

    op: str
    weight: float
    buckets: range
    objects: range
    #: Of the objects that a put writes.
    size: SizeDistribution | None = None


class Mix:
    """Weighted random mix of object requests. ``prepared``: the puts of all objects that exist initially."""

    def __init__(
        self,
        choices: Sequence[Choice],
        prepared: Sequence[Choice],
        popularity: Popularity,
        account: TraceAccount | None = None,
    ) -> None:
        self._choices = choices
        self._ends = list(accumulate(choice.weight for choice in choices))
        self._chooser = Chooser(popularity)
        self.account = account
        self._prepared = sorted(prepared, key=lambda put: put.objects.start)
        self.buckets = sorted({bucket for choice in (*prepared, *choices) for bucket in choice.buckets})

    def draw_initial_objects(self, bucket: int, sizes: Stream) -> InitialObjects:
        """See :class:`RequestSource`."""
        spans: list[range] = []
        drawn, free = [], 0
        for put in self._prepared:
            if bucket in put.buckets and put.size is not None:
                spans.append(range(max(free, put.objects.start), put.objects.stop))
                drawn.append(put.size.draw_samples(sizes, len(spans[-1])))
                free = max(free, put.objects.stop)
        starts = [0, *accumulate(map(len, spans))]

        def name_object(position: int) -> str:
            index = bisect_right(starts, position) - 1
            return _name(spans[index][position - starts[index]])

        return name_object, drawn[0] if len(drawn) == 1 else np.concatenate([np.zeros(0, np.int64), *drawn])

    def draw(self, draws: Stream) -> ObjectRequest:
        """See :class:`RequestSource`."""
        place = draws.uniform() * self._ends[-1]
        choice = next(candidate for candidate, end in zip(self._choices, self._ends, strict=True) if place < end)
        bucket = choice.buckets[int(draws.uniform() * len(choice.buckets))]
        number = choice.objects[self._chooser.position(draws.uniform(), len(choice.objects))]
        uniform = draws.uniform()
        size_bytes = 0 if choice.size is None else int(choice.size.quantile(uniform))
        return ObjectRequest(choice.op, bucket, _name(number), size_bytes)


def _name(number: int) -> str:
    return f"{number:08}"


def mix_of(config: ObjectsLoad) -> Mix:
    """Build the request mix from the operation weights and object counts in the load's configuration."""
    buckets, read = range(config.buckets), range(config.objects)
    count = config.objects if config.new_objects is None else config.new_objects
    changed = range(config.objects, config.objects + count) if count else read
    choices = [
        Choice(op, weight, buckets, changed if op in ("put", "delete") else read, config.size if op == "put" else None)
        for op, weight in config.ratios.weights.items()
        if weight
    ]
    return Mix(choices, [Choice("put", 0, buckets, read, config.size)], config.popularity)


# COSBench

_OPS = {"read": "get", "write": "put", "delete": "delete", "list": "list"}
#: Objects whose names have other prefixes or suffixes are in buckets whose numbers are higher by a multiple of this.
_AFFIX_STEP = 1_000_000


def read_cosbench_mix(path: Path) -> Mix:
    """Read the request mix of a COSBench workload file. Raises ScenarioError without objects or operations."""
    account = TraceAccount()
    prepared, operations = read_cosbench(path, _OPS, account)
    if not prepared and not any(operation.type == "write" for operation in operations):
        raise ScenarioError(f"{path}: there is no work of type prepare, so there would be nothing to read")
    if not operations:
        raise ScenarioError(f"{path}: there are no operations on objects in it")
    affixes = list(dict.fromkeys(operation.affixes for operation in (*prepared, *operations)))

    def convert(operation: Operation) -> Choice:
        op, offset = _OPS.get(operation.type, "put"), _AFFIX_STEP * affixes.index(operation.affixes)
        containers = operation.parse_range("containers")
        objects = range(1, 2) if op == "list" else operation.parse_range("objects")
        size = _describe_size(*operation.parse_sizes()) if op == "put" else None
        return Choice(op, operation.weight, range(containers.start + offset, containers.stop + offset), objects, size)

    return Mix(list(map(convert, operations)), list(map(convert, prepared)), UniformPopularity(kind="uniform"), account)


def _describe_size(low_bytes: int, high_bytes: int) -> Any:
    low, high = f"{low_bytes}B", f"{high_bytes}B"
    value = low if low == high else {"kind": "uniform", "low": low, "high": high}
    return TypeAdapter(SizeDistribution).validate_python(value)


# Logs of HTTP requests

#: The operation for each status: a full read, a range read, or a conditional read.
_READS = {200: "get", 206: "get-part", 304: "get-changed"}
_WRITES = (200, 201, 204)
_MISSING = 404
#: Prefix of the names of objects that did not exist.
_NOT_THERE = "not-there/"


class RequestLog:
    """The object requests of an HTTP log in time order, each with its time since the first request."""

    def __init__(self, path: Path) -> None:
        self.account = account = TraceAccount(measure=BYTES)
        self.requests: list[tuple[int, ObjectRequest]] = []
        sizes: dict[str, int] = {}
        for line, (time, method, name, status, size) in read_log_rows(path, account):
            account.rows += 1
            try:
                time_ns, request = (
                    parse_seconds(time, "unix_s"),
                    _request(method, name, parse_integer(status, "status"), size),
                )
            except BadRowError as error:
                account.record_bad_row(path, line, str(error), rows=0)
                continue
            if request is None:
                work = int(size) if size.isdecimal() else None
                account.drop(f"{method} with status {status} is no request for an object", work=work)
                continue
            account.keep(work=request.size_bytes)
            self.requests.append((time_ns, request))
            if request.op not in ("put", "delete"):
                sizes[request.key] = max(sizes.get(request.key, 0), request.size_bytes)
        account.close()
        if not self.requests:
            cause = "; ".join([f"{rows} rows: {reason}" for reason, rows in sorted(account.dropped.items())])
            raise ScenarioError(f"{path}: there are no requests for objects in it{f' ({cause})' if cause else ''}")
        self.requests.sort(key=lambda entry: entry[0])
        first_ns = self.requests[0][0]
        self.requests = [(time_ns - first_ns, request) for time_ns, request in self.requests]
        self.buckets = (0,)
        self._sizes = {name: size for name, size in sizes.items() if not name.startswith(_NOT_THERE)}

    def draw_initial_objects(self, bucket: int, sizes: Stream) -> InitialObjects:
        """Return the objects that the log reads, each sized as its largest response. See :class:`RequestSource`."""
        names = sorted(self._sizes)
        return names.__getitem__, np.array([self._sizes[name] for name in names], dtype=np.int64)

    def draw(self, draws: Stream) -> ObjectRequest:
        """See :class:`RequestSource`: any request of the log, each equally likely."""
        return self.requests[int(draws.uniform() * len(self.requests))][1]


def _request(method: str, path: str, status: int, size: str) -> ObjectRequest | None:
    name = path.lstrip("/\\")
    if not name:
        return None
    if method == "PUT" and status in _WRITES:
        return ObjectRequest("put", 0, name, parse_integer(size or "0", "bytes", 0))
    if method == "DELETE" and status in _WRITES:
        return ObjectRequest("delete", 0, name)
    if method == "HEAD" and status in _READS:
        return ObjectRequest("head", 0, name)
    if method == "GET" and status in _READS:
        return ObjectRequest(_READS[status], 0, name, parse_integer(size or "0", "bytes", 0))
    return ObjectRequest("get", 0, _NOT_THERE + name) if method == "GET" and status == _MISSING else None


def create_request_source(config: ObjectsLoad, path: Path | None) -> RequestSource:
    """The source of a load's requests, by its configuration."""
    if path is None:
        return mix_of(config)
    name = path.name.removesuffix(".gz")
    if name.endswith(".xml"):
        return read_cosbench_mix(path)
    if name.endswith(".csv"):
        return RequestLog(path)
    raise ScenarioError(f"{path}: not a known form of a mix of requests: .xml (COSBench) or .csv (HTTP) is needed")
