"""What a layout survives at each level, against brute force and against values worked out by hand."""

import itertools
import json
import re
from collections import Counter
from itertools import combinations
from pathlib import Path
from typing import Any

import numpy as np
import pytest

from feitian_sim.cli.main import invoke
from feitian_sim.experiments.planning.model import RepairOutcome
from feitian_sim.kernel import Simulation
from feitian_sim.pangu.placement.cluster_view import ClusterView
from feitian_sim.pangu.placement.spread import _UnderRule
from feitian_sim.pangu.redundancy import Redundancy, mask_of, parse_redundancy
from feitian_sim.pangu.risk import bursts
from feitian_sim.pangu.risk.domain_losses import assess_domain_losses
from feitian_sim.pangu.risk.hierarchy import Hierarchy
from feitian_sim.pangu.risk.layout import Layout
from feitian_sim.pangu.risk.measures import compute_moved_ratio
from feitian_sim.scenario import Loaded
from feitian_sim.scenario.load import load_text
from tests.support.layouts import compute_usable_tb, find_outcome, find_room, list_losses, list_survival, survey_of

#: Eleven servers in uneven racks and zones.
RACK = np.array([0, 0, 0, 1, 2, 2, 3, 4, 4, 5, 6])
ZONE = np.array([0, 0, 1, 1, 2, 3, 3])[RACK]


def _rows(scheme: Redundancy, count: int, seed: int) -> np.ndarray:
    draws, slots = np.random.default_rng(seed), np.repeat(np.arange(11), 2 if scheme.is_code else 1)
    return np.array([draws.choice(slots, scheme.width, replace=False) for _ in range(count)], dtype=np.int32)


def _lost(scheme: Redundancy, rows: np.ndarray, domain: np.ndarray, count: int) -> np.ndarray:
    """Chunks lost with each set of ``count`` domains."""
    lost = []
    for failed in combinations(range(domain.max() + 1), count):
        masks = [mask_of(piece for piece, at in enumerate(row) if at in failed) for row in domain[rows].tolist()]
        chunks = range(scheme.data_count)
        lost.append(sum(mask >> chunk & 1 and scheme.reads(chunk, mask) is None for mask in masks for chunk in chunks))
    return np.array(lost)


@pytest.mark.parametrize(
    "name", ["replicas-1", "replicas-2", "replicas-3", "rs-4-2", "rs-14-4", "lrc-4-2-1", "lrc-6-2-2"]
)
def test_lost_domains_equal_a_count_of_all_cases(name: str) -> None:
    scheme = parse_redundancy(name)
    for seed in range(8):
        rows = _rows(scheme, 1 + seed, seed)
        for domain in (ZONE, RACK, np.arange(11)):
            tolerated, *risks = assess_domain_losses(rows, scheme, domain, int(domain.max()) + 1)
            assert not _lost(scheme, rows, domain, tolerated).any()
            assert _lost(scheme, rows, domain, tolerated + 1).any()
            for risk in risks:
                lost = _lost(scheme, rows, domain, risk.lost)
                assert (risk.any_loss_ratio, risk.expected_chunks) == pytest.approx(((lost > 0).mean(), lost.mean()))


@pytest.mark.slow
@pytest.mark.parametrize("name", ["rs-4-2", "lrc-6-2-2"])
@pytest.mark.parametrize("is_counted", [True, False])
def test_bursts_with_several_pieces_on_a_server(name: str, is_counted: bool, monkeypatch: pytest.MonkeyPatch) -> None:
    code = parse_redundancy(name)
    view = ClusterView(list(map(str, range(11))), RACK, RACK, [10**9] * 11, zone=ZONE)
    view.alive[:] = True
    layout = Layout(view, code, _rows(code, 5, 1), np.ones((5, code.data_count), dtype=np.int64))
    if not is_counted:
        monkeypatch.setattr(bursts, "_ALL_BURSTS", 0)
    for failures in (1, 2, 3, 5, 11):
        lost = _lost(code, layout.rows, np.arange(11), failures)
        risk = bursts.estimate_burst_risk(layout, failures, Simulation(seed=1).stream("test"))
        expected = pytest.approx(((lost > 0).mean(), lost.mean()), rel=1e-9 if is_counted else 0.04)
        assert (risk.any_loss_ratio, risk.expected_chunks) == expected


