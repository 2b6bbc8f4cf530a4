"""Ground truth of erasure-coded stripes: what the fragments on the disks decode to. For checks only."""

from collections.abc import Sequence

from feitian_sim.kernel.names import join_names
from feitian_sim.pangu.chunkserver.local_replicas import LocalReplicas
from feitian_sim.pangu.content.extents import Extent
from feitian_sim.pangu.content.stripes import cut_to_sealed_length, decode_piece
from feitian_sim.pangu.facts.stripes import StripeStatus
from feitian_sim.pangu.master.chunk_table import ChunkTable, Locations
from feitian_sim.pangu.messages.stripes import NONE, StripePlace
from feitian_sim.pangu.placement.cluster_view import ClusterView


class StripeOnDisks:
    """The good copies of one erasure-coded stripe's fragments, on the disks of ``local_replicas``."""

    def __init__(self, chunks: ChunkTable, number: int, local_replicas: dict[int, LocalReplicas]) -> None:
        assert chunks.stripes is not None, "the cell has no code"
        self._number = number
        self._local_replicas = local_replicas
        self._code = chunks.stripes.code
        members = list(chunks.stripes.list_members(number))
        #: By piece: its content on each server that has a good copy.
        self._copies = {
            piece: self._find_good_copies(chunk, int(chunks.versions[chunk]), int(chunks.lengths[chunk]))
            for piece, chunk in enumerate(members)
            if chunk != NONE
        }
        servers = tuple(next(iter(self._copies.get(piece, ())), NONE) for piece in range(len(members)))
        versions, lengths = chunks.versions[members].tolist(), chunks.lengths[members].tolist()
        self._place = StripePlace(tuple(members), tuple(versions), tuple(lengths), servers)

    def _find_good_copies(self, chunk: int, version: int, length_bytes: int) -> dict[int, Sequence[Extent]]:
        found: dict[int, Sequence[Extent]] = {}
        for server, replicas in self._local_replicas.items():
            replica = replicas.store.get(chunk)
            if replica is not None and replicas.is_intact(chunk, version) and replica.length_bytes >= length_bytes:
                found[server] = cut_to_sealed_length(replica.extents, length_bytes)
        return found

    @property
    def missing(self) -> int:
        """A bitmask of the stripe's fragments that have no good copy."""
        return self._place.missing

    def rebuild(self, piece: int) -> Sequence[Extent] | None:
        """Decode fragment ``piece`` from the others and return its contents, or None if too few remain."""
        reads = self._place.choose_reads(self._code, piece, self.missing)
        if reads is None:
            return None
        read = {source_piece: self._copies[source_piece][self._place.servers[source_piece]] for source_piece in reads}
        return decode_piece(self._code, self._place, piece, read)

    def as_fact(self, locations: Locations, view: ClusterView, per_machine: int, blocked: int) -> StripeStatus:
        """Return a trace fact that compares the stripe's fragments on disk with the master's ``locations``."""
        chunks, names = self._place.chunks, view.names
        # A server that is up but cut off keeps its pieces, and cannot take one that a write has left out.
        usable = {
            server: replicas
            for server, replicas in self._local_replicas.items()
            if view.alive[server] or any(server in copies for copies in self._copies.values())
        }
        listed = {piece: locations.list_servers(chunks[piece]) for piece in self._copies}
        listed_up = {
            piece: [holder for holder in servers if holder in self._local_replicas] for piece, servers in listed.items()
        }
        rebuilt = {piece: self.rebuild(piece) for piece in self._copies}

        def format_chunks(pieces: list[int]) -> str:
            return " ".join(str(chunks[piece]) for piece in pieces)

        pieces = self._copies.items()
        return StripeStatus(
            stripe=self._number,
            blocked=blocked,
            pieces=len(pieces),
            missing=format_chunks([piece for piece, copies in pieces if not copies]),
            mislisted=format_chunks(
                [piece for piece, copies in pieces if any(holder not in copies for holder in listed_up[piece])]
            ),
            wrong=format_chunks(
                [
                    piece
                    for piece, copies in pieces
                    if any(rebuilt[piece] not in (None, content) for content in copies.values())
                ]
            ),
            servers=join_names(names[server] for servers in listed.values() for server in servers),
            readable=not self._code.is_fatal(self.missing),
            live_servers=len(self._local_replicas),
            per_machine=per_machine,
            places=sum(min(per_machine, replicas.working_disks) for replicas in usable.values()),
            chunks=format_chunks(list(self._copies)),
            holders=join_names(names[server] for copies in self._copies.values() for server in copies),
            spares=join_names(
                names[server] for server in usable if not any([*copies] == [server] for _, copies in pieces)
            ),
        )
