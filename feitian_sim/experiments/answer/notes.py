"""Finds the known limitations of the model that affect the results of a study."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass

from feitian_sim.kernel.metric import without_kind
from feitian_sim.runtime.limitations import GENERAL, MeasuredRun, select_names
from feitian_sim.scenario import Loaded, Scenario
from feitian_sim.scenario.load_kinds import load_kinds
from feitian_sim.scenario.metrics import declared


@dataclass(frozen=True, slots=True)
class Note:
    """A limitation that applies. ``name`` is its name in ``docs/explanation/limitations.md``."""

    name: str
    text: str
    #: The names of the values that it can change materially.
    metrics: tuple[str, ...]


def find_notes(runs: Iterable[tuple[Loaded, Mapping[str, float]]]) -> tuple[Note, ...]:
    """Return a note for each limitation that matters in any run, the largest error first.

    A run is given as its scenario and its metric values.
    """
    notes: dict[str, Note] = {}
    factors: dict[str, float] = {}
    for loaded, values in runs:
        scenario = loaded.scenario
        run = MeasuredRun(scenario, values, loaded.create_policy)
        for limitation in (*(each for subsystem in scenario.measured for each in subsystem.limitations), *GENERAL):
            if affected := limitation.find_affected(run):
                name = limitation.name
                earlier = notes[name].metrics if name in notes else ()
                notes[name] = Note(name, limitation.note, tuple(sorted({*earlier, *affected})))
                factors[name] = max(factors.get(name, 1.0), *affected.values())
    return tuple(sorted(notes.values(), key=lambda note: (-factors[note.name], note.name)))


def select_notes(notes: Iterable[Note], shown: Iterable[str]) -> list[Note]:
    """Return the notes that concern one of the values named ``shown``, also if that is of one kind of machine."""
    names = set(map(without_kind, shown))
    return [note for note in notes if not names.isdisjoint(map(without_kind, note.metrics))]


def list_load_values(scenario: Scenario, statistics: Sequence[str]) -> list[str]:
    """Return the names of the values for which a table of the scenario's loads with these ``statistics`` stands."""
    used_kinds = {getattr(load, "kind", "") for load in scenario.load}
    declared_ids = [metric.id for metric in declared(scenario.used)]
    ids = []
    for kind in load_kinds(scenario.used):
        if kind.name not in used_kinds:
            continue
        ids += [metric.id for metric in kind.metrics if metric.category in ("rate", "duration")]
        # A load that no subsystem declares is served by those that it needs.
        servers = [subsystem.name for subsystem in scenario.used if kind in subsystem.loads] or kind.needs
        for subsystem in scenario.used:
            if subsystem.name in servers:
                ids += select_names(declared_ids, subsystem.load_metrics)
    return [*ids, *(f"{metric}.{statistic}" for metric in ids for statistic in statistics)]
