"""Copysets load all servers evenly, and repairs and drains keep their number."""

from collections import Counter
from pathlib import Path

import numpy as np
import pytest

from feitian_sim.kernel import Simulation
from feitian_sim.pangu.placement import PlacementPolicy, create_placement_policy
from feitian_sim.pangu.placement.cluster_view import ClusterView
from feitian_sim.pangu.placement.even_sets import build_sets, compute_shares
from feitian_sim.pangu.placement.policy import Ints
from feitian_sim.pangu.placement.rule import SpreadRule
from feitian_sim.pangu.placement.spread import constrain_policy
from feitian_sim.pangu.wiring import PanguCell
from feitian_sim.scenario.load import load_text
from feitian_sim.scenario.platform.wiring import build
from feitian_sim.testing.placement import cluster
from tests.support.layouts import survey_of

_REMAINDER = Path(__file__).parents[2] / "data/storage/copyset-remainder.yaml"
_CLUSTER = """
name: kept-sets
duration: 16m
cluster: {racks: 12, machines_per_rack: 2, machine: {disks: 4, disk: {capacity: 1GB}}}
pangu: {placement: copyset, chunk_size: 4MiB, dataset: {bytes: 2GB, file_size: 16MiB}, heartbeat: {timeout: 30s}}
"""
#: 5 of the 96 disks and a machine, one by one. The master fails over between the repairs of the machine and of a disk.
_LOSSES = """faults=[
  {kind: disk-fail, at: 1m, replace_after: 90s, target: {disk: r3/m0/d0}},
  {kind: disk-fail, at: 3m, replace_after: 90s, target: {disk: r5/m1/d1}},
  {kind: machine-loss, at: 5m, replace_after: 150s, target: {machine: r7/m1}},
  {kind: disk-fail, at: 9m, replace_after: 90s, target: {disk: r9/m0/d2}},
  {kind: disk-fail, at: 11m, replace_after: 90s, target: {disk: r10/m1/d3}},
  {kind: disk-fail, at: 13m, replace_after: 90s, target: {disk: r11/m0/d0}},
"""
_FAILOVER = "{kind: process-kill, at: 8m, restart_after: 20s, target: {leader: pangu.master}}"
_VARIANTS = [
    (),
    ("pangu.redundancy=rs-4-2",),
    ("pangu.redundancy=rs-4-2", "pangu.spread={rack: 2}"),
    ("pangu.placement=tiered",),
]


def _list_sets(rows: Ints) -> set[tuple[int, ...]]:
    return set(map(tuple, np.sort(rows, axis=1).tolist()))


def _simulate_sets(*settings: str) -> set[tuple[int, ...]]:
    platform = build(load_text(_CLUSTER, overrides=settings))
    platform.simulate()
    if platform.batched is not None:
        return _list_sets(platform.batched.layout.build_server_table().astype(np.int64))
    master = platform.cell(PanguCell).masters.core
    assert master is not None
    context = master.context
    groups = [context.list_holders(chunk) for chunk in range(context.state.chunks.count)]
    # The last stripe of the dataset is incomplete.
    width = max(map(len, groups))
    assert sum(len(servers) < width for servers in groups) < width
    return _list_sets(np.array([servers for servers in groups if len(servers) == width]))


@pytest.mark.slow
@pytest.mark.parametrize("settings", _VARIANTS, ids=" ".join)
@pytest.mark.parametrize("model", ["batched", "explicit"])
def test_losses_change_only_the_sets_of_the_lost_machine(model: str, settings: tuple[str, ...]) -> None:
    settings = (f"pangu.model={model}", *settings)
    before = _simulate_sets(*settings, "duration=1s")
    after = _simulate_sets(*settings, _LOSSES + _FAILOVER * (model == "explicit") + "]")
    assert len(after) <= 2 * len(before)
    assert len(after - before) == sum(15 in servers for servers in before)
    assert all(min(servers) >= 0 and 15 not in servers for servers in after)


