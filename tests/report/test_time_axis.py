"""Figures over time: the marks of faults, the range of the axis, the width of bins, and gaps where nothing succeeded."""

import csv
from itertools import combinations
from types import SimpleNamespace

import numpy as np
import pytest

import feitian_sim
from feitian_sim.cli.main import invoke
from feitian_sim.kernel import ScenarioError
from feitian_sim.kernel.measures.incident import Effect, Period, Timeline, Trigger
from feitian_sim.report.data.latencies import trace_percentiles
from feitian_sim.report.data.series import Series, compute_edges, count_per_window, divide_evenly, find_cuts_s
from feitian_sim.report.figures.drawing.builder import FigureBuilder
from feitian_sim.report.figures.drawing.style import CYCLE
from feitian_sim.report.figures.drawing.time_axis import draw_time_axis
from feitian_sim.report.figures.drawing.time_plot import SpanKind
from feitian_sim.report.figures.drawing.units import Scale
from tests.support.report.curves import create_requests

#: Two of three servers are down from 10.5 s to 31.5 s.
OUTAGE = {
    "name": "outage",
    "duration": "44s",
    "cluster": {"racks": 3, "machines_per_rack": 1},
    "nuwa": {"servers": 3},
    "load": [{"kind": "nuwa", "name": "writers", "ratios": {"put": 1}, "arrival": {"kind": "poisson", "rate": "10/s"}}],
    "faults": [
        {
            "kind": "process-kill",
            "at": "10.5s",
            "restart_after": "21s",
            "target": {"role": "nuwa.server", "mode": "fixed", "value": 2},
        }
    ],
}


@pytest.fixture(scope="module")
def outage(tmp_path_factory):
    return feitian_sim.run(OUTAGE, output=tmp_path_factory.mktemp("outage"), jobs=1)


def _create_fault(start_s, end_s, name="r3/m2 crash", kind="machine-crash"):
    return Trigger(name=name, effect=Effect.FAULT, kind=kind, text="", start_s=start_s, end_s=end_s)


def _fit_edges(width_s, times_s, triggers=()):
    return divide_evenly(find_cuts_s(100.0, width_s, triggers, times_s), width_s)


def _draw(triggers, periods=(), active_until_s=100.0):
    builder = FigureBuilder([1.5], 3.3)
    panel = builder.add_panel("a", Scale(1.0, "s"), Scale(1.0, ""), "chunks")
    panel.draw_line("a", Series(np.array([0, active_until_s, 100.0]), np.array([1.0, 0, 0])), CYCLE[0], steps=True)
    timeline = Timeline(triggers=tuple(triggers), periods=tuple(periods))
    draw_time_axis(builder, SimpleNamespace(duration_s=100.0, warmup_s=0.0), timeline)
    return builder.finish("a", "", "")


def _list_marks(axes, dash):
    """Return the visible lines above a panel that have this dash pattern."""
    return [line for line in axes.lines if line.get_visible() and not line.get_clip_on() and line.get_linestyle() == dash]


@pytest.mark.slow
def test_latency_has_a_gap_while_every_request_fails(outage):
    for line in outage.plot("latency").time_plot.panels[-1].lines:
        is_inside = (line.series.x > 15) & (line.series.x < 30)
        assert is_inside.any()
        assert np.isnan(line.series.y[is_inside]).all()
        assert np.isfinite(line.series.y[[0, -1]]).all()


@pytest.mark.parametrize("percent", [50, 99, 100])
@pytest.mark.parametrize("failure_count", [1, 500])
@pytest.mark.parametrize("weight", [1, 40])
def test_a_bin_of_failures_has_no_latency(percent, failure_count, weight):
    end_s = np.concatenate([np.linspace(1, 9, 200), np.linspace(11, 19, failure_count), np.linspace(21, 29, 200)])
    failed = (end_s > 10) & (end_s < 20)
    requests = create_requests(end_s - 0.01, end_s, duration_s=30, failed=failed, weight=weight)
    curve = trace_percentiles(requests, compute_edges(30, 10), ())[percent]
    assert curve.y[:-1] == pytest.approx([0.01, np.nan, 0.01], nan_ok=True)
    assert not curve.is_bound.any()


def test_the_throughput_is_zero_for_as_long_as_nothing_succeeds(outage):
    operations = outage.table("nuwa.operation")
    times_s = operations["time_s"][operations["owner"].str.startswith("writers-") & (operations["error"] == "")]
    series = outage.plot("throughput").time_plot.panels[0].lines[0].series
    # The stall starts with the fault, and not with the last answer before it.
    assert series.x[series.y == 0][0] == 10.5
    assert np.diff(series.x)[series.y[:-1] == 0].sum() == pytest.approx(times_s[times_s > 11].min() - 10.5)


