"""Counts the chunks or stripes that break the rule of a policy that has no spread rule, for both models."""

from collections.abc import Callable

import numpy as np

from feitian_sim.pangu.placement.cluster_view import ClusterView
from feitian_sim.pangu.placement.policy import Ints, PlacementPolicy, is_vectorised, obeying

#: The most calls of a ``satisfied`` that has no bulk form. Source: chosen; a standard error of at most 0.4 % of all.
MAX_SINGLE_CHECKS = 20_000
#: Chunks or stripes that are checked at once. This bounds the memory.
_BLOCK = 1 << 16


def count_misplaced(
    policy: PlacementPolicy, view: ClusterView, groups: Ints, locate: Callable[[Ints], tuple[Ints, Ints]]
) -> int:
    """Return the number of real chunks or stripes among ``groups`` that are whole and break the policy's rule.

    ``locate`` takes some of ``groups``, and returns the servers, [n, width], and the weights, [n], of the whole ones.
    If the policy checks rows one by one, the count is scaled up from at most :data:`MAX_SINGLE_CHECKS` of them.
    """
    is_sampled = len(groups) > MAX_SINGLE_CHECKS and not is_vectorised(policy, "satisfied_many", "satisfied")
    checked = groups[np.arange(MAX_SINGLE_CHECKS) * len(groups) // MAX_SINGLE_CHECKS] if is_sampled else groups
    count = 0
    for first in range(0, len(checked), _BLOCK):
        rows, weights = locate(checked[first : first + _BLOCK])
        if len(rows):
            count += int(weights[~obeying(policy, waive_power_domains(view, rows.shape[1]), rows)].sum())
    return round(count * len(groups) / len(checked)) if is_sampled else count


def waive_power_domains(view: ClusterView, width: int) -> ClusterView:
    """Return a view with a power domain for each rack if there are too few: policies then do not require them."""
    if len(np.unique(view.power_domain[view.alive & (view.capacity_bytes > 0)])) >= width:
        return view
    waived = view.copy()
    waived.power_domain = view.rack
    return waived
