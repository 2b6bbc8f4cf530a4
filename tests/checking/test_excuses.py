"""An excuse covers only what a fault has affected. Each violation here was hidden by an earlier, wider excuse."""

import json
from typing import Any

import pytest

from feitian_sim.checking.config import CheckConfig
from feitian_sim.checking.context import InvariantContext
from feitian_sim.checking.invariant import Invariant, InvariantViolated
from feitian_sim.cli.exit_codes import ExitCode
from feitian_sim.cli.main import invoke
from feitian_sim.experiments.check.seed_search import SearchResult, suggest_remedies
from feitian_sim.experiments.check.trial import TrialGenerator
from feitian_sim.fuxi.invariants.services import PartitionsAreServed, RequestsAreAnswered, WorkersAreReplaced
from feitian_sim.fuxi.loads.facts import ServicePlaces, ServiceRequest
from feitian_sim.fuxi.service import partition_context, table_file
from feitian_sim.fuxi.service.facts import PartitionLoaded, ServiceLease, ServiceWanted, TableWritten
from feitian_sim.hardware.facts import DiskDamaged, DiskFailed
from feitian_sim.kernel import SECOND
from feitian_sim.pangu.facts.core import ChunkUnavailable, CorruptionFound
from feitian_sim.pangu.facts.stripes import StripeStatus
from feitian_sim.pangu.facts.trace import AcknowledgedLoss, DamageSurveyed, ReplicasVanished
from feitian_sim.pangu.invariants.files import NothingAcknowledgedIsLost
from feitian_sim.pangu.invariants.repairs import LostCopiesAreReplaced
from feitian_sim.replog.facts import GroupBootstrapped, MemberBlank
from feitian_sim.runtime.status_facts import Inspected, RoleStatus
from feitian_sim.scenario import load
from feitian_sim.services.ace.facts import PageRequested, RequestEnded, RequestSent
from feitian_sim.services.ace.invariants import PagesAreServedAgain
from feitian_sim.services.rds.facts import CommitAnswered, DataLossAllowed, PrimaryElected, PrimaryReady
from feitian_sim.services.rds.invariants import CommitsAreKept, NoIsolationAnomalies, SerializableBank
from feitian_sim.workloads.facts import Invoked, Returned
from tests.support.paths import REPOSITORY

_CORE, _OUTSIDE = "r0/m0 r1/m0 r2/m0", "r3/m0"
_CONFIG = CheckConfig.model_validate({"converge": "4s", "liveness": {"after": "2s", "core": _CORE.split()}})


def _emit(invariants: list[Invariant], *facts: Any, time_s: int = 10) -> None:
    for fact in facts:
        for invariant in invariants:
            if handler := invariant.build_subscriptions().get(fact.kind):
                handler(time_s * SECOND, fact)


def _excuses(invariant: Invariant, facts: list[Any], *shared: Invariant) -> Any:
    """The excuses that ``invariant`` uses for these facts; None if it is violated."""
    try:
        _emit([*shared, invariant], *facts)
    except InvariantViolated:
        return None
    return dict(invariant.excused)


def _role(role: str, machines: str) -> RoleStatus:
    return RoleStatus(role, machines, machines, machines, machines, False, "", False)


def _lost(what: str, chunks: str) -> AcknowledgedLoss:
    return AcknowledgedLoss("/f", what, chunks, False, "r0/m0/d0 r1/m0/d0 r2/m0/d0", True)


def _failed(machine: str) -> DiskFailed:
    return DiskFailed(f"{machine}/d0", machine, machine[:2], "fault")


_ROT = DiskDamaged("r0/m0/d0", "rot", "chunk 7")


@pytest.mark.parametrize(
    ("facts", "expected"),
    [
        ([_ROT, ChunkUnavailable(7), _lost("bytes", "7")], {"chunk-damaged": 1}),
        ([_ROT, ChunkUnavailable(7), _lost("bytes", "6 7 8")], {"chunk-damaged": 1}),
        ([_ROT, ChunkUnavailable(7), _lost("bytes", "8")], None),
        ([_ROT, ChunkUnavailable(8), _lost("bytes", "8")], None),
        ([_ROT, CorruptionFound("r0/m0", 7, "r0/m0"), ChunkUnavailable(8), _lost("bytes", "7")], None),
        ([ReplicasVanished("r0/m0", "7"), ChunkUnavailable(7), _lost("bytes", "7")], {"replicas-destroyed": 1}),
        ([_ROT, _lost("metadata", "")], None),
        ([_failed("r0/m0"), _failed(_OUTSIDE), _lost("metadata", "")], None),
        ([_failed("r0/m0"), _failed("r1/m0"), _lost("metadata", "")], {"master-logs-lost": 1}),
    ],
)
def test_a_loss_needs_a_fault_on_that_chunk_or_on_the_masters_logs(facts: list[Any], expected: Any):
    assert _excuses(NothingAcknowledgedIsLost(_CONFIG), facts) == expected


