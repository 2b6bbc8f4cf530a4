"""The conditions of health of RDS.

Each condition names the ``problem`` that its subject has unless it ``is_met``. A check requires a condition only if it
names ``machines``, and all of them are healthy.
"""

from collections.abc import Iterator

from feitian_sim.kernel import SECOND
from feitian_sim.nuwa.wiring import NuwaCell
from feitian_sim.runtime.health import Condition
from feitian_sim.services.rds.lease import format_replicas_service
from feitian_sim.services.rds.member import Member
from feitian_sim.services.rds.wiring import RdsCell

#: A follower keeps up within this lag, or within this many heartbeats. Source: MySQL's Seconds_Behind_Source, which is
#: zero below a second.
_MAX_LAG_NS, _HEARTBEATS = SECOND, 3
#: The ``machines`` of a condition that is reported, but that no check requires.
_EXEMPT: tuple[str, ...] = ()


def _awaits_standby(primary: Member) -> bool:
    """Whether the primary has applied records that cannot commit, because it must wait for a missing standby."""
    database = primary.database
    has_standby = any(primary.replicates_to(name) for name, role in database.members if role != "replica")
    has_uncommitted = primary.committed_lsn < primary.storage.applied_lsn
    return database.standby and database.on_standby_timeout == "wait" and has_uncommitted and not has_standby


def inspect(cell: RdsCell) -> Iterator[Condition]:
    """Each database has a primary (RD5) and all its followers, which are in sync unless their host is drained."""
    members = cell.program.members
    for database in cell.config.databases:
        primary = cell.program.find_primary(database.name)
        if database.restore is not None and database.restore.at > cell.context.sim.now:
            continue
        has_primary = primary is not None
        yield Condition(
            subject=f"database {database.name}", is_met=has_primary, problem="has no primary", code="no-primary"
        )
        if primary is None:
            continue
        running = {member.name: member for member in members if member.database.name == database.name}
        for name, role in database.members:
            subject, member = f"{'replica' if role == 'replica' else 'standby'} {name}", running.get(name)
            blocks_commits = role != "replica" and database.on_standby_timeout == "wait"
            problem = "is down, so commits wait (on_standby_timeout)" if blocks_commits else "is down"
            yield Condition(
                subject=subject,
                is_met=member is not None,
                problem=problem,
                code="commits-blocked" if blocks_commits else "member-down",
            )
            if member is None or member is primary:
                continue
            host = member.instance.machine.name
            machines = _EXEMPT if host in cell.drains.machines else (host, primary.instance.machine.name)
            if member.is_replica and member.applied_lsn < 0 and _awaits_standby(primary):
                # Copied pages hold changes that only the standby's return can commit, which is a condition of its own.
                machines = _EXEMPT
            is_in_sync = primary.replicates_to(name)
            # A copy of all pages takes as long as the database is large. One that starts again and again is no progress.
            yield Condition(
                subject=subject,
                is_met=is_in_sync,
                problem="is not in sync with its primary",
                machines=machines,
                progress=member.max_copied_pages,
                code="member-not-in-sync",
            )
            backlog = max(0, primary.committed_lsn - member.applied_lsn)
            max_lag_ns = max(_MAX_LAG_NS, _HEARTBEATS * database.replication.heartbeat)
            keeps_up = not backlog or (member.applied_lsn >= 0 and (member.lag_ns or 0) <= max_lag_ns)
            progress = member.applied_lsn if member.is_applying else 0
            yield Condition(
                subject=subject,
                is_met=keeps_up or not is_in_sync,
                problem="lags behind its primary",
                machines=machines,
                backlog=backlog,
                progress=progress,
                code="member-behind",
            )
            if member.is_replica:
                is_listed = member.address in cell.context.cell(NuwaCell).list_addresses(
                    format_replicas_service(database.name)
                )
                yield Condition(
                    subject=subject,
                    is_met=is_listed,
                    problem="is not offered to clients",
                    machines=machines,
                    code="server-excluded",
                )
