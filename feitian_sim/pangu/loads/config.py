"""Configuration of Pangu's file workloads, including those that record histories for checking."""

from typing import ClassVar, Literal

from pydantic import Field, model_validator

from feitian_sim.hardware import TrafficClass
from feitian_sim.kernel import (
    Duration,
    DurationDistribution,
    IntervalDistribution,
    Size,
    SizeDistribution,
    mark_as_text,
)
from feitian_sim.kernel.settings.merge import OneValue
from feitian_sim.workloads.history_config import HistoryLoad, find_script_problems
from feitian_sim.workloads.lint import LoadScope
from feitian_sim.workloads.operation_mix import OperationMix, declare_weight
from feitian_sim.workloads.paced_config import Load, PacedLoad
from feitian_sim.workloads.popularity_config import Popularity

_POPULARITY = "Which file: uniform (default), or {kind: zipf, exponent: 0.99}."


class ClientLoad(PacedLoad):
    """Settings common to all loads of Pangu clients."""

    traffic_class: TrafficClass = Field(
        default="normal",
        alias="class",
        description="Class of its transfers on disks and NICs: online, normal or background (no unit); default "
        "normal. Source: set by the experiment; cluster.sharing has the weights.",
    )


class WriteLoad(ClientLoad):
    """A load that creates new files and writes them sequentially."""

    keeps_files_in: ClassVar[tuple[str, ...]] = ("pangu",)

    kind: Literal["write"]
    file_size: SizeDistribution = Field(description="Size of each file: 1GiB, or a distribution.")
    write_size: Size | None = Field(
        default=None, gt=0, description="Bytes of each write request, one after the other. Default: a chunk each."
    )
    lifetime: Duration | None = Field(
        default=None,
        gt=0,
        description="Each file is deleted this long after it was written, so the load's data levels off at rate x "
        "lifetime x file_size, in time units; default: never. Source: set by the experiment.",
    )
    overwrite_after: int | None = Field(
        default=None,
        ge=1,
        description="Once the load has this many files, each write replaces the oldest of them, so the fill stays "
        "constant (count); default: every file is new. Source: set by the experiment.",
    )

    @property
    def deletes(self) -> bool:
        """Whether old files are deleted."""
        return self.lifetime is not None or self.overwrite_after is not None


class ReadLoad(ClientLoad):
    """Reads of existing files."""

    kind: Literal["read"]
    read_size: SizeDistribution | None = Field(
        default=None, description="Bytes of each read, at a uniformly drawn offset. Default: the whole file."
    )
    over: str = Field(default="dataset", description="Whose files: dataset, or the name of a load. Default dataset.")
    popularity: Popularity = Field(default=mark_as_text("uniform"), description=_POPULARITY)

    def problems(self, scope: LoadScope) -> list[str]:
        """See :class:`Load`."""
        return _check_over(self.over, scope, writes=False)


class AppendLoad(ClientLoad):
    """Record appends to a few files that all clients share."""

    keeps_files_in: ClassVar[tuple[str, ...]] = ("pangu",)

    kind: Literal["append"]
    record_size: SizeDistribution = Field(description="Size of each record: 64KiB, or a distribution.")
    files: int = Field(
        default=1,
        ge=1,
        description="How many files the load creates and appends to; default 1. Source: the one shared log of "
        "GFS, SOSP 2003, sec. 6.1.3.",
    )
    popularity: Popularity = Field(default=mark_as_text("uniform"), description=_POPULARITY)


class MixRatios(OperationMix, OneValue):
    """Relative frequencies of operations."""

    read: float = declare_weight("reads")
    write: float = declare_weight("writes of new files")
    append: float = declare_weight("record appends")
    snapshot: float = declare_weight("snapshots of the files that are appended to")
    truncate: float = declare_weight("truncations of the files that are appended to, to a drawn size")
    rename: float = declare_weight("renamings of files written or snapshotted")
    delete: float = declare_weight("deletions of files written or snapshotted")

    @model_validator(mode="after")
    def _check_weights(self) -> MixRatios:
        if self.read + self.write + self.append <= 0:
            raise ValueError("one of read, write and append needs a weight above 0")
        if self.snapshot + self.truncate and not self.append:
            raise ValueError("snapshot and truncate are for files that are appended to: append needs a weight above 0")
        if self.rename + self.delete and not self.write + self.snapshot:
            raise ValueError("rename and delete need files: write or snapshot needs a weight above 0")
        return self


