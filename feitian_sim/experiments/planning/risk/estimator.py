"""Assesses one variant's durability by plain simulation and rare-event methods, and picks a result.

The rare-event methods use the layout as placed. Only plain simulation follows the new copysets (sets of disks that share
data) that repairs create.
"""

import copy
import math
from collections.abc import Callable, Collection, Iterator, Sequence
from dataclasses import dataclass, replace
from functools import cached_property, partial
from pathlib import Path
from typing import Any

import numpy as np
import numpy.typing as npt

from feitian_sim.experiments.bottleneck import Bottleneck
from feitian_sim.experiments.planning.design.symmetry import is_symmetric
from feitian_sim.experiments.planning.risk.figures import LOSS_METRICS, YEAR_S
from feitian_sim.experiments.planning.risk.limits import compute_detection_ratio, find_binding_limit
from feitian_sim.experiments.planning.risk.plain import estimate_plain_losses
from feitian_sim.experiments.planning.risk.rare_repairs import ProbedRepair, RepairEstimator, Repairs, measure_repairs
from feitian_sim.experiments.results.signals import raise_if_requested
from feitian_sim.experiments.runs.run_folder import run_folder
from feitian_sim.faults.cluster_names import build_places, parse_machine
from feitian_sim.faults.fault import Fault
from feitian_sim.faults.kinds.disks import DiskFail
from feitian_sim.faults.kinds.machines import MachineLoss
from feitian_sim.kernel import SECOND, YEAR, ScenarioError, Simulation, Stream
from feitian_sim.kernel.distributions import Exponential
from feitian_sim.kernel.measures.diagnostic import Diagnostic, Severity, diagnose_problem
from feitian_sim.kernel.number_format import format_quantity, pluralize
from feitian_sim.pangu.batched.table.coarse_rows import is_scattered
from feitian_sim.pangu.batched.table.group_table import GroupTable
from feitian_sim.pangu.batched.table.weights import count_repair_rows
from feitian_sim.pangu.placement.group_map import GroupMap
from feitian_sim.pangu.placement.room import compute_headroom
from feitian_sim.pangu.recovery.blocked_backfills import count_gaps
from feitian_sim.pangu.recovery.repair_limits import DISK_SPACE, LIMITS, NO_TARGET, sum_running_s
from feitian_sim.pangu.redundancy import LocalReconstruction
from feitian_sim.pangu.risk.blocked import BlockedRepair, Spares
from feitian_sim.pangu.risk.config import DurabilityConfig, Method
from feitian_sim.pangu.risk.counting import estimate_by_counting, is_apart
from feitian_sim.pangu.risk.cycles import estimate_by_biasing
from feitian_sim.pangu.risk.displaced import State, add_displaced_losses, displaces
from feitian_sim.pangu.risk.estimates import ZERO, Degenerate, Estimate, Losses
from feitian_sim.pangu.risk.low_fill import LOW_FILL
from feitian_sim.pangu.risk.probe_rows import refine_rows
from feitian_sim.pangu.risk.sources import BINS, TAILED, Source
from feitian_sim.pangu.risk.table import PieceTable
from feitian_sim.pangu.risk.verdict import (
    FEWEST_EFFECTIVE,
    NAMES,
    Finding,
    choose_best,
    compute_markov_mttdl_s,
    cross_check,
)
from feitian_sim.pangu.risk.waits import ListRepairs, Waits, build_stated_waits, measure_waits
from feitian_sim.scenario import Loaded
from feitian_sim.scenario.failure_sources import failure_sources, with_lasting_as_lost
from feitian_sim.scenario.lint.batched_limits import check_memory, select_simulated_loads
from feitian_sim.scenario.lint.plugin_limits import lacks_bulk_method
from feitian_sim.scenario.platform.batched import BatchedRuns, Outcome

Ints = npt.NDArray[np.int64]
Floats = npt.NDArray[np.float64]
#: The horizon is at least this many times the usual wait for a repair.
_REPAIRS_IN_HORIZON = 10
#: From this share of the time on, repairs overlap and wait longer than that of a single failure. Source: own measurement:
#: the estimate can then be half of the losses of simulated years.
_BUSY_RATIO = 0.2
#: Where repairs overlap, years are simulated until they have so many incidents, but at most so many years and pieces.
_ENOUGH_INCIDENTS = 30
_MAX_YEARS = 300
_MAX_REPAIRED_PIECES = 10_000_000
#: Failure biasing is not that many times too low, so years need not be simulated if it predicts even fewer incidents.
_MAX_BUSY_FACTOR = 10
#: A probe has this share of the rows of a repair. For a table of designs it just fills the slots, or has the third share
#: if its rows are scattered and so share the slots; and at most so many rows.
_PROBE_RATIO = 1 / 2
_COARSE_PROBE_RATIO = 1 / 8
_SCATTERED_PROBE_RATIO = 1 / 32
_MAX_COARSE_PROBE_ROWS = 8_000
#: A probe that leaves repairs open is repeated for the long time. Later repairs count as never done.
_PROBE_NS = YEAR // 12
_LONG_PROBE_NS = YEAR
#: A probe of a weighted table has at least this many rows, if there are as many real groups.
_PROBE_ROWS = 512
#: The same under a policy that Python calls for each row.
_PYTHON_PROBE_ROWS = 256
#: A note reports blocked repair from this share of the incidents on.
_NOTABLE = 0.01
#: With fewer spare servers than this, a note says that operations may change their number.
_FEW_SPARES = 8
#: Group tables in memory at once: the layout's, and that of a run.
_TABLES = 2
#: Standard error for each state of displaced data: there are many, and the error of the model is larger.
_STATE_PRECISION = 0.07
_REPLACE_AFTER = "faults.replace_after"
#: The cached properties of an estimator that do not depend on its faults.
_OF_LAYOUT = ("_disk_names", "_group_map")


