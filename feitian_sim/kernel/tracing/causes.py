"""Causal tracing: records which event led to which, in one place, for ``feitian why``.

A run with causes is a :class:`CausalSimulation`. It handles the same events in the same order as an ordinary one, and
numbers them as *steps*. An event scheduled in a step has that step as its cause. Models declare the causes that the event
queue does not show, through methods of the simulation that are no-ops in an ordinary run:

* ``wrap_continuation(callback)``: the callback follows from now, whichever event calls it. A transfer ends in an event
  that the last change of any other transfer has scheduled.
* ``mark_queued(callback)``: the callback waits in a queue. It follows from now, unless the wait itself is what matters.
* ``on_behalf(state, callback)``: as ``mark_queued``, where the callback is not available when the work is enqueued.
* ``note_condition_start(state)`` and ``blame(state)``: something fails because of a state, such as a machine that is
  down. It follows from the event in which the state started. A fact may declare this itself (``due_to``).
* ``note_prerequisite(state)``: something was possible only since that state started.

A missing reply has a cause too, which is computed on demand (:mod:`.cause_chain`) from the path of each call, recorded
here (:class:`Calls`).

A step takes 20 bytes, a call 24. Labels are few, since they name no arguments.
"""

from array import array
from collections.abc import Callable
from functools import partial
from types import MethodType
from typing import Any, NamedTuple, cast

import simpy
from simpy.events import NORMAL, Event, EventPriority

from feitian_sim.kernel.facts import Fact
from feitian_sim.kernel.measures.unfinished import UnfinishedWork
from feitian_sim.kernel.owner import Owner
from feitian_sim.kernel.simulation import Simulation
from feitian_sim.kernel.timer import Timer
from feitian_sim.kernel.tracing.event_names import find_waiter, format_function_name, name_of_owner

#: What a step is: its sort and the names that belong to it.
Label = tuple[str, ...]
#: Sorts of steps.
ROOT, OPERATION, STATE, NEEDS, QUEUED, NO_ANSWER = "root", "operation", "state", "needs", "queued", "no answer"
MESSAGE, ANSWER, TRANSFER = "message", "answer", "transfer"
TIMER, WORK, PROCESS, EVENT = "timer", "work", "process", "event"
#: The step before all others: what was built and scheduled before time 0.
START = 0


class Step(NamedTuple):
    """One step (handled event) of a causal trace.

    ``cause``: the number of the step that led to it, or -n if the cause is that call n got no answer. ``other``: a second
    contributing step, or 0. The kind of step determines which of the two counts.
    """

    number: int
    time_ns: int
    cause: int
    other: int
    label: Label


class Calls:
    """Records, for each RPC, the trace steps at which it was sent, arrived and was answered (0: never).

    ``callers`` and ``servers``: the numbers of the processes at both ends. ``ended``: the step that handles the result.
    """

    def __init__(self) -> None:
        self.callers, self.servers = array("i", [0]), array("i", [0])
        self.sent, self.arrived, self.answered, self.ended = (array("i", [0]) for _ in range(4))

    def send(self, number: int, caller: int, step: int) -> None:
        """Record that process ``caller`` sent RPC ``number`` at ``step``. Numbers increase but may have gaps."""
        for column in (self.callers, self.servers, self.sent, self.arrived, self.answered, self.ended):
            column.extend([0] * (number + 1 - len(column)))
        self.callers[number] = caller
        self.sent[number] = step


