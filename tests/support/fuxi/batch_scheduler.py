"""FCFS, EASY and first-fit scheduling of rigid jobs on a pool of processors, written from Mu'alem and Feitelson (2001).

It shares no code with the simulator, and recomputes everything at every instant.
"""

from random import Random
from typing import NamedTuple


class RigidJob(NamedTuple):
    number: int
    submit_s: float
    run_s: float
    processors: int
    requested_s: float


def draw_jobs(seed: int, count: int, processors: int, load: float = 0.9, *, whole_seconds: bool = True) -> list[RigidJob]:
    """Jobs of all sizes with inexact estimates. With ``whole_seconds``, many arrive and end at the same instant."""
    random, jobs, now_s = Random(seed), [], 0.0
    tick = (lambda value: 10 * round(value / 10)) if whole_seconds else (lambda value: round(value, 3))
    for number in range(1, count + 1):
        size = min(processors, random.choice((1, 2, 4, 8, 16, random.randint(1, processors), processors // 2)))
        run_s = 10 + tick(random.expovariate(1 / 190))
        jobs.append(RigidJob(number, tick(now_s), run_s, size, tick(run_s * random.choice((1, 1.2, 2, 5)))))
        now_s += random.expovariate(load * processors / ((31 + processors) / 7 * 200))
    return jobs


def format_swf(jobs: list[RigidJob]) -> str:
    return "".join(
        f"{job.number} {job.submit_s} -1 {job.run_s} {job.processors} -1 -1 {job.processors} {job.requested_s} -1 1 1 1 "
        "-1 1 -1 -1 -1\n"
        for job in jobs
    )


def schedule(jobs: list[RigidJob], processors: int, backfill: str, cycle_s: int = 0) -> dict[int, float]:
    """Return the start time of each job by its number. ``backfill``: none, easy or greedy, every ``cycle_s``."""
    starts: dict[int, float] = {}
    future, queue, running = list(jobs), [], []

    def start(job: RigidJob) -> None:
        starts[job.number] = now_s
        queue.remove(job)
        running.append(job)

    def count_free() -> int:
        return processors - sum(job.processors for job in running)

    now_s = 0.0
    while future or queue:
        cycles_s = [(now_s // cycle_s + 1) * cycle_s] if cycle_s else []
        ends_s = [starts[job.number] + job.run_s for job in running]
        now_s = min(ends_s + cycles_s + [job.submit_s for job in future[:1]])
        running[:] = [job for job in running if starts[job.number] + job.run_s > now_s]
        while future and future[0].submit_s <= now_s:
            queue.append(future.pop(0))
        while queue and queue[0].processors <= count_free():
            start(queue[0])
        may_backfill = backfill != "none" and (not cycle_s or now_s % cycle_s == 0)
        for job in queue[1:] if may_backfill else ():
            ends = {other: starts[other.number] + other.requested_s for other in running}
            free_at = {
                end_s: count_free() + sum(other.processors for other in running if ends[other] <= end_s)
                for end_s in ends.values()
            }
            shadow_s = min(end_s for end_s, free in free_at.items() if free >= queue[0].processors)
            is_harmless = now_s + job.requested_s <= shadow_s or job.processors <= free_at[shadow_s] - queue[0].processors
            if job.processors <= count_free() and (is_harmless or backfill == "greedy"):
                start(job)
    return starts
