"""The map of placement groups names the primary: during a drain, after a crash, and after a failover of the master."""

from pathlib import Path

import pytest

from feitian_sim.kernel import SECOND
from feitian_sim.pangu.client import degraded_reads, striped_writes
from feitian_sim.pangu.client.via_primary import query_primary
from feitian_sim.pangu.reads.replica_selection import PrimaryFirst
from feitian_sim.scenario import build, load

pytestmark = pytest.mark.slow


#: Only the servers' NICs take time, and no backfill ends.
SCENARIO = """
extends: ceph
name: primaries
duration: 12s
warmup: 4s
cluster:
  racks: 5
  machines_per_rack: 1
  machine: {disks: 1, nic: 12MB/s, disk: {read_bandwidth: 100GB/s, write_bandwidth: 100GB/s, seek: 1us, sync_latency: 0s}}
  clients: {machines: 1, nic: 100Gbit/s}
pangu:
  placement: {kind: crush, map: groups.csv, balancer: false}
  dataset: {bytes: 20MiB, file_size: 1MiB}
  repair: {rate: 1kB/s, per_server: 1}
  client: {location_cache_ttl: 1s}
load: [{kind: read, clients: 12}]
"""
DRAIN = "operations=[{kind: machine-drain, at: 1s, target: {machine: r4/m0}}]"
CODED = "pangu.redundancy=rs-2-1"
#: Each group's disks before and after r4 is out. The primaries become r0 and r2: r3 has no data yet.
GROUPS = ("4 0 1", "3 0 1"), ("4 0 2", "2 0 1")


def build_listed(folder: Path, groups: tuple[tuple[str, str], ...], *settings: str):
    rows = ["group,disks,objects,out,in"]
    for state, columns in enumerate(("10,,", ",r4/m0,")):
        for number, racks in enumerate(groups):
            rows.append(f"{number},{' '.join(f'r{rack}/m0/d0' for rack in racks[state].split())},{columns}")
    (folder / "groups.csv").write_text("\n".join(rows) + "\n")
    (folder / "scenario.yaml").write_text(SCENARIO)
    return build(load(folder / "scenario.yaml", overrides=settings))


@pytest.mark.parametrize("model", ["explicit", "batched"])
def test_the_next_disk_of_the_map_serves_the_reads_during_a_drain(model: str, tmp_path: Path):
    """The drained server alone, or r0 alone, would send 12 MB/s. Two servers keep 12 of 13 shares of 24 MB/s busy."""
    metrics = build_listed(tmp_path, GROUPS, f"pangu.model={model}", DRAIN).run().metrics
    assert metrics["pangu.read_bytes_per_s"] == pytest.approx(24e6 * 12 / 13, rel=0.12)


def test_the_time_of_a_drain_does_not_depend_on_the_position_of_the_drained_disk(tmp_path: Path):
    """Only the read that is in flight at its start differs, and takes 87 ms."""
    settings = ["pangu.model=batched", "pangu.repair.rate=10GB/s", "duration=20s", DRAIN, "operations[0].at=6s"]
    settings.append("load=[{kind: read, arrival: {kind: constant, rate: 8/s}}]")
    times_s = []
    for groups in (GROUPS, (("0 1 4", "3 0 1"), ("0 2 4", "2 0 1"))):
        metrics = build_listed(tmp_path, groups, *settings).run().metrics
        times_s.append(metrics["pangu.drain_s.max"])
    assert times_s[0] == pytest.approx(times_s[1], abs=0.12)


@pytest.mark.parametrize("load_text", ["{kind: read, clients: 1}", "{kind: write, file_size: 1MiB, clients: 1}"])
def test_a_drained_server_forwards_no_pieces_of_a_stripe(load_text: str, tmp_path: Path, monkeypatch):
    groups = (("4 0 1", "3 0 1"),) * 3
    platform = build_listed(tmp_path, groups, CODED, DRAIN, f"load=[{load_text}]", "duration=5s")
    primaries: dict[bool, set[str]] = {False: set(), True: set()}

    def record(endpoint, address, *arguments):
        if not SECOND < endpoint.now_ns < 3 * SECOND:
            primaries[endpoint.now_ns > SECOND].add(address.split("/")[2])
        return query_primary(endpoint, address, *arguments)

    monkeypatch.setattr(degraded_reads, "query_primary", record)
    monkeypatch.setattr(striped_writes, "query_primary", record)
    platform.run()
    assert primaries[False] == {"r4"}
    assert primaries[True] in ({"r0"}, {"r3"}, {"r0", "r3"})


FAULTS = {
    "failover": "{kind: process-kill, at: 4s, restart_after: 1h, target: {machine: r0/m0, role: pangu.master}}",
    "return": "{kind: machine-crash, at: 4s, duration: 30s, target: {machine: [r3/m0, r4/m0], mode: all}}",
}


@pytest.mark.parametrize("placement", ["placement.map=null", "placement=random"])
@pytest.mark.parametrize(("event", "files"), [("failover", "dataset"), ("failover", "written"), ("return", "dataset")])
def test_a_failover_or_a_return_changes_no_primary(placement: str, event: str, files: str, tmp_path: Path, monkeypatch):
    """Each of eight files is read before and after."""
    orders: dict[bool, set[tuple[int, ...]]] = {False: set(), True: set()}

    def record(_, replicas, now_ns, stream):
        orders[now_ns > 4 * SECOND].add(tuple(replica.server for replica in replicas))
        return replicas

    monkeypatch.setattr(PrimaryFirst, "order", record)
    reads = f"kind: read, over: {files}, limit: 60, arrival: {{kind: constant, rate: 60/s}}"
    writes = "kind: write, name: written, file_size: 1KiB, limit: 8, clients: 1"
    loads = f"load=[{{{writes}}}, {{name: before, start: 2s, {reads}}}, {{name: after, start: 45s, {reads}}}]"
    settings = f"faults=[{FAULTS[event]}]", "duration=47s", "pangu.dataset={bytes: 8KiB, file_size: 1KiB}"
    build_listed(tmp_path, GROUPS, f"pangu.{placement}", loads, *settings).run()
    assert len(orders[False]) > 3
    assert orders[True] == orders[False]
