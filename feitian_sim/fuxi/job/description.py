"""The description of a job, in YAML or JSON: tasks by name, their resources, inputs, outputs, and the edges between
them.

Errors that do not depend on the cell are reported here, with the name of the task and the remedy; :mod:`.plan` then
checks the description against a cell.
"""

import re
from collections.abc import Mapping
from difflib import get_close_matches
from typing import Annotated, Any, Literal, Self

from pydantic import BeforeValidator, Field, field_validator, model_validator

from feitian_sim.fuxi.job.graph import describe_cycle
from feitian_sim.fuxi.job.program import Reference, is_reference
from feitian_sim.fuxi.resources import ONE_GPU, build_gpu_request
from feitian_sim.kernel import (
    Bandwidth,
    Duration,
    DurationDistribution,
    Ratio,
    Size,
    SizeDistribution,
    StrictModel,
    limits,
    mark_as_text,
)
from feitian_sim.kernel.settings.knobs import IfDefault
from feitian_sim.kernel.settings.marks import Acts
from feitian_sim.kernel.settings.merge import OneValue

_NAME = re.compile(r"^[A-Za-z0-9_][A-Za-z0-9_.-]*$")

Pattern = Literal["shuffle", "one-to-one", "broadcast", "none"]


def check_input_paths(value: tuple[str, ...]) -> tuple[str, ...]:
    """Return the input paths of a task. Raises ValueError for a path that cannot name files in Pangu."""
    for path in value:
        if not path.startswith("/") or path.endswith("/"):
            raise ValueError(f"a path in Pangu starts with / and names a file: {path!r}")
        if any(mark in path.rpartition("/")[0] for mark in "*?"):
            raise ValueError(f"* and ? are allowed only in the last part of a path: {path!r}")
    return value


class ResourceConfig(StrictModel):
    """The resources of one worker of a task."""

    cpu: float = Field(
        default=0.5,
        gt=0,
        le=100_000,
        description="Cores; default 0.5 for a task of a job. Source: Fuxi, VLDB 2014, sec. 5.2.",
    )
    memory: Size = Field(
        default=mark_as_text("2GiB"), gt=0, description="Memory; default 2GiB. Source: Fuxi, VLDB 2014, sec. 5.2."
    )
    storage: Size = Field(
        default=mark_as_text("0B"), description="Local storage; default none. Source: none is measured."
    )
    virtual: Mapping[str, Annotated[int, Field(ge=0)]] = Field(
        default_factory=dict,
        description="Virtual resources by name (count); default none. Source: the platform's design.",
    )

    gpu: float | None = Field(
        default=None,
        gt=0,
        description="GPUs (count): whole ones, or a share of one; default none. Source: GPU sharing as in Alibaba's "
        "cluster-trace-gpu-v2023.",
        examples=[0.5],
    )
    gpu_model: str | Annotated[tuple[str, ...], Field(min_length=1)] | None = Field(
        default=None,
        description="Model that the GPUs must be of (cluster.machine.gpu), or several of which any will do; default: "
        "any. Source: as gpu.",
        examples=["V100", ["V100M16", "V100M32"]],
    )

    @model_validator(mode="after")
    def _check_gpus(self) -> Self:
        if self.gpu is not None and self.gpu > 1 and self.gpu != int(self.gpu):
            raise ValueError(f"gpu: a worker has whole GPUs or a share of one, not {self.gpu:g}: round it")
        if self.gpu_model is not None and self.gpu is None:
            raise ValueError("gpu_model needs gpu: how many, or which share of one")
        return self

    def compute_amounts(self) -> dict[str, int]:
        """Return the resource amounts by name, in the units of resource vectors."""
        physical = {"cpu": max(1, round(self.cpu * 1000)), "memory": self.memory, "storage": self.storage}
        models = (self.gpu_model,) if isinstance(self.gpu_model, str) else self.gpu_model or ()
        gpus = build_gpu_request(0 if self.gpu is None else max(1, round(self.gpu * ONE_GPU)), models)
        return {**physical, **self.virtual, **gpus}


