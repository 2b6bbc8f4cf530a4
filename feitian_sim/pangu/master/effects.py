"""Effects: the actions that the master's decision logic returns and :mod:`.leader_term` executes.

A record is already applied to the master's state when its :class:`Log` is returned. Effects that depend on the record are
listed in ``Log.then`` and run only once it is durable. Any answer may also depend on earlier records that are not durable
yet. So every :class:`Reply` and :class:`Send` is delayed until all earlier records are durable.
"""

from typing import Any

from feitian_sim.kernel import Fact, record
from feitian_sim.pangu.master.log_records import Record


@record
class Reply:
    """Send ``message`` as the reply to the pending request identified by ``ticket``."""

    ticket: int
    message: Any


@record
class Send:
    """Call a chunk server after a delay of ``hold_ns``.

    The reply is passed to ``Master.on_reply``, or None if the server does not answer.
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
    """Log a record that the master has already applied, and run the ``then`` effects once it is durable."""

    record: Record
    then: tuple[Effect, ...]


Effect = Reply | Send | Emit | WakeAt | Log
