"""The mechanisms that the presets of Ceph and HDFS need, in both models, against hand values and the testbed."""

import pytest

from feitian_sim.kernel import SECOND
from feitian_sim.scenario import build, load_text
from tests.support.utilisation import list_shown_keys

both_models = pytest.mark.parametrize("model", ["explicit", "batched"])
CEPH = """
extends: ceph-16
name: six-osds
duration: 6m
cluster: {racks: 6, machines_per_rack: 1, machine: {disks: 1}}
pangu: {dataset: {bytes: 1GiB}}
"""
HDFS = """
extends: hdfs
name: six-datanodes
duration: 2m
cluster:
  racks: 1
  machines_per_rack: 6
  machine: {disks: 1, nic: 10Mbit/s, disk: nvme-8tb}
  clients: {machines: 1, nic: 10Gbit/s}
pangu: {dataset: {bytes: 15MiB, file_size: 64KiB}, repair: {per_server: 20}, heartbeat: {timeout: 40s}}
faults: [{kind: machine-crash, at: 10s, duration: 1h, target: {machine: r0/m5}}]
"""
CRASH = "faults=[{kind: machine-crash, at: 30s, duration: 5m, target: {machine: r5/m0}}]"
KILL = "faults=[{kind: process-kill, at: 30s, target: {machine: r5/m0, role: pangu.chunkserver}}]"
PAUSE = "faults=[{kind: process-pause, at: 30s, duration: 1m, target: {machine: r5/m0, role: pangu.chunkserver}}]"


def run(text: str, model: str, *settings: str):
    return build(load_text(text, overrides=(f"pangu.model={model}", *settings))).run()


@pytest.mark.slow
@both_models
@pytest.mark.parametrize(
    ("settings", "min_s", "max_s"),
    [((KILL,), 0, 0.01), ((CRASH,), 20, 27), ((PAUSE,), 20, 27), ((KILL, "pangu.heartbeat.detects_exit=false"), 20, 27)],
    ids=["kill", "crash", "pause", "off"],
)
def test_only_a_closed_connection_is_detected_at_once(model: str, settings: tuple[str, ...], min_s: float, max_s: float):
    """Ceph 16.2 took 1 s after a kill, and 22 to 26 s after a crash."""
    (dead_s,) = run(CEPH, model, "duration=80s", *settings).tables.read_column("pangu.server_dead", "time_s")
    assert min_s <= dead_s - 30 <= max_s


@pytest.mark.slow
@both_models
@pytest.mark.parametrize("is_delayed", [True, False])
def test_a_last_copy_waits_for_the_delay_if_the_product_does(model: str, is_delayed: bool):
    settings = ("pangu.replicas=2", f"pangu.repair.delays_last_copy={str(is_delayed).lower()}")
    assert bool(run(CEPH, model, CRASH, *settings).metrics.get("pangu.repaired_bytes")) != is_delayed


@pytest.mark.slow
@both_models
@pytest.mark.parametrize("starts", [1, 2])
def test_more_streams_do_not_exceed_the_starts_of_an_interval(model: str, starts: int):
    """Five live servers, every 3 s. HDFS 2.7.3 copied 3.28 blocks a second with two starts."""
    metrics = run(HDFS, model, "duration=3m", f"pangu.repair.starts_per_server={starts}").metrics
    assert metrics["pangu.repair_bytes_per_s"] / 65536 == pytest.approx(starts * 5 / 3, rel=0.06)
    assert metrics["pangu.repair_limit_starts_ratio"] > 0.85


@pytest.mark.slow
@both_models
def test_a_drain_shares_the_starts_of_an_interval(model: str):
    """Six live servers start 12 moves in 3 s. Twenty streams would make about eight a second."""
    drain = "operations=[{kind: machine-drain, at: 12s, target: {machine: r0/m5}}]"
    result = run(HDFS, model, "faults=[]", drain, "pangu.drain.per_server=20", "pangu.dataset.bytes=30MiB")
    assert result.metrics["pangu.drain_bytes_per_s"] / 65536 == pytest.approx(12 / 3, rel=0.06)
    assert "pangu.repair.starts_per_server" in list_shown_keys(result, "drain")


@pytest.mark.slow
def test_a_weighted_row_takes_the_starts_of_all_its_copies():
    settings = ("duration=3h", "pangu.dataset.bytes=2GiB", "pangu.max_pieces=10000")
    metrics = run(HDFS, "batched", *settings).metrics
    assert metrics["pangu.row_weight_count"] > 1
    assert metrics["pangu.repair_bytes_per_s"] / 65536 == pytest.approx(10 / 3, rel=0.03)


@pytest.mark.parametrize(("timeout", "scan_s"), [("630s", 300), ("40s", 5), ("10s", 3)])
def test_the_scan_of_hdfs_follows_its_timeout(timeout: str, scan_s: int):
    scenario = load_text(HDFS, overrides=[f"pangu.heartbeat.timeout={timeout}"]).scenario
    assert scenario.pangu.heartbeat.scan == scan_s * SECOND


@pytest.mark.slow
@both_models
def test_a_server_is_dead_only_at_a_scan_although_the_master_wakes_earlier(model: str):
    """Its timeout ends at about 140 s, and the scans are 50 s apart. A delayed repair wakes the master at 145 s."""
    crash = "{kind: machine-crash, at: 10s, duration: 1h, target: {machine: r0/m5}}"
    failure = "{kind: disk-fail, at: 140s, target: {disk: r0/m4/d0}}"
    settings = ("duration=160s", "pangu.heartbeat.timeout=130s", "pangu.repair.delay=5s", f"faults=[{crash}, {failure}]")
    assert run(HDFS, model, *settings).tables.read_column("pangu.server_dead", "time_s").tolist() == pytest.approx([150])


