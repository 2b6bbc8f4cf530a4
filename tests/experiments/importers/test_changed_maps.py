"""Variants of an imported cluster against the same changes in ``crushtool`` (``tests/tools/changed_maps.py``)."""

import gzip
import json
from itertools import product

import pytest

from feitian_sim.experiments.importers.ceph import import_ceph
from feitian_sim.kernel.jit.compiled import set_compile_mode
from feitian_sim.scenario import load
from tests.support.layouts import survey_of
from tests.tools.changed_maps import KINDS, MAP_COUNT, RECORDING, TIB

pytestmark = pytest.mark.slow

#: Numbers of a map and its change. These have each kind of change, with and without device classes and further pools.
_IN_CI = [(1, 0), (1, 1), (3, 0), (5, 0), (5, 2), (8, 1), (8, 2)]
_SPECIAL_CASES = [(MAP_COUNT, 0), (MAP_COUNT + 1, 0)]


@pytest.fixture(scope="module")
def recorded():
    with set_compile_mode("always"):
        yield json.loads(gzip.decompress(RECORDING.read_bytes()))


def create_overrides(change):
    match change:
        case {"kind": "groups", "groups": groups}:
            return {"pangu.placement.groups": groups}
        case {"kind": "code", "data_pieces": 1, "width": width}:
            return {"pangu.redundancy": f"replicas-{width}"}
        case {"kind": "code", "data_pieces": data_pieces, "width": width}:
            return {"pangu.redundancy": f"rs-{data_pieces}-{width - data_pieces}"}
        case {"kind": "failure-domain", "domain": domain}:
            return {"pangu.spread": {"rack": 1} if domain == "rack" else {"machine": 1}}
        case {"kind": "more-disks", "disks": disks}:
            return {"cluster.machine.disks": disks}
        case {"kind": "larger-disks", "tib": tib}:
            return {"cluster.machine.disk.capacity": f"{round(tib * TIB)}B"}
        case {"kind": "another-host"}:
            return {"cluster.added.machines": 1}
        case {"kind": "one-host-fewer", "host": host}:
            return {"cluster.machine_list.exclude": host}
    raise AssertionError(change)


def test_each_kind_of_change_runs_in_ci(recorded):
    assert {recorded[map_number]["changes"][number]["kind"] for map_number, number in _IN_CI} == set(KINDS)


@pytest.mark.parametrize(
    ("map_number", "change_number"),
    [
        pytest.param(*numbers, marks=() if numbers in _IN_CI else pytest.mark.release)
        for numbers in product(range(MAP_COUNT), range(3))
    ]
    + _SPECIAL_CASES,
)
def test_the_fullest_disk_after_a_change_is_that_of_crushtool(recorded, tmp_path, map_number, change_number):
    change = recorded[map_number]["changes"][change_number]
    report = tmp_path / "report.json"
    report.write_text(json.dumps(recorded[map_number]["report"]))
    import_ceph([report]).write(tmp_path / "ceph.yaml")
    overrides = {"pangu.placement.balancer": False, **create_overrides(change)}
    settings = [f"{key}={json.dumps(value)}" for key, value in overrides.items()]
    survey = survey_of(load(tmp_path / "ceph.yaml", settings))
    assert survey.disks.maximum == pytest.approx(change["fullest_ratio"], rel=0.03), change
    # The fullest disk can agree by chance.
    assert survey.disks.sd == pytest.approx(change["sd_ratio"], rel=0.01), change
