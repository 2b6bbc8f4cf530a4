"""Configuration of RDS: the section ``rds:`` of a scenario."""

from collections.abc import Iterable, Iterator, Mapping
from typing import Annotated, Any, Literal

from pydantic import Field, field_validator, model_validator

from feitian_sim.hardware.location import Location
from feitian_sim.kernel import Duration, Size, StrictModel, mark_as_text
from feitian_sim.kernel.settings.knobs import Cost, Interval, OneOf, Threshold, Times
from feitian_sim.kernel.settings.marks import Acts, Basis, Recovery
from feitian_sim.kernel.settings.merge import merge
from feitian_sim.kuafu.client_policy import ClientPolicyConfig, create_client_field
from feitian_sim.runtime.admission import REORDERING, HandlerAdmissionConfig
from feitian_sim.runtime.lint import KeyPath
from feitian_sim.services.ecs.config import FlavourConfig

_NAME = r"^[a-z][a-z0-9-]{0,61}[a-z0-9]$"


class StorageConfig(StrictModel):
    """Storage engine of a database: buffer pool, redo log and checkpoints."""

    buffer: Annotated[Size, Times(0.25, 4), Acts.CAPACITY] = Field(
        default=mark_as_text("128MiB"),
        ge=1 << 20,
        description="Buffer pool of each member, in size units; default 128MiB, at least 1MiB. Source: "
        "innodb_buffer_pool_size.",
    )
    cold_start: Annotated[bool, OneOf(True, False)] = Field(
        default=False,
        description="Whether the buffer pools are empty at the start; default false: they are in their steady state. A "
        "member that restarts always has an empty one. Source: set by the experiment.",
    )
    log: Annotated[Size, Times(0.5, 4), Acts.CAPACITY] = Field(
        default=mark_as_text("100MiB"),
        ge=1 << 16,
        description="Size of the redo log, which is a circular buffer, in size units; default 100MiB. At half of it "
        "a checkpoint starts. Source: innodb_redo_log_capacity.",
    )
    group_commit: Annotated[bool, OneOf(True, False)] = Field(
        default=True,
        description="Whether transactions that commit while the log is flushed share the next flush; if not, each has "
        "one of its own; default true. Source: MySQL since 5.6.",
    )
    checkpoint_every: Annotated[Duration, Interval(), Recovery.INDEPENDENT] = Field(
        default=mark_as_text("5m"),
        gt=0,
        description="Longest time between a change and the checkpoint that writes its page, in time units; default 5m. "
        "Source: checkpoint_timeout of PostgreSQL.",
    )
    keep_redo: Annotated[Size, Threshold("512B", "256KiB")] = Field(
        default=mark_as_text("64MiB"),
        ge=0,
        description="Redo records that stay in memory beyond the last checkpoint, for members that are behind, in size "
        "units; default 64MiB. A member further behind needs a full copy; records are then retained until it has "
        "caught up. Source: own assumption: "
        "wal_keep_size of PostgreSQL, which is 0, is set so or higher where there are standbys.",
    )


class TransactionConfig(StrictModel):
    """Transactions: timeouts, and the CPU time that they take."""

    lock_wait: Annotated[Duration, Times(0.25, 0.5), Recovery.WAITS_IF_RAISED] = Field(
        default=mark_as_text("50s"),
        gt=0,
        description="Longest wait for a row lock, in time units; default 50s. Source: innodb_lock_wait_timeout.",
    )
    idle: Annotated[Duration, Times(0.5), Recovery.WAITS] = Field(
        default=mark_as_text("10s"),
        gt=0,
        description="A transaction that is idle for this long is rolled back if another waits for its locks, "
        "in time units; default 10s. Source: own assumption; it models the end of a dead client's connection.",
    )
    statement_cpu: Annotated[Duration, Cost()] = Field(
        default=mark_as_text("50us"),
        description="CPU time of a statement, in time units; default 50us. Source: own assumption: some 20,000 "
        "point queries a second and core, as sysbench shows for MySQL.",
    )
    commit_cpu: Annotated[Duration, Cost()] = Field(
        default=mark_as_text("50us"),
        description="CPU time of a commit, in time units; default 50us. Source: as statement_cpu.",
    )


