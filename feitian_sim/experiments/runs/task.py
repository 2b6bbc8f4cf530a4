"""Tasks: the units of work of a study, which any process can execute. Their results are folders.

A process needs only the task and the files that it names. So a worker in another process or on another machine does the
same as the parent would.
"""

import json
from collections.abc import Callable, Iterator
from contextlib import contextmanager, nullcontext
from dataclasses import dataclass, field, replace
from functools import lru_cache, partial
from pathlib import Path
from time import process_time
from typing import Any, Protocol

from feitian_sim.checking.invariant import USER_INVARIANTS, InvariantViolated
from feitian_sim.experiments.results.confinement import make_folder, write_file
from feitian_sim.experiments.results.event_files import StoredEvents, create_recorder
from feitian_sim.experiments.results.manifest import RunRecord
from feitian_sim.experiments.results.store import wrap_os_errors
from feitian_sim.experiments.results.utilisation import write_utilisation
from feitian_sim.experiments.runs.progress import ACTIVITY, ProgressReporter
from feitian_sim.experiments.runs.run_folder import is_intact, publish, read_record, stage_run, write_run
from feitian_sim.experiments.runs.same_code import compute_source_hash
from feitian_sim.experiments.runs.segments import list_segment_rows, write_segments
from feitian_sim.experiments.runs.single_run import run_once
from feitian_sim.experiments.runs.utilisation import measure_utilisation
from feitian_sim.kernel import SECOND, EnvironmentFailure, ScenarioError, SimulatedError
from feitian_sim.kernel.errors import PluginError
from feitian_sim.kernel.jit.forecast import start_task
from feitian_sim.kernel.signals import defer_signals
from feitian_sim.process_lock import hold_process_lock
from feitian_sim.scenario import Loaded, load
from feitian_sim.scenario.key_reads import format_field, record_reads
from feitian_sim.scenario.platform.layouts import release_layout
from feitian_sim.scenario.plugins.inputs import find_unhashed_input
from feitian_sim.scenario.plugins.loader import unload_user_modules_after
from feitian_sim.scenario.source.in_memory import Origin
from feitian_sim.trust import Trust, get_trust_level, use_trust

#: Result of a run: its record, or the reason why it failed.
Outcome = RunRecord | str
#: The file with the fields of scenario models that a run has read, one in each line.
FIELDS_READ = "fields_read.txt"


@dataclass(frozen=True, slots=True)
class ScenarioSpec:
    """How any process loads a scenario. ``run_hash`` is that of the scenario as the study's process read it."""

    path: Origin
    overrides: tuple[str, ...]
    seed: int
    runs: int
    data: tuple[Path, ...]
    run_hash: str
    #: The trust level of the process that created the task; it applies in the worker, too.
    trust: Trust = field(default_factory=get_trust_level)
    #: False if the study has linted the scenario, and accepts some of its problems.
    lint: bool = True

    @classmethod
    def of(cls, loaded: Loaded, runs: int | None = None) -> ScenarioSpec:
        """Describe a scenario, with another number of ``runs`` if given. A worker may start in another folder."""
        scenario, data = loaded.scenario, tuple(path.absolute() for path in loaded.data_dirs)
        given = loaded.origin.absolute(), loaded.overrides, scenario.seed, runs or scenario.runs, data
        return cls(*given, loaded.run_hash)


@lru_cache(maxsize=8)
def load_spec(spec: ScenarioSpec) -> Loaded:
    """Load a scenario, or return the one that this process has loaded. Raises ScenarioError if it has changed."""
    loaded = load(spec.path, spec.overrides, spec.seed, spec.runs, spec.data, lint=spec.lint)
    if loaded.run_hash != spec.run_hash:
        raise ScenarioError(f"{spec.path}, or a file that it names, is missing or has changed since the study started")
    return loaded


def _load_uncached(spec: ScenarioSpec) -> Loaded:
    """Load a scenario for run 0 so that it takes nothing from earlier runs, and therefore reads all that it uses."""
    loaded = load_spec.__wrapped__(spec)
    if not loaded.scenario.shares_layout:
        return loaded
    return load(spec.path, (*spec.overrides, "pangu.share_layout=false"), spec.seed, spec.runs, spec.data)


