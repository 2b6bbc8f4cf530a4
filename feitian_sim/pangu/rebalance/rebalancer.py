"""The interface of rebalancers, which choose replicas to move from fuller servers to emptier ones.

A rebalancer gets a :class:`Situation` and returns moves; it has no clock and never waits. The master calls it at most
once per ``interval`` (:mod:`.planner`), starts its moves as concurrency limits allow, and discards those not started by
the next call. Moves have
their own concurrency and bandwidth limits. A server that is repairing takes part in no move, so that repair goes first.
"""

from abc import abstractmethod
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, field
from typing import Annotated

import numpy as np
import numpy.typing as npt
from pydantic import Field

from feitian_sim.kernel import SECOND, Bandwidth, Duration, Stream, StrictModel, mark_as_text
from feitian_sim.kernel.settings.marks import Acts
from feitian_sim.pangu.config.throttle import Throttle, ThrottleConfig
from feitian_sim.pangu.placement.cluster_view import ClusterView
from feitian_sim.pangu.placement.policy import PlacementPolicy

Ints = npt.NDArray[np.int64]
_MAX_BUDGET_BYTES = 1 << 62


@dataclass(frozen=True, slots=True)
class Move:
    """The move of one replica from ``source`` to ``target``."""

    chunk: int
    source: int
    target: int
    size_bytes: int


class FailedPairs:
    """Remembers the pairs of source and target between which the placement rule has allowed no move.

    Such a pair is left out of the next 8 plans, then of 64, and so on.
    """

    def __init__(self) -> None:
        #: The number of the present plan.
        self.plans = 0
        # By pair: the last plan that leaves it out, and how many do.
        self._pairs: dict[tuple[int, int], tuple[int, int]] = {}

    def __contains__(self, pair: tuple[int, int]) -> bool:
        return pair in self._pairs and self.plans <= self._pairs[pair][0]

    def add(self, pair: tuple[int, int]) -> None:
        """Record that the pair has failed in the present plan."""
        skipped = 8 * self._pairs.get(pair, (0, 1))[1]
        self._pairs[pair] = self.plans + skipped, skipped

    def clear(self) -> None:
        """Forget all failures."""
        self._pairs.clear()


@dataclass(frozen=True, slots=True)
class Situation:
    """The input of a rebalancer; read-only."""

    #: Servers, as full as they will be when the moves in progress have ended.
    view: ClusterView
    #: The rule that replicas must obey after each move.
    policy: PlacementPolicy
    #: Bytes of each chunk.
    lengths: Ints
    #: Chunks that can be moved away from a server now: sealed, with all replicas, and not being moved already.
    chunks_on: Callable[[int], Ints]
    #: Servers with a replica of a chunk; of a coded one, with any piece of its stripe.
    holders: Callable[[int], tuple[int, ...]]
    #: Moves in progress.
    moves: Sequence[Move]
    #: Number of under-replicated chunks.
    degraded: int
    #: Draws for rebalancers that need some.
    stream: Stream
    #: The rule for the holders of a chunk, where stripes have one of their own.
    policy_of: Callable[[int], PlacementPolicy] | None = None
    #: The chunks of a chunk's stripe, itself included. Only one of them can move at a time.
    members: Callable[[int], Sequence[int]] = lambda chunk: (chunk,)
    #: Pairs of servers that earlier plans have tried in vain. A rebalancer may add to them.
    failed: FailedPairs = field(default_factory=FailedPairs)
    #: The slots and rates of the moves; None for those that the rebalancer states.
    throttle: Throttle | None = None
    #: Yields ``chunks_on`` a server in random order, without the cost of listing them all; None if the model cannot.
    draw_chunks: Callable[[int], Iterator[int]] | None = None


class DiskBalance(StrictModel):
    """Moving replicas between the disks of one server, without the master."""

    threshold: float = Field(
        default=0.1,
        gt=0,
        le=1,
        description="A disk's use may differ by this much (a share of its capacity, no unit) from that of all disks of "
        "its server; default 0.1. Source: dfs.disk.balancer.plan.threshold.percent of HDFS, 10 %.",
    )
    bandwidth: Annotated[Bandwidth, Acts.THROTTLE] = Field(
        default=mark_as_text("10MB/s"),
        gt=0,
        description="Bandwidth limit of moves between a server's disks; default 10MB/s. Source: "
        "dfs.disk.balancer.max.disk.throughputInMBperSec of HDFS.",
    )
    interval: Annotated[Duration, Acts.PAUSE] = Field(
        default=mark_as_text("1m"),
        gt=0,
        description="How often a server checks its disks; default 1m. Source: as pangu.rebalance.interval.",
    )


class Rebalancer(ThrottleConfig):
    """The base class of rebalancers; its fields are the options.

    Subclasses define ``plan``. Test a custom rebalancer with ``feitian_sim.testing``.
    """

    interval: Annotated[Duration, Acts.PAUSE] = Field(
        default=mark_as_text("1m"),
        gt=0,
        description="How often the master plans moves, unless most of the last plan still waits; default 1m. Source: "
        "mgr/balancer/sleep_interval of Ceph, 60 s.",
    )
    disks: DiskBalance | None = Field(
        default=None, description="Balancing between the disks of each server; default none."
    )

    @abstractmethod
    def plan(self, situation: Situation) -> list[Move]:
        """Return the moves to start, most useful first; deterministic for a given input and random stream."""

    def placement(self, policy: PlacementPolicy) -> PlacementPolicy:
        """Return the placement policy for new and repaired replicas; by default ``policy`` unchanged."""
        return policy

    @property
    def active(self) -> bool:
        """Whether it ever plans moves; if not, the master never calls it."""
        return True

    def budget_bytes(self, situation: Situation) -> Ints:
        """Return the maximum bytes of moves that each server can start within an interval: int64[servers].

        This is its bandwidth times the interval, plus one chunk per concurrent move, which may finish in a later
        interval. The budget only bounds the size of a plan; the concurrency and rate limits enforce the bandwidth.
        """
        largest_bytes = int(situation.lengths.max(initial=0))
        throttle = situation.throttle or Throttle.for_rebalancer(self, situation.view)
        slot_bps = np.minimum(throttle.rates_bps, (throttle.shared_bps or np.inf) / throttle.server_slots)
        slot_bytes = slot_bps / 8 * (self.interval / SECOND) + largest_bytes
        budgets: Ints = np.minimum(throttle.server_slots * slot_bytes, _MAX_BUDGET_BYTES).astype(np.int64)
        return budgets


def keeps_rule(policy: PlacementPolicy, view: ClusterView, before: Sequence[int], after: Sequence[int]) -> bool:
    """Return whether changing a chunk's servers from ``before`` to ``after`` is an acceptable placement.

    ``after`` must obey the placement rule or, if ``before`` breaks it too, span at least as many racks and power domains,
    with no more in the fullest rack. Under a spread rule, it must be no further from the rule than ``before``.
    """
    if policy.satisfied(view, after):
        return True
    if policy.satisfied(view, before):
        return False
    if policy.rule is not None:
        return bool(policy.rule.excess(view, [after])[0] <= policy.rule.excess(view, [before])[0])
    if np.bincount(view.rack[list(after)]).max() > np.bincount(view.rack[list(before)]).max():
        return False
    return all(
        len(np.unique(domain[list(after)])) >= len(np.unique(domain[list(before)]))
        for domain in (view.rack, view.power_domain)
    )
