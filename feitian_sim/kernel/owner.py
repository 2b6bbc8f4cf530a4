"""Owners: each is one simulated operating-system process, whose activity ends all at once (design rule 4).

Callbacks, timers and SimPy processes belong to an owner. :meth:`Owner.run` calls a callback if the owner runs, defers it
if the owner is paused, and drops it if the owner is dead. A crash is :meth:`Owner.kill`:

1. The owner is marked as dead, so none of its callbacks and timers runs any more.
2. Its generators are closed. Their ``finally`` blocks run, but nothing that they schedule or send has an effect.
3. The SimPy requests that the generators held are released.
4. The callbacks registered with :meth:`Owner.on_death` run. By these the hardware frees the owner's resources.
"""

from collections.abc import Callable, Generator
from functools import cache, partial
from typing import TYPE_CHECKING, Any

import simpy
from simpy.events import PENDING, Condition, Event
from simpy.resources.base import Get, Put
from simpy.resources.resource import Request

from feitian_sim.kernel.plugin_errors import build_yield_error
from feitian_sim.kernel.timer import Timer

if TYPE_CHECKING:
    from feitian_sim.kernel.simulation import Simulation

ProcessGenerator = Generator[Any, Any, Any]
#: An owner's process list is pruned when it exceeds twice its live processes plus this number.
_ENDED_PROCESSES = 16


class Owner:
    """One incarnation of a process: alive until it is killed, and never again after that."""

    __slots__ = (
        "_claims",
        "_deaths",
        "_max_processes",
        "_parts",
        "_paused_ns",
        "_processes",
        "_resumed",
        "_resumes",
        "_sim",
        "_sleeping",
        "alive",
        "deferred",
        "name",
        "whole",
    )

    def __init__(self, sim: Simulation, name: str) -> None:
        self._sim = sim
        self.name = name
        self.alive = True
        # Ended processes are pruned when the list reaches its maximum length.
        self._processes: list[simpy.Process] = []
        self._max_processes = _ENDED_PROCESSES
        self._claims: list[Event] = []
        self._deaths: dict[Callable[[], object], None] = {}
        self._parts: dict[Owner, None] = {}
        # Parts that are paused because the process is, and not by themselves.
        self._sleeping: list[Owner] = []
        #: Callbacks that fell due while the process is paused, in order; None while it runs.
        self.deferred: list[tuple[Callable[..., object], tuple[Any, ...]]] | None = None
        self._resumed: Event | None = None
        self._paused_ns = 0
        self._resumes: tuple[Callable[[int, int], object], ...] = ()
        #: The process of which this is a part; None for a process.
        self.whole: Owner | None = None

    def run(self, callback: Callable[..., object], *args: Any) -> None:
        """Call ``callback(*args)`` as this process; the call is deferred while paused, and dropped if dead."""
        if self.alive:
            if self.deferred is None:
                callback(*args)
            else:
                self.deferred.append((callback, args))

    def call_later(self, delay_ns: int, callback: Callable[..., object], *args: Any) -> None:
        """As :meth:`Simulation.call_later`, but the callback is dropped if the owner is dead by then."""
        if self.alive:
            self._sim.call_later(delay_ns, self.run, callback, *args)

    def start_timer(self, delay_ns: int, callback: Callable[..., object], *args: Any) -> Timer:
        """As :meth:`Simulation.start_timer`, but cancelled when the owner dies; a dead owner gets an inactive timer."""
        if not self.alive:
            return Timer(None, (), self)
        return self._sim.start_timer(delay_ns, callback, *args, owner=self)

    # Crashing

    def kill(self) -> None:
        """End all activity at once. Killing twice does no harm."""
        if not self.alive:
            return
        self.alive = False
        self.deferred = None
        self._end_processes()
        for claim in self._claims:
            _free(claim)
        self._claims.clear()
        deaths, self._deaths = list(self._deaths), {}
        for callback in deaths:
            callback()

    def on_death(self, callback: Callable[[], object]) -> None:
        """Call ``callback()`` once when the owner is killed, in order of registration; at once if it is dead."""
        if self.alive:
            self._deaths[callback] = None
        else:
            callback()

    def forget_death(self, callback: Callable[[], object]) -> None:
        """Cancel an :meth:`on_death` that is no longer needed."""
        self._deaths.pop(callback, None)

    def _end_processes(self) -> None:
        sim = self._sim
        processes, self._processes = self._processes, []
        was_suppressed = sim.suppress_scheduling(True)
        try:
            for process in processes:
                if process is not sim.active_process:
                    _end(process)
        finally:
            sim.suppress_scheduling(was_suppressed)

    # Pausing

    def pause(self) -> None:
        """Pause as on SIGSTOP: callbacks that fall due from now on are deferred. Pausing twice does no harm."""
        if self.alive and self.deferred is None:
            self._sim.note_condition_start(f"pause of {self.name}", f"{self.name} is paused")
            self.deferred = []
            self._paused_ns = self._sim.now
            for part in [part for part in self._parts if part.deferred is None]:
                part.pause()
                self._sleeping.append(part)

    def resume(self) -> None:
        """Resume: the deferred callbacks run now, in their order, until one of them kills or pauses the process."""
        deferred, self.deferred = self.deferred, None
        resumed, self._resumed = self._resumed, None
        for notify in self._resumes if deferred is not None else ():
            notify(self._paused_ns, self._sim.now)
        if resumed is not None:
            resumed.succeed()
        for position, (callback, args) in enumerate(deferred or ()):
            if not self.alive:
                return
            if self.deferred is not None:
                self.deferred[:0] = (deferred or [])[position:]
                return
            callback(*args)
        if self.alive and self.deferred is None:
            sleeping, self._sleeping = self._sleeping, []
            for part in sleeping:
                part.resume()

    def on_resume(self, callback: Callable[[int, int], object]) -> None:
        """Call ``callback(start_ns, end_ns)`` at the end of each pause, before the deferred callbacks."""
        self._resumes += (callback,)

    @property
    def paused(self) -> bool:
        """Whether the process is paused."""
        return self.deferred is not None

    # SimPy processes

    def process(self, generator: ProcessGenerator) -> simpy.Process | None:
        """Run a SimPy process that dies with the owner; if the owner is dead, returns None and runs nothing."""
        if not self.alive:
            return None
        process = simpy.Process(self._sim, self._drive(generator))
        self._track(process)
        return process

    def adopt(self, process: simpy.Process) -> None:
        """Make a SimPy process that has not started yet one of this living owner, as if :meth:`process` had made it."""
        process.env = self._sim
        process._generator = self._drive(process._generator)
        self._track(process)

    def _track(self, process: simpy.Process) -> None:
        if len(self._processes) >= self._max_processes:
            self._processes = [other for other in self._processes if other.is_alive]
            self._max_processes = 2 * len(self._processes) + _ENDED_PROCESSES
        self._processes.append(process)

    def _drive(self, generator: ProcessGenerator) -> ProcessGenerator:
        """Drive ``generator``, record the resources that it requests, and end it if its owner died while it ran."""
        try:
            if self.deferred is not None:
                yield from self._wait_until_resumed()
            event = next(generator)
            while True:
                if not self.alive:
                    self._close_suppressed(generator)
                    return None
                if _needs_inspection(event.__class__):
                    if not isinstance(event, Event):
                        raise build_yield_error(generator, event)
                    self._note_claims(event)
                try:
                    value = yield event
                except GeneratorExit:
                    raise
                except BaseException as error:
                    if self.deferred is not None:
                        yield from self._wait_until_resumed()
                    event = generator.throw(error)
                else:
                    if self.deferred is not None:
                        yield from self._wait_until_resumed()
                    event = generator.send(value)
        except StopIteration as stop:
            return stop.value
        except GeneratorExit:
            _close(generator)
            raise

    def _wait_until_resumed(self) -> ProcessGenerator:
        """Wait while the process is paused."""
        while self.deferred is not None:
            if self._resumed is None:
                self._resumed = Event(self._sim)
            yield self._resumed

    def _close_suppressed(self, generator: ProcessGenerator) -> None:
        was_suppressed = self._sim.suppress_scheduling(True)
        try:
            _close(generator)
        finally:
            self._sim.suppress_scheduling(was_suppressed)

    def _note_claims(self, event: Any) -> None:
        parts = event._events if isinstance(event, Condition) else (event,)
        for part in parts:
            if isinstance(part, (Put, Get)):
                self._claims = [claim for claim in self._claims if _is_outstanding(claim)]
                self._claims.append(part)

    # Parts of a process

    def create_part(self, name: str) -> Owner:
        """Create a part: a child owner that is paused, resumed and killed together with this process.

        The child may also be killed earlier. A child that was paused separately stays paused when the process resumes.
        """
        part = Owner(self._sim, name)
        part.whole = self.whole or self
        if self.alive:
            self._parts[part] = None
            self.on_death(part.kill)
            part.on_death(partial(self._forget, part))
            if self.deferred is not None:
                part.pause()
                self._sleeping.append(part)
        else:
            part.kill()
        return part

    def hand_over(self, part: Owner, to: Owner) -> None:
        """Move a child owner, with all its activity, to another process. Its pause state is unchanged."""
        self._forget(part)
        part.whole = to.whole or to
        if to.alive:
            to._parts[part] = None
            to.on_death(part.kill)
            part.on_death(partial(to._forget, part))
        else:
            part.kill()

    def _forget(self, part: Owner) -> None:
        self._parts.pop(part, None)
        self.forget_death(part.kill)

    def __repr__(self) -> str:
        return f"<Owner {self.name} {'alive' if self.alive else 'dead'}>"


