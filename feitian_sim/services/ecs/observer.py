"""Direct observation of the ECS master and hosts by the simulator, for heartbeat elision and metrics."""

from collections.abc import Collection, Iterable, Iterator, Mapping

import numpy as np

from feitian_sim.fuxi.resources import MILLICORES
from feitian_sim.hardware import DataCenter, Machine
from feitian_sim.kernel import SECOND, Simulation
from feitian_sim.kernel.names import join_names
from feitian_sim.kuafu import Kuafu
from feitian_sim.runtime.active_leader import ActiveLeader
from feitian_sim.runtime.health import Condition
from feitian_sim.runtime.reachability import HALF, Reachability
from feitian_sim.runtime.status_facts import WorkersStatus
from feitian_sim.services.ecs.config import HostsConfig
from feitian_sim.services.ecs.facts import CpuTime, HostReachability, HostsSampled, HostStatus, WorkUnfinished
from feitian_sim.services.ecs.host.server import EcsHost
from feitian_sim.services.ecs.master.server import Term
from feitian_sim.services.ecs.placement.hosts import CPU, MEMORY
from feitian_sim.services.ecs.ports import HOST_ROLE, MASTER_ROLE


class ActiveMaster(ActiveLeader[Term]):
    """The simulator's direct view of whichever ECS master is currently the leader."""

    def elide(self, server: str, elided: bool) -> None:
        """Set whether a host's heartbeats are elided (assumed to arrive) or simulated explicitly."""
        term = self.term
        if term is not None:
            term.controller.registry.elide(server, elided)
            if not elided:
                # It may be silent for good.
                term.controller.check()

    def record_contact(self, server: str, at_ns: int) -> None:
        """Record that a host's last elided (assumed, not simulated) heartbeat arrived at ``at_ns``."""
        term = self.term
        if term is not None:
            term.controller.registry.record_contact(server, at_ns)

    def emit_hosts(self, sim: Simulation, hosts: Iterable[EcsHost], config: HostsConfig) -> None:
        """Emit, for checkers, which hosts are registered at the master with their current resources."""
        known = self.term.controller.registry.hosts if self.term is not None else {}
        registered, closed = [], []
        for host in hosts:
            name = host.machine.name
            held = known[name].held if name in known and known[name].is_alive else (0, 0)
            if held[0] and (held == host.held or not host.daemon.alive):
                registered.append(name)
            elif not held[0] and not host.held[0]:
                closed.append(name)
        every_ns, timeout_ns = config.heartbeat, config.timeout
        sim.emit(WorkersStatus(HOST_ROLE, MASTER_ROLE, join_names(registered), every_ns, timeout_ns, join_names(closed)))

    def inspect_health(self, drained: Collection[str]) -> Iterator[Condition]:
        """Placement considers each registered host that no operator has ``drained``."""
        if self.term is None:
            return
        registry = self.term.controller.registry
        for name, host in registry.hosts.items():
            if host.is_alive and name not in drained:
                is_open = registry.table.is_open(registry.table.index(name))
                yield Condition(
                    f"{HOST_ROLE} on {name}", "takes no new instances", is_open, (name,), code="server-excluded"
                )

    def emit_unfinished(self, sim: Simulation, hosts: Iterable[EcsHost]) -> None:
        """Emit, for checkers, the master's work in progress, and where the hosts differ from its records."""
        if self.term is None:
            return
        controller, found = self.term.controller, list(self.term.requests.list_unfinished())
        there = {(host.machine.name, guest.id, guest.boot) for host in hosts for guest in host.guests.values()}
        placed = {(each.host, each.id, each.boot) for each in controller.instances.values() if each.host}
        for host, name, boot in sorted(there ^ placed):
            found.append((f"{host} and the master disagree whether boot {boot} of {name} runs there", host))
        for text, machines in found:
            sim.emit(WorkUnfinished("ecs", text, f"{controller.machine} {machines}"))

    def emit_places(self, sim: Simulation) -> None:
        """Emit the VMs that the master has allocated on each host, for the invariant checkers."""
        if self.term is None or not sim.facts.wants(HostStatus):
            return
        controller = self.term.controller
        for host, placed in controller.registry.group_instances_by_host().items():
            needed = [name for name in placed if controller.needs_place(name, host)]
            sim.emit(HostStatus(host, " ".join(placed), " ".join(needed)))

    def sample(self, sim: Simulation) -> None:
        """Emit the utilisation of the hosts."""
        term = self.term
        if term is None or not sim.facts.wants(HostsSampled):
            return
        table = term.controller.registry.table
        there = table.open_hosts
        if not there.any():
            return
        free, capacity = table.free[:, there], table.capacity[:, there]
        sold = capacity - free
        # An overcommitted host has nothing to strand.
        unused = np.maximum(free, 0)
        stranded = np.zeros(len(free), dtype=np.int64)
        usual = table.expected.select_most_frequent()
        for need, count in zip(usual.needs, usual.rows[3].tolist(), strict=True):
            stranded += count * unused[:, ~table.can_fit(need)[there]].sum(axis=1)
        stranded //= usual.requests
        racks = term.controller.registry.rack_sizes
        sim.emit(
            HostsSampled(
                hosts=int(there.sum()),
                used_hosts=int((sold[CPU] > 0).sum()),
                instances=racks.total(),
                cores=int(capacity[CPU].sum()) // MILLICORES,
                sold_cores=int(sold[CPU].sum()) // MILLICORES,
                memory_bytes=int(capacity[MEMORY].sum()),
                sold_memory_bytes=int(sold[MEMORY].sum()),
                stranded_cores=int(stranded[CPU]) // MILLICORES,
                stranded_memory_bytes=int(stranded[MEMORY]),
                largest_rack=max(racks.values(), default=0),
                waiting=term.controller.waiting,
            )
        )


