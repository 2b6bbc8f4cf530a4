"""Reader of the Standard Workload Format (Parallel Workloads Archive): parallel jobs, one task instance per CPU.

Eighteen fields; ``;`` starts a comment; -1 means unknown. Used: 1 number, 2 submit time, 4 run time, 5 and 8 CPUs
allocated and requested, 7 and 10 memory per CPU in KB, 11 status. A real parallel job holds all its CPUs at the same
time; here its instances are scheduled one by one.
"""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

from feitian_sim.workloads.traces.account import BadRowError, TraceAccount
from feitian_sim.workloads.traces.job import TraceJob, TraceTask
from feitian_sim.workloads.traces.rows import real, seconds, text_rows, whole

_FIELDS = 18
#: The fields with whole numbers among those used.
_USED = (1, 5, 8, 11)
_KB = 1024


def read_swf(path: Path, account: TraceAccount) -> Iterator[TraceJob]:
    """Jobs in the order of the file."""
    for line, cells in text_rows(path, account, _FIELDS, comment=";"):
        try:
            # The other fields are not read: some logs have fractions in them.
            values = {field: whole(cells[field - 1], f"field {field}") for field in _USED}
            submit_ns, run_ns = (seconds(cells[field - 1], f"field {field}") for field in (2, 4))
            memory_kb = max(0.0, *(real(cells[field - 1], f"field {field}") for field in (7, 10)))
            if submit_ns < 0:
                raise BadRowError(f"field 2 (submit time) is {cells[1]}: at least 0 is needed")
        except BadRowError as error:
            account.bad(path, line, str(error))
            continue
        account.rows += 1
        account.jobs_read += 1
        if reason := _unused(values, run_ns):
            account.drop(reason)
            continue
        task = TraceTask("processors", _cpus(values), duration_ns=run_ns, memory_bytes=round(memory_kb * _KB))
        yield TraceJob(submit_ns, f"job-{values[1]}", (task,))


def _cpus(values: dict[int, int]) -> int:
    return values[5] if values[5] > 0 else values[8]


def _unused(values: dict[int, int], run_ns: int) -> str:
    if values[11] == 5:
        return "status 5: cancelled"
    if run_ns < 0:
        return "no run time"
    return "no number of processors" if _cpus(values) <= 0 else ""
