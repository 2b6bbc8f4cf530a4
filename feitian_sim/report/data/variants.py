"""The variants of a sweep or a comparison, with the names and units under which figures show them."""

import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import cached_property
from pathlib import Path

from feitian_sim.experiments.results.confinement import join_inside
from feitian_sim.experiments.runs.run_folder import open_run, read_record
from feitian_sim.experiments.studies.labels import choose_detail, describe_value
from feitian_sim.experiments.studies.request import read_plan, read_plan_entry
from feitian_sim.experiments.studies.study import Point, create_points
from feitian_sim.kernel import ScenarioError
from feitian_sim.kernel.measures.incident import Timeline, Trigger
from feitian_sim.kernel.measures.metric import Tables
from feitian_sim.kernel.measures.shortfall import Shortfall
from feitian_sim.kernel.units import parse_numbers
from feitian_sim.report.data.curves import RunCurves, read_run
from feitian_sim.report.data.series import MIN_BAND_RUNS
from feitian_sim.report.figures.drawing.style import VARIANTS, SeriesStyle, choose_styles
from feitian_sim.report.figures.drawing.units import CHOSEN_WINDOW_S, Scale


@dataclass(frozen=True, slots=True)
class SweepAxis:
    """A varied key. ``numbers`` has its values in the base unit, and is empty unless all are numbers of one kind."""

    key: str
    name: str
    values: tuple[str, ...]
    numbers: Mapping[str, float]
    scale: Scale
    #: The user's names for some values, by their labels.
    names: Mapping[str, str] = field(default_factory=dict)

    @classmethod
    def parse(cls, key: str, name: str, values: Sequence[str]) -> SweepAxis:
        """Create an axis from values in the syntax of ``--set``."""
        parsed = parse_numbers(values)
        if parsed is None or len(set(parsed[1])) < len(values):
            return cls(key, name, tuple(values), {}, Scale(1.0, ""))
        # Among the units in which values were written, the one that suits the middle value: 30s, 1m, 5m is shown in
        # minutes.
        scales, middle = sorted(set(map(_find_written_scale, values))), sorted(parsed[1])[(len(values) - 1) // 2]
        scale = ([scale for scale in scales if scale.factor <= middle] or scales[:1])[-1]
        return cls(key, name, tuple(values), dict(zip(values, parsed[1], strict=True)), scale)

    @property
    def is_named(self) -> bool:
        """Whether the user has named every value."""
        return all(map(self._find_name, self.values))

    def _find_name(self, value: str) -> str | None:
        label = describe_value(self.key, value, choose_detail(self.key, self.values))
        return self.names.get(label) or self.names.get(value)

    def format(self, value: str) -> str:
        """Format a value for a legend; all numbers of the axis get one unit."""
        if name := self._find_name(value):
            return name
        if not self.numbers:
            detail = choose_detail(self.key, self.values)
            label = describe_value(self.key, value, detail)
            shortened = [_shorten_classes(describe_value(self.key, other, detail)) for other in self.values]
            return _shorten_classes(label) if len(set(shortened)) == len(shortened) else label
        return f"{self.numbers[value] / self.scale.factor:g} {self.scale.unit}".replace(" 1/", "/").strip()


def _shorten_classes(label: str) -> str:
    """Return ``Aging`` for ``aging.py:Aging``."""
    return re.sub(r'[^\s"{\[(]+\.py:', "", label)


def _find_written_scale(value: str) -> Scale:
    """The unit in which a value was written: MiB for ``64MiB``."""
    unit = re.sub(r"^.*[\d.\s]", "", value)
    factor = parse_numbers([f"1{unit}"])
    assert factor is not None, value
    return Scale(factor[1][0], f"1{unit}" if unit.startswith("/") else {"m": "min", "us": "µs"}.get(unit, unit))


def name_keys(keys: Sequence[str]) -> list[str]:
    """Name each key: ``arrival rate`` for ``load[0].arrival.rate``, or all its words if that is ambiguous."""

    def shorten(key: str) -> str:
        section, *parts = re.sub(r"s?\[.*?\]", "", key).split(".")
        parts = [section, *parts] if not parts or "s[" in key.partition(".")[0] else parts
        return " ".join(parts[-1 if "_" in parts[-1] else -2 :]).replace("_", " ")

    names = list(map(shorten, keys))
    return [
        name if names.count(name) == 1 else re.sub(r"[\W_]+", " ", key).strip()
        for key, name in zip(keys, names, strict=True)
    ]


def parse_axes(settings: Sequence[Mapping[str, str]]) -> dict[str, SweepAxis]:
    """Return the keys in which ``settings`` differ."""
    keys = dict.fromkeys(key for given in settings for key in given)
    varied = [key for key in keys if len({given.get(key) for given in settings}) > 1]
    return {
        key: SweepAxis.parse(key, name, list(dict.fromkeys(given[key] for given in settings if key in given)))
        for key, name in zip(varied, name_keys(varied), strict=True)
    }


class Variants:
    """The results folder of a sweep or a comparison, read to draw figures. Raises EnvironmentFailure."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        #: The labels of the variants that overlays show; empty for all.
        self.chosen: Sequence[str] = ()
        self._given_names: Mapping[str, str] = {}
        # By variant and width of the windows.
        self._runs: dict[tuple[Point, float | None], list[RunCurves]] = {}

    def set_names(self, names: Mapping[str, str]) -> None:
        """Name variants, or single values, beyond the scenario's ``variant_names``. Raises ScenarioError."""
        labels = [point.label for point in self.points]
        values = [text for point in self.points for text in point.texts.values()]
        if unknown := [label for label in names if str(label) not in (*labels, *values)]:
            raise ScenarioError(f"names: there is no variant {unknown[0]!r} (variants: {'; '.join(labels)})")
        self._given_names = {str(label): name for label, name in names.items()}

    @cached_property
    def _stated_names(self) -> Mapping[str, str]:
        return dict(read_plan_entry(self.folder, "variant_names") or {})

    @property
    def _names(self) -> Mapping[str, str]:
        return {**self._stated_names, **self._given_names}

    @cached_property
    def points(self) -> list[Point]:
        """All variants, in order."""
        return create_points(point["axes"] for point in read_plan(self.folder)["points"])

    @property
    def shown(self) -> list[Point]:
        """The chosen variants that have a finished run. Raises ScenarioError for an unknown label."""
        labels = [point.label for point in self.points]
        if unknown := [label for label in self.chosen if label not in labels]:
            raise ScenarioError(f"there is no variant {unknown[0]!r} (variants: {'; '.join(labels)})")
        return list(filter(self._list_runs, [self.points[labels.index(label)] for label in self.chosen] or self.points))

    @property
    def axes(self) -> dict[str, SweepAxis]:
        """The keys in which the variants differ."""
        return {key: replace(axis, names=self._names) for key, axis in self._unnamed_axes.items()}

    @cached_property
    def _unnamed_axes(self) -> dict[str, SweepAxis]:
        return parse_axes([dict(point.values) for point in self.points])

    def format_keys(self, without: str = "") -> str:
        """Return the title of a legend of :meth:`format_values`. Values that the user has all named need no title."""
        return ", ".join(axis.name for key, axis in self.axes.items() if key != without and not axis.is_named)

    def format_values(self, point: Point, without: str = "") -> str:
        """Return a variant's values for a legend, except that of the key ``without``."""
        if not without and point.label in self._names:
            return self._names[point.label]
        given = dict(point.values)
        return ", ".join(
            axis.format(given[key]) if key in given else "unchanged" for key, axis in self.axes.items() if key != without
        )

    def get_style(self, point: Point) -> SeriesStyle:
        """Return the line of a variant. It depends on the choice only if there are more variants than lines."""
        shown = self.shown
        rivals = shown if len(self.points) > len(VARIANTS) and point in shown else self.points
        return choose_styles([dict(rival.values) for rival in rivals])[rivals.index(point)]

    def read_runs(self, point: Point) -> list[RunCurves]:
        """Return the curves of a variant's finished runs. The facts are read once, and of one run at a time."""
        key = point, CHOSEN_WINDOW_S.get()
        if key not in self._runs:
            self._runs[key] = [read_run(done.parent) for done in self._list_runs(point)]
        return self._runs[key]

    @property
    def timeline(self) -> Timeline:
        """What figures over time mark: the triggers of run 0. A trigger that only some variants have names them."""
        triggers: dict[tuple[str, float, float | None], list[Trigger]] = {}
        owners: dict[tuple[str, float, float | None], list[Point]] = {}
        shown = self.shown
        for point in shown:
            for trigger in self.read_runs(point)[0].triggers:
                key = trigger.kind, trigger.start_s, trigger.end_s
                if point not in owners.setdefault(key, []):
                    owners[key].append(point)
                if point == owners[key][0]:
                    triggers.setdefault(key, []).append(trigger)
        marked = []
        for key, points in owners.items():
            scope = f" (only in {'; '.join(map(self.format_values, points))})" if len(points) < len(shown) else ""
            marked += [replace(trigger, name=trigger.name + scope) for trigger in triggers[key]]
        return Timeline(triggers=tuple(sorted(marked, key=lambda trigger: trigger.start_s)))

    def describe_runs(self) -> str:
        """Return the sentence of a caption on the runs behind each line."""
        count = max((len(self._list_runs(point)) for point in self.shown), default=0)
        if count >= MIN_BAND_RUNS:
            return f" Means of {count} runs, with 95 % intervals."
        return f" Means of {count} runs." if count > 1 else " One run of each variant."

    def open_runs(self, point: Point) -> Iterator[Tables]:
        """Yield the facts of a variant's finished runs, in the order of :meth:`read_runs`."""
        return (open_run(done.parent) for done in self._list_runs(point))

    def read_shortfalls(self, point: Point) -> list[Shortfall]:
        """Return the shortfalls of a variant's finished runs."""
        records = (read_record(done.parent) for done in self._list_runs(point))
        return [shortfall for record in records if record is not None for shortfall in record.shortfalls]

    def _list_runs(self, point: Point) -> list[Path]:
        return sorted(join_inside(self.folder, "runs", point.folder).glob("run=*/DONE"))
