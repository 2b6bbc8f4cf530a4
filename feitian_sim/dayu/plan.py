"""Plans a rolling upgrade: which processes get another version, in which order and batches. Does no I/O.

Dayu's own processes come first, then the modules in dependency order. A module's package is on all machines before its
first process is restarted. Within a module, roles are upgraded one at a time. Each role starts with a canary: a few
machines that run the new version for a while. Servers that elect a leader need a quorum, so they are restarted one at a
time. Any other role is restarted in batches, each limited to one rack and to a fraction of the role's machines. A health
gate follows each batch.
"""

from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from graphlib import CycleError, TopologicalSorter

from feitian_sim.dayu.config import PackageConfig, StrategyConfig
from feitian_sim.dayu.ports import PACKAGE as PACKAGE
from feitian_sim.fuxi.ports import APPLICATION_ROLE, WORKER_ROLE
from feitian_sim.kernel import record
from feitian_sim.kernel.number_format import pluralize
from feitian_sim.kernel.versions import parse_version

#: Dayu's own module.
OWN = "dayu"
#: Modules that are preinstalled on every machine; they install the others.
BASE = (OWN, "kuafu")
#: Processes that run programs of users, which come with their jobs and not with the platform.
OF_USERS = (WORKER_ROLE, APPLICATION_ROLE)


@record
class Role:
    """Role of the platform and the machines that run it.

    ``is_group``: its servers elect a leader. ``has_log``: they keep a replicated log, so quorums of them must run.
    ``tolerated``: how many may be down under user-defined quorums, whichever they are; None for majorities.
    """

    name: str
    machines: tuple[str, ...]
    is_group: bool
    has_log: bool = True
    tolerated: int | None = None

    @property
    def module(self) -> str:
        """The module that this role belongs to."""
        return self.name.partition(".")[0]

    @property
    def quorum(self) -> int:
        """The minimum number of this role's servers that must run: any quorum with a replicated log, else 1."""
        if self.tolerated is not None:
            return len(self.machines) - self.tolerated
        return len(self.machines) // 2 + 1 if self.has_log else 1


@record
class Batch:
    """One batch of a rollout: ``count`` of ``machines`` get a new version of a role at the same time.

    For a role that elects a leader, the controller chooses which servers go next. ``soak_ns`` is the time from the last
    restart to the health gate.
    """

    role: str
    version: str
    machines: tuple[str, ...]
    count: int
    soak_ns: int
    is_canary: bool = False


class PlanRejected(ValueError):
    """Raised for a plan that is unsafe or cannot be executed.

    ``key`` is the path of the offending setting: the requested versions or a key in the ``dayu`` section, optionally
    followed by a module name.
    """

    def __init__(self, key: tuple[str, ...], text: str) -> None:
        super().__init__(text)
        self.key = key


def build_platform_roles(
    found: Mapping[str, Sequence[str]], modules: Iterable[str], groups: Collection[str], logs: Mapping[str, int | None]
) -> tuple[Role, ...]:
    """Return the platform's roles in default upgrade order; release dependencies can override it.

    ``found``: the machines of each role; ``modules``: the modules in build order; ``groups``: the roles that elect a
    leader; ``logs``: the roles with a replicated log, each with :attr:`Role.tolerated`.
    """
    order = {module: place for place, module in enumerate((OWN, "kuafu", *modules))}
    roles = [
        Role(name, tuple(machines), name in groups, name in logs, logs.get(name))
        for name, machines in found.items()
        if name not in OF_USERS
    ]
    # Node daemons come before the masters, which they upgrade; elsewhere masters come first.
    return tuple(sorted(roles, key=lambda role: (order[role.module], role.is_group == (role.module == OWN), role.name)))


