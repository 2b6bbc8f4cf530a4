"""Current disks reach their published rates, and RPC threads scale with the cores in both models."""

import pytest

from feitian_sim.scenario import build, load_text
from feitian_sim.services.ots.config import OtsConfig


def read_blocks(machine: str, load: str, seconds: float, kuafu: str = "", model: str = "explicit") -> dict[str, float]:
    """Return the metrics of random reads of 4 KiB from one server."""
    text = f"""
name: small-reads
duration: {1 + seconds}s
warmup: {1 + seconds / 2}s
cluster: {{racks: 1, machines_per_rack: 1, machine: {{nic: 200Gbit/s, {machine}}}, clients: {{machines: 8}}}}
kuafu: {{{kuafu}}}
pangu: {{model: {model}, replicas: 1, dataset: {{bytes: 10GiB, file_size: 10GiB}}}}
load: [{{kind: read, start: 1s, read_size: 4KiB, {load}}}]
"""
    return build(load_text(text)).run().metrics


@pytest.mark.slow
@pytest.mark.parametrize(
    ("disk", "clients", "seconds", "reads_per_s"),
    [("hdd-20tb", 1, 10, 1 / 0.0122), ("cloud-ssd-1tb", 16, 0.5, 3000), ("nvme-8tb", 400, 0.012, 900_000)],
)
def test_a_preset_reaches_its_published_rate_of_random_reads(disk, clients, seconds, reads_per_s):
    metrics = read_blocks(f"cores: 96, disks: 1, disk: {disk}", f"clients: {clients}, class: online", seconds)
    assert metrics["pangu.read_bytes_per_s"] / 4096 == pytest.approx(reads_per_s, rel=0.1)


@pytest.mark.slow
@pytest.mark.parametrize("model", ["explicit", "batched"])
@pytest.mark.parametrize(("cores", "setting", "threads"), [(1, "null", 1), (8, "null", 4), (8, "2", 2), (2, "16", 2)])
def test_an_overloaded_server_answers_as_many_reads_as_its_threads_receive(model, cores, setting, threads):
    load, kuafu = f"arrival: {{kind: poisson, rate: {1300 * threads}/s}}", f"cpu_per_message: 1ms, threads: {setting}"
    metrics = read_blocks(f"cores: {cores}, disks: 4, disk: nvme-8tb", load, 1 / threads, kuafu, model)
    assert metrics["pangu.read_bytes_per_s"] / 4096 == pytest.approx(1000 * threads, rel=0.05)


@pytest.mark.release
def test_both_models_agree_on_the_wait_for_busy_threads():
    """Two threads at 70 %: the queue is M/D/1 with 0.5 ms, which waits 0.58 ms."""
    for model in ("explicit", "batched"):
        idle, busy = (
            read_blocks(
                "cores: 4, disks: 8, disk: nvme-8tb",
                f"arrival: {{kind: poisson, rate: {rate}/s}}",
                3,
                "cpu_per_message: 1ms",
                model,
            )
            for rate in (50, 1400)
        )
        assert busy["pangu.read_latency_s.mean"] - idle["pangu.read_latency_s.mean"] == pytest.approx(0.00058, rel=0.25)
        assert busy["hardware.busiest_proxy_ratio"] == pytest.approx(0.7, abs=0.03)


@pytest.mark.parametrize(("settings", "threads"), [({}, 2), ({"resources": {"cpu": 8}}, 8), ({"threads": 3}, 3)])
def test_a_table_worker_has_a_thread_for_each_core(settings, threads):
    assert OtsConfig.model_validate(settings).thread_count == threads