@contextmanager
def isolate() -> Iterator[None]:
    """Keep a study, or a task on a shared worker, apart from the other threads and later studies of this process."""
    with hold_process_lock(), unload_user_modules_after() as plugin_files:
        try:
            yield
        finally:
            if any(not file.is_file() or find_unhashed_input(file) for file in set(plugin_files)):
                # A loaded plug-in holds what it has read, which the key of the cache does not cover.
                load_spec.cache_clear()
                release_layout()


class Job[R](Protocol):
    """What an engine executes: a picklable task that stores its result in a folder."""

    @property
    def spec(self) -> ScenarioSpec:
        """The task's scenario."""

    @property
    def folder(self) -> Path:
        """The folder that exists once the task has succeeded. It identifies the task."""

    @property
    def variant(self) -> str:
        """The label of the task's scenario in the tables of facts."""

    @property
    def layout_key(self) -> str:
        """Tasks with the same key start from one layout, which a process builds once. Empty if the task has its own."""

    def read_stored(self) -> R | None:
        """Return the stored result; None if it is missing or damaged."""

    def execute(self) -> R | str:
        """Do the work and store the result. Return it, or the reason why the task failed. Raises EnvironmentFailure."""


@dataclass(frozen=True, slots=True)
class Task:
    """A :class:`Job` that simulates run number ``run``."""

    spec: ScenarioSpec
    folder: Path
    variant: str
    run: int
    #: What is stored of the events: nothing, ``checkpoints``, or ``lines``, too.
    events: str = ""
    #: Whether a violated invariant gives a record of the run up to it, and errors are raised rather than returned.
    is_standalone: bool = False
    without_faults: bool = False
    #: Whether the run writes :data:`FIELDS_READ`, which slows it down.
    records_reads: bool = field(default=False, kw_only=True)
    #: See :func:`.single_run.run_once`.
    may_refine: bool = field(default=True, kw_only=True)
    #: The keys that presets have set, each with its preset, if the scenario is a copy that has its presets merged in.
    preset_keys: tuple[tuple[str, str], ...] = field(default=(), kw_only=True)
    layout_key: str = field(default="", kw_only=True)
    #: Only in this process: the scenario as it is loaded already, and the reporter with this task's position.
    loaded: Loaded | None = None
    progress: tuple[ProgressReporter, int] | None = None

    def read_stored(self) -> RunRecord | None:
        """See :class:`Job`."""
        trace = StoredEvents(self.folder)
        has_events = {"": True, "checkpoints": trace.exists, "lines": trace.has_lines}[self.events]
        return read_record(self.folder) if has_events and is_intact(self.folder) else None

    def execute(self) -> Outcome:
        """See :class:`Job`."""
        return run_task(self)


def run_task(task: Task) -> Outcome:
    """Execute one run and write its results; see :meth:`Job.execute`."""
    try:
        with use_trust(task.spec.trust), stage_run(task.folder) as staged:
            loaded = _load_uncached(task.spec) if task.records_reads else task.loaded or load_spec(task.spec)
            if task.layout_key and not task.records_reads:
                loaded = replace(loaded, reuses_layout=True)
            if task.without_faults:
                loaded = replace(loaded, scenario=loaded.scenario.model_copy(update={"faults": ()}))
            reporter, position = task.progress or (_create_relaying_reporter(task, loaded), 0)
            recorder = create_recorder(task.events)
            with record_reads() if task.records_reads else nullcontext() as reads:
                done = run_once(
                    loaded,
                    task.run,
                    reporter,
                    position,
                    recorder,
                    keep_violated=task.is_standalone,
                    staged=staged,
                    may_refine=task.may_refine,
                )
            if task.preset_keys:
                loaded = replace(loaded, preset_keys=dict(task.preset_keys) | loaded.preset_keys)
            utilisation = measure_utilisation(loaded, done.record.metrics, done.tables, done.record.shortfalls)
            segments = list_segment_rows(done)
            with wrap_os_errors(task.folder), defer_signals():
                write_utilisation(make_folder(staged.parent, staged.name), utilisation)
                write_segments(staged, segments)
                if reads is not None:
                    fields = {format_field(type(model), name) for (_, name), model in reads.items()}
                    write_file(make_folder(staged), FIELDS_READ, "".join(f"{name}\n" for name in sorted(fields)))
                write_run(staged, task.folder, done)
    except Exception as error:
        if task.is_standalone:
            raise
        return describe_task_failure(error)
    return done.record


