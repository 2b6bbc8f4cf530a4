"""What the faults of a check aim at: the systems that it is about, their processes, and the scenario's timeouts."""

from collections.abc import Iterable, Iterator, Mapping
from typing import Any, get_args

from pydantic import BaseModel

from feitian_sim.checking.config import CheckConfig
from feitian_sim.faults.swarm.fault_sampler import Aim, FaultTargets, Line
from feitian_sim.kernel import Duration, ScenarioError
from feitian_sim.kernel.components import PLUGIN
from feitian_sim.runtime.lint import format_suggestion
from feitian_sim.runtime.subsystem import every_server
from feitian_sim.scenario import Scenario
from feitian_sim.scenario.load_kinds import find_load_kind, load_kinds
from feitian_sim.scenario.plugins.servers import is_plugin_name, may_start_servers
from feitian_sim.scenario.roles import assign_roles

#: A duration is a timeout if its key has one of these words, as in ``attempt_timeout`` or ``collect_after``.
_TIMEOUT_WORDS = ("timeout", "lease", "session", "deadline", "ttl", "grace", "wait", "idle", "after", "within")
#: Every option of the type ``Duration`` carries this validator.
_PARSES_DURATION = get_args(Duration)[1]


def focus(scenario: Scenario) -> tuple[str, ...]:
    """Return the names of the systems that the scenario's check is about, such as ``("rds",)``.

    They are ``check.focus``, or else the systems that serve the loads that start while faults are injected; loads that
    disturb on purpose do not count. The result is empty if there is no such load. Raises ScenarioError if
    ``check.focus`` names a system that does not run.
    """
    check = scenario.check or CheckConfig()
    running = tuple(_collect_configs(scenario))
    if check.focus is not None:
        for name in check.focus:
            if name not in running:
                raise ScenarioError(
                    f"check.focus: no system {name!r} runs in this scenario{format_suggestion(name, running)}"
                )
        return tuple(dict.fromkeys(check.focus))
    kinds = load_kinds(scenario.subsystems)
    early = [find_load_kind(load, kinds) for load in scenario.load if getattr(load, "start", 0) < check.faults_until]
    # A load names the system that serves it first.
    served = {kind.needs[0] for kind in early if kind is not None and kind.needs and not kind.disruptive}
    return tuple(name for name in running if name in served)


def focus_roles(scenario: Scenario, targeted_roles: Iterable[str] = ()) -> dict[str, tuple[str, ...]]:
    """Return the roles of each system of :func:`focus`: its own, then those of other systems that run its code.

    For example, ``{"odps": ("odps.master", "fuxi.worker", "fuxi.jobmaster")}``. The roles of users' servers among
    ``targeted_roles`` form the system ``plugin``, unless ``check.focus`` leaves it out.
    """
    hosted = assign_roles(scenario)
    hosts = {subsystem.name: subsystem.runs_in for subsystem in scenario.subsystems}
    by_system = {
        name: (*(role for role in hosted if _parse_system(role) == name), *hosts.get(name, ()))
        for name in focus(scenario)
    }
    plugin_roles = tuple(filter(is_plugin_name, targeted_roles))
    if plugin_roles and (PLUGIN in by_system or (scenario.check or CheckConfig()).focus is None):
        by_system[PLUGIN] = plugin_roles
    return by_system


def aim(scenario: Scenario, cluster: FaultTargets) -> Aim:
    """Return the targets and timeouts for the scenario's check. ``cluster``: all that faults may hit.

    Two thirds of the timeouts come from the focus and the systems that run its code. Timeouts that no outage in the fault
    phase can outlast are left out.
    """
    by_system = focus_roles(scenario, cluster.roles)
    targets = (
        tuple(
            _list_role_targets(scenario, role, len(cluster.roles[role]))
            for role in of_system
            if role in cluster.restartable
        )
        for of_system in by_system.values()
    )
    until_ns, configs = (scenario.check or CheckConfig()).faults_until, _collect_configs(scenario)
    near = dict.fromkeys((*by_system, *(_parse_system(role) for of_system in by_system.values() for role in of_system)))
    pools = (
        tuple(
            sorted(
                {time_ns for name in names for time_ns in list_timeouts_ns(configs[name]) if 0 < time_ns < 0.9 * until_ns}
            )
        )
        for names in (by_system, near, configs)
    )
    return Aim(tuple(filter(None, targets)), tuple(filter(None, pools)))


def list_timeouts_ns(config: Any) -> Iterator[int]:
    """Yield the timeouts, leases and deadlines at any depth of a configuration, in nanoseconds."""
    if isinstance(config, BaseModel):
        for key, field in type(config).model_fields.items():
            value = getattr(config, key)
            if not isinstance(value, int):
                yield from list_timeouts_ns(value)
            elif is_duration(field.annotation, *field.metadata) and any(
                word in _TIMEOUT_WORDS for word in key.split("_")
            ):
                yield value
    elif isinstance(config, (tuple, Mapping)):
        for item in config.values() if isinstance(config, Mapping) else config:
            yield from list_timeouts_ns(item)


def is_duration(*annotations: Any) -> bool:
    """Return whether the annotation and metadata of a field declare a ``Duration``."""
    return any(part is _PARSES_DURATION or is_duration(*get_args(part)) for part in annotations)


def _list_role_targets(scenario: Scenario, role: str, members: int) -> tuple[Line, ...]:
    """Return the equally likely ways to name one process of ``role``."""
    if any(role in subsystem.runs_in for subsystem in scenario.subsystems):
        # Every server has such a process, and most of them are idle.
        return ({"role": role, "busy": True, "mode": "one"},)
    subsystem = next((found for found in scenario.subsystems if role in (*found.elected, *found.quorums)), None)
    if subsystem is None or members < 2:
        return ({"role": role},)
    ranks: tuple[Line, ...] = ({"leader": role}, {"leader": role}, {"follower": role})
    if subsystem.roles[role] is every_server:
        # An agent holds no election: its leader and followers mark where the primary and the standbys run.
        return ({"leader": role}, *({"role": host, **rank} for host in subsystem.runs_in for rank in ranks))
    return ranks


def _collect_configs(scenario: Scenario) -> dict[str, Any]:
    """The configuration of each system that runs. Kuafu is in every scenario. Users' servers have none."""
    configs = {**scenario.collect_configs(), "kuafu": scenario.kuafu}
    return {**configs, PLUGIN: None} if may_start_servers(scenario) else configs


def _parse_system(role: str) -> str:
    return role.partition(".")[0]
