"""Task programs that process real data: output and compute time depend on the content actually read.

Each output's content is stored with it, on a local disk or in its Pangu file. So an output that is lost, written twice or
read from the wrong place changes the job's result. The JobMaster plans with the estimates that every program provides
(:class:`~.program.TaskProgram`), but transfers, disks and CPUs are charged the real amounts.
"""

from collections.abc import Generator, Mapping, Sequence
from typing import Any, Protocol, runtime_checkable

from feitian_sim.fuxi.appmaster.application import ApplicationHost
from feitian_sim.fuxi.job.description import Pattern
from feitian_sim.fuxi.job.program import InstanceView
from feitian_sim.fuxi.job.split import Split
from feitian_sim.kernel import SimulatedError, record


class ContentMissing(SimulatedError):
    """Raised when a program needs the content of a file for which only the size is simulated."""


class Content(Protocol):
    """The content of an output or of a file."""

    @property
    def size_bytes(self) -> int:
        """The size of the content when it is stored or sent."""
        ...

    def select_part(self, pattern: Pattern, number: int, parts: int) -> Content:
        """Return part ``number`` of ``parts``, for one of several readers.

        In a shuffle, a given key has the same part number in every output. Otherwise the parts are consecutive ranges.
        """
        ...


@record
class DataOutput:
    """The result of a task instance: its compute time on a CPU that is not slowed down, and its output.

    ``files`` lists the files to write if the task writes to Pangu, as (file name suffix, content) pairs. If it is empty,
    one file holds all of the content.
    """

    compute_ns: int
    content: Content
    files: tuple[tuple[str, Content], ...] = ()


@runtime_checkable
class DataProgram(Protocol):
    """A :class:`~.program.TaskProgram` that processes real data instead of only simulating its size."""

    def run(
        self,
        instance: InstanceView,
        files: Sequence[tuple[Split, Content]],
        taken: Mapping[tuple[str, Pattern], Sequence[Content]],
    ) -> DataOutput:
        """Run one instance and return its result.

        ``files`` holds the instance's file splits, each with the content of the whole file; they are offered whole, even
        if the instance reads only some columns. ``taken`` maps each (upstream task, pattern) to the content read from
        each instance of that task. Raises :class:`~feitian_sim.kernel.SimulatedError` when the instance fails.
        """
        ...


@runtime_checkable
class JobCommitter(Protocol):
    """Takes over the output files of a job once they have their final names. The job succeeds only after that.

    The job can still fail after the commit, so Fuxi never deletes these files: their new owner does.
    """

    def commit(self, host: ApplicationHost, files: Sequence[str]) -> Generator[Any, Any, str]:
        """Commit the files of all instances that write to Pangu, in the process of the JobMaster.

        Returns the reason if the commit fails, else an empty string. A JobMaster that dies before the job has ended is
        replaced, and its successor commits again.
        """
        ...


@record
class DataRead:
    """Identifies the part that an instance reads from every output of an upstream task."""

    task: str
    pattern: Pattern
    number: int
    parts: int


@record
class DataWork:
    """The program and inputs that a task instance needs to run on real data.

    ``reads`` has one entry per upstream task whose local output is read. ``contents`` maps the paths of the cell's files
    to their content.
    """

    program: DataProgram
    sight: InstanceView
    reads: tuple[DataRead, ...]
    contents: dict[str, Content]

    def list_files(self) -> list[tuple[Split, Content]]:
        """Return the instance's file splits, each with its file's content. Raises :class:`ContentMissing`."""
        for split in self.sight.files:
            if split.path not in self.contents:
                raise ContentMissing(f"of {split.path} only the size is known, and no content")
        return [(split, self.contents[split.path]) for split in self.sight.files]
