"""``extends: other.yaml``: defines a scenario by its differences from another scenario.

The name is relative to the extending file, or that of a preset: a fragment that makes Pangu behave like another system.
The file is a layer over what it extends: see :mod:`feitian_sim.kernel.settings.merge`.
"""

import os
from pathlib import Path

from feitian_sim.kernel.problem import DICT_NAME, Problem
from feitian_sim.kernel.settings.data_files import is_within
from feitian_sim.kernel.settings.value_errors import describe
from feitian_sim.runtime.lint import ScenarioProblems
from feitian_sim.scenario.model import build_platform_model
from feitian_sim.scenario.source.in_memory import InMemory, Origin
from feitian_sim.scenario.source.layers import apply_layer
from feitian_sim.scenario.source.parse import read
from feitian_sim.scenario.source.yaml_nodes import Source
from feitian_sim.trust import NEEDS_TRUST, Trust, get_trust_level

KEY = "extends"
#: The presets by name, and how the file of a position in one of them starts.
PRESETS = {
    path.stem: path for path in sorted(Path(__file__).with_name("presets").glob("*.yaml"), key=lambda path: path.stem)
}
PRESET_FILE = "preset "


def read_extended(path: Origin, shown: str | None = None) -> tuple[Source, list[Problem]]:
    """Read the scenario at ``path`` and merge in the files that it extends. Return it and any problems.

    Raises ScenarioProblems when a file of the chain cannot be read, or extends itself.
    """
    if isinstance(path, InMemory):
        return apply_extends(path.build_source(), [], path.parent / DICT_NAME, DICT_NAME, ())
    return _read(path, shown or str(path), ())


def _read(path: Path, shown: str, chain: tuple[Path, ...]) -> tuple[Source, list[Problem]]:
    return apply_extends(*read(path, shown), path, shown, chain)


def apply_extends(
    source: Source, problems: list[Problem], path: Path, shown: str, chain: tuple[Path, ...]
) -> tuple[Source, list[Problem]]:
    """Merge into ``source`` what it extends. ``chain``: the files that extend ``path``, which is ``shown`` so."""
    if KEY not in source.data:
        base = Source({})
        apply_layer(base, source, build_platform_model())
        return base, problems
    place = source.locate_value((KEY,))
    name = source.data.pop(KEY)
    source.forget((KEY,))
    if not isinstance(name, str) or not name:
        message = f"extends names one other scenario file, relative to this one; found {describe(name)}"
        raise ScenarioProblems([*problems, Problem(place, message, KEY)])
    chain = (*chain, path.resolve())
    target = path.parent / name
    target_shown = os.path.join(os.path.dirname(shown), name)
    if name in PRESETS:
        target, target_shown = PRESETS[name], f"{PRESET_FILE}{name}"
    elif name.isidentifier() and not target.exists():
        message = f"there is no preset or file {name!r} (presets: {', '.join(PRESETS)})"
        raise ScenarioProblems([*problems, Problem(place, message, KEY)])
    elif get_trust_level() is Trust.NONE and not is_within(target, path.parent):
        raise ScenarioProblems([*problems, Problem(place, f"{name} is outside the results folder: {NEEDS_TRUST}", KEY)])
    if target.resolve() in chain:
        message = f"{name} extends itself, through {' -> '.join(file.name for file in chain)}"
        raise ScenarioProblems([*problems, Problem(place, message, KEY)])
    try:
        base, found = _read(target, target_shown, chain)
    except ScenarioProblems as error:
        reason = Problem(place, f"the file that this one extends has problems: {name}", KEY)
        raise ScenarioProblems([*problems, reason, *error.problems]) from None
    apply_layer(base, source, build_platform_model())
    if name in PRESETS:
        base.preset = name
    return base, found + problems
