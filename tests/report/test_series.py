"""From facts to curves: nothing is lost on the way, and nothing is made up."""

import numpy as np

from feitian_sim.report.data.series import (
    compute_edges,
    compute_mean_over_runs,
    compute_median_over_runs,
    compute_window_peaks,
    count_per_window,
    downsample_curve,
    hold_latest,
)
from feitian_sim.report.figures.drawing.units import (
    choose_byte_rate_scale,
    choose_byte_scale,
    choose_latency_scale,
    round_window_s,
    run_time,
    scale_of,
)


def test_the_last_window_ends_with_the_run() -> None:
    assert compute_edges(10.0, 4.0).tolist() == [0.0, 4.0, 8.0, 10.0]


def test_an_instant_at_the_end_of_the_run_is_counted() -> None:
    assert count_per_window(np.array([0.0, 1.0, 2.0]), compute_edges(2.0, 1.0)).tolist() == [1.0, 2.0]


def test_a_value_is_held_until_the_next_is_known() -> None:
    shown = hold_latest(np.array([1.0, 3.0]), np.array([10.0, 20.0]), np.array([0.0, 1.0, 2.9, 3.0, 9.0]))
    assert shown.tolist() == [0.0, 10.0, 10.0, 20.0, 20.0]


def test_several_runs_become_a_median_and_a_band() -> None:
    series = compute_median_over_runs(np.zeros(2), [np.array([value, np.nan]) for value in (1.0, 5.0, 2.0, 2.0, 3.0)])
    assert series.low is not None
    assert series.high is not None
    assert (series.y[0], series.low[0], series.high[0]) == (2.0, 1.0, 5.0)
    assert np.isnan(series.y[1])


def test_fewer_than_five_runs_have_no_band() -> None:
    for count in range(1, 5):
        runs = [np.full(1, float(number)) for number in range(count)]
        assert compute_median_over_runs(np.zeros(1), runs).low is None
        assert compute_mean_over_runs(np.zeros(1), runs).low is None


def test_a_peak_between_two_samples_is_seen() -> None:
    times, steps = np.array([1.0, 1.5, 2.2, 5.0]), np.array([3.0, -3.0, 2.0, -2.0])
    assert compute_window_peaks(times, steps, compute_edges(6.0, 2.0)).tolist() == [3.0, 2.0, 2.0]


def test_what_falls_and_rises_at_one_instant_makes_no_peak() -> None:
    assert compute_window_peaks(
        np.array([0.0, 1.0, 1.0]), np.array([4.0, 4.0, -4.0]), compute_edges(2.0, 2.0)
    ).tolist() == [4.0]


def test_thinning_keeps_both_ends() -> None:
    x, _ = downsample_curve(np.arange(12_345.0), np.arange(12_345.0))
    assert len(x) <= 1000
    assert (x[0], x[-1]) == (0.0, 12_344.0)


def test_axes_get_units_with_few_digits() -> None:
    assert choose_byte_rate_scale(440e6).unit == "MB/s"
    assert choose_byte_scale(2e15).unit == "PB"
    assert choose_latency_scale(0.0031).unit == "ms"
    assert [run_time(seconds).unit for seconds in (60, 1800, 7200, 86_400, 31e6)] == ["s", "min", "min", "h", "d"]
    assert [scale_of("s", seconds).format(seconds) for seconds in (2400, 54_000)] == ["40 min", "15 h"]
    assert round_window_s(3600, 120) == 30.0
    assert round_window_s(31_557_600, 120) == 4 * 86_400.0
