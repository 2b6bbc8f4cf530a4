"""File leases: one client at a time may be the exclusive writer of a file.

The lease holder is logged (:class:`.log_records.WriterSet`), but the time of its last request is not: a new master gives
every writer a full lease term, as HDFS does. If the holder sends no request for a whole term, another client can take the
lease.
"""


class FileLeases:
    """The file leases of one master: the time of each writer's last request."""

    def __init__(self, term_ns: int, now_ns: int) -> None:
        self._term_ns = term_ns
        self._started_ns = now_ns
        self._last_seen_ns: dict[str, int] = {}

    def record_contact(self, client: str, now_ns: int) -> None:
        """Renew the leases of ``client`` for another term; called on every request from that client."""
        self._last_seen_ns[client] = now_ns

    def has_expired(self, client: str, now_ns: int) -> bool:
        """Return whether ``client`` has sent no request for a whole lease term."""
        return now_ns - self._last_seen_ns.get(client, self._started_ns) >= self._term_ns
