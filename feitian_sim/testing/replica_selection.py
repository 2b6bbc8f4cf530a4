"""Contract test for replica selection policies."""

from collections import deque
from copy import deepcopy

from feitian_sim.kernel import MILLISECOND, ScenarioError, Simulation
from feitian_sim.pangu.reads.replica_selection import Outcome, ReadResult, Replica, ReplicaSelector, order_servers
from feitian_sim.process_lock import hold_process_lock

_SERVERS = 12
_OUTCOMES: tuple[Outcome, ...] = ("served", "served", "served", "rejected", "failed", "cancelled")


@hold_process_lock()
def check_replica_selector(selector: ReplicaSelector) -> None:
    """Check a selector on overlapping reads of 1 to 9 replicas, with hedged requests and every outcome.

    Each order has every replica once, and depends only on the input and ``stream``. Objects share no state.
    """
    try:
        first, second = _collect_replica_orders(deepcopy(selector)), _collect_replica_orders(deepcopy(selector))
    except ScenarioError as error:
        raise AssertionError(str(error)) from None
    assert first == second, "two copies order the same input differently: keep state in the object, and use only `stream`"


def _collect_replica_orders(selector: ReplicaSelector) -> list[list[int]]:
    sim = Simulation(seed=1)
    inputs, stream = sim.stream("testing.reads"), sim.stream("testing.replica_selection")
    in_flight: deque[tuple[int, int]] = deque()
    orders = []
    for number in range(500):
        now_ns = number * MILLISECOND
        servers = inputs.permutation(_SERVERS)[: inputs.choice((1, 2, 3, 3, 9))].tolist()
        orders.append(order_servers(selector, [Replica(server, server % 4) for server in servers], now_ns, stream))
        # No request, one, or a hedged one too.
        for server in orders[-1][: number % 3]:
            selector.sent(server, now_ns)
            in_flight.append((server, now_ns))
        while len(in_flight) > 8:
            server, sent_ns = in_flight.popleft()
            selector.ended(ReadResult(server, inputs.choice(_OUTCOMES), now_ns - sent_ns, 4096), now_ns)
    return orders
