"""Configuration of the hardware: how many machines, of which parts, and how they are connected."""

from dataclasses import replace
from itertools import groupby
from typing import Annotated, Any, Literal, Self

from pydantic import (
    Field,
    PrivateAttr,
    ValidationInfo,
    ValidatorFunctionWrapHandler,
    field_serializer,
    field_validator,
    model_validator,
)
from pydantic_core import PydanticKnownError

from feitian_sim.hardware.disk.models import DISKS, DiskConfig, DiskGroup, check_disk
from feitian_sim.hardware.inventory import (
    Inventory,
    Kind,
    ListedMachine,
    ListedMachines,
    build_inventory,
    explain_kind_mismatch,
)
from feitian_sim.hardware.network.config import FatTreeNetwork, TreeNetwork, ZonesConfig
from feitian_sim.hardware.power.models import MachinePower
from feitian_sim.hardware.sharing import SharingConfig
from feitian_sim.hardware.variation import VARIATIONS, VariationConfig, VariationPreset
from feitian_sim.kernel import Bandwidth, Size, StrictModel, limits
from feitian_sim.kernel.settings.marks import Acts
from feitian_sim.kernel.settings.merge import PRESET, merge
from feitian_sim.kernel.units import TB

__all__ = [
    "ClientMachines",
    "ClusterConfig",
    "CostConfig",
    "DiskConfig",
    "DiskGroup",
    "FatTreeNetwork",
    "MachineConfig",
    "MachineKind",
    "MachineList",
    "PowerConfig",
    "SharingConfig",
    "TreeNetwork",
]

_SERVERS_PER_CLIENT = 10
_FEWEST_CLIENTS = 4
_HDD_RAW_TB_USD = 18
_SSD_RAW_TB_USD = 100
#: The end of an error about something that needs the racks.
FILL_IN_RACKS = "fill in the column rack of the machine list (cluster.machine_list.file)"
#: Marks a required key that is missing.
_MISSING = sentinel("_MISSING")
FAT_TREE_WITH_ZONES = (
    "a fat tree is the network of one site, and this cluster has zones: write cluster.network.kind: tree"
)


