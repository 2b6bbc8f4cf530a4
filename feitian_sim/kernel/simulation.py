"""The simulation: one clock and one event queue, on which SimPy processes and plain callbacks run together.

The algorithm is next-event time advance (Law, Simulation Modeling and Analysis, sec. 1.3):

1. A model schedules a callback (:meth:`Simulation.call_later`), a timer that it can cancel
   (:meth:`Simulation.start_timer`), or a SimPy event. Each becomes one entry of the queue (:mod:`.event_queue`).
2. :meth:`Simulation.run` takes the first entry by (time, priority, insertion), which is also SimPy's order.
3. The clock jumps to the time of that entry. Time is integer nanoseconds, and stands still while the entry runs.
4. The entry runs. It may schedule more entries, and publish facts (:meth:`Simulation.emit`).
5. Steps 2 to 4 repeat until the queue is empty or the end is reached.

:class:`Simulation` is a ``simpy.Environment``. SimPy provides processes, events and resources, for code that waits. This
module replaces SimPy's queue and event loop, and adds plain callbacks, which are several times cheaper than a process.
"""

import gc
import math
from bisect import bisect_left
from collections import defaultdict
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import lru_cache
from typing import Any

import simpy
from simpy.core import EmptySchedule, StopSimulation
from simpy.events import NORMAL, URGENT, Event, EventPriority

from feitian_sim.kernel.components import ACTIVE_SIMULATION, PluginState
from feitian_sim.kernel.errors import ScenarioError
from feitian_sim.kernel.event_queue import EventQueue
from feitian_sim.kernel.facts import Fact, FactBus, fact
from feitian_sim.kernel.measures.unfinished import UnfinishedWork
from feitian_sim.kernel.owner import Owner
from feitian_sim.kernel.random_streams import Stream, derive_stream_key
from feitian_sim.kernel.random_tie_queue import TieQueue
from feitian_sim.kernel.timer import Timer
from feitian_sim.kernel.tracing.event_names import build_event_name
from feitian_sim.kernel.tracing.event_trace import EventHash, EventRecorder, Note
from feitian_sim.kernel.units import format_duration

#: Priority of an event that runs after all of its instant that are queued already: for work done once per instant.
LATE = 2
#: Events between two checks of the queue's bucket widths.
_BATCH = 512
#: After this many events at one instant, simulated time counts as stuck.
_MANY_AT_AN_INSTANT = 200_000

#: A queue key is ``-8 * time_ns`` plus a term between -5 and 2 for the priority (:func:`.event_queue.encode_key`). The
#: offset moves that term into the three low bits, and the mask clears them. The hot paths write the factor 8 as a shift
#: by 3.
_PRIORITY_OFFSET = 5
_TIME_MASK = ~0b111


@fact("kernel.time_stalled", canonical=False, detail=True)
class TimeStalled(Fact):
    """Simulated time is not advancing: ``events`` events have run at this timestamp, and more are pending."""

    events: int


@fact("kernel.event_budget_exceeded", canonical=False, detail=True)
class EventBudgetExceeded(Fact):
    """The run has processed more than its ``budget`` of events."""

    budget: int


#: New objects between two collections, and collections between those of older objects. Measured: of 800,000 new objects
#: 1,900 were in cycles.
_GC_THRESHOLDS = (1_000_000, 20, 20)
#: New objects from which a scan by the garbage collector is worth avoiding: some hundred machines have as many.
_MANY_OBJECTS = 100_000
_new = object.__new__


