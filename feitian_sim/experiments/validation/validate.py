"""``feitian validate``: compares simulated results with published ones.

Every scenario under ``scenarios/validation`` has a ``validation:`` section. It is run like any other, without writing
results, and each of its quantities is compared with the published number or the closed form.
"""

import json
import math
import re
from collections import Counter
from collections.abc import Callable, Generator, Iterable, Sequence
from dataclasses import dataclass, replace
from functools import partial
from pathlib import Path
from typing import Any

from feitian_sim.experiments.results.manifest import list_reported
from feitian_sim.experiments.results.statistics import compute_confidence_interval, mean
from feitian_sim.experiments.results.summary import dump_number
from feitian_sim.experiments.runs.executors import map_in_workers
from feitian_sim.experiments.runs.progress import Listener, ProgressReporter
from feitian_sim.experiments.runs.single_run import Done, run_once
from feitian_sim.experiments.validation.recorded_alarms import count_samples
from feitian_sim.kernel import SECOND, MissingDataError, ScenarioError
from feitian_sim.kernel.cores import count_usable_cores
from feitian_sim.kernel.measures.diagnostic import format_warnings
from feitian_sim.kernel.measures.metric import AtLeast, Tables, get_upper_bound
from feitian_sim.kernel.settings.data_files import find_data_file
from feitian_sim.kernel.settings.user_tables import Table
from feitian_sim.kernel.units import parse_value
from feitian_sim.scenario import Loaded, load
from feitian_sim.scenario.lint.batched_limits import choose_jobs
from feitian_sim.scenario.recordings import build_timeline, read_recording
from feitian_sim.scenario.validation_config import (
    CLASSES,
    DurabilityEstimate,
    Published,
    TableOracle,
    ValidationClass,
    ValidationConfig,
    parse_published,
    read_reference_value,
    resolve_unit,
)
lazy from feitian_sim.experiments.planning.risk.published import Estimator

#: Changes to the scenario file, in the form of ``--set``.
Variant = tuple[str, ...]
Warn = Callable[[str], object]
OK, GAP, FAILED, LEFT_OUT = VERDICTS = ("ok", "gap", "FAILED", "left out")


@dataclass(frozen=True, slots=True)
class Validated:
    """The result of comparing one simulated quantity with its published value, both in ``unit``.

    ``tolerance`` is the largest allowed difference. If ``bound`` is set ("lower"), the simulated value passes as long as
    it does not exceed the published value. ``left_out`` is the reason why the quantity was not simulated.
    """

    name: str
    quantity: str
    published: float
    simulated: float | None
    unit: str
    tolerance: float | None
    #: None if the quantity cannot be expressed, since nothing is compared.
    class_: ValidationClass | None
    source: str
    #: Whether the value is within its tolerance.
    ok: bool
    known_gap: str | None
    bound: str | None = None
    left_out: str | None = None
    #: The method of a durability estimate, or why its result was rejected.
    method: str | None = None
    #: Why the model cannot express the quantity.
    not_expressed: str | None = None
    #: The simulated value at which the known gap was accepted.
    accepted: float | None = None

    @property
    def as_expected(self) -> bool:
        """Whether the value is within its tolerance or its accepted known deviation; true if not simulated."""
        if self.left_out is not None or self.not_expressed is not None:
            return True
        if self.accepted is None:
            return self.ok
        if self.ok or self.simulated is None:
            return False
        max_distance = abs(self.accepted - self.published) + (self.tolerance or 0.0)
        return all(
            abs(value - self.published) <= max_distance for value in (self.simulated, get_upper_bound(self.simulated))
        )

    @property
    def verdict(self) -> str:
        """``ok``, ``gap``, ``FAILED``, ``left out`` or ``not expressed``."""
        if self.not_expressed is not None:
            return "not expressed"
        if self.left_out is not None:
            return LEFT_OUT
        if not self.as_expected:
            return FAILED
        return OK if self.ok else GAP

    def dump(self) -> dict[str, Any]:
        """Return this result as a JSON-serialisable dict."""
        return {
            "name": self.name,
            "quantity": self.quantity,
            "published": dump_number(self.published),
            "simulated": None if self.simulated is None else dump_number(self.simulated),
            "unit": self.unit,
            "tolerance": None if self.tolerance is None else dump_number(self.tolerance),
            "class": self.class_,
            "verdict": self.verdict,
            "source": self.source,
            "ok": self.ok if self.not_expressed is None else None,
            **({} if self.method is None else {"method": self.method}),
            **({} if self.not_expressed is None else {"not_expressed": self.not_expressed}),
            **({"at_least": True} if isinstance(self.simulated, AtLeast) else {}),
            **({} if self.bound is None else {"bound": self.bound}),
            **({} if self.known_gap is None else {"known_gap": self.known_gap, "accepted": self.accepted}),
            **({} if self.left_out is None else {"left_out": self.left_out}),
        }


