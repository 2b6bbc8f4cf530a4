"""The import of a Ceph cluster whose groups are too many to hash."""

import json
from pathlib import Path
from typing import Any

import pytest

from feitian_sim.experiments.importers import ceph_estimate
from feitian_sim.experiments.importers.ceph import import_ceph
from feitian_sim.pangu.crush.crush_map import CrushMap
from feitian_sim.pangu.placement.mapped_pool import complete_pools
from feitian_sim.scenario import load
from tests.experiments.importers.test_import_clusters import report, tree


def create_even_tree() -> Any:
    dump = tree(lambda number: (0.25 if number % 3 == 2 else 1) * (1 + number % 5 / 100))
    for node in dump["nodes"]:
        node["pgs"] = 10 if node["id"] % 3 == 2 else 40
    return dump


def create_balanced_report() -> Any:
    dump = report()
    dump["osdmap"]["pools"][1]["pg_num"] = 128
    dump["osdmap"]["pg_upmap_items"] = [{"pgid": "2.1", "mappings": [{"from": 0, "to": 1}]}]
    return dump


@pytest.mark.parametrize("dump", [create_even_tree(), create_balanced_report()])
def test_the_simulator_completes_what_the_import_does_not_hash(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, dump: Any
) -> None:
    path = tmp_path / "dump.json"
    path.write_text(json.dumps(dump))
    mapped = import_ceph([path])
    with monkeypatch.context() as patch:
        patch.setattr(ceph_estimate, "MAX_HASHES", 0)
        patch.delattr(CrushMap, "map_groups")
        estimated = import_ceph([path])
    estimated.write(tmp_path / "ceph.yaml")
    assert "too many to hash" in " ".join(estimated.assumed)
    assert estimated.scenario == mapped.scenario
    assert estimated.crush_map.pools != mapped.crush_map.pools
    assert complete_pools(load(tmp_path / "ceph.yaml").scenario.pangu.imported_pools) == mapped.crush_map.pools
