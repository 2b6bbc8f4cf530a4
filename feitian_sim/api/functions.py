"""The functions of the Python API. :mod:`feitian_sim` describes the parameters that they share."""

import math
import warnings
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import pandas as pd
from pydantic import ValidationError

from feitian_sim import scenario as scenarios
from feitian_sim.api.execution import build_execution
from feitian_sim.api.inputs import (
    Call,
    Integer,
    Overrides,
    PathLike,
    Points,
    ScenarioLike,
    Vary,
    expand_points,
    optional,
    whole,
)
from feitian_sim.api.results import (
    CheckResults,
    ComparisonResults,
    DesignResults,
    DurabilityResults,
    Results,
    RetiredResults,
    SensitivityResults,
    SequenceDiagram,
    WhyResults,
)
from feitian_sim.experiments import kinds
from feitian_sim.experiments.compare.compare import Compare
from feitian_sim.experiments.planning.commands.assess import Assess, parse_purchase
from feitian_sim.experiments.planning.commands.durability import Durability
from feitian_sim.experiments.results.store import locate
from feitian_sim.experiments.results.summary import index_units
from feitian_sim.experiments.runs.executors import InProcessEngine
from feitian_sim.experiments.runs.task import isolate
from feitian_sim.experiments.sensitivity.study import Sensitivity
from feitian_sim.experiments.studies.incidents import ALL_LEVELS, parse_incidents
from feitian_sim.experiments.studies.request import StudyKind, StudyRequest
from feitian_sim.experiments.studies.result import Execution, StudyResult
from feitian_sim.experiments.studies.retired import RETIRED_KINDS
from feitian_sim.experiments.studies.run import Run, raise_violation
from feitian_sim.experiments.studies.runner import run_study
from feitian_sim.experiments.studies.study import Point
from feitian_sim.experiments.sweep.sweep import Outcomes, Sweep
from feitian_sim.kernel import ScenarioError
from feitian_sim.kernel.errors import ScenarioWarning
from feitian_sim.kernel.measures.metric import AtLeast
from feitian_sim.kernel.units import SECOND, parse_duration
from feitian_sim.process_lock import hold_process_lock
from feitian_sim.runtime.subsystem import Subsystem
from feitian_sim.scenario.metrics import build_metric_table
from feitian_sim.scenario.plugins.session_classes import SessionClasses
from feitian_sim.scenario.source.fragments import VARIANT
from feitian_sim.scenario.source.overrides import format_replacement
from feitian_sim.scenario.subsystems import SUBSYSTEMS
from feitian_sim.trust import Trust, enable_announcements, get_trust_level, use_trust
lazy from feitian_sim.experiments.check.checked import SHRUNK, conclude, prepare
lazy from feitian_sim.experiments.check.seed_search import search_seeds
lazy from feitian_sim.experiments.check.trial import TrialGenerator
lazy from feitian_sim.experiments.replay import why as tracing
lazy from feitian_sim.report.formats.sequence import Selection, draw_sequence

AnyResults = Results | ComparisonResults | DesignResults | DurabilityResults | SensitivityResults | RetiredResults
#: By the name of the kind of study.
RESULT_TYPES: dict[str, type[AnyResults]] = {
    "run": Results, "sweep": Results, "compare": ComparisonResults,
    "durability": DurabilityResults, "sensitivity": SensitivityResults, "assess": DesignResults,
    **dict.fromkeys(RETIRED_KINDS, RetiredResults),
}  # fmt: skip


def _run_study(
    call: Call, kind: type[StudyKind], params: Mapping[str, Any], given: Mapping[str, Any], **fields: Any
) -> StudyResult[Any]:
    """Run a study with the arguments ``given`` to a function, and raise its warnings. ``fields`` add to the request."""
    try:
        parsed = kind(**params)
    except ValidationError as error:
        first = error.errors()[0]
        raise ScenarioError(f"{first['loc'][0]}: {first['msg'].lower()}; found {first['input']!r}") from None
    request = StudyRequest(
        params=parsed,
        scenario=call.origin,
        overrides=call.overrides,
        axes=call.axes(given.get("vary")),
        seed=optional(given["seed"], "seed", 0),
        runs=optional(given.get("runs"), "runs", 1),
        data=() if given["data"] is None else (Path(given["data"]),),
        **fields,
    )
    execution = _parse_execution(given)
    with call.enter_work(1 if isinstance(execution.engine, InProcessEngine) else max(2, execution.engine.jobs)):
        return _warn(run_study(request, execution), stacklevel=5)


