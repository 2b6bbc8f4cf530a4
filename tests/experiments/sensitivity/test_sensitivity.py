"""``feitian sensitivity`` on scenarios whose effects are known exactly."""

from pathlib import Path

import pytest

import feitian_sim
from feitian_sim.cli.exit_codes import ExitCode
from feitian_sim.cli.main import invoke
from feitian_sim.experiments.replay.verify import verify
from feitian_sim.kernel import StrictModel
from feitian_sim.scenario.source.extends import PRESETS

#: Requests never wait, so they take the time of their service.
QUEUE = """\
name: queue
duration: 5s
cluster: {racks: 1, machines_per_rack: 1, machine: {cores: 1}}
"""
LOAD = "load: [{kind: requests, arrival: {kind: constant, rate: 2/s}, service: 100ms}]\n"


@pytest.mark.slow
def test_a_value_from_a_preset_is_found_and_verified(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (tmp_path / "product.yaml").write_text(LOAD + "x-basis: {'load[0].service': fitted}")
    (tmp_path / "queue.yaml").write_text(QUEUE + "extends: product")
    monkeypatch.setitem(PRESETS, "product", tmp_path / "product.yaml")
    results = feitian_sim.sensitivity(tmp_path / "queue.yaml", runs=2, max_runs=13, output=tmp_path)
    assert " ".join(results.answer.split()) == (
        "Request response time, mean is 100 ms. The largest effect found is that of load[0].service (100ms): "
        "+100 % if doubled. You did not state it: this fitted value is from the preset product. "
        "The largest gain is from load[0].service (100ms): -50 % if halved."
    )
    assert {row[1]: row[2] for row in results.plot().rows} == pytest.approx(
        {"load[0].service halved": -0.5, "load[0].service doubled": 1.0}
    )
    assert "cluster.racks" in results.not_screened["no known direction of effect"]
    assert "cluster.costs.kwh_usd" not in (results.directory / "sensitivity.json").read_text()
    assert "__getattribute__" not in vars(StrictModel)
    assert verify(results.directory).ok


@pytest.mark.slow
def test_a_ranking_that_rests_on_a_full_queue_does_not_survive(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    (tmp_path / "queue.yaml").write_text(QUEUE + LOAD.replace("100ms", "600ms, limit: 3"))
    options = ["--vary=cluster.machine.cores=1,2", "--key=load[0].service", "--runs=2", "--max-runs=5", "--no-figures"]
    assert invoke(["sensitivity", str(tmp_path / "queue.yaml"), *options, "-q", "-o", str(tmp_path)]) == ExitCode.DONE
    assert " ".join(capsys.readouterr().out.split()).startswith(
        "Request response time, mean is lower with cores=2 than with cores=1 (lower is better). "
        "This ranking does not survive 1 change. With load[0].service halved, cores=2 and cores=1 are within 2 %. "
        "With cores=1, request response time, mean is 700 ms."
    )


@pytest.mark.slow
def test_an_invalid_change_and_a_lost_metric_are_shown(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    (tmp_path / "queue.yaml").write_text(QUEUE + LOAD.replace("100ms", "100ms, start: 3s"))
    options = ["--key=load[0].start", "--key=cluster.costs.power_usage_effectiveness", "--runs=2", "--max-runs=6"]
    assert invoke(["sensitivity", str(tmp_path / "queue.yaml"), *options, "--no-figures", "-o", str(tmp_path)]) == 0
    printed = " ".join(capsys.readouterr().out.split())
    assert "load[0].start 3s your scenario 0 % no value" in printed
    assert "power_usage_effectiveness 1.5 default (assumed) invalid 0 %" in printed


@pytest.mark.parametrize(
    ("option", "message"),
    [
        ("--key=cluster.machine.core", "did you mean 'cluster.machine.cores'"),
        ("--key=load[0].start", "is zero"),
        ("--metric=workloads.request_wait", "did you mean 'workloads.request_wait_s'"),
        ("--max-runs=4", "give at least 5"),
    ],
)
def test_a_wrong_option_is_rejected_before_any_run(
    option: str, message: str, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    (tmp_path / "queue.yaml").write_text(QUEUE + LOAD)
    assert invoke(["sensitivity", str(tmp_path / "queue.yaml"), option, "-o", str(tmp_path / "out")]) == ExitCode.REJECTED
    assert message in capsys.readouterr().err
    assert not (tmp_path / "out").exists()
