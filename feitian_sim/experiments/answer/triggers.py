"""The triggers of a run: its faults, operations, rollouts, releases and crowds, with their recorded times."""

import re
from collections import defaultdict, deque
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from math import inf
from operator import attrgetter
from types import SimpleNamespace

from feitian_sim.experiments.answer.failure_domains import FailureDomains, WholeDomains
from feitian_sim.experiments.answer.text import get_system_name
from feitian_sim.faults.fault import Fault
from feitian_sim.faults.severity import format_severity
from feitian_sim.kernel.fault_traits import find_traits
from feitian_sim.kernel.measures.incident import Effect, Trigger
from feitian_sim.kernel.measures.metric import Tables, select_rows
from feitian_sim.runtime import trigger_times
from feitian_sim.runtime.custom_classes import shorten_kind
from feitian_sim.runtime.decisions import iterate_facts

_MAX_NAMES = 3
#: The common faults and the operations in plain words, with one target and with several.
_PHRASES = {
    "rack-power-loss": ("rack {} loses power", "racks {} lose power"),
    "machine-crash": ("machine {} crashes", "machines {} crash"),
    "machine-loss": ("machine {} is lost with its data", "machines {} are lost with their data"),
    "disk-fail": ("disk {} fails", "disks {} fail"),
    "disk-slow": ("disk {} is slow", "disks {} are slow"),
    "disk-hang": ("disk {} hangs", "disks {} hang"),
    "disk-full": ("disk {} is full", "disks {} are full"),
    "machine-slow": ("machine {} is slow", "machines {} are slow"),
    "process-kill": ("process {} is killed", "processes {} are killed"),
    "process-pause": ("process {} pauses", "processes {} pause"),
    "process-slow": ("process {} is slow", "processes {} are slow"),
    "network-partition": ("the network is partitioned at {}", "the network is partitioned at {}"),
    "zone-partition": ("zone {} is cut off", "zones {} are cut off"),
    "add": ("machine {} is added", "machines {} are added"),
    "drain": ("drain of machine {}", "drain of machines {}"),
    "decommission": ("decommission of machine {}", "decommission of machines {}"),
}
#: The short name of a trigger, around its targets. For any other kind, the kind follows the targets.
_NAMES = {
    "rack-power-loss": "{} power loss",
    "machine-crash": "{} crash",
    "machine-loss": "{} lost",
    "disk-fail": "{} disk failure",
    "process-kill": "{} killed",
    "process-pause": "{} paused",
    "network-partition": "network partition",
    "add": "{} added",
}
#: What follows the role in the name of a fault, with one target and with several. Any other kind follows as it is.
_ROLE_VERBS = {
    "machine-crash": ("crashes", "crash"),
    "machine-loss": ("lost", "lost"),
    "machine-slow": ("slow", "slow"),
    "process-kill": ("killed", "killed"),
    "process-pause": ("paused", "paused"),
    "process-slow": ("slow", "slow"),
}
#: The last parts of the names of roles that add nothing to ``Nuwa leader`` or ``RDS follower``.
_ELECTED_ROLES = ("server", "master", "agent")
#: By role and position: targets that are another name for a role.
_ROLE_ALIASES = {("rds.agent", "leader"): "rds.primary"}


@dataclass(frozen=True, slots=True)
class Window:
    """A fault on one target and how long it lasted; ``end_s`` equals ``start_s`` for an instantaneous fault."""

    kind: str
    target: str
    start_s: float
    end_s: float
    #: Whether it had not ended when the run did.
    is_permanent: bool = field(default=False, compare=False)
    #: Its entry in the scenario.
    fault: str = field(default="", compare=False)
    #: The role by which the scenario has chosen the target, such as ``Nuwa leader``; empty if there is none.
    role: str = field(default="", compare=False)


def list_fault_windows(run: Tables, duration_s: float) -> tuple[Window, ...]:
    """Every fault of the run in order of its start. Injections of one fault that overlap on a target end in order."""
    ends_s: defaultdict[tuple[str, str], deque[float]] = defaultdict(deque)
    for ended in iterate_facts(run, "faults.ended"):
        ends_s[ended.fault, ended.target].append(ended.time_s)
    roles = {row.fault: name_role(row.role, row.position) for row in iterate_facts(run, "faults.role_targeted")}
    windows = []
    for started in _iterate_starts(run, trigger_times.FAULT_STARTED):
        own_ends_s = ends_s[started.fault, started.target]
        is_permanent = not own_ends_s and not find_traits(started.kind).is_momentary
        end_s = duration_s if is_permanent else started.start_s
        if own_ends_s:
            end_s = own_ends_s.popleft()
        window = Window(
            kind=started.kind,
            target=started.target,
            start_s=started.start_s,
            end_s=end_s,
            is_permanent=is_permanent,
            fault=started.fault,
            role=roles.get(started.fault, ""),
        )
        windows.append(window)
    return tuple(windows)


