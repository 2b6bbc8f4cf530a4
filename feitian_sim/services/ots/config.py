"""Configuration of OTS: the section ``ots:`` of a scenario."""

import math
from collections.abc import Mapping
from typing import Annotated

from pydantic import Field, field_validator, model_validator

from feitian_sim.fuxi.config.services import ServiceClientConfig
from feitian_sim.fuxi.job.description import ResourceConfig
from feitian_sim.fuxi.service.description import MAX_PARTITIONS, HotspotConfig
from feitian_sim.hardware.config import ClusterConfig
from feitian_sim.kernel import Duration, Frequency, Size, StrictModel, mark_as_text
from feitian_sim.kernel.settings.knobs import OneOf, Threshold, Times
from feitian_sim.kernel.settings.marks import Acts, Recovery
from feitian_sim.kernel.settings.merge import OneValue
from feitian_sim.kernel.settings.types import keep_defaults
from feitian_sim.kuafu.client_policy import create_client_field
from feitian_sim.runtime.admission import REORDERING, SHEDDING, AdmissionConfig
from feitian_sim.runtime.lint import KeyPath
from feitian_sim.services.ots.errors import OtsError
from feitian_sim.services.ots.keys import KeyType, encode_table_prefix
from feitian_sim.services.ots.records import record_bytes
from feitian_sim.services.ots.schema import MAX_TABLES, TableSchema
from feitian_sim.services.ots.storage_config import CostConfig, StorageConfig


class TableConfig(StrictModel):
    """Configuration of a table that exists when the simulation starts."""

    name: str = Field(description="Name of the table: letters, digits and _.")
    key: Annotated[Mapping[str, KeyType], OneValue] = Field(
        default={"id": "string"},
        description="Key columns in their order, each integer, string or binary; default {id: string}.",
        examples=[{"customer": "string", "number": "integer"}],
    )
    records: int = Field(
        default=0,
        ge=0,
        le=100_000_000,
        description="Records of YCSB in the table at the start, in files of pangu.dataset (count); default 0.",
    )
    fields: int = Field(
        default=10, ge=1, le=1024, description="Columns of each record (count); default 10. Source: YCSB's fieldcount."
    )
    field_size: Size = Field(
        default=mark_as_text("100B"), gt=0, description="Size of each field; default 100B. Source: YCSB's fieldlength."
    )
    partitions: int | None = Field(
        default=None,
        ge=1,
        le=5000,
        description="Initial partitions of the table, split so that the records of YCSB are spread evenly "
        "(count); default: 1 without records, otherwise one for each worker, or more if split_bytes requires it.",
    )

    @model_validator(mode="after")
    def _is_table(self) -> TableConfig:
        try:
            TableSchema(self.name, self.key)
        except OtsError as error:
            raise ValueError(error.text) from None
        if (self.records or (self.partitions or 1) > 1) and list(self.key.values()) != ["string"]:
            raise ValueError("records and partitions are for tables whose key is one column of type string")
        return self


class OtsClientConfig(ServiceClientConfig):
    """The client policy and the schema cache of the clients of tables."""

    is_checked_giving_up = True

    deadline: Duration = create_client_field(
        "deadline",
        "30s",
        "own assumption, above the time in which the partitions of a dead machine are served again",
        note="It includes the lookup of the schema and all pages of a scan; then the error is OTSTimeout.",
    )
    catalogue: Annotated[Duration, Recovery.WAITS_IF_RAISED] = Field(
        default=mark_as_text("30s"),
        gt=0,
        description="Lifetime of a table's schema in a client that has read it in the catalogue, in time units; default "
        "30s. Source: own assumption. While the catalogue does not answer, the client continues with the expired schema. "
        "The rows of a deleted table are removed after this time, or the deadline if that is longer, plus the deadline.",
    )

    def compute_refresh_wait_ns(self, left_ns: int) -> int:
        """Return how long an operation waits for the refresh of cached metadata before it uses the expired copy.

        ``left_ns`` is the time until the operation's deadline. At least half of that time remains for its own request.
        """
        half_ns = max(0, min(left_ns, self.deadline)) // 2
        return min(self.attempt_timeout or half_ns, half_ns)


def _build_default_resources() -> ResourceConfig:
    return ResourceConfig(cpu=2, memory=mark_as_text("4GiB"))


class OtsHotspotConfig(HotspotConfig):
    """When the partitions of a table are split, merged and moved."""

    split_above: Annotated[Frequency, Times(0.5, 2)] = Field(
        default=mark_as_text("4000/s"),
        gt=0,
        description="A partition with more requests is split; default 4000/s. Source: own assumption, about half of the "
        "8,850 writes/s that a worker does by cost.",
    )
    move_above: Annotated[Frequency, Times(0.5, 2)] = Field(
        default=mark_as_text("6000/s"),
        gt=0,
        description="A worker with more requests sheds a partition; default 6000/s. Source: own assumption, about two "
        "thirds of what a worker does by cost.",
    )


