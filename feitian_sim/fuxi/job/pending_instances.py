"""Queues of instances that wait for a worker, indexed by input location (F8), with constant-time dequeue.

A worker gets an instance whose input is on its machine, else in its rack, else the instance that has waited longest. An
instance is in several queues; entries for instances already taken from another queue are skipped.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Callable, Iterable, Iterator, Sequence

#: The test of whether an instance may be taken; None: all may.
May = Callable[[int], bool] | None


class PendingInstances:
    """The waiting instances of one task. ``places``: the machines with each instance's input, or empty if no input has
    a location. Without ``uses_locality``, they start in order and prefer no machine."""

    def __init__(self, places: Sequence[Sequence[int]], racks: Sequence[int], *, uses_locality: bool = True) -> None:
        self._uses_places = uses_locality and bool(places)
        self._places = places
        self._racks = racks
        self._waits: dict[int, None] = {}
        self._order: deque[int] = deque()
        self._by_machine: dict[int, deque[int]] = {}
        self._by_rack: dict[int, deque[int]] = {}

    def __len__(self) -> int:
        return len(self._waits)

    def __iter__(self) -> Iterator[int]:
        return iter(self._waits)

    @property
    def has_places(self) -> bool:
        """Whether any instance has input with a known location."""
        return bool(self._places)

    def add(self, instances: Iterable[int]) -> None:
        """Add ``instances`` to the back of the queue."""
        new = [instance for instance in instances if instance not in self._waits]
        self._waits.update(dict.fromkeys(new))
        self._order.extend(new)
        for instance in new if self._uses_places else ():
            self._line_up(instance, first=False)

    def put_back(self, instance: int) -> None:
        """Requeue an instance at the front, because a consumer may already be waiting for its output."""
        if instance not in self._waits:
            self._waits[instance] = None
            self._order.appendleft(instance)
            if self._uses_places:
                self._line_up(instance, first=True)

    def _line_up(self, instance: int, *, first: bool) -> None:
        """Add an instance to the queues of the machines and racks that hold its input."""
        racks: dict[int, None] = {}
        for machine in self.places_of(instance):
            line = self._by_machine.setdefault(machine, deque())
            (line.appendleft if first else line.append)(instance)
            racks[self._racks[machine]] = None
        for rack in racks:
            line = self._by_rack.setdefault(rack, deque())
            (line.appendleft if first else line.append)(instance)

    def take(self, machine: int, may: May) -> int | None:
        """Dequeue an instance for a worker on ``machine``; return None if none may run."""
        if not self._waits:
            return None
        if self._uses_places:
            line = self._by_machine.get(machine)
            if line is not None and (found := self._first(line, 1, may)):
                return found[0]
            line = self._by_rack.get(self._racks[machine])
            if line is not None and (found := self._first(line, 1, may)):
                return found[0]
        found = self._first(self._order, 1, may)
        return found[0] if found else None

    def take_oldest(self, count: int, may: May) -> list[int]:
        """Dequeue up to ``count`` instances, longest-waiting first."""
        return self._first(self._order, count, may)

    def places_of(self, instance: int) -> Sequence[int]:
        """The machines with an instance's input."""
        return self._places[instance] if self._places else ()

    def is_at(self, machine: int) -> bool:
        """Return whether any waiting instance has its input on ``machine``."""
        return any(instance in self._waits for instance in self._by_machine.get(machine, ()))

    def discard(self, instance: int) -> None:
        """Remove an instance that does not wait any more."""
        self._waits.pop(instance, None)

    def _first(self, line: deque[int], count: int, may: May) -> list[int]:
        passed: list[int] = []
        found: list[int] = []
        while line and count > 0:
            instance = line.popleft()
            if instance not in self._waits:
                continue
            if may is None or may(instance):
                del self._waits[instance]
                found.append(instance)
                count -= 1
            else:
                passed.append(instance)
        if passed:
            line.extendleft(reversed(passed))
        return found

    def preferences(self, maximum: int, every_replica: bool = False) -> dict[int, int]:
        """Return how many workers to prefer on each machine, for the first ``maximum`` waiting instances.

        Each instance prefers one machine that stores its input, chosen to spread the load. With ``every_replica``, the
        other machines that store its input are added after these first choices.
        """
        wanted: dict[int, int] = {}
        others: list[int] = []
        if not self._uses_places:
            return wanted
        for number, instance in enumerate(self._waits):
            if number == maximum:
                break
            places = self._places[instance]
            if places:
                best = min(places, key=lambda machine: wanted.get(machine, 0))
                wanted[best] = wanted.get(best, 0) + 1
                if every_replica:
                    others += [machine for machine in places if machine != best]
        for machine in others:
            wanted[machine] = wanted.get(machine, 0) + 1
        return wanted
