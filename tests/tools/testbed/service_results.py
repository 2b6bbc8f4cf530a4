"""The prediction of an experiment on a service, and its comparison with a recording. Both are samples of quantities."""

import json
import statistics
from pathlib import Path

from matplotlib.figure import Figure

from feitian_sim.report.figures.drawing.style import paper_style
from feitian_sim.scenario import build, load
from feitian_sim.scenario.metrics import build_metric_table
from feitian_sim.scenario.recordings import read_samples
from tests.tools.testbed import results
from tests.tools.testbed.results import Comparison
from tests.tools.testbed.service import Observable, ServiceExperiment

#: A time holds within so many seconds.
TOLERANCE_S = 0.1
#: By the name of an observable: its value in each run that has one.
Prediction = dict[str, list[float]]


class ServiceResults:
    """The files of an experiment in its ``folder``."""

    def __init__(self, folder: Path, experiment: ServiceExperiment) -> None:
        self._folder = folder
        self._experiment = experiment
        self._observables = experiment.list_observables()
        self._recording = folder / "recording.csv"
        self.prediction = folder / "prediction.json"

    def predict(self) -> None:
        """Store the prediction of ``scenario.yaml``."""
        self.prediction.write_text(json.dumps(self._simulate(self._folder / "scenario.yaml")))

    def _simulate(self, scenario: Path) -> Prediction:
        """Make the runs that ``feitian validate`` would make."""
        run_count = self._experiment.runs
        metrics: dict[tuple[str, ...], list[dict[str, float]]] = {}
        prediction = {}
        for observable in self._observables:
            overrides = tuple(f"{key}={json.dumps(value)}" for key, value in observable.given.items())
            if overrides not in metrics:
                loaded = load(scenario, [f"runs={run_count}", *overrides])
                metrics[overrides] = [build(loaded, run).run().metrics for run in range(run_count)]
            prediction[observable.name] = [
                run[observable.metric] for run in metrics[overrides] if observable.metric in run
            ]
        return prediction

    def _compare(self, observable: Observable, prediction: Prediction) -> Comparison:
        values = prediction[observable.name]
        return Comparison(
            label=f"{self._experiment.system}: {observable.label}",
            unit=_find_unit(observable),
            measured=statistics.fmean(read_samples(self._recording, observable.name)),
            predicted=statistics.fmean(values) if len(values) == self._experiment.runs else None,
            tolerance_s=TOLERANCE_S,
        )

    def compare(self) -> list[Comparison]:
        """Compare the stored prediction with the recording."""
        prediction = json.loads(self.prediction.read_text())
        return [self._compare(observable, prediction) for observable in self._observables]

    def draw(self) -> Figure:
        """Draw the measured samples of each quantity beside those of the stored prediction."""
        prediction = json.loads(self.prediction.read_text())
        with paper_style():
            figure = Figure(figsize=(7, 0.4 + 1.2 * len(self._observables)), layout="constrained")
            figure.suptitle(self._folder.name)
            rows = figure.subplots(len(self._observables), squeeze=False)[:, 0]
            for axes, observable in zip(rows, self._observables, strict=True):
                measured = read_samples(self._recording, observable.name)
                predicted = prediction[observable.name]
                axes.plot(measured, [1] * len(measured), "o", color=results.MEASURED_COLOR, alpha=0.5, clip_on=False)
                axes.plot(predicted, [0] * len(predicted), "o", color=results.PREDICTED_COLOR, alpha=0.5, clip_on=False)
                axes.set_yticks([0, 1], ["predicted", "measured"])
                axes.set_xlabel(f"{observable.label} ({_find_unit(observable)})")
                axes.set(xlim=(0, 1.1 * max(measured + predicted) or 1), ylim=(-0.6, 1.6))
        return figure

    def publish(self, path: Path) -> None:
        """Write a validation whose known gaps are those of the present code."""
        scenario = self._experiment.build_scenario(path.stem) | {"runs": self._experiment.runs}
        results.write_yaml(path, scenario)
        prediction = self._simulate(path)
        rows = []
        for observable in self._observables:
            keys = {"metric": observable.metric} | ({"given": dict(observable.given)} if observable.given else {})
            rows.append((self._compare(observable, prediction), observable.name, keys))
        results.write_validation(path, scenario, self._recording, rows)


def _find_unit(observable: Observable) -> str:
    metric, _ = build_metric_table().split(observable.metric)
    return metric.get_value_unit(observable.metric)
