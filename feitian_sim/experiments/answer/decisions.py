"""What the simulated systems decided in a run, in the sentences that each declares in ``Subsystem.decisions``."""

from collections.abc import Iterable
from dataclasses import dataclass

from feitian_sim.kernel.measures.metric import Tables
from feitian_sim.runtime.decisions import Action
from feitian_sim.runtime.subsystem import Subsystem, resolve_reference, sort_by_dependencies

#: The results keep this many sentences of each subsystem.
MAX_SENTENCES = 30


@dataclass(frozen=True, slots=True)
class Decision:
    """A sentence about one decision of a subsystem, or about several of one kind."""

    subsystem: str
    text: str
    #: None for a detail, which is not in the timeline.
    start_s: float | None = None
    end_s: float | None = None


def collect_decisions(tables: Tables, subsystems: Iterable[Subsystem]) -> tuple[Decision, ...]:
    """Return the decisions of a finished run, highest layer first."""
    decisions: list[Decision] = []
    for subsystem in reversed(sort_by_dependencies(subsystems)):
        entries = list(resolve_reference(subsystem.decisions)(tables))
        if len(entries) > MAX_SENTENCES:
            entries[MAX_SENTENCES:] = [f"and {len(entries) - MAX_SENTENCES:,} more, which are in the tables of facts"]
        for entry in entries:
            if isinstance(entry, Action):
                decisions.append(Decision(subsystem.name, entry.text, entry.start_s, entry.end_s))
            else:
                decisions.append(Decision(subsystem.name, entry))
    return tuple(decisions)
