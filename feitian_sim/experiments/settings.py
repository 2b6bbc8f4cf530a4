"""The numeric settings of a scenario: their values, directions and sources, and the options that scale them."""

import json
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace
from functools import cache
from typing import Any, get_args

from pydantic import BaseModel, ValidationError

from feitian_sim.hardware.disk.models import ASSUMED_VALUES, DISKS, DiskConfig
from feitian_sim.kernel import units
from feitian_sim.kernel.distributions import Distribution
from feitian_sim.kernel.number_format import format_quantity
from feitian_sim.kernel.settings.knobs import Cost
from feitian_sim.kernel.settings.marks import Acts, Basis
from feitian_sim.kernel.settings.merge import PRESET
from feitian_sim.runtime.lint import KeyPath, format_key_path
from feitian_sim.scenario import Loaded
from feitian_sim.scenario.key_reads import format_field
from feitian_sim.scenario.source.extends import PRESET_FILE, PRESETS
from feitian_sim.scenario.source.overrides import format_replacement, index_overrides
from feitian_sim.scenario.source.parse import parse
from feitian_sim.scenario.source.yaml_nodes import index_values

STATED = "stated"
DEFAULT = "default"
#: The source of a stated value, which only its author knows.
YOURS = "yours"
_WHOLE_QUANTITIES: tuple[tuple[Callable[[str], int], Callable[[int], str]], ...] = (
    (units.parse_duration, units.format_duration),
    (units.parse_size, units.format_size),
    (units.parse_bandwidth, units.format_bandwidth),
)


@dataclass(frozen=True, slots=True)
class Setting:
    """A numeric setting. ``value`` is a number, a quantity or a distribution, as written in a scenario."""

    key: str
    value: Any
    #: Its name in the record of what a run reads.
    field: str
    #: None if its direction is not known.
    acts: Acts | None
    #: ``stated``, ``default`` or ``preset NAME``.
    origin: str
    #: A value of :class:`Basis`, or ``yours``.
    source: str
    #: The ``--set`` options that spell out the sections above it, without changing them.
    sections: tuple[str, ...] = ()

    def can_scale(self, factor: float) -> bool:
        """Whether the factor changes the value: 0 stays 0, and a count of 1 has no half."""
        return bool(scale_value(self.value, factor) != scale_value(self.value, 1))


def scale_value(value: Any, factor: float) -> Any:
    """Multiply a number, a quantity, or the quantities of a distribution. A positive count stays at least 1."""
    if isinstance(value, dict):
        return {name: _scale_quantities(inner, factor) for name, inner in value.items()}
    if isinstance(value, int):
        return max(1, round(value * factor)) if value > 0 else value
    return value * factor if isinstance(value, float) else _scale_quantities(value, factor)


def _scale_quantities(value: Any, factor: float) -> Any:
    if isinstance(value, list):
        return [_scale_quantities(item, factor) for item in value]
    if isinstance(value, str):
        for parse_quantity, write_quantity in _WHOLE_QUANTITIES:
            with suppress(ValueError):
                return write_quantity(scale_value(parse_quantity(value), factor))
        with suppress(ValueError):
            return units.format_frequency(units.parse_frequency(value) * factor)
    return value


def format_setting(value: Any) -> str:
    """Format a value for a table; a quantity with many digits is rounded."""
    if isinstance(value, dict):
        return " ".join(inner for inner in value.values() if isinstance(inner, str))
    if not isinstance(value, str):
        return f"{value:,.9g}"
    if sum(map(str.isdigit, value)) > 4 and (parsed := units.parse_numbers([value])):
        return format_quantity(parsed[1][0], parsed[0])
    return value


def list_overrides(changes: Sequence[tuple[Setting, float]]) -> tuple[str, ...]:
    """Return the ``--set`` options that multiply each setting by its factor."""
    sections = dict.fromkeys(section for setting, _ in changes for section in setting.sections)
    return (
        *sections,
        *(f"{setting.key}={json.dumps(scale_value(setting.value, factor))}" for setting, factor in changes),
    )


def find_acts(model: type[BaseModel], name: str) -> Acts | None:
    """Return the direction that the markers of a field declare, in ``model`` or a base class."""
    for base in model.__mro__:
        if issubclass(base, BaseModel) and name in base.model_fields:
            for marker in reversed(base.model_fields[name].metadata):
                if isinstance(marker, Acts | Cost):
                    return marker if isinstance(marker, Acts) else Acts.COST
    return None


def find_basis(model: type[BaseModel], name: str) -> Basis:
    """Return what the default of a field rests on."""
    return next((marker for marker in model.model_fields[name].metadata if isinstance(marker, Basis)), Basis.ASSUMED)


def _read_preset(name: str) -> dict[str, Any]:
    return parse(PRESETS[name].read_text(encoding="utf-8"), name)[0].data if name in PRESETS else {}


