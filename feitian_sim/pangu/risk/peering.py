"""How many failures a layout survives if a group is active only with pieces in several sites, as in Ceph's stretch mode.

Source: "Stretch Clusters" in the Ceph documentation.
"""

import numpy as np

from feitian_sim.pangu.placement.policy import Ints
from feitian_sim.pangu.risk.layout import Rows, split_into_blocks


def count_peering_safe_losses(rows: Rows, site: Ints, unit: Ints, *, min_sites: int, excuses_lost_site: bool) -> int:
    """Return how many units can fail, whichever they are, while each row keeps pieces in ``min_sites`` sites.

    ``rows``: the disk of each piece. ``site`` and ``unit``: by disk, numbered from 0; one of the two nests in the other.
    With ``excuses_lost_site``, a site whose units have all failed is no longer required.
    """
    units_in_site = np.bincount(np.unique(np.stack([site, unit]), axis=1)[0])
    fewest = int(unit.max()) + 1
    are_units_larger = fewest < len(units_in_site)
    for block in split_into_blocks(len(rows)):
        sites, units = site[rows[block]], unit[rows[block]]
        spare_sites = np.count_nonzero(_count_inside(sites, sites), axis=1) - min_sites
        if spare_sites.min() < 0:
            return 0
        if are_units_larger:
            lost_sites = np.sort(_count_inside(sites, units), axis=1)[:, ::-1].cumsum(axis=1)
            needed = (lost_sites <= spare_sites[:, np.newaxis]).sum(axis=1) + 1
        else:
            costs = _count_inside(units, sites)
            is_excused = (costs == units_in_site[sites]) & excuses_lost_site
            costs = np.sort(np.where((costs == 0) | is_excused, fewest, costs), axis=1)
            needed = costs.cumsum(axis=1)[np.arange(len(costs)), spare_sites]
        fewest = min(fewest, int(needed.min()))
    return fewest - 1


def _count_inside(inner: Ints, outer: Ints) -> Ints:
    """Count a row's distinct ``inner`` domains in each ``outer`` one, at its first piece there. Other pieces get 0."""
    counts = np.zeros(inner.shape, dtype=np.int64)
    numbers = np.arange(len(inner))
    for piece in range(inner.shape[1]):
        is_new = (inner[:, :piece] != inner[:, [piece]]).all(axis=1)
        counts[numbers, (outer == outer[:, [piece]]).argmax(axis=1)] += is_new
    return counts
