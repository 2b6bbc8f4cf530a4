"""Words the verdict on an expectation, and names systems and their states."""

from __future__ import annotations

from collections import Counter

from feitian_sim.experiments.results.summary import Verdict
from feitian_sim.kernel.measures.incident import Timeline
from feitian_sim.kernel.number_format import format_quantity
from feitian_sim.scenario.subsystems import SUBSYSTEMS


def verdict_word(verdict: Verdict) -> str:
    """Return ``PASS``, ``FAILED``, or ``UNKNOWN`` if the measured activity was unfinished or the metric is withheld."""
    return "PASS" if verdict.held else "FAILED" if verdict.runs_failed else "UNKNOWN"


def found_text(verdict: Verdict) -> str:
    """Format an expectation's measured value; with several runs, add how many runs missed the expectation."""
    if verdict.found is None and verdict.withheld:
        return f"withheld, because {verdict.withheld}"
    if verdict.found is None:
        return "nothing to measure"
    text = format_quantity(verdict.found, verdict.unit)
    if not verdict.held and not verdict.runs_failed:
        text += ", not finished or failed" if "_latency_s" in verdict.metric else ", not finished"
    missed = verdict.runs_failed or verdict.runs - verdict.runs_held
    return f"{text} at worst (missed in {missed} of {verdict.runs} runs)" if missed and verdict.runs > 1 else text


def get_system_title(name: str) -> str:
    """Return the name of a subsystem with what it does, such as ``Nuwa (coordination)``."""
    return next((system.title for system in SUBSYSTEMS if system.name == name and system.title), name.capitalize())


def get_system_name(name: str) -> str:
    """Return the name of a subsystem as it is written, such as ``RDS``."""
    return get_system_title(name).partition(" (")[0]


def list_in_force(timeline: Timeline) -> list[str]:
    """Name what is in force in each segment, such as ``#1, no primary``, with the highest layer first.

    A state that several systems report is named with its system.
    """
    systems_by_state = Counter(state for _, state in {(period.system, period.state) for period in timeline.periods})
    texts = []
    for segment in timeline.segments:
        names = [f"#{trigger.number}" for trigger in segment.triggers]
        for period in reversed(segment.periods):
            is_shared = systems_by_state[period.state] > 1
            names.append(f"{get_system_name(period.system)}: {period.state}" if is_shared else period.state)
        texts.append(", ".join(dict.fromkeys(names)))
    return texts
