"""A server answers as its release says, and one whose release says nothing costs nothing."""

from collections.abc import Callable
from dataclasses import dataclass
from math import sqrt

import pytest

from feitian_sim.hardware import ClusterConfig, Daemon, DataCenter
from feitian_sim.hardware.release import ORIGINAL, Release
from feitian_sim.kernel import MILLISECOND, SECOND, FactTables, Owner, Simulation
from feitian_sim.kernel.versions import parse_version
from feitian_sim.kuafu import CallError, Endpoint, IncomingCall, Kuafu, Need
from feitian_sim.kuafu.facts import RequestAdmitted
from tests.support.fake_guard import Name, PlainGuard

NEED = Need("call", "test://ping")


@dataclass(frozen=True, slots=True)
class Ping:
    """A client to a server."""


class Process:
    """A process of module ``test`` on a machine of its own. It answers each call with the number of the call."""

    def __init__(self, harness: Harness, number: int) -> None:
        self._harness = harness
        machine = harness.datacenter.machines[number]
        self.address = f"tcp://{machine.name}:7001"
        self.served = 0
        self.received: list[str] = []
        self.daemon = Daemon(machine, f"test-{number}", "test.server", self._boot)

    def start(self, release: Release) -> Endpoint:
        """Restart it in this release."""
        self.daemon.release = release
        self.daemon.kill()
        self.daemon.start()
        return self.endpoint

    def _boot(self, owner: Owner) -> None:
        machine = self.daemon.machine
        self.endpoint = self._harness.kuafu.open_endpoint(owner, machine, 7001, Name("server"))
        self.endpoint.serve(Ping, self.answer, NEED)
        self.endpoint.subscribe(str, self.subscribe, NEED)

    def answer(self, call: IncomingCall) -> None:
        self.served += 1
        call.reply(self.served)

    def subscribe(self, sender: str, note: str) -> None:
        self.received.append(note)


class Harness:
    """Some processes of one module."""

    def __init__(self, processes: int = 2, watch: Callable[[Simulation], object] = lambda _: None) -> None:
        self.sim = Simulation(seed=1)
        self.tables = FactTables(self.sim.facts)
        watch(self.sim)
        self.datacenter = DataCenter(self.sim, ClusterConfig(racks=1, machines_per_rack=processes))
        self.kuafu = Kuafu(self.sim, self.datacenter, PlainGuard())
        self.processes = [Process(self, number) for number in range(processes)]
        for process in self.processes:
            process.start(ORIGINAL)
        self.ends: list[object] = []

    def call(self, caller: Process, server: Process, count: int = 1) -> list[object]:
        """Call so often, one after the other; the answers, or kinds and texts of the errors."""
        ends: list[object] = []

        def failed(error: CallError) -> None:
            ends.append((error.kind, error.text))

        for _ in range(count):
            caller.endpoint.call(server.address, Ping(), SECOND, ends.append, failed)
            self.sim.run_until(self.sim.now + 10 * MILLISECOND)
        self.sim.run_until(self.sim.now + SECOND)
        return ends


def test_without_a_fault_the_endpoint_holds_the_very_handlers() -> None:
    """Good releases cost nothing for any message: neither a wrapper nor another class."""
    process = Harness().processes[0]
    for release in (ORIGINAL, Release("test", "2", start_ns=0, memory_bytes=5, crashes_after_ns=SECOND)):
        endpoint = process.start(release)
        assert type(endpoint) is Endpoint
        assert endpoint._handlers == {Ping: process.answer}
        assert endpoint._subscribers == {str: process.subscribe}


def test_answers_are_later_by_the_delay() -> None:
    harness = Harness()
    client, server = harness.processes
    times = []
    for release in (ORIGINAL, Release("test", "2", answer_ns=50 * MILLISECOND)):
        server.start(release)
        harness.call(client, server)
        since_ns = harness.sim.now
        client.endpoint.call(server.address, Ping(), SECOND, lambda _: times.append(harness.sim.now - since_ns), print)  # noqa: B023
        harness.sim.run_until(since_ns + SECOND)
    assert times[1] - times[0] == pytest.approx(50 * MILLISECOND, abs=MILLISECOND // 100)


def test_a_delayed_answer_is_reset_when_the_process_dies() -> None:
    """The caller learns of it at once, as for any call that was not answered."""
    harness = Harness()
    client, server = harness.processes
    server.start(Release("test", "2", answer_ns=500 * MILLISECOND))
    harness.sim.call_later(100 * MILLISECOND, server.daemon.kill)
    assert harness.call(client, server) == [("reset", "")]
    assert server.served == 1


@pytest.mark.slow
def test_a_canary_of_5_percent_that_fails_20_percent_fails_1_percent_of_all_calls() -> None:
    """The example of the SRE Workbook (2018), chapter 16: 20 % of requests fail on the new version, 5 % run it."""
    harness = Harness(processes=21)
    client, *servers = harness.processes
    servers[7].start(Release("test", "2", fails=0.2))
    calls = 400
    ends = [end for server in servers for end in harness.call(client, server, calls)]
    share = ends.count(("remote", "internal error")) / len(ends)
    expected, of_canary = 0.2 * 0.05, sqrt(0.2 * 0.8 / calls)
    assert share == pytest.approx(expected, abs=2 * of_canary * 0.05)
    assert servers[7].served == calls - round(share * len(ends)), "a call that fails does nothing"
    for probe in harness.sim.final_probes:
        probe()
    totals = harness.tables.view_columns("kuafu.release")
    assert [totals[name].tolist() for name in ("version", "calls", "failed")] == [["2"], [400], [round(share * 8000)]]


def test_a_server_reads_only_the_older_versions_that_it_names() -> None:
    harness = Harness()
    client, server = harness.processes
    server.start(Release("test", "1.10", understands=("1.8",)))
    understood = {}
    for module, version in (("test", "1.8"), ("test", "1.9"), ("test", "1.10"), ("test", "2"), ("other", "1")):
        client.start(Release(module, version))
        client.endpoint.notify(server.address, f"{module} {version}")
        (end,) = harness.call(client, server)
        understood[f"{module} {version}"] = end
    assert understood.pop("test 1.9") == ("remote", "messages of version 1.9 are not understood")
    assert list(understood.values()) == [1, 2, 3, 4]
    assert server.received == list(understood)


def test_faulty_endpoints_are_traced_as_others() -> None:
    """What checkers subscribe to is also emitted for a server whose release is faulty."""
    admitted: list[int] = []
    harness = Harness(watch=lambda sim: sim.facts.subscribe(RequestAdmitted, lambda now_ns, _: admitted.append(now_ns)))
    client, server = harness.processes
    server.start(Release("test", "2", answer_ns=1))
    assert harness.call(client, server) == [1]
    assert len(admitted) == 1


def test_versions_are_compared_by_their_numbers() -> None:
    assert sorted(("1.10", "1.9", "2", "1.9.1"), key=parse_version) == ["1.9", "1.9.1", "1.10", "2"]
