"""Phases are read from facts alone, and are omitted when there is no story."""

from __future__ import annotations

from pathlib import Path

import numpy as np

from feitian_sim.experiments.answer.phases import fault_windows, phases
from feitian_sim.report.run_data import RunData
from tests.support.report.incidents import started, tables
from tests.support.report.synthetic_results import DETECTED_S, END_S, FAULT_S, RESTORED_S


def test_the_phases_of_a_rack_loss_in_order(one_run: Path) -> None:
    reported = phases(RunData(one_run).runs[0], 3600.0)
    assert [phase.name for phase in reported] == ["fault", "detected", "repairing", "restored"]
    times_s = {phase.name: phase.time_s for phase in reported}
    assert times_s["fault"] == FAULT_S
    assert times_s["detected"] == DETECTED_S
    assert DETECTED_S < times_s["repairing"] < DETECTED_S + 10
    assert times_s["restored"] == RESTORED_S


def test_a_fault_window_ends_with_the_fault(one_run: Path) -> None:
    (window,) = fault_windows(RunData(one_run).runs[0], 3600.0)
    assert (window.kind, window.target, window.start_s, window.end_s) == ("rack-power-loss", "r3", FAULT_S, END_S)


def test_a_lasting_fault_without_end_lasts_as_long_as_the_run() -> None:
    (window,) = fault_windows(tables(faults_started=started("machine-crash", 10.0)), 100.0)
    assert window.end_s == 100.0


def test_a_momentary_fault_has_no_window() -> None:
    (window,) = fault_windows(tables(faults_started=started("disk-fail", 10.0)), 100.0)
    assert window.end_s == 10.0


def test_a_repeated_fault_takes_the_next_end_of_its_own() -> None:
    ended = started("link-loss", 12.0, 33.0)
    windows = fault_windows(tables(faults_started=started("link-loss", 10.0, 30.0), faults_ended=ended), 100.0)
    assert [(window.start_s, window.end_s) for window in windows] == [(10.0, 12.0), (30.0, 33.0)]


def test_redundancy_that_never_came_back_is_not_called_restored() -> None:
    redundancy = {"time_s": np.array([0.0, 20.0, 40.0]), "missing": np.ones(3, int), "chunks": np.array([0, 5, 2])}
    run = tables(faults_started=started("disk-fail", 10.0), pangu_redundancy=redundancy)
    assert "restored" not in [phase.name for phase in phases(run, 100.0)]


def test_each_fault_starts_the_story_again() -> None:
    redundancy = {
        "time_s": np.arange(0.0, 100.0, 10.0),
        "missing": np.ones(10, int),
        "chunks": np.array([0, 5, 5, 0, 0, 0, 7, 7, 0, 0]),
    }
    run = tables(faults_started=started("machine-crash", 8.0, 58.0), pangu_redundancy=redundancy)
    reported = [(phase.name, phase.time_s) for phase in phases(run, 100.0)]
    assert reported == [("fault", 8.0), ("restored", 30.0), ("fault", 58.0), ("restored", 80.0)]


def test_nothing_is_detected_after_all_is_restored() -> None:
    redundancy = {"time_s": np.array([0.0, 20.0, 40.0]), "missing": np.ones(3, int), "chunks": np.array([0, 5, 0])}
    lost = {"time_s": np.array([90.0])}
    run = tables(faults_started=started("disk-fail", 10.0), pangu_redundancy=redundancy, pangu_replicas_lost=lost)
    assert [phase.name for phase in phases(run, 100.0)] == ["fault", "restored"]


def test_a_repair_follows_its_detection_by_pangu() -> None:
    """A clone from before the loss was known is not its repair, and what Fuxi notices is not Pangu's detection."""
    run = tables(
        faults_started=started("machine-crash", 10.0),
        fuxi_machine_lost={"time_s": np.array([14.0])},
        pangu_server_dead={"time_s": np.array([20.0]), "replicas": np.array([1])},
        pangu_repair={"time_s": np.array([13.0, 30.0]), "started_s": np.array([12.0, 21.0])},
    )
    reported = [(phase.name, phase.time_s) for phase in phases(run, 100.0)]
    assert reported == [("fault", 10.0), ("detected", 20.0), ("repairing", 21.0), ("restored", 30.0)]


def test_many_faults_are_no_story() -> None:
    assert phases(tables(faults_started=started("disk-fail", *range(1, 9))), 100.0) == ()


def test_no_fault_no_phases() -> None:
    assert phases(tables(), 100.0) == ()
