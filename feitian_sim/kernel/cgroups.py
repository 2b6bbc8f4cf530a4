"""Finds the control groups of this process, which can limit its memory and its CPU time. Source: cgroups(7)."""

from collections.abc import Iterator
from pathlib import Path, PurePosixPath


def list_cgroup_folders(controller: str, root: Path) -> Iterator[tuple[int, Path]]:
    """Yield the version (1 or 2) and the possible folder of each cgroup of this process, and of each ancestor.

    The limits of ancestors apply too. A container without a cgroup namespace sees the host's path, but has its own cgroup
    mounted as the topmost one. ``root`` is the folder that holds ``proc`` and ``sys``.
    """
    try:
        lines = (root / "proc/self/cgroup").read_text(encoding="utf-8", errors="surrogateescape").splitlines()
    except OSError:
        return
    for line in lines:
        _, controllers, path = line.split(":", 2)
        if not controllers or controller in controllers.split(","):
            version, mount = (1, controller) if controllers else (2, "")
            group = PurePosixPath(path.lstrip("/"))
            yield from ((version, root / "sys/fs/cgroup" / mount / folder) for folder in (group, *group.parents))
