"""Settings that a check draws from the ranges that options declare."""

import json
from collections.abc import Iterator
from functools import cache
from typing import Any

import pytest
from ruamel.yaml import YAML

from feitian_sim.experiments.check.aim import focus
from feitian_sim.experiments.check.knobs import Knobs
from feitian_sim.experiments.check.run_trial import evaluate_trial
from feitian_sim.experiments.check.trial import TrialGenerator
from feitian_sim.kernel import KIB, MILLISECOND, SECOND, Stream
from feitian_sim.kernel.settings.knobs import Cost, Interval, Knob, Scales, Threshold
from feitian_sim.pangu.placement import POLICIES
from feitian_sim.scenario import load, load_text
from feitian_sim.scenario.platform.wiring import Platform
from feitian_sim.scenario.source.extends import PRESETS
from feitian_sim.scenario.subsystems import SUBSYSTEMS
from tests.support.paths import REPOSITORY

_CHECKS = REPOSITORY / "scenarios" / "check"
_SCALES = Scales(sizes=(40 * KIB,), pace_ns=100 * MILLISECOND, total_pace_ns=60 * MILLISECOND, phase_ns=16 * SECOND)

#: The numbers of presets that no check draws, and why.
_NOT_DRAWN = {
    "nuwa.servers": "it decides the targets and the budget of faults; the checks have groups of three and of five",
    "nuwa.log.election_timeout": "it is the unit of the times of faults; the checks have different ones",
    "nuwa.request_deadline": "it must fit nuwa.session, which is not drawn either",
    "fuxi.jobs.attempts": "with fewer, jobs end at their first fault; the checks have jobs that use up all attempts",
    "cluster.usable_disk_size": "it only makes disks smaller when the cluster is described; no server reads it",
}


@cache
def _generator(name: str, *overrides: str) -> TrialGenerator:
    return TrialGenerator(load(_CHECKS / f"{name}.yaml", overrides))


def _values(knob: Knob, current: int) -> set[int]:
    stream = Stream(1)
    return {knob.draw(stream, current, _SCALES) for _ in range(300)}


