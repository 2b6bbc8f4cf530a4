"""The prediction of an experiment on storage, and its comparison with a recording. Both are timelines.

These quantities are compared:

- Time to the start of repair: From the event to the last sample without a finished copy.
- Time until 99 % is repaired: The *repair time*. It starts at 1 % of the copied bytes, so it does not include the
  timers before it.
- Tail of the repair: From there to the last copy.
- Repair rate: The copied bytes, over the time from the start of repair to the last copy.
- Client throughput: Of a closed workload: from 5 s to the event, and over the time of the repair rate.
- Latency: Of the successful requests of an open workload: those that end before the event, and within the repair time.
"""

import json
import math
import shutil
import statistics
from collections.abc import Sequence
from dataclasses import replace
from pathlib import Path

import numpy as np
from matplotlib.axes import Axes
from matplotlib.figure import Figure

from feitian_sim.kernel import SECOND
from feitian_sim.kernel.measures.metric import Floats, Tables, select_rows
from feitian_sim.kernel.measures.request_bins import get_weights, with_bins
from feitian_sim.report.figures.drawing.style import paper_style
from feitian_sim.scenario import build, load
from feitian_sim.scenario.platform.wiring import Platform
from feitian_sim.scenario.recordings import COPY_FACTS, UNITS, WARMUP_S, Timeline, build_timeline, read_recording
from tests.tools.testbed import results
from tests.tools.testbed.experiment import CEPH_DOWN_OUT_S, EVENT_S, GROUP_MAP, OFFERED_LOAD, Experiment
from tests.tools.testbed.offered_load import draw_requests
from tests.tools.testbed.results import Comparison
from tests.tools.testbed.system import write_offered_load

MODELS = ("explicit", "batched")
#: A prediction is the mean of so many runs, unless the load is open.
_RUNS = 2
#: A validation of Ceph judges the mean of so many runs, since the seed decides the order of its backfills.
_BACKFILL_RUNS = 5
#: A time holds within so many seconds.
TOLERANCE_S = 3.0
#: A published scenario runs so many times as long as its repair has taken.
_DURATION_MARGIN = 1.25
_LABELS: dict[str, str] = {
    "repair-start": "time to the start of repair",
    "repair-time": "time until 99 % is repaired",
    "repair-tail": "tail of the repair",
    "repair-rate": "repair rate",
    "clients-before": "client throughput before the event",
    "clients-during": "client throughput during repair",
}
_LATENCY_LABELS = {
    "p50-before": "median latency before the event",
    "p50-during": "median latency during repair",
    "p99-during": "p99 latency during repair",
}
_BATCHED_COLOR = "tab:blue"
_RATE_WINDOW_S = 10
#: A repair is over after so long without a copy. That exceeds the deadlines of the presets.
_IDLE_NS = {"ceph": 45 * SECOND, "hdfs": 80 * SECOND}


