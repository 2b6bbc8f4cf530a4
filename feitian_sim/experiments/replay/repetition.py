"""Lists the runs of a results folder and loads them for replay, to recover details that were not stored."""

import re
from collections.abc import Callable, Iterable, Iterator
from pathlib import Path
from typing import NamedTuple, NoReturn

from pydantic import BaseModel

from feitian_sim.experiments.results.confinement import join_inside
from feitian_sim.experiments.results.reader import BASE, Results
from feitian_sim.experiments.results.stored_scenario import load_stored, read_input_dirs
from feitian_sim.experiments.runs.progress import Listener, ProgressReporter
from feitian_sim.experiments.runs.run_folder import read_record, run_folder
from feitian_sim.experiments.runs.single_run import run_once
from feitian_sim.experiments.studies.other_code import explain_rejected_scenario, reject_other_code
from feitian_sim.experiments.studies.study import Point, read_points
from feitian_sim.kernel import SECOND, EnvironmentFailure, FactBus
from feitian_sim.kernel.measures.shortfall import SAMPLE_REFINED
from feitian_sim.scenario import Loaded
from feitian_sim.scenario.lint.model_support import list_batched
from feitian_sim.trust import use_replay_trust


class FinishedRun(NamedTuple):
    """One finished run: the settings of its sweep point, its run number, its digest and its folder."""

    overrides: tuple[str, ...]
    number: int
    digest: str
    folder: Path
    #: The values of the axes, as ``key=value``; ``overrides`` also has what follows from them.
    variant: tuple[str, ...] = ()

    @property
    def may_refine(self) -> bool:
        """False if the run kept a sample that fell short, because its study did not need the withheld values."""
        record = read_record(self.folder)
        return record is None or not record.shortfalls or any(each.code == SAMPLE_REFINED for each in record.diagnostics)


def read_point_settings(results: Results) -> dict[Point, tuple[str, ...]]:
    """Return the settings that turn the resolved scenario into that of each point."""
    points = read_points(results.manifest) if results.manifest.get("axes") else [Point(())]
    resolved = dict(zip(points, results.manifest.get("resolved_overrides", ()), strict=False))
    return {point: tuple(resolved.get(point, point.overrides)) for point in points}


def list_finished_runs(results: Results) -> list[FinishedRun]:
    """The finished runs, in order."""
    runs = results.directory / "runs"
    if not results.manifest.get("axes"):
        numbers = [run["run"] for run in results.manifest["runs_finished"]]
        pairs = zip(numbers, results.digests, strict=False)
        return [FinishedRun((), number, digest, run_folder(runs / BASE, number)) for number, digest in pairs]
    numbers_in: dict[str, list[int]] = {}
    for name in results.manifest["files"]:
        if match := re.fullmatch(r"runs/(.+)/run=(\d+)/DONE", name):
            numbers_in.setdefault(match[1], []).append(int(match[2]))
    settings = read_point_settings(results)
    finished = ((point, number) for point in settings for number in sorted(numbers_in.get(point.folder, ())))
    return [
        FinishedRun(
            settings[point],
            number,
            digest,
            run_folder(join_inside(runs, point.folder), number),
            tuple(map("=".join, point.values)),
        )
        for (point, number), digest in zip(finished, results.digests, strict=False)
    ]


@use_replay_trust()
def reload_scenario(results: Results, overrides: tuple[str, ...] = ()) -> Loaded:
    """Load the stored scenario with a sweep point's ``overrides``. Run the result within ``use_replay_trust()``.

    Unless the trust level is ``Trust.ALL``, raises ScenarioProblems listing any code or outside files that the scenario
    names. Raises OtherCodeError if this version does not accept a scenario that other code stored.
    """
    return reload_scenarios(results, [overrides])[0]


@use_replay_trust()
def reload_scenarios(results: Results, points: Iterable[tuple[str, ...]]) -> list[Loaded]:
    """Like :func:`reload_scenario`, but for several sweep points; one error reports the problems of all points."""
    path = results.directory / "scenario.resolved.yaml"
    folders, inputs = read_input_dirs(results.manifest), results.manifest.get("inputs", ())
    with explain_rejected_scenario(results.directory):
        return load_stored(path, points, results.seed, folders, inputs)


class Repetition(NamedTuple):
    """How a repeated run ended, and which of its messages were not simulated."""

    #: The violation that ended the run; empty if there was none.
    violation: str
    #: The keys by which heartbeats were elided, and the subsystems that used their batched model.
    eliding_keys: tuple[str, ...]
    batched: tuple[str, ...]


@use_replay_trust()
def repeat_run(
    results: Results, run: FinishedRun, subscribe: Callable[[FactBus], None], listener: Listener | None = None
) -> Repetition:
    """Repeat a run with more subscribers to its facts. Raises EnvironmentFailure if its digest differs."""
    loaded = reload_scenario(results, run.overrides)
    scenario = loaded.scenario
    reporter = ProgressReporter(listener, 1, scenario.duration / SECOND)
    with explain_rejected_scenario(results.directory):
        done = run_once(
            loaded, run.number, reporter, 0, subscribe=subscribe, keep_violated=True, may_refine=run.may_refine
        )
    check_repeated(results, run, done.record.digest)
    return Repetition(
        violation=done.record.violation[0] if done.record.violation else "",
        eliding_keys=tuple(
            key for name, config in scenario.collect_configs().items() for key in _find_elision(name, config)
        ),
        batched=tuple(list_batched(scenario)),
    )


def _find_elision(key: str, value: object) -> Iterator[str]:
    """Yield the keys named ``elide`` that are true, at or below ``key``."""
    if isinstance(value, BaseModel):
        for name in type(value).model_fields:
            yield from _find_elision(f"{key}.{name}", getattr(value, name))
    elif value is True and key.endswith(".elide"):
        yield key


def check_repeated(results: Results, run: FinishedRun, digest: str) -> None:
    """Raise EnvironmentFailure if a replay's ``digest`` differs from that of the stored run."""
    if digest != run.digest:
        reject_other_code(results.directory, f"simulates its run differently (digest {digest}, not {run.digest})")
        reject_repetition(results, f"its digest was {run.digest}, now it is {digest}")


def reject_repetition(results: Results, difference: str) -> NoReturn:
    """Raise EnvironmentFailure for a replay that differs from a run which this code has stored."""
    raise EnvironmentFailure(
        f"{results.directory} cannot be repeated: {difference}; its scenario, a file that it reads, or a library has "
        "changed since: restore that, or run the scenario again"
    )
