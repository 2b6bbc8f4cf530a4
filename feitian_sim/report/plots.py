"""The Python interface to figures: ``results.plot("recovery")`` or ``results.plot.recovery()``, for runs and studies."""

from collections.abc import Callable, Mapping, Sequence
from functools import partial
from inspect import signature
from math import inf
from numbers import Real
from pathlib import Path
from typing import Any

import numpy as np
from matplotlib.axes import Axes

from feitian_sim.kernel import ScenarioError
from feitian_sim.report.data.run_data import RunData
from feitian_sim.report.figures.drawing.builder import Drawing, Layout, Omitted, draw_named
from feitian_sim.report.figures.drawing.fonts import note_missing_characters
from feitian_sim.report.figures.drawing.style import COLUMN_IN, PAGE_IN
from feitian_sim.report.figures.run import FIGURES


class Plotter:
    """Draws figures by name. Each is also a method: ``plot.latency_cdf(...)`` is ``plot("latency-cdf", ...)``."""

    def __init__(self, figures: Mapping[str, Callable[..., Drawing | Omitted]], *arguments: Any) -> None:
        self._figures = figures
        self._arguments = arguments

    def __call__(
        self,
        name: str | None = None,
        width_in: float | None = None,
        ax: Axes | Sequence[Axes] | None = None,
        *,
        bin_s: float | None = None,
        start_s: float | None = None,
        end_s: float | None = None,
        panels: str | Sequence[str] = (),
        **options: Any,
    ) -> Drawing:
        """Return the figure ``name``, a matplotlib Figure. Its ``save(folder)`` writes PDF, SVG, PNG and CSV files.

        Its ``data()`` returns the rows of that CSV file as a DataFrame.
        ``width_in`` is the width in inches. With ``ax``, the panels are drawn into your own axes instead, one for each.
        ``panels`` chooses panels, by the names in the figure's CSV file. By default all are drawn.
        ``bin_s`` is the width in seconds of the windows of rates and percentiles over time; for what was only sampled,
        their edges move to multiples of ``sample_every``.
        ``start_s`` and ``end_s`` are the range of the time axis. By default it ends soon after the last activity.

        Of a run, ``baseline=False`` leaves out the run without faults. Of a sweep or a comparison, ``variants`` chooses
        lines by the labels in the study's tables, and ``names`` maps such labels to the names in the legend.
        Of a comparison with conditions, ``condition`` chooses one, by its name.

        Raises ScenarioError for an unknown name, and with the reason if the figure does not apply.
        """
        if width_in is not None and (ax is not None or not width_in > 0):
            raise ScenarioError(f"width_in is {width_in}: give a positive number of inches, or ax, but not both")
        for option, value in (("bin_s", bin_s), ("end_s", end_s)):
            if value is not None and not (isinstance(value, Real) and 0 < value < inf):
                raise ScenarioError(f"{option} is {value!r}: give a positive number of seconds")
        if start_s is not None and not (isinstance(start_s, Real) and 0 <= start_s < (end_s or inf)):
            raise ScenarioError(f"start_s is {start_s!r}: give a number of seconds from 0 to below end_s")
        if unknown := [option for option in options if option not in signature(self._draw).parameters]:
            raise ScenarioError(f"these results take no {unknown[0]}: runs take baseline, and studies variants and names")
        layout = Layout(
            width_in=width_in,
            axes=[] if ax is None else list(np.ravel(np.array(ax))),
            panels=as_list(panels),
            bin_s=bin_s,
            start_s=start_s,
            end_s=end_s,
        )
        with layout.activate(), note_missing_characters():
            drawing = self._draw(name or next(iter(self._figures), ""), layout, **options)
        if drawing.time_range_s is None and (start_s is not None or end_s is not None):
            raise ScenarioError(f"the figure {drawing.name!r} has no axis of simulated time: leave out start_s and end_s")
        return drawing

    def _draw(self, name: str, layout: Layout) -> Drawing:
        return draw_named(self._figures, name, *self._arguments)

    def __getattr__(self, method: str) -> Callable[..., Drawing]:
        figures = vars(self).get("_figures", ())
        if (name := method.replace("_", "-")) not in figures:
            raise AttributeError(f"there is no figure {name!r} (figures: {', '.join(figures)})")
        return partial(self, name)

    def __dir__(self) -> list[str]:
        return [name.replace("-", "_") for name in self._figures]


def as_list(names: str | Sequence[str]) -> list[str]:
    """Return one name or several as a list."""
    return [names] if isinstance(names, str) else list(names)


