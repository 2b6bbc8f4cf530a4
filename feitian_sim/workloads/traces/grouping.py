"""Groups a trace's rows into jobs. Dependencies bypass dropped tasks, and cyclic jobs are dropped.

Rows of one job are adjacent in every published file, so only one job at a time is in memory. If a job's name appears
again later, its first part is no longer in memory: the later rows are dropped and counted.
"""

from collections.abc import Iterable, Iterator
from dataclasses import dataclass, replace
from hashlib import blake2b
from itertools import groupby
from operator import attrgetter

from feitian_sim.kernel import SECOND
from feitian_sim.workloads.traces.account import TraceAccount
from feitian_sim.workloads.traces.dag_names import DagName
from feitian_sim.workloads.traces.job import TraceJob, TraceTask, find_cycle


@dataclass(frozen=True, slots=True)
class TaskRow:
    """One parsed trace row, a task. If it is unusable, ``dropped`` says why; its dependencies still apply."""

    job: str
    arrive_ns: int
    task: TraceTask
    dag: DagName
    dropped: str = ""
    #: Whether the task's duration and number of instances are those of the row, and not stand-ins.
    has_work: bool = True


def group_into_jobs(rows: Iterable[TaskRow], account: TraceAccount) -> Iterator[TraceJob]:
    """Group consecutive task rows into jobs, in file order. The caller counts the rows that it keeps."""
    # Digests of eight bytes: four million names of a whole trace would take half a gigabyte.
    seen: set[bytes] = set()
    for name, group in groupby(rows, key=attrgetter("job")):
        together = list(group)
        account.jobs_read += 1
        account.edges_read += sum(row.dag.written for row in together)
        digest = blake2b(name.encode(), digest_size=8).digest()
        if digest in seen:
            account.jobs_read -= 1
            _drop("apart from the other rows of its job", together, account)
            continue
        seen.add(digest)
        job = _build_job(name, together, account)
        if job is not None:
            yield job


def _drop(reason: str, rows: list[TaskRow], account: TraceAccount) -> None:
    for row in rows:
        account.drop(reason, work=row.task.millicore_ns / (1000 * SECOND) if row.has_work else None)


def _build_job(name: str, rows: list[TaskRow], account: TraceAccount) -> TraceJob | None:
    used: list[TaskRow] = []
    taken: set[tuple[str, int | None]] = set()
    for row in rows:
        same = (row.task.name if row.dag.number is None else "", row.dag.number)
        if row.dropped:
            _drop(row.dropped, [row], account)
        elif same in taken:
            _drop("a task of that name again", [row], account)
        else:
            taken.add(same)
            used.append(row)
    if not used:
        return None
    tasks = _resolve_parents(rows, used, account)
    if round_trip := find_cycle(tasks):
        _drop("its job goes in a circle", used, account)
        account.note(f"circle in {name}: {' -> '.join(round_trip)}")
        return None
    account.note("name cut at 50 characters: its last parent is not used", sum(row.dag.cut for row in used))
    return TraceJob(min(row.arrive_ns for row in used), name, tasks, rows=len(used))


def _resolve_parents(rows: list[TaskRow], used: list[TaskRow], account: TraceAccount) -> tuple[TraceTask, ...]:
    """Return the tasks with their parents resolved to indexes. A dropped parent is replaced by its own parents."""
    positions = {row.dag.number: position for position, row in enumerate(used) if row.dag.number is not None}
    through = {row.dag.number: row.dag.parents for row in rows if row.dag.number is not None}
    tasks = []
    for row in used:
        parents: dict[int, None] = {}
        missing = own = False
        pending = list(row.dag.parents)
        passed: set[int] = set()
        while pending:
            number = pending.pop(0)
            if number == row.dag.number:
                own = True
            elif number in positions:
                parents[positions[number]] = None
            elif number not in passed:
                passed.add(number)
                missing = True
                pending.extend(through.get(number, ()))
        if missing:
            account.note("waits for a task that is not there: waits for what that one waited for")
        if own:
            account.note("waits for itself: that edge is not used")
        tasks.append(replace(row.task, parents=tuple(sorted(parents))))
    return tuple(tasks)
