"""The default limits of repair and drains scale with the disks; stated limits do not."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import numpy as np
import pytest

from feitian_sim.pangu.config import DrainConfig, RepairConfig
from feitian_sim.scenario.load import load_text
from feitian_sim.scenario.platform.wiring import build

CHUNK = 64 << 20
#: The limits of HDFS and GFS, whatever the disks.
BY_SERVERS = {"per_server": 2, "per_cluster_share": "40%"}


@pytest.mark.parametrize(
    ("disks", "stated", "per_server", "per_cluster"),
    [
        ([1] * 20, {}, 2, 8),
        ([2] * 227, {}, 2, 91),
        ([24] * 16, {}, 24, 77),
        ([0, 4, 12], {}, 8, 4),
        ([24] * 16, BY_SERVERS, 2, 7),
        ([24] * 16, {"per_cluster": 5}, 24, 5),
    ],
)
def test_slots_of_repair(disks: list[int], stated: dict[str, Any], per_server: int, per_cluster: int):
    config = RepairConfig.model_validate(stated)
    assert (config.server_slots(np.array(disks)), config.cluster_slots(np.array(disks))) == (per_server, per_cluster)


def test_limits_of_drains():
    assert DrainConfig().limits(np.array([2, 2])) == (2, 1000, 800 * 10**6)
    assert DrainConfig().limits(np.array([24, 24])) == (24, 1000, 9600 * 10**6)
    assert DrainConfig(per_server=3, bandwidth="1Gbit/s").limits(np.array([24, 24])) == (3, 1000, 10**9)


@pytest.mark.slow
@pytest.mark.parametrize("model", ["explicit", "batched"])
@pytest.mark.parametrize(
    ("redundancy", "reads", "repair", "slots", "lost"),
    [
        # 40 % of 15 live servers: 124 MB/s. A fifth of their 360 disks: 1,490 MB/s.
        ({}, 1, BY_SERVERS, 6, 200),
        ({}, 1, {}, 72, 1500),
        # A rebuild takes a slot on each of six sources. 15 x 2 / 6: 34 MB/s. 15 x 24 / 6: 405 MB/s.
        ({"redundancy": "rs-6-3"}, 6, BY_SERVERS, 5, 150),
        ({"redundancy": "rs-6-3"}, 6, {}, 60, 600),
    ],
)
def test_rebuild_rate_of_16_hosts_with_24_disks(
    model: str, redundancy: dict[str, str], reads: int, repair: dict[str, Any], slots: int, lost: int
):
    """A slot restores a chunk in the time of its reads at 50 MB/s and 1.9 s of dispatch."""
    dataset = {"bytes": f"{int(lost * 16 / (1.5 if redundancy else 3)) * CHUNK}B", "file_size": "64MiB"}
    scenario = {
        "name": "dense",
        "duration": "15m",
        "cluster": {"racks": 16, "machines_per_rack": 1, "machine": {"disks": 24, "disk": "hdd-12tb", "nic": "25Gbit/s"}},
        "pangu": {"model": model, "heartbeat": {"timeout": "1m"}, "dataset": dataset, "repair": repair, **redundancy},
        "faults": [{"kind": "machine-loss", "at": "1m", "target": {"machine": "r9/m0"}}],
    }
    metrics = build(load_text(json.dumps(scenario), Path())).run().metrics
    rate = metrics["pangu.repaired_bytes"] / metrics["pangu.chunk_repair_after_detection_s.max"]
    bound = slots * CHUNK / (reads * CHUNK / 50e6 + 1.9)
    # The last round is not full, and free slots are not always on the servers that have the pieces.
    assert 0.75 * bound < rate <= bound
