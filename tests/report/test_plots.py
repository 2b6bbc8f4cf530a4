"""What ``run.plot`` gives is a matplotlib Figure: it is saved, changed and shown like any other."""

from pathlib import Path

import pytest
from matplotlib.figure import Figure

from feitian_sim.kernel import ScenarioError
from feitian_sim.report.data.variants import SweepAxis
from feitian_sim.report.figures.run import FIGURES
from feitian_sim.report.plots import Plots


@pytest.mark.rendered
@pytest.mark.slow
def test_a_plot_is_a_matplotlib_figure(one_run: Path, tmp_path: Path) -> None:
    figure = Plots(one_run).recovery()
    assert isinstance(figure, Figure)
    assert [axes.get_ylabel() for axes in figure.axes]
    figure.savefig(tmp_path / "recovery.svg")
    # The looks of the paper go along: text as outlines, whatever the caller's own settings are.
    assert "<text" not in (tmp_path / "recovery.svg").read_text(encoding="utf-8")


@pytest.mark.rendered
@pytest.mark.slow
def test_a_change_to_a_plot_is_shown_and_saved(one_run: Path) -> None:
    figure = Plots(one_run).throughput()
    before, shown = figure.render_image("svg"), figure._repr_png_()
    assert figure.render_image("svg") is before
    figure.axes[0].set_title("by hand")
    assert figure.render_image("svg") != before
    assert figure._repr_png_() != shown


def test_every_figure_has_its_method() -> None:
    assert [name for name in FIGURES if not callable(getattr(Plots, name.replace("-", "_"), None))] == []


@pytest.mark.slow
def test_a_run_takes_a_name_axes_panels_and_a_bin_width(one_run: Path) -> None:
    plot = Plots(one_run)
    axes = Figure().add_subplot()
    drawing = plot("recovery", ax=axes, panels="serve", bin_s=30)
    assert {row[0] for row in drawing.rows} == {"serve", "marks"}
    assert [row[2] for row in drawing.rows[:3]] == [0, 30, 60]
    assert axes.lines
    with pytest.raises(ScenarioError, match="has no panel 'pie'"):
        plot.recovery(panels="pie")


def test_a_legend_names_a_class_without_its_file_unless_that_is_ambiguous() -> None:
    def list_legend(*values: str) -> list[str]:
        return list(map(SweepAxis.parse("key", "key", values).format, values))

    assert list_legend("fifo", "aging.py:Aging", "{kind: a/aging.py:Aging, k: 2}") == ["fifo", "Aging", "Aging (k 2)"]
    assert list_legend("old.py:Aging", "new.py:Aging") == ["old.py:Aging", "new.py:Aging"]
