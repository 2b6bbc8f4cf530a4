"""Subjects of figures for tests of alarm rules."""

from collections.abc import Sequence

import numpy as np

from feitian_sim.shennong.rules.rule import Seen, Subjects


def machines(racks: int, each: int) -> Subjects:
    """Machines as subjects of their figures."""
    names = tuple(f"r{rack}/m{number}" for rack in range(racks) for number in range(each))
    return Subjects(names, names, tuple(name.split("/")[0] for name in names), ("",) * len(names))


def disks(racks: int, each: int, in_each: int, count: int) -> Subjects:
    """The first ``count`` disks of machines."""
    on = machines(racks, each)
    names = tuple(f"{name}/d{number}" for name in on.names for number in range(in_each))[:count]
    hosts = tuple(name.rpartition("/")[0] for name in names)
    return Subjects(names, hosts, tuple(name.split("/")[0] for name in names), ("",) * len(names))


def processes(role: str, racks: int, each: int) -> Subjects:
    """One process of a role on each machine."""
    on = machines(racks, each)
    return Subjects(tuple(f"{role}@{name}" for name in on.names), on.machines, on.racks, (role,) * len(on))


def seen(now_ns: int, subjects: Subjects, *values: Sequence[float], last_seen_ns: Sequence[int] | None = None) -> Seen:
    """What a rule sees; subjects with a value were seen now unless ``last_seen_ns`` says otherwise."""
    columns = tuple(np.array(column, dtype=np.float64) for column in values)
    received = (
        np.where(np.isnan(columns[0]), 0, now_ns) if last_seen_ns is None else np.array(last_seen_ns, dtype=np.int64)
    )
    return Seen(now_ns, subjects, columns, received)
