"""Keeps the speeds of the copy loop's links in step with the hardware, and adds them up into pools."""

import numpy as np

from feitian_sim.hardware import Network
from feitian_sim.kernel import SECOND
from feitian_sim.pangu.batched.arrays import Floats, Ints, Numbers
from feitian_sim.pangu.batched.copies.state import NO_LINK, Copies
from feitian_sim.pangu.placement.cluster_view import ClusterView


class LinkSpeeds:
    """Writes ``capacity`` and ``available_ratio`` of ``copies.links``. ``server_of``: the server of each disk."""

    def __init__(self, network: Network, copies: Copies, view: ClusterView, server_of: Numbers) -> None:
        self._hardware = network.links
        self._links = copies.links
        self._view = view
        #: The number of links without the pools.
        self.count = len(network.links.names)
        #: The share of each of those that clients leave to copies and jobs.
        self.left_by_clients = np.ones(self.count)
        # The links that jobs use, and what they leave of that share.
        self._job_links = np.zeros(0, dtype=np.int64)
        self._left_by_jobs = np.zeros(0)
        # The links that the hardware has changed, and those that the loop has yet to see.
        self._changed: dict[int, None] = {}
        self._flagged: list[int] = []
        self._members = np.flatnonzero(self._links["pool"][: self.count] >= self.count)
        self._pools = self._links["pool"][self._members] - self.count
        servers = np.zeros(self.count + 1, dtype=np.int64)
        servers[np.where(copies.disk_links == NO_LINK, self.count, copies.disk_links)] = server_of[:, np.newaxis]
        servers[copies.nic_links] = np.arange(view.count)[:, np.newaxis]
        self._servers = servers[self._members]
        # By link or pool: whether its speed has changed since the last sum. The servers that were alive then.
        self._is_stale = np.ones(len(self._links), dtype=np.bool_)
        self._alive = view.alive.copy()

    @property
    def has_changes(self) -> bool:
        """Whether :meth:`update_capacities` has something to do."""
        return bool(self._changed)

    def note_change(self, link: int) -> None:
        """Record that the capacity of a link of the hardware may have changed."""
        self._changed[link] = None

    def update_capacities(self, now_ns: int) -> bool:
        """Take over the changed capacities, and return whether some link has just lost all of it."""
        if not self._changed:
            return False
        links = self._links
        noted = np.array(list(self._changed))
        self._changed.clear()
        capacities = self._hardware.capacity[noted] / SECOND
        changed = noted[capacities != links["capacity"][noted]]
        links["capacity"][noted] = capacities
        links["has_new_capacity"][changed] = True
        self._flagged += changed.tolist()
        self._is_stale[links["pool"][changed]] = True
        stopped = changed[links["capacity"][changed] == 0]
        links["stopped_ns"][stopped] = now_ns
        return len(stopped) > 0

    def set_available(self, ratios: Floats) -> None:
        """Set the share of each link of the hardware that clients leave to copies."""
        self.left_by_clients[:] = ratios[: self.count]
        self._links["available_ratio"][: self.count] = self.left_by_clients
        self._links["available_ratio"][self._job_links] *= self._left_by_jobs
        self._is_stale[:] = True

    def set_left_by_jobs(self, links: Ints, ratios: Floats) -> None:
        """Set how much of that share jobs leave on these links. They leave all of it on the others."""
        available = self._links["available_ratio"]
        available[self._job_links] = self.left_by_clients[self._job_links]
        available[links] *= ratios
        self._job_links = links
        self._left_by_jobs = ratios
        self._is_stale[:] = True

    def update_pools(self) -> bool:
        """Add up the working links of live servers, and return whether the capacity of some pool has changed.

        Only the pools with a changed member are summed again.
        """
        if not len(self._members):
            return False
        stale, positions = self._take_stale_pools()
        if not len(stale):
            return False
        pools = self._links[self.count :]
        members = self._members[positions]
        pool_of = self._pools[positions]
        capacities = self._links["capacity"][members] * self._alive[self._servers[positions]]
        totals = np.bincount(pool_of, capacities)[stale]
        available = np.bincount(pool_of, capacities * self._links["available_ratio"][members])[stale]
        changed = stale[totals != pools["capacity"][stale]]
        pools["has_new_capacity"][changed] = True
        self._flagged += (self.count + changed).tolist()
        pools["capacity"][stale] = totals
        pools["members"][stale] = np.maximum(np.bincount(pool_of, capacities > 0)[stale], 1)
        pools["available_ratio"][stale] = np.divide(available, totals, out=np.ones(len(stale)), where=totals > 0)
        return len(changed) > 0

    def _take_stale_pools(self) -> tuple[Ints, Ints]:
        """Return the pools that have changed since the last call, and the positions of their links in ``_members``."""
        is_stale = self._is_stale[self.count :]
        has_changed = self._alive != self._view.alive
        if has_changed.any():
            is_stale[self._pools[has_changed[self._servers]]] = True
            self._alive[:] = self._view.alive
        stale = np.flatnonzero(is_stale)
        positions = np.flatnonzero(is_stale[self._pools]) if len(stale) else np.zeros(0, dtype=np.int64)
        is_stale[:] = False
        return stale, positions

    def clear_flags(self) -> None:
        """Record that the loop has seen all new capacities."""
        if self._flagged:
            self._links["has_new_capacity"][self._flagged] = False
            self._flagged = []

    def sum_busy_ns(self) -> Floats:
        """Return the time that copies have taken of each link, with the mean of its pool, as of its last update."""
        busy_ns: Floats = np.zeros(len(self._hardware.capacity))
        busy_ns[: self.count] = self._links["busy_ns"][: self.count]
        is_working = (self._links["capacity"][self._members] > 0) & self._view.alive[self._servers]
        busy_ns[self._members] += self._links["busy_ns"][self.count + self._pools] * is_working
        return busy_ns
