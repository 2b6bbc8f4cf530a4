"""`feitian check --coverage`: its counts agree with the facts of the run, and what never happened is named."""

import json
from collections import Counter
from dataclasses import replace
from pathlib import Path

import pytest

from feitian_sim.cli.exit_codes import ExitCode
from feitian_sim.cli.main import invoke
from feitian_sim.experiments.check.run_trial import evaluate_trial
from feitian_sim.experiments.check.seed_search import search_seeds
from feitian_sim.experiments.check.trial import TrialGenerator
from feitian_sim.kernel import Simulation
from feitian_sim.kuafu.facts import MethodTotals
from feitian_sim.scenario import load
from tests.support.paths import REPOSITORY

_CHECKS = REPOSITORY / "scenarios" / "check"
_NUWA = _CHECKS / "nuwa.yaml"


@pytest.mark.slow
def test_counting_changes_no_run():
    generator = TrialGenerator(load(_NUWA))
    for seed in range(4):
        plain, counted = (
            evaluate_trial(generator, generator.draw_trial(seed)),
            evaluate_trial(generator, generator.draw_trial(seed), coverage=True),
        )
        assert (plain.digest, plain.events) == (counted.digest, counted.events)
        assert not plain.exercised


@pytest.mark.slow
def test_the_counts_are_those_that_clients_and_servers_report():
    generator = TrialGenerator(load(_NUWA, ["load[0].operations=30", "check.end_early=null"]), "none")
    fault = {"kind": "machine-slow", "every": "1s", "duration": "1ms", "factor": 2, "target": {"machine": "r0/m0"}}
    errors: Counter[str] = Counter()
    calls: Counter[str] = Counter()

    def record(sim: Simulation) -> None:
        sim.facts.subscribe("nuwa.operation", lambda _, fact: errors.update([fact.error]))
        sim.facts.subscribe(MethodTotals, lambda _, fact: calls.update({fact.method: fact.calls}))

    counts = evaluate_trial(
        generator, replace(generator.draw_trial(0), faults=({**fault, "until": "3500ms"},)), record, coverage=True
    ).exercised
    assert counts["faults", "machine-slow"] == 3
    assert counts["messages", "nuwa.Write"] == calls["nuwa.Write"] > 0
    assert counts["rejections", "nuwa.no-node"] == errors["no-node"] > 0
    assert counts["messages", "authority.Revoke"] == counts["rejections", "zhongkui.forged"] == 0


@pytest.mark.slow
def test_times_and_seeds_are_summed():
    generator = TrialGenerator(load(_NUWA))
    found = search_seeds(generator, 0, 5, coverage=True).coverage
    each = [evaluate_trial(generator, generator.draw_trial(seed), coverage=True).exercised for seed in range(5)]
    for item, times in found.times.items():
        assert times == sum(counts.get(item, 0) for counts in each)
        assert found.seeds[item] == sum(counts.get(item, 0) > 0 for counts in each)
    assert "authority.Revoke" in found.list_unexercised("messages")
    assert "paxos.Accept" not in found.list_unexercised("messages")


@pytest.mark.release
def test_several_checks_have_one_coverage(capsys: pytest.CaptureFixture[str]):
    options = ["-n", "2", "--coverage", "--double", "0", "--no-shrink", "-q"]
    assert invoke(["check", str(_NUWA), str(_CHECKS / "calls.yaml"), *options, "--json"]) == ExitCode.DONE
    reported = json.loads(capsys.readouterr().out)
    assert [check["seeds"] for check in reported["checks"]] == [2, 2]
    assert reported["coverage"]["invariants"]["G4"]["seeds"] <= 4
    assert reported["coverage"]["messages"]["paxos.Heartbeat"]["seeds"] == 4
    assert reported["coverage"]["messages"]["workloads.RpcRequest"]["seeds"] == 2
    assert "zhongkui.forged" in reported["never_exercised"]["rejections"]
    assert invoke(["check", str(_NUWA), *options]) == ExitCode.DONE
    (line,) = (line for line in capsys.readouterr().out.splitlines() if line.startswith("rejections: "))
    assert "zhongkui.forged" in line.partition("never:")[2]


def test_a_folder_without_scenarios_is_rejected(tmp_path: Path, capsys: pytest.CaptureFixture[str]):
    assert invoke(["check", str(tmp_path), "-q"]) == ExitCode.REJECTED
    assert "has no file *.yaml" in capsys.readouterr().err


def test_what_was_never_evaluated_names_its_remedy(capsys: pytest.CaptureFixture[str]):
    invoke(["check", str(_NUWA), "-n", "1", "--profile", "none", "--double", "0", "--no-shrink", "-q"])
    lines = capsys.readouterr().out.splitlines()
    (place,) = (number for number, line in enumerate(lines) if line.startswith("never evaluated: NW9L: "))
    assert "add a load of kind lock" in lines[place + 1]
