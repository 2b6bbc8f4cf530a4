"""Calls and coordination: what a call with a deadline costs from end to end, and what a read of Nuwa costs."""

from collections.abc import Iterator
from dataclasses import dataclass
from time import process_time
from typing import Any

from feitian_sim.authority import Authorizer, CredentialIssuer, ZhongkuiConfig
from feitian_sim.hardware import ClusterConfig, DataCenter
from feitian_sim.kernel import SECOND, Simulation, reduce_gc
from feitian_sim.kuafu import Kuafu, Need
from feitian_sim.scenario import build, load_text
from tests.tools.benchmarks.line import TIMEOUT, Line, in_timeouts

CALLS = 200_000
READS = """\
name: reads
duration: 2s
cluster: {racks: 5, machines_per_rack: 2, machine: {cores: 4, disks: 2, disk: ssd-1tb}, clients: {machines: 20}}
nuwa: {servers: 5}
load: [{kind: nuwa, ratios: {get: 1}, clients: 60, outstanding: 5}]
"""


@dataclass(frozen=True, slots=True)
class Ask:
    """A small request."""

    number: int


def lines() -> Iterator[Line]:
    """Processor time of one call, checked by the real checker, and of one read."""
    each = in_timeouts(lambda: calls(CALLS) / CALLS, 3)
    yield Line("a call with a deadline, checked", each, "x", TIMEOUT, at_most=30)
    yield Line("a read of Nuwa", in_timeouts(read_s), "x", TIMEOUT, at_most=85)


def calls(count: int) -> float:
    """Seconds for so many calls between 32 machines, a hundred in flight."""
    sim = Simulation(seed=1)
    config = {"racks": 2, "machines_per_rack": 16, "machine": {"disks": 1}}
    center = DataCenter(sim, ClusterConfig.model_validate(config))
    zhongkui = ZhongkuiConfig()
    office = CredentialIssuer(sim, zhongkui)
    kuafu = Kuafu(sim, center, Authorizer(sim, zhongkui, office))
    need = Need("read", "pangu://cell/bench")
    endpoints = []
    for number, machine in enumerate(center.machines):
        endpoint = kuafu.open_endpoint(sim.owner(machine.name), machine, 7000, office.issue_for_user(f"u{number}"))
        endpoint.serve(Ask, _echo, need)
        endpoints.append(endpoint)
    addresses = [endpoint.address for endpoint in endpoints]
    left = [count]

    def request(at: int) -> None:
        if left[0] > 0:
            left[0] -= 1
            target = addresses[(at + 1 + left[0] % 31) % 32]
            endpoints[at].call(target, Ask(1), SECOND, lambda _: request(at), _wrong)

    with reduce_gc():
        for number in range(100):
            request(number % 32)
        sim.run_until(SECOND // 1000)
        before, started = left[0], process_time()
        sim.run_until(1000 * SECOND)
        took = process_time() - started
    assert left[0] == 0
    return took * count / before


def read_s() -> float:
    """Processor seconds of a read in the steady state."""
    platform = build(load_text(READS))
    done: list[Any] = []
    platform.sim.facts.subscribe("nuwa.operation", lambda _, operation: done.append(operation.zxid))
    with reduce_gc():
        platform.sim.run_until(SECOND // 2)
        done.clear()
        started = process_time()
        platform.sim.run_until(SECOND)
        took = process_time() - started
    return took / len(done)


def _echo(call: Any) -> None:
    call.reply(call.message)


def _wrong(error: Any) -> None:
    raise AssertionError(f"a call failed: {error}")
