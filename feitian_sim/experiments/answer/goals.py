"""Goals: the metric values that a comparison shows, in order of importance.

Everything comes from the metrics' own declarations (label, direction, category, headline) and from what the scenario
names. Any other value can be chosen with ``--metric``.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass

from feitian_sim.experiments.answer.shown_metrics import part_of
from feitian_sim.kernel.measures.metric import Category, Direction, Metric
from feitian_sim.scenario.metrics import MetricTable, library

#: A subsystem that the scenario names gets this many headlines in before the first of any other subsystem.
_HEAD_START = 3
#: The smallest difference that matters, as a share of the larger value. Source: chosen.
MARGIN = 0.05


@dataclass(frozen=True, slots=True)
class Goal:
    """A metric value to compare, such as ``pangu.read_latency_s.p99``.

    ``better`` is the preferred direction, or None if there is no preference.
    """

    metric: str
    label: str
    better: Direction | None
    category: Category
    #: Whether it is computed from the layout of the data, not from simulated events.
    is_surveyed: bool = False


def goal_of(name: str, table: MetricTable) -> Goal:
    """Return the ``Goal`` for a metric value. Sample counts and unknown names get no preferred direction."""
    try:
        metric, statistic = table.split(name)
    except ValueError:
        return Goal(name, name, None, "level")
    if statistic in ("count", "open"):
        return Goal(name, table.label(name), None, "total")
    return Goal(
        metric=name,
        label=table.label(name),
        better=metric.better,
        category=metric.category,
        is_surveyed="pangu.survey" in metric.needs and metric.category != "total",
    )


def get_label(metric: str) -> str:
    """Return the label of a metric value, or its name if it is unknown."""
    return library().label(metric)


def expectation_label(text: str, metric: str, label: str) -> str:
    """Replace the metric name in an expectation with its label, as in ``read latency, p99 < 200ms``."""
    return f"{label} {text.strip().removeprefix(metric).strip()}"


def value_names(names: Iterable[str], table: MetricTable) -> tuple[str, ...]:
    """Expand metric names to value names; a name without a statistic (such as ``.p99``) gets its headline statistics.

    Raises ValueError for an unknown name.
    """
    values: list[str] = []
    for name in names:
        metric, statistic = table.split(name)
        values += main_values(metric) if statistic is None else [f"{metric.id}.{statistic}"]
    return tuple(dict.fromkeys(values))


def ranked(
    declared: Sequence[Metric], expected: Sequence[str], named: Iterable[str], differs: Callable[[str], bool]
) -> list[str]:
    """Rank metric values for display: losses, then the ``expected`` values, then the other headline metrics.

    Subsystems are interleaved round-robin, each with its metrics in declaration order. Subsystems that occur in ``named``
    (metrics or scenario keys) get a head start. Values that do not differ between variants come last.
    """
    focus = {part_of(name) for name in (*named, *expected)}
    headlines = [(name, metric) for metric in declared if metric.headline for name in main_values(metric)]
    taken: Counter[str] = Counter()
    turn = {}
    for name, _ in headlines:
        part = part_of(name)
        turn[name] = taken[part] + (0 if part in focus else _HEAD_START)
        taken[part] += differs(name)
    losses = [name for name, metric in headlines if metric.category == "loss"]
    # Subsystems are declared from the bottom up, and users see the top.
    parts = list(taken)
    others = sorted(turn, key=lambda name: (turn[name], -parts.index(part_of(name))))
    return sorted(dict.fromkeys((*losses, *expected, *others)), key=lambda name: not differs(name))


def main_values(metric: Metric) -> list[str]:
    """Return the names of a metric's representative values: its headline statistics, or else its mean."""
    if not metric.statistics:
        return [metric.id]
    statistics = metric.headline if isinstance(metric.headline, tuple) and metric.headline else ("mean",)
    return [f"{metric.id}.{statistic}" for statistic in statistics]
