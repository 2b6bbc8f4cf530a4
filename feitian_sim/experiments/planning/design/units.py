"""The units of a level, and which of them are lost to find the mean and the worst of all."""

import math
import statistics
from collections.abc import Callable, Collection, Sequence
from dataclasses import dataclass

import numpy as np

from feitian_sim.faults.cluster_names import Places
from feitian_sim.hardware import DataCenter
from feitian_sim.pangu.batched.arrays import Floats, Ints, Mask, Numbers
from feitian_sim.pangu.batched.table.fills import FillEstimator
from feitian_sim.pangu.batched.table.layout import Layout
from feitian_sim.pangu.placement.policy import mask_all_distinct

#: Up to so many unequal units of a level are all lost. A larger level has at most so many hardware classes.
_MAX_UNITS = 12
_MAX_CLASSES = 4
#: A class needs a second typical unit if the first differs from its mean bytes by more than this share.
_TYPICAL_RATIO = 0.01
#: The units of a symmetric design are equal if the bytes of each differ from the mean by at most this share.
_EQUAL_RATIO = 0.02
#: A sample of a hardware class grows until its mean repair time has this relative standard error.
_MAX_ERROR_RATIO = 0.05
#: The scatter of the repair times of a class is estimated from at least so many units, with so many disks in all. A unit
#: with few disks has few groups, so its time scatters most, and its loss is cheap to simulate.
_MIN_COMPARED_UNITS = 3
_MIN_COMPARED_DISKS = 24
#: Where the further units of a sample lie in their class, by their bytes. Each pair keeps the sample balanced.
_SAMPLE_QUANTILES = (1 / 6, 5 / 6, 1 / 3, 2 / 3, 1 / 12, 11 / 12, 1 / 4, 3 / 4, 5 / 12, 7 / 12)
#: With placement groups or copysets, the fills after so many losses are predicted, and of about so many groups in all.
_MAX_PREDICTED_LOSSES = 64
_MAX_PREDICTED_GROUPS = 20_000
#: Copysets get their substitutes one by one, at about 2 ms each in a cluster of 5,000 machines.
_MAX_PREDICTED_COPYSETS = 2_000


@dataclass(frozen=True, slots=True)
class Units:
    """The units of one level that have disks at the start."""

    #: As faults name them.
    names: tuple[str, ...]
    #: The unit of each disk; -1 for a disk that joins later.
    of_disks: Ints

    def equals(self, other: Units) -> bool:
        """Return whether both levels divide the disks in the same way."""
        pairs = np.unique((self.of_disks * len(other.names) + other.of_disks)[self.of_disks >= 0])
        return len(pairs) == len(self.names) == len(other.names)

    def shares_groups(self, layout: Layout) -> bool:
        """Return whether a unit holds several pieces of one group."""
        return not mask_all_distinct(self.of_disks.astype(np.int32)[layout.disks]).all()

    def sum(self, by_disk: Floats | Ints | Mask) -> Floats:
        """Return the total of each unit."""
        is_present = self.of_disks >= 0
        return np.bincount(self.of_disks[is_present], by_disk[is_present], len(self.names)).astype(np.float64)


def list_units(layout: Layout, where: Places) -> dict[str, Units]:
    """Return the units of each level, the smallest units first. Without zones, there is one without a name."""
    view = layout.view
    server_of = view.disk_list.server
    is_present = view.alive[server_of]
    levels: dict[str, tuple[Ints | Numbers, Sequence[str]]] = {
        "disk": (np.arange(len(server_of)), where.disks),
        "machine": (server_of, view.names),
        "rack": (view.rack[server_of], where.racks),
        "power_domain": (view.power_domain[server_of], where.power_domains),
        "zone": (view.zone[server_of], where.zones or ("",)),
    }
    units = {}
    for level, (domains, names) in levels.items():
        numbers = np.unique(domains[is_present])
        of_disks = np.where(is_present, np.searchsorted(numbers, domains), -1)
        units[level] = Units(names=tuple(names[number] for number in numbers.tolist()), of_disks=of_disks)
    return dict(sorted(units.items(), key=lambda item: -len(item[1].names)))


