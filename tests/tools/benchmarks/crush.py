"""Processor time of CRUSH: all groups of a small and of a large cluster, and the loss of one disk."""

from collections.abc import Iterator
from time import process_time

from feitian_sim.kernel.jit.compiled import set_compile_mode
from feitian_sim.pangu.placement.group_map import GroupMap
from feitian_sim.pangu.placement.rule import SpreadRule
from tests.tools.benchmarks.line import TIMEOUT, Line, timeout_s
from tests.tools.crushtool import Cluster

#: Racks, machines in each, disks in each, and groups.
_SIZES = ((20, 2, 5, 4096), (250, 20, 12, 500_000))


def lines() -> Iterator[Line]:
    """The cost of each group at the start, and that of one disk that is marked out."""
    with set_compile_mode("always"):
        GroupMap(Cluster([1] * 5, [(4,)], 3, SpreadRule(), groups=8).create_map())
        for racks, machines, disks, groups in _SIZES:
            for width in (3, 11):
                described = Cluster(
                    racks=[machines] * (racks + 1),
                    disk_tib=[(4,) * disks],
                    width=width,
                    rule=SpreadRule(rack=1),
                    is_code=width > 3,
                    groups=groups,
                )
                yield from _measure(described, f"{width} pieces on {racks * machines * disks:,} disks")


def _measure(described: Cluster, name: str) -> Iterator[Line]:
    cluster = described.create_map()
    started_s = process_time()
    group_map = GroupMap(cluster)
    total_s = process_time() - started_s
    note = f"{TIMEOUT}; {total_s:.3f} s for {described.groups:,} groups"
    yield Line(f"CRUSH, a group of {name}", total_s / described.groups / timeout_s(), "x", note)
    is_in = group_map.usable.copy()
    is_in[0] = False
    # The first loss builds the index of the groups.
    group_map.remap(is_in)
    group_map.remap(cluster.present[cluster.disks.server])
    started_s = process_time()
    group_map.remap(is_in)
    loss_s = process_time() - started_s
    yield Line(f"CRUSH, a disk out with {name}", loss_s / timeout_s(), "x", f"{TIMEOUT}; {1e3 * loss_s:.1f} ms")
