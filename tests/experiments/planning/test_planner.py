"""``feitian plan`` on small clusters, against values by hand, a full grid, and fresh seeds."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import pytest

import feitian_sim
from feitian_sim.cli.main import invoke
from feitian_sim.experiments.kinds import resume
from feitian_sim.experiments.planning.alternatives import layouts
from feitian_sim.experiments.planning.document import FITS
from feitian_sim.experiments.planning.evaluation import Evaluation, Evaluator, Steps
from feitian_sim.experiments.planning.formulas import Formulas
from feitian_sim.experiments.planning.requirements import check_requirement
from feitian_sim.experiments.planning.screening import Policy, Screen
from feitian_sim.experiments.runs.task import DocumentTask, Task
from feitian_sim.kernel import ScenarioError
from feitian_sim.report.kinds.plan import describe_decision
from feitian_sim.scenario import load
from tests.support.paths import TEST_DATA
from tests.support.plan_steps import execute
from tests.support.small_plan import QUICK_REPAIR, SMALL
from tests.support.studies import plan

KEEP = "plan.keep=[redundancy, placement, repair]"
FAULTS = "faults=[{kind: disk-fail, rate: 2%/year, replace_after: 1d, target: {role: pangu.chunkserver, mode: all}}]"


@pytest.fixture
def small(tmp_path: Path) -> Path:
    path = tmp_path / "small.yaml"
    path.write_text(SMALL)
    return path


def evaluated(evaluator: Evaluator, units: int) -> tuple[Evaluation, int]:
    """Evaluate one purchase without the planner; also return the number of runs."""
    return execute(evaluator.evaluate(units))


@pytest.mark.slow
@pytest.mark.parametrize(
    ("scheme", "setting", "machines"),
    [
        # 4 TB * 1.5^2 = 9 TB, and a machine holds 80 % of 4 TB. One more machine is lost and rebuilt.
        ("replicas-7", "seed=2", 21),  # 19.69 + 1; seven replicas do not fit today's cluster at all
        ("rs-4-2", "pangu.dataset.bytes=7TB", 9),  # 15.75 TB * 1.5: 7.38 + 1
        ("replicas-3", "pangu.survey.fill_limit=68%", 11),  # 9.93 + 1
    ],
)
def test_capacity_alone_gives_the_purchase_by_hand(small: Path, scheme: str, setting: str, machines: int) -> None:
    vary: dict[str, tuple[str, ...]] = {"pangu.redundancy": (scheme,)}
    settings = setting, "pangu.chunk_size=64MiB", "pangu.max_pieces=20000", KEEP
    decision = plan(small, overrides=settings, axes=vary, output=small.parent).details
    chosen = decision.chosen
    assert chosen
    assert chosen.candidate
    assert chosen.binding
    assert (chosen.candidate.machines, chosen.candidate.purchase_usd) == (machines, (machines - 6) * (6000 + 4 * 18))
    assert (chosen.binding.requirement, chosen.binding.verdict, chosen.binding.note) == (FITS, "missed", "")
    assert sum(year.add_units for year in decision.schedule) == machines - 6


@pytest.mark.slow
def test_real_imbalance_costs_a_machine_and_is_named(small: Path) -> None:
    # Random placement of chunks of 8 GiB leaves about 7 % unusable. 21 machines need 98.4 %, and 24 need 85.6 %.
    evaluator = Evaluator(load(small, ["pangu.replicas=7", "pangu.placement=rack-spread"], lint=False), small.parent)
    assert evaluator.capacity(15).is_met, "by screening"
    short, enough = (evaluated(evaluator, units)[0] for units in (15, 18))
    assert (short.checks[0].result.value, enough.is_met) == ("missed", True)
    assert "reaches 80 % when machine" in short.notes["capacity"]


@pytest.mark.slow
def test_a_machine_that_cannot_be_rebuilt_is_reported_and_not_scheduled(small: Path) -> None:
    today = load(small, ["pangu.redundancy=rs-4-2", "pangu.dataset.bytes=1TB"], lint=False)
    six, seven = (Evaluator(today, small.parent).capacity(units) for units in (0, 1))
    assert six.is_met
    assert [(each.code, each.subject) for each in six.diagnostics + seven.diagnostics] == [("no-spare-domain", "machine")]
    assert not Evaluator(today, small.parent, needs_spare=True).capacity(0).is_met


@pytest.mark.slow
@pytest.mark.parametrize(("nines", "precisions"), [(5, [0.1]), (9, [0.1]), (7, [0.1, 0.02])])
def test_durability_is_refined_only_if_its_interval_includes_the_limit(
    small: Path, monkeypatch: pytest.MonkeyPatch, nines: int, precisions: list[float]
) -> None:
    queries = []

    original = DocumentTask.execute

    def assess(task: DocumentTask) -> dict[str, Any] | str:
        if not task.folder.name.startswith("durability"):
            return original(task)
        config = load(task.spec.path, task.spec.overrides).scenario.durability
        assert config
        queries.append(config.precision)
        figures = {"durability.nines": {"value": 7.05, "interval": [7.05 - config.precision, 7.2]}}
        return {"bottleneck": None, "method": "counting", "left_out": "", "figures": figures}

    monkeypatch.setattr(DocumentTask, "execute", assess)
    found, _ = evaluated(Evaluator(load(small, [FAULTS, f"expect=[durability.nines >= {nines}]"]), small.parent), 6)
    assert (queries, found.is_met) == (precisions, nines < 9)


@pytest.mark.slow
def test_a_failed_confirmation_continues_the_search(small: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    def incident(self: Evaluator, evaluation: Evaluation, effort: int) -> Steps[None]:
        # More runs show that three replicas need 20 more machines.
        is_slow = effort > 1 and "pangu.replicas=3" in self.today.overrides and evaluation.units < 20
        evaluation.checks.append(check_requirement(self.today.requirements[0], 1e6 if is_slow else 1.0))
        evaluation.incident_runs = effort * self.runs
        yield from ()

    monkeypatch.setattr(Evaluator, "_incident", incident)
    settings = (QUICK_REPAIR, KEEP, "question=Why?")
    result = plan(small, overrides=settings, axes={"pangu.replicas": ("3", "4")}, output=small.parent)
    decision = result.details
    # Four replicas: 11.25 + 1 machines.
    assert [(each.name, each.candidate and each.candidate.units) for each in decision.variants] == [("4", 7), ("3", 20)]
    assert decision.confirmation.verdict == "met"
    assert "Why?" not in (result.directory / decision.scenario_file).read_text()


@pytest.mark.slow
def test_search_equals_the_grid_with_a_third_of_its_runs(small: Path) -> None:
    slow_repair = "pangu.repair.disk_share=20%"
    results = feitian_sim.plan(small, overrides=[QUICK_REPAIR, slow_repair, KEEP], output=small.parent)
    chosen = results.decision.chosen
    assert chosen
    assert chosen.candidate
    assert chosen.binding
    assert chosen.binding.metric == "pangu.time_at_risk_s"
    evaluator = Evaluator(load(small, [QUICK_REPAIR, slow_repair], runs=2), small.parent / "grid")
    grid = [evaluated(evaluator, units) for units in range(chosen.candidate.units + 1)]
    assert [evaluation.units for evaluation, _ in grid if evaluation.is_met] == [chosen.candidate.units]
    # The rest of the grid of 46 purchases is evaluated only until it has cost three searches.
    while sum(runs for _, runs in grid) < 3 * results.decision.evaluations:
        assert len(grid) < 46
        grid.append(evaluated(evaluator, len(grid)))


@pytest.mark.slow
def test_recommendation_holds_on_fresh_seeds_and_one_step_less_does_not(small: Path) -> None:
    results = feitian_sim.plan(small, overrides=[QUICK_REPAIR, KEEP], output=small.parent)
    chosen = results.decision.chosen
    assert chosen
    assert chosen.candidate
    recommended = str(results.directory / results.decision.scenario_file)
    fresh = ["run", recommended, "--seed", "777", "--runs", "3", "-o", str(small.parent), "--no-figures", "-q"]
    assert invoke(fresh) == 0
    other = Evaluator(load(small, [QUICK_REPAIR], seed=777, runs=3), small.parent / "fresh")
    assert not evaluated(other, chosen.candidate.units - 1)[0].is_met


@pytest.mark.slow
def test_resume_repeats_no_finished_run(small: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    executed: list[tuple[str, int]] = []
    original = Task.execute

    def stop_at_the_third(task: Task) -> Any:
        executed.append((task.spec.run_hash, task.run))
        if len(executed) == 3:
            raise KeyboardInterrupt
        return original(task)

    monkeypatch.setattr(Task, "execute", stop_at_the_third)
    with pytest.raises(KeyboardInterrupt):
        plan(small, overrides=(KEEP,), output=small.parent)
    (stopped,) = small.parent.glob("*.interrupted")
    small.unlink()
    decision = resume(stopped).details
    assert decision.chosen
    assert decision.chosen.candidate
    assert decision.chosen.candidate.units == 4
    assessments = len(list(small.parent.glob("*/runs/design-*")))
    assert len(executed) == len(set(executed)) + 1 == decision.evaluations - assessments + 1


@pytest.mark.slow
def test_nothing_in_the_range_exits_with_1_and_the_nearest_candidate(
    small: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    arguments = ["plan", str(small), "--set", "plan.buy.max=2", "--set", KEEP, "-o", str(small.parent), "--json", "-q"]
    code = invoke([*arguments, "--no-figures"])
    (variant,) = json.loads(capsys.readouterr().out)["variants"]
    assert (code, variant["candidate"]["units"], variant["binding"]["requirement"]) == (1, 2, FITS)
    assert variant["candidate"]["purchase_usd"] is None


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
        ("cluster.costs={_replace: true}", "needs your prices"),
        ("expect=[durability.nines >= 11]", "needs failure rates"),
        ("expect=[pangu.read_latency_s.p99 < 1s]", "needs a load"),
        ("expect=[design.read_p99_repair_s < 1s]", "needs a load"),
        # 1 MB/s are 31.5 TB in a year, and 4 TB grow by 2 TB.
        (
            "load=[{kind: write, file_size: 1MB, lifetime: 1year, arrival: {kind: poisson, rate: 1/s}}]",
            r"keeps 31\.\d+ ?TB",
        ),
        ("load=[{kind: write, file_size: 1kB, arrival: {kind: poisson, rate: 1/s}}]", r"growth\.data adds 2 ?TB"),
    ],
)
def test_missing_input_is_reported_before_the_search(small: Path, setting: str, message: str) -> None:
    with pytest.raises(ScenarioError, match=message):
        plan(small, overrides=(setting,), output=small.parent / "out")
    assert not (small.parent / "out").exists()


def fake_incident(monkeypatch: pytest.MonkeyPatch, needed: dict[float, int]) -> None:
    """Let the first requirement be met from the ``needed`` units of each year on."""

    def incident(self: Evaluator, evaluation: Evaluation, _: int) -> Steps[None]:
        time_s = 1.0 if evaluation.units >= needed[self.years] else 1e6
        evaluation.checks.append(check_requirement(self.today.requirements[0], time_s))
        yield from ()

    monkeypatch.setattr(Evaluator, "_incident", incident)
    monkeypatch.setattr(Evaluator, "predict", lambda *_: {})


@pytest.mark.slow
@pytest.mark.parametrize(
    ("needed", "added", "verdict"),
    [({1: 0, 2: 0}, [1, 3], "met"), ({1: 9, 2: 12}, [9, 3], "met"), ({1: 13, 2: 12}, [12, 0], "missed")],
)
def test_every_year_meets_the_requirements_or_is_named(
    small: Path, monkeypatch: pytest.MonkeyPatch, needed: dict[float, int], added: list[int], verdict: str
) -> None:
    fake_incident(monkeypatch, needed)
    # Capacity: 6.15 TB need 5.77 + 1 machines, and 9.2 TB need 8.6 + 1.
    result = plan(small, overrides=(QUICK_REPAIR, KEEP, "pangu.dataset.bytes=4.1TB"), output=small.parent)
    today, *years = result.details.schedule
    assert [year.add_units for year in years] == added
    assert (today.verdict, years[0].verdict, years[1].verdict, result.outcome) == ("unevaluated", verdict, "met", verdict)
    assert ("In year 1," in describe_decision(result.details).answer) == (verdict == "missed")
    (chosen,) = result.details.variants
    assert [step.add_units for step in chosen.price_steps] == [4, sum(added) - 4]
    # Without a formula for the requirement, the sensitivity is simulated.
    assert not any(case.screened for case in result.details.sensitivity)


@pytest.mark.slow
def test_a_candidate_that_only_has_the_capacity_is_not_met(small: Path) -> None:
    evaluator = Evaluator(load(small, [QUICK_REPAIR]), small.parent)
    assert [evaluator.verdict(evaluator.capacity(units)) for units in (0, 9)] == ["missed", "unevaluated"]


@pytest.mark.slow
def test_a_plan_buys_no_machines_for_nines_that_a_policy_gives(tmp_path: Path) -> None:
    """329 TB x 1.5 / 0.8 / 48 TB + 1 = 14 machines hold the data with today's code; 0.1.0 bought 15 to the 8."""
    decision = plan(TEST_DATA / "plans" / "buys-nines.yaml", output=tmp_path).details
    chosen, today = decision.chosen, next(variant for variant in decision.variants if variant.is_today)
    assert chosen.candidate.units <= 6
    assert not chosen.candidate.screened
    assert "rs-4-2" in chosen.name or chosen.migration.written_bytes >= 120e12
    capacity, nines = today.price_steps
    assert (today.capacity_only.units, today.capacity_only.unmet[0].metric) == (6, "durability.nines")
    assert (capacity.add_units, capacity.add_units + nines.add_units) == (6, today.candidate.units)
    assert "pangu.repair.per_cluster" in nines.limit
    assert all(year.findings[-1].estimate.low >= 10.3 for year in decision.schedule[1:])
    assert all(not variant.accepted for variant in decision.variants if variant.screened)
    assert decision.evaluations < decision.policies / 2


