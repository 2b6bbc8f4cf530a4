"""Alarms on recorded series, counted by hand."""

from pathlib import Path

import pytest

from feitian_sim.experiments.validation.recorded_alarms import count_samples
from feitian_sim.kernel import ScenarioError
from feitian_sim.scenario import load_text
from feitian_sim.scenario.validation_config import RecordedSeries

TEXT = """\
name: series
duration: 1s
cluster: {racks: 1, machines_per_rack: 1}
shennong: {rules: [{name: busy, kind: threshold, metric: machine.cpu_busy_ratio, above: 80%, for: 1m}]}
"""
#: Minutes 0 to 9; the alarm fires a minute after the ratio has passed its limit: at 3 and 4, at 7, 8 and 9.
VALUES = (0.1, 0.2, 0.9, 0.9, 0.9, 0.8, 0.9, 0.9, 0.9, 0.9)


def counted(folder: Path, labels: str, **options: object) -> dict[str, int]:
    rows = [f"2026-01-01 00:0{minute}:00,{value}" for minute, value in enumerate(VALUES)]
    (folder / "a.csv").write_text("\n".join(["timestamp,value", *rows]))
    (folder / "labels.json").write_text(labels)
    given = {"rule": "busy", "file": "a.csv", "labels": "labels.json", "count": "quiet", "learn": 0, **options}
    return count_samples(load_text(TEXT, folder), RecordedSeries.model_validate(given))


LABELS = '{"x/a.csv": [["2026-01-01 00:02:00", "2026-01-01 00:03:00"]], "b.csv": []}'


def test_samples_are_counted_by_alarm_and_fault(tmp_path: Path) -> None:
    """The bounds of a fault belong to it; what is learnt on is not counted."""
    assert counted(tmp_path, LABELS) == {"true-alarms": 1, "false-alarms": 4, "missed": 1, "quiet": 4}
    assert counted(tmp_path, LABELS, learn="39%") == {"true-alarms": 1, "false-alarms": 4, "missed": 0, "quiet": 2}


def test_what_is_missing_is_named(tmp_path: Path) -> None:
    with pytest.raises(ScenarioError, match=r"shennong\.rules has no rule 'bsy'; did you mean 'busy'"):
        counted(tmp_path, LABELS, rule="bsy")
    for labels in ("{}", "[]", '{"a.csv": [1]}', "{"):
        with pytest.raises(ScenarioError, match=r"labels\.json: must have one key that ends in a\.csv"):
            counted(tmp_path, labels)
