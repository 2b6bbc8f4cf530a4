"""Configuration of the ``ycsb`` load: Yahoo! Cloud Serving Benchmark workloads on an OTS table.

Properties keep their YCSB names. They come from an unmodified YCSB property file, from one of the six core workloads, or
from the scenario, which overrides both. Proportions in the scenario replace the whole mix. A core workload is expanded
when the scenario is read; a file is read when the load is set up.

``table-history``, the load for the history checker, is also configured here.
"""

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass
from typing import Any, Literal

from pydantic import Field, model_validator

from feitian_sim.kernel import Duration, Size, mark_as_text
from feitian_sim.kernel.settings.merge import OneValue
from feitian_sim.services.ots.config import TableConfig
from feitian_sim.workloads.history_config import HistoryLoad
from feitian_sim.workloads.operation_mix import OperationMix, declare_weight
from feitian_sim.workloads.paced_config import PacedLoad

Distribution = Literal["uniform", "zipfian", "latest", "sequential"]
CoreWorkload = Literal["a", "b", "c", "d", "e", "f"]
_SOURCE = "Source: YCSB's CoreWorkload."
#: Default of recordcount for a table that starts empty.
_RECORDS = 1000


class YcsbKeys(OperationMix, OneValue):
    """YCSB properties as load settings. A null value falls back to the property file, then the default."""

    table: str | None = Field(default="usertable", description=f"The table; default usertable. {_SOURCE}")
    recordcount: int | None = Field(
        default=None,
        ge=1,
        description="Records in the table before the first operation (count); default 1000, or what the table has. "
        f"{_SOURCE}",
    )
    operationcount: int | None = Field(
        default=0, ge=0, description=f"Operations in all, 0 for no limit (count); default 0. {_SOURCE}"
    )
    fieldcount: int | None = Field(
        default=10, ge=1, le=1024, description=f"Fields of a record (count); default 10. {_SOURCE}"
    )
    fieldlength: int | None = Field(default=100, ge=1, description=f"Size of a field (bytes); default 100. {_SOURCE}")
    readallfields: bool | None = Field(
        default=True, description=f"Whether reads get all fields or one; default true. {_SOURCE}"
    )
    writeallfields: bool | None = Field(
        default=False, description=f"Whether updates write all fields or one; default false. {_SOURCE}"
    )
    readproportion: float | None = declare_weight("reads", 0.95, source=_SOURCE)
    updateproportion: float | None = declare_weight("updates", 0.05, source=_SOURCE)
    insertproportion: float | None = declare_weight("insertions of new records", 0, source=_SOURCE)
    scanproportion: float | None = declare_weight("scans", 0, source=_SOURCE)
    readmodifywriteproportion: float | None = declare_weight("reads of a record that is then written", 0, source=_SOURCE)
    requestdistribution: Distribution | None = Field(
        default="uniform",
        description="Which records are used: uniform, zipfian (exponent 0.99, scattered over all records), latest (the "
        "newest most often) or sequential (in the order of their keys, each client process in a range of its own); "
        f"default uniform. {_SOURCE}",
    )
    insertorder: Literal["hashed", "ordered"] | None = Field(
        default="hashed",
        description="Keys of the records that the load writes: hashed (scattered over the table) or ordered (rising, "
        "like time stamps, so that all insertions go to the last partition; in YCSB, with zeropadding). Records that "
        f"the table has at the start stay hashed. Default hashed. {_SOURCE}",
    )
    minscanlength: int | None = Field(
        default=1, ge=1, description=f"Minimum records of a scan (count); default 1. {_SOURCE}"
    )
    maxscanlength: int | None = Field(
        default=1000, ge=1, description=f"Maximum records of a scan (count); default 1000. {_SOURCE}"
    )
    scanlengthdistribution: Literal["uniform"] | None = Field(
        default="uniform", description=f"Distribution of the length of scans: uniform, the only one. {_SOURCE}"
    )


