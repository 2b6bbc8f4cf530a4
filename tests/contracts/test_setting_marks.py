"""The markers of settings agree with their descriptions, and a screening changes only the settings that it means to."""

import json
import re
from pathlib import Path
from random import Random

import pytest

from feitian_sim.experiments.settings import (
    find_acts,
    find_basis,
    list_overrides,
    list_settings,
    read_preset_bases,
    scale_value,
)
from feitian_sim.kernel.settings.marks import Acts, Basis
from feitian_sim.scenario import load
from feitian_sim.scenario.source.extends import PRESETS, read_extended
from feitian_sim.scenario.source.overrides import parse_key_path
from tests.support.declared_keys import list_declared_keys
from tests.tools.bottlenecks.families import FAMILIES
from tests.tools.bottlenecks.settings import find_values
from tests.tools.digests import path_of

#: How the descriptions of capacities and costs start.
_DIRECTED = re.compile(r"CPU (time|that)|Cost of each|Time for each|Threads|Requests (that|in) [^;.]* at a time")
_BASES = {
    Basis.FITTED: r"calibrated|fitted",
    Basis.MEASURED: r"measured in|own measurement",
    Basis.ASSUMED: r"own assumption|chosen|to be ",
}


@pytest.mark.slow
def test_markers_agree_with_descriptions() -> None:
    wrong = []
    for model, name in list_declared_keys():
        field = model.model_fields[name]
        text, _, source = (field.description or "").partition("Source: ")
        acts = find_acts(model, name)
        if field.annotation in (int, float, int | None) and _DIRECTED.match(text) and acts is None:
            wrong.append(f"{model.__name__}.{name} needs a marker of Acts")
        for basis, start in _BASES.items():
            if acts is not None and re.match(start, source) and find_basis(model, name) is not basis:
                wrong.append(f"{model.__name__}.{name} is {basis.value} by its description")
    assert not wrong


@pytest.mark.parametrize("name", PRESETS)
def test_a_preset_lists_the_values_that_it_has_fitted(name: str) -> None:
    bases = read_preset_bases(name)
    assert all(parse_key_path(key) in read_extended(PRESETS[name])[0].values for key in bases)
    assert (Basis.FITTED in bases.values()) == bool(re.search(r"#.*([Ff]itted|[Cc]alibrated)", PRESETS[name].read_text()))


@pytest.mark.slow
def test_every_key_that_can_bind_has_the_direction_that_relieves_it(tmp_path: Path) -> None:
    relieved_by = {
        "raise": (Acts.CAPACITY, Acts.THROTTLE, Acts.DEMAND),
        "lower": (Acts.COST, Acts.PAUSE, Acts.DELAY, Acts.IDLE),
    }
    wrong = set()
    for family in FAMILIES.values():
        scenario = {"name": "roomy"} | family.draw(Random(1))
        (tmp_path / "roomy.yaml").write_text(json.dumps(scenario))
        acts = {setting.key: setting.acts for setting in list_settings(load(tmp_path / "roomy.yaml", lint=False), {})}
        numeric = [knob for knob in family.knobs if knob.direction != "enable"]
        unmarked = [knob.key for knob in numeric if acts.get(knob.key) not in relieved_by[knob.direction]]
        # Only some scenarios of a family have zones.
        wrong |= {key for key in unmarked if find_values(scenario, key)}
    # More warehouses mean fewer conflicts but also more data, so they must not be changed in a group.
    assert wrong == {"rds.databases[0].dataset.warehouses"}


@pytest.mark.slow
@pytest.mark.parametrize("name", ["services/ace-shop", "fuxi/wordcount"])
def test_all_settings_of_known_direction_can_be_set_without_changing_another(name: str) -> None:
    path = path_of(name)
    settings = list_settings(load(path, lint=False), {})
    overrides = list_overrides([(setting, 1) for setting in settings if setting.acts])
    again = list_settings(load(path, overrides, lint=False), {})
    assert len(overrides) > 100
    assert {each.key: scale_value(each.value, 1) for each in again} == {
        each.key: scale_value(each.value, 1) for each in settings
    }


def test_each_value_has_its_origin_and_source(tmp_path: Path) -> None:
    (tmp_path / "cell.yaml").write_text(
        "name: cell\nextends: ceph-nvme\nduration: 1s\ncalibrated: [pangu.lease]\n"
        "pangu: {lease: 50s, rebalance: threshold}\n"
        "cluster: {racks: 5, machines_per_rack: 1, machine: {disk: nvme-8tb, cores: 8}, machines: [{name: new}]}"
    )
    loaded = load(tmp_path / "cell.yaml", ["pangu.repair.weight=2", "zhongkui.check_cpu=2us"], lint=False)
    settings = list_settings(loaded, loaded.preset_keys)
    described = {setting.key: (setting.value, setting.origin, setting.source) for setting in settings}
    expected = {
        "kuafu.cpu_per_message": ("45us", "preset ceph-nvme", "fitted"),
        "pangu.repair.delay": ("10m", "preset ceph", "assumed"),
        "pangu.repair.weight": (2, "stated", "yours"),
        "pangu.repair.per_server": (12, "default", "assumed"),
        "pangu.rebalance.per_server": (12, "default", "assumed"),
        "pangu.lease": ("50s", "stated", "fitted"),
        "zhongkui.verify_cpu": ("120us", "default", "measured"),
        "cluster.machine.disk.read_bandwidth": ("6500MB/s", "preset nvme-8tb", "measured"),
        "cluster.machines[0].machine.disk.seek": ("70us", "preset nvme-8tb", "assumed"),
        "cluster.machines[0].machine.cores": (8, "stated", "yours"),
    }
    assert {key: described[key] for key in expected} == expected
