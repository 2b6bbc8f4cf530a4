"""A distributed lock: an election whose winner holds the lock (N6). Its token is a fencing token."""

from collections.abc import Callable

from feitian_sim.kernel import Owner, Simulation
from feitian_sim.nuwa.client import NuwaClient
from feitian_sim.nuwa.election import Candidate


class Lock:
    """One process's request for the lock at ``directory``.

    ``on_held(token)`` is called when the process acquires the lock, ``on_lost()`` when it can no longer be sure that it
    holds the lock. ``value``: the content of the process's file in ``directory``.
    """

    def __init__(
        self,
        sim: Simulation,
        owner: Owner,
        client: NuwaClient,
        directory: str,
        on_held: Callable[[int], object],
        on_lost: Callable[[], object],
        *,
        value: bytes = b"",
    ) -> None:
        self._candidate = Candidate(sim, owner, client, directory, on_held, on_lost, value=value)

    @property
    def token(self) -> int:
        """The fencing token while the lock is held, else 0."""
        return self._candidate.token

    def acquire(self) -> None:
        """Wait for the lock, behind the processes that wait already."""
        self._candidate.join_election()

    def release(self) -> None:
        """Release the lock or stop waiting for it. The object cannot be used again."""
        self._candidate.leave()
