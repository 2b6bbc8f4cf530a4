"""The effects that the FuxiMaster's decision logic returns and its driver (:mod:`.leader_term`) executes."""

from typing import Any, Literal

from feitian_sim.fuxi.master.hard_records import HardRecord
from feitian_sim.kernel import Fact, record

#: The kind of a message, by which its answer is recognised: allowances and commands to a Tubo, grants to an application.
Stream = Literal["allow", "start", "end-master", "end-app", "grant"]


@record
class Reply:
    """Effect: reply to the pending request whose id is ``ticket``."""

    ticket: int
    message: Any


@record
class Reject:
    """Effect: reject the pending request whose id is ``ticket``, with a reason."""

    ticket: int
    reason: str


@record
class Send:
    """Send a message; the reply is delivered to ``Master.answered``, or None if there is no reply.

    ``machine`` is the index of the Tubo's machine. ``app`` is the application concerned; it is empty for ``Allow``
    messages.
    """

    stream: Stream
    address: str
    message: Any
    machine: int = -1
    app: str = ""


@record
class Keep:
    """Effect: persist a record in Nuwa; ``Master.kept(record)`` is called once it is durable."""

    record: HardRecord


@record
class Emit:
    """Publish a fact."""

    fact: Fact


@record
class WatchLock:
    """Effect: watch a service's lock; ``Master.on_lock_lost`` is called if this master attempt has no file there.

    ``grace_ns``: the time that the attempt has to create its file.
    """

    app: str
    attempt: int
    grace_ns: int


Effect = Reply | Reject | Send | Keep | Emit | WatchLock
