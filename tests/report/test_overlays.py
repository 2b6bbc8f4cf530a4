"""Figures that compare variants: their numbers, their labels, and the choices of the caller."""

import json
import re
from pathlib import Path

import numpy as np
import pytest
from matplotlib.colors import to_rgb
from matplotlib.figure import Figure

import feitian_sim
from feitian_sim.cli.main import invoke
from feitian_sim.kernel import ScenarioError
from feitian_sim.kernel.measures.metric import AtLeast, Durations
from feitian_sim.report.data.curves import Quantiles
from feitian_sim.report.data.series import Series, average_steps
from feitian_sim.report.figures.drawing.style import FAULT_SHADES, POLICY_STYLES, SHADE_ALPHA, VARIANTS
from feitian_sim.report.figures.study import overlays
from feitian_sim.report.figures.study.comparison import Compared, list_metric_pairs

RESPONSE = "workloads.request_response_s"
QUEUE = {
    "name": "queue",
    "duration": "30s",
    "warmup": "2s",
    "cluster": {"racks": 1, "machines_per_rack": 2, "machine": {"cores": 1}},
    "load": [
        {
            "kind": "requests",
            "name": "users",
            "arrival": {"kind": "poisson", "rate": "10/s"},
            "service": {"kind": "exponential", "mean": "10ms"},
        }
    ],
    "faults": [{"kind": "machine-crash", "at": "10s", "duration": "5s", "target": {"machine": "r0/m1"}}],
    "show": [f"{RESPONSE}.p99"],
}


@pytest.fixture(scope="module")
def swept(tmp_path_factory: pytest.TempPathFactory):
    rates = {"load[0].arrival.rate": ["600/m", "40/s"]}
    return feitian_sim.load(
        feitian_sim.sweep(QUEUE, rates, runs=5, output=tmp_path_factory.mktemp("q")).attrs["directory"]
    )


@pytest.mark.slow
def test_distributions_pass_through_the_table_with_its_intervals(swept):
    row = next(row for row in swept.document["points"][1]["metrics"] if row["name"] == f"{RESPONSE}.p99")
    expected = pytest.approx([row["value"], *row["interval"]])
    for name, share in (("latency-cdf", 0.99), ("latency-tail", 0.01)):
        (point,) = (at for at in swept.plot(name).rows if at[1] == "40/s" and at[4] == share)
        assert [point[2], *point[6:]] == expected
    slow, fast = swept.plot("latency-throughput", panels="users p99").rows
    assert [fast[4], *fast[6:]] == expected
    # An M/M/1 queue below saturation serves its arrivals.
    assert [slow[2], fast[2]] == pytest.approx([10, 40], rel=0.1)


@pytest.mark.slow
def test_the_throughput_beside_a_latency_leaves_out_the_warm_up(tmp_path: Path):
    """The only server is down for 8 s of the warm-up of 10 s. Over the whole run, it answers 40 % less."""
    crash = {"kind": "machine-crash", "at": "1s", "duration": "8s", "target": {"machine": "r0/m0"}}
    scenario = QUEUE | {"duration": "20s", "warmup": "10s", "faults": [crash]}
    table = feitian_sim.sweep(scenario, {"load[0].arrival.rate": ["20/s", "40/s"]}, output=tmp_path)
    slow, fast = feitian_sim.load(table.attrs["directory"]).plot("latency-throughput", panels="users p99").rows
    assert [slow[2], fast[2]] == pytest.approx([20, 40], rel=0.15)


@pytest.mark.slow
def test_labels_have_names_and_units(swept):
    drawing = swept.plot("throughput", 3.3)
    (axes,) = drawing.axes
    legend = axes.get_legend()
    assert [text.get_text() for text in (legend.get_title(), *legend.get_texts())] == [
        "arrival rate",
        "10/s",
        "40/s",
    ]
    assert (axes.get_ylabel(), drawing.get_figwidth()) == ("throughput of users (req/s)", 3.3)
    assert ("marks", "r0/m1 crash", 10, "s", None, "s", 10, 15) in drawing.rows
    (axes,) = swept.plot("sweep").axes
    assert axes.get_xlabel() == "arrival rate (1/s)"