@cache
def read_preset_bases(name: str) -> dict[str, Basis]:
    """Return what the values of a preset rest on, by key, for those that are not assumed."""
    return {key: Basis(basis) for key, basis in _read_preset(name).get("x-basis", {}).items()}


@dataclass(frozen=True, slots=True)
class PresetAssumptions:
    """What a preset assumes about its product, and how to change that. Each is empty, or lacks its last full stop."""

    #: What the preset leaves out of the product's layout of data.
    layout: str = ""
    version: str = ""
    logs_on_hard_disks: str = ""
    logs_on_ssds: str = ""


@cache
def read_preset_assumptions(name: str) -> PresetAssumptions:
    """Return the sentences that the preset ``name`` has for the screen; none if there is no such preset."""
    return PresetAssumptions(**_read_preset(name).get("x-assumptions", {}))


def list_settings(loaded: Loaded, preset_keys: Mapping[str, str]) -> list[Setting]:
    """Return the numeric settings of the cluster, the running systems, the loads, the faults and the operations."""
    scenario = loaded.scenario
    sections: dict[str, Any] = {"cluster": scenario.cluster, "kuafu": scenario.kuafu, **scenario.collect_configs()}
    sections |= {"load": scenario.load, "faults": scenario.faults, "operations": scenario.operations}
    walk = _Walk(loaded, preset_keys)
    return [setting for key, value in sections.items() for setting in walk.visit(value, _Place((key,)))]


def list_scalable_settings(loaded: Loaded, preset_keys: Mapping[str, str]) -> list[Setting]:
    """Like :func:`list_settings`, with the values that an override of each key replaces.

    An override of ``cluster.machine`` sets all machines of a list. Its keys have the listed value, and are left out
    where the machines or their disks differ.
    """
    settings = list_settings(loaded, preset_keys)
    cluster = loaded.scenario.cluster
    if cluster.machine_list is None:
        return settings
    place = _Place(("cluster", "machine"))
    by_key: dict[str, list[Setting]] = {}
    for kind in cluster.kinds:
        for group in kind.bought.disk_groups:
            machine = kind.bought.model_copy(update={"disks": kind.machine.disk_count, "disk": group.disk})
            for setting in _Walk(loaded, preset_keys).visit(machine, place):
                by_key.setdefault(setting.key, []).append(replace(setting, sections=()))
    common = [first for first, *others in by_key.values() if all(other.value == first.value for other in others)]
    replaced = ("cluster.machine.", "cluster.machine_list.override.")
    return common + [setting for setting in settings if not setting.key.startswith(replaced)]


@dataclass(frozen=True, slots=True)
class _Place:
    """A position in the scenario, with what the sections above it contribute."""

    path: KeyPath
    sections: tuple[str, ...] = ()
    #: The defaults that follow from other settings, by full key.
    derived: Mapping[str, object] = field(default_factory=dict)

    def enter(self, part: str | int) -> _Place:
        return replace(self, path=(*self.path, part))

    def spell_out(self, data: Any) -> _Place:
        return replace(self, sections=(*self.sections, format_replacement(format_key_path(self.path), data)))


def _dump_section(section: BaseModel) -> dict[str, Any]:
    """Return plain data for a section. Defaults stay unstated if possible, so that they follow the changed key."""
    data = section.model_dump(mode="json", by_alias=True)
    shortest = {"kind": data["kind"]} if "kind" in data else {}
    with suppress(ValidationError):
        if type(section).model_validate(shortest).model_dump(mode="json", by_alias=True) == data:
            return shortest
    return data


def _find_wrapped(section: BaseModel, written: Mapping[str, Any]) -> BaseModel | None:
    """Return the inner section that is written in place of ``section``, as a job without a weight is."""
    fields = type(section).model_fields
    if written.keys() <= {info.alias or name for name, info in fields.items()}:
        return None
    required = (getattr(section, name) for name, info in fields.items() if info.is_required() and name not in written)
    return next((value for value in required if isinstance(value, BaseModel)), None)


