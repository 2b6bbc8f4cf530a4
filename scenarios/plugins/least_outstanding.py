"""Replica selection by least outstanding requests, for ``replica-selection.yaml``.

Source: the baseline LOR in Suresh et al., "C3: Cutting Tail Latency in Cloud Data Stores", NSDI 2015, sec. 2.2.
"""

from collections import Counter

from pydantic import PrivateAttr

from feitian_sim.pangu.reads.replica_selection import ReplicaSelector


class LeastOutstanding(ReplicaSelector):
    """Prefers the server at which this client has the fewest requests in flight, then the nearest."""

    _outstanding: Counter = PrivateAttr(default_factory=Counter)

    def order(self, replicas, now_ns, stream):
        """Sort by requests in flight, then by distance, then at random."""
        outstanding = self._outstanding
        return sorted(replicas, key=lambda replica: (outstanding[replica.server], replica.distance, stream.uniform()))

    def sent(self, server, now_ns):
        """Count the request."""
        self._outstanding[server] += 1

    def ended(self, result, now_ns):
        """Stop counting the request, whatever its outcome."""
        self._outstanding[result.server] -= 1
