"""Facts of operations."""

from __future__ import annotations

from feitian_sim.kernel import Fact, fact


@fact("operations.ordered")
class Ordered(Fact):
    """The operator ordered an action on one machine; the subsystem that carries it out reports the result."""

    operation: str
    action: str
    machine: str


@fact("workloads.vacating_began", canonical=False, detail=True)
class VacatingBegan(Fact):
    """An operator has ordered that what tenants have on a machine's process of this role is moved elsewhere."""

    role: str
    machine: str


@fact("workloads.vacating_ended", canonical=False, detail=True)
class VacatingEnded(Fact):
    """The operator was told that this is done."""

    role: str
    machine: str
