"""Jobs and repair that share hard disks, with the page cache off; and the oracle of job times itself."""

from random import Random

import pytest

from feitian_sim.hardware.flows.time_shares import Crossings
from tests.tools.accuracy.data_jobs import NAME, Node, check_job_times, describe_load, draw_data_jobs
from tests.tools.accuracy.differential import BATCHED_PLATFORM
from tests.tools.accuracy.trial import Trial

#: Parts of 50 kB, and about four fetches on each disk.
SHUFFLE = {
    "map": {"instances": 160, "workers": 16, "output": {"bytes": "6MB"}},
    "reduce": {"instances": 120, "after": "map", "workers": 4},
}
SCAN = {"scan": {"instances": 1, "input": {"bytes": "512MiB"}}}


def create_trial(*loads: Node, racks: int = 4, disks: int = 1, faults: tuple[Node, ...] = ()) -> Trial:
    return Trial(
        {
            "name": NAME,
            "duration": "150s",
            "sample_every": "30s",
            "cluster": {"racks": racks, "machines_per_rack": 1, "machine": {"disks": disks}},
            "pangu": {"dataset": {"bytes": "4GiB", "file_size": "512MiB"}, "heartbeat": {"timeout": "10s"}},
            # Fuxi knows of a loss before the reducers start. Otherwise chance decides how many wait on that machine.
            "fuxi": {"jobs": {"shuffle": {"page_cache": False}}, "heartbeat": {"every": "500ms", "timeout": "2s"}},
            "load": loads,
            "faults": faults,
        }
    )


@pytest.mark.slow
@pytest.mark.parametrize("models", [(), BATCHED_PLATFORM], ids=["explicit", "batched"])
def test_a_scan_beside_a_shuffle_gets_its_share_of_the_disks_time(models):
    run = create_trial(describe_load("shuffle", 2, SHUFFLE), describe_load("scan", 10, SCAN)).run(models)
    # A fifth of 150 MB/s, and 1.7 s to start.
    assert run.quantities["job time", "scan.job-0"] == pytest.approx(5 * 537 / 150 + 1.7, rel=0.25)


@pytest.mark.slow
def test_the_models_agree_on_a_repair_beside_a_shuffle_and_a_scan():
    fault = {"kind": "machine-loss", "at": "2s", "target": {"machine": "r5/m0"}}
    trial = create_trial(describe_load("shuffle", 5, SHUFFLE), describe_load("scan", 18, SCAN), racks=6, faults=(fault,))
    assert not list(check_job_times(trial))
    assert [comparison.status for comparison in trial.comparisons["data jobs"]] == ["agrees"] * 3


@pytest.mark.release
@pytest.mark.xfail(strict=False, raises=AssertionError, reason="40 % too short: see docs/explanation/limitations.md")
def test_the_models_agree_on_a_job_during_which_a_machine_crashes():
    trial = Trial(draw_data_jobs(Random(35)))
    assert not list(check_job_times(trial))
    assert {comparison.status for comparison in trial.comparisons["data jobs"]} == {"agrees"}


def test_batched_writers_on_one_machine_start_on_different_disks():
    write = {"write": {"instances": 4, "output": {"to": "pangu", "bytes": "512MiB"}}}
    trial = create_trial(describe_load("write", 2, write), racks=3, disks=4)
    # Each writer has a disk of each machine to itself.
    assert trial.run(BATCHED_PLATFORM).quantities["job time", "write.job-0"] == pytest.approx(537 / 150 + 1.8, rel=0.1)


@pytest.mark.slow
def test_the_oracle_finds_a_job_that_is_too_fast(monkeypatch):
    solve = Crossings.solve
    monkeypatch.setattr(Crossings, "solve", lambda crossings, capacities: solve(crossings, 10 * capacities))
    # The run's own check would withhold the time.
    monkeypatch.setattr("feitian_sim.pangu.batched.capacity.CapacityCheck._end_span", lambda _: None)
    trial = create_trial(describe_load("scan", 2, {"scan": {"instances": 4, "input": {"bytes": "4GiB"}}}))
    assert dict(check_job_times(trial)).keys() == {"job time of scan.job-0 differs", "a job beats its bandwidth bound"}


def test_the_family_draws_every_kind_of_job_in_valid_scenarios():
    scenarios = [Trial(draw_data_jobs(Random(seed))).scenario for seed in range(4)]
    assert {load.name for scenario in scenarios for load in scenario.load} == {"scan", "shuffle", "sort", "write", "read"}
