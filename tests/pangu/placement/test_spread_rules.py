"""Spread rules: every policy against a brute-force search, the rule in effect, distinct disks, and lint."""

from collections import Counter
from dataclasses import replace
from itertools import combinations, combinations_with_replacement

import numpy as np
import pytest

from feitian_sim.kernel import ScenarioError, Simulation
from feitian_sim.pangu.config.cell import PanguConfig
from feitian_sim.pangu.placement import (
    POLICIES,
    PlacementImpossible,
    PlacementPolicy,
    create_placement_policy,
    free_servers,
)
from feitian_sim.pangu.placement.disks import assign_disks_by_rank
from feitian_sim.pangu.placement.rule import LEVELS
from feitian_sim.pangu.placement.spread import SpreadRule, choose_spread_rule, constrain_policy
from feitian_sim.pangu.rebalance.lazy import EmptierFirst
from feitian_sim.pangu.rebalance.rebalancer import keeps_rule
from feitian_sim.pangu.redundancy import Replication
from feitian_sim.scenario import load
from feitian_sim.testing.placement import cluster


class Lowest(PlacementPolicy):
    """A user's policy that knows nothing of rules."""

    def next_server(self, view, chosen, stream, writer, exclude, size_bytes, relaxed):
        return int(free_servers(view, chosen, exclude, size_bytes)[0])


def draws(seed=1):
    return Simulation(seed=seed).stream("test.spread")


def prepared(policy, rule, view, width):
    policy = constrain_policy(create_placement_policy(policy), rule, is_code=True)
    policy.prepare(view, width, draws())
    return policy


def over(view, rule, row):
    """By level, the sum of 1 + 2 + ... over the pieces beyond the limit, counted without the code under test."""
    found = []
    for level in LEVELS:
        held = Counter(row if level == "machine" else getattr(view, level)[list(row)].tolist())
        found.append(sum(sum(range(count - (getattr(rule, level) or 99) + 1)) for count in held.values()))
    return found


def fits(view, rule, row, new):
    slots = view.disks if rule.machine > 1 else np.ones(view.count)
    return all(view.alive[s] and view.used_bytes[s] == 0 and list(row).count(s) <= slots[s] for s in new)


@pytest.mark.slow
@pytest.mark.parametrize(
    "kind", [*(kind for kind, made in POLICIES.items() if not made.keeps_no_rule), Lowest()], ids=str
)
def test_a_policy_finds_a_legal_placement_exactly_if_brute_force_does(kind):
    random, outcomes = np.random.default_rng(5), Counter()
    for seed in range(36):
        view = cluster(random.integers(1, 3, random.integers(2, 6)), int(random.integers(1, 3)), 2)
        view.disks[:] = random.integers(1, 4, view.count)
        limits = [int(limit) or None for limit in random.integers(0, 4, 3)]
        rule, width = SpreadRule(*limits, int(random.integers(1, 3)), seed % 2 == 0), int(random.integers(2, 6))
        try:
            policy = prepared(kind, rule, view, width)
        except ScenarioError as error:
            if "no CRUSH rule can express" in str(error):
                policy = prepared(kind, rule := replace(rule, even=True), view, width)
            else:
                policy = None
        view.alive[random.integers(view.count)] = seed % 3 > 0
        view.used_bytes[random.integers(view.count)] = view.capacity_bytes[0] * (seed % 4 == 0)
        rows = combinations_with_replacement(range(view.count), width)
        possible = any(fits(view, rule, row, row) and not any(over(view, rule, row)) for row in rows)
        outcomes[possible] += 1
        assert (rule.room(view, rule.slots(view, 1), width) == width) == possible
        if not possible:
            for attempt in (
                ()
                if policy is None
                else (policy.place, lambda v, w, s, p=policy: p.place_many(v, 1, w, s, np.ones(1, int)))
            ):
                if not rule.even or attempt == policy.place:
                    with pytest.raises(PlacementImpossible):
                        attempt(view, width, draws(seed))
            continue
        placed = policy.place_many(view, 6, width, draws(seed), np.ones(6, np.int64)).tolist()
        for row in [*placed, policy.place(view, width, draws(seed), size_bytes=1)]:
            assert fits(view, rule, row, row)
            assert not any(over(view, rule, row))
            assert policy.satisfied(view, row)
        # A repair after the loss of a rack takes a legal server, or else the most even one.
        left = placed[0][1:]
        view.alive[view.rack == view.rack[placed[0][0]]] = False
        options = [[*left, server] for server in range(view.count) if fits(view, rule, [*left, server], [server])]
        for row in options:
            legal = not any(over(view, rule, row))
            assert policy.satisfied(view, row) == rule.holds(view, [row])[0] == rule.allowed(view, left)[row[-1]] == legal
        if options:
            many = policy.repair_many(view, view.candidates(), np.array([left]), draws(seed))
            for target in (*policy.place(view, 1, draws(seed), existing=left), *many[many >= 0].tolist()):
                assert [*left, target] in options
                assert over(view, rule, [*left, target]) == min(over(view, rule, row) for row in options)
    assert min(outcomes[True], outcomes[False]) >= 9


