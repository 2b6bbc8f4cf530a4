"""Interface of the fault injector for single messages, in addition to faults of whole links.

A :class:`MessageInjector` is called for each message, in the order in which they are sent. There is one only in runs
whose scenario names single messages or faults them at random. Such a run is *explicit*: no message is elided (handshakes
over healthy paths, heartbeats), so a message's number between two machines is the same whether it is faulted at random or
by name. A check may limit this to the times around these faults (``check.liveness``).
"""

from __future__ import annotations

from typing import TYPE_CHECKING, NamedTuple, Protocol

if TYPE_CHECKING:
    from feitian_sim.hardware.topology import Station


class MessageFault(NamedTuple):
    """Faults of one message. A lost message is not corrupted, and a corrupted one has no copies."""

    lost: bool = False
    #: A bit flips: the receiver's NIC accepts the frame, the checksum is wrong, and the receiver's system drops it.
    corrupt: bool = False
    #: Added delay; later messages may overtake it.
    delay_ns: int = 0
    #: Delay of each further copy after the message itself.
    copies_ns: tuple[int, ...] = ()


class MessageInjector(Protocol):
    """Fault injector for single messages."""

    def outcome(self, source: Station, target: Station, path: tuple[int, ...]) -> MessageFault | None:
        """Return the faults to apply to the next message from ``source`` to ``target``; usually None."""
        ...
