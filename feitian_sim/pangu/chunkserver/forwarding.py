"""The primary of a stripe under ``pangu.client.via_primary``: it stands between a client and the stripe's pieces.

It stores and forwards, as a primary OSD of Ceph does with each object: it has all data of a write before it sends a
piece, and all pieces of a read before it answers. The client evaluates the replies of the pieces.
"""

from collections.abc import Callable
from functools import partial

from feitian_sim.hardware import Machine, Network
from feitian_sim.kuafu import Endpoint, IncomingCall
from feitian_sim.pangu.chunkserver.replica_reads import INLINE_BYTES
from feitian_sim.pangu.messages.chunks import ChunkPulled
from feitian_sim.pangu.messages.permissions import READ_CHUNK, WRITE_CHUNK
from feitian_sim.pangu.messages.stripes import ForwardReads, ForwardWrites, PiecesForwarded

Replies = dict[int, object]


class Forwarding:
    """Forwards the reads and writes of stripes at one chunk-server process. ``timeout_ns``: of the call for a piece."""

    def __init__(self, endpoint: Endpoint, network: Network, address_of: Callable[[int], str], timeout_ns: int) -> None:
        self._endpoint = endpoint
        self._network = network
        self._address_of = address_of
        self._timeout_ns = timeout_ns
        endpoint.serve(ForwardReads, self._serve_reads, READ_CHUNK)
        endpoint.serve(ForwardWrites, self._serve_writes, WRITE_CHUNK)

    def _serve_writes(self, call: IncomingCall) -> None:
        scatter = partial(self._call_pieces, call, lambda replies: call.reply(PiecesForwarded(replies)))
        self._transfer(call, call.machine, self._endpoint.machine, scatter)

    def _serve_reads(self, call: IncomingCall) -> None:
        self._call_pieces(call, partial(self._return_data, call))

    def _return_data(self, call: IncomingCall, replies: Replies) -> None:
        request: ForwardReads = call.message
        if not any(isinstance(reply, ChunkPulled) for reply in replies.values()):
            call.reply(PiecesForwarded(replies))
        elif request.traffic_class == "online" and request.size_bytes <= INLINE_BYTES:
            call.reply(PiecesForwarded(replies, inline_bytes=request.size_bytes))
        else:
            self._transfer(call, self._endpoint.machine, call.machine, partial(call.reply, PiecesForwarded(replies)))

    def _call_pieces(self, call: IncomingCall, then: Callable[[Replies], object]) -> None:
        request: ForwardReads | ForwardWrites = call.message
        replies: Replies = {}

        def record_reply(piece: int, reply: object) -> None:
            replies[piece] = reply
            if len(replies) == len(request.pieces):
                then(replies)

        for piece, message in request.pieces.items():
            ended = partial(record_reply, piece)
            address = self._address_of(request.servers[piece])
            call.depend_on(self._endpoint.call(address, message, self._timeout_ns, ended, ended))

    def _transfer(self, call: IncomingCall, source: Machine, target: Machine, then: Callable[[], object]) -> None:
        flow = self._network.transfer(
            source,
            target,
            call.message.size_bytes,
            traffic_class=call.message.traffic_class,
            owner=self._endpoint.owner,
            on_done=lambda _: then(),
            on_fail=lambda _, reason: call.fail(f"the transfer failed: {reason}"),
        )
        call.mark_streaming(flow)