class _Walk:
    """Collects the settings of one scenario."""

    def __init__(self, loaded: Loaded, preset_keys: Mapping[str, str]) -> None:
        self._loaded = loaded
        self._preset_keys = preset_keys
        #: The disks that are chosen by name, also through an inherited key.
        self._disk_presets: dict[KeyPath, str] = {}
        self._written = index_values(dict(loaded.data))
        self._overridden = index_overrides(loaded.overrides)
        self._policy_keys = {
            choice.key
            for system in loaded.scenario.measured
            for choice in system.choices
            if choice.table and getattr(loaded.scenario, system.name) is not None
        }

    def visit(self, value: Any, place: _Place) -> Iterator[Setting]:
        """Yield the settings in a section, or in a list or mapping of sections."""
        if isinstance(value, BaseModel):
            yield from self._visit_section(value, place)
        elif isinstance(value, tuple | Mapping):
            for part, item in enumerate(value) if isinstance(value, tuple) else value.items():
                yield from self.visit(item, place.enter(part))

    def _visit_section(self, section: BaseModel, place: _Place) -> Iterator[Setting]:
        written = self._written.get(place.path)
        if not isinstance(written, dict):
            place = place.spell_out(_dump_section(section))
        elif (wrapped := _find_wrapped(section, written)) is not None:
            yield from self._visit_section(wrapped, place)
            return
        if derive := getattr(section, "derive_defaults", None):
            derived = {
                f"{format_key_path(place.path)}.{key}": value
                for key, value in derive(self._loaded.scenario.cluster).items()
            }
            place = replace(place, derived={**place.derived, **derived})
        data = section.model_dump(mode="json", by_alias=True)
        for name, info in type(section).model_fields.items():
            inner = place.enter(info.alias or name)
            key = format_key_path(inner.path)
            value = getattr(section, name)
            dumped = data.get(info.alias or name)
            if value is None and key in place.derived:
                yield self._describe(section, name, inner, place.derived[key])
            elif isinstance(value, int | float | Distribution):
                if not isinstance(value, bool) and dumped is not None:
                    yield self._describe(section, name, inner, dumped)
            elif isinstance(value, str) and DiskConfig in get_args(info.annotation):
                if self._is_stated(inner.path) or value != info.default:
                    self._disk_presets[inner.path] = value
                yield from self.visit(DISKS[value], inner)
            elif isinstance(value, str | dict) and key in self._policy_keys:
                yield from self._visit_policy(value, inner)
            elif isinstance(value, tuple | Mapping):
                is_written = isinstance(self._written.get(inner.path), type(dumped))
                inner = inner if is_written else inner.spell_out(dumped)
                yield from self.visit(value, inner)
                for entry, amount in dumped.items() if isinstance(dumped, dict) else ():
                    if type(amount) in (int, float):
                        yield self._describe(section, name, inner.enter(entry), amount)
            else:
                yield from self.visit(value, inner)

    def _visit_policy(self, value: str | dict[str, Any], place: _Place) -> Iterator[Setting]:
        if not isinstance(self._written.get(place.path), dict):
            self._written[place.path] = {"kind": value} if isinstance(value, str) else value
            place = place.spell_out(self._written[place.path])
        yield from self.visit(self._loaded.create_policy(format_key_path(place.path)), place)

    def _describe(self, section: BaseModel, name: str, place: _Place, value: Any) -> Setting:
        model = type(section)
        key = format_key_path(place.path)
        acts = find_acts(model, name)
        if acts is None and isinstance(value, str) and value.endswith("bit/s"):
            acts = Acts.CAPACITY
        origin, source = self._find_origin(section, name, place.path, value)
        default = model.model_fields[name].default
        spellings = [self._written.get(place.path), default]
        if str(default).endswith("B/s"):
            spellings.append(f"{units.format_size(getattr(section, name) // 8)}/s")
        return Setting(
            key=key,
            value=next((text for text in spellings if isinstance(text, str) and scale_value(text, 1) == value), value),
            field=format_field(model, name),
            acts=acts,
            origin=origin,
            source=Basis.FITTED.value if key in self._loaded.scenario.calibrated else source,
            sections=place.sections,
        )

    def _find_origin(self, section: BaseModel, name: str, path: KeyPath, value: Any) -> tuple[str, str]:
        """Return who has set a value, and what it rests on."""
        basis = find_basis(type(section), name)
        if not self._is_stated(path):
            preset = self._written.get((*path[:-1], PRESET), self._disk_presets.get(path[:-1]))
            if isinstance(preset, str):
                return PRESET_FILE + preset, (Basis.ASSUMED if (preset, name) in ASSUMED_VALUES else basis).value
            if (inherited := self._find_inherited(path, value)) is None:
                return DEFAULT, basis.value
            path = inherited
        preset = self._preset_keys.get(format_key_path(path))
        if preset is None or path in self._overridden:
            return STATED, YOURS
        return PRESET_FILE + preset, read_preset_bases(preset).get(format_key_path(path), Basis.ASSUMED).value

    def _is_stated(self, path: KeyPath) -> bool:
        return self._written.get(path) is not None

    def _find_inherited(self, path: KeyPath, value: Any) -> KeyPath | None:
        """Return the key from which an item of a list has a value, as a kind of machine does from ``cluster.machine``."""
        indices = [depth for depth, part in enumerate(path) if isinstance(part, int)]
        if not indices:
            return None
        tail = path[indices[0] + 1 :]
        for other, written in self._written.items():
            is_same_key = other[:1] == path[:1] and other[-len(tail) :] == tail and len(other) < len(path)
            if is_same_key and self._is_stated(other) and scale_value(written, 1) == value:
                return other
        return None
