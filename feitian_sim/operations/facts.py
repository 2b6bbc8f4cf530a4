"""Facts about planned operations: machine additions, drains and decommissions."""

from feitian_sim.kernel import Fact, fact


@fact("operations.requested")
class OperationRequested(Fact):
    """The operator requested an action on one machine; the subsystem that executes it reports the result."""

    operation: str
    action: str
    machine: str


@fact("workloads.vacating_started", canonical=False, detail=True)
class VacatingStarted(Fact):
    """An operator has requested a drain of tenant work from the ``role`` process on ``machine``."""

    role: str
    machine: str


@fact("workloads.vacating_ended", canonical=False, detail=True)
class VacatingEnded(Fact):
    """The operator was notified that the drain is complete."""

    role: str
    machine: str
