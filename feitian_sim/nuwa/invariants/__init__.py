"""Invariants of Nuwa."""

from feitian_sim.checking.context import InvariantContext
from feitian_sim.checking.invariant import Invariant
from feitian_sim.nuwa.invariants.coordination import (
    AnswersAreTrue,
    CommandsAreAsSent,
    CommandsOnce,
    FencedExclusion,
    NoticeBeforeEffect,
    NoticesInOrder,
    ReadsNeverGoBack,
    SessionsEndLate,
    StateIsTheLog,
    TreeIsAsCommanded,
)
from feitian_sim.nuwa.invariants.histories import LinearizableNodes
from feitian_sim.nuwa.invariants.liveness import (
    LocksAreGranted,
    NodesAreServedAgain,
    NoticesArrive,
    OneLeaderStays,
    SilentSessionsEnd,
)
from feitian_sim.nuwa.invariants.member_changes import ChangesOfMembersEnd
from feitian_sim.nuwa.invariants.read_freshness import FreshReadsAreFresh, ReadsQueryTheNewestLeader
from feitian_sim.nuwa.invariants.service_discovery import DeadServersAreUnlisted, FoundAgain


def create_invariants(context: InvariantContext) -> list[Invariant]:
    """The invariants of Nuwa."""
    tree = TreeIsAsCommanded()
    safety: list[Invariant] = [
        CommandsOnce(),
        tree,
        StateIsTheLog(tree),
        ReadsNeverGoBack(),
        NoticesInOrder(),
        NoticeBeforeEffect(tree),
        FencedExclusion(tree),
        SessionsEndLate(),
        CommandsAreAsSent(),
        AnswersAreTrue(tree),
        LinearizableNodes(),
        FreshReadsAreFresh(),
        ReadsQueryTheNewestLeader(),
    ]
    if context.core is None:
        return safety
    return [
        *safety,
        NodesAreServedAgain(context.config, context.recoverable),
        OneLeaderStays(context.config, context.recoverable),
        ChangesOfMembersEnd(context.config, context.recoverable),
        SilentSessionsEnd(context.config, tree, context.recoverable),
        NoticesArrive(context.config, tree, context.recoverable),
        LocksAreGranted(context.config, tree, context.recoverable),
        DeadServersAreUnlisted(context.config, context.recoverable),
        FoundAgain(context.config, context.recoverable),
    ]