def _parse_execution(given: Mapping[str, Any]) -> Execution:
    engine, jobs = str(given["engine"]), whole(given["jobs"], "jobs", 1)
    if engine not in ("local", "dask") and "://" not in engine:
        raise ScenarioError(
            f"engine: 'local', 'dask' or an address such as 'tcp://host:8786' is needed; found {engine!r}"
        )
    return build_execution(
        Path(given.get("output", "")),
        jobs,
        engine,
        engine if "://" in engine else None,
        given["figures"],
        fresh=given["fresh"],
    )


def _warn(result: StudyResult[Any], stacklevel: int) -> StudyResult[Any]:
    for text in result.warnings:
        warnings.warn(text, ScenarioWarning, stacklevel=stacklevel)
    # A sweep reports its failures by point.
    if result.failures and result.study.kind != Sweep.name:
        message = f"{len(result.failures)} failed (see .failures); {result.failures[0]}"
        warnings.warn(message, RuntimeWarning, stacklevel=stacklevel)
    return result


def _open[R: AnyResults](results_type: type[R], result: StudyResult[Any], call: Call) -> R:
    results = results_type(result.directory)
    results.session_classes = call.classes
    return results


def _replace_section(call: Call, section: str, fragments: Mapping[str, Mapping[str, Any]] | None) -> None:
    """Replace the scenario's ``variants`` or ``conditions``, unless ``fragments`` is None."""
    if fragments is not None:
        call.overrides += (format_replacement(section, call.plain(fragments, section)),)


def _add_variants(call: Call, variants: Mapping[str, Mapping[str, Any]] | None, vary: Vary | None) -> Vary | None:
    """Replace the scenario's named variants, and return ``vary`` with their axis first."""
    _replace_section(call, "variants", variants)
    return {VARIANT: list(variants), **call.axes(vary)} if variants else vary


@hold_process_lock()
def run(
    scenario: ScenarioLike,
    *,
    overrides: Overrides = None,
    seed: Integer | None = None,
    runs: Integer | None = None,
    jobs: Integer = 1,
    engine: str = "local",
    output: PathLike = "results",
    data: PathLike | None = None,
    figures: bool = False,
    fresh: bool = False,
    baseline: bool | None = None,
    subsystems: Iterable[Subsystem] | None = None,
) -> Results:
    """Simulate a scenario, as ``feitian run`` does, and return its results.

    ``baseline`` adds a run without faults. ``subsystems`` is the table of subsystems,
    ``feitian_sim.scenario.subsystems.SUBSYSTEMS`` by default. Raises ScenarioError for mistakes in the scenario, and
    InvariantError if a run violates an invariant. The results up to the violation are stored first, in the error's
    ``directory``: see ``load(error.directory).violation`` and ``why(error.directory, fact="run.violated:0")``.
    """
    call = Call(scenario, overrides)
    call.overrides += () if baseline is None else (f"baseline={str(bool(baseline)).lower()}",)
    table = SUBSYSTEMS if subsystems is None else tuple(subsystems)
    return _open(Results, raise_violation(_run_study(call, Run, {}, locals(), subsystems=table)), call)


