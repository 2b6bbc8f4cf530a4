"""Reader of virtual machines in OpenDC's two tables: ``*tasks.parquet``, and their demand in ``*fragments.parquet``.

Memory is in MiB from version 6_2 of the schema on, and in KiB before. Only the values tell these versions apart.
"""

from collections.abc import Iterator, Sequence
from pathlib import Path
from statistics import median
from typing import Any

lazy import pyarrow
lazy from pyarrow import parquet

from feitian_sim.kernel import KIB, MIB, MILLISECOND, ScenarioError
from feitian_sim.kernel.settings.data_files import find_data_file
from feitian_sim.workloads.traces.account import TraceAccount
from feitian_sim.workloads.traces.instance import InstanceRequest

#: Memory is in MiB if the median per core is below this: as 64 MiB it would be very little, and as 64 GiB very much.
_MIN_KIB_PER_CORE = 1 << 16


def derive_fragments_name(tasks: str) -> str:
    """Return the name of the CPU demand file (OpenDC's fragments) that accompanies a tasks file."""
    return str(Path(tasks).parent / Path(tasks).name.replace("tasks", "fragments"))


def read_opendc(path: Path, account: TraceAccount) -> Iterator[InstanceRequest]:
    """Virtual machines in the order of the file of tasks. Raises ScenarioError when one of the two files is missing."""
    tasks = _read_columns(path, ("id", "submission_time", "duration", "cpu_count", "cpu_capacity", "mem_capacity"))
    beside = find_data_file(
        derive_fragments_name(path.name), path.parent, (), "It is the second table of an OpenDC trace"
    )
    ids, lasts_ms, used_mhz = _read_columns(beside, ("id", "duration", "cpu_usage"))
    per_core = [memory / cores for cores, memory in zip(tasks[3], tasks[5], strict=True) if cores > 0 and memory > 0]
    memory_unit = MIB if per_core and median(per_core) < _MIN_KIB_PER_CORE else KIB
    account.note("mem_capacity is read as MiB", len(per_core) if memory_unit == MIB else 0)
    fragments: dict[Any, list[tuple[int, float]]] = {}
    for name, duration_ms, mhz in zip(ids, lasts_ms, used_mhz, strict=True):
        fragments.setdefault(name, []).append((duration_ms, mhz))
    for line, (name, submitted_ms, duration_ms, cores, capacity_mhz, memory) in enumerate(zip(*tasks, strict=True), 1):
        if cores < 1 or capacity_mhz <= 0 or duration_ms < 0:
            account.record_bad_row(path, line, f"{name}: {cores} cores of {capacity_mhz} MHz for {duration_ms} ms")
            continue
        account.rows += 1
        demand, since_ns = [], 0
        for lasts, mhz in fragments.get(name, ()):
            demand.append((since_ns, round(1000 * cores * mhz / capacity_mhz)))
            since_ns += lasts * MILLISECOND
        yield InstanceRequest(
            submitted_ms * MILLISECOND,
            duration_ms * MILLISECOND,
            str(name),
            1000 * cores,
            memory * memory_unit,
            demand=tuple(demand),
        )
    account.close()


def _read_columns(path: Path, names: Sequence[str]) -> list[list[Any]]:
    try:
        table = parquet.read_table(path, columns=list(names))
    except (OSError, pyarrow.ArrowException) as error:
        raise ScenarioError(f"{path}: not a readable Parquet file: {error}") from None
    if missing := [name for name in names if name not in table.column_names]:
        raise ScenarioError(f"{path}: there is no column {', '.join(missing)}; found {', '.join(table.column_names)}")
    return [table.column(name).to_pylist() for name in names]