class MachineConfig(StrictModel):
    """Hardware of a machine.

    The defaults are those of the Fuxi test cluster (Zhang et al., VLDB 2014, sec. 5: two six-core CPUs with two threads a
    core, 96 GB, twelve disks of 2 TB), with a NIC of today's usual speed.
    """

    cores: Annotated[int, Acts.CAPACITY] = Field(
        default=24, ge=1, description="Cores (count); default 24. Source: VLDB 2014, 2 x 6 cores x 2 threads."
    )
    memory: Annotated[Size, Acts.CAPACITY] = Field(
        default="96GiB",
        validate_default=True,
        gt=0,
        description="Main memory, in size units; default 96GiB. Source: VLDB 2014.",
    )
    disks: Annotated[int, Field(ge=0)] | tuple[DiskGroup, ...] = Field(
        default=12,
        description="Disks (count), or several kinds of them: [{count: 10, disk: hdd-12tb}, {count: 2, disk: ssd-1tb}]; "
        "default 12. Source: VLDB 2014.",
    )
    disk: str | DiskConfig = Field(
        default="hdd-2tb",
        description="Model of the disks (no unit): the name of a preset, parameters, or both, as in "
        "{preset: ssd-1tb, capacity: 4TB}; default "
        "hdd-2tb, but ssd-1tb in a file that has only Nuwa and its workloads. Source: VLDB 2014; the hardware guide of "
        f"etcd. Presets: {', '.join(DISKS)}.",
    )
    nic: Bandwidth = Field(
        default="10Gbit/s",
        validate_default=True,
        gt=0,
        description="NIC speed, each way, in bandwidth units; default 10Gbit/s. Source: the usual NIC of "
        "storage machines since about 2015 (the cluster of VLDB 2014 had two of 1 Gbit/s).",
    )
    gpus: Annotated[int | None, Acts.CAPACITY] = Field(
        default=None,
        ge=0,
        description="GPUs (count); default none. Source: the machines of VLDB 2014 had none.",
    )
    gpu: str | None = Field(
        default=None,
        pattern=r"^[A-Za-z0-9][A-Za-z0-9_-]*$",
        description="Model of the GPUs (a name of letters, digits, - and _), by which tasks can request them; default "
        "none. Source: set by the experiment.",
        examples=["V100"],
    )
    price_usd: float | None = Field(
        default=None,
        ge=0,
        description="Price of such a machine without its disks (US dollars); default: cluster.costs.machine_usd. Source: "
        "state yours.",
    )
    power: MachinePower = Field(
        default_factory=MachinePower,
        description="Power of a machine without its disks and GPUs (no unit); default: see each key. Source: see each "
        "key.",
    )

    @field_validator("disk")
    @classmethod
    def _check_disk(cls, value: str | DiskConfig) -> str | DiskConfig:
        return check_disk(value)

    @model_validator(mode="after")
    def _check_gpu_count(self) -> Self:
        if self.gpu is not None and self.gpus is None:
            raise ValueError(f"a machine has a model of GPU, {self.gpu}, and no number of them: add gpus, for example 8")
        return self

    @property
    def disk_groups(self) -> tuple[DiskGroup, ...]:
        """The machine's disks grouped by model; a single group if all are identical."""
        return (DiskGroup(count=self.disks, disk=self.disk),) if isinstance(self.disks, int) else self.disks

    @property
    def disk_configs(self) -> tuple[DiskConfig, ...]:
        """The model of each disk, in the order of the disks."""
        return tuple(group.config for group in self.disk_groups for _ in range(group.count))

    @property
    def disk_count(self) -> int:
        """Number of disks, of all kinds."""
        return self.disks if isinstance(self.disks, int) else sum(group.count for group in self.disks)

    @property
    def capacity_bytes(self) -> int:
        """Bytes on all disks of one machine."""
        return sum(group.count * group.config.capacity for group in self.disk_groups)


class MachineKind(StrictModel):
    """A kind of machine, and its placement in racks.

    A kind that sets ``racks`` gets that many dedicated racks. The other kinds share the remaining racks: each shared rack
    holds ``per_rack`` machines of every such kind, in the order in which the kinds are listed.
    """

    name: str = Field(
        pattern=r"^[A-Za-z0-9][A-Za-z0-9_-]*$",
        description="Name (letters, digits, - and _), by which targets, tables and figures call the kind; no default. "
        "Source: set by the experiment.",
    )
    racks: int | None = Field(
        default=None,
        ge=0,
        description="Racks with machines of this kind only (count), or 0 for a kind that the cluster does not have and "
        "`cluster.added` may add; default none: it shares the racks that are left. Source: set by the experiment.",
    )
    per_rack: int | None = Field(
        default=None,
        ge=1,
        description="Machines of this kind in each of its racks (count); default: all of cluster.machines_per_rack that "
        "other kinds leave. Source: set by the experiment.",
    )
    machine: MachineConfig = Field(
        default_factory=MachineConfig,
        description="What such a machine is made of (no unit); default: as cluster.machine, key by key. Source: set by "
        "the experiment.",
    )


