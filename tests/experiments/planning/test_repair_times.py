"""The table has one repair time: that of a plain run, on which the annual probability of loss rests too."""

import statistics
from dataclasses import replace

import numpy as np
import pytest

from feitian_sim.experiments.planning.design.design import Design
from feitian_sim.experiments.planning.design.observed import reload_steady
from feitian_sim.experiments.planning.model import RepairOutcome, Section
from feitian_sim.experiments.planning.risk.risks import estimate_yearly_risks
from feitian_sim.experiments.planning.table.assess import assess
from feitian_sim.experiments.studies.incidents import AT_RISK, create_loss, list_time_settings
from feitian_sim.pangu.batched.table.coarse_rows import count_coarse_rows
from feitian_sim.scenario import load, load_text
from feitian_sim.scenario.platform.wiring import build
from feitian_sim.scenario.source.overrides import format_replacement
from tests.support.assumptions import choose_assumptions
from tests.support.paths import REPOSITORY

pytestmark = pytest.mark.slow

CASES = REPOSITORY / "tests/data/tables"
#: Its plain run takes over eight CPU minutes.
_TOO_COSTLY = {("ceph-writers", "rack")}
MANY_MACHINES = """
name: many-machines
duration: 1d
cluster: {racks: 20, machines_per_rack: 10, machine: {disks: 2, disk: {capacity: 16TB}, nic: 10Gbit/s}}
pangu: {model: batched, dataset: {fill: 60%}, heartbeat: {timeout: 10s}}
"""
UNEQUAL = "cluster.machines=[{name: old, racks: 16}, {name: new, racks: 4, machine: {disk: {capacity: 32TB}}}]"


def time_plain_run(loaded, incident, expected_s):
    """Return the time at risk in an ordinary run with this loss, beside requests."""
    faults = format_replacement("faults", [create_loss(loaded.scenario.cluster, incident)])
    times = list_time_settings(round(1.6 * expected_s), samples=20)
    settings = faults, "baseline=false", "warmup_rule=given", "pangu.request_budget=60000", *times
    changed = replace(reload_steady(loaded, *settings, lint=False), reuses_layout=True)
    return build(changed, 0).run(may_refine=False).metrics[AT_RISK]


@pytest.mark.release
def test_the_repair_times_of_all_cases_are_those_of_plain_runs():
    ratios = {}
    for path in sorted(CASES.glob("*.yaml")):
        design = Design(load(path))
        for level in design.losses.levels:
            name, loss = max(design.losses.list_losses(level).items(), key=lambda item: item[1].weight)
            if loss.outcome is not RepairOutcome.LOST and (path.stem, level) not in _TOO_COSTLY:
                ratios[path.stem, level] = loss.at_risk_s / time_plain_run(
                    design.loaded, f"{level}={name}", loss.at_risk_s
                )
    assert {case: ratio for case, ratio in ratios.items() if not 1 / 1.5 <= ratio <= 1.5} == {}
    assert statistics.median(abs(ratio - 1) for ratio in ratios.values()) < 0.1


@pytest.mark.parametrize(
    ("case", "plain_s"),
    [
        ("closed-readers", {"disk": 7634, "machine": 31_758, "rack": 95_976}),
        ("closed-hot", {"disk": 1908, "machine": 12_794, "rack": 52_832}),
        ("two-choices-open", {"disk": 1274, "machine": 6074, "rack": 11_456}),
    ],
)
def test_the_mean_load_slows_a_repair_as_its_requests_do(case, plain_s):
    """The expected times are those of :func:`time_plain_run`."""
    losses = Design(load(CASES / f"{case}.yaml")).losses
    times_s = {level: max(loss.at_risk_s for loss in losses.list_losses(level).values()) for level in plain_s}
    assert times_s == pytest.approx(plain_s, rel=0.1)


def test_the_annual_loss_rests_on_the_printed_repair_times():
    """Repairs that were 2.4 times as long as those of 2.15 h gave 1 in 3.4 million, and the risk follows their square."""
    steps = []
    design = Design(load(CASES / "closed-readers.yaml"), notify=steps.append)
    assessment = assess(design, choose_assumptions(design), [Section.INCIDENTS, Section.YEARLY])
    assert 1 / assessment.yearly.chance.value == pytest.approx(3.4e6 * 2.4**2, rel=0.25)
    assert [step.split()[1] for step in steps if step.startswith("repairing")] == ["disk", "machine", "rack"]


def test_slower_repairs_in_the_table_raise_the_annual_loss(monkeypatch):
    """No probe repeats the single failures. Data is lost during the first repair, so the risk follows its time."""
    design = Design(load_text(MANY_MACHINES, overrides=["pangu.replicas=2", "cluster.racks=4", "pangu.repair.delay=1h"]))
    usual = estimate_yearly_risks(design).without_racks.chance.value
    list_losses = design.losses.list_losses

    def list_slower(level, weights=None):
        return {
            name: replace(loss, curve=tuple((3 * time_s, missing) for time_s, missing in loss.curve))
            for name, loss in list_losses(level, weights).items()
        }

    monkeypatch.setattr(design.losses, "list_losses", list_slower)
    assert estimate_yearly_risks(design).without_racks.chance.value / usual == pytest.approx(3, rel=0.3)


@pytest.mark.parametrize("level", ["disk", "machine"])
def test_the_curve_of_a_few_rows_falls_as_steadily_as_that_of_their_chunks(level):
    """All rows end at about the same time, but the mean chunk waits for half of the repair."""
    loss, *_ = Design(load_text(MANY_MACHINES)).losses.list_losses(level).values()
    times_s, missing_bytes = np.array(loss.curve).T
    assert np.trapezoid(missing_bytes, times_s) / missing_bytes[0] == pytest.approx(loss.at_risk_s / 2, rel=0.12)
    assert loss.curve[-1] == (loss.at_risk_s, 0.0)
    assert len(loss.curve) <= 60


@pytest.mark.parametrize(
    ("settings", "rows"),
    [
        ([], 1000),
        (["pangu.placement=hdfs"], 4000),
        (["pangu.placement=random"], 4000),
        (["pangu.placement=copyset"], 4000),
        (["pangu.redundancy=rs-6-3"], 1000),
        (["pangu.redundancy=rs-6-3", UNEQUAL], 4000),
    ],
)
def test_only_a_repair_that_spreads_evenly_gets_a_sixteenth_of_the_rows(settings, rows):
    layout = Design(load_text(MANY_MACHINES, overrides=["pangu.max_pieces=60000", *settings])).runs.layout
    assert count_coarse_rows(layout, 16_000) == rows


@pytest.mark.parametrize("placement", ["hdfs", "random"])
def test_chunks_that_lose_two_replicas_with_a_rack_are_repaired_first_as_in_a_large_table(placement):
    small, large = (
        Design(load_text(MANY_MACHINES, overrides=[f"pangu.placement={placement}", *sizes]))
        .losses.lose("rack", "r5")
        .loss
        for sizes in ([], ["pangu.max_pieces=500000"])
    )
    assert small.last_copy_s / small.at_risk_s == pytest.approx(large.last_copy_s / large.at_risk_s, abs=0.08)
