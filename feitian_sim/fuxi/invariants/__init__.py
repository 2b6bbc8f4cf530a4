"""Invariants of Fuxi."""

from __future__ import annotations

from feitian_sim.checking.context import InvariantContext
from feitian_sim.checking.invariant import Invariant
from feitian_sim.fuxi.invariants.disabled_machines import DisabledMachinesReturn
from feitian_sim.fuxi.invariants.failovers import HealthyProcessesContinue
from feitian_sim.fuxi.invariants.jobs import (
    BadMachinesAreAvoided,
    CommittedOnce,
    DoneStaysDone,
    InputsFirst,
    JobsEnd,
    OnlyFailuresCount,
)
from feitian_sim.fuxi.invariants.packages import OnlyWhatOneHas, WholeBeforeUse
from feitian_sim.fuxi.invariants.partitions import KeySpaceIsCovered, OneOwner, WritesAreRead
from feitian_sim.fuxi.invariants.quota_return import BorrowedIsGivenBack
from feitian_sim.fuxi.invariants.resources import (
    BooksBalance,
    DisabledGetNothing,
    MachinesHoldWhatFits,
    NothingFreeBesideWhoWaits,
    ProcessesAreWatched,
    QuotaIsKept,
    TheLeastGoesFirst,
)
from feitian_sim.fuxi.invariants.schedule_bounds import NoFasterThanItsChain, NoFasterThanTheMachines
from feitian_sim.fuxi.invariants.services import PartitionsAreServed, RequestsAreAnswered, WorkersAreReplaced
from feitian_sim.fuxi.invariants.worker_stops import StoppedWorkersStayAway


def invariants(context: InvariantContext) -> list[Invariant]:
    """The invariants of Fuxi."""
    commits, chains, pieces = CommittedOnce(), NoFasterThanItsChain(), WholeBeforeUse()
    safety: list[Invariant] = [
        MachinesHoldWhatFits(),
        QuotaIsKept(),
        TheLeastGoesFirst(),
        BooksBalance(context.config),
        DisabledGetNothing(),
        NothingFreeBesideWhoWaits(),
        ProcessesAreWatched(context.config),
        commits,
        InputsFirst(commits),
        DoneStaysDone(commits),
        BadMachinesAreAvoided(),
        OnlyFailuresCount(),
        StoppedWorkersStayAway(),
        chains,
        NoFasterThanTheMachines(chains),
        pieces,
        OnlyWhatOneHas(pieces),
        BorrowedIsGivenBack(),
        HealthyProcessesContinue(),
        OneOwner(),
        KeySpaceIsCovered(),
        WritesAreRead(),
    ]
    if context.core is None:
        return safety
    return [
        *safety,
        JobsEnd(context.config, context.recoverable),
        DisabledMachinesReturn(context.core),
        PartitionsAreServed(context.core),
        WorkersAreReplaced(context.core),
        RequestsAreAnswered(context.core),
    ]
