"""``feitian durability``: the methods against each other and a closed form, rejections, the target, and the folder."""

import json
import math
from pathlib import Path

import pytest

import feitian_sim
from feitian_sim.cli.exit_codes import ExitCode
from feitian_sim.cli.main import invoke
from feitian_sim.experiments.planning.risk.diagnosis import diagnose
from feitian_sim.experiments.planning.risk.estimator import LossEstimator
from feitian_sim.experiments.planning.risk.figures import METRICS
from feitian_sim.experiments.validation.validate import validate
from feitian_sim.kernel import YEAR, Simulation
from feitian_sim.kernel.memory_limits import MemoryLimit
from feitian_sim.pangu.risk.estimates import Estimate
from feitian_sim.scenario import load
from feitian_sim.scenario.failure_sources import failure_sources

ALL = "target: {role: pangu.chunkserver, mode: all}"
CELL = f"""\
name: cell
duration: 1h
cluster: {{racks: 10, machines_per_rack: 3, machine: {{disks: 2, disk: hdd-2tb}}}}
pangu:
  placement: rack-spread
  chunk_size: 1GiB
  dataset: {{bytes: 500GiB, file_size: 1GiB}}
faults:
  - {{kind: machine-loss, rate: 10%/year, replace_after: 3d, {ALL}}}
durability: {{precision: 0.05}}
"""
#: Two replicas, and a master that waits two days: losses are likely.
LIKELY = ("pangu.replicas=2", "pangu.heartbeat={timeout: 48h, every: 1m}", "faults[0].rate=0.7/year")


@pytest.fixture
def cell(tmp_path: Path) -> Path:
    (tmp_path / "cell.yaml").write_text(CELL, encoding="utf-8")
    return tmp_path / "cell.yaml"


@pytest.fixture
def answer(cell: Path, capsys: pytest.CaptureFixture[str]):
    def run(*arguments: str, code: ExitCode = ExitCode.DONE):
        call = ["durability", str(cell), "-o", str(cell.parent / "out"), "--no-figures", "--json", "-q", *arguments]
        assert invoke(call) == code
        reported = capsys.readouterr()
        return json.loads(reported.out or "null"), reported.err

    return run


@pytest.mark.release
def test_the_three_methods_agree_with_each_other_and_with_the_closed_form(cell: Path):
    findings = LossEstimator(load(cell, LIKELY, runs=130)).reach_verdict().findings
    # Either replica fails, and the other one within the two days.
    exact = Estimate.exact(500 * 2 * 0.7 * 0.7 * 2 / 365.25).widen(0.03)
    for finding in findings.values():
        assert not finding.refused
        assert finding.losses.groups.error_ratio < 0.12
        assert max(finding.losses.groups.count_errors_above(exact), exact.count_errors_above(finding.losses.groups)) < 3
    plain, biased = (findings[method].losses.incidents for method in ("plain", "biasing"))
    assert max(plain.count_errors_above(biased), biased.count_errors_above(plain)) < 3


@pytest.mark.slow
def test_too_few_cycles_are_rejected_with_the_method_that_serves(answer):
    document, reported = answer("--method", "biasing", "--set", "durability.cycles=60", code=ExitCode.REJECTED)
    assert "durability.nines" not in document["variants"][0]["figures"]
    assert "and 100 are needed" in reported
    assert "counting gives an estimate: --method counting" in reported


@pytest.mark.slow
def test_a_year_without_a_loss_gives_no_figure_by_plain_simulation(answer):
    document, reported = answer("--method", "plain", code=ExitCode.REJECTED)
    assert document["variants"][0]["methods"]["plain"]["incidents_seen"] == 0
    assert "gives an estimate: --method" in reported


def test_a_horizon_too_short_for_a_repair_is_rejected(answer):
    _, reported = answer("--horizon", "1h", code=ExitCode.REJECTED)
    assert "too short" in reported
    assert "--horizon" in reported


