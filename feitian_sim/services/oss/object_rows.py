"""Rows of the index: the metadata of one object, and how writes and deletions change it. Pure.

A row holds all versions of an object, so every change of the object is an atomic change of one row. The cell ``current``
is the newest version, older versions have their own cells, and ``stamp`` identifies the last write. A server writes a row
only if the stamp is unchanged since the server read it.

Without versioning, an object has one version, whose id is ``null``. With versioning, every write adds a version, and a
deletion adds a *delete marker*. While versioning is suspended, a write replaces the version ``null`` and keeps the
others.
"""

from collections.abc import Mapping
from dataclasses import replace
from typing import Any, Literal

import msgpack

from feitian_sim.kernel import record
from feitian_sim.services.ots.rows import Cell, Row

#: Whether a bucket keeps the versions of its objects; empty: it never did.
Versioning = Literal["", "Enabled", "Suspended"]

#: The id of the version that was written without versions.
NULL = "null"
#: The cells that a list needs.
CURRENT, STAMP = "current", "stamp"


@record
class Piece:
    """A piece of an object: a byte range in a Pangu file, stored as records of ``block_bytes``.

    The last record may be shorter. ``shared``: whether the file also holds other objects. ``source``: empty for written
    data. For preloaded data, which has no records, it names the content source to read at the same offset.
    """

    file: str
    offset_bytes: int
    size_bytes: int
    block_bytes: int
    shared: bool
    source: str = ""


@record
class Version:
    """Version of an object."""

    id: str
    created_ns: int
    etag: str = ""
    size_bytes: int = 0
    pieces: tuple[Piece, ...] = ()
    is_marker: bool = False
    #: The request, or the multipart upload, that has made it: no other version of the object has it.
    origin: str = ""
    #: Number of the write among those of the object.
    sequence: int = 0

    @property
    def is_of_parts(self) -> bool:
        """Whether this version came from a multipart upload, or is a copy of such an object."""
        return "-" in self.etag


@record
class ObjectRow:
    """An object's row in the index: its versions, newest first. There are no versions if the row is missing."""

    versions: tuple[Version, ...] = ()
    stamp: str = ""

    @property
    def current(self) -> Version | None:
        """The newest version, unless the object is deleted."""
        return self.versions[0] if self.versions and not self.versions[0].is_marker else None

    def find_version(self, version_id: str) -> Version | None:
        """The version with this id."""
        return next((version for version in self.versions if version.id == version_id), None)

    def find_by_origin(self, origin: str) -> Version | None:
        """Return the version created by the request or upload ``origin``, or None."""
        return next((version for version in self.versions if version.origin == origin), None)

    @property
    def pieces(self) -> tuple[Piece, ...]:
        """The storage locations of the data of all versions."""
        return tuple([piece for version in self.versions for piece in version.pieces])

    def add_version(self, version: Version) -> ObjectRow:
        """Return a copy of the row with ``version`` as the newest, replacing any version with the same id."""
        sequence = self.versions[0].sequence + 1 if self.versions else 1
        others = tuple([other for other in self.versions if other.id != version.id])
        return ObjectRow((replace(version, sequence=sequence), *others))

    def without(self, origin: str) -> ObjectRow:
        """Return the row without the version that the request or upload ``origin`` created."""
        left = tuple([version for version in self.versions if version.origin != origin])
        return self if len(left) == len(self.versions) else ObjectRow(left)

    def move_piece(self, piece: Piece, to: tuple[Piece, ...]) -> ObjectRow:
        """Return a copy of the row in which the byte range ``piece`` is replaced by the ranges ``to``."""

        def replace_pieces(version: Version) -> tuple[Piece, ...]:
            return tuple([new for old in version.pieces for new in (to if old == piece else (old,))])

        return ObjectRow(
            tuple([replace(old_version, pieces=replace_pieces(old_version)) for old_version in self.versions])
        )


def find_released_pieces(before: ObjectRow, after: ObjectRow) -> tuple[Piece, ...]:
    """Return the file byte ranges that the row ``before`` references and ``after`` no longer does."""
    kept = dict.fromkeys(after.pieces)
    return tuple([piece for piece in before.pieces if piece not in kept])


def decode_object_row(row: Row | None) -> ObjectRow:
    """Decode an index row into the object's versions; a missing row gives no versions."""
    if row is None:
        return ObjectRow()
    older = sorted((name for name in row if name not in (CURRENT, STAMP)), reverse=True)
    return ObjectRow(tuple([decode_version(row[name]) for name in (CURRENT, *older)]), str(row[STAMP]))


def change_of(before: ObjectRow, after: ObjectRow) -> tuple[dict[str, Cell], tuple[str, ...]]:
    """Return the columns to set and to drop to turn ``before`` into the non-empty row ``after``."""
    old, new = _encode_cells(before), _encode_cells(after)
    return {name: cell for name, cell in new.items() if old.get(name) != cell}, tuple(
        [column for column in old if column not in new]
    )


def _encode_cells(state: ObjectRow) -> Mapping[str, Cell]:
    if not state.versions:
        return {}
    newest, *older = state.versions
    cells: dict[str, Cell] = {STAMP: state.stamp, CURRENT: encode_version(newest)}
    return cells | {f"v{version.sequence:010}": encode_version(version) for version in older}


def encode_version(version: Version) -> bytes:
    """Serialize an object version for storage in an index column."""
    pieces = [_encode_piece(piece) for piece in version.pieces]
    fields = (version.id, version.created_ns, version.etag, version.size_bytes, pieces)
    packed: bytes = msgpack.packb((*fields, version.is_marker, version.origin, version.sequence))
    return packed


def _encode_piece(piece: Piece) -> tuple[object, ...]:
    fields = (piece.file, piece.offset_bytes, piece.size_bytes, piece.block_bytes, piece.shared)
    return (*fields, piece.source) if piece.source else fields


def decode_version(cell: Any) -> Version:
    """Deserialize an object version from the value of an index column."""
    version_id, created_ns, etag, size_bytes, pieces, is_marker, origin, sequence = msgpack.unpackb(cell)
    found = tuple([Piece(*piece) for piece in pieces])
    return Version(version_id, created_ns, etag, size_bytes, found, is_marker, origin, sequence)
