"""Every master keeps the contract for retried requests (``runtime/retry_contract.py``).

Each master has a script, in which later steps undo earlier ones, or make valid what was rejected. The first attempt of
each step loses its reply, and is sent along with two duplicates. After each step, and after a failover, the attempts of
all steps so far arrive again, the latest first. Each must get its first answer, and none may change the state.

RDS has a test of its own, because its client retries whole transactions and never repeats a statement's message.
"""

from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, replace
from typing import Any

import pytest

from feitian_sim.authority import messages as authority
from feitian_sim.dayu import messages as dayu
from feitian_sim.fuxi import messages as fuxi
from feitian_sim.fuxi.job.description import JobDescription
from feitian_sim.kernel import GIB, SECOND, noop
from feitian_sim.kuafu import CallError
from feitian_sim.kuafu.call import Once, Request
from feitian_sim.nuwa import messages as nuwa
from feitian_sim.nuwa.commands import Change, Create, Delete, Multi, Put
from feitian_sim.nuwa.permissions import SERVER_NEEDS
from feitian_sim.nuwa.server import NUWA_ROLE
from feitian_sim.nuwa.wiring import NuwaCell
from feitian_sim.pangu.messages import blocks
from feitian_sim.pangu.messages import master as pangu
from feitian_sim.runtime.elected_server import ElectedServer
from feitian_sim.scenario import build, load_text
from feitian_sim.services.ace import messages as ace
from feitian_sim.services.ecs import messages as ecs
from feitian_sim.services.ecs import records as ecs_records
from feitian_sim.services.odps import messages as odps
from feitian_sim.services.odps import records as odps_records
from feitian_sim.services.rds import messages as rds
from feitian_sim.shennong import messages as shennong
from tests.support.services.rds_harness import RdsHarness

pytestmark = pytest.mark.slow

CLUSTER = """
name: retries
duration: 1h
cluster:
  racks: 5
  machines_per_rack: 2
  machine: {cores: 16, memory: 64GiB, disks: 1, disk: ssd-1tb}
  clients: {machines: 1}
"""
BASE = "pangu: {reclaim_after: 1h}\nfuxi: {}\n"
ECS = "ecs: {images: {linux: {size: 1MiB, boot_read: 1MiB, boot_cpu: 100ms}}}\n"
ODPS = "odps: {compile: 1ms}\n"
DAYU = "dayu: {releases: [{module: dayu, version: '1.1', size: 1MB, start: 1s}], strategy: {canary_duration: 50m}}\n"
ACE = """ace:
  applications:
    - {name: app, flavour: t-small, instances: 1, pages: {home: {steps: [{kind: compute, time: 1ms}]}},
       versions: [{version: '1.0'}, {version: '1.1'}]}
"""
JOB = JobDescription.model_validate({"name": "job", "tasks": {"task": {"instances": 1, "time": "1h"}}})
TABLE = odps_records.Table("default.t", "default", "t", (("n", "BIGINT"),))
TIMEOUT_NS = 3000 * SECOND


@dataclass(frozen=True)
class Step:
    request: Any
    is_rejected: bool = False
    by_operator: bool = False
    #: Whether its answer is a lease, which a later step may end.
    grants_lease: bool = False
    #: Whether a later step makes the master forget the outcome.
    is_forgotten: bool = False


@dataclass(frozen=True)
class Script:
    sections: str
    #: What requests can change, from the leading server.
    read_state: Callable[[Any], object]
    steps: Sequence[Step]
    #: The time for which the effects of a step continue after its answer.
    settle_s: float = 0.1
    #: The module that sends the requests; empty for a user.
    module: str = ""


def make_statement(text: str, *, is_rejected: bool = False) -> Step:
    return Step(odps.RunStatement("", "ann", "default", text, wants_rows=False), is_rejected)


def make_write(sequence: int, change: Change, *, is_rejected: bool = False) -> Step:
    request = nuwa.Write(session=0, sequence=sequence, answered=0, change=change)
    return Step(request, is_rejected)


def make_subscription(epoch: int) -> shennong.Subscribe:
    return shennong.Subscribe(shennong.Subscription("test", f"tcp://r0/m0:{60_000 + epoch}", SECOND, (), epoch=epoch))


def read_nuwa(server: Any) -> object:
    nodes = {path: node.copy() for path, node in server.state.tree.nodes.items() if path.startswith("/test")}
    return nodes, [session.number for session in server.state.sessions.values() if session.owner == "test"]


