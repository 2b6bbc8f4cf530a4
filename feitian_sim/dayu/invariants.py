"""Invariants of deployment: rollout limits and gates, the order of modules, and the final versions.

They check the versions with which processes really start (``hardware.process_started``) and the times at which Dayu stops
them. Of Dayu itself they know only the commands and the scenario's rollout strategy.
"""

from typing import TYPE_CHECKING, Any, ClassVar

from feitian_sim.checking.config import CheckConfig
from feitian_sim.checking.context import InvariantContext
from feitian_sim.checking.invariant import Invariant, When, on
from feitian_sim.checking.liveness import Recoverable
from feitian_sim.kernel.measures import unfinished as kernel_unfinished
from feitian_sim.kernel.names import split_names

if TYPE_CHECKING:
    from feitian_sim.dayu import facts
    from feitian_sim.hardware import facts as hardware_facts
    from feitian_sim.nuwa import facts as nuwa_facts
    from feitian_sim.pangu.facts import trace as pangu_trace_facts
    from feitian_sim.runtime import status_facts as runtime_status_facts

_REMEDY = "add a rollout to the section dayu that ends within the run"

_NEEDS = ("dayu",)
_CHUNK_SERVER = "pangu.chunkserver"
_NUWA_SERVER = "nuwa.server"
#: Maximum age of a process state on which a controller may rely.
_RECEIVED_NS = 3_000_000_000
#: A process: its machine and its role.
Process = tuple[str, str]


def _parse_module(role: str) -> str:
    return role.partition(".")[0]


def _parse_version(version: str) -> list[int]:
    return [int(part) for part in version.split(".")]