class StorageResults:
    """The files of an experiment in its ``folder``."""

    def __init__(self, folder: Path, experiment: Experiment) -> None:
        self.folder = folder
        self.experiment = experiment
        self._recording = folder / "recording.csv"
        self._latencies = folder / "prediction-latencies.json"
        #: That of the explicit model. It is written last, and is the only one in a folder of version 0.3.0.
        self.prediction = folder / "prediction.npy"
        self._timelines = {"explicit": self.prediction, "batched": folder / "prediction-batched.npy"}

    def predict(self) -> None:
        """Store the predictions of ``scenario.yaml`` by both models, and the requests of its open load."""
        if self.experiment.rate_per_s:
            write_offered_load(self.folder / OFFERED_LOAD, draw_requests(self.folder / "scenario.yaml", self.experiment))
        latencies: dict[str, list[dict[str, float]]] = {}
        for model in reversed(MODELS):
            runs = simulate(self.folder / "scenario.yaml", self.experiment, model, _count_runs(self.experiment))
            timelines = [build_timeline(run, EVENT_S) for run in runs]
            latencies[model] = list(map(_measure_simulated_latencies, runs, timelines, strict=True))
            self._latencies.write_text(json.dumps(latencies) + "\n")
            _write_prediction(self._timelines[model], timelines)

    @property
    def is_complete(self) -> bool:
        """Whether the real repair has ended within the duration. Otherwise its time is a lower bound."""
        return "# complete: false" not in self._recording.read_text()

    def compare_model(self, model: str) -> dict[str, Comparison]:
        """Compare the stored prediction of a model with the recording, by quantity. Only open loads have latencies."""
        if not self._timelines[model].exists():
            return {}
        recording = read_recording(self._recording)
        comparisons = compare(recording, read_prediction(self._timelines[model]))
        if self.experiment.rate_per_s:
            # The throughput of an open load is an input.
            comparisons = {name: each for name, each in comparisons.items() if not name.startswith("clients-")}
            times_s, latencies_s = np.loadtxt(self.folder / "requests.csv", delimiter=",", skiprows=1, ndmin=2).T
            runs = json.loads(self._latencies.read_text())[model]
            for name, measured in measure_latencies_ms(recording, times_s, latencies_s).items():
                predicted = statistics.fmean(run[name] for run in runs) if all(name in run for run in runs) else None
                comparisons[name] = Comparison(_LATENCY_LABELS[name], "ms", measured, predicted, tolerance_s=0.0)
        return comparisons

    def compare(self) -> list[Comparison]:
        """Compare the stored predictions with the recording."""
        return [
            comparison._replace(label=f"{model}, {comparison.label}")
            for model in MODELS
            for comparison in self.compare_model(model).values()
        ]

    def draw(self) -> Figure:
        """Draw the recording over the stored prediction."""
        with paper_style():
            figure = Figure(figsize=(9, 3.2), layout="constrained")
            restored, clients = figure.subplots(1, 2, sharex=True)
            predictions = [read_prediction(path) for path in self._timelines.values() if path.exists()]
            plot_timelines(restored, clients, read_recording(self._recording), *predictions)
            restored.set_title(self.folder.name)
        return figure

    def publish(self, path: Path) -> None:
        """Write a validation whose known gaps are those of the present code."""
        measured = read_recording(self._recording)
        experiment = replace(
            self.experiment, duration_s=_choose_duration_s([measured, *read_prediction(self.prediction)])
        )
        group_map = None
        if (self.folder / GROUP_MAP).exists():
            group_map = f"{path.stem}-{GROUP_MAP}"
            shutil.copyfile(self.folder / GROUP_MAP, path.with_name(group_map))
        scenario = experiment.build_scenario(path.stem, group_map)
        results.write_yaml(path, scenario)
        runs = _BACKFILL_RUNS if experiment.system == "ceph" else _count_runs(experiment)
        timelines = [build_timeline(run, EVENT_S) for run in simulate(path, experiment, "explicit", runs)]
        comparisons = compare(measured, timelines)
        # The time until 99 % stands for these.
        comparisons = {name: each for name, each in comparisons.items() if name not in ("repair-rate", "repair-tail")}
        version = results.read_version(self._recording)
        hardware = "hard disks" if experiment.disk == "hdd" else "slow links"
        question = f"How do {experiment.servers} servers of {version} on {hardware} recover from a {experiment.event}?"
        scenario |= {"question": question, "runs": runs}
        results.write_validation(
            path, scenario, self._recording, [(comparison, quantity, {}) for quantity, comparison in comparisons.items()]
        )


def _count_runs(experiment: Experiment) -> int:
    """An open load has one run, whose requests the real clients send. A second run would have other requests."""
    return 1 if experiment.rate_per_s else _RUNS


def simulate(scenario: Path, experiment: Experiment, model: str, runs: int) -> list[Tables]:
    """Return the facts of the runs that ``feitian validate`` would make."""
    loaded = load(scenario, [f"runs={runs}", f"pangu.model={model}"])
    return [_simulate_repair(build(loaded, run), experiment) for run in range(runs)]


def _simulate_repair(platform: Platform, experiment: Experiment) -> Tables:
    """Run until the copies have ceased. The clients' requests after that cost CPU time, and are in no quantity."""
    sim = platform.sim
    # The copies of a step may start only when its server is out.
    last_change_ns = (experiment.list_steps()[-1].time_s + CEPH_DOWN_OUT_S) * SECOND
    copy_times_ns: list[int] = []

    def end_if_idle() -> None:
        if copy_times_ns and sim.now - max(copy_times_ns[-1], last_change_ns) > _IDLE_NS[experiment.system]:
            sim.end("the repair is over")

    for kind in COPY_FACTS:
        sim.facts.subscribe(kind, lambda time_ns, _: copy_times_ns.append(time_ns))
    sim.probes.append(end_if_idle)
    return platform.run().tables


