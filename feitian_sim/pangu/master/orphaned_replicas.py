"""Orphaned replicas: the master no longer counts them, but their deletion is not confirmed.

A drop command may get lost, and a server that did not answer when a chunk was sealed may hold some or all of it. A server
that re-registers reports all its replicas and learns which to drop; a server that never went away does not. So the master
retries the command, once the chunk is fully replicated elsewhere. Until then a surplus copy does no harm, and the orphan
may be the last copy.
"""

from collections.abc import Callable, Iterable


class OrphanedReplicas:
    """Tracks, per server, the chunks that may have an orphaned replica there. Performs no I/O."""

    def __init__(self, retry_ns: int) -> None:
        self._retry_ns = retry_ns
        self._by_server: dict[int, dict[int, None]] = {}
        self._due_ns: int | None = None

    @property
    def next_due_ns(self) -> int | None:
        """Time of the next check; None when there are no orphans."""
        return self._due_ns

    def add(self, server: int, chunks: Iterable[int], now_ns: int) -> None:
        """Record that the server may hold unneeded replicas of these chunks."""
        self._by_server.setdefault(server, {}).update(dict.fromkeys(chunks))
        if self._due_ns is None:
            self._due_ns = now_ns + self._retry_ns

    def list_on(self, server: int) -> list[int]:
        """Return the chunks that may have an orphaned replica on ``server``."""
        return list(self._by_server.get(server, ()))

    def forget(self, server: int, chunks: Iterable[int] | None = None) -> None:
        """Stop tracking the orphans of ``chunks`` on ``server``; None clears them all, after a full report."""
        left = self._by_server.get(server, {})
        for chunk in tuple(left) if chunks is None else chunks:
            left.pop(chunk, None)
        if not left:
            self._by_server.pop(server, None)

    def take_due(self, now_ns: int, verdict: Callable[[int, int], str]) -> list[tuple[int, tuple[int, ...]]]:
        """Return the drop commands that are due, as (server, chunks) pairs.

        ``verdict(server, chunk)`` decides for each orphan and returns "drop", "wait" or "forget".
        """
        if self._due_ns is None or now_ns < self._due_ns:
            return []
        drops: list[tuple[int, tuple[int, ...]]] = []
        for server in tuple(self._by_server):
            verdicts = {chunk: verdict(server, chunk) for chunk in self._by_server[server]}
            self.forget(server, [chunk for chunk, reported in verdicts.items() if reported == "forget"])
            drop = tuple(chunk for chunk, reported in verdicts.items() if reported == "drop")
            if drop:
                drops.append((server, drop))
        self._due_ns = now_ns + self._retry_ns if self._by_server else None
        return drops
