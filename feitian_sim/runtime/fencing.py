"""Fencing: a resource rejects requests of a leader or lock holder that has been replaced.

An election or a lock alone does not guarantee exclusion: a process that was paused or cut off may continue after its
successor has started. So each request carries a fencing token that grows with every new leader or holder, and the
resource rejects tokens older than the newest that it has seen. Only there can mutual exclusion be enforced (Burrows, OSDI
2006, sec. 2.4: sequencers).
"""

from feitian_sim.kuafu import IncomingCall


class Fence:
    """Tracks the newest epoch that one process has seen, and rejects requests with older epochs."""

    __slots__ = ("epoch", "rejected")

    def __init__(self) -> None:
        self.epoch = 0
        #: Number of requests rejected.
        self.rejected = 0

    def admits(self, epoch: int) -> bool:
        """Whether a request of ``epoch`` may be executed. A newer epoch fences off all earlier ones."""
        if epoch < self.epoch:
            self.rejected += 1
            return False
        self.epoch = epoch
        return True

    def admit_command(self, call: IncomingCall) -> bool:
        """Return whether to execute an operator's command; otherwise fail the call.

        The message has the ``epoch`` of an operator that is elected, as Dayu's controller is, and 0 from any other.
        """
        if call.message.epoch and not self.admits(call.message.epoch):
            call.fail("a later operator has been elected")
            return False
        return True


class FencedResource:
    """A resource that only the holder of a lock may use; it records the tokens that it accepted and rejected."""

    def __init__(self) -> None:
        self._fence = Fence()
        self.accepted: list[int] = []
        self.rejected: list[int] = []

    def touch(self, token: int) -> bool:
        """Access the resource with a fencing token. Return False if the token is stale or is 0 (never issued)."""
        admitted = token > 0 and self._fence.admits(token)
        (self.accepted if admitted else self.rejected).append(token)
        return admitted
