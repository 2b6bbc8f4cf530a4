"""Finds the axes of a study that would have no effect: those that another overwrites, and those that are left out."""

from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass
from itertools import chain, combinations, product

from feitian_sim.kernel import ScenarioError
from feitian_sim.kernel.measures.diagnostic import Diagnostic, create_warning
from feitian_sim.runtime.lint import KeyPath, format_key_path
from feitian_sim.scenario.model import Scenario
from feitian_sim.scenario.source.fragments import CONDITION, SECTIONS, VARIANT
from feitian_sim.scenario.source.overrides import list_set_paths, parse_key_path, split

#: A study reads these keys once, for all its variants.
_STUDY_KEYS = ("expect", "show")
#: The value of an axis that leaves its key as the scenario has it, such as the mixed disk sizes of a machine list.
TODAY = "today"


def keeps_key(key: str, value: str) -> bool:
    """Return whether a value of the axis ``key`` sets nothing. A variant or a condition may have the same name."""
    return value == TODAY and key not in SECTIONS


@dataclass(frozen=True, slots=True)
class Assignment:
    """A key that an axis sets. ``origin`` names the variant, the condition or the axis in a message."""

    origin: str
    path: KeyPath

    def is_within(self, path: KeyPath) -> bool:
        """Return whether the key is ``path`` or lies below it."""
        return self.path[: len(path)] == path


def list_assignments(scenario: Scenario, key: str, values: Sequence[str]) -> list[Assignment]:
    """Return what the ``values`` of the axis ``key`` set. Raises ScenarioProblems for a value that cannot be parsed."""
    assignments = []
    for value in values:
        if keeps_key(key, value):
            continue
        if key in SECTIONS:
            origin = f"the {key} {value!r}"
            fragment = getattr(scenario, SECTIONS[key]).get(value, {})
            settings = [(parse_key_path(name) or (name,), setting) for name, setting in fragment.items()]
        else:
            origin = f"the axis {key}"
            settings = [split(f"{key}={value}")]
        for path, setting in settings:
            assignments += [Assignment(origin, each) for each in list_set_paths(path, setting, type(scenario))]
    return list(dict.fromkeys(assignments))


def check_overlaps(scenario: Scenario, axes: Mapping[str, Sequence[str]]) -> None:
    """Raise ScenarioError if a condition sets a varied key, or if an axis overwrites another or a key of the study."""
    assignments = {key: list_assignments(scenario, key, values) for key, values in axes.items()}
    for assignment in chain.from_iterable(assignments.values()):
        if assignment.path[:1] and assignment.path[0] in _STUDY_KEYS:
            raise ScenarioError(
                f"{assignment.origin} sets {assignment.path[0]}, which holds for all variants of a study: move it to the "
                "top of the file, and list a variant that is meant to miss an expectation under expected_failures"
            )
    for earlier_key, later_key in combinations(axes, 2):
        has_condition = CONDITION in (earlier_key, later_key)
        for earlier, later in product(assignments[earlier_key], assignments[later_key]):
            if earlier.is_within(later.path) or (has_condition and later.is_within(earlier.path)):
                raise ScenarioError(
                    f"{later.origin} sets {format_key_path(later.path)}, and {earlier.origin} sets "
                    f"{format_key_path(earlier.path)}, so a result would not be what its label says: "
                    "set the key in only one of them"
                )


def warn_of_unused_axes(
    scenario: Scenario, command: str, axes: Mapping[str, Collection[str]], *, has_own_axes: bool = False
) -> Iterator[Diagnostic]:
    """Yield a warning for the sweep, the variants and the conditions of a scenario that are not among ``axes``.

    ``has_own_axes``: whether the user has given axes, which take the place of the sweep and the variants.
    """
    if not has_own_axes and (keys := ", ".join(key for key in scenario.sweep if key not in axes)):
        message = f"sweep has no effect in `feitian {command}`: use `feitian sweep` to vary {keys}"
        yield create_warning("sweep-ignored", message)
    for key, section in SECTIONS.items():
        fragments = getattr(scenario, section)
        # `--set variant=NAME` leaves that one, with nothing more to apply.
        is_selected = len(fragments) == 1 and not any(fragments.values())
        is_chosen = has_own_axes and (key == VARIANT or key in axes)
        names = [name for name in fragments if name not in axes.get(key, ())]
        if names and not is_selected and not is_chosen:
            share = "leaves out some" if key in axes else "runs none"
            message = (
                f"`feitian {command}` {share} of the {section} ({'; '.join(names)}): select one with --set {key}=NAME, "
                "or run all with `feitian compare FILE`"
            )
            yield create_warning(f"{section}-ignored", message)


def warn_of_fixed_axes(
    scenario: Scenario, overrides: Sequence[str], axes: Mapping[str, Sequence[str]]
) -> Iterator[Diagnostic]:
    """Yield a warning for each axis of the scenario's sweep that an override has fixed as a part of a larger value."""
    named_paths = {split(override)[0] for override in overrides}
    for key, values in scenario.sweep.items():
        if len(values) > 1 and len(axes.get(key, ())) == 1 and parse_key_path(key) not in named_paths:
            message = f"the sweep does not vary {key}, because a value of --set includes it: to vary it, use --vary"
            yield create_warning("sweep-fixed", message)


def warn_of_replaced_overrides(
    scenario: Scenario, overrides: Sequence[str], axes: Mapping[str, Sequence[str]]
) -> Iterator[Diagnostic]:
    """Yield a warning for each override of a plain value that all values of an axis replace."""
    for (path, setting), (key, values) in product(map(split, overrides), axes.items()):
        is_replaced = all(path in (each.path for each in list_assignments(scenario, key, [value])) for value in values)
        # An axis with one value may be the sweep's own, which the override has fixed.
        if is_replaced and not isinstance(setting, dict) and (key in SECTIONS or len(values) > 1):
            owner = key if key in SECTIONS else f"value of the axis {key}"
            message = (
                f"--set {format_key_path(path)} has no effect, because every {owner} sets that key: to try it, use --vary"
            )
            yield create_warning("set-ignored", message, subject=format_key_path(path))
