"""Growth starts from the cluster without the later machines, moves what a hash function moves, and ends once."""

import numpy as np
import pytest

from feitian_sim.experiments.planning.design.design import Design
from feitian_sim.experiments.planning.repairs.added_rack import measure_growth
from feitian_sim.kernel import ScenarioError
from feitian_sim.kernel.measures.metric import AtLeast
from feitian_sim.pangu import dataset
from feitian_sim.pangu.batched.table.weights import choose_weight
from feitian_sim.pangu.placement import POLICIES, computed
from feitian_sim.pangu.rebalance import Move
from feitian_sim.pangu.rebalance.planner import Planner
from feitian_sim.pangu.rebalance.threshold import ThresholdRebalance
from feitian_sim.scenario import build, load, load_text
from feitian_sim.scenario.platform.batched import BatchedRuns
from feitian_sim.scenario.roles import list_absent

pytestmark = pytest.mark.slow


both_models = pytest.mark.parametrize("model", ["explicit", "batched"])
CELL = """
name: cell
seed: 1
duration: 20m
cluster: {racks: 2, machines_per_rack: 3, machine: {disks: 2, disk: {capacity: 1GB}}}
pangu: {chunk_size: 50MB, dataset: {fill: 30%, file_size: 200MB}}
"""
MODULO = """
from feitian_sim.pangu.placement.policy import DistinctRacksPlacement


class Modulo(DistinctRacksPlacement):
    computes = True
    has_fixed_groups = False

    def next_server(self, view, chosen, stream, writer, exclude, size_bytes, relaxed):
        free = self._find_candidates(view, chosen, exclude, size_bytes, relaxed)
        return int(free[stream.integer(2**30) % len(free)])


class Highest(Modulo):
    def next_server(self, view, chosen, stream, writer, exclude, size_bytes, relaxed):
        free = self._find_candidates(view, chosen, exclude, size_bytes, relaxed)
        return int(max(free.tolist(), key=stream.at))
"""


def add_racks(racks, *times):
    """Return the overrides by which one rack after the other joins a cluster of ``racks``."""
    operations = [f"{{kind: machine-add, at: {at}, target: {{rack: r{racks + n}}}}}" for n, at in enumerate(times)]
    return [f"cluster.added.racks={len(times)}", f"operations=[{', '.join(operations)}]"]


@pytest.fixture
def cell(tmp_path):
    (tmp_path / "hashing.py").write_text(MODULO)
    (tmp_path / "cell.yaml").write_text(CELL)
    return tmp_path / "cell.yaml"


class PlacedError(Exception):
    """Ends the start of the explicit model once it has the layout."""


def describe_start(settings, model, monkeypatch):
    """Return the rule, the size and the disks of the initial layout; None if the scenario is rejected."""
    laid_out = dataset.lay_out_dataset

    def stop(sim, view, policy, config, *rest):
        data, rows = laid_out(sim, view, policy, config, *rest)
        disks = dataset.choose_disks(policy, view, rows, dataset.group_lengths(data.lengths, config.scheme))
        raise PlacedError(policy.rule, config.dataset.bytes, rows.tolist(), disks is None or disks.tolist())

    try:
        loaded = load_text(CELL, overrides=[f"pangu.model={model}", *settings])
        if model == "batched":
            layout = BatchedRuns(loaded).layout
            return layout.policy.rule, layout.data_bytes, layout.disks.tolist()
        with monkeypatch.context() as patch:
            patch.setattr(dataset, "lay_out_dataset", stop)
            with pytest.raises(PlacedError) as placed:
                build(loaded)
    except ScenarioError:
        return None
    return placed.value.args


@both_models
@pytest.mark.parametrize("policy", POLICIES)
def test_the_initial_layout_counts_no_later_machine(policy, model, monkeypatch):
    """With one rack too few for the pieces, with three machines in one rack, and with racks to spare."""
    placed = 0
    for redundancy, racks in [("3x", 2), ("3x", 1), ("3x", 4), ("rs-4-2", 5), ("rs-4-2", 1), ("rs-4-2", 7)]:
        settings = [f"pangu.placement={policy}", f"cluster.racks={racks}"]
        settings += [] if redundancy == "3x" else [f"pangu.redundancy={redundancy}"]
        today = describe_start(settings, model, monkeypatch)
        if today is not None:
            placed += 1
            growing = describe_start([*settings, *add_racks(racks, "1m", "2m")], model, monkeypatch)
            assert growing == today, (redundancy, racks)
    assert placed


def test_the_weight_of_rows_counts_no_later_machine():
    settings = ["cluster.racks=100", "cluster.machine={disks: 4, disk: {capacity: 8TB}}", "pangu.model=batched"]
    today = load_text(CELL, overrides=settings).scenario
    growing = load_text(CELL, overrides=[*settings, *add_racks(100, *["1m"] * 20)]).scenario
    weight = choose_weight(today.pangu, today.cluster, ())
    assert choose_weight(growing.pangu, growing.cluster, list_absent(growing)) == weight
    assert choose_weight(growing.pangu, growing.cluster, ()) < weight


