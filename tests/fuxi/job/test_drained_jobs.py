"""A machine is drained while a job runs on it: instances end in time or run again elsewhere, and none has failed."""

import pytest

from feitian_sim.fuxi.job.plan import JobPlan, TaskPlan
from feitian_sim.kernel import GIB, SECOND
from tests.support.fuxi.drains import Drainer
from tests.support.fuxi.job_harness import JobHarness

ONE = (1000, 2 * GIB, 0)


@pytest.mark.slow
@pytest.mark.parametrize("of_master", [False, True])
@pytest.mark.parametrize("kill_after_s", [None, 0.01, 5, 19.9])
def test_a_drain_fails_no_instance(of_master: bool, kill_after_s: float | None) -> None:
    """Short instances end there, long ones run again elsewhere, also if the FuxiMaster dies in the middle."""
    # A job with one failed instance would fail.
    harness = JobHarness(fuxi={"drain": "20s"}, jobs={"attempts": 1, "backup": {"enabled": False}})
    times = tuple(10 * SECOND if number % 2 else 100 * SECOND for number in range(60))
    harness.submit(JobPlan("job", (TaskPlan("map", 60, ONE, time_ns=times),)))
    drainer = Drainer(harness)
    harness.run_until(lambda: len(harness.table("fuxi.instance_ended")) > 5)
    core = harness.core("job")
    assert core is not None
    home = harness.jobs.servers["job"]._host.machine
    at = [harness.datacenter.machines[worker.machine] for worker in core.pool.workers.values()]
    machine = home if of_master else next(machine for machine in at if machine is not home)
    drainer.drain(machine.name)
    if kill_after_s is not None:
        harness.sim.run_until(harness.sim.now + int(kill_after_s * SECOND))
        serving = harness.fuxi.active_master.serving
        assert serving is not None
        serving.daemon.kill()
    harness.run_until(lambda: bool(drainer.ended), within_s=60)
    assert drainer.ended == {machine.name: ""}
    assert not drainer.left(machine.name)
    harness.run("job")
    assert harness.ends["job"].state == "finished"
    (ended,) = harness.table("fuxi.job_ended")
    assert ended["failed"] == 0
    again = [row["reason"] for row in harness.table("fuxi.instance_ended") if not row["ok"]]
    assert again == ["taken back"] * at.count(machine)
    assert [row["reason"] for row in harness.table("fuxi.app_master_ended")] == ["drained"] * of_master
