"""Latency over time: the dots of a run, their thinning, and steps that agree with the table of phases."""

import numpy as np
import pytest

import feitian_sim
from feitian_sim.experiments.runs.stored_requests import RequestOutcome
from feitian_sim.kernel.measures.incident import Effect, Trigger
from feitian_sim.report.data.curves import build_curves
from feitian_sim.report.data.latencies import place_dots, place_value_dots
from feitian_sim.report.data.series import Series
from feitian_sim.report.data.stored_run import StoredRun
from feitian_sim.report.formats.time_plots import format_time_plot, format_time_plot_assets
from tests.support.report.browser import chromium, tab
from tests.support.report.curves import create_requests

CRASH_S = 22.0
#: The database commits nothing for about 8 s.
FAILOVER = {
    "name": "failover",
    "duration": "45s",
    "cluster": {
        "racks": 4,
        "machines_per_rack": 3,
        "machine": {"cores": 32, "memory": "128GiB", "disks": 2, "disk": "ssd-1tb"},
    },
    "pangu": {},
    "fuxi": {},
    "ecs": {},
    "rds": {"databases": [{"name": "shop", "replicas": 1, "dataset": {"kind": "records"}}]},
    "load": [
        {
            "kind": "rds-oltp",
            "name": "checkout",
            "database": "shop",
            "weights": {"insert_record": 1},
            "arrival": {"kind": "poisson", "rate": "10/s"},
        }
    ],
    "faults": [{"kind": "machine-crash", "at": "22s", "target": {"role": "rds.primary"}}],
}
OWN_LOAD = """
from feitian_sim.kernel.measures.plugin_metrics import record_metric
from feitian_sim.workloads.custom import CustomLoad


class Own(CustomLoad):
    def setup(self, context):
        self._sim = context.sim

    def request(self, number):
        yield self.sleep("50ms")
        if 4e9 <= self._sim.now < 8e9:
            return "down"
        record_metric("answer_s", 0.05)
        record_metric("queue_length", 3)
        for value in (3, 0, -1):
            record_metric("balance", value)
"""


@pytest.fixture(scope="module")
def failover(tmp_path_factory):
    return feitian_sim.run(FAILOVER, output=tmp_path_factory.mktemp("failover"), jobs=1)


def _read_series(drawing, panel, series):
    return drawing.data().query("panel == @panel and series == @series")


@pytest.mark.slow
def test_each_request_has_a_dot_at_its_start_or_at_its_fault(failover):
    requests = failover.requests
    met_crash = (requests.start_s < CRASH_S) & (requests.end_s >= CRASH_S)
    expected = requests.assign(time_s=requests.start_s.mask(met_crash, CRASH_S)).query("outcome == 'succeeded'")
    dots = _read_series(failover.plot("recovery"), "latency of checkout", "succeeded")
    assert sorted(zip(dots.x, dots.y, strict=True)) == sorted(zip(expected.time_s, expected.latency_s, strict=True))
    assert dots.y[dots.x < CRASH_S].max() < 0.01
    assert dots.y.max() > 5


@pytest.mark.slow
def test_the_percentiles_show_a_stall_from_its_fault_to_its_end(failover):
    requests = failover.requests
    resumed_s = requests.end_s[requests.end_s > CRASH_S + 1].min()
    drawing = failover.plot("latency")
    assert all(line.steps for line in drawing.time_plot.panels[0].lines)
    for name in ("p50", "p99"):
        steps = _read_series(drawing, "checkout", name).dropna(subset="y")
        assert steps.x.min() == pytest.approx(requests.start_s.min())
        slow = steps[steps.y > 0.1]
        assert slow.x.min() == CRASH_S
        assert steps.x[steps.x > slow.x.max()].min() == pytest.approx(resumed_s)
    # Arrivals are even over the stall, so the median of a bin is the time from its middle to the end of the stall.
    medians = _read_series(drawing, "checkout", "p50").query("x >= @CRASH_S")
    assert medians.y.iloc[0] == pytest.approx(resumed_s - medians.x.iloc[:2].mean(), rel=0.2)


@pytest.mark.slow
def test_the_console_shows_the_curves_of_the_figures(failover):
    plots = {plot.title: plot for plot in build_curves(StoredRun(failover.directory))}
    for title, figure, series in (("p50 latency", "latency", "p50"), ("Requests served", "throughput", "run")):
        steps = _read_series(failover.plot(figure), "checkout", series).iloc[:-1]
        is_shown = plots[title].times_s >= steps.x.min()
        assert np.isnan(plots[title].values["checkout"][~is_shown]).all(), "the start-up is a gap"
        assert plots[title].times_s[is_shown].tolist() == steps.x.tolist()
        assert plots[title].values["checkout"][is_shown] == pytest.approx(steps.y.to_numpy(), nan_ok=True)


