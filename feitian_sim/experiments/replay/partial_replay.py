"""Repeats a run with its causes recorded, only as far as is needed to explain one fact.

The digest covers a whole run, so a replay that stops early is compared with the stored facts instead.
"""

from collections.abc import Callable, Mapping
from contextlib import suppress
from math import inf
from typing import cast

import numpy as np

from feitian_sim.experiments.replay.repetition import FinishedRun, check_repeated, reject_repetition
from feitian_sim.experiments.results.fact_lookup import RecordedFact
from feitian_sim.experiments.results.reader import Results
from feitian_sim.experiments.results.signals import raise_if_requested
from feitian_sim.experiments.results.stored_files import open_facts
from feitian_sim.experiments.runs.progress import ACTIVITY, Listener, ProgressReporter
from feitian_sim.experiments.studies.other_code import explain_rejected_scenario, name_other_code, reject_other_code
from feitian_sim.kernel import SECOND, FactTables, reduce_gc
from feitian_sim.kernel.jit.forecast import track_run
from feitian_sim.kernel.measures.shortfall import Refined
from feitian_sim.kernel.measures.tables import Column
from feitian_sim.kernel.tracing.causes import Causes
from feitian_sim.scenario import Loaded
from feitian_sim.scenario.platform.wiring import build

#: Factor by which the steps grow between two attempts to explain a fact, since each attempt reads all calls.
_GROWTH = 1.25


class _FactExplained(BaseException):
    """Ends a replay. It is no Exception, so that nothing takes it for an error of a model."""


def replay_to_fact(
    results: Results,
    run: FinishedRun,
    loaded: Loaded,
    fact: RecordedFact,
    causes: Causes,
    is_explained: Callable[[FactTables], bool],
    listener: Listener | None,
) -> FactTables:
    """Repeat a run up to the first sample after ``fact`` at which ``is_explained`` holds, and return its facts.

    Raises EnvironmentFailure if the run differs from the stored one until then.
    """
    stored = {path.stem: path for path in sorted((run.folder / "facts").glob("*.parquet"))}
    stored_times_s = open_facts(stored[fact.kind])["time_s"]
    fact_s = float(stored_times_s[fact.row])
    end_s = max(fact_s, 1 / SECOND)
    reporter = ProgressReporter(listener, 1, end_s)
    next_attempt_steps = 0.0

    def find_difference(facts: FactTables, now_s: float) -> str:
        for kind in sorted({*stored, *causes.facts}):
            is_canonical = kind not in causes.facts or causes.facts[kind].canonical
            if is_canonical or kind == fact.kind:
                before, now = open_facts(stored[kind]) if kind in stored else {}, facts.view_columns(kind)
                # An observation, such as a count of timers, can depend on whether causes are recorded.
                row = _find_different_row(before, now if is_canonical else {"time_s": now["time_s"]}, now_s)
                if row is not None:
                    return f"{kind}:{row}"
        return ""

    def stop_if_explained() -> None:
        nonlocal next_attempt_steps
        raise_if_requested()
        now_s, facts = platform.sim.now / SECOND, cast("FactTables", platform.facts)
        reporter.notify(0, min(now_s, end_s))
        # The first attempt of a batched run records no causes.
        if now_s <= fact_s or not causes.facts or len(causes) < next_attempt_steps:
            return
        if len(causes.fact_steps.get(fact.kind, ())) > fact.row and not is_explained(facts):
            next_attempt_steps = _GROWTH * len(causes)
        elif not (difference := find_difference(facts, now_s)):
            raise _FactExplained
        elif name_other_code(results.directory):
            # Other code may store the same run in other tables, so the digest decides.
            next_attempt_steps = inf
        else:
            reject_repetition(results, f"its fact {difference} differs from the stored one")

    with explain_rejected_scenario(results.directory), reduce_gc(), suppress(_FactExplained):
        with ACTIVITY.show_part("setting up the cluster and its data"):
            platform = build(loaded, run.number, causes=causes)
        with track_run(lambda: min(1.0, platform.sim.now / SECOND / end_s)):
            ran = platform.run(
                keep_violated=True,
                prepare=lambda: platform.sim.probes.append(stop_if_explained),
                may_refine=Refined.kind in stored,
            )
        check_repeated(results, run, ran.digest)
        # The digest covers only the canonical kinds.
        if len(stored_times_s) != len(causes.fact_steps.get(fact.kind, ())):
            reject_other_code(results.directory, f"records other facts of the kind {fact.kind}")
    return cast("FactTables", platform.facts)


def _find_different_row(stored: Mapping[str, Column], repeated: Mapping[str, Column], now_s: float) -> int | None:
    """Return the first row in which a table that was repeated until ``now_s`` differs from the stored one, or None."""
    times_s, count = stored.get("time_s", np.zeros(0)), len(repeated.get("time_s", ()))
    common = min(count, len(times_s))
    # Of the facts at the present instant, some may be still to come.
    rows = [] if np.searchsorted(times_s, now_s) <= count <= len(times_s) else [common]
    for name in repeated:
        if name not in stored:
            return 0
        before, now = stored[name][:common], repeated[name][:common]
        unequal = np.flatnonzero(before != now).tolist()
        rows += [row for row in unequal if not (_is_missing(before[row]) and _is_missing(now[row]))][:1]
    return min(rows, default=None)


def _is_missing(value: object) -> bool:
    """Whether a cell is NaN or None, which a column of numbers stores as NaN."""
    return value is None or (isinstance(value, float) and bool(np.isnan(value)))
