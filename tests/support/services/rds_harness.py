"""Databases on stand-ins for instances: real Nuwa, real messages, and disks in memory that outlive their instances."""

from collections.abc import Callable
from typing import Any

from feitian_sim.hardware import ClusterConfig, DataCenter, Machine
from feitian_sim.kernel import SECOND, FactTables, Owner, Simulation
from feitian_sim.kuafu import Endpoint, Kuafu
from feitian_sim.nuwa.client import NuwaClient
from feitian_sim.nuwa.config import NuwaConfig
from feitian_sim.nuwa.wiring import NuwaCell
from feitian_sim.runtime.cell_context import CellContext
from feitian_sim.runtime.coordination import NUWA
from feitian_sim.services.rds.client import DatabaseClient
from feitian_sim.services.rds.config import DatabaseConfig, RdsConfig
from feitian_sim.services.rds.errors import RdsError
from feitian_sim.services.rds.instances import build_member_instances
from feitian_sim.services.rds.member import Member
from feitian_sim.services.rds.server import DatabaseProgram
from feitian_sim.services.rds.warm_pages import WarmPages
from feitian_sim.services.rds.wiring import RdsCell
from tests.support.fake_disk import FakeBlockFile
from tests.support.fake_guard import PlainGuard


class PanguDisks:
    """Disks as random access files of a Pangu cell, opened again at each boot: whoever had them before is fenced."""

    def __init__(self, harness: Any) -> None:
        self._harness = harness

    def make(self, name: str, device: str, size_bytes: int) -> None:
        """Create a disk, and leave it closed."""
        client = self._harness.client("r4/m1", f"make-{name}-{device}")
        (file,) = self._harness.do(client.create_blocks(f"/{name}.{device}", size_bytes))
        self._harness.do(file.close())

    def open(self, instance: FakeInstance, device: str) -> Any:
        """Open a disk for one boot of its instance."""
        client = self._harness.cell.client_of(instance.owner, instance.machine, instance.owner.name)
        (file,) = self._harness.do(client.open_blocks(f"/{instance.id}.{device}"))
        return file


class FakeInstance:
    """One boot of an instance on a machine."""

    def __init__(self, harness: RdsHarness, id: str, boot: int, machine: Machine, settings: Any) -> None:
        self.sim = harness.sim
        self.id = id
        self.boot = boot
        self.machine = machine
        self.settings = settings
        self.owner = harness.sim.owner(f"{id}#{boot}")
        self.busy_ns = 0
        self._harness = harness

    def get_disk(self, device: str) -> Any:
        return self._harness.disks[self.id, device]

    def compute(self, duration_ns: int, then: Callable[..., object], *args: Any) -> None:
        self.machine.cpu.submit(duration_ns, self.owner, then, *args)

    def rescale_work(self, then: Callable[..., object], ratio: float) -> None:
        """Computations are short here, and keep their time."""

    def write_memory(self, size_bytes: int) -> None:
        """Nothing is migrated here."""

    def open_endpoint(self, port: int, owner: Owner) -> Endpoint:
        return self._harness.kuafu.open_endpoint(owner, self.machine, port, self._harness.guard.issue_for_user(self.id))

    def create_nuwa_client(self, name: str, timeout_ns: int, owner: Owner) -> NuwaClient:
        return self._harness.nuwa.client(owner, self.machine, name, timeout_ns=timeout_ns)


