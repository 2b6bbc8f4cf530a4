"""Detection of stalled work: operations that are unfinished at the end of a run and have long made no progress.

Each subsystem provides a function that finds its stalled work in the run's fact tables; it is called once, after the run.
The result is shown to the user as a warning.
"""

from dataclasses import dataclass

from feitian_sim.kernel.measures.metric import Tables

#: A pause counts as a stall only after this share of the run's duration, and never before a minute.
_PART, _MIN_S = 0.1, 60.0


@dataclass(frozen=True, slots=True)
class Stalled:
    """At the end of a run, ``count`` unfinished items of type ``what`` had not progressed since ``since_ns``.

    ``reason``: what they are waiting for, and what blocks them.
    """

    part: str
    what: str
    count: int
    since_ns: int
    reason: str


def compute_stall_cutoff_s(tables: Tables) -> float:
    """Return the cutoff time in seconds: unfinished work with no progress since then may be stalled."""
    return tables.duration_s - max(_MIN_S, _PART * tables.duration_s)
