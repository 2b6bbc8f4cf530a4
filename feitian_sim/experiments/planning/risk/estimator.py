"""Assesses one variant's durability by plain simulation and rare-event methods, and picks a result.

The rare-event methods use the layout as placed. Only plain simulation follows the new copysets (sets of disks that share
data) that repairs create.
"""

import copy
import math
from collections.abc import Callable, Collection, Sequence
from dataclasses import dataclass, replace
from functools import cached_property, partial
from pathlib import Path

import numpy as np

from feitian_sim.experiments.planning.risk.cluster import PlacedCluster
from feitian_sim.experiments.planning.risk.displacement import Displacement
from feitian_sim.experiments.planning.risk.figures import YEAR_S
from feitian_sim.experiments.planning.risk.plain import estimate_plain_losses
from feitian_sim.experiments.planning.risk.probes import Prober
from feitian_sim.experiments.planning.risk.rare_repairs import RepairEstimator, Repairs
from feitian_sim.experiments.results.signals import raise_if_requested
from feitian_sim.experiments.runs.run_folder import run_folder
from feitian_sim.kernel import SECOND, YEAR, ScenarioError, Simulation, Stream
from feitian_sim.kernel.measures.diagnostic import diagnose_problem
from feitian_sim.pangu.recovery.repair_limits import sum_running_s
from feitian_sim.pangu.risk.blocked import BlockedRepair
from feitian_sim.pangu.risk.config import DurabilityConfig, Method
from feitian_sim.pangu.risk.counting import estimate_by_counting
from feitian_sim.pangu.risk.cycles import estimate_by_biasing
from feitian_sim.pangu.risk.displaced import add_displaced_losses
from feitian_sim.pangu.risk.estimates import Degenerate, Losses
from feitian_sim.pangu.risk.layout import Layout
from feitian_sim.pangu.risk.markov import solve_markov_chain
from feitian_sim.pangu.risk.sources import BINS, Source
from feitian_sim.pangu.risk.verdict import (
    FEWEST_EFFECTIVE,
    NAMES,
    Finding,
    choose_best,
    cross_check,
)
from feitian_sim.pangu.risk.waits import ListRepairs, Waits, build_stated_waits
from feitian_sim.scenario import Loaded
from feitian_sim.scenario.failure_sources import failure_sources, with_lasting_as_lost
from feitian_sim.scenario.lint.batched_limits import check_memory
from feitian_sim.scenario.platform.batched import BatchedRuns, Outcome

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
#: Group tables in memory at once: the layout's, and that of a run.
_TABLES = 2
#: Standard error for each state of displaced data: there are many, and the error of the model is larger.
_STATE_PRECISION = 0.07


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
        self._simulates_years = list_repairs is None
        self._stream = Simulation(scenario.seed, runs.datacenter.sim.run_number if runs else 0).stream("durability")
        self.faults = failure_sources(replace(loaded, scenario=scenario), self.horizon_ns, self._stream.child("targets"))
        if runs is None:
            notify("placing the data")
        self.runs = runs or BatchedRuns(loaded, tables=_TABLES, is_assessed=True)
        lint = (diagnose_problem(problem) for problem in loaded.warnings if problem.key != "pangu.survey")
        self.warnings = (*changes, *self.runs.left_out, *lint)
        self.cluster = PlacedCluster(scenario, self.runs)
        self.layout, self._spares = self.cluster.layout, self.cluster.spares
        self._displacement = Displacement(self.cluster)
        self.prober = Prober(loaded, self.cluster, self._displacement, self.horizon_ns, list_repairs)
        #: The share of the incidents that blocked repair causes, by the method that finds the largest.
        self.blocked_share = 0.0
        #: The same for data that is displaced while a domain is out.
        self.displaced_share = 0.0
        self._left_out_sources: list[Source] = []

    @property
    def fill_ratio(self) -> float:
        """Fraction of the servers' raw disk capacity that is used at the start."""
        layout = self.runs.layout
        return int(layout.used_bytes.sum()) / int(layout.view.capacity_bytes[layout.view.alive].sum())

    @cached_property
    def rack_losses(self) -> list[Source]:
        """The sources that destroy whole racks, power domains or zones."""
        return [source for source in self.faults.sources if source.destroys_racks(self.layout.rack_of)]

    def exclude_rack_losses(self) -> LossEstimator:
        """Return an estimator without :attr:`rack_losses`, which reuses the repair probes of the other sources.

        It simulates no years, so plain simulation has no result. Raises ScenarioError as :attr:`waits` does.
        """
        sources = self.faults.sources
        kept = [number for number, source in enumerate(sources) if source not in self.rack_losses]
        waits = self.waits.select(kept)
        estimator = copy.copy(self)
        for name, member in vars(LossEstimator).items():
            if isinstance(member, cached_property):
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
        if self.layout.weight > 1 or is_rare or not self._describe_overlap():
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
        scrub, sources = self.cluster.pangu.scrub, self.faults.sources
        scrub_s = math.inf if scrub is None else scrub.every / SECOND
        if self.config.repair is not None:
            waits = build_stated_waits(sources, self.config.repair, scrub_s)
        else:
            self._emit("measuring repairs")
            waits = self.prober.measure_waits(sources, scrub_s, self.config.precision, self._stream.child("probes"))
        for source, quantiles in zip(sources, waits.quantiles_s[:, 0], strict=True):
            usual_s = float(quantiles[np.searchsorted(waits.cells, 0.5)])
            if self._spares.is_tight and self._spares.takes_servers(source) and not self.cluster.assumes_spares:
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

    def estimate_rare_repairs(self) -> Repairs | None:
        """Return the repairs by the probes; None if simulated runs must give them. Call after :meth:`reach_verdict`."""
        # A lazy repair follows several failures, and repairs that overlap take longer than their probes.
        if not self.prober.repairs or self.cluster.pangu.repair.lazy_below or self._worst_busy_ratio >= _BUSY_RATIO:
            return None
        estimator = RepairEstimator(
            layout=self.layout,
            sources=self.faults.sources,
            waits=self.waits,
            probes=self.prober.repairs,
            horizon_s=self.horizon_s,
            timeout_s=self.cluster.pangu.heartbeat.timeout / SECOND,
        )
        return estimator.estimate(len(self.outcomes))

    @cached_property
    def blocked(self) -> BlockedRepair | None:
        """Model of repairs that wait for a replacement server; None if the scenario assumes enough spares."""
        if self.cluster.assumes_spares:
            return None
        return BlockedRepair(self.layout, self._spares, self.faults.sources, self.waits, self.horizon_s, self._displacing)

    @cached_property
    def _displacing(self) -> list[Source]:
        return list(filter(self._displacement.displaces, self.faults.sources))

    @cached_property
    def _unblocked_waits(self) -> Waits:
        return self.waits if self.blocked is None else self.blocked.unblocked_waits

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
        levels = self.layout.scheme.fewest_fatal - 1
        doubt = self.waits.uncertainty + min(self._busy_ratio, _BUSY_RATIO) * levels if uses_waits else 0.0
        closed_form = None
        # The chain assumes that every repair finds a target.
        if not self.blocked_share and not self.displaced_share:
            closed_form = solve_markov_chain(self.layout, self.faults.sources, self.config.repair, self.horizon_s)
        findings = cross_check(findings, closed_form, doubt)
        wanted = self.config.method
        answer = choose_best(
            findings if wanted == "auto" else {key: finding for key, finding in findings.items() if key == wanted}
        )
        return Verdict(findings, answer, "" if answer else self._suggest_remedy(findings))

    def _apply_method(self, method: Method) -> Finding:
        if method == "plain":
            if not self.outcomes:
                return Finding(method, None, "nothing is simulated where durability.repair states the repair time")
            if self.layout.weight > 1:
                return Finding(method, None, f"a row of the table stands for {self.layout.weight:,} chunks or stripes")
            return Finding(method, estimate_plain_losses(self.outcomes), left_out=_describe_delays(self.faults.ignored))
        if self.faults.unfollowed:
            return Finding(method, None, f"it cannot follow {', '.join(self.faults.unfollowed)}")
        self._emit(NAMES[method])
        omitted: dict[str, None] = {}

        def estimate(
            layout: Layout, sources: Sequence[Source], waits: Waits, stream: Stream,
            config: DurabilityConfig = self.config,
        ) -> Losses:  # fmt: skip
            raise_if_requested()
            if method == "biasing":
                return estimate_by_biasing(layout, sources, waits, self.horizon_s, config, stream)
            losses, left_out = estimate_by_counting(layout, sources, waits, self.horizon_s, config.precision, stream)
            omitted.update(dict.fromkeys(left_out))
            return losses

        try:
            self.waits.check_independence(self.faults.sources)
            total = estimate(self.layout, self.faults.sources, self._unblocked_waits, self._stream.child(f"{method} 0"))
            if self._displacing:
                coarse = self.config.model_copy(update={"precision": max(self.config.precision, _STATE_PRECISION)})
                before, whole = total.incidents.value, partial(estimate, config=coarse)
                total = add_displaced_losses(
                    layout=self.layout,
                    sources=self.faults.sources,
                    waits=self.waits,
                    horizon_s=self.horizon_s,
                    without=self._displacement.simulate_without,
                    known=total,
                    estimator=whole,
                    stream=self._stream.child("displaced"),
                    displacing=self._displacing,
                )
                # Counting leaves out most other losses of such a cluster, so its share would be too large.
                if total.incidents.value > before and (method == "biasing" or not self.displaced_share):
                    self.displaced_share = 1 - before / total.incidents.value
            if self.blocked is not None:
                unblocked = total.incidents.value
                # One stream for both methods, so that they take the same servers to be out.
                total = self.blocked.add_shortage_losses(total, estimate, self._stream.child("blocked"))
                if total.incidents.value > unblocked:
                    self.blocked_share = max(self.blocked_share, 1 - unblocked / total.incidents.value)
        except Degenerate as error:
            return Finding(method, None, str(error))
        delays = _describe_delays((*self.faults.delaying, *self.faults.ignored))
        bursts = f"the bursts in the trace of {', '.join(self.faults.traced)}" if self.faults.traced else ""
        crowding = self._displacement.describe_left_out(self.faults.sources)
        caveats = self._describe_stuck_repairs(), self._describe_overlap(), crowding
        left_out = (*omitted, delays, bursts, *caveats)
        return Finding(method, total, left_out=", ".join(filter(None, left_out)))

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
        blocked_ratio = self.blocked.blocked_ratio if self.blocked is not None and self.blocked_share else 0.0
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
        return 0.0 if self.config.repair is not None else waits.estimate_busy_s(self.faults.sources) / self.horizon_s

    def _describe_overlap(self) -> str:
        """Return a caveat if repairs run for so much of the time that they wait for each other; otherwise empty."""
        # Without a spare server, refills that overlap are part of the deficit, as long as they keep up.
        refill_ratio = self._busy_ratio - self._estimate_busy_ratio(self._unblocked_waits)
        if self._worst_busy_ratio - refill_ratio < _BUSY_RATIO and self._busy_ratio <= 1:
            return ""
        return f"that repairs delay each other (they run {min(1.0, self._worst_busy_ratio):.0%} of the time)"

    def _suggest_remedy(self, findings: dict[Method, Finding]) -> str:
        """Suggest what the user can do when no requested method gives a result."""
        other = choose_best(findings)
        if other is not None:
            return f"{NAMES[other.method]} gives an estimate: --method {other.method}"
        biasing = findings.get("biasing")
        if biasing is not None and biasing.losses is not None and biasing.losses.effective < FEWEST_EFFECTIVE:
            return f"failure biasing may work with more cycles: --set durability.cycles={10 * self.config.cycles}"
        plain = findings.get("plain")
        if self.layout.weight > 1 and self.outcomes:
            pieces = 2 * self.layout.groups * self.layout.scheme.width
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


def _describe_delays(faults: Collection[str]) -> str:
    return f"the delay of repairs by {', '.join(faults)}" if faults else ""


def require_horizon_ns(loaded: Loaded) -> int:
    """Return the time span over which durability is assessed. Raises ScenarioError if there is no dataset."""
    scenario = loaded.scenario
    if scenario.pangu is None or scenario.pangu.dataset is None:
        raise ScenarioError(f"{loaded.path}: there is no data to lose: {scenario.dataset_remedy}")
    horizon: int | None = None if scenario.durability is None else scenario.durability.horizon
    return horizon or max(scenario.duration, YEAR)
