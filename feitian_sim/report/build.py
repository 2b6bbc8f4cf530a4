"""Builds the report of a results folder: its kind supplies the sections, and everything else is common to all kinds."""

from collections.abc import Iterable, Iterator
from dataclasses import replace
from pathlib import Path
from pkgutil import resolve_name
from typing import NamedTuple

from feitian_sim.experiments.kinds import read_study_kind
from feitian_sim.experiments.results.confinement import check_tree
from feitian_sim.experiments.results.manifest import Setup
from feitian_sim.experiments.results.reader import StudyFolder
from feitian_sim.experiments.studies.retired import RETIRED_KINDS
from feitian_sim.kernel import EnvironmentFailure
from feitian_sim.kernel.measures.diagnostic import Diagnostic, Severity
from feitian_sim.kernel.measures.metric import without_kind
from feitian_sim.report.model import Listing, Priority, Report, Row, Section, Table, list_metrics
from feitian_sim.report.sections.evidence import describe_evidence

_SCENARIO_FILE = "scenario.resolved.yaml"
_VERIFY_LEGEND = "In the results folder, `feitian verify .` simulates again and compares the digests."
#: The entries of the manifest that say how the results were made.
_PROVENANCE = (
    "command",
    "seed",
    "digest",
    "python",
    "implementation",
    "platform",
    "processor",
    "git_sha",
    "git_dirty",
    "events",
    "cpu_seconds",
    "wall_start",
    "wall_end",
)


class Attached(NamedTuple):
    """The diagnostics that stand before the answer, and those that follow the sections."""

    leading: list[Diagnostic]
    trailing: list[Diagnostic]


def build_report(folder: Path) -> Report:
    """Return the report of a results folder. Raises EnvironmentFailure if it is unfinished or damaged."""
    report: Report = resolve_name(read_study_kind(check_tree(folder)).report)(folder)
    results = StudyFolder(folder)
    evidence = describe_evidence(list_metrics(report.select(Priority.SHOWN)), Setup(**results.manifest.get("setup", {})))
    return replace(
        report,
        sections=[*report.sections, evidence, *_describe_provenance(results)],
        diagnostics=[*results.diagnostics, *report.diagnostics],
    )


def check_finished(folder: Path, document_file: str) -> None:
    """Raise EnvironmentFailure if a study has not written its document, which it does last."""
    if not (folder / document_file).is_file():
        raise EnvironmentFailure(f"{folder} is not finished, so it has no report: continue it with feitian resume")


def attach_diagnostics(report: Report, sections: Iterable[Section]) -> Attached:
    """Return the diagnostics to show with ``sections``, the most severe first: all but the notes on other values."""
    shown = set(map(without_kind, list_metrics(sections)))
    attached = Attached(leading=[], trailing=[])
    for diagnostic in sorted(report.diagnostics, key=lambda diagnostic: list(Severity).index(diagnostic.severity)):
        is_relevant = not diagnostic.metrics or not shown.isdisjoint(map(without_kind, diagnostic.metrics))
        if diagnostic.severity in (Severity.FAILED, Severity.DEGRADED):
            attached.leading.append(diagnostic)
        elif diagnostic.severity is not Severity.NOTE or is_relevant:
            attached.trailing.append(diagnostic)
    return attached


def _describe_provenance(results: StudyFolder) -> Iterator[Section]:
    manifest = results.manifest
    entries = {name: manifest[name] for name in _PROVENANCE if manifest.get(name) not in (None, "")}
    entries["versions"] = ", ".join(f"{name} {version}" for name, version in manifest.get("versions", {}).items())
    yield Table(
        title="How to repeat these results",
        columns=("", ""),
        rows=[Row((name.replace("_", " "), str(value))) for name, value in entries.items()],
        legend="The command is as it was typed, in the folder from which it was started."
        + ("" if manifest.get("kind") in RETIRED_KINDS else f" {_VERIFY_LEGEND}"),
        priority=Priority.APPENDIX,
    )
    if (path := results.directory / _SCENARIO_FILE).is_file():
        yield Listing(title="Scenario, with every default filled in", text=path.read_text(encoding="utf-8"))