def plan_rollout(
    versions: Mapping[str, str],
    installed: Mapping[str, str],
    roles: Sequence[Role],
    packages: Sequence[PackageConfig],
    strategy: StrategyConfig,
) -> tuple[Batch, ...]:
    """Return the ordered batches that upgrade modules to ``versions``.

    ``installed``: the current versions; ``roles``: all roles of the platform, in subsystem build order. Raises
    :class:`PlanRejected`.
    """
    known = {(package.module, package.version): package for package in packages}
    modules = tuple(dict.fromkeys(role.module for role in roles))
    for module, version in versions.items():
        if module not in modules:
            text = f"there is no module {module}: the scenario has {', '.join(modules)}"
            raise PlanRejected(("versions", module), text)
        if (module, version) not in known:
            there = ", ".join(package.version for package in packages if package.module == module)
            text = f"no release {version} of {module} is in the database; there is {there}"
            raise PlanRejected(("versions", module), text)
    goal = {**installed, **versions}
    new = [known[module, version] for module, version in versions.items()]
    _check_needs(new, goal)
    running = [known[release] for release in installed.items() if release in known]
    _check_dependents(running, versions)
    _check_rollbacks(new, [known.get((module, installed[module])) for module in versions], strategy)
    # A canary is most informative on a machine that has no other important role.
    busy = frozenset(machine for role in roles if role.is_group for machine in role.machines)
    ordered = sort_by_dependencies([module for module in modules if module in versions], known, versions, running)
    return tuple(
        batch
        for module in ordered
        for batch in (
            create_package_batch(module, versions[module], roles),
            *(
                role_batch
                for role in roles
                if role.module == module
                for role_batch in plan_role_batches(role, versions[module], strategy, busy)
            ),
        )
    )


def plan_deployment(versions: Mapping[str, str], roles: Sequence[Role]) -> tuple[Batch, ...]:
    """The batches that deploy the platform on bare machines: one per role, since nothing is serving yet."""
    modules = dict.fromkeys(role.module for role in roles if role.module not in BASE)
    return tuple(
        batch
        for module in modules
        for batch in (
            create_package_batch(module, versions[module], roles),
            *(
                Batch(role.name, versions[module], role.machines, len(role.machines), 0)
                for role in roles
                if role.module == module
            ),
        )
    )


def create_package_batch(module: str, version: str, roles: Iterable[Role]) -> Batch:
    """The batch that brings the package of a module to all machines that run one of its roles."""
    machines = tuple(dict.fromkeys(machine for role in roles if role.module == module for machine in role.machines))
    return Batch(f"{module}{PACKAGE}", version, machines, len(machines), 0)


def sort_by_dependencies(
    modules: Sequence[str],
    known: Mapping[tuple[str, str], PackageConfig],
    versions: Mapping[str, str],
    running: Sequence[PackageConfig] = (),
) -> list[str]:
    """Sort modules in dependency order; ties put Dayu first and otherwise keep the given order.

    A module is downgraded only after the ``running`` releases that need its newer version were replaced.
    Raises PlanRejected for a dependency cycle.
    """
    first = sorted(modules, key=lambda module: module != OWN)
    downgrades = _find_downgrades(running, versions)
    graph = {
        module: [
            needed for needed in known[module, versions[module]].needs if needed in versions and needed not in downgrades
        ]
        for module in first
    }
    for module, dependents in downgrades.items():
        graph[module] += [package.module for package in dependents]
    try:
        TopologicalSorter(graph).prepare()
    except CycleError as circle:
        names = circle.args[1]
        text = f"modules need each other in a circle: {' -> '.join(names)}"
        raise PlanRejected(("releases", names[0]), text) from None
    # As given, as far as the needs allow.
    ordered: list[str] = []
    while len(ordered) < len(first):
        ordered.append(
            next(candidate for candidate in first if candidate not in ordered and set(graph[candidate]) <= set(ordered))
        )
    return ordered


def compute_max_concurrent(role: Role, strategy: StrategyConfig) -> int:
    """Largest number of processes of a role that may be restarted at one time."""
    # In floating point, 29 % of 100 is slightly below 29.
    default = 1 if role.is_group else max(1, int(round(len(role.machines) * strategy.batch, 9)))
    return strategy.max_unavailable.get(role.name, default)


