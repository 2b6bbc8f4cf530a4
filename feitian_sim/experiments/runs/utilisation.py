"""Collects what was in use during a run, with the effective value and the origin of each limit."""

from collections import deque
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace

from pydantic import BaseModel

from feitian_sim.experiments.answer.withheld import MOVE_TIMES, REPAIR_TIMES
from feitian_sim.experiments.copy_usage import list_blocked_requests, measure_moves, measure_repair
from feitian_sim.experiments.load_usage import measure_load
from feitian_sim.experiments.results.usage import Activity
from feitian_sim.experiments.results.utilisation import KeyValue, RunUtilisation
from feitian_sim.experiments.settings import DEFAULT, STATED, format_setting, list_settings
from feitian_sim.hardware.config import MachineConfig
from feitian_sim.kernel.measures.metric import Tables
from feitian_sim.kernel.measures.shortfall import Shortfall, find_shortfall
from feitian_sim.kernel.units import format_bandwidth, format_size
from feitian_sim.runtime.lint import KeyPath, format_key_path
from feitian_sim.runtime.measured_run import MeasuredRun
from feitian_sim.scenario import Loaded
from feitian_sim.scenario.source.extends import PRESET_FILE
from feitian_sim.scenario.source.overrides import index_overrides
from feitian_sim.scenario.source.yaml_nodes import index_values
from feitian_sim.workloads.custom import is_controller

_CLIENT_NIC = "cluster.clients.nic"
_MACHINE = "cluster.machine"
_DISK = "disk."
#: The origin of a value that ``cluster.machine_list`` gives.
_LISTED = "machine list"
#: The settings of the latest scenarios. The runs of a variant share them.
_RECENT_SETTINGS: deque[_Settings] = deque(maxlen=8)


def measure_utilisation(
    loaded: Loaded, values: Mapping[str, float], tables: Tables, shortfalls: Sequence[Shortfall] = ()
) -> RunUtilisation:
    """Return the utilisation of a run from its metrics and facts, without activities whose duration is withheld."""
    run = MeasuredRun(scenario=loaded.scenario, values=values, tables=tables, create_policy=loaded.create_policy)
    activities = tuple(
        activity
        for activity in _list_activities(run, shortfalls)
        if activity.summary or activity.usages or activity.remarks
    )
    keys = [key for activity in activities for usage in activity.usages for key in usage.keys]
    keys += (key for activity in activities for remark in activity.remarks for key in remark.keys)
    if not keys:
        return RunUtilisation(activities)
    settings = _get_settings(loaded)
    return RunUtilisation(activities, {key: settings.find(key) for key in keys})


def _list_activities(run: MeasuredRun, shortfalls: Sequence[Shortfall]) -> Iterator[Activity]:
    if run.scenario.pangu is not None:
        if find_shortfall(shortfalls, *REPAIR_TIMES) is None:
            yield measure_repair(run)
        for reason, metric in MOVE_TIMES.items():
            if find_shortfall(shortfalls, metric) is None and (moves := measure_moves(reason, run)):
                yield moves
    has_load = not all(map(is_controller, run.scenario.load))
    load = measure_load(run) if has_load else Activity(name="load", label="the workloads")
    yield replace(load, remarks=tuple(list_blocked_requests(run)) or load.remarks)


def _get_settings(loaded: Loaded) -> _Settings:
    """Return the settings of a scenario. They are cached, since listing them takes half as long as a small run."""
    for settings in _RECENT_SETTINGS:
        if settings.loaded is loaded:
            return settings
    settings = _Settings(loaded)
    _RECENT_SETTINGS.append(settings)
    return settings


