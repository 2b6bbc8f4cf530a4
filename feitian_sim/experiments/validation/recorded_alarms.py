"""Validates an alarm rule by replaying a published time series, as if machines had reported its samples.

The labels of the series mark the real faults. Each sample is classified by whether the alarm is firing and whether there
is a fault.
"""

from __future__ import annotations

import csv
import json
from datetime import datetime
from pathlib import Path

import numpy as np

from feitian_sim.kernel import SECOND, ScenarioError
from feitian_sim.kernel.settings.data_files import check_columns, find_data_file, open_text
from feitian_sim.runtime.lint import format_suggestion
from feitian_sim.scenario import Loaded
from feitian_sim.scenario.plugins.loader import report_user_errors
from feitian_sim.scenario.validation_config import RecordedSeries
from feitian_sim.shennong.alarms import AlarmEvaluator
from feitian_sim.shennong.config import ShennongConfig
from feitian_sim.shennong.rules import build_active_rules
from feitian_sim.shennong.rules.rule import Rule, Seen, Subjects

_WHAT = "It is a recorded series of this validation, or its labels"


def count_samples(loaded: Loaded, series: RecordedSeries) -> dict[str, int]:
    """Count the samples that are true alarms, false alarms, missed faults and correctly quiet.

    The keys are the possible values of ``series.count``. Raises ScenarioError or MissingDataError.
    """
    file, labels = (
        find_data_file(name, loaded.base_dir, loaded.data_dirs, _WHAT) for name in (series.file, series.labels)
    )
    times, values = _read_samples(file)
    windows = _read_fault_windows(labels, file.name)
    is_faulty = [any(first <= time <= last for first, last in windows) for time in times]
    with report_user_errors(tuple(part.own for part in loaded.policies)):
        fires = _evaluate_alarm(_load_rule(loaded.reload_plugins(), series.rule), times, values)
    pairs = list(zip(fires, is_faulty, strict=True))[int(series.learn * len(times)) :]
    return {
        "true-alarms": pairs.count((True, True)),
        "false-alarms": pairs.count((True, False)),
        "missed": pairs.count((False, True)),
        "quiet": pairs.count((False, False)),
    }


def _load_rule(loaded: Loaded, name: str) -> Rule:
    config = loaded.scenario.shennong or ShennongConfig()
    own = {part.key: part for part in loaded.policies}
    in_force = build_active_rules(config.rules, lambda key: own[key].create(), config.rule_set)
    rules = {rule.name: rule for rule in in_force}
    if name not in rules:
        raise ScenarioError(
            f"{loaded.path}: validation: shennong.rules has no rule {name!r}{format_suggestion(name, rules)}"
        )
    return rules[name]


def _evaluate_alarm(rule: Rule, times: list[datetime], values: list[float]) -> list[bool]:
    """For each sample, whether the alarm is firing after its evaluation."""
    evaluator, subjects = AlarmEvaluator([rule]), Subjects(("r0/m0",), ("r0/m0",), ("r0",), ("",))
    firing = []
    for time, value in zip(times, values, strict=True):
        now_ns = int((time - times[0]).total_seconds() + 1) * SECOND
        columns = tuple(np.array([value]) for _ in rule.metrics)
        evaluator.evaluate(now_ns, {rule.name: Seen(now_ns, subjects, columns, np.array([now_ns]))})
        firing.append(bool(evaluator.firing))
    return firing


def _read_samples(file: Path) -> tuple[list[datetime], list[float]]:
    with open_text(file) as text:
        reader = csv.DictReader(text)
        check_columns(file, 1, reader.fieldnames or (), ("timestamp", "value"))
        try:
            rows = [(datetime.fromisoformat(row["timestamp"]), float(row["value"])) for row in reader]
        except (TypeError, ValueError) as error:
            raise ScenarioError(f"{file}:{reader.line_num}: {error}") from None
    return [time for time, _ in rows], [value for _, value in rows]


def _read_fault_windows(labels: Path, name: str) -> list[tuple[datetime, datetime]]:
    """Return the start and end time of each labelled fault in the series ``name``."""
    with open_text(labels) as text:
        try:
            by_series = {key: windows for key, windows in json.load(text).items() if key.endswith(name)}
            (windows,) = by_series.values()
            return [(datetime.fromisoformat(first), datetime.fromisoformat(last)) for first, last in windows]
        except (AttributeError, TypeError, ValueError) as error:
            message = f"must have one key that ends in {name}, with a list of [first, last] instants: {error}"
            raise ScenarioError(f"{labels}: {message}") from None
