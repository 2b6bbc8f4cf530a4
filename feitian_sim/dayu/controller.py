"""The rollout controller: runs on the leading master and executes the rollout stored in the database.

All decisions depend only on the database, so after a failover the next controller resumes where this one stopped. Each
change is committed to the log before any machine is notified. Every outdated machine is reconciled until it runs its
desired versions: one role at a time, with retries when it does not answer. Machines that were offline therefore catch up
when they return.
"""

from collections.abc import Callable
from dataclasses import replace
from functools import partial
from typing import Protocol

from feitian_sim.dayu.config import DayuConfig
from feitian_sim.dayu.database import (
    Command,
    ControlRollout,
    Database,
    PassGate,
    RecordInstalled,
    RecordOffline,
    RejectOrder,
    ReplaceCanary,
    Rollout,
    StartBatch,
)
from feitian_sim.dayu.disruption_budget import DisruptionBudget
from feitian_sim.dayu.facts import BatchWaits, GateBlocked, GateEvaluated, GateWaits, RestartDeferred
from feitian_sim.dayu.gates import BatchHealth, Gate, Soak, select_alarms
from feitian_sim.dayu.messages import Action, GetProcessState, Install, InstallEnded, ProcessState
from feitian_sim.dayu.moves import MachineMoves, Operators
from feitian_sim.dayu.plan import PACKAGE, Role, compute_max_concurrent
from feitian_sim.dayu.ports import format_node_address
from feitian_sim.dayu.rollback import decide_gate
from feitian_sim.kernel import HOUR, SECOND, noop
from feitian_sim.kernel.measures.phrases import format_list
from feitian_sim.kuafu import CallError
from feitian_sim.runtime.retry import send_until_answered
from feitian_sim.runtime.server_process import ServerProcess
from feitian_sim.shennong.messages import AlarmsFiring

_REQUEST_NS = 2 * SECOND
#: How often Shennong is polled for alarms while a batch runs its new version.
_ALARMS_NS = 10 * SECOND
#: Timeout of an install command, which is answered only at its end; then it is retried.
_INSTALL_NS = HOUR
#: Placeholder for the reply of a machine that did not answer.
_SILENT = ProcessState(serves=False, leads=False)


class Log(Protocol):
    """The controller's interface to the database's replicated log."""

    epoch: int

    def propose(self, command: Command, then: Callable[[str], object]) -> None:
        """Append a command to the log, and call ``then(result)`` once it is applied.

        ``then`` is never called if another master takes over.
        """
        ...


