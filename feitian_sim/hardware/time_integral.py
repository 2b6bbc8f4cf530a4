"""Time integral of a piecewise constant value, computed exactly and without events."""

from feitian_sim.kernel import Simulation


class TimeIntegral:
    """The time integral of a piecewise constant value (``level``): energy for watts, CPU time for busy cores.

    Value and time are integers, so no rounding error accumulates. Only a change of the value costs computation.
    """

    __slots__ = ("level", "shift", "sim")

    def __init__(self, sim: Simulation) -> None:
        self.sim = sim
        self.level = 0
        #: The integral less what the present level would have given since time 0: constant between changes.
        self.shift = 0

    def change(self, by: int) -> None:
        """Raise the level by ``by`` now; a negative value lowers it."""
        self.level += by
        self.shift -= by * self.sim.now

    def set(self, level: int) -> None:
        """Set the level from now on."""
        self.change(level - self.level)

    def add(self, amount: int) -> None:
        """Add an amount directly to the integral, independently of the level."""
        self.shift += amount

    @property
    def total(self) -> int:
        """The integral from the start until now, in units of the level times nanoseconds."""
        return self.shift + self.level * self.sim.now
