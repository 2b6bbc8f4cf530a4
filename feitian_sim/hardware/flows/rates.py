"""The entry point of the flow rate solver."""

from collections.abc import Collection

import numpy as np

from feitian_sim.hardware.flows import incremental_rates
from feitian_sim.hardware.flows.arrays import Net
from feitian_sim.hardware.flows.incremental_rates import needs_order


def update(
    net: Net, order: Collection[int], started: Collection[int], ended: list[int], whole: bool, relist: bool, now_ns: int
) -> tuple[int, int]:
    """Update rates and finish times, as :func:`feitian_sim.hardware.flows.incremental_rates.update` says."""
    flows = len(order)
    slots = [*started, *ended, *order] if needs_order(flows, whole, relist) else [*started, *ended]
    return incremental_rates.update(
        net, flows, np.array(slots, np.int64), len(started), len(ended), whole, relist, now_ns
    )
