"""Runs a scenario for the sentences about its decisions."""

from feitian_sim.experiments.answer.decisions import collect_decisions
from feitian_sim.scenario import build
from feitian_sim.scenario.load import load_text
from feitian_sim.scenario.platform.wiring import RunResult


def run_and_describe(subsystem: str, text: str, *overrides: str) -> tuple[RunResult, list[str]]:
    """Return the result of a scenario, and the sentences of one of its subsystems."""
    loaded = load_text(text, overrides=overrides)
    result = build(loaded).run()
    decisions = collect_decisions(result.tables, loaded.scenario.used)
    return result, [decision.text for decision in decisions if decision.subsystem == subsystem]
