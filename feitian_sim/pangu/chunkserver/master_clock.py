"""What a chunk server knows of the time on the master's clock. Pure.

An answer of the master carries its time, which was read between the sending of the request and the arrival of the answer.
That bounds the master's time from then on, whatever the wall clocks show and however late a message is (Cristian,
"Probabilistic clock synchronization", 1989).
"""


class MasterClock:
    """Bounds on one master's time. All local times are those of the server's monotonic clock.

    An exchange that took longer than ``slow_ns`` is used only if there has been no other with its master.
    """

    def __init__(self, drift_ppm: int, slow_ns: int) -> None:
        self._drift_ppm = drift_ppm
        self._slow_ns = slow_ns
        #: The epoch of the master whose time is known; 0 before the first exchange.
        self.epoch = 0
        self._master_ns = self._sent_ns = self._received_ns = 0

    def record_exchange(self, epoch: int, *, master_ns: int, sent_ns: int, received_ns: int) -> None:
        """Record the time in an answer of the master of ``epoch``."""
        if epoch > self.epoch or (epoch == self.epoch and received_ns - sent_ns <= self._slow_ns):
            self.epoch = epoch
            self._master_ns, self._sent_ns, self._received_ns = master_ns, sent_ns, received_ns

    def compute_earliest_ns(self, local_ns: int) -> int:
        """Return a time that the master's clock has certainly reached at ``local_ns``."""
        return self._master_ns + self._deduct_drift(local_ns - self._received_ns)

    def compute_local_end_ns(self, until_ns: int) -> int:
        """Return a local time at which the master's clock has certainly not passed ``until_ns``."""
        return self._sent_ns + self._deduct_drift(until_ns - self._master_ns)

    def _deduct_drift(self, span_ns: int) -> int:
        return span_ns - span_ns * self._drift_ppm // 1_000_000
