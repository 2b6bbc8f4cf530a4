"""Which machine had the leader of each role, and the primary of each database, at each time."""

from bisect import bisect_right
from collections import defaultdict
from collections.abc import Iterator
from contextlib import suppress
from math import inf
from operator import itemgetter
from typing import Any, NamedTuple

from feitian_sim.experiments.answer.text import list_led_roles
from feitian_sim.experiments.answer.triggers import name_role
from feitian_sim.kernel.measures.intervals import Interval
from feitian_sim.kernel.names import find_names
from feitian_sim.report.data.stored_run import NotRecorded, StoredRun


class Change(NamedTuple):
    """From ``time_s`` on, the leader is on ``machine``; empty while no leader can serve."""

    time_s: float
    machine: str


class Members:
    """The machines of the members of Paxos groups and of databases, which facts know by number or by name."""

    def __init__(self, run: StoredRun) -> None:
        self._run = run
        self._groups: dict[str, dict[int, str]] = {}
        self._hosts: defaultdict[str, list[Change]] = defaultdict(list)
        moves = list(_list_rows(run, "ecs.instance_running", "time_s", "instance", "host"))
        migrations = _list_rows(run, "ecs.migrated", "time_s", "instance", "target", "error")
        moves += [migration[:3] for migration in migrations if not migration[3]]
        for time_s, instance, host in sorted(moves, key=itemgetter(0)):
            self._hosts[instance].append(Change(time_s, host))

    def locate_in_group(self, group: str, number: int) -> str:
        """Return the machine of a member of a Paxos group; empty if the run does not say."""
        if group not in self._groups:
            self._groups[group] = self._read_group(group)
        return self._groups[group].get(number, "")

    def list_hosts(self, member: str) -> list[Change]:
        """Return the hosts on which the VM of a database's member has run, in order of time."""
        return self._hosts.get(f"i-rds-{member}", [])

    def locate_in_database(self, member: str, time_s: float) -> str:
        """Return the last host of a database's member until ``time_s``; empty if it had none yet."""
        hosts = self.list_hosts(member)
        count = bisect_right(hosts, time_s, key=itemgetter(0))
        return hosts[count - 1].machine if count else ""

    def _read_group(self, group: str) -> dict[int, str]:
        """The first members are numbered in the order of their role's machines. Later ones are replacements."""
        run = self._run
        machines = dict(enumerate(run.roles.get(_find_role(group), ())))
        replacements = list(_list_rows(run, f"{group}.server_replaced", "start_s", "time_s", "joining"))
        for time_s, changed, numbers in _list_rows(run, "replog.members_changed", "time_s", "group", "members"):
            if changed != group or not (new := {int(number) for number in numbers.split(",")} - machines.keys()):
                continue
            names = frozenset(run.machines)
            addresses = (joining for start_s, end_s, joining in replacements if start_s <= time_s <= end_s)
            machines[max(new)] = next((name for address in addresses for name in find_names(address, names)), "")
        return machines


def trace_leaders(run: StoredRun) -> dict[str, list[Change]]:
    """Return the changes of each leader and primary in order of time, by its name, such as ``Nuwa leader``."""
    members = Members(run)
    return _trace_roles(run, members) | _trace_primaries(run, members)


def _list_rows(run: StoredRun, kind: str, *names: str) -> Iterator[tuple[Any, ...]]:
    """Yield the rows of a table, or none if it is of an older version without these columns."""
    with suppress(NotRecorded):
        yield from run.list_rows(kind, *names)


def _find_role(name: str) -> str:
    """Return the role of a Paxos group or an elected service: the one of that name, or else its system's first."""
    roles = list_led_roles()
    system = name.partition(".")[0]
    return name if name in roles else next((role for role in roles if role.startswith(f"{system}.")), "")


def _trace_roles(run: StoredRun, members: Members) -> dict[str, list[Change]]:
    elections: defaultdict[str, list[Change]] = defaultdict(list)
    for time_s, group, number in _list_rows(run, "replog.leader_elected", "time_s", "group", "member"):
        elections[_find_role(group)].append(Change(time_s, members.locate_in_group(group, number)))
    if any(changes[0].time_s == 0 for changes in elections.values()):
        # On a platform that runs from the start, the first candidates have won before time 0, and so without a fact.
        for role in list_led_roles():
            if role in run.roles and role not in elections:
                elections[role].append(Change(0.0, run.roles[role][0]))
    for time_s, owner in _list_rows(run, "nuwa.elected", "time_s", "owner"):
        service, _, machine = owner.partition("@")
        if machine in run.roles.get(role := _find_role(service), ()):
            elections[role].append(Change(time_s, machine))
    vacancies: defaultdict[str, list[Interval]] = defaultdict(list)
    for kind, column in (("replog.leader_absent", "group"), ("nuwa.service_leaderless", "service")):
        for name, start_s, end_s in _list_rows(run, kind, column, "start_s", "time_s"):
            vacancies[_find_role(name)].append((start_s, end_s))
        for ends_as, name, start_s in _list_rows(run, "run.unfinished", "ends_as", "what", "start_s"):
            if ends_as == kind:
                vacancies[_find_role(name)].append((start_s, inf))
    return {
        name_role(role, "leader"): _interrupt(elections[role], vacancies[role])
        for role in list_led_roles()
        if role in elections
    }


def _interrupt(elections: list[Change], vacancies: list[Interval]) -> list[Change]:
    """Return the changes of a leader: the last one elected, except during a vacancy, which it may outlast."""
    steps = [(start_s, 1, None) for start_s, _ in vacancies] + [(end_s, -1, None) for _, end_s in vacancies]
    changes: dict[float, str] = {}
    holder = ""
    open_count = 0
    for time_s, step, machine in sorted([*steps, *((at_s, 0, name) for at_s, name in elections)], key=itemgetter(0)):
        open_count += step
        holder = holder if machine is None else machine
        changes[time_s] = "" if open_count else holder
    return [Change(time_s, machine) for time_s, machine in changes.items() if time_s < inf]


def _trace_primaries(run: StoredRun, members: Members) -> dict[str, list[Change]]:
    stops = _list_rows(run, "rds.primary_stopped", "database", "epoch", "time_s")
    stops_s = {(database, epoch): time_s for database, epoch, time_s in stops}
    primaries: defaultdict[str, list[Change]] = defaultdict(list)
    for start_s, database, member, epoch in _list_rows(run, "rds.primary_ready", "time_s", "database", "member", "epoch"):
        changes = primaries[f"{name_role('rds.primary', '')} of {database}"]
        # A paused primary stops only after its successor has started.
        while changes and changes[-1].time_s >= start_s:
            changes.pop()
        end_s = stops_s.get((database, epoch), inf)
        changes.append(Change(start_s, members.locate_in_database(member, start_s)))
        changes += [move for move in members.list_hosts(member) if start_s < move.time_s < end_s]
        if end_s < inf:
            changes.append(Change(end_s, ""))
    return dict(primaries)
