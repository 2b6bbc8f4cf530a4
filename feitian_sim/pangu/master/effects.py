"""Effects: what the master's core returns, and its driver (:mod:`.leader_term`) executes.

The core applies a record to its state when it returns the :class:`Log`. Effects that depend on the record are in its
``then`` and cannot happen before the record is durable. Any answer may also depend on earlier records that are not
durable yet. So the driver holds every :class:`Reply` and :class:`Send` until all records logged before it are durable.
"""

from __future__ import annotations

from typing import Any

from feitian_sim.kernel import Fact, record
from feitian_sim.pangu.master.log_records import Record


@record
class Reply:
    """Answer the request with this ticket."""

    ticket: int
    message: Any


@record
class Send:
    """Call a chunk server; its answer comes back through ``Master.answered``, as None when there is none.

    ``hold_ns`` is waited before the call goes out.
    """

    server: int
    message: Any
    deadline_ns: int
    hold_ns: int = 0


@record
class Emit:
    """Publish a fact."""

    fact: Fact


@record
class WakeAt:
    """Call ``Master.wake`` at this time, or as soon as it has passed."""

    time_ns: int


@record
class Log:
    """Write a record, which the core has applied already; ``then`` waits until it is durable."""

    record: Record
    then: tuple[Effect, ...]


Effect = Reply | Send | Emit | WakeAt | Log
