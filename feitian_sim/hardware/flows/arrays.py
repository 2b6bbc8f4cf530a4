"""Arrays that describe a network's flows and links to the compiled solver, and the meaning of their rows.

Most are two-dimensional, a row per attribute, so that a compiled function takes few arrays. They lie in memory column by
column (Fortran order), since the solver reads most attributes of a flow or link together. The flows of a link lie side by
side, because a large solve spends most of its time scanning them.
"""

from typing import NamedTuple

import numpy as np
import numpy.typing as npt

Ints = npt.NDArray[np.int64]
Floats = npt.NDArray[np.float64]
#: Numbers of flows or links. They are unsigned, so that compiled code does not check them for negative indices.
Indices = npt.NDArray[np.uint32]
#: No link or position: a link that the members do not cross, the bottleneck of a flow at its cap.
NONE = -1
#: Finish time of a flow that never ends.
NEVER = 2**63 - 1

#: Rows of ``flow_ints``: where the flow's path starts in ``paths``, and its length; the link that limits it (its
#: bottleneck); 1 while it is being solved for; the time to which its remaining bytes refer.
FIRST, LENGTH, BOUND, IS_MEMBER, SINCE_NS = range(5)
#: Rows of ``flow_floats``; rates and caps (which may be inf) in bytes per second. MAXIMUM: the flow's rate if it were
#: alone, the minimum of its cap and its links. BEFORE: its rate before it was solved for.
RATE, REMAINING, WEIGHT, CAP, MAXIMUM, BEFORE = range(6)
#: Rows of ``link_ints``: where the link's flows start and end in ``lists``, oldest first, and where the room for them
#: ends; its number in a solve, or NONE; 1 when the link cannot limit any flow, because it carries all that its flows
#: could ever have. While a region is solved: the state of the link, and how many of its flows are growing.
HEAD, TAIL, ROOM, LOCAL, IS_FREE, STATE, GROWING = range(7)
#: States: no flow of the region crosses the link; some do; and the flows that it limited are all in the region.
UNUSED, USED, HAS_ROOM = NONE, 0, 1
#: Rows of ``link_floats``, while a region is solved: the capacity left for the growing flows, the sum of their weights,
#: the link's share when a flow last chose its bottleneck, and the smallest share with which the link is in the heap.
LEFT, DEMAND, SEEN_AT, WAITS_AT = range(4)
#: In place of the share seen last: it has fallen since.
FALLEN = -1.0


class Net(NamedTuple):
    """A network's flows and links as arrays, one column per flow or link.

    ``flow_ints`` int64[5, flows], ``flow_floats`` float64[6, flows], ``link_ints`` int64[7, links], ``link_floats``
    float64[4, links]: the rows are named above. ``finish_ns`` int64[flows]: NEVER in a slot without a moving flow.
    ``paths``: the links of each flow. ``lists``: the flows of each link; its first element counts the elements after it
    that have been allotted. ``capacity`` float64[links], bytes per second; ``maximum`` float64[links], the sum of the
    highest possible rates of the flows on each link. ``heap_share`` and ``heap_entry``: room for the heap of a region's
    links and caps. Without a whole solve, a capacity may fall when a flow starts on its link, and rise up to
    ``max_capacity`` when one ends.
    """

    flow_ints: Ints
    flow_floats: Floats
    finish_ns: Ints
    paths: Indices
    lists: Indices
    link_ints: Ints
    capacity: Floats
    max_capacity: Floats
    maximum: Floats
    link_floats: Floats
    heap_share: Floats
    heap_entry: Ints
