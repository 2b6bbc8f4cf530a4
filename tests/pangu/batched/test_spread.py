"""Zones, spread rules and several pieces on one host in the batched model, against values worked out by hand."""

import json
from pathlib import Path
from typing import Any

import numpy as np
import pytest

from feitian_sim.experiments.planning.risk.diagnosis import compute_run_figures
from feitian_sim.experiments.planning.risk.estimator import LossEstimator
from feitian_sim.experiments.planning.risk.figures import compute_loss_figures
from feitian_sim.pangu.batched.facts import Unavailable
from feitian_sim.scenario import Loaded
from feitian_sim.scenario.load import load_text
from feitian_sim.scenario.platform.batched import BatchedRuns
from feitian_sim.scenario.platform.wiring import build

pytestmark = pytest.mark.slow

CHUNK = 64 << 20
ALL = {"role": "pangu.chunkserver", "mode": "all"}
HOSTS = {"racks": 3, "machines_per_rack": 1, "machine": {"disks": 6, "disk": "hdd-4tb"}}
ZONES = {"racks": 12, "machines_per_rack": 3, "machine": {"disks": 4, "disk": "hdd-4tb"}, "zones": 3}
DISK = {"kind": "disk-fail", "at": "1s", "target": {"disk": "r0/m0/d0"}}
SITE = {
    "kind": "zone-loss", "rate": "0.3%/year", "duration": "1d", "machine_loss_probability": "100%", "correlated": True,
    "target": {"zone": "*", "mode": "one"},
}  # fmt: skip
STATED = {"precision": 0.05, "cycles": 20000, "repair": {"time": "1m"}}


def loaded(cluster: dict[str, Any], scheme: str, *faults: Any, pangu: Any = (), **more: Any) -> Loaded:
    own = {"model": "batched", "redundancy": scheme, "dataset": {"bytes": "36GiB"}, **dict(pangu)}
    text = json.dumps({"name": "t", "duration": "1d", "cluster": cluster, "pangu": own, "faults": faults, **more})
    return load_text(text, Path())


def max_in(domains: Any) -> int:
    return int((domains[:, :, np.newaxis] == domains[:, np.newaxis, :]).sum(axis=2).max())


# Several pieces on one host


def test_a_disk_is_rebuilt_within_its_host_and_one_source_needs_no_network():
    scenario = loaded(HOSTS, "rs-4-2", DISK)
    runs = BatchedRuns(scenario)
    outcome, pieces = runs.simulate(0, keep_table=True), int(runs.layout.held[0])
    assert outcome.repaired_pieces == pieces > 40
    for disks in (runs.layout.disks, outcome.disks):
        assert (max_in(disks), max_in(runs.layout.server_of[disks])) == (1, 2)
    # Of the five pieces that are left, one is on the host and four are read.
    assert 3 * pieces * CHUNK <= outcome.cross_rack_bytes < outcome.read_bytes == 4 * pieces * CHUNK
    traffic = build(scenario).run().tables.columns("hardware.traffic")
    assert traffic["bytes"][traffic["link_class"] == "nic"][-1] == 2 * outcome.cross_rack_bytes


def test_two_silent_hosts_make_every_stripe_unavailable_and_one_none():
    crash = {"kind": "machine-crash", "at": "1m", "duration": "5m"}
    for machines, stripes in ((["r0/m0"], 0), (["r0/m0", "r1/m0"], 144)):
        fault = {**crash, "target": {"machine": machines, "mode": "all"}}
        ran = build(loaded(HOSTS, "rs-4-2", fault)).run()
        assert max(ran.tables.columns(Unavailable.kind).get("groups", ()), default=0) == stripes
        assert ran.metrics["pangu.unavailable_s"] == 300 * bool(stripes)


def test_a_lost_host_misses_two_pieces_of_each_stripe_until_they_are_back_on_it():
    loss = {"kind": "machine-loss", "at": "1m", "replace_after": "6h", "target": {"machine": "r2/m0"}}
    scenario = loaded(HOSTS, "rs-4-2", loss)
    metrics, runs = build(scenario).run().metrics, BatchedRuns(scenario)
    assert metrics["pangu.replicas_affected_count"] == metrics["pangu.replicas_repaired_count"] == 2 * 144
    assert metrics["pangu.replicas_unaccounted_count"] == metrics["pangu.misplaced_chunks_count"] == 0
    disks = runs.simulate(0, keep_table=True).disks
    assert (max_in(disks), max_in(runs.layout.server_of[disks])) == (1, 2)


