"""Liveness invariants of design rule 10: after the faults, every subsystem is healthy again, at its normal cost."""

from collections.abc import Hashable, Iterator, Mapping
from typing import TYPE_CHECKING

from feitian_sim.checking.eventual_invariant import Core, EventualInvariant, Open
from feitian_sim.checking.invariant import on
from feitian_sim.kernel.names import split_names

if TYPE_CHECKING:
    from feitian_sim.runtime import status_facts


class HealthReturns(EventualInvariant):
    """RG4: the conditions of health that the subsystems declare are met again, while the loads continue.

    Clients notice a missing standby or idle capacity only at the next failure. Progress alone is not enough, since a
    catch-up can chase a moving target for ever: its backlog must halve within each time bound.
    """

    id = "RG4"
    name = "runtime.health-returns"
    needs = ("nuwa",)
    claim = "with a healthy core, members and standbys catch up, and each server that is not drained is in service again"

    def __init__(self, core: Core) -> None:
        super().__init__(core)
        self._reported: list[tuple[int, status_facts.HealthStatus]] = []
        # By unmet condition: its backlog when it was first seen, or had last halved.
        self._backlogs: dict[Hashable, int] = {}

    @on("runtime.health_status")
    def _on_health_status(self, now_ns: int, fact: status_facts.HealthStatus) -> None:
        self._reported.append((now_ns, fact))

    def open(self, now_ns: int) -> Iterator[Open]:
        """Yield the conditions of this inspection that are not met although all their machines are healthy."""
        reported, self._reported = self._reported, []
        backlogs, self._backlogs = self._backlogs, {}
        for at_ns, fact in reported:
            if at_ns == now_ns and all(machine in self.core.machines for machine in split_names(fact.machines)):
                self.evaluated += 1
                if not fact.is_met:
                    key = fact.subject, fact.problem, fact.machines, fact.progress
                    before = backlogs.get(key, fact.backlog)
                    self._backlogs[key] = fact.backlog if 2 * fact.backlog <= before else before
                    yield Open((key, self._backlogs[key]), f"{fact.subject} {fact.problem}")


class CostReturns(EventualInvariant):
    """RG5: the gauges of cost return below ``check.limits``, which follow from a run without faults.

    The first half of the time bound is left to the recovery. A gauge must then exceed its limit for half the bound.
    """

    id = "RG5"
    name = "runtime.cost-returns"
    needs = ("nuwa",)
    exercised_by = ("limits",)
    claim = "with a healthy core, watches, sessions, grants, workers, timers and the message rate return to normal"

    def __init__(self, core: Core, limits: Mapping[str, int]) -> None:
        super().__init__(core)
        self._limits = limits
        self._excesses: dict[str, int] = {}

    @on("runtime.cost_status")
    def _on_cost_status(self, now_ns: int, fact: status_facts.CostStatus) -> None:
        self._excesses.pop(fact.gauge, None)
        if fact.gauge in self._limits:
            self.evaluated += 1
            if fact.value > self._limits[fact.gauge]:
                self._excesses[fact.gauge] = fact.value

    def open(self, now_ns: int) -> Iterator[Open]:
        """Yield the gauges that are above their limits."""
        half_ns = self.core.bound_ns // 2
        for gauge, value in self._excesses.items() if now_ns >= self.core.healed_ns + half_ns else ():
            text = f"{gauge} is {value:,}, above the limit of {self._limits[gauge]:,} (check.limits)"
            yield Open(gauge, text, half_ns - self.core.bound_ns)

    def settled(self, now_ns: int) -> bool:
        """Whether no gauge was above its limit at the last inspection."""
        return not self._excesses
