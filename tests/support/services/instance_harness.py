"""ECS on the platform of ``scenarios/check/instances.yaml``, without its loads and faults, with all invariants on."""

from collections.abc import Generator, Iterable
from typing import Any

from feitian_sim.faults.facts import FaultEnded, FaultStarted
from feitian_sim.kernel import SECOND, Fact
from feitian_sim.scenario import load
from feitian_sim.scenario.platform.wiring import Platform
from feitian_sim.services.ecs.client import InstanceClient
from feitian_sim.services.ecs.master.controller import Controller
from feitian_sim.services.ecs.wiring import EcsCell
from tests.support.paths import REPOSITORY

_SCENARIO = REPOSITORY / "scenarios" / "check" / "instances.yaml"


class InstanceHarness:
    """A cell whose hosts and images are there, and a client. ``settings``: keys of the scenario, as ``key=value``."""

    def __init__(self, *settings: str) -> None:
        self.platform = Platform(load(_SCENARIO, ["load=[]", "faults=[]", "check.ties=false", *settings]), 0)
        self.sim = self.platform.sim
        self.cell: EcsCell = self.platform.context.cell(EcsCell)
        self.client: InstanceClient = self.cell.client(self.platform.datacenter.client_machines[0], "tenant")
        ready: list[int] = []
        self.cell.when_ready(lambda: ready.append(self.sim.now))
        while not ready:
            self.wait(1)

    def wait(self, time_s: float) -> None:
        """Let time pass."""
        self.sim.run_until(self.sim.now + int(time_s * SECOND))

    def do(self, *steps: Iterable[Any], within_s: float = 20) -> list[Any]:
        """Run generators side by side until all have ended; their results."""
        processes = [self.sim.process(_generator(step)) for step in steps]
        end_ns = self.sim.now + int(within_s * SECOND)
        while not all(process.processed for process in processes):
            assert self.sim.now < end_ns, "an operation has not ended"
            self.wait(0.05)
        return [process.value for process in processes]

    def run(self, program: str = "history", **options: Any) -> str:
        """Make a small instance; returns its id when it runs."""
        name: str = self.do(self.client.run("small", image="tiny", program=program, **options))[0]
        return name

    @property
    def controller(self) -> Controller:
        """The controller of the master that leads."""
        return next(master.term.controller for master in self.cell.masters if master.term is not None)

    @property
    def master(self) -> str:
        """The machine of the master that leads."""
        return next(master.machine.name for master in self.cell.masters if master.term is not None)

    def host_of(self, instance: str) -> str:
        """The machine on which an instance really runs; empty if on none."""
        return next((name for name, host in self.cell.hosts.items() if instance in host.guests), "")

    def pause(self, host: str) -> None:
        """Pause the process of a host."""
        daemon = self.cell.hosts[host].daemon
        self.sim.emit(FaultStarted("test", "process-pause", daemon.name))
        daemon.pause()

    def resume(self, host: str) -> None:
        """Let the process of a host continue."""
        daemon = self.cell.hosts[host].daemon
        self.sim.emit(FaultEnded("test", "process-pause", daemon.name))
        daemon.resume()

    def record_contact(self, kind: str) -> list[Fact]:
        """The facts of a kind from now on."""
        found: list[Fact] = []
        self.sim.facts.subscribe(kind, lambda _, fact: found.append(fact))
        return found


def _generator(steps: Iterable[Any]) -> Generator[Any, Any, Any]:
    return (yield from steps)
