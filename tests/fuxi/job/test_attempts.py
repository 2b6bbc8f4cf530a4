"""The counts of attempts do not depend on which JobMaster saw them."""

import pytest

from feitian_sim.fuxi.job.attempts import read_attempts
from feitian_sim.fuxi.periods import list_periods
from feitian_sim.kernel.measures.metric import Tables
from feitian_sim.report.figures.run.jobs import read_all_attempts
from feitian_sim.scenario import build, load_text

#: Three waves of four instances. The second wave runs at 17 s.
JOB = """
name: attempts-forgotten-at-a-restart
duration: 70s
cluster: {racks: 3, machines_per_rack: 2}
fuxi: {}
load:
  - {kind: fuxi-jobs, clients: 1, limit: 1, jobs: [{name: j, tasks: {t: {instances: 12, workers: 4, time: 10s}}}]}
"""
KILL = "{kind: process-kill, at: %s, restart_after: 1s, target: {role: fuxi.%s, mode: all}}"
MASTER = KILL % ("17s", "jobmaster")
WORKERS = KILL % ("17s", "worker")


def run(faults: list[str], *overrides: tuple[str, str]) -> tuple[dict[str, float], Tables]:
    text = f"{JOB}faults: [{', '.join(faults)}]\n"
    for old, new in overrides:
        text = text.replace(old, new)
    result = build(load_text(text)).run()
    return dict(result.metrics), result.tables


@pytest.mark.slow
@pytest.mark.parametrize(
    ("faults", "lost"),
    [([MASTER], 0), ([WORKERS], 4), ([MASTER, WORKERS], 4), ([WORKERS, KILL % ("25s", "jobmaster")], 4)],
    ids=["master", "workers", "both", "master-later"],
)
def test_each_lost_attempt_fails_and_runs_again(faults: list[str], lost: int) -> None:
    metrics, tables = run(faults)
    assert (metrics["fuxi.jobs_finished_count"], metrics["fuxi.instances_count"]) == (1, 12)
    assert metrics["fuxi.attempts_count"] == metrics["fuxi.instances_scheduled_count"] == 12 + lost
    assert metrics["fuxi.reruns_count"] == metrics["fuxi.attempts_failed_count"] == lost
    assert any(period.state == "task reruns" for period in list_periods(tables)) == bool(lost)
    (job,) = set(tables.read_column("fuxi.job_started", "job"))
    assert len(read_all_attempts(tables, job)["ok"]) == 12 + lost


def test_an_unfinished_job_keeps_the_attempts_of_its_first_master() -> None:
    metrics, tables = run([MASTER, WORKERS], ("duration: 70s", "duration: 28s"))
    assert (metrics["fuxi.attempts_count"], metrics["fuxi.reruns_count"]) == (12, 4)
    assert read_attempts(tables)["ok"].sum() == 4


def test_a_result_that_is_sent_again_counts_once() -> None:
    """The first wave is in no snapshot, so the workers report it to both JobMasters."""
    metrics, tables = run([MASTER], ("fuxi: {}", "fuxi: {jobs: {snapshot_every: 1m}}"))
    assert tables.count("fuxi.instance_ended", is_repeat=True) > 0
    assert (metrics["fuxi.attempts_count"], metrics["fuxi.reruns_count"]) == (12, 0)


def test_the_attempts_of_a_job_that_fails_all_count() -> None:
    """The first report of a crash ends the job, whose JobMaster never sees the other attempts end."""
    metrics, tables = run([WORKERS], ("fuxi: {}", "fuxi: {jobs: {attempts: 1}}"))
    names = ("jobs_failed", "attempts", "reruns")
    assert [metrics[f"fuxi.{name}_count"] for name in names] == [1, 8, 0]
    assert tables.count("fuxi.instance_abandoned", reason="stopped") > 0
