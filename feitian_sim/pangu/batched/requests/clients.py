"""The clients of closed loads. Each starts a request when its last one has ended and its pause is over.

Requests are drawn in advance (:mod:`feitian_sim.pangu.batched.loads.closed_loads`), for whichever client is next.
"""

from feitian_sim.kernel.jit.compiled import compiled, inlined
from feitian_sim.pangu.batched.arrays import Ints
from feitian_sim.pangu.batched.requests.state import THINKING, Leg, Traffic
from feitian_sim.pangu.batched.requests.timers import allocate_leg, free_leg, schedule


@inlined
def think(traffic: Traffic, load: int, worker: int, until_ns: int) -> None:
    """Let a client pause."""
    leg = allocate_leg(traffic, request=-1)
    leg.state = THINKING
    leg.load = load
    leg.worker = worker
    schedule(traffic, leg.number, until_ns)


@compiled(lambda _traffic, _load, _first, times_ns: 10 * len(times_ns))
def start_clients(traffic: Traffic, load: int, first: int, times_ns: Ints) -> None:
    """Start the clients from number ``first`` on at these times. Each needs an unused leg."""
    for number in range(len(times_ns)):
        think(traffic, load, first + number, times_ns[number])


@inlined
def take_request(traffic: Traffic, leg: Leg) -> int:
    """End a client's pause, and return the row of its request in ``supply``; -1 if it stops or has to wait for one."""
    load = traffic.loads[leg.load]
    now_ns = traffic.progress.now_ns
    if load.started >= load.allowed:
        free_leg(traffic, leg)
        return -1
    if load.next_row == load.end_row:
        if now_ns >= load.supplied_ns:
            traffic.progress.starved_load = leg.load
        schedule(traffic, leg.number, max(now_ns, load.supplied_ns))
        return -1
    arrival = traffic.supply[load.next_row]
    arrival.start_ns = now_ns
    arrival.worker = leg.worker
    arrival.client = traffic.noticed_ns.shape[1] + leg.worker % traffic.settings.client_machines
    load.next_row += 1
    load.started += 1
    free_leg(traffic, leg)
    return load.next_row - 1
