"""Configuration of the ``block-history`` load, whose clients take turns using random access files."""

from typing import ClassVar, Literal

from pydantic import Field, model_validator

from feitian_sim.kernel import Duration, DurationDistribution, Ratio, Size, mark_as_text
from feitian_sim.workloads.lint import LoadScope
from feitian_sim.workloads.paced_config import Load


class BlockHistoryLoad(Load):
    """Clients of Pangu that open the same few random access files in turn, and read and write single blocks."""

    keeps_files_in: ClassVar[tuple[str, ...]] = ("pangu",)

    kind: Literal["block-history"]
    over: str | None = Field(
        default=None, description="Whose files: the name of another such load. Default: files of its own."
    )
    clients: int = Field(default=3, ge=1, le=64, description="Number of clients (count); default 3.")
    files: int = Field(default=2, ge=1, description="Number of files that they share (count); default 2.")
    file_size: Size = Field(default=mark_as_text("64KiB"), gt=0, description="Size of each file; default 64KiB.")
    block_size: Size = Field(
        default=mark_as_text("4KiB"),
        ge=512,
        description="Size of the blocks, at least a disk sector of 512B; default 4KiB.",
    )
    max_opens: int = Field(
        default=10, ge=1, description="How often each client opens a file, at most (count); default 10."
    )
    operations: int = Field(
        default=10,
        ge=1,
        description="Reads, writes and flushes of a client before another one may have the file (count); default 10.",
    )
    outstanding: int = Field(
        default=1,
        ge=1,
        description="Operations of a client in flight at once, each in its own part of the file; above 1 they cover up "
        "to three blocks (count); default 1. Source: set by the experiment.",
    )
    think: DurationDistribution = Field(
        default=mark_as_text("10ms"), description="Pause of a client between operations; default 10ms."
    )
    abandon_probability: Ratio = Field(
        default=0.0,
        ge=0,
        le=1,
        description="Share of turns that end as if the client had died: it forgets what is not flushed, and closes "
        "nothing. Half of these clients wake up later and resume, when another one may have the file; default 0.",
    )
    abandon_duration: DurationDistribution = Field(
        default=mark_as_text("2m"), description="For how long such a client is silent; default 2m, as pangu.writer_lease."
    )
    stop: Duration | None = Field(default=None, description="No turn starts after this time. Default: the end.")

    @model_validator(mode="after")
    def _check_whole_blocks(self) -> BlockHistoryLoad:
        if self.file_size % self.block_size:
            raise ValueError(f"blocks of {self.block_size} bytes do not divide a file of {self.file_size}")
        if self.outstanding > self.file_size // self.block_size:
            raise ValueError(f"outstanding exceeds the {self.file_size // self.block_size} blocks of a file")
        return self

    def problems(self, scope: LoadScope) -> list[str]:
        """See :class:`Load`."""
        names = [name for name, load in scope.loads if isinstance(load, BlockHistoryLoad)]
        if self.over is None or self.over in names:
            return []
        return [f"over must name a block-history load ({', '.join(names)}), not {self.over!r}"]