def name_role_fault(kind: str, role: str, target_count: int = 1) -> str:
    """Return the name of a fault on ``Window.role``, such as ``Nuwa leader killed`` or ``RDS primary crashes``."""
    if kind not in _ROLE_VERBS:
        return f"{role}: {kind.replace('-', ' ')}"
    singular, plural = _ROLE_VERBS[kind]
    if target_count == 1:
        return f"{role} {singular}"
    roles = f"{role.removesuffix('y')}ies" if re.search("[^b]y$", role) else f"{role}s"
    return f"{target_count:,} {roles} {plural}"


def name_role(role: str, position: str) -> str:
    """Return a role such as ``rds.primary`` in words. ``position`` is ``leader``, ``follower`` or empty."""
    if alias := _ROLE_ALIASES.get((role, position)):
        return name_role(alias, "")
    system, _, part = role.partition(".")
    if position and part in _ELECTED_ROLES:
        part = ""
    return " ".join(filter(None, [get_system_name(system), part.replace("_", " "), position]))


def list_triggers(
    run: Tables, descriptions: Mapping[str, str] | None = None, faults: Sequence[Fault] = ()
) -> tuple[Trigger, ...]:
    """Return the triggers in order of their starts. A fault or an operation is one with all its targets at an instant.

    ``descriptions``: by full name, the text for a target of a fault that has one. ``faults``: those of the scenario,
    from which a text takes the severity of a fault.
    """
    domains = FailureDomains(run)
    triggers = [
        *_list_faults(run, descriptions or {}, faults, domains),
        *_list_operations(run, domains),
        *_list_rollouts(run),
        *_list_releases(run),
        *_list_crowds(run),
    ]
    return tuple(sorted(triggers, key=attrgetter("start_s")))


def _iterate_starts(run: Tables, kind: str) -> Iterator[SimpleNamespace]:
    starts = Tables(lambda _: trigger_times.read_trigger_facts(run, kind), duration_s=run.duration_s)
    return iterate_facts(starts, kind)


def _create_trigger(effect: Effect, kind: str, *, name: str, text: str, start_s: float, end_s: float) -> Trigger:
    """Return a trigger. ``end_s`` is infinity if it has not ended."""
    return Trigger(name=name, effect=effect, kind=kind, text=text, start_s=start_s, end_s=None if end_s == inf else end_s)


def _name_level(whole: WholeDomains) -> str:
    return f"{whole.level}s" if whole.names[1:] else whole.level


def _name(kind: str, targets: Sequence[str], whole: WholeDomains | None) -> str:
    first, *others = whole.names if whole else dict.fromkeys(targets)
    subject = f"{first} and {len(others):,} more" if others[1:] else " and ".join([first, *others])
    if whole:
        subject = f"{_name_level(whole)} {subject}"
    name = _NAMES[kind].format(subject) if kind in _NAMES else f"{subject} {kind.replace('-', ' ')}"
    return name.strip()


def _describe(kind: str, targets: Sequence[str], whole: WholeDomains | None) -> str:
    names = list(whole.names if whole else dict.fromkeys(targets))
    subject = ", ".join(names[:_MAX_NAMES]) or "the cluster"
    if len(names) > _MAX_NAMES:
        subject += f" and {len(names) - _MAX_NAMES:,} more"
    if whole:
        subject = f"all {whole.members} of {_name_level(whole)} {subject}"
    if kind not in _PHRASES:
        return f"{kind} on {subject}"
    singular, plural = _PHRASES[kind]
    if whole:
        return plural.replace(f"{whole.members} {{}}", "{}").format(subject)
    return (plural if names[1:] else singular).format(subject)


