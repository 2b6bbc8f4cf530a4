"""``feitian plan`` on small clusters, against values by hand, a full grid, and fresh seeds."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import pytest

import feitian_sim
from feitian_sim.cli.main import invoke
from feitian_sim.experiments.planning import planner
from feitian_sim.experiments.planning.evaluation import FITS, Evaluation, Evaluator
from feitian_sim.experiments.runs.task import Task
from feitian_sim.kernel import ScenarioError
from feitian_sim.scenario import load

SMALL = """\
name: small
duration: 1h
cluster: {racks: 6, machines_per_rack: 1, machine: {disks: 2, disk: hdd-2tb}, costs: {machine_usd: 6000, raw_tb_usd: 18}}
pangu: {model: batched, chunk_size: 8GiB, dataset: {bytes: 4TB, file_size: 8GiB}}
plan: {horizon: 2year, growth: {data: 50%/year}, fill_limit: 80%, buy: {max: 45}}
"""
QUICK_REPAIR = "expect=[pangu.time_at_risk_s < 4h]"


@pytest.fixture
def small(tmp_path: Path) -> Path:
    path = tmp_path / "small.yaml"
    path.write_text(SMALL)
    return path


def evaluated(evaluator: Evaluator, units: int) -> tuple[Evaluation, int]:
    """Evaluate one purchase without the planner; also return the number of runs."""
    steps, results = evaluator.evaluate(units), dict[Path, Any]()
    try:
        tasks = next(steps)
        while True:
            results |= {task.result_file: task.execute() for task in tasks if task.result_file not in results}
            tasks = steps.send([results[task.result_file] for task in tasks])
    except StopIteration as stop:
        return stop.value, len(results)


@pytest.mark.slow
def test_capacity_alone_gives_the_purchase_by_hand(small: Path) -> None:
    # 4 TB * 1.5^2 = 9 TB, and a machine holds 80 % of 4 TB. Three replicas need 8.4 machines and seven 19.7, plus one
    # that is lost and rebuilt. Seven replicas of today's data do not fit today's cluster at all.
    vary = {"pangu.replicas": [7, 3]}
    decision = feitian_sim.plan(small, vary, output=small.parent).decision
    found = [(variant.name, variant.candidate and variant.candidate.machines) for variant in decision.variants]
    assert found[0] == ("3", 10)
    # Uneven fill and the uncertainty of the sampled capacity cost a few percent.
    assert found[1] in (("7", 21), ("7", 22), ("7", 23))
    assert decision.chosen
    assert decision.chosen.candidate
    assert decision.chosen.binding
    assert decision.chosen.candidate.purchase_usd == 4 * (6000 + 4 * 18)
    assert decision.chosen.binding.requirement == FITS
    assert sum(year.add_units for year in decision.schedule) == 4


@pytest.mark.slow
def test_search_equals_the_grid_with_a_third_of_its_runs(small: Path) -> None:
    results = feitian_sim.plan(small, overrides=[QUICK_REPAIR], output=small.parent)
    chosen = results.decision.chosen
    assert chosen
    assert chosen.candidate
    assert chosen.binding
    assert chosen.binding.metric == "pangu.time_at_risk_s"
    evaluator = Evaluator(load(small, [QUICK_REPAIR]), small.parent / "grid")
    grid = [evaluated(evaluator, units) for units in range(46)]
    assert chosen.candidate.units == next(found.units for found, _ in grid if found.is_met)
    assert 3 * results.decision.evaluations <= sum(runs for _, runs in grid)


@pytest.mark.slow
def test_recommendation_holds_on_fresh_seeds_and_one_step_less_does_not(small: Path) -> None:
    results = feitian_sim.plan(small, overrides=[QUICK_REPAIR], output=small.parent)
    chosen = results.decision.chosen
    assert chosen
    assert chosen.candidate
    recommended = str(results.directory / results.decision.scenario_file)
    fresh = ["run", recommended, "--seed", "777", "--runs", "3", "-o", str(small.parent), "--no-figures", "-q"]
    assert invoke(fresh) == 0
    other = Evaluator(load(small, [QUICK_REPAIR], seed=777), small.parent / "fresh")
    assert not evaluated(other, chosen.candidate.units - 1)[0].is_met


@pytest.mark.slow
def test_resume_repeats_no_finished_run(small: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    executed: list[tuple[str, int]] = []
    execute = Task.execute

    def stop_at_the_third(task: Task) -> Any:
        executed.append((task.run_hash, task.run))
        if len(executed) == 3:
            raise KeyboardInterrupt
        return execute(task)

    monkeypatch.setattr(Task, "execute", stop_at_the_third)
    with pytest.raises(KeyboardInterrupt):
        planner.plan(small, (), {}, small.parent, planner.Options())
    (stopped,) = small.parent.glob("*.interrupted")
    small.unlink()
    decision, _ = planner.resume(stopped, planner.Options())
    assert decision.chosen
    assert decision.chosen.candidate
    assert decision.chosen.candidate.units == 4
    assert len(executed) == len(set(executed)) + 1 == decision.evaluations + 1


@pytest.mark.slow
def test_nothing_in_the_range_exits_with_1_and_the_nearest_candidate(
    small: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    arguments = ["plan", str(small), "--set", "plan.buy.max=2", "-o", str(small.parent), "--no-figures", "--json", "-q"]
    code = invoke(arguments)
    (variant,) = json.loads(capsys.readouterr().out)["variants"]
    assert (code, variant["candidate"]["units"], variant["binding"]["requirement"]) == (1, 2, FITS)


def test_default_clients_do_not_limit_the_grown_load(small: Path) -> None:
    reads = "load=[{kind: read, read_size: 1MiB, arrival: {kind: poisson, rate: 200/s}}]"
    clients = [
        Evaluator(load(small, [reads, *stated]), small.parent).grown(4).scenario.cluster.clients
        for stated in ([], ["cluster.clients={machines: 3}"])
    ]
    assert [each and each.per_server for each in clients] == [1, None]


@pytest.mark.parametrize(
    ("setting", "message"),
    [
        ("plan=null", "there is no section plan"),
        ("cluster.costs={}", "needs your prices"),
        ("expect=[durability.nines >= 11]", "needs failure rates"),
        ("expect=[pangu.read_latency_s.p99 < 1s]", "needs a load"),
    ],
)
def test_missing_input_is_reported_before_the_search(small: Path, setting: str, message: str) -> None:
    with pytest.raises(ScenarioError, match=message):
        planner.plan(small, (setting,), {}, small.parent / "out", planner.Options())
    assert not (small.parent / "out").exists()
