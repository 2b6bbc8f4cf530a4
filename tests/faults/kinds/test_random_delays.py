"""Late syncs, replies and timers."""

from dataclasses import dataclass

import pytest
from pydantic import TypeAdapter

from feitian_sim.faults.config import FaultConfig
from feitian_sim.faults.wiring import install
from feitian_sim.hardware import ClusterConfig, DataCenter
from feitian_sim.kernel import MILLISECOND, SECOND, Simulation
from feitian_sim.scenario import load_text
from feitian_sim.scenario.platform.wiring import build

_FAULT = {"kind": "random-delay", "at": "1s", "duration": "10s", "share": 0.5, "up_to": "20ms"}


@dataclass
class _Waits:
    """Measures one wait every 50 ms for 12 s, on one of two machines; the first has the fault."""

    point: str
    machine: str = "r0/m0"

    def by_start(self, delayed: str) -> dict[int, int]:
        sim = Simulation(seed=1)
        datacenter = DataCenter(sim, ClusterConfig(racks=1, machines_per_rack=2))
        fault = TypeAdapter(FaultConfig).validate_python({**_FAULT, "point": delayed, "target": {"machine": "r0/m0"}})
        install(sim, datacenter, [], [fault])
        machine, owner, waits = datacenter.machine(self.machine), sim.owner("waiter"), {}

        def ended(since_ns: int) -> None:
            waits[since_ns] = sim.now - since_ns

        for since_ns in range(MILLISECOND, 12 * SECOND, 50 * MILLISECOND):
            sim.run_until(since_ns)
            if self.point == "sync":
                machine.disks[0].sync(owner, ended, since_ns)
            else:
                machine.clock.start_timer(owner, since_ns + MILLISECOND, ended, since_ns)
        return waits


@pytest.mark.parametrize("point", ["sync", "timer"])
def test_half_are_late_by_10_ms_on_average_and_only_during_the_fault(point: str):
    usual, waits = _Waits(point).by_start("reply"), _Waits(point).by_start(point)
    late = {since_ns: wait_ns - usual[since_ns] for since_ns, wait_ns in waits.items() if wait_ns != usual[since_ns]}
    assert SECOND < min(late) < max(late) < 11 * SECOND
    # Of 200, within three standard deviations.
    assert len(late) == pytest.approx(100, abs=22)
    assert sum(late.values()) / len(late) == pytest.approx(10 * MILLISECOND, rel=0.2)
    assert _Waits(point, "r0/m1").by_start(point) == usual


def test_late_replies_lower_the_rate_of_a_closed_loop():
    """A call takes 1 ms and on average 5 ms more, so 2 s have about 330 of them."""
    platform = build(
        load_text(
            """
name: late
duration: 2s
cluster: {racks: 1, machines_per_rack: 2}
load:
  - {kind: rpc, servers: {machines: [r0/m0]}, callers: {machines: [r0/m1], per_machine: 1}, outstanding: 1,
     service: {kind: constant, value: 1ms}}
faults: [{kind: random-delay, at: 0s, duration: 2s, point: reply, share: 50%, up_to: 20ms, target: {machine: r0/m0}}]
"""
        )
    )
    delays = []
    platform.sim.run_until(1)
    delay = platform.sim.delays["reply", "r0/m0"]
    platform.sim.delays["reply", "r0/m0"] = lambda due_ns: delays.append(delay(due_ns)) or delays[-1]
    platform.sim.run_until(2 * SECOND)
    assert len(delays) == pytest.approx(330, rel=0.2)
