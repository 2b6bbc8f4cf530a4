"""Invariant for worker stop commands, which may arrive before the matching start commands."""

from typing import TYPE_CHECKING

from feitian_sim.checking.invariant import Invariant, on

if TYPE_CHECKING:
    from feitian_sim.fuxi import facts, trace_facts
    from feitian_sim.hardware import facts as hardware_facts


class StoppedWorkersNeverStart(Invariant):
    """FX8s: a stopped worker never starts, even if its start command arrives after the stop command.

    A machine forgets its stop commands when it crashes.
    """

    id = "FX8s"
    name = "fuxi.stopped-workers-stay-stopped"
    needs = ("fuxi",)
    exercised_by = ("fuxi-jobs",)
    claim = "no worker is launched or becomes ready after its Tubo has accepted the command to stop it"
    remedy = "add a load of kind fuxi-jobs whose jobs end within the run"

    def __init__(self) -> None:
        super().__init__()
        self._stopped: dict[str, dict[tuple[str, int], int]] = {}

    @on("fuxi.worker_command")
    def _on_worker_command(self, now_ns: int, fact: trace_facts.WorkerCommand) -> None:
        if fact.to_stop:
            self._stopped.setdefault(fact.machine, {}).setdefault((fact.app, fact.worker), now_ns)

    @on("hardware.machine_crashed", "hardware.machine_switched_off")
    def _on_machine_down(
        self, now_ns: int, fact: hardware_facts.MachineCrashed | hardware_facts.MachineSwitchedOff
    ) -> None:
        self._stopped.pop(fact.machine, None)

    @on("fuxi.process_started", "fuxi.worker_ready")
    def _on_worker_running(self, now_ns: int, fact: facts.ProcessStarted | facts.WorkerReady) -> None:
        if not fact.unit:
            return
        self.evaluated += 1
        stopped_ns = self._stopped.get(fact.machine, {}).get((fact.app, fact.worker))
        if stopped_ns is not None:
            late_ms = (now_ns - stopped_ns) / 1e6
            self.violate(
                now_ns, f"worker {fact.worker} of {fact.app} starts on {fact.machine} {late_ms:.1f} ms after its stop"
            )