@pytest.mark.parametrize("limits", [{"zone": 2, "machine": 1}, {"zone": 3, "rack": 2, "machine": 2}, {"rack": 1}])
def test_the_fewest_losses_that_leave_no_legal_place(limits: dict[str, int]) -> None:
    machine = np.repeat(np.arange(7), [2, 1, 1, 2, 1, 2, 1])
    domains = {"zone": ZONE[machine + 1], "power_domain": RACK[machine + 1], "rack": RACK[machine + 1]}
    domains |= {"machine": machine, "disk": np.arange(10)}
    legal = [
        list(disks)
        for disks in combinations(range(10), 4)
        if all(max(Counter(domains[name][list(disks)]).values()) <= most for name, most in limits.items())
    ]
    for name, domain in domains.items():
        sets = (lost for count in range(1, 11) for lost in combinations(range(domain.max() + 1), count))
        places = [set(domain[disks].tolist()) for disks in legal]
        fewest = next(len(lost) for lost in sets if not any(place.isdisjoint(lost) for place in places))
        count, lost = Hierarchy(domains, name).find_blocking_losses(limits, 4, 10)[0]
        assert count == fewest
        assert all(lost[disks].any() for disks in legal)


def test_pieces_that_share_a_server_move_one_by_one() -> None:
    assert compute_moved_ratio(np.array([[0, 0, 1, 1]]), np.array([[0, 1, 1, 2]])) == 1 / 4


def _load(cluster: str, pangu: str) -> Loaded:
    return load_text(f"{{name: case, duration: 1m, cluster: {{{cluster}}}, pangu: {{{pangu}}}}}")


