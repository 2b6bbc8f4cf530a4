"""The number of cores that this process may use."""

import math
import os
from contextlib import suppress
from pathlib import Path

from feitian_sim.kernel.cgroups import list_cgroup_folders


def count_usable_cores(root: Path = Path("/")) -> int:
    """Return the cores that the CPU affinity and the quotas of the cgroups allow; a part of a core counts as one.

    Python's own ``PYTHON_CPU_COUNT`` takes precedence, as in ``os.process_cpu_count``. ``root`` is the
    folder that holds ``proc`` and ``sys``.
    """
    if (stated := os.environ.get("PYTHON_CPU_COUNT", "")).isdecimal():
        return max(1, int(stated))
    count = len(os.sched_getaffinity(0)) if hasattr(os, "sched_getaffinity") else os.cpu_count() or 1
    for version, folder in list_cgroup_folders("cpu", root):
        names = ("cpu.cfs_quota_us", "cpu.cfs_period_us") if version == 1 else ("cpu.max",)
        # Without a limit, the quota is "max" in version 2, and -1 in version 1.
        with suppress(OSError, ValueError):
            text = " ".join((folder / name).read_text(encoding="ascii") for name in names)
            quota_us, period_us = map(int, text.split())
            if quota_us > 0:
                count = min(count, math.ceil(quota_us / period_us))
    return count
