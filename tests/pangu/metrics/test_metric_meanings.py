"""Pangu's metrics mean what their names say, in the explicit and in the batched model."""

import pytest

from feitian_sim.kernel.measures.metric import AtLeast
from feitian_sim.scenario import build, load, load_text
from tests.support.paths import TEST_DATA

pytestmark = pytest.mark.slow


CASES = TEST_DATA / "metrics"
AT_RISK = "pangu.time_at_risk_s"
MODELS = pytest.mark.parametrize("model", ["explicit", "batched"])
CELL = """
name: cell
duration: {duration}
sample_every: {sample_every}
cluster: {{racks: 8, machines_per_rack: 1, machine: {{disks: 2}}}}
pangu:
  model: {model}
  redundancy: {redundancy}
  heartbeat: {{timeout: 30s}}
  dataset: {{bytes: 2GiB, file_size: 256MiB}}
{events}
"""


def case(name: str, *overrides: str, run: int = 0) -> dict[str, float]:
    return build(load(CASES / f"{name}.yaml", overrides), run).run().metrics


def cell(
    events: str, model: str = "explicit", redundancy: str = "replicas-3", duration: str = "5m", sample_every: str = "47s"
) -> dict[str, float]:
    text = CELL.format(events=events, model=model, redundancy=redundancy, duration=duration, sample_every=sample_every)
    return build(load_text(text)).run().metrics


@MODELS
def test_time_at_risk_includes_detection(model: str):
    """900 s until detection, less up to a heartbeat of 3 s, and about 45 s of repair; with 30 s, 870 s less."""
    slow, fast = (
        case("time-at-risk-leaves-out-detection", f"pangu.model={model}", f"pangu.heartbeat.timeout={timeout}")
        for timeout in ("15m", "30s")
    )
    assert slow[AT_RISK] == pytest.approx(945, abs=10)
    assert 897 <= slow[AT_RISK] - slow["pangu.restore_after_detection_s"] <= 900
    assert slow[AT_RISK] - fast[AT_RISK] == pytest.approx(870, abs=5)


@MODELS
@pytest.mark.parametrize("redundancy", ["replicas-3", "rs-4-2"])
def test_outages_that_end_before_detection_add_up(model: str, redundancy: str):
    """A partition of 11 s, a pause of 7 s and a restart of 5 s, all between samples: 23 s, without any repair."""
    target = "target: {role: pangu.chunkserver, machine: r6/m0}"
    faults = f"""faults:
  - {{kind: network-partition, at: 20s, duration: 11s, split: one, target: {{machine: r6/m0}}}}
  - {{kind: process-pause, at: 100s, duration: 7s, {target}}}
  - {{kind: process-kill, at: 200s, restart_after: 5s, {target}}}"""
    metrics = cell(faults, model, redundancy)
    assert metrics[AT_RISK] == pytest.approx(23)
    assert not isinstance(metrics[AT_RISK], AtLeast)
    assert metrics["pangu.replicas_repaired_count"] == 0


@MODELS
def test_a_failed_disk_is_a_risk_until_its_last_repair(model: str):
    """Its server reports it at once, so there is no wait for detection."""
    metrics = cell("faults: [{kind: disk-fail, at: 20s, target: {disk: r6/m0/d0}}]", model)
    assert metrics[AT_RISK] == pytest.approx(metrics["pangu.restore_after_detection_s"], abs=0.01)
    assert metrics[AT_RISK] > 1


@MODELS
def test_latent_corruption_is_a_risk_from_the_fault_on(model: str):
    """Nothing reads the replica that is corrupted at 20 s: at least 280 s of 300 s."""
    metrics = cell("faults: [{kind: disk-bitrot, at: 20s, target: {disk: r6/m0/d0}}]", model)
    assert isinstance(metrics[AT_RISK], AtLeast)
    assert metrics[AT_RISK] == pytest.approx(280)


