"""Public questions about the write path, answered by the explicit model."""

import pytest

from feitian_sim.kernel import ScenarioError
from feitian_sim.scenario import build, load
from tests.support.paths import TEST_DATA

CASES = TEST_DATA / "storage"
ON_WRITE = ("pangu.model=explicit", "pangu.coding.on_write=true")


def measure(name: str, *overrides: str) -> dict[str, float]:
    return build(load(CASES / f"{name}.yaml", list(overrides))).run().metrics


@pytest.mark.slow
def test_coded_writes_fill_the_nics_with_data_and_parities():
    """Four NICs of 2 Gbit/s take 1 GB/s, of which 12/16 are data."""
    smaller = ("cluster.machine={disks: 8, nic: 2Gbit/s}", "pangu.dataset.bytes=10GB", "load[0].clients=24")
    metrics = measure("coded-write-throughput", *ON_WRITE, *smaller, "duration=8s")
    assert 0.75 * 750e6 < metrics["pangu.write_bytes_per_s"] <= 760e6


@pytest.mark.slow
@pytest.mark.parametrize("timeout", ["20s", "15m"])
def test_writes_continue_on_two_of_three_hosts(timeout: str):
    metrics = measure("no-degraded-writes", "pangu.min_pieces=2", f"pangu.heartbeat.timeout={timeout}")
    assert metrics["pangu.goodput_per_s"] == pytest.approx(0.5, rel=0.2)
    assert metrics["pangu.write_latency_s.max"] < 15


@pytest.mark.slow
def test_coded_writes_continue_without_one_of_twelve_disks():
    metrics = measure("coded-writes-fail-after-one-disk", *ON_WRITE, "pangu.min_pieces=9", "duration=50s")
    assert metrics["pangu.operations_failed_count"] == 0
    assert metrics["pangu.write_latency_s.max"] < 1


@pytest.mark.release
@pytest.mark.parametrize("model", ["explicit", "batched"])
def test_a_code_on_one_server_costs_each_disk_an_access_per_write(model: str):
    """20 accesses a second of 8.5 to 17 ms. Without NVRAM, one disk also syncs the master's log twice per write."""
    settings = (*ON_WRITE, f"pangu.model={model}", "duration=20s")
    alone, with_log = (
        measure("one-server-code-refused", *settings, f"pangu.log.nvram={nvram}")["hardware.busiest_disk_ratio"]
        for nvram in ("true", "false")
    )
    assert 0.17 < alone < 0.35
    assert with_log == pytest.approx(3 * alone, rel=0.2)


def test_one_server_is_rejected_only_if_data_is_replicated():
    case = CASES / "one-server-code-refused.yaml"
    load(case)
    with pytest.raises(ScenarioError, match=r"set pangu\.coding\.on_write"):
        load(case, ["pangu.model=explicit"])
    with pytest.raises(ScenarioError, match="may use appends"):
        load(case, [*ON_WRITE, "load=[{kind: append, record_size: 1kB, clients: 1}]"])