@pytest.mark.slow
def test_policies_keep_their_character():
    view, rule, count = cluster([4] * 6, racks_per_zone=3), SpreadRule(zone=2), 6000

    def placed(kind):
        return prepared(kind, rule, view, 3).place_many(view, count, 3, draws(), np.ones(count, np.int64))

    # 750 pieces on each server; uniform draws deviate by about 26.
    assert np.bincount(placed("pangu").ravel()).std() < 3 < 15 < np.bincount(placed("rack-spread").ravel()).std()
    assert len(np.unique(np.sort(placed("copyset"), axis=1), axis=0)) == 2 * 24 // 3
    assert len(np.unique(placed({"kind": "crush", "groups": 10}), axis=0)) == 10
    racks = view.rack[placed("hdfs")]
    assert (racks[:, 0] != racks[:, 1]).all()
    assert (racks[:, 1] == racks[:, 2])[racks[:, 0] // 3 != racks[:, 1] // 3].all()
    cells = prepared("cell", rule, view, 3).pools(view)[placed("cell")]
    assert (cells == cells[:, :1]).all()
    view.capacity_bytes[::2] *= 3
    assert (placed({"kind": "crush", "groups": 4096}) % 2 == 0).mean() == pytest.approx(0.74, abs=0.02)


@pytest.mark.parametrize(
    ("racks", "per_zone", "keys", "expected"),
    [
        ([3] * 12, 0, {"redundancy": "rs-6-3"}, None),
        ([3] * 12, 4, {"redundancy": "rs-6-3"}, "{zone: 3, rack: 1, machine: 1}"),
        ([3] * 12, 4, {"placement": "random"}, None),
        ([3] * 2, 0, {"placement": "copyset"}, "{rack: 2, machine: 1}"),
        ([3] * 2, 0, {}, "{rack: 2, machine: 1}"),
        ([1] * 3, 0, {"redundancy": "rs-4-2"}, "{rack: 2, machine: 2}"),
        # Sharing a machine lets 4+2 survive a rack here; on two racks nothing does.
        ([3, 1, 2], 0, {"redundancy": "rs-4-2"}, "{rack: 2, machine: 2}"),
        ([5, 1], 0, {"redundancy": "rs-4-2"}, "{rack: 5, machine: 1}"),
    ],
)
def test_the_rule_in_effect(racks, per_zone, keys, expected):
    config = PanguConfig(**keys)
    rule = choose_spread_rule(
        create_placement_policy(config.placement), config, cluster(racks, 1, per_zone, disks=6), config.scheme
    )
    assert (rule and str(rule)) == expected


def test_new_replicas_of_a_coded_cell_get_the_rule_in_proportion_and_are_written_while_a_zone_is_down():
    config, view = PanguConfig(redundancy="rs-6-3", spread={"zone": 3, "machine": 2}), cluster([2] * 3, 1, 1, disks=4)
    rule = choose_spread_rule(create_placement_policy("pangu"), config, view, Replication(3))
    assert rule.limits == {"zone": 1, "machine": 1}
    view.alive[:2] = False
    servers = constrain_policy(create_placement_policy("pangu"), rule).place(view, 3, draws())
    assert sorted(Counter(view.zone[list(servers)].tolist()).values()) == [1, 2]


def test_rebalancers_keep_the_rule():
    view = cluster([2] * 6, racks_per_zone=2)
    view.used_bytes[4:] = view.capacity_bytes[4:] // 2
    lazy = EmptierFirst.wrap(prepared("pangu", SpreadRule(zone=1), view, 3), 0.05)
    assert sorted(view.zone[list(lazy.place(view, 3, draws()))]) == [0, 1, 2]
    assert keeps_rule(lazy, view, [0, 2, 4], [0, 2, 5])
    assert not keeps_rule(lazy, view, [0, 1, 4], [0, 1, 2])


def test_pieces_on_one_server_get_distinct_disks_and_every_pair_of_disks_is_used():
    disks = assign_disks_by_rank(3, np.arange(6000), [4] * 6, np.arange(6000) // 2).reshape(-1, 2)
    assert {tuple(sorted(pair)) for pair in disks.tolist()} == set(combinations(range(6), 2))
    assert np.bincount(disks.ravel()) == pytest.approx(1000, rel=0.1)
    uneven = assign_disks_by_rank(0, np.arange(300), [1000, 1000, 1], np.arange(300) % 100).reshape(3, -1)
    assert (np.sort(uneven, axis=0).T == [0, 1, 2]).all()


def loaded(tmp_path, pangu, zones=""):
    path = tmp_path / "spread.yaml"
    machines = f"{{racks: 3, machines_per_rack: 1, machine: {{disks: 6}}{zones}}}"
    fault = "{kind: machine-loss, at: 1s, target: {machine: r0/m0}}"
    path.write_text(f"name: spread\nduration: 1m\ncluster: {machines}\nfaults: [{fault}]\npangu: {{{pangu}}}\n")
    return load(path)


@pytest.mark.parametrize(
    ("pangu", "message"),
    [
        (
            "redundancy: rs-4-2, spread: {rack: 1}",
            "3 racks x 1 = 3; add hardware, or write spread: {rack: 2, machine: 2}",
        ),
        ("spread: {zone: 1}", "the cluster has no zones"),
        ("replicas: 4, spread: {machine: 2}", "4 replicas need as many machines"),
        ("redundancy: rs-17-3", "need as many disks; the cluster has 18"),
        ("placement: tiered, spread: {rack: 1}", "use placement: copyset"),
    ],
)
def test_lint_rejects_a_rule_that_cannot_be_kept(tmp_path, pangu, message):
    with pytest.raises(ScenarioError) as raised:
        loaded(tmp_path, pangu)
    assert message in str(raised.value)


@pytest.mark.parametrize(
    ("pangu", "zones", "message"),
    [
        ("redundancy: rs-4-2", "", "survives the loss of any 1 rack or 1 machine or 2 disks"),
        ("redundancy: rs-4-2, spread: {machine: 3}", "", "only 2 may be lost; write machine: 2"),
        ("redundancy: rs-8-2, spread: {machine: 4}", "", "surviving it takes at least 5 machines, and the cluster has 3"),
        ("placement: node-group", ", zones: 3", "ignores zones"),
    ],
)
def test_lint_says_what_a_spread_survives(tmp_path, pangu, zones, message):
    assert message in " ".join(map(str, loaded(tmp_path, pangu, zones).warnings))
