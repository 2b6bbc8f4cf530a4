"""Contract tests for programs of tasks, jobs and service roles, and for hot-spot policies.

``check_task_program(MyMap())`` and the others raise AssertionError that says which rule was broken. Each program is
called twice, in different orders, for task instances and requests of all sizes. The answers must match, because a task
instance may be retried, have a backup attempt, or be queried by a restarted JobMaster.
"""

from collections.abc import Iterator, Mapping
from dataclasses import replace
from typing import Any

from feitian_sim.fuxi.job.description import JobDescription
from feitian_sim.fuxi.job.job_file import parse_job
from feitian_sim.fuxi.job.program import (
    InstanceView,
    JobProgram,
    JobView,
    MayFail,
    ReadsPart,
    TaskProgram,
    ask_amount,
    ask_failure,
)
from feitian_sim.fuxi.job.split import Split as FilePart
from feitian_sim.fuxi.service.hotspot import (
    HotLimits,
    HotspotPolicy,
    Merge,
    Move,
    PartitionView,
    Split,
    Step,
    WorkerView,
)
from feitian_sim.fuxi.service.messages import Request
from feitian_sim.fuxi.service.plain_program import PlainProgram
from feitian_sim.fuxi.service.program import PartitionProgram
from feitian_sim.fuxi.service.table import encode_integer_key
from feitian_sim.kernel import ScenarioError, Simulation, Stream
from feitian_sim.process_lock import hold_process_lock

_SIZES = (0, 1, 1 << 20, 1 << 40)
_JOBS = 5


@hold_process_lock()
def check_task_program(program: TaskProgram) -> None:
    """Raises AssertionError when ``program`` breaks the contract of :class:`TaskProgram`."""
    assert isinstance(program, TaskProgram), (
        f"{program!r} does not implement compute_ns(instance) or output_bytes(instance)"
    )
    sights = list(_build_instance_views())
    first = [_call_all_methods(program, sight) for sight in sights]
    again = [_call_all_methods(program, sight) for sight in reversed(sights)][::-1]
    for sight, answer, other in zip(sights, first, again, strict=True):
        assert answer == other, (
            f"{program!r} says {answer} of instance {sight.number} of {sight.instances}, and {other} when it is called "
            "again"
        )


def _call_all_methods(program: TaskProgram, sight: InstanceView) -> tuple[Any, ...]:
    """Return the validated results of each of the program's methods for one task instance."""
    offered = sum(part.length_bytes for part in sight.files)
    try:
        reported: list[Any] = [ask_amount(program, "compute_ns", sight), ask_amount(program, "output_bytes", sight)]
        if isinstance(program, ReadsPart):
            read = ask_amount(program, "read_bytes", sight)
            assert read <= offered, f"{program!r} reads {read} bytes of files that have {offered}"
            reported.append(read)
        if isinstance(program, MayFail):
            reported += [ask_failure(program, sight, attempt) for attempt in (1, 2, 100)]
    except ScenarioError as error:
        raise AssertionError(str(error)) from error
    return tuple(reported)


