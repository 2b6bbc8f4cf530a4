"""Repair waits: the time from losing a replica or fragment until one of its redundancy group is restored.

The wait depends on the failure source, which determines how soon the failure is detected and how much must be repaired.
It also depends on the *level*, the number of fragments missing from the group, as groups at risk are repaired first.
Waits are measured by probes: a probe picks a random group, fails the devices of one or more of its fragments
simultaneously, and lets the simulation repair them.
"""

import math
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field, replace

import numpy as np

from feitian_sim.kernel import SECOND, Stream
from feitian_sim.kernel.distributions import Constant
from feitian_sim.pangu.risk.config import StatedRepair
from feitian_sim.pangu.risk.estimates import Degenerate, Floats, Z
from feitian_sim.pangu.risk.layout import Ints, Layout
from feitian_sim.pangu.risk.sources import EVEN, QUANTILES, TAILED, Source, compute_midpoints, draw_cells

#: Fails disks at one instant, as an event of the source would, and repairs them. It is also given the group and the level
#: that are probed, and a random stream. For each restored piece it returns the group, the pieces missing just before, and
#: the seconds since the failure. The table is unchanged.
Probe = Callable[[Ints, Source, int, int, Stream], tuple[Ints, Ints, Floats]]
#: Returns the known repairs after single failures of a source: the weight of each, and its ``QUANTILES`` waits.
ListRepairs = Callable[[Source], Sequence[tuple[float, Floats]]]

#: Probes per source and level: minimum, maximum, and the standard error of the mean wait at which probing stops.
_FEWEST, _MAXIMUM, _PRECISE = 3, 24, 0.03
#: Probing stops at the minimum once this many pieces were repaired for a source and level; the second if the error of
#: alike failures is accepted.
_PIECES = 300_000
_ROUGH_PIECES = 20_000
#: The error of the mean of a single probe is taken as this share, and as the second where all failures are alike.
ERROR_OF_ONE = 0.1
_ERROR_OF_ALIKE = 0.05
#: A probe is large with this many rows if that error is accepted. With the second number, more probes cost too much.
_LARGE_ROWS = 1_000
_HUGE_ROWS = 1_000_000
#: The cumulative probabilities with which the cells of measured waits are drawn. They favour the last groups of a repair,
#: which are lost with few others, and so make more than their share of the incidents.
_LATE_CELLS = (EVEN + 1 - np.sqrt(1 - EVEN)) / 2


