"""Datagrams: one-way messages without a connection, as in UDP.

They need no handshake and no credit, and are never repeated. The network may lose, duplicate and reorder them. They pay
for the proxies' threads like other messages, and their senders are authenticated in the same way, as with DTLS.
"""

from feitian_sim.kuafu.call import Envelope, Request
from feitian_sim.kuafu.connection import ConnectionEnd


class DatagramEnd(ConnectionEnd):
    """The way of the datagrams from one proxy to another. Its connection is never opened, and never breaks."""

    __slots__ = ()

    def query(self, request: Request) -> None:
        """Send a datagram."""
        self._send(request)

    def _transmit(self, envelope: Envelope) -> None:
        envelope.request.stage = "in-transit"
        self._carry(envelope, self._occupy_sender(), self._deliver_datagram, self._deliver_datagram)

    def on_lost(self, envelope: Envelope) -> None:
        """Record that a datagram is no longer on the network."""
        envelope.request.stage = "at-rest"

    def _deliver_datagram(self, envelope: Envelope) -> None:
        envelope.request.stage = "at-rest"
        if self.far.alive:
            self._deliver_without_credit(envelope)