def read_pangu(server: Any) -> object:
    state = server.term.core.context.state
    tree = state.namespace
    files = [
        (folder, sorted((path, tree.get_writer(path)) for path, _ in held)) for folder, held in tree.list_directories()
    ]
    return sorted(files), state.roster.get_mode(9) == "in-service"


def read_fuxi(server: Any) -> object:
    context = server.term.core.context
    return list(context.apps), [machine.drained for machine in context.machines]


def read_dayu(server: Any) -> object:
    database = server.database
    return database.rollouts, database.rollout and database.rollout.is_paused, database.is_leaving("r4/m1")


SCRIPTS = {
    NUWA_ROLE: Script(
        "nuwa: {}",
        read_nuwa,
        [
            Step(nuwa.Open("test", "nonce", TIMEOUT_NS)),
            make_write(1, Delete("/test"), is_rejected=True),
            make_write(2, Put("/test", b"early"), is_rejected=True),
            make_write(3, Multi((Create("/test-a"), Delete("/test"))), is_rejected=True),
            make_write(4, Create("/test")),
            make_write(5, Create("/test"), is_rejected=True),
            make_write(6, Put("/test", b"value")),
            make_write(7, Create("/test-", ephemeral=True, sequential=True)),
            make_write(8, Delete("/test")),
            make_write(9, Multi((Create("/test"), Put("/test", b"again")))),
        ],
        module=NUWA_ROLE,
    ),
    "shennong.master": Script(
        "nuwa: {}\nshennong: {}",
        lambda server: dict(server.term.subscriptions),
        [Step(make_subscription(epoch=1), is_forgotten=True), Step(make_subscription(epoch=2))],
        module="shennong.monitor",
    ),
    "pangu.master": Script(
        BASE,
        read_pangu,
        [
            Step(pangu.DeleteFile("/f"), is_rejected=True),
            Step(pangu.RenameFile("/f", "/g"), is_rejected=True),
            Step(pangu.TruncateFile("/f", 0, "ann"), is_rejected=True),
            Step(pangu.SnapshotFile("/f", "/s"), is_rejected=True),
            Step(pangu.UndeleteFile("/f"), is_rejected=True),
            Step(pangu.OpenFile("/f", "ann"), is_rejected=True),
            Step(pangu.CreateFile("/f")),
            Step(pangu.CreateFile("/f"), is_rejected=True),
            Step(pangu.CreateFileWithChunk("/f", "", 0), is_rejected=True),
            Step(pangu.CreateLog("/f", "writer~1"), is_rejected=True),
            Step(blocks.CreateBlocks("/f", 4096, 4096, "holder~1"), is_rejected=True),
            Step(pangu.CloseFile("/f", "ann")),
            Step(pangu.OpenFile("/f", "ann")),
            Step(pangu.TruncateFile("/f", 0, "ann")),
            Step(pangu.CloseFile("/f", "ann")),
            Step(pangu.SnapshotFile("/f", "/s")),
            Step(pangu.DeleteFile("/f")),
            Step(pangu.UndeleteFile("/f")),
            Step(pangu.RenameFile("/f", "/g")),
            Step(pangu.MakeDirectory("/d/")),
            Step(pangu.DeleteFile("/d/")),
            Step(pangu.RecoverLog("/log", "writer~2"), is_rejected=True),
            Step(pangu.CreateLog("/log", "writer~3")),
            Step(pangu.RecoverLog("/log", "writer~4")),
            Step(pangu.SealLog("/log", "writer~4")),
            Step(blocks.OpenBlocks("/b", "holder~2"), is_rejected=True),
            Step(blocks.CreateBlocks("/b", 4096, 4096, "holder~3"), grants_lease=True),
            Step(blocks.OpenBlocks("/b", "holder~4", takes_over=True), grants_lease=True),
            Step(pangu.ChangeMembership((9,), "add", ""), is_rejected=True, by_operator=True),
            Step(pangu.ChangeMembership((9,), "add", "", again=True), by_operator=True),
            Step(pangu.ChangeMembership((9,), "drain", ""), by_operator=True),
        ],
    ),
    "fuxi.master": Script(
        BASE,
        read_fuxi,
        [
            Step(fuxi.Stop("job")),
            Step(fuxi.Submit("other", "job", "bob", JOB), is_rejected=True),
            Step(fuxi.Submit("job", "job", "ann", JOB)),
            Step(fuxi.Stop("job")),
            Step(fuxi.Stop("survivor")),
            Step(fuxi.Submit("survivor", "job", "ann", JOB)),
            Step(fuxi.ChangeMachines(("r4/m1",), "drain"), by_operator=True),
            Step(fuxi.ChangeMachines(("r4/m1",), "return"), by_operator=True),
        ],
    ),
    "dayu.master": Script(
        BASE + DAYU,
        read_dayu,
        [
            Step(dayu.RolloutControl("1", "stop"), is_rejected=True, by_operator=True),
            Step(dayu.RequestRollout("2", (("dayu", "1.1"),)), by_operator=True),
            Step(dayu.RequestRollout("3", (("dayu", "1.1"),)), is_rejected=True, by_operator=True),
            Step(dayu.RolloutControl("4", "pause"), by_operator=True),
            Step(dayu.RolloutControl("5", "resume"), by_operator=True),
            Step(dayu.RolloutControl("6", "stop"), by_operator=True),
            Step(dayu.RequestMove("7", "drain", ("r4/m1",)), by_operator=True),
            Step(dayu.RequestMove("8", "add", ("r4/m1",)), by_operator=True),
        ],
        settle_s=10,
    ),
    "zhongkui.authority": Script(
        "nuwa: {}",
        lambda server: server.term.version,
        [
            Step(authority.Revoke(), is_rejected=True, by_operator=True),
            Step(authority.Revoke(subject="user:bob"), by_operator=True),
            Step(authority.Rotate(), by_operator=True),
        ],
    ),
    "ecs.master": Script(
        BASE + ECS,
        lambda server: [dict(server.term.controller.log.get_all(kind)) for kind in ecs_records.KINDS],
        [
            Step(ecs.ChangeInstance("ann", "i-vm", "delete"), is_rejected=True),
            Step(ecs.MigrateInstance("ann", "i-vm"), is_rejected=True),
            Step(ecs.ResizeInstance("ann", "i-vm", "g-large"), is_rejected=True),
            Step(ecs.ChangeDisk("ann", "d-data", "delete"), is_rejected=True),
            Step(ecs.RunInstance("", "ann", "t-small", existing=("d-data",)), is_rejected=True),
            Step(ecs.CreateSnapshot("", "ann", "d-data"), is_rejected=True),
            Step(ecs.CreateDisk("", "ann", GIB, "s-copy"), is_rejected=True),
            Step(ecs.DeleteSnapshot("ann", "s-copy"), is_rejected=True),
            Step(ecs.RunInstance("vm", "ann", "t-small")),
            Step(ecs.ChangeInstance("ann", "i-vm", "start")),
            Step(ecs.ChangeInstance("ann", "i-vm", "reboot")),
            Step(ecs.MigrateInstance("ann", "i-vm")),
            Step(ecs.CreateDisk("data", "ann", GIB)),
            Step(ecs.ChangeDisk("ann", "d-data", "attach", "i-vm")),
            Step(ecs.CreateSnapshot("copy", "ann", "d-data")),
            Step(ecs.DeleteSnapshot("ann", "s-copy")),
            Step(ecs.ChangeDisk("ann", "d-data", "detach")),
            Step(ecs.ChangeDisk("ann", "d-data", "delete")),
            Step(ecs.ChangeInstance("ann", "i-vm", "stop")),
            Step(ecs.ResizeInstance("ann", "i-vm", "g-large")),
            Step(ecs.ChangeInstance("ann", "i-vm", "delete")),
        ],
        settle_s=3,
    ),
    "odps.master": Script(
        BASE + ODPS,
        lambda server: [dict(server.term.warehouse.log.get_all(kind)) for kind in odps_records.KINDS],
        [
            make_statement("DROP TABLE t", is_rejected=True),
            make_statement("DROP TABLE IF EXISTS t"),
            make_statement("INSERT INTO TABLE t SELECT 1", is_rejected=True),
            make_statement("CREATE TABLE t (n BIGINT) PARTITIONED BY (p STRING)"),
            make_statement("CREATE TABLE t (n BIGINT)", is_rejected=True),
            make_statement("CREATE TABLE IF NOT EXISTS t (n BIGINT)"),
            make_statement("ALTER TABLE t DROP PARTITION (p='1')", is_rejected=True),
            make_statement("ALTER TABLE t ADD PARTITION (p='1')"),
            make_statement("INSERT INTO TABLE t PARTITION (p='1') SELECT 1"),
            make_statement("ALTER TABLE t DROP PARTITION (p='1')"),
            make_statement("DROP TABLE t"),
            Step(odps.UploadTable("default", TABLE, ())),
            make_statement("DROP TABLE t"),
        ],
        settle_s=30,
    ),
    "ace.control": Script(
        BASE + ECS + ACE,
        lambda server: server.term.reconcilers["app"].record.version,
        [
            Step(ace.ReleaseVersion("app", "1.0")),
            Step(ace.ReleaseVersion("app", "9.9"), is_rejected=True),
            Step(ace.ReleaseVersion("app", "1.1")),
        ],
    ),
}

