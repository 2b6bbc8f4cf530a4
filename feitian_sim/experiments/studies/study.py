"""Study: the loaded variants of a scenario, one for each parameter combination ("point").

All points use common random numbers: there is one seed, and the runs are its substreams.
"""

import itertools
import json
import math
import os
from collections import Counter
from collections.abc import Iterable, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace
from functools import cached_property
from hashlib import blake2b
from pathlib import Path
from typing import Any, Literal

from feitian_sim.experiments.results.confinement import join_inside
from feitian_sim.experiments.results.reader import BASE
from feitian_sim.experiments.runs.run_folder import run_folder
from feitian_sim.experiments.runs.task import ScenarioSpec, Task
from feitian_sim.experiments.studies.axis_checks import check_overlaps, keeps_key
from feitian_sim.experiments.studies.basis import Basis
from feitian_sim.experiments.studies.labels import Detail, choose_detail, describe_value, is_event_key
from feitian_sim.kernel import ScenarioError, limits
from feitian_sim.kernel.errors import PluginError
from feitian_sim.kernel.measures.diagnostic import Diagnostic, create_warning, diagnose_problem
from feitian_sim.kernel.units import format_rounded_size
from feitian_sim.runtime.lint import KeyPath
from feitian_sim.runtime.subsystem import Subsystem
from feitian_sim.scenario import Loaded, load
from feitian_sim.scenario.model import Scenario
from feitian_sim.scenario.platform.layouts import compute_layout_key
from feitian_sim.scenario.plugins.custom_parts import OwnPart
from feitian_sim.scenario.source.fragments import CONDITION, VARIANT
from feitian_sim.scenario.source.in_memory import Origin
from feitian_sim.scenario.source.overrides import index_overrides, parse_key_path, split
from feitian_sim.scenario.subsystems import SUBSYSTEMS

Axes = dict[str, tuple[str, ...]]
#: The scenario as written, with ``extends`` merged in. A study is resumed from this copy.
SOURCE = "scenario.source.yaml"
#: Characters of a value in the name of a folder.
_FOLDER_LENGTH_MAX = 80


def is_condition_axis(key: str) -> bool:
    """Return whether an axis varies what happens to the cluster, which the user cannot choose.

    ``incident`` is in the paths of the runs of stored comparisons, which no migration can rename.
    """
    return key in (CONDITION, "incident") or is_event_key(key)


@dataclass(frozen=True, slots=True)
class Point:
    """One parameter combination of a sweep: a value for each swept key, in the syntax of ``--set``."""

    values: tuple[tuple[str, str], ...]
    #: By key, the detail that keeps the labels of a study distinct; see :func:`create_points`.
    details: Mapping[str, Detail] = field(default_factory=dict, compare=False, repr=False)

    @property
    def overrides(self) -> tuple[str, ...]:
        """The values that set a key, in the form ``key=value``."""
        return tuple(f"{key}={value}" for key, value in self.values if not keeps_key(key, value))

    @property
    def folder(self) -> str:
        """Path under ``runs/``, with one level per axis."""
        return "/".join(f"{key}={_sanitize_for_path(value)}" for key, value in self.values) or "unchanged"

    @property
    def texts(self) -> dict[str, str]:
        """The display text of each value, by key."""
        return {key: describe_value(key, value, self.details.get(key, Detail.BRIEF)) for key, value in self.values}

    @property
    def label(self) -> str:
        """The point's display name, unique in its study: its values, with the key added to a boolean setting."""
        return ", ".join(
            f"{key.rpartition('.')[2]}: {text}" if text in ("true", "false") and key not in (VARIANT, CONDITION) else text
            for key, text in self.texts.items()
        )

    @property
    def name(self) -> str:
        """The point in a sentence, where bare numbers and commas would be ambiguous: ``timeout=2s replicas=3``."""
        if len(self.values) == 1 and (self.values[0][0] in (VARIANT, CONDITION) or not self.label[:1].isdigit()):
            return self.label
        keys = [key.rpartition(".")[2] for key, _ in self.values]
        if len(set(keys)) < len(keys):
            keys = [key for key, _ in self.values]
        return " ".join(f"{key}={text}" for key, text in zip(keys, self.texts.values(), strict=True))

    @property
    def choice(self) -> Point:
        """The point without its conditions."""
        return replace(self, values=tuple(pair for pair in self.values if not is_condition_axis(pair[0])))

    @property
    def variant(self) -> str:
        """The display name of the choice, the same under every condition; "" if all axes are conditions."""
        return self.choice.label

    @property
    def condition(self) -> str:
        """The display name of the condition, the same for every variant; "" without conditions."""
        return replace(self, values=tuple(pair for pair in self.values if is_condition_axis(pair[0]))).name


