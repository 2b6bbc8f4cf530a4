"""Plans the rollouts that a scenario's operator commands would cause, without running a simulation.

Each rollout is assumed to complete, unless a later command rolls it back or stops it.
"""

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field

from feitian_sim.dayu.config import ControlCommand, DayuConfig, PackageConfig, UpgradeCommand
from feitian_sim.dayu.plan import PACKAGE, Batch, PlanRejected, Role, build_platform_roles, plan_deployment, plan_rollout
from feitian_sim.dayu.ports import NODE_ROLE
from feitian_sim.kernel.units import format_duration
from feitian_sim.runtime.subsystem import sort_by_dependencies
from feitian_sim.scenario.model import Scenario
from feitian_sim.scenario.plugins.custom_parts import OwnPart
from feitian_sim.scenario.plugins.quorums import count_tolerated_members
from feitian_sim.scenario.roles import assign_roles

#: The index of the initial installation, which no command of the scenario requests.
DEPLOYMENT = -1
#: It runs on every machine. No fault can name it, so it is not among the roles of the scenario.
_NUWA_AGENT = "nuwa.agent"


@dataclass(frozen=True, slots=True)
class PlannedRollout:
    """The planned rollout of one command.

    ``order`` is the command's index in ``dayu.commands``, or :data:`DEPLOYMENT`. ``surely_ns`` is the minimum duration of
    the rollout, even if its first health check aborts it.
    """

    order: int
    at_ns: int
    versions: Mapping[str, str]
    batches: tuple[Batch, ...]
    surely_ns: int = 0
    #: Time in which the processes of all batches are converted and start.
    starts_ns: int = 0

    @property
    def min_ns(self) -> int:
        """The minimum time to complete the rollout: process start times plus the soak time of each batch."""
        return self.starts_ns + sum(batch.soak_ns for batch in self.batches)


@dataclass(slots=True)
class RolloutPlans:
    """The rollouts of all commands in order, and the reason for each rejected command."""

    rollouts: list[PlannedRollout] = field(default_factory=list)
    rejected: list[tuple[int, PlanRejected]] = field(default_factory=list)
    #: Commands that are rejected unless the previous rollout ends early, each with that rollout.
    too_soon: list[tuple[int, PlannedRollout]] = field(default_factory=list)
    #: Rollouts that a later command ends.
    cut_short: list[PlannedRollout] = field(default_factory=list)


def list_dayu_roles(scenario: Scenario, parts: Sequence[OwnPart] = ()) -> tuple[Role, ...]:
    """Return the roles that Dayu installs, placed as they will be in the built platform."""
    configs = scenario.collect_configs()
    hosts_by_role = dict(assign_roles(scenario))
    servers = hosts_by_role[NODE_ROLE]
    if "nuwa" in configs:
        hosts_by_role[_NUWA_AGENT] = servers
    configured_subsystems = [
        subsystem for subsystem in sort_by_dependencies(scenario.subsystems) if subsystem.name in configs
    ]
    tolerated = count_tolerated_members(scenario, parts)
    logs = {role: tolerated.get(role) for subsystem in configured_subsystems for role in subsystem.quorums}
    groups = [*logs, *(role for subsystem in configured_subsystems for role in subsystem.elected)]
    machines_of = {role: frozenset(names) for role, names in hosts_by_role.items()}
    placed = {role: [name for name in servers if name in names] for role, names in machines_of.items()}
    return build_platform_roles(placed, [subsystem.name for subsystem in configured_subsystems], groups, logs)


def plan_rollouts(scenario: Scenario, config: DayuConfig, parts: Sequence[OwnPart] = ()) -> RolloutPlans:
    """Plan the rollout of every Dayu command in the scenario."""
    plans = RolloutPlans()
    platform = list_dayu_roles(scenario, parts)
    modules = tuple(dict.fromkeys(role.module for role in platform))
    packages = {(package.module, package.version): package for package in config.list_packages(modules)}
    installed = dict.fromkeys(modules, config.version)
    before = installed
    last: PlannedRollout | None = None
    if config.bare:
        batches = plan_deployment(installed, platform)
        starts_ns = _sum_start_times_ns(batches, packages)
        plans.rollouts.append(PlannedRollout(DEPLOYMENT, 0, installed, batches, starts_ns=starts_ns))
    for number, order in sorted(enumerate(config.commands), key=lambda item: item[1].at):
        runs = last is not None and order.at < last.at_ns + last.min_ns
        try:
            if isinstance(order, ControlCommand):
                if order.kind in ("rollback", "stop") and last is not None and runs:
                    installed = before
                    if order.kind == "rollback":
                        _check_rollback(last, packages)
                    plans.cut_short.append(last)
                    last = None
                continue
            if last is not None and runs:
                if order.at < last.at_ns + last.surely_ns:
                    raise PlanRejected(("at",), _describe_running_rollout(last))
                plans.too_soon.append((number, last))
            last = _plan_rollout(number, order, config, installed, platform, packages)
        except PlanRejected as rejected:
            plans.rejected.append((number, rejected))
            continue
        plans.rollouts.append(last)
        before, installed = installed, {**installed, **last.versions}
    return plans


def _plan_rollout(
    number: int,
    order: UpgradeCommand,
    config: DayuConfig,
    installed: Mapping[str, str],
    platform: tuple[Role, ...],
    packages: Mapping[tuple[str, str], PackageConfig],
) -> PlannedRollout:
    new = {module: version for module, version in order.versions.items() if installed.get(module) != version}
    if not new:
        raise PlanRejected(("versions",), "there is nothing to do: all modules have these versions by then")
    batches = plan_rollout(new, installed, platform, tuple(packages.values()), config.strategy)
    if config.strategy.on_alarm == "pause" and not config.manual_approval:
        surely_ns = sum(batch.soak_ns for batch in batches)
    else:
        # A process that does not start ends it before the first gate.
        healthy_ns = min(packages[module, version].healthy_within for module, version in new.items())
        surely_ns = min(next((batch.soak_ns for batch in batches if batch.soak_ns), 0), healthy_ns)
    return PlannedRollout(number, order.at, new, batches, surely_ns, _sum_start_times_ns(batches, packages))


def _sum_start_times_ns(batches: Iterable[Batch], packages: Mapping[tuple[str, str], PackageConfig]) -> int:
    """Minimum time until the processes of these batches run, one batch after the other."""
    role_packages = [
        (batch.role, packages[batch.role.partition(".")[0], batch.version])
        for batch in batches
        if not batch.role.endswith(PACKAGE)
    ]
    return sum(package.convert + package.release_of(role).start_ns for role, package in role_packages)


def _check_rollback(rollout: PlannedRollout, packages: Mapping[tuple[str, str], PackageConfig]) -> None:
    for module, version in rollout.versions.items():
        if not packages[module, version].can_roll_back:
            raise PlanRejected(("kind",), f"{module} {version} cannot be rolled back: pause or stop its rollout instead")


def _describe_running_rollout(rollout: PlannedRollout) -> str:
    return (
        f"the rollout of dayu.commands[{rollout.order}] still runs then: it starts at {format_duration(rollout.at_ns)} "
        f"and takes {format_duration(rollout.min_ns)} at least"
    )
