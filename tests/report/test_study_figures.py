"""The main figure and the recovery figure of sweeps and comparisons, checked against their tables."""

from pathlib import Path
from typing import Any

import numpy as np
import pytest
from matplotlib.text import Text

import feitian_sim
from feitian_sim.kernel import ScenarioError
from feitian_sim.report.build import build_report
from feitian_sim.report.data.series import hold_latest
from feitian_sim.report.figures.drawing.builder import Drawing
from feitian_sim.report.figures.drawing.time_plot import SpanKind
from feitian_sim.report.figures.drawing.units import share_scale

RESPONSE = "workloads.request_response_s"
LONG_NAME = "two cores on each machine, as proposed for the next generation"
QUEUE = {
    "name": "queue",
    "duration": "10s",
    "cluster": {"racks": 1, "machines_per_rack": 2, "machine": {"cores": 1}},
    "load": [
        {
            "kind": "requests",
            "name": "users",
            "arrival": {"kind": "poisson", "rate": "8/s"},
            "service": {"kind": "exponential", "mean": "100ms"},
        }
    ],
}
CORES = {"one core": {}, LONG_NAME: {"cluster.machine.cores": 2}}
MEAN = "load[0].service.mean"


def crash(at: str) -> dict[str, Any]:
    return {"faults": [{"kind": "machine-crash", "at": at, "duration": "2s", "target": {"machine": "r0/m1"}}]}


def sweep(scenario: dict[str, Any], output: Path) -> Any:
    return feitian_sim.load(feitian_sim.sweep(scenario, output=output).attrs["directory"])


def list_texts(drawing: Drawing) -> list[str]:
    return [" ".join(text.get_text().split()) for text in drawing.findobj(Text)]


def list_panels(drawing: Drawing) -> list[str]:
    return list(dict.fromkeys(row[0] for row in drawing.rows))


def list_cut_texts(drawing: Drawing) -> list[str]:
    """Return the titles and names that leave the figure, and the titles that touch another."""
    titles = [text for axes in drawing.axes for text in (*axes.texts, axes._left_title) if text.get_text()]
    names = [label for axes in drawing.axes[:1] if axes.patches for label in axes.get_yticklabels()]
    boxes = {text: text.get_window_extent() for text in (*titles, *names)}
    return [
        text.get_text()
        for text, box in boxes.items()
        if box.x0 < 0 or box.x1 > drawing.bbox.x1 or box.count_overlaps(list(boxes.values())) > 1
    ]


@pytest.mark.slow
def test_the_main_figure_has_the_summary_that_varies_and_the_workloads_results(tmp_path: Path):
    """Arrivals do not depend on the service time, and no request fails. A run has about 160 requests."""
    results = sweep(QUEUE | {"duration": "20s", "sweep": {MEAN: ["100us", "200us", "4ms"]}}, tmp_path)
    drawing = results.plot()
    assert list_panels(drawing) == [
        "workloads.request_wait_s.mean",
        f"{RESPONSE}.mean",
        "workloads.failed_count[users]",
        "workloads.requests_per_s[users]",
        "workloads.latency_s[users].p99",
    ]
    assert "Workload users: p99 latency (ms)" in list_texts(drawing)
    assert {axes.get_xlim()[0] for axes in drawing.axes if axes.lines} == {0}
    assert {axes.get_ylim()[0] for axes in drawing.axes if axes.get_yscale() == "linear"} == {0}


@pytest.mark.release
def test_two_runs_have_no_bands_and_no_quantity_is_shown_twice(tmp_path: Path):
    scenario = {
        "name": "repair",
        "duration": "30s",
        "runs": 2,
        "cluster": {"racks": 4, "machines_per_rack": 1, "machine": {"disks": 1}},
        "pangu": {"repair": {"delay": "0s"}, "dataset": {"bytes": "256MiB"}},
        "load": [{"kind": "read", "name": "readers", "read_size": "1MiB", "arrival": {"kind": "poisson", "rate": "2/s"}}],
        "faults": [{"kind": "machine-loss", "at": "5s", "target": {"machine": "r3/m0"}}],
        "variants": {
            "short": {"pangu.heartbeat.timeout": "10s"},
            "long": {"pangu.heartbeat.timeout": "15s", "load[0].arrival.rate": "6/s"},
        },
    }
    results = sweep(scenario, tmp_path)
    gallery = build_report(results.directory).draw(None)
    # The bytes that Pangu reads are the workload's requests in another unit.
    assert list_panels(gallery.drawings[0]) == [
        "pangu.time_at_risk_s",
        "workloads.failed_count[readers]",
        "workloads.requests_per_s[readers]",
        "workloads.latency_s[readers].p99",
    ]
    assert [row["label"] for row in results.document["rows"] if "degraded" in row["label"]] == ["Time degraded"]
    assert gallery.repeated == {"throughput": "recovery"}
    for drawing in gallery.drawings:
        assert [row for row in drawing.rows if row[0] not in ("marks", "states") and row[6] is not None] == []
        assert "interval" not in drawing.caption
    # About 60 and 180 requests.
    assert sum(text.endswith("\N{DAGGER}") for text in list_texts(gallery.drawings[0])) == 1


