"""Computes all measures of one layout (a survey), and converts them to facts.

A run whose scenario has ``pangu.survey`` surveys its dataset's layout before the first event and publishes the results;
``feitian assess`` does so without a simulation. A survey does not affect the simulation.

Weighted rows are extrapolated to the whole dataset: see :mod:`.unseen` and :mod:`.cuts`.
"""

import math
from collections.abc import Sequence
from copy import deepcopy
from dataclasses import dataclass, replace

import numpy as np
import numpy.typing as npt

from feitian_sim.hardware.config import ClusterConfig
from feitian_sim.kernel import Simulation, Stream
from feitian_sim.pangu.config.cell import PanguConfig, SurveyConfig
from feitian_sim.pangu.dataset import assign_piece_disks, choose_disks, lay_out_dataset
from feitian_sim.pangu.facts.core import BurstSurveyed, LayoutSurveyed
from feitian_sim.pangu.placement.cluster_view import ClusterView, DiskList
from feitian_sim.pangu.placement.computed import BLOCK_ROWS, compute_locations
from feitian_sim.pangu.placement.policy import PlacementImpossible, PlacementPolicy
from feitian_sim.pangu.placement.rule import SpreadRule
from feitian_sim.pangu.risk.bursts import BurstRisk, estimate_burst_risk
from feitian_sim.pangu.risk.cuts import Cuts, estimate_cuts, extrapolate_risk
from feitian_sim.pangu.risk.domain_losses import DomainRisk, compute_rack_risks
from feitian_sim.pangu.risk.hierarchy import Floats, Hierarchy, find_move_limits, infer_domain_limits, number_domains
from feitian_sim.pangu.risk.layout import Layout, count_distinct_rows
from feitian_sim.pangu.risk.measures import (
    Movement,
    Spread,
    compute_growth_optimum,
    compute_moved_ratio,
    compute_removal_optimum,
    count_spare_domains,
    fill_ratio,
    measure_apart_ratio,
    spread_of,
    spread_over,
)
from feitian_sim.pangu.risk.unseen import estimate_unseen


@dataclass(frozen=True, slots=True)
class Survey:
    """The measures of a layout, for its dataset at ``fill_ratio`` of ``raw_tb``. Ratios are fractions from 0 to 1.

    What a design survives and how much it can hold is part of its assessment (``experiments/planning``).
    """

    raw_tb: float
    chunks: int
    fill_ratio: float
    disks: Spread
    servers: Spread
    racks: Spread
    power_domains: Spread
    copysets: int
    scatter_width: tuple[float, int, int]
    bursts: tuple[BurstRisk, ...]
    one_rack_lost: DomainRisk
    two_racks_lost: DomainRisk
    rack_apart_ratio: float
    spare_racks: int
    grown: Movement
    #: If False, the measures of racks and power domains are those of single machines, and must not be shown.
    has_known_racks: bool = True
    #: From :func:`measure_removal`. Only ``feitian assess --all`` shows it.
    shrunk: Movement | None = None

    def find_burst_risk(self, failures: int) -> BurstRisk | None:
        """Return the data-loss risk when ``failures`` servers fail at once; None if that was not computed."""
        return next((risk for risk in self.bursts if risk.failures == failures), None)

    def list_facts(self) -> list[LayoutSurveyed | BurstSurveyed]:
        """Return the survey's results as facts to publish."""
        mean_width, _, _ = self.scatter_width
        layout = LayoutSurveyed(
            used_sd=self.servers.sd,
            used_max=self.servers.maximum,
            disk_max=self.disks.maximum,
            copysets=self.copysets,
            scatter_width=mean_width,
            rack_loss=self.one_rack_lost.any_loss_ratio,
            two_rack_loss=self.two_racks_lost.any_loss_ratio,
            spare_racks=self.spare_racks,
            grown=self.grown.moved_ratio,
        )
        return [layout, *(_create_burst_fact(risk) for risk in self.bursts)]