class HostObserver:
    """Emits the reachability, CPU steal time and disk stalls of ``hosts``, independently of the master.

    Entries may be added to ``hosts`` later.
    """

    def __init__(self, datacenter: DataCenter, kuafu: Kuafu, hosts: Mapping[str, EcsHost]) -> None:
        self._sim = datacenter.sim
        self._hosts = hosts
        self._reachability = Reachability(datacenter, kuafu)
        self._unreachable: set[str] = set()
        datacenter.on_change(self.check_reachability)
        self._sim.probes.append(self._emit_cpu_time)
        self._sim.final_probes.append(self._emit_open_stalls)

    def check_reachability(self, machine: Machine | None) -> None:
        """Emit any change in the reachability of the host on ``machine``, or of all hosts if it is None."""
        if not self._sim.facts.wants(HostReachability):
            return
        for name in self._hosts if machine is None or self._reachability.affects_others(machine) else (machine.name,):
            is_unreachable = name in self._hosts and self._is_unreachable(self._hosts[name])
            if is_unreachable != (name in self._unreachable):
                self._unreachable ^= {name}
                self._sim.emit(HostReachability(name, is_unreachable))

    def _is_unreachable(self, host: EcsHost) -> bool:
        """Return whether a live host is paused, has no proxy, or reaches less than half of the cluster."""
        if not host.daemon.alive or host.daemon.paused:
            return host.daemon.alive
        return self._reachability.measure_ratio(host.machine) < HALF

    def _emit_cpu_time(self) -> None:
        wanted, stolen = map(sum, zip((0, 0), *[host.cpu_time for host in self._hosts.values()], strict=True))
        self._sim.trace(CpuTime, wanted / (MILLICORES * SECOND), stolen / (MILLICORES * SECOND))

    def _emit_open_stalls(self) -> None:
        for host in self._hosts.values():
            for guest in host.guests.values():
                guest.disk_stalls.end_all(has_ended=False)
