"""`feitian check`: silent where nothing is wrong, finds a planted bug, makes it small, and what is small fails again."""

import json
from dataclasses import replace
from pathlib import Path

import pytest

from feitian_sim.cli.exit_codes import ExitCode
from feitian_sim.cli.main import invoke
from feitian_sim.experiments.check.run_trial import evaluate_trial
from feitian_sim.experiments.check.shrink import minimise
from feitian_sim.experiments.check.trial import TrialGenerator
from feitian_sim.kernel import ScenarioError, Simulation
from feitian_sim.scenario import load, load_text
from feitian_sim.scenario.platform.wiring import Platform
from tests.support.paths import REPOSITORY
from tests.tools.mutants.mutant import planted
from tests.tools.mutants.table import MUTANTS

_CHECKS = REPOSITORY / "scenarios" / "check"
_NUWA = _CHECKS / "nuwa.yaml"
_NOOPS = next(mutant for mutant in MUTANTS if mutant.id == "NW-03")


@pytest.mark.release
def test_nothing_is_found_where_nothing_is_wrong(capsys: pytest.CaptureFixture[str]):
    assert (
        invoke(["check", str(_NUWA), "--seed", "40", "--seeds", "16", "--double", "1", "--json", "-q"]) == ExitCode.DONE
    )
    reported = json.loads(capsys.readouterr().out)
    assert reported["seeds"] == 16
    assert reported["failed"] == []
    assert reported["not_repeatable"] == []
    assert reported["never_evaluated"] == []
    assert reported["reached"]["two members led at one time"] > 0


@pytest.mark.release
def test_a_planted_bug_is_found_shrunk_and_replayed(tmp_path: Path, capsys: pytest.CaptureFixture[str]):
    with planted(_NOOPS) as ran:
        seeds = ["--seed", "4", "--seeds", "4"]
        reported = invoke(["check", str(_NUWA), *seeds, "-q", "-o", str(tmp_path), "--double", "0", "--json"])
        emitted = json.loads(capsys.readouterr().out)
        assert reported == ExitCode.FAILED
        first = emitted["failed"][0]
        assert first["invariant"] in ("NW1", "NW8", "NW5")
        assert first["replays"]
        assert first["faults"] <= 3
        assert first["operations"] <= 10
        # Each run needs a folder of its own: a finished one would be reused, since no source file changes.
        for folder in ("first", "second"):
            assert invoke(["run", first["scenario"], "--no-figures", "-o", str(tmp_path / folder)]) == ExitCode.FAILED
            assert f"{first['invariant']} (" in " ".join(capsys.readouterr().out.split())
    assert ran.hits
    # Without the bug the same scenario holds.
    assert invoke(["run", first["scenario"], "-o", str(tmp_path / "run"), "--no-figures", "-q"]) == ExitCode.DONE


@pytest.mark.slow
def test_oracles_change_nothing():
    generator = TrialGenerator(load(_NUWA, ["check.end_early=null"]))
    # The order of ties is part of the check section, which the other run is without; so are an early end and elision.
    watched = generator.build_scenario(replace(generator.draw_trial(3), ties=False, elide=False))
    alone = replace(watched, scenario=watched.scenario.model_copy(update={"check": None}))
    digests = []
    for loaded in (watched, alone):
        platform = Platform(loaded, 0, tables=False)
        platform.simulate()
        digests.append(platform.sim.facts.digest())
    assert digests[0] == digests[1]


@pytest.mark.slow
def test_a_trial_is_the_same_from_its_file():
    from feitian_sim.experiments.check.failure_scenario import format_scenario
    from feitian_sim.scenario import load_text

    generator = TrialGenerator(load(_NUWA))
    trial = generator.draw_trial(11)
    read = load_text(format_scenario(generator.dump_scenario(trial, "again", "?")), _CHECKS, "again.yaml")
    platform = Platform(read, 0, tables=False)
    platform.simulate()
    assert platform.sim.facts.digest() == evaluate_trial(generator, trial).digest


@pytest.mark.release
def test_a_trial_that_is_cut_short_is_the_same_from_its_file():
    """With drawn ties, a stop for a sample changes the order of later events."""
    from feitian_sim.experiments.check.failure_scenario import format_scenario

    generator = TrialGenerator(load(_CHECKS / "monitoring.yaml"))
    trial = replace(generator.draw_trial(19), after=None, core=(), duration="12000ms", invariants=("SN2",))
    platform = Platform(load_text(format_scenario(generator.dump_scenario(trial, "short", "?"))), 0, tables=False)
    platform.simulate()
    assert platform.sim.facts.digest() == evaluate_trial(generator, trial).digest


