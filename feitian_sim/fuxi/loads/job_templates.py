"""Job templates: complete job descriptions, files with one, and the benchmark jobs of published papers.

* ``wordcount`` and ``terasort``: the synthetic load of the Fuxi paper (VLDB 2014, sec. 5.2). Each map and reduce
  instance takes a time that is drawn once for the job. WordCount's maps write a twentieth of what they read, Terasort's
  all of it.
* ``sort``: MapReduce sort (OSDI 2004, sec. 5.3) and GraySort: files of Pangu are read in splits, shuffled,
  sorted (:mod:`feitian_sim.fuxi.job.external_sort`), and written to Pangu.
* a user-defined class (:mod:`.custom_jobs`).
"""

from collections.abc import Mapping
from math import ceil
from pathlib import Path
from typing import Annotated, Any, ClassVar, Literal

from pydantic import AfterValidator, BeforeValidator, Field, field_validator

from feitian_sim.fuxi.job.description import JobDescription, SortConfig, check_input_paths
from feitian_sim.fuxi.job.job_file import read_job
from feitian_sim.fuxi.job.mapreduce import MapReduceConfig, MapReduceMergeConfig
from feitian_sim.fuxi.loads.custom_jobs import ByKind, OwnJob, expand_shorthand
from feitian_sim.kernel import Bandwidth, Duration, DurationDistribution, Size, Stream, StrictModel, mark_as_text
from feitian_sim.kernel.portable_math import exp
from feitian_sim.kernel.settings.marks import Acts


class _Shape(StrictModel):
    """Base class of the benchmark jobs: the user and the resources of their workers."""

    name: str = Field(default="", description="Name of the jobs, before their number. Default: the kind.")
    user: str = Field(default="user", description="User of the jobs; default user. Source: none.")
    group: str = Field(
        default="",
        description="Quota group; default: the user's. Source: the platform's design.",
    )
    priority: int = Field(default=0, description="Larger is more urgent; default 0. Source: none.")
    cpu: float = Field(default=0.5, gt=0, description="Cores of a worker; default 0.5. Source: VLDB 2014, sec. 5.2.")
    memory: Size = Field(
        default=mark_as_text("2GB"), gt=0, description="Memory of a worker; default 2GB. Source: VLDB 2014, sec. 5.2."
    )
    package: str = Field(
        default="",
        description="Package that a worker's machine must download first: a package of the cell or a file of Pangu. "
        "{number} or {number:06d} in it is the job's number, so that each job has its own. Default: none.",
    )

    def _build_worker_fields(self, name: str = "") -> dict[str, Any]:
        package = self.package
        if "{number" in package:
            package = package.format(number=int(name.rpartition("-")[2]))
        return {"resources": {"cpu": self.cpu, "memory": f"{self.memory}B"}, "package": package}

    def _describe_owner(self) -> dict[str, Any]:
        return {"user": self.user, "group": self.group, "priority": self.priority}


#: Bytes that a map writes for each byte that it reads.
_LEFT: Mapping[str, float] = frozendict({"wordcount": 0.05, "terasort": 1.0})


class PaperJob(_Shape):
    """A WordCount or Terasort job of the Fuxi paper's synthetic load."""

    kind: Literal["wordcount", "terasort"]
    maps: int = Field(ge=1, description="Map instances (count).")
    reduces: int = Field(ge=1, description="Reduce instances (count).")
    time: Annotated[DurationDistribution, Acts.COST] = Field(
        default=mark_as_text("5m"),
        description="Duration of each instance, drawn once for a job, in time units; default 5m. Source: VLDB 2014, "
        "sec. 5.2, 10 s to 10 min.",
    )
    spread: float = Field(
        default=0.0,
        ge=0,
        le=3,
        description="Variation between the instances of one job: the standard deviation of the logarithm of their "
        "durations, whose mean is ``time`` (log-normal); default 0, all take the same. Source: none; in "
        "the recorded workflows of WfCommons it is 0.26, the median of 45 groups of tasks of one name.",
    )
    split: Size = Field(
        default=mark_as_text("0B"),
        description="Input of a map; maps write 5 % of it (wordcount) or all (terasort) for the reduces; default 0B: "
        "an instance only takes its time. Source: not published.",
    )
    workers_per_instance: float = Field(
        default=1.0,
        gt=0,
        le=1,
        description="Workers of a task for each of its instances, rounded up to whole workers: below 1, instances "
        "wait for a worker that has finished another (ratio); default 1. Source: none; in Alibaba's "
        "production 0.386 (VLDB 2014, table 1: 16,295,167 workers for 42,266,899 instances).",
    )

    def build_job(self, name: str, times: Stream) -> JobDescription:
        """Build a job called ``name``, using one random draw from ``times``."""
        time = self._build_time_field(self.time.sample(times))
        left = f"{int(self.split * _LEFT[self.kind])}B"
        tasks = {
            "map": {
                "time": time,
                "output": {"bytes": left},
                **self._build_instance_fields(self.maps),
                **self._build_worker_fields(name),
            },
            "reduce": {
                "time": time,
                "after": "map",
                **self._build_instance_fields(self.reduces),
                **self._build_worker_fields(name),
            },
        }
        return JobDescription.model_validate({"name": name, "tasks": tasks, **self._describe_owner()})

    def _build_time_field(self, mean_ns: int) -> str | dict[str, Any]:
        """Return an instance duration with mean ``mean_ns``, in job-description syntax."""
        if not self.spread:
            return f"{mean_ns}ns"
        median_ns = round(mean_ns / exp(self.spread * self.spread / 2))
        return {"kind": "lognormal", "median": f"{median_ns}ns", "sigma": self.spread}

    def _build_instance_fields(self, count: int) -> dict[str, Any]:
        return {"instances": count, "workers": ceil(count * self.workers_per_instance)}