@dataclass(frozen=True)
class Study:
    """The scenario without the values of the axes (``base``), and its ``variants`` by point."""

    kind: str
    base: Loaded
    axes: Axes
    variants: Mapping[Point, Loaded]
    #: The points that are not run, each with the reason: listed ones that give no valid scenario, and designs that
    #: cannot be assessed.
    rejected: Mapping[Point, str] = field(default_factory=dict)
    #: Whether the points were listed, rather than all combinations of the axes.
    is_listed: bool = False
    #: The warnings that are known before the first run.
    diagnostics: tuple[Diagnostic, ...] = ()
    #: The preset of each key that has its value from one, for a kind that reports it.
    preset_keys: dict[str, str] = field(default_factory=dict)
    #: The overrides as they were given. Those of ``base`` have the settings of a selected variant in place of its name.
    given_overrides: tuple[str, ...] = ()

    @cached_property
    def unvaried(self) -> Scenario:
        """The scenario before any variant is applied, even one that ``--set variant=NAME`` selects."""
        base = self.base
        overrides = [override for override in self.given_overrides if override.partition("=")[0].strip() != VARIANT]
        if len(overrides) == len(self.given_overrides):
            return base.scenario
        return load(base.origin, overrides, data=base.data_dirs, subsystems=base.scenario.subsystems, lint=False).scenario

    @cached_property
    def points(self) -> tuple[Point, ...]:
        """The points, in order."""
        return tuple(self.variants)

    @cached_property
    def hashes(self) -> tuple[str, ...]:
        """For each point, the hash of everything that determines a run."""
        return tuple(variant.run_hash for variant in self.variants.values())

    @cached_property
    def plugins(self) -> tuple[OwnPart, ...]:
        """The plug-ins of all variants, each once."""
        variants = self.base, *self.variants.values()
        return tuple({part.reference: part for variant in variants for part in variant.policies}.values())

    @property
    def run_count(self) -> int:
        """Number of runs per point."""
        return self.base.scenario.runs

    def locate_point_folder(self, folder: Path, point: Point) -> Path:
        """Return the folder of a point's runs in the results folder ``folder``."""
        is_single = self.kind in ("run", "sensitivity") and not point.values
        return join_inside(folder, "runs", BASE if is_single else point.folder)

    def create_tasks(self, folder: Path, runs_of: Mapping[Point, int] | None = None) -> list[Task]:
        """Return a task for each point and run, in that order. ``runs_of`` replaces :attr:`run_count`."""
        tasks = []
        for point, variant in self.variants.items():
            count = self.run_count if runs_of is None else runs_of.get(point, 0)
            spec, runs = ScenarioSpec.of(variant, count), self.locate_point_folder(folder, point)
            for run in range(count):
                layout_key = compute_layout_key(variant, run)
                tasks.append(Task(spec, run_folder(runs, run), point.label, run, layout_key=layout_key))
        sharing = Counter(task.layout_key for task in tasks)
        return [task if sharing[task.layout_key] > 1 else replace(task, layout_key="") for task in tasks]

    def list_basis(self, folder: Path) -> tuple[Basis, ...]:
        """Return all runs of each point in the results folder ``folder``, as the basis of an answer."""
        runs = range(self.run_count)
        return tuple(
            Basis(point.name, tuple(run_folder(self.locate_point_folder(folder, point), run) for run in runs))
            for point in self.points
        )

    def with_runs(self, runs: int) -> Study:
        """Return the study with another number of runs; finished runs stay valid."""

        def update(loaded: Loaded) -> Loaded:
            return replace(loaded, scenario=loaded.scenario.model_copy(update={"runs": runs}))

        return replace(self, base=update(self.base), variants={at: update(each) for at, each in self.variants.items()})

    def warn_of_unequal_data(self) -> tuple[Diagnostic, ...]:
        """Return a warning with the amounts of data, if a fill gives variants of different redundancy different ones."""
        sizes = {}
        schemes = set()
        for point, variant in self.variants.items():
            pangu = variant.scenario.pangu
            if pangu and pangu.dataset and "bytes" not in (variant.data["pangu"].get("dataset") or {}):
                sizes[point.choice.name] = format_rounded_size(pangu.dataset.bytes)
                schemes.add(pangu.scheme.name)
        if len(schemes) < 2 or len(set(sizes.values())) < 2:
            return ()
        amounts = "; ".join(f"{name}: {size}" for name, size in sizes.items())
        message = (
            f"the dataset is stated as a fill, so variants of different redundancy hold different amounts of data "
            f"({amounts}). For equal data, set pangu.dataset.bytes"
        )
        return (create_warning("unequal-data", message),)

    def warn_of_unevaluated(self) -> tuple[Diagnostic, ...]:
        """Return a warning for each line of ``expect``, and for a growth, that only another kind of study evaluates."""
        if self.kind == "assess":
            return ()
        texts = {line.text: line.metric for line in self.base.requirements if line.is_of_design}
        pangu = self.base.scenario.pangu
        if pangu and pangu.dataset and pangu.dataset.growth and self.kind != "durability":
            texts["pangu.dataset.growth"] = "pangu.dataset.growth"
        return tuple(
            create_warning(
                "not-evaluated",
                f"`feitian {self.kind}` does not evaluate {text}: use `feitian assess FILE`",
                subject=subject,
            )
            for text, subject in texts.items()
        )

    def with_warnings(self, *more: Diagnostic) -> Study:
        """Return the study with the warnings of its scenarios and ``more``, for a kind that simulates them as written."""
        own = (diagnose_problem(problem) for variant in self.variants.values() for problem in variant.warnings)
        unevaluated = self.warn_of_unevaluated()
        scenario = self.base.scenario
        unshown = (
            create_warning(
                "not-evaluated",
                f"`feitian {self.kind}` does not show {name}: use `feitian assess FILE`",
                subject=f"show {name}",
            )
            for name in scenario.show
            if name not in scenario.shown_metrics and self.kind != "assess"
        )
        return replace(
            self, diagnostics=tuple(dict.fromkeys((*own, *unevaluated, *unshown, *self.warn_of_unequal_data(), *more)))
        )


