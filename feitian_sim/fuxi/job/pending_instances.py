"""Queues of instances that wait for a worker, indexed by input location (F8), with constant-time dequeue.

A worker gets an instance whose input is on its machine, else in its rack, else the instance that has waited longest. An
instance is in several queues; entries for instances already taken from another queue are skipped.
"""

from collections import Counter, deque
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
            self._enqueue_by_locality(instance, first=False)

    def put_back(self, instance: int) -> None:
        """Requeue an instance at the front, because a consumer may already be waiting for its output."""
        if instance not in self._waits:
            self._waits[instance] = None
            self._order.appendleft(instance)
            if self._uses_places:
                self._enqueue_by_locality(instance, first=True)

    def _enqueue_by_locality(self, instance: int, *, first: bool) -> None:
        """Add an instance to the queues of the machines and racks that hold its input."""
        racks: dict[int, None] = {}
        for machine in self.get_input_machines(instance):
            line = self._by_machine.setdefault(machine, deque())
            (line.appendleft if first else line.append)(instance)
            racks[self._racks[machine]] = None
        for rack in racks:
            line = self._by_rack.setdefault(rack, deque())
            (line.appendleft if first else line.append)(instance)

    def take(self, machine: int, may_run: May) -> int | None:
        """Dequeue an instance for a worker on ``machine``; return None if none may run."""
        if not self._waits:
            return None
        if self._uses_places:
            line = self._by_machine.get(machine)
            if line is not None and (found := self._take_first(line, 1, may_run)):
                return found[0]
            line = self._by_rack.get(self._racks[machine])
            if line is not None and (found := self._take_first(line, 1, may_run)):
                return found[0]
        found = self._take_first(self._order, 1, may_run)
        return found[0] if found else None

    def take_oldest(self, count: int, may_run: May) -> list[int]:
        """Dequeue up to ``count`` instances, longest-waiting first."""
        return self._take_first(self._order, count, may_run)

    def get_input_machines(self, instance: int) -> Sequence[int]:
        """Return the machines with an instance's input."""
        return self._places[instance] if self._places else ()

    def is_at(self, machine: int) -> bool:
        """Return whether any waiting instance has its input on ``machine``."""
        return any(instance in self._waits for instance in self._by_machine.get(machine, ()))

    def discard(self, instance: int) -> None:
        """Remove an instance that does not wait any more."""
        self._waits.pop(instance, None)

    def _take_first(self, line: deque[int], count: int, may_run: May) -> list[int]:
        passed: list[int] = []
        found: list[int] = []
        while line and count > 0:
            instance = line.popleft()
            if instance not in self._waits:
                continue
            if may_run is None or may_run(instance):
                del self._waits[instance]
                found.append(instance)
                count -= 1
            else:
                passed.append(instance)
        if passed:
            line.extendleft(reversed(passed))
        return found

    def compute_preferences(self, maximum: int, every_replica: bool = False) -> dict[int, int]:
        """Return how many workers to prefer on each machine, for up to ``maximum`` waiting instances.

        Each instance prefers one machine that stores its input, chosen to spread the load. With ``every_replica``, the
        other machines that store its input are added after these first choices.
        """
        if not self._uses_places:
            return {}
        choices = self._choose_machines(min(maximum, len(self._waits)))
        wanted = Counter(choices.values())
        if every_replica:
            for instance, choice in choices.items():
                wanted.update(machine for machine in self._places[instance] if machine != choice)
        return dict(wanted)

    def _choose_machines(self, count: int) -> dict[int, int]:
        """Return a machine with its input for up to ``count`` waiting instances, as evenly as the input allows.

        An instance is left for a later round if all its machines have their share. Consecutive splits of a chunk would
        otherwise draw all workers to the same few machines.
        """
        choices: dict[int, int] = {}
        load: Counter[int] = Counter()
        instances: Iterable[int] = self._waits
        machine_count = len(self._by_machine)
        share = 0
        while machine_count and len(choices) < count:
            share += max(1, (count - len(choices)) // machine_count)
            skipped: list[int] = []
            for instance in instances:
                machine = min(self._places[instance], key=load.__getitem__, default=None)
                if machine is None or load[machine] == share:
                    skipped.append(instance)
                    continue
                choices[instance] = machine
                load[machine] += 1
                if len(choices) == count:
                    return choices
            instances = skipped
            machine_count = len({place for instance in skipped for place in self._places[instance]})
        return choices
