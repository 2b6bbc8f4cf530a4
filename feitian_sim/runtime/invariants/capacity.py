"""Liveness invariant: healthy capacity returns to service."""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING

from feitian_sim.checking.eventual_invariant import Core, EventualInvariant, Open
from feitian_sim.checking.invariant import on

if TYPE_CHECKING:
    from feitian_sim.runtime import status_facts


class CapacityReturns(EventualInvariant):
    """RG4: a server that runs on a healthy machine is used again, which is more than being registered (RG1).

    Clients notice idle capacity only at the next failure. This covers chunk servers, Fuxi's machines, ECS hosts, and the
    standbys and replicas of RDS. See FX10L for Fuxi's blacklist, FX7n for the workers of services, and AC9 for ACE.
    """

    id = "RG4"
    name = "runtime.capacity-returns"
    needs = ("pangu", "fuxi")
    claim = "with a healthy core, each server that runs and that no operator has drained is in service again"

    def __init__(self, core: Core) -> None:
        super().__init__(core)
        self._reported: list[tuple[int, status_facts.CapacityStatus]] = []

    @on("runtime.capacity_status")
    def _on_report(self, now_ns: int, fact: status_facts.CapacityStatus) -> None:
        self._reported.append((now_ns, fact))

    def open(self, now_ns: int) -> Iterator[Open]:
        """Yield the servers of this inspection that are out of service although all that they need is healthy."""
        reported, self._reported = self._reported, []
        for at_ns, fact in reported:
            if at_ns == now_ns and all(machine in self.core.machines for machine in fact.machines.split()):
                self.evaluated += 1
                if not fact.is_met:
                    text = f"{fact.server} runs and does not {fact.duty}"
                    yield Open((fact.server, fact.duty, fact.machines, fact.progress), text)