@dataclass(frozen=True, slots=True)
class Waits:
    """Repair wait times by failure source and number of missing fragments; infinite if never repaired."""

    #: float64[sources, levels, QUANTILES], ascending; level 1 is at index 0.
    quantiles_s: Floats
    #: For each source, the time until a failure is known.
    known_s: Floats
    #: Whether all groups on a device are restored at one time, and whether a group's pieces wait for each other.
    is_shared: bool = False
    is_serial: bool = False
    #: Half of the 95 % interval of a product of mean waits over all levels, as a share of it.
    uncertainty: float = 0.0
    #: The ends of the cells of the quantiles.
    cells: Floats = field(default_factory=EVEN.copy)
    #: The mean number of groups that one backfill repairs in a row: those of a placement group; 1 without backfills.
    batch_size: float = 1.0
    #: If the waits were measured, the probe from which each of ``quantiles_s`` comes.
    probes: Ints | None = None

    def select(self, sources: list[int]) -> Waits:
        """Return the waits of the sources with these indexes."""
        probes = None if self.probes is None else self.probes[sources]
        return replace(self, quantiles_s=self.quantiles_s[sources], known_s=self.known_s[sources], probes=probes)

    def draw(self, sources: Ints, levels: Ints, stream: Stream) -> tuple[Floats, Floats]:
        """Sample a repair wait per (failure source, missing-fragment count); also return the likelihood ratios."""
        if self.is_shared:
            cells, ratios = draw_cells(self.cells, stream, len(sources))
        else:
            cells = np.searchsorted(_LATE_CELLS, stream.uniforms(len(sources)), side="right") - 1
            ratios = (np.diff(self.cells) / np.diff(_LATE_CELLS))[cells]
        if self.is_serial:
            # A repair that waits for another one seldom decides a loss, so it is drawn without bias.
            later = np.flatnonzero(levels > 1)
            cells[later], ratios[later] = np.searchsorted(self.cells, stream.uniforms(len(later))) - 1, 1.0
        return self.quantiles_s[sources, np.minimum(levels, self.quantiles_s.shape[1]) - 1, cells], ratios

    def compute_pending_chance(self, source: int, level: int, ages_s: Floats) -> Floats:
        """Return the probability that a repair is still pending at each time in ``ages_s`` after the failure."""
        quantiles = self.quantiles_s[source, min(level, self.quantiles_s.shape[1]) - 1]
        return 1 - self.cells[np.searchsorted(quantiles, ages_s, side="right")]

    def draw_waiting_ratio(self, source: int, level: int, age_s: float, stream: Stream) -> float:
        """Return the share of a failure's groups that still wait ``age_s`` after it, given that one of them does.

        They all share one repair. If only some probes took that long, the failure is like one of those.
        """
        if self.probes is None:
            return float(self.compute_pending_chance(source, level, np.array([age_s]))[0])
        at = source, min(level, self.quantiles_s.shape[1]) - 1
        probes = self.probes[at]
        later = probes[np.searchsorted(self.quantiles_s[at], age_s, side="right") :]
        if not len(later):
            return 0.0
        probe = later[stream.integer(len(later))]
        return np.count_nonzero(later == probe) / np.count_nonzero(probes == probe)

    def estimate_busy_s(self, sources: Sequence[Source]) -> float:
        """Return the time within the horizon in which repairs after the random failures of ``sources`` run."""
        busy_s = 0.0
        for source, quantiles, known_s in zip(sources, self.quantiles_s, self.known_s, strict=True):
            if source.effect == "damage" or source.times_s or not np.isfinite(quantiles[0]).any():
                continue
            repaired = (
                1.0
                if source.effect == "loss" or source.down_s is None
                else float(np.diff(TAILED)[source.down_s > known_s].sum())
            )
            injections = float(source.injections.sum()) * len(source.sizes) * repaired
            # The last piece of a repair waits about twice as long as the mean one.
            busy_s += injections * 2 * max(0.0, float(quantiles[0][np.isfinite(quantiles[0])].mean()) - known_s)
        return busy_s

    def check_independence(self, sources: Sequence[Source]) -> None:
        """Raise Degenerate if a failure at a fixed time meets the repair of another."""
        injections: dict[tuple[float, str], float] = {}
        for source, quantiles in zip(sources, self.quantiles_s, strict=True):
            repaired_s, down_s = float(quantiles[0, -1]), math.inf if source.down_s is None else float(source.down_s[-1])
            lasts_s = down_s if source.effect == "outage" else repaired_s + (0.0 if source.down_s is None else down_s)
            for time_s in source.times_s:
                injections[time_s, source.name] = max(lasts_s, injections.get((time_s, source.name), 0.0))
        if all(source.effect == "outage" for source in sources if source.times_s):
            return
        end_s, before = -1.0, ""
        for (time_s, name), lasts_s in sorted(injections.items()):
            if time_s <= end_s:
                raise Degenerate(f"{name} occurs at a fixed time while {before} is still being repaired")
            end_s, before = time_s + lasts_s, name


def build_stated_waits(sources: Sequence[Source], repair: StatedRepair, scrub_s: float) -> Waits:
    """Build the repair wait distributions from a configured repair time.

    ``scrub_s`` is the time needed to scrub all stored data once; it may be infinite.
    """
    cells = EVEN if isinstance(repair.time, Constant) else TAILED
    stated = repair.time.quantiles(compute_midpoints(cells)) / SECOND
    rows = [stated + scrub_s * compute_midpoints(cells) if source.effect == "damage" else stated for source in sources]
    known = [math.inf if source.effect == "damage" else 0.0 for source in sources]
    quantiles = np.array(rows).reshape(len(sources), 1, QUANTILES)
    return Waits(quantiles, np.array(known), is_shared=True, is_serial=repair.order == "serial", cells=cells)


