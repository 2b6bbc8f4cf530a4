"""What the cluster importers share: safe names, failure domains, and the scenario of a storage cluster."""

import json
import math
import re
from collections import Counter
from collections.abc import Iterable, Sequence
from copy import deepcopy
from dataclasses import dataclass, replace
from typing import Any, NoReturn

from feitian_sim.experiments.importers.imported import Imported
from feitian_sim.experiments.planning.risk.default_faults import DEFAULT_FAULTS
from feitian_sim.hardware.machine_list import RESERVED
from feitian_sim.kernel import ScenarioError
from feitian_sim.kernel.names import explain_invalid_name, fold_name
from feitian_sim.kernel.number_format import pluralize
from feitian_sim.kernel.settings.user_tables import explain_total
from feitian_sim.kernel.units import format_size
from feitian_sim.pangu.config.cell import PanguConfig
from feitian_sim.pangu.dataset import estimate_data_bytes
from feitian_sim.pangu.redundancy import Redundancy
from feitian_sim.scenario.source.extends import PRESETS, read_extended

_MIB = 1 << 20
_MAX_NAME = 100
#: Pangu's preloaded data needs some free space on every machine.
MAX_FILL = 0.98
#: A host's bytes, in copies of all data, from which it must hold several replicas of some. The margin is for metadata,
#: which is most of the use below this fill.
_MAX_COPIES_ON_HOST = 1.2
_MIN_FILL = 0.05
_NO_SHARED_REPLICAS = "A layout with several replicas on one host cannot be simulated"
#: An example that continues the scenario after its last fault.
_FOOTER = """\
To see the repair of a whole machine with `feitian run`, uncomment this fault. Nines are then only a bound.
  - {{kind: machine-loss, at: 1h, replace_after: 1d, target: {{machine: {lost}}}}}
"""


@dataclass(frozen=True)
class Host:
    """A machine as the dump names it; ``zone`` and ``rack`` are empty if it has none. Sizes are bytes of all disks."""

    name: str
    zone: str = ""
    rack: str = ""
    disks: int = 0
    capacity: float = 0
    used: float = 0
    solid_state: bool = False
    #: The bytes of each disk, if a map says which data it holds. The machine list then has no fill.
    sizes: tuple[int, ...] = ()
    #: What the dump calls each disk; empty if it has no names.
    disk_names: tuple[str, ...] = ()


@dataclass(frozen=True)
class Usage:
    """What a dump says about the data."""

    #: The mean size of an object; 0 if it is unknown.
    object_bytes: int = 0
    #: The data of one round over all data pieces of a code; 0 if it is unknown.
    stripe_bytes: int = 0


_UNKNOWN_USAGE = Usage()


