"""The figure of the evidence: blind predictions over the recordings of Ceph, HDFS and etcd."""

import json
import math
import statistics
from collections.abc import Sequence

from matplotlib.axes import Axes
from matplotlib.figure import Figure

from feitian_sim.report.figures.drawing.style import PAGE_IN, paper_style
from feitian_sim.scenario.recordings import read_recording, read_samples
from tests.tools.evidence import VALIDATIONS, Observation
from tests.tools.testbed.results import BLIND_PREDICTIONS, MEASURED_COLOR, PREDICTED_COLOR
from tests.tools.testbed.storage_results import plot_timelines, read_prediction

_STORAGE_QUESTIONS = ("Repair time", "Storage throughput in an incident")


def choose_typical(observations: Sequence[Observation], system: str, titles: Sequence[str]) -> str:
    """Return the blind experiment with the median error, the worse of two, among those that answer these questions.

    The error of an experiment is the largest factor between a prediction and its measurement.
    """
    errors = []
    for name in dict.fromkeys(each.validation for each in observations):
        own = [each for each in observations if each.validation == name]
        if name.startswith(f"testbed-{system}-") and {each.kind.title for each in own}.issuperset(titles):
            errors.append((max(abs(math.log(each.ratio)) if each.ratio else math.inf for each in own), name))
    return statistics.median_high(errors)[1]


def draw(observations: Sequence[Observation]) -> Figure:
    """Draw a column for the typical experiment of each system."""
    with paper_style():
        figure = Figure(figsize=(1.3 * PAGE_IN, 4.2), layout="constrained")
        ceph, hdfs, etcd = figure.subplots(2, 3, sharex="col").T
        for product, (restored, clients) in (("Ceph", ceph), ("HDFS", hdfs)):
            name = choose_typical(observations, product.lower(), _STORAGE_QUESTIONS)
            recording = read_recording(VALIDATIONS / f"{name}.csv")
            plot_timelines(restored, clients, recording, read_prediction(BLIND_PREDICTIONS / f"{name}.npy"))
            restored.set(title=f"{product} loses a server\n({name})", xlabel="")
        name = choose_typical(observations, "etcd", ["Failover of coordination"])
        for axes, fault in zip(etcd, ("kill", "pause"), strict=True):
            _plot_outages(axes, name, fault)
        etcd[0].set_title(f"etcd loses its leader\n({name})")
        etcd[1].set(xlabel="Write outage (s)", xlim=(0, None))
    return figure


def _plot_outages(axes: Axes, name: str, fault: str) -> None:
    prediction = json.loads((BLIND_PREDICTIONS / f"{name}.json").read_text(encoding="utf-8"))
    axes.ecdf(prediction[fault], color=PREDICTED_COLOR, linestyle="--", linewidth=1)
    axes.ecdf(read_samples(VALIDATIONS / f"{name}.csv", fault), color=MEASURED_COLOR, linestyle="-", linewidth=1)
    axes.set_ylabel(f"Share of {fault}s (cumulative)")