@dataclass(frozen=True, slots=True)
class Verdict:
    """The cross-checked data loss estimate of each method, and the one chosen as the answer.

    If no method gives an answer, ``none_reason`` suggests a remedy.
    """

    findings: dict[Method, Finding]
    answer: Finding | None
    none_reason: str


class LossEstimator:
    """Estimates a scenario's durability by plain simulation, counting and failure biasing.

    ``notify`` is called with a progress message before each long step. ``runs`` can be taken from a scenario that differs
    only in its faults, so that the data is not placed again. The facts of the simulated runs are stored under ``folder``.
    ``list_repairs`` has the repairs of a table of designs, which replace the probes of single failures. With it, only
    :meth:`simulate_busy_years` simulates years, and plain simulation has no result.
    Raises ScenarioError for a scenario without data, and propagates placement errors.
    """

    def __init__(
        self, loaded: Loaded, notify: Callable[[str], None] = lambda _: None, runs: BatchedRuns | None = None,
        folder: Path | None = None, *, list_repairs: ListRepairs | None = None,
    ) -> None:  # fmt: skip
        scenario, changes = with_lasting_as_lost(loaded.scenario)
        self.scenario = scenario
        self.config = scenario.durability or DurabilityConfig()
        self.horizon_ns = require_horizon_ns(loaded)
        self.horizon_s = self.horizon_ns / SECOND
        # The sources of a large cluster take long to find, so the memory is checked first.
        check_memory(scenario, _TABLES, is_assessed=True)
        self._emit, self._folder = notify, folder
        self._list_repairs = list_repairs
        self._simulates_years = list_repairs is None
        self._stream = Simulation(scenario.seed, runs.datacenter.sim.run_number if runs else 0).stream("durability")
        self.faults = failure_sources(replace(loaded, scenario=scenario), self.horizon_ns, self._stream.child("targets"))
        if runs is None:
            notify("placing the data")
        self.runs = runs or BatchedRuns(loaded, tables=_TABLES, is_assessed=True)
        lint = (diagnose_problem(problem) for problem in loaded.warnings if problem.key != "pangu.survey")
        self._warnings = (*changes, *self.runs.left_out, *lint)
        layout = self.runs.layout
        self._is_symmetric = not scenario.operations and is_symmetric(loaded, layout)
        self._is_scattered = not loaded.policies and is_scattered(layout)
        self._min_probe_rows = _PYTHON_PROBE_ROWS if lacks_bulk_method(scenario, loaded.policies) else _PROBE_ROWS
        lengths = layout.lengths.max(axis=1) if layout.scheme.is_code else layout.lengths[:, 0]
        self.table = PieceTable(layout.scheme, layout.disks, lengths, len(layout.server_of), layout.weight)
        disk_bytes = np.array(
            [disk.capacity_bytes for machine in self.runs.datacenter.machines for disk in machine.disks]
        )
        disk_bytes -= compute_headroom(disk_bytes, self.runs.layout.view.copy_limit)
        server_of = self.runs.layout.server_of.astype(np.int64)
        self._spares = Spares(self.table, server_of, disk_bytes * self.runs.layout.view.alive[server_of])
        # The share of the incidents that blocked repair causes, by the method that finds the largest.
        self._blocked_share = 0.0
        # The same for data that is displaced while a domain is out, and the placements without domains.
        self._displaced_share = 0.0
        self._states: dict[tuple[tuple[int, ...], ...], State | None] = {}
        # Of each probe, the time for which repair ran, or waited for each reason.
        self._probed_limits_s: list[tuple[float, ...]] = []
        self._probed_repairs: list[ProbedRepair] = []
        self._left_out_sources: list[Source] = []

    @property
    def fill_ratio(self) -> float:
        """Fraction of the servers' raw disk capacity that is used at the start."""
        layout = self.runs.layout
        return int(layout.used_bytes.sum()) / int(layout.view.capacity_bytes[layout.view.alive].sum())

    @cached_property
    def rack_losses(self) -> list[Source]:
        """The sources that destroy whole racks, power domains or zones."""
        rack_of_disk = self.runs.layout.view.rack[self._spares.server_of].astype(np.int64)
        return [source for source in self.faults.sources if source.destroys_racks(rack_of_disk)]

    def exclude_rack_losses(self) -> LossEstimator:
        """Return an estimator without :attr:`rack_losses`, which reuses the repair probes of the other sources.

        It simulates no years, so plain simulation has no result. Raises ScenarioError as :attr:`waits` does.
        """
        sources = self.faults.sources
        kept = [number for number, source in enumerate(sources) if source not in self.rack_losses]
        waits = self.waits.select(kept)
        estimator = copy.copy(self)
        for name, member in vars(LossEstimator).items():
            if isinstance(member, cached_property) and name not in _OF_LAYOUT:
                vars(estimator).pop(name, None)
        estimator._simulates_years = False
        estimator.faults = replace(self.faults, sources=tuple(sources[number] for number in kept))
        estimator.waits = waits
        estimator._left_out_sources = self.rack_losses
        return estimator

    # --- the simulation ---------------------------------------------------------------------------

    @cached_property
    def outcomes(self) -> list[Outcome]:
        """The outcomes of the simulated runs; empty if the scenario specifies the repair time directly."""
        if self.config.repair is not None or not self._simulates_years:
            return []
        found = []
        for run in range(self.scenario.runs):
            raise_if_requested()
            self._emit(f"run {run + 1} of {self.scenario.runs}")
            # One nanosecond more, so that a fault at the very end is included.
            given, facts = (
                (run, self.scenario.faults, self.horizon_ns + 1),
                self._folder and run_folder(self._folder, run),
            )
            found.append(self.runs.simulate(*given, facts_folder=facts and facts / "facts"))
        return found

    def simulate_busy_years(self, bound: Finding) -> Finding | None:
        """Return the losses of simulated years, if repairs overlap, so that failure biasing gives only that ``bound``.

        None if they do not, if the rows have a weight, or if the years would show too few losses.
        """
        min_incidents = _ENOUGH_INCIDENTS / _MAX_YEARS / _MAX_BUSY_FACTOR
        is_rare = bound.losses is not None and bound.losses.incidents.value < min_incidents
        if self.table.weight > 1 or is_rare or not self._describe_overlap():
            return None
        names = {source.name for source in self._left_out_sources}
        faults = [fault for fault in self.scenario.faults if fault.name not in names]
        years: list[Outcome] = []
        while (
            len(years) < _MAX_YEARS
            and sum(bool(year.losses) for year in years) < _ENOUGH_INCIDENTS
            and sum(year.repaired_pieces for year in years) < _MAX_REPAIRED_PIECES
        ):
            raise_if_requested()
            self._emit(f"simulating year {len(years) + 1}")
            years.append(self.runs.simulate(len(years), faults, self.horizon_ns + 1, has_operations=False))
        return Finding("plain", estimate_plain_losses(years), left_out=_describe_delays(self.faults.ignored))

    @cached_property
    def waits(self) -> Waits:
        """The repair times, as configured or as measured by simulation.

        Raises ScenarioError if the assessed period (the horizon) is too short compared with a repair.
        """
        assert self.scenario.pangu is not None
        scrub, sources = self.scenario.pangu.scrub, self.faults.sources
        scrub_s = math.inf if scrub is None else scrub.every / SECOND
        if self.config.repair is not None:
            waits = build_stated_waits(sources, self.config.repair, scrub_s)
        else:
            self._emit("measuring repairs")
            probe = self._probe_refined if self.table.weight > 1 else partial(self._probe, None)
            layout = self.runs.layout
            waits = measure_waits(
                table=self.table,
                sources=sources,
                probe=probe,
                scrub_s=scrub_s,
                stream=self._stream.child("probes"),
                precision=self.config.precision,
                has_fixed_targets=layout.policy.backfills,
                alike_levels=self._count_alike_levels(),
                # Without a spare server, a probe must separate the wait for the replacement.
                list_repairs=None if self._spares.is_tight else self._list_repairs,
            )
            if layout.policy.backfills and (groups := layout.policy.disk_groups(layout.view)) is not None:
                waits = replace(waits, batch_size=layout.table.group_count / len(groups))
        for source, quantiles in zip(sources, waits.quantiles_s[:, 0], strict=True):
            usual_s = float(quantiles[np.searchsorted(waits.cells, 0.5)])
            if self._spares.is_tight and self._spares.takes_servers(source) and not self._assumes_spares:
                # The wait is mostly for the replacement, which after a fault at a fixed time need not arrive within the
                # horizon.
                usual_s = 0.0 if source.times_s else usual_s + min(source.mean_replace_s, YEAR_S)
            is_short = self.horizon_ns < YEAR and math.inf > usual_s > self.horizon_s / _REPAIRS_IN_HORIZON
            if source.effect == "loss" and is_short:
                raise ScenarioError(
                    f"the horizon of {self.horizon_s / 3600:.3g} hours is too short for yearly metrics: a repair "
                    f"after {source.name} takes {usual_s / 3600:.3g} hours, and no method works below "
                    f"{_REPAIRS_IN_HORIZON} times that; give a longer --horizon, or follow one failure with `feitian run`"
                )
        return waits

    def _count_alike_levels(self) -> int:
        """Return up to how many missing pieces of a group it does not matter which devices have failed."""
        if not self._is_symmetric:
            return 0
        view = self.runs.layout.view
        # Two machines of one rack share other amounts of data than two of different racks.
        has_own_domains = all(
            self.table.count_max_per_domain(domains[self._spares.server_of].astype(np.int64)) == 1
            for domains in (view.rack, view.power_domain)
        )
        return self.table.scheme.width if has_own_domains else 1

    @cached_property
    def _disk_names(self) -> tuple[str, ...]:
        return build_places(self.scenario.cluster, {}).disks

    def _probe_refined(
        self, disks: Ints, source: Source, group: int, level: int, stream: Stream
    ) -> tuple[Ints, Ints, Floats]:
        """Probe finer rows than those of the weighted table. The other disks are as full as in the layout."""
        table = self.table
        assert self.scenario.pangu is not None
        layout = self.runs.layout
        repair_rows = count_repair_rows(self.scenario.pangu, self.scenario.cluster)
        coarse_ratio = _COARSE_PROBE_RATIO if layout.policy.has_fixed_groups else _SCATTERED_PROBE_RATIO
        coarse_count = min(coarse_ratio * repair_rows, _MAX_COARSE_PROBE_ROWS)
        count = max(self._min_probe_rows, int(_PROBE_RATIO * repair_rows if self._list_repairs is None else coarse_count))
        has_groups = layout.policy.disk_groups(layout.view) is not None
        rows = refine_rows(
            table=table,
            server_of=self._spares.server_of,
            failed=disks,
            group=group,
            level=level,
            count=count,
            stream=stream,
            shares_disks=has_groups,
            list_rows=layout.table.on_disk,
            urgent_first=self._is_scattered and self.scenario.pangu.repair.order == "priority",
            rack_of=layout.view.rack[self._spares.server_of].astype(np.int64) if self._is_scattered else None,
        )
        refined = self.runs.build_table_on(rows.disks, rows.origins, rows.weight)
        others = np.delete(np.arange(table.disk_count), disks)
        refined.arrays.used_bytes[others] = layout.used_bytes[others]
        groups, missing, waits_s = self._probe(refined, disks, source, group, level)
        return rows.origins[groups], missing, waits_s

    def _probe(
        self, table: GroupTable | None, disks: Ints, source: Source, _group: int, level: int, *_: object
    ) -> tuple[Ints, Ints, Floats]:
        raise_if_requested()
        names = [self._disk_names[disk] for disk in disks.tolist()]
        kind: type[DiskFail | MachineLoss] = DiskFail
        keys: dict[str, object] = {"kind": "disk-fail", "at": "0s"}
        if source.unit != "disk":
            kind, keys["kind"], names = MachineLoss, "machine-loss", list(dict.fromkeys(map(parse_machine, names)))
        parts: list[tuple[list[str], str | None]]
        blocked_ratio = 0.0
        replace_after = None if source.mean_replace_s == math.inf else f"{max(1, round(source.mean_replace_s))}s"
        if self._spares.takes_servers(source):
            blocked_ratio = max(0.0, 1 - self._spares.count / len(names))
            # Servers beyond the spare ones are replaced at once: their wait for a replacement is blocked repair.
            parts = [(names[: self._spares.count], None), (names[self._spares.count :], "1s")]
            if blocked_ratio < 1 and (gap_ratio := self._measure_gaps(disks)):
                # Its groups wait for the replacement. The model of displaced data counts that time, where it applies.
                is_displacing = any(source is other for other in self._displacing)
                blocked_ratio = gap_ratio if is_displacing else 0.0
                parts = [(names, "1s" if is_displacing else replace_after)]
        else:
            parts = [(names, replace_after)]

        def simulate(parts: Sequence[tuple[list[str], str | None]], probe_ns: int) -> Outcome:
            faults: list[Fault] = [
                kind.model_validate({**keys, "replace_after": after, "target": {kind.unit: some, "mode": "all"}})
                for some, after in parts
                if some
            ]
            return self._simulate(faults, min(self.horizon_ns, probe_ns), keep_repairs=True, table=table)

        outcome = simulate(parts, _PROBE_NS)
        if outcome.open_repairs:
            # Spare servers do not help a group whose one target is full. It waits for the replacement.
            outcome = simulate(parts if blocked_ratio else [(names, replace_after)], _LONG_PROBE_NS)
        self._probed_limits_s.append(outcome.limit_durations_s)
        repairs = outcome.repairs
        assert repairs is not None
        groups, missing, times_ns = repairs
        if level == 1 and outcome.repaired_pieces:
            probed = ProbedRepair(
                source=source,
                outcome=replace(outcome, repairs=None, cross_zone_bytes=self._count_zone_bytes(source, outcome)),
                lost_pieces=int((self.runs.layout.table if table is None else table).arrays.held[disks].sum()),
                first_s=max(0.0, outcome.recovery_mean_s - float(times_ns.mean() - times_ns.min()) / SECOND),
                blocked_ratio=blocked_ratio,
            )
            self._probed_repairs.append(probed)
        return groups, missing, times_ns / SECOND

    def _simulate(self, faults: Sequence[Fault], duration_ns: int, **options: Any) -> Outcome:
        return self.runs.simulate(0, faults, duration_ns, has_operations=bool(self.scenario.operations), **options)

    def _count_zone_bytes(self, source: Source, probe: Outcome) -> int:
        """Return the bytes of a probe between zones, with those of the pieces that return after the replacement."""
        rule = self.runs.layout.policy.rule
        returns = probe.misplaced and rule is not None and rule.zone is not None and source.mean_replace_s < math.inf
        return probe.cross_zone_bytes + (probe.repaired_bytes if returns else 0)

    def estimate_rare_repairs(self) -> Repairs | None:
        """Return the repairs by the probes; None if simulated runs must give them. Call after :meth:`reach_verdict`."""
        assert self.scenario.pangu is not None
        # A lazy repair follows several failures, and repairs that overlap take longer than their probes.
        if not self._probed_repairs or self.scenario.pangu.repair.lazy_below or self._worst_busy_ratio >= _BUSY_RATIO:
            return None
        estimator = RepairEstimator(
            table=self.table,
            sources=self.faults.sources,
            waits=self.waits,
            probes=self._probed_repairs,
            horizon_s=self.horizon_s,
            timeout_s=self.scenario.pangu.heartbeat.timeout / SECOND,
        )
        return estimator.estimate(len(self.outcomes))

    @property
    def _assumes_spares(self) -> bool:
        return self.config.repair is not None and self.config.repair.assume_spares

    @cached_property
    def _blocked(self) -> BlockedRepair | None:
        """Model of repairs that wait for a replacement server; None if the scenario assumes enough spares."""
        if self._assumes_spares:
            return None
        return BlockedRepair(self.table, self._spares, self.faults.sources, self.waits, self.horizon_s, self._displacing)

    @cached_property
    def _displacing(self) -> list[Source]:
        """The sources after whose failures the data may be impossible to spread as before."""
        if self._assumes_spares:
            return []
        sources = self.faults.sources
        if self.runs.layout.policy.rule is None:
            return [source for source in sources if self._crowds_racks(source) or self._exceeds_spares(source)]
        return [
            source
            for source in sources
            if displaces(self.table, source) or self._leaves_gaps(source) or self._exceeds_spares(source)
        ]

    @cached_property
    def _has_few_racks(self) -> bool:
        """Whether each piece of a group can have a rack of its own, but not after the loss of one or two racks."""
        count = len(np.unique(self.runs.layout.view.rack[self._spares.servers]))
        return self.table.scheme.width <= count <= self.table.scheme.width + 1 and count < len(self._spares.servers)

    def _crowds_racks(self, source: Source) -> bool:
        """Return whether the repairs after a source's losses may have to put two pieces of a group on one rack."""
        return self._has_few_racks and _loses_racks(source) and source.is_single

    def _exceeds_spares(self, source: Source) -> bool:
        """Return whether a source destroys racks of several servers, for whose data the others may have no room."""
        if not _loses_racks(source) or not source.is_single:
            return False
        members = source.member[np.searchsorted(self._spares.server_of, self._spares.servers)]
        return int(np.bincount(members[members >= 0]).max(initial=0)) > max(1, self._spares.count)

    def _leaves_gaps(self, source: Source) -> bool:
        """Return whether a source takes out, at random times, machines or racks whose groups find no other disk."""
        if source.unit == "disk" or source.times_s or not source.is_single or self._spares.is_tight:
            return False
        return self._measure_gaps(source.list_disks(np.zeros(1, dtype=np.int64))) > 0

    @cached_property
    def _group_map(self) -> GroupMap | None:
        return self.runs.layout.policy.create_group_map()

    def _measure_gaps(self, disks: Ints) -> float:
        """Return the share of the pieces on these ``disks`` for which their placement groups find no other disk."""
        if (group_map := self._group_map) is None:
            return 0.0
        gap_count = count_gaps(group_map, np.isin(np.arange(len(group_map.usable)), disks))
        if not gap_count:
            return 0.0
        return min(1.0, gap_count / max(1, int(np.isin(group_map.disks, disks).sum())))

    def _without(self, domains: tuple[tuple[int, ...], ...]) -> State | None:
        """Simulate the loss of these sets of disks, a year apart; see :data:`..displaced.Without`."""
        if domains not in self._states:
            raise_if_requested()
            faults = [
                MachineLoss.model_validate(
                    {
                        "kind": "machine-loss",
                        "at": f"{turn * YEAR // SECOND}s",
                        "target": {
                            "machine": list(dict.fromkeys(parse_machine(self._disk_names[d]) for d in disks)),
                            "mode": "all",
                        },
                    }
                )
                for turn, disks in enumerate(domains)
                if disks
            ]
            outcome = self._simulate(faults, len(domains) * YEAR, keep_table=True)
            assert outcome.disks is not None
            room_bytes = np.delete(self._spares.disk_bytes, [disk for disks in domains for disk in disks]).sum()
            state = State(
                disks=outcome.disks.copy(),
                is_full=bool(room_bytes < self.runs.layout.used_bytes.sum()),
                stays_crowded=self.runs.layout.policy.rule is None and self._is_crowded(outcome.disks),
            )
            self._states[domains] = state if outcome.open_repairs or outcome.misplaced or state.stays_crowded else None
        return self._states[domains]

    def _is_crowded(self, disks: npt.NDArray[np.integer]) -> bool:
        """Return whether a rack has more pieces of one group on these ``disks`` than any rack has as placed."""
        table = self.table
        rack_of_disk = self.runs.layout.view.rack[self._spares.server_of].astype(np.int64)
        restored = np.where(disks == table.disk_count, table.disks, disks)
        repaired = PieceTable(table.scheme, restored, table.lengths, table.disk_count, table.weight)
        return repaired.count_max_per_domain(rack_of_disk) > table.count_max_per_domain(rack_of_disk)

    @cached_property
    def _unblocked_waits(self) -> Waits:
        return self.waits if self._blocked is None else self._blocked.unblocked_waits

    # --- the methods ------------------------------------------------------------------------------

    def reach_verdict(self, methods: Collection[Method] = tuple(NAMES)) -> Verdict:
        """Run the given estimation methods, cross-check their results, and choose the answer."""
        if not self.faults.unfollowed and all(source.effect == "outage" for source in self.faults.sources):
            # "No loss" would reach every target, and say nothing of the cluster.
            rejected = {method: Finding(method, None, "no fault of the scenario destroys data") for method in methods}
            return Verdict(rejected, None, "add disk-fail and machine-loss with their rates")
        findings = {method: self._apply_method(method) for method in methods}
        uses_waits = any(finding.losses is not None for finding in findings.values() if finding.method != "plain")
        # Failures that meet a running repair wait longer than a probe, at each level.
        levels = self.table.scheme.fewest_fatal - 1
        doubt = self.waits.uncertainty + min(self._busy_ratio, _BUSY_RATIO) * levels if uses_waits else 0.0
        findings = cross_check(findings, self._solve_markov_chain(), doubt)
        wanted = self.config.method
        answer = choose_best(
            findings if wanted == "auto" else {key: finding for key, finding in findings.items() if key == wanted}
        )
        return Verdict(findings, answer, "" if answer else self._suggest_remedy(findings))

    def find_bottleneck(self, method: Method | None) -> Bottleneck | None:
        """Return what the repairs behind a method's estimate waited for; None if they mostly ran, or there were none.

        Call this after :meth:`reach_verdict`. For plain simulation of frequent failures it comes from the simulated runs.
        Otherwise it comes from the probes, and from the model of repairs that wait for a replacement server.
        """
        replacement_ratio = self._blocked.replacement_ratio if self._blocked_share and self._blocked else 0.0
        share = self._blocked_share * replacement_ratio + (1 - self._blocked_share) * self._displaced_share
        if method != "plain" and share > 0.5:
            return Bottleneck("replacement", round(share, 4), _REPLACE_AFTER)
        if self.config.repair is not None:
            return None
        of_runs_s = [outcome.limit_durations_s for outcome in self.outcomes if any(outcome.limit_durations_s)]
        of_probes_s = [durations_s for durations_s in self._probed_limits_s if any(durations_s)]
        bottleneck = find_binding_limit((of_runs_s or of_probes_s) if method == "plain" else (of_probes_s or of_runs_s))
        if (repairs := self.estimate_rare_repairs()) is not None:
            bottleneck = find_binding_limit([repairs.limit_shares])
        is_replaced = any(source.effect == "loss" and source.mean_replace_s < math.inf for source in self.faults.sources)
        if bottleneck is not None and bottleneck.key in (LIMITS[NO_TARGET].key, LIMITS[DISK_SPACE].key) and is_replaced:
            return Bottleneck("replacement", bottleneck.share, _REPLACE_AFTER)
        return bottleneck

    def diagnose(self, bottleneck: Bottleneck | None) -> Iterator[Diagnostic]:
        """Yield how the scenario was interpreted, and what causes the losses. Call after :meth:`reach_verdict`."""
        scenario = self.scenario
        spares = self._spares
        yield from self._warnings
        if select_simulated_loads(scenario):
            message = "the nines assume steady client traffic: peaks, which slow repairs more, are left out"
            yield _create_note("mean-load", message)
        if self.fill_ratio < LOW_FILL:
            message = (
                f"the disks are less than {100 * LOW_FILL:g} % full, and fuller ones lose more data: see pangu.dataset"
            )
            yield _create_note("low-fill", message)
        if scenario.operations and spares.count < _FEW_SPARES:
            yield _create_note(
                "constant-spares",
                f"counting and failure biasing take the {spares.count} spare servers of the start for the whole "
                "horizon, whatever the operations add or remove",
            )
        if self._blocked_share >= _NOTABLE:
            assert self._blocked is not None
            yield _create_note(
                "blocked-repair",
                f"{self._blocked_share:.0%} of the losses occur while repairs wait for a replacement (replace_after) or "
                f"refill it, which is {format_quantity(self._blocked.blocked_ratio, 'ratio')} of the time: the data "
                f"needs {spares.needed} of the {pluralize(len(spares.servers), 'server')}",
            )
        if self._displaced_share >= _NOTABLE:
            yield _create_note(
                "displaced-data",
                f"{self._displaced_share:.0%} of the losses occur while a zone, rack or host is out and the others "
                "cannot keep the data apart, or while repairs have left the data crowded",
            )
        if (ratio := self._measure_detection(bottleneck)) > 0.5:
            message = f"detecting lost servers takes {100 * ratio:.0f} % of the time degraded (pangu.heartbeat.timeout)"
            yield _create_note("slow-detection", message)

    def _measure_detection(self, bottleneck: Bottleneck | None) -> float:
        """Return the share of the time degraded that passes before a loss is detected; 0 if it is unknown."""
        if bottleneck is not None and bottleneck.key == _REPLACE_AFTER:
            # The waits below exclude the wait for a replacement.
            return 0.0
        assert self.scenario.pangu is not None
        repaired = [outcome.recovery_mean_s for outcome in self.outcomes if outcome.repaired_pieces]
        timeout_s, sources = self.scenario.pangu.heartbeat.timeout / SECOND, self.faults.sources
        if self._probed_limits_s:
            waits_s = [float(np.median(quantiles[0])) for quantiles in self.waits.quantiles_s]
        elif repaired:
            waits_s = [float(np.mean(repaired)) + timeout_s * (source.unit != "disk") for source in sources]
        else:
            return 0.0
        return compute_detection_ratio(sources, waits_s, timeout_s)

    def _apply_method(self, method: Method) -> Finding:
        if method == "plain":
            if not self.outcomes:
                return Finding(method, None, "nothing is simulated where durability.repair states the repair time")
            if self.table.weight > 1:
                return Finding(method, None, f"a row of the table stands for {self.table.weight:,} chunks or stripes")
            return Finding(method, estimate_plain_losses(self.outcomes), left_out=_describe_delays(self.faults.ignored))
        if self.faults.unfollowed:
            return Finding(method, None, f"it cannot follow {', '.join(self.faults.unfollowed)}")
        self._emit(NAMES[method])
        omitted: dict[str, None] = {}

        def estimate(
            table: PieceTable, sources: Sequence[Source], waits: Waits, stream: Stream,
            config: DurabilityConfig = self.config,
        ) -> Losses:  # fmt: skip
            raise_if_requested()
            if method == "biasing":
                return estimate_by_biasing(table, sources, waits, self.horizon_s, config, stream)
            losses, left_out = estimate_by_counting(table, sources, waits, self.horizon_s, config.precision, stream)
            omitted.update(dict.fromkeys(left_out))
            return losses

        try:
            self._check_independence()
            total = estimate(self.table, self.faults.sources, self._unblocked_waits, self._stream.child(f"{method} 0"))
            if self._displacing:
                coarse = self.config.model_copy(update={"precision": max(self.config.precision, _STATE_PRECISION)})
                before, whole = total.incidents.value, partial(estimate, config=coarse)
                total = add_displaced_losses(
                    table=self.table,
                    sources=self.faults.sources,
                    waits=self.waits,
                    horizon_s=self.horizon_s,
                    without=self._without,
                    known=total,
                    estimator=whole,
                    stream=self._stream.child("displaced"),
                    displacing=self._displacing,
                )
                # Counting leaves out most other losses of such a cluster, so its share would be too large.
                if total.incidents.value > before and (method == "biasing" or not self._displaced_share):
                    self._displaced_share = 1 - before / total.incidents.value
            if self._blocked is not None:
                unblocked = total.incidents.value
                # One stream for both methods, so that they take the same servers to be out.
                total = self._blocked.add_shortage_losses(total, estimate, self._stream.child("blocked"))
                if total.incidents.value > unblocked:
                    self._blocked_share = max(self._blocked_share, 1 - unblocked / total.incidents.value)
        except Degenerate as error:
            return Finding(method, None, str(error))
        delays = _describe_delays((*self.faults.delaying, *self.faults.ignored))
        bursts = f"the bursts in the trace of {', '.join(self.faults.traced)}" if self.faults.traced else ""
        caveats = self._describe_stuck_repairs(), self._describe_overlap(), self._warn_of_shared_racks()
        left_out = (*omitted, delays, bursts, *caveats)
        return Finding(method, total, left_out=", ".join(filter(None, left_out)))

    def _warn_of_shared_racks(self) -> str:
        """Return a caveat if racks are lost in bursts that force two pieces onto one rack; otherwise empty."""
        if self.runs.layout.policy.rule is not None:
            return self._warn_of_unfollowed_displacement()
        is_unfollowed = any(_loses_racks(source) and source not in self._displacing for source in self.faults.sources)
        if self._assumes_spares or not self._has_few_racks or not is_unfollowed:
            return ""
        racks = pluralize(self.table.scheme.width, "rack")
        return f"that repairs put two pieces on one rack while fewer than {racks} are left"

    def _warn_of_unfollowed_displacement(self) -> str:
        """Return a caveat for sources that repeatedly destroy whole zones or racks in a way that no model follows."""
        names = [
            source.name
            for source in self.faults.sources
            if source.effect == "loss"
            and len(source.times_s) != 1
            and source.unit == "rack"
            and len(source.domain) <= self.table.scheme.width + 1
            and source not in self._displacing
            and not self._assumes_spares
        ]
        return f"that repairs break the spread rule after {' and '.join(names)}" if names else ""

    def _describe_stuck_repairs(self) -> str:
        """Return a caveat if every run ends with pending repairs and chance cannot explain it; otherwise empty."""
        waiting = min((outcome.open_repairs for outcome in self.outcomes), default=0)
        ends_in_repair = any(
            self.horizon_s - source.times_s[-1] < self.horizon_s / BINS
            for source in self.faults.sources
            if source.times_s
        )
        if not waiting or ends_in_repair:
            return ""
        blocked_ratio = self._blocked.blocked_ratio if self._blocked is not None and self._blocked_share else 0.0
        if (self._busy_ratio + blocked_ratio) ** len(self.outcomes) > 0.05:
            return ""
        return f"that repairs are stuck ({waiting:,} or more wait at the end of each run: is there room for them?)"

    @cached_property
    def _busy_ratio(self) -> float:
        """Fraction of the time in which a repair is running; 0 if repair times are configured, not simulated."""
        return self._estimate_busy_ratio(self.waits)

    @cached_property
    def _worst_busy_ratio(self) -> float:
        """The same by the probes or by the simulated runs, whichever is more.

        Probes start from the layout as placed. Later repairs can be slower, since replaced disks hold less of the data.
        """
        running_s = sum(sum_running_s(outcome.limit_durations_s) for outcome in self.outcomes)
        return max(self._busy_ratio, running_s / (self.horizon_s * max(1, len(self.outcomes))))

    def _estimate_busy_ratio(self, waits: Waits) -> float:
        if self.config.repair is not None:
            return 0.0
        busy_s = 0.0
        for source, quantiles, known_s in zip(self.faults.sources, waits.quantiles_s, waits.known_s, strict=True):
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
        return busy_s / self.horizon_s

    def _describe_overlap(self) -> str:
        """Return a caveat if repairs run for so much of the time that they wait for each other; otherwise empty."""
        # Without a spare server, refills that overlap are part of the deficit, as long as they keep up.
        refill_ratio = self._busy_ratio - self._estimate_busy_ratio(self._unblocked_waits)
        if self._worst_busy_ratio - refill_ratio < _BUSY_RATIO and self._busy_ratio <= 1:
            return ""
        return f"that repairs delay each other (they run {min(1.0, self._worst_busy_ratio):.0%} of the time)"

    def _check_independence(self) -> None:
        """Raise Degenerate if a failure at a fixed time meets the repair of another."""
        injections: dict[tuple[float, str], float] = {}
        for source, quantiles in zip(self.faults.sources, self.waits.quantiles_s, strict=True):
            repaired_s, down_s = float(quantiles[0, -1]), math.inf if source.down_s is None else float(source.down_s[-1])
            lasts_s = down_s if source.effect == "outage" else repaired_s + (0.0 if source.down_s is None else down_s)
            for time_s in source.times_s:
                injections[time_s, source.name] = max(lasts_s, injections.get((time_s, source.name), 0.0))
        if all(source.effect == "outage" for source in self.faults.sources if source.times_s):
            return
        end_s, before = -1.0, ""
        for (time_s, name), lasts_s in sorted(injections.items()):
            if time_s <= end_s:
                raise Degenerate(f"{name} occurs at a fixed time while {before} is still being repaired")
            end_s, before = time_s + lasts_s, name

    def _solve_markov_chain(self) -> Estimate | None:
        """Return a Markov chain's expected number of lost chunks or stripes, or None if that model does not apply.

        The model needs exponential lifetimes and repair times, and interchangeable replicas or erasure-coded fragments.
        """
        repair, scheme, sources = self.config.repair, self.table.scheme, self.faults.sources
        if repair is None or not isinstance(repair.time, Exponential) or isinstance(scheme, LocalReconstruction):
            return None
        if self._blocked_share or self._displaced_share:
            # The chain assumes that every repair finds a target.
            return None
        injections = sum(float(source.injections.sum()) for source in sources)
        for source in sources:
            is_steady = np.ptp(source.injections) <= 1e-9 * source.injections[0] and (source.member >= 0).all()
            if (
                source.effect != "loss"
                or source.unit == "rack"
                or source.times_s
                or not source.is_single
                or not is_steady
                or not is_apart(self.table, source)
            ):
                return None
        if not injections:
            return None
        repair_s = repair.time.compute_mean() / SECOND
        mttdl_s = compute_markov_mttdl_s(
            scheme, self.horizon_s / injections, repair_s, is_serial=repair.order == "serial"
        )
        # The chain has no horizon, at whose end cycles are cut off.
        return Estimate.exact(self.table.groups * self.horizon_s / mttdl_s).widen(
            scheme.width * repair_s / self.horizon_s
        )

    def _suggest_remedy(self, findings: dict[Method, Finding]) -> str:
        """Suggest what the user can do when no requested method gives a result."""
        other = choose_best(findings)
        if other is not None:
            return f"{NAMES[other.method]} gives an estimate: --method {other.method}"
        biasing = findings.get("biasing")
        if biasing is not None and biasing.losses is not None and biasing.losses.effective < FEWEST_EFFECTIVE:
            return f"failure biasing may work with more cycles: --set durability.cycles={10 * self.config.cycles}"
        plain = findings.get("plain")
        if self.table.weight > 1 and self.outcomes:
            pieces = 2 * self.table.groups * self.table.scheme.width
            return f"plain simulation works with single chunks: --set pangu.max_pieces={pieces}"
        if plain is None or plain.losses is None:
            return "plain simulation works without durability.repair"
        seen = plain.losses.effective
        rare = [
            finding.losses for finding in findings.values() if finding.method != "plain" and finding.losses is not None
        ]
        if not seen and sum(losses.effective >= FEWEST_EFFECTIVE for losses in rare) > 1:
            return "the two methods for rare losses contradict each other; another --seed shows whether that is chance"
        runs = math.ceil(1.2 * len(self.outcomes) * FEWEST_EFFECTIVE / max(seen, 1.0))
        return f"plain simulation works with {'about' if seen else 'more than'} {runs:,} runs: --runs {runs}"


