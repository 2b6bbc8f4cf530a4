"""Rules that every figure keeps: a short caption, linear axes from zero, and a record that is true and complete."""

import sys
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from typing import Any
from unittest.mock import patch
from weakref import WeakKeyDictionary

import numpy as np
from matplotlib.axes import Axes

from feitian_sim.report.figures.drawing.builder import Drawing, FigureBuilder

_MAX_CAPTION_WORDS = 24
#: Whatever is drawn on axes passes through one of these methods.
_ADDERS = ("add_line", "add_patch", "add_collection", "add_image", "add_artist", "_add_text")


@contextmanager
def checking_figures() -> Iterator[None]:
    """Check each figure that is finished in the block. Raises AssertionError."""
    painters: WeakKeyDictionary[Axes, set[str]] = WeakKeyDictionary()
    finish = FigureBuilder.finish

    def watch(add: Callable[..., Any]) -> Callable[..., Any]:
        def add_and_note(axes: Axes, *arguments: Any, **options: Any) -> Any:
            frame = sys._getframe(1)
            while frame.f_back and frame.f_globals["__name__"].startswith("matplotlib"):
                frame = frame.f_back
            painters.setdefault(axes, set()).add(frame.f_globals["__name__"])
            return add(axes, *arguments, **options)

        return add_and_note

    def finish_and_check(builder: FigureBuilder, *arguments: Any, **options: Any) -> Drawing:
        drawing = finish(builder, *arguments, **options)
        assert len(drawing.caption.split()) <= _MAX_CAPTION_WORDS, f"{drawing.name} has a long caption: {drawing.caption}"
        for panel in builder.panels:
            bottom, top = panel.axes.get_ylim()
            assert panel.axes.get_yscale() != "linear" or not 0 < bottom < top, f"{drawing.name} starts at {bottom}"
        if drawing.time_plot is not None:
            modules = {module for panel in builder.panels for module in painters.get(panel.axes, ())}
            others = [module for module in modules if ".figures.drawing." not in module]
            assert not others, f"{drawing.name} has a record, but {others} draws on its axes"
            _check_record(builder, drawing)
        return drawing

    with ExitStack() as stack:
        for name in _ADDERS:
            stack.enter_context(patch.object(Axes, name, watch(getattr(Axes, name))))
        stack.enter_context(patch.object(FigureBuilder, "finish", finish_and_check))
        yield


def _check_record(builder: FigureBuilder, drawing: Drawing) -> None:
    record = drawing.time_plot
    assert record is not None
    assert drawing.name not in ("alarms", "job-gantt", "rollout")
    for panel, recorded in zip([panel for panel in builder.panels if panel.curves], record.panels, strict=True):
        lines = [line for line in recorded.lines if line.style.dash != "none" or line.is_dots]
        for curve, line in zip(panel.curves, lines, strict=True):
            assert np.allclose(curve.get_xdata(), line.series.x / record.time_scale.factor)
            # A dot of 0 is on the lower edge of a logarithmic axis.
            is_on_edge = (line.is_dots and recorded.axis == "log") & (line.series.y == 0)
            values = np.where(is_on_edge, recorded.limits[0], line.series.y)
            assert np.allclose(curve.get_ydata(), values / recorded.scale.factor, equal_nan=True)
            assert (curve.get_color(), curve.get_linestyle() == "-") == (line.style.colour, line.style.dash == "-")
