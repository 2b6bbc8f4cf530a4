"""The FuxiMaster's outboxes: numbered messages to a Tubo or application master, one at a time. Pure.

Changes added while a message is unanswered go into the next message. A grant and its revocation do not cancel out in the
outbox: both are sent, because the receiver must explicitly return the grant.
"""

from abc import ABC, abstractmethod

from feitian_sim.fuxi.messages import Allow, Allowance, Granted, Holding
from feitian_sim.fuxi.resources import Vector


class Outbox[Message: (Allow, Granted)](ABC):
    """Tracks the sequence numbers and the one unacknowledged message of a receiver.

    Sequence numbers continue after a reset, because an earlier message may still be in flight. If its number were reused,
    the message that arrives second would be discarded as a duplicate.
    """

    __slots__ = ("_seq", "in_flight")

    def __init__(self) -> None:
        self._seq = 0
        self.in_flight: Message | None = None
        self.reset()

    @abstractmethod
    def reset(self) -> None:
        """Drop unsent changes and the unanswered message."""

    @property
    def settled(self) -> int:
        """The highest sequence number that is applied or cancelled; the receiver must ignore messages up to it."""
        return self._seq if self.in_flight is None else self._seq - 1

    def acknowledge(self, message: Message | None) -> bool:
        """Mark ``message`` as acknowledged. Return whether it was the message in flight."""
        if message is None or message is not self.in_flight:
            return False
        self.in_flight = None
        return True

    def acknowledge_up_to(self, seq: int) -> None:
        """Clear the in-flight message if the receiver has applied it, that is, if its number is at most ``seq``."""
        if self.in_flight is not None and self.in_flight.seq <= seq:
            self.in_flight = None


class AllowBox(Outbox[Allow]):
    """The outbox for one Tubo: numbered changes to how many processes it may run (allowances)."""

    __slots__ = ("_less", "_more")

    def reset(self) -> None:
        """Drop unsent changes and the unanswered message."""
        self._more: dict[tuple[str, int], tuple[Vector, int]] = {}
        self._less: dict[tuple[str, int], tuple[Vector, int]] = {}
        self.in_flight = None

    def add(self, app: str, unit: int, vector: Vector, delta: int) -> None:
        """Queue a change of ``delta`` in the number of processes of ``unit`` that ``app`` may run."""
        box = self._more if delta > 0 else self._less
        key = (app, unit)
        before = box.get(key)
        box[key] = (vector, delta if before is None else before[1] + delta)

    def take_next_allow(self, epoch: int, grace_ns: int) -> Allow | None:
        """The message to send now; None when there is nothing to send or a message is unanswered."""
        if self.in_flight is not None or not (self._more or self._less):
            return None
        changes = tuple(
            Allowance(app, unit, vector, delta)
            for box in (self._more, self._less)
            for (app, unit), (vector, delta) in box.items()
        )
        self._more, self._less = {}, {}
        self._seq += 1
        self.in_flight = Allow(epoch, self._seq, changes, grace_ns)
        return self.in_flight

    def count_pending(self) -> dict[tuple[str, int], tuple[int, int]]:
        """Return the changes that the Tubo has not applied yet, as (app, unit) -> (increase, decrease)."""
        found: dict[tuple[str, int], tuple[int, int]] = {}
        reported = self.in_flight.changes if self.in_flight is not None else ()
        changes = [((allowance.app, allowance.unit), allowance.delta) for allowance in reported]
        changes += [(key, delta) for box in (self._more, self._less) for key, (_, delta) in box.items()]
        for key, delta in changes:
            more, less = found.get(key, (0, 0))
            found[key] = (more + delta, less) if delta > 0 else (more, less - delta)
        return found


class GrantBox(Outbox[Granted]):
    """The outbox of one application master: numbered grants."""

    __slots__ = ("_less", "_lost", "_may_use", "_more", "_requested", "_unclaimed")

    def reset(self) -> None:
        """Drop unsent changes: the receiver gets the full state instead."""
        self._more: dict[tuple[int, str], int] = {}
        self._less: dict[tuple[int, str], int] = {}
        self._requested: dict[tuple[int, str], int] = {}
        self._lost: dict[str, None] = {}
        self._unclaimed: dict[str, None] = {}
        # Machines that were disabled (False) or enabled again (True); the last change counts.
        self._may_use: dict[str, bool] = {}
        self.in_flight = None

    def add(self, unit: int, machine: str, count: int) -> None:
        """Queue a grant of ``count`` resource units on ``machine``, or a revocation if ``count`` is negative."""
        box = self._more if count > 0 else self._less
        key = (unit, machine)
        box[key] = box.get(key, 0) + count

    def request_return(self, unit: int, machine: str, count: int) -> None:
        """Queue a request to return ``count`` resource units on ``machine`` as their task instances finish."""
        self._requested[unit, machine] = self._requested.get((unit, machine), 0) + count

    def queue_lost(self, machine: str) -> dict[int, int]:
        """Queue a notice that ``machine`` is lost; drop its unsent changes and return the dropped grant counts."""
        dropped = {unit: count for (unit, there), count in self._more.items() if there == machine}
        for box in (self._more, self._less, self._requested):
            for key in [key for key in box if key[1] == machine]:
                del box[key]
        self._lost[machine] = None
        self._unclaimed.pop(machine, None)
        return dropped

    def report_unclaimed(self, machine: str) -> None:
        """Queue a notice that ``machine`` may run workers which the application does not know."""
        self._unclaimed[machine] = None

    def queue_disabled(self, machine: str) -> None:
        """Queue a notice that ``machine`` was disabled."""
        self._may_use[machine] = False

    def queue_enabled(self, machine: str) -> None:
        """Queue a notice that ``machine`` was enabled again."""
        self._may_use[machine] = True

    def take_next_granted(self, app: str, epoch: int) -> Granted | None:
        """The message to send now; None when there is nothing to send or a message is unanswered."""
        has_updates = self._more or self._less or self._requested or self._lost or self._may_use or self._unclaimed
        if self.in_flight is not None or not has_updates:
            return None
        grants = tuple(
            Holding(unit, machine, count) for box in (self._more, self._less) for (unit, machine), count in box.items()
        )
        lost = tuple(self._lost)
        disabled = tuple(name for name, may in self._may_use.items() if not may)
        enabled = tuple(name for name, may in self._may_use.items() if may)
        requested = tuple(Holding(unit, machine, count) for (unit, machine), count in self._requested.items())
        self._more, self._less, self._requested, self._lost, self._may_use = {}, {}, {}, {}, {}
        unclaimed, self._unclaimed = tuple(self._unclaimed), {}
        self._seq += 1
        self.in_flight = Granted(
            app=app,
            epoch=epoch,
            seq=self._seq,
            grants=grants,
            lost=lost,
            disabled=disabled,
            enabled=enabled,
            requested=requested,
            unclaimed=unclaimed,
        )
        return self.in_flight

    def count_pending(self) -> dict[int, int]:
        """Return, per resource unit, the number of grants that the application master has not received yet."""
        found: dict[int, int] = {}
        reported = self.in_flight.grants if self.in_flight is not None else ()
        for grant in reported:
            if grant.count > 0:
                found[grant.unit] = found.get(grant.unit, 0) + grant.count
        for (unit, _), count in self._more.items():
            found[unit] = found.get(unit, 0) + count
        return found
