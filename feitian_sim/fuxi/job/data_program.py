"""Programs that run on real data: an instance's output and compute time follow from what it actually read.

The content of an output is stored with the output, on the disk of its machine or in its file in Pangu. So an output that
is lost, written twice or read from the wrong place shows in the job's result. The JobMaster plans with the estimates that
every program provides (:class:`~.program.TaskProgram`). Transfers, disks and cores get the real amounts.
"""

from __future__ import annotations

from collections.abc import Generator, Mapping, Sequence
from typing import Any, Protocol, runtime_checkable

from feitian_sim.fuxi.appmaster.application import ApplicationHost
from feitian_sim.fuxi.job.description import Pattern
from feitian_sim.fuxi.job.program import InstanceSight
from feitian_sim.fuxi.job.split import Split
from feitian_sim.kernel import SimulatedError, record


class ContentMissing(SimulatedError):
    """A program that runs on data reads a file of which only the size is known."""


class Content(Protocol):
    """The content of an output or of a file."""

    @property
    def size_bytes(self) -> int:
        """Its size as it is stored and sent."""
        ...

    def part(self, pattern: Pattern, number: int, parts: int) -> Content:
        """The part for one of several readers. Along a shuffle, the same key is in the part of the same number in all
        outputs; otherwise, the parts follow each other."""
        ...


@record
class DataOutput:
    """The result of an instance: its compute time on a healthy core, and its output.

    ``files``: the files that it writes if its task writes to Pangu, each as a suffix for the instance's file name and the
    content. If empty, one file holds all of the content.
    """

    compute_ns: int
    content: Content
    files: tuple[tuple[str, Content], ...] = ()


@runtime_checkable
class DataProgram(Protocol):
    """A :class:`~.program.TaskProgram` whose instances run on data."""

    def run(
        self,
        instance: InstanceSight,
        files: Sequence[tuple[Split, Content]],
        taken: Mapping[tuple[str, Pattern], Sequence[Content]],
    ) -> DataOutput:
        """The result of an instance.

        ``files``: its parts of files, each with the content of the whole file; they are offered whole, even if it reads
        only some columns. ``taken``: by earlier task and pattern, what it has read of each of their instances. Raises
        :class:`~feitian_sim.kernel.SimulatedError` when the instance fails.
        """
        ...


@runtime_checkable
class JobCommitter(Protocol):
    """Commits the output files of a job. The job succeeds only after that."""

    def commit(self, host: ApplicationHost, files: Sequence[str]) -> Generator[Any, Any, str]:
        """Commit the files of all instances that write to Pangu, in the process of the JobMaster.

        Returns the reason if the commit fails, else an empty string. A JobMaster that dies before the job has ended is
        replaced, and its successor commits again.
        """
        ...


@record
class DataRead:
    """What an instance reads of an earlier task: the same part of each of its outputs."""

    task: str
    pattern: Pattern
    number: int
    parts: int


@record
class DataWork:
    """What an instance needs to run on data. ``reads``: one for each of its offers; ``contents``: of the cell's files."""

    program: DataProgram
    sight: InstanceSight
    reads: tuple[DataRead, ...]
    contents: dict[str, Content]

    def files(self) -> list[tuple[Split, Content]]:
        """The instance's parts of files with the content of each file. Raises :class:`ContentMissing`."""
        for split in self.sight.files:
            if split.path not in self.contents:
                raise ContentMissing(f"of {split.path} only the size is known, and no content")
        return [(split, self.contents[split.path]) for split in self.sight.files]