def _create_burst_fact(risk: BurstRisk) -> BurstSurveyed:
    return BurstSurveyed(risk.failures, risk.any_loss_ratio, risk.low, risk.high, risk.counted, risk.expected_chunks)


def survey(
    sim: Simulation,
    layout: Layout,
    policy: PlacementPolicy,
    cluster: ClusterConfig,
    config: PanguConfig,
    requested: SurveyConfig,
    disk_bytes: Floats | None = None,
) -> Survey:
    """Compute all measures of a layout produced by ``policy``.

    ``disk_bytes``: the bytes on each disk of ``layout.view.disk_list``; needed if the rows are weighted.
    Raises ValueError if a requested burst has more failures than there are servers.
    """
    disks = layout.view.disk_list
    if disk_bytes is None:
        disk_bytes = assign_disks(layout, policy).used_bytes.astype(np.float64)
    widths = layout.scatter_widths
    server_bytes = np.bincount(disks.server, disk_bytes, layout.view.count)
    fills = disk_bytes / disks.capacity_bytes
    bursts = requested.list_failure_counts(len(layout.servers))
    cuts = []
    if layout.weight > 1:
        cuts = estimate_cuts(layout, max((layout.scheme.width, *bursts)), sim.stream("pangu.survey", "cuts"))
    is_present = np.isin(disks.server, layout.servers)
    one_rack_lost, two_racks_lost = compute_rack_risks(layout)
    rule, per_rack = policy.rule, int(np.bincount(layout.view.rack[layout.servers]).max())
    rack_limit = 1 if rule is None else min(rule.rack or layout.scheme.width, rule.machine * per_rack)
    return Survey(
        raw_tb=layout.raw_bytes / 1e12,
        chunks=layout.chunks,
        fill_ratio=fill_ratio(layout),
        disks=spread_of(fills[is_present]),
        servers=spread_over(layout, np.arange(layout.view.count), server_bytes),
        racks=spread_over(layout, layout.view.rack, server_bytes),
        power_domains=spread_over(layout, layout.view.power_domain, server_bytes),
        copysets=_count_sets(layout, policy, cuts),
        scatter_width=(float(np.mean(widths)), int(widths.min()), int(widths.max())),
        bursts=tuple(
            _estimate_full_burst_risk(layout, size, cuts, sim.stream("pangu.survey", str(size))) for size in bursts
        ),
        one_rack_lost=one_rack_lost,
        two_racks_lost=two_racks_lost,
        rack_apart_ratio=measure_apart_ratio(layout, layout.view.rack),
        spare_racks=count_spare_domains(layout, layout.view.rack, rack_limit),
        grown=_survey_growth(layout, disk_bytes, policy, requested, cluster, config),
        has_known_racks=not cluster.unknown_racks,
    )


def _count_sets(layout: Layout, policy: PlacementPolicy, cuts: Sequence[Cuts]) -> int:
    """Return the distinct sets of servers of all chunks or stripes; for weighted rows, exact only under fixed groups."""
    sets, counts = layout.copysets
    seen = len(sets)
    if layout.weight == 1:
        return seen
    groups = getattr(policy, "copysets", None)
    if groups is not None and groups.shape[1] == layout.scheme.width:
        listed = count_distinct_rows(np.sort(groups[groups.min(axis=1) >= 0], axis=1))[0]
        if len(listed) >= seen and len(count_distinct_rows(np.concatenate([listed, sets]))[0]) == len(listed):
            return len(listed) - round((len(listed) - seen) * ((len(listed) - seen) / len(listed)) ** (layout.weight - 1))
    if layout.is_apart and not layout.scheme.is_code:
        unseen = sum(each.possible * (each.real_ratio - each.seen_ratio) for each in cuts)
    else:
        members = len(layout.servers) + (layout.scheme.width - 1) * (not layout.is_apart)
        possible = float(math.comb(members, layout.scheme.width))
        loads = layout.used_bytes.astype(np.float64)
        unseen = estimate_unseen(counts, possible, layout.weight, loads, layout.scheme.width)
    return min(seen + round(unseen), layout.weight * len(layout.rows))


