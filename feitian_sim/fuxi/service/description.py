"""The YAML description of a service: its roles, key-space partitions and hot-spot handling."""

import re
from collections.abc import Mapping
from typing import Annotated

from pydantic import Field, field_validator, model_validator

from feitian_sim.fuxi.job.description import ResourceConfig
from feitian_sim.fuxi.service.hotspot import HOTSPOT, HotLimits
from feitian_sim.fuxi.service.table import encode_integer_key
from feitian_sim.kernel import DurationDistribution, Frequency, Size, StrictModel, mark_as_text
from feitian_sim.kernel.settings.knobs import Times
from feitian_sim.kernel.settings.marks import Acts
from feitian_sim.runtime.admission import AdmissionConfig

_NAME = re.compile(r"^[A-Za-z0-9_][A-Za-z0-9_.-]*$")
_REFERENCE = re.compile(r"^[^:\n]+\.py:[A-Za-z_]\w*$")
#: A program that a subsystem of the platform brings.
_PROGRAM = re.compile(r"^[a-z]+\.(?!py$)[a-z]+$")
#: Rows of a table that certainly fit into a file of Nuwa (1 MB).
MAX_PARTITIONS = 10_000


class RoleConfig(StrictModel):
    """Configuration of one service role: a fixed number of identical workers."""

    instances: Annotated[int, Acts.CAPACITY] = Field(
        ge=1, le=100_000, description="Workers that are kept running (count)."
    )
    resources: ResourceConfig = Field(default_factory=ResourceConfig, description="Resources of one worker.")
    package: str = Field(
        default="",
        description="Package that a worker's machine must have downloaded: one of the cell, or a file of Pangu, which "
        "must be there within fuxi.tubo.launch_timeout of a worker's start; default: nothing. Source: "
        "the platform's design.",
    )
    threads: Annotated[int, Acts.CAPACITY] = Field(
        default=1, ge=1, le=1024, description="Requests that a worker works on at a time (count); default 1."
    )
    admission: AdmissionConfig = Field(
        default_factory=AdmissionConfig,
        description="Admission policy for the requests that wait for the threads of a worker that serves partitions.",
    )
    service: Annotated[DurationDistribution, Acts.COST] = Field(
        default=mark_as_text("1ms"),
        description="Service time: how long a request computes on a healthy core, in time units or a distribution; "
        "default 1ms. Source: to be measured of the service.",
    )
    program: str = Field(
        default="",
        description="Program that serves the partitions: file.py:Class with load(context), or the name of a program of "
        "the platform. Default: writes are kept, and reads compute for as long as service says. For a role without "
        "partitions: file.py:Class with run(context); default: nothing runs.",
    )
    priority: int = Field(
        default=0, description="Priority among the user's applications; larger is more urgent; default 0."
    )
    spread: bool = Field(
        default=False,
        description="Whether its workers are spread evenly over the zones and racks, as far as these have room; "
        "default false: they run where there is room first.",
    )

    @field_validator("program")
    @classmethod
    def _is_reference(cls, value: str) -> str:
        if value and _REFERENCE.match(value) is None and _PROGRAM.match(value) is None:
            raise ValueError(f"{value!r} is not file.py:Class, nor the name of a program of the platform")
        return value


class HotspotConfig(StrictModel):
    """Thresholds for detecting hot partitions, and the policy that handles them."""

    kind: str = Field(
        default="split-or-move",
        description="split-or-move, leave-alone, or file.py:Class with relieve(partitions, workers, limits).",
    )
    split_above: Annotated[Frequency, Times(0.5, 2)] = Field(
        default=mark_as_text("500/s"),
        gt=0,
        description="A partition with more requests is split; default 500/s. Source: half of what one thread does with "
        "requests of 1 ms.",
    )
    move_above: Annotated[Frequency, Times(0.5, 2)] = Field(
        default=mark_as_text("800/s"),
        gt=0,
        description="A worker with more requests sheds a partition; default 800/s. Source: as split_above, 80 % of "
        "a thread.",
    )
    imbalance: float = Field(
        default=2.0,
        ge=1,
        description="A worker above this multiple of the mean load sheds a partition (ratio); default 2. Source: "
        "own assumption.",
    )
    merge_below: Annotated[Frequency, Times(0.5, 2)] = Field(
        default=mark_as_text("0/s"),
        ge=0,
        description="Merge threshold: neighbours that together have fewer requests are merged, until there are as many "
        "partitions as at the start; default 0/s: never.",
    )

    @field_validator("kind")
    @classmethod
    def _check_kind(cls, value: str) -> str:
        if value not in HOTSPOT and _REFERENCE.match(value) is None:
            raise ValueError(f"{value!r} is none of {', '.join(HOTSPOT)}, nor file.py:Class")
        return value

    @model_validator(mode="after")
    def _check_consistency(self) -> HotspotConfig:
        if 2 * self.merge_below > self.split_above:
            raise ValueError("merge_below must be at most half of split_above: what is merged would soon be split again")
        return self