def count_verdicts(rows: Iterable[tuple[str | None, str]]) -> dict[str, dict[str, int]]:
    """Count (class, verdict) pairs as ``{class: {verdict: rows}}``, zeros included. Rows without a class are skipped."""
    counts = Counter(rows)
    return {name: {verdict: counts[name, verdict] for verdict in VERDICTS} for name in CLASSES}


def validate(
    path: Path, *, quick: bool, data: tuple[Path, ...], listener: Listener | None, warn: Warn = lambda _: None
) -> list[Validated]:
    """Run one validation scenario; return no rows if ``quick`` is set and the scenario is not marked quick.

    If a required published file is missing, every quantity is marked as left out, with the reason. ``warn`` is called
    with each warning from the scenario's variants and their runs.
    """
    loaded = load(path, data=data)
    validation = loaded.scenario.validation
    if validation is None:
        raise ScenarioError(f"{path}: a validation scenario needs a section validation: with the published numbers")
    if quick and not validation.quick:
        return []
    for published in validation.quantities:
        # A number that cannot be read is reported before the simulation, not after it.
        read_reference_value(path, published)
        _read_known_gap(path, published)
    try:
        rows = _compare_with_published(loaded, validation, data, listener, warn)
    except MissingDataError as error:
        return list_skipped_rows(loaded, str(error))
    return rows + _list_not_expressed(loaded, validation)


def validate_all(
    paths: Sequence[Path], *, quick: bool, data: tuple[Path, ...], jobs: int | None, listener: Listener | None
) -> Generator[tuple[list[Validated], list[str]]]:
    """Yield the rows and the warnings of each scenario, in order; see :func:`validate`. Close it to end the workers.

    Without ``jobs``, all cores are used as far as memory allows. Only a single process reports to ``listener``.
    """
    if jobs is None and len(paths) > 1 and count_usable_cores() > 1:
        jobs = choose_jobs(load(path, data=data).scenario for path in paths)
    validate_one = partial(_validate_with_warnings, quick=quick, data=data)
    if jobs is None or min(jobs, len(paths)) == 1:
        yield from (validate_one(path, listener=listener) for path in paths)
    else:
        yield from map_in_workers(validate_one, paths, jobs)


def _validate_with_warnings(
    path: Path, *, quick: bool, data: tuple[Path, ...], listener: Listener | None = None
) -> tuple[list[Validated], list[str]]:
    warnings: list[str] = []
    rows = validate(path, quick=quick, data=data, listener=listener, warn=warnings.append)
    return rows, list(dict.fromkeys(warnings))


def list_skipped_rows(loaded: Loaded, reason: str) -> list[Validated]:
    """Return the result rows for a skipped validation scenario, each marked with ``reason``."""
    validation = loaded.scenario.validation
    assert validation is not None, loaded.path
    rows = [_judge_quantity(loaded, published, [], left_out=reason) for published in validation.quantities]
    return rows + _list_not_expressed(loaded, validation)


def _list_not_expressed(loaded: Loaded, validation: ValidationConfig) -> list[Validated]:
    return [
        Validated(
            name=loaded.scenario.name,
            quantity=entry.quantity,
            published=entry.published,
            simulated=None,
            unit="",
            tolerance=None,
            class_=None,
            source=validation.source,
            ok=False,
            known_gap=None,
            not_expressed=entry.reason,
        )
        for entry in validation.not_expressed
    ]


