"""Draws the settings of a trial from the ranges that options declare (:mod:`feitian_sim.kernel.settings.knobs`).

A setting is a dotted key with a value as written in a scenario, so it can be saved and shrunk like a fault.
"""

from collections.abc import Collection, Iterator, Sequence
from contextlib import suppress
from functools import cache
from math import fsum
from typing import Any, NamedTuple

from pydantic import BaseModel, TypeAdapter

from feitian_sim.kernel import SECOND, Distribution, ScenarioError, Stream
from feitian_sim.kernel.settings.knobs import GivingUp, IfDefault, Knob, OneOf, Scales
from feitian_sim.runtime.lint import KeyPath, format_key_path
from feitian_sim.runtime.option_lint import walk_models
from feitian_sim.scenario import Loaded, Scenario
from feitian_sim.scenario.load import with_settings
from feitian_sim.scenario.load_kinds import find_load_kind, load_kinds

Setting = tuple[str, Any]

#: Each seed draws one of these as the share of the options of the systems under check that it changes. With none, the
#: scenario is checked as it is written.
_SHARES = (0.0, 0.25, 0.25, 0.5, 0.5, 0.75)
#: Options of the other systems change this much less often.
_OTHERS = 0.1
#: Share of the seeds in which clients may be made to give up early, which weakens the liveness invariants.
_MAY_GIVE_UP = 1 / 3


class Option(NamedTuple):
    """An option of the scenario that declares a range."""

    key: str
    system: str
    section: BaseModel
    name: str
    knob: Knob


class Knobs:
    """The settings that trials of one scenario may change. ``focus``: the names of the systems under check."""

    def __init__(self, loaded: Loaded, focus: Collection[str], timeout_ns: int) -> None:
        scenario = loaded.scenario
        assert scenario.check is not None
        self._loaded = loaded
        self._focus = focus
        self._listed = scenario.check.knobs or {}
        phase_ns = max(scenario.check.faults_until, 2 * timeout_ns)
        paces_ns = [pace_ns for pace_ns in _list_paces_ns(scenario, scenario.check.faults_until) if pace_ns] or [
            timeout_ns
        ]
        total_pace_ns = int(1 / fsum(1 / pace_ns for pace_ns in paces_ns))
        self._scales = Scales(
            _list_load_sizes(scenario), min(timeout_ns, *paces_ns), min(timeout_ns, total_pace_ns), phase_ns
        )
        #: The options with a declared range, except those for which ``check.knobs`` lists values.
        self.options = tuple(
            option
            for option in (_list_options(scenario) if scenario.check.randomize else ())
            if not any(f"{option.key}.".startswith(f"{key}.") for key in self._listed)
        )
        self._latest: tuple[Sequence[Setting], tuple[Setting, ...], Scenario] = ((), (), scenario)

    def draw(self, listed: Stream, declared: Stream | None) -> tuple[Setting, ...]:
        """Draw a value of each key of ``check.knobs`` and, with the stream ``declared``, of some declared options.

        Each key has its own child stream, so adding or removing a key does not shift the draws of the others.
        """
        settings = [(key, listed.child(key).choice(values)) for key, values in self._listed.items()]
        if declared is not None:
            share, may_give_up = declared.choice(_SHARES), declared.uniform() < _MAY_GIVE_UP
            for option in self.options:
                stream = declared.child(option.key)
                if stream.uniform() < (share if option.system in self._focus else share * _OTHERS):
                    settings += self._draw_option(
                        option, stream, may_give_up=may_give_up and option.system in self._focus
                    )
        return self.apply_valid(tuple(settings))[0]

    def apply_valid(self, settings: tuple[Setting, ...]) -> tuple[tuple[Setting, ...], Scenario]:
        """Return the settings that are valid together, and the scenario with them. Of two in conflict the first stays."""
        if settings not in self._latest[:2]:
            self._latest = (settings, *self._add_valid((), self._loaded.scenario, settings))
        return self._latest[1:]

    def _add_valid(
        self, kept: tuple[Setting, ...], scenario: Scenario, more: tuple[Setting, ...]
    ) -> tuple[tuple[Setting, ...], Scenario]:
        with suppress(ScenarioError):
            return kept + more, with_settings(self._loaded, kept + more) if more else scenario
        if len(more) == 1:
            return kept, scenario
        half = len(more) // 2
        return self._add_valid(*self._add_valid(kept, scenario, more[:half]), more[half:])

    def _draw_option(self, option: Option, stream: Stream, *, may_give_up: bool) -> list[Setting]:
        """Draw a value of one option; nothing if it is the scenario's own, or if it makes clients give up and may not."""
        current = getattr(option.section, option.name)
        value = option.knob.draw(stream, current, self._scales)
        if value == current or (isinstance(option.knob, GivingUp) and not may_give_up):
            return []
        if not isinstance(option.knob, OneOf):
            changed = option.section.model_copy(update={option.name: value})
            (value,) = changed.model_dump(mode="json", include={option.name}).values()
        return [(option.key, value)]


