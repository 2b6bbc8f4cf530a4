"""Publishes, at the end of a run without a spread rule, how many repaired chunks break their policy's own rule."""

from functools import partial

import numpy as np

from feitian_sim.kernel import Simulation
from feitian_sim.pangu.facts.core import Repair
from feitian_sim.pangu.facts.moves import Misplaced
from feitian_sim.pangu.master.context import MasterContext
from feitian_sim.pangu.observer.masters import Masters
from feitian_sim.pangu.placement.own_rule import count_misplaced
from feitian_sim.pangu.placement.policy import Ints


class MisplacedRepairs:
    """Remembers the repaired chunks, and checks them in the table of the last active master."""

    def __init__(self, sim: Simulation, masters: Masters) -> None:
        self._sim = sim
        self._masters = masters
        self._repaired: set[int] = set()
        sim.facts.subscribe(Repair, lambda _, fact: self._repaired.add(fact.chunk))

    def emit(self) -> None:
        """Publish the count, unless it is zero."""
        core = self._masters.core
        # Under a spread rule, the master publishes its own count.
        if core is None or core.context.locations.unchecked is not None:
            return
        context = core.context
        table = context.state.chunks
        firsts = sorted({context.list_members(chunk)[0] for chunk in self._repaired if table.knows(chunk)})
        # By whether they are coded, and by their full number of pieces.
        alike: dict[tuple[bool, int], list[int]] = {}
        for chunk in firsts:
            width = len(context.list_members(chunk)) * context.count_wanted(chunk)
            alike.setdefault((table.is_coded(chunk), width), []).append(chunk)
        count = sum(
            count_misplaced(
                context.get_policy(chunks[0]), context.view, np.array(chunks), partial(_locate, context, width)
            )
            for (_, width), chunks in alike.items()
        )
        if count:
            self._sim.emit(Misplaced(count))


def _locate(context: MasterContext, width: int, chunks: Ints) -> tuple[Ints, Ints]:
    rows = [row for row in map(context.list_holders, chunks.tolist()) if len(row) == width]
    return np.array(rows, dtype=np.int64), np.ones(len(rows), dtype=np.int64)
