"""The price and the annual cost of a cluster, from the configured prices."""

from feitian_sim.hardware.config import ClusterConfig, MachineConfig
from feitian_sim.hardware.power.models import interpolate_watts

_HOURS_PER_YEAR = 8766


def compute_half_load_watts(machine: MachineConfig) -> float:
    """Return the power in watts of a machine and its disks at 50 % CPU and disk utilization."""
    disks = sum(group.count * interpolate_watts(group.config.watts, 0.5) for group in machine.disk_groups)
    return interpolate_watts(machine.power.curve, 0.5) + disks


def price_usd(cluster: ClusterConfig) -> float:
    """Cost of all machines and disks (US dollars), each kind at its own price where it has one."""
    return sum(kind.count * cluster.costs.price_machine(kind.bought) for kind in cluster.kinds)


def estimate_usd_per_year(cluster: ClusterConfig) -> float:
    """Annual cost of the cluster: machines and disks over their lifetime, and power at half load, with cooling."""
    costs = cluster.costs
    watts = sum(kind.count * compute_half_load_watts(kind.machine) for kind in cluster.kinds)
    power = watts / 1000 * _HOURS_PER_YEAR * costs.power_usage_effectiveness * costs.kwh_usd
    return price_usd(cluster) / costs.life_years + power
