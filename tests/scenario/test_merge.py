"""One merge rule: a fragment gives the same scenario by every route."""

import json
import random
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from feitian_sim.api.inputs import Call
from feitian_sim.experiments.settings import list_settings
from feitian_sim.experiments.studies.study import expand_axes, resolve_axes
from feitian_sim.kernel import ScenarioError
from feitian_sim.scenario import load, load_text
from feitian_sim.scenario.load import Loaded, merge_settings
from feitian_sim.scenario.model import Scenario
from feitian_sim.scenario.resolved import compute_overrides, dump_data
from feitian_sim.scenario.source.layers import KeySchema
from feitian_sim.scenario.source.overrides import parse_key_path, split_axes
from feitian_sim.scenario.source.parse import parse

CASE = """
name: set-mapping-drops-the-preset
extends: ceph
duration: 30m
cluster: {racks: 3, machines_per_rack: 2, machine: {disks: 2}}
pangu: {dataset: {bytes: 5GB}, repair: {weight: 4}}
faults: [{kind: machine-crash, at: 10s, target: {machine: r1/m1}}]
"""
#: The values from which fragments are drawn. Some combinations are invalid, and must then be so by every route.
VALUES = """
cluster.zones: [3, {count: 1}, {count: 3, latency: 2ms}, {latency: 3ms}, null]
cluster.network: [{oversubscription: 2}, {kind: tree}, {k: 4, kind: fat-tree}, {_replace: true}, {latency: {nic: 9us}}]
cluster.machine.disk: [ssd-1tb, hdd-2tb, {seek: 1ms}, {cache: 1MB, preset: ssd-1tb}, {seek: 2ms, _replace: true}]
cluster.variation: [shared, dedicated, {spread: 5%}, {preset: shared, slowdown: 3}, null]
pangu.placement: [crush, copyset, {kind: crush}, {groups: 64, kind: crush}, {kind: crush, _replace: true}]
pangu.rebalance: [none, threshold, {kind: threshold, threshold: 1%}, {interval: 9s, kind: greedy}]
pangu.repair: [{}, {weight: 2}, {rate: null}, {delay: 1s, _replace: true}, {per_server: 3, _replace: false}]
pangu.spread: [null, {rack: 1}, {machine: 2, rack: null}]
pangu.dataset: [{bytes: 1GB}, {fill: 1%}, {file_size: 1GiB}, {file_size: {mean: 1GiB, kind: exponential}}]
nuwa.log: [{election_timeout: 4s}, {heartbeat: 50ms}, {quorums: majority}]
faults: [[], [{kind: machine-crash, at: 1s, duration: null, target: {rack: r0, mode: all}}]]
"""


def read_yaml(text: str) -> Any:
    return parse(text, "test")[0].data


def nest(settings: dict[str, Any]) -> dict[str, Any]:
    fragment: dict[str, Any] = {}
    for key, value in settings.items():
        *sections, name = key.split(".")
        section = fragment
        for part in sections:
            section = section.setdefault(part, {})
        section[name] = value
    return fragment


def flatten(fragment: dict[str, Any], prefix: str = "") -> Iterator[tuple[str, Any]]:
    for key, value in fragment.items():
        if (
            isinstance(value, dict)
            and value
            and not KeySchema(Scenario, parse_key_path(prefix + key)).is_one_value(value)
        ):
            yield from flatten(value, f"{prefix}{key}.")
        else:
            yield prefix + key, value


def extend(base: Path, fragment: dict[str, Any]) -> Loaded:
    path = base.with_name(f"over-{base.name}")
    path.write_text(json.dumps({"extends": base.name, **fragment}), encoding="utf-8")
    return load(path, lint=False)


def resolve_by_every_route(base: Loaded, settings: dict[str, Any]) -> dict[str, Any] | None:
    """Return the resolved data on which all routes agree; None if all reject the settings."""
    fragment = nest(settings)
    options = [f"{key}={json.dumps(value)}" for key, value in settings.items()]
    axes = split_axes(f"{option},null" for option in options)[1]
    swept = extend(base.path, {"sweep": {key: [value] for key, value in settings.items()}})

    def override(overrides: Any) -> Scenario:
        return load(base.path, Call(base.path, overrides).overrides, lint=False).scenario

    routes = {
        "extends": lambda: extend(base.path, fragment).scenario,
        "dict": lambda: load(Call({"extends": str(base.path), **fragment}, None).origin, lint=False).scenario,
        "set": lambda: override(options),
        "nested": lambda: override(fragment),
        "dotted": lambda: override(dict(flatten(fragment))),
        "vary": lambda: override(expand_axes(axes)[0].overrides),
        "sweep": lambda: override(expand_axes(resolve_axes(swept, {}))[0].overrides),
        "knobs": lambda: load(Call(merge_settings(base, list(flatten(fragment))), None).origin, lint=False).scenario,
    }
    resolved: dict[str, Any] = {}
    for name, route in routes.items():
        try:
            resolved[name] = dump_data(route())
        except ScenarioError:
            resolved[name] = None
        assert resolved[name] == resolved["extends"], (name, settings)
    return resolved["extends"]


