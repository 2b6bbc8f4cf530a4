"""The recovery bound of a check follows from the markers of the scenario's timeouts."""

import json

import pytest

from feitian_sim.checking.config import CheckConfig
from feitian_sim.experiments.check.aim import is_duration
from feitian_sim.experiments.check.run_trial import evaluate_trial
from feitian_sim.experiments.check.timeouts import TIMEOUTS_PER_RECOVERY, find_recovery_mark, find_waits
from feitian_sim.experiments.check.trial import TrialGenerator
from feitian_sim.kernel import SECOND, Distribution, Duration
from feitian_sim.kernel.settings.marks import WaitsWith
from feitian_sim.kernel.settings.types import parse_default
from feitian_sim.kernel.units import parse_duration
from feitian_sim.kuafu.config import KuafuConfig
from feitian_sim.scenario import Scenario, load_text
from feitian_sim.scenario.invariants import list_invariants
from feitian_sim.scenario.source.extends import PRESETS
from feitian_sim.scenario.subsystems import SUBSYSTEMS
from tests.support.declared_keys import list_declared_keys, list_models
from tests.tools.preset_checks import create_scenario

_CELL = """
name: cell
cluster: {racks: 3, machines_per_rack: 1, machine: {disks: 1, disk: ssd-1tb}, clients: {machines: 2}}
load:
  - {kind: nuwa-history, name: ops, clients: 3, operations: 30, files: 1, think: 1s}
  - {kind: nuwa-history, name: after, clients: 1, operations: 3, files: 1, think: 1s, start: 100s}
"""


def _create_generator(text: str, duration: str = "1d") -> TrialGenerator:
    return TrialGenerator(load_text(f"{_CELL}duration: {duration}\nsample_every: {duration}\n{text}"))


@pytest.mark.slow
@pytest.mark.parametrize(
    ("section", "check", "converge_s"),
    [
        ("nuwa: {}", "{}", 5),
        ("extends: zookeeper", "{}", 30),
        ("extends: zookeeper", "{converge: 7s}", 7),
        ("extends: zookeeper", "{invariants: [RG2]}", 30),
        ("extends: ceph", "{}", 1800),
        ("extends: prometheus", "{}", 180),
        ("nuwa: {log: {election_timeout: 4s}}", "{}", 12),
        ("nuwa: {}", "{knobs: {nuwa.log.election_timeout: [1s, 8s]}}", 24),
        ("nuwa: {}\nkuafu: {keepalive: 20s, idle: 1h}", "{}", 60),
        ("fuxi: {jobs: {backoff: 100s}}", "{}", 300),
        ("fuxi: {tubo: {process_start: 50s}}", "{}", 150),
        ("pangu: {heartbeat: {timeout: 30s}}", "{}", 180),
        ("pangu: {heartbeat: {timeout: 30s}, redundancy: rs-2-1}", "{}", 900),
    ],
)
def test_the_bound_is_three_times_the_longest_wait(section: str, check: str, converge_s: int):
    assert _create_generator(f"{section}\ncheck: {check}").check.converge == converge_s * SECOND


@pytest.mark.slow
def test_a_slow_election_raises_no_false_alarm():
    generator = _create_generator("extends: zookeeper\ncheck: {faults_until: 20s}", duration="150s")
    finding = evaluate_trial(generator, generator.draw_trial(7100000))
    assert not finding.failed, finding.text
    assert finding.evaluated["RG2"]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("text", "timeout_s"),
    [
        ("extends: zookeeper\ncheck: {randomize: false}", 10.5),
        ("extends: zookeeper\ncheck: {randomize: false, converge: 25s}", 10.5),
        ("fuxi: {session: 100s}\ncheck: {randomize: false}", 100),
    ],
)
def test_a_machine_that_keeps_flapping_cannot_stay_the_leader(text: str, timeout_s: float):
    generator = _create_generator(text)
    faults = [fault for seed in range(20) for fault in generator.draw_trial(seed, triggers=False).faults]
    flaps = [fault for fault in faults if fault["kind"] == "network-flap" and "duration" not in fault]
    assert min(flap["down"] * parse_duration(flap["period"]) for flap in flaps) > timeout_s * SECOND


def test_a_new_timeout_counts_without_a_marker():
    class Extended(KuafuConfig):
        handshake: Duration

    scenario = _create_generator("nuwa: {}\ncheck: {}").loaded.scenario
    scenario = scenario.model_copy(update={"kuafu": Extended.model_validate({"handshake": "9s"})})
    assert find_waits(scenario)["kuafu.handshake"] == 9 * SECOND


def test_a_duration_that_would_extend_the_default_bound_has_a_marker():
    """Otherwise a new retention time of a day would limit all checks to safety."""
    sections = {"cluster", "kuafu", *(subsystem.name for subsystem in SUBSYSTEMS)} & set(Scenario.model_fields)
    durations = [
        (model, name)
        for model in list_models(*(Scenario.model_fields[section].annotation for section in sections))
        for name, field in model.model_fields.items()
        if is_duration(field.annotation, *field.metadata) and not issubclass(model, Distribution)
    ]
    assert len(durations) > 200
    unmarked = []
    for model, name in durations:
        default_ns = parse_default(model, name)
        is_short = isinstance(default_ns, int) and TIMEOUTS_PER_RECOVERY * default_ns <= CheckConfig().converge
        if not is_short and find_recovery_mark(model, name) is None:
            unmarked.append(f"{model.__name__}.{name}")
    assert not unmarked, "add a marker of Recovery or WaitsWith"


def test_markers_name_known_parts():
    known = {part for invariant in list_invariants() for part in (*invariant.needs, *invariant.exercised_by)}
    known |= {subsystem.name for subsystem in SUBSYSTEMS}
    marks = [find_recovery_mark(model, name) for model, name in list_declared_keys()]
    assert {part for mark in marks if isinstance(mark, WaitsWith) for part in mark.parts} <= known


@pytest.mark.slow
@pytest.mark.parametrize("preset", PRESETS)
def test_the_campaign_checks_recovery_with_every_preset(preset: str):
    generator = TrialGenerator(load_text(json.dumps(create_scenario(preset))))
    assert generator.check.invariants is None or preset == "minio"
