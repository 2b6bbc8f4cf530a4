"""The utilisation of a run in memory, as its report shows it."""

from pathlib import Path
from tempfile import TemporaryDirectory

from feitian_sim.experiments.results.usage import Activity, Usage
from feitian_sim.experiments.results.utilisation import RunUtilisation, write_utilisation
from feitian_sim.experiments.runs.utilisation import measure_utilisation
from feitian_sim.report.model import Table, Text
from feitian_sim.report.sections.utilisation import describe_utilisation
from feitian_sim.scenario.platform.wiring import RunResult


def measure(result: RunResult) -> RunUtilisation:
    """Return what the task of this run would store."""
    return measure_utilisation(result.loaded, result.metrics, result.tables, result.shortfalls)


def find_activity(result: RunResult, name: str) -> Activity:
    """Return an activity, or an empty one if the run has none of this name."""
    return next((each for each in measure(result).activities if each.name == name), Activity(name=name, label=name))


def find_most_utilised(result: RunResult, name: str) -> Usage | None:
    """Return the most utilised resource or limit of an activity; None if it has none."""
    return find_activity(result, name).most_utilised


def list_shown_keys(result: RunResult, name: str) -> list[str]:
    """Return the full keys that are shown with their values for an activity, in order."""
    activity = find_activity(result, name)
    keys = [key for usage in activity.usages for key in usage.keys]
    keys += (key for remark in activity.remarks for key in remark.keys)
    return [setting.key for setting in measure(result).get_settings(keys)]


def list_remarks(result: RunResult, name: str) -> list[str]:
    """Return the names of the remarks on an activity."""
    return [remark.name for remark in find_activity(result, name).remarks]


def format_utilisation(result: RunResult) -> str:
    """Return the sections of the report as lines that are neither aligned nor wrapped."""
    lines: list[str] = []
    with TemporaryDirectory() as folder:
        write_utilisation(Path(folder), measure(result))
        for section in describe_utilisation(Path(folder)):
            if isinstance(section, Table) and section.rows:
                lines += (
                    section.title,
                    *(" ".join(map(str, row.cells)).strip() for row in section.value_rows),
                    section.legend,
                )
            elif isinstance(section, Text):
                lines += section.sentences
    return "\n".join(filter(None, lines))
