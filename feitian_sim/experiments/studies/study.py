"""Study: the plan of a sweep or comparison, with all runs for every parameter combination ("point").

The plan is written to ``plan.json`` before the first run, so that a killed study can be resumed from its folder alone.
All points use common random numbers: there is one seed, and ``runs`` are its substreams.
"""

from __future__ import annotations

import itertools
import json
import math
import os
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from hashlib import blake2b
from pathlib import Path
from typing import Any, Literal, get_args

from ruamel.yaml import YAML

from feitian_sim.experiments.results.confinement import confined, text_file
from feitian_sim.experiments.results.manifest import SCHEMA_VERSION
from feitian_sim.experiments.results.stored_scenario import copy_inputs, input_dirs, load_stored
from feitian_sim.experiments.results.summary import write_json
from feitian_sim.experiments.runs.task import Task
from feitian_sim.kernel import EnvironmentFailure, ScenarioError
from feitian_sim.kernel.data_files import is_within
from feitian_sim.scenario import Loaded, load
from feitian_sim.scenario.custom_parts import OwnPart
from feitian_sim.scenario.model import Scenario
from feitian_sim.scenario.resolved import resolved_overrides
from feitian_sim.scenario.session_classes import PREFIX
from feitian_sim.scenario.source.extends import read_extended
from feitian_sim.scenario.source.in_memory import Origin, origin_of
from feitian_sim.scenario.source.overrides import key_path
from feitian_sim.trust import NEEDS_TRUST, Trust, replaying, trust_level

Axes = dict[str, tuple[str, ...]]
Kind = Literal["sweep", "compare", "durability", "plan"]
PLAN = "plan.json"
#: The scenario as written, with ``extends`` merged in. A study is resumed from this copy.
SOURCE = "scenario.source.yaml"
_LISTED = "listed_points"
#: Characters of a value in the name of a folder.
_FOLDER_LENGTH_MAX = 80


@dataclass(frozen=True, slots=True)
class Point:
    """One parameter combination of a sweep: a value for each swept key, in the syntax of ``--set``."""

    values: tuple[tuple[str, str], ...]

    @property
    def overrides(self) -> tuple[str, ...]:
        """The values in the form ``key=value``."""
        return tuple(f"{key}={value}" for key, value in self.values)

    @property
    def folder(self) -> str:
        """Path under ``runs/``, with one level per axis."""
        return "/".join(f"{key}={_safe(value)}" for key, value in self.values) or "unchanged"

    @property
    def label(self) -> str:
        """The point's display name: its values, with the key's name added to ``true`` and ``false``."""
        return ", ".join(
            f"{key.rpartition('.')[2]}: {value}" if value in ("true", "false") else value.replace(PREFIX, "")
            for key, value in self.values
        )


