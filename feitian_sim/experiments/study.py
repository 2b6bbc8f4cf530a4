"""Study: the plan of one scenario at all points of its axes, each with all its runs.

The plan is written to ``plan.json`` before the first run, so that a killed study can be resumed from its folder alone.
All points use the same random draws: there is one seed, and ``runs`` are its substreams (common random numbers).
"""

from __future__ import annotations

import itertools
import json
import os
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from hashlib import blake2b
from pathlib import Path
from typing import Any, Literal, get_args

from feitian_sim.experiments.confinement import confined
from feitian_sim.experiments.manifest import SCHEMA_VERSION
from feitian_sim.experiments.summary import write_json
from feitian_sim.experiments.task import Task
from feitian_sim.kernel import EnvironmentRefusal, ScenarioError
from feitian_sim.scenario import Loaded, load
from feitian_sim.scenario.custom_parts import OwnPart
from feitian_sim.scenario.overrides import key_path

Axes = dict[str, tuple[str, ...]]
Kind = Literal["sweep", "compare"]
PLAN = "plan.json"


@dataclass(frozen=True, slots=True)
class Point:
    """Combination: a value for each axis, in the form of ``--set``."""

    values: tuple[tuple[str, str], ...]

    @property
    def overrides(self) -> tuple[str, ...]:
        """The values in the form ``key=value``."""
        return tuple(f"{key}={value}" for key, value in self.values)

    @property
    def folder(self) -> str:
        """Path under ``runs/``, with one level per axis."""
        return "/".join(f"{key}={_safe(value)}" for key, value in self.values)

    @property
    def label(self) -> str:
        """Name in tables and figures: its values; ``true`` and ``false`` with the name of their key."""
        return ", ".join(
            f"{key.rpartition('.')[2]}: {value}" if value in ("true", "false") else value for key, value in self.values
        )


@dataclass(frozen=True, slots=True)
class Study:
    """A scenario, its axes and its options. ``seed`` and ``runs`` are None where the file's own values are used."""

    kind: Kind
    path: Path
    overrides: tuple[str, ...]
    axes: Axes
    seed: int | None
    runs: int | None
    data: tuple[Path, ...]
    base: Loaded
    points: tuple[Point, ...]
    #: Hash of everything that determines a run, for each point.
    hashes: tuple[str, ...]
    #: The user-defined classes of all points.
    policies: tuple[OwnPart, ...]
    #: The point that the others of a comparison are compared with.
    baseline: int = 0
    #: Condition until which runs are added, as text; empty where their number is given.
    until: str = ""

    @property
    def run_count(self) -> int:
        """Runs of each point."""
        return self.base.scenario.runs

    @property
    def todo(self) -> list[tuple[Point, int]]:
        """Every run, by point, then by number."""
        return [(point, run) for point in self.points for run in range(self.run_count)]

    @property
    def folder_name(self) -> str:
        """The folder's name, the same for the same inputs; another seed, axes or files of any point give another."""
        decides = (self.base.config_hash, list(self.axes.items()), self.hashes, self.baseline, self.until)
        over = blake2b(repr(decides).encode(), digest_size=4).hexdigest()
        return f"{self.base.label}{'-precision' if self.until else ''}-{over}-{self.kind}"

    def tasks(self, folder: Path) -> dict[int, Task]:
        """The tasks under a results folder, numbered in order."""
        hashes = dict(zip(self.points, self.hashes, strict=True))
        return {
            number: Task(
                self.path,
                (*self.overrides, *point.overrides),
                self.seed,
                self.runs,
                self.data,
                hashes[point],
                run,
                confined(folder, "runs", point.folder),
            )
            for number, (point, run) in enumerate(self.todo)
        }

    def with_runs(self, runs: int) -> Study:
        """Study with another number of runs; finished runs stay valid."""
        scenario = self.base.scenario.model_copy(update={"runs": runs})
        return replace(self, runs=runs, base=replace(self.base, scenario=scenario))

    def write_plan(self, folder: Path) -> None:
        """Write the plan into the folder."""
        write_json(
            folder / PLAN,
            {
                "schema_version": SCHEMA_VERSION,
                "kind": self.kind,
                "name": self.base.scenario.name,
                "scenario_file": str(self.path),
                "overrides": list(self.overrides),
                "axes": {key: list(values) for key, values in self.axes.items()},
                "seed": self.seed,
                "runs": self.runs,
                "runs_of_each": self.run_count,
                "data": [str(path) for path in self.data],
                "baseline": self.baseline,
                "points": [
                    {"axes": dict(point.values), "run_hash": known}
                    for point, known in zip(self.points, self.hashes, strict=True)
                ],
            },
        )


