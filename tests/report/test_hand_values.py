"""The data of the main figures against values that are worked out by hand: in the CSV file, and as drawn on the axes."""

import csv
import io
import re
from pathlib import Path
from typing import Any

import numpy as np
import pandas as pd
import pytest

import feitian_sim
from feitian_sim.report.data.series import compute_mean_over_runs
from feitian_sim.report.figures.drawing.builder import Drawing
from feitian_sim.report.figures.study.designs import DesignPlots
from tests.support.design_tables import create_assessment, create_loss, create_risk, create_table
from tests.support.hand_cluster import COPY_S, DETECTION_S, write_scenario

FAULT_S = 63
DETECTED_S = FAULT_S + DETECTION_S
REPAIRED_S = DETECTED_S + 12 * COPY_S
MACHINE_LOSS = {
    "duration": "8m",
    "faults": [{"kind": "machine-loss", "at": f"{FAULT_S}s", "target": {"machine": "r2/m0"}}],
    "load": [{"kind": "read", "name": "reads", "read_size": "2MB", "arrival": {"kind": "constant", "rate": "1/s"}}],
}
#: What the unit in the label of an axis stands for, in the units of the CSV file.
FACTORS = {"": 1, "s": 1, "ms": 0.001, "min": 60, "%": 0.01, "req/s": 1, "MB/s": 1e6, "GB": 1e9, "TB": 1e12}


def create_queue(service: str, rate: str, limit: int, duration: str) -> dict[str, Any]:
    """Return a scenario in which requests arrive at equal intervals at one core."""
    arrival = {"kind": "constant", "rate": rate}
    return {
        "name": "queue",
        "duration": duration,
        "warmup": "0s",
        "cluster": {"racks": 1, "machines_per_rack": 1, "machine": {"cores": 1}},
        "load": [{"kind": "requests", "name": "users", "limit": limit, "arrival": arrival, "service": service}],
    }


def read_rows(drawing: Drawing, panel: str, series: str) -> pd.DataFrame:
    table = pd.read_csv(io.StringIO(drawing.format_csv()), dtype={"x_unit": object, "y_unit": object}).fillna(
        {"x_unit": "", "y_unit": ""}
    )
    return table[(table["panel"] == panel) & (table["series"] == series)]


def read_curve(drawing: Drawing, panel: str, series: str, units: tuple[str, str]) -> tuple[np.ndarray, np.ndarray]:
    """Return x and y from the CSV file. They must be in ``units``, and some line must show them in those of its axes."""
    rows = read_rows(drawing, panel, series)
    assert set(zip(rows["x_unit"], rows["y_unit"], strict=True)) == {units}
    points = rows[["x", "y"]].to_numpy()
    drawn = []
    for axes in drawing.axes:
        x_label = axes.get_xlabel() or drawing.axes[-1].get_xlabel()
        y_label = axes.get_ylabel() or axes.get_title("left")
        factors = [FACTORS["".join(re.findall(r"\((\S+)\)$", label))] for label in (x_label, y_label)]
        drawn += [line.get_xydata() * factors for line in axes.lines if line.get_label() == series]
    assert any(line.shape == points.shape and np.allclose(line, points, equal_nan=True) for line in drawn)
    return points[:, 0], points[:, 1]


def sample_steps(curve: tuple[np.ndarray, np.ndarray], *times_s: float) -> list[float]:
    starts_s, values = curve
    return values[np.searchsorted(starts_s, times_s, side="right") - 1].tolist()


@pytest.fixture(scope="module")
def recovery(tmp_path_factory: pytest.TempPathFactory) -> Drawing:
    folder = tmp_path_factory.mktemp("recovery")
    return feitian_sim.run(write_scenario(folder), overrides=MACHINE_LOSS, output=folder, jobs=1).plot("recovery")


@pytest.fixture(scope="module")
def overload(tmp_path_factory: pytest.TempPathFactory) -> Any:
    """Request k arrives at 10 k ms and ends at 20 k ms: a request that ends at the time t has taken t / 2, until 48 s."""
    scenario = create_queue(service="20ms", rate="100/s", limit=2400, duration="60s")
    return feitian_sim.run(scenario, output=tmp_path_factory.mktemp("overload"), jobs=1)


def test_recovery_shows_the_states_from_the_fault_to_the_last_repair(recovery: Drawing) -> None:
    for state, span_s in {"chunks degraded": [FAULT_S, REPAIRED_S], "repair": [DETECTED_S, REPAIRED_S]}.items():
        bars = read_rows(recovery, "states", f"Pangu: {state}")[["low", "high"]].to_numpy()
        assert bars.tolist() == [pytest.approx(span_s, abs=0.1)]