class PartitionsConfig(StrictModel):
    """Configuration of a service's key space and its partitions."""

    role: str = Field(default="", description="The role whose workers serve them; default: the first.")
    keys: int = Field(
        default=1 << 20, ge=1, le=1 << 62, description="Keys, the integers from 0 on (count); default 1048576."
    )
    count: int = Field(
        default=1,
        ge=1,
        le=MAX_PARTITIONS,
        description="Initial partitions, of the same width (count); default 1.",
    )
    bounds: tuple[bytes, ...] = Field(
        default=(),
        description="First keys of the initial partitions, in place of keys and count, for services that "
        "subsystems submit; the first one is empty. Default: by keys and count.",
    )
    max: int = Field(
        default=1000,
        ge=1,
        le=MAX_PARTITIONS,
        description="Partitions that splitting may lead to (count); default 1000. Source: own assumption.",
    )
    split_bytes: Size = Field(
        default=mark_as_text("10GiB"),
        gt=0,
        description="Split size: a partition with more data is split; default 10GiB. Source: hbase.hregion.max.filesize "
        "of HBase 2.",
    )
    commit_every: int = Field(
        default=1000,
        ge=1,
        description="Checkpoint interval: writes to a partition after which its log is rolled, for a role without a "
        "program of its own (count); default 1000. Source: own assumption, so that loading reads some hundred KB.",
    )
    hot: HotspotConfig = Field(default_factory=HotspotConfig, description="Hot spots.")

    @model_validator(mode="after")
    def _check_consistency(self) -> PartitionsConfig:
        if self.bounds and (self.bounds[0] or list(self.bounds) != sorted(set(self.bounds))):
            raise ValueError("bounds start with the empty key and only grow")
        if not self.bounds and self.count > self.keys:
            raise ValueError(f"{self.keys} keys cannot be cut into {self.count} partitions")
        count = len(self.compute_first_keys())
        if self.max < count:
            raise ValueError(f"there are {count} initial partitions, but the maximum is {self.max}")
        return self

    def compute_first_keys(self) -> tuple[bytes, ...]:
        """Return the first key of each initial partition.

        The first partition also covers all keys below the integer key range, and the last partition all keys above it.
        """
        if self.bounds:
            return self.bounds
        return b"", *[encode_integer_key(self.keys * place // self.count) for place in range(1, self.count)]

    def build_hot_limits(self) -> HotLimits:
        """Return the thresholds for the hot-spot policy."""
        hot = self.hot
        return HotLimits(
            float(hot.split_above),
            float(hot.move_above),
            hot.imbalance,
            self.max,
            self.split_bytes,
            float(hot.merge_below),
            len(self.compute_first_keys()),
        )


class ServiceDescription(StrictModel):
    """The description of a service: its name, user, quota group, roles and partitions."""

    name: str = Field(description="Its name, unique in the cell.")
    user: str = Field(default="user", description="The user that submits it; default user.")
    group: str = Field(default="", description="Quota group; default: the first that admits the user.")
    roles: Mapping[str, RoleConfig] = Field(min_length=1, description="Its roles by name.")
    partitions: PartitionsConfig | None = Field(
        default=None, description="Partitions that one of the roles serves; default: none."
    )

    @field_validator("name")
    @classmethod
    def _check_name(cls, value: str) -> str:
        if _NAME.match(value) is None:
            raise ValueError(f"a name has letters, digits, _ . - and does not start with . or -: {value!r}")
        return value

    @model_validator(mode="after")
    def _check_partition_role(self) -> ServiceDescription:
        if self.partitions is not None and self.partitions.role and self.partitions.role not in self.roles:
            raise ValueError(f"partitions.role is {self.partitions.role!r}, the roles are {', '.join(self.roles)}")
        return self

    @property
    def serving_role(self) -> int:
        """The index of the role that serves the partitions, or -1 if the service has no partitions."""
        if self.partitions is None:
            return -1
        return list(self.roles).index(self.partitions.role) if self.partitions.role else 0
