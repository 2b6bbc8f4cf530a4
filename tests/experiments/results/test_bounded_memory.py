"""Facts are flushed during a run: results do not depend on when, a killed run leaves tables, and memory is bounded."""

import errno
import subprocess
import sys
import tracemalloc
from collections.abc import Callable
from pathlib import Path

import numpy as np
import pandas as pd
import pytest

import feitian_sim
from feitian_sim.experiments.answer.answer import answer_of
from feitian_sim.experiments.runs.progress import ProgressReporter
from feitian_sim.experiments.runs.single_run import run_once
from feitian_sim.kernel import EnvironmentFailure, FactTables
from feitian_sim.kernel.facts import FactBus
from feitian_sim.kernel.measures import columns, intervals, metric, tables
from feitian_sim.kernel.measures.metric import Durations, Tables, get_upper_bound, measure
from feitian_sim.pangu.facts.core import Operation
from feitian_sim.scenario import load_text
from feitian_sim.scenario.metrics import build_metric_table
from tests.support.report.curves import reduce_tables
from tests.tools.benchmarks.memory import READS, TABLE_READS

SCENARIO = {
    "name": "flushed",
    "duration": "3s",
    "warmup": "1s",
    "cluster": {"racks": 3, "machines_per_rack": 2},
    "pangu": {"dataset": {"bytes": "256MiB", "file_size": "64MiB"}},
    "load": [{"kind": "read", "name": "web", "read_size": "4KiB", "arrival": {"kind": "poisson", "rate": "100/s"}}],
}
KILLED_AT = """
import os, signal, feitian_sim
from feitian_sim.experiments.runs import progress, single_run
from feitian_sim.kernel.measures import tables
{setting}
def notify(self, place, now_s):
    if now_s > 2:
        os.kill(os.getpid(), signal.SIGKILL)
progress.ProgressReporter.notify = notify
feitian_sim.run({scenario!r}, output={output!r}, figures=False)
"""


def _files(folder: Path) -> dict[str, bytes]:
    return {path.name: path.read_bytes() for path in (*folder.glob("runs/base/*/facts/*"), folder / "summary.json")}


