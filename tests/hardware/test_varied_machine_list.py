"""The hardware of a machine list can be varied in every way, and the data stays the same."""

from pathlib import Path
from typing import Any

import pytest
from ruamel.yaml import YAML

from feitian_sim.experiments.settings import list_overrides, list_scalable_settings
from feitian_sim.hardware.config import DiskConfig, MachineConfig
from feitian_sim.hardware.disk.models import DISKS
from feitian_sim.kernel import ScenarioError
from feitian_sim.scenario.load import load, with_settings
from feitian_sim.scenario.model import Scenario
from feitian_sim.scenario.resolved import compute_overrides

GB = 10**9
HEADER = "name,rack,cores,memory,disks,disk,disk_capacity,nic,gpus,gpu,price_usd,fill\n"
ROWS = "".join(f"{name},r{name},8,32GiB,3,hdd-4tb,10GB,1Gbit/s,1,T4,100,50%\n" for name in "abcd")
BASE = "name: x\nduration: 1s\ncluster: {machine_list: {file: list.csv}, machine: {gpus: 0}}\npangu: {}\n"
#: Half of 12 disks of 10 GB, in 3 replicas.
DATA_BYTES = 20 * GB
#: A value for each key of ``cluster.machine``. Most are its default, which must also win over the list.
CHANGES: dict[str, Any] = {
    "cores": 24,
    "memory": "96GiB",
    "disks": 12,
    "disk": "hdd-2tb",
    "disk.capacity": "20GB",
    "nic": "10Gbit/s",
    "gpus": 2,
    "gpu": "V100",
    "price_usd": 200,
    "power.watts": [10, 20],
}


def write_base(folder: Path, rows: str = ROWS, text: str = BASE) -> Path:
    (folder / "list.csv").write_text(HEADER + rows)
    (folder / "base.yaml").write_text(text)
    return folder / "base.yaml"


def nest(key: str, value: Any) -> dict[str, Any]:
    first, _, rest = key.partition(".")
    return {first: nest(rest, value) if rest else value}


def write_layer(base: Path, layer: dict[str, Any]) -> Path:
    YAML().dump({"extends": base.name, **layer}, base.with_name("layer.yaml"))
    return base.with_name("layer.yaml")


def vary_in_every_way(base: Path, key: str, value: Any) -> list[Scenario]:
    """An axis, on the command line or under ``sweep``, becomes an override."""
    unchanged, changed = load(base, lint=False), load(base, [f"{key}={value}"], lint=False)
    stored, stored_base = base.with_name("stored.yaml"), base.with_name("stored-base.yaml")
    stored.write_text(changed.format_resolved_yaml())
    stored_base.write_text(unchanged.format_resolved_yaml())
    return [
        changed.scenario,
        load(write_layer(base, nest(key, value)), lint=False).scenario,
        load(write_layer(base, {"variants": {"other": {key: value}}}), ["variant=other"], lint=False).scenario,
        with_settings(unchanged, [(key, value)]),
        load(stored, lint=False).scenario,
        load(stored_base, [f"{key}={value}"], lint=False).scenario,
        load(stored_base, compute_overrides(unchanged.dump_resolved_data(), changed.scenario), lint=False).scenario,
    ]


def read_key(machine: MachineConfig, key: str) -> Any:
    if key.startswith("disk") and key != "disks":
        return machine.disk_configs[-1] if key == "disk" else machine.disk_configs[-1].capacity
    section, _, name = key.rpartition(".")
    return getattr(getattr(machine, section) if section else machine, name)


def list_disks(scenario: Scenario) -> tuple[DiskConfig, ...]:
    return scenario.cluster.listed_rows[0].machine.disk_configs


def test_every_key_of_a_machine_is_tried():
    assert {key.partition(".")[0] for key in CHANGES} == set(MachineConfig.model_fields)


