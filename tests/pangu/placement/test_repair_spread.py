"""Where a repair goes when the failure domains just suffice, so that the legal servers can be listed by hand."""

from collections.abc import Callable
from itertools import product
from typing import Any, NamedTuple

import numpy as np
import pytest

from feitian_sim.kernel import Simulation, Stream
from feitian_sim.pangu.batched.copies.targets import Targets
from feitian_sim.pangu.config.cell import PanguConfig, RepairConfig
from feitian_sim.pangu.master.chunk_table import ChunkTable, Locations
from feitian_sim.pangu.master.legal_targets import find_best_targets
from feitian_sim.pangu.master.repair.chunks import ChunkView
from feitian_sim.pangu.master.repair.scheduler import RepairScheduler
from feitian_sim.pangu.placement import POLICIES, PlacementPolicy, create_placement_policy
from feitian_sim.pangu.placement.cluster_view import ClusterView
from feitian_sim.pangu.placement.spread import SpreadRule, with_spread
from feitian_sim.testing.placement import cluster

CHUNK_COUNT = 8
#: These two may put several replicas on a rack, unless a rule is stated.
SHARING_RACKS = {"random", "hdfs"}
#: Each placement group costs time.
OPTIONS = {"crush": {"groups": 4}, "rendezvous": {"groups": 4}}
WITH_RULES = [kind for kind, policy in POLICIES.items() if not policy.keeps_no_rule]


class Case(NamedTuple):
    """A cluster with two servers in each rack, a chunk that has lost one of three replicas, and its legal targets."""

    kinds: list[str]
    racks: int
    holders: tuple[int, ...]
    legal: set[int]
    racks_per_power_domain: int = 1
    racks_per_zone: int = 0
    dead: tuple[int, ...] = ()
    spread: dict[str, int] | None = None


CASES = {
    "one rack is unused": Case(sorted(POLICIES.keys() - SHARING_RACKS), racks=3, holders=(0, 2), legal={4, 5}),
    "one rack is left": Case(sorted(POLICIES.keys() - SHARING_RACKS), racks=4, dead=(4, 5), holders=(0, 2), legal={6, 7}),
    "both holders share a rack": Case(["hdfs"], racks=2, holders=(0, 1), legal={2, 3}),
    "one power domain is unused": Case(
        ["pangu"], racks=6, racks_per_power_domain=2, holders=(0, 4), legal={8, 9, 10, 11}
    ),
    "all power domains are used": Case(["pangu"], racks=4, racks_per_power_domain=2, holders=(0, 4), legal={2, 3, 6, 7}),
    "one zone is unused": Case(
        [kind for kind in WITH_RULES if kind != "random"], racks=6, racks_per_zone=2, holders=(0, 4), legal={8, 9, 10, 11}
    ),
    "a rule for racks": Case(WITH_RULES, racks=3, spread={"rack": 1}, holders=(0, 2), legal={4, 5}),
    "a rule for two in a rack": Case(WITH_RULES, racks=2, spread={"rack": 2}, holders=(0, 1), legal={2, 3}),
    "a rule for power domains": Case(
        WITH_RULES, racks=6, racks_per_power_domain=2, spread={"power_domain": 1}, holders=(0, 4), legal={8, 9, 10, 11}
    ),
    "a rule for two in a zone": Case(
        WITH_RULES, racks=4, racks_per_zone=2, spread={"zone": 2}, holders=(0, 2), legal={4, 5, 6, 7}
    ),
    "a rule for zones and racks": Case(
        WITH_RULES, racks=4, racks_per_zone=2, spread={"zone": 2, "rack": 1}, holders=(0, 4), legal={2, 3, 6, 7}
    ),
}


def choose_each(policy: PlacementPolicy, view: ClusterView, holders: tuple[int, ...], stream: Stream) -> set[int]:
    """Return the targets that the policy chooses for one chunk at a time."""
    return {policy.place(view, 1, stream, existing=holders, size_bytes=1)[0] for _ in range(CHUNK_COUNT)}


def schedule_each(policy: PlacementPolicy, view: ClusterView, holders: tuple[int, ...], stream: Stream) -> set[int]:
    """Return the targets of the explicit master. The holders can send more copies than the legal servers can receive."""
    table = ChunkTable()
    table.load(np.ones(CHUNK_COUNT, dtype=np.int64))
    locations = Locations(3)
    locations.cover(CHUNK_COUNT)
    for chunk, server in product(range(CHUNK_COUNT), holders):
        locations.add(chunk, server)
    view.disks[list(holders)] = CHUNK_COUNT
    chunks = ChunkView(replicas=3, table=table, locations=locations, policy=policy, stripe_policy=policy)
    scheduler = RepairScheduler(config=RepairConfig(), chunks=chunks, view=view, stream=stream)
    scheduler.add(range(CHUNK_COUNT), 0)
    return {clone.target for clone in iter(lambda: scheduler.start_next_clone(0, lambda _: True), None)}


def plan_in_bulk(policy: PlacementPolicy, view: ClusterView, holders: tuple[int, ...], stream: Stream) -> set[int]:
    """Return the targets that the batched model plans."""
    targets = Targets(RepairConfig(), view, policy, stream)
    return set(targets.plan(np.tile(holders, (CHUNK_COUNT, 1)), np.ones(CHUNK_COUNT, dtype=np.int64)).tolist())


@pytest.mark.parametrize("choose", [choose_each, schedule_each, plan_in_bulk])
@pytest.mark.parametrize("name", CASES)
def test_every_policy_repairs_on_a_legal_server(name: str, choose: Callable[..., Any]) -> None:
    case = CASES[name]
    config = PanguConfig.model_validate({"spread": case.spread})
    for kind in case.kinds:
        view = cluster([2] * case.racks, case.racks_per_power_domain, case.racks_per_zone)
        stream = Simulation(seed=1).stream("repair")
        policy = with_spread(
            create_placement_policy({"kind": kind, **OPTIONS.get(kind, {})}), config, view, config.scheme
        )
        policy.prepare(view, 3, stream)
        view.alive[list(case.dead)] = False
        targets = choose(policy, view, case.holders, stream)
        assert targets, kind
        assert targets <= case.legal, kind


@pytest.mark.parametrize("name", [name for name, case in CASES.items() if case.spread])
def test_a_repair_waits_for_exactly_the_legal_servers(name: str) -> None:
    case = CASES[name]
    view = cluster([2] * case.racks, case.racks_per_power_domain, case.racks_per_zone)
    assert set(np.flatnonzero(find_best_targets(SpreadRule(**case.spread), view, case.holders, 1))) == case.legal
