"""What an assessment does not simulate, against the simulation of all of it."""

import json
import math
from dataclasses import replace
from pathlib import Path
from typing import Any

import numpy as np
import pytest

from feitian_sim.experiments.planning.design.design import Design
from feitian_sim.experiments.planning.model import Missing, RepairOutcome, Section, UnitLoss
from feitian_sim.experiments.planning.repairs.switch import measure_switch
from feitian_sim.experiments.planning.repairs.utilisation import measure_worst_utilisation
from feitian_sim.experiments.planning.risk.estimator import LossEstimator
from feitian_sim.experiments.planning.table.assess import assess
from feitian_sim.kernel import Stream
from feitian_sim.pangu.risk.waits import measure_waits
from feitian_sim.scenario import load
from tests.support.design_tables import ASSUMPTIONS

pytestmark = pytest.mark.slow

_MACHINE = {"disks": 2, "disk": {"capacity": "1TB"}}
_SERVERS = "target: {role: pangu.chunkserver, mode: all}"
_POLICIES = """\
import numpy as np

from feitian_sim.pangu.placement.policy import DistinctRacksPlacement, PlacementImpossible


class Scattered(DistinctRacksPlacement):
    has_fixed_groups = False


class Ring(Scattered):
    def next_server(self, view, chosen, stream, writer, exclude, size_bytes, relaxed):
        free = self._find_candidates(view, chosen, exclude, size_bytes, relaxed)
        gaps = np.abs(view.rack[free][:, None] - view.rack[list(chosen)][None, :])
        spans = np.minimum(gaps, view.rack.max() + 1 - gaps).sum(axis=1)
        return int(stream.choice(free[spans == spans.min()]))


class NeedsRack3(Scattered):
    def next_server(self, view, *arguments):
        if not view.alive[view.rack == 3].any():
            raise PlacementImpossible("rack 3 is down")
        return super().next_server(view, *arguments)
"""


def create_design(folder: Path, *settings: str) -> Design:
    cluster = {"racks": 6, "machines_per_rack": 2, "machine": _MACHINE}
    pangu = {"model": "batched", "dataset": {"fill": "40%"}}
    (folder / "own.py").write_text(_POLICIES)
    (folder / "base.yaml").write_text(json.dumps({"name": "base", "duration": "1h", "cluster": cluster, "pangu": pangu}))
    return Design(load(folder / "base.yaml", settings, lint=False))


def create_small_design(folder: Path, *settings: str) -> Design:
    return create_design(folder, "pangu.max_pieces=24000", *settings)


def summarize(design: Design, level: str, weights: dict[str, float]) -> list[float]:
    """Return the mean time at risk, the longest one, the longest time without redundancy, and the fullest disk."""
    losses: list[UnitLoss] = [design.losses.lose(level, name).loss for name in weights]
    return [
        np.average([loss.at_risk_s for loss in losses], weights=list(weights.values())),
        max(loss.at_risk_s for loss in losses),
        max(loss.last_copy_s for loss in losses),
        max(loss.fullest_ratio for loss in losses),
    ]


def list_kinds(machine: dict[str, Any]) -> str:
    kinds = [{"name": "usual", "racks": 5}, {"name": "other", "racks": 1, "machine": machine}]
    return f"cluster.machines={json.dumps(kinds)}"


@pytest.mark.parametrize("level", ["machine", "rack"])
@pytest.mark.parametrize("setting", ["pangu.placement=pangu", "pangu.election.session=1h"])
def test_one_of_equal_units_gives_the_result_of_all(tmp_path: Path, level: str, setting: str) -> None:
    """The repair after the loss of the leading master waits for its session to expire."""
    design = create_small_design(tmp_path, setting)
    weights = design.losses.choose_for_times(level)
    names = design.losses.units[level].names
    assert len(weights) == (2 if "session" in setting else 1)
    assert sum(weights.values()) == len(names)
    all_units = dict.fromkeys(names, 1.0)
    assert summarize(design, level, weights) == pytest.approx(summarize(design, level, all_units), rel=0.04)


