"""Commands: changes of the tree and of sessions, replicated by the log.

Each command carries its session and its number in the session. The leader adds the time before a command is logged, so
that all servers apply the same time.
"""

from feitian_sim.kernel import record

_HEADER_BYTES = 96


@record
class Create:
    """Create a file with a value, or a directory.

    ``ephemeral``: the file is deleted when its session ends. ``sequential``: the directory's next sequence number, which
    is never reused, is appended to the name.
    """

    path: str
    value: bytes = b""
    ephemeral: bool = False
    sequential: bool = False

    @property
    def size_bytes(self) -> int:
        """Bytes in the log."""
        return _HEADER_BYTES + len(self.path) + len(self.value)


@record
class Put:
    """Change a file's value; with ``version`` >= 0 only if the file has that version."""

    path: str
    value: bytes
    version: int = -1

    @property
    def size_bytes(self) -> int:
        """Bytes in the log."""
        return _HEADER_BYTES + len(self.path) + len(self.value)


@record
class Delete:
    """Delete a file or an empty directory; with ``version`` >= 0 only if it has that version."""

    path: str
    version: int = -1

    @property
    def size_bytes(self) -> int:
        """Bytes in the log."""
        return _HEADER_BYTES + len(self.path)


@record
class Multi:
    """Several changes that are applied atomically."""

    changes: tuple[Create | Put | Delete, ...]

    @property
    def size_bytes(self) -> int:
        """Bytes in the log."""
        return _HEADER_BYTES + sum(change.size_bytes for change in self.changes)


@record
class OpenSession:
    """Open a session. The log slot of this command becomes the session number.

    ``nonce`` identifies the attempt, so that a retry does not open a second session.
    """

    owner: str
    nonce: str
    timeout_ns: int
    #: The authenticated subject that alone may use the session. Empty: any subject may.
    subject: str = ""

    @property
    def size_bytes(self) -> int:
        """Bytes in the log."""
        return _HEADER_BYTES + len(self.owner)


@record
class EndSession:
    """End a session: its client closed it, or the leader declared it expired."""

    session: int
    expired: bool

    @property
    def size_bytes(self) -> int:
        """Bytes in the log."""
        return _HEADER_BYTES


Change = Create | Put | Delete | Multi


@record
class Command:
    """Change number ``sequence`` of a client session, timestamped ``at_ns`` by the leader.

    ``answered``: the client has received the answers up to this number, so servers need not keep them.
    """

    session: int
    sequence: int
    answered: int
    change: Change
    at_ns: int

    @property
    def size_bytes(self) -> int:
        """Bytes in the log."""
        return 32 + self.change.size_bytes
