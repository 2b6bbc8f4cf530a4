"""Goals: metric values with the label, direction and category that their declarations give them."""

from collections.abc import Iterable, Sequence
from dataclasses import dataclass

from feitian_sim.kernel import ScenarioError
from feitian_sim.kernel.measures.metric import Category, Direction, Metric
from feitian_sim.runtime.workload_metrics import explain_wrong_workload
from feitian_sim.scenario import Scenario
from feitian_sim.scenario.lint.loads import list_workload_names
from feitian_sim.scenario.metrics import MetricTable, build_metric_table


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


def build_goal(name: str, table: MetricTable) -> Goal:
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


def parse_subsystem(name: str) -> str:
    """Return the subsystem to which a metric or a key of the scenario belongs."""
    return name.partition(".")[0]


def get_label(metric: str) -> str:
    """Return the label of a metric value, or its name if it is unknown."""
    return build_metric_table().label(metric)


def format_expectation_label(text: str, metric: str, label: str) -> str:
    """Replace the metric name in an expectation with its label, as in ``read latency, p99 < 200ms``."""
    return f"{label} {text.strip().removeprefix(metric).strip()}"


def expand_metric_names(names: Iterable[str], table: MetricTable) -> tuple[str, ...]:
    """Expand metric names to value names; a name without a statistic (such as ``.p99``) gets its headline statistics.

    Raises ValueError for an unknown name.
    """
    values: list[str] = []
    for name in names:
        metric, statistic = table.split(name)
        values += main_values(metric) if statistic is None else [f"{metric.id}.{statistic}"]
    return tuple(dict.fromkeys(values))


def check_workload(option: str, name: str, scenarios: Sequence[Scenario]) -> None:
    """Raise ScenarioError if the metric ``name``, given with ``option``, needs a workload that no scenario has."""
    metric, _ = build_metric_table(scenarios[0].subsystems).split(name)
    workloads = dict.fromkeys(workload for scenario in scenarios for workload in list_workload_names(scenario.load))
    if problem := explain_wrong_workload(metric, list(workloads)):
        raise ScenarioError(f"{option}: {problem}")


def main_values(metric: Metric) -> list[str]:
    """Return the names of a metric's representative values: its headline statistics, or else its mean."""
    if not metric.statistics:
        return [metric.id]
    statistics = metric.headline if isinstance(metric.headline, tuple) and metric.headline else ("mean",)
    return [f"{metric.id}.{statistic}" for statistic in statistics]