@dataclass(frozen=True, slots=True)
class Study:
    """Plan of a sweep or comparison. ``seed`` and ``runs`` are None if the scenario file's values apply."""

    kind: Kind
    path: Origin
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
    #: The small input files of all points, by name.
    inputs: Mapping[str, Path]
    #: The names of all input files of all points.
    input_names: tuple[str, ...]
    #: The scenario file that the user named; ``path`` is its copy when the study is resumed.
    origin: Origin
    #: For each point, the settings that turn the resolved scenario into that of the point.
    resolved_overrides: tuple[tuple[str, ...], ...]
    #: The point that the others of a comparison are compared with.
    baseline: int = 0
    #: Condition until which runs are added, as text; empty where their number is given.
    until: str = ""
    #: The nines that the variants of a durability study must reach.
    target: float | None = None
    #: The listed points that give no valid scenario and are not run, each with the reason.
    rejected: Mapping[Point, str] = field(default_factory=dict)
    #: The points whose runs share one layout of the dataset.
    sharing_layout: tuple[Point, ...] = ()
    #: By the label of each point, the result of :func:`tolerated_failures`.
    tolerated: Mapping[str, Mapping[str, int]] = field(default_factory=dict)
    #: The range of ``feitian plan --find``, if a search chooses the points.
    find: str = ""
    #: The ``axes`` of ``feitian plan``, whose variants need not be valid before they grow, and whether to ``confirm``.
    request: Mapping[str, Any] = field(default_factory=dict)
    #: The number of runs of the points that do not have :attr:`run_count`.
    runs_of: Mapping[Point, int] = field(default_factory=dict)

    @property
    def is_grid(self) -> bool:
        """Whether the points are all combinations of the axes, in order."""
        size = math.prod(map(len, self.axes.values()))
        return size == len(self.points) and list(self.points) == points_of(self.axes)

    @property
    def listing(self) -> dict[str, Any]:
        """The entry from which :func:`stored_points` restores points that do not follow from the axes."""
        return {} if self.is_grid else {_LISTED: [dict(point.values) for point in self.points]}

    @property
    def run_count(self) -> int:
        """Number of runs per parameter combination."""
        return self.base.scenario.runs

    @property
    def todo(self) -> list[tuple[Point, int]]:
        """All (parameter combination, run number) pairs, ordered by combination and then by run."""
        return [(point, run) for point in self.points for run in range(self.runs_of.get(point, self.run_count))]

    @property
    def folder_name(self) -> str:
        """The results folder's name; it changes with the seed, the swept values or any input file."""
        decides = (self.base.config_hash, list(self.axes.items()), self.hashes, self.baseline, self.until)
        over = blake2b((repr(decides) + self.find + str(self.request or "")).encode(), digest_size=4).hexdigest()
        return f"{self.base.label}{'-precision' if self.until else ''}-{over}-{'find' if self.find else self.kind}"

    def tasks(self, folder: Path) -> dict[int, Task]:
        """Return one task per run, keyed by sequence number, each writing its results under ``folder``."""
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
                shares_layout=point in self.sharing_layout,
            )
            for number, (point, run) in enumerate(self.todo)
        }

    def with_runs(self, runs: int) -> Study:
        """Study with another number of runs; finished runs stay valid."""
        scenario = self.base.scenario.model_copy(update={"runs": runs})
        return replace(self, runs=runs, base=replace(self.base, scenario=scenario))

    def write_source(self, folder: Path) -> None:
        """Write the scenario and its small input files into the folder, so that resuming reads nothing outside it."""
        writer = YAML(typ="safe", pure=True)
        writer.sort_base_mapping_type_on_output = False  # type: ignore[assignment]
        with text_file(folder, SOURCE) as file:
            writer.dump(read_extended(self.path)[0].data, file)
        copy_inputs(self.inputs, folder)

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
                **self.listing,
                "seed": self.seed,
                "runs": self.runs,
                "runs_of_each": self.run_count,
                **({"find": self.find, "runs_in_all": len(self.todo)} if self.find else {}),
                **({"request": dict(self.request)} if self.request else {}),
                "data": [str(path) for path in self.data],
                "inputs": list(self.input_names),
                "baseline": self.baseline,
                **({} if self.target is None else {"target": self.target}),
                "points": [
                    {"axes": dict(point.values), "run_hash": known}
                    for point, known in zip(self.points, self.hashes, strict=True)
                ],
            },
        )


