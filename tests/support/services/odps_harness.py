"""A whole small cell with ODPS for tests: machines, Nuwa, Pangu, Fuxi, and a client."""

from collections.abc import Callable, Iterable
from pathlib import Path
from typing import Any

from feitian_sim.fuxi.config import FuxiConfig
from feitian_sim.fuxi.subsystem import FUXI
from feitian_sim.hardware import ClusterConfig, DataCenter
from feitian_sim.kernel import SECOND, FactTables, Simulation
from feitian_sim.kuafu import Kuafu
from feitian_sim.nuwa.config import NuwaConfig
from feitian_sim.nuwa.wiring import NuwaCell
from feitian_sim.pangu.config.cell import PanguConfig
from feitian_sim.pangu.subsystem import PANGU
from feitian_sim.runtime.cell_context import CellContext
from feitian_sim.runtime.coordination import NUWA
from feitian_sim.services.odps.client import Answer
from feitian_sim.services.odps.config import OdpsConfig
from feitian_sim.services.odps.errors import OdpsError
from feitian_sim.services.odps.subsystem import ODPS
from feitian_sim.services.odps.wiring import OdpsCell
from tests.support.fake_guard import PlainGuard


class OdpsHarness:
    """Three racks of four machines; instances read little each, so that small tables have several."""

    def __init__(
        self,
        folder: Path | None = None,
        *,
        seed: int = 1,
        fuxi: dict[str, Any] | None = None,
        programs: dict[str, object] | None = None,
        **odps: Any,
    ) -> None:
        self.sim = Simulation(seed=seed)
        self.tables = FactTables(self.sim.facts)
        machine = {"cores": 8, "memory": "32GiB", "disks": 2, "disk": "hdd-2tb"}
        cluster = ClusterConfig.model_validate({"racks": 3, "machines_per_rack": 4, "machine": machine})
        self.datacenter = DataCenter(self.sim, cluster)
        guard = PlainGuard(keep=False)
        kuafu = Kuafu(self.sim, self.datacenter, guard)
        self.context = CellContext(
            self.datacenter, kuafu, guard, programs=programs, data_file=lambda name: (folder or Path()) / name
        )
        nuwa: NuwaCell = self.context.build(NUWA, NuwaConfig())
        self.pangu = self.context.build(PANGU, PanguConfig())
        self.fuxi = self.context.build(FUXI, FuxiConfig.model_validate(fuxi or {}))
        config = {"split": "16KiB", "exchange_split": "4KiB", "compile": "10ms", **odps}
        self.odps: OdpsCell = self.context.build(ODPS, OdpsConfig.model_validate(config))
        nuwa.start()
        for start in self.context.at_start:
            start()
        self._clients = 0
        ready: list[bool] = []
        self.odps.when_ready(lambda: ready.append(True))
        self.until(lambda: bool(ready))

    def until(self, what: Callable[[], bool], within_s: float = 3600) -> None:
        """Let time pass until something is so."""
        end_ns = self.sim.now + int(within_s * SECOND)
        while not what():
            assert self.sim.now < end_ns, "it never became so"
            self.sim.run_until(self.sim.now + SECOND)

    def start(self, *texts: str, project: str = "default", wants_rows: bool = True) -> list[Answer | OdpsError | None]:
        """Have a client run statements one after the other; the list fills with answers and errors."""
        self._clients += 1
        client = self.odps.client(self.datacenter.machines[-1], project, "user", f"test-{self._clients}")
        answers: list[Answer | OdpsError | None] = []

        def steps() -> Iterable[Any]:
            for text in texts:
                try:
                    answers.append((yield from client.run(text, wants_rows=wants_rows)))
                except OdpsError as error:
                    answers.append(error)

        self.sim.process(steps())  # type: ignore[arg-type]
        return answers

    def run(self, *texts: str, project: str = "default", wants_rows: bool = True) -> list[Any]:
        """The rows of the last statement's answer, as tuples. Raises the first error."""
        answers = self.start(*texts, project=project, wants_rows=wants_rows)
        self.until(lambda: len(answers) == len(texts))
        for answer in answers:
            if isinstance(answer, OdpsError):
                raise answer
        last = answers[-1]
        assert isinstance(last, Answer)
        return [] if last.table is None else list(zip(*last.table.to_pydict().values(), strict=True))

    def table(self, kind: str) -> list[dict[str, Any]]:
        """Facts of a kind, one mapping each."""
        columns = self.tables.view_columns(kind)
        rows = zip(*(column.tolist() for column in columns.values()), strict=True)
        return [dict(zip(columns, row, strict=True)) for row in rows]
