"""The data that a switch between two designs writes, against values by hand and brute force."""

from collections.abc import Callable, Sequence
from pathlib import Path

import numpy as np
import pytest
from scipy.optimize import linear_sum_assignment

import feitian_sim
from feitian_sim.experiments.planning.commands.assess import Assess
from feitian_sim.experiments.planning.design.design import Design
from feitian_sim.experiments.planning.design.variants import load_designs
from feitian_sim.experiments.planning.repairs.switch import measure_switch
from feitian_sim.experiments.studies.request import StudyRequest
from feitian_sim.scenario import load

pytestmark = pytest.mark.slow

#: 1,000 chunks on 12 machines with 24 disks.
BASE = """\
name: switch
duration: 1h
cluster: {racks: 6, machines_per_rack: 2, machine: {disks: 2, disk: {capacity: 1TB}}}
pangu: {model: batched, chunk_size: 1GB, dataset: {bytes: 1TB, file_size: 1GB}}
"""
POLICIES = """\
from feitian_sim.pangu.placement.policy import PlacementPolicy, free_servers


class Thirds(PlacementPolicy):
    def place(self, view, replicas, stream, **requested):
        first = stream.integer(4)
        return first, first + 4, first + 8


class NotOnFirst(PlacementPolicy):
    has_fixed_groups = False

    def next_server(self, view, chosen, stream, writer, exclude, size_bytes, relaxed):
        return int(stream.choice(free_servers(view, chosen, [0, *exclude], size_bytes)))

    def satisfied(self, view, servers):
        return 0 not in servers and super().satisfied(view, servers)


class Ring(PlacementPolicy):
    computes = True
    step: int = 4

    def place(self, view, replicas, stream, **requested):
        first = stream.integer(12)
        return first, (first + 2) % 12, (first + self.step) % 12
"""
CODE = "pangu.redundancy=rs-3-2"
CRUSH = "pangu.placement={kind: crush, groups: 1024}"
Create = Callable[..., Design]


@pytest.fixture
def create(tmp_path: Path) -> Create:
    (tmp_path / "base.yaml").write_text(BASE)
    (tmp_path / "own.py").write_text(POLICIES)
    return lambda *settings: Design(load(tmp_path / "base.yaml", settings, lint=False))


@pytest.mark.parametrize(
    ("old", "new", "ratio"),
    [
        # HDFS puts two of three replicas on one rack.
        (["pangu.placement=hdfs"], [], 1 / 3),
        (["pangu.placement=hdfs", "pangu.max_pieces=1500"], ["pangu.dataset.bytes=2TB"], 1 / 3),
        (["pangu.placement=hdfs"], ["pangu.replicas=4"], 2 / 3),
        (["pangu.placement=hdfs"], ["pangu.replicas=2"], 0),
        ([], ["pangu.placement=hdfs"], 1 / 3),
        ([], ["pangu.placement=rack-spread"], 0),
        (["pangu.placement=two-choices"], ["pangu.placement=available-space"], 0),
        (["pangu.placement=copyset"], ["pangu.placement={kind: copyset, scatter_width: 4}"], 0),
        (["pangu.replicas=2"], ["pangu.placement=hdfs", "pangu.replicas=3"], 1 / 2),
        ([CODE], [CODE, "pangu.placement=hdfs"], 0),
        ([], ["pangu.replicas=5"], 2 / 3),
        # Five pieces for three, against nine replicas.
        ([], [CODE], 5 / 9),
        ([CODE], [], 9 / 5),
        ([], ["pangu.chunk_size=500MB"], 1),
        ([], ["cluster.racks=7"], 1 / 7),
        ([], ["cluster.machines_per_rack=3"], 1 / 3),
        ([], ["cluster.machine.disks=4"], 1 / 2),
        ([CODE], [CODE, "cluster.racks=8"], 1 / 4),
        # The replica that must leave its rack goes to the new one.
        (["pangu.placement=hdfs"], ["cluster.racks=7"], 1 / 3),
        ([], ["cluster.racks=8", "pangu.replicas=2"], 1 / 6),
        ([], ["cluster.racks=5"], 1 / 6),
        ([], ["cluster.machine.disks=1"], 1 / 2),
        ([], ["cluster.machine.disk.capacity=2TB"], 1),
        (["pangu.placement=own.py:Ring"], ["pangu.placement={kind: 'own.py:Ring', step: 6}"], 1 / 3),
    ],
)
def test_values_by_hand(create: Create, old: Sequence[str], new: Sequence[str], ratio: float) -> None:
    today = create(*old)
    migration = measure_switch(today, create(*new))
    assert migration.written_ratio == pytest.approx(ratio, rel=0.02)
    assert migration.written_bytes == pytest.approx(ratio * 1e12 / today.runs.layout.scheme.data_share_ratio, rel=0.02)