def study_of(
    kind: Kind,
    path: str | Origin,
    overrides: Sequence[str],
    axes: Axes,
    seed: int | None,
    runs: int | None,
    data: Sequence[Path],
    baseline: str | None = None,
    listed: Sequence[Point] = (),
) -> Study:
    """Plan a study of a scenario over ``axes``, or over the scenario's own sweep if ``axes`` is empty.

    Raises ScenarioError for mistakes in the scenario at any sweep point, before anything is run. ``listed`` points take
    the place of the axes. Those with mistakes become ``Study.rejected``, and raise only if no other point is left.
    """
    path = origin_of(path).absolute()
    folders = tuple(Path(folder).absolute() for folder in data)
    base = load(path, overrides, seed, runs, folders)
    base = replace(base, inputs_then=base.inputs)
    # A worker, or ``feitian resume``, may start in another folder.
    folders = tuple(folder.absolute() for folder in base.data_dirs if folder.is_dir())
    is_single = kind == "plan" or (kind == "durability" and not axes and not base.scenario.sweep)
    over = {} if listed or is_single else axes_of(base, axes)
    _check_folders(over)
    points, loaded, rejected = [], [], {}
    for point in dict.fromkeys(listed) or points_of(over):
        try:
            loaded.append(load(path, (*overrides, *point.overrides), seed, runs, folders))
            points.append(point)
        except ScenarioError as error:
            if not listed:
                raise
            rejected[point] = str(error)
    if not points:
        raise ScenarioError(f"no point gives a valid scenario; the first: {next(iter(rejected.values()))}")
    if listed:
        over = _axes_over(points)
        _check_folders(over)
    stored = base.resolved_data()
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
        hashes=tuple(variant.run_hash for variant in loaded),
        policies=tuple({part.reference: part for variant in (base, *loaded) for part in variant.policies}.values()),
        inputs={name: file for variant in (base, *loaded) for name, file in variant.portable_inputs.items()},
        input_names=tuple(sorted({name for variant in (base, *loaded) for name in variant.inputs})),
        origin=path,
        resolved_overrides=tuple(resolved_overrides(stored, variant.scenario) for variant in loaded),
        baseline=_position(points, baseline),
        rejected=rejected,
        sharing_layout=tuple(
            point for point, variant in zip(points, loaded, strict=True) if variant.scenario.shares_layout
        ),
        tolerated={
            point.label: tolerated_failures(variant.scenario) for point, variant in zip(points, loaded, strict=True)
        },
    )


def tolerated_failures(scenario: Scenario) -> dict[str, int]:
    """Return how many simultaneous failures of each kind the configured redundancy and quorums tolerate."""
    found = {}
    if pangu := scenario.pangu:
        found["disk losses"] = pangu.scheme.fewest_fatal - 1
        if pangu.code:
            found["disk losses before data is coded"] = pangu.tolerated_losses
    if scenario.nuwa:
        found["Nuwa server failures"] = (scenario.nuwa.servers - 1) // 2
    return found


@replaying()
def planned(folder: Path) -> Study:
    """Load the sweep or comparison planned in ``folder``, using the scenario copy stored there.

    At trust level ``Trust.ALL``, the original scenario file is used instead. Raises EnvironmentFailure if the scenario
    has changed, and ScenarioProblems if it needs ``--trust``.
    """
    plan = read_plan(folder)
    axes = {key: tuple(values) for key, values in plan["axes"].items()}
    origin, path = Path(plan["scenario_file"]), folder.absolute() / SOURCE
    recorded = [origin.parent, *map(Path, plan["data"])]
    if trust_level() is Trust.ALL and origin.is_file():
        path, data = origin, tuple(recorded[1:])
    elif path.is_file() and is_within(path, folder):
        data = input_dirs(path.parent, recorded)
        # List everything that needs trust at once; study_of stops at the first point with a problem.
        points = [plan["overrides"], *([*plan["overrides"], *point.overrides] for point in stored_points(plan))]
        load_stored(path, points, plan["seed"], recorded, plan.get("inputs", ()))
    elif origin.is_file():
        raise EnvironmentFailure(f"{folder} has no {SOURCE}, and {origin} is outside the folder: {NEEDS_TRUST}")
    else:
        raise EnvironmentFailure(
            f"{folder}: its scenario file {origin} is missing: restore it, or start again with feitian {plan['kind']}"
        )
    listed = stored_points(plan) if _LISTED in plan else []
    study = study_of(plan["kind"], path, plan["overrides"], axes, plan["seed"], plan["runs"], data, listed=listed)
    if [planned_point["run_hash"] for planned_point in plan["points"]] != list(study.hashes):
        raise EnvironmentFailure(
            f"{folder} cannot be continued: {path}, or a file that it names, has changed since: restore it, or start "
            f"again with feitian {plan['kind']}"
        )
    study = replace(study, request=plan.get("request", {}))
    return replace(
        study, baseline=plan["baseline"], origin=origin, target=plan.get("target"), find=str(plan.get("find", ""))
    )


