"""Keepalive: how a long call detects that its peer is gone without waiting for the deadline.

Operating systems probe silent connections. A call ends with ``reset`` if its peer is out of reach for the keepalive
time, or if the peer is back and does not know the connection because its machine has restarted. Successful probes
change nothing, so the model sends none: the timers run only while a peer is out of reach.
"""

from collections.abc import Iterable

from feitian_sim.hardware import Network
from feitian_sim.kuafu.call import CallError, PendingCall


class Keepalive:
    """Checks the peers of all pending calls when the data centre's state changes."""

    def __init__(self, network: Network, keepalive_ns: int) -> None:
        self._network = network
        self._keepalive_ns = keepalive_ns
        #: Whether any peer was ever out of reach. Before that, new calls need no check of their peer.
        self.troubled = False

    def review(self, calls: Iterable[PendingCall]) -> None:
        """Start timers for peers that are out of reach, and cancel those of peers that are reachable again."""
        self.troubled = True
        for call in calls:
            self.consider(call)

    def consider(self, call: PendingCall) -> None:
        """Start or cancel one call's keepalive timer, depending on whether its peer is reachable."""
        if not call.peer.up:
            call.broken = True
        network, here = self._network, call.caller.machine
        if network.is_fault_free and call.suspicion is None and not call.broken and here.up:
            return
        # No probe is acknowledged if the path is cut or clogged in either direction.
        in_reach = network.reachable(here, call.peer) and network.connected(call.peer, here)
        if not in_reach or network.clogged(here, call.peer):
            if call.suspicion is None:
                call.suspicion = call.caller.owner.start_timer(self._keepalive_ns, self._give_up, call)
        elif call.broken:
            call.caller.owner.call_later(0, self._give_up, call)
        elif call.suspicion is not None:
            call.suspicion.cancel()
            call.suspicion = None

    @staticmethod
    def _give_up(call: PendingCall) -> None:
        call.caller.fail_call(call.number, CallError("reset", call.address, "out of reach"))
