"""``feitian verify``: runs the study of a results folder again, and compares every table, summary and verdict.

The hashes in a folder prove nothing, because whoever edits a file can update them. So the study is repeated in a
temporary folder by the same runner, and the two folders are compared by content. The constants below list
all that is not compared, apart from figures, pages and exports.
"""

from __future__ import annotations

import csv
import json
import math
import tempfile
from collections.abc import Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass, replace
from itertools import zip_longest
from pathlib import Path
from typing import Any, NamedTuple

from feitian_sim.experiments.kinds import read_request, read_study_kind
from feitian_sim.experiments.replay.repetition import read_point_settings, reload_scenarios
from feitian_sim.experiments.results.confinement import join_inside, list_files
from feitian_sim.experiments.results.event_files import StoredEvents
from feitian_sim.experiments.results.manifest import MANIFEST, PLAN, hash_file, hash_files, read_versions
from feitian_sim.experiments.results.ownership import is_presentation, is_run_result, read_cost
from feitian_sim.experiments.results.reader import Results
from feitian_sim.experiments.runs.executors import InProcessEngine
from feitian_sim.experiments.runs.progress import Listener
from feitian_sim.experiments.runs.run_folder import list_run_folders
from feitian_sim.experiments.runs.same_code import compute_source_hash
from feitian_sim.experiments.runs.task import Job, Task, isolate
from feitian_sim.experiments.studies.request import StudyRequest, read_plan_entry
from feitian_sim.experiments.studies.result import Execution
from feitian_sim.experiments.studies.reuse import StudyIdentity
from feitian_sim.experiments.studies.runner import run_study
from feitian_sim.kernel import EnvironmentFailure, ScenarioError
from feitian_sim.kernel.measures.tables import read_columns
from feitian_sim.kernel.settings.data_files import INPUTS
from feitian_sim.trust import Trust, get_trust_level, use_replay_trust

#: Entries of the manifest and the plan that describe the computer, the code and the command, and are not compared.
EXECUTION_ENTRIES = frozenset({
    "command", "cpus", "environment", "git_dirty", "git_sha", "implementation", "platform", "processor", "python",
    "runs_in_all", "source_hash", "versions", "wall_end", "wall_start",
})  # fmt: skip
#: Entries with the real time that a study or a run took, which are not compared either.
COST_ENTRIES = frozenset({"cpu_seconds", "wall_seconds"})


class DigestPair(NamedTuple):
    """The stored digest of a run, and the digest from replaying it."""

    run: int
    stored: str
    repeated: str

    @property
    def same(self) -> bool:
        """Whether the replay reproduced the stored digest."""
        return self.stored == self.repeated


@dataclass(frozen=True, slots=True)
class Verification:
    """The result of verifying a folder: run digests, changed result or input files, and changed versions."""

    name: str
    directory: Path
    runs: tuple[DigestPair, ...]
    changed_files: tuple[str, ...]
    other_versions: tuple[str, ...]
    #: The status in the manifest. An ``interrupted`` study has only its finished runs, and no summary or verdict.
    status: str
    #: The files that are no results: figures, pages, exports, and those that a user added.
    uncompared_files: tuple[str, ...]

    @property
    def ok(self) -> bool:
        """Whether every run gave the same digest and no file has changed."""
        return all(run.same for run in self.runs) and not self.changed_files


