"""Placement policies build their fixed groups from the machines that have joined, and extend them when more join."""

import pickle

import numpy as np
import pytest

from feitian_sim.experiments.planning.design.design import Design
from feitian_sim.kernel import Simulation
from feitian_sim.pangu.wiring import PanguCell
from feitian_sim.scenario.load import Loaded, load_text
from feitian_sim.scenario.platform.batched import BatchedRuns
from feitian_sim.scenario.platform.wiring import build
from tests.support.layouts import survey_of

_SCENARIO = """
name: joining
duration: 2m
cluster:
  racks: 14
  machines_per_rack: 4
  machine: {disks: 2, disk: {capacity: 100GB}}
  machines: [{name: old, racks: 12}, {name: added, racks: 2}]
pangu: {model: batched, placement: copyset, rebalance: none, dataset: {bytes: 1.28TB}, survey: {bursts: [3]}}
operations: [{kind: machine-add, at: 1s, target: {machine_kind: added}}]
"""
_OLD = 48
_RULE = "pangu.spread={rack: 1}"
_GROUPED = [("copyset",), ("copyset", _RULE), ("cell",), ("cell", _RULE), ("tiered",), ("node-group",)]


def _load(policy: str, *settings: str) -> Loaded:
    return load_text(_SCENARIO, overrides=[f"pangu.placement={policy}", *settings])


def _count_sets(rows: np.ndarray) -> int:
    return len(np.unique(np.sort(rows, axis=1), axis=0))


@pytest.mark.parametrize("settings", _GROUPED, ids=" ".join)
@pytest.mark.slow
def test_later_machines_do_not_change_the_initial_layout(settings: tuple[str, ...]) -> None:
    growing = survey_of(_load(*settings))
    fixed = survey_of(_load(*settings, "operations=[]", "cluster.racks=12", "cluster.machines=[{name: old, racks: 12}]"))
    assert growing.copysets == pytest.approx(fixed.copysets, rel=0.02)
    assert growing.servers.maximum == pytest.approx(fixed.servers.maximum, rel=0.02)


@pytest.mark.slow
@pytest.mark.parametrize("settings", _GROUPED, ids=" ".join)
@pytest.mark.parametrize("commands", [1, 16])
def test_joined_servers_get_their_share_under_the_rule(settings: tuple[str, ...], commands: int) -> None:
    machines = "cluster.machines=[{name: old, racks: 12}, {name: added, racks: 4}]"
    layout = Design(_load(*settings, "cluster.racks=16", machines)).runs.layout
    view = layout.view
    policy = layout.policy
    stream = Simulation(seed=1).stream("test")
    for servers in np.split(np.arange(_OLD, view.count), commands):
        policy.add_servers(view, servers.tolist(), stream)
        view.alive[servers] = True
    state = pickle.dumps(policy)
    policy.add_servers(view, range(view.count), stream)
    assert pickle.dumps(policy) == state
    rows = policy.place_many(view, 10_000, 3, stream, np.ones(10_000, dtype=np.int64)).astype(np.int64)
    held = np.bincount(rows.ravel(), minlength=view.count)
    assert 0.5 < held[_OLD:].min() / held.mean() <= held.max() / held.mean() < 1.6
    assert policy.satisfied_many(view, rows).all()


@pytest.mark.slow
@pytest.mark.parametrize(
    "settings",
    [
        ["pangu.model=batched"],
        ["pangu.model=explicit"],
        [
            "pangu.model=explicit",
            "faults=[{kind: process-kill, restart_after: 20s, at: 2s, target: {leader: pangu.master}}]",
        ],
    ],
)
def test_writes_reach_joined_servers_on_few_copysets(settings: list[str]) -> None:
    writes = "load=[{kind: write, name: files, file_size: 1MiB, clients: 1, think: 100ms, start: 60s, stop: 80s}]"
    platform = build(_load("copyset", "pangu.dataset.bytes=1GB", writes, *settings))
    platform.simulate()
    if platform.batched is not None:
        rows = platform.batched.layout.build_server_table()
    else:
        master = platform.cell(PanguCell).masters.core
        assert master is not None
        rows = np.array(
            [master.context.locations.list_servers(chunk) for chunk in range(master.context.state.chunks.count)]
        )
    is_new = (rows >= _OLD).any(axis=1)
    assert set(rows[rows >= _OLD]) == set(range(_OLD, 56))
    assert _count_sets(rows[is_new]) <= 8
    assert _count_sets(rows[~is_new]) <= 32


@pytest.mark.slow
def test_a_run_leaves_the_policy_of_a_shared_layout_unchanged() -> None:
    runs = BatchedRuns(_load("copyset"))
    state = pickle.dumps(runs.layout.policy)
    runs.simulate(0)
    assert pickle.dumps(runs.layout.policy) == state


def test_the_master_extends_the_copysets_of_replicas_and_of_stripes() -> None:
    settings = ["pangu.model=explicit", "pangu.redundancy=rs-4-2", "pangu.dataset.bytes=1GB", "duration=20s"]
    platform = build(_load("copyset", *settings))
    platform.simulate()
    master = platform.cell(PanguCell).masters.core
    assert master is not None
    view = master.context.view
    for policy in (master.context.policy, master.context.stripe_policy):
        groups = policy.groups_on(view, view.alive)
        assert groups is not None
        assert set(groups[groups >= _OLD]) == set(range(_OLD, view.count))
