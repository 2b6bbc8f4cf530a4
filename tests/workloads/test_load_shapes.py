"""Load shapes: arrivals of every open load against the area under the rate, worked out by hand."""

import json
from pathlib import Path
from typing import Any

import numpy as np
import pytest

from feitian_sim.kernel import SECOND, ScenarioError
from feitian_sim.runtime.lint import ScenarioProblems
from feitian_sim.scenario import build, load_text
from feitian_sim.workloads.load_driver import LoadDriver
from feitian_sim.workloads.paced_config import Load, PacedLoad, ShapedLoad
from feitian_sim.workloads.rate_curve import build_rate_curve

SHAPE = {
    "stages": [{"at": "2s", "factor": 3, "rise": "4s"}, {"at": "8s", "factor": 0}, {"at": "10s", "factor": 0.5}],
    "crowds": [{"at": "12s", "factor": 5, "rise": "0s", "duration": "1s"}],
}
#: The mean factor in each span of 2 s.
MEANS = np.array([1, 1.5, 2.5, 3, 0, 0.5, 2.5, 0.5])
EDGES = np.arange(0, 17, 2)
CLUSTER = {"racks": 3, "machines_per_rack": 2, "machine": {"disks": 2, "disk": "ssd-1tb"}}
READ = {"kind": "read", "read_size": "4KiB"}


def platform(load: dict[str, Any], rate: int, arrival: str = "constant", base: Path = Path(), **pangu: Any) -> Any:
    load = {"arrival": {"kind": arrival, "rate": f"{rate}/s"}, **load}
    given = {"name": "t", "duration": "16s", "cluster": CLUSTER, "pangu": {"dataset": {"bytes": "1GiB"}, **pangu}}
    return build(load_text(json.dumps({**given, "sample_every": "2s", "load": [load]}), base))


def test_every_load_with_an_arrival_has_a_shape() -> None:
    kinds = [Load]
    for kind in kinds:
        kinds += kind.__subclasses__()
    own = [kind for kind in kinds if kind.__module__.startswith("feitian_sim") and "arrival" in kind.model_fields]
    assert len(own) > 10
    assert [kind for kind in own if not issubclass(kind, ShapedLoad)] == []


@pytest.mark.parametrize(
    "load",
    [READ, {"kind": "rpc"}, {"kind": "nuwa", "ratios": {"get": 1}}, {"kind": "attack"}],
    ids=lambda load: load["kind"],
)
def test_constant_arrivals_follow_the_shape(load: dict[str, Any], monkeypatch: pytest.MonkeyPatch) -> None:
    times_s, arrive = [], LoadDriver._arrive
    monkeypatch.setattr(LoadDriver, "_arrive", lambda self, n: (times_s.append(self._sim.now / SECOND), arrive(self, n)))
    platform({**load, **SHAPE}, 10).run()
    # Loads start only when they are ready; the shape keeps the times of the run.
    first = 5 if load["kind"] == "attack" else 1
    assert np.histogram(times_s, EDGES)[0][first:] == pytest.approx(20 * MEANS[first:], abs=1)


@pytest.mark.slow
def test_poisson_arrivals_follow_the_shape_and_end_with_a_last_stage_of_zero() -> None:
    stages = [*SHAPE["stages"], {"at": "14s", "factor": 0}]
    ran = platform({"kind": "requests", "service": "1us", **SHAPE, "stages": stages}, 300, "poisson").run()
    expected = 600 * np.append(MEANS[:-1], 0)
    counts = np.histogram(ran.facts.view_columns("hardware.request")["time_s"], EDGES)[0]
    assert np.all(np.abs(counts - expected) <= 4 * np.sqrt(expected))


@pytest.mark.slow
@pytest.mark.parametrize("budget", [100_000, 5000], ids=["all", "windows"])
def test_the_batched_model_follows_the_shape(budget: int) -> None:
    ran = platform({**READ, **SHAPE}, 2000, model="batched", request_budget=budget).run()
    bins = ran.facts.view_columns("pangu.operation_bin")
    counts = np.histogram(bins["time_s"] - 1e-6, EDGES, weights=bins["count"])[0]
    assert counts == pytest.approx(4000 * MEANS, rel=0.02, abs=15)
    assert bins["simulated"].sum() <= 1.1 * budget


def test_a_ramp_multiplies_the_day() -> None:
    shape = {"day": {"length": "20s", "factors": [0, 2]}, "stages": [{"at": "0s", "factor": 3, "rise": "10s"}]}
    curve = build_rate_curve(
        PacedLoad.model_validate({"arrival": {"kind": "poisson", "rate": "1/s"}, **shape}), Path, 20 * SECOND
    )
    assert curve is not None
    # The integral of (t / 5) (1 + t / 5) from 0 to 10.
    assert curve.compute_area_ns(0, 10 * SECOND) / SECOND == pytest.approx(10 + 40 / 3, rel=0.002)


@pytest.mark.parametrize(
    ("load", "says"),
    [
        ({"arrival": None, "clients": 2, **SHAPE}, "stages needs an open load"),
        ({"stages": [{"at": "1s", "factor": 2, "rise": "5s"}, {"at": "3s", "factor": 1}]}, r"stages.1. starts before"),
        ({"day": {"file": "bad.csv"}}, "bad.csv:3: value must be a number of at least 0, not '-1'"),
        ({"day": {"length": "23ms"}}, "day.length: 23ms is too short for 24 factors"),
    ],
)
def test_bad_shapes_are_rejected(load: dict[str, Any], says: str, tmp_path: Path) -> None:
    (tmp_path / "bad.csv").write_text("timestamp,value\n0,5\n1,-1\n")
    with pytest.raises((ScenarioError, ScenarioProblems), match=says):
        platform({**READ, **load}, 1, base=tmp_path).run()


def test_a_day_has_a_limited_number_of_points() -> None:
    load = PacedLoad.model_validate({"arrival": {"kind": "poisson", "rate": "1/s"}, "day": {"length": "24ms"}})
    with pytest.raises(ScenarioError, match="the limit is 1,000,000 points"):
        build_rate_curve(load, Path, 1001 * SECOND)