@pytest.mark.slow
def test_a_trial_finds_its_files_from_another_folder(tmp_path: Path):
    from feitian_sim.experiments.check.failure_scenario import format_relocated_scenario

    generator = TrialGenerator(load(_CHECKS / "queries.yaml"))
    file = tmp_path / "again.yaml"
    trial = generator.draw_trial(0, triggers=False)
    file.write_text(format_relocated_scenario(generator.dump_scenario(trial, "again", "?"), generator.loaded, tmp_path))
    assert sorted(load(file).inputs.values()) == sorted(generator.loaded.inputs.values()) != []


@pytest.mark.slow
def test_what_is_cut_short_in_its_first_phase_still_loads():
    """An error in the platform's code has no invariant to name, and may come long before anything is healed."""
    from feitian_sim.experiments.check.failure_scenario import format_scenario
    from feitian_sim.scenario import load_text

    generator = TrialGenerator(load(_NUWA))
    trial = replace(generator.draw_trial(11), after=None, core=(), duration="300ms")
    read = load_text(format_scenario(generator.dump_scenario(trial, "short", "?")), _CHECKS, "short.yaml")
    platform = Platform(read, 0, tables=False)
    platform.simulate()
    assert platform.sim.facts.digest() == evaluate_trial(generator, trial).digest
    assert platform.sim.now == 300_000_000


@pytest.mark.slow
def test_seeds_differ_and_repeat():
    generator = TrialGenerator(load(_NUWA))
    assert generator.draw_trial(1) == generator.draw_trial(1)
    assert (
        evaluate_trial(generator, generator.draw_trial(1)).digest
        != evaluate_trial(generator, generator.draw_trial(2)).digest
    )


@pytest.mark.parametrize(
    ("arguments", "phrase"),
    [
        (["--profile", "swarn"], "there is no profile 'swarn'"),
        (["--seeds", "0"], "--seeds"),
        (["--set", "check.budget.servers_down=4"], "4 of 5 members of nuwa.server cannot be survived"),
        (["--set", "check.budget.disks_lost=1"], "servers_down 2 + disks_lost 1 = 3 of 5 members of nuwa.server cannot"),
        (["--set", "check.profile=swarn"], "did you mean swarm?"),
        (["--set", "check.invariants=[NW99]"], "there is no invariant 'NW99'"),
    ],
)
def test_bad_input_is_rejected(arguments: list[str], phrase: str, capsys: pytest.CaptureFixture[str]):
    assert invoke(["check", str(_NUWA), "-q", *arguments]) == ExitCode.REJECTED
    assert phrase in capsys.readouterr().err


def test_the_usual_budget_can_be_survived_by_every_log():
    """Pangu has three masters, of which one may be down."""
    text = "name: usual\nduration: 1h\ncluster: {racks: 5, machines_per_rack: 2}\npangu: {}\ncheck: {}\n"
    check = load_text(text).scenario.check
    assert check is not None
    assert [check.budget.compute_max_down(members) for members in (1, 3, 5, 7)] == [0, 1, 2, 2]


_USUAL = """
name: usual
cluster: {racks: 4, machines_per_rack: 2}
pangu: {}
load: [{kind: write, file_size: 1MiB, clients: 1, think: 1s}]
"""


@pytest.mark.slow
def test_default_timeouts_in_a_short_run_raise_no_false_alarm():
    """In seed 3 a server stays away. Pangu waits for it for 15 minutes, so no repair can be due."""
    generator = TrialGenerator(load_text(f"{_USUAL}duration: 20s\ncheck: {{}}\n"))
    finding = evaluate_trial(generator, generator.draw_trial(3))
    assert not finding.failed, finding.text
    assert finding.evaluated["PG1"]
    assert "recovery is NOT checked" in generator.note
    assert "pangu.heartbeat.timeout 900s" in generator.note


@pytest.mark.slow
def test_a_bound_that_is_too_short_is_kept_with_a_warning():
    # Only the invariants of repair: a write that meets a dead server can outlast this bound too, and PG8L would be first.
    check = "{converge: 5s, invariants: [PG3, PG3c]}"
    generator = TrialGenerator(load_text(f"{_USUAL}duration: 20s\ncheck: {check}\n"))
    assert evaluate_trial(generator, generator.draw_trial(7, settings=())).invariant in ("PG3", "PG3c")
    assert "may fail for that reason alone" in generator.note


@pytest.mark.slow
def test_the_default_bound_grows_with_the_timeouts_of_a_long_run():
    generator = TrialGenerator(load_text(f"{_USUAL}duration: 1h\ncheck: {{}}\n"))
    trial = generator.draw_trial(0)
    assert trial.invariants is None
    assert generator.dump_scenario(trial, "kept", "")["check"]["converge"] == "2700000000us"


