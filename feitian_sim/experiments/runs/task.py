"""Task: one run of a sweep or comparison, which any process can execute; its results are files.

A process needs only the task and the files that it names. So a worker in another process or on another machine does the
same as the parent would. The result of a run is read back from its folder.
"""

from __future__ import annotations

from dataclasses import dataclass, field
from functools import lru_cache
from pathlib import Path
from typing import Protocol, TypeVar

from feitian_sim.experiments.results.manifest import RunRecord
from feitian_sim.experiments.runs.progress import ProgressReporter
from feitian_sim.experiments.runs.run_folder import run_folder, staged_run, write_run
from feitian_sim.experiments.runs.same_code import source_hash
from feitian_sim.experiments.runs.single_run import run_once
from feitian_sim.kernel import SECOND, EnvironmentFailure, ScenarioError
from feitian_sim.scenario import Loaded, load
from feitian_sim.scenario.source.in_memory import Origin
from feitian_sim.trust import Trust, trust_level, trusting

#: Result of a run: its record, or the reason why it failed.
Outcome = RunRecord | str
_R_co = TypeVar("_R_co", covariant=True)


class Job(Protocol[_R_co]):
    """What an engine executes: a picklable task that stores its result in a file."""

    @property
    def result_file(self) -> Path:
        """The file that exists once the task has succeeded."""

    @property
    def run_hash(self) -> str:
        """The hash of the task's scenario."""

    @property
    def shares_layout(self) -> bool:
        """Whether the task is cheaper in a process that has executed another with the same ``run_hash``."""

    def execute(self) -> _R_co | str:
        """Do the work and store the result. Returns the result, or the reason why the task failed."""


@dataclass(frozen=True, slots=True)
class Task:
    """One simulation run (number ``run``) for one parameter combination of a sweep, stored under ``folder``.

    ``run_hash`` is the hash of the scenario as the parent process read it; the run fails if a file has changed since.
    """

    path: Origin
    overrides: tuple[str, ...]
    seed: int | None
    runs: int | None
    data: tuple[Path, ...]
    run_hash: str
    run: int
    folder: Path
    #: The trust level of the process that created the task; it applies in the worker, too.
    trust: Trust = field(default_factory=trust_level)
    #: Whether a process that has executed another run with this ``run_hash`` saves the time to build its layout.
    shares_layout: bool = False

    @property
    def run_folder(self) -> Path:
        """The folder of the run's results."""
        return run_folder(self.folder, self.run)

    @property
    def result_file(self) -> Path:
        """See :class:`Job`."""
        return self.run_folder / "DONE"

    def execute(self) -> Outcome:
        """See :class:`Job`."""
        return run_task(self)


def run_task(task: Task) -> Outcome:
    """Execute one run and write its results; returns the reason when it fails."""
    try:
        with trusting(task.trust), staged_run(task.folder, task.run) as staged:
            loaded = _loaded(task.path, task.overrides, task.seed, task.runs, task.data, task.run_hash)
            done = run_once(loaded, task.run, ProgressReporter(None, 1, loaded.scenario.duration / SECOND), staged=staged)
            write_run(staged, task.run, done)
    except ScenarioError as error:
        # The message names its place by itself, down to the line of a user-defined class.
        return str(error)
    except Exception as error:
        return f"{type(error).__name__}: {error}"
    return done.record


def run_task_on_worker(code: str, task: Job[_R_co]) -> _R_co | str:
    """Run a task on a Dask worker. Raises EnvironmentFailure if the worker's source hash is not ``code``."""
    if source_hash() != code:
        raise EnvironmentFailure(other_code(f"it runs {Path(__file__).parents[1]}"))
    return task.execute()


def other_code(found: str) -> str:
    """Error message for a worker with another version of the code, which could give other results."""
    return (
        f"a Dask worker has another feitian_sim than this process ({found}): install the same version there, and restart "
        "the worker"
    )


@lru_cache(maxsize=8)
def _loaded(
    path: Origin, overrides: tuple[str, ...], seed: int | None, runs: int | None, data: tuple[Path, ...], run_hash: str
) -> Loaded:
    """Load a scenario, cached per process. Raises ValueError if its contents do not match ``run_hash``."""
    loaded = load(path, overrides, seed, runs, data)
    if loaded.run_hash != run_hash:
        raise ValueError(f"{path}, or a file that it names, is missing or has changed since the study started")
    return loaded
