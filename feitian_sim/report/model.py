"""What a report consists of. A kind of study builds it, and a renderer lays it out; no text here is wrapped."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass
from enum import IntEnum
from typing import TYPE_CHECKING, Literal

from feitian_sim.kernel.measures.diagnostic import Diagnostic

if TYPE_CHECKING:
    from feitian_sim.report.figures.drawing.gallery import Gallery


class Priority(IntEnum):
    """Where a section appears. The page has all sections."""

    #: At the top of the page, and always whole on the screen.
    ANSWER = 0
    #: Always on the screen, where a long table loses its last rows.
    MAIN = 1
    #: On the screen if it fits whole. Earlier sections go first.
    OPTIONAL = 2
    #: On the screen only with ``--all``, and folded on the page.
    DETAIL = 3
    #: Only on the page, folded.
    APPENDIX = 4


@dataclass(frozen=True, slots=True, kw_only=True)
class Text:
    """Sentences, each of which starts a line."""

    sentences: Sequence[str]
    priority: Priority = Priority.MAIN
    #: A heading on the page. A folded section needs one.
    title: str = ""
    #: Stands before the first sentence.
    verdict: Literal["", "PASS", "FAILED"] = ""
    #: The names of the values that it states, by which notes and evidence are attached.
    metrics: Sequence[str] = ()


@dataclass(frozen=True, slots=True)
class Row:
    """A row of a table. A row with a single cell in a wider table is the heading of the rows below it."""

    cells: Sequence[str]
    #: The names of the values that it states.
    metrics: Sequence[str] = ()


@dataclass(frozen=True, slots=True, kw_only=True)
class Table:
    """A table of formatted values, whose first column names the rows."""

    #: The header, which is left out if all of it is empty.
    columns: Sequence[str]
    rows: Sequence[Row]
    #: The indices of the columns with numbers, which are aligned to the right and never wrapped.
    numeric: Sequence[int] = ()
    priority: Priority = Priority.MAIN
    #: A line above the table, and one below it.
    title: str = ""
    legend: str = ""
    #: On the screen: whether it is indented even without a title, and whether no blank line comes before it.
    is_indented: bool = False
    is_continuation: bool = False
    #: Whether the screen must keep all its rows, at the cost of other sections.
    is_whole: bool = False
    #: Whether the screen splits a wide table into parts rather than wrap its first column.
    has_whole_labels: bool = False

    @property
    def metrics(self) -> list[str]:
        """The names of the values in its rows."""
        return [name for row in self.rows for name in row.metrics]

    def is_heading(self, row: Row) -> bool:
        """Return whether a row is the heading of those below it."""
        return len(row.cells) == 1 < len(self.columns)


@dataclass(frozen=True, slots=True, kw_only=True)
class Listing:
    """Text whose lines and spaces matter, such as a scenario or commands."""

    title: str
    text: str
    priority: Priority = Priority.APPENDIX
    metrics: Sequence[str] = ()


Section = Text | Table | Listing


@dataclass(frozen=True, slots=True)
class Link:
    """A line at the end of the screen. ``{directory}`` in ``target`` stands for the results folder."""

    label: str
    target: str


@dataclass(frozen=True, slots=True, kw_only=True)
class Report:
    """The results of a study of any kind, in reading order."""

    title: str
    question: str = ""
    sections: Sequence[Section]
    #: Draws the figures, the main one first, at a width in inches or else their own. Only this imports matplotlib.
    draw: Callable[[float | None], Gallery] | None = None
    #: How many figures are also written as PNG by default; None for all.
    png_count: int | None = None
    links: Sequence[Link] = ()
    diagnostics: Sequence[Diagnostic] = ()

    @property
    def answer(self) -> str:
        """The sentences of the answer, one on each line."""
        texts = (section for section in self.select(Priority.ANSWER) if isinstance(section, Text))
        return "\n".join(f"{text.verdict}: " * bool(text.verdict) + "\n".join(text.sentences) for text in texts)

    def select(self, max_priority: Priority) -> list[Section]:
        """Return the sections up to a priority that have any content."""
        return [section for section in self.sections if section.priority <= max_priority and _has_content(section)]


def list_metrics(sections: Iterable[Section]) -> list[str]:
    """Return the names of the values that the sections state, each once."""
    return list(dict.fromkeys(name for section in sections for name in section.metrics))


def _has_content(section: Section) -> bool:
    if isinstance(section, Text):
        return bool(section.sentences)
    return bool(section.rows if isinstance(section, Table) else section.text)
