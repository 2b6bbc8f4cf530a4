"""Selects the rows of the summary from those that the systems declare. Runs, sweeps and comparisons all use this rule."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass

from feitian_sim.runtime.subsystem import building_order
from feitian_sim.scenario import Loaded

#: The title of the values that the scenario names under ``show``, and that no system has in its summary.
REQUESTED_TITLE = "Requested metrics"


@dataclass(frozen=True, slots=True)
class SummaryValue:
    """A value of the summary, as it is stored with the results."""

    #: The title of its group of rows, such as ``Nuwa (coordination)``.
    group: str
    #: The name of the value, such as ``fuxi.failover_s.max``.
    name: str
    label: str


def select_summary(
    variants: Sequence[tuple[Loaded, Mapping[str, float | None]]], requested: Sequence[str] = ()
) -> tuple[SummaryValue, ...]:
    """Return the values that apply to any variant, from the lowest system up, and then the other ``requested`` values.

    A variant is a scenario with its measured values by name. A single run is one variant.
    """
    systems = {system.name: system for loaded, _ in variants for system in loaded.scenario.used}
    selected: dict[str, SummaryValue] = {}
    for system in building_order(systems.values()):
        own = [values for loaded, values in variants if system in loaded.scenario.used]
        for row in system.summary:
            if row.metric in requested or any(row.applies(values) for values in own):
                selected[row.metric] = SummaryValue(system.title or system.name, row.metric, row.label)
    for name in requested:
        label = variants[0][0].metrics.label(name)
        selected.setdefault(name, SummaryValue(REQUESTED_TITLE, name, label[:1].upper() + label[1:]))
    return tuple(selected.values())
