"""The servers that repairs avoid: those of failed clones, and those that have just failed to answer the master.

Either the source or the target may be at fault, and a flapping server would be chosen each time as the emptiest. So the
next clone of the chunk tries other servers.
"""

from collections.abc import Collection, Iterable

from feitian_sim.pangu.master.repair.slots import Clone

#: A legal target that has failed this many times to store a chunk no longer keeps it from a worse place.
_MAX_FAILURES = 2


class FailureHistory:
    """Remembers the servers to avoid for each chunk that is still under-replicated."""

    def __init__(self) -> None:
        #: The servers that all repairs avoid, because they did not answer lately. They may count as alive for long.
        self.suspects: tuple[int, ...] = ()
        self._avoided: dict[int, dict[int, None]] = {}
        # The target of each clone that failed through no known fault of a source.
        self._failed_targets: dict[int, list[int]] = {}

    def __contains__(self, chunk: int) -> bool:
        return chunk in self._avoided

    def record(self, clone: Clone, at_fault: tuple[int, ...]) -> None:
        """Record a failed clone. ``at_fault``: the sources that failed while a piece was rebuilt."""
        self.avoid(clone.chunk, (clone.source, clone.target) if clone.stripe is None else at_fault or (clone.target,))
        if not at_fault:
            self._failed_targets.setdefault(clone.chunk, []).append(clone.target)

    def avoid(self, chunk: int, servers: Iterable[int]) -> None:
        """Avoid ``servers`` as sources and targets of this chunk's clones, as long as there are alternatives."""
        self._avoided.setdefault(chunk, {}).update(dict.fromkeys(servers))

    def get_avoided(self, chunk: int) -> Collection[int]:
        """Return the servers that the chunk's clones avoid: its own failed servers, and the suspects."""
        return (*self.get_failed(chunk), *self.suspects)

    def get_failed(self, chunk: int) -> Collection[int]:
        """Return the servers that have failed a clone or a write of this chunk."""
        return self._avoided.get(chunk, ())

    def list_abandoned_targets(self, chunk: int) -> list[int]:
        """Return the servers that have failed too often to be waited for."""
        targets = self._failed_targets.get(chunk, [])
        return [server for server in targets if targets.count(server) >= _MAX_FAILURES]

    def stop_avoiding(self, chunk: int) -> None:
        """Let the chunk's clones try all servers again."""
        self._avoided.pop(chunk, None)

    def forget(self, chunk: int) -> None:
        """Drop the history of a chunk."""
        self.stop_avoiding(chunk)
        self._failed_targets.pop(chunk, None)