@pytest.mark.parametrize("policy", ["pangu", "hdfs", "copyset", "crush", "rendezvous", "own.py:Thirds", "own.py:Ring"])
def test_the_same_design_moves_nothing(create: Create, policy: str) -> None:
    today = create(f"pangu.placement={policy}")
    faster = create(f"pangu.placement={policy}", "pangu.repair.per_server=9", "pangu.dataset.bytes=2TB")
    assert measure_switch(today, faster).written_bytes == 0


@pytest.mark.parametrize(
    ("old", "new", "ratio"),
    [
        # A disk of the new group has the chunk with a chance of 3 in 24, and its own piece with 1 in 24.
        ([], [CRUSH], 21 / 24),
        ([CODE], [CODE, CRUSH], 23 / 24),
        # Half of the keys keep their group.
        ([CRUSH], [CRUSH, "pangu.placement.groups=2048"], 21 / 24 / 2),
    ],
)
def test_a_hash_keeps_only_what_it_happens_to_hit(
    create: Create, old: Sequence[str], new: Sequence[str], ratio: float
) -> None:
    assert measure_switch(create(*old), create(*new)).written_ratio == pytest.approx(ratio, abs=0.03)


@pytest.mark.parametrize(
    ("change", "pieces", "min_ratio"),
    [("cluster.racks=7", 100_000, 1 / 7), ("cluster.racks=7", 9000, 1 / 7), ("pangu.replicas=4", 100_000, 1 / 3)],
)
def test_a_changed_hash_moves_what_its_groups_do(create: Create, change: str, pieces: int, min_ratio: float) -> None:
    settings = CRUSH, "pangu.placement.balancer=false", "pangu.chunk_size=100MB", f"pangu.max_pieces={pieces}"
    designs = create(*settings), create(*settings, change)
    old, new = (design.runs.layout.policy.disk_groups(design.runs.layout.view).tolist() for design in designs)
    moved = sum(len({*after} - {*before}) for before, after in zip(old, new, strict=True)) / (3 * len(old))
    assert min_ratio <= moved < 2 * min_ratio
    assert measure_switch(*designs).written_ratio == pytest.approx(moved, abs=0.015)


@pytest.mark.parametrize(
    ("old", "new", "ratio"),
    [
        # Three random machines are on three racks with a chance of 10/11 * 8/10.
        ("pangu.placement=pangu", "pangu.placement=random", 3 / 11 / 3),
        ("pangu.placement=random", "pangu.placement=pangu", 3 / 11 / 3),
        ("pangu.placement=hdfs", "pangu.placement=random", 8 / 11 / 3),
        # Of the 20 sets of three racks, 8 are in three zones.
        ("cluster.zones=1", "cluster.zones=3", 12 / 20 / 3),
    ],
)
def test_patterns_that_arise_by_chance(create: Create, old: str, new: str, ratio: float) -> None:
    designs = (create(setting, "pangu.dataset.bytes=4TB") for setting in (old, new))
    assert measure_switch(*designs).written_ratio == pytest.approx(ratio, abs=0.01)


def _match_chunks(today: Design, other: Design) -> float:
    """Return the share to write in the best assignment of today's chunks to the rows of the other layout."""
    old, new = (design.runs.layout.build_server_table() for design in (today, other))
    common = (old[:, np.newaxis, :, np.newaxis] == new[np.newaxis, :, np.newaxis, :]).sum(axis=(2, 3))
    return float(new.size - common[linear_sum_assignment(common, maximize=True)].sum()) / old.size


CELL = "pangu.placement={kind: cell, cell_size: 6}"
COPYSET = "pangu.placement=copyset"


