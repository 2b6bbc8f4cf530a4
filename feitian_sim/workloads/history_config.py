"""Configuration of history loads, whose results are checked: of Nuwa, of Pangu's files and logs, of OTS's tables, of
OSS's objects and of Shennong's dashboards."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any, Literal

from pydantic import Field

from feitian_sim.kernel import (
    Duration,
    DurationDistribution,
    IntervalDistribution,
    Size,
    SizeDistribution,
    StrictModel,
    written,
)
from feitian_sim.workloads.paced_config import Load, weight


class ScriptedOperation(StrictModel):
    """One operation of one client, begun at its time or when the client's previous one has ended."""

    client: int = Field(ge=0, description="Number of the client, from 0.")
    at: Duration = Field(description="Earliest time at which it begins.")
    op: str = Field(description="Name of the operation, one of those under ratios.")
    key: str = Field(description="Name of the file in the load's directory.")
    argument: str = Field(default="", description="Value to write, and its condition; default none.")


class HistoryLoad(Load):
    """Base class of history loads: few clients, each with one operation at a time, drawn or from a script."""

    clients: int = Field(
        default=5,
        ge=1,
        le=64,
        description="Number of clients, each with one operation at a time (count); default 5. Source: at most 10 on a "
        "key keep the check of linearizability cheap.",
    )
    operations: int = Field(default=20, ge=0, description="Number of operations of each client (count); default 20.")
    until_answered: bool = Field(
        default=False,
        description="Whether only answered operations count, so that clients go on until they have enough of them; "
        "default false.",
    )
    files: int = Field(default=3, ge=1, description="Number of files that the clients share (count); default 3.")
    think: DurationDistribution = Field(
        default=written("100ms"), description="Pause of a client between operations; default 100ms."
    )
    script: tuple[ScriptedOperation, ...] | None = Field(
        default=None, description="List of operations, used instead of random ones. Default: random operations."
    )

    def key(self, number: int) -> str:
        """The name of a file."""
        return f"f{number}"


class NuwaHistoryRatios(StrictModel):
    """Relative frequencies of Nuwa operations."""

    put: float = weight("writes of a file", 4)
    cas: float = weight("writes on condition of the version seen last (compare-and-set)", 1)
    create: float = weight("creations", 2)
    delete: float = weight("deletions", 0.5)
    fresh: float = weight("linearizable reads from the leader", 3)
    get: float = weight("reads from the client's own server", 1)
    stat: float = weight("linearizable reads of the version", 0.5)
    watch: float = weight("reads that set a watch", 0.5)
    ephemeral: float = weight("creations of ephemeral files, deleted with the session", 0.5)
    take: float = weight("takeovers of a shared ephemeral file: it is deleted, and created in the client's own session")


class NuwaHistoryLoad(HistoryLoad):
    """Clients of Nuwa whose operations are recorded as a history."""

    kind: Literal["nuwa-history"]
    ratios: NuwaHistoryRatios = Field(default_factory=NuwaHistoryRatios, description="Weights of the operations.")
    session: Duration | None = Field(default=None, gt=0, description="Session timeout. Default: nuwa.session.")
    opens_late: bool = Field(
        default=False,
        description="Whether the clients open their sessions at the start of the load; default false: the sessions "
        "exist from the beginning.",
    )


class LogHistoryLoad(Load):
    """Clients of Pangu that write log files, and take them over from each other while they are written."""

    kind: Literal["log-history"]
    logs: int = Field(default=1, ge=1, description="Number of log files (count); default 1.")
    clients: int = Field(
        default=2, ge=2, description="Number of clients that take a log over in turn, for each log (count); default 2."
    )
    record_size: SizeDistribution = Field(
        default=written("4KiB"), description="Size of a record; default 4KiB. Source: a page, as databases log them."
    )
    outstanding: int = Field(
        default=4, ge=1, description="Appends of a writer under way at once (count); default 4. Source: a group commit."
    )
    think: DurationDistribution = Field(
        default=written("10ms"), description="Pause before the next append after one has ended; default 10ms."
    )
    keep: IntervalDistribution = Field(
        default=written("1s"), description="Time after which the next client takes a log over; default 1s."
    )
    stop: Duration = Field(
        gt=0, description="Then each log is taken over for the last time, read, sealed, and read again; no default."
    )


class FileHistoryRatios(StrictModel):
    """Relative frequencies of file operations."""

    create: float = weight("creations of empty files", 4)
    rename: float = weight("renamings to another name", 2)
    delete: float = weight("deletions", 2)
    list: float = weight("listings of the directory", 2)
    exists: float = weight("checks whether a file exists", 2)
    write: float = weight("creations with content, as a snapshot of a file of file_size")
    snapshot: float = weight("snapshots under another name")
    truncate: float = weight("truncations to a drawn size")
    size: float = weight("questions for the size")
    read: float = weight("reads of a whole file")
    undelete: float = weight("deleted files brought back, which needs pangu.reclaim_after")
    open: float = weight("files opened to be written to alone")
    close: float = weight("files closed again")
    make_directory: float = weight("directories made")
    remove_directory: float = weight("directories removed")


