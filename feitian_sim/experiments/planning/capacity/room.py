"""Capacity: the user data at which no disk exceeds the fill limit, with and without room to rebuild one unit.

The losses are simulated with today's data. Fill is not proportional to data where a policy passes over full servers, a
rebalancer keeps a band, or few chunks scatter by chance. So the data is placed again at the estimated size, and the
limiting losses are repeated, until the fullest disk is at the limit. Listed fills count only if the policy would keep
them as the data grows (:meth:`.Design.forget_listed_fills`).
"""

from collections.abc import Sequence
from dataclasses import dataclass, replace

from feitian_sim.experiments.planning.capacity.prices import estimate_usd_per_year
from feitian_sim.experiments.planning.design.design import Design
from feitian_sim.experiments.planning.design.unit_losses import Fill
from feitian_sim.experiments.planning.model import Missing, RepairOutcome, Room
from feitian_sim.kernel import ScenarioError
from feitian_sim.pangu.placement.policy import DISKS_FULL
from feitian_sim.scenario.design_rows import LEVELS
from feitian_sim.scenario.model import Scenario

#: The search ends when the fill is this near the limit, or the data is known to this share.
_FILL_TOLERANCE_RATIO = 0.01
_DATA_TOLERANCE_RATIO = 0.01
_MAX_TRIALS = 12
#: At most so many losses are repeated with other amounts of data: those that fill a disk nearly as much as the worst.
_MAX_SUSPECTS = 2
_SUSPECT_RATIO = 0.97
#: The data is halved at most this often to find an amount that fits on the disks.
_MAX_HALVINGS = 4
_TB = 10**12
_FAILURES = {
    RepairOutcome.LOST: "the loss of one {level} destroys data",
    RepairOutcome.NO_ROOM: "there is no room to rebuild one {level}",
    RepairOutcome.NO_PLACE: "the data of one {level} has no other place",
    RepairOutcome.UNDETECTED: "the loss of one {level} is not detected",
    RepairOutcome.UNFINISHED: "the loss of one {level} is not repaired in full",
    RepairOutcome.MISPLACED: "rebuilding one {level} breaks the placement rule",
}


@dataclass(frozen=True, slots=True, kw_only=True)
class _Trial:
    """Some losses with one amount of data."""

    data_bytes: int
    fullest: Fill
    #: The losses that filled a disk most, and so may limit another amount of data.
    suspects: tuple[Fill, ...] = ()
    #: The worst at the reserved level.
    outcome: RepairOutcome
    #: Whether full disks may have changed the fills or the outcome.
    is_capped: bool


