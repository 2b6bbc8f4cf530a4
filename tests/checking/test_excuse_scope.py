"""The scope of every named excuse: the same fault on an unrelated object excuses nothing.

A new excuse needs a row in ``SCOPED``, or a reason in ``RUN_WIDE`` and in the guide.
"""

import ast
import inspect
from collections.abc import Callable, Iterator
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest

import feitian_sim
from feitian_sim.checking.config import CheckConfig
from feitian_sim.checking.invariant import Invariant, InvariantViolated
from feitian_sim.dayu import facts as dayu
from feitian_sim.fuxi import facts as fuxi
from feitian_sim.fuxi.loads.facts import ServicePlaces, ServiceRequest
from feitian_sim.fuxi.packages.pangu_source import format_package_path
from feitian_sim.fuxi.service.facts import PartitionPreloaded, ServiceWanted
from feitian_sim.hardware import facts as hardware
from feitian_sim.kernel import SECOND
from feitian_sim.kernel.measures.unfinished import Unfinished
from feitian_sim.nuwa.facts import MemberChangeStarted
from feitian_sim.pangu.facts import core as pangu
from feitian_sim.pangu.facts import trace
from feitian_sim.pangu.facts.stripes import PieceDropped, StripeStatus
from feitian_sim.runtime.status_facts import Inspected, RoleStatus
from feitian_sim.scenario.invariants import list_invariants, select_invariants
from feitian_sim.services.ace import facts as ace
from feitian_sim.services.ecs import facts as ecs
from feitian_sim.services.ecs.paths import format_disk_path
from feitian_sim.services.rds import facts as rds
from feitian_sim.shennong.facts import AlarmFired, AlarmResolved, Watched
from feitian_sim.workloads.facts import Invoked, Returned
from feitian_sim.workloads.invalid_requests.facts import StepTried
from tests.support.paths import REPOSITORY

#: Three machines of the core, and one outside it. The core is healed at 2 s, and recovery is due at 6 s.
A, B, C, OUT = "r0/m0", "r1/m0", "r2/m0", "r3/m0"
_CONFIG = CheckConfig.model_validate({"converge": "4s", "liveness": {"after": "2s", "core": [A, B, C]}})
#: In a history: the end of the run. A number is the time in seconds of the facts after it; the default is 10.
END = "end"
#: Given two objects, returns the one that the fault hits: the first is related to the violation, the second is not.
Pick = Callable[[Any, Any], Any]


def _fact(kind: str, **fields: Any) -> Any:
    """A fact with only the fields that the invariant reads."""
    return SimpleNamespace(kind=kind, **fields)


def _role(role: str, machines: str) -> RoleStatus:
    return RoleStatus(role, machines, machines, machines, machines, False, "", False)


def _rot(chunk: int, machine: str = A) -> hardware.DiskDamaged:
    return hardware.DiskDamaged(f"{machine}/d0", "rot", f"chunk {chunk}")


def _lost_record(machine: str, journal: str) -> hardware.DiskDamaged:
    return hardware.DiskDamaged(f"{machine}/d0", "lost-write", f"record 3 of {journal}")


def _failed(machine: str) -> hardware.DiskFailed:
    return hardware.DiskFailed(f"{machine}/d0", machine, machine[:2], "fault")


def _crash(machine: str) -> hardware.MachineCrashed:
    return hardware.MachineCrashed(machine, "fault")


def _loss(lost: str, chunks: str, *, has_blocks: bool = False) -> trace.AcknowledgedLoss:
    return trace.AcknowledgedLoss("/f", lost, chunks, has_blocks, f"{A}/d0 {B}/d0 {C}/d0", True)


def _status(believed: str, holders: str, *, promised: bool = True, alternatives: str = "") -> pangu.ChunkStatus:
    return pangu.ChunkStatus(7, 1, believed, holders, 5, promised, alternatives)


def _excluded(server: str, at_s: int) -> list[Any]:
    status = pangu.ChunkStatus(7, 1, f"{A} {B}", f"{A} {B}", 5, promised=True, excluded=server)
    return [at_s, pangu.ReplicasLost(server, "silent", 1), 10, status]


