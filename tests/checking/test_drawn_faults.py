"""Every kind of fault is drawn by some check, within the budget, and a budget that leaves no majority is rejected."""

from collections.abc import Collection
from pathlib import Path

import pytest

from feitian_sim.experiments.check.failure_scenario import format_scenario
from feitian_sim.experiments.check.run_trial import evaluate_trial
from feitian_sim.experiments.check.trial import TrialGenerator
from feitian_sim.faults.config import FAULT_CLASSES
from feitian_sim.faults.swarm.swarm import PROFILES
from feitian_sim.faults.swarm.trigger_sampler import TriggerKinds
from feitian_sim.kernel import ScenarioError
from feitian_sim.scenario import Loaded, load, load_text
from feitian_sim.scenario.lint.rules import check_fault_targets
from feitian_sim.scenario.partial_scenario import PartialScenario
from feitian_sim.scenario.source.parse import parse
from tests.support.paths import REPOSITORY

_KINDS = set(FAULT_CLASSES)
_REMEDY = "draw each kind in a family of faults/swarm/swarm.py: see the recipe in docs/development/recipes.md"
_CELL = """\
name: cell
duration: 1m
cluster: {racks: 5, machines_per_rack: 3, zones: 3, machine: {disks: 2}}
nuwa: {servers: 5}
pangu: {masters: 5}
fuxi: {}
check:
  budget: BUDGET
"""
_NARROW_PROFILES = [profile for profile in PROFILES if profile != "swarm"]
_LOSSES = ("machine-loss", "disk-fail", "disk-wiped")
#: Drawn settings take most of the time, and the faults have streams of their own.
_NO_SETTINGS = ("check.randomize=false", "check.knobs={_replace: true}")
_CHECKS = REPOSITORY / "scenarios" / "check"
_ODD_CLUSTERS = {
    "one-machine": "cluster: {racks: 1, machines_per_rack: 1}\nnuwa: {servers: 1}\ncheck: {}",
    "no-disks": "cluster: {racks: 1, machines_per_rack: 2, machine: {disks: 0}}\ncheck: {}",
    "some-disks": "cluster: {racks: 3, machines_per_rack: 2, machines: [{name: a, per_rack: 1}, "
    "{name: b, per_rack: 1, machine: {disks: 0}}]}\npangu: {}\nfuxi: {}\ncheck: {}",
    "short-phase": "cluster: {racks: 3, machines_per_rack: 1}\nnuwa: {servers: 3}\ncheck: {faults_until: 1us}",
    "knob-shrinks-group": "cluster: {racks: 3, machines_per_rack: 1}\nnuwa: {servers: 3}\n"
    "check: {knobs: {nuwa.servers: [1, 3]}}",
}


def _cell(budget: str, profile: str = "swarm", overrides: tuple[str, ...] = ()) -> TrialGenerator:
    return TrialGenerator(load_text(_CELL.replace("BUDGET", budget), overrides=overrides), profile)


def _drawn(generator: TrialGenerator, seeds: int) -> tuple[str, ...]:
    return tuple(sorted({line["kind"] for seed in range(seeds) for line in generator.draw_trial(seed).faults}))


@pytest.fixture(scope="module")
def trigger_kinds() -> TriggerKinds:
    """The census takes two runs, and does not depend on the profile."""
    return _cell("{servers_down: 1}").trigger_kinds


@pytest.mark.slow
def test_the_default_profile_draws_every_kind():
    generator = _cell("{servers_down: 1, disks_lost: 1}", overrides=_NO_SETTINGS)
    assert set(generator.fault_kinds) == _KINDS, _REMEDY
    assert _drawn(generator, 200) == generator.fault_kinds


@pytest.mark.slow
def test_the_shipped_checks_draw_every_kind():
    platform, fuxi, zones = (
        set(TrialGenerator(load(f"scenarios/check/{name}.yaml")).fault_kinds) for name in ("platform", "fuxi", "zones")
    )
    assert _KINDS - platform == {"process-launch-fail", "zone-loss", "zone-partition"} <= fuxi | zones, _REMEDY


@pytest.mark.slow
@pytest.mark.parametrize("profile", _NARROW_PROFILES)
def test_a_profile_draws_the_kinds_that_it_names(profile: str, trigger_kinds: TriggerKinds):
    generator = _cell("{servers_down: 1}", profile, overrides=_NO_SETTINGS)
    generator.trigger_kinds = trigger_kinds
    assert _drawn(generator, 100) == generator.fault_kinds


@pytest.mark.slow
def test_only_what_the_cluster_has_is_affected():
    generator = TrialGenerator(load("scenarios/check/nuwa.yaml", _NO_SETTINGS))
    assert _drawn(generator, 400) == generator.fault_kinds
    assert not {"disk-misdirect", "process-launch-fail"} & set(generator.fault_kinds)
    assert set(_LOSSES) <= set(generator.fault_kinds)


@pytest.mark.slow
def test_lost_disks_and_servers_that_stay_down_are_within_the_budget():
    generator, seen = _cell("{servers_down: 2, disk_loss_probability: 0.5}"), set()
    for seed in range(150):
        trial = generator.draw_trial(seed, settings=())
        lost = {
            fault["target"]["machine"]
            for fault in trial.faults
            if fault["kind"] in _LOSSES or fault.get("of") == "journal"
        }
        assert len(lost) <= trial.lost_instead
        for role in ("nuwa.server", "pangu.master"):
            members = set(generator.targets.roles[role])
            seen.add((len(members - set(trial.core)), len(members & lost)))
    assert seen == {(0, 0), (1, 0), (2, 0), (0, 1), (1, 1), (0, 2)}


