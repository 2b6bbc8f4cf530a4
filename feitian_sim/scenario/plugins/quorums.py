"""The user-defined quorum systems of a scenario's replicated logs, and the failures that they tolerate."""

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from feitian_sim.faults.cluster_names import parse_rack
from feitian_sim.kernel.number_format import pluralize
from feitian_sim.kernel.problem import Problem
from feitian_sim.paxos.quorums import MAX_MEMBERS, Quorums
from feitian_sim.runtime.lint import KeyPath, ScenarioProblems, format_key_path
from feitian_sim.scenario.model import Scenario
from feitian_sim.scenario.partial_scenario import PartialScenario
from feitian_sim.scenario.plugins.custom_parts import OwnPart
from feitian_sim.scenario.plugins.loader import report_user_errors
from feitian_sim.scenario.roles import NUWA_ROLE, assign_roles


class CustomLog(NamedTuple):
    """A replicated log with user-defined quorums."""

    key: KeyPath
    quorums: Quorums
    #: How many members may be down, whichever they are, in every planned membership.
    tolerated: int
    #: The first requirement that the quorums of a planned membership violate, or "".
    defect: str


def build_custom_logs(scenario: Scenario, parts: Sequence[OwnPart]) -> dict[str, CustomLog]:
    """Return the logs whose quorum system is among the imported ``parts``, by role. Raises ScenarioProblems."""
    logs = {}
    for role, key in (
        (role, (system.name, "log", "quorums")) for system in scenario.subsystems for role in system.quorums
    ):
        part = next((part for part in parts if part.key == format_key_path(key) and part.own.is_imported), None)
        if part is None or role not in (hosted := assign_roles(scenario)):
            continue
        machines = list(hosted[role])
        memberships = [tuple(range(len(machines)))]
        commands = scenario.nuwa.commands if role == NUWA_ROLE and scenario.nuwa is not None else ()
        for command in sorted(commands, key=lambda command: command.at):
            if command.joining:
                memberships.append((*memberships[-1], len(machines)))
                machines.append(command.joining)
            memberships.append(tuple(number for number in memberships[-1] if machines[number] != command.leaving))
        if (size := max(map(len, memberships))) > MAX_MEMBERS:
            message = (
                f"{role} has {pluralize(size, 'server')}, and a quorum system of your own may have at most {MAX_MEMBERS}"
            )
            raise ScenarioProblems([Problem(part.position, message, part.key)])
        zone_of = dict(zip(scenario.cluster.rack_names, scenario.cluster.rack_zones, strict=True))
        quorums = Quorums(part.create(), [zone_of.get(parse_rack(machine), 0) for machine in machines])
        with report_user_errors((part.own,)):
            tolerated = min(min(quorums.count_tolerated(members), (len(members) - 1) // 2) for members in memberships)
            defect = next(filter(None, map(quorums.find_defect, filter(None, memberships))), "")
        logs[role] = CustomLog(key, quorums, tolerated, defect)
    return logs


def count_tolerated_members(scenario: Scenario, parts: Sequence[OwnPart]) -> dict[str, int]:
    """Return :attr:`CustomLog.tolerated` for each role with user-defined quorums."""
    return {role: log.tolerated for role, log in build_custom_logs(scenario, parts).items()}


def check_quorum_intersection(partial_scenario: PartialScenario) -> Iterator[Problem]:
    """Warn of unsafe quorums. They still run, so that ``feitian check`` can show what goes wrong."""
    for log in build_custom_logs(partial_scenario.scenario, partial_scenario.policies).values():
        if log.defect:
            yield partial_scenario.create_problem(
                log.key, f"{log.defect}, so the log may stall or lose committed entries"
            )
