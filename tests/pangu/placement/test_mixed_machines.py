"""Machines of several kinds under Pangu: use counts as a share of a machine's own capacity."""

from pathlib import Path

import numpy as np
import pytest

import feitian_sim
from feitian_sim.experiments.planning.capacity.prices import estimate_usd_per_year
from feitian_sim.hardware import ClusterConfig, DataCenter
from feitian_sim.kernel import SECOND, ScenarioError, Simulation
from feitian_sim.kernel.units import TB
from feitian_sim.pangu.chunkserver.local_replicas import LocalReplicas
from feitian_sim.pangu.config.throttle import Throttle, ThrottleConfig
from feitian_sim.pangu.placement import POLICIES
from feitian_sim.pangu.placement.cluster_view import ClusterView
from feitian_sim.pangu.risk.measures import Movement
from feitian_sim.scenario.load import load_text
from tests.support.layouts import survey_of

#: Three racks with a machine each: every chunk has a replica on every machine, wherever a policy puts it.
SMALL = """\
name: small
duration: 10s
cluster:
  racks: 3
  machines_per_rack: 1
  machine: {disks: 1}
  machines:
    - {name: old, racks: 2, machine: {disk: hdd-4tb}}
    - {name: new, racks: 1, machine: {disk: hdd-12tb}}
  sample_machines: ["*"]
pangu: {placement: rack-spread, dataset: {bytes: 600GB, file_size: 1GB}, survey: {bursts: [2]}}
expect:
  - hardware.disk_use_ratio[old].max <= 0.15
"""


@pytest.mark.slow
@pytest.mark.parametrize("placement", ["rack-spread", "crush"])
def test_use_is_the_share_of_a_machines_own_capacity(placement: str, tmp_path: Path) -> None:
    """By hand: 0.6 TB are 15 % of 4 TB and 5 % of 12 TB; the largest share is 15 %, and of all 20 TB 9 % are used."""
    (tmp_path / "small.yaml").write_text(SMALL.replace("rack-spread", placement))
    done = feitian_sim.run(tmp_path / "small.yaml", output=tmp_path)
    metrics = done.metrics
    assert metrics["hardware.disk_use_ratio[old].mean"] == pytest.approx(0.15)
    assert metrics["hardware.disk_use_ratio[new].mean"] == pytest.approx(0.05)
    assert metrics["hardware.disk_use_ratio.mean"] == pytest.approx((0.15 + 0.15 + 0.05) / 3)
    assert metrics["pangu.fill_ratio"] == pytest.approx(0.09)
    assert metrics["pangu.layout_max_disk_ratio"] == pytest.approx(0.15)
    assert done.ok
    installed, used = done.table("hardware.machine_installed"), done.table("hardware.machine_use")
    assert installed["machine_kind"].tolist() == ["old", "old", "new"]
    assert set(used["machine"]) == {"r0/m0", "r1/m0", "r2/m0"}
    assert set(used["disk_bytes"]) == {600 * 10**9}


@pytest.mark.slow
def test_planners_ask_what_moves_when_racks_of_another_kind_are_added() -> None:
    """By hand: 12 TB beside 20 TB are to hold 12 / 32 of all data; racks as the first one have 4 TB."""

    def grown(survey: str, more: str = "") -> Movement:
        text = SMALL.replace("rack-spread", "crush").replace("{bursts: [2]}", survey) + more
        return survey_of(load_text(text)).grown

    newer = grown("{bursts: [2], kind_added: new}")
    assert (newer.servers, newer.optimum_ratio) == (1, 12 / 32)
    assert 12 / 32 * 0.7 < newer.moved_ratio < 12 / 32 * 1.3
    assert grown("{bursts: [2]}").optimum_ratio == 4 / 24
    # The new one comes later, so only 8 TB are there.
    later = "nuwa: {servers: 1}\noperations: [{kind: machine-add, at: 5s, target: {machine_kind: new}}]\n"
    assert grown("{bursts: [2], kind_added: new}, replicas: 2, masters: 1", later).optimum_ratio == 12 / 20
    with pytest.raises(ScenarioError, match="there is no kind of machine 'nwe': those with disks are old, new"):
        grown("{bursts: [2], kind_added: nwe}")


def test_a_kind_that_does_not_exist_is_rejected_where_it_is_named(tmp_path: Path) -> None:
    faults = "faults:\n  - {kind: machine-crash, at: 1s, target: {machine_kind: nwe}}\n"
    (tmp_path / "s.yaml").write_text(SMALL.replace("ratio[old]", "ratio[odl]") + faults)
    with pytest.raises(ScenarioError) as caught:
        feitian_sim.run(tmp_path / "s.yaml", output=tmp_path)
    assert "there is no kind of machine 'odl' (allowed: old, new)" in str(caught.value)
    assert "there is no machine kind 'nwe'; did you mean new?" in str(caught.value)


