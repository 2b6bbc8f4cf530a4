"""Counting and failure biasing against closed forms and brute force, on tables that are made by hand."""

import math
from itertools import combinations

import numpy as np
import pytest

from feitian_sim.kernel import Simulation
from feitian_sim.pangu.redundancy import mask_of, parse_redundancy
from feitian_sim.pangu.risk.config import DurabilityConfig, StatedRepair
from feitian_sim.pangu.risk.counting import estimate_by_counting
from feitian_sim.pangu.risk.cycles import estimate_by_biasing
from feitian_sim.pangu.risk.estimates import Degenerate, Estimate, Losses
from feitian_sim.pangu.risk.layout import Layout
from feitian_sim.pangu.risk.markov import compute_markov_mttdl_s
from feitian_sim.pangu.risk.sources import BINS, EVEN, QUANTILES, Source, compute_midpoints
from feitian_sim.pangu.risk.verdict import Finding, choose_best, cross_check
from feitian_sim.pangu.risk.waits import Waits, build_stated_waits
from tests.support.piece_layouts import create_layout

HOUR, YEAR = 3600.0, 31_557_600.0
HORIZON_S = 100 * YEAR
CONFIG = DurabilityConfig(cycles=50_000, precision=0.02)


def stream(name: str = ""):
    return Simulation(seed=7).stream("test", name)


def table_of(scheme: str, disks: int, groups: int, copies: int = 1) -> Layout:
    """Groups on random disks; ``copies`` of them on each set of disks."""
    code = parse_redundancy(scheme)
    rows = np.argsort(stream("table").uniforms(groups * disks).reshape(groups, disks), axis=1)[:, : code.width]
    return create_layout(code, np.repeat(rows, copies, axis=0), disks)


def each_disk(disks: int, per_year: float, effect="loss", **more) -> Source:
    injections = np.full(BINS, per_year * HORIZON_S / BINS / YEAR)
    return Source(
        effect, effect, "disk", injections, np.arange(disks), np.arange(disks), np.ones(disks, dtype=np.int64), **more
    )


def burst(disks: int, taken: int, members_of: int = 1) -> Source:
    """A failure of so many members."""
    injections, members = np.r_[1.0, np.zeros(BINS - 1)], disks // members_of
    unit = "machine" if members_of == 1 else "rack"
    member, domain = np.arange(disks) // members_of, np.zeros(members, dtype=np.int64)
    return Source("burst", "loss", unit, injections, member, domain, np.array([taken]), times_s=(1.0,))


def stated(sources, time="24h", order="parallel", scrub_s=math.inf) -> Waits:
    return build_stated_waits(sources, StatedRepair.model_validate({"time": time, "order": order}), scrub_s)


def both(table, sources, waits) -> list[Losses]:
    counted, _ = estimate_by_counting(table, sources, waits, HORIZON_S, 0.01, stream("counting"))
    return [counted, estimate_by_biasing(table, sources, waits, HORIZON_S, CONFIG, stream("biasing"))]


def assert_near(found: Estimate, exact: float, error: float = 0.03) -> None:
    """Within three standard errors, which are small."""
    assert found.error_ratio < error
    assert abs(found.value - exact) <= 3 * found.compute_error_towards(exact) + 1e-9 * exact, (found, exact)


def test_the_chain_is_the_textbook_formula():
    rate, repair = 1 / YEAR, 1 / (240 * HOUR)
    parallel = (11 * rate**2 + 7 * rate * repair + 2 * repair**2) / (6 * rate**3)
    serial = (11 * rate**2 + 4 * rate * repair + repair**2) / (6 * rate**3)
    found = [
        compute_markov_mttdl_s(parse_redundancy("replicas-3"), YEAR, 240 * HOUR, is_serial=is_serial)
        for is_serial in (False, True)
    ]
    assert found == pytest.approx([parallel, serial])


@pytest.mark.slow
@pytest.mark.parametrize("order", ["parallel", "serial"])
@pytest.mark.parametrize("scheme", ["replicas-2", "replicas-3", "rs-8-4"])
def test_both_methods_give_the_markov_chain(scheme: str, order: str):
    table = table_of(scheme, parse_redundancy(scheme).width, 1)
    sources = [each_disk(table.device_count, 0.1)]
    exact = HORIZON_S / compute_markov_mttdl_s(table.scheme, 10 * YEAR, 6 * HOUR, is_serial=order == "serial")
    for losses in both(table, sources, stated(sources, {"kind": "exponential", "mean": "6h"}, order)):
        assert_near(losses.incidents, exact)


