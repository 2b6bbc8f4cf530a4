"""History load of OSS clients: they work on the same few objects, and all their operations are recorded.

Each write has unique content, so a read shows which write it observed, and whether that is complete. An operation that
timed out may have taken effect, or may do so later.
"""

from collections.abc import Callable, Generator
from functools import partial
from typing import Any
from zlib import crc32

from feitian_sim.kernel import MILLISECOND, Simulation, Steps
from feitian_sim.services.oss.client import ObjectClient
from feitian_sim.services.oss.content import Content, compute_etag, compute_multipart_etag, create_content, slice_content
from feitian_sim.services.oss.errors import (
    BUCKET_ALREADY_EXISTS,
    NO_SUCH_BUCKET,
    NO_SUCH_KEY,
    NO_SUCH_UPLOAD,
    NO_SUCH_VERSION,
    OPERATION_ABORTED,
    PRECONDITION_FAILED,
    UNCERTAIN,
    OssError,
)
from feitian_sim.services.oss.loads.config import ObjectHistoryLoad
from feitian_sim.services.oss.messages import Conditions, ObjectInfo
from feitian_sim.services.oss.object_rows import NULL
from feitian_sim.services.oss.wiring import OssCell
from feitian_sim.workloads.context import LoadContext
from feitian_sim.workloads.facts import RegularAnswer
from feitian_sim.workloads.history_recorder import AGAIN_NS, HistoryOfSteps, HistoryRecorder, PlannedOperation
from feitian_sim.workloads.invalid_requests.tenant import catch_error
from feitian_sim.workloads.readiness import watch_start

#: An abort follows the request to complete within this time: about as long as a completion takes on SSDs.
_CONTEST_NS = 5 * MILLISECOND
#: Operations that change nothing.
_READS = ("get", "part", "head", "list", "version", "clone", "browse")
#: An object in each bucket that is only used as a copy source, and its value.
_ORIGIN, _COPIED = "origin", "copied"
#: The result of an upload that was also aborted, or also completed with other parts. No linearization explains it.
_ENDED_TWICE = "ended-twice"
#: An object that is never written.
_ABSENT = "absent"
#: The delimiter of a listing: it groups the objects o1, o10, o11 and so on.
_DELIMITER = "1"


