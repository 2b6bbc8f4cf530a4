"""Finds the smallest number of machines or racks with which a design holds an amount of data, with room to rebuild.

Each trial measures the capacity as a plain table would. The machines go to the existing racks, or come in whole racks,
so that the capacity grows with their number.
"""

import itertools
import math
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from typing import Literal, NamedTuple

from feitian_sim.experiments.answer.text import describe_redundancy
from feitian_sim.experiments.planning.capacity.room import get_fill_limit, measure_room, shrink_to_fit
from feitian_sim.experiments.planning.design.design import Design
from feitian_sim.experiments.planning.design.setup import describe_disks
from feitian_sim.experiments.planning.design.variants import reload_design
from feitian_sim.experiments.planning.model import Missing, Purchase, Room
from feitian_sim.hardware.added_machines import resolve_kind_to_add
from feitian_sim.hardware.config import AddedMachines
from feitian_sim.hardware.prices import NewHardware
from feitian_sim.kernel import ScenarioError, limits
from feitian_sim.kernel.errors import PluginError
from feitian_sim.kernel.number_format import format_quantity, pluralize
from feitian_sim.scenario import Loaded, ScenarioProblems
from feitian_sim.scenario.design_rows import RACK_LEVELS

type PurchaseUnit = Literal["machines", "racks"]

#: A capacity is known to about this share. Where one unit adds less, a purchase this near the need ends the search.
_TOLERANCE_RATIO = 0.015
#: A capacity that grows by less than this while the cluster doubles has reached its end.
_MIN_GAIN_RATIO = 1.05
#: Interpolation alone is slow where the capacity grows in steps.
_TRIALS_PER_BISECTION = 4


@dataclass(frozen=True, slots=True, kw_only=True)
class Order:
    """What a design must hold after its purchase, in each of its ``layouts``."""

    unit: PurchaseUnit
    #: The data of the day for which the purchase is made.
    data_bytes: int
    #: The capacity with room to rebuild that is needed: that data, or more for a change of code.
    needed_bytes: int
    reserved_level: str
    layouts: int
    #: What the design itself has beyond today's cluster.
    own: NewHardware


@dataclass(frozen=True, slots=True, kw_only=True)
class _Trial:
    """A design with ``count`` more machines or racks."""

    count: int
    #: Of each layout, up to the first that is too small.
    rooms: tuple[Room, ...] = ()
    #: Why the design cannot rebuild the reserved level with any amount of data, or cannot be built; else empty.
    failure: str = ""
    #: With its first layout, if the purchase is enough.
    design: Design | None = None

    @property
    def usable_bytes(self) -> int:
        """The capacity with room to rebuild. One that has fallen back to a smaller level does not count."""
        return 0 if self.failure else min(room.usable_bytes for room in self.rooms)


class Bought(NamedTuple):
    """A design after its purchase. The table needs its capacity, and many of the losses that are already simulated."""

    purchase: Purchase
    design: Design
    room: Room


