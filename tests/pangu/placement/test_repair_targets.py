"""The placement policy chooses the target of every repair among the servers with a free slot, in both models."""

from pathlib import Path

import numpy as np
import pytest

from feitian_sim.kernel import Simulation
from feitian_sim.pangu.batched.copies import targets
from feitian_sim.pangu.placement import POLICIES, create_placement_policy
from feitian_sim.pangu.placement.policy import obeying
from feitian_sim.pangu.placement.rule import SpreadRule
from feitian_sim.pangu.placement.spread import constrain_policy
from feitian_sim.scenario import build, load_text
from feitian_sim.scenario.platform.batched import BatchedRuns
from feitian_sim.testing.placement import cluster

MACHINE_LOSS = """
name: machine-loss
duration: 10m
sample_every: 1m
cluster: {racks: 8, machines_per_rack: 4, machine: {disks: 2, disk: {capacity: 100GB}}}
pangu: {model: batched, heartbeat: {timeout: 10s}, dataset: {bytes: 200GB}}
faults: [{kind: machine-loss, at: 5s, target: {machine: r7/m2}}]
"""
PREFER_EVEN = """
from feitian_sim.pangu.placement.policy import DistinctRacksPlacement, free_servers, on_other_domains

class PreferEven(DistinctRacksPlacement):
    def next_server(self, view, chosen, stream, writer, exclude, size_bytes, relaxed):
        free = free_servers(view, chosen, exclude, size_bytes)
        free = on_other_domains(view, free, chosen, view.rack, "racks", relaxed)
        preferred = free[free % 2 == 0]
        return int(stream.choice(preferred if relaxed and len(preferred) else free))
"""
#: Options with which the rule of a policy leaves out most of this cluster.
NARROW = {"cell": "{kind: cell, cell_size: 8}", "node-group": "{kind: node-group, machine_window: 8}"}
both_models = pytest.mark.parametrize("model", ["explicit", "batched"])


def count_received(model: str, *settings: str, folder: Path = Path()) -> np.ndarray:
    """Return the repairs that each server has received."""
    loaded = load_text(MACHINE_LOSS, folder, overrides=(f"pangu.model={model}", *settings))
    if model == "explicit":
        names = build(loaded).run().tables.read_column("pangu.repair", "target")
        return np.bincount([4 * int(name[1]) + int(name[-1]) for name in names], minlength=32)
    runs = BatchedRuns(loaded)
    disks = runs.simulate(0, keep_table=True).disks
    return np.bincount(runs.layout.server_of[disks[disks != runs.layout.disks]], minlength=32)


@pytest.mark.slow
@both_models
@pytest.mark.parametrize(("per_cluster", "odd_ratio"), [(20, 0.0), (1000, 0.5)])
def test_a_users_preference_holds_while_its_servers_have_slots(model: str, per_cluster: int, odd_ratio: float, tmp_path):
    """Eleven even servers are legal for each chunk, with two slots each."""
    (tmp_path / "own.py").write_text(PREFER_EVEN)
    settings = "pangu.placement=own.py:PreferEven", f"pangu.repair.per_cluster={per_cluster}"
    received = count_received(model, *settings, folder=tmp_path)
    assert received[1::2].sum() / received.sum() == pytest.approx(odd_ratio, rel=0.2)


@pytest.mark.slow
@both_models
@pytest.mark.parametrize(("policy", "new_ratio"), [("rack-spread", 0.174), ("pangu", 0.534)])
def test_empty_servers_attract_repairs_as_the_policy_samples_them(model: str, policy: str, new_ratio: float):
    """Four of 23 legal servers are new. One of them is among d draws with probability 1 - (19 / 23)^d."""
    join = "operations=[{kind: machine-add, at: 1s, target: {rack: r6, mode: all}}]"
    slots = "pangu.repair={per_server: 20, per_cluster: 20}"
    received = count_received(model, f"pangu.placement={policy}", join, slots, "pangu.dataset.bytes=600GB")
    assert received[24:28].sum() / received.sum() == pytest.approx(new_ratio, abs=0.05)