def _written_to(path: str, machine: str) -> trace.ReplicasAddressed:
    return trace.ReplicasAddressed(path, f"tcp://{machine}:7000")


def _unreadable(path: str) -> trace.DamageSurveyed:
    return trace.DamageSurveyed(f":{path}")


def _lost_block(prefix: str, name: str, file: str, crashed: str) -> list[Any]:
    """A block is written to a server on A, a machine crashes, and the next client reads the old value."""
    return [
        *(1, _fact(f"{prefix}_opened", holder="a", path=name, is_new=True, fence=""), _written_to(file, A)),
        _fact(f"{prefix}_sent", holder="a", path=name, number=1, first=0, contents="new"),
        *(2, _fact(f"{prefix}_written", holder="a", path=name, number=1), 3, _crash(crashed)),
        *(4, _fact(f"{prefix}_opened", holder="b", path=name, is_new=False, fence="")),
        *(6, _fact(f"{prefix}_read", holder="b", path=name, started_ns=5 * SECOND, first=0, contents="(zeros)")),
    ]


_SEGMENT = f"{format_disk_path('d-1', 0)}0"
_STALLED = pangu.Operation("client", "load", "open", "/f", 0, SECOND, False, "no answer", 9)
_STALLED_AT_END = [Unfinished(kind, "read", "load", 0, 1, "/f") for kind in (_STALLED.kind, pangu.ClientPaused.kind)]
_SERVICE = [ServicePlaces("users", "kv", "00 80"), ServiceWanted("kv", 1, 1, True, "code")]
_FAILED_REQUEST = ServiceRequest("users", 0, False, 9 * SECOND, 3, False)
_TWO_INSPECTIONS = [Inspected(60 * SECOND), 30, Inspected(60 * SECOND)]
_PAGE = ace.PageRequested("u~1", "app", "buy", True, 20 * SECOND)
_ROLE = "fuxi.tubo"
_DEPLOYED = [
    *(0, dayu.StrategyConfigured("1.0", 0, SECOND, 1.0), dayu.RoleKnown(_ROLE, f"{A} {B}", False, False, 0, False)),
    hardware.ProcessStarted(A, _ROLE, 1, "1.0"),
    *(1, dayu.RolloutStarted(1, "upgrade", "fuxi 2.0", 2), dayu.BatchStarted(1, 0, _ROLE, "2.0", A, False, False), 10),
]
_NEXT_BATCH = dayu.BatchStarted(1, 1, _ROLE, "2.0", B, False, False)


def _promoted(database: str) -> list[Any]:
    return [rds.DataLossAllowed(database), rds.PrimaryReady(database, "b", 2, 4, True)]


def _transactions(service: str, *operations: tuple[str, str, str]) -> Iterator[Any]:
    for number, (op, argument, result) in enumerate(operations):
        of: Any = {"load": "l", "client": "c", "number": number}
        yield from (2 * number, Invoked(**of, service=service, key="db", op=op, argument=argument))
        yield from (2 * number + 1, Returned(**of, outcome="ok", result=result))


def _overwritten(table: str) -> Iterator[Any]:
    """A query of table t gets a wrong answer while ``table`` is replaced 70 times."""
    yield _fact("odps.table_preloaded", table="t", columns="x BIGINT", text="x\n1\n")
    yield _fact("odps.statement_started", query="q", text="SELECT x FROM t")
    for number in range(70):
        yield _fact("odps.statement_started", query=f"w{number}", text=f"CREATE TABLE {table} AS SELECT x FROM t")
        yield _fact("odps.query_ended", query=f"w{number}", code="")
    yield _fact("odps.rows_read", query="q", text="x\n2\n")


def _denied(revoked: str) -> list[Any]:
    """Alice's valid capability is rejected as revoked."""
    link = (
        '{"cell": "c", "serial": "s", "subject": "alice", "subject_key": "a", "resources": ["f"], "epoch": 0,'
        '"permissions": ["read"], "not_before_ns": 0, "expires_ns": 9, "key": "k", "creator": "", "signature": ""}'
    )
    request = {"subject": "alice", "capability": link, "needs": "read f", "machine": A, "clock_ns": 0}
    return [
        *(_fact("zhongkui.rules", cell="c", skew_ns=0), _fact("zhongkui.key_founded", key="k")),
        _fact("zhongkui.signed", capability=link, signer="k"),
        _fact("zhongkui.change", subject=revoked, is_kept=False),
        _fact("kuafu.request_checked", rejected="revoked", **request),
    ]


