"""Pure logic of a package tracker: records which machines have each package block, and assigns downloads.

If the source has a free slot, a machine is assigned a block that no machine has yet, to fetch from the source. Otherwise
it fetches the rarest available block, from a machine in its own rack if possible, or else in its own zone. If no block is
available, its request waits. The tracker keeps its state in memory only: each request lists the machine's blocks, so
another tracker can take over.

Speed: distributing a file of M blocks to N machines with equal NICs takes at least (1 + floor(log2 N) / M) times as long
as one machine needs to send the file (Mundinger, Weber and Weiss, Journal of Scheduling, 2008). With one seed, upload and
download at a time (:class:`~.config.OneSourceSpreadConfig`), this tracker is about 10 % above that bound.

Two things limit the speed. Where rack uplinks are narrow, ``imports`` bounds the concurrent downloads into a rack. Also,
a tracker receives one message per block and machine, and Kuafu takes 20 us for each. Transferring a block must take
longer than handling these messages for all machines, which is 20 ms for 1,000 machines.
"""

from collections.abc import Mapping
from dataclasses import dataclass, field
from functools import lru_cache

from feitian_sim.runtime.packages.config import SpreadConfig
from feitian_sim.runtime.packages.messages import PieceAt, SeekPiece

#: An answer: the ticket of the request, and the message.
Answer = tuple[int, PieceAt]
NOTHING = PieceAt(-1)


@dataclass(slots=True)
class _Member:
    """The tracker's record of one machine that has requested the package."""

    name: str
    rack: str
    incarnation: int
    #: The pieces that it neither has nor is fetching, as bits.
    missing: int
    have: int = 0
    #: Pieces in flight to it, each with its source and start time.
    coming: dict[int, tuple[str, int]] = field(default_factory=dict)
    #: The pieces that it is fetching, as bits.
    fetching: int = 0
    uploads: int = 0
    #: Number of its waiting requests.
    waits: int = 0