def _compute_quorum(role: facts.RoleKnown) -> int:
    """Return how many servers of a leader-electing role must run: any quorum with a replicated log, else 1."""
    return role.custom_quorum or (len(split_names(role.machines)) // 2 + 1 if role.has_log else 1)


class VersionsAreInstalled(Invariant):
    """DY4: a process changes version only on the newest controller's command.

    Other invariants use this invariant's record of process versions.
    """

    id = "DY4"
    name = "dayu.no-unplanned-version-changes"
    needs = _NEEDS
    is_built_on = True
    claim = (
        "a process changes its version only where Dayu has stopped it for that, once, on the newest controller's command"
    )
    remedy = _REMEDY

    def __init__(self) -> None:
        super().__init__()
        self.strategy: Any = None
        self.roles: dict[str, facts.RoleKnown] = {}
        #: The version of each process that has ever run, and since when it has that.
        self.running: dict[Process, str] = {}
        self.since_ns: dict[Process, int] = {}
        #: Processes that Dayu has stopped and that have not run again, each with the fact.
        self.stopped: dict[Process, facts.ProcessStopped] = {}
        #: Processes that are down for another reason, and since when.
        self.down: dict[Process, int] = {}
        #: Machines that have crashed.
        self.crashed: dict[str, None] = {}
        #: Machines that rollouts skip as offline, and since when.
        self.away: dict[str, int] = {}
        #: Processes whose machine joined too late for their last batch to wait for it, each with that batch's version.
        self.skipped: dict[Process, str] = {}
        # The last batch of each process, and the last batch of all.
        self._batches: dict[Process, facts.BatchStarted] = {}
        self._current: facts.BatchStarted | None = None
        self._epochs: dict[str, int] = {}
        #: Whether the rollout is paused, and when that last changed.
        self.is_paused, self.steered_ns = False, 0

    def get_version(self, process: Process) -> str:
        """Return the version that a process runs or last ran; empty if it has never run."""
        if process not in self.running:
            return ""
        return self.running[process] or (self.strategy.version if self.strategy is not None else "")

    def list_processes(self, modules: Any) -> list[Process]:
        """Return the Dayu-deployed processes of ``modules`` that have ever run, omitting offline machines."""
        deployed = [
            (machine, name)
            for name in self.roles
            if _parse_module(name) in modules
            for machine in self.list_machines(name)
        ]
        return [process for process in deployed if process in self.running and process[0] not in self.away]

    def list_machines(self, role: str) -> list[str]:
        """The machines on which Dayu deploys a role."""
        machines: list[str] = split_names(self.roles[role].machines)
        return machines

    @on("dayu.strategy_configured")
    def _on_strategy(self, now_ns: int, fact: facts.StrategyConfigured) -> None:
        self.strategy = fact

    @on("dayu.pause_changed", "dayu.rollout_ended")
    def _on_rollout_steered(self, now_ns: int, fact: facts.PauseChanged | facts.RolloutEnded) -> None:
        self.is_paused, self.steered_ns = getattr(fact, "is_paused", False), now_ns

    @on("dayu.role_known")
    def _on_role_known(self, now_ns: int, fact: facts.RoleKnown) -> None:
        self.roles[fact.role] = fact

    @on("hardware.machine_crashed")
    def _on_machine_crashed(self, now_ns: int, fact: hardware_facts.MachineCrashed) -> None:
        self.crashed[fact.machine] = None

    @on("hardware.machine_restarted")
    def _on_machine_restarted(self, now_ns: int, fact: hardware_facts.MachineRestarted) -> None:
        self.crashed.pop(fact.machine, None)

    @on("dayu.batch_started")
    def _on_batch_started(self, now_ns: int, fact: facts.BatchStarted) -> None:
        self._current = fact
        for machine in split_names(fact.machines):
            self._batches[machine, fact.role] = fact
            self.skipped.pop((machine, fact.role), None)

    @on("hardware.machine_switched_on")
    def _on_machine_switched_on(self, now_ns: int, fact: hardware_facts.MachineSwitchedOn) -> None:
        for role in self.roles:
            batch = self._batches.get((fact.machine, role))
            if batch is not None and not self._is_installing(batch, fact.machine):
                self.skipped[fact.machine, role] = batch.version

    def _is_installing(self, batch: facts.BatchStarted, joining: str) -> bool:
        """Whether a batch still waits for another machine, and must therefore also wait for one that joins now."""
        others = [
            (machine, batch.role) for machine in split_names(batch.machines) if machine not in (joining, *self.away)
        ]
        return batch is self._current and any(
            process in self.running and process not in self.skipped and self.get_version(process) != batch.version
            for process in others
        )

    @on("dayu.node_offline")
    def _on_node_offline(self, now_ns: int, fact: facts.NodeOffline) -> None:
        self.away[fact.machine] = now_ns

    @on("dayu.node_back")
    def _on_node_back(self, now_ns: int, fact: facts.NodeBack) -> None:
        self.away.pop(fact.machine, None)

    @on("dayu.process_stopped")
    def _on_process_stopped(self, now_ns: int, fact: facts.ProcessStopped) -> None:
        self.evaluated += 1
        process, text = (fact.machine, fact.role), f"{fact.role} on {fact.machine} was stopped for {fact.version}"
        if self.get_version(process) == fact.version and process not in self.down:
            self.violate(now_ns, f"{text}, which it runs already")
        if fact.epoch < self._epochs.get(fact.machine, 0):
            self.violate(now_ns, f"{text} by order of controller {fact.epoch}, after one of {self._epochs[fact.machine]}")
        self._epochs[fact.machine] = fact.epoch
        self.stopped[process] = fact

    @on("hardware.process_ended")
    def _on_process_ended(self, now_ns: int, fact: hardware_facts.ProcessEnded) -> None:
        self.down[fact.machine, fact.role] = now_ns

    @on("hardware.process_started")
    def _on_process_started(self, now_ns: int, fact: hardware_facts.ProcessStarted) -> None:
        process = (fact.machine, fact.role)
        is_known, before = process in self.running, self.get_version(process)
        stopped = self.stopped.pop(process, None)
        self.down.pop(process, None)
        self.running[process] = fact.version
        after = self.get_version(process)
        if is_known and after == before:
            return
        self.since_ns[process] = now_ns
        if is_known:
            self.evaluated += 1
            if stopped is None or stopped.version != after:
                text = f"{fact.role} on {fact.machine} runs {after} after {before}"
                self.violate(now_ns, f"{text}, and was not stopped for it")

    @on("hardware.machine_switched_off")
    def _on_machine_switched_off(self, now_ns: int, fact: hardware_facts.MachineSwitchedOff) -> None:
        for process in [key for key in self.running if key[0] == fact.machine]:
            del self.running[process]
            self.stopped.pop(process, None)


class _RolloutInvariant(Invariant):
    """Base class of the invariants that read the process versions from :class:`VersionsAreInstalled`."""

    needs = _NEEDS
    remedy = _REMEDY

    def __init__(self, installed: VersionsAreInstalled) -> None:
        super().__init__()
        self._installed = installed


class DisruptionBudgetIsKept(_RolloutInvariant):
    """DY2: a rollout respects the batch size limits and never breaks a replicated role's quorum."""

    id = "DY2"
    name = "dayu.disruption-budget"
    claim = "Dayu stops no more of a role at once than it may, all in one rack, and leaves every group its majority"

    def __init__(self, installed: VersionsAreInstalled) -> None:
        super().__init__(installed)
        # The successor of each machine whose Nuwa server was replaced.
        self._successors: dict[str, str] = {}

    @on("nuwa.server_replaced")
    def _on_server_replaced(self, now_ns: int, fact: nuwa_facts.ServerReplaced) -> None:
        if fact.leaving and fact.joining:
            leaving, joining = (address.partition("//")[2].rpartition(":")[0] for address in (fact.leaving, fact.joining))
            earlier = {first: joining for first, last in self._successors.items() if last == leaving}
            self._successors = {leaving: joining} | self._successors | earlier

    @on("dayu.process_stopped")
    def _on_process_stopped(self, now_ns: int, fact: facts.ProcessStopped) -> None:
        installed, role = self._installed, self._installed.roles[fact.role]
        self.evaluated += 1
        successors = self._successors if fact.role == _NUWA_SERVER else {}
        machines = [successors.get(machine, machine) for machine in split_names(role.machines)]
        if role.keeps_majority:
            self._evaluate_group(now_ns, fact, machines)
        # After a failover the new controller does not know at once what its predecessor started.
        at_once = [
            machine
            for machine in machines
            if (stopped := installed.stopped.get((machine, fact.role))) is not None
            and stopped.epoch == fact.epoch
            and machine not in installed.crashed
            # A machine that joins has had no such process yet.
            and (machine, fact.role) in installed.running
            # A machine that timed out while its process was stopped is not waited for.
            and installed.away.get(machine, 0) <= stopped.notified_ns
        ]
        maximum = role.max_unavailable or (
            1 if role.is_group else max(1, int(round(len(machines) * installed.strategy.batch, 9)))
        )
        racks = dict.fromkeys(machine.partition("/")[0] for machine in at_once)
        if len(at_once) > maximum or len(racks) > 1:
            self.violate(now_ns, f"{' '.join(at_once)} are without {fact.role} at once, of at most {maximum} in one rack")

    def _evaluate_group(self, now_ns: int, fact: facts.ProcessStopped, machines: list[str]) -> None:
        installed, majority = self._installed, _compute_quorum(self._installed.roles[fact.role])
        process = fact.machine, fact.role
        # The group loses nothing by a first installation, or by the stop of a process that is no member or is down.
        if process not in installed.running or fact.machine not in machines or process in installed.down:
            return
        down = [machine for machine in machines if (machine, fact.role) in installed.down and machine != fact.machine]
        # Very recent crashes could not be known when the command was sent.
        known = [
            machine
            for machine in down
            if (machine, fact.role) in installed.stopped
            or machine in installed.away
            or installed.down[machine, fact.role] < fact.notified_ns - _RECEIVED_NS
        ]
        if len(machines) - len(known) - 1 < majority:
            text = f"{fact.role} on {fact.machine} was stopped while {' '.join(known)} were down"
            self.violate(now_ns, f"{text}: {majority} of {len(machines)} must run")


class GatesAreKept(_RolloutInvariant):
    """DY5: a batch starts only after the previous batch has served for its whole soak time.

    A chunk server counts as serving once its report reaches a Pangu master. A machine that joins after the rest of its
    batch was installed catches up on its own (DY1).
    """

    id = "DY5"
    name = "dayu.gates-respected"
    claim = "a batch starts once, and only after the previous batch has run its version for the whole soak time"

    def __init__(self, installed: VersionsAreInstalled) -> None:
        super().__init__(installed)
        self._ordered: dict[tuple[int, int], facts.BatchStarted] = {}
        # The machines of each batch that were offline at or after its start: it does not wait for their soak.
        self._away: dict[tuple[int, int], list[str]] = {}
        # Whether the operator has opened the gate.
        self._is_opened = False
        # Chunk servers that have started, and of which no master has had a report since.
        self._unregistered: dict[str, None] = {}

    @on("hardware.process_started")
    def _on_process_started(self, now_ns: int, fact: hardware_facts.ProcessStarted) -> None:
        if fact.role == _CHUNK_SERVER and now_ns:
            self._unregistered[fact.machine] = None

    @on("pangu.master_notified")
    def _on_received(self, now_ns: int, fact: pangu_trace_facts.MasterNotified) -> None:
        self._unregistered.pop(fact.server, None)

    @on("dayu.installed")
    def _on_installed(self, now_ns: int, fact: facts.Installed) -> None:
        if fact.role == _CHUNK_SERVER and not fact.error and fact.machine in self._unregistered:
            self.violate(
                now_ns, f"{fact.role} {fact.version} on {fact.machine} counts as serving, and no master knows it"
            )

    @on("dayu.node_offline")
    def _on_node_offline(self, now_ns: int, fact: facts.NodeOffline) -> None:
        if self._away:
            self._away[next(reversed(self._away))].append(fact.machine)

    @on("dayu.gate_evaluated")
    def _on_evaluated(self, now_ns: int, fact: facts.GateEvaluated) -> None:
        self._is_opened = fact.verdict == "pause"

    @on("dayu.batch_started")
    def _on_batch_started(self, now_ns: int, fact: facts.BatchStarted) -> None:
        self.evaluated += 1
        text = f"batch {fact.place} of rollout {fact.rollout} was ordered"
        key = (fact.rollout, fact.place)
        if key in self._ordered or (self._installed.is_paused and not fact.is_rollback):
            self.violate(now_ns, f"{text} {'twice' if key in self._ordered else 'during a pause'}")
        self._ordered[key] = fact
        self._away[key] = [machine for machine in split_names(fact.machines) if machine in self._installed.away]
        before = self._ordered.get((fact.rollout, fact.place - 1))
        is_opened, self._is_opened = self._is_opened, False
        if before is None or is_opened or before.is_rollback != fact.is_rollback:
            return
        strategy = self._installed.strategy
        soak_ns = 0 if fact.is_rollback else strategy.canary_ns if before.is_canary else strategy.soak_ns
        for machine in split_names(before.machines):
            process = (machine, before.role)
            if process not in self._installed.running:
                continue
            runs, ran_ns = self._installed.get_version(process), now_ns - self._installed.since_ns[process]
            is_behind = runs != before.version or ran_ns < soak_ns
            if not is_behind or self.excuse("offline", machine in self._installed.away):
                continue
            if self.excuse("joined-late", process in self._installed.skipped):
                continue
            if runs != before.version:
                self.violate(now_ns, f"{text}, and {before.role} on {machine} runs {runs}, not {before.version}")
            if not self.excuse("offline", machine in self._away[fact.rollout, fact.place - 1]):
                self.violate(now_ns, f"{text} when {machine} had run {before.version} for {ran_ns} ns, not {soak_ns}")


class VersionsAreCompatible(_RolloutInvariant):
    """DY3: a rollout never breaks the version dependencies between modules."""

    id = "DY3"
    name = "dayu.version-compatibility"
    claim = "no process is stopped for a version whose needs others do not meet, or that is too old for what others run"

    def __init__(self, installed: VersionsAreInstalled) -> None:
        super().__init__(installed)
        self._needs: list[facts.ReleaseNeeds] = []

    @on("dayu.release_needs")
    def _on_release_needs(self, now_ns: int, fact: facts.ReleaseNeeds) -> None:
        self._needs.append(fact)

    @on("dayu.process_stopped")
    def _on_process_stopped(self, now_ns: int, fact: facts.ProcessStopped) -> None:
        installed, module = self._installed, _parse_module(fact.role)
        if fact.machine in installed.away:
            return
        for need in self._needs:
            oldest = _parse_version(need.oldest)
            if (need.module, need.version) == (module, fact.version):
                self.evaluated += 1
                old = [
                    process
                    for process in installed.list_processes((need.other,))
                    if _parse_version(installed.get_version(process)) < oldest
                ]
            elif need.other == module and _parse_version(fact.version) < oldest:
                self.evaluated += 1
                old = [
                    process
                    for process in installed.list_processes((need.module,))
                    if installed.get_version(process) == need.version
                ]
            else:
                continue
            if old:
                text = (
                    f"{fact.role} on {fact.machine} was stopped for {fact.version}, and {old[0][1]} on {old[0][0]} runs"
                )
                reason = f"{need.module} {need.version} needs {need.other} {need.oldest}"
                self.violate(now_ns, f"{text} {installed.get_version(old[0])}: {reason}")


class RolloutsLeaveOneVersion(_RolloutInvariant):
    """DY3R: after a rollout, reachable machines run the new versions, or the old ones if it rolled back."""

    id = "DY3R"
    name = "dayu.versions-converge"
    claim = (
        "at the end of a rollout every machine that answers runs its versions; if it was rolled back, those from before"
    )

    def __init__(self, installed: VersionsAreInstalled) -> None:
        super().__init__(installed)
        #: The versions of modules that finished rollouts have left.
        self._left: dict[str, str] = {}
        self._started: dict[int, dict[str, str]] = {}

    @on("dayu.rollout_started")
    def _on_rollout_started(self, now_ns: int, fact: facts.RolloutStarted) -> None:
        self._started[fact.rollout] = dict(entry.split() for entry in fact.versions.split(", ") if entry)

    @on("dayu.rollout_ended")
    def _on_rollout_ended(self, now_ns: int, fact: facts.RolloutEnded) -> None:
        versions = self._started.get(fact.rollout, {})
        if fact.outcome == "stopped":
            # It leaves a mix of versions, until another rollout of the module is done.
            self._left |= dict.fromkeys(versions, "")
            return
        installed = self._installed
        if fact.outcome == "done":
            self._left |= versions
        for process in installed.list_processes(versions):
            runs = installed.get_version(process)
            if self.excuse("joined-late", installed.skipped.get(process, runs) != runs):
                continue
            self.evaluated += 1
            wanted = self._left.get(_parse_module(process[1]), installed.strategy.version)
            if wanted and runs != wanted:
                text = f"rollout {fact.rollout} is {fact.outcome}, and {process[1]} on {process[0]} runs"
                self.violate(now_ns, f"{text} {runs}, not {wanted}")


class RolloutsEnd(_RolloutInvariant):
    """DY1: rollouts eventually finish, and every healthy machine reaches its desired versions."""

    id = "DY1"
    name = "dayu.rollouts-finish"
    claim = "with a healthy core, rollouts end or wait for servers that are down, and machines run their desired versions"
    when: ClassVar[When] = "liveness"

    def __init__(self, config: CheckConfig, installed: VersionsAreInstalled, recoverable: Recoverable) -> None:
        super().__init__(installed)
        self._recoverable = recoverable
        assert config.liveness is not None
        self._core = config.liveness.core
        self._from_ns = config.liveness.after
        self._bound_ns = config.converge
        self._ordered: dict[Process, tuple[int, str]] = {}
        self._waits: Any = None
        # Whether the source of packages is in the core. Without it a machine that has missed one cannot get it.
        self._has_packages = True
        # The last step of a rollout. A machine that comes and goes delays each step, and there are many.
        self._stepped_ns = 0
        self._spreads_package = False

    @on("dayu.batch_started")
    def _on_batch_started(self, now_ns: int, fact: facts.BatchStarted) -> None:
        self._waits, self._stepped_ns = None, now_ns
        self._spreads_package = fact.role.endswith(".package")
        for machine in split_names(fact.machines):
            self._ordered[machine, fact.role] = (now_ns, fact.version)

    @on("runtime.role_status")
    def _on_role_status(self, now_ns: int, fact: runtime_status_facts.RoleStatus) -> None:
        if fact.role == "dayu.source":
            self._has_packages = fact.placed in self._core

    @on("dayu.batch_waits")
    def _on_batch_waits(self, now_ns: int, fact: facts.BatchWaits) -> None:
        self._waits = fact

    @on("dayu.restart_deferred")
    def _on_restart_deferred(self, now_ns: int, fact: facts.RestartDeferred) -> None:
        if self._installed.roles[fact.role].max_unavailable:
            self._waits = fact

    @on("run.unfinished")
    def _on_unfinished(self, now_ns: int, fact: kernel_unfinished.Unfinished) -> None:
        since_ns = max(fact.start_ns, self._from_ns, self._stepped_ns, self._installed.steered_ns)
        if (
            fact.ends_as != "dayu.rollout_ended"
            or now_ns - since_ns < self._bound_ns
            or self._recoverable.explain_rejection()
        ):
            return
        if self.excuse("source-outside-core", self._spreads_package and not self._has_packages):
            return
        # Run-wide by design: one rollout runs at a time, and a pause stops all of it.
        if self.excuse("paused", self._installed.is_paused and self._installed.strategy.may_pause):
            return
        self.evaluated += 1
        if self._waits is None:
            self.violate(now_ns, f"the rollout of {fact.start_ns} ns has not ended, and reports no reason to wait")
        machines = self._installed.list_machines(self._waits.role)
        healthy = [
            server
            for server in machines
            if server in self._core and (server, self._waits.role) in self._installed.running
        ]
        role = self._installed.roles[self._waits.role]
        is_budget_spent = 0 < role.max_unavailable <= len(machines) - len(healthy)
        lacks_quorum = role.is_group and len(healthy) <= _compute_quorum(role)
        if not is_budget_spent and not lacks_quorum:
            self.violate(now_ns, f"{self._waits.role} waits for other servers, and {' '.join(healthy)} are healthy")

    def at_end(self, now_ns: int) -> None:
        """Check that healed machines have restarted their stopped processes and run their desired versions."""
        if now_ns < self._from_ns + self._bound_ns or self._recoverable.explain_rejection():
            return
        for machine, role in self._installed.stopped:
            if machine in self._core and now_ns - self._installed.down.get((machine, role), now_ns) >= self._bound_ns:
                self.violate(now_ns, f"{role} on {machine} was stopped, and has never been started again")
        for process, (ordered_ns, version) in self._ordered.items():
            waits = self._waits is not None and self._waits.role == process[1]
            if waits or process[0] not in self._core or now_ns - max(ordered_ns, self._from_ns) < self._bound_ns:
                continue
            if self.excuse("source-outside-core", process[0] in self._installed.away and not self._has_packages):
                continue
            self.evaluated += 1
            runs = self._installed.get_version(process)
            if runs and runs != version:
                self.violate(now_ns, f"{process[1]} on {process[0]} runs {runs}, and was to get {version}")


def create_invariants(context: InvariantContext) -> list[Invariant]:
    """The invariants of Dayu."""
    installed = VersionsAreInstalled()
    safety: list[Invariant] = [
        installed,
        DisruptionBudgetIsKept(installed),
        GatesAreKept(installed),
        VersionsAreCompatible(installed),
        RolloutsLeaveOneVersion(installed),
    ]
    if context.core is None:
        return safety
    return [*safety, RolloutsEnd(context.config, installed, context.recoverable)]