def test_biasing_holds_where_failures_are_not_rare_and_counting_rejects():
    table, sources = table_of("replicas-3", 3, 1), [each_disk(3, 10)]
    waits = stated(sources, {"kind": "exponential", "mean": "100h"})
    exact = HORIZON_S / compute_markov_mttdl_s(table.scheme, YEAR / 10, 100 * HOUR, is_serial=False)
    assert_near(estimate_by_biasing(table, sources, waits, HORIZON_S, CONFIG, stream()).groups, exact)
    with pytest.raises(Degenerate, match="too often"):
        estimate_by_counting(table, sources, waits, HORIZON_S, 0.01, stream())


@pytest.mark.slow
def test_a_local_code_is_lost_by_its_fatal_sets_alone():
    table, sources = table_of("lrc-12-2-2", 16, 1), [each_disk(16, 0.02)]
    # 252 of the sets of four are fatal; any of the four may be the last.
    exact = 100 * 0.02 * 4 * 252 * (0.02 * HOUR / YEAR) ** 3
    for losses in both(table, sources, stated(sources, "1h")):
        assert_near(losses.groups, exact)


def test_chunks_on_the_same_disks_are_one_incident():
    table, sources = table_of("replicas-3", 200, 20, copies=50), [each_disk(200, 0.1)]
    of_a_set = 100 * 0.1 * 3 * (0.1 * HOUR / YEAR) ** 2
    for losses in both(table, sources, stated(sources, "1h")):
        assert_near(losses.groups, 1000 * of_a_set)
        assert_near(losses.incidents, 20 * of_a_set)


def test_chunks_that_are_repaired_one_by_one_make_more_incidents_of_fewer_chunks():
    table, sources = table_of("replicas-2", 2, 1, copies=9), [each_disk(2, 0.1)]
    waits = Waits((HOUR * compute_midpoints(EVEN)).reshape(1, 1, QUANTILES), np.zeros(1))
    counted, biased = both(table, sources, waits)
    # The last of nine uniform waits ends after nine tenths of the hour.
    exact = 100 * 2 * 0.1 * 0.1 * 0.9 * HOUR / YEAR
    assert_near(biased.incidents, exact)
    assert counted.incidents.low < exact < counted.incidents.high


@pytest.mark.slow
def test_damage_counts_until_the_scrubber_finds_it():
    table = table_of("replicas-2", 2, 1, copies=1000)
    sources = [each_disk(2, 0.01), each_disk(2, 0.1, "damage")]
    damaged = 0.1 / 1000 * 168 * HOUR / YEAR
    exact = 100 * 1000 * 2 * (damaged * (0.01 + 0.1 / 1000) + 0.01 * (0.01 + 0.1 / 1000) / YEAR)
    for losses in both(table, sources, stated(sources, "1s", scrub_s=336 * HOUR)):
        assert_near(losses.groups, exact)