class Causes:
    """The causal trace of one run: its handled events (steps) and the facts that each emitted."""

    def __init__(self) -> None:
        self.times = array("q", [0])
        self.causes = array("i", [0])
        self.others = array("i", [0])
        self._labels = array("i", [0])
        self._numbers: dict[Label, int] = {("start",): 0}
        self._names: list[Label] = [("start",)]
        #: For each kind of fact, the steps that emitted it, in the order of its table's rows; and its class.
        self.fact_steps: dict[str, array[int]] = {}
        self.facts: dict[str, type[Fact]] = {}
        self.calls = Calls()

    def __len__(self) -> int:
        return len(self.times)

    def __getitem__(self, number: int) -> Step:
        """A step by its number."""
        return Step(
            number, self.times[number], self.causes[number], self.others[number], self._names[self._labels[number]]
        )

    def sort(self, number: int) -> str:
        """Return the kind of a step, which is the first element of its label."""
        return self._names[self._labels[number]][0]

    def add(self, time_ns: int, cause: int, label: Label, other: int = 0) -> int:
        """Add a step; returns its number."""
        self.times.append(time_ns)
        self.causes.append(cause)
        self.others.append(other)
        which = self._numbers.get(label)
        if which is None:
            which = self._numbers[label] = len(self._names)
            self._names.append(label)
        self._labels.append(which)
        return len(self.times) - 1


class CausalSimulation(Simulation):
    """A simulation that records causes. The events, their order and their times are those of an ordinary one."""

    def __init__(self, causes: Causes, *args: Any, **options: Any) -> None:
        self.causes = causes
        #: The present step.
        self.cause = START
        # For each state, the step in which it last started, and its description.
        self._states: dict[str | int, tuple[int, str]] = {}
        super().__init__(*args, **options)
        self.unfinished = _Operations(self)
        self.facts.subscribe("*", self._on_fact)

    # Scheduling: each entry of the queue carries the step that made it.

    def call_later(self, delay_ns: int, callback: Callable[..., object], *args: Any) -> None:
        """See :class:`Simulation`."""
        super().call_later(delay_ns, self._call, self.cause, callback, args)

    def start_timer(
        self, delay_ns: int, callback: Callable[..., object], *args: Any, owner: Owner | None = None
    ) -> Timer:
        """See :class:`Simulation`."""
        due_ns = self.now + int(delay_ns)
        return super().start_timer(delay_ns, self._fire, due_ns, self.cause, callback, args, owner=owner)

    def schedule(self, event: Event | Timer, priority: EventPriority = NORMAL, delay: float = 0) -> None:
        """See :class:`Simulation`."""
        if isinstance(event, Timer):
            if event.callback is not None:
                event.callback, event.args = self._call, (self.cause, event.callback, event.args)
        else:
            event.callbacks.insert(0, partial(self._happen, self.cause, event.callbacks))
        super().schedule(event, priority, delay)

    def timeout(self, delay: float = 0, value: Any = None) -> simpy.Timeout:
        """See :class:`Simulation`."""
        event = super().timeout(delay, value)
        event.callbacks.append(partial(self._happen, self.cause, event.callbacks))
        return event

    def run(self, until: Any = None) -> Any:
        """See :class:`Simulation`. What is done between two runs has no cause."""
        result = super().run(until)
        # Not after an exception: the step that raised it is the cause of what is reported about it.
        self.cause = START
        return result

    def _call(self, cause: int, callback: Callable[..., object], args: tuple[Any, ...]) -> None:
        self.cause = self.causes.add(self.now, cause, _call_label(callback, args))
        callback(*args)

    def _fire(self, due_ns: int, cause: int, callback: Callable[..., object], args: tuple[Any, ...]) -> None:
        # A timer of a paused process fires when the process resumes, and because of that.
        self._call(cause if self.now == due_ns else self.cause, callback, args)

    def _happen(self, cause: int, callbacks: list[Any], event: Event) -> None:
        self.cause = self.causes.add(self.now, cause, _build_event_label(callbacks, event))

    # Causes declared by models

    def wrap_continuation[C: Callable[..., Any]](self, callback: C) -> C:
        """See :class:`Simulation`."""
        return cast(C, partial(self._advance, self.cause, False, callback))

    def mark_queued[C: Callable[..., Any]](self, callback: C) -> C:
        """See :class:`Simulation`."""
        return cast(C, partial(self._advance, self.cause, True, callback))

    def _advance(self, cause: int, is_queued: bool, callback: Callable[..., Any], *args: Any) -> Any:
        label, before = _call_label(callback, args), self.cause
        if is_queued:
            self.cause = self.causes.add(self.now, cause, (QUEUED, *label), before)
        else:
            self.cause = self.causes.add(self.now, cause, label)
        result = callback(*args)
        self.cause = before
        return result

    def on_behalf[R](self, state: str | int, callback: Callable[..., R], *args: Any) -> R:
        """See :class:`Simulation`."""
        started = self._states.get(state)
        if started is None:
            return callback(*args)
        result: R = self._advance(started[0], True, callback, *args)
        return result

    def note_condition_start(self, state: str | int, text: str = "") -> None:
        """See :class:`Simulation`."""
        self._states[state] = self.cause, text or str(state)

    def blame(self, state: str) -> bool:
        """See :class:`Simulation`."""
        started = self._states.get(state)
        if started is None:
            return False
        self.cause = self.causes.add(self.now, started[0], (STATE, started[1]), self.cause)
        return True

    def note_prerequisite(self, state: str) -> None:
        """See :class:`Simulation`."""
        started = self._states.get(state)
        if started is not None and started[0] != START:
            self.cause = self.causes.add(self.now, self.cause, (NEEDS, started[1]), started[0])

    def _on_fact(self, _: int, item: Fact) -> None:
        steps = self.causes.fact_steps.get(item.kind)
        if steps is None:
            steps = self.causes.fact_steps[item.kind] = array("i")
            self.causes.facts[item.kind] = type(item)
        if item.is_root:
            # One event may inject faults into several targets: the following steps are due to this fault.
            self.cause = self.causes.add(self.now, self.cause, (ROOT, item.kind, *map(str, type(item).values(item))))
        elif item.due_to:
            self.blame(item.due_to.format(item=item))
        steps.append(self.cause)


