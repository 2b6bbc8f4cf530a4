"""Validates an alarm rule by replaying a published time series, as if machines had reported its samples.

The labels of the series mark the real faults. Each sample is classified by whether the alarm is firing and whether there
is a fault.
"""

import json
from datetime import datetime
from pathlib import Path

import numpy as np

from feitian_sim.kernel import SECOND, ScenarioError, limits
from feitian_sim.kernel.settings.data_files import find_data_file, read_text
from feitian_sim.kernel.settings.dates import find_date_order, parse_date
from feitian_sim.kernel.settings.user_tables import Table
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
    rows = list(Table(file, ("timestamp", "value"), numbers=("value",)))
    order = find_date_order(time for _, (time, _) in rows)
    times, values = [], []
    for line, (time, value) in rows:
        try:
            times.append(parse_date(time, order))
            values.append(float(value))
        except ValueError as error:
            raise ScenarioError(f"{file}:{line}: {str(error) or f'{time!r} is not a time'}") from None
    return times, values


def _read_fault_windows(labels: Path, name: str) -> list[tuple[datetime, datetime]]:
    """Return the start and end time of each labelled fault in the series ``name``."""
    text = read_text(labels, limits.DOCUMENT_CHARACTERS)
    try:
        (windows,) = (windows for key, windows in json.loads(text).items() if key.endswith(name))
        return [(parse_date(first), parse_date(last)) for first, last in windows]
    except (AttributeError, TypeError, ValueError) as error:
        message = f"must have one key that ends in {name}, with a list of [first, last] instants: {error}"
        raise ScenarioError(f"{labels}: {message}") from None