def _compare_with_published(
    loaded: Loaded, validation: ValidationConfig, data: tuple[Path, ...], listener: Listener | None, warn: Warn
) -> list[Validated]:
    # A missing solution is reported before the simulation, too.
    oracles = {
        place: _read_oracle(loaded, published.table)
        for place, published in enumerate(validation.quantities)
        if published.table is not None
    }
    estimated = _estimate_durability(loaded, validation, data)
    measured = [published for published in validation.quantities if published.estimate is None]
    variants = dict.fromkeys(variant for published in measured for variant in list_variants(published))
    experiments = [(given, load(loaded.path, overrides=given, data=data)) for given in variants]
    # For each variant, the values of the quantities that need it, by position.
    values: dict[Variant, dict[int, list[float]]] = {}
    for number, (given, variant) in enumerate(experiments):
        reporter = ProgressReporter(
            listener, variant.scenario.runs * len(experiments), variant.scenario.duration / SECOND
        )
        first = number * variant.scenario.runs
        runs = [run_once(variant, run, reporter, first + run) for run in range(variant.scenario.runs)]
        for warning in (
            *map(str, variant.warnings),
            *(warning for run in runs for warning in format_warnings(run.record.diagnostics)),
        ):
            warn(warning)
        values[given] = {
            place: _list_simulated_values(variant, published, runs, oracles.get(place, {}))
            for place, published in enumerate(validation.quantities)
            if given in list_variants(published) and place not in estimated
        }
    return [
        estimated.get(place)
        or _judge_quantity(
            loaded, published, _subtract_baseline(published, [values[given][place] for given in list_variants(published)])
        )
        for place, published in enumerate(validation.quantities)
    ]


def _estimate_durability(loaded: Loaded, validation: ValidationConfig, data: tuple[Path, ...]) -> dict[int, Validated]:
    """Return the results for quantities that are durability estimates, keyed by position in the scenario."""
    requested: dict[Variant, dict[int, DurabilityEstimate]] = {}
    for place, published in enumerate(validation.quantities):
        if published.estimate is not None:
            requested.setdefault(list_variants(published)[0], {})[place] = published.estimate
    if not requested:
        return {}
    estimator, rows = Estimator(), {}
    for given, wanted in requested.items():
        # The variants do without this section, which may have hundreds of rows to check each time.
        variant = load(loaded.path, overrides=(*given, "validation=null"), data=data)
        for place, found in zip(wanted, estimator.compute_estimates(variant, list(wanted.values())), strict=True):
            published = validation.quantities[place]
            values = [] if found.amount is None else [found.amount.value]
            error = (
                0.0
                if found.amount is None
                else found.amount.compute_error_towards(read_reference_value(loaded.path, published))
            )
            rows[place] = replace(_judge_quantity(loaded, published, values, error=error), method=found.method)
    return rows


def _compute_rounding_error(published: Published, reference: float) -> float:
    """Return the published number's rounding error (0.05 for "1.2"), in the unit of the metric."""
    number = re.match(r"[0-9.]+", published.published)
    if number is None or not float(number[0]):
        return 0.0
    decimals = len(number[0].partition(".")[2])
    # No less than the rounding of sums of many floats.
    return abs(reference) * max(float(f"0.5e-{decimals}") / float(number[0]), 1e-9)


def list_variants(published: Published) -> list[Variant]:
    """Return the overrides for the measured variant of the scenario, and for its baseline if there is one."""
    compared = () if published.more_than is None else (published.more_than,)
    return [tuple(f"{key}={_as_yaml(value)}" for key, value in given.items()) for given in (published.given, *compared)]


def _as_yaml(value: object) -> str:
    return value if isinstance(value, str) else json.dumps(value, default=str)


def _subtract_baseline(published: Published, values: list[list[float]]) -> list[float]:
    """Return each run's measured value, as a difference from the baseline if there is a baseline."""
    measured, *others = values
    if not others:
        return measured
    if len(measured) != len(others[0]):
        # The value is missing from a run.
        return []
    return [_compute_excess(value, other, published.is_share) for value, other in zip(measured, others[0], strict=True)]