def _services(holders: str, path: str) -> tuple[list[Invariant], PartitionsAreServed]:
    """The service kv has split partition 1 (keys below 80) into 3 and 4; partition 2 has the other keys."""
    core = InvariantContext(_CONFIG).core
    assert core is not None
    partitions = PartitionsAreServed(core)
    _emit(
        [core, partitions],
        ServicePlaces("users", "kv", "00 80"),
        ServiceWanted("kv", 1, 1, has_partitions=True),
        TableWritten("kv", 1, 1, "1:-80:1:1,2:80-:1:1"),
        TableWritten("kv", 1, 2, "3:-40:1:1,4:40-80:1:1,2:80-:1:1"),
        DamageSurveyed(f"{holders}:{path}"),
    )
    return [core, partitions], partitions


def _log(app: str, partition: int) -> str:
    return partition_context.format_partition_folder(app, partition) + "manifest"


@pytest.mark.parametrize(
    ("holders", "path", "is_excused"),
    [
        (_OUTSIDE, _log("kv", 3), True),
        ("", _log("kv", 1), True),
        ("", f"{table_file.FOLDER}kv/table", True),
        ("r0/m0", _log("kv", 3), False),
        ("", _log("kv", 2), False),
        ("", _log("other", 3), False),
        ("", "/oss/data/1", False),
    ],
)
def test_damage_excuses_only_the_keys_that_need_the_file(holders: str, path: str, is_excused: bool):
    shared, partitions = _services(holders, path)
    expected = {"file-unreadable": 1} if is_excused else None
    failed = ServiceRequest("users", 0, False, 9 * SECOND, 3, False)
    assert _excuses(RequestsAreAnswered(partitions), [failed]) == expected
    served = PartitionLoaded("kv", 4, "40", "80", 1, "r0/m0", 1, 0), PartitionLoaded("kv", 2, "80", "", 1, "r0/m0", 1, 0)
    _emit(shared, ServiceLease("kv", 1, "r0/m0", 100 * SECOND), *served, Inspected(20 * SECOND), time_s=2)
    assert (_excuses(partitions, [Inspected(20 * SECOND)]) is not None) == is_excused


@pytest.mark.parametrize(("path", "unmet"), [(_log("kv", 3), 1), (f"{table_file.FOLDER}kv/table", 0)])
def test_workers_are_replaced_although_a_partition_is_unreadable(path: str, unmet: int):
    workers = WorkersAreReplaced(_services("", path)[1].core)
    _emit([workers], ServiceWanted("kv", 1, 1, has_partitions=True))
    assert len([*workers.open(0)]) == unmet


@pytest.mark.parametrize(
    ("error", "via", "router", "instance", "expected"),
    [
        ("502", "r0/m0", "r0/m0", "r1/m0", None),
        ("504", "r0/m0", "r0/m0", "r1/m0", None),
        ("no-router", "", "r0/m0", _OUTSIDE, None),
        ("504", "r0/m0", "r0/m0", _OUTSIDE, {"write-lost-outside-core": 1}),
        ("no-router", "", _OUTSIDE, "r1/m0", {"write-lost-outside-core": 1}),
        ("503", _OUTSIDE, _OUTSIDE, "r1/m0", {"router-outside-core": 1}),
    ],
)
def test_a_writing_page_is_lost_only_outside_the_core(error: str, via: str, router: str, instance: str, expected: Any):
    context = InvariantContext(_CONFIG)
    assert context.core is not None
    facts = [
        PageRequested("u~1", "app", "buy", True, 20 * SECOND),
        RequestSent(f"tcp://{router}:80", f"tcp://{instance}:9000", "u~1", 1),
        RequestEnded("u~1", error, via),
    ]
    assert _excuses(PagesAreServedAgain(_CONFIG, context.recoverable, context.core), facts) == expected


@pytest.mark.parametrize(
    ("chunk", "holder", "expected"), [(2, _OUTSIDE, {"stripe-out-of-reach": 1}), (9, _OUTSIDE, None), (2, "r2/m0", None)]
)
def test_an_unavailable_chunk_excuses_only_its_own_stripe(chunk: int, holder: str, expected: Any):
    core = InvariantContext(_CONFIG).core
    assert core is not None
    status = StripeStatus(0, 3, "", "", "", "r0/m0 r1/m0", True, 4, 1, 4, "1 2 3", f"r0/m0 r1/m0 {holder}")
    facts = [_role("pangu.chunkserver", _CORE), ChunkUnavailable(chunk), status]
    assert _excuses(LostCopiesAreReplaced(core), facts, core) == expected


