"""Bugs in erasure coding: in the making, keeping and repair of stripes."""

from dataclasses import replace
from typing import Any

from feitian_sim.pangu.chunkserver import stripe_coding
from feitian_sim.pangu.chunkserver.local_replicas import LocalReplicas
from feitian_sim.pangu.chunkserver.stripe_coding import StripeCoding
from feitian_sim.pangu.client import degraded_reads
from feitian_sim.pangu.client.striped_writes import StripedWrites
from feitian_sim.pangu.master.repair.targets import TargetChooser
from feitian_sim.pangu.master.replica_tracker import ReplicaTracker
from feitian_sim.pangu.master.stripe_locations import StripeLocations
from feitian_sim.pangu.master.stripe_writes import StripeWrites
from feitian_sim.pangu.master.write_placement import place_at_least
from feitian_sim.pangu.messages.master import Cloned
from feitian_sim.pangu.messages.stripes import NONE
from tests.tools.mutants.edits import edit
from tests.tools.mutants.mutant import FirstResult, Hit, Mutant, Patch

_m = Mutant
_CODING = "scenarios/check/coding.yaml"
_FEW_HOSTS = "scenarios/check/few-hosts.yaml"
_CODED_WRITES = "scenarios/check/coded-writes.yaml"
_DEGRADED_WRITES = "scenarios/check/degraded-writes.yaml"


def _failed_store_counts(patch: Patch, hit: Hit) -> None:
    stored = StripeCoding._on_piece_stored

    def taken(self: StripeCoding, call: Any, waiting: Any, at_fault: Any, piece: int, reply: object) -> None:
        if not isinstance(reply, Cloned):
            hit()
        stored(self, call, waiting, at_fault, piece, Cloned(0, 0, 0, 0))

    patch.setattr(StripeCoding, "_on_piece_stored", taken)


def _pieces_shifted(patch: Patch, hit: Hit) -> None:
    decoded = stripe_coding.decode_piece  # type: ignore[attr-defined]

    def shifted(code: Any, stripe: Any, piece: int, read: Any) -> Any:
        if piece < code.data_count:
            return decoded(code, stripe, piece, read)
        hit()
        return decoded(code, stripe, piece, dict(zip(read, [*read.values()][::-1], strict=True)))

    patch.setattr(stripe_coding, "decode_piece", shifted)


def _piece_taken_for_surplus(patch: Patch, hit: Hit) -> None:
    holdings = ReplicaTracker.on_chunk_report

    def reported(self: ReplicaTracker, ticket: int, report: Any, now_ns: int) -> Any:
        context = self._context
        effects = holdings(self, ticket, report, now_ns)
        # It counts the pieces of a stripe as the replicas of one chunk.
        pieces = [chunk for chunk in report.chunks.tolist() if context.state.chunks.is_coded(chunk)]
        surplus = tuple(piece for piece in pieces if len(context.list_holders(piece)) > context.replicas)
        if not report.first or not surplus:
            return effects
        hit()
        return [*effects, context.drop(report.server, surplus)]

    patch.setattr(ReplicaTracker, "on_chunk_report", reported)


def _parities_not_rebuilt(patch: Patch, hit: Hit) -> None:
    losses_left = StripeLocations.count_losses_left

    def left(self: StripeLocations, chunk: int) -> int:
        stripe, piece = self.table.place_of(chunk)
        if piece < self.code.data_count or self.place(stripe).servers[piece] != NONE:
            return losses_left(self, chunk)
        hit()
        return 0

    patch.setattr(StripeLocations, "count_losses_left", left)


def _rebuilt_in_a_taken_rack(patch: Patch, hit: Hit) -> None:
    choose = TargetChooser.choose

    def target(self: TargetChooser, chunk: int, holders: tuple[int, ...], sources: Any) -> int | None:
        view = self._view
        length_bytes = self._chunks.get_length_bytes(chunk)
        for server in view.candidates(holders, length_bytes).tolist() if self._chunks.get_stripes(chunk) else ():
            if view.rack[server] in view.rack[list(holders)] and not self._slots.find_busy_targets()[server]:
                hit()
                return int(server)
        return choose(self, chunk, holders, sources)

    patch.setattr(TargetChooser, "choose", target)


