"""The library of metrics: what every subsystem measures, in one immutable table.

Expectations, ``explain`` and ``list metrics`` look names up here; runs are measured with it.
"""

from collections.abc import Callable, Iterable, Iterator
from contextlib import suppress
from dataclasses import dataclass
from functools import cache, cached_property

from feitian_sim.faults import metrics as faults
from feitian_sim.hardware import metrics as hardware
from feitian_sim.hardware.bottleneck_metrics import create_utilization_metric
from feitian_sim.kernel.measures.metric import STATISTICS, Metric, parse_metric_kind, without_kind
from feitian_sim.kernel.measures.plugin_metrics import find_plugin_metric
from feitian_sim.kuafu import metrics as kuafu
from feitian_sim.runtime.lint import find_nearest, format_names, format_suggestion
from feitian_sim.runtime.subsystem import LoadKind, Subsystem, list_resource_types
from feitian_sim.scenario.load_kinds import load_kinds, load_metrics
from feitian_sim.scenario.subsystems import SUBSYSTEMS


class MetricTable:
    """Metrics by id, in order of id.

    ``metrics`` is read on first use. ``part_for`` returns a part of the table that probably has a name, and is cheaper to
    import than the whole.
    """

    def __init__(self, metrics: Iterable[Metric], part_for: Callable[[str], MetricTable] | None = None) -> None:
        self._metrics, self._part_for = metrics, part_for

    @cached_property
    def _by_id(self) -> dict[str, Metric]:
        found = sorted(self._metrics, key=lambda metric: metric.id)
        by_id = {metric.id: metric for metric in found}
        assert len(by_id) == len(found), "two metrics have one id"
        return by_id

    def __iter__(self) -> Iterator[Metric]:
        return iter(self._by_id.values())

    def __len__(self) -> int:
        return len(self._by_id)

    def list_ids(self) -> tuple[str, ...]:
        """The ids, sorted."""
        return tuple(self._by_id)

    def find(self, name: str) -> Metric | None:
        """The metric with this id. Any id that a plug-in could record has one."""
        return self._by_id.get(name) or find_plugin_metric(name)

    def split(self, name: str) -> tuple[Metric, str | None]:
        """Split a name such as ``pangu.read_latency_s.p95`` into its metric and its statistic (``"p95"``).

        For an unknown name, raises ValueError with the closest match.
        """
        if self._part_for is not None:
            with suppress(ValueError):
                return self._part_for(name).split(name)
        if "[" in name:
            return self._split_with_kind(name)
        metric = self.find(name)
        if metric is not None:
            return metric, None
        head, _, tail = name.rpartition(".")
        metric = self.find(head)
        if metric is None:
            raise ValueError(self._describe_unknown(name))
        allowed = metric.statistic_names or tuple(STATISTICS)
        if tail not in allowed:
            raise ValueError(f"{head} has no statistic {tail!r}{format_suggestion(tail, allowed)}")
        return metric, tail

    def label(self, name: str, runs: int = 1) -> str:
        """Return a readable label, such as ``read latency, p99`` for ``pangu.read_latency_s.p99``.

        If the metric is unknown, return ``name`` unchanged. ``runs``: the number of runs that the value is a mean of.
        """
        try:
            metric, statistic = self.split(name)
        except ValueError:
            return name
        label = f"{metric.label} ({parse_metric_kind(name)})" if parse_metric_kind(name) else metric.label
        if statistic == "max" and runs > 1:
            return f"{label}, mean of maxima"
        return label if statistic is None else f"{label}, {'p99.9' if statistic == 'p999' else statistic}"

    def _split_with_kind(self, name: str) -> tuple[Metric, str | None]:
        """Split a name that selects one kind of machine or fault, such as ``hardware.disk_use_ratio[new].mean``."""
        metric, statistic = self.split(without_kind(name))
        if metric.kinds is None:
            known = format_names([other.id for other in self if other.kinds is not None])
            raise ValueError(f"{metric.id} is not measured for single kinds of machines or faults (but: {known})")
        return metric.tag_with_kind(parse_metric_kind(name)), statistic

    def _describe_unknown(self, name: str) -> str:
        near = find_nearest(name, self._by_id)
        if near:
            return f"there is no metric {name!r}; did you mean {near!r}?"
        part = name.partition(".")[0]
        beside = [known for known in self._by_id if known.startswith(f"{part}.")]
        return f"there is no metric {name!r} (allowed: {format_names(beside or list(self._by_id))})"


def list_declared_metrics(
    subsystems: tuple[Subsystem, ...] = SUBSYSTEMS, kinds: tuple[LoadKind, ...] = ()
) -> tuple[Metric, ...]:
    """Return all metrics in declaration order, with each subsystem's most important metrics first.

    ``kinds`` are the kinds of load whose metrics are included; by default all kinds that these subsystems allow.
    """
    of_hardware = (*hardware.METRICS, *map(create_utilization_metric, list_resource_types(subsystems)))
    of_subsystems = [metric for subsystem in subsystems for metric in subsystem.metrics]
    of_loads = load_metrics(kinds or load_kinds(subsystems))
    return (*of_hardware, *kuafu.METRICS, *of_subsystems, *of_loads, *faults.METRICS)


@cache
def build_metric_table(subsystems: tuple[Subsystem, ...] = SUBSYSTEMS, kinds: tuple[LoadKind, ...] = ()) -> MetricTable:
    """The metrics of these subsystems, of the hardware, of Kuafu, of loads and of faults, by id."""

    def build_owner_table(name: str) -> MetricTable:
        # An id starts with the name of its subsystem. Nuwa also declares the metrics of all replicated logs.
        owners = (name.partition(".")[0], "nuwa")
        return _create_table(tuple(subsystem for subsystem in subsystems if subsystem.name in owners))

    return MetricTable(_Declared(subsystems, kinds), None if kinds else build_owner_table)


@cache
def _create_table(subsystems: tuple[Subsystem, ...]) -> MetricTable:
    return MetricTable(list_declared_metrics(subsystems))


@dataclass(frozen=True, slots=True)
class _Declared:
    """The result of :func:`list_declared_metrics`, imported when it is iterated over."""

    subsystems: tuple[Subsystem, ...]
    kinds: tuple[LoadKind, ...]

    def __iter__(self) -> Iterator[Metric]:
        return iter(list_declared_metrics(self.subsystems, self.kinds))