@pytest.mark.slow
@pytest.mark.parametrize(("names", "title"), [({"40/s": "Day"}, "arrival rate"), ({"600/m": "Night", "40/s": "Day"}, "")])
def test_a_legend_names_the_key_unless_the_user_has_named_all_values(swept, names: dict[str, str], title: str):
    (axes,) = swept.plot("throughput", names=names).axes
    assert axes.get_legend().get_title().get_text() == title


@pytest.mark.slow
def test_the_axes_cut_no_marker_of_a_curve(tmp_path: Path):
    """The only server is down for most of the run, so the throughput is zero there."""
    crash = {"kind": "machine-crash", "at": "1s", "duration": "8s", "target": {"machine": "r0/m0"}}
    cluster = {"racks": 1, "machines_per_rack": 1, "machine": {"cores": 1}}
    scenario = QUEUE | {"duration": "10s", "warmup": "0s", "cluster": cluster, "faults": [crash]}
    scenario["show"] = ["workloads.request_wait_s.mean"]
    table = feitian_sim.sweep(scenario, {"load[0].arrival.rate": ["20/s", "40/s"]}, output=tmp_path)
    results = feitian_sim.load(table.attrs["directory"])
    for name in ("throughput", "cdf"):
        (axes,) = results.plot(name).axes
        marked = [np.asarray(line.get_ydata())[line.get_markevery()] for line in axes.lines if line.get_label()[0] != "_"]
        assert len(marked) == 2
        assert all(len(heights) and heights.min() > 0 for heights in marked)


@pytest.mark.slow
@pytest.mark.parametrize("name", ["throughput", "latency-tail", "latency-throughput", "sweep"])
def test_a_figure_goes_into_the_callers_axes(swept, name: str):
    figure = Figure(figsize=(6, 2))
    left, right = figure.subplots(1, 2)
    drawing = swept.plot(name, ax=right)
    assert (bool(left.lines), bool(right.lines), bool(drawing.rows)) == (False, True, True)
    assert (right.get_xlabel()[-1], list(figure.get_size_inches()), figure.legends) == (")", [6, 2], [])


@pytest.mark.slow
@pytest.mark.rendered
def test_the_callers_figure_is_saved_with_the_chosen_data(swept, tmp_path: Path):
    drawing = swept.plot("latency-cdf", ax=Figure(figsize=(5, 2)).subplots(), variants=["40/s"])
    pdf, data = drawing.save(str(tmp_path), ["pdf"])
    assert b"/MediaBox [ 0 0 360 144 ]" in pdf.read_bytes()
    assert {line.split(",")[1] for line in data.read_text().splitlines()} == {"series", "40/s"}


@pytest.mark.parametrize(
    ("name", "options", "message"),
    [
        ("completion", {}, "no job was submitted"),
        ("pie", {}, "figures: sweep, recovery"),
        ("throughput", {"panels": "others"}, r"\(panels: users\)"),
        ("throughput", {"variants": ["1/s"]}, r"\(variants: 600/m; 40/s\)"),
        ("throughput", {"ax": Figure().subplots(2)}, "one for each panel"),
        ("sweep", {"variants": ["40/s"]}, "shows all variants"),
    ],
)
def test_a_wrong_choice_is_explained(swept, name: str, options: dict, message: str):
    with pytest.raises(ScenarioError, match=message):
        swept.plot(name, **options)


@pytest.mark.rendered
@pytest.mark.slow
def test_the_report_has_the_figures_and_the_reasons(swept, capsys):
    invoke(["report", str(swept.directory)])
    capsys.readouterr()
    invoke(["report", "--format", "pdf", "--width", "3", str(swept.directory)])
    assert "latency-cdf.pdf" in capsys.readouterr().out
    page = (swept.directory / "report.html").read_text()
    names = re.findall(r'<figure id="figure-([\w-]+)"', page)
    assert names == ["sweep", "recovery", "latency", "latency-throughput", "latency-cdf", "latency-tail"]
    assert "recovery-curves (nothing was repaired)" in page
    assert "figures/throughput.svg" in page
    for name in (*names, "throughput"):
        assert b"/MediaBox [ 0 0 216 " in (swept.directory / "figures" / f"{name}.pdf").read_bytes()


