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
from typing import Any

from feitian_sim.experiments.durability.task import AssessmentTask
from feitian_sim.experiments.planning.requirements import (
    RequirementCheck,
    Result,
    check_figure,
    check_requirement,
    check_runs,
    overall,
)
from feitian_sim.experiments.planning.search import Answer, Found, Query, search, solve
from feitian_sim.experiments.results.confinement import confined
from feitian_sim.experiments.results.manifest import SCHEMA_VERSION, wall_clock
from feitian_sim.experiments.results.store import StagedFolder, staged_folder, wrapping_os_errors
from feitian_sim.experiments.results.summary import plain, write_json
from feitian_sim.experiments.runs.task import Outcome
from feitian_sim.experiments.studies import sweep
from feitian_sim.experiments.studies.compare import RUNS
from feitian_sim.experiments.studies.study import Point, Study, planned, study_of
from feitian_sim.kernel import ScenarioError
from feitian_sim.kernel.number_format import format_quantity
from feitian_sim.kernel.units import parse_numbers
from feitian_sim.scenario import load
from feitian_sim.scenario.source.in_memory import Origin
from feitian_sim.trust import replaying

DOCUMENT = "find.json"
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
    ends, steps = parsed[1][:2], parsed[1][2:]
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


def find(
    path: str | Origin, text: str, options: sweep.SweepOptions, listener: sweep.Listener | None = None
) -> dict[str, Any]:
    """Search the range ``text`` (see :func:`parse_range`), and return the content of ``find.json`` and the ``directory``.

    If exactly one end meets the requirements, the answer is the value farthest from it that still does. Otherwise it is
    the value nearest to the end that is written first. A value that gives no valid scenario, or whose runs fail, misses
    the requirements. Raises ScenarioError for mistakes in the range or the scenario.
    """
    ends, data = parse_range(text), (options.data,) if options.data else ()
    if options.axes or ends.key in ("seed", "runs"):
        raise ScenarioError("--find varies one key, which cannot be seed or runs: fix any other with --set KEY=VALUE")
    listed = (ends.point(0), ends.point(ends.last))
    study = study_of("sweep", path, options.overrides, {}, options.seed, options.runs, data, listed=listed)
    if not study.base.scenario.expect:
        raise ScenarioError(f"{path}: --find needs requirements: add lines under expect:, such as pangu.chunks_lost == 0")
    for line in study.base.requirements:
        if line.metric.startswith("plan."):
            raise ScenarioError(f"{path}: {line.text} is about a purchase: remove it, or run feitian plan without --find")
    if options.runs is None and study.run_count == 1:
        study = study.with_runs(RUNS)
    study = replace(study, find=text)
    with sweep.study_folder(options.output, study) as folder:
        return _Finder(study, folder, options, listener).run()


@replaying()
def resume(directory: Path, options: sweep.SweepOptions, listener: sweep.Listener | None = None) -> dict[str, Any]:
    """Continue a search, with the result of :func:`find` and the errors of :func:`~.sweep.resume`."""
    root, name, present = sweep.unfinished(directory)
    planned(present)  # A rejection must leave the folder where it is.
    with staged_folder(root, name, resume=True, keeping=True) as folder:
        return _Finder(planned(folder.path), folder, options, listener).run()


