"""Reader of Alibaba's cluster traces of 2018 and 2017: ``batch_task.csv``, whose jobs Fuxi ran.

Published by the Alibaba Cluster Trace Program (github.com/alibaba/clusterdata). Resource requests are per task instance:
CPU with 100 for a core, and memory as a share of a machine, in percent (2018) or as a fraction (2017). Times are whole
seconds, and a duration spans a whole task, with all waves of its instances.

Quirks: no header in the published file; ``instance_num`` written as 1.0; blank resource requests; unfinished or failed
tasks, whose times mean nothing; ends before starts; names cut at 50 characters (see ``dag_names``). Recorded start times
do not give the order of tasks: two thirds of the children started before their parents' end.
"""

from collections.abc import Callable, Iterator
from pathlib import Path

from feitian_sim.workloads.traces.account import BadRowError, TraceAccount
from feitian_sim.workloads.traces.dag_names import DagName, read_name
from feitian_sim.workloads.traces.grouping import TaskRow, group_into_jobs
from feitian_sim.workloads.traces.job import WHOLE_MACHINE_PPM, TraceJob, TraceTask
from feitian_sim.workloads.traces.rows import parse_integer, parse_number, parse_seconds, read_table_rows

_2018 = ("task_name", "instance_num", "job_name", "task_type", "status", "start_time", "end_time", "plan_cpu", "plan_mem")
_HOUR = ("arrive_s", "job_name", "task_name", "duration_s", "plan_cpu", "plan_mem", "instance_num")
_2017 = (
    "create_timestamp", "modify_timestamp", "job_id", "task_id", "instance_num", "status", "plan_cpu", "plan_mem",
)  # fmt: skip
_TEXTS = ("task_name", "job_name", "job_id", "task_id", "status")
_UNREAD = ("task_type",)

#: Used for a blank plan: the most common one of 2018 (100 = a core; 0.2 % of a machine).
_PLAN_CPU, _PLAN_MEM_2018, _PLAN_MEM_2017 = "100.0", "0.2", "0.002"
_PERCENT, _FRACTION = WHOLE_MACHINE_PPM // 100, WHOLE_MACHINE_PPM
_NO_DAG = DagName(None)


def read_2018(path: Path, account: TraceAccount) -> Iterator[TraceJob]:
    """Jobs of cluster-trace-v2018 ``batch_task.csv``, in the order of the file."""
    return _read(path, account, _2018, _parse_2018_row)


def read_hour(path: Path, account: TraceAccount) -> Iterator[TraceJob]:
    """Yield the jobs of the ``alibaba-hour`` format, which gives an arrival time for each job."""
    return _read(path, account, _HOUR, _parse_hour_row)


def read_2017(path: Path, account: TraceAccount) -> Iterator[TraceJob]:
    """Yield the jobs of cluster-trace-v2017 ``batch_task.csv``.

    A job's tasks are independent, and all arrive with its earliest task.
    """
    return _read(path, account, _2017, _parse_2017_row)


Reader = Callable[[list[str], TraceAccount], TaskRow]


def _read(path: Path, account: TraceAccount, columns: tuple[str, ...], reader: Reader) -> Iterator[TraceJob]:
    def parse_rows() -> Iterator[TaskRow]:
        for line, cells in read_table_rows(path, account, columns, texts=_TEXTS, unread=_UNREAD):
            try:
                row = reader(cells, account)
            except BadRowError as error:
                account.record_bad_row(path, line, str(error))
            else:
                account.rows += 1
                yield row

    return group_into_jobs(parse_rows(), account)


def _parse_2018_row(cells: list[str], account: TraceAccount) -> TaskRow:
    name, instances, job, _type, status, start, end, cpu, memory = (cell.strip() for cell in cells)
    start_ns = parse_seconds(start, "start_time")
    duration_ns = parse_seconds(end, "end_time") - start_ns
    reason = _find_drop_reason(status, instances, duration_ns)
    if not reason:
        _note_fraction(instances, account)
    task = _parse_task(name, instances, duration_ns, cpu, memory or _PLAN_MEM_2018, _PERCENT, reason, account)
    # A task that never started has the start time 0, whatever its end.
    has_work = bool(instances) and duration_ns >= 0 and (not reason or start_ns > 0 or not duration_ns)
    return TaskRow(_require_name(job), start_ns, task, read_name(name), reason, has_work)


def _parse_hour_row(cells: list[str], account: TraceAccount) -> TaskRow:
    arrive, job, name, duration, cpu, memory, instances = (cell.strip() for cell in cells)
    duration_ns = parse_seconds(duration, "duration_s")
    reason = _find_drop_reason("Terminated", instances, duration_ns)
    task = _parse_task(name, instances, duration_ns, cpu, memory or _PLAN_MEM_2018, _PERCENT, reason, account)
    return TaskRow(_require_name(job), parse_seconds(arrive, "arrive_s"), task, read_name(name), reason, not reason)


def _parse_2017_row(cells: list[str], account: TraceAccount) -> TaskRow:
    create, modify, job, name, instances, status, cpu, memory = (cell.strip() for cell in cells)
    create_ns = parse_seconds(create, "create_timestamp")
    duration_ns = parse_seconds(modify, "modify_timestamp") - create_ns
    reason = _find_drop_reason(status, instances, duration_ns)
    task = _parse_task(name, instances, duration_ns, cpu, memory or _PLAN_MEM_2017, _FRACTION, reason, account)
    return TaskRow(_require_name(job), create_ns, task, _NO_DAG, reason, bool(instances and cpu) and duration_ns >= 0)


def _require_name(job: str) -> str:
    if not job:
        raise BadRowError("the job's name is blank")
    return job


def _find_drop_reason(status: str, instances: str, duration_ns: int) -> str:
    if status != "Terminated":
        return f"status {status or 'blank'}"
    if not instances:
        return "no number of instances"
    return "ends before it starts" if duration_ns < 0 else ""


def _note_fraction(instances: str, account: TraceAccount) -> None:
    if "." in instances:
        account.note("number of instances written with a point")


def _parse_task(
    name: str, instances: str, duration_ns: int, cpu: str, memory: str, unit: int, reason: str, account: TraceAccount
) -> TraceTask:
    if not name:
        raise BadRowError("the task's name is blank")
    if not cpu and not reason:
        account.note("blank plan: the most common one is used")
    return TraceTask(
        name,
        parse_integer(instances or "1", "instance_num", minimum=1),
        max(0, duration_ns),
        cpu_millicores=max(1, round(_parse_non_negative(cpu or _PLAN_CPU, "plan_cpu") * 10)),
        memory_ppm=max(1, round(_parse_non_negative(memory, "plan_mem") * unit)),
    )


def _parse_non_negative(text: str, what: str) -> float:
    value = parse_number(text, what)
    if value < 0:
        raise BadRowError(f"{what} is {text}: below 0")
    return value
