"""Blocked repair: estimates data loss while a cluster has too few servers left to restore redundancy.

A *group* is a replica set or erasure-coded stripe; its *pieces* are the replicas or fragments. A repair can use any live
server that has room and no piece of the group. A cluster with *s* spare servers can lose that many and still hold every
piece. With s + d servers out of service, the pieces of d servers cannot be restored; d is the *deficit*. A lost server is
out until replaced and refilled. A long outage also uses up a spare, but destroys no data.

Servers fail independently, so the distribution of the deficit at any time follows from the failure sources, for any
distribution of the replacement time (an M/G/infinity queue). At deficit d the cluster loses data as if its groups had d
fewer pieces. Counting and failure biasing estimate these losses, and each deficit is weighted by its share of the time.
"""

import math
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, replace
from functools import cached_property

import numpy as np
import numpy.typing as npt

from feitian_sim.kernel import Stream, portable_math
from feitian_sim.pangu.placement.disks import assign_disks_by_rank
from feitian_sim.pangu.placement.mixing import hash_rows
from feitian_sim.pangu.redundancy import Redundancy
from feitian_sim.pangu.redundancy.reed_solomon import puncture
from feitian_sim.pangu.risk.estimates import Degenerate, Floats, Losses
from feitian_sim.pangu.risk.layout import Ints, Layout
from feitian_sim.pangu.risk.sources import BINS, TAILED, Source, compute_midpoints
from feitian_sim.pangu.risk.waits import Waits

#: A method: the losses of a table within the whole horizon.
Estimator = Callable[[Layout, Sequence[Source], Waits, Stream], Losses]

#: Times at which the deficit is evaluated, and parts into which the distribution of a server's absence is cut.
_TIMES, _PARTS = 128, 64
#: Probabilities below this are dropped.
_TINY = 1e-40
#: A term is left out if it cannot add this share to the losses.
NEGLIGIBLE = 1e-3
#: Share of the incidents that scheduled failures may add by coinciding with a deficit.
_TOLERATED = 0.05
#: The error of taking the deficit as constant during an overlap of other failures, as a share. Source: own comparison
#: with plain simulation (tests/pangu/risk/test_durability.py).
MODEL_ERROR = 0.2