def _create_draw_method(figure: str, doc: str) -> Callable[..., Drawing]:
    """Create the method of :class:`Plots` that draws ``figure``, with ``doc`` as its docstring."""

    def draw_this_figure(self: Plots, *arguments: Any, **options: Any) -> Drawing:
        return self(figure, *arguments, **options)

    draw_this_figure.__name__ = figure.replace("-", "_")
    draw_this_figure.__doc__ = doc
    return draw_this_figure


class Plots(Plotter):
    """The figures of a run. Each is a matplotlib Figure, which a notebook shows and ``savefig`` writes."""

    def __init__(self, folder: str | Path) -> None:
        super().__init__(FIGURES, RunData(folder))

    def _draw(self, name: str, layout: Layout, baseline: bool = True) -> Drawing:
        width_in = layout.width_in or (PAGE_IN if name == "detection" else COLUMN_IN)
        return draw_named(FIGURES, name, *self._arguments, width_in, baseline)

    def draw(self, name: str, width_in: float | None = None, baseline: bool = True) -> Drawing:
        """The same as ``plot(name)``."""
        return self(name, width_in, baseline=baseline)

    recovery = _create_draw_method(
        "recovery", "The states of all systems, Pangu's repair, and the workloads' throughput and latency."
    )
    throughput = _create_draw_method("throughput", "The throughput of each workload over time.")
    latency = _create_draw_method("latency", "The p50 and the p99 of each workload's latency over time.")
    latency_cdf = _create_draw_method("latency-cdf", "The distribution of each workload's latency.")
    redundancy = _create_draw_method("redundancy", "Degraded chunks over time.")
    repair = _create_draw_method("repair", "The repair queue over time.")
    traffic = _create_draw_method("traffic", "Traffic by class of link over time.")
    power = _create_draw_method("power", "Power of machines, disks and switches over time.")
    disk_use = _create_draw_method("disk-use", "Disk fill of each machine at the start and end of the run.")
    machine_use = _create_draw_method(
        "machine-use", "CPU, memory, GPU, disk and NIC utilisation over time, by kind of machine."
    )
    flows = _create_draw_method("flows", "Distribution of flow completion times.")
    resources = _create_draw_method("resources", "Resources requested, granted and used over time.")
    job_queue = _create_draw_method("job-queue", "Numbers of waiting and running jobs and task instances over time.")
    completion = _create_draw_method("completion", "Distributions of job completion time and slowdown.")
    job_gantt = _create_draw_method("job-gantt", "Gantt chart of the job with the most failed and backup attempts.")
    job_transfers = _create_draw_method("job-transfers", "Input, shuffle and output rates of jobs over time.")
    job_dag = _create_draw_method("job-dag", "The tasks of the largest job with the critical path.")
    quota = _create_draw_method("quota", "Shares of quota groups over time.")
    decisions = _create_draw_method("decisions", "Latency and rate of the FuxiMaster's decisions.")
    service = _create_draw_method("service", "The partitions of services, such as OTS, over time.")
    objects = _create_draw_method("objects", "The bytes that OSS stores over time.")
    instances = _create_draw_method(
        "instances", "ECS host use, capacity sold, VM outages and rejected VM requests over time."
    )
    migrations = _create_draw_method("migrations", "Pre-copy rounds, duration and downtime of live migrations.")
    databases = _create_draw_method("databases", "The lag of read replicas over time.")
    pages = _create_draw_method("pages", "The instances of web applications over time.")
    goodput = _create_draw_method(
        "goodput", "Goodput, failures and attempts of each service whose requests failed or were retried."
    )
    queries = _create_draw_method("queries", "The queries of ODPS that run and wait over time.")
    waiting = _create_draw_method("waiting", "Tail distribution of the time that requests wait for a CPU core.")
    rollout = _create_draw_method("rollout", "Versions by module over time.")
    alarms = _create_draw_method("alarms", "Alarms by rule over time, and the faults that happened.")
    detection = _create_draw_method("detection", "Recall, precision, time to detect and false alarms by kind of fault.")
    attempts = _create_draw_method("attempts", "Attack attempts of a compromised machine, by rejection reason.")
    conflict = _create_draw_method("conflict", "The operations that show that a history violates the model of its load.")
    cdf = _create_draw_method("cdf", "The distributions that the scenario's ``show`` names, over all runs.")
    plugin_metrics = _create_draw_method("plugin-metrics", "The values that plug-ins have recorded, over time.")
