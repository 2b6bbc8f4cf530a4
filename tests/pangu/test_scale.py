"""P1 and P5: a cell of tens of millions of replicas lies in arrays, and more servers give more bytes per second."""

from pathlib import Path

import numpy as np
import pytest

from feitian_sim.hardware import ClusterConfig, DataCenter
from feitian_sim.kernel import GIB, Simulation
from feitian_sim.kuafu import Kuafu
from feitian_sim.pangu.config.cell import PanguConfig
from feitian_sim.pangu.subsystem import PANGU
from feitian_sim.scenario import load
from feitian_sim.scenario.platform.wiring import build
from tests.support.fake_election import FakeElection
from tests.support.fake_guard import PlainGuard
from tests.support.plain_context import ContextWithoutNuwa


@pytest.mark.slow
def test_p1_a_large_dataset_is_placed_in_one_step_and_held_in_arrays():
    """A fifteenth of the 10^7 chunks that are the aim, on 200 servers; the whole of it is a benchmark."""
    sim = Simulation(seed=1)
    machines = DataCenter(sim, ClusterConfig.model_validate({"racks": 25, "machines_per_rack": 8}))
    config = PanguConfig.model_validate({"dataset": {"bytes": "40TiB", "file_size": "1GiB"}})
    kuafu = Kuafu(sim, machines, PlainGuard())
    cell = ContextWithoutNuwa(machines, kuafu, PlainGuard(), FakeElection(sim)).build(PANGU, config)
    chunks = 40 * 1024 * GIB // config.chunk_size
    stores = [replicas.store for replicas in cell.local_replicas.values()]
    assert sum(len(store) for store in stores) == 3 * chunks
    held = np.concatenate([store.list_dataset_rows()[0] for store in stores])
    assert (np.bincount(held, minlength=chunks) == 3).all()
    # No object for a chunk: it would take hundreds of bytes.
    assert not any(store._own for store in stores)
    # 1.6 x 10^8 chunks in 4 GiB: 26.8 bytes for each, with its three replicas and what the master knows of it.
    assert cell.masters.core is not None
    context = cell.masters.core.context
    tables = [*stores, context.locations, context.state.chunks, context.state.namespace._bulk]
    columns = [column for table in tables for column in vars(table).values() if isinstance(column, np.ndarray)]
    # A column of equal values is one value, repeated.
    assert sum(column.nbytes for column in columns if column.strides != (0,)) / chunks <= 25


@pytest.mark.release
def test_p5_twice_the_servers_carry_twice_the_bytes(scenarios: Path):
    """Linear between 40 and 80 servers: within a tenth, as the paper's word is."""
    carried = {}
    for racks in (8, 16):
        loaded = load(
            scenarios / "pangu" / "scale-out.yaml",
            [f"cluster.racks={racks}", "duration=7s", "warmup=3s", "pangu.dataset.bytes=80GB"],
        )
        ran = build(loaded, 0).run()
        carried[racks] = {op: ran.metrics[f"pangu.{op}_bytes_per_s"] for op in ("read", "write")}
    for op in ("read", "write"):
        assert carried[16][op] / carried[8][op] == pytest.approx(2.0, rel=0.1)