def _compute_excess(value: float, other: float, is_share: bool) -> float:
    """Return how much ``value`` exceeds ``other``; the result is a lower bound if either input is a lower bound."""
    minimum, greatest = (
        (high / low - 1 if low else math.inf) if is_share else high - low
        for high, low in ((float(value), get_upper_bound(other)), (get_upper_bound(value), float(other)))
    )
    return minimum if minimum == greatest else AtLeast(minimum, greatest)


def _judge_quantity(
    loaded: Loaded, published: Published, values: list[float], left_out: str | None = None, error: float = 0.0
) -> Validated:
    unit = resolve_unit(published)
    reference = read_reference_value(loaded.path, published)
    simulated = mean(values) if values else None
    allowed = _compute_allowed_distance(published, reference, unit, values)
    if published.tolerance.standard_errors is not None and left_out is None:
        allowed = published.tolerance.standard_errors * error + _compute_rounding_error(published, reference)
    bound = published.tolerance.bound
    # If the simulated value is a lower bound, all possible values must agree.
    ok = simulated is not None and all(
        value <= reference if bound else allowed is not None and abs(value - reference) <= allowed
        for value in (float(simulated), get_upper_bound(simulated))
    )
    return Validated(
        name=loaded.scenario.name,
        quantity=published.quantity,
        published=reference,
        simulated=simulated,
        unit=unit,
        tolerance=allowed,
        class_=published.class_,
        source=published.source or (loaded.scenario.validation.source if loaded.scenario.validation else ""),
        ok=ok,
        known_gap=published.known_gap.reason if published.known_gap else None,
        accepted=_read_known_gap(loaded.path, published),
        bound=bound,
        left_out=left_out,
    )


def _read_known_gap(path: Path, published: Published) -> float | None:
    return None if published.known_gap is None else parse_published(path, published, published.known_gap.simulated)


def _list_simulated_values(
    loaded: Loaded, published: Published, runs: list[Done], oracle: dict[str, float]
) -> list[float]:
    if published.series is not None:
        return [count_samples(loaded, published.series)[published.series.count]]
    if published.recording is not None and published.metric is None:
        event_s = read_recording(loaded.path.parent / published.recording.file).event_s
        measured = (build_timeline(run.tables, event_s).measure(published.recording.quantity) for run in runs)
        return [value for value in measured if value is not None]
    if published.metric is not None:
        reported = list_reported([run.record for run in runs])
        return [values[published.metric] for values in reported if published.metric in values]
    assert published.table is not None
    return [_measure_largest_difference(run.tables, published.table, oracle) for run in runs]


def _compute_allowed_distance(published: Published, reference: float, unit: str, values: list[float]) -> float | None:
    """The largest allowed distance from the published value; None when it cannot be computed."""
    tolerance = published.tolerance
    if tolerance.relative is not None:
        return abs(reference) * tolerance.relative
    if tolerance.absolute is not None:
        return parse_value(tolerance.absolute, unit, f"tolerance of {published.quantity}")
    if tolerance.confidence is None:
        return None
    low_high = compute_confidence_interval(values, tolerance.confidence)
    return None if low_high is None else (low_high[1] - low_high[0]) / 2


def _read_oracle(loaded: Loaded, table: TableOracle) -> dict[str, float]:
    path = find_data_file(
        table.file, loaded.base_dir, loaded.data_dirs, "It is the published solution of this validation"
    )
    solution = {}
    for line, (key, value) in Table(path, (table.key, table.column), numbers=(table.column,)):
        try:
            solution[key] = float(value)
        except ValueError as error:
            raise ScenarioError(f"{path}:{line}: {error}") from None
    return solution


def _measure_largest_difference(tables: Tables, table: TableOracle, oracle: dict[str, float]) -> float:
    """Return the largest difference between simulated and published rows; infinite if a row is unmatched."""
    columns = tables.columns(table.fact)
    if not columns:
        return math.inf
    for name in (table.key, table.column):
        if name not in columns:
            raise ScenarioError(f"facts of kind {table.fact} have no column {name!r} (columns: {', '.join(columns)})")
    keys = [str(key) for key in columns[table.key].tolist()]
    simulated = dict(zip(keys, columns[table.column].tolist(), strict=True))
    if simulated.keys() != oracle.keys() or len(keys) != len(simulated):
        return math.inf
    return max((abs(simulated[key] - value) for key, value in oracle.items()), default=math.inf)
