"""Lints the ``check`` section for unknown ids, profiles and loads, and for unsurvivable fault budgets."""

from collections.abc import Iterator
from difflib import get_close_matches

from feitian_sim.checking.config import BudgetConfig
from feitian_sim.faults.cluster_names import build_places
from feitian_sim.faults.swarm.swarm import PROFILES
from feitian_sim.kernel.number_format import pluralize
from feitian_sim.kernel.problem import Problem
from feitian_sim.pangu.lint.rules import uses_blocks
from feitian_sim.scenario.invariants import list_ids_and_names, list_invariants, list_safety_invariants
from feitian_sim.scenario.lint.loads import load_names
from feitian_sim.scenario.model import Scenario
from feitian_sim.scenario.partial_scenario import PartialScenario
from feitian_sim.scenario.plugins.quorums import count_tolerated_members
from feitian_sim.scenario.roles import log_sizes


def check_is_possible(partial_scenario: PartialScenario) -> Iterator[Problem]:
    """Check that the named invariants, profile and loads exist, and that the fault budget preserves quorums."""
    scenario = partial_scenario.scenario
    if not partial_scenario.is_valid(("cluster",), ("cluster", "machine"), ("pangu",), ("nuwa",), ("load",), ("check",)):
        return
    check = scenario.check
    if check is None:
        return
    ids = list_ids_and_names(list_invariants(scenario.subsystems))
    for name in check.invariants or ():
        if name not in ids:
            yield partial_scenario.create_problem(
                ("check", "invariants"), _describe_unknown("invariant", name, ids, "feitian list invariants")
            )
    if check.profile not in PROFILES:
        yield partial_scenario.create_problem(
            ("check", "profile"), _describe_unknown("profile", check.profile, tuple(PROFILES))
        )
    names = tuple(load_names(scenario.load))
    for name in check.load_probability:
        if name not in names:
            yield partial_scenario.create_problem(
                ("check", "load_probability", name), _describe_unknown("load", name, names)
            )
    draws = check.invariants is None and check.liveness is None and check.profile != "none"
    if draws and check.faults_until + check.converge >= scenario.duration:
        until_s, converge_s, duration_s = (
            time_ns / 1e9 for time_ns in (check.faults_until, check.converge, scenario.duration)
        )
        yield partial_scenario.create_problem(
            ("check", "converge"),
            f"faults_until {until_s:g}s and converge {converge_s:g}s together must leave time before the end to check: "
            f"make duration ({duration_s:g}s) longer than {until_s + converge_s:g}s, or one of them shorter",
        )
    if check.liveness is not None:
        machines = build_places(scenario.cluster, {}).machines
        for name in check.liveness.core:
            if name not in machines:
                yield partial_scenario.create_problem(
                    ("check", "liveness", "core"), _describe_unknown("machine", name, tuple(machines))
                )
        safety = list_ids_and_names(list_safety_invariants(scenario.subsystems))
        named = ids if check.invariants is None else check.invariants
        if check.liveness.after >= scenario.duration and any(id_ not in safety for id_ in named):
            text = "the run is over before the core is healed, so no recovery is checked: make it less than duration"
            yield partial_scenario.create_problem(("check", "liveness", "after"), text)
    custom = count_tolerated_members(scenario, partial_scenario.policies)
    budget = check.budget.limit_to_tolerated(custom.values(), log_sizes(scenario).values())
    for role, tolerated in custom.items():
        if (down := budget.servers_down or 0) + budget.disks_lost > tolerated:
            yield partial_scenario.create_problem(
                ("check", "budget"),
                f"servers_down {down} + disks_lost {budget.disks_lost} members of {role} cannot be survived: with its "
                f"quorums, the sum may be at most {tolerated}",
            )
            return
    # The smallest group tolerates the fewest failures, so a budget that suits it suits all.
    for members, role in sorted((members, role) for role, members in log_sizes(scenario).items()):
        if text := _describe_quorum_loss(budget, role, members):
            key = "servers_down" if budget.compute_max_down(members) > (members - 1) // 2 else "disks_lost"
            yield partial_scenario.create_problem(("check", "budget", key), text)
            break
    if (pangu := scenario.pangu) is None:
        return
    # The default is lowered to pangu.replicas when the checker is built.
    if pangu.replicas < budget.replicas != BudgetConfig().replicas:
        yield partial_scenario.create_problem(
            ("check", "budget", "replicas"), f"more than pangu.replicas, {pangu.replicas}"
        )
    traded = (
        min(map(budget.compute_max_down, log_sizes(scenario).values()), default=0) if budget.disk_loss_probability else 0
    )
    survived = limit_disk_losses(scenario, budget.disks_lost + traded)
    if budget.disks_lost + traded > survived:
        key = "disks_lost" if budget.disks_lost > survived else "disk_loss_probability"
        yield partial_scenario.create_problem(
            ("check", "budget", key),
            f"the budget loses the disks of {pluralize(budget.disks_lost + traded, 'machine')}, and pangu.replicas and "
            f"pangu.redundancy promise to survive {survived}: lower it, or add redundancy",
        )


def limit_disk_losses(scenario: Scenario, machines: int) -> int:
    """Return ``machines``, or the fewer machines whose disks may be lost without a loss of acknowledged data.

    A random access file, such as a disk of ECS, takes writes on half of its replicas while the others do not answer.
    """
    pangu = scenario.pangu
    if pangu is None or not machines:
        return machines
    if "ecs" in scenario.collect_configs() or any(map(uses_blocks, scenario.load)):
        machines = min(machines, pangu.min_block_replicas - 1)
    return min(machines, pangu.tolerated_losses)


def _describe_quorum_loss(budget: BudgetConfig, role: str, members: int) -> str:
    """Return an error message if the fault budget can break the quorum of ``role``; otherwise ""."""
    down, lost, maximum = budget.compute_max_down(members), budget.disks_lost, (members - 1) // 2
    # A member that has lost its disk no longer votes.
    if down + lost <= maximum:
        return ""
    default = " (the default)" if budget.servers_down is None else ""
    right_lost = min(lost, maximum)
    return (
        f"servers_down {down}{default} + disks_lost {lost} = {down + lost} of {members} members of {role} cannot be "
        f"survived: a majority is {members // 2 + 1}, so the sum may be at most {maximum}; say servers_down: "
        f"{maximum - right_lost}, disks_lost: {right_lost}, or give {role} {2 * (down + lost) + 1} members"
    )


def _describe_unknown(what: str, found: str, names: tuple[str, ...], see: str = "") -> str:
    near = get_close_matches(found, names, n=1)
    hint = f", did you mean {near[0]}?" if near else ""
    return f"there is no {what} {found!r}{hint} ({see or ', '.join(names) or 'there is none'})"