class MachineList(StrictModel):
    """A list of machines in a file: each row is a machine; without a rack column they fill the racks in order."""

    file: str = Field(
        description="CSV file (.gz too), .xlsx or .ods with a header: the node lists of Alibaba's GPU clusters as they "
        "are published (sn, cpu_milli, memory_mib, gpu, model; or cpu_num, gpu_capacity_num, gpu_model), "
        "or columns called as the keys of cluster.machine, and name, zone, rack, kind, disk_capacity and fill (used "
        "share); the last two may have a value for each disk, separated by spaces. An empty cell in the column rack "
        "states that the rack is unknown. What it does not say is as in cluster.machine. It is searched beside "
        "the scenario, then in --data DIR or $FEITIAN_DATA. Source: set by the experiment.",
        examples=["alibaba_openb2023/openb_nodes.csv"],
    )
    take: int | None = Field(
        default=None,
        ge=1,
        description="Machines taken from the list, at equal distances, so that kinds keep their shares (count); default: "
        "all. Source: set by the experiment.",
    )
    description: str | None = Field(
        default=None,
        description="Which part of a real cluster the list has, as a note for readers (text); default none. Source: "
        "written by `feitian import`.",
    )
    exclude: tuple[str, ...] | None = Field(
        default=None,
        description="Machines of the list that the cluster does not have (names with * and ?, or kinds); the others "
        "store their data. Default none. Source: set by the experiment.",
        examples=[["h3"], ["rack2/*"]],
    )
    override: dict[str, Any] | None = Field(
        default=None,
        description="Keys of cluster.machine that win over the columns of the list (no unit); the data stays the same. "
        "Default: those that --set, an axis, a variant or an extending file states in cluster.machine. Source: set by "
        "the experiment.",
        examples=[{"disks": 6, "disk": {"capacity": "8TB"}}],
    )

    @field_validator("exclude", mode="before")
    @classmethod
    def _wrap_single_name(cls, names: Any) -> Any:
        return (names,) if isinstance(names, str) else names

    def __hash__(self) -> int:
        # ``override`` has no hash; equality still compares it.
        return hash((self.file, self.take, self.exclude))


class AddedMachines(StrictModel):
    """Machines that were bought for the cluster, and are there from the start of a run."""

    machines: int = Field(
        default=0,
        ge=0,
        le=limits.ADDED_MACHINES.maximum,
        description="Single machines (count), which go where `into` says; default 0. Source: set by the experiment.",
    )
    into: Literal["free-slots", "existing-racks"] = Field(
        default="free-slots",
        description="Where single machines go (no unit). With free-slots, they fill the racks of the zone with the least "
        "capacity up to cluster.machines_per_rack, and then start new racks. With existing-racks, each goes to the rack "
        "with the least capacity, however many machines it has; default free-slots. Source: set by the experiment.",
    )
    racks: int = Field(
        default=0,
        ge=0,
        le=100_000,
        description="Racks of cluster.machines_per_rack machines (count); default 0. Source: set by the experiment.",
    )
    kind: str | None = Field(
        default=None,
        description="Kind of the new machines (a name of cluster.machines or of the machine list); default: like the "
        "last machine that has disks. Source: an assumption, that the newest is listed last.",
    )
    rebalanced: bool = Field(
        default=False,
        description="Whether the dataset is spread over all machines, so that the column fill of the machine list no "
        "longer applies (no unit); default false: beside such a column, new machines are empty. Source: set by the "
        "experiment.",
    )


class PowerConfig(StrictModel):
    """Power domains: the racks that lose their power together."""

    racks_per_domain: int = Field(
        default=1,
        ge=1,
        description="Neighbouring racks of a zone on one power feed (count); default 1. Source: the smallest domain, a "
        "rack's own distribution unit; a row on one feed has 10 or more (Dean, LADIS 2009: 500-1000 machines).",
    )


class ClientMachines(StrictModel):
    """Client machines: one more rack, called ``clients``, in no power domain and without disks."""

    machines: Annotated[int, Acts.CAPACITY] = Field(
        default=16,
        ge=1,
        description="Client machines (count); default 16, and more if Pangu's loads could keep them over half busy. "
        "Source: GFS, SOSP 2003, sec. 6.1.",
    )
    per_server: float | None = Field(
        default=None,
        gt=0,
        description="Client machines for each machine of the cluster (ratio), instead of machines, so that their "
        "number grows with the cluster; default none. Source: set by the experiment.",
    )
    nic: Bandwidth | None = Field(
        default=None,
        gt=0,
        description="NIC speed, each way, in bandwidth units; default none: as the fastest server has. Source: the "
        "clients of GFS, SOSP 2003, sec. 6.1 were machines of the same kind.",
    )
    uplink: Bandwidth | None = Field(
        default=None,
        gt=0,
        description="Link from the clients' switch to the core, each way, in bandwidth units; default none: the sum "
        "of their NICs. Source: clients represent many places, so their own rack must not be the "
        "bottleneck.",
    )


