"""The memory limits of cgroups are found in the layouts of hosts and containers."""

from pathlib import Path

import pytest

from feitian_sim.kernel.memory_limits import read_memory_limits

V1 = "memory.limit_in_bytes"
NO_V1_LIMIT = 9223372036854771712


@pytest.mark.parametrize(
    ("cgroups", "files", "expected"),
    [
        pytest.param("0::/", {"memory.max": 1000}, ["memory.max"], id="v2-container"),
        pytest.param("0::/a/b", {"a/b/memory.max": "max", "a/memory.max": 1000}, ["a/memory.max"], id="v2-parent"),
        pytest.param("0::/a", {"a/memory.max": "max", "b/memory.max": 1000}, [], id="v2-unlimited"),
        pytest.param("4:memory:/docker/ab\n0::/", {f"memory/{V1}": 1000}, [f"memory/{V1}"], id="v1-container"),
        pytest.param("5:cpu:/b\n4:memory:/a", {f"memory/a/{V1}": 1000, f"memory/b/{V1}": 9}, [f"memory/a/{V1}"], id="v1"),
        pytest.param("4:memory:/", {f"memory/{V1}": NO_V1_LIMIT}, [], id="v1-unlimited"),
        pytest.param(None, {}, [], id="no-proc"),
    ],
)
def test_cgroup_limits(cgroups: str | None, files: dict[str, object], expected: list[str], tmp_path: Path):
    mount = tmp_path / "sys/fs/cgroup"
    contents = {mount / name: value for name, value in files.items()}
    for path, value in (contents | ({tmp_path / "proc/self/cgroup": cgroups} if cgroups else {})).items():
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(f"{value}\n")
    machine, *shared = (limit for limit in read_memory_limits(tmp_path) if not limit.is_per_process)
    assert machine.source == "this machine"
    assert [(limit.size_bytes, limit.source) for limit in shared] == [
        (1000, f"the container or cgroup ({mount / name})") for name in expected
    ]
