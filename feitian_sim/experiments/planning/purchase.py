"""The arithmetic of a purchase: the larger cluster, its price, its capacity, and what to add in each year.

A purchase is a number of ``units``: machines or racks, as ``plan.buy`` says. Every function takes the scenario of today.
"""

from __future__ import annotations

from dataclasses import dataclass

from feitian_sim.scenario import Loaded


@dataclass(frozen=True, slots=True)
class Price:
    """``purchase_usd``: the new ``machines`` with their disks. ``usd_per_year``: the whole cluster, with power."""

    machines: int
    purchase_usd: float
    usd_per_year: float


@dataclass(frozen=True, slots=True)
class Capacity:
    """The user data that a cluster holds at the fill limit, with room to rebuild one failure domain.

    ``usable_bytes`` is 0 if the cluster cannot place or rebuild the data at all; ``reason`` then says why.
    ``margin_ratio``: its relative uncertainty. ``needed_bytes``: the data at the end of the horizon.
    ``time_to_fill_limit_s``: from today; infinite without growth, 0 if the limit is already exceeded.
    """

    usable_bytes: int
    needed_bytes: int
    time_to_fill_limit_s: float
    margin_ratio: float = 0.0
    reason: str = ""

    @property
    def values(self) -> dict[str, float]:
        """The figures by their ids in ``expect``."""
        return {"plan.usable_bytes": self.usable_bytes, "plan.time_to_fill_limit_s": self.time_to_fill_limit_s}


@dataclass(frozen=True, slots=True)
class Expansion:
    """What to add at the start of ``year`` (1 is today), so that the ``data_bytes`` at the end of that year fit.

    ``moved_bytes`` (raw) and ``rebalance_s`` are estimates from bytes and limits.
    """

    year: int
    added_units: int
    total_units: int
    purchase_usd: float
    data_bytes: int
    usable_bytes: int
    moved_bytes: int
    rebalance_s: float


def data_bytes(loaded: Loaded, years: float) -> int:
    """Return the user data after ``years``."""
    raise NotImplementedError


def grown(loaded: Loaded, units: int, years: float) -> tuple[str, ...]:
    """Return the ``--set`` options, to follow ``loaded.overrides``, for the cluster and the demand after ``years``."""
    raise NotImplementedError


def price(loaded: Loaded, units: int) -> Price:
    """Return the price of a purchase."""
    raise NotImplementedError


def capacity(loaded: Loaded, units: int) -> Capacity:
    """Return the capacity of the cluster after a purchase."""
    raise NotImplementedError


def schedule(loaded: Loaded, units: int) -> tuple[Expansion, ...]:
    """Divide a purchase among the years of the horizon."""
    raise NotImplementedError


def assumptions(loaded: Loaded) -> tuple[str, ...]:
    """Return what this module assumes about the scenario, in sentences."""
    raise NotImplementedError
