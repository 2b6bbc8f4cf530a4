"""Decides whether the loss of one disk, machine or rack stands for the loss of any other."""

import numpy as np

from feitian_sim.pangu.batched.table.coarse_rows import COARSE_ROWS_PER_DISK
from feitian_sim.pangu.batched.table.layout import Layout
from feitian_sim.scenario import Loaded

#: With fewer rows on a disk, chance makes the repairs of equal units differ.
_MIN_ROWS_PER_DISK = COARSE_ROWS_PER_DISK // 2


def is_symmetric(loaded: Loaded, layout: Layout) -> bool:
    """Return whether nothing but chance distinguishes the units of a level, apart from that of the leading master.

    The answer is False for all that could distinguish them, such as a user's code, even where it does not.
    """
    policy = layout.policy
    view = layout.view
    has_plain_policy = not loaded.policies and not policy.has_fixed_groups and policy.rule is None
    has_listed_fills = bool(view.initial_bytes.any()) or view.disk_list.initial_bytes is not None
    has_enough_rows = layout.disks.size >= _MIN_ROWS_PER_DISK * len(layout.server_of)
    return has_plain_policy and not has_listed_fills and has_enough_rows and _has_equal_hardware(loaded, layout)


def _has_equal_hardware(loaded: Loaded, layout: Layout) -> bool:
    cluster = loaded.scenario.cluster
    view = layout.view
    # The pods of a fat tree, and zones, put some racks closer together than others.
    if cluster.network.kind != "tree" or len(cluster.zone_names) > 1 or cluster.variation_config is not None:
        return False
    machine, *other_machines = (kind.machine for kind in cluster.inventory.kinds)
    return (
        bool(view.alive.all())
        and all(other == machine for other in other_machines)
        and all(disk == machine.disk_configs[0] for disk in machine.disk_configs)
        and all(np.ptp(np.unique(domains, return_counts=True)[1]) == 0 for domains in (view.rack, view.power_domain))
    )