@cache
def _needs_inspection(kind: type) -> bool:
    """Whether a yielded object of this class may request a resource, or is no event at all."""
    return issubclass(kind, (Condition, Put, Get)) or not issubclass(kind, Event)


def _is_outstanding(claim: Event) -> bool:
    if not claim.triggered:
        return True
    return isinstance(claim, Request) and claim in claim.resource.users


def _free(claim: Event) -> None:
    if not claim.triggered and isinstance(claim, (Put, Get)):
        # A "with" block of the ended generator may have left the queue already.
        if claim in claim.resource.put_queue or claim in claim.resource.get_queue:
            claim.cancel()
    elif isinstance(claim, Request) and claim in claim.resource.users:
        claim.resource.release(claim)


def _end(process: simpy.Process) -> None:
    target = process.target
    if target is not None and target.callbacks is not None and process._resume in target.callbacks:
        target.callbacks.remove(process._resume)
    _close(process._generator)
    if process._value is PENDING:
        # No process may wait for it any more: a dead process neither returns nor fails.
        process._ok = True
        process._value = None
        process.callbacks = None  # type: ignore[assignment]


def _close(generator: Any) -> None:
    try:
        generator.close()
    except RuntimeError:
        # A finally block that yields cannot be waited for, because the process is dead.
        pass
    except Exception as error:
        # An exception in a finally block of a dead process has no caller left that could catch it.
        del error