@hold_process_lock()
def sweep(
    scenario: ScenarioLike,
    points: Points | None = None,
    *,
    units: Mapping[str, str] | None = None,
    overrides: Overrides = None,
    seed: Integer | None = None,
    runs: Integer | None = None,
    jobs: Integer = 1,
    engine: str = "local",
    output: PathLike = "results",
    data: PathLike | None = None,
    figures: bool = False,
    fresh: bool = False,
) -> pd.DataFrame:
    """Simulate a scenario at each of ``points``, with the same random draws, and return a tidy DataFrame.

    ``points`` is a list of dicts or a DataFrame whose columns are scenario keys. A dict of lists stands for all
    combinations, and None for the scenario's own ``sweep``. A value that is absent or NaN keeps the scenario's. ``units``
    gives the unit of the numbers of a key, as in ``{"pangu.heartbeat.timeout": "s"}``.

    The result has a row per point, run and metric, in the order of ``points``. Its columns are ``point`` (the position in
    ``points``), the keys, ``run``, ``metric``, ``value``, ``unit``, ``at_least`` (the value is a lower bound) and
    ``error``. Equal points are simulated once and reported each time. ``attrs`` has the ``digest``, the ``warnings``
    and the ``directory``, which ``load`` opens for the facts.

    A run that fails, or whose point gives no valid scenario, has one row with the reason in ``error`` and no metric, and
    causes a RuntimeWarning. Raises ScenarioError for mistakes in the scenario itself, and if no point is valid.
    """
    call, unit_of = Call(scenario, overrides), units or {}
    rows = [] if points is None else expand_points(points)
    keys = list(dict.fromkeys(key for row in rows for key in row))
    for key in ("seed", "runs"):
        if key in keys:
            raise ScenarioError(
                f"points: {key} is the same for all points: pass {key}= to sweep; runs= gives repetitions"
            )
    for key in unit_of:
        if key not in keys:
            raise ScenarioError(f"units: no point has the key {key!r}; the keys are {', '.join(keys)}")
    listed = tuple(call.point(row, keys, unit_of) for row in rows)
    done = _run_study(call, Sweep, {}, locals(), listed_points=tuple(dict(point.values) for point in listed))
    if points is None:
        listed, own = done.study.points, done.study.base.scenario.sweep
        keys = list(done.study.axes)
        # An override can fix an axis to a value that is not among its own.
        rows = [
            {key: next((v for v in own.get(key, ()) if str(v) == text), text) for key, text in p.values} for p in listed
        ]
    cells = pd.DataFrame([{key: call.cell(value, key) for key, value in row.items()} for row in rows], columns=keys)
    table = cells.rename_axis("point").reset_index().merge(_tabulate_outcomes(done, listed), on="point")
    table.attrs = {"directory": str(done.directory), "digest": done.digest, "warnings": list(done.warnings)}
    if len(failed := table[table["error"] != ""]):
        first = f"point {failed['point'].iloc[0]}: {failed['error'].iloc[0]}"
        message = f"{failed['point'].nunique()} of {len(listed)} points failed (see the column error); {first}"
        warnings.warn(message, RuntimeWarning, stacklevel=3)
    return table


def _tabulate_outcomes(done: StudyResult[Outcomes], points: Sequence[Point]) -> pd.DataFrame:
    """Return a row for each point, run and metric, or one row for a run that has no metrics."""
    units = index_units(tuple(build_metric_table()))
    records = {(point, record.run): record for point, record in done.details.records}
    reasons = {(failure.point, failure.run): failure.reason for failure in done.details.failed}
    rows: list[tuple[Any, ...]] = []
    for position, point in enumerate(points):
        for number in range(done.study.run_count):
            if (record := records.get((point, number))) is None:
                reason = done.study.rejected.get(point) or reasons[point, number]
                rows.append((position, number, "", math.nan, "", False, reason))
                continue
            rows += [
                (position, number, name, float(value), units.get(name, ""), isinstance(value, AtLeast), "")
                for name, value in record.values.items()
            ]
    return pd.DataFrame(rows, columns=["point", "run", "metric", "value", "unit", "at_least", "error"])


@hold_process_lock()
def compare(
    scenario: ScenarioLike,
    vary: Vary | None = None,
    *,
    variants: Mapping[str, Mapping[str, Any]] | None = None,
    conditions: Mapping[str, Mapping[str, Any]] | None = None,
    overrides: Overrides = None,
    seed: Integer | None = None,
    runs: Integer | None = None,
    jobs: Integer = 1,
    engine: str = "local",
    output: PathLike = "results",
    data: PathLike | None = None,
    figures: bool = False,
    fresh: bool = False,
    baseline: str | None = None,
    objective: str | None = None,
    precision: float | None = None,
    of: str | None = None,
    max_runs: Integer = 200,
) -> ComparisonResults:
    """Compare variants of a scenario under the same random draws, as ``feitian compare`` does.

    The others are compared with the first variant, or with the one whose label is ``baseline``. With ``precision``, runs
    are added, up to ``max_runs``, until the 95 % interval of the metric ``of`` is within that share of its mean. Failed
    runs cause a RuntimeWarning. Raises ScenarioError for mistakes in any variant, and if every run fails.

    A variant with a drawback is chosen only if the expectations select it, or it is best in the metric ``objective``.

    ``variants`` and ``conditions`` map names to fragments of a scenario, and replace its sections of these names.
    """
    call = Call(scenario, overrides)
    vary = _add_variants(call, variants, vary)
    _replace_section(call, "conditions", conditions)
    params = {
        "baseline": None if baseline is None else str(baseline),
        "objective": objective,
        "precision": precision,
        "of": of,
        "max_runs": whole(max_runs, "max_runs", 2),
    }
    done = _run_study(call, Compare, params, locals())
    if not done.records:
        raise ScenarioError(f"all {len(done.failures)} runs failed; {done.failures[0]}")
    return _open(ComparisonResults, done, call)


