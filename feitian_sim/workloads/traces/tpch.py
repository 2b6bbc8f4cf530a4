"""Reader of TPC-H queries as Spark stage graphs with measured times (Decima, SIGCOMM 2019).

Published at github.com/hongzimao/decima-sim. A query becomes a job, and a stage a task whose instances each run for the
stage's mean measured time. Decima's slower first wave on each executor is left out, because the simulation already models
worker start-up.
"""

from collections.abc import Iterator
from pathlib import Path
from typing import Any

from feitian_sim.kernel import MILLISECOND
from feitian_sim.workloads.traces.account import TraceAccount
from feitian_sim.workloads.traces.documents import BadDocumentError, read_document, read_member, read_number
from feitian_sim.workloads.traces.job import TraceJob, TraceTask, find_cycle


def read_tpch(path: Path, account: TraceAccount) -> Iterator[TraceJob]:
    """Yield one job per TPC-H query and data size, all arriving at time 0."""
    queries = read_document(path, account)
    if queries is None:
        return
    if not isinstance(queries, list):
        account.record_bad_row(path, 1, "a list of queries is needed")
        account.close()
        return
    for index, query in enumerate(queries):
        try:
            job = _parse_job(query, f"query [{index}]")
        except BadDocumentError as error:
            account.record_bad_row(path, 1, str(error))
            continue
        account.rows += job.rows
        account.jobs_read += 1
        account.edges_read += job.edges
        if find_cycle(job.tasks):
            account.drop("its job goes in a circle", job.rows, work=job.core_seconds)
            continue
        yield job
    account.close()


def _parse_job(query: Any, where: str) -> TraceJob:
    stages = read_member(query, "stages", list, where)
    if not stages:
        raise BadDocumentError(f"{where} has no stages")
    positions = {read_member(stage, "id", int, f"{where} stage"): index for index, stage in enumerate(stages)}
    parents: list[dict[int, None]] = [{} for _ in stages]
    for edge in read_member(query, "edges", list, where, []):
        if not isinstance(edge, list) or len(edge) != 2 or any(end not in positions for end in edge):
            raise BadDocumentError(f"{where} has the edge {edge!r}: two ids of its stages are needed")
        parents[positions[edge[1]]][positions[edge[0]]] = None
    tasks = []
    for stage, waits in zip(stages, parents, strict=True):
        instances = read_member(stage, "num_tasks", int, f"{where} stage {stage['id']}")
        if instances < 1:
            raise BadDocumentError(f"{where} stage {stage['id']} has {instances} tasks")
        duration_ns = round(read_number(stage, "mean_task_ms", where) * MILLISECOND)
        tasks.append(TraceTask(f"stage-{stage['id']}", instances, duration_ns, parents=tuple(waits)))
    name = f"q{read_member(query, 'query', int, where)}-{read_member(query, 'size', str, where)}"
    return TraceJob(0, name, tuple(tasks), rows=len(tasks))
