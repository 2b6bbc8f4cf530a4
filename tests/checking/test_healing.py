"""Design rule 10: a check requires health and normal cost after the faults, and a run says if it ends degraded."""

import subprocess

import pytest

from feitian_sim.checking.config import CheckConfig
from feitian_sim.checking.context import InvariantContext
from feitian_sim.checking.invariant import InvariantViolated
from feitian_sim.cli.main import invoke
from feitian_sim.experiments.check.checked import conclude
from feitian_sim.experiments.check.cost_limits import measure_scenario_limits
from feitian_sim.experiments.check.repeatability import check_repeatable
from feitian_sim.experiments.check.run_trial import evaluate_trial
from feitian_sim.experiments.check.seed_search import search_seeds
from feitian_sim.experiments.check.trial import Trial, TrialGenerator
from feitian_sim.kernel import MILLISECOND, SECOND, ScenarioError, noop
from feitian_sim.kernel.measures.diagnostic import create_degraded
from feitian_sim.nuwa.client import NuwaClient
from feitian_sim.nuwa.wiring import NuwaCell
from feitian_sim.replog.replicated_log import ReplicatedLog
from feitian_sim.runtime.invariants.healing import CostReturns, HealthReturns
from feitian_sim.runtime.status_facts import CostStatus, HealthStatus, Inspected
from feitian_sim.scenario import build, load, load_text
from tests.support.health import list_unhealthy
from tests.support.paths import REPOSITORY

CHECKS = REPOSITORY / "scenarios" / "check"
CONFIG = CheckConfig.model_validate({"converge": "4s", "liveness": {"after": "1s", "core": ["r0/m0"]}})


def inspect_each_second(invariant, facts) -> bool:
    """Return whether the invariant is violated by one of ``facts`` a second, from the end of the faults on."""
    handlers = invariant.build_subscriptions()
    try:
        for second, fact in enumerate(facts, 1):
            handlers[fact.kind](second * SECOND, fact)
            handlers[Inspected.kind](second * SECOND, Inspected(60 * SECOND))
    except InvariantViolated:
        return True
    return False


@pytest.mark.parametrize(
    ("machine", "backlogs", "has_progress", "is_violated"),
    [
        ("r0/m0", [0] * 5, False, True),
        ("r0/m0", [0] * 4, False, False),
        ("r9/m9", [0] * 9, False, False),
        ("r0/m0", [90, 80, 95, 70, 85], False, True),
        ("r0/m0", [90, 80, 60, 45, 40, 30, 20, 15], False, False),
        ("r0/m0", [10, 20, 30, 40, 50], True, False),
    ],
    ids=["stuck", "within-the-bound", "faulty-machine", "moving-target", "converging", "overloaded"],
)
def test_a_catch_up_must_converge(machine, backlogs, has_progress, is_violated):
    facts = [HealthStatus("a", "lags", False, machine, left, at * has_progress) for at, left in enumerate(backlogs)]
    assert inspect_each_second(HealthReturns(InvariantContext(CONFIG).core), facts) == is_violated


@pytest.mark.parametrize(
    ("values", "is_violated"), [([11] * 5, True), ([0, 0, 11, 11, 11], True), ([99, 99, 99, 99, 10, 10], False)]
)
def test_cost_may_be_high_only_during_the_recovery(values, is_violated):
    invariant = CostReturns(InvariantContext(CONFIG).core, {"watches": 10})
    assert inspect_each_second(invariant, [CostStatus("watches", value) for value in values]) == is_violated


def leak_timers(client):
    for _ in range(30):
        client._owner.call_later(60 * SECOND, noop)


def leak_watches(client):
    for _ in range(10):
        client.read("stat", "/missing", noop, watch=noop)


