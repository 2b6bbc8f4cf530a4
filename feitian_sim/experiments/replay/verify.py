"""``feitian verify``: repeats the runs of a results folder and compares the digests."""

from __future__ import annotations

from dataclasses import dataclass
from pathlib import Path

from feitian_sim.experiments.replay.repetition import all_loaded_again, made
from feitian_sim.experiments.results.confinement import confined
from feitian_sim.experiments.results.manifest import file_hash, versions
from feitian_sim.experiments.results.reader import Results
from feitian_sim.experiments.runs.progress import Listener, ProgressReporter
from feitian_sim.experiments.runs.single_run import run_once
from feitian_sim.experiments.studies.study import points_of
from feitian_sim.kernel import SECOND
from feitian_sim.trust import replaying


@dataclass(frozen=True, slots=True)
class Compared:
    """Verified run: the digest in the folder and the digest of its repetition."""

    run: int
    stored: str
    repeated: str

    @property
    def same(self) -> bool:
        """Whether they are equal."""
        return self.stored == self.repeated


@dataclass(frozen=True, slots=True)
class Verification:
    """Result: the runs, files that have changed since (also those that the scenario reads), and changed versions."""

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
    """Repeat all finished runs of a results folder in this process.

    Raises ScenarioProblems if its scenario names code or outside files, unless the level is ``Trust.ALL``.
    """
    results = Results(directory)
    manifest = results.manifest
    compared: list[Compared] = []
    changed = dict.fromkeys(_changed(results))
    points = [point.overrides for point in points_of(manifest.get("axes") or {})]
    scenarios = dict(zip(points, all_loaded_again(results, points), strict=True))
    if (results.directory / "durability.json").is_file():
        from feitian_sim.experiments.durability.study import repeated_digest

        # One digest is over all figures of such a study.
        compared.append(Compared(0, results.digest, repeated_digest(results.directory, manifest)))
    for position, run in enumerate([] if compared else made(results)):
        loaded = scenarios[run.overrides]
        now, then = loaded.inputs, manifest.get("inputs", {})
        changed.update(dict.fromkeys(name for name, text in then.items() if now.get(name, text) != text))
        reporter = ProgressReporter(listener, len(results.digests), loaded.scenario.duration / SECOND)
        repeated = run_once(loaded, run.number, reporter, position).record.digest
        compared.append(Compared(position, run.digest, repeated))
    return Verification(
        results.name,
        results.directory,
        tuple(compared),
        tuple(changed),
        tuple(_other_versions(manifest.get("versions", {}))),
    )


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