def _disks_of_the_stripe_forgotten(patch: Patch, hit: Hit) -> None:
    disks_of_stripe = LocalReplicas.list_stripe_disks

    def none(self: LocalReplicas, chunk: int) -> Any:
        if disks_of_stripe(self, chunk):
            hit()
        return []

    patch.setattr(LocalReplicas, "list_stripe_disks", none)


def _decoded_from_the_start(patch: Patch, hit: Hit) -> None:
    reads = degraded_reads.PieceReads  # type: ignore[attr-defined]

    def shifted(endpoint: Any, address_of: Any, stripe: Any, requests: dict[int, Any], *more: Any) -> Any:
        if any(request.offset_bytes for request in requests.values()):
            hit()
        wrong = {piece: replace(request, offset_bytes=0) for piece, request in requests.items()}
        return reads(endpoint, address_of, stripe, wrong, *more)

    patch.setattr(degraded_reads, "PieceReads", shifted)


MUTANTS = (
    _m("OWN-280", "a parity that could not be stored counts as stored", "generic", ("PG17", "PG18"), _failed_store_counts,
       _CODING, "crash-heavy"),
    _m("OWN-281", "a parity is rebuilt from pieces in the wrong places", "generic", ("PG21", "PG19"), _pieces_shifted, _CODING,
       "crash-heavy"),
    _m("OWN-282", "the pieces of a stripe count as replicas too many", "generic", ("PG18",), _piece_taken_for_surplus,
       _CODING, "crash-heavy"),
    _m("OWN-283", "a parity is of no file, and is not repaired", "generic", ("PG20",), _parities_not_rebuilt, _CODING,
       "crash-heavy"),
    _m("OWN-530", "a repair puts two pieces of a stripe into one rack", "generic", ("PG24",), _rebuilt_in_a_taken_rack,
       _CODING, "crash-heavy"),
    _m("OWN-531", "a server puts two pieces of a stripe on one disk", "generic", ("PG24",), _disks_of_the_stripe_forgotten,
       _FEW_HOSTS, "crash-heavy"),
    _m("OWN-535", "a client commits a piece that it could not store", "generic", ("PG17", "PG31"),
       edit(StripedWrites._store, "isinstance(reply, Cloned)", "True"), _CODED_WRITES, "crash-heavy"),
    _m("OWN-536", "a write starts its search for servers one below the minimum", "generic", ("PG31",),
       edit(place_at_least, "range(width, minimum - 1, -1)", "range(minimum - 1, width + 1)"), _DEGRADED_WRITES),
    _m("OWN-538", "a piece that a write has left out is not repaired", "generic", ("PG20",),
       edit(StripeWrites._add_to_file, "self._replicas.on_chunk_sealed(chunk, now_ns)", "()"), _CODED_WRITES, "disks"),
    _m("OWN-539", "the chunk numbers of an open stripe are reserved in memory only", "generic", ("PG32",),
       edit(StripeWrites.add, "return effects + context.log(ChunksReserved(first + width), self._reply_with_allocation(ticket, stripe))",
            "context.state.chunks.reserve(first + width); return [*effects, self._reply_with_allocation(ticket, stripe)]"),
       _CODED_WRITES, "crash-heavy"),
    _m("OWN-537", "a chunk that was written with too few replicas is not repaired", "generic", ("PG3",),
       edit(ReplicaTracker.on_chunk_sealed, "context.count_wanted(chunk)", "context.config.min_replicas"), _DEGRADED_WRITES,
       "crash-heavy"),
    Mutant(
        "PB-13",
        "a degraded read decodes another part of the stripe than was asked for",
        "Ceph #58749",
        ("PG2",),
        _decoded_from_the_start,
        "scenarios/check/coding.yaml",
        origin="published",
        first_result=FirstResult("missed", 24, "coding"),
    ),
)  # fmt: skip
