"""Clients spread over the remaining servers when they fail over, so that one lost server overloads no other."""

from collections import Counter
from random import Random
from typing import NamedTuple

import pytest

from feitian_sim.kernel import SECOND, noop
from feitian_sim.nuwa.facts import Operation
from feitian_sim.scenario import build, load_text
from tests.support.nuwa.nuwa_harness import Harness

FIVE_SERVERS = """\
name: spread
cluster: {racks: 5, machines_per_rack: 1, machine: {cores: 1, disk: ssd-1tb}, clients: {machines: 5}}
"""
#: After the experiment of Hunt et al., ATC 2010, section 5.1: (role, time of the kill, time until the restart).
KILLS = (
    ("follower", 2, 1),
    ("follower", 4, 1),
    ("leader", 6, 1),
    ("follower", 8, 3),
    ("follower", 9, 2),
    ("leader", 12, 2),
)


class Tail(NamedTuple):
    """The successful operations of the last five seconds of a run."""

    rate: float
    longest_s: float


def measure_tail(duration_s: float, cpu_ms: int, load: str, faults: list[str], seed: int = 1) -> Tail:
    settings = [
        f"seed={seed}",
        f"duration={duration_s}s",
        f"nuwa={{servers: 5, read_cpu: {cpu_ms}ms, write_cpu: {cpu_ms}ms}}",
        f"load=[{{kind: nuwa, name: clients, {load}}}]",
        f"faults=[{', '.join(faults)}]",
    ]
    platform = build(load_text(FIVE_SERVERS, overrides=settings))
    latencies_ns: list[int] = []

    def record(now_ns: int, operation: Operation) -> None:
        if now_ns >= (duration_s - 5) * SECOND and not operation.error:
            latencies_ns.append(now_ns - operation.start_ns)

    platform.sim.facts.subscribe(Operation.kind, record)
    platform.run()
    return Tail(rate=len(latencies_ns) / 5, longest_s=max(latencies_ns, default=0) / SECOND)


def kill(role: str, at_s: float, down_s: float) -> str:
    return f"{{kind: process-kill, at: {at_s}s, restart_after: {down_s}s, target: {{{role}: nuwa.server}}}}"


@pytest.mark.slow
@pytest.mark.parametrize("seed", [0, 1, *(pytest.param(seed, marks=pytest.mark.release) for seed in range(2, 20))])
def test_the_offered_rate_is_back_within_30_s_of_any_restart(seed: int) -> None:
    random = Random(seed)
    role = ("follower", "leader")[seed % 2]
    down_s = round(0.05 * 600 ** random.random(), 2)
    cpu_ms = random.choice((20, 25, 30))
    rate = 0.6 * 5 * 1000 / cpu_ms
    ratios = random.choice(("{get: 1}", "{get: 0.9, put: 0.1}", "{get: 0.7, put: 0.3}"))
    load = f"ratios: {ratios}, sessions: {random.randint(100, 200)}, arrival: {{kind: poisson, rate: {rate}/s}}"
    crash = f"{{kind: machine-crash, at: 2s, duration: {down_s}s, target: {{{role}: nuwa.server}}}}"
    fault = random.choice((kill(role, 2, down_s), crash))
    tail = measure_tail(round(2 + down_s + 30, 2), cpu_ms, load, [fault], seed)
    # Three standard deviations of at least 500 Poisson arrivals.
    assert tail.rate == pytest.approx(rate, rel=0.135)
    # No backlog is left.
    assert tail.longest_s < 1


@pytest.mark.slow
def test_one_lost_server_does_not_overload_a_successor() -> None:
    # Four servers of 100 requests a second are 75 % busy. One that took all clients of the fifth would get 120.
    load = "ratios: {get: 1}, sessions: 200, arrival: {kind: poisson, rate: 300/s}"
    tail = measure_tail(8, 10, load, [kill("follower", 0.5, 1)])
    assert tail.rate == pytest.approx(300, rel=0.08)
    assert tail.longest_s < 0.2


@pytest.mark.slow
@pytest.mark.parametrize("ratios", ["{get: 0.7, put: 0.3}", "{get: 1}"])
def test_successive_kills_do_not_gather_the_clients(ratios: str) -> None:
    # Each server answers 50 requests a second, and four outlive the last kill.
    tail = measure_tail(20, 20, f"ratios: {ratios}, clients: 50", [kill(*each) for each in KILLS])
    assert tail.rate == pytest.approx(4 * 50, rel=0.1)


def test_the_clients_of_one_server_have_different_successors() -> None:
    harness = Harness()
    clients = [harness.client(first=1) for _ in range(40)]
    for client in clients:
        client._on_notice_missing()
    counts = Counter(client.server for client in clients)
    assert sorted(counts) == [0, 2, 3, 4]
    assert max(counts.values()) < 20


@pytest.mark.parametrize("writes", [True, False])
def test_a_client_leaves_a_follower_without_a_leader_before_its_next_ping(writes: bool) -> None:
    harness = Harness(session="60s")
    client = harness.client(first=1)
    harness.do(client.create, "/a", b"")
    for server in harness.cell.servers:
        if server.number != 1:
            server._owner.kill()
    harness.run(1)
    suspensions: list[int] = []
    client.on_suspended.append(lambda: suspensions.append(client.server))
    if writes:
        client.put("/a", b"", noop)
    else:
        client.read("get", "/a", noop)
    harness.run(0.05)
    assert suspensions == [1]