def choose_equal_units(
    units: Units, layout: Layout, used_bytes: Floats, leader_unit: int | None
) -> dict[str, float] | None:
    """Return the one unit to lose in a symmetric design, as :func:`choose_units` does; None if their data differs.

    It is the most typical of those that hold the most pieces of one group, and if possible not the ``leader_unit``,
    whose repair waits for an election.
    """
    held_bytes = units.sum(used_bytes)
    if np.abs(held_bytes - held_bytes.mean()).max() > _EQUAL_RATIO * held_bytes.mean():
        return None
    rows = units.of_disks.astype(np.int32)[layout.disks]
    rows = np.sort(rows[~mask_all_distinct(rows)], axis=1)
    candidates = np.arange(len(units.names))
    for distance in range(1, rows.shape[1]):
        if (is_repeated := rows[:, distance:] == rows[:, :-distance]).any():
            candidates = np.flatnonzero(np.bincount(rows[:, distance:][is_repeated]))
    if len(candidates) > 1:
        candidates = candidates[candidates != leader_unit]
    return {units.names[_find_nearest_to_mean(candidates, units.sum(layout.used_bytes))]: float(len(units.names))}


def choose_units(
    level: str, all_units: dict[str, Units], fills: FillEstimator, used_bytes: Floats, datacenter: DataCenter
) -> dict[str, float]:
    """Return the units to lose, each with the number of units for which it stands; 0 if it may only be the worst.

    ``used_bytes``: of each disk. The weighted mean of the units' bytes is that of the level.
    """
    units = all_units[level]
    if len(units.names) <= _MAX_UNITS:
        return dict.fromkeys(units.names, 1.0)
    held_bytes = units.sum(used_bytes)
    classes = _classify(units, fills, datacenter)
    weights: dict[int, float] = {}
    for members in classes:
        weights |= _choose_typical(members, held_bytes)
    suspects = [int(members[held_bytes[members].argmax()]) for members in classes]
    for unit in (*suspects, *_find_crowding_units(level, all_units, fills, used_bytes)):
        weights.setdefault(unit, 0.0)
    return {units.names[unit]: weight for unit, weight in sorted(weights.items())}


def sample_units(
    units: Units,
    fills: FillEstimator,
    used_bytes: Floats,
    datacenter: DataCenter,
    *,
    lost_names: Collection[str],
    measure_s: Callable[[str], float],
) -> dict[str, float]:
    """Return weights as :func:`choose_units` does, for a design in which equally full units differ in their repair time.

    Each hardware class gets a sample that is large enough for the scatter of its times. The units ``lost_names`` are part
    of the result, and help to estimate that scatter. ``measure_s`` returns the time after the loss of a named unit.
    """
    held_bytes = units.sum(used_bytes)
    disk_counts = units.sum(fills.is_present)
    weights = dict.fromkeys(lost_names, 0.0)
    for members in _classify(units, fills, datacenter):
        ranked = [units.names[unit] for unit in members[np.argsort(held_bytes[members], kind="stable")].tolist()]
        sample = {units.names[_find_nearest_to_mean(members, held_bytes)]}
        min_count = max(_MIN_COMPARED_UNITS, _MIN_COMPARED_DISKS / disk_counts[members].mean())
        for candidate in (ranked[int(share * len(ranked))] for share in _SAMPLE_QUANTILES):
            times_s = [measure_s(name) for name in ranked if name in sample or name in weights]
            if len(times_s) >= min_count and _is_precise(times_s, sample_size=len(sample)):
                break
            sample.add(candidate)
        weights |= dict.fromkeys(sample, len(ranked) / len(sample))
    return {name: weights[name] for name in units.names if name in weights}


def _is_precise(times_s: Sequence[float], *, sample_size: int) -> bool:
    """Return whether the mean of ``sample_size`` times that scatter like ``times_s`` is precise enough."""
    return statistics.stdev(times_s) <= _MAX_ERROR_RATIO * statistics.fmean(times_s) * math.sqrt(sample_size)


def _find_nearest_to_mean(members: Ints, held_bytes: Floats) -> int:
    return int(members[np.abs(held_bytes[members] - held_bytes[members].mean()).argmin()])


