"""Simulates the loss of single units on one layout, beside the mean of its loads, and classifies how each repair ends."""

import math
from collections.abc import Callable, Iterator, Mapping
from copy import copy
from dataclasses import dataclass, replace
from functools import cached_property

import numpy as np

from feitian_sim.experiments.planning.design.symmetry import is_symmetric
from feitian_sim.experiments.planning.design.units import choose_equal_units, choose_units, list_units, sample_units
from feitian_sim.experiments.planning.model import RepairOutcome, UnitLoss
from feitian_sim.experiments.results.signals import raise_if_requested
from feitian_sim.experiments.studies.incidents import create_loss
from feitian_sim.faults.cluster_names import build_places
from feitian_sim.faults.kinds.disks import DiskFail
from feitian_sim.faults.kinds.machines import MachineLoss
from feitian_sim.kernel import SECOND
from feitian_sim.pangu.batched.aftermath import Aftermath
from feitian_sim.pangu.batched.arrays import Floats
from feitian_sim.pangu.batched.table.fills import FillEstimator
from feitian_sim.pangu.batched.table.group_table import GroupTable
from feitian_sim.pangu.config.cell import PanguConfig
from feitian_sim.pangu.placement.policy import find_repair_choice
from feitian_sim.scenario import Loaded
from feitian_sim.scenario.design_rows import RACK_LEVELS
from feitian_sim.scenario.lint.batched_limits import select_simulated_loads
from feitian_sim.scenario.platform.batched import BatchedRuns
from feitian_sim.scenario.roles import MASTER_ROLE, assign_roles

#: The election of a master matters to a repair that is shorter than so many sessions.
_ELECTION_SESSIONS = 30


@dataclass(frozen=True, slots=True, kw_only=True)
class Fill:
    """The fullest disk without a loss, or after ``loss``, once any backfill of an import has ended."""

    disk: str
    #: Above 1 if the pools of an import would need more than the disk has.
    ratio: float
    #: Whether some disk has no room for another copy, so that the fill does not show how much room is needed.
    is_capped: bool
    is_rebalanced: bool
    #: Whether the hardware that is left allows the rule of the placement, given room.
    can_keep_rule: bool
    loss: UnitLoss | None = None


