"""Clock of a machine: the time as its software sees it, which may differ from simulated time.

It has two readings, like a real system. The *wall* reading is set by operators and time servers, so it may jump. The
*monotonic* one counts from the start and never goes back; durations and leases are measured with it. A wrong rate (a
bad oscillator) affects both. Each reading is a piecewise-linear function of simulated time in whole nanoseconds, and so
is its inverse: no floats, the same everywhere. A clock without any fault shows simulated time and costs nothing.
"""

from bisect import bisect_left, bisect_right
from collections.abc import Callable
from typing import Any

from feitian_sim.hardware.facts import ClockChanged
from feitian_sim.kernel import Owner, Simulation, Timer

#: The rate of a true clock, in parts per billion.
TRUE_RATE_PPB = 1_000_000_000


class Reading:
    """A clock reading as a piecewise-linear function of simulated time.

    Each segment has a start time, an initial reading and a rate.
    """

    __slots__ = ("_pieces", "_since_ns")

    def __init__(self) -> None:
        self._since_ns = [0]
        self._pieces = [(0, TRUE_RATE_PPB)]

    @property
    def rate_ppb(self) -> int:
        """Its rate, in parts per billion of simulated time."""
        return self._pieces[-1][1]

    def read_at(self, time_ns: int) -> int:
        """The reading at a simulated time, in whole nanoseconds, rounded down."""
        piece = bisect_right(self._since_ns, time_ns) - 1
        shown_ns, rate_ppb = self._pieces[piece]
        return shown_ns + (time_ns - self._since_ns[piece]) * rate_ppb // TRUE_RATE_PPB

    def find_time_ns(self, reading_ns: int) -> int | None:
        """Return the first simulated time at which the clock shows at least ``reading_ns``, or None if never.

        Assumes that the clock never goes back. Before the start, the reading equals simulated time.
        """
        piece = bisect_left(self._pieces, (reading_ns,)) - 1
        if piece < 0:
            return min(reading_ns, 0)
        following_ns = self._since_ns[piece + 1] if piece + 1 < len(self._since_ns) else None
        shown_ns, rate_ppb = self._pieces[piece]
        if not rate_ppb:
            return following_ns
        # Rounded up: one nanosecond earlier the reading is lower.
        time_ns = self._since_ns[piece] - (shown_ns - reading_ns) * TRUE_RATE_PPB // rate_ppb
        return time_ns if following_ns is None else min(time_ns, following_ns)

    def advance(self, time_ns: int, reading_ns: int, rate_ppb: int) -> None:
        """Set the clock to ``reading_ns`` at ``time_ns``, running at ``rate_ppb``. Calls must be in time order."""
        assert time_ns >= self._since_ns[-1], "a clock cannot be changed in the past"
        assert rate_ppb >= 0, "a clock does not run backwards"
        if time_ns == self._since_ns[-1]:
            self._pieces[-1] = (reading_ns, rate_ppb)
        else:
            self._since_ns.append(time_ns)
            self._pieces.append((reading_ns, rate_ppb))


class MachineClock:
    """The clock of one machine.

    ``announce()`` is called before the clock first deviates from simulated time, so that the simulator stops skipping
    heartbeats.
    """

    __slots__ = ("_announce", "_listeners", "_machine", "_monotonic", "_sim", "_wall", "is_true", "wall_is_true")

    def __init__(self, sim: Simulation, machine: str, announce: Callable[[], object]) -> None:
        self._sim = sim
        self._machine = machine
        self._announce = announce
        self._listeners: dict[Callable[[], object], None] = {}
        self._monotonic = Reading()
        self._wall = Reading()
        #: Whether the monotonic reading has always been simulated time.
        self.is_true = True
        #: Whether the wall reading has always been simulated time.
        self.wall_is_true = True

    @property
    def monotonic_ns(self) -> int:
        """Nanoseconds since the start, by this clock."""
        return self._sim.now if self.is_true else self._monotonic.read_at(self._sim.now)

    @property
    def wall_ns(self) -> int:
        """The time of day, in nanoseconds since the start of the simulation, by this clock."""
        return self._sim.now if self.wall_is_true else self._wall.read_at(self._sim.now)

    def find_time_ns(self, reading_ns: int) -> int | None:
        """Return the simulated time at which the monotonic clock shows ``reading_ns``; None if it never does."""
        return reading_ns if self.is_true else self._monotonic.find_time_ns(reading_ns)

    def start_timer(self, owner: Owner, reading_ns: int, callback: Callable[..., object], *args: Any) -> Timer:
        """Set a timer that fires when the monotonic clock reaches ``reading_ns``; inactive if the clock is stopped.

        The timer is valid only until the clock's rate changes, so the caller must reset it from :meth:`on_change`.
        """
        time_ns = self.find_time_ns(reading_ns)
        if time_ns is None:
            return Timer(None, (), owner)
        if self._sim.delays:
            time_ns += self._sim.get_injected_delay_ns("timer", self._machine, max(time_ns, self._sim.now))
        return owner.start_timer(max(0, time_ns - self._sim.now), callback, *args)

    def on_change(self, owner: Owner, callback: Callable[[], object]) -> None:
        """Call ``callback()`` after each change of the monotonic reading's rate or value, while ``owner`` is alive."""
        if owner.alive:
            self._listeners[callback] = None
            owner.on_death(lambda: self._listeners.pop(callback, None))

    # Faults

    def step_wall(self, by_ns: int) -> None:
        """Step the wall clock forwards by ``by_ns``, or backwards if the value is negative."""
        self.wall_is_true = False
        now_ns = self._sim.now
        self._wall.advance(now_ns, self._wall.read_at(now_ns) + by_ns, self._wall.rate_ppb)

    def set_wall_rate(self, rate_ppb: int) -> None:
        """Change the rate of the wall reading from now on, in parts per billion; 0 stops it."""
        self.wall_is_true = False
        now_ns = self._sim.now
        self._wall.advance(now_ns, self._wall.read_at(now_ns), rate_ppb)

    def set_rate(self, rate_ppb: int, *, jump_ns: int = 0) -> None:
        """Change the monotonic reading's rate from now on, in parts per billion; it may jump forwards first."""
        assert jump_ns >= 0, "a monotonic clock never goes back"
        if self.is_true:
            # Models that elide events must settle them while the clock still shows simulated time.
            self.is_true = False
            self._announce()
        now_ns = self._sim.now
        self._monotonic.advance(now_ns, self._monotonic.read_at(now_ns) + jump_ns, rate_ppb)
        self._sim.emit(ClockChanged(self._machine, rate_ppb, jump_ns))
        for listener in list(self._listeners):
            listener()
