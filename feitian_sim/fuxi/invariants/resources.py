"""Invariants of Fuxi's resources: machines, quota, accounting, processes, disabled machines (FX1-2, 8-12)."""

from typing import TYPE_CHECKING

from feitian_sim.checking.config import CheckConfig
from feitian_sim.checking.invariant import Invariant, on
from feitian_sim.kernel import Fact
from feitian_sim.kernel.names import split_names

if TYPE_CHECKING:
    from feitian_sim.fuxi import facts, trace_facts
    from feitian_sim.hardware import facts as hardware_facts

_REMEDY = "add a load of kind fuxi-jobs whose jobs end within the run"

_FUXI = ("fuxi",)
#: With quota groups, applications compete for the cell; without them they may get all that they request.
_RIVALS = ("fuxi-groups",)
#: A process: machine, application, unit, number.
Name = tuple[str, str, int, int]


def name_of(
    fact: facts.ProcessStarted
    | facts.ProcessEnded
    | trace_facts.WorkStarted
    | trace_facts.WorkDone
    | trace_facts.MemoryOverused,
) -> Name:
    """Return the (machine, application, unit, worker) tuple that identifies the process in ``fact``."""
    return fact.machine, fact.app, fact.unit, fact.worker


def parse_vector(text: str) -> tuple[int, ...]:
    """Parse a fact's comma-separated integers, such as a resource vector or task numbers."""
    return tuple(map(int, text.split(","))) if text else ()


class NoOvercommit(Invariant):
    """FX1: no machine is overcommitted; checked from the processes that actually run."""

    id = "FX1"
    name = "fuxi.no-overcommit"
    needs = _FUXI
    claim = "the processes on a machine never have more of any resource than the machine has"
    remedy = _REMEDY

    def __init__(self) -> None:
        super().__init__()
        self._free: dict[str, list[int]] = {}
        self._there: dict[Name, tuple[int, ...]] = {}

    @on("fuxi.machine_offered")
    def _on_machine_offered(self, now_ns: int, fact: trace_facts.MachineOffered) -> None:
        self._free.setdefault(fact.machine, list(parse_vector(fact.vector)))

    @on("fuxi.process_started")
    def _on_process_started(self, now_ns: int, fact: facts.ProcessStarted) -> None:
        self.evaluated += 1
        vector = self._there[name_of(fact)] = parse_vector(fact.vector)
        free = self._free[fact.machine]
        for place, amount in enumerate(vector):
            free[place] -= amount
            if free[place] < 0:
                text = f"{fact.app}/{fact.unit}#{fact.worker} was started on {fact.machine}, which is now over its"
                self.violate(now_ns, f"{text} capacity in dimension {place} by {-free[place]}")

    @on("fuxi.process_ended")
    def _on_process_ended(self, now_ns: int, fact: facts.ProcessEnded) -> None:
        self._release(name_of(fact))

    def _release(self, name: Name) -> None:
        for place, amount in enumerate(self._there.pop(name, ())):
            self._free[name[0]][place] += amount

    @on("hardware.machine_crashed")
    def _on_machine_crashed(self, now_ns: int, fact: hardware_facts.MachineCrashed) -> None:
        for name in [process for process in self._there if process[0] == fact.machine]:
            self._release(name)


class QuotaIsKept(Invariant):
    """FX2: no grant takes a quota group above its maximum. An excess caused by lost machines is allowed."""

    id = "FX2"
    name = "fuxi.quota-limits"
    needs = _FUXI
    claim = "no grant takes a quota group above its maximum"
    remedy = _REMEDY

    @on("fuxi.group_charged")
    def _on_group_charged(self, now_ns: int, fact: trace_facts.GroupCharged) -> None:
        self.evaluated += 1
        for place, maximum in enumerate(parse_vector(fact.maximum)):
            used = parse_vector(fact.used)[place]
            if parse_vector(fact.vector)[place] and used > maximum:
                text = f"{fact.app}/{fact.unit} was granted, and group {fact.group} uses {used} in dimension {place}"
                self.violate(now_ns, f"{text}, of at most {maximum}")