@pytest.mark.parametrize(
    ("knob", "current", "low", "high"),
    [
        (Interval(), 300 * SECOND, SECOND, 8 * SECOND),
        (Interval(), SECOND, SECOND // 2, SECOND),
        (Cost(), 100_000, 200_000, 2 * MILLISECOND),
        (Cost(background=True), MILLISECOND, 2 * MILLISECOND, 60 * MILLISECOND),
        (Threshold("1kB", "1MB"), 5, 1000, 1_000_000),
    ],
)
def test_a_range_reaches_both_ends_and_no_further(knob: Knob, current: int, low: int, high: int):
    values = _values(knob, current)
    assert (min(values), max(values)) == (low, high)


def test_a_threshold_falls_on_both_sides_of_a_size_of_the_loads():
    assert {40 * KIB - 1, 40 * KIB} <= _values(Threshold("1kB", "1MB"), 5)


@pytest.mark.slow
def test_a_fast_load_after_the_faults_does_not_narrow_the_range_of_costs():
    def costs(*loads: str) -> set[str]:
        knobs = _generator("databases", f"load=[{', '.join(loads)}]").knobs
        drawn = (dict(knobs.draw(Stream(seed), Stream(seed))) for seed in range(12))
        return {value for settings in drawn for key, value in settings.items() if key.endswith("apply_cpu")}

    during = "{kind: rds-bank, name: during, database: bank, think: 200ms}"
    after = "{kind: rds-bank, name: after, database: bank, think: 1ms, start: 26s}"
    assert costs(during, after) == costs(during) != set()


def test_background_work_is_sized_for_all_loads_together():
    """Regression: one operation each 50 ms in each of two loads leaves 25 ms; with 50 ms a standby never catches up."""
    loads = [f"{{kind: rds-bank, name: {name}, database: bank, clients: 4, think: 200ms}}" for name in "ab"]
    knobs = _generator("databases", f"load=[{', '.join(loads)}]").knobs
    (option,) = (option for option in knobs.options if option.key.endswith("replication.apply_cpu"))
    stream = Stream(1)
    assert max(option.knob.draw(stream, 1000, knobs._scales) for _ in range(50)) == 25 * MILLISECOND


def _flatten(value: Any, key: str = "") -> Iterator[tuple[str, Any]]:
    if isinstance(value, dict):
        for name, item in value.items():
            yield from _flatten(item, f"{key}.{name}" if key else name)
    else:
        yield key, value


def _list_values(name: str) -> Iterator[tuple[str, Any]]:
    """Yield the keys that a check lists or that its focus declares, each with the values that seeds give it."""
    generator = _generator(name)
    for key, values in generator.check.knobs.items():
        yield from ((key, value) for value in values)
    for option in generator.knobs.options:
        if option.system in focus(generator.loaded.scenario):
            current = getattr(option.section, option.name)
            stream = Stream(1)
            yield option.key, current
            yield from ((option.key, option.knob.draw(stream, current, _SCALES)) for _ in range(100))


@pytest.mark.slow
def test_the_checks_draw_every_key_that_a_preset_sets():
    """A boolean or enumerated key must take the preset's value and another one."""
    drawn: dict[str, set[str]] = {}
    for name in ("pangu", "coded-writes", "three", "calls", "gangs", "monitoring", "databases"):
        for setting, values in _list_values(name):
            for key, value in _flatten(values, setting.replace("databases[0]", "defaults")):
                drawn.setdefault(key, set()).add(str(value))
    missing = set()
    for path in PRESETS.values():
        for key, value in _flatten(YAML(typ="safe").load(path)):
            if key.startswith(("extends", "x-")):
                continue
            values = drawn.get(key, set())
            # half-timeout stands for a duration.
            is_choice = str(value).replace("-", "").replace("+1", "").isalpha() and value != "half-timeout"
            if is_choice and key not in _NOT_DRAWN:
                assert {str(value)} < values, f"{path.stem} sets {key}: {value}, and the checks draw {values}"
            elif not values:
                missing.add(key)
    assert missing == set(_NOT_DRAWN)


def test_every_placement_policy_is_drawn_unless_the_scenario_chooses_one():
    policies = {str(value): value for key, value in _list_values("chunks") if key == "pangu.placement"}.values()
    assert {policy if isinstance(policy, str) else policy["kind"] for policy in policies} == set(POLICIES)
    assert all(_generator("chunks").knobs.apply_valid((("pangu.placement", policy),))[0] for policy in policies)
    assert "pangu.placement" not in {option.key for option in _generator("chunks", "pangu.placement=hdfs").knobs.options}


@pytest.mark.slow
@pytest.mark.parametrize(
    ("key", "override"),
    [
        ("pangu.reclaim_after", "check.knobs={pangu.reclaim_after: [0s, 1s], nuwa.log.window: [1, 4, 16]}"),
        ("pangu.lease", "check.knobs={pangu.lease: [400ms, 500ms], nuwa.log.window: [1, 4, 16]}"),
        ("pangu.hot", "pangu.hot={copies: 2}"),
    ],
)
def test_adding_a_key_does_not_shift_the_other_draws(key: str, override: str):
    listed = "check.knobs={nuwa.log.window: [1, 4, 16]}"

    def draw_others(*overrides: str) -> list[dict[str, Any]]:
        trials = (_generator("chunks", *overrides).draw_trial(seed, triggers=False) for seed in range(4))
        return [{name: value for name, value in trial.knobs if not name.startswith(key)} for trial in trials]

    added = (override,) if override.startswith("check") else (listed, override)
    assert draw_others(*added) == draw_others(listed)


def test_drawn_checkpoints_reach_the_run_and_the_saved_trial():
    generator = _generator("fuxi")
    key = next(option.key for option in generator.knobs.options if option.name == "checkpoint_every")
    trial = generator.draw_trial(0, triggers=False, settings=((key, "30ms"),))
    saved = load_text(json.dumps(generator.dump_scenario(trial, "saved", "Same?"))).scenario
    assert saved.load == generator.build_scenario(trial).scenario.load != generator.loaded.scenario.load


@pytest.mark.slow
def test_fewer_servers_stay_down_with_less_drawn_redundancy():
    def count_smallest_core(redundancy: str) -> int:
        settings = (("pangu.redundancy", redundancy),)
        return min(
            len(_generator("chunks").draw_trial(seed, triggers=False, settings=settings).core) for seed in range(20)
        )

    assert count_smallest_core("replicas-2") > count_smallest_core("replicas-3")


@pytest.mark.slow
def test_every_system_declares_ranges():
    options = [option for name in ("everything", "drains") for option in _generator(name).knobs.options]
    assert {option.system for option in options} == {"kuafu", *(subsystem.name for subsystem in SUBSYSTEMS)}
    # These give up a guarantee, or need a smaller fault budget.
    assert not {"acknowledged_by", "allow_data_loss", "replicas", "order"} & {option.name for option in options}


@pytest.mark.slow
def test_seeds_change_mostly_the_focus_and_few_clients_give_up():
    knobs = _generator("tables").knobs
    drawn = [knobs.draw(Stream(seed), Stream(seed)) for seed in range(60)]
    keys = [key for settings in drawn for key, _ in settings]
    assert () in drawn
    assert sum(key.startswith("ots.") for key in keys) > 2 * sum(key.startswith("nuwa.") for key in keys) > 0
    assert 0 < sum(knobs.apply_valid(settings)[1].ots.client.gives_up_early for settings in drawn) <= 20


def test_of_two_settings_in_conflict_the_first_stays():
    small, shared, threads = ("oss.small", "200KiB"), ("oss.shared_file", "100KiB"), ("ots.threads", 1)
    knobs = _generator("objects").knobs
    assert knobs.apply_valid((small, shared, threads))[0] == (small, threads)
    assert knobs.apply_valid((shared, small))[1].oss.shared_file == 100 * KIB


@pytest.mark.slow
def test_a_saved_trial_has_the_settings_that_ran():
    generator = _generator("everything")
    trial = max((generator.draw_trial(seed, triggers=False) for seed in range(4)), key=lambda trial: len(trial.knobs))
    saved = load_text(json.dumps(generator.dump_scenario(trial, "saved", "Same?")), _CHECKS).scenario
    assert (
        saved.collect_configs()
        == generator.build_scenario(trial).scenario.collect_configs()
        != generator.loaded.scenario.collect_configs()
    )


def test_only_listed_values_are_drawn_without_randomize():
    loaded = load(_CHECKS / "three.yaml", ["check.randomize=false"])
    knobs = Knobs(loaded, ("nuwa",), 100 * MILLISECOND)
    keys = {key for seed in range(5) for key, _ in knobs.draw(Stream(seed), Stream(seed))}
    assert keys == set(loaded.scenario.check.knobs)


@pytest.mark.slow
def test_a_trial_with_settings_and_delays_replays_with_the_same_digest():
    generator = _generator("three")
    trials = map(generator.draw_trial, range(50))
    trial = next(
        drawn for drawn in trials if len(drawn.knobs) > 6 and any(line["kind"] == "random-delay" for line in drawn.faults)
    )
    platform = Platform(load_text(json.dumps(generator.dump_scenario(trial, "saved", "Same?"))), 0, tables=False)
    platform.simulate()
    assert platform.sim.facts.digest() == evaluate_trial(generator, trial).digest