class EdgeConfig(StrictModel):
    """The dependency of a task on another one."""

    mode: Literal["barrier", "stream"] = Field(
        default="barrier",
        description="barrier: starts when all of the other's instances are done; stream: starts before, takes its "
        "input as it is produced and ends not before the other; default barrier. Source: the platform's design.",
    )
    pattern: Pattern = Field(
        default="shuffle",
        description="How the other task's output is divided: shuffle (each instance an equal part of every output), "
        "one-to-one (whole outputs, dealt out in order), broadcast (all of it), none (order alone); default shuffle. "
        "Source: Dryad, EuroSys 2007, sec. 3.",
    )


def _expand_edges(value: Any) -> Any:
    """Expand the shorthands ``map``, ``[map, filter]`` and ``{map: stream}`` into a mapping of edges."""
    if isinstance(value, str):
        return {value: {}}
    if isinstance(value, (list, tuple)):
        return {name: {} for name in value}
    if isinstance(value, Mapping):
        return {name: edge or {} for name, edge in value.items()}
    return value


def _expand_edge(value: Any) -> Any:
    return {"mode": value} if isinstance(value, str) else value


#: Accepts ``stream`` as shorthand for the full form.
Edge = Annotated[EdgeConfig, BeforeValidator(_expand_edge)]


class InputConfig(StrictModel):
    """The Pangu files that a task reads; they are divided into splits among its instances."""

    files: tuple[str, ...] = Field(
        default=(), description="Paths in Pangu; ``*`` and ``?`` in the last part are wildcards; default: see ``bytes``."
    )
    bytes: Size | None = Field(
        default=None,
        gt=0,
        description="Bytes to read: the first of ``files``, or without those, consecutive files of the dataset from a "
        "random one on, more than once if it is smaller; default: all of ``files``. Source: the job.",
    )
    split: Size | None = Field(
        default=None,
        gt=0,
        description="Bytes of one split; default: a chunk of Pangu. Source: MapReduce, OSDI 2004, sec. 3.1.",
    )

    @field_validator("files", mode="before")
    @classmethod
    def _wrap_single_path(cls, value: Any) -> Any:
        return (value,) if isinstance(value, str) else value

    @field_validator("files")
    @classmethod
    def _check_paths(cls, value: tuple[str, ...]) -> tuple[str, ...]:
        return check_input_paths(value)

    @model_validator(mode="after")
    def _check_extent(self) -> InputConfig:
        if not self.files and self.bytes is None:
            raise ValueError("give the paths to read as files, or a size of the dataset as bytes, such as bytes: 10GiB")
        return self


class OutputConfig(StrictModel):
    """A task instance's output: where it goes, and its size (``ratio`` times the input, plus ``bytes``)."""

    to: Literal["local", "pangu"] = Field(
        default="local",
        description="local: on the machine's own disk, for the tasks behind it; pangu: a file that stays; default "
        "local. Source: MapReduce, OSDI 2004, sec. 3.1.",
    )
    bytes: SizeDistribution = Field(
        default=mark_as_text("0B"), description="Bytes beside the share; default 0B. Source: to be measured of the job."
    )
    ratio: float = Field(
        default=0.0, ge=0, description="Bytes for each byte read (ratio); default 0. Source: to be measured of the job."
    )
    path: str = Field(
        default="",
        description="Directory in Pangu to which the job adds its files when it succeeds; "
        "default /fuxi/NAME OF THE JOB/NAME OF THE TASK. Source: none.",
    )


class SortConfig(StrictModel):
    """Settings for the external merge sort of each instance's input (:mod:`.external_sort`)."""

    memory: Ratio = Field(
        default=0.7,
        gt=0,
        description="Share of a worker's memory that holds the data while it is sorted; default 70%. Source: Hadoop, "
        "mapreduce.reduce.shuffle.input.buffer.percent.",
    )
    fan_in: int = Field(
        default=10,
        ge=2,
        description="Sorted runs that are merged at a time (count); default 10. Source: Hadoop, "
        "mapreduce.task.io.sort.factor.",
    )
    read: Size = Field(
        default=mark_as_text("128KiB"),
        gt=0,
        description="Bytes of one run that a merge reads before the disk's head moves to the next run; default 128KiB. "
        "Source: Linux, read_ahead_kb.",
    )
    part: Size | None = Field(
        default=None,
        gt=0,
        description="Bytes of an earlier instance's output that are read at a time, with a move of the disk's head for "
        "each; default: the instance's whole part of it. A sort that is simulated at a smaller size has fewer and "
        "larger parts than the real one: give the real part, which is the output of a map divided by the number of "
        "reduces. Source: Riffle, EuroSys 2018, sec. 2.2.",
    )
    moves: int = Field(
        default=2,
        ge=0,
        description="Moves of the disk's head for a part: to its entry in the output's index, and to the part (count); "
        "default 2. Source: Hadoop, file.out.index and file.out; Spark, IndexShuffleBlockResolver.",
    )