READS = "changes nothing durable"
REPORTS = "a worker's report, which its session, attempt or sequence number orders"
#: The requests that need no token, by role and reason.
WITHOUT_SCRIPT = {
    NUWA_ROLE: {
        READS: "Read FreshRead Attach Detach Ping Touch",
        "it carries a client's request to the leader": "Forward",
        "it names a session, whose number is never reused": "Close",
        "it states the wanted members, and is repeated until they are reached": "ReplaceServer",
    },
    "pangu.master": {
        READS: "Locate ListDirectory AwaitRetirement KeepFile",
        REPORTS: "Heartbeat Holdings ReplicasGone BadReplica HeatReport",
        "it states the wanted copies, and is repeated for as long as they are wanted": "SetReplicas",
        "a step of a write, which names its chunk or position": "AddChunk SealChunk LeaseLast AddStripe CommitStripe "
        "ExtendLog ReopenChunk",
    },
    "fuxi.master": {
        READS: "GetAppStatus AwaitDrain",
        REPORTS: "Hello Beat MachineUpdates Register Demand BadMachine Ended",
    },
    "dayu.master": {READS: "ReadRole"},
    "zhongkui.authority": {READS: "Renew GetKeyUpdates"},
    "ecs.master": {
        READS: "Describe",
        REPORTS: "HelloHost BeatHost InstanceBooted InstanceEnded SwitchHost",
        "each attempt carries the latest command, and StaleDrainFilter drops overtaken ones": "VacateHost",
    },
    "odps.master": {READS: "PollQuery", "the record of its query holds the outcome": "CommitQuery"},
    "ace.control": {REPORTS: "Started Report"},
    "shennong.master": {REPORTS: "Hello Beat"},
    "shennong.monitor": {READS: "ListAlarms", REPORTS: "Event"},
    "shennong.analysis": {READS: "QueryMetric", REPORTS: "Event"},
}


