"""Failure traces: their scenario configuration, and the formats of published ones, with their sources.

* ``hpc-alpine``, ``hpc-campaign``: disk failures of two file systems of high-performance computers (Alpine, ORNL, 39
  racks; Campaign, LANL), with rack, enclosure and slot. Alpine's slots repeat in the eight enclosures of a rack, so an
  enclosure stands for a machine. Campaign also lists drives that recovered after a power cycle: only rows whose Action is
  ``replacement`` are permanent failures.
* ``alibaba-ssd``: tickets of failed SSDs; node_id and disk_id are unique over the fleet.
* ``lanl``: node failures of LANL systems with the time that each was down; a system stands for a rack.
"""

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Annotated, Any, Literal

from pydantic import BeforeValidator, Field, model_validator

from feitian_sim.kernel import Duration, StrictModel, mark_as_text
from feitian_sim.kernel.settings.merge import OneValue


def _as_tuple(value: Any) -> Any:
    return (value,) if isinstance(value, str) else value


#: One column, or several that only together name a thing.
Columns = Annotated[tuple[str, ...], BeforeValidator(_as_tuple)]
TimeFormat = Literal["iso", "us", "seconds", "milliseconds", "microseconds"]


class TraceColumns(StrictModel):
    """The CSV columns that hold a failure's time and location. A fault reads only the columns that it needs."""

    time: str = Field(description="When it failed.")
    rack: Columns = Field(default=(), description="Columns that identify a rack. Default: all is one rack.")
    machine: Columns = Field(default=(), description="Columns that identify a machine in a rack. Default: one machine.")
    disk: Columns = Field(default=(), description="Columns that identify a disk of a machine. Default: one disk.")
    down_minutes: str | None = Field(default=None, description="How long it was down, in minutes.")


class TraceConfig(StrictModel):
    """A trace of failures (CSV, plain or .gz, with a header line)."""

    format: Literal["hpc-alpine", "hpc-campaign", "alibaba-ssd", "lanl"] | None = Field(
        default=None, description="A published trace: sets file, columns, time_format and where."
    )
    file: str | None = Field(
        default=None,
        description="Looked for beside the scenario, then in --data DIR or $FEITIAN_DATA. Default: the format's.",
    )
    columns: TraceColumns | None = Field(default=None, description="Default: the format's.")
    time_format: TimeFormat | None = Field(
        default=None,
        description="iso (2019-01-04T14:41:12-0500, a date alone, or another spelling that is not ambiguous, such as "
        "4 Jan 2019 or 04.01.2019 14:41), us (the month first: 6/21/2005 10:54), or a number of seconds, "
        "milliseconds or microseconds, since 1970 or since any other midnight. Default: the format's, else iso.",
    )
    where: Annotated[dict[str, tuple[str, ...]], OneValue] | None = Field(
        default=None, description="Keep rows whose column has one of these values. Default: the format's, else all."
    )
    start: str | None = Field(
        default=None,
        description="Time in the trace at which the simulation starts, written as the trace writes it or as in iso. "
        "Default: midnight before the first row.",
    )
    length: Duration = Field(
        default=mark_as_text("1year"),
        description="How much of the trace is used; default 1year. Source: rates are published per year.",
    )
    time_scale: float = Field(
        default=1.0, gt=0, description="Simulated time per time of the trace: 0.5 runs the trace at double speed."
    )
    fit: Literal["fold", "cut", "names"] | None = Field(
        default=None,
        description="A trace larger than the cluster: fold all of it onto the cluster (every failure is injected, "
        "rates per disk rise), or cut (keep the racks, machines and slots with the lowest numbers; rates stay). "
        "A trace of this very cluster: names (its rows say r3/m12 or r3/m12/d0, in one column or several). Default: "
        "names if all rows have such a name, otherwise fold.",
    )
    on_bad_row: Literal["error", "drop"] = Field(
        default="error", description="A row that does not parse: reject the file, or leave the row out and count it."
    )

    @model_validator(mode="after")
    def _has_enough_problems(self) -> TraceConfig:
        if self.format is None and (self.file is None or self.columns is None):
            raise ValueError("a trace needs a format, or both file and columns")
        return self


@dataclass(frozen=True, slots=True)
class TraceFormat:
    """The format of a failure trace: its file, its columns, and which of its rows are failures."""

    file: str
    what_it_is: str
    columns: TraceColumns
    time_format: TimeFormat
    where: Mapping[str, tuple[str, ...]]


_NO_FILTER: Mapping[str, tuple[str, ...]] = frozendict()

FORMATS: Mapping[str, TraceFormat] = frozendict(
    {
        "hpc-alpine": TraceFormat(
            file="hpc_disk_failures/alpine_2019-2020.csv.gz",
            what_it_is="It lists disk failures of the Alpine file system (ORNL Summit), published as doi "
            "10.13139/OLCF/2441482 and, formatted, in the repository Ann-Geo/Disk-failures-in-HPC-2024",
            columns=TraceColumns(time="Timestamp", rack="Rack id", machine="Unique enclosure", disk="Slot"),
            time_format="iso",
            where=_NO_FILTER,
        ),
        "hpc-campaign": TraceFormat(
            file="hpc_disk_failures/campaign_2021-2023.csv.gz",
            what_it_is="It lists disk failures of the Campaign file system (LANL), published as doi "
            "10.13139/OLCF/2446874 and, formatted, in the repository Ann-Geo/Disk-failures-in-HPC-2024",
            columns=TraceColumns(time="Timestamp", rack="Rack id", machine=("Server", "Enclosure"), disk="Slot"),
            time_format="iso",
            where=frozendict({"Action": ("replacement",)}),
        ),
        "alibaba-ssd": TraceFormat(
            file="alibaba_ssd_tickets/ssd_failures_2018.csv.gz",
            what_it_is="It lists failed SSDs of Alibaba, published in the repository alibaba-edu/dcbrain (ssd_open_data)",
            columns=TraceColumns(
                time="failure_time", rack=("machine_room_id", "rack_id"), machine="node_id", disk="disk_id"
            ),
            time_format="iso",
            where=_NO_FILTER,
        ),
        "lanl": TraceFormat(
            file="lanl_node_failures/lanl_sys_2_8_9_12_16_18_24.csv.gz",
            what_it_is="It lists node failures of LANL systems from 1996 to 2005, published as LA-UR-05-7318",
            columns=TraceColumns(time="Prob Started", rack="System", machine="nodenumz", down_minutes="Down Time"),
            time_format="us",
            where=_NO_FILTER,
        ),
    }
)


def resolve_format(config: TraceConfig) -> TraceFormat:
    """Return the trace format that ``config`` names, with the overrides in ``config`` applied."""
    known = FORMATS[config.format] if config.format is not None else None
    file = config.file or (known.file if known else None)
    columns = config.columns or (known.columns if known else None)
    assert file is not None, config
    assert columns is not None, config
    return TraceFormat(
        file=file,
        what_it_is=known.what_it_is if known else "",
        columns=columns,
        time_format=config.time_format or (known.time_format if known else "iso"),
        where=config.where if config.where is not None else (known.where if known else _NO_FILTER),
    )