@pytest.mark.slow
def test_a_scenario_with_only_outages_has_the_default_rates(answer):
    faults = f"faults=[{{kind: machine-crash, rate: 1/year, duration: 5m, {ALL}}}]"
    document, _ = answer("--set", faults, "--target", "6", "--runs", "1")
    assert document["target"]["reached_by"] == ["cell"]
    assert not document["designs"]["assumptions"]["has_stated_faults"]


@pytest.mark.slow
def test_a_requirement_on_a_row_is_not_silently_ignored(answer):
    line = "design.outage_loss_ratio < 1e-9"
    _, reported = answer("--set", f"expect=[{line}]", "--set", "durability.repair.time=1h", "--method", "counting")
    assert f"does not evaluate {line}" in " ".join(reported.split())


def test_too_little_memory_is_said_before_the_faults_are_checked(answer, monkeypatch, limit_memory):
    limit_memory(MemoryLimit(1 << 20, "this machine"))
    monkeypatch.delattr("feitian_sim.experiments.planning.risk.estimator.failure_sources")
    assert "GiB of memory" in answer(code=ExitCode.REJECTED)[1]


@pytest.mark.slow
def test_repairs_that_run_most_of_the_time_give_only_a_lower_bound(answer):
    # Both rare-event methods lie nearly three times below 250 simulated years of such a cell.
    cluster = "cluster={_replace: true, racks: 12, machines_per_rack: 1, machine: {disks: 1, disk: hdd-2tb}}"
    faults = f"faults=[{{kind: disk-fail, rate: 3/year, replace_after: 2d, {ALL}}}]"
    document, _ = answer("--set", cluster, "--set", faults, "--set", "pangu.repair.rate=0.05MB/s")
    (variant,) = document["variants"]
    assert "repairs delay each other" in variant["left_out"]


def test_a_trace_that_names_absent_machines_is_rejected(cell: Path, answer):
    (cell.parent / "t.csv").write_text("time,machine\n100,r0/m0\n200,r77/m9\n", encoding="utf-8")
    trace = "{file: t.csv, time_format: seconds, columns: {time: time, machine: machine}}"
    _, reported = answer(
        "--set", f"faults=[{{kind: machine-crash, duration: 1h, trace: {trace}}}]", code=ExitCode.REJECTED
    )
    assert "t.csv:3" in reported
    assert "r77/m9" in reported


def test_a_burst_beyond_the_horizon_is_rejected_and_not_ignored(answer):
    burst = "{kind: machine-loss, every: 2year, target: {role: pangu.chunkserver, mode: fixed, value: 3}}"
    assert "never occurs within the horizon" in answer("--set", f"faults=[{burst}]", code=ExitCode.REJECTED)[1]


@pytest.mark.slow
def test_a_burst_outweighs_independent_failures(answer):
    burst = (
        "{kind: machine-loss, rate: 1%/year, correlated: true, target: {role: pangu.chunkserver, mode: fixed, value: 3}}"
    )
    document, _ = answer("--set", f"faults=[{{kind: machine-loss, rate: 10%/year, {ALL}}}, {burst}]")
    variant = document["variants"][0]
    assert (variant["method"], variant["left_out"]) == ("biasing", "")
    assert variant["figures"]["durability.nines"]["value"] == pytest.approx(
        -math.log10(0.01 / math.comb(30, 3)), abs=0.05
    )


@pytest.mark.slow
def test_a_fault_that_no_method_follows_makes_the_answer_a_bound(answer):
    slow = f"{{kind: disk-slow, factor: 100, rate: 1/year, duration: 1d, {ALL}}}"
    faults = f"faults=[{{kind: disk-fail, rate: 4%/year, {ALL}}}, {slow}]"
    document, reported = answer("--set", faults, "--target", "3", code=ExitCode.FAILED)
    assert document["variants"][0]["reaches_target"] == "uncertain"
    assert "only a lower bound" in reported
    assert "disk-slow" in reported


