"""Replays of real job traces in Fuxi's batched model, with all facts and their digest, but without the metrics."""

import gc
import gzip
from collections.abc import Iterator
from itertools import islice
from pathlib import Path
from statistics import median
from tempfile import TemporaryDirectory
from time import process_time

from feitian_sim.kernel import MissingDataError
from feitian_sim.kernel.settings.data_files import find_data_file
from feitian_sim.scenario import build, load
from feitian_sim.scenario.load import list_data_dirs
from tests.support.paths import REPOSITORY
from tests.tools.benchmarks.line import TIMEOUT, Line, in_timeouts

ALIBABA = REPOSITORY / "scenarios" / "fuxi" / "alibaba-hour.yaml"
#: Three times the example's jobs and racks; twice its jobs on its own racks.
_USUAL, _BUSY = ("load[0].sample=7.5%", "cluster.racks=12"), ("load[0].sample=5%", "fuxi.schedule.fairness=drf")
_SERIAL_TRACE, _SERIAL_JOBS = "second-halves/swf/LCG-2005-1.swf.gz", 15_000
_SERIAL = """\
name: serial
duration: 4d
cluster: {racks: 10, machines_per_rack: 10, machine: {cores: 48, memory: 512GB, disks: 2, disk: ssd-1tb}}
fuxi: {model: batched}
load: [{kind: fuxi-trace, format: swf, file: jobs.swf}]
"""


def lines() -> Iterator[Line]:
    """The gain over the explicit model, and the cost of a job of one processor."""
    try:
        for what, settings, aim in (("under fifo", _USUAL, 40), ("under drf, twice as busy", _BUSY, 10)):
            batched_s = median(_replay_s("batched", settings) for _ in range(3))
            explicit_s = _replay_s("explicit", settings)
            yardstick = f"the explicit model, {explicit_s:.0f} CPU s"
            yield Line(
                f"Alibaba's jobs in the batched model {what}",
                explicit_s / batched_s,
                "x",
                yardstick,
                at_least=aim,
                peer="explicit",
            )
        with TemporaryDirectory() as folder:
            scenario = _write_serial(Path(folder))
            each = in_timeouts(lambda: _read_and_replay_s(scenario), rounds=3) / _SERIAL_JOBS
        yield Line("a serial SWF job, read and replayed", each, "x", f"{TIMEOUT}; {_SERIAL_JOBS:,} jobs", at_most=220)
        yield Line("the same", each, "x", f"{TIMEOUT}, of which AccaSim takes 130", at_most=130, peer="AccaSim")
    except MissingDataError:
        yield Line("replays: a trace is absent", 0, "", "set FEITIAN_DATA")


def _replay_s(model: str, settings: tuple[str, ...]) -> float:
    """CPU seconds without the reading of the trace, which also parses the jobs outside the sample."""
    platform = build(load(ALIBABA, (f"fuxi.model={model}", *settings)))
    gc.collect()
    started = process_time()
    platform.run()
    return process_time() - started


def _write_serial(folder: Path) -> Path:
    with gzip.open(find_data_file(_SERIAL_TRACE, None, list_data_dirs(())), "rt", encoding="utf-8") as trace:
        rows = islice((row for row in trace if row.strip() and not row.startswith(";")), _SERIAL_JOBS)
        (folder / "jobs.swf").write_text("".join(rows), encoding="utf-8")
    (folder / "serial.yaml").write_text(_SERIAL, encoding="utf-8")
    return folder / "serial.yaml"


def _read_and_replay_s(scenario: Path) -> float:
    loaded = load(scenario)
    gc.collect()
    started = process_time()
    result = build(loaded).run()
    spent_s = process_time() - started
    finished = result.tables.count("fuxi.job_ended")
    assert finished == _SERIAL_JOBS, f"{finished} of {_SERIAL_JOBS} jobs have ended"
    return spent_s
