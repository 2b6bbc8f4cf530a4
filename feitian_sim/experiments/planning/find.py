"""``feitian plan --find``: the smallest or largest value of one numeric key at which ``expect:`` is met.

The search is a sweep whose points are chosen one after the other, so its results folder is that of a sweep, with the
answer in ``find.json``. All candidates use the same random draws. Resuming repeats the search over the stored runs.
"""

from __future__ import annotations

import math
import re
from dataclasses import dataclass, replace
from decimal import Decimal
from pathlib import Path
from typing import Any, ClassVar

from feitian_sim.experiments.durability.task import assessment_task
from feitian_sim.experiments.planning.requirements import (
    RequirementCheck,
    Result,
    check_figure,
    check_requirement,
    check_runs,
    overall,
)
from feitian_sim.experiments.planning.search import Answer, Found, Query, drive, search
from feitian_sim.experiments.results.confinement import confined
from feitian_sim.experiments.results.manifest import SCHEMA_VERSION, list_reported
from feitian_sim.experiments.results.summary import plain, write_json
from feitian_sim.experiments.runs.run_folder import run_folder
from feitian_sim.experiments.runs.task import ScenarioSpec
from feitian_sim.experiments.studies.basis import Basis
from feitian_sim.experiments.studies.request import StudyKind, StudyRequest
from feitian_sim.experiments.studies.result import Context, Steps, StudyResult
from feitian_sim.experiments.studies.study import Point, Study, study_of
from feitian_sim.experiments.sweep.sweep import Outcomes, run_points, write_results
from feitian_sim.kernel import ScenarioError
from feitian_sim.kernel.diagnostic import create_warning, diagnose_problem
from feitian_sim.kernel.number_format import counted
from feitian_sim.kernel.units import parse_numbers
from feitian_sim.scenario import load

#: The result and its neighbour are confirmed with this many times the runs.
_CONFIRMATION = 2
_RANGE = re.compile(r"(?P<key>[^=]+)=(?P<first>[^:]+?)\.\.(?P<last>[^:]+)(:(?P<step>.+))?")
_UNIT = re.compile(r"[A-Za-zµ%/]*$")


@dataclass(frozen=True, slots=True)
class Range:
    """The candidates of a key: from ``low`` to ``high`` in steps, all in ``unit``."""

    key: str
    low: Decimal
    high: Decimal
    step: Decimal
    unit: str
    #: Whether the higher end was written first.
    descending: bool

    @property
    def last(self) -> int:
        """The index of ``high``."""
        return math.ceil((self.high - self.low) / self.step)

    def text(self, index: int) -> str:
        """Return a candidate in the syntax of ``--set``."""
        return f"{min(self.low + index * self.step, self.high).normalize():f}{self.unit}"

    def point(self, index: int) -> Point:
        """Return a candidate as the point of a sweep."""
        return Point(((self.key, self.text(index)),))


def parse_range(text: str, *, whole: bool = False) -> Range:
    """Parse ``KEY=LOW..HIGH[:STEP]``. Raises ScenarioError.

    The default step is 1 for a ``whole`` key. Otherwise it is a round number, at most a thirtieth of the range and,
    unless that gives more than 10,000 steps, a tenth of the lower end.
    """
    match = _RANGE.fullmatch(text.replace(" ", ""))
    texts = [part for part in match.group("first", "last", "step") if part] if match else []
    if match is None or (parsed := parse_numbers(texts)) is None:
        raise ScenarioError(
            f"--find {text}: write KEY=LOW..HIGH or KEY=LOW..HIGH:STEP with numbers of one kind, each with its unit, "
            "as in cluster.racks=4..40 or pangu.repair.rate=10MB/s..1GB/s"
        )
    ends = parsed[1][:2]
    steps = parsed[1][2:]
    if ends[0] == ends[1] or any(step <= 0 for step in steps):
        raise ScenarioError(f"--find {text}: the ends of the range must differ, and a step must be positive")
    _, written = min((abs(value), part) for value, part in zip(ends, texts, strict=False) if value)
    unit = _UNIT.findall(written)[0]
    _, (scale,) = parse_numbers([f"1{unit}"]) or ("", (1.0,))
    low, high, *given = (Decimal(f"{value / scale:.13g}") for value in (*sorted(ends), *steps))
    span = high - low
    # Only a binary fraction of a KiB, MiB or GiB is a whole number of bytes.
    base = Decimal(2 if "iB" in unit else 10)
    step = base ** math.floor(math.log(min(span / 30, max(low / 10 or span, span / 1000)), base) + 1e-9)
    if whole or unit in ("B", "ns", "bit/s", "B/s"):
        step = Decimal(1) if whole else max(step, Decimal(1))
    return Range(match["key"], low, high, given[0] if given else step, unit, ends[0] > ends[1])


