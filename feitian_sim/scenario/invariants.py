"""All invariants, in the order in which they read a fact: of several that one fact breaks, the first here is reported."""

from __future__ import annotations

from collections.abc import Collection, Iterable
from typing import Any

from feitian_sim.authority.invariants.authorization import (
    EachVerdictIsRecorded,
    EverybodyIsVerified,
    KeysChangeForNobody,
    NarrowedOnly,
    NothingWithoutRight,
)
from feitian_sim.authority.invariants.capabilities import PermissionsAreJustified, RefusalsAreJustified
from feitian_sim.checking.client_histories import (
    LinearizableNodes,
    LinearizableObjects,
    LinearizableRows,
    LinearizableTree,
)
from feitian_sim.checking.config import CheckConfig
from feitian_sim.checking.determinism_guard import PortsOnly
from feitian_sim.checking.invariant import Invariant
from feitian_sim.checking.liveness import (
    AnsweredAgain,
    DashboardsAreFresh,
    NoticesArrive,
    ObjectsAreServedAgain,
    OneLeaderStays,
    Recoverable,
    RowsAreServedAgain,
    SilentSessionsEnd,
)
from feitian_sim.checking.promises import Core
from feitian_sim.checking.simulation import DeadIsDead, EverythingEnds, TimeGoesOn, TimeNeverGoesBack
from feitian_sim.dayu.invariants import RolloutsEnd, VersionsAreInstalled, deployment_invariants
from feitian_sim.fuxi.invariants.failovers import HealthyOnesGoOn
from feitian_sim.fuxi.invariants.jobs import JobsEnd, job_invariants
from feitian_sim.fuxi.invariants.packages import package_invariants
from feitian_sim.fuxi.invariants.partitions import KeySpaceIsCovered, OneOwner, WritesAreRead
from feitian_sim.fuxi.invariants.quota_return import BorrowedIsGivenBack
from feitian_sim.fuxi.invariants.resources import resource_invariants
from feitian_sim.fuxi.invariants.schedule_bounds import bound_invariants
from feitian_sim.fuxi.invariants.services import PartitionsAreServed, RequestsAreAnswered, WorkersAreReplaced
from feitian_sim.fuxi.invariants.worker_stops import StoppedWorkersStayAway
from feitian_sim.hardware.invariants import DisksKeepTheirLimits, LinksKeepTheirCapacity, ReadsAreCovered
from feitian_sim.kuafu.invariants import (
    AtMostOnce,
    CreditsAreConserved,
    EndsByItsDeadline,
    NobodyStarves,
    OneFate,
    QueuesAreBounded,
    RepliesMatch,
    StreamsKeepTheirOrder,
)
from feitian_sim.nuwa.invariants.coordination import (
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
from feitian_sim.nuwa.invariants.member_changes import ChangesOfMembersEnd
from feitian_sim.nuwa.invariants.read_freshness import FreshReadsAreFresh, ReadsAskTheNewestLeader
from feitian_sim.nuwa.invariants.service_discovery import FoundAgain, NobodyDeadIsListed
from feitian_sim.operations.invariants import DisabledMachinesReturn, OperationsEnd
from feitian_sim.pangu.invariants.disk_space import ReservedSpaceComesBack
from feitian_sim.pangu.invariants.files import pangu_invariants
from feitian_sim.pangu.invariants.repairs import LostCopiesAreReplaced
from feitian_sim.replog.invariants import (
    AcknowledgedIsDurable,
    Agreement,
    AppliedPrefix,
    LogsSurviveRestarts,
    MembersChangeByOne,
    NothingBelowAPromise,
    OneLeaderPerBallot,
    PromisedBeforeUsed,
    PromisesAreKept,
)
from feitian_sim.runtime.invariants.registrations import LeadersServe, NamesLeadToServers, NodesComeBack, WorkersRegister
from feitian_sim.runtime.invariants.renewals import CapabilitiesAreRenewed, LeasesAreRenewed, NewsArrive
from feitian_sim.services.ace.invariants import (
    InstancesAreLimited,
    NothingIsCutOff,
    OldLeavesAfterNewServes,
    PagesAreServedAgain,
    RequestsEndOnce,
    SickInstancesGetNothing,
    ThreadsAreGivenBack,
    WritingPagesRunOnce,
)
from feitian_sim.services.ecs.invariants import InstanceRequestsEnd, InstancesRunAgain, instance_invariants
from feitian_sim.services.odps.invariants import StatementsEnd, query_invariants
from feitian_sim.services.oss.invariants import DeletedSpaceComesBack, ObjectsKeepTheirFiles
from feitian_sim.services.rds.invariants import (
    CommitsAreKept,
    DatabasesAreServedAgain,
    LogsMatch,
    MoneyIsConserved,
    OnePrimaryCommits,
    SerializableBank,
)
from feitian_sim.shennong.invariants import SilenceIsNoticed, monitoring_invariants
from feitian_sim.workloads.wrong_requests.invariants import (
    RefusalsCome,
    RefusalsLeaveNothing,
    VacatingEnds,
    WrongRequestsAreRefused,
)


def invariants_for(config: CheckConfig, parts: Collection[str], more: Iterable[type[Invariant]] = ()) -> list[Invariant]:
    """All that have something to judge in a scenario of these subsystems and loads. ``more`` are those of subsystems."""
    every = [*_all(config), *(made() for made in more)]
    return [one for one in every if not one.needs or any(part in parts for part in one.needs)]


def known_ids(more: Iterable[type[Invariant]] = ()) -> tuple[str, ...]:
    """The ids of all invariants."""
    return (*(one.id for one in known_invariants()), *(one.id for one in more))


def known_invariants() -> list[Invariant]:
    """The built-in invariants, one of each kind, those of recovery included."""
    whole: dict[str, Any] = {"liveness": {"after": "1s", "core": ["r0/m0"]}}
    return _all(CheckConfig.model_validate(whole))


def safety_ids(more: Iterable[type[Invariant]] = ()) -> tuple[str, ...]:
    """The ids of the invariants that need no healthy core."""
    kinds = [*(type(one) for one in _all(CheckConfig())), *more]
    return tuple(one.id for one in kinds if one.when != "liveness")


def _all(config: CheckConfig) -> list[Invariant]:
    tree, installed = TreeIsAsCommanded(), VersionsAreInstalled()
    found: list[Invariant] = [
        TimeNeverGoesBack(),
        TimeGoesOn(),
        DeadIsDead(),
        EverythingEnds(),
        OneFate(config),
        QueuesAreBounded(),
        PortsOnly(),
        DisksKeepTheirLimits(),
        ReadsAreCovered(),
        LinksKeepTheirCapacity(),
        *_of_the_log(),
        *_of_nuwa(tree),
        *_of_histories(),
        *_of_calls(config),
        *_of_rights(),
        *pangu_invariants(config),
        *resource_invariants(config),
        *job_invariants(),
        StoppedWorkersStayAway(),
        *bound_invariants(),
        *package_invariants(),
        *monitoring_invariants(),
        *deployment_invariants(installed),
        *instance_invariants(),
        *query_invariants(),
        BorrowedIsGivenBack(),
        HealthyOnesGoOn(),
        OneOwner(),
        KeySpaceIsCovered(),
        WritesAreRead(),
        ObjectsKeepTheirFiles(),
        OnePrimaryCommits(),
        CommitsAreKept(),
        LogsMatch(),
        MoneyIsConserved(),
        SerializableBank(),
        WritingPagesRunOnce(),
        SickInstancesGetNothing(),
        ThreadsAreGivenBack(),
        NothingIsCutOff(),
        InstancesAreLimited(),
        OldLeavesAfterNewServes(),
        RequestsEndOnce(),
        WrongRequestsAreRefused(),
        RefusalsLeaveNothing(),
    ]
    return found if config.liveness is None else [*found, *_in_time(config, tree, installed)]


def _of_the_log() -> list[Invariant]:
    return [
        Agreement(),
        PromisesAreKept(),
        LogsSurviveRestarts(),
        NothingBelowAPromise(),
        PromisedBeforeUsed(),
        OneLeaderPerBallot(),
        AppliedPrefix(),
        AcknowledgedIsDurable(),
        MembersChangeByOne(),
        CommandsOnce(),
    ]


def _of_nuwa(tree: TreeIsAsCommanded) -> list[Invariant]:
    return [
        tree,
        StateIsTheLog(tree),
        ReadsNeverGoBack(),
        NoticesInOrder(tree),
        NoticeBeforeEffect(tree),
        FencedExclusion(),
        SessionsEndLate(),
        CommandsAreAsSent(),
    ]


def _of_histories() -> list[Invariant]:
    return [
        LinearizableNodes(),
        LinearizableTree(),
        LinearizableRows(),
        LinearizableObjects(),
        FreshReadsAreFresh(),
        ReadsAskTheNewestLeader(),
    ]


def _of_calls(config: CheckConfig) -> list[Invariant]:
    return [
        AtMostOnce(),
        RepliesMatch(),
        EndsByItsDeadline(),
        CreditsAreConserved(),
        NobodyStarves(config),
        StreamsKeepTheirOrder(),
    ]


def _of_rights() -> list[Invariant]:
    permissions = PermissionsAreJustified()
    return [
        NothingWithoutRight(),
        NarrowedOnly(),
        EverybodyIsVerified(),
        EachVerdictIsRecorded(),
        KeysChangeForNobody(),
        permissions,
        RefusalsAreJustified(permissions),
    ]


def _in_time(config: CheckConfig, tree: TreeIsAsCommanded, installed: VersionsAreInstalled) -> list[Invariant]:
    """Liveness: what must happen within a bound, once faults have ended."""
    recoverable = Recoverable()
    return [
        recoverable,
        AnsweredAgain(config, recoverable),
        RowsAreServedAgain(config, recoverable),
        ObjectsAreServedAgain(config, recoverable),
        DatabasesAreServedAgain(config, recoverable),
        PagesAreServedAgain(config, recoverable),
        DeletedSpaceComesBack(config),
        OneLeaderStays(config, recoverable),
        ChangesOfMembersEnd(config, recoverable),
        ReservedSpaceComesBack(config),
        SilentSessionsEnd(config, tree, recoverable),
        NoticesArrive(config, tree, recoverable),
        NobodyDeadIsListed(config, recoverable),
        FoundAgain(config, recoverable),
        JobsEnd(config, recoverable),
        SilenceIsNoticed(config, recoverable),
        DashboardsAreFresh(config, recoverable),
        InstancesRunAgain(config, recoverable),
        InstanceRequestsEnd(config, recoverable),
        StatementsEnd(config, recoverable),
        RefusalsCome(config, recoverable),
        VacatingEnds(config, recoverable),
        RolloutsEnd(config, installed, recoverable),
        *_promised(Core(config, recoverable)),
    ]


def _promised(core: Core) -> list[Invariant]:
    """Liveness that is judged at inspections; causes stand before their effects."""
    return [
        core,
        LeadersServe(core),
        NamesLeadToServers(core),
        WorkersRegister(core),
        CapabilitiesAreRenewed(core),
        NewsArrive(core),
        LeasesAreRenewed(core),
        DisabledMachinesReturn(core),
        NodesComeBack(core),
        PartitionsAreServed(core),
        WorkersAreReplaced(core),
        RequestsAreAnswered(core),
        OperationsEnd(core),
        LostCopiesAreReplaced(core),
    ]
