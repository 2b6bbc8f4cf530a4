"""``extends: ceph`` and the other presets, and the relative ``pangu.min_pieces`` that they use."""

import pytest

from feitian_sim.pangu.metrics.core import measure_latency_s
from feitian_sim.scenario import ScenarioProblems, build, load_text
from feitian_sim.scenario.source.extends import PRESETS

CLUSTER = "name: preset\nduration: 2h\ncluster: {racks: 4, machines_per_rack: 2, machine: {disks: 4}}\n"


def load(preset: str, *settings: str):
    return load_text(f"extends: {preset}\n{CLUSTER}", overrides=["pangu.dataset.bytes=100GB", *settings])


@pytest.mark.slow
@pytest.mark.parametrize("preset", PRESETS)
def test_a_preset_loads_without_warnings_of_its_own_and_says_what_it_leaves_out(preset: str):
    assert [str(warning) for warning in load(preset).warnings if "no effect" in warning.message] == []
    assert "Not reproduced:" in PRESETS[preset].read_text(encoding="utf-8")


@pytest.mark.parametrize("preset", ["ceph", "ceph-16", "ceph-nvme", "hdfs", "minio"])
def test_the_batched_model_does_not_warn_of_the_keys_of_a_preset(preset: str):
    warnings = load(preset, "pangu.model=batched", "cluster.racks=12").warnings
    assert [warning.message for warning in warnings if "leaves out" in warning.message] == []


def test_a_key_of_the_user_that_has_no_effect_still_gets_its_warning():
    assert any("has no effect" in warning.message for warning in load("ceph", "pangu.coding.rate=1MB/s").warnings)


@pytest.mark.parametrize(
    ("preset", "redundancy", "count"),
    [
        ("ceph", "replicas-3", 2),
        ("ceph", "replicas-2", 1),
        ("ceph", "replicas-1", 1),
        ("ceph", "replicas-4", 2),
        ("ceph", "replicas-5", 3),
        ("ceph", "replicas-6", 3),
        ("ceph-16", "replicas-7", 4),
        ("ceph-nvme", "replicas-8", 4),
        ("ceph", "rs-2-6", 3),
        ("ceph", "rs-4-2", 5),
        ("ceph", "rs-2-1", 2),
        ("hdfs", "replicas-3", 1),
        ("minio", "rs-8-4", 8),
    ],
)
def test_the_minimum_of_a_write_follows_the_scheme_as_in_the_product(preset: str, redundancy: str, count: int):
    assert load(preset, f"pangu.redundancy={redundancy}").scenario.pangu.min_pieces == count


@pytest.mark.parametrize("count", ["0", "3", "7", "most"])
def test_a_minimum_outside_the_scheme_is_an_error_at_its_position(count: str):
    with pytest.raises(ScenarioProblems, match=r"scenario:4:41: pangu.min_pieces: .* expected 4 to 6, k, k\+1 or ceph"):
        load_text(f"{CLUSTER}pangu: {{redundancy: rs-4-2, min_pieces: {count}}}")


def test_an_unknown_preset_lists_the_known_ones():
    with pytest.raises(ScenarioProblems, match=r"1:10: there is no preset or file 'gluster' \(presets: ceph, ceph-16, "):
        load("gluster")


@pytest.mark.slow
@pytest.mark.parametrize(("preset", "wait_s"), [("ceph", 622), ("hdfs", 840)])
def test_repair_starts_after_the_products_timeout(preset: str, wait_s: float):
    loss = "faults=[{kind: machine-loss, at: 1m, target: {machine: r3/m1}}]"
    tables = build(load(preset, "pangu.model=batched", loss)).run().tables
    assert tables.read_column("pangu.repair", "started_s").min() - 60 == pytest.approx(wait_s, abs=7)


#: The documented wait for a silent server, in seconds. Ceph: osd_heartbeat_grace and up to one osd_heartbeat_interval;
#: the longest request on the testbed took 26 to 28 s.
#: HDFS: dfs.client.socket-timeout and 5 s for each DataNode of a pipeline. MinIO: MINIO_DRIVE_MAX_TIMEOUT.
STALLS_S = {"ceph": (20, 28), "ceph-nvme": (20, 28), "hdfs": (60, 75), "minio": (30, 30)}
SILENT_SERVER = """
name: silent-server
duration: 90s
cluster: {racks: 4, machines_per_rack: 1, machine: {disks: 1}, clients: {machines: 1}}
pangu: {dataset: {bytes: 100MB, file_size: 4MB}}
load:
  - {kind: online, clients: 4, processes: 4, think: 1s, stop: 15s, file_size: 64KiB, mix: {write: 1}}
  - {kind: online, clients: 8, processes: 8, think: 1s, stop: 15s, file_size: 64KiB, mix: {read: 1}}
  - {kind: online, clients: 4, processes: 4, think: 1s, stop: 15s, mix: {append: 1}}
  - {kind: write, clients: 2, think: 1s, start: 7s, stop: 15s, file_size: 100kB}
  - {kind: read, clients: 4, think: 1s, start: 7s, stop: 15s, read_size: 100kB}
"""


