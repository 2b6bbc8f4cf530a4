"""Sends a member's messages, without repeating data that is still being transmitted.

Paxos repeats what is unanswered after ``retry``. On a slow link the copies would take the bandwidth from the original.
Dropping them is safe, as any message may be lost. Source: etcd likewise pauses a follower's replication until the
transport reports the end of a snapshot (raft's ``ReportSnapshot``).
"""

from feitian_sim.hardware.network.messages import PACKET_BYTES
from feitian_sim.kuafu import Endpoint
from feitian_sim.kuafu.call import Request
from feitian_sim.paxos.messages import Accept, Install, Learn, Message


class Transport:
    """The outgoing messages of one member.

    ``window``: the maximum number of open accept rounds. ``silence_ns``: see :meth:`Request.is_moving`.
    """

    def __init__(self, endpoint: Endpoint, *, window: int, silence_ns: int) -> None:
        self._endpoint = endpoint
        self._window = window
        self._silence_ns = silence_ns
        # By address, the latest messages of several packets: the accept rounds by first slot, and the catch-up data.
        self._rounds: dict[str, dict[int, Request]] = {}
        self._catch_up: dict[str, Request] = {}

    def send(self, address: str, message: Message) -> None:
        """Send a message, unless it repeats an accept round that is still being transmitted."""
        if type(message) is Accept and address in self._rounds:
            earlier = self._rounds[address].get(message.first)
            if earlier is not None and earlier.message.ballot == message.ballot and earlier.is_moving(self._silence_ns):
                return
        request = self._endpoint.notify(address, message)
        if request is None or request.size_bytes <= PACKET_BYTES:
            return
        if isinstance(message, Learn | Install):
            self._catch_up[address] = request
        elif isinstance(message, Accept):
            rounds = self._rounds.setdefault(address, {})
            rounds[message.first] = request
            if len(rounds) > self._window:
                del rounds[min(rounds)]

    def is_answering_fetch(self, address: str) -> bool:
        """Return whether chosen entries or a part of a snapshot are still being transmitted to ``address``."""
        request = self._catch_up.get(address)
        return request is not None and request.is_moving(self._silence_ns)
