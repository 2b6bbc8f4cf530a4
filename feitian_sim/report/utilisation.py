"""The sections of a report that say what was in use during a repair, a move or a load."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from itertools import groupby
from pathlib import Path

from feitian_sim.experiments.results.usage import FULL, Activity, Usage
from feitian_sim.experiments.results.utilisation import KeyValue, RunUtilisation, read_utilisation
from feitian_sim.report.model import Priority, Row, Section, Table, Text


def describe_utilisation(run_folder: Path, scope: str = "") -> list[Section]:
    """Return a section for each activity of a stored run. That of the load is optional beside a repair or move.

    ``scope``: a phrase such as " in run 0", if there are other runs.
    """
    utilisation = read_utilisation(run_folder)
    has_copies = any(activity.name != "load" for activity in utilisation.activities)
    sections = []
    for activity in utilisation.activities:
        priority = Priority.OPTIONAL if has_copies and activity.name == "load" else Priority.MAIN
        sections.append(_describe_activity(activity, utilisation, priority, scope))
    return sections


def describe_shared_limit(run_folders: Sequence[Path]) -> str:
    """Return a sentence that names the limits which all these runs reached with the same settings; empty if none."""
    shared: dict[tuple[str, str, tuple[KeyValue, ...]], str] | None = None
    labels = {}
    for utilisation in map(read_utilisation, run_folders):
        reached = {}
        for activity in utilisation.activities:
            for usage in activity.usages:
                if usage.is_capacity and usage.max_ratio >= FULL:
                    settings = utilisation.get_settings(usage.keys)
                    text = f"the {usage.label.removeprefix('the ')}"
                    reached[activity.name, usage.name, settings] = _append_settings(text, settings)
                    labels[activity.name] = activity.label
        shared = reached if shared is None else {limit: text for limit, text in shared.items() if limit in reached}
        if not shared:
            break
    if not shared:
        return ""
    first_activity = next(iter(shared))[0]
    limits = [text for (name, _, _), text in shared.items() if name == first_activity]
    noun = "limit" if len(limits) == 1 else "limits"
    return f"During {labels[first_activity]}, all reached the same {noun}, {', and '.join(limits)}."


def _describe_activity(activity: Activity, utilisation: RunUtilisation, priority: Priority, scope: str) -> Section:
    remarks = [f"{_append_settings(remark.text, utilisation.get_settings(remark.keys))}." for remark in activity.remarks]
    if not activity.usages:
        sentences = [activity.summary, *remarks] if activity.summary else remarks
        return Text(sentences=sentences, priority=priority, metrics=activity.metrics)
    return Table(
        title=f"{activity.summary} In use meanwhile{scope}:"
        if activity.summary
        else f"In use during {activity.label}{scope}:",
        columns=("", "", ""),
        rows=[Row(_format_usage(usage, utilisation), (*activity.metrics, *usage.metrics)) for usage in activity.usages],
        numeric=(1,),
        legend=" ".join(remarks),
        priority=priority,
    )


def _format_usage(usage: Usage, utilisation: RunUtilisation) -> tuple[str, str, str]:
    mean = f"{100 * usage.mean_ratio:.0f} %"
    busiest = f"{100 * usage.max_ratio:.0f} %"
    measure = usage.measure if busiest == mean else f"{usage.measure} on average, the busiest {busiest}"
    return usage.label, mean, _append_settings(measure, utilisation.get_settings(usage.keys))


def _append_settings(text: str, settings: Iterable[KeyValue]) -> str:
    """Append settings to a phrase. Neighbours with the same section and origin state these once."""
    phrases = []
    for (section, origin), group in groupby(settings, lambda setting: (setting.key.rpartition(".")[0], setting.origin)):
        values = [f"{setting.key.rpartition('.')[2]} = {setting.value}" for setting in group]
        mark = f" ({'all ' if len(values) > 1 else ''}{origin})" if origin else ""
        phrases.append(f"{section}.{', '.join(values)}{mark}")
    return f"{text}: {', '.join(phrases)}" if phrases else text
