"""Copies stop at ``pangu.full_at.copies`` and writes at ``pangu.full_at.writes``, in both models and under any policy."""

from functools import cache

import pytest

from feitian_sim.experiments.planning.model import RepairOutcome
from feitian_sim.scenario import build, load_text
from tests.support.layouts import find_outcome

MODELS = pytest.mark.parametrize("model", ["explicit", "batched"])
POLICIES = pytest.mark.parametrize("policy", ["crush", "rack-spread"])
#: Each host has one replica of each of the 96 chunks. Two disks hold these at 96 %, and 90 of them at 90 %.
THREE_HOSTS = """\
name: limits
seed: 1
duration: 10m
sample_every: 1m
cluster:
  racks: 3
  machines_per_rack: 1
  machine: {disks: 3, disk: {capacity: 50MiB}}
pangu:
  chunk_size: 1MiB
  dataset: {bytes: 96MiB, file_size: 1MiB}
  heartbeat: {timeout: 10s}
  repair: {dispatch_cost: 0s}
  full_at: {copies: 90%, writes: 95%}
"""
PLACEMENTS = {"crush": "{kind: crush, groups: 96, balancer: true}", "rack-spread": "rack-spread"}
DISK_FAILS = "faults=[{kind: disk-fail, at: 10s, target: {disk: r0/m0/d2}}]"
WRITES = (
    "duration=2m",
    "load=[{kind: write, file_size: 1MiB, start: 20s, limit: 60, arrival: {kind: poisson, rate: 2/s}}]",
)
MISSING = "pangu.under_replicated_chunks_count"
FULLEST = "pangu.used_max_disk_ratio"


def load(policy: str, *settings: str):
    return load_text(THREE_HOSTS, overrides=[f"pangu.placement={PLACEMENTS[policy]}", *settings])


@cache
def run(model: str, policy: str, *settings: str):
    return build(load(policy, f"pangu.model={model}", *settings)).run()


def find_message(result, code: str) -> str:
    return next((diagnostic.message for diagnostic in result.diagnostics if diagnostic.code == code), "")


@MODELS
@POLICIES
def test_a_repair_stops_at_the_limit_and_names_the_disk_its_fill_and_the_key(model: str, policy: str):
    result = run(model, policy, DISK_FAILS)
    assert result.metrics[FULLEST] == pytest.approx(0.9)
    # Under crush one disk may be mapped fewer chunks than it has room for.
    assert result.metrics[MISSING] >= 96 - 2 * 45 if policy == "crush" else result.metrics[MISSING] == 96 - 2 * 45
    message = find_message(result, "redundancy-not-restored")
    assert message.startswith("repair stopped with r0/m0/d")
    assert "90 % full (pangu.full_at.copies is 90 %)" in message


@MODELS
def test_the_same_repair_ends_without_the_limit(model: str):
    assert run(model, "rack-spread", DISK_FAILS, "pangu.full_at.copies=100%").metrics[MISSING] == 0


@pytest.mark.slow
@MODELS
@POLICIES
def test_a_drain_stops_at_the_limit(model: str, policy: str):
    """Four hosts hold the chunks at 48 %, and three would at 64 %."""
    drain = "operations=[{kind: machine-drain, at: 10s, target: {machine: r3/m0}}]"
    result = run(model, policy, "cluster.racks=4", "pangu.full_at.copies=62%", drain)
    assert result.metrics[FULLEST] == pytest.approx(0.62)
    assert "the disks are full" in find_message(result, "drain-blocked")


@pytest.mark.slow
@MODELS
@POLICIES
def test_a_server_that_joins_is_filled_only_to_the_limit(model: str, policy: str):
    """The dataset starts above the limit, and the new host's share would be 48 %."""
    joins = "operations=[{kind: machine-add, at: 10s, target: {machine: r3/m0}}]"
    rebalance = [] if policy == "crush" else ["pangu.rebalance={kind: greedy, interval: 30s}"]
    result = run(model, policy, "cluster.racks=4", "pangu.full_at.copies=20%", joins, *rebalance)
    assert result.metrics["pangu.moves_count"] == 3 * 10


@pytest.mark.slow
@MODELS
@POLICIES
def test_writes_pass_the_limit_for_copies_and_stop_at_their_own(model: str, policy: str):
    """A disk holds 47 whole chunks within 95 %."""
    result = run(model, policy, *WRITES)
    assert result.metrics[FULLEST] == pytest.approx(47 / 50)
    assert "pangu.full_at.writes" in find_message(result, "cluster-full")


@pytest.mark.slow
@MODELS
@pytest.mark.parametrize("stops", [False, True])
def test_one_full_disk_can_stop_all_writes(model: str, stops: bool):
    """The repair fills two disks to 96 %, and a fourth host joins that could take their share of the writes."""
    settings = (
        "cluster.racks=4",
        "duration=3m",
        f"pangu.full_at={{copies: 100%, stops_all_writes: {str(stops).lower()}}}",
        "operations=[{kind: machine-add, at: 1m, target: {machine: r3/m0}}]",
        "load=[{kind: write, file_size: 1MiB, start: 90s, limit: 10, arrival: {kind: poisson, rate: 2/s}}]",
    )
    result = run(model, "rack-spread", DISK_FAILS, *settings)
    assert result.tables.find_last("pangu.survival", "chunks") == (96 if stops else 106)


@pytest.mark.slow
@POLICIES
def test_the_assessment_finds_no_room_to_rebuild_a_disk(policy: str):
    """The disks are 40 % full, and two of them 60 % after the loss."""
    for limit, expected in (("55%", RepairOutcome.NO_ROOM), ("100%", RepairOutcome.REPAIRED)):
        loaded = load(policy, "pangu.dataset.bytes=60MiB", f"pangu.full_at.copies={limit}")
        assert find_outcome(loaded, "disk") is expected


def test_the_preset_has_the_ratios_of_ceph():
    limits = load_text(
        "{extends: ceph, name: ratios, duration: 1m, cluster: {racks: 3, machines_per_rack: 2}}"
    ).scenario.pangu.full_at
    assert (limits.copies, limits.writes, limits.stops_all_writes) == (0.9, 0.95, True)
