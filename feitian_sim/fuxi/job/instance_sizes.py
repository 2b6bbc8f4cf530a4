"""The input size, compute time and output size of each task instance, calculated before any instance runs.

The sizes are arrays indexed by instance number. They depend only on the plan, the input splits and the job's own random
streams, so they stay the same across JobMaster restarts and instance retries.
"""

from collections.abc import Sequence
from dataclasses import dataclass, replace

import numpy as np
import numpy.typing as npt

from feitian_sim.fuxi.job.plan import EdgePlan, JobPlan, TaskPlan
from feitian_sim.fuxi.job.program import InstanceView, ReadsPart, ask_amount
from feitian_sim.fuxi.job.split import Split, take_first_bytes
from feitian_sim.kernel import SECOND, Distribution, Stream

Ints = npt.NDArray[np.int64]


@dataclass(frozen=True, slots=True)
class TaskSizes:
    """The input bytes, compute times and output bytes of one task's instances."""

    input_bytes: Ints
    compute_ns: Ints
    output_bytes: Ints
    #: The parts of files that each instance reads; empty if the task reads none.
    splits: tuple[tuple[Split, ...], ...] = ()
    #: The description of each instance for the user's program; empty for a task without a program.
    sights: tuple[InstanceView, ...] = ()

    @property
    def instances(self) -> int:
        """The number of instances."""
        return len(self.compute_ns)


def compute_sizes(plan: JobPlan, splits: Sequence[Sequence[Split]], stream: Stream) -> list[TaskSizes]:
    """Return the instance sizes of every task. ``splits`` holds each task's input splits, in file order."""
    sized: list[TaskSizes] = []
    for task, parts in zip(plan.tasks, splits, strict=True):
        count = task.instances or max(1, len(parts))
        dealt = _combine(parts, count, task.split_bytes) if task.combines_splits and parts else _deal_splits(parts, count)
        input_bytes = _sum_lengths(dealt, count)
        takes = [divide_output(edge, sized[edge.source].output_bytes, count) for edge in task.edges]
        input_bytes = sum(takes, input_bytes)
        if task.program is not None:
            sized.append(_ask_program(plan, task, input_bytes, dealt, takes))
        else:
            sized.append(TaskSizes(input_bytes, *_draw_sizes(task, input_bytes, stream.child(task.name)), dealt))
    return sized


def _sum_lengths(dealt: Sequence[Sequence[Split]], count: int) -> Ints:
    if not dealt:
        return np.zeros(count, dtype=np.int64)
    return np.array([sum(part.length_bytes for part in own) for own in dealt], dtype=np.int64)


def divide_output(edge: EdgePlan, output_bytes: Ints, consumers: int) -> Ints:
    """Return the bytes that each instance of the consuming task reads from the upstream task on ``edge``."""
    total = int(output_bytes.sum())
    if edge.pattern == "none" or not total:
        return np.zeros(consumers, dtype=np.int64)
    if edge.pattern == "broadcast":
        return np.full(consumers, total, dtype=np.int64)
    if edge.pattern == "one-to-one":
        producers = len(output_bytes)
        if producers >= consumers:
            owner = np.arange(producers) * consumers // producers
            summed = np.zeros(consumers, dtype=np.int64)
            np.add.at(summed, owner, output_bytes)
            return summed
        source = np.arange(consumers) * producers // consumers
        shared: Ints = output_bytes[source] // np.bincount(source, minlength=producers)[source]
        return shared
    if edge.shares:
        parts: Ints = (total * np.array(edge.shares)).astype(np.int64)
        return parts
    # An even shuffle: the parts differ by at most one byte, so that they add up.
    return total // consumers + (np.arange(consumers) < total % consumers).astype(np.int64)