def test_recovery_counts_the_degraded_chunks(recovery: Drawing) -> None:
    chunks = read_curve(recovery, "redundancy", "1 replica missing", ("s", ""))
    # Samples are 10 s apart.
    times_s = FAULT_S - 1, FAULT_S, DETECTED_S + 15, DETECTED_S + 5 * COPY_S + 15, REPAIRED_S - 1, REPAIRED_S + 1
    assert sample_steps(chunks, *times_s) == [0, 12, 12, 7, 1, 0]


def test_recovery_shows_the_repair_traffic_and_what_the_workload_got(recovery: Drawing) -> None:
    repair = read_curve(recovery, "repair", "repair", ("s", "B/s"))
    times_s = DETECTED_S - 1, DETECTED_S + 1, REPAIRED_S - 1, REPAIRED_S + 1
    assert sample_steps(repair, *times_s) == pytest.approx([0, 5e6, 5e6, 0], rel=0.001)
    times_s, rates = read_curve(recovery, "reads", "run", ("s", "B/s"))
    assert FAULT_S in times_s
    # Bins hold whole reads, of which there is one a second.
    assert rates == pytest.approx(2e6, rel=0.03)
    assert rates[:-1] @ np.diff(times_s) == pytest.approx(480 * 2e6, abs=2e6)
    _, latencies_s = read_curve(recovery, "latency of reads", "p50", ("s", "s"))
    assert latencies_s[[0, -1]] == pytest.approx(2e6 / 100e6, rel=0.02)


def test_throughput_counts_the_requests_when_they_end(overload: Any) -> None:
    answers = read_curve(overload.plot("throughput"), "users", "run", ("s", "1/s"))
    assert sample_steps(answers, 2, 20, 40) == pytest.approx([50, 50, 50], rel=0.001)
    # The curve ends with the last answer, which its last bin includes. That request starts at 24 s, and takes as long.
    assert sample_steps(answers, 46) == pytest.approx([50], rel=0.02)
    assert answers[0][-1] == pytest.approx(48, abs=0.1)


@pytest.mark.parametrize("percent", [50, 99])
def test_latency_has_the_percentile_of_the_requests_that_start_in_each_bin(overload: Any, percent: int) -> None:
    times_s, latencies_s = read_curve(overload.plot("latency"), "users", f"p{percent}", ("s", "s"))
    # A request that starts at the time t takes t. The last one starts at 24 s.
    assert times_s[:6] == pytest.approx(4.8 * np.arange(6), abs=0.02)
    assert latencies_s[:5] == pytest.approx(times_s[:5] + 4.8 * percent / 100, abs=0.03)
    assert np.isnan(latencies_s[5:]).all()


def test_the_distribution_of_the_latency_is_uniform(overload: Any) -> None:
    latencies_s, shares = read_curve(overload.plot("latency-cdf"), "users", "run", ("s", "ratio"))
    assert shares[[0, -1]].tolist() == [0, 1]
    assert latencies_s == pytest.approx(24 * shares, abs=0.03)


def test_a_sweep_has_each_value_at_its_own_point(tmp_path) -> None:
    """Request k, from 0 to 200, waits k times the service time that exceeds the interval of 10 ms."""
    scenario = create_queue(service="20ms", rate="100/s", limit=201, duration="10s")
    scenario["sweep"] = {"load[0].service": ["30ms", "5ms", "20ms"]}
    results = feitian_sim.load(feitian_sim.sweep(scenario, output=tmp_path, jobs=1).attrs["directory"])
    requests = {"workloads.latency_s[users].p50": 100, "workloads.latency_s[users].p99": 198}
    drawing = results.plot(panels=list(requests))
    for name, request in requests.items():
        services_s, latencies_s = read_curve(drawing, name, name, ("s", "s"))
        assert services_s == pytest.approx([0.005, 0.02, 0.03])
        assert latencies_s == pytest.approx([0.005, 0.02 + 0.01 * request, 0.03 + 0.02 * request], rel=0.002)


def test_the_recovery_of_a_sweep_has_the_repair_of_each_variant(tmp_path) -> None:
    rates = {"pangu.repair.rate": ["5MB/s", "10MB/s"]}
    overrides = MACHINE_LOSS | {"load": []}
    table = feitian_sim.sweep(write_scenario(tmp_path), rates, overrides=overrides, output=tmp_path, jobs=1)
    drawing = feitian_sim.load(table.attrs["directory"]).plot("recovery", panels=["chunks", "repair"])
    for name, rate in {"5 MB/s": 5e6, "10 MB/s": 10e6}.items():
        repaired_s = DETECTED_S + 1.2e9 / rate
        times_s = FAULT_S - 1, FAULT_S + 1, repaired_s - 1, repaired_s + 1
        assert sample_steps(read_curve(drawing, "chunks", name, ("s", "")), *times_s) == [0, 12, 1, 0]
        assert sample_steps(read_curve(drawing, "repair", name, ("s", "B/s")), *times_s) == pytest.approx([0, 0, rate, 0])


