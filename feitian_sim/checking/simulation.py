"""Invariants of every simulation: time advances, dead processes do nothing, operations end once."""

from feitian_sim.checking import protocols
from feitian_sim.checking.invariant import Invariant, on
from feitian_sim.kernel import Fact
from feitian_sim.kernel import simulation as kernel_simulation


class TimeNeverGoesBack(Invariant):
    """G1: simulated time never goes backwards."""

    id = "G1"
    name = "sim.monotonic-time"
    needs = ("nuwa-history", "file-history")
    claim = "facts come in order of time"

    def __init__(self) -> None:
        super().__init__()
        self._last_ns = 0

    @on("history.invoked", "history.returned", "nuwa.applied", "pangu.operation")
    def _on_fact(self, now_ns: int, _: Fact) -> None:
        self.evaluated += 1
        if now_ns < self._last_ns:
            self.violate(now_ns, f"a fact of {now_ns} ns came after one of {self._last_ns} ns")
        self._last_ns = now_ns


class TimeAdvances(Invariant):
    """G8: no event loop spins without advancing time, which would hang the check on one seed."""

    id = "G8"
    name = "sim.no-livelock"
    is_built_on = True
    claim = "no loop of events runs for ever within one instant"

    @on("kernel.time_stalled")
    def _on_time_stalled(self, now_ns: int, fact: kernel_simulation.TimeStalled) -> None:
        # Enabled even if only other invariants are selected: the run could not reach them.
        self.is_evaluating = True
        self.violate(now_ns, f"{fact.events:,} events have run at this instant, and time does not advance")

    def at_end(self, now_ns: int) -> None:
        """Count one evaluation: the run ended without a livelock."""
        self.evaluated += 1


class EventsStayInBudget(Invariant):
    """G9: a run does not take many times the events that it takes without faults, as a retry storm does."""

    id = "G9"
    name = "sim.event-budget"
    exercised_by = ("limits",)
    is_built_on = True
    claim = "faults do not multiply the number of events beyond check.limits"

    def __init__(self, has_budget: bool) -> None:
        super().__init__()
        self._has_budget = has_budget

    @on("kernel.event_budget_exceeded")
    def _on_budget_exceeded(self, now_ns: int, fact: kernel_simulation.EventBudgetExceeded) -> None:
        # Enabled even if only other invariants are selected: the run might not end.
        self.is_evaluating = True
        self.violate(now_ns, f"the run has exceeded its budget of {fact.budget:,} events (check.limits)")

    def at_end(self, now_ns: int) -> None:
        """Count one evaluation: the run ended within its budget."""
        self.evaluated += self._has_budget


class NoEffectsAfterCrash(Invariant):
    """G4: a process that has died sends, applies and writes nothing."""

    id = "G4"
    name = "sim.no-effects-after-crash"
    needs = ("nuwa",)
    claim = "a process that has died has no further effect"

    def __init__(self) -> None:
        super().__init__()
        self._dead: dict[tuple[str, str], int] = {}
        self._down: dict[str, None] = {}

    @on("hardware.process_started")
    def _on_process_started(self, now_ns: int, fact: protocols.ProcessStarted) -> None:
        self.evaluated += 1
        if fact.machine in self._down:
            self.violate(now_ns, f"{fact.role} started on {fact.machine}, which is down")
        self._dead.pop((fact.machine, fact.role), None)

    @on("hardware.process_ended")
    def _on_process_ended(self, now_ns: int, fact: protocols.ProcessEnded) -> None:
        self._dead[fact.machine, fact.role] = fact.incarnation

    @on("hardware.machine_crashed")
    def _on_machine_crashed(self, now_ns: int, fact: protocols.MachineCrashed) -> None:
        self._down[fact.machine] = None

    @on("hardware.machine_restarted")
    def _on_machine_restarted(self, now_ns: int, fact: protocols.MachineRestarted) -> None:
        self._down.pop(fact.machine, None)

    @on("pangu.master_ready")
    def _on_master_ready(self, now_ns: int, fact: protocols.MasterReady) -> None:
        self.evaluated += 1
        if fact.machine in self._down or (fact.machine, "pangu.master") in self._dead:
            self.violate(now_ns, f"a dead master on {fact.machine} started to lead")

    @on("pangu.stored")
    def _on_replica_extended(self, now_ns: int, fact: protocols.ReplicaExtended) -> None:
        self.evaluated += 1
        if fact.server in self._down or (fact.server, "pangu.chunkserver") in self._dead:
            self.violate(now_ns, f"a dead chunk server on {fact.server} stored version {fact.version} of {fact.chunk}")


class EverythingEnds(Invariant):
    """G6: an operation ends at most once, and its outcome is unknown only after a fault or during startup."""

    id = "G6"
    name = "sim.operations-end-once"
    needs = ("nuwa-history", "file-history")
    claim = "an operation ends at most once, and its outcome is unknown only after a fault or before Pangu is there"

    def __init__(self) -> None:
        super().__init__()
        # By operation: whether a server was available to answer it.
        self._open: dict[tuple[str, int], bool] = {}
        self._is_faulty = False
        self._has_pangu = False

    @on("faults.started")
    def _on_fault_started(self, now_ns: int, fact: Fact) -> None:
        self._is_faulty = True

    @on("pangu.master_ready")
    def _on_master_ready(self, now_ns: int, fact: Fact) -> None:
        self._has_pangu = True

    @on("history.invoked")
    def _on_invoked(self, now_ns: int, fact: protocols.Invoked) -> None:
        self._open[fact.client, fact.number] = self._has_pangu or fact.service != "pangu"

    @on("history.returned")
    def _on_returned(self, now_ns: int, fact: protocols.Returned) -> None:
        self.evaluated += 1
        was_served = self._open.pop((fact.client, fact.number), None)
        if was_served is None:
            self.violate(now_ns, f"operation {fact.number} of {fact.client} ended twice")
        # Run-wide by design: a fault can delay any operation, through shared leaders, links and queues.
        if fact.outcome == "unknown" and was_served and not self.excuse("after-a-fault", self._is_faulty):
            self.violate(now_ns, f"operation {fact.number} of {fact.client} is unknown ({fact.result}) without a fault")