@dataclass(frozen=True, slots=True)
class YcsbProperties:
    """The properties in effect; see :class:`YcsbKeys`."""

    table: str
    recordcount: int
    operationcount: int
    fieldcount: int
    fieldlength: int
    readallfields: bool
    writeallfields: bool
    readproportion: float
    updateproportion: float
    insertproportion: float
    scanproportion: float
    readmodifywriteproportion: float
    requestdistribution: Distribution
    insertorder: Literal["hashed", "ordered"]
    minscanlength: int
    maxscanlength: int
    scanlengthdistribution: Literal["uniform"]

    @property
    def proportions(self) -> dict[str, float]:
        """The proportion of each kind of operation."""
        return {
            "read": self.readproportion,
            "update": self.updateproportion,
            "insert": self.insertproportion,
            "scan": self.scanproportion,
            "modify": self.readmodifywriteproportion,
        }


def _build_core_workload(distribution: Distribution = "zipfian", **proportions: float) -> Mapping[str, Any]:
    zero_proportions = {"readproportion": 0.0, "updateproportion": 0.0}
    return frozendict({**zero_proportions, **proportions, "requestdistribution": distribution})


#: The core workloads, as in workloads/workloada to workloadf of YCSB 0.17.
CORE: Mapping[str, Mapping[str, Any]] = frozendict(
    {
        "a": _build_core_workload(readproportion=0.5, updateproportion=0.5),
        "b": _build_core_workload(readproportion=0.95, updateproportion=0.05),
        "c": _build_core_workload(readproportion=1.0),
        "d": _build_core_workload("latest", readproportion=0.95, insertproportion=0.05),
        "e": {**_build_core_workload(scanproportion=0.95, insertproportion=0.05), "maxscanlength": 100},
        "f": _build_core_workload(readproportion=0.5, readmodifywriteproportion=0.5),
    }
)


class YcsbLoad(PacedLoad, YcsbKeys):
    """Load that runs YCSB operations on an OTS table, once the table is online and populated."""

    kind: Literal["ycsb"]
    workload: CoreWorkload | None = Field(
        default=None, description="Core workload whose properties it has: a, b, c, d, e or f; default none."
    )
    file: str | None = Field(
        default=None,
        description="Property file of YCSB, as it is; a property that is not followed gets a warning. Searched beside "
        "the scenario, in --data DIR or $FEITIAN_DATA. Default: none.",
    )
    processes: int = Field(
        default=8,
        ge=1,
        description="Client processes that share the operations, on the client machines (count); default 8. Source: "
        "chosen.",
    )

    @model_validator(mode="before")
    @classmethod
    def _expand_workload(cls, data: Any) -> Any:
        """Fill in unset properties from the YCSB preset or the defaults, unless a property file is given."""
        if not isinstance(data, dict):
            return data
        data = cls.complete_mix(data)
        absent = [name for name in YcsbKeys.model_fields if data.get(name) is None]
        if data.get("file") is not None:
            return data | dict.fromkeys(absent)
        preset = CORE.get(str(data.get("workload")), {})
        return data | {name: preset.get(name, YcsbKeys.model_fields[name].default) for name in absent}

    @model_validator(mode="after")
    def _check_properties(self) -> YcsbLoad:
        if self.workload is not None and self.file is not None:
            raise ValueError("workload and file both give properties: leave one out")
        if self.file is None:
            self.resolve_properties({})
        return self

    def resolve_properties(self, from_file: Mapping[str, Any]) -> YcsbProperties:
        """Return the effective properties. Raises ValueError if they are inconsistent."""
        defaults = {name: field.default for name, field in YcsbKeys.model_fields.items()} | {"recordcount": _RECORDS}
        given = {name: value for name in defaults if (value := getattr(self, name)) is not None}
        effective = YcsbProperties(**{**defaults, **from_file, **given})
        if not any(effective.proportions.values()):
            raise ValueError("one of readproportion, updateproportion and the others must be above 0")
        if effective.minscanlength > effective.maxscanlength:
            raise ValueError("minscanlength must not be above maxscanlength")
        return effective

    @property
    def is_other_workload(self) -> bool:
        """Whether the load's settings match a different YCSB preset than the one named in ``workload``."""
        matching = [name for name, keys in CORE.items() if all(getattr(self, key) == keys[key] for key in keys)]
        return bool(matching) and self.workload not in matching


