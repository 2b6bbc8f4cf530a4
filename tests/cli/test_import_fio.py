"""``feitian import fio``: results that are computed by hand from a known disk must give that disk back."""

import json
from pathlib import Path
from typing import Any

import pytest

from feitian_sim.cli.exit_codes import ExitCode
from feitian_sim.cli.main import invoke
from feitian_sim.experiments.importers.disk_fit import simulate
from feitian_sim.experiments.importers.fio import FittedDisk, import_fio
from feitian_sim.experiments.importers.fio_results import read_results
from feitian_sim.hardware.disk.models import DiskConfig
from feitian_sim.scenario import load

MIB = 1 << 20
#: Two copies of a job, from fio 2: microseconds, global options, a message before the JSON, and no group reporting.
OLD = """fio: this platform does not support process shared mutexes
{"fio version": "fio-2.2.10",
 "global options": {"rw": "randread", "bs": "8k", "iodepth": "4", "numjobs": "2", "direct": "1"},
 "jobs": [
  {"jobname": "a", "groupid": 0, "read": {"bw": 400, "iops": 50, "lat": {"mean": 80000}}, "write": {"iops": 0}},
  {"jobname": "a", "groupid": 0, "read": {"bw": 400, "iops": 50, "lat": {"mean": 80000}}, "write": {"iops": 0}}]}
"""


def job(rw: str, size: int, depth: int, service_s: float, **options: str) -> dict[str, Any]:
    """The result of a job on a disk that completes a request every ``service_s``. Mixed jobs write 30 %."""
    shares = {"read": 0.7, "write": 0.3} if rw.endswith("rw") else {rw.removeprefix("rand"): 1.0}
    latency = {"mean": depth * service_s * 1e9}
    results = {
        side: {"iops": share / service_s, "bw": share / service_s * size / 1024, "lat_ns": latency}
        for side, share in shares.items()
    }
    return {"job options": {"rw": rw, "bs": str(size), "iodepth": str(depth), "direct": "1", **options}, **results}


def write(folder: Path, *jobs: dict[str, Any]) -> Path:
    (folder / "fio.json").write_text(json.dumps({"jobs": jobs}), encoding="utf-8")
    return folder / "fio.json"


def disk_of(fitted: FittedDisk) -> DiskConfig:
    return DiskConfig.model_validate(fitted.imported.scenario["cluster"]["machine"]["disk"])


def assumed(fitted: FittedDisk) -> set[str]:
    return {entry.split()[0] for entry in fitted.imported.assumed} & set(DiskConfig.model_fields) - {"capacity"}


@pytest.mark.slow
def test_a_hard_disk_is_recovered(tmp_path: Path):
    """8 ms, 2.5 times as fast at depth 32, 200 MB/s of reads and 180 MB/s of writes."""
    jobs = [
        job("randread", 4096, 1, 0.008 + 4096 / 200e6),
        job("randread", 4096, 32, 0.0032 + 4096 / 200e6, iodepth="8", numjobs="4"),
        job("randread", 4 * MIB, 1, 0.008 + 4 * MIB / 200e6),
        job("read", MIB, 4, MIB / 200e6),
        job("read", MIB, 4, MIB / 200e6, iodepth="1", numjobs="4"),
        job("write", MIB, 4, MIB / 180e6),
        job("rw", MIB, 1, 0.7 * MIB / 200e6 + 0.3 * MIB / 180e6),
        job("randwrite", 4096, 32, 0.0032 + 4096 / 180e6),
        job("randrw", 65536, 32, 0.0032 + 65536 / 194e6),
    ]
    fitted = import_fio([write(tmp_path, *jobs)])
    disk = disk_of(fitted)
    found = disk.seek, disk.queue_gain, disk.read_bandwidth / 8, disk.write_bandwidth / 8
    assert found == pytest.approx((8e6, 2.5, 200e6, 180e6), rel=0.01)
    assert (disk.half_duplex, assumed(fitted), fitted.warnings) == (True, {"reordering"}, [])


@pytest.mark.slow
@pytest.mark.parametrize("gain", [3, 20])
def test_a_solid_state_disk_is_recovered(tmp_path: Path, gain: int):
    jobs = [job("randread", 4096, depth, 80e-6 / min(depth, gain) + 4096 / 3e9) for depth in (1, 2, 64)]
    jobs += [job("read", MIB, 8, MIB / 3e9), job("randrw", 4096, 64, 80e-6 / gain + 4096 / 3e9)]
    fitted = import_fio([write(tmp_path, *jobs, job("write", MIB, 8, MIB / 3e9))])
    disk = disk_of(fitted)
    assert (disk.seek, disk.queue_gain, disk.read_bandwidth / 8) == pytest.approx((80e3, gain, 3e9), rel=0.01)
    assert (disk.half_duplex, fitted.warnings) == (False, [])


@pytest.mark.slow
@pytest.mark.parametrize(
    ("jobs", "determined"),
    [
        ([job("randread", 4096, 1, 0.01)], {"seek"}),
        ([job("randread", 4096, 32, 0.005)], {"seek"}),
        ([job("randwrite", 4096, 1, 0.006), job("randwrite", 4096, 16, 0.004)], {"seek", "queue_gain"}),
        ([job("read", MIB, 1, 0.005)], {"read_bandwidth"}),
        # Twice as fast at depth 2 only shows that the gain is at least 2.
        ([job("randread", 4096, 1, 107.4e-6), job("randread", 4096, 2, 57.4e-6)], {"seek"}),
        # A gain of at least 32, which the preset does not have.
        ([job("randread", 4096, 1, 167.4e-6), job("randread", 4096, 32, 12.2e-6)], {"seek", "queue_gain"}),
        # Faster than the bandwidth of the preset allows.
        ([job("randread", 4096, 1, 80e-6), job("randread", 4096, 128, 2e-6)], {"seek", "queue_gain"}),
    ],
)
def test_what_the_results_do_not_determine_is_assumed(tmp_path: Path, jobs: list[dict[str, Any]], determined: set[str]):
    fitted = import_fio([write(tmp_path, *jobs)])
    assert assumed(fitted) == {"seek", "queue_gain", "reordering", "read_bandwidth", "write_bandwidth"} - determined
    assert not fitted.warnings


