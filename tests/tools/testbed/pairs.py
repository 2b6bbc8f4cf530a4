"""Scores pairs of experiments on storage: the folders ``NAME-a`` and ``NAME-b``.

Each model is scored against the aim for six pairs: the ratio of the two repair times is within 25 % in five pairs, no
order is wrong where the real times differ by a quarter, and nine of the twelve times are within a factor of 1.5. A real
repair that outlasts ``duration_s`` is a miss.
"""

import json
import math
from collections.abc import Iterable, Sequence
from dataclasses import asdict
from pathlib import Path
from typing import NamedTuple

from tests.tools.testbed.experiment import Experiment
from tests.tools.testbed.results import TOLERANCE_RATIO
from tests.tools.testbed.storage_results import MODELS, StorageResults

#: The aim for each model: these shares of the ratios hold, and of the times are within the factor; no order is wrong.
_RATIOS_SHARE = 5 / 6
_TIMES_SHARE = 3 / 4
_TIME_FACTOR = 1.5


class RepairTime(NamedTuple):
    """The time until 99 % is repaired; NaN, which is a miss, if there was no repair or the real one has not ended."""

    measured_s: float
    predicted_s: float

    @property
    def is_within_factor(self) -> bool:
        return 1 / _TIME_FACTOR <= self.predicted_s / self.measured_s <= _TIME_FACTOR


class PairTimes(NamedTuple):
    """The repair times of a pair for one model. A ratio is the second over the first."""

    first: RepairTime
    second: RepairTime

    @property
    def measured_ratio(self) -> float:
        return self.second.measured_s / self.first.measured_s

    @property
    def predicted_ratio(self) -> float:
        return self.second.predicted_s / self.first.predicted_s

    @property
    def holds(self) -> bool:
        return abs(self.predicted_ratio / self.measured_ratio - 1) <= TOLERANCE_RATIO

    @property
    def has_wrong_order(self) -> bool:
        """Whether the real times differ by a quarter, and the prediction does not name the faster one."""
        differs = max(self.measured_ratio, 1 / self.measured_ratio) >= 1 + TOLERANCE_RATIO
        return differs and not (self.measured_ratio - 1) * (self.predicted_ratio - 1) > 0


class Pair(NamedTuple):
    """Two measured experiments."""

    name: str
    first: StorageResults
    second: StorageResults

    def compare(self, model: str) -> PairTimes:
        return PairTimes(_read_time(self.first, model), _read_time(self.second, model))

    def describe_choice(self) -> str:
        second = asdict(self.second.experiment)
        fields = asdict(self.first.experiment).items()
        return ", ".join(f"{name} {value} or {second[name]}" for name, value in fields if value != second[name])


def _read_time(files: StorageResults, model: str) -> RepairTime:
    comparison = files.compare_model(model).get("repair-time")
    if comparison is None:
        return RepairTime(math.nan, math.nan)
    return RepairTime(comparison.measured if files.is_complete else math.nan, comparison.predicted or math.nan)


def is_member(folder: Path) -> bool:
    """Return whether a folder is named as one of a pair."""
    return folder.name.endswith(("-a", "-b"))


def read_pairs(folders: Iterable[Path]) -> list[Pair]:
    """Return the pairs among these folders of which both experiments have been measured."""
    members = {
        folder.name: StorageResults(folder, Experiment(**json.loads((folder / "experiment.json").read_text())))
        for folder in folders
        if is_member(folder) and (folder / "recording.csv").exists()
    }
    names = sorted(name.removesuffix("-a") for name in members if name.endswith("-a"))
    return [Pair(name, members[f"{name}-a"], members[f"{name}-b"]) for name in names if f"{name}-b" in members]


def format_score(pairs: Sequence[PairTimes]) -> str:
    """Return the score of one model, and whether it meets the aim."""
    held = sum(pair.holds for pair in pairs)
    wrong = sum(pair.has_wrong_order for pair in pairs)
    within = sum(time.is_within_factor for pair in pairs for time in pair)
    is_met = held / len(pairs) >= _RATIOS_SHARE and not wrong and within / (2 * len(pairs)) >= _TIMES_SHARE
    return (
        f"{held} of {len(pairs)} ratios within {100 * TOLERANCE_RATIO:g} %, {wrong} in the wrong order, {within} of "
        f"{2 * len(pairs)} repair times within a factor of {_TIME_FACTOR}: the aim is {'met' if is_met else 'MISSED'}"
    )


def format_table(pairs: Sequence[Pair]) -> list[str]:
    """Return the lines of a Markdown table with both repair times and their ratio. A ratio that misses is bold."""
    lines = ["| Pair | Case | Choice | Measured | Explicit | Batched |", "|---|---|---|---|---|---|"]
    for pair in pairs:
        experiment = pair.first.experiment
        load = (
            "idle" if experiment.load == "none" else f"{'open' if experiment.rate_per_s else 'closed'} {experiment.load}s"
        )
        by_model = [pair.compare(model) for model in MODELS]
        real = by_model[0]
        cells = [pair.name, f"{experiment.event}, {experiment.disk}, {load}", pair.describe_choice()]
        cells.append(f"{real.first.measured_s:.0f} s, {real.second.measured_s:.0f} s: {real.measured_ratio:.2f}")
        for times in by_model:
            ratio = f"{times.predicted_ratio:.2f}" if times.holds else f"**{times.predicted_ratio:.2f}**"
            cells.append(f"{times.first.predicted_s:.0f} s, {times.second.predicted_s:.0f} s: {ratio}")
        lines.append(f"| {' | '.join(cells)} |")
    return lines


def summarize(pairs: Sequence[Pair]) -> list[str]:
    """Return the table and the score of each model; nothing without pairs."""
    if not pairs:
        return []
    return format_table(pairs) + [f"{model}: {format_score([pair.compare(model) for pair in pairs])}" for model in MODELS]