@pytest.mark.parametrize("policy", ["pangu", "copyset"])
def test_a_third_rack_takes_a_third_of_three_replicas(policy, cell):
    """Of 3.6 GB, less what the rebalancer's band of 2 % leaves."""
    settings = (f"pangu.placement={policy}", "pangu.chunk_size=5MB")
    growth = measure_growth(Design(load(cell, settings)))
    assert 1.2e9 - 0.02 * 6e9 <= growth.moved_bytes <= 1.2e9


def grow(cell, model, policy, racks, *settings, times=("10s",)):
    settings = [f"pangu.model={model}", f"pangu.placement={policy}", f"cluster.racks={racks}", *settings]
    return build(load(cell, [*settings, *add_racks(racks, *times)])).run()


@both_models
@pytest.mark.parametrize(
    ("policy", "redundancy", "expected_ratio"),
    [
        # Hashing by highest score moves the share of the new rack.
        ("rendezvous", "null", 1 / 8),
        # Each of a chunk's three servers is one of its three new ones, of 24, by chance, or a little more often.
        ("hashing.py:Modulo", "null", 0.8),
        ("rendezvous", "rs-2-2", 1 / 8),
    ],
)
def test_growth_moves_what_the_function_moves(model, policy, redundancy, expected_ratio, cell, monkeypatch):
    calls = []
    chosen = computed.place_checked
    monkeypatch.setattr(computed, "place_checked", lambda *given, **named: calls.append(None) or chosen(*given, **named))
    result = grow(cell, model, policy, 7, f"pangu.redundancy={redundancy}", "pangu.survey={}")
    moved_bytes = result.metrics["pangu.balance_moved_bytes"]
    assert not isinstance(moved_bytes, AtLeast)
    # 252 pieces of 50 MB.
    assert moved_bytes / 12.6e9 == pytest.approx(expected_ratio, abs=0.06)
    assert moved_bytes / 12.6e9 == pytest.approx(result.metrics["pangu.growth_moved_ratio"], abs=0.06)
    assert not result.metrics["pangu.moves_failed_count"]
    # Each chunk is placed once, and computed before and after. The survey compares two pairs of samples.
    assert len(calls) <= 3 * 84 + 4 * computed.BLOCK_ROWS


@pytest.mark.parametrize("times", [("10s",), ("10s", "70s"), ("10s", "30m")], ids=["once", "overlapping", "apart"])
@pytest.mark.parametrize("policy", ["hashing.py:Modulo", "hashing.py:Highest", "rendezvous"])
def test_after_growth_every_chunk_is_where_the_function_puts_it(policy, times, cell):
    settings = [f"pangu.placement={policy}", "pangu.model=batched", "cluster.racks=4", "duration=2h"]
    loaded = load(cell, [*settings, "pangu.rebalance_defaults.rate=1MB/s", *add_racks(4, *times)])
    runs = BatchedRuns(loaded)
    layout = runs.layout
    grown = layout.view.copy()
    grown.alive[:] = True
    grown.joins_later[:] = False
    outcome = runs.simulate(0, keep_table=True)
    servers = np.sort(layout.server_of[outcome.disks]).tolist()
    expected = np.sort(computed.compute_locations(layout.policy, grown, 3, len(servers))).tolist()
    if policy == "rendezvous":
        assert all(row in expected for row in servers)
    else:
        assert servers == expected


def test_a_new_master_continues_the_moves(cell):
    """It fails between two plans: a copy that ends without a master is not recorded as a move."""
    crash = "faults=[{kind: machine-crash, at: 100s, target: {leader: pangu.master}, duration: 30s}]"
    calm, crashed = (grow(cell, "explicit", "hashing.py:Modulo", 7, *faults).metrics for faults in ([], [crash]))
    assert crashed["pangu.balance_moved_bytes"] == pytest.approx(calm["pangu.balance_moved_bytes"], rel=0.05)


@both_models
def test_the_end_of_a_run_does_not_overrule_the_planner(model, monkeypatch):
    """A plan after the last one would find a move, as sampling does by chance."""
    conclude = Planner.conclude

    def conclude_with_luck(planner, situation, balancing):
        monkeypatch.setattr(ThresholdRebalance, "plan", lambda *_: [Move(0, 0, 1, 1)])
        return conclude(planner, situation, balancing)

    monkeypatch.setattr(Planner, "conclude", conclude_with_luck)
    settings = [f"pangu.model={model}", "cluster.racks=3", "pangu.rebalance=threshold", *add_racks(3, "10s")]
    balancing_s = build(load_text(CELL, overrides=settings)).run().metrics["pangu.balancing_s"]
    assert not isinstance(balancing_s, AtLeast)
    assert 50 < balancing_s < 180
