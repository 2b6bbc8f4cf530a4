"""Words the verdict on an expectation."""

from __future__ import annotations

from feitian_sim.experiments.results.summary import Verdict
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
