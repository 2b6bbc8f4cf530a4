"""The census of a check: which facts and messages occur in its first phase, how often, and at which servers.

Triggers are drawn from it (:mod:`feitian_sim.faults.swarm.trigger_sampler`). It takes two runs of the first phase,
without invariants: one without faults, and one with fixed faults that shows what follows a failure. It depends only on
the scenario, so a seed gives the same trial in every process.
"""

from collections import Counter
from collections.abc import Callable, Collection, Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from functools import partial
from typing import Any

from feitian_sim.experiments.check.aim import focus_roles
from feitian_sim.faults.swarm.fault_sampler import FaultTargets, Line
from feitian_sim.faults.swarm.trigger_sampler import Occurrence
from feitian_sim.faults.triggers import MESSAGE_FACTS, find_parties, get_caller, has_role
from feitian_sim.kernel import FactBus, Owner, disable_gc
from feitian_sim.kuafu.method_stats import format_method_name
from feitian_sim.scenario import Loaded
from feitian_sim.scenario.declarations import collect_facts
from feitian_sim.scenario.platform.wiring import Platform

#: Parts whose facts are no steps of a protocol, or accompany every message.
_NO_STEPS = ("faults", "hardware", "history", "kernel", "kuafu", "run", "workloads", "zhongkui")
#: The parties of a kind are looked up at this many of its occurrences, until one is a server.
_LOOKUPS = 20


def take_census(with_faults: Callable[[Sequence[Line]], Loaded], targets: FaultTargets) -> tuple[Occurrence, ...]:
    """Return what occurs at servers, and all calls, sorted. ``with_faults(lines)``: the scenario with these faults."""
    fault_free = with_faults(())
    assert fault_free.scenario.check is not None
    until_ns, focus = fault_free.scenario.check.faults_until, focus_roles(fault_free.scenario, targets.roles)
    roles = [role for of_system in focus.values() for role in of_system if role in targets.restartable]
    occurrences = _observe_first_phase(fault_free, targets, roles, until_ns)
    for key, seen in _observe_first_phase(
        with_faults(_build_census_faults(targets, roles, until_ns)), targets, roles, until_ns
    ).items():
        occurrences.setdefault(key, replace(seen, follows_faults=True))
    for kind, what in collect_facts(fault_free.scenario.subsystems).items():
        if what.canonical and kind.partition(".")[0] in focus:
            occurrences.setdefault(("fact", kind, ""), Occurrence("fact", kind))
    return tuple(
        replace(seen, in_focus=seen.name.partition(".")[0] in focus)
        for _, seen in sorted(occurrences.items())
        if seen.processes or seen.key == "reply"
    )


def _build_census_faults(targets: FaultTargets, roles: Collection[str], until_ns: int) -> list[Line]:
    """Crash the machine of a follower and then of the leader of each group under check, and kill its other roles."""

    def crash(percent: int, target: Line) -> Line:
        at_us = until_ns * percent // 100_000
        return {"kind": "machine-crash", "at": f"{at_us}us", "duration": f"{until_ns // 5000}us", "target": target}

    groups = [role for role in targets.groups if role in roles] or targets.groups[:1]
    lines = [crash(25, {"follower": role}) for role in groups] + [crash(55, {"leader": role}) for role in groups]
    timing = {"at": f"{until_ns // 2500}us", "restart_after": f"{until_ns // 4000}us"}
    half = {"mode": "percent", "value": 50}
    return lines + [
        {"kind": "process-kill", **timing, "target": {"role": role, **half}} for role in roles if role not in groups
    ]


def _observe_first_phase(
    loaded: Loaded, targets: FaultTargets, roles: Collection[str], until_ns: int
) -> dict[tuple[str, str, str], Occurrence]:
    """Run the first phase, and return what occurred by the key of ``when``, its value and the caller's role."""
    counts: Counter[tuple[str, str, str]] = Counter()
    found: dict[tuple[str, str, str], Occurrence] = {}
    callers: dict[Owner, str] = {}
    platform: Platform | None = None

    def note(key: str, _: int, fact: Any) -> None:
        if platform is None:
            return
        if key == "fact":
            which = key, fact.kind, ""
        else:
            if (owner := get_caller(fact)) not in callers:
                hosting = (role for role in targets.restartable if has_role(owner, role, platform.daemons))
                callers[owner] = next(hosting, "")
            which = key, format_method_name(fact.payload_class), callers[owner]
        counts[which] += 1
        if counts[which] <= _LOOKUPS and not (which in found and found[which].processes):
            of_fact = {party: find_parties(fact, party, platform.daemons) for party in ("emitter", "peer")}
            found[which] = _describe_occurrence(*which, of_fact, targets, roles)

    def subscribe(facts: FactBus) -> None:
        for kind, what in collect_facts(loaded.scenario.subsystems).items():
            if kind.partition(".")[0] not in _NO_STEPS or (kind.startswith("zhongkui.") and what.canonical):
                facts.subscribe(kind, partial(note, "fact"))
        for key, fact_class in MESSAGE_FACTS.items():
            facts.subscribe(fact_class, partial(note, key))

    # An error here is a finding, and the seeds of the check are there to report it.
    with suppress(Exception), disable_gc():
        platform = Platform(loaded, 0, tables=False, subscribe=subscribe)
        platform.sim.run_until(until_ns)
    ended, platform = platform, None
    if ended is not None:
        ended.dissolve()
    return {which: replace(seen, count=counts[which]) for which, seen in found.items()}


def _describe_occurrence(
    key: str, name: str, caller: str, of_fact: Mapping[str, Sequence[Any]], targets: FaultTargets, roles: Collection[str]
) -> Occurrence:
    role_of = {
        party: process.role
        for party in (("peer", "emitter") if key == "message" else ("emitter", "peer"))
        for process in of_fact[party]
        if process.role in targets.restartable and process.machine in targets.servers
    }
    # The party under check comes first; else the one that serves.
    processes = tuple(sorted(role_of, key=lambda party: role_of[party] not in roles))
    role = role_of[processes[0]] if processes else ""
    has_peer = key == "fact" and bool(of_fact["peer"])
    return Occurrence(
        key, name, processes=processes, has_peer=has_peer, role=role, is_hosted=role in roles, caller=caller
    )