def _list_faults(
    run: Tables, descriptions: Mapping[str, str], faults: Sequence[Fault], domains: FailureDomains
) -> Iterator[Trigger]:
    severities = {
        fault.name or f"f{position}-{shorten_kind(getattr(fault, 'kind', type(fault).__name__))}": format_severity(fault)
        for position, fault in enumerate(faults)
    }
    injections: defaultdict[tuple[str, str, float], list[Window]] = defaultdict(list)
    for window in list_fault_windows(run, inf):
        injections[window.fault, window.kind, window.start_s].append(window)
    for (name, kind, start_s), windows in injections.items():
        # A fault that acts on its targets together records them as one list.
        targets = [target for window in windows for target in window.target.split(",")]
        whole = domains.find_whole(targets)
        text = _describe(kind, [descriptions.get(target, target) for target in targets], whole)
        end_s = max(window.end_s for window in windows)
        role = windows[0].role
        if details := list(filter(None, [role, *severities.get(name, ())])):
            text += f" ({', '.join(details)})"
        short_name = name_role_fault(kind, role, len(set(targets))) if role else _name(kind, targets, whole)
        yield _create_trigger(Effect.FAULT, kind, name=short_name, text=text, start_s=start_s, end_s=end_s)


def _list_operations(run: Tables, domains: FailureDomains) -> Iterator[Trigger]:
    orders: defaultdict[tuple[str, str, float], list[str]] = defaultdict(list)
    for request in _iterate_starts(run, trigger_times.OPERATION_REQUESTED):
        orders[request.operation, request.action, request.start_s].append(request.machine)
    for (_, action, start_s), machines in orders.items():
        whole = domains.find_whole(machines)
        text = _describe(action, machines, whole)
        end_s = start_s if action == "add" else max(_find_drain_end_s(run, machine, start_s) for machine in machines)
        name = _name(action, machines, whole)
        yield _create_trigger(Effect.OPERATION, action, name=name, text=text, start_s=start_s, end_s=end_s)


def _find_drain_end_s(run: Tables, machine: str, start_s: float) -> float:
    """Return when a machine was drained, or added again before that; ``start_s`` if Pangu had nothing to do for it."""

    def find_next_s(kind: str, **values: object) -> float:
        times_s = select_rows(run.columns(kind), **values).get("time_s", ())
        return float(next((time_s for time_s in times_s if time_s >= start_s), inf))

    added_s = find_next_s(trigger_times.OPERATION_REQUESTED, machine=machine, action="add")
    drained_s = find_next_s("pangu.drained", server=machine)
    started_s = min(drained_s, find_next_s("pangu.drain_started", server=machine))
    return min(drained_s, added_s) if started_s < added_s else start_s


def _list_rollouts(run: Tables) -> Iterator[Trigger]:
    def name_rollout(versions: str) -> str:
        modules = versions.split(", ")
        return f"rollout of {f'{len(modules)} modules' if modules[1:] else versions}"

    ends = {ended.rollout: ended for ended in iterate_facts(run, "dayu.rollout_ended")}
    for started in _iterate_starts(run, trigger_times.ROLLOUT_STARTED):
        yield _create_rollout("rollout", name_rollout(started.versions), started.start_s, ends.get(started.rollout))
    for rejected in _iterate_starts(run, trigger_times.ROLLOUT_REJECTED):
        name = name_rollout(rejected.versions)
        time_s = rejected.start_s
        yield _create_trigger(
            Effect.ROLLOUT, "rollout", name=name, text=f"{name}: rejected", start_s=time_s, end_s=time_s
        )


def _list_releases(run: Tables) -> Iterator[Trigger]:
    ends = list(iterate_facts(run, "ace.release_ended"))
    for started in _iterate_starts(run, trigger_times.RELEASE_STARTED):
        own_ends = (
            ended
            for ended in ends
            if (ended.application, ended.version) == (started.application, started.version)
            and ended.time_s >= started.start_s
        )
        name = f"release of {started.application} {started.version}"
        yield _create_rollout("release", name, started.start_s, next(own_ends, None))


def _create_rollout(kind: str, name: str, start_s: float, ended: SimpleNamespace | None) -> Trigger:
    outcome = "unfinished" if ended is None else ended.outcome.replace("-", " ")
    end_s = inf if ended is None else ended.time_s
    return _create_trigger(Effect.ROLLOUT, kind, name=name, text=f"{name}: {outcome}", start_s=start_s, end_s=end_s)


def _list_crowds(run: Tables) -> Iterator[Trigger]:
    for crowd in _iterate_starts(run, trigger_times.CROWD):
        end_s = crowd.end_s if crowd.end_s <= run.duration_s else inf
        name = f"surge of {crowd.load}"
        text = f"surge of {crowd.load} to {crowd.factor:g} times its request rate"
        yield _create_trigger(Effect.CROWD, "crowd", name=name, text=text, start_s=crowd.start_s, end_s=end_s)