def list_table_mismatches(load: YcsbLoad, of: YcsbProperties, tables: Iterable[TableConfig]) -> Iterator[tuple[str, str]]:
    """Yield a (setting name, error message) pair for each mismatch between the load and its table."""
    table = next((candidate for candidate in tables if candidate.name == of.table), None)
    if table is None or list(table.key.values()) != ["string"]:
        fitting = (
            ", ".join(candidate.name for candidate in tables if list(candidate.key.values()) == ["string"]) or "none"
        )
        message = f"ots.tables has no table {of.table} whose key is one column of type string (such tables: {fitting})"
        yield "table", message
        return
    if not table.records:
        return
    if load.recordcount not in (None, table.records):
        yield "recordcount", f"table {table.name} has {table.records} records at the start: leave recordcount out"
    for key, requested, actual in (
        ("fieldcount", of.fieldcount, table.fields),
        ("fieldlength", of.fieldlength, table.field_size),
    ):
        if requested != actual:
            yield key, f"the records of table {table.name} have a {key} of {actual}, not {requested}: set {key}: {actual}"


class TableHistoryRatios(OperationMix, OneValue):
    """Relative frequencies of operations on rows."""

    get: float = declare_weight("reads of a row", 4)
    put: float = declare_weight("writes of a row", 3)
    update: float = declare_weight("writes of all cells of a row, which is made if there is none")
    insert: float = declare_weight("writes on condition that there is no such row", 1)
    swap: float = declare_weight("writes on condition that the row is as the client saw it last", 2)
    delete: float = declare_weight("deletions of a row", 1)
    pair: float = declare_weight("writes of two rows together", 1)
    scan: float = declare_weight("reads of all rows of a group", 1)
    batch: float = declare_weight(
        "writes of a row in one batch with a write to another group, whose condition never holds"
    )
    remove: float = declare_weight("deletions on condition that the row is as the client saw it last")
    touch: float = declare_weight(
        "updates that add one column to an existing row and drop another, and must keep the rest"
    )
    fetch: float = declare_weight("reads of chosen columns of all rows, in one batch")
    sweep: float = declare_weight("scans of the whole table, page by page")
    duplicate_write: float = declare_weight(
        "writes of a row that another client repeats under the same request id, which has no effect"
    )


class TableHistoryLoad(HistoryLoad):
    """Load in which OTS clients contend for a few rows and record their operations as a history."""

    kind: Literal["table-history"]
    ratios: TableHistoryRatios = Field(default_factory=TableHistoryRatios, description="Weights of the operations.")
    groups: int = Field(
        default=2,
        ge=1,
        description="Number of groups into which the rows are spread; all rows of a group are in one partition (count); "
        "default 2.",
    )
    row_size: Size = Field(
        default=mark_as_text("1kB"), gt=0, description="Size of a row; default 1kB. Source: the records of YCSB."
    )
    read_back: Duration | None = Field(
        default=None,
        description="Time at which all rows are read once more, after the last operation, in time units; default none.",
    )
    recreations: int = Field(
        default=0,
        ge=0,
        description="Times that a second table is written, deleted and created again, beside the operations on rows "
        "(count); default 0.",
    )

    def format_key(self, number: int) -> str:
        """Return the key of row ``number``, in the form ``group/name``."""
        return f"g{number % self.groups}/r{number // self.groups}"
