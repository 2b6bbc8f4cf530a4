"""The solver's passes over all flows or links, each in two forms with the same result.

The plain solver leaves a long pass to numpy. The compiled solver uses the loops of :data:`LOOPS` in their place.
"""

from __future__ import annotations

import numpy as np

from feitian_sim.hardware.flow_arrays import FINISH_NS, HEAD, IS_FREE, NEVER, NONE, PLACE, TAIL, Ints, Net

#: Up to so many flows a loop is faster than numpy.
_FEW = 32


def close_up(net: Net, order: Ints) -> int:
    """Close the gaps of ``order``, and record each flow's position; returns how many flows are left."""
    if len(order) <= _FEW:
        return _close_up(net, order)
    slots = np.asarray(order)
    flows = slots.compress(slots != NONE)
    slots[: len(flows)] = flows
    np.asarray(net.flow_ints)[PLACE][flows] = np.arange(len(flows))
    return len(flows)


def earliest_finish(net: Net, flows: Ints) -> tuple[int, int]:
    """The earliest finish time of ``flows``, and how many have none because they stand still."""
    if len(flows) <= _FEW:
        return _earliest_finish(net, flows)
    finish_ns = np.asarray(net.flow_ints)[FINISH_NS].take(flows)
    return int(finish_ns.min()), int(np.count_nonzero(finish_ns == NEVER))


def clear_links(net: Net) -> None:
    """Empty the lists of all links."""
    link_ints = np.asarray(net.link_ints)
    link_ints[HEAD] = link_ints[TAIL] = NONE
    link_ints[IS_FREE] = 0
    np.asarray(net.most).fill(0.0)


def _close_up(net: Net, order: Ints) -> int:
    flows = 0
    for flow in order:
        if flow != NONE:
            order[flows] = flow
            net.flow_ints[PLACE, flow] = flows
            flows += 1
    return flows


def _earliest_finish(net: Net, flows: Ints) -> tuple[int, int]:
    earliest, still = NEVER, 0
    for flow in flows:
        finish_ns = net.flow_ints[FINISH_NS, flow]
        earliest = min(earliest, finish_ns)
        still += finish_ns == NEVER
    return earliest, still


def _clear_links(net: Net) -> None:
    for link in range(len(net.capacity)):
        net.link_ints[HEAD, link] = net.link_ints[TAIL, link] = NONE
        net.link_ints[IS_FREE, link] = 0
        net.most[link] = 0.0


#: Each pass with its form as a loop.
LOOPS = ((close_up, _close_up), (earliest_finish, _earliest_finish), (clear_links, _clear_links))
