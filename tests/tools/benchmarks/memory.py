"""Peak resident memory of ``feitian run`` for each further request, from two runs of different lengths."""

import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from tempfile import TemporaryDirectory

import pyarrow.parquet as pq

from tests.tools.benchmarks.line import Line, read_peak_bytes

# Both runs keep the plain flow solver: numba takes 130 MB once, and only the longer run might load it. Neither caches
# columns: that cache is bounded, and long runs outgrow it.
# Arrow's default allocator keeps freed memory for a while, which moves the peak by more than the guard allows.
_MEASURED = """
import atexit, os, runpy
os.environ["FEITIAN_COMPILE"] = "never"
os.environ["ARROW_DEFAULT_MEMORY_POOL"] = "system"
from feitian_sim.kernel.measures import columns
columns._MAX_HELD_ROWS = columns.BLOCK_ROWS
atexit.register(lambda: print(open("/proc/self/status").read()))
runpy.run_module("feitian_sim", run_name="__main__")
"""
_CLUSTER = "cluster: {racks: 4, machines_per_rack: 3, machine: {disks: 2, disk: ssd-1tb}, clients: {machines: 2}}"
READS = f"""\
name: reads
duration: 10s
{_CLUSTER}
pangu: {{dataset: {{bytes: 1GiB, file_size: 64MiB}}}}
load: [{{kind: read, name: serving, read_size: 4KiB, arrival: {{kind: poisson, rate: 10000/s}}}}]
"""
TABLE_READS = f"""\
name: table-reads
duration: 10s
{_CLUSTER}
pangu: {{dataset: {{bytes: 256MiB, file_size: 4MiB}}}}
fuxi: {{}}
ots: {{tables: [{{name: usertable, records: 1000, partitions: 1}}]}}
load: [{{kind: ycsb, name: c, workload: c, recordcount: 1000, start: 10s, arrival: {{kind: poisson, rate: 10000/s}}}}]
"""


def lines() -> Iterator[Line]:
    """Reads of Pangu and of a table, including the metrics and the summary."""
    for what, scenario, kind, durations_s, aim in (
        ("a Pangu read", READS, "pangu.operation", (5, 25), 50),
        ("a read of YCSB C", TABLE_READS, "ots.operation", (15, 35), 150),
    ):
        (few, low_bytes), (many, high_bytes) = (peak(scenario, kind, duration_s) for duration_s in durations_s)
        grown = (high_bytes - low_bytes) / (many - few)
        yield Line(f"peak memory for {what}", grown, "B", f"{few:,} and {many:,} requests", at_most=aim)


def peak(scenario: str, kind: str, duration_s: int) -> tuple[int, int]:
    """Run the command; return its number of facts of ``kind``, and its peak resident bytes (on Linux).

    It draws no figures, because the memory of matplotlib would hide the peak of the metrics in runs this short.
    """
    with TemporaryDirectory() as name:
        folder = Path(name)
        (folder / "scenario.yaml").write_text(scenario, encoding="utf-8")
        options = ["--set", f"duration={duration_s}s", "-o", name, "-q", "--no-figures"]
        command = [sys.executable, "-c", _MEASURED, "run", str(folder / "scenario.yaml"), *options]
        status = subprocess.run(command, capture_output=True, text=True, check=True).stdout
        (table,) = folder.glob(f"*/runs/base/*/facts/{kind}.parquet")
        return pq.ParquetFile(table).metadata.num_rows, read_peak_bytes(status)
