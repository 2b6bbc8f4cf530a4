"""Every shipped scenario lints clean, runs, and gives the same digest again."""

from __future__ import annotations

from pathlib import Path

import pytest
from golden import SCENARIOS, reference_of, shipped

import feitian_sim
from feitian_sim.cli.exit_codes import ExitCode
from feitian_sim.cli.main import invoke
from feitian_sim.kernel import SECOND
from feitian_sim.scenario import load
from feitian_sim.scenario.wiring import build

#: The beginning of each scenario; what it expects of its end is not looked at.
BEGINNING = {"warmup": "0s", "runs": 1}

#: Other than the first 10 s. Two of them do tens of thousands of operations in each simulated second.
BEGINNINGS = {
    "read-write-mix": {"duration": "100ms", "sample_every": "50ms"},
    "zookeeper-throughput": {"duration": "100ms", "sample_every": "50ms"},
    "leader-failover": {"duration": "5s"},
    # Else the second database would be made after the end.
    "rds-restore": {"rds.databases[1].restore.at": "5s"},
    # Not the slowest of its policies, and fewer requests.
    "openb-packing": {"load[0].policy": "best-fit"},
    # Placing ten petabytes takes minutes, and its 60,000 disks take seconds.
    "ten-petabytes-year": {"pangu.dataset.bytes": "10TB", "cluster.machines_per_rack": 2},
    "first-year": {"pangu.dataset.bytes": "1TB", "cluster.machines_per_rack": 2},
    "yahoo-hdfs": {"pangu.dataset.bytes": "1TB", "cluster.machines_per_rack": 2},
    "tiered": {"pangu.dataset.bytes": "10GiB", "cluster.machines_per_rack": 2},
    "rebuild": {"pangu.dataset.bytes": "1TB"},
    "copysets": {"pangu.dataset.bytes": "1TB"},
    "balance": {"pangu.dataset.bytes": "1TB"},
    "burst": {"pangu.dataset.bytes": "1TB"},
    # As many racks, with a twentieth of the machines.
    "spread-5000": {"cluster.machines_per_rack": 2},
    # A trace of which nothing falls into the run is refused: this is where its first disk fails.
    "disk-year": {"faults[0].trace.start": "2019-01-09T12:11:20-0500"},
}


@pytest.mark.parametrize("scenario", shipped(), ids=lambda path: str(path.relative_to(SCENARIOS)))
def test_it_lints_clean(scenario: Path, capsys: pytest.CaptureFixture[str]):
    assert invoke(["lint", str(scenario)]) == ExitCode.DONE
    assert "0 problems" in capsys.readouterr().err


@pytest.mark.parametrize("scenario", shipped(), ids=lambda path: str(path.relative_to(SCENARIOS)))
def test_its_beginning_runs_and_repeats(scenario: Path, tmp_path: Path, request: pytest.FixtureRequest):
    needs_trace = any(name in scenario.stem for name in ("flow-oracle", "disk-year", "alibaba", "openb", "ecs-arrivals"))
    data = request.getfixturevalue("data_dir") if needs_trace else None
    whole = load(scenario).scenario
    if whole.check:
        # It says itself how long it must be. Its reference is the same run, made by another process.
        reference = (reference_of(scenario) / "digest").read_text().strip()
        assert feitian_sim.run(scenario, output=tmp_path).digest == reference
        return
    # No more of one that is short itself.
    duration = min(10 * SECOND, whole.duration)
    beginning = {**BEGINNING, "duration": f"{duration}ns", **BEGINNINGS.get(scenario.stem, {})}
    if (whole.sample_every or 0) > duration:
        beginning["sample_every"] = beginning["duration"]
    first = feitian_sim.run(scenario, overrides=beginning, output=tmp_path, data=data).digest
    settings = [f"{key}={value}" for key, value in beginning.items()]
    again = build(load(scenario, settings, data=[data] if data else [])).run().digest
    assert first == again
    assert len(first) == 32


@pytest.mark.slow
def test_a_year_of_disk_failures_is_accounted_for(data_dir: Path, scenarios: Path, tmp_path: Path):
    """Failures in = failures accounted for; repaired + lost = affected: here over the first fourteen weeks."""
    done = feitian_sim.run(
        scenarios / "pangu" / "disk-year.yaml", overrides={"duration": "14week"}, output=tmp_path, data=data_dir
    )
    metrics = done.metrics
    assert metrics["faults.trace_rows_count"] == (
        metrics["faults.trace_kept_count"] + metrics["faults.trace_dropped_count"]
    )
    assert metrics["faults.trace_kept_count"] == (
        metrics["faults.injected_count"] + metrics["faults.trace_absorbed_count"]
    )
    assert metrics["faults.trace_unaccounted_count"] == 0
    assert metrics["pangu.replicas_affected_count"] > 0
    assert metrics["pangu.replicas_affected_count"] == metrics["pangu.chunks_repaired"] + metrics["pangu.chunks_lost"]


@pytest.mark.slow
def test_the_master_forgets_nothing_that_it_acknowledged(scenarios: Path, tmp_path: Path):
    sooner = {"duration": "5m", "faults[0].at": "1m", "faults[1].at": "3m"}
    done = feitian_sim.run(scenarios / "pangu" / "master-restart.yaml", overrides=sooner, output=tmp_path)
    assert done.ok
    assert done.metrics["pangu.acknowledged_lost_count"] == 0
    assert done.metrics["pangu.longest_pause_s"] > 0


@pytest.mark.slow
def test_no_reader_gets_wrong_bytes_and_what_is_read_is_repaired(scenarios: Path, tmp_path: Path):
    done = feitian_sim.run(scenarios / "pangu" / "corruption.yaml", output=tmp_path)
    assert done.ok
    assert done.metrics["pangu.wrong_bytes_count"] == 0
    assert done.metrics["pangu.corruptions_found_count"] == done.metrics["pangu.corruptions_repaired_count"] > 0
