"""``feitian verify``: runs the study of a results folder again, and compares every table, summary and verdict.

The hashes in a folder prove nothing, because whoever edits a file can update them. So the study is repeated in a
temporary folder by the same runner, and the two folders are compared by content. The constants below list
all that is not compared, apart from figures, pages and exports.

A folder of other code is compared in the same way, and is verified only if this version reproduces it. If not, the
hashes tell files that have changed from those that this version writes differently.
"""

import csv
import json
import math
import tempfile
from collections.abc import Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass, replace
from itertools import zip_longest
from pathlib import Path
from typing import Any, Literal, NamedTuple

from feitian_sim.experiments.kinds import KINDS, read_request, read_study_kind
from feitian_sim.experiments.replay.repetition import read_point_settings, reload_scenarios
from feitian_sim.experiments.results.confinement import join_inside, list_files
from feitian_sim.experiments.results.csv_tables import read_rows
from feitian_sim.experiments.results.event_files import StoredEvents
from feitian_sim.experiments.results.manifest import MANIFEST, PLAN, RESULTS_FORMAT, hash_file, hash_files, read_versions
from feitian_sim.experiments.results.origin import read_origin
from feitian_sim.experiments.results.original_pages import REDRAWN
from feitian_sim.experiments.results.ownership import is_presentation, is_run_result, read_cost
from feitian_sim.experiments.results.reader import Results
from feitian_sim.experiments.results.stored_files import read_document
from feitian_sim.experiments.runs.executors import InProcessEngine
from feitian_sim.experiments.runs.progress import Listener
from feitian_sim.experiments.runs.run_folder import list_run_folders
from feitian_sim.experiments.runs.same_code import compute_source_hash
from feitian_sim.experiments.runs.task import Job, Task, isolate
from feitian_sim.experiments.studies.other_code import (
    OtherCodeError,
    describe_other_code,
    explain_rejected_scenario,
    name_other_code,
)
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
#: The first format whose CSV files escape text that a spreadsheet would compute, and leave NaN blank.
_ESCAPED_CSV_FORMAT = 3

type Outcome = Literal["verified", "changed", "other_results", "not_repeatable"]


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
    #: The files without their recorded hashes and, if this code made the folder, those that differ from the repetition.
    changed_files: tuple[str, ...]
    other_versions: tuple[str, ...]
    #: The status in the manifest. An ``interrupted`` study has only its finished runs, and no summary or verdict.
    status: str
    #: The files that are no results: figures, pages, exports, and those that a user added.
    uncompared_files: tuple[str, ...]
    #: The version that made the folder; empty if this code did.
    made_by: str = ""
    #: The unchanged files of other code that this version writes differently, or that only one of the two writes.
    differing_files: tuple[str, ...] = ()
    #: Why this version cannot repeat the study of other code at all; then there are no ``runs``.
    obstacle: str = ""

    @property
    def outcome(self) -> Outcome:
        """The verdict. ``other_results`` and ``not_repeatable`` are for an unchanged folder of other code."""
        if self.changed_files:
            return "changed"
        if self.obstacle:
            return "not_repeatable"
        if self.differing_files or not all(run.same for run in self.runs):
            return "other_results" if self.made_by else "changed"
        return "verified"

    @property
    def ok(self) -> bool:
        """Whether every run gave the same digest, and every file the same content."""
        return self.outcome == "verified"

    def explain_version(self) -> str:
        """Return what the version that made the folder means for the verdict; "" if this code made it."""
        if not self.made_by or self.obstacle:
            return self.obstacle
        if self.outcome != "other_results":
            return f"the folder was made by {self.made_by}"
        if all(run.same for run in self.runs):
            return describe_other_code(self.directory, "gives the same digests, but other results in its files")
        return describe_other_code(self.directory, "gives other results")


@isolate()
@use_replay_trust()
def verify(directory: str | Path, listener: Listener | None = None) -> Verification:
    """Repeat the study of a results folder in this process, and compare it with the stored results.

    Raises ScenarioProblems if its scenario names code or outside files, unless the trust level is ``Trust.ALL``, and
    EnvironmentFailure if the folder has no study to repeat.
    """
    stored = Results(directory)
    unrepeated = Verification(
        name=stored.name,
        directory=stored.directory,
        runs=(),
        changed_files=tuple(dict.fromkeys(_find_damaged_files(stored))),
        other_versions=tuple(_list_code_differences(stored.manifest)),
        status=stored.manifest["status"],
        uncompared_files=(),
        made_by=name_other_code(stored.directory),
    )
    try:
        with explain_rejected_scenario(stored.directory):
            return _repeat_and_compare(stored, unrepeated, listener)
    except OtherCodeError as error:
        return replace(unrepeated, obstacle=str(error))


