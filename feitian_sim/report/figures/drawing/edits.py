"""Keeps a figure right when its caller changes the limits, the scale, the size or the texts with matplotlib.

Whatever depends on the view is computed when the axes are drawn, so it also holds in the caller's own figure.
"""

from collections.abc import Callable, Mapping, Sequence
from textwrap import fill
from typing import Any

import numpy as np
from matplotlib.artist import Artist
from matplotlib.axes import Axes
from matplotlib.backend_bases import RendererBase
from matplotlib.font_manager import FontProperties
from matplotlib.lines import Line2D
from matplotlib.text import Text
from matplotlib.textpath import text_to_path
from matplotlib.ticker import FuncFormatter, Locator, LogLocator

from feitian_sim.report.figures.drawing.fonts import add_fallbacks

#: An axis from zero that becomes logarithmic starts this factor below its smallest positive value.
_LOG_MARGIN = 1.5
#: In a bitmap, font hinting makes a text up to this factor wider than its outline.
_HINTING_FACTOR = 1.05
#: The share of an axis by which a point may lie outside it, and still count as on its edge.
_EDGE_SHARE = 1e-6


class ViewFitter(Artist):
    """An invisible artist that fits the others to the present view, before the axes are laid out or drawn."""

    def __init__(self, axes: Axes) -> None:
        super().__init__()
        self._fitted = axes
        #: Functions that place further artists.
        self.steps: list[Callable[[], None]] = []
        #: Lines whose markers are drawn whole on the edge of the axes. They are clipped once a point lies outside.
        self.whole_lines: list[Line2D] = []
        self.set(zorder=-np.inf, clip_on=False)
        axes.add_artist(self)

    def fit(self) -> None:
        """Fit the limits to the scale, and the artists to the limits."""
        axes = self._fitted
        if axes.get_xscale() == "log" and axes.get_xlim()[0] <= 0 and np.isfinite(axes.dataLim.minposx):
            axes.set_xlim(left=axes.dataLim.minposx / _LOG_MARGIN)
        if axes.get_yscale() == "log" and axes.get_ylim()[0] <= 0 and np.isfinite(axes.dataLim.minposy):
            axes.set_ylim(axes.dataLim.minposy / _LOG_MARGIN, axes.get_ylim()[1] * _LOG_MARGIN)
        for line in self.whole_lines:
            shares = (axes.transScale + axes.transLimits).transform(np.asarray(line.get_xydata(), dtype=np.float64))
            line.set_clip_on(bool(np.any((shares < -_EDGE_SHARE) | (shares > 1 + _EDGE_SHARE))))
        for step in self.steps:
            step()

    def draw(self, renderer: RendererBase) -> None:
        """Fit the other artists, which are drawn after this one."""
        self.fit()

    def get_tightbbox(self, renderer: RendererBase | None = None) -> None:
        """Fit the other artists, which are measured after this one."""
        self.fit()


class TextWrapper:
    """Wraps a text while it is wider than its axes, unless the caller has replaced the text."""

    def __init__(self, text: Text, axes: Axes) -> None:
        self._text = text
        self._axes = axes
        self._original: str | None = None

    def fit(self) -> None:
        """Wrap the text for the present width."""
        text = self._text
        if self._original is None:
            self._original = text.get_text()
        if "".join(text.get_text().split()) != "".join(self._original.split()):
            return
        text.set_text(self._original)
        if measure_lines(text) > (width_points := measure_width(self._axes) / _HINTING_FACTOR):
            text.set_text(wrap_text(self._original, width_points, float(text.get_fontsize()), text.get_fontweight()))


class PointLocator(Locator):
    """Ticks at given points while the axis has given limits, and those of ``otherwise`` for any other limits."""

    def __init__(self, points: Sequence[float], limits: tuple[float, float], otherwise: Locator) -> None:
        self._points = points
        self._limits = limits
        self._otherwise = otherwise

    def __call__(self) -> Sequence[float]:
        """Return the ticks of the present view."""
        assert self.axis is not None
        if np.allclose(self.axis.get_view_interval(), self._limits, atol=0):
            return self._points
        self._otherwise.set_axis(self.axis)
        return self._otherwise()


class DecadeLocator(LogLocator):
    """Ticks at the powers of ten. An axis of less than two decades also has them at 2 and 5 times these."""

    def tick_values(self, vmin: float, vmax: float) -> Any:
        """Return the ticks between two limits."""
        is_narrow = max(vmin, vmax) < 100 * min(vmin, vmax)
        self.set_params(subs=(1.0, 2.0, 5.0) if is_narrow else (1.0,))
        return super().tick_values(vmin, vmax)


def measure_text(text: str, font_points: float, weight: int | str = "normal") -> float:
    """Return the width of the longest line of a text, in points."""
    font = FontProperties(size=font_points, weight=weight)
    add_fallbacks(font, text)
    widths = [text_to_path.get_text_width_height_descent(line, font, False)[0] for line in text.splitlines()]
    return float(max(widths, default=0.0))


def measure_lines(text: Text) -> float:
    """Return the width of a drawn text, in points."""
    return measure_text(text.get_text(), float(text.get_fontsize()), text.get_fontweight())


def measure_width(axes: Axes) -> float:
    """Return the width of the frame of the axes, in points."""
    return float(72 * axes.bbox.width / axes.figure.dpi)


def wrap_text(text: str, width_points: float, font_points: float, weight: int | str = "normal") -> str:
    """Return a text in lines of at most that width, as far as its words allow."""
    wrapped = text
    characters = len(text)
    while characters > 1 and (measured := measure_text(wrapped, font_points, weight)) > width_points:
        characters = int(min(characters, max(map(len, wrapped.splitlines()))) * width_points / measured)
        wrapped = fill(text, max(1, characters), break_long_words=False, break_on_hyphens=False)
    return wrapped


def read_texts(artist: Artist) -> dict[Text, str]:
    """Return what each text within an artist says."""
    return {text: text.get_text() for text in artist.findobj(Text)}


def escape_formulas(artist: Artist, callers_texts: Mapping[Text, str]) -> None:
    """Make the dollar signs in the texts within an artist literal, except in those that the caller has written.

    Users' names are no formulas. The signs are escaped, so that a text which the caller sets later can be a formula.
    """
    for text, written in read_texts(artist).items():
        if "$" in written and callers_texts.get(text) != written:
            text.set_text(_escape(written))


def escape_names(axes: Axes, callers_artists: Sequence[object]) -> None:
    """Make the dollar signs literal in named ticks, and in the labels from which ``Axes.legend()`` builds a legend."""
    for line in axes.lines:
        if line not in callers_artists:
            line.set_label(_escape(str(line.get_label())))
    for axis in (axes.xaxis, axes.yaxis):
        formatter = axis.get_major_formatter()
        if isinstance(formatter, FuncFormatter) and formatter not in callers_artists:
            axis.set_major_formatter(_escape_ticks(formatter))


def _escape_ticks(formatter: FuncFormatter) -> FuncFormatter:
    return FuncFormatter(lambda value, position: _escape(str(formatter(value, position))))


def _escape(text: str) -> str:
    return text.replace("$", r"\$")