class ReplicationConfig(StrictModel):
    """Standby and read replicas: replication from the primary, and failover."""

    acknowledge: Annotated[Literal["flushed", "received"], OneOf("flushed", "received")] = Field(
        default="flushed",
        description="When the standby acknowledges redo records: flushed to its disk, or received in its memory; "
        "default flushed. Source: MySQL's relay log with sync_relay_log=1; received is what semi-synchronous "
        "replication asks for.",
    )
    standby_timeout: Annotated[Duration, Times(0.5), Acts.DELAY, Recovery.WAITS] = Field(
        default=mark_as_text("10s"),
        gt=0,
        description="Timeout of the standby's acknowledgement, after which the primary commits unreplicated, where "
        "on_standby_timeout says so, in time units; default 10s. Source: rpl_semi_sync_source_timeout.",
    )
    heartbeat: Annotated[Duration, Times(0.5)] = Field(
        default=mark_as_text("1s"),
        gt=0,
        description="Interval of the primary's heartbeats to members when there are no new redo records, in time "
        "units; default 1s. Source: own assumption; it bounds the error of a replica's lag.",
    )
    session: Annotated[Duration, Acts.DELAY, Recovery.WAITS] = Field(
        default=mark_as_text("10s"),
        gt=0,
        description="Time of the primary's lease in Nuwa, in time units; default 10s. Source: failover in 10 to 16 s, "
        "as published for Aurora and by GitHub.",
    )
    retry: Annotated[Duration, Times(0.5, 2)] = Field(
        default=mark_as_text("500ms"),
        gt=0,
        description="Delay before a member retries reaching the primary, in time units; default 500ms. Source: own "
        "assumption.",
    )
    apply_cpu: Annotated[Duration, Cost(background=True), Basis.MEASURED] = Field(
        default=mark_as_text("9us"),
        description="CPU time of a standby or replica for each row that it applies, in time units; default 9us. "
        "Source: 457 ms for an update of 50,194 rows in MySQL 8.0 (hackmysql.com).",
    )
    appliers: Annotated[int, OneOf(1, 2, 16), Acts.CAPACITY] = Field(
        default=4,
        ge=1,
        le=1024,
        description="Transactions that a member applies at once, if they write other rows (count); default 4. Source: "
        "replica_parallel_workers.",
    )


class BackupConfig(StrictModel):
    """Backups of a database to OSS."""

    bucket: str = Field(default="rds-backups", description="The bucket; default rds-backups.")
    every: Annotated[Duration, Times(0.5), Recovery.INDEPENDENT] = Field(
        default=mark_as_text("1d"),
        gt=0,
        description="Interval of full backups, in time units; default 1d. Source: the real "
        "service's default, at most once a day.",
    )
    archive_every: Annotated[Duration, Times(0.25, 0.5), Recovery.INDEPENDENT] = Field(
        default=mark_as_text("5m"),
        gt=0,
        description="Interval at which the redo log is archived, in time units; default 5m. Source: the real service "
        "uploads its log backups every 5 minutes.",
    )


class TableConfig(StrictModel):
    """Table that is initially empty."""

    name: str = Field(pattern=r"^[A-Za-z][A-Za-z0-9_]*$", description="Name of the table.")
    row: Size = Field(default=mark_as_text("100B"), gt=0, description="Size of a row, in size units; default 100B.")


class TpccDataset(StrictModel):
    """The tables of TPC-C."""

    kind: Literal["tpcc"]
    warehouses: int = Field(default=1, ge=1, description="Warehouses, of about 100 MB (count); default 1.")


class BankDataset(StrictModel):
    """Dataset of bank accounts for money transfers."""

    kind: Literal["bank"]
    accounts: int = Field(default=8, ge=2, description="Accounts (count); default 8. Source: Jepsen's tests/bank.clj.")
    total: int = Field(
        default=100, ge=1, description="Money in all accounts together (no unit); default 100. Source: as accounts."
    )


class RecordsDataset(StrictModel):
    """Dataset with one table of fixed-size records."""

    kind: Literal["records"]
    count: int = Field(default=10_000, ge=1, description="Records (count); default 10000. Source: sysbench.")
    record: Size = Field(
        default=mark_as_text("1kB"),
        gt=0,
        description="Size of a record; default 1kB. Source: YCSB, 10 fields of 100 bytes.",
    )


