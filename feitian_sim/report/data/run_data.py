"""Loads the data of a results folder for figures and the HTML page.

The report uses only files and facts, never a model. It reads the tables of each run, the baseline (the same scenario
without its faults, if that was run), the summary with its verdicts, and the resolved scenario.
"""

from collections.abc import Mapping
from copy import deepcopy
from dataclasses import dataclass
from functools import cached_property, lru_cache
from pathlib import Path
from typing import Any

lazy from ruamel.yaml import YAML
lazy from ruamel.yaml.error import YAMLError

from feitian_sim.experiments.answer.answer import Answer, read_answer
from feitian_sim.experiments.answer.incident import build_timeline
from feitian_sim.experiments.answer.loads import withhold_copy_times
from feitian_sim.experiments.results.confinement import check_tree, join_inside
from feitian_sim.experiments.results.statistics import describe_coverage
from feitian_sim.experiments.results.stored_files import read_document
from feitian_sim.experiments.results.summary import Verdict, read_measured_value, read_verdict
from feitian_sim.experiments.runs.run_folder import open_stored_tables
from feitian_sim.kernel import EnvironmentFailure
from feitian_sim.kernel.measures.incident import Timeline
from feitian_sim.kernel.measures.metric import Tables
from feitian_sim.kernel.measures.shortfall import read_shortfalls
from feitian_sim.kernel.units import SECOND, parse_duration


@dataclass(frozen=True, slots=True)
class Quantity:
    """One row of the summary: a metric with its unit, definition and interval over runs."""

    metric: str
    label: str
    value: float | None
    unit: str
    definition: str
    #: The upper limit is None where an operation had not ended.
    interval: tuple[float, float | None] | None
    runs: int
    #: Such as ``2 of 5 runs`` if only some runs have a value; empty otherwise.
    coverage: str = ""
    #: Whether it is a total for which nothing happened in any run.
    is_idle: bool = False


class RunData:
    """A results folder, opened for the report. Raises EnvironmentFailure for any other folder."""

    def __init__(self, folder: str | Path) -> None:
        self.folder = check_tree(Path(folder))
        #: The manifest, which records the command, inputs and package versions that produced the results.
        self.manifest = read_document(self.folder / "manifest.json")
        self._summary = read_document(self.folder / "summary.json")

    @cached_property
    def quantities(self) -> tuple[Quantity, ...]:
        """The rows of the summary, one per metric and statistic."""
        return tuple(_read_quantity(row, self._summary.get("runs", 1)) for row in self._summary.get("metrics", ()))

    @cached_property
    def expectations(self) -> tuple[Verdict, ...]:
        """The scenario's expectations, with their verdicts."""
        return tuple(read_verdict(row) for row in self._summary.get("expectations", ()))

    @cached_property
    def answer(self) -> Answer:
        """The run's stored findings: the rows of its summary, its timeline and the results of its workloads."""
        return read_answer(self._summary, self.folder)

    @cached_property
    def scenario(self) -> Mapping[str, Any]:
        """The resolved scenario as data."""
        return read_scenario(self.folder)

    @property
    def name(self) -> str:
        """Name of the scenario."""
        return str(self.manifest.get("name", self.folder.name))

    @property
    def question(self) -> str:
        """The scenario's question, or else its description; empty if it has neither."""
        return str(self.scenario.get("question") or self.scenario.get("description") or "")

    @property
    def seed(self) -> int:
        """The seed of the runs."""
        return int(self.manifest.get("seed", 0))

    @property
    def digest(self) -> str:
        """The hash of the canonical facts of all runs, in run order."""
        return str(self.manifest.get("digest", ""))

    @property
    def interrupted(self) -> bool:
        """Whether runs are missing because the experiment was interrupted."""
        return bool(self.manifest.get("status") not in ("finished", "failed"))

    @cached_property
    def duration_s(self) -> float:
        """Simulated duration of each run."""
        return _parse_seconds(self.scenario["duration"])

    @cached_property
    def warmup_s(self) -> float:
        """Length of the warm-up, which metrics exclude. If it was detected per run, this is the value of run 0."""
        found = self.folder / "runs" / "base" / "run=0000" / "summary.json"
        if self.scenario.get("warmup_rule") == "mser-5" and found.is_file():
            return float(read_document(found)["warmup_s"])
        return _parse_seconds(self.scenario.get("warmup", "0s"))

    @cached_property
    def runs(self) -> tuple[Tables, ...]:
        """The finished runs."""
        return self.list_finished_runs("base")

    @cached_property
    def timeline(self) -> Timeline:
        """The triggers, periods and segments of run 0: those of the stored answer, or else from its facts."""
        if self.answer.timeline.segments:
            return self.answer.timeline
        return read_timeline(self.runs[0]) if self.runs else Timeline()

    @cached_property
    def baseline(self) -> Tables | None:
        """The fault-free baseline: the first run repeated without faults, if there is one."""
        finished = self.list_finished_runs("baseline")
        return finished[0] if finished else None

    def list_finished_runs(self, axes: str) -> tuple[Tables, ...]:
        """Return the finished runs under ``runs/<axes>``: ``base``, ``baseline``, or one variant of a study."""
        done = sorted(join_inside(self.folder, "runs", axes).glob("run=*/DONE"))
        return tuple(open_stored_tables(path.parent, self.duration_s, self.warmup_s) for path in done)


def read_scenario(folder: Path) -> Mapping[str, Any]:
    """Return the resolved scenario of a results folder as data; empty if it has none. Raises EnvironmentFailure."""
    path = folder / "scenario.resolved.yaml"
    try:
        loaded = deepcopy(_parse_yaml(path.read_text(encoding="utf-8"))) if path.is_file() else None
    except YAMLError:
        raise EnvironmentFailure(f"{path} is damaged: run the scenario again") from None
    return loaded if isinstance(loaded, dict) else {}


def read_timeline(run: Tables) -> Timeline:
    """Return the triggers, periods and segments of a run, without the times that it withholds."""
    return withhold_copy_times(build_timeline(run), run, read_shortfalls(run))


def _read_quantity(row: Mapping[str, Any], run_count: int) -> Quantity:
    interval = row.get("interval")
    return Quantity(
        metric=str(row["name"]),
        label=str(row.get("label", row["name"])),
        value=read_measured_value(row),
        unit=str(row["unit"]),
        definition=str(row.get("definition", "")),
        interval=(interval[0], interval[1]) if interval else None,
        runs=int(row["runs"]),
        coverage=describe_coverage(row["runs"], run_count),
        is_idle=bool(row.get("idle")),
    )


@lru_cache(maxsize=4)
def _parse_yaml(text: str) -> Any:
    """Parse a resolved scenario once for all variants and figures of its study."""
    return YAML(typ="safe", pure=True).load(text)


def _parse_seconds(text: str) -> float:
    return parse_duration(text) / SECOND