@hold_process_lock()
def sensitivity(
    scenario: ScenarioLike,
    vary: Vary | None = None,
    *,
    overrides: Overrides = None,
    seed: Integer | None = None,
    runs: Integer | None = None,
    jobs: Integer = 1,
    engine: str = "local",
    output: PathLike = "results",
    data: PathLike | None = None,
    figures: bool = False,
    fresh: bool = False,
    metric: str | None = None,
    keys: str | Sequence[str] = (),
    max_runs: Integer = 40,
) -> SensitivityResults:
    """Find the settings that move ``metric`` most if they are halved or doubled, as ``feitian sensitivity`` does.

    ``keys`` are tried first. Each variant is simulated at most ``max_runs`` times, of which ``runs`` (3 by default) are
    unchanged. Raises ScenarioError for mistakes in any variant, and if an unchanged run fails or lacks the metric.
    """
    call = Call(scenario, overrides)
    params = {
        "metric": metric,
        "keys": [keys] if isinstance(keys, str) else keys,
        "max_runs": whole(max_runs, "max_runs", 1),
    }
    return _open(SensitivityResults, _run_study(call, Sensitivity, params, locals()), call)


@hold_process_lock()
def assess(
    scenario: ScenarioLike,
    vary: Vary | None = None,
    *,
    variants: Mapping[str, Mapping[str, Any]] | None = None,
    incidents: str | Sequence[str] = ALL_LEVELS,
    quick: bool = False,
    survey: bool = False,
    overrides: Overrides = None,
    seed: Integer | None = None,
    runs: Integer | None = None,
    jobs: Integer = 1,
    engine: str = "local",
    output: PathLike = "results",
    data: PathLike | None = None,
    figures: bool = False,
    fresh: bool = False,
    baseline: str | None = None,
    objective: str | None = None,
    buy_for: str | None = None,
    buy: str | None = None,
) -> DesignResults:
    """Assess a scenario, or each of its variants, as a storage design, as ``feitian assess`` does.

    Today's design is the first variant, or the one whose label is ``baseline``. ``variants`` maps names to fragments of a
    scenario, and replaces its section of that name. A design is chosen only by the expectations, or by the row
    ``objective``. ``runs`` is the number of layouts.

    ``incidents`` has any of ``all``, ``disk``, ``machine``, ``rack``, ``power_domain``, ``zone`` and ``growth``, or a
    named loss such as ``machine=ada``. ``all`` loses a unit of every level. ``quick`` leaves out the probabilities of
    data loss and the rows on clients. ``survey`` adds the measures of each layout, ``layouts``, as ``--all`` does.

    ``buy_for``, such as ``"2years"``, gives each design the smallest purchase that holds the data of that day, and
    chooses the cheapest. The first column is then today's cluster. ``buy`` is ``machines``, the default, or ``racks``.

    Raises ScenarioError for mistakes in the scenario, without a dataset, and if no design can be assessed.
    """
    if not isinstance(incidents, Iterable) or not (listed := parse_incidents(incidents)):
        raise ScenarioError(f"incidents: a name or a list such as ['disk', 'rack'] is needed; found {incidents!r}")
    try:
        purchase = parse_purchase(None if buy_for is None else str(buy_for), buy)
    except ValueError as error:
        raise ScenarioError(f"buy_for: {error}") from None
    call = Call(scenario, overrides)
    vary = _add_variants(call, variants, vary)
    params = {
        **purchase,
        "incidents": listed,
        "quick": quick,
        "survey": survey,
        "baseline": None if baseline is None else str(baseline),
        "objective": objective,
    }
    return _open(DesignResults, _run_study(call, Assess, params, locals()), call)


