"""Facts of Nuwa's loads."""

from feitian_sim.kernel import Fact, fact


@fact("nuwa.account")
class NuwaAccount(Fact):
    """Totals of a load of Nuwa clients at the end of a run.

    ``lost``: files created or versions written that were acknowledged to a client, but that the servers do not have.
    """

    load: str
    started: int
    succeeded: int
    failed: int
    made: int
    lost: int


@fact("nuwa.lock_requested", canonical=False, detail=True)
class LockRequested(Fact):
    """A client requests a lock. ``may_pause``: whether the processes that compete for it are paused at times."""

    lock: str
    may_pause: bool


@fact("nuwa.lock_acquired", canonical=False)
class LockAcquired(Fact):
    """A client has acquired a lock. ``waited_ns`` is its total wait, including time in earlier sessions."""

    load: str
    lock: str
    owner: str
    waited_ns: int


@fact("nuwa.lock_held")
class LockHeld(Fact):
    """A client has released or lost (``outcome``) a lock that it had held since ``start_ns``.

    ``waited_ns`` covers only the wait in the session that acquired the lock.
    """

    load: str
    lock: str
    owner: str
    token: int
    start_ns: int
    waited_ns: int
    outcome: str

    def find_served_load(self) -> str:
        """Return the load, whose client did get the lock."""
        return self.load


@fact("nuwa.resource_touched", canonical=False)
class ResourceTouched(Fact):
    """A resource protected by a lock was used with a fencing token, and accepted it or rejected it as outdated."""

    load: str
    lock: str
    owner: str
    token: int
    accepted: bool
