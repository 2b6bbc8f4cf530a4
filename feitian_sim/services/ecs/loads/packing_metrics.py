"""Metrics of ``instance-packing`` loads, computed from host utilisation at the end of each load."""

from collections.abc import Callable

import numpy as np

from feitian_sim.kernel.measures.metric import Direction, Measured, Metric, Tables, compute_ratio, select_rows


def _sum_at_end(column: str, of: str = "") -> Callable[[Tables], Measured]:
    """Return a function that sums ``column`` over the final facts of all packing loads.

    If ``of`` is given, the result is divided by the sum of that column.
    """

    def measure(tables: Tables) -> Measured:
        ends = select_rows(tables.columns("ecs.packing"), is_end=True)
        if not ends:
            return None
        total = float(np.sum(ends[column]))
        return compute_ratio(total, float(np.sum(ends[of]))) if of else total

    return measure


def _build_metric(
    name: str, label: str, better: Direction, what: str, column: str, of: str = "", *, headline: bool = False
) -> Metric:
    """Build a packing metric: the total of ``column``, or its ratio to the column ``of`` if given."""
    return Metric(
        f"ecs.packing_{name}",
        "ratio" if of else "",
        f"{what}, at the end of an instance-packing load (ecs.packing: {column}{' / ' if of else ''}{of}).",
        _sum_at_end(column, of),
        label=f"{label} in packing",
        category="share" if of else "total",
        better=better,
        headline=headline,
    )


PACKING_METRICS: tuple[Metric, ...] = (
    _build_metric("placed_count", "VMs placed", "higher", "Instances that found a host", "placed"),
    _build_metric(
        "rejected_count", "VMs rejected", "lower", "Instances for which no host had room", "rejected", headline=True
    ),
    _build_metric(
        "used_hosts_count",
        "peak hosts used",
        "lower",
        "Peak number of hosts that had instances",
        "peak_used_hosts",
        headline=True,
    ),
    _build_metric(
        "cpu_ratio",
        "vCPUs allocated",
        "higher",
        "Share of the vCPUs allocated to instances",
        "sold_millicores",
        "millicores",
        headline=True,
    ),
    _build_metric(
        "memory_ratio",
        "memory allocated",
        "higher",
        "Share of the memory that instances have",
        "sold_memory_bytes",
        "memory_bytes",
    ),
    _build_metric(
        "gpu_ratio",
        "GPUs allocated",
        "higher",
        "Share of the GPUs that instances have",
        "sold_gpu_thousandths",
        "gpu_thousandths",
        headline=True,
    ),
    _build_metric(
        "stranded_cpu_ratio",
        "vCPUs stranded",
        "lower",
        "Fragmentation: share of the vCPUs that are free and that the next instance cannot use, as an expected value",
        "stranded_millicores",
        "millicores",
    ),
    _build_metric(
        "stranded_gpu_ratio",
        "GPUs stranded",
        "lower",
        "Fragmentation: share of the GPUs that are free and that the next instance cannot use, as an expected value",
        "stranded_gpu_thousandths",
        "gpu_thousandths",
    ),
)
