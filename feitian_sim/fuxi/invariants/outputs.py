"""Invariants of the files that jobs write (FX29, FX30). They follow each file through the log of Pangu's master."""

from collections.abc import Iterator
from dataclasses import dataclass, field
from typing import TYPE_CHECKING

from feitian_sim.checking.eventual_invariant import Core, EventualInvariant, Open
from feitian_sim.checking.invariant import Invariant, on
from feitian_sim.fuxi.invariants.jobs import Instance
from feitian_sim.kernel import SECOND

if TYPE_CHECKING:
    from feitian_sim.fuxi import facts
    from feitian_sim.fuxi.job import facts as job_facts
    from feitian_sim.pangu.facts import trace as trace_facts

#: A file that is created after its job has ended may stay this much longer.
_LATE_GRACE_NS = 60 * SECOND
_REMEDY = "add jobs that end within the run and have a task with output: {to: pangu}"


def _is_visible(path: str, file: job_facts.OutputStarted) -> bool:
    return path.rpartition("/")[0] == file.directory


def _describe(file: job_facts.OutputStarted) -> str:
    return f"attempt {file.attempt} of instance {file.instance} of {file.app}, task {file.task}"


@dataclass(slots=True)
class _JobOutput:
    committed: set[Instance] = field(default_factory=set)
    #: The attempt that counts. If a JobMaster has died before it could emit the commit, the first that becomes visible.
    winners: dict[Instance, int] = field(default_factory=dict)
    #: The files that have never been visible, by the path to which they were written.
    hidden: dict[str, job_facts.OutputStarted] = field(default_factory=dict)


class OneAttemptIsVisible(Invariant):
    """FX29: an output directory gets the files of each instance's committed attempt, and no others."""

    id = "FX29"
    name = "fuxi.one-attempt-visible"
    needs = ("fuxi-files",)
    exercised_by = ("odps",)
    is_built_on = True
    claim = "only files of committed attempts appear in an output directory, and all have when their job succeeds"
    remedy = _REMEDY

    def __init__(self) -> None:
        super().__init__()
        self._task_numbers: dict[tuple[str, str], int] = {}
        self._jobs: dict[str, _JobOutput] = {}
        self._announced: dict[str, job_facts.OutputStarted] = {}
        self._last_index = -1
        #: The files of jobs that exist, by their present paths.
        self.files: dict[str, job_facts.OutputStarted] = {}
        #: The paths that were created after their job had ended.
        self.late: set[str] = set()
        #: By ended job: whether it has succeeded.
        self.outcomes: dict[str, bool] = {}

    @on("fuxi.output_started")
    def _on_output_started(self, now_ns: int, fact: job_facts.OutputStarted) -> None:
        self._announced[fact.path] = fact
        self._jobs.setdefault(fact.app, _JobOutput()).hidden[fact.path] = fact

    @on("fuxi.task_planned")
    def _on_task_planned(self, now_ns: int, fact: job_facts.TaskPlanned) -> None:
        self._task_numbers[fact.app, fact.task] = fact.number

    @on("fuxi.instance_restored")
    def _on_instance_restored(self, now_ns: int, fact: job_facts.InstanceRestored) -> None:
        if fact.app in self._jobs:
            self._jobs[fact.app].committed.add((fact.task, fact.instance))

    @on("fuxi.instance_committed")
    def _on_instance_committed(self, now_ns: int, fact: job_facts.InstanceCommitted) -> None:
        if fact.app in self._jobs:
            task = self._task_numbers[fact.app, fact.task]
            self._jobs[fact.app].committed.add((task, fact.instance))
            self._jobs[fact.app].winners.setdefault((task, fact.instance), fact.attempt)

    @on("pangu.record_chosen")
    def _on_record_chosen(self, now_ns: int, fact: trace_facts.RecordChosen) -> None:
        # Each master applies every record.
        if fact.index <= self._last_index:
            return
        self._last_index = fact.index
        if fact.op == "create" and fact.path in self._announced:
            file = self._announced[fact.path]
            if file.app in self.outcomes:
                self.late.add(fact.path)
            self._add(now_ns, fact.path, file)
        elif fact.op in ("rename", "delete") and fact.path in self.files:
            file = self.files.pop(fact.path)
            if fact.op == "rename" and not fact.other.startswith("/.deleted/"):
                self._add(now_ns, fact.other, file)

    def _add(self, now_ns: int, path: str, file: job_facts.OutputStarted) -> None:
        self.files[path] = file
        if not _is_visible(path, file):
            return
        self.evaluated += 1
        job = self._jobs[file.app]
        job.hidden.pop(file.path, None)
        if (file.task, file.instance) not in job.committed:
            self.violate(now_ns, f"{path} of {_describe(file)}, is visible before the instance is committed")
        winner = job.winners.setdefault((file.task, file.instance), file.attempt)
        if winner != file.attempt:
            self.violate(now_ns, f"{path} of {_describe(file)}, is visible, but attempt {winner} was committed")

    @on("fuxi.app_ended")
    def _on_app_ended(self, now_ns: int, fact: facts.AppEnded) -> None:
        self.outcomes[fact.app] = fact.ok
        if fact.ok and fact.app in self._jobs:
            job = self._jobs[fact.app]
            for file in job.hidden.values():
                if job.winners.get((file.task, file.instance), file.attempt) == file.attempt:
                    self.violate(now_ns, f"{fact.app} has succeeded, but {file.path} is not in {file.directory}")


class UncommittedOutputIsDeleted(EventualInvariant):
    """FX30: an ended job leaves only its committed output in Pangu, and a failed job nothing."""

    id = "FX30"
    name = "fuxi.uncommitted-output-deleted"
    needs = ("fuxi-files",)
    exercised_by = ("odps",)
    claim = "with a healthy core, the files of losing attempts and of failed jobs are deleted after their job has ended"
    remedy = _REMEDY

    def __init__(self, core: Core, outputs: OneAttemptIsVisible) -> None:
        super().__init__(core)
        self._outputs = outputs

    def open(self, now_ns: int) -> Iterator[Open]:
        """Yield a condition for each file that is still to be deleted."""
        if not self.core.can_lead("fuxi.master", "pangu.master"):
            return
        outcomes = self._outputs.outcomes
        for path, file in self._outputs.files.items():
            if file.app in outcomes:
                self.evaluated += 1
                # A committer may have accepted the files before the job failed.
                is_kept = _is_visible(path, file) and (outcomes[file.app] or file.has_committer)
                if not is_kept:
                    grace_ns = _LATE_GRACE_NS if file.path in self._outputs.late else 0
                    yield Open(path, f"{path} of {_describe(file)}, outlasts its job", grace_ns)
