"""Reader of virtual machines in OpenDC's two tables: ``*tasks.parquet``, and their demand in ``*fragments.parquet``.

Memory is in KiB, as in the Bitbrains traces (GWA-T-12).
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Any

from feitian_sim.kernel import KIB, MILLISECOND, ScenarioError
from feitian_sim.kernel.settings.data_files import find_data_file
from feitian_sim.workloads.traces.account import TraceAccount
from feitian_sim.workloads.traces.instance import InstanceRequest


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
    fragments: dict[Any, list[tuple[int, float]]] = {}
    for name, duration_ms, mhz in zip(ids, lasts_ms, used_mhz, strict=True):
        fragments.setdefault(name, []).append((duration_ms, mhz))
    for line, (name, submitted_ms, duration_ms, cores, capacity_mhz, memory_kib) in enumerate(
        zip(*tasks, strict=True), 1
    ):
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
            memory_kib * KIB,
            demand=tuple(demand),
        )
    account.close()


def _read_columns(path: Path, names: Sequence[str]) -> list[list[Any]]:
    # Slow to load, and few scenarios have such a trace.
    import pyarrow
    from pyarrow import parquet

    try:
        table = parquet.read_table(path, columns=list(names))
    except (OSError, pyarrow.ArrowException) as error:
        raise ScenarioError(f"{path}: not a readable Parquet file: {error}") from None
    if missing := [name for name in names if name not in table.column_names]:
        raise ScenarioError(f"{path}: there is no column {', '.join(missing)}; found {', '.join(table.column_names)}")
    return [table.column(name).to_pylist() for name in names]