#: ``invariant id/excuse``, and a history that violates the invariant unless the fault hits the related object.
SCOPED: list[tuple[str, Callable[[Pick], list[Any]]]] = [
    ("AC3/drain-timed-out", lambda hit: [
        _fact("ace.page_started", address="i"), ace.InstanceClosed(hit("i", "j"), 5, 5),
        ace.InstanceClosed(hit("j", "i"), 1, 5)]),
    ("AC5/router-outside-core", lambda hit: [_PAGE, ace.RequestEnded("u~1", "503", hit(OUT, A))]),
    ("AC5/write-lost-outside-core", lambda hit: [
        _PAGE, ace.RequestSent(f"tcp://{A}:80", f"tcp://{OUT}:9000", hit("u~1", "u~2"), 1),
        ace.RequestEnded("u~1", "504", A)]),
    ("DY1/source-outside-core", lambda hit: [
        *_DEPLOYED, _role("dayu.source", OUT), dayu.NodeOffline(hit(A, B), 0), END]),
    ("DY1/source-outside-core", lambda hit: [
        *_DEPLOYED, _role("dayu.source", OUT),
        dayu.BatchStarted(1, 1, hit("fuxi.package", _ROLE), "2.0", B, False, False),
        20, Unfinished("dayu.rollout_ended", "", "", 0, 1)]),
    ("DY3R/joined-late", lambda hit: [
        *_DEPLOYED, hardware.MachineSwitchedOn(hit(A, B)), dayu.RolloutEnded(1, "upgrade", "done", 0, 0, "")]),
    ("DY5/joined-late", lambda hit: [*_DEPLOYED, hardware.MachineSwitchedOn(hit(A, B)), _NEXT_BATCH]),
    ("DY5/offline", lambda hit: [*_DEPLOYED, dayu.NodeOffline(hit(A, B), 0), _NEXT_BATCH]),
    ("EC4/unflushed-at-crash", lambda hit: [
        _written_to(f"{format_disk_path('d-2', 0)}0", B), *_lost_block("ecs.disk", "d-1", _SEGMENT, hit(A, B))]),
    # The snapshot has the second write, but not the first.
    ("EC5/unflushed-at-crash", lambda hit: [
        _written_to(_SEGMENT, A), 1, ecs.DiskSent("a", "d-1", 1, 0, "x"), 2, ecs.DiskWritten("a", "d-1", 1),
        3, ecs.DiskSent("a", "d-1", 2, 1, "y"), 4, _crash(hit(A, B)), 5, ecs.SnapshotTaken("s", "d-1", 0),
        ecs.DiskCreated("d-2", "s"), _fact("ecs.disk_read", path="d-2", first=0, contents="(zeros) y")]),
    ("EC11/work-outside-core", lambda hit: [
        ecs.WorkUnfinished("ecs", "a boot", hit(OUT, A)), Inspected(60 * SECOND),
        30, ecs.WorkUnfinished("ecs", "a boot", hit(OUT, A)), Inspected(60 * SECOND)]),
    ("FX7L/file-unreadable", lambda hit: [
        *_SERVICE, _unreadable(format_package_path(hit("code", "other"), 0)), *_TWO_INSPECTIONS]),
    ("FX7L/file-unreadable", lambda hit: [
        ServiceWanted("ots", 1, 1, True), PartitionPreloaded("ots", "", "80", "/dataset/1"),
        PartitionPreloaded("ots", "80", "", "/dataset/2"), _unreadable(hit("/dataset/1", "/dataset/2")),
        *_TWO_INSPECTIONS]),
    ("FX7n/file-unreadable", lambda hit: [
        *_SERVICE, _unreadable(format_package_path(hit("code", "other"), 0)), *_TWO_INSPECTIONS, END]),
    ("FX7n/request-pending", lambda hit: [
        *_SERVICE, *_TWO_INSPECTIONS, _fact("fuxi.units_wanted", app=hit("kv", "other"), unit=1), END]),
    ("FX7r/file-unreadable", lambda hit: [
        *_SERVICE, _unreadable(f"/fuxi/services/{hit('kv', 'other')}/table"), _FAILED_REQUEST]),
    ("FX7r/file-unreadable", lambda hit: [
        *_SERVICE, _fact("fuxi.table_written", app="kv", attempt=1, number=1, rows="1:-80:1:1,2:80-:1:2"),
        _unreadable(f"/services/kv/{hit(1, 2)}/log"), Unfinished(ServiceRequest.kind, "read", "users", 0, 1, "0")]),
    ("FX8/machine-given-up", lambda hit: [
        _fact("fuxi.machine_evicted", machine=hit(A, B), epoch=1), fuxi.ProcessEnded(A, "job", 1, 1, "ended")]),
    ("G2/endpoint-down", lambda hit: [
        _fact("faults.started", fault_kind="machine-crash", target=hit(B, C)), _crash(hit(B, C)),
        hardware.MessageLeft(1, A, B, True), hardware.MessageLost(1)]),
    ("NW14L/newcomer-faulty", lambda hit: [1, MemberChangeStarted(OUT, A), _failed(hit(A, B)), 10, END]),
    ("OD1/too-many-table-states", lambda hit: [*_overwritten(hit("t", "u"))]),
    ("PG1/chunk-damaged", lambda hit: [_rot(hit(7, 8)), _loss("bytes", "7")]),
    ("PG1/chunk-damaged", lambda hit: [
        _written_to("/f", A), _lost_record(hit(A, B), "pangu.blocks"), _loss("bytes", "7", has_blocks=True)]),
    ("PG1/master-logs-lost", lambda hit: [_failed(A), _failed(hit(B, OUT)), _loss("metadata", "")]),
    ("PG1/master-logs-lost", lambda hit: [
        _failed(A), _lost_record(B, hit("pangu.masters/1.log", "nuwa/1.log")), _loss("metadata", "")]),
    ("PG1/replicas-destroyed", lambda hit: [
        trace.ReplicasVanished(A, hit("7", "8")), pangu.ChunkUnavailable(7), _loss("bytes", "7")]),
    ("PG3/damage-unnoticed", lambda hit: [_rot(hit(7, 8)), _status(f"{A} {B} {C}", f"{B} {C}")]),
    ("PG3/empty-chunk-gone", lambda hit: [
        1, trace.ChunkClosed(7, 0, A), _failed(hit(A, B)), 10, _status("", "", promised=False)]),
    ("PG3/just-excluded", lambda hit: _excluded(hit(OUT, C), at_s=9)),
    ("PG3/just-excluded", lambda hit: _excluded(OUT, at_s=hit(9, 7))),
    ("PG3/just-excluded", lambda hit: [
        pangu.ReplicasLost(OUT, "silent", 1), trace.ReplicaDropped(OUT, hit(7, 8), True, False, 2),
        _status(f"{A} {B}", f"{A} {B}")]),
    ("PG3/never-in-core", lambda hit: [_status(OUT, hit(OUT, A), promised=False)]),
    ("PG3/no-good-copy-in-core", lambda hit: [_rot(hit(7, 8)), _status(OUT, OUT)]),
    ("PG3c/stripe-out-of-reach", lambda hit: [
        _role("pangu.chunkserver", f"{A} {B} {C}"), pangu.ChunkUnavailable(hit(2, 9)),
        StripeStatus(0, 3, "", "", "", f"{A} {B}", True, 4, 1, 4, "1 2 3", f"{A} {B} {OUT}")]),
    ("PG4/other-racks-were-absent", lambda hit: [_crash(hit(B, C)), _status("r0/m0 r0/m1 r0/m2", "", alternatives=B)]),
    ("PG8G/report-not-due", lambda hit: [trace.ReplicasStatus(A, 1, "7", hit(3600, 2) * SECOND)]),
    ("PG8L/data-damaged", lambda hit: [_rot(7), _unreadable(hit("/f", "/other")), _STALLED]),
    ("PG8L/data-damaged", lambda hit: [_rot(7), _unreadable(hit("/f", "/other")), *_STALLED_AT_END]),
    ("PG8L/data-damaged", lambda hit: [_written_to("/f", A), _lost_record(hit(A, B), "pangu.blocks"), _STALLED]),
    ("PG10/other-copies-harmed", lambda hit: [_rot(hit(7, 8), B), trace.ReplicaDropped(A, 7, True, True, 1)]),
    ("PG14/unflushed-at-crash", lambda hit: [_written_to("/g", B), *_lost_block("pangu.blocks", "/f", "/f", hit(A, B))]),
    ("PG18/other-copies-harmed", lambda hit: [_rot(hit(7, 8), B), PieceDropped(A, 7, True, 2)]),
    ("PG25/chunk-damaged", lambda hit: [
        1, trace.RecordChosen(A, 1, "add", "/f", "", 7, 0), pangu.Operation("c", "l", "write", "/f", 9, 0, True, "", 0),
        10, _rot(hit(7, 8)), trace.FileRead("c", "/f", 9 * SECOND, 0, 0, -1)]),
    ("RD1/data-loss-allowed", lambda hit: [
        *_transactions("rds", ("open", "5 5", ""), ("transfer", "0>1:2", ""), ("read", "", "0:5 1:5")),
        *_promoted(hit("db", "other")), END]),
    ("RD3/data-loss-allowed", lambda hit: [
        _fact("rds.commit_answered", database="db", member="a", lsn=5), rds.DataLossAllowed(hit("db", "other")),
        rds.PrimaryReady("db", "b", 2, 4, True)]),
    ("RD3/data-loss-allowed", lambda hit: [
        _fact("rds.commit_answered", database="db", member="a", lsn=5), rds.UnflushedAcknowledged("db", hit("b", "c"), 5),
        rds.MemberRecovered("db", "b", 4, 0, 0), rds.PrimaryReady("db", "b", 2, 4, False)]),
    ("RD5/local-disk-lost", lambda hit: [
        rds.MemberPinned("db", "a", hit(OUT, A), False, False), rds.MemberPinned("db", "b", B, False, False),
        rds.TakeoverRejected("db", "b"),
        Invoked(load="l", client="c", number=0, service="rds", key="db", op="read", argument=""), 20, END]),
    ("RD7/data-loss-allowed", lambda hit: [
        *_transactions("rds-append", ("t", '[[1, "x"]]', '[[1, "x"]]'), ("t", "[[1, []]]", "[[1, []]]")),
        *_promoted(hit("db", "other")), END]),
    ("RG2/local-disk-lost", lambda hit: [
        rds.MemberPinned("db", "a", hit(OUT, A), False, False), rds.MemberPinned("db", "r", OUT, True, False),
        RoleStatus("rds.agent", A, A, A, A, is_elected=True, leader="", is_quorum=False, is_pinned=True),
        _fact(Inspected.kind, end_ns=20 * SECOND), 20, _fact(Inspected.kind, end_ns=20 * SECOND)]),
    ("SN2/out-of-service", lambda hit: [
        Watched("down", "machine.up", "", "absence", "rack", 1.0, SECOND, SECOND),
        _fact(AlarmFired.kind, rule="down", subject=A), Watched("down", "machine.up", "", "absence", "", 1.0, 1, 1),
        _fact("operations.requested", action="drain", machine=hit(A, B)), AlarmResolved("down", A, 0)]),
    ("TN3/local-disk-lost", lambda hit: [
        rds.MemberPinned(hit("db", "other"), "a", OUT, False, False), StepTried("l", "write", "", "db", False), 20, END]),
    ("TN3/local-disk-lost", lambda hit: [
        rds.MemberPinned("db", "r", OUT, True, False), StepTried("l", "read", "", "db", hit(True, False)), 20, END]),
    ("ZG7/may-be-revoked", lambda hit: _denied(hit("alice", "bob"))),
]  # fmt: skip

