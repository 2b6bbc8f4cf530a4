"""Bulk placement and repair under a spread rule, for the policies that sample servers.

The loop is the equivalent of :meth:`SpreadRule.completed`. It draws servers until one has the lowest cost that any could
have, and only scans all servers if a few draws fail.
"""

from collections.abc import Callable, Sequence

import numpy as np
import numpy.typing as npt

from feitian_sim.kernel import Stream
from feitian_sim.kernel.jit.compiled import allocating, compiled
from feitian_sim.pangu.placement.cluster_view import ClusterView
from feitian_sim.pangu.placement.policy import Ints, Sampling, Servers
from feitian_sim.pangu.placement.rule import BITS, ILLEGAL, LEVELS, NEVER, SpreadRule, get_domains

#: Draws for a server before all are scanned.
_TRIES = 24
#: Random numbers that are drawn at once.
_DRAWS = 1 << 20


def place_by_rule(
    rule: SpreadRule,
    sampling: Sampling,
    view: ClusterView,
    width: int,
    stream: Stream,
    sizes: Ints,
    one: Callable[[ClusterView, int], Sequence[int]],
) -> Servers:
    """Place chunks of ``sizes`` bytes in turn, counting the space of each: int32[chunks, width].

    ``one(view, size)`` places a chunk for which the loop finds no legal servers; it may raise PlacementImpossible.
    """
    filling, rows = view.copy(), np.empty((len(sizes), width), dtype=np.int32)
    row, sizes = 0, sizes.astype(np.int64)
    while (
        row := _run(
            rule=rule,
            sampling=sampling,
            view=filling,
            free=filling.candidates(),
            rows=rows,
            row=row,
            given=0,
            sizes=sizes,
            stream=stream,
        )
    ) < len(rows):
        rows[row] = one(filling, int(sizes[row]))
        np.add.at(filling.used_bytes, rows[row], sizes[row])
        row += 1
    return rows


def repair_by_rule(
    rule: SpreadRule, sampling: Sampling, view: ClusterView, free: Ints, holders: Ints, stream: Stream
) -> Ints:
    """Return a server of ``free`` for each row of ``holders``: a legal one, else the most even one, else -1."""
    rows = np.column_stack([holders, np.full(len(holders), -1)]).astype(np.int32)
    _run(
        rule=rule,
        sampling=sampling,
        view=view,
        free=free.astype(np.int64),
        rows=rows,
        row=0,
        given=holders.shape[1],
        sizes=np.zeros(len(rows), np.int64),
        stream=stream,
    )
    return rows[:, -1].astype(np.int64)


def _run(
    rule: SpreadRule,
    sampling: Sampling,
    view: ClusterView,
    free: Ints,
    rows: Servers,
    row: int,
    given: int,
    sizes: Ints,
    stream: Stream,
) -> int:
    """Fill ``rows`` from ``row`` on, after their ``given`` columns; return the first row that has no legal servers."""
    domain = np.column_stack([get_domains(view, level) for level in rule.limits]).astype(np.int64)
    # By level: its limit, its place in a cost, and its domains that have a free server.
    levels = np.array(
        [
            (limit, BITS * (len(LEVELS) - 1 - LEVELS.index(level)), len(np.unique(domain[free, at])))
            for at, (level, limit) in enumerate(rule.limits.items())
        ]
    )
    is_free = np.zeros((int(domain.max()) + 1, len(levels)), dtype=np.int64)
    is_free[domain[free], np.arange(len(levels))] = 1
    per_row = (rows.shape[1] - given) * (sampling.choices + 1)
    reserve = per_row * (_TRIES + 1)
    servers = free, domain, levels, is_free, rule.slots(view), view.rack, view.used_bytes, view.capacity_bytes
    stuck = not len(free)
    while row < len(rows) and not stuck:
        draws = stream.uniforms(min(_DRAWS, 2 * per_row * (len(rows) - row)) + reserve)
        done, stuck = _fill(rows[row:], given, sizes[row:], draws, reserve, rule.even, *servers, *sampling)
        row += done
    return row