class UnitLosses:
    """The losses on the layout of ``runs``, after its rebalancer, if any, has finished."""

    def __init__(self, runs: BatchedRuns, loaded: Loaded, config: PanguConfig, notify: Callable[[str], None]) -> None:
        self._runs = runs
        self._loaded = loaded
        self._cluster = loaded.scenario.cluster
        self._config = config
        self._notify = notify
        self._where = build_places(self._cluster, {})
        self.fills = FillEstimator(runs.layout)
        #: By level, the smallest first.
        self.units = list_units(runs.layout, self._where)
        self._chosen: dict[str, dict[str, float]] = {}
        self._results: dict[tuple[str, str], Fill] = {}
        self._has_loads = True

    @property
    def levels(self) -> list[str]:
        """The levels that have several units, and not the same ones as a smaller level. The smallest comes first."""
        levels: list[str] = []
        for level, units in self.units.items():
            if level in RACK_LEVELS and self._where.unknown_racks:
                continue
            if len(units.names) > 1 and not any(units.equals(self.units[other]) for other in levels):
                levels.append(level)
        return levels

    @cached_property
    def _balanced(self) -> Aftermath | None:
        """The end of the rebalancing of the intact cluster; None if nothing moves."""
        if not self._runs.rebalancer.active:
            return None
        self._notify("rebalancing")
        aftermath = self._runs.follow_loss(None)
        return aftermath if aftermath.balanced_bytes else None

    @cached_property
    def balanced_table(self) -> GroupTable | None:
        """The table after the rebalancing of the intact cluster; None if it is that of the layout."""
        if self._balanced is None or self._balanced.disks is None:
            return None
        return self._runs.build_table_on(self._balanced.disks, weight=self._runs.layout.weight)

    @cached_property
    def _start_bytes(self) -> Floats:
        return self.fills.estimate_bytes(self._balanced)

    @cached_property
    def intact(self) -> Fill:
        """The fullest disk before any loss."""
        return self._measure_fill(self._start_bytes, self._balanced)

    @cached_property
    def is_symmetric(self) -> bool:
        """Whether the losses start from the layout as placed, and its units differ only by chance."""
        return is_symmetric(self._loaded, self._runs.layout) and self._balanced is None

    def choose(self, level: str) -> dict[str, float]:
        """Return the full names of the units that hold the mean bytes of a level, or may be its worst, with weights."""
        if level not in self._chosen:
            self._chosen[level] = self._choose_equal(level) or choose_units(
                level, self.units, self.fills, self._start_bytes, self._runs.datacenter
            )
        return self._chosen[level]

    def list_losses(self, level: str, weights: Mapping[str, float] | None = None) -> dict[str, UnitLoss]:
        """Return the losses of the units ``weights``, or else of :meth:`choose_for_times`, by their full names."""
        fills = {
            name: self.lose(level, name, weight) for name, weight in (weights or self.choose_for_times(level)).items()
        }
        return {name: fill.loss for name, fill in fills.items() if fill.loss}

    def find_worst(self, level: str) -> str:
        """Return the full name of the unit whose repair takes longest."""
        losses = self.list_losses(level)
        return max(losses, key=lambda name: losses[name].at_risk_s)

    def choose_for_times(self, level: str) -> dict[str, float]:
        """As :meth:`choose`, but the weights also give the mean repair time of the level.

        With fixed groups, the bytes of a unit do not decide that time: it depends on the servers that share them.
        The unit with the log of the leading master is included if it matters that its repair waits for an election.
        """
        units = self.units[level]
        weights = dict(self.choose(level))

        def measure_s(name: str) -> float:
            return self.list_losses(level, {name: 1.0})[name].at_risk_s

        is_short = max(map(measure_s, weights)) < _ELECTION_SESSIONS * self._config.election.session / SECOND
        if is_short and (leader_unit := self._find_leader_unit(level)) is not None:
            weights.setdefault(units.names[leader_unit], 0.0)
            if len(self.choose(level)) == 1 < len(weights):
                # The one typical unit does not stand for it.
                weights = {name: weight - 1 if weight else 1.0 for name, weight in weights.items()}
        if not self._runs.layout.policy.has_fixed_groups or len(weights) == len(units.names):
            return weights
        datacenter = self._runs.datacenter
        return sample_units(units, self.fills, self._start_bytes, datacenter, lost_names=weights, measure_s=measure_s)

    def _choose_equal(self, level: str) -> dict[str, float] | None:
        if not self.is_symmetric:
            return None
        return choose_equal_units(self.units[level], self._runs.layout, self._start_bytes, self._find_leader_unit(level))

    def _find_leader_unit(self, level: str) -> int | None:
        """Return the unit with the log of the leading master; None if that machine stores no chunks."""
        leader = self._runs.datacenter.machine(assign_roles(self._loaded.scenario)[MASTER_ROLE][0])
        disks = np.flatnonzero((self._runs.layout.server_of == leader.index) & self.fills.is_present)
        return int(self.units[level].of_disks[disks[0]]) if len(disks) else None

    @cached_property
    def idle(self) -> UnitLosses:
        """The same losses without the scenario's loads, whose mean is too coarse to say which disks a repair fills.

        A backfill goes where the map of groups says, whatever the load, so its losses are not simulated again.
        """
        if not select_simulated_loads(self._loaded.scenario) or self._runs.layout.policy.backfills:
            return self
        idle = copy(self)
        idle._has_loads = False
        idle._results = {}
        return idle

    def _estimate_real_ratio(self, level: str, name: str) -> float:
        """Return the real bytes of the unit of this full name over those that chance has given it in weighted rows.

        With copysets or placement groups the result is 1: their rows are dealt out in turn.
        """
        layout = self._runs.layout
        if layout.weight == 1 or layout.has_real_scatter or self.fills.has_disk_groups:
            return 1.0
        units = self.units[level]
        is_in_unit = units.of_disks == units.names.index(name)
        table_bytes = layout.used_bytes if self._balanced is None else self._balanced.used_bytes
        return math.fsum(self._start_bytes[is_in_unit]) / max(1, int(table_bytes[is_in_unit].sum()))

    def lose_level(self, level: str) -> Iterator[Fill]:
        """Yield the result for each unit that :meth:`choose` returns."""
        for name, weight in self.choose(level).items():
            yield self.lose(level, name, weight)

    def find_unit(self, level: str, pattern: str) -> str | None:
        """Return the full name of a unit that holds disks at the start, given any name of it; None if there is none."""
        names = self.units[level].names
        if pattern in names:
            return pattern
        return next((name for name in names if self._where.is_called(name, pattern)), None)

    def lose(self, level: str, name: str, weight: float = 1.0) -> Fill:
        """Return the result of the loss of the unit of this full name, which stands for ``weight`` units."""
        if (level, name) not in self._results:
            self._results[level, name] = self._simulate(level, name)
        fill = self._results[level, name]
        assert fill.loss is not None
        return replace(fill, loss=replace(fill.loss, weight=weight))

    def create_fault(self, level: str, name: str) -> DiskFail | MachineLoss:
        """Return the loss of the unit of this full name."""
        fault_class = DiskFail if level == "disk" else MachineLoss
        return fault_class.model_validate(create_loss(self._cluster, f"{level}={name}"))

    def _simulate(self, level: str, name: str) -> Fill:
        raise_if_requested()
        (label,) = self._where.shorten([name])
        self._notify(f"repairing {level.replace('_', ' ')} {label}")
        aftermath = self._runs.follow_loss(self.create_fault(level, name), self.balanced_table, has_loads=self._has_loads)
        used_bytes = self.fills.estimate_bytes(aftermath)
        fullest_disk, fullest_ratio = self._find_fullest(used_bytes)
        fill = self._measure_fill(used_bytes, aftermath)
        outcome = self._classify(aftermath, used_bytes)
        loss = UnitLoss(
            level=level,
            unit=label,
            weight=1.0,
            outcome=outcome,
            at_risk_s=aftermath.at_risk_s,
            last_copy_s=aftermath.critical_s,
            rebuilt_bytes=aftermath.rebuilt_bytes,
            fullest_disk=fullest_disk,
            fullest_ratio=min(1.0, fullest_ratio),
            curve=aftermath.curve,
            is_unmapped=outcome is RepairOutcome.NO_PLACE and fill.can_keep_rule and bool(self.fills.mapped_pieces),
        )
        if outcome in (RepairOutcome.REPAIRED, RepairOutcome.MISPLACED) and loss.rebuilt_bytes:
            loss = _resize(loss, self._estimate_real_ratio(level, name))
        return replace(fill, loss=loss)

    def _find_fullest(self, used_bytes: Floats) -> tuple[str, float]:
        ratios = used_bytes / self.fills.capacity_bytes
        return self._cluster.describe_disk(self._where.disks[int(ratios.argmax())]), float(ratios.max())

    def _measure_fill(self, used_bytes: Floats, aftermath: Aftermath | None) -> Fill:
        capacity_bytes = self.fills.capacity_bytes
        is_working = self.fills.is_present if aftermath is None else aftermath.is_working
        settled_bytes = self.fills.estimate_settled_bytes(is_working) if self.fills.is_backfilling else used_bytes
        disk, ratio = self._find_fullest(settled_bytes)
        table_bytes = self._runs.layout.used_bytes if aftermath is None else aftermath.used_bytes
        needed_bytes = np.maximum(table_bytes, used_bytes) + self.fills.row_bytes
        return Fill(
            disk=disk,
            ratio=ratio,
            is_capped=bool((needed_bytes > self._config.full_at.copies * capacity_bytes)[used_bytes > 0].any()),
            can_keep_rule=aftermath is None or (aftermath.can_keep_rule and not self._is_short_of_racks(aftermath)),
            is_rebalanced=self._runs.rebalancer.active
            and (self._balanced is not None or bool(aftermath and aftermath.balanced_bytes)),
        )

    def _classify(self, aftermath: Aftermath, used_bytes: Floats) -> RepairOutcome:
        if aftermath.has_lost_data:
            return RepairOutcome.LOST
        if not aftermath.is_restored:
            if aftermath.is_blocked:
                return RepairOutcome.NO_ROOM if aftermath.lacks_space else RepairOutcome.NO_PLACE
            return RepairOutcome.UNDETECTED if aftermath.is_undetected else RepairOutcome.UNFINISHED
        # The pools that are not simulated need room too.
        max_bytes = np.maximum(self._config.full_at.copies * self.fills.capacity_bytes, self._start_bytes)
        if self.fills.is_mapped and (used_bytes > max_bytes + 1).any():
            return RepairOutcome.NO_ROOM
        if aftermath.rebuilt_bytes and (aftermath.misplaced_count or self._is_short_of_racks(aftermath)):
            return RepairOutcome.MISPLACED
        return RepairOutcome.REPAIRED

    def _is_short_of_racks(self, aftermath: Aftermath) -> bool:
        """Return whether the policy's own rule wants more racks than are left, and had them before.

        A run does not count that under a rule that adapts to the racks that are left, such as that of ``hdfs``.
        """
        policy = self._runs.layout.policy
        scheme = self._config.scheme
        if policy.rule is not None:
            return False
        wanted_count = 2 if find_repair_choice(policy).needs_two_racks else 1
        if "rack" in policy.spreads_over or (scheme.is_code and policy.evens_racks(scheme.width, is_code=True)):
            wanted_count = scheme.width
        racks = self.units["rack"]
        return int(np.count_nonzero(racks.sum(aftermath.is_working))) < min(wanted_count, len(racks.names))


def _resize(loss: UnitLoss, ratio: float) -> UnitLoss:
    """Return a loss of ``ratio`` times the data, which is repaired at the same rate after the same wait."""
    waiting_s = max(time_s for time_s, missing_bytes in loss.curve if missing_bytes == loss.curve[0][1])

    def stretch(time_s: float) -> float:
        return time_s + (ratio - 1) * max(0.0, time_s - waiting_s)

    return replace(
        loss,
        at_risk_s=stretch(loss.at_risk_s),
        last_copy_s=stretch(loss.last_copy_s),
        rebuilt_bytes=round(ratio * loss.rebuilt_bytes),
        curve=tuple((stretch(time_s), ratio * missing_bytes) for time_s, missing_bytes in loss.curve),
    )
