"""Placement groups are hashed to disks, and a cluster is full when its fullest disk is."""

from pathlib import Path
from typing import Any

import numpy as np
import pytest

import feitian_sim
from feitian_sim.experiments.importers.ceph import import_ceph
from feitian_sim.kernel import ScenarioError, Simulation
from feitian_sim.pangu.placement import PlacementPolicy, create_placement_policy
from feitian_sim.pangu.placement.cluster_view import ClusterView
from feitian_sim.pangu.placement.mixing import Rankings, hash_pairs
from feitian_sim.pangu.placement.policy import mask_all_distinct
from feitian_sim.pangu.placement.spread import SpreadRule, constrain_policy
from feitian_sim.pangu.risk.measures import compute_moved_ratio
from feitian_sim.pangu.wiring import PanguCell
from feitian_sim.scenario import Loaded, build, load, load_text
from feitian_sim.scenario.platform.batched import BatchedRuns
from feitian_sim.testing.placement import cluster
from tests.support.layouts import compute_usable_tb, find_room, survey_of
from tests.support.paths import TEST_DATA

CASES = TEST_DATA / "storage"
BALANCE = CASES / "crush-disk-balance.yaml"
SMALL = "pangu.dataset.bytes=1TB"
FILLS = [[0.8, 0.5, 0.2], [0.4, 0.6, 0.5], [0.3, 0.3, 0.6], [0.5, 0.5, 0.5], [0.7, 0.4, 0.2]]


def prepared(view: ClusterView, width: int, rule: SpreadRule | None, seed: int = 1, **options: Any) -> PlacementPolicy:
    policy = create_placement_policy({"kind": "crush", "balancer": False, **options})
    policy = policy.for_stripes() if width > 3 else policy
    policy = policy if rule is None else constrain_policy(policy, rule)
    policy.prepare(view, width, Simulation(seed).stream("prepare"))
    return policy


def groups_of(policy: PlacementPolicy, view: ClusterView) -> Any:
    return policy.disk_groups(view)


def listed(folder: Path, pangu: str, fills: Any = FILLS) -> Loaded:
    cells = (" ".join(f"{fill:.0%}" for fill in row) for row in fills)
    rows = "".join(f"k{rack},3,1GiB,{cell}\n" for rack, cell in enumerate(cells))
    (folder / "list.csv").write_text(f"rack,disks,disk_capacity,fill\n{rows}")
    text = f"name: x\nduration: 1s\ncluster: {{machine_list: {{file: list.csv}}}}\npangu: {{chunk_size: 1MiB, {pangu}}}"
    return load_text(text, folder)


@pytest.mark.slow
@pytest.mark.parametrize("one_rack", [False, True])
@pytest.mark.parametrize(
    ("hosts", "disks", "width", "groups", "fullest", "moved"),
    [(9, 24, 6, 4096, (1.26, 1.35), 0.15), (6, 12, 6, 1024, (1.20, 1.25), 0.27), (9, 24, 3, 8192, (1.19, 1.25), 0.12)],
)
def test_crush_agrees_with_crushtool(hosts, disks, width, groups, fullest, moved, one_rack):
    """Measured with crushtool 16.2.15: chooseleaf indep for 4+2, firstn for three replicas."""
    before, after = (cluster([count] if one_rack else [1] * count, disks=disks) for count in (hosts, hosts + 1))
    peaks = []
    for seed in range(5):
        policy = prepared(before, width, SpreadRule() if one_rack else None, seed, groups=groups)
        old = groups_of(policy, before)
        peaks.append(np.bincount(old.ravel()).max() / (old.size / hosts / disks))
    assert fullest[0] - 0.06 <= np.mean(peaks) <= fullest[1] + 0.06
    assert compute_moved_ratio(old, groups_of(policy, after), by_position=width > 3) == pytest.approx(moved, rel=0.1)


def test_a_ranking_follows_the_weights_and_an_appended_item_only_takes_its_share():
    keys, rows = hash_pairs(np.arange(40_000), np.array([7])), np.arange(40_000)
    before, after = (Rankings(keys, np.cumsum(weights)).draw(rows) for weights in ([1.0, 4, 2], [1.0, 4, 2, 13]))
    assert np.bincount(after) / len(rows) == pytest.approx([0.05, 0.2, 0.1, 0.65], abs=0.008)
    assert ((after == before) | (after == 3)).all()


