"""Creates the policy that a key chooses, so that callers read its attributes and never its name."""

from collections.abc import Iterable
from operator import attrgetter
from typing import TYPE_CHECKING, Any

from feitian_sim.kernel import build_policy
from feitian_sim.scenario.model import Scenario

if TYPE_CHECKING:
    from feitian_sim.scenario.plugins.custom_parts import OwnPart


def create_policy(scenario: Scenario, parts: Iterable[OwnPart], key: str) -> Any:
    """Return a new object of the policy at ``key``, such as ``pangu.placement``, whether built in or a user's.

    None if it is unknown: the value is invalid, or names a class that was not trusted or does not extend the base class.
    """
    choice = next(choice for subsystem in scenario.subsystems for choice in subsystem.choices if choice.key == key)
    part = next((part for part in parts if part.key == key), None)
    if part is not None:
        return part.create() if part.own.is_imported and issubclass(part.own.made, choice.extends) else None
    try:
        return build_policy(attrgetter(key)(scenario), choice.table, choice.what)
    except ValueError:
        return None