class RestoreConfig(StrictModel):
    """Point-in-time restore: the source database, and the time whose state the new database starts with."""

    database: str = Field(description="Name of the database whose backups are used.")
    at: Annotated[Duration, Recovery.INDEPENDENT] = Field(
        description="The instant, as a time since the start of the run. The new database is made then, and serves "
        "when the log of the other one is archived up to it: after its backup.archive_every at the latest."
    )


class DatabaseConfig(StrictModel):
    """Configuration of one database: a primary, an optional standby, and read replicas."""

    name: str = Field(pattern=_NAME, description="Name of the database: 2 to 63 lowercase letters, digits and -.")
    flavour: str | None = Field(
        default=None, description="Flavour of its instances, one of ecs.flavours; default: by cores and memory."
    )
    cores: Annotated[int, Acts.CAPACITY] = Field(
        default=4, ge=1, description="Cores of each member (count); default 4. Source: chosen."
    )
    memory: Size = Field(
        default=mark_as_text("8GiB"),
        gt=0,
        description="Memory of each member, in size units; default 8GiB. Source: chosen.",
    )
    disk: Size | None = Field(
        default=None,
        gt=0,
        description="Data disk of each member, in size units; default: 20GiB, or what the dataset and the redo log need "
        "if that is more. Source: the minimum of the real service.",
    )
    local_disk: Annotated[bool, OneOf(True)] = Field(
        default=False,
        description="Whether each member keeps its pages and log on a disk of its host, and so stays on that host; "
        "default false: they are in Pangu, behind the network. Source: the cloud and local disks of the real service.",
    )
    log_disk: Annotated[bool, OneOf(True, False)] = Field(
        default=False,
        description="Whether the redo log has a disk of its own (vdc); default false: it lies on the data disk (vdb). "
        "With local_disk it is another disk of the host. In Pangu it only helps where the disks are busy with pages.",
    )
    first_leader: Location | None = Field(
        default=None,
        description="Where the first primary runs: {zone: z1}, {rack: r2} or {machine: r2/m0}. The other members are "
        "then created after it has booted. Default: where ECS places the member that boots first.",
    )
    standby: bool = Field(default=True, description="Whether there is a standby, in another zone and rack; default true.")
    replicas: int = Field(default=0, ge=0, le=32, description="Read replicas (count); default 0.")
    on_standby_timeout: Annotated[Literal["wait", "async"], OneOf("wait")] = Field(
        default="async",
        description="What the primary does when the standby does not answer: wait, or commit unreplicated and report "
        "it; default async. Source: semi-synchronous replication of MySQL, which the real service uses.",
    )
    allow_data_loss: bool = Field(
        default=False,
        description="Whether to fail over to a standby that may be missing commits; default false: the database "
        "waits for the primary's return. Source: chosen.",
    )
    tables: tuple[TableConfig, ...] = Field(default=(), description="Tables that are initially empty; default none.")
    dataset: Annotated[TpccDataset | BankDataset | RecordsDataset, Field(discriminator="kind")] | None = Field(
        default=None, description="Tables with initial rows: {kind: tpcc, warehouses: 10}; default none."
    )
    restore: RestoreConfig | None = Field(
        default=None, description="Restore the state of another database: {database: orders, at: 10m}; default none."
    )
    backup: BackupConfig | None = Field(default=None, description="Backups to OSS; default none.")
    storage: StorageConfig = Field(default_factory=StorageConfig, description="Buffer, redo log and checkpoints.")
    transactions: TransactionConfig = Field(
        default_factory=TransactionConfig, description="Timeouts and CPU time of transactions."
    )
    admission: Annotated[HandlerAdmissionConfig | None, OneOf(*REORDERING)] = Field(
        default=None,
        description="Admission control of each member, for reads from replicas and the first request of a transaction; "
        "open transactions never wait, as with the high-priority queue of MySQL's thread pool. "
        "Rejected requests get error 1040. Default: none, every request starts on arrival.",
    )
    replication: ReplicationConfig = Field(
        default_factory=ReplicationConfig, description="Replication to standby and replicas, and failover."
    )

    @model_validator(mode="after")
    def _check_restore_and_log(self) -> DatabaseConfig:
        if self.restore is not None and (self.tables or self.dataset is not None):
            raise ValueError("tables and dataset come with restore: leave them out")
        if self.disk is not None and 4 * self.storage.log > self.disk:
            raise ValueError("storage.log must not be above a quarter of disk")
        return self

    def choose_flavour(self, flavours: Mapping[str, FlavourConfig]) -> str | None:
        """Return the configured VM flavour, or else the smallest with enough cores and memory; None if none fits."""
        if self.flavour is not None:
            return self.flavour if self.flavour in flavours else None
        sizes = [(flavour.cores, flavour.memory, name) for name, flavour in flavours.items()]
        fitting = [size for size in sizes if size[0] >= self.cores and size[1] >= self.memory]
        return min(fitting)[2] if fitting else None

    @property
    def members(self) -> tuple[tuple[str, str], ...]:
        """The (name, role) of each database VM. The role is ``server`` (primary or standby) or ``replica``."""
        servers = 2 if self.standby else 1
        return (
            *((f"{self.name}-{number}", "server") for number in range(1, servers + 1)),
            *((f"{self.name}-replica-{number}", "replica") for number in range(1, self.replicas + 1)),
        )