@pytest.mark.parametrize(
    ("budget", "phrase", "right"),
    [
        ("{servers_down: 3}", ":8:26: ", "servers_down: 2, disks_lost: 0"),
        ("{servers_down: 2, disks_lost: 1}", "2 + disks_lost 1 = 3 of 5 members", "servers_down: 1, disks_lost: 1"),
        ("{disks_lost: 4}", "servers_down 2 (the default) + disks_lost 4 = 6", "servers_down: 0, disks_lost: 2"),
    ],
)
def test_a_budget_that_leaves_no_majority_is_rejected_with_one_that_does(budget: str, phrase: str, right: str):
    with pytest.raises(ScenarioError) as caught:
        _cell(budget)
    assert phrase in str(caught.value)
    assert right in str(caught.value)
    _cell(f"{{{right}}}")


def _assert_valid_draws(loaded: Loaded, seeds: range, profiles: Collection[str], *, triggers: bool = True) -> None:
    """The faults of these seeds parse, and pass the check of targets that a scenario file gets, under each profile."""
    generator, source = TrialGenerator(loaded), parse("{}", "drawn")[0]
    for seed in seeds:
        # Validating the settings takes most of the time, so all profiles share those of the first.
        settings = None
        for generator.profile in profiles:
            trial = generator.draw_trial(seed, triggers=triggers, settings=settings)
            settings = trial.knobs
            scenario = generator.build_scenario(trial).scenario
            assert [problem.message for problem in check_fault_targets(PartialScenario(scenario, source))] == [], (
                generator.profile,
                seed,
            )


@pytest.mark.slow
@pytest.mark.parametrize(("number", "name"), list(enumerate(sorted(path.name for path in _CHECKS.glob("*.yaml")))))
def test_the_draws_on_a_shipped_check_are_valid(number: int, name: str):
    """Besides the swarm, each check gets a seed and a profile of its own, since many have similar clusters."""
    profiles = ("swarm", _NARROW_PROFILES[number % len(_NARROW_PROFILES)])
    _assert_valid_draws(load(_CHECKS / name), range(number, number + 1), profiles, triggers=False)


@pytest.mark.slow
@pytest.mark.parametrize("name", _ODD_CLUSTERS)
def test_the_draws_on_an_odd_cluster_are_valid(name: str, tmp_path: Path):
    (tmp_path / "odd.yaml").write_text(f"name: odd\nduration: 20s\n{_ODD_CLUSTERS[name]}")
    loaded = load(tmp_path / "odd.yaml")
    _assert_valid_draws(loaded, range(4), PROFILES)
    generator = TrialGenerator(loaded, "amnesia")
    load_text(format_scenario(generator.dump_scenario(generator.draw_trial(0), "kept", "")))


@pytest.mark.slow
def test_no_draw_is_dropped_where_the_cluster_has_everything(monkeypatch: pytest.MonkeyPatch):
    """Dropping invalid draws must not hide a mistake in a family of faults."""
    loaded = load_text(_CELL.replace("BUDGET", "{servers_down: 1, disks_lost: 1}"), overrides=["fuxi.masters=3"])
    generators = [TrialGenerator(loaded, profile) for profile in PROFILES]
    for generator in generators[1:]:
        generator.trigger_kinds = generators[0].trigger_kinds
    validated = [generator.draw_trial(seed, settings=()) for generator in generators for seed in range(12)]
    monkeypatch.setattr("feitian_sim.experiments.check.trial._is_valid", lambda *_: True)
    assert validated == [generator.draw_trial(seed, settings=()) for generator in generators for seed in range(12)]


@pytest.mark.slow
def test_a_group_of_two_is_not_split_three_ways():
    """This seed draws a bridge partition of the two FuxiMasters, which ended the run with an unhandled error."""
    generator = TrialGenerator(load(_CHECKS / "fuxi.yaml"), "amnesia")
    finding = evaluate_trial(generator, generator.draw_trial(900_000))
    assert not finding.failed, finding.text


@pytest.mark.slow
def test_clients_stay_in_the_core_when_a_zone_stays_out():
    """The liveness invariants expect every client to be served, so no permanent fault may cut one off."""
    generator, kinds = TrialGenerator(load(_CHECKS / "zones.yaml")), set()
    clients = {f"clients/m{number}" for number in range(3)}
    for seed in range(60):
        trial = generator.draw_trial(seed, triggers=False, settings=())
        assert clients <= set(trial.core), seed
        if len(set(generator.targets.servers) - set(trial.core)) == 2:
            kinds.add(trial.faults[-1]["kind"])
    assert {"zone-loss", "network-partition"} <= kinds


@pytest.mark.slow
@pytest.mark.parametrize(
    ("check", "replicas", "survives_a_loss"), [("blocks", 3, True), ("blocks", 2, False), ("chunks", 2, True)]
)
def test_disks_are_lost_only_within_the_drawn_redundancy(check: str, replicas: int, survives_a_loss: bool):
    """A random access file with two replicas takes writes on one."""
    generator = TrialGenerator(load(_CHECKS / f"{check}.yaml"))
    trials = [generator.draw_trial(seed, triggers=False, settings=(("pangu.replicas", replicas),)) for seed in range(15)]
    assert any(line["kind"] in _LOSSES for trial in trials for line in trial.faults) == survives_a_loss