@compiled(lambda _rows, _given, _sizes, draws, *_: 8 * len(draws))
@allocating
def _fill(
    rows: Servers,
    given: int,
    sizes: Ints,
    draws: npt.NDArray[np.float64],
    reserve: int,
    even: bool,
    free: Ints,
    domain: Ints,
    levels: Ints,
    is_free: Ints,
    slots: Ints,
    rack: Servers,
    used: Ints,
    capacity: Ints,
    choices: int,
    preference: float,
    tolerance: float,
    pairs: bool,
) -> tuple[int, bool]:
    """Fill rows until the draws run out; return how many, and whether the next has no legal servers."""
    width, depth, drawn = rows.shape[1], len(levels), 0
    held = np.zeros_like(is_free)
    # By level: how many domains with a free server hold each number of pieces.
    holding = np.zeros((depth, width + 2), np.int64)
    price = np.zeros((depth, width + 2), np.int64)
    for level in range(depth):
        holding[level, 0] = levels[level, 2]
        for count in range(width + 2):
            price[level, count] = (max(count + 1 - levels[level, 0], 0) * ILLEGAL + count * even) << levels[level, 1]
    best_ones = np.empty(len(free), np.int64)

    def count_in(server: int, change: int) -> None:
        for level in range(depth):
            at = domain[server, level]
            holding[level, held[at, level]] -= is_free[at, level]
            held[at, level] += change
            holding[level, held[at, level]] += is_free[at, level]

    def compute_cost(server: int, row: int, place: int) -> int:
        here, cost = held[server, depth - 1], 0
        if here >= slots[server] or capacity[server] - used[server] < (here + 1) * sizes[row]:
            return 2 * NEVER
        for level in range(depth):
            cost += price[level, held[domain[server, level], level]]
        # The lowest bit is HDFS's preference: the second replica on another rack, and the third beside it.
        if pairs and 0 < place < 3:
            beside = place == 2 and rack[rows[row, 0]] != rack[rows[row, 1]]
            return 2 * cost + int((rack[server] == rack[rows[row, place - 1]]) != beside)
        return 2 * cost

    for row in range(len(rows)):
        if drawn + reserve > len(draws):
            return row, False
        for place in range(given):
            count_in(rows[row, place], 1)
        place = given
        while place < width:
            bound = 0
            for level in range(depth):
                count = 0
                while not holding[level, count]:
                    count += 1
                bound += 2 * price[level, count]
            if pairs and place == 2 and rack[rows[row, 0]] != rack[rows[row, 1]]:
                # If the rule prefers all other racks to that of the second replica, every best server has the bit.
                near = 0
                for level in range(depth - 1):
                    near += 2 * price[level, held[domain[rows[row, 1], level], level]]
                bound += near > bound
            best, found = -1, 0
            for _choice in range(choices):
                other = -1
                for _try in range(0 if found else min(_TRIES, len(free) // 4)):
                    server = free[int(draws[drawn] * len(free))]
                    drawn += 1
                    if compute_cost(server, row, place) == bound:
                        other = server
                        break
                if other < 0 and not found:
                    bound = 2 * NEVER
                    for server in free:
                        cost = compute_cost(server, row, place)
                        if cost < bound:
                            bound, found = cost, 0
                        if cost == bound:
                            best_ones[found] = server
                            found += 1
                if other < 0:
                    other = best_ones[int(draws[drawn] * found)]
                    drawn += 1
                if best < 0:
                    best = other
                    continue
                gap = np.float64(used[best]) / capacity[best] - np.float64(used[other]) / capacity[other]
                if gap != 0.0 and abs(gap) >= tolerance:
                    drawn += preference < 1.0
                    if (gap > 0.0) == (preference >= 1.0 or draws[drawn - 1] < preference):
                        best = other
            if bound >= 2 * (NEVER if given else ILLEGAL):
                break
            rows[row, place] = best
            count_in(best, 1)
            place += 1
        for counted in range(place):
            count_in(rows[row, counted], -1)
        if place < width and not given:
            return row, True
        for place in range(0 if given else width):
            used[rows[row, place]] += sizes[row]
    return len(rows), False
