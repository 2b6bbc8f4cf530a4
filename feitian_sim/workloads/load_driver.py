"""Driver of open-loop and closed-loop loads: decides when each callback-based operation starts.

A closed-loop load has workers, each of which starts an operation when its previous one has ended and its think time is
over. An open-loop load starts an operation at each arrival, and drops the arrival if too many are in flight.
"""

from collections.abc import Callable, Iterator
from functools import partial

import simpy

from feitian_sim.hardware.resources import open_meter
from feitian_sim.kernel import SECOND, DurationDistribution, Simulation
from feitian_sim.workloads.arrival import Arrivals, RecordedArrivals
from feitian_sim.workloads.completion import Completion
from feitian_sim.workloads.context import LoadContext
from feitian_sim.workloads.facts import CurveStarted, LoadAccount, OperationDropped
from feitian_sim.workloads.paced_config import MAX_IN_FLIGHT, Arrival, PacedLoad
from feitian_sim.workloads.rate_curve import RateCurve

Ended = Callable[[bool], None]
#: Starts one operation of a worker (or arrival number) and later calls back with its success.
StartRequest = Callable[[int, Ended], object]
#: Backoff of a worker whose operation failed without taking time. Without it, instant errors would stop the clock.
_ERROR_BACKOFF_NS = SECOND


