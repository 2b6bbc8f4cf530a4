"""Runs a scenario once: builds the platform, simulates, and computes the metrics from the facts.

Wall and CPU time are read here, outside the simulation, and never reach it.
"""

import gc
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from functools import partial
from pathlib import Path
from time import monotonic, process_time
from typing import cast

from feitian_sim.experiments.answer.incident import build_timeline
from feitian_sim.experiments.answer.loads import (
    LoadResult,
    list_idle_load_totals,
    list_load_metrics,
    measure_loads,
    name_withheld_cells,
    withhold_copy_times,
)
from feitian_sim.experiments.results.confinement import join_inside, remove
from feitian_sim.experiments.results.manifest import RunRecord
from feitian_sim.experiments.results.signals import raise_if_requested
from feitian_sim.experiments.results.store import wrap_os_errors
from feitian_sim.experiments.runs.progress import ACTIVITY, ProgressReporter
from feitian_sim.kernel import SECOND, EventRecorder, FactTables, InvariantError, reduce_gc
from feitian_sim.kernel.facts import FactBus
from feitian_sim.kernel.jit.forecast import track_run
from feitian_sim.kernel.measures.incident import Timeline
from feitian_sim.kernel.measures.metric import Tables
from feitian_sim.kernel.tracing.causes import Causes
from feitian_sim.scenario import Loaded, Scenario
from feitian_sim.scenario.platform.requests import find_requests
from feitian_sim.scenario.platform.wiring import RunResult, build

#: CPU seconds of runs between garbage collections; a collection takes a tenth of a second or more.
_FREE_AFTER_S = 2.0
#: In a process with many other objects, such as a notebook's, they come only after this multiple of their cost.
_COST_MULTIPLE = 10
_unfreed_s = 0.0
#: Wall seconds between flushes in a run with few facts: about what a killed run loses at most.
_FLUSH_EVERY_S = 5.0


@dataclass(frozen=True, slots=True)
class Done:
    """A finished run with its facts."""

    record: RunRecord
    facts: FactTables
    tables: Tables
    #: Its event trace, if one was requested.
    recorder: EventRecorder | None = None
    #: The statistics of its loads, and the timeline into whose segments they are divided; empty without loads.
    loads: tuple[LoadResult, ...] = ()
    timeline: Timeline = field(default_factory=Timeline)


def run_once(
    loaded: Loaded,
    run: int,
    reporter: ProgressReporter,
    position: int | None = None,
    recorder: EventRecorder | None = None,
    causes: Causes | None = None,
    subscribe: Callable[[FactBus], None] | None = None,
    *,
    keep_violated: bool = False,
    staged: Path | None = None,
    may_refine: bool = True,
    needed_values: Sequence[str] = (),
) -> Done:
    """Simulate run number ``run`` of a scenario.

    ``position`` is the run's index for progress reports, if it differs from ``run``. ``recorder`` records the event
    trace, and ``causes`` records the causal links between events. ``subscribe`` is called before the first fact is
    emitted. A violated invariant raises InvariantError; with ``keep_violated`` the run up to it is returned instead.
    Facts are flushed to the run's folder ``staged``, or else kept in memory. Raises EnvironmentFailure if that fails.
    ``may_refine``: whether a batched run whose sample falls short is simulated again with a larger one; if there are
    ``needed_values``, only for the sake of these metric values.
    """
    global _unfreed_s  # The collector serves the whole process, too.
    if _unfreed_s >= _FREE_AFTER_S:
        # A platform is full of cycles, and hidden from the collector while it runs: it would stay for good.
        started_s = process_time()
        gc.collect()
        _unfreed_s = min(0.0, _FREE_AFTER_S - _COST_MULTIPLE * (process_time() - started_s))
    place = run if position is None else position
    wall_s, cpu_s = monotonic(), process_time()
    flushed_s = wall_s

    def notify() -> None:
        nonlocal flushed_s
        raise_if_requested()
        if staged is not None and monotonic() - flushed_s >= _FLUSH_EVERY_S:
            cast("FactTables", platform.facts).flush()
            flushed_s = monotonic()
        reporter.notify(place, platform.sim.now / SECOND)

    def prepare() -> None:
        if staged is not None:
            # The facts of an earlier attempt.
            remove(staged, "facts")
            cast("FactTables", platform.facts).store_in(join_inside(staged, "facts"), partial(wrap_os_errors, staged))
        platform.sim.probes.append(notify)

    # Around both, since the collector would search all that was built between the two.
    with reduce_gc():
        with ACTIVITY.show_part("setting up the cluster and its data"):
            platform = build(loaded, run, recorder=recorder, causes=causes, subscribe=subscribe)
        try:
            with track_run(lambda: platform.sim.now / max(1, loaded.scenario.duration)):
                ran = platform.run(
                    keep_violated=keep_violated, prepare=prepare, may_refine=may_refine, needed_values=needed_values
                )
        except InvariantError as error:
            error.add_note(
                f"in run {run} with seed {loaded.scenario.seed} of {loaded.path}: running it again gives the same error"
            )
            raise
    raise_if_requested()
    ran.facts.compact()
    if recorder is not None:
        recorder.finish()
    timeline, loads = measure_workloads(loaded.scenario, ran)
    record = RunRecord(
        run=run,
        digest=ran.digest,
        events=platform.sim.event_count,
        facts=platform.sim.facts.canonical_count,
        cpu_seconds=round(process_time() - cpu_s, 3),
        wall_seconds=round(monotonic() - wall_s, 3),
        metrics=ran.metrics | list_load_metrics(loads),
        warmup_s=ran.tables.warmup_s,
        diagnostics=ran.diagnostics,
        violation=(str(ran.violation), *getattr(ran.violation, "__notes__", ())) if ran.violation else (),
        shortfalls=tuple(name_withheld_cells(loaded.scenario, shortfall) for shortfall in ran.shortfalls),
        idle_totals=(*ran.idle_totals, *list_idle_load_totals(loads)),
    )
    _unfreed_s += record.cpu_seconds
    return Done(record, ran.facts, ran.tables, recorder, loads=loads, timeline=timeline)


def measure_workloads(scenario: Scenario, ran: RunResult) -> tuple[Timeline, tuple[LoadResult, ...]]:
    """Return the timeline of a finished run, and the statistics of its loads; both are empty without loads."""
    if not scenario.load:
        return Timeline(), ()
    timeline = build_timeline(ran.tables, scenario.used, scenario.cluster.disk_descriptions)
    timeline = withhold_copy_times(timeline, ran.tables, ran.shortfalls)
    find_own_requests = partial(find_requests, ran.facts, ran.tables, subsystems=scenario.used, cuts_s=timeline.cuts_s)
    return timeline, measure_loads(scenario, ran.tables, timeline, find_own_requests, ran.shortfalls)
