"""Configuration of ODPS: the section ``odps:`` of a scenario."""

import re
from collections.abc import Mapping
from datetime import date  # noqa: TID251 (values of columns, not simulated time)
from math import fsum
from typing import Annotated

from pydantic import Field, field_validator, model_validator

from feitian_sim.fuxi.job.description import ResourceConfig
from feitian_sim.hardware.config import ClusterConfig
from feitian_sim.hardware.location import FirstLeader
from feitian_sim.kernel import Duration, Ratio, Size, StrictModel, mark_as_text
from feitian_sim.kernel.settings.knobs import OneOf, Times
from feitian_sim.kernel.settings.marks import Acts, Basis, Recovery
from feitian_sim.kernel.settings.types import keep_defaults
from feitian_sim.runtime.admission import REORDERING, HandlerAdmissionConfig
from feitian_sim.runtime.lint import KeyPath
from feitian_sim.services.common.requests import MasterClientConfig

#: The project of tables and loads that name none.
DEFAULT_PROJECT = "default"
#: Dates in statistics count in days from this one.
EPOCH = date(1970, 1, 1)
#: A statement that starts a program: its reference, the input table, the output table.
PROGRAM_STATEMENT = re.compile(r"^\s*(?:--[^\n]*\n\s*)*jar\s+(\S+\.py:\w+)\s+(\w+)\s+(\w+)\s*$", re.IGNORECASE)


class ProjectConfig(StrictModel):
    """Project: tables and queries that belong together, and their quota."""

    group: str = Field(
        default="",
        description="Quota group of Fuxi (fuxi.schedule.groups) in which its queries run; default: the first one. All "
        "queries of the project share it.",
    )
    queries: Annotated[int, Times(0.5, 2), Acts.CAPACITY] = Field(
        default=100,
        ge=1,
        description="Maximum queries that run at once (count); others wait in their order; default 100. Source: own "
        "assumption, above what the scenarios need.",
    )
    storage: Size | None = Field(
        default=None, gt=0, description="Maximum bytes in its tables, in size units; default: no limit."
    )


class ColumnStatisticsConfig(StrictModel):
    """Statistics of a column."""

    distinct: float | None = Field(
        default=None,
        gt=0,
        description="Different values other than NULL (count), taken as equally frequent. Few of them skew a shuffle by "
        "this column. Default: as many as fit between low and high for integers and dates, 2 for BOOLEAN, else unknown.",
    )
    width: float | None = Field(default=None, gt=0, description="Mean size of a value (bytes); default: by its type.")
    nulls: Ratio = Field(
        default=0.0,
        description="Share of rows without a value (ratio); default 0. A shuffle by this column sends them all to one "
        "instance.",
    )
    most_common: tuple[Annotated[Ratio, Field(gt=0)], ...] = Field(
        default=(),
        description="Share of all rows that each of its most frequent values has (ratios), as PostgreSQL's "
        "most_common_freqs: [30%] is one hot key. In a partition column these are its first values. Default: none.",
    )
    low: float | date | None = Field(
        default=None,
        description="Lowest value (number or date); default: unknown. A partition column has each whole number from "
        "low to high, or each day or month if they are written as 2024-01-31, 20240131 or 202401.",
    )
    high: float | date | None = Field(default=None, description="Highest value, likewise; default: unknown.")
    values: tuple[int | str, ...] = Field(
        default=(), description="The values of a partition column, instead of low and high. Default: none."
    )

    @field_validator("values", mode="before")
    @classmethod
    def _format_dates(cls, values: object) -> object:
        if not isinstance(values, list | tuple):
            return values
        return [value.isoformat() if isinstance(value, date) else value for value in values]

    @property
    def bounds(self) -> tuple[float, float] | None:
        """``low`` and ``high`` as numbers, a date in days since 1970; None if they are unknown."""
        if self.low is None or self.high is None:
            return None
        low, high = ((bound - EPOCH).days if isinstance(bound, date) else bound for bound in (self.low, self.high))
        return low, high

    @property
    def other_share(self) -> float:
        """The share of rows that have neither NULL nor one of the most common values."""
        return 1 - fsum((self.nulls, *self.most_common))

    @model_validator(mode="after")
    def _check_most_common(self) -> ColumnStatisticsConfig:
        if self.most_common and self.other_share <= 0:
            raise ValueError("most_common and nulls must add up to less than 100%: the other values share the rest")
        if self.distinct is not None and self.distinct <= len(self.most_common):
            raise ValueError("most_common needs fewer entries than distinct: the other values share the rest")
        return self

    @model_validator(mode="after")
    def _check_bounds(self) -> ColumnStatisticsConfig:
        if (self.low is None) != (self.high is None):
            raise ValueError("low and high have an effect only together: give both, or neither")
        if isinstance(self.low, date) != isinstance(self.high, date):
            raise ValueError("one of low and high is a date and the other a number: write both alike")
        if self.bounds is not None and self.bounds[0] > self.bounds[1]:
            low, high = (str(bound).removesuffix(".0") for bound in (self.low, self.high))
            raise ValueError(f"low ({low}) is above high ({high}): swap them")
        if self.values and self.bounds is not None:
            raise ValueError("values replaces low and high: give one or the other")
        return self