def find_producers(edge: EdgePlan, consumer: int, producers: int, consumers: int) -> tuple[int, int]:
    """Return the half-open range of producer instances whose output ``consumer`` reads from."""
    if edge.pattern == "none":
        return 0, 0
    if edge.pattern != "one-to-one":
        return 0, producers
    if producers < consumers:
        source = consumer * producers // consumers
        return source, source + 1
    return -(-consumer * producers // consumers), -(-(consumer + 1) * producers // consumers)


def _deal_splits(parts: Sequence[Split], count: int) -> tuple[tuple[Split, ...], ...]:
    """Divide the input splits into ``count`` consecutive ranges, one for each task instance."""
    if not parts:
        return ()
    edges = [number * len(parts) // count for number in range(count + 1)]
    return tuple(tuple(parts[edges[number] : edges[number + 1]]) for number in range(count))


def _combine(parts: Sequence[Split], count: int, split_bytes: int) -> tuple[tuple[Split, ...], ...]:
    """Give each instance the next ``split_bytes`` of the input, like Hadoop's CombineFileInputFormat."""
    dealt: list[list[Split]] = [[] for _ in range(count)]
    dealt_bytes = 0
    for part in parts:
        offset_bytes = part.offset_bytes
        end_bytes = offset_bytes + part.length_bytes
        while offset_bytes < end_bytes:
            instance, used_bytes = divmod(dealt_bytes, split_bytes)
            length_bytes = min(end_bytes - offset_bytes, split_bytes - used_bytes)
            dealt[min(instance, count - 1)].append(replace(part, offset_bytes=offset_bytes, length_bytes=length_bytes))
            offset_bytes += length_bytes
            dealt_bytes += length_bytes
    return tuple(tuple(own) for own in dealt)


def _draw_sizes(task: TaskPlan, input_bytes: Ints, draws: Stream) -> tuple[Ints, Ints]:
    count = len(input_bytes)
    compute_ns = _draw_amounts(task.time_ns, count, draws.child("time"))
    if task.rate_bytes_per_s:
        # In two steps: bytes times nanoseconds would not fit into 64 bits.
        seconds, rest = np.divmod(input_bytes, task.rate_bytes_per_s)
        compute_ns = compute_ns + seconds * SECOND + rest * SECOND // task.rate_bytes_per_s
    output_bytes = _draw_amounts(task.output_bytes, count, draws.child("output"))
    if task.output_ratio:
        output_bytes = output_bytes + (input_bytes * task.output_ratio).astype(np.int64)
    return compute_ns, output_bytes


def _draw_amounts(amount: int | Distribution | tuple[int, ...], count: int, draws: Stream) -> Ints:
    if isinstance(amount, Distribution):
        return amount.draw_samples(draws, count)
    if isinstance(amount, tuple):
        return np.array(amount, dtype=np.int64)
    return np.full(count, amount, dtype=np.int64)


def _ask_program(
    plan: JobPlan, task: TaskPlan, offered: Ints, dealt: tuple[tuple[Split, ...], ...], takes: Sequence[Ints]
) -> TaskSizes:
    """Call the user's program to get each task instance's read size, compute time and output size."""
    program = task.program
    assert program is not None, f"{task.name} has no program"
    before = [plan.tasks[edge.source].name for edge in task.edges]
    sights = tuple(
        InstanceView(
            plan.name,
            task.name,
            number,
            len(offered),
            int(size),
            dealt[number] if dealt else (),
            {name: int(take[number]) for name, take in zip(before, takes, strict=True)},
        )
        for number, size in enumerate(offered)
    )
    input_bytes = offered
    if dealt and isinstance(program, ReadsPart):
        of_files = _sum_lengths(dealt, len(offered))
        dealt = tuple(take_first_bytes(sight.files, ask_amount(program, "read_bytes", sight)) for sight in sights)
        input_bytes = offered - of_files + _sum_lengths(dealt, len(offered))
    compute_ns = np.array([ask_amount(program, "compute_ns", sight) for sight in sights], dtype=np.int64)
    output_bytes = np.array([ask_amount(program, "output_bytes", sight) for sight in sights], dtype=np.int64)
    return TaskSizes(input_bytes, compute_ns, output_bytes, dealt, sights)
