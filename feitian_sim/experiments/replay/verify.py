"""``feitian verify``: replays the runs of a results folder; compares digests, metrics and query results."""

from __future__ import annotations

import math
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from pathlib import Path

from feitian_sim.experiments.replay.repetition import made, reload_scenarios
from feitian_sim.experiments.results.confinement import confined
from feitian_sim.experiments.results.manifest import RunRecord, file_hash, versions
from feitian_sim.experiments.results.reader import Results
from feitian_sim.experiments.results.summary import estimates
from feitian_sim.experiments.runs.progress import Listener, ProgressReporter
from feitian_sim.experiments.runs.run_folder import answer_files, read_record
from feitian_sim.experiments.runs.single_run import Done, run_once
from feitian_sim.experiments.studies.study import points_of
from feitian_sim.kernel import SECOND, EnvironmentFailure
from feitian_sim.trust import replaying


@dataclass(frozen=True, slots=True)
class Compared:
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
    runs: tuple[Compared, ...]
    changed_files: tuple[str, ...]
    other_versions: tuple[str, ...]

    @property
    def ok(self) -> bool:
        """Whether every run gave the same digest and no file has changed."""
        return all(run.same for run in self.runs) and not self.changed_files


@replaying()
def verify(directory: str | Path, listener: Listener | None = None) -> Verification:
    """Replay all finished runs of a results folder in this process, and compare them with the stored results.

    Raises ScenarioProblems if its scenario names code or outside files, unless the trust level is ``Trust.ALL``.
    """
    results = Results(directory)
    manifest = results.manifest
    compared: list[Compared] = []
    changed = dict.fromkeys(_changed(results))
    is_durability = (results.directory / "durability.json").is_file()
    runs = [] if is_durability else made(results)
    points = list(dict.fromkeys(run.overrides for run in runs))
    points = points or [point.overrides for point in points_of(manifest.get("axes") or {})]
    scenarios = dict(zip(points, reload_scenarios(results, points), strict=True))
    if is_durability:
        from feitian_sim.experiments.durability.study import repeated_digest

        # Such a study has one digest over all its metrics.
        compared.append(Compared(0, results.digest, repeated_digest(results.directory, manifest)))
    elif not runs:
        raise EnvironmentFailure(f"{results.directory} lists no finished run, so there is nothing to verify")
    records: list[RunRecord] = []
    for position, run in enumerate(runs):
        loaded = scenarios[run.overrides]
        now, then = loaded.inputs, manifest.get("inputs", {})
        changed.update(dict.fromkeys(name for name, text in then.items() if now.get(name, text) != text))
        reporter = ProgressReporter(listener, len(results.digests), loaded.scenario.duration / SECOND)
        done = run_once(loaded, run.number, reporter, position, keep_violated=True)
        records.append(done.record)
        compared.append(Compared(position, run.digest, done.record.digest))
        if compared[-1].same:
            changed.update(
                dict.fromkeys(str(path.relative_to(results.directory)) for path in _differing(run.folder, done))
            )
    if records and not manifest.get("axes") and not results.interrupted and all(run.same for run in compared):
        stored = {row["name"]: row["value"] for row in results.document["metrics"] if row["value"] is not None}
        if not _agree(stored, {estimate.name: estimate.value for estimate in estimates(records, {})}):
            changed["summary.json"] = None
    return Verification(
        results.name,
        results.directory,
        tuple(compared),
        tuple(changed),
        tuple(_other_versions(manifest.get("versions", {}))),
    )


def _differing(folder: Path, done: Done) -> Iterator[Path]:
    """Yield the files of a stored run whose metrics or query results differ from the replay.

    The manifest's hashes cannot detect this, because anyone who edits a file can also update them.
    """
    record = read_record(folder)
    if record is None or not _agree(record.metrics, done.record.metrics):
        yield folder / "summary.json"
    for name, text in answer_files(done.tables).items():
        path = confined(folder, f"answers/{name}")
        if not path.is_file() or path.read_bytes() != text.encode():
            yield path


def _agree(stored: Mapping[str, float], repeated: Mapping[str, float]) -> bool:
    """Whether the metrics present in both mappings are equal up to rounding.

    Other metrics are ignored, because another version may define different ones.
    """
    pairs = ((value, repeated[name]) for name, value in stored.items() if name in repeated)
    return all(math.isclose(*pair, rel_tol=1e-9, abs_tol=1e-12) for pair in pairs if all(map(math.isfinite, pair)))


def _changed(results: Results) -> list[str]:
    changed = []
    for name, about in results.manifest.get("files", {}).items():
        # Figures may be drawn again at any time, in another style or format.
        if name.startswith("figures/") or name == "report.html":
            continue
        path = confined(results.directory, name)
        if not path.is_file() or file_hash(path) != about["sha256"]:
            changed.append(name)
    return changed


def _other_versions(stored: dict[str, str]) -> list[str]:
    now = versions()
    return [
        f"{name} {stored.get(name, 'absent')} then, {now.get(name, 'absent')} now"
        for name in sorted({*stored, *now})
        if stored.get(name) != now.get(name)
    ]