@pytest.mark.parametrize("balancer", [False, True])
def test_groups_keep_the_rule_on_distinct_disks(balancer: bool):
    view, rule = cluster([1, 2, 2, 3], disks=4), SpreadRule(rack=2, machine=2)
    disks = groups_of(prepared(view, 7, rule, groups=64, balancer=balancer), view)
    assert disks.min() >= 0
    assert mask_all_distinct(disks).all()
    assert rule.holds(view, disks // 4).all()


@pytest.mark.slow
@pytest.mark.parametrize("absent", [0, 2])
def test_the_balancer_evens_groups_to_within_five(absent: int):
    view = cluster([3] * 8, disks=6)
    view.capacity_bytes[::2] *= 2
    view.alive[:absent] = False
    view.joins_later[:absent] = True
    disks = groups_of(prepared(view, 3, None, balancer=True), view)
    weights = np.repeat(view.capacity_bytes * view.alive, 6)
    assert 4 < np.abs(np.bincount(disks.ravel()) - weights / weights.sum() * disks.size).max() <= 5
    assert mask_all_distinct(view.rack[disks // 6]).all()


@pytest.mark.slow
def test_place_reports_the_fullest_disk_whatever_the_size_of_the_dataset():
    small, larger = (load(BALANCE, (f"pangu.dataset.bytes={size}",)) for size in ("96GiB", "4TiB"))
    even_tb = 0.85 * small.scenario.cluster.capacity_bytes / 1.5e12
    assert compute_usable_tb(small) == pytest.approx(compute_usable_tb(larger), rel=0.01)
    assert 1.20 <= even_tb / compute_usable_tb(small) <= 1.41
    assert survey_of(small).grown.moved_ratio == pytest.approx(0.15, rel=0.1)


@pytest.mark.slow
@pytest.mark.xfail(reason="weighted placement groups omit the scatter of chunks, which gives 1.037: see limitations.md")
def test_capacity_under_the_balancer_counts_the_scatter_of_chunks():
    # The fullest disks have 118 groups of a mean of 113.8, and about 2 deviations of 11,176 chunks.
    balanced = load(BALANCE, (SMALL, "pangu.placement.balancer=true"))
    even_tb = 0.85 * balanced.scenario.cluster.capacity_bytes / 1.5e12
    assert even_tb / compute_usable_tb(balanced) == pytest.approx(1.056, abs=0.009)


@pytest.mark.slow
def test_a_stripe_on_every_disk_fills_the_smallest_first():
    """Each of three servers takes two pieces of 4+2 on its two disks, so the larger disks stay a quarter full."""
    disks = "[{count: 1, disk: {capacity: 4TB}}, {count: 1, disk: {capacity: 1TB}}]"
    text = f"name: x\nduration: 1s\ncluster: {{racks: 3, machines_per_rack: 1, machine: {{disks: {disks}}}}}\n"
    room = find_room(load_text(text + "pangu: {redundancy: rs-4-2, chunk_size: 4GiB, dataset: {bytes: 1TB}}"))
    assert room.usable_bytes == pytest.approx(0.85 * 4e12, rel=0.01)
    assert room.limiting_disk.endswith("d1")


@pytest.mark.slow
def test_default_groups_are_counted_per_disk(tmp_path: Path):
    document = feitian_sim.durability(CASES / "crush-groups-per-server.yaml", output=tmp_path).document
    losses = [variant["figures"]["design.yearly_loss_ratio"]["value"] for variant in document["variants"]]
    assert losses == pytest.approx([3.7e-3, 1.25e-7], rel=0.35)


def test_naming_the_policy_keeps_its_options():
    def placement(*settings: str) -> Any:
        return load(BALANCE, settings).scenario.pangu.placement  # type: ignore[union-attr]

    assert placement("pangu.placement=crush") == {"kind": "crush", "groups": 4096, "balancer": False}
    assert placement("pangu.placement={_replace: true, kind: crush}") == {"kind": "crush"}
    assert placement("pangu.placement=rendezvous", "pangu.placement.groups=8") == {"kind": "rendezvous", "groups": 8}


@pytest.mark.slow
@pytest.mark.parametrize("model", ["explicit", "batched"])
@pytest.mark.parametrize(
    "pangu", ["placement: pangu", "placement: crush", "placement: crush, redundancy: rs-4-2, spread: {machine: 2}"]
)
def test_each_disk_starts_at_its_fill(tmp_path: Path, pangu: str, model: str):
    loaded = listed(tmp_path, f"model: {model}, {pangu}")
    assert not [warning for warning in loaded.warnings if "fill" in warning.message]
    if model == "batched":
        used = BatchedRuns(loaded).layout.used_bytes
    else:
        servers = build(loaded).cell(PanguCell).local_replicas.values()
        used = np.array([disk.used_bytes for server in servers for disk in server.machine.disks])
    assert used / 2**30 == pytest.approx(np.ravel(FILLS), abs=0.01)
    assert survey_of(loaded).disks.maximum == pytest.approx(0.8, abs=0.01)


def test_stated_fills_keep_chunks_in_their_groups(tmp_path: Path):
    disks = BatchedRuns(listed(tmp_path, "model: batched, placement: {kind: crush, groups: 64}")).layout.disks
    assert len(np.unique(disks, axis=0)) <= 64


def test_a_fill_for_too_few_disks_is_rejected(tmp_path: Path):
    with pytest.raises(ScenarioError, match=r"list.csv:3: column fill: has 2 ratios, and the machine has 3 disks"):
        listed(tmp_path, "placement: crush", [FILLS[0], [0.1, 0.2], *FILLS])


@pytest.mark.slow
def test_an_import_keeps_the_fullest_disk(tmp_path: Path):
    """osd.3 is 79.8 % full, so 9.39 TB can grow by 85 / 79.8. With three replicas, all hosts hold the same.

    Upmaps meet a fill to within half a group, which is 0.6 % of this one. Whole chunks add a little.
    """
    file, chunks = tmp_path / "x.yaml", ("pangu.chunk_size=512MiB", "pangu.dataset.file_size=512MiB")
    import_ceph([CASES / "uneven-disks.json"]).write(file)
    loaded = load(file, chunks)
    room = find_room(loaded)
    assert room.limiting_disk.startswith("osd.3")
    assert survey_of(loaded).disks.maximum == pytest.approx(0.798, abs=0.005)
    assert room.usable_bytes == pytest.approx(10e12, abs=0.08e12)
    # Other policies do not inherit the imbalance: 45 TB x 85 % / 3.
    # Ceph's balancer leaves 5 groups above the mean of 100.
    for other, usable_tb in (("pangu.placement=pangu", 12.75), ("pangu.placement.balancer=true", 12.75 / 1.05)):
        assert compute_usable_tb(load(file, (*chunks, other))) == pytest.approx(usable_tb, rel=0.03)