#: The excuses that cover a whole run by design, under one invariant that uses them, and why.
RUN_WIDE = {
    "core/no-majority": "every system needs the replicated logs",
    "recoverable/majority-lost": "every system needs the replicated logs",
    "DY1/paused": "one rollout runs at a time",
    "FX7L/core-too-small": "all services share the masters and the racks",
    "FX7n/core-too-small": "all services share the masters and the racks",
    "FX7r/core-too-small": "all services share the masters and the racks",
    "G2/after-a-network-fault": "the invariant does not know the routes of messages",
    "G6/after-a-fault": "a fault can delay any operation, through shared leaders, links and queues",
    "OT2/client-gave-up": "a circuit breaker or retry budget fails operations on any object",
}


def _replay(invariant_id: str, history: list[Any]) -> Invariant:
    """Give a history to an invariant and to those that it may build on, and return it. Raises InvariantViolated."""
    every = select_invariants(_CONFIG, {part for invariant in list_invariants() for part in invariant.needs})
    (tested,) = (invariant for invariant in every if invariant.id == invariant_id)
    for invariant in every:
        invariant.is_evaluating = invariant is tested
    handlers = [invariant.build_subscriptions() for invariant in every if invariant.is_built_on or invariant is tested]
    now_ns = 10 * SECOND
    for item in history:
        if isinstance(item, int):
            now_ns = item * SECOND
        elif item is END:
            tested.at_end(now_ns)
        else:
            for handler in [by_kind[item.kind] for by_kind in handlers if item.kind in by_kind]:
                handler(now_ns, item)
    return tested


