"""``two-choices``: a chunk of a random over-full server goes to the less full of two others."""

from typing import Literal

from pydantic import Field

from feitian_sim.kernel import Ratio, Stream
from feitian_sim.pangu.rebalance.plan import Plan
from feitian_sim.pangu.rebalance.rebalancer import Move, Rebalancer, Situation

#: Planning stops after this many consecutive draws without a move, and one more for each planned move. With a fixed
#: number, chance would end long plans early, so that small chunks would be moved more slowly than large ones.
_TRIES = 64


class TwoChoicesRebalance(Rebalancer):
    """Moves random chunks of over-full servers to the less full of two random targets.

    While a server is more than ``threshold`` above the mean, one such server, a chunk of it and two targets are drawn.
    The chunk goes to the less full target, unless that would become fuller than the source was, or the source emptier
    than the target was.

    Source: Mitzenmacher, "The power of two choices in randomized load balancing", IEEE TPDS 2001, applied to stored data
    instead of arrivals. Expected: no server above the band, at a few more bytes than ``greedy`` and without sorting all
    servers; servers below the band may remain when no server is above it.
    """

    kind: Literal["two-choices"] = "two-choices"
    threshold: Ratio = Field(
        default=0.05,
        gt=0,
        description="A server sheds data while it is this much above the mean use (a share of capacity); default 5%. "
        "Source: half of the HDFS balancer's, since only one side is bounded.",
    )

    def plan(self, situation: Situation) -> list[Move]:
        """Plan random moves until no server is over-full, or too many consecutive attempts find no move."""
        plan = Plan(situation, self.budget_bytes(situation))
        level = plan.mean + self.threshold
        while True:
            servers = plan.with_budget()
            over = servers[plan.view.used_ratio(servers) > level].tolist()
            tries = _TRIES + len(plan.moves) if over else 0
            draws = (_draw(plan, situation.stream.choice(over), situation.stream) for _ in range(tries))
            if (move := next(filter(None, draws), None)) is None:
                return plan.moves
            plan.take(move)


def _draw(plan: Plan, source: int, stream: Stream) -> Move | None:
    chunks, used_bytes, capacity_bytes = plan.chunks(source), plan.view.used_bytes.item, plan.view.capacity_bytes.item
    if not len(chunks):
        return None

    def fill(server: int, added_bytes: int = 0) -> float:
        return float((used_bytes(server) + added_bytes) / capacity_bytes(server))

    chunk = chunks.item(stream.integer(len(chunks)))
    pair = [plan.members.item(stream.integer(len(plan.members))) for _ in range(2)]
    for target in sorted(filter(plan.can_donate, pair), key=fill):
        if fill(target) >= fill(source):
            break
        if (move := plan.find_fitting_move(chunk, source, target)) is not None:
            overshoots = fill(target, move.size_bytes) >= fill(source) or fill(source, -move.size_bytes) < fill(target)
            return None if overshoots else move
    return None