class OtsConfig(StrictModel):
    """Configuration of one deployment of OTS, the table service."""

    instance: str = Field(
        default="ots",
        pattern=r"^[A-Za-z][A-Za-z0-9-]{1,14}[A-Za-z0-9]$",
        description="Name of the instance, which is a service of Fuxi: 3 to 16 letters, digits and -; default ots. "
        "Source: the limits of the real service.",
    )
    workers: Annotated[int, Acts.CAPACITY] = Field(
        default=4, ge=1, le=100_000, description="Workers that serve partitions (count); default 4. Source: chosen."
    )
    threads: Annotated[int | None, OneOf(1, 4), Acts.CAPACITY] = Field(
        default=None,
        ge=1,
        le=1024,
        description="Requests that a worker computes at a time (count); default: one for each core of resources. "
        "Source: a worker uses the cores that it is granted.",
    )
    admission: Annotated[AdmissionConfig, OneOf(*SHEDDING, *REORDERING)] = Field(
        default_factory=AdmissionConfig,
        description="Admission policy for the requests that wait for a worker's threads; rejections are OTSServerBusy.",
    )
    resources: Annotated[ResourceConfig, keep_defaults(_build_default_resources)] = Field(
        default_factory=_build_default_resources,
        description="Resources of one worker; default {cpu: 2, memory: 4GiB}. Source: half of the cores of a "
        "tablet server's machine, Bigtable, OSDI 2006, sec. 7.",
    )
    tables: tuple[TableConfig, ...] = Field(
        default=(), max_length=MAX_TABLES, description="Tables that exist from the start; default none."
    )
    max_partitions: int = Field(
        default=1000,
        ge=1,
        le=MAX_PARTITIONS,
        description="Maximum partitions to which splitting may lead (count); default 1000. Source: own assumption.",
    )
    split_bytes: Annotated[Size, Threshold("4kB", "64kB")] = Field(
        default=mark_as_text("10GiB"),
        gt=0,
        description="Size above which a partition is split; default 10GiB. Source: hbase.hregion.max.filesize of HBase.",
    )
    hot: OtsHotspotConfig = Field(
        default_factory=OtsHotspotConfig, description="When partitions are split, merged and moved."
    )
    storage: StorageConfig = Field(
        default_factory=StorageConfig, description="Storage of partitions: memtables, sorted files, compactions."
    )
    cost: CostConfig = Field(default_factory=CostConfig, description="CPU time of requests.")
    client: OtsClientConfig = Field(
        default_factory=OtsClientConfig, description="Client policy of all clients of tables."
    )

    @field_validator("tables")
    @classmethod
    def _fit_together(cls, tables: tuple[TableConfig, ...]) -> tuple[TableConfig, ...]:
        names = [table.name for table in tables]
        twice = next((name for name in names if names.count(name) > 1), None)
        if twice is not None:
            raise ValueError(f"two tables are called {twice}")
        partitions = 1 + sum([table.partitions or 1 for table in tables])
        if partitions > MAX_PARTITIONS:
            raise ValueError(f"with the catalogue's there are {partitions} partitions; at most {MAX_PARTITIONS} may be")
        return tables

    @model_validator(mode="after")
    def _check_dedup_window(self) -> OtsConfig:
        if self.client.deadline > self.storage.dedup_window:
            raise ValueError(
                "client.deadline must be at most storage.dedup_window: a later retry would not learn its outcome"
            )
        return self

    @property
    def thread_count(self) -> int:
        """``threads``, or its default."""
        return self.threads or min(1024, math.ceil(self.resources.cpu))

    def count_partitions(self, table: TableConfig) -> int:
        """Return the number of initial partitions of a table: ``partitions``, or its default."""
        if table.partitions is not None:
            return table.partitions
        size_bytes = table.records * record_bytes(encode_table_prefix(table.name), table.fields, table.field_size)
        per_worker = math.ceil(size_bytes / (self.workers * self.split_bytes))
        # The catalogue has one partition.
        room = self.max_partitions - 1 - sum(other.partitions or 0 for other in self.tables)
        share = room // sum(other.partitions is None for other in self.tables)
        return max(1, min(self.workers * per_worker, table.records, share))

    def derive_defaults(self, _cluster: ClusterConfig) -> dict[str, object]:
        """See :mod:`feitian_sim.kernel.settings.marks`."""
        partitions = {
            f"tables[{number}].partitions": self.count_partitions(table) for number, table in enumerate(self.tables)
        }
        return {"threads": self.thread_count, **partitions}

    def get_worker_resources(self, cluster: ClusterConfig) -> tuple[KeyPath, Mapping[str, int]]:
        """See :class:`feitian_sim.fuxi.lint.RunsWorkers`."""
        return ("resources",), self.resources.compute_amounts()