def _create_relaying_reporter(task: Task, loaded: Loaded) -> ProgressReporter:
    name = ", ".join(filter(None, (task.variant, f"run {task.run}")))
    return ProgressReporter(lambda progress: _relay(name, progress.label), 1, loaded.scenario.duration / SECOND)


def _relay(name: str, step: str) -> None:
    ACTIVITY.relay(f"{name}: {step}")


class PluginReason(str):
    """Why a task failed, if the cause is an error of a plug-in."""

    __slots__ = ()


def describe_task_failure(error: Exception) -> str:
    """Return why a task failed. Raises an EnvironmentFailure again: with a full disk, the other tasks would fail too."""
    if isinstance(error, EnvironmentFailure):
        raise error
    if isinstance(error, PluginError):
        return PluginReason(error)
    if isinstance(error, InvariantViolated) and error.violation.invariant in USER_INVARIANTS:
        return PluginReason(error)
    # The message of a ScenarioError names its place by itself, down to the line of a user-defined class.
    return str(error) if isinstance(error, ScenarioError) else f"{type(error).__name__}: {error}"


@dataclass(frozen=True, slots=True)
class DocumentTask:
    """A :class:`Job` whose result is a JSON document, stored as ``file_name``.

    ``compute`` is a function at the top of a module. It receives the scenario, a folder for further files, and
    ``notify``, which takes a progress message and can only be set for a task in this process. By default, a local worker
    relays the messages to its parent.
    """

    spec: ScenarioSpec
    folder: Path
    variant: str
    file_name: str
    compute: Callable[[Loaded, Path, Callable[[str], None]], dict[str, Any]]
    notify: Callable[[str], None] | None = None
    layout_key: str = field(default="", kw_only=True)

    def read_stored(self) -> dict[str, Any] | None:
        """See :class:`Job`."""
        return json.loads((self.folder / self.file_name).read_bytes()) if is_intact(self.folder) else None

    def execute(self) -> dict[str, Any] | str:
        """See :class:`Job`."""
        started_s = process_time()
        with use_trust(self.spec.trust), stage_run(self.folder) as staged, wrap_os_errors(self.folder):
            try:
                notify = self.notify or partial(_relay, self.variant)
                document = self.compute(load_spec(self.spec), make_folder(staged), notify)
            except PluginError as error:
                return PluginReason(error)
            except (ScenarioError, SimulatedError) as error:
                return str(error)
            text = json.dumps(document, indent=2)
            with defer_signals():
                write_file(staged, self.file_name, text + "\n")
                publish(staged, self.folder, "", {"cpu_seconds": round(process_time() - started_s, 3)})
        return dict(json.loads(text))


def execute_task[R](task: Job[R], later_tasks: int) -> R | str:
    """Execute a task. The number of tasks that are still to start decides whether compiling a loop pays."""
    start_task(later_tasks)
    return task.execute()


def run_task_on_worker[R](code: str, task: Job[R], later_tasks: int) -> R | str:
    """Run a task on a Dask worker. Raises EnvironmentFailure if the worker's source hash is not ``code``."""
    if compute_source_hash() != code:
        raise EnvironmentFailure(describe_code_mismatch(f"it runs {Path(__file__).parents[1]}"))
    with isolate():
        return execute_task(task, later_tasks)


def describe_code_mismatch(detail: str) -> str:
    """Error message for a worker with another version of the code, which could give other results."""
    return (
        f"a Dask worker has another feitian_sim than this process ({detail}): install the same version there, and "
        "restart the worker"
    )
