"""The cells of the campaign over roles: one fault of one process or machine, beside light workloads of all services.

The roles come from the declarations of the subsystems, and their machines from a run without faults.
"""

import json
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from functools import cache
from pathlib import Path

from ruamel.yaml import YAML

from feitian_sim.kernel import SECOND
from feitian_sim.scenario import Loaded, build, load_text
from feitian_sim.scenario.platform.wiring import Platform
from feitian_sim.scenario.roles import PROXY_ROLE, assign_roles
from feitian_sim.scenario.subsystems import SUBSYSTEMS
from tests.support.paths import REPOSITORY
from tests.tools.failovers.oracle import Node

SCENARIO = Path(__file__).with_name("platform.yaml")
#: A job and a query are running at this time.
FAULT_AT_S = 23
#: The kind of each fault, and its key for how long it lasts.
_FAULTS = {
    "pause": ("process-pause", "duration"),
    "kill": ("process-kill", "restart_after"),
    "crash": ("machine-crash", "duration"),
}
#: A role that runs on every server is hit beside these processes, which serve requests.
_NEIGHBOURS = ("fuxi.worker of ots", "fuxi.worker of jobs", "rds.primary")


@dataclass(frozen=True)
class Process:
    """One process of a role. ``name`` says which, such as ``pangu.master as leader``."""

    name: str
    role: str
    machine: str
    is_leader: bool = False


@dataclass(frozen=True)
class Cell:
    """A pause or a kill of one process, or the crash of one machine."""

    fault: str
    #: All names of that process, or the processes of interest on that machine.
    processes: tuple[Process, ...]

    @property
    def name(self) -> str:
        """The fault, and the first of its processes."""
        return f"{self.fault} {self.processes[0].name}"

    @property
    def tests_elision(self) -> bool:
        """Whether it hits a leader or a proxy."""
        return any(process.is_leader or process.role == PROXY_ROLE for process in self.processes)

    @property
    def hits_machine(self) -> bool:
        """Whether it stops all processes of a machine, or their messages."""
        return self.fault == "crash" or self.processes[0].role == PROXY_ROLE

    def create_fault(self, lasts_s: int | None) -> Node:
        """Return the entry of ``faults``; a permanent fault if ``lasts_s`` is None."""
        kind, lasting_key = _FAULTS[self.fault]
        process = self.processes[0]
        target = {"machine": process.machine}
        if self.fault != "crash":
            target["role"] = process.role
        fault: Node = {"kind": kind, "at": f"{FAULT_AT_S}s", "target": target}
        if lasts_s is not None:
            fault[lasting_key] = f"{lasts_s}s"
        return fault


@cache
def read_scenario() -> Node:
    """Return the scenario without faults. Do not change the result."""
    scenario: Node = YAML(typ="safe", pure=True).load(SCENARIO)
    return scenario


def load_scenario(scenario: Node) -> Loaded:
    """Validate a scenario whose files are relative to the repository."""
    return load_text(json.dumps(scenario), REPOSITORY)


def list_declared_roles() -> list[str]:
    """Return every role that a fault can name."""
    return [*(role for system in SUBSYSTEMS for role in (*system.roles, *system.guest_roles)), PROXY_ROLE]


def _find_processes(platform: Platform, role: str, machines: Sequence[str]) -> Iterator[Process]:
    """Yield the processes of a role that differ from its others: by leadership, or by the application that they run."""
    context = platform.context
    if role in context.leaders:
        leader = context.leaders[role]()
        assert leader is not None, f"{role} has no leader in a run without faults"
        followers = context.standbys[role]() if role in context.standbys else machines
        yield Process(f"{role} as leader", role, leader, is_leader=True)
        yield Process(f"{role} as follower", role, next(machine for machine in followers if machine != leader))
    elif ("role", role) in context.guest_finders:
        for guest in context.guest_finders["role", role](None)[:1]:
            is_leader = any(guest in find(None) for (key, _), find in context.guest_finders.items() if key == "leader")
            yield Process(role, role, guest.machine.name, is_leader=is_leader)
    elif role in context.applications:
        for application, hosts in context.applications[role]().items():
            # The name of a job starts with that of its load or service.
            name = f"{role} of {application.partition('.')[0]}"
            yield Process(name, role, hosts[0])
            if len(hosts) > 1:
                yield Process(f"{name}, the last", role, hosts[-1])
    elif 0 < len(machines) < len(platform.datacenter.machines):
        yield Process(role, role, machines[0])


def _list_processes(platform: Platform, placed: Mapping[str, Sequence[str]]) -> list[Process]:
    declared = list_declared_roles()
    distinct = [process for role in declared for process in _find_processes(platform, role, placed.get(role, ()))]
    processes = list(distinct)
    for role in declared:
        if len(placed.get(role, ())) < len(platform.datacenter.machines) or role in platform.context.leaders:
            continue
        # A role that only stands for its children, such as the masters of jobs, has no process on other machines.
        if any(daemon.role == role and daemon.on_next_child is not None for daemon in platform.daemons):
            continue
        for neighbour in distinct:
            if role == PROXY_ROLE or neighbour.name in _NEIGHBOURS:
                processes.append(Process(f"{role} beside {neighbour.name}", role, neighbour.machine))
    missing = [role for role in declared if all(process.role != role for process in processes)]
    assert not missing, f"no process of {', '.join(missing)} runs at {FAULT_AT_S} s: add it to {SCENARIO.name}"
    return processes


@cache
def list_cells() -> tuple[Cell, ...]:
    """Return all cells. Faults that hit the same process, or crash the same machine, share a cell."""
    loaded = load_scenario(read_scenario() | {"duration": f"{FAULT_AT_S + 1}s"})
    platform = build(loaded)
    processes: list[Process] = []
    platform.sim.call_at(
        FAULT_AT_S * SECOND, lambda: processes.extend(_list_processes(platform, assign_roles(loaded.scenario)))
    )
    platform.simulate()
    hit: dict[tuple[str, str, str], list[Process]] = {}
    for process in processes:
        for fault in _FAULTS:
            role = "" if fault == "crash" else process.role
            hit.setdefault((fault, role, process.machine), []).append(process)
    return tuple(Cell(fault, tuple(same)) for (fault, _, _), same in hit.items())


def find_cell(fault: str, process_name: str) -> Cell:
    """Return the cell in which ``fault`` hits the process of this name."""
    (cell,) = (
        cell
        for cell in list_cells()
        if cell.fault == fault and any(process.name == process_name for process in cell.processes)
    )
    return cell