def shrink_to_fit(design: Design) -> Design:
    """Return the design itself if its disks hold its data, or else the same design with less data.

    Raises ScenarioError if the data cannot be placed for another reason, or not even a small part of it.
    """
    if design.unbatched_reason:
        return design
    assert design.config.dataset is not None
    max_bytes = design.loaded.scenario.cluster.capacity_bytes * design.config.scheme.data_share_ratio
    data_bytes = min(design.config.dataset.bytes, round(max_bytes))
    candidate = design if data_bytes == design.config.dataset.bytes else design.resize(max(1, data_bytes // 2))
    for _ in range(_MAX_HALVINGS):
        if _can_place(candidate, excuses=(DISKS_FULL,)):
            return candidate
        assert candidate.config.dataset is not None
        candidate = design.resize(max(1, candidate.config.dataset.bytes // 2))
    # This raises the error of the last attempt.
    _can_place(candidate, excuses=())
    return candidate


def _get_outcome(fill: Fill) -> RepairOutcome:
    """Return the outcome as far as room decides it.

    If some groups find no disk although the rule allows one, the others still need room.
    """
    loss = fill.loss
    if loss is None or (loss.outcome is RepairOutcome.NO_PLACE and loss.rebuilt_bytes and fill.can_keep_rule):
        return RepairOutcome.REPAIRED
    return loss.outcome


def _may_lack_room(fill: Fill) -> bool:
    """Return whether a repair has failed, and might succeed with less data. Full legal places break the rule."""
    outcome = _get_outcome(fill)
    is_short_of_room = outcome is RepairOutcome.NO_ROOM or (outcome is RepairOutcome.MISPLACED and fill.is_capped)
    return is_short_of_room and fill.can_keep_rule


def get_fill_limit(scenario: Scenario) -> float:
    """Return the fill that no disk may exceed: the scenario's limit, or that at which copies stop if it is lower."""
    assert scenario.pangu is not None
    return min(scenario.fill_limit, scenario.pangu.full_at.copies)


def measure_room(design: Design, reserved_level: str | None) -> Room | Missing:
    """Return the capacity, and that with room to rebuild one unit of ``reserved_level`` or of any smaller level.

    None reserves no room. A design that cannot rebuild that level with any amount of data leaves room for the largest
    level that it can. Machines that join later count neither in the capacity nor, by their share of the raw bytes, in
    the cost.
    Raises ScenarioError if today's data cannot be placed.
    """
    if reason := design.unbatched_reason:
        return Missing(reason)
    limit = get_fill_limit(design.loaded.scenario)
    growing = design.forget_listed_fills()
    trial, capacity_bytes = _search(growing, None, limit, _try_all(growing, None))
    if not capacity_bytes:
        return Missing("no amount of data keeps every disk below the fill limit")
    usable_bytes = capacity_bytes
    rebuilt_level = None
    failure = None
    for level in _list_fallback_levels(design, reserved_level):
        reserving, reserving_bytes = _reserve(growing, level, limit)
        if reserving.outcome is RepairOutcome.REPAIRED:
            trial = reserving
            # Each of the two searches has its own tolerance.
            usable_bytes = min(reserving_bytes, capacity_bytes)
            rebuilt_level = level
            break
        failure = failure or _explain_failure(reserving.outcome, level)
    fills = design.losses.fills
    cluster = design.loaded.scenario.cluster
    raw_bytes = int(fills.capacity_bytes[fills.is_present].sum())
    yearly_usd = estimate_usd_per_year(cluster) * (raw_bytes / cluster.capacity_bytes)
    return Room(
        capacity_bytes=capacity_bytes,
        usable_bytes=usable_bytes,
        level=rebuilt_level,
        failure=failure,
        stored_bytes=design.runs.layout.data_bytes,
        raw_bytes=raw_bytes,
        fill_ratio=float(design.runs.layout.used_bytes.sum()) / raw_bytes,
        usd_per_year=yearly_usd,
        usd_per_tb_year=yearly_usd * _TB / capacity_bytes,
        limited_by=trial.fullest.loss,
        limiting_disk=trial.fullest.disk,
        counts_rebalancer=trial.fullest.is_rebalanced,
        limit_ratio=limit,
        counts_backfill=fills.is_backfilling,
        counts_even_fill=growing is not design,
    )


def _list_fallback_levels(design: Design, reserved_level: str | None) -> list[str]:
    """Return the reserved level, and then the design's smaller levels with other units, the largest first."""
    if reserved_level is None:
        return []
    units = design.losses.units
    # Room for a machine with one disk is not room for a disk only.
    distinct = {"machine", *design.losses.levels}
    smaller = [level for level in LEVELS[: LEVELS.index(reserved_level)] if level in distinct]
    return [reserved_level, *(level for level in reversed(smaller) if not units[level].equals(units[reserved_level]))]


def _reserve(design: Design, level: str, limit: float) -> tuple[_Trial, int]:
    """Return the trial that decides the capacity with room to rebuild ``level``, and that capacity; 0 if it fails."""
    # The losses beside the loads are known, and good enough for a first estimate.
    trial = _try_all(design, level, has_loads=True)
    if trial.outcome is not RepairOutcome.REPAIRED or trial.fullest.ratio > limit - _FILL_TOLERANCE_RATIO:
        knows_suspects = trial.outcome is RepairOutcome.REPAIRED and not trial.is_capped and not _is_by_chance(design)
        trial = _try_again(design, level, trial) if knows_suspects else _try_all(design, level)
    if trial.outcome is RepairOutcome.REPAIRED or trial.is_capped:
        return _search(design, level, limit, trial)
    # More room would not make up for too few failure domains.
    outcome = RepairOutcome.MISPLACED if trial.outcome is RepairOutcome.NO_ROOM else trial.outcome
    return replace(trial, outcome=outcome), 0


def _explain_failure(outcome: RepairOutcome, level: str) -> Missing:
    return Missing(_FAILURES[outcome].format(level=level.replace("_", " ")), outcome)


def _try_all(design: Design, level: str | None, *, has_loads: bool = False) -> _Trial:
    """Lose units of ``level`` and of the smaller levels, but stop at a failure that more room would not prevent."""
    losses = design.losses if has_loads else design.losses.idle
    fills = [losses.intact]
    if level is None:
        return _summarize(design, fills, level)
    if len(losses.units[level].names) == 1:
        data_bytes = design.runs.layout.data_bytes
        return _Trial(data_bytes=data_bytes, fullest=losses.intact, outcome=RepairOutcome.LOST, is_capped=False)
    for fill in losses.lose_level(level):
        fills.append(fill)
        if _get_outcome(fill) is not RepairOutcome.REPAIRED:
            return _summarize(design, fills, level)
    for smaller in losses.levels:
        if len(losses.units[smaller].names) > len(losses.units[level].names):
            fills += losses.lose_level(smaller)
    return _summarize(design, fills, level)


def _summarize(design: Design, fills: Sequence[Fill], level: str | None) -> _Trial:
    reserved = [fill for fill in fills if fill.loss is not None and fill.loss.level == level]
    failure = next((fill for fill in reserved if _get_outcome(fill) is not RepairOutcome.REPAIRED), None)
    ranked = sorted(fills, key=lambda fill: -fill.ratio)
    suspects = [fill for fill in ranked[:_MAX_SUSPECTS] if fill.ratio >= _SUSPECT_RATIO * ranked[0].ratio]
    return _Trial(
        data_bytes=design.runs.layout.data_bytes,
        fullest=ranked[0],
        suspects=tuple(suspects),
        outcome=RepairOutcome.REPAIRED if failure is None else _get_outcome(failure),
        is_capped=any(fill.is_capped for fill in fills) if failure is None else _may_lack_room(failure),
    )


def _try_again(design: Design, level: str | None, earlier: _Trial) -> _Trial:
    """Repeat only the losses that have limited another amount of data."""
    fills = [design.losses.intact]
    for loss in filter(None, (fill.loss for fill in earlier.suspects)):
        name = design.losses.find_unit(loss.level, loss.unit)
        assert name is not None
        fills.append(design.losses.idle.lose(loss.level, name, loss.weight))
    return _summarize(design, fills, level)


def _search(design: Design, level: str | None, limit: float, today: _Trial) -> tuple[_Trial, int]:
    """Return the trial that decides the capacity, and the capacity: by secants where they help, else by bisection."""
    fills = design.losses.fills
    raw_bytes = int(fills.capacity_bytes[fills.is_present].sum())
    # No cluster is fuller than its fullest disk.
    high_bytes = limit * raw_bytes * today.data_bytes / fills.stored_bytes
    low_bytes = 0
    # Where copies stop at the limit, a disk is at the limit for a wide range of sizes.
    has_plateau = limit > design.config.full_at.copies - 2 * _FILL_TOLERANCE_RATIO

    def is_at_limit(trial: _Trial) -> bool:
        is_near = abs(trial.fullest.ratio - limit) <= _FILL_TOLERANCE_RATIO
        return trial.outcome is RepairOutcome.REPAIRED and is_near and not has_plateau

    best = today
    trial: _Trial | None = today
    data_bytes = today.data_bytes
    # The trials whose fill shows the room that is needed.
    uncapped: list[_Trial] = []
    for _ in range(_MAX_TRIALS):
        if trial is not None and is_at_limit(trial):
            return trial, round(trial.data_bytes * limit / trial.fullest.ratio)
        is_repaired = trial is not None and trial.outcome is RepairOutcome.REPAIRED
        if trial is not None and is_repaired and trial.fullest.ratio <= limit:
            low_bytes = data_bytes
            best = trial
        else:
            high_bytes = min(high_bytes, data_bytes)
        if trial is not None and is_repaired and not trial.is_capped:
            if fills.is_proportional and not design.runs.rebalancer.active:
                return trial, round(trial.data_bytes * limit / trial.fullest.ratio)
            uncapped.append(trial)
        if high_bytes - low_bytes <= _DATA_TOLERANCE_RATIO * high_bytes:
            break
        estimate_bytes = _extrapolate(uncapped, limit) if uncapped and uncapped[-1] is trial else 0.0
        is_on_plateau = has_plateau and trial is not None and trial.fullest.ratio > limit - _FILL_TOLERANCE_RATIO
        is_estimated = low_bytes < estimate_bytes < high_bytes and not is_on_plateau
        data_bytes = max(1, round(estimate_bytes if is_estimated else (low_bytes + high_bytes) / 2))
        resized = design.resize(data_bytes)
        if not _can_place(resized):
            trial = None
            continue
        trial = _try_again(resized, level, uncapped[-1]) if uncapped else None
        if trial is None or (_is_by_chance(resized) and level is not None and not is_at_limit(trial)):
            trial = _try_all(resized, level)
    if not low_bytes:
        return _Trial(data_bytes=0, fullest=best.fullest, outcome=RepairOutcome.NO_ROOM, is_capped=True), 0
    return best, low_bytes


def _is_by_chance(design: Design) -> bool:
    """Return whether chance decides which loss is the worst, as it does among real chunks, again for each amount."""
    return design.runs.layout.weight == 1 or design.runs.layout.has_real_scatter


def _extrapolate(trials: Sequence[_Trial], limit: float) -> float:
    """Return the data at which the line through the last two trials, or the last and the origin, reaches the limit."""
    last = trials[-1]
    slope = last.fullest.ratio / last.data_bytes
    if len(trials) > 1:
        secant = (last.fullest.ratio - trials[-2].fullest.ratio) / (last.data_bytes - trials[-2].data_bytes)
        slope = secant if secant > 0 else slope
    return last.data_bytes + (limit - last.fullest.ratio) / slope


def _can_place(design: Design, excuses: Sequence[str] = (DISKS_FULL, "do not fit on the disks")) -> bool:
    """Raises a ScenarioError whose message has none of the ``excuses``."""
    try:
        return design.runs is not None
    except ScenarioError as error:
        if not any(excuse in str(error) for excuse in excuses):
            raise
        return False


def describe_limit(room: Room | Missing) -> str:
    """Return what limits a design's capacity, as a clause: the lost unit and the disk that fills."""
    if isinstance(room, Missing):
        return room.reason
    loss = room.limited_by
    cause = "without any loss" if loss is None else f"when {loss.level.replace('_', ' ')} {loss.unit} is rebuilt"
    if room.counts_rebalancer or room.counts_backfill:
        cause += f", after the {'rebalancer' if room.counts_rebalancer else 'backfill'} has finished"
    elif room.counts_even_fill:
        cause += ", after the emptier machines have caught up"
    clause = f"disk {room.limiting_disk} reaches {100 * room.limit_ratio:g} % {cause}"
    return clause if room.failure is None else f"{room.failure.reason}; {clause}"
