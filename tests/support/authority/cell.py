"""A small cell with a security service."""

from typing import Any

from feitian_sim.authority.facts import Denied, KeyUpdatesReceived
from feitian_sim.authority.messages import Done
from feitian_sim.kernel import SECOND
from feitian_sim.kuafu import Need, ServiceCaller
from feitian_sim.nuwa.wiring import NuwaCell
from feitian_sim.scenario import build, load_text
from feitian_sim.scenario.platform.wiring import Platform

CELL = """\
name: authority
duration: 30d
cluster: {racks: 5, machines_per_rack: 3, machine: {cores: 1, disks: 1}}
nuwa: {}
"""
AUTHORITY = "nuwa://cell/zhongkui"


class Cell:
    """A cell with an operator and a server that everybody may call."""

    def __init__(self, extra: str = "") -> None:
        self.platform: Platform = build(load_text(CELL + extra))
        self.sim = self.platform.sim
        self.denied: list[Denied] = []
        self.received: list[KeyUpdatesReceived] = []
        self.sim.facts.subscribe(Denied, lambda _, item: self.denied.append(item))
        self.sim.facts.subscribe(KeyUpdatesReceived, lambda _, item: self.received.append(item))
        self.operator = self.caller("r0/m0", self.platform.identities.issue_for_operator(), 40_000)
        machine = self.platform.datacenter.machine("r3/m2")
        credential = self.platform.identities.issue_for_module("test.echo", machine.name)
        self.echo = self.platform.kuafu.open_endpoint(self.sim.owner("echo"), machine, 41_000, credential)
        self.echo.serve(Done, lambda call: call.reply(call.message), Need("read", "pangu://cell/echo"))

    def caller(self, machine_name: str, credential: Any, port: int) -> ServiceCaller:
        machine = self.platform.datacenter.machine(machine_name)
        endpoint = self.platform.kuafu.open_endpoint(self.sim.owner(f"caller {port}"), machine, port, credential)
        return ServiceCaller(
            endpoint,
            self.platform.cell(NuwaCell).agent(machine).resolver,
            self.sim.stream("test", machine_name, str(port)),
        )

    def user(self, name: str, port: int) -> ServiceCaller:
        return self.caller("r4/m2", self.platform.identities.issue_for_user(name), port)

    def query(self, caller: ServiceCaller, target: str, message: object) -> Any:
        """The reply or the error, some seconds later."""
        ends: list[Any] = []
        caller.call(target, message, 30 * SECOND, ends.append, ends.append)
        self.sim.run_until(self.sim.now + 40 * SECOND)
        assert len(ends) == 1
        return ends[0]

    def echoes(self, caller: ServiceCaller) -> bool:
        end = self.query(caller, "tcp://r3/m2:41000", Done(1))
        assert isinstance(end, Done) or end.kind == "denied"
        return isinstance(end, Done)