class AccountingBalances(Invariant):
    """FX9: resource accounting balances, and the FuxiMaster and the Tubos agree once the cell is quiescent."""

    id = "FX9"
    name = "fuxi.resources-conserved"
    needs = _FUXI
    claim = "resources granted equal those in use and returning, never below zero; at rest the FuxiMaster and Tubos agree"

    #: The cell is quiescent after this time without a change: no messages are in flight.
    _AT_REST_NS = 2_000_000_000

    def __init__(self, config: CheckConfig) -> None:
        super().__init__()
        self._core = dict.fromkeys(config.liveness.core if config.liveness is not None else ())
        self._changed_ns = config.liveness.after if config.liveness is not None else 0

    @on(
        "fuxi.process_started",
        "fuxi.process_ended",
        "fuxi.granted",
        "fuxi.allowed",
        "fuxi.tubo_registered",
        "fuxi.machine_evicted",
        "fuxi.master_stopped",
    )
    def _on_allocation_changed(self, now_ns: int, fact: Fact) -> None:
        self._changed_ns = max(self._changed_ns, now_ns)

    @on("fuxi.accounting_audited")
    def _on_accounting_audited(self, now_ns: int, fact: trace_facts.AccountingAudited) -> None:
        self.evaluated += 1
        if fact.problem:
            self.violate(now_ns, f"{fact.process}: {fact.problem}")

    @on("fuxi.machine_booked")
    def _on_machine_booked(self, now_ns: int, fact: trace_facts.MachineBooked) -> None:
        if fact.machine not in self._core or now_ns - self._changed_ns < self._AT_REST_NS:
            return
        self.evaluated += 1
        if fact.at_master != fact.at_tubo:
            text = f"of {fact.app}/{fact.unit} on {fact.machine} the FuxiMaster counts {fact.at_master}"
            self.violate(now_ns, f"{text}, and its Tubo {fact.at_tubo}")


class NoGrantsOnDisabledMachines(Invariant):
    """FX10: disabled machines receive no grants, and only a limited share of machines is disabled."""

    id = "FX10"
    name = "fuxi.no-grants-on-disabled-machines"
    needs = _FUXI
    claim = "nothing is granted on a disabled machine, and only a limited share of the machines is disabled"
    remedy = "a machine must be disabled: choose a profile that draws process-launch-fail"

    def __init__(self) -> None:
        super().__init__()
        #: By epoch of a FuxiMaster that has not stopped. A deposed one may act on its own list for a moment.
        self._disabled: dict[int, dict[str, None]] = {}

    @on("fuxi.tubo_registered")
    def _on_tubo_registered(self, now_ns: int, fact: trace_facts.TuboRegistered) -> None:
        self._disabled.setdefault(fact.epoch, {})

    @on("fuxi.master_stopped")
    def _on_master_stopped(self, now_ns: int, fact: facts.MasterStopped) -> None:
        self._disabled.pop(fact.epoch, None)

    @on("fuxi.machine_enabled")
    def _on_machine_enabled(self, now_ns: int, fact: facts.MachineEnabled) -> None:
        for disabled in self._disabled.values():
            disabled.pop(fact.machine, None)

    @on("fuxi.disabled_counted")
    def _on_disabled_counted(self, now_ns: int, fact: trace_facts.DisabledCounted) -> None:
        self.evaluated += 1
        disabled = self._disabled[fact.epoch] = dict.fromkeys(split_names(fact.machines))
        if len(disabled) > fact.maximum:
            self.violate(now_ns, f"{len(disabled)} machines are disabled, of at most {fact.maximum}: {fact.machines}")

    @on("fuxi.granted")
    def _on_granted(self, now_ns: int, fact: facts.UnitsGranted) -> None:
        if fact.count > 0 and any(self._disabled.values()):
            self.evaluated += 1
            if all(fact.machine in disabled for disabled in self._disabled.values()):
                self.violate(now_ns, f"{fact.app}/{fact.unit} was granted on {fact.machine}, which is disabled")