@isolate()
@use_replay_trust()
def verify(directory: str | Path, listener: Listener | None = None) -> Verification:
    """Repeat the study of a results folder in this process, and compare it with the stored results.

    Raises ScenarioProblems if its scenario names code or outside files, unless the trust level is ``Trust.ALL``, and
    EnvironmentFailure if the folder has no study to repeat.
    """
    stored = Results(directory)
    manifest = stored.manifest
    changed = list(_find_damaged_files(stored))
    request = _request_of(stored)
    with tempfile.TemporaryDirectory(prefix="feitian-verify-") as scratch:
        execution = Execution(Path(scratch), engine=_ReplayEngine(stored, Path(scratch)), listener=listener)
        if manifest["status"] == "interrupted":
            execution = replace(execution, on_result=_interrupt)
        with suppress(_Interruption):
            run_study(request, execution)
        if not any(Path(scratch).iterdir()):
            raise EnvironmentFailure(f"{stored.directory} has no finished run, so there is nothing to verify")
        repeated = Results(scratch)
        inputs = repeated.manifest["inputs"]
        changed += [name for name, text in manifest.get("inputs", {}).items() if inputs.get(name, text) != text]
        compared = _list_results(stored, repeated)
        changed += [name for name in compared if not _same_content(stored.directory, repeated.directory, name)]
    # A study without simulated runs of its own has one digest over all its results.
    digests = zip_longest(*(results.digests or [results.digest] for results in (stored, repeated)), fillvalue="none")
    other_files = set(list_files(stored.directory)) - set(compared)
    return Verification(
        name=stored.name,
        directory=stored.directory,
        runs=tuple(DigestPair(number, *pair) for number, pair in enumerate(digests)),
        changed_files=tuple(dict.fromkeys(changed)),
        other_versions=tuple(_list_code_differences(manifest)),
        status=manifest["status"],
        uncompared_files=tuple(sorted(name for name in other_files if not _is_input_copy(name))),
    )


class _Interruption(BaseException):
    """Stops the repetition of an interrupted study, so that its folder is written as the stored one was."""


def _interrupt(_: Path) -> None:
    raise _Interruption


class _ReplayEngine(InProcessEngine):
    """Executes the tasks of a stored study. An interrupted one is stopped once all its finished tasks are repeated."""

    def __init__(self, stored: Results, output: Path) -> None:
        self._stored = stored
        self._output = output
        self._remaining = set(list_run_folders(stored.directory / "runs"))

    def run_tasks[R](self, tasks: Mapping[int, Job[R]]) -> Iterator[tuple[int, R | str]]:
        folders = {number: self._locate_stored(task) for number, task in tasks.items()}
        is_last_batch = self._stored.manifest["status"] == "interrupted" and self._remaining <= set(folders.values())
        selected = [number for number in tasks if not is_last_batch or folders[number] in self._remaining]
        self._remaining -= set(folders.values())
        yield from super().run_tasks({number: _with_stored_trace(tasks[number], folders[number]) for number in selected})
        if is_last_batch:
            raise _Interruption

    def _locate_stored(self, task: Job[Any]) -> Path:
        _working_folder, *names = task.folder.relative_to(self._output).parts
        return join_inside(self._stored.directory, *names)


def _with_stored_trace(task: Job[Any], folder: Path) -> Job[Any]:
    """Return the task with the event trace of its stored run, which an earlier command may have requested."""
    trace = StoredEvents(folder)
    if isinstance(task, Task) and trace.exists:
        return replace(task, events="lines" if trace.has_lines else task.events or "checkpoints")
    return task


def _request_of(results: Results) -> StudyRequest:
    """Return the request that repeats a folder."""
    folder = results.directory
    if get_trust_level() is Trust.ALL and not read_plan_entry(folder, "source_hash"):
        # The folder has no copy of the files that its plug-ins open, so the original is better while it is unchanged.
        with suppress(ScenarioError):
            original = read_request(folder, use_original=True)
            if StudyIdentity.of(original, original.params.prepare(original)).has_same_study(folder):
                return original
    if results.digests:
        # `feitian why` replays these. It also lists at once all that needs trust.
        reload_scenarios(results, read_point_settings(results).values())
    return read_request(folder, use_original=False)


