"""Named fragments of a scenario. The override ``variant=NAME`` or ``condition=NAME`` applies one."""

import copy
import json
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace

from pydantic import BaseModel

from feitian_sim.kernel.problem import Position, Problem
from feitian_sim.runtime.lint import ScenarioProblems
from feitian_sim.scenario.source.overrides import apply, format_replacement, locate_override, parse_key_path
from feitian_sim.scenario.source.yaml_nodes import Source

VARIANT = "variant"
CONDITION = "condition"
#: The section that holds the fragments, by the key that selects one.
SECTIONS = {VARIANT: "variants", CONDITION: "conditions"}
#: The overrides for a scenario that is derived from one point of a study, and to which the other points may not apply.
WITHOUT_AXES = (*(format_replacement(key, {}) for key in ("sweep", *SECTIONS.values())), "expected_failures=[]")


@dataclass(frozen=True, slots=True)
class _Setting:
    """A key of a selected fragment. ``title`` names the fragment in a message."""

    title: str
    fragment: Source
    key: str


@dataclass(frozen=True, slots=True)
class Expansion:
    """Overrides without selections. ``settings`` has those that come from a fragment, by their position."""

    overrides: tuple[str, ...]
    settings: Mapping[Position, _Setting]

    def locate(self, problem: Problem) -> Problem:
        """Return the problem at its line in the fragment that causes it, if one does."""
        setting = self.settings.get(problem.position)
        if setting is None:
            return problem
        inner = (parse_key_path(problem.key) or ())[len(parse_key_path(setting.key) or ()) :]
        position = setting.fragment.locate_value((setting.key, *inner))
        return replace(problem, position=position, message=f"{setting.title}: {problem.message}")


def expand_fragments(source: Source, overrides: Sequence[str], model: type[BaseModel]) -> Expansion:
    """Return the overrides with each selection replaced by the settings of its fragment. Raises ScenarioProblems."""
    expanded: list[str] = []
    settings: dict[Position, _Setting] = {}
    for override in overrides:
        key, _, name = map(str.strip, override.partition("="))
        if key not in SECTIONS:
            expanded.append(override)
            settings.pop(locate_override(override), None)
            continue
        # An earlier override may define the fragment.
        current = Source(copy.deepcopy(source.data), dict(source.keys), dict(source.values))
        apply(current, expanded, model)
        section = SECTIONS[key]
        fragments = current.data.get(section)
        if not isinstance(fragments, dict):
            fragments = {}
        names = list(fragments)
        if name not in names or not isinstance(fragments[name], dict):
            known = f"the {section} are {', '.join(map(str, names))}" if names else f"define it under {section}"
            raise ScenarioProblems([Problem(Position(f"--set {key}"), f"there is no {key} {name!r}: {known}", key)])
        expanded += [f"{setting}={json.dumps(value, ensure_ascii=False)}" for setting, value in fragments[name].items()]
        fragment = current.extract_part((section, name))
        for setting in map(str, fragment.data):
            settings[locate_override(setting)] = _Setting(f"{key} {name!r}", fragment, setting)
        # The result is this one point, so a study of it has no other.
        expanded += [format_replacement(section, {name: {}}), "expected_failures=[]"]
    return Expansion(tuple(expanded), settings)
