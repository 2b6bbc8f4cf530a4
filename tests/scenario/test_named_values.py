"""One value of a preset can be changed, wherever a scenario can be changed, and the others stay."""

from pathlib import Path
from typing import get_args

import pytest

from feitian_sim.hardware.disk.models import DISKS, DiskConfig, DiskPreset
from feitian_sim.kernel import ScenarioError
from feitian_sim.pangu.loads.online_config import MIXES, OnlineMix
from feitian_sim.scenario import load_text
from feitian_sim.scenario.load import with_settings

BASE = "name: a\nduration: 9s\ncluster: {racks: 4, machines_per_rack: 1, machine: {disk: ssd-1tb}}\npangu: {}\n"
SLOW_SSD = DISKS["ssd-1tb"].model_copy(update={"seek": 1_000_000})


@pytest.mark.parametrize(
    "settings",
    [
        ["cluster.machine.disk={preset: ssd-1tb, seek: 1ms}"],
        ["cluster.machine.disk.seek=1ms"],
        ["cluster.machine.disks=[{count: 1, disk: ssd-1tb}]", "cluster.machine.disks[0].disk.seek=1ms"],
        ["cluster.machines=[{name: slow, machine: {disk: {seek: 1ms}}}]"],
        ["cluster.machine.disk.seek=2ms", "cluster.machines=[{name: a}]", "cluster.machines[0].machine.disk.seek=1ms"],
    ],
)
def test_one_value_of_a_disk_changes(settings: list[str]):
    assert load_text(BASE, overrides=settings).scenario.cluster.kinds[0].machine.disk_configs[0] == SLOW_SSD


def test_an_axis_changes_one_value_of_a_disk():
    loaded = load_text(BASE + "sweep: {cluster.machine.disk.seek: [1ms, 2ms]}")
    assert with_settings(loaded, [("cluster.machine.disk.seek", "1ms")]).cluster.machine.disk == SLOW_SSD


@pytest.mark.parametrize(("base", "own"), [("ssd-1tb", "{seek: 1ms}"), ("{cache: 1MB}", "{preset: ssd-1tb, seek: 1ms}")])
def test_an_extending_file_changes_one_value_or_the_whole_preset(tmp_path: Path, base: str, own: str):
    (tmp_path / "base.yaml").write_text(BASE.replace("ssd-1tb", base), encoding="utf-8")
    loaded = load_text(f"extends: base.yaml\ncluster: {{machine: {{disk: {own}}}}}", tmp_path)
    assert loaded.scenario.cluster.machine.disk == SLOW_SSD
    assert DiskConfig(**loaded.dump_resolved_data()["cluster"]["machine"]["disk"]) == SLOW_SSD


def test_one_value_of_a_variation_a_mix_a_popularity_and_a_policy_changes():
    settings = [
        "cluster.variation=shared",
        "cluster.variation.spread=5%",
        "pangu={dataset: {bytes: 1GB}, rebalance: threshold}",
        "pangu.rebalance.threshold=1%",
        "load=[{kind: online, clients: 1, mix: oltp}, {kind: read, clients: 1, popularity: zipf}]",
        "load[0].mix.write=2",
        "load[1].popularity.exponent=0.5",
    ]
    scenario = load_text(BASE, overrides=settings).scenario
    assert (scenario.cluster.variation.spread, scenario.cluster.variation.interference) == (0.05, 0.1)
    assert scenario.pangu.rebalance == {"kind": "threshold", "threshold": "1%"}
    assert (scenario.load[0].mix.write, scenario.load[0].mix.read) == (2, 0.909)
    assert scenario.load[1].popularity.exponent == 0.5


def test_every_preset_expands_to_itself():
    assert {name: DiskConfig(preset=name) for name in get_args(DiskPreset)} == DISKS
    assert all(OnlineMix(preset=name) == OnlineMix(**named.mix) for name, named in MIXES.items())


def test_a_misspelt_preset_is_reported_where_it_is_written():
    with pytest.raises(ScenarioError, match=r"scenario:3:.*did you mean 'ssd-1tb'"):
        load_text(BASE.replace("ssd-1tb", "ssd1tb"), overrides=["cluster.machine.disk.seek=1ms"])
