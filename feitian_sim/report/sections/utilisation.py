"""The sections of a report that say what was in use during a repair, a move or a load."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Sequence
from dataclasses import replace
from pathlib import Path

from feitian_sim.experiments.results.usage import FULL, Activity, Usage
from feitian_sim.experiments.results.utilisation import KeyValue, RunUtilisation, read_utilisation
from feitian_sim.report.model import Priority, Row, Section, Table, Text


def describe_utilisation(run_folder: Path, scope: str = "", stated: Collection[str] = ()) -> list[Section]:
    """Return a section for each activity of a stored run. That of the load is optional beside a repair or move.

    ``scope``: a phrase such as " in run 0", if there are other runs. The summary of an activity is left out if its
    values are ``stated`` already.
    """
    utilisation = read_utilisation(run_folder)
    has_copies = any(activity.name != "load" for activity in utilisation.activities)
    sections = []
    for activity in utilisation.activities:
        priority = Priority.SHOWN
        shown = replace(activity, summary="") if any(name in stated for name in activity.metrics) else activity
        sections.append(_describe_activity(shown, utilisation, priority, scope))
    return sections


def describe_shared_limit(run_folders: Sequence[Path]) -> str:
    """Return a sentence that names the limits which all these runs reached with the same settings; empty if none."""
    utilisations = [read_utilisation(folder) for folder in run_folders]
    waits = {_find_detection_settings(utilisation) for utilisation in utilisations}
    if len(waits) == 1 and (detection := waits.pop()):
        return f"{_append_settings('In all, most of the time at risk passed before repair could work', detection)}."
    shared: dict[tuple[str, str, tuple[KeyValue, ...]], str] | None = None
    labels = {}
    for utilisation in utilisations:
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


def _find_detection_settings(utilisation: RunUtilisation) -> tuple[KeyValue, ...]:
    """Return the settings that kept repair from working for most of the time at risk; empty if none did."""
    remarks = [remark for activity in utilisation.activities for remark in activity.remarks]
    return utilisation.get_settings(key for remark in remarks if remark.name == "detection" for key in remark.keys)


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
    """Append settings to a phrase. Those with the same section and origin state these once."""
    groups: dict[tuple[str, str], list[str]] = {}
    for setting in settings:
        section, _, name = setting.key.rpartition(".")
        groups.setdefault((section, setting.origin), []).append(f"{name} = {setting.value}")
    phrases = []
    for (section, origin), values in groups.items():
        mark = f" ({'all ' if len(values) > 1 else ''}{origin})" if origin else ""
        phrases.append(f"{section}.{', '.join(values)}{mark}")
    return f"{text}: {', '.join(phrases)}" if phrases else text