@pytest.mark.parametrize(("excuse", "history"), SCOPED, ids=[excuse for excuse, _ in SCOPED])
def test_only_a_fault_on_the_related_object_excuses(excuse: str, history: Callable[[Pick], list[Any]]):
    invariant_id, name = excuse.split("/")
    assert list(_replay(invariant_id, history(lambda related, _: related)).excused) == [name]
    with pytest.raises(InvariantViolated):
        _replay(invariant_id, history(lambda _, unrelated: unrelated))


def test_only_a_pause_that_the_scenario_asks_for_excuses_a_rollout():
    def pause(*, may_pause: bool) -> list[Any]:
        strategy = dayu.StrategyConfigured("1.0", 0, SECOND, 1.0, may_pause)
        return [strategy, dayu.PauseChanged(1, True, False), 1000, Unfinished(dayu.RolloutEnded.kind, "", "", 0, 1, "")]

    assert list(_replay("DY1", pause(may_pause=True)).excused) == ["paused"]
    with pytest.raises(InvariantViolated, match="no reason to wait"):
        _replay("DY1", pause(may_pause=False))


def _names(argument: ast.expr) -> list[str]:
    if isinstance(argument, ast.IfExp):
        return _names(argument.body) + _names(argument.orelse)
    assert isinstance(argument, ast.Constant), f"line {argument.lineno}: write the name of an excuse as a literal"
    return [str(argument.value)]