class TableConfig(StrictModel):
    """A table that exists from the start of the run, defined by a data file or only by statistics."""

    name: str = Field(pattern=r"^[A-Za-z_][A-Za-z0-9_]*$", description="Its name.")
    project: str = Field(default=DEFAULT_PROJECT, description="Its project; default: default.")
    file: str | None = Field(
        default=None,
        description="CSV (also .gz) or Parquet file with its rows. Searched beside the scenario, in --data DIR "
        "or $FEITIAN_DATA. Default: none, then rows and columns say how large it is.",
    )
    columns: str | None = Field(
        default=None,
        description="Its columns as in CREATE TABLE: 'o_orderkey BIGINT, o_comment STRING'. Default: those of the file, "
        "with the types that it has.",
    )
    partitioned_by: tuple[str, ...] = Field(
        default=(),
        description="Columns by whose values it is partitioned; they take no space in its files. Without a file, their "
        "statistics give the values. Default: none.",
    )
    rows: int | None = Field(default=None, ge=0, description="Rows (count) of a table without a file.")
    statistics: Mapping[str, ColumnStatisticsConfig] = Field(
        default_factory=dict, description="Statistics of columns by name, for a table without a file. Default: none."
    )
    files: Annotated[int, OneOf(1, 2, 3)] = Field(
        default=1,
        ge=1,
        description="Files in which each partition lies (count); default 1. Source: set by the experiment.",
    )
    lifecycle: int = Field(
        default=0, ge=0, description="Days without a change after which it is deleted (count); default 0: never."
    )

    @model_validator(mode="after")
    def _check_table_definition(self) -> TableConfig:
        if (self.file is None) == (self.rows is None):
            detail = "both are given" if self.file is not None else "neither is given"
            raise ValueError(f"{self.name} needs a file with its rows, or rows, the number of them: {detail}")
        if self.file is None and self.columns is None:
            raise ValueError(
                f"{self.name} has no file: its columns are needed, as in 'o_orderkey BIGINT, o_comment STRING'"
            )
        keys = [key.lower() for key in self.partitioned_by]
        if repeated := next((key for key in keys if keys.count(key) > 1), None):
            raise ValueError(f"partitioned_by of {self.name} names {repeated} twice: name each column once")
        for name, statistics in self.statistics.items():
            if statistics.values and name.lower() not in keys:
                raise ValueError(f"{name} of {self.name} is not in partitioned_by: give it distinct instead of values")
        if self.file is not None and self.statistics:
            raise ValueError(f"{self.name} has a file: its statistics are taken from there")
        return self


