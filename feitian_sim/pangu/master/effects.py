"""Effects: the actions that the master's core returns and its driver (:mod:`.leader_term`) executes.

The core applies a record to its state when it returns the :class:`Log`. Effects that depend on the record are listed in
``Log.then`` and cannot happen before the record is durable. Any answer may also depend on earlier records that are not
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
    """Call a chunk server after a delay of ``hold_ns``.

    The reply is passed to ``Master.answered``, or None if the server does not answer.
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
    """Call ``Master.wake`` at ``time_ns``, or immediately if that time has passed."""

    time_ns: int


@record
class Log:
    """Log a record that the core has already applied, and run the ``then`` effects once it is durable."""

    record: Record
    then: tuple[Effect, ...]


Effect = Reply | Send | Emit | WakeAt | Log
