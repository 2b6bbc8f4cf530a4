"""Why instances of jobs ran again."""

from contextlib import suppress
from dataclasses import dataclass

import numpy as np

from feitian_sim.fuxi.ports import RERUNS_STATE as RERUNS_STATE
from feitian_sim.kernel.measures.metric import Tables
lazy from feitian_sim.fuxi.job.attempts import mark_reruns, read_attempts
lazy from feitian_sim.fuxi.job.facts import ATTEMPTS_PER_MASTER, InstanceAbandoned, InstanceEnded, InstanceOpen

#: The job, the task, the instance and the number of an attempt.
type Attempt = tuple[str, str, int, int]
ATTEMPT_COLUMNS = ("job", "task", "instance", "attempt")


@dataclass(frozen=True, slots=True, kw_only=True)
class Rerun:
    """An attempt at an instance that has run before."""

    start_s: float
    cause: str
    previous_machine: str


def list_attempt_kinds() -> tuple[str, ...]:
    """Return the kinds of facts that describe an attempt."""
    return InstanceEnded.kind, InstanceAbandoned.kind, InstanceOpen.kind


def explain_reruns(run: Tables) -> dict[Attempt, Rerun]:
    """Return the attempts that the timeline counts as reruns. The cause of each is how its predecessor ended."""
    attempts = {}
    # The tables of an older version may be without a column.
    with suppress(KeyError):
        attempts = read_attempts(run)
    if not attempts or not (is_rerun := mark_reruns(attempts)).any():
        return {}
    keys: list[Attempt] = list(zip(*(attempts[name].tolist() for name in ATTEMPT_COLUMNS), strict=True))
    rerun_rows = np.flatnonzero(is_rerun).tolist()
    rows_by_instance: dict[tuple[str, str, int], list[int]] = {keys[row][:3]: [] for row in rerun_rows}
    for row, ((job, task, first, _), count) in enumerate(zip(keys, attempts["count"].tolist(), strict=True)):
        for instance in range(first, first + count):
            if (job, task, instance) in rows_by_instance:
                rows_by_instance[job, task, instance].append(row)
    reruns = {}
    for row in rerun_rows:
        number = keys[row][3]
        earlier = [other for other in rows_by_instance[keys[row][:3]] if keys[other][3] < number]
        # The loser of a race ends after the winner, but only the loss of the winner's result makes an instance run again.
        previous = max(earlier, key=lambda other: (attempts["reason"][other] != "raced", attempts["ended_s"][other]))
        if not attempts["ok"][previous]:
            cause = attempts["reason"][previous] or "no result"
        elif keys[previous][3] // ATTEMPTS_PER_MASTER == number // ATTEMPTS_PER_MASTER:
            cause = "output lost"
        else:
            cause = "output lost, or not in the snapshot of the restarted JobMaster"
        reruns[keys[row]] = Rerun(
            start_s=float(attempts["started_s"][row]), cause=cause, previous_machine=attempts["machine"][previous]
        )
    return reruns
