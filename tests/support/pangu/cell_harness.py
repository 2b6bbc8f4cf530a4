"""A small Pangu cell on simulated hardware, for tests: what is on it, what happened, and clients that run at once."""

from collections.abc import Callable, Generator, Iterable, Sequence
from typing import Any

from feitian_sim.hardware import ClusterConfig, DataCenter, Machine
from feitian_sim.kernel import MINUTE, SECOND, FactTables, Simulation
from feitian_sim.kuafu import Kuafu
from feitian_sim.pangu.client import PanguClient
from feitian_sim.pangu.config.cell import PanguConfig
from feitian_sim.pangu.subsystem import PANGU
from feitian_sim.pangu.wiring import PanguCell
from tests.support.fake_election import FakeElection
from tests.support.fake_guard import PlainGuard
from tests.support.plain_context import ContextWithoutNuwa

MIB = 1 << 20


class CellHarness:
    """Five racks of two machines, with a short timeout; every key can be set."""

    def __init__(
        self,
        *,
        seed: int = 1,
        racks: int = 5,
        per_rack: int = 2,
        disks: int = 2,
        disk: Any = "hdd-2tb",
        absent: Sequence[str] = (),
        sharing: dict[str, Any] | None = None,
        jitter: str = "2us",
        zones: int | None = None,
        **pangu: Any,
    ) -> None:
        self.sim = Simulation(seed=seed)
        self.tables = FactTables(self.sim.facts)
        self.machines = DataCenter(
            self.sim,
            ClusterConfig.model_validate(
                {
                    "racks": racks,
                    "zones": zones,
                    "machines_per_rack": per_rack,
                    "machine": {"disks": disks, "disk": disk},
                    "sharing": sharing or {},
                    "network": {"kind": "tree", "latency": {"jitter": jitter}},
                }
            ),
        )
        for name in absent:
            self.machines.machine(name).switch_off("a test")
        config = {"heartbeat": {"timeout": "30s"}, **pangu}
        self.guard = guard = PlainGuard()
        guard.keep = False
        self.kuafu = kuafu = Kuafu(self.sim, self.machines, guard)
        self.config = PanguConfig.model_validate(config)
        self.office = FakeElection(self.sim)
        context = ContextWithoutNuwa(self.machines, kuafu, guard, self.office)
        self.cell: PanguCell = context.build(PANGU, self.config)

    def client(self, machine: str = "r0/m1", name: str = "") -> PanguClient:
        """A client on a machine."""
        return self.cell.client(self.machines.machine(machine), name or f"client@{machine}")

    def do(self, *steps: Iterable[Any], within_s: float = 3600) -> list[Any]:
        """Run generators side by side until all have ended; their results, or raises what they raised."""
        processes = [self.sim.process(_generator(step)) for step in steps]
        self.sim.run_until(self.sim.now)
        end_ns = self.sim.now + int(within_s * SECOND)
        while not all(process.processed for process in processes) and self.sim.now < end_ns:
            self.sim.run_until(min(end_ns, self.sim.now + SECOND))
        assert all(process.processed for process in processes), "an operation has not ended"
        return [process.value for process in processes]

    def at(self, time_s: float, what: Callable[..., Any], *args: Any) -> None:
        """Do something at a time."""
        self.sim.call_at(int(time_s * SECOND), what, *args)

    def order(self, time_s: float, machines: str | Sequence[str], action: Any) -> None:
        """Have the operator add, drain or decommission machines at a time."""
        names = [machines] if isinstance(machines, str) else machines
        self.at(time_s, self.cell.operator.order, [self.machines.machine(name) for name in names], action)

    def run(self, until_s: float) -> None:
        """Let time pass."""
        self.sim.run_until(int(until_s * SECOND))

    def settle(self, minutes: float = 20) -> None:
        """Let so much time pass, for detection and repair."""
        self.sim.run_until(self.sim.now + int(minutes * MINUTE))

    def table(self, kind: str) -> list[dict[str, Any]]:
        """Facts of a kind, one mapping each."""
        columns = self.tables.view_columns(kind)
        names = list(columns)
        return [
            dict(zip(names, row, strict=True)) for row in zip(*(columns[name].tolist() for name in names), strict=True)
        ]

    def holders(self, chunk: int) -> list[int]:
        """Servers that really have a sound replica of the version that the master knows."""
        version = int(self.core.context.state.chunks.versions[chunk])
        found = []
        for server, replicas in self.cell.local_replicas.items():
            replica = replicas.store.get(chunk)
            if replica is not None and replica.sound and replica.version >= version:
                found.append(server)
        return found

    def chunks(self, path: str) -> list[int]:
        """Chunks of a file."""
        return list(self.core.context.state.namespace.list_chunks(path))

    @property
    def core(self) -> Any:
        """The running master's core."""
        assert self.cell.masters.core is not None
        return self.cell.masters.core

    def machine(self, server: int) -> Machine:
        """The machine of a server."""
        return self.machines.machines[server]


def _generator(steps: Iterable[Any]) -> Generator[Any, Any, Any]:
    return (yield from steps)