@pytest.mark.slow
def test_the_page_paints_the_dots_and_shows_one_under_the_pointer(failover):
    drawing = failover.plot("recovery")
    record = drawing.time_plot
    with chromium() as browser, tab(browser) as page:
        page.set_content(f"<body>{format_time_plot(drawing)}{format_time_plot_assets()}</body>")
        box = page.locator('.tp-panel[data-panel="latency of checkout"] .u-over').bounding_box()
        page.mouse.move(box["x"] + box["width"] * 26 / record.end_s, box["y"] + 20)
        reading = page.locator('.tp-reading[data-panel="latency of checkout"] .tp-value').inner_text()
    assert reading.endswith(" s")
    assert 2 < float(reading.split()[0]) < 7


def _run_own_load(tmp_path, runs):
    (tmp_path / "own.py").write_text(OWN_LOAD, encoding="utf-8")
    (tmp_path / "own.yaml").write_text(
        "{name: own, duration: 12s, cluster: {racks: 1, machines_per_rack: 1},"
        ' load: [{kind: "own.py:Own", start: 1s, arrival: {kind: constant, rate: 50/s}}]}',
        encoding="utf-8",
    )
    return feitian_sim.run(tmp_path / "own.yaml", output=tmp_path, runs=runs, jobs=1, figures=False)


@pytest.mark.slow
def test_the_values_of_a_plugin_are_drawn_as_they_were_recorded(tmp_path):
    results = _run_own_load(tmp_path, runs=1)
    recorded = results.table("plugin.sample").query("name == 'balance'")
    drawing = results.plot("plugin-metrics")
    dots = drawing.data().query("panel == 'balance'")
    assert list(zip(dots.x, dots.y, strict=True)) == list(zip(recorded.time_s, recorded.value, strict=True))
    axes = next(axes for axes in drawing.figure.axes if axes.get_ylabel() == "balance")
    assert set(axes.lines[0].get_ydata()) == {3, 0, -1}


def test_thinning_of_values_keeps_the_extremes_and_a_rare_value():
    values = np.tile([0.0, 50.0], 50_000)
    values[[123, 45_678, 90_000]] = [-7, 20, 51]
    dots = place_value_dots(Series(np.linspace(0, 10, len(values)), values), duration_s=10)
    assert len(dots.series.x) < 5000
    assert set(dots.series.y) == {-7, 0, 20, 50, 51}
    assert "100,000" in dots.format_label("gap")


@pytest.mark.slow
def test_the_mean_latency_of_a_plugin_is_labelled_and_has_gaps_where_nothing_was_recorded(tmp_path):
    drawing = _run_own_load(tmp_path, runs=2).plot("plugin-metrics")
    assert all(panel.label.startswith("mean") for panel in drawing.time_plot.panels)
    steps = _read_series(drawing, "answer_s", "run")
    is_silent = (steps.x < 1) | steps.x.between(4.05, 7.95)
    assert steps.y[is_silent].isna().all()
    assert steps.y.dropna().to_numpy() == pytest.approx(0.05)
    assert np.diff(steps.x)[steps.y.isna()[:-1]].sum() == pytest.approx(1.05 + 4, abs=0.05)
    # A level holds until the next value.
    assert set(_read_series(drawing, "queue_length", "run").query("x > 1.1").y) == {3}


def test_outcomes_have_their_own_dots():
    fault = Trigger(name="crash", effect=Effect.FAULT, kind="machine-crash", text="", start_s=5.0, end_s=None)
    failed = np.array([False, False, True, False])
    requests = create_requests(np.array([1.0, 4, 6, 3]), np.array([2.0, 7, 8, 10]), duration_s=10, failed=failed)
    dots = {
        outcome: (own.series.x.tolist(), own.series.y.tolist()) for outcome, own in place_dots(requests, [fault]).items()
    }
    assert dots == {
        RequestOutcome.SUCCEEDED: ([1, 5], [1, 3]),
        RequestOutcome.FAILED: ([6], [2]),
        RequestOutcome.OPEN: ([5], [7]),
    }


@pytest.mark.slow
def test_thinning_keeps_the_slowest_the_failed_and_a_rare_mode():
    rng = np.random.default_rng(1)
    start_s = np.linspace(0, 99, 200_000)
    latency_s = rng.lognormal(np.log(0.01), 0.3, len(start_s))
    latency_s[123_456] = 1e-5
    failed = np.arange(len(start_s)) % 5000 == 7
    dots = place_dots(create_requests(start_s, start_s + latency_s, duration_s=100, failed=failed), ())
    kept = dots[RequestOutcome.SUCCEEDED].series
    assert len(kept.x) < 6000
    assert dots[RequestOutcome.FAILED].series.x.tolist() == start_s[failed].tolist()
    assert kept.y.min() == pytest.approx(1e-5)
    for second in range(99):
        slowest_s = latency_s[~failed & (start_s // 1 == second)].max()
        assert kept.y[kept.x // 1 == second].max() == pytest.approx(slowest_s)
