"""Clusters from a machine list: own names, uneven racks, zones and the present fill."""

import re
from pathlib import Path

import numpy as np
import pytest

from feitian_sim.api import functions as api
from feitian_sim.api.results import Results
from feitian_sim.faults.cluster_names import build_places
from feitian_sim.faults.fault import Target
from feitian_sim.faults.targets import list_candidates
from feitian_sim.hardware.datacenter import DataCenter
from feitian_sim.kernel import MICROSECOND, MILLISECOND, SECOND, ScenarioError, Simulation
from feitian_sim.scenario.load import Loaded, load_text
from feitian_sim.shennong.places import place_of, sort_of
from tests.support.paths import REPOSITORY

LIST = """name,zone,rack,disks,disk_capacity,fill
h1,east,A,2,10GB,60%
h4,west,C,4,10GB,30%
h2,east,A,2,10GB,40%
d1,east,B,2,10GB,20%
h5,west,C,4,10GB,30%
db.example,north,,6,10GB,40%
"""


def text_of(folder: Path, rest: str = "", rows: str = LIST, cluster: str = "") -> str:
    (folder / "list.csv").write_text(rows)
    return f"name: own\nduration: 10s\ncluster: {{machine_list: {{file: list.csv}}, {cluster}}}\n{rest}\n"


def loaded(folder: Path, rest: str = "", rows: str = LIST, cluster: str = "") -> Loaded:
    return load_text(text_of(folder, rest, rows, cluster), folder)


def run(folder: Path, text: str) -> Results:
    (folder / "own.yaml").write_text(text)
    return api.run(folder / "own.yaml", output=folder / "results")


def test_machines_keep_their_names_and_power_domains_stay_in_their_zone(tmp_path):
    cluster = loaded(tmp_path, cluster="power: {racks_per_domain: 3}").scenario.cluster
    center = DataCenter(Simulation(1), cluster)
    assert [(machine.name, machine.zone, machine.power_domain) for machine in center.machines] == [
        ("A/h1", 0, 0), ("A/h2", 0, 0), ("B/d1", 0, 0), ("C/h4", 1, 1), ("C/h5", 1, 1), ("db.example/db.example", 2, 2),
    ]  # fmt: skip
    assert (cluster.racks, cluster.machines_per_rack, cluster.zone_names) == (4, 2, ("east", "west", "north"))
    assert [kind.name for kind in cluster.kinds] == ["24c-96GiB-2x10GB", "24c-96GiB-4x10GB", "24c-96GiB-6x10GB"]


def test_kinds_that_differ_only_in_the_nic_get_different_names(tmp_path):
    cluster = loaded(tmp_path, rows="rack,nic\nA,1Gbit/s\nA,25Gbit/s\nB,1Gbit/s\n").scenario.cluster
    assert [(kind.name, kind.count) for kind in cluster.kinds] == [("24c-96GiB-12x2TB", 2), ("24c-96GiB-12x2TB-2", 1)]


@pytest.mark.parametrize(
    ("rows", "cluster", "phrase"),
    [
        ("name,rack\nh1,A\nh1,B\n", "", "list.csv:3: the machine of line 2 is called h1 too"),
        ("name,rack\nm1,A\n,A\n", "", "list.csv:3: the machine of line 2 is called m1 too"),
        ("rack,zone\nA,x\nA,y\n", "", "list.csv:3: rack A is in the zones x and y"),
        ("rack,zone\nA,x\nB,\n", "", "list.csv:3: column zone: is empty"),
        ("name,rack\nh1,clients\n", "", "list.csv:2: column rack: 'clients' names a part"),
        ("name,rack\nswitch,A\n", "", "list.csv:2: column name: 'switch' names a part"),
        ("name,rack\nh1,a/b\n", "", "list.csv:2: column rack: must not contain '/'"),
        ("rack,fill\nA,67\n", "", "list.csv:2: column fill: "),
        ("rack,disk_capacity\nA,big\n", "", "list.csv:2: column disk_capacity: "),
        ("rack,zone\nA,A\n", "", "a zone and a rack are both called A"),
        ("name\nh1\n", "", "names no racks"),
        (LIST, "racks: 3", "names 4 racks, and cluster.racks is 3"),
        (LIST, "machines_per_rack: 1", "rack A of .* has 2 machines"),
        (LIST, "zones: 2", "names 3 zones"),
        (LIST, "network: {kind: fat-tree}", "a fat tree is the network of one site"),
        (LIST, "zones: {pairs: [{between: [east, south], latency: 1ms}]}", "must be two different zones of east"),
        ("rack\nA\nB\n", "zones: 3", "3 zones need as many racks"),
    ],
)
def test_a_contradictory_list_is_rejected(tmp_path, rows, cluster, phrase):
    with pytest.raises(ScenarioError, match=phrase):
        loaded(tmp_path, rows=rows, cluster=cluster)


