"""The usable cores follow the CPU affinity and the quotas of cgroups."""

import os
from pathlib import Path

import pytest

from feitian_sim.kernel.cores import count_usable_cores


@pytest.mark.parametrize(
    ("cgroups", "files", "expected"),
    [
        pytest.param("0::/", {"cpu.max": "max 100000"}, 6, id="v2-unlimited"),
        pytest.param("0::/", {"cpu.max": "250000 100000"}, 3, id="v2-container"),
        pytest.param("0::/", {"cpu.max": "900000 100000"}, 6, id="v2-above-affinity"),
        pytest.param("0::/a/b", {"a/b/cpu.max": "400000 100000", "a/cpu.max": "20000 100000"}, 1, id="v2-parent"),
        pytest.param("3:cpu,cpuacct:/a", {"cpu/cpu.cfs_quota_us": 100000, "cpu/cpu.cfs_period_us": 50000}, 2, id="v1"),
        pytest.param("3:cpu:/", {"cpu/cpu.cfs_quota_us": -1, "cpu/cpu.cfs_period_us": 50000}, 6, id="v1-unlimited"),
    ],
)
def test_six_cores_under_a_quota(cgroups, files, expected, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.delenv("PYTHON_CPU_COUNT")
    monkeypatch.setattr(os, "sched_getaffinity", lambda _: set(range(6)), raising=False)
    contents = {f"sys/fs/cgroup/{name}": value for name, value in files.items()} | {"proc/self/cgroup": cgroups}
    for name, value in contents.items():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(f"{value}\n")
    assert count_usable_cores(tmp_path) == expected
