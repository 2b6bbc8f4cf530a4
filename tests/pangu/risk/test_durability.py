"""Durability of small clusters against values worked out by hand: blocked repair, and the disks of a placement."""

import math
from pathlib import Path

import numpy as np
import pytest

from feitian_sim.experiments.planning.risk.estimator import LossEstimator
from feitian_sim.pangu.batched.copies.scheduler import Scheduler
from feitian_sim.pangu.risk.estimates import Losses
from feitian_sim.pangu.wiring import PanguCell
from feitian_sim.scenario import load
from feitian_sim.scenario.platform.batched import BatchedRuns
from feitian_sim.scenario.platform.wiring import build
from tests.support.paths import TEST_DATA

pytestmark = pytest.mark.slow


MODELS = TEST_DATA / "models"
SEVEN_HOSTS = MODELS / "replacement-wait-ignored.yaml"
STATED = "durability={precision: 0.05, cycles: 20000, repair: {time: 1m}}"
SMALL = "pangu.dataset={bytes: 1TiB, file_size: 64GiB}"
HOSTS = "kind: machine-loss, rate: 10%/year, replace_after: 30d"
#: The share of the time for which one of these hosts is out.
P = 0.1 * 30 / 365.25


def cluster(racks: int, per_rack: int = 1, disks: int = 8) -> str:
    machine = f"{{disks: {disks}, disk: hdd-4tb}}"
    return f"cluster={{_replace: true, racks: {racks}, machines_per_rack: {per_rack}, machine: {machine}}}"


def faults(*keys: str) -> str:
    return "faults=[" + ", ".join(f"{{{own}, target: {{role: pangu.chunkserver, mode: all}}}}" for own in keys) + "]"


def losses(path: Path, *settings: str) -> Losses:
    """The answer, on which both methods for rare losses must agree."""
    verdict = LossEstimator(load(path, settings, runs=3)).reach_verdict()
    assert [verdict.findings[method].refused for method in ("counting", "biasing")] == ["", ""]
    return verdict.answer.losses


@pytest.mark.release
def test_seven_hosts_lose_data_when_four_wait_for_their_replacement():
    """C(7,3) p^3 (1-p)^4 * 4 * 0.1/year = 7.3e-6 a year with p = 0.00815, and half of the 40 TB each time."""
    found = losses(SEVEN_HOSTS)
    assert found.hazard.value == pytest.approx(7.3e-6, rel=0.15)
    assert found.size_bytes.value == pytest.approx(7.3e-6 * 20e12, rel=0.15)


@pytest.mark.parametrize(
    ("settings", "expected"),
    [
        # All but one of the hosts that a loss needs are out, and one of the others fails.
        ((cluster(3), "pangu.redundancy=replicas-3", faults(HOSTS)), 3 * P**2 * 0.1),
        ((cluster(4), "pangu.redundancy=replicas-3", faults(HOSTS)), 4 * P**3 * 0.1),
        ((cluster(12), "pangu.redundancy=rs-8-3", faults(HOSTS)), math.comb(12, 4) * P**4 * 8 * 0.1),
        # A repair accepts a second piece on a rack, so machines count and racks do not.
        ((cluster(2, 2), "pangu.redundancy=replicas-2", faults(HOSTS), "durability.repair.time=1s"), 4 * P**3 * 0.1),
        # Never replaced: all four hosts fail within the year.
        ((cluster(4), "pangu.redundancy=replicas-3", faults("kind: machine-loss, rate: 10%/year")), 0.0952**4),
        # The only disk of a host.
        ((cluster(6, disks=1), faults(HOSTS.replace("machine-loss", "disk-fail"))), 15 * P**2 * 4 * 0.1),
        # Two hosts are out, and one of the other four fails, or one of their eight disks.
        ((cluster(6, disks=2), faults(HOSTS, "kind: disk-fail, rate: 5%/year")), 15 * P**2 * (0.4 + 0.4)),
        # Room: 24 TB on each of five hosts of 32 TB fit on four. One is spare, and three more lose data.
        ((cluster(5), "pangu.redundancy=replicas-3", "pangu.dataset.bytes=40TB", faults(HOSTS)), 10 * P**3 * 2 * 0.1),
        # A host in an outage takes the spare: it is the first of the three that are out, in 1 of 2 cases.
        (
            (
                cluster(4),
                "pangu.redundancy=replicas-3",
                faults(HOSTS, "kind: machine-crash, rate: 10%/year, duration: 30d"),
            ),
            4 * (2 * P) ** 3 / 4 * 0.1,
        ),
    ],
    ids=["3-of-3", "3-of-4", "8+3-of-12", "two-racks", "never", "one-disk", "hosts-and-disks", "full", "outages"],
)
def test_blocked_repair_matches_the_binomial_distribution(settings: tuple[str, ...], expected: float):
    """The year starts with no host out, which takes up to 10 % off these steady-state values."""
    assert losses(SEVEN_HOSTS, STATED, SMALL, *settings).incidents.value == pytest.approx(expected, rel=0.2)


def test_a_calculator_assumes_spares():
    """Three of seven hosts within a minute: 7 * 6 * 5 / 2 * 0.1^3 * (1 min)^2 = 3.8e-13 a year."""
    found = losses(SEVEN_HOSTS, STATED, "durability.repair.assume_spares=true")
    assert found.incidents.value == pytest.approx(3.8e-13, rel=0.15)