def test_a_folder_that_cannot_be_written_is_rejected_before_the_hunt(tmp_path: Path, capsys: pytest.CaptureFixture[str]):
    there = tmp_path / "there"
    there.write_text("")
    assert invoke(["check", str(_NUWA), "-q", "--seeds", "100000", "-o", str(there)]) == ExitCode.REJECTED
    assert "is a file: results need a folder" in capsys.readouterr().err


@pytest.mark.slow
def test_a_scenario_that_fails_by_itself_is_notified():
    from feitian_sim.experiments.check.seed_search import check_without_faults

    with planted(next(mutant for mutant in MUTANTS if mutant.id == "OWN-18")):
        # So much is asked of one seed that two clients certainly meet.
        generator = TrialGenerator(load(_NUWA, ["load[0].operations=40"]))
        with pytest.raises(ScenarioError, match="fails without any fault"):
            check_without_faults(generator)
    assert not check_without_faults(generator).failed


@pytest.mark.parametrize("needed", [[3], [1, 7], [0, 4, 9], []])
def test_what_is_not_needed_is_left_out(needed: list[int]):
    requested: list[int] = []

    def fails(items: list[int]) -> bool:
        requested.append(len(items))
        return all(item in items for item in needed)

    assert minimise(list(range(10)), fails) == needed
    assert max(requested) < 10


@pytest.mark.slow
def test_a_run_whose_time_stands_still_is_stopped():
    def spin(sim: Simulation) -> None:
        sim.call_later(0, spin, sim)

    generator = TrialGenerator(load(_NUWA, ["check.invariants=[NW1]"]))
    finding = evaluate_trial(generator, generator.draw_trial(0), lambda sim: sim.call_later(1000, spin, sim))
    assert (finding.invariant, finding.time_ns) == ("G8", 1000)


@pytest.mark.slow
def test_a_preloaded_file_that_was_moved_is_in_the_tree_of_the_next_master():
    """OTS renames the preloaded files of the table in which OSS keeps its objects."""
    text = """
name: moved
duration: 20s
cluster: {racks: 4, machines_per_rack: 2}
pangu: {dataset: {bytes: 64MiB, file_size: 32MiB}}
fuxi: {}
ots: {workers: 2}
oss: {servers: 2}
load: [{kind: objects, clients: 1, start: 19s, objects: 20, size: 50kB}]
faults: [{kind: process-kill, at: 8s, target: {leader: pangu.master}}]
check: {keep_faults: true, profile: none, invariants: [PG8T]}
"""
    generator = TrialGenerator(load_text(text))
    finding = evaluate_trial(generator, generator.draw_trial(0))
    assert not finding.failed, finding.text
    assert finding.probes["a master took over"]
    assert finding.probes["a file was renamed"]


def test_a_misspelt_knob_is_rejected_with_its_line():
    with pytest.raises(ScenarioError, match=r":7:\d+: unknown key 'windw'.*did you mean 'window'"):
        load_text(f"{_USUAL}duration: 20s\ncheck: {{knobs: {{nuwa.log.windw: [1, 2]}}}}\n")


@pytest.mark.slow
def test_the_line_that_replays_a_seed_has_the_settings(tmp_path: Path, capsys: pytest.CaptureFixture[str]):
    file = tmp_path / "usual.yaml"
    file.write_text(f"{_USUAL}duration: 20s\ncheck: {{randomize: false}}\n")
    invoke(["check", str(file), "--set", "check.converge=5s", "--seed", "7", "-n", "1", "--no-shrink", "--double", "0"])
    out = capsys.readouterr().out
    assert f"replay it: feitian check {file} --set check.converge=5s --profile swarm --seed 7" in out
    assert "FAILED" in out


def test_an_invariant_can_be_looked_up(capsys: pytest.CaptureFixture[str]):
    assert invoke(["explain", "ZG8"]) == invoke(["list", "invariants"]) == 0
    out = capsys.readouterr().out
    assert "zhongkui.renew_before" in out
    assert "PG10" in out


def test_an_invariant_that_is_named_and_cannot_be_evaluated_is_rejected(capsys: pytest.CaptureFixture[str]):
    assert invoke(["check", str(_NUWA), "-q", "--no-shrink", "--set", "check.invariants=[NW1, PG3]"]) == ExitCode.REJECTED
    assert "PG3 needs pangu" in capsys.readouterr().err


@pytest.mark.parametrize(
    ("liveness", "phrase"),
    [("{after: 1s, core: [r9/m0]}", "there is no machine 'r9/m0'"), ("{after: 5m, core: [r0/m0]}", "the run is over")],
)
def test_a_second_phase_that_would_check_nothing_is_rejected(liveness: str, phrase: str):
    with pytest.raises(ScenarioError, match=phrase):
        load(_NUWA, [f"check.liveness={liveness}"])
