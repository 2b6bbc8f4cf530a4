"""A job's snapshot is in Nuwa while the job runs, and no longer (F10)."""

from typing import Any

import pytest

from feitian_sim.fuxi.job.plan import JobPlan, TaskPlan
from feitian_sim.fuxi.ports import SNAPSHOTS
from feitian_sim.kernel import GIB, SECOND
from tests.support.fuxi.job_harness import JobHarness

pytestmark = pytest.mark.slow


ONE = (1000, 2 * GIB, 0)


class _Looker:
    """A client of Nuwa that looks into the folder of snapshots, and can put something there."""

    def __init__(self, harness: JobHarness) -> None:
        self._harness = harness
        self._answers: list[Any] = []
        self._client = harness.nuwa.client(harness.sim.owner("looker"), harness.datacenter.machines[-1], "looker")
        self._client.open(lambda: self._answers.append(None))
        self._await()

    def _await(self) -> Any:
        self._harness.run_until(lambda: bool(self._answers))
        return self._answers.pop()

    def names(self) -> list[str]:
        """What is there now."""
        self._client.read("names", SNAPSHOTS, self._answers.append, fresh=True)
        answer = self._await()
        return sorted(answer.value) if answer.ok else []

    def put(self, name: str) -> None:
        """A file that somebody has left."""
        self._client.create(SNAPSHOTS + name, b"left", self._answers.append)
        assert self._await().ok


def _plan(name: str, seconds: int, instances: int = 20) -> JobPlan:
    return JobPlan(name, (TaskPlan("map", instances, ONE, time_ns=seconds * SECOND),))


@pytest.mark.parametrize("ok", [True, False])
def test_a_job_that_has_ended_leaves_no_snapshot(ok: bool) -> None:
    """Well or not; one that runs has its own still."""
    harness = JobHarness(jobs={"snapshot_every": "500ms", "attempts": 3, "blacklist": {"enabled": False}})
    looker = _Looker(harness)
    harness.submit(_plan("long", 60))
    share = 0.0 if ok else 0.97
    task = TaskPlan("map", 60, ONE, time_ns=tuple((1 + i % 9) * SECOND for i in range(60)), failure_ratio=share)
    harness.submit(JobPlan("short", (TaskPlan("first", 2, ONE, time_ns=SECOND), task)))
    harness.run_until(lambda: "short" in looker.names(), step_ns=SECOND)
    harness.run("short")
    assert (harness.ends["short"].state == "finished") == ok
    harness.run_until(lambda: "short" not in looker.names(), step_ns=SECOND, within_s=10)
    assert [row["ok"] for row in harness.table("fuxi.app_ended")] == [ok]


def test_the_next_fuxi_master_deletes_what_its_predecessor_could_not() -> None:
    """It is killed between the note of the end and the deletion; snapshots of jobs that run are left alone."""
    harness = JobHarness(jobs={"snapshot_every": "500ms"})
    looker = _Looker(harness)
    harness.submit(_plan("done", 1))
    times = tuple((1 + i % 40) * SECOND for i in range(80))
    harness.submit(JobPlan("runs", (TaskPlan("map", 80, ONE, time_ns=times),)))
    harness.run("done")
    harness.run_until(lambda: looker.names() == ["runs"], step_ns=SECOND, within_s=30)
    looker.put("done")
    serving = harness.fuxi.active_master.serving
    assert serving is not None
    serving.daemon.kill()
    harness.run_until(lambda: looker.names() == ["runs"], step_ns=SECOND, within_s=60)
    harness.run("runs")
    assert harness.ends["runs"].state == "finished"
    ended = [row for row in harness.table("fuxi.job_ended") if row["job"] == "runs"]
    assert ended[0]["instances"] == ended[0]["attempts"] == 80
    harness.run_until(lambda: looker.names() == [], step_ns=SECOND, within_s=10)