def test_old_results_and_the_simulation_of_another_disk(tmp_path: Path):
    (tmp_path / "old.json").write_text(OLD, encoding="utf-8")
    (run,), _ = read_results(tmp_path / "old.json")
    assert (run.label, run.iops, run.latency_s) == ("randread 8KiB depth 8", 100, pytest.approx(0.08))
    disk = DiskConfig(seek="4ms", queue_gain=1, read_bandwidth="8192kB/s", constant_time=True)
    iops, latencies_s = simulate(disk, run)
    assert (iops, latencies_s.mean()) == pytest.approx((200, 0.04), rel=0.001)


def test_a_synchronous_engine_has_depth_1(tmp_path: Path):
    (run,), _ = read_results(write(tmp_path, job("randread", 4096, 1, 0.01, iodepth="32", ioengine="psync")))
    assert run.depth == 1


@pytest.mark.slow
def test_misleading_runs_do_not_change_the_disk(tmp_path: Path):
    buffered, paced = job("randread", 4096, 1, 2e-6, direct="0"), job("randread", 4096, 1, 0.1, rate_iops="10")
    cached = job("randwrite", 4096, 1, 0.002)
    fitted = import_fio([write(tmp_path, job("randread", 4096, 1, 0.01), buffered, paced, cached)])
    assert disk_of(fitted).seek == pytest.approx(10e6, rel=0.01)
    assert "1 of 3" in fitted.comparison[0]
    assert "direct=1" in fitted.warnings[0]
    assert "does not reproduce randwrite" in fitted.warnings[1]
    assert "rate_iops" in fitted.imported.ignored[0]


@pytest.mark.parametrize(
    ("text", "field"),
    [
        (OLD[:-60], "truncated"),
        ('{"nodes": []}', "jobs:"),
        (OLD.replace('"iops": 50', '"iops": "many"'), "jobs[0].read.iops"),
        (OLD.replace('"iops": 50', '"iops": 0'), "jobs[0].read.iops"),
        (OLD.replace('"lat"', '"other"'), "jobs[0].read.lat_ns.mean"),
        (OLD.replace("randread", "sideways"), "global options.rw"),
        (OLD.replace('"groupid"', '"error": 5, "groupid"'), "jobs[0].error"),
        (OLD.replace('"direct"', '"fsync"'), "fsync"),
    ],
    ids=lambda value: value if len(value) < 30 else "",
)
def test_errors_name_the_field(tmp_path: Path, capsys: pytest.CaptureFixture[str], text: str, field: str):
    (tmp_path / "fio.json").write_text(text, encoding="utf-8")
    assert invoke(["import", "fio", str(tmp_path / "fio.json"), "-o", str(tmp_path / "out.yaml")]) == ExitCode.REJECTED
    assert field in capsys.readouterr().err
    assert [path.name for path in tmp_path.iterdir()] == ["fio.json"]


def test_the_scenario_has_the_disk(tmp_path: Path):
    results, output = write(tmp_path, job("randread", 4096, 1, 0.009)), tmp_path / "out.yaml"
    assert invoke(["import", "fio", str(results), "--preset", "hdd-12tb", "-o", str(output)]) == ExitCode.DONE
    disk = load(output).scenario.cluster.machine.disk
    assert isinstance(disk, DiskConfig)
    assert (disk.seek, disk.capacity) == (pytest.approx(9e6 - 4096 / 0.25, rel=0.001), 12 * 10**12)


@pytest.mark.slow
@pytest.mark.data("fio")
@pytest.mark.parametrize(("kind", "count"), [("hdd", 2), ("ssd", 1)])
def test_real_disks_are_reproduced(data_dir: Path, kind: str, count: int):
    fitted = import_fio(sorted((data_dir / "clusters").glob(f"fio-{kind}-*.json")))
    assert f"{count} of {count} measurements" in fitted.comparison[0]


@pytest.mark.slow
def test_percentiles_and_a_gain_for_each_depth_are_fitted(tmp_path: Path):
    """No power law fits these rates, and both tails differ from the default ones."""
    jobs = [job("randread", 4096, depth, 1 / rate) for depth, rate in ((1, 100), (4, 100), (16, 190), (32, 200))]
    jobs[0]["read"]["lat_ns"]["percentile"] = {"1.000000": 8e6, "50.000000": 10e6, "99.000000": 12e6}
    jobs[3]["read"]["lat_ns"]["percentile"] = {"99.000000": 320e6}
    path = write(tmp_path, *jobs)
    disk = disk_of(import_fio([path]))
    for run in read_results(path)[0]:
        iops, latencies_s = simulate(disk, run)
        assert iops == pytest.approx(run.iops, rel=0.02)
        for rank, measured_s in run.percentiles:
            assert sorted(latencies_s)[int(rank / 100 * len(latencies_s))] == pytest.approx(measured_s, rel=0.1)
    assert disk.seek_percentiles is not None