def _list_parts(scenario: Scenario) -> Iterator[tuple[str, KeyPath, object]]:
    """Yield the section of each system, and each load with the system that serves it: system, path and value."""
    for system in dict.fromkeys(("kuafu", *scenario.collect_configs())):
        yield system, (system,), getattr(scenario, system)
    kinds = load_kinds(scenario.subsystems)
    for index, load in enumerate(scenario.load):
        kind = find_load_kind(load, kinds)
        if kind is not None and kind.needs:
            yield kind.needs[0], ("load", index), load


def _list_options(scenario: Scenario) -> Iterator[Option]:
    for system, root, part in _list_parts(scenario):
        for path, section in walk_models(part, root):
            for name, knob in list_declared_knobs(type(section)).items():
                if isinstance(knob, GivingUp) and not getattr(section, "is_checked_giving_up", False):
                    continue
                value = getattr(section, name)
                # A whole section that the scenario has changed is kept.
                is_section = isinstance(value, BaseModel) and not isinstance(value, Distribution)
                if not (is_section or isinstance(knob, IfDefault)) or value == _parse_default(type(section), name):
                    yield Option(format_key_path((*path, name)), system, section, name, knob)


@cache
def _parse_default(model: type[BaseModel], name: str) -> object:
    field = model.model_fields[name]
    default = field.get_default(call_default_factory=True)
    return TypeAdapter(field.rebuild_annotation()).validate_python(default) if isinstance(default, str) else default


@cache
def list_declared_knobs(model: type[BaseModel]) -> dict[str, Knob]:
    """The markers of a model's fields by name, including those of the fields that it overrides."""
    return {
        name: marker
        for base in reversed(model.__mro__)
        if issubclass(base, BaseModel)
        for name, field in base.model_fields.items()
        for marker in field.metadata
        if isinstance(marker, Knob)
    }


def _list_load_sizes(scenario: Scenario) -> tuple[int, ...]:
    """The sizes that the loads name, in bytes; of a distribution its median."""
    values = (value for _, part in walk_models(scenario.load) for name, value in part if name.endswith("size"))
    sizes = (int(value.quantile(0.5)) if isinstance(value, Distribution) else value for value in values)
    return tuple(sorted({size for size in sizes if isinstance(size, int)}))


def _list_paces_ns(scenario: Scenario, until_ns: int) -> Iterator[int]:
    """The mean time between two operations of each load that has an arrival rate or a think time.

    Loads that start at ``until_ns`` or later only read back after the faults, and count only if there are no others.
    """
    early = [load for load in scenario.load if getattr(load, "start", 0) < until_ns]
    for load in early or scenario.load:
        rate, think = getattr(getattr(load, "arrival", None), "rate", None), getattr(load, "think", None)
        think_ns = think.quantile(0.5) if isinstance(think, Distribution) else think
        if rate:
            yield int(SECOND / rate)
        elif think_ns:
            yield int(think_ns / (getattr(load, "clients", None) or 1))
