"""Style of all figures, and reproducible image files.

A figure is made for a printed column: 3.5 in wide (or 7 in across the page), 7-8 pt DejaVu Sans (it comes with
matplotlib), fonts embedded, no LaTeX. Colours are Okabe and Ito's, which colour-blind readers can distinguish; each has
a dash pattern of its own, so that lines differ in a grey print, too. No date and no random id is written to a file:
drawing the same results twice gives the same bytes in SVG, PDF and PNG.
"""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from copy import deepcopy
from dataclasses import dataclass, replace
from functools import cache
from io import BytesIO
from pathlib import Path
from types import MappingProxyType
from typing import Any, Literal

import matplotlib
from matplotlib.figure import Figure

#: Width of a figure in one column and across the page of a two-column paper.
COLUMN_IN = 3.5
PAGE_IN = 7.0

#: Okabe and Ito, "Color Universal Design" (2008); their yellow is too faint for a thin line on white.
BLUE, VERMILLION, GREEN, PURPLE, ORANGE, SKY, BLACK = (
    "#0072B2",
    "#D55E00",
    "#009E73",
    "#CC79A7",
    "#E69F00",
    "#56B4E9",
    "#000000",
)
BASELINE_GREY = "#9A9A9A"
MARK_GREY = "#333333"

#: Fills of fault windows, with a hatch that distinguishes them in grey.
WINDOW_FILLS = (("#FBE8C6", ""), ("#DCE6F0", "////"), ("#F4DCE8", "...."))

Dash = Literal["-", "none"] | tuple[int, tuple[float, ...]]
SOLID: Dash = "-"
DASHED: Dash = (0, (4, 1.5))
DOTTED: Dash = (0, (1, 1.2))
DASH_DOT: Dash = (0, (5, 1.3, 1, 1.3))
DASH_DOT_DOT: Dash = (0, (5, 1.2, 1, 1.2, 1, 1.2))
LONG: Dash = (0, (8, 2))

#: Formats in which a figure can be written, and the default ones: a PDF takes as long as the others together.
FORMATS = ("svg", "pdf", "png")
DRAWN = ("svg", "png")
_OPTIONS: MappingProxyType[str, dict[str, Any]] = MappingProxyType(
    {
        "svg": {"metadata": {"Date": None, "Creator": None}},
        "pdf": {"metadata": {"CreationDate": None}},
        # Two thirds of the time of the default level, for an eighth more bytes.
        "png": {"pil_kwargs": {"compress_level": 3}},
    }
)


@dataclass(frozen=True, slots=True)
class SeriesStyle:
    """Colour, dashes, width and marker of one series."""

    colour: str
    dash: Dash = SOLID
    width: float = 1.1
    marker: str = ""


CYCLE = (
    SeriesStyle(BLUE, SOLID),
    SeriesStyle(VERMILLION, DASHED),
    SeriesStyle(GREEN, DASH_DOT),
    SeriesStyle(PURPLE, DOTTED, 1.4),
    SeriesStyle(ORANGE, LONG),
    SeriesStyle(SKY, DASH_DOT_DOT),
    SeriesStyle(BLACK, SOLID, 0.8),
)

#: Markers for separate points; with the styles above, more than eighty lines differ.
MARKERS = "osD^vP*Xhd<>"

#: The lines of variants. Each colour has a contrast of 3:1 to the fills of fault windows (WCAG 2.2, criterion 1.4.11);
#: so vermillion is darkened, and the last four are from Paul Tol's schemes (SRON/EPS/TN/09-002).
VARIANTS = (
    SeriesStyle(BLUE, SOLID, 1.0, "o"),
    SeriesStyle("#CC5500", DASHED, 1.1, "s"),
    SeriesStyle(BLACK, DOTTED, 1.1, "^"),
    SeriesStyle("#117733", DASH_DOT, 1.0, "D"),
    SeriesStyle("#AA4499", LONG, 1.0, "v"),
    SeriesStyle("#332288", DASH_DOT_DOT, 1.0, "P"),
    SeriesStyle("#997700", SOLID, 0.7, "X"),
)


def variant_style(number: int) -> SeriesStyle:
    """The style of a variant by its position. When the lines repeat, the markers differ."""
    line = VARIANTS[number % len(VARIANTS)]
    return line if number < len(VARIANTS) else replace(line, marker=MARKERS[number % len(MARKERS)])


@contextmanager
def paper_style() -> Iterator[None]:
    """Style settings for drawing and saving figures inside this context."""
    with matplotlib.rc_context(_settings()):
        yield


@cache
def _settings() -> matplotlib.RcParams:
    return matplotlib.rc_params_from_file(Path(__file__).with_name("paper.mplstyle"), use_default_template=False)


def image(figure: Figure, image_format: str) -> bytes:
    """The figure as an image file of the given format, without dates."""
    stream = BytesIO()
    with paper_style():
        figure.savefig(stream, format=image_format, **deepcopy(_OPTIONS[image_format]))
    return stream.getvalue()
