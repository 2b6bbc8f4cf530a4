"""The time that a new JobMaster loses on unreachable Nuwa servers before it has a session."""

from collections import Counter

from feitian_sim.authority.config import ZhongkuiConfig
from feitian_sim.authority.subsystem import ZHONGKUI
from feitian_sim.fuxi.config import FuxiConfig
from feitian_sim.hardware import Machine
from feitian_sim.nuwa.config import NuwaConfig
from feitian_sim.nuwa.server_order import ServerOrder
from feitian_sim.nuwa.wiring import NuwaCell
from feitian_sim.runtime.cell_context import CellContext
from feitian_sim.runtime.coordination import NUWA, ROLE


class NuwaSessions:
    """Tries Nuwa's servers in the order of :meth:`NuwaCell.client`. If Nuwa is not simulated, it has its defaults."""

    def __init__(self, context: CellContext, fuxi: FuxiConfig) -> None:
        nuwa = context.find(NuwaCell)
        config = NuwaConfig() if nuwa is None else nuwa.config
        self._sim = context.sim
        self._network = context.datacenter.network
        self._servers = [context.datacenter.machine(name) for name in NUWA.roles[ROLE](config, context.layout)]
        self._attempt_ns = config.request_deadline + config.retry
        # By machine: the clients that it has created, which take the servers in turn. The first is its agent.
        self._clients = Counter(machine.name for machine in context.datacenter.machines)
        explicit = fuxi.model_copy(update={"model": "explicit"})
        for subsystem, section in ((ZHONGKUI, ZhongkuiConfig()), (context.subsystems["fuxi"], explicit)):
            for role in subsystem.elected:
                self._clients.update(subsystem.roles[role](section, context.layout))
        if "pangu" in context.subsystems:
            self._clients.update(machine.name for machine in context.machines("pangu.master"))

    def open(self, machine: Machine) -> int:
        """Count a new client on ``machine``, and return the nanoseconds until it tries a server that it can reach now.

        It tries each server at most once: the loss of Nuwa's quorum is left out.
        """
        servers = self._servers
        near = [server for server in servers if server.zone == machine.zone] or servers
        turn = machine.index + self._clients[machine.name]
        self._clients[machine.name] += 1
        order = ServerOrder(self._sim, f"{machine.name}/{turn}", first=servers.index(near[turn % len(near)]))
        delay_ns = 0
        for number in sorted(range(len(servers)), key=order.rank):
            server = servers[number]
            if server.up and self._network.connected(machine, server):
                break
            delay_ns += self._attempt_ns
        return delay_ns
