"""``feitian why``: traces an event in a finished run back to its root cause.

Runs are deterministic, so causes are recorded in a replay, and ordinary runs have no recording overhead. The replay ends
soon after the event, unless the chain has a call that is still unanswered: a late answer shows what held the server up.
"""

from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import Any, Literal

import numpy as np

from feitian_sim.experiments.replay.cause_lines import (
    Hop,
    Line,
    build_hops,
    format_chain,
    format_text,
    format_unfolded_chain,
)
from feitian_sim.experiments.replay.partial_replay import replay_to_fact
from feitian_sim.experiments.replay.repetition import FinishedRun, list_finished_runs, reload_scenario
from feitian_sim.experiments.results.fact_lookup import FactLookup, RecordedFact
from feitian_sim.experiments.results.reader import Results
from feitian_sim.experiments.runs.progress import Listener
from feitian_sim.faults.facts import FaultStarted
from feitian_sim.kernel import SECOND, EnvironmentFailure, FactTables, ScenarioError, Unfinished
from feitian_sim.kernel.tracing.cause_chain import CauseChains
from feitian_sim.kernel.tracing.causes import OPERATION, ROOT, Causes, Step
from feitian_sim.runtime.custom_classes import shorten_kind
from feitian_sim.scenario import Loaded
from feitian_sim.scenario.lint.loads import load_names
from feitian_sim.trust import use_replay_trust

Subject = Literal["request", "job", "chunk", "fact"]
#: Fields that hold the duration of the operation whose end a fact reports.
_DURATIONS = ("ran_ns", "took_ns", "waited_ns")
_MAX_VALUES = 4
#: Maximum number of facts shown with one step.
_MAX_FACTS = 2


@dataclass(frozen=True, slots=True)
class Why:
    """Result: the queried fact, and its chain of causes, newest first."""

    name: str
    directory: Path
    run: int
    #: ``pangu.operation:712``, with its fields and the time at which it was emitted.
    fact: str
    time_s: float
    fields: dict[str, Any]
    #: Duration of the operation whose end the fact reports, or None.
    lasted_s: float | None
    hops: tuple[Hop, ...]
    #: The root cause as text, with the line of the scenario file if it is a fault.
    root: str

    @property
    def title(self) -> str:
        """The fact as text, with its time."""
        return f"{format_fact(self.fact, self.fields)}, at {self.time_s:.3f} s" + (
            f", after {self.lasted_s:.6g} s" if self.lasted_s is not None else ""
        )

    def format_lines(self, *, unfolded: bool = False) -> list[Line]:
        """Return the causal chain as lines, with short steps collapsed unless ``unfolded`` is set."""
        return format_unfolded_chain(self.hops) if unfolded else format_chain(self.hops)

    def dump(self, *, unfolded: bool = False) -> dict[str, Any]:
        """Return the fact and its causal chain as a JSON-serializable dict."""
        return {
            "schema_version": 1,
            "scenario": self.name,
            "directory": str(self.directory),
            "run": self.run,
            "fact": self.fact,
            "time_s": self.time_s,
            "fields": self.fields,
            "chain": [line.dump() for line in self.format_lines(unfolded=unfolded)],
            "root": self.root,
        }


@use_replay_trust()
def why(directory: str | Path, requested: Subject, name: str, run: int = 0, listener: Listener | None = None) -> Why:
    """Trace the causes of a request, job, chunk or fact in run number ``run`` of a results folder.

    Raises ScenarioError if the run has no such item, and EnvironmentFailure if the run cannot be repeated.
    """
    results = Results(directory)
    stored_run = choose_run(results, run)
    loaded, causes = reload_scenario(results, stored_run.overrides), Causes()
    lookup = FactLookup(stored_run.folder)
    if requested == "fact":
        reported = lookup.resolve_fact(name)
    elif requested == "request":
        reported = lookup.request(name)
    else:
        reported = lookup.find_last_about(requested, name)
    loads = tuple(load_names(loaded.scenario.load))

    def is_explained(facts: FactTables) -> bool:
        chains = CauseChains(causes, loads)
        _trace_fact(chains, causes, facts, reported)
        return not chains.has_met_open_call

    facts = replay_to_fact(results, stored_run, loaded, reported, causes, is_explained, listener)
    steps = _trace_fact(CauseChains(causes, loads), causes, facts, reported)
    fields = facts.read_row(*reported)
    now_ns = causes.times[causes.fact_steps[reported.kind][reported.row]]
    started_ns = _read_start_ns(fields, now_ns)
    return Why(
        name=results.name,
        directory=results.directory,
        run=run,
        fact=f"{reported.kind}:{reported.row}",
        time_s=now_ns / SECOND,
        fields=fields,
        lasted_s=None if started_ns is None else (now_ns - started_ns) / SECOND,
        hops=tuple(build_hops(steps, _create_fact_formatter(causes, facts, steps, reported))),
        root=_describe_root(steps[-1], results, loaded),
    )


