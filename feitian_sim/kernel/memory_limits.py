"""The limits that the operating system puts on the memory of this process."""

import os
import resource
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

from feitian_sim.kernel.cgroups import list_cgroup_folders


@dataclass(frozen=True, slots=True)
class MemoryLimit:
    """A limit on memory, and where it comes from."""

    size_bytes: int
    #: What sets the limit, for messages: ``this machine``, ``ulimit -v``.
    source: str
    #: Whether each process has the limit to itself. Otherwise parallel jobs share it.
    is_per_process: bool = False
    #: Whether it counts mapped address space, such as libraries and thread stacks, beside the memory in use.
    counts_address_space: bool = False


def read_memory_limits(root: Path = Path("/")) -> list[MemoryLimit]:
    """Return the physical memory, and the limits of this process's cgroups and of ``ulimit -v`` and ``-d``, if set.

    Swap is not counted. ``root`` is the folder that holds ``proc`` and ``sys``. Sources: cgroups(7), getrlimit(2).
    """
    limits = [MemoryLimit(os.sysconf("SC_PAGE_SIZE") * os.sysconf("SC_PHYS_PAGES"), "this machine")]
    for version, folder in list_cgroup_folders("memory", root):
        file = folder / ("memory.limit_in_bytes" if version == 1 else "memory.max")
        # Without a limit, cgroup v2 says "max", and v1 gives a number beyond any machine.
        with suppress(OSError, ValueError):
            if (size_bytes := int(file.read_text(encoding="ascii"))) < limits[0].size_bytes:
                limits.append(MemoryLimit(size_bytes, f"the container or cgroup ({file})"))
    for kind, source in ((resource.RLIMIT_AS, "ulimit -v"), (resource.RLIMIT_DATA, "ulimit -d")):
        if (size_bytes := resource.getrlimit(kind)[0]) != resource.RLIM_INFINITY:
            limits.append(
                MemoryLimit(size_bytes, source, is_per_process=True, counts_address_space=kind == resource.RLIMIT_AS)
            )
    return limits