@pytest.mark.slow
@pytest.mark.parametrize("key", CHANGES)
def test_a_varied_key_wins_over_its_column(tmp_path: Path, key: str):
    base = write_base(tmp_path)
    expected = read_key(MachineConfig.model_validate({"gpus": 0} | nest(key, CHANGES[key])), key)
    listed = load(base, lint=False).scenario.cluster.listed_rows[0].machine
    assert read_key(listed, key) != expected
    others = [other for other in CHANGES if other != key and not {key, other} <= {"disk", "disk.capacity"}]
    for scenario in vary_in_every_way(base, f"cluster.machine.{key}", CHANGES[key]):
        (kind,) = scenario.cluster.kinds
        assert read_key(kind.machine, key) == expected
        assert [read_key(kind.machine, other) for other in others] == [read_key(listed, other) for other in others]
        assert scenario.pangu.dataset.bytes == DATA_BYTES
        assert (scenario.cluster.initial_fill is None) == key.startswith("disk")


@pytest.mark.parametrize(
    ("key", "value", "names"),
    [("cluster.machine_list.exclude", "b", ["a", "c", "d"]), ("cluster.added.machines", 1, [*"abcd", "m0"])],
)
def test_hosts_come_and_go_without_their_data(tmp_path: Path, key: str, value: Any, names: list[str]):
    for scenario in vary_in_every_way(write_base(tmp_path), key, value):
        assert [row.name for row in scenario.cluster.listed_rows] == names
        assert (scenario.cluster.racks, scenario.pangu.dataset.bytes) == (len(names), DATA_BYTES)


@pytest.mark.parametrize(
    ("settings", "sizes_gb"),
    [
        ([], [10, 30, 20]),
        (["disks=5"], [10, 30, 20, 20, 20]),
        (["disks=2"], [10, 30]),
        (["disk.seek=1ms"], [10, 30, 20]),
        (["disks=4", "disk.capacity=40GB"], [40] * 4),
        (["disk=hdd-20tb", "disk.capacity=40GB"], [40] * 3),
        (["disk.capacity=40GB", "disk=hdd-20tb"], [20_000] * 3),
    ],
)
def test_disks_of_several_sizes_keep_their_index(tmp_path: Path, settings: list[str], sizes_gb: list[int]):
    base = write_base(tmp_path, ROWS.replace("10GB", "10GB 30 GB 20GB"))
    disks = list_disks(load(base, [f"cluster.machine.{setting}" for setting in settings], lint=False).scenario)
    assert [disk.capacity for disk in disks] == [size * GB for size in sizes_gb]
    model = DISKS["hdd-20tb" if "disk=hdd-20tb" in settings else "hdd-4tb"]
    assert {disk.read_bandwidth for disk in disks} == {model.read_bandwidth}


@pytest.mark.parametrize(
    ("setting", "message"),
    [
        ("exclude=e", "the list has no machine 'e': write a name such as a"),
        ("exclude='*'", "names every machine"),
        ("override.discs=3", "machine_list.override: discs"),
        ("override.disk.capacity=big", "machine_list.override: disk"),
    ],
)
def test_a_wrong_change_is_an_error(tmp_path: Path, setting: str, message: str):
    with pytest.raises(ScenarioError, match=message):
        load(write_base(tmp_path), [f"cluster.machine_list.{setting}"], lint=False)


def test_a_key_beside_a_list_that_always_states_it_gets_a_warning(tmp_path: Path):
    base = write_base(tmp_path, text=BASE.replace("gpus: 0", "disks: 6").replace("pangu: {}", ""))
    (warning,) = (warning for warning in load(base).warnings if warning.key == "cluster.machine.disks")
    assert "cluster.machine_list.override" in warning.message
    assert "cluster.machine.disks" not in [warning.key for warning in load(base, ["cluster.machine.disks=6"]).warnings]


def test_sensitivity_scales_the_listed_values(tmp_path: Path):
    base = write_base(tmp_path, ROWS.replace("a,ra,8", "a,ra,16"))
    loaded = load(base, lint=False)
    settings = {setting.key: setting for setting in list_scalable_settings(loaded, {})}
    assert "cluster.machine.cores" not in settings
    doubled = load(base, list_overrides([(settings["cluster.machine.disk.capacity"], 2)]), lint=False).scenario
    assert list_disks(doubled) == (list_disks(loaded.scenario)[0].model_copy(update={"capacity": 20 * GB}),) * 3
