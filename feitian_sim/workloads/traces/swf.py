"""Reader of the Standard Workload Format (Parallel Workloads Archive): rigid parallel jobs, each a gang of CPUs.

Eighteen fields; ``;`` starts a comment; -1 means unknown. Used: 1 number, 2 submit time, 4 run time, 5 and 8 CPUs
allocated and requested, 7 and 10 memory per CPU in KB, 9 requested time, 11 status. A requested time that is missing or
below the run time is replaced by the run time, and counted.
"""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

from feitian_sim.workloads.traces.account import BadRowError, TraceAccount
from feitian_sim.workloads.traces.job import TraceJob, TraceTask
from feitian_sim.workloads.traces.rows import parse_integer, parse_number, parse_seconds, read_text_rows

_FIELDS = 18
_KB = 1024


def read_swf(path: Path, account: TraceAccount) -> Iterator[TraceJob]:
    """Jobs in the order of the file."""
    for line, cells in read_text_rows(path, account, _FIELDS, comment=";"):
        try:
            job = _parse(cells, account)
        except BadRowError as error:
            account.record_bad_row(path, line, str(error))
            continue
        account.rows += 1
        account.jobs_read += 1
        if isinstance(job, str):
            account.drop(job)
        else:
            yield job


def _parse(cells: list[str], account: TraceAccount) -> TraceJob | str:
    """Return the job of a row, or the reason why it is not used. Other fields are not read: some have fractions."""
    submit_ns = parse_seconds(cells[1], "field 2")
    if submit_ns < 0:
        raise BadRowError(f"field 2 (submit time) is {cells[1]}: at least 0 is needed")
    if account.unused_from is not None and submit_ns >= account.unused_from[0]:
        return account.unused_from[1]
    number, status = parse_integer(cells[0], "field 1"), parse_integer(cells[10], "field 11")
    allocated, requested = parse_integer(cells[4], "field 5"), parse_integer(cells[7], "field 8")
    run_ns, requested_ns = parse_seconds(cells[3], "field 4"), parse_seconds(cells[8], "field 9")
    memory_kb = max(0.0, parse_number(cells[6], "field 7"), parse_number(cells[9], "field 10"))
    cpus = allocated if allocated > 0 else requested
    if status == 5:
        return "status 5: cancelled"
    if run_ns < 0:
        return "no run time"
    if cpus <= 0:
        return "no number of processors"
    if requested_ns < run_ns:
        account.note(f"{'no requested time' if requested_ns < 0 else 'ran longer than requested'}: the run time is used")
    task = TraceTask(
        "processors",
        cpus,
        run_ns,
        memory_bytes=round(memory_kb * _KB),
        is_gang=True,
        requested_ns=max(requested_ns, run_ns),
    )
    return TraceJob(submit_ns, f"job-{number}", (task,))
