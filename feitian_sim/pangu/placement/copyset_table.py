"""The copysets of a cluster: the original ones, and the versions of each in which substitutes replace members."""

import math
from collections.abc import Sequence

import numpy as np

from feitian_sim.pangu.placement.cluster_view import ClusterView
from feitian_sim.pangu.placement.mixing import Floats, hash_pairs
from feitian_sim.pangu.placement.policy import Ints


class CopysetTable:
    """Has a row for each version of a copyset, the oldest first. Versions stay, since chunks may still be on them."""

    def __init__(self, servers: int, width: int) -> None:
        #: By row: its servers, the row of its original, that one's share of the data, and whether it keeps the rule.
        self.members: Ints = np.zeros((0, width), dtype=np.int64)
        self.origins: Ints = np.zeros(0, dtype=np.int64)
        self.weights: Floats = np.zeros(0)
        self.is_legal = np.zeros(0, dtype=np.bool_)
        #: By server: the weight of the latest versions that contain it.
        self.loads: Floats = np.zeros(servers)
        # By the row of an original that has substitutes: the row of its latest version.
        self._latest: dict[int, int] = {}

    @property
    def originals(self) -> Ints:
        """The rows of the original copysets."""
        return np.flatnonzero(self.origins == np.arange(len(self.origins)))

    def add(self, sets: Ints, weights: Floats) -> None:
        """Add original copysets, int64[n, width], which keep the rule."""
        self._append(sets, len(self.origins) + np.arange(len(sets)), weights, is_legal=True)
        np.add.at(self.loads, sets, weights[:, np.newaxis])

    def add_version(self, origin: int, members: Ints, *, is_legal: bool) -> None:
        """Make ``members`` the latest version of the copyset in row ``origin``."""
        np.subtract.at(self.loads, self.get_latest(origin), self.weights[origin])
        np.add.at(self.loads, members, self.weights[origin])
        self._latest[origin] = len(self.origins)
        self._append(members[np.newaxis], np.array([origin]), self.weights[[origin]], is_legal=is_legal)

    def _append(self, sets: Ints, origins: Ints, weights: Floats, *, is_legal: bool) -> None:
        self.members = np.vstack([self.members, sets])
        self.origins = np.concatenate([self.origins, origins])
        self.weights = np.concatenate([self.weights, weights])
        self.is_legal = np.concatenate([self.is_legal, np.full(len(sets), is_legal)])

    def get_latest(self, origin: int) -> Ints:
        """Return the servers of the latest version of a copyset."""
        members: Ints = self.members[self._latest.get(origin, origin)]
        return members

    def find_versions(self, holders: Sequence[int]) -> dict[int, list[tuple[int, list[int]]]]:
        """Return, by original, the versions that contain ``holders`` and more: each row and its other servers.

        The latest version comes first. ``holders`` names a server once for each of its pieces, and is not empty.
        """
        versions: dict[int, list[tuple[int, list[int]]]] = {}
        rows = np.flatnonzero(self.members.ravel() == holders[0]) // self.members.shape[1]
        for row in dict.fromkeys(rows[::-1].tolist()):
            others = self.members[row].tolist()
            for server in holders:
                if server not in others:
                    break
                others.remove(server)
            else:
                if others:
                    versions.setdefault(self.origins.item(row), []).append((row, others))
        return dict(sorted(versions.items()))

    def choose_substitute(self, view: ClusterView, origin: int, candidates: Ints) -> int:
        """Return the candidate that is a substitute in this copyset already, or else the one that will be the emptiest.

        The fill of a server includes the data that it is still to receive as a substitute. What it holds beyond its
        copysets counts in whole copysets, so that a few chunks do not decide where a copyset goes.
        """
        known = np.intersect1d(candidates, np.setdiff1d(self.get_latest(origin), self.members[origin]))
        if len(known):
            return int(known[0])
        mean_weight = math.fsum(self.weights[self.originals]) / len(self.originals)
        # Substitutes may not have received their data yet, so their loads would make all other servers seem too full.
        original_weight = math.fsum(self.weights[self.originals] * view.alive[self.members[self.originals]].sum(axis=1))
        bytes_per_weight = max(1, int(view.used_bytes[view.alive].sum())) / max(mean_weight, original_weight)
        excess = np.maximum(0.0, view.used_bytes[candidates] / bytes_per_weight - self.loads[candidates])
        weights = self.loads[candidates] + np.rint(excess / mean_weight) * mean_weight
        fills = (weights + self.weights[origin]) / view.capacity_bytes[candidates]
        emptiest = candidates[fills == fills.min()]
        return int(emptiest[hash_pairs(emptiest, np.array([origin])).argmin()])
