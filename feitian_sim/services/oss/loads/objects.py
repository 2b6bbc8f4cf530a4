"""Loads of OSS: client processes that write, read, list and delete objects, from a mix or a request log.

The value that each operation wrote or read is emitted for the consistency checkers. An object's value is the entity tag
of its content, which the client computes from the bytes that it received. A missing object has no value.
"""

from collections.abc import Generator, Iterator
from functools import partial
from typing import Any

from feitian_sim.kernel import ScenarioError, Simulation, Steps
from feitian_sim.kernel.units import format_rounded_size
from feitian_sim.runtime.cell_context import CellContext
from feitian_sim.services.oss.client import ObjectClient
from feitian_sim.services.oss.content import compute_etag
from feitian_sim.services.oss.errors import (
    BUCKET_ALREADY_EXISTS,
    NO_SUCH_KEY,
    NOT_MODIFIED,
    OPERATION_ABORTED,
    SERVICE_UNAVAILABLE,
    UNCERTAIN,
    OssError,
)
from feitian_sim.services.oss.loads.config import ObjectsLoad, ObjectTraceLoad
from feitian_sim.services.oss.loads.object_requests import ObjectRequest, RequestLog, RequestSource, create_request_source
from feitian_sim.services.oss.messages import Conditions
from feitian_sim.services.oss.names import check_bucket_name, check_object_name
from feitian_sim.services.oss.preload import PreloadedBucket
from feitian_sim.services.oss.wiring import OssCell
from feitian_sim.workloads.completion import Completion
from feitian_sim.workloads.context import LoadContext
from feitian_sim.workloads.facts import Invoked, LoadAccount, Returned
from feitian_sim.workloads.load_driver import Ended, LoadDriver
from feitian_sim.workloads.readiness import watch_start
from feitian_sim.workloads.trace_span import AFTER_THE_END, describe_trace_outside_run
from feitian_sim.workloads.trace_work import emit_request_account

_LISTED = 100
#: Objects that each process writes at once where they cannot be preloaded.
_PREPARED_AT_ONCE = 8
#: Pause after an operation of the preparation that has failed.
_AGAIN_NS = 100_000_000
#: Retryable errors.
_PASSING = (*UNCERTAIN, OPERATION_ABORTED, SERVICE_UNAVAILABLE)
#: Operations whose outcome a checker can evaluate.
_EVALUATED = ("put", "delete", "get")


def open_source(config: ObjectsLoad | ObjectTraceLoad, cells: CellContext) -> RequestSource:
    """Return the source of a load's requests. Raises ScenarioError for an unusable input file."""
    if isinstance(config, ObjectTraceLoad):
        return RequestLog(cells.data_file(config.file))
    return create_request_source(config, None if config.file is None else cells.data_file(config.file))


def build_initial_buckets(
    config: ObjectsLoad | ObjectTraceLoad, name: str, source: RequestSource, cells: CellContext
) -> list[PreloadedBucket]:
    """The buckets of a load, with the objects that exist before its first request.

    Raises ScenarioError for an invalid name of a bucket or an object.
    """
    sizes = cells.sim.stream(f"load.{name}", "objects", "size")
    buckets = [
        PreloadedBucket(f"{name}-{number}", *source.draw_initial_objects(number, sizes)) for number in source.buckets
    ]
    for bucket in buckets:
        try:
            check_bucket_name(bucket.name)
        except OssError as error:
            raise ScenarioError(f"load {name}: its buckets are named after it; {error.text}") from None
        try:
            for number in range(len(bucket.sizes_bytes) if isinstance(source, RequestLog) else 0):
                check_object_name(bucket.key(number))
        except OssError as error:
            raise ScenarioError(f"load {name}: {config.file}: {error.text}") from None
    return buckets