def resolve_origin(database: DatabaseConfig, others: Iterable[DatabaseConfig]) -> DatabaseConfig:
    """Follow a chain of restores back to the database that defines the initial tables (possibly itself)."""
    by_name = {other.name: other for other in others}
    while database.restore is not None:
        database = by_name[database.restore.database]
    return database


class RdsClientConfig(ClientPolicyConfig):
    """The client policy for databases. An operation is a transaction, or a read from a replica."""

    deadline: Duration | None = create_client_field("deadline", "5m", "own assumption, above a failover")
    attempt_timeout: Duration | None = create_client_field(
        "attempt_timeout", "30s", "net_read_timeout of MySQL", note="It applies to each statement of a transaction."
    )
    backoff: Duration = create_client_field("backoff", "10ms", "own assumption: some times the length of a transaction")


def _complete_database(defaults: dict[str, Any], database: Any) -> Any:
    """Add the defaults that apply to a database as it is written."""
    if isinstance(database, dict) and (defaults | database).get("standby") is False:
        defaults = {key: value for key, value in defaults.items() if key not in ("on_standby_timeout", "allow_data_loss")}
    return merge(defaults, database)


class RdsConfig(StrictModel):
    """Relational databases."""

    databases: tuple[DatabaseConfig, ...] = Field(default=(), description="The databases; default none.")
    defaults: dict[str, Any] | None = Field(
        default=None,
        description="Keys for all databases that do not set them themselves, such as {local_disk: true}; default none.",
    )
    client: RdsClientConfig = Field(default_factory=RdsClientConfig, description="Timeouts and retries of clients.")

    @model_validator(mode="before")
    @classmethod
    def _apply_defaults(cls, data: Any) -> Any:
        if not isinstance(data, dict) or not isinstance(data.get("defaults"), dict):
            return data
        databases = data.get("databases", ())
        if isinstance(databases, list | tuple):
            databases = [_complete_database(data["defaults"], database) for database in databases]
        return data | {"defaults": None, "databases": databases}

    @field_validator("databases")
    @classmethod
    def _check_names_and_restores(cls, databases: tuple[DatabaseConfig, ...]) -> tuple[DatabaseConfig, ...]:
        names = [database.name for database in databases]
        duplicate = next((name for name in names if names.count(name) > 1), None)
        if duplicate is not None:
            raise ValueError(f"two databases are called {duplicate}")
        for database in databases:
            source, seen = database, [database.name]
            while source.restore is not None:
                backed_up = next((other for other in databases if other.name == source.restore.database), None)
                wanted = f"{source.name} is restored from the backups of {source.restore.database}"
                if backed_up is None:
                    raise ValueError(f"{wanted}, which is none of the databases: {', '.join(names)}")
                if backed_up.name in seen:
                    raise ValueError(f"{wanted}, which is itself restored from {source.name}")
                if backed_up.backup is None:
                    raise ValueError(f"{wanted}, which makes none: give it backup: {{}}")
                source = backed_up
                seen.append(backed_up.name)
        return databases

    def list_initial_instances(self, flavours: Mapping[str, FlavourConfig]) -> Iterator[tuple[KeyPath, str, int]]:
        """See :class:`feitian_sim.services.ecs.lint.RunsInstances`."""
        for number, database in enumerate(self.databases):
            if flavour := database.choose_flavour(flavours):
                key = "cores" if database.flavour is None else "flavour"
                yield ("databases", number, key), flavour, len(database.members)
