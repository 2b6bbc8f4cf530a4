"""Lets clients find silent servers by the calls that they make between windows.

A client avoids a server for a while after one call has failed. If it learned only from simulated calls, it would find
each server later by the factor of their weight, and too many requests would wait for a timeout.
"""

import numpy as np

from feitian_sim.kernel import SECOND, Stream, portable_math
from feitian_sim.pangu.batched.arrays import Floats, Ints
from feitian_sim.pangu.batched.cell import BatchedCell
from feitian_sim.pangu.batched.loads.mean_load import Demand
from feitian_sim.pangu.batched.requests.state import Traffic


class SkippedCalls:
    """Draws the calls of open loads to silent servers as Poisson arrivals, as if all files were equally popular."""

    def __init__(self, cell: BatchedCell, stream: Stream) -> None:
        self._cell = cell
        self._stream = stream

    def draw(self, traffic: Traffic, load: int, demand: Demand, *, from_ns: int, until_ns: int) -> None:
        """Record in ``traffic`` which servers the load numbered ``load`` finds silent between two real times."""
        if not len(traffic.silent) or not traffic.settings.avoid_ns:
            return
        callers, rates = self._estimate_rates(traffic, load, demand)
        servers = traffic.silent[rates > 0]
        mean_ns = SECOND / rates[rates > 0]
        timeouts_ns = find_timeouts_ns(traffic, load)[rates > 0]
        avoid_ns = traffic.settings.avoid_ns
        pairs = np.ix_(callers, servers)
        noticed_ns = traffic.noticed_ns[pairs]
        is_due = np.ones(noticed_ns.shape, dtype=np.bool_)
        while is_due.any():
            trusted_ns = np.maximum(np.where(noticed_ns > 0, noticed_ns + avoid_ns, 0), from_ns)
            waits = -portable_math.logs(1.0 - self._stream.uniforms(is_due.size)).reshape(is_due.shape)
            called_ns = trusted_ns + np.minimum(waits * mean_ns, until_ns).astype(np.int64)
            is_due &= called_ns < until_ns
            noticed_ns = np.where(is_due, called_ns + timeouts_ns, noticed_ns)
        traffic.noticed_ns[pairs] = noticed_ns
        suspect_until_ns = traffic.machines["suspect_until_ns"]
        suspect_until_ns[servers] = np.maximum(suspect_until_ns[servers], noticed_ns.max(axis=0) + avoid_ns)

    def _estimate_rates(self, traffic: Traffic, load: int, demand: Demand) -> tuple[Ints, Floats]:
        """Return a load's callers as rows of ``noticed_ns``, and the calls per second of one to each silent server."""
        table = self._cell.table
        master = len(traffic.noticed_ns) - 1
        clients = np.arange(load, master, len(traffic.loads))
        if traffic.loads[load].is_write:
            rates = demand.rate * traffic.machines["write_share"][traffic.silent]
            if table.scheme.is_code:
                return clients, rates / len(clients)
            # The master calls the primary of each new chunk, and then avoids it for all clients.
            return np.array([master]), rates / table.scheme.width
        listed = table.sum_by_server(table.arrays.held)
        for server in self._cell.silent:
            listed[server] += sum(table.weigh(groups) for groups in self._cell.unreported.get(server, ()))
        shares = listed[traffic.silent] / max(1, int(listed.sum()))
        return clients, demand.rate * demand.accesses * shares / len(clients)


def find_timeouts_ns(traffic: Traffic, load: int) -> Ints:
    """Return the time after which a call of a load fails, for each silent server."""
    settings = traffic.settings
    max_ns = min(settings.deadline_ns, settings.attempt_timeout_ns or settings.deadline_ns)
    if traffic.loads[load].is_write:
        max_ns = min(max_ns, settings.call_deadline_ns)
    timeouts_ns: Ints = np.minimum(traffic.machines["fails_after_ns"][traffic.silent], max_ns)
    return timeouts_ns