def format_decimal_size(value: float) -> str:
    """Format bytes for people, in decimal units."""
    power = min(4, int(math.log10(max(1, value)) // 3))
    return f"{value / 1000**power:,.1f} {('B', 'kB', 'MB', 'GB', 'TB')[power]}"


def format_first_names(names: Iterable[str]) -> str:
    """List the first few names, and count the others."""
    shortened = [f"{name:.60}" for name in names]
    return ", ".join(shortened[:5]) + (f" and {len(shortened) - 5} more" if len(shortened) > 5 else "")


def sanitize_name(name: str) -> str:
    """Return a name that is valid in a machine list, and that no spreadsheet takes for a formula."""
    return re.sub(r"[^A-Za-z0-9._-]+", "-", name).strip("._-")[:_MAX_NAME] or "unnamed"


def describe_assumed_rule(default: str, *, has_redundancy: bool, has_domain: bool) -> tuple[str, ...]:
    """Return the sentences on the options that a dump without pools was imported without; none if it has both.

    ``default``: the rule that is used, such as "replicas-3 on distinct hosts".
    """
    if has_redundancy and has_domain:
        return ()
    if has_redundancy:
        return (f"The dump has no failure domain, so the import assumes {default}. State yours with --failure-domain.",)
    if has_domain:
        return (f"The dump has no redundancy, so the import assumes {default}. State yours with --redundancy.",)
    return (
        f"The dump does not say how the data is protected, so the import assumes {default}. State your rule with "
        "--redundancy and --failure-domain.",
    )


def describe_one_piece_each(domain_type: str, fullest_name: str, raw_bytes: float, scheme: Redundancy) -> str:
    """Return the sentence on the amount of data if there are as many failure domains, such as hosts, as pieces."""
    return (
        f"The rule puts one {'shard' if scheme.is_code else 'replica'} of all data on each {domain_type}, so the fullest "
        f"{domain_type} ({fullest_name:.60}) gives the amount of data: "
        f"{format_decimal_size(raw_bytes * scheme.data_share_ratio)}."
    )


def describe_shared_replicas(host_bytes: Sequence[float], capacity_bytes: float, scheme: Redundancy, option: str) -> str:
    """Return a warning if one host holds more than an assumed rule allows, or else "". ``option`` states the rule."""
    used_bytes = sum(host_bytes)
    max_bytes = _MAX_COPIES_ON_HOST * used_bytes
    if scheme.is_code or not max(host_bytes) * scheme.width > max_bytes > _MIN_FILL * capacity_bytes:
        return ""
    return (
        f"One host holds {max(host_bytes) / used_bytes:.0%} of the used bytes, more than one of {scheme.width} replicas. "
        "Either a repair is unfinished, or your rule is not the assumed one, and a lost host may DESTROY DATA. State "
        f"your rule with {option}."
    )


def refuse_shared_replicas(scheme: Redundancy, host_count: int) -> NoReturn:
    """Raise ScenarioError for a rule that puts its replicas on fewer hosts."""
    raise ScenarioError(
        f"{_NO_SHARED_REPLICAS}: the rule puts {scheme.width} replicas on the {pluralize(host_count, 'host')} of the "
        "dump, and the simulator needs a host for each replica"
    )


@dataclass(frozen=True, kw_only=True)
class Shortage:
    """A rule needs more failure domains of one ``kind``, such as host, than are in service."""

    scheme: Redundancy
    kind: str
    needed_count: int
    in_count: int
    #: The domains of which every disk is out of service.
    out_names: tuple[str, ...]

    @property
    def total_count(self) -> int:
        """The domains, including those that are out."""
        return self.in_count + len(self.out_names)

    def check_restorable(self, remedy: str) -> None:
        """Raise ScenarioError, which ends with ``remedy``, if the domains are too few even with those that are out."""
        if self.total_count < self.needed_count:
            included = f", including the {len(self.out_names)} out of service" if self.out_names else ""
            raise ScenarioError(f"{self._need}, but the dump has only {self.total_count}{included}: {remedy}")

    def describe(self, *, lacks_copies: bool = True) -> str:
        """Return the state of the data, and what the scenario restores. Without ``lacks_copies``, they are misplaced."""
        state = "All data lacks a copy" if lacks_copies else "No data is spread as the rule requires"
        if lacks_copies and self.needed_count - self.in_count > self.scheme.width - self.scheme.data_count:
            state += ", and too few pieces are left to read it"
        return (
            f"{state}: {self._need}, but the cluster has only {self.in_count} in service. The scenario restores what "
            f"is out: {format_first_names(self.out_names)}."
        )

    @property
    def _need(self) -> str:
        return f"{self.scheme.name} needs {pluralize(self.needed_count, self.kind)}"


def _choose_stem(name: str) -> str:
    """Return ``name`` if a machine list allows it, at least with a number after it, and otherwise a similar name."""
    is_allowed = not explain_invalid_name(name) and not explain_total(f"{name}-2") and len(name) <= _MAX_NAME
    return name if is_allowed else sanitize_name(name)


def _make_names_unique(names: Sequence[str], column: str, result: Imported, others: Iterable[str] = ()) -> list[str]:
    """Return a distinct name for each entry that is valid in ``column`` and not in ``others``. Valid ones are kept."""
    taken = set(map(fold_name, others))
    unique_names = list(map(_choose_stem, names))
    suffixes: Counter[str] = Counter()
    for index in sorted(range(len(names)), key=lambda index: unique_names[index] != names[index]):
        name = stem = unique_names[index]
        while fold_name(name) in taken or RESERVED[column].fullmatch(name) or explain_total(name):
            suffixes[stem] += 1
            name = f"{stem}-{suffixes[stem] + 1}"
        taken.add(fold_name(name))
        unique_names[index] = name
    if changed := [f"{old:.25} as {new}" for old, new in zip(names, unique_names, strict=True) if old != new]:
        result.assumed.append(
            f"Names that are too similar, reserved or not allowed are changed: {format_first_names(changed)}."
        )
    return unique_names


def list_machines(hosts: Sequence[Host], result: Imported) -> None:
    """Set ``result.machines`` to the name, zone and rack of each host, in order, and account for the domains.

    A host without a rack gets an empty cell, which states that its rack is unknown.
    """
    names = _make_names_unique([host.name for host in hosts], "name", result)
    zoned = len({host.zone for host in hosts}) > 1
    keys = list(dict.fromkeys(host.zone for host in hosts)) if zoned else []
    zones = dict(zip(keys, _make_names_unique([key or "no-zone" for key in keys], "zone", result), strict=True))
    distinct = list(dict.fromkeys((host.zone, host.rack) for host in hosts if host.rack))
    uses = Counter(rack for _, rack in distinct)
    labels = [f"{zone}-{rack}" if uses[rack] > 1 else rack for zone, rack in distinct]
    racks = dict(zip(distinct, _make_names_unique(labels, "rack", result, zones.values()), strict=True))
    result.machines = [
        {"name": name} | ({"zone": zones[host.zone]} if zoned else {}) | {"rack": racks.get((host.zone, host.rack), "")}
        for host, name in zip(hosts, names, strict=True)
    ]
    result.read.append(f"Zones: {len(zones) or 'none'}; racks: {len(racks) or 'none'}; machines: {len(hosts)}.")
    if rackless := [row["name"] for row in result.machines if not row["rack"]]:
        result.assumed.append(
            f"The racks of {format_first_names(rackless) if racks else 'the machines'} are unknown, so there "
            "are no results about racks. To get them, fill in the column rack of the machine list."
        )
    if "" in zones:
        result.assumed.append(f"The machines without a zone form the zone {zones['']}.")
    if zoned:
        result.assumed.append("The links between zones have the default latency, bandwidth and price (cluster.zones).")


def _read_preset_keys(preset_name: str, redundancy: str) -> dict[str, Any]:
    return {**read_extended(PRESETS[preset_name])[0].data["pangu"], "redundancy": redundancy}


def read_preset_config(preset_name: str, redundancy: str) -> PanguConfig:
    """Return the settings that a preset gives Pangu under the redundancy scheme of that name."""
    return PanguConfig.model_validate(_read_preset_keys(preset_name, redundancy))


def build_storage_scenario(
    result: Imported,
    name: str,
    hosts: Sequence[Host],
    scheme: Redundancy,
    placement: str | dict[str, Any],
    spread: dict[str, int],
    min_pieces: int | None = None,
    *,
    preset_name: str = "",
    usage: Usage = _UNKNOWN_USAGE,
) -> Imported:
    """Complete ``result`` as a scenario in which these hosts store their used bytes through a year of failures.

    It extends the preset ``preset_name``, by default ``name``. ``spread`` is the most pieces in a domain by level.
    ``min_pieces``: the minimum of a write, if the dump has it. Raises ScenarioError for fewer hosts than replicas.
    """
    preset_name = preset_name or name
    if "rack" in spread and (outside := [host.name for host in hosts if not host.rack]):
        result.assumed.append(
            f"The rule spreads over racks, so each host outside them is a rack: {format_first_names(outside)}."
        )
        hosts = [replace(host, rack=host.rack or f"{host.name}-rack") for host in hosts]
    list_machines(hosts, result)
    capacity, used = sum(host.capacity for host in hosts), sum(host.used for host in hosts)
    result.read.append(
        f"Raw capacity: {format_decimal_size(capacity)}, of which {format_decimal_size(used)} "
        f"({used / capacity:.1%}) is used."
    )
    if not scheme.is_code and scheme.width > len(hosts):
        refuse_shared_replicas(scheme, len(hosts))
    spread = _select_feasible_limits(result, hosts, scheme, spread)
    if full := [host.name for host in hosts if not host.sizes and host.used / host.capacity > MAX_FILL]:
        result.assumed.append(f"Machines that are fuller are {MAX_FILL:.0%} full: {format_first_names(full)}.")
    for row, host in zip(result.machines, hosts, strict=True):
        each = host.capacity / host.disks
        row["disks"] = str(host.disks)
        row["disk"] = "ssd-1tb" if host.solid_state else "hdd-2tb" if each < 3e12 else f"hdd-{4 if each < 8e12 else 12}tb"
        sizes = host.sizes if len(set(host.sizes)) > 1 else host.sizes[:1] or (max(1, round(each)),)
        row["disk_capacity"] = " ".join(map(format_size, sizes))
        if host.disk_names:
            row["disk_names"] = " ".join(host.disk_names)
        if not host.sizes:
            row["fill"] = f"{100 * min(MAX_FILL, host.used / host.capacity):.8f}".rstrip("0").rstrip(".") + "%"
    result.assumed.append(
        "Disks are as fast as the presets "
        f"{format_first_names(sorted({row['disk'] for row in result.machines}))} (to measure yours, "
        "see `feitian import fio`). Cores, memory and the network are the defaults."
    )
    result.assumed.append(f"Timeouts, the write path and the limits of repair are those of the preset {preset_name}.")
    preset_keys = _read_preset_keys(preset_name, scheme.name)
    preset = PanguConfig.model_validate(preset_keys)
    settings: dict[str, Any] = {}
    if (
        min_pieces is not None
        and (min_pieces := max(scheme.data_count, min(scheme.width, min_pieces))) != preset.min_pieces
    ):
        # Relative where possible, so that it also fits other schemes in a comparison. k+N never means all pieces.
        spare = min_pieces - scheme.data_count
        settings["min_pieces"] = min_pieces if min_pieces == scheme.width else f"k+{spare}" if spare else "k"
        result.read.append(f"A write needs {min_pieces} of {scheme.width} pieces.")
    if scheme.is_code and (unit_bytes := usage.stripe_bytes // scheme.data_count):
        if unit_bytes != preset.coding.stripe_unit:
            settings["coding"] = {"stripe_unit": format_size(unit_bytes)}
        result.read.append(f"The stripe unit is {format_size(unit_bytes)}.")
    elif scheme.is_code:
        result.assumed.append("The dump has no stripe width, so the stripe unit is the preset's.")
    file_bytes = _choose_file_bytes(result, usage, preset, scheme)
    dataset: dict[str, Any] = {"file_size": format_size(file_bytes)}
    if hosts[0].sizes:
        # The used bytes include the padding, which the simulation adds again.
        design = preset_keys | settings | {"dataset": dataset | {"bytes": "1MiB"}}
        design["coding"] = preset_keys.get("coding", {}) | settings.get("coding", {})
        data_bytes = estimate_data_bytes(PanguConfig.model_validate(design), used)
        dataset["bytes"] = format_size(max(1, round(data_bytes / _MIB)) * _MIB)
    if used < _MIB * scheme.width:
        dataset["bytes"] = "1MiB"
        for row in result.machines:
            row.pop("fill", None)
        result.assumed.append("The cluster is almost empty, so the dataset has 1MiB. Set pangu.dataset.bytes.")
    # The fullest in the dump, which need not be the fullest under the placement policy.
    lost = result.machines[max(range(len(hosts)), key=lambda index: hosts[index].used)]["name"]
    # Long enough to refill the replacement at 30 MB/s, less than one stream of repair.
    days = 7 * math.ceil((2 + max(host.used for host in hosts) / 30e6 / 86400) / 7)
    result.scenario = {
        "extends": preset_name,
        "name": name,
        "question": "Is data lost when disks and machines fail, and how long do repairs take?",
        "seed": 1,
        "duration": "1year" if days <= 365 else f"{days}d",
        "cluster": {},
        "pangu": {"model": "batched", "redundancy": scheme.name, "placement": placement}
        | ({"spread": spread or None} if spread or preset.spread else {})
        | {"dataset": dataset}
        | settings,
        "faults": deepcopy(list(DEFAULT_FAULTS)),
    }
    result.comments["pangu"] = (
        f"Pangu's {preset.masters} masters (pangu.masters) run on these machines, in place of the cluster's monitors or "
        "name nodes. If a fault stops most of them, repair continues, and the run warns of that."
    )
    result.assumed.append("The faults are examples: 1% of the machines and 2% of the disks fail in a year.")
    result.comments |= {
        "cluster": "One row for each machine. Add what the dump does not say, such as `machine: {nic: 25Gbit/s}`.",
        "pangu.model": "Data, failures, repairs and open loads, without messages.",
        "pangu.spread": "The most replicas of a chunk, or pieces of a stripe, in one failure domain of each level.",
        "pangu.dataset": "The data without redundancy. It stays the same if you change the hardware or the design.",
        "faults": "Failure rates, for `feitian durability` and `feitian assess`. State yours.",
    }
    result.footer = _FOOTER.format(lost=json.dumps(lost, ensure_ascii=False))
    return result


def _choose_file_bytes(result: Imported, usage: Usage, preset: PanguConfig, scheme: Redundancy) -> int:
    """Return the size of the dataset's files, and account for it."""
    file_bytes = preset.chunk_size * scheme.data_count
    if usage.object_bytes:
        result.read.append(f"The mean object has {format_decimal_size(usage.object_bytes)} (pangu.dataset.file_size).")
        result.assumed.append("All objects have the mean size.")
        # An object is never split over stripes. The used space of HDFS includes checksums, and so exceeds its blocks.
        return min(usage.object_bytes, file_bytes)
    assumed = f"objects of {format_size(preset.repair.object_size)}, in " if preset.repair.object_size else ""
    result.assumed.append(
        f"The dump has no object size, so the data is {assumed}files of {format_size(file_bytes)}. Smaller objects are "
        "repaired more slowly: state their size in pangu.dataset.file_size."
    )
    return file_bytes


def _select_feasible_limits(
    result: Imported, hosts: Sequence[Host], scheme: Redundancy, spread: dict[str, int]
) -> dict[str, int]:
    """Return the limits of ``spread`` that apply to this cluster; none if it has too few domains for them."""
    spread = {level: most for level, most in spread.items() if level == "machine" or level in result.machines[0]}
    if spread.get("machine", 1) > 1 and not scheme.is_code:
        result.assumed.append("Replicas are on distinct machines, although the rule lets them share one.")
        result.shared_replicas = (
            f"The rule lets one host hold up to {spread['machine']} of the {scheme.width} replicas of some data. "
            f"{_NO_SHARED_REPLICAS}, so the effect of a lost host is unknown. The scenario keeps replicas on distinct "
            "hosts, so its results hold only once your rule does too."
        )
        spread["machine"] = 1
    racks: Counter[tuple[str, str]] = Counter()
    for row, host in zip(result.machines, hosts, strict=True):
        racks[row.get("zone", ""), row["rack"] or f"/{row['name']}"] += min(host.disks, spread.get("machine", 1))
    zones: Counter[str] = Counter()
    for (zone, _), room in racks.items():
        zones[zone] += min(room, spread.get("rack", room))
    if sum(min(room, spread.get("zone", room)) for room in zones.values()) >= scheme.width:
        return spread
    result.assumed.append(
        f"The cluster has too few failure domains for its rule {spread}, so the spread is the most even."
    )
    return {}
