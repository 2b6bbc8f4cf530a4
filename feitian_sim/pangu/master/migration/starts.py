"""The start of a move: its slots and its space are reserved, and its target is told to clone the replica."""

from feitian_sim.kernel import Stream
from feitian_sim.pangu.config.throttle import Throttle
from feitian_sim.pangu.master.context import MasterContext
from feitian_sim.pangu.master.effects import Send
from feitian_sim.pangu.master.moves import Moves, Reason, Running
from feitian_sim.pangu.master.repair.backfills import GroupMove
from feitian_sim.pangu.messages.master import CloneChunk
from feitian_sim.pangu.rebalance import Move

#: The timeout of a move, as a multiple of the time that its bytes take at its rate.
_TIMEOUT = 10


class MoveStarter:
    """Starts the moves of all kinds. ``stream`` draws the time until a command is sent."""

    def __init__(self, context: MasterContext, moves: Moves, stream: Stream) -> None:
        self._context = context
        self._moves = moves
        self._stream = stream

    def start(self, move: Move, reason: Reason, reader: int, now_ns: int) -> Send:
        """Start a move at the rate of its kind; its target chooses the disk, and copies from ``reader``."""
        return self._start(move, reason, reader, now_ns, self._moves.throttles[reason], disk=-1, wait_ns=0)

    def start_backfill_step(self, step: GroupMove, now_ns: int) -> Send:
        """Start a move to the disk that its group is mapped to, at the rate of repairs."""
        throttle = self._context.repair.slots.throttle
        return self._start(step.move, step.reason, step.reader, now_ns, throttle, disk=step.disk, wait_ns=step.wait_ns)

    def _start(
        self, move: Move, reason: Reason, reader: int, now_ns: int, throttle: Throttle, *, disk: int, wait_ns: int
    ) -> Send:
        config = self._context.config
        min_rate_bps = throttle.compute_min_rate_bps((reader, move.target))
        version = int(self._context.state.chunks.versions[move.chunk])
        data_count = config.scheme.data_count if self._context.state.chunks.is_coded(move.chunk) else 1
        dispatch_ns = wait_ns + config.repair.draw_dispatch_ns(
            self._stream, move.size_bytes, data_count, server=reader, now_ns=now_ns
        )
        self._context.book_copy(move.target, move.size_bytes)
        self._moves.start(Running(move, reason, reader, now_ns, dispatch_ns))
        epoch, members = self._context.incarnation, self._context.list_members(move.chunk)
        apart = tuple(members) if self._context.per_machine > 1 and len(members) > 1 else ()
        command = CloneChunk(
            chunk=move.chunk,
            version=version,
            length_bytes=move.size_bytes,
            source=reader,
            rate_bps=throttle.get_rate_bps((reader, move.target)),
            moving=True,
            epoch=epoch,
            members=apart,
            disk=disk,
            data_count=data_count,
            shared_bps=throttle.shared_bps,
            min_rate_bps=min_rate_bps,
        )
        moving_ns = move.size_bytes * 8 * 1_000_000_000 // min_rate_bps
        deadline_ns = config.client.data_deadline + _TIMEOUT * moving_ns
        return Send(move.target, command, deadline_ns, hold_ns=dispatch_ns)
