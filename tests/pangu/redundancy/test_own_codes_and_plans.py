"""A user's erasure codes and repair plans, against times and traffic that are derived by hand."""

import runpy
from dataclasses import dataclass
from typing import Any

import numpy as np
import pytest

import feitian_sim
from feitian_sim.hardware.release import Release
from feitian_sim.kernel import MIB, ScenarioError
from feitian_sim.pangu.recovery.repair_plan import TARGET, DirectRepair, PieceRepair, RepairPlan
from feitian_sim.pangu.redundancy import ErasureCode, parse_redundancy
from feitian_sim.runtime.releases import with_parameters
from feitian_sim.scenario import load
from feitian_sim.scenario.load import with_settings
from feitian_sim.testing import check_erasure_code, check_repair_plan
from feitian_sim.trust import Trust, use_trust
from tests.support.paths import REPOSITORY

FOLDER = REPOSITORY / "scenarios" / "plugins"
PIPELINING, CLAY = FOLDER / "repair-pipelining.yaml", FOLDER / "clay-code.yaml"
Pipelining = runpy.run_path(str(FOLDER / "repair_pipelining.py"))["Pipelining"]
Clay = runpy.run_path(str(FOLDER / "clay_code.py"))["Clay"]
PLAN, CODE = "pangu.coding.repair_plan", "pangu.redundancy"
#: One piece over one link.
PIECE_S = 64 * MIB * 8 / 1e9
#: A single stripe, with a piece on each of 14 servers out of 16.
ONE_STRIPE = {"pangu.dataset.bytes": "640MiB", "faults[0].target": {"disk": "r6/m0/d0"}, "cluster.machine.disks": 1}


class PartialParallel(RepairPlan):
    """The binomial tree of Mitra et al., EuroSys 2016."""

    def route(self, repair: PieceRepair) -> list[dict[int, int]]:
        nodes = [TARGET, *repair.helpers]
        return [{nodes[number]: nodes[number & number - 1] for number in range(1, len(nodes))}]


class RackAware(RepairPlan):
    """Reads from few racks, and combines within each (Shen et al., DSN 2016)."""

    def rank_servers(self, view: Any, target: int) -> Any:
        return np.where(view.rack == view.rack[target], -1, view.rack)

    def route(self, repair: PieceRepair) -> list[dict[int, int]]:
        rack = repair.view.rack
        first = {rack[server]: helper for helper, server in repair.helpers.items()} | {rack[repair.target]: TARGET}
        return [{h: TARGET if first[rack[server]] == h else first[rack[server]] for h, server in repair.helpers.items()}]


class Azure(ErasureCode):
    """The built-in lrc-6-2-2, through the two methods that a user writes."""

    def reads(self, piece: int, missing: int, order: Any = None) -> Any:
        return parse_redundancy("lrc-6-2-2").reads(piece, missing, order)

    def covered(self, parity: int) -> Any:
        return parse_redundancy("lrc-6-2-2").covered(parity)


@pytest.fixture
def run(tmp_path):
    return lambda path, settings: feitian_sim.run(
        path, overrides={"sweep": {"_replace": True}, **settings}, output=tmp_path
    )


def durations_s(done: Any) -> Any:
    repairs = done.table("pangu.repair")
    assert len(repairs)
    return (repairs["time_s"] - repairs["started_s"]).to_numpy()


@pytest.mark.slow
@pytest.mark.parametrize(
    ("settings", "pieces"),
    [
        ({PLAN: "direct"}, 10),
        ({}, 1 + 9 / 64),
        ({PLAN: {"kind": "repair_pipelining.py:Pipelining", "slices": 4}}, 1 + 9 / 4),
        ({PLAN: PartialParallel, CODE: "rs-7-7", "pangu.dataset.bytes": "448MiB"}, 3),
    ],
)
def test_a_network_bound_repair_takes_the_published_number_of_transfer_times(run, settings, pieces):
    """The papers count only transfers, so decoding is free here. The disks and the round trips add at most 5 %."""
    done = run(PIPELINING, ONE_STRIPE | {"expect": [], "pangu.coding.core_rate": "1000GB/s"} | settings)
    (took_s,) = durations_s(done)
    assert pieces * PIECE_S <= took_s <= 1.05 * pieces * PIECE_S
    assert done.metrics["pangu.under_replicated_chunks_count"] == 0


@pytest.mark.slow
def test_the_rate_of_repair_limits_each_hop_of_a_pipeline(run):
    """Each piece at 50 MB/s, and then the last slice passes ten hops at that rate."""
    (took_s,) = durations_s(run(PIPELINING, ONE_STRIPE | {"pangu.repair.rate": "50MB/s"}))
    assert took_s == pytest.approx((64 + 10) * MIB / 50e6, rel=0.01)