@pytest.mark.slow
def test_a_code_on_few_hosts(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    """4+2 on three hosts of six 4 TB disks. Each host holds a third, so the loss of a disk leaves 5/6 of the capacity."""
    file = tmp_path / "few.yaml"
    file.write_text(
        "{name: few, duration: 1m, cluster: {racks: 3, machines_per_rack: 1, machine: {disks: 6, disk: hdd-4tb}}, "
        "pangu: {redundancy: rs-4-2, dataset: {bytes: 100GB}}}"
    )
    assert invoke(["assess", "--quick", str(file), "-o", str(file.parent), "--json"]) == 0
    (column,) = json.loads(capsys.readouterr().out)["columns"]
    assert column["cells"]["design.usable_bytes"]["value"] == pytest.approx(48e12 * 0.85 * 5 / 6, rel=0.005)
    disk, machine = column["assessments"][0]["survival"][:2]
    assert (machine["tolerated"], machine["tolerated_available"], machine["limited_by"]) == (1, 0, ["writes"])
    assert (disk["unit_count"], disk["tolerated"]) == (18, 2)
    assert invoke(["assess", "--quick", str(file), "-o", str(file.parent)]) == 0
    lines = capsys.readouterr().out.splitlines()
    assert re.match(r"After the loss of one machine.*, the repair ends only by breaking", lines[0])
    assert max(len(line) for line in lines if str(tmp_path) not in line) <= 100


@pytest.mark.release
def test_a_machine_is_rebuilt_within_its_zone() -> None:
    """One replica per zone of five 1 TB machines: 4/5 of the capacity remain, not 14/15. 3.6 TB fill that to 90 %."""
    loaded = _load(
        "zones: 3, racks: 15, machines_per_rack: 1, machine: {disks: 1, disk: {capacity: 1TB}}",
        "spread: {zone: 1}, dataset: {bytes: 3.6TB}",
    )
    zone = list_survival(loaded)["zone"]
    assert (zone.unit_count, zone.tolerated) == (3, 2)
    assert find_outcome(loaded, "zone") is not RepairOutcome.REPAIRED
    assert max(loss.fullest_ratio for loss in list_losses(loaded, "machine")) == pytest.approx(0.9, rel=0.02)
    assert compute_usable_tb(loaded, "machine") == pytest.approx(4 * 0.85, rel=0.02)


@pytest.mark.slow
def test_quorums_and_writes_limit_availability() -> None:
    """Three masters survive one loss. Three replicas on distinct racks can be written while three racks remain."""
    wide = list_survival(_load("racks: 6, machines_per_rack: 2", "masters: 3, dataset: {bytes: 10GB}"))["rack"]
    assert (wide.tolerated, wide.tolerated_available, wide.limited_by) == (2, 2, ("reads",))
    assert {quorum.role: (quorum.server_count, quorum.tolerated) for quorum in wide.quorums}["pangu.master"] == (3, 1)
    tight = list_survival(_load("racks: 3, machines_per_rack: 2", "masters: 3, dataset: {bytes: 10GB}"))["rack"]
    assert (tight.tolerated, tight.tolerated_available, tight.limited_by) == (2, 0, ("writes",))


@pytest.mark.slow
@pytest.mark.parametrize(
    ("settings", "machines"),
    [
        ("replicas: 3", 2),
        ("replicas: 3, min_pieces: 2", 1),
        ("replicas: 4, masters: 1", 3),
        ("redundancy: rs-4-3", 3),
        ("redundancy: rs-4-3, min_pieces: k+1", 2),
    ],
)
def test_failures_without_an_outage_are_those_of_the_data(settings: str, machines: int) -> None:
    survival = list_survival(_load("racks: 12, machines_per_rack: 1", f"{settings}, dataset: {{bytes: 10GB}}"))
    assert survival["machine"].tolerated_available == machines


@pytest.mark.slow
def test_the_disk_of_the_smallest_rack_fills_first(tmp_path: Path) -> None:
    (tmp_path / "hosts.csv").write_text("name,rack,disks,disk\nh1,A,3,hdd-4tb\nh2,B,1,hdd-4tb\nh3,C,2,hdd-4tb\n")
    room = find_room(_load(f"machine_list: {{file: {tmp_path / 'hosts.csv'}}}", "dataset: {bytes: 1TB}"))
    assert room.limiting_disk == "B/h2/d0"
    assert room.usable_bytes == pytest.approx(0.85 * 4e12, rel=0.01)


@pytest.mark.slow
def test_the_reserve_is_named_after_the_level_that_needs_it(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    """The lone host of rack C has a replica of everything, and cannot be rebuilt. 3 of its 4 TB remain without a disk."""
    hosts = "".join(f"h{n},{rack},4,1TB\n" for n, rack in enumerate("AABBC"))
    (tmp_path / "hosts.csv").write_text(f"name,rack,disks,disk_capacity\n{hosts}")
    file = tmp_path / "lone.yaml"
    file.write_text(
        "{name: lone, duration: 1m, cluster: {machine_list: {file: hosts.csv}}, pangu: {dataset: {bytes: 9GB}}}"
    )
    assert invoke(["assess", "--quick", "--incidents=disk", str(file), "-o", str(file.parent)]) == 0
    out = capsys.readouterr().out
    assert re.search(r"room to rebuild a disk +2.55 TB", out)
    assert "C/h4/d" in out


@pytest.mark.slow
def test_a_server_leaves_where_there_is_only_one_rack() -> None:
    found = survey_of(
        _load("racks: 1, machines_per_rack: 4, machine: {disks: 6}", "redundancy: rs-8-3, dataset: {bytes: 80GB}")
    )
    assert (found.shrunk.servers, found.shrunk.moved_ratio) == (-1, pytest.approx(1 / 4, abs=0.02))


@pytest.mark.slow
def test_no_chunk_is_placed_singly_when_a_needed_rack_leaves(monkeypatch: pytest.MonkeyPatch) -> None:
    place, calls = _UnderRule.place, itertools.count()

    def limited(*args: Any, **options: Any) -> tuple[int, ...]:
        assert next(calls) < 1000
        return place(*args, **options)

    monkeypatch.setattr(_UnderRule, "place", limited)
    found = survey_of(
        _load("racks: 3, machines_per_rack: 2", "placement: crush, spread: {rack: 1}, dataset: {bytes: 10GB}")
    )
    assert found.shrunk.moved_ratio == pytest.approx(1 / 3)