@pytest.mark.parametrize(
    ("old", "new"),
    [
        ([], [COPYSET]),
        ([COPYSET], []),
        ([COPYSET], ["pangu.placement=hdfs"]),
        ([COPYSET], ["pangu.placement={kind: copyset, scatter_width: 8}"]),
        ([COPYSET], ["pangu.placement={kind: copyset, scatter_width: 8}", "cluster.racks=7"]),
        ([COPYSET], ["pangu.placement=tiered"]),
        ([CELL], ["pangu.placement={kind: node-group, machine_window: 4}"]),
        (["pangu.replicas=4"], [CELL]),
        ([CELL], []),
        ([], ["pangu.placement=own.py:Thirds"]),
        (["pangu.placement=own.py:Thirds"], []),
        ([], ["pangu.placement=own.py:NotOnFirst"]),
        ([CODE], [CODE, COPYSET]),
    ],
)
def test_sets_against_the_best_assignment_of_chunks(create: Create, old: Sequence[str], new: Sequence[str]) -> None:
    today = create(*old)
    other = create(*new)
    migration = measure_switch(today, other)
    assert migration.written_ratio == pytest.approx(_match_chunks(today, other), abs=0.02)
    assert migration.written_ratio > 1 / 12


@pytest.mark.parametrize(("policy", "partners"), [("copyset", 4), ("cell", 11)])
def test_groups_are_formed_and_dissolved_on_a_large_cluster(create: Create, policy: str, partners: int) -> None:
    """One replica stays. Each of the three pairs of a scattered chunk is in one group with a chance of partners / 297."""
    settings = "cluster.racks=100", "cluster.machines_per_rack=3", "pangu.dataset.bytes=5TB"
    scattered = create(*settings)
    grouped = create(*settings, f"pangu.placement={policy}")
    for designs in ((scattered, grouped), (grouped, scattered)):
        assert measure_switch(*designs).written_ratio == pytest.approx((2 - 3 * partners / 297) / 3, abs=0.005)


def test_a_requirement_on_the_data_to_move_keeps_the_current_design(create: Create, tmp_path: Path) -> None:
    """The custom policy uses more sets of machines than its layout shows, so nothing is known about them."""
    path = tmp_path / "choice.yaml"
    path.write_text(
        "extends: base.yaml\ncluster: {racks: 8, machines_per_rack: 3}\npangu: {dataset: {bytes: 100GB}}\n"
        "expect: [design.switch_ratio < 1%, design.switch_ratio <= 100%]\n"
        "variants: {pangu: {}, hdfs: {pangu.placement: hdfs}, own: {pangu.placement: 'own.py:NotOnFirst'}}\n"
    )
    results = feitian_sim.assess(path, quick=True, incidents=["disk"], output=tmp_path)
    cells = [column.cells["design.switch_ratio"] for column in results.designs.columns]
    assert [cell.value for cell in cells] == pytest.approx([0, 1 / 3, 1], abs=1e-4)
    assert [cell.is_upper_bound for cell in cells] == [False, False, True]
    assert results.recommended == ["pangu"]
    assert results.missed["own"] == ["design.switch_ratio < 1%: it has up to 100 %"]


def test_an_upper_bound_covers_added_replicas(create: Create) -> None:
    small = "pangu.dataset.bytes=50GB"
    migration = measure_switch(create(small), create(small, "pangu.placement=own.py:NotOnFirst", "pangu.replicas=4"))
    assert (migration.is_upper_bound, migration.written_ratio) == (True, pytest.approx(4 / 3))


@pytest.mark.parametrize("placement", ["crush", "rendezvous", "{kind: crush, balancer: false}"])
def test_a_change_of_replicas_keeps_the_groups(tmp_path: Path, placement: str) -> None:
    """36 disks have 1,024 groups by default with three replicas, 2,048 with two, and 512 with a code of six pieces."""
    path = tmp_path / "pool.yaml"
    path.write_text(
        "name: pool\nduration: 1h\ncluster: {racks: 6, machines_per_rack: 1, machine: {disks: 6}}\n"
        f"pangu: {{placement: {placement}, dataset: {{bytes: 100GB}}}}\n"
        "variants: {two: {pangu.redundancy: replicas-2}, three: {}, six: {pangu.replicas: 6}, "
        "code: {pangu.redundancy: rs-4-2}, stated: {pangu.replicas: 2, pangu.placement.groups: 64}}\n"
    )
    study = load_designs(StudyRequest(scenario=path, params=Assess()), allows_unbatched=False)
    designs = [Design(loaded) for loaded in study.variants.values()]
    counts = [
        design.loaded.create_policy("pangu.placement").count_groups(36, design.config.scheme.width) for design in designs
    ]
    assert counts == [1024, 1024, 1024, 512, 64]
    # Only the balancer moves anything.
    assert measure_switch(designs[1], designs[0]).written_ratio <= (0.03 if placement == "crush" else 0)
