"""A dataset that cannot fit into memory is rejected before the run starts, and one that fits is not."""

import re
import subprocess
import sys
from pathlib import Path

import pytest

import feitian_sim
from feitian_sim.kernel import ScenarioError
from feitian_sim.kernel.memory_limits import MemoryLimit
from feitian_sim.scenario import load_text
from feitian_sim.scenario.lint.batched_limits import check_memory, estimate_max_jobs

LARGE = """\
name: m
duration: 1h
cluster: {racks: 100, machines_per_rack: 20, machine: {disks: 12, disk: hdd-12tb}}
pangu: {model: batched, max_pieces: 1000000000, dataset: {bytes: 20PB, file_size: 1GiB}}
"""
#: Runs a scenario, and prints the peaks of its resident memory and its address space.
MEASURE = "import sys, feitian_sim; feitian_sim.run(sys.argv[1], output='.'); print(open('/proc/self/status').read())"
linux_only = pytest.mark.skipif(sys.platform != "linux", reason="needs the ulimit and /proc of Linux")


def container(size_bytes: int) -> MemoryLimit:
    return MemoryLimit(size_bytes, "the container")


def ulimit(size_bytes: int) -> MemoryLimit:
    return MemoryLimit(size_bytes, "ulimit -v", is_per_process=True, counts_address_space=True)


@pytest.fixture
def large(tmp_path: Path) -> Path:
    (tmp_path / "m.yaml").write_text(LARGE)
    return tmp_path / "m.yaml"


@linux_only
@pytest.mark.slow
@pytest.mark.parametrize(
    ("command", "option", "needed"), [("lint", "-v", 8.35), ("run", "-v", 8.35), ("lint", "-d", 8.1)]
)
def test_commands_foresee_a_ulimit(command: str, option: str, needed: float, large: Path):
    script = f'ulimit {option} 1800000; OPENBLAS_NUM_THREADS=1 exec "$0" -m feitian_sim {command} m.yaml'
    done = subprocess.run(["sh", "-c", script, sys.executable], cwd=large.parent, capture_output=True, text=True)
    assert done.returncode == 2
    assert (
        f"need at least {needed:.2f} GiB of memory, and the limit of ulimit {option} is 1.72 GiB: "
        "make pangu.dataset.bytes smaller, or pangu.max_pieces, or raise the limit"
    ) in " ".join((done.stdout + done.stderr).split())


def test_the_api_rejects_a_run_before_the_platform_is_built(large: Path, limit_memory, monkeypatch):
    limit_memory(MemoryLimit(64 << 30, "this machine"), container(2 << 30), ulimit(4 << 30))
    monkeypatch.setattr("feitian_sim.scenario.platform.wiring.Platform", None)
    with pytest.raises(ScenarioError, match=r"the limit of the container is 2\.00 GiB"):
        feitian_sim.run(large, output=large.parent)


@pytest.mark.parametrize(("limit", "jobs"), [(container(20 << 30), 2), (ulimit(10 << 30), 7), (ulimit(8 << 30), 0)])
def test_jobs_share_a_container_but_not_a_ulimit(limit: MemoryLimit, jobs: int, limit_memory):
    limit_memory(MemoryLimit(64 << 30, "this machine"), limit)
    assert estimate_max_jobs(load_text(LARGE).scenario) == jobs


@linux_only
@pytest.mark.release
@pytest.mark.parametrize("model", ["explicit", "batched"])
def test_the_measured_peak_is_accepted_and_a_third_of_it_is_not(model: str, large: Path, limit_memory):
    text = LARGE.replace("batched", model).replace("20PB", "400TB").replace("100,", "4,").replace("1h", "10s")
    large.write_text(text)
    command = [sys.executable, "-c", MEASURE, str(large)]
    status = subprocess.run(command, cwd=large.parent, capture_output=True, text=True, check=True).stdout
    peak_bytes = {name: int(size) << 10 for name, size in re.findall(r"(VmHWM|VmPeak):\s+(\d+) kB", status)}
    limit_memory(container(peak_bytes["VmHWM"]), ulimit(peak_bytes["VmPeak"]))
    check_memory(load_text(text).scenario)
    limit_memory(container(peak_bytes["VmHWM"] // 3))
    with pytest.raises(ScenarioError, match="need at least"):
        check_memory(load_text(text).scenario)
