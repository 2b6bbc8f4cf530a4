"""Configuration of OSS loads: object requests from a weighted operation mix or a replayed trace."""

from collections.abc import Iterator
from pathlib import Path
from typing import Literal

from pydantic import Field, model_validator

from feitian_sim.kernel import Duration, Size, SizeDistribution, mark_as_text
from feitian_sim.kernel.settings.merge import OneValue
from feitian_sim.kernel.settings.types import FileOrKeys
from feitian_sim.workloads.history_config import HistoryLoad
from feitian_sim.workloads.lint import DataFile
from feitian_sim.workloads.operation_mix import OperationMix, declare_weight
from feitian_sim.workloads.paced_config import Load, PacedLoad
from feitian_sim.workloads.popularity_config import Popularity
from feitian_sim.workloads.traces.account import TraceAccount
from feitian_sim.workloads.traces.rows import read_table_rows

_WHERE = "Searched beside the scenario, in --data DIR or $FEITIAN_DATA."


class ObjectRatios(OperationMix, OneValue):
    """Relative frequencies of operations on objects."""

    get: float = declare_weight("reads of whole objects")
    put: float = declare_weight("writes of objects")
    head: float = declare_weight("reads of an object's metadata")
    list: float = declare_weight("lists of 100 objects")
    delete: float = declare_weight("deletions")
    copy_: float = declare_weight("copies", alias="copy")

    @model_validator(mode="after")
    def _check_not_empty(self) -> ObjectRatios:
        if not sum(self.weights.values()):
            raise ValueError("one of get, put, head, list, delete and copy needs a weight above 0")
        return self

    @property
    def weights(self) -> dict[str, float]:
        """The weight of each operation."""
        return self.model_dump(by_alias=True)


class ObjectsLoad(PacedLoad, FileOrKeys):
    """A load with a mix of object requests, defined by the scenario, a COSBench workload or a request log.

    The objects that are read are preloaded: they exist at time 0.
    """

    file_gives = "the mix"
    file_replaces = ("ratios", "size", "buckets", "objects", "new_objects", "popularity")

    kind: Literal["objects"]
    file: str | None = Field(
        default=None,
        description="Where the mix is from: a workload of COSBench (.xml), or a log of HTTP requests (.csv, with the "
        f"columns method, object, status, bytes), plain or .gz. {_WHERE} Default: the keys below.",
    )
    ratios: ObjectRatios = Field(
        default_factory=lambda: ObjectRatios(get=0.8, put=0.2),
        description="Weights of the operations; default {get: 0.8, put: 0.2}. Source: COSBench's sample workloads.",
    )
    size: SizeDistribution = Field(
        default=mark_as_text("64kB"),
        description="Size of each object that is written, in size units, or a distribution; default 64kB. Source: "
        "COSBench's sample workloads.",
    )
    buckets: int = Field(default=1, ge=1, le=100, description="Buckets (count); default 1. Source: chosen.")
    objects: int = Field(
        default=1000,
        ge=1,
        le=100_000_000,
        description="Objects in each bucket before the first operation, which are read (count); default 1000. Source: "
        "chosen.",
    )
    new_objects: int | None = Field(
        default=None,
        ge=0,
        description="Objects in each bucket that are written and deleted, beside those that are read (count); 0: the "
        "same ones. Default: as many as objects. Source: COSBench's sample workloads.",
    )
    popularity: Popularity = Field(
        default=mark_as_text("uniform"),
        description="Which object: uniform (default), or {kind: zipf, exponent: 0.99}.",
    )
    processes: int = Field(
        default=8,
        ge=1,
        description="Client processes that share the operations, on the client machines (count); default 8. Source: "
        "chosen.",
    )


class ObjectTraceLoad(Load):
    """A load that replays the GET, HEAD, PUT and DELETE requests of an HTTP log at their recorded times.

    The objects that are read are preloaded: they exist at time 0. Rows with other methods or unsupported statuses are
    dropped, and are reported in the table ``workloads.mix_dropped``.
    """

    kind: Literal["object-trace"]
    file: str = Field(
        description="A log of HTTP requests: a .csv with the columns unix_s, method, object, status, bytes, plain or "
        f".gz. {_WHERE}"
    )
    offset: Duration = Field(
        default=mark_as_text("0s"),
        description="Time since the first request of the log at which the load starts; earlier ones are left out; in "
        "time units; default 0s.",
    )
    time_scale: float = Field(
        default=1.0, gt=0, description="Simulated time per time of the log (no unit); default 1; 0.01 is faster."
    )
    processes: int = Field(
        default=8, ge=1, description="Client processes that share the requests (count); default 8. Source: chosen."
    )

    def data_files(self) -> list[DataFile]:
        """See :class:`Load`."""
        return [DataFile(self.file, read=read_log_rows)]


