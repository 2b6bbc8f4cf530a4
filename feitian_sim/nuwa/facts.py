"""Facts about Nuwa. A session's id is the log slot of the command that opened it."""

from feitian_sim.kernel import Fact, fact
lazy from feitian_sim.kernel.measures.request_latency import load_of


@fact("nuwa.session_opened")
class SessionOpened(Fact):
    """A client has opened a session."""

    owner: str
    session: int


@fact("nuwa.session_lost")
class SessionLost(Fact):
    """A client's session is over for that client. It is emitted at most once for each session.

    ``reason``: "closed" if the process ended the session by choice, "expired" if Nuwa reported its end, or "out of
    touch" if the client gave it up because Nuwa was silent. Closing the session afterwards does not change the reason.
    ``is_of_workload``: whether the client belongs to a workload, and not to the platform.
    """

    owner: str
    session: int
    reason: str
    is_of_workload: bool = False


@fact("nuwa.session_expired", due_to="session {item.session}")
class SessionExpired(Fact):
    """The leader has declared a session expired.

    ``silent_ns``: the silence that it has counted by its own clock, at most since its election. ``last_heartbeat_ns``:
    the true time of the client's last heartbeat at any leader.
    """

    session: int
    silent_ns: int
    last_heartbeat_ns: int


@fact("nuwa.server_replaced")
class ServerReplaced(Fact):
    """The server at the address ``leaving`` was replaced by the one at ``joining``, as requested at ``start_ns``.

    One address is empty if a server was only added or only removed.
    """

    leaving: str
    joining: str
    start_ns: int


@fact("nuwa.change_started", canonical=False, detail=True)
class MemberChangeStarted(Fact):
    """The operator has started a membership change. ``leaving`` and ``joining`` are machine names, or empty."""

    leaving: str
    joining: str


#: Errors that report the state of the tree: they are answers, and no failure of the service.
STATE_ERRORS = ("no-node", "exists", "bad-version", "not-empty")


@fact("nuwa.operation", canonical=False)
class Operation(Fact):
    """A client's operation has ended.

    ``op`` is create, put, delete, multi, get, stat, names or values. Linearizable reads have the prefix ``fresh``.
    """

    owner: str
    op: str
    path: str
    start_ns: int
    error: str
    zxid: int

    def find_served_load(self) -> str:
        """Return the load of the client, unless there was an error."""
        return "" if self.error else load_of(self.owner)


@fact("nuwa.watch_fired", canonical=False)
class WatchFired(Fact):
    """A client was notified of a change that it watches."""

    owner: str
    path: str
    change: str
    zxid: int


@fact("nuwa.elected")
class Elected(Fact):
    """A candidate won the election at ``path``; its fencing ``token`` exceeds those of earlier leaders."""

    path: str
    owner: str
    token: int


@fact("nuwa.deposed")
class Deposed(Fact):
    """A leader has resigned, or must assume that it has lost the leadership."""

    path: str
    owner: str
    token: int


@fact("nuwa.service_leaderless", canonical=False)
class ServiceLeaderless(Fact):
    """A service has a working leader again, after having none since ``start_ns``.

    The gap started when the leader died, was deposed or paused, lost its proxy, or was cut off from Nuwa. ``elected``:
    whether a newly elected leader ended the gap, after recovering its state; otherwise the same leader continues.
    """

    service: str
    start_ns: int
    elected: bool


@fact("nuwa.command_sent", canonical=False, detail=True)
class CommandSent(Fact):
    """A client requests a change; the fields are those of :class:`CommandApplied`."""

    session: int
    sequence: int
    op: str
    path: str
    value: str
    version: int
    ephemeral: bool
    sequential: bool


@fact("nuwa.applied", canonical=False, detail=True)
class CommandApplied(Fact):
    """A server has applied a command, with this answer.

    ``op`` is create, put, delete, multi, open or end. ``value`` and ``result`` are texts. ``sequence`` is the command's
    number in its session. ``version`` is the version that the client expects, -1 for any. For a ``multi``, ``value``
    holds all its changes.
    """

    server: int
    slot: int
    session: int
    sequence: int
    answered: int
    op: str
    path: str
    value: str
    version: int
    ephemeral: bool
    sequential: bool
    error: str
    result: str


@fact("nuwa.answered", canonical=False, detail=True)
class AnswerDelivered(Fact):
    """A client's process has received an answer; ``op`` is as in :class:`Operation`.

    ``number`` is a write's number in its session, or the number of the watch that a read sets, or 0.
    """

    session: int
    number: int
    op: str
    path: str
    zxid: int
    error: str
    result: str


@fact("nuwa.state", canonical=False, detail=True)
class StateReported(Fact):
    """Checksum of a server's file tree at a log slot; ``reason``: recovered, restored or end."""

    server: int
    slot: int
    sum: int
    reason: str


@fact("nuwa.watch_set", canonical=False, detail=True)
class WatchSet(Fact):
    """A client has registered a watch on the path that it reads."""

    owner: str
    session: int
    number: int
    path: str
    what: str


@fact("nuwa.notice", canonical=False, detail=True)
class NoticeDelivered(Fact):
    """A client's process was notified of a change by one of its watches."""

    owner: str
    session: int
    number: int
    path: str
    change: str
    zxid: int


@fact("nuwa.founded", canonical=False, detail=True)
class NodeBootstrapped(Fact):
    """A file or directory that already exists at time 0."""

    path: str
    value: str
    version: int
    session: int


@fact("nuwa.session_founded", canonical=False, detail=True)
class SessionBootstrapped(Fact):
    """Reports the timeout of a session that was just opened or that already exists at time 0."""

    session: int
    timeout_ns: int


@fact("nuwa.session_abandoned", canonical=False, detail=True)
class SessionAbandoned(Fact):
    """A client's process has died with its session open, so only expiry can end the session."""

    session: int


@fact("nuwa.contact", canonical=False, detail=True)
class ContactMade(Fact):
    """A client has received the leader's confirmation that its session was alive after ``sent_ns``."""

    session: int
    sent_ns: int


@fact("nuwa.resolved", canonical=False, detail=True)
class ServiceResolved(Fact):
    """A machine has resolved a service name. ``addresses`` is a comma-separated list."""

    machine: str
    service: str
    addresses: str