def test_the_band_of_several_runs_is_the_interval_of_their_mean() -> None:
    """The standard deviation of 9, 9, 10, 11 and 11 is 1, and Student's t for four degrees of freedom is 2.776."""
    series = compute_mean_over_runs(np.zeros(1), [np.array([value]) for value in (9.0, 9.0, 10.0, 11.0, 11.0)])
    half = 2.776 / 5**0.5
    assert np.concatenate([series.low, series.y, series.high]) == pytest.approx([10 - half, 10, 10 + half], rel=0.001)


@pytest.fixture(scope="module")
def designs(tmp_path_factory: pytest.TempPathFactory) -> Any:
    folder = tmp_path_factory.mktemp("designs")
    rates = {"pangu.repair.rate": ["5MB/s", "10MB/s"]}
    return feitian_sim.assess(write_scenario(folder), rates, quick=True, output=folder, jobs=1)


def test_the_file_of_the_table_has_each_value_under_its_design_and_with_its_unit(designs: Any) -> None:
    with (designs.directory / "assessment.csv").open(encoding="utf-8") as stream:
        rows = {(row["pangu.repair.rate"], row["metric"]): row for row in csv.DictReader(stream)}
    expected = {
        ("5MB/s", "design.machine_at_risk_s"): (DETECTION_S + 12 * COPY_S, "s"),
        ("10MB/s", "design.machine_at_risk_s"): (DETECTION_S + 6 * COPY_S, "s"),
        ("10MB/s", "design.usable_bytes"): (3.2e9, "B"),
        ("10MB/s", "design.worst_fill_ratio"): (1.8 / 4, "ratio"),
    }
    for key, (value, unit) in expected.items():
        assert (float(rows[key]["value"]), rows[key]["unit"]) == (pytest.approx(value, rel=0.001), unit)


def test_the_data_to_rebuild_falls_at_the_rate_of_each_design(designs: Any) -> None:
    drawing = designs.plot("recovery", panels=["machine"])
    for name, rate in {"5MB/s": 5e6, "10MB/s": 10e6}.items():
        times_s, missing_bytes = read_curve(drawing, "machine", f"rate={name}", ("s", "B"))
        assert times_s[[0, -1]] == pytest.approx([0, DETECTION_S + 1.2e9 / rate], rel=0.001)
        assert missing_bytes[[0, -1]].tolist() == [1.2e9, 0]
        # A chunk is missing until its copy has ended.
        assert missing_bytes == pytest.approx(1.2e9 - rate * np.maximum(0, times_s - DETECTION_S), abs=1.01e8)


def test_the_data_to_rebuild_is_the_mean_over_the_units_that_the_losses_stand_for() -> None:
    """Three racks of 1 TB take an hour each, and one takes four hours."""
    losses = create_loss("rack", hours=1, weight=3), create_loss("rack", hours=4)
    table = create_table({"pangu": create_assessment(incidents={"rack": losses})})
    times_s, missing_bytes = read_curve(DesignPlots(table)("recovery"), "rack", "pangu", ("s", "B"))
    assert np.interp([0, 3600, 4 * 3600], times_s, missing_bytes) == pytest.approx([1e12, 0.75e12 / 4, 0])


def test_each_power_outage_adds_its_probability_to_that_of_the_year() -> None:
    table = create_table({"pangu": create_assessment(yearly=create_risk(0.001), outage=create_risk(0.1))})
    counts, probabilities = read_curve(DesignPlots(table)("outages"), "outages", "pangu", ("", ""))
    assert counts[[0, -1]] == pytest.approx([0.001, 10])
    assert probabilities == pytest.approx(1 - 0.999 * 0.9**counts)


def test_a_repair_that_ends_at_the_instant_of_a_sample_ends_the_curve_then(tmp_path: Path) -> None:
    fault = {"kind": "disk-fail", "at": "60s", "target": {"disk": "r2/m0/d0"}}
    results = feitian_sim.run(write_scenario(tmp_path), overrides={"faults": [fault]}, output=tmp_path, figures=False)
    repaired_s = 60 + 12 * COPY_S
    assert results.metrics["pangu.time_at_risk_s"] == repaired_s - 60
    curve = read_curve(results.plot("recovery"), "redundancy", "1 replica missing", ("s", ""))
    assert sample_steps(curve, repaired_s - 1, repaired_s + 1) == [1, 0]
