"""Client of the monitoring agent: how any process exports gauges and reports events.

A process exports a gauge with :meth:`feitian_sim.hardware.Daemon.export`: it is read only when it has a subscriber, and
costs nothing before. An event is retried until the machine's agent has acknowledged it. The agent forwards it to the
subscribers of its name.
"""

from collections.abc import Callable

from feitian_sim.kernel import SECOND
from feitian_sim.kuafu import Endpoint
from feitian_sim.runtime.retry import send_until_answered
from feitian_sim.shennong.messages import Event
from feitian_sim.shennong.ports import format_agent_address

_CALL_NS = 2 * SECOND


def notify(endpoint: Endpoint, event: Event, on_taken: Callable[[], object] = lambda: None) -> None:
    """Report an event to the agent of this machine. Events are deduplicated by source and number."""

    def attempt(on_reply: Callable[[object], object], on_error: Callable[..., object]) -> None:
        endpoint.call(format_agent_address(endpoint.machine.name), event, _CALL_NS, on_reply, on_error)

    send_until_answered(endpoint.owner, attempt, SECOND, lambda _: on_taken())