def parse_rack(machine: str) -> str:
    """Return the rack of a machine, such as ``r3`` for ``r3/m1``."""
    return machine.partition("/")[0]


def plan_role_batches(
    role: Role, version: str, strategy: StrategyConfig, busy: Collection[str] = frozenset()
) -> Iterator[Batch]:
    """Yield the upgrade batches of one role. ``busy`` machines become canaries only as a last resort."""
    count, at_once = len(role.machines), compute_max_concurrent(role, strategy)
    if role.is_group:
        if count - at_once < role.quorum and not strategy.allow_outage:
            needed = f"a majority is {role.quorum}" if role.has_log else "one must run"
            needed = needed if role.tolerated is None else f"its quorums need {role.quorum}"
            raise PlanRejected(
                ("strategy", "max_unavailable", role.name),
                f"{at_once} of the {pluralize(count, 'server')} of {role.name} at once leave "
                f"{max(0, count - at_once)}, and {needed}: "
                "restart fewer at once, run more of them, or set dayu.strategy.allow_outage",
            )
        for first in range(0, count, at_once):
            is_canary = first == 0 and strategy.canary > 0
            soak_ns = strategy.canary_duration if is_canary else strategy.soak
            yield Batch(role.name, version, role.machines, min(at_once, count - first), soak_ns, is_canary)
        return
    canary = tuple(sorted(role.machines, key=lambda machine: machine in busy)[: strategy.canary])
    rest = [machine for machine in role.machines if machine not in canary]
    if canary:
        yield Batch(role.name, version, canary, len(canary), strategy.canary_duration, is_canary=True)
    racks: dict[str, list[str]] = {}
    for machine in rest:
        racks.setdefault(parse_rack(machine), []).append(machine)
    for machines in racks.values():
        for first in range(0, len(machines), at_once):
            batch = tuple(machines[first : first + at_once])
            yield Batch(role.name, version, batch, len(batch), strategy.soak)


def _check_rollbacks(
    packages: Sequence[PackageConfig], before: Sequence[PackageConfig | None], strategy: StrategyConfig
) -> None:
    """Reject a plan that might have to undo an irreversible release, whether new or already installed."""
    for package, old in zip(packages, before, strict=True):
        name, version = package.module, package.version
        if not package.can_roll_back and strategy.on_alarm == "rollback":
            text = f"{name} {version} has no rollback, which a gate may need: set dayu.strategy.on_alarm to pause or stop"
            raise PlanRejected(("releases", name), text)
        if old is not None and not old.can_roll_back and parse_version(version) < parse_version(old.version):
            text = f"{name} {old.version} cannot be rolled back: {version} cannot be installed over it"
            raise PlanRejected(("versions", name), text)


def _find_downgrades(running: Sequence[PackageConfig], versions: Mapping[str, str]) -> dict[str, list[PackageConfig]]:
    """Return the modules that get an older version, each with the running releases for which that is too old."""
    downgrades = {}
    for old in running:
        new = parse_version(versions.get(old.module, old.version))
        if new < parse_version(old.version):
            downgrades[old.module] = [
                package for package in running if new < parse_version(package.needs.get(old.module, "0"))
            ]
    return downgrades


def _check_dependents(running: Sequence[PackageConfig], versions: Mapping[str, str]) -> None:
    """Reject a downgrade below what a release needs that stays installed."""
    for module, dependents in _find_downgrades(running, versions).items():
        for package in dependents:
            if package.module not in versions:
                raise PlanRejected(
                    ("versions", module),
                    f"{package.module} {package.version} needs {module} {package.needs[module]}, and there would be "
                    f"{versions[module]}: downgrade {package.module} too",
                )


def _check_needs(packages: Iterable[PackageConfig], goal: Mapping[str, str]) -> None:
    for package in packages:
        for module, version in package.needs.items():
            if parse_version(goal.get(module, "0")) < parse_version(version):
                raise PlanRejected(
                    ("releases", package.module),
                    f"{package.module} {package.version} needs {module} {version}, and there would be "
                    f"{goal.get(module, 'none')}: upgrade {module} too",
                )
