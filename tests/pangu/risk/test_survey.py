"""What is counted of a layout, beside closed forms, enumeration, and drawn bursts.

The closed forms are those that the durability simulators of others were found to break, for several sizes.
"""

import math
from itertools import combinations

import numpy as np
import pytest

from feitian_sim.experiments.planning.capacity.prices import estimate_usd_per_year
from feitian_sim.experiments.results.statistics import compute_wilson_interval
from feitian_sim.hardware import ClusterConfig
from feitian_sim.kernel import MIB, Simulation
from feitian_sim.pangu.placement import create_placement_policy
from feitian_sim.pangu.redundancy import Replication
from feitian_sim.pangu.risk import sampler
from feitian_sim.pangu.risk.bursts import compute_subset_probability, estimate_burst_risk
from feitian_sim.pangu.risk.domain_losses import compute_rack_risks
from feitian_sim.pangu.risk.layout import Layout
from feitian_sim.pangu.risk.measures import (
    Movement,
    compute_growth_optimum,
    compute_moved_ratio,
    count_spare_domains,
    measure_apart_ratio,
    spread_over,
)
from feitian_sim.scenario.load import load_text
from feitian_sim.testing.placement import cluster
from tests.support.layouts import survey_of


def stream(name: str = "bursts"):
    return Simulation(seed=9).stream(name)


def layout(kind: str | dict, racks: list[int], chunks: int, size_bytes: int = 1) -> Layout:
    view = cluster(racks)
    view.capacity_bytes[:] = 2**44
    policy = create_placement_policy(kind)
    policy.prepare(view, 3, stream("prepare"))
    lengths = np.full(chunks, size_bytes, dtype=np.int64)
    return Layout.of_chunks(view, Replication(3), policy.place_many(view, chunks, 3, stream("place"), lengths), lengths)


def of_sets(sets: list[tuple[int, ...]], servers: int) -> Layout:
    return Layout.of_chunks(
        cluster([1] * servers),
        Replication(len(sets[0])),
        np.array(sets, dtype=np.int32),
        np.ones(len(sets), dtype=np.int64),
    )


@pytest.mark.parametrize(("servers", "replicas", "sets"), [(9, 3, 12), (8, 2, 9), (9, 3, 1), (8, 4, 20), (7, 1, 3)])
@pytest.mark.parametrize("all_bursts", [0, 1000])
def test_every_burst_of_a_small_cluster_by_enumeration(servers, replicas, sets, all_bursts, monkeypatch):
    monkeypatch.setattr("feitian_sim.pangu.risk.bursts._ALL_BURSTS", all_bursts)
    draws = np.random.default_rng(servers * sets)
    chosen = [tuple(draws.choice(servers, replicas, replace=False).tolist()) for _ in range(sets)]
    small = of_sets(chosen, servers)
    for failures in range(servers + 1):
        bursts = [set(burst) for burst in combinations(range(servers), failures)]
        lost = [sum(set(copyset) <= burst for copyset in chosen) for burst in bursts]
        exact = sum(map(bool, lost)) / len(bursts)
        found = estimate_burst_risk(small, failures, stream(str(failures)))
        assert found.expected_chunks == pytest.approx(np.mean(lost))
        if all_bursts:
            assert found.any_loss_ratio == pytest.approx(exact)
        elif found.counted:
            assert found.low - 1e-12 <= exact <= found.high + 1e-12
            assert found.high - found.low <= 0.021 * max(exact, 1e-300)
        else:
            assert found.any_loss_ratio == pytest.approx(exact, abs=3 * (found.high - found.low) / 4 + 1e-9)
    with pytest.raises(ValueError):
        estimate_burst_risk(small, servers + 1, stream())