@pytest.mark.slow
def test_a_sweep_of_words_draws_bars(tmp_path: Path):
    table = feitian_sim.sweep(QUEUE, {"load[0].machine": ["r0/m0", "r0/m1"]}, output=tmp_path)
    drawing = feitian_sim.load(table.attrs["directory"]).plot("sweep")
    assert [(row[1], row[4]) for row in drawing.rows] == list(
        table[table["metric"] == f"{RESPONSE}.p99"][["load[0].machine", "value"]].itertuples(index=False, name=None)
    )


def test_a_band_is_students_interval():
    series = average_steps([Series(np.array([0.0, 1.0]), np.full(2, value)) for value in (9.0, 9.0, 10.0, 11.0, 11.0)])
    # t(0.975, 4) = 2.776, and the standard error is 1 / sqrt(5).
    assert [series.low[0], series.y[0], series.high[0]] == pytest.approx([8.758, 10, 11.242], abs=1e-3)


def test_a_mean_of_percentiles_leaves_out_the_runs_that_were_idle():
    x = np.array([1.0, 3.0])
    series = average_steps(
        [Series(x, np.array(y)) for y in ([9.0, np.nan], [9.0, 4.0], [10.0, 4.0], [11.0, 6.0], [11.0, 6.0])]
    )
    # The second mean is of four runs, so it has no interval.
    assert [*series.y, *series.high] == pytest.approx([10, 5, 11.242, np.nan], abs=1e-3, nan_ok=True)


def test_a_cdf_ends_below_the_failed_share():
    sample = Durations(np.arange(1.0, 81)).with_failures(np.zeros(1), np.array([20]))
    series, is_bound = overlays._trace_distribution([Quantiles.of(sample)], is_tail=False)
    assert (series.y[-1], series.x[-1], series.x[50]) == pytest.approx((0.8, 80, 50.5))
    assert np.flatnonzero(is_bound).tolist() == [80]


@pytest.mark.parametrize(("count", "tolerance"), [(500, 1e-9), (50_000, 3e-3)])
def test_many_quantiles_equal_single_ones(count: int, tolerance: float):
    draw = np.random.default_rng(1).exponential
    sample, shares = Durations(draw(size=count), 4 + draw(size=3), draw(size=9)), np.array([0.3, 0.5, 0.99, 0.9999, 1])
    values, is_bound = sample.quantiles(shares)
    singles = list(map(sample.quantile, shares))
    assert values.tolist() == pytest.approx(singles, rel=tolerance)
    assert is_bound.tolist() == [isinstance(value, AtLeast) for value in singles]


def test_lines_differ_without_colour_and_stand_out_from_shading():
    def measure_luminance(colour) -> float:
        """By WCAG 2.2, with its offset for contrast ratios."""
        rgb = np.array(to_rgb(colour))
        return 0.05 + np.where(rgb < 0.04045, rgb / 12.92, ((rgb + 0.055) / 1.055) ** 2.4) @ [0.2126, 0.7152, 0.0722]

    assert len({line.marker for line in VARIANTS}) == len({(line.dash, line.width) for line in VARIANTS}) == len(VARIANTS)
    lightest = max(measure_luminance(line.colour) for line in (*VARIANTS, *POLICY_STYLES.values()))
    for shade in FAULT_SHADES:
        assert measure_luminance(tuple(1 - SHADE_ALPHA * (1 - np.array(to_rgb(shade))))) / lightest >= 3


def test_metrics_are_paired_in_the_order_of_the_table_if_they_differ(tmp_path: Path):
    rows = [
        {
            "name": name,
            "better": "lower",
            "variants": {"a": {"value": 1, "runs": 1}, "b": {"value": value, "runs": 1}},
        }
        for name, value in (("time", 2), ("not named", 5), ("equal", 1), ("cost", 3), ("odd", 4))
    ]
    (tmp_path / "comparison.json").write_text(
        json.dumps(
            {
                "selected": [],
                "goals": [row["name"] for row in rows],
                "show": ["cost", "equal", "time", "odd"],
                "metrics": rows,
            }
        )
    )
    assert list_metric_pairs(Compared(tmp_path)) == [(rows[3], rows[0])]