def measure_latencies_ms(timeline: Timeline, times_s: Floats, latencies_s: Floats) -> dict[str, float]:
    """Return the quantities of latency that successful requests give, which have ended at ``times_s``."""
    start_s, end_s = timeline.find_bulk_s()
    before_s = latencies_s[(times_s > WARMUP_S) & (times_s <= timeline.event_s)]
    during_s = latencies_s[(times_s > start_s) & (times_s <= end_s)]
    samples = (("p50-before", before_s, 50), ("p50-during", during_s, 50), ("p99-during", during_s, 99))
    return {name: 1000 * float(np.percentile(sample_s, rank)) for name, sample_s, rank in samples if len(sample_s)}


def _measure_simulated_latencies(tables: Tables, timeline: Timeline) -> dict[str, float]:
    requests = select_rows(with_bins(tables).columns("pangu.operation"), op=("read", "write"), ok=True)
    if not requests:
        return {}
    end_s = np.repeat(requests["time_s"], get_weights(requests))
    return measure_latencies_ms(timeline, end_s, end_s - np.repeat(requests["start_s"], get_weights(requests)))


def _write_prediction(path: Path, runs: Sequence[Timeline]) -> None:
    tables = [np.array([run.times_s, run.restored_bytes, run.client_bytes]) for run in runs]
    length = max(table.shape[1] for table in tables)
    np.save(path, [np.pad(table, [(0, 0), (0, length - table.shape[1])], "edge") for table in tables])


def _choose_duration_s(timelines: list[Timeline]) -> int:
    """Return a duration with room for the longest of these repairs."""
    end_s = max(float(timeline.times_s[np.argmax(timeline.restored_bytes)]) for timeline in timelines)
    return 10 * math.ceil(_DURATION_MARGIN * end_s / 10)


def compare(recording: Timeline, predictions: Sequence[Timeline]) -> dict[str, Comparison]:
    """Compare each quantity that the recording has."""
    comparisons = {}
    for quantity, unit in UNITS.items():
        if (measured := recording.measure(quantity)) is not None:
            values = [value for timeline in predictions if (value := timeline.measure(quantity)) is not None]
            predicted = statistics.fmean(values) if len(values) == len(predictions) else None
            comparisons[quantity] = Comparison(_LABELS[quantity], unit, measured, predicted, TOLERANCE_S)
    return comparisons


def read_prediction(path: Path) -> list[Timeline]:
    """Return the timeline of each run of a stored prediction."""
    return [Timeline(EVENT_S, *columns) for columns in np.load(path)]


def plot_timelines(
    restored: Axes, clients: Axes, recording: Timeline, predictions: Sequence[Timeline], batched: Sequence[Timeline] = ()
) -> None:
    """Draw the restored bytes and the client throughput of the recording over those of each predicted run."""
    curves = [(timeline, _BATCHED_COLOR, "--") for timeline in batched]
    curves += [(timeline, results.PREDICTED_COLOR, "--") for timeline in predictions]
    for timeline, color, linestyle in (*curves, (recording, results.MEASURED_COLOR, "-")):
        restored.plot(timeline.times_s, timeline.restored_bytes / 1e6, color=color, linestyle=linestyle, linewidth=1)
        edges_s = np.arange(0, timeline.times_s[-1], _RATE_WINDOW_S)
        rates = np.diff(np.interp(edges_s, timeline.times_s, timeline.client_bytes)) / _RATE_WINDOW_S / 1e6
        clients.plot(edges_s[1:] - _RATE_WINDOW_S / 2, rates, color=color, linestyle=linestyle, linewidth=1)
    restored.set(ylabel="Restored (MB)", xlim=(0, _choose_duration_s([recording, *predictions, *batched])))
    clients.set(ylabel="Clients (MB/s)", ylim=(0, None))
    for axes in (restored, clients):
        axes.set_xlabel("Time (s)")
        axes.axvline(recording.event_s, color="gray", linestyle=":", linewidth=1)
    predicted = f"predicted ({len(predictions)} runs)" if len(predictions) > 1 else "predicted"
    lines = dict(zip((predicted, "measured", "event"), restored.lines[-3:], strict=True))
    if batched:
        lines["predicted, batched model"] = restored.lines[0]
    restored.legend(lines.values(), lines.keys(), loc="lower right")