class ObjectProcesses:
    """The client processes of one OSS load, which prepare its buckets and execute its requests."""

    def __init__(
        self, context: LoadContext, name: str, config: ObjectsLoad | ObjectTraceLoad, source: RequestSource
    ) -> None:
        self._sim: Simulation = context.sim
        self._name = name
        self._source = source
        self._cell = context.cell(OssCell)
        self._clients: list[ObjectClient] = [
            self._cell.client(context.client_machine(number), f"{name}-{number}", name)
            for number in range(config.processes)
        ]
        # Nothing is preloaded where Pangu is yet to be installed. Clients that belong to no load then write the objects.
        self._missing = [] if self._cell.preloaded.buckets else build_initial_buckets(config, name, source, context.cells)
        self._writers = [
            self._cell.client(context.client_machine(number), f"{name}-setup-{number}")
            for number in range(config.processes if self._missing else 0)
        ]
        # The objects whose initial value the history has.
        self._recorded: dict[tuple[str, str], None] = {}
        self._started = 0

    def start(self, then: Any) -> None:
        """Call ``then`` as soon as OSS is serving and the load's initial objects exist."""
        account = self._source.account
        if account is not None:
            emit_request_account(self._sim, self._name, account)
        start = watch_start(self._sim, self._name, "OSS", lambda: self._sim.process(self._prepare(then)))
        self._cell.when_ready(start)

    def _prepare(self, then: Any) -> Steps:
        for bucket in self._missing:
            yield from self._create(bucket.name)
            left = iter(range(len(bucket.sizes_bytes)))
            writers = [self._fill(client, bucket, left) for client in self._writers for _ in range(_PREPARED_AT_ONCE)]
            yield self._sim.all_of([self._sim.process(writer) for writer in writers])
        then()

    def _fill(self, client: ObjectClient, bucket: PreloadedBucket, left: Iterator[int]) -> Steps:
        for number in left:
            request = ObjectRequest("put", 0, bucket.key(number), int(bucket.sizes_bytes[number]))
            while error := (yield from self._execute(client, bucket.name, request)):
                if error not in _PASSING:
                    raise ScenarioError(
                        f"load {self._name}: object {request.key} with {format_rounded_size(request.size_bytes)} cannot "
                        f"be written before the first request: {error}"
                    )
                yield self._sim.timeout(_AGAIN_NS)

    def _create(self, bucket: str) -> Steps:
        while True:
            try:
                yield from self._writers[0].create_bucket(bucket)
            except OssError as error:
                if error.code != BUCKET_ALREADY_EXISTS:
                    yield self._sim.timeout(_AGAIN_NS)
                    continue
            return

    def choose_client(self, number: int) -> ObjectClient:
        """Return the client process for operation ``number``, assigned round-robin."""
        return self._clients[number % len(self._clients)]

    def run_operation(self, client: ObjectClient, request: ObjectRequest) -> Generator[Any, Any, str]:
        """Execute a request and return its error code, which is empty on success.

        A missing object does not count as an error.
        """
        return self._execute(client, f"{self._name}-{request.bucket}", request)

    def _record_initial_value(self, bucket: str, key: str, number: int) -> None:
        """Add a preloaded object to the history, as a write that precedes the first operation on it."""
        if (bucket, key) in self._recorded:
            return
        self._recorded[bucket, key] = None
        content = self._cell.preloaded.find_content(bucket, key)
        if content is not None:
            name = f"{self._name}-preload-{number}"
            self._sim.emit(
                Invoked("oss.objects", self._name, name, number, f"{bucket}/{key}", "put", compute_etag(content))
            )
            self._sim.emit(Returned(self._name, name, number, "ok", ""))

    def _execute(self, client: ObjectClient, bucket: str, request: ObjectRequest) -> Generator[Any, Any, str]:
        number, self._started = self._started, self._started + 1
        # Several operations of a client may be in flight, so each has a name of its own.
        name = f"{self._name}-{number}"
        key, op = request.key, request.op
        content = client.create_content(request.size_bytes) if op == "put" else ()
        is_evaluated = op in _EVALUATED and self._sim.facts.wants(Invoked)
        if is_evaluated:
            self._record_initial_value(bucket, key, number)
            value = compute_etag(content) if op == "put" else ""
            self._sim.emit(Invoked("oss.objects", self._name, name, number, f"{bucket}/{key}", op, value))
        outcome, result, code = "ok", "", ""
        try:
            result = yield from _execute_request(client, bucket, request, content)
        except OssError as error:
            if error.code not in (NO_SUCH_KEY, NOT_MODIFIED):
                code = error.code
                outcome = "unknown" if error.code in UNCERTAIN and op != "get" else "fail"
        if is_evaluated:
            self._sim.emit(Returned(self._name, name, number, outcome, result))
        return code


def _execute_request(client: ObjectClient, bucket: str, request: ObjectRequest, content: Any) -> Generator[Any, Any, str]:
    """Execute a request; return the content's entity tag for a full get, and otherwise an empty string."""
    key = request.key
    match request.op:
        case "get":
            got = yield from client.get(bucket, key)
            return compute_etag(got.content)
        case "get-part":
            yield from client.get(bucket, key, 0, max(1, request.size_bytes))
        case "get-changed":
            info = yield from client.head_object(bucket, key)
            yield from client.get(bucket, key, conditions=Conditions(if_none_match=info.etag))
        case "put":
            yield from client.put(bucket, key, content)
        case "head":
            yield from client.head_object(bucket, key)
        case "list":
            yield from client.list(bucket, after=key, maximum=_LISTED)
        case "delete":
            yield from client.delete(bucket, key)
        case "copy":
            yield from client.copy((bucket, key), bucket, f"{key}.copy")
    return ""


