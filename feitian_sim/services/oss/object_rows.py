"""Rows of the index: what it knows of one object, and how writes and deletions change that. Pure.

A row has all versions of an object. So a change of the object is a change of one row, and takes effect whole or not at
all. The cell ``current`` is the newest version, the others have cells of their own, and ``stamp`` names the last write.
A server writes a row on condition that the stamp is still the one that it has read.

In a bucket without versions an object has one version, whose id is ``null``. In a bucket with versions every write adds
one, and a deletion adds a *delete marker*. Where versions are suspended, a write replaces the version ``null`` and keeps
the others.
"""

from __future__ import annotations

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
    """Piece of an object: bytes in a file of Pangu, in records of ``block_bytes``, of which the last may be shorter.

    ``shared``: the file has bytes of other objects too. ``source``: for preloaded bytes, which are not in records, the
    source of their content at the same offset; empty for bytes that were written.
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
        """Whether it was uploaded in parts, or is a copy of such an object."""
        return "-" in self.etag


@record
class ObjectRow:
    """An object in the index: its versions, the newest first. It has none when there is no row."""

    versions: tuple[Version, ...] = ()
    stamp: str = ""

    @property
    def current(self) -> Version | None:
        """The newest version, unless the object is deleted."""
        return self.versions[0] if self.versions and not self.versions[0].is_marker else None

    def version(self, version_id: str) -> Version | None:
        """The version with this id."""
        return next((version for version in self.versions if version.id == version_id), None)

    def made_by(self, origin: str) -> Version | None:
        """The version that a request or an upload has made."""
        return next((version for version in self.versions if version.origin == origin), None)

    @property
    def pieces(self) -> tuple[Piece, ...]:
        """Where the bytes of all versions are."""
        return tuple([piece for version in self.versions for piece in version.pieces])

    def added(self, version: Version) -> ObjectRow:
        """The object after a version was written, in place of one with the same id."""
        sequence = self.versions[0].sequence + 1 if self.versions else 1
        others = tuple([other for other in self.versions if other.id != version.id])
        return ObjectRow((replace(version, sequence=sequence), *others))

    def without(self, origin: str) -> ObjectRow:
        """The object without the version of this origin."""
        left = tuple([version for version in self.versions if version.origin != origin])
        return self if len(left) == len(self.versions) else ObjectRow(left)

    def moved(self, piece: Piece, to: tuple[Piece, ...]) -> ObjectRow:
        """The object with the bytes of a piece in another place."""

        def pieces(version: Version) -> tuple[Piece, ...]:
            return tuple([new for old in version.pieces for new in (to if old == piece else (old,))])

        return ObjectRow(tuple([replace(old_version, pieces=pieces(old_version)) for old_version in self.versions]))


def given_up(before: ObjectRow, after: ObjectRow) -> tuple[Piece, ...]:
    """The pieces that an object has no more after a change."""
    kept = dict.fromkeys(after.pieces)
    return tuple([piece for piece in before.pieces if piece not in kept])


def row_of(row: Row | None) -> ObjectRow:
    """The object that a row of the index describes."""
    if row is None:
        return ObjectRow()
    older = sorted((name for name in row if name not in (CURRENT, STAMP)), reverse=True)
    return ObjectRow(tuple([version_in(row[name]) for name in (CURRENT, *older)]), str(row[STAMP]))


def change_of(before: ObjectRow, after: ObjectRow) -> tuple[dict[str, Cell], tuple[str, ...]]:
    """The cells to set and to drop so that the row describes ``after``, which has versions."""
    old, new = _cells(before), _cells(after)
    return {name: cell for name, cell in new.items() if old.get(name) != cell}, tuple(
        [column for column in old if column not in new]
    )


def _cells(state: ObjectRow) -> Mapping[str, Cell]:
    if not state.versions:
        return {}
    newest, *older = state.versions
    cells: dict[str, Cell] = {STAMP: state.stamp, CURRENT: encoded(newest)}
    return cells | {f"v{version.sequence:010}": encoded(version) for version in older}


def encoded(version: Version) -> bytes:
    """A version as the content of a cell."""
    pieces = [_fields(piece) for piece in version.pieces]
    fields = (version.id, version.created_ns, version.etag, version.size_bytes, pieces)
    packed: bytes = msgpack.packb((*fields, version.is_marker, version.origin, version.sequence))
    return packed


def _fields(piece: Piece) -> tuple[object, ...]:
    fields = (piece.file, piece.offset_bytes, piece.size_bytes, piece.block_bytes, piece.shared)
    return (*fields, piece.source) if piece.source else fields


def version_in(cell: Any) -> Version:
    """The version in a cell."""
    version_id, created_ns, etag, size_bytes, pieces, is_marker, origin, sequence = msgpack.unpackb(cell)
    found = tuple([Piece(*piece) for piece in pieces])
    return Version(version_id, created_ns, etag, size_bytes, found, is_marker, origin, sequence)