class Find(StudyKind):
    """Searches ``range`` (see :func:`parse_range`).

    If exactly one end meets the requirements, the answer is the value farthest from it that still does. Otherwise it is
    the value nearest to the end that is written first. A value that gives no valid scenario, or whose runs fail, misses
    the requirements.
    """

    name: ClassVar[str] = "find"
    report: ClassVar[str] = "feitian_sim.report.kinds.find:build_report"
    document_file: ClassVar[str] = "find.json"
    default_runs: ClassVar[int] = 5
    is_search: ClassVar[bool] = True

    range: str

    def prepare(self, request: StudyRequest) -> Study:
        """See :class:`..studies.request.StudyKind`."""
        ends = parse_range(self.range)
        if request.axes or ends.key in ("seed", "runs"):
            raise ScenarioError("--find varies one key, which cannot be seed or runs: fix any other with --set KEY=VALUE")
        study = request.study(listed=(ends.point(0), ends.point(ends.last)))
        path = study.base.path
        if not study.base.scenario.expect:
            raise ScenarioError(
                f"{path}: --find needs requirements: add lines under expect:, such as pangu.chunks_lost == 0"
            )
        for line in study.base.requirements:
            if line.metric.startswith("plan."):
                raise ScenarioError(
                    f"{path}: {line.text} is about a purchase: remove it, or run feitian plan without --find"
                )
        # The ends of the range are rarely the answer, so their warnings would mislead.
        diagnostics = list(map(diagnose_problem, study.base.warnings))
        if study.run_count == 1:
            diagnostics.append(
                create_warning("single-run", "a single run has no confidence interval: use --runs 5 or more")
            )
        return replace(study, diagnostics=tuple(diagnostics))

    def steps(self, study: Study, context: Context) -> Steps[StudyResult[Outcomes]]:
        """See :class:`..studies.request.StudyKind`. Raises ScenarioError if the range cannot be run."""
        return _Finder(self.range, study, context).run()


