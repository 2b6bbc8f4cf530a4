"""Counters for each message class, updated by every call and emitted as facts at the end of a run."""

from dataclasses import dataclass
from typing import Any

from feitian_sim.kernel import Simulation
from feitian_sim.kernel.components import PLUGIN
from feitian_sim.kuafu.facts import WorkloadRetry

#: Name of the project's top-level package.
_PROJECT = __name__.partition(".")[0]


def mark_plugin_message(message_class: type[Any]) -> None:
    """Record that a user's server handles this class, so that its name does not depend on the user's file."""
    if message_class.__module__.partition(".")[0] != _PROJECT:
        message_class._is_plugin_message = True


def format_method_name(message_class: type) -> str:
    """Name of a message class with its subsystem, such as ``pangu.Heartbeat`` or ``oss.ListParts``.

    The prefix is ``plugin`` for a message of a user's ``Server``. For any other user-defined class it is the last part
    of its module's name.
    """
    if hasattr(message_class, "_is_plugin_message"):
        return f"{PLUGIN}.{message_class.__name__}"
    module = message_class.__module__.replace(f"{_PROJECT}.services.", f"{_PROJECT}.").split(".")
    part = module[1] if module[0] == _PROJECT else module[-1]
    return f"{part}.{message_class.__name__}"


@dataclass(slots=True, eq=False, repr=False)
class Method:
    """Counters of one message class."""

    name: str
    calls: int = 0
    #: One-way messages sent.
    notes: int = 0
    answered: int = 0
    failed: int = 0
    #: Requests that arrived after their deadline.
    expired: int = 0
    sent_bytes: int = 0
    #: Sum over the answered calls.
    latency_ns: int = 0


@dataclass(slots=True, eq=False, repr=False)
class ServiceCounters:
    """Running totals of all clients and servers of one service (``pangu``, ``ots`` ...), for its overload metrics.

    Get them once with ``Endpoint.get_counters(service)``. Clients add to ``operations``, and call :meth:`count_retry`.
    Servers call ``IncomingCall.shed()``. Kuafu counts ``abandoned`` by itself.
    """

    service: str = ""
    #: Operations that clients have started, and their attempts after the first.
    operations: int = 0
    retries: int = 0
    #: Requests that a server turned away without executing them: rejected by admission, or expired in a queue.
    shed: int = 0
    #: Requests that a server executed and answered after their caller had stopped waiting.
    abandoned: int = 0

    def count_retry(self, sim: Simulation, *, is_of_workload: bool) -> None:
        """Count an attempt after the first. That of a workload's client is also a fact."""
        self.retries += 1
        if is_of_workload:
            sim.trace(WorkloadRetry, self.service)
