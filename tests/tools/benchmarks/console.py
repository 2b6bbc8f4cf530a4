"""The console of a run of 1,000 machines with over a million facts: its size, its opening, and a step of its slider.

A million requests would take long to simulate. So the run has few, and its table is filled up with requests of random
times, clients and files, which compress worse than those of a real run. Times are CPU times that the browser
measures, over a yardstick from this process.

The step is measured with every fact in the list, the machines coloured by a sampled quantity, and the story
of a machine open. It jumps far each time, so that most of the page changes.
"""

import sys
from collections.abc import Iterator
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

import numpy as np

import feitian_sim
from feitian_sim.kernel.measures.tables import read_columns, write_columns
from feitian_sim.report.console.page import write_page
from feitian_sim.report.data.stored_run import StoredRun
from tests.support.report.browser import chromium, chromium_path, show, tab
from tests.tools.benchmarks.line import TIMEOUT, Line, timeout_s

SCENARIO = """\
name: thousand
duration: 10m
sample_every: 10s
cluster: {racks: 50, machines_per_rack: 20, machine: {disks: 2}, clients: {machines: 10}, sample_machines: ['*']}
pangu:
  dataset: {bytes: 1TB, file_size: 1GiB}
  heartbeat: {timeout: 1m}
load:
  - {kind: read, name: users, read_size: 1MiB, arrival: {kind: poisson, rate: 1/s}}
faults:
  - {kind: rack-power-loss, at: 3m, duration: 5m, target: {rack: r7}}
  - {kind: machine-crash, every: 90s, duration: 3m, target: {role: pangu.chunkserver, mode: one}}
"""
_STEP = """async (share) => {
    const slider = document.getElementById("slider");
    slider.value = share * slider.max;
    const before = performance.now();
    slider.dispatchEvent(new Event("input"));
    const took = performance.now() - before;
    await new Promise((resolve) => requestAnimationFrame(() => setTimeout(resolve)));
    return took;
}"""
_STEPS = 40


def lines() -> Iterator[Line]:
    """Run the scenario, and measure its page; nothing without a browser."""
    if chromium_path() is None:
        print("console: left out, since no Chromium is installed", file=sys.stderr)
        return
    with TemporaryDirectory() as folder:
        (Path(folder) / "thousand.yaml").write_text(SCENARIO, encoding="utf-8")
        results = feitian_sim.run(Path(folder) / "thousand.yaml", output=folder, baseline=False)
        fill_up(results.run_folders[0] / "facts" / "pangu.operation.parquet", 1_000_000)
        yield from measured(results.directory)


def fill_up(table: Path, count: int) -> None:
    """Write so many requests into a table of requests."""
    columns, draws = read_columns(table), np.random.default_rng(1)
    filled = {name: draws.choice(column, count) for name, column in columns.items()}
    filled["time_s"] = np.sort(draws.uniform(1, columns["time_s"][-1], count))
    filled["start_s"] = filled["time_s"] - np.minimum(draws.lognormal(-4, 1, count), 1)
    filled["path"] = draws.choice(np.array([f"/data/{number}" for number in range(100_000)], dtype=object), count)
    filled["size_bytes"] = draws.integers(1, 1 << 20, count)
    write_columns(table, filled)


def measured(directory: Path) -> Iterator[Line]:
    """The lines for any results folder."""
    run = StoredRun(directory)
    written = write_page(run)
    facts = sum(len(columns["time_s"]) for columns in run.facts.values())
    size = f"{len(run.servers):,} machines, {facts:,} facts, {'a part' if written.notices else 'all'} of them in the page"
    yield Line("console: size of the page", written.path.stat().st_size / 1e6, "MB", size, at_most=20)
    with chromium() as browser, tab(browser) as page:
        show(page, written.path, "view=missing&level=all&story=machine:r7/m3")
        opened_ms = page.evaluate("performance.getEntriesByName('drawn')[0].startTime")
        session = page.context.new_cdp_session(page)
        session.send("Performance.enable", {"timeDomain": "threadTicks"})
        spent, steps_ms = [_metrics(session)], []
        for step in range(1, _STEPS + 1):
            steps_ms.append(page.evaluate(_STEP, step * 0.382 % 1))
            spent.append(_metrics(session))
    yardstick_s, opened_s = timeout_s(), spent[0]["ProcessTime"]
    clock = f"{TIMEOUT}; {opened_s:.2f} s, by the clock {opened_ms / 1000:.2f} s"
    yield Line("console: opening, processor time of the page", opened_s / yardstick_s, "x", clock, at_most=1_700_000)
    script_ms, whole_ms = (
        1000 * np.diff([times_s[name] for times_s in spent]) for name in ("ScriptDuration", "TaskDuration")
    )
    yield Line(
        f"console: the longest script of {_STEPS} steps of the slider",
        float(script_ms.max()) / 1000 / yardstick_s,
        "x",
        f"{TIMEOUT}; medians: {np.median(script_ms):.1f} ms, by the clock {np.median(steps_ms):.1f} ms, with layout and "
        f"paint {np.median(whole_ms):.1f} ms",
        at_most=10_000,
    )


def _metrics(session: Any) -> dict[str, float]:
    return {metric["name"]: metric["value"] for metric in session.send("Performance.getMetrics")["metrics"]}