@pytest.mark.release
def test_blocked_repair_matches_plain_simulation_where_incidents_come_in_clusters():
    """While a host is out, each of several disk failures loses data. They count once in P(any loss)."""
    hosts, disks = (
        "kind: machine-loss, rate: 10%/year, replace_after: 90d",
        "kind: disk-fail, rate: 2/year, replace_after: 1h",
    )
    settings = (cluster(2, disks=4), SMALL, "pangu.redundancy=replicas-2", faults(hosts, disks))
    findings = LossEstimator(load(SEVEN_HOSTS, settings, runs=150)).reach_verdict(("plain", "biasing")).findings
    plain, biased = (findings[method].losses for method in ("plain", "biasing"))
    assert plain.hazard.low < biased.hazard.value < plain.hazard.high < biased.incidents.value


@pytest.mark.release
def test_twelve_hosts_lose_data_while_they_are_replaced_and_refilled():
    """A host is out for 30 days and refilled in 6,700 * 3,550 s / 2 = 137 days: T = 0.457 years in all.

    12 * 11 * 10 * 0.05^3 * (T^2 / 2 - T^3 / 3) = 0.012, and 0.8 of that as no other host is out.
    """
    assert losses(MODELS / "no-spare-too-slow.yaml").hazard.value == pytest.approx(0.0096, rel=0.25)


def test_blocked_repairs_are_planned_once_and_resume_with_the_replacement(monkeypatch):
    plans, plan_repairs = [], Scheduler._plan_repairs
    monkeypatch.setattr(Scheduler, "_plan_repairs", lambda self: (plans.append(self.clock_ns), plan_repairs(self)))
    loss = "faults=[{kind: machine-loss, at: 1d, replace_after: 30d, target: {machine: r0/m0}}]"
    outcome = BatchedRuns(load(SEVEN_HOSTS, (cluster(6), loss))).simulate(0)
    assert (outcome.repaired_pieces, outcome.open_repairs) == (583, 0)
    assert sum(time_ns < 31 * 86400e9 for time_ns in plans) == 1


def test_four_losses_make_as_many_chunks_unavailable_as_they_destroy():
    """Each of 583 stripes loses three of six pieces, two of them data on average: 1,166 chunks, half of the data."""
    metrics = build(load(MODELS / "replacement-wait-shown.yaml")).run().metrics
    assert metrics["pangu.chunks_unavailable_max_count"] == metrics["pangu.chunks_lost"] == pytest.approx(1166, rel=0.05)


def test_an_outage_makes_the_chunks_on_its_hosts_unavailable():
    outage = "faults=[{kind: machine-crash, at: 1h, duration: 5m, target: {machine: 'r[012]/m0', mode: all}}]"
    scenario = load(SEVEN_HOSTS, (cluster(6), SMALL, outage, "duration=2h"))
    on_them = int((BatchedRuns(scenario).layout.build_server_table()[:, :4] < 3).sum())
    assert build(scenario).run().metrics["pangu.chunks_unavailable_max_count"] == on_them


def test_the_methods_reject_fixed_faults_that_meet_blocked_repairs():
    verdict = LossEstimator(load(MODELS / "replacement-wait-shown.yaml")).reach_verdict(("counting", "biasing"))
    assert all("wait for a replacement" in finding.refused for finding in verdict.findings.values())


@pytest.mark.parametrize(
    ("setting", "expected"),
    [("cluster.racks=12", 7.5e-5), ("cluster.racks=13", 7.5e-5), ("pangu.placement=rack-spread", 4.7e-4)],
)
def test_disks_of_different_hosts_are_independent(setting: str, expected: float):
    """A triple of disks is fatal 3 * 0.02^3 / 365^2 = 1.8e-10 times a year, and there are 220 * 24^3 = 3.04e6.

    2,048 groups cover 1 - exp(-2048 / 24^3) = 13.8 % of them, and 26,800 independent stripes 85.6 %.
    """
    assert losses(MODELS / "aligned-disks.yaml", setting).hazard.value == pytest.approx(expected, rel=0.1)


@pytest.mark.parametrize(("placement", "triples"), [("rack-spread", 512), ("{kind: crush, groups: 64}", 60)])
def test_both_models_spread_chunks_over_the_same_sets_of_disks(placement: str, triples: int):
    """Three hosts of eight disks have 512 triples; 64 groups cover 512 * (1 - exp(-64 / 512)) = 60. In step it was 8."""
    data = ("pangu.redundancy=replicas-3", "pangu.chunk_size=1MiB", "pangu.dataset={bytes: 8GiB, file_size: 1GiB}")
    settings = (cluster(3), *data, f"pangu.placement={placement}", "faults=[]")
    disks = np.sort(BatchedRuns(load(SEVEN_HOSTS, settings)).layout.disks, axis=1)
    assert len(np.unique(disks, axis=0)) == pytest.approx(triples, rel=0.2)
    by_server = build(load(SEVEN_HOSTS, (*settings, "pangu.model=explicit"))).cell(PanguCell).local_replicas
    for server, replicas in enumerate(by_server.values()):
        assert replicas.store.on_disk(1).tolist() == np.flatnonzero(disks[:, server] == 8 * server + 1).tolist()
