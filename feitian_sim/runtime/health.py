"""Health: the conditions that hold when a subsystem has fully recovered (design rule 10).

Each subsystem declares its conditions in ``Subsystem.health``. A check requires them after the faults have ended (RG4),
and the summary of every run lists those that are not met at its end.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING, NamedTuple

from feitian_sim.kernel import Fact, fact
from feitian_sim.runtime.subsystem import Subsystem, every_server

if TYPE_CHECKING:
    from feitian_sim.kernel.metric import Tables
    from feitian_sim.replog import Group
    from feitian_sim.runtime.cell_context import CellContext


class Condition(NamedTuple):
    """One condition of health. Unless it ``is_met``, ``subject`` has the ``problem``: "standby db-2", "is not in sync".

    A check requires it if it names ``machines`` and all of them are healthy. Without any it is only reported: either no
    protocol can meet it, or another invariant requires it. ``backlog`` is the work that is left while catching up, in
    any unit; a check waits for as long as it keeps halving. It also waits while ``progress`` changes, which is for work
    that runs as fast as the hardware allows: no protocol can catch up with a load above that.
    """

    subject: str
    problem: str
    is_met: bool
    machines: tuple[str, ...] = ()
    backlog: int = 0
    progress: int = 0


@fact("run.degraded", canonical=False)
class Degraded(Fact):
    """At the end of the run, ``subject`` of the subsystem ``part`` has the ``problem``."""

    part: str
    subject: str
    problem: str


def inspect_log(role: str, group: Group) -> Iterator[Condition]:
    """Yield the conditions of a replicated log: it has a leader (required by RG2), and each member runs and keeps up."""
    leader = max((log for log in group.running.values() if log.is_leader), key=lambda log: log.epoch, default=None)
    yield Condition(role, "has no leader", leader is not None)
    if leader is None:
        return
    for number in leader.replica.members:
        machine = group.machine_of(number)
        subject, member = f"{role} on {machine}", group.running.get(number)
        yield Condition(subject, "is down", member is not None)
        if member is not None and member.ready:
            yield Condition(
                subject, "has lost its log and does not vote until the member is replaced", member.replica.is_voter
            )
            yield Condition(subject, "cannot write to its disk", member.has_working_disk)
        if member is not None:
            backlog = max(0, leader.applied - member.applied)
            keeps_up = member.is_up_to_date and backlog <= leader.replica.max_follower_lag
            yield Condition(subject, "is behind its leader", keeps_up, (machine, leader.machine.name), backlog)


def inspect_roles(context: CellContext, subsystem: Subsystem) -> Iterator[Condition]:
    """Yield the conditions that follow from a declaration: each role runs, and an elected one has a standby."""
    for role, placement in subsystem.roles.items():
        daemons = [daemon for daemon in context.daemons if daemon.role == role and daemon.release is not None]
        running = sum(daemon.alive for daemon in daemons)
        if not daemons or role in subsystem.quorums:
            continue
        yield Condition(role, "is down", running > 0)
        if running and role in subsystem.elected and placement is not every_server:
            yield Condition(role, "has no leader", role not in context.leaders or context.leaders[role]() is not None)
            yield Condition(role, "has no standby", running >= min(2, len(daemons)))


def format_degraded(tables: Tables) -> Iterator[str]:
    """Yield a phrase for each kind of problem, which names its first subject and counts the others."""
    subjects: dict[tuple[str, str], list[str]] = {}
    columns = (tables.column(Degraded.kind, name).tolist() for name in ("part", "subject", "problem"))
    for part, subject, problem in zip(*columns, strict=True):
        subjects.setdefault((part, problem), []).append(subject)
    for (_, problem), (first, *others) in subjects.items():
        yield f"{first} {problem}" + (f" (and {len(others):,} more)" if others else "")
