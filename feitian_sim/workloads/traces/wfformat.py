"""Reader of WfFormat 1.5 (github.com/wfcommons/WfFormat): one recorded run of a scientific workflow per file and job.

A task of the workflow has one instance, which takes ``runtimeInSeconds`` (0 where the execution does not say). Files
that no task writes are external input; the others come from the tasks that write them.
"""

from collections.abc import Iterator
from pathlib import Path
from typing import Any

from feitian_sim.kernel import SECOND
from feitian_sim.workloads.traces.account import TraceAccount
from feitian_sim.workloads.traces.documents import BadDocumentError, read_document, read_member, read_number
from feitian_sim.workloads.traces.job import TraceJob, TraceTask, find_cycle

VERSION = "1.5"


def read_wfformat(path: Path, account: TraceAccount) -> Iterator[TraceJob]:
    """Yield the file's workflow as a single job that arrives at time 0."""
    document = read_document(path, account)
    if document is None:
        return
    try:
        job = _parse_job(path, document, account)
    except BadDocumentError as error:
        account.record_bad_row(path, 1, str(error))
        account.close()
        return
    account.jobs_read += 1
    account.rows += job.rows
    account.edges_read += job.edges
    if round_trip := find_cycle(job.tasks):
        account.drop("its job goes in a circle", job.rows, work=job.core_seconds)
        account.note(f"circle in {job.name}: {' -> '.join(round_trip)}")
        return
    yield job


def _parse_job(path: Path, document: Any, account: TraceAccount) -> TraceJob:
    version = read_member(document, "schemaVersion", str, "the document", "not given")
    if version != VERSION:
        account.note(f"schema version {version}, read as {VERSION}")
    workflow = read_member(document, "workflow", dict, "the document")
    specification = read_member(workflow, "specification", dict, "workflow")
    tasks = read_member(specification, "tasks", list, "workflow.specification")
    if not tasks:
        raise BadDocumentError("workflow.specification.tasks is empty")
    sizes = {
        read_member(entry, "id", str, "a file"): round(read_number(entry, "sizeInBytes", f"file {entry.get('id')}"))
        for entry in read_member(specification, "files", list, "workflow.specification", [])
    }
    executed = {
        read_member(entry, "id", str, "a task of workflow.execution"): entry
        for entry in workflow.get("execution", {}).get("tasks", [])
    }
    positions = {read_member(task, "id", str, f"tasks[{index}]"): index for index, task in enumerate(tasks)}
    if len(positions) < len(tasks):
        raise BadDocumentError("two tasks of workflow.specification have the same id")
    produced = {name for task in tasks for name in task.get("outputFiles", ())}
    made = tuple(_parse_task(task, positions, sizes, executed, produced, account) for task in tasks)
    name = path.name.removesuffix(".gz").removesuffix(".json")
    return TraceJob(0, name, made, rows=len(made))


def _parse_task(
    task: Any,
    positions: dict[str, int],
    sizes: dict[str, int],
    executed: dict[str, Any],
    produced: set[str],
    account: TraceAccount,
) -> TraceTask:
    name = task["id"]
    where = f"task {name}"
    parents = read_member(task, "parents", list, where, [])
    unknown = [parent for parent in parents if parent not in positions]
    if unknown:
        raise BadDocumentError(f"{where} waits for {unknown[0]!r}, which the workflow does not have")
    run = executed.get(name, {})
    if not run:
        account.note("task without an execution: it takes no time")
    read = read_member(task, "inputFiles", list, where, [])
    return TraceTask(
        name,
        1,
        duration_ns=round(read_number(run, "runtimeInSeconds", where, 0) * SECOND),
        cpu_millicores=max(1, round(read_number(run, "coreCount", where, 1) * 1000)),
        memory_bytes=round(read_number(run, "memoryInBytes", where, 0)),
        parents=tuple(dict.fromkeys(positions[parent] for parent in parents)),
        input_bytes=sum(sizes.get(file_id, 0) for file_id in read if file_id not in produced),
        shuffle_bytes=sum(sizes.get(file_id, 0) for file_id in read if file_id in produced),
        output_bytes=sum(sizes.get(file_id, 0) for file_id in read_member(task, "outputFiles", list, where, [])),
    )