class Simulation(simpy.Environment):
    """One simulation run: its clock, event queue, random streams and fact bus.

    ``seed`` and ``run`` select the random substream (replications advance ``run``, never the seed). ``event_hash`` hashes
    every event in order. ``recorder`` keeps the event trace, used to find where two runs diverge. ``drawn_ties`` runs
    events with the same timestamp in random order instead of insertion order. ``common_secrets`` makes cryptographic keys
    and challenges independent of the seed, so results that depend only on them are computed once for many seeds.
    """

    #: The present instant, nanoseconds since the start. An attribute, not a property as in SimPy, because models read it
    #: about four times in each event.
    now: int = 0
    #: The present step, where causes are recorded (:mod:`.tracing.causes`); elsewhere always 0.
    cause: int = 0
    #: The present time as the key of an entry of normal priority, -8 * now; other keys are computed from it.
    _base: int

    def __init__(
        self,
        seed: int = 0,
        run: int = 0,
        *,
        event_hash: bool = False,
        recorder: EventRecorder | None = None,
        drawn_ties: bool = False,
        common_secrets: bool = False,
    ) -> None:
        super().__init__(0)
        self.seed = seed
        # Seed and run that keys and challenges are derived from.
        self._secrets_of = (0, 0) if common_secrets else (seed, run)
        # "run" is SimPy's method, so the number of the replication has another name.
        self.run_number = run
        self.facts = FactBus(lambda: self.now)
        #: Functions that emit sampled, non-canonical facts; the runner calls them every ``sample_every``, at the end
        #: of the warm-up and at the end of the run.
        self.probes: list[Callable[[], None]] = []
        #: Operations that have started and not ended.
        self.unfinished = UnfinishedWork()
        #: By type and name of a resource, its capacity and its meter (:func:`feitian_sim.hardware.resources.open_meter`).
        self.meters: dict[tuple[str, str], tuple[int, Any]] = {}
        #: For those that come and go with a process or a VM, a meter of the time for which they have existed.
        self.lifetimes: dict[tuple[str, str], Any] = {}
        #: Time spent so far, by cause and by the resource that was busy, or "" (:mod:`feitian_sim.runtime.load_limits`).
        self.costs_ns: defaultdict[tuple[str, str], float] = defaultdict(float)
        #: Counts to which those times relate.
        self.counts: defaultdict[str, float] = defaultdict(float)
        #: Functions that are called once, when the run is over.
        self.final_probes: list[Callable[[], None]] = []
        #: Injected delays by point (sync, reply, timer) and machine: each maps a due time to a delay.
        self.delays: dict[tuple[str, str], Callable[[int], int]] = {}
        #: Why the run ended before its time; empty if it did not (:meth:`end`).
        self.ended_because = ""
        #: After this many events at one instant the run ends with a ScenarioError.
        self.max_events_per_instant: float = math.inf
        #: After about this many events, :class:`EventBudgetExceeded` is emitted once.
        self.event_budget: float = math.inf
        self.plugins = PluginState()
        #: Events processed so far.
        self.event_count = 0
        self._streams: dict[tuple[str, str, str], Stream] = {}
        self._events = TieQueue(self.stream("kernel.ties")) if drawn_ties else EventQueue()
        self._buckets = self._events.buckets
        # True while the generators of a dead owner are closed: nothing that they schedule may reach the queue.
        self._is_suppressed = False
        # Whether each entry may go straight to its place in the queue.
        self._is_plain = not drawn_ties
        self._drawn_ties = drawn_ties
        self._event_hash = EventHash(lambda: self.now) if event_hash else None
        self.recorder = recorder
        if recorder is not None:
            recorder.attach(self)
        self._note = self._build_event_hook()

    # The event loop

    def run(self, until: Any = None) -> Any:
        """Process events until the queue is empty or ``until``, a time or an event, is reached.

        For an event, its value is returned. Behaves like SimPy's ``run``, but without a method call per event. Raises
        ValueError for a time in the past.
        """
        if until is not None:
            if not isinstance(until, Event):
                until = self._schedule_end(_to_integer_ns(until))
            elif until.callbacks is None:
                return until.value
            until.callbacks.append(StopSimulation.callback)
        try:
            with reduce_gc(), self.activate():
                self._run_events(-1)
        except StopSimulation as stop:
            return stop.args[0]
        if until is not None:
            raise RuntimeError(f"no event is left, and {until} was not triggered")
        return None

    def _run_events(self, maximum: int) -> None:
        """Run ``maximum`` events, or all if it is negative: take the next entry, advance the clock, and call the entry.

        The three kinds of entry are handled inline, because a function call for each event would dominate its cost.
        """
        events = self._events
        pop = events.ready.pop
        refill = events.refill
        note = self._note
        instant_ns = -1
        events_at_instant = 0
        while maximum:
            if self.event_count > self.event_budget:
                budget = int(self.event_budget)
                self.event_budget = math.inf
                self.trace(EventBudgetExceeded, budget)
            batch = _BATCH if maximum < 0 else min(maximum, _BATCH)
            taken = skipped = 0
            try:
                for taken in range(1, batch + 1):  # noqa: B007  (read in the finally block)
                    try:
                        key, callback, args = pop()
                    except IndexError:
                        if not refill():
                            skipped += 1
                            return
                        key, callback, args = pop()
                    # A plain callback.
                    if args is not None:
                        self._base = key
                        self.now = (-key) >> 3
                        if note is not None:
                            note(callback, args)
                        if args:
                            callback(*args)
                        else:
                            callback()
                        continue
                    # A timer, which is skipped if it was cancelled or its owner has died.
                    if callback.__class__ is Timer:
                        if not callback.active:
                            skipped += 1
                            continue
                        key = (key + _PRIORITY_OFFSET) & _TIME_MASK
                        self._base = key
                        self.now = (-key) >> 3
                        if note is not None:
                            note(callback, None)
                        callback.call()
                        continue
                    # A SimPy event, which resumes the processes that wait for it.
                    key = (key + _PRIORITY_OFFSET) & _TIME_MASK
                    self._base = key
                    self.now = (-key) >> 3
                    if note is not None:
                        note(callback, None)
                    callbacks = callback.callbacks
                    callback.callbacks = None
                    for waiter in callbacks:
                        waiter(callback)
                    if not callback._ok and not hasattr(callback, "_defused"):
                        _raise_unhandled(callback)
            except StopSimulation:
                if args is None:
                    self._requeue_callbacks(callback, callbacks, waiter)
                raise
            finally:
                self.event_count += taken - skipped
                # Also when the run stops here: a run that stops for each sample hardly ever ends a batch.
                events.relax(taken, skipped)
            events_at_instant = events_at_instant + taken - skipped if self.now == instant_ns else 0
            instant_ns = self.now
            if events_at_instant >= _MANY_AT_AN_INSTANT:
                self._report_livelock(events_at_instant, callback, args)
            if maximum > 0:
                # A cancelled timer does not count as an event.
                maximum -= taken - skipped

    # Scheduling

    def call_later(self, delay_ns: int, callback: Callable[..., object], *args: Any) -> None:
        """Call ``callback(*args)`` after ``delay_ns`` nanoseconds. To be able to cancel, use :meth:`start_timer`.

        Raises ValueError for a negative delay and TypeError for one that is not an integer.
        """
        if type(delay_ns) is not int:
            delay_ns = _to_integer_ns(delay_ns)
        # key_at() and push() inline: this is the busiest place of the kernel, and function calls would dominate its
        # cost.
        events = self._events
        key = self._base - (delay_ns << 3)
        if key >= events.horizon:
            if delay_ns < 0:
                raise _build_negative_delay_error(delay_ns)
            if self._is_plain:
                events.late += 1
                ready = events.ready
                ready.insert(bisect_left(ready, (key,)), (key, callback, args))
            elif not self._is_suppressed:
                events.push((key, callback, args))
            return
        try:
            self._buckets[key >> events.shift].append((key, callback, args))
        except KeyError:
            events.open((key, callback, args))

    def call_at(self, time_ns: int, callback: Callable[..., object], *args: Any) -> None:
        """Call ``callback(*args)`` at ``time_ns``. Raises ValueError for a time that has passed."""
        self.call_later(time_ns - self.now, callback, *args)

    def call_with_priority(self, priority: int, delay_ns: int, callback: Callable[..., object], *args: Any) -> None:
        """As :meth:`call_later`, but ``priority`` orders simultaneous events (0 to 6; lower first; usually 1)."""
        if delay_ns < 0:
            raise _build_negative_delay_error(delay_ns)
        # As a timer, because an entry with arguments always has normal priority.
        self.schedule(Timer(callback, args, None), EventPriority(priority), delay_ns)

    def start_timer(
        self, delay_ns: int, callback: Callable[..., object], *args: Any, owner: Owner | None = None
    ) -> Timer:
        """As :meth:`call_later`, but the returned timer can be cancelled, and is cancelled when the owner dies."""
        timer = Timer(callback, args, owner)
        if type(delay_ns) is not int:
            delay_ns = _to_integer_ns(delay_ns)
        events = self._events
        key = self._base - (delay_ns << 3)
        if key >= events.horizon:
            if delay_ns < 0:
                raise _build_negative_delay_error(delay_ns)
            if self._is_suppressed:
                # A timer that will never fire must not appear active.
                timer.cancel()
            else:
                events.push((key, timer, None))
            return timer
        try:
            self._buckets[key >> events.shift].append((key, timer, None))
        except KeyError:
            events.open((key, timer, None))
        return timer

    def schedule(self, event: Event | Timer, priority: EventPriority = NORMAL, delay: float = 0) -> None:
        """Queue a SimPy event or a timer. Delays are integer nanoseconds; raises TypeError for a fraction."""
        if type(delay) is not int:
            delay = _to_integer_ns(delay)
        events = self._events
        key = self._base + NORMAL - priority - (delay << 3)
        if key >= events.horizon:
            if self._is_suppressed:
                return
            ready = events.ready
            # The usual case: the SimPy event is due at once and becomes the next.
            if not ready or key > ready[-1][0]:
                ready.append((key, event, None))
            else:
                events.push((key, event, None))
            return
        try:
            self._buckets[key >> events.shift].append((key, event, None))
        except KeyError:
            events.open((key, event, None))

    def timeout(self, delay: float = 0, value: Any = None) -> simpy.Timeout:
        """Return a SimPy timeout after ``delay`` nanoseconds, built inline to save three function calls."""
        if delay < 0:
            raise ValueError(f"Negative delay {delay}")
        event = _new(simpy.Timeout)
        event.env = self
        event.callbacks = []
        event._value = value
        event._delay = delay
        event._ok = True
        if type(delay) is not int:
            delay = _to_integer_ns(delay)
        events = self._events
        key = self._base - (delay << 3)
        if key >= events.horizon:
            if not self._is_suppressed:
                events.push((key, event, None))
            return event
        try:
            self._buckets[key >> events.shift].append((key, event, None))
        except KeyError:
            events.open((key, event, None))
        return event

    def get_injected_delay_ns(self, point: str, machine: str, due_ns: int) -> int:
        """How much later than ``due_ns`` a sync, reply or timer of this machine ends, by :attr:`delays`."""
        delay = self.delays.get((point, machine))
        return delay(due_ns) if delay else 0

    # Facts and random streams

    def emit(self, item: Fact) -> None:
        """Publish a fact at the current simulated time."""
        self.facts.emit_at(self.now, item)

    def trace[**Fields](self, fact_class: Callable[Fields, Fact], *args: Fields.args, **fields: Fields.kwargs) -> None:
        """Publish a fact of this class, built only if it has a subscriber. In hot paths check ``facts.wants``."""
        if self.facts.wants(fact_class):  # type: ignore[arg-type]
            self.emit(fact_class(*args, **fields))

    def stream(self, name: str, entity: str = "", purpose: str = "") -> Stream:
        """Return the random stream for this name, entity and purpose; repeated calls return the same object."""
        key = (name, entity, purpose)
        stream = self._streams.get(key)
        if stream is None:
            stream = Stream(derive_stream_key(self.seed, self.run_number, name, entity, purpose))
            self._streams[key] = stream
        return stream

    def create_private_stream(self, name: str, entity: str, purpose: str, first_block: int) -> Stream:
        """As :meth:`stream`, but a new object that the simulation does not cache: for a single use."""
        return Stream(derive_stream_key(self.seed, self.run_number, name, entity, purpose), first_block)

    def derive_random_bytes(self, name: str, entity: str = "", purpose: str = "") -> bytes:
        """Return 16 random bytes determined by name, entity and purpose, for keys and challenges."""
        return _derive_secret(*self._secrets_of, name, entity, purpose)

    # Processes that can crash (:mod:`.owner`)

    def owner(self, name: str) -> Owner:
        """Create an owner, a simulated process whose timers and SimPy processes end when it is killed."""
        return Owner(self, name)

    @property
    def is_suppressed(self) -> bool:
        """Whether scheduling is suppressed, because the generators of a dead owner are being closed."""
        return self._is_suppressed

    def suppress_scheduling(self, is_suppressed: bool) -> bool:
        """Suppress all scheduling from now on, or allow it again; returns the previous setting."""
        before, self._is_suppressed = self._is_suppressed, is_suppressed
        if is_suppressed != before:
            self._events.suppress_scheduling(is_suppressed)
            self._is_plain = not (is_suppressed or self._drawn_ties)
        return before

    def count_scheduled(self, exclude: Owner) -> int:
        """Return the number of scheduled timers, callbacks and SimPy events. It scans the queue.

        Those of dead owners and of the owner ``exclude`` are left out.
        """
        owners = (
            target.owner if isinstance(target, Timer) else getattr(target, "__self__", None)
            for _, target, _ in self._events.list_live()
        )
        return sum(not isinstance(owner, Owner) or (owner.alive and owner is not exclude) for owner in owners)

    # Starting, stepping and ending a run

    @contextmanager
    def activate(self) -> Iterator[None]:
        """Make this the simulation whose components are created, and in which plug-ins record their metrics."""
        token = ACTIVE_SIMULATION.set(self)
        try:
            yield
        finally:
            ACTIVE_SIMULATION.reset(token)

    def run_until(self, time_ns: int) -> None:
        """Run until ``time_ns`` and advance the clock to it even if no events are left, unless the run has ended."""
        if time_ns > self.now and not self.ended_because:
            self.run(until=time_ns)

    def step(self) -> None:
        """Process the next event. Raises ``simpy.core.EmptySchedule`` when there is none."""
        if self._events.peek_next_ns() is None:
            raise EmptySchedule
        self._run_events(1)

    def peek(self) -> float:
        """Time of the next event; infinity when there is none."""
        next_ns = self._events.peek_next_ns()
        return float("inf") if next_ns is None else next_ns

    def end(self, reason: str) -> None:
        """End the run after the events at the current time; ``reason`` is shown to the user."""
        self.ended_because = reason
        end = Event(self)
        end._ok, end._value = True, None
        end.callbacks.append(StopSimulation.callback)
        self.schedule(end, EventPriority(LATE))

    def _schedule_end(self, time_ns: int) -> Event:
        if time_ns <= self.now:
            raise ValueError(f"until ({time_ns}) must be later than the present instant ({self.now})")
        end = Event(self)
        end._ok = True
        end._value = None
        self.schedule(end, URGENT, time_ns - self.now)
        return end

    def _requeue_callbacks(self, event: Event, callbacks: list[Any], stopper: Any) -> None:
        """Requeue the callbacks of ``event`` that follow ``stopper``, to run first when the simulation resumes."""
        event.callbacks = callbacks[callbacks.index(stopper) + 1 :]
        self.schedule(event, EventPriority(-1))

    def _report_livelock(self, events: int, callback: Any, args: tuple[Any, ...] | None) -> None:
        """Report how many events ran without time advancing. Raises ScenarioError at the limit."""
        self.trace(TimeStalled, events)
        if events >= self.max_events_per_instant:
            # A timer or an event that has run no longer has its callbacks.
            last = f", the last in {build_event_name(callback, args).handler}" if args is not None else ""
            raise ScenarioError(
                f"simulated time stands still at {format_duration(self.now)}: {events:,} events have run at this instant"
                f"{last}. Something repeats without a delay: look for a pause, latency or cost of 0s, or a very high rate"
            )

    @property
    def _now(self) -> int:
        return self.now

    @_now.setter
    def _now(self, time_ns: int) -> None:
        # Called by SimPy's constructor with the start time.
        self.now = time_ns
        self._base = -(time_ns << 3)

    # Causes: these methods do nothing in a run that does not record causes (:mod:`.tracing.causes`)

    def wrap_continuation[C: Callable[..., object]](self, callback: C) -> C:
        """Wrap the callback so that causal tracing attributes it to the current event, whoever calls it."""
        return callback

    def mark_queued[C: Callable[..., object]](self, callback: C) -> C:
        """Wrap the callback so that causal tracing records it as queued behind other work from now on."""
        return callback

    def on_behalf[R](self, state: str | int, callback: Callable[..., R], *args: Any) -> R:
        """Call ``callback(*args)`` now, tracing it as work that was enqueued when ``state`` started."""
        return callback(*args)

    def note_condition_start(self, state: str | int, text: str = "") -> None:
        """Record the start of a condition, such as a pause, for :meth:`blame` or :meth:`note_prerequisite`."""

    def blame(self, state: str) -> bool:
        """Record the condition ``state`` as the cause of what follows; return False if its start is unknown."""
        return False

    def note_prerequisite(self, state: str) -> None:
        """Record the condition ``state`` as a prerequisite for the rest of the current event."""

    # The hash and the trace of events

    def compute_event_digest(self) -> str:
        """Hex digest over every event in order; empty when the simulation was made without ``event_hash``."""
        return "" if self._event_hash is None else self._event_hash.digest()

    def _build_event_hook(self) -> Note | None:
        """Return the hook that passes each event to the hash and the recorder; None if neither is enabled."""
        notes = [observer.note for observer in (self._event_hash, self.recorder) if observer is not None]
        if len(notes) < 2:
            return notes[0] if notes else None

        def notify_all(what: Any, args: tuple[Any, ...] | None) -> None:
            for note in notes:
                note(what, args)

        return notify_all


