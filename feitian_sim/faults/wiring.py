"""Schedules the faults of a scenario: a trigger becomes timers, and an injection becomes facts and effects."""

import math
from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import replace
from functools import partial
from pathlib import Path

from feitian_sim.faults.cluster_names import parse_machine, process_name
from feitian_sim.faults.facts import (
    FaultAbsorbed,
    FaultEnded,
    FaultStarted,
    RoleTargeted,
    SeverityDrawn,
    TraceDropped,
    TraceRead,
)
from feitian_sim.faults.fault import Fault, Target, When
from feitian_sim.faults.fault_context import ApplicationFinders, FaultContext, GuestFinders, Undo
from feitian_sim.faults.kinds.messages import MessageFault
from feitian_sim.faults.kinds.processes import expect_children
from feitian_sim.faults.message_injector import FaultyMessages
from feitian_sim.faults.targets import list_candidates
from feitian_sim.faults.timing import draw_duration_ns, draw_time_in_service_ns, find_injection_time_ns
from feitian_sim.faults.traces.replay import TraceInjection, read_trace
from feitian_sim.faults.triggers import Party, find_parties, watch
from feitian_sim.hardware import Daemon, DataCenter
from feitian_sim.kernel import Fact, Simulation, Stream
from feitian_sim.kernel.distributions import Constant
from feitian_sim.kuafu.rpc import Kuafu


def install(
    sim: Simulation,
    datacenter: DataCenter,
    daemons: Sequence[Daemon],
    faults: Sequence[Fault],
    data_dirs: Sequence[Path] = (),
    base_dir: Path | None = None,
    duration_ns: int | None = None,
    leaders: Mapping[str, Callable[[], str | None]] | None = None,
    explicit_until_ns: float = math.inf,
    margin_ns: int | None = None,
    applications: ApplicationFinders | None = None,
    standbys: Mapping[str, Callable[[], Collection[str]]] | None = None,
    kuafu: Kuafu | None = None,
    guest_finders: GuestFinders | None = None,
    is_checked: bool = False,
) -> list[InstalledFault]:
    """Schedule all faults. Raises ScenarioError for a trace that is missing or does not parse.

    ``daemons`` is read again at each injection, so it may grow. Trace rows after ``duration_ns``, the end of the run,
    count as dropped. ``leaders`` returns the leader's machine for each role that elects one. Per-message faults need
    every message to be simulated, so the first that starts turns off elision (the skipping of predictable heartbeats).
    If one of them names messages, or if a check may do so later (``is_checked``), it is off from the start of the run. If
    they then all end by ``explicit_until_ns``, elision resumes; with ``margin_ns``, it is off only during each fault and
    that margin around it.
    """
    context = FaultContext(
        sim,
        datacenter,
        daemons,
        leaders=leaders or {},
        applications=applications or {},
        standbys=standbys or {},
        kuafu=kuafu,
        guest_finders=guest_finders or {},
    )
    if any(fault.affects_messages for fault in faults):
        context.injector = injector = FaultyMessages(sim)
        datacenter.network.install_injector(injector, -1)
        context.names_messages = is_checked or any(fault.names_messages for fault in faults)
        spans = _list_explicit_spans(faults, explicit_until_ns, margin_ns) if context.names_messages else []
        for from_ns, until_ns in spans:
            if from_ns:
                sim.call_at(from_ns, datacenter.end_elision, injector, until_ns)
            else:
                datacenter.network.install_injector(injector, until_ns)
    installed: list[InstalledFault] = []
    of_kind: dict[str, int] = {}
    for position, fault in enumerate(faults):
        kind = str(getattr(fault, "kind", type(fault).__name__))
        of_kind[kind] = of_kind.get(kind, 0) + 1
        # Draws are keyed by kind and number within the kind, so that a fault of another kind moves none of them.
        key = fault.name or (kind if of_kind[kind] == 1 else f"{kind}#{of_kind[kind]}")
        installed.append(InstalledFault(context, fault, kind, fault.name or f"f{position}-{kind}", key))
    for scheduled in installed:
        scheduled.start(data_dirs, base_dir, duration_ns)
    return installed