class Controller:
    """The rollout controller for one leader epoch. It runs until :meth:`end` or until its process dies."""

    def __init__(
        self,
        process: ServerProcess,
        database: Database,
        log: Log,
        gate: Gate,
        operators: Operators,
        config: DayuConfig,
    ) -> None:
        self._process = process
        self._sim = process.machine.sim
        self._database = database
        self._log = log
        self._gate = gate
        self._config = config
        self._is_over = False
        # Machines that are being reconciled.
        self._reconciling: dict[str, None] = {}
        # Joining machines, each with the callback for when it is up to date.
        self._joining: dict[str, Callable[[], object]] = {}
        self._operators = operators
        self._moves = MachineMoves(database, operators, log.propose, self._provision, self._remove)
        self._budget = DisruptionBudget(self._compute_max_concurrent)
        # Under ``max_unavailable``, by role: the machines that await its poll, and those that may restart.
        self._polling: dict[str, list[str]] = {}
        self._admitted: dict[str, dict[str, None]] = {}
        # The batch that waits for a majority, so that the fact is emitted once.
        self._waits = (0, 0)
        # The batch and step last started, so that each step starts once.
        self._started: tuple[int, int, str] | None = None

    def start(self) -> None:
        """Resume the work of the previous controller."""
        # An offline machine may have got its last install just before the failover.
        for machine in (*self._database.waiting, *self._database.away):
            self._reconcile(machine)
        self._return_upgraded()
        self.check()

    def _return_upgraded(self) -> None:
        """Return upgraded processes to service, since the previous controller may have died before that was answered."""
        database = self._database
        rollout = database.rollout
        for role in () if self._is_initial_deployment else database.roles:
            for machine in role.machines:
                is_upgraded = database.get_installed(machine, role.name) not in ("", self._config.version)
                is_in_rollout = rollout is not None and rollout.batch.role == role.name
                if (
                    (is_upgraded or is_in_rollout)
                    and not database.is_leaving(machine)
                    and role.name not in database.list_missing(machine)
                ):
                    self._operators.vacate(machine, role.name, noop, returns_to_service=True)

    def end(self) -> None:
        """Stop this controller because its master has lost, or may have lost, leadership."""
        self._is_over = True
        self._moves.end()

    def check(self) -> None:
        """Reconcile: start the next step of the rollout, if it is due."""
        if self._is_over:
            return
        self._moves.check()
        rollout = self._database.rollout
        if rollout is None or rollout.is_paused:
            return
        if not rollout.ordered:
            self._start_once(rollout, "order", self._choose)
        elif self._database.is_batch_done():
            self._start_once(rollout, "gate", self._soak)
        elif rollout.failures and not rollout.rollback_reason and rollout.what != "deploy":
            self._start_once(rollout, "failed", self._evaluate_failures)

    def _start_once(self, rollout: Rollout, step: str, start: Callable[[Rollout], object]) -> None:
        this = rollout.number, rollout.place, step
        if self._started != this:
            self._started = this
            start(rollout)

    def _is_at(self, rollout: Rollout, place: int) -> bool:
        """Whether this controller is still active and the rollout is still at batch number ``place``."""
        now = self._database.rollout
        return not self._is_over and now is not None and (now.number, now.place) == (rollout.number, place)

    # The next batch

    def _choose(self, rollout: Rollout) -> None:
        """Choose the machines of the next batch and start it.

        In a role that elects a leader, the leader is upgraded last. Servers that are not serving go first, but a canary
        must answer and be in service.
        """
        batch, place, database = rollout.batch, rollout.place, self._database
        if batch.count == len(batch.machines):
            lost = tuple([name for name in batch.machines if batch.is_canary and not database.is_in_service(name)])
            if lost and (spares := database.choose_spare_canaries(len(lost))):
                self._log.propose(ReplaceCanary(rollout.number, place, lost, spares), self._on_canary_replaced)
            else:
                self._order(rollout, batch.machines)
            return
        role = self._database.get_role(batch.role)

        def on_state(states: dict[str, ProcessState]) -> None:
            if self._is_at(rollout, place):
                old = [
                    server for server in batch.machines if self._database.get_desired(server, role.name) != batch.version
                ]
                # A drain may have moved the role away from a machine since the plan was made.
                old = [server for server in old if server in states]
                old.sort(key=lambda machine: (states[machine].serves, states[machine].leads))
                if rollout.verified_role != role.name and not rollout.rollback_reason:
                    old.sort(key=lambda machine: states[machine] is _SILENT or not database.is_in_service(machine))
                self._order(rollout, tuple(old[: batch.count]))

        self._query_all(role, on_state)

    def _on_canary_replaced(self, rejection: str) -> None:
        if not rejection:
            self._started = None
            self.check()

    def _query_all(self, role: Role, then: Callable[[dict[str, ProcessState]], object]) -> None:
        """Query all machines of a role for their process state. No reply counts as not serving."""
        states: dict[str, ProcessState] = {}

        def on_state(machine: str, state: ProcessState) -> None:
            states[machine] = state
            if len(states) == len(role.machines):
                then(states)

        def on_silence(machine: str, _: CallError) -> None:
            on_state(machine, _SILENT)

        for machine in role.machines:
            self._query_one(machine, role.name, partial(on_state, machine), partial(on_silence, machine))

    def _query_one(
        self, machine: str, role: str, then: Callable[[ProcessState], object], failed: Callable[[CallError], object]
    ) -> None:
        self._process.endpoint.call(
            format_node_address(machine), GetProcessState(self._log.epoch, role), _REQUEST_NS, then, failed
        )

    def _order(self, rollout: Rollout, machines: tuple[str, ...]) -> None:
        if not machines:
            # All have this version from a rollout that was stopped.
            self._pass_gate(rollout, rollout.place, requested=False)
            return

        def on_ordered(rejection: str) -> None:
            if not rejection:
                for machine in machines:
                    self._reconcile(machine)
                self.check()

        self._log.propose(StartBatch(rollout.number, rollout.place, machines), on_ordered)

    # Reconciling the machines

    def _provision(self, machine: str, done: Callable[[], object]) -> None:
        """Provision a joining machine with the software of the cluster."""
        self._joining[machine] = done
        self._reconcile(machine)

    def _remove(self, machine: str, role: str, done: Callable[[], object]) -> None:
        """Remove a role's process from a machine that no longer has that role."""
        call = partial(
            self._process.endpoint.call, format_node_address(machine), Install(self._log.epoch, role, ""), _REQUEST_NS
        )
        send_until_answered(self._process.owner, call, self._config.retry, lambda _: done())

    def _reconcile(self, machine: str) -> None:
        if machine not in self._reconciling:
            self._reconciling[machine] = None
            self._install_next(machine, self._sim.now)

    def _install_next(self, machine: str, since_ns: int) -> None:
        """Bring a machine's next outdated role to its desired version.

        ``since_ns`` is the time of the machine's last reply, or of the first attempt to reach it.
        """
        if self._is_over:
            return
        if self._database.is_off(machine) and machine not in self._joining:
            # It is reconciled when it joins. A batch may have been waiting only for it.
            del self._reconciling[machine]
            self.check()
            return
        missing = self._database.list_missing(machine)
        if not missing:
            del self._reconciling[machine]
            self._note_back(machine)
            if machine in self._joining:
                self._joining.pop(machine)()
            return
        role = missing[0]

        def on_error(_: CallError) -> None:
            silent_ns = self._sim.now - since_ns
            if silent_ns >= self._config.node_timeout and machine not in self._database.away:
                self._log.propose(RecordOffline(machine, since_ns), lambda _: self.check())
            # Backoff: the longer a machine has been offline, the less often it is retried.
            pause_ns = min(max(self._config.retry, silent_ns // 4), self._config.node_timeout)
            self._process.call_later(pause_ns, self._install_next, machine, since_ns)

        def on_state(_: ProcessState) -> None:
            if self._stops_nothing(machine, role):
                self._install(machine, role)
            else:
                self._budget.take(role, machine, partial(self._check_unavailable, machine, role))

        # Only a machine that answers takes a slot of the disruption budget, since others wait for that slot.
        self._query_one(machine, role, on_state, on_error)

    def _stops_nothing(self, machine: str, role: str) -> bool:
        """Whether the install causes no downtime: a package, or a role that is new on this machine."""
        return role.endswith(PACKAGE) or not self._database.get_installed(machine, role)

    def _check_unavailable(self, machine: str, role: str) -> None:
        """Continue with a machine that holds a slot if ``max_unavailable`` permits. A batch shares one poll."""
        if role not in self._config.strategy.max_unavailable or self._is_initial_deployment:
            self._may_stop(machine, role)
        elif role in self._polling:
            self._polling[role].append(machine)
        else:
            self._polling[role] = [machine]
            self._query_all(self._database.get_role(role), partial(self._admit_restarts, role))

    def _admit_restarts(self, role: str, states: dict[str, ProcessState]) -> None:
        """Admit as many restarts as ``max_unavailable`` leaves beside the processes that are down; defer the others."""
        if self._is_over:
            return
        database = self._database
        maximum = self._config.strategy.max_unavailable[role]
        admitted = self._admitted.setdefault(role, {})
        down = sorted(machine for machine, state in states.items() if self._counts_as_down(machine, role, state))
        for machine in self._polling.pop(role):
            state = states.get(machine, _SILENT)
            is_stopped = state is not _SILENT and not state.serves
            is_unchanged = database.get_installed(machine, role) == database.get_desired(machine, role)
            if is_stopped or is_unchanged or len({*down, *admitted, machine}) <= maximum:
                admitted[machine] = None
                self._may_stop(machine, role)
            else:
                others = [server for server in down if server not in admitted]
                reason = f"max_unavailable is {maximum}, with {len(others)} already down ({format_list(others)})"
                self._defer_restart(machine, role, reason)

    def _counts_as_down(self, machine: str, role: str, state: ProcessState) -> bool:
        """Whether a process counts against ``max_unavailable``: it should serve, and does not."""
        database = self._database
        if state.serves or machine in database.out or not database.get_installed(machine, role):
            return False
        # A rollback must not wait for the broken processes that it has yet to repair.
        return state is _SILENT or database.rollout is None or not database.rollout.rollback_reason

    def _defer_restart(self, machine: str, role: str, reason: str) -> None:
        # The next check queries the machine, and then the role once for each of its two limits.
        until_ns = self._sim.now + self._config.retry + 3 * _REQUEST_NS
        self._sim.emit(RestartDeferred(machine, role, reason, until_ns))
        self._release_slot(machine, role, self._config.retry)

    def _may_stop(self, machine: str, name: str) -> None:
        """Install a role on a machine that holds a disruption budget slot, unless that would break a quorum."""
        if self._is_over:
            return
        role = self._database.get_role(name)
        if not role.is_group or self._config.strategy.allow_outage or self._is_initial_deployment:
            self._install(machine, name)
            return

        def on_state(states: dict[str, ProcessState]) -> None:
            if self._is_over:
                return
            serving = sum(states[server].serves for server in role.machines if server != machine)
            running = sum(states[server].is_running for server in role.machines if server != machine)
            # A member that runs without serving may only be waiting for an election, which needs its vote.
            is_needed = states[machine].is_running and running < role.quorum
            is_stopped = not (states[machine].serves or is_needed) and states[machine] is not _SILENT
            if serving >= role.quorum or is_stopped:
                self._install(machine, name)
                return
            self._emit_waits(name, serving, role.quorum)
            self._defer_restart(machine, name, f"{role.quorum} must serve, and a restart would leave {serving}")

        self._query_all(role, on_state)

    def _emit_waits(self, role: str, serving: int, majority: int) -> None:
        rollout = self._database.rollout
        if rollout is not None and self._waits != (rollout.number, rollout.place):
            self._waits = rollout.number, rollout.place
            self._sim.emit(BatchWaits(rollout.number, rollout.place, role, serving, majority))

    def _install(self, machine: str, role: str) -> None:
        version, has_slot = self._database.get_desired(machine, role), not self._stops_nothing(machine, role)

        def on_install_ended(reply: InstallEnded) -> None:
            # The end of an upgrade must not undo the operator's drain.
            if has_slot and not self._database.is_leaving(machine):
                self._operators.vacate(machine, role, noop, returns_to_service=True)
            note = RecordInstalled(machine, role, version, reply.error)
            self._log.propose(note, partial(on_recorded, reply.error))

        def on_recorded(error: str, _: str) -> None:
            self.check()
            advance(self._config.retry if error else 0)

        def on_error(_: CallError) -> None:
            if has_slot:
                self._process.call_later(self._config.retry, self._resume_install, machine, role, self._sim.now)
            else:
                advance(self._config.retry)

        def advance(pause_ns: int) -> None:
            if has_slot:
                self._release_slot(machine, role, pause_ns)
            else:
                self._process.call_later(pause_ns, self._install_next, machine, self._sim.now)

        def install() -> None:
            if not self._is_over:
                order = Install(self._log.epoch, role, version)
                self._process.endpoint.call(format_node_address(machine), order, _INSTALL_NS, on_install_ended, on_error)

        if has_slot:
            self._operators.vacate(machine, role, install)
        else:
            install()

    def _resume_install(self, machine: str, role: str, since_ns: int) -> None:
        """Repeat an install whose call failed at ``since_ns``.

        The process may be stopped, so the machine keeps its disruption budget slot until it answers or counts as offline.
        """
        if self._is_over:
            return

        def give_up(_: str = "") -> None:
            self._release_slot(machine, role, self._config.retry)
            self.check()

        def on_error(_: CallError) -> None:
            if self._sim.now - since_ns < self._config.node_timeout:
                self._process.call_later(self._config.retry, self._resume_install, machine, role, since_ns)
            elif machine in self._database.away:
                give_up()
            else:
                self._log.propose(RecordOffline(machine, since_ns), give_up)

        if self._database.is_off(machine) or role not in self._database.list_missing(machine):
            give_up()
        else:
            self._query_one(machine, role, lambda _: self._may_stop(machine, role), on_error)

    def _release_slot(self, machine: str, role: str, pause_ns: int) -> None:
        """Release the machine's disruption budget slot; after a pause, upgrade its next outdated role."""
        self._admitted.get(role, {}).pop(machine, None)
        self._budget.end(role, machine)
        self._process.call_later(pause_ns, self._install_next, machine, self._sim.now)

    @property
    def _is_initial_deployment(self) -> bool:
        """Whether this is the initial deployment, during which stopping a process affects no user."""
        rollout = self._database.rollout
        return rollout is not None and rollout.what == "deploy"

    def _compute_max_concurrent(self, role: str) -> int | None:
        return (
            None
            if self._is_initial_deployment
            else compute_max_concurrent(self._database.get_role(role), self._config.strategy)
        )

    def _note_back(self, machine: str) -> None:
        if machine in self._database.away:
            self._log.propose(RecordOffline(machine, -1), noop)

    # Gates

    def _soak(self, rollout: Rollout) -> None:
        """Start the soak of an installed batch: poll its processes and Shennong to decide if it is healthy.

        A batch without a soak time, or in a rollback, passes its gate immediately.
        """
        batch, place, database = rollout.batch, rollout.place, self._database
        if not batch.soak_ns or rollout.rollback_reason:
            self._pass_gate(rollout, place, requested=False)
        elif all(machine in database.away or database.is_off(machine) for machine in rollout.ordered):
            self._on_batch_lost(rollout, place)
        else:
            soak = Soak(self._list_soaking_machines(rollout), batch.soak_ns, self._config.node_timeout, self._sim.now)
            self._process.call_later(min(_ALARMS_NS, batch.soak_ns), self._poll, rollout, place, soak, "")

    def _list_soaking_machines(self, rollout: Rollout) -> tuple[str, ...]:
        """The machines of the batch that are in service and have installed its version."""
        batch, database = rollout.batch, self._database
        installed = [
            machine for machine in rollout.ordered if database.get_installed(machine, batch.role) == batch.version
        ]
        return tuple([machine for machine in installed if database.is_in_service(machine)])

    def _is_at_batch(self, rollout: Rollout, place: int) -> bool:
        """Whether the rollout is still at batch number ``place`` and is not rolling back."""
        now = self._database.rollout
        return self._is_at(rollout, place) and now is not None and not now.rollback_reason

    def _poll(self, rollout: Rollout, place: int, soak: Soak, reported: str) -> None:
        """Poll Shennong's alarms and the batch's processes once during the soak.

        Polling continues throughout the soak, because an alarm may clear early when a failing server gets little traffic.
        ``reported`` is the reason in this gate's last :class:`GateBlocked`.
        """
        is_needed = partial(self._is_at_batch, rollout, place)
        if not is_needed():
            return
        role, machines = rollout.batch.role, self._list_soaking_machines(rollout)

        def on_alarms(reply: AlarmsFiring) -> None:
            if not is_needed():
                return
            if alarms := select_alarms(reply.alarms, role, self._database.list_upgraded(), rollout.started_ns):
                self._decide(rollout, place, format_list(f"{alarm.rule} at {alarm.subject}" for alarm in alarms))
            elif machines:
                self._query_all(replace(self._database.get_role(role), machines=machines), partial(on_states, reply))
            else:
                on_states(reply, {})

        def on_states(reply: AlarmsFiring, states: dict[str, ProcessState]) -> None:
            if is_needed():
                answers = {machine: states[machine] for machine in machines if states[machine] is not _SILENT}
                self._evaluate(rollout, place, soak, soak.observe(self._sim.now, answers, reply.unmonitored), reported)

        self._gate.query(self._process.owner, machines, on_alarms, is_needed)

    def _evaluate(self, rollout: Rollout, place: int, soak: Soak, evidence: BatchHealth, reported: str) -> None:
        if evidence.state == "lost":
            self._on_batch_lost(rollout, place)
        elif evidence.state != "pending":
            self._decide(rollout, place, evidence.reason)
        else:
            now_ns, ready_ns = self._sim.now, soak.ready_ns
            if now_ns >= soak.end_ns and evidence.reason != reported:
                reported = evidence.reason
                self._sim.emit(GateBlocked(rollout.number, place, reported))
            pause_ns = self._config.retry if ready_ns is None else ready_ns - now_ns
            self._process.call_later(min(_ALARMS_NS, pause_ns), self._poll, rollout, place, soak, reported)

    def _on_batch_lost(self, rollout: Rollout, place: int) -> None:
        """Handle a batch whose machines are all unavailable: replace the canaries, or skip a non-canary gate."""
        database, role = self._database, rollout.batch.role
        if rollout.verified_role == role or all(machine in database.out for machine in database.get_role(role).machines):
            self._pass_gate(rollout, place, requested=False)
        elif spares := database.choose_spare_canaries(len(rollout.ordered)):
            self._log.propose(ReplaceCanary(rollout.number, place, rollout.ordered, spares), lambda _: self.check())
        else:
            self._decide(rollout, place, f"no machine of {role} is in service to test the version")

    def _evaluate_failures(self, rollout: Rollout) -> None:
        self._decide(rollout, rollout.place, format_list(f"{machine}: {error}" for machine, error in rollout.failures))

    def _decide(self, rollout: Rollout, place: int, found: str) -> None:
        """Decide at a gate: continue, pause, stop or roll back. With manual approval the operator decides."""
        if not self._is_at_batch(rollout, place):
            return
        config = self._config
        answers = config.answers[self._database.requested :]
        decision = decide_gate(
            rollout.what, found, config.strategy.on_alarm, interactive=config.manual_approval, answers=answers
        )
        if decision is None:
            self._sim.emit(GateWaits(rollout.number, place, found))
            self._sim.end("a gate waits for the operator; `feitian dayu apply FILE --step` prompts for a decision")
            return
        verdict, requested = decision.verdict, decision.by_operator
        self._sim.emit(GateEvaluated(rollout.number, place, verdict, found))
        if verdict == "go":
            self._pass_gate(rollout, place, requested=requested)
        else:
            self.steer(verdict, found or "the operator's answer", place, requested=requested)

    def _pass_gate(self, rollout: Rollout, place: int, *, requested: bool) -> None:
        self._log.propose(PassGate(rollout.number, place, requested), lambda _: self.check())

    def steer(
        self,
        action: Action,
        reason: str,
        place: int = -1,
        *,
        requested: bool = False,
        order: str = "",
        then: Callable[[str], object] = noop,
    ) -> None:
        """Pause, resume, roll back or stop the rollout; ``then`` gets the rejection reason, or an empty string."""
        rollout = self._database.rollout
        if rollout is None:
            self._log.propose(RejectOrder(order, "no rollout is in progress"), then)
            return

        def on_steered(rejection: str) -> None:
            self._started = None
            self.check()
            then(rejection)

        self._log.propose(ControlRollout(rollout.number, action, reason, place, requested, order), on_steered)
