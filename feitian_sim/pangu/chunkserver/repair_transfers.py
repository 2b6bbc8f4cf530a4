"""The transfers that rebuild a piece of a stripe, along the trees of its repair plan (:mod:`..repair_plan`).

The target requests each slice from its children in that slice's tree. A helper requests it from its own children and
from its own disk, combines the results on one core, and sends the sum. If there is only one slice, a leaf streams it
from its disk instead. Each read and each hop of one repair carries one slice at a time, in order, so that slices form a
pipeline. A failure travels to the target with the servers at fault, and the master plans the repair again without them.
Slices that were requested before the failure are not cancelled.
"""

from collections import deque
from collections.abc import Callable
from dataclasses import replace
from functools import partial

from feitian_sim.hardware import Network
from feitian_sim.kernel import SECOND
from feitian_sim.kuafu import CallError, Endpoint, IncomingCall
from feitian_sim.pangu.config.cell import PanguConfig
from feitian_sim.pangu.facts.core import REPAIR_READ
from feitian_sim.pangu.messages.chunks import ChunkPulled, PullChunk, PullRefused
from feitian_sim.pangu.messages.master import CloneFailed
from feitian_sim.pangu.messages.permissions import BE_SERVER
from feitian_sim.pangu.messages.stripes import CombineSlice, RebuildPiece, SliceCombined
from feitian_sim.pangu.reads.piece_reads import Pieces
from feitian_sim.pangu.recovery.repair_plan import TARGET, Tree

#: Further timeout of the last hop of a slice, as a multiple of the duration of all reads at their rate.
_TIMEOUT = 5
#: The start of an attempt, its chunk and target; a helper, and whether its data is read (or else sent on).
_Lane = tuple[int, int, int, int, bool]


class RepairTransfers:
    """Gathers and forwards the slices of repairs at one chunk-server process."""

    def __init__(
        self, endpoint: Endpoint, network: Network, config: PanguConfig, address_of: Callable[[int], str]
    ) -> None:
        self._endpoint = endpoint
        self._network = network
        self._config = config
        self._address_of = address_of
        # The transfers of each lane, of which the first is in progress.
        self._lanes: dict[_Lane, deque[Callable[[], object]]] = {}
        endpoint.serve(CombineSlice, self._serve, BE_SERVER)

    def gather(self, call: IncomingCall, request: CombineSlice, then: Callable[[Pieces], object]) -> None:
        """Fetch and combine the inputs of ``request.helper`` (or ``TARGET``) for a slice, on behalf of ``call``."""
        order, tree, node = request.order, request.tree, request.helper
        inputs = [helper for helper in tree if tree[helper] == node or helper == node]
        pieces, waiting, sizes = Pieces(order.stripe, {}), dict.fromkeys(inputs), list[int]()

        def on_reply(helper: int, reply: ChunkPulled | PullRefused | SliceCombined | CloneFailed | CallError) -> None:
            if isinstance(reply, SliceCombined):
                pieces.got.update(reply.contents)
                sizes.append(reply.moved_bytes)
            elif isinstance(reply, CloneFailed):
                pieces.failed += reply.at_fault
                pieces.reason = reply.reason
            else:
                pieces.add(helper, reply)
                sizes.append(request.locate(helper)[1])
            del waiting[helper]
            if not waiting:
                combine()

        def combine() -> None:
            pieces.moved_bytes = sum(sizes)
            if pieces.failed:
                then(pieces)
            else:
                cpu_ns = self._config.coding.compute_cpu_ns(pieces.moved_bytes)
                self._endpoint.machine.cpu.submit(cpu_ns, self._endpoint.owner, then, pieces)

        for helper in inputs:
            ended = partial(on_reply, helper)
            if helper == node or (len(order.trees) == 1 and helper not in tree.values()):
                self._enqueue(_get_lane(request, helper, is_read=True), partial(self._read, call, request, helper, ended))
            else:
                address, timeout_ns = (
                    self._address_of(order.stripe.servers[helper]),
                    self._compute_timeout_ns(order, tree, helper),
                )
                call.depend_on(self._endpoint.call(address, replace(request, helper=helper), timeout_ns, ended, ended))
        if not inputs:
            combine()

    def _compute_timeout_ns(self, order: RebuildPiece, tree: Tree, helper: int) -> int:
        """Return a timeout that shrinks towards the leaves, so that the receiver of a silent helper reports it."""
        hops = 0
        while helper != TARGET:
            helper, hops = tree[helper], hops + 1
        deadline_ns = self._config.client.data_deadline
        further_ns = _TIMEOUT * order.read_bytes * 8 * SECOND // order.rate_bps
        return deadline_ns + further_ns * (2 * len(tree) - hops) // (2 * len(tree))

    def _read(self, call: IncomingCall, request: CombineSlice, helper: int, then: Callable[..., object]) -> None:
        order, repair = request.order, self._config.repair
        offset_bytes, length_bytes, parts = request.locate(helper)
        pull = PullChunk(
            order.stripe.chunks[helper],
            order.stripe.versions[helper],
            offset_bytes,
            length_bytes,
            cap_bps=order.compute_read_bps(helper),
            weight=repair.weight,
            traffic_class="background",
            parts=parts,
            purposes=(REPAIR_READ,),
        )

        def on_ended(reply: object) -> None:
            self._advance(_get_lane(request, helper, is_read=True))
            then(reply)

        address = self._address_of(order.stripe.servers[helper])
        call.depend_on(self._endpoint.call(address, pull, self._config.client.data_deadline, on_ended, on_ended))

    def _serve(self, call: IncomingCall) -> None:
        self.gather(call, call.message, partial(self._on_combined, call))
        self._endpoint.release_inbox(call)

    def _on_combined(self, call: IncomingCall, pieces: Pieces) -> None:
        request: CombineSlice = call.message
        if pieces.failed:
            call.reply(CloneFailed(request.order.chunk, pieces.reason, at_fault=tuple(pieces.failed)))
        else:
            self._enqueue(_get_lane(request, request.helper, is_read=False), partial(self._send, call, pieces))

    def _send(self, call: IncomingCall, pieces: Pieces) -> None:
        request: CombineSlice = call.message
        size_bytes = min(pieces.moved_bytes, request.size_bytes)

        def on_ended(_: object, reason: str = "") -> None:
            self._advance(_get_lane(request, request.helper, is_read=False))
            if reason:
                call.fail(f"the transfer failed: {reason}")
            else:
                call.reply(SliceCombined(pieces.got, size_bytes))

        flow = self._network.transfer(
            self._endpoint.machine,
            call.machine,
            size_bytes,
            cap_bps=request.order.rate_bps,
            weight=self._config.repair.weight,
            traffic_class="background",
            owner=self._endpoint.owner,
            on_done=on_ended,
            on_fail=on_ended,
        )
        call.mark_streaming(flow)

    def _enqueue(self, lane: _Lane, start: Callable[[], object]) -> None:
        queue = self._lanes.setdefault(lane, deque())
        queue.append(start)
        if len(queue) == 1:
            start()

    def _advance(self, lane: _Lane) -> None:
        queue = self._lanes[lane]
        queue.popleft()
        if queue:
            queue[0]()
        else:
            del self._lanes[lane]


def _get_lane(request: CombineSlice, helper: int, *, is_read: bool) -> _Lane:
    return request.started_ns, request.order.chunk, request.target, helper, is_read