class PurchaseSearch:
    """The search for one design. Raises ScenarioError if nothing can be bought for it, or too much would be needed."""

    def __init__(self, loaded: Loaded, order: Order) -> None:
        self._loaded = loaded
        self._order = order
        self._cluster = cluster = loaded.scenario.cluster
        self._config = Design(loaded).config
        self._added = cluster.added or AddedMachines()
        self._kind = resolve_kind_to_add(cluster, self._added.kind)
        self._machines_per_unit = cluster.machines_per_rack if order.unit == "racks" else 1
        self._unit_bytes = self._machines_per_unit * self._kind.machine.capacity_bytes
        if order.unit == "racks" and not cluster.has_known_rack:
            raise ScenarioError(
                f"{loaded.path}: --buy racks needs the size of a rack, but {cluster.explain_unknown_racks()}, or use "
                "--buy machines"
            )
        if not self._unit_bytes:
            raise ScenarioError(
                f"{loaded.path}: the machines of the kind {self._kind.name} have no disks: name a kind with disks in "
                "cluster.added.kind"
            )
        where = f"{loaded.path}: --buy-for, with {format_quantity(float(order.data_bytes), 'B')} of data"
        limits.ADDED_MACHINES.check(self.first_guess * self._machines_per_unit, where)

    @property
    def first_guess(self) -> int:
        """The purchase if all disks filled evenly, also after the loss of one unit of the reserved level."""
        cluster = self._cluster
        domain_count = {
            "disk": cluster.disk_count,
            "machine": cluster.server_count,
            "rack": len(cluster.rack_names),
            "power_domain": cluster.power_domain_count,
            "zone": len(cluster.zone_names),
        }[self._order.reserved_level]
        if self._order.reserved_level in (("disk", "machine", *RACK_LEVELS) if self._buys_racks else ("disk", "machine")):
            # These domains keep their size, and the others their number.
            return self._count_units(self._min_raw_bytes + cluster.capacity_bytes / max(1, domain_count))
        return self._count_units(self._min_raw_bytes * domain_count / (domain_count - 1) if domain_count > 1 else 0)

    def list_settings(self, count: int) -> list[str]:
        """Return the overrides that add ``count`` units to the design's own, with the data of the order."""
        settings = [f"pangu.dataset.bytes={self._order.data_bytes}B"]
        if not count and Design(self._loaded).keeps_listed_fills:
            return settings
        if self._buys_racks:
            settings.append(f"cluster.added.racks={self._added.racks + count}")
        elif count:
            settings += [f"cluster.added.machines={self._added.machines + count}", "cluster.added.into=existing-racks"]
        return [*settings, "cluster.added.rebalanced=true"]

    def run(self, notify: Callable[[str], None]) -> Bought:
        """Return the smallest purchase that is enough. Raises ScenarioError with the reason why there is none."""
        too_small = [_Trial(count=self._count_units(self._min_raw_bytes) - 1, failure="the disks are too small")]
        enough = None
        count = max(self.first_guess, too_small[0].count + 1)
        for number in itertools.count(1):
            trial = self._try(count, notify)
            if trial.design is not None:
                enough = trial
            else:
                too_small.append(trial)
            if enough is None:
                if reason := self._explain_dead_end(too_small[1:]):
                    raise ScenarioError(reason)
                count = self._extrapolate(too_small[1:])
            elif enough.count - too_small[-1].count == 1 or self._is_near(enough):
                break
            else:
                count = self._interpolate(too_small[-1], enough, bisects=number % _TRIALS_PER_BISECTION == 0)
        assert enough is not None
        assert enough.design is not None
        enough.design.notify = notify
        return Bought(self._describe(enough.count, enough.design), enough.design, enough.rooms[0])

    def _describe(self, count: int, design: Design) -> Purchase:
        own = self._order.own
        cluster = design.loaded.scenario.cluster
        machine = self._kind.bought
        added_count = count * self._machines_per_unit
        assert self._config.dataset is not None
        return Purchase(
            machine_count=own.machine_count + added_count,
            replaced_disk_count=own.disk_count,
            price_usd=own.price_usd + added_count * self._cluster.costs.price_machine(machine),
            added_count=added_count,
            rack_count=count if self._buys_racks else 0,
            rack_size=cluster.max_rack_size if cluster.has_known_rack else 0,
            machine=describe_disks([machine], machine.disk_count),
            today_bytes=self._config.dataset.bytes,
            needed_bytes=self._order.needed_bytes,
            settings=tuple(self.list_settings(count)),
        )

    @property
    def _buys_racks(self) -> bool:
        return self._order.unit == "racks"

    @property
    def _min_raw_bytes(self) -> float:
        return self._order.needed_bytes / self._config.scheme.data_share_ratio / get_fill_limit(self._loaded.scenario)

    @property
    def _ample_count(self) -> int:
        """With so many units, every failure domain that the purchase enlarges can take a whole stripe after a loss."""
        cluster = self._cluster
        width = self._config.scheme.width
        if self._buys_racks or not cluster.has_known_rack:
            return (width + 1) * max(1, len(cluster.zone_names)) * cluster.power.racks_per_domain
        return (width + 1) * len(cluster.rack_names) if len(cluster.rack_names) <= 2 * width else 0

    def _count_units(self, raw_bytes: float) -> int:
        """Return the units that bring the cluster to a raw capacity."""
        return max(0, math.ceil((raw_bytes - self._cluster.capacity_bytes) / self._unit_bytes))

    def _compute_raw_bytes(self, trial: _Trial) -> int:
        return self._cluster.capacity_bytes + trial.count * self._unit_bytes

    def _try(self, count: int, notify: Callable[[str], None]) -> _Trial:
        level = self._order.reserved_level
        step = f"with {pluralize(count, self._order.unit.removesuffix('s'))} more"
        rooms: list[Room] = []
        try:
            bought = reload_design(self._loaded, *self.list_settings(count))
            first = Design(bought, 0, lambda text: notify(f"{step}, {text}"))
            for run in range(self._order.layouts):
                design = Design(bought, run, first.notify) if run else first
                room = measure_room(shrink_to_fit(design), level)
                if isinstance(room, Missing):
                    return _Trial(count=count, failure=room.reason)
                rooms.append(room)
                if room.failure is not None:
                    return _Trial(count=count, rooms=tuple(rooms), failure=room.failure.reason)
                if room.usable_bytes < self._order.needed_bytes:
                    return _Trial(count=count, rooms=tuple(rooms))
        except PluginError:
            raise
        except ScenarioError as error:
            reason = error.problems[0].message if isinstance(error, ScenarioProblems) else str(error)
            return _Trial(count=count, failure=reason)
        return _Trial(count=count, rooms=tuple(rooms), design=first)

    def _is_fine(self, trial: _Trial) -> bool:
        """Return whether one more unit changes the capacity by less than its error."""
        return self._unit_bytes < _TOLERANCE_RATIO / 2 * self._compute_raw_bytes(trial)

    def _is_near(self, enough: _Trial) -> bool:
        return self._is_fine(enough) and enough.usable_bytes <= (1 + _TOLERANCE_RATIO) * self._order.needed_bytes

    def _aim(self, trial: _Trial) -> float:
        """Return the capacity at which to aim: the need, or the middle of the range that ends the search."""
        return self._order.needed_bytes * (1 + _TOLERANCE_RATIO / 2 * self._is_fine(trial))

    def _scale(self, trial: _Trial) -> int:
        """Return the purchase that is needed if the capacity is proportional to the raw bytes."""
        return self._count_units(self._compute_raw_bytes(trial) * self._aim(trial) / trial.usable_bytes)

    def _extrapolate(self, too_small: Sequence[_Trial]) -> int:
        last = too_small[-1]
        if last.failure:
            return self._ample_count
        # Steps that keep falling short are doubled.
        min_step = 2 * (last.count - too_small[-2].count) if len(too_small) > 2 else 1
        return max(self._scale(last), last.count + min_step)

    def _interpolate(self, low: _Trial, high: _Trial, *, bisects: bool) -> int:
        if bisects:
            return (low.count + high.count) // 2
        if low.failure:
            count = self._scale(high)
        else:
            share = (self._aim(high) - low.usable_bytes) / (high.usable_bytes - low.usable_bytes)
            count = low.count + math.ceil(share * (high.count - low.count))
        return min(max(count, low.count + 1), high.count - 1)

    def _explain_dead_end(self, too_small: Sequence[_Trial]) -> str:
        """Return why no larger purchase is enough either, as a clause; empty if one may be."""
        last = too_small[-1]
        order = self._order
        if last.count < self._ample_count:
            return ""
        if last.failure:
            return self._explain_failure(last)
        for earlier in too_small:
            has_doubled = last.count >= 2 * earlier.count + self._ample_count and (
                self._compute_raw_bytes(last) >= 2 * self._compute_raw_bytes(earlier)
            )
            if has_doubled and last.usable_bytes < _MIN_GAIN_RATIO * earlier.usable_bytes:
                return (
                    f"no number of {order.unit} holds {format_quantity(order.needed_bytes, 'B')}: the capacity stays at "
                    f"{format_quantity(last.usable_bytes, 'B')} even with {last.count:,} more, as disk "
                    f"{last.rooms[-1].limiting_disk} is full. Check the number of placement groups, and pangu.spread"
                )
        return ""

    def _explain_failure(self, trial: _Trial) -> str:
        level = self._order.reserved_level
        has_fixed_racks = not self._buys_racks and self._cluster.has_known_rack
        units: str = self._order.unit
        if has_fixed_racks:
            units += f" in the existing {pluralize(len(self._cluster.rack_names), 'rack')}"
        if not trial.rooms:
            remedy = ". If it needs more racks, add them with --buy racks" if has_fixed_racks else ""
            return f"no number of {units} is enough: {trial.failure.rstrip('.')}{remedy}"
        noun = level.replace("_", " ")
        reason = f"no number of {units} gives room to rebuild a {noun}, because {trial.failure}"
        if has_fixed_racks and level in RACK_LEVELS:
            return (
                f"{reason}. With {describe_redundancy(self._config)}, the cluster needs at least one more {noun}: buy "
                "whole racks with --buy racks, or leave room only for a machine with --incidents machine"
            )
        smaller = trial.rooms[-1].level
        return f"{reason}. To leave room only for a {smaller}, add --incidents {smaller}" if smaller else reason
