"""Configuration of the load that replays block I/O traces."""

from typing import Annotated, ClassVar, Literal

from pydantic import BeforeValidator, Field

from feitian_sim.kernel import Duration, Size, mark_as_text
from feitian_sim.workloads.lint import DataFile
from feitian_sim.workloads.paced_config import MAX_IN_FLIGHT, Load
from feitian_sim.workloads.traces.block_io import BLOCK_FORMATS
from feitian_sim.workloads.traces.window import TraceWindow


class BlockTraceLoad(Load):
    """Replay of a block I/O trace: each device is a random access file, and each request starts at its recorded time."""

    keeps_files_in: ClassVar[tuple[str, ...]] = ("pangu",)

    kind: Literal["block-trace"]
    format: Literal["msr", "mqsim", "cloudphysics"] = Field(
        description=f"Format of the files: {', '.join(BLOCK_FORMATS)}."
    )
    file: Annotated[tuple[str, ...], BeforeValidator(lambda value: (value,) if isinstance(value, str) else value)] = (
        Field(
            min_length=1,
            description="Trace files with a common clock, plain or .gz, one or several. They are searched beside the "
            "scenario, then in --data DIR or $FEITIAN_DATA.",
        )
    )
    on_bad_row: Literal["error", "drop"] = Field(
        default="error",
        description="What to do with a row that cannot be read: reject the file (error), or skip the row and count it "
        "(drop).",
    )
    window: TraceWindow = Field(
        default_factory=TraceWindow,
        description="Part of the trace that is replayed, timed from its first row. Default: all of it.",
    )
    limit: int | None = Field(
        default=None, ge=1, description="Largest number of requests; the first ones are used. Default: no limit."
    )
    time_scale: float = Field(
        default=1.0, gt=0, description="Factor for the times between requests: 0.5 doubles their rate; default 1."
    )
    block_size: Size = Field(
        default=mark_as_text("512B"),
        ge=512,
        description="Blocks of the files, in size units. A request grows to the whole blocks that it touches; larger "
        "blocks are faster to simulate. Default 512B. Source: the sector of the traces, so no request grows.",
    )
    warm: Duration = Field(
        default=mark_as_text("5s"),
        description="Time from the start to the first request, in which the files are created, in time units; default "
        "5s. Source: as for the load online.",
    )
    max_in_flight: int = Field(
        default=MAX_IN_FLIGHT,
        ge=1,
        description="Limit of unfinished requests, above which arrivals are dropped with a warning (count); default "
        f"{MAX_IN_FLIGHT}. Source: chosen; it bounds memory in an overload.",
    )

    def data_files(self) -> list[DataFile]:
        """See :class:`Load`."""
        known = BLOCK_FORMATS[self.format]
        return [DataFile(name, f"It is {known.what_it_is}", read=known.read) for name in self.file]
