"""Hardware with faults wired to it."""

from collections.abc import Sequence
from pathlib import Path
from typing import Any

from pydantic import TypeAdapter

from feitian_sim.faults.config import FaultConfig
from feitian_sim.faults.metrics import METRICS
from feitian_sim.faults.wiring import install
from feitian_sim.hardware import ClusterConfig, Daemon, DataCenter
from feitian_sim.kernel import SECOND, FactTables, Simulation
from feitian_sim.kernel.measures.metric import Tables, measure

FAULT: TypeAdapter[Any] = TypeAdapter(FaultConfig)
CLUSTER = ClusterConfig.model_validate({"racks": 3, "machines_per_rack": 2, "machine": {"disks": 2}})


class Harness:
    """A small data centre with one role on every machine, and what happened in it."""

    def __init__(self, *faults: dict[str, Any], seed: int = 1, base_dir: Path | None = None, end_s: int = 100) -> None:
        self.sim = Simulation(seed=seed)
        self.tables = FactTables(self.sim.facts)
        self.datacenter = DataCenter(self.sim, CLUSTER)
        self.daemons = [Daemon(m, f"cs@{m.name}", "pangu.chunkserver", lambda _: None) for m in self.datacenter.machines]
        for daemon in self.daemons:
            daemon.start()
        configs = [FAULT.validate_python(fault) for fault in faults]
        install(self.sim, self.datacenter, self.daemons, configs, base_dir=base_dir, duration_ns=end_s * SECOND)
        self.end_s = end_s

    def up_at(self, name: str, times_s: Sequence[int]) -> list[bool]:
        seen = []
        for time_s in times_s:
            self.sim.run_until(time_s * SECOND)
            seen.append(self.datacenter.machine(name).up)
        return seen

    def run(self) -> Harness:
        self.sim.run_until(self.end_s * SECOND)
        return self

    def metrics(self) -> dict[str, float]:
        return measure(METRICS, Tables(self.tables.view_columns, duration_s=float(self.end_s)))

    def affected(self) -> list[tuple[float, str]]:
        columns = self.tables.view_columns("faults.started")
        return list(zip(columns["time_s"].tolist(), columns["target"].tolist(), strict=True)) if columns else []
