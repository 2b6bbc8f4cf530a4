"""File leases: one client at a time may be the exclusive writer of a file.

The holder is in the log (:class:`.log_records.WriterSet`). The time of its last request is not: a new master gives every
writer a whole term, as HDFS does. The lease of a client that was silent for a term can be taken by another one.
"""

from __future__ import annotations


class FileLeases:
    """The file leases of one master: the time of each writer's last request."""

    def __init__(self, term_ns: int, now_ns: int) -> None:
        self._term_ns = term_ns
        self._started_ns = now_ns
        self._last_seen_ns: dict[str, int] = {}

    def record_contact(self, client: str, now_ns: int) -> None:
        """Renew a writer's leases for another term, on any request from it."""
        self._last_seen_ns[client] = now_ns

    def has_expired(self, client: str, now_ns: int) -> bool:
        """Whether a writer was silent for a term."""
        return now_ns - self._last_seen_ns.get(client, self._started_ns) >= self._term_ns