class RdsHarness:
    """One database, perhaps on the hardware of another harness. Its members are on the first machines of racks 0, 1, ...;
    Nuwa's servers are on the second ones."""

    def __init__(
        self,
        *,
        seed: int = 1,
        program: DatabaseProgram | None = None,
        times: dict[str, int] | None = None,
        boot: bool = True,
        beside: Any = None,
        on_pangu: bool = False,
        latency: dict[str, str] | None = None,
        **database: Any,
    ) -> None:
        if beside is None:
            self.sim = Simulation(seed=seed)
            self.tables = FactTables(self.sim.facts)
            cluster = {
                "racks": 5,
                "machines_per_rack": 3,
                "machine": {"disks": 1},
                "network": {"kind": "tree", "latency": latency or {}},
            }
            self.datacenter = DataCenter(self.sim, ClusterConfig.model_validate(cluster))
            self.guard = PlainGuard(keep=False)
            self.kuafu = Kuafu(self.sim, self.datacenter, self.guard)
        else:
            self.sim, self.tables, self.datacenter = beside.sim, beside.tables, beside.machines
            self.guard, self.kuafu = beside.guard, beside.kuafu
        context = CellContext(self.datacenter, self.kuafu, self.guard)
        self.nuwa: NuwaCell = context.build(NUWA, NuwaConfig())
        self.nuwa.start()
        self._times = times or {}
        self._pangu = PanguDisks(beside) if on_pangu else None
        self.disks: dict[tuple[str, str], Any] = {}
        self.instances: dict[str, FakeInstance] = {}
        first = DatabaseConfig.model_validate({"name": "db", "tables": [{"name": "t"}], **database})
        self.cell = RdsCell(context, RdsConfig(databases=(first,)))
        context.cells[RdsCell] = self.cell
        self.program = program or self.cell.program
        self._boots = 0
        self.databases: list[DatabaseConfig] = []
        self.database = self.add(first, boot=boot)
        if boot:
            self.run(3)

    def add(self, config: DatabaseConfig | None = None, *, boot: bool = True, **database: Any) -> DatabaseConfig:
        """Make the instances of a database."""
        config = config or DatabaseConfig.model_validate(database)
        self.databases.append(config)
        for wanted in build_member_instances(config, self.databases):
            for device, size_bytes in wanted.disks.items():
                if self._pangu is not None:
                    self._pangu.make(wanted.name, device, size_bytes)
                self.disks[wanted.name, device] = FakeBlockFile(self.sim, size_bytes, **self._times)
            self.instances[wanted.name] = FakeInstance(self, wanted.name, 0, self._machine(), wanted.name)
            self.program.settings[wanted.name] = wanted.settings
            self.program.warm_pages.setdefault(config.name, WarmPages(config))
            self.instances[wanted.name].owner.kill()
            if boot:
                self.boot(wanted.name)
        return config

    def _machine(self) -> Machine:
        return self.datacenter.machine(f"r{len(self.instances) % 5}/m{2 * (len(self.instances) // 5)}")

    def boot(self, name: str) -> None:
        """Boot an instance, on the same machine."""
        self._boots += 1
        old = self.instances[name]
        assert not old.owner.alive
        self.instances[name] = instance = FakeInstance(self, name, self._boots, old.machine, old.settings)
        for of, device in list(self.disks):
            if self._pangu is not None and of == name:
                self.disks[of, device] = self._pangu.open(instance, device)
        self.program.start(instance)

    def crash(self, name: str) -> None:
        """The instance is gone, and with it what its disks had not flushed."""
        self.instances[name].owner.kill()
        for (of, _), disk in self.disks.items():
            if of == name and isinstance(disk, FakeBlockFile):
                disk.crash()

    def member(self, name: str) -> Member:
        return self.program._members[self.instances[name].owner]

    @property
    def primary(self) -> str:
        """The name of the member that is primary; empty if none is."""
        found = [member.instance.id for member in self.program._members.values() if member.is_primary]
        assert len(found) < 2, "there are two primaries"
        return found[0] if found else ""

    def client(self, machine: str = "r4/m1", name: str = "", database: str = "db") -> DatabaseClient:
        self._boots += 1
        return self.cell.client(self.datacenter.machine(machine), database, name or f"client-{self._boots}")

    def do(self, *steps: Any, within_s: float = 600) -> list[Any]:
        """Run generators side by side until all have ended; their results, or the codes of their errors."""
        processes = [self.sim.process(_outcome(step)) for step in steps]
        end_ns = self.sim.now + int(within_s * SECOND)
        while not all(process.processed for process in processes) and self.sim.now < end_ns:
            self.sim.run_until(min(end_ns, self.sim.now + SECOND // 20))
        assert all(process.processed for process in processes), "a transaction has not ended"
        return [process.value for process in processes]

    def run(self, seconds: float) -> None:
        self.sim.run_until(self.sim.now + int(seconds * SECOND))

    def facts(self, kind: str) -> list[dict[str, Any]]:
        columns = self.tables.view_columns(kind)
        rows = zip(*(columns[name].tolist() for name in columns), strict=True)
        return [dict(zip(columns, row, strict=True)) for row in rows]


def _outcome(steps: Any) -> Any:
    try:
        return (yield from steps)
    except RdsError as error:
        return error.code
