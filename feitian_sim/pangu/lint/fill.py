"""Warnings for a preloaded dataset that cannot have the fill that the machine list states, or is too small to survey."""

from collections.abc import Iterator

import numpy as np

from feitian_sim.hardware.config import ClusterConfig
from feitian_sim.kernel import ScenarioError, SimulatedError, Simulation
from feitian_sim.kernel.problem import Problem
from feitian_sim.kernel.units import format_rounded_size
from feitian_sim.pangu.config.cell import PanguConfig
from feitian_sim.pangu.dataset import choose_servers, prepare
from feitian_sim.pangu.placement import POLICIES, PlacementPolicy
from feitian_sim.pangu.placement.cluster_view import ClusterView, DiskList
from feitian_sim.pangu.placement.initial_fill import weigh_groups_by_fill
from feitian_sim.pangu.placement.spread import with_spread
from feitian_sim.pangu.risk.low_fill import describe_low_fill
from feitian_sim.runtime.lint import LintContext

#: Differences of fill (ratio) up to this get no warning.
_TOLERANCE = 0.02
#: Replicas for each server in a trial placement, and the most servers (for groups: disks) for which it is quick.
_TRIAL_REPLICAS, _TRIAL_SERVERS = 200, 2000


def fill_is_reproduced(scenario: LintContext) -> Iterator[Problem]:
    """Warn if the dataset's size, the placement policy or its rule keeps machines from their stated fill."""
    cluster, pangu = scenario.cluster, scenario.find_config(PanguConfig)
    used, fills, key = cluster.initial_used_bytes, cluster.initial_fill, ("cluster", "machine_list")
    if used is None or fills is None or not any(used) or pangu is None or pangu.dataset is None:
        return
    raw_bytes = pangu.dataset.bytes * pangu.scheme.width // pangu.scheme.data_count
    if abs(raw_bytes - sum(used)) > _TOLERANCE * sum(used):
        size_key = "bytes" if pangu.dataset.fill is None else "fill"
        yield scenario.create_problem(
            ("pangu", "dataset", size_key),
            f"the dataset takes {format_rounded_size(raw_bytes)} raw, and the column fill of the machine list says "
            f"{format_rounded_size(sum(used))}: each machine's fill is scaled by {raw_bytes / sum(used):.2g}; leave "
            f"{size_key} out to keep it",
        )
    stated = [
        fill for fill, (_, kind) in zip(fills, cluster.inventory.list_servers(), strict=True) if kind.machine.disk_count
    ]
    policy = scenario.create_policy("pangu.placement")
    if policy is None:
        return
    if policy.has_fixed_groups and not (policy.remaps_groups and cluster.initial_disk_fill):
        followers = [name for name, kind in POLICIES.items() if not kind.has_fixed_groups]
        if max(stated) - min(stated) > 2 * _TOLERANCE:
            yield scenario.create_problem(
                ("pangu", "placement"),
                f"this policy decides each machine's share of the dataset, so only the total of the column fill is kept, "
                f"not its range of {min(stated):.0%} to {max(stated):.0%} ({', '.join(followers)} keep that)",
            )
    elif _is_trial_quick(policy, cluster) and (problem := _try_placement(policy, cluster, pangu, used)):
        yield scenario.create_problem(key, problem)


def _is_trial_quick(policy: PlacementPolicy, cluster: ClusterConfig) -> bool:
    has_bulk_method = type(policy).place_many is not PlacementPolicy.place_many
    return has_bulk_method and (cluster.disk_count if policy.has_fixed_groups else cluster.server_count) <= _TRIAL_SERVERS


def _try_placement(policy: PlacementPolicy, cluster: ClusterConfig, pangu: PanguConfig, used: tuple[int, ...]) -> str:
    """Place a small dataset, and describe the machine that is farthest from its fill; empty if all are close."""
    names, kinds = zip(*cluster.inventory.list_servers(), strict=True)
    racks = np.repeat(np.arange(cluster.racks), [len(rack) for rack in cluster.inventory.list_kinds_by_rack()])
    view = ClusterView(
        names,
        racks,
        np.array(cluster.rack_power_domains)[racks],
        [kind.machine.capacity_bytes for kind in kinds],
        [kind.machine.disk_count for kind in kinds],
        np.array(cluster.rack_zones)[racks],
        DiskList.of([[disk.capacity for disk in kind.machine.disk_configs] for kind in kinds], cluster.initial_disk_fill),
    )
    view.alive[:], view.initial_bytes[:] = True, used
    sim, sizes = Simulation(0), np.ones(_TRIAL_REPLICAS * view.count // pangu.scheme.width + 1, dtype=np.int64)
    try:
        policy = with_spread(policy, pangu, view, pangu.scheme)
        prepare(sim, view, policy, pangu.scheme)
        if (groups := weigh_groups_by_fill(policy, view)) is not None:
            rows, weights = view.disk_list.server[groups[0]], groups[1] * len(sizes)
        else:
            stream = sim.stream("pangu.placement", "dataset")
            rows, weights = choose_servers(policy, view, pangu, stream, sizes).astype(np.int64), sizes.astype(np.float64)
    except ScenarioError, SimulatedError:
        # The run reports that in its own terms.
        return ""
    capacity = np.maximum(view.capacity_bytes, 1)
    stated, replica = view.initial_bytes / capacity, sum(used) / (len(sizes) * rows.shape[1]) / capacity
    reached = np.bincount(rows.ravel(), np.repeat(weights, rows.shape[1]), view.count) * replica
    # A few replicas more or less come from the small size of the trial.
    worst = int(np.argmax(np.abs(reached - stated) - 2 * replica))
    if abs(reached[worst] - stated[worst]) <= _TOLERANCE + 2 * replica[worst]:
        return ""
    return (
        f"the placement rule does not allow the stated fill: {names[worst]} starts about {reached[worst]:.0%} full, not "
        f"{stated[worst]:.0%}; check the columns rack and zone, pangu.spread and the redundancy"
    )


def check_survey_fill(scenario: LintContext) -> Iterator[Problem]:
    """Warn if ``pangu.survey`` would report the risks of a nearly empty cluster. Validations are exempt."""
    pangu, cluster = scenario.find_config(PanguConfig), scenario.cluster
    if pangu is None or pangu.survey is None or scenario.source.data.get("validation") is not None:
        return
    if not scenario.is_valid(("pangu",), ("cluster",)):
        return
    if warning := describe_low_fill(pangu, cluster, "loss probabilities, copysets, imbalance and repair times"):
        yield scenario.create_problem(("pangu", "survey"), warning)