def build_study(
    kind: str,
    path: str | Origin,
    overrides: Sequence[str],
    axes: Axes,
    seed: int | None,
    runs: int | None,
    data: Sequence[Path],
    *,
    listed: Sequence[Point] = (),
    own_sweep: Literal["required", "optional", "ignored"] = "required",
    lint: bool = True,
    lints_base: bool = True,
    subsystems: Iterable[Subsystem] = SUBSYSTEMS,
) -> Study:
    """Load a scenario at each point of ``axes``, or of its own sweep if ``axes`` is empty.

    Raises ScenarioError for mistakes at any point. ``listed`` points take the place of the axes. Those with mistakes
    become ``Study.rejected``, and raise only if no other point is left. Without ``lint``, the variants cannot be run.
    Named conditions apply only to kinds whose ``own_sweep`` is required.
    ``lints_base``: whether the scenario must also pass lint without the values of the axes.
    """

    def load_at(point: Point, lint: bool) -> Loaded:
        loaded = load(path, (*overrides, *point.overrides), seed, runs, data, subsystems, lint=lint)
        # The results describe the input files as they are now, even if they change during the study.
        return replace(loaded, inputs_then=loaded.inputs)

    base = load_at(Point(()), lints_base)
    has_axes = bool(axes or base.scenario.sweep or base.scenario.variants)
    is_varied = own_sweep == "required" or (own_sweep == "optional" and has_axes)
    adds_conditions = own_sweep == "required"
    axes = resolve_axes(base, axes, adds_conditions=adds_conditions) if is_varied and not listed else {}
    point_count = len(listed) or count_points(axes)
    limits.POINTS.check(point_count, str(base.path))
    limits.STUDY_RUNS.check(point_count * base.scenario.runs, str(base.path))
    varied = _collect_axes(listed) or axes
    check_overlaps(base.scenario, varied)
    selections = [override for override in overrides if override.partition("=")[0].strip() == CONDITION]
    if selections and varied:
        # A condition that --set selects is no longer among those of the base.
        others = [override for override in overrides if override not in selections]
        written = load(path, others, seed, runs, data, subsystems, lint=False).scenario
        check_overlaps(written, varied | {CONDITION: tuple(each.partition("=")[2].strip() for each in selections)})
    variants, rejected = {}, {}
    for point in create_points(dict(point.values) for point in dict.fromkeys(listed)) or expand_axes(axes):
        try:
            variants[point] = load_at(point, lint) if point.values else base
        except PluginError:
            raise
        except ScenarioError as error:
            if not listed:
                raise
            rejected[point] = str(error)
    if not variants:
        raise ScenarioError(f"no point gives a valid scenario; the first: {next(iter(rejected.values()))}")
    axes = _collect_axes(variants) if listed else axes
    _check_folders(axes)
    return Study(kind, base, axes, variants, rejected, bool(listed), given_overrides=tuple(overrides))