@pytest.mark.slow
def test_results_do_not_depend_on_the_flush_size(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(tables, "BLOCK_ROWS", 100)
    found = []
    for size in (10**9, 7, 100):
        monkeypatch.setattr(tables, "FLUSH_FACTS", size)
        results = feitian_sim.run(SCENARIO, output=tmp_path / str(size), figures=False)
        loaded = feitian_sim.scenario.load(results.directory / "scenario.resolved.yaml")
        in_memory = run_once(loaded, 0, ProgressReporter(None, 1, 1)).record
        assert len(results.table("pangu.operation")) > 200
        assert (in_memory.digest, in_memory.values) == (results.digest, results.metrics)
        found.append(_files(results.directory))
    assert found[0] == found[1] == found[2]


@pytest.mark.release
@pytest.mark.parametrize("setting", ["tables.FLUSH_FACTS = 50", "single_run._FLUSH_EVERY_S = 0"])
def test_a_killed_run_leaves_the_start_of_its_tables(setting: str, tmp_path: Path) -> None:
    scenario = SCENARIO | {"duration": "10s"}
    code = KILLED_AT.format(setting=setting, scenario=scenario, output=str(tmp_path))
    assert subprocess.run([sys.executable, "-c", code], check=False).returncode == -9
    with pytest.raises(EnvironmentFailure, match="was killed") as raised:
        feitian_sim.load(tmp_path)
    left = pd.read_parquet(Path(str(raised.value).splitlines()[-1].strip()) / "pangu.operation.parquet")
    whole = feitian_sim.run(scenario, output=tmp_path, figures=False).table("pangu.operation").drop(columns="run")
    assert 100 < len(left) < len(whole)
    assert left.to_dict("list") == whole[: len(left)].to_dict("list")
    assert not list(tmp_path.rglob(".*"))


def test_a_disk_that_fills_during_the_run_leaves_nothing(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    write = tables.write_columns

    def full(path: Path, flushed: dict[str, columns.Column]) -> Path:
        if path.parent.name == "pangu.operation.parquet" and path.parent.exists():
            raise OSError(errno.ENOSPC, "No space left on device")
        return write(path, flushed)

    monkeypatch.setattr(tables, "FLUSH_FACTS", 50)
    monkeypatch.setattr(tables, "write_columns", full)
    with pytest.raises(EnvironmentFailure, match="the disk is full"):
        feitian_sim.run(SCENARIO, output=tmp_path, figures=False)
    assert not list(tmp_path.iterdir())


def test_columns_stay_as_they_were_when_more_facts_are_flushed(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(tables, "FLUSH_FACTS", 3)
    bus = FactBus(lambda: 0)
    facts, seen = FactTables(bus), []
    for size in range(11):
        bus.emit(Operation("client", "web", "read", f"/{size}", size, 0, True, "late" if size > 5 else None, 0))  # type: ignore[arg-type]
        seen.append(facts.view_columns("pangu.operation"))
        if size == 4:
            facts.store_in(tmp_path)
        if size == 7:
            facts.compact()
    assert [found["size_bytes"].tolist() for found in seen] == [list(range(size + 1)) for size in range(11)]
    (path,) = facts.write_parquet(tmp_path)
    assert tables.read_columns(path)["path"].tolist() == [f"/{size}" for size in range(11)]
    assert list(tmp_path.iterdir()) == [path]


@pytest.mark.parametrize("digits", [1, 9])
@pytest.mark.parametrize("unfinished", [0, 30])
def test_long_samples_have_the_statistics_of_their_single_values(
    digits: int, unfinished: int, monkeypatch: pytest.MonkeyPatch
) -> None:
    draws = np.random.default_rng(digits)
    sample = Durations(*(draws.exponential(size=size).round(digits) for size in (20_000, unfinished, 500)))

    def statistics() -> list[float]:
        found = [sample.mean(), *map(sample.quantile, (0, 0.3, 0.5, 0.99, 0.999, 1))]
        return [number for value in found for number in (value, get_upper_bound(value), type(value) is float)]

    grouped = statistics()
    monkeypatch.setattr(metric, "BLOCK_ROWS", 10**9)
    assert grouped == pytest.approx(statistics(), rel=1e-9)


def test_the_longest_pause_may_span_two_blocks() -> None:
    end_s = np.arange(1.0, 2 * columns.BLOCK_ROWS)
    end_s[columns.BLOCK_ROWS :] += 5
    run = Tables(lambda _: {}, duration_s=end_s[-1])
    assert intervals.measure_longest_pause(end_s, np.append(0, end_s[:-1]), end_s, end_s < 0, run) == 6


def _peak_bytes(work: Callable[[], object]) -> int:
    tracemalloc.start()
    try:
        work()
        return tracemalloc.get_traced_memory()[1]
    finally:
        tracemalloc.stop()


@pytest.mark.release
@pytest.mark.parametrize(
    ("text", "kind"), [(READS, "pangu.operation"), (TABLE_READS, "ots.operation")], ids=["pangu", "ots"]
)
def test_metrics_summary_and_figures_take_under_50_bytes_a_request(
    text: str, kind: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    # These tables stand for ones that are too long to be held.
    monkeypatch.setattr(columns, "_MAX_HELD_ROWS", columns.BLOCK_ROWS)
    loaded = load_text(text)
    name = loaded.scenario.load[0].name

    def peak(count: int) -> int:
        end_s = np.linspace(1, 100, count)
        texts = {"load": name, "op": "read", "error": ""}
        ended = {"time_s": end_s, "start_s": end_s - np.random.default_rng(1).random(count), "ok": end_s > 0}
        ended |= {"size_bytes": np.full(count, 4096)} | {key: np.full(count, text, object) for key, text in texts.items()}
        waiting = {"time_s": 100.0, "start_s": 99.5, "ends_as": kind, "what": "read", "load": name, "count": 1}
        fault = {"time_s": 90.0, "fault": "f", "kind": "machine-crash", "target": "r0/m0"}
        folder = tmp_path / str(count)
        path = folder / "facts" / f"{kind}.parquet"
        path.parent.mkdir(parents=True)
        tables._merge([ended], path)
        facts = {kind: tables.open_columns(path)}
        for other, row in (("run.unfinished", waiting), ("faults.started", fault)):
            facts[other] = {key: np.array([value]) for key, value in row.items()}
        run = Tables(lambda kind: facts.get(kind, {}), duration_s=100.0, warmup_s=2.0)

        def present() -> None:
            values = measure(build_metric_table(loaded.scenario.measured), run)
            assert values[f"{kind.partition('.')[0]}.read_latency_s.p50"] == pytest.approx(0.5, abs=0.02)
            assert answer_of(loaded, folder, run, values).loads[0].total
            assert reduce_tables(run, [kind]).percentiles

        return _peak_bytes(present)

    # The first call imports modules.
    _, low, high = map(peak, (1000, 60_000, 120_000))
    assert (high - low) / 60_000 < 50