@pytest.mark.slow
def test_faults_have_no_panel_and_a_p99_of_few_requests_is_marked(tmp_path: Path):
    drawing = sweep(QUEUE | {"duration": "5s", "variants": {"crash": crash("2s"), "none": {}}}, tmp_path).plot()
    assert list_panels(drawing) == [
        "workloads.failed_count[users]",
        "workloads.requests_per_s[users]",
        "workloads.latency_s[users].p99",
    ]
    assert any("p99 latency\N{DAGGER}" in text.replace("\n", " ") for text in list_texts(drawing))


@pytest.mark.slow
@pytest.mark.parametrize("rates", [["0.1/s", "8/s"], {"rare": "0.1/s", "busy": "8/s"}], ids=["line", "bars"])
def test_a_mean_over_only_some_runs_has_a_footnote(tmp_path: Path, rates: Any):
    """At 0.1 requests per second, a run of 7 s has no request with a probability of one half."""
    key = "load[0].arrival.rate"
    scenario = QUEUE | {"duration": "7s", "runs": 6, "show": [f"{RESPONSE}.mean"]}
    if isinstance(rates, list):
        scenario["sweep"] = {key: rates}
    else:
        scenario["variants"] = {name: {key: rate} for name, rate in rates.items()}
    texts = list_texts(sweep(scenario, tmp_path).plot())
    assert sum(text.endswith("*") for text in texts) == 1
    assert any(text.startswith("* ") and "runs" in text for text in texts)
    assert "95 % interval" in texts


@pytest.mark.slow
def test_show_chooses_the_panels_that_vary(tmp_path: Path):
    scenario = QUEUE | {"show": ["faults.injected_count", f"{RESPONSE}.p99"], "variants": CORES}
    drawing = sweep(scenario, tmp_path).plot("sweep")
    assert [row[:2] for row in drawing.rows] == [(f"{RESPONSE}.p99", name) for name in CORES]
    assert LONG_NAME in list_texts(drawing)


@pytest.mark.slow
def test_a_comparison_has_bars_with_its_values_under_each_condition(tmp_path: Path):
    scenario = QUEUE | {"variants": CORES, "conditions": {"early": crash("2s"), "late": crash("6s")}}
    results = feitian_sim.compare(scenario, runs=1, output=tmp_path)
    name = "workloads.latency_s[users].p50"
    drawing = results.plot("sweep", panels=name)
    expected = dict(results.values(name))
    assert {row[1]: row[4] for row in drawing.rows} == expected
    assert drawing.axes[0].get_xlabel().endswith("(ms)")
    widths_s = sorted(bar.get_width() / 1000 for bar in drawing.axes[0].patches)
    assert widths_s == pytest.approx(sorted(expected.values()))
    assert {"Early", "Late", *CORES} <= set(list_texts(drawing))


@pytest.mark.slow
def test_faults_are_marked_with_the_variants_that_have_them(tmp_path: Path):
    results = sweep(QUEUE | {"variants": {"early": crash("2s"), "late": crash("6s"), "never": {}}}, tmp_path)
    record = results.plot("recovery").time_plot
    spans = [span for span in record.spans if span.kind is SpanKind.SHADED]
    assert [(span.start_s, span.end_s, span.label.partition(" crash ")[2]) for span in spans] == [
        (2, 4, "(only in early)"),
        (6, 8, "(only in late)"),
    ]
    assert [[line.label for line in panel.lines] for panel in record.panels] == [["early", "late", "never"]]