@pytest.mark.slow
@pytest.mark.parametrize("preset", STALLS_S)
@pytest.mark.parametrize(("kind", "role"), [("machine-crash", ""), ("process-pause", ", role: pangu.chunkserver")])
def test_every_operation_waits_for_a_silent_server_as_long_as_in_the_product(preset: str, kind: str, role: str):
    settings = [f"faults=[{{kind: {kind}, at: 8s, duration: 10m, target: {{machine: r3/m0{role}}}}}]"]
    settings += ["pangu.redundancy=rs-2-2"] if preset == "minio" else []
    tables = build(load_text(f"extends: {preset}{SILENT_SERVER}", overrides=settings)).run().tables
    low_s, high_s = STALLS_S[preset]
    for op in ("block-write", "block-read", "append", "write", "read"):
        # The operation itself takes less than a second.
        assert low_s <= measure_latency_s(op, tables).compute_max() <= high_s + 1, op
    # A read that goes on to another replica has paused, too.
    paused = tables.columns("pangu.client_paused")
    for load_name in set(tables.read_column("pangu.operation", "load").tolist()) - {""}:
        assert low_s <= paused["pause_s"][paused["load"] == load_name].max(initial=0) <= high_s + 1, load_name


@pytest.mark.parametrize("preset", STALLS_S)
def test_a_transfer_that_is_cut_off_waits_as_long_as_a_call(preset: str):
    scenario = load(preset).scenario
    assert scenario.cluster.network.stall_timeout == scenario.kuafu.keepalive


@pytest.mark.slow
@pytest.mark.parametrize(
    ("op", "start", "continues", "warns"),
    [("write", "0s", True, False), ("append", "0s", False, True), ("write", "40s", False, False)],
)
def test_the_warning_and_the_note_about_the_minimum_agree_with_the_run(op: str, start: str, continues: bool, warns: bool):
    settings = [
        "cluster.racks=3",
        f"load=[{{kind: online, start: {start}, clients: 1, think: 1s, file_size: 64KiB, mix: {{{op}: 1}}}}]",
        "faults=[{kind: machine-crash, at: 8s, duration: 10m, target: {machine: r2/m0}}]",
    ]
    loaded = load_text(f"extends: ceph{SILENT_SERVER}", overrides=settings)
    result = build(loaded).run()
    ended_s = result.tables.select_after_warmup("pangu.operation", ok=True).get("time_s", [0])
    assert (max(ended_s) > 80) == continues
    assert any("min_pieces" in warning.message for warning in loaded.warnings) == warns
    assert ("no-spare-server" in [diagnostic.code for diagnostic in result.diagnostics]) != continues


NVME = """
extends: ceph-nvme
name: nvme
warmup: 1020ms
duration: 1035ms
cluster: {racks: 3, machines_per_rack: 1, machine: {cores: 16, disks: 1, disk: nvme-8tb, nic: 100Gbit/s}}
"""


@pytest.mark.slow
@pytest.mark.parametrize(("op", "per_s"), [("read", 3 * 3 / 45e-6), ("write", 3 / 120e-6)])
def test_the_threads_of_cephs_osds_limit_small_requests_on_nvme(op: str, per_s: float):
    """Three threads on each of three OSDs. A read takes one of them for 45 us, and a write one on each for 120 us."""
    online = f"load=[{{kind: online, warm: 1s, mix: {{{op}: 1}}, file_size: 64KiB, clients: 96, processes: 48}}]"
    metrics = build(load_text(NVME, overrides=[online])).run().metrics
    assert metrics["pangu.goodput_per_s"] == pytest.approx(per_s, rel=0.15)


def test_ceph_on_nvme_has_threads_for_each_drive_and_no_pause():
    scenario = load("ceph-nvme").scenario
    assert [scenario.kuafu.count_threads(48, disks) for disks in (1, 10, 24)] == [3, 30, 48]
    assert scenario.pangu.typical_dispatch_ns == 0