@lru_cache(1 << 14)
def _derive_secret(seed: int, run: int, name: str, entity: str, purpose: str) -> bytes:
    return derive_stream_key(seed, run, name, entity, purpose).to_bytes(16, "big")


@contextmanager
def reduce_gc() -> Iterator[None]:
    """Let Python's cyclic garbage collector run less often: hardly any object of a run is part of a cycle."""
    thresholds = gc.get_threshold()
    gc.set_threshold(*_GC_THRESHOLDS)
    try:
        yield
    finally:
        gc.set_threshold(*thresholds)


@contextmanager
def disable_gc() -> Iterator[None]:
    """Disable Python's cyclic garbage collector while a platform is built, which creates no garbage."""
    was_enabled = gc.isenabled()
    gc.disable()
    try:
        yield
    finally:
        if was_enabled:
            if gc.get_count()[0] > _MANY_OBJECTS:
                # Moves them to the oldest generation. Otherwise the next allocation starts a scan of all of them.
                gc.freeze()
                gc.unfreeze()
            gc.enable()


def _raise_unhandled(event: Event) -> None:
    """An event failed and no process handled it: raise its failure again, as SimPy does."""
    failure: Any = event._value
    try:
        again = type(failure)(*failure.args)
    except TypeError:
        # A user's exception may have a constructor with other parameters.
        raise failure from failure.__cause__
    again.__cause__ = failure
    raise again


def _build_negative_delay_error(delay_ns: int) -> ValueError:
    return ValueError(f"delay_ns must not be negative: {delay_ns}")


def _to_integer_ns(value: Any) -> int:
    whole = int(value)
    if whole != value:
        raise TypeError(
            f"simulated time is integer nanoseconds, not {value!r}: write round(seconds * 10**9), "
            "or use the units of feitian_sim.kernel.units"
        )
    return whole
