"""Repairs and drains against hand calculations, in both models."""

from textwrap import dedent

import numpy as np
import pytest

from feitian_sim.pangu.batched.copies import shares as copy_shares
from feitian_sim.pangu.batched.copies.state import Leg, Link
from feitian_sim.scenario import build
from feitian_sim.scenario.load import load_text
from tests.support.pangu.copy_scenarios import DRAIN, REPLACEMENT
from tests.support.utilisation import list_shown_keys

both_models = pytest.mark.parametrize("model", ["pangu.model=explicit", "pangu.model=batched"])

SMALL_DRAIN = ("cluster.machine.disks=4", "pangu.dataset.bytes=100GB")


def run(text: str, *settings: str):
    return build(load_text(text, overrides=settings)).run()


@pytest.mark.slow
@pytest.mark.parametrize("setting", ["pangu.heartbeat.elide=true", "pangu.heartbeat.elide=false", "pangu.model=batched"])
def test_a_replaced_disk_is_refilled_without_clients(setting):
    expected_s = 15e9 / 75e6
    assert run(REPLACEMENT, setting).metrics["pangu.restore_after_detection_s"] == pytest.approx(expected_s, rel=0.02)


@both_models
def test_copies_that_outlast_their_deadline_still_fill_the_link(model):
    # Each of the two copies takes 134 s, against a deadline of 69 s.
    metrics = run(
        REPLACEMENT, model, "pangu.repair.per_server=2", "cluster.machine.nic=1MB/s", "pangu.dataset.bytes=256MiB"
    ).metrics
    assert metrics["pangu.restore_after_detection_s"] == pytest.approx(2**28 / 1e6, rel=0.05)


@pytest.mark.slow
@both_models
def test_a_drain_reads_all_disks_at_once(model):
    """A quarter of the disks and of the data: each disk still holds 2069 / 24 pieces."""
    settings = ("cluster.machine.disks=6", "pangu.dataset.bytes=1TB", "pangu.repair.dispatch_cost=1.9s")
    expected_s = 2069 / 24 * (2**28 / 50e6 + 1.9)
    assert run(DRAIN, model, *settings).metrics["pangu.drain_s.max"] == pytest.approx(expected_s, rel=0.05)


@pytest.mark.slow
@both_models
@pytest.mark.parametrize(
    ("setting", "key"),
    [
        ("pangu.drain.bandwidth=100MB/s", "pangu.drain.bandwidth"),
        ("pangu.repair.dispatch_cost=20s", "pangu.drain.per_server"),
        ("pangu.drain={rate: 20MB/s, bandwidth: 1GB/s}", "pangu.drain.rate"),
        ("pangu.drain.per_cluster=1", "pangu.drain.per_cluster"),
        ("cluster.network={kind: tree, core: 120MB/s}", "cluster.network.core"),
        ("cluster.machine.nic=500Mbit/s", "cluster.machine.nic"),
    ],
)
def test_the_limit_of_a_drain_is_named(model, setting, key):
    loaded = load_text(DRAIN, overrides=(model, *SMALL_DRAIN, setting))
    result = build(loaded).run()
    assert key in list_shown_keys(result, "drain")


@pytest.mark.slow
@both_models
def test_a_drain_reads_within_the_zone_while_it_can(model):
    zones = ("cluster.zones=3", "pangu.redundancy=replicas-3", "pangu.drain.per_cluster=1")
    metrics = run(DRAIN, model, *SMALL_DRAIN, *zones).metrics
    assert metrics["hardware.cross_zone_bytes"] < 0.01 * metrics["pangu.moved_bytes"]


@pytest.mark.slow
@both_models
def test_a_drain_keeps_the_other_servers_even(model):
    cluster = "cluster={_replace: true, racks: 10, machines_per_rack: 1, machine: {disks: 1, disk: {capacity: 60GB}}}"
    metrics = run(DRAIN.replace("r3/m1", "r9/m0"), model, cluster, "pangu.dataset.bytes=160GB").metrics
    assert metrics["pangu.used_max_ratio"] == pytest.approx(160 * 5 / 3 / (9 * 60), abs=0.03)


