"""``feitian diff``: finds the first event that differs between two stored runs of a scenario.

If both runs stored their full event traces, these are compared, whatever code made them. Otherwise a run is replayed from
its folder with the current code, recording the events in the range where the checkpoint hashes start to differ. A replay
that does not match the stored checkpoints (the code has changed) is rejected, because it would describe a third run.
"""

from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from feitian_sim.experiments.replay.divergence import (
    Divergence,
    FactDivergence,
    Window,
    find_divergence_window,
    find_fact_divergence,
    locate_divergence,
)
from feitian_sim.experiments.replay.repetition import reload_scenario
from feitian_sim.experiments.results.event_files import StoredEvents
from feitian_sim.experiments.results.reader import Results
from feitian_sim.experiments.runs.progress import Listener, ProgressReporter
from feitian_sim.experiments.runs.single_run import run_once
from feitian_sim.experiments.studies.other_code import explain_rejected_scenario, name_other_code, reject_other_code
from feitian_sim.kernel import SECOND, EnvironmentFailure, EventRecorder
from feitian_sim.kernel.tracing.event_trace import CHECKPOINT_EVERY, EventLine
from feitian_sim.trust import use_replay_trust

_AGAIN = "run it again with --events or --event-lines"
#: Properties that are compared first: key of the manifest, and its name in the remark.
_REPORTED = (
    ("seed", "seeds"),
    ("runs", "numbers of runs"),
    ("git_sha", "commits of the code"),
)


@dataclass(frozen=True, slots=True)
class Diff:
    """Result of comparing two results folders: the first run, event and fact that differ."""

    name: str
    directories: tuple[Path, Path]
    #: Number of runs that were compared.
    runs: int
    run: int | None
    divergence: Divergence | None
    fact: FactDivergence | None
    #: Known differences of seed, configuration, number of runs, or versions.
    remarks: tuple[str, ...]

    @property
    def equal(self) -> bool:
        """Whether all runs are equal, event by event."""
        return self.run is None

    def dump(self) -> dict[str, Any]:
        """Return the comparison result as a JSON-serializable dict."""
        return {
            "schema_version": 1,
            "scenario": self.name,
            "directories": [str(path) for path in self.directories],
            "equal": self.equal,
            "runs": self.runs,
            "run": self.run,
            "event": self.divergence.dump_events() if self.divergence else None,
            "fact": self.fact.dump_facts() if self.fact else None,
            "remarks": list(self.remarks),
        }


def diff(first: str | Path, second: str | Path, listener: Listener | None = None) -> Diff:
    """Compare the runs of two results folders, event by event. Raises EnvironmentFailure when that is impossible."""
    sides = (Results(first), Results(second))
    if sides[0].name != sides[1].name:
        raise EnvironmentFailure(
            f"{sides[0].directory} has the scenario {sides[0].name!r}, but {sides[1].directory} has {sides[1].name!r}: "
            "only runs of one scenario can be compared event by event; `feitian compare DIR DIR` compares metrics"
        )
    directories = sides[0].directory, sides[1].directory
    pairs = list(zip(*(_open_journals(side) for side in sides), strict=False))
    for number, stored in enumerate(pairs):
        window = find_divergence_window(stored[0].checkpoints, stored[1].checkpoints)
        if window is None:
            continue
        read = tuple(
            _load_event_lines(side, number, events, window, listener) for side, events in zip(sides, stored, strict=True)
        )
        divergence = locate_divergence(window, (read[0], read[1]), (stored[0].facts, stored[1].facts))
        fact = find_fact_divergence(stored[0].facts, stored[1].facts)
        return Diff(sides[0].name, directories, len(pairs), number, divergence, fact, tuple(_list_remarks(sides)))
    return Diff(sides[0].name, directories, len(pairs), None, None, None, tuple(_list_remarks(sides)))


def _open_journals(results: Results) -> list[StoredEvents]:
    journals = [StoredEvents(folder) for folder in results.run_folders]
    if not journals:
        raise EnvironmentFailure(f"{results.directory} holds no finished run of `feitian run`")
    if not all(journal.exists for journal in journals):
        raise EnvironmentFailure(f"{results.directory} was made without its events: {_AGAIN}")
    return journals


def _load_event_lines(
    results: Results, number: int, stored: StoredEvents, window: Window, listener: Listener | None
) -> Sequence[EventLine]:
    """Return the events in ``window`` and the event before it, from storage or by replaying the run."""
    start = max(0, window.first - 1)
    if stored.has_lines:
        return stored.read_lines(start, window.end)
    every = stored.checkpoints[0].number if len(stored.checkpoints) > 1 else CHECKPOINT_EVERY
    repeated = EventRecorder(every, start, window.end)
    _repeat(results, number, repeated, listener)
    if repeated.checkpoints != list(stored.checkpoints):
        alternative = "to run it again with --event-lines: stored events can be compared across versions"
        reject_other_code(results.directory, "simulates its run differently", alternative=alternative)
        raise EnvironmentFailure(
            f"{results.directory} cannot be repeated: the code has changed since, or "
            "the run is not deterministic; run both again with --event-lines, each with its own code"
        )
    return list(repeated.list_lines())


@use_replay_trust()
def _repeat(results: Results, number: int, recorder: EventRecorder, listener: Listener | None) -> None:
    loaded = reload_scenario(results)
    with explain_rejected_scenario(results.directory):
        run_once(
            loaded,
            number,
            ProgressReporter(listener, 1, loaded.scenario.duration / SECOND),
            0,
            recorder,
            keep_violated=True,
        )


def _read_configuration(side: Results) -> tuple[list[str], Any]:
    """Return the scenario's lines without seed and run count, and the hashes of its input files."""
    lines = (side.directory / "scenario.resolved.yaml").read_text(encoding="utf-8").splitlines()
    return [line for line in lines if not line.startswith(("seed:", "runs:"))], side.manifest.get("inputs")


def _list_remarks(sides: tuple[Results, Results]) -> list[str]:
    remarks = []
    if sides[0].manifest.get("source_hash") != sides[1].manifest.get("source_hash"):
        first, second = (name_other_code(side.directory) or "this version" for side in sides)
        remarks.append(f"A was made by {first}, and B by {second}")
    for key, label in _REPORTED:
        values = [side.manifest.get(key) for side in sides]
        if values[0] != values[1]:
            remarks.append(f"the {label} differ: {values[0]} and {values[1]}")
    if _read_configuration(sides[0]) != _read_configuration(sides[1]):
        hashes = [side.manifest["config_hash"] for side in sides]
        remarks.append(f"the configurations differ: {hashes[0]} and {hashes[1]}")
    then, now = (side.manifest.get("versions", {}) for side in sides)
    remarks += [
        f"the versions of {name} differ: {then.get(name, 'absent')} and {now.get(name, 'absent')}"
        for name in sorted({*then, *now})
        if then.get(name) != now.get(name)
    ]
    return remarks