def find_masters(platform: Any) -> Iterator[Any]:
    """Yield the servers of all roles that have a leader."""
    for machine in platform.datacenter.machines:
        for daemon in machine.daemons:
            process = getattr(daemon._boot, "__self__", None)
            servers = dict.fromkeys(getattr(start, "__self__", None) for start in getattr(process, "on_start", ()))
            yield from (server for server in servers if isinstance(server, ElectedServer) or hasattr(server, "propose"))


def is_rejection(answer: Any) -> bool:
    if isinstance(answer, nuwa.Reply):
        return not answer.answer.ok
    if isinstance(answer, CallError | pangu.Failed | ecs.Rejected | odps.Rejected | ace.Answer):
        return True
    return bool(getattr(answer, "rejection", None) or getattr(answer, "rejected", None))


class Cell:
    """A platform, and clients that send single attempts to the leader of one role."""

    def __init__(self, role: str) -> None:
        self.script = SCRIPTS[role]
        platform = build(load_text(CLUSTER + self.script.sections))
        self.platform = platform
        self.sim = platform.sim
        self._servers = [server for server in find_masters(platform) if server.daemon.role == role]
        machine = platform.datacenter.client_machines[0]
        owner = self.sim.owner("clients")
        module = self.script.module
        sender = (
            platform.identities.issue_for_module(module, machine.name)
            if module
            else platform.identities.issue_for_user("ann")
        )
        self._user = platform.kuafu.open_endpoint(owner, machine, 60_000, sender)
        self._operator = platform.kuafu.open_endpoint(owner, machine, 60_001, platform.identities.issue_for_operator())
        # The process that got the first attempt of each step.
        self._incarnations: dict[int, int] = {}
        self.run(20)

    @property
    def leader(self) -> Any:
        (leader,) = [
            server for server in self._servers if getattr(server, "term", None) or getattr(server, "controller", None)
        ]
        return leader

    def run(self, seconds: float) -> None:
        self.sim.run_until(self.sim.now + round(seconds * SECOND))

    def fail_over(self) -> None:
        self.leader.daemon.kill()
        self.run(40)

    def send(self, number: int, done: Callable[[Any], object]) -> None:
        step = self.script.steps[number]
        request = step.request
        if getattr(request, "token", None) == "":
            request = replace(request, token=f"step-{number}")
        client = self._operator if step.by_operator else self._user
        server = self.leader.process.endpoint
        is_retry = number in self._incarnations
        incarnation = self._incarnations.setdefault(number, server.incarnation)
        once = Once(client.identity, number, 0, is_retry, incarnation)
        client.call(server.address, request, TIMEOUT_NS, done, done, once)

    def query(self, number: int, copies: int = 1) -> list[Any]:
        answers: list[Any] = []
        for _ in range(copies):
            self.send(number, answers.append)
        while len(answers) < copies:
            self.run(0.02)
        return answers

    def check_late_attempts(self, answers: Sequence[Any], *, may_be_unknown: bool = False) -> None:
        before = self.script.read_state(self.leader)
        for number in reversed(range(len(answers))):
            step = self.script.steps[number]
            (answer,) = self.query(number)
            assert self.script.read_state(self.leader) == before, f"a late attempt has an effect: {step}"
            if not step.grants_lease and not ((may_be_unknown or step.is_forgotten) and is_unknown(answer)):
                assert drop_sender(answer) == drop_sender(answers[number]), step


