"""Interface of the fault injector for single messages, in addition to faults of whole links.

A :class:`MessageInjector` is called for each message, in sending order. It exists only if the scenario injects faults
into single messages, by name or at random. From the first such fault on, the run is *explicit*: it simulates even the
messages that are normally skipped (heartbeats, handshakes over healthy paths). A run that names messages is explicit from
its start, and so is a check, so that a message has the same number whether its fault is random or named. A check may
limit this to the times around these faults (``check.liveness``).
"""

from typing import TYPE_CHECKING, NamedTuple, Protocol

if TYPE_CHECKING:
    from feitian_sim.hardware.network.topology import Station


class MessageFault(NamedTuple):
    """Faults of one message. A lost message is not corrupted, and a corrupted one has no copies."""

    lost: bool = False
    #: A bit flips: the receiver's NIC accepts the frame, the checksum is wrong, and the receiver's system drops it.
    corrupt: bool = False
    #: Added delay.
    delay_ns: int = 0
    #: Delay of each further copy after the message itself.
    copies_ns: tuple[int, ...] = ()
    #: Whether the delay is meant to let later messages overtake this one.
    is_reordered: bool = False


class MessageInjector(Protocol):
    """Fault injector for single messages."""

    def choose_fault(self, source: Station, target: Station, path: tuple[int, ...]) -> MessageFault | None:
        """Return the faults to apply to the next message from ``source`` to ``target``; usually None."""
        ...
