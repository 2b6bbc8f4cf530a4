"""The survey of weighted rows against that of every chunk."""

from pathlib import Path
from typing import Any

import numpy as np
import pytest
from ruamel.yaml import YAML

from feitian_sim.experiments.planning.design.design import Design
from feitian_sim.scenario import Loaded, build, load
from tests.support.layouts import survey_of

WEIGHT = 100
RS = {"redundancy": "rs-4-2"}


def _load(folder: Path, pangu: dict[str, Any], cluster: dict[str, Any], pieces: int, weight: int, **more: Any) -> Loaded:
    """Return a half-full cluster with this many pieces, in rows of about ``weight``."""
    machines = cluster["racks"] * cluster["machines_per_rack"]
    machine = {"disks": 2, "disk": {"capacity": f"{pieces // machines}MB"}}
    own = {
        "model": "batched",
        "chunk_size": "1MB",
        "dataset": {"fill": "50%", "file_size": "4MB"},
        "max_pieces": 2 * pieces if weight == 1 else pieces // weight,
        "survey": {"bursts": [3, 4, 6]},
    }
    document = {"name": "rows", "duration": "1s", "cluster": {"machine": machine} | cluster, "pangu": own | pangu} | more
    YAML().dump(document, folder / "rows.yaml")
    return load(folder / "rows.yaml")


def _grid(racks: int, per_rack: int, **more: Any) -> dict[str, Any]:
    return {"racks": racks, "machines_per_rack": per_rack} | more


_MIXED = [
    {"name": "small", "racks": 6, "machine": {"disks": 2, "disk": {"capacity": "8GB"}}},
    {"name": "large", "racks": 6, "machine": {"disks": 2, "disk": {"capacity": "16GB"}}},
]
_CASES = {
    "pangu": ({}, _grid(20, 8)),
    "mixed-with-rebalancer": ({"rebalance": "threshold"}, _grid(12, 10, machines=_MIXED)),
    "two-replicas": ({"replicas": 2, "survey": {"bursts": [2, 3]}}, _grid(20, 10)),
    "random": ({"placement": "random"}, _grid(30, 4)),
    "copyset": ({"placement": {"kind": "copyset", "scatter_width": 40}}, _grid(12, 8)),
    "crush": ({"placement": {"kind": "crush", "groups": 1024}}, _grid(8, 5)),
    "code": ({"redundancy": "rs-4-3"}, _grid(25, 8)),
    "code-in-few-racks": (RS | {"spread": {"rack": 2}}, _grid(4, 15)),
    "code-on-shared-servers": (RS | {"spread": {"machine": 2}}, _grid(20, 5)),
    "lrc": ({"redundancy": "lrc-4-2-2"}, _grid(20, 6)),
}


@pytest.mark.slow
@pytest.mark.parametrize(
    ("pangu", "cluster", "pieces"),
    [
        pytest.param({"placement": "hdfs"}, _grid(12, 5), 600_000, id="hdfs"),
        *(pytest.param(*case, 1_500_000, id=name, marks=pytest.mark.release) for name, case in _CASES.items()),
    ],
)
def test_weighted_rows_give_the_survey_of_every_chunk(
    tmp_path: Path, pangu: dict[str, Any], cluster: dict[str, Any], pieces: int
) -> None:
    real = survey_of(_load(tmp_path, pangu, cluster, pieces, weight=1))
    weighted = _load(tmp_path, pangu, cluster, pieces, WEIGHT)
    placed = Design(weighted).runs.layout
    assert placed.weight >= 0.8 * WEIGHT
    estimate = survey_of(weighted)
    measures = {
        "chunks": (lambda survey: survey.chunks, 0.01),
        "fill": (lambda survey: survey.fill_ratio, 0.01),
        "fullest disk": (lambda survey: survey.disks.maximum, 0.04),
        "fullest server": (lambda survey: survey.servers.maximum, 0.04),
        "sets": (lambda survey: survey.copysets, 0 if "placement" in pangu and placed.policy.has_fixed_groups else 0.1),
        "scatter width": (lambda survey: survey.scatter_width[0], 0.05),
        "bursts": (lambda survey: [risk.any_loss_ratio for risk in survey.bursts], 0.1),
        "chunks lost in bursts": (lambda survey: [risk.expected_chunks for risk in survey.bursts], 0.1),
        "one lost": (lambda survey: survey.one_rack_lost.any_loss_ratio, 0.1),
        "two lost": (lambda survey: survey.two_racks_lost.any_loss_ratio, 0.1),
        "chunks in two racks": (lambda survey: survey.two_racks_lost.expected_chunks, 0.1),
    }
    wrong = {
        name: (measure(estimate), measure(real))
        for name, (measure, tolerance) in measures.items()
        if measure(estimate) != pytest.approx(measure(real), rel=tolerance)
    }
    assert not wrong, wrong


RANDOM_CLUSTER_DESIGNS = [
    {},
    {"placement": "hdfs"},
    {"placement": "crush"},
    {"placement": "copyset"},
    RS,
    {"redundancy": "rs-6-3"},
]
_OMITS_SCATTER = pytest.mark.xfail(
    reason="weighted placement groups omit the scatter of chunks, so the fullest disk is 2.6 % low: see limitations.md"
)


@pytest.mark.release
@pytest.mark.parametrize(
    ("seed", "pangu"),
    [
        pytest.param(seed, pangu, marks=[_OMITS_SCATTER] if pangu.get("placement") == "crush" else [])
        for seed, pangu in enumerate(RANDOM_CLUSTER_DESIGNS)
    ],
)
def test_the_fullest_disk_and_bursts_agree_on_random_clusters(tmp_path: Path, seed: int, pangu: dict[str, Any]) -> None:
    random = np.random.default_rng(seed)
    cluster = _grid(int(random.integers(10, 24)), int(random.integers(2, 8)))
    pieces = int(random.integers(1_000_000, 2_000_000))
    real, estimate = (survey_of(_load(tmp_path, pangu, cluster, pieces, weight)) for weight in (1, WEIGHT + 20))
    assert estimate.disks.maximum == pytest.approx(real.disks.maximum, rel=0.02)
    for estimated_risk, real_risk in zip(estimate.bursts, real.bursts, strict=True):
        assert estimated_risk.any_loss_ratio == pytest.approx(real_risk.any_loss_ratio, rel=0.1)


@pytest.mark.slow
@pytest.mark.parametrize(("placement", "warns"), [("hdfs", False), ("random", True)])
def test_a_run_has_the_survey_of_place_and_warns_only_of_a_small_loss(
    tmp_path: Path, placement: str, warns: bool
) -> None:
    """A rack holds at most two replicas under hdfs, and at random all three of 1 chunk in 455: four rows."""
    loss = {"kind": "machine-loss", "at": "100ms", "target": {"rack": "r1", "mode": "all"}}
    loaded = _load(tmp_path, {"placement": placement}, _grid(5, 3), 600_000, WEIGHT, faults=[loss])
    ran = build(loaded).run(may_refine=False)
    survey = survey_of(loaded)
    assert ran.metrics["pangu.burst_loss_ratio"] == survey.bursts[0].any_loss_ratio
    assert ran.metrics["pangu.layout_max_disk_ratio"] == survey.disks.maximum
    assert ("weighted-loss" in [warning.code for warning in ran.diagnostics]) == warns
