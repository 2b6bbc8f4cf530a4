"""Tables: what an operation of YCSB's workload A costs from end to end, in calls, with logs and compactions."""

from collections.abc import Iterator
from time import process_time

from feitian_sim.kernel import SECOND, reduce_gc
from feitian_sim.scenario import build, load_text
from tests.tools.benchmarks.calls import calls
from tests.tools.benchmarks.line import Line

OPERATIONS = 30_000
CELL = f"""\
name: tables
duration: 16s
cluster: {{racks: 4, machines_per_rack: 4, machine: {{cores: 8, disks: 2, disk: ssd-1tb}}, clients: {{machines: 2}}}}
pangu: {{dataset: {{bytes: 256MiB, file_size: 4MiB}}}}
fuxi: {{}}
ots:
  tables: [{{name: usertable, records: 100000, partitions: 1}}]
  storage: {{memtable: 256KiB, file: 1MiB, compaction: {{kind: levelled, level1: 1MiB}}}}
load:
  - {{kind: ycsb, name: a, workload: a, recordcount: 100000, clients: 64, start: 10s, limit: {OPERATIONS}}}
"""


def lines() -> Iterator[Line]:
    """Processor time of an operation, beside that of a checked call."""
    call_s = min(calls(100_000) for _ in range(2)) / 100_000
    yield Line("an operation of YCSB A on a table", operation_s() / call_s, "x", "a checked call", at_most=15)


def operation_s() -> float:
    """Seconds for each operation, of which half are updates."""
    platform = build(load_text(CELL))
    sim, tables = platform.sim, platform.facts
    assert tables is not None, "a platform collects its facts"
    with reduce_gc():
        sim.run_until(10 * SECOND)
        started = process_time()
        sim.run_until(16 * SECOND)
        ended = process_time()
    assert len(tables.view_columns("ots.operation")["time_s"]) == OPERATIONS, "they have not all ended"
    flushed, merged = (len(tables.view_columns(kind).get("time_s", ())) for kind in ("ots.flush", "ots.compaction"))
    assert min(flushed, merged) > 0, f"{flushed} flushes and {merged} merges: both should be there"
    return (ended - started) / OPERATIONS