def test_a_drain_moves_both_pieces_of_a_stripe_from_its_host():
    leave = {"kind": "machine-decommission", "at": "1m", "target": {"machine": "r3/m0"}}
    runs = BatchedRuns(loaded({**HOSTS, "racks": 4}, "rs-4-2", pangu={"spread": {"machine": 2}}, operations=[leave]))
    assert (runs.layout.build_server_table() == 3).sum(axis=1).max() == 2
    disks = runs.simulate(0, keep_table=True).disks
    assert max_in(disks) == 1
    assert (np.sort(runs.layout.server_of[disks]) == [0, 0, 1, 1, 2, 2]).all()


# Zones


def test_repair_of_a_code_reads_two_pieces_in_its_zone_and_four_over_the_zone_link():
    cluster = {**ZONES, "zones": {"count": 3, "bandwidth": "10MB/s"}}
    scenario = loaded(cluster, "rs-6-3", DISK, pangu={"dataset": {"bytes": "300GiB"}, "repair": {"per_server": 50}})
    runs = BatchedRuns(scenario)
    outcome, crossing = runs.simulate(0), int(runs.layout.held[0]) * 4 * CHUNK
    assert outcome.cross_zone_bytes == crossing
    assert outcome.recovery_max_s == pytest.approx(crossing / 10e6, rel=0.1)
    metrics = build(scenario).run().metrics
    assert metrics["hardware.cross_zone_bytes"] == crossing
    assert metrics["hardware.cross_zone_usd"] == pytest.approx(crossing / 1e9 * 0.02)


def test_the_pieces_of_a_lost_zone_are_spread_evenly_over_the_others_and_then_moved_back():
    loss = {"kind": "machine-loss", "at": "1m", "replace_after": "12h", "target": {"zone": "z2", "mode": "all"}}
    runs = BatchedRuns(loaded(ZONES, "rs-6-3", loss))
    for hours, most, misplaced in ((11, 5, 96), (24, 3, 0)):
        outcome = runs.simulate(0, duration_ns=hours * 3600 * 10**9, keep_table=True)
        assert (outcome.repaired_pieces, outcome.misplaced) == (3 * 96, misplaced)
        assert max_in(runs.layout.view.zone[runs.layout.server_of[outcome.disks]]) == most


def test_the_balancer_keeps_the_rule():
    add = {"kind": "machine-add", "at": "1m", "target": {"machine": "r[0-3]/m2"}}
    cluster = {**ZONES, "machine": {"disks": 2, "disk": {"capacity": "5GB"}}}
    pangu = {"rebalance": {"kind": "threshold", "threshold": "2%"}}
    runs = BatchedRuns(loaded(cluster, "rs-6-3", pangu=pangu, operations=[add]))
    servers = runs.layout.server_of[runs.simulate(0, keep_table=True).disks]
    assert (servers == 2).any()
    assert max_in(runs.layout.view.zone[servers]) == 3


# Durability


@pytest.mark.parametrize("site", [SITE, {**SITE, "kind": "rack-power-loss", "by": "zone"}], ids=["zone-loss", "by-zone"])
def test_six_and_three_over_three_sites_has_six_nines(site):
    """A site and one of six disks within a day, in either order: 2 * 0.003 * 6 * 0.02 / 365 * 4/9 = 8.8e-7 of the data.

    A second site within the 8 days until the first is back adds 0.003 * 0.002 * 8 / 365 / 2 = 7e-8.
    """
    pangu = {"chunk_size": "16GiB", "dataset": {"bytes": "100TB", "file_size": "96GiB"}}
    disks = {"kind": "disk-fail", "rate": "2%/year", "target": ALL}
    durability = {"precision": 0.04, "cycles": 20_000, "repair": {"time": "1d"}}
    study = LossEstimator(loaded(ZONES, "rs-6-3", disks, site, pangu=pangu, durability=durability))
    answer = study.reach_verdict().answer
    figures = compute_loss_figures(answer.losses, study.horizon_s, study.runs.layout.data_bytes)
    assert not answer.left_out
    assert figures["durability.nines"].value == pytest.approx(6.05, abs=0.1)
    assert answer.losses.hazard.value == pytest.approx(3.2e-5, rel=0.15)


