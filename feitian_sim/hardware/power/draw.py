"""The power draw of a machine, disk or switch as a function of its load; one meter per type sums the energy.

Power is in whole microwatts and time in nanoseconds, so energy is a whole number of femtojoules and no rounding error
accumulates.
"""

from functools import cache

from feitian_sim.hardware.power.models import interpolate_watts
from feitian_sim.hardware.time_integral import TimeIntegral

#: Units of load in one busy core or disk.
ONE = 1000
_MICROWATTS = 10**6


class _PowerByLoad(dict[int, int]):
    """A lazily filled table from load, in thousandths of a CPU core or disk, to power in microwatts."""

    def __init__(self, curve: tuple[float, ...], full: int) -> None:
        super().__init__()
        self._curve = curve
        self.full = full

    def __missing__(self, load: int) -> int:
        microwatts = round(_MICROWATTS * interpolate_watts(self._curve, min(load, self.full) / self.full))
        self[load] = microwatts
        return microwatts


@cache
def _get_power_table(curve: tuple[float, ...], full: int) -> _PowerByLoad:
    """Return the cached load-to-power table that all identical devices share."""
    return _PowerByLoad(curve, full)


class PowerDraw:
    """The power draw of one device: a machine, a disk or a switch.

    ``curve``: watts at equally spaced loads. ``units``: the number of CPU cores; 1 for a disk. ``off_watts``: the draw
    while the device is off.
    """

    __slots__ = ("_busy", "_busy_shift", "_by_load", "_meter", "_off_watts", "_working", "microwatts")

    def __init__(self, meter: TimeIntegral, curve: tuple[float, ...], units: int = 1, off_watts: float = 0.0) -> None:
        self._meter = meter
        self._working = _get_power_table(curve, units * ONE)
        self._off_watts = off_watts
        self._busy = 0
        # With ``_busy``, the integral of the load, as in TimeIntegral.
        self._busy_shift = 0
        self.microwatts = 0
        self.turn(True)

    def turn(self, on: bool, *, has_power: bool = True) -> None:
        """Turn the device on or off; ``has_power``: whether its rack has power."""
        off_watts = self._off_watts if has_power else 0.0
        self._by_load = self._working if on else _get_power_table((off_watts, off_watts), self._working.full)
        self.load(0)

    def load(self, thousandths: int) -> None:
        """Add ``thousandths`` of a core or disk to the load from now on; may be negative.

        Above full load, power does not rise.
        """
        meter = self._meter
        now_ns = meter.sim.now
        self._busy = busy = self._busy + thousandths
        self._busy_shift -= thousandths * now_ns
        microwatts = self._by_load[busy]
        more = microwatts - self.microwatts
        if more:
            # TimeIntegral.change() inline: every job of a core or disk comes here twice.
            meter.level += more
            meter.shift -= more * now_ns
            self.microwatts = microwatts

    def add_busy(self, duration_ns: int) -> None:
        """Add the energy of ``duration_ns`` at full load, above idle, for work not reported through :meth:`load`."""
        self._meter.add((self._working[self._working.full] - self._working[0]) * duration_ns)
        self._busy_shift += self._working.full * duration_ns

    @property
    def busy_ns(self) -> int:
        """The device's load integrated over time so far, expressed as time at full load."""
        return (self._busy_shift + self._busy * self._meter.sim.now) // self._working.full

    def share(self, thousandths: int, duration_ns: int) -> int:
        """Return the femtojoules that ``thousandths`` of a CPU core use in ``duration_ns``, at full-load power."""
        full = self._working.full
        return self._working[full] * thousandths * duration_ns // full