def identify_probes(source: Source) -> tuple[str, bytes, bytes, float]:
    """Return a key that is equal for sources whose events are repaired alike, so that they share their probes."""
    amounts = np.array(source.chance) if source.taken is None else source.taken
    replace_s = source.mean_replace_s if source.unit == "disk" else 0.0
    return source.unit, source.member.tobytes(), amounts.tobytes(), replace_s


def measure_waits(
    layout: Layout,
    sources: Sequence[Source],
    probe: Probe,
    scrub_s: float,
    stream: Stream,
    precision: float = 0.0,
    *,
    has_fixed_targets: bool = False,
    alike_levels: int = 0,
    list_repairs: ListRepairs | None = None,
) -> Waits:
    """Measure the repair wait distributions by injecting failures into the simulation.

    Corrupt replicas and fragments wait for the scrubber, as in :func:`build_stated_waits`. Probing stops at a relative
    standard error of ``precision``, or 3 % if that is more. With ``has_fixed_targets``, the loss of a few devices can
    leave groups waiting for the replacement. Probes that agree do not rule that out, so single failures get all probes.

    Up to ``alike_levels`` missing pieces, it does not matter which members of a source fail, so one large probe suffices.
    """

    def measure(source: Source, taken: int, level: int) -> tuple[Floats, Ints, float] | None:
        if taken == 1 and list_repairs is not None and (repairs := list_repairs(source)):
            return _pool_repairs(repairs)
        return _measure_quantiles(
            layout,
            source,
            taken,
            level,
            probe=probe,
            precision=max(precision, _PRECISE),
            has_fixed_targets=has_fixed_targets,
            is_alike=source.is_single and taken <= alike_levels,
            stream=stream.child(f"{source.name} {level}"),
        )

    levels = max(1, layout.scheme.width - layout.scheme.data_count)
    quantiles = np.empty((len(sources), levels, QUANTILES))
    probes = np.zeros(quantiles.shape, dtype=np.int64)
    known, errors = np.full(len(sources), math.inf), np.zeros((len(sources), levels))
    alike: dict[tuple[str, bytes, bytes, float], int] = {}
    for number, source in enumerate(sources):
        if source.effect == "damage":
            quantiles[number] = scrub_s * compute_midpoints(EVEN)
            continue
        first = alike.setdefault(identify_probes(source), number)
        if first != number:
            quantiles[number], known[number] = quantiles[first], known[first]
            probes[number] = probes[first]
            continue
        by_level = [measure(source, level, level) for level in range(1, levels + 1)]
        # If each event takes several pieces of a group, the lower levels are those that its repair passes through.
        fewest = next((level for level, found in enumerate(by_level, start=1) if found is not None), 0)
        for level, found in enumerate(by_level, start=1):
            if level < fewest:
                found = measure(source, fewest, level)
            if found is None:
                # The source alone takes no group to this level: the wait of the level below is the cautious choice.
                quantiles[number, level - 1] = quantiles[number, level - 2] if level > 1 else math.inf
                probes[number, level - 1] = probes[number, max(0, level - 2)]
            else:
                quantiles[number, level - 1], probes[number, level - 1], errors[number, level - 1] = found
        known[number] = quantiles[number, :, 0].min()
    worst = errors.max(axis=0, initial=0.0)[: layout.scheme.fewest_fatal - 1]
    return Waits(quantiles, known, uncertainty=Z * math.sqrt(float((worst * worst).sum())), probes=probes)


