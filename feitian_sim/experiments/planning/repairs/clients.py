"""What clients get before the loss of a unit and during its repair.

A run spreads its requests over its length, so the minute before a repair of hours would get almost none. The time before
the loss is therefore simulated on its own, from the same layout.
"""

import math
from collections.abc import Iterator, Sequence
from dataclasses import replace

from feitian_sim.experiments.answer.incident import build_timeline
from feitian_sim.experiments.planning.design.design import Design
from feitian_sim.experiments.planning.design.observed import (
    list_run_settings,
    observe,
    observe_to_end,
    reload,
    reload_steady,
    share_layout,
)
from feitian_sim.experiments.planning.model import Assumptions, Clients, Missing, RepairOutcome
from feitian_sim.experiments.planning.repairs.utilisation import find_most_utilised
from feitian_sim.experiments.runs.single_run import Done
from feitian_sim.experiments.studies.incidents import (
    ALL_LEVELS,
    AT_RISK,
    START_S,
    create_loss,
    is_unfinished,
    list_time_settings,
)
from feitian_sim.kernel.measures.diagnostic import Diagnostic, Severity
from feitian_sim.kernel.measures.incident import Effect
from feitian_sim.kernel.measures.metric import AtLeast
from feitian_sim.kernel.measures.shortfall import SAMPLE_REFINED, find_shortfall, format_remedy
from feitian_sim.pangu.batched.loads.crowding import CROWDING_SHORTFALL, WRITES_CROWD
from feitian_sim.runtime.segment_stats import measure
from feitian_sim.scenario import Loaded
from feitian_sim.scenario.lint.batched_limits import select_simulated_loads
from feitian_sim.scenario.platform.diagnostics import LOAD_NOT_RECOVERED
from feitian_sim.scenario.platform.requests import find_requests, is_load_withheld
from feitian_sim.scenario.source.overrides import format_replacement

#: The time before the loss is long enough to use the budget of requests, within these limits.
_MIN_BEFORE_S = 2 * START_S
_MAX_BEFORE_S = 3600
#: That run needs no time series.
_BEFORE_SAMPLES = 4


def measure_clients(
    design: Design, assumptions: Assumptions, incidents: Sequence[str] = (), metrics: Sequence[str] = ()
) -> Clients | Missing:
    """Return the latencies and the throughput of the scenario's loads, and the metric values ``metrics``.

    A repair that cannot end is not simulated with requests.
    """
    scenario = design.loaded.scenario
    operations = list(dict.fromkeys(load.kind for load in select_simulated_loads(scenario).values()))
    if not operations and not metrics:
        return Missing("the scenario has no read or write load")
    if reason := design.unbatched_reason:
        return Missing(reason)
    level, unit = _choose_unit(design, assumptions, incidents)
    # A cluster without zones is all in one, which has no name.
    loss = design.losses.lose(level, unit).loss if unit else None
    before_rows = {f"design.{operation}_p99_before_s": f"pangu.{operation}_latency_s.p99" for operation in operations}
    repair_rows = {
        f"design.{operation}_p99_repair_s": f"pangu.repair_{operation}_latency_s.p99" for operation in operations
    }
    repair_rows |= {name: name for name in metrics}
    values = [*before_rows.values(), *repair_rows.values()]
    settings = list_run_settings(design, values)
    steady = reload_steady(design.loaded, *settings, lint=False)
    readings = _Readings(steady)
    outcome = RepairOutcome.LOST if loss is None else loss.outcome
    utilisation = None
    with share_layout(design):
        if operations:
            design.notify("simulating requests before the loss")
            before = observe(steady, design.run, _list_before_settings(steady), list(before_rows.values()))
            readings.add(before, before_rows)
        if loss is not None and outcome in (RepairOutcome.REPAIRED, RepairOutcome.MISPLACED):
            design.notify(f"simulating requests while {level} {loss.unit} is repaired")
            fault = create_loss(scenario.cluster, f"{level}={unit}")
            failing = reload(steady, format_replacement("faults", [fault]), lint=False)
            done = observe_to_end(failing, design.run, loss.at_risk_s, AT_RISK, list(repair_rows.values()))
            readings.add(done, repair_rows, is_repair=True)
            utilisation = find_most_utilised(failing, done)
            design.diagnostics += _qualify(done.record.diagnostics, f"{level} {loss.unit}")
            if is_unfinished(done.record.metrics):
                outcome = RepairOutcome.UNFINISHED
        else:
            readings.withhold_repair(repair_rows)
    found = readings.values
    return Clients(
        level=level,
        unit=unit if loss is None else loss.unit,
        p99_before_s={op: found[row] for op in operations if (row := f"design.{op}_p99_before_s") in found},
        p99_repair_s={op: found[row] for op in operations if (row := f"design.{op}_p99_repair_s") in found},
        throughput_before_per_s=found.get("design.throughput_before_per_s"),
        throughput_repair_per_s=found.get("design.throughput_repair_per_s"),
        metrics={name: found[name] for name in metrics if name in found},
        lower_bounds=tuple(name for name, value in found.items() if isinstance(value, AtLeast)),
        withheld=readings.withheld,
        outcome=outcome,
        utilisation=utilisation,
    )


