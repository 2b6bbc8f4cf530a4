"""Selects and orders the metrics shown in a sweep's table and figure.

Metrics named in the scenario's expectations come first. The others follow in their subsystem's declaration order, and
only if they differ between runs: a constant metric says nothing about a sweep axis.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping, Sequence

from feitian_sim.experiments.results.manifest import RunRecord
from feitian_sim.kernel.measures.metric import Metric
from feitian_sim.scenario.subsystems import SUBSYSTEMS

#: Maximum number of panels that are legible on one page.
MAXIMUM = 6
#: Subsystems in order of what users notice first, for a scenario whose expectations and axes name none.
PARTS = (
    *(system.name for system in reversed(SUBSYSTEMS) if system.is_tenant_service),
    "fuxi",
    "pangu",
    "workloads",
    "nuwa",
    "kuafu",
    "zhongkui",
    "hardware",
)
#: The results of a drain, a rollout, alarms and rebalancing.
_REBALANCING = ("pangu.balancing_s", "pangu.balance_moved_bytes")
_SUBJECTS = (
    ("pangu.drain_s.max", "fuxi.machine_drain_s.max"),
    ("dayu.rollout_s.max", "dayu.rolled_back_count", "dayu.stopped_count"),
    ("shennong.detect_s.p50", "shennong.false_alarms_per_machine_day", "shennong.missed_count"),
    _REBALANCING,
)


def list_subject_values(runs: Collection[Mapping[str, float]]) -> tuple[str, ...]:
    """Return the values with which a study of a drain, a rollout, alarms or rebalancing opens; empty for any other.

    ``runs`` has the metrics of each run. Where replicas were missing, rebalancing is only the aftermath of a failure.
    """
    has_failures = any(values.get("pangu.time_at_risk_s") for values in runs)
    for subject in _SUBJECTS:
        names = tuple(name for name in subject if any(values.get(name) for values in runs))
        if names and not (subject is _REBALANCING and has_failures):
            return names
    return ()


def select_metrics(
    expected: Iterable[str], axes: Iterable[str], declared: Sequence[Metric], records: Sequence[RunRecord]
) -> tuple[str, ...]:
    """Return the names of the metrics to show, with the ``expected`` metrics first.

    The others come from the subsystems that the expectations or the sweep axes refer to.
    """
    shown = [name for name in dict.fromkeys(expected) if any(name in record.metrics for record in records)]
    # A metric of which one statistic is expected is shown already.
    others = [_main(metric) for metric in declared if not any(f"{name}.".startswith(f"{metric.id}.") for name in shown)]
    moved = [name for name in others if len({record.metrics.get(name) for record in records} - {None}) > 1]
    parts = {part_of(name) for name in moved}
    named = [part for part in map(part_of, (*shown, *axes)) if part in parts]
    for part in dict.fromkeys(named or [part for part in PARTS if part in parts][:1]):
        shown += [name for name in moved if part_of(name) == part]
    return tuple(shown[:MAXIMUM])


def part_of(name: str) -> str:
    """The subsystem to which a metric or a key of the scenario belongs."""
    return name.partition(".")[0]


def _main(metric: Metric) -> str:
    """Return the name of a metric's representative value: its mean if the metric is a distribution."""
    return f"{metric.id}.mean" if metric.statistics else metric.id