class SortJob(_Shape):
    """A job that sorts files in Pangu.

    To simulate a published sort on fewer machines, keep the per-machine data, maps, reduces, workers and inter-rack
    bandwidth unchanged. Each reduce would then read too large a part of each map's output, so set ``sort.part`` to the
    real size: a map's output divided by the real number of reduces. See ``scenarios/validation/hadoop-graysort.yaml``.
    """

    kind: Literal["sort"]
    input: Annotated[tuple[str, ...], AfterValidator(check_input_paths)] = Field(
        min_length=1, description="Files in Pangu; ``*`` and ``?`` in the last part are wildcards."
    )
    split: Size = Field(
        default=mark_as_text("64MiB"), gt=0, description="Input of a map; default 64MiB. Source: OSDI 2004, sec. 5.3."
    )
    reduces: int = Field(ge=1, description="Reduce instances (count).")
    map_rate: Bandwidth | None = Field(
        default=None, gt=0, description="Data that a map processes per time; default: bytes take no time."
    )
    reduce_rate: Bandwidth | None = Field(
        default=None, gt=0, description="Data that a reduce sorts per time; default: bytes take no time."
    )
    map_workers: Annotated[int | None, Acts.CAPACITY] = Field(
        default=None, ge=1, description="Maps that run at the same time (count); default: no limit."
    )
    reduce_workers: Annotated[int | None, Acts.CAPACITY] = Field(
        default=None, ge=1, description="Reduces that run at the same time (count); default: no limit."
    )
    streaming: bool = Field(
        default=False,
        description="Whether reduces start to fetch data while maps run, as in MapReduce (OSDI 2004, fig. 3); default "
        "false. Source: own choice: a simulated reduce fetches all known outputs before it requests more, so "
        "that with few maps for each disk all reduces wait for the same disks.",
    )
    sort: SortConfig = Field(default_factory=SortConfig, description="How maps and reduces sort; default: see each key.")
    normal_runtime: Duration = Field(
        default=mark_as_text("0s"),
        description="An instance gets a backup only after it has run longer than this; default 0s.",
    )

    @field_validator("input", mode="before")
    @classmethod
    def _wrap_single_value(cls, value: Any) -> Any:
        return (value,) if isinstance(value, str) else value

    def build_job(self, name: str, times: Stream) -> JobDescription:
        """Build a sort job called ``name``; the random stream ``times`` is not used."""
        common = {**self._build_worker_fields(name), "normal_runtime": f"{self.normal_runtime}ns", "sort": self.sort}
        tasks = {
            "map": {
                "input": {"files": list(self.input), "split": f"{self.split}B"},
                "rate": _format_bandwidth(self.map_rate),
                "workers": self.map_workers,
                "output": {"ratio": 1.0},
                **common,
            },
            "reduce": {
                "instances": self.reduces,
                "after": {"map": "stream" if self.streaming else "barrier"},
                "rate": _format_bandwidth(self.reduce_rate),
                "workers": self.reduce_workers,
                "output": {"to": "pangu", "ratio": 1.0},
                **common,
            },
        }
        return JobDescription.model_validate({"name": name, "tasks": tasks, **self._describe_owner()})


class JobFile(StrictModel):
    """A job described in its own file, YAML or JSON."""

    kind: Literal["file"]
    file: str = Field(
        description="Name of the file. It is searched beside the scenario, then in --data DIR or $FEITIAN_DATA."
    )
    name: str = Field(default="", description="Name of the jobs, before their number. Default: the job's.")

    def read(self, path: Path) -> JobDescription:
        """The job in the file. Raises ScenarioError with every mistake in it."""
        return read_job(path)


def _format_bandwidth(bandwidth: int | None) -> str | None:
    return None if bandwidth is None else f"{bandwidth}bit/s"


def _normalize_job_kind(value: Any) -> Any:
    """Default a job's ``kind`` to ``dag``, and expand the shorthand for a user-defined class."""
    return {"kind": "dag", **value} if isinstance(value, Mapping) and "kind" not in value else expand_shorthand(value)


JobTemplate = Annotated[
    Annotated[
        JobDescription | MapReduceConfig | MapReduceMergeConfig | PaperJob | SortJob | JobFile | OwnJob,
        Field(discriminator="kind"),
    ],
    BeforeValidator(_normalize_job_kind),
    ByKind(),
]


class JobChoice(StrictModel):
    """One kind of job of a load, and its relative frequency."""

    #: Wrap a bare job in ``{"job": ...}``, so that it gets the default weight of 1.
    short_for: ClassVar[str] = "job"

    weight: float = Field(default=1.0, gt=0, description="Frequency relative to the other jobs; default 1.")
    job: JobTemplate = Field(description="The job.")


def _wrap_bare_job(value: Any) -> Any:
    """Wrap a bare job in ``{"job": ...}``, so that it gets the default weight of 1."""
    return value if isinstance(value, JobChoice) or (isinstance(value, Mapping) and "job" in value) else {"job": value}


Choice = Annotated[JobChoice, BeforeValidator(_wrap_bare_job)]
