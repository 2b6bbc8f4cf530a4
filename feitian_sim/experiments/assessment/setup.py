"""Describes what the scenario states about a design: its hardware, data, placement, prices and repair throttle."""

from __future__ import annotations

from feitian_sim.experiments.answer.text import describe_cluster, describe_redundancy, name_placement
from feitian_sim.experiments.assessment.model import Setup
from feitian_sim.hardware import ClusterConfig
from feitian_sim.kernel.number_format import DOLLARS, counted, format_quantity
from feitian_sim.pangu.config.cell import PanguConfig
from feitian_sim.pangu.config.throttle import UNLIMITED, Throttle
from feitian_sim.pangu.placement.hashed_groups import HashedGroupsPlacement
from feitian_sim.scenario import Loaded

#: The main setting of a placement policy is the first of these options that it has.
_MAIN_SETTINGS = {
    "scatter_width": "scatter width {}",
    "cell_size": "cells of {} servers",
    "machine_window": "window of {} machines",
    "sample": "least full of {} servers",
    "choices": "least full of {} servers",
    "preference": "preference {} for the emptier server",
}


def describe_setup(loaded: Loaded) -> Setup:
    """Return the phrases for a scenario with a dataset."""
    cluster = loaded.scenario.cluster
    pangu = loaded.scenario.pangu
    assert pangu is not None
    assert pangu.dataset is not None
    return Setup(
        hardware=_describe_hardware(cluster),
        data=f"{format_quantity(pangu.dataset.bytes, 'B')}, {describe_redundancy(pangu)}",
        placement=_describe_placement(loaded, pangu),
        prices=_describe_prices(cluster),
        throttle=_describe_throttle(cluster, pangu),
    )


def _describe_hardware(cluster: ClusterConfig) -> str:
    machines = [kind.machine for kind in cluster.kinds if kind.machine.disk_count]
    sizes = _format_range([disk.capacity for machine in machines for disk in machine.disk_configs], "B")
    nics = _format_range([machine.nic for machine in machines], "bit/s")
    return f"{describe_cluster(cluster)}, {counted(cluster.disk_count, 'disk')} of {sizes}, NICs of {nics}"


def _format_range(values: list[int], unit: str) -> str:
    ends = (min(values, default=0), max(values, default=0))
    return " to ".join(dict.fromkeys(format_quantity(end, unit) for end in ends))


def _describe_placement(loaded: Loaded, pangu: PanguConfig) -> str:
    name = name_placement(pangu)
    if any(part.key == "pangu.placement" for part in loaded.policies):
        # The options of a user's class have no known meaning.
        return name
    policy = loaded.create_policy("pangu.placement")
    if isinstance(policy, HashedGroupsPlacement):
        if getattr(policy, "map", None) and not policy.groups:
            return f"{name} (imported map)"
        group_count = policy.count_groups(loaded.scenario.cluster.disk_count, pangu.scheme.width)
        return f"{name} ({counted(group_count, 'placement group')})"
    settings = (text.format(value) for key, text in _MAIN_SETTINGS.items() if (value := getattr(policy, key, None)))
    return next((f"{name} ({setting})" for setting in settings), name)


def _describe_prices(cluster: ClusterConfig) -> str:
    costs = cluster.costs
    machine = format_quantity(costs.machine_usd, DOLLARS)
    disk = format_quantity(costs.raw_tb_usd, DOLLARS)
    energy = format_quantity(costs.kwh_usd, DOLLARS)
    lifetime = f"{costs.life_years:g} year{'s' * (costs.life_years != 1)}"
    return (
        f"{machine} per machine and {disk} per raw TB, over {lifetime}; "
        f"{energy} per kWh, times {costs.power_usage_effectiveness:g} for cooling"
    )


def _describe_throttle(cluster: ClusterConfig, pangu: PanguConfig) -> str:
    throttle = Throttle.for_cluster(pangu.limits_by_section["repair"], cluster, pangu.scheme.repair_read_count)
    in_cluster = f" and {throttle.cluster_slots:,} in the cluster" if throttle.cluster_slots < UNLIMITED else ""
    rate = format_quantity(throttle.mean_rate_bps / 8, "B/s")
    return f"{counted(throttle.mean_slots, 'concurrent repair')} per server{in_cluster}, each at up to {rate}"