@pytest.mark.parametrize("seed", range(4))
def test_a_burst_that_always_spans_three_racks_is_certain_to_lose_data(seed: int):
    """Any 10 of 21 servers lie in at least four racks of three, and each triple on distinct racks holds a chunk."""
    triples = [triple for triple in combinations(range(21), 3) if len({server // 3 for server in triple}) == 3]
    assert estimate_burst_risk(of_sets(triples, 21), 10, stream(str(seed))).any_loss_ratio == 1


def test_the_published_small_case():
    """N=9, R=3, S=4, three failures: 54 of 84 by random windows, 6 of 84 by copysets (Cidon et al., sec. 2)."""
    groups = [(0, 1, 2), (3, 4, 5), (6, 7, 8), (0, 3, 6), (1, 4, 7), (2, 5, 8)]
    assert estimate_burst_risk(of_sets(groups, 9), 3, stream()).any_loss_ratio == pytest.approx(6 / 84)
    windows = [(i, (i + a) % 9, (i + b) % 9) for i in range(9) for a, b in combinations(range(1, 5), 2)]
    assert estimate_burst_risk(of_sets(windows, 9), 3, stream()).any_loss_ratio == pytest.approx(54 / 84)


@pytest.mark.parametrize(("width", "failures"), [(2, 10), (10, 10), (50, 10), (200, 10), (20, 5), (10, 30)])
def test_copysets_against_the_exact_form_over_permutations(width: int, failures: int):
    """P(loss) = 1 - p0^P for P independent permutations into G groups of three, by inclusion and exclusion."""
    servers, permutations = 999, width // 2
    groups = servers // 3
    total = math.comb(servers, failures)
    p0 = sum(
        (-1) ** j * math.comb(groups, j) * math.comb(servers - 3 * j, failures - 3 * j) for j in range(failures // 3 + 1)
    )
    exact = 1 - (p0 / total) ** permutations
    made = layout({"kind": "copyset", "scatter_width": width}, [1] * servers, 60 * groups * permutations)
    # Two permutations may have a group in common.
    assert len(made.copysets[0]) == pytest.approx(groups * permutations, rel=2e-3)
    found = estimate_burst_risk(made, failures, stream())
    assert found.any_loss_ratio == pytest.approx(exact, rel=0.02)
    assert found.expected_chunks == pytest.approx(made.chunks * compute_subset_probability(servers, failures, 3))
    per_set = made.chunks / len(made.copysets[0])
    assert found.chunks_per_incident == pytest.approx(per_set, rel=0.05)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("servers", "failures", "chunks"), [(1000, 10, 400_000), (300, 6, 100_000), (1000, 4, 1_000_000)]
)
def test_random_placement_against_its_closed_forms(servers: int, failures: int, chunks: int):
    made = layout("random", [1] * servers, chunks)
    possible = math.comb(servers, 3)
    distinct = possible * -math.expm1(chunks * math.log1p(-1 / possible))
    assert len(made.copysets[0]) == pytest.approx(distinct, abs=4 * math.sqrt(chunks**2 / possible + 1))
    assert np.mean(made.scatter_widths) == pytest.approx(
        (servers - 1) * (1 - (1 - 2 / (servers - 1)) ** (3 * chunks / servers)), rel=1e-3
    )
    found = estimate_burst_risk(made, failures, stream())
    exact = -math.expm1(chunks * math.log1p(-math.comb(failures, 3) / possible))
    assert found.any_loss_ratio == pytest.approx(exact, rel=0.03)


@pytest.mark.slow
def test_both_ways_to_look_for_lost_sets_agree(monkeypatch):
    sets = layout("random", [4] * 30, 40_000).distinct[0]
    bursts = sampler.Bursts(np.arange(120), sampler.create_fixed_size(120, 12), is_apart=True)
    is_failed = sampler.BurstSampler(sets, bursts, stream()).draw(np.full(64, 12))
    assert (is_failed.sum(axis=1) == 12).all()
    pairs = set(zip(*np.nonzero(is_failed[:, sets.rows].all(axis=2)), strict=True))
    assert {burst for burst, _ in pairs} == set(range(64))
    for lookup_rows in (0, 10**6):
        monkeypatch.setattr(sampler, "_LOOKUP_ROWS", lookup_rows)
        assert sorted(zip(*sampler._find_destroyed(sets, is_failed, bursts), strict=True)) == sorted(pairs)


def test_replicas_that_share_a_server_are_lost_with_fewer_servers():
    """By hand: one of the C(5, 2) = 10 bursts of two servers takes all three replicas."""
    found = estimate_burst_risk(of_sets([(0, 0, 1)], 5), 2, stream())
    assert (found.any_loss_ratio, found.expected_chunks) == pytest.approx((0.1, 0.1))


def test_racks_against_closed_forms():
    chunks, racks, each = 200_000, 25, 40
    spread = layout("rack-spread", [each] * racks, chunks)
    for lost in (1, 2):
        assert compute_rack_risks(spread)[lost - 1].any_loss_ratio == 0
    hdfs = layout("hdfs", [each] * racks, chunks)
    two = compute_rack_risks(hdfs)[1]
    assert compute_rack_risks(hdfs)[0].any_loss_ratio == 0
    assert two.any_loss_ratio == 1
    assert two.expected_chunks == pytest.approx(chunks / math.comb(racks, 2))
    oblivious = layout("random", [each] * racks, chunks)
    one = compute_rack_risks(oblivious)[0]
    mean = chunks * math.comb(each, 3) / math.comb(racks * each, 3)
    assert one.expected_chunks == pytest.approx(mean, abs=3 * math.sqrt(mean / racks))
    on_three = math.comb(racks, 3) * each**3 / math.comb(racks * each, 3)
    assert measure_apart_ratio(oblivious, oblivious.view.rack) == pytest.approx(on_three, abs=3e-3)
    assert count_spare_domains(spread, spread.view.rack) == 22


def test_two_racks_by_enumeration():
    draws = np.random.default_rng(3)
    rows = np.array([draws.choice(12, 3, replace=False) for _ in range(9)])
    few = Layout.of_chunks(cluster([3, 3, 3, 3]), Replication(3), rows.astype(np.int32), np.ones(9, dtype=np.int64))
    for lost in (1, 2):
        hits = [
            [all(server // 3 in racks for server in row) for row in rows.tolist()]
            for racks in combinations(range(4), lost)
        ]
        found = compute_rack_risks(few)[lost - 1]
        assert found.any_loss_ratio == pytest.approx(np.mean([any(row) for row in hits]))
        assert found.expected_chunks == pytest.approx(np.mean([sum(row) for row in hits]))


def test_balance_of_one_random_choice():
    """The standard deviation of c balls in a bin is sqrt(c (1 - 1/N)), a little less without replacement."""
    servers, each = 500, 1200
    made = layout("random", [5] * 100, servers * each // 3, MIB)
    spread = spread_over(made, np.arange(made.view.count), made.used_bytes)
    counts = made.used_bytes / MIB
    assert float(np.std(counts)) == pytest.approx(math.sqrt(each * (1 - 1 / servers)), rel=0.1)
    assert spread.minimum < spread.p10 < spread.p50 < spread.p90 < spread.maximum


def test_movement_of_a_strawman_and_the_optimum():
    keys = np.arange(100_000)[:, np.newaxis]
    assert compute_moved_ratio(keys % 100, keys % 101) == pytest.approx(0.99009901, abs=1e-3)
    assert compute_moved_ratio(keys % 100, keys % 100) == 0
    assert compute_growth_optimum(900, 100) == 0.1


@pytest.mark.slow
@pytest.mark.parametrize("kind", ["crush", "rendezvous"])
def test_without_a_spare_rack_the_replicas_of_a_removed_rack_have_no_legal_place(kind: str):
    """By hand: with as many racks as replicas, each rack has a third of all replicas."""
    found = survey_of(
        load_text(
            "{name: tight, duration: 10s, cluster: {racks: 3, machines_per_rack: 2}, "
            f"pangu: {{placement: {kind}, dataset: {{bytes: 60GB, file_size: 1GiB}}, survey: {{bursts: [2]}}}}}}"
        )
    )
    assert found.shrunk == Movement(-2, pytest.approx(1 / 3), pytest.approx(1 / 3), has_legal_place=False)


def test_wilson_and_the_rule_of_three():
    assert compute_wilson_interval(0, 1000)[1] == pytest.approx(3 / 1000, rel=0.01)
    assert compute_wilson_interval(1000, 1000)[0] == pytest.approx(1 - 3 / 1000, rel=0.01)
    low, high = compute_wilson_interval(50, 1000)
    assert low < 0.05 < high
    assert (low, high) == pytest.approx((0.0381, 0.0653), abs=2e-4)


def test_a_cluster_in_a_year_costs_its_machines_their_disks_and_their_power_at_half_load():
    machine = {"disks": 2, "disk": {"capacity": "1TB", "watts": [4, 6]}, "power": {"watts": [100, 180]}}
    costs = {"machine_usd": 5000, "raw_tb_usd": 20, "life_years": 5, "kwh_usd": 0.1, "power_usage_effectiveness": 2}
    cluster = {"racks": 2, "machines_per_rack": 5, "machine": machine, "costs": costs}
    # Ten machines of 140 W with two disks of 5 W each; 8766 hours.
    assert estimate_usd_per_year(ClusterConfig.model_validate(cluster)) == pytest.approx(
        10 * 5040 / 5 + 1.5 * 8766 * 0.1 * 2
    )
