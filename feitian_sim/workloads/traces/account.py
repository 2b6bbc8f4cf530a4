"""Accounting for traces: every row, and the work in it, is counted as kept, or as dropped for a named reason."""

from dataclasses import dataclass, field
from pathlib import Path
from typing import Literal

from feitian_sim.kernel import ScenarioError

#: Reading stops at this number of bad rows, which are shown.
_SHOWN = 10
DOES_NOT_PARSE = "does not parse"
#: Measures of work. Core time is counted in core seconds.
CORE_TIME, BYTES, OPERATIONS = "core time", "bytes", "operations"
#: Why rows are dropped: they cannot be used, lie outside the part that is replayed, or cannot run on this cluster.
Cause = Literal["file", "selection", "cluster"]


class BadRowError(Exception):
    """A row does not parse. The message describes the problem, without file name or line number."""


@dataclass(slots=True)
class Loss:
    """The rows that were dropped for one reason, and their work. ``unknown_rows`` of them do not state theirs."""

    cause: Cause
    rows: int = 0
    unknown_rows: int = 0
    work: float = 0.0


@dataclass(slots=True)
class TraceAccount:
    """Counts of rows and jobs in one or several files, and the bad rows.

    ``keep_going``: rows that do not parse are dropped and counted; otherwise the files are rejected, with the first ten
    such rows in the message.
    """

    keep_going: bool = False
    #: What to do about a row that does not parse.
    remedy: str = "correct the file, or skip such rows with on_bad_row: drop (or --keep-going)"
    #: What counts as the work of a row; empty if the rows have nothing in common to count.
    measure: str = ""
    rows: int = 0
    kept: int = 0
    kept_work: float = 0.0
    #: What was dropped, by reason.
    losses: dict[str, Loss] = field(default_factory=dict)
    #: Corrections in rows that were kept, by kind.
    noted: dict[str, int] = field(default_factory=dict)
    #: The columns of the files' headers that are not read, in order.
    ignored_columns: dict[str, None] = field(default_factory=dict)
    #: Totals of the files, before anything is dropped.
    jobs_read: int = 0
    edges_read: int = 0
    #: First and last arrival time of these jobs, on the trace's clock; None before there is one.
    first_ns: int | None = None
    last_ns: int = 0
    #: Totals of what is kept.
    jobs: int = 0
    tasks: int = 0
    instances: int = 0
    edges: int = 0
    #: Jobs from this time on are dropped for this reason anyway, so a reader need not parse the rest of their rows.
    unused_from: tuple[int, str] | None = None
    #: The line and the problem of the first row that does not parse.
    first_bad_row: str = ""
    _bad: list[str] = field(default_factory=list)

    @property
    def dropped(self) -> dict[str, int]:
        """The number of dropped rows, by reason."""
        return {reason: loss.rows for reason, loss in self.losses.items()}

    def record_arrival(self, time_ns: int) -> None:
        """Extend the trace's recorded time span to include a job's arrival."""
        if self.first_ns is None or time_ns < self.first_ns:
            self.first_ns = time_ns
        if time_ns > self.last_ns:
            self.last_ns = time_ns

    def keep(self, rows: int = 1, *, work: float) -> None:
        """Count rows that are used."""
        self.kept += rows
        self.kept_work += work

    def drop(self, reason: str, rows: int = 1, *, work: float | None = None, cause: Cause = "file") -> None:
        """Count rows that are left out, with the reason, and their work if it is known."""
        if not rows:
            return
        loss = self.losses.get(reason) or self.losses.setdefault(reason, Loss(cause))
        loss.rows += rows
        if work is None:
            loss.unknown_rows += rows
        else:
            loss.work += work

    def unkeep(self, reason: str, *, work: float, cause: Cause) -> None:
        """Reclassify a kept row as dropped."""
        self.keep(-1, work=-work)
        self.drop(reason, work=work, cause=cause)

    def note(self, what: str, rows: int = 1) -> None:
        """Count rows that were corrected."""
        if rows:
            self.noted[what] = self.noted.get(what, 0) + rows

    def record_bad_row(self, path: Path, line: int, what: str, *, rows: int = 1) -> None:
        """Count a row that does not parse. Raises ScenarioError at the tenth, unless ``keep_going``."""
        self.rows += rows
        self.first_bad_row = self.first_bad_row or f"line {line}: {what}"
        if self.keep_going:
            self.drop(DOES_NOT_PARSE, rows)
            return
        self._bad.append(f"{path}:{line}: {what}")
        if len(self._bad) >= _SHOWN:
            self._reject("there may be more such rows")

    def close(self) -> None:
        """Finish a file. Raises ScenarioError if any rows did not parse, unless ``keep_going``."""
        if self._bad:
            self._reject("")

    def balanced(self) -> bool:
        """Whether every row is accounted for."""
        return self.rows == self.kept + sum(self.dropped.values())

    def _reject(self, more: str) -> None:
        raise ScenarioError("\n".join([*self._bad, *([more] if more else []), self.remedy]))
