"""Visits to web applications: the shape of the day, flash crowds, and what is drawn of each visit."""

from collections import Counter
from pathlib import Path

import numpy as np
import pytest

from feitian_sim.kernel import HOUR, SECOND, ScenarioError, Simulation, portable_math
from feitian_sim.scenario.platform.loads import set_up
from feitian_sim.services.ace.loads.config import WebLoad
from feitian_sim.workloads.rate_curve import RateCurve, build_day_points, build_rate_curve
from feitian_sim.workloads.shape_config import DayConfig
from tests.support.services.ace_harness import AceHarness


def arrivals(curve: RateCurve, mean_ns: float, until_ns: int) -> np.ndarray:
    draws, times = Simulation(seed=3).stream("test"), [0]
    while times[-1] < until_ns:
        times.append(curve.find_time_for_area(times[-1], -portable_math.log(1 - draws.uniform()) * mean_ns))
    return np.array(times[1:-1])


def test_arrivals_follow_the_curve():
    curve = RateCurve([(0, 1.0), (HOUR, 3.0), (2 * HOUR, 0.0), (3 * HOUR, 0.0), (4 * HOUR, 2.0)])
    assert curve.compute_factor(HOUR // 2) == 2
    times = arrivals(curve, SECOND, 5 * HOUR)
    counts = np.histogram(times, bins=np.arange(6) * HOUR)[0]
    # The area below the curve, with an error of four standard deviations.
    expected = 3600 * np.array([2, 1.5, 0, 1, 2])
    assert np.all(np.abs(counts - expected) <= 4 * np.sqrt(expected))


def test_a_curve_that_ends_at_nothing_has_a_last_arrival():
    curve = RateCurve([(0, 1.0), (10, 0.0)])
    assert curve.find_time_for_area(0, 4.9) is not None
    assert curve.find_time_for_area(0, 5.1) is None


def test_days_repeat_with_a_mean_of_one():
    curve = RateCurve(build_day_points((1, 3), 10 * SECOND, 40 * SECOND))
    assert [curve.compute_factor(time_s * SECOND) for time_s in (0, 5, 10, 15, 20)] == [0.5, 1.5, 0.5, 1.5, 0.5]
    assert curve.compute_factor(int(2.5 * SECOND)) == 1


def test_a_crowd_comes_on_top_of_the_usual_rate():
    shape = {
        "stages": [{"at": "0s", "factor": 0.5}],
        "crowds": [{"at": "10s", "factor": 5, "rise": "2s", "duration": "4s"}],
    }
    load = WebLoad.model_validate(
        {"kind": "web", "application": "app", "arrival": {"kind": "poisson", "rate": "1/s"}, **shape}
    )
    curve = build_rate_curve(load, Path, None)
    assert [curve.compute_factor(time_s * SECOND) for time_s in (9, 11, 12, 16, 17, 18, 30)] == [
        0.5,
        2.5,
        4.5,
        4.5,
        2.5,
        0.5,
        0.5,
    ]


def visitors(harness: AceHarness, **config):
    whole = {"kind": "web", "application": "app", "start": "8s", "arrival": {"kind": "poisson", "rate": "40/s"}, **config}
    (load,) = set_up(harness.context, [WebLoad.model_validate(whole)])
    load.start()
    return load


@pytest.mark.slow
def test_pages_come_at_the_rate_and_in_the_mix_that_were_requested():
    harness = AceHarness(versions=[{"version": "1.0", "start": "1s"}])
    load = visitors(harness, visit=4, think="100ms", pages={"home": 3, "buy": 1}, stop="68s")
    harness.run(75)
    pages = Counter(page["op"] for page in harness.facts("ace.page"))
    assert pages.total() == pytest.approx(60 * 40, rel=0.1)
    assert pages["home"] / pages["buy"] == pytest.approx(3, rel=0.2)
    assert load.finished
    assert not load.check()


@pytest.mark.slow
def test_the_same_visits_come_whatever_the_application_does():
    def started(**application) -> list[tuple[float, str]]:
        harness = AceHarness(versions=[{"version": "1.0", "start": "1s", **application}])
        visitors(harness, visit=3, think="1s")
        harness.run(30)
        return sorted((page["start_s"], page["op"]) for page in harness.facts("ace.page"))[:300]

    assert started() == started(slowdown=4)


def test_a_page_that_the_application_does_not_have():
    with pytest.raises(ScenarioError, match="app has no page sell"):
        visitors(AceHarness(), pages={"sell": 1})


def test_the_shape_of_a_day_is_read_from_a_file(tmp_path):
    (tmp_path / "load.csv").write_text("timestamp,value\n00:00,10\n00:05,30\n")
    harness = AceHarness(versions=[{"version": "1.0", "start": "1s"}])
    config = {"kind": "web", "application": "app", "arrival": {"kind": "poisson", "rate": "1/s"}}
    load = WebLoad.model_validate({**config, "day": DayConfig.model_validate({"file": "load.csv", "length": "10s"})})
    (running,) = set_up(harness.context, [load], base_dir=tmp_path, duration_ns=20 * SECOND)
    assert [running._driver._curve.compute_factor(time_s * SECOND) for time_s in (0, 5)] == [0.5, 1.5]
