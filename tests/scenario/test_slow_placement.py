"""A placement policy without a bulk method gets a warning when the scenario is loaded."""

from pathlib import Path

import pytest

from feitian_sim.scenario import load

_CODE = """
from feitian_sim.pangu.placement.policy import DistinctRacksPlacement
from feitian_sim.pangu.placement.random import RandomPlacement

class Single(DistinctRacksPlacement):
    pass

class Bulk(RandomPlacement):
    pass
"""
_SCENARIO = """
name: large
duration: 1m
cluster: {racks: 50, machines_per_rack: 20, machine: {disks: 12}}
pangu: {placement: "mine.py:Single", chunk_size: 100MB, dataset: {bytes: 2PB, file_size: 1GB}}
"""


@pytest.mark.slow
@pytest.mark.parametrize(
    ("settings", "expected"),
    [
        # 2 PB / 100 MB x 3 replicas, at 20 us + 1,000 x 12 ns each; under a rule 160 us + 1,000 x 30 ns.
        ([], "each of 60,000,000 replicas or pieces: expect about 32 minutes before each run starts. Define place_many"),
        (["pangu.spread={rack: 1}"], "about 190 minutes before each run starts. Define sampling"),
        (
            ["pangu.model=batched", "pangu.max_pieces=1000000", "pangu.survey={}"],
            "32 s before each run starts. Define",
        ),
        (["pangu.model=batched"], "(`feitian assess` places only as many as it needs)"),
        (["pangu.model=batched", "pangu.max_pieces=15000"], None),
        (["pangu.dataset.bytes=1TB"], None),
        (["pangu.placement=mine.py:Bulk"], None),
        (["pangu.placement=mine.py:Bulk", "pangu.spread={rack: 1}"], None),
    ],
)
def test_the_warning_has_the_expected_time(settings: list[str], expected: str | None, tmp_path: Path) -> None:
    (tmp_path / "mine.py").write_text(_CODE)
    (tmp_path / "large.yaml").write_text(_SCENARIO)
    loaded = load(tmp_path / "large.yaml", settings)
    warnings = [problem.message for problem in loaded.warnings if "bulk method" in problem.message]
    assert [expected in warning for warning in warnings] == ([True] if expected else []), warnings