def start_storm(client):
    client._owner.call_later(MILLISECOND // 100, start_storm, client)


@pytest.mark.release
@pytest.mark.parametrize(
    ("leak", "invariant", "text"),
    [(leak_timers, "RG5", "timers"), (leak_watches, "RG5", "watches"), (start_storm, "G9", "budget")],
)
def test_work_that_each_reconnection_adds_is_found_shrunk_and_replayed(monkeypatch, tmp_path, leak, invariant, text):
    attach = NuwaClient._attach
    monkeypatch.setattr(NuwaClient, "_attach", lambda client: (attach(client), leak(client)))
    generator = TrialGenerator(load(CHECKS / "calls.yaml", ["check.invariants=[RG5]"]), "crash-heavy")
    result = search_seeds(generator, 0, 20, max_failures=1)
    assert [(finding.invariant, text in finding.text) for finding in result.failed] == [(invariant, True)]
    if leak is leak_watches:
        # It is shrunk and replayed like the other leak.
        return
    (saved,) = conclude(generator, result, 0, tmp_path).kept
    assert saved.replays
    assert saved.shrunk.faults == 1
    monkeypatch.undo()
    assert saved.replay() == ""


@pytest.mark.slow
def test_a_seed_whose_own_settings_cost_more_is_no_finding():
    generator = TrialGenerator(load(CHECKS / "nuwa.yaml"), "none")
    generator.limits = dict.fromkeys(measure_scenario_limits(generator), 1)
    assert not evaluate_trial(generator, generator.draw_trial(0)).failed


@pytest.mark.slow
def test_retransmissions_to_a_machine_that_stays_faulty_are_no_leak():
    text = "name: idle\nduration: 20s\ncluster: {racks: 2, machines_per_rack: 2}\nnuwa: {servers: 3}\ncheck: {}"
    generator = TrialGenerator(load_text(text))
    generator.limits = measure_scenario_limits(generator)
    flap = {"kind": "network-flap", "at": "1500ms", "period": "1487ms", "down": 0.8, "target": {"machine": "r0/m1"}}
    finding = evaluate_trial(generator, Trial(0, (flap,), (), after="3000000us", core=("r0/m0", "r1/m0", "r1/m1")))
    assert (finding.text, finding.evaluated["RG5"] > 0) == ("", True)


def test_the_name_caches_of_machines_are_no_leak_but_a_second_watch_is():
    platform = build(load_text("name: idle\nduration: 9s\ncluster: {racks: 5, machines_per_rack: 2}\nnuwa: {}"))
    nuwa = platform.context.cell(NuwaCell)
    platform.sim.run_until(SECOND)
    before = nuwa.measure_cost()
    for machine in platform.datacenter.machines:
        nuwa.agent(machine).resolver.follow("other", noop)
    platform.sim.run_until(2 * SECOND)
    assert nuwa.measure_cost() == before
    leak_watches(nuwa.agents[0].client)
    assert nuwa.measure_cost()["watches"] == before["watches"] + 10


def test_only_the_timers_of_running_processes_count(sim):
    running, dead, wire = map(sim.owner, ("running", "dead", "wire"))
    for owner in (running, dead, wire):
        owner.call_later(SECOND, noop)
        owner.start_timer(SECOND, noop)
        owner.start_timer(SECOND, noop).cancel()
    dead.kill()
    assert sim.count_scheduled(exclude=wire) == 2


@pytest.mark.slow
def test_a_seed_is_repeated_in_another_process_under_the_same_limits(monkeypatch):
    generator = TrialGenerator(load(CHECKS / "nuwa.yaml"), "none")
    generator.limits = {"events": 100}
    monkeypatch.setattr("feitian_sim.experiments.check.run_trial.measure_limits", lambda *_: {})
    finding = evaluate_trial(generator, generator.draw_trial(0))
    assert finding.invariant == "G9"
    assert check_repeatable(generator, {0: finding.digest}) == []


@pytest.mark.release
def test_one_other_process_repeats_all_seeds_and_a_difference_names_its_seed(monkeypatch):
    generator = TrialGenerator(load(CHECKS / "nuwa.yaml", ["check.limits={events: 1500}"]), "none")
    searched = {seed: evaluate_trial(generator, generator.draw_trial(seed)).digest for seed in range(3)}
    assert len({*searched.values()}) == 3
    children, run = [], subprocess.run

    def run_and_change_last_digest(*arguments, **options):
        children.append(done := run(*arguments, **options))
        done.stdout = done.stdout.replace(searched[2], "other")
        return done

    monkeypatch.setattr(subprocess, "run", run_and_change_last_digest)
    first, second = check_repeatable(generator, searched | {0: "earlier"})
    assert first.startswith("seed 0 gives different digests: the search earlier,")
    assert second.startswith("seed 2 ")
    assert "another process other;" in second
    assert check_repeatable(generator, {}) == []
    assert len(children) == 1


@pytest.mark.slow
def test_a_written_budget_and_number_of_seeds_are_used():
    generator = TrialGenerator(load(CHECKS / "nuwa.yaml", ["check.seeds=2", "check.limits={events: 100}"]), "none")
    assert [finding.invariant for finding in search_seeds(generator, 0, None).failed] == ["G9", "G9"]


@pytest.mark.slow
def test_a_member_that_stays_behind_under_load_is_found(monkeypatch):
    applied = ReplicatedLog.applied.fget
    monkeypatch.setattr(ReplicatedLog, "applied", property(lambda log: applied(log) // (1 if log.is_leader else 2)))
    generator = TrialGenerator(load(CHECKS / "busy-files.yaml", ["check.invariants=[RG4]"]), "none")
    assert "is behind its leader" in evaluate_trial(generator, generator.draw_trial(0)).text


CELL = """
name: cell
duration: 20s
cluster: {racks: 4, machines_per_rack: 1}
nuwa: {servers: 3}
pangu: {dataset: {bytes: 1GiB}}
fuxi: {masters: 2}
"""


@pytest.mark.parametrize(
    ("target", "restart_after", "expected"),
    [
        ("{role: nuwa.server, machine: r2/m0}", "1h", ["nuwa.server on r2/m0 is down at the end, which is tolerated"]),
        ("{role: nuwa.server, machine: r2/m0}", "1s", []),
        ("{role: pangu.master, mode: all}", "1h", ["at the end, pangu.master has no leader"]),
        ("{follower: fuxi.master}", "1h", ["fuxi.master has no standby at the end, which is tolerated"]),
        ("{role: fuxi.master, mode: all}", "1h", ["at the end, fuxi.master is down"]),
    ],
)
def test_a_run_reports_what_has_not_recovered(target, restart_after, expected):
    fault = f"faults: [{{kind: process-kill, at: 5s, restart_after: {restart_after}, target: {target}}}]"
    assert list_unhealthy(build(load_text(CELL + fault)).run()) == expected


@pytest.mark.slow
@pytest.mark.parametrize("model", ["explicit", "batched"])
@pytest.mark.parametrize(("duration", "is_degraded"), [("20s", True), ("30m", False)])
def test_the_first_screen_says_whether_the_run_ended_degraded(tmp_path, capsys, model, duration, is_degraded):
    (tmp_path / "loss.yaml").write_text(
        f"name: loss\nduration: {duration}\ncluster: {{racks: 6, machines_per_rack: 3}}\n"
        f"pangu: {{model: {model}, heartbeat: {{timeout: 30s}}, dataset: {{bytes: 2GiB}}}}\n"
        "faults: [{kind: machine-loss, at: 5s, target: {machine: r5/m2}}]"
    )
    invoke(["run", str(tmp_path / "loss.yaml"), "--no-figures", "-o", str(tmp_path)])
    output = capsys.readouterr().out
    assert ("Degraded" in output, "below full redundancy" in output) == (is_degraded, is_degraded)


@pytest.mark.parametrize("model", ["explicit", "batched"])
def test_lost_chunks_are_not_reported_as_waiting_for_repair(model):
    scenario = (
        "name: loss\nduration: 20s\ncluster: {racks: 6, machines_per_rack: 3}\n"
        f"pangu: {{model: {model}, replicas: 1, dataset: {{bytes: 8GiB}}}}\n"
        "faults: [{kind: machine-loss, at: 5s, target: {machine: r5/m2}}]"
    )
    result = build(load_text(scenario)).run()
    lost = int(result.tables.find_last("pangu.survival", "lost"))
    assert list_unhealthy(result) == [f"data was lost for good: {lost} of 128 chunks"]


@pytest.mark.parametrize(
    ("fault", "expected"),
    [
        ("kind: disk-hang, target: {machine: r2/m0, mode: all}", "nuwa.server on r2/m0 cannot write to its disk"),
        ("kind: process-pause, target: {role: pangu.chunkserver, machine: r3/m0}", "12 chunks below full redundancy"),
    ],
)
def test_a_run_reports_redundancy_that_exists_but_is_unusable(fault, expected):
    result = build(load_text(f"{CELL}faults: [{{at: 5s, duration: 1h, {fault}}}]")).run()
    assert any(expected in message for message in list_unhealthy(result))


def test_an_unknown_limit_is_rejected_with_the_closest_name():
    with pytest.raises(ScenarioError, match="sessions"):
        load_text(CELL + "check: {limits: {session: 5}}")


def test_the_screen_has_every_line_of_the_health(tmp_path, capsys, monkeypatch):
    problems = tuple(create_degraded("planted", f"problem {number}") for number in range(40))
    monkeypatch.setattr("feitian_sim.scenario.platform.wiring.diagnose_conditions", lambda _: problems)
    (tmp_path / "idle.yaml").write_text("name: idle\nduration: 1s\ncluster: {racks: 1, machines_per_rack: 1}")
    invoke(["run", str(tmp_path / "idle.yaml"), "--no-figures", "-o", str(tmp_path)])
    output = capsys.readouterr().out
    assert all(f"problem {number}\n" in output for number in range(40))
