"""Invariants of Pangu."""

from feitian_sim.checking.context import InvariantContext
from feitian_sim.checking.invariant import Invariant
from feitian_sim.pangu.invariants.blocks import BlocksAreAsWritten, FlushedBlocksAreHeld
from feitian_sim.pangu.invariants.chunks import (
    AcknowledgedIsEverywhere,
    ChunkNumbersAreUnique,
    GrantsAreDurable,
    OnePrimary,
    RepairKeepsItsPlace,
    ScrubFindsDamage,
    WritesHaveTheirMinimum,
)
from feitian_sim.pangu.invariants.disk_space import ReservedSpaceComesBack
from feitian_sim.pangu.invariants.drops import GoodCopiesStay, PiecesStay
from feitian_sim.pangu.invariants.file_contents import (
    NothingIsLeftOver,
    ReadsAreAsWritten,
    ReadsAreComplete,
    TreeIsTheLog,
)
from feitian_sim.pangu.invariants.files import (
    FilesAreServedAgain,
    MastersKnowTheTruth,
    NothingAcknowledgedIsLost,
    NothingWrongIsRead,
    ReplicasAreSpread,
    ReplicasComeBack,
    RoomIsKept,
    VersionsOnlyGrow,
)
from feitian_sim.pangu.invariants.histories import LinearizableTree
from feitian_sim.pangu.invariants.logs import LogsAreWhole, SealedLogsStay
from feitian_sim.pangu.invariants.placements import PlacementsKeepTheRule
from feitian_sim.pangu.invariants.repairs import LostCopiesAreReplaced
from feitian_sim.pangu.invariants.replicas import DamageIsNotServed, ReplicasHoldThePromise
from feitian_sim.pangu.invariants.stripes import ParitiesComeFirst, PiecesComeBack, StripesDecode


def create_invariants(context: InvariantContext) -> list[Invariant]:
    """The invariants of Pangu."""
    reads, blocks = ReadsAreAsWritten(), BlocksAreAsWritten()
    safety: list[Invariant] = [
        LinearizableTree(),
        NothingAcknowledgedIsLost(context.config),
        NothingWrongIsRead(),
        ReplicasAreSpread(),
        VersionsOnlyGrow(),
        RoomIsKept(),
        reads,
        blocks,
        ReplicasHoldThePromise(reads),
        DamageIsNotServed(reads),
        FlushedBlocksAreHeld(blocks),
        ReadsAreComplete(),
        TreeIsTheLog(),
        LogsAreWhole(),
        SealedLogsStay(),
        OnePrimary(),
        AcknowledgedIsEverywhere(),
        WritesHaveTheirMinimum(),
        GrantsAreDurable(),
        ChunkNumbersAreUnique(),
        GoodCopiesStay(context.config),
        RepairKeepsItsPlace(),
        ScrubFindsDamage(),
        ParitiesComeFirst(),
        PiecesStay(),
        StripesDecode(),
        PlacementsKeepTheRule(),
    ]
    if context.core is None:
        return safety
    return [
        *safety,
        PiecesComeBack(context.config),
        ReplicasComeBack(context.config),
        MastersKnowTheTruth(),
        FilesAreServedAgain(context.config),
        NothingIsLeftOver(context.config),
        ReservedSpaceComesBack(context.config),
        LostCopiesAreReplaced(context.core),
    ]