class Tracker:
    """The tracker of one package. Downloads without a message for ``timeout_ns`` time out.

    ``imports`` limits the concurrent block downloads into one rack from other racks; None means no limit. ``zones``
    has the zone of each rack, by name.
    """

    def __init__(
        self,
        pieces: int,
        config: SpreadConfig,
        timeout_ns: int,
        imports: int | None = None,
        zones: Mapping[str, int] | None = None,
    ) -> None:
        self._zones = zones or {}
        self._pieces = pieces
        self._all = (1 << pieces) - 1
        self._config = config
        self._timeout_ns = timeout_ns
        self._max_imports = imports
        self._members: dict[str, _Member] = {}
        # For each piece: the number of machines that have it or are fetching it.
        self._count = [0] * pieces
        # For each piece, by rack: machines that have it and can send one more.
        self._free: list[dict[str, dict[str, None]]] = [{} for _ in range(pieces)]
        # The pieces that some machine can send, as bits.
        self._available = 0
        # By rack: the pieces that a machine there can send, as bits; and the downloads there from other racks.
        self._near: dict[str, int] = {}
        self._imports: dict[str, int] = {}
        self._seeding = 0
        self._waiting: dict[int, _Member] = {}
        # As bits: a superset of the pieces that waiting machines are missing; all pieces while one of them is missing
        # none. While none of these is available, the waiting requests are skipped.
        self._wanted = 0
        # All downloads, in order of time.
        self._in_flight: dict[tuple[str, int], int] = {}
        self.requested_ns = 0

    def seek(self, ticket: int, request: SeekPiece, now_ns: int) -> list[Answer]:
        """Handle a block request. Return (ticket, answer) for each request that can now be answered."""
        self.requested_ns = now_ns
        self._give_up(now_ns)
        if request.failed:
            self._drop_source(request.failed)
        member = self._find_or_add_member(request)
        self._end(member, request.ended)
        self._learn(member, request.have)
        if not member.missing:
            return [(ticket, NOTHING), *self._serve_waiting(now_ns)]
        answers = self._serve_waiting(now_ns)
        answer = self._serve(member, now_ns)
        if answer is not None:
            return [*answers, (ticket, answer)]
        self._waiting[ticket] = member
        member.waits += 1
        self._note_missing(member)
        return answers

    def answer_now(self, ticket: int) -> list[Answer]:
        """Answer a waiting request now, before it times out."""
        if ticket not in self._waiting:
            return []
        self._waiting.pop(ticket).waits -= 1
        return [(ticket, NOTHING)]

    # State

    def _find_or_add_member(self, request: SeekPiece) -> _Member:
        member = self._members.get(request.machine)
        if member is None:
            member = _Member(request.machine, request.machine.partition("/")[0], request.incarnation, self._all)
            self._members[request.machine] = member
        elif member.incarnation != request.incarnation:
            member.incarnation = request.incarnation
            for piece in list(member.coming):
                self._end(member, piece)
        return member

    def _learn(self, member: _Member, have: int) -> None:
        """Record that a machine has exactly the package blocks in the bitmask ``have``."""
        if have == member.have:
            return
        for piece in _list_bits(have & ~member.have):
            self._end(member, piece)
            self._count[piece] += 1
        if lost := member.have & ~have:
            for piece in _list_bits(lost):
                self._count[piece] -= 1
            self._unlist(member, lost)
        fresh, member.have = have & ~member.have, have
        self._note_missing(member)
        if member.uploads < self._config.uploads:
            self._list(member, fresh)

    def _note_missing(self, member: _Member) -> None:
        """Recompute the package blocks that a machine neither has nor is fetching."""
        member.missing = self._all & ~(member.have | member.fetching)
        if member.waits:
            self._wanted |= member.missing or self._all

    def _drop_source(self, name: str) -> None:
        """Stop using a machine as a source after a failed upload, until it reports its package blocks again."""
        member = self._members.get(name)
        if member is not None:
            self._learn(member, 0)

    def _end(self, member: _Member, piece: int) -> None:
        """Record that a machine's download of a package block has ended, and free its source's upload slot."""
        coming = member.coming.pop(piece, None)
        if coming is None:
            return
        member.fetching &= ~(1 << piece)
        self._note_missing(member)
        del self._in_flight[member.name, piece]
        self._count[piece] -= 1
        if not coming[0]:
            self._seeding -= 1
            return
        source = self._members[coming[0]]
        source.uploads -= 1
        if source.rack != member.rack:
            self._imports[member.rack] -= 1
        if source.uploads == self._config.uploads - 1:
            self._list(source, source.have)

    def _give_up(self, now_ns: int) -> None:
        while self._in_flight:
            (name, piece), since_ns = next(iter(self._in_flight.items()))
            if now_ns - since_ns < self._timeout_ns:
                return
            self._end(self._members[name], piece)

    def _list(self, member: _Member, pieces: int) -> None:
        """Record that a machine can send the package blocks in the bitmask ``pieces``."""
        name, rack = member.name, member.rack
        for piece in _list_bits(pieces):
            self._free[piece].setdefault(rack, {})[name] = None
        self._available |= pieces
        self._near[rack] = self._near.get(rack, 0) | pieces

    def _unlist(self, member: _Member, pieces: int) -> None:
        """Record that a machine cannot send the package blocks in the bitmask ``pieces``."""
        name, rack = member.name, member.rack
        for piece in _list_bits(pieces):
            racks = self._free[piece]
            here = racks.get(rack)
            if here is None or here.pop(name, name) is not None or here:
                continue
            del racks[rack]
            self._near[rack] &= ~(1 << piece)
            if not racks:
                self._available &= ~(1 << piece)

    # Decisions

    def _serve_waiting(self, now_ns: int) -> list[Answer]:
        """Answer the waiting requests for which a package block is now available, in order of arrival."""
        answers = []
        wanted, may_seed = 0, self._may_seed
        for ticket, member in self._waiting.items():
            if not may_seed:
                if not self._wanted & self._available:
                    break
                if member.missing and not member.missing & self._available:
                    wanted |= member.missing
                    continue
            answer = self._serve(member, now_ns)
            if answer is None:
                wanted |= member.missing
            else:
                answers.append((ticket, answer))
                may_seed = self._may_seed
        else:
            self._wanted = wanted
        for ticket, _ in answers:
            self._waiting.pop(ticket).waits -= 1
        return answers

    def _serve(self, member: _Member, now_ns: int) -> PieceAt | None:
        """Answer a machine's request and record the start of its download; None if the request has to wait."""
        missing = member.missing
        if not missing:
            return NOTHING if self._available or self._may_seed else None
        if not self._may_seed and not missing & self._get_available_pieces(member):
            return None
        answer = self._choose(member, missing)
        self._start(member, answer, now_ns)
        return answer

    def _get_available_pieces(self, member: _Member) -> int:
        """Return a bitmask of the package blocks that peers can currently send to ``member``."""
        if self._max_imports is None or self._imports.get(member.rack, 0) < self._max_imports:
            return self._available
        return self._near.get(member.rack, 0)

    @property
    def _may_seed(self) -> bool:
        return self._seeding < self._config.seeds

    def _choose(self, member: _Member, missing: int) -> PieceAt:
        """Choose a machine's next package block and its source. The caller guarantees that one exists."""
        givable = missing & self._get_available_pieces(member)
        # Machines that request at the same time start with different pieces.
        turn = len(self._in_flight) % self._pieces
        if self._may_seed:
            piece = self._choose_rarest(missing, turn)
            if not self._count[piece] or not givable:
                return PieceAt(piece)
        piece = self._choose_rarest(givable, turn)
        racks, zone = self._free[piece], self._zones.get(member.rack)
        in_zone = (machines for rack, machines in racks.items() if self._zones.get(rack) == zone)
        here = racks.get(member.rack) or next(in_zone, None) or next(iter(racks.values()))
        return PieceAt(piece, next(iter(here)))

    def _choose_rarest(self, pieces: int, turn: int) -> int:
        if pieces.bit_count() == 1:
            return pieces.bit_length() - 1
        count, among = self._count, self._pieces
        return min(_list_bits(pieces), key=lambda piece: (count[piece], (piece - turn) % among))

    def _start(self, member: _Member, answer: PieceAt, now_ns: int) -> None:
        member.coming[answer.piece] = (answer.source, now_ns)
        member.fetching |= 1 << answer.piece
        self._note_missing(member)
        self._in_flight[member.name, answer.piece] = now_ns
        self._count[answer.piece] += 1
        if not answer.source:
            self._seeding += 1
            return
        source = self._members[answer.source]
        source.uploads += 1
        if source.rack != member.rack:
            self._imports[member.rack] = self._imports.get(member.rack, 0) + 1
        self._unlist(source, source.have)
        if source.uploads < self._config.uploads:
            # Put it behind the other machines that can send the pieces.
            self._list(source, source.have)


@lru_cache(1 << 10)
def _list_bits(pieces: int) -> tuple[int, ...]:
    """Return the indices of the set bits, in ascending order."""
    found = []
    while pieces:
        low = pieces & -pieces
        found.append(low.bit_length() - 1)
        pieces ^= low
    return tuple(found)
