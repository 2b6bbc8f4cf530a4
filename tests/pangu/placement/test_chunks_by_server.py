"""The chunks of each server of a placed dataset, against a search for each server."""

import numpy as np
import pytest

from feitian_sim.pangu import dataset


@pytest.mark.parametrize("servers", [7, 256, 300])
def test_each_server_gets_its_chunks_in_order(servers: int, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(dataset, "_BLOCK_ROWS", 64)
    draws = np.random.default_rng(servers)
    # The first server holds nothing.
    placed = np.array([1 + draws.permutation(servers - 1)[:3] for _ in range(1000)], dtype=np.int32)
    found = [chunks.tolist() for chunks in dataset.list_chunks_by_server(placed, servers)]
    assert found == [np.flatnonzero((placed == server).any(axis=1)).tolist() for server in range(servers)]