@hold_process_lock()
def durability(
    scenario: ScenarioLike,
    vary: Vary | None = None,
    *,
    target: float | None = None,
    overrides: Overrides = None,
    seed: Integer | None = None,
    runs: Integer | None = None,
    jobs: Integer = 1,
    engine: str = "local",
    output: PathLike = "results",
    data: PathLike | None = None,
    figures: bool = False,
    fresh: bool = False,
) -> DurabilityResults:
    """Assess the durability, repair traffic and cost of variants of a scenario, as ``feitian durability`` does.

    ``target`` is a number of nines. Raises ScenarioError for mistakes in any variant, and if every variant fails.
    """
    call = Call(scenario, overrides)
    return _open(DurabilityResults, _run_study(call, Durability, {"target": target}, locals()), call)


@hold_process_lock()
def resume(
    directory: PathLike,
    *,
    jobs: Integer = 1,
    engine: str = "local",
    figures: bool = False,
    fresh: bool = False,
    trust: bool = False,
) -> AnyResults:
    """Finish the study in a results folder, as ``feitian resume`` does, and return what ``load`` returns for it.

    A study with your own code, or with files outside its folder, needs ``trust=True``.
    """
    execution = _parse_execution(locals())
    with use_trust(Trust.ALL if trust else get_trust_level()), enable_announcements():
        return load(_warn(kinds.resume(Path(directory), execution), stacklevel=4).directory)


@isolate()
def check(
    scenario: ScenarioLike,
    *,
    seeds: Integer | None = None,
    budget: Integer | None = None,
    profile: str | None = None,
    overrides: Overrides = None,
    seed: Integer = 0,
    jobs: Integer = 1,
    output: PathLike = "results/check",
    shrink: bool = True,
    keep_going: bool = False,
    double: Integer = 2,
) -> CheckResults:
    """Run a scenario under random faults with ``seeds`` seeds from ``seed`` on, as ``feitian check`` does.

    ``budget`` ends the search with the seed that reaches that many simulated events, which runs in full; without it,
    ``seeds`` defaults to the scenario's ``check.seeds``.

    ``profile`` names the kind of faults. The search stops after three failing seeds, unless ``keep_going`` is set. With
    ``shrink``, these are minimized and written to ``output`` as scenarios. The first ``double`` seeds are repeated, also
    in another process, to check determinism. Raises ScenarioError for mistakes in the scenario, and if it fails without
    any fault; InvariantError, with a bug report, if your own ``assert`` fails then. A violation under faults is a result
    and raises nothing.
    """
    call, count, folder = Call(scenario, overrides), whole(jobs, "jobs", 1), Path(output) if shrink else None
    first, total, repeats = whole(seed, "seed", 0), optional(seeds, "seeds", 1), whole(double, "double", 0)
    events = optional(budget, "budget", 1)
    with call.enter_work(count):
        generator = TrialGenerator(scenarios.load(call.origin, call.overrides), profile)
        for warning in generator.loaded.warnings:
            warnings.warn(str(warning), ScenarioWarning, stacklevel=3)
        prepare([generator], folder)
        for text in generator.warnings:
            warnings.warn(text, ScenarioWarning, stacklevel=3)
        found = search_seeds(generator, first, total, count, None, None if keep_going else SHRUNK, budget=events)
        return CheckResults(conclude(generator, found, repeats, folder))