def _classify(units: Units, fills: FillEstimator, datacenter: DataCenter) -> list[Ints]:
    """Return the units of each hardware class. Beyond ``_MAX_CLASSES``, those of similar capacity are merged."""
    traits = np.array(
        [
            (disk.config.write_bandwidth, machine.config.nic, len(machine.disks))
            for machine in datacenter.machines
            for disk in machine.disks
        ]
    )
    keys = np.column_stack([units.sum(fills.capacity_bytes), *map(units.sum, traits.T)])
    _, classes, counts = np.unique(keys, axis=0, return_inverse=True, return_counts=True)
    classes = classes.ravel()
    if len(counts) > _MAX_CLASSES:
        classes = ((np.cumsum(counts) - counts) * _MAX_CLASSES // len(classes))[classes]
    return [np.flatnonzero(classes == number) for number in np.unique(classes)]


def _choose_typical(members: Ints, held_bytes: Floats) -> dict[int, float]:
    """Return the member that holds the mean bytes, or else the two on either side of the mean, with their weights."""
    excess_bytes = held_bytes[members] - held_bytes[members].mean()
    nearest = int(np.abs(excess_bytes).argmin())
    opposite = np.flatnonzero(excess_bytes * excess_bytes[nearest] < 0)
    if not len(opposite) or abs(excess_bytes[nearest]) <= _TYPICAL_RATIO * held_bytes[members[nearest]]:
        return {int(members[nearest]): float(len(members))}
    other = opposite[np.abs(excess_bytes[opposite]).argmin()]
    other_weight = len(members) * float(excess_bytes[nearest] / (excess_bytes[nearest] - excess_bytes[other]))
    return {int(members[nearest]): len(members) - other_weight, int(members[other]): other_weight}


def _find_crowding_units(level: str, all_units: dict[str, Units], fills: FillEstimator, used_bytes: Floats) -> list[int]:
    """Return the unit that fills a disk most if its data stays in the next larger unit: a neighbor of a full disk.

    Placement groups and copysets say where the data goes, so with these the first of such candidates are compared. The
    one that sends the most bytes to a single disk is returned too, since its repair tends to be the longest.
    """
    units = all_units[level]
    outer = next((other for other in all_units.values() if len(other.names) < len(units.names)), units)
    present = np.flatnonzero(fills.is_present)
    parents = np.zeros(len(units.names), dtype=np.int64)
    parents[units.of_disks[present]] = outer.of_disks[present]
    peak_ratios = np.zeros(len(units.names))
    np.maximum.at(peak_ratios, units.of_disks[present], (used_bytes / fills.capacity_bytes)[present])
    # The fullest disk beside each unit is that of its parent's fullest unit, or else of the second fullest.
    neighbor_ratios = np.zeros(len(units.names))
    for parent in range(len(outer.names)):
        members = np.flatnonzero(parents == parent)
        ranked = members[np.argsort(-peak_ratios[members], kind="stable")]
        if len(ranked) > 1:
            neighbor_ratios[members] = peak_ratios[ranked[0]]
            neighbor_ratios[ranked[0]] = peak_ratios[ranked[1]]
    held_bytes = units.sum(used_bytes)
    gained_ratios = held_bytes / outer.sum(fills.capacity_bytes)[parents]
    candidates: list[int] = np.argsort(-(neighbor_ratios + gained_ratios), kind="stable").tolist()
    if not fills.predicted_pieces:
        return candidates[:1]
    groups_per_loss = max(1.0, fills.predicted_pieces * held_bytes.max() / held_bytes.sum())
    max_groups = _MAX_PREDICTED_GROUPS if fills.mapped_pieces else _MAX_PREDICTED_COPYSETS
    count = int(np.clip(max_groups / groups_per_loss, 1, _MAX_PREDICTED_LOSSES))
    fullest_ratios: dict[int, float] = {}
    largest_gains_bytes: dict[int, float] = {}
    for unit in candidates[:count]:
        is_lost = units.of_disks == unit
        gained_bytes = fills.predict_gains(is_lost)
        fullest_ratios[unit] = float(((used_bytes + gained_bytes) / fills.capacity_bytes)[~is_lost].max(initial=0.0))
        largest_gains_bytes[unit] = float(gained_bytes.max())
    return [max(values, key=values.__getitem__) for values in (fullest_ratios, largest_gains_bytes)]
