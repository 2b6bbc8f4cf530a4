"""The suspect list: servers that did not answer lately, and are tried last or not at all.

Without it every cached chunk location on a dead server costs a client a timeout of its own (HDFS-13571, dead nodes shared
by the streams of one client).
"""

from collections.abc import Iterable

#: A server that has missed this many heartbeats is stale: the master suspects it without a failed call.
STALE_BEATS = 3


class SuspectList:
    """Servers suspected to be down, by one client or master; each suspicion ends after ``for_ns``."""

    def __init__(self, for_ns: int) -> None:
        self._for_ns = for_ns
        self._until_ns: dict[int, int] = {}

    def suspect(self, servers: Iterable[int], now_ns: int) -> None:
        """Suspect servers that have failed a request."""
        for server in servers:
            self._until_ns[server] = now_ns + self._for_ns

    def clear(self, server: int) -> None:
        """Stop suspecting a server, because it has answered a request."""
        self._until_ns.pop(server, None)

    def list_suspects(self, now_ns: int) -> tuple[int, ...]:
        """Servers that are suspected now."""
        if not self._until_ns:
            return ()
        self._until_ns = {server: until_ns for server, until_ns in self._until_ns.items() if until_ns > now_ns}
        return tuple(self._until_ns)
