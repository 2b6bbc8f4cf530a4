"""Overriding a method of one of Pangu's policies or components by a call to ``super()`` keeps the results."""

from collections.abc import Iterable
from functools import cache
from inspect import getmembers_static, isfunction
from pathlib import Path

import numpy as np
import pytest

from feitian_sim.pangu.placement import POLICIES
from feitian_sim.scenario import ScenarioProblems, build, load_text
from feitian_sim.scenario.subsystems import SUBSYSTEMS

#: Repairs wait for slots, moves wait for repairs, and clients share the disks with both.
SCENARIO = """
name: pass-through
duration: 14s
sample_every: 14s
cluster: {racks: 6, machines_per_rack: 2, machine: {disks: 1, disk: {capacity: 4GB}}}
pangu:
  chunk_size: 8MiB
  heartbeat: {every: 1s, timeout: 3s}
  dataset: {bytes: 256MiB, file_size: 8MiB}
faults: [{kind: machine-loss, at: 1s, target: {machine: r5/m1}}, {kind: machine-loss, at: 2s, target: {machine: r4/m1}}]
load:
  - {kind: read, clients: 1, think: 1s, read_size: 1MiB}
  - {kind: write, clients: 1, think: 4s, file_size: 4MiB}
"""
GROWTH = "operations=[{kind: machine-add, at: 1s, target: {machine: r3/m1}}]"
CODE = "pangu.redundancy=rs-2-2"
ZONES = "cluster.zones=2"
SHARED_RACKS = "pangu.spread={rack: 2}"
BATCHED = ("pangu.model=batched", "load=[]")
PANGU = next(subsystem for subsystem in SUBSYSTEMS if subsystem.name == "pangu")
CHOICES = {choice.key: choice for choice in PANGU.choices}
#: The settings under which each policy decides something. Placement, codes and rebalancers have their own tests.
POLICY_SETTINGS = {
    "pangu.client.replica_selection": [()],
    "pangu.heartbeat.detector": [("pangu.heartbeat.elide=false",)],
    "pangu.coding.repair_plan": [(CODE,)],
}
#: The disks are less than 2 % full, so each rebalancer needs a narrow band to act.
REBALANCER_OPTIONS = {
    "none": "",
    "threshold": "threshold: 0.005",
    "two-choices": "threshold: 0.001",
    "lazy": "margin: 0.001",
    "greedy": "max_deviation: 0.002",
}
BALANCING = (GROWTH, "pangu.rebalance={kind: threshold, threshold: 0.01, interval: 2s}")
COMPONENT_SETTINGS = {
    "repair_planner": [
        ("pangu.repair.delay=3s", "pangu.repair.per_cluster=2"),
        (),
        ("pangu.repair.delay=3s", "pangu.repair.order=fifo", CODE),
        ("pangu.placement=crush",),
    ],
    "rebalance_planner": [BALANCING, (*BALANCING, *BATCHED)],
}
#: Overriding one of these turns a bulk method off, unless that is overridden too.
SINGLE_METHODS = ("next_server", "place", "satisfied")


def list_methods(parent: type) -> list[str]:
    return [
        name
        for name, member in getmembers_static(parent, isfunction)
        if not name.startswith(("_", "model_")) and member.__module__.startswith("feitian_sim")
    ]


def write_subclass(folder: Path, parent: type, methods: Iterable[str], body: str = "") -> str:
    """Write a subclass that passes ``methods`` through, and return the reference to it."""
    lines = [f"from {parent.__module__} import {parent.__name__}", f"class Own({parent.__name__}):", f"    {body}"]
    for name in methods:
        lines.append(f"    def {name}(self, *arguments, **keywords): return super().{name}(*arguments, **keywords)")
    (folder / "own.py").write_text("\n".join(lines) + "\n")
    return "own.py:Own"


def measure(folder: Path, *settings: str) -> dict[str, float]:
    metrics = build(load_text(SCENARIO, folder, overrides=settings)).run().metrics
    return {name: value for name, value in metrics.items() if name.startswith("pangu.") and not np.isnan(value)}


@cache
def measure_built_in(*settings: str) -> dict[str, float]:
    return measure(Path(), *settings)


def test_every_policy_and_component_has_a_scenario():
    own_tests = ("pangu.placement", "pangu.redundancy", "pangu.rebalance")
    # Quorums belong to the replicated log.
    assert set(CHOICES) == {*POLICY_SETTINGS, *own_tests, "pangu.log.quorums"}
    assert {kind.name for kind in PANGU.components} == set(COMPONENT_SETTINGS)


@pytest.mark.slow
@pytest.mark.parametrize("component", PANGU.components, ids=lambda kind: kind.name)
def test_components(tmp_path, component):
    """Each method alone under the first settings, and all together under the others."""
    first, *others = COMPONENT_SETTINGS[component.name]
    cases = [(first, [method]) for method in component.base.overridable]
    cases += [(settings, component.base.overridable) for settings in others]
    for settings, methods in cases:
        own = f"components.{component.name}={write_subclass(tmp_path, component.base, methods)}"
        assert measure(tmp_path, *settings, own) == measure_built_in(*settings), (methods, settings)


@pytest.mark.slow
@pytest.mark.parametrize(("key", "kind"), [(key, kind) for key in POLICY_SETTINGS for kind in CHOICES[key].table])
def test_policies(tmp_path, key, kind):
    parent = CHOICES[key].table[kind]
    reference = write_subclass(tmp_path, parent, list_methods(parent))
    for settings in POLICY_SETTINGS[key]:
        assert measure(tmp_path, *settings, f"{key}={reference}") == measure_built_in(*settings, f"{key}={kind}")


