"""What a study costs beside its runs, what counting placements costs, and the whole of ``feitian assess --quick``."""

import tempfile
from collections.abc import Iterator
from pathlib import Path
from time import monotonic, process_time

from feitian_sim.experiments.planning.capacity.survey import survey_layout
from feitian_sim.experiments.planning.capacity.survival import measure_survival
from feitian_sim.experiments.planning.design.design import Design
from feitian_sim.pangu.placement import POLICIES
from feitian_sim.scenario.load import load_text
from tests.support.studies import assess, sweep
from tests.tools.benchmarks.line import TIMEOUT, Line, in_timeouts, timeout_s

QUEUE = """
name: queue
duration: 20s
cluster: {racks: 2, machines_per_rack: 2, machine: {cores: 1}}
load:
  - {kind: requests, arrival: {kind: poisson, rate: 8/s}, service: {kind: exponential, mean: 100ms}}
"""
LARGE = """
name: large
duration: 1s
cluster: {racks: 50, machines_per_rack: 20, machine: {disks: 12, disk: hdd-2tb}}
pangu: {dataset: {bytes: 640000GiB, file_size: 1GiB}}
"""
SMALL = LARGE.replace("640000GiB", "640GiB").replace("machines_per_rack: 20", "machines_per_rack: 2")
RUNS = 200


def lines() -> Iterator[Line]:
    """Wall time per run beside the run itself, 10^7 chunks by six policies, and the losses of one design."""
    with tempfile.TemporaryDirectory() as folder:
        scenario = Path(folder) / "queue.yaml"
        scenario.write_text(QUEUE, encoding="utf-8")
        axes: dict[str, tuple[str, ...]] = {"cluster.machine.cores": ("1", "2")}
        sweep(scenario, axes=axes, runs=2, output=Path(folder) / "first")
        started = monotonic()
        swept = sweep(scenario, axes=axes, runs=RUNS // 2, output=Path(folder) / "out")
        beside_s = monotonic() - started - sum(record.wall_seconds for record in swept.records)
        each = beside_s / RUNS / timeout_s()
        yield Line("orchestration and results, wall time per run", each, "x", TIMEOUT, at_most=18_000)
        _survey_s(SMALL)  # Loads compiled code.
        each = in_timeouts(lambda: _survey_s(LARGE)) / 6e7
        yield Line("placing and surveying, a chunk of 10^7 by each of six policies", each, "x", TIMEOUT, at_most=0.33)
        _assess_s(scenario, SMALL)  # Loads compiled code.
        cost = in_timeouts(lambda: _assess_s(scenario, LARGE))
        yield Line(
            "feitian assess --quick, 1,000 servers with their simulated losses", cost, "x", TIMEOUT, at_most=20_000_000
        )


def _survey_s(text: str) -> float:
    started = process_time()
    for policy in tuple(POLICIES)[:6]:
        design = Design(load_text(text, overrides=[f"pangu.placement={policy}"]))
        measure_survival(design)
        survey_layout(design)
    return process_time() - started


def _assess_s(scenario: Path, text: str) -> float:
    scenario.write_text(text, encoding="utf-8")
    # A new folder, in which nothing can be reused.
    with tempfile.TemporaryDirectory() as output:
        started = process_time()
        assess(scenario, quick=True, output=Path(output))
        return process_time() - started