@pytest.mark.slow
@pytest.mark.parametrize("model", ["batched", "explicit"])
@pytest.mark.parametrize("settings", [_VARIANTS[0], _VARIANTS[2]], ids=" ".join)
def test_a_drained_rack_gets_one_substitute_for_each_server_in_each_set(model: str, settings: tuple[str, ...]) -> None:
    settings = (f"pangu.model={model}", "cluster.racks=6", *settings)
    before = _simulate_sets(*settings, "duration=1s")
    drain = "operations=[{kind: machine-drain, at: 10s, target: {rack: r5, mode: all}}]"
    after = _simulate_sets(*settings, "duration=3m", drain)
    assert max(map(max, after)) < 10
    assert len(after) <= len(before)


@pytest.mark.slow
@pytest.mark.parametrize(
    "settings", [(), ("cluster.racks=8", "cluster.machines_per_rack=3", "pangu.redundancy=rs-10-4")], ids=" ".join
)
def test_servers_that_do_not_divide_into_sets_fill_evenly(settings: tuple[str, ...]) -> None:
    overrides = ["pangu.placement=copyset", "pangu.dataset.fill=60%", *settings]
    survey = survey_of(load_text(_REMAINDER.read_text(), overrides=overrides))
    assert 0.5 < survey.servers.minimum <= survey.servers.maximum < 0.7


@pytest.mark.parametrize("setting", ["name=plain", "pangu.spread={rack: 2}", "pangu.max_pieces=30000"])
@pytest.mark.parametrize("kind", ["copyset", "pangu", "cell"])
def test_no_server_holds_only_the_data_or_only_the_parities_of_a_dataset(kind: str, setting: str) -> None:
    overrides = ["pangu.model=batched", "pangu.redundancy=rs-4-2", "pangu.chunk_size=64KiB", f"pangu.placement={kind}"]
    batched = build(load_text(_CLUSTER, overrides=[*overrides, setting])).batched
    assert batched is not None
    servers = batched.layout.build_server_table().astype(np.int64)
    data_ratios = np.bincount(servers[:, :4].ravel(), minlength=24) / np.bincount(servers.ravel())
    assert data_ratios == pytest.approx(4 / 6, abs=0.1)


@pytest.mark.parametrize(
    ("rack_sizes", "width", "limit", "rounds", "loads", "max_sets"),
    [
        ([2] * 13, 9, 1, 1, [1] * 26, 26),
        ([3] * 8, 14, 2, 1, [1] * 24, 12),
        # 200 places give 65 whole sets, and 5 sets for the other 5 places.
        ([10] * 10, 3, 1, 2, [2] * 100, 70),
        ([20] * 3, 3, 1, 2, [2] * 60, 40),
        # Each rack holds a third of the load of 12 servers.
        ([8, 2, 2], 3, 1, 1, [0.5] * 8 + [2] * 4, 8),
    ],
)
def test_sets_keep_the_rule_and_give_each_server_its_share(
    rack_sizes: list[int], width: int, limit: int, rounds: int, loads: list[float], max_sets: int
) -> None:
    view = cluster(rack_sizes)
    rule = SpreadRule(rack=limit)
    servers = np.arange(view.count)
    shares = compute_shares(view, servers, width, rule)
    assert shares is not None
    sets, weights = build_sets(view, servers, shares, rule=rule, rounds=rounds, stream=Simulation(seed=1).stream("x"))
    assert rule.holds(view, sets).all()
    assert len(sets) <= max_sets
    assert np.bincount(sets.ravel(), np.repeat(weights, width)) == pytest.approx(loads)


class _Cell:
    """A prepared policy on 60 servers."""

    def __init__(self, kind: str, rule: SpreadRule | None = None) -> None:
        self.view: ClusterView = cluster([5] * 12)
        self.stream = Simulation(seed=2).stream("x")
        policy = create_placement_policy(kind)
        self.policy: PlacementPolicy = policy if rule is None else constrain_policy(policy, rule)
        self.policy.prepare(self.view, 3, self.stream)

    def write(self) -> set[tuple[int, ...]]:
        return _list_sets(np.array([self.policy.place(self.view, 3, self.stream) for _ in range(1000)]))

    def repair(self, servers: tuple[int, ...], lost: int) -> tuple[int, ...]:
        rest = [server for server in servers if server != lost]
        return tuple(sorted([*rest, *self.policy.place(self.view, 1, self.stream, existing=rest)]))


