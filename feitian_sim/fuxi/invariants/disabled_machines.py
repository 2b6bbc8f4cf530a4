"""Liveness invariant: machines that Fuxi has disabled are eventually enabled again."""

from collections.abc import Iterator
from typing import TYPE_CHECKING, Any

from feitian_sim.checking.eventual_invariant import Core, EventualInvariant, Open
from feitian_sim.checking.invariant import on

if TYPE_CHECKING:
    from feitian_sim.fuxi import facts, trace_facts


class DisabledMachinesReturn(EventualInvariant):
    """FX10L: a machine on the cluster's blacklist is eventually enabled again."""

    id = "FX10L"
    name = "fuxi.disabled-machines-return"
    needs = ("fuxi",)
    claim = "with a healthy core, a machine that was disabled for its failures is tried again after its time"

    def __init__(self, core: Core) -> None:
        super().__init__(core)
        self._status: Any = None
        # By machine: how often it has been enabled.
        self._returns: dict[str, int] = {}

    @on("fuxi.machines_status")
    def _on_report(self, now_ns: int, fact: trace_facts.MachinesStatus) -> None:
        self._status = fact

    @on("fuxi.machine_enabled")
    def _on_machine_enabled(self, now_ns: int, fact: facts.MachineEnabled) -> None:
        self._returns[fact.machine] = self._returns.get(fact.machine, 0) + 1

    def open(self, now_ns: int) -> Iterator[Open]:
        """Yield an unmet liveness obligation for each healthy machine that is still disabled."""
        self.evaluated += 1
        for machine in self.core.select_healed(self._status.disabled):
            yield Open((machine, self._returns.get(machine)), f"{machine} is disabled", self._status.back_after_ns)
