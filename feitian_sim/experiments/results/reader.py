"""Python interface to a results folder.

Tables of facts are pandas DataFrames over all runs, with the columns ``variant`` (of a study) and ``run`` first.

Small files are read when the folder is opened, so later changes to the folder do not affect them. Facts are read on
demand. Running the same scenario again gives the same facts; if the folder has since been replaced with different
results, reading facts raises an error.
"""

from collections.abc import Mapping
from functools import cached_property
from pathlib import Path
from typing import Any

lazy import pandas as pd

from feitian_sim.experiments.results.confinement import join_inside
from feitian_sim.experiments.results.csv_tables import load_table
from feitian_sim.experiments.results.manifest import hash_file
from feitian_sim.experiments.results.migrations import describe_omissions
from feitian_sim.experiments.results.origin import read_origin
from feitian_sim.experiments.results.store import locate
from feitian_sim.experiments.results.stored_files import open_facts, read_csv_text, read_document
from feitian_sim.experiments.results.summary import read_measured_value
from feitian_sim.kernel import EnvironmentFailure
from feitian_sim.kernel.measures.diagnostic import (
    Diagnostic,
    Severity,
    format_failures,
    format_warnings,
    read_diagnostics,
)
from feitian_sim.kernel.measures.metric import Tables
from feitian_sim.kernel.measures.tables import read_columns
from feitian_sim.runtime.lint import format_suggestion

#: The folders of the runs of ``feitian run``, and of its run without faults.
BASE, BASELINE = "base", "baseline"
SEGMENTS_FILE = "segments.csv"
SEGMENT_COLUMNS = (
    *("variant", "run", "load", "start_s", "end_s", "in_force"),
    *("requests", "failed", "open", "answers_per_s", "p50_s", "p99_s", "max_s", "lower_bounds"),
)


