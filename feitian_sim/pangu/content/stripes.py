"""Models parity computation and decoding on symbolic extents instead of real bytes (:mod:`.extents`).

A parity is one extent whose value describes the content of the chunks that it was computed from. Decoding returns that
content only if a real decoder would: the pieces read are sufficient for the code, and none has changed since the stripe
was encoded. Otherwise it returns garbage, which a checksum computed afterwards does not reveal. The content of the
preloaded dataset's parities is derived from their chunk numbers, like that of its data chunks.
"""

from collections.abc import Mapping, Sequence
from operator import attrgetter

import msgpack

from feitian_sim.pangu.content.extents import DATASET, Extent, create_dataset_extents
from feitian_sim.pangu.messages.stripes import NONE, StripePlace
from feitian_sim.pangu.redundancy import Redundancy, mask_of

Extents = tuple[Extent, ...]
_PARITY = "parity"
_GARBAGE = "garbage"
_FIELDS = attrgetter("writer", "sequence", "offset_bytes", "length_bytes", "value", "record_bytes")


def cut_to_sealed_length(extents: Sequence[Extent], length_bytes: int) -> Extents:
    """Return the extents within the chunk's sealed length; a failed write may have left more on a replica."""
    kept = []
    for extent in extents:
        if length_bytes <= 0 < extent.length_bytes:
            break
        kept.append(extent)
        length_bytes -= extent.length_bytes
    return tuple(kept)


def compute_parity(code: Redundancy, stripe: StripePlace, parity: int, data: Mapping[int, Extents]) -> Extents:
    """Compute the content of a parity chunk from the data chunks that it covers."""
    covered = {piece: data[piece] for piece in _list_covered(code, stripe, parity)}
    chunk, length_bytes = stripe.chunks[parity], stripe.lengths[parity]
    if all(extents == _build_dataset_piece(stripe, piece) for piece, extents in covered.items()):
        return create_dataset_extents(chunk, length_bytes)
    fields = [list(map(_FIELDS, extents)) for extents in covered.values()]
    return (Extent(_PARITY, chunk, 0, length_bytes, msgpack.packb(fields)),)


def decode_piece(code: Redundancy, stripe: StripePlace, piece: int, read: Mapping[int, Sequence[Extent]]) -> Extents:
    """Decode fragment ``piece`` from the fragments in ``read``; return garbage if decoding would fail."""
    garbage = (Extent(_GARBAGE, stripe.chunks[piece], 0, stripe.lengths[piece]),)
    unread = mask_of(index for index, chunk in enumerate(stripe.chunks) if chunk != NONE and index not in read)
    if code.reads(piece, unread) is None:
        return garbage
    data = {
        index: cut_to_sealed_length(extents, stripe.lengths[index])
        for index, extents in read.items()
        if index < code.data_count
    }
    for parity in (index for index in read if index >= code.data_count):
        inputs = _find_inputs(code, stripe, parity, read[parity])
        if inputs is None or any(data.setdefault(index, extents) != extents for index, extents in inputs.items()):
            return garbage
    return data[piece] if piece < code.data_count else compute_parity(code, stripe, piece, data)


def _find_inputs(
    code: Redundancy, stripe: StripePlace, parity: int, extents: Sequence[Extent]
) -> dict[int, Extents] | None:
    """Return the data from which a parity chunk was computed; None if ``extents`` are not that parity chunk."""
    covered = _list_covered(code, stripe, parity)
    if len(extents) != 1 or extents[0].sequence != stripe.chunks[parity]:
        return None
    if extents[0].writer == DATASET:
        return {piece: _build_dataset_piece(stripe, piece) for piece in covered}
    if extents[0].writer != _PARITY:
        return None
    contents = (tuple(Extent(*fields) for fields in packed) for packed in msgpack.unpackb(extents[0].value))
    return dict(zip(covered, contents, strict=True))


def _list_covered(code: Redundancy, stripe: StripePlace, parity: int) -> list[int]:
    return [piece for piece in code.covered(parity) if stripe.chunks[piece] != NONE]


def _build_dataset_piece(stripe: StripePlace, piece: int) -> Extents:
    return create_dataset_extents(stripe.chunks[piece], stripe.lengths[piece])