@pytest.mark.slow
@both_models
def test_rebalancing_coded_data_keeps_the_slots_of_a_new_server_busy(model):
    cluster = "cluster={_replace: true, racks: 4, machines_per_rack: 3, machine: {disks: 1, disk: {capacity: 16GiB}}}"
    pangu = ("pangu.rebalance=greedy", "pangu.chunk_size=64MiB", "pangu.dataset.bytes=45GiB", "duration=10m")
    metrics = run(DRAIN.replace("decommission, at: 1m", "add, at: 20s"), model, cluster, *pangu).metrics
    # The first plan comes 40 s after the operation.
    expected_s = 40 + metrics["pangu.moves_count"] * 2**26 / 50e6
    assert metrics["pangu.balancing_s"] == pytest.approx(expected_s, rel=0.1)


@pytest.mark.slow
@both_models
def test_a_rebuild_takes_one_slot_of_a_server_that_holds_several_sources(model):
    settings = (
        "cluster.machine={disks: 4, disk: ssd-1tb, nic: 25Gbit/s}",
        "pangu.redundancy=rs-8-4",
        "pangu.dataset.bytes=15GiB",
    )
    # 30 pieces in four slots. Three of the eight reads share the rate of a server, and four writes share the new disk.
    expected_s = 1 + 8 * (3 * 2**26 / 75e6 + 4 * 2**26 / 500e6)
    metrics = run(REPLACEMENT, model, *settings).metrics
    assert metrics["pangu.restore_after_detection_s"] == pytest.approx(expected_s, rel=0.06)


def test_a_new_stretch_applies_only_to_the_bytes_that_a_leg_has_left():
    link = Link.allocate(1, capacity=1.0, available_ratio=1.0, members=1)[0]
    legs = Leg.allocate(1, work_bytes=1000.0, streams=1.0, stretch=4.0)
    copy_shares.add_leg(link, legs, 0, 0)
    # 250 bytes take 1,000 ns, and the other 750 bytes 1,500 ns.
    copy_shares.stretch_leg(link, legs, 0, 1000, 2.0)
    assert copy_shares.measure_served_ratio(link, legs, 0, 1000) == pytest.approx(0.25)
    copy_shares.stretch_leg(link, legs, 0, 3000, 8.0)
    assert legs[0].end_ns == 2500
    assert link.busy_ns == pytest.approx(1000)


def test_long_lists_of_legs_stay_sorted_while_legs_end_and_change_links():
    random = np.random.default_rng(1)
    count = 200
    links = Link.allocate(2, capacity=1.0, available_ratio=1.0, members=1)
    legs = Leg.allocate(count, streams=1.0, stretch=1.0)
    started: dict[int, None] = {}
    for now_ns in range(100, 70_000, 100):
        number = int(random.integers(count))
        leg = legs[number]
        if number in started:
            copy_shares.cancel_leg(links[leg.link], legs, number, now_ns)
            del started[number]
        if random.random() < 0.8:
            leg.link = int(random.integers(2))
            leg.work_bytes = float(random.integers(1, 2000))
            copy_shares.add_leg(links[leg.link], legs, number, now_ns)
            started[number] = None
    assert legs["shortcut"].any()
    for link_number in range(2):
        listed = [links[link_number].first]
        while len(listed) < links[link_number].leg_count:
            listed.append(legs[listed[-1]].after)
        active = [number for number in started if legs[number].link == link_number and not legs[number].end_ns]
        assert listed == sorted(active, key=lambda number: legs[number].virtual_end_bytes)


