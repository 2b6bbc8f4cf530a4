"""The times of a job count from its submission by the client, as in the workload's row of the table of workloads."""

from pathlib import Path
from typing import Any

import numpy as np
import pytest

from feitian_sim.experiments.results.job_times import measure_job_times
from feitian_sim.report.figures.run.completion import measure_completions, measure_unfinished_ages_s
from tests.support.fuxi.runs import job, simulate, task, write

MODELS = ("explicit", "batched")
STEADY = {
    "kind": "fuxi-jobs",
    "arrival": {"kind": "constant", "rate": "0.2/s"},
    "jobs": [{"name": "j", "tasks": {"a": task(1, "1s")}}],
}


def kill_masters(**keys: str) -> dict[str, Any]:
    return {"kind": "process-kill", "at": "19s", "target": {"role": "fuxi.master", "mode": "all"}, **keys}


@pytest.mark.slow
def test_the_times_of_jobs_include_an_outage_of_the_scheduler(tmp_path: Path) -> None:
    path = write(tmp_path, [STEADY], (3, 2), duration="100s", fuxi={}, faults=[kill_masters(restart_after="60s")])
    result = simulate(path, "explicit")
    metrics = result.metrics
    # The jobs of 20 s to 75 s wait until 79 s: 12 * 31.5 s over 19 jobs is 19.9 s, before a job of about 3 s.
    assert 21 < metrics["fuxi.job_completion_s.mean"] < 25
    assert 19.9 < metrics["fuxi.job_wait_s.mean"] < metrics["fuxi.job_completion_s.mean"] - 1
    assert metrics["fuxi.job_slowdown_ratio.max"] == pytest.approx(metrics["fuxi.job_completion_s.max"])
    assert metrics["fuxi.job_bounded_slowdown_ratio.max"] == pytest.approx(metrics["fuxi.job_completion_s.max"] / 10)
    requests = result.tables.columns("workloads.request")
    latencies_s = np.sort(requests["time_s"] - requests["start_s"])
    assert np.sort(measure_completions(result.tables)[0]) == pytest.approx(latencies_s, abs=0.01)
    (succeeded,) = (group for group in measure_job_times(result.tables) if group.outcome == "succeeded")
    assert succeeded.whole.total_s == pytest.approx(latencies_s.mean(), abs=0.01)


@pytest.mark.slow
@pytest.mark.parametrize("model", MODELS)
def test_the_jobs_of_one_instant_of_a_trace_count_from_that_instant(tmp_path: Path, model: str) -> None:
    """The client sends each when the one before is answered. The first job only fixes the trace's time 0."""
    rows = [f"{number} {at_s} 0 1 2 -1 -1 2 10 -1 1 1 1 1 1 1 -1 -1" for number, at_s in enumerate((0, 20, 20, 20), 1)]
    (tmp_path / "jobs.swf").write_text("\n".join(rows))
    faults = [kill_masters(restart_after="30s")] if model == "explicit" else []
    loads = [{"kind": "fuxi-trace", "format": "swf", "file": "jobs.swf"}]
    result = simulate(write(tmp_path, loads, duration="80s", faults=faults), model)
    requests = result.tables.columns("workloads.request")
    assert requests["start_s"].tolist() == [0, 20, 20, 20]
    mean_s = np.mean(requests["time_s"] - requests["start_s"])
    assert result.metrics["fuxi.job_completion_s.mean"] == pytest.approx(mean_s, abs=0.01)
    assert result.metrics["fuxi.makespan_s"] == pytest.approx(requests["time_s"].max(), abs=0.01)


@pytest.mark.slow
def test_jobs_that_no_master_has_answered_are_in_the_table_the_figure_and_the_makespan(tmp_path: Path) -> None:
    loads = [job("late", "20s", {"a": task(1, "1s")}, count=2)]
    result = simulate(write(tmp_path, loads, duration="30s", sample_every="10s", faults=[kill_masters()]), "explicit")
    assert result.metrics["fuxi.makespan_s"] == 10
    assert result.metrics["fuxi.jobs_submitted_count"] == 0
    assert measure_unfinished_ages_s(result.tables).tolist() == [10, 10]
    (group,) = measure_job_times(result.tables)
    assert (group.outcome, group.count, group.whole.total_s) == ("unfinished", 2, 10)
