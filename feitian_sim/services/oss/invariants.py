"""Storage invariants of OSS: live objects keep their files, and deleted objects leave nothing behind."""

from collections.abc import Mapping
from typing import TYPE_CHECKING, Any, ClassVar

from feitian_sim.checking import protocols
from feitian_sim.checking.client_histories import Linearizable
from feitian_sim.checking.config import CheckConfig
from feitian_sim.checking.context import InvariantContext
from feitian_sim.checking.invariant import Invariant, When, on
from feitian_sim.checking.liveness import AnsweredAgain
from feitian_sim.checking.models import Rejection
from feitian_sim.services.ots.invariants import RowGroup

if TYPE_CHECKING:
    from feitian_sim.pangu.facts import trace as pangu_trace_facts
    from feitian_sim.services.oss import facts

#: The folder of Pangu in which OSS keeps the bytes of objects.
_FOLDER = "/oss/"


class ObjectsKeepTheirFiles(Invariant):
    """OS4: no file is deleted while the index still references it as part of an object.

    Client histories cannot show this loss, because a client sees only an ordinary server error.
    """

    id = "OS4"
    name = "oss.no-dangling-objects"
    needs = ("object-history",)
    claim = "no file is deleted while the index names it as a part of an object"

    @on("oss.object_read")
    def _on_object_read(self, now_ns: int, fact: facts.ObjectRead) -> None:
        self.evaluated += 1
        if not fact.is_whole:
            self.violate(now_ns, f"{fact.key} of {fact.bucket} is in the index, and one of its files is gone")


class DeletedSpaceComesBack(Invariant):
    """OS3: no OSS file remains after all buckets are deleted; checked against the log of Pangu's masters."""

    id = "OS3"
    name = "oss.no-space-leaks"
    needs = ("object-history",)
    exercised_by = ("object-deletion",)
    claim = "with a healthy core, no file of OSS is left when all buckets have been deleted for the bound"
    remedy = "all buckets must be deleted check.converge before the end: set delete_all in every object-history load"
    when: ClassVar[When] = "liveness"

    def __init__(self, config: CheckConfig) -> None:
        super().__init__()
        assert config.liveness is not None
        self._bound_ns = config.converge
        self._since_ns = config.liveness.after
        self._buckets: dict[str, None] = {}
        self._records = -1
        self._files: dict[str, None] = {}

    @on("oss.bucket_preloaded")
    def _on_bucket_preloaded(self, now_ns: int, fact: facts.BucketPreloaded) -> None:
        self._buckets[fact.bucket] = None

    @on("oss.operation")
    def _on_operation_ended(self, now_ns: int, fact: facts.Operation) -> None:
        if fact.op == "create-bucket" and fact.error in ("", "BucketAlreadyExists"):
            self._buckets[fact.bucket] = None
        elif fact.op == "delete-bucket" and fact.error in ("", "NoSuchBucket", "OperationAborted"):
            # A deletion is aborted only after it has found the bucket empty.
            self._buckets.pop(fact.bucket, None)
            self._since_ns = max(self._since_ns, now_ns)

    @on("pangu.record_chosen")
    def _on_record_chosen(self, now_ns: int, fact: pangu_trace_facts.RecordChosen) -> None:
        if fact.index <= self._records:
            # Every master reports every record.
            return
        self._records = fact.index
        if fact.op in ("delete", "rename"):
            self._files.pop(fact.path, None)
        made = {"create": fact.path, "rename": fact.other, "snapshot": fact.other}.get(fact.op, "")
        if made.startswith(_FOLDER):
            self._files[made] = None

    def settled(self, now_ns: int) -> bool:
        """Return whether there is nothing to wait for: no files are left, or a bucket still exists."""
        return bool(self._buckets) or not self._files

    def at_end(self, now_ns: int) -> None:
        """Check for leftover files."""
        if self._buckets or now_ns < self._since_ns + self._bound_ns:
            return
        self.evaluated += 1
        if self._files:
            self.violate(now_ns, f"all buckets are deleted, and {', '.join([*self._files][:3])} is still there")


class LinearizableObjects(Linearizable):
    """OS1: operations on each OSS object are linearizable; a bucket listing counts as a read of each object."""

    id = "OS1"
    name = "oss.linearizable"
    needs = ("object-history",)
    claim = "each object is linearizable: a write is read and listed at once, whole, or never"
    service = "oss.objects"
    model = RowGroup
    operations: ClassVar[Mapping[str, str]] = {
        **dict.fromkeys(("get", "part", "head", "version", "clone"), "get"),
        **dict.fromkeys(("put", "upload", "complete_vs_abort", "resume", "complete_vs_part", "copy", "move"), "put"),
        **dict.fromkeys(("delete", "purge"), "delete"),
        **{op: op for op in ("insert", "swap", "remove")},
    }
    listings = ("list", "browse")

    def parse_request(self, fact: protocols.Invoked, op: str) -> tuple[str, Any]:
        """Return an operation's history key and argument. Each object has its own key and is checked separately."""
        argument: Any = fact.key if op in ("get", "delete") else (fact.key, *fact.argument.split(">"))
        return f"{fact.load}/{fact.key}", argument

    def parse_result(self, op: str, text: str) -> Any:
        """Parse a recorded result: a rejection if it starts with ``!``, None if empty, otherwise the value."""
        return Rejection(text[1:]) if text.startswith("!") else text or None


class ObjectsAreServedAgain(AnsweredAgain):
    """OS2: object operations end with a known outcome once the core machines are fault-free (NW15 for OSS)."""

    id = "OS2"
    name = "oss.available"
    needs = ("object-history",)
    claim = "with a healthy core, each operation on objects ends, and its effect is known"
    service = "oss.objects"
    section = "oss"


def create_invariants(context: InvariantContext) -> list[Invariant]:
    """The invariants of OSS."""
    safety: list[Invariant] = [LinearizableObjects(), ObjectsKeepTheirFiles()]
    if context.core is None:
        return safety
    return [*safety, ObjectsAreServedAgain(context.config, context.recoverable), DeletedSpaceComesBack(context.config)]