def _estimate_full_burst_risk(layout: Layout, failures: int, cuts: Sequence[Cuts], stream: Stream) -> BurstRisk:
    # Where the rows have under a tenth of every kind of cuts, their own risk adds little to the error of the result.
    is_rough = bool(cuts) and all(each.real_ratio > 10 * each.seen_ratio for each in cuts)
    risk = estimate_burst_risk(layout, failures, stream, is_rough=is_rough)
    return extrapolate_risk(risk, layout, cuts, stream)


def assign_disks(layout: Layout, policy: PlacementPolicy) -> Layout:
    """Return the layout by disk, with each piece on the disk that the models choose for preloaded data."""
    servers = layout.rows.astype(np.int32, copy=False)
    given = choose_disks(policy, layout.view, servers, layout.piece_bytes.astype(np.int64))
    rows = assign_piece_disks(layout.view, servers, given, shares_servers=not layout.is_apart)
    return replace(layout, rows=rows, is_by_disk=True)


def make_layout(sim: Simulation, view: ClusterView, policy: PlacementPolicy, config: PanguConfig) -> Layout:
    """Compute the replica placement that this simulation would start with. Raises ScenarioError."""
    dataset, rows = lay_out_dataset(sim, view, policy, config)
    if rows is None:
        rows = np.zeros((0, config.scheme.width), dtype=np.int32)
    return Layout.of_chunks(view, config.scheme, rows, dataset.lengths, config.allocation_unit)


def _survey_growth(
    layout: Layout,
    disk_bytes: Floats,
    policy: PlacementPolicy,
    requested: SurveyConfig,
    cluster: ClusterConfig,
    config: PanguConfig,
) -> Movement:
    """Return the data movement that balances the cluster when racks are added.

    Each new rack is a copy of the first rack, or of the first rack with the requested machine kind, in its zone.
    """
    view, model = layout.view, layout.view.rack[layout.servers[0]]
    if requested.kind_added is not None:
        racks = enumerate(cluster.inventory.list_kinds_by_rack())
        model = next(rack for rack, kinds in racks if any(kind.name == requested.kind_added for kind in kinds))
    like = np.flatnonzero((view.rack == model) & (view.capacity_bytes > 0))
    bigger = _add_racks(view, np.tile(like, requested.racks_added), requested.racks_added)
    added = bigger.capacity_bytes[view.count :]
    optimum = compute_growth_optimum(int(view.capacity_bytes[layout.servers].sum()), int(added.sum()))
    listed = bigger.disk_list
    present = np.flatnonzero(bigger.alive[listed.server])
    tree = Hierarchy(number_domains(bigger, listed.server[present]), "disk")
    shares = tree.share_evenly(
        find_move_limits(policy, view, layout.scheme.width), layout.scheme.width, listed.capacity_bytes[present]
    )
    balanced = np.bincount(listed.server[present], shares, bigger.count)
    if policy.computes:
        recompute = _recompute_chunks if policy.disk_groups(view) is None else _measure_remapping
        moved = recompute(policy, view, bigger, config)
    else:
        held_bytes = np.bincount(view.disk_list.server, disk_bytes, bigger.count) * bigger.alive
        moved = float((balanced - held_bytes / held_bytes.sum()).clip(0).sum())
    return Movement(len(added), moved, optimum)