class CostConfig(StrictModel):
    """Cost model for one task instance of a query stage, on one CPU core."""

    start: Annotated[Duration, Times(0.25, 2), Acts.COST, Basis.FITTED] = Field(
        default=mark_as_text("470ms"),
        description="Time for each instance beside its rows, in time units; default 470ms. Source: calibrated on the "
        "work of TPC-H's queries in Spark at 10 GB (Decima, SIGCOMM 2019).",
    )
    scan: Annotated[float, Field(ge=0), Acts.COST, Basis.FITTED] = Field(
        default=30.0,
        description="Time for each byte that it reads of a table (ns); default 30. Source: as for start.",
    )
    exchange: Annotated[float, Field(ge=0), Acts.COST] = Field(
        default=10.0,
        description="Time for each byte that it reads of earlier stages (ns); default 10. Source: own assumption; at 10 "
        "GB it adds little.",
    )
    expression: Annotated[float, Field(ge=0), Acts.COST, Basis.MEASURED] = Field(
        default=2.0,
        description="Time for each row and each operator or function in a filter, column or aggregate (ns); default 2. "
        "Source: measured in Spark 3.5 on a Xeon at 2 GHz (tests/tools/sql_costs.py).",
    )
    pattern: Annotated[float, Field(ge=0), Acts.COST, Basis.MEASURED] = Field(
        default=1400.0,
        description="Time for each row and each function of a regular expression or of JSON (ns); "
        "default 1400. Source: as for expression.",
    )
    hash_insert: Annotated[float, Field(ge=0), Acts.COST, Basis.MEASURED] = Field(
        default=210.0,
        description="Time for each group, and for each row of a map join's small side on each instance (ns); "
        "default 210. Source: as for expression.",
    )
    hash_probe: Annotated[float, Field(ge=0), Acts.COST, Basis.MEASURED] = Field(
        default=75.0,
        description="Time for each row that is grouped, and for each row of a map join's large side (ns); "
        "default 75. Source: as for expression.",
    )
    pair: Annotated[float, Field(ge=0), Acts.COST, Basis.MEASURED] = Field(
        default=5.0,
        description="Time for each pair of rows with equal keys in a join; without keys, for all pairs (ns); "
        "default 5. Source: as for expression.",
    )
    compare: Annotated[float, Field(ge=0), Acts.COST, Basis.MEASURED] = Field(
        default=40.0,
        description="Time for each of the n log2 n comparisons of a sort, a window or a shuffle join (ns); "
        "default 40. Source: as for expression.",
    )
    window: Annotated[float, Field(ge=0), Acts.COST, Basis.MEASURED] = Field(
        default=1800.0,
        description="Time for each row and each window of a query, beside its sort (ns); default 1800. Source: as for "
        "expression.",
    )
    shuffle: Annotated[float, Field(ge=0), Acts.COST, Basis.MEASURED] = Field(
        default=350.0,
        description="Time for each row that it gets from a shuffle, beside exchange for its bytes (ns); default 350. "
        "Source: as for expression; a row of 16 bytes took 510 ns to write and read.",
    )
    hash_entry: Size = Field(
        default=mark_as_text("48B"),
        description="Memory for each row of a map join's small side beside its values, in size units; default 48B. "
        "Source: Spark's BytesToBytesMap: slots of 16 bytes, at most half in use, two lengths and a pointer.",
    )


def _build_default_resources() -> ResourceConfig:
    return ResourceConfig(cpu=1.0, memory=mark_as_text("2GiB"))