@isolate()
def why(
    results: Results | ComparisonResults | PathLike,
    *,
    request: str | Integer | None = None,
    job: str | None = None,
    chunk: str | Integer | None = None,
    fact: str | None = None,
    run: Integer = 0,
    unfolded: bool = False,
    trust: bool = False,
) -> WhyResults:
    """Repeat a run with its causes recorded, and return the causal chain of one event, as ``feitian why`` does.

    ``results`` is a result or its folder. Name one event: a ``request`` (``ROW`` or ``"LOAD:ROW"``), a ``job``, a
    ``chunk``, or a ``fact`` (``"KIND:ROW"``); rows count from 0 within the run. ``run`` is counted over all variants.
    ``unfolded`` keeps every step. A run with your own code, or with files outside its folder, needs ``trust=True``.

    Raises ScenarioError if there is no such event, and EnvironmentFailure if the run cannot be repeated.
    """
    directory = _get_directory(results)
    named: dict[tracing.Subject, Any] = {"request": request, "job": job, "chunk": chunk, "fact": fact}
    given, number = [subject for subject, name in named.items() if name is not None], whole(run, "run", 0)
    if len(given) != 1:
        options = (option.removeprefix("--").partition(" ") for option, _ in tracing.list_examples(directory, number))
        examples = ", ".join(f"{subject}={name!r}" for subject, _, name in options)
        hint = examples or "fact='KIND:0', with a kind from results.kinds"
        raise ScenarioError(f"name exactly one of request, job, chunk and fact; for example: {hint}")
    subject, name = given[0], named[given[0]]
    text = name if isinstance(name, str) else str(whole(name, subject, 0))
    with _allow_repetition(results, trust=trust):
        return WhyResults(tracing.why(directory, subject, text, number), unfolded=unfolded)


@isolate()
def export_sequence(
    results: Results | ComparisonResults | PathLike,
    *,
    start: str | None = None,
    end: str | None = None,
    roles: str | Sequence[str] = (),
    machines: str | Sequence[str] = (),
    run: Integer = 0,
    trust: bool = False,
) -> SequenceDiagram:
    """Repeat a run, and return its messages as a Mermaid sequence diagram, as ``feitian export sequence`` does.

    ``results`` is a result or its folder. ``start`` and ``end`` are times such as ``"40s"``; the default is the second
    after the first fault. The diagram has the messages between the processes that have one of the ``roles`` and run on
    one of the ``machines``; the default is all. ``run`` and ``trust`` are as for ``why``.

    Raises ScenarioError if there is no such message or more than 200, and EnvironmentFailure if the run cannot be
    repeated.
    """
    selection = Selection(
        from_s=_parse_seconds(start, "start"),
        to_s=_parse_seconds(end, "end"),
        roles=[roles] if isinstance(roles, str) else list(roles),
        machines=[machines] if isinstance(machines, str) else list(machines),
    )
    with _allow_repetition(results, trust=trust):
        try:
            return SequenceDiagram(draw_sequence(_get_directory(results), whole(run, "run", 0), selection))
        except ScenarioError as error:
            if "--from" in str(error) or "--role" in str(error):
                error.add_note("in Python, --from, --to, --role and --machine are start, end, roles and machines")
            raise


def _parse_seconds(time: object, name: str) -> float | None:
    if time is None:
        return None
    if not isinstance(time, str):
        raise ScenarioError(f'{name} is {time!r}: write a time with a unit, such as "40s"')
    try:
        return parse_duration(time) / SECOND
    except ValueError as error:
        raise ScenarioError(f"{name}: {error}") from None


def _get_directory(results: Results | ComparisonResults | PathLike) -> Path:
    return results.directory if isinstance(results, Results | ComparisonResults) else Path(results)


@contextmanager
def _allow_repetition(results: Results | ComparisonResults | PathLike, *, trust: bool) -> Iterator[None]:
    """Provide the trust level, and the classes of this session, that repeating a run of ``results`` needs."""
    classes = results.session_classes if isinstance(results, Results | ComparisonResults) else None
    with (
        use_trust(Trust.ALL if trust else get_trust_level()),
        enable_announcements(),
        (classes or SessionClasses()).activate(),
    ):
        try:
            yield
        except ScenarioError as error:
            if "--trust" in str(error):
                error.add_note("in Python, pass trust=True")
            raise


@hold_process_lock()
def load(directory: PathLike) -> AnyResults:
    """Open a results folder, and return what the function of its study returned. Executes no code.

    The folder of a sweep, or of an interrupted study, gives ``Results``, whose ``table`` has the facts of all variants.
    The folders of all earlier versions open, and are not changed. A kind of study that no longer exists gives
    ``RetiredResults``. Raises EnvironmentFailure if ``directory`` is no results folder.
    """
    folder = locate(Path(directory))
    kind = kinds.read_study_kind(folder)
    return RESULT_TYPES[kind.name](folder) if (folder / kind.document_file).is_file() else Results(folder)
