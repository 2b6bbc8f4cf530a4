"""The sections of a report on the utilisation during repair, drains, rebalancing and the workloads."""

from collections.abc import Iterable
from pathlib import Path

from feitian_sim.experiments.results.usage import BUSY, Activity, Remark, Usage
from feitian_sim.experiments.results.utilisation import KeyValue, RunUtilisation, read_utilisation
from feitian_sim.kernel.number_format import format_quantity
from feitian_sim.report.model import Priority, Row, Section, Table, Text

#: The resource, its utilisation, and its settings.
_COLUMNS = ("", "", "")


def describe_utilisation(run_folder: Path, scope: str = "") -> list[Section]:
    """Return the sections for the activities of a stored run: repair, drain, rebalancing and the workloads.

    ``scope``: follows each title, such as " in run 0" if there are other runs.
    """
    utilisation = read_utilisation(run_folder)
    sections: list[Section] = []
    for activity in utilisation.activities:
        if activity.name == "load":
            sections += _describe_workloads(activity, utilisation, scope)
        else:
            sections.append(_describe_copies(activity, utilisation, scope))
    return sections


def _describe_copies(activity: Activity, utilisation: RunUtilisation, scope: str) -> Section:
    sentences = [activity.summary] if activity.summary else []
    sentences += _format_remarks(activity.remarks, utilisation)
    if not activity.bytes_per_s or not activity.usages:
        return Text(sentences=sentences, metrics=activity.metrics)
    return Table(
        title=f"Utilisation during {activity.label} ({format_quantity(activity.bytes_per_s, 'B/s')}){scope}",
        columns=_COLUMNS,
        rows=[_format_row(usage, activity, utilisation) for usage in activity.usages],
        legend=" ".join(sentences),
    )


def _describe_workloads(activity: Activity, utilisation: RunUtilisation, scope: str) -> list[Section]:
    """Return the busy resources, the others as a detail, and what else held requests back."""
    busy = [usage for usage in activity.usages if round(usage.max_ratio, 2) >= BUSY]
    others = [usage for usage in activity.usages if usage not in busy]
    # Every closed workload is limited by its clients unless something else is full, so that is only a detail.
    details = [remark for remark in activity.remarks if remark.name == "clients"]
    blocks = [remark for remark in activity.remarks if remark not in details]
    title = f"Utilisation during {activity.label}{scope}"
    return [
        Table(
            title=f"{title}: resources at {100 * BUSY:.0f} % or more",
            columns=_COLUMNS,
            rows=[_format_row(usage, activity, utilisation) for usage in busy],
        ),
        Table(
            title=f"{title}: resources below {100 * BUSY:.0f} %",
            columns=_COLUMNS,
            rows=[_format_row(usage, activity, utilisation) for usage in others],
            legend=" ".join(_format_remarks(details, utilisation)),
            priority=Priority.DETAIL,
        ),
        Text(sentences=_format_remarks(blocks, utilisation)),
    ]


def _format_remarks(remarks: Iterable[Remark], utilisation: RunUtilisation) -> list[str]:
    return [f"{_append_settings(remark.text, utilisation.get_settings(remark.keys))}." for remark in remarks]


def _format_row(usage: Usage, activity: Activity, utilisation: RunUtilisation) -> Row:
    mean = f"{100 * usage.mean_ratio:.0f} %"
    busiest = f"{100 * usage.max_ratio:.0f} %"
    value = usage.phrase.replace("{share}", mean)
    if busiest != mean:
        value += f" (busiest {busiest})"
    settings = _format_settings(utilisation.get_settings(usage.keys))
    return Row((usage.label, value, settings), (*activity.metrics, *usage.metrics), bar_ratio=min(1.0, usage.mean_ratio))


def _append_settings(text: str, settings: Iterable[KeyValue]) -> str:
    formatted = _format_settings(settings)
    return f"{text}: {formatted}" if formatted else text


def _format_settings(settings: Iterable[KeyValue]) -> str:
    """Return keys with their values. Those with the same section and origin state these once."""
    groups: dict[tuple[str, str], list[str]] = {}
    for setting in settings:
        section, _, name = setting.key.rpartition(".")
        groups.setdefault((section, setting.origin), []).append(f"{name} = {setting.value}")
    phrases = []
    for (section, origin), values in groups.items():
        mark = f" ({'all ' if len(values) > 1 else ''}{origin})" if origin else ""
        phrases.append(f"{section}.{', '.join(values)}{mark}")
    return ", ".join(phrases)
