"""Messages between Nuwa's clients and servers."""

from typing import Literal

from feitian_sim.kernel import record
from feitian_sim.nuwa.commands import Change, Command, EndSession, Multi, OpenSession
from feitian_sim.nuwa.paths import find_common_directory
from feitian_sim.nuwa.results import Answer
from feitian_sim.nuwa.watches import Watch

#: Servers of the cell: the number and address of each.
Servers = tuple[tuple[int, str], ...]
ReadKind = Literal["get", "stat", "names", "values"]


@record
class Open:
    """Client to server: open a session. ``nonce`` identifies the attempt."""

    owner: str
    nonce: str
    timeout_ns: int


@record
class Attach:
    """Client to server: move a session here, with its watches and the last log slot seen for each."""

    session: int
    seen_zxid: int
    watches: tuple[tuple[Watch, int], ...]
    #: Number of this connection among the client's connections.
    attach: int = 0

    @property
    def wire_bytes(self) -> int:
        """Bytes on the wire."""
        return 96 + 64 * len(self.watches)


@record
class Ping:
    """Client to server: the client is alive."""

    session: int


@record
class Close:
    """Client to server: end the session."""

    session: int


@record
class Detach:
    """Client to server: the client has left its connection number ``attach``; drop its watches."""

    session: int
    attach: int


@record
class Write:
    """Client to server: apply change number ``sequence``; replies up to ``answered`` have been received."""

    session: int
    sequence: int
    answered: int
    change: Change

    @property
    def wire_bytes(self) -> int:
        """Bytes on the wire."""
        return 64 + self.change.size_bytes

    @property
    def path(self) -> str:
        """The path that is changed; for a ``Multi``, the deepest directory that contains all its paths."""
        if isinstance(self.change, Multi):
            return find_common_directory([change.path for change in self.change.changes])
        return self.change.path


@record
class Read:
    """Client to server: read a path, and with a ``watch`` notify the client once when the result changes.

    ``fresh``: the newest state, from the leader. Otherwise this server's state, not older than ``seen_zxid``.
    ``watch_missing``: whether the watch is also set if the path does not exist.
    """

    session: int
    kind: ReadKind
    path: str
    seen_zxid: int
    fresh: bool = False
    watch: Watch | None = None
    watch_missing: bool = True


@record
class Reply:
    """Server to client: the answer to a request.

    ``events``: the number of watch notifications sent earlier, which the client must receive first. ``servers``: the
    current Nuwa servers; sent only in answers to pings and new connections, and only if the membership has changed since
    the start.
    """

    answer: Answer
    events: int
    servers: Servers = ()

    @property
    def wire_bytes(self) -> int:
        """Bytes on the wire."""
        return self.answer.wire_bytes + sum([4 + len(address) for _, address in self.servers])


@record
class Fired:
    """Server to client: a watch fired. ``order``: its sequence number on client connection ``attach``."""

    session: int
    attach: int
    order: int
    number: int
    path: str
    kind: str
    zxid: int


@record
class Forward:
    """Server to leader: a client's change, or the start or end of a session."""

    command: Command | OpenSession | EndSession

    @property
    def wire_bytes(self) -> int:
        """Bytes on the wire."""
        return 32 + self.command.size_bytes


@record
class FreshRead:
    """Server to leader: read the newest state."""

    kind: ReadKind
    path: str


@record
class Touch:
    """Server to leader: relay a client heartbeat. The client's lease is renewed only if the leader replies."""

    session: int


@record
class ReplaceServer:
    """Operator to leader: replace the server at the address ``leaving`` with a new server at ``joining``.

    If one address is empty, a server is only added or only removed.
    """

    leaving: str
    joining: str


@record
class Replacement:
    """Server to operator: the progress of a server replacement.

    ``waits_for``: the reason it is still pending; empty when it is done. ``servers``: the current servers. ``leader``:
    the address to which to resend the command; empty if this server knows no leader.
    """

    waits_for: str
    leader: str
    servers: Servers = ()


def list_error_codes(answer: object) -> tuple[str, ...]:
    """The error in a server's reply to a client, if there is one."""
    return (answer.answer.error,) if isinstance(answer, Reply) and answer.answer.error else ()
