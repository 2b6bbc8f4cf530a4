"""Faults of machines' clocks: skew, step, drift, strobe and freeze (:mod:`feitian_sim.hardware.clock`).

When faults overlap, wall clock offsets add up. A clock's rate is 0 during any freeze; otherwise the latest active drift
sets it, if there is one.
"""

from functools import partial
from typing import Annotated, ClassVar, Literal

from annotated_types import Ge, Gt, Le
from pydantic import Field, model_validator

from feitian_sim.faults.fault import FOREVER, Fault, Target, Unit
from feitian_sim.faults.fault_context import FaultContext, Undo
from feitian_sim.faults.severity import DRAWN
from feitian_sim.faults.timing import Streams
from feitian_sim.hardware import TRUE_RATE_PPB, MachineClock
from feitian_sim.kernel import Duration, DurationDistribution, Timer
from feitian_sim.kernel.distributions import Constant
from feitian_sim.kernel.fault_traits import DataEffect, FaultTraits

_WHOSE = "Whose clock: machine, rack, power_domain, role, leader or follower."
#: The wall reading, which may be set; the monotonic one, by which durations are measured; or both.
Which = Literal["wall", "monotonic", "both"]
_MAX_PPM = 900_000
_PPB_PER_PPM = 1000


class ClockSkew(Fault):
    """A machine's wall clock is off by a constant while the fault lasts; durations are measured correctly."""

    unit: ClassVar[Unit] = "machine"
    traits = FaultTraits(data_effect=DataEffect.NONE, is_local=True)
    kind: Literal["clock-skew"]
    target: Target = Field(description=_WHOSE)
    offset: Annotated[Duration, Gt(0), DRAWN] = Field(
        description="By how much the wall clock is wrong, in time units: 200ms."
    )
    direction: Literal["ahead", "behind"] = Field(default="ahead", description="Which way; default ahead.")
    duration: DurationDistribution | None = Field(default=None, description=FOREVER)

    def inject(self, context: FaultContext, target: str, streams: Streams) -> Undo:
        """Shift the wall clock by the offset; shift it back at the end."""
        clock = _get_clock(context, target)
        offset_ns = self.offset if self.direction == "ahead" else -self.offset
        clock.step_wall(offset_ns)
        return partial(clock.step_wall, -offset_ns)


class ClockStep(Fault):
    """A machine's wall clock is stepped once, as by an operator or a time server; the fault ends at once."""

    unit: ClassVar[Unit] = "machine"
    traits = FaultTraits(data_effect=DataEffect.NONE, is_local=True)
    kind: Literal["clock-step"]
    target: Target = Field(description=_WHOSE)
    by: Duration = Field(gt=0, description="How far the wall clock jumps, in time units: 1s.")
    direction: Literal["forwards", "backwards"] = Field(default="forwards", description="Which way; default forwards.")

    def inject(self, context: FaultContext, target: str, streams: Streams) -> None:
        """Step the wall clock permanently."""
        _get_clock(context, target).step_wall(self.by if self.direction == "forwards" else -self.by)


class ClockDrift(Fault):
    """A clock runs too fast or too slow; the accumulated error remains after the fault ends.

    Of several drifts of one clock, the latest applies.
    """

    unit: ClassVar[Unit] = "machine"
    traits = FaultTraits(data_effect=DataEffect.NONE, is_local=True)
    kind: Literal["clock-drift"]
    target: Target = Field(description=_WHOSE)
    ppm: Annotated[int, Ge(-_MAX_PPM), Le(_MAX_PPM), DRAWN] = Field(
        description="How much too fast, or below 0 too slow, in parts per million: 500, -200.",
    )
    which: Which = Field(default="both", description="Which reading: wall, monotonic or both; default both.")
    duration: DurationDistribution | None = Field(default=None, description=FOREVER)

    @model_validator(mode="after")
    def _check_nonzero_drift(self) -> ClockDrift:
        if not self.ppm:
            raise ValueError("ppm: 0 is a clock that goes right: say how much too fast (500) or too slow (-500)")
        return self

    def inject(self, context: FaultContext, target: str, streams: Streams) -> Undo:
        """Change the rate of the selected clocks, and restore it when the fault ends."""
        removes: list[tuple[str, Undo]] = []
        for reading in _list_readings(self.which):
            removes.append((reading, context.clock_drifts.add(_name_reading(reading, target), self.ppm)))
            _settle(context, reading, target)

        def end() -> None:
            for reading, remove in removes:
                remove()
                _settle(context, reading, target)

        return end


