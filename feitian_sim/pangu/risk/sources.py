"""Failure sources: each describes a scenario fault by its rate and the disks that one event fails.

A source affects *failure domains* independently. A domain has *members* (disks, machines or racks), some of which fail in
each event. Disks that fail individually are domains with one member each. A burst that fails 1 % of the machines is one
domain whose members are all machines.
"""

from dataclasses import dataclass
from functools import cached_property
from typing import Literal

import numpy as np
import numpy.typing as npt

from feitian_sim.kernel import Stream

Ints = npt.NDArray[np.int64]
Floats = npt.NDArray[np.float64]
#: Number of bins of the horizon; a rate is constant within a bin.
BINS = 64
#: A distribution of times is stored as the quantiles at the midpoints of this many cells.
QUANTILES = 4096
#: The ends of the cells as shares: equal ones, or ever narrower ones towards the tail. A cycle draws each cell as often
#: as any other, so narrow cells make long times likely: a few of them cause most losses.
EVEN = np.arange(QUANTILES + 1) / QUANTILES
TAILED = 1 - (1 - EVEN) * (1 - EVEN)


def compute_midpoints(cells: Floats) -> Floats:
    """Return the midpoints of the intervals whose boundaries are ``cells``."""
    return (cells[1:] + cells[:-1]) / 2


def draw_cells(cells: Floats, stream: Stream, count: int) -> tuple[Ints, Floats]:
    """Draw ``count`` quantile intervals uniformly, and return their indexes and likelihood ratios."""
    drawn = (stream.uniforms(count) * QUANTILES).astype(np.int64)
    return drawn, (cells[drawn + 1] - cells[drawn]) * QUANTILES


@dataclass(frozen=True, eq=False)
class Source:
    """A source of failures, with its rate and the disks that it affects.

    ``effect``: a *loss* destroys all data on the failed disk, machine or rack; *damage* silently destroys one fragment;
    an *outage* makes it unreadable for ``down_s``. A loss with ``down_s`` also takes the rest of its domain offline.
    """

    name: str
    effect: Literal["loss", "damage", "outage"]
    unit: Literal["disk", "machine", "rack"]
    #: Expected failure events per domain in each bin of the horizon: float64[BINS].
    injections: Floats
    #: The member of each disk, int64[disks], or -1; and the domain of each member, int64[members].
    member: Ints
    domain: Ints
    #: Members that fail per event in each domain, int64[domains]; if None, each fails with probability ``chance``.
    taken: Ints | None
    chance: float = 1.0
    #: Quantiles of the length of an outage, in the cells :data:`TAILED`: float64[QUANTILES].
    down_s: Floats | None = None
    #: The times of its failure events, if they are scheduled and not random.
    times_s: tuple[float, ...] = ()
    #: Quantiles of the time until a lost member is replaced, as ``down_s``; infinite for never, None for at once.
    replace_s: Floats | None = None

    @cached_property
    def sizes(self) -> Ints:
        """The number of disks, machines or racks in each failure domain."""
        return np.bincount(self.domain)

    @property
    def mean_replace_s(self) -> float:
        """The mean time until a lost disk, machine or rack is replaced; infinite for never."""
        return 0.0 if self.replace_s is None else float((self.replace_s * np.diff(TAILED)).sum())

    @property
    def expected_failures(self) -> float:
        """The expected number of events within the horizon that fail one given member."""
        taken_ratio = self.chance if self.taken is None else float(self.taken.sum() / self.sizes.sum())
        return float(self.injections.sum()) * taken_ratio

    @property
    def is_single(self) -> bool:
        """Whether each disk, machine or rack fails independently of the others."""
        return len(self.sizes) == len(self.domain) and self.taken is not None

    def destroys_racks(self, rack_of_disk: Ints) -> bool:
        """Return whether each event destroys a whole rack or more. A rack's only machine fails as a machine."""
        if self.effect != "loss" or self.unit == "rack":
            return self.effect == "loss"
        takes_whole_domains = self.chance == 1 if self.taken is None else bool((self.taken == self.sizes).all())
        if self.is_single or not takes_whole_domains:
            return False
        domain_of_disk = np.where(self.member >= 0, self.domain[self.member], -1)
        racks, domains = np.unique([rack_of_disk, domain_of_disk], axis=1)
        is_undivided = np.bincount(racks)[racks] == 1
        return bool((domains[is_undivided] >= 0).any())

    def compute_next_chance(self, domains: Ints, checked: Ints, hits: Ints) -> Floats:
        """Return the probability that an event fails the next device, given ``hits`` failures among ``checked``."""
        if self.taken is None:
            return np.full(domains.shape, self.chance)
        chances: Floats = np.clip((self.taken[domains] - hits) / np.maximum(self.sizes[domains] - checked, 1), 0, 1)
        return chances

    def draw_all_failed(self, hit: Ints, spared: Ints, stream: Stream) -> Ints:
        """Sample all devices that an event fails, including ``hit`` (one failure domain) but not ``spared``."""
        if self.is_single:
            return hit
        domain = self.domain[hit[0]]
        free = self.domain == domain
        free[hit] = free[spared] = False
        others = np.flatnonzero(free)
        draws = stream.uniforms(len(others))
        if self.taken is None:
            return np.concatenate([hit, others[draws < self.chance]])
        more = int(self.taken[domain]) - len(hit)
        if more <= 0 or more >= len(others):
            return hit if more <= 0 else np.concatenate([hit, others])
        return np.concatenate([hit, others[draws <= np.partition(draws, more - 1)[more - 1]]])

    def list_disks(self, members: Ints) -> Ints:
        """Return the disks that belong to these failure-domain members (disks, machines or racks)."""
        return np.flatnonzero(np.isin(self.member, members))