class SessionCell(Cell):
    """The same for Nuwa, whose writes belong to a session. Attempts go to its servers in turn."""

    _attempts = 0

    @property
    def leader(self) -> Any:
        (leader,) = [server for server in self.platform.cell(NuwaCell).servers if server.leads]
        return leader

    def fail_over(self) -> None:
        self.leader.machine.crash("test")
        self.run(10)

    def send(self, number: int, done: Callable[[Any], object]) -> None:
        request = self.script.steps[number].request
        if isinstance(request, nuwa.Write):
            (session,) = [session for session in self.leader.state.sessions.values() if session.owner == "test"]
            request = replace(request, session=session.number)
        servers = [server for server in self.platform.cell(NuwaCell).servers if server.alive]
        self._attempts += 1
        self._user.call(servers[self._attempts % len(servers)].address, request, TIMEOUT_NS, done, done)


def is_unknown(answer: object) -> bool:
    return isinstance(answer, CallError) and answer.kind == "uncertain"


def drop_sender(answer: Any) -> object:
    """Return an answer without the address, the epoch and the state version of its master."""
    if isinstance(answer, nuwa.Reply):
        return replace(answer.answer, zxid=0)
    if isinstance(answer, shennong.Kept):
        return replace(answer, version=0)
    if isinstance(answer, CallError):
        return replace(answer, address="")
    return replace(answer, epoch=0) if isinstance(answer, fuxi.Ack) else answer


@pytest.mark.parametrize("role", SCRIPTS)
def test_all_attempts_of_a_request_have_one_outcome(role: str) -> None:
    cell = SessionCell(role) if role == NUWA_ROLE else Cell(role)
    answers = []
    for number, step in enumerate(cell.script.steps):
        cell.send(number, noop)
        answer, duplicate = cell.query(number, copies=2)
        assert is_rejection(answer) == step.is_rejected, (step, answer)
        assert drop_sender(duplicate) == drop_sender(answer) or step.grants_lease, step
        answers.append(answer)
        cell.run(cell.script.settle_s)
        cell.check_late_attempts(answers)
    cell.fail_over()
    # Only the authority keeps its answers in memory.
    cell.check_late_attempts(answers, may_be_unknown=role == "zhongkui.authority")


@pytest.mark.parametrize("delay_s", [0.0005, 0.05])
@pytest.mark.parametrize(
    "change",
    [
        ecs.ChangeInstance("ann", "i-vm", "reboot"),
        ecs.ChangeInstance("ann", "i-vm", "delete"),
        ecs.MigrateInstance("ann", "i-vm"),
    ],
)
def test_a_request_that_a_failover_interrupts_is_neither_repeated_nor_rejected(change: object, delay_s: float) -> None:
    cell = Cell("ecs.master")
    cell.script = replace(cell.script, steps=[Step(ecs.RunInstance("vm", "ann", "t-small")), Step(change)])
    cell.query(0)
    cell.run(3)
    initial = cell.script.read_state(cell.leader)
    cell.send(1, noop)
    cell.run(delay_s)
    cell.fail_over()
    recovered = cell.script.read_state(cell.leader)
    (answer,) = cell.query(1)
    assert is_unknown(answer) or not is_rejection(answer)
    assert recovered in (initial, cell.script.read_state(cell.leader))