class TaskConfig(StrictModel):
    """One task: its instances do the same work on different parts of the input."""

    instances: int | None = Field(
        default=None,
        ge=1,
        le=limits.INSTANCES.maximum,
        description="Instances (count); default: one a split of its input files. Source: the job.",
    )
    resources: ResourceConfig = Field(default_factory=ResourceConfig, description="What one of its workers needs.")
    after: Annotated[Mapping[str, Edge], BeforeValidator(_expand_edges), OneValue] = Field(
        default_factory=dict, description="Tasks that it depends on: a name, names, {name: stream}, or whole edges."
    )
    input: InputConfig | None = Field(default=None, description="Files that it reads; default none.")
    time: Annotated[DurationDistribution, Acts.COST] = Field(
        default=mark_as_text("0s"),
        description="Compute time of an instance besides per-byte time, in time units; default 0s. Source: to be "
        "measured.",
    )
    times: tuple[Duration, ...] = Field(
        default=(), description="The same for each instance by number, in place of time. Source: a trace."
    )
    rate: Bandwidth | None = Field(
        default=None,
        gt=0,
        description="Rate at which an instance processes input; default: no time for bytes. Source: measured.",
    )
    sort: SortConfig | None = Field(
        default=None,
        description="How its instances sort what they read; default: they do not sort. Source: MapReduce, OSDI 2004, "
        "sec. 4.2 and 5.3.",
    )
    output: OutputConfig = Field(default_factory=OutputConfig, description="The output of an instance.")
    workers: Annotated[int | None, Acts.CAPACITY] = Field(
        default=None, ge=1, description="Workers at once (count); default: as many as instances. Source: the job."
    )
    gang: bool = Field(
        default=False,
        description="Whether its instances start together and hold their resources until the last has ended, as the "
        "ranks of an MPI or training job do. If one worker is lost, all unfinished instances start again. The master of "
        "a job of gangs alone takes no resources; default false. Source: Feitelson and Rudolph's rigid jobs, JSSPP 1996.",
    )
    requested_time: Duration | None = Field(
        default=None,
        gt=0,
        description="The user's estimate of a gang's run time, by which it is backfilled, in time units; a gang that "
        "runs longer is not stopped; default: unknown. Source: field 9 of the Standard Workload Format.",
    )
    checkpoint_every: Annotated[Duration | None, IfDefault("30ms", "100ms")] = Field(
        default=None,
        gt=0,
        description="Computing time between two checkpoints of an instance, in time units. After a failure or a "
        "preemption it resumes from its last one, and a gang from the last one of all its instances; default: none, it "
        "starts from the beginning. Source: Young, CACM 1974.",
    )
    checkpoint_cost: Annotated[Duration, IfDefault("1ms", "3ms"), Acts.COST] = Field(
        default=mark_as_text("0s"),
        description="How long an instance pauses to write a checkpoint, in time units; default 0s. Source: to be "
        "measured of the job.",
    )
    restore_cost: Annotated[Duration, IfDefault("1ms", "20ms"), Acts.COST] = Field(
        default=mark_as_text("0s"),
        description="How long an instance takes to load a checkpoint once its worker has started, in time units; default "
        "0s. Source: to be measured of the job.",
    )
    threads: bool = Field(
        default=False,
        description="Thread mode: workers are threads of one process a machine and need no start of their own; default "
        "false, process mode. Source: the platform's design.",
    )
    package: str = Field(
        default="",
        description="What a worker's machine must have downloaded: a package of the cell, or a file of Pangu, which "
        "must be there within fuxi.tubo.launch_timeout of a worker's start; default: nothing. Source: "
        "the platform's design.",
    )
    memory_used: Size | None = Field(
        default=None,
        description="Memory that a worker really uses; default: a fraction of its request. Source: the platform's "
        "design.",
    )
    normal_runtime: Duration = Field(
        default=mark_as_text("0s"),
        description="An instance that has run no longer than this gets no backup instance, in time units; default 0s. "
        "Source: Fuxi, VLDB 2014, sec. 4.3.2, set by the user.",
    )
    backup: bool | None = Field(
        default=None,
        description="Whether stragglers get backup instances; default as the cell's. Source: the platform's design.",
    )
    failures: Ratio = Field(
        default=0.0, le=1, description="Share of attempts of its instances that fail; default 0. Source: the job."
    )
    priority: int | None = Field(
        default=None,
        description="Priority of its workers, larger first; default: the job's. Source: the platform's design.",
    )
    program: Reference | None = Field(
        default=None,
        description="A class of the user's own, file.py:Class or {kind: file.py:Class, ...fields}, that says what "
        "instances compute and leave, in place of time, times, rate and output's bytes and ratio; it may also say what "
        "they read of their files and which attempts fail; default none. Source: the user.",
    )

    @field_validator("instances", mode="before")
    @classmethod
    def _check_instances(cls, value: Any) -> Any:
        if isinstance(value, int) and not isinstance(value, bool) and not 1 <= value <= limits.INSTANCES.maximum:
            raise ValueError(f"a task has 1 to {limits.INSTANCES.maximum:,} instances, not {value:,}")
        return value

    @field_validator("program")
    @classmethod
    def _check_program(cls, value: Reference | None) -> Reference | None:
        if value is not None and not is_reference(value):
            raise ValueError(f"a program is file.py:Class or {{kind: file.py:Class}}; found {value!r}")
        return value

    @model_validator(mode="after")
    def _check_consistency(self) -> TaskConfig:
        if self.instances is None and self.input is None and not self.times:
            raise ValueError("give the number of instances, or input files whose splits they are")
        if self.times and self.instances not in (None, len(self.times)):
            raise ValueError(f"{self.instances} instances need as many times, not {len(self.times)}")
        if self.requested_time is not None and not self.gang:
            raise ValueError("requested_time is that of a gang: add gang: true (a gang may have one instance)")
        if self.gang and (self.workers is not None or self.backup):
            raise ValueError(
                "a gang has one worker for each instance, and no backup instances: remove workers and backup"
            )
        return self


