"""Sweeps: every combination, in one process or several, with the same results."""

import csv
import json
from pathlib import Path

import pytest
import ruamel.yaml

from feitian_sim.cli.exit_codes import ExitCode
from feitian_sim.cli.main import invoke
from feitian_sim.experiments.runs.executors import create_engine
from feitian_sim.experiments.studies.study import expand_axes
from feitian_sim.kernel import ScenarioError
from feitian_sim.runtime.lint import ScenarioProblems
from feitian_sim.scenario import load
from feitian_sim.scenario.source.overrides import split_axes
from tests.support.studies import run, sweep

AXES = {"load[0].service.mean": ("1ms", "2ms"), "cluster.machine.cores": ("1", "2", "4")}


def test_all_combinations_the_last_axis_fastest():
    points = expand_axes(AXES)
    assert [dict(point.values)["cluster.machine.cores"] for point in points] == ["1", "2", "4"] * 2
    assert points[0].overrides == ("load[0].service.mean=1ms", "cluster.machine.cores=1")


def test_commas_within_brackets_belong_to_the_value():
    single, axes = split_axes(["a=1", "b=x,y", "c={kind: copyset, scatter_width: 4},random", "d='p,q'"])
    assert single == ("a=1", "d='p,q'")
    assert axes == {"b": ("x", "y"), "c": ("{kind: copyset, scatter_width: 4}", "random")}
    for wrong in ("a", "=1", "a=1,"):
        with pytest.raises(ScenarioProblems):
            split_axes([wrong])


@pytest.mark.slow
def test_several_processes_leave_what_one_leaves(queue: Path, tmp_path: Path):
    """The same digests and the same table, whatever the number of jobs."""
    swept = [
        sweep(queue, axes=AXES, runs=2, engine=create_engine("local", jobs), output=tmp_path / str(jobs))
        for jobs in (1, 2)
    ]
    one, two = swept
    assert one.digest == two.digest
    assert [record.digest for record in one.records] == [record.digest for record in two.records]
    tables = [(found.directory / "summary.csv").read_text() for found in swept]
    assert tables[0] == tables[1]
    rows = list(csv.DictReader(tables[0].splitlines()))
    assert {(row["load[0].service.mean_s"], row["cluster.machine.cores"], row["run"]) for row in rows} == {
        (mean, cores, run) for mean in ("0.001", "0.002") for cores in ("1", "2", "4") for run in ("0", "1")
    }
    done = sorted(path.parent.name for path in one.directory.rglob("DONE"))
    assert done == ["run=0000"] * 6 + ["run=0001"] * 6


@pytest.mark.slow
def test_a_point_is_the_run_that_its_values_would_give_alone(queue: Path, tmp_path: Path):
    """Common random numbers: the seed is one, and an axis changes nothing but its key."""

    swept = sweep(queue, axes={"cluster.machine.cores": ("2", "4")}, output=tmp_path / "sweep")
    alone = run(queue, overrides=("cluster.machine.cores=4",), output=tmp_path / "alone")
    assert swept.records[1].digest == alone.records[0].digest


@pytest.mark.rendered
@pytest.mark.release
def test_a_sweep_is_verified_and_drawn_again(queue: Path, tmp_path: Path, capsys: pytest.CaptureFixture[str]):
    axes = ["--set", "cluster.machine.cores=1,2"]
    assert invoke(["sweep", str(queue), *axes, "-o", str(tmp_path), "-q", "--runs", "2"]) == ExitCode.DONE
    (folder,) = tmp_path.glob("*-sweep")
    assert invoke(["verify", str(folder)]) == ExitCode.DONE
    drawn = (folder / "figures" / "sweep.svg").read_bytes()
    (folder / "figures" / "sweep.svg").unlink()
    assert invoke(["report", str(folder)]) == ExitCode.DONE
    assert (folder / "figures" / "sweep.svg").read_bytes() == drawn
    other = ["--set", "cluster.machine.cores=1,4"]
    assert invoke(["sweep", str(queue), *other, "-o", str(tmp_path), "-q", "--no-figures"]) == ExitCode.DONE
    assert len(list(tmp_path.glob("*-sweep"))) == 2


@pytest.mark.slow
def test_an_expectation_is_evaluated_at_every_point(queue: Path, tmp_path: Path, capsys: pytest.CaptureFixture[str]):
    document = ruamel.yaml.YAML(typ="safe").load(queue)
    document["expect"] = ["workloads.request_wait_s.mean < 1us"]
    queue.write_text(json.dumps(document), encoding="utf-8")
    arguments = ["sweep", str(queue), "--set", "cluster.machine.cores=1,64", "-o", str(tmp_path), "-q"]
    assert invoke(arguments) == ExitCode.FAILED
    (row,) = [line for line in capsys.readouterr().out.splitlines() if "< 1us" in line]
    assert row.count("✗") == row.count(" ok ") == 1
    assert row.index("✗") < row.index(" ok ")


@pytest.mark.slow
def test_the_tidy_table_has_numbers_in_the_unit_of_its_columns(queue: Path, tmp_path: Path):
    import pandas as pd

    axes = {
        "load[0].arrival.rate": ("60/m", "2/s"),
        "cluster.machine.memory": ("1GiB", "2GB"),
        "cluster.machine.nic": ("1Gbit/s", "1GB/s"),
        "load[0].service.kind": ("exponential",),
    }
    table = pd.read_csv(sweep(queue, axes=axes, output=tmp_path).directory / "summary.csv")
    assert [list(table[name].drop_duplicates()) for name in table.columns[:4]] == [
        [1, 2], [2**30, 2 * 10**9], [125_000_000, 10**9], ["exponential"],
    ]  # fmt: skip
    assert list(table.columns[:4]) == [
        "load[0].arrival.rate_per_s",
        "cluster.machine.memory_bytes",
        "cluster.machine.nic_bytes_per_s",
        "load[0].service.kind",
    ]