@pytest.mark.parametrize("is_allowed", [False, True])
def test_a_primary_cannot_allow_itself_to_lose_commits(is_allowed: bool):
    answered = CommitAnswered(database="db", member="a", epoch=1, lsn=5, written_ns=0, is_unreplicated=False)
    facts = [DataLossAllowed("db" if is_allowed else "other"), answered, PrimaryReady("db", "b", 2, 4, True)]
    assert _excuses(CommitsAreKept(), facts) == ({"data-loss-allowed": 1} if is_allowed else None)


@pytest.mark.parametrize(
    ("oracle", "service", "operations"),
    [
        (NoIsolationAnomalies, "rds-append", [("t", '[[1, "x"]]', '[[1, "x"]]'), ("t", "[[1, []]]", "[[1, []]]")]),
        (SerializableBank, "rds", [("open", "5 5", ""), ("transfer", "0>1:2", ""), ("read", "", "0:5 1:5")]),
    ],
)
@pytest.mark.parametrize(
    ("allowed", "is_lossy", "elections", "is_excused"),
    [("db", True, 1, True), ("db", False, 2, True), ("db", False, 1, False), ("other", True, 2, False)],
)
def test_a_lost_write_is_excused_only_after_a_promotion_that_may_lose_it(
    oracle: type[Invariant], service: str, operations: Any, allowed: str, is_lossy: bool, elections: int, is_excused: bool
):
    invariant = oracle()
    for number, (op, argument, result) in enumerate(operations):
        of = {"load": "l", "client": "c", "number": number}
        _emit([invariant], Invoked(**of, service=service, key="db", op=op, argument=argument), time_s=2 * number)
        _emit([invariant], Returned(**of, outcome="ok", result=result), time_s=2 * number + 1)
    elected = [PrimaryElected("db", "b", 2)] * elections
    _emit([invariant], *elected, DataLossAllowed(allowed), PrimaryReady("db", "b", 2, 4, is_lossy))
    if is_excused:
        invariant.at_end(20 * SECOND)
        assert (invariant.excused, invariant.evaluated) == ({"data-loss-allowed": 1}, 0)
    else:
        with pytest.raises(InvariantViolated):
            invariant.at_end(20 * SECOND)


def test_the_remedy_for_an_invariant_that_was_always_excused_names_the_excuse():
    found = SearchResult()
    found.evaluated.update({"NW1": 0, "NW9L": 0})
    found.excused.update({"NW1/some-excuse": 2})
    advice = suggest_remedies(TrialGenerator(load(REPOSITORY / "scenarios/check/nuwa.yaml"), "none"), found)
    assert advice["NW1"][1].endswith("does not fall under NW1/some-excuse")
    assert "add a load of kind lock" in advice["NW9L"][1]


def test_members_that_only_say_that_they_lost_their_disks_do_not_suspend_liveness():
    recoverable = InvariantContext(_CONFIG).recoverable
    blank = MemberBlank("nuwa", 0, "r0/m0"), MemberBlank("nuwa", 1, "r1/m0")
    _emit([recoverable], GroupBootstrapped("nuwa", 3), *blank, _failed("r0/m0"), _ROT)
    assert not recoverable.explain_rejection()
    _emit([recoverable], DiskDamaged("r1/m0/d0", "lost-write", "record 3 of nuwa.log"))
    assert recoverable.explain_rejection()


@pytest.mark.release
def test_the_reports_count_the_excuses_of_a_cell_whose_disks_rot(capsys: pytest.CaptureFixture[str]):
    rot = "[{kind: disk-bitrot, every: 10ms, until: 1s, target: {role: pangu.chunkserver, mode: one}}]"
    scenario = REPOSITORY / "scenarios" / "check" / "damage.yaml"
    command = ["check", str(scenario), "--set", f"faults={rot}", "--set", "check.invariants=[PG1]", "--seeds", "2"]
    command += ["--set", "duration=2s", "--set", "sample_every=2s", "--set", "check.faults_until=1s"]
    command += ["--set", "check.converge=500ms", "--profile", "none", "--double", "0", "-j", "1", "-q"]
    assert invoke([*command, "--json"]) == ExitCode.DONE
    used = json.loads(capsys.readouterr().out)["excused"]["PG1/chunk-damaged"]
    assert 1 <= used["seeds"] <= min(2, used["uses"])
    assert invoke(command) == ExitCode.DONE
    assert f"excused: PG1/chunk-damaged: {used['uses']} in {used['seeds']} of 2 seeds" in capsys.readouterr().out