def _find_damaged_files(results: Results) -> Iterator[str]:
    """Yield the files that do not have the size and the hash that the manifest, or their task, records."""
    folder = results.directory
    recorded = list(results.manifest.get("files", {}).items())
    for task in list_run_folders(folder / "runs"):
        prefix = task.relative_to(folder).as_posix()
        recorded += [(f"{prefix}/{name}", entry) for name, entry in read_cost(task).get("files", {}).items()]
    actual = hash_files(folder)
    for name, entry in recorded:
        join_inside(folder, name)
        # Figures may be drawn again at any time, in another style or format.
        if not is_presentation(name) and actual.get(name) != entry:
            yield name


def _list_results(stored: Results, repeated: Results) -> list[str]:
    """Return all files that the repetition wrote, and the stored ones that a reader would take for results."""
    kind = read_study_kind(stored.directory)
    claimed = (name for name in list_files(stored.directory) if is_run_result(name) or kind.is_summary_file(name))
    return sorted(name for name in {*list_files(repeated.directory), *claimed} if not _is_input_copy(name))


def _is_input_copy(name: str) -> bool:
    """Which inputs are copied depends on the data folder. Their content is compared through the manifest's ``inputs``."""
    return name.startswith(f"{INPUTS}/")


def _same_content(stored: Path, repeated: Path, name: str) -> bool:
    try:
        if hash_file(stored / name) == hash_file(repeated / name):
            return True
        return _agree(_read(stored, name), _read(repeated, name))
    except OSError, ValueError, LookupError, TypeError, AttributeError:
        return False


def _read(folder: Path, name: str) -> Any:
    """Return the content of a file that must equal that of the repetition."""
    path = folder / name
    if path.suffix == ".parquet":
        return {name: column.tolist() for name, column in read_columns(path).items()}
    text = path.read_text(encoding="utf-8")
    if name in (MANIFEST, PLAN):
        return _drop_execution_entries(json.loads(text))
    if path.name == "DONE":
        digest, record = text.splitlines()
        return [digest, _drop_execution_entries(json.loads(record))]
    if path.suffix == ".csv":
        return [[_parse_cell(cell) for cell in row] for row in csv.reader(text.splitlines())]
    return json.loads(text) if path.suffix == ".json" else text


def _drop_execution_entries(document: Mapping[str, Any]) -> dict[str, Any]:
    entries = {key: value for key, value in document.items() if key not in EXECUTION_ENTRIES | COST_ENTRIES}
    if "runs_finished" in entries:
        entries["runs_finished"] = [_drop_execution_entries(run) for run in entries["runs_finished"]]
    if "files" in entries:
        # The hashes are compared with the folder's own files, whose bytes depend on the versions of libraries.
        entries["files"] = sorted(
            name for name in entries["files"] if not (is_presentation(name) or _is_input_copy(name))
        )
    return entries


def _parse_cell(cell: str) -> float | str:
    try:
        return float(cell)
    except ValueError:
        return cell


def _agree(stored: Any, repeated: Any) -> bool:
    """Whether two documents are equal, up to the rounding of other versions of the numerical libraries."""
    if isinstance(stored, dict) and isinstance(repeated, dict):
        return stored.keys() == repeated.keys() and all(_agree(stored[key], repeated[key]) for key in repeated)
    if isinstance(stored, list) and isinstance(repeated, list):
        return stored == repeated or (len(stored) == len(repeated) and all(map(_agree, stored, repeated, strict=True)))
    if isinstance(stored, float) and isinstance(repeated, float):
        return math.isclose(stored, repeated, rel_tol=1e-9, abs_tol=1e-12) or (
            math.isnan(stored) and math.isnan(repeated)
        )
    return bool(stored == repeated)


def _list_code_differences(manifest: dict[str, Any]) -> Iterator[str]:
    if manifest.get("source_hash") != compute_source_hash():
        yield "the results were written by other code of the simulator"
    then, now = manifest.get("versions", {}), read_versions()
    for name in sorted({*then, *now}):
        if then.get(name) != now.get(name):
            yield f"{name} {then.get(name, 'absent')} then, {now.get(name, 'absent')} now"