@pytest.mark.release
def test_a_sweep_draws_the_summary_and_the_workloads(queue: Path, tmp_path: Path, capsys: pytest.CaptureFixture[str]):
    document = ruamel.yaml.YAML(typ="safe").load(queue)
    document["expect"] = ["workloads.request_response_s.p99 < 1h", "faults.injected_count == 0"]
    queue.write_text(json.dumps(document), encoding="utf-8")
    axes = ["--set", "load[0].service.mean=1ms,0.1s,200ms", "--set", "cluster.machine.cores=1,2"]
    assert invoke(["sweep", str(queue), *axes, "--runs", "2", "-o", str(tmp_path), "-q"]) == ExitCode.DONE
    (path,) = tmp_path.glob("*/figures/sweep.csv")
    rows = list(csv.DictReader(path.read_text(encoding="utf-8").splitlines()))
    assert {row["panel"] for row in rows} == {
        "workloads.request_wait_s.mean",
        "workloads.request_response_s.mean",
        "workloads.failed_count[requests]",
        "workloads.requests_per_s[requests]",
        "workloads.latency_s[requests].p99",
    }
    assert {(row["series"], row["x"], row["x_unit"]) for row in rows} == {
        (str(cores), mean, "s") for cores in (1, 2) for mean in ("0.001", "0.1", "0.2")
    }
    assert not any(row["low"] or row["high"] for row in rows)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("axes", "reason"),
    [
        (("cluster.machine.memory=1GiB,2GiB", "load=[]"), "differs between the variants"),
    ],
)
def test_a_sweep_without_a_figure_says_why(
    queue: Path, tmp_path: Path, axes: tuple[str, ...], reason: str, capsys: pytest.CaptureFixture[str]
):
    settings = [word for axis in axes for word in ("--set", axis)]
    assert invoke(["sweep", str(queue), *settings, "-o", str(tmp_path), "-q"]) == ExitCode.DONE
    assert reason in capsys.readouterr().err
    assert invoke(["report", *map(str, tmp_path.glob("*-sweep"))]) == ExitCode.DONE
    assert reason in capsys.readouterr().err


def test_an_interrupted_sweep_keeps_what_is_finished(queue: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch):
    from feitian_sim.experiments.runs import task as module

    def stopped_at_the_second(loaded, *more, **options):
        if loaded.scenario.cluster.machine.cores == 2:
            raise KeyboardInterrupt
        return run_once(loaded, *more, **options)

    run_once = module.run_once
    monkeypatch.setattr(module, "run_once", stopped_at_the_second)
    with pytest.raises(KeyboardInterrupt) as stopped:
        sweep(queue, axes={"cluster.machine.cores": ("1", "2", "4")}, output=tmp_path)
    assert "1 of 3 runs were finished and are kept in" in stopped.value.__notes__[0]
    (kept,) = (path for path in tmp_path.iterdir() if path.is_dir())
    assert kept.name.endswith(".interrupted")
    assert json.loads((kept / "manifest.json").read_text())["status"] == "interrupted"
    assert len(list(kept.rglob("DONE"))) == 1


def test_a_run_that_fails_does_not_take_the_others_along(queue: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch):
    from feitian_sim.experiments.runs import task as module

    def sometimes(loaded, *more, **options):
        if loaded.scenario.cluster.machine.cores == 2:
            raise RuntimeError("meant")
        return run_once(loaded, *more, **options)

    run_once = module.run_once
    monkeypatch.setattr(module, "run_once", sometimes)
    arguments = ["sweep", str(queue), "--set", "cluster.machine.cores=1,2,4", "-o", str(tmp_path), "--no-figures", "-q"]
    assert invoke(arguments) == ExitCode.SOME_FAILED
    (summary,) = tmp_path.rglob("*-sweep/summary.json")
    document = json.loads(summary.read_text())
    assert [point["axes"]["cluster.machine.cores"] for point in document["points"]] == ["1", "4"]
    assert document["failed"][0]["reason"] == "RuntimeError: meant"


def test_what_cannot_be_swept_is_rejected_before_anything_runs(queue: Path, tmp_path: Path):
    with pytest.raises(ScenarioError, match="nothing to vary"):
        sweep(queue, output=tmp_path / "none")
    for axis in ("cluster.machine.cores=1,zero", "cluster.machine.coers=1,2"):
        assert invoke(["sweep", str(queue), "--set", axis, "-o", str(tmp_path / "out")]) == ExitCode.REJECTED
    assert not list(tmp_path.rglob("DONE"))


@pytest.mark.slow
def test_a_dry_run_counts_and_runs_nothing(queue: Path, tmp_path: Path, capsys: pytest.CaptureFixture[str]):
    axis = "cluster.machine.cores=1,2,4"
    assert invoke(["sweep", str(queue), "--set", axis, "--dry-run", "--runs", "5", "-o", str(tmp_path)]) == ExitCode.DONE
    shown = capsys.readouterr().out
    assert "15" in shown
    assert not list(tmp_path.rglob("DONE"))
    assert load(queue).scenario.runs != 5