@pytest.mark.release
@pytest.mark.parametrize("command", ["sweep", "compare"])
def test_a_study_leads_with_its_values_and_its_figures_fit(tmp_path: Path, command: str):
    scenario = QUEUE | crash("4s") | {"variants": CORES, "sweep": {MEAN: ["50ms", "2s"]} if command == "sweep" else {}}
    results = sweep(scenario, tmp_path) if command == "sweep" else feitian_sim.compare(scenario, runs=5, output=tmp_path)
    main, *others = build_report(results.directory).draw(None).drawings
    assert [drawing.name for drawing in (main, *others[:2])] == ["sweep", "recovery", "throughput"]
    assert main.get_figwidth() == max(drawing.get_figwidth() for drawing in (main, *others))
    assert [drawing.name for drawing in (main, *others) if len(drawing.caption.split()) >= 25] == []
    assert ("hollow: lower bound" if command == "sweep" else "95 % interval") in list_texts(main)
    assert list_cut_texts(main) + list_cut_texts(results.plot("sweep", 3.3)) == []


@pytest.mark.slow
def test_the_states_name_their_variants_even_without_a_panel_of_lines(tmp_path: Path):
    scenario = {
        "name": "election",
        "duration": "10s",
        "cluster": {"racks": 3, "machines_per_rack": 1},
        "nuwa": {"servers": 3},
        "variants": {
            name: {"faults": [{"kind": "machine-crash", "at": at, "target": {"leader": "nuwa.server"}}]}
            for name, at in {"early": "2s", "late": "6s"}.items()
        },
    }
    drawing = sweep(scenario, tmp_path).plot("recovery")
    assert len(drawing.figure.axes) == 1
    assert {"early", "late"} <= set(list_texts(drawing))
    assert "workloads" not in drawing.caption


@pytest.mark.release
def test_the_recovery_of_a_service_shows_the_outage_of_the_variant_that_has_one(tmp_path: Path):
    """A killed process is restarted at once. A machine without power is noticed only when its lease ends.

    Until then, OSS still answers reads from its expired copy of the bucket. A client stops at its first write.
    """
    fault = {"at": "10s", "target": {"role": "oss.server", "mode": "one"}}
    scenario = {
        "name": "objects",
        "duration": "30s",
        "cluster": {"racks": 4, "machines_per_rack": 3, "machine": {"disks": 2, "disk": "ssd-1tb"}},
        "pangu": {},
        "fuxi": {},
        "ots": {},
        "oss": {"servers": 4},
        "load": [{"kind": "objects", "name": "warp", "clients": 8, "think": "500ms", "size": "1MiB"}],
        "variants": {
            "power off": {"faults": [fault | {"kind": "machine-crash"}]},
            "stopped": {"faults": [fault | {"kind": "process-kill"}]},
        },
    }
    results = sweep(scenario, tmp_path)
    record = results.plot("recovery").time_plot
    (outage,) = (span for span in record.spans if "partitions unavailable" in span.label)
    (measured,) = (
        row["value"]
        for row in results.document["points"][0]["measurements"]
        if row["name"] == "outage.ots_partitions_unavailable_s"
    )
    assert (outage.kind, "power off" in outage.label) == (SpanKind.STRIP, True)
    assert outage.end_s - outage.start_s == pytest.approx(measured)
    (throughput,) = (panel for panel in record.panels if panel.name == "warp")
    times_s = np.linspace(outage.start_s, outage.end_s, 200)
    during = {line.label: hold_latest(line.series.x, line.series.y, times_s).mean() for line in throughput.lines}
    # Eight clients that think for 500 ms send up to 16 requests per second.
    assert during["stopped"] == pytest.approx(16, rel=0.1)
    assert during["power off"] < during["stopped"] / 2
    assert [span.start_s for span in record.spans if span.kind in (SpanKind.LINE, SpanKind.SHADED)].count(10) == 2


@pytest.mark.slow
def test_a_study_without_faults_has_no_recovery(tmp_path: Path):
    with pytest.raises(ScenarioError, match="no fault"):
        sweep(QUEUE | {"variants": CORES}, tmp_path).plot("recovery")


@pytest.mark.parametrize(("bytes_per_s", "unit"), [(2e9, "GB/s"), (3e8, "GB/s"), (8e5, "kB/s"), (0.0, "GB/s")])
def test_panels_share_a_unit_only_if_their_values_are_similar(bytes_per_s: float, unit: str) -> None:
    assert share_scale("B/s", bytes_per_s, largest_of_all=2e9).unit == unit