@pytest.fixture
def case(tmp_path: Path) -> Path:
    path = tmp_path / "case.yaml"
    path.write_text(CASE, encoding="utf-8")
    return path


@pytest.mark.slow
def test_a_random_fragment_resolves_identically_by_every_route(case):
    values = read_yaml(VALUES)
    accepted = 0
    for seed in range(30):
        draw = random.Random(seed)
        keys = draw.sample(list(values), 5)
        try:
            base = extend(case, nest({key: draw.choice(values[key]) for key in keys[1:]}))
        except ScenarioError:
            continue
        accepted += resolve_by_every_route(base, {key: draw.choice(values[key]) for key in keys[:-1]}) is not None
    assert accepted >= 20


@pytest.mark.parametrize("settings", [{"pangu.repair": {"weight": 4}}, {"pangu.placement": "crush"}])
def test_repeating_a_value_keeps_the_preset(case, settings):
    base = load(case)
    resolved = resolve_by_every_route(base, settings)
    assert resolved == base.dump_resolved_data()
    assert resolved["pangu"]["repair"]["delay"] == "10m"
    assert resolved["pangu"]["placement"] == {"kind": "crush", "balancer": True}


@pytest.mark.parametrize(
    ("key", "below", "layer", "expected"),
    [
        ("pangu.placement", "crush", "{kind: copyset}", "{kind: copyset}"),
        ("pangu.placement", "crush", "{kind: crush, _replace: true}", "{kind: crush}"),
        ("pangu.placement", "copyset", "{scatter_width: 2}", "{kind: copyset, scatter_width: 2}"),
        ("pangu.dataset", "{file_size: 1GB}", "{fill: 1%}", "{file_size: 1GB, fill: 1%}"),
        ("cluster.machine.disk", "{preset: ssd-1tb, seek: 1ms}", "ssd-1tb", "{preset: ssd-1tb, seek: 1ms}"),
        ("cluster.machine.disk", "{preset: ssd-1tb, seek: 1ms}", "{preset: hdd-2tb}", "{preset: hdd-2tb}"),
        ("cluster.zones", "{count: 1, latency: 9ms}", "3", "{count: 3, latency: 9ms}"),
        ("cluster.network", "{}", "{_replace: true, oversubscription: 2}", "{kind: tree, oversubscription: 2}"),
    ],
)
def test_the_rule(case, key, below, layer, expected):
    data = load(case, [f"{key}={below}", f"{key}={layer}"], lint=False).data
    for part in key.split("."):
        data = data[part]
    assert data == read_yaml(expected)


def test_kind_is_an_ordinary_key_where_all_kinds_have_the_same_keys(case):
    settings = [
        "cluster.machines=[{name: old}, {name: big, racks: 0}]",
        "cluster.added={racks: 1}",
        "cluster.added={kind: big}",
    ]
    assert load(case, settings, lint=False).data["cluster"]["added"] == {"racks": 1, "kind": "big"}


def test_an_override_edits_an_item_of_a_list():
    loaded = load_text(CASE, overrides=["faults[0]={at: 20s}", "faults[0].kind=machine-loss"])
    assert loaded.data["faults"] == [{"kind": "machine-loss", "at": "20s", "target": {"machine": "r1/m1"}}]


def test_stating_one_key_keeps_the_defaults_of_its_section(case):
    default = extend(case, {"ots": {}}).scenario.ots.hot
    assert extend(case, {"ots": {"hot": {"imbalance": default.imbalance}}}).scenario.ots.hot == default


@pytest.mark.slow
@pytest.mark.parametrize(
    "placements", [["{_replace: true, kind: crush}"], ["{kind: rendezvous, balancer: true}"], ["hdfs", "crush"]]
)
def test_a_stored_variant_is_reproduced(placements):
    base = load_text(CASE)
    variant = load_text(CASE, overrides=[f"pangu.placement={placement}" for placement in placements])
    overrides = compute_overrides(base.dump_resolved_data(), variant.scenario)
    assert load_text(base.format_resolved_yaml(), overrides=overrides).config_hash == variant.config_hash


def test_studies_see_the_keys_within_a_mapping(case):
    loaded = load(case, ["pangu={repair: {per_server: 2}}", "sweep={pangu.repair.per_server: [1, 3]}"], lint=False)
    origins = {setting.key: setting.origin for setting in list_settings(loaded, loaded.preset_keys)}
    assert origins["pangu.repair.delay"] == "preset ceph"
    assert resolve_axes(loaded, {}) == {"pangu.repair.per_server": ("2",)}