@pytest.mark.slow
def test_combining_within_racks_sends_one_piece_over_each_uplink(run):
    """Three pieces in each of three racks, and the lost one is rebuilt in its own: 2 other racks send 4 pieces, or 2.

    The uplinks of 4 x 1 Gbit/s at 40:1 carry a piece in ten transfer times; a hop within a rack takes up to two.
    """
    racks = {"cluster.racks": 3, "cluster.machines_per_rack": 4, "cluster.network.oversubscription": 40}
    stripe = {CODE: "rs-6-3", "pangu.spread": {"rack": 3}, "pangu.dataset.bytes": "384MiB", "expect": []}
    settings = ONE_STRIPE | racks | stripe | {"faults[0].target": {"disk": "r1/m1/d0"}}

    class NearFirst(RackAware):
        route = DirectRepair.route

    (direct_s,), (combined_s,) = (
        durations_s(run(PIPELINING, settings | {PLAN: plan})) for plan in (NearFirst, RackAware)
    )
    assert direct_s == pytest.approx(40 * PIECE_S, rel=0.02)
    assert 20 * PIECE_S <= combined_s <= 22 * PIECE_S


@pytest.mark.slow
@pytest.mark.parametrize(
    "fault",
    [
        {"kind": "machine-crash", "target": {"machine": "r5/m0"}},
        {"kind": "process-pause", "target": {"role": "pangu.chunkserver", "machine": "r5/m0"}, "duration": "1h"},
        {"kind": "disk-fail", "target": {"disk": "r5/m0/d0"}},
    ],
    ids=lambda fault: fault["kind"],
)
def test_a_pipeline_whose_helper_fails_is_planned_again_without_it(run, fault):
    faults = [{"kind": "disk-fail", "at": "5s", "target": {"disk": "r6/m0/d0"}}, {**fault, "at": "5300ms"}]
    done = run(
        PIPELINING,
        {"pangu.dataset.bytes": "640MiB", "cluster.machine.disks": 1, "faults": faults, "duration": "3m", "expect": []},
    )
    (chunk,) = done.table("pangu.repair_failed")["chunk"]
    (took_s,) = durations_s(done)[done.table("pangu.repair")["chunk"] == chunk]
    assert took_s == pytest.approx((1 + 9 / 64) * PIECE_S, rel=0.05)
    assert done.metrics["pangu.chunks_lost"] == 0


@pytest.mark.slow
def test_clay_reads_its_published_share_and_pays_for_the_seeks(run):
    """d / (d - k + 1) = 13 / 4 pieces (Vajha et al., table 1). A helper seeks once, or 4, 16 or 64 times for 12.7 ms."""
    done = run(CLAY, {"cluster.machine.nic": "100Gbit/s", "pangu.repair": {"rate": "100GB/s", "per_cluster": 1}})
    rebuilt = done.table("pangu.piece_rebuilt")
    assert set(rebuilt["reads"]) == {13}
    assert set(rebuilt["read_bytes"]) == {208 * MIB}
    assert done.metrics["pangu.repair_amplification_ratio"] == 3.25
    seeks = np.array([1] * 4 + [4] * 4 + [16] * 2 + [64] * 4)[rebuilt["piece"]]
    assert {1, 64} <= set(seeks)
    assert np.polyfit(seeks, durations_s(done), 1)[0] == pytest.approx(0.0127, rel=0.05)


@pytest.mark.slow
def test_clay_sends_its_share_over_the_link_of_the_target(run):
    code = {"kind": "clay_code.py:Clay", "k": 10, "m": 4}
    (took_s,) = durations_s(run(PIPELINING, ONE_STRIPE | {PLAN: "direct", CODE: code, "expect": []}))
    assert 3.25 * PIECE_S <= took_s <= 1.05 * 3.25 * PIECE_S


@pytest.mark.slow
def test_clay_reads_k_whole_pieces_while_two_are_missing(run):
    fault = {"faults[0].target": {"disk": "r[56]/m0/d0", "mode": "all"}, "pangu.repair.per_cluster": 1}
    done = run(CLAY, ONE_STRIPE | fault)
    assert done.table("pangu.piece_rebuilt")["read_bytes"].tolist() == [640 * MIB, 208 * MIB]


def test_what_a_code_survives_is_derived_from_its_reads():
    own, built_in, masks = Azure(6, 4), parse_redundancy("lrc-6-2-2"), np.arange(1 << 10)
    assert own.compute_margins(masks).tolist() == built_in.compute_margins(masks).tolist()
    assert own.count_lost(masks).tolist() == built_in.count_lost(masks).tolist()
    for losses in range(1, 11):
        assert (own.count_fatal_sets(losses), own.losing_sets(losses)) == (
            built_in.count_fatal_sets(losses),
            built_in.losing_sets(losses),
        )


