"""Finds the flags that a Ceph dump has for the cluster, the chosen pool, CRUSH nodes, device classes and single OSDs.

:mod:`feitian_sim.pangu.crush.flags` says what each does.
"""

from collections.abc import Iterator, Mapping
from typing import NamedTuple

from feitian_sim.experiments.importers.ceph_damage import Damage
from feitian_sim.experiments.importers.ceph_layout import Disk
from feitian_sim.experiments.importers.crush_rule import Location
from feitian_sim.experiments.importers.dump import Field
from feitian_sim.experiments.importers.imported import Imported
from feitian_sim.experiments.importers.layout import format_first_names
from feitian_sim.pangu.crush.flags import FLAGS

#: Flags and states that change no result, or that the import reads from other fields. An OSD that is full makes its
#: pools full.
_INERT_NAMES = (
    "sortbitwise recovery_deletes purged_snapdirs pglog_hardlimit require_jewel_osds require_kraken_osds "
    "require_luminous_osds noautoscale nearfull backfillfull hashpspool nodelete nopgchange nosizechange ec_overwrites "
    "selfmanaged_snaps pool_snaps creating bulk exists up new autoout destroyed stop"
)
_INERT = frozenset(_INERT_NAMES.split())
_ALIASES = {"pause": ("pauserd", "pausewr")}


class _Setting(NamedTuple):
    """A flag, what it is set for, and the OSDs of the import that this includes; None for all."""

    name: str
    scope: str
    osd_ids: list[int] | None = None


def import_flags(
    report: Field, tree: Field, pool: Field, kept: Mapping[int, Disk], located: Mapping[int, Location], result: Imported
) -> dict[str, list[int]]:
    """Return the flags for the map file, and account for all. ``pool`` is the chosen one; absent without a report.

    Raises ScenarioError if a flag that may concern the ``kept`` OSDs is damaged.
    """
    damage = Damage()
    settings: dict[str, list[_Setting]] = {}
    elsewhere: dict[str, None] = {}
    for setting in (*_list_shared(report, tree, pool, kept, located), *_list_own(report, tree, kept, damage)):
        if setting.osd_ids == []:
            elsewhere[f"{setting.name:.25} for {setting.scope}"] = None
        else:
            settings.setdefault(setting.name, []).append(setting)
    damage.require(kept)
    flags = {}
    for name, found in settings.items():
        where = f"{name:.60} is set for {format_first_names(dict.fromkeys(setting.scope for setting in found))}"
        if name not in FLAGS:
            result.warnings.append(f"{where}. Its effect is unknown, and the results are those without it.")
        elif not FLAGS[name].falsified:
            result.ignored.append(f"{where}: {FLAGS[name].consequence}.")
        else:
            is_of_all = any(setting.osd_ids is None for setting in found)
            flags[name] = [] if is_of_all else sorted({number for setting in found for number in setting.osd_ids or ()})
            result.warnings.append(
                f"{where}: {FLAGS[name].consequence}. `feitian assess` withholds {FLAGS[name].describe_falsified()}. For "
                "the cluster without it, delete it from `flags` in the map file."
            )
    if elsewhere:
        result.ignored.append(f"Flags of OSDs outside this import: {format_first_names(elsewhere)}.")
    if not report:
        result.assumed.append(
            "A tree does not show stretch mode, or flags such as noout, so there are taken to be no others than named "
            "here. `ceph report` has them."
        )
    return flags


def _list_shared(
    report: Field, tree: Field, pool: Field, kept: Mapping[int, Disk], located: Mapping[int, Location]
) -> Iterator[_Setting]:
    """Yield the flags of the cluster, the pool, CRUSH nodes and device classes."""
    osdmap = report["osdmap"]
    for listed in (osdmap["flags"], osdmap["flags_set"], tree["flags"]):
        yield from (_Setting(name, "the cluster") for name in _read_names(listed))
    of_pool = _read_names(pool["flags_names"])
    of_pool += [key for key in ("fast_read", "tiers") if pool[key].value]
    prefix = f"{pool['pool'].value}."
    for key in ("pg_upmap_primaries", "primary_temp"):
        # Ceph writes primary_temp as a list of bare values.
        entries = osdmap[key].list_items(optional=True)
        group_names = (entry["pgid"].value if isinstance(entry.value, dict) else entry.value for entry in entries)
        of_pool += [key] if any(str(name).startswith(prefix) for name in group_names) else []
    yield from (_Setting(name, f"the pool {pool['pool_name'].value}") for name in of_pool)
    if nodes := osdmap["crush_node_flags"].list_members():
        below: dict[str, list[int]] = {}
        for number in kept:
            for node in located[number].values():
                below.setdefault(node, []).append(number)
        for node, listed in nodes.items():
            yield from (_Setting(name, node, below.get(node, [])) for name in _read_names(listed))
    for device_class, listed in osdmap["device_class_flags"].list_members().items():
        osd_ids = [number for number, disk in kept.items() if disk.device_class == device_class]
        yield from (_Setting(name, f"the class {device_class}", osd_ids) for name in _read_names(listed))


def _list_own(report: Field, tree: Field, kept: Mapping[int, Disk], damage: Damage) -> Iterator[_Setting]:
    """Yield the flags of single OSDs."""
    osds = report["osdmap"]["osds"].index_by("osd") if report else tree["nodes"].index_by("id")
    for number, osd in osds.items():
        state = osd["state"]
        if state.value in (None, ["exists", "up"]) and osd["primary_affinity"].value in (None, 1):
            continue
        names = []
        with damage.defer(number):
            names = _read_names(state)
            names += ["primary_affinity"] if osd["primary_affinity"].read_number(1) != 1 else []
        yield from (_Setting(name, f"osd.{number}", [number] if number in kept else []) for name in names)


def _read_names(listed: Field) -> list[str]:
    """Return the flags of a list, or of a text with commas, but for the inert ones. Raises ScenarioError."""
    if isinstance(listed.value, str):
        names = [name.strip() for name in listed.value.split(",")]
    else:
        names = [item.read_string() for item in listed.list_items(optional=True)]
    return [flag for name in names if name and name not in _INERT for flag in _ALIASES.get(name, (name,))]
