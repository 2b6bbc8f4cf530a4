"""Load balancing (K5): which of a service's servers a call goes to."""

from collections.abc import Callable, Sequence
from typing import Literal

from feitian_sim.hardware import Machine
from feitian_sim.kernel import Stream

BalanceName = Literal["round-robin", "least-outstanding", "local-first"]


class Balancer:
    """Load balancing of one caller. ``machine_of(address)`` returns a server's machine.

    ``stream`` keys the caller's choice for retries, and is not advanced.
    """

    def __init__(
        self, policy: BalanceName, machine: Machine, machine_of: Callable[[str], Machine], stream: Stream
    ) -> None:
        self._stream = stream
        self._policy = policy
        self._machine = machine
        self._machine_of = machine_of
        self._turn = 0
        #: Calls in progress, by address.
        self.outstanding: dict[str, int] = {}

    def choose(self, addresses: Sequence[str], shunned: Sequence[str] = ()) -> str:
        """Choose a server from the non-empty ``addresses``, avoiding those in ``shunned`` if possible."""
        candidates = [address for address in addresses if address not in shunned] or list(addresses)
        if self._policy == "least-outstanding":
            minimum = min(self.outstanding.get(address, 0) for address in candidates)
            candidates = [address for address in candidates if self.outstanding.get(address, 0) == minimum]
        elif self._policy == "local-first":
            nearest = min(self._compute_distance(address) for address in candidates)
            candidates = [address for address in candidates if self._compute_distance(address) == nearest]
        self._turn += 1
        # Callers that have made equally many calls fail at the same server, and must not all retry at the same one.
        offset = self._stream.child("retry-offset").integer(len(candidates)) if shunned else 0
        return candidates[(self._turn + offset) % len(candidates)]

    def _compute_distance(self, address: str) -> int:
        """Return the distance to a server: 0 on the same machine, 1 in the rack, 2 in the zone, 3 elsewhere."""
        machine = self._machine_of(address)
        if machine is self._machine:
            return 0
        if machine.zone != self._machine.zone:
            return 3
        return 1 if machine.rack == self._machine.rack else 2

    def call_started(self, address: str) -> None:
        """Increment the number of outstanding calls to ``address``."""
        self.outstanding[address] = self.outstanding.get(address, 0) + 1

    def call_ended(self, address: str) -> None:
        """Decrement the number of outstanding calls to ``address``."""
        left = self.outstanding[address] - 1
        if left:
            self.outstanding[address] = left
        else:
            del self.outstanding[address]