class FileHistoryLoad(HistoryLoad):
    """Clients of Pangu that work in one directory, whose operations are recorded as a history."""

    kind: Literal["file-history"]
    ratios: FileHistoryRatios = Field(default_factory=FileHistoryRatios, description="Weights of the operations.")
    directories: int = Field(
        default=0,
        ge=0,
        description="Number of directories below the load's own into which the files are spread (count); default 0.",
    )
    file_size: Size = Field(
        default=written("256KiB"),
        gt=0,
        description="Size of the files made by ratios.write, at most a chunk, so that a read sees one moment; default "
        "256KiB.",
    )

    def key(self, number: int) -> str:
        """The path of a file below the load's directory."""
        name = super().key(number)
        return f"d{number % self.directories}/{name}" if self.directories else name


class TableHistoryRatios(StrictModel):
    """Relative frequencies of operations on rows."""

    get: float = weight("reads of a row", 4)
    put: float = weight("writes of a row", 3)
    update: float = weight("writes of all cells of a row, which is made if there is none")
    insert: float = weight("writes on condition that there is no such row", 1)
    swap: float = weight("writes on condition that the row is as the client saw it last", 2)
    delete: float = weight("deletions of a row", 1)
    pair: float = weight("writes of two rows together", 1)
    scan: float = weight("reads of all rows of a group", 1)
    batch: float = weight("writes of a row in one batch with a write to another group, whose condition never holds")


class TableHistoryLoad(HistoryLoad):
    """Clients of OTS that work on the same few rows, whose operations are recorded as a history."""

    kind: Literal["table-history"]
    ratios: TableHistoryRatios = Field(default_factory=TableHistoryRatios, description="Weights of the operations.")
    groups: int = Field(
        default=2,
        ge=1,
        description="Number of groups into which the rows are spread; all rows of a group are in one partition (count); "
        "default 2.",
    )
    row_size: Size = Field(
        default=written("1kB"), gt=0, description="Size of a row; default 1kB. Source: the records of YCSB."
    )

    def key(self, number: int) -> str:
        """The group and the name of a row."""
        return f"g{number % self.groups}/r{number // self.groups}"


class ObjectHistoryRatios(StrictModel):
    """Relative frequencies of operations on objects."""

    get: float = weight("reads of an object", 4)
    part: float = weight("reads of a part of an object")
    head: float = weight("questions for an object's entity tag")
    put: float = weight("writes of an object", 3)
    insert: float = weight("writes on condition that there is no such object", 1)
    upload: float = weight("writes of a larger object in two parts", 1)
    abort: float = weight("uploads that are given up after a part")
    contested: float = weight("uploads whose completion races with an abort")
    copy_: float = Field(
        default=0, ge=0, alias="copy", description="Weight of copies of an object that stays as it is; default 0."
    )
    delete: float = weight("deletions of an object", 1)
    list: float = weight("lists of all objects", 1)


class ObjectHistoryLoad(HistoryLoad):
    """Clients of OSS that work on the same few objects, whose operations are recorded as a history."""

    kind: Literal["object-history"]
    ratios: ObjectHistoryRatios = Field(default_factory=ObjectHistoryRatios, description="Weights of the operations.")
    object_size: Size = Field(
        default=written("40KiB"), gt=0, description="Size of an object that is written at once; default 40KiB."
    )
    part_size: Size = Field(
        default=written("100KiB"),
        gt=0,
        description="Size of each of the two parts of an upload; default 100KiB. Source: the smallest that the service "
        "takes.",
    )
    page: int = Field(
        default=1000,
        ge=1,
        le=1000,
        description="Objects on one page of a list (count); default 1000. Source: the most that the service allows.",
    )
    versioning: bool = Field(
        default=False, description="Whether the bucket keeps the versions of its objects (no unit); default false."
    )
    delete_all: bool = Field(
        default=False,
        description="Whether all objects and the bucket are deleted when the last operation has ended (no unit); default "
        "false. `feitian check` then looks for files that are left, so check.converge must be above "
        "oss.space.collect_after and collect_every together.",
    )

    @property
    def features(self) -> tuple[str, ...]:
        """See :class:`Load`."""
        return ("object-deletion",) if self.delete_all else ()

    def key(self, number: int) -> str:
        """The name of an object."""
        return f"o{number}"


class DashboardHistoryRatios(StrictModel):
    """Relative frequencies of questions to Shennong."""

    figure: float = weight("questions for a figure over time, each of shennong.analysis.figures in turn", 2)
    alarms: float = weight("questions for the alarms that fire", 1)


class DashboardHistoryLoad(HistoryLoad):
    """Users of Shennong that ask for figures and alarms, whose questions are recorded as a history."""

    kind: Literal["dashboard-history"]
    ratios: DashboardHistoryRatios = Field(
        default_factory=DashboardHistoryRatios, description="Weights of the questions."
    )
    deadline: Duration = Field(
        default=written("1s"), gt=0, description="Deadline of each question, in time units; default 1s. Source: chosen."
    )


def unscripted(script: Sequence[Any], clients: int, ops: Sequence[str]) -> list[str]:
    """Errors in a script: clients that do not exist and unknown operations."""
    wrong = [
        f"client {step.client} of the script is not among {clients} clients" for step in script if step.client >= clients
    ]
    return wrong + [
        f"there is no operation {step.op!r} (operations: {', '.join(ops)})" for step in script if step.op not in ops
    ]
