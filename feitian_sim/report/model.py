"""What a report consists of. A kind of study builds it, and a renderer lays it out; no text here is wrapped."""

from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass
from enum import IntEnum, StrEnum
from typing import TYPE_CHECKING, Literal

from feitian_sim.kernel.measures.diagnostic import Diagnostic

if TYPE_CHECKING:
    from feitian_sim.report.data.cluster_snapshot import ClusterSnapshot
    from feitian_sim.report.figures.drawing.gallery import Gallery


class Priority(IntEnum):
    """Where a section appears. The page has all sections."""

    #: Always on the screen, whole.
    SHOWN = 0
    #: On the screen only with ``--all``, and folded on the page.
    DETAIL = 1
    #: Only on the page, folded.
    APPENDIX = 2


@dataclass(frozen=True, slots=True, kw_only=True)
class Text:
    """Sentences, each of which starts a line."""

    sentences: Sequence[str]
    priority: Priority = Priority.SHOWN
    #: Whether it belongs to the summary, with which a report opens.
    is_summary: bool = False
    #: A heading. A folded section needs one.
    title: str = ""
    #: Stands before the first sentence.
    verdict: Literal["", "PASS", "FAILED"] = ""
    #: The names of the values that it states, by which notes and evidence are attached.
    metrics: Sequence[str] = ()


class Mark(StrEnum):
    """What sets a cell apart from the others. Every format shows the best and the failing cells also without colour."""

    #: The best value of its row.
    BEST = "best"
    #: A value that misses an expectation, a requirement or a limit.
    FAILING = "failing"
    #: A value that is the same in all variants.
    DIM = "dim"


#: What stands before the text of a marked cell.
SYMBOLS = frozendict({Mark.BEST: "*", Mark.FAILING: "\N{BALLOT X}"})


@dataclass(frozen=True, slots=True)
class Cell:
    """A formatted value, and its mark if it has one."""

    text: str
    mark: Mark | None = None
    #: In a table: a few words in small print below the value.
    note: str = ""
    #: On the page: the path in the results folder to which the text links.
    link: str = ""

    def __str__(self) -> str:
        if self.mark is None or self.mark not in SYMBOLS:
            return self.text
        return f"{SYMBOLS[self.mark]} {self.text}"


@dataclass(frozen=True, slots=True)
class Row:
    """A row of a table. A string is a cell without a mark."""

    cells: Sequence[str | Cell]
    #: The names of the values that it states.
    metrics: Sequence[str] = ()
    #: On the page: the length of a bar at the end of the row, from 0 to 1.
    bar_ratio: float | None = None

    def list_cells(self) -> list[Cell]:
        """Return every cell as a :class:`Cell`."""
        return [cell if isinstance(cell, Cell) else Cell(cell) for cell in self.cells]


@dataclass(frozen=True, slots=True)
class Heading:
    """The heading of the rows of a table that follow it, up to the next heading."""

    text: str


@dataclass(frozen=True, slots=True, kw_only=True)
class Table:
    """A table of formatted values, whose first column names the rows."""

    #: The header, which is left out if all of it is empty.
    columns: Sequence[str]
    rows: Sequence[Row | Heading]
    #: The indices of the columns with numbers, which are aligned to the right and never wrapped.
    numeric: Sequence[int] = ()
    priority: Priority = Priority.SHOWN
    #: Whether it belongs to the summary, with which a report opens.
    is_summary: bool = False
    #: A line above the table, and one below it.
    title: str = ""
    legend: str = ""
    #: On the screen: whether it is indented even without a title, and whether no blank line comes before it.
    is_indented: bool = False
    is_continuation: bool = False
    #: Whether the screen splits a wide table into parts rather than wrap its first column.
    has_whole_labels: bool = False
    #: Labels that are kept whole are still wrapped beyond this many characters, if the table would be too wide.
    max_label_width: int = 52
    #: Whether the page has it beside the main figure, as it has the tables of the summary.
    is_beside_figure: bool = False
    #: The table that this one abridges for the screen. The page and a notebook show that table instead.
    unabridged: Table | None = None

    @property
    def value_rows(self) -> list[Row]:
        """Its rows without the headings."""
        return [row for row in self.rows if isinstance(row, Row)]

    @property
    def metrics(self) -> list[str]:
        """The names of the values in its rows."""
        return [name for row in self.value_rows for name in row.metrics]


@dataclass(frozen=True, slots=True, kw_only=True)
class Listing:
    """Text whose lines and spaces matter, such as a scenario or commands."""

    title: str
    text: str
    priority: Priority = Priority.APPENDIX
    is_summary: bool = False
    metrics: Sequence[str] = ()


Section = Text | Table | Listing


@dataclass(frozen=True, slots=True, kw_only=True)
class Tile:
    """A main value of a run, which the page shows in large type."""

    #: The title of the neighbouring tiles that belong together, such as ``Pangu (storage)``.
    group: str
    label: str
    value: Cell
    #: Small print below the value.
    note: str = ""


@dataclass(frozen=True, slots=True)
class Link:
    """A line at the end of the screen. ``{directory}`` in ``target`` stands for the results folder."""

    label: str
    #: A path, or the words of a command.
    target: str | tuple[str, ...]


@dataclass(frozen=True, slots=True, kw_only=True)
class Report:
    """The results of a study of any kind, in reading order."""

    title: str
    #: What was simulated, such as ``5 racks x 4 machines, 200 s, seed 42, explicit model``. It follows the title.
    conditions: str = ""
    question: str = ""
    sections: Sequence[Section]
    #: For the header of the page: the disks and the design of the storage, such as ``40 disks of 3 GB, 3 replicas``.
    storage: str = ""
    #: For the top of the page: a phrase if all expectations passed, and a sentence for each one that did not.
    success: str = ""
    failures: Sequence[str] = ()
    #: On the page, these replace the tables of the summary.
    tiles: Sequence[Tile] = ()
    #: Reads the state of the machines, for the page.
    read_cluster: Callable[[], ClusterSnapshot | None] | None = None
    #: Whether the page's opening, up to its main figure and the table beside it, is printed on a sheet of its own.
    has_cover: bool = False
    #: How many figures come before the tables on the page.
    lead_figure_count: int = 0
    #: The names of the figures under each heading, by which the page folds them. Other figures are not folded.
    group_figures: Callable[[], Mapping[str, Sequence[str]]] = dict
    #: Draws the figures, the main one first, at a width in inches or else their own. Only this imports matplotlib.
    draw: Callable[[float | None], Gallery] | None = None
    #: How many figures are also written as PNG by default; None for all.
    png_count: int | None = None
    links: Sequence[Link] = ()
    diagnostics: Sequence[Diagnostic] = ()

    @property
    def summary(self) -> list[Section]:
        """The sections of the summary that have any content."""
        return [section for section in self.select(Priority.SHOWN) if section.is_summary]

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
