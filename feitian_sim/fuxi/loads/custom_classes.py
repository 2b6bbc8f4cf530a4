"""Finds the user-defined classes that Fuxi's loads refer to; see ``LoadKind.classes``."""

from collections.abc import Callable, Iterator, Mapping
from pathlib import Path
from typing import Any

from feitian_sim.fuxi.job.description import TaskConfig
from feitian_sim.fuxi.job.program import JobProgram, TaskProgram, is_reference
from feitian_sim.fuxi.loads.config import FuxiJobsLoad
from feitian_sim.fuxi.loads.custom_jobs import OwnJob
from feitian_sim.fuxi.loads.job_templates import JobFile
from feitian_sim.fuxi.loads.service_config import FuxiServiceLoad
from feitian_sim.kernel import ScenarioError
from feitian_sim.runtime.custom_classes import Named, split_reference
from feitian_sim.runtime.lint import KeyPath
lazy from feitian_sim.fuxi.service.hotspot import HotspotPolicy
lazy from feitian_sim.fuxi.service.program import PartitionProgram


def list_job_load_classes(
    path: KeyPath, load: FuxiJobsLoad, data: Any, data_file: Callable[[str], Path]
) -> Iterator[Named]:
    """Yield the user-defined program classes named by the load's jobs and their tasks."""
    for number, choice in enumerate(load.jobs):
        top = _locate_job(data, (*path, "jobs", number))
        yield from _list_job_classes(data, top, choice.job, data_file)


def list_service_classes(path: KeyPath, load: FuxiServiceLoad, *_: object) -> Iterator[Named]:
    """Yield the user-defined classes named by the service's roles and its hot-spot policy."""
    service = load.service
    for name, role in service.roles.items():
        if is_reference(role.program):
            yield Named((*path, "service", "roles", name, "program"), role.program, {}, PartitionProgram, ("load",))
    if service.partitions is not None and is_reference(service.partitions.hot.kind):
        key = (*path, "service", "partitions", "hot", "kind")
        yield Named(key, service.partitions.hot.kind, {}, HotspotPolicy, ("relieve",))


def _list_job_classes(data: Any, top: KeyPath, job: Any, data_file: Callable[[str], Path]) -> Iterator[Named]:
    if isinstance(job, OwnJob):
        reported = _look_up(data, top)
        place = (
            (*top, "kind") if isinstance(reported, Mapping) and is_reference(reported.get("kind")) else (*top, "program")
        )
        yield Named(top, job.program, job.options, JobProgram, ("describe",), place)
        return
    if isinstance(job, JobFile):
        try:
            tasks: Mapping[str, Any] = job.read(data_file(job.file)).tasks
        except ScenarioError:
            # The load reports it when it reads the file for the run.
            return
        yield from _list_task_classes(tasks, (*top, "file"), at_file=True)
    elif hasattr(job, "tasks"):
        yield from _list_task_classes(job.tasks, (*top, "tasks"))
    else:
        yield from _list_task_classes({name: getattr(job, name) for name in type(job).model_fields}, top)


def _list_task_classes(tasks: Mapping[str, Any], path: KeyPath, *, at_file: bool = False) -> Iterator[Named]:
    for name, task in tasks.items():
        if isinstance(task, TaskConfig) and task.program is not None:
            reference, options = split_reference(task.program)
            place = (*path, name, "program")
            yield Named(
                place, reference, options, TaskProgram, ("compute_ns", "output_bytes"), path if at_file else place
            )


def _locate_job(data: Any, number: KeyPath) -> KeyPath:
    """The key path of a job, which is written either under ``job`` or directly."""
    reported = _look_up(data, number)
    return (*number, "job") if isinstance(reported, Mapping) and "job" in reported else number


def _look_up(data: Any, path: KeyPath) -> Any:
    reported = data
    for part in path:
        reported = reported[part]
    return reported
