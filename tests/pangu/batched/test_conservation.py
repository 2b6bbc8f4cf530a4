"""Weighted rows and changing speeds conserve bytes: repairs against bounds, and against the table without weights."""

import statistics

import pytest

from feitian_sim.kernel import ScenarioError
from feitian_sim.kernel.measures.shortfall import Refined
from feitian_sim.pangu.batched.copies.stalls import add_stall
from feitian_sim.pangu.batched.copies.state import ClientLoad, Copy
from feitian_sim.pangu.batched.shortfalls import MAX_PIECES
from feitian_sim.scenario import build, load_text

AT_RISK = "pangu.time_at_risk_s"
UNWEIGHTED = "pangu.max_pieces=1000000000"
ALL_DISKS = "{disk: 'r*/m*/d*', mode: all}"

SMALL = """
name: small
duration: 2d
cluster: {racks: 5, machines_per_rack: 2, machine: {disks: 4, disk: {capacity: 8TB}, nic: 10Gbit/s}}
pangu: {model: batched, placement: rack-spread, dataset: {bytes: 100GB, file_size: 64MiB}}
faults: [{kind: disk-fail, at: 60s, target: {disk: r3/m1/d2}}]
"""
PETABYTES = (
    "cluster={_replace: true}",
    "cluster={racks: 10, machines_per_rack: 4, machine: {disks: 12, disk: {capacity: 16TB}, nic: 10Gbit/s}}",
    "pangu.dataset.bytes=1.5PB",
)
ONE_UPLINK = """
name: one-uplink
duration: 2h
cluster:
  racks: 9
  machines_per_rack: 12
  machine: {disks: 12, disk: hdd-2tb, nic: 25Gbit/s}
  network: {kind: tree, uplink: 20Gbit/s}
pangu:
  model: batched
  placement: rack-spread
  redundancy: rs-6-3
  max_pieces: 30000
  dataset: {bytes: 40TB, file_size: 64MiB}
faults: [{kind: disk-fail, at: 1m, target: {disk: r3/m1/d2}}]
"""
PLACEMENT_GROUPS = """
extends: ceph-16
name: placement-groups
duration: 2d
sample_every: 1h
cluster: {racks: 40, machines_per_rack: 1, machine: {disks: 12, disk: {capacity: 1TB}}}
pangu:
  model: batched
  max_pieces: 122880
  repair: {delay: 0s}
  placement: {kind: crush, groups: 4096, balancer: true}
  dataset: {bytes: 40TB, file_size: 1GiB}
faults: [{kind: disk-fail, at: 1m, target: {disk: r0/m0/d0}}]
"""


def run(text: str, *settings: str):
    return build(load_text(text, overrides=settings)).run()


def add_slowdown(*, at: str, target: str, factor: int) -> str:
    loss = "{kind: disk-fail, at: 60s, target: {disk: r3/m1/d2}}"
    return f"faults=[{loss}, {{kind: disk-slow, at: {at}, duration: 10s, factor: {factor}, target: {target}}}]"


@pytest.mark.slow
@pytest.mark.parametrize("size", [(), pytest.param(PETABYTES, marks=pytest.mark.slow)], ids=["small", "petabytes"])
@pytest.mark.parametrize(
    ("at", "target", "factor"),
    [("55s", "{machine: r4/m1, mode: all}", 1000), ("55s", ALL_DISKS, 100), ("80s", ALL_DISKS, 1000)],
)
def test_a_slowdown_delays_a_repair_by_no_more_than_it_lasts(size, at, target, factor):
    plain_s = run(SMALL, *size).metrics[AT_RISK]
    slowed_s = run(SMALL, *size, add_slowdown(at=at, target=target, factor=factor)).metrics[AT_RISK]
    assert 0.95 * plain_s <= slowed_s <= 1.05 * plain_s + 10


@pytest.mark.slow
def test_a_weighted_repair_takes_as_long_as_its_bytes_need_on_one_uplink():
    """All targets are in the rack of the lost disk, and each reads six pieces through its link of 2.5 GB/s."""
    metrics = run(ONE_UPLINK).metrics
    needed_s = 6 * metrics["pangu.repaired_bytes"] / 2.5e9
    assert needed_s <= metrics[AT_RISK] <= 1.1 * needed_s


