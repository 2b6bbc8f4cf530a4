"""Effects: what the FuxiMaster's core returns, and its driver (:mod:`.leader_term`) executes."""

from __future__ import annotations

from typing import Any, Literal

from feitian_sim.fuxi.master.hard_records import HardRecord
from feitian_sim.kernel import Fact, record

#: The kind of a message, by which its answer is recognised: allowances and commands to a Tubo, grants to an application.
Stream = Literal["allow", "start", "end-master", "end-app", "grant"]


@record
class Reply:
    """Answer the request with this ticket."""

    ticket: int
    message: Any


@record
class Reject:
    """Reject the request with this ticket, with a reason."""

    ticket: int
    reason: str


@record
class Send:
    """Send a message; its answer comes back through ``Master.answered``, as None when there is none.

    ``machine``: number of the Tubo's machine; ``app``: the application that it is about, empty for allowances.
    """

    stream: Stream
    address: str
    message: Any
    machine: int = -1
    app: str = ""


@record
class Keep:
    """Write a record of hard state; ``Master.kept(record)`` is called when it is written."""

    record: HardRecord


@record
class Emit:
    """Publish a fact."""

    fact: Fact


Effect = Reply | Reject | Send | Keep | Emit