@pytest.mark.slow
def test_a_steady_write_load_does_not_fill_the_cluster(tmp_path: Path) -> None:
    """50.5 GB x 3 fit into 5 x 40 GB x 0.8, and a write takes about a second."""
    path = TEST_DATA / "plans" / "writes-fill-cluster.yaml"
    # Without deletion, 250 writes would fill the five machines.
    decision = plan(path, overrides=(KEEP,), runs=2, confirm=False, output=tmp_path).details
    assert (decision.chosen.candidate.units, decision.chosen.candidate.verdict) == (0, "met")


@pytest.mark.slow
def test_faster_repair_must_meet_the_latency(small: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    def incident(self: Evaluator, evaluation: Evaluation, _: int) -> Steps[None]:
        is_faster = any("pangu.repair" in setting for setting in self.today.overrides)
        time_s = 1.0 if is_faster or evaluation.units >= 9 else 1e6
        evaluation.checks += map(check_requirement, self.today.requirements, (time_s, latency_s if is_faster else 0.1))
        yield from ()

    monkeypatch.setattr(Evaluator, "_incident", incident)
    monkeypatch.setattr(Evaluator, "predict", lambda *_: {})
    settings = (
        "expect=[pangu.time_at_risk_s < 4h, pangu.read_latency_s.p99 < 1s]",
        "load=[{kind: read, read_size: 1MiB, arrival: {kind: poisson, rate: 1/s}}]",
        "plan.keep=[redundancy, placement]",
    )
    for latency_s, units in ((0.5, 4), (2.0, 9)):
        chosen = plan(small, overrides=settings, output=small.parent / str(latency_s)).details.chosen
        assert (chosen.candidate.units, chosen.is_today) == (units, units == 9)


@pytest.mark.parametrize(
    ("settings", "schemes", "placements"),
    [
        ((), {"replicas-3", "replicas-4", "rs-4-2", "rs-6-3", "rs-8-3", "rs-8-4"}, {"pangu", "copyset"}),
        (("plan.keep=placement", "pangu.redundancy=rs-4-2"), {"rs-4-2"}, {"pangu"}),
        (("pangu.placement=random", "plan.keep=redundancy"), {"replicas-3"}, {"random"}),
    ],
)
def test_options_and_keep_pin_the_policy(
    small: Path, settings: list[str], schemes: set[str], placements: set[str]
) -> None:
    configs = [
        load(small, [*settings, *layout.settings], lint=False).scenario.pangu for layout in layouts(load(small, settings))
    ]
    assert ({config.scheme.name for config in configs}, {config.placement for config in configs}) == (schemes, placements)


def test_only_a_durability_requirement_allows_a_weaker_scheme(small: Path) -> None:
    names = [layout.names for layout in layouts(load(small, [FAULTS, "expect=[durability.nines >= 3]"]))]
    assert ("replicas-2",) in names


def test_the_formulas_give_the_values_by_hand(small: Path) -> None:
    formulas = Formulas(load(small, [FAULTS, "pangu.repair={per_cluster: 2, dispatch_cost: 0s}", "pangu.replicas=2"]))
    # Two copies at 50 MB/s restore the 8 TB / 6 of a machine, and the 8 TB / 12 of a disk in 6,667 s.
    assert formulas.repair(0, 0).rate == pytest.approx(100e6, rel=0.001)
    logs = formulas.predict(0, 0)
    timeout_s = load(small).scenario.pangu.heartbeat.timeout / 1e9
    assert 10 ** logs["pangu.time_at_risk_s"] == pytest.approx(timeout_s + 13_333, rel=0.01)
    # Either replica fails, and the other one while it waits for half of that time and for its own copy of 172 s.
    assert 10 ** -logs["durability.nines"] == pytest.approx(2 * 0.02 * 0.02 * (3333 + 172) / 31.5e6, rel=0.02)


def test_the_screen_corrects_a_formula_by_the_most_similar_simulation(small: Path) -> None:
    formulas, screen = Formulas(load(small, [FAULTS])), Screen()
    own, other = Policy("a", "p", ()), Policy("b", "p", ("x",))
    exact = [formulas.predict(units, 2)["durability.nines"] for units in (5, 9)]
    assert "pangu.read_latency_s.p99" not in screen.predict(own, formulas, 9, 2)
    screen.learn(other, formulas, 9, 2, {"durability.nines": (exact[1] + 2, None)})
    assert screen.predict(own, formulas, 9, 2)["durability.nines"].value == pytest.approx(exact[1] + 2)
    screen.learn(own, formulas, 5, 2, {"durability.nines": (exact[0] - 1, (exact[0] - 1.5, exact[0]))})
    predicted = screen.predict(own, formulas, 9, 2)["durability.nines"]
    assert (predicted.value, *predicted.interval) == pytest.approx((exact[1] - 1, exact[1] - 1.5, exact[1]))


def test_a_stated_repair_time_makes_the_nines_independent_of_the_data(small: Path) -> None:
    # Three orders of failure, each within a week of the last: 3 * 2 * 0.02^3 * (7 / 365)^2 = 1.8e-8 a year.
    formulas = Evaluator(load(small, [FAULTS, "durability.repair.time=7d"]), small.parent).formulas
    assert [formulas.predict(4, years)["durability.nines"] for years in (0, 2)] == pytest.approx([7.75, 7.75], abs=0.01)


@pytest.mark.slow
def test_a_repair_that_never_ends_misses_any_time_and_corrects_no_formula(small: Path) -> None:
    settings = ["cluster.racks=3", "cluster.machines_per_rack=1", "pangu.dataset.bytes=100GB"]
    evaluator = Evaluator(load(small, [*settings, "expect=[pangu.time_at_risk_s < 2d]"]), small.parent)
    before = evaluator.predict(1)
    candidate = evaluator.candidate(evaluated(evaluator, 0)[0])
    assert (candidate.verdict, candidate.is_restored) == ("missed", False)
    assert evaluator.predict(1) == before
