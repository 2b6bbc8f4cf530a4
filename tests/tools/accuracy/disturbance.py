"""The oracle "a fault disturbs what it names, or the run warns".

It adds drawn faults to a scenario, and inspects the platform around each injection. What a role stands for is taken
from the systems themselves (Fuxi's process tables, ECS's guests, the servers of a database), not from the faults' code.

- The part that is hit meets the conditions of the target at that moment.
- Its state changes. Each process that the target names is killed, paused or slowed, as the kind says.
- A fault that hit nothing is named in a warning.
"""

import json
from collections.abc import Callable, Iterator
from fnmatch import fnmatchcase
from typing import Any

import numpy as np

from feitian_sim.faults.facts import FaultStarted
from feitian_sim.faults.fault import Target
from feitian_sim.fuxi.process_table import LocalMaster, WorkerProcess
from feitian_sim.fuxi.wiring import FuxiCell
from feitian_sim.hardware import Daemon, DataCenter, Disk, Machine
from feitian_sim.kernel import MICROSECOND, MILLISECOND, SECOND, Owner, Simulation
from feitian_sim.kuafu import Kuafu
from feitian_sim.scenario import Loaded, build
from feitian_sim.services.ecs.wiring import EcsCell
from feitian_sim.services.rds.member import Member
from feitian_sim.services.rds.messages import Follow
from feitian_sim.services.rds.ports import PRIMARY_ROLE, REPLICA_ROLE, STANDBY_ROLE
from feitian_sim.services.rds.wiring import RdsCell
from tests.tools.accuracy.drawn_faults import LAST_S, draw_faults
from tests.tools.accuracy.trial import Finding, Trial

_FUXI_PROCESSES = {"fuxi.worker": WorkerProcess, "fuxi.jobmaster": LocalMaster}
_KILLS = ("process-kill", "process-restart-storm", "operator-rolling-restart")
_PROBE_NS = 10 * MICROSECOND
_OUTSIDE = (Simulation, DataCenter, Machine, Daemon, Kuafu)
#: Faults that act on a later event, each with the attribute of ``Disk.trouble`` that is set until then.
_ARMED = {"disk-wiped": "wipes", "disk-fsync-fail": "failing_syncs"}


def check_disturbance(trial: Trial) -> Iterator[Finding]:
    """Apply the oracle to an explicit scenario. One that is too short for drawn faults has only its own."""
    if trial.scenario.is_batched:
        return
    faults = list(trial.data.get("faults", ()))
    if trial.scenario.duration >= LAST_S * SECOND:
        faults += draw_faults(trial)
    if faults:
        yield from inspect_faults(trial.load((f"faults={json.dumps(faults)}",)))


def inspect_faults(loaded: Loaded) -> Iterator[Finding]:
    """Run a scenario until its last fault is due, and yield what its faults failed to disturb."""
    inspector = _Inspector(loaded)
    sim = inspector.platform.sim
    last_ns = max(fault.at or fault.until or LAST_S * SECOND for fault in inspector.faults.values())
    sim.call_at(last_ns + 2 * SECOND, sim.end, "all faults were due")
    warnings = inspector.platform.run().warnings
    yield from inspector.findings
    for name, fault in inspector.faults.items():
        if name not in inspector.effective and not any(f"fault {name} " in warning for warning in warnings):
            yield f"{fault.kind} hits nothing, without a warning", fault.model_dump_json(exclude_defaults=True)


