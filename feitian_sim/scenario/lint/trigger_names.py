"""Checks that the fact or the message which a fault names exists."""

from collections.abc import Sequence

from feitian_sim.faults.fault import When
from feitian_sim.faults.targets import describe_unknown
from feitian_sim.runtime.subsystem import Subsystem
from feitian_sim.scenario.declarations import (
    collect_facts,
    collect_loaded_facts,
    find_fact,
    find_message,
    list_message_names,
)


def find_name_problem(when: When, subsystems: Sequence[Subsystem]) -> str:
    """Return an error if ``when`` names no fact or message; "" if it does, or if its subsystem declares none."""
    part = when.name.partition(".")[0]
    owner = next((subsystem for subsystem in subsystems if subsystem.name == part), None)
    if when.fact is not None:
        if find_fact(when.name, subsystems) or (owner is not None and not owner.facts):
            return ""
        kinds = sorted(collect_facts(subsystems) | collect_loaded_facts())
        return describe_unknown("fact", when.name, _select_part(kinds, part) or tuple(kinds))
    if (owner is not None and not owner.messages) or find_message(when.name, subsystems):
        return ""
    if alike := _select_part(list_message_names(subsystems), part):
        return describe_unknown("message", when.name, alike)
    return f"there is no message {when.name!r}: write its subsystem and its class, such as pangu.Heartbeat"


def _select_part(names: Sequence[str], part: str) -> tuple[str, ...]:
    return tuple(name for name in names if name.startswith(f"{part}."))