def study_of(
    kind: Kind,
    path: str | Path,
    overrides: Sequence[str],
    axes: Axes,
    seed: int | None,
    runs: int | None,
    data: Sequence[Path],
    baseline: str | None = None,
) -> Study:
    """The study of a scenario over ``axes``, or over its own where none are given.

    Raises ScenarioError for mistakes in the scenario at any point, before anything is run.
    """
    path = Path(path).absolute()
    folders = tuple(Path(folder).absolute() for folder in data)
    base = load(path, overrides, seed, runs, folders)
    base = replace(base, inputs_then=base.inputs)
    # A worker, or ``feitian resume``, may start in another folder.
    folders = tuple(folder.absolute() for folder in base.data_dirs if folder.is_dir())
    over = axes_of(base, axes)
    points = points_of(over)
    loaded = [load(path, (*overrides, *point.overrides), seed, runs, folders) for point in points]
    return Study(
        kind,
        path,
        tuple(overrides),
        over,
        seed,
        runs,
        folders,
        base,
        tuple(points),
        hashes=tuple(one.run_hash for one in loaded),
        policies=tuple({part.reference: part for one in loaded for part in one.policies}.values()),
        baseline=_position(points, baseline),
    )


def planned(folder: Path) -> Study:
    """The study whose plan is in a folder. Raises EnvironmentRefusal when its scenario has changed."""
    plan = read_plan(folder)
    axes = {key: tuple(values) for key, values in plan["axes"].items()}
    path = Path(plan["scenario_file"])
    if not path.is_file():
        raise EnvironmentRefusal(
            f"{folder}: its scenario file {path} is missing: restore it, or start again with feitian {plan['kind']}"
        )
    study = study_of(
        plan["kind"], path, plan["overrides"], axes, plan["seed"], plan["runs"], [Path(one) for one in plan["data"]]
    )
    if [one["run_hash"] for one in plan["points"]] != list(study.hashes):
        raise EnvironmentRefusal(
            f"{folder} cannot be continued: {path}, or a file that it names, has changed since: restore it, or start "
            f"again with feitian {plan['kind']}"
        )
    return replace(study, baseline=plan["baseline"])


def read_plan(folder: Path) -> dict[str, Any]:
    """The plan in a folder. Raises EnvironmentRefusal."""
    try:
        plan = json.loads((folder / PLAN).read_text(encoding="utf-8"))
    except FileNotFoundError:
        raise EnvironmentRefusal(f"{folder} is not the folder of a sweep or a comparison: it has no {PLAN}") from None
    except (OSError, ValueError) as error:
        raise EnvironmentRefusal(f"{folder / PLAN} cannot be read: {error}") from None
    if not isinstance(plan, dict) or plan.get("kind") not in get_args(Kind):
        raise EnvironmentRefusal(f"{folder / PLAN} is not the plan of a sweep or a comparison")
    return plan


def axes_of(loaded: Loaded, given: Axes) -> Axes:
    """The axes to use: those given, or the scenario's own. Raises ScenarioError when there are none.

    A key that ``--set`` gave one value keeps only that value on the scenario's own axis.
    """
    settings = (override.partition("=") for override in loaded.overrides)
    fixed = {key_path(key): (value.strip(),) for key, _, value in settings}
    own = {
        key: fixed.get(key_path(key)) or tuple(said(value) for value in values)
        for key, values in loaded.scenario.sweep.items()
    }
    axes = given or own
    if not axes:
        raise ScenarioError(
            f"{loaded.path}: nothing to vary: give an axis, as in --set pangu.placement=random,copyset, or write one "
            "under sweep:"
        )
    return axes


def points_of(axes: Mapping[str, Sequence[str]]) -> list[Point]:
    """All combinations, the last axis fastest."""
    named = [[(key, value) for value in values] for key, values in axes.items()]
    return [Point(combination) for combination in itertools.product(*named)]


def _position(points: Sequence[Point], label: str | None) -> int:
    if label is None:
        return 0
    labels = [point.label for point in points]
    if label not in labels:
        raise ScenarioError(f"there is no variant {label!r}: the baseline must be one of {'; '.join(labels)}")
    return labels.index(label)


def said(value: Any) -> str:
    """A value of an axis in the form of ``--set``."""
    if isinstance(value, bool):
        return "true" if value else "false"
    if isinstance(value, dict):
        return "{" + ", ".join(f"{key}: {said(inner)}" for key, inner in value.items()) + "}"
    return str(value)


def _safe(value: str) -> str:
    """A value as part of a path."""
    kept = "".join(letter if letter.isalnum() or letter in "-_.:=, " else "_" for letter in value)
    return kept.replace(os.sep, "_")[:80]
