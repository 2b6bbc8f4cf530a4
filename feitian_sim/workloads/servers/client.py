"""``Client``: a process of a user's load that calls the user's servers."""

import sys
from collections.abc import Callable, Iterable
from functools import partial
from typing import Any

from simpy import Event

from feitian_sim.hardware import Machine
from feitian_sim.kernel import SECOND, Steps, Stream
from feitian_sim.kernel.components import PLUGIN
from feitian_sim.kernel.errors import PluginError
from feitian_sim.kernel.plugin_errors import require_yield
from feitian_sim.kuafu import Endpoint
from feitian_sim.kuafu.call import CallFailed
from feitian_sim.kuafu.messages import MAX_DATAGRAM_BYTES, wire_bytes
from feitian_sim.workloads.servers.events import (
    Operation,
    ProcessEnvironment,
    gather_replies,
    may_fail_unobserved,
    read_duration_ns,
)
from feitian_sim.workloads.servers.mailbox import Mailbox
from feitian_sim.workloads.servers.messages import Directory, copy_message


class Client:
    """A process that calls servers. A load creates one with ``context.create_client``; a ``Server`` is one too."""

    def __init__(self, endpoint: Endpoint, directory: Directory, name: str, mailbox: Mailbox | None = None) -> None:
        self.__endpoint = endpoint
        self.__mailbox = mailbox or Mailbox(endpoint.sim, endpoint.owner, is_open=True)
        self.__directory = directory
        self.__name = name
        self.__sim = endpoint.sim
        self.__env = ProcessEnvironment(endpoint.sim, endpoint.owner)

    @property
    def env(self) -> Any:
        """The SimPy environment, as in ``simpy.Resource(self.env)``."""
        return self.__env

    @property
    def address(self) -> str:
        """The address of this process."""
        return self.__endpoint.address

    @property
    def machine(self) -> Machine:
        """The machine on which this process runs."""
        return self.__endpoint.machine

    @property
    def now_s(self) -> float:
        """The simulated time in seconds."""
        return self.__sim.now / SECOND

    @property
    def random(self) -> Stream:
        """The random stream of this process. It follows the scenario's seed, and continues after a restart."""
        return self.__sim.stream(PLUGIN, self.__name, "process")

    @property
    def shared(self) -> dict[str, Any]:
        """The dict that all plug-ins of the run share, for assertions and measurements. It survives crashes."""
        return self.__sim.plugins.shared

    def call(self, address: str, message: object, timeout: str = "1s") -> Event:
        """Send ``message`` once. Yield the event to get the reply; it raises ``CallFailed`` if there is none in time.

        The timeout does not recall the message: its handler may run at any time after it.
        """
        require_yield(sys._getframe(1), "call")
        timeout_ns = read_duration_ns(timeout, "the timeout of call")
        sent = self.__prepare(address, message)
        ended = may_fail_unobserved(Operation(self.__sim, "call"))
        self.__endpoint.call(
            address,
            sent,
            timeout_ns,
            lambda reply: self.__mailbox.put(partial(ended.succeed, reply), is_reply=True),
            lambda error: self.__mailbox.put(partial(ended.fail, CallFailed(error)), is_reply=True),
        )
        return ended

    def notify(self, address: str, message: object) -> Event:
        """Send a one-way message, which arrives at most once, in order with calls and replies. It needs no yield."""
        self.__endpoint.notify(address, self.__prepare(address, message))
        return self.__sim.timeout(0)

    def send_datagram(self, address: str, message: object) -> Event:
        """Send a one-way message of at most 65,507 bytes, which may be lost, duplicated and reordered.

        It needs no yield.
        """
        sent = self.__prepare(address, message)
        if wire_bytes(sent) > MAX_DATAGRAM_BYTES:
            raise PluginError(
                f"{type(sent).__name__} has {wire_bytes(sent):,} bytes, and a datagram at most {MAX_DATAGRAM_BYTES:,}: "
                "split the message, or send it with notify"
            )
        self.__endpoint.send_datagram(address, sent)
        return self.__sim.timeout(0)

    def __prepare(self, address: str, message: object) -> object:
        sent = copy_message(message)
        self.__directory.require_served(address, sent)
        return sent

    def gather(self, calls: Iterable[Event], until: Callable[[list[Any]], object] | None = None) -> Event:
        """Yield this to get the list of replies, once ``until(replies)`` is true or all ``calls`` have ended.

        The replies are in the order of their arrival. A call that fails adds no reply, and raises nothing.
        """
        require_yield(sys._getframe(1), "gather")
        return gather_replies(self.__sim, calls, until)

    def timeout(self, duration: str, value: object = None) -> Event:
        """Yield this to wait for a time with a unit, such as ``"50ms"``."""
        require_yield(sys._getframe(1), "timeout")
        return self.__env.timeout(duration, value)

    def process(self, steps: Steps) -> Event:
        """Run a generator in the background, and return its SimPy process. A crash ends it, and a pause stops it."""
        return self.__env.process(steps)

    def event(self) -> Event:
        """Return a new SimPy event, which your code triggers with ``succeed``."""
        return self.__sim.event()

    def any_of(self, events: Iterable[Event]) -> Event:
        """Yield this to wait for the first of ``events``, as in SimPy. It raises the error of a failed event."""
        require_yield(sys._getframe(1), "any_of")
        return self.__env.any_of(events)

    def all_of(self, events: Iterable[Event]) -> Event:
        """Yield this to wait for all of ``events``, as in SimPy. It raises the error of the first failed event."""
        require_yield(sys._getframe(1), "all_of")
        return self.__env.all_of(events)
