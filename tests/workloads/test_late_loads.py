"""Rates and utilisation do not count the idle time before a load starts or after its planned end."""

import pytest

from feitian_sim.scenario import build, load_text

CLUSTER = (
    "name: late\nduration: 40s\ncluster: {racks: 3, machines_per_rack: 1, machine: {disks: 1, disk: hdd-constant}}\n"
)
PACE = "start: 30s, arrival: {kind: constant, rate: 20/s}"
STORAGE = "pangu: {dataset: {bytes: 256MiB, file_size: 16MiB}}\nfuxi: {}\n"
TABLE = "ots: {workers: 1, tables: [{name: usertable, records: 100}]}\n"


def measure(text: str) -> dict[str, float]:
    return build(load_text(CLUSTER + text)).run().metrics


@pytest.mark.slow
@pytest.mark.parametrize("model", ["explicit", "batched"])
def test_reads_of_files(model: str):
    """Each of three disks positions for 12.7 ms about 20 / 3 times a second."""
    metrics = measure(
        f"pangu: {{model: {model}, dataset: {{bytes: 30GB}}}}\nload: [{{kind: read, read_size: 1kB, {PACE}}}]"
    )
    assert metrics["pangu.read_bytes_per_s"] == pytest.approx(20e3, rel=0.06)
    assert metrics["hardware.busiest_disk_ratio"] == pytest.approx(0.1, rel=0.25)


READS = "kind: read, read_size: 1kB, arrival: {kind: constant, rate: 20/s}"


@pytest.mark.slow
@pytest.mark.parametrize("model", ["explicit", "batched"])
@pytest.mark.parametrize(
    "loads",
    [
        f"{{{READS}, start: 5s, stop: 9500ms}}",
        f"{{{READS}, start: 5s, limit: 90}}",
        f"{{{READS}, start: 5s, limit: 50}}, {{{READS}, start: 30s, stop: 32500ms}}",
    ],
    ids=["stop", "limit", "gap"],
)
def test_reads_that_end_early(model: str, loads: str):
    metrics = measure(f"sample_every: 20s\npangu: {{model: {model}, dataset: {{bytes: 30GB}}}}\nload: [{loads}]")
    assert metrics["pangu.read_bytes_per_s"] == pytest.approx(20e3, rel=0.06)
    assert metrics["hardware.busiest_disk_ratio"] == pytest.approx(0.1, rel=0.25)


@pytest.mark.slow
def test_a_load_that_goes_on_does_not_dilute_the_rate_of_another_operation():
    writes = "kind: write, file_size: 1kB, arrival: {kind: constant, rate: 1/s}"
    metrics = measure(f"pangu: {{dataset: {{bytes: 30GB}}}}\nload: [{{{READS}, start: 5s, stop: 8s}}, {{{writes}}}]")
    assert metrics["pangu.read_bytes_per_s"] == pytest.approx(20e3, rel=0.06)


@pytest.mark.parametrize("model", ["explicit", "batched"])
def test_a_stall_counts(model: str):
    """The reads of the first 2 s succeed, and the later ones wait in vain, at least until the stop after 6 s."""
    fault = "faults: [{kind: machine-crash, at: 7s, target: {machine: 'r*/m*', mode: all}}]"
    metrics = measure(
        f"pangu: {{model: {model}, dataset: {{bytes: 30GB}}}}\nload: [{{{READS}, start: 5s, stop: 11s}}]\n{fault}"
    )
    assert 0 < metrics["pangu.read_bytes_per_s"] < 20e3 * 2 / 6 * 1.06


@pytest.mark.slow
@pytest.mark.parametrize(
    ("systems", "load", "metric"),
    [
        ("nuwa: {}\n", "kind: nuwa, ratios: {get: 1}", "nuwa.reads_per_s"),
        (STORAGE + TABLE, "kind: ycsb, workload: c", "ots.operations_per_s"),
        (
            STORAGE + "ots: {workers: 1}\noss: {}\n",
            "kind: objects, objects: 2, size: 1kB, ratios: {get: 1}",
            "oss.operations_per_s",
        ),
    ],
    ids=["nuwa", "ots", "oss"],
)
def test_requests_to_services(systems: str, load: str, metric: str):
    assert measure(f"{systems}load: [{{{load}, {PACE}}}]")[metric] == pytest.approx(20, rel=0.06)