@pytest.mark.parametrize(
    ("unit", "target", "names"),
    [
        ("machine", {"machine": "h1"}, ("A/h1",)),
        ("disk", {"disk": "h4/d3"}, ("C/h4/d3",)),
        ("machine", {"zone": "west"}, ("C/h4", "C/h5", "clients/m1")),
        ("rack", {"zone": "east"}, ("A", "B")),
        ("link", {"zone": "east"}, ("east/uplink",)),
        ("link", {"rack": "*", "zone": "east"}, ("A/uplink", "B/uplink")),
    ],
)
def test_targets_know_zones_and_own_names(tmp_path, unit, target, names):
    assert (
        list_candidates(Target.model_validate(target), unit, build_places(loaded(tmp_path).scenario.cluster, {})) == names
    )


@pytest.mark.parametrize(
    ("part", "place", "sort"),
    [
        ("pangu.master@A/h1", "A/h1", "pangu.master"),
        ("B/d1", "B/d1", "machine"),
        ("B/d1/d0", "B/d1", "disk"),
        ("A/switch", "A", "rack"),
        ("A", "A", "rack"),
        ("core/switch", "", "core/switch"),
        ("pod0/core1", "", "pod0/core1"),
        ("pangu.master", "", "pangu.master"),
    ],
)
def test_monitoring_locates_parts_with_own_names(part, place, sort):
    assert (place_of(part), sort_of(part)) == (place, sort)


def test_messages_and_flows_pay_the_latency_and_bandwidth_between_their_zones(tmp_path):
    zones = "zones: {latency: 10ms, bandwidth: 8Mbit/s, pairs: [{between: [west, east], latency: 1ms}]}"
    center = DataCenter(sim := Simulation(1), loaded(tmp_path, cluster=zones).scenario.cluster)
    network, source = center.network, center.machine("A/h1")
    # Two NICs of 5 us and two uplinks of 10 us.
    near_ns = 30 * MICROSECOND
    added_ms = {"B/d1": 0, "clients/m0": 0, "C/h4": 1, "clients/m1": 1, "clients/m2": 10}
    for name, latency_ms in added_ms.items():
        assert network.compute_message_latency_ns(source, center.machine(name), 0) == near_ns + latency_ms * MILLISECOND
    ends = []
    for name in ("A/h1", "B/d1"):
        network.transfer(
            center.machine(name), center.machine("C/h4"), 10**6, on_done=lambda _: ends.append(sim.now), on_fail=print
        )
    sim.run()
    assert ends == pytest.approx([2 * SECOND + MILLISECOND + near_ns] * 2, abs=10)


@pytest.mark.slow
def test_each_byte_between_zones_counts_once_and_their_link_is_the_bottleneck(tmp_path):
    rest = "pangu: {dataset: {bytes: 128MiB, file_size: 64MiB}, heartbeat: {timeout: 10s}, repair: {delay: 0s}}\n"
    rest += "faults: [{kind: machine-loss, at: 5s, target: {machine: h1}}]"
    rows = "name,zone,rack,fill\nh1,x,A,1%\nh2,x,B,0%\nh3,y,C,1%\nh4,z,D,1%\n"
    cluster = "zones: {bandwidth: 40Mbit/s, transfer_gb_usd: 2}"
    results = run(tmp_path, text_of(tmp_path, rest, rows, cluster).replace("10s", "60s", 1))
    metrics = results.metrics
    # Both chunks are copied into zone x; the rest is messages.
    assert metrics["hardware.cross_zone_bytes"] == pytest.approx(128 * 2**20, rel=0.03)
    assert metrics["hardware.cross_zone_bytes"] > 128 * 2**20
    assert metrics["hardware.cross_zone_usd"] == pytest.approx(2 * metrics["hardware.cross_zone_bytes"] / 1e9)
    assert metrics["hardware.busiest_zone_link_ratio"] == pytest.approx(128 * 2**20 / 5e6 / 60, rel=0.03)
    assert re.search(r"Links between zones .*100 %.*cluster.zones.bandwidth", str(results))