def test_power_domains_as_sites_get_a_warning_unless_a_rule_limits_them():
    cluster = {**ZONES, "zones": None, "power": {"racks_per_domain": 4}}
    site = {**SITE, "kind": "rack-power-loss", "by": "power-domain", "target": {"power_domain": "*", "mode": "one"}}
    for pangu, is_warned in (({}, True), ({"spread": {"power_domain": 3}}, False)):
        warnings = loaded(cluster, "rs-6-3", site, pangu=pangu).warnings
        assert any("{power_domain: 3}" in warning.message for warning in warnings) == is_warned


def test_a_host_with_more_pieces_than_a_code_tolerates_loses_what_the_table_says():
    hosts = {"kind": "machine-loss", "rate": "1%/year", "target": ALL}
    stated = {**STATED, "repair": {"time": "1m", "assume_spares": True}}
    study = LossEstimator(loaded(HOSTS, "rs-3-1", hosts, pangu={"spread": {"machine": 2}}, durability=stated))
    doubled = sum(int(((study.runs.layout.build_server_table() == host).sum(axis=1) == 2).sum()) for host in range(3))
    findings = study.reach_verdict(("counting", "biasing")).findings
    assert doubled >= 192
    for finding in findings.values():
        assert finding.losses.groups.value == pytest.approx(0.01 * doubled, rel=0.05)
        assert finding.losses.incidents.value == pytest.approx(0.03, rel=0.1)


def test_three_hosts_lose_data_when_a_second_fails_before_the_first_is_replaced():
    """3 * p * 2 * 0.1 a year with p = 0.1 * 30 / 365; the year starts with no host out, which takes 4 % off."""
    hosts = {"kind": "machine-loss", "rate": "10%/year", "replace_after": "30d", "target": ALL}
    findings = (
        LossEstimator(loaded(HOSTS, "rs-4-2", hosts, durability=STATED)).reach_verdict(("counting", "biasing")).findings
    )
    for finding in findings.values():
        assert finding.losses.incidents.value == pytest.approx(0.96 * 0.6 * 0.1 * 30 / 365, rel=0.1)


@pytest.mark.release
@pytest.mark.parametrize(
    ("scheme", "disk"), [("rs-4-2", "100GB"), ("rs-4-2", "850MB")], ids=["room-for-a-zone", "no-room"]
)
def test_biasing_matches_plain_simulation_where_zones_are_lost_often(scheme, disk):
    cluster = {"racks": 9, "machines_per_rack": 1, "zones": 3, "machine": {"disks": 1, "disk": {"capacity": disk}}}
    site = {**SITE, "rate": "1.5/year", "duration": "1s", "replace_after": "60d"}
    durability = {"precision": 0.07, "cycles": 5000}
    study = LossEstimator(
        loaded(cluster, scheme, site, pangu={"dataset": {"bytes": "4GiB"}}, runs=60, durability=durability)
    )
    plain, biased = (finding.losses for finding in study.reach_verdict(("plain", "biasing")).findings.values())
    assert 0 < plain.hazard.low < biased.hazard.value < plain.hazard.high


def test_repair_between_zones_has_its_price():
    """Each of three replicas in three zones is rebuilt from another zone."""
    disks = {"kind": "disk-fail", "at": "1d", "target": {"disk": "r0/*/d0", "mode": "all"}}
    zones = {"count": 3, "transfer_gb_usd": 0.05}
    study = LossEstimator(loaded({**ZONES, "zones": zones}, "replicas-3", disks, runs=2))
    lost_bytes = int(study.runs.layout.used_bytes[[0, 4, 8]].sum())
    assert compute_run_figures(study)["durability.cross_zone_usd"].value == pytest.approx(lost_bytes / 1e9 * 0.05)
