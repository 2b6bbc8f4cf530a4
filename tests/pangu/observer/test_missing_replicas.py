"""All tables and metrics count a replica as missing when ``pangu.time_at_risk_s`` does."""

import pytest

from feitian_sim.scenario import build, load_text

#: Each of three servers has all 16 chunks, so nothing can be repaired.
THREE = """
name: three
duration: 60s
cluster: {racks: 3, machines_per_rack: 1, machine: {disks: 1}}
pangu: {dataset: {bytes: 1GiB}}
"""
SERVER = "target: {machine: r2/m0, role: pangu.chunkserver}"


@pytest.mark.parametrize("model", ["explicit", "batched"])
@pytest.mark.parametrize(
    "fault",
    [
        f"kind: process-kill, {SERVER}",
        f"kind: process-pause, duration: 1h, {SERVER}",
        "kind: link-loss, duration: 1h, target: {link: r2/m0/nic}",
        "kind: machine-crash, target: {machine: r2/m0}",
    ],
)
def test_the_replicas_of_a_server_that_does_not_serve_are_missing_but_not_lost(model: str, fault: str):
    result = build(load_text(THREE, overrides=[f"pangu.model={model}", f"faults=[{{at: 20500ms, {fault}}}]"])).run()
    samples = result.tables.columns("pangu.redundancy")
    for time_s in set(samples["time_s"].tolist()):
        is_short = (samples["time_s"] == time_s) & (samples["missing"] > 0)
        assert samples["chunks"][is_short].sum() == 16 * (time_s > 20.5)
    metrics = result.metrics
    assert metrics["pangu.time_at_risk_s"] == pytest.approx(39.5)
    assert metrics["pangu.under_replicated_chunks_count"] == metrics["pangu.replicas_missing_count"] == 16
    assert metrics["pangu.chunks_lost"] == 0


@pytest.mark.parametrize("model", ["explicit", "batched"])
def test_the_only_replica_on_a_killed_server_is_not_lost(model: str):
    settings = [f"pangu.model={model}", "pangu.replicas=1", f"faults=[{{at: 20s, kind: process-kill, {SERVER}}}]"]
    metrics = build(load_text(THREE, overrides=settings)).run().metrics
    assert metrics["pangu.under_replicated_chunks_count"] > metrics["pangu.chunks_lost"] == 0