@MODELS
def test_an_undetected_failure_has_no_final_cost_and_counts_chunks(model: str):
    """Each stripe of rs-6-2 is on all eight servers, so all 32 chunks of 64 MiB are affected, in 6 stripes."""
    metrics = cell("faults: [{kind: machine-loss, at: 20s, target: {machine: r6/m0}}]", model, "rs-6-2", "47s")
    assert metrics["pangu.under_replicated_chunks_count"] in (30, 32), "the last stripe has only four pieces"
    for name in (AT_RISK, "pangu.replicas_repaired_count", "pangu.repaired_bytes", "hardware.uplink_bytes"):
        assert isinstance(metrics[name], AtLeast), name


def test_exposure_does_not_depend_on_the_sampling_period():
    faults = "faults: [{kind: machine-loss, at: 20s, target: {machine: 'r[56]/m0', mode: all}}]"
    fine, coarse = (cell(faults, sample_every=period) for period in ("1s", "290s"))
    for name in (AT_RISK, "pangu.critical_group_s", "pangu.groups_degraded_max_count", "pangu.groups_critical_max_count"):
        assert fine[name] == coarse[name] > 0, name


@MODELS
def test_an_unfinished_drain_has_moved_at_least_so_much(model: str):
    drain = "operations: [{kind: machine-drain, at: 46s, target: {machine: r6/m0}}]"
    assert isinstance(cell(drain, model, duration="47s")["pangu.moved_bytes"], AtLeast)
    finished = cell(drain, model)
    assert not isinstance(finished["pangu.moved_bytes"], AtLeast)
    assert (finished["pangu.drained_count"], finished[AT_RISK]) == (1, 0)


@pytest.mark.parametrize("run", range(2))
def test_new_virtual_disks_are_neither_lost_nor_at_risk(run: int):
    """There is no fault: 0."""
    metrics = case("phantom-chunks-lost", run=run)
    for name in (
        AT_RISK,
        "pangu.chunks_lost",
        "pangu.under_replicated_chunks_count",
        "pangu.chunks_unavailable_max_count",
    ):
        assert metrics[name] == 0, name


def test_replicas_of_deleted_files_are_accounted_for():
    """Of the replicas that are found missing, some are deleted with their files and the others are still missing."""
    metrics = case("replicas-unaccounted", "cluster.machine.disk=hdd-constant")
    assert metrics["pangu.replicas_affected_count"] > metrics["pangu.replicas_missing_count"] > 0
    assert metrics["pangu.replicas_unaccounted_count"] == 0


@pytest.mark.parametrize("redundancy", ["replicas-3", "rs-4-2"])
def test_replicas_are_accounted_for_through_returns_drains_and_a_failover(redundancy: str):
    """The balance is 0 in every sample."""
    events = """load:
  - {kind: mix, clients: 2, think: 2s, file_size: 3MiB, record_size: 1MiB, ratios: {write: 3, delete: 1, append: 2}}
operations: [{kind: machine-drain, at: 10s, target: {machine: r7/m0}}]
faults:
  - {kind: machine-crash, at: 5s, duration: 33s, target: {machine: r5/m0}}
  - {kind: disk-fail, at: 60s, target: {disk: r4/m0/d0}}
  - {kind: process-kill, at: 61s, restart_after: 5s, target: {leader: pangu.master}}"""
    metrics = cell(events, redundancy=redundancy, duration="2m", sample_every="1s")
    assert metrics["pangu.replicas_affected_count"] > 0
    assert metrics["pangu.replicas_unaccounted_count"] == 0


def test_the_operations_of_services_are_no_load():
    """There is no load, so none of its operations fails and it has no throughput."""
    metrics = case("failed-without-load")
    assert metrics["pangu.operations_failed_count"] == 0
    assert "pangu.write_bytes_per_s" not in metrics
    assert metrics["pangu.service_write_bytes_per_s"] > 0


def test_an_unfinished_repair_has_read_at_least_so_much():
    """In full it reads 200 GB * 12/9 / 16 * 9 = 150 GB."""
    metrics = case("unfinished-repair-looks-cheap", "pangu.dataset.bytes=200GB", "load=[]", "pangu.survey=null")
    assert 0 < metrics["pangu.repair_read_bytes"] < 150e9
    for name in (
        "pangu.repair_read_bytes",
        "pangu.repaired_bytes",
        "pangu.replicas_repaired_count",
        "hardware.uplink_bytes",
    ):
        assert isinstance(metrics[name], AtLeast), name