class ClockStrobe(Fault):
    """The wall clock jumps back and forth between the right and a wrong time; it is right at the end."""

    unit: ClassVar[Unit] = "machine"
    traits = FaultTraits(data_effect=DataEffect.NONE, is_local=True)
    kind: Literal["clock-strobe"]
    target: Target = Field(description=_WHOSE)
    by: Duration = Field(gt=0, description="How far the wall clock jumps forwards and back again, in time units: 200ms.")
    interval: Duration = Field(gt=0, description="Between two jumps, in time units: 10ms.")
    duration: Duration = Field(gt=0, description="How long, in time units: 5s.")

    @property
    def lasting(self) -> DurationDistribution | None:
        """See :attr:`Fault.lasting`."""
        return Constant[Duration].model_construct(value=self.duration)

    def inject(self, context: FaultContext, target: str, streams: Streams) -> Undo:
        """Toggle the wall clock between the wrong and the correct time each interval; correct it at the end."""
        return _Strobing(context, self, _get_clock(context, target)).stop


class _Strobing:
    """An active strobe fault on one clock, which alternates between the wrong and the correct time."""

    def __init__(self, context: FaultContext, fault: ClockStrobe, clock: MachineClock) -> None:
        self._sim = context.sim
        self._fault = fault
        self._clock = clock
        self._is_off = False
        self._next: Timer
        self._jump()

    def _jump(self) -> None:
        self._next = self._sim.start_timer(self._fault.interval, self._jump)
        self._clock.step_wall(-self._fault.by if self._is_off else self._fault.by)
        self._is_off = not self._is_off

    def stop(self) -> None:
        """Stop the jumps and restore the correct time."""
        self._next.cancel()
        if self._is_off:
            self._clock.step_wall(-self._fault.by)


class ClockFreeze(Fault):
    """A clock stops, like that of a paused virtual machine that is not informed of the pause."""

    unit: ClassVar[Unit] = "machine"
    traits = FaultTraits(data_effect=DataEffect.NONE, is_local=True)
    kind: Literal["clock-freeze"]
    target: Target = Field(description=_WHOSE)
    which: Which = Field(default="both", description="Which reading: wall, monotonic or both; default both.")
    then: Literal["jumps", "resumes"] = Field(
        default="jumps",
        description="At the end it jumps over the frozen time, or continues from where it stopped; default jumps.",
    )
    duration: DurationDistribution | None = Field(default=None, description=FOREVER)

    def inject(self, context: FaultContext, target: str, streams: Streams) -> Undo:
        """Freeze the clocks until the last freeze fault ends; that fault decides whether they jump ahead."""
        for reading in _list_readings(self.which):
            if context.holds.take("clock", _name_reading(reading, target)):
                context.clocks_stood_ns[_name_reading(reading, target)] = context.sim.now
                _settle(context, reading, target)

        def end() -> None:
            for reading in _list_readings(self.which):
                if context.holds.release("clock", _name_reading(reading, target)):
                    stood_ns = context.sim.now - context.clocks_stood_ns.pop(_name_reading(reading, target))
                    _settle(context, reading, target, stood_ns if self.then == "jumps" else 0)

        return end


def _get_clock(context: FaultContext, target: str) -> MachineClock:
    return context.datacenter.machine(target).clock


def _list_readings(which: Which) -> tuple[str, ...]:
    return ("wall", "monotonic") if which == "both" else (which,)


def _name_reading(reading: str, target: str) -> str:
    return f"{target} {reading}"


def _settle(context: FaultContext, reading: str, target: str, jump_ns: int = 0) -> None:
    """Set a clock's rate from the faults that are active on it, and advance it by ``jump_ns``."""
    key, clock = _name_reading(reading, target), _get_clock(context, target)
    drifts = context.clock_drifts.list_values(key)
    rate_ppb = TRUE_RATE_PPB + _PPB_PER_PPM * (drifts[-1] if drifts else 0)
    if key in context.clocks_stood_ns:
        rate_ppb = 0
    if reading == "monotonic":
        clock.set_rate(rate_ppb, jump_ns=jump_ns)
        return
    if jump_ns:
        clock.step_wall(jump_ns)
    clock.set_wall_rate(rate_ppb)
