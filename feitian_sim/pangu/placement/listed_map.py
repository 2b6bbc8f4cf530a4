"""The groups of a real cluster, as ``pangu.placement.map`` lists them. Hashing decides what is not listed."""

from functools import cached_property

import numpy as np

from feitian_sim.kernel import ScenarioError
from feitian_sim.pangu.config.listed_groups import ListedGroups
from feitian_sim.pangu.placement.cluster_map import Base, ClusterMap
from feitian_sim.pangu.placement.policy import Ints, Mask, Servers, mask_all_distinct


class ListedMap(ClusterMap):
    """The ``listed`` groups on the cluster of ``hashing``. Raises ScenarioError if they do not fit it."""

    def __init__(self, hashing: ClusterMap, listed: ListedGroups) -> None:
        super().__init__(hashing.view, hashing.shape)
        self._hashing = hashing
        self.listed = listed
        self._check()
        is_listed = np.isin(np.arange(self.view.count), self.server_of[listed.start])
        is_added = self.present & ~is_listed & listed.has_added_machines
        #: For the start and each listed change: a mask of its usable disks, and its groups.
        self.states = [(self.present[self.disks.server], self._extend(listed.start, self.present, is_added))]
        for change, disks in listed.after.items():
            is_in = self.present[self.disks.server]
            is_in[list(change.joined)] = True
            members = np.isin(np.arange(self.view.count), self.disks.server[is_in])
            is_in[list(change.out)] = False
            self.states.append((is_in, self._extend(disks, members, is_added)))

    def hash_groups(self, members: Mask, groups: Ints, is_in: Mask) -> Servers:
        """See :meth:`.ClusterMap.hash_groups`."""
        return self._hashing.hash_groups(members, groups, is_in)

    @cached_property
    def start(self) -> Base:
        """The listed groups."""
        return self.states[0][1]

    def grow(self, members: Mask) -> Base:
        """Return the listed groups of these members, or else give each new server the pieces that hash to it."""
        listed = self._find_state(members, members[self.disks.server])
        return listed or self._extend(self.start.table.disks, members, members & ~self.present)

    def find_base(self, members: Mask, is_in: Mask) -> Base:
        """Return the nearest listed state, if one has all disks that are in."""
        return self._find_state(members, is_in) or self.find_whole(members)

    def recompute(self, base: Base, groups: Ints, is_in: Mask) -> Servers:
        """Keep the disks that are in, and replace each other one by the first legal disk that hashing gives the group."""
        disks = base.table.disks[groups]
        disks[~is_in[disks]] = -1
        for candidates in self.hash_groups(base.members, groups, is_in).T:
            rows = np.flatnonzero((disks < 0).any(axis=1) & (disks != candidates[:, np.newaxis]).all(axis=1))
            completed = disks[rows]
            completed[np.arange(len(rows)), completed.argmin(axis=1)] = candidates[rows]
            is_legal = self.constraints.hold(completed)
            disks[rows[is_legal]] = completed[is_legal]
        return disks

    def _find_state(self, members: Mask, is_in: Mask) -> Base | None:
        """Return the listed state with the fewest disks that has all those ``is_in``, and only ``members``."""
        states = [
            (disks, base) for disks, base in self.states if disks[is_in].all() and members[self.disks.server[disks]].all()
        ]
        return min(states, key=lambda state: int(state[0].sum()))[1] if states else None

    def _extend(self, disks: Servers, members: Mask, is_new: Mask) -> Base:
        """Return the groups ``disks`` after the servers ``is_new`` have taken the pieces that hash to them."""
        if not is_new.any():
            return self.create_base(members, disks, disks)
        disks = disks.copy()
        hashed = self.hash_groups(members, np.arange(len(disks)), members[self.disks.server])
        for place, targets in enumerate(hashed.T):
            left = np.flatnonzero(np.r_[is_new, False][self.server_of[targets]] & (disks >= 0).all(axis=1))
            for replaced in np.roll(np.arange(self.shape.width), -place):
                moved = disks[left]
                moved[:, replaced] = targets[left]
                is_legal = mask_all_distinct(moved) & self.constraints.hold(moved)
                disks[left[is_legal]] = moved[is_legal]
                left = left[~is_legal]
        return self.create_base(members, disks, disks)

    def _check(self) -> None:
        listed = self.listed
        servers = self.server_of[listed.start]
        if len(absent := servers[~self.present[servers]]):
            raise ScenarioError(
                f"{listed.path}: {self.view.names[absent[0]]} has groups at the start, but joins later: name it in the "
                "column `in` of the rows that use it"
            )
        for disks in (listed.start, *listed.after.values()):
            if not (is_legal := self.constraints.hold(disks)).all():
                raise ScenarioError(
                    f"{listed.path}: group {listed.names[is_legal.argmin()]!r} breaks the spread rule {self.shape.rule}: "
                    "set pangu.spread to the failure domain of the real cluster, or remove pangu.placement.map"
                )
