"""What ``feitian import`` prints about losses in the imported cluster, once that is healed."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path

from feitian_sim.experiments.assessment.today import assess_file
from feitian_sim.kernel import ScenarioError
from feitian_sim.report.formats.terminal import format_screen
from feitian_sim.report.model import Report
from feitian_sim.report.sections.design_table import describe_designs


def format_today(path: Path, notify: Callable[[str], None]) -> str:
    """Return what each loss does to the cluster of the scenario at ``path`` and its table, or why that is unknown.

    ``notify`` gets the name of each long step.
    """
    try:
        lines, table = assess_file(path, notify)
    except ScenarioError as error:
        return f"  The effect of a loss is unknown: {error}\n"
    screen = format_screen(Report(title=table.scenario, sections=describe_designs(table)))
    return "\n".join([*(f"  {line}" for line in lines), "", screen, ""])
