"""Distinguishes a slow replica from a slow link of the client, which sends the same request to all replicas."""

from collections.abc import Collection

from feitian_sim.kuafu.call import PendingCall


def limit_stragglers(calls: Collection[PendingCall]) -> None:
    """Once a majority of ``calls`` has replied, limit the time for which transmission keeps the others from timing out.

    Until then the client's own link may be the cause, and other replicas would be no faster. The others get as long again
    as the majority took, which suffices if that link carries the copies one after another.
    """
    replies_ns = sorted([call.replied_ns for call in calls if call.replied_ns is not None])
    majority = len(calls) // 2 + 1
    if majority <= len(replies_ns) < len(calls):
        majority_ns = replies_ns[majority - 1]
        for call in calls:
            call.cutoff_ns = majority_ns + (majority_ns - call.since_ns)