class ObjectHistory(HistoryOfSteps):
    """A running load whose OSS clients record an operation history, in a bucket of their own."""

    service = "oss.objects"

    def __init__(self, config: ObjectHistoryLoad, name: str) -> None:
        self.config = config
        self.name = name

    def setup(self, context: LoadContext) -> None:
        """See :class:`RunningLoad`."""
        self._sim: Simulation = context.sim
        self._cell = context.cell(OssCell)
        self._clients: list[ObjectClient] = [
            self._cell.client(context.client_machine(number), f"{self.name}-{number}", load=self.name)
            for number in range(self.config.clients)
        ]
        self._delays = context.stream(self.name, "aborts", "delay")
        #: What was written, by its entity tag.
        self._values: dict[str, str] = {}
        #: By client and object: the value that it read or wrote last.
        self._seen: dict[tuple[int, str], str] = {}
        #: How to read the versions, and the objects of other buckets, by their keys in the history.
        self._others: dict[str, Callable[[], Steps]] = {}
        self._pruned: dict[str, None] = {}
        self._buckets = [self.name]
        self._is_done = False
        self._recorder = HistoryRecorder(context, self.name, self.config, self.config.ratios, self)

    def start(self) -> None:
        """See :class:`RunningLoad`."""
        start = watch_start(self._sim, self.name, "OSS", lambda: self._sim.process(self._start()))
        self._sim.call_at(self.config.start, self._cell.when_ready, start)

    def _start(self) -> Steps:
        """Create the bucket, start the clients, and optionally read and delete everything at the end."""
        yield from self._record_setup(self._create())
        # Its clients race each other on purpose.
        for code in (NO_SUCH_BUCKET, NO_SUCH_UPLOAD, NO_SUCH_VERSION, PRECONDITION_FAILED):
            self._sim.trace(RegularAnswer, self.name, code)
        self._recorder.start()
        if self.config.read_back is not None:
            yield from self._read_back(self.config, self.config.read_back)
            for name, read in self._others.items():
                yield from self._record_with_retries(PlannedOperation("get", name, ""), read)
        if self.config.delete_all:
            while not self._recorder.finished:
                yield self._sim.timeout(AGAIN_NS)
            has_versions = self.config.versioning or bool(self.config.ratios.toggle)
            for bucket in self._buckets:
                deletion = delete_all(self._sim, self._clients[0], bucket, has_versions=has_versions)
                if self.config.read_back is not None:
                    deletion = self._record_steps(PlannedOperation("empty", bucket, ""), deletion)
                yield from deletion
        self._is_done = True

    def _create(self) -> Steps:
        client = self._clients[0]
        while True:
            error = yield from catch_error(client.create_bucket(self.name, "Enabled" if self.config.versioning else ""))
            if error is None or error.code == BUCKET_ALREADY_EXISTS:
                if not self.config.ratios.copy_:
                    return
                if (yield from catch_error(client.put(self.name, _ORIGIN, self._make_content(_COPIED)))) is None:
                    return
            yield self._sim.timeout(AGAIN_NS)

    def draw(self, client: int, number: int, op: str, key: str) -> str:
        """Return an operation's argument: the value to write, or for a listing all possible object names.

        A swap's value is prefixed with the expected one, and a conditional deletion has only that.
        See :class:`HistoryClient`.
        """
        if op in ("list", "browse"):
            return " ".join(self.config.format_key(index) for index in range(self.config.files))
        if op == "copy":
            return _COPIED
        if op in ("swap", "remove"):
            return self._seen.get((client, key), "") + (f">{client}.{number}" if op == "swap" else "")
        if op == "toggle":
            return "Enabled" if number % 2 else "Suspended"
        return "" if op in (*_READS, "delete", "purge", "abort", "prune") else f"{client}.{number}"

    def classify_error(self, op: str, error: Any) -> tuple[str, str]:
        """See :class:`HistoryOfSteps`."""
        if error.code in (NO_SUCH_KEY, NO_SUCH_VERSION) and op in _READS:
            return "ok", ""
        if error.code == NO_SUCH_BUCKET and op in _READS:
            # No write explains this result.
            return "ok", NO_SUCH_BUCKET
        if error.code == PRECONDITION_FAILED:
            return "ok", "!exists" if op == "insert" else "!bad-version"
        return "unknown" if error.code in UNCERTAIN and op not in (*_READS, "recreate") else "fail", str(error)

    def execute_operation(self, client: int, wish: PlannedOperation) -> Steps:
        """See :class:`HistoryOfSteps`."""
        found = yield from self._execute(self._clients[client], wish)
        if wish.op not in ("list", "browse", "toggle", "abort", "prune", "recreate"):
            self._seen[client, wish.key] = found or wish.argument.rpartition(">")[2]
        return found

    def _execute(self, objects: ObjectClient, wish: PlannedOperation) -> Generator[Any, Any, str]:
        bucket, key = self.name, wish.key
        before, _, value = wish.argument.rpartition(">")
        match wish.op:
            case "get":
                return (yield from self._get(objects, bucket, key))
            case "clone":
                target = f"temporary/{self._delays.integer(2**62)}"
                yield from objects.copy((bucket, key), bucket, target)
                found = yield from self._get(objects, bucket, target)
                yield from catch_error(objects.delete(bucket, target))
                return found
            case "part":
                start, end = self.config.object_size // 4, self.config.object_size // 2
                return self._identify_content((yield from objects.get(bucket, key, start, end)).content, start, end)
            case "head":
                info = yield from objects.head_object(bucket, key)
                return self._values.get(info.etag, info.etag)
            case "list" | "browse":
                return " ".join((yield from self._list(objects, "", _DELIMITER if wish.op == "browse" else "")))
            case "version":
                return (yield from self._read_newest(objects, key))
            case "prune":
                older = [
                    info.version for info in (yield from self._list_versions(objects, key))[1:] if info.version != NULL
                ]
                if older:
                    self._pruned[older[-1]] = None
                    deletion = PlannedOperation("delete", f"{key}@{older[-1]}", "")
                    yield from self._record_with_retries(deletion, partial(objects.delete, bucket, key, older[-1]))
            case "recreate":
                yield from self._recreate(objects, key, value)
            case "toggle":
                yield from objects.set_versioning(bucket, "Enabled" if value == "Enabled" else "Suspended")
            case "swap":
                yield from objects.put(bucket, key, self._make_content(value), self._build_match_condition(before))
            case "remove":
                yield from objects.delete(bucket, key, conditions=self._build_match_condition(value))
            case "purge":
                _, code = yield from objects.delete_many(bucket, [_ABSENT, key])
                if code:
                    raise OssError(code, "one of several deletions")
            case "move":
                yield from self._move(objects, key, value)
            case "delete":
                yield from objects.delete(bucket, key)
            case "upload" | "complete_vs_abort" | "resume" | "complete_vs_part":
                return (yield from self._upload(objects, key, value, wish.op))
            case "copy":
                yield from objects.copy((bucket, _ORIGIN), bucket, key)
            case "abort":
                yield from self._give_up(objects, key)
            case _:
                conditions = Conditions(if_none_match="*") if wish.op == "insert" else None
                yield from objects.put(bucket, key, self._make_content(value), conditions)
        return ""

    def _get(self, client: ObjectClient, bucket: str, key: str, version: str = "") -> Generator[Any, Any, str]:
        return self._identify_content((yield from client.get(bucket, key, version=version)).content)

    def _list_versions(self, client: ObjectClient, key: str) -> Generator[Any, Any, list[ObjectInfo]]:
        """List an object's versions. From then on, each is a key of its own in the history: it must stay until pruned."""
        versions = [info for info in (yield from client.list_versions(self.name, key)).objects if info.key == key]
        for info in versions:
            name = f"{key}@{info.version}"
            if info.version != NULL and not info.is_marker and name not in self._others:
                self._others[name] = partial(self._get, client, self.name, key, info.version)
                yield from self._record_steps(PlannedOperation("put", name, self._values.get(info.etag, info.etag)))
        return versions

    def _read_newest(self, client: ObjectClient, key: str) -> Generator[Any, Any, str]:
        """Read the newest version in the list of versions, by its id."""
        while (versions := (yield from self._list_versions(client, key))) and not versions[0].is_marker:
            try:
                return (yield from self._get(client, self.name, key, versions[0].version))
            except OssError as error:
                if error.code != NO_SUCH_VERSION or versions[0].version not in self._pruned:
                    raise
        return ""

    def _recreate(self, client: ObjectClient, key: str, value: str) -> Steps:
        """Create a bucket, delete it while reading from it, create it again, and write an object that must stay."""
        bucket = f"{self.name}-{value.replace('.', '-')}"
        self._buckets.append(bucket)

        def read() -> Generator[Any, Any, str]:
            found = yield from self._get(client, bucket, key)
            return found if bucket in [info.name for info in (yield from client.list_buckets())] else "unlisted"

        yield from client.create_bucket(bucket)
        deletion = self._sim.process(catch_error(client.delete_bucket(bucket)))
        while deletion.is_alive:
            yield from catch_error(client.head_object(bucket, key))
            yield deletion | self._sim.timeout(AGAIN_NS)
        if deletion.value is not None:
            raise deletion.value
        yield from client.create_bucket(bucket)
        name = f"{bucket}/{key}"
        put = partial(client.put, bucket, key, self._make_content(value))
        yield from self._record_with_retries(PlannedOperation("put", name, value), put)
        self._others[name] = read
        yield from self._record_with_retries(PlannedOperation("get", name, ""), read)

    def _list(self, client: ObjectClient, prefix: str, delimiter: str) -> Generator[Any, Any, list[str]]:
        """List the objects with a prefix as ``name=value``, page by page, including those under common prefixes."""
        found: list[str] = []
        after = ""
        while True:
            listed = yield from client.list(self.name, prefix, delimiter, after, self.config.page)
            found += [f"{info.key}={self._values.get(info.etag, info.etag)}" for info in listed.objects]
            for folder in listed.prefixes:
                found += yield from self._list(client, folder, "")
            after = listed.next
            if not after:
                return found

    def _make_content(self, value: str) -> Content:
        content = create_content(value, self.config.object_size)
        self._values[self._clients[0].predict_etag(content)] = value
        return content

    def _build_match_condition(self, value: str) -> Conditions:
        """Return the condition that an object has this value. It never holds for a value that no client wrote."""
        return Conditions(if_match=next((etag for etag, known in self._values.items() if known == value), "none"))

    def _move(self, client: ObjectClient, key: str, value: str) -> Steps:
        """Write an object by renaming a temporary one, which is written at once or in parts."""
        source = f"temporary/{value}"
        if crc32(value.encode()) % 2:
            yield from self._upload(client, source, value, "upload")
        else:
            yield from client.put(self.name, source, self._make_content(value))
        yield from client.copy((self.name, source), self.name, key)
        yield from catch_error(client.delete(self.name, source))

    def _give_up(self, client: ObjectClient, key: str) -> Steps:
        """Start an upload, and abort it."""
        upload = yield from client.initiate_upload(self.name, key)
        try:
            yield from client.upload_part(self.name, key, upload, 1, create_content("aborted", self.config.part_size))
            yield from client.abort_upload(self.name, key, upload)
        except OssError as error:
            # The answer to the first try was lost.
            if error.code != NO_SUCH_UPLOAD:
                raise

    def _upload(self, client: ObjectClient, key: str, value: str, op: str) -> Generator[Any, Any, str]:
        """Write an object in two parts. The result is empty, unless a request that contradicts it succeeds too."""
        bucket, size_bytes = self.name, self.config.part_size
        whole = create_content(value, 2 * size_bytes)
        halves = [slice_content(whole, start, start + size_bytes) for start in (0, size_bytes)]
        self._values[compute_multipart_etag([compute_etag(half) for half in halves])] = value
        upload = yield from client.initiate_upload(bucket, key)
        parts = []
        for number, half in enumerate(halves, start=1):
            started_ns = self._sim.now
            parts.append((yield from client.upload_part(bucket, key, upload, number, half)))
        rival = None
        if op == "resume":
            yield from client.upload_part(bucket, key, upload, 1, halves[0])
            parts = list((yield from client.list_parts(bucket, key, upload)))
        elif op == "complete_vs_abort":
            rival = self._sim.process(self._abort_soon(client, key, upload))
        elif op == "complete_vs_part":
            number = self._delays.integer(len(halves) + 1)
            self._sim.process(
                catch_error(client.upload_part(bucket, key, upload, number + 1, halves[number % len(halves)]))
            )
            # It takes about as long as the last part did.
            yield self._sim.timeout(self._delays.integer(min(self._sim.now - started_ns, AGAIN_NS)))
        yield from client.complete_upload(bucket, key, upload, parts)
        if op == "resume":
            rival = self._sim.process(catch_error(client.complete_upload(bucket, key, upload, parts[:1])))
        return _ENDED_TWICE if rival is not None and (yield rival) is None else ""

    def _abort_soon(self, client: ObjectClient, key: str, upload: str) -> Steps:
        """Abort a multipart upload after a random delay, to race with its completion; return the error, if any."""
        yield self._sim.timeout(self._delays.integer(_CONTEST_NS))
        return (yield from catch_error(client.abort_upload(self.name, key, upload)))

    def _identify_content(self, content: Content, start: int = 0, end: int | None = None) -> str:
        """Return the value of the write that produced ``content``, or its byte ranges if it is torn or partial.

        ``start`` and ``end``: the byte range that was read; by default the whole object.
        """
        ends = (self.config.object_size, 2 * self.config.part_size) if end is None else (end,)
        if len(content) == 1 and content[0].start_bytes == start and start + content[0].size_bytes in ends:
            return content[0].source
        return "+".join(f"{run.source}[{run.start_bytes}:{run.size_bytes}]" for run in content)


def delete_all(sim: Simulation, client: ObjectClient, bucket: str, *, has_versions: bool) -> Steps:
    """Delete all objects, then the bucket. After an error, list again and retry.

    An interrupted deletion leaves the bucket empty, and closed for minutes. Then it stays.
    """
    while True:
        try:
            if has_versions:
                for info in (yield from client.list_versions(bucket)).objects:
                    yield from client.delete(bucket, info.key, info.version)
            else:
                listed = yield from client.list(bucket)
                if listed.objects:
                    yield from client.delete_many(bucket, [info.key for info in listed.objects])
            for upload in (yield from client.list_uploads(bucket)):
                yield from client.abort_upload(bucket, upload.key, upload.upload)
            rejection = yield from catch_error(client.delete_bucket(bucket))
            if rejection is None or rejection.code in (NO_SUCH_BUCKET, OPERATION_ABORTED):
                return
        except OssError as error:
            if error.code == NO_SUCH_BUCKET:
                return
        yield sim.timeout(AGAIN_NS)
