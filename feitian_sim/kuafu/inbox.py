"""The inbox of a method: the bytes of its requests that a process holds unanswered, and the requests that wait for room.

A handler often holds its request while it waits for another: a primary for its secondaries, a master for the report of a
machine. If both needed room in the same inbox, enough of the first kind would keep the second out for ever. So each
method has its own inbox, and its own windows (:mod:`.credits`). Source: Ceph throttles the messages of clients apart from
those between OSDs, and HBase has separate handlers for replication and for metadata.
"""

from dataclasses import dataclass

from feitian_sim.kuafu.fair_queue import FairQueue


@dataclass(slots=True, eq=False)
class Inbox:
    """The flow control of one method at one process."""

    max_bytes: int
    held_bytes: int = 0
    #: None while no request waits.
    backlog: FairQueue | None = None
    #: Whether requests from the backlog are being admitted now.
    is_admitting: bool = False

    def has_room(self, size_bytes: int) -> bool:
        """Return whether a request fits. One that is larger than the inbox is held alone."""
        return not self.held_bytes or self.held_bytes + size_bytes <= self.max_bytes