class WorkConserving(Invariant):
    """FX11a: no request waits while acceptable machines have unreserved room; checked at each adjustment."""

    id = "FX11a"
    name = "fuxi.work-conserving"
    needs = _FUXI
    exercised_by = _RIVALS
    claim = "no request waits while a machine that it accepts has room for it"
    remedy = "a request must wait: add jobs that need more than the cluster has"

    def __init__(self) -> None:
        super().__init__()
        self._free: dict[str, tuple[int, ...]] = {}

    @on("fuxi.adjusted")
    def _on_adjusted(self, now_ns: int, fact: trace_facts.Adjusted) -> None:
        # A deposed FuxiMaster may adjust at the same instant as its successor, and knows other machines.
        self._free.clear()

    @on("fuxi.machine_free")
    def _on_machine_free(self, now_ns: int, fact: trace_facts.MachineFree) -> None:
        self._free[fact.machine] = parse_vector(fact.vector)

    @on("fuxi.unit_waits")
    def _on_unit_waits(self, now_ns: int, fact: trace_facts.UnitWaits) -> None:
        missing = fact.gang or 1
        if 0 <= fact.room < missing or fact.held_by:
            return
        self.evaluated += 1
        needs, avoided = parse_vector(fact.vector), dict.fromkeys(split_names(fact.avoid))
        for machine, free in self._free.items():
            if machine not in avoided:
                missing -= max(0, min(left // need for need, left in zip(needs, free, strict=True) if need))
                if missing <= 0:
                    room = f"all {fact.gang} of its gang fit" if fact.gang else f"{machine} has {free} free"
                    self.violate(now_ns, f"{fact.app}/{fact.unit} waits for {fact.vector}, and {room}")


class ProcessesAreWatched(Invariant):
    """FX12: Tubos report each process start and exit once, and promptly kill processes that overuse memory."""

    id = "FX12"
    name = "fuxi.processes-supervised"
    needs = _FUXI
    claim = "each start and end of a process is reported once, and a process that uses too much memory is ended soon"
    remedy = _REMEDY

    #: Maximum time from detection until the process is gone, on a healthy machine.
    _GONE_WITHIN_NS = 100_000_000

    def __init__(self, config: CheckConfig) -> None:
        super().__init__()
        self._healed_ns = config.liveness.after if config.liveness is not None else None
        self._core = dict.fromkeys(config.liveness.core if config.liveness is not None else ())
        self._there: dict[Name, None] = {}
        self._over: dict[Name, int] = {}
        self._crashed_ns: dict[str, int] = {}

    @on("fuxi.process_started")
    def _on_process_started(self, now_ns: int, fact: facts.ProcessStarted) -> None:
        self.evaluated += 1
        if name_of(fact) in self._there:
            self.violate(now_ns, f"{fact.app}/{fact.unit}#{fact.worker} on {fact.machine} was started twice")
        self._there[name_of(fact)] = None

    @on("fuxi.process_ended")
    def _on_process_ended(self, now_ns: int, fact: facts.ProcessEnded) -> None:
        self.evaluated += 1
        if self._there.pop(name_of(fact), 0) == 0 and self._crashed_ns.get(fact.machine) != now_ns:
            self.violate(now_ns, f"{fact.app}/{fact.unit}#{fact.worker} on {fact.machine} ended but was not running")
        self._check_deadline(now_ns, name_of(fact), self._over.pop(name_of(fact), now_ns))

    @on("hardware.machine_crashed")
    def _on_machine_crashed(self, now_ns: int, fact: hardware_facts.MachineCrashed) -> None:
        self._crashed_ns[fact.machine] = now_ns
        for name in [process for process in self._there if process[0] == fact.machine]:
            del self._there[name]
            self._over.pop(name, None)

    @on("fuxi.memory_overused")
    def _on_memory_overused(self, now_ns: int, fact: trace_facts.MemoryOverused) -> None:
        # Before the core is healed, the Tubo may be paused or die.
        if self._healed_ns is not None and now_ns >= self._healed_ns and fact.machine in self._core:
            self._over.setdefault(name_of(fact), fact.due_ns)

    def _check_deadline(self, now_ns: int, name: Name, due_ns: int) -> None:
        self.evaluated += 1
        if now_ns > due_ns + self._GONE_WITHIN_NS:
            machine, app, unit, worker = name
            text = f"{app}/{unit}#{worker} on {machine} uses too much memory, and still ran"
            self.violate(now_ns, f"{text} {(now_ns - due_ns) / 1e9:.2f} s after its Tubo had found it")

    def at_end(self, now_ns: int) -> None:
        """Report memory-overusing processes that should have been killed by the end of the run."""
        for name, due_ns in self._over.items():
            self._check_deadline(now_ns, name, due_ns)