class _Finder:
    """One search: runs the candidates in the study's folder."""

    def __init__(self, text: str, study: Study, context: Context) -> None:
        self._study = study
        self._context = context
        self._range = parse_range(text, whole=self._is_whole(parse_range(text)))
        self._runs: dict[int, int] = {}
        self._answers: dict[int, Answer] = {}
        self._errors: dict[int, str] = {}
        #: The folder of the latest durability assessment of each candidate.
        self._assessments: dict[Point, Path] = {}
        self._outcomes = Outcomes((), (), ())

    def _is_whole(self, ends: Range) -> bool:
        """Whether the key takes only integers: the scenario is invalid with a fraction."""
        if ends.unit or ends.low % 1 or ends.high % 1:
            return False
        base = self._study.base
        setting = f"{ends.key}={(ends.low + ends.high) // 2 + Decimal('0.5')}"
        try:
            load(base.origin, (*base.overrides, setting), data=base.data_dirs)
        except ScenarioError:
            return True
        return False

    def run(self) -> Steps[StudyResult[Outcomes]]:
        """Evaluate both ends, search between them, and write the results."""
        last = self._range.last
        low = overall((yield from self._evaluate(Query(0)))) is Result.MET
        high = overall((yield from self._evaluate(Query(last)))) is Result.MET
        if not (low or high) and self._errors:
            index, reason = next(iter(self._errors.items()))
            raise ScenarioError(f"--find: the range ends at {self._range.text(index)}, which cannot be run: {reason}")
        is_largest = self._range.descending if low == high else low
        # If neither end is met, galloping looks for a window between them.
        steps = search(range(last, -1, -1) if is_largest else range(last + 1), gallop=low == high)
        found = yield from drive(steps, self._evaluate)
        document = self._document(found, is_largest)
        write_json(self._context.folder / Find.document_file, document)
        result = write_results(self._study, self._outcomes, self._context.folder)
        # A candidate whose runs failed is among the failures already.
        failed = {run.point for run in self._outcomes.failed}
        invalid = (
            create_warning(
                "invalid-candidate",
                f"the value {self._range.text(index)} cannot be run: {reason}",
                subject=self._range.text(index),
            )
            for index, reason in sorted(self._errors.items())
            if self._range.point(index) not in failed
        )
        return replace(
            result,
            diagnostics=(*result.diagnostics, *invalid),
            document=document | {"failed_runs": len(result.failures)},
            outcome="missed" if document["value"] is None else "met",
            basis=(self._select_basis(self._range.point(found.nearest)),),
        )

    def _select_basis(self, point: Point) -> Basis:
        folder = self._study.folder_of(self._context.folder, point)
        tasks = [run_folder(folder, record.run) for record in self._outcomes.by_point.get(point, ())]
        if point in self._assessments:
            tasks.append(self._assessments[point])
        return Basis(point.name, tuple(tasks))

    def _evaluate(self, query: Query) -> Steps[Answer]:
        old = self._study
        point = self._range.point(query.value)
        runs = old.run_count * (_CONFIRMATION if query.confirm else 1)
        if self._runs.get(query.value, 0) >= runs or query.value in self._errors:
            return self._answers[query.value]
        self._runs[query.value] = runs
        base = old.base
        lines = old.base.requirements
        runs_of = {
            self._range.point(index): count * bool(base.expectations) for index, count in sorted(self._runs.items())
        }
        # The first end alone may be invalid, and a study needs a valid point.
        listed = list(runs_of) if len(runs_of) > 1 else [*runs_of, *old.points]
        new = study_of(
            old.kind, base.origin, base.overrides, {}, base.scenario.seed, old.run_count, base.data_dirs, listed=listed
        )
        self._study = study = replace(new, base=base, diagnostics=old.diagnostics)
        self._outcomes = outcomes = yield from run_points(study, self._context, runs_of)
        reason = study.rejected.get(point) or next((run.reason for run in outcomes.failed if run.point == point), "")
        assessed = reason or ((yield from self._assess(point, runs)) if any(line.needs_study for line in lines) else {})
        if isinstance(assessed, str):
            self._errors[query.value] = assessed
            answer = [check_requirement(line, None) for line in lines]
        else:
            metrics = list_reported(outcomes.by_point.get(point, ()))
            answer = [check_figure(line, assessed) if line.needs_study else check_runs(line, metrics) for line in lines]
        self._answers[query.value] = answer
        return answer

    def _assess(self, point: Point, runs: int) -> Steps[dict[str, Any] | str]:
        """Return the durability assessment of a candidate, or the reason why there is none."""
        study = self._study
        folder = confined(study.folder_of(self._context.folder, point), f"durability-{runs}")
        self._assessments[point] = folder
        spec = ScenarioSpec.of(study.variants[point], runs)
        label = f"{point.label}, durability of {counted(runs, 'run')}"
        outcome: dict[str, Any] | str = (yield [assessment_task(spec, folder, label)])[0]
        required = [line.metric for line in study.base.requirements if line.needs_study]
        if isinstance(outcome, str) or all(metric in outcome["figures"] for metric in required):
            return outcome
        return str(outcome["remedy"]) or "the durability assessment does not give every figure under expect"

    def _document(self, found: Found, is_largest: bool) -> dict[str, Any]:
        text = self._range.text
        return {
            "schema_version": SCHEMA_VERSION,
            "key": self._range.key,
            "range": [text(0), text(self._range.last)],
            "goal": "largest" if is_largest else "smallest",
            "value": None if found.value is None else text(found.value),
            "neighbour": None if found.neighbour is None else text(found.neighbour),
            "nearest": text(found.nearest),
            "binding": found.binding.expectation.text,
            "non_monotonic": list(found.non_monotonic),
            "candidates": [
                {
                    "value": text(index),
                    "runs": 0 if index in self._errors else self._runs[index],
                    "result": overall(answer).value,
                    "error": self._errors.get(index, ""),
                    "requirements": list(map(_row, answer)),
                }
                for index, answer in sorted(self._answers.items())
            ],
        }


def _row(check: RequirementCheck) -> dict[str, Any]:
    line = check.expectation
    value = check.value
    interval = check.interval
    return {
        "text": line.text,
        "metric": line.metric,
        "unit": line.unit,
        "result": check.result.value,
        "value": None if value is None else plain(value),
        "interval": None if interval is None else list(map(plain, interval)),
        "note": check.note,
    }