@pytest.mark.slow
def test_a_copy_of_a_built_in_code_gives_the_same_run_and_survey(run):
    settings = {"pangu.dataset.bytes": "5GiB", "pangu.survey": {"bursts": [4]}}
    own, built_in = (run(CLAY, settings | {CODE: code}) for code in ({"kind": Azure, "k": 6, "m": 4}, "lrc-6-2-2"))
    assert own.digest == built_in.digest
    assert own.metrics["pangu.burst_loss_ratio"] == built_in.metrics["pangu.burst_loss_ratio"] > 0


def test_the_code_survives_a_release_and_the_knobs_of_a_check():
    loaded = load(CLAY)
    released = with_parameters(
        loaded.scenario.pangu, Release(module="pangu", version="2", parameters=(("repair", {"per_cluster": 1}),))
    )
    assert (released.scheme.name, released.repair.per_cluster) == ("clay-10-4", 1)
    assert with_settings(loaded, [("pangu.redundancy.k", 8)]).pangu.scheme.name == "clay-8-4"


def test_lint_knows_the_shape_of_a_code_without_executing_it():
    with use_trust(Trust.READ):
        assert load(CLAY).scenario.pangu.scheme.width == 14
    with pytest.raises(ScenarioError, match="k: 10, m: 4"):
        load(CLAY, ["pangu.redundancy={_replace: true, kind: 'clay_code.py:Clay'}"])


@pytest.mark.slow
@pytest.mark.parametrize(("path", "what"), [(CLAY, "clay_code.py:Clay"), (PIPELINING, "repair_pipelining.py:Pipelining")])
def test_the_batched_model_rejects_them_before_it_starts(path, what, tmp_path):
    message = f"the batched model cannot run {what}"
    with pytest.raises(ScenarioError, match=message):
        load(path, ["pangu.model=batched"])
    rate = {
        "kind": "disk-fail",
        "rate": "2%/year",
        "replace_after": "1d",
        "target": {"role": "pangu.chunkserver", "mode": "all"},
    }
    for study in (feitian_sim.durability, feitian_sim.assess):
        with pytest.raises(ScenarioError, match=message):
            study(path, overrides={"sweep": {"_replace": True}, "faults": [rate]}, output=tmp_path)


@pytest.mark.parametrize(
    "code", [parse_redundancy("rs-6-3"), parse_redundancy("lrc-6-2-2"), Azure(6, 4), Clay(4, 3)], ids=str
)
def test_codes_keep_the_contract(code):
    check_erasure_code(code)


@pytest.mark.parametrize("plan", [DirectRepair(), Pipelining(), PartialParallel(), RackAware()], ids=repr)
def test_plans_keep_the_contract(plan):
    check_repair_plan(plan)


@dataclass(frozen=True)
class Broken(ErasureCode):
    fault: str = ""

    def sub_pieces(self) -> int:
        return 4

    def repair_reads(self, piece: int, missing: int, order: Any = None) -> Any:
        reads = super().repair_reads(piece, missing, order)
        if reads is None or self.fault == "disagree":
            return None
        wrong = {"surviving": {piece: [0]}, "ascending": {min(reads): [4]}, "cut-set": {min(reads): [0]}}
        return {**reads, **wrong[self.fault]}


@pytest.mark.parametrize("fault", ["disagree", "surviving", "ascending", "cut-set"])
def test_the_contract_rejects_a_broken_code(fault):
    with pytest.raises(AssertionError, match=fault):
        check_erasure_code(Broken(4, 2, fault))


def test_a_run_rejects_a_repair_below_the_cut_set_bound(run):
    with pytest.raises(ScenarioError, match="below the cut-set bound"):
        run(PIPELINING, ONE_STRIPE | {"pangu.redundancy": {"kind": Broken, "k": 10, "m": 4, "fault": "cut-set"}})


class Ring(RepairPlan):
    def route(self, repair: PieceRepair) -> list[dict[int, int]]:
        chain = list(repair.helpers)
        return [dict(zip(chain, [*chain[1:], chain[0]], strict=True))]


def test_a_cycle_is_rejected_by_the_contract_and_in_a_run(run):
    with pytest.raises(AssertionError, match="without a cycle"):
        check_repair_plan(Ring())
    with pytest.raises(ScenarioError, match=r"Ring\.route returned the tree"):
        run(PIPELINING, ONE_STRIPE | {PLAN: Ring})