def read_plan(folder: Path) -> dict[str, Any]:
    """The plan in a folder. Raises EnvironmentFailure."""
    try:
        plan = json.loads((folder / PLAN).read_text(encoding="utf-8"))
    except FileNotFoundError:
        raise EnvironmentFailure(f"{folder} is not the folder of a sweep or a comparison: it has no {PLAN}") from None
    except (OSError, ValueError) as error:
        raise EnvironmentFailure(f"{folder / PLAN} cannot be read: {error}") from None
    if not isinstance(plan, dict) or plan.get("kind") not in get_args(Kind):
        raise EnvironmentFailure(f"{folder / PLAN} is not the plan of a sweep or a comparison")
    return plan


def axes_of(loaded: Loaded, given: Axes) -> Axes:
    """Return the ``given`` axes, or else the scenario's own sweep. Raises ScenarioError if both are empty.

    If ``--set`` fixes a key of the scenario's own sweep, that axis keeps only the fixed value.
    """
    settings = (override.partition("=") for override in loaded.overrides)
    fixed = {key_path(key): (value.strip(),) for key, _, value in settings}
    own = {
        key: fixed.get(key_path(key)) or tuple(format_value(value) for value in values)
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
    """Return all combinations of the axis values, with the last axis varying fastest."""
    named = [[(key, value) for value in values] for key, values in axes.items()]
    return [Point(combination) for combination in itertools.product(*named)]


def stored_points(document: Mapping[str, Any]) -> list[Point]:
    """Return the points of a study from its plan or its manifest."""
    if _LISTED in document:
        return [Point(tuple(values.items())) for values in document[_LISTED]]
    return points_of(document["axes"])


def _axes_over(points: Sequence[Point]) -> Axes:
    """Return the distinct values of each key, in order of appearance."""
    values: dict[str, dict[str, None]] = {}
    for key, value in (pair for point in points for pair in point.values):
        values.setdefault(key, {})[value] = None
    return {key: tuple(found) for key, found in values.items()}


def _check_folders(axes: Axes) -> None:
    """Raises ScenarioError if the runs of two different values would be stored in the same folder."""
    for key, values in axes.items():
        by_folder: dict[str, str] = {}
        for value in values:
            if (other := by_folder.setdefault(_safe(value), value)) != value:
                raise ScenarioError(
                    f"the values {other!r} and {value!r} of the axis {key} would share the folder {_safe(value)!r}: "
                    "write one of them differently"
                )


def _position(points: Sequence[Point], label: str | None) -> int:
    if label is None:
        return 0
    labels = [point.label for point in points]
    if label not in labels:
        raise ScenarioError(f"there is no variant {label!r}: the baseline must be one of {'; '.join(labels)}")
    return labels.index(label)


def format_value(value: Any) -> str:
    """Format a swept value in the syntax of ``--set``."""
    if value is None:
        return "null"
    if isinstance(value, bool):
        return "true" if value else "false"
    if isinstance(value, dict):
        return "{" + ", ".join(f"{key}: {format_value(inner)}" for key, inner in value.items()) + "}"
    return str(value)


def _safe(value: str) -> str:
    """Sanitize a value for use in a path; a long value is truncated and suffixed with its hash."""
    kept = "".join(letter if letter.isalnum() or letter in "-_.:=, " else "_" for letter in value)
    if len(kept) > _FOLDER_LENGTH_MAX:
        suffix = f"-{blake2b(value.encode(), digest_size=4).hexdigest()}"
        kept = kept[: _FOLDER_LENGTH_MAX - len(suffix)] + suffix
    return kept.replace(os.sep, "_")