def _build_instance_views() -> Iterator[InstanceView]:
    for instances in (1, 3, 1000):
        for number in dict.fromkeys((0, instances // 2, instances - 1)):
            for size in _SIZES:
                first = FilePart("/data/a", 0, size // 2, (1, 2))
                files = (first, FilePart("/data/b", 7, size - size // 2)) if size else ()
                taken = {"before": size // 3}
                yield InstanceView("job", "task", number, instances, size + size // 3, files, taken)


@hold_process_lock()
def check_job_program(program: JobProgram) -> None:
    """Raises AssertionError when ``program`` breaks the contract of :class:`JobProgram`."""
    assert isinstance(program, JobProgram), f"{program!r} does not implement describe(job)"
    first = [_describe_job(program, number) for number in range(_JOBS)]
    again = [_describe_job(program, number) for number in reversed(range(_JOBS))][::-1]
    for number, (description, other) in enumerate(zip(first, again, strict=True)):
        assert description == other, f"{program!r} describes job {number} in two ways with the same draws"


def _describe_job(program: JobProgram, number: int) -> JobDescription:
    draws = Simulation(seed=1).stream("testing.programs", f"job-{number}")
    reported = program.describe(JobView(number, draws))
    if isinstance(reported, JobDescription):
        return reported
    assert isinstance(reported, Mapping), f"{program!r} gives {reported!r} for job {number}, not a mapping"
    try:
        return parse_job({"name": "job", **reported}, f"{program!r}, job {number}")
    except ScenarioError as error:
        raise AssertionError(str(error)) from error


@hold_process_lock()
def check_role_program(program: PartitionProgram) -> None:
    """Raises AssertionError when ``program`` breaks the contract of :class:`PartitionProgram`.

    Without a simulated cluster, only the request costs of a :class:`PlainProgram` subclass can be checked.
    """
    assert isinstance(program, PartitionProgram), f"{program!r} does not implement load(context)"
    if not isinstance(program, PlainProgram):
        return
    requests = [
        Request("service", 1, encode_integer_key(key), write, None, size)
        for key in (0, 1 << 40)
        for write in (False, True)
        for size in (1, 256, 1 << 30)
    ]
    first, again = ([program.compute_ns(request, _create_stream()) for request in requests] for _ in range(2))
    for request, took, other in zip(requests, first, again, strict=True):
        assert isinstance(took, int), f"{program!r} says {took!r} of {request}: whole nanoseconds are wanted"
        assert took >= 0, f"{program!r} says {took} ns of {request}"
        assert took == other, f"{program!r} says {took} ns of {request}, and {other} when it is called again"


def _create_stream() -> Stream:
    return Simulation(seed=1).stream("testing.programs", "role")


@hold_process_lock()
def check_hotspot_policy(policy: HotspotPolicy) -> None:
    """Raises AssertionError when ``policy`` breaks the contract of :class:`HotspotPolicy`."""
    assert isinstance(policy, HotspotPolicy), f"{policy!r} does not implement relieve(partitions, workers, limits)"
    limits = HotLimits(500.0, 800.0, 2.0, 12)
    for rates in ((0.0,) * 8, (100.0,) * 8, (5000.0,) + (10.0,) * 7, tuple(float(100 * place) for place in range(8))):
        partitions = [
            PartitionView(place + 1, 1 + place % 4, rate, 1000, next=(place + 2) % 9) for place, rate in enumerate(rates)
        ]
        # The last partition cannot be split, and one worker has no partition.
        partitions[-1] = replace(partitions[-1], can_split=False)
        _check_steps(policy, partitions, limits)
    assert not policy.relieve([], [], limits), f"{policy!r} returns steps without any partitions"


def _check_steps(policy: HotspotPolicy, partitions: list[PartitionView], limits: HotLimits) -> None:
    loads = {
        number: [partition.per_s for partition in partitions if partition.worker == number] for number in range(1, 6)
    }
    workers = [WorkerView(number, sum(per_s), len(per_s)) for number, per_s in loads.items()]
    steps = policy.relieve(list(partitions), list(workers), limits)
    again = policy.relieve(list(partitions), list(workers), limits)
    where = f"{policy!r} for {[partition.per_s for partition in partitions]} requests/s"
    assert steps == again, f"{where}: {steps}, then {again}"
    known = {partition.number: partition for partition in partitions}
    touched = [number for step in steps for number in _list_touched_partitions(step)]
    assert len(set(touched)) == len(touched), f"{where}: a partition is touched twice: {steps}"
    for number in touched:
        assert number in known, f"{where}: there is no partition {number}"
    for step in steps:
        match step:
            case Move():
                assert step.worker in loads, f"{where}: there is no worker {step.worker}"
                at = known[step.partition].worker
                assert step.worker != at, f"{where}: partition {step.partition} is there already"
            case Merge():
                first, second = known[step.first], known[step.second]
                assert first.next == second.number, f"{where}: {step.first} and {step.second} cannot be merged"
                assert first.worker == second.worker, f"{where}: {step.first} and {step.second} are on two workers"
            case Split():
                assert known[step.partition].can_split, f"{where}: partition {step.partition} cannot be split"
    splits = sum(isinstance(step, Split) for step in steps)
    assert len(partitions) + splits <= limits.maximum, (
        f"{where}: {splits} splits lead to more than {limits.maximum} partitions"
    )


def _list_touched_partitions(step: Step) -> tuple[int, ...]:
    return (step.first, step.second) if isinstance(step, Merge) else (step.partition,)