class LoadDriver:
    """Driver of one load. ``workers`` is None for open loop; worker starts are spread over ``ramp_ns``."""

    def __init__(
        self,
        context: LoadContext,
        name: str,
        start: StartRequest,
        *,
        workers: int | None,
        arrival: Arrival | None,
        curve: RateCurve | None = None,
        think: DurationDistribution | None = None,
        ramp_ns: int = 0,
        stop_ns: int | None = None,
        limit: int | None = None,
        max_in_flight: int | None = None,
    ) -> None:
        self._context = context
        self._sim: Simulation = context.sim
        self._name = name
        self._start = start
        self._workers = workers
        self._arrival = arrival
        self._curve = curve
        self._think = think
        self._ramp_ns = ramp_ns
        self._stop_ns = stop_ns
        self._limit = limit
        self._max_in_flight = max_in_flight or MAX_IN_FLIGHT
        #: Open loop: called for every arrival. Returns the operation's name, and a reason to drop it or "".
        self.on_arrival: Callable[[], tuple[str, str]] = lambda: ("call", "")
        #: Closed loop: returns an event that the worker must wait for before its next operation, or None.
        self.blocked_on: Callable[[int], simpy.Event | None] = lambda worker: None
        self.started = 0
        self.succeeded = 0
        self.failed = 0
        self.dropped = 0
        #: The sum of the durations of the operations that ended.
        self._lasted_ns = 0
        self._in_flight_meter = open_meter(self._sim, "load.in_flight", "")
        context.cells.driven_loads.append(name)
        self._completion = Completion(context, name, lambda: not self._may_start(), lambda: not self.in_flight)

    @classmethod
    def of(cls, context: LoadContext, name: str, start: StartRequest, config: PacedLoad) -> LoadDriver:
        """The driver for a load's configuration."""
        return cls(
            context,
            name,
            start,
            workers=config.count_clients(len(context.datacenter.machines)),
            arrival=config.arrival,
            curve=context.curve(config),
            think=config.think,
            ramp_ns=config.ramp,
            stop_ns=config.stop,
            limit=config.limit,
            max_in_flight=config.max_in_flight,
        )

    @property
    def in_flight(self) -> int:
        """Operations that have started and not ended."""
        return self.started - self.succeeded - self.failed

    @property
    def finished(self) -> bool:
        """Whether the load has reached its stop or its limit, and all operations have ended."""
        return not self._may_start() and not self.in_flight

    def start(self) -> None:
        """Start the load now."""
        self._end_setup()
        if self._workers is None:
            assert self._arrival is not None, "a load is open or closed"
            if self._curve is not None:
                self._sim.emit(CurveStarted(self._name))
            self._arrivals: Arrivals | RecordedArrivals = Arrivals(
                self._arrival, self._sim.now, self._context.stream(self._name, "arrivals", "arrival"), self._curve
            )
            self._schedule_arrival()
            return
        thinking = self._think is not None
        self._pauses = [
            self._context.stream(self._name, f"client-{number}", "think")
            for number in range(self._workers if thinking else 0)
        ]
        for worker in range(self._workers):
            after_ns = self._ramp_ns * worker // self._workers
            if after_ns:
                self._sim.call_later(after_ns, self._start_next, worker)
            else:
                self._start_next(worker)

    def stop_at(self, time_ns: int) -> None:
        """Start no operation from this time on. For a load that learns of its stop just before :meth:`start`."""
        self._stop_ns = time_ns

    def replay(self, times_ns: Iterator[int]) -> None:
        """Start an open-loop load whose operations arrive at these ascending times, instead of :meth:`start`."""
        self._end_setup()
        self._arrivals = RecordedArrivals(times_ns)
        self._schedule_arrival()

    def track_unfinished(self, ends_as: str, what: str, ended: Ended) -> Ended:
        """Register an operation as unfinished, and return a callback that unregisters it and then calls ``ended``.

        ``ends_as`` is the kind of fact that reports the operation's end.
        """
        unfinished = self._sim.unfinished
        number = unfinished.start(self._sim.now, ends_as, what, self._name)

        def on_ended(ok: bool) -> None:
            unfinished.end(number)
            ended(ok)

        return on_ended

    def check(self) -> list[str]:
        """Return an error message if more operations ended than started."""
        if self.in_flight >= 0:
            return []
        return [f"load {self._name}: {self.started} started, {self.succeeded} succeeded and {self.failed} failed"]

    def emit_account(self) -> None:
        """Emit the load's totals for the reproducibility digest, which omits its individual operations."""
        ended = self.succeeded + self.failed
        self._sim.emit(LoadAccount(self._name, self.started, ended, self._lasted_ns, 0))

    def _end_setup(self) -> None:
        for notify in self._context.cells.at_setup_end:
            notify(self._name)

    def _count_start(self) -> None:
        self.started += 1
        self._sim.counts["load.started_count"] += 1
        self._in_flight_meter.change(1)

    def _may_start(self) -> bool:
        in_time = self._stop_ns is None or self._sim.now < self._stop_ns
        return in_time and (self._limit is None or self.started + self.dropped < self._limit)

    def _start_next(self, worker: int) -> None:
        if not self._may_start():
            return
        if (event := self.blocked_on(worker)) is not None:
            event.callbacks.append(lambda _: self._start_next(worker))
            return
        self._count_start()
        started_ns = self._sim.now

        def on_ended(ok: bool) -> None:
            self._record_end(started_ns, ok)
            pause_ns = self._think.sample(self._pauses[worker]) if self._think is not None else 0
            if not ok and self._sim.now == started_ns:
                pause_ns = max(pause_ns, _ERROR_BACKOFF_NS)
            if pause_ns:
                self._sim.call_later(pause_ns, self._start_next, worker)
            else:
                self._start_next(worker)

        self._start(worker, on_ended)

    def _schedule_arrival(self) -> None:
        if self._limit is not None and self._arrivals.number >= self._limit:
            return
        number, time_ns = self._arrivals.number, self._arrivals.advance_to_next_ns(self._stop_ns)
        if time_ns is not None:
            self._sim.call_at(time_ns, self._arrive, number)

    def _arrive(self, number: int) -> None:
        op, reason = self.on_arrival()
        if self.in_flight >= self._max_in_flight:
            reason = f"{self.in_flight} were in flight"
            self._sim.counts["load.dropped_count"] += 1
        if reason:
            self.dropped += 1
            self._sim.emit(OperationDropped(self._name, number, op, reason))
            self._completion.check()
        else:
            self._count_start()
            self._start(number, partial(self._record_end, self._sim.now))
        self._schedule_arrival()

    def _record_end(self, started_ns: int, ok: bool) -> None:
        self._in_flight_meter.change(-1)
        self._lasted_ns += self._sim.now - started_ns
        if ok:
            self.succeeded += 1
        else:
            self.failed += 1
        self._completion.check()
