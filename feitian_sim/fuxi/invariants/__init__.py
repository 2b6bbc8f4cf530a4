"""Invariants of Fuxi."""

from feitian_sim.checking.context import InvariantContext
from feitian_sim.checking.invariant import Invariant
from feitian_sim.fuxi.invariants.disabled_machines import DisabledMachinesReturn
from feitian_sim.fuxi.invariants.failovers import HealthyProcessesContinue
from feitian_sim.fuxi.invariants.gangs import BrokenGangsStop, GangsStartTogether
from feitian_sim.fuxi.invariants.jobs import (
    BadMachinesAreAvoided,
    CommitsAreDurable,
    CommittedOnce,
    InputsFirst,
    JobsEnd,
    OnlyFailuresCount,
)
from feitian_sim.fuxi.invariants.outcomes import EndedApplicationsLeave, OutcomesAreTrue
from feitian_sim.fuxi.invariants.outputs import OneAttemptIsVisible, UncommittedOutputIsDeleted
from feitian_sim.fuxi.invariants.packages import OnlyStoredBlocksAreSent, PackageCompleteBeforeUse
from feitian_sim.fuxi.invariants.partitions import KeySpaceIsCovered, OneOwner, WritesAreRead
from feitian_sim.fuxi.invariants.preemption import LowestPriorityIsPreempted, PreemptionsAreNeeded
from feitian_sim.fuxi.invariants.queueing import FirstRequestIsProtected, MastersKeepTheirShare
from feitian_sim.fuxi.invariants.quota_return import BorrowedQuotaIsReclaimed
from feitian_sim.fuxi.invariants.resources import (
    AccountingBalances,
    NoGrantsOnDisabledMachines,
    NoOvercommit,
    ProcessesAreWatched,
    QuotaIsKept,
    WorkConserving,
)
from feitian_sim.fuxi.invariants.schedule_bounds import CapacityBound, CriticalPathBound
from feitian_sim.fuxi.invariants.services import PartitionsAreServed, RequestsAreAnswered, WorkersAreReplaced
from feitian_sim.fuxi.invariants.worker_churn import WorkersAreReused
from feitian_sim.fuxi.invariants.worker_stops import StoppedWorkersNeverStart


def create_invariants(context: InvariantContext) -> list[Invariant]:
    """The invariants of Fuxi."""
    commits, chains, pieces = CommittedOnce(), CriticalPathBound(), PackageCompleteBeforeUse()
    gangs = GangsStartTogether()
    outputs = OneAttemptIsVisible()
    safety: list[Invariant] = [
        NoOvercommit(),
        QuotaIsKept(),
        LowestPriorityIsPreempted(),
        PreemptionsAreNeeded(),
        AccountingBalances(context.config),
        NoGrantsOnDisabledMachines(),
        WorkConserving(),
        ProcessesAreWatched(context.config),
        commits,
        InputsFirst(commits),
        CommitsAreDurable(commits),
        outputs,
        BadMachinesAreAvoided(),
        OnlyFailuresCount(),
        OutcomesAreTrue(),
        StoppedWorkersNeverStart(),
        WorkersAreReused(),
        chains,
        CapacityBound(chains),
        pieces,
        OnlyStoredBlocksAreSent(pieces),
        BorrowedQuotaIsReclaimed(),
        gangs,
        FirstRequestIsProtected(),
        MastersKeepTheirShare(),
        HealthyProcessesContinue(),
        OneOwner(),
        KeySpaceIsCovered(),
        WritesAreRead(),
    ]
    if context.core is None:
        return safety
    partitions = PartitionsAreServed(context.core)
    return [
        *safety,
        JobsEnd(context.config, context.recoverable),
        EndedApplicationsLeave(context.core),
        UncommittedOutputIsDeleted(context.core, outputs),
        BrokenGangsStop(context.core, gangs),
        DisabledMachinesReturn(context.core),
        partitions,
        WorkersAreReplaced(context.core),
        RequestsAreAnswered(partitions),
    ]