class CostConfig(StrictModel):
    """Prices for estimates of cost, in US dollars; state your own."""

    machine_usd: float = Field(
        default=6000,
        ge=0,
        description="A machine without its disks (US dollars); default 6000. Source: the order of a two-socket server of "
        "2024; an assumption, state yours.",
    )
    raw_tb_usd: float | None = Field(
        default=None,
        ge=0,
        description=f"A raw terabyte of any disk (US dollars); default: {_HDD_RAW_TB_USD} for a hard disk, and "
        f"{_SSD_RAW_TB_USD} for a solid-state disk (half_duplex: false). Source: prices in 2024, 14 to 20 for large hard "
        "disks and of the order of 100 for data-centre SSDs; an assumption, state yours.",
    )
    life_years: float = Field(
        default=5, gt=0, description="Lifetime of machines and disks (years); default 5. Source: usual depreciation."
    )
    kwh_usd: float = Field(
        default=0.08,
        ge=0,
        description="A kilowatt hour (US dollars); default 0.08. Source: US industrial average 2023; state yours.",
    )
    power_usage_effectiveness: float = Field(
        default=1.5,
        ge=1,
        description="Power of the whole building over that of the machines (ratio); default 1.5. Source: Uptime "
        "Institute's surveys, 2020 to 2023: 1.55 to 1.6 on average, 1.1 to 1.2 in the largest.",
    )

    def get_machine_usd(self, machine: MachineConfig) -> float:
        """Return the price of a machine without its disks: its own, or else that of the cluster."""
        return self.machine_usd if machine.price_usd is None else machine.price_usd

    def get_raw_tb_usd(self, group: DiskGroup) -> float:
        """Return the price of a raw terabyte of some disks: their own, that of the cluster, or that of their medium."""
        if group.raw_tb_usd is not None:
            return group.raw_tb_usd
        if self.raw_tb_usd is not None:
            return self.raw_tb_usd
        return _HDD_RAW_TB_USD if group.config.half_duplex else _SSD_RAW_TB_USD

    def price_disk(self, group: DiskGroup) -> float:
        """Return the price of one disk of a group."""
        return group.config.capacity / TB * self.get_raw_tb_usd(group)

    def price_machine(self, machine: MachineConfig) -> float:
        """Return the price of a machine with its disks."""
        return self.get_machine_usd(machine) + sum(group.count * self.price_disk(group) for group in machine.disk_groups)


