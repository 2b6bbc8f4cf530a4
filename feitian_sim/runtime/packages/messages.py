"""Messages about packages between the processes of different machines. Each docstring names sender and receiver."""

from __future__ import annotations

from feitian_sim.kernel import record


@record
class SeekPiece:
    """Machine to tracker: which piece to fetch next, and from where. The answer, ``PieceAt``, may come late.

    ``have``: the pieces that it has, as a set of bits; ``ended``: the piece that it was last assigned, -1 if none;
    ``failed``: the source that did not deliver it. A new ``incarnation`` of its process ends the downloads of the
    previous one.
    """

    package: str
    machine: str
    incarnation: int
    pieces: int
    have: int
    ended: int = -1
    failed: str = ""

    @property
    def wire_bytes(self) -> int:
        """Bytes on the wire."""
        return 160 + self.pieces // 8


@record
class PieceAt:
    """Tracker to machine: fetch this piece from the machine ``source``, or from the source of packages if that is empty.

    -1: there is nothing to fetch.
    """

    piece: int
    source: str = ""

    @property
    def wire_bytes(self) -> int:
        """Bytes on the wire."""
        return 96


@record
class SendPiece:
    """Machine to machine: write this piece to this disk of mine. Answered by ``PieceSent`` when it is there."""

    package: str
    piece: int
    size_bytes: int
    into_disk: str

    @property
    def wire_bytes(self) -> int:
        """Bytes on the wire."""
        return 128


@record
class PieceSent:
    """The piece is on the requested disk."""

    @property
    def wire_bytes(self) -> int:
        """Bytes on the wire."""
        return 64


@record
class FindPackage:
    """Machine to the source machine: how large is this package? Answered by ``PackageFound``."""

    package: str

    @property
    def wire_bytes(self) -> int:
        """Bytes on the wire."""
        return 128


@record
class PackageFound:
    """The source machine has the package."""

    size_bytes: int

    @property
    def wire_bytes(self) -> int:
        """Bytes on the wire."""
        return 64


@record
class SendRange:
    """Machine to the source machine: write this part of a package to this disk of mine. Answered by ``PieceSent``."""

    package: str
    first_byte: int
    size_bytes: int
    into_disk: str

    @property
    def wire_bytes(self) -> int:
        """Bytes on the wire."""
        return 128