def _loses_racks(source: Source) -> bool:
    return source.unit == "rack" and source.effect == "loss" and not source.times_s


def _create_note(code: str, message: str) -> Diagnostic:
    return Diagnostic(code=code, severity=Severity.NOTE, message=message, metrics=LOSS_METRICS)


def _describe_delays(faults: Collection[str]) -> str:
    return f"the delay of repairs by {', '.join(faults)}" if faults else ""


def require_horizon_ns(loaded: Loaded) -> int:
    """Return the time span over which durability is assessed. Raises ScenarioError if there is no dataset."""
    scenario = loaded.scenario
    if scenario.pangu is None or scenario.pangu.dataset is None:
        raise ScenarioError(f"{loaded.path}: there is no data to lose: {scenario.dataset_remedy}")
    horizon: int | None = None if scenario.durability is None else scenario.durability.horizon
    return horizon or max(scenario.duration, YEAR)


def run_figures(estimator: LossEstimator) -> dict[str, Estimate]:
    """Return the :data:`.figures.OF_RUNS` metrics by name; only the fill if nothing was simulated."""
    found = {}
    if estimator.outcomes:
        per_year = YEAR_S / estimator.horizon_s
        repairs = estimator.estimate_rare_repairs() or measure_repairs(estimator.outcomes)
        found["durability.repair_read_bytes"] = repairs.read_bytes * per_year
        if not estimator.scenario.cluster.unknown_racks:
            found["durability.cross_rack_bytes"] = repairs.cross_rack_bytes * per_year
        if repairs.wait_s is not None:
            found["durability.repair_after_detection_s"] = repairs.wait_s
        if (zones := estimator.scenario.cluster.zones) is not None:
            crossed = repairs.cross_zone_bytes * per_year
            found["durability.cross_zone_bytes"] = crossed
            found["durability.cross_zone_usd"] = (
                crossed * (zones.transfer_gb_usd / 1e9) if zones.transfer_gb_usd else ZERO
            )
    return {**found, "durability.fill_ratio": Estimate.exact(estimator.fill_ratio)}
