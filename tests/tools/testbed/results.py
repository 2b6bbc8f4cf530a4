"""Compares predictions with measurements, and turns a recording into a validation.

A recording is copied with its versions and configuration, and is compared under the class ``recorded``. A validation of
Ceph compares the mean of five runs, since the seed decides the order of its backfills. No test simulates the published
pairs, but ``feitian run`` accepts their ``scenario.yaml``.
"""

import shutil
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any, NamedTuple

from ruamel.yaml import YAML

from tests.support.paths import REPOSITORY

#: A prediction holds within this share of the measurement.
TOLERANCE_RATIO = 0.25
#: The predictions that were stored before the published recordings, under the names of their validations.
BLIND_PREDICTIONS = REPOSITORY / "results" / "reference" / "testbed"
MEASURED_COLOR = "black"
PREDICTED_COLOR = "tab:orange"


class Comparison(NamedTuple):
    """One quantity of an experiment. ``predicted``: the mean over the seeds; None if a seed lacks the quantity.

    A time also holds within ``tolerance_s``.
    """

    label: str
    unit: str
    measured: float
    predicted: float | None
    tolerance_s: float

    @property
    def has_absolute_tolerance(self) -> bool:
        return self.unit == "s" and TOLERANCE_RATIO * self.measured < self.tolerance_s

    @property
    def holds(self) -> bool:
        allowed = self.tolerance_s if self.has_absolute_tolerance else TOLERANCE_RATIO * self.measured
        return self.predicted is not None and abs(self.predicted - self.measured) <= allowed

    @property
    def is_within_factor_two(self) -> bool:
        return self.holds or (self.predicted is not None and self.measured / 2 <= self.predicted <= 2 * self.measured)

    def format_value(self, value: float) -> str:
        """Format a value of this quantity as a scenario states it."""
        if self.unit == "B/s":
            return f"{value / 1000:.0f}kB/s"
        return f"{value:.{2 if value < 10 else 1}f}{self.unit.removeprefix('1')}"

    def __str__(self) -> str:
        predicted = "nothing" if self.predicted is None else self.format_value(self.predicted)
        verdict = "holds" if self.holds else "misses" if self.is_within_factor_two else "MISSES by over a factor of 2"
        return f"{self.label}: measured {self.format_value(self.measured)}, predicted {predicted}: {verdict}"


def summarize(comparisons: Sequence[Comparison]) -> list[str]:
    """Return a line for each quantity, with the number of predictions that hold."""
    lines = []
    for label in dict.fromkeys(comparison.label for comparison in comparisons):
        own = [comparison for comparison in comparisons if comparison.label == label]
        held = sum(comparison.holds for comparison in own)
        beyond = sum(not comparison.is_within_factor_two for comparison in own)
        lines.append(f"{label}: {held} of {len(own)} hold, {beyond} beyond a factor of 2")
    return lines


def write_yaml(path: Path, document: Mapping[str, object]) -> None:
    yaml = YAML()
    yaml.width = 130
    yaml.default_flow_style = None
    yaml.dump(document, path)


def read_version(recording: Path) -> str:
    """Return the product and version of a recording."""
    return recording.read_text().partition("\n")[0].removeprefix("# version: ")


def write_validation(
    path: Path, scenario: Mapping[str, Any], recording: Path, rows: Sequence[tuple[Comparison, str, Mapping[str, Any]]]
) -> None:
    """Write a scenario as a validation, and copy its recording beside it.

    ``rows``: each comparison, with its quantity in the recording and its further keys. A miss becomes a known gap, whose
    reason must be filled in.
    """
    file = path.with_suffix(".csv")
    shutil.copyfile(recording, file)
    version = read_version(recording)
    quantities = []
    for comparison, quantity, keys in rows:
        absolute = {"absolute": f"{comparison.tolerance_s:g}s"}
        entry: dict[str, Any] = {
            "quantity": comparison.label,
            "class": "recorded",
            "recording": {"file": file.name, "quantity": quantity},
            **keys,
            "tolerance": absolute if comparison.has_absolute_tolerance else f"{TOLERANCE_RATIO:.0%}",
            "source": version,
        }
        if not comparison.holds and comparison.predicted is not None:
            entry["known_gap"] = {"simulated": comparison.format_value(comparison.predicted), "reason": "not known"}
        quantities.append(entry)
    source = f"{version} on this project's testbed, recorded in {file.name}"
    write_yaml(path, {**scenario, "validation": {"source": source, "quick": False, "quantities": quantities}})
    path.write_text("# yaml-language-server: $schema=../feitian.schema.json\n" + path.read_text())
