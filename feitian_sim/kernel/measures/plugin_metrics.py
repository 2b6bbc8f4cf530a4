"""The metrics and time series that plug-ins record. Their names are known only once a run has recorded them."""

import math
import re
from numbers import Real

from feitian_sim.kernel.components import ACTIVE_SIMULATION
from feitian_sim.kernel.errors import PluginError
from feitian_sim.kernel.facts import Fact, fact
from feitian_sim.kernel.measures.metric import Measured, Metric, Tables, select_rows

_NAME = re.compile(r"[a-z][a-z0-9_]*")
_ID = re.compile(rf"plugin\.({_NAME.pattern})(?:\.(sum|last))?")
#: The unit that the end of a name stands for; the longest end first.
_UNITS = {"_bytes_per_s": "B/s", "_per_s": "1/s", "_bytes": "B", "_ratio": "ratio", "_s": "s", "_count": ""}


@fact("plugin.sample", canonical=False)
class PluginSample(Fact):
    """A plug-in has recorded a value of its metric ``name``."""

    name: str
    value: float


def record_metric(name: str, value: float = 1.0) -> None:
    """Record a value at the present simulated time. Any plug-in may call this; outside a run it does nothing.

    The run then has the metrics ``plugin.NAME.sum``, ``.last``, ``.mean``, ``.p50``, ``.p95``, ``.p99``, ``.max`` and
    ``.count``, and a panel in the figure ``plugin-metrics``. The end of the name gives the unit: ``_s``, ``_bytes``,
    ``_per_s``, ``_bytes_per_s`` or ``_ratio``; a ``_count`` is drawn as a running total.

    Raises ScenarioError for an invalid name or value.
    """
    if not isinstance(name, str) or not _NAME.fullmatch(name):
        raise PluginError(f"{name!r} cannot name a metric: use lower-case letters, digits and _, as in 'queue_wait_s'")
    if not isinstance(value, Real) or not math.isfinite(value):
        raise PluginError(f"the value of the metric {name} is {value!r}: record a finite number")
    if (sim := ACTIVE_SIMULATION.get(None)) is not None:
        sim.emit(PluginSample(name, float(value)))


def describe_plugin_metric(name: str) -> tuple[str, str]:
    """Return the label and the unit of a recorded name."""
    suffix = next((suffix for suffix in _UNITS if name.endswith(suffix)), "")
    return name.removesuffix(suffix).replace("_", " "), _UNITS.get(suffix, "")


def is_count(name: str) -> bool:
    """Return whether the values of a recorded name are increments, which are drawn as a running total."""
    return name.endswith("_count")


def find_plugin_metric(metric_id: str) -> Metric | None:
    """Return the metric ``plugin.NAME``, ``plugin.NAME.sum`` or ``plugin.NAME.last``; None for any other id."""
    if (match := _ID.fullmatch(metric_id)) is None:
        return None
    name, aggregate = match.groups()
    label, unit = describe_plugin_metric(name)

    def compute(tables: Tables) -> Measured:
        if aggregate == "last":
            return float(select_rows(tables.columns(PluginSample.kind), name=name)["value"][-1])
        values = tables.select_after_warmup(PluginSample.kind, name=name)["value"]
        return math.fsum(values) if aggregate else values

    subject = {"sum": "The sum of the values", "last": "The last value"}.get(aggregate, "The values")
    return Metric(
        id=metric_id,
        unit=unit,
        definition=f"{subject} that plug-ins recorded as {name}{' after the warm-up' * (aggregate != 'last')}.",
        compute=compute,
        label=f"{label}, {aggregate}" if aggregate else label,
        category="level",
        statistics=not aggregate,
    )


def list_plugin_metrics(tables: Tables) -> list[Metric]:
    """Return the metrics that the plug-ins of a run have recorded."""
    names = sorted(set(tables.read_column(PluginSample.kind, "name").tolist()))
    metrics = (find_plugin_metric(f"plugin.{name}{suffix}") for name in names for suffix in ("", ".sum", ".last"))
    return [metric for metric in metrics if metric is not None]