@pytest.mark.slow
def test_a_repair_of_few_rows_is_refined_and_of_very_few_is_withheld():
    """The lost disk holds a 1,296th of the rows: about 23 of 30,000, and 12 of four times 4,000."""
    refined = run(ONE_UPLINK)
    assert refined.tables.read_column(Refined.kind, "key").tolist() == [MAX_PIECES]
    assert not refined.shortfalls
    withheld = run(ONE_UPLINK, "pangu.max_pieces=4000")
    assert AT_RISK not in withheld.metrics
    assert [shortfall.key for shortfall in withheld.shortfalls] == [MAX_PIECES]


@pytest.mark.slow
@pytest.mark.parametrize(("max_pieces", "is_withheld"), [(1000, True), (4000, False)])
def test_the_extremes_of_fill_need_enough_rows(max_pieces, is_withheld):
    """Ten servers are 40 % full. Refined, each has 400 or 1,600 rows: two standard errors are 4 or 2 points."""
    size = "cluster.machine.disk.capacity=1TB", "pangu.dataset.bytes=5.33TB"
    metrics = run(SMALL, *size, "faults=[]", f"pangu.max_pieces={max_pieces}").metrics
    assert ("pangu.used_max_ratio" not in metrics) == is_withheld


def test_rows_that_are_larger_than_a_disk_name_the_key_to_raise():
    with pytest.raises(ScenarioError, match=r"pangu\.max_pieces: with 100, .* raise it to 122,880"):
        run(SMALL, *PETABYTES, "pangu.max_pieces=100")


@pytest.mark.release
@pytest.mark.parametrize("slots", [(), ("pangu.repair.per_server=96",)], ids=["default-slots", "many-slots"])
def test_rows_of_placement_groups_are_repaired_as_fast_as_single_chunks(slots):
    def measure_mean_s(*settings: str) -> float:
        results = (run(PLACEMENT_GROUPS, *slots, *settings, f"seed={seed}") for seed in range(1, 5))
        return statistics.fmean(result.metrics[AT_RISK] for result in results)

    assert measure_mean_s() == pytest.approx(measure_mean_s(UNWEIGHTED), rel=0.12)


def test_long_stalls_on_two_disks_overlap_as_independent_events():
    """Bursts far longer than a copy's buffer stall it for a share s on each disk, and for 1 - (1 - s)² on two."""
    clients = ClientLoad.allocate(1, queue_ratio=0.4, accesses_per_piece=1e-4)[0]
    copy = Copy.allocate(1, owed_ratio=1.0)[0]
    add_stall(copy, clients, use=0.9)
    assert copy.stalled_ratio == pytest.approx(0.4, rel=0.01)
    add_stall(copy, clients, use=0.9)
    assert copy.stalled_ratio == pytest.approx(1 - 0.6**2, rel=0.01)


@pytest.mark.slow
def test_a_drain_whose_few_rows_load_the_uplinks_unevenly_is_refined():
    """About 60 rows cross each of six saturated uplinks, so the busiest has sqrt(2 ln 6 / 60) = 24 % more."""
    settings = (
        "cluster={_replace: true, racks: 6, machines_per_rack: 3, machine: {disks: 24, nic: 1Gbit/s}}",
        "cluster.network={kind: tree, uplink: 750Mbit/s}",
        "pangu={_replace: true}",
        "pangu={model: batched, replicas: 2, chunk_size: 20MiB, repair: {dispatch_cost: 150ms}, dataset: {bytes: 1TB}}",
        "faults=[]",
        "operations=[{kind: machine-decommission, at: 20s, target: {machine: r5/m2}}]",
    )
    weighted, single = (run(SMALL, *settings, size).metrics for size in ("pangu.max_pieces=6912", UNWEIGHTED))
    assert weighted["pangu.drain_s.max"] == pytest.approx(single["pangu.drain_s.max"], rel=0.15)
