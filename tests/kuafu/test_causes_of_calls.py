"""A call without an answer leads to what kept the answer away: a death, a pause, a cut, or the same at another server."""

from collections.abc import Callable
from typing import Any

import pytest

from feitian_sim.hardware import ClusterConfig, DataCenter
from feitian_sim.kernel import SECOND, Fact, fact
from feitian_sim.kernel.tracing.cause_chain import CauseChains
from feitian_sim.kernel.tracing.causes import CausalSimulation, Causes, Step
from feitian_sim.kuafu import CallError, Endpoint, IncomingCall, Kuafu
from tests.support.fake_guard import Name, PlainGuard
from tests.support.kuafu.pings import NEED, Ping, Pong


@fact("test.broken", is_root=True)
class Broken(Fact):
    what: str


class Row:
    """Servers on the machines r0/m0 to r3/m0. Each passes a request on to the next, and the last one answers."""

    def __init__(self) -> None:
        self.causes = Causes()
        self.sim = CausalSimulation(self.causes, seed=1)
        self.datacenter = DataCenter(self.sim, ClusterConfig(racks=4, machines_per_rack=1))
        self.kuafu = Kuafu(self.sim, self.datacenter, PlainGuard())
        self.owners = [self.sim.owner(f"server-{number}") for number in range(4)]
        self.servers = [self._server(number) for number in range(4)]
        #: How each call of the first server ended, and in which step.
        self.ends: list[tuple[Any, int]] = []

    def _server(self, number: int) -> Endpoint:
        server = self.kuafu.open_endpoint(self.owners[number], self.machine(number), 7000, Name(f"server-{number}"))

        def handle(call: IncomingCall) -> None:
            if number == 3:
                call.reply(Pong(1))
            else:
                self.query(number, call.message, 60, call.reply, lambda error: call.fail(str(error)))

        server.serve(Ping, handle, NEED)
        return server

    def machine(self, number: int) -> Any:
        return self.datacenter.machine(f"r{number}/m0")

    def query(self, number: int, message: object, within_s: int, *then: Callable[[Any], object]) -> None:
        self.servers[number].call(f"tcp://r{number + 1}/m0:7000", message, within_s * SECOND, *then)

    def call(self) -> None:
        self.query(0, Ping(1), 5, self._ended, self._ended)

    def _ended(self, end: Any) -> None:
        self.ends.append((end.kind if isinstance(end, CallError) else end, self.sim.cause))

    def breaks(self, at_s: float, what: str, how: Callable[[], object]) -> None:
        """Something breaks, as by a fault."""

        def inject() -> None:
            self.sim.emit(Broken(what))
            how()

        self.sim.call_later(int(at_s * SECOND), inject)

    def chain(self, end: int = 0) -> list[Step]:
        return list(CauseChains(self.causes, ()).trace_back(self.ends[end][1], 10 * SECOND))


@pytest.fixture
def row() -> Row:
    row = Row()
    # Others have reasons to fail too, which are not the reason here.
    row.breaks(1, "elsewhere", row.sim.owner("elsewhere").kill)
    row.sim.call_later(10 * SECOND, row.call)
    return row


def _root(row: Row) -> tuple[str, ...]:
    row.sim.run_until(40 * SECOND)
    for probe in row.sim.final_probes:
        probe()
    return row.chain()[-1].label


def test_an_answer_comes_from_the_last_server(row: Row) -> None:
    assert _root(row) == ("start",)
    assert row.ends[0][0] == Pong(1)
    messages = [step.label[2:4] for step in row.chain() if step.label[0] == "message"]
    between = [tuple(f"tcp://r{number + more}/m0:7000" for more in (0, 1)) for number in (2, 1, 0)]
    assert list(dict.fromkeys(messages)) == between


@pytest.mark.parametrize("number", [1, 2, 3])
@pytest.mark.parametrize("at_s", [5, 10.00002])
def test_a_dead_machine_is_the_reason_however_far_behind(row: Row, number: int, at_s: float) -> None:
    row.breaks(at_s, "machine", lambda: row.machine(number).crash("test"))
    assert _root(row) == ("root", "test.broken", "machine")
    assert row.ends[0][0] == "deadline"


@pytest.mark.parametrize("number", [1, 2, 3])
def test_a_dead_process_is_the_reason(row: Row, number: int) -> None:
    row.breaks(5, "process", row.owners[number].kill)
    assert _root(row) == ("root", "test.broken", "process")


@pytest.mark.parametrize("number", [1, 2, 3])
def test_a_paused_process_is_the_reason(row: Row, number: int) -> None:
    row.breaks(5, "pause", row.owners[number].pause)
    assert _root(row) == ("root", "test.broken", "pause")


@pytest.mark.parametrize("number", [1, 2, 3])
def test_a_process_that_continued_too_late_is_the_reason(row: Row, number: int) -> None:
    row.breaks(5, "pause", row.owners[number].pause)
    row.breaks(20, "end of the pause", row.owners[number].resume)
    assert _root(row) in (("root", "test.broken", "pause"), ("root", "test.broken", "end of the pause"))
    assert row.ends[0][0] == "deadline"


def _cut(row: Row, number: int) -> Callable[[], object]:
    return lambda: row.datacenter.network.partition([[row.machine(number)]])


def _unplug(row: Row, number: int) -> Callable[[], object]:
    return lambda: row.datacenter.network.set_link(f"r{number}/m0/nic", up=False)


def _switch_off(row: Row, number: int) -> Callable[[], object]:
    return lambda: row.datacenter.network.set_switch(f"r{number}/switch", False)


@pytest.mark.parametrize("number", [1, 2, 3])
@pytest.mark.parametrize("how", [_cut, _unplug, _switch_off])
def test_a_cut_network_is_the_reason(row: Row, number: int, how: Callable[[Row, int], Callable[[], object]]) -> None:
    row.breaks(5, "network", how(row, number))
    assert _root(row) == ("root", "test.broken", "network")


def test_a_machine_that_is_back_is_still_the_reason_for_the_request_that_it_had(row: Row) -> None:
    def crash() -> None:
        row.machine(1).crash("test")
        row.owners[1].kill()

    row.breaks(10.00025, "machine", crash)
    row.sim.call_later(11 * SECOND, row.machine(1).restart)
    assert _root(row) == ("root", "test.broken", "machine")
