"""What a kind of study receives from the runner, and what it returns."""

from collections.abc import Callable, Generator, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, Literal

from feitian_sim.experiments.results.manifest import RunRecord
from feitian_sim.experiments.runs.executors import Engine, InProcessEngine
from feitian_sim.experiments.runs.progress import Listener, print_note
from feitian_sim.experiments.runs.task import Job
from feitian_sim.experiments.studies.basis import Basis
from feitian_sim.experiments.studies.study import Study
from feitian_sim.kernel.measures.diagnostic import Diagnostic, dump_diagnostics, format_failures, format_warnings

#: Yields tasks, receives an outcome for each, and finally returns a value. An outcome is the task's result, the reason
#: why it failed, or None if an earlier task of the batch stopped the study.
type Steps[T] = Generator[Sequence[Job[Any]], Sequence[Any], T]
#: Draws the figures and the report of a results folder into it; returns the files written.
Render = Callable[[Path], list[Path]]


@dataclass(frozen=True, slots=True)
class StudyResult[T]:
    """A finished study of any kind. ``details`` is specific to the kind."""

    #: The study as it ended; a search or a target precision adds points or runs.
    study: Study
    #: What ``--json`` prints, apart from the entries of :meth:`as_json`.
    document: dict[str, Any]
    digest: str
    details: T
    #: ``missed``: an expectation, an invariant or a target. ``unknown``: the question could not be answered.
    outcome: Literal["met", "missed", "unknown"] = "met"
    #: Those of the study as a whole, such as failed tasks. The runner adds those of ``study`` and of ``basis``.
    diagnostics: tuple[Diagnostic, ...] = ()
    #: The tasks on which the answer rests, by variant.
    basis: tuple[Basis, ...] = ()
    #: The finished runs that the digest covers.
    records: tuple[RunRecord, ...] = ()
    #: The violated invariant that stopped the study, if any.
    violation: str = ""
    #: The results folder and the drawn files; the runner sets them.
    directory: Path = Path()
    figures: tuple[Path, ...] = ()

    @property
    def warnings(self) -> tuple[str, ...]:
        """The text of the warnings among the diagnostics."""
        return format_warnings(self.diagnostics)

    @property
    def failures(self) -> tuple[str, ...]:
        """For each task that failed, which one and why."""
        return format_failures(self.diagnostics)

    def as_json(self) -> dict[str, Any]:
        """Return the document with the digest, the diagnostics, the text of the warnings, and the paths."""
        paths = {"directory": str(self.directory), "figures": [str(path) for path in self.figures]}
        remarks = {"warnings": list(self.warnings), "diagnostics": dump_diagnostics(self.diagnostics)}
        return {**self.document, "digest": self.digest, **remarks, **paths}


@dataclass(frozen=True, slots=True)
class Execution:
    """Where and how a study is executed. None of this changes the results of a task."""

    #: The folder in which the results folder is created.
    output: Path = Path("results")
    engine: Engine = field(default_factory=InProcessEngine)
    render: Render | None = None
    listener: Listener | None = None
    #: Whether a failed task stops the study.
    fail_fast: bool = False
    #: Called with the loaded study before its first task, and with its complete folder before the figures are drawn.
    on_start: Callable[[Study], None] = lambda _: None
    on_result: Callable[[Path], None] = lambda _: None
    #: Receives notes about earlier results that are reused or kept.
    notify: Callable[[str], None] = print_note
    #: Whether to execute every task, even if an earlier execution has stored its result.
    fresh: bool = False
    #: Whether the runner replaces the engine's number of jobs by :meth:`.request.StudyKind.choose_jobs`.
    chooses_jobs: bool = False


@dataclass(slots=True)
class Context:
    """A study in progress. It writes into ``folder``, which is renamed to ``final`` at the end."""

    folder: Path
    final: Path
    execution: Execution
    #: What the study is doing, for the progress display.
    phase: str = ""
    #: The outcome of each task so far, by its folder.
    outcomes: dict[Path, Any] = field(default_factory=dict)

    @property
    def is_in_process(self) -> bool:
        """Whether tasks run in this process, so that they need not be picklable."""
        return isinstance(self.execution.engine, InProcessEngine)