class MixLoad(ClientLoad):
    """Reads, writes and appends in given proportions."""

    keeps_files_in: ClassVar[tuple[str, ...]] = ("pangu",)

    kind: Literal["mix"]
    ratios: MixRatios = Field(description="Weights: {read: 0.8, write: 0.2}.")
    file_size: SizeDistribution | None = Field(default=None, description="Needed when ratios.write is above 0.")
    record_size: SizeDistribution | None = Field(default=None, description="Needed when ratios.append is above 0.")
    read_size: SizeDistribution | None = Field(default=None, description="Of each read. Default: the whole file.")
    files: int = Field(default=1, ge=1, description="How many files the appends go to. Default 1.")
    over: str = Field(
        default="dataset", description="Whose files are read: dataset, own, or the name of a load. Default dataset."
    )
    popularity: Popularity = Field(default=mark_as_text("uniform"), description=_POPULARITY)

    @model_validator(mode="after")
    def _check_sizes(self) -> MixLoad:
        if self.ratios.write and self.file_size is None:
            raise ValueError("file_size is needed: ratios.write is above 0")
        if self.ratios.append and self.record_size is None:
            raise ValueError("record_size is needed: ratios.append is above 0")
        return self

    def problems(self, scope: LoadScope) -> list[str]:
        """See :class:`Load`."""
        return _check_over(self.over, scope, writes=_writes(self)) if self.ratios.read > 0 else []


class LogHistoryLoad(Load):
    """A workload whose Pangu clients write log files and take over each other's logs mid-write."""

    keeps_files_in: ClassVar[tuple[str, ...]] = ("pangu",)

    kind: Literal["log-history"]
    logs: int = Field(default=1, ge=1, description="Number of log files (count); default 1.")
    clients: int = Field(
        default=2, ge=2, description="Number of clients that take a log over in turn, for each log (count); default 2."
    )
    readers: int = Field(
        default=0,
        ge=0,
        description="Further clients of each log that read records as soon as they are acknowledged, and its snapshots, "
        "with a pause of think (count); default 0. Source: set by the experiment.",
    )
    record_size: SizeDistribution = Field(
        default=mark_as_text("4KiB"), description="Size of a record; default 4KiB. Source: a page, as databases log them."
    )
    outstanding: int = Field(
        default=4, ge=1, description="Appends of a writer in flight at once (count); default 4. Source: a group commit."
    )
    think: DurationDistribution = Field(
        default=mark_as_text("10ms"), description="Pause before the next append after one has ended; default 10ms."
    )
    keep: IntervalDistribution = Field(
        default=mark_as_text("1s"), description="Time after which the next client takes a log over; default 1s."
    )
    stop: Duration = Field(
        gt=0, description="Then each log is taken over for the last time, read, sealed, and read again; no default."
    )


class FileHistoryRatios(OperationMix, OneValue):
    """Relative frequencies of file operations."""

    create: float = declare_weight("creations of empty files", 4)
    rename: float = declare_weight("renamings to another name", 2)
    delete: float = declare_weight("deletions", 2)
    list: float = declare_weight("listings of the directory", 2)
    exists: float = declare_weight("checks whether a file exists", 2)
    write: float = declare_weight("creations with content, as a snapshot of a file of file_size")
    snapshot: float = declare_weight("snapshots under another name")
    truncate: float = declare_weight("truncations to a drawn size")
    size: float = declare_weight("queries of the size")
    read: float = declare_weight("reads of a whole file")
    undelete: float = declare_weight("deleted files brought back, which needs pangu.reclaim_after")
    open: float = declare_weight("files opened to be written to alone")
    close: float = declare_weight("files closed again")
    make_directory: float = declare_weight("directories made")
    remove_directory: float = declare_weight("directories removed")


class FileHistoryLoad(HistoryLoad):
    """A load whose Pangu clients work in one directory and record their operations as a history."""

    keeps_files_in: ClassVar[tuple[str, ...]] = ("pangu",)

    kind: Literal["file-history"]
    ratios: FileHistoryRatios = Field(default_factory=FileHistoryRatios, description="Weights of the operations.")
    directories: int = Field(
        default=0,
        ge=0,
        description="Number of directories below the load's own into which the files are spread (count); default 0.",
    )
    file_size: Size = Field(
        default=mark_as_text("256KiB"),
        gt=0,
        description="Size of the files made by ratios.write, at most a chunk, so that a read sees one moment; default "
        "256KiB.",
    )

    def format_key(self, number: int) -> str:
        """The path of a file below the load's directory."""
        name = super().format_key(number)
        return f"d{number % self.directories}/{name}" if self.directories else name

    def problems(self, scope: LoadScope) -> list[str]:
        """See :class:`Load`."""
        return find_script_problems(self.script or (), self.clients, tuple(FileHistoryRatios.model_fields))


def _check_over(over: str, scope: LoadScope, *, writes: bool) -> list[str]:
    if over == "dataset":
        has_dataset = "pangu" in scope.configs and scope.configs["pangu"].dataset is not None
        return [] if has_dataset else ["there is no dataset to read: add pangu.dataset, or say over: <name of a load>"]
    if over == "own":
        return [] if writes else ["over: own needs a load that also writes: a mix with ratios.write above 0"]
    writers = [name for name, other in scope.loads if _writes(other)]
    if over in writers:
        return []
    return [f"no load called {over!r} writes files (over: dataset, own{''.join(', ' + name for name in writers)})"]


def _writes(load: object) -> bool:
    return load.ratios.write > 0 if isinstance(load, MixLoad) else isinstance(load, WriteLoad | AppendLoad)