class _Finder:
    """One search: runs the candidates in the study's folder."""

    def __init__(
        self, study: Study, folder: StagedFolder, options: sweep.SweepOptions, listener: sweep.Listener | None
    ) -> None:
        self._study, self._folder, self._options, self._listener = study, folder, options, listener
        self._started = wall_clock()
        self._range = parse_range(study.find, whole=self._is_whole(parse_range(study.find)))
        self._runs: dict[int, int] = {}
        self._answers: dict[int, Answer] = {}
        self._errors: dict[int, str] = {}
        self._outcomes: dict[int, Outcome] = {}

    def _is_whole(self, ends: Range) -> bool:
        """Whether the key takes only integers: the scenario is invalid with a fraction."""
        if ends.unit or ends.low % 1 or ends.high % 1:
            return False
        setting = f"{ends.key}={(ends.low + ends.high) // 2 + Decimal('0.5')}"
        try:
            load(self._study.path, (*self._study.overrides, setting), data=self._study.data)
        except ScenarioError:
            return True
        return False

    def run(self) -> dict[str, Any]:
        """Evaluate both ends, search between them, and complete the folder."""
        last = self._range.last
        low, high = (overall(self._evaluate(Query(end))) is Result.MET for end in (0, last))
        if not (low or high) and self._errors:
            index, reason = next(iter(self._errors.items()))
            raise ScenarioError(f"--find: the range ends at {self._range.text(index)}, which cannot be run: {reason}")
        is_largest = self._range.descending if low == high else low
        # If neither end is met, galloping looks for a window between them.
        steps = search(range(last, -1, -1) if is_largest else range(last + 1), gallop=low == high)
        document = self._document(solve(steps, self._evaluate), is_largest)
        with wrapping_os_errors(self._folder.final):
            self._study.write_plan(self._folder.path)
            write_json(self._folder.path / DOCUMENT, document)
        done = sweep.complete(self._study, self._folder, self._outcomes, self._started, self._options.render)
        return document | {"directory": str(done.directory), "digest": done.digest, "failed_runs": len(done.failed)}

    def _evaluate(self, query: Query) -> Answer:
        old, point = self._study, self._range.point(query.value)
        runs = old.run_count * (_CONFIRMATION if query.confirm else 1)
        if self._runs.get(query.value, 0) >= runs or query.value in self._errors:
            return self._answers[query.value]
        self._runs[query.value] = runs
        is_simulated = bool(old.base.expectations)
        more = {self._range.point(index): count * is_simulated for index, count in sorted(self._runs.items())}
        # The first end alone may be invalid, and a study needs a valid point.
        listed = list(more) if len(more) > 1 else [*more, *old.points]
        new = study_of("sweep", old.path, old.overrides, {}, old.seed, old.runs, old.data, listed=listed)
        self._study = study = replace(new, origin=old.origin, find=old.find, runs_of=dict.fromkeys(listed, 0) | more)
        self._outcomes = sweep.execute(study, self._folder, self._options, self._started, self._listener)
        found = sweep.collect_outcomes(study, self._outcomes)
        reason = study.rejected.get(point) or next((run.reason for run in found.failed if run.point == point), "")
        lines = study.base.requirements
        assessed = reason or (self._assess(point, runs) if any(line.needs_study for line in lines) else {})
        if isinstance(assessed, str):
            self._errors[query.value] = assessed
            answer = [check_requirement(line, None) for line in lines]
        else:
            metrics = [record.metrics for record in found.by_point.get(point, ())]
            answer = [check_figure(line, assessed) if line.needs_study else check_runs(line, metrics) for line in lines]
        self._answers[query.value] = answer
        return answer

    def _assess(self, point: Point, runs: int) -> dict[str, Any] | str:
        """Return the durability assessment of a candidate, or the reason why there is none."""
        study = self._study
        folder = confined(self._folder.path, "assessments", point.folder, f"runs={runs}")
        task = AssessmentTask(study.path, (*study.overrides, *point.overrides), study.seed, folder, runs, study.data)
        found = task.stored() or dict(self._options.engine.outcomes({0: task}))[0]
        if isinstance(found, str) or all(
            line.metric in found["figures"] for line in study.base.requirements if line.needs_study
        ):
            return found
        return str(found["remedy"]) or "the durability assessment does not give every figure under expect"

    def _document(self, found: Found, is_largest: bool) -> dict[str, Any]:
        text, study = self._range.text, self._study
        records = sweep.collect_outcomes(study, self._outcomes).by_point.get(self._range.point(found.nearest), [])
        warnings = [warning for record in records for warning in record.warnings]
        ignored = {line.text for line in study.base.requirements if line.needs_study}
        warnings = [text for text in (*map(str, study.base.warnings), *warnings) if not any(map(text.count, ignored))]
        if study.run_count == 1:
            warnings.append("a single run has no confidence interval: use --runs 5 or more")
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
            "warnings": list(dict.fromkeys(warnings)),
        }


def _row(check: RequirementCheck) -> dict[str, Any]:
    line, value, interval = check.expectation, check.value, check.interval
    return {
        "text": line.text,
        "metric": line.metric,
        "unit": line.unit,
        "result": check.result.value,
        "value": None if value is None else plain(value),
        "interval": None if interval is None else list(map(plain, interval)),
        "note": check.note,
    }


def requirement_text(row: dict[str, Any]) -> str:
    """Format a requirement of a candidate in ``find.json``: its result, mean and 95 % interval."""
    if row["value"] is None:
        return f"{row['result']}: not measured"
    ends = [format_quantity(end, row["unit"]) if end is not None else "unknown" for end in row["interval"] or ()]
    spread = f" ({' to '.join(ends)})" if len(set(ends)) > 1 else ""
    note = f", but {row['note']}" if row.get("note") else ""
    return f"{row['result']}: {format_quantity(row['value'], row['unit'])}{spread}{note}"


def answer_lines(document: dict[str, Any]) -> list[str]:
    """Return the answer of a search in sentences."""
    key, span, binding = document["key"], " to ".join(document["range"]), document["binding"]
    at = next(row for row in document["candidates"] if row["value"] == (document["neighbour"] or document["nearest"]))
    row = next(row for row in at["requirements"] if row["text"] == binding)
    reason = f"the scenario cannot be run: {at['error']}" if at["error"] else f"{binding} is {requirement_text(row)}"
    if document["value"] is None:
        lines = [
            f"No value of {key} from {span} was found to meet the requirements.",
            f"The nearest is {at['value']}: {reason}.",
        ]
    else:
        lines = [f"The {document['goal']} {key} from {span} that meets the requirements is {document['value']}."]
        lines.append(
            f"At {at['value']}, {reason}." if document["neighbour"] else "That is the end of the range: widen it."
        )
    if row["result"] == Result.UNCERTAIN and not row.get("note"):
        lines.append("Uncertain means that the interval includes the limit.")
    return lines + [f"{text} is not monotonic in {key}, so the range was scanned." for text in document["non_monotonic"]]
