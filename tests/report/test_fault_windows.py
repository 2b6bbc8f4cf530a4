"""The windows of faults are read from facts alone."""

from pathlib import Path

import numpy as np

from feitian_sim.experiments.answer.triggers import list_fault_windows
from feitian_sim.report.data.run_data import RunData
from tests.support.report.incidents import started, tables
from tests.support.report.synthetic_results import END_S, FAULT_S


def test_a_fault_window_ends_with_the_fault(one_run: Path) -> None:
    (window,) = list_fault_windows(RunData(one_run).runs[0], 3600.0)
    assert (window.kind, window.target, window.start_s, window.end_s) == ("rack-power-loss", "r3", FAULT_S, END_S)


def test_a_lasting_fault_without_end_lasts_as_long_as_the_run() -> None:
    (window,) = list_fault_windows(tables(faults_started=started("machine-crash", 10.0)), 100.0)
    assert window.end_s == 100.0


def test_a_momentary_fault_has_no_window() -> None:
    (window,) = list_fault_windows(tables(faults_started=started("disk-fail", 10.0)), 100.0)
    assert window.end_s == 10.0


def test_a_repeated_fault_takes_the_next_end_of_its_own() -> None:
    ended = started("link-loss", 12.0, 33.0)
    windows = list_fault_windows(tables(faults_started=started("link-loss", 10.0, 30.0), faults_ended=ended), 100.0)
    assert [(window.start_s, window.end_s) for window in windows] == [(10.0, 12.0), (30.0, 33.0)]


def test_the_leader_of_the_rds_agents_is_named_as_the_primary() -> None:
    crash = started("machine-crash", 10.0)
    role = crash | {"role": np.array(["rds.agent"]), "position": np.array(["leader"])}
    (window,) = list_fault_windows(tables(faults_started=crash, faults_role_targeted=role), 100.0)
    assert window.role == "RDS primary"
