"""The one record by which a scenario, a run or a study qualifies its results."""

from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from enum import StrEnum
from functools import cache
from typing import Any

from pydantic import TypeAdapter

from feitian_sim.kernel.measures.remedy import Remedy, format_remedies
from feitian_sim.kernel.problem import Position, Problem


class Severity(StrEnum):
    """How a diagnostic affects the results, in the order in which a report shows them."""

    #: A run or a variant has no result.
    FAILED = "failed"
    #: The simulated system lost data, could not serve it, or ended unhealthy.
    DEGRADED = "degraded"
    #: A value exists, but the run cannot support it.
    WITHHELD = "withheld"
    #: The scenario may not do what its author means.
    WARNING = "warning"
    #: A known limitation of the model applies, or a system works without a server that a fault has stopped.
    NOTE = "note"


@dataclass(frozen=True, slots=True, kw_only=True)
class Diagnostic:
    """Something that the reader of a result must know. Code decides by any field but ``message``."""

    #: A stable name such as ``low-fill``, by which the diagnostics of several runs are grouped.
    code: str
    severity: Severity
    message: str
    #: Distinguishes the diagnostics of one code in a run: the name of a load, a fault, a subsystem or a key.
    subject: str = ""
    #: The names of the values that it qualifies; empty if it concerns the whole result. Withheld ones may have a ``*``.
    metrics: tuple[str, ...] = ()
    remedies: tuple[Remedy, ...] = ()
    position: Position | None = None
    #: Within a severity, a higher weight comes first. That of a limitation is the rough factor of its error.
    weight: float = 1.0

    def __str__(self) -> str:
        text = self.message if self.position is None else str(Problem(self.position, self.message))
        return f"{text}: {format_remedies(self.remedies)}" if self.remedies else text


def create_warning(code: str, message: str, *, subject: str = "") -> Diagnostic:
    """Return a warning about the whole result."""
    return Diagnostic(code=code, severity=Severity.WARNING, message=message, subject=subject)


def create_degraded(code: str, message: str, *, subject: str = "", weight: float = 1.0) -> Diagnostic:
    """Return the diagnostic of a system that has lost data, could not serve it, or has ended unhealthy."""
    return Diagnostic(code=code, severity=Severity.DEGRADED, message=message, subject=subject, weight=weight)


def create_failure(message: str) -> Diagnostic:
    """Return the diagnostic of a run or a variant without a result. ``message`` says which one, and why."""
    return Diagnostic(code="task-failed", severity=Severity.FAILED, message=message)


def diagnose_problem(problem: Problem) -> Diagnostic:
    """Return a warning of a lint rule as a diagnostic, whose subject is the key."""
    return Diagnostic(
        code="lint", severity=Severity.WARNING, message=problem.message, subject=problem.key, position=problem.position
    )


def sort_diagnostics(diagnostics: Iterable[Diagnostic]) -> tuple[Diagnostic, ...]:
    """Return each diagnostic once, the most important first."""
    return tuple(sorted(dict.fromkeys(diagnostics), key=lambda each: (list(Severity).index(each.severity), -each.weight)))


def format_warnings(diagnostics: Iterable[Diagnostic]) -> tuple[str, ...]:
    """Return the text of the warnings, including those of withheld values."""
    return tuple(str(each) for each in diagnostics if each.severity in (Severity.WITHHELD, Severity.WARNING))


def format_failures(diagnostics: Iterable[Diagnostic]) -> tuple[str, ...]:
    """Return the text of the failures."""
    return tuple(str(each) for each in diagnostics if each.severity is Severity.FAILED)


def dump_diagnostics(diagnostics: Iterable[Diagnostic]) -> list[dict[str, Any]]:
    """Serialize diagnostics as the entry ``diagnostics`` of a JSON document."""
    return list(_create_adapter().dump_python(tuple(diagnostics), mode="json"))


def read_diagnostics(document: Mapping[str, Any]) -> tuple[Diagnostic, ...]:
    """Return the diagnostics in a manifest or in the document of a task. Raises ValueError if they are malformed."""
    return _create_adapter().validate_python(document.get("diagnostics", ()))


@cache
def _create_adapter() -> TypeAdapter[tuple[Diagnostic, ...]]:
    return TypeAdapter(tuple[Diagnostic, ...])