@pytest.mark.slow
def test_repairs_without_room_make_the_answer_a_bound(cell: Path):
    settings = (
        "cluster={_replace: true, racks: 3, machines_per_rack: 1, machine: {disks: 2, disk: hdd-2tb}}",
        "faults=[{kind: machine-loss, at: 1h, target: {machine: r0/m0}}]",
        "durability.horizon=4h",
    )
    assert "repairs are stuck" in LossEstimator(load(cell, settings, runs=2)).reach_verdict().answer.left_out


@pytest.mark.release
def test_a_machine_that_never_returns_loses_its_data(answer):
    lost, crashed = (
        answer("--set", f"faults=[{{kind: {kind}, name: gone, rate: 10%/year, {ALL}}}]")[0]["variants"][0]
        for kind in ("machine-loss", "machine-crash")
    )
    assert crashed["figures"] == lost["figures"]
    assert crashed["diagnostics"][0]["code"] == "endless-outage"


@pytest.mark.slow
def test_notes_mention_a_small_dataset_and_no_rack_to_spare(cell: Path):
    small, large, tight = (
        " ".join(map(str, diagnose(LossEstimator(load(cell, [*settings, "durability.repair.time=1h"])), None)))
        for settings in ([], ["pangu.dataset.bytes=10TiB"], ["cluster.racks=3", "cluster.machines_per_rack=1"])
    )
    assert "the disks are less than 25 % full" in small
    assert not large
    assert "no spare failure domain" in tight


@pytest.mark.release
def test_the_target_names_the_cheapest_first(cell: Path):
    vary = {"pangu.redundancy": ["replicas-2", "replicas-3", "rs-4-2"]}
    found = feitian_sim.durability(cell, vary, target=8, output=cell.parent, runs=2, figures=True)
    assert found.reached_by == ["rs-4-2", "replicas-3"]
    assert "8 nines is reached by rs-4-2 and by replicas-3" in (found.directory / "report.html").read_text(
        encoding="utf-8"
    )
    assert {row[1] for row in found.plot("pareto").rows} == {"replicas-2", "replicas-3", "rs-4-2"}
    assert found.table.loc["method", "rs-4-2"] in ("counting", "failure biasing")
    assert invoke(["explain", "durability.nines"]) == ExitCode.DONE


def test_explain_finds_each_label_of_the_durability_table(capsys: pytest.CaptureFixture[str]):
    for figure in METRICS:
        assert invoke(["explain", figure.label]) == ExitCode.DONE
        assert f"Nothing is called {figure.label!r}" not in capsys.readouterr().out


def test_a_wearing_disk_fails_as_often_as_its_renewals(cell: Path):
    fault = (
        "{kind: disk-fail, distribution: {kind: weibull, shape: 3, scale: 5year}, age: 2year, target: {disk: r0/m0/d0}}"
    )
    (source,) = failure_sources(load(cell, (f"faults=[{fault}]",)), YEAR, Simulation(1).stream("t")).sources
    # Its successor hardly fails in what is left of the year.
    assert source.injections.sum() == pytest.approx(1 - math.exp(0.4**3 - 0.6**3), rel=0.005)
    assert source.injections[-1] > 1.8 * source.injections[0]


@pytest.mark.slow
def test_a_validation_names_its_method_and_what_it_cannot_express(cell: Path):
    rows = """\
validation:
  quantities:
    - {quantity: right, class: analytic, estimate: {metric: mttdl, method: biasing},
       published: 2.562e10year, source: a chain}
    - {quantity: wrong, class: analytic, estimate: {metric: mttdl, method: biasing},
       published: 1.281e10year, source: another chain}
  not_expressed:
    - {quantity: beauty, published: 1, reason: It has no unit.}
"""
    stated = CELL.replace("500GiB", "1GiB").replace(
        "{precision: 0.05}", "{repair: {time: {kind: exponential, mean: 1h}}}"
    )
    cell.write_text(stated + rows, encoding="utf-8")
    right, wrong, other = (row.dump() for row in validate(cell, quick=False, data=(), listener=None))
    assert (right["ok"], right["method"], wrong["ok"]) == (True, "failure biasing", False)
    assert (other["ok"], other["not_expressed"]) == (None, "It has no unit.")
