"""Keeps a chunk's lease while a slow write is in progress. Source: GFS, SOSP 2003, sec. 3.1."""

from feitian_sim.kernel import Steps
from feitian_sim.pangu.client.master_calls import MasterCalls
from feitian_sim.pangu.client.retry import PanguRejected, RetryState
from feitian_sim.pangu.messages.master import Leased, LeaseLast


class LeaseRenewal:
    """Renews the lease ``target`` with ``request``, for a write that starts at ``now_ns``. Leases last ``lease_ns``."""

    def __init__(self, master: MasterCalls, request: LeaseLast, target: Leased, *, lease_ns: int, now_ns: int) -> None:
        self._master = master
        self._request = request
        self._margin_ns = lease_ns // 4
        #: The time of the next renewal; None after a rejection. A short write needs none, even at the end of a lease.
        self.due_ns: int | None = self._compute_due_ns(target, now_ns)

    def _compute_due_ns(self, leased: Leased, now_ns: int) -> int:
        return max(leased.until_ns - self._margin_ns, now_ns + self._margin_ns)

    def renew_if_due(self, retry: RetryState) -> Steps:
        """Renew the lease if it is time. Raises :class:`PanguError` if no master answers within the deadline."""
        if self.due_ns is None or retry.now_ns < self.due_ns:
            return
        try:
            leased = yield from self._master.query(self._request, retry)
        except PanguRejected:
            # The write may still end in time. If not, the primary rejects it.
            self.due_ns = None
        else:
            self.due_ns = self._compute_due_ns(leased, retry.now_ns)