def _pool_repairs(repairs: Sequence[tuple[float, Floats]]) -> tuple[Floats, Ints, float]:
    """Return what :func:`_measure_quantiles` does, for weighted repairs."""
    pooled_s = np.concatenate([waits_s for _, waits_s in repairs])
    order = np.argsort(pooled_s, kind="stable")
    sums = np.cumsum(np.repeat([weight for weight, _ in repairs], QUANTILES)[order])
    kept = order[np.searchsorted(sums, compute_midpoints(EVEN) * sums[-1])]
    return pooled_s[kept], kept // QUANTILES, _ERROR_OF_ALIKE


def _measure_quantiles(
    layout: Layout,
    source: Source,
    taken: int,
    level: int,
    *,
    probe: Probe,
    precision: float,
    has_fixed_targets: bool,
    is_alike: bool,
    stream: Stream,
) -> tuple[Floats, Ints, float] | None:
    """Return the wait quantiles with ``level`` fragments missing, their probes, and the mean's relative standard error.

    Each probe fails ``taken`` fragments of a group. Return None if no redundancy group loses that many.
    """
    probes: list[Floats] = []
    pieces, error = 0, math.inf
    large_rows, max_pieces = (_LARGE_ROWS, _ROUGH_PIECES) if precision >= _ERROR_OF_ALIKE else (_HUGE_ROWS, _PIECES)
    for group in layout.draw_groups(stream, 1024).tolist():
        failed = _inject(layout, source, group, taken, stream)
        if failed is None:
            continue
        groups, missing, waits_s = probe(failed, source, group, level, stream)
        there = missing == level
        if (groups[there] == group).any():
            probes.append(np.sort(waits_s[there])[(compute_midpoints(EVEN) * there.sum()).astype(np.int64)])
        else:
            probes.append(np.full(QUANTILES, math.inf))
        pieces += len(groups)
        means = np.array([quantiles.mean() for quantiles in probes])
        if is_alike and len(probes) == 1 and pieces >= large_rows:
            error = _ERROR_OF_ALIKE
            break
        if len(probes) >= _FEWEST:
            finite = means[np.isfinite(means)]
            error = float(finite.std(ddof=1) / finite.mean()) / math.sqrt(len(finite)) if len(finite) > 1 else 0.0
            is_precise = error <= precision and not (has_fixed_targets and level == 1)
            if is_precise or pieces >= max_pieces or len(probes) >= _MAXIMUM:
                break
    if not probes:
        return None
    pooled_s = np.concatenate(probes)
    # Equal waits of different probes are shuffled, so that the regular choice favours none.
    kept = np.lexsort((stream.uniforms(len(pooled_s)), pooled_s))[len(probes) // 2 :: len(probes)]
    return pooled_s[kept], kept // QUANTILES, min(error, 1.0)


def _inject(layout: Layout, source: Source, group: int, level: int, stream: Stream) -> Ints | None:
    """Pick disks to fail so that redundancy group ``group`` loses ``level`` fragments but stays readable.

    Return None if the random choice does not meet these conditions.
    """
    members = source.member[layout.rows[group]]
    order = members[stream.permutation(len(members))]
    hit = np.unique(order[:level])
    if np.unique(members, return_counts=True)[1].min() > 1:
        # Every member holds several pieces, so fewer members than pieces are needed.
        hit = next(some for n in range(1, level + 1) if np.isin(members, some := np.unique(order[:n])).sum() >= level)
    is_hit = np.isin(members, hit)
    if hit[0] < 0 or is_hit.sum() != level or layout.scheme.is_fatal(sum(1 << int(at) for at in np.flatnonzero(is_hit))):
        return None
    spared = members[~is_hit & (members >= 0)]
    domains = source.domain[hit]
    affected = np.concatenate(
        [source.draw_all_failed(hit[domains == domain], spared, stream) for domain in np.unique(domains)]
    )
    if source.taken is not None and len(affected) < source.taken[np.unique(domains)].sum():
        # One event takes more members than the group can spare.
        return None
    return source.list_disks(affected)
