"""The estimate extrapolates a pilot run and adds the repairs that it did not reach."""

from collections.abc import Callable
from pathlib import Path

import pytest

from feitian_sim.experiments.estimate import estimate as estimates
from feitian_sim.experiments.estimate.estimate import Estimated, estimate
from feitian_sim.experiments.estimate.pilot import Pilot, run_pilot
from feitian_sim.kernel import SECOND
from feitian_sim.scenario import build, load_text

HEAD = """
name: profile
duration: 100s
cluster: {racks: 4, machines_per_rack: 2, machine: {disks: 2}}
"""
PANGU = "pangu: {dataset: {bytes: 5GiB}, heartbeat: {timeout: 10s}}\n"
FAULT = "faults: [{kind: machine-loss, at: 40s, target: {machine: r0/m0}}]\n"
#: CPU seconds outside the simulation: the fixed overhead, and the build time of the fake pilot run.
FIXED_S = estimates._OVERHEAD_S + 1


def estimated(
    patch: pytest.MonkeyPatch, text: str, spent: Callable[[float], float], reached_s: float, *, is_whole: bool = False
) -> Estimated:
    """Estimate with a fake pilot run that has used ``spent(time_s)`` CPU seconds at each simulated time."""
    samples = tuple((reached_s * n / 100, spent(reached_s * n / 100)) for n in range(101))
    patch.setattr(estimates, "run_pilot", lambda *_, **__: Pilot(1.0, samples, is_whole, 100, 200))
    return estimate(load_text(HEAD + PANGU + text))


@pytest.mark.parametrize(("stop", "expected_s"), [("", 51), (", stop: 50s", 26)])
def test_the_rate_after_warm_up_holds_until_the_loads_stop(monkeypatch: pytest.MonkeyPatch, stop: str, expected_s: int):
    load = f"load: [{{kind: read, clients: 1{stop}}}]\n"
    found = estimated(monkeypatch, load, lambda time_s: time_s / 2 + (time_s > 0), 10.0)
    assert (found.cpu_seconds - FIXED_S, found.pilot_ratio) == pytest.approx((expected_s, 0.1))


def test_a_run_that_ends_within_the_pilot_run_costs_what_was_measured(monkeypatch: pytest.MonkeyPatch):
    found = estimated(monkeypatch, FAULT, lambda time_s: time_s / 2, 4.0, is_whole=True)
    assert (found.cpu_seconds - FIXED_S, found.pilot_ratio) == pytest.approx((2, 1))


def test_repairs_after_the_pilot_run_are_added(monkeypatch: pytest.MonkeyPatch):
    found = estimated(monkeypatch, FAULT, lambda time_s: time_s / 2, 10.0)
    # An eighth of 80 chunks in three replicas.
    assert found.repairs == pytest.approx(30, rel=0.1)
    assert found.cpu_seconds - FIXED_S - 50 == pytest.approx(found.repairs * estimates.PER_REPAIR_S, rel=0.05)


def test_a_burst_of_repairs_is_not_extrapolated(monkeypatch: pytest.MonkeyPatch):
    found = estimated(monkeypatch, FAULT, lambda time_s: time_s / 100 + 8 * max(0.0, time_s - 50), 51.0)
    assert found.cpu_seconds - FIXED_S == pytest.approx(9, rel=0.01)


def test_a_pilot_run_looks_more_often_where_much_happens(monkeypatch: pytest.MonkeyPatch):
    """A 2,000th of this run would take minutes."""
    load = "load: [{kind: requests, arrival: {kind: poisson, rate: 100/s}, service: 1ms}]\n"
    loaded = load_text(HEAD.replace("100s", "1year") + load)
    platform = build(loaded)
    monkeypatch.setattr("feitian_sim.experiments.estimate.pilot.build", lambda _: platform)
    # Each simulated second costs 10 ms.
    monkeypatch.setattr("feitian_sim.experiments.estimate.pilot.process_time", lambda: platform.sim.now / SECOND / 100)
    pilot = run_pilot(loaded, 0.2)
    assert not pilot.is_whole
    assert pilot.samples[-1][0] < 365 * 86_400 / 2000


def test_each_row_of_a_failure_trace_costs_the_replicas_of_one_disk(tmp_path: Path):
    """Ten rows are assumed: of 16 disks with 80 chunks in three replicas."""
    (tmp_path / "t.csv").write_text("when,rack,box,slot\n1,a,1,1\n")
    trace = "{file: t.csv, columns: {time: when, rack: rack, machine: box, disk: slot}, time_format: seconds}"
    text = f"{HEAD}pangu: {{dataset: {{bytes: 5GiB}}}}\nfaults: [{{kind: disk-fail, trace: {trace}}}]\n"
    assert estimate(load_text(text, tmp_path), pilot_s=0.1).repairs == pytest.approx(10 * 240 / 16, rel=0.1)