@pytest.mark.parametrize("stalls_s", [[(61, 68)], [(0, 7), (93, 100)], [(20.5, 27.5), (27.6, 34)], [(40.2, 42.2)]])
@pytest.mark.parametrize("width_s", [2, 5])
def test_a_stall_keeps_its_length_and_causes_no_spike(stalls_s, width_s):
    times_s = np.arange(0, 100, 0.05)
    for start_s, end_s in stalls_s:
        times_s = times_s[(times_s < start_s) | (times_s > end_s)]
    windows = _fit_edges(width_s, times_s)
    rates = count_per_window(times_s, windows) / np.diff(windows)
    lost_s = 0.2 if len(stalls_s) == 1 else width_s / 2 + 0.2
    assert np.diff(windows)[rates == 0].sum() == pytest.approx(np.diff(stalls_s).sum(), abs=lost_s)
    assert rates.max() <= 21


@pytest.mark.parametrize("resume_s", [75, 200], ids=["stall", "end of the load"])
def test_bursts_of_answers_cause_no_spike_before_a_pause(resume_s):
    """Eight clients get their answers at about the same time, twice a second."""
    times_s = (np.arange(0.1, 100, 0.5)[:, None] + 0.003 * np.arange(8)).ravel()
    times_s = times_s[(times_s < 60) | (times_s > resume_s)]
    windows = _fit_edges(2, times_s)
    rates = count_per_window(times_s, windows) / np.diff(windows)
    assert rates[windows[:-1] < 59] == pytest.approx(16, rel=0.05)


@pytest.mark.parametrize("last_answer_s", [41.2, 41.301], ids=["before the fault", "after the fault"])
def test_bins_end_at_faults_and_stalls_and_are_equally_wide_in_between(last_answer_s):
    times_s = np.concatenate([np.arange(0, 41.15, 0.1), [last_answer_s], np.arange(50.7, 100, 0.1)])
    windows = _fit_edges(5, times_s, [_create_fault(41.3, 77.7)])
    assert windows[:9] == pytest.approx(np.linspace(0, 41.3, 9))
    assert windows[windows > 50] == pytest.approx([*np.linspace(50.7, 77.7, 6), *np.linspace(77.7, 100, 5)[1:]])
    assert (count_per_window(times_s, windows) / np.diff(windows)).max() < 10.5


def test_a_backlog_just_before_a_cut_causes_no_unbounded_spike():
    times_s = np.concatenate([np.arange(0, 40, 0.1), np.full(100, 49.999), np.arange(50, 100, 0.1)])
    windows = _fit_edges(5, times_s, [_create_fault(40.0, 50.0)])
    assert (count_per_window(times_s, windows) / np.diff(windows)).max() <= 100 / 2.5


def test_faults_in_quick_succession_make_no_narrow_bins():
    faults = [_create_fault(start_s, start_s + 0.01) for start_s in (33.0, 33.001, 33.5)]
    windows = _fit_edges(5, np.arange(0, 100, 0.1), faults)
    assert 33.0 in windows
    assert np.diff(windows).min() > 4


def test_random_arrivals_keep_regular_bins():
    times_s = np.sort(np.random.default_rng(1).uniform(0, 100, 300))
    assert _fit_edges(2, times_s).tolist() == compute_edges(100, 2).tolist()


def test_a_permanent_fault_is_a_named_line_and_its_repair_is_shaded():
    repair = Period(system="pangu", state="repair", effect=Effect.REPAIR, start_s=20.0, end_s=50.0)
    drawing = _draw([_create_fault(10.0, None, "r3 lost")], [repair], active_until_s=50.0)
    spans = [(span.kind, span.label, span.start_s) for span in drawing.time_plot.spans]
    assert spans == [(SpanKind.LINE, "r3 lost", 10), (SpanKind.SHADED, "repair", 20)]
    assert [text.get_text() for text in drawing.axes[0].texts] == ["r3 lost", "repair"]
    assert [(shade.get_x(), shade.get_width()) for shade in drawing.axes[0].patches] == [(20, 30)]
    assert 50 < drawing.time_plot.end_s < 60


@pytest.mark.parametrize(("end_s", "least_s", "most_s"), [(15.0, 30, 35), (60.0, 60, 70), (None, 100, 100)])
def test_the_axis_ends_soon_after_the_last_line_or_fault(end_s, least_s, most_s):
    assert least_s <= _draw([_create_fault(10.0, end_s)], active_until_s=30.0).axes[0].get_xlim()[1] <= most_s


@pytest.mark.parametrize(("count", "kind", "names"), [(10, SpanKind.SHADED, 10), (11, SpanKind.TICK, 0)])
def test_more_than_ten_faults_are_ticks(count, kind, names):
    drawing = _draw([_create_fault(9.0 * number, 9.0 * number + 1) for number in range(count)])
    assert [span.kind for span in drawing.time_plot.spans] == [kind] * count
    assert len(drawing.axes[0].texts) == len(drawing.axes[0].patches) == names


