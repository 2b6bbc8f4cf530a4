"""A machine with a pinned VM becomes a host again, although Fuxi has room for its worker elsewhere."""

import pytest

from feitian_sim.fuxi.service.worker_pool import WorkerPool
from feitian_sim.scenario import build, load
from tests.support.health import list_unhealthy
from tests.support.paths import TESTS

CASE = TESTS / "data" / "services" / "local-database-never-returns.yaml"
SHORT = ("duration=80s", "sample_every=10s", "ecs.images={linux: {size: 16MiB, boot_read: 1MiB, boot_cpu: 50ms}}")
CRASH = "{kind: machine-crash, at: 10s, duration: 45s, target: {machine: r2/m0}}"


def kill(target: str) -> str:
    return f"{{kind: process-kill, at: 42s, restart_after: 1s, target: {{{target}}}}}"


@pytest.mark.slow
@pytest.mark.parametrize(
    "incident",
    [
        f"[{CRASH}]",
        f"[{CRASH}, {kill('role: fuxi.jobmaster, mode: all')}]",
        f"[{CRASH}, {kill('leader: fuxi.master')}, {kill('leader: ecs.master')}]",
        "[{kind: network-partition, at: 10s, duration: 45s, groups: [[r2], [r0, r1, r3]]}]",
        f"[{kill('role: fuxi.worker, machine: r2/m0')}]",
    ],
    ids=["reboot", "new service master", "new masters", "partition", "worker killed"],
)
def test_a_pinned_instance_returns_with_its_machine(incident: str):
    result = build(load(CASE, [*SHORT, f"faults={incident}"])).run()
    assert result.tables.read_column("ecs.instance_running", "host").tolist().count("r2/m0") >= 2
    assert not list_unhealthy(result)


def test_only_unpinned_workers_are_replaced_elsewhere():
    pool = WorkerPool([2], attempt=1)
    pool.pins[0] = {"home": 1}
    pool.want()
    assert pool.accepted == [()]
    pool.on_granted(0, "spare", 2)
    pool.want()
    assert pool.effects.unused == {("spare", 0): 1}
    assert pool.accepted == [("home",)]
    pool.pins[0] = {}
    pool.want()
    assert pool.accepted == [()]
    assert pool.effects.wants == [(0, 1), (0, 1), (0, 0)]


def test_a_worker_that_was_replaced_before_its_pin_arrived_moves_back():
    pool = WorkerPool([1], attempt=1)
    pool.on_granted(0, "spare", 1)
    pool.pins[0] = {"home": 1}
    pool.want()
    pool.on_granted(0, "home", 1)
    pool.want()
    assert [worker.machine for worker in pool.workers.values() if not worker.draining] == ["home"]