@pytest.mark.slow
@both_models
def test_readers_of_hdfs_meet_a_dead_node_again_with_each_file(model: str):
    """One read in six waits 60 s, so eight readers of 1 MiB get under 0.8 MiB/s. HDFS 2.7.3 gave 0.65."""
    settings = (
        "duration=10m",
        "warmup=70s",
        "pangu.heartbeat.timeout=630s",
        "pangu.dataset={bytes: 240MiB, file_size: 1MiB}",
        "load=[{kind: read, clients: 8}]",
    )
    assert 0.5 < run(HDFS, model, *settings).metrics["pangu.read_bytes_per_s"] / 2**20 < 0.95


@pytest.mark.slow
@both_models
@pytest.mark.parametrize(("rate", "periods"), [("1MiB/s", 1), ("16KiB/s", 2)])
def test_a_sender_refills_its_slot_only_with_a_heartbeat(model: str, rate: str, periods: int):
    """A copy takes 0.06 or 4 s, so each of five servers sends one in 3 or 6 s."""
    metrics = run(HDFS, model, "duration=5m", "pangu.repair.per_server=1", f"pangu.repair.rate={rate}").metrics
    assert metrics["pangu.repair_bytes_per_s"] / 65536 == pytest.approx(5 / (3 * periods), rel=0.08)


@pytest.mark.slow
def test_a_weighted_row_sends_one_copy_in_each_slot_and_heartbeat():
    settings = ("duration=4h", "pangu.dataset.bytes=2GiB", "pangu.max_pieces=10000", "pangu.repair.per_server=1")
    metrics = run(HDFS, "batched", *settings).metrics
    assert metrics["pangu.repair_bytes_per_s"] / 65536 == pytest.approx(5 / 3, rel=0.05)


@pytest.mark.slow
@both_models
@pytest.mark.parametrize(("senders_only", "slots"), [("true", 4), ("false", 1)])
def test_a_replacement_receives_from_all_senders_at_once(model: str, senders_only: str, slots: int):
    """Four servers hold everything, so a fifth is the only target of the drain."""
    join = "{kind: machine-add, at: 1s, target: {machine: r0/m4}}"
    drain = "{kind: machine-drain, at: 2m, target: {machine: r0/m3}}"
    settings = (
        "duration=6m",
        "faults=[]",
        f"operations=[{join}, {drain}]",
        "cluster.machines_per_rack=5",
        "pangu.replicas=4",
        "pangu.dataset.bytes=4MiB",
        f"pangu.repair={{per_server: 1, senders_only: {senders_only}, periodic_dispatch: false, dispatch_spread: 0}}",
    )
    assert run(HDFS, model, *settings).metrics["pangu.drain_s.max"] == pytest.approx(64 * 1.6 / slots, rel=0.12)


@pytest.mark.slow
@both_models
def test_a_decommission_beside_readers_is_as_fast_as_on_the_testbed(model: str):
    """HDFS 2.7.3 moved 1,785 kB/s."""
    settings = (
        "duration=150s",
        "faults=[]",
        "cluster.machine.nic=5Mbit/s",
        "pangu.dataset={bytes: 350MiB, file_size: 512KiB}",
        "pangu.repair.per_server=2",
        "operations=[{kind: machine-drain, at: 5s, target: {machine: r0/m5}}]",
        "load=[{kind: read, arrival: {kind: poisson, rate: 2.5/s}}]",
    )
    assert run(HDFS, model, *settings).metrics["pangu.drain_bytes_per_s"] == pytest.approx(1_785_000, rel=0.25)


@pytest.mark.slow
@both_models
@pytest.mark.parametrize(("setting", "min_s", "max_s"), [("{}", 22.5, 37.5), ("{avoids_stale: true}", 0, 1)])
def test_writers_of_hdfs_meet_a_stale_node_until_it_is_dead(model: str, setting: str, min_s: float, max_s: float):
    """Three replicas on six servers: half of the writes wait for a minute."""
    settings = (
        "duration=4m",
        "pangu.heartbeat.timeout=630s",
        f"pangu.heartbeat={setting}",
        "load=[{kind: write, file_size: 16KiB, start: 30s, stop: 150s, arrival: {kind: poisson, rate: 1/s}}]",
    )
    assert min_s < run(HDFS, model, *settings).metrics["pangu.write_latency_s.mean"] < max_s


@pytest.mark.slow
@both_models
@pytest.mark.parametrize(
    ("machines", "duration", "settings", "is_assumed"),
    [
        ("r5/m0, r5/m1", "1d", (), True),
        ("r5/m0, r5/m1", "1d", ("pangu.repair.rack_needs_operator=false",), False),
        ("r5/m0, r5/m1", "30s", ("pangu.repair.delay=4m",), False),
        ("r4/m0, r5/m1", "1d", (), False),
        ("r5/m0", "1d", ("cluster.machines_per_rack=1",), False),
    ],
    ids=["rack", "off", "returns-in-time", "two-racks", "host-without-rack"],
)
def test_the_loss_of_a_rack_of_ceph_assumes_an_operator(
    model: str, machines: str, duration: str, settings: tuple[str, ...], is_assumed: bool
):
    target = f"{{machine: [{machines}], mode: all}}"
    crash = f"faults=[{{kind: machine-crash, at: 10s, duration: {duration}, target: {target}}}]"
    result = run(CEPH, model, "cluster.machines_per_rack=2", "pangu.repair.delay=30s", crash, *settings)
    assert ("operator-assumed" in [diagnostic.code for diagnostic in result.diagnostics]) == is_assumed
