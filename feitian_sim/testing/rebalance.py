"""Contract test for rebalancers: the rules that every rebalancer must keep.

``check_rebalancer(MyRebalancer())`` raises AssertionError that says which rule was broken, and on which cluster. Every
move must be possible and keep the placement rule. No server gets more moves than its bandwidth allows. No server
becomes fuller than the fullest was, or emptier than the emptiest. The same situation gives the same moves, and the
moves come to an end.
"""

from collections.abc import Callable, Iterator, Sequence

import numpy as np

from feitian_sim.kernel import MIB, SECOND, Simulation
from feitian_sim.pangu.placement import PlacementPolicy, create_placement_policy
from feitian_sim.pangu.placement.cluster_view import ClusterView
from feitian_sim.pangu.rebalance import Move, Rebalancer, Situation, keeps_rule
from feitian_sim.process_lock import hold_process_lock
from feitian_sim.testing.placement import cluster

_CHUNK = 10 * MIB
_MAX_ROUNDS = 400
_NARROW_CHUNKS = 4


class ModelCluster:
    """In-memory cluster model that provides a rebalancer's input and applies its moves, without a simulation."""

    def __init__(self, view: ClusterView, holders: Sequence[Sequence[int]], policy: PlacementPolicy) -> None:
        self.view = view
        self.policy = policy
        self.holders = [tuple(int(server) for server in servers) for servers in holders]
        self.lengths = np.full(len(holders), _CHUNK, dtype=np.int64)
        #: Bytes moved so far.
        self.moved_bytes = 0
        for servers in self.holders:
            view.used_bytes[list(servers)] += _CHUNK

    @classmethod
    def filled(cls, view: ClusterView, chunks: int, policy: PlacementPolicy, *, on: Sequence[int]) -> ModelCluster:
        """Build a cluster with ``chunks`` triple-replicated chunks, placed by ``policy`` on the servers ``on``."""
        closed = view.accepting.copy()
        view.accepting[:] = False
        view.accepting[list(on)] = True
        stream = Simulation(seed=2).stream("testing.rebalance", "fill")
        policy.prepare(view, 3, stream)
        placed = policy.place_many(view, chunks, 3, stream, np.full(chunks, _CHUNK, dtype=np.int64))
        view.accepting[:] = closed
        return cls(view, placed.tolist(), policy)

    def situation(self, *, seed: int = 1, degraded: int = 0, moves: Sequence[Move] = ()) -> Situation:
        """The present state, as a rebalancer sees it."""
        return Situation(
            view=self.view.copy(),
            policy=self.policy,
            lengths=self.lengths,
            chunks_on=lambda server: np.array(
                [chunk for chunk, servers in enumerate(self.holders) if server in servers], dtype=np.int64
            ),
            holders=lambda chunk: self.holders[chunk],
            moves=tuple(moves),
            degraded=degraded,
            stream=Simulation(seed=seed).stream("testing.rebalance"),
        )

    def execute(self, moves: Sequence[Move]) -> None:
        """Apply the moves."""
        for move in moves:
            self.holders[move.chunk] = tuple(
                move.target if server == move.source else server for server in self.holders[move.chunk]
            )
            self.view.used_bytes[move.source] -= move.size_bytes
            self.view.used_bytes[move.target] += move.size_bytes
            self.moved_bytes += move.size_bytes

    def settle(self, rebalancer: Rebalancer, each: Callable[[], None] = lambda: None) -> int:
        """Plan and apply moves until none remain, and return the number of rounds.

        Raises AssertionError if the rebalancer does not converge.
        """
        for done in range(_MAX_ROUNDS):
            moves = rebalancer.plan(self.situation(seed=done))
            if not moves:
                return done
            self.execute(moves)
            each()
        raise AssertionError(f"{rebalancer!r} still moves chunks after {_MAX_ROUNDS} rounds")

    def ratios(self) -> np.ndarray:
        """Return the disk utilization of each live server that has disks and accepts data."""
        members = self.view.alive & self.view.accepting & (self.view.capacity_bytes > 0)
        found: np.ndarray = self.view.used_ratio()[members]
        return found

    def worst(self) -> float:
        """Return the largest deviation from the mean disk utilization among live servers that accept data."""
        members = self.view.alive & self.view.accepting & (self.view.capacity_bytes > 0)
        mean = self.view.used_bytes[members].sum() / self.view.capacity_bytes[members].sum()
        return float(np.abs(self.ratios() - mean).max())


