"""Roles that a fault's target can name, and the machines that run them."""

from collections.abc import Mapping
from dataclasses import replace

from feitian_sim.faults.cluster_names import Places, build_places, list_clients, parse_rack
from feitian_sim.kernel import Simulation
from feitian_sim.operations.rules import list_added_machines
from feitian_sim.operations.wiring import select_machines
from feitian_sim.runtime.subsystem import Layout, every_machine
from feitian_sim.scenario.model import Scenario

# The role names of the servers; repeated here, since reading a scenario must not load their machinery.
MASTER_ROLE = "pangu.master"
NUWA_ROLE = "nuwa.server"
PROXY_ROLE = "kuafu.proxy"


def assign_roles(scenario: Scenario) -> Mapping[str, tuple[str, ...]]:
    """Each role with the names of its machines, in the order of the hardware."""
    return _place_roles(scenario, list_machines_added_later(scenario))


def find_fault_places(scenario: Scenario, plugin_roles: Mapping[str, tuple[str, ...]] | None = None) -> Places:
    """Return all that a fault can name, the roles of processes in VMs and the given roles of users' servers included."""
    configs = scenario.collect_configs()
    guest_roles = {
        role: list_databases(configs[subsystem.name])
        for subsystem in scenario.subsystems
        if subsystem.name in configs
        for role, list_databases in subsystem.guest_roles.items()
    }
    hosted = {**assign_roles(scenario), **(plugin_roles or {})}
    return replace(build_places(scenario.cluster, hosted), guest_roles=guest_roles)


def log_sizes(scenario: Scenario) -> dict[str, int]:
    """Return the smallest membership size at any time, for each role that runs a replicated log."""
    hosted = assign_roles(scenario)
    sizes = {role: len(hosted[role]) for system in scenario.subsystems for role in system.quorums if role in hosted}
    if scenario.nuwa is not None and NUWA_ROLE in sizes:
        sizes[NUWA_ROLE] = max(1, scenario.nuwa.count_min_servers(sizes[NUWA_ROLE]))
    return sizes


def list_machines_added_later(scenario: Scenario) -> tuple[str, ...]:
    """Return the machines that may be absent at the start of the run. No masters are placed on them."""
    if not scenario.operations:
        return list_spares(scenario)
    return (
        *list_added_machines(scenario.operations, build_places(scenario.cluster, _place_roles(scenario, ()))),
        *list_spares(scenario),
    )


def list_absent(scenario: Scenario, run: int = 0) -> tuple[str, ...]:
    """Return the machines that are absent at the start. Random targets are drawn by ``run``, whatever the seed."""
    if not list_machines_added_later(scenario):
        return ()
    where = build_places(scenario.cluster, assign_roles(scenario))
    return select_machines(Simulation(0, run), where, scenario.operations, list_spares(scenario)).absent


def list_spares(scenario: Scenario) -> tuple[str, ...]:
    """Return the machines that are absent until a controller adds them."""
    stated = ((getattr(load, "model_extra", None) or {}).get("spares") for load in scenario.load)
    return tuple(str(name) for names in stated if isinstance(names, list | tuple) for name in names)


def _place_roles(scenario: Scenario, later: tuple[str, ...]) -> Mapping[str, tuple[str, ...]]:
    layout = _create_layout(scenario, later)
    found = {PROXY_ROLE: tuple(every_machine(None, layout))} if scenario.kuafu.proxies else {}
    configs = scenario.collect_configs()
    for subsystem in scenario.subsystems:
        if subsystem.name in configs:
            for role, placement in subsystem.roles.items():
                found[role] = tuple(placement(configs[subsystem.name], layout))
    return {role: names for role, names in found.items() if names}


def list_bare_machines(scenario: Scenario) -> tuple[str, ...]:
    """The machines that start without software, which a subsystem of the scenario installs."""
    layout, configs = _create_layout(scenario), scenario.collect_configs()
    configured_subsystems = [subsystem for subsystem in scenario.subsystems if subsystem.name in configs]
    return tuple(name for subsystem in configured_subsystems for name in subsystem.bare(configs[subsystem.name], layout))


def _create_layout(scenario: Scenario, later: tuple[str, ...] = ()) -> Layout:
    by_rack: dict[str, list[str]] = {rack: [] for rack in scenario.cluster.rack_names}
    diskless = []
    for name, kind in scenario.cluster.inventory.list_servers():
        by_rack[parse_rack(name)].append(name)
        if not kind.machine.disk_count:
            diskless.append(name)
    clients = list_clients(scenario.cluster)
    return Layout(scenario.cluster, tuple(by_rack.values()), clients, diskless, later)