class JobDescription(StrictModel):
    """A job: a graph of tasks."""

    kind: Literal["dag"] = Field(default="dag", description="A graph of tasks.")
    name: str = Field(description="Its name, unique in the cell while it runs.")
    user: str = Field(default="user", description="The user that submits it; default user. Source: none.")
    group: str = Field(
        default="",
        description="Quota group; default: the user's. Source: the platform's design.",
    )
    priority: int = Field(default=0, description="Larger is more urgent; default 0. Source: none.")
    tasks: Mapping[str, TaskConfig] = Field(min_length=1, description="Its tasks by name.")

    @property
    def is_rigid(self) -> bool:
        """Whether all its tasks are gangs."""
        return all(task.gang for task in self.tasks.values())

    @field_validator("name")
    @classmethod
    def _check_name(cls, value: str) -> str:
        if not _NAME.match(value):
            raise ValueError(f"a name is made of letters, digits, _, . and -, as in sort-1; found {value!r}")
        return value

    @model_validator(mode="after")
    def _check_graph(self) -> JobDescription:
        for name, task in self.tasks.items():
            if not _NAME.match(name):
                raise ValueError(f"a task's name is made of letters, digits, _, . and -; found {name!r}")
            for other, edge in task.after.items():
                if other not in self.tasks:
                    near = get_close_matches(other, self.tasks, n=1)
                    hint = f"; did you mean {near[0]!r}?" if near else f" (tasks: {', '.join(self.tasks)})"
                    raise ValueError(f"task {name!r} is after {other!r}, which the job does not have{hint}")
                if edge.mode == "stream" and task.gang:
                    raise ValueError(f"task {name!r} is a gang and cannot stream from {other!r}: write a barrier")
                if edge.mode == "stream" and edge.pattern != "none" and self.tasks[other].output.to == "pangu":
                    raise ValueError(
                        f"task {name!r} streams from {other!r}, whose output is in Pangu only when it is whole: "
                        f"let {other!r} leave it local, or write a barrier"
                    )
        message = describe_cycle({name: tuple(task.after) for name, task in self.tasks.items()})
        if message:
            raise ValueError(message)
        return self