def read_log_rows(path: Path, account: TraceAccount) -> Iterator[tuple[int, list[str]]]:
    """Yield the line of each request in an HTTP log, with its time, method, object, status and size."""
    return read_table_rows(path, account, ("unix_s", "method", "object", "status", "bytes"), texts=("method", "object"))


class ObjectHistoryRatios(OperationMix, OneValue):
    """Relative frequencies of operations on objects."""

    get: float = declare_weight("reads of an object", 4)
    part: float = declare_weight("reads of a part of an object")
    head: float = declare_weight("queries of an object's entity tag")
    put: float = declare_weight("writes of an object", 3)
    insert: float = declare_weight("writes on condition that there is no such object", 1)
    upload: float = declare_weight("writes of a larger object in two parts", 1)
    abort: float = declare_weight("uploads that are given up after a part")
    complete_vs_abort: float = declare_weight("uploads whose completion races with an abort")
    copy_: float = declare_weight("copies of an object that stays as it is", alias="copy")
    delete: float = declare_weight("deletions of an object", 1)
    list: float = declare_weight("lists of all objects", 1)
    swap: float = declare_weight("writes on condition that the object is as the client saw it last")
    remove: float = declare_weight("deletions on that condition")
    purge: float = declare_weight("deletions of an object in one request with another")
    move: float = declare_weight("writes or uploads under a temporary name, which is copied to the object and deleted")
    resume: float = declare_weight(
        "uploads that send a part twice, and are completed with the parts that the service lists"
    )
    version: float = declare_weight("reads of the newest version in the list of versions, by its id")
    toggle: float = declare_weight("changes of the bucket's versioning, to enabled or suspended")
    complete_vs_part: float = declare_weight(
        "uploads whose completion races with the upload of a part, repeated or additional"
    )
    clone: float = declare_weight("reads of an object through a copy of it, which is then deleted")
    browse: float = declare_weight("lists of all objects with a delimiter, and then of each common prefix")
    prune: float = declare_weight("deletions of the oldest version by its id, unless it is the only one")
    recreate: float = declare_weight(
        "writes to another bucket, which was just deleted and created again while clients read it"
    )


class ObjectHistoryLoad(HistoryLoad):
    """A load whose OSS clients contend for a few objects and record their operations for consistency checking."""

    kind: Literal["object-history"]
    ratios: ObjectHistoryRatios = Field(default_factory=ObjectHistoryRatios, description="Weights of the operations.")
    object_size: Size = Field(
        default=mark_as_text("40KiB"), gt=0, description="Size of an object that is written at once; default 40KiB."
    )
    part_size: Size = Field(
        default=mark_as_text("100KiB"),
        gt=0,
        description="Size of each of the two parts of an upload; default 100KiB. Source: the smallest that the service "
        "takes.",
    )
    page: int = Field(
        default=1000,
        ge=1,
        le=1000,
        description="Objects on one page of a list (count); default 1000. Source: the maximum that the service allows.",
    )
    versioning: bool = Field(
        default=False, description="Whether the bucket keeps the versions of its objects (no unit); default false."
    )
    read_back: Duration | None = Field(
        default=None,
        description="Time at which all objects and versions are read once more, after the last operation, in time "
        "units; default none. delete_all must then end within check.converge: set oss.space.abort_uploads_after below.",
    )
    delete_all: bool = Field(
        default=False,
        description="Whether all objects and the bucket are deleted when the last operation has ended (no unit); default "
        "false. `feitian check` then checks for leftover files, so check.converge must be above "
        "oss.space.collect_after and collect_every together.",
    )

    @property
    def features(self) -> tuple[str, ...]:
        """See :class:`Load`."""
        return ("object-deletion",) if self.delete_all else ()

    def format_key(self, number: int) -> str:
        """The name of an object."""
        return f"o{number}"
