"""The roles and messages of users' servers. Loads start these, so they are known only once a run is built."""

from collections.abc import Iterable, Iterator
from typing import TYPE_CHECKING, Any

from feitian_sim.kernel.components import PLUGIN
from feitian_sim.workloads.custom import LoadReference

if TYPE_CHECKING:
    from feitian_sim.hardware import Daemon
    from feitian_sim.scenario.model import Scenario


def may_start_servers(scenario: Scenario) -> bool:
    """Return whether the scenario has a user's load."""
    return any(isinstance(load, LoadReference) for load in scenario.load)


def is_plugin_name(name: str) -> bool:
    """Return whether a role or message belongs to users' servers."""
    return name.startswith(f"{PLUGIN}.")


def list_plugin_roles(daemons: Iterable[Daemon]) -> dict[str, tuple[str, ...]]:
    """Return each role of users' servers with the names of its machines."""
    roles: dict[str, tuple[str, ...]] = {}
    for daemon in daemons:
        if is_plugin_name(daemon.role):
            roles[daemon.role] = (*roles.get(daemon.role, ()), daemon.machine.name)
    return roles


def names_plugin_role(fault: Any) -> bool:
    """Return whether a fault names a role of users' servers."""
    keys = ("role", "leader", "follower", "among", "caller")
    return any(map(is_plugin_name, _list_values(fault, keys)))


def list_plugin_messages(fault: Any) -> list[str]:
    """Return the messages of users' servers that a fault names."""
    return list(filter(is_plugin_name, _list_values(fault, ("message", "reply"))))


def _list_values(fault: Any, keys: tuple[str, ...]) -> Iterator[str]:
    for section in (fault, getattr(fault, "target", None), getattr(fault, "when", None)):
        for key in keys:
            if isinstance(value := getattr(section, key, None), str):
                yield value