class ClusterConfig(StrictModel):
    """Hardware of the cluster: racks of machines, of one kind or of several, a network and power domains."""

    # Both are 0 where they are left out, until the machine list is installed.
    racks: int = Field(
        default_factory=int,
        validate_default=False,
        ge=1,
        description="Racks (count); no default, but machine_list may give them. Source: set by the experiment.",
    )
    machines_per_rack: int = Field(
        default_factory=int,
        validate_default=False,
        ge=1,
        description="Machines in each rack, at most (count); no default, but a rack column of machine_list may give "
        "them. Source: set by the experiment.",
    )
    zones: ZonesConfig | None = Field(
        default=None,
        description="Availability zones: their number, or a mapping (no unit); default none. Source: set by the "
        "experiment.",
        examples=[3],
    )
    machine: MachineConfig = Field(
        default_factory=MachineConfig,
        description="What each machine is made of, unless its kind or machine_list says otherwise (no unit); default: "
        "see each key. Source: VLDB 2014, sec. 5.",
    )
    machines: tuple[MachineKind, ...] | None = Field(
        default=None,
        min_length=1,
        description="Kinds of machines, each with its racks or its number in each rack (no unit); default: all are as "
        "cluster.machine. Source: set by the experiment.",
        examples=[[{"name": "old", "racks": 4, "machine": {"cores": 24}}, {"name": "new", "machine": {"cores": 64}}]],
    )
    machine_list: MachineList | None = Field(
        default=None,
        description="A file that lists the machines (no unit), instead of machines; default none. Source: set by the "
        "experiment.",
    )
    added: AddedMachines | None = Field(
        default=None,
        description="Machines or racks in addition to those above (no unit), such as a purchase; default "
        "none. Source: set by the experiment.",
        examples=[{"machines": 8}],
    )
    usable_disk_size: Literal["smallest"] | None = Field(
        default=None,
        description="With smallest, every disk holds only as much as the smallest disk of the cluster, added machines "
        "included, and still costs its full price (no unit). Capacities and fills count that part; if disks differ, the "
        "column fill of a machine list gives only the amount of data. By default, each disk has its own size. Source: "
        "MinIO limits the drives of a pool in this way.",
    )
    network: Annotated[TreeNetwork | FatTreeNetwork, Field(discriminator="kind")] = Field(
        default_factory=TreeNetwork,
        description="Switches and links (no unit); default: a tree without oversubscription. Source: the "
        "neutral choice, under which the network's core limits nothing.",
    )
    sharing: SharingConfig | None = Field(
        default_factory=SharingConfig,
        description="How small requests and bulk transfers share disks and NICs, in classes with weights; null: "
        "they do not slow each other (no unit); default {}: the usual weights. Source: see the weights.",
    )
    variation: VariationPreset | VariationConfig | None = Field(
        default=None,
        description="How the cores and disks of servers differ in speed (no unit): dedicated (a spread of 2 %, and half "
        "speed in 0.2 % of all hours), shared (20 %, and 2.5 times slower in 10 % of all minutes), or a mapping; default "
        "none. Source: Schad et al., VLDB 2010; Hao et al., FAST 2016; Ananthanarayanan et al., OSDI 2010.",
        examples=["shared", {"spread": "10%"}],
    )
    power: PowerConfig = Field(
        default_factory=PowerConfig,
        description="Power domains (no unit); default: each rack its own. Source: see racks_per_domain.",
    )
    costs: CostConfig = Field(
        default_factory=CostConfig, description="Prices (no unit); default: see each. Source: as stated there."
    )
    clients: ClientMachines | None = Field(
        default=None,
        description="Client machines (no unit); default: one for ten machines of the cluster, 4 at least, and more if "
        "Pangu's loads could keep them over half busy. Source: chosen so that they are not the bottleneck.",
    )
    sample_machines: tuple[str, ...] | None = Field(
        default=None,
        min_length=1,
        description="Servers whose use of cores, memory, GPUs, disks and NIC is sampled every sample_every, in the "
        "table hardware.machine_use, and their under-replicated chunks in pangu.short_chunks (names with * and ?, or "
        "kinds; no unit); default none. Source: set by the experiment.",
        examples=[["*"], ["r0/*"]],
    )

    #: The machines of ``machine_list``, once the file was read.
    _listed: ListedMachines | None = PrivateAttr(default=None)
    _keeps_disk_fill: bool = PrivateAttr(default=False)
    _listed_used_bytes: int = PrivateAttr(default=0)
    _ignored_columns: tuple[str, ...] = PrivateAttr(default=())
    #: The racks that ``added`` has started, less those that ``exclude`` has emptied. ``racks`` is written without them.
    _added_racks: int = PrivateAttr(default=0)

    @property
    def variation_config(self) -> VariationConfig | None:
        """``variation``, whether given by name or by its parameters."""
        return VariationConfig(**VARIATIONS[self.variation]) if isinstance(self.variation, str) else self.variation

    @field_serializer("racks")
    def _subtract_added_racks(self, racks: int) -> int:
        return racks - self._added_racks

    @model_validator(mode="before")
    @classmethod
    def _require_size_without_list(cls, keys: Any) -> Any:
        if isinstance(keys, dict) and keys.get("machine_list") is None:
            return {"racks": _MISSING, "machines_per_rack": _MISSING, **keys}
        return keys

    @field_validator("racks", "machines_per_rack", mode="wrap")
    @classmethod
    def _is_given(cls, value: Any, validate: ValidatorFunctionWrapHandler) -> Any:
        if value is _MISSING:
            raise PydanticKnownError("missing")
        return validate(value)

    @field_validator("network", mode="after")
    @classmethod
    def _reject_fat_tree_with_zones(cls, network: Any, about: ValidationInfo) -> Any:
        if isinstance(network, FatTreeNetwork) and about.data.get("zones") is not None:
            raise ValueError(FAT_TREE_WITH_ZONES)
        return network

    @field_validator("zones", mode="before")
    @classmethod
    def _expand_zone_count(cls, zones: Any) -> Any:
        return {"count": zones} if isinstance(zones, int) else zones

    @field_validator("machines", mode="before")
    @classmethod
    def _fill_kind_defaults(cls, kinds: Any, about: ValidationInfo) -> Any:
        """Fill in each machine kind's unspecified hardware keys from ``cluster.machine``."""
        common = about.data.get("machine")
        if common is None or not isinstance(kinds, list | tuple):
            return kinds
        written = common.model_dump(mode="json", exclude_none=True)
        return [_complete_kind(kind, written) for kind in kinds]

    @field_validator("machines", mode="after")
    @classmethod
    def _check_kinds_fill_racks(
        cls, kinds: tuple[MachineKind, ...] | None, about: ValidationInfo
    ) -> tuple[MachineKind, ...] | None:
        racks, per_rack = about.data.get("racks"), about.data.get("machines_per_rack")
        problem = explain_kind_mismatch(kinds, racks, per_rack) if kinds is not None else ""
        if problem:
            raise ValueError(problem)
        return kinds

    @field_validator("machine_list", mode="after")
    @classmethod
    def _check_machines_given_once(cls, listed: MachineList | None, about: ValidationInfo) -> MachineList | None:
        if listed is not None and any(kind.racks != 0 for kind in about.data.get("machines") or ()):
            raise ValueError(
                "cluster.machines says already which machines there are: leave one of the two out, or write racks: 0 "
                "for kinds that can only be bought"
            )
        return listed

    def install(self, listed: ListedMachines) -> None:
        """Set the machines that were read from ``machine_list``; called once, before any other query."""
        if self._listed is None:
            self._listed_used_bytes = sum(row.used_bytes for row in listed.rows)
            self._ignored_columns = listed.ignored_columns
        self._listed = listed
        if self.inventory.has_unused_space:
            self.drop_fill()
        sizes = [len(filling) for _, filling in self.inventory.racks]
        # The model is frozen for its users; these keys follow from the list.
        vars(self).update(racks=len(sizes), machines_per_rack=self.machines_per_rack or max(sizes))
        if listed.rows[0].zone and self.zones is None:
            vars(self).update(zones=ZonesConfig())

    def replace_machines(self, listed: ListedMachines) -> None:
        """Replace the machines by ``listed``, which has more or fewer. The stored scenario keeps its number of racks."""
        before = self.racks
        self.install(listed)
        self._added_racks += self.racks - before

    def drop_fill(self) -> None:
        """Ignore the column fill, except for :attr:`listed_used_bytes`, so that the dataset is placed afresh."""
        if self.initial_fill is not None:
            self._listed = ListedMachines(tuple(replace(row, fill=None, disk_fills=()) for row in self.listed_rows))

    def with_even_fill(self) -> ClusterConfig:
        """Return the cluster with the mean of the listed fills on every disk; itself if they are equal or not listed."""
        if len({fill for row in self.listed_rows for fill in row.disk_fills or (row.fill or 0.0,)}) <= 1:
            return self
        mean_fill = sum(self.initial_used_bytes or ()) / self.capacity_bytes
        even = self.model_copy()
        even._listed = ListedMachines(tuple(replace(row, fill=mean_fill, disk_fills=()) for row in self.listed_rows))
        return even

    @property
    def listed_used_bytes(self) -> int:
        """The raw bytes in use by the machine list as it is written, whatever is changed in its hardware."""
        return self._listed_used_bytes

    @property
    def ignored_columns(self) -> tuple[str, ...]:
        """The columns of the machine list that are not read."""
        return self._ignored_columns

    @property
    def listed_rows(self) -> tuple[ListedMachine, ...]:
        """The installed machines; empty without ``machine_list`` and ``added``."""
        return self._listed.rows if self._listed else ()

    @property
    def complete_columns(self) -> frozenset[str]:
        """The columns of hardware in which every row of the machine list has a value."""
        columns = {row.columns for row in self.listed_rows if row.line}
        return frozenset.intersection(*columns) if columns else frozenset()

    @property
    def own_names(self) -> frozenset[str]:
        """The full names (``A/h1``) of the servers that the machine list names."""
        return frozenset(f"{row.rack}/{row.name}" for row in self.listed_rows if row.name == row.label)

    @property
    def disk_labels(self) -> dict[str, str]:
        """The name in the machine list (``osd.3``) of each disk that has one, by its full name (``A/h1/d0``)."""
        return {
            f"{row.rack}/{row.name}/d{index}": label
            for row in self.listed_rows
            for index, label in enumerate(row.disk_names[: row.machine.disk_count])
        }

    @property
    def disk_descriptions(self) -> dict[str, str]:
        """What :meth:`describe_disk` returns for each disk that has a name in the machine list, by its full name."""
        return {name: f"{label} ({name})" for name, label in self.disk_labels.items()}

    def describe_disk(self, name: str) -> str:
        """Return a disk's full name for people, after its name in the machine list if any: ``osd.3 (A/h1/d0)``."""
        return self.disk_descriptions.get(name, name)

    @property
    def initial_fill(self) -> tuple[float, ...] | None:
        """Used over raw bytes of each server, by index; None unless the machine list has a fill. An empty cell is 0."""
        fills = [row.fill for row in self._listed.rows] if self._listed else []
        return tuple(fill or 0.0 for fill in fills) if any(fill is not None for fill in fills) else None

    @property
    def initial_disk_fill(self) -> tuple[tuple[float, ...], ...]:
        """Used over raw bytes of each disk of each server; empty unless :meth:`keep_disk_fill` was called."""
        if not self._keeps_disk_fill:
            return ()
        return tuple(row.disk_fills or (row.fill or 0.0,) * row.machine.disk_count for row in self.listed_rows)

    @property
    def unlisted_names(self) -> frozenset[str]:
        """The full names of the servers of :attr:`listed_rows` that have no line in a machine list."""
        return frozenset(f"{row.rack}/{row.name}" for row in self.listed_rows if not row.line)

    def keep_disk_fill(self) -> None:
        """Start each disk at its listed fill, if the list has one."""
        self._keeps_disk_fill = self.initial_fill is not None

    @property
    def initial_used_bytes(self) -> tuple[int, ...] | None:
        """Raw bytes in use on each server, by index; None unless the machine list has a fill."""
        fills = self.initial_fill
        if fills is None:
            return None
        servers = zip(fills, self.inventory.list_servers(), strict=True)
        return tuple(round(fill * kind.machine.capacity_bytes) for fill, (_, kind) in servers)

    @property
    def inventory(self) -> Inventory:
        """Every server with its kind, rack by rack."""
        cuts_disks = self.usable_disk_size == "smallest"
        return build_inventory(
            self.racks, self.machines_per_rack, self.machine, self.machines, self._listed, cuts_disks=cuts_disks
        )

    @property
    def zone_names(self) -> tuple[str, ...]:
        """The names of the zones; empty if the cluster has none."""
        if self.zones is None:
            return ()
        listed = tuple(dict.fromkeys(zone for _, zone in self.inventory.places if zone))
        return listed or tuple(f"z{zone}" for zone in range(self.zones.count or 0))

    @property
    def rack_names(self) -> tuple[str, ...]:
        """The names of the racks of servers, by index."""
        return tuple(name for name, _ in self.inventory.places) or tuple(f"r{rack}" for rack in range(self.racks))

    @property
    def unknown_racks(self) -> frozenset[str]:
        """Those of :attr:`rack_names` that each only stand for the unknown rack of one machine.

        Such a machine may share a rack with any other. So with even one of them, no result about racks is known.
        """
        return frozenset(row.rack for row in self.listed_rows if row.is_rack_unknown)

    @property
    def has_known_rack(self) -> bool:
        """Whether the rack of any machine is known."""
        return len(self.unknown_racks) < len(self.rack_names)

    @property
    def max_rack_size(self) -> int:
        """The machines for which a rack has room: ``machines_per_rack``, or more if ``added`` has put more into one."""
        return max(self.machines_per_rack, *(sum(count for _, count in filling) for _, filling in self.inventory.racks))

    def explain_unknown_racks(self) -> str:
        """Return which racks are unknown, and the remedy, for an error; empty if all are known."""
        names = [row.name for row in self.listed_rows if row.is_rack_unknown]
        if not names:
            return ""
        if len(names) == self.server_count:
            return f"the racks of the machines are unknown: {FILL_IN_RACKS}"
        others = f" and of {len(names) - 1} more" if len(names) > 1 else ""
        return f"the rack of the machine {names[0]}{others} is unknown: {FILL_IN_RACKS}"

    @property
    def rack_zones(self) -> tuple[int, ...]:
        """The zone index of each rack of servers; all 0 if the cluster has no zones."""
        zones = self.zone_names
        listed = tuple(zones.index(zone) for _, zone in self.inventory.places if zone)
        return listed or tuple(rack * len(zones) // self.racks for rack in range(self.racks))

    @property
    def rack_power_domains(self) -> tuple[int, ...]:
        """The power domain index of each rack of servers. No power domain spans zones."""
        domains: list[int] = []
        for _, racks in groupby(self.rack_zones):
            first = domains[-1] + 1 if domains else 0
            domains += [first + position // self.power.racks_per_domain for position, _ in enumerate(racks)]
        return tuple(domains)

    def compute_client_zone(self, client: int) -> int:
        """The zone index of a client machine, by its position among the clients: they take the zones in turn."""
        return client % max(1, len(self.zone_names))

    @property
    def kinds(self) -> tuple[Kind, ...]:
        """The kinds of servers; a single unnamed kind if all servers are identical."""
        return self.inventory.kinds

    @property
    def catalogue(self) -> tuple[Kind, ...]:
        """The kinds with ``racks: 0``, which can be bought."""
        return tuple(Kind(kind.name, kind.machine, 0) for kind in self.machines or () if kind.racks == 0)

    @property
    def server_count(self) -> int:
        """Number of machines without the clients."""
        return self.inventory.count

    @property
    def client_config(self) -> ClientMachines:
        """The client machines, as configured or by default."""
        if self.clients is not None and self.clients.per_server is not None:
            machines = max(1, round(self.clients.per_server * self.server_count))
            return self.clients.model_copy(update={"machines": machines})
        if self.clients is not None:
            return self.clients
        return ClientMachines(machines=max(_FEWEST_CLIENTS, self.server_count // _SERVERS_PER_CLIENT))

    @property
    def fastest_nic_bps(self) -> int:
        """Bandwidth of the fastest NIC of any server."""
        return max(kind.machine.nic for kind in self.kinds)

    @property
    def client_nic_bps(self) -> int:
        """Bandwidth of a client machine's NIC."""
        return self.client_config.nic or self.fastest_nic_bps

    @property
    def power_domain_count(self) -> int:
        """Number of power domains; the last of each zone may have fewer racks."""
        return self.rack_power_domains[-1] + 1

    @property
    def capacity_bytes(self) -> int:
        """Usable bytes on all disks of the cluster."""
        return sum(kind.count * kind.machine.capacity_bytes for kind in self.kinds)

    @property
    def disk_count(self) -> int:
        """Number of disks of the cluster."""
        return sum(kind.count * kind.machine.disk_count for kind in self.kinds)


def _complete_kind(kind: Any, common: dict[str, Any]) -> Any:
    """Return the raw configuration of a machine kind, with missing machine keys filled in from ``common``."""
    own = kind.get("machine", {}) if isinstance(kind, dict) else None
    if not isinstance(own, dict):
        return kind
    if isinstance(own.get("disk"), dict) and isinstance(common["disk"], str):
        common = common | {"disk": {PRESET: common["disk"]}}
    return {**kind, "machine": merge(common, own)}
