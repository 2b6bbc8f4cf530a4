"""The SimPy environment of a user's process, and the events that its operations return."""

import sys
from collections.abc import Callable, Iterable
from inspect import isgenerator
from typing import Any, NoReturn

import simpy
from simpy.events import NORMAL, EventPriority, Initialize

from feitian_sim.kernel import Owner, SimulatedError, Simulation, Steps
from feitian_sim.kernel.errors import PluginError
from feitian_sim.kernel.plugin_errors import require_yield
from feitian_sim.kernel.tracing.event_names import find_waiter
from feitian_sim.kernel.units import parse_computed_duration


def read_duration_ns(duration: object, method: str) -> int:
    """Convert a user's duration, such as ``"50ms"``, to whole nanoseconds. Raises PluginError for anything else."""
    if not isinstance(duration, str):
        raise PluginError(
            f'{method} takes a time with a unit, such as "50ms", not {duration!r}; '
            'for a computed time, write f"{milliseconds}ms"'
        )
    try:
        return parse_computed_duration(duration)
    except ValueError as error:
        raise PluginError(f"{method}: {error}") from None


class Operation(simpy.Event):
    """The event that ``method`` returns. If it is mistaken for its result, the error asks for a ``yield``."""

    def __init__(self, sim: Simulation, method: str) -> None:
        super().__init__(sim)
        self._method = method

    def __repr__(self) -> str:
        return f"an event (write `yield` before {self._method})"

    def _describe_missing_yield(self) -> str:
        return f"{self._method} returns an event: write `result = yield self.{self._method}(...)` to get its result"

    def __iter__(self) -> NoReturn:
        raise PluginError(self._describe_missing_yield())

    def __len__(self) -> int:
        raise PluginError(self._describe_missing_yield())

    def __getattr__(self, name: str) -> NoReturn:
        # SimPy probes for private attributes.
        raise AttributeError(name if name.startswith("_") else self._describe_missing_yield())


class LocalOperation(Operation):
    """An operation of the machine's own disk or CPU."""


def _defuse_simulated_error(event: simpy.Event) -> None:
    if not event.ok and isinstance(event.value, SimulatedError):
        event.defused = True


def may_fail_unobserved(event: simpy.Event) -> simpy.Event:
    """Let ``event`` fail with a simulated error, such as that of a call, after its process has stopped waiting."""
    event.callbacks.append(_defuse_simulated_error)
    return event


class ProcessEnvironment:
    """The simulation as one incarnation sees it: durations have units, and SimPy processes end with the incarnation."""

    def __init__(self, sim: Simulation, owner: Owner) -> None:
        self._sim = sim
        self._owner = owner

    def __getattr__(self, name: str) -> Any:
        return getattr(self._sim, name)

    def __eq__(self, other: object) -> bool:
        # SimPy combines only events of equal environments, as in ``store.get() | timeout``.
        return other is self._sim or isinstance(other, ProcessEnvironment)

    def __hash__(self) -> int:
        return hash(self._sim)

    def schedule(self, event: simpy.Event, priority: EventPriority = NORMAL, delay: float = 0) -> None:
        """Queue an event of one of SimPy's own classes, such as the start of a ``simpy.Process``."""
        if delay or isinstance(event, simpy.Timeout):
            raise PluginError(
                f'the delay {delay!r} has no unit, and simpy.Timeout takes none: write self.timeout("50ms"), or '
                'self.timeout(f"{seconds}s") for a computed time'
            )
        if isinstance(event, Initialize):
            if not self._owner.alive:
                return
            self._owner.adopt(find_waiter(event.callbacks))
        self._sim.schedule(event, priority)

    def timeout(self, duration: str, value: object = None) -> simpy.Event:
        """Return an event that is triggered with ``value`` after ``duration``."""
        require_yield(sys._getframe(1), "timeout")
        return self._sim.timeout(read_duration_ns(duration, "timeout"), value)

    def process(self, steps: Steps) -> simpy.Event:
        """Run a generator as a SimPy process of the incarnation."""
        if not isgenerator(steps):
            raise PluginError(
                f"process takes a generator, as in self.process(self.run()) where run has a yield, not {steps!r}"
            )
        return self._owner.process(steps) or self._sim.event()

    def any_of(self, events: Iterable[simpy.Event]) -> simpy.Event:
        """Return SimPy's ``AnyOf``."""
        return may_fail_unobserved(simpy.AnyOf(self._sim, _list_events(events, "any_of")))

    def all_of(self, events: Iterable[simpy.Event]) -> simpy.Event:
        """Return SimPy's ``AllOf``."""
        return may_fail_unobserved(simpy.AllOf(self._sim, _list_events(events, "all_of")))


def _list_events(events: Iterable[simpy.Event], method: str) -> list[simpy.Event]:
    listed = list(events)
    for event in listed:
        if not isinstance(event, simpy.Event):
            remedy = "start a generator with self.process(...)" if isgenerator(event) else "do not yield them one by one"
            raise PluginError(f"{method} takes a list of events, and {event!r} is no event: {remedy}")
    return listed


def gather_replies(
    sim: Simulation, calls: Iterable[simpy.Event], until: Callable[[list[Any]], object] | None
) -> Operation:
    """Return an event with the replies so far, once ``until(replies)`` is true or all ``calls`` have ended."""
    gathered = Operation(sim, "gather")
    pending = _list_events(calls, "gather")
    replies: list[Any] = []

    def finish_if_complete() -> None:
        if not gathered.triggered and (not pending or (until is not None and until(replies))):
            gathered.succeed(list(replies))

    def collect(call: simpy.Event) -> None:
        pending.remove(call)
        _defuse_simulated_error(call)
        if call.ok:
            replies.append(call.value)
        finish_if_complete()

    for call in list(pending):
        if call.processed:
            collect(call)
        else:
            call.callbacks.append(collect)
    finish_if_complete()
    return gathered