class Spares:
    """Computes how many servers a cluster can lose and still store every replica or fragment.

    ``disk_bytes``: the bytes up to which each disk takes copies; 0 if it is not in service.
    """

    def __init__(self, layout: Layout, disk_bytes: Ints) -> None:
        server_of = layout.server_of
        self.server_of, self.disk_bytes = server_of, disk_bytes
        capacity = np.bincount(server_of, weights=disk_bytes)
        #: The servers in service, and the disks of every server.
        self.servers, self.disks = np.flatnonzero(capacity), np.bincount(server_of)
        width, column_bytes = layout.scheme.width, layout.mean_piece_bytes * layout.groups
        each = layout.count_max_per_domain(server_of)
        #: Whether a server holds several pieces of some group. The losses at a deficit then have no closed form.
        self.is_shared = each > 1
        needed = width * column_bytes / float(np.minimum(capacity[self.servers], each * column_bytes).mean())
        #: The fewest servers that can hold every piece, and the others.
        self.needed = min(max(-(-width // each), math.ceil(needed - 1e-9)), len(self.servers))
        self.count = len(self.servers) - self.needed
        #: The share of a further server's pieces for which there is no room.
        self.shortfall_ratio = min(1.0, needed - (self.needed - 1))
        #: Whether every group is on every server, so that no lost server is repaired before its replacement.
        self.is_tight = len(self.servers) == width and not self.is_shared
        # The disks that each server can lose and still hold its share, once the spares are used up.
        share_ratio = width * column_bytes / self.needed / np.maximum(capacity, 1)
        self.spare_disks: Ints = np.maximum(self.disks * (1 - share_ratio), 0).astype(np.int64)

    def takes_servers(self, source: Source) -> bool:
        """Return whether a failure source takes out whole servers. Losing a server's only disk counts as well."""
        return source.unit != "disk" or bool((self.disks[self.server_of[source.member >= 0]] == 1).all())


@dataclass(frozen=True, slots=True)
class Absence:
    """Distribution of the downtime after one failure of a source: ``seconds`` with probabilities ``shares``."""

    source: Source
    seconds: Floats
    shares: Floats

    @classmethod
    def of(cls, source: Source, seconds: Floats, horizon_s: float) -> Absence:
        """Condense quantiles of the downtime, in the cells ``TAILED``, and cut them off at the horizon."""
        shares = np.diff(TAILED).reshape(_PARTS, -1)
        weighted = np.minimum(seconds, horizon_s).reshape(shares.shape) * shares
        return cls(source, weighted.sum(axis=1) / shares.sum(axis=1), shares.sum(axis=1))

    @property
    def mean_s(self) -> float:
        """The mean downtime in seconds."""
        return float((self.seconds * self.shares).sum())

    def estimate_pending(self, times_s: Floats, horizon_s: float) -> Floats:
        """For each time, the expected number of failures in one failure domain that have not yet been recovered."""
        source = self.source

        def count_injections_before(limits_s: Floats) -> Floats:
            counts: Floats
            if source.times_s:
                before = np.searchsorted(source.times_s, limits_s).astype(np.float64)
                counts = before * (float(source.injections.sum()) / len(source.times_s))
            else:
                edges_s = np.linspace(0.0, horizon_s, BINS + 1)
                counts = np.interp(limits_s, edges_s, np.r_[0.0, np.cumsum(source.injections)])
            return counts

        ended = count_injections_before(times_s[:, np.newaxis] - self.seconds)
        pending: Floats = ((count_injections_before(times_s)[:, np.newaxis] - ended) * self.shares).sum(axis=1)
        return pending


class BlockedRepair:
    """Estimates the server shortage (deficit) that blocks repair in a cluster, and the data loss that results.

    ``waits``: the repair times when a target server is available. ``left_to_others``: sources whose absent servers
    :mod:`.displaced` accounts for.
    """

    def __init__(
        self, layout: Layout, spares: Spares, sources: Sequence[Source], waits: Waits, horizon_s: float,
        left_to_others: Sequence[Source] = (),
    ) -> None:  # fmt: skip
        self._layout, self._spares, self._sources, self._waits = layout, spares, sources, waits
        self._horizon_s, self._left_to_others = horizon_s, left_to_others

    @property
    def unblocked_waits(self) -> Waits:
        """The repair times to use when estimating losses while there is no server shortage."""
        return self._zero_server_waits() if self._spares.is_tight else self._waits

    @property
    def blocked_ratio(self) -> float:
        """The fraction of the horizon in which repair is blocked by a server shortage."""
        return float(self._deficits[0][1:].sum())

    @property
    def replacement_ratio(self) -> float:
        """The share of the absence of a lost piece that precedes the replacement; the rest is the refill."""
        replacing_s = absent_s = 0.0
        for absence in self._list_absences(for_any_group=False):
            source = absence.source
            if source.effect == "loss" and (self._spares.takes_servers(source) or self._are_disks_blocked):
                replacing_s += source.expected_failures * min(source.mean_replace_s, absence.mean_s)
                absent_s += source.expected_failures * absence.mean_s
        return replacing_s / absent_s if absent_s else 1.0

    def add_shortage_losses(self, unblocked: Losses, estimator: Estimator, stream: Stream) -> Losses:
        """Return ``unblocked`` plus the losses at each level of server shortage. Raises :class:`Degenerate`."""
        scheme, total = self._layout.scheme, unblocked
        numbers = [number for number, source in enumerate(self._sources) if not source.times_s]
        sources = [self._sources[number] for number in numbers]
        injections = sum(
            float(random_source.injections.sum()) * len(random_source.sizes)
            for random_source in sources
            if random_source.effect != "outage"
        )
        for fatal, share in list_loss_thresholds(scheme):
            for deficit in reversed(range(0 if self._spares.count and self._are_disks_blocked else 1, fatal)):
                # With more servers than pieces, a larger deficit need not have destroyed every group.
                is_last = deficit == fatal - 1 and self._spares.needed > scheme.width
                any_group, each_group = (
                    float(distribution[deficit : None if is_last else deficit + 1].sum())
                    for distribution in self._deficits
                )
                if any_group * injections <= NEGLIGIBLE * min(
                    total.incidents.value, total.groups.value / self._layout.groups
                ):
                    continue
                if self._spares.is_shared:
                    raise Degenerate("repairs may wait for a replacement, and servers hold several pieces of a stripe")
                own = stream.child(f"deficit {deficit} of {fatal}")
                layout, scale = self._puncture_layout(deficit, fatal, own)
                found = estimator(layout, sources, self._build_blocked_waits(numbers, layout.scheme), own)
                together = found.groups.value / found.incidents.value if found.incidents.value else 1.0
                any_fatal = 1.0 if share >= 1 else 1 - portable_math.power(1 - share, max(together, 1.0))
                # In a full cluster the table still has the spare servers, each of which would cause incidents of its own.
                servers = len(self._spares.servers) if self._spares.needed > scheme.width else scheme.width
                fewer = math.prod([(self._spares.needed - deficit) / (servers - deficit)] * (fatal - deficit))
                throughout = found.incidents * (any_fatal * min(scale, 1.0) * (fewer + (1 - fewer) / max(together, 1.0)))
                incidents = throughout * any_group
                hazard = incidents * (1 / self._estimate_episode_incidents(deficit, throughout.value))
                weight = each_group * share * scale
                chunks = scheme.compute_mean_chunks_lost(fatal) / layout.scheme.compute_mean_chunks_lost(fatal - deficit)
                blocked = Losses(incidents, hazard, found.groups * weight, found.size_bytes * (weight * chunks))
                total += blocked.widen(MODEL_ERROR)
        for source in self._sources:
            if source.times_s and source.effect != "outage":
                times_s = np.array(source.times_s[:: -(-len(source.times_s) // _TIMES)])
                met = float(self._estimate_deficits(times_s, for_any_group=True)[:, 1:].sum(axis=1).mean()) * len(
                    source.times_s
                )
                if met > _TOLERATED * total.incidents.value:
                    raise Degenerate(f"{source.name} occurs at a fixed time while repairs may wait for a replacement")
        return total

    def _estimate_episode_incidents(self, deficit: int, throughout: float) -> float:
        """Return the mean number of data-loss incidents per server shortage, among shortages with at least one.

        Incidents in the same shortage count only once in P(any loss). ``throughout``: the expected incidents if a
        shortage of ``deficit`` servers lasted the whole horizon. The loss of a further server ends the period.
        """
        spares, rate, out_s = self._spares, 0.0, 0.0
        for absence in self._list_absences(for_any_group=True):
            source = absence.source
            if source.effect == "loss" and spares.takes_servers(source):
                injections = float(source.injections.sum()) * len(source.sizes)
                rate += injections
                out_s += injections * absence.mean_s
        if not rate:
            return 1.0
        others = max(0.0, throughout - rate * (spares.needed - deficit) / len(spares.servers))
        # The period ends when the first of the absent servers is back.
        return 1 + others * out_s / rate / (spares.count + deficit) / self._horizon_s

    # The cluster at a deficit

    def _zero_server_waits(self) -> Waits:
        """Return the repair times, zeroed for lost servers because the server-shortage model covers those."""
        quantiles = self._waits.quantiles_s.copy()
        for source, levels in zip(self._sources, quantiles, strict=True):
            if source.effect == "loss" and self._spares.takes_servers(source) and source not in self._left_to_others:
                # Levels that lazy repair leaves alone stay as they are.
                levels[np.isfinite(levels[:, 0])] = 0.0
        return replace(self._waits, quantiles_s=quantiles)

    @cached_property
    def _are_disks_blocked(self) -> bool:
        """Whether a failed disk's data has nowhere to be restored once the spare servers are used up."""
        spares = self._spares
        has_several = spares.disks[spares.servers] > 1
        return bool((has_several & (spares.spare_disks[spares.servers] == 0)).any())

    def _build_blocked_waits(self, numbers: list[int], scheme: Redundancy) -> Waits:
        """Return the repair times during a server shortage, for the sources at the indexes ``numbers``."""
        waits = self._zero_server_waits()
        is_full = self._are_disks_blocked or self._spares.needed > self._layout.scheme.width
        for source, levels in zip(self._sources, waits.quantiles_s, strict=True):
            if is_full and source.replace_s is not None and not self._spares.takes_servers(source):
                levels[:] = np.maximum(
                    levels, source.replace_s[np.searchsorted(TAILED, compute_midpoints(waits.cells)) - 1]
                )
        return replace(
            waits.select(numbers),
            # Where the first failure is fatal, no group is repaired before another.
            is_shared=waits.is_shared or scheme.fewest_fatal == 1,
        )

    @cached_property
    def _injections_by_server(self) -> Floats:
        """Approximate expected number of losses of each server in the horizon; used only to rank servers."""
        by_disk = np.zeros(self._layout.device_count)
        for source in self._sources:
            if source.effect == "loss" and self._spares.takes_servers(source):
                by_disk += (source.member >= 0) * float(source.injections.sum())
        return np.bincount(self._spares.server_of, weights=by_disk) / np.maximum(self._spares.disks, 1)

    def _sort_likeliest_first(self, servers: Ints, stream: Stream) -> Ints:
        return servers[np.lexsort((stream.uniforms(len(servers)), -self._injections_by_server[servers].round(12)))]

    def _puncture_layout(self, deficit: int, fatal: int, stream: Stream) -> tuple[Layout, float]:
        """Return the layout of the redundancy groups that are missing ``deficit`` replicas or fragments.

        It omits the missing pieces. The second value is a scale factor for its group count.
        """
        layout, spares, width = self._layout, self._spares, self._layout.scheme.width
        disks = layout.rows
        if spares.count and spares.needed == width:
            # Repairs have brought every group to the same servers. Groups that shared their disks still do.
            ranks = np.unique(hash_rows(disks), return_inverse=True)[1]
            columns = []
            for server in self._sort_likeliest_first(spares.servers, stream)[-width:].tolist():
                own = np.flatnonzero(spares.server_of == server)
                columns.append(own[assign_disks_by_rank(server, ranks, spares.disk_bytes[own].tolist())])
            disks = np.stack(columns, axis=1)
        servers = spares.server_of[disks]
        is_out = np.isin(servers, self._sort_likeliest_first(servers[stream.integer(len(layout.rows))], stream)[:deficit])
        rows = is_out.sum(axis=1) == deficit
        left = disks[rows][~is_out[rows]].reshape(-1, width - deficit)
        expected = layout.groups * math.comb(width, deficit) / math.comb(spares.needed, deficit)
        scheme = puncture(layout.scheme, deficit, fatal)
        scale = expected * (spares.shortfall_ratio if deficit else 1.0) / (layout.weight * len(left))
        return layout.select(rows, scheme, left), scale

    # The distribution of the deficit

    @cached_property
    def _deficits(self) -> tuple[Floats, Floats]:
        """Two distributions of the fraction of time spent at each server shortage, with no spare server left.

        The first counts a server as out until all its data is restored, the second until one given fragment is restored.
        """
        ends_s = [np.linspace(0.0, self._horizon_s, _TIMES + 1)]
        for absence in self._list_absences(for_any_group=True):
            if len(times_s := np.array(absence.source.times_s)) <= _TIMES:
                ends_s += [times_s, times_s + absence.mean_s]
        edges_s = np.unique(np.minimum(np.concatenate(ends_s), self._horizon_s))
        shares = np.diff(edges_s)[:, np.newaxis] / self._horizon_s
        last = (self._estimate_deficits(compute_midpoints(edges_s), for_any_group=True) * shares).sum(axis=0)
        if self._waits.is_shared or not last.any():
            return last, last
        return last, (self._estimate_deficits(compute_midpoints(edges_s), for_any_group=False) * shares).sum(axis=0)

    def _list_absences(self, *, for_any_group: bool) -> Iterator[Absence]:
        """Yield the distribution of downtime for each failure source that takes servers or disks out of service.

        ``for_any_group``: a server is out until all its data is restored, rather than one given replica or fragment.
        """
        waits, shares = self._waits, np.diff(TAILED)
        for source, levels in zip(self._sources, waits.quantiles_s, strict=True):
            if source.effect == "damage" or source in self._left_to_others:
                continue
            repaired = levels[np.isfinite(levels[:, 0])]
            repair_s = np.zeros(shares.size)
            if len(repaired):
                repair_s = np.minimum(repaired[0], self._horizon_s)[
                    np.searchsorted(waits.cells, compute_midpoints(TAILED)) - 1
                ]
            if source.effect == "outage":
                if source.down_s is None or not len(repaired) or not self._spares.count:
                    continue
                # It takes a spare once its pieces have been restored elsewhere.
                seconds = np.maximum(source.down_s - float((repair_s * shares).sum()), 0.0)
            else:
                refill_s = repair_s[-1] if for_any_group and not waits.is_shared else repair_s
                seconds = np.zeros(shares.size) + refill_s + (0.0 if source.replace_s is None else source.replace_s)
            yield Absence.of(source, seconds, self._horizon_s)

    def _estimate_servers_out(self, times_s: Floats, *, for_any_group: bool) -> tuple[Floats, Floats]:
        """Return the distribution of the number of servers out, [times, counts], and the fraction lost for good."""
        spares = self._spares
        first_disks = np.searchsorted(spares.server_of, spares.servers)
        out, lost, down = np.ones((len(times_s), 1)), np.zeros(len(times_s)), np.zeros(len(times_s))
        # Sources that fail single servers or disks: the affected servers, and the probability of being out.
        singles: list[tuple[npt.NDArray[np.bool_], Floats, bool]] = []
        for absence in self._list_absences(for_any_group=for_any_group):
            source, pending = absence.source, absence.estimate_pending(times_s, self._horizon_s)
            chance = np.minimum(pending, 1.0) if source.times_s else 1 - portable_math.exps(-np.minimum(pending, 700.0))
            members, mean = source.member[first_disks], np.zeros(len(times_s))
            if not spares.takes_servers(source):
                if source.is_single and source.effect == "loss":
                    affected = np.bincount(spares.server_of, weights=source.member >= 0).astype(np.int64)
                    # Where one disk is too many, its pieces wait for its replacement and the server is not out.
                    fatal = np.where(spares.spare_disks > 0, spares.spare_disks + 1, spares.disks)
                    kinds = np.stack([affected, fatal], axis=1)[spares.servers]
                    for disks, fewest in np.unique(kinds, axis=0).tolist():
                        enough = compute_binomial_pmf(chance, disks)[:, fewest:].sum(axis=1)
                        singles.append(((kinds == (disks, fewest)).all(axis=1), enough, True))
                continue
            servers = np.bincount(source.domain[members[members >= 0]], minlength=len(source.sizes))
            if source.is_single and servers.max() <= 1:
                singles.append((members >= 0, chance, source.effect == "loss"))
                continue
            taken = servers if source.taken is None else np.rint(servers * source.taken / source.sizes).astype(np.int64)
            for size, domains in zip(*(array.tolist() for array in np.unique(taken, return_counts=True)), strict=True):
                each = source.chance if source.taken is None else 1.0
                domain = chance[:, np.newaxis] * compute_binomial_pmf(np.array([each]), size)
                domain[:, 0] += 1 - chance
                out = _sum(out, _convolve_repeatedly(domain, domains))
                mean += chance * each * size * domains
            lost, down = (lost + mean, down) if source.effect == "loss" else (lost, down + mean)
        if singles:
            kinds, counts = np.unique(np.stack([single[0] for single in singles], axis=1), axis=0, return_counts=True)
            for kind, count in zip(kinds, counts.tolist(), strict=True):
                chance = np.zeros(len(times_s))
                for (_, out_chance, is_lost), injections in zip(singles, kind.tolist(), strict=True):
                    more = injections * out_chance * (1 - chance)
                    chance += more
                    lost, down = (lost + more * count, down) if is_lost else (lost, down + more * count)
                out = _sum(out, compute_binomial_pmf(chance, count))
        return out, lost / np.maximum(lost + down, _TINY)

    def _estimate_deficits(self, times_s: Floats, *, for_any_group: bool) -> Floats:
        """Return P(no spare is left and d servers are short) as [times, d]; the last column covers larger d."""
        out, lost_ratio = self._estimate_servers_out(times_s, for_any_group=for_any_group)
        largest = self._layout.scheme.width
        deficits, lost = np.zeros((len(times_s), largest + 1)), np.zeros((len(times_s), largest + 1))
        lost[:, 0] = 1.0
        for chance in out[:, self._spares.count :].T:
            deficits += chance[:, np.newaxis] * lost
            # One more server is out. It adds to the deficit if it is lost.
            moved = lost[:, :-1] * lost_ratio[:, np.newaxis]
            lost[:, :-1] -= moved
            lost[:, 1:] += moved
        return deficits


def list_loss_thresholds(scheme: Redundancy) -> Iterator[tuple[int, float]]:
    """Yield (n, probability that the n-th lost fragment is the first to lose data); one pair for MDS codes."""
    before = 0.0
    for count in range(scheme.fewest_fatal, scheme.width - scheme.data_count + 2):
        fatal = scheme.count_fatal_sets(count) / math.comb(scheme.width, count)
        yield count, fatal - before
        before = fatal


# Distributions of counts, one for each time: float64[times, counts].


def _sum(first: Floats, second: Floats) -> Floats:
    """The distribution of the sum of two independent counts, without its negligible tail."""
    total = np.zeros((len(first), first.shape[1] + second.shape[1] - 1))
    for count in np.flatnonzero(second.any(axis=0)).tolist():
        total[:, count : count + first.shape[1]] += first * second[:, [count]]
    return total[:, : np.flatnonzero(total.max(axis=0) > _TINY)[-1] + 1]


def _convolve_repeatedly(distribution: Floats, times: int) -> Floats:
    """The distribution of the sum of ``times`` independent counts."""
    if not times:
        return np.ones((len(distribution), 1))
    half = _convolve_repeatedly(distribution, times // 2)
    return _sum(_sum(half, half), distribution) if times % 2 else _sum(half, half)


def compute_binomial_pmf(chance: Floats, trials: int) -> Floats:
    """The distribution of the number of successes, for each probability in ``chance``."""
    return _convolve_repeatedly(np.stack([1 - chance, chance], axis=1), trials)
