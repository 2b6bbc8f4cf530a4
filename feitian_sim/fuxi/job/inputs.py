"""The splits of a job's input files (F8): each is a part of a file, with the machines that store it.

1. Expand each pattern of a task to paths, and ask Pangu for the chunks of each file (:func:`locate_splits`).
2. Cut each file into splits: one for each chunk, or of the size that the task names (:func:`cut_into_splits`).
3. A split prefers the machines that store most of its bytes (Dean and Ghemawat, "MapReduce", OSDI 2004, section 3.4).
"""

from collections.abc import Generator, Sequence
from fnmatch import fnmatchcase
from typing import Any, Protocol

from feitian_sim.fuxi.job.plan import JobPlan, TaskPlan
from feitian_sim.fuxi.job.split import Split, take_first_bytes
from feitian_sim.kernel import SimulatedError
from feitian_sim.pangu.client import PanguClient
from feitian_sim.pangu.messages.master import Located


class NoSuchInput(SimulatedError):
    """A job names a file that Pangu does not have."""


def locate_splits(plan: JobPlan, client: PanguClient | None) -> Generator[Any, Any, list[list[Split]]]:
    """Return the splits of each task of a job. Raises :class:`NoSuchInput`, and the errors of Pangu."""
    splits: list[list[Split]] = []
    for task in plan.tasks:
        task_splits: list[Split] = []
        if task.files:
            if client is None:
                raise NoSuchInput(f"task {task.name} reads {task.files[0]}, and this cell has no Pangu")
            for pattern in task.files:
                task_splits += yield from _locate_pattern(task, pattern, client)
            if task.input_bytes:
                task_splits = list(take_first_bytes(task_splits, task.input_bytes))
        splits.append(task_splits)
    return splits


def _locate_pattern(task: TaskPlan, pattern: str, client: PanguClient) -> Generator[Any, Any, list[Split]]:
    paths = [pattern]
    if "*" in pattern or "?" in pattern:
        folder, _, wanted = pattern.rpartition("/")
        names = yield from client.list(f"{folder}/")
        paths = [f"{folder}/{name}" for name in names if not name.endswith("/") and fnmatchcase(name, wanted)]
    found: list[Split] = []
    for path in paths:
        located: Located = yield from client.locate(path)
        found += cut_into_splits(path, located.places, task.split_bytes)
    if not found:
        raise NoSuchInput(f"task {task.name} reads {pattern}, and there is nothing of that name in Pangu")
    return found


class Place(Protocol):
    """A chunk of a file, in either model of Pangu."""

    @property
    def length_bytes(self) -> int:
        """Its size."""

    @property
    def servers(self) -> tuple[int, ...]:
        """The machines that store it."""


def cut_into_splits(path: str, places: Sequence[Place], split_bytes: int) -> list[Split]:
    """Divide a file into splits of ``split_bytes``, or into one split per chunk if that is 0."""
    chunks: list[Split] = []
    file_bytes = 0
    for place in places:
        chunks.append(Split(path, file_bytes, place.length_bytes, place.servers))
        file_bytes += place.length_bytes
    if not split_bytes:
        return [chunk for chunk in chunks if chunk.length_bytes]
    splits: list[Split] = []
    first_chunk = 0
    for start_bytes in range(0, file_bytes, split_bytes):
        length_bytes = min(split_bytes, file_bytes - start_bytes)
        while first_chunk + 1 < len(chunks) and chunks[first_chunk + 1].offset_bytes <= start_bytes:
            first_chunk += 1
        machines = _find_best_machines(chunks[first_chunk:], start_bytes, start_bytes + length_bytes)
        splits.append(Split(path, start_bytes, length_bytes, machines))
    return splits


def _find_best_machines(chunks: Sequence[Split], start_bytes: int, end_bytes: int) -> tuple[int, ...]:
    """Return the machines that store the most bytes of a range that starts in the first of ``chunks``."""
    bytes_by_machine: dict[int, int] = {}
    for chunk in chunks:
        if chunk.offset_bytes >= end_bytes:
            break
        overlap_bytes = min(end_bytes, chunk.offset_bytes + chunk.length_bytes) - max(start_bytes, chunk.offset_bytes)
        for machine in chunk.machines:
            bytes_by_machine[machine] = bytes_by_machine.get(machine, 0) + overlap_bytes
    max_bytes = max(bytes_by_machine.values(), default=0)
    return tuple(machine for machine, stored_bytes in bytes_by_machine.items() if stored_bytes == max_bytes)
