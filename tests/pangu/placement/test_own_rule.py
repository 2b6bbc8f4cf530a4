"""Chunks that break the rule of a policy without a spread rule are reported at the end of a run."""

import json
from pathlib import Path

import pytest

from feitian_sim.scenario.load import load_text
from feitian_sim.scenario.platform.wiring import build


@pytest.mark.slow
@pytest.mark.parametrize("model", ["explicit", "batched"])
@pytest.mark.parametrize(("racks", "racks_per_domain", "misplaced"), [(3, 1, 10), (4, 2, None)])
def test_repairs_that_share_a_rack_are_misplaced(model, racks, racks_per_domain, misplaced):
    """Of three racks, each holds all ten chunks. Of four, three are left, and two power domains never were enough."""
    scenario = {
        "name": "t",
        "duration": "3m",
        "cluster": {"racks": racks, "machines_per_rack": 2, "power": {"racks_per_domain": racks_per_domain}},
        "pangu": {"model": model, "heartbeat": {"timeout": "10s"}, "dataset": {"bytes": "640MiB", "file_size": "64MiB"}},
        "faults": [{"kind": "machine-loss", "at": "10s", "target": {"rack": "r2", "mode": "all"}}],
    }
    metrics = build(load_text(json.dumps(scenario), Path())).run().metrics
    assert metrics["pangu.replicas_repaired_count"] > 0
    assert metrics["pangu.under_replicated_chunks_count"] == 0
    assert metrics.get("pangu.misplaced_chunks_count") == misplaced
