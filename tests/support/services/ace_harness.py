"""Applications on stand-ins for instances of ECS: real Nuwa, real messages, real control servers and routers."""

from collections.abc import Callable, Generator
from dataclasses import replace
from functools import partial
from typing import Any

from feitian_sim.hardware import ClusterConfig, DataCenter
from feitian_sim.kernel import SECOND, FactTables, Simulation
from feitian_sim.kuafu import Endpoint, Kuafu
from feitian_sim.nuwa.config import NuwaConfig
from feitian_sim.nuwa.wiring import NuwaCell
from feitian_sim.runtime.cell_context import CellContext
from feitian_sim.runtime.coordination import NUWA
from feitian_sim.services.ace.client import Browser, Visitor
from feitian_sim.services.ace.config import AceConfig
from feitian_sim.services.ace.subsystem import ACE
from feitian_sim.services.ace.wiring import AceCell, AceDependencies
from feitian_sim.workloads.context import LoadContext
from tests.support.fake_guard import PlainGuard
from tests.support.services.rds_harness import FakeInstance

#: Pages that only compute.
PAGES = {
    "home": {"steps": [{"kind": "compute", "time": "10ms"}]},
    "buy": {"steps": [{"kind": "compute", "time": "10ms"}, {"kind": "write-row", "table": "t"}]},
}


class ComputingInstance(FakeInstance):
    """An instance with as many cores as it needs."""

    def compute(self, duration_ns: int, then: Callable[..., object], *args: Any) -> None:
        self.owner.call_later(duration_ns, then, *args)

    def open_endpoint(self, port: int) -> Endpoint:
        """Each instance gets another port of its machine."""
        self._harness.ecs.ports += 1
        return self._harness.kuafu.open_endpoint(
            self.owner, self.machine, 5_000_000 + self._harness.ecs.ports, self._harness.guard.issue_for_user(self.id)
        )


class FakeBackends:
    """Tables that take a millisecond."""

    def __init__(self, sim: Simulation) -> None:
        self._sim = sim
        self.written: list[Any] = []

    def count_records(self, table: str) -> int:
        return 10

    def create_table_client(self, endpoint: Any) -> Any:
        return self

    def limit_to_deadline(self, until_ns: int) -> Any:
        return self

    def get(self, table: str, key: Any) -> Generator[Any, Any, Any]:
        yield self._sim.timeout(SECOND // 1000)

    def update(self, table: str, key: Any, cells: Any) -> Generator[Any, Any, Any]:
        yield self._sim.timeout(SECOND // 1000)
        self.written.append(key)


class FakeEcs:
    """Makes instances at once, and keeps them until they are deleted."""

    def __init__(self, harness: AceHarness) -> None:
        self._harness = harness
        self.instances: dict[str, ComputingInstance] = {}
        self.made = self.ports = 0

    def run(self, flavour: str, *, settings: Any, name: str, **_: Any) -> Generator[Any, Any, str]:
        name = f"i-{name}"
        if name not in self.instances:
            self.made += 1
            self._boot(name, 1, settings)
        return name
        yield

    def _boot(self, name: str, boot: int, settings: Any) -> None:
        machines = self._harness.datacenter.machines
        machine = machines[self.made % len(machines)]
        self.instances[name] = instance = ComputingInstance(self._harness, name, boot, machine, settings)
        self._harness.cell.program.start(instance)

    def reboot(self, name: str) -> None:
        """The instance dies, and boots on another machine."""
        old = self.instances[name]
        old.owner.kill()
        self.made += 1
        self._boot(name, old.boot + 1, old.settings)

    def change(self, instance: str, change: str, *, waits: bool = True) -> Generator[Any, Any]:
        assert change == "delete"
        found = self.instances.get(instance)
        if found is not None:
            stopped = self._harness.sim.event()
            self._harness.cell.program.prepare_stop(found, stopped.succeed)
            yield stopped
            found.owner.kill()
            self.instances.pop(instance, None)


class AceHarness:
    """One application, ``app``, on five racks of three machines. ``ace``: keys of the section beside it."""

    def __init__(
        self, *, seed: int = 1, nuwa_servers: int = 3, ace: dict[str, Any] | None = None, **application: Any
    ) -> None:
        self.sim = Simulation(seed=seed)
        self.tables = FactTables(self.sim.facts)
        cluster = {"racks": 5, "machines_per_rack": 3, "machine": {"disks": 1}}
        self.datacenter = DataCenter(self.sim, ClusterConfig.model_validate(cluster))
        self.guard = PlainGuard(keep=False)
        self.kuafu = Kuafu(self.sim, self.datacenter, self.guard)
        self.context = CellContext(self.datacenter, self.kuafu, self.guard)
        self.nuwa: NuwaCell = self.context.build(NUWA, NuwaConfig(servers=nuwa_servers))
        self.ecs = FakeEcs(self)
        config = AceConfig.model_validate(
            {**(ace or {}), "applications": [{"name": "app", "flavour": "f", "pages": PAGES, **application}]}
        )
        self.backends: Any = FakeBackends(self.sim)
        dependencies = AceDependencies(lambda _: self.ecs, lambda then: then(), "", {"f": 1}, self.backends)
        self.cell: AceCell = self.context.build(replace(ACE, build=AceCell), config, dependencies=dependencies)
        self.context.cells[AceCell] = self.cell
        self.nuwa.start()
        for start in self.context.at_start:
            start()
        self._browsers = 0

    def browser(self, name: str = "") -> Browser:
        """A browser on a machine of its own."""
        self._browsers += 1
        name = name or f"browser-{self._browsers}"
        context = LoadContext(self.context)
        context.ports(self._browsers)
        (endpoint,) = context.endpoints(name, 1, "ann")
        return self.cell.create_browser(endpoint, "app", 30 * SECOND, name=name, load=name)

    def get(self, browser: Browser, page: str = "home", visitor: Visitor | None = None) -> tuple[str, str]:
        """Ask for a page, and wait for it; the error and the cookie."""
        found: list[tuple[str, str]] = []
        browser.get(page, 0, visitor or Visitor(0), lambda error, cookie: found.append((error, cookie)))
        while not found:
            self.run(0.01)
        return found[0]

    def request_steadily(self, per_s: float, seconds: float, page: str = "home") -> None:
        """Ask for a page at equal intervals, from now on."""
        browser = self.browser()
        for number in range(round(per_s * seconds)):
            request = partial(browser.get, page, 0, Visitor(number), lambda error, cookie: None)
            self.sim.call_later(round(number * SECOND / per_s), request)

    def run(self, seconds: float) -> None:
        self.sim.run_until(self.sim.now + round(seconds * SECOND))

    def facts(self, kind: str) -> list[dict[str, Any]]:
        columns = self.tables.view_columns(kind)
        rows = zip(*(columns[name].tolist() for name in columns), strict=True)
        return [dict(zip(columns, row, strict=True)) for row in rows]

    @property
    def reconciler(self) -> Any:
        """The keeper of the application."""
        return next(control.term for control in self.cell.controls if control.term is not None).reconcilers["app"]