class StudyFolder:
    """What the results of every kind of study have: a manifest, a digest, warnings and facts.

    ``files`` names the small files to read, besides the manifest. Raises EnvironmentFailure.
    """

    def __init__(self, directory: str | Path, *files: str) -> None:
        self.directory = locate(Path(directory))
        #: The format of the folder, and the version that wrote it.
        self.origin = read_origin(self.directory)
        self._files = FileSnapshot(self.directory, ("manifest.json", *files))

    @cached_property
    def manifest(self) -> dict[str, Any]:
        """The manifest, which records the command, inputs and package versions that produced the results."""
        return self._files.get_document("manifest.json")

    @property
    def name(self) -> str:
        """Name of the scenario."""
        return str(self.manifest.get("name", self.directory.name))

    @property
    def seed(self) -> int:
        """Seed of all random draws."""
        return int(self.manifest["seed"])

    @property
    def digest(self) -> str:
        """Combined digest of the canonical facts of all runs, in run order."""
        return str(self.manifest.get("digest", ""))

    @property
    def diagnostics(self) -> list[Diagnostic]:
        """What qualifies the results, grouped over the runs on which the answer rests."""
        try:
            diagnostics = list(read_diagnostics(self.manifest))
        except ValueError, TypeError, KeyError:
            raise EnvironmentFailure(f"{self.directory} has a damaged manifest.json: run the scenario again") from None
        if omissions := describe_omissions(self.origin, self.manifest.get("kind", "run")):
            diagnostics.append(Diagnostic(code="not-stored", severity=Severity.NOTE, message=omissions))
        return diagnostics

    @property
    def warnings(self) -> list[str]:
        """The text of the warnings among :attr:`diagnostics`."""
        return list(format_warnings(self.diagnostics))

    @property
    def notes(self) -> dict[str, list[str]]:
        """The text of each note, such as a limitation of the model, with the names of the values it affects."""
        return {str(note): list(note.metrics) for note in self.diagnostics if note.severity is Severity.NOTE}

    @property
    def failures(self) -> list[str]:
        """For each run or variant that failed, which one and why."""
        return list(format_failures(self.diagnostics))

    @property
    def is_single(self) -> bool:
        """Whether these are the runs of one scenario, as ``feitian run`` writes them."""
        return bool(self.manifest.get("kind", "run") == "run" and (self.directory / "runs" / BASE).is_dir())

    @cached_property
    def _variants(self) -> dict[Path, str]:
        """The variant of each run that has facts, by its folder."""
        self._files.check_folder()
        root = self.directory.absolute()
        labels = self.manifest.get("variants", {})
        tasks = {
            join_inside(root, name): label for name, label in labels.items() if not name.startswith(f"runs/{BASELINE}/")
        }
        return {run.parent: label for task, label in tasks.items() for run in sorted(task.glob("**/facts"))}

    @cached_property
    def kinds(self) -> tuple[str, ...]:
        """Kinds of facts that any run has."""
        return tuple(sorted({path.stem for folder in self._variants for path in folder.glob("facts/*.parquet")}))

    def facts(self, kind: str) -> pd.DataFrame:
        """Return one DataFrame with all runs' facts of one kind. Raises KeyError if no run has that kind.

        Raises EnvironmentFailure if a table does not have the hash that the manifest records.
        """
        self._files.check_folder()
        if kind not in self.kinds:
            raise KeyError(f"no fact of kind {kind!r} happened{format_suggestion(kind, self.kinds)}")
        frames, is_single = [], self.is_single
        for folder, variant in self._variants.items():
            if (path := join_inside(folder, "facts", f"{kind}.parquet")).is_file():
                self._check_hash(path)
                keys = {} if is_single else {"variant": variant}
                frames.append(pd.DataFrame({**keys, "run": int(folder.name.removeprefix("run=")), **read_columns(path)}))
        return pd.concat(frames, ignore_index=True)

    @property
    def segments(self) -> pd.DataFrame:
        """The content of segments.csv: a row for each variant, run, load and segment; empty without requests."""
        self._files.check_folder()
        if not (path := join_inside(self.directory.absolute(), SEGMENTS_FILE)).is_file():
            return pd.DataFrame(columns=list(SEGMENT_COLUMNS))
        self._check_hash(path)
        return load_table(read_csv_text(path), empty_text="")

    def list_intact_runs(self) -> dict[Path, str]:
        """Return the variant of each finished run, by its folder.

        Raises EnvironmentFailure if no run was stored with its facts, or if a table of facts is missing or has changed.
        """
        self._files.check_folder()
        for name in self.manifest.get("files", {}):
            if Path(name).parent.name == "facts":
                if not (path := join_inside(self.directory.absolute(), name)).is_file():
                    raise EnvironmentFailure(f"{path} is missing: `feitian resume` simulates that run again")
                self._check_hash(path)
        runs = {folder: variant for folder, variant in self._variants.items() if (folder / "summary.json").is_file()}
        if not runs:
            raise EnvironmentFailure(
                f"{self.directory} keeps no facts of single requests: use `feitian run`, `sweep` or `compare`"
            )
        return runs

    def _check_hash(self, path: Path) -> None:
        about = self.manifest.get("files", {}).get(path.relative_to(self.directory.absolute()).as_posix())
        if about and about["sha256"] != hash_file(path):
            raise EnvironmentFailure(f"{path} has changed since the run: `feitian resume` simulates that run again")