def _repeat_and_compare(stored: Results, unrepeated: Verification, listener: Listener | None) -> Verification:
    """Return ``unrepeated`` with what a repetition of the study shows."""
    manifest, changed = stored.manifest, list(unrepeated.changed_files)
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
        differing = [name for name in compared if not _same_content(stored.directory, repeated.directory, name)]
    if unrepeated.made_by:
        # A file that no hash records was added later.
        recorded = {MANIFEST, *manifest.get("files", ())}
        changed += [name for name in differing if name not in recorded and (stored.directory / name).exists()]
    else:
        changed += differing
    # A study without simulated runs of its own has one digest over all its results.
    digests = zip_longest(*(results.digests or [results.digest] for results in (stored, repeated)), fillvalue="none")
    other_files = set(list_files(stored.directory)) - {*compared, REDRAWN}
    return replace(
        unrepeated,
        runs=tuple(DigestPair(number, *pair) for number, pair in enumerate(digests)),
        changed_files=tuple(dict.fromkeys(changed)),
        differing_files=tuple(name for name in differing if name not in changed),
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
        with suppress(ScenarioError, OtherCodeError):
            original = read_request(folder, use_original=True)
            if StudyIdentity.of(original, original.params.prepare(original)).has_same_study(folder):
                return original
    if results.digests and read_plan_entry(folder, "kind") in KINDS:
        # `feitian why` replays these. It also lists at once all that needs trust.
        reload_scenarios(results, read_point_settings(results).values())
    return read_request(folder, use_original=False)


def _find_damaged_files(results: Results) -> Iterator[str]:
    """Yield the files without the size and hash that the manifest, or their task, records, and added results of runs."""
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
    # Only a list of all files shows that one was added.
    if results.manifest.get("files"):
        names = {name for name, _ in recorded}
        yield from (name for name in actual if is_run_result(name) and name not in names)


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
        stored_format = read_origin(stored).format
        if name.endswith(".csv") and stored_format < _ESCAPED_CSV_FORMAT:
            return _agree_without_escapes(stored / name, repeated / name)
        expected = _read(repeated, name)
        if name in (MANIFEST, PLAN):
            # The number of the format exempts nothing else from the comparison.
            expected["schema_version"] = stored_format
        if name.endswith(".json") and stored_format < RESULTS_FORMAT:
            return _agree_after_migration(stored, name, expected)
        return _agree(_read(stored, name), expected)
    except EnvironmentFailure, OSError, ValueError, LookupError, TypeError, AttributeError:
        return False


def _agree_after_migration(stored: Path, name: str, expected: Any) -> bool:
    """Whether a document of an older format equals its repetition, once the migration has added what it lacks."""
    migrated = read_document(stored / name)
    if name in (MANIFEST, PLAN):
        migrated = _drop_execution_entries(migrated)
    # A migration can overwrite a stored value, which must not hide a forged one.
    return _agree(migrated, expected) and _is_part(_read(stored, name), expected)


def _is_part(stored: Any, repeated: Any) -> bool:
    """Whether two documents agree, apart from keys that only ``repeated`` has."""
    if isinstance(stored, dict) and isinstance(repeated, dict):
        return all(key in repeated and _is_part(value, repeated[key]) for key, value in stored.items())
    if isinstance(stored, list) and isinstance(repeated, list):
        return len(stored) == len(repeated) and all(map(_is_part, stored, repeated, strict=True))
    return _agree(stored, repeated)


def _agree_without_escapes(stored: Path, repeated: Path) -> bool:
    """Whether a CSV file from before ``_ESCAPED_CSV_FORMAT`` has the cells of its repetition."""
    then, now = (path.read_text(encoding="utf-8").splitlines() for path in (stored, repeated))
    tables = [
        [[_parse_cell(cell or "nan") for cell in row] for row in rows] for rows in (csv.reader(then), read_rows(now))
    ]
    return _agree(*tables)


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