@pytest.mark.slow
def test_an_outage_of_the_last_copy_delays_the_repair():
    table = table_of("replicas-2", 2, 1)
    sources = [each_disk(2, 0.01), each_disk(2, 1, "outage", down_s=np.full(QUANTILES, 10 * HOUR))]
    # A copy that is down is not replaced before it returns; a lost one is, within a minute.
    waits = Waits(np.array([60.0, math.inf]).repeat(QUANTILES).reshape(2, 1, QUANTILES), np.zeros(2))
    down = 10 * HOUR / YEAR
    exposed = 60 / YEAR + down * (down / 2 + 60 / YEAR) + 60 / YEAR * down
    assert_near(
        estimate_by_biasing(table, sources, waits, HORIZON_S, CONFIG, stream()).groups, 100 * 2 * 0.01 * 0.01 * exposed
    )
    assert "outages that delay repairs" in estimate_by_counting(table, sources, waits, HORIZON_S, 0.01, stream())[1]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("scheme", "taken", "members_of"), [("replicas-3", 5, 1), ("lrc-4-2-1", 4, 1), ("rs-4-2", 2, 2), ("replicas-2", 1, 4)]
)
def test_a_burst_loses_what_trying_every_burst_shows(scheme: str, taken: int, members_of: int):
    table, source = table_of(scheme, 16, 12, copies=2), burst(16, taken, members_of)
    lost = []
    for members in combinations(range(16 // members_of), taken):
        masks = [mask_of(np.flatnonzero(row).tolist()) for row in np.isin(source.member[table.rows], members)]
        lost.append(table.scheme.count_lost(np.array(masks)).astype(int))
    chunks = np.array(lost)
    for losses in both(table, [source], stated([source])):
        assert_near(losses.incidents, chunks.any(axis=1).mean())
        assert_near(losses.groups, (chunks > 0).sum(axis=1).mean())
        assert_near(losses.size_bytes, 1000 * chunks.sum(axis=1).mean())
        assert 1 - math.exp(-losses.hazard.value) == pytest.approx(losses.incidents.value)


@pytest.mark.slow
def test_a_failure_during_the_repair_of_a_burst_is_found_by_biasing_and_named_by_counting():
    table, sources = table_of("replicas-3", 10, 1), [burst(10, 2), each_disk(10, 1e-5)]
    waits = stated(sources, "1h")
    counted, left_out = estimate_by_counting(table, sources, waits, HORIZON_S, 0.01, stream())
    assert "failures during the repair of a burst" in left_out
    # The burst takes two of the three, and the third fails within an hour before or after it.
    exact = 3 / 45 * 1e-5 * 2 * HOUR / YEAR
    assert counted.groups.value < exact / 1000
    assert_near(estimate_by_biasing(table, sources, waits, HORIZON_S, CONFIG, stream()).groups, exact)


def test_biasing_rejects_where_nothing_is_repaired_within_the_horizon():
    table, sources = table_of("replicas-3", 3, 1), [each_disk(3, 0.02)]
    with pytest.raises(Degenerate, match="do not renew"):
        estimate_by_biasing(table, sources, stated(sources, "500year"), HORIZON_S, CONFIG, stream())


def finding(method, value: float, half: float, effective: float, left_out: str = "") -> Finding:
    amount = Estimate(value, value - half, value + half, effective)
    return Finding(method, Losses(amount, amount, amount, amount), left_out=left_out)


def test_an_effective_sample_below_100_is_rejected():
    few, enough = ({"biasing": finding("biasing", 1, 0.2, samples)} for samples in (99, 100))
    assert "effective sample size is 99" in cross_check(few, None)["biasing"].refused
    assert choose_best(cross_check(few, None)) is None
    assert choose_best(cross_check(enough, None)) is not None


def test_a_result_three_standard_errors_from_a_closed_form_is_rejected():
    findings = {"biasing": finding("biasing", 1, 0.0196, 10_000)}
    assert not cross_check(findings, Estimate.exact(1.029))["biasing"].refused
    assert "below the Markov chain" in cross_check(findings, Estimate.exact(1.031))["biasing"].refused


def test_a_few_simulated_losses_refute_a_small_number():
    seen = Estimate(3, 0.62, 8.8, 3)
    findings = {
        "plain": Finding("plain", Losses(seen, seen, seen, seen)),
        "biasing": finding("biasing", 0.01, 0.001, 999),
    }
    assert "below plain simulation" in cross_check(findings, None)["biasing"].refused


@pytest.mark.parametrize(("size_bytes", "is_refused"), [(0.3, True), (1, False), (5, False)])
def test_the_bytes_of_a_few_simulated_losses_refute_only_a_smaller_figure(size_bytes, is_refused):
    seen, size = Estimate(1, 0.7, 1.4, 40), Estimate(size_bytes, 0.95 * size_bytes, 1.05 * size_bytes, 999)
    count = Estimate(1, 0.95, 1.05, 999)
    findings = {
        "plain": Finding("plain", Losses(seen, seen, seen, seen)),
        "biasing": Finding("biasing", Losses(count, count, size, size)),
    }
    assert bool(cross_check(findings, None)["biasing"].refused) == is_refused


def test_a_lower_bound_refutes_only_what_lies_below_it_and_is_not_the_answer():
    bound = finding("counting", 1, 0.001, math.inf, "outages")
    above, below = (cross_check({"counting": bound, "biasing": finding("biasing", x, 0.02, 999)}, None) for x in (2, 0.5))
    assert choose_best(above) is above["biasing"]
    assert not above["counting"].refused
    assert choose_best(below) is None


@pytest.mark.slow
def test_incidents_late_in_a_repair_are_sampled_as_precisely_as_stated() -> None:
    """Many groups share each three disks, so data is lost whenever two more disks fail before a repair has ended.

    Few groups are lost late in the repair, so a sample of lost groups seldom shows those incidents.
    """
    disk_count = 5
    repair_s = 10 * HOUR
    per_year = 0.02
    rows = np.repeat(list(combinations(range(disk_count), 3)), 1000, axis=0)
    table = create_layout(parse_redundancy("replicas-3"), rows, disk_count)
    sources = [each_disk(disk_count, per_year)]
    waits = Waits(np.tile(repair_s * compute_midpoints(EVEN), (1, 2, 1)), np.zeros(1))
    config = DurabilityConfig(precision=0.1)
    expected = math.perm(disk_count, 3) * (per_year / YEAR) ** 3 * repair_s**2 / 2 * HORIZON_S
    estimates = [
        estimate_by_biasing(table, sources, waits, HORIZON_S, config, stream(str(run))).incidents for run in range(12)
    ]
    errors = np.array([estimate.value / expected - 1 for estimate in estimates])
    scatter = math.sqrt((errors * errors).mean())
    assert scatter < config.precision
    assert scatter < 1.5 * np.mean([estimate.error_ratio for estimate in estimates])
