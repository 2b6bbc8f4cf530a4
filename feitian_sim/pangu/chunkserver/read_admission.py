"""Admission control of a chunk server's reads (``pangu.admission``).

A rejected reader tries the next replica. Writes are exempt, since a replica that rejects one is removed from its chunk.
So are background reads, such as those of repair, which have their own limits.
"""

from feitian_sim.kuafu import Endpoint, IncomingCall
from feitian_sim.kuafu.endpoint import Handler
from feitian_sim.pangu.messages.blocks import BlocksRefused, ReadBlocks
from feitian_sim.pangu.messages.chunks import PullChunk, PullRefused
from feitian_sim.runtime.admission import HandlerAdmission, HandlerAdmissionConfig

OVERLOADED = "the chunk server is overloaded"


class ReadAdmission(HandlerAdmission):
    """The read threads of one chunk-server process. Create it after the read handlers are registered."""

    def __init__(self, endpoint: Endpoint, config: HandlerAdmissionConfig) -> None:
        super().__init__(endpoint, config, _reject, "chunk_server")
        endpoint.decorate(PullChunk, self)
        endpoint.decorate(ReadBlocks, self)

    def submit(self, handler: Handler, call: IncomingCall) -> None:
        """Start, queue or reject a read."""
        request = call.message
        if isinstance(request, PullChunk) and (request.into_disk or request.traffic_class == "background"):
            handler(call)
        else:
            super().submit(handler, call)

    def classify_call(self, call: IncomingCall) -> int:
        """Reads of about the same length take about the same time."""
        return int(call.message.length_bytes).bit_length()

    def on_disk_lost(self) -> None:
        """Free the threads of block reads: those on the failed disk are never answered, and the others end soon."""
        for call in [call for call in self.in_service if isinstance(call.message, ReadBlocks)]:
            self.release(call)


def _reject(call: IncomingCall) -> None:
    call.reply(PullRefused(OVERLOADED) if isinstance(call.message, PullChunk) else BlocksRefused(OVERLOADED))