def _choose_unit(design: Design, assumptions: Assumptions, incidents: Sequence[str]) -> tuple[str, str]:
    """Return the reserved level, and the full name of its unit to lose: that with the longest repair.

    If ``incidents`` lists only named units of that level, it is the last of these.
    """
    losses = design.losses
    level = assumptions.reserved_level
    patterns = [pattern for kind, _, pattern in (incident.partition("=") for incident in incidents) if kind == level]
    is_named = bool(patterns) and {ALL_LEVELS, level}.isdisjoint(incidents)
    if is_named and (name := losses.find_unit(level, patterns[-1])):
        return level, name
    return level, losses.find_worst(level) if losses.units[level].names[0] else ""


def _qualify(diagnostics: Sequence[Diagnostic], unit: str) -> Iterator[Diagnostic]:
    """Yield the diagnostics of the run as those of the design, which is not degraded by a loss that is only assumed.

    A value that is withheld has its reason in its cell. The lost unit is never replaced, so the loads are not expected to
    regain their earlier rate. The sample starts small, so its refinement is no news.
    """
    for diagnostic in diagnostics:
        if diagnostic.code in (LOAD_NOT_RECOVERED, SAMPLE_REFINED, WRITES_CROWD):
            continue
        if diagnostic.severity is Severity.DEGRADED:
            yield replace(diagnostic, severity=Severity.WARNING, message=f"without {unit}, {diagnostic.message}")
        elif diagnostic.severity is not Severity.WITHHELD:
            yield diagnostic


def _list_before_settings(loaded: Loaded) -> tuple[str, ...]:
    """Return the overrides for a run without a loss. In its first half, the queues fill and closed loads settle."""
    assert loaded.scenario.pangu is not None
    rate = math.fsum(load.arrival.rate for load in select_simulated_loads(loaded.scenario).values() if load.arrival)
    duration_s = loaded.scenario.pangu.request_budget / rate if rate else 0.0
    half_s = round(min(max(duration_s, _MIN_BEFORE_S), _MAX_BEFORE_S) / 2)
    return list_time_settings(half_s, samples=_BEFORE_SAMPLES, start_s=half_s)


class _Readings:
    """The values of rows, and why others have none, by the name of the row."""

    def __init__(self, loaded: Loaded) -> None:
        self._scenario = loaded.scenario
        self._closed = {
            name: load for name, load in select_simulated_loads(loaded.scenario).items() if load.arrival is None
        }
        self.values: dict[str, float] = {}
        self.withheld: dict[str, str] = {}

    def add(self, done: Done, metrics_by_row: dict[str, str], *, is_repair: bool = False) -> None:
        """Read some metrics of a run, and the throughput of its closed loads."""
        record = done.record
        is_crowded = any(diagnostic.code == WRITES_CROWD for diagnostic in record.diagnostics)
        shortfalls = (*record.shortfalls, CROWDING_SHORTFALL) if is_crowded else record.shortfalls
        for row, metric in metrics_by_row.items():
            if shortfall := find_shortfall(shortfalls, metric):
                self.withheld[row] = f"{shortfall.reason}: {format_remedy(shortfall)}"
            elif metric in record.metrics:
                self.values[row] = record.metrics[metric]
            else:
                self.withheld[row] = "the run has nothing to measure for it"
        if not self._closed:
            return
        row = "design.throughput_repair_per_s" if is_repair else "design.throughput_before_per_s"
        if any(is_load_withheld(record.shortfalls, name, load.kind) for name, load in self._closed.items()):
            self.withheld[row] = "too few requests were simulated: raise pangu.request_budget"
        elif is_crowded:
            self.withheld[row] = f"{CROWDING_SHORTFALL.reason}: {format_remedy(CROWDING_SHORTFALL)}"
        elif (rate := self._measure_throughput(done, is_repair=is_repair)) is None:
            self.withheld[row] = "the run has nothing to measure for it"
        else:
            self.values[row] = rate

    def withhold_repair(self, metrics_by_row: dict[str, str]) -> None:
        """Note that the rows of the repair have no values. Its outcome is the reason."""
        rows = [*metrics_by_row, *["design.throughput_repair_per_s"] * bool(self._closed)]
        self.withheld |= dict.fromkeys(rows, "")

    def _measure_throughput(self, done: Done, *, is_repair: bool) -> float | None:
        timeline = build_timeline(done.tables, self._scenario.used)
        indices = [
            index
            for index, segment in enumerate(timeline.segments)
            if not is_repair or any(period.effect is Effect.REPAIR for period in segment.periods)
        ]
        rates = []
        for name in self._closed:
            requests = find_requests(done.facts, done.tables, name, self._scenario.subsystems, timeline.cuts_s)
            stats = None if requests is None else measure(requests, timeline.segments, [indices])[0]
            if stats is None:
                return None
            rates.append(stats.rate_per_s)
        return math.fsum(rates)
