"""The commit of a job's output in Pangu, after MapReduce (OSDI 2004, section 3.3) and Hadoop's FileOutputCommitter.

Each attempt writes files of its own into the job's staging directory, where later tasks of the job read them. The
snapshot records one attempt of each instance. Once all are recorded, the JobMaster renames their files into the output
directories. A final name is the same for all attempts, so the commit can be repeated by a successor, also beside a
JobMaster that is cut off. The FuxiMaster deletes the rest (:mod:`..master.output_cleaner`).
"""

from collections.abc import Generator, Iterable, Mapping, Sequence
from typing import Any
from urllib.parse import quote

from feitian_sim.fuxi.job.data_program import Content
from feitian_sim.fuxi.job.effects import Piece
from feitian_sim.fuxi.job.task_master import TaskMaster
from feitian_sim.kernel import Simulation, Steps
from feitian_sim.pangu.client import PanguClient
from feitian_sim.pangu.client.directories import list_paths, run_in_batches
from feitian_sim.pangu.client.retry import PanguRejected

#: Holds a staging directory for each job.
STAGING = "/fuxi/_temporary/"
#: Ends the name of a staged file, but for the suffix that a program may add.
_EXTENSION = ".tmp"


def format_staging_directory(app: str) -> str:
    """Return the directory, ending in a slash, to which a job's attempts write."""
    return f"{STAGING}{app}/"


def format_staged_path(app: str, piece: Piece) -> str:
    """Return the path to which an attempt writes."""
    task, instance, attempt = piece
    return f"{format_staging_directory(app)}part-{instance:06d}.{task}.{attempt}{_EXTENSION}"


def is_output_of(app: str, path: str) -> bool:
    """Return whether ``path`` is the final name of one of a job's files."""
    name = path.rpartition("/")[2]
    return name.partition(".")[2].startswith(f"{quote(app)}@")


def plan_commit(app: str, tasks: Sequence[TaskMaster]) -> dict[str, str]:
    """Map the staged path of each committed attempt to its final path. All ``tasks`` must be done.

    A final name includes the job and the task, so several of these can add to one directory.
    """
    final_paths = {}
    for task in tasks:
        if directory := task.plan.output_path:
            for instance, attempt in enumerate(task.table.attempt):
                staged = format_staged_path(app, (task.number, instance, attempt))
                final_paths[staged] = f"{directory}/part-{instance:06d}.{quote(app)}@{task.number}"
    return final_paths


def select_renames(paths: Iterable[str], final_paths: Mapping[str, str]) -> dict[str, str]:
    """Map those of the staged ``paths`` that committed attempts have written to their final paths, with suffixes."""
    renames = {}
    for path in paths:
        directory, _, name = path.rpartition("/")
        stem, _, suffix = name.partition(_EXTENSION)
        if final_path := final_paths.get(f"{directory}/{stem}{_EXTENSION}"):
            renames[path] = final_path + suffix
    return renames


def commit_files(
    sim: Simulation, client: PanguClient, app: str, final_paths: Mapping[str, str], contents: dict[str, Content]
) -> Generator[Any, Any]:
    """Rename the committed files that are still staged, and their ``contents``. Raises the errors of Pangu."""

    def rename(path: str, final_path: str) -> Steps:
        if path in contents:
            # Before the call: the process may die without its answer.
            contents.setdefault(final_path, contents.pop(path))
        try:
            yield from client.rename(path, final_path)
        except PanguRejected:
            # Another JobMaster, or a call that timed out, may have renamed it.
            if not (yield from client.exists(final_path)):
                raise

    staged = yield from list_paths(client, format_staging_directory(app))
    renames = select_renames(staged, final_paths)
    yield from run_in_batches(sim, [rename(path, final_path) for path, final_path in renames.items()])
