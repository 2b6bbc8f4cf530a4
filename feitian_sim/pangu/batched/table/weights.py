"""Weighted rows: a large dataset is simulated by a sample, in which each row of the table stands for many real groups.

The groups of a row have their real size and share their disks. They are copied one after the other, each with its own
dispatch cost and seeks, and all counts and bytes are those of the real groups. Written files get rows of weight 1, and so
does a group that is damaged. Four effects of the coarser rows are corrected:

- A lost disk or machine has too few rows to spread over a large cluster, so a run splits them (:mod:`.splitting`).
- A few rows cannot fill the copy slots that their real groups would, at the end of a repair or in all of it. A row then
  takes its share of the free slots, and runs that many of its copies at once (:mod:`..copies.slots`). Under a policy
  without fixed groups these use all disks and NICs of its racks. Every link carries all their bytes.
- The few groups that are closest to a loss are repaired sooner than a row (:mod:`...risk.probe_rows`).
- Real groups are lost in more, and smaller, incidents than rows (:mod:`...risk.incidents`).

The last two only apply to ``feitian durability``. A plain run warns where they matter.
"""

import math
from collections.abc import Collection

from feitian_sim.hardware.config import ClusterConfig, MachineConfig
from feitian_sim.pangu.config.cell import PanguConfig
from feitian_sim.pangu.config.throttle import Throttle
from feitian_sim.pangu.lint.rules import estimate_chunk_count
from feitian_sim.pangu.placement.policy import PlacementPolicy

#: By default, a dataset of up to this many pieces is not weighted.
_SMALL = 2_000_000
#: The default table of a run has at most this many pieces, and that of an assessment this many, unless disks are many.
_OF_RUN = 16_000_000
ASSESSED_PIECES = 250_000
#: Fewer rows on a disk would fill the servers unevenly.
ROWS_PER_DISK = 256
#: The rows of a repair should fill its copy slots this many times, so that the last ones add little to its duration.
_WAVES = 8
#: A copy that has no choice of sources or targets waits for the server to which chance has given the most rows. With the
#: usual rows, that lengthens a repair by up to 15 %. The excess falls with the square root of their number.
_ROW_MULTIPLE_WITHOUT_CHOICE = 4
#: The bytes of n sampled rows have a relative standard error of 1 / sqrt(n), which is 15 % for this many.
MIN_COPIED_ROWS = 45
#: With fewer rows, a placement group would be indistinguishable from chunks that share their disks by chance.
ROWS_PER_GROUP = 4


def count_repair_rows(config: PanguConfig, cluster: ClusterConfig) -> int:
    """Return how many rows a repair needs to take as long as that of any larger number of smaller ones."""
    return _count_rows(config, _list_kinds(cluster, ()))


def choose_row_multiple(config: PanguConfig, cluster: ClusterConfig, policy: PlacementPolicy) -> int:
    """Return how many times the usual rows a repair should have: more if a copy has no spare source or target.

    A copy has no spare target if it stays in the rack of its source, and that rack has only one other server.
    """
    has_no_spare_source = config.scheme.fewest_fatal == 2
    stays_in_rack = policy.repairs_in_rack and not config.scheme.is_code
    server_counts = (sum(kind.machine.disk_count > 0 for kind in rack) for rack in cluster.inventory.list_kinds_by_rack())
    has_no_spare_target = stays_in_rack and 2 in server_counts
    return _ROW_MULTIPLE_WITHOUT_CHOICE if has_no_spare_source or has_no_spare_target else 1


def multiply_pieces(config: PanguConfig, cluster: ClusterConfig, policy: PlacementPolicy, pieces: int) -> int:
    """Return the size of a table that usually has ``pieces``, with :func:`choose_row_multiple`, if memory allows."""
    return max(pieces, min(choose_row_multiple(config, cluster, policy) * pieces, _OF_RUN))


def _count_rows(config: PanguConfig, kinds: list[tuple[MachineConfig, int]]) -> int:
    throttle = Throttle.for_kinds(config.repair, kinds, config.scheme.repair_read_count)
    return _WAVES * throttle.count_copies(config.scheme.data_count)


def _list_kinds(cluster: ClusterConfig, absent: Collection[str]) -> list[tuple[MachineConfig, int]]:
    """Return each kind of machine with disks and its number, without the ``absent`` machines unless none is left."""
    kinds = [(kind.machine, kind.count) for kind in cluster.inventory.kinds]
    names = set(absent)
    present = (
        [(kind.machine, 1) for name, kind in cluster.inventory.list_servers() if name not in names] if names else kinds
    )
    return [(machine, count) for machine, count in present if machine.disk_count] or kinds


def choose_weight(
    config: PanguConfig, cluster: ClusterConfig, absent: Collection[str], *, is_assessed: bool = False
) -> int:
    """Return the real groups for which a row stands, by ``pangu.max_pieces`` or its default.

    The machines ``absent`` join later, and do not count. ``is_assessed``: whether the table is for ``feitian
    durability``, which refines the rows itself.
    """
    pieces = config.scheme.count_groups(estimate_chunk_count(config)) * config.scheme.width
    if pieces <= (config.max_pieces or _SMALL):
        return 1
    kinds = _list_kinds(cluster, absent)
    disks = sum(machine.disk_count * count for machine, count in kinds)
    wanted = ASSESSED_PIECES if is_assessed else max(_SMALL, _count_rows(config, kinds) * disks)
    limit = config.max_pieces or max(min(wanted, _OF_RUN), ROWS_PER_DISK * disks)
    return -(-pieces // limit)


def fit_to_groups(config: PanguConfig, weight: int, placement_groups: int) -> int:
    """Return a weight near ``weight`` with which each placement group has the same number of rows, and enough."""
    each = config.scheme.count_groups(estimate_chunk_count(config)) / placement_groups
    return math.ceil(each / max(ROWS_PER_GROUP, each // weight))
