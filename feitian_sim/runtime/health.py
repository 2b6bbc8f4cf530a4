"""Health: the conditions that hold when a subsystem has fully recovered (design rule 10).

Each subsystem declares its conditions in ``Subsystem.health``. A check requires them after the faults have ended (RG4),
and the summary of every run lists those that are not met at its end.
"""

from collections.abc import Iterable, Iterator
from typing import TYPE_CHECKING, NamedTuple

from feitian_sim.kernel import SECOND, Stalled
from feitian_sim.kernel.measures.diagnostic import Diagnostic, Severity, create_degraded, create_warning
from feitian_sim.kernel.number_format import format_seconds, pluralize
from feitian_sim.runtime.measured_run import MeasuredRun
from feitian_sim.runtime.subsystem import Subsystem, every_server

if TYPE_CHECKING:
    from feitian_sim.replog import Group
    from feitian_sim.runtime.cell_context import CellContext

#: The weights of diagnostics: lost data comes first, and then data that could not be read.
LOSS_WEIGHT = 3.0
UNREADABLE_WEIGHT = 2.0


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
    #: The code of its diagnostic, if a run ends without it.
    code: str = "unhealthy"
    #: Whether it is only a stopped server, without which the service works and which no protocol replaces.
    is_tolerated: bool = False


def inspect_log(role: str, group: Group) -> Iterator[Condition]:
    """Yield the conditions of a replicated log: it has a leader (required by RG2), and each member runs and keeps up."""
    leader = max((log for log in group.running.values() if log.is_leader), key=lambda log: log.epoch, default=None)
    yield Condition(role, "has no leader", leader is not None, code="no-leader")
    if leader is None:
        return
    for number in leader.replica.members:
        machine = group.get_machine_name(number)
        subject, member = f"{role} on {machine}", group.running.get(number)
        yield Condition(subject, "is down", member is not None, code="member-down", is_tolerated=True)
        if member is not None and member.ready:
            yield Condition(
                subject,
                "has lost its log and does not vote until the member is replaced",
                member.replica.is_voter,
                code="log-lost",
            )
            yield Condition(subject, "cannot write to its disk", member.has_working_disk, code="log-disk-failed")
        if member is not None:
            backlog = max(0, leader.applied - member.applied)
            keeps_up = member.is_up_to_date and backlog <= leader.replica.max_follower_lag
            yield Condition(
                subject, "is behind its leader", keeps_up, (machine, leader.machine.name), backlog, code="member-behind"
            )


def inspect_roles(context: CellContext, subsystem: Subsystem) -> Iterator[Condition]:
    """Yield the conditions that follow from a declaration: each role runs, and an elected one has a standby."""
    for role, placement in subsystem.roles.items():
        daemons = [daemon for daemon in context.daemons if daemon.role == role and daemon.release is not None]
        running = sum(daemon.alive for daemon in daemons)
        if not daemons or role in subsystem.quorums:
            continue
        yield Condition(role, "is down", running > 0, code="role-down")
        if running and role in subsystem.elected and placement is not every_server:
            has_leader = role not in context.leaders or context.leaders[role]() is not None
            yield Condition(role, "has no leader", has_leader, code="no-leader")
            yield Condition(
                role, "has no standby", running >= min(2, len(daemons)), code="no-standby", is_tolerated=has_leader
            )


def diagnose_conditions(conditions: Iterable[tuple[str, Condition]]) -> Iterator[Diagnostic]:
    """Yield a diagnostic for each kind of unmet condition. Each condition comes with the name of its subsystem."""
    unmet: dict[tuple[str, str], list[Condition]] = {}
    for subsystem, condition in conditions:
        if not condition.is_met:
            unmet.setdefault((subsystem, condition.code), []).append(condition)
    for (subsystem, code), (first, *others) in unmet.items():
        message = f"{first.subject} {first.problem}"
        if others:
            message += f" (and {len(others):,} more)"
        if first.is_tolerated:
            message = f"{message} at the end, which is tolerated"
            yield Diagnostic(code=code, severity=Severity.NOTE, message=message, subject=subsystem)
        else:
            yield create_degraded(code, f"at the end, {message}", subject=subsystem)


def diagnose_loss(run: MeasuredRun, metric: str, system: str, noun: str) -> Iterator[Diagnostic]:
    """Yield a diagnostic if ``metric``, which counts what ``system`` has lost, is above zero."""
    if count := round(run.get_value(metric)):
        yield create_degraded("data-lost", f"{system} lost {pluralize(count, noun)}", subject=metric, weight=LOSS_WEIGHT)


def diagnose_stalls(run: MeasuredRun, stalls: Iterable[Stalled]) -> Iterator[Diagnostic]:
    """Yield a warning for each kind of stalled work."""
    for stall in stalls:
        lasted = format_seconds(run.tables.duration_s - stall.since_ns / SECOND)
        message = f"{stall.part}: {stall.count} {stall.what} had made no progress for {lasted} at the end: {stall.reason}"
        yield create_warning("stalled", message, subject=stall.part)