@pytest.mark.slow
@pytest.mark.parametrize("kind", CHOICES["pangu.rebalance"].table)
def test_rebalancers(tmp_path, kind):
    parent = CHOICES["pangu.rebalance"].table[kind]
    reference = write_subclass(tmp_path, parent, list_methods(parent))
    own, built_in = (
        f"pangu.rebalance={{kind: '{name}', interval: 2s, {REBALANCER_OPTIONS[kind]}}}" for name in (reference, kind)
    )
    for settings in ((GROWTH,), (GROWTH, *BATCHED)):
        expected = measure_built_in(*settings, built_in)
        assert (expected["pangu.moved_bytes"] > 0) == (kind not in ("none", "lazy")), settings
        assert measure(tmp_path, *settings, own) == expected, settings


@pytest.mark.slow
@pytest.mark.parametrize("methods", [["reads"], list_methods(CHOICES["pangu.redundancy"].extends)], ids=["reads", "all"])
def test_codes(tmp_path, methods):
    reference = write_subclass(tmp_path, CHOICES["pangu.redundancy"].extends, methods)
    assert measure(tmp_path, f"pangu.redundancy={{kind: '{reference}', k: 2, m: 2}}") == measure_built_in(CODE)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("kind", "settings"),
    [
        *((kind, ()) for kind in POLICIES),
        ("pangu", (ZONES,)),
        ("crush", (ZONES,)),
        ("hdfs", (SHARED_RACKS,)),
    ],
)
def test_placement_in_the_explicit_model(tmp_path, kind, settings):
    parent = POLICIES[kind]
    others = [name for name in list_methods(parent) if name not in SINGLE_METHODS]
    expected = measure_built_in(*settings, f"pangu.placement={kind}")
    assert expected["pangu.time_at_risk_s"] > 0
    for methods in (
        ["next_server", "place"],
        others if ZONES in settings else ["satisfied", *set(others) - {"satisfied_many"}],
    ):
        try:
            metrics = measure(tmp_path, *settings, f"pangu.placement={write_subclass(tmp_path, parent, methods)}")
        except ScenarioProblems as error:
            if ZONES not in settings or "state pangu.spread" not in str(error):
                raise
        else:
            assert metrics == expected, methods


@pytest.mark.slow
@pytest.mark.parametrize("kind", ["pangu", "crush"])
def test_placement_in_the_batched_model(tmp_path, kind):
    """The loop draws the targets of a built-in policy itself. Chance moves a run by 8 %, and a mean of three by 5 %."""
    repair = (*BATCHED, "pangu.dataset.bytes=3200MiB", "pangu.repair.rate=1MB/s", "duration=10m", "sample_every=10m")
    names = ("pangu.replicas_affected_count", "pangu.time_at_risk_s", "pangu.repair_cross_rack_bytes")
    ratios = []
    for seed, method in enumerate(SINGLE_METHODS):
        settings = (*repair, f"seed={seed}")
        expected = measure_built_in(*settings, f"pangu.placement={kind}")
        metrics = measure(tmp_path, *settings, f"pangu.placement={write_subclass(tmp_path, POLICIES[kind], [method])}")
        ratios.append([metrics[name] / expected[name] for name in names])
    affected, *others = np.mean(ratios, axis=0)
    assert affected == 1
    assert others == pytest.approx([1, 1], rel=0.15)


def test_a_detector_that_observes_heartbeats_names_the_setting_to_share(tmp_path):
    reference = write_subclass(tmp_path, CHOICES["pangu.heartbeat.detector"].table["fixed-timeout"], ["heartbeat"])
    with pytest.raises(ScenarioProblems, match=r"state pangu\.heartbeat\.elide: false"):
        measure(tmp_path, f"pangu.heartbeat.detector={reference}")


def test_an_inherited_rule_does_not_silently_replace_a_method(tmp_path):
    with pytest.raises(ScenarioProblems, match="replaces its place: state"):
        measure(tmp_path, ZONES, f"pangu.placement={write_subclass(tmp_path, POLICIES['copyset'], ['place'])}")
    reference = write_subclass(tmp_path, POLICIES["copyset"], ["place"], "spreads_over = ()")
    load_text(SCENARIO, tmp_path, overrides=[ZONES, f"pangu.placement={reference}"])


@pytest.mark.slow
@pytest.mark.parametrize("model", ["explicit", "batched"])
@pytest.mark.parametrize(("kind", "settings"), [("pangu", ()), ("pangu", (ZONES,)), ("copyset", ()), ("crush", ())])
def test_a_subclass_that_decides_otherwise_gets_its_own_layout(tmp_path, kind, settings, model):
    """It avoids r5/m1, so only the other lost machine has replicas."""
    body = "def place(self, *given, exclude=(), **named): return super().place(*given, exclude=[*exclude, 11], **named)"
    settings = (*settings, f"pangu.model={model}", "load=[]")
    own = f"pangu.placement={write_subclass(tmp_path, POLICIES[kind], [], body)}"
    avoided = "faults=[{kind: machine-loss, at: 1s, target: {machine: r5/m1}}]"
    assert measure(tmp_path, *settings, own, avoided)["pangu.replicas_affected_count"] == 0
    metrics = measure(tmp_path, *settings, own)
    assert metrics["pangu.replicas_affected_count"] > 0
    assert metrics["pangu.under_replicated_chunks_count"] == 0