def _list_explicit_spans(faults: Sequence[Fault], until_ns: float, margin_ns: int | None) -> list[tuple[int, float]]:
    """Return the time spans in which every message must be simulated, even predictable heartbeats."""
    # Where there is an injector, it also applies the faults that affect all messages of a link.
    spans = [_find_explicit_span(fault) for fault in faults if fault.affects_messages or isinstance(fault, MessageFault)]
    if any(end_ns > until_ns for _, end_ns in spans):
        return [(0, math.inf)]
    if margin_ns is None:
        return [(0, until_ns)]
    merged: list[tuple[int, float]] = []
    for start_ns, end_ns in sorted(spans):
        from_ns, to_ns = max(0, start_ns - margin_ns), min(end_ns + margin_ns, until_ns)
        if merged and from_ns <= merged[-1][1]:
            from_ns, to_ns = merged[-1][0], max(merged.pop()[1], to_ns)
        merged.append((from_ns, to_ns))
    return merged


def _find_explicit_span(fault: Fault) -> tuple[int, float]:
    """Return the time span in which ``fault`` needs every message simulated; empty for a one-message fault."""
    if fault.trigger == "message":
        return 0, 0
    lasting = fault.lasting
    if fault.jitter or not isinstance(lasting, Constant):
        return 0, math.inf
    if fault.when is not None and fault.until is not None:
        return fault.start, fault.until + lasting.value
    return (0, math.inf) if fault.at is None else (fault.at, fault.at + lasting.value)