class Results(StudyFolder):
    """Results of a run or a sweep: metrics, tables, expectations and the digest."""

    def __init__(self, directory: str | Path) -> None:
        super().__init__(directory, "summary.json", "summary.csv")
        #: Folders of the finished runs of ``feitian run``, in order.
        self.run_folders = tuple(
            sorted(path.parent for path in self.directory.absolute().glob(f"runs/{BASE}/run=*/DONE"))
        )

    @cached_property
    def document(self) -> dict[str, Any]:
        """The summary over all runs, as in summary.json."""
        return self._files.get_document("summary.json")

    @property
    def runs(self) -> int:
        """Number of finished runs."""
        return len(self.run_folders or self.digests)

    @property
    def digests(self) -> tuple[str, ...]:
        """Digest of each run."""
        return tuple(self.manifest.get("digests", ()))

    @property
    def interrupted(self) -> bool:
        """Whether the experiment was stopped before all runs were finished."""
        return bool(self.manifest.get("status") not in ("finished", "failed"))

    @cached_property
    def metrics(self) -> dict[str, float]:
        """Every metric by name: its mean over the runs. A lower bound is an ``AtLeast``."""
        return {
            row["name"]: value
            for row in self.document.get("metrics", ())
            if (value := read_measured_value(row)) is not None
        }

    @cached_property
    def intervals(self) -> dict[str, tuple[float, float]]:
        """The 95 % confidence interval of the mean of each metric; empty for a single run."""
        rows = self.document.get("metrics", ())
        return {row["name"]: (row["interval"][0], row["interval"][1]) for row in rows if row.get("interval")}

    @cached_property
    def expectations(self) -> list[dict[str, Any]]:
        """Each expectation with the value found and whether it held; of a sweep, at each point, with its ``axes``."""
        points = self.document.get("points", ())
        of_points = ({"axes": point["axes"], **row} for point in points for row in point["expectations"])
        return [*self.document.get("expectations", ()), *of_points]

    @property
    def violation(self) -> str:
        """The violated invariant that stopped the last run, with its time; empty if there is none."""
        return str(self.manifest.get("violation", ""))

    @property
    def ok(self) -> bool:
        """Whether every expectation held, no run failed, and no invariant was violated."""
        return not (self.violation or self.failures) and all(row["ok"] for row in self.expectations)

    @cached_property
    def summary(self) -> pd.DataFrame:
        """The tidy table: run, metric, value, unit."""
        return load_table(self._files.get_text("summary.csv"))

    def table(self, kind: str) -> pd.DataFrame:
        """The same as :meth:`facts`."""
        return self.facts(kind)

    def tables(self, run: int = 0) -> Tables:
        """Return one run's facts as ``Tables``, the input format of metric functions."""
        folder = self.run_folders[run]
        self._files.check_folder()
        about = read_document(folder / "summary.json")

        def read(kind: str) -> Mapping[str, Any]:
            self._files.check_folder()
            path = join_inside(folder, "facts", f"{kind}.parquet")
            return open_facts(path, self._files.check_folder) if path.is_file() else {}

        return Tables(read, duration_s=about["duration_s"], warmup_s=about["warmup_s"])


class FileSnapshot:
    """A snapshot of a results folder's small files, taken when it is opened. Raises EnvironmentFailure."""

    def __init__(self, directory: Path, names: tuple[str, ...]) -> None:
        self._directory = directory.absolute()
        paths = [path for name in names if (path := self._directory / name).is_file()]
        self._documents = {path.name: read_document(path) for path in paths if path.suffix == ".json"}
        self._texts = {path.name: read_csv_text(path) for path in paths if path.suffix == ".csv"}

    def get_text(self, name: str) -> str:
        """The content of a CSV file."""
        return self._look_up(self._texts, name)

    def get_document(self, name: str) -> dict[str, Any]:
        """The content of a JSON file."""
        return self._look_up(self._documents, name)

    def _look_up[T](self, contents: Mapping[str, T], name: str) -> T:
        if name not in contents:
            raise EnvironmentFailure(
                f"{self._directory} has no {name}, so the result is incomplete: run the scenario again"
            )
        return contents[name]

    def check_folder(self) -> None:
        """Check that the folder still holds the results that were opened."""
        path = self._directory / "manifest.json"
        if not path.is_file():
            raise EnvironmentFailure(f"{self._directory} no longer exists: run the scenario again")
        mine, there = (manifest.get("digest") for manifest in (self.get_document("manifest.json"), read_document(path)))
        if mine != there:
            raise EnvironmentFailure(
                f"{self._directory} has changed since it was opened (digest {there}, not {mine}): "
                "the same scenario was run with other code; open the folder again, or give each version of the code "
                "its own output folder"
            )