class OdpsConfig(StrictModel):
    """Configuration of ODPS, the data warehouse service."""

    servers: int = Field(
        default=3, ge=1, description="Masters, one of which leads (count); default 3. Source: as Pangu's masters."
    )
    first_leader: FirstLeader = None
    session: Annotated[Duration, Acts.DELAY, Recovery.WAITS] = Field(
        default=mark_as_text("6s"),
        gt=0,
        description="Session timeout of the masters in Nuwa: after it another one leads, in time units; default 6s. "
        "Source: as for Pangu's masters.",
    )
    projects: Mapping[str, ProjectConfig] = Field(
        default_factory=lambda: {DEFAULT_PROJECT: ProjectConfig()}, description="Projects by name; default: default."
    )
    tables: tuple[TableConfig, ...] = Field(default=(), description="Tables that exist from the start.")
    split: Annotated[Size, Times(0.5, 2, 8)] = Field(
        default=mark_as_text("256MiB"),
        gt=0,
        description="Bytes of a table that one instance reads, in size units; default 256MiB. A scan also has an "
        "instance for every 100 files. Source: MaxCompute, odps.stage.mapper.split.size.",
    )
    exchange_split: Annotated[Size, Times(0.5, 4)] = Field(
        default=mark_as_text("256MiB"),
        gt=0,
        description="Bytes that one instance should get of earlier stages, in size units, by the estimate; default "
        "256MiB. Source: Hive, hive.exec.reducers.bytes.per.reducer.",
    )
    exchange_instances: int | None = Field(
        default=None,
        ge=1,
        description="Instances of each stage that reads earlier stages (count), whatever it gets; default: by "
        "exchange_split. Source: Spark, spark.sql.shuffle.partitions, which is 200.",
    )
    max_instances: Annotated[int, OneOf(1, 2)] = Field(
        default=1111,
        ge=1,
        description="Maximum instances of a stage that reads earlier stages (count); default 1111. Source: MaxCompute, "
        "odps.stage.reducer.num.",
    )
    broadcast_threshold: Size = Field(
        default=mark_as_text("10MB"),
        description="A side of a join whose estimated size is at most this is broadcast (a map join), in size units; "
        "default 10MB. With 0B, only a MAPJOIN hint or a join without equal keys broadcasts. Source: Hive, "
        "hive.auto.convert.join.noconditionaltask.size.",
    )
    worker: Annotated[ResourceConfig, keep_defaults(_build_default_resources)] = Field(
        default_factory=_build_default_resources,
        description="Resources of a worker. A map join that exceeds its memory fails, and a sort spills to disk; "
        "default one core and 2GiB. Source: MaxCompute, odps.stage.mapper.mem and "
        "odps.stage.reducer.cpu, rounded.",
    )
    compile: Annotated[Duration, Times(4, 16), Acts.COST] = Field(
        default=mark_as_text("100ms"),
        description="CPU time of the master for compiling a statement, in time units; default 100ms. Source: own "
        "assumption, that of this compiler for a query of TPC-H.",
    )
    costs: CostConfig = Field(default_factory=CostConfig, description="What instances compute.")
    client: MasterClientConfig = Field(
        default_factory=MasterClientConfig,
        description="The client policy. A client that reaches its deadline stops waiting; the query itself runs on.",
    )
    admission: Annotated[HandlerAdmissionConfig | None, OneOf(*REORDERING)] = Field(
        default=None,
        description="Admission control of the master for statements, until they are compiled and recorded. "
        "Rejected requests get ServiceUnavailable. Default: none, every request starts on arrival.",
    )

    @model_validator(mode="after")
    def _check_table_projects(self) -> OdpsConfig:
        seen: dict[tuple[str, str], None] = {}
        for table in self.tables:
            if table.project not in self.projects:
                raise ValueError(f"table {table.name}: there is no project {table.project} ({', '.join(self.projects)})")
            key = table.project, table.name.lower()
            if key in seen:
                raise ValueError(f"project {table.project} has two tables {table.name}")
            seen[key] = None
        return self

    def get_worker_resources(self, cluster: ClusterConfig) -> tuple[KeyPath, Mapping[str, int]]:
        """See :class:`feitian_sim.fuxi.lint.RunsWorkers`."""
        return ("worker",), self.worker.compute_amounts()
