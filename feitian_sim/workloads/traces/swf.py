"""Reader of the Standard Workload Format (Parallel Workloads Archive): rigid parallel jobs, each a gang of CPUs.

Eighteen fields; ``;`` starts a comment; -1 means unknown. Used: 1 number, 2 submit time, 4 run time, 5 and 8 CPUs
allocated and requested, 7 and 10 memory per CPU in KB, 9 requested time, 11 status. A requested time that is missing or
below the run time is replaced by the run time, and counted.

A job that failed or was cancelled has held its CPUs for its run time, like any other. A job that was preempted has a row
for each part (status 2, 3 or 4), of which only the first needs a submit time. It may have a row for the whole job too,
which then is the one that counts.
"""

from array import array
from collections.abc import Iterator
from dataclasses import dataclass, replace
from pathlib import Path

from feitian_sim.kernel import SECOND
from feitian_sim.workloads.traces.account import BadRowError, TraceAccount
from feitian_sim.workloads.traces.job import TraceJob, TraceTask
from feitian_sim.workloads.traces.rows import parse_integer, parse_number, parse_seconds, read_text_rows

_FIELDS = 18
_KB = 1024
_PLAIN = 1 << 31
_PARTS, _CANCELLED = (2, 3, 4), 5


@dataclass(slots=True)
class _Row:
    """A whole job or a part of one. The other fields in ``cells`` are parsed only if the job is replayed."""

    number: int
    submit_ns: int
    status: int
    run_ns: int
    cpus: int
    line: int
    cells: list[str]
    #: The rows for which it stands, and what its job has in its name after the number.
    rows: int = 1
    suffix: str = ""


def read_swf(path: Path, account: TraceAccount) -> Iterator[TraceJob]:
    """Jobs in the order of the file."""
    for row in _count_once(path, account):
        try:
            job = _build_job(row, account)
        except BadRowError as error:
            account.record_bad_row(path, row.line, str(error), rows=row.rows)
            continue
        account.rows += row.rows
        account.jobs_read += 1
        if job is not None:
            yield job
    account.close()


def _parse_row(line: int, cells: list[str]) -> _Row:
    # Nearly all rows have plain whole numbers, and are spared the checks that explain an error.
    try:
        number, submit_s, run_s, cpus = int(cells[0]), int(cells[1]), int(cells[3]), int(cells[4])
        if 0 <= number < _PLAIN and 0 <= submit_s < _PLAIN and 0 <= run_s < _PLAIN and 0 < cpus < _PLAIN:
            return _Row(number, submit_s * SECOND, int(cells[10]), run_s * SECOND, cpus, line, cells)
    except ValueError:
        pass
    submit_ns, status = parse_seconds(cells[1], "field 2"), parse_integer(cells[10], "field 11")
    if submit_ns < 0 and status not in _PARTS:
        raise BadRowError(f"field 2 (submit time) is {cells[1]}: at least 0 is needed")
    if (cpus := parse_integer(cells[4], "field 5")) <= 0:
        cpus = parse_integer(cells[7], "field 8")
    number, run_ns = parse_integer(cells[0], "field 1"), parse_seconds(cells[3], "field 4")
    return _Row(number, submit_ns, status, run_ns, cpus, line, cells)


def _count_once(path: Path, account: TraceAccount) -> Iterator[_Row]:
    """Yield one row for each job."""
    parts = _Parts(account)
    for line, cells in read_text_rows(path, account, _FIELDS, comment=";"):
        try:
            row = _parse_row(line, cells)
        except BadRowError as error:
            account.record_bad_row(path, line, str(error))
            continue
        if parts.pending and parts.pending[0].number != row.number:
            yield from parts.flush()
        if row.status in _PARTS:
            parts.pending.append(row)
        elif row.number in parts.joined:
            parts.drop(1)
        else:
            parts.new_wholes.append(row.number)
            parts.latest_ns = row.submit_ns
            yield row
    if parts.pending:
        yield from parts.flush()


class _Parts:
    """Decides whether adjacent parts of a job count, by the rows that the log has had."""

    def __init__(self, account: TraceAccount) -> None:
        self._account = account
        self.pending: list[_Row] = []
        #: The numbers of the jobs that were made of parts.
        self.joined: set[int] = set()
        #: Those of jobs with a row for the whole. Most logs have no parts, and so never need them in a large set.
        self.new_wholes = array("q")
        self._wholes: set[int] = set()
        self.latest_ns = 0

    def drop(self, rows: int) -> None:
        self._account.rows += rows
        self._account.drop("its job is counted by other rows", rows, work=0)

    def flush(self) -> Iterator[_Row]:
        """Yield the pending parts as one row, unless their job has a row for the whole."""
        parts, self.pending = self.pending, []
        self._wholes.update(self.new_wholes)
        del self.new_wholes[:]
        if parts[0].number in self._wholes:
            self.drop(len(parts))
            return
        row = _join_parts(parts)
        if row.number in self.joined:
            self._account.note("part apart from the other parts of its job: it runs as a job of its own", len(parts))
            row.suffix, row.submit_ns = f"-line-{row.line}", max(row.submit_ns, self.latest_ns)
        self.joined.add(row.number)
        self.latest_ns = max(self.latest_ns, row.submit_ns)
        yield row


def _join_parts(parts: list[_Row]) -> _Row:
    """Return one row that is as wide as the widest part, and has the processor time of all."""
    row = replace(parts[0], rows=len(parts))
    if known := [part for part in parts if part.run_ns >= 0 and part.cpus > 0]:
        row.cpus = max(part.cpus for part in known)
        row.run_ns = sum(part.cpus * part.run_ns for part in known) // row.cpus
    return row


def _build_job(row: _Row, account: TraceAccount) -> TraceJob | None:
    """Return the job, or count why it is not used. Other fields are not read: some have fractions."""
    submit_ns, run_ns, cpus, cells, rows = row.submit_ns, row.run_ns, row.cpus, row.cells, row.rows
    if submit_ns < 0:
        raise BadRowError(f"field 2 (submit time) is {cells[1]} in the first part of a job: at least 0 is needed")
    if row.status == _CANCELLED and run_ns <= 0:
        account.drop("cancelled before it started", rows, work=0)
    elif run_ns < 0:
        account.drop("no run time", rows)
    elif cpus <= 0:
        account.drop("no number of processors", rows)
    elif account.unused_from is not None and submit_ns >= account.unused_from[0]:
        account.drop(account.unused_from[1], rows, work=cpus * run_ns / SECOND, cause="selection")
    else:
        requested_ns = parse_seconds(cells[8], "field 9")
        memory_kb = max(0.0, parse_number(cells[6], "field 7"), parse_number(cells[9], "field 10"))
        if requested_ns < run_ns:
            what = "no requested time" if requested_ns < 0 else "ran longer than requested"
            account.note(f"{what}: the run time is used")
        task = TraceTask(
            "processors",
            cpus,
            run_ns,
            memory_bytes=round(memory_kb * _KB),
            is_gang=True,
            requested_ns=max(requested_ns, run_ns),
        )
        return TraceJob(submit_ns, f"job-{row.number}{row.suffix}", (task,), rows)
    return None