@pytest.mark.parametrize(
    "setting",
    [
        list_kinds({"nic": "100Mbit/s"}),
        list_kinds({"disk": {"seek": "80ms"}}),
        "cluster.zones=3",
        "cluster.power.racks_per_domain=4",
        "cluster.network={kind: fat-tree}",
        "pangu.spread={rack: 1}",
        "pangu.placement=copyset",
        "pangu.max_pieces=500",
    ],
)
def test_racks_that_may_differ_are_all_lost(tmp_path: Path, setting: str) -> None:
    assert len(create_small_design(tmp_path, setting).losses.choose("rack")) == 6


def test_racks_with_equal_bytes_but_unequal_machines_are_all_lost(tmp_path: Path) -> None:
    rows = [f"r{rack},{fill}%" for rack in range(6) for fill in ((20, 60) if rack == 3 else (40, 40))]
    (tmp_path / "machines.csv").write_text("\n".join(["rack,fill", *rows]))
    cluster = {"machine": _MACHINE, "machine_list": {"file": "machines.csv"}}
    (tmp_path / "listed.yaml").write_text(
        json.dumps({"name": "listed", "duration": "1h", "cluster": cluster, "pangu": {"dataset": {"fill": "40%"}}})
    )
    design = Design(load(tmp_path / "listed.yaml", ["pangu.model=batched", "pangu.max_pieces=24000"]))
    assert len(design.losses.choose("rack")) == 6


@pytest.mark.parametrize("placement", ["tiered", "copyset", "crush"])
@pytest.mark.parametrize("seed", [1, 2, 3])
def test_the_sample_of_disks_gives_the_times_of_all_under_fixed_groups(tmp_path: Path, placement: str, seed: int) -> None:
    """Equally full disks differ by a factor of two or more, so one of them cannot stand for the others."""
    design = create_small_design(
        tmp_path, f"seed={seed}", f"pangu.placement={placement}", "cluster.racks=10", "cluster.machines_per_rack=1"
    )
    weights = design.losses.choose_for_times("disk")
    all_units = dict.fromkeys(design.losses.units["disk"].names, 1.0)
    assert sum(weights.values()) == pytest.approx(20)
    assert summarize(design, "disk", weights) == pytest.approx(summarize(design, "disk", all_units), rel=0.1)


def test_the_disk_that_sends_the_most_bytes_to_one_other_is_lost(tmp_path: Path) -> None:
    design = create_small_design(tmp_path, "pangu.placement=crush", "cluster.racks=15")
    units = design.losses.units["disk"]
    gains_bytes = [design.losses.fills.predict_gains(units.of_disks == unit).max() for unit in range(len(units.names))]
    assert max(gains_bytes[units.names.index(name)] for name in design.losses.choose("disk")) == max(gains_bytes)


def test_the_sample_of_large_units_stays_small_if_their_times_agree(tmp_path: Path) -> None:
    design = create_design(tmp_path, "pangu.placement=rendezvous", "cluster.racks=20", "cluster.machines_per_rack=4")
    assert len(design.losses.choose_for_times("rack")) <= 4


def test_the_rack_that_a_users_policy_cannot_repair_is_found(tmp_path: Path) -> None:
    """The layout is even, so it does not show that the policy treats one rack differently."""
    design = create_small_design(tmp_path, "pangu.placement=own.py:NeedsRack3", "cluster.machines_per_rack=1")
    assert design.losses.lose("rack", "r3").loss.outcome is not RepairOutcome.REPAIRED
    assert len(design.losses.choose("rack")) == 6