class InstalledFault:
    """Schedules and performs the injections of one scenario fault during the run."""

    def __init__(self, context: FaultContext, fault: Fault, kind: str, fault_id: str, key: str) -> None:
        self._context = context
        self._sim = context.sim
        self._fault = fault
        self._kind = kind
        self._key = key
        #: Identity in facts.
        self.id = fault_id
        # Of the trigger ``when``: the occurrences that it has counted, and its pending and active injections.
        self._occurrences = 0
        self._under_way = 0
        # Of ``rate`` and ``distribution`` on a dynamic target: each failure clock, with the part that it has hit.
        self._clocks: dict[str, str | None] = {}
        # The latest candidates, with the roles and the leader that gave them. A large cluster takes long to search.
        self._matched: tuple[object, tuple[str, ...]] | None = None

    def start(self, data_dirs: Sequence[Path], base_dir: Path | None, duration_ns: int | None) -> None:
        """Schedule the first injections."""
        match self._fault.trigger:
            case "at" | "every":
                self._schedule_fixed(0)
            case "trace":
                self._schedule_trace(data_dirs, base_dir, duration_ns)
            case "when":
                when = self._fault.when
                assert when is not None
                watch(self._sim.facts, when, self._context.daemons, partial(self._on_occurrence, when))
                self._sim.final_probes.append(partial(self._report_if_unfired, when))
            case "message":
                # It takes effect when the message is sent, and emits its facts then.
                self._context.injecting = self.id
                self._fault.inject(self._context, "", self._get_stream)
            case _:
                lifetime, age_ns = self._fault.distribution, self._fault.age
                survived = lifetime.share_below(age_ns) if lifetime is not None and age_ns else None
                for target in ("",) if self._fault.correlated else self._create_clocks():
                    self._schedule_next(target, self._fault.start, survived)

    def _get_stream(self, entity: str, purpose: str) -> Stream:
        return self._sim.stream(f"faults.{self._key}", entity, purpose)

    # --- when -------------------------------------------------------------------------------------

    def _schedule_fixed(self, number: int) -> None:
        time_ns = find_injection_time_ns(self._fault, number, self._get_stream)
        if time_ns is not None:
            self._sim.call_at(time_ns, self._inject_fixed, number)

    def _inject_fixed(self, number: int) -> None:
        self._schedule_fixed(number + 1)
        for target in self._select_targets():
            self._inject(target, None)

    def _schedule_next(self, target: str, from_ns: int, survived: float | None = None) -> None:
        time_ns = from_ns + draw_time_in_service_ns(self._fault, target, self._get_stream, survived)
        if self._fault.until is None or time_ns <= self._fault.until:
            self._sim.call_at(time_ns, self._inject_in_service if target else self._inject_correlated, target)

    def _inject_correlated(self, _all: str) -> None:
        self._schedule_next("", self._sim.now)
        for target in self._select_targets():
            self._inject(target, None)

    def _create_clocks(self) -> tuple[str, ...]:
        """Return the names of the failure clocks: the targets, or numbers for as many as a dynamic target can have."""
        target: Target | None = getattr(self._fault, "target", None)
        if target is None or not target.is_dynamic:
            return self._select_targets()
        where = self._context.places()
        names = list_candidates(target, self._fault.unit, where)
        count = len(self._fault.injection_targets(names, where, self._get_stream("", "clocks")))
        self._clocks = dict.fromkeys(map(str, range(max(1, count))))
        return tuple(self._clocks)

    def _inject_in_service(self, clock: str) -> None:
        if not self._clocks:
            self._inject(clock, None, lambda: self._schedule_next(clock, self._sim.now))
            return
        # The running clocks stand for the present matches that are in service, in their order.
        running = [name for name, part in self._clocks.items() if part is None]
        in_service = [part for part in self._select_targets() if part not in self._clocks.values()]
        target = dict(zip(running, in_service, strict=False)).get(clock)
        if target is None:
            self._restart_clock(clock)
        else:
            self._clocks[clock] = target
            self._inject(target, None, partial(self._restart_clock, clock))

    def _restart_clock(self, clock: str) -> None:
        self._clocks[clock] = None
        self._schedule_next(clock, self._sim.now)

    def _schedule_trace(self, data_dirs: Sequence[Path], base_dir: Path | None, duration_ns: int | None) -> None:
        trace = getattr(self._fault, "trace", None)
        assert trace is not None, self._fault
        cluster = self._context.datacenter.config
        reading = read_trace(trace, self._fault.unit, cluster, base_dir, data_dirs, duration_ns, ends=self._fault.ends)
        kept = len(reading.injections)
        cause = "; ".join(f"{reason}: {count}" for reason, count in reading.dropped.items())
        self._sim.emit(TraceRead(self.id, reading.file, reading.rows, kept, reading.rows - kept, cause))
        for reason, count in reading.dropped.items():
            self._sim.emit(TraceDropped(self.id, reason, count))
        for injection in reading.injections:
            self._sim.call_at(injection.time_ns, self._inject_traced, injection)

    def _inject_traced(self, injection: TraceInjection) -> None:
        self._inject(injection.target, injection.duration_ns)

    def _on_occurrence(self, when: When, fact: Fact) -> None:
        fault, now_ns = self._fault, self._sim.now
        is_late = fault.until is not None and now_ns + when.delay > fault.until
        # Nothing can be scheduled for what a dead process emits while its generators are closed.
        if self._under_way or now_ns < fault.start or is_late or self._sim.is_suppressed:
            return
        self._occurrences += 1
        if not when.fires_at(self._occurrences):
            return
        self._under_way = 1
        party = getattr(getattr(fault, "target", None), "party", None)
        found = find_parties(fact, party, self._context.daemons) if party else []
        if fault.intercepts_replies and not when.delay:
            self._inject_triggered(found)
        else:
            self._sim.call_later(when.delay, self._inject_triggered, found)

    def _inject_triggered(self, found: Sequence[Party]) -> None:
        ends = self._fault.lasting is not None or self._fault.finishes
        for target in self._select_targets(found):
            self._under_way += ends
            self._inject(target, None, self._on_injection_ended if ends else None)
        self._on_injection_ended()

    def _on_injection_ended(self) -> None:
        self._under_way -= 1

    def _report_if_unfired(self, when: When) -> None:
        if self._occurrences < when.nth:
            reason = f"it never fired: it awaited occurrence {when.nth} of this {when.key}, and saw {self._occurrences}"
            self._sim.emit(FaultAbsorbed(self.id, self._kind, when.name, reason))

    # --- where ------------------------------------------------------------------------------------

    def _select_targets(self, found: Sequence[Party] = ()) -> tuple[str, ...]:
        fault, context = self._fault, self._context
        where = context.places()
        target: Target | None = getattr(fault, "target", None)
        leader = context.leader(target.leader) if target is not None and target.leader is not None else None
        if target is not None and target.leader in context.leaders and leader is None:
            self._sim.emit(FaultAbsorbed(self.id, self._kind, str(target.leader), "it has no leader now"))
            return ()
        guests = None
        if target is not None and target.named_role is not None:
            key = "role" if target.role else "leader" if target.leader else "follower"
            guests = context.find_guests(key, target.named_role, target.database)
            if guests is not None and target.role is not None:
                hosts_now = dict.fromkeys(guest.machine.name for guest in guests)
                where = replace(where, roles={**where.roles, target.role: hosts_now})
        if self._matched is None or self._matched[0] != (where.roles, leader):
            names = where.servers if target is None else list_candidates(target, fault.unit, where, leader)
            self._matched = (where.roles, leader), names
        names = self._matched[1]
        if target is not None and target.role is not None and guests is not None and not names:
            self._sim.emit(FaultAbsorbed(self.id, self._kind, target.role, "no matching member has that role now"))
            return ()
        if target is not None and target.leader is not None and not names:
            reason = f"its leader is on {leader}, which does not meet the other conditions of the target"
            self._sim.emit(FaultAbsorbed(self.id, self._kind, target.leader, reason))
            return ()
        if target is not None and target.party is not None:
            needs_role = fault.unit == "role" and target.named_role is None
            roles = {machine: role for machine, role in found if machine in where.servers and (role or not needs_role)}
            names = tuple(name for name in names if name in roles or name.rpartition("/")[0] in roles)
            if not names:
                reason = f"no matching {'process of a ' if needs_role else ''}server was that party"
                self._sim.emit(FaultAbsorbed(self.id, self._kind, f"the {target.party}", reason))
                return ()
            if needs_role:
                return tuple(process_name(roles[name], name) for name in names)
        if target is not None and target.follower is not None:
            followers = context.followers(target.follower)
            names = tuple(name for name in names if name in followers or name.rpartition("/")[0] in followers)
            if not names:
                reason = "no matching machine runs a follower of it, or it has no leader now"
                self._sim.emit(FaultAbsorbed(self.id, self._kind, target.follower, reason))
                return ()
        if target is not None and target.busy and target.role is not None:
            busy = context.busy(target.role)
            names = tuple(name for name in names if name in busy or name.rpartition("/")[0] in busy)
            if not names:
                self._sim.emit(FaultAbsorbed(self.id, self._kind, target.role, "it has no work on any matching machine"))
                return ()
        if target is not None and target.application is not None:
            running = context.find_applications(target.role)
            hosts = running.get(target.application, ())
            names = tuple(name for name in names if (parse_machine(name) if fault.unit == "disk" else name) in hosts)
            if not names:
                others = ", ".join(sorted(running)[:8]) or "none"
                reason = f"no matching machine runs a worker of it (applications with workers: {others})"
                self._sim.emit(FaultAbsorbed(self.id, self._kind, target.application, reason))
                return ()
        if guests is not None and fault.unit == "role":
            names = tuple(guest.name for guest in guests if guest.machine.name in names)
        return fault.injection_targets(fault.with_peers(names, context), where, self._get_stream("", "target"))

    # --- what -------------------------------------------------------------------------------------

    def _inject(self, target: str, duration_ns: int | None, then: Callable[[], None] | None = None) -> None:
        """Inject the fault; ``then`` is called when the target is in service again."""
        lasting = draw_duration_ns(self._fault.lasting, target, self._get_stream)
        severity = self._fault.severity(target, self._get_stream)
        fault = self._fault.model_copy(update=severity) if severity else self._fault
        reason = fault.absorbs(self._context, target)
        if reason:
            self._sim.emit(FaultAbsorbed(self.id, self._kind, target, reason))
            if then is not None:
                then()
            return
        for option, value in severity.items():
            self._sim.emit(SeverityDrawn(self.id, target, option, float(value)))
        self._emit_role()
        self._context.datacenter.transfer_meter.read_totals()
        self._sim.emit(FaultStarted(self.id, self._kind, target))
        self._context.injecting = self.id
        held_ns = lasting if duration_ns is None else duration_ns
        if fault.unit == "role":
            expect_children(self._context, target, held_ns)
        has_ended = False

        def end() -> None:
            nonlocal has_ended
            if not has_ended:
                has_ended = True
                self._end(target, undo, then)

        self._context.finish = end
        undo = fault.inject(self._context, target, self._get_stream)
        if undo is None:
            end()
        elif held_ns is not None:
            self._sim.call_later(held_ns, end)

    def _emit_role(self) -> None:
        target = getattr(self._fault, "target", None)
        if isinstance(target, Target) and target.named_role is not None:
            position = "leader" if target.leader else "follower" if target.follower else ""
            self._sim.emit(RoleTargeted(self.id, target.named_role, position))

    def _end(self, target: str, undo: Undo | None, then: Callable[[], None] | None) -> None:
        self._context.datacenter.transfer_meter.read_totals()
        self._sim.emit(FaultEnded(self.id, self._kind, target))
        if undo is not None:
            undo()
        if then is not None:
            then()