@pytest.mark.parametrize("windows_s", [[(10, 50), (20, 50), (30, 40)], [(5, 6), (7, 8), (80, 81), (97, 99), (99, None)]])
def test_names_of_faults_cross_neither_each_other_nor_the_plot(windows_s):
    drawing = _draw([_create_fault(start_s, end_s, f"r3/m{start_s} crash") for start_s, end_s in windows_s])
    (axes,) = drawing.axes
    boxes = [text.get_window_extent() for text in axes.texts]
    bars = [line.get_window_extent() for line in _list_marks(axes, "-") if line.get_marker() == "None"]
    assert len(boxes) == len(windows_s)
    assert not any(first.overlaps(second) for first, second in combinations([*boxes, axes.bbox], 2))
    assert not any(box.overlaps(bar) for box in boxes for bar in bars)
    assert all(drawing.bbox.contains(box.x1, box.y1) for box in boxes)


def test_crowded_faults_of_one_name_share_a_row():
    """The six kills of the example nuwa/leader-failover, whose names took five rows."""
    follower = "Nuwa follower crashes"
    leader = "Nuwa leader crashes"
    names = [follower, follower, leader, follower, follower, leader]
    drawing = _draw([_create_fault(14.0 * number, 14.0 * number + 8, name) for number, name in enumerate(names, 1)])
    (axes,) = drawing.axes
    heights = {text.get_text(): text.get_window_extent().y0 for text in axes.texts if text.get_visible()}
    assert sum(text.get_visible() for text in axes.texts) == 2
    bar_heights = [bar.get_window_extent().y0 for bar in _list_marks(axes, "-")]
    # The name of a bar is the lowest one above it.
    assert [min((y, name) for name, y in heights.items() if y > bar_y)[1] for bar_y in bar_heights] == names
    links = np.array([link.get_xdata() for link in _list_marks(axes, ":")])
    assert links == pytest.approx(np.array([[0.14, 0.70], [0.42, 0.84]]))


@pytest.mark.parametrize("windows_s", [[(5, 10), (60, 70)], [(10, 50), (20, 60)]], ids=["with room", "overlapping"])
def test_other_faults_of_one_name_are_each_named(windows_s):
    (axes,) = _draw([_create_fault(start_s, end_s) for start_s, end_s in windows_s]).axes
    assert [text.get_visible() for text in axes.texts] == [True, True]
    assert not _list_marks(axes, ":")


def test_a_long_name_of_a_fault_is_wrapped_and_not_cut():
    name = "power loss of the racks r0, r1 and r2 (the variant with a second power feed for each rack)"
    drawing = _draw([_create_fault(50.0, 60.0, name)])
    (text,) = drawing.axes[0].texts
    assert text.get_text().split() == name.split()
    assert drawing.bbox.count_contains(text.get_window_extent().corners()) == 4


def test_python_sets_the_time_range_and_the_bins(outage):
    record = outage.plot("throughput", start_s=5, end_s=20, bin_s=4).time_plot
    assert (record.start_s, record.end_s) == (5, 20)
    assert set(np.diff(record.panels[0].lines[0].series.x)) == {4}


@pytest.mark.parametrize(
    ("name", "options", "message"),
    [
        ("latency", {"start_s": 20, "end_s": 10}, "start_s is 20"),
        ("latency", {"start_s": "5s"}, "start_s is '5s'"),
        ("latency", {"end_s": float("nan")}, "end_s is nan"),
        ("latency", {"start_s": 44}, "the run ends at 44 s"),
        ("latency", {"end_s": 45}, "the run ends at 44 s"),
        ("latency", {"bin_s": 1e-6}, "too short"),
        ("latency-cdf", {"end_s": 10}, "no axis of simulated time"),
    ],
)
def test_a_wrong_time_is_explained(outage, name, options, message):
    with pytest.raises(ScenarioError, match=message):
        outage.plot(name, **options)


@pytest.mark.slow
def test_the_command_sets_the_time_range_and_the_bins(outage, capsys):
    folder = outage.directory
    assert invoke(["report", str(folder), "--format=svg", "--to=8s", "--bin=4s"]) == 0
    rows = list(csv.DictReader((folder / "figures/throughput.csv").read_text(encoding="utf-8").splitlines()))
    # The fault starts after the range, so it has no row.
    assert [float(row["x"]) for row in rows if row["series"] != "no fault"] == list(range(0, 45, 4))
    for options, message in (
        (["--from=9s", "--to=8s"], "--to is 8s"),
        (["--bin=0s"], "--bin is 0"),
        (["--to=1m"], "44 s"),
    ):
        assert invoke(["report", str(folder), *options]) != 0
        assert message in capsys.readouterr().err