class _Settings:
    """Looks up the effective values of a scenario."""

    def __init__(self, loaded: Loaded) -> None:
        self.loaded = loaded
        client_nic = format_bandwidth(loaded.scenario.cluster.client_nic_bps)
        self._numbers = {_CLIENT_NIC: KeyValue(_CLIENT_NIC, client_nic, DEFAULT)}
        for setting in list_settings(loaded, loaded.preset_keys):
            origin = "" if setting.origin == STATED else setting.origin
            self._numbers[setting.key] = KeyValue(setting.key, format_setting(setting.value), origin)

    def find(self, key: str) -> tuple[KeyValue, ...]:
        """Return the settings for which a key stands: one for each item of the lists on its path that has a value."""
        if of_kinds := self._find_in_kinds(key):
            return of_kinds
        if key in self._numbers:
            return (self._numbers[key],)
        found = []
        for path, value in _find_places(self.loaded.scenario, key.split("."), ()):
            full_key = format_key_path(path)
            if full_key in self._numbers:
                found += [self._numbers[full_key]] if value else []
            elif isinstance(value, bool | str):
                text = value if isinstance(value, str) else str(value).lower()
                found.append(KeyValue(full_key, text, self._find_origin(path)))
        return tuple(found)

    def _find_in_kinds(self, key: str) -> tuple[KeyValue, ...]:
        """Return the distinct values of a key of ``cluster.machine``, if the servers or their disks have others."""
        if not key.startswith(f"{_MACHINE}."):
            return ()
        name = key.removeprefix(f"{_MACHINE}.")
        cluster = self.loaded.scenario.cluster
        common = self._numbers.get(key)
        if cluster.machine_list is not None and common and (listed := self._find_in_list(common, name)):
            return (listed,)
        kinds = enumerate(cluster.machines or ())
        sections = {f"cluster.machines[{index}].machine": kind.machine for index, kind in kinds if kind.racks != 0}
        by_value: dict[str, KeyValue] = {}
        for section, machine in (sections or {_MACHINE: cluster.machine}).items():
            places = [section]
            if name.startswith(_DISK) and not isinstance(machine.disks, int):
                places = [f"{section}.disks[{index}]" for index in range(len(machine.disk_groups))]
            for place in places if machine.disk_count or not name.startswith(_DISK) else ():
                if setting := self._numbers.get(f"{place}.{name}"):
                    by_value.setdefault(setting.value, setting)
        is_inherited = common is not None and list(by_value) == [common.value]
        return () if is_inherited else tuple(by_value.values())

    def _find_in_list(self, common: KeyValue, name: str) -> KeyValue | None:
        """Return the range of a key over the listed machines; None if they all have that of ``cluster.machine``."""
        cluster = self.loaded.scenario.cluster
        listed = _list_numbers([kind.machine for kind in cluster.kinds], name)
        if not listed or listed == _list_numbers([cluster.machine], name):
            return None
        ends = dict.fromkeys((min(listed), max(listed)))
        is_byte_rate = common.value.endswith("B/s")
        texts = (format_setting(f"{format_size(end // 8)}/s" if is_byte_rate else listed[end]) for end in ends)
        return KeyValue(common.key, " to ".join(texts), _LISTED)

    def _find_origin(self, path: KeyPath) -> str:
        if path not in index_values(dict(self.loaded.data)):
            return DEFAULT
        preset = self.loaded.preset_keys.get(format_key_path(path))
        return "" if preset is None or path in index_overrides(self.loaded.overrides) else PRESET_FILE + preset


def _list_numbers(machines: Sequence[MachineConfig], name: str) -> dict[int, object]:
    """Return the distinct values of a key such as ``nic`` or ``disk.seek``, each with its written form."""
    sections: Sequence[BaseModel] = machines
    if name.startswith(_DISK):
        sections = [group.config for machine in machines for group in machine.disk_groups if group.count]
    field = name.removeprefix(_DISK)
    return {
        getattr(section, field): section.model_dump(mode="json")[field]
        for section in sections
        if isinstance(getattr(section, field, None), int)
    }


def _find_places(node: object, names: Sequence[str], path: KeyPath) -> Iterator[tuple[KeyPath, object]]:
    """Yield the paths and values of a key, which omits indexes and chosen names, and may name the kind of an item."""
    if not names or isinstance(node, str):
        # A text with further keys is the name of a preset.
        yield (*path, *names), node
    elif isinstance(node, tuple):
        for index, item in enumerate(node):
            yield from _find_places(item, names, (*path, index))
    elif isinstance(node, Mapping):
        if names[0] in node and (len(names) > 1 or not isinstance(node[names[0]], BaseModel)):
            yield from _find_places(node[names[0]], names[1:], (*path, names[0]))
        else:
            for name, item in node.items():
                yield from _find_places(item, names, (*path, name))
    elif isinstance(node, BaseModel):
        fields = dict(node)
        if names[0] in fields:
            # An item of a mix with the default weight is written without the mapping that holds the weight.
            is_bare = len(fields) == 2 and fields.get("weight") == 1
            yield from _find_places(fields[names[0]], names[1:], path if is_bare else (*path, names[0]))
        elif fields.get("kind") == names[0]:
            yield from _find_places(node, names[1:], path)
