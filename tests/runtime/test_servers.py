"""Servers through restarts, elections and lost answers, as runtime/ has them for all subsystems."""

from dataclasses import dataclass
from functools import partial

from feitian_sim.hardware import ClusterConfig, DataCenter
from feitian_sim.kernel import SECOND, Simulation
from feitian_sim.kuafu import CallError, IncomingCall, Kuafu, Need
from feitian_sim.runtime.elected_server import ElectedServer
from feitian_sim.runtime.retry import send_until_answered
from feitian_sim.runtime.server_process import ServerProcess
from tests.support.fake_election import FakeElection
from tests.support.fake_guard import Name, PlainGuard

NEED = Need("call", "test://ping")
PORT = 7001


@dataclass(frozen=True, slots=True)
class Ping:
    """A client to a server: who serves?"""


@dataclass(frozen=True, slots=True)
class Pong:
    """The answer: the number of the term."""

    term: int


class Service(ElectedServer[int]):
    """Its term is a number."""

    def __init__(self, process: ServerProcess, election: FakeElection) -> None:
        super().__init__(process, election, "not the leader")  # type: ignore[arg-type]
        self.terms = 0
        self.ends: list[int] = []
        self.serve(Ping, lambda term, call: call.reply(Pong(term)), NEED)

    def on_elected(self) -> None:
        self.terms += 1
        self.term = self.terms
        self.announce()

    def on_term_ended(self, term: int) -> None:
        self.ends.append(term)


class Harness:
    """Two machines for servers, and a client."""

    def __init__(self) -> None:
        self.sim = Simulation(seed=1)
        self.datacenter = DataCenter(self.sim, ClusterConfig(racks=2, machines_per_rack=2))
        self.guard = PlainGuard()
        self.kuafu = Kuafu(self.sim, self.datacenter, self.guard)
        self.owner = self.sim.owner("client")
        self.client = self.kuafu.open_endpoint(self.owner, self.datacenter.machine("r0/m0"), 9001, Name("client"))
        self.answers: list[tuple[int, object]] = []

    def process(self, machine: str) -> ServerProcess:
        return ServerProcess(self.kuafu, self.guard, self.datacenter.machine(machine), "test.server", PORT)

    def query(self, process: ServerProcess) -> object:
        """Call once; the answer, or the kind of the error."""
        ended: list[object] = []
        self.client.call(process.address, Ping(), SECOND, ended.append, lambda error: ended.append(error.text))
        self.sim.run_until(self.sim.now + 2 * SECOND)
        (end,) = ended
        return end


def test_a_server_serves_again_after_a_restart() -> None:
    """What is served and what happens at a start is said once, for all incarnations."""
    harness = Harness()
    process, starts = harness.process("r1/m0"), []
    process.serve(Ping, lambda call: call.reply(Pong(len(starts))), NEED)
    process.on_start.append(lambda: starts.append(process.owner.name))
    process.daemon.start()
    assert harness.query(process) == Pong(1)
    process.daemon.kill()
    assert not process.alive
    process.daemon.start()
    assert harness.query(process) == Pong(2)
    assert starts == ["test.server@r1/m0#1", "test.server@r1/m0#2"]


def test_only_the_elected_server_serves() -> None:
    """The others reject; a server that is deposed or dies ends its term once."""
    harness = Harness()
    election = FakeElection(harness.sim)
    first, second = (Service(harness.process(machine), election) for machine in ("r1/m0", "r1/m1"))
    first.daemon.start()
    second.daemon.start()
    assert harness.query(first.process) == Pong(1)
    assert harness.query(second.process) == "not the leader"
    first.step_down()
    assert first.ends == [1]
    assert harness.query(first.process) == "not the leader"
    assert harness.query(second.process) == Pong(1)
    second.daemon.kill()
    assert (second.term, second.ends) == (None, [1])
    harness.sim.run_until(harness.sim.now + 10 * SECOND)
    assert harness.query(first.process) == Pong(2)


def _sent_at(harness: Harness, *, answered_at_s: int, **options: object) -> list[int]:
    """The seconds at which a call is made that is answered from a time on."""
    times: list[int] = []

    def answer(call: IncomingCall) -> None:
        times.append(harness.sim.now // SECOND)
        call.reply(Pong(0)) if harness.sim.now >= answered_at_s * SECOND else call.fail("not yet")

    process = harness.process("r1/m0")
    process.serve(Ping, answer, NEED)
    process.daemon.start()
    call = partial(harness.client.call, process.address, Ping(), SECOND)
    send_until_answered(harness.owner, call, SECOND, **options)  # type: ignore[arg-type]
    harness.sim.run_until(60 * SECOND)
    return times


def test_a_call_is_made_again_until_it_is_answered() -> None:
    """With the same pause, or with one that doubles up to the longest."""
    assert _sent_at(Harness(), answered_at_s=4) == [0, 1, 2, 3, 4]
    assert _sent_at(Harness(), answered_at_s=20, longest_pause_ns=8 * SECOND) == [0, 1, 3, 7, 15, 23]


def test_a_call_that_is_not_needed_or_not_allowed_is_not_made_again() -> None:
    """``is_needed`` is asked before each attempt; without permission every attempt would fail."""
    harness = Harness()
    assert _sent_at(harness, answered_at_s=20, is_needed=lambda: harness.sim.now < 3 * SECOND) == [0, 1, 2]
    attempts, denied = [], []

    def call(_: object, on_error: object) -> None:
        attempts.append(on_error)
        on_error(CallError("denied", "", "no"))  # type: ignore[operator]

    send_until_answered(harness.owner, call, SECOND, on_denied=denied.append)
    harness.sim.run_until(90 * SECOND)
    assert (len(attempts), len(denied)) == (1, 1)
