"""How few weighted rows the repairs of a design need. The servers that take part in a repair decide that.

A repair that spreads evenly over the cluster only needs rows enough to load all racks alike, since a few scattered rows
share the slots (:mod:`.weights`). Otherwise some servers end last, and the rows must fill their slots several times. A
row that loses two pieces at once cannot be split (:mod:`.splitting`), so such layouts need a table with all their rows.
"""

import numpy as np

from feitian_sim.hardware import ClusterConfig
from feitian_sim.pangu.batched.table.layout import Layout
from feitian_sim.pangu.batched.table.weights import ROWS_PER_DISK, count_repair_rows, multiply_pieces
from feitian_sim.pangu.config.cell import PanguConfig
from feitian_sim.pangu.placement.policy import PlacementPolicy, mask_all_distinct

#: The rows on the smallest disk of a coarse table: well above ``MIN_COPIED_ROWS``, below which a loss is not split.
COARSE_ROWS_PER_DISK = 72
_MIN_PIECES = 60_000
#: The rows of a repair, as shares of those in a run. Source: own measurement on 200 machines; both change the time by
#: up to 6 %, but the second by 14 % if the repair is not even.
_UNEVEN_RATIO = 1 / 4
_EVEN_RATIO = 1 / 16
#: Fewer rows would save no time. More than the second number load the racks of 5,000 machines no more evenly.
_MIN_REPAIR_ROWS = 800
_MAX_REPAIR_ROWS = 16_000
#: A repair is even if no server holds more than this multiple of the mean bytes.
_MAX_EVEN_FACTOR = 1.25
#: The rows that show how a policy spreads the pieces.
_SAMPLE_ROWS = 1 << 16


def count_coarse_pieces(config: PanguConfig, cluster: ClusterConfig, policy: PlacementPolicy) -> int:
    """Return the size of a table whose fills are estimated, and whose rows are split after a loss."""
    machines = (kind.machine for kind in cluster.inventory.kinds)
    smallest_bytes = min(disk.capacity for machine in machines for disk in machine.disk_configs)
    of_disks = min(COARSE_ROWS_PER_DISK * cluster.capacity_bytes // smallest_bytes, ROWS_PER_DISK * cluster.disk_count)
    # A split adds at most as many rows as the table has.
    of_split = count_repair_rows(config, cluster) * config.scheme.width
    return multiply_pieces(config, cluster, policy, max(_MIN_PIECES, of_disks, of_split))


def shares_racks(layout: Layout) -> bool:
    """Return whether groups have several pieces in one rack or power domain."""
    servers = layout.server_of[layout.disks[:_SAMPLE_ROWS]]
    return not all(mask_all_distinct(domains[servers]).all() for domains in (layout.view.rack, layout.view.power_domain))


def is_scattered(layout: Layout) -> bool:
    """Return whether the pieces of a group are in different racks, on any of their servers."""
    return not layout.policy.has_fixed_groups and not shares_racks(layout)


def count_coarse_rows(layout: Layout, repair_rows: int) -> int:
    """Return the rows of a design's repair, if that of a run has ``repair_rows``."""
    held_bytes = np.bincount(layout.server_of, layout.used_bytes)
    has_equal_servers = held_bytes.max() <= _MAX_EVEN_FACTOR * held_bytes[held_bytes > 0].mean()
    is_even = has_equal_servers and is_scattered(layout) and not layout.policy.repairs_in_rack
    rows = min(round(repair_rows * (_EVEN_RATIO if is_even else _UNEVEN_RATIO)), _MAX_REPAIR_ROWS)
    return max(rows, min(repair_rows, _MIN_REPAIR_ROWS))
