"""Messages about packages between the processes of different machines. Each docstring names sender and receiver."""

from feitian_sim.kernel import record


@record
class SeekPiece:
    """Machine to tracker: request the next package block to fetch. The ``PieceAt`` reply may be delayed.

    ``have`` is a bitmask of the machine's blocks. ``ended`` is the block that the machine was last assigned, or -1.
    ``failed`` is the source that failed to deliver that block. A new ``incarnation`` means that the process has
    restarted, which ends its earlier downloads.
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
    """Tracker to machine: fetch package block ``piece`` from machine ``source`` (empty: from the origin).

    A ``piece`` of -1 means that there is nothing to fetch.
    """

    piece: int
    source: str = ""

    @property
    def wire_bytes(self) -> int:
        """Bytes on the wire."""
        return 96


@record
class SendPiece:
    """Machine to machine: request a package block for the caller's disk. Answered by ``PieceSent``."""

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
    """Reply that confirms that the package data was written to the requested disk."""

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
    """Reply that confirms that the source machine has the package, with its size."""

    size_bytes: int

    @property
    def wire_bytes(self) -> int:
        """Bytes on the wire."""
        return 64


@record
class SendRange:
    """Machine to the source machine: request a byte range for the caller's disk. Answered by ``PieceSent``."""

    package: str
    first_byte: int
    size_bytes: int
    into_disk: str

    @property
    def wire_bytes(self) -> int:
        """Bytes on the wire."""
        return 128