class _Inspector:
    """Checks each injection of one run."""

    def __init__(self, loaded: Loaded) -> None:
        self.platform = build(loaded)
        self._sim = self.platform.sim
        faults: Any = loaded.scenario.faults
        self.faults: dict[str, Any] = {fault.name or f"f{at}-{fault.kind}": fault for at, fault in enumerate(faults)}
        #: The faults that have hit something.
        self.effective: set[str] = set()
        self.findings: list[Finding] = []
        self._damage_count = 0
        self._sim.facts.subscribe(FaultStarted, self._on_started)
        self._sim.facts.subscribe("hardware.disk_damaged", self._on_damage)

    def _on_damage(self, now_ns: int, fact: object) -> None:
        self._damage_count += 1

    def _on_started(self, now_ns: int, fact: FaultStarted) -> None:
        """Inspect the platform just before an injection."""
        fault = self.faults[fact.fault]
        if fault.kind == "network-message":
            self.effective.add(fact.fault)
            return
        # Of a sequence, only the first part is hit at once.
        role, _, part = fact.target.split(",")[0].rpartition("@")
        datacenter = self.platform.datacenter
        machines = (*datacenter.machines, *datacenter.client_machines)
        machine = next((machine for machine in machines if f"{part}/".startswith(f"{machine.name}/")), None)
        for key in self._find_unmet_conditions(fault.target or Target(), part, machine):
            self._report(fact, f"a fault ignores target.{key}")
        if fault.unit == "role":
            assert machine is not None
            self._check_processes(fact, fault, role, machine)
            return
        if fault.kind in _ARMED and machine is not None and machine.up:
            self._sim.call_later(1, self._await_disk, fact, datacenter.disk(part), 0)
            return
        before = self._read_hardware(fault.unit, part, machine)

        def compare() -> None:
            # A machine that is down already stays down for longer.
            if (machine is not None and not machine.up) or self._read_hardware(fault.unit, part, machine) != before:
                self.effective.add(fact.fault)

        self._sim.call_later(1, compare)

    def _report(self, fact: FaultStarted, cause: str) -> None:
        written = self.faults[fact.fault].model_dump_json(exclude_defaults=True)
        self.findings.append((cause, f"{fact.target} at {self._sim.now / SECOND:g} s: {written}"))

    def _expect(self, fact: FaultStarted, cause: str, holds: Callable[[], bool], after_ns: int = 1) -> None:
        self._sim.call_later(after_ns, lambda: None if holds() else self._report(fact, cause))

    def _find_unmet_conditions(self, target: Target, part: str, machine: Machine | None) -> Iterator[str]:
        names = {"rack": part.partition("/")[0], "disk": part, "switch": part, "link": part}
        if machine is not None:
            names["machine"] = machine.name
            leader = self.platform.context.leaders.get(target.leader or target.follower or "", lambda: None)()
            if target.leader and machine.name != leader:
                yield "leader"
            if target.follower and machine.name == leader:
                yield "follower"
            if target.role in _FUXI_PROCESSES and (target.busy or target.application):
                if not self._find_fuxi_processes(target.role, machine, target.application):
                    yield "application" if target.application else "busy"
            elif target.role in (PRIMARY_ROLE, STANDBY_ROLE, REPLICA_ROLE):
                if target.role not in map(self._find_role, self._list_members(machine)):
                    yield "role"
            elif target.role and not any(daemon.role == target.role for daemon in machine.daemons):
                yield "role"
        for key, name in names.items():
            if not any(fnmatchcase(name, pattern) for pattern in getattr(target, key) or ("*",)):
                yield key

    # Hardware

    def _await_disk(self, fact: FaultStarted, disk: Disk, pending: int) -> None:
        """Poll a disk until it has fewer pending faults of this kind than at the last poll."""
        left = getattr(disk.trouble, _ARMED[fact.fault_kind])
        if left < pending:
            self.effective.add(fact.fault)
        else:
            self._sim.call_later(MILLISECOND, self._await_disk, fact, disk, left)

    def _read_hardware(self, unit: str, part: str, machine: Machine | None) -> object:
        """Return the state that a fault on this part must change."""
        datacenter = self.platform.datacenter
        if unit == "disk":
            return _snapshot(datacenter.disk(part), depth=3), self._damage_count
        if unit == "rack":
            return [_snapshot(member, depth=1) for member in datacenter.rack(part).machines]
        kuafu = self.platform.kuafu
        calls = [_snapshot(proxy, depth=4) for proxy in kuafu.proxies], len(kuafu.interceptors), len(self._sim.delays)
        return _snapshot(machine if unit == "machine" else datacenter.network, depth=4), calls

    # Processes

    def _find_fuxi_processes(self, role: str, machine: Machine, application: str | None = None) -> list[Owner]:
        host = next(host for host in self.platform.context.cell(FuxiCell).machines if host.machine is machine)
        return [
            process.owner
            for process in host.table.list_processes()
            if isinstance(process, _FUXI_PROCESSES[role]) and application in (None, process.app.name)
            if process.owner is not None and process.owner.alive
        ]

    def _find_named(self, target: Target, role: str, machine: Machine) -> list[Owner]:
        """Return the running processes that a user means by this target, and their parts."""
        if role in _FUXI_PROCESSES:
            owners = self._find_fuxi_processes(role, machine, target.application)
        elif role.startswith("rds.") and target.role != "rds.agent":
            endpoints = self.platform.kuafu._endpoints.values()
            owners = [
                endpoint.owner for endpoint in endpoints if endpoint.machine is machine and Follow in endpoint._handlers
            ]
        else:
            owners = [daemon.owner for daemon in machine.daemons if daemon.role == role and daemon.alive]
        return [part for owner in owners if owner.alive for part in (owner, *owner._parts)]

    def _check_processes(self, fact: FaultStarted, fault: Any, role: str, machine: Machine) -> None:
        owners = self._find_named(fault.target, role, machine)
        cause = f"{fault.kind} spares what {fault.target.named_role or role} names"
        if fault.kind == "process-crash-at":
            for owner in owners:
                owner.on_death(lambda: self.effective.add(fact.fault))
            return
        if not owners:
            self._await_process(fact, role, machine)
            return
        self.effective.add(fact.fault)
        if fault.kind in _KILLS:
            self._expect(fact, cause, lambda: not any(owner.alive for owner in owners))
        elif fault.kind == "process-pause":
            self._expect(fact, cause, lambda: all(owner.paused or not owner.alive for owner in owners))
        elif fault.kind == "process-slow":
            self._sim.call_later(1, self._probe_speed, fact, cause, machine, owners)
        elif fault.kind == "process-reply-loss":
            losing = self.platform.kuafu.losing_replies
            self._expect(fact, cause, lambda: all(any(daemon.hosts(owner) for daemon in losing) for owner in owners))
        else:
            before = self._read_usage(machine)
            self._expect(fact, cause, lambda: self._read_usage(machine) != before)

    def _await_process(self, fact: FaultStarted, role: str, machine: Machine) -> None:
        """Count a fault as effective if it applies to a process that starts later."""
        if role not in _FUXI_PROCESSES:
            self.effective.add(fact.fault)
            return
        self._sim.facts.subscribe(
            "fuxi.process_started",
            lambda _, started: self.effective.add(fact.fault) if started.machine == machine.name else None,
        )

    def _read_usage(self, machine: Machine) -> object:
        demands = [guest.cores.wanted for guest in self._list_guests(machine)]
        databases = [_snapshot(member.instance.process, depth=1) for member in self._list_members(machine)]
        return _snapshot(machine.cpu, depth=3), _snapshot(machine.memory, depth=2), demands, databases

    def _list_members(self, machine: Machine) -> list[Member]:
        rds = self.platform.context.find(RdsCell)
        members = rds.program._members.values() if rds is not None else ()
        return [member for member in members if member.instance.machine is machine]

    @staticmethod
    def _find_role(member: Member) -> str:
        if member.is_replica:
            return REPLICA_ROLE
        return STANDBY_ROLE if member._primary is None else PRIMARY_ROLE

    def _list_guests(self, machine: Machine) -> list[Any]:
        ecs = self.platform.context.find(EcsCell)
        host = None if ecs is None else ecs.hosts.get(machine.name)
        return [] if host is None else list(host.guests.values())

    def _probe_speed(self, fact: FaultStarted, cause: str, machine: Machine, owners: list[Owner]) -> None:
        """Let each process compute, on its vCPUs if it is in a VM. None may end before the slowdown allows."""
        finished: list[Owner] = []
        guests = {part: guest for guest in self._list_guests(machine) for part in (guest.owner, *guest.owner._parts)}
        guests |= {member.instance.owner: member.instance for member in self._list_members(machine)}
        for owner in owners:
            if owner in guests:
                guests[owner].compute(_PROBE_NS, finished.append, owner)
            else:
                machine.cpu.submit(_PROBE_NS, owner, finished.append, owner)
        slowed_ns = _PROBE_NS * machine.cpu.compute_slowdown(None) * self.faults[fact.fault].factor
        self._expect(fact, cause, lambda: not finished, after_ns=int(0.9 * slowed_ns))


def _snapshot(value: Any, depth: int) -> object:
    """Copy the state of an object down to ``depth``, without following references to the rest of the platform."""
    if value is None or isinstance(value, int | float | str):
        return repr(value)
    if isinstance(value, np.ndarray):
        return value.tobytes()
    if not depth:
        return len(value) if isinstance(value, list | tuple | dict | set) else id(value)
    if isinstance(value, dict):
        members = list(value.values())
    elif isinstance(value, list | tuple | set):
        members = list(value)
    else:
        slots = [name for base in type(value).__mro__ for name in getattr(base, "__slots__", ())]
        members = [getattr(value, name, None) for name in (*slots, *getattr(value, "__dict__", ()))]
    return [_snapshot(member, 0 if isinstance(member, _OUTSIDE) else depth - 1) for member in members]