@pytest.mark.slow
@pytest.mark.parametrize(("name", "even"), [("crush", True), ("rendezvous", True), ("pangu", True), ("random", False)])
def test_policies_that_weigh_machines_fill_them_evenly(name: str, even: bool) -> None:
    """Half of 40 machines have three times the space: equal numbers of chunks fill the small ones three times as far."""
    capacity = np.tile([4 * TB, 12 * TB], 20)
    racks = np.arange(40) // 2 // 2
    view = ClusterView([f"m{number}" for number in range(40)], racks, racks, capacity)
    view.alive[:] = True
    policy, stream = POLICIES[name](), Simulation(seed=2).stream("testing")
    policy.prepare(view, 3, stream)
    count = 60_000
    rows = policy.place_many(view, count, 3, stream, np.full(count, 64 << 20, dtype=np.int64))
    used = np.bincount(rows.ravel(), minlength=40) * (64 << 20) / capacity
    small, large = used[::2].mean(), used[1::2].mean()
    assert small / large == pytest.approx(1.0 if even else 3.0, rel=0.1)


def test_limits_of_repair_are_in_proportion_to_disks() -> None:
    """Servers with 4, 12 and 20 disks, the mean is 12: two clones for the mean are 0.67, 2 and 3.3."""
    view = ClusterView(["a", "b", "c"], [0, 1, 2], [0, 1, 2], [1, 1, 1], [4, 12, 20])
    assert Throttle.for_view(ThrottleConfig(per_server=2), view).server_slots.tolist() == [1, 2, 3]
    equal = ClusterView(["a", "b"], [0, 1], [0, 1], [1, 1], [7, 7])
    assert Throttle.for_view(ThrottleConfig(per_server=5), equal).server_slots.tolist() == [5, 5]


def test_disks_of_one_machine_fill_to_the_same_share() -> None:
    disks = [{"count": 1, "disk": "ssd-1tb"}, {"count": 2, "disk": "hdd-12tb"}]
    cluster = ClusterConfig.model_validate({"racks": 1, "machines_per_rack": 1, "machine": {"disks": disks}})
    machine = DataCenter(Simulation(seed=1), cluster).machines[0]
    replicas, size = LocalReplicas(machine), 10**9
    replicas.fill(np.arange(5_000), np.full(5_000, size))
    shares = [disk.used_bytes / disk.capacity_bytes for disk in machine.disks]
    # Within one replica, which is 0.001 of the small disk.
    assert shares == pytest.approx([0.2] * 3, abs=0.0011)
    for _ in range(250):
        replicas.find_emptiest_disk(size).allocate(size)
    shares = [disk.used_bytes / disk.capacity_bytes for disk in machine.disks]
    assert shares == pytest.approx([0.21] * 3, abs=0.001)


def test_each_kind_has_its_own_price() -> None:
    """By hand: 2 machines of 1,000 USD with 2 disks of 4 TB at 10 USD, and one of 20,000 USD with a 1 TB disk at 100."""
    kinds = [
        {"name": "old", "racks": 2, "machine": {"price_usd": 1000, "disks": 2, "disk": "hdd-4tb"}},
        {"name": "gpu", "machine": {"price_usd": 20_000, "disks": [{"count": 1, "disk": "ssd-1tb", "raw_tb_usd": 100}]}},
    ]
    costs = {"raw_tb_usd": 10, "life_years": 1, "kwh_usd": 0}
    cluster = ClusterConfig.model_validate({"racks": 3, "machines_per_rack": 1, "machines": kinds, "costs": costs})
    assert estimate_usd_per_year(cluster) == pytest.approx(2 * (1000 + 80) + 20_000 + 100)


def test_each_kind_draws_its_own_power() -> None:
    """By hand: two machines of 100 W and one of 350 W use 5,500 J in ten seconds."""
    kinds = [
        {"name": "old", "racks": 2, "machine": {"power": {"watts": [100, 100]}}},
        {"name": "new", "machine": {"power": {"watts": [350, 400]}}},
    ]
    cluster = {"racks": 3, "machines_per_rack": 1, "machine": {"disks": 0}, "machines": kinds}
    sim = Simulation(seed=1)
    datacenter = DataCenter(sim, ClusterConfig.model_validate(cluster))
    sim.run_until(10 * SECOND)
    assert datacenter.energy.sum_joules(datacenter.network.sum_carried())["machines"] == pytest.approx(5500)
