"""Figures of ECS: hosts by their use, and live migrations, from facts that are made up."""

from pathlib import Path

import numpy as np
import pytest

from feitian_sim.kernel.measures.tables import write_columns
from feitian_sim.report.data.run_data import RunData
from feitian_sim.report.figures.drawing.builder import Drawing, Omitted
from feitian_sim.report.figures.drawing.style import COLUMN_IN
from feitian_sim.report.figures.run import FIGURES
from tests.support.report.synthetic_jobs import FAULT_S, texts, write_job_results

pytestmark = pytest.mark.slow


_SAMPLED = ("hosts", "used_hosts", "instances", "cores", "sold_cores", "memory_bytes", "sold_memory_bytes")
_STRANDED = ("stranded_cores", "stranded_memory_bytes")


def results(folder: Path, migrations: int, samples: int = 100) -> RunData:
    """A run in which two instances are down from the fault on for 20 s, and instances with 1 GB were moved."""
    write_job_results(folder, tasks=4)
    facts = folder / "runs" / "base" / "run=0000" / "facts"
    times_s = np.linspace(10, 1800, samples)
    sampled = {name: np.full(samples, 2.0 + place) for place, name in enumerate((*_SAMPLED, *_STRANDED))}
    write_columns(facts / "ecs.sampled.parquet", {"time_s": times_s, **sampled})
    down = {"instance": texts(["a", "b"]), "reason": texts(["host-died"] * 2), "time_s": np.full(2, FAULT_S)}
    write_columns(facts / "ecs.instance_down.parquet", down)
    running = {"instance": down["instance"], "time_s": np.full(2, FAULT_S + 20)}
    write_columns(facts / "ecs.instance_running.parquet", running)
    start_s = np.arange(migrations) * 20.0
    names = texts([f"i{number}" for number in range(migrations)])
    moved = {"instance": names, "start_s": start_s, "time_s": start_s + 10.2, "rounds": np.full(migrations, 1)}
    moved |= {"downtime_s": np.full(migrations, 0.2), "error": texts([""] * migrations)}
    sizes = {"sent_bytes": np.full(migrations, 1e9), "dirty_bytes": np.full(migrations, 2e7)}
    if migrations:
        write_columns(facts / "ecs.migrated.parquet", moved)
        rounds = {"instance": names, "start_s": start_s, "time_s": start_s + 10}
        write_columns(facts / "ecs.migration_round.parquet", rounds | sizes)
    return RunData(folder)


def series(drawing: Drawing, panel: str, name: str) -> list[tuple[float, float | None]]:
    """The points of one series."""
    return [(row[2], row[4]) for row in drawing.rows if row[:2] == (panel, name)]


def drawn(name: str, data: RunData) -> Drawing:
    """A figure that is not left out."""
    drawing = FIGURES[name](data, COLUMN_IN, True)
    assert isinstance(drawing, Drawing), drawing
    return drawing


def test_hosts_and_outages_over_time(tmp_path: Path) -> None:
    """Shares are of all hosts, and the fault is shaded."""
    drawing = drawn("instances", results(tmp_path / "run", 0))
    assert series(drawing, "hosts", "with VMs")[-1] == (1800, 3)
    assert series(drawing, "share of hosts", "vCPUs sold")[-1][1] == pytest.approx(6 / 5)
    down = dict(series(drawing, "VMs down", "VMs down"))
    assert max(count for count in down.values() if count is not None) == 2
    assert down[FAULT_S + 60] == 0
    assert any(row[0] == "marks" and row[1].endswith(" crash") for row in drawing.rows)


@pytest.mark.parametrize("migrations", [1, 9])
def test_rounds_of_migrations(tmp_path: Path, migrations: int) -> None:
    """What is left falls to what the pause copies, then to nothing. Nine that are the same have one curve."""
    drawing = drawn("migrations", results(tmp_path / "run", migrations))
    assert series(drawing, "left to copy", "1 round, down 200 ms") == [
        (0, 1e9),
        (pytest.approx(10), 2e7),
        (pytest.approx(10.2), 0),
    ]
    assert series(drawing, "durations", "downtime")[-1] == (pytest.approx(0.2), 1)


def test_a_run_with_next_to_nothing(tmp_path: Path) -> None:
    """One sample is a figure; no migration is none."""
    data = results(tmp_path / "run", 0, samples=1)
    drawn("instances", data)
    assert isinstance(FIGURES["migrations"](data, COLUMN_IN, True), Omitted)
