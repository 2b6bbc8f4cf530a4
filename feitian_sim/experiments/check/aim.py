"""What the faults of a check aim at: the systems that it is about, and their roles."""

from __future__ import annotations

from feitian_sim.checking.config import CheckConfig
from feitian_sim.kernel import ScenarioError
from feitian_sim.scenario import Scenario
from feitian_sim.scenario.load_kinds import kind_of, load_kinds
from feitian_sim.scenario.renamed import rename_or_suggestion
from feitian_sim.scenario.roles import roles


def focus(scenario: Scenario) -> tuple[str, ...]:
    """Return the names of the systems that the scenario's check is about, such as ``("rds",)``.

    They are ``check.focus``, or else the systems that serve the loads that start while faults are injected; loads that
    disturb on purpose do not count. The result is empty if there is no such load. Raises ScenarioError if
    ``check.focus`` names a system that does not run.
    """
    check = scenario.check or CheckConfig()
    running = tuple(dict.fromkeys((*scenario.configured(), *map(_system_of, roles(scenario)))))
    if check.focus is not None:
        for name in check.focus:
            if name not in running:
                raise ScenarioError(
                    f"check.focus: no system {name!r} runs in this scenario{rename_or_suggestion(name, running)}"
                )
        return tuple(dict.fromkeys(check.focus))
    kinds = load_kinds(scenario.subsystems)
    early = [kind_of(load, kinds) for load in scenario.load if getattr(load, "start", 0) < check.faults_until]
    # A load names the system that serves it first.
    served = {kind.needs[0] for kind in early if kind is not None and kind.needs and not kind.disruptive}
    return tuple(name for name in running if name in served)


def focus_roles(scenario: Scenario) -> dict[str, tuple[str, ...]]:
    """Return the roles of each system of :func:`focus`: its own, then those of other systems that run its code.

    For example, ``{"odps": ("odps.master", "fuxi.worker", "fuxi.jobmaster")}``.
    """
    hosted = roles(scenario)
    hosts = {subsystem.name: subsystem.runs_in for subsystem in scenario.subsystems}
    return {
        name: (*(role for role in hosted if _system_of(role) == name), *hosts.get(name, ())) for name in focus(scenario)
    }


def _system_of(role: str) -> str:
    return role.partition(".")[0]