@pytest.mark.parametrize(
    ("setting", "precision", "probe_counts"),
    [
        ("pangu.placement=pangu", 0.1, [1, 1]),
        ("pangu.placement=pangu", 0.02, [3, 3]),
        ("pangu.placement=hdfs", 0.1, [1, 3]),
        (list_kinds({"nic": "100Mbit/s"}), 0.1, [3, 3]),
    ],
)
def test_one_large_probe_suffices_only_for_failures_that_are_alike(
    tmp_path: Path, setting: str, precision: float, probe_counts: list[int]
) -> None:
    design = create_small_design(tmp_path, setting, f"faults=[{{kind: machine-loss, rate: 1%/year, {_SERVERS}}}]")
    estimator = LossEstimator(design.loaded, runs=design.runs)
    levels: list[int] = []

    def probe(_disks: object, _source: object, group: int, level: int, _stream: object) -> Any:
        levels.append(level)
        return np.full(10_000, group), np.full(10_000, level), np.ones(10_000)

    sources = estimator.faults.sources
    alike_levels = estimator.prober._count_alike_levels()
    measure_waits(estimator.layout, sources, probe, math.inf, Stream(1), precision, alike_levels=alike_levels)
    assert [levels.count(1), levels.count(2)] == probe_counts


@pytest.mark.parametrize(("incidents", "is_reused"), [([], True), (["rack=r0"], False)])
def test_the_run_with_clients_loses_the_worst_unit_and_gives_the_utilisation(
    tmp_path: Path, incidents: list[str], is_reused: bool
) -> None:
    """The NICs of the first rack are slow, so its repair is the shortest."""
    kinds = [{"name": "first", "racks": 1, "machine": {"nic": "100Mbit/s"}}, {"name": "other", "racks": 5}]
    design = create_small_design(
        tmp_path,
        "cluster.machine.nic=10Gbit/s",
        f"cluster.machines={json.dumps(kinds)}",
        "load=[{kind: read, read_size: 1MiB, arrival: {kind: poisson, rate: 20/s}}]",
        "pangu.request_budget=5000",
    )
    steps: list[str] = []
    design.notify = steps.append
    assumptions = replace(ASSUMPTIONS, reserved_level="rack")
    utilisation = assess(design, assumptions, [Section.CLIENTS, Section.UTILISATION], incidents).utilisation
    assert any("utilisation" in step for step in steps) != is_reused
    alone = measure_worst_utilisation(design, assumptions, Missing("no run"))
    assert (utilisation.resource, utilisation.ratio) == (alone.resource, pytest.approx(alone.ratio, abs=0.03))


@pytest.mark.release
def test_the_small_table_of_a_policy_in_python_gives_the_results_of_a_large_one(tmp_path: Path) -> None:
    """Of the 35 sets of three racks, 7 are neighbours. Each of the others needs one move."""
    settings = "cluster.racks=7", "cluster.machines_per_rack=1", "cluster.machine.disks=4"
    small = create_design(tmp_path, *settings, "pangu.placement=own.py:Ring")
    large = create_design(tmp_path, *settings, "pangu.placement=own.py:Ring", "pangu.max_pieces=40000")
    assert small.runs.layout.disks.size < 8000
    for level, name in (("disk", "r1/m0/d0"), ("rack", "r1")):
        assert summarize(small, level, {name: 1}) == pytest.approx(summarize(large, level, {name: 1}), rel=0.1)
    today = create_small_design(tmp_path, *settings)
    assert measure_switch(today, small).written_ratio == pytest.approx(28 / 35 / 3, abs=0.01)


def test_the_risks_of_a_policy_in_python_get_enough_rows_for_each_pair_of_servers(tmp_path: Path) -> None:
    """Twelve servers in six racks have 60 pairs, and a row has as many pairs as pieces."""
    design = create_design(
        tmp_path, "pangu.placement=own.py:Scattered", "cluster.machine={disks: 1, disk: {capacity: 9TB}}"
    )
    assert design.runs.layout.disks.size < 100 * 60
    assert design.refine().runs.layout.disks.size > 400 * 60