@pytest.mark.slow
@pytest.mark.parametrize(
    "pangu",
    ["{}", "{placement: random}", pytest.param("{model: batched}", marks=pytest.mark.slow), "{redundancy: rs-2-1}"],
)
def test_each_machine_starts_at_its_fill(tmp_path, pangu):
    text = text_of(tmp_path, f"pangu: {pangu}", rows=LIST.replace("north,,", "north,D,"))
    assert not [warning for warning in load_text(text, tmp_path).warnings if "fill" in warning.message]
    use = run(tmp_path, text).table("hardware.disk_use").tail(6)
    assert np.array(use["used_bytes"] / use["capacity_bytes"]) == pytest.approx([0.6, 0.4, 0.2, 0.3, 0.3, 0.4], abs=0.01)


@pytest.mark.parametrize(
    ("rest", "rows", "phrase"),
    [
        ("pangu: {dataset: {bytes: 12GB}}", LIST, "scaled by 0.5"),
        ("pangu: {placement: crush}", LIST, "not its range of 20% to 60%"),
        # A replica in each zone: 54 GB are 18 GB in each, on 60 GB in the north.
        ("pangu: {}", LIST.replace("6,10GB,40%", "6,10GB,10%"), "db.example starts about 30% full, not 10%"),
        ("", LIST, "fill has no effect"),
    ],
)
def test_a_fill_that_is_not_kept_gets_a_warning(tmp_path, rest, rows, phrase):
    assert [warning for warning in loaded(tmp_path, rest, rows).warnings if phrase in warning.message]


def test_a_dataset_needs_a_size_or_a_fill(tmp_path):
    with pytest.raises(ScenarioError, match="'bytes' is missing"):
        loaded(tmp_path, "pangu: {dataset: {file_size: 1GB}}", "rack\nA\nB\nC\n")


@pytest.mark.release
def test_the_whole_platform_runs_on_own_names_and_uneven_racks(tmp_path):
    racks = {"A": ("east", 3), "b.1": ("east", 1), "C": ("west", 4), "D": ("north", 1), "pod-7": ("north", 2)}
    rows = [f"{rack.lower()}-d{n}.net,{zone},{rack}" for rack, (zone, size) in racks.items() for n in range(size)]
    (tmp_path / "list.csv").write_text("\n".join(["name,zone,rack", *rows]))
    scenarios = REPOSITORY / "scenarios"
    text = (scenarios / "platform" / "zone-outage.yaml").read_text().partition("\nfaults:")[0]
    text = text.replace("  racks: 6\n  machines_per_rack: 2\n  zones: 3\n", "  machine_list: {file: list.csv}\n")
    text = text.replace("../services", str(scenarios / "services")).replace("duration: 4m", "duration: 130s")
    text += """
shennong: {}
dayu: {}
faults:
  - {kind: zone-partition, at: 42s, duration: 2s, target: {zone: north}}
  - {kind: disk-slow, at: 50s, factor: 2, target: {disk: c-d0.net/d1}}
  - {kind: zone-loss, at: 1m, target: {zone: east}}
check: {profile: none}
expect:
  - pangu.chunks_lost == 0
  - hardware.rack_power_losses_count == 2
  - hardware.machine_crashes_count == 4
  - pangu.longest_pause_s < 60s
  - rds.lost_transactions_count == 0
"""
    results = run(tmp_path, text)
    assert results.ok
    assert set(results.table("hardware.machine_crashed")["machine"]) == {
        "A/a-d0.net",
        "A/a-d1.net",
        "A/a-d2.net",
        "b.1/b.1-d0.net",
    }