def _excuses_in_code() -> Iterator[tuple[Path, str, str]]:
    """Yield the file, the class and the name of each call of ``self.excuse`` in the package."""
    for file in Path(feitian_sim.__file__).parent.rglob("*.py"):
        text = file.read_text(encoding="utf-8")
        for owner in ast.parse(text).body if "self.excuse(" in text else ():
            for call in ast.walk(owner):
                if isinstance(call, ast.Call) and ast.unparse(call.func) == "self.excuse":
                    yield from ((file, getattr(owner, "name", ""), name) for name in _names(call.args[0]))


def test_every_excuse_has_a_row_or_is_declared_run_wide():
    classes = {invariant.id: type(invariant) for invariant in list_invariants()}
    in_code, covered = set(_excuses_in_code()), set()
    for excuse in (*(excuse for excuse, _ in SCOPED), *RUN_WIDE):
        invariant_id, name = excuse.split("/")
        bases = {(Path(inspect.getfile(base)), base.__name__, name) for base in classes[invariant_id].__mro__[:-1]}
        assert bases & in_code, f"{excuse} is no longer used"
        covered |= bases
    assert sorted((owner, name) for _, owner, name in in_code - covered) == []


def test_the_guide_names_the_run_wide_excuses():
    guide = (REPOSITORY / "docs" / "how-to" / "check-invariants.md").read_text(encoding="utf-8")
    assert [excuse for excuse in RUN_WIDE if f"`{excuse.partition('/')[2]}`" not in guide] == []