class _Operations(UnfinishedWork):
    """Records the start of each operation as a step in the causal trace."""

    __slots__ = ("_sim",)

    def __init__(self, sim: CausalSimulation) -> None:
        super().__init__()
        self._sim = sim

    def start(self, now_ns: int, ends_as: str, what: str, load: str = "", target: str = "") -> int:
        """See :class:`UnfinishedWork`."""
        sim = self._sim
        # Without a name it is no operation, but an interruption of one.
        if what:
            sim.cause = sim.causes.add(sim.now, sim.cause, (OPERATION, ends_as, what, load))
        return super().start(now_ns, ends_as, what, load, target)


def _call_label(handler: Any, args: tuple[Any, ...]) -> Label:
    owner, sort = "", TIMER
    while True:
        if isinstance(handler, partial):
            handler, args = handler.func, (*handler.args, *args)
        elif getattr(handler, "__func__", None) is Owner.run:
            owner, (handler, *rest) = handler.__self__.name, args
            args = tuple(rest)
        elif getattr(handler, "__func__", None) is CausalSimulation._advance:
            _, _, handler, *rest = args
            args = tuple(rest)
        elif args and hasattr(args[0], "get_carried_event"):
            owner, handler, args = args[0].get_carried_event()
            sort = WORK
        else:
            break
    # The payload is the first argument, or the last if other arguments were bound before.
    for carried in args[:1] + args[-1:]:
        if hasattr(carried, "build_cause_label"):
            label: Label = carried.build_cause_label()
            return label
    if not owner and isinstance(handler, MethodType):
        owner = name_of_owner(handler.__self__)
    return (sort, format_function_name(handler), owner)


def _build_event_label(callbacks: list[Any], event: Event) -> Label:
    """Return a label for the process that waits for an event, directly or through conditions."""
    waiter = find_waiter(callbacks)
    return _process_label(waiter) if isinstance(waiter, simpy.Process) else (EVENT, type(event).__name__)


def _process_label(process: simpy.Process) -> Label:
    generator: Any = process._generator
    owner = ""
    if getattr(generator, "gi_code", None) is Owner._drive.__code__ and generator.gi_frame is not None:
        known = generator.gi_frame.f_locals
        owner, generator = known["self"].name, known["generator"]
    return (PROCESS, getattr(generator, "__qualname__", type(generator).__name__), owner)