@pytest.mark.slow
@both_models
def test_a_third_of_the_repairs_of_hdfs_cross_racks(model: str):
    result = build(load_text(MACHINE_LOSS, overrides=(f"pangu.model={model}", "pangu.placement=hdfs"))).run()
    if model == "explicit":
        repairs = result.tables.columns("pangu.repair")
        ratio = np.mean(
            [source[:2] != target[:2] for source, target in zip(repairs["source"], repairs["target"], strict=True)]
        )
    else:
        ratio = result.metrics["pangu.repair_cross_rack_bytes"] / result.metrics["pangu.repaired_bytes"]
    assert ratio == pytest.approx(1 / 3, abs=0.07)


@pytest.mark.slow
@both_models
def test_a_repair_waits_for_the_only_free_rack_even_if_the_rule_cannot_hold(model: str):
    settings = (
        "cluster.racks=3",
        "cluster.power.racks_per_domain=2",
        "faults[0].target.machine=r2/m2",
        "pangu.dataset.bytes=20GB",
    )
    assert np.flatnonzero(count_received(model, *settings)).tolist() == [8, 9, 11]


@pytest.mark.slow
@pytest.mark.parametrize("settings", [(), ("cluster.zones=4",), ("pangu.redundancy=rs-3-2", "pangu.spread={rack: 2}")])
@pytest.mark.parametrize("kind", POLICIES)
def test_every_built_in_policy_repairs_in_bulk_and_keeps_its_rule(kind: str, settings: tuple[str, ...], monkeypatch):
    if POLICIES[kind].keeps_no_rule:
        settings = settings[:1]
    runs = BatchedRuns(load_text(MACHINE_LOSS, overrides=(f"pangu.placement={NARROW.get(kind, kind)}", *settings)))
    calls = []
    chosen = targets.place_checked
    monkeypatch.setattr(targets, "place_checked", lambda *args, **named: calls.append(args) or chosen(*args, **named))
    monkeypatch.delattr(targets.Targets, "ask_policy")
    outcome = runs.simulate(0, keep_table=True)
    assert len(calls) < outcome.repaired_pieces / 20
    layout = runs.layout
    servers = layout.server_of[outcome.disks].astype(np.int64)
    assert (servers != 30).all()
    assert obeying(layout.policy, layout.view, servers).all()
    if (pools := layout.policy.pools(layout.view)) is not None:
        assert (pools[servers] == pools[servers[:, :1]]).all()


@pytest.mark.parametrize("rule", [None, SpreadRule(rack=1)])
def test_chunks_of_different_placement_groups_with_the_same_holder_get_different_targets(rule: SpreadRule | None) -> None:
    """With two replicas, server 0 shares about 13 of its 100 groups with each of the 8 others."""
    view = cluster([1] * 9)
    policy = create_placement_policy("rendezvous")
    policy = policy if rule is None else constrain_policy(policy, rule)
    stream = Simulation(1).stream("test")
    policy.prepare(view, 2, stream)
    view.alive[8] = False
    chosen = policy.repair_many(view, np.flatnonzero(view.alive), np.zeros((700, 1), dtype=np.int64), stream)
    counts = np.bincount(chosen, minlength=9)
    assert counts[0] == counts[8] == 0
    assert counts[1:8] == pytest.approx(100, rel=0.7)


@pytest.mark.slow
@both_models
@pytest.mark.parametrize("loss", ["machine-loss, target: {machine: r7/m2}", "disk-fail, target: {disk: r7/m2/d0}"])
def test_each_copyset_of_a_server_without_disks_gets_one_substitute(model: str, loss: str) -> None:
    """The one replica that is left of a chunk is on a server of four copysets, of which three are intact."""
    settings = "cluster.machine.disks=1", "pangu.replicas=2", "pangu.placement={kind: copyset, scatter_width: 4}"
    assert np.count_nonzero(count_received(model, *settings, f"faults=[{{kind: {loss}, at: 5s}}]")) == 4