@pytest.mark.slow
@pytest.mark.parametrize(("kind", "rule"), [("copyset", None), ("copyset", SpreadRule(rack=1)), ("tiered", None)])
def test_new_chunks_use_the_substitutes_until_the_server_returns(kind: str, rule: SpreadRule | None) -> None:
    cell = _Cell(kind, rule)
    before = cell.write()
    damaged = {servers for servers in before if 7 in servers}
    cell.view.alive[7] = False
    repaired = {cell.repair(servers, 7) for servers in sorted(damaged) * 10}
    assert len(repaired) == len(damaged)
    assert all(cell.policy.satisfied(cell.view, servers) for servers in repaired)
    assert cell.write() == before - damaged | repaired
    cell.view.alive[7] = True
    assert cell.write() == before


def test_the_substitutes_of_a_rack_differ_and_a_full_member_gets_one() -> None:
    cell = _Cell("copyset")
    before = sorted(cell.write())
    cell.view.alive[:5] = False
    substitutes = Counter(
        server
        for servers in before
        if servers[0] < 5
        for server in cell.repair(servers, servers[0])
        if server not in servers
    )
    assert list(substitutes.values()) == [1] * 10

    intact = before[-1]
    assert cell.repair(intact, intact[0]) == intact
    cell.view.used_bytes[intact[0]] = cell.view.capacity_bytes[intact[0]]
    assert len({cell.repair(intact, intact[0]) for _ in range(10)} - {intact}) == 1


@pytest.mark.parametrize("kind", ["copyset", "tiered"])
def test_the_order_of_repairs_does_not_decide_the_substitutes(kind: str) -> None:
    def repair_all(*, is_reversed: bool) -> set[tuple[int, ...]]:
        cell = _Cell(kind)
        damaged = sorted((servers for servers in _list_sets(cell.policy.copysets) if 7 in servers), reverse=is_reversed)
        cell.view.alive[7] = False
        return {cell.repair(servers, 7) for servers in damaged}

    assert repair_all(is_reversed=False) == repair_all(is_reversed=True)


def test_a_few_chunks_do_not_decide_the_substitute_but_much_data_does() -> None:
    def find_substitute(extra_ratios: dict[int, float]) -> int:
        cell = _Cell("copyset")
        servers = min(cell.write())
        noise_ratios = np.ones(cell.view.count)
        noise_ratios[list(extra_ratios)] += list(extra_ratios.values())
        cell.view.used_bytes[:] = cell.view.capacity_bytes // 4 * noise_ratios
        cell.view.alive[servers[0]] = False
        (substitute,) = set(cell.repair(servers, servers[0])) - set(servers)
        return substitute

    usual = find_substitute({})
    assert find_substitute({usual: 0.05}) == usual
    assert find_substitute({usual: 1.0}) != usual


def test_the_copysets_of_a_lost_rack_get_substitutes_that_have_no_other() -> None:
    """The 3 servers of the rack are in 15 copysets, and 21 equally full servers are left."""
    view = cluster([3] * 8)
    policy = create_placement_policy({"kind": "copyset", "scatter_width": 10})
    stream = Simulation(1).stream("test")
    policy.prepare(view, 3, stream)
    sets = policy.copysets  # type: ignore[attr-defined]
    view.used_bytes[:] = view.capacity_bytes // 2
    view.alive[view.rack == 0] = False
    damaged = [sorted(members[view.alive[members]]) for members in sets if not view.alive[members].all()]
    holders = np.unique(damaged, axis=0)
    substitutes = policy.repair_many(view, np.flatnonzero(view.alive), holders, stream)
    assert len(set(substitutes.tolist())) == len(holders)


def test_a_lost_servers_chunks_go_to_its_substitute_also_if_an_intact_set_has_their_holders() -> None:
    view = cluster([3] * 8)
    policy = create_placement_policy({"kind": "copyset", "scatter_width": 10})
    stream = Simulation(1).stream("test")
    policy.prepare(view, 3, stream)
    sets = [set(members) for members in policy.copysets.tolist()]  # type: ignore[attr-defined]
    damaged, intact = next((first, second) for first in sets for second in sets if len(first & second) == 2)
    view.alive[list(damaged - intact)] = False
    holders = np.tile(sorted(damaged & intact), (100, 1))
    targets = policy.repair_many(view, np.flatnonzero(view.alive), holders, stream)
    assert len(set(targets.tolist())) == 1
