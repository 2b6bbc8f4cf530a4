"""Simulations in the threads of one process give the results that they give alone."""

import subprocess
import sys
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

import feitian_sim
from feitian_sim import process_lock
from feitian_sim.experiments.runs.executors import DaskEngine
from feitian_sim.experiments.runs.same_code import build_child_environment
from tests.support.detector_study import DETECTION, write_detector_study
from tests.support.studies import sweep

READS = """\
name: reads
duration: 1s
cluster: {racks: 4, machines_per_rack: 1, machine: {disks: 1, disk: hdd-2tb}, clients: {machines: 1}}
pangu: {dataset: {bytes: 1GB, file_size: 64MiB}}
load: [{kind: read, read_size: 64KiB, arrival: {kind: poisson, rate: 50/s}}]
"""


@pytest.fixture
def reads(tmp_path: Path) -> Iterator[Path]:
    """A scenario with many random streams. Threads switch often meanwhile, which makes a race likely."""
    path = tmp_path / "reads.yaml"
    path.write_text(READS)
    interval_s = sys.getswitchinterval()
    sys.setswitchinterval(1e-5)
    yield path
    sys.setswitchinterval(interval_s)


@pytest.mark.slow
def test_calls_from_threads_give_the_digests_of_serial_calls(reads: Path, tmp_path: Path) -> None:
    seeds = [1, 2, 3, 1]
    serial = [feitian_sim.run(reads, seed=seed, output=tmp_path / "serial").digest for seed in seeds]
    with ThreadPoolExecutor(len(seeds)) as pool:
        assert list(pool.map(lambda seed: feitian_sim.run(reads, seed=seed, output=tmp_path).digest, seeds)) == serial


def test_a_thread_waits_until_the_lock_is_released(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.setattr(process_lock._lock, "has_reported_waiting", False)
    with ThreadPoolExecutor(1) as pool, process_lock.hold_process_lock():
        waiting = pool.submit(process_lock.hold_process_lock()(lambda: "done"))
        while not (process_lock._lock.has_reported_waiting or waiting.done()):
            pass
        assert not waiting.done()
        with process_lock.release_temporarily():
            assert waiting.result() == "done"
    assert capsys.readouterr().err.count("one simulation at a time") == 1


@pytest.mark.release
def test_a_dask_worker_with_four_threads_gives_the_local_results(
    reads: Path, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    from distributed import Client, LocalCluster

    options = {"axes": {"pangu.replicas": ("1", "3")}, "runs": 2, "overrides": ("duration=4s",)}
    local = sweep(reads, output=tmp_path / "local", **options)
    library = tmp_path / "lab"
    library.mkdir()
    detector = write_detector_study(tmp_path / "study", "import mylab", "mylab.SECONDS")
    cluster = LocalCluster(n_workers=0, dashboard_address=None, silence_logs=50)
    address = cluster.scheduler_address
    command = f"-m dask worker {address} --host 127.0.0.1 --nthreads 4 --no-nanny --no-dashboard".split()
    with cluster, Client(cluster, set_as_default=False) as client, pytest.MonkeyPatch.context() as patch:
        patch.syspath_prepend(library)
        with subprocess.Popen([sys.executable, *command], env=build_child_environment(), cwd=tmp_path) as worker:
            try:
                client.wait_for_workers(1)
                assert sweep(reads, output=tmp_path, engine=DaskEngine(address, 1), **options).digest == local.digest
                assert capsys.readouterr().err.count("3 of 4 threads idle") == 1
                # The worker outlives a study, and must not keep its code.
                for timeout_s in (8, 20):
                    (library / "mylab.py").write_text(f"SECONDS = {timeout_s}")
                    result = sweep(
                        detector, axes={"pangu.replicas": ("3",)}, output=tmp_path, engine=DaskEngine(address, 1)
                    )
                    assert result.records[0].metrics[DETECTION] == pytest.approx(timeout_s, abs=1)
            finally:
                worker.kill()
