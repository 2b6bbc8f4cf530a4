"""Feitian, simulated: a deterministic discrete-event simulator of the Feitian (Apsara) cloud platform.

From Python::

    import feitian_sim

    run = feitian_sim.run("scenarios/quickstart.yaml", seed=1)
    run.summary                      # tidy table: run, metric, value, unit
    run.table("pangu.repair")        # facts of one kind, a DataFrame over all runs
    run.plot.recovery()              # a matplotlib Figure
    feitian_sim.load("results/...")  # the same, from a results folder

    found = feitian_sim.compare("scenarios/pangu/placement.yaml", runs=3, jobs=2)
    found.table                      # every metric of every variant, with its difference to the baseline
    found.plot("pareto")             # a matplotlib Figure

``run``, ``compare`` and ``durability`` execute the code that the scenario names and print its files on stderr; ``load``
executes nothing (SECURITY.md).

Importing this package imports no large library; the command is ``feitian`` (:mod:`feitian_sim.cli`).
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import TYPE_CHECKING, Any

from feitian_sim.trust import announcing

if TYPE_CHECKING:
    from pathlib import Path

    from feitian_sim.experiments.durability.results import DurabilityResults
    from feitian_sim.experiments.results.comparison_results import ComparisonResults
    from feitian_sim.experiments.results.reader import Results
    from feitian_sim.runtime.subsystem import Subsystem

__all__ = ["compare", "durability", "load", "run"]


@announcing()
def run(
    path: str | Path,
    seed: int | None = None,
    runs: int | None = None,
    overrides: Mapping[str, Any] | Iterable[str] = (),
    output: str | Path | None = None,
    *,
    data: str | Path | None = None,
    baseline: bool | None = None,
    figures: bool = False,
    subsystems: Iterable[Subsystem] | None = None,
) -> Results:
    """Run a scenario file and return its results, which are stored under ``output`` (``results`` by default).

    The returned object keeps its figures and tables whatever is run later, because other inputs have other folders.
    ``overrides`` sets keys of the scenario: ``{"pangu.replicas": 2}`` or ``["pangu.replicas=2"]``. ``data`` is a folder
    of published traces. ``figures`` also writes the figures and report.html. ``subsystems`` is the table of subsystems,
    ``feitian_sim.scenario.subsystems.SUBSYSTEMS`` by default. Raises ``feitian_sim.kernel.ScenarioError`` for mistakes in
    the scenario.
    """
    from pathlib import Path

    from feitian_sim.experiments.runs import run as experiment
    from feitian_sim.report import report
    from feitian_sim.scenario.subsystems import SUBSYSTEMS

    options = experiment.Options(
        overrides=_texts(overrides),
        seed=seed,
        runs=runs,
        output=Path(output) if output is not None else Path("results"),
        data=Path(data) if data is not None else None,
        baseline=baseline,
        render=report if figures else None,
        subsystems=tuple(subsystems) if subsystems is not None else SUBSYSTEMS,
    )
    return load(experiment.run(path, options).directory)


@announcing()
def compare(
    path: str | Path,
    vary: Mapping[str, Iterable[Any]] | None = None,
    seed: int | None = None,
    runs: int | None = None,
    overrides: Mapping[str, Any] | Iterable[str] = (),
    output: str | Path | None = None,
    *,
    baseline: str | None = None,
    jobs: int = 1,
    data: str | Path | None = None,
    figures: bool = False,
) -> ComparisonResults:
    """Compare variants of a scenario under the same random draws; the results are stored under ``output``.

    ``vary`` gives the values for each key, ``{"pangu.placement": ["random", "copyset"]}``; by default the scenario's
    own sweep is used. The others are compared with the first variant, or with ``baseline``. Raises
    ``feitian_sim.kernel.ScenarioError`` for mistakes in the scenario.
    """
    from pathlib import Path

    from feitian_sim.experiments.results.comparison_results import ComparisonResults
    from feitian_sim.experiments.runs.executors import engine_of
    from feitian_sim.experiments.studies import compare as comparing
    from feitian_sim.experiments.studies.sweep import SweepOptions
    from feitian_sim.report import ComparisonPlots, render_study

    options = SweepOptions(
        overrides=_texts(overrides),
        axes={key: tuple(_text(value) for value in values) for key, values in (vary or {}).items()},
        seed=seed,
        runs=runs,
        engine=engine_of("local", jobs),
        output=Path(output) if output is not None else Path("results"),
        data=Path(data) if data is not None else None,
        render=render_study if figures else None,
    )
    done = comparing.compare(path, options, baseline)
    return ComparisonResults(done.swept.directory, ComparisonPlots)


@announcing()
def durability(
    path: str | Path,
    vary: Mapping[str, Iterable[Any]] | None = None,
    target: float | None = None,
    overrides: Mapping[str, Any] | Iterable[str] = (),
    output: str | Path | None = None,
    *,
    seed: int | None = None,
    runs: int | None = None,
    data: str | Path | None = None,
    figures: bool = False,
) -> DurabilityResults:
    """Assess the durability, repair traffic and cost of variants of a scenario, as ``feitian durability`` does.

    ``vary`` is as in :func:`compare`; ``target`` is a number of nines. Raises ``feitian_sim.kernel.ScenarioError`` for
    mistakes in the scenario.
    """
    from pathlib import Path

    from feitian_sim.experiments.durability.results import DurabilityResults
    from feitian_sim.experiments.durability.study import Options, study
    from feitian_sim.report import report
    from feitian_sim.report.durability import drawing

    axes = {key: tuple(_text(value) for value in values) for key, values in (vary or {}).items()}
    options = Options(_texts(overrides), axes, seed, runs, target, () if data is None else (Path(data),))
    _, directory = study(Path(path), options, Path("results" if output is None else output), report if figures else None)
    return DurabilityResults(directory, drawing)


def load(directory: str | Path) -> Results:
    """Open a results folder."""
    from feitian_sim.experiments.results.reader import Results
    from feitian_sim.report import Plots

    return Results(directory, plots=Plots)


def _texts(overrides: Mapping[str, Any] | Iterable[str]) -> tuple[str, ...]:
    if isinstance(overrides, str):
        return (overrides,)
    if isinstance(overrides, Mapping):
        return tuple(f"{key}={_text(value)}" for key, value in overrides.items())
    return tuple(overrides)


def _text(value: Any) -> str:
    """Format a value in the syntax of ``--set``. Raises ScenarioError if the value is a class."""
    import json

    from feitian_sim.kernel import ScenarioError

    if isinstance(value, type):
        name = value.__name__
        raise ScenarioError(f"{name} is a class: write where it is, from the scenario's folder: 'file.py:{name}'")
    # JSON is YAML, so that lists and mappings arrive as such.
    return value if isinstance(value, str) else json.dumps(value)
