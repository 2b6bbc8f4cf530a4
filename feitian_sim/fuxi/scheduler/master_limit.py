"""The limit on the resources of job masters, so that queued jobs cannot take the cluster from the workers.

A job is *admitted* before its master is placed, and counts until it ends, so a master that restarts does not wait again.
The other jobs wait in the scheduler's order. As with YARN's ``maximum-am-resource-percent``, each quota group can run
one job, and can use the share of its own minimum whatever other groups do. Services are exempt.
"""

from collections.abc import Sequence

from feitian_sim.fuxi.scheduler.allocations import ELASTIC, MASTER, UNADMITTED, App, Unit
from feitian_sim.fuxi.scheduler.locality_tree import LocalityTree
from feitian_sim.fuxi.scheduler.quota import Group, add


class MasterLimit:
    """Admits jobs while their masters take at most ``share`` of each resource in ``totals``."""

    def __init__(self, tree: LocalityTree, totals: Sequence[int], groups: Sequence[Group], share: float) -> None:
        self._tree = tree
        self._totals = totals
        self._share = share
        #: The resources of the masters of admitted jobs, in all and by quota group.
        self.used = [0] * len(totals)
        self.used_by = {group: [0] * len(totals) for group in groups}

    def request(self, master: Unit) -> None:
        """Admit the job of ``master`` if no other waits and the limit allows it; otherwise mark it as waiting."""
        if master.app.is_admitted or master.app.is_service:
            return
        if not self._tree.queues[UNADMITTED].wait_queues and self._has_room(master):
            self.admit(master.app)
        elif master.queue != UNADMITTED:
            self._tree.leave(master)
            master.queue = UNADMITTED

    def admit(self, app: App) -> None:
        """Count the master of ``app``, whatever the limit."""
        master = app.units.get(MASTER)
        if master is not None and not (app.is_admitted or app.is_service or app.ended):
            self._count(master, 1)
            if master.queue != ELASTIC:
                self._tree.leave(master)
                master.queue = ELASTIC
                self._tree.settle(master)

    def release(self, app: App) -> None:
        """Stop counting the master of a job that has ended."""
        if app.is_admitted:
            self._count(app.units[MASTER], -1)

    def admit_next(self) -> Unit | None:
        """Admit the first waiting job for which there is room, and return its master."""
        heads = [master for group in self.used_by if (master := self._tree.find_first(UNADMITTED, group)) is not None]
        master = min(filter(self._has_room, heads), key=self._tree.compute_precedence, default=None)
        if master is not None:
            self.admit(master.app)
        return master

    def _count(self, master: Unit, count: int) -> None:
        master.app.is_admitted = count > 0
        add(self.used, master.shape, count)
        add(self.used_by[master.group], master.shape, count)

    def _has_room(self, master: Unit) -> bool:
        group, of_group = master.group, self.used_by[master.group]

        def is_within(used: Sequence[int], whole: Sequence[int]) -> bool:
            return all(used[place] + amount <= self._share * whole[place] for place, amount in master.shape.needs)

        if not any(of_group):
            return True
        if group.maximum is not None and not is_within(of_group, group.maximum):
            return False
        return is_within(self.used, self._totals) or is_within(of_group, group.minimum)