def test_a_master_that_is_not_ready_yet_has_not_decided(monkeypatch: pytest.MonkeyPatch) -> None:
    cell = Cell("fuxi.master")
    cell.script = replace(cell.script, steps=[Step(fuxi.ChangeMachines(("r4/m1",), "drain"), by_operator=True)])
    with monkeypatch.context() as patch:
        patch.setattr(cell.leader.term.core, "settled", False)
        assert cell.query(0)[0].text == fuxi.NOT_SERVING
    assert cell.query(0) == [fuxi.MachinesChanged()]


def test_a_stop_that_arrives_during_the_submission_is_not_decided() -> None:
    cell = Cell("fuxi.master")
    cell.script = replace(cell.script, steps=[Step(fuxi.Submit("job", "job", "ann", JOB)), Step(fuxi.Stop("job"))])
    apps = cell.leader.term.core.context.apps
    cell.send(0, noop)
    while not apps:
        cell.run(0.00005)
    assert cell.query(1)[0].text == fuxi.NOT_SERVING
    cell.run(1)
    assert not is_rejection(cell.query(1)[0])
    assert not apps


def test_the_authority_does_not_reject_a_change_that_nuwa_has_not_confirmed(monkeypatch: pytest.MonkeyPatch) -> None:
    cell = Cell("zhongkui.authority")
    version = cell.leader.term.version
    file = cell.leader._file
    write = type(file).write

    def lose_confirmation(self: Any, value: bytes, done: Callable[[Any], object]) -> None:
        write(self, value, lambda answer: done(replace(answer, error="session-expired")))

    with monkeypatch.context() as patch:
        patch.setattr(type(file), "write", lose_confirmation)
        assert is_unknown(cell.query(1)[0])
    cell.run(40)
    assert cell.leader.term.version > version


@pytest.mark.parametrize("has_arrived", [True, False])
@pytest.mark.parametrize("failures", [{0}, {1}, {0, 1}, {1, 2}], ids=["update", "commit", "rollback", "status"])
def test_a_transaction_of_rds_takes_effect_once(failures: set[int], has_arrived: bool) -> None:
    """The calls with these numbers are reset. Afterwards all messages arrive again, in reverse and in order."""
    harness = RdsHarness()
    client = harness.client()
    sent: list[Request] = []

    def reset(request: Request) -> bool:
        if request.payload_class not in (rds.Execute, rds.RollBack, rds.GetCommitStatus):
            return False
        is_reset = len(sent) in failures
        sent.append(request)
        if is_reset:
            harness.sim.call_later(
                SECOND // 10, request.caller.fail_call, request.number, CallError("reset", request.address)
            )
            if has_arrived:
                harness.sim.call_later(0, repeat, request)
        return is_reset

    def repeat(request: Request) -> None:
        harness.kuafu.interceptors.remove(reset)
        request.caller.call(request.address, request.message, SECOND, noop, noop)
        harness.kuafu.interceptors.append(reset)

    harness.do(client.transaction(lambda transaction: transaction.insert("t", (1,), {"n": 0})))
    harness.kuafu.interceptors.append(reset)
    assert harness.do(client.transaction(lambda transaction: transaction.update("t", (1,), add={"n": 1}))) == [{"n": 1}]
    assert len(sent) > max(failures) + 1
    for request in [*reversed(sent), *sent]:
        repeat(request)
        harness.run(0.1)
    assert harness.do(client.transaction(lambda transaction: transaction.select("t", (1,)))) == [{"n": 1}]


def test_every_request_of_every_master_has_a_script_or_a_reason() -> None:
    platform = build(load_text(CLUSTER + BASE + ECS + ODPS + DAYU + ACE + "shennong: {}"))
    masters = list(find_masters(platform))
    for kind in ElectedServer.__subclasses__():
        if kind.__module__.startswith("feitian_sim."):
            assert any(isinstance(server, kind) for server in masters), f"the scenario has no {kind.__name__}"
    served = {server.daemon.role: {entry[0].__name__ for entry in server.process._served} for server in masters}
    served[NUWA_ROLE] = {kind.__name__ for kind in SERVER_NEEDS}
    covered = {role: set(" ".join(reasons.values()).split()) for role, reasons in WITHOUT_SCRIPT.items()}
    for role, script in SCRIPTS.items():
        covered[role] |= {type(step.request).__name__ for step in script.steps}
    assert served == covered