def resolve_axes(loaded: Loaded, given: Axes, *, adds_conditions: bool = True) -> Axes:
    """Return the ``given`` axes, or else the scenario's own variants and sweep; then its named conditions.

    If ``--set`` fixes a key of the scenario's own sweep, that axis keeps only the fixed value. Raises ScenarioError if
    there is no axis.
    """
    fixed: dict[KeyPath | None, tuple[str, ...]] = {
        path: (format_value(value),) for path, value in index_overrides(loaded.overrides).items()
    }
    own = {
        key: fixed.get(parse_key_path(key)) or tuple(format_value(value) for value in values)
        for key, values in loaded.scenario.sweep.items()
    }
    if loaded.scenario.variants:
        own = {VARIANT: tuple(loaded.scenario.variants), **own}
    axes = dict(given or own)
    if adds_conditions and loaded.scenario.conditions:
        axes.setdefault(CONDITION, tuple(loaded.scenario.conditions))
    if not axes:
        raise ScenarioError(
            f"{loaded.path}: nothing to vary: give an axis, as in --set pangu.placement=random,copyset, or write one "
            "under sweep:"
        )
    return axes


def count_points(axes: Mapping[str, Sequence[str]]) -> int:
    """Return the number of combinations of the axis values."""
    return math.prod(map(len, axes.values()))


def expand_axes(axes: Mapping[str, Sequence[str]]) -> list[Point]:
    """Return all combinations of the axis values, with the last axis varying fastest. Raises ScenarioError."""
    limits.POINTS.check(count_points(axes), "axes")
    named = [[(key, value) for value in values] for key, values in axes.items()]
    return create_points(map(dict, itertools.product(*named)))


def create_points(settings: Iterable[Mapping[str, str]]) -> list[Point]:
    """Return all points of a study, with distinct labels, from the value of each key at each point."""
    points = [Point(tuple(values.items())) for values in settings]
    details = {key: choose_detail(key, values) for key, values in _collect_axes(points).items()}
    return [replace(point, details=details) for point in points]


def read_points(document: Mapping[str, Any]) -> list[Point]:
    """Return the points of a study from its manifest."""
    if "listed_points" in document:
        return create_points(document["listed_points"])
    return expand_axes(document["axes"])


def _collect_axes(points: Iterable[Point]) -> Axes:
    """Return the distinct values of each key, in order of appearance."""
    values: dict[str, dict[str, None]] = {}
    for key, value in (pair for point in points for pair in point.values):
        values.setdefault(key, {})[value] = None
    return {key: tuple(distinct) for key, distinct in values.items()}


def _check_folders(axes: Axes) -> None:
    """Raises ScenarioError if the runs of two different values would be stored in the same folder."""
    for key, values in axes.items():
        by_folder: dict[str, str] = {}
        for value in values:
            if (other := by_folder.setdefault(_sanitize_for_path(value), value)) != value:
                raise ScenarioError(
                    f"the values {other!r} and {value!r} of the axis {key} would share the folder "
                    f"{_sanitize_for_path(value)!r}: write one of them differently"
                )


def format_value(value: Any) -> str:
    """Format a swept value in the syntax of ``--set``."""
    if value is None:
        return "null"
    if isinstance(value, bool):
        return "true" if value else "false"
    if isinstance(value, dict):
        return "{" + ", ".join(f"{_format_item(key)}: {_format_item(inner)}" for key, inner in value.items()) + "}"
    if isinstance(value, list):
        return "[" + ", ".join(map(_format_item, value)) + "]"
    return str(value)


def _format_item(value: Any) -> str:
    """Format a value within a mapping or a list. Text is quoted if YAML would read it as something else."""
    if not isinstance(value, str):
        return format_value(value)
    with suppress(ScenarioError):
        if split(f"key=[{value}]")[1] == [value]:
            return value
    return json.dumps(value, ensure_ascii=False)


def _sanitize_for_path(value: str) -> str:
    """Sanitize a value for use in a path; a long value is truncated and suffixed with its hash."""
    kept = "".join(letter if letter.isalnum() or letter in "-_.:=, " else "_" for letter in value)
    if len(kept) > _FOLDER_LENGTH_MAX:
        suffix = f"-{blake2b(value.encode(), digest_size=4).hexdigest()}"
        kept = kept[: _FOLDER_LENGTH_MAX - len(suffix)] + suffix
    return kept.replace(os.sep, "_")
