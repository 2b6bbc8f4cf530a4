"""Configuration of ``fuxi-jobs`` and ``fuxi-trace``: jobs submitted to Fuxi, generated or replayed from a trace."""

from typing import Annotated, Any, Literal

from pydantic import BeforeValidator, Field, model_validator

from feitian_sim.fuxi.loads.job_templates import Choice, JobFile
from feitian_sim.kernel import Bandwidth, Duration, DurationDistribution, Ratio, mark_as_text
from feitian_sim.kernel.settings.marks import Acts
from feitian_sim.workloads.lint import DataFile
from feitian_sim.workloads.paced_config import Arrival, PacedLoad, ShapedLoad
from feitian_sim.workloads.traces import FORMATS, Selection
from feitian_sim.workloads.traces.window import TraceWindow


def _as_tuple(value: Any) -> Any:
    return (value,) if isinstance(value, str) else value


class FuxiJobsLoad(PacedLoad):
    """Jobs submitted at random or fixed intervals (open loop), or with a fixed number running (closed loop)."""

    kind: Literal["fuxi-jobs"]
    jobs: tuple[Choice, ...] = Field(
        min_length=1,
        description="Jobs to submit, with a weight if needed: {weight: 2, job: ...}. A job is a description, a file "
        "with one ({kind: file, file: job.yaml}), a benchmark (wordcount, terasort, sort), or a "
        "user-defined class: file.py:Class, {kind: file.py:Class, ...fields}.",
    )
    order: Literal["random", "round-robin"] = Field(
        default="random", description="Choice of the next job: random by weight, or in turn; default random."
    )
    time_limit: DurationDistribution | None = Field(
        default=None,
        description="The user stops a job that has not ended this long after it was accepted; it then counts as failed. "
        "Default: no limit.",
    )
    resubmit_after: Duration | None = Field(
        default=None,
        gt=0,
        description="The user submits each job again this long after its end, in time units, and reads its outcome "
        "again; the job must not run twice. Default: never. Source: none.",
    )

    @property
    def features(self) -> tuple[str, ...]:
        """See :class:`Load`."""
        tasks = [task for choice in self.jobs for task in getattr(choice.job, "tasks", {}).values()]
        return ("fuxi-gangs",) if any(task.gang for task in tasks) else ()

    def data_files(self) -> list[DataFile]:
        """See :class:`Load`."""
        jobs = [choice.job for choice in self.jobs]
        return [DataFile(job.file, "It describes a job") for job in jobs if isinstance(job, JobFile)]


TraceKind = Literal["alibaba-2018", "alibaba-hour", "alibaba-2017", "alibaba-gpu", "wfformat", "swim", "tpch", "swf"]


class FuxiTraceLoad(ShapedLoad):
    """Replay of a job trace: each job is submitted at its arrival time."""

    kind: Literal["fuxi-trace"]
    format: TraceKind = Field(description=f"Format of the files: {', '.join(FORMATS)}.")
    file: Annotated[tuple[str, ...], BeforeValidator(_as_tuple)] = Field(
        min_length=1,
        description="Trace files, plain or .gz, one or several. They are searched beside the scenario, then in --data "
        "DIR or $FEITIAN_DATA.",
    )
    on_bad_row: Literal["error", "drop"] = Field(
        default="error",
        description="What to do with a row that cannot be read: reject the file (error), or skip the row and count it "
        "(drop).",
    )
    window: TraceWindow = Field(
        default_factory=TraceWindow, description="Part of the trace that is replayed. Default: all of it."
    )
    sample: Ratio = Field(
        default=1.0, gt=0, description="Share of the jobs that is replayed, chosen by a hash of their names; default all."
    )
    limit: int | None = Field(
        default=None, ge=1, description="Largest number of jobs; the first ones are used. Default: no limit."
    )
    time_scale: float = Field(
        default=1.0, gt=0, description="Factor for the times between arrivals: 0.5 doubles their rate; default 1."
    )
    duration_scale: float = Field(default=1.0, gt=0, description="Factor for the durations of instances; default 1.")
    instances_per_worker: float = Field(
        default=1.0,
        ge=1,
        description="Number of instances of a task that ran one after the other on each worker (mean), in traces "
        "whose durations are those of whole tasks; an instance takes its share of the duration. Default "
        "1: all ran at the same time, the maximum work the trace can imply. Source: not in the traces; "
        "in production 2.6 (VLDB 2014, table 1).",
    )
    default_duration: Duration = Field(
        default=mark_as_text("500ms"),
        gt=0,
        description="Duration used for tasks whose duration in the trace is 0; default 500ms. Source: half of a tick "
        "of the traces' clocks.",
    )
    rate: Bandwidth = Field(
        default=mark_as_text("50MB/s"),
        gt=0,
        description="Data that an instance processes per time, in traces that have bytes and no durations; default "
        "50MB/s. Source: own assumption, half of a disk's speed.",
    )
    reads: Literal["dataset", "nothing"] | None = Field(
        default=None,
        description="Input of jobs for which the trace gives bytes: files of pangu.dataset, chosen by the name of the "
        "input and read where they are stored; or nothing, so that the bytes only take time. Default: the "
        "dataset, if there is one. Source: the platform's design.",
    )
    memory: Ratio = Field(
        default=0.0,
        description="Share of a machine's memory that a worker requests if the trace does not say; default 0%, so that "
        "only what the trace states limits it. Source: none.",
    )
    user: str = Field(default="trace", description="User of the jobs; default trace. Source: none.")
    group: str = Field(
        default="",
        description="Quota group; default: the user's. Source: the platform's design.",
    )
    priority: int = Field(default=0, description="Larger is more urgent; default 0. Source: none.")
    package: str = Field(default="", description="Package that a worker's machine must download first; default: none.")
    arrival: Arrival | None = Field(
        default=None, description="Arrivals of the jobs, instead of the trace's times: {kind: poisson, rate: 2/s}."
    )
    clients: Annotated[int | None, Acts.DEMAND] = Field(
        default=None, ge=1, description="Number of jobs that are kept running, instead of the trace's times (count)."
    )
    ramp: Duration = Field(
        default=mark_as_text("0s"),
        description="With clients: their first jobs are spread evenly over this time; default 0s, all at once. "
        "Source: none.",
    )

    @model_validator(mode="after")
    def _check_pace(self) -> FuxiTraceLoad:
        if self.arrival is not None and self.clients is not None:
            raise ValueError("a load is open (arrival) or closed (clients), not both")
        if self.ramp and self.clients is None:
            raise ValueError("ramp needs clients: without them the trace or arrival says when jobs come")
        if self.time_scale != 1 and (self.arrival is not None or self.clients is not None):
            raise ValueError("time_scale needs the trace's own times: leave out arrival and clients")
        return self

    @property
    def selection(self) -> Selection:
        """The jobs of the trace that are replayed."""
        return Selection(self.window.start, self.window.length, self.sample, self.limit)

    @property
    def features(self) -> tuple[str, ...]:
        """See :class:`Load`."""
        return ("fuxi-gangs",) if self.format == "swf" else ()

    def data_files(self) -> list[DataFile]:
        """See :class:`Load`."""
        known = FORMATS[self.format]
        return [DataFile(name, f"It is {known.what_it_is}", read=known.read) for name in self.file]