def _trace_fact(chains: CauseChains, causes: Causes, facts: FactTables, reported: RecordedFact) -> list[Step]:
    """Return the steps from a fact back to its root cause."""
    fields = facts.read_row(*reported)
    step = causes.fact_steps[reported.kind][reported.row]
    started_ns = _read_start_ns(fields, causes.times[step])
    if reported.kind == Unfinished.kind:
        # This fact is emitted at the end of the run. What counts is what the operation was last waiting for.
        label = (OPERATION, fields["ends_as"], fields["what"], fields["load"])
        step = chains.find_last_call(label, fields["start_ns"])
    return list(chains.trace_back(step, started_ns))


def list_examples(directory: str | Path, run: int = 0) -> list[tuple[str, str]]:
    """Example options of ``feitian why`` for one run, each with a description."""
    return FactLookup(choose_run(Results(directory), run).folder).list_examples()


def choose_run(results: Results, run: int) -> FinishedRun:
    """Return the finished run at index ``run``, counted over all variants. Raises ScenarioError."""
    runs = list_finished_runs(results)
    if not runs:
        raise EnvironmentFailure(f"{results.directory} holds no finished run")
    if run >= len(runs):
        raise ScenarioError(f"there is no run {run}: {results.directory} has the runs 0 to {len(runs) - 1}")
    return runs[run]


def _read_start_ns(fields: dict[str, Any], now_ns: int) -> int | None:
    """Start time of the operation whose end the fact reports, or None."""
    if "start_ns" in fields:
        return int(fields["start_ns"])
    return next((now_ns - int(fields[name]) for name in _DURATIONS if name in fields), None)


def _create_fact_formatter(
    causes: Causes, facts: FactTables, steps: list[Step], reported: RecordedFact
) -> Callable[[int], tuple[str, ...]]:
    """Return a function that formats the facts emitted in a step, omitting the many per-operation facts."""
    numbers = np.array([step.number for step in steps[1:]], dtype=np.int32)
    texts_by_step: dict[int, list[str]] = {}
    for kind, reported_in in causes.fact_steps.items():
        fact_type = causes.facts[kind]
        if fact_type.canonical and not fact_type.is_root and "start_ns" not in fact_type.field_names:
            for row in np.flatnonzero(np.isin(np.frombuffer(reported_in, dtype=np.int32), numbers)).tolist():
                if (kind, row) != reported:
                    texts_by_step.setdefault(reported_in[row], []).append(format_fact(kind, facts.read_row(kind, row)))
    return lambda step: tuple(texts_by_step.get(step, ())[:_MAX_FACTS])


def format_fact(kind: str, fields: dict[str, Any]) -> str:
    """Format a fact briefly, as its kind followed by its first few field values."""
    values = [str(value) for name, value in fields.items() if value != "" and not name.endswith("_ns")]
    return " ".join([kind, *values[:_MAX_VALUES]])


def _describe_root(step: Step, results: Results, loaded: Loaded) -> str:
    is_fault = step.label[:2] == (ROOT, FaultStarted.kind)
    return format_text(step) + (_format_fault_location(step.label[2], results, loaded) if is_fault else "")


def _format_fault_location(fault: str, results: Results, loaded: Loaded) -> str:
    """The file and line of a fault: as the manifest recorded them, else in the resolved scenario."""
    for position, configured in enumerate(loaded.scenario.faults):
        if fault in (configured.name, f"f{position}-{shorten_kind(configured.kind)}"):
            for lines in (results.manifest.get("fault_lines", ()), loaded.fault_lines):
                if position < len(lines) and lines[position]:
                    return f" ({lines[position]})"
    return ""