@pytest.mark.slow
@pytest.mark.parametrize("members", [1, 4])
def test_legs_end_as_in_a_stepped_processor_sharing_queue(members):
    """The link carries a byte per step, and a tenth of that from step 1,000 to 1,500."""
    random = np.random.default_rng(0)
    count = 30
    step_ns = 10**6
    starts = np.sort(random.integers(1, 3000, count))
    work_bytes = random.integers(20, 300, count)
    cancels = np.where(random.random(count) < 0.3, starts + work_bytes // 2, -1)
    link = Link.allocate(1, capacity=1 / step_ns, available_ratio=1.0, members=members)[0]
    legs = Leg.allocate(count, work_bytes=work_bytes, streams=1.0, stretch=1.0)
    left_bytes = work_bytes.astype(float)
    ends = np.zeros(count)
    estimates = np.zeros(count)
    for step in range(13_000):
        if step in (1000, 1500):
            link.capacity = (0.1 if step == 1000 else 1.0) / step_ns
            copy_shares.set_rate(link, legs, step * step_ns)
        for leg in np.flatnonzero(starts == step):
            copy_shares.add_leg(link, legs, leg, step * step_ns)
        for leg in np.flatnonzero(cancels == step):
            copy_shares.cancel_leg(link, legs, leg, step * step_ns)
            left_bytes[leg] = 0
        if step == max(starts.max(), cancels.max()):
            for leg in np.flatnonzero(cancels < 0):
                estimates[leg] = copy_shares.estimate_end_ns(link, legs, leg, step * step_ns) / step_ns
        is_active = (starts <= step) & (left_bytes > 0)
        left_bytes[is_active] -= link.capacity * step_ns / max(1, is_active.sum() + members - 1)
        ends[is_active] = step + 1
    copy_shares.serve_link(link, legs, 13_000 * step_ns)
    assert legs["end_ns"][cancels < 0] / step_ns == pytest.approx(ends[cancels < 0], rel=0.01)
    # Deep in a long list an estimate may be early.
    assert (estimates <= 1.01 * ends)[cancels < 0].all()
    first_legs = np.flatnonzero(cancels < 0)[np.argsort(ends[cancels < 0])[:16]]
    assert estimates[first_legs] == pytest.approx(ends[first_legs], rel=0.01)


def _lose_a_machine(racks: int, *settings: str):
    text = f"""
    name: loss
    duration: 20m
    cluster: {{racks: {racks}, machines_per_rack: 2, machine: {{disks: 4, disk: ssd-1tb}}}}
    pangu: {{repair: {{per_cluster: 40}}, dataset: {{bytes: 24GiB, file_size: 768MiB}}}}
    faults: [{{kind: machine-loss, at: 20s, target: {{machine: r2/m1}}}}]
    """
    return run(dedent(text), *settings).metrics


@pytest.mark.slow
@both_models
@pytest.mark.parametrize(
    ("placement", "racks", "scheme", "reads"), [("pangu", 3, "replicas-3", 1), ("rack-spread", 5, "rs-3-2", 3)]
)
def test_repairs_wait_for_the_only_server_on_an_unused_rack(model, placement, racks, scheme, reads):
    metrics = _lose_a_machine(racks, model, f"pangu.placement={placement}", f"pangu.redundancy={scheme}")
    expected_s = metrics["pangu.replicas_repaired_count"] / 4 * (2**26 / 75e6 + (reads > 1) * 2**26 / 500e6)
    assert metrics["pangu.restore_after_detection_s"] == pytest.approx(expected_s, rel=0.1)


@pytest.mark.slow
@both_models
def test_copies_on_a_shared_link_do_not_stay_in_lockstep(model):
    # Mean value analysis (Reiser and Lavenberg, JACM 1980) of two slots that alternate between dispatch and one link.
    link_s = dispatch_s = 1.9
    response_s = link_s * (1 + link_s / (link_s + dispatch_s))
    settings = f"cluster.machine.nic={int(2**26 / link_s)}B/s", "pangu.dataset.bytes=40GiB", "duration=1h"
    metrics = run(REPLACEMENT, model, *settings, "pangu.repair={per_server: 2, dispatch_cost: 1.9s}").metrics
    expected_s = metrics["pangu.replicas_repaired_count"] / 2 * (response_s + dispatch_s)
    assert metrics["pangu.restore_after_detection_s"] == pytest.approx(expected_s, rel=0.06)
