"""Checks that each membership change in ``nuwa.commands`` is possible after the earlier changes."""

from collections.abc import Iterator

from feitian_sim.faults.cluster_names import build_places, parse_machine
from feitian_sim.faults.targets import describe_unknown
from feitian_sim.kernel.problem import Problem
from feitian_sim.kernel.units import format_duration
from feitian_sim.scenario.partial_scenario import PartialScenario
from feitian_sim.scenario.roles import NUWA_ROLE, assign_roles


def check_membership_changes(partial_scenario: PartialScenario) -> Iterator[Problem]:
    """Check each Nuwa membership change against the membership that the earlier changes produce.

    A leaving server must be a member, and not the last one. A new server needs an unused machine with a disk.
    """
    scenario = partial_scenario.scenario
    if not partial_scenario.is_valid(
        ("cluster",), ("cluster", "machine"), ("nuwa",), ("dayu",), ("operations",), ("duration",)
    ):
        return
    nuwa = scenario.nuwa
    if nuwa is None or not nuwa.changes_members:
        return
    if scenario.dayu is not None:
        text = "Dayu decides where Nuwa's servers run: use the operation machine-decommission, which replaces a server"
        yield partial_scenario.create_problem(("nuwa", "commands" if nuwa.commands else "replace_lost_every"), text)
        return
    members = list(assign_roles(scenario).get(NUWA_ROLE, ()))
    used = set(members)
    able = dict.fromkeys(parse_machine(disk) for disk in build_places(scenario.cluster, {}).disks)
    if nuwa.replace_lost_every is not None and not set(able) - used - {order.joining for order in nuwa.commands}:
        yield partial_scenario.create_problem(
            ("nuwa", "replace_lost_every"), "no machine is left for a new server: add machines with disks"
        )
    for position, order in sorted(enumerate(nuwa.commands), key=lambda entry: entry[1].at):
        path, free = ("nuwa", "commands", position), tuple(name for name in able if name not in used)
        if order.at >= scenario.duration:
            text = f"at {format_duration(order.at)} the simulation is over: it lasts {format_duration(scenario.duration)}"
            yield partial_scenario.create_problem((*path, "at"), text)
        if order.leaving and order.leaving not in members:
            text = f"{order.leaving} has no server of Nuwa at that time: name one of {', '.join(members)}"
            yield partial_scenario.create_problem((*path, "machine"), text)
            return
        if order.joining and order.joining not in free:
            text = describe_unknown("machine with a disk that never had a server", order.joining, free)
            yield partial_scenario.create_problem((*path, "by" if order.leaving else "machine"), text)
            return
        members = [name for name in (*members, order.joining) if name and name != order.leaving]
        used.add(order.joining)
        if not members:
            yield partial_scenario.create_problem(
                path, "the last server cannot be removed: add another one before, or replace it"
            )
            return