class ObjectClients:
    """A running load that sends object requests chosen at random from a request mix."""

    def __init__(self, config: ObjectsLoad, name: str) -> None:
        self.config = config
        self.name = name

    def setup(self, context: LoadContext) -> None:
        """See :class:`RunningLoad`."""
        self._context = context
        self._sim: Simulation = context.sim
        path = None if self.config.file is None else context.data_file(self.config.file)
        self._source = create_request_source(self.config, path)
        self._processes = ObjectProcesses(context, self.name, self.config, self._source)
        self._driver = LoadDriver.of(context, self.name, self._start, self.config)

    def start(self) -> None:
        """See :class:`RunningLoad`."""
        self._sim.call_at(self.config.start, self._processes.start, self._driver.start)

    def check(self) -> list[str]:
        """See :class:`RunningLoad`."""
        return self._driver.check()

    def _start(self, worker: int, ended: Ended) -> None:
        # A client of a closed load has its own draws, since its next operation starts when the last one ends.
        entity = "arrivals" if self.config.arrival is not None else f"client-{worker}"
        request = self._source.draw(self._context.stream(self.name, entity, "operation"))
        self._sim.process(
            _execute_and_emit(self._processes.run_operation(self._processes.choose_client(worker), request), ended)
        )


class ObjectTrace:
    """A running load that replays the requests of a log at their recorded times."""

    def __init__(self, config: ObjectTraceLoad, name: str) -> None:
        self.config = config
        self.name = name
        self._started = self._ended = self._lasted_ns = 0

    def setup(self, context: LoadContext) -> None:
        """See :class:`RunningLoad`."""
        self._sim: Simulation = context.sim
        log = RequestLog(context.data_file(self.config.file))
        config = self.config
        self._requests = [
            (round((time_ns - config.offset) * config.time_scale), request)
            for time_ns, request in log.requests
            if time_ns >= config.offset
        ]
        end_ns = context.duration_ns
        if end_ns is not None and not any(config.start + after_ns < end_ns for after_ns, _ in self._requests):
            times_ns = [time_ns for time_ns, _ in log.requests]
            where = describe_trace_outside_run(times_ns, config.offset, config.start, end_ns, "offset", config.time_scale)
            raise ScenarioError(f"load {self.name}: no request of {config.file} comes in this run: {where}")
        for time_ns, request in log.requests:
            if time_ns < config.offset:
                log.account.unkeep("before the offset", work=request.size_bytes, cause="selection")
        for after_ns, request in self._requests:
            if end_ns is not None and config.start + after_ns >= end_ns:
                log.account.unkeep(AFTER_THE_END, work=request.size_bytes, cause="selection")
        self._processes = ObjectProcesses(context, self.name, config, log)
        self._completion = Completion(
            context, self.name, lambda: self._started == len(self._requests), lambda: self._started == self._ended
        )
        self._sim.final_probes.append(self._emit_account)

    def start(self) -> None:
        """See :class:`RunningLoad`."""
        self._sim.call_at(self.config.start, self._processes.start, lambda: self._schedule_request(self._sim.now))

    def check(self) -> list[str]:
        """See :class:`RunningLoad`."""
        return []

    def _schedule_request(self, start_ns: int) -> None:
        """Schedule the next request of the log."""
        if self._started < len(self._requests):
            after_ns, request = self._requests[self._started]
            self._sim.call_at(start_ns + after_ns, self._request, start_ns, request)

    def _request(self, start_ns: int, request: ObjectRequest) -> None:
        client = self._processes.choose_client(self._started)
        self._started += 1
        self._sim.process(
            _execute_and_emit(
                self._processes.run_operation(client, request), partial(self._on_request_ended, self._sim.now)
            )
        )
        self._schedule_request(start_ns)

    def _on_request_ended(self, started_ns: int, _: bool) -> None:
        self._ended += 1
        self._lasted_ns += self._sim.now - started_ns
        self._completion.check()

    def _emit_account(self) -> None:
        self._sim.emit(LoadAccount(self.name, self._started, self._ended, self._lasted_ns, 0))


def _execute_and_emit(operation: Generator[Any, Any, str], ended: Ended) -> Steps:
    """Execute an operation, and report whether it has succeeded."""
    ended(not (yield from operation))
