"""Layouts of stripes: every policy places them, and their losses agree with brute force."""

from itertools import combinations
from math import comb

import numpy as np
import pytest

from feitian_sim.kernel import ScenarioError, Simulation
from feitian_sim.pangu.config.cell import PanguConfig
from feitian_sim.pangu.placement import POLICIES, create_placement_policy
from feitian_sim.pangu.placement.cluster_view import ClusterView
from feitian_sim.pangu.placement.spread import with_spread
from feitian_sim.pangu.redundancy import mask_of
from feitian_sim.pangu.risk.bursts import estimate_burst_risk
from feitian_sim.pangu.risk.domain_losses import compute_rack_risks
from feitian_sim.pangu.risk.layout import Layout
from feitian_sim.pangu.risk.survey import make_layout
from feitian_sim.scenario import load


def _layout(code: str, placement: str | dict[str, object], racks: int, per_rack: int, chunks: int) -> Layout:
    servers = np.arange(racks * per_rack)
    view = ClusterView(
        [str(server) for server in servers], servers // per_rack, servers // per_rack // 2, [10**13] * len(servers)
    )
    view.alive[:] = True
    config = PanguConfig.model_validate({"redundancy": code, "dataset": {"bytes": f"{64 * chunks}MiB"}})
    policy = with_spread(create_placement_policy(placement), config, view, config.scheme)
    return make_layout(Simulation(seed=3), view, policy, config)


def _lost_chunks(layout: Layout, failed: set[int]) -> int:
    code = layout.scheme
    masks = [mask_of(piece for piece, server in enumerate(row) if server in failed) for row in layout.rows.tolist()]
    return sum(
        mask >> piece & 1 and code.reads(piece, mask) is None for mask in masks for piece in range(code.data_count)
    )


@pytest.mark.slow
@pytest.mark.parametrize("kind", POLICIES)
def test_every_policy_places_wide_stripes_on_different_servers(kind: str) -> None:
    layout = _layout("lrc-12-2-2", {"kind": kind, "machine_window": 32} if kind == "node-group" else kind, 18, 4, 6000)
    assert layout.rows.shape == (500, 16)
    domain = np.arange(72) if kind == "random" else layout.view.rack
    assert all(len(set(row)) == 16 for row in domain[layout.rows].tolist())
    assert layout.used_bytes.sum() / layout.lengths.sum() == 16 / 12


@pytest.mark.slow
def test_pangu_keeps_wide_stripes_even_and_in_as_many_power_domains_as_there_are() -> None:
    layout = _layout("rs-6-3", "pangu", 14, 4, 12_000)
    assert all(len(set(row)) == 7 for row in layout.view.power_domain[layout.rows].tolist())
    assert layout.used_bytes.std() < _layout("rs-6-3", "rack-spread", 14, 4, 12_000).used_bytes.std() / 2


def test_a_window_that_is_narrower_than_a_stripe_is_rejected() -> None:
    with pytest.raises(ScenarioError, match="machine_window: 32"):
        _layout("lrc-12-2-2", "node-group", 18, 4, 12)


@pytest.mark.slow
@pytest.mark.parametrize(("code", "failures"), [("rs-4-2", 3), ("rs-4-2", 4), ("lrc-4-2-1", 3), ("lrc-4-2-1", 4)])
def test_the_risk_of_a_burst_is_that_of_all_bursts_counted(code: str, failures: int, monkeypatch) -> None:
    monkeypatch.setattr("feitian_sim.pangu.risk.bursts._ALL_BURSTS", 0)
    layout = _layout(code, "random", 8, 2, 24)
    lost = np.array([_lost_chunks(layout, set(burst)) for burst in combinations(range(16), failures)])
    risk = estimate_burst_risk(layout, failures, Simulation(seed=1).stream("test"))
    assert risk.expected_chunks == pytest.approx(lost.mean())
    # Three standard errors: the interval is of two.
    assert abs(risk.any_loss_ratio - (lost > 0).mean()) <= 1.5 * (risk.high - risk.low) / 2 + 1e-12


@pytest.mark.parametrize("code", ["rs-4-2", "lrc-4-2-1"])
@pytest.mark.parametrize("racks_lost", [1, 2])
def test_the_risk_of_lost_racks_is_that_of_all_racks_counted(code: str, racks_lost: int) -> None:
    layout = _layout(code, "random", 9, 5, 48)
    rack = layout.view.rack
    lost = [
        _lost_chunks(layout, set(np.flatnonzero(np.isin(rack, combination))))
        for combination in combinations(range(9), racks_lost)
    ]
    risk = compute_rack_risks(layout)[racks_lost - 1]
    assert 0 < risk.any_loss_ratio == np.count_nonzero(lost) / comb(9, racks_lost) < 1
    assert risk.expected_chunks == pytest.approx(np.mean(lost))


def test_fewer_racks_than_pieces_get_a_warning_and_fewer_disks_an_error(tmp_path) -> None:
    file = tmp_path / "narrow.yaml"
    file.write_text(
        "name: narrow\nduration: 1m\ncluster: {racks: 8, machines_per_rack: 4}\npangu:\n  redundancy: rs-6-3\n"
        "faults: [{kind: rack-power-loss, at: 1s, target: {rack: r0}}]\n"
    )
    assert "survives the loss of any 1 rack or 3 machines" in str(load(file).warnings)
    assert load(file, ["pangu.placement=random"]).scenario.pangu.code.width == 9
    with pytest.raises(ScenarioError, match=r"narrow.yaml:5:\d+: .*as many disks; the cluster has 8"):
        load(file, ["pangu.placement=random", "cluster.machines_per_rack=1", "cluster.machine.disks=1"])
