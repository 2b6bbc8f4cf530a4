"""The active master of ECS as the simulation itself sees it: for heartbeats without an event, and for samples."""

from __future__ import annotations

from collections.abc import Iterable

import numpy as np

from feitian_sim.fuxi.resources import MILLICORES
from feitian_sim.kernel import Simulation
from feitian_sim.runtime.active_leader import ActiveLeader
from feitian_sim.runtime.status_facts import WorkersStatus
from feitian_sim.services.ecs.config import HostsConfig
from feitian_sim.services.ecs.facts import HostsSampled, HostTold
from feitian_sim.services.ecs.host.server import EcsHost
from feitian_sim.services.ecs.master.server import Term
from feitian_sim.services.ecs.placement.hosts import CPU, MEMORY
from feitian_sim.services.ecs.ports import HOST_ROLE, MASTER_ROLE


class ActiveMaster(ActiveLeader[Term]):
    """The active master of one cell."""

    def elide(self, server: str, elided: bool) -> None:
        """From now on the heartbeats of a host are elided, or are simulated again."""
        term = self.term
        if term is not None:
            term.controller.roster.elide(server, elided)
            if not elided:
                # It may be silent for good.
                term.controller.look()

    def heard(self, server: str, at_ns: int) -> None:
        """The last elided heartbeat of a host arrived at ``at_ns``."""
        term = self.term
        if term is not None:
            term.controller.roster.heard(server, at_ns)

    def tell_hosts(self, sim: Simulation, hosts: Iterable[EcsHost], config: HostsConfig) -> None:
        """Publish for checkers which hosts the master knows: those that run, with the resources that they hold now."""
        known = self.term.controller.roster.hosts if self.term is not None else {}
        registered, closed = [], []
        for host in hosts:
            name = host.machine.name
            held = known[name].held if name in known and known[name].is_alive else (0, 0)
            if held[0] and (held == host.held or not host.daemon.alive):
                registered.append(name)
            elif not held[0] and not host.held[0]:
                closed.append(name)
        every_ns, timeout_ns = config.heartbeat, config.timeout
        sim.emit(WorkersStatus(HOST_ROLE, MASTER_ROLE, " ".join(registered), every_ns, timeout_ns, " ".join(closed)))

    def tell_places(self, sim: Simulation) -> None:
        """Publish for checkers which places the master has given away."""
        if self.term is None or not sim.facts.wants(HostTold):
            return
        controller = self.term.controller
        for host, placed in controller.roster.places().items():
            needed = [name for name in placed if controller.needs_place(name, host)]
            sim.emit(HostTold(host, " ".join(placed), " ".join(needed)))

    def sample(self, sim: Simulation, hosts: Iterable[EcsHost]) -> None:
        """Publish how full the hosts are."""
        term = self.term
        if term is None:
            return
        table = term.controller.roster.table
        there = np.array([table.is_open(row) for row in range(len(table))], dtype=np.bool_)
        if not there.any():
            return
        free, capacity = table.free[:, there], table.capacity[:, there]
        sold = capacity - free
        stranded = np.zeros(len(free), dtype=np.int64)
        usual = table.expected.most_frequent()
        for need, count in zip(usual.needs, usual.rows[3].tolist(), strict=True):
            stranded += count * free[:, ~table.can_bear(need)[there]].sum(axis=1)
        stranded //= usual.requests
        instances = np.array([len(host.instances) for host in term.controller.roster.hosts.values()])
        for target in term.controller.targets:
            # One that moves has a second place.
            instances[table.index(target)] -= 1
        racks = np.bincount(table.rack, weights=instances, minlength=1)
        wanted, stolen = map(sum, zip((0, 0), *[host.demand for host in hosts], strict=True))
        sim.emit(
            HostsSampled(
                int(there.sum()),
                int((sold[CPU] > 0).sum()),
                int(instances.sum()),
                int(capacity[CPU].sum()) // MILLICORES,
                int(sold[CPU].sum()) // MILLICORES,
                int(capacity[MEMORY].sum()),
                int(sold[MEMORY].sum()),
                int(stranded[CPU]) // MILLICORES,
                int(stranded[MEMORY]),
                int(racks.max()),
                term.controller.waiting,
                int(wanted),
                int(stolen),
            )
        )