@hold_process_lock()
def check_rebalancer(rebalancer: Rebalancer) -> None:
    """Raises AssertionError when ``rebalancer`` breaks the contract of :class:`Rebalancer`."""
    # Once as it is, and once with so little bandwidth that bandwidth limits the plan.
    narrow_bps = _NARROW_CHUNKS * _CHUNK * 8 * SECOND // rebalancer.interval + 1
    for variant in (rebalancer, rebalancer.model_copy(update={"bandwidth": narrow_bps})):
        _check_on_clusters(variant)


def _check_on_clusters(rebalancer: Rebalancer) -> None:
    for what, paper in _build_clusters():
        where = f"{rebalancer!r} on {what}"
        before, used = paper.ratios(), paper.view.used_bytes.copy()
        situation = paper.situation()
        seen = situation.view.used_bytes.copy()
        moves = rebalancer.plan(situation)
        assert (situation.view.used_bytes == seen).all(), f"{where}: planning changed the view"
        assert rebalancer.plan(paper.situation()) == moves, f"{where}: the same draws gave other moves"
        _check_moves(rebalancer, paper, moves, where)
        paper.execute(moves)
        assert paper.view.used_bytes.sum() == used.sum(), f"{where}: bytes appeared or disappeared"
        after = paper.ratios()
        assert after.max() <= before.max() + 1e-9, f"{where}: a server is fuller than any was"
        assert after.min() >= before.min() - 1e-9, f"{where}: a server is emptier than any was"
        paper.settle(rebalancer)


def _check_moves(rebalancer: Rebalancer, paper: ModelCluster, moves: Sequence[Move], where: str) -> None:
    view, taken = paper.view, np.zeros(paper.view.count, dtype=np.int64)
    assert len({move.chunk for move in moves}) == len(moves), f"{where}: a chunk moves twice"
    for move in moves:
        holders = paper.holders[move.chunk]
        assert move.source in holders, f"{where}: {move} from a server without the chunk"
        assert move.target not in holders, f"{where}: {move} to a server that has the chunk"
        usable = view.alive[[move.source, move.target]] & view.accepting[[move.source, move.target]]
        assert usable.all(), f"{where}: {move} uses a server that is dead or drained"
        after = [move.target if server == move.source else server for server in holders]
        assert keeps_rule(paper.policy, view, holders, after), f"{where}: {move} breaks the placement rule"
        taken[[move.source, move.target]] += move.size_bytes
    budget_bytes = rebalancer.budget_bytes(paper.situation())
    assert (taken <= budget_bytes).all(), f"{where}: the moves exceed a server's bandwidth"
    room = view.capacity_bytes - view.used_bytes
    for server in {move.target for move in moves}:
        arriving = sum(move.size_bytes for move in moves if move.target == server)
        leaving = sum(move.size_bytes for move in moves if move.source == server)
        assert arriving - leaving <= room[server], f"{where}: server {server} is filled beyond its capacity"


def _build_clusters() -> Iterator[tuple[str, ModelCluster]]:
    policy = create_placement_policy("pangu")
    yield "a cluster in balance", ModelCluster.filled(cluster([4] * 5), 200, policy, on=range(20))
    old = [server for server in range(20) if server % 4 != 3]
    yield "a cluster with a new server in each rack", ModelCluster.filled(cluster([4] * 5), 300, policy, on=old)
    yield "a cluster with a new rack", ModelCluster.filled(cluster([4] * 5), 300, policy, on=range(16))
    uneven = cluster([4] * 5)
    uneven.capacity_bytes[::4] *= 3
    yield (
        "a cluster of unequal servers",
        ModelCluster.filled(uneven, 300, create_placement_policy("random"), on=range(20)),
    )
    partly = cluster([4] * 5)
    with_unavailable = ModelCluster.filled(partly, 300, policy, on=old)
    partly.alive[3] = False
    partly.accepting[7] = False
    yield "a cluster with one new server dead and one drained", with_unavailable
    three = cluster([2, 2, 4])
    yield "a cluster of three racks", ModelCluster.filled(three, 100, create_placement_policy("rack-spread"), on=range(8))
    full = ModelCluster.filled(cluster([4] * 5), 300, policy, on=old)
    full.view.capacity_bytes[3::4] = _CHUNK * 2
    yield "a cluster whose new servers have room for two chunks", full