def measure_removal(layout: Layout, policy: PlacementPolicy, config: PanguConfig) -> Movement:
    """Return the data movement when the first rack is removed, or the first server if there is only one rack."""
    view = layout.view
    gone = np.flatnonzero(view.rack == view.rack[layout.servers[0]])
    if np.isin(layout.servers, gone).all():
        gone = layout.servers[:1]
    smaller = view.copy()
    smaller.alive[gone] = False
    optimum = compute_removal_optimum(layout, gone)
    width = layout.scheme.width
    rule = policy.rule or SpreadRule(rack=infer_domain_limits(policy, view, width).get("rack"))
    if rule.room(smaller, smaller.alive * smaller.disks, width) < width:
        # No legal place is left. The policy would misplace every chunk of the sample, one by one.
        return Movement(-len(gone), optimum, optimum, has_legal_place=False)
    try:
        moved = max(optimum, _measure_remapping(policy, view, smaller, config))
    except PlacementImpossible:
        # Too few servers or racks are left to place a chunk again: the remaining replicas stay where they are.
        return Movement(-len(gone), optimum, optimum, has_legal_place=False)
    return Movement(-len(gone), moved, optimum)


def _measure_remapping(policy: PlacementPolicy, before: ClusterView, after: ClusterView, config: PanguConfig) -> float:
    """Return the fraction of replicas that ``policy`` places differently in ``after`` than in ``before``.

    Return 0 for a policy whose placements are stored rather than computed.
    """
    if not policy.computes:
        return 0.0
    is_code = config.scheme.is_code
    # Only a backfill moves a piece between the disks of a server.
    old, new = (policy.disk_groups(view) if policy.backfills else None for view in (before, after))
    if old is None or new is None:
        old, new = (compute_locations(policy, view, config.scheme.width, BLOCK_ROWS) for view in (before, after))
    # Groups that have no place for a piece stay where they are.
    return compute_moved_ratio(old, new, by_position=is_code) if new.min() >= 0 else 0.0


def _recompute_chunks(policy: PlacementPolicy, view: ClusterView, grown: ClusterView, config: PanguConfig) -> float:
    """Return the fraction of replicas that a policy without groups moves when ``view`` becomes ``grown``.

    As in a run, the policy is prepared with the new servers absent, and then gets the add command.
    """
    width = config.scheme.width
    start = grown.copy()
    start.alive[:] = np.pad(view.alive, (0, grown.count - view.count))
    start.joins_later[:] = ~start.alive
    policy = deepcopy(policy)
    stream = Stream(policy.hash_key)
    policy.prepare(start, width, stream)
    old = compute_locations(policy, start, width, BLOCK_ROWS)
    policy.add_servers(start, np.flatnonzero(grown.alive & ~start.alive).tolist(), stream)
    return compute_moved_ratio(
        old, compute_locations(policy, grown, width, BLOCK_ROWS), by_position=config.scheme.is_code
    )


def _add_racks(view: ClusterView, like: npt.NDArray[np.int64], racks: int) -> ClusterView:
    each = len(like) // racks
    rack = np.repeat(np.arange(racks, dtype=np.int32), each)
    listed = view.disk_list
    sizes = np.split(listed.capacity_bytes, np.searchsorted(listed.server, np.arange(1, view.count)))
    disks = DiskList.of([sizes[server].tolist() for server in (*range(view.count), *like)])
    if listed.initial_bytes is not None:
        disks = replace(disks, initial_bytes=np.pad(listed.initial_bytes, (0, len(disks.server) - len(listed.server))))
    bigger = ClusterView(
        names=(*view.names, *(f"new{number}" for number in range(len(like)))),
        rack=np.r_[view.rack, rack + view.rack.max() + 1],
        power_domain=np.r_[view.power_domain, rack + view.power_domain.max() + 1],
        capacity_bytes=np.r_[view.capacity_bytes, view.capacity_bytes[like]],
        disks=np.r_[view.disks, view.disks[like]],
        zone=np.r_[view.zone, view.zone[like]],
        disk_list=disks,
    )
    bigger.is_added[: view.count] = view.is_added
    # Machines that an operation adds later are not there yet.
    bigger.alive[:] = np.r_[view.alive, np.ones(len(like), dtype=np.bool_)]
    return bigger
